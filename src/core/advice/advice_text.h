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
void step_text_acting(const struct situation *now, struct step_view *out);

/* Limit the step's command to one stream. */
void step_name_stream(const struct situation *now, const char *account, const char *stream,
                      struct step_view *out);
/* Give the step this verb with --from, and append its command to the text: no console key has it. */
void step_name_command(const char *verb, struct step_view *out);

/* Append "lose 12-40 messages" to the cost: what the mirrors of the region's streams lack. */
void step_cost_loss(const struct step_region *region, struct step_view *out);

void step_text_blind(const struct step_region *region, struct step_view *out);
void step_text_refilling(const struct step_region *region, struct step_view *out);
void step_text_partition(const struct step_region *region, struct step_view *out);
void step_text_unreachable(const struct step_region *region, struct step_view *out);
void step_text_flapping(const struct step_region *region, struct step_view *out);
void step_text_suspect(const struct step_region *region, struct step_view *out);
void step_text_no_target(const struct step_region *region, struct step_view *out);
void step_text_unconfigured(const struct step_region *region, struct step_view *out);
void step_text_fence(const struct step_region *region, struct step_view *out);
void step_text_unknown_loss(const struct step_region *region, struct step_view *out);
void step_text_unknown_fence(const struct step_region *region, struct step_view *out);
void step_text_failover_with_rescue(const struct step_region *region, struct step_view *out);
void step_text_promote(const struct step_region *region, struct step_view *out);
void step_text_keeper(const struct step_region *region, struct step_view *out);
void step_text_link(const struct step_region *region, struct step_view *out);
void step_text_asleep(const struct step_region *region, struct step_view *out);
void step_text_stranded(const struct step_region *region, struct step_view *out);
void step_text_orphaned(const struct step_region *region, struct step_view *out);
void step_text_sick(const struct step_region *region, struct step_view *out);
void step_text_stalled(const struct step_region *region, struct step_view *out);
void step_text_unreported(const struct step_region *region, struct step_view *out);
void step_text_late(const struct step_region *region, struct step_view *out);
void step_text_no_lock(const struct step_region *region, struct step_view *out);
void step_text_refused_messages(const struct step_region *region, struct step_view *out);
void step_text_state_trouble(const struct step_region *region, struct step_view *out);
void step_text_dead_observer(const struct step_region *region, struct step_view *out);
void step_text_dead_watcher(const struct step_region *region, struct step_view *out);
void step_text_clearing(const struct step_region *region, struct step_view *out);
void step_text_trouble(const struct step_region *region, struct step_view *out);
void step_text_silent_peers(const struct step_region *region, struct step_view *out);
void step_text_retired(const struct step_region *region, struct step_view *out);
void step_text_move(const struct step_region *region, struct step_view *out);
void step_text_healthy(const struct step_region *region, struct step_view *out);

void step_say_names(struct step_view *out, const char *first, uint32_t count);

/* advice_text_quorum.c */
void step_text_rescue(const struct step_region *region, struct step_view *out);
void step_text_no_quorum(const struct step_region *region, struct step_view *out);
void step_text_no_leader(const struct step_region *region, struct step_view *out);
void step_text_rescue_ending(const struct step_region *region, struct step_view *out);
void step_text_rescue_again(const struct step_region *region, struct step_view *out);
void step_text_empty_logs(const struct step_region *region, struct step_view *out);

/* advice_text_stuck.c */
void step_text_obstacle(const struct step_region *region, struct step_view *out);
void step_text_disabled(const struct step_region *region, struct step_view *out);
void step_text_no_writes(const struct step_region *region, struct step_view *out);
void step_text_congested(const struct step_region *region, struct step_view *out);
void step_text_cancel(const struct step_region *region, struct step_view *out);
void step_text_misplaced(const struct step_region *region, struct step_view *out);
void step_text_paused(const struct step_region *region, struct step_view *out);

