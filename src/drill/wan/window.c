/*
 * window.c - folds status lines into the figures of the drills mirror-lag and latency-spike.
 *
 * A state that lasts for one line counts as much as one that lasts for the whole window.
 */
#include "window.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"

#define SAMPLE_EVERY_NS (250 * NS_PER_MS)
#define PAUSE_NS (3 * NS_PER_S) /* the watch prints at least one line a second */
#define STATE_BYTES 32
#define EXIT_CRITICAL 2

void window_init(struct window *window)
{
    *window = (struct window){.max_lag_msgs = DRILL_UNKNOWN,
                              .max_lag_ns = DRILL_UNKNOWN,
                              .max_rpo_ns = DRILL_UNKNOWN,
                              .rtt_ns = DRILL_UNKNOWN,
                              .worst_exit_code = DRILL_UNKNOWN};
}

static void raise_to(int64_t *most, int64_t value)
{
    *most = value > *most ? value : *most;
}

static int64_t count_rows(struct json_span status, const char *list, const char *key,
                          const char *value)
{
    int64_t count = 0;
    for (struct json_list rows = json_list(status, list); json_list_object(&rows);) {
        count += value == NULL || json_is_text(rows.item, key, value) ? 1 : 0;
    }
    return count;
}

static bool are_all(struct json_span status, const char *list, const char *key, const char *value)
{
    int64_t count = count_rows(status, list, key, value);
    return count > 0 && count == count_rows(status, list, key, NULL);
}

/* Append the states that the list does not have yet. */
static void collect_states(char states[DRILL_CELL_BYTES], struct json_list rows, const char *key)
{
    while (json_list_object(&rows)) {
        char state[STATE_BYTES], wanted[STATE_BYTES + 4], all[DRILL_CELL_BYTES + 4];
        if (!json_get_text(rows.item, key, state, sizeof(state))) {
            continue;
        }
        (void)snprintf(wanted, sizeof(wanted), ", %s,", state);
        (void)snprintf(all, sizeof(all), ", %s,", states);
        if (strstr(all, wanted) == NULL) {
            size_t used = strlen(states);
            (void)snprintf(states + used, DRILL_CELL_BYTES - used, "%s%s", used > 0 ? ", " : "",
                           state);
        }
    }
}

/* False unless the lag of every mirror is current. */
static bool read_lag(struct json_span status, struct window_sample *out)
{
    for (struct json_list rows = json_list(status, "mirrors"); json_list_object(&rows);) {
        int64_t msgs = 0, lag_ms = 0;
        if (!json_get_i64(rows.item, "lag_msgs", &msgs) ||
            !json_get_i64(rows.item, "lag_ms", &lag_ms)) {
            return false;
        }
        out->lag_msgs += msgs;
        raise_to(&out->lag_ns, lag_ms * NS_PER_MS);
    }
    return are_all(status, "mirrors", "lag_trust", "ok");
}

static void add_lag(struct window *window, struct json_span status, int64_t at_ns)
{
    struct window_sample sample = {.at_ns = at_ns};
    size_t count = window->sample_count;
    int64_t rpo_ms = 0;
    if (json_get_i64(status, "loss.rpo_ms", &rpo_ms)) {
        raise_to(&window->max_rpo_ns, rpo_ms * NS_PER_MS);
    }
    if (!read_lag(status, &sample)) {
        return;
    }
    raise_to(&window->max_lag_msgs, sample.lag_msgs);
    raise_to(&window->max_lag_ns, sample.lag_ns);
    if (count == 0 ||
        (count < WINDOW_SAMPLES && at_ns - window->samples[count - 1].at_ns >= SAMPLE_EVERY_NS)) {
        window->samples[window->sample_count++] = sample;
    }
}

