// Merges the answers of a get, sends its result, and starts read repair (§4.5, §5).
//
// Owns: nothing. The get belongs to get.c.
#include "core/request/get.h"

// ---- merging ---------------------------------------------------------------------------------

void gr_get_merge(struct gr_node *node, struct gr_get *get, bool anyhow)
{
    gr_assert(get->fallback_count > 0 || get->hinted == 0); // get-1
    struct gr_record merged = GR_RECORD_NOTHING;
    for (uint8_t i = 0; i < get->list.n; i++) {
        if (gr_get_has_answer(get, i))
            merged = gr_record_merge(&node->scratch, &merged, &get->record[i]);
        if (get->hinted >> i & 1)
            merged = gr_record_merge(&node->scratch, &merged, &get->hints[i]);
    }
    get->combined = GR_COMBINED_MERGED;
    if (get->phase != GR_GET_REPLIED || anyhow) {
        bool plain =
            get->options.round == 0 && !get->options.is_large && !gr_record_is_paged(&merged);
        if (!plain && gr_combine_applies(get))
            get->combined = (uint8_t)gr_combine(node, get, anyhow, &merged);
        if (get->combined == GR_COMBINED_OWN) // The command reads the values itself.
            merged = gr_record_complete(&merged) ? merged : GR_RECORD_NOTHING;
        if (get->combined >= GR_COMBINED_BEHIND)
            merged = GR_RECORD_NOTHING;
    }
    gr_floors_cut(node, get->partition, &get->key, &merged);
    // The values stay in the copies of the answers.
    get->merged = gr_record_borrow(&get->call.arena, &merged);
}

bool gr_get_has_values(const struct gr_get *get)
{
    bool skips = get->options.bare;
    for (uint32_t i = 0; skips && get->options.describes && i < get->merged.count; i++)
        skips = !get->merged.sibling[i].share; // get-10
    return skips || gr_record_complete(&get->merged);
}

// ---- the result ------------------------------------------------------------------------------

// get-4.
static bool part_suffices(
    const struct gr_get *get, const struct gr_record *part, const struct gr_value *value)
{
    return gr_record_is_part(part) && gr_value_tells(part, value) &&
           (!(get->options.counted || get->options.needs_digest) ||
               part->folder->rest.digest == get->merged.folder->rest.digest);
}

static bool parts_suffice(
    struct gr_node *node, const struct gr_get *get, const struct gr_value *value)
{
    if (get->is_degraded &&
        gr_floor_key_hash(&node->partition[get->partition].floors, get->key.bucket) != 0)
        return false; // The totals of a lone owner may include flushed elements.
    bool suffice = gr_value_tells(&get->merged, value);
    for (uint8_t i = 0; i < get->list.n; i++) {
        suffice &= !gr_get_has_answer(get, i) || part_suffices(get, &get->record[i], value);
        suffice &= !(get->hinted >> i & 1) || part_suffices(get, &get->hints[i], value);
    }
    return suffice;
}

