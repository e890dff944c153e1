/*
 * step_remove.c - REMOVE: delete an old origin, so that it can be recreated as a mirror.
 *
 * Why:   no server can turn a writable stream into a mirror.
 * Rules: all of this is verified right before the delete:
 * - The origin is fenced, and has gained only server-generated messages since this run compared it
 *   with the promoted stream. If another run drained it, its later messages are copied first.
 * - The promoted stream has lost nothing since, has the origin's history, and accepts writes.
 * - It has each of the origin's durable consumers, except those that stay with the mirror.
 * - Across domains, where both may have one name, each STREAM.INFO names the planned domain.
 * - Any snapshot that the run took is intact, and the meta group proves its quorum.
 * See:   core/plan/plan_step.h; step_drain.c; step_mirror.c; docs/variants/names-not-kept.md "When names are not kept"
 */
#include <inttypes.h>
#include <string.h>

#include "actions/steps/consumers/consumer_lists.h"
#include "actions/steps/consumers/step_admit.h"
#include "actions/steps/names/step_bridge.h"
#include "actions/steps/names/step_unreserve.h"
#include "actions/steps/promotion/step_snapshot.h"
#include "actions/steps/step_state.h"
#include "farshore/actions/run.h"
#include "farshore/base/clock.h"
#include "farshore/core/formats/ephemeral.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/util/json_out.h"

#define NAME_BYTES 1024 /* 255 bytes, each perhaps shown as \xNN */
/* The API level of 2.15, whose meta leader counts a delete from the moment that it proposes it. */
#define IN_ORDER_LEVEL 5
#define LISTS_MOST 3 /* tries to list the consumers while one does not respond */

/* ---- REMOVE ---- */

static void note_deleted(struct step_ctx *ctx)
{
    struct api_reply absent = {.outcome = OUTCOME_REFUSED, .code = JS_ERR_NO_STREAM};
    const char *joint = "; RESTART THE CLIENTS of its consumers ";
    char name[NAME_BYTES];
    step_pass_info(ctx, &absent, clock_mono_ns()); /* for the mirror that takes the name */
    step_note(ctx, "the stream is deleted");
    step_append_completion(ctx);
    for (struct json_list names = json_list(json_span_text(step_own_value(ctx, STEP_BOUND)), "");
         json_list_string(&names) && json_get_text(names.item, "", name, sizeof(name));
         joint = ", ") {
        step_append(ctx, "%s%s", joint, name);
    }
}

static enum step_check check_removed(struct step_ctx *ctx)
{
    enum step_check checked = step_check_stream(ctx);
    if (checked == STEP_CHECK_NO && ctx->info.code == JS_ERR_NO_STREAM) {
        note_deleted(ctx);
        return STEP_CHECK_YES;
    }
    if (checked != STEP_CHECK_YES) {
        return checked;
    }
    const struct stream_info info = step_info_of(&ctx->info);
    return stream_config_mirrors(&info.config, ctx->step->expect)
               ? step_report(ctx, STEP_CHECK_YES, "the stream is already a mirror")
               : step_report(ctx, STEP_CHECK_NO, "the stream still exists");
}

static enum fs_status require_copy(const struct step_ctx *ctx, enum step_check checked,
                                   struct err *err)
{
    return checked == STEP_CHECK_YES
               ? ST_OK
               : err_set(err, step_check_status(checked),
                         "cannot confirm that %.60s has all messages of %.60s: %.300s",
                         ctx->step->expect, ctx->step->stream, ctx->text);
}

/* Across domains, another process ran the drain, or none did: nothing keeps two domains from accepting
 * the same subjects. The successor must have the same first message, and the origin's last one. */
static enum fs_status compare_now(struct step_ctx *ctx, struct stream_state *found, struct err *err)
{
    struct stream_state successor = {0};
    if (step_query_state(ctx, ctx->step->stream, found) != STEP_CHECK_YES ||
        step_query_expected_state(ctx, &successor) != STEP_CHECK_YES) {
        return require_copy(ctx, STEP_CHECK_NO_RESPONSE, err);
    }
    uint64_t first = successor.first_seq > 0 ? successor.first_seq : 1;
    uint64_t copied = successor.last_seq, by_server = 0;
    TRY(require_copy(ctx, step_is_copied(ctx, first), err));
    TRY(step_find_boundary(ctx, false, &copied, err));
    if (copied >= found->last_seq) {
        return ST_OK;
    }
    /* The successor may lack only messages that the server has generated. */
    return require_copy(ctx, step_is_untouched(ctx, copied, found->last_seq, &by_server), err);
}

