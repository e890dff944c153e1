/*
 * step_trial.c - TRIAL: prove that the servers accept an origin's replacement, before the origin is deleted.
 *
 * How:   a stream of another name, which mirrors nothing and has no messages, goes through each config
 *        of the replacement. Its max_bytes is at least the size of the copy, so the servers also check
 *        the space. The account's usage, which they only check at each write, is computed.
 *        The dead origin still has its reservation in the account. If the servers refuse for the
 *        account's limits, the trial therefore reserves only what the replacement needs beyond that.
 *        Streams that differ only in name and subjects, and wait for a trial at the same time, share
 *        one that has the size of them all. If that fails, each has its own.
 *        Where the servers cannot reserve max_bytes twice, the promoted mirror first gives its up.
 * Rules: if the proof fails, the origin's consumers are created on the promoted mirror, which stays.
 * See:   plan_reclaim.c; docs/guide/fail-over.md "Keeping stream names"; tests/integration/keep_names/resumed.py
 */
#include <stdio.h>
#include <string.h>

#include "actions/steps/consumers/step_admit.h"
#include "actions/steps/limits/step_resize.h"
#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"

#define ANSWER_NS (10 * NS_PER_S)
#define REPEATS 2 /* after a request without a response */

struct trial {
    struct step_ctx *ctx;
    char name[STREAM_NAME_BYTES];
    int64_t replicas, bytes;
    int64_t freed_bytes;   /* per replica: the reservation that deleting the origin frees */
    int64_t reduced_bytes; /* a smaller max_bytes that was accepted; 0 if none was needed */
    int64_t lifted_bytes;  /* the max_bytes that the promoted mirror has given up; 0 none */
    bool frees_stream;     /* the origin counts against the same limits as its replacement */
    bool exists;           /* the servers have confirmed its creation */
    size_t
        streams; /* how many share the trial; 0: this stream has its own, which waits out passing refusals */
    bool is_computed; /* refused only because of the origin's own reservation, so it will fit */
    struct api_reply *reply;
    struct err *err;
};

static enum fs_status send_request(const struct trial *trial, const char *prefix, const char *body)
{
    struct step_ctx *ctx = trial->ctx;
    const char *subject = JS_SUBJECT(prefix, trial->name);
    const struct api_request request = {
        .region = ctx->step->region, .subject = subject, .body = body, .wait_ns = ANSWER_NS};
    const struct api_reply *reply = trial->reply;
    TRY(api_change(ctx->api, &ctx->right, &request, trial->reply, trial->err));
    bool is_silent = reply->outcome == OUTCOME_UNKNOWN || reply->code == JS_ERR_NO_META_LEADER ||
                     (reply->is_unsent && !reply->is_denied);
    return is_silent ? err_set(trial->err, ST_TIMEOUT, "the trial stream %.200s: %.250s",
                               trial->name, reply->text)
                     : ST_OK;
}

/* max_bytes 0: as in the config. */
static enum fs_status send_config(const struct trial *trial, const char *prefix,
                                  const struct stream_config *config, int64_t max_bytes)
{
    char subject[STEP_SUBJECT_BYTES], size[NUMBER_TEXT_BYTES];
    TEXT_BUF(name);
    TEXT_BUF(subjects);
    TEXT_BUF(body);
    (void)snprintf(subject, sizeof(subject), "_TRIAL.%s.>", trial->name);
    strbuf_put_json(&name, trial->name);
    struct json_out out = json_out(&subjects);
    JSON_ADD(&out, JSON_LIST(NULL, JSON_TEXT(NULL, subject)));
    number_print_i64(size, max_bytes);
    const char *mirror = JSON_BODY(JSON_TEXT("name", MOVE_TRIAL_PREFIX));
    const struct edit edits[] = {{"name", name.text},
                                 config->is_mirror ? (struct edit){"mirror", mirror}
                                                   : (struct edit){"subjects", subjects.text},
                                 {"max_bytes", size}};
    TRY(edit_object(config->raw.text, config->raw.length, edits, max_bytes > 0 ? 3 : 2, &body,
                    trial->err));
    return send_request(trial, prefix, body.text);
}

static enum fs_status try_once(struct trial *trial, const char *prefix,
                               const struct stream_config *config)
{
    const struct api_reply *reply = trial->reply;
    /* Keep the smaller reservation: a raised max_bytes must fit the meta leader's store. */
    if (trial->reduced_bytes > 0 && strcmp(prefix, JS_STREAM_UPDATE) == 0) {
        return send_config(trial, prefix, config, trial->reduced_bytes);
    }
    int64_t own = stream_limit_read(config->raw, "max_bytes"), size = 0;
    if (config->is_mirror) { /* only the copy's config proves the space */
        size = own > 0 ? step_copy_room(trial->ctx->step, config->raw, 0) : trial->bytes;
    }
    int64_t reserved = own > 0 && size > 0 ? size : own;
    int64_t beyond_origin = reserved - trial->freed_bytes;
    enum fs_status status = send_config(trial, prefix, config, size);
    if (status == ST_OK && step_is_over_limit(reply)) {
        int64_t reduced = beyond_origin > 0 ? beyond_origin : 1;
        status = send_config(trial, prefix, config, reduced);
        trial->reduced_bytes = reply->outcome == OUTCOME_OK ? reduced : 0;
    }
    bool fits_origin = beyond_origin <= 0 && trial->freed_bytes > 0;
    bool origin_is_cause =
        trial->frees_stream && (reply->code == JS_ERR_MAX_STREAMS || fits_origin);
    trial->is_computed = status == ST_OK && step_is_over_limit(reply) && origin_is_cause;
    return status;
}

