/*
 * setup_pace.h - give new mirrors their turns on the link, and follow each until it has its messages.
 *
 * Thread  any worker of setup_create.c. Every function accepts a NULL pace, which admits everything.
 */
#ifndef FARSHORE_SETUP_SETUP_PACE_H
#define FARSHORE_SETUP_SETUP_PACE_H

#include "farshore/setup/setup_create.h"

struct setup_pace;

/* The pace of the creation's missing mirrors, behind those that are copying already. NULL across
 * JetStream domains, and without memory. */
struct setup_pace *setup_pace_open(const struct setup_creation *creation);
/* Each new mirror that is far from its end gets a caveat. */
void setup_pace_close(struct setup_pace *pace);

/* Wait up to wait_ns for the mirror's turn. Call setup_pace_finish() once it has had it. */
bool setup_pace_await(struct setup_pace *pace, const struct setup_mirror *mirror, int64_t wait_ns);

/* The mirror has its final state. If it exists, it keeps its turn until it has its messages. */
void setup_pace_finish(struct setup_pace *pace, const struct setup_mirror *mirror);

/* Read how far the mirrors are, and report that if it is due. */
void setup_pace_poll(struct setup_pace *pace);

/* Store the bandwidth that the copies have shown as a value of this step, if they were large enough. */
void setup_pace_journal(struct setup_pace *pace, struct journal *journal, const char *step);

#endif
