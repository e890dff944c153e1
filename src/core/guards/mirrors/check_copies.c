/*
 * check_copies.c - do mirrors and tail mirrors have their origins' limits, and only their messages?
 *
 * How:   the origin's first sample is compared with the mirror's second, which gives a lower bound
 *        that neither lag nor limits raise. `plan repair` finds the exact messages.
 * See:   core/formats/copy_compare.h; tests/unit/core/guards/mirrors/test_check_copies.c
 */
#include "core/guards/readiness_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/formats/permission.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/saved_holes.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/formats/tail_mirror.h"

#define REPAIR                                                                                     \
    "run `farshore plan repair`, which prints the command that repairs them, so that a failover "  \
    "loses or revives no message; list a mirror that is meant to keep more under "                 \
    "copies.archives"
#define ALLOW_ERASING                                                                              \
    "run `farshore setup logins --yes`, which lets the observer erase from today's mirrors"

/* The reports of a stream's leader. */
struct samples {
    const struct ready_replica *first, *last; /* the same row without a second sample */
    struct json_span config;
};

static bool find_samples(const struct ready_ctx *ctx, const struct ready_stream *stream,
                         struct samples *out)
{
    uint32_t count = 0;
    const struct ready_replica *rows =
        stream != NULL ? ready_find_replicas(ctx->facts, stream, &count) : NULL;
    *out = (struct samples){0};
    for (uint32_t i = 0; i < count; i++) {
        out->first = rows[i].config != NULL ? &rows[i] : out->first;
        out->last = rows[i].is_leader && rows[i].is_second ? &rows[i] : out->last;
    }
    out->last = out->last != NULL ? out->last : out->first;
    out->config = json_span_text(out->first != NULL ? out->first->config : NULL);
    return out->first != NULL;
}

static bool is_archive(const struct ready_ctx *ctx, const struct ready_stream *mirror)
{
    return priority_lists(ctx->model, &ctx->facts->archives,
                          ready_account_name(ctx, mirror->account), mirror->name);
}

static void put_excess(const char *subject, uint64_t excess, const char *origin,
                       struct strbuf *text)
{
    struct ready_number count;
    if (excess > 0) {
        STRBUF_PUT(text, text->length > 0 ? "; " : "", subject, " still has at least ",
                   ready_print(&count, (int64_t)excess), excess == 1 ? " message" : " messages",
                   " that ", origin, " has removed");
    }
}

/* A tail mirror numbers its messages itself, so only one that has more than its origin shows it. */
static void put_tail(const struct ready_ctx *ctx, const struct samples *origin, bool has_excess,
                     struct strbuf *text)
{
    const struct ready_replica *row = origin->first;
    char name[STREAM_NAME_BYTES];
    struct samples tail;
    if (!tail_mirror_name(row->stream, name) ||
        !find_samples(ctx, ready_find_stream_in(ctx->facts, row->scope, row->account, name),
                      &tail) ||
        !tail_mirror_has_source(tail.config, row->stream)) {
        return;
    }
    uint64_t held = tail.first->state.msgs, kept = origin->last->state.msgs;
    if (origin->last->is_second && !copy_drops_messages(origin->config) && held > kept) {
        put_excess(name, held - kept, row->stream, text);
    } else if (has_excess && held > 0) {
        STRBUF_PUT(text, ", and so may ", name);
    }
}

static uint64_t count_gaps(const struct ready_replica *row)
{
    const struct copy_state *state = &row->state;
    uint64_t span = state->last_seq - state->first_seq + 1;
    return state->msgs > 0 && span > state->msgs ? span - state->msgs : 0;
}

/* A busy stream's limits hide a few deletes from its count, but they leave no gap in its middle. */
static uint64_t count_deleted(const struct samples *origin, const struct samples *mirror)
{
    uint64_t made = count_gaps(origin->first), copied = count_gaps(mirror->first);
    made = count_gaps(origin->last) < made ? count_gaps(origin->last) : made;
    copied = count_gaps(mirror->last) > copied ? count_gaps(mirror->last) : copied;
    bool is_covered = mirror->first->state.first_seq <= origin->last->state.first_seq &&
                      mirror->last->state.last_seq >= origin->first->state.last_seq;
    return is_covered && !copy_drops_inside(origin->config) && made > copied ? made - copied : 0;
}

/* Each overwritten object is a purge, so the mirror of an object store in use never matches by counts. */
static bool is_pruned_by_failover(const struct ready_ctx *ctx, const struct samples *origin)
{
    const char *name = origin->first->stream;
    return ctx->strategy != &strategy_names_not_kept && stream_is_bucket(name) &&
           !stream_is_kv(name) && origin->last->state.msgs > 0;
}

