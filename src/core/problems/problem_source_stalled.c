/*
 * problem_source_stalled.c - a stream has lost contact with one of its sources.
 */
#include "causes.h"
#include "core/health/sourcing/sourcing.h"
#include "farshore/core/views/view_sourcing.h"

#define STALLED_NS (15 * NS_PER_S) /* a source reconnects by itself after a change of leader */

static void find(const struct model *model, struct problem_search *search)
{
    size_t count = problem_waits_for_run(search) ? 0 : view_sources(model);
    for (size_t i = 0; i < count; i++) {
        const struct sourcing_row *row = &model->sourcing.rows[i];
        const struct stream_row *stream =
            row->state == MIRROR_STALLED ? sourcing_stream(model, row) : NULL;
        if (stream == NULL) {
            continue;
        }
        struct problem *problem = cause_add_of_stream(search, SEV_WARN, stream, row->origin);
        problem->for_ns = wide_count(model_age_or_none(model, row->contact_mono_ns));
        PROBLEM_PRINT(problem->text, "source %s of %s is STALLED", row->origin, row->stream);
        if (row->error != NULL) {
            PROBLEM_PRINT(problem->cause, "The server reports \"%s\"", row->error);
        }
        PROBLEM_PRINT(problem->hurts, "The readers of %s get nothing from %s", row->stream,
                      row->origin);
        PROBLEM_PRINT(problem->remedy,
                      "Check that %s exists and has a leader, then step down the leader of %s",
                      row->origin, row->stream);
    }
}

const struct problem_kind problem_source_stalled = {
    .id = "source-stalled",
    .state = "STALLED",
    .help = "A stream has had no contact with one of its sources for 15 s.",
    .harms = HARMS_APPLICATION,
    .moving_helps = TRI_NO,
    .find = find,
    .lasting_ns = STALLED_NS,
    .is_shared = true,
    .is_hidden_by_outage = true,
};
