/*
 * setup_create.c - create the missing mirrors, under the lock and with a journal.
 *
 * Why:   a mirror that appears in the middle of a failover would change what that run is based on.
 * How:   every request passes api_change(). The origin is read again under the lock, because the
 *        confirmation may have taken minutes. STREAM.INFO of the mirror decides the outcome.
 * Rules: the journal names no cluster, so that plans do not take it for a run that moved streams.
 *        The wait for the link can take hours, so it is between rounds, when a failover gets the lock.
 * See:   setup_create.h; src/actions/steps/mirrors/mirror_start.c for why some mirrors start with one replica
 */
#include "farshore/setup/setup_create.h"

#include <limits.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/actions/job_copier.h"
#include "farshore/actions/link_pace.h"
#include "farshore/actions/lock.h"
#include "farshore/actions/mirror_direct.h"
#include "farshore/actions/mirror_link.h"
#include "farshore/actions/pair_store.h"
#include "farshore/actions/run_copy.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wait.h"
#include "farshore/config/state_folder.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/scaling.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"
#include "farshore/feeds/survey.h"
#include "farshore/setup/setup_query.h"
#include "farshore/setup/setup_tail.h"
#include "setup_pace.h"

#define HEARTBEAT_NS NS_PER_S /* of a mirror's consumer */
#define SUBJECT_MOST_BYTES (SETUP_NAME_BYTES + 64)
#define WORKERS 8 /* most of a mirror's time is the election of its leader */
#define RESERVE_STEP "reserve"
#define ORIGIN_CHANGED "the origin has changed or does not respond; run setup again"

struct step_texts {
    char id[32];
    char subject[SUBJECT_MOST_BYTES];
    struct setup_mirror *mirror;
    bool is_tried;
};

struct mirror_ctx {
    struct setup_pace *pace;
    const struct setup_facts *facts;
    struct setup_mirror *mirror;
    struct api *api, *origin_api; /* in the mirror's account, and in the origin's */
    bool is_link_proven;          /* a mirror of the account has reached the other domain */
    bool is_cut_off;              /* this mirror cannot reach its origin there */
    bool is_link_at_fault;        /* and the origin has not even refused it */
    struct api_right right;
    struct ready_facts reads; /* holds what read_stream() returns */
    struct api_reply reply;   /* to the last change */
    struct strbuf config;     /* to create it with; a queue's copy also names its window */
};

static void set_state(struct setup_mirror *mirror, enum setup_mirror_state state, const char *why)
{
    mirror->state = state;
    text_copy(mirror->why, sizeof(mirror->why), why);
}

/* STREAM.INFO. The result's config is NULL unless the stream responded. */
static struct ready_stream read_in(struct mirror_ctx *ctx, struct api *api, const char *region,
                                   const char *name)
{
    API_REPLY(reply);
    struct ready_stream *row = NULL;
    const struct api_request request = {.region = region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, name)};
    if (api_read(api, &request, &reply, NULL) == ST_OK && reply.outcome == OUTCOME_OK) {
        row = survey_decode_stream(json_span_buf(&reply.body), ctx->mirror->account->key,
                                   &ctx->reads);
    }
    if (row != NULL && ctx->facts->far != NULL) {
        row->region = region;
    }
    return row != NULL ? *row : (struct ready_stream){0};
}

static struct ready_stream read_stream(struct mirror_ctx *ctx, const char *name)
{
    return read_in(ctx, ctx->api, ctx->mirror->region, name);
}

static const char *origin_route(const struct mirror_ctx *ctx)
{
    return ctx->facts->far != NULL ? ctx->facts->far->region : ctx->mirror->region;
}

static bool can_add_replicas(const struct mirror_ctx *ctx)
{
    const struct setup_facts *facts = ctx->facts;
    bool is_in_primary = text_equal(ctx->mirror->region, facts->primary);
    return !scaling_is_ignored(is_in_primary ? facts->primary_version : facts->standby_version,
                               facts->highest_version);
}

