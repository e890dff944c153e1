/*
 * source_meta.c - the servers' reports of the JetStream meta group.
 *
 * Rules: only a server that claims to be the leader is trusted, also for the peers' health. Any
 *        follower may name a leader that is dead. From 2.15 on followers list peers too, which
 *        shows who is a member until a leader has reported that.
 */
#include <string.h>

#include "core/health/judge.h"
#include "core/health/regions/slow_servers.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/views/view_rescue.h"
#include "farshore/core/views/view_topology.h"
#include "source.h"

#define LATE_REPORT_NS (2 * NS_PER_S) /* a reply may arrive so long after the rescue has ended */

/* The claim of a server: its own, a free one, or the oldest. */
static struct claim *take_claim(struct model *model, uint32_t server)
{
    struct claim *oldest = &model->meta.claims[0];
    for (size_t i = 0; i < CLAIMS; i++) {
        struct claim *claim = &model->meta.claims[i];
        if (claim->server == server) {
            return claim;
        }
        if (claim->server == ROW_NONE ||
            (oldest->server != ROW_NONE && claim->mono_ns < oldest->mono_ns)) {
            oldest = claim;
        }
    }
    oldest->server = server;
    oldest->mono_ns = NEVER;
    oldest->first_mono_ns = NEVER;
    oldest->peer_count = 0;
    return oldest;
}

static struct claim *find_claim(struct model *model, uint32_t server)
{
    for (size_t i = 0; i < CLAIMS; i++) {
        if (model->meta.claims[i].server == server) {
            return &model->meta.claims[i];
        }
    }
    return NULL;
}

static void apply_meta_peer(struct model *model, const struct event *any)
{
    const struct evt_meta_peer *event = &any->u.meta_peer;
    struct filling *filling = &model->meta.filling;
    uint32_t server = model_find_server(model, event->server);
    if (server == ROW_NONE || event->peer == NULL) {
        return;
    }
    if (filling->server != server) {
        filling->server = server;
        filling->peer_count = 0;
    }
    if (filling->peer_count >= model->limits.servers) {
        model->overflow.servers++;
        return;
    }
    uint32_t before = filling->peer_capacity;
    if (!model_make_room(model, (void **)&filling->peers, filling->peer_count,
                         &filling->peer_capacity, sizeof(*filling->peers))) {
        return;
    }
    memset(filling->peers + before, 0, (filling->peer_capacity - before) * sizeof(*filling->peers));
    struct peer_row *peer = &filling->peers[filling->peer_count++];
    model_set_text(model, &peer->name, event->peer);
    peer->server = model_find_server(model, event->peer);
    peer->is_current = event->is_current;
    /* A leader lists a peer of another domain as offline and without its name, whatever its state. */
    peer->is_offline =
        event->is_offline && (peer->server != ROW_NONE || !view_has_mixed_domains(model));
    peer->active_ns = event->active_ns;
    peer->lag = event->lag;
}

/* Move the last `peers` collected peers into the claim; earlier ones are from an unfinished reply.
 * False if some were dropped, because missing peers must not look like a lost quorum. */
static bool take_peers(struct model *model, struct claim *claim, uint32_t server, int64_t peers)
{
    struct filling *filling = &model->meta.filling;
    uint32_t count = filling->server == server ? filling->peer_count : 0;
    filling->server = ROW_NONE;
    if (peers < 0 || peers > count) {
        return false;
    }
    uint32_t skipped = count - (uint32_t)peers;
    for (uint32_t i = 0; skipped > 0 && i < (uint32_t)peers; i++) {
        struct peer_row first = filling->peers[i];
        filling->peers[i] = filling->peers[i + skipped];
        filling->peers[i + skipped] = first;
    }
    struct peer_row *old_peers = claim->peers;
    uint32_t old_capacity = claim->peer_capacity;
    claim->peers = filling->peers;
    claim->peer_capacity = filling->peer_capacity;
    claim->peer_count = (uint32_t)peers;
    filling->peers = old_peers;
    filling->peer_capacity = old_capacity;
    filling->peer_count = 0;
    return true;
}

