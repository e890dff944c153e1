/*
 * judge_meta.c - the JetStream meta group: its leader, its quorum, and region-loss tolerance.
 *
 * Why:   no stream can be promoted without a meta quorum, and two equal regions lose it with either
 *        one. Operators must know that before an incident.
 * Rules: a leader is named only while its own claim is fresh, its server is up, and it has contact
 *        with a quorum. Alive = 1 + peers with 0 < active < 3 s; `active` 0 means never seen. A
 *        leader younger than 3 s may have no contact yet, so its quorum is unknown. A leader that
 *        missed two polls, or whose region is suspect, is not named. Each JetStream domain has its
 *        own group; model->meta then shows the least healthy one in a live region.
 */
#include <string.h>

#include "core/health/run_effects.h"
#include "core/model/wiring.h"
#include "farshore/base/text.h"
#include "farshore/core/health/view_two_regions.h"
#include "witness_impl.h"

static bool is_peer_alive(const struct peer_row *peer)
{
    return !peer->is_offline && peer->active_ns > 0 && peer->active_ns < PEER_ALIVE_NS;
}

/* A peer that the leader has never seen. It counts as dead unless the leader is new. */
static bool is_peer_unseen(const struct peer_row *peer)
{
    return !peer->is_offline && peer->active_ns <= 0;
}

static int64_t alive_of(const struct claim *claim)
{
    int64_t alive = 1;
    for (uint32_t i = 0; i < claim->peer_count; i++) {
        alive += is_peer_alive(&claim->peers[i]) ? 1 : 0;
    }
    return alive;
}

static int64_t count_unseen(const struct claim *claim)
{
    int64_t unseen = 0;
    for (uint32_t i = 0; i < claim->peer_count; i++) {
        unseen += is_peer_unseen(&claim->peers[i]) ? 1 : 0;
    }
    return unseen;
}

static bool is_young(const struct model *model, const struct claim *claim)
{
    return model_age(model, claim->first_mono_ns) < PEER_ALIVE_NS;
}

static bool is_fresh(const struct model *model, const struct claim *claim)
{
    if (claim->server == ROW_NONE || claim->mono_ns == NEVER) {
        return false;
    }
    const struct server_row *row = &model->servers[claim->server];
    return row->state == SERVER_UP && !judge_is_dying(&model->regions[row->region]) &&
           witness_is_within(model, witness_since_refill(model, claim->mono_ns),
                             model->interval_ns * 5 / 2);
}

/* The claim to believe: with a quorum before without, then the later one. */
static const struct claim *best_claim(const struct model *model, uint32_t domain)
{
    const struct claim *best = NULL;
    for (size_t i = 0; i < CLAIMS; i++) {
        const struct claim *claim = &model->meta.claims[i];
        if (!is_fresh(model, claim) || model->servers[claim->server].domain != domain) {
            continue;
        }
        bool has_quorum = alive_of(claim) >= claim->quorum;
        bool best_has = best != NULL && alive_of(best) >= best->quorum;
        if (best == NULL || (has_quorum && !best_has) ||
            (has_quorum == best_has && claim->mono_ns > best->mono_ns)) {
            best = claim;
        }
    }
    return best;
}

enum tri judge_lists_peer(const struct model *model, uint32_t server)
{
    const struct server_row *row = &model->servers[server];
    if (wiring_is_standalone(model, row->region)) { /* a responding server has replaced any other */
        return row->state == SERVER_UP ? TRI_YES : TRI_NO;
    }
    const struct claim *claim = best_claim(model, row->domain);
    if (claim == NULL || is_young(model, claim) || alive_of(claim) < claim->quorum) {
        return TRI_UNKNOWN;
    }
    bool has_unknown_peer = false;
    for (uint32_t i = 0; i < claim->peer_count; i++) {
        if (claim->peers[i].server == server ||
            text_equal(claim->peers[i].name, model->servers[server].name)) {
            return TRI_YES;
        }
        has_unknown_peer = has_unknown_peer || claim->peers[i].server == ROW_NONE;
    }
    bool is_whole = (int64_t)claim->peer_count + 1 == claim->size;
    return claim->server == server ? TRI_YES : has_unknown_peer || !is_whole ? TRI_UNKNOWN : TRI_NO;
}