/* Is the origin still what was confirmed? */
static bool is_origin_unchanged(struct mirror_ctx *ctx, bool *starts_single, bool *is_empty)
{
    struct ready_stream origin =
        read_in(ctx, ctx->origin_api, origin_route(ctx), ctx->mirror->origin->name);
    TEXT_BUF(config);
    setup_query_consumers(ctx->origin_api, &ctx->reads, &origin);
    bool is_same =
        origin.config != NULL && text_equal(origin.region, ctx->mirror->origin->region) &&
        text_equal(origin.retention, ctx->mirror->origin->retention) &&
        setup_mirror_obstacle(ctx->facts, &origin) == NULL &&
        setup_mirror_config(ctx->facts, &origin, &config, NULL) == ST_OK &&
        setup_complete_config(ctx->mirror, &config) &&
        (ctx->mirror->is_replacement || strcmp(config.text, ctx->mirror->config.text) == 0);
    *starts_single =
        !stream_config_of_text(ctx->mirror->config.text).is_queue_copy &&
        !mirror_direct_fails_alone(json_span_text(origin.config)) &&
        (origin.first_seq > 1 ||
         (ctx->facts->far == NULL &&
          !stream_config_of_text(ctx->mirror->config.text).mirror.is_quiet &&
          mirror_direct_copies_alone(json_span_text(origin.config), (uint64_t)origin.msgs)));
    *is_empty = origin.msgs == 0;
    return is_same;
}

static bool copies_origin(const struct mirror_ctx *ctx, const struct ready_stream *found)
{
    const struct setup_mirror *mirror = ctx->mirror;
    const struct setup_facts *far = ctx->facts->far;
    return mirror->tail_of != NULL
               ? tail_mirror_has_source(json_span_text(found->config), mirror->origin->name)
               : setup_is_mirror_in(found, mirror->origin->name, far != NULL ? far->domain : NULL);
}

/* Poll until the mirror has a leader in its region, and at least these replicas and messages. */
static bool read_back(struct mirror_ctx *ctx, int64_t replicas, int64_t messages)
{
    struct wait wait = wait_begin(WAIT_MIRROR_CREATED);
    for (;;) {
        const struct ready_stream found = read_stream(ctx, ctx->mirror->name);
        /* Without a leader, a replica that has nothing yet may have answered. */
        bool is_there = found.leader != NULL && copies_origin(ctx, &found) &&
                        text_equal(found.region, ctx->mirror->region) &&
                        found.replicas >= replicas && found.msgs >= messages;
        if (is_there || ctx->reply.outcome == OUTCOME_REFUSED || !wait_retry(&wait)) {
            return is_there;
        }
    }
}

/* Set ctx->config, and give a queue's copy its pages. False: the row has failed. */
static bool prepare(struct mirror_ctx *ctx)
{
    struct setup_mirror *mirror = ctx->mirror;
    struct err err = {0};
    strbuf_put(&ctx->config, mirror->config.text);
    (void)job_copier_create_pages(ctx->api, &ctx->right, mirror->region,
                                  json_span_buf(&mirror->config), &err);
    if (err.status != ST_OK || ctx->config.has_failed) {
        set_state(mirror, SETUP_MIRROR_FAILED, err.status != ST_OK ? err.text : "out of memory");
    }
    return mirror->state == SETUP_MIRROR_MISSING;
}

/* A request without a body is a delete. */
static enum fs_status change(struct mirror_ctx *ctx, const char *prefix, const char *body,
                             struct err *err)
{
    const char *subject = JS_SUBJECT(prefix, ctx->mirror->name);
    struct api_request request = {.region = ctx->mirror->region, .subject = subject, .body = body};
    TRY(api_change(ctx->api, &ctx->right, &request, &ctx->reply, err));
    if (body != NULL && ctx->reply.code == JS_ERR_NEEDS_MAX_BYTES) {
        char limit[NUMBER_TEXT_BYTES];
        number_print_u64(limit, stream_config_of_text(ctx->mirror->origin->config).max_bytes);
        TEXT_BUF(limited);
        TRY(edit_object(body, strlen(body), &(struct edit){"max_bytes", limit}, 1, &limited, err));
        request.body = limited.text;
        TRY(api_change(ctx->api, &ctx->right, &request, &ctx->reply, err));
    }
    return ST_OK;
}

static bool is_out_of_storage(const struct api_reply *reply)
{
    return reply->code == JS_ERR_NO_RESOURCES || reply->code == JS_ERR_NO_STORAGE ||
           reply->code == JS_ERR_MAX_BYTES_TOO_LARGE ||
           (reply->code == JS_ERR_NO_PEERS && strstr(reply->text, "insufficient storage") != NULL);
}

/*
 * Across domains the servers accept a mirror whose origin they cannot reach. Returns whether the new
 * mirror is cut off; `why` then has the error that it reports, if any.
 */
