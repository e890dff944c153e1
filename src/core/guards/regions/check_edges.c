/*
 * check_edges.c - the check `edges`: what a run cannot do for the leaf nodes that are no region.
 *
 * Rules: it warns only of what the operator can fix. farshore cannot read an edge's configuration,
 *        so the check is never more than NOT CHECKED. What every failover does to edges is a note.
 *        It takes the copies that would repeat messages from the guard G35 (guard_sourcing.c).
 * See:   docs/variants/other-topologies.md "Edges"; tests/unit/core/guards/regions/test_readiness_edges.c
 */
#include <string.h>

#include "core/guards/readiness_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/views/view_edges.h"
#include "farshore/core/views/view_sourcing.h"

#define PREFIX_BYTES 300

#define NOTE(ctx, name, ...) put_note((ctx), (name), TEXT_PARTS(__VA_ARGS__))

static void put_note(struct ready_ctx *ctx, const char *name, const char *const *parts)
{
    uint32_t before = ctx->check->item_count;
    ready_put_item(ctx, READY_GO, name, parts);
    if (ctx->check->item_count > before) {
        ctx->check->items[before].is_note = true;
    }
}

static bool has_edges(const struct ready_ctx *ctx)
{
    struct edges_view view;
    for (size_t at = 0; view_edges_next(ctx->model, &at, &view);) {
        if (view.stream == NULL) {
            return ctx->primary != NULL && ctx->standby != NULL;
        }
    }
    return false;
}

/* ---- can they connect? ---- */

static void judge_listeners(struct ready_ctx *ctx)
{
    uint32_t open = 0, closed = 0;
    for (uint32_t i = 0; i < ctx->facts->server_count; i++) {
        const struct ready_server *server = &ctx->facts->servers[i];
        if (server->has_varz && text_equal(server->region, ctx->standby)) {
            open += server->accepts_leaf_nodes ? 1 : 0;
            closed += server->accepts_leaf_nodes ? 0 : 1;
        }
    }
    if (open == 0 && closed == 0) {
        ITEM(ctx, READY_UNKNOWN, ctx->standby,
             "no server has reported whether it accepts leaf nodes");
    } else if (open == 0) {
        ctx->cause.consequence = "If {primary} fails, no edge can connect to {standby}.";
        ITEM(ctx, READY_WARN, ctx->standby,
             "no server accepts leaf nodes, so the edges stay cut off after a failover");
        ready_add_remedy_once(ctx, "add `leafnodes { listen: ... }` to the standby's servers, and "
                                   "their URLs to each edge");
    }
}

/* ---- does the standby answer for their JetStream domain? ---- */

/* Do the mappings accept a consumer's creation under "$JS.DOMAIN.API"? */
static bool has_prefix(const char *mappings, const char *prefix)
{
    static const char *const endings[] = {".>", ".CONSUMER.>"};
    for (size_t i = 0; i < 2; i++) {
        char subject[PREFIX_BYTES + 16];
        text_copy(subject, PREFIX_BYTES, prefix);
        text_copy(subject + strlen(subject), sizeof(subject) - strlen(subject), endings[i]);
        if (json_member(json_span_text(mappings), subject).length > 0) {
            return true;
        }
    }
    return false;
}

struct prefix_search {
    const char *primary, *standby; /* their mappings */
    char found[PREFIX_BYTES];
};

static void try_mapping(struct json_reader *in, void *target)
{
    struct prefix_search *search = target;
    char subject[PREFIX_BYTES] = "";
    (void)json_token_text(in, subject, sizeof(subject));
    bool is_of_jetstream = js_subject_after(subject, JS_PREFIX) != NULL;
    char *end = is_of_jetstream ? strchr(subject + strlen(JS_PREFIX), '.') : NULL;
    if (end != NULL && strncmp(end, ".API.", strlen(".API.")) == 0) {
        end[strlen(".API")] = '\0';
        if (has_prefix(search->primary, subject) && has_prefix(search->standby, subject)) {
            text_copy(search->found, sizeof(search->found), subject);
        }
    }
}

static const char *find_mappings(const struct ready_ctx *ctx, const char *region, const char *key)
{
    for (uint32_t i = 0; i < ctx->facts->leaf.mapping_count; i++) {
        const struct ready_mappings *row = &ctx->facts->leaf.mappings[i];
        if (text_equal(row->region, region) && text_equal(row->account, key)) {
            return row->json;
        }
    }
    return NULL;
}

/* An account whose streams edges copy, or with !is_copied may copy. */
static void judge_prefix(struct ready_ctx *ctx, const char *key, bool is_copied)
{
    static const struct json_field each[] = {{JSON_AS_CALL(try_mapping)}};
    const char *name = ready_account_name(ctx, key);
    struct prefix_search search = {find_mappings(ctx, ctx->primary, key),
                                   find_mappings(ctx, ctx->standby, key), ""};
    if (search.primary == NULL) {
        return; /* none of its streams is failed over */
    }
    (void)json_decode(json_span_text(search.primary), each, &search);
    ctx->item_account = key;
    if (search.standby == NULL) {
        ITEM(ctx, READY_UNKNOWN, name, ctx->standby,
             " has not reported the account, so its edges may be unable to connect there");
    } else if (search.found[0] != '\0') {
        NOTE(ctx, name, "both regions answer for ", search.found,
             "; a copy on an edge resumes only if its `external.api` is that prefix");
    } else if (!is_copied) {
        NOTE(ctx, name,
             "a copy on an edge does not resume after a failover, unless both regions map its API "
             "prefix to $JS.API");
    } else {
        ITEM(ctx, READY_WARN, name, "the copies on its edges name the JetStream domain of ",
             ctx->primary, ", for which ", ctx->standby,
             " does not answer, so they do not resume after a failover");
        ready_add_remedy_once(
            ctx, "map `$JS.hub.API.>` to `$JS.API.>` in the account in both regions, with a name "
                 "that is no region's domain, and give the edges' copies that API prefix");
    }
}

