/*
 * view_return.c - the return of a failed-over region: what its servers need, and what they report.
 *
 * How:   moved.c counts each server's streams, and this file decides whether that is safe.
 * Rules: a server counts as fenced only after it has listed its streams, and none has its old
 *        subjects.
 * See:   include/farshore/core/views/view_return.h; tests/unit/core/advice/test_return.c
 */
#include "farshore/core/views/view_return.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/health/recovery/moved.h"
#include "core/util/line.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_run.h"
#include "farshore/core/views/view_topology.h"

#define STUCK_NS (20 * NS_PER_S) /* time for a server in the meta group to apply the fence */

static const char *const moment_words[] = {
    [RETURN_AS_ALWAYS] = "AS ALWAYS", [RETURN_READY] = "READY", [RETURN_UNDER_WAY] = "UNDER WAY",
    [RETURN_LATE] = "TOO LATE",       [RETURN_SHOWN] = "SHOWN", [RETURN_UNKNOWN] = "UNKNOWN",
};
const struct name_table names_return_moment = {.words = moment_words,
                                               .count = ARRAY_COUNT(moment_words)};

static enum tri has_gateway(const struct server_row *row)
{
    for (uint32_t i = 0; i < row->gateway_count; i++) {
        if (row->gateways[i].is_up) {
            return TRI_YES;
        }
    }
    return row->gateways_mono_ns == NEVER ? TRI_UNKNOWN : TRI_NO;
}

bool view_has_gates(const struct model *model, size_t region)
{
    return moved_has_gates(model, region);
}

bool view_return_server(const struct model *model, size_t region, size_t *at,
                        struct return_server_view *out)
{
    for (; *at < view_servers(model); (*at)++) {
        uint32_t server = model->server_order[*at];
        const struct server_row *row = &model->servers[server];
        struct moved_server_view moved;
        if (row->region != region || !row->has_jetstream) {
            continue;
        }
        view_moved_server(model, *at, &moved);
        bool is_alive = row->state == SERVER_UP;
        bool is_reported = is_alive && moved.age_ns >= 0;
        enum tri is_current = is_alive ? judge_is_current(model, server) : TRI_UNKNOWN;
        uint32_t open = moved.split + moved.stale;
        bool is_old = model_age(model, row->since.mono_ns) > STUCK_NS;
        *out = (struct return_server_view){.name = row->name,
                                           .version = row->version,
                                           .is_alive = is_alive,
                                           .has_gate = row->has_gate,
                                           .has_gateway = is_alive ? has_gateway(row) : TRI_UNKNOWN,
                                           .is_current = is_current,
                                           .is_reported = is_reported,
                                           .fenced = is_reported ? moved.fenced : 0,
                                           .open = is_reported ? open : 0,
                                           .is_stuck = is_reported && open > 0 &&
                                                       is_current == TRI_YES && is_old};
        (*at)++;
        return true;
    }
    return false;
}

/* From the cached config; 0 unknown. */
static uint32_t replicas_of(const struct stream_row *row)
{
    int64_t count = row->replicas;
    if (count == 0) {
        (void)json_get_i64(json_span_text(row->raw_config), "num_replicas", &count);
    }
    return count > 0 && count < UINT8_MAX ? (uint32_t)count : 0;
}

/* The stream that replaced this one; ROW_NONE unknown. An observer reports it up to 30 s late.
 * Until then, match by subject, since two streams of an account cannot share one. */
static uint32_t successor_of(const struct model *model, const struct stream_row *row)
{
    if (row->successor != NULL) {
        return model_find_successor(model, row);
    }
    for (uint32_t i = 0; row->subject != NULL && i < model->stream_count; i++) {
        const struct stream_row *other = &model->streams[i];
        if (other->stream != NULL && other->region != row->region && other->mirror == ROW_NONE &&
            other->gone_mono_ns == NEVER && text_equal(other->subject, row->subject) &&
            text_equal(other->account, row->account)) {
            return i;
        }
    }
    return ROW_NONE;
}

static bool has_moved(const struct model *model, const struct stream_row *row, uint32_t home)
{
    bool may_have =
        row->mirror == ROW_NONE && row->first_mirror == ROW_NONE && !judge_answers(model, home);
    return stream_is_failed_over(row) ||
           (may_have && row->successor == NULL && successor_of(model, row) != ROW_NONE);
}

bool view_return_stream(const struct model *model, size_t region, size_t *at,
                        struct return_stream *out)
{
    while (*at < model->stream_count) {
        const struct stream_row *row = &model->streams[(*at)++];
        if (row->stream == NULL || row->gone_mono_ns != NEVER) {
            continue;
        }
        uint32_t home = stream_home(model, row);
        bool is_deleted = moved_former_region(model, row) == region;
        if (is_deleted || (home == region && has_moved(model, row, home))) {
            bool is_misplaced = is_deleted && row->region != region && row->raw_config != NULL &&
                                json_is_text(json_span_text(row->raw_config), "placement.cluster",
                                             model->regions[region].name);
            *out = (struct return_stream){.account = row->account,
                                          .stream = row->stream,
                                          .replicas = replicas_of(row),
                                          .is_deleted = is_deleted,
                                          .is_misplaced = is_misplaced};
            return true;
        }
    }
    return false;
}

static enum return_moment moment_of(const struct return_view *view, bool is_any_open)
{
    if (view->streams == 0) {
        return RETURN_AS_ALWAYS;
    }
    if (view->alive == 0) {
        return RETURN_READY;
    }
    if (view->shown == view->servers) {
        return RETURN_SHOWN;
    }
    if (view->has_gates || view->is_domain) {
        return is_any_open ? RETURN_LATE : RETURN_UNDER_WAY;
    }
    return view->alive == 1 && view->servers > 1 && view->singles == 0 ? RETURN_UNDER_WAY
                                                                       : RETURN_LATE;
}