/* MQTT deletes a record whenever a clean session ends, or a retained message is cleared. The record
 * that stays in the mirror says so itself, but before nats-server 2.12 only that of a session. */
static bool keeps_only_void_records(const struct ready_ctx *ctx, const char *stream)
{
    return text_equal(stream, MQTT_SESSIONS) ||
           (text_equal(stream, MQTT_RETAINED) && !ready_is_before(ctx, 2, 12));
}

/* The observer samples such a mirror's surplus (core/plan/names/plan_holes.h). */
static bool is_erased_by_failover(const struct ready_ctx *ctx, const struct samples *origin,
                                  const struct samples *mirror)
{
    return strategy_erases_origins(ctx->strategy) && auto_mark_is_set(mirror->config) &&
           (!json_is_true(mirror->config, "deny_delete") ||
            holes_go_by_subject(origin->first->stream, origin->config));
}

static void compare(struct ready_ctx *ctx, const struct samples *origin,
                    const struct samples *mirror, const char *name)
{
    const char *sound = "has its origin's limits, and by counts no removed message";
    TEXT_BUF_IN(text, ctx->report->alloc);
    bool keeps_more = copy_compare_settings(origin->config, mirror->config, NULL, &text);
    uint64_t excess = copy_count_excess(origin->config, &origin->first->state, &mirror->last->state,
                                        mirror->last->is_second);
    uint64_t deleted = count_deleted(origin, mirror);
    excess = deleted > excess ? deleted : excess;
    if (text.length == 0 && is_pruned_by_failover(ctx, origin)) {
        ITEM(ctx, READY_GO, name,
             "has its origin's limits; it keeps the chunks of replaced or deleted objects until a "
             "repair or a failover purges them");
        return;
    }
    if (text.length == 0 && keeps_only_void_records(ctx, origin->first->stream)) {
        ITEM(ctx, READY_GO, name,
             "has its origin's limits; it keeps the records of clean sessions and cleared "
             "messages, which the servers ignore, until a repair");
        return;
    }
    if (text.length > 0) {
        ready_add_effect(ctx, "other-settings", -1);
    }
    if (excess > 0) {
        ready_add_effect(ctx, "keeps-removed", (int64_t)excess);
    }
    if (excess > 0 && text.length == 0 && is_erased_by_failover(ctx, origin, mirror)) {
        sound = "has its origin's limits; a failover erases the removed messages that it keeps";
        excess = 0;
    }
    put_excess("the mirror", excess, origin->first->stream, &text);
    strbuf_put(&text, excess > 0 && keeps_more ? ", perhaps by its limits" : "");
    put_tail(ctx, origin, excess > 0, &text);
    ITEM(ctx, text.length > 0 ? READY_WARN : READY_GO, name, text.length > 0 ? text.text : sound);
    ready_add_remedy_once(ctx, text.length > 0 ? REPAIR : NULL);
    ctx->report->has_failed = ctx->report->has_failed || text.has_failed;
}

static bool may_be_of_predecessor(const struct samples *origin, const struct samples *mirror)
{
    const struct copy_state *state = &origin->first->state;
    return copy_is_of_predecessor(state, &mirror->first->state) &&
           !copy_has_restored_end(state, &mirror->first->state) &&
           !copy_is_compared(copy_read_compared(mirror->config), state->created_ns);
}

/* With copies.auto_mirror the observer has the operator's logins, and uses those. */
static bool is_denied(const struct ready_ctx *ctx, const struct ready_stream *mirror,
                      const char *subject)
{
    for (uint32_t i = 0; !ctx->facts->has_auto_mirror && i < ctx->facts->login_count; i++) {
        const struct ready_login *login = &ctx->facts->logins[i];
        if (login->kind == READY_LOGIN_OBSERVE && login->publish != NULL &&
            text_equal(login->account, mirror->account) &&
            text_equal(login->region, mirror->region)) {
            return !permission_allows(json_span_text(login->publish), subject);
        }
    }
    return false;
}

static bool is_erasing_denied(const struct ready_ctx *ctx, const struct ready_stream *mirror)
{
    return is_denied(ctx, mirror, JS_SUBJECT(JS_STREAM_PURGE, mirror->name)) ||
           is_denied(ctx, mirror, JS_SUBJECT(JS_MSG_DELETE, mirror->name));
}