// Adds the client's view of the key. Returns false if another read has taken the request over.
static bool add_value(struct gr_node *node, struct gr_get *get, struct gr_result *result)
{
    gr_get_show(node, &get->merged, result);
    enum gr_combined verdict = get->combined;
    if (gr_record_is_part(&get->merged) && !gr_record_is_paged(&get->merged) &&
        verdict != GR_COMBINED_OWN &&
        (verdict == GR_COMBINED_MERGED ? !parts_suffice(node, get, &result->value)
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

// Adds what each replica has answered.
static void add_views(struct gr_node *node, const struct gr_get *get, struct gr_result *result)
{
    const struct gr_read_quorum *quorum = &get->quorum;
    struct gr_replica_view *view =
        gr_arena_array(&node->scratch, struct gr_replica_view, get->list.n);
    for (uint8_t i = 0; i < get->list.n; i++) {
        enum gr_err err = quorum->answered >> i & 1 ? GR_OK
                          : quorum->failed >> i & 1 ? get->error[i]
                          : quorum->asked >> i & 1  ? GR_ERR_TIMEOUT
                                                    : GR_ERR_UNREACHABLE;
        view[i] = (struct gr_replica_view){
            .member = get->list.voter[i], .err = err, .record = get->record[i]};
    }
    result->view = view;
    result->view_count = get->list.n;
}

static bool answers_differ(const struct gr_get *get)
{
    const struct gr_record *first = NULL;
    for (uint8_t i = 0; i < get->list.n; i++) {
        if (!gr_get_has_answer(get, i))
            continue;
        if (first != NULL && gr_folder_differs(first, &get->record[i]))
            return true;
        first = &get->record[i];
    }
    return false;
}

// term-4. Returns the agreed writes of the answers that count, in node->scratch, or NULL.
static const struct gr_clock *join_agreed(struct gr_node *node, const struct gr_get *get)
{
    const struct gr_clock *all = NULL;
    for (uint8_t i = 0; get->agreed != NULL && i < get->list.n; i++) {
        if (!gr_get_has_answer(get, i) || get->agreed[i].count == 0)
            continue;
        struct gr_clock *both = gr_arena_new(&node->scratch, struct gr_clock);
        *both =
            all == NULL ? get->agreed[i] : gr_clock_in_arena(&node->scratch, &get->agreed[i], all);
        all = both;
    }
    return all;
}

void gr_get_reply(struct gr_node *node, struct gr_get *get, enum gr_err err)
{
    const struct gr_read_quorum *quorum = &get->quorum;
    gr_assert(get->phase != GR_GET_REPLIED);
    bool merged = err == GR_OK && !get->options.explain;
    gr_assert(!merged || gr_get_has_values(get)); // get-2
    gr_assert(!merged || gr_read_quorum_is_met(quorum) || !GR_RULE(node, ONE_READ));
    struct gr_instant changed_at = merged ? gr_get_order_end(node, get) : (struct gr_instant){};
    get->phase = GR_GET_REPLIED;
    uint8_t owners = gr_need_bits(quorum->answered);
    if (err == GR_ERR_READ_QUORUM && get->options.anyhow) {
        gr_get_merge(node, get, true);
        owners = gr_get_has_values(get) ? owners : 0;
        get->merged = gr_get_has_values(get) ? get->merged : GR_RECORD_NOTHING;
        err = GR_OK;
    }
    if (err != GR_OK)
        gr_probe(&node->probes, GR_PROBE_GET_FAILED);
    else if (get->merged.count > 1)
        gr_probe(&node->probes, GR_PROBE_GET_SIBLINGS);
    uint8_t answers = gr_need_bits(gr_read_quorum_filled(quorum));
    // An owner that counted as unreachable may have answered while the values were fetched.
    bool is_degraded = get->is_degraded &&
                       (quorum->need.count > 1 || !gr_need_met(&quorum->need, quorum->answered));
    struct gr_result result = {
        .outcome = err == GR_OK ? GR_DONE : GR_REJECTED,
        .err = err,
        .acks = answers,
        .primaries = owners,
        .needed = GR_MAX(gr_need_total(&quorum->need), quorum->need_owners),
        .quorum = get->options.r,
        .reached = gr_quorum_by_site(get->options.r)
                       ? gr_need_reached(&quorum->need, gr_read_quorum_counted(quorum))
                       : answers,
        .timeout = gr_call_waited(
            node, &get->call, (struct gr_span){get->call.deadline.ns - get->call.begun.ns}),
        .now = node->wall,
        .replicas_differ = get->options.compares && answers_differ(get),
        // An empty fallback node counts only beside an owner (get_degraded-1).
        .degraded = merged && is_degraded && (quorum->answered != 0 || quorum->replaced == 0),
        .confirmations = gr_need_bits(get->confirmed_by & quorum->answered),
        .agreed = join_agreed(node, get),
    };
    if (get->options.explain)
        add_views(node, get, &result);
    else if (err == GR_OK && !add_value(node, get, &result))
        return;
    gr_get_order_describe(node, changed_at, &result);
    node->stats.reads_degraded += result.degraded;
    if (get->is_confirmed)
        result.record.context = GR_CONTEXT_NOTHING;
    if (get->bounded != NULL)
        result.err = gr_get_bounded_end(node, get, err, &result.alone);
    if (node->stamps != NULL && merged && gr_get_source_has(node, get))
        get->call.asker.stamps = false;
    gr_asker_tell(node, &get->call.asker, &result, true);
}

// ---- read repair (get-3) ---------------------------------------------------------------------

// Returns a position that has a sibling which this one lacks, or a later expiry of it. Returns -1
// if it lacks nothing, or only what a hint will deliver.
static int find_donor(const struct gr_get *get, uint8_t position)
{
    for (struct gr_siblings all = {.of = &get->merged}; gr_siblings_next(&all);) {
        if (!gr_sibling_lacks(gr_record_has(&get->record[position], &all), all.at))
            continue;
        for (uint8_t i = 0; i < get->list.n; i++)
            if (gr_get_has_answer(get, i) &&
                !gr_sibling_lacks(gr_record_has(&get->record[i], &all), all.at))
                return i;
    }
    return -1;
}

void gr_get_repair(struct gr_node *node, const struct gr_get *get)
{
    gr_assert(get->phase == GR_GET_REPLIED);
    if (gr_record_is_part(&get->merged) || get->combined != GR_COMBINED_MERGED) // get-4
        return;
    for (uint8_t i = 0; i < get->list.n; i++) {
        int donor = gr_get_has_answer(get, i) ? find_donor(get, i) : -1;
        if (donor < 0)
            continue;
        uint16_t member = get->list.voter[i];
        gr_assert(member < node->ring->member_count); // adopt-1
        gr_probe(&node->probes, GR_PROBE_GET_REPAIRED);
        struct gr_message message = {.type = GR_MSG_VERIFY,
            .id = get->call.id,
            .key = get->key,
            .verify.member = node->ring->member[member].id};
        if (get->list.voter[donor] == node->config.self)
            gr_replica_look_again(node, &get->key, member);
        else
            (void)gr_node_send(node, get->list.voter[donor], &message);
    }
}
