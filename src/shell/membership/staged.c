// Merges membership changes that were staged concurrently on two nodes before either learned of the
// other's change (§4.8.1).
//
// The staged plan is one gossiped value, and a later version replaces an earlier one. If a node
// receives a version that lacks a change staged on that node, it adds the change and gossips the
// result (gr_stage_meet).
//
//   staged-1  A metadata entry has only one value, so this node keeps a copy of the staged plan
//       that it knew before. A change that was acknowledged with OK is therefore never discarded
//       before the acknowledging node has tried to merge it.
//
// Owns: that copy. Limits: GR_FACT_BYTES_MAX.
#include "shell/inside.h"
#include "shell/os/log.h"
#include "wire/peer/layout.h"

// False: it does not parse.
static bool read_sheet(
    struct gr_bytes value, uint64_t version, struct gr_arena *arena, struct gr_sheet *ret)
{
    *ret = (struct gr_sheet){.version = version};
    return value.size == 0 || gr_staged_decode(value, arena, &ret->staged) == GR_OK;
}

static bool say_sheet(struct gr_server *server, const struct gr_sheet *sheet)
{
    struct gr_writer value;
    gr_writer_init(&value, GR_FACT_BYTES_MAX);
    gr_staged_encode(&value, &sheet->staged);
    struct gr_fact fact = gr_fact_make(GR_FACT_STAGED, 0, sheet->version, gr_writer_bytes(&value));
    bool said = !value.bad && sheet->version <= GR_FACT_VERSION_MAX && gr_talks_say(server, &fact);
    gr_writer_deinit(&value);
    return said;
}

// Whether this node answers for what is known now.
static bool meet(struct gr_server *server, const struct gr_known *known)
{
    struct gr_plan *plan = &server->plan;
    struct gr_arena arena = {0};
    struct gr_sheet was, is, both;
    bool answers = false;
    if (server->roster.layout.version > 0 &&
        read_sheet(gr_writer_bytes(&plan->kept), plan->kept_version, &arena, &was) &&
        read_sheet(gr_bytes(known->value, known->size), known->version, &arena, &is)) {
        enum gr_stage_fault fault =
            gr_stage_meet(&arena, &server->roster.layout, &was, plan->answers, &is, &both);
        if (fault == GR_STAGE_OK)
            answers = say_sheet(server, &both);
        else if (fault == GR_STAGE_UNCHANGED)
            answers = plan->answers && is.staged.what[0] != '\0';
        else
            gr_log(GR_LOG_WARN,
                "concurrently staged changes do not fit into one plan: \"%s\" was kept. Commit it, "
                "then stage the missing changes of \"%s\" again",
                is.staged.what, was.staged.what);
    }
    gr_arena_deinit(&arena);
    return answers;
}

static void keep(struct gr_server *server, bool answers)
{
    struct gr_plan *plan = &server->plan;
    const struct gr_known *known = gr_facts_find(&server->talks.members.facts, GR_FACT_STAGED, 0);
    gr_writer_deinit(&plan->kept);
    gr_writer_init(&plan->kept, GR_FACT_BYTES_MAX);
    gr_write_bytes(&plan->kept, gr_bytes(known->value, known->size));
    plan->kept_version = known->version;
    plan->answers = answers;
}

void gr_staged_learned(struct gr_server *server)
{
    const struct gr_known *known = gr_facts_find(&server->talks.members.facts, GR_FACT_STAGED, 0);
    const struct gr_plan *plan = &server->plan;
    if (known == NULL ||
        (known->version == plan->kept_version &&
            gr_bytes_equal(gr_bytes(known->value, known->size), gr_writer_bytes(&plan->kept))))
        return;
    keep(server, meet(server, known));
}

void gr_staged_said(struct gr_server *server)
{
    keep(server, true);
}
