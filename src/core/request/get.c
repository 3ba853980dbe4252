// One get: ask R replicas, merge what they say, answer, then repair who was behind (§4.5, §4.6,
// §5).
//
// Dots name values, so only one replica is asked for the data and the others for dots and context;
// no digest is needed. If the merge shows a sibling whose value nobody brought, that value is
// fetched from a replica that has it before the client is answered.
//
// An owner that cannot be reached, or is late, may be spoken for by a node that keeps hints of this
// key for it: with the other owners down that is where the newest writes are.
//
//   get-1  Each position of the preference list counts once, and only what it can read is said. A
//       node that stands in speaks for one position at most, only with hints in hand (hint-4), and
//       never counts toward PR; the owner's own answer, when it comes after all, does. get_degraded.c has the exception.
//   get-2  The answer is the merge of at least R filled states; its values are complete.
//   get-3  Read repair gives: only to a replica that lacks a sibling, never absence alone. One who
//       shows it is asked to look again and to send what it has (absence.c). The merge is not sent:
//       it says too that writes are gone, and one who said so may have lost them, while the one who
//       has them did not answer.
//   get-4  Of a collection replicas show the part that is asked for. That will do if each part tells what the
//       key is (value-3), and, where elements are counted, all leave out the same. Else the get begins anew, for
//       all of the key; only such a one repairs. get_combine.c handles paged keys and sections.
//   get-5  A disputed answer counts as a failure, and its replica is asked again (get_unverified.c).
//   get-6  A replica that showed a sibling, and is late or fails to bring its value, is left out once
//       R others have answered. A late value still counts as a new answer, because the others may fail.
//   get-7  If a former holder refuses because it has handed the partition over, the owner of its position
//       votes instead. Several positions can be handed over during one get.
//   get-8  A get that continues after its timeout (call-1) repeats its open questions, because one may
//       be lost. Each repetition counts as a hedge (peer-3), unless the get keeps its key locked.
//   get-9  A hint for a collection or a counter has only a part of the value. Such hints make no quorum
//       without an owner, while a reachable owner is slow or busy. Otherwise they make one only beside a hint
//       that replaces the whole key, or with `conditional = available`. degraded-4 judges the reads of commands.
//   get-10  Several replicas can be late at once, and one timer event hedges only one of them. After
//       each answer, a get therefore asks further nodes until it does not depend on a late one.
//   get-11  A get for the type or the TTL of a key fetches no value, unless the key has increments. Those
//       count only if the value is a number, and then they can have the TTL.
//
//   start -> ASKING --R answered--> (COMPLETING -> ) answered -> late: repairs -> freed
//              | a replica is slow: ask one more     | all asked have answered, or the deadline
//              +-- deadline, or too few left: GR_ERR_READ_QUORUM
//
// Owns: states of replicas are copied into the call's arena.
#include "core/request/get.h"
#include "core/request/coordinate.h"

static void progress(struct gr_node *node, struct gr_get *get);

static uint8_t primaries(const struct gr_get *get)
{
    return gr_get_count(get, GR_GET_ANSWERED);
}

// ---- answering and repairing ---------------------------------------------------------------

static void merge_all(struct gr_node *node, struct gr_get *get, bool anyhow)
{
    gr_assert(get->stood_in >> get->list.n == 0);
    gr_assert(get->substitute_count > 0 || get->stood_in == 0); // get-1
    struct gr_record merged = GR_RECORD_NOTHING;
    for (uint8_t i = 0; i < get->list.n; i++) {
        if (get->state[i] == GR_GET_ANSWERED)
            merged = gr_record_merge(&node->scratch, &merged, &get->record[i]);
        if (get->stood_in >> i & 1)
            merged = gr_record_merge(&node->scratch, &merged, &get->hints[i]);
    }
    get->combined = GR_COMBINED_MERGED;
    if (!get->answered || anyhow) {
        bool plain =
            get->options.round == 0 && !get->options.is_large && !gr_record_is_paged(&merged);
        if (!plain && gr_combine_applies(get))
            get->combined = (uint8_t)gr_combine(node, get, anyhow, &merged);
        if (get->combined == GR_COMBINED_OWN) // its values are not needed
            merged = gr_record_complete(&merged) ? merged : GR_RECORD_NOTHING;
        if (get->combined >= GR_COMBINED_BEHIND)
            merged = GR_RECORD_NOTHING;
    }
    gr_floors_cut(node, get->partition, &get->key, &merged);
    // Values stay where they are: in the copies of the replicas' states.
    get->merged = gr_record_borrow(&get->call.arena, &merged);
}

