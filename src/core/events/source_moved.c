/*
 * source_moved.c - regions whose streams were failed over, and where those streams ended.
 *
 * See: core/health/recovery/moved.c; core/health/recovery/harm.h
 */
#include "core/health/recovery/harm.h"
#include "core/health/recovery/moved.h"
#include "farshore/core/model/names_mode.h"
#include "source.h"

static void apply_stream_end(struct model *model, const struct event *any)
{
    const struct evt_stream_end *event = &any->u.stream_end;
    uint32_t stream = moved_find_origin(model, event->account, event->stream);
    if (stream != ROW_NONE) {
        struct moved_end *end = &model->streams[stream].end;
        end->before_seq = event->before_seq;
        end->after_seq = event->after_seq;
        end->before_ns = event->before_ns;
        end->after_ns = event->after_ns;
        moved_settle_end(&model->streams[stream]);
    }
}

static const struct event_field stream_end_fields[] = {
    KEY_TEXT("account", stream_end.account),
    KEY_TEXT("stream", stream_end.stream),
    U64("before_seq", stream_end.before_seq),
    U64("after_seq", stream_end.after_seq),
    I64("before_ns", stream_end.before_ns, UNIT_UTC_NS),
    I64("after_ns", stream_end.after_ns, UNIT_UTC_NS),
    TEXT("account_key", stream_end.account_key),
};

static void apply_past_return(struct model *model, const struct event *any)
{
    const struct evt_past_return *event = &any->u.past_return;
    uint32_t home = model_find_region(model, event->cluster);
    uint32_t stream = home != ROW_NONE
                          ? model_find_stream_in(model, home, event->account, event->stream)
                          : ROW_NONE;
    if (stream != ROW_NONE) {
        harm_take_handover(model, &model->streams[stream], event);
    }
}

static void apply_acknowledged(struct model *model, const struct event *any)
{
    harm_acknowledge(model, &any->u.acknowledged);
}

static const struct event_field past_return_fields[] = {
    KEY_TEXT("account", past_return.account),
    KEY_TEXT("stream", past_return.stream),
    TEXT("account_key", past_return.account_key),
    TEXT("cluster", past_return.cluster),
    TEXT("region", past_return.region),
    I64("back_at_ns", past_return.back_at_ns, UNIT_UTC_NS),
    I64("stale_since_ns", past_return.stale_since_ns, UNIT_UTC_NS),
    I64("stale_at_ns", past_return.stale_at_ns, UNIT_UTC_NS),
    U64("first_seq", past_return.first_seq),
    U64("last_seq", past_return.last_seq),
    TEXT("past_region", past_return.past_region),
    I64("past_first_ns", past_return.past_first_ns, UNIT_UTC_NS),
    I64("past_last_ns", past_return.past_last_ns, UNIT_UTC_NS),
    I64("past_writes", past_return.past_writes, UNIT_MSGS),
    I64("past_written_ns", past_return.past_written_ns, UNIT_UTC_NS),
};

static const struct event_field acknowledged_fields[] = {
    TEXT("user", acknowledged.user),
    I64("until_ns", acknowledged.until_ns, UNIT_UTC_NS),
};

static const struct event_info events[] = {
    {.type = EVT_STREAM_END,
     .name = "stream_end",
     BODY(stream_end),
     FIELDS(stream_end_fields),
     .apply = apply_stream_end,
     .is_apart = true,
     HAS_ACCOUNT(stream_end)},
    {.type = EVT_PAST_RETURN,
     .name = "past_return",
     BODY(past_return),
     FIELDS(past_return_fields),
     .apply = apply_past_return,
     .is_apart = true,
     HAS_ACCOUNT(past_return)},
    {.type = EVT_ACKNOWLEDGED,
     .name = "acknowledged",
     BODY(acknowledged),
     FIELDS(acknowledged_fields),
     .apply = apply_acknowledged,
     .is_apart = true},
};

static void sweep(struct model *model)
{
    harm_evaluate(model); /* first, because moved_count() forgets where some streams came from */
    harm_evaluate_consumers(model);
    moved_count(model);
}

static void tick(struct model *model)
{
    moved_evaluate(model);
    if (model->lacks_keep_names) {
        model->keeps_names = names_mode_of(model, TRI_UNKNOWN).are_kept;
    }
}

const struct source source_moved = {
    EVENTS(events),
    .tick = tick,
    .sweep = sweep,
};
