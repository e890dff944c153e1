/*
 * guard_declarations.c - notes on the applications' calls that fail because of a failover.
 *
 * Why:   a failed-over stream ends with its owner's config, so that applications can declare it as
 *        before. Where that is impossible, an application that declares it does not start.
 * Rules: no server knows which calls an application makes, so these findings are notes: they need no
 *        waiver. The consumers' notes are in G25.
 * See:   docs/guide/applications.md "Declaring streams and consumers"; tests/unit/core/guards/names/test_guard_declarations.c
 */
#include <string.h>

#include "core/guards/guard_impl.h"
#include "core/util/versions.h"
#include "farshore/base/array.h"
#include "farshore/core/formats/placement.h"
#include "farshore/core/formats/setting_compare.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/wide.h"

#define BIND "let applications bind to the stream instead of declaring it"

/* ---- configs that cannot be kept ---- */

/* The part of a library's call that follows "Create" or "CreateOrUpdate". */
static const char *call_of(const char *stream)
{
    return stream_is_kv(stream) ? "KeyValue" : stream_is_bucket(stream) ? "ObjectStore" : "Stream";
}

/* A way in which a stream ends with another config than its owner's. */
struct difference {
    const char *kind;
    const char *update; /* what a create-or-update with the owner's config does */
    const char *remedy;
};

static void note_difference(struct guard_ctx *ctx, const struct difference *difference,
                            const char *account, const char *stream, const char *const *cause)
{
    TEXT_BUF_IN(text, ctx->report->alloc);
    strbuf_put_parts(&text, cause);
    FIND_REASON(ctx, difference->kind, account, stream, GUARD_GO, 0, stream, " ", text.text,
                ": an application's Create", call_of(stream),
                " then fails with 10058, and its CreateOrUpdate", call_of(stream), " ",
                difference->update);
    guard_set_note(ctx);
    guard_day(ctx)->remedy = difference->remedy;
    ctx->report->has_failed = ctx->report->has_failed || text.has_failed;
}
#define NOTE_DIFFERENCE(ctx, difference, stream, ...)                                              \
    note_difference((ctx), (difference), (stream)->account, (stream)->origin,                      \
                    TEXT_PARTS(__VA_ARGS__))

/* The replicas of the stream that has the name afterwards. */
static int64_t replicas_of(const struct guard_ctx *ctx, const struct plan_stream *stream,
                           int64_t wanted)
{
    int64_t servers = plan_count_servers(ctx->model, ctx->to);
    return stream->naming.replicas > 0 ? stream->naming.replicas
                                       : wide_clamp(wanted, 1, servers > 0 ? servers : INT64_MAX);
}

static void find_placement(struct guard_ctx *ctx, const struct plan_stream *stream,
                           struct json_span config)
{
    static const struct difference
        cluster = {"placement", "fails or takes the stream offline",
                   "remove placement.cluster from the stream and from the applications that "
                   "declare it, or " BIND},
        tags = {"placement-tags", "fails or takes the stream offline",
                "give the standby's servers the tags that placements name, or " BIND},
        fewer = {"replicas", "fails",
                 "give the standby as many servers as a stream has replicas, or " BIND};
    const char *to = ctx->plan->to;
    int64_t wanted = wide_signed(stream_config_of(config).num_replicas);
    int64_t replicas = replicas_of(ctx, stream, wanted);
    struct ready_number has, had;
    char name[STREAM_NAME_BYTES] = "";
    switch (placement_fit_in(config, to, ctx->facts->room.servers, replicas)) {
    case PLACEMENT_KEPT:
        break;
    case PLACEMENT_OTHER_CLUSTER:
        (void)json_get_text(config, "placement.cluster", name, sizeof(name));
        NOTE_DIFFERENCE(ctx, &cluster, stream, "cannot keep its placement in ", name);
        break;
    case PLACEMENT_LACKS_TAGS:
        NOTE_DIFFERENCE(ctx, &tags, stream,
                        "cannot keep its placement, because too few servers of ", to,
                        " match its tags");
        break;
    case PLACEMENT_TAGS_UNKNOWN:
        NOTE_DIFFERENCE(ctx, &tags, stream, "may not keep its placement, because the tags of the ",
                        "servers of ", to, " are unknown");
        break;
    }
    if (replicas < wanted) {
        NOTE_DIFFERENCE(ctx, &fewer, stream, "gets ", ready_print(&has, replicas), " of its ",
                        ready_print(&had, wanted), " replicas in ", to);
    }
}

static bool exceeds(int64_t amount, struct json_span config, const char *limit)
{
    int64_t most = wide_signed(json_u64(config, limit));
    return most > 0 && amount > most;
}