// get-4.
static bool part_will_do(
    const struct gr_get *get, const struct gr_record *part, const struct gr_value *value)
{
    return gr_record_is_part(part) && gr_value_tells(part, value) &&
           (!(get->options.counted || get->options.needs_digest) ||
               part->folder->rest.digest == get->merged.folder->rest.digest);
}

static bool parts_will_do(
    struct gr_node *node, const struct gr_get *get, const struct gr_value *value)
{
    if (get->is_degraded &&
        gr_floor_key_hash(&node->partition[get->partition].floors, get->key.bucket) != 0)
        return false; // the totals of a lone owner may include flushed elements
    bool will = gr_value_tells(&get->merged, value);
    for (uint8_t i = 0; i < get->list.n; i++) {
        will &= get->state[i] != GR_GET_ANSWERED || part_will_do(get, &get->record[i], value);
        will &= !(get->stood_in >> i & 1) || part_will_do(get, &get->hints[i], value);
    }
    return will;
}

// What the key is to clients. False: all of it is being read, by another get, which answers.
static bool show(struct gr_node *node, struct gr_get *get, struct gr_result *result)
{
    gr_get_show(node, &get->merged, result);
    enum gr_combined verdict = get->combined;
    if (gr_record_is_part(&get->merged) && !gr_record_is_paged(&get->merged) &&
        verdict != GR_COMBINED_OWN &&
        (verdict == GR_COMBINED_MERGED ? !parts_will_do(node, get, &result->value)
                                       : !gr_value_tells(&get->merged, &result->value))) {
        gr_assert(!get->options.scope.all);
        verdict = GR_COMBINED_WHOLE;
    }
    if (verdict == GR_COMBINED_RECOUNT) {
        gr_recount_start(node, get, gr_get_start);
        return false;
    }
    if (verdict >= GR_COMBINED_WHOLE) {
        if (verdict == GR_COMBINED_WHOLE)
            gr_probe(&node->probes, GR_PROBE_GET_WHOLE);
        struct gr_get_options next = gr_combine_next(node, get, verdict);
        gr_get_start(node, &get->call.asker, &get->key, &next);
        return false;
    }
    if (verdict == GR_COMBINED_MERGED && get->options.selects == NULL)
        return true;
    struct gr_scope asked = get->options.scope;
    asked.section = get->options.selects;
    result->combined = (uint8_t)verdict;
    result->key = &get->key;
    if (get->call.asker.kind == GR_ASKER_CLIENT)
        gr_get_select(node, &asked, result);
    return true;
}

static bool has_values(const struct gr_get *get)
{
    bool skips = get->options.bare;
    for (uint32_t i = 0; skips && get->options.describes && i < get->merged.count; i++)
        skips = !get->merged.sibling[i].share; // get-11
    return skips || gr_record_complete(&get->merged);
}

static bool answers_differ(const struct gr_get *get)
{
    const struct gr_record *first = NULL;
    for (uint8_t i = 0; i < get->list.n; i++) {
        if (get->state[i] != GR_GET_ANSWERED)
            continue;
        if (first != NULL && gr_folder_differs(first, &get->record[i]))
            return true;
        first = &get->record[i];
    }
    return false;
}

