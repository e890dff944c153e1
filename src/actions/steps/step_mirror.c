/*
 * step_mirror.c - MIRROR: recreate an old origin as a mirror of the promoted stream.
 *
 * Facts: a server before 2.12.14 or 2.14.4 that was down may mistake a deleted and recreated stream
 *        for the old one with a new config.
 * Rules: the mirror is created once no server lists the old stream. A mirror that starts too late
 *        is deleted and recreated, which is safe because it is only a copy. The step is done when
 *        the mirror has caught up.
 * See:   step_remove.c; core/plan_step.h; tests/unit/actions/steps/test_mirror.c
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/actions/mirror_link.h"
#include "farshore/actions/pair_store.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "farshore/core/listed.h"
#include "farshore/core/promoted.h"
#include "step.h"

#define BAD_CONFIG 10052
#define RETRY_NS (500 * NS_PER_MS)
#define RETRY_MOST_NS (60 * NS_PER_S) /* a server that just started is available after a minute */
#define LISTS_NS (300 * NS_PER_MS)    /* for all servers' JSZ replies */
#define GONE_NS (10 * NS_PER_S)
#define BEGIN_NS (10 * NS_PER_S) /* wait for a mirror's first message */
#define DROP_NS (3 * NS_PER_S)   /* for the promoted stream to expire the same messages */
#define CREATES_MOST 3

/* Across domains the mirror also gets the plan's retention, and loses the records of its time as a writer. */
static enum fs_status renew_across(const char *fresh, const char *planned, struct strbuf *out,
                                   struct err *err)
{
    struct strbuf mirror, retained;
    strbuf_init(&mirror, alloc_heap());
    strbuf_init(&retained, alloc_heap());
    enum fs_status status =
        plan_renew_mirror(fresh, strlen(fresh), planned, strlen(planned), &mirror, err);
    status = status == ST_OK ? plan_renew_retention(mirror.text, mirror.length, planned,
                                                    strlen(planned), &retained, err)
                             : status;
    status = status == ST_OK ? promoted_strip(json_span_buf(&retained), out, err) : status;
    strbuf_destroy(&retained);
    strbuf_destroy(&mirror);
    return status;
}

static enum fs_status fill_mirror(struct step_ctx *ctx, struct strbuf *out, struct err *err)
{
    const char *fresh = step_value(ctx, STEP_CONFIG);
    const char *planned = ctx->step->body;
    if (fresh != NULL && ctx->step->expect_region != NULL) {
        return renew_across(fresh, planned, out, err);
    }
    return fresh != NULL
               ? plan_renew_mirror(fresh, strlen(fresh), planned, strlen(planned), out, err)
               : step_fill_later(ctx, out, err);
}

/* True if the mirror has as many replicas as the request specifies. */
static bool has_all_replicas(const struct step_ctx *ctx, struct json_span info)
{
    return json_u64(info, "config.num_replicas") >=
           json_u64(json_span_text(ctx->body), "num_replicas");
}

/* True if the promoted stream has no message before first_seq; false if it does not reply. */
static bool begins_with(struct step_ctx *ctx, uint64_t first_seq)
{
    struct stream_state successor = {0};
    return step_query_expected_state(ctx, &successor) == STEP_CHECK_YES &&
           successor.first_seq >= first_seq;
}

/* True if the promoted stream has messages before first_seq; false if it does not reply. */
static bool keeps_older(struct step_ctx *ctx, uint64_t first_seq)
{
    struct stream_state successor = {0};
    return step_query_expected_state(ctx, &successor) == STEP_CHECK_YES &&
           successor.first_seq < first_seq;
}