/* A stream that refuses new messages keeps the old ones, also after its limit was lowered. */
static void find_raised_limits(struct guard_ctx *ctx, const struct plan_stream *stream,
                               struct json_span config)
{
    static const struct difference raised = {
        "raises-limits", "removes the oldest messages",
        "raise the limits of a stream that exceeds them, or remove messages from it"};
    uint32_t at = plan_origin_row(ctx->model, stream);
    const struct stream_row *origin = at != ROW_NONE ? &ctx->model->streams[at] : NULL;
    if (origin == NULL || stream->naming.emptied != EMPTY_NOT_CHOSEN ||
        !json_is_text(config, "discard", "new")) {
        return;
    }
    if (exceeds(origin->msgs, config, "max_msgs") || exceeds(origin->bytes, config, "max_bytes")) {
        NOTE_DIFFERENCE(ctx, &raised, stream, "holds more than its limits allow, so a failover ",
                        "raises them to what it holds");
        guard_day(ctx)->outlook = OUTLOOK_WARNS;
    } else if (exceeds(stream->naming.bytes, config, "max_bytes")) {
        NOTE_DIFFERENCE(ctx, &raised, stream, "may get a higher max_bytes, because its mirror ",
                        "holds more than that");
    }
}

/* A setting of the mirror that no update can change to the owner's; NULL if there is none. */
static const char *find_fixed_setting(struct json_span own, struct json_span mirror)
{
    const struct stream_config wanted = stream_config_of(own);
    if (wanted.is_queue != stream_config_of(mirror).is_queue) {
        return "retention";
    }
    for (struct setting at = setting_first(SETTINGS_OF_STREAM); at.field != NULL;
         setting_next(&at)) {
        unsigned traits = at.rule->traits & (SETTING_FIXED | SETTING_PERMANENT);
        bool is_on = traits != 0 && setting_is_on(json_get(mirror, at.field));
        bool is_wanted = traits != 0 && setting_is_on(json_get(own, at.field));
        if (is_on != is_wanted && (is_on || traits == SETTING_FIXED)) {
            return at.field;
        }
    }
    return wanted.allow_msg_counter ? "allow_msg_counter" : NULL;
}

/* Across domains the mirror itself takes over, if it has its origin's name. */
static void find_mirror_settings(struct guard_ctx *ctx, const struct plan_stream *stream,
                                 struct json_span config)
{
    static const struct difference fixed = {
        "fixed-setting", "fails", "create the mirror again with its origin's settings, or " BIND};
    static const struct difference placed = {"mirror-placement", "may move the stream",
                                             "give the mirror its origin's placement, or " BIND};
    static const struct difference sourced = {"loses-sources", "may copy messages again", BIND};
    const struct plan_naming *naming = &stream->naming;
    uint32_t at = plan_mirror_row(ctx->model, stream);
    const char *mirror = at != ROW_NONE ? ctx->model->streams[at].raw_config : NULL;
    bool is_promoted = !plan_has_steps(stream, STEPS_MIRROR) && naming->emptied == EMPTY_NOT_CHOSEN;
    bool is_in_place = is_promoted && !naming->is_copied;
    const char *setting =
        is_in_place && mirror != NULL ? find_fixed_setting(config, json_span_text(mirror)) : NULL;
    if (setting != NULL) {
        NOTE_DIFFERENCE(ctx, &fixed, stream, "keeps its mirror's ", setting,
                        ", which no update can change");
    }
    struct json_span wanted = json_get(config, "placement");
    struct json_span has = json_get(json_span_text(mirror), "placement");
    if (is_in_place && mirror != NULL && wanted.length > 0 &&
        (has.length != wanted.length || memcmp(has.text, wanted.text, has.length) != 0) &&
        placement_fit_in(config, ctx->plan->to, ctx->facts->room.servers, 1) == PLACEMENT_KEPT) {
        NOTE_DIFFERENCE(ctx, &placed, stream, "keeps its mirror's placement");
    }
    if (is_promoted && json_has(config, "sources")) {
        NOTE_DIFFERENCE(ctx, &sourced, stream, "loses its sources");
    }
}

