/*
 * step_promote.c - promote a mirror to a stream, and verify which stream accepts the writes.
 *
 * Rules: the request is the stream's current config with only the plan's changes applied. A config
 *        from hours ago could undo limits that were raised to save messages. The same holds for a
 *        fence or unfence of an origin that is up.
 * See:   core/plan_step.h
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "farshore/core/move.h"
#include "farshore/core/promoted.h"
#include "farshore/core/stream_ref.h"
#include "step.h"

#define SUBJECTS_OVERLAP 10065
#define RESTORED_NS (20 * NS_PER_S)
#define RETRY_NS (200 * NS_PER_MS)

/* True if `array` contains every subject of `wanted`. Both are JSON arrays. */
static bool has_all(struct json_span array, struct json_span wanted)
{
    struct json_list list = json_list(wanted, "");
    while (json_list_string(&list)) {
        char text[STEP_SUBJECT_BYTES];
        if (!json_get_text(list.item, "", text, sizeof(text)) || !step_lists(array, text)) {
            return false;
        }
    }
    return !list.in.has_failed;
}

static bool has_leader(struct json_span info)
{
    return !json_has(info, "cluster") || json_get(info, "cluster.leader").length > strlen("\"\"");
}

/* The subjects in the step's request. */
static struct json_span wanted_subjects(const struct step_ctx *ctx)
{
    return json_get(json_span_text(ctx->body),
                    ctx->step->kind == DO_RESTORE ? "config.subjects" : "subjects");
}

bool step_is_restored_apart(const struct step_ctx *ctx)
{
    size_t count = 0;
    struct json_list subjects = json_list(wanted_subjects(ctx), "");
    for (; json_list_string(&subjects); count++) {
        char text[STEP_SUBJECT_BYTES];
        if (!json_get_text(subjects.item, "", text, sizeof(text)) ||
            strncmp(text, PLAN_RESTORED, sizeof(PLAN_RESTORED) - 1) != 0) {
            return false;
        }
    }
    return count > 0 && !subjects.in.has_failed;
}

bool step_has_subjects(const struct step_ctx *ctx, struct json_span info)
{
    struct json_span has = json_get(info, "config.subjects"), wants = wanted_subjects(ctx);
    return !json_has(info, "config.mirror") && has_all(has, wants) && has_all(wants, has);
}

/* For a restore: true if the stream has everything from its snapshot, apart from expired messages.
 * It may have newer ones. */
static bool has_content(const struct step_ctx *ctx, struct json_span info)
{
    struct stream_state had, has;
    if (ctx->step->kind != DO_RESTORE) {
        return true;
    }
    struct json_span saved = json_span_text(step_value(ctx, "state"));
    /* A bucket has no per-key limit while it is copied, so the restore drops old revisions. */
    uint64_t subjects = json_u64(saved, "num_subjects");
    bool has_each_subject = json_u64(info, "config.max_msgs_per_subject") > 0 && subjects > 0 &&
                            json_u64(info, "state.num_subjects") >= subjects;
    return stream_state_read(saved, &had) && stream_state_read(json_get(info, "state"), &has) &&
           has.last_seq >= had.last_seq &&
           (has.messages >= had.messages || has.first_seq > had.first_seq || has_each_subject);
}

/* Did a promotion across domains have to do without the origin's max_bytes? */
static bool has_lower_limit(const struct step_ctx *ctx, struct json_span info)
{
    uint64_t has = json_u64(info, "config.max_bytes");
    uint64_t wanted = json_u64(json_span_text(ctx->body), "max_bytes");
    return plan_step_value(ctx->step, PLAN_PROMOTED_FROM) != NULL && has > 0 &&
           (wanted == 0 || wanted > has);
}

enum step_check step_evaluate_info(struct step_ctx *ctx, struct json_span info)
{
    const char *text = "the stream has its subjects and a leader";
    enum step_check checked = STEP_CHECK_NO;
    if (!json_has(info, "config") || wanted_subjects(ctx).length == 0) {
        text = "STREAM.INFO returned no config";
        checked = STEP_CHECK_NO_RESPONSE;
    } else if (json_has(info, "config.mirror")) {
        text = "the stream is still a mirror";
    } else if (!step_has_subjects(ctx, info)) {
        text = "the stream has different subjects";
    } else if (!has_leader(info)) {
        text = "the stream has no leader yet";
    } else if (!has_content(ctx, info)) {
        text = "the stream's contents differ from its snapshot";
    } else {
        checked = STEP_CHECK_YES;
        text = has_lower_limit(ctx, info)
                   ? "the stream has its subjects and a leader, but KEEPS ITS MIRROR'S LOWER "
                     "max_bytes: "
                     "the servers refused the origin's. Free some space, and raise it"
                   : text;
    }
    text_copy(ctx->text, sizeof(ctx->text), text);
    return checked;
}

