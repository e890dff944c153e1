/*
 * stream_alarms.h - how the sources feed the alarms of farshore/core/health/view_alarms.h.
 */
#ifndef FARSHORE_CORE_STREAM_ALARMS_H
#define FARSHORE_CORE_STREAM_ALARMS_H

#include "core/model/model_impl.h"
#include "farshore/core/health/view_alarms.h"

/* The stream's leader is in another region now. Call it before the row takes the sample. */
void alarms_note_move(struct model *model, uint32_t stream, uint32_t region);
void alarms_forget_move(struct model *model, struct stream_row *row);

/* The servers report that a stream has lost its quorum. True if a run is moving it: the loss is then logged
 * as critical only if it lasts. */
bool alarms_defer_quorum_loss(struct model *model, const char *account, const char *stream);

/* False while the shared buckets cannot be read, so that other processes' runs and records are unknown. */
bool alarms_can_see_runs(const struct model *model);

/* Once an interval: raise and clear the alarms, and log the changes. */
void alarms_evaluate(struct model *model);

/* The alarm that a stream's return has raised; ALARM_KINDS: none. */
enum alarm_kind alarms_kind_of_harm(const struct model *model, const struct stream_row *row);

/* The number of alarms that can be acknowledged. */
uint32_t alarms_count_harm(const struct model *model);

/* The alarms of one sweep. The first few of each kind get a line, and the last line counts the rest. */
struct alarm_log {
    uint32_t counts[ALARM_KINDS];
    struct alarm_view last[ALARM_KINDS];
};
/* `index` is the row of the stream or consumer. */
void alarms_log_each(struct model *model, struct alarm_log *log, enum alarm_kind kind,
                     uint32_t index);
void alarms_log_rest(struct model *model, const struct alarm_log *log);

/* Is an unfinished move of this origin on record? */
bool alarms_has_move(const struct model *model, const struct stream_row *row);

/* Is a run active, or has one just ended? Its steps explain much that would otherwise be an alarm. */
bool alarms_is_run_active(const struct model *model);

#endif
