/*
 * step_clear.c - CLEAR: have one server's watcher delete set-aside folders.
 *
 * How:   the check lists the watcher's folders, and selects those of the plan that are still the same, and
 *        whose proof holds now. The request's SHA-256 is stored in the journal's metadata while it is
 *        sent, because the watcher trusts only its own server's meta state.
 * Rules: a folder whose proof does not hold stays, and the step says so.
 * See:   src/core/plan/recovery/plan_clear.c; src/gate/gate_deletion.c; tests/integration/keep_names/disks.py
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/steps/step.h"
#include "farshore/actions/run.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/replaced.h"
#include "farshore/core/formats/watcher_fetch.h"
#include "farshore/core/plan/plan_recovery.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"
#include "farshore/net/digest.h"

#define REPLY_WAIT_NS (30 * NS_PER_S) /* a listing reads the folders, and a deletion takes time */
#define REQUEST_BYTES_MOST ((size_t)48 * 1024)

enum folder_state {
    FOLDER_GONE,
    FOLDER_DUE,
    FOLDER_KEPT,       /* it has changed, or its proof does not hold */
    FOLDER_UNANSWERED, /* the stream with its proof does not respond */
};

struct folder {
    struct json_span planned;
    struct watcher_folder name;
    enum folder_state state;
};

struct clearing {
    struct folder *folders;
    size_t count;
    char refusal[WATCHER_PROBLEM_BYTES]; /* the watcher's, in a step that is optional */
};

static bool read_planned(const struct step_ctx *ctx, struct clearing *clearing)
{
    struct json_span body = json_span_text(ctx->step->body);
    size_t count = 0;
    if (clearing->folders != NULL) {
        return true;
    }
    for (struct json_list list = json_list(body, "folders"); json_list_object(&list);) {
        count++;
    }
    clearing->folders = calloc(count + 1, sizeof(*clearing->folders));
    for (struct json_list list = json_list(body, "folders");
         clearing->folders != NULL && json_list_object(&list);) {
        struct folder *folder = &clearing->folders[clearing->count];
        folder->planned = list.item;
        clearing->count += watcher_folder_parse(list.item, &folder->name) ? 1 : 0;
    }
    return clearing->folders != NULL;
}

static size_t count_folders(const struct clearing *clearing, enum folder_state state)
{
    size_t count = 0;
    for (size_t i = 0; i < clearing->count; i++) {
        count += clearing->folders[i].state == state ? 1 : 0;
    }
    return count;
}

/* ---- the check ---- */

static void take_listed(struct clearing *clearing, struct json_span listed)
{
    struct watcher_folder name;
    bool is_named = watcher_folder_parse(listed, &name);
    for (size_t i = 0; i < clearing->count && is_named; i++) {
        struct folder *folder = &clearing->folders[i];
        if (watcher_folder_equal(&folder->name, &name)) {
            bool is_same =
                json_u64(listed, "head.id") == json_u64(folder->planned, "id") &&
                json_u64(listed, "head.last_seq") == json_u64(folder->planned, "last_seq") &&
                !(json_has(folder->planned, PLAN_FOLDER_PROOF) &&
                  json_is_true(listed, "end.incomplete"));
            folder->state = is_same ? FOLDER_DUE : FOLDER_KEPT;
        }
    }
}

static void describe_failure(struct step_ctx *ctx, const struct api_reply *reply, const char *what)
{
    char problem[WATCHER_PROBLEM_BYTES];
    if (!json_get_text(json_span_buf(&reply->body), "problem", problem, sizeof(problem))) {
        text_copy(problem, sizeof(problem),
                  reply->status == NATS_STATUS_NO_RESPONDERS ? "it is not connected" : reply->text);
    }
    step_note(ctx, "the watcher of %.60s cannot %.30s: %.300s", ctx->step->expect, what, problem);
}