enum step_check step_check_promoted(struct step_ctx *ctx)
{
    struct api_reply reply = {0};
    enum step_check checked = step_query_stream(ctx, ctx->step->stream, &reply);
    if (checked == STEP_CHECK_YES) {
        checked = step_evaluate_info(ctx, json_span_buf(&reply.body));
    }
    api_reply_end(&reply);
    return checked;
}

enum fs_status step_query_config(struct step_ctx *ctx, struct api_reply *reply,
                                 struct json_span *out, struct err *err)
{
    enum step_check checked = step_take_stream(ctx, reply);
    if (checked != STEP_CHECK_YES) {
        return err_set(err, checked == STEP_CHECK_NO_RESPONSE ? ST_TIMEOUT : ST_REFUSED,
                       "cannot read the config of %.100s: %.300s", ctx->step->stream, ctx->text);
    }
    *out = json_get(json_span_buf(&reply->body), "config");
    return out->length > 0 ? ST_OK
                           : err_set(err, ST_CORRUPT, "STREAM.INFO returned no config for %.100s",
                                     ctx->step->stream);
}

enum fs_status step_send_renewed(struct step_ctx *ctx,
                                 enum fs_status (*renew)(const char *, size_t, const char *, size_t,
                                                         struct strbuf *, struct err *),
                                 struct json_span config, struct api_reply *reply, struct err *err)
{
    const char *planned = ctx->body;
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    enum fs_status status = renew(config.text, config.length, planned, strlen(planned), &body, err);
    if (status == ST_OK) {
        ctx->body = body.text;
        status = step_send(ctx, reply, err);
        ctx->body = planned;
    }
    strbuf_destroy(&body);
    return status;
}

enum fs_status step_update(struct step_ctx *ctx,
                           enum fs_status (*renew)(const char *, size_t, const char *, size_t,
                                                   struct strbuf *, struct err *),
                           struct api_reply *reply, struct err *err)
{
    struct json_span config = {0};
    struct api_reply info = {0};
    enum fs_status status = step_query_config(ctx, &info, &config, err);
    status = status == ST_OK ? step_send_renewed(ctx, renew, config, reply, err) : status;
    api_reply_end(&info);
    return status;
}

static enum step_check check_promotion(struct step_ctx *ctx)
{
    enum step_check checked = step_check_stream(ctx);
    struct json_span info = json_span_buf(&ctx->info.body), config = json_get(info, "config");
    /* Its owner may have promoted a reclaimed stream, and with newer subjects than the plan's. */
    if (checked == STEP_CHECK_YES && plan_step_value(ctx->step, PLAN_INTERIM) != NULL &&
        !json_has(config, "mirror") && !move_is_half_restored(config) && has_leader(info)) {
        text_copy(ctx->text, sizeof(ctx->text), "the stream has its subjects and a leader");
        return STEP_CHECK_YES;
    }
    return checked == STEP_CHECK_YES ? step_evaluate_info(ctx, info) : checked;
}

/* Send the promotion with its record (promoted.h). The last sequence is the boundary only while the
 * stream has accepted no writes of its own. */