/* Read the origin's state and the promoted stream's last sequence as of the drain or copy. */
static enum fs_status read_found(struct step_ctx *ctx, const struct stream_info *origin,
                                 struct stream_state *found, uint64_t *successor_seq,
                                 struct err *err)
{
    const struct plan_step *step = ctx->step;
    struct json_span json = json_span_text(step_value(ctx, STEP_DRAINED));
    if (json.text == NULL &&
        (step_has_planned(ctx, PLAN_INTERIM) || step_has_planned(ctx, PLAN_COMPARES))) {
        if (step_is_across_domains(ctx)) {
            return compare_now(ctx, found, err);
        }
        TRY(step_complete_drain(ctx, origin, err));
        json = json_span_text(step_value(ctx, STEP_DRAINED));
    }
    if (json.text == NULL) {
        return err_set(err, ST_REFUSED, "this run has not compared %s with %s", step->stream,
                       step->expect);
    }
    found->messages = json_u64(json, "messages");
    found->last_seq = json_u64(json, "last_seq");
    *successor_seq = json_u64(json, "heir_seq");
    return ST_OK;
}

/* Check that no client has written to the origin since `found`, and update `found`. */
static enum fs_status check_content(struct step_ctx *ctx, struct stream_state *found,
                                    struct err *err)
{
    const struct plan_step *step = ctx->step;
    struct stream_state now = {0};
    uint64_t by_server = 0;
    enum step_check checked = step_query_state(ctx, step->stream, &now);
    if (checked == STEP_CHECK_YES && now.last_seq > found->last_seq) {
        checked = step_is_untouched(ctx, found->last_seq, now.last_seq, &by_server);
    } else if (checked == STEP_CHECK_NO) {
        checked = STEP_CHECK_NO_RESPONSE;
    }
    if (checked == STEP_CHECK_NO_RESPONSE) {
        return err_set(err, ST_TIMEOUT, "%s: %.300s", step->stream, ctx->text);
    }
    if (checked == STEP_CHECK_NO || now.last_seq < found->last_seq ||
        now.messages > found->messages + by_server) { /* fewer is fine: messages expire */
        return err_set(err, ST_REFUSED,
                       "%s has %" PRIu64 " messages up to %" PRIu64 ", and %" PRIu64
                       " up to %" PRIu64 " were compared: something was written to it since",
                       step->stream, now.messages, now.last_seq, found->messages, found->last_seq);
    }
    *found = now;
    return ST_OK;
}

/* Check that the promoted stream still reaches successor_seq. */
static enum fs_status check_end(struct step_ctx *ctx, uint64_t successor_seq, struct err *err)
{
    const struct plan_step *step = ctx->step;
    struct stream_state successor = {0};
    uint64_t copied_to = json_u64(json_span_text(step_value(ctx, STEP_COPIED_TO)), "");
    uint64_t end = copied_to > successor_seq ? copied_to : successor_seq;
    if (step_query_expected_state(ctx, &successor) != STEP_CHECK_YES) {
        return err_set(err, ST_TIMEOUT, "%s: %.300s", step->expect, ctx->text);
    }
    if (successor.last_seq < end) { /* e.g. a memory stream whose servers restarted */
        return err_set(err, ST_REFUSED,
                       "%s had messages up to %" PRIu64 ", but now only up to %" PRIu64
                       ": it lost messages that %s still has",
                       step->expect, end, successor.last_seq, step->stream);
    }
    /* A reclaimed stream may have been deleted, and another one created under its name. */
    bool is_reclaimed = step_has_planned(ctx, PLAN_INTERIM) && successor_seq > 0;
    return is_reclaimed ? step_require(ctx, step_is_copied(ctx, successor_seq), err) : ST_OK;
}

/* Is any subject of this JSON array one that a fence or a restore gave the stream? */
static bool has_placeholder(struct json_span subjects)
{
    for (struct json_list list = json_list(subjects, ""); json_list_string(&list);) {
        char start[16];
        (void)json_get_text(list.item, "", start, sizeof(start));
        if (subject_is_parking(start, strlen(start)) ||
            strncmp(start, PLAN_RESTORED, strlen(PLAN_RESTORED)) == 0) {
            return true;
        }
    }
    return false;
}