static bool is_cut_off(struct mirror_ctx *ctx, char *why, size_t why_bytes)
{
    API_REPLY(reply);
    bool is_silent = false;
    int64_t before_ns = 0;
    const struct api_request request = {.region = ctx->mirror->region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, ctx->mirror->name)};
    for (struct wait wait = wait_begin(WAIT_MIRROR_CONTACT); !wait_is_over(&wait);
         wait_pause(&wait)) {
        bool is_read = api_read(ctx->api, &request, &reply, NULL) == ST_OK;
        const struct stream_info info = stream_info_of(json_span_buf(&reply.body));
        int64_t active_ns = info.mirror.active_ns;
        is_read = is_read && info.config.is_mirror;
        (void)json_get_text(info.mirror.error, "description", why, why_bytes);
        /* Each new consumer is a contact too, so only one a heartbeat later proves that messages arrive. */
        int64_t last_ns = is_read && active_ns >= 0 ? clock_mono_ns() - active_ns : before_ns;
        bool is_heartbeat =
            last_ns - before_ns > HEARTBEAT_NS / 2 && last_ns - before_ns < 3 * HEARTBEAT_NS;
        before_ns = last_ns;
        bool has_contact = is_read && (is_heartbeat || info.state.messages > 0);
        is_silent = is_read && !has_contact;
        if (has_contact) {
            break;
        }
    }
    return is_silent;
}

/* A mirror that is cut off is deleted: it is empty, and the next setup would count it as done. */
static enum fs_status prove_link(struct mirror_ctx *ctx, struct err *err)
{
    struct setup_mirror *mirror = ctx->mirror;
    char why[160] = "";
    if (ctx->facts->far == NULL || ctx->is_link_proven || !is_cut_off(ctx, why, sizeof(why))) {
        return ST_OK;
    }
    /* Without a claim, api_change() refuses this if a message has arrived meanwhile. */
    enum fs_status status = change(ctx, JS_STREAM_DELETE, NULL, err);
    ctx->is_cut_off = true;
    ctx->is_link_at_fault = why[0] == '\0';
    mirror->state = SETUP_MIRROR_FAILED;
    (void)snprintf(mirror->why, sizeof(mirror->why),
                   "the mirror did not reach its origin through $JS.%.64s.API, and %s: %s",
                   ctx->facts->far->domain,
                   status == ST_OK && ctx->reply.outcome == OUTCOME_OK ? "was deleted again"
                                                                       : "could not be deleted",
                   why[0] != '\0'
                       ? why
                       : "the account's leaf node connection must be up, and allow the subjects "
                         "that \"farshore setup link\" prints");
    return status;
}

/* Only a mirror's leader skips to the origin's first sequence. Followers that exist by then fail on
 * the gap (2.15.3), so they are added afterwards. */
static void await_skip(struct mirror_ctx *ctx)
{
    for (struct wait wait = wait_begin(WAIT_MIRROR_SKIP); wait_next(&wait);) {
        if (read_stream(ctx, ctx->mirror->name).last_seq != 0) {
            return;
        }
    }
}

static bool is_interrupted(void)
{
    sigset_t pending;
    return sigpending(&pending) == 0 &&
           (sigismember(&pending, SIGINT) == 1 || sigismember(&pending, SIGTERM) == 1 ||
            sigismember(&pending, SIGHUP) == 1);
}

static bool is_uninterrupted(void *pace, struct json_span)
{
    setup_pace_poll(pace);
    return !is_interrupted();
}

/* After a signal the mirror is deleted, because the next setup would leave it with one replica. */
static enum fs_status await_copy(struct mirror_ctx *ctx, struct err *err)
{
    const struct setup_mirror *mirror = ctx->mirror;
    const struct mirror_direct_wait wait = {.api = ctx->api,
                                            .region = mirror->region,
                                            .mirror = mirror->name,
                                            .origin = mirror->origin->name,
                                            .goes_on = is_uninterrupted,
                                            .context = ctx->pace};
    if (ctx->facts->far != NULL || mirror_direct_await(&wait) != MIRROR_DIRECT_INTERRUPTED) {
        return ST_OK;
    }
    /* api_change() verifies that the mirror is not ahead of its origin. A kill before the delete
     * leaves a working mirror with one replica. */
    ctx->right.drop = (struct drop){DROP_COPY, mirror->origin->name, mirror->region};
    (void)change(ctx, JS_STREAM_DELETE, NULL, NULL);
    return err_set(err, ST_REFUSED, "interrupted while %.255s caught up with one replica",
                   mirror->name);
}

/* Create it with one replica, and add the others once that is safe. The tier for one replica may be
 * missing or full. */