static enum fs_status send_recorded(struct step_ctx *ctx, struct json_span info,
                                    struct api_reply *reply, struct err *err)
{
    struct json_span config = json_get(info, "config");
    struct promoted record = {.seq = json_u64(info, "state.last_seq"), .at_ns = clock_wall_ns()};
    struct strbuf value, renewed, marked;
    if (!json_has(config, "mirror") && !move_is_half_restored(config)) {
        return step_send_renewed(ctx, plan_renew, config, reply, err);
    }
    (void)json_get_text(json_span_text(plan_step_value(ctx->step, PLAN_PROMOTED_FROM)), "",
                        record.from, sizeof(record.from));
    (void)json_get_text(json_span_text(plan_step_value(ctx->step, PLAN_PROMOTED_ORIGIN)), "",
                        record.origin, sizeof(record.origin));
    strbuf_init(&value, alloc_heap());
    strbuf_init(&renewed, alloc_heap());
    strbuf_init(&marked, alloc_heap());
    promoted_put_value(&record, &value);
    const struct edit edit = {PROMOTED_KEY, value.text};
    enum fs_status status = value.has_failed
                                ? err_set(err, ST_NO_MEMORY, "out of memory")
                                : plan_renew_settings(config.text, config.length, ctx->body,
                                                      strlen(ctx->body), &renewed, err);
    status = status == ST_OK ? edit_metadata(renewed.text, renewed.length, &edit, 1, &marked, err)
                             : status;
    status = status == ST_OK
                 ? step_send_renewed(ctx, plan_renew, json_span_buf(&marked), reply, err)
                 : status;
    uint64_t most_bytes = json_u64(config, "max_bytes");
    if (status == ST_OK && reply->outcome == OUTCOME_REFUSED &&
        most_bytes != json_u64(json_span_buf(&marked), "max_bytes")) {
        /* The standby may lack the space for the origin's limit. Writes matter more. */
        char number[NUMBER_TEXT_BYTES];
        number_print_u64(number, most_bytes);
        strbuf_reset(&renewed);
        status = edit_object(marked.text, marked.length, &(struct edit){"max_bytes", number}, 1,
                             &renewed, err);
        status = status == ST_OK
                     ? step_send_renewed(ctx, plan_renew, json_span_buf(&renewed), reply, err)
                     : status;
    }
    strbuf_destroy(&marked);
    strbuf_destroy(&renewed);
    strbuf_destroy(&value);
    return status;
}

static enum fs_status send_promotion(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct json_span config = json_get(json_span_buf(&ctx->info.body), "config");
    if (plan_step_value(ctx->step, PLAN_PROMOTED_FROM) != NULL) {
        return config.length > 0
                   ? send_recorded(ctx, json_span_buf(&ctx->info.body), reply, err)
                   : err_set(err, ST_REFUSED, "cannot read the config of %.100s: %.300s",
                             ctx->step->stream, ctx->text);
    }
    /* A reclaimed stream gets the whole planned config, with what it lacked as a copy. */
    return plan_step_value(ctx->step, PLAN_INTERIM) != NULL
               ? step_send_fitted(ctx, json_span_buf(&ctx->info.body), reply, err)
           : config.length > 0 ? step_send_renewed(ctx, plan_renew, config, reply, err)
                               : step_update(ctx, plan_renew, reply, err);
}

/* The servers' refusal names neither the other stream nor the subject. */
static void explain_overlap(struct step_ctx *ctx, struct api_reply *reply)
{
    for (struct json_list list = json_list(wanted_subjects(ctx), ""); json_list_string(&list);) {
        char subject[STEP_SUBJECT_BYTES], owner[STREAM_NAME_BYTES];
        struct api_reply names = {0};
        bool is_found = false;
        (void)step_query_owners(ctx, list.item, &names);
        struct json_list owners = json_list(json_span_buf(&names.body), "streams");
        while (!is_found && json_list_string(&owners)) {
            is_found = json_get_text(owners.item, "", owner, sizeof(owner)) &&
                       !text_equal(owner, ctx->step->stream);
        }
        api_reply_end(&names);
        if (is_found && json_get_text(list.item, "", subject, sizeof(subject))) {
            (void)snprintf(reply->text, sizeof(reply->text),
                           "%.100s captures %.100s, and subjects must not overlap. If that stream "
                           "is the origin, fence it. "
                           "Otherwise remove the subject from it (`nats stream edit`)",
                           owner, subject);
            return;
        }
    }
}

/* The stream's own leader confirms a restore, so a busy meta leader may still report "no such
 * stream" for a while. Retry then. */
static enum fs_status promote(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    int64_t until_ns = clock_mono_ns() + (ctx->step->kind == DO_GIVE ? RESTORED_NS : 0);
    enum fs_status status = ST_OK;
    do {
        while (ctx->info.code == API_NO_STREAM && clock_mono_ns() < until_ns) {
            clock_sleep_ns(RETRY_NS);
            (void)step_check_stream(ctx);
        }
        status = send_promotion(ctx, reply, err);
    } while (status == ST_OK && reply->code == API_NO_STREAM && clock_mono_ns() < until_ns &&
             clock_sleep_ns(RETRY_NS));
    api_reply_end(&ctx->info);
    if (status == ST_OK && reply->code == SUBJECTS_OVERLAP && ctx->step->kind == DO_PROMOTE) {
        explain_overlap(ctx, reply);
    }
    /* The stream's leader answers an update with its STREAM.INFO. */
    reply->is_confirmed = status == ST_OK && reply->outcome == OUTCOME_OK &&
                          step_evaluate_info(ctx, json_span_buf(&reply->body)) == STEP_CHECK_YES;
    return status;
}