/* Query the promoted stream first: it keeps growing, so a later state might never be reached. */
static enum step_check check_mirrored(struct step_ctx *ctx)
{
    const struct plan_step *step = ctx->step;
    struct stream_state successor = {0}, copy = {0};
    struct api_reply reply = {0};
    enum step_check checked = step_query_expected_state(ctx, &successor);
    checked = checked == STEP_CHECK_YES ? step_query_stream(ctx, step->stream, &reply) : checked;
    if (checked == STEP_CHECK_YES &&
        (!json_is_text(json_span_buf(&reply.body), "config.mirror.name", step->expect) ||
         !stream_state_read(json_get(json_span_buf(&reply.body), "state"), &copy))) {
        text_copy(ctx->text, sizeof(ctx->text),
                  "the stream is not a mirror of the promoted stream");
        checked = STEP_CHECK_NO;
    } else if (checked == STEP_CHECK_YES) {
        bool is_whole =
            step_has_copied_expected(ctx, copy.last_seq, successor.last_seq) == STEP_CHECK_YES &&
            (copy.messages >= successor.messages || begins_with(ctx, copy.first_seq));
        /* Progress extends the wait, and no wait gives a mirror its missing replicas. */
        bool is_scaled = has_all_replicas(ctx, json_span_buf(&reply.body));
        ctx->progress = is_scaled ? copy.last_seq : ctx->progress;
        (void)snprintf(ctx->text, sizeof(ctx->text), "%" PRIu64 " of %" PRIu64 " messages",
                       copy.messages, successor.messages);
        checked = is_whole && is_scaled ? STEP_CHECK_YES : STEP_CHECK_NO;
    }
    api_reply_end(&reply);
    return checked;
}

/* A server before 2.9.12 may still have the promoted stream's old config, as a mirror of the stream
 * being created, and report a cycle (seen on 2.9.10 after a region's return). Resending the current
 * config fixes that. */
static enum fs_status resend_promoted_config(struct step_ctx *ctx, struct err *err)
{
    const struct plan_step *step = ctx->step;
    char subject[NATS_SUBJECT_BYTES];
    struct api_reply reported = {0}, reply = {0};
    struct strbuf body;
    enum fs_status status = ST_OK;
    strbuf_init(&body, alloc_heap());
    (void)snprintf(subject, sizeof(subject), "$JS.API.STREAM.UPDATE.%s", step->expect);
    enum step_check checked = step_query_expected(ctx, &reported);
    struct json_span config = json_get(json_span_buf(&reported.body), "config");
    if (checked != STEP_CHECK_YES || config.length == 0 || json_has(config, "mirror")) {
        status =
            err_set(err, ST_REFUSED, "cannot confirm that %.100s accepts writes", step->expect);
    }
    status = status == ST_OK ? plan_read_config(config.text, config.length, &body, err) : status;
    if (status == ST_OK) {
        const struct api_request request = {
            .region = step_expect_region(step), .subject = subject, .body = body.text};
        status = api_change(ctx->api, &ctx->right, &request, &reply, err);
    }
    api_reply_end(&reply);
    api_reply_end(&reported);
    strbuf_destroy(&body);
    return status;
}

/* Retries: a just-deleted stream may still hold its name, or a new server may not be ready. */
enum fs_status step_create_mirror(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    int64_t until_ns = clock_mono_ns() + RETRY_MOST_NS;
    enum fs_status status = step_send_with_presets(ctx, reply, err);
    while (status == ST_OK && reply->outcome == OUTCOME_REFUSED && clock_mono_ns() < until_ns) {
        bool is_cycle = reply->code == BAD_CONFIG && strstr(reply->text, "cycle") != NULL;
        if (!is_cycle && reply->code != API_NAME_IN_USE && reply->code != API_NO_PEERS) {
            break;
        }
        status = is_cycle ? resend_promoted_config(ctx, err) : ST_OK;
        clock_sleep_ns(RETRY_NS);
        status = status == ST_OK ? step_send_with_presets(ctx, reply, err) : status;
    }
    return status;
}

/* True if the promoted stream's server is older than 2.10, which added `ts` to a stream's info. */
static bool is_before_2_10(struct step_ctx *ctx)
{
    struct api_reply reply = {0};
    bool is_old = step_query_expected(ctx, &reply) == STEP_CHECK_YES &&
                  json_has(json_span_buf(&reply.body), "type") &&
                  !json_has(json_span_buf(&reply.body), "ts");
    api_reply_end(&reply);
    return is_old;
}