static bool list_folders(struct step_ctx *ctx, struct clearing *clearing)
{
    char subject[WATCHER_SUBJECT_BYTES], body[48];
    API_REPLY(reply);
    const struct api_request request = {
        .region = ctx->step->region,
        .is_system = true,
        .subject = watcher_subject(WATCHER_FOLDERS_SUBJECT, ctx->step->expect, subject),
        .body = body,
        .wait_ns = REPLY_WAIT_NS};
    uint64_t skip = 0, next = 0;
    bool is_listed = false;
    for (size_t i = 0; i < clearing->count; i++) {
        clearing->folders[i].state = FOLDER_GONE;
    }
    do {
        skip = next;
        (void)JSON_PRINT(body, JSON_BOOL("all", true), JSON_UINT("skip", skip));
        (void)api_read(ctx->api, &request, &reply, NULL);
        struct json_span page = json_span_buf(&reply.body);
        is_listed =
            reply.outcome == OUTCOME_OK && json_has(page, "folders") && !json_has(page, "problem");
        for (struct json_list list = json_list(page, "folders"); json_list_object(&list);) {
            take_listed(clearing, list.item);
        }
        next = json_u64(page, "next");
        uint64_t counted = json_u64(page, "counted"); /* while the watcher is still counting */
        ctx->progress = counted > ctx->progress ? counted : ctx->progress;
    } while (is_listed && next > skip);
    if (!is_listed) {
        describe_failure(ctx, &reply, "list its folders");
    }
    return is_listed;
}

static void prove_folder(void *context, size_t index)
{
    const struct step_ctx *ctx = context;
    struct folder *folder = &((struct clearing *)ctx->state)->folders[index];
    char holder[STREAM_NAME_BYTES] = "";
    API_REPLY(reply);
    struct tail_record record;
    if (folder->state != FOLDER_DUE || json_has(folder->planned, PLAN_FOLDER_UNPROVED)) {
        return;
    }
    (void)json_get_text(folder->planned, PLAN_FOLDER_PROOF, holder, sizeof(holder));
    const struct api_request request = {.region = ctx->step->region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, holder)};
    (void)api_read(api_in_account(ctx->api, folder->name.account_key), &request, &reply, NULL);
    bool is_proved =
        tail_record_read_any(step_info_of(&reply).config.raw, &record) &&
        tail_record_has_folder(&record, ctx->step->expect, json_u64(folder->planned, "id"),
                               json_u64(folder->planned, "last_seq"));
    if (!is_proved) {
        bool is_unanswered = reply.outcome == OUTCOME_UNKNOWN || reply.status >= 500;
        folder->state = is_unanswered ? FOLDER_UNANSWERED : FOLDER_KEPT;
    }
}

static enum step_check check_cleared(struct step_ctx *ctx)
{
    struct clearing *clearing = ctx->state;
    const char *server = ctx->step->expect;
    if (clearing->refusal[0] != '\0') {
        return step_report(ctx, STEP_CHECK_YES, "THE FOLDERS STAY: %s", clearing->refusal);
    }
    if (!read_planned(ctx, clearing)) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "out of memory");
    }
    if (!list_folders(ctx, clearing)) {
        return STEP_CHECK_NO_RESPONSE;
    }
    api_together(ctx->api, clearing->count, prove_folder, ctx);
    if (count_folders(clearing, FOLDER_UNANSWERED) > 0) {
        return step_report(
            ctx, STEP_CHECK_NO_RESPONSE,
            "a mirror that records the recovery of a folder on %.100s does not respond", server);
    }
    size_t kept = count_folders(clearing, FOLDER_KEPT);
    step_note(ctx, "set-aside folders deleted on %.100s: %zu of %zu%s", server,
              count_folders(clearing, FOLDER_GONE), clearing->count,
              kept > 0 ? "; the others STAY, because they have changed or are not proved "
                         "recovered: see `farshore plan clear`"
                       : "");
    return step_check_of(count_folders(clearing, FOLDER_DUE) == 0);
}

/* ---- the request ---- */

