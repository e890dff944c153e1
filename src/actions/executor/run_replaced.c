/*
 * run_replaced.c - keep the record of replaced origins, by which a gate knows what to set aside.
 *
 * How:   one update before the first delete adds all origins that the run will delete. A run that has
 *        moved streams into a region removes that region's entries for them at its end.
 * Rules: a delete waits while the update has no result. If it is refused, the failover continues and
 *        reports that: the recreated mirrors are records too, but only from the end of the run.
 * See:   include/farshore/core/formats/replaced.h; tests/integration/keep_names/gate.py
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/client/api_impl.h"
#include "executor.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/replaced.h"
#include "farshore/core/util/edit.h"

#define RECORD_STEP "record-replaced" /* in the journal; it is no step of the plan */
#define ANSWER_NS (2 * NS_PER_S)

static int compare(const void *left, const void *right)
{
    return memcmp(left, right, REPLACED_ENTRY_BYTES);
}

static void sort(struct strbuf *entries)
{
    if (entries->length > 0) {
        qsort(entries->text, entries->length / REPLACED_ENTRY_BYTES, REPLACED_ENTRY_BYTES, compare);
    }
}

/* An origin whose fence was lifted again works, so no gate may set it aside. */
static bool is_left_alone(const struct executor *exec, size_t index)
{
    enum run_rollback rollback = exec->lanes[exec->graph.nodes[index].lane].rollback;
    return run_is_skipped(exec->options, index) || rollback == ROLLBACK_DONE ||
           rollback == ROLLBACK_UNSURE;
}

/* The entries of the origins that the run deletes, or of the streams that it has moved. */
static void list_own(const struct executor *exec, bool is_moved, struct strbuf *out)
{
    for (size_t i = 0; i < exec->options->step_count; i++) {
        const struct plan_step *step = &exec->options->steps[i];
        char region[STREAM_NAME_BYTES] = "";
        if (!is_moved && step_kind_has(step->kind, STEP_DELETES_ORIGIN) &&
            !is_left_alone(exec, i)) {
            (void)json_get_text(json_span_text(plan_step_value(step, "home")), "", region,
                                sizeof(region));
        } else if (is_moved && step_kind_has(step->kind, STEP_MOVES_STREAM) &&
                   exec->lanes[exec->graph.nodes[i].lane].stopped > i) {
            text_copy(region, sizeof(region), step->expect);
        }
        if (region[0] != '\0') {
            struct replaced_entry entry =
                replaced_entry_of(plan_step_key(step), step->stream, region);
            strbuf_put_bytes(out, entry.text, sizeof(entry.text));
        }
    }
    sort(out);
}

/* The stored entries without the run's own, or with them. If all do not fit, the old ones go. */
static void merge(struct json_span stored, const struct strbuf *own, bool is_moved,
                  struct strbuf *out)
{
    for (size_t at = 0; at < stored.length; at += REPLACED_ENTRY_BYTES) {
        struct replaced_entry entry;
        memcpy(entry.text, stored.text + at, sizeof(entry.text));
        if (!replaced_has(json_span_buf(own), entry)) {
            strbuf_put_bytes(out, entry.text, sizeof(entry.text));
        }
    }
    if (!is_moved) {
        if (out->length + own->length > (size_t)REPLACED_MOST * REPLACED_ENTRY_BYTES) {
            strbuf_reset(out);
        }
        strbuf_put_bytes(out, own->text, own->length);
        sort(out);
    }
}

static enum fs_status check_reply(const struct api_reply *reply, struct err *err)
{
    return reply->outcome == OUTCOME_OK
               ? ST_OK
               : err_set(err, api_may_pass(reply) ? ST_TIMEOUT : ST_UNSUPPORTED,
                         REPLACED_STREAM ": %.300s", reply->text);
}

static enum fs_status store(const struct run_options *options, struct json_span config,
                            const struct strbuf *entries, struct err *err)
{
    const struct api_right right = {.permit = options->permit,
                                    .lock = options->lock,
                                    .journal = options->journal,
                                    .step = RECORD_STEP};
    API_REPLY(reply);
    TEXT_BUF(value);
    TEXT_BUF(body);
    strbuf_put_json(&value, entries->text);
    const struct edit edits[] = {{"_nats.ver", NULL},
                                 {"_nats.level", NULL},
                                 {REPLACED_KEY, entries->length > 0 ? value.text : NULL}};
    enum fs_status status = value.has_failed || entries->has_failed
                                ? err_no_memory(err)
                                : edit_metadata(config.text, config.length, edits, 3, &body, err);
    const struct api_request request = {.region = api_route_to(options->api, options->moves.region),
                                        .subject = JS_STREAM_UPDATE REPLACED_STREAM,
                                        .body = body.text};
    TRY(status);
    TRY(api_change(options->api, &right, &request, &reply, err));
    return check_reply(&reply, err);
}

/* ST_TIMEOUT: trying again may help. ST_UNSUPPORTED: the servers refuse it. */
static enum fs_status update(const struct executor *exec, bool is_moved, struct err *err)
{
    const struct run_options *options = exec->options;
    API_REPLY(info);
    TEXT_BUF(own);
    TEXT_BUF(merged);
    list_own(exec, is_moved, &own);
    TRY(strbuf_check(&own, err));
    if (own.length > 0) {
        const struct api_request request = {.region =
                                                api_route_to(options->api, options->moves.region),
                                            .subject = JS_STREAM_INFO REPLACED_STREAM,
                                            .wait_ns = ANSWER_NS};
        TRY(api_read(options->api, &request, &info, err));
        TRY(check_reply(&info, err));
    }
    if (own.length > 0) {
        struct json_span config = json_get(json_span_buf(&info.body), "config");
        struct json_span stored = replaced_read(config);
        merge(stored, &own, is_moved, &merged);
        if (merged.length != stored.length ||
            (stored.length > 0 && memcmp(merged.text, stored.text, stored.length) != 0)) {
            TRY(store(options, config, &merged, err));
        }
    }
    return ST_OK;
}

enum fs_status run_record_replaced(void *executor, struct err *err)
{
    struct executor *exec = executor;
    struct err why = {0};
    enum fs_status status = ST_OK;
    LOCK_SCOPE(&exec->moves_mutex);
    if (exec->options->moves.run != NULL && !exec->is_replaced_settled) {
        status = update(exec, false, &why);
        if (status == ST_UNSUPPORTED) {
            exec->replaced_refusal = why;
            status = ST_OK;
        }
        exec->is_replaced_settled = status == ST_OK;
    }
    return status == ST_OK
               ? ST_OK
               : err_set(err, status == ST_TIMEOUT ? ST_TIMEOUT : ST_REFUSED,
                         "cannot store the record for the gates first: %.350s", why.text);
}

void run_close_replaced(const struct executor *exec)
{
    struct wait wait = wait_begin_stoppable(WAIT_RECORDS_CLOSED, exec->options->is_stopping);
    while (exec->options->moves.run != NULL && exec->has_sent &&
           update(exec, true, NULL) == ST_TIMEOUT && wait_retry(&wait)) {
    }
}

void run_report_replaced(const struct executor *exec)
{
    char *text = exec->report->text;
    size_t length = strlen(text);
    if (exec->replaced_refusal.text[0] != '\0') {
        (void)snprintf(text + length, sizeof(exec->report->text) - length,
                       "; the gates recognize only streams whose mirrors were recreated, because "
                       "their record was refused (%.200s)",
                       exec->replaced_refusal.text);
    }
}