enum tri judge_is_member(const struct model *model, uint32_t server)
{
    return model->servers[server].meta.is_member;
}

uint32_t judge_awaited_server(const struct model *model)
{
    uint32_t server = server_find_removed(model);
    return server != ROW_NONE && judge_is_member(model, server) != TRI_YES ? server : ROW_NONE;
}

bool judge_has_only_empty_logs(const struct model *model, uint32_t region)
{
    bool is_any = false;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        bool responds = row->state == SERVER_UP || row->state == SERVER_STALE;
        if (row->name == NULL || row->region != region || !row->has_jetstream || !responds) {
            continue;
        }
        if (row->meta.has_empty_log != TRI_YES) {
            return false;
        }
        is_any = true;
    }
    return is_any;
}

enum tri judge_is_current(const struct model *model, uint32_t server)
{
    const struct claim *claim = best_claim(model, model->servers[server].domain);
    if (claim == NULL || alive_of(claim) < claim->quorum) {
        return TRI_UNKNOWN;
    }
    for (uint32_t i = 0; i < claim->peer_count; i++) {
        const struct peer_row *peer = &claim->peers[i];
        if (peer->server == server || text_equal(peer->name, model->servers[server].name)) {
            return peer->is_current && is_peer_alive(peer) ? TRI_YES : TRI_NO;
        }
    }
    return claim->server == server ? TRI_YES : TRI_UNKNOWN;
}

static bool lists_as_silent(const struct claim *claim, const char *name)
{
    for (uint32_t i = 0; i < claim->peer_count; i++) {
        if (text_equal(claim->peers[i].name, name)) {
            return !is_peer_alive(&claim->peers[i]);
        }
    }
    return false;
}

bool judge_is_peer_silent(const struct model *model, const char *name)
{
    const struct claim *claim = best_claim(model, 0);
    return claim != NULL && !is_young(model, claim) && lists_as_silent(claim, name);
}

bool judge_lacks_contact(const struct model *model, const struct server_row *row)
{
    const struct claim *claim = best_claim(model, row->domain);
    return claim != NULL && lists_as_silent(claim, row->name);
}

bool judge_has_contact(const struct model *model, const struct server_row *row)
{
    const struct claim *claim = best_claim(model, row->domain);
    for (uint32_t i = 0; claim != NULL && i < claim->peer_count; i++) {
        if (text_equal(claim->peers[i].name, row->name)) {
            return is_peer_alive(&claim->peers[i]);
        }
    }
    return false;
}

bool judge_peers_of(const struct model *model, uint32_t region, struct peer_reports *out)
{
    const struct claim *claim = best_claim(model, model_domain(model, region));
    if (claim == NULL || alive_of(claim) < claim->quorum) {
        return false; /* a leader without a quorum may itself be cut off */
    }
    *out = (struct peer_reports){.leader_region = model->servers[claim->server].region,
                                 .is_young = is_young(model, claim),
                                 .claim_mono_ns = claim->mono_ns,
                                 .newest_mono_ns = NEVER};
    for (uint32_t i = 0; i < claim->peer_count; i++) {
        const struct peer_row *peer = &claim->peers[i];
        if (peer->server == ROW_NONE || model->servers[peer->server].region != region) {
            continue;
        }
        out->known++;
        out->alive += is_peer_alive(peer) ? 1 : 0;
        int64_t received = is_peer_alive(peer) ? claim->mono_ns - peer->active_ns : NEVER;
        out->newest_mono_ns = received > out->newest_mono_ns ? received : out->newest_mono_ns;
    }
    return out->known > 0;
}