static bool has_peer(const struct peer_row *peers, uint32_t count, const char *name)
{
    for (uint32_t i = 0; i < count; i++) {
        if (text_equal(peers[i].name, name)) {
            return true;
        }
    }
    return false;
}

/* A peer without a name may be any server, so then a missing server stays what it was. */
static bool are_all_named(const struct peer_row *peers, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (peers[i].name == NULL ||
            strncmp(peers[i].name, JSZ_NAMELESS, sizeof(JSZ_NAMELESS) - 1) == 0) {
            return false;
        }
    }
    return true;
}

/* A server that responds is known by name to the servers that it is connected to. */
static void note_members(struct model *model, uint32_t reporter, const struct peer_row *peers,
                         uint32_t count, const struct evt_meta *event)
{
    bool is_whole = (int64_t)count + (event->is_leader ? 1 : 0) == event->size;
    bool is_named = are_all_named(peers, count);
    for (uint32_t i = 0; i < model->server_count; i++) {
        struct server_row *row = &model->servers[i];
        if (row->name == NULL || row->domain != model->servers[reporter].domain ||
            (!event->is_leader && (i == reporter || row->meta.is_member != TRI_UNKNOWN))) {
            continue;
        }
        if (i == reporter || has_peer(peers, count, row->name)) {
            row->meta.is_member = TRI_YES;
        } else if (is_whole && (is_named || row->state == SERVER_UP)) {
            row->meta.is_member = TRI_NO;
        }
    }
}

/* A run renews a rescue so quickly that no poll may see the gap. */
static void note_rescue(struct model *model, struct server_row *row, bool is_rescued)
{
    struct server_meta *meta = &row->meta;
    if (!is_rescued) {
        meta->is_rescue_timed = false;
        meta->rescue_mono_ns = 0;
    } else if (!meta->is_rescued ||
               model_age(model, meta->rescue_mono_ns) > RESCUE_NS + LATE_REPORT_NS) {
        meta->is_rescue_timed = row->meta_mono_ns != NEVER &&
                                model_age(model, row->meta_mono_ns) <= MISSES * model->interval_ns;
        meta->rescue_mono_ns = model->mono_ns;
        model->meta.was_rescued = true;
    }
    meta->is_rescued = is_rescued;
}

static void take_leader(struct model *model, uint32_t server, const struct evt_meta *event)
{
    struct claim *claim = take_claim(model, server);
    if (event->size <= 0 || !take_peers(model, claim, server, event->peers)) {
        return; /* unusable report: the claim ages */
    }
    if (claim->mono_ns == NEVER) {
        claim->first_mono_ns = model->mono_ns;
    }
    claim->mono_ns = model->mono_ns;
    claim->size = event->size;
    claim->quorum = event->quorum_needed > 0 ? event->quorum_needed : event->size / 2 + 1;
    note_members(model, server, claim->peers, claim->peer_count, event);
    slow_servers_note_claim(model, claim);
}

static void apply_meta(struct model *model, const struct event *any)
{
    const struct evt_meta *event = &any->u.meta;
    uint32_t server = model_find_server(model, event->server);
    if (server == ROW_NONE) {
        return;
    }
    struct server_row *row = &model->servers[server];
    struct filling *filling = &model->meta.filling;
    note_rescue(model, row, event->is_rescued);
    row->meta.has_empty_log = event->leader == NULL ? row->meta.has_empty_log : TRI_UNKNOWN;
    row->meta_mono_ns = model->mono_ns;
    model_set_text(model, &row->meta_leader, event->leader);
    struct claim *claim = find_claim(model, server);
    judge_meta_size(model, server, event);
    if (event->is_leader) {
        take_leader(model, server, event);
    } else if (claim != NULL) {
        claim->server = ROW_NONE; /* it no longer claims to lead */
    }
    if (filling->server == server) { /* a follower's peers */
        if (!event->is_leader && row->meta.has_empty_log == TRI_NO &&
            event->peers == filling->peer_count) {
            note_members(model, server, filling->peers, filling->peer_count, event);
        }
        filling->server = ROW_NONE;
    }
    judge_meta(model);
}

