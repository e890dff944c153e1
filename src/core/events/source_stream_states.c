/*
 * source_stream_states.c - the tables of the streams' states and trends. They have no events of their own.
 *
 * See: core/health/stream_states.c; core/health/mirrors/trends.c
 */
#include "core/health/mirrors/trends.h"
#include "source.h"

#define ROW struct stream_state_row
static const struct state_field state_columns[] = {
    COLUMN("hash", hash, STATE_U64),
    COLUMN_BELOW("life", life, STATE_NUMBER, LIFE_STATES),
    COLUMN("is_in_one_region", is_in_one_region, STATE_BOOL),
    COLUMN("is_handing_over", is_handing_over, STATE_BOOL),
    COLUMN("is_successor", is_successor, STATE_BOOL),
    COLUMN("stands_for", stands_for, STATE_NUMBER),
    COLUMN("lagged_mono_ns", lagged_mono_ns, STATE_TIME),
    COLUMN("loss_key", loss_key, STATE_I64),
    COLUMN("lag_key", lag_key, STATE_I64),
    COLUMN_BELOW("key_basis", key_basis, STATE_BYTE, 256),
    COLUMN("steps", steps, STATE_NUMBER),
    COLUMN("done", done, STATE_NUMBER),
    COLUMN("phase", phase, STATE_NUMBER),
    COLUMN_ENUM("step_state", step_state, names_act_step_state),
    COLUMN("trend", trend, STATE_NUMBER),
};
#undef ROW

static const struct state_table state_table = {
    .id = 49,
    .name = "stream_state",
    FIELDS(state_columns),
    ARRAY(struct model, stream_states, stream_state_count, stream_state_capacity),
    LIMIT(limits.streams),
};

#define COLUMNS_OF_SPAN(key, span)                                                                 \
    COLUMN(key "_step", spans[span].step, STATE_TIME),                                             \
        COLUMN_ARRAY(key "_lag", spans[span].lag, STATE_NUMBER, TREND_STEPS),                      \
        COLUMN_ARRAY(key "_writes", spans[span].writes, STATE_NUMBER, TREND_STEPS),                \
        COLUMN(key "_sum", spans[span].milli_writes, STATE_I64),                                   \
        COLUMN(key "_rates", spans[span].rates, STATE_NUMBER)

#define ROW struct trend_row
static const struct state_field trend_columns[] = {
    COLUMN_REF("stream", stream, stream_table),
    COLUMN("hash", hash, STATE_U64),
    COLUMN_SINCE("sampled", sampled),
    COLUMN_REF("writer", writer, stream_table),
    COLUMN("writer_mono_ns", writer_mono_ns, STATE_TIME),
    COLUMNS_OF_SPAN("minute", TREND_MINUTE),
    COLUMNS_OF_SPAN("ten_minutes", TREND_TEN_MINUTES),
    COLUMNS_OF_SPAN("hour", TREND_HOUR),
};
#undef ROW

static const struct state_table trend_table = {
    .id = 50,
    .name = "trend",
    FIELDS(trend_columns),
    ARRAY(struct model, trends, trend_count, trend_capacity),
    LIMIT(limits.streams),
};

static bool check(const struct model *model)
{
    return model->stream_state_count <= model->stream_count;
}

const struct source source_stream_states = {
    TABLES(&state_table, &trend_table),
    .sweep = trends_evaluate,
    .check = check,
};