static void answer(struct gr_node *node, struct gr_get *get, enum gr_err err)
{
    gr_assert(!get->starting); // gr_get_start goes on with it
    gr_assert(!get->answered);
    bool merged = err == GR_OK && !get->options.explain;
    gr_assert(!merged || has_values(get)); // get-2
    gr_assert(!merged || gr_need_met(&get->need, gr_get_counted(get)) || !GR_RULE(node, ONE_READ));
    get->answered = true;
    uint8_t owners = primaries(get);
    if (err == GR_ERR_READ_QUORUM && get->options.anyhow) {
        merge_all(node, get, true);
        owners = has_values(get) ? owners : 0;
        get->merged = has_values(get) ? get->merged : GR_RECORD_NOTHING;
        err = GR_OK;
    }
    if (err != GR_OK)
        gr_probe(&node->probes, GR_PROBE_GET_FAILED);
    else if (get->merged.count > 1)
        gr_probe(&node->probes, GR_PROBE_GET_SIBLINGS);
    struct gr_result result = {
        .outcome = err == GR_OK ? GR_DONE : GR_REJECTED,
        .err = err,
        .acks = gr_get_answers(get),
        .primaries = owners,
        .needed = GR_MAX(gr_need_total(&get->need), get->options.pr),
        .quorum = get->options.r,
        .reached = gr_quorum_by_site(get->options.r)
                       ? gr_need_reached(&get->need, gr_get_counted(get))
                       : gr_get_answers(get),
        .timeout = gr_call_waited(
            node, &get->call, (struct gr_span){get->call.deadline.ns - get->call.begun.ns}),
        .now = node->wall,
        .replicas_differ = get->options.compares && answers_differ(get),
        .degraded = merged && get->is_degraded,
        .confirmations =
            get->confirmed_by == 0
                ? 0
                : gr_need_bits(get->confirmed_by & gr_get_positions(get, GR_GET_ANSWERED)),
        .agreed = gr_get_agreed(node, get),
    };
    if (get->options.explain)
        gr_get_explain(node, get, &result);
    else if (err == GR_OK && !show(node, get, &result))
        return;
    node->stats.reads_degraded += result.degraded;
    if (get->confirmed)
        result.record.context = GR_CONTEXT_NOTHING;
    if (get->bounded != NULL)
        result.err = gr_get_bounded_end(node, get, err, &result.alone);
    if (node->stamps != NULL && merged && gr_get_source_has(node, get))
        get->call.asker.stamps = false;
    gr_asker_tell(node, &get->call.asker, &result, true);
}

// Everyone asked has answered, or time is up, and all is merged: give to those who were behind what
// they lack (get-3).
static void end(struct gr_node *node, struct gr_get *get)
{
    gr_assert(get->answered);
    bool whole = !gr_record_is_part(&get->merged) && get->combined == GR_COMBINED_MERGED;
    for (uint8_t i = 0; i < get->list.n && !get->options.explain && whole; i++)
        if (get->state[i] == GR_GET_ANSWERED)
            gr_get_repair(node, get, i);
    gr_call_free(node, &get->call);
}

// Some came after the answer.
static void end_late(struct gr_node *node, struct gr_get *get)
{
    merge_all(node, get, false);
    end(node, get);
}

// ---- progress ------------------------------------------------------------------------------

// Asks a replica that showed a sibling for its value. False if nobody who has it can be asked.
static bool fetch_missing(struct gr_node *node, struct gr_get *get)
{
    uint64_t id = get->call.id;
    const struct gr_record merged = get->merged; // an answer at once would make another
    for (struct gr_siblings all = {.of = &merged}; gr_siblings_next(&all);) {
        if (!all.at->bare)
            continue;
        for (uint8_t i = 0; i < get->list.n; i++) {
            if (get->state[i] != GR_GET_ANSWERED || get->failed_fetch[i] ||
                gr_record_has(&get->record[i], &all) == NULL)
                continue;
            gr_assert(!(get->fetching >> i & 1));
            get->fetching |= (uint8_t)(1u << i);
            get->failed_fetch[i] = true; // one question each
            gr_probe(&node->probes, GR_PROBE_GET_COMPLETED);
            if (gr_get_ask(node, get, i, false))
                return true;
            get = gr_call_find(node, GR_CALL_GET, id);
            if (get == NULL)
                return true;
            get->fetching &= (uint8_t)~(1u << i);
        }
    }
    return false;
}

// R have answered, but a value is missing: fetch it, from another one if the first is late.
static void progress_fetch(struct gr_node *node, struct gr_get *get)
{
    gr_assert(!get->answered);
    uint64_t id = get->call.id;
    bool stuck = !gr_get_fetch_in_time(node, get) && !fetch_missing(node, get);
    if (stuck && gr_get_leave_out_silent(node, get)) {
        progress(node, get);
        return;
    }
    if (stuck && !gr_get_ask_next(node, get) && get->fetching == 0 &&
        gr_get_outstanding(get) == 0) {
        answer(node, get, GR_ERR_READ_QUORUM);
        gr_call_free(node, &get->call);
        return;
    }
    get = gr_call_find(node, GR_CALL_GET, id);
    if (get != NULL && !get->answered)
        gr_get_set_timer(node, get);
}

