/*
 * level.c - what the drills mirror-lag and latency-spike both do at each level.
 *
 * The lag and the verdicts are those that `farshore status` reports. The write rate comes from the
 * workload's own counts of acknowledgements.
 */
#include "level.h"

#include "farshore/base/clock.h"

#define WATCH_LIMIT_NS (60 * NS_PER_S)
#define RECOVERY_LIMIT_NS (180 * NS_PER_S) /* a mirror's reconnect back-off can take 90 s */

static int64_t count_between(struct json_span before, struct json_span after, const char *key)
{
    return (int64_t)json_u64(after, key) - (int64_t)json_u64(before, key);
}

struct level_writes level_writes_between(struct json_span before, struct json_span after)
{
    struct level_writes sum = {.requested_per_s = 0};
    struct json_list earlier = json_list(before, "accounts");
    bool is_known = true;
    for (struct json_list later = json_list(after, "accounts"); json_list_object(&later);) {
        struct json_span from =
            json_list_object(&earlier) ? json_get(earlier.item, "workload") : json_span_text(NULL);
        struct json_span to = json_get(later.item, "workload");
        int64_t span_ms = count_between(from, to, "worker.time_ms");
        sum.requested_per_s += (int64_t)json_u64(to, "rate");
        if (json_u64(from, "worker.time_ms") == 0 || span_ms <= 0 ||
            count_between(from, to, "restarts") != 0) {
            is_known = false;
            continue;
        }
        sum.achieved_per_s += (count_between(from, to, "acked") * 1000 + span_ms / 2) / span_ms;
        sum.failed +=
            count_between(from, to, "errors") + count_between(from, to, "worker.timeouts");
    }
    if (!is_known || sum.requested_per_s == 0) {
        sum.achieved_per_s = sum.failed = DRILL_UNKNOWN;
    }
    return sum;
}

static void on_line(void *context, struct json_span status)
{
    struct level_feed *feed = context;
    window_add(&feed->whole, status);
    if (feed->current != NULL) {
        window_add(feed->current, status);
    }
}

void level_feed_start(struct drill *drill, struct level_feed *feed)
{
    window_init(&feed->whole);
    drill->runner.on_line = on_line;
    drill->runner.context = feed;
}

struct watch_wait {
    const struct window *window;
    int64_t length_ns;
};

static bool is_long_enough(void *context, struct json_span)
{
    const struct watch_wait *wait = context;
    return wait->window->longest_run_ns >= wait->length_ns;
}

enum fs_status level_watch(struct drill *drill, struct level_feed *feed, int64_t length_ns,
                           struct level *out, struct err *err)
{
    struct watch_wait wait = {.window = &out->window, .length_ns = length_ns};
    struct json_span lab;
    TEXT_BUF(before);
    window_init(&out->window);
    feed->current = &out->window;
    enum fs_status status = drill_lab(drill, "status", &lab, err);
    if (status == ST_OK) {
        struct err cause = {.status = ST_OK};
        strbuf_put_bytes(&before, lab.text, lab.length);
        status = drill_await(&drill->runner, "a level was being watched", is_long_enough, &wait,
                             WATCH_LIMIT_NS, &cause);
        status = status == ST_OK || status == ST_TIMEOUT ? ST_OK
                                                         : err_set(err, status, "%s", cause.text);
    }
    if (status == ST_OK) {
        status = drill_lab(drill, "status", &lab, err);
    }
    feed->current = NULL;
    TRY(status);
    out->writes = level_writes_between(json_span_buf(&before), lab);
    return ST_OK;
}

struct recovery_wait {
    int64_t began_ns;   /* UTC */
    struct strbuf mark; /* the first status after began_ns that has every origin's sequence */
};

static bool has_recovered(void *context, struct json_span status)
{
    struct recovery_wait *wait = context;
    int64_t at_ns = 0;
    if (!json_get_time(status, "time", &at_ns) || at_ns < wait->began_ns) {
        return false;
    }
    if (wait->mark.length == 0 && window_mirrors_missing(status, status) != DRILL_UNKNOWN) {
        strbuf_put_bytes(&wait->mark, status.text, status.length);
    }
    return window_is_recovered(status) &&
           window_mirrors_missing(json_span_buf(&wait->mark), status) == 0;
}

enum fs_status level_await_recovery(struct drill *drill, int64_t *took_ns, struct err *err)
{
    struct recovery_wait wait = {.began_ns = clock_wall_ns()};
    int64_t began_mono_ns = clock_mono_ns();
    strbuf_init(&wait.mark, alloc_heap());
    enum fs_status status = drill_await(
        &drill->runner, "a mirror lacks messages, or a region, a link or the quorum is unhealthy",
        has_recovered, &wait, RECOVERY_LIMIT_NS, err);
    if (took_ns != NULL) {
        *took_ns = status == ST_OK ? clock_mono_ns() - began_mono_ns : DRILL_UNKNOWN;
    }
    strbuf_destroy(&wait.mark);
    return status;
}

enum fs_status level_count_messages(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    char acked[DRILL_VALUE_BYTES];
    TRY(drill_audit(drill, err));
    TRY(level_await_recovery(drill, NULL, err));
    drill_note(phase,
               "all %s acknowledged messages are in the origins, and the mirrors have no gaps",
               drill_value_text(acked, DRILL_COUNT, drill->report->messages.acked));
    return ST_OK;
}