static enum fs_status create_in_two_steps(struct mirror_ctx *ctx, bool is_empty, struct err *err)
{
    const struct strbuf *config = &ctx->config;
    const struct edit edit = {"num_replicas", "1"};
    TEXT_BUF(single);
    TRY(edit_object(config->text, config->length, &edit, 1, &single, err));
    TRY(change(ctx, JS_STREAM_CREATE, single.text, err));
    if (ctx->reply.code == JS_ERR_NO_TIER || ctx->reply.code == JS_ERR_MAX_STREAMS ||
        is_out_of_storage(&ctx->reply)) {
        return change(ctx, JS_STREAM_CREATE, config->text, err);
    }
    if (ctx->reply.outcome == OUTCOME_REFUSED || !read_back(ctx, 1, 0)) {
        return ST_OK;
    }
    TRY(prove_link(ctx, err));
    if (ctx->is_cut_off) {
        return ST_OK;
    }
    if (is_empty) {
        await_skip(ctx);
    } else {
        (void)read_back(ctx, 1, 1); /* the origin may have become empty */
    }
    TRY(await_copy(ctx, err));
    TRY(change(ctx, JS_STREAM_UPDATE, config->text, err));
    return ctx->reply.outcome != OUTCOME_REFUSED
               ? mirror_link_restore(ctx->api, &ctx->right, ctx->mirror->region, ctx->mirror->name,
                                     err)
               : ST_OK;
}

/* Handle a request whose result could not be read back. */
static void set_not_created(const struct mirror_ctx *ctx)
{
    set_state(ctx->mirror,
              ctx->reply.outcome == OUTCOME_REFUSED ? SETUP_MIRROR_FAILED : SETUP_MIRROR_UNKNOWN,
              ctx->reply.outcome == OUTCOME_OK ? "the servers accepted it, but it has no leader yet"
                                               : ctx->reply.text);
}

/* An origin that was deleted in the meantime would leave a mirror that no stream needs. */
static enum fs_status drop_if_orphaned(struct mirror_ctx *ctx, struct err *err)
{
    API_REPLY(reply);
    const struct api_request request = {.region = origin_route(ctx),
                                        .subject =
                                            JS_SUBJECT(JS_STREAM_INFO, ctx->mirror->origin->name)};
    bool is_gone = api_read(ctx->origin_api, &request, &reply, NULL) == ST_OK &&
                   reply.code == JS_ERR_NO_STREAM;
    const struct ready_stream found =
        is_gone ? read_stream(ctx, ctx->mirror->name) : (struct ready_stream){0};
    if (found.leader == NULL || found.msgs != 0) {
        return ST_OK;
    }
    /* A message would now be the only copy, so api_change() checks again that there is none. */
    TRY(change(ctx, JS_STREAM_DELETE, NULL, err));
    if (ctx->reply.outcome == OUTCOME_OK) {
        set_state(ctx->mirror, SETUP_MIRROR_SKIPPED, "deleted");
    }
    return ST_OK;
}

static enum fs_status create_mirror(struct mirror_ctx *ctx, struct err *err)
{
    struct setup_mirror *mirror = ctx->mirror;
    int64_t replicas = (int64_t)stream_config_of(json_span_buf(&mirror->config)).num_replicas;
    bool starts_single = false, is_empty = false;
    if (!is_origin_unchanged(ctx, &starts_single, &is_empty)) {
        set_state(mirror, SETUP_MIRROR_FAILED, ORIGIN_CHANGED);
        return ST_OK;
    }
    if (!prepare(ctx)) {
        return ST_OK;
    }
    TRY(starts_single && replicas > 1 && can_add_replicas(ctx)
            ? create_in_two_steps(ctx, is_empty, err)
            : change(ctx, JS_STREAM_CREATE, ctx->config.text, err));
    if (ctx->is_cut_off) {
        return ST_OK;
    }
    bool is_refused = ctx->reply.outcome == OUTCOME_REFUSED;
    if (read_back(ctx, replicas, 0)) {
        mirror->state = SETUP_MIRROR_CREATED;
        if (!is_refused) {
            TRY(drop_if_orphaned(ctx, err));
        }
        return is_refused || mirror->state != SETUP_MIRROR_CREATED ? ST_OK : prove_link(ctx, err);
    } else if (is_refused && read_back(ctx, 1, 0)) {
        mirror->state = SETUP_MIRROR_FAILED;
        (void)snprintf(
            mirror->why, sizeof(mirror->why),
            "it exists, but with too few replicas; add them with \"nats stream edit\": %.300s",
            ctx->reply.text);
    } else {
        set_not_created(ctx);
    }
    return ST_OK;
}