/* In a run of an older version, nothing kept an application from setting interest retention early. */
static enum fs_status check_backlogs(struct step_ctx *ctx, const struct stream_info *successor,
                                     struct err *err)
{
    const struct plan_step *step = ctx->step;
    uint64_t floor = UINT64_MAX;
    bool is_older =
        step_has_planned(ctx, PLAN_INTERIM) && successor->config.retention == RETENTION_INTEREST;
    for (size_t i = 0; is_older && i < ctx->options->step_count; i++) {
        is_older = ctx->options->steps[i].kind != DO_UNRESERVE;
    }
    if (is_older) {
        TRY(step_find_dropped(ctx, successor->raw, &floor, err));
    }
    return floor != UINT64_MAX
               ? err_set(err, ST_REFUSED,
                         "%.100s has dropped messages that its consumers have not read, and %.100s "
                         "still has them. Give up this run: `farshore plan reclaim` copies them",
                         step->expect, step->stream)
               : ST_OK;
}

/* From clients or from its sources. Unlike for is_open, a single placeholder is too many. */
static bool accepts_writes(const struct stream_config *config)
{
    bool has_input = config->has_subjects || config->has_sources;
    return has_input && !config->is_mirror && !has_placeholder(config->subjects);
}

static enum fs_status check_writable(struct step_ctx *ctx, struct err *err)
{
    const struct plan_step *step = ctx->step;
    API_REPLY(reply);
    enum step_check checked = step_query_expected(ctx, &reply);
    const struct stream_info info = step_info_of(&reply);
    if (checked != STEP_CHECK_YES || !info.has_config) {
        return err_set(err, ST_TIMEOUT, "%s: %.300s", step->expect, ctx->text);
    } else if (!accepts_writes(&info.config)) {
        return err_set(err, ST_REFUSED, "%s does not accept writes", step->expect);
    } else if (step_is_across_domains(ctx) && info.config.is_queue && info.consumer_count == 0) {
        return err_set(err, ST_REFUSED,
                       "the work queue %.100s in %.60s has no consumer, so a mirror would consume "
                       "its messages: create the consumer, then resume the run",
                       step->expect, step->expect_region);
    } else {
        TRY(check_backlogs(ctx, &info, err));
    }
    return ST_OK;
}

/* ---- its consumers ---- */

/* Does the consumer itself report a config that ends with its client? */
static bool is_ephemeral(struct step_ctx *ctx, const char *name)
{
    API_REPLY(reply);
    return step_query_consumer(ctx, ctx->step->stream, name, &reply) == STEP_CHECK_YES &&
           json_has(json_span_buf(&reply.body), "config") &&
           !consumer_outlives_client(json_get(json_span_buf(&reply.body), "config"));
}

/*
 * Does the successor have this consumer?
 *
 * is_missing  CONSUMER.LIST gave only its name, under "missing". That is how it lists a durable
 *             without a leader, but also an ephemeral that is deleted while the list is gathered.
 * Returns     ST_AGAIN when it may be either. "Consumer not found" does not settle that: a server
 *             that lost a durable's state answers so, too. Only a list without the name does.
 */
static enum fs_status check_follower(struct step_ctx *ctx, struct consumer_list *successors,
                                     const char *name, bool is_missing, struct err *err)
{
    const struct plan_step *step = ctx->step;
    API_REPLY(reply);
    struct json_span info = {0};
    consumer_list_read(successors, ctx->api, step_expect_region(step), step->expect);
    enum step_check checked =
        consumer_list_find(successors, name, &info) == STEP_CHECK_YES
            ? STEP_CHECK_YES
            : step_query_in(ctx, step_expect_region(step),
                            JS_SUBJECT(JS_CONSUMER_INFO, step->expect, name), &reply);
    if (checked == STEP_CHECK_YES || (is_missing && is_ephemeral(ctx, name))) {
        return ST_OK;
    }
    if (is_missing) {
        return err_set(err, ST_AGAIN,
                       "consumer %.120s of %.120s does not respond, may be durable, and was not "
                       "found on %.120s. Create it there or delete it, then resume the run",
                       name, step->stream, step->expect);
    }
    if (checked == STEP_CHECK_NO && step_has_planned(ctx, PLAN_INTERIM)) {
        return err_set(err, ST_REFUSED,
                       "consumer %.120s of %.120s is not on %.120s. Create it there or delete it, "
                       "then resume the run",
                       name, step->stream, step->expect);
    }
    if (checked == STEP_CHECK_NO && step_is_across_domains(ctx)) {
        return err_set(
            err, ST_REFUSED,
            "consumer %.120s of %.120s is in %.60s, but not in %.60s. Create it there or "
            "delete it, then resume the run",
            name, step->stream, step->region, step->expect_region);
    }
    return err_set(err, step_check_status(checked),
                   "consumer %s is missing on %s: create it with `farshore run consumers --to %s`",
                   name, step->expect, step_expect_region(step));
}

