/*
 * problem_stream_full.c - a stream with `discard: new` has reached its max_msgs or max_bytes.
 *
 * A write probe passes such a stream, so only its samples show this.
 */
#include "causes.h"

#include <string.h>

#include "core/health/stream_fill.h"
#include "farshore/core/health/view_coverage.h"

static void describe(const struct model *model, uint32_t index, struct problem *problem)
{
    const struct stream_row *row = &model->streams[index];
    const struct fill_view fill = view_stream_fill(model, index);
    const struct reader_trouble_view reader = view_stream_reader_trouble(model, index);
    const char *limit = fill.is_msgs ? "max_msgs" : "max_bytes";
    problem->for_ns = row->last_ts_ns > 0 ? wide_minus(model->at_ns, row->last_ts_ns) : 0;
    PROBLEM_PRINT(problem->text, "stream %s is full: %s", row->stream, FILL_TEXT(&fill));
    PROBLEM_PRINT(problem->hurts, "Writes are refused");
    problem->is_total = cause_stops_all_writes(model);
    if (!row->traits.drops_consumed || reader.trouble == READER_OK) {
        PROBLEM_PRINT(problem->cause, "It has reached its %s, and has discard: new", limit);
        if (row->traits.drops_consumed) {
            PROBLEM_PRINT(problem->remedy, "Start more workers for the queue %s, or raise its %s",
                          row->stream, limit);
        } else {
            cause_print_raise(problem, row, limit);
        }
        return;
    }
    const char *trouble = reader.trouble == READER_NO_WORKER   ? "has no worker"
                          : reader.trouble == READER_NO_LEADER ? "has no leader"
                                                               : "does not keep up";
    PROBLEM_PRINT(problem->title, "%s; consumer %s %s", problem->text, reader.consumer, trouble);
    PROBLEM_PRINT(problem->cause, "Its consumer %s %s", reader.consumer, trouble);
    PROBLEM_PRINT(problem->remedy, "Start workers for consumer %s, or raise %s of %s",
                  reader.consumer, limit, row->stream);
}

static void find(const struct model *model, struct problem_search *search)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->traits.discards_new && stream_is_at_limit(row) &&
            view_stream_writes(model, i).state == WRITES_STREAM_FULL &&
            !coverage_is_own(row->stream)) {
            describe(model, i, cause_add_of_stream(search, SEV_CRIT, row, NULL));
        }
    }
}

static bool hides(const struct problem *cause, const struct problem *effect)
{
    size_t length = strlen(cause->subject);
    return PROBLEM_IS(effect, &problem_storage_low, &problem_no_worker) &&
           strncmp(effect->subject, cause->subject, length) == 0 &&
           (effect->subject[length] == '\0' || effect->subject[length] == '/');
}

const struct problem_kind problem_stream_full = {
    .id = "stream-full",
    .state = "FULL",
    .help = "A stream with `discard: new` has reached its `max_msgs` or `max_bytes`.",
    .harms = HARMS_SERVICE,
    .moving_helps = TRI_NO,
    .find = find,
    .hides = hides,
    .lasting_ns = 3 * NS_PER_S,
    .is_shared = true,
    .is_hidden_by_outage = true,
};