/* Derive the config again, so that it starts at what the mirror lacks now. False: it has failed. */
static bool renew_tail_config(struct mirror_ctx *ctx)
{
    struct setup_mirror *tail = ctx->mirror;
    const struct ready_stream mirror = read_stream(ctx, tail->tail_of);
    struct ready_stream origin = read_stream(ctx, tail->origin->name);
    struct err err = {0};
    setup_query_consumers(ctx->api, &ctx->reads, &origin);
    strbuf_reset(&tail->config);
    if (mirror.config == NULL) {
        (void)err_set(&err, ST_REFUSED, "the mirror %.255s is missing or does not respond",
                      tail->tail_of);
    } else if (origin.config == NULL || !text_equal(origin.region, tail->region) ||
               !text_equal(origin.retention, tail->origin->retention) ||
               !setup_is_origin(&origin) ||
               tail_mirror_obstacle(json_span_text(origin.config),
                                    json_span_text(origin.consumer_list),
                                    ctx->facts->lowest_version) != NULL) {
        (void)err_set(&err, ST_REFUSED, ORIGIN_CHANGED);
    } else if (setup_tail_config(&origin, mirror.last_seq, tail->max_bytes, &tail->config, &err) ==
                   ST_OK &&
               !setup_complete_config(tail, &tail->config)) {
        (void)err_no_memory(&err);
    }
    if (err.status != ST_OK) {
        set_state(tail, SETUP_MIRROR_FAILED, err.text);
    }
    return err.status == ST_OK;
}

static enum fs_status create_tail(struct mirror_ctx *ctx, struct err *err)
{
    struct setup_mirror *tail = ctx->mirror;
    if (!renew_tail_config(ctx) || !prepare(ctx)) {
        return ST_OK;
    }
    TRY(change(ctx, JS_STREAM_CREATE, ctx->config.text, err));
    if (read_back(ctx, 1, 0)) {
        tail->state = SETUP_MIRROR_CREATED;
    } else if (is_out_of_storage(&ctx->reply)) {
        char refusal[ERR_TEXT_BYTES / 2] = "";
        (void)json_get_text(json_span_buf(&ctx->reply.body), "error.description", refusal,
                            sizeof(refusal));
        tail->state = SETUP_MIRROR_FAILED;
        (void)snprintf(tail->why, sizeof(tail->why),
                       "the servers cannot reserve its size (%s); raise the file storage limit of "
                       "the account or the servers, or lower --tail-mirror-size",
                       refusal);
    } else {
        set_not_created(ctx);
    }
    return ST_OK;
}

/* Each further mirror of the account would wait for the same link. */
static void fail_account(const struct step_texts *texts, size_t count,
                         const struct setup_mirror *failed)
{
    for (size_t i = 0; i < count; i++) {
        struct setup_mirror *mirror = texts[i].mirror;
        if (mirror->account == failed->account && mirror->state == SETUP_MIRROR_MISSING) {
            mirror->state = SETUP_MIRROR_FAILED;
            (void)snprintf(mirror->why, sizeof(mirror->why),
                           "not tried, because the mirror %.255s did not reach its origin",
                           failed->name);
        }
    }
}

/* One hold of the lock. */
struct round {
    const struct setup_creation *creation;
    struct setup_pace *pace;
    struct api_right right;
    int64_t until_ns;         /* monotonic */
    atomic_bool is_link_full; /* a mirror has had to wait for the next round */
};

/* Steps that may run at once: those of one kind, and across domains in one account and region. */
struct batch {
    struct round *round;
    struct step_texts *texts;
    size_t count;
    bool is_link_proven;
    atomic_size_t next;
    atomic_bool has_failed;
    struct err err; /* written by the step that sets has_failed */
};

static enum fs_status create_one(const struct batch *batch, const struct step_texts *step,
                                 struct err *err)
{
    struct setup_mirror *mirror = step->mirror;
    struct api *api = batch->round->creation->api;
    struct mirror_ctx ctx = {.pace = batch->round->pace,
                             .facts = mirror->facts,
                             .mirror = mirror,
                             .api = api_in_account(api, mirror->account->key),
                             .origin_api = api_in_account(api, mirror->origin->account),
                             .is_link_proven = batch->is_link_proven,
                             .right = batch->round->right};
    enum fs_status status = ST_OK;
    ctx.right.step = step->id;
    ready_facts_begin(&ctx.reads, alloc_heap());
    strbuf_init(&ctx.config, alloc_heap());
    if (mirror->state == SETUP_MIRROR_MISSING) {
        status = mirror->tail_of != NULL ? create_tail(&ctx, err) : create_mirror(&ctx, err);
    }
    strbuf_destroy(&ctx.config);
    setup_pace_finish(ctx.pace, mirror);
    if (ctx.is_link_at_fault) {
        fail_account(batch->texts, batch->count, mirror);
    }
    const struct journal_answer outcome = {
        .outcome = mirror->state == SETUP_MIRROR_CREATED   ? OUTCOME_OK
                   : mirror->state == SETUP_MIRROR_UNKNOWN ? OUTCOME_UNKNOWN
                                                           : OUTCOME_REFUSED,
        .code = ctx.reply.code,
        .text = mirror->why};
    if (status == ST_OK) {
        status = journal_outcome(ctx.right.journal, step->id, &outcome, err);
    }
    ready_facts_end(&ctx.reads);
    api_reply_end(&ctx.reply);
    return status;
}