static void apply_meta_log(struct model *model, const struct event *any)
{
    uint32_t server = model_find_server(model, any->u.meta_log.server);
    if (server != ROW_NONE && model->servers[server].meta_leader == NULL) {
        model->servers[server].meta.has_empty_log = any->u.meta_log.is_empty ? TRI_YES : TRI_NO;
    }
}

/* ---- event types ---- */

static const struct event_field meta_peer_fields[] = {
    KEY_TEXT("server", meta_peer.server),
    KEY_TEXT("peer", meta_peer.peer),
    BOOL("is_current", meta_peer.is_current),
    BOOL("is_offline", meta_peer.is_offline),
    MOVES("active_ns", meta_peer.active_ns, UNIT_NS, NS_PER_MS),
    MOVES("lag", meta_peer.lag, UNIT_MSGS, 1),
    TEXT("cluster", meta_peer.cluster),
};

static const struct event_field meta_fields[] = {
    KEY_TEXT("server", meta.server),
    TEXT("cluster", meta.cluster),
    TEXT("leader", meta.leader),
    BOOL("is_leader", meta.is_leader),
    I64("size", meta.size, UNIT_COUNT),
    I64("quorum_needed", meta.quorum_needed, UNIT_COUNT),
    I64("pending", meta.pending, UNIT_COUNT),
    I64("peers", meta.peers, UNIT_COUNT),
    BOOL("is_rescued", meta.is_rescued),
};

static const struct event_field meta_log_fields[] = {
    KEY_TEXT("server", meta_log.server),
    BOOL("is_empty", meta_log.is_empty),
};

static const struct event_info events[] = {
    {.type = EVT_META_PEER,
     .name = "meta_peer",
     BODY(meta_peer),
     FIELDS(meta_peer_fields),
     .apply = apply_meta_peer},
    {.type = EVT_META, .name = "meta", BODY(meta), FIELDS(meta_fields), .apply = apply_meta},
    {.type = EVT_META_LOG,
     .name = "meta_log",
     BODY(meta_log),
     FIELDS(meta_log_fields),
     .apply = apply_meta_log,
     .is_apart = true},
};

/* ---- tables ---- */

static uint32_t count_claims(const struct model *, uint32_t)
{
    return CLAIMS;
}

static void *row_claim(struct model *model, uint32_t, uint32_t row)
{
    return &model->meta.claims[row];
}

#define ROW struct claim
static const struct state_field claim_columns[] = {
    COLUMN_REF("server", server, server_table),
    COLUMN("said_mono_ns", mono_ns, STATE_TIME),
    COLUMN("first_mono_ns", first_mono_ns, STATE_TIME),
    COLUMN("size", size, STATE_I64),
    COLUMN("quorum", quorum, STATE_I64),
};
#undef ROW

static const struct state_table claim_table = {
    .id = 5,
    .name = "claim",
    FIELDS(claim_columns),
    .row_bytes = sizeof(struct claim),
    .count = count_claims,
    .row = row_claim,
};

/* The peers of an unused filling are not part of the state. */
static uint32_t count_peers(const struct model *model, uint32_t parent)
{
    const struct filling *filling = &model->meta.filling;
    if (parent == CLAIMS) {
        return filling->server != ROW_NONE ? filling->peer_count : 0;
    }
    return model->meta.claims[parent].peer_count;
}

static void *row_peer(struct model *model, uint32_t parent, uint32_t row)
{
    return parent == CLAIMS ? &model->meta.filling.peers[row]
                            : &model->meta.claims[parent].peers[row];
}