/* True if the region may be up although we cannot reach it: other regions have not lost it. */
static bool is_out_of_sight(const struct region_row *region)
{
    bool is_lost = region->verdict == VERDICT_DOWN || region->verdict == VERDICT_RETIRED ||
                   region->said.is_downable;
    bool is_seen = region->verdict == VERDICT_OK || region->verdict == VERDICT_DEGRADED;
    return !is_lost && !is_seen;
}

struct peers_seen {
    int64_t answering, out_of_sight;
    int64_t empty;   /* of those that answer: their meta log is empty */
    bool is_rescued; /* one that answers is */
};

/*
 * Without a leader: count the peers that respond to us, and those that may be up but unreachable.
 */
static struct peers_seen count_seen(const struct model *model, uint32_t domain)
{
    struct peers_seen seen = {0};
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name == NULL || !row->has_jetstream || row->domain != domain ||
            judge_is_member(model, i) == TRI_NO) {
            continue;
        }
        bool is_there = row->state == SERVER_UP && !judge_is_dying(&model->regions[row->region]);
        bool may_be = !is_there && !row->has_shut_down && row->state != SERVER_GONE &&
                      is_out_of_sight(&model->regions[row->region]);
        seen.answering += is_there ? 1 : 0;
        seen.out_of_sight += may_be ? 1 : 0;
        seen.empty += is_there && row->meta.has_empty_log == TRI_YES ? 1 : 0;
        seen.is_rescued = seen.is_rescued || (is_there && row->meta.is_rescued);
    }
    return seen;
}

static enum tri quorum_without_leader(const struct model *model, const struct domain_meta *known,
                                      const struct peers_seen *seen)
{
    bool is_deaf = model->last_answer_mono_ns == NEVER ||
                   model_age(model, model->last_answer_mono_ns) > MISSES * model->interval_ns;
    if (known->size == 0 || is_deaf) {
        return TRI_UNKNOWN;
    }
    if (model_age(model, known->sized_mono_ns) <= MISSES * model->interval_ns) {
        return TRI_UNKNOWN; /* not all could have answered yet */
    }
    /* The vote of a server with an empty log counts only in a rescue, when all servers vote, or in a new group. */
    int64_t voters = seen->answering + seen->out_of_sight;
    if (!seen->is_rescued && voters < known->size && seen->empty < seen->answering) {
        voters -= seen->empty;
    }
    /* With enough possible peers, an election may be running, or the leader is unreachable. */
    return voters < known->quorum ? TRI_NO : TRI_UNKNOWN;
}

/* A meta group as it is now. */
struct group {
    struct domain_meta known;
    const struct claim *claim; /* NULL: no server claims to lead it */
    uint32_t leader;           /* ROW_NONE none with a quorum */
    int64_t alive;
};

static struct group read_group(const struct model *model, uint32_t domain, struct domain_meta known)
{
    struct group group = {.known = known, .claim = best_claim(model, domain), .leader = ROW_NONE};
    const struct claim *claim = group.claim;
    if (claim == NULL) {
        struct peers_seen seen = count_seen(model, domain);
        group.alive = seen.answering;
        if (model->meta.was_rescued && !seen.is_rescued && known.size > 0) {
            group.known.quorum = known.size / 2 + 1;
        }
        group.known.has_quorum = quorum_without_leader(model, &group.known, &seen);
        return group;
    }
    group.known.size = claim->size;
    group.known.quorum = claim->quorum;
    group.alive = alive_of(claim);
    if (group.alive >= claim->quorum) {
        group.leader = claim->server;
        group.known.has_quorum = TRI_YES;
        return group;
    }
    bool may_reach = is_young(model, claim) && group.alive + count_unseen(claim) >= claim->quorum;
    group.known.has_quorum = may_reach ? TRI_UNKNOWN : TRI_NO;
    return group;
}