/* Check one consumer, unless it is ephemeral. starts receives each reader's next sequence. */
static enum fs_status check_consumer(struct step_ctx *ctx, struct consumer_list *successors,
                                     struct json_span row, struct json_out *starts, struct err *err)
{
    char name[NAME_BYTES] = "";
    uint64_t done = 0;
    struct json_span config = json_get(row, "config");
    (void)consumer_read_name(config, name, sizeof(name));
    if (!consumer_outlives_client(config) || queue_is_own_consumer(name) ||
        (step_is_across_domains(ctx) && consumer_is_of_mirror(config))) {
        return ST_OK;
    }
    /* A reader stays with the mirror that is created. */
    if (!json_lists_text(step_planned(ctx, PLAN_READERS_OF), "", name)) {
        return check_follower(ctx, successors, name, !json_has(row, "created"), err);
    }
    if (!step_read_done(row, &done)) {
        return err_set(err, ST_TIMEOUT, "the ack floor of %s was not reported", name);
    }
    uint64_t common = done; /* after the boundary, the new mirror has other messages */
    enum fs_status status =
        step_is_across_domains(ctx) ? step_find_boundary(ctx, false, &common, err) : ST_OK;
    json_uint(starts, name, (common < done ? common : done) + 1);
    return status;
}

/* Does a client read through this consumer of an interim stream, and so get nothing after the delete?
 * The bridge has ended, so a request that waits at one of its consumers is a client's own. */
static bool has_bound_client(struct json_span row)
{
    struct json_span config = json_get(row, "config");
    bool is_pulled = json_u64(row, "num_waiting") > 0;
    if (json_is_text(config, "description", BRIDGE_MARK)) {
        return is_pulled;
    }
    bool is_durable = consumer_outlives_client(config) && !consumer_is_of_mirror(config);
    bool is_used =
        is_pulled || json_is_true(row, "push_bound") || json_u64(row, "delivered.consumer_seq") > 0;
    return is_used && (is_durable || consumer_is_ephemeral(config));
}

/* Journal the names of such consumers, for the step's result and the run's. */
static enum fs_status keep_bound(struct step_ctx *ctx, struct json_span list, struct err *err)
{
    struct strbuf names;
    size_t count = 0;
    strbuf_init(&names, alloc_heap());
    struct json_out out = json_out(&names);
    json_open(&out, NULL, '[');
    for (struct json_list rows = json_list(list, ""); json_list_object(&rows);) {
        char name[NAME_BYTES];
        if (has_bound_client(rows.item) && json_get_text(rows.item, "name", name, sizeof(name)) &&
            !json_lists_text(step_planned(ctx, PLAN_READERS_OF), "", name)) {
            json_text(&out, NULL, name);
            count++;
        }
    }
    json_close(&out, ']');
    if (count == 0) {
        strbuf_destroy(&names);
        return ST_OK;
    }
    return step_keep_built(ctx, STEP_BOUND, &names, err);
}

static enum fs_status check_list(struct step_ctx *ctx, struct err *err)
{
    const struct plan_step *step = ctx->step;
    struct consumer_list successors = CONSUMER_LIST_UNREAD;
    TEXT_BUF(list);
    TEXT_BUF(starts);
    struct json_out out = json_out_object(&starts);
    bool is_named = false; /* allow consumers that are listed only by name */
    enum fs_status status =
        api_list_consumers(ctx->api, step->region, step->stream, &list, &is_named, err);
    struct json_list rows = json_list(json_span_buf(&list), "");
    while (status == ST_OK && json_list_object(&rows)) {
        status = check_consumer(ctx, &successors, rows.item, &out, err);
    }
    consumer_list_end(&successors);
    json_close(&out, '}');
    TRY(status);
    if (step_has_planned(ctx, PLAN_READERS_OF)) {
        TRY(strbuf_check(&starts, err));
        TRY(step_keep(ctx, STEP_STARTS, starts.text, err));
    }
    if (step_has_planned(ctx, PLAN_INTERIM)) {
        TRY(keep_bound(ctx, json_span_buf(&list), err));
    }
    return ST_OK;
}

