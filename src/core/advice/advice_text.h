/*
 * advice_text.h - each step in words; one function for each rule of next_step.c.
 *
 * Each adds to out->text and out->cost, which are empty, and may set out->left_ns.
 */
#ifndef FARSHORE_CORE_ADVICE_TEXT_H
#define FARSHORE_CORE_ADVICE_TEXT_H

#include "next_step.h"

/* Instead of what another run would do, while one is under way. */
void step_say_acting(const struct situation *now, struct step_view *out);

void step_say_blind(const struct situation *now, const struct step_region *region,
                    struct step_view *out);
void step_say_refilling(const struct situation *now, const struct step_region *region,
                        struct step_view *out);
void step_say_partition(const struct situation *now, const struct step_region *region,
                        struct step_view *out);
void step_say_unreachable(const struct situation *now, const struct step_region *region,
                          struct step_view *out);
void step_say_flapping(const struct situation *now, const struct step_region *region,
                       struct step_view *out);
void step_say_suspect(const struct situation *now, const struct step_region *region,
                      struct step_view *out);
void step_say_no_target(const struct situation *now, const struct step_region *region,
                        struct step_view *out);
void step_say_rescue(const struct situation *now, const struct step_region *region,
                     struct step_view *out);
void step_say_no_quorum(const struct situation *now, const struct step_region *region,
                        struct step_view *out);
void step_say_no_leader(const struct situation *now, const struct step_region *region,
                        struct step_view *out);
void step_say_unconfigured(const struct situation *now, const struct step_region *region,
                           struct step_view *out);
void step_say_fence(const struct situation *now, const struct step_region *region,
                    struct step_view *out);
void step_say_unknown_loss(const struct situation *now, const struct step_region *region,
                           struct step_view *out);
void step_say_unknown_fence(const struct situation *now, const struct step_region *region,
                            struct step_view *out);
void step_say_promote(const struct situation *now, const struct step_region *region,
                      struct step_view *out);
void step_say_disabled(const struct situation *now, const struct step_region *region,
                       struct step_view *out);
void step_say_keeper(const struct situation *now, const struct step_region *region,
                     struct step_view *out);
void step_say_link(const struct situation *now, const struct step_region *region,
                   struct step_view *out);
void step_say_asleep(const struct situation *now, const struct step_region *region,
                     struct step_view *out);
void step_say_sick(const struct situation *now, const struct step_region *region,
                   struct step_view *out);
void step_say_stalled(const struct situation *now, const struct step_region *region,
                      struct step_view *out);
void step_say_untold(const struct situation *now, const struct step_region *region,
                     struct step_view *out);
void step_say_late(const struct situation *now, const struct step_region *region,
                   struct step_view *out);
void step_say_no_lock(const struct situation *now, const struct step_region *region,
                      struct step_view *out);
void step_say_bare(const struct situation *now, const struct step_region *region,
                   struct step_view *out);
void step_say_clearing(const struct situation *now, const struct step_region *region,
                       struct step_view *out);
void step_say_trouble(const struct situation *now, const struct step_region *region,
                      struct step_view *out);
void step_say_move(const struct situation *now, const struct step_region *region,
                   struct step_view *out);
void step_say_well(const struct situation *now, const struct step_region *region,
                   struct step_view *out);

/* advice_text_moved.c */
void step_say_served(const struct situation *now, const struct step_region *region,
                     struct step_view *out);
void step_say_away(const struct situation *now, const struct step_region *region,
                   struct step_view *out);
void step_say_starting(const struct situation *now, const struct step_region *region,
                       struct step_view *out);
void step_say_split(const struct situation *now, const struct step_region *region,
                    struct step_view *out);
void step_say_back(const struct situation *now, const struct step_region *region,
                   struct step_view *out);
void step_say_open(const struct situation *now, const struct step_region *region,
                   struct step_view *out);
void step_say_unfinished(const struct situation *now, const struct step_region *region,
                         struct step_view *out);
void step_say_unserved(const struct situation *now, const struct step_region *region,
                       struct step_view *out);
void step_say_parted(const struct situation *now, const struct step_region *region,
                     struct step_view *out);

/* advice_text_names.c */
void step_say_reclaim(const struct situation *now, const struct step_region *region,
                      struct step_view *out);
void step_say_queue_reclaim(const struct situation *now, const struct step_region *region,
                            struct step_view *out);
void step_say_queue_stays(const struct situation *now, const struct step_region *region,
                          struct step_view *out);
void step_say_stale(const struct situation *now, const struct step_region *region,
                    struct step_view *out);
void step_say_held(const struct situation *now, const struct step_region *region,
                   struct step_view *out);
void step_say_failback(const struct situation *now, const struct step_region *region,
                       struct step_view *out);
void step_say_waiting(const struct situation *now, const struct step_region *region,
                      struct step_view *out);
void step_say_misplaced(const struct situation *now, const struct step_region *region,
                        struct step_view *out);
void step_say_unplanned(const struct situation *now, const struct step_region *region,
                        struct step_view *out);
void step_say_unprotected(const struct situation *now, const struct step_region *region,
                          struct step_view *out);

/* advice_text_login.c */
void step_say_login(const struct situation *now, const struct step_region *region,
                    struct step_view *out);
void step_say_no_login(const struct situation *now, const struct step_region *region,
                       struct step_view *out);
void step_say_unjudged(const struct situation *now, const struct step_region *region,
                       struct step_view *out);

/* advice_text_dns.c */
void step_say_flip(const struct situation *now, const struct step_region *region,
                   struct step_view *out);
void step_say_flip_blocked(const struct situation *now, const struct step_region *region,
                           struct step_view *out);
void step_say_spreading(const struct situation *now, const struct step_region *region,
                        struct step_view *out);
void step_say_foreign(const struct situation *now, const struct step_region *region,
                      struct step_view *out);
void step_say_nowhere(const struct situation *now, const struct step_region *region,
                      struct step_view *out);

#endif