static void show_group(struct model *model, const struct group *group)
{
    struct meta_state *meta = &model->meta;
    meta->size = group->known.size;
    meta->quorum = group->known.quorum;
    meta->alive = group->alive;
    meta->is_alive_counted = group->claim == NULL;
    meta->judged_mono_ns = group->claim != NULL ? group->claim->mono_ns : meta->judged_mono_ns;
}

static void update_leader(struct model *model, uint32_t leader)
{
    struct meta_state *meta = &model->meta;
    if (leader == meta->leader) {
        return;
    }
    uint32_t before = meta->leader;
    meta->leader = leader;
    model_begin_since(model, &meta->since);
    struct change_row *line = NULL;
    if (leader != ROW_NONE) {
        meta->last_leader = leader;
        line = CHANGE(model, SEV_INFO, "JetStream meta leader is ", model->servers[leader].name,
                      " in ", model->regions[model->servers[leader].region].name);
    } else {
        line = CHANGE(model, SEV_WARN, "JetStream meta leader unknown; it was ",
                      model->servers[before].name);
    }
    run_effect_note(model, line, EFFECT_META_LEADER, 0);
}

static void update_quorum(struct model *model, enum tri has_quorum)
{
    struct meta_state *meta = &model->meta;
    if (has_quorum == meta->has_quorum) {
        return;
    }
    enum tri before = meta->has_quorum;
    meta->has_quorum = has_quorum;
    if (has_quorum == TRI_NO) {
        CHANGE(model, SEV_CRIT,
               "JetStream meta group has NO QUORUM: no stream can be created or changed");
    } else if (has_quorum == TRI_YES && before == TRI_NO) {
        CHANGE(model, SEV_INFO, "JetStream meta group has a quorum again");
    }
}

static bool is_own_domain(const struct model *model, uint32_t region)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (i != region && model_domain(model, i) == model_domain(model, region)) {
            return false;
        }
    }
    return wiring_has_several_jetstreams(model);
}

enum tri judge_survives(const struct model *model, uint32_t region)
{
    if (is_own_domain(model, region)) {
        return TRI_YES; /* no other meta group has a peer there */
    }
    const struct claim *claim = best_claim(model, model_domain(model, region));
    if (claim == NULL) {
        return TRI_UNKNOWN;
    }
    bool is_new_leader = is_young(model, claim);
    int64_t sure = model->servers[claim->server].region != region ? 1 : 0;
    int64_t unsure = 0;
    for (uint32_t i = 0; i < claim->peer_count; i++) {
        const struct peer_row *peer = &claim->peers[i];
        bool is_elsewhere =
            peer->server != ROW_NONE && model->servers[peer->server].region != region;
        if (is_peer_alive(peer)) {
            sure += is_elsewhere ? 1 : 0;
            unsure += peer->server == ROW_NONE ? 1 : 0;
        } else if (is_new_leader && is_peer_unseen(peer)) {
            unsure += is_elsewhere || peer->server == ROW_NONE ? 1 : 0;
        }
    }
    /* Dead peers count for the size: a region's loss does not shrink the group. */
    return sure >= claim->quorum ? TRI_YES : sure + unsure >= claim->quorum ? TRI_UNKNOWN : TRI_NO;
}

static void update_survival(struct model *model)
{
    for (uint32_t i = 0; i < model->region_count && i < 16 && !wiring_is_single(model); i++) {
        enum tri survives = judge_survives(model, i);
        enum tri before = model->meta.survives[i];
        if (survives == TRI_UNKNOWN || survives == before) {
            continue;
        }
        model->meta.survives[i] = survives;
        const char *name = model->regions[i].name;
        if (survives == TRI_NO) {
            /* Whether the key applies is unknown until every server has replied and a plan
             * exists. The title warns if it does not. */
            bool is_expected = two_regions_reason(model) != NULL && model->region_count == 2 &&
                               model->meta.alive == model->meta.size;
            CHANGE(model, is_expected ? SEV_INFO : SEV_WARN,
                   "JetStream quorum would not survive the loss of ", name);
        } else if (before == TRI_NO) {
            CHANGE(model, SEV_INFO, "JetStream quorum would survive the loss of ", name);
        }
    }
}

