/*
 * readiness_inventory.c - how much of a region the survey knows.
 *
 * Why:   servers list only their own streams, so a silent server may hide some.
 * How:   a region is complete when all its known servers listed their streams and the meta group
 *        has no unknown peer. A peer that was down before we started has no known region.
 * Rules: an incomplete region raises UNKNOWN, but the check continues and may still find a STOP.
 */
#include "core/guards/readiness_impl.h"

#include <string.h>

#include "farshore/base/text.h"

static const struct ready_region *find_region(const struct ready_ctx *ctx, const char *name)
{
    for (uint32_t i = 0; name != NULL && i < ctx->facts->region_count; i++) {
        if (strcmp(ctx->facts->regions[i].name, name) == 0) {
            return &ctx->facts->regions[i];
        }
    }
    return NULL;
}

const struct ready_server *ready_find_server(const struct ready_ctx *ctx,
                                             const struct server_view *server)
{
    for (uint32_t i = 0; i < ctx->facts->server_count; i++) {
        const struct ready_server *row = &ctx->facts->servers[i];
        if (text_equal(row->name, server->name) &&
            strategy_shares_names(ctx->strategy, row->region, server->region)) {
            return row;
        }
    }
    return NULL;
}

uint32_t ready_silent_servers(const struct ready_ctx *ctx, const char *region, const char **first)
{
    uint32_t count = 0;
    *first = NULL;
    for (size_t i = 0; i < view_servers(ctx->model); i++) {
        struct server_view server;
        view_server(ctx->model, i, &server);
        bool may_hold = server.has_jetstream || server.state != SERVER_UP;
        if (may_hold && server.name != NULL && text_equal(server.region, region) &&
            ready_find_server(ctx, &server) == NULL) {
            *first = count++ == 0 ? server.name : *first;
        }
    }
    return count;
}

/* True if a configured region has no known server. */
static bool has_region_without_servers(const struct ready_ctx *ctx)
{
    for (size_t i = 0; i < view_regions(ctx->model); i++) {
        struct region_view region;
        view_region(ctx->model, i, &region);
        if (region.is_configured && region.servers == 0) {
            return true;
        }
    }
    return false;
}

static int64_t count_unknown_in_domain(const struct ready_ctx *ctx, const char *region)
{
    const char *silent = NULL;
    int64_t size = 0, known = ready_silent_servers(ctx, region, &silent);
    for (uint32_t i = 0; i < ctx->facts->server_count; i++) {
        const struct ready_server *server = &ctx->facts->servers[i];
        if (server->has_jetstream && text_equal(server->region, region)) {
            size = server->meta_size > size ? server->meta_size : size;
            known++;
        }
    }
    return size > known ? size - known : 0;
}

int64_t ready_unknown_peers(const struct ready_ctx *ctx, const char *region)
{
    struct meta_view meta;
    int64_t known = 0;
    if (ctx->strategy->scope(region) != NULL) {
        return count_unknown_in_domain(ctx, region);
    }
    view_meta(ctx->model, &meta);
    if (has_region_without_servers(ctx)) {
        return 0;
    }
    for (size_t i = 0; i < view_servers(ctx->model); i++) {
        struct server_view server;
        view_server(ctx->model, i, &server);
        /* A silent server is assumed to have JetStream: its own region already counts as
         * incomplete. */
        known += server.has_jetstream || server.state != SERVER_UP ? 1 : 0;
    }
    bool is_short = meta.size.trust != TRUST_UNKNOWN && meta.size.number > known;
    return is_short ? meta.size.number - known : 0;
}

bool ready_has_region(const struct ready_ctx *ctx, const char *region)
{
    const struct ready_region *row = find_region(ctx, region);
    const char *silent;
    return ctx->facts_age_ns >= 0 && row != NULL && row->servers > 0 &&
           row->listed >= row->servers && ready_silent_servers(ctx, region, &silent) == 0 &&
           ready_unknown_peers(ctx, region) == 0 && ctx->facts->silent_streams == 0;
}

bool ready_has_listing(const struct ready_ctx *ctx, const char *region)
{
    const struct ready_region *row = find_region(ctx, region);
    return ctx->facts_age_ns >= 0 && row != NULL && row->servers > 0 && row->listed > 0;
}

bool ready_knows_streams(const struct ready_ctx *ctx)
{
    return ready_has_listing(ctx, ctx->primary) || ready_has_listing(ctx, ctx->standby);
}

/* Did its servers answer, none of them with JetStream? Then there are no streams to know. */
static bool has_no_jetstream(const struct ready_ctx *ctx, const struct ready_region *region)
{
    bool is_there = false;
    for (uint32_t i = 0; i < ctx->facts->server_count; i++) {
        const struct ready_server *server = &ctx->facts->servers[i];
        if (text_equal(server->region, region->name)) {
            if (server->has_jetstream) {
                return false;
            }
            is_there = true;
        }
    }
    return is_there && region->servers == 0;
}

const char *ready_unknown_region(const struct ready_ctx *ctx)
{
    for (uint32_t i = 0; i < ctx->facts->region_count; i++) {
        const struct ready_region *region = &ctx->facts->regions[i];
        bool is_hub = ctx->strategy->scope(region->name) != NULL && region->domain == NULL;
        if (!is_hub && !ready_has_region(ctx, region->name) && !has_no_jetstream(ctx, region)) {
            return region->name;
        }
    }
    return NULL;
}

static void report_incomplete(struct ready_ctx *ctx, const struct ready_region *row)
{
    struct ready_number listed;
    struct ready_number servers;
    const char *silent;
    uint32_t count = ready_silent_servers(ctx, row->name, &silent);
    int64_t unknown_peers = ready_unknown_peers(ctx, row->name);
    ready_raise(ctx, READY_UNKNOWN);
    if (ctx->facts->silent_streams > 0) {
        EVIDENCE(ctx, ready_print(&listed, ctx->facts->silent_streams),
                 ctx->facts->silent_streams == 1 ? " stream" : " streams",
                 " did not respond, and may be in ", row->name, "; ");
        return;
    }
    if (count == 0 && row->listed >= row->servers) {
        EVIDENCE(ctx, ready_print(&listed, unknown_peers),
                 unknown_peers == 1
                     ? " peer of the meta group did not respond: it may have streams of "
                     : " peers of the meta group did not respond: they may have streams of ",
                 row->name, "; ");
        return;
    }
    EVIDENCE(ctx, "only ", ready_print(&listed, row->listed), " of ",
             ready_print(&servers, row->servers + count), " servers of ", row->name,
             " listed their streams", silent != NULL ? "; no response from " : "",
             silent != NULL ? silent : "", count > 1 ? " and others" : "", "; ");
}

bool ready_need_region(struct ready_ctx *ctx, const char *region)
{
    const struct ready_region *row = find_region(ctx, region);
    if (region == NULL) {
        EVIDENCE(ctx, "the configuration names no primary or no standby");
        REMEDY(ctx, "give each region its role in the configuration");
    } else if (!ready_has_listing(ctx, region)) {
        EVIDENCE(ctx, "no server of ", region, " listed its streams");
    } else {
        ready_note_age(ctx, ctx->facts_age_ns);
        if (!ready_has_region(ctx, region)) {
            report_incomplete(ctx, row);
        }
        return true;
    }
    ready_raise(ctx, READY_UNKNOWN);
    return false;
}
