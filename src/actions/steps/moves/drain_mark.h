/*
 * drain_mark.h - a subject that records on a fenced stream how far it was drained.
 *
 * A successor that has consumed or dropped a message cannot show that it ever had it. With the mark, a
 * plan on any machine can tell the drained messages from those that the fenced stream accepted later.
 * It is a subject, so that whatever lifts the fence also removes it.
 *
 * Source  docs/develop/stored-formats.md "Unfinished moves"
 */
#ifndef FARSHORE_ACTIONS_DRAIN_MARK_H
#define FARSHORE_ACTIONS_DRAIN_MARK_H

#include "actions/steps/step.h"

/* False, with *seq 0, if the config has no mark. */
bool drain_mark_read(struct json_span config, uint64_t *seq);

/* Append a fenced stream's reported config, with only the parking subject and the mark. */
enum fs_status drain_mark_put(const char *stream, struct json_span config, uint64_t seq,
                              struct strbuf *out, struct err *err);

/*
 * After a promotion: mark the origin, if this run has drained it into the step's stream. A failure is
 * ignored, because without the mark a later plan only copies more.
 */
void drain_mark_origin(struct step_ctx *ctx);

#endif