/* ---- several JetStream domains ---- */

static bool is_first_of_domain(const struct model *model, uint32_t region)
{
    return wiring_first_region(model, model_domain(model, region)) == region;
}

static struct group read_domain(const struct model *model, uint32_t region)
{
    return read_group(model, model_domain(model, region), model->regions[region].wiring.meta);
}

static void judge_domain(struct model *model, uint32_t region, const struct group *group)
{
    struct domain_meta *meta = &model->regions[region].wiring.meta;
    const char *name = wiring_domain_name(model, region);
    if (group->known.has_quorum == TRI_NO && meta->has_quorum != TRI_NO) {
        CHANGE(model, SEV_CRIT, "the meta group of JetStream domain ", name, " has NO QUORUM");
    } else if (group->known.has_quorum == TRI_YES && meta->has_quorum != TRI_YES) {
        CHANGE(model, SEV_INFO, "the meta leader of JetStream domain ", name, " is ",
               model->servers[group->leader].name);
    }
    *meta = group->known;
}

/* How much a domain's group needs attention. That of a silent region is explained by its verdict. */
static int urgency_of(const struct model *model, uint32_t region, const struct group *group)
{
    if (judge_is_dying(&model->regions[region]) && group->leader == ROW_NONE) {
        return 0;
    }
    if (wiring_is_standalone(model, region) || !model->regions[region].wiring.is_known) {
        return 1;
    }
    switch (group->known.has_quorum) {
    case TRI_YES:
        return group->alive < group->known.size ? 3 : 2;
    case TRI_UNKNOWN:
        return 4;
    case TRI_NO:
        break;
    }
    return 5;
}

/* The first region of the domain that model->meta shows. */
static uint32_t shown_region(const struct model *model)
{
    uint32_t shown = 0;
    int most = -1;
    for (uint32_t i = 0; i < model->region_count; i++) {
        struct group group = read_domain(model, i);
        if (is_first_of_domain(model, i) && urgency_of(model, i, &group) > most) {
            most = urgency_of(model, i, &group);
            shown = i;
        }
    }
    return shown;
}

static void judge_domains(struct model *model)
{
    struct meta_state *meta = &model->meta;
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (is_first_of_domain(model, i)) {
            struct group group = read_domain(model, i);
            judge_domain(model, i, &group);
        }
    }
    struct group shown = read_domain(model, shown_region(model));
    show_group(model, &shown);
    if (shown.leader != meta->leader) {
        model_begin_since(model, &meta->since);
    }
    meta->leader = shown.leader;
    meta->last_leader = shown.leader;
    meta->has_quorum = shown.known.has_quorum;
}

static struct domain_meta known_of(const struct meta_state *meta)
{
    return (struct domain_meta){
        .size = meta->size, .quorum = meta->quorum, .sized_mono_ns = meta->sized_mono_ns};
}

void judge_meta_size(struct model *model, uint32_t server, const struct evt_meta *event)
{
    int64_t quorum = event->quorum_needed > 0 ? event->quorum_needed : event->size / 2 + 1;
    uint32_t first = wiring_first_region(model, model->servers[server].domain);
    /* A server whose log was set aside still lists the peers that it had before. */
    bool may_be_old = event->leader == NULL && event->peers > 0 &&
                      model->servers[server].meta.has_empty_log != TRI_NO;
    if (event->size <= 0) {
        return;
    }
    if (wiring_has_several_jetstreams(model) && first != ROW_NONE) {
        struct domain_meta *meta = &model->regions[first].wiring.meta;
        if (meta->size == 0) {
            *meta = (struct domain_meta){event->size, quorum, model->mono_ns, TRI_UNKNOWN};
        }
    } else if (model->meta.size == 0 || (model->meta.is_size_guessed && !may_be_old)) {
        model->meta.is_size_guessed = may_be_old;
        model->meta.sized_mono_ns =
            model->meta.size == 0 ? model->mono_ns : model->meta.sized_mono_ns;
        model->meta.size = event->size;
        model->meta.quorum = quorum;
    }
}