static void progress_explain(struct gr_node *node, struct gr_get *get)
{
    gr_assert(get->fetching == 0 && get->substitute_count == 0); // owners alone are asked
    if (get->starting || gr_get_count(get, GR_GET_ASKED) > 0)
        return;
    answer(node, get, GR_OK);
    gr_call_free(node, &get->call);
}

static bool awaits(const struct gr_get *get, enum gr_get_state state)
{
    return get->options.awaits != 0 && (get->options.awaits & gr_get_positions(get, state)) != 0;
}

static bool is_met(const struct gr_get *get)
{
    if (awaits(get, GR_GET_UNASKED) || awaits(get, GR_GET_ASKED) || awaits(get, GR_GET_FAILED))
        return false;
    return gr_need_met(&get->need, gr_get_counted(get)) && primaries(get) >= get->options.pr;
}

// Owners that have answered, were asked, or can be.
static uint8_t owners_may_answer(const struct gr_node *node, const struct gr_get *get)
{
    const uint16_t *owner = get->list.voter;
    uint8_t count = 0;
    for (uint8_t i = 0; i < get->list.n; i++)
        count += get->state[i] == GR_GET_ANSWERED || get->state[i] == GR_GET_ASKED ||
                 (get->state[i] == GR_GET_UNASKED && gr_node_peer_up(node, owner[i]));
    return count;
}

// It will be met if everyone who was asked answers.
static bool may_be_met(const struct gr_get *get)
{
    uint8_t owners = primaries(get) + gr_get_count(get, GR_GET_ASKED);
    if (awaits(get, GR_GET_UNASKED) || awaits(get, GR_GET_FAILED))
        return false;
    return gr_need_met(&get->need, gr_get_may_count(get)) && owners >= get->options.pr;
}

static void retry(struct gr_node *node, struct gr_get *get)
{
    for (uint8_t i = 0; i < GR_REPLICAS_MAX; i++) {
        gr_assert(!(get->disputed >> i & 1) || get->state[i] == GR_GET_FAILED);
        if (get->disputed >> i & 1)
            get->state[i] = GR_GET_UNASKED;
    }
    get->disputed = 0;
    progress(node, get);
}

// Asks as many replicas as `need` may take.
static void ask_enough(struct gr_node *node, struct gr_get *get)
{
    uint64_t id = get->call.id;
    bool owners = true;
    while (!may_be_met(get)) {
        owners = owners_may_answer(node, get) >=
                 (GR_RULE(node, NEEDLESS_REFUSAL) ? get->options.pr : get->list.n);
        owners &= !awaits(get, GR_GET_FAILED);
        if (!owners || !gr_get_ask_next(node, get))
            break;
        get = gr_call_find(node, GR_CALL_GET, id);
        if (get == NULL || get->answered)
            return;
    }
    if (owners && !gr_get_replace_late(node, get))
        return;
    if (gr_get_degrade(node, get)) {
        progress(node, get);
    } else if (may_be_met(get) || (owners && gr_get_outstanding(get) > 0) || get->disputed != 0) {
        gr_get_set_timer(node, get);
    } else {
        answer(node, get, GR_ERR_READ_QUORUM);
        gr_call_free(node, &get->call);
    }
}

// True: a bounded read waits for its source, or has been answered.
static bool waits_for_source(struct gr_node *node, struct gr_get *get)
{
    uint64_t id = get->call.id;
    enum gr_get_verdict verdict = gr_get_bounded_begin(node, get);
    if (verdict == GR_GET_ASK_SOURCE &&
        !gr_get_ask_first(node, get, (uint8_t)get->bounded->position))
        verdict = gr_get_bounded_begin(node, get);
    if (verdict == GR_GET_GO_ON)
        return false;
    get = gr_call_find(node, GR_CALL_GET, id);
    if (get != NULL)
        gr_get_set_timer(node, get);
    return true;
}

