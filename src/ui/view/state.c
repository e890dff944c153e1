/*
 * state.c - what follows from the view state alone.
 */
#include "state.h"

const char *chart_span_name(enum ui_chart_span span)
{
    static const char *const names[UI_CHART_SPANS] = {
        [SPAN_MINUTE] = "1m", [SPAN_TEN_MINUTES] = "10m", [SPAN_HOUR] = "1h"};
    return names[span];
}

const char *state_filter(const struct ui_state *state)
{
    return state->page == PAGE_MAIN ? state->filter : state->lists[state->page].filter;
}

size_t state_sort(const struct ui_state *state)
{
    return state->page == PAGE_MAIN ? (size_t)state->sort : state->lists[state->page].sort;
}