static enum fs_status check_consumers(struct step_ctx *ctx, struct err *err)
{
    enum fs_status status = ST_AGAIN;
    struct err last = {0};
    for (int i = 0; i < LISTS_MOST && status == ST_AGAIN; i++) {
        last = (struct err){0};
        status = check_list(ctx, &last);
    }
    return status == ST_OK
               ? ST_OK
               : err_set(err, status == ST_AGAIN ? ST_REFUSED : status, "%s", last.text);
}

/* If the run took a snapshot of the stream, verify that it is intact on this disk. */
static enum fs_status check_snapshot(const struct step_ctx *ctx, struct err *err)
{
    struct snapshot_note note;
    /* An interim stream's snapshot was for its promotion, and may be on another machine. */
    if (step_value(ctx, "snapshot") == NULL || step_has_planned(ctx, PLAN_INTERIM)) {
        return ST_OK;
    }
    TRY(snapshot_find(ctx, &note, err));
    return snapshot_verify(&note, err);
}

/* Everything that precedes the quorum proof. info: the origin's. */
static enum fs_status check_removable(struct step_ctx *ctx, const struct stream_info *info,
                                      struct stream_state *found, uint64_t *successor_seq,
                                      struct err *err)
{
    TRY(check_snapshot(ctx, err));
    TRY(check_writable(ctx, err));
    TRY(step_check_history(ctx, err));
    TRY(check_consumers(ctx, err));
    TRY(read_found(ctx, info, found, successor_seq, err));
    /* Reading what the server has added may take long, so most of that precedes the proof. */
    if (info->state.last_seq != found->last_seq) {
        TRY(check_content(ctx, found, err));
    }
    return step_keep_config(ctx, info->config.raw, err);
}

static enum fs_status execute_remove(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    API_REPLY(origin);
    struct stream_state found = {0};
    uint64_t successor_seq = 0;
    enum step_check fenced = step_take_stream(ctx, &origin);
    const struct stream_info info = step_info_of(&origin);
    bool trusts_reply = step_has_planned(ctx, PLAN_INTERIM) &&
                        stream_config_api_level(&info.config) >= IN_ORDER_LEVEL;
    /* A replica without the fence could still accept a write after the comparison. */
    if (fenced == STEP_CHECK_YES) {
        fenced = step_query_replicas(ctx, info.raw);
    }
    if (fenced != STEP_CHECK_YES) {
        return err_set(err, step_check_status(fenced), "%s: %.300s", ctx->step->stream, ctx->text);
    }
    TRY(check_removable(ctx, &info, &found, &successor_seq, err));
    /* Without a quorum the delete could wait in the meta log, and apply when these checks no longer
     * hold. The readers' positions, which go with the stream, are in the journal by now. */
    TRY(step_prove(ctx, reply, err));
    reply->is_confirmed = false; /* the proof is not this step's goal */
    if (reply->outcome != OUTCOME_OK) {
        return ST_OK;
    }
    /* Both ends are read again, as close to the delete as possible. A run that dies before the
     * delete repeats every check. One that dies after it leaves the successor with all messages,
     * but without a mirror until the resume. */
    TRY(check_content(ctx, &found, err));
    TRY(check_end(ctx, successor_seq, err));
    TRY(step_send(ctx, reply, err));
    reply->is_confirmed = reply->outcome == OUTCOME_OK && trusts_reply;
    if (reply->is_confirmed) {
        note_deleted(ctx);
    }
    return ST_OK;
}

const struct step_ops step_ops_remove = {
    .check = check_removed,
    .execute = execute_remove,
    .cleanup = step_end_copying,
    .state_bytes = sizeof(struct step_copy),
    .timeout_ns = 20 * NS_PER_S,
    .is_one_request = true,
    .drops = DROP_COMPARED,
};