/* The copy of an idle queue is CAUGHT UP all the same. */
static void judge_feeding(struct ready_ctx *ctx, const struct ready_stream *copy, const char *name)
{
    static const struct ready_cause denied = {
        .consequence = "If {primary} fails, the queues lose their new jobs, because the observer "
                       "may not feed {mirrors}.",
        .fix = "run `farshore setup logins --yes`"};
    if (!is_denied(ctx, copy, JS_SUBJECT(JS_MSG_GET, copy->origin)) &&
        !is_denied(ctx, copy, JS_SUBJECT(JS_STREAM_PURGE, copy->name)) &&
        !is_denied(ctx, copy, JS_SUBJECT(JS_MSG_GET PAGES_PREFIX, copy->name)) &&
        !is_denied(ctx, copy, JS_SUBJECT(PAGES_SUBJECT, copy->name, "1", "0"))) {
        ITEM(ctx, READY_GO, name, "is the copy of a queue, so it is not compared");
        return;
    }
    const struct ready_cause usual = ctx->cause;
    ctx->cause = denied;
    ITEM(ctx, READY_STOP, name, "the observe login may not read ", copy->origin,
         ", or write its copy");
    ready_add_remedy_once(ctx, denied.fix);
    ctx->cause = usual;
}

static void warn_of_denial(struct ready_ctx *ctx, const char *name)
{
    const struct ready_cause usual = ctx->cause;
    ctx->cause = (struct ready_cause){
        .consequence = "The observer may not erase from {mirrors}, so what the applications remove "
                       "stays there, and can fill the account.",
        .fix = ALLOW_ERASING};
    ITEM(ctx, READY_WARN, name, "the observe login may not purge it, or delete its messages");
    ready_add_remedy_once(ctx, ALLOW_ERASING);
    ctx->cause = usual;
}

/* The check `complete` may name the same stream, so both have one remedy. */
static void warn_of_break(struct ready_ctx *ctx, const char *name, const char *origin,
                          enum fate_reason reason)
{
    ctx->cause.fix = fate_remedy(reason);
    ITEM(ctx, READY_WARN, name, origin,
         " was recreated or has lost messages, so a repair leaves the mirror alone unless their "
         "messages agree");
    ready_add_remedy_once(ctx, fate_remedy(reason));
}

static void judge_copy(struct ready_ctx *ctx, const struct ready_stream *stream)
{
    char name[READY_NAME_BYTES];
    struct samples origin, mirror;
    ready_name_item(ctx, name, stream->account, stream->name);
    if (stream->is_queue_copy) {
        judge_feeding(ctx, stream, name);
    } else if (is_archive(ctx, stream)) {
        ITEM(ctx, READY_GO, name, "is listed under copies.archives");
    } else if ((stream->external != NULL &&
                ready_region_of_api(ctx->facts, stream->external) == NULL) ||
               stream->is_filtered) {
        ITEM(ctx, READY_GO, name, "is filtered or external, so it is not compared");
    } else if (!find_samples(ctx, ready_origin_of(ctx, stream), &origin) ||
               !find_samples(ctx, stream, &mirror)) {
        ITEM(ctx, READY_UNKNOWN, name, "its leader or that of ", stream->origin, " did not report");
    } else if (auto_mark_is_set(mirror.config) && is_erasing_denied(ctx, stream)) {
        warn_of_denial(ctx, name);
    } else if (!copy_is_comparable(origin.config, mirror.config)) {
        ITEM(ctx, READY_GO, name, "is the copy of a queue, so it is not compared");
    } else if (may_be_of_predecessor(&origin, &mirror) ||
               (origin.last->is_second &&
                mirror.first->state.last_seq > origin.last->state.last_seq)) {
        warn_of_break(ctx, name, stream->origin,
                      may_be_of_predecessor(&origin, &mirror) ? FATE_RECREATED : FATE_ROLLED_BACK);
    } else {
        compare(ctx, &origin, &mirror, name);
    }
}

static void check_copies(struct ready_ctx *ctx)
{
    if (!ready_each_mirror(ctx, judge_copy)) {
        return;
    }
    ready_report_counts(ctx, "mirrors follow their origins' limits, purges and deletes");
}

static bool has_samples(const struct ready_ctx *ctx)
{
    return ctx->facts->replicas.count > 0;
}

const struct ready_check_def ready_check_copies = {
    .id = "copies",
    .title = "copies follow their origins",
    .consequence =
        "If {primary} fails, {mirrors} may bring back deleted messages, or lack messages "
        "under a lower limit than the origin's.",
    .unknown = COULD_NOT_CHECK("whether the mirrors follow their origins' limits and deletes"),
    .applies = has_samples,
    .run = check_copies,
};
