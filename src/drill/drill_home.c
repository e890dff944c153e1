/*
 * drill_home.c - the way home: what only the old region has, the streams, and whether all is as it was.
 *
 * See:   drill_phases.c; docs/RUNBOOK.md, "5. The morning after"
 */
#include <stdio.h>
#include <string.h>

#include "drill_work.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"

enum fs_status drill_reconcile(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    static const char *const words[] = {"reconcile", NULL};
    return drill_run_plan(drill, phase, words, err);
}

enum fs_status drill_failback(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    static const char *const words[] = {"failback", NULL};
    int64_t gap_ns = -1, since_ns = -1;
    int64_t since_ms = clock_wall_ns() / NS_PER_MS;
    enum fs_status status = drill_run_plan(drill, phase, words, err);
    status = status == ST_OK ? drill_await_writes(drill, phase, since_ms, err) : status;
    drill_worst(drill, phase->name, &gap_ns, &since_ns);
    phase->figures[0] = (struct drill_figure){
        .name = "streams RTO", .was_ns = gap_ns, .objective_ns = drill->objectives.stream_rto_ns};
    return status;
}

static const cJSON *find_same_stream(const cJSON *list, const cJSON *stream)
{
    const cJSON *row = NULL;
    cJSON_ArrayForEach(row, list)
    {
        if (strcmp(drill_text(row, "account"), drill_text(stream, "account")) == 0 &&
            strcmp(drill_text(row, "name"), drill_text(stream, "name")) == 0) {
            return row;
        }
    }
    return NULL;
}

/* A stream that is not as it was before the drill, or is not there; NULL: all are. */
static const cJSON *find_changed(const cJSON *before, const cJSON *after)
{
    const cJSON *row = NULL;
    cJSON_ArrayForEach(row, before)
    {
        const cJSON *now = find_same_stream(after, row);
        const char *const members[] = {"region", "mirror_of", "subjects", "consumers"};
        for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++) {
            if (!cJSON_Compare(drill_member(row, members[i]), drill_member(now, members[i]),
                               true)) {
                return row;
            }
        }
    }
    return NULL;
}

static enum fs_status judge_count(const struct drill *drill, const cJSON *audit, struct err *err)
{
    const cJSON *before = drill_member(drill->before, "streams");
    const cJSON *after = drill_member(audit, "streams");
    const cJSON *changed = find_changed(before, after);
    int64_t missing = drill_number(audit, "missing");
    int64_t unexplained = drill_number(audit, "twice_unexplained");
    if (missing > 0) {
        return err_set(err, ST_CORRUPT, "%lld acknowledged messages are missing",
                       (long long)missing);
    }
    if (unexplained > 0) {
        return err_set(err, ST_CORRUPT,
                       "%lld messages are there twice, and no client sent them again",
                       (long long)unexplained);
    }
    if (changed != NULL) {
        return err_set(err, ST_CORRUPT, "%s/%s is not as it was before",
                       drill_text(changed, "account"), drill_text(changed, "name"));
    }
    return cJSON_GetArraySize(before) == cJSON_GetArraySize(after)
               ? ST_OK
               : err_set(err, ST_CORRUPT, "there are %d streams, and were %d",
                         cJSON_GetArraySize(after), cJSON_GetArraySize(before));
}

enum fs_status drill_count(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    cJSON *audit = NULL;
    struct drill_messages *messages = &drill->report->messages;
    enum fs_status status = drill_lab(drill, "audit", &audit, err);
    if (status != ST_OK) {
        return status;
    }
    messages->acked = drill_number(audit, "acked");
    messages->missing_at_end = drill_number(audit, "missing");
    messages->twice = drill_number(audit, "twice");
    (void)snprintf(phase->text, sizeof(phase->text),
                   "each message is there; names, regions, subjects and consumers are as before");
    status = judge_count(drill, audit, err);
    cJSON_Delete(audit);
    return status;
}
