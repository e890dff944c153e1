/*
 * origin_quorum.c - see origin_quorum.h.
 *
 * Rules: the result follows from the servers' states and not from the stream's leader, whose reports
 *        come and go on a slow server. A replica whose server is unknown counts as silent.
 * See:   tests/unit/core/plan/promotion/test_plan_evacuate.c
 */
#include "origin_quorum.h"

#include <string.h>

#include "core/health/regions/hold_served.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "judge.h"
#include "stream_quorum.h"

#define HEARTBEAT_NS                                                                               \
    (30 * NS_PER_S) /* the observer writes one every 10 s, which is read as often */

bool server_is_silent(const struct server_row *server)
{
    return server->state != SERVER_UP && server->state != SERVER_STALE;
}

static bool is_member_in(const struct model *model, uint32_t server, uint32_t region)
{
    const struct server_row *row = &model->servers[server];
    return row->name != NULL && row->region == region &&
           (row->has_jetstream || row->is_disabled || judge_is_member(model, server) == TRI_YES);
}

/* One late server may only be slow. If most are late, they have just died or been cut off. */
static bool is_lost(const struct model *model, const struct server_row *server)
{
    if (server->state != SERVER_STALE) {
        return server_is_silent(server);
    }
    uint32_t members = 0, up = 0;
    for (uint32_t i = 0; i < model->server_count; i++) {
        bool is_member = is_member_in(model, i, server->region);
        members += is_member ? 1 : 0;
        up += is_member && model->servers[i].state == SERVER_UP ? 1 : 0;
    }
    return 2 * up <= members;
}

/* row->raft has a "STATE:NAME" for each member. */
static bool has_replica_on(const struct stream_row *row, const char *server)
{
    if (row->raft == NULL) {
        return text_equal(row->sole_server, server);
    }
    size_t length = strlen(server);
    for (const char *at = strchr(row->raft, ':'); at != NULL; at = strchr(at + 1, ':')) {
        if (strcspn(at + 1, " ") == length && memcmp(at + 1, server, length) == 0) {
            return true;
        }
    }
    return false;
}

static int64_t count_replicas(const struct stream_row *origin)
{
    int64_t replicas = wide_signed(json_u64(json_span_text(origin->raw_config), "num_replicas"));
    return wide_later(replicas > 0 ? replicas : origin->replicas, 1);
}

static bool knows_members(const struct stream_row *origin)
{
    return origin->raft != NULL || origin->sole_server != NULL;
}

/* NEVER also for a server that has none of the origin's replicas. */
static int64_t replica_seen_ns(const struct model *model, const struct stream_row *origin,
                               uint32_t server)
{
    const struct server_row *row = &model->servers[server];
    bool knows_all = knows_members(origin) && !has_replica_on(origin, "?");
    bool is_replica = is_member_in(model, server, origin->region) &&
                      (!knows_all || has_replica_on(origin, row->name));
    return is_replica ? judge_last_answer(model, row) : NEVER;
}

int64_t origin_quorum_unseen_since(const struct model *model, const struct stream_row *origin)
{
    int64_t since_ns = NEVER, replicas = count_replicas(origin);
    for (int64_t unseen = 0; 2 * unseen <= replicas;) {
        int64_t next_ns = INT64_MAX, count = 0;
        for (uint32_t i = 0; i < model->server_count; i++) {
            int64_t seen_ns = replica_seen_ns(model, origin, i);
            if (seen_ns > since_ns && seen_ns <= next_ns) {
                count = seen_ns == next_ns ? count + 1 : 1;
                next_ns = seen_ns;
            }
        }
        if (count == 0) {
            return NEVER;
        }
        since_ns = next_ns;
        unseen += count;
    }
    return since_ns;
}

struct origin_quorum origin_quorum_of(const struct model *model, const struct stream_row *origin)
{
    int64_t replicas = count_replicas(origin);
    int64_t silent_servers = 0, responding = 0, disabled = 0;
    bool are_members_known = knows_members(origin);
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        if (!is_member_in(model, i, origin->region)) {
            continue;
        }
        if (is_lost(model, server)) {
            silent_servers++;
        } else if (!are_members_known || has_replica_on(origin, server->name)) {
            responding++;
            disabled += server->is_disabled ? 1 : 0;
        }
    }
    int64_t silent = wide_count(replicas - responding);
    if (!are_members_known) {
        silent = wide_later(silent, wide_least(silent_servers, replicas));
    }
    bool is_broken = stream_broken_by(model, origin) != NULL;
    return (struct origin_quorum){.replicas = (uint32_t)replicas,
                                  .silent = (uint32_t)silent,
                                  .works =
                                      2 * (replicas - silent - disabled) > replicas && !is_broken,
                                  .may_be_cut_off = 2 * silent > replicas};
}

/* ---- the hold ---- */

static const struct peer_row *find_peer(const struct model *model, const char *name)
{
    const struct claim *claim = hold_leader_claim(model);
    for (uint32_t i = 0; claim != NULL && i < claim->peer_count; i++) {
        if (text_equal(claim->peers[i].name, name)) {
            return &claim->peers[i];
        }
    }
    return NULL;
}

static int64_t observed_ns(const struct model *model)
{
    int64_t since_ns = wide_later(model->begun_mono_ns, model->refill_mono_ns);
    return since_ns == NEVER ? 0 : wide_count(model->mono_ns - since_ns);
}

/* The longest silence that this process, the observer or the meta leader has watched, unless another
 * of them has seen the server since. */
static int64_t silence_of(const struct model *model, const struct server_row *server,
                          bool has_observer)
{
    const struct peer_row *peer = find_peer(model, server->name);
    int64_t watched_ns = observed_ns(model), seen_ns = INT64_MAX;
    if (server->last_mono_ns != NEVER) {
        seen_ns = model_age(model, server->last_mono_ns);
    }
    if (server->past_mono_ns != NEVER) {
        int64_t age_ns = model_age(model, server->past_mono_ns);
        watched_ns = has_observer ? wide_later(watched_ns, age_ns) : watched_ns;
        seen_ns = wide_least(seen_ns, age_ns);
    }
    if (peer != NULL && peer->active_ns > 0) {
        watched_ns = wide_later(watched_ns, peer->active_ns);
        seen_ns = wide_least(seen_ns, peer->active_ns);
    }
    return wide_least(watched_ns, seen_ns);
}

int64_t servers_silent_ns(const struct model *model, uint32_t region)
{
    bool has_observer = model->observer.mono_ns != NEVER &&
                        model_age(model, model->observer.mono_ns) <= HEARTBEAT_NS;
    int64_t least_ns = INT64_MAX;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        if (is_member_in(model, i, region) && is_lost(model, server)) {
            least_ns = wide_least(least_ns, silence_of(model, server, has_observer));
        }
    }
    return least_ns != INT64_MAX ? least_ns : observed_ns(model);
}

int64_t servers_hold_left_ns(const struct model *model, uint32_t region, bool is_death_asserted)
{
    int64_t hold_ns = is_death_asserted ? wide_least(model->hold_ns, HOLD_LOOK_NS) : model->hold_ns;
    return wide_count(hold_ns - servers_silent_ns(model, region));
}