enum fs_status setup_create_mirror(const struct setup_creation *creation,
                                   const struct api_right *right, struct setup_mirror *mirror,
                                   struct err *err)
{
    struct round round = {.creation = creation, .right = *right};
    struct step_texts step = {.mirror = mirror};
    text_copy(step.id, sizeof(step.id), right->step);
    return create_one(&(struct batch){.round = &round, .texts = &step, .count = 1}, &step, err);
}

static bool lacks_mirror(const struct setup_state *state, const struct setup_mirror *tail)
{
    for (size_t i = 0; state->wants_mirrors && i < state->mirrors.count; i++) {
        const struct setup_mirror *row = &state->mirrors.rows[i];
        if (row->origin == tail->origin && row->state == SETUP_MIRROR_MISSING) {
            return true;
        }
    }
    return false;
}

/* False if the step must wait for the next round. */
static bool await_turn(struct round *round, const struct setup_mirror *mirror)
{
    if (mirror->tail_of != NULL) {
        return !lacks_mirror(round->creation->state, mirror);
    }
    int64_t wait_ns = round->is_link_full ? 0 : WAIT_LINK_TURN_LOCKED.limit_ns;
    if (!setup_pace_await(round->pace, mirror, wait_ns)) {
        round->is_link_full = true;
        return false;
    }
    return true;
}

/* Run the next step. NULL if there is none, or none may begin. */
static const struct step_texts *run_next(struct batch *batch)
{
    struct err err = {0};
    size_t at = atomic_fetch_add(&batch->next, 1);
    if (at >= batch->count || atomic_load(&batch->has_failed) ||
        clock_mono_ns() >= batch->round->until_ns) {
        return NULL;
    }
    struct step_texts *step = &batch->texts[at];
    if (step->is_tried || !await_turn(batch->round, step->mirror)) {
        return step;
    }
    step->is_tried = true;
    enum fs_status status =
        is_interrupted() ? err_set(&err, ST_REFUSED, "interrupted") : create_one(batch, step, &err);
    if (status != ST_OK && !atomic_exchange(&batch->has_failed, true)) {
        (void)err_set(&batch->err, status, "%s", err.text);
    }
    return step;
}

static void *run_rest(void *context)
{
    while (run_next(context) != NULL) {
    }
    return NULL;
}

/* The steps run one at a time until one has succeeded, because all would wait for a broken link. */
static void run_batch(struct batch *batch)
{
    pthread_t threads[WORKERS - 1];
    size_t started = 0;
    for (const struct step_texts *step;
         !batch->is_link_proven && (step = run_next(batch)) != NULL;) {
        batch->is_link_proven = step->mirror->state == SETUP_MIRROR_CREATED;
    }
    size_t left = batch->is_link_proven ? batch->count - atomic_load(&batch->next) : 0;
    while (started < WORKERS - 1 && started + 1 < left &&
           thread_start(&threads[started], run_rest, batch, NULL) == ST_OK) {
        started++;
    }
    (void)run_rest(batch);
    while (started > 0) {
        pthread_join(threads[--started], NULL);
    }
}

static bool is_same_batch(const struct setup_mirror *a, const struct setup_mirror *b)
{
    bool has_same_link =
        a->facts->far == NULL || (a->account == b->account && text_equal(a->region, b->region));
    return has_same_link && (a->tail_of == NULL) == (b->tail_of == NULL);
}

static enum fs_status create_all(struct round *round, struct step_texts *texts, size_t count,
                                 struct err *err)
{
    int64_t hold_ns = round->creation->hold_ns;
    round->until_ns = hold_ns > 0 ? clock_mono_ns() + hold_ns : INT64_MAX;
    round->is_link_full = false;
    for (size_t first = 0; first < count;) {
        struct batch batch = {.round = round, .texts = &texts[first]};
        while (first + batch.count < count &&
               is_same_batch(texts[first].mirror, texts[first + batch.count].mirror)) {
            batch.count++;
        }
        run_batch(&batch);
        if (atomic_load(&batch.has_failed)) {
            return err_set(err, batch.err.status, "%s", batch.err.text);
        }
        first += batch.count;
    }
    return ST_OK;
}

