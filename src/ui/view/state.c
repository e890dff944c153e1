/*
 * state.c - what follows from the view state alone.
 */
#include "state.h"

#include "farshore/base/duration.h"

static const struct {
    const char *name;
    int64_t ns;
} spans[UI_CHART_SPANS] = {
    [SPAN_MINUTE] = {"1m", NS_PER_MINUTE},
    [SPAN_TEN_MINUTES] = {"10m", 10 * NS_PER_MINUTE},
    [SPAN_HOUR] = {"1h", 60 * NS_PER_MINUTE},
};

int64_t chart_span_ns(enum ui_chart_span span)
{
    return spans[span].ns;
}

const char *chart_span_name(enum ui_chart_span span)
{
    return spans[span].name;
}

const char *state_filter(const struct ui_state *state)
{
    return state->page == PAGE_MAIN ? state->filter : state->lists[state->page].filter;
}

size_t state_sort(const struct ui_state *state)
{
    return state->page == PAGE_MAIN ? (size_t)state->sort : state->lists[state->page].sort;
}