static const char *successor_region_of(const struct model *model, size_t home,
                                       const struct return_stream *stream)
{
    uint32_t origin = model_find_stream_in(model, (uint32_t)home, stream->account, stream->stream);
    uint32_t successor = stream->is_deleted ? origin : successor_of(model, &model->streams[origin]);
    uint32_t region = successor != ROW_NONE ? model->streams[successor].region : ROW_NONE;
    return region != ROW_NONE ? model->regions[region].name : NULL;
}

static void count_streams(const struct model *model, size_t region, struct return_view *out)
{
    struct return_stream stream;
    for (size_t at = 0; view_return_stream(model, region, &at, &stream);) {
        out->streams++;
        bool is_everywhere = stream.replicas == 0 || stream.replicas >= out->servers;
        out->everywhere += is_everywhere && !stream.is_deleted ? 1 : 0;
        out->deleted += stream.is_deleted ? 1 : 0;
        out->successor_region = out->successor_region != NULL
                                    ? out->successor_region
                                    : successor_region_of(model, region, &stream);
        /* A failback sets that placement too, but only in a region whose streams can have leaders. */
        if (stream.is_misplaced && out->misplaced == NULL && 2 * out->alive <= out->servers) {
            out->misplaced = stream.stream;
        }
        if (stream.replicas == 1) {
            out->single = out->singles++ == 0 ? stream.stream : out->single;
        }
    }
}

/* Did the run leave streams of the region promoted elsewhere? */
static bool has_left(const struct run_view *run, const char *region)
{
    return run->state == ACT_DONE && text_equal(run->from, region) &&
           (run->traits & RUN_ABANDONS_FROM) != 0;
}

#define REJOIN_S 300 /* peerRemoveTimeout in nats-server's raft.go */

void view_rejoin(const struct model *model, struct rejoin_view *out)
{
    uint32_t server = judge_awaited_server(model);
    const struct server_row *row = server != ROW_NONE ? &model->servers[server] : NULL;
    *out = (struct rejoin_view){.server = row != NULL ? row->name : NULL, .left_ns = -1};
    if (row != NULL && row->removed_at_ns > 0) {
        int64_t age_s = wide_add(model->at_ns, -row->removed_at_ns) / NS_PER_S;
        out->left_ns = wide_clamp(REJOIN_S - age_s, 0, REJOIN_S) * NS_PER_S;
    }
}

const char *rejoin_print_time(char out[REJOIN_TEXT_BYTES], const struct rejoin_view *rejoin)
{
    char clock[DURATION_TEXT_BYTES];
    line_set(out, REJOIN_TEXT_BYTES,
             rejoin->left_ns > 0    ? "in about "
             : rejoin->left_ns == 0 ? "any moment now"
                                    : "within 5 minutes");
    if (rejoin->left_ns > 0) {
        (void)duration_print_clock(clock, rejoin->left_ns);
        line_add(out, REJOIN_TEXT_BYTES, clock);
    }
    return out;
}

static bool responds_elsewhere(const struct model *model, size_t region)
{
    struct return_server_view server;
    for (size_t i = 0; i < view_regions(model); i++) {
        enum verdict verdict = model->regions[i].verdict;
        bool responds = verdict == VERDICT_OK || verdict == VERDICT_DEGRADED;
        for (size_t at = 0; !responds && view_return_server(model, i, &at, &server);) {
            responds = server.is_alive;
        }
        if (responds && i != region) {
            return true;
        }
    }
    return false;
}

void view_return(const struct model *model, size_t region, struct return_view *out)
{
    struct return_server_view server;
    bool is_domain = model->regions[region].wiring.configured_domain != NULL;
    *out = (struct return_view){.is_domain = is_domain,
                                .region = model->regions[region].name,
                                .has_quorum = model->meta.has_quorum,
                                .has_gates = view_has_gates(model, region)};
    uint32_t awaited = judge_awaited_server(model);
    out->awaited = awaited != ROW_NONE ? model->servers[awaited].name : NULL;
    bool is_any_open = false;
    for (size_t at = 0; view_return_server(model, region, &at, &server);) {
        out->servers++;
        out->alive += server.is_alive ? 1 : 0;
        out->reported += server.is_reported ? 1 : 0;
        is_any_open = is_any_open || server.open > 0;
    }
    count_streams(model, region, out);
    for (size_t at = 0; view_return_server(model, region, &at, &server);) {
        /* A server without any of those streams is done once it is current with the meta group. */
        bool has_learnt =
            server.fenced > 0 || (out->everywhere == 0 && server.is_current == TRI_YES);
        out->shown += server.is_reported && server.open == 0 && has_learnt ? 1 : 0;
    }
    out->moment = moment_of(out, is_any_open);
    struct run_view last;
    if (out->moment == RETURN_AS_ALWAYS && out->alive == 0 && view_last_run(model, &last) &&
        has_left(&last, out->region)) {
        /* A gate asks the other regions, so it needs no list of streams from here. */
        out->moment = out->has_gates ? RETURN_READY : RETURN_UNKNOWN;
        out->run_host = last.host;
    }
    /* Only the region that took over can show a failover. */
    if (out->moment == RETURN_AS_ALWAYS && out->alive == 0 && !responds_elsewhere(model, region)) {
        out->moment = RETURN_UNKNOWN;
        out->is_unseen = true;
    }
}