/* digest NULL removes the grant. */
static enum fs_status store_grant(struct step_ctx *ctx, const char *digest, struct err *err)
{
    char quoted[DIGEST_HEX_BYTES + 2];
    (void)snprintf(quoted, sizeof(quoted), "\"%s\"", digest != NULL ? digest : "");
    const struct edit edits[] = {{"_nats.ver", NULL},
                                 {"_nats.level", NULL},
                                 {WATCHER_DELETE_KEY, digest != NULL ? quoted : NULL}};
    struct api *api = api_home(ctx->api);
    struct api_request request = {.region = ctx->step->region,
                                  .subject = JS_STREAM_INFO REPLACED_STREAM};
    API_REPLY(reply);
    TEXT_BUF(body);
    TRY(api_read(api, &request, &reply, err));
    if (reply.outcome == OUTCOME_OK) {
        struct json_span config = step_info_of(&reply).config.raw;
        TRY(edit_metadata(config.text, config.length, edits, ARRAY_COUNT(edits), &body, err));
        request.subject = JS_STREAM_UPDATE REPLACED_STREAM;
        request.body = body.text;
        TRY(api_change(api, &ctx->right, &request, &reply, err));
    }
    if (reply.outcome != OUTCOME_OK) {
        bool is_lasting = reply.outcome == OUTCOME_REFUSED && reply.status < 500 &&
                          (!reply.is_unsent || reply.is_denied);
        TRY(err_set(err, is_lasting ? ST_UNSUPPORTED : ST_TIMEOUT,
                    "cannot confirm the deletion in the metadata of " REPLACED_STREAM ": %.300s",
                    reply.text));
    }
    return ST_OK;
}

/* Append a request for the due folders from *at on, as many as fit. False if there is none. */
static bool put_request(const struct step_ctx *ctx, size_t *at, struct strbuf *body)
{
    const struct clearing *clearing = ctx->state;
    bool has_any = false;
    strbuf_reset(body);
    struct json_out out = json_out_object(body);
    json_text(&out, "server", ctx->step->expect);
    json_open(&out, "folders", '[');
    for (; *at < clearing->count && body->length < REQUEST_BYTES_MOST; ++*at) {
        if (clearing->folders[*at].state == FOLDER_DUE) {
            json_open(&out, NULL, '{');
            watcher_folder_put(&clearing->folders[*at].name, &out);
            json_close(&out, '}');
            has_any = true;
        }
    }
    json_close(&out, ']');
    json_close(&out, '}');
    return has_any;
}

/* ST_UNSUPPORTED: the deletion is refused. The request is repeated only if the watcher asks for that. */
static enum fs_status send_request(struct step_ctx *ctx, const struct strbuf *body,
                                   struct api_reply *reply, struct err *err)
{
    char digest[DIGEST_HEX_BYTES];
    const struct api_request request = {.region = ctx->step->region,
                                        .is_system = true,
                                        .subject = ctx->step->subject,
                                        .body = body->text,
                                        .wait_ns = REPLY_WAIT_NS};
    if (body->has_failed || !digest_hex(body->text, body->length, digest)) {
        return err_no_memory(err);
    }
    TRY(store_grant(ctx, digest, err));
    for (struct wait wait = wait_begin(WAIT_WATCHER_GRANT);;) {
        TRY(api_change(ctx->api, &ctx->right, &request, reply, err));
        struct json_span refusal = json_span_buf(&reply->body);
        if (!(json_has(refusal, "problem") || reply->is_denied)) {
            break;
        }
        if (!json_has(refusal, "retry") || !wait_retry(&wait)) {
            describe_failure(ctx, reply, "delete its folders");
            return err_set(err, ST_UNSUPPORTED, "%s", ctx->text);
        }
    }
    return ST_OK;
}

static enum fs_status delete_folders(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct clearing *clearing = ctx->state;
    enum fs_status status = ST_OK;
    TEXT_BUF(body);
    reply->outcome = OUTCOME_OK;
    /* Only folders whose recovery the check has just proved are requested. A run that dies here
     * leaves a grant for that one request, and its resume lists and proves the remaining folders
     * again. */
    for (size_t at = 0;
         status == ST_OK && reply->outcome == OUTCOME_OK && put_request(ctx, &at, &body);) {
        status = send_request(ctx, &body, reply, err);
    }
    (void)store_grant(ctx, NULL, NULL); /* if it stays, it covers only what the plan has named */
    if (status == ST_UNSUPPORTED && step_has_planned(ctx, PLAN_OPTIONAL)) {
        text_copy(clearing->refusal, sizeof(clearing->refusal), err->text);
        reply->outcome = OUTCOME_OK;
        return ST_OK;
    }
    return status;
}

static void end_clearing(struct step_ctx *ctx)
{
    free(((struct clearing *)ctx->state)->folders);
}

const struct step_ops step_ops_clear = {
    .check = check_cleared,
    .execute = delete_folders,
    .cleanup = end_clearing,
    .state_bytes = sizeof(struct clearing),
    .timeout_ns = 10 * NS_PER_S,
    .is_interruptible = true,
};