/* Scale the mirror from one replica to the planned number. A new follower that finds a false cycle
 * reports no error and never joins, so on old servers the promoted stream's config is resent first. */
static enum fs_status add_replicas(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    char subject[STEP_SUBJECT_BYTES];
    step_await_mirror_start(ctx, RETRY_MOST_NS);
    (void)snprintf(subject, sizeof(subject), "$JS.API.STREAM.UPDATE.%s", ctx->step->stream);
    const struct api_request request = {
        .region = ctx->step->region, .subject = subject, .body = ctx->body};
    api_reply_end(reply);
    *reply = (struct api_reply){0};
    enum fs_status status = step_await_direct_copy(ctx, err);
    if (status == ST_OK && is_before_2_10(ctx)) {
        status = resend_promoted_config(ctx, err);
    }
    status = status == ST_OK ? api_change(ctx->api, &ctx->right, &request, reply, err) : status;
    return status == ST_OK && reply->outcome != OUTCOME_REFUSED
               ? mirror_link_restore(ctx->api, &ctx->right, request.region, ctx->step->stream, err)
               : status;
}

/* ---- leftovers of the old stream ---- */

struct listing {
    const struct plan_step *step;
    bool is_listed;
};

static void take_listed(void *context, const struct listed_config *row)
{
    struct listing *listing = context;
    const struct plan_step *step = listing->step;
    listing->is_listed =
        listing->is_listed || listed_is_stream(row, step->account_key, step->account, step->stream);
}

/* True if a server still lists the stream. Servers that do not reply are ignored. */
static bool is_listed(struct step_ctx *ctx)
{
    struct listing listing = {.step = ctx->step};
    struct api_reply reply = {0};
    if (step_query_servers(ctx, NULL, LISTS_NS, &reply)) {
        for (const char *line = reply.body.text; line != NULL && *line != '\0';) {
            size_t length = strcspn(line, "\n");
            struct json_span data = json_get(json_span(line, length), "data");
            listed_configs(data.text, data.length, take_listed, &listing);
            line += length + (line[length] == '\n' ? 1 : 0);
        }
    }
    api_reply_end(&reply);
    return listing.is_listed;
}

static void wait_gone(struct step_ctx *ctx)
{
    int64_t until_ns = clock_mono_ns() + GONE_NS;
    while (is_listed(ctx) && clock_mono_ns() < until_ns) {
    }
}

/* True if the mirror starts after messages that the promoted stream still has. */
static bool has_gap(struct step_ctx *ctx)
{
    struct stream_state copy = {0};
    step_await_mirror_start(ctx, BEGIN_NS);
    if (step_query_state(ctx, ctx->step->stream, &copy) != STEP_CHECK_YES || copy.messages == 0) {
        return false;
    }
    int64_t until_ns = clock_mono_ns() + DROP_NS;
    bool starts_late = keeps_older(ctx, copy.first_seq);
    while (starts_late && clock_mono_ns() < until_ns) {
        clock_sleep_ns(RETRY_NS / 5);
        starts_late = keeps_older(ctx, copy.first_seq);
    }
    return starts_late;
}

/* Delete the stream, but only while it is a mirror, and only after a quorum proof: a delete that
 * waits for a quorum could apply after the mirror has been promoted. */
static bool delete_mirror(struct step_ctx *ctx, struct err *err)
{
    const struct plan_step *step = ctx->step;
    char subject[STEP_SUBJECT_BYTES];
    struct api_reply reply = {0};
    (void)snprintf(subject, sizeof(subject), "$JS.API.STREAM.DELETE.%s", step->stream);
    const struct api_request request = {.region = step->region, .subject = subject};
    bool is_copy = step_query_stream(ctx, step->stream, &reply) == STEP_CHECK_YES &&
                   json_is_text(json_span_buf(&reply.body), "config.mirror.name", step->expect);
    bool is_proven =
        is_copy && step_prove(ctx, &reply, err) == ST_OK && reply.outcome == OUTCOME_OK;
    bool is_gone = is_proven && api_change(ctx->api, &ctx->right, &request, &reply, err) == ST_OK &&
                   reply.outcome == OUTCOME_OK;
    api_reply_end(&reply);
    return is_gone;
}

