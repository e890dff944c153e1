/*
 * marker_pause.c - see marker_pause.h.
 *
 * Facts: a paused consumer keeps its position and its heartbeats, so its client notices nothing. The
 *        consumers of mirrors and sources are not listed, and cannot be paused. A cluster replies to a
 *        pause before the consumer has it.
 * See:   step_fill.c; step_align.c; tests/integration/keep_names/sequence_gap.py
 */
#include "marker_pause.h"

#include "actions/steps/step_each.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/formats/permission.h"
#include "farshore/core/util/small_json.h"

struct change {
    const struct marker_pause *pause;
    bool is_end;
};

static bool covers(struct json_span filter, const char *subject)
{
    char text[STEP_SUBJECT_BYTES];
    return !json_get_text(filter, "", text, sizeof(text)) || text[0] == '\0' ||
           permission_covers(text, subject);
}

bool marker_is_for(struct json_span info, const char *subject)
{
    bool has_filters = false;
    for (struct json_list list = json_list(info, "config.filter_subjects"); json_list_string(&list);
         has_filters = true) {
        if (covers(list.item, subject)) {
            return true;
        }
    }
    return !has_filters && covers(json_get(info, "config.filter_subject"), subject);
}

static bool would_deliver(const struct marker_pause *pause, struct json_span info)
{
    /* A lasting pause replaces the brief one of a killed ALIGN, which could end at any moment. */
    bool is_ending = pause->until_ms == MARKER_PAUSE_LASTING_MS &&
                     json_u64(info, "pause_remaining") <= MARKER_PAUSE_BRIEF_NS;
    return (!json_is_true(info, "paused") || is_ending) && marker_is_for(info, pause->subject);
}

static enum fs_status change_one(struct step_ctx *ctx, struct json_span info, void *context,
                                 struct err *err)
{
    const struct change *change = context;
    const struct marker_pause *pause = change->pause;
    char name[STREAM_NAME_BYTES], until[DURATION_TEXT_BYTES];
    API_REPLY(reply);
    int64_t until_ns = 0;
    (void)json_get_time(info, "config.pause_until", &until_ns);
    bool is_due =
        change->is_end ? until_ns == pause->until_ms * NS_PER_MS : would_deliver(pause, info);
    if (!is_due || !json_get_text(info, "name", name, sizeof(name))) {
        return ST_OK;
    }
    (void)time_print_iso(until, pause->until_ms * NS_PER_MS);
    const struct api_request request = {
        .region = pause->region,
        .subject = JS_SUBJECT(JS_CONSUMER_PAUSE, pause->stream, name),
        .body = change->is_end ? "{}" : JSON_BODY(JSON_TEXT("pause_until", until))};
    TRY(api_change(ctx->api, &ctx->right, &request, &reply, err));
    if (reply.outcome != OUTCOME_OK && reply.code != JS_ERR_NO_CONSUMER) {
        TRY(err_set(err, marker_failure_of(&reply),
                    "cannot %s the consumer %.100s of %.100s: %.200s",
                    change->is_end ? "resume" : "pause", name, pause->stream, reply.text));
    }
    return ST_OK;
}

void marker_pause_list(struct step_ctx *ctx, const struct marker_pause *pause)
{
    strbuf_reset(pause->listed);
    if (api_list_consumers(ctx->api, pause->region, pause->stream, pause->listed, NULL, NULL) !=
        ST_OK) {
        strbuf_reset(pause->listed);
    }
}

/* *is_quiet: the list had no consumer that would deliver a marker. */
static enum fs_status change_all(struct step_ctx *ctx, struct change change, bool *is_quiet,
                                 struct err *err)
{
    const struct marker_pause *pause = change.pause;
    TEXT_BUF(own);
    struct strbuf *list = pause->listed != NULL ? pause->listed : &own;
    bool has_silent = false; /* a consumer without a leader delivers nothing */
    enum fs_status status =
        list->length > 0
            ? ST_OK
            : api_list_consumers(ctx->api, pause->region, pause->stream, list, &has_silent, err);
    *is_quiet = true;
    for (struct json_list each = json_list(json_span_buf(list), ""); json_list_object(&each);) {
        *is_quiet = *is_quiet && !would_deliver(pause, each.item);
    }
    const struct step_rows rows = {json_span_buf(list), change_one, &change, change.is_end};
    if (status == ST_OK) {
        status = step_each_row(ctx, &rows, err);
    }
    /* Only a whole list that has led to no change still shows every consumer that must be resumed. */
    if (status != ST_OK || has_silent || !*is_quiet || change.is_end) {
        strbuf_reset(list);
    }
    return status;
}

enum fs_status marker_pause_begin(struct step_ctx *ctx, const struct marker_pause *pause,
                                  struct err *err)
{
    struct wait wait = wait_begin(WAIT_CONSUMERS_PAUSED);
    bool is_quiet = false;
    enum fs_status status = ST_OK;
    do {
        status = change_all(ctx, (struct change){pause, false}, &is_quiet, err);
    } while (status == ST_OK && !is_quiet && wait_retry(&wait));
    TRY(status);
    return is_quiet
               ? ST_OK
               : err_set(err, ST_TIMEOUT, "the consumers of %.255s did not pause", pause->stream);
}

enum fs_status marker_pause_end(struct step_ctx *ctx, const struct marker_pause *pause,
                                bool *has_unpaused, struct err *err)
{
    bool is_quiet = false;
    enum fs_status status = change_all(ctx, (struct change){pause, true}, &is_quiet, err);
    if (has_unpaused != NULL) {
        *has_unpaused = !is_quiet;
    }
    return status;
}