#define PROMOTION_OPS                                                                              \
    {                                                                                              \
        .check = check_promotion, .execute = promote, .timeout_ns = 20 * NS_PER_S,                 \
        .is_one_request = true                                                                     \
    }

const struct step_ops step_ops_promote = PROMOTION_OPS;
const struct step_ops step_ops_give = PROMOTION_OPS;
const struct step_ops step_ops_open = PROMOTION_OPS;

/* Any subjects will do: a stream that has its real ones must not lose them again. */
static enum step_check check_unmirrored(struct step_ctx *ctx)
{
    enum step_check checked = step_check_stream(ctx);
    struct json_span info = json_span_buf(&ctx->info.body);
    if (checked != STEP_CHECK_YES || json_has(info, "config.mirror")) {
        return checked == STEP_CHECK_YES ? step_evaluate_info(ctx, info) : checked;
    }
    (void)snprintf(ctx->text, sizeof(ctx->text),
                   "the stream is no longer a mirror, and ends at message %" PRIu64,
                   json_u64(info, "state.last_seq"));
    return has_leader(info) ? STEP_CHECK_YES : STEP_CHECK_NO_RESPONSE;
}

const struct step_ops step_ops_unmirror = {
    .check = check_unmirrored, .execute = promote, .timeout_ns = 20 * NS_PER_S};

enum fs_status step_keep_config(struct step_ctx *ctx, struct json_span config, struct err *err)
{
    const char *known = step_value(ctx, STEP_CONFIG);
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    strbuf_put_bytes(&text, config.text, config.length);
    enum fs_status status = text.has_failed ? err_set(err, ST_NO_MEMORY, "out of memory") : ST_OK;
    if (status == ST_OK && (known == NULL || strcmp(known, text.text) != 0)) {
        status = step_keep(ctx, STEP_CONFIG, text.text, err);
    }
    strbuf_destroy(&text);
    return status;
}

/* If no write probe is possible (guard G16 was waived), rely on the leader's STREAM.INFO. */
static enum step_check check_unprobed(struct step_ctx *ctx)
{
    struct api_reply reply = {0};
    enum step_check checked = step_query_stream(ctx, ctx->step->expect, &reply);
    if (checked == STEP_CHECK_YES) {
        struct json_span info = json_span_buf(&reply.body);
        bool is_writable =
            json_has(info, "config") && !json_has(info, "config.mirror") && has_leader(info);
        checked = is_writable ? STEP_CHECK_YES : STEP_CHECK_NO;
        text_copy(ctx->text, sizeof(ctx->text),
                  is_writable
                      ? "the stream has its subjects and a leader; a write probe is not possible"
                      : "the stream is a mirror, or has no leader");
    }
    api_reply_end(&reply);
    return checked;
}

/* Check with a write probe that the expected stream has the subject. */
static enum step_check check_owner(struct step_ctx *ctx)
{
    const struct plan_step *step = ctx->step;
    struct err err = {0};
    struct api_reply reply = {0};
    char owner[STREAM_NAME_BYTES];
    enum step_check checked = STEP_CHECK_NO;
    if (step->subject == NULL) {
        return check_unprobed(ctx);
    }
    if (api_probe(ctx->api, step->region, step->subject, &reply, &err) != ST_OK) {
        text_copy(ctx->text, sizeof(ctx->text), err.text);
        checked = STEP_CHECK_NO_RESPONSE;
    } else if (reply.outcome != OUTCOME_OK) {
        text_copy(ctx->text, sizeof(ctx->text), reply.text);
        checked = reply.outcome == OUTCOME_UNKNOWN || reply.is_unsent ? STEP_CHECK_NO_RESPONSE
                                                                      : STEP_CHECK_NO;
    } else if (json_get_text(json_span_buf(&reply.body), "stream", owner, sizeof(owner))) {
        checked = strcmp(owner, step->expect) == 0 ? STEP_CHECK_YES : STEP_CHECK_NO;
        (void)snprintf(ctx->text, sizeof(ctx->text), "%s accepts writes", owner);
    }
    api_reply_end(&reply);
    return checked;
}

const struct step_ops step_ops_verify = {.check = check_owner, .timeout_ns = 15 * NS_PER_S};