static enum fs_status create_single(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const char *planned = ctx->body;
    const struct edit edit = {"num_replicas", "1"};
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    enum fs_status status = edit_object(planned, strlen(planned), &edit, 1, &body, err);
    ctx->body = body.text;
    status = status == ST_OK ? step_create_mirror(ctx, reply, err) : status;
    ctx->body = planned;
    strbuf_destroy(&body);
    return status;
}

static enum fs_status create_and_scale(struct step_ctx *ctx, bool is_there, struct api_reply *reply,
                                       struct err *err)
{
    struct stream_state successor = {0};
    enum mirror_start start = MIRROR_STARTS_WHOLE;
    if (json_u64(json_span_text(ctx->body), "num_replicas") <= 1 ||
        (!is_there && step_query_mirrored(ctx, &successor, &start) &&
         start == MIRROR_STARTS_WHOLE)) {
        return step_create_mirror(ctx, reply, err);
    }
    enum fs_status status = is_there ? ST_OK : create_single(ctx, reply, err);
    return status == ST_OK && (is_there || reply->outcome == OUTCOME_OK)
               ? add_replicas(ctx, reply, err)
               : status;
}

/*
 * A create that the servers did not refuse can still leave no stream (seen on a busy 2.9.10, just
 * after the delete of the same name). Sending it again is safe, as an equal create changes nothing.
 */
static bool is_missing(struct step_ctx *ctx)
{
    struct stream_state copy = {0};
    return step_query_state(ctx, ctx->step->stream, &copy) == STEP_CHECK_NO;
}

/* Across domains, keep applications from promoting a new mirror. Like a run, it works without that. */
static void reserve_subjects(struct step_ctx *ctx)
{
    const char *subjects = plan_step_value(ctx->step, PROMOTED_SUBJECTS);
    struct pair_change change = {.stream = ctx->step->stream,
                                 .subjects = json_span_text(subjects),
                                 .is_in_memory =
                                     json_is_text(json_span_text(ctx->body), "storage", "memory"),
                                 .reservation = PAIR_RESERVE};
    if (subjects != NULL) {
        pair_store_change(ctx->api, &ctx->right, ctx->step->region, &change, 1);
    }
}

static enum fs_status execute_mirror(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct plan_step *step = ctx->step;
    struct api_reply info = {0};
    enum fs_status status = ST_OK;
    bool is_there = step_query_stream(ctx, step->stream, &info) == STEP_CHECK_YES &&
                    json_is_text(json_span_buf(&info.body), "config.mirror.name", step->expect);
    api_reply_end(&info);
    for (int creates = 0; creates < CREATES_MOST; creates++) {
        if (is_there && has_gap(ctx)) {
            if (!delete_mirror(ctx, err)) {
                return err_set(err, ST_REFUSED,
                               "%.100s lacks its first messages, and could not be deleted",
                               step->stream);
            }
            is_there = false;
        }
        if (!is_there) {
            wait_gone(ctx);
        }
        status = create_and_scale(ctx, is_there, reply, err);
        if (status != ST_OK ||
            (reply->outcome == OUTCOME_REFUSED && reply->code != API_NO_STREAM)) {
            break;
        }
        reserve_subjects(ctx);
        is_there = has_gap(ctx);
        if (!is_there && !is_missing(ctx)) {
            break;
        }
    }
    return status;
}

const struct step_ops step_ops_mirror = {
    .check = check_mirrored,
    .execute = execute_mirror,
    .render = fill_mirror,
    .timeout_ns = 60 * NS_PER_S,
    .drops = DROP_COPY,
};
