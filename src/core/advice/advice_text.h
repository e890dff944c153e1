/*
 * advice_text.h - the advice texts, one function for each rule in next_step.c.
 *
 * Each function fills in out->text and out->cost, which start empty, and may set out->left_ns.
 */
#ifndef FARSHORE_CORE_ADVICE_TEXT_H
#define FARSHORE_CORE_ADVICE_TEXT_H

#include "core/util/line.h"
#include "next_step.h"

/* A server that wakes passes no gate, and serves its old streams at once. */
#define ADVICE_STOP_FROZEN "; stop frozen or cut-off servers that have no watcher"

/* Used instead of advice to start a run while another run is in progress. */
void next_text_acting(const struct situation *now, struct next_view *out);

/* Limit the step's command to one stream. */
void next_name_stream(const struct situation *now, const char *account, const char *stream,
                      struct next_view *out);
/* Give the step this verb with --from, and append its command to the text: no console key has it. */
void next_name_command(const char *verb, struct next_view *out);

/* Append "lose 12-40 messages" to the cost: what the mirrors of the region's streams lack. */
void next_cost_loss(const struct next_region *region, struct next_view *out);

void next_text_blind(const struct next_region *region, struct next_view *out);
void next_text_refilling(const struct next_region *region, struct next_view *out);
void next_text_partition(const struct next_region *region, struct next_view *out);
void next_text_unreachable(const struct next_region *region, struct next_view *out);
void next_text_flapping(const struct next_region *region, struct next_view *out);
void next_text_suspect(const struct next_region *region, struct next_view *out);
void next_text_no_target(const struct next_region *region, struct next_view *out);
void next_text_unconfigured(const struct next_region *region, struct next_view *out);
void next_text_fence(const struct next_region *region, struct next_view *out);
void next_text_unknown_loss(const struct next_region *region, struct next_view *out);
void next_text_unknown_fence(const struct next_region *region, struct next_view *out);
void next_text_failover_with_rescue(const struct next_region *region, struct next_view *out);
void next_text_promote(const struct next_region *region, struct next_view *out);
void next_text_keeper(const struct next_region *region, struct next_view *out);
void next_text_link(const struct next_region *region, struct next_view *out);
void next_text_asleep(const struct next_region *region, struct next_view *out);
void next_text_stranded(const struct next_region *region, struct next_view *out);
void next_text_orphaned(const struct next_region *region, struct next_view *out);
void next_text_sick(const struct next_region *region, struct next_view *out);
void next_text_stalled(const struct next_region *region, struct next_view *out);
void next_text_unreported(const struct next_region *region, struct next_view *out);
void next_text_late(const struct next_region *region, struct next_view *out);
void next_text_no_lock(const struct next_region *region, struct next_view *out);
void next_text_refused_messages(const struct next_region *region, struct next_view *out);
void next_text_state_trouble(const struct next_region *region, struct next_view *out);
void next_text_dead_observer(const struct next_region *region, struct next_view *out);
void next_text_dead_watcher(const struct next_region *region, struct next_view *out);
void next_text_clearing(const struct next_region *region, struct next_view *out);
void next_text_trouble(const struct next_region *region, struct next_view *out);
void next_text_silent_peers(const struct next_region *region, struct next_view *out);
void next_text_retired(const struct next_region *region, struct next_view *out);
void next_text_move(const struct next_region *region, struct next_view *out);
void next_text_healthy(const struct next_region *region, struct next_view *out);

void next_say_names(struct next_view *out, const char *first, uint32_t count);

/* advice_text_quorum.c */
void next_text_rescue(const struct next_region *region, struct next_view *out);
void next_text_no_quorum(const struct next_region *region, struct next_view *out);
void next_text_no_leader(const struct next_region *region, struct next_view *out);
void next_text_rescue_ending(const struct next_region *region, struct next_view *out);
void next_text_rescue_again(const struct next_region *region, struct next_view *out);
void next_text_empty_logs(const struct next_region *region, struct next_view *out);

/* advice_text_stuck.c */
void next_text_obstacle(const struct next_region *region, struct next_view *out);
void next_text_disabled(const struct next_region *region, struct next_view *out);
void next_text_no_writes(const struct next_region *region, struct next_view *out);
void next_text_congested(const struct next_region *region, struct next_view *out);
void next_text_cancel(const struct next_region *region, struct next_view *out);
void next_text_misplaced(const struct next_region *region, struct next_view *out);
void next_text_paused(const struct next_region *region, struct next_view *out);

