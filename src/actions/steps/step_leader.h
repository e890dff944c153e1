/*
 * step_leader.h - steps that only change who leads: a mirror that sleeps, and the meta group.
 */
#ifndef FARSHORE_ACTIONS_STEP_LEADER_H
#define FARSHORE_ACTIONS_STEP_LEADER_H

#include "step.h"

/* Does a mirror hear its origin? */
enum step_truth step_look_awake(struct stepping *stepping);
enum fs_status step_wake(struct stepping *stepping, struct api_reply *reply, struct err *err);
/* Is the meta leader in the region? */
enum step_truth step_look_led(struct stepping *stepping);
/* Asked for until one of that region is elected. */
enum fs_status step_lead(struct stepping *stepping, struct api_reply *reply, struct err *err);

struct meta_leader {
    char name[128], cluster[128];
};
/* The leader's own word, if it hears its quorum. False: none said so within a moment. */
bool step_hear_leader(struct stepping *stepping, struct meta_leader *out);

#endif
