/*
 * forget.c - remove what was deleted on the servers from the tables, and reuse its rows.
 *
 * Why:   names come and go for months, so a table that only grows would overflow.
 * How:   once an interval, each stream is compared with the lists of all servers in its region. If
 *        none lists it, it is gone. A mirror is shown as gone for FORGET_MIRROR_NS, and then freed.
 * Rules: nothing is concluded while a server of the region is silent. A mirror whose origin is
 *        silent stays indefinitely, because it was the only copy. In leaders-only lists, a
 *        leaderless stream looks deleted: that takes three rounds, and the message names both
 *        causes. A JetStream server is forgotten when it was removed, never because it crashed.
 * See:   tests/unit/core/sources/test_model_forget.c
 */
#include "forget.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/health/mirrors/origin_break.h"
#include "core/health/promotion/subject_drift.h"
#include "core/health/run_effects.h"
#include "core/health/stream_life.h"
#include "core/util/line.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"

#define FORGET_NS (60 * NS_PER_S)         /* how long what is gone is still shown */
#define FORGET_MIRROR_NS (600 * NS_PER_S) /* a mirror: it was part of what a failover needs */
#define FORGET_CLIENT_SERVER_NS (600 * NS_PER_S) /* a crashed server is restarted sooner */
#define FORGET_LEADERLESS_NS (60 * NS_PER_S)     /* an election takes seconds */
#define REGIONS 16
#define GONE_TEXT "deleted: its servers no longer list it"
#define LEADERLESS_TEXT "deleted, or without a leader: no server leads it"

/* Since when all servers of a region listed all streams, or all that they lead; NEVER: not known.
 */
struct listed {
    int64_t all_ns, led_ns;
};

/* Require two lists from each server, because a stream may be created while one is written. */
static struct listed listed_since(const struct model *model, uint32_t region)
{
    struct listed since = {.all_ns = INT64_MAX, .led_ns = INT64_MAX};
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        if (server->region != region) {
            continue;
        }
        if (server->state != SERVER_UP || server->is_disabled) {
            return (struct listed){.all_ns = NEVER, .led_ns = NEVER};
        }
        if (!server->has_jetstream) {
            continue;
        }
        int64_t all_ns = server->streams_prev_mono_ns;
        int64_t led_ns = server->leads_prev_mono_ns;
        since.all_ns = all_ns < since.all_ns ? all_ns : since.all_ns;
        since.led_ns = led_ns < since.led_ns ? led_ns : since.led_ns;
    }
    since.all_ns = since.all_ns == INT64_MAX ? NEVER : since.all_ns;
    since.led_ns = since.led_ns == INT64_MAX ? NEVER : since.led_ns;
    return since;
}

/* ---- mirrors ---- */

void forget_origin_of(struct model *model, uint32_t mirror)
{
    uint32_t *at = &model->streams[model->mirrors[mirror].origin].first_mirror;
    while (*at != mirror && *at != ROW_NONE) {
        at = &model->mirrors[*at].sibling;
    }
    if (*at == mirror) {
        *at = model->mirrors[mirror].sibling;
    }
}

static void free_stream(struct model *model, uint32_t stream)
{
    struct stream_row *row = &model->streams[stream];
    subjects_forget_stream(model, stream);
    consumers_forget_stream(model, stream);
    stream_unindex(model, stream);
    alloc_release(model->alloc, row->account, row->key_bytes);
    history_destroy(&row->history, model->alloc);
    config_forget(model, row);
    model_free_text(model, &row->successor);
    model_free_text(model, &row->former_region);
    model_free_text(model, &row->replaced_from);
    model_free_text(model, &row->moved_from);
    model_free_text(model, &row->harm.region);
    model_free_text(model, &row->past_harm.region);
    model_free_text(model, &row->pair.origin);
    model_set_raw(model, &row->sources, NULL);
    model_free_text(model, &row->peers);
    model_free_text(model, &row->raft);
    model_free_text(model, &row->sole_server);
    model_free_text(model, &row->stuck_server);
    model_free_text(model, &row->taken.uncovered);
    model_set_raw(model, &row->taken.floors, NULL);
    subject_forget(model, row);
    memset(row, 0, sizeof(*row));
    row->region = ROW_NONE;
    row->mirror = ROW_NONE;
    row->first_mirror = ROW_NONE;
    row->first_consumer = ROW_NONE;
    row->next_free = model->free_stream;
    model->free_stream = stream;
}

