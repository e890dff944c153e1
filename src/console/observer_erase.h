/*
 * observer_erase.h - run the eraser (actions/eraser.h) in an observer, on a thread and connections of its own.
 *
 * Thread: the loop's.
 */
#ifndef FARSHORE_CONSOLE_OBSERVER_ERASE_H
#define FARSHORE_CONSOLE_OBSERVER_ERASE_H

#include "farshore/config/config_types.h"
#include "farshore/core/formats/names.h"
#include "farshore/core/model/model.h"

struct observer_erase;

/* note() gets each line for the log. NULL without memory. */
struct observer_erase *observer_erase_open(const struct config *config,
                                           void (*note)(void *context, enum severity severity,
                                                        const char *text),
                                           void *context);

/* Call it every second. Without may_erase, a turn in progress sends nothing more. */
void observer_erase_tick(struct observer_erase *self, const struct model *model, bool may_erase);

/* The latest erasure before copies.keep_deleted, as an observer's warning; "" after a day without one. */
const char *observer_erase_early(const struct observer_erase *self);

/* Waits for the requests in flight. Call it before session_close(). NULL is fine. */
void observer_erase_close(struct observer_erase *self);

#endif