void judge_meta(struct model *model)
{
    if (wiring_has_several_jetstreams(model)) {
        judge_domains(model);
        return;
    }
    struct group group = read_group(model, 0, known_of(&model->meta));
    show_group(model, &group);
    update_leader(model, group.leader);
    update_quorum(model, group.known.has_quorum);
    if (group.leader != ROW_NONE) {
        update_survival(model);
    }
}

bool judge_is_meta_leader(const struct model *model, uint32_t server)
{
    uint32_t first = wiring_first_region(model, model->servers[server].domain);
    bool is_one = !wiring_has_several_jetstreams(model) || first == ROW_NONE;
    return (is_one ? model->meta.leader : read_domain(model, first).leader) == server;
}

/* ---- views ---- */

size_t view_domains(const struct model *model)
{
    size_t count = 0;
    for (uint32_t i = 0; wiring_has_several_jetstreams(model) && i < model->region_count; i++) {
        count += is_first_of_domain(model, i) ? 1 : 0;
    }
    return count;
}

void view_domain(const struct model *model, size_t index, struct domain_view *out)
{
    uint32_t region = 0;
    while (!is_first_of_domain(model, region) || index-- > 0) {
        region++;
    }
    struct group group = read_domain(model, region);
    *out = (struct domain_view){
        .name = model->regions[region].wiring.domain_name,
        .region = model->regions[region].name,
        .is_standalone = wiring_is_standalone(model, region),
        .leader = group.leader != ROW_NONE ? model->servers[group.leader].name : NULL,
        .size = group.known.size,
        .quorum = group.known.quorum,
        .alive = group.alive,
        .has_quorum = group.known.has_quorum,
    };
}

void view_meta(const struct model *model, struct meta_view *out)
{
    const struct meta_state *meta = &model->meta;
    memset(out, 0, sizeof(*out));
    int64_t age = meta->judged_mono_ns == NEVER ? -1 : model->mono_ns - meta->judged_mono_ns;
    enum trust trust = meta->size == 0          ? TRUST_UNKNOWN
                       : meta->is_alive_counted ? TRUST_LAST_KNOWN
                                                : TRUST_OK;
    out->size = (struct value){.number = meta->size, .age_ns = age, .trust = trust};
    out->quorum = (struct value){.number = meta->quorum, .age_ns = age, .trust = trust};
    out->alive = (struct value){.number = meta->alive, .age_ns = age, .trust = trust};
    if (meta->is_alive_counted && meta->size > 0) {
        out->alive.age_ns = 0; /* our own current count, not the leader's */
    }
    out->silent = trust == TRUST_OK && !meta->attention.is_quiet ? meta->size - meta->alive : 0;
    out->has_quorum = meta->has_quorum;
    out->is_absent = meta->size == 0 && model->region_count > 0 &&
                     wiring_is_standalone(model, shown_region(model));
    out->leader_age_ns = age;
    out->for_ns = model->mono_ns - meta->since.mono_ns;
    if (meta->leader != ROW_NONE) {
        out->leader = model->servers[meta->leader].name;
        out->leader_region = model->regions[model->servers[meta->leader].region].name;
    }
    if (meta->last_leader != ROW_NONE) {
        out->last_leader = model->servers[meta->last_leader].name;
    }
}

enum tri view_meta_survives(const struct model *model, size_t region_index)
{
    return judge_survives(model, (uint32_t)region_index);
}
