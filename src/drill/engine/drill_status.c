/*
 * drill_status.c - the conditions in `farshore status --json` that several drills wait for.
 */
#include <stdio.h>

#include "farshore/drill/drill.h"

#define OBSERVED_NS (12 * NS_PER_S) /* an observer saves its full state every 10 s */

struct json_span drill_find_row(struct json_list rows, const char *key, const char *value)
{
    while (json_list_object(&rows)) {
        if (json_is_text(rows.item, key, value)) {
            return rows.item;
        }
    }
    return json_span_text(NULL);
}

bool drill_has_verdict(struct json_span status, const char *region, const char *verdict)
{
    return json_is_text(drill_find_row(json_list(status, "regions"), "name", region), "verdict",
                        verdict);
}

static bool are_all(struct json_list rows, const char *key, const char *value)
{
    bool is_any = false;
    while (json_list_object(&rows)) {
        if (!json_is_text(rows.item, key, value)) {
            return false;
        }
        is_any = true;
    }
    return is_any;
}

/* The observer must have run for long enough to know every consumer. */
static bool is_healthy(void *, struct json_span seen)
{
    int64_t since_ns = 0, now_ns = 0;
    return are_all(json_list(seen, "regions"), "verdict", "OK") &&
           are_all(json_list(seen, "mirrors"), "state", "CAUGHT UP") &&
           json_is_text(seen, "observer.state", "ALIVE") &&
           json_get_time(seen, "observer.since", &since_ns) &&
           json_get_time(seen, "time", &now_ns) && since_ns > 0 && now_ns - since_ns >= OBSERVED_NS;
}

enum fs_status drill_await_healthy(struct drill *drill, int64_t limit_ns, struct err *err)
{
    static const char what[] = "a region is not OK, a mirror lags, or the observer is not running";
    return drill_await(&drill->runner, what, is_healthy, NULL, limit_ns, err);
}

struct verdict_wait {
    const char *region, *verdict;
};

static bool has_verdict(void *context, struct json_span seen)
{
    const struct verdict_wait *wait = context;
    return drill_has_verdict(seen, wait->region, wait->verdict);
}

enum fs_status drill_await_verdict(struct drill *drill, const char *region, const char *verdict,
                                   int64_t limit_ns, struct err *err)
{
    char what[DRILL_TEXT_BYTES];
    struct verdict_wait wait = {.region = region, .verdict = verdict};
    (void)snprintf(what, sizeof(what), "%s is not %s", region, verdict);
    return drill_await(&drill->runner, what, has_verdict, &wait, limit_ns, err);
}