/* advice_text_moved.c */
void step_text_served(const struct step_region *region, struct step_view *out);
void step_text_away(const struct step_region *region, struct step_view *out);
void step_text_moving_back(const struct step_region *region, struct step_view *out);
void step_text_returning(const struct step_region *region, struct step_view *out);
void step_text_starting(const struct step_region *region, struct step_view *out);
void step_text_split(const struct step_region *region, struct step_view *out);
void step_text_back(const struct step_region *region, struct step_view *out);
void step_text_open(const struct step_region *region, struct step_view *out);
void step_text_unfinished(const struct step_region *region, struct step_view *out);
void step_text_in_snapshot(const struct step_region *region, struct step_view *out);
void step_text_unserved(const struct step_region *region, struct step_view *out);
void step_text_parted(const struct step_region *region, struct step_view *out);

/* advice_text_names.c */
void step_text_reclaim(const struct step_region *region, struct step_view *out);
void step_text_queue_reclaim(const struct step_region *region, struct step_view *out);
void step_text_queue_stays(const struct step_region *region, struct step_view *out);
void step_text_stale(const struct step_region *region, struct step_view *out);
void step_text_held(const struct step_region *region, struct step_view *out);
void step_text_failback(const struct step_region *region, struct step_view *out);
void step_text_waiting(const struct step_region *region, struct step_view *out);
void step_text_harm(const struct step_region *region, struct step_view *out);
void step_text_unplanned(const struct step_region *region, struct step_view *out);
void step_text_unprotected(const struct step_region *region, struct step_view *out);

/* advice_text_mirrors.c */
void step_text_bare(const struct step_region *region, struct step_view *out);
void step_text_broken(const struct step_region *region, struct step_view *out);
void step_text_leaderless(const struct step_region *region, struct step_view *out);
void step_text_unmirrored(const struct step_region *region, struct step_view *out);
void step_text_not_ready(const struct step_region *region, struct step_view *out);
void step_text_empty_broken(const struct step_region *region, struct step_view *out);
void step_text_tailless(const struct step_region *region, struct step_view *out);

/* advice_text_orphans.c */
void step_text_wrong_reads(const struct step_region *region, struct step_view *out);
void step_text_jobs_taken(const struct step_region *region, struct step_view *out);

/* advice_text_domains.c */
void step_text_fence_returned(const struct step_region *region, struct step_view *out);
void step_text_two_writers(const struct step_region *region, struct step_view *out);
void step_text_demote_loser(const struct step_region *region, struct step_view *out);

/* advice_text_login.c */
void step_text_login(const struct step_region *region, struct step_view *out);
void step_text_no_login(const struct step_region *region, struct step_view *out);
void step_text_unjudged(const struct step_region *region, struct step_view *out);

/* advice_text_dns.c */
void step_text_flip(const struct step_region *region, struct step_view *out);
void step_text_endpoint(const struct step_region *region, struct step_view *out);
void step_text_failing_home(const struct step_region *region, struct step_view *out);
void step_text_home_clearing(const struct step_region *region, struct step_view *out);
void step_text_diverted(const struct step_region *region, struct step_view *out);
void step_text_unpinned(const struct step_region *region, struct step_view *out);
void step_text_flip_blocked(const struct step_region *region, struct step_view *out);
void step_text_spreading(const struct step_region *region, struct step_view *out);
void step_text_foreign(const struct step_region *region, struct step_view *out);
void step_text_nowhere(const struct step_region *region, struct step_view *out);

static inline void step_append(char out[ADVICE_BYTES], const char *const *parts, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        line_add(out, ADVICE_BYTES, parts[i]);
    }
}

/* Append to a step's text or cost. A part that is NULL adds nothing, and does not end the list. */
#define STEP_APPEND(out, ...)                                                                      \
    step_append((out), (const char *const[]){__VA_ARGS__},                                         \
                sizeof((const char *const[]){__VA_ARGS__}) / sizeof(const char *))
#define SAY(step, ...) STEP_APPEND((step)->text, __VA_ARGS__)
#define COST(step, ...) STEP_APPEND((step)->cost, __VA_ARGS__)

#endif