/* For how long the servers' last refusal may pass by itself; 0 if it is final. */
static int64_t passing_ns(const struct trial *trial)
{
    const struct api_reply *reply = trial->reply;
    /* Before 2.12, a meta leader may reply before it has applied the previous request. */
    if (reply->code == JS_ERR_NO_STREAM || reply->code == JS_ERR_NAME_IN_USE) {
        return WAIT_TRIAL_PLACED.limit_ns;
    }
    if (trial->streams > 0) { /* each of them gets its own trial next */
        return 0;
    }
    if (reply->code == JS_ERR_NO_PEERS) {
        return WAIT_TRIAL_PLACED.limit_ns;
    }
    return step_is_over_limit(reply) ? WAIT_TRIAL.limit_ns : 0;
}

/* stage names the config in errors. ST_OK: the servers accepted it, or is_computed is set. */
static enum fs_status try_config(struct trial *trial, const char *prefix, const char *member,
                                 const char *stage)
{
    const struct api_reply *reply = trial->reply;
    const struct stream_config config = stream_config_of(json_get(step_body(trial->ctx), member));
    for (struct wait wait = wait_begin(WAIT_TRIAL_PLACED); wait_next(&wait);) {
        enum fs_status status = try_once(trial, prefix, &config);
        trial->exists = trial->exists || (status == ST_OK && reply->outcome == OUTCOME_OK);
        if (status != ST_OK || reply->outcome == OUTCOME_OK || trial->is_computed) {
            return status;
        }
        wait.time.limit_ns = passing_ns(trial);
    }
    return err_set(trial->err, ST_REFUSED, "the servers refuse %s: %.200s", stage, reply->text);
}

/* Delete the trial stream, including one that an interrupted run left. */
static enum fs_status delete_stream(struct trial *trial)
{
    const struct api_reply *reply = trial->reply;
    if (!trial->exists &&
        step_query_stream(trial->ctx, trial->name, trial->reply) == STEP_CHECK_NO &&
        reply->code == JS_ERR_NO_STREAM) {
        return ST_OK;
    }
    /* The meta leader may not have applied the create yet. */
    struct wait wait = wait_begin_for(WAIT_TRIAL, trial->exists ? WAIT_TRIAL.limit_ns : 0);
    enum fs_status status = ST_OK;
    do {
        status = send_request(trial, JS_STREAM_DELETE, NULL);
    } while (status == ST_OK && reply->code == JS_ERR_NO_STREAM && wait_retry(&wait));
    trial->exists = false;
    return status;
}

static enum fs_status try_stages(struct trial *trial)
{
    struct json_span body = step_body(trial->ctx);
    struct json_span open = json_get(body, "open"), final = json_get(body, "final");
    bool is_in_place = json_is_true(step_planned(trial->ctx, "in_place"), "");
    TRY(try_config(trial, JS_STREAM_CREATE, "copying", "its copy"));
    if (!trial->is_computed && !is_in_place) {
        TRY(delete_stream(trial));
    }
    if (!trial->is_computed) {
        TRY(try_config(trial, is_in_place ? JS_STREAM_UPDATE : JS_STREAM_CREATE, "open",
                       "its config"));
    }
    if (!trial->is_computed &&
        (open.length != final.length || memcmp(open.text, final.text, open.length) != 0)) {
        TRY(try_config(trial, JS_STREAM_UPDATE, "final", "its final config"));
    }
    return ST_OK;
}

static enum fs_status check_account(struct trial *trial)
{
    struct step_ctx *ctx = trial->ctx;
    struct json_span config = json_get(step_body(ctx), "final");
    struct account_tier tier;
    enum fs_status status =
        step_check_account_space(ctx, trial->replicas, trial->bytes,
                                 stream_config_of(config).is_in_memory, &tier, trial->err);
    int64_t before = stream_limit_read(step_planned(ctx, "origin_replicas"), "");
    trial->frees_stream = !tier.is_tiered || before == trial->replicas;
    trial->freed_bytes = trial->frees_stream ? stream_limit_read(config, "max_bytes") : 0;
    return status;
}

static enum fs_status prove(struct trial *trial)
{
    struct err *err = trial->err;
    trial->reduced_bytes = 0;
    TRY(check_account(trial));
    enum fs_status status = try_stages(trial);
    trial->err = status == ST_OK ? err : NULL;
    /* The trial stream has no messages, but reserves the space that the replacement needs, so
         * it goes after a failure too. If the run dies first, the next attempt deletes it. */
    enum fs_status deleted = delete_stream(trial);
    status = status_first(status, deleted);
    trial->err = err;
    return status;
}