// `need` is met.
static void conclude(struct gr_node *node, struct gr_get *get)
{
    gr_assert(gr_get_answers(get) > 0); // get-2
    merge_all(node, get, false);
    if (get->bounded != NULL && !gr_get_bounded_suffices(node, get)) {
        if (!is_met(get)) {
            ask_enough(node, get);
            return;
        }
        answer(node, get, GR_ERR_READ_QUORUM);
        gr_call_free(node, &get->call);
        return;
    }
    if (!has_values(get)) {
        progress_fetch(node, get);
        return;
    }
    answer(node, get, GR_OK);
    if (gr_get_outstanding(get) == 0) {
        end(node, get);
        return;
    }
    gr_call_late(node, &get->call);
    gr_get_set_timer(node, get);
}

// get-9. Only repeated pings show that a slow owner has become unreachable.
static void await_owner(struct gr_node *node, struct gr_get *get)
{
    if (gr_get_count(get, GR_GET_ASKED) == 0) { // The owners have refused, or are unreachable.
        answer(node, get, GR_ERR_READ_QUORUM);
        gr_call_free(node, &get->call);
        return;
    }
    get->retry_at = gr_get_next_check(node);
    gr_get_set_timer(node, get);
}

static void progress(struct gr_node *node, struct gr_get *get)
{
    if (get->options.explain) {
        progress_explain(node, get);
        return;
    }
    if (get->answered) {
        if (gr_get_outstanding(get) == 0)
            end_late(node, get);
        return;
    }
    if (get->unverified != 0)
        gr_get_check_unverified(node, get);
    if (get->bounded != NULL && waits_for_source(node, get))
        return;
    bool is_enough = is_met(get);
    get->needs_owner = is_enough && get->stood_in != 0 && gr_get_needs_owner(node, get);
    get->awaits_others = false;
    if (is_enough && !get->needs_owner && gr_get_awaits_others(node, get))
        return;
    if (get->needs_owner)
        await_owner(node, get);
    else if (is_enough || (!GR_RULE(node, ONE_READ) && gr_get_answers(get) > 0))
        conclude(node, get);
    else
        ask_enough(node, get);
}

// A node that stands in for the owner of a position has answered, or cannot be asked any more.
static void on_substitute(struct gr_node *node, struct gr_get *get, uint16_t member,
    enum gr_err status, const struct gr_record *record)
{
    struct gr_get_substitute *substitute = gr_get_substitute(get, member);
    if (substitute == NULL)
        return;
    uint8_t i = substitute->position;
    gr_assert(i < get->list.n);
    gr_assert(!substitute->spoke); // get-1
    substitute->open = false;
    substitute->spoke = gr_hint_is_shown(status, record);
    substitute->is_empty = status == GR_ERR_NOT_FOUND;
    if (member != node->config.self)
        gr_peer_answered(node, member, GR_ASK_READ, substitute->asked_at);
    bool near = gr_ring_same_site(node->ring, member, get->list.voter[i]);
    if (substitute->spoke) {
        gr_probe(&node->probes, GR_PROBE_GET_SUBSTITUTE);
        get->stood_in |= (uint8_t)(1u << i);
        get->voted |= (uint8_t)((status == GR_OK) << i);
        get->near |= (uint8_t)((status == GR_OK && near) << i);
        struct gr_record both = gr_record_merge(&node->scratch, &get->hints[i], record);
        both = gr_folder_part(&node->scratch, &both, &get->options.scope);
        get->hints[i] = gr_record_copy(&get->call.arena, &both, false);
        gr_call_account(node, &get->call);
    }
    if (status != GR_OK && !get->answered) {
        (void)gr_get_ask_substitute(
            node, get); // the next of the walk, or whom another position waited for
    }
    progress(node, get);
}

