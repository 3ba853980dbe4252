// gramme-sim: the command line of the simulator.
//
//   gramme-sim --first N --seeds N      runs seeds on all cores, each twice, and reports;
//                                       --once leaves out the second run
//   gramme-sim --known-failures         the seeds that are known to fail (known.c); --known F
//                                       names another list, in any batch
//   gramme-sim --seed N                 one seed; --verbose prints what happens
//   gramme-sim --seed N --minimise      shrinks one that fails
//   gramme-sim --canary NAME            leaves one rule out until it is noticed; with --seed, in
//                                       that run
//   gramme-sim --canaries               checks the recorded seeds of mutations (recorded.c)
//   gramme-sim --rare-probes            checks those of rare probes, as TAP
//   gramme-sim --record                 replaces the stale seeds of both; in these three modes,
//                                       --file F names another file than seeds.txt
//   gramme-sim --overload [--seed N]    more load than a cluster can carry (overload.c)
//   gramme-sim --crowd [--seed N] [--members N] [--minutes N]   1,000 members that gossip (crowd.c)
//
// Every mode that counts ends with a line "N passed, N failed"; --tap prints TAP instead. What a
// run is made of can be edited: --without and --with classes of fault, --nodes, --clients, --keys,
// --ops, --until-ms, --no-liveness, --actions. --transactions plays only the transaction scenario
// of each seed (transactions.h). --strict plays the workload of strict keys instead (strict.h).
// --conditional plays that workload with conditional commands on ordinary keys.
#include <stdlib.h>
#include <string.h>

#include "sim/crowd.h"
#include "sim/overload.h"
#include "sim/pool.h"
#include "sim/recorded.h"
#include "sim/seeds.h"

enum {
    CHECKED_SEEDS_MIN = 1000, // a run of so many seeds must have reached every probe
};

struct command {
    struct sim_options run;
    uint64_t first, count;
    int jobs;
    bool tap, once, one, minimise, canaries, rare_probes, record, overload, crowd, known_failures;
    int members, minutes; // of the crowd
    const char *canary, *file, *known_file;
    const struct sim_known *known;
};

static int usage(const char *wrong)
{
    fprintf(stderr,
        "gramme-sim: %s is not understood\n"
        "usage: gramme-sim [--first N] [--seeds N] [EDIT] [--jobs N] [--once] [--tap]\n"
        "       gramme-sim --seed N [--canary NAME] [EDIT] [--verbose | --minimise]\n"
        "       gramme-sim --canary NAME [EDIT] [--tap]\n"
        "       gramme-sim --canaries | --rare-probes | --record [--file FILE] [--jobs N] [--tap]\n"
        "       gramme-sim --known-failures [--known FILE] [--jobs N] [--tap]\n"
        "       gramme-sim --overload [--seed N] [--tap]\n"
        "       gramme-sim --crowd [--seed N] [--members N] [--minutes N] [--tap]\n"
        "EDIT:  --without CLASS,... --with CLASS,... --nodes N --clients N --keys N --ops N\n"
        "       --until-ms N --no-liveness --transactions --strict --conditional\n"
        "       --actions CLASS.N,...\n"
        "CLASS:",
        wrong);
    for (int fault = 0; fault < SIM_FAULT_COUNT; fault++)
        fprintf(stderr, " %s", sim_fault_name((enum sim_fault)fault));
    fprintf(stderr, "\n");
    return 2;
}

// A whole number from least to most; false if the word is none.
static bool number(const char *word, uint64_t least, uint64_t most, uint64_t *ret)
{
    char *end;
    uint64_t value = strtoull(word, &end, 10);
    if (word[0] < '0' || word[0] > '9' || *end != 0 || value < least || value > most)
        return false;
    *ret = value;
    return true;
}

static bool small_number(const char *word, int least, int most, int *ret)
{
    uint64_t value;
    if (!number(word, (uint64_t)least, (uint64_t)most, &value))
        return false;
    *ret = (int)value;
    return true;
}

static bool flag(struct command *command, const char *name)
{
    const struct {
        const char *name;
        bool *value;
    } flags[] = {
        {"--tap", &command->tap},
        {"--once", &command->once},
        {"--verbose", &command->run.verbose},
        {"--minimise", &command->minimise},
        {"--canaries", &command->canaries},
        {"--rare-probes", &command->rare_probes},
        {"--record", &command->record},
        {"--known-failures", &command->known_failures},
        {"--overload", &command->overload},
        {"--crowd", &command->crowd},
        {"--transactions", &command->run.edit.transactions},
        {"--strict", &command->run.edit.strict},
        {"--conditional", &command->run.edit.conditional},
        {"--no-liveness", &command->run.edit.no_liveness},
    };
    for (size_t i = 0; i < GR_COUNT(flags); i++)
        if (strcmp(name, flags[i].name) == 0)
            return *flags[i].value = true;
    return false;
}