/* ---- their copies ---- */

struct copied {
    uint32_t streams;
    bool are_unlisted;
};

static void judge_copy(struct ready_ctx *ctx, const struct edges_view *copy)
{
    char name[READY_NAME_BYTES];
    const struct ready_stream *origin =
        ready_find_stream_in(ctx->facts, copy->region, copy->account_key, copy->stream);
    const struct ready_stream *mirror = origin != NULL ? ready_any_mirror(ctx, origin) : NULL;
    if (mirror == NULL || !ready_is_origin(ctx, origin)) {
        return; /* the check `coverage` has a stream without a mirror */
    }
    if (!ready_keeps_name(ctx, origin, mirror)) {
        ITEM(ctx, READY_WARN, ready_name_item(ctx, name, copy->account_key, copy->stream),
             "a failover renames the stream to ", mirror->name,
             ", so its copies on edges do not resume");
        ready_add_remedy_once(ctx, "keep the streams' names; see the check `names`");
    }
}

/* Judge the copies of the account's streams in the primary, and add them up. */
static void judge_account(struct ready_ctx *ctx, const char *account, const char *key,
                          struct copied *all)
{
    struct edges_view view;
    uint32_t before = all->streams;
    bool are_unlisted = view_edges_unlisted(ctx->model, ctx->primary, account) > 0;
    for (size_t at = 0; view_edges_next(ctx->model, &at, &view);) {
        if (view.stream != NULL && text_equal(view.account_key, key) &&
            text_equal(view.region, ctx->primary)) {
            all->streams++;
            judge_copy(ctx, &view);
        }
    }
    all->are_unlisted = all->are_unlisted || are_unlisted;
    if ((all->streams > before || are_unlisted) && strategy_is_across_domains(ctx->strategy)) {
        judge_prefix(ctx, key, all->streams > before);
    }
}

/* Is this the first row of its account? */
static bool is_first_of_account(const struct ready_ctx *ctx, const struct edges_view *row,
                                size_t end)
{
    struct edges_view view;
    size_t at = 0;
    while (view_edges_next(ctx->model, &at, &view) &&
           !text_equal(view.account_key, row->account_key)) {
    }
    return at == end;
}

static void judge_sourcing(struct ready_ctx *ctx)
{
    char name[READY_NAME_BYTES];
    const char *last = NULL;
    for (size_t i = 0; i < view_sources(ctx->model); i++) {
        struct source_view source;
        view_source(ctx->model, i, &source);
        if (js_subject_after(source.external, JS_PREFIX) != NULL &&
            ready_region_of_api(ctx->facts, source.external) == NULL &&
            source.origin_region == NULL && text_equal(source.region, ctx->primary) &&
            !text_equal(source.stream, last)) {
            last = source.stream;
            NOTE(ctx,
                 ready_name_item(ctx, name, ready_account_key(ctx, source.account), source.stream),
                 "it sources ", source.origin, " from ", source.external,
                 ", which pauses until that edge has connected to ", ctx->standby,
                 "; the edge's stream must retain its messages for the length of an outage");
        }
    }
}

static void check_edges(struct ready_ctx *ctx)
{
    struct edges_view view;
    struct copied copied = {0};
    struct ready_number number;
    judge_listeners(ctx);
    for (size_t at = 0; view_edges_next(ctx->model, &at, &view);) {
        if (is_first_of_account(ctx, &view, at)) {
            judge_account(ctx, view.account, view.account_key, &copied);
        }
    }
    judge_sourcing(ctx);
    NOTE(ctx, "URLs",
         "farshore cannot see an edge's remotes: each needs the URLs of both regions or a name "
         "that is flipped, and a login that ",
         ctx->standby, " accepts");
    if (copied.streams > 0 || copied.are_unlisted) {
        NOTE(ctx, "back-off",
             "a copy on an edge resumes up to 2.5 minutes after a run, or at once if the edge is "
             "restarted");
    }
    EVIDENCE(ctx, "edges are connected");
    if (copied.are_unlisted) {
        EVIDENCE(ctx, ", and may copy any stream of their accounts: copies are listed only from "
                      "nats-server 2.12.2 on, and for up to 200 edges");
    } else {
        EVIDENCE(ctx, ", and copy ", ready_print(&number, copied.streams),
                 copied.streams == 1 ? " stream" : " streams", " of ", ctx->primary);
    }
    EVIDENCE(ctx, "; their URLs and logins cannot be checked");
    ctx->check->is_unchecked = true;
}

const struct ready_check_def ready_check_edges = {
    .id = "edges",
    .title = "edge leaf nodes can follow a failover",
    .consequence = "If {primary} fails, the mirrors and sources on edges will stop for good.",
    .unknown = COULD_NOT_CHECK("whether edges can connect to {standby}"),
    .applies = has_edges,
    .run = check_edges,
};