void gr_get_on_state(struct gr_node *node, struct gr_call *call, uint16_t member,
    enum gr_err status, bool unverified, const struct gr_record *record)
{
    gr_assert(call->kind == GR_CALL_GET);
    struct gr_get *get = (struct gr_get *)call;
    if (get->options.scope.all && gr_record_is_part(record) && !gr_record_is_paged(record))
        status = GR_ERR_MALFORMED;
    int position = gr_preference_voted(&get->list, member);
    if (position < 0) {
        on_substitute(node, get, member, status, record);
        return;
    }
    bool fetched = get->fetching >> position & 1;
    if (get->state[position] != GR_GET_ASKED && !fetched)
        return;
    gr_assert(!fetched || get->state[position] == GR_GET_ANSWERED);
    if (member != node->config.self)
        gr_peer_answered(node, member, GR_ASK_READ, get->asked_at[position]);
    if (status == GR_ERR_LIMIT_READ && !get->answered && !get->starting) { // large_read-2
        answer(node, get, status);
        gr_call_free(node, call);
        return;
    }
    get->fetching &= (uint8_t)~(1u << position);
    bool steady = get->steady && status == GR_OK;
    get->steady = false;
    if (steady && gr_get_steady_end(node, get, record)) {
        get->state[position] = GR_GET_ANSWERED;
        answer(node, get, GR_OK);
        gr_call_free(node, call);
        return;
    }
    if (status == GR_OK) {
        get->state[position] = GR_GET_ANSWERED;
        get->record[position] = gr_record_copy(&call->arena, record, false);
        get->unverified = (uint8_t)((get->unverified & ~(1U << position)) | unverified << position);
        gr_call_account(node, call);
    } else if (!fetched) {
        get->state[position] = GR_GET_FAILED;
        get->error[position] = status;
        if (status == GR_ERR_NOT_OWNER && gr_get_passes_to_owner(node, get, position)) {
            get->list.voter[position] = get->list.member[position];
            get->state[position] = GR_GET_UNASKED;
        }
        // If it was the one asked for the data, whoever is asked next brings them.
        get->asked_values = false;
    }
    progress(node, get);
}

void gr_get_on_message(
    struct gr_node *node, struct gr_call *call, uint16_t peer, const struct gr_message *message)
{
    const struct gr_msg_state *state = &message->state;
    struct gr_get *get = (struct gr_get *)call;
    int position = get->bounded == NULL ? -1 : gr_preference_voted(&get->list, peer);
    if (position >= 0 && state->has_recency && get->state[position] == GR_GET_ASKED)
        gr_get_bounded_on_state(get, position, &state->recency);
    if (state->clock != NULL)
        gr_combine_on_clock(get, peer, state->clock);
    if (state->page_digests != NULL)
        gr_combine_on_pages(get, peer, state->page_digests);
    if (get->options.stamp != 0 || get->options.wants_agreed)
        gr_get_note_term(get, peer, message);
    gr_get_note_mark(get, peer, state->marked || message->status != GR_OK);
    gr_get_on_state(node, call, peer, message->status, state->unverified, &state->record);
}

void gr_get_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    gr_assert(call->kind == GR_CALL_GET);
    struct gr_get *get = (struct gr_get *)call;
    int position = gr_preference_voted(&get->list, peer);
    if (position >= 0 && get->state[position] != GR_GET_ASKED && !(get->fetching >> position & 1))
        return;
    gr_get_on_state(node, call, peer, GR_ERR_UNREACHABLE, false, &GR_RECORD_NOTHING);
}

void gr_get_on_silence(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    struct gr_get *get = (struct gr_get *)call;
    if (gr_preference_voted(&get->list, peer) >= 0 && gr_get_degrade(node, get))
        progress(node, get);
}

static void check_answers(const struct gr_get *get)
{
    gr_assert(get->substitute_count <= GR_GET_SUBSTITUTES_MAX);
    gr_assert(get->options.explain || !get->starting);
    for (uint8_t i = 0; i < get->list.n; i++)
        gr_assert(!(get->fetching >> i & 1) || get->state[i] == GR_GET_ANSWERED);
    for (int i = 0; i < get->substitute_count; i++) {
        const struct gr_get_substitute *substitute = &get->substitute[i];
        gr_assert(substitute->position < get->list.n);
        gr_assert(!substitute->open || !substitute->spoke);
        gr_assert(gr_preference_position(&get->list, substitute->member) < 0); // get-1
    }
}