/* The rows of one account and region are adjacent, and share a request. */
static enum fs_status reserve_in(const struct setup_creation *creation, struct api_right right,
                                 struct setup_mirrors *reservations, struct err *err)
{
    struct setup_mirror *rows = reservations->rows;
    size_t count = reservations->count;
    AUTO_FREE struct pair_change *changes = calloc(count + 1, sizeof(*changes));
    if (changes == NULL) {
        return err_no_memory(err);
    }
    right.step = RESERVE_STEP;
    for (size_t i = 0, first = 0; i < count; i++) {
        bool has_mirror = rows[i].planned == NULL || rows[i].planned->state == SETUP_MIRROR_CREATED;
        changes[i] =
            (struct pair_change){.subjects = stream_config_of_text(rows[i].origin->config).subjects,
                                 .is_in_memory = text_equal(rows[i].origin->storage, "memory"),
                                 .reservation = has_mirror ? PAIR_RESERVE : PAIR_UNCHANGED};
        if (i + 1 == count || rows[i + 1].account != rows[i].account) {
            pair_store_change(api_in_account(creation->api, rows[i].account->key), &right,
                              rows[i].region, &changes[first], i + 1 - first);
            first = i + 1;
        }
    }
    for (size_t i = 0; i < count; i++) {
        set_state(&rows[i],
                  changes[i].reservation != PAIR_RESERVE ? SETUP_MIRROR_SKIPPED
                  : changes[i].status == ST_OK           ? SETUP_MIRROR_CREATED
                                                         : SETUP_MIRROR_FAILED,
                  changes[i].why);
    }
    return ST_OK;
}

static enum fs_status reserve_all(const struct setup_creation *creation, struct api_right right,
                                  struct err *err)
{
    for (struct setup_state *one = creation->state; one != NULL; one = one->far) {
        TRY(reserve_in(creation, right, &one->reservations, err));
    }
    return journal_outcome(right.journal, RESERVE_STEP,
                           &(struct journal_answer){.outcome = OUTCOME_OK, .text = ""}, err);
}

static bool has_reservations(const struct setup_creation *creation)
{
    const struct setup_state *state = creation->state;
    return state->reservations.count > 0 ||
           (state->far != NULL && state->far->reservations.count > 0);
}

struct lock_options setup_lock_options(const struct setup_creation *creation)
{
    return (struct lock_options){.api = creation->api,
                                 .region = creation->state->facts.lock_region,
                                 .operator_ = creation->head.operator_,
                                 .host = creation->head.host,
                                 .run = creation->head.run,
                                 .permit = creation->permit};
}

/* Give up the lock until the first mirror that is left has its turn. Each step reads its origin again,
 * so one that a run has moved meanwhile gets no mirror. */
static enum fs_status await_round(struct round *round, const struct step_texts *texts,
                                  const struct lock_options *locking, struct err *err)
{
    lock_give(round->right.lock);
    round->right.lock = NULL;
    while (texts->is_tried) {
        texts++;
    }
    while (!setup_pace_await(round->pace, texts->mirror, WAIT_LINK_TURN.pause_ns)) {
        if (is_interrupted()) {
            return err_set(err, ST_REFUSED, "interrupted");
        }
    }
    return lock_take(&round->right.lock, locking, err);
}

static enum fs_status create_in_rounds(struct round *round, struct step_texts *texts, size_t count,
                                       const struct lock_options *locking, struct err *err)
{
    const struct setup_creation *creation = round->creation;
    round->pace = setup_pace_open(creation);
    enum fs_status status = create_all(round, texts, count, err);
    while (status == ST_OK && round->is_link_full && creation->hold_ns == 0) {
        status = await_round(round, texts, locking, err);
        if (status == ST_OK) {
            status = create_all(round, texts, count, err);
        }
    }
    setup_pace_journal(round->pace, round->right.journal, texts[0].id);
    setup_pace_close(round->pace);
    TRY(status);
    return has_reservations(creation) ? reserve_all(creation, round->right, err) : ST_OK;
}

static enum fs_status create_locked(const struct setup_creation *creation, struct journal *journal,
                                    struct step_texts *texts, size_t count, struct err *err)
{
    const struct lock_options locking = setup_lock_options(creation);
    const struct run_copy_options copying = {.api = creation->api,
                                             .permit = creation->permit,
                                             .region = locking.region,
                                             .run = locking.run,
                                             .path = journal_path(journal)};
    struct round round = {.creation = creation,
                          .right = {.permit = creation->permit, .journal = journal}};
    struct run_copy *copy = NULL;
    struct err why = {0};
    char summary[64];
    size_t created = 0;
    enum fs_status status = lock_take(&round.right.lock, &locking, &why);
    if (status == ST_OK) {
        (void)run_copy_begin(&copy, &copying, NULL); /* the local journal file is authoritative */
        status = create_in_rounds(&round, texts, count, &locking, &why);
    }
    for (size_t i = 0; i < count; i++) {
        created += texts[i].mirror->state == SETUP_MIRROR_CREATED ? 1 : 0;
    }
    (void)snprintf(summary, sizeof(summary), "%zu of %zu mirrors created", created, count);
    (void)journal_end(journal, created == count, status == ST_OK ? summary : why.text, NULL, NULL);
    (void)run_copy_end(copy, NULL);
    lock_give(round.right.lock);
    return status == ST_OK ? ST_OK : err_set(err, status, "cannot create mirrors: %s", why.text);
}

