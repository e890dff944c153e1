/*
 * fuzz_feeds_run.c - the keys `run`, `ends`, `moves`, `outage` and `lock`, as somebody else wrote them, into a console's model.
 */
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/alloc.h"
#include "farshore/base/assert.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/events/outage_record.h"
#include "farshore/core/formats/outcome_counts.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/formats/run_totals.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/core/health/view_gap.h"
#include "farshore/core/views/view_run.h"
#include "feeds/kv/run_watch_impl.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void put(void *context, const struct event *event)
{
    struct event stamped = *event;
    FS_ASSERT(event->type == EVT_RUN || event->type == EVT_STEP || event->type == EVT_LOCK ||
              event->type == EVT_STREAM_END || event->type == EVT_MOVE ||
              event->type == EVT_RUN_TOTALS || event->type == EVT_UNSEEN_STREAM);
    stamped.mono_ns = 1000000000;
    model_apply(context, &stamped);
}

static void put_outage(void *context, const struct event *event)
{
    struct outage_reading reading = {.regions = 0};
    struct event stamped = *event;
    stamped.mono_ns = 1000000000;
    (void)outage_record_take(context, event, &reading);
    model_apply(context, &stamped);
}

static void read_outage(struct model *model, const uint8_t *data, size_t size)
{
    struct event region = {.type = EVT_REGION, .u.region = {.region = "rg1", .role = ROLE_PRIMARY}};
    struct total_loss_view loss;
    struct fence_view fence;
    model_apply(model, &region);
    run_watch_read_outage((const char *)data, size, 5, INT64_MAX,
                          &(struct event_sink){model, put_outage});
    view_total_loss(model, SIZE_MAX, &loss);
    view_fence(model, 0, &fence);
    (void)outage_record_need(model, &(struct outage_reading){.regions = 0});
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct model *model = model_create(alloc_heap(), NULL);
    struct event_sink sink = {model, put};
    struct acting_view acting;
    struct alarms_view alarms;
    struct run_view run;
    struct run_step_view step;
    if (model != NULL) {
        run_watch_read_lock((const char *)data, size, 5, INT64_MAX, &sink);
        run_watch_read_run((const char *)data, size, 5, INT64_MAX, &sink);
        run_watch_read_ends((const char *)data, size, 5, INT64_MAX, &sink);
        run_watch_read_moves((const char *)data, size, 5, INT64_MAX, &sink);
        read_outage(model, data, size);
        (void)own_read_deployment_time(json_span((const char *)data, size));
        view_alarms(model, &alarms);
        view_acting(model, &acting);
        if (view_run(model, RUN_ELSEWHERE, &run)) {
            FS_ASSERT(run.known <= RUN_STEPS_MOST && run.current <= run.known);
            struct run_phases phases;
            struct gap_view gap;
            view_run_phases(model, RUN_ELSEWHERE, &phases);
            (void)view_gap(model, RUN_ELSEWHERE, &gap);
            FS_ASSERT(phases.count <= PHASES && gap.open_ns >= 0 && run.left_ns >= 0);
            FS_ASSERT(outcome_counts_read(run.counts, run.text).lost.low >= 0);
            for (uint32_t i = 0; i < run.known; i++) {
                view_run_step(model, RUN_ELSEWHERE, i, &step);
                FS_ASSERT(step.id != NULL && step.title != NULL);
                FS_ASSERT(step_counts_read(step.counts, step.text).copied >= -1);
            }
        }
    }
    model_destroy(model);
    return 0;
}
