/*
 * worker_pauses.c - the pauses of one client, in bounded memory.
 *
 * Why:   a stream that keeps its name does not show in an ack that it has moved, so a drill measures
 *        an outage by the time between two successes.
 * See:   tests/unit/lab/workload/test_apps.c
 */
#include "worker_pauses.h"

#include <string.h>

void worker_pauses_add(struct worker_pauses *pauses, int64_t now_ms, int64_t period_ms)
{
    int64_t length_ms = pauses->last_ok_ms > 0 ? now_ms - pauses->last_ok_ms : 0;
    pauses->last_ok_ms = now_ms;
    if (length_ms < period_ms + WORKER_PAUSE_LEAST_MS) {
        return;
    }
    while (pauses->count > 0 && pauses->rows[pauses->count - 1].length_ms <= length_ms) {
        pauses->count--;
    }
    if (pauses->count == WORKER_PAUSES_MAX) {
        pauses->count--;
        memmove(pauses->rows, pauses->rows + 1, pauses->count * sizeof pauses->rows[0]);
    }
    pauses->rows[pauses->count++] = (struct worker_pause){.end_ms = now_ms, .length_ms = length_ms};
}

void worker_pauses_put(struct json_out *out, const char *kind, const char *name,
                       const struct worker_pauses *pauses)
{
    json_open(out, NULL, '{');
    json_text(out, "kind", kind);
    json_text(out, "name", name);
    json_int(out, "last_ok_ms", pauses->last_ok_ms);
    json_open(out, "pauses", '[');
    for (size_t i = 0; i < pauses->count; i++) {
        json_open(out, NULL, '[');
        json_int(out, NULL, pauses->rows[i].end_ms);
        json_int(out, NULL, pauses->rows[i].length_ms);
        json_close(out, ']');
    }
    json_close(out, ']');
    json_close(out, '}');
}