static enum fs_status prove_for_all(void *context, struct api_share share, struct api_reply *reply,
                                    struct err *err)
{
    struct trial trial = *(const struct trial *)context;
    trial.streams = share.callers;
    trial.bytes = share.bytes;
    trial.reply = reply;
    trial.err = err;
    TRY(prove(&trial));
    /* One trial stream cannot prove that several more streams fit the account's count. */
    bool is_proof = !trial.is_computed && (trial.frees_stream || trial.streams == 1);
    return !is_proof ? ST_REFUSED : ST_OK;
}

/* Append what the trial sends, less what it replaces. False if the stream has a reservation of its
 * own, which only its own trial can prove. */
static bool put_likeness(const struct step_ctx *ctx, struct strbuf *out)
{
    static const char *const members[] = {"copying", "open", "final"};
    static const struct edit replaced[] = {{"name", NULL}, {"subjects", NULL}, {"mirror", NULL}};
    for (size_t i = 0; i < ARRAY_COUNT(members); i++) {
        struct json_span config = json_get(step_body(ctx), members[i]);
        if (stream_limit_read(config, "max_bytes") > 0 ||
            edit_object(config.text, config.length, replaced, ARRAY_COUNT(replaced), out, NULL) !=
                ST_OK) {
            return false;
        }
    }
    strbuf_put_json(out, plan_step_value(ctx->step, "origin_replicas"));
    strbuf_put_json(out, plan_step_value(ctx->step, "in_place"));
    return !out->has_failed;
}

static bool is_proven_with_others(struct trial *trial)
{
    TEXT_BUF(likeness);
    bool is_alike = put_likeness(trial->ctx, &likeness);
    const struct api_request key = {
        .region = trial->ctx->step->region, .subject = MOVE_TRIAL_PREFIX, .body = likeness.text};
    const struct api_work work = {.key = &key,
                                  .bytes = trial->bytes,
                                  .may_overlap = true,
                                  .run = prove_for_all,
                                  .context = trial};
    return is_alike && api_share(trial->ctx->api, &work, trial->reply, NULL) == ST_OK;
}

static enum fs_status attempt_proof(struct trial *trial)
{
    TRY(step_await_record(trial->ctx, trial->err));
    TRY(delete_stream(trial));
    TRY(step_lift_reservation(trial->ctx, &trial->lifted_bytes, trial->err));
    return prove(trial);
}

static enum fs_status prove_alone(struct trial *trial)
{
    enum fs_status status = ST_TIMEOUT;
    for (int again = 0; status == ST_TIMEOUT && again <= REPEATS; again++) { /* safe to repeat */
        err_reset(trial->err);
        status = attempt_proof(trial);
    }
    return status;
}

/* The origin is kept, so create its consumers on the promoted mirror, which serves for now. */
static enum fs_status fall_back(const struct trial *trial, const struct err *cause, struct err *err)
{
    struct step_ctx *ctx = trial->ctx;
    const struct plan_step *step = ctx->step;
    struct err why = {0};
    if (step->expect == NULL) {
        return err_set(err, ST_REFUSED,
                       "%.100s cannot be created empty, and its origin is kept: %.300s",
                       step->stream, cause->text);
    }
    (void)step_admit_consumers(ctx, step->expect, NULL); /* or else the consumers are refused */
    bool has_consumers =
        step_adopt_all(ctx, step->expect, step_planned(ctx, "consumers"), &why) == ST_OK;
    bool is_unlimited = trial->lifted_bytes > 0 &&
                        step_restore_reservation(ctx, trial->lifted_bytes, NULL) != ST_OK;
    return err_set(
        err, ST_REFUSED,
        "%.50s cannot get its name back yet, and its origin is kept: %.200s. %.50s accepts "
        "its writes%s%s%.100s",
        step->stream, cause->text, step->expect, is_unlimited ? " without a max_bytes" : "",
        has_consumers ? " and has its consumers" : ", but lacks ", has_consumers ? "" : why.text);
}

static enum fs_status execute_trial(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct plan_step *step = ctx->step;
    struct err cause = {0};
    struct trial trial = {.ctx = ctx,
                          .replicas = stream_limit_read(step_body(ctx), "final.num_replicas"),
                          .bytes = stream_limit_read(step_planned(ctx, "bytes"), ""),
                          .reply = reply,
                          .err = &cause};
    move_trial_name(step->stream, trial.name);
    bool is_proven = step_await_record(ctx, NULL) == ST_OK && delete_stream(&trial) == ST_OK &&
                     is_proven_with_others(&trial);
    enum fs_status status = is_proven ? ST_OK : prove_alone(&trial);
    reply->code = 0;
    if (status != ST_OK) {
        return status == ST_REFUSED ? fall_back(&trial, &cause, err)
                                    : err_set(err, status, "%s", cause.text);
    }
    return step_done(
        reply, trial.is_computed
                   ? "the new stream fits into the limits that the origin's deletion frees"
                   : "the servers accepted the new stream's config, placement, replicas and size");
}

const struct step_ops step_ops_trial = {.execute = execute_trial, .render = step_fill_later};