/* The steps ATTACH and RELINK decide from the messages whether a source needs a start. */
static void find_sources(struct guard_ctx *ctx, const struct plan_stream *stream,
                         struct json_span config)
{
    static const struct difference start = {"source-start", "may copy messages again", BIND};
    const char *const *cause = TEXT_PARTS("may get an opt_start_seq for a source");
    struct json_list sources = json_list(config, "sources");
    if (json_list_object(&sources)) {
        note_difference(ctx, &start, stream->account, stream->origin, cause);
    }
    char name[STREAM_NAME_BYTES];
    for (struct json_list copies = json_list(json_span_text(stream->naming.copies), "reachable");
         json_list_object(&copies);) {
        if (json_is_text(copies.item, "kind", "sourcing") &&
            json_get_text(copies.item, "name", name, sizeof(name))) {
            note_difference(ctx, &start, stream->account, name,
                            TEXT_PARTS("may get an opt_start_seq for its source ", stream->origin));
        }
    }
    /* The interim stream's subjects make the servers refuse a declaration, but not this one. */
    if (plan_has_lent_subject(stream)) {
        FIND_REASON(ctx, "no-subjects", stream->account, stream->origin, GUARD_GO, 0,
                    stream->origin,
                    " has sources and no subjects: the servers accept an application's ",
                    "CreateStream or CreateOrUpdateStream during the copy, which stops the run. ",
                    "Nothing is lost, because ", stream->mirror, " is kept");
        guard_set_note(ctx);
        SET_REMEDY(ctx, "Stop the applications that declare this stream until the run has ended.");
        guard_day(ctx)->remedy =
            "give a stream that only has sources a subject of its own, or " BIND;
    }
}

/* A promotion by restore leaves the name free between the copy's delete and its restore. */
static void note_restore_gap(struct guard_ctx *ctx)
{
    FIND_REASON(ctx, "restore-gap", NULL, NULL, GUARD_GO, 0,
                "before nats-server 2.12, and for counters, an application that declares a stream "
                "during the run can "
                "create it empty, which stops the run. The promoted mirror keeps the messages");
    guard_set_note(ctx);
    SET_REMEDY(ctx, "Stop the applications that declare streams until the run has ended.");
    guard_day(ctx)->remedy = "upgrade to nats-server 2.12, or " BIND;
}

/* Such a copy begins with one replica, and is scaled up with its consumers (step_clone.c). */
static bool scales_consumers(const struct plan_stream *stream)
{
    struct json_list consumers = json_list(json_span_text(stream->record), "consumers");
    return stream->recipe == RECIPE_IN_PLACE && stream->naming.replicas > 1 &&
           json_list_object(&consumers);
}

/* A restore with all replicas is no way out: the same declarations then end 2.12.15's process. */
static void note_scaling(struct guard_ctx *ctx)
{
    uint32_t from = model_find_region(ctx->model, ctx->plan->from);
    if (versions_all_from(ctx->model, from, 2, 14, 0) != TRI_NO) {
        return;
    }
    FIND_REASON(ctx, "scaling", NULL, NULL, GUARD_GO, 0,
                "on nats-server 2.12, a consumer that an application declares during the run can "
                "go back to the first message, or keep only one replica");
    guard_set_note(ctx);
    SET_REMEDY(ctx, "Stop the applications that declare consumers until the run has ended.");
    guard_day(ctx)->remedy = "upgrade to nats-server 2.14, or let applications bind to consumers";
}

static void check_declarations(struct guard_ctx *ctx)
{
    bool has_gap = false, has_scaling = false;
    for (uint32_t i = 0; i < ctx->plan->stream_count; i++) {
        const struct plan_stream *stream = &ctx->plan->streams[i];
        const struct plan_naming *naming = &stream->naming;
        uint32_t at = plan_origin_row(ctx->model, stream);
        struct json_span config = json_get(json_span_text(stream->record), "config");
        if (config.length == 0 && at != ROW_NONE) {
            config = json_span_text(ctx->model->streams[at].raw_config);
        }
        if (!plan_takes_over(stream) || config.length == 0 || !naming->has_name) {
            continue;
        }
        find_placement(ctx, stream, config);
        find_raised_limits(ctx, stream, config);
        find_mirror_settings(ctx, stream, config);
        if (plan_has_steps(stream, STEPS_MIRROR) && naming->emptied == EMPTY_NOT_CHOSEN) {
            find_sources(ctx, stream, config);
            has_gap = has_gap || stream->recipe == RECIPE_RESTORE;
            has_scaling = has_scaling || scales_consumers(stream);
        }
    }
    if (has_gap) {
        note_restore_gap(ctx);
    }
    if (has_scaling) {
        note_scaling(ctx);
    }
}

const struct guard guard_declarations = {
    .id = "G66",
    .title = "Stream declarations",
    .judge = check_declarations,
    .day = {.check = "names", .remedy = BIND},
    .verbs = VERB_LOSES_MESSAGES,
    .remedy = "Let applications bind to these streams, or declare them with the config that `nats "
              "stream info` shows after the run.",
    .go =
        "Every stream that keeps its name ends with its owner's config. Nothing is reported then.",
    .note = "A stream cannot, and the finding names the call that fails. Or an application's "
            "declaration would stop the run, or reset a consumer. See "
            "[Clients](clients.md#declarations-that-fail-after-a-failover).",
};