/* Append the missing mirrors after the first `count`, and return the new count. */
static size_t add_missing(struct setup_mirrors *mirrors, struct step_texts *texts, size_t count)
{
    for (size_t i = 0; i < mirrors->count; i++) {
        if (mirrors->rows[i].state == SETUP_MIRROR_MISSING) {
            texts[count++].mirror = &mirrors->rows[i];
        }
    }
    return count;
}

/* Those that need no turn on the link keep their order. */
static int smallest_first(const void *left, const void *right)
{
    const struct setup_mirror *a = ((const struct step_texts *)left)->mirror;
    const struct setup_mirror *b = ((const struct step_texts *)right)->mirror;
    int64_t a_bytes = wide_later(a->origin->bytes, LINK_NEGLIGIBLE_BYTES);
    int64_t b_bytes = wide_later(b->origin->bytes, LINK_NEGLIGIBLE_BYTES);
    return a_bytes != b_bytes ? (a_bytes > b_bytes) - (a_bytes < b_bytes) : (a > b) - (a < b);
}

static struct plan_step step_of(struct step_texts *own, size_t index)
{
    const struct setup_mirror *mirror = own->mirror;
    (void)snprintf(own->id, sizeof(own->id), "mirror.%zu", index + 1);
    text_copy(own->subject, sizeof(own->subject), JS_SUBJECT(JS_STREAM_CREATE, mirror->name));
    return (struct plan_step){
        .kind = DO_MIRROR,
        .id = own->id,
        .title = mirror->tail_of != NULL ? "create a tail mirror beside the origin"
                                         : "create a mirror in the other region",
        .account = mirror->account->name,
        .account_key = mirror->account->key,
        .stream = mirror->name,
        .region = mirror->region,
        .subject = own->subject,
        .body = mirror->config.text,
        .expect = mirror->origin->name,
        .expect_region = mirror->far_account != NULL ? mirror->origin->region : NULL,
        .undo = "delete the mirror"};
}

enum fs_status setup_create_mirrors(const struct setup_creation *creation, struct err *err)
{
    struct setup_state *state = creation->state;
    size_t count = 0, most = setup_missing_mirrors(state) + 1 +
                             (state->far != NULL ? setup_missing_mirrors(state->far) : 0);
    char folder[PATH_MAX];
    struct journal *journal = NULL;
    sigset_t stopping, before;
    AUTO_FREE struct plan_step *steps = calloc(most, sizeof(*steps));
    AUTO_FREE struct step_texts *texts = calloc(most, sizeof(*texts));
    if (steps == NULL || texts == NULL) {
        return err_no_memory(err);
    }
    if (!state_folder("runs", folder, sizeof(folder))) {
        return err_set(err, ST_IO, "no directory for the journal: set $HOME or $XDG_STATE_HOME");
    }
    for (struct setup_state *one = state; one != NULL && one->wants_mirrors; one = one->far) {
        count = add_missing(&one->mirrors, texts, count);
    }
    if (state->far == NULL) {
        qsort(texts, count, sizeof(*texts), smallest_first);
    }
    count = state->wants_tails ? add_missing(&state->tails, texts, count) : count;
    for (size_t i = 0; i < count; i++) {
        steps[i] = step_of(&texts[i], i);
    }
    steps[count] = (struct plan_step){.kind = DO_SETUP,
                                      .id = RESERVE_STEP,
                                      .title = "reserve the origins' subjects beside their mirrors",
                                      .region = creation->state->facts.lock_region,
                                      .undo = "remove the subjects from the stream " PAIR_NOTES};
    sigemptyset(&stopping);
    sigaddset(&stopping, SIGINT);
    sigaddset(&stopping, SIGTERM);
    sigaddset(&stopping, SIGHUP);
    pthread_sigmask(SIG_BLOCK, &stopping, &before);
    enum fs_status status = journal_begin(&journal, folder, &creation->head, steps,
                                          count + (has_reservations(creation) ? 1 : 0), err);
    if (status == ST_OK) {
        status = create_locked(creation, journal, texts, count, err);
    }
    journal_close(journal);
    pthread_sigmask(SIG_SETMASK, &before, NULL); /* a pending signal ends the process here */
    return status;
}