void forget_unmirrored(struct model *model, uint32_t origin)
{
    struct stream_row *row = &model->streams[origin];
    if (row->first_mirror != ROW_NONE || row->successor != NULL) {
        return; /* its mirror or successor needs this data */
    }
    history_destroy(&row->history, model->alloc);
    config_forget(model, row);
    consumers_forget_stream(model, origin);
    if (row->seen_mono_ns == NEVER && row->mirror == ROW_NONE) {
        free_stream(model, origin); /* it was only a name in a mirror's config */
    }
}

void forget_mirror(struct model *model, uint32_t mirror)
{
    struct mirror_row *row = &model->mirrors[mirror];
    uint32_t origin = row->origin;
    forget_origin_of(model, mirror);
    model->streams[row->stream].mirror = ROW_NONE;
    for (uint32_t i = 0; i < model->shown_count; i++) {
        if (model->shown[i] == mirror) {
            model->shown_count--;
            memmove(model->shown + i, model->shown + i + 1,
                    (model->shown_count - i) * sizeof(*model->shown));
            break;
        }
    }
    row->is_gone = true;
    roles_count_mirror(model, mirror);
    model_free_text(model, &row->external);
    model_free_text(model, &row->error);
    memset(row, 0, sizeof(*row));
    row->is_gone = true;
    row->next_free = model->free_mirror;
    model->free_mirror = mirror;
    forget_unmirrored(model, origin);
}

/* ---- streams ---- */

/* True if the origin is alive or deleted. Otherwise the mirror may have been the only copy. */
static bool is_origin_settled(const struct model *model, const struct mirror_row *row)
{
    const struct stream_row *origin = &model->streams[row->origin];
    if (origin->gone_mono_ns != NEVER || mirror_is_foreign(model, row)) {
        return true;
    }
    if (origin->sample_mono_ns != NEVER) {
        int64_t interval = judge_streams_interval(model, origin->region);
        return model_age(model, origin->sample_mono_ns) <= MISSES * interval;
    }
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (!judge_answers(model, i)) {
            return false; /* the origin may be in that region */
        }
    }
    return true;
}

/* The observer deletes its mirror of a deleted stream, and logs that itself. */
static bool is_retired(const struct model *model, const struct mirror_row *row)
{
    return row->is_hidden || (model->streams[row->stream].traits.is_auto &&
                              (stream_is_deleted(&model->streams[row->origin]) ||
                               origin_break_of(model, row) == ORIGIN_RECREATED));
}

/* The origins that one sweep has missed share a line. */
struct gone_origins {
    char first[CHANGE_TEXT_BYTES];
    const char *why;
    int64_t count;
    uint32_t subject; /* one that no run explains, if there is any */
};

static void log_origins(struct model *model, struct gone_origins *gone)
{
    char more[48] = "";
    if (gone->count > 1) {
        LINE_ADD(more, sizeof(more), " (and ");
        line_count(more, sizeof(more), gone->count - 1);
        LINE_ADD(more, sizeof(more), " more)");
    }
    if (gone->count > 0) {
        struct change_row *line = CHANGE(model, SEV_WARN, "stream ", gone->first, more,
                                         " is gone, but its mirrors remain: ", gone->why);
        run_effect_note(model, line, EFFECT_STREAM, gone->subject);
    }
    gone->count = 0;
}

static void log_gone(struct model *model, uint32_t stream, const char *why,
                     struct gone_origins *gone)
{
    const struct stream_row *row = &model->streams[stream];
    if (row->mirror != ROW_NONE) {
        struct mirror_row *mirror = &model->mirrors[row->mirror];
        bool is_settled = is_origin_settled(model, mirror);
        if (is_settled && (stream_is_move_copy(row) || is_retired(model, mirror))) {
            return;
        }
        mirror->state = MIRROR_LAST_KNOWN;
        model_begin_since(model, &mirror->since);
        model_set_text(model, &mirror->error, why);
        struct change_row *line =
            CHANGE_OF(model, TOPIC_MIRROR, is_settled ? SEV_WARN : SEV_CRIT, "mirror ", row->stream,
                      " is gone: ", why, is_settled ? "" : "; its origin is silent too");
        run_effect_note(model, line, EFFECT_MIRROR_STATE, stream);
    } else if (row->first_mirror != ROW_NONE) {
        if (gone->count == 0 || !run_explains(model, EFFECT_STREAM, stream)) {
            gone->subject = stream;
        }
        if (gone->count++ == 0) {
            text_copy(gone->first, sizeof(gone->first), row->stream);
            gone->why = why;
        }
    }
}