/* advice_text_moved.c */
void next_text_served(const struct next_region *region, struct next_view *out);
void next_text_away(const struct next_region *region, struct next_view *out);
void next_text_moving_back(const struct next_region *region, struct next_view *out);
void next_text_returning(const struct next_region *region, struct next_view *out);
void next_text_starting(const struct next_region *region, struct next_view *out);
void next_text_split(const struct next_region *region, struct next_view *out);
void next_text_back(const struct next_region *region, struct next_view *out);
void next_text_open(const struct next_region *region, struct next_view *out);
void next_text_unfinished(const struct next_region *region, struct next_view *out);
void next_text_in_snapshot(const struct next_region *region, struct next_view *out);
void next_text_unserved(const struct next_region *region, struct next_view *out);
void next_text_parted(const struct next_region *region, struct next_view *out);

/* advice_text_names.c */
void next_text_reclaim(const struct next_region *region, struct next_view *out);
void next_text_queue_reclaim(const struct next_region *region, struct next_view *out);
void next_text_queue_stays(const struct next_region *region, struct next_view *out);
void next_text_stale(const struct next_region *region, struct next_view *out);
void next_text_held(const struct next_region *region, struct next_view *out);
void next_text_failback(const struct next_region *region, struct next_view *out);
void next_text_waiting(const struct next_region *region, struct next_view *out);
void next_text_harm(const struct next_region *region, struct next_view *out);
void next_text_unplanned(const struct next_region *region, struct next_view *out);
void next_text_unprotected(const struct next_region *region, struct next_view *out);

/* advice_text_mirrors.c */
void next_text_bare(const struct next_region *region, struct next_view *out);
void next_text_broken(const struct next_region *region, struct next_view *out);
void next_text_leaderless(const struct next_region *region, struct next_view *out);
void next_text_unmirrored(const struct next_region *region, struct next_view *out);
void next_text_not_ready(const struct next_region *region, struct next_view *out);
void next_text_empty_broken(const struct next_region *region, struct next_view *out);
void next_text_tailless(const struct next_region *region, struct next_view *out);

/* advice_text_orphans.c */
void next_text_wrong_reads(const struct next_region *region, struct next_view *out);
void next_text_jobs_taken(const struct next_region *region, struct next_view *out);

/* advice_text_domains.c */
void next_text_fence_returned(const struct next_region *region, struct next_view *out);
void next_text_two_writers(const struct next_region *region, struct next_view *out);
void next_text_demote_loser(const struct next_region *region, struct next_view *out);

/* advice_text_login.c */
void next_text_login(const struct next_region *region, struct next_view *out);
void next_text_no_login(const struct next_region *region, struct next_view *out);
void next_text_unjudged(const struct next_region *region, struct next_view *out);

/* advice_text_dns.c */
void next_text_flip(const struct next_region *region, struct next_view *out);
void next_text_endpoint(const struct next_region *region, struct next_view *out);
void next_text_failing_home(const struct next_region *region, struct next_view *out);
void next_text_home_clearing(const struct next_region *region, struct next_view *out);
void next_text_diverted(const struct next_region *region, struct next_view *out);
void next_text_unpinned(const struct next_region *region, struct next_view *out);
void next_text_flip_blocked(const struct next_region *region, struct next_view *out);
void next_text_spreading(const struct next_region *region, struct next_view *out);
void next_text_foreign(const struct next_region *region, struct next_view *out);
void next_text_nowhere(const struct next_region *region, struct next_view *out);

static inline void next_append(char out[ADVICE_BYTES], const char *const *parts, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        line_add(out, ADVICE_BYTES, parts[i]);
    }
}

/* Append to a step's text or cost. A part that is NULL adds nothing, and does not end the list. */
#define NEXT_APPEND(out, ...)                                                                      \
    next_append((out), (const char *const[]){__VA_ARGS__},                                         \
                sizeof((const char *const[]){__VA_ARGS__}) / sizeof(const char *))
#define SAY(step, ...) NEXT_APPEND((step)->text, __VA_ARGS__)
#define COST(step, ...) NEXT_APPEND((step)->cost, __VA_ARGS__)

#endif