// False if there is no such option, or not with that word.
static bool option(struct command *command, const char *name, const char *word)
{
    struct sim_edit *edit = &command->run.edit;
    uint64_t value = 0;
    if (strcmp(name, "--canary") == 0)
        command->canary = word;
    else if (strcmp(name, "--file") == 0)
        command->file = word;
    else if (strcmp(name, "--known") == 0)
        command->known_file = word;
    else if (strcmp(name, "--first") == 0)
        return number(word, 0, UINT64_MAX, &command->first);
    else if (strcmp(name, "--seeds") == 0)
        return number(word, 1, 100000000, &command->count);
    else if (strcmp(name, "--seed") == 0)
        return (command->one = number(word, 0, UINT64_MAX, &command->first));
    else if (strcmp(name, "--jobs") == 0)
        return small_number(word, 1, 64, &command->jobs);
    else if (strcmp(name, "--members") == 0)
        return small_number(word, 10, CROWD_NODES_MAX, &command->members);
    else if (strcmp(name, "--minutes") == 0)
        return small_number(word, 0, 100000, &command->minutes);
    else if (strcmp(name, "--without") == 0)
        return sim_faults_parse(word, &edit->without);
    else if (strcmp(name, "--with") == 0)
        return sim_faults_parse(word, &edit->with);
    else if (strcmp(name, "--nodes") == 0)
        return small_number(word, 1, SIM_NODES_MAX, &edit->nodes);
    else if (strcmp(name, "--clients") == 0)
        return small_number(word, 1, SIM_CLIENTS_MAX, &edit->clients);
    else if (strcmp(name, "--keys") == 0)
        return small_number(word, 1, SIM_KEYS_MAX, &edit->keys);
    else if (strcmp(name, "--ops") == 0)
        return small_number(word, 1, SIM_OPS_MAX - SIM_OPS_LIVE, &edit->ops);
    else if (strcmp(name, "--until-ms") == 0) {
        bool understood = number(word, 1, 3600000, &value);
        edit->until_ms = (int64_t)value;
        return understood;
    } else if (strcmp(name, "--actions") == 0)
        return (edit->some = sim_actions_parse(word, edit->only));
    else
        return false;
    return true;
}

static int play_recorded(const struct command *command)
{
    enum sim_recorded_task task = command->record     ? SIM_RECORD
                                  : command->canaries ? SIM_CHECK_MUTATIONS
                                                      : SIM_CHECK_PROBES;
    return sim_recorded_play(task, command->file != NULL ? command->file : SIM_SEEDS_FILE,
        command->jobs, command->tap || command->rare_probes);
}

// False: the list cannot be read. An edit gives a seed another run, to which the list does not apply.
static bool read_known(struct command *command)
{
    static struct sim_known known;
    char edit[8];
    sim_edit_print(&command->run.edit, edit, sizeof edit);
    command->known = edit[0] == 0 ? &known : NULL;
    return sim_known_read(command->known_file, &known);
}

static int play_known(const struct command *command)
{
    if (command->known == NULL)
        return usage("--known-failures with an edit");
    if (command->known->count == 0) {
        puts(command->tap ? "1..0 # SKIP no seed is known to fail" : "0 passed, 0 failed");
        return 0;
    }
    struct sim_batch batch = {.count = command->known->count,
        .seed = command->known->seed,
        .jobs = command->jobs,
        .tap = command->tap,
        .once = true,
        .known = command->known};
    return sim_play_batch(&batch);
}

static int play_one(struct command *command)
{
    static struct sim_report report;
    command->run.seed = command->first;
    if (command->minimise)
        return sim_play_minimised(&command->run);
    sim_play(&command->run, &report);
    if (!report.failed) {
        printf("seed %llu: no promise broken in %llu events, %lld simulated ms\n",
            (unsigned long long)command->run.seed, (unsigned long long)report.events,
            (long long)report.virtual_ms);
        return 0;
    }
    printf("seed %llu: %s\n", (unsigned long long)command->run.seed, report.story);
    return 1;
}

int main(int argc, char **argv)
{
    struct command command = {.first = 1,
        .count = 200,
        .known_file = SIM_KNOWN_FILE,
        .jobs = sim_pool_cores(),
        .members = CROWD_NODES_MAX,
        .minutes = 10};
    for (int i = 1; i < argc; i++) {
        if (flag(&command, argv[i]))
            continue;
        if (i + 1 == argc || !option(&command, argv[i], argv[i + 1]))
            return usage(argv[i]);
        i++;
    }
    command.run.edit.strict |= command.run.edit.conditional;
    if (command.record || command.canaries || command.rare_probes)
        return play_recorded(&command);
    if (command.file != NULL)
        return usage("--file in this mode");
    if (command.overload)
        return sim_overload(command.first, command.tap);
    if (command.crowd)
        return sim_crowd(
            command.first, (uint16_t)command.members, (uint32_t)command.minutes, command.tap);
    for (int c = GR_CANARY_NONE; c < GR_CANARY_COUNT && command.canary != NULL; c++)
        if (strcmp(command.canary, gr_canary_name((enum gr_canary)c)) == 0)
            (void)sim_mutate(&command.run, (enum gr_canary)c);
    if (command.canary != NULL && command.run.canary == GR_CANARY_NONE)
        return usage(command.canary);
    if (command.canary != NULL && !command.one)
        return sim_search(&command.run, command.tap);
    if (!read_known(&command))
        return 2;
    if (command.known_failures)
        return play_known(&command);
    if (command.one && (command.run.verbose || command.minimise || command.canary != NULL))
        return play_one(&command);
    struct sim_batch batch = {.count = command.one ? 1 : command.count,
        .first = command.first,
        .jobs = command.jobs,
        .tap = command.tap,
        .once = command.once,
        .probes = !command.one && !command.tap && !command.run.edit.strict &&
                  command.count >= CHECKED_SEEDS_MIN,
        .edit = command.run.edit,
        .known = command.known};
    return sim_play_batch(&batch);
}