/*
 * The silent region to which a planned move has taken an origin that its own region no longer lists;
 * ROW_NONE. The destination may have died before any poll saw the stream there.
 */
static uint32_t find_silent_destination(const struct model *model, const struct stream_row *row)
{
    bool is_moving = false;
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct stream_row *mirror = &model->streams[model->mirrors[m].stream];
        is_moving = is_moving || (stream_is_move_copy(mirror) && mirror->region == row->region &&
                                  mirror->gone_mono_ns == NEVER);
    }
    if (!is_moving) {
        return ROW_NONE;
    }
    uint32_t primary = model_region_of_role(model, ROLE_PRIMARY);
    uint32_t other = row->region == primary ? model_region_of_role(model, ROLE_STANDBY) : primary;
    return other != ROW_NONE && !judge_answers(model, other) ? other : ROW_NONE;
}

/* The silence that an origin's mirrors have reported since its deletion says nothing about its region. */
static void withdraw_silence(struct model *model, const struct stream_row *origin)
{
    for (uint32_t m = origin->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        uint32_t region = model->streams[model->mirrors[m].stream].region;
        if (region < CONTACT_REGIONS && origin->region < CONTACT_REGIONS) {
            struct contact *contact = &model->contacts[region][origin->region];
            contact->report_mono_ns = contact->contact_mono_ns;
        }
    }
}

static void sweep_stream(struct model *model, uint32_t stream, const struct listed *since,
                         struct gone_origins *gone)
{
    struct stream_row *row = &model->streams[stream];
    if (row->gone_mono_ns == NEVER) {
        int64_t interval = judge_streams_interval(model, row->region);
        int64_t wait_ns =
            MISSES * interval > FORGET_LEADERLESS_NS ? MISSES * interval : FORGET_LEADERLESS_NS;
        bool is_unlisted = row->seen_mono_ns < since->all_ns;
        bool is_unled =
            row->seen_mono_ns < since->led_ns && model_age(model, row->seen_mono_ns) >= wait_ns;
        if (!is_unlisted && !is_unled) {
            return;
        }
        row->gone_mono_ns = model->mono_ns;
        log_gone(model, stream, is_unlisted ? GONE_TEXT : LEADERLESS_TEXT, gone);
        withdraw_silence(model, row);
    }
    uint32_t destination = find_silent_destination(model, row);
    if (destination != ROW_NONE) {
        CHANGE(model, SEV_WARN, "stream ", row->stream, " has moved to ",
               model->regions[destination].name, ", which does not respond");
        row->gone_mono_ns = NEVER;
        stream_set_region(model, row, destination);
        return;
    }
    bool has_followed_origin =
        row->mirror != ROW_NONE && row->seen_mono_ns < since->all_ns &&
        stream_is_deleted(&model->streams[model->mirrors[row->mirror].origin]);
    int64_t shown_ns = stream_is_move_copy(row) || has_followed_origin
                           ? 0 /* its deletion is no news */
                       : row->mirror != ROW_NONE ? FORGET_MIRROR_NS
                                                 : FORGET_NS;
    if (row->first_mirror != ROW_NONE || model_age(model, row->gone_mono_ns) < shown_ns ||
        (row->mirror != ROW_NONE && !is_origin_settled(model, &model->mirrors[row->mirror]))) {
        return;
    }
    if (row->mirror != ROW_NONE) {
        run_effect_note(
            model,
            CHANGE_OF(model, TOPIC_MIRROR, SEV_INFO, "mirror ", row->stream, " is no longer shown"),
            EFFECT_STREAM, model->mirrors[row->mirror].origin);
        forget_mirror(model, row->mirror);
    }
    free_stream(model, stream);
}

/* No server will ever report that a retired region's streams were deleted. */
static void drop_retired_stream(struct model *model, uint32_t stream)
{
    struct stream_row *row = &model->streams[stream];
    row->gone_mono_ns = row->gone_mono_ns == NEVER ? model->mono_ns : row->gone_mono_ns;
    if (row->first_mirror != ROW_NONE) {
        return;
    }
    if (row->mirror != ROW_NONE) {
        forget_mirror(model, row->mirror);
    }
    free_stream(model, stream);
}