static void *add_peer(struct model *model, uint32_t parent)
{
    bool is_filling = parent == CLAIMS;
    struct claim *claim = &model->meta.claims[is_filling ? 0 : parent];
    struct peer_row **peers = is_filling ? &model->meta.filling.peers : &claim->peers;
    uint32_t *count = is_filling ? &model->meta.filling.peer_count : &claim->peer_count;
    uint32_t *capacity = is_filling ? &model->meta.filling.peer_capacity : &claim->peer_capacity;
    uint32_t before = *capacity;
    if (*count >= model->limits.servers ||
        !model_make_room(model, (void **)peers, *count, capacity, sizeof(**peers))) {
        return NULL;
    }
    memset(*peers + before, 0, (*capacity - before) * sizeof(**peers));
    return &(*peers)[(*count)++];
}

#define ROW struct peer_row
static const struct state_field peer_columns[] = {
    COLUMN("name", name, STATE_TEXT),
    COLUMN_REF("server", server, server_table),
    COLUMN("is_current", is_current, STATE_BOOL),
    COLUMN("is_offline", is_offline, STATE_BOOL),
    COLUMN("active_ns", active_ns, STATE_TIME),
    COLUMN("lag", lag, STATE_I64),
};
#undef ROW

static const struct state_table peer_table = {
    .id = 6,
    .name = "peer",
    FIELDS(peer_columns),
    .parent = &claim_table,
    .parent_count = CLAIMS + 1, /* the last one is the filling */
    .row_bytes = sizeof(struct peer_row),
    .count = count_peers,
    .row = row_peer,
    .add = add_peer,
};

static void init(struct model *model)
{
    struct meta_state *meta = &model->meta;
    meta->filling.server = ROW_NONE;
    meta->leader = ROW_NONE;
    meta->last_leader = ROW_NONE;
    meta->judged_mono_ns = NEVER;
    for (size_t i = 0; i < CLAIMS; i++) {
        meta->claims[i].server = ROW_NONE;
    }
}

static bool is_server_or_none(const struct model *model, uint32_t server)
{
    return server == ROW_NONE ||
           (server < model->server_count && model->servers[server].name != NULL);
}

static bool check(const struct model *model)
{
    const struct meta_state *meta = &model->meta;
    for (size_t i = 0; i < CLAIMS; i++) {
        if (!is_server_or_none(model, meta->claims[i].server)) {
            return false;
        }
    }
    return is_server_or_none(model, meta->leader) && is_server_or_none(model, meta->last_leader) &&
           is_server_or_none(model, meta->filling.server);
}

/* Rows beyond the count are reused, and still have their names. */
static void destroy_peers(struct model *model, struct peer_row *peers, uint32_t capacity)
{
    for (uint32_t i = 0; i < capacity; i++) {
        model_free_text(model, &peers[i].name);
    }
    alloc_release(model->alloc, peers, capacity * sizeof(*peers));
}

static void destroy(struct model *model)
{
    for (size_t i = 0; i < CLAIMS; i++) {
        struct claim *claim = &model->meta.claims[i];
        destroy_peers(model, claim->peers, claim->peer_capacity);
        claim->peer_count = 0;
    }
    destroy_peers(model, model->meta.filling.peers, model->meta.filling.peer_capacity);
    model->meta.filling.peer_count = 0;
}

/* Without the system account no server reports on the meta group: see source_account_api.c. */
static void tick(struct model *model)
{
    if (model_has_system_account(model)) {
        judge_meta(model);
    }
    struct meta_state *meta = &model->meta;
    bool has_warning = meta->alive < meta->size;
    for (uint32_t i = 0; i < model->region_count; i++) { /* a region's verdict says it already */
        has_warning &= severity_of_verdict(model->regions[i].verdict) < SEV_WARN;
    }
    if (meta->size > 0 && !meta->is_alive_counted) {
        attention_update(&meta->attention, model->mono_ns, has_warning);
    }
}

const struct source source_meta = {
    EVENTS(events), TABLES(&claim_table, &peer_table),
    .init = init,   .tick = tick,
    .check = check, .destroy = destroy,
};
