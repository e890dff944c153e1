/*
 * refused_writes.h - ALARM_NO_WRITES: origins that accept no writes although their region responds.
 */
#ifndef FARSHORE_CORE_REFUSED_WRITES_H
#define FARSHORE_CORE_REFUSED_WRITES_H

#include "core/model/model_impl.h"

/* Set each stream's refuses_writes. Call it once an interval. */
void refused_writes_evaluate(struct model *model);

/* True during a planned run, once no probe of this one's subject has succeeded for RUN_NO_WRITES_NS. */
bool refused_writes_is_stalled(const struct model *model, const struct write_row *write);

/* The cause, as far as it is known. It ends with *server, unless that is NULL. */
const char *refused_writes_cause(const struct model *model, const struct stream_row *row,
                                 const char **server);

#endif