void gr_get_timer(struct gr_node *node, struct gr_call *call)
{
    gr_assert(call->kind == GR_CALL_GET);
    struct gr_get *get = (struct gr_get *)call;
    check_answers(get);
    get->steady = false;
    uint64_t id = call->id;
    if (get->bounded != NULL && get->bounded->stage == GR_GET_SOURCE && !get->answered) {
        gr_get_bounded_widen(node, get);
        progress(node, get);
        get = gr_call_find(node, GR_CALL_GET, id);
        if (get == NULL || get->answered)
            return;
    }
    if (!gr_instant_reached(node->now, call->deadline) || get->awaits_others) {
        if (gr_get_will_retry(get) && gr_instant_reached(node->now, get->retry_at)) {
            retry(node, get);
        } else if (gr_get_late(node, get)) {
            gr_probe(&node->probes, GR_PROBE_GET_HEDGED);
            if (get->fetching != 0)
                progress(node, get);
            else
                (void)gr_get_ask_next(node, get);
            gr_hedge_spend(node);
        }
        get = gr_call_find(node, GR_CALL_GET, id);
        if (get != NULL && gr_get_degrade(node, get))
            progress(node, get);
        else if (get != NULL && !get->answered)
            gr_get_set_timer(node, get);
        return;
    }
    if (!get->answered && !get->options.explain &&
        gr_call_goes_on(node, call, gr_get_last_heard(node, get))) {
        gr_get_ask_again(node, get);
        gr_get_set_timer(node, get);
        return;
    }
    for (uint8_t i = 0; i < get->list.n; i++)
        if (get->state[i] == GR_GET_ASKED && get->list.voter[i] != node->config.self)
            gr_peer_sample(&node->peer[get->list.voter[i]], GR_ASK_READ,
                (struct gr_span){node->now.ns - get->asked_at[i].ns});
    if (get->answered) {
        end_late(node, get);
        return;
    }
    answer(node, get, get->options.explain ? GR_OK : GR_ERR_READ_QUORUM);
    gr_call_free(node, call);
}

void gr_get_start(struct gr_node *node, const struct gr_asker *asker, const struct gr_key *key,
    const struct gr_get_options *options)
{
    gr_assert(options->r > 0 || options->explain);
    enum gr_err err = GR_OK;
    uint8_t need = gr_quorum_by_site(options->r) ? options->pr : GR_MAX(options->r, options->pr);
    if (key->bucket.size == 0 || key->bucket.size > GR_BUCKET_BYTES_MAX)
        err = GR_ERR_LIMIT_BUCKET;
    else if (key->key.size == 0 || key->key.size > GR_KEY_BYTES_MAX)
        err = GR_ERR_LIMIT_KEY;
    else if (need > node->ring->n)
        err = gr_node_refuses_quorum(node, GR_ERR_READ_QUORUM);
    else if (!gr_node_has_room(node, 0))
        err = GR_ERR_BUSY;
    if (err != GR_OK) {
        struct gr_result result = {
            .outcome = GR_REJECTED, .err = err, .needed = need, .now = node->wall};
        gr_asker_tell(node, asker, &result, true);
        return;
    }
    node->stats.gets += !options->background;
    struct gr_get *get = gr_call_new(node, GR_CALL_GET, sizeof *get, asker, options->timeout);
    get->key = gr_key_copy(&get->call.arena, key);
    get->partition = gr_ring_partition(node->ring, key->slot);
    get->list = gr_holder_readers(node, get->partition);
    get->options = *options;
    get->options.r = gr_holder_read_quorum(node, &get->list, options->r);
    get->options.scope =
        options->explain ? GR_SCOPE_ALL : gr_scope_copy(&get->call.arena, &options->scope);
    if (options->round > 0 || options->scope.section != NULL || options->scope.all ||
        options->is_behind)
        gr_combine_init(node, get);
    get->need = gr_site_need(node->ring, &get->list, get->options.r, gr_asker_member(node, asker));
    gr_assert(gr_need_total(&get->need) <= get->list.n); // or nobody could be answered
    gr_assert(get->list.n <= GR_REPLICAS_MAX);
    for (uint8_t i = 0; i < get->list.n; i++) {
        if (get->list.held >> i & 1)
            continue;
        get->state[i] = GR_GET_FAILED; // nobody holds it there
        get->error[i] = GR_ERR_LOADING;
    }
    if (options->bound != NULL)
        gr_get_bounded_init(node, get);
    uint64_t id = get->call.id;
    bool steady = gr_get_steady_start(node, get);
    gr_call_account(node, &get->call);
    if (steady)
        return;
    gr_timer_set(&node->timers, &get->call.timer, get->call.deadline);
    if (!options->explain) {
        progress(node, get);
        return;
    }
    get->starting = true;
    while (gr_get_ask_next(node, get))
        get = gr_call_find(node, GR_CALL_GET, id);
    get->starting = false;
    progress(node, get);
}
