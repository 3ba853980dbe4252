// Decides whether a walk over a cluster's keys can have missed an acknowledged write.
//
//   absent-1  The walk begins when no member keeps a hint that is older than the walk for a member that
//       is up. Until then a write may be on fallback nodes only.
//   absent-2  The walk is incomplete if that wait has timed out, or if W members were absent at any
//       time. An acknowledged write is on W members, so fewer cannot hide it. A member that a
//       page has skipped (dump-4) counts only for that page.
//   absent-3  A demoted member counts as absent instead of being waited for, if fewer than W members are slow or down.
#include <poll.h>

#include "api/text.h"
#include "bin/backup/transfer.h"

enum { HINTS_POLL_MS = 100 };

// absent-3.
static bool may_skip(struct gr_target *target, const char *name)
{
    const struct gr_reply *reply = NULL;
    if (gr_target_call(target, GR_WORDS(GR_WORD("INFO")), &reply) != GR_EXIT_OK)
        return false;
    struct gr_bytes info = reply->text;
    struct gr_status_member member;
    bool is_slow = false;
    int unhealthy = 0;
    for (int i = 0; gr_info_member(info, i, &member); i++) {
        bool is_demoted = gr_info_lists(gr_info_field(info, "gramme_slow_disks"), member.name) ||
                          gr_info_lists(gr_info_field(info, "gramme_slow_links"), member.name);
        unhealthy += is_demoted || !member.up;
        is_slow |= is_demoted && strcmp(member.name, name) == 0;
    }
    return is_slow && unhealthy < target->w;
}

// absent-1. True: the member has hints that must be delivered first.
static bool has_old_hints(struct gr_absent *absent, struct gr_target *target,
    const struct gr_status_member *member, int64_t began_ms)
{
    struct gramme *client = gr_ask_open_at(target->options, member->address);
    const struct gramme_reply *hints = NULL;
    int64_t age_s = (gr_report_now_ms() - began_ms) / 1000;
    bool has_any = false;
    if (gr_ask(client, &hints, "GR.HINTS", NULL) != GRAMME_OK) {
        gr_report(
            0, "warning: cannot ask %s for its hints: %s", member->name, gramme_error(client));
        gr_absent_add(absent, GR_WORD(member->name));
        hints = NULL;
    }
    for (size_t i = 0; hints != NULL && i < hints->count; i++) {
        if (gr_ask_number(&hints->item[i], "oldest-seconds") < age_s)
            continue;
        const char *owner = gr_ask_text(&hints->item[i], "node");
        if (strcmp(gr_ask_text(&hints->item[i], "state"), "up") != 0 || may_skip(target, owner))
            gr_absent_add(absent, GR_WORD(owner));
        else if (may_skip(target, member->name))
            gr_absent_add(absent, GR_WORD(member->name));
        else
            has_any = true;
    }
    gramme_close(client);
    return has_any;
}

void gr_absent_wait_for_hints(struct gr_absent *absent, struct gr_target *target)
{
    int64_t began_ms = gr_report_now_ms();
    for (int i = 0; i < target->member_count; i++) {
        while (has_old_hints(absent, target, &target->member[i], began_ms)) {
            absent->has_timed_out = gr_report_now_ms() - began_ms >= target->patience_ms;
            if (absent->has_timed_out)
                return;
            gr_progress_text("waiting for %s to deliver its hints", target->member[i].name);
            (void)poll(NULL, 0, HINTS_POLL_MS);
        }
    }
}