/* ---- servers ---- */

static void unname_peers(struct peer_row *peers, uint32_t count, uint32_t server)
{
    for (uint32_t i = 0; i < count; i++) {
        peers[i].server = peers[i].server == server ? ROW_NONE : peers[i].server;
    }
}

static void unname_server(struct model *model, uint32_t server)
{
    struct meta_state *meta = &model->meta;
    for (size_t i = 0; i < CLAIMS; i++) {
        struct claim *claim = &meta->claims[i];
        claim->server = claim->server == server ? ROW_NONE : claim->server;
        unname_peers(claim->peers, claim->peer_count, server);
    }
    for (uint32_t i = 0; i < model->stream_count; i++) {
        struct stream_row *row = &model->streams[i];
        row->sample_server = row->sample_server == server ? ROW_NONE : row->sample_server;
    }
    unname_peers(meta->filling.peers, meta->filling.peer_count, server);
    meta->filling.server = meta->filling.server == server ? ROW_NONE : meta->filling.server;
    meta->last_leader = meta->last_leader == server ? ROW_NONE : meta->last_leader;
}

static void forget_server(struct model *model, uint32_t at)
{
    uint32_t server = model->server_order[at];
    struct server_row *row = &model->servers[server];
    CHANGE_OF(model, TOPIC_SERVER, SEV_INFO, "server ", row->name,
              " is no longer shown: it has left the cluster");
    model->server_order_count--;
    memmove(model->server_order + at, model->server_order + at + 1,
            (model->server_order_count - at) * sizeof(*model->server_order));
    index_remove(&model->server_index, hash_finish(hash_text(HASH_SEED, row->name)), server);
    unname_server(model, server);
    subjects_forget_server(model, server);
    model_set_raw(model, &row->raw_stats, NULL);
    model_set_raw(model, &row->sole_durables, NULL);
    char **texts[] = {&row->name,   &row->id,          &row->version,     &row->host,
                      &row->bye_id, &row->meta_leader, &row->stale_stream};
    for (size_t t = 0; t < ARRAY_COUNT(texts); t++) {
        model_free_text(model, texts[t]);
    }
    alloc_release(model->alloc, row->gateways, row->gateway_capacity * sizeof(*row->gateways));
    memset(row, 0, sizeof(*row));
    row->region = ROW_NONE;
    row->next_free = model->free_server;
    model->free_server = server;
}

/* A server without JetStream is never removed from a group, so only its shutdown or its absence ends it. */
static bool is_scaled_down(const struct model *model, const struct server_row *row)
{
    return row->has_shut_down ||
           (row->id != NULL && model_age(model, row->since.mono_ns) > FORGET_CLIENT_SERVER_NS);
}

/* True if the server is away, and no peer of the meta group. One that a failover removed is expected
 * back, and stays. */
static bool has_left(const struct model *model, uint32_t server)
{
    const struct server_row *row = &model->servers[server];
    bool is_away = row->state == SERVER_GONE || row->state == SERVER_DOWN;
    if (row->removed_in != NULL) {
        return false;
    }
    if (model->regions[row->region].is_retired && row->state != SERVER_UP) {
        return judge_lists_peer(model, server) == TRI_NO;
    }
    return is_away && (row->has_jetstream || is_scaled_down(model, row)) &&
           judge_answers(model, row->region) && judge_lists_peer(model, server) == TRI_NO;
}

void forget_sweep(struct model *model)
{
    struct listed since[REGIONS];
    struct gone_origins gone = {0};
    for (uint32_t r = 0; r < model->region_count && r < REGIONS; r++) {
        since[r] = listed_since(model, r);
    }
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account == NULL || row->region >= REGIONS) {
            continue;
        }
        if (model->regions[row->region].verdict == VERDICT_RETIRED) {
            drop_retired_stream(model, i);
        } else {
            sweep_stream(model, i, &since[row->region], &gone);
        }
    }
    log_origins(model, &gone);
    for (uint32_t at = model->server_order_count; at-- > 0;) {
        if (has_left(model, model->server_order[at])) {
            forget_server(model, at);
        }
    }
}
