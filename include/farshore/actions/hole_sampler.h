/*
 * hole_sampler.h - keep a recent sample of what each origin has removed in the state bucket, for a failover.
 *
 * It changes no stream, and needs no right to read messages.
 *
 * Thread  one at a time, and not the event loop's.
 * Source  core/formats/saved_holes.h
 */
#ifndef FARSHORE_ACTIONS_HOLE_SAMPLER_H
#define FARSHORE_ACTIONS_HOLE_SAMPLER_H

#include "farshore/actions/eraser.h"

struct hole_sampler;

/* NULL without memory. */
struct hole_sampler *hole_sampler_open(void);
void hole_sampler_close(struct hole_sampler *sampler); /* NULL is fine */

/* Sample those of the turn's mirrors that have changed, and save the result. Failures are tried again. */
void hole_sampler_take_turn(struct hole_sampler *sampler, const struct eraser_turn *turn);

#endif