static void add_time(struct window *window, struct json_span status, int64_t at_ns)
{
    bool is_blind = count_rows(status, "regions", "verdict", "BLIND") > 0;
    if (window->lines++ == 0) {
        window->first_ns = at_ns;
    }
    if (window->lines == 1 || is_blind || at_ns - window->last_ns > PAUSE_NS) {
        window->run_began_ns = at_ns;
    }
    window->last_ns = at_ns;
    raise_to(&window->longest_run_ns, at_ns - window->run_began_ns);
}

/* Critical outranks unknown, which outranks a warning. */
static int64_t severity_of(int64_t exit_code)
{
    return exit_code == EXIT_CRITICAL ? INT64_MAX : exit_code;
}

static void add_states(struct window *window, struct json_span status)
{
    int64_t exit_code = 0, rtt_us = 0;
    collect_states(window->verdicts, json_list(status, "regions"), "verdict");
    collect_states(window->links, json_list(status, "links"), "state");
    collect_states(window->mirrors, json_list(status, "mirrors"), "state");
    collect_states(window->probes, json_list(status, "writes"), "result");
    window->down_lines += count_rows(status, "regions", "verdict", "DOWN") > 0 ? 1 : 0;
    if (json_type(status, "meta.has_quorum") == JSON_FALSE) {
        window->has_lost_quorum = true;
    } else if (!json_is_true(status, "meta.has_quorum")) {
        window->has_unknown_quorum = true;
    }
    if (json_get_i64(status, "exit_code", &exit_code) &&
        severity_of(exit_code) > severity_of(window->worst_exit_code)) {
        window->worst_exit_code = exit_code;
        (void)json_get_text(status, "summary", window->worst_summary,
                            sizeof(window->worst_summary));
    }
    window->rtt_ns = DRILL_UNKNOWN;
    for (struct json_list rows = json_list(status, "links"); json_list_object(&rows);) {
        if (json_get_i64(rows.item, "rtt_us", &rtt_us)) {
            raise_to(&window->rtt_ns, rtt_us * NS_PER_US);
        }
    }
}

void window_add(struct window *window, struct json_span status)
{
    int64_t at_ns = 0;
    if (json_get_time(status, "time", &at_ns)) {
        add_time(window, status, at_ns);
        add_lag(window, status, at_ns);
        add_states(window, status);
    }
}

static struct json_span find_mirror(struct json_span status, struct json_span mirror)
{
    char account[2 * DRILL_NAME_BYTES] = "", stream[DRILL_NAME_BYTES] = "";
    (void)json_get_text(mirror, "account", account, sizeof(account));
    (void)json_get_text(mirror, "stream", stream, sizeof(stream));
    for (struct json_list rows = json_list(status, "mirrors"); json_list_object(&rows);) {
        if (json_is_text(rows.item, "account", account) &&
            json_is_text(rows.item, "stream", stream)) {
            return rows.item;
        }
    }
    return json_span_text(NULL);
}

int64_t window_mirrors_missing(struct json_span mark, struct json_span now)
{
    int64_t missing = 0, mirrors = 0;
    for (struct json_list rows = json_list(mark, "mirrors"); json_list_object(&rows); mirrors++) {
        struct json_span mirror = find_mirror(now, rows.item);
        int64_t wanted = 0, last_seq = 0, msgs = 0;
        if (!json_get_i64(rows.item, "origin_last_seq", &wanted) ||
            !json_get_i64(mirror, "last_seq", &last_seq) || !json_get_i64(mirror, "msgs", &msgs)) {
            return DRILL_UNKNOWN;
        }
        raise_to(&wanted, last_seq);
        missing += wanted > msgs ? wanted - msgs : 0;
    }
    return mirrors > 0 ? missing : DRILL_UNKNOWN;
}

bool window_is_recovered(struct json_span status)
{
    return are_all(status, "regions", "verdict", "OK") && are_all(status, "links", "state", "UP") &&
           are_all(status, "mirrors", "state", "CAUGHT UP") &&
           json_is_true(status, "meta.has_quorum");
}
