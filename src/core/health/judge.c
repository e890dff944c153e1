/*
 * judge.c - states of servers and links from samples.
 *
 * Why:   silence is not an event, so each tick checks which servers have stopped responding.
 * How:   a server's state follows from the age of its last response. That of link A->B follows from
 *        how many responding servers of A list an outbound connection to B.
 * Rules: a state change is logged once. Time in which this process was suspended does not count
 *        (model_age). Missing data gives UNKNOWN, never OK.
 * See:   docs/develop/architecture.md; docs/reference/concepts.md "Verdicts".
 */
#include "judge.h"

#include <string.h>

#include "congestion.h"
#include "core/model/wiring.h"
#include "restarts.h"

int64_t judge_streams_interval(const struct model *model, uint32_t region)
{
    int64_t own = region != ROW_NONE ? model->regions[region].streams_interval_ns : 0;
    return own > model->interval_ns ? own : model->interval_ns;
}

/* ---- servers ---- */

bool judge_is_silent(const struct model *model, const struct server_row *row)
{
    return model_age(model, row->last_mono_ns) > MISSES * model->interval_ns;
}

int64_t judge_last_answer(const struct model *model, const struct server_row *row)
{
    bool is_missed = row->last_mono_ns == NEVER && judge_is_dying(&model->regions[row->region]);
    return is_missed ? row->past_mono_ns : row->last_mono_ns;
}

static enum server_state state_of_server(const struct model *model, const struct server_row *row)
{
    int64_t last_ns = judge_last_answer(model, row);
    if (row->has_shut_down) {
        return SERVER_GONE;
    }
    if (last_ns == NEVER) {
        return SERVER_UNKNOWN;
    }
    if (!judge_is_silent(model, row)) {
        return SERVER_UP;
    }
    bool is_blind = model->regions[row->region].verdict == VERDICT_BLIND;
    bool is_stale = model_age(model, last_ns) < SERVER_DOWN_NS ||
                    (is_blind && row->state != SERVER_DOWN); /* never DOWN while blind */
    return is_stale ? SERVER_STALE : SERVER_DOWN;
}

void judge_server(struct model *model, uint32_t server)
{
    struct server_row *row = &model->servers[server];
    enum server_state state = state_of_server(model, row);
    if (state == row->state) {
        return;
    }
    enum server_state before = row->state;
    row->state = state;
    model_begin_since(model, &row->since);
    if (!model_has_system_account(model)) {
        return; /* the row is a region's account API, whose state is the region's verdict */
    }
    if (state == SERVER_GONE) {
        /* A fence publishes a silent server's SHUTDOWN event, which looks like the server's own. */
        CHANGE_OF(model, TOPIC_SERVER, SEV_WARN, "server ", row->name,
                  before == SERVER_UP ? " was shut down"
                                      : " is marked offline, but may still be running");
    } else if (before == SERVER_UNKNOWN && state == SERVER_UP) {
        CHANGE_OF(model, TOPIC_SERVER, SEV_INFO, "server ", row->name, " is up, version ",
                  row->version != NULL ? row->version : "?");
    } else {
        struct change_row *line = CHANGE_OF(
            model, TOPIC_SERVER_STATE, severity_of_server(state), "server ", row->name, " ",
            name_of(&names_server_state, before), " -> ", name_of(&names_server_state, state));
        if (line != NULL) {
            line->region = row->region + 1;
        }
    }
}

/* ---- links ---- */

static bool has_outbound(const struct server_row *row, uint32_t remote)
{
    for (uint32_t i = 0; i < row->gateway_count; i++) {
        if (row->gateways[i].remote == remote) {
            return row->gateways[i].is_up;
        }
    }
    return false;
}

#define CONNECTING_NS (5 * NS_PER_S)

static enum link_state state_of_link(const struct model *model, const struct link_row *link)
{
    uint32_t answering = 0;
    uint32_t connected = 0;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        bool is_fresh = model_age(model, row->gateways_mono_ns) <= MISSES * model->interval_ns;
        if (row->region != link->from || row->state != SERVER_UP || !is_fresh) {
            continue;
        }
        answering++;
        connected += has_outbound(row, link->to) ? 1 : 0;
    }
    /* A server that has just started responds before its gateways have connected. */
    bool is_connecting = link->state == LINK_UNKNOWN && connected < answering &&
                         model_age(model, model->regions[link->from].back_mono_ns) < CONNECTING_NS;
    if (answering == 0 || is_connecting) {
        return LINK_UNKNOWN;
    }
    if (connected > 0) {
        return connected == answering ? LINK_UP : LINK_DEGRADED;
    }
    /* All outbound connections may have led to the one server that has shut down. */
    return link->state != LINK_DOWN && region_is_restarting(model, link->to, CONNECTING_NS)
               ? LINK_DEGRADED
               : LINK_DOWN;
}

/* Is any server that answers connected to the region, or to a server of no configured region? */
static bool is_joined(const struct model *model, uint32_t region, bool *has_unknown_peers)
{
    bool is_any = false;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->state == SERVER_UP) {
            is_any = is_any || has_outbound(row, region);
            *has_unknown_peers = *has_unknown_peers || row->wiring.has_unknown_peers;
        }
    }
    return is_any;
}

/*
 * Two regions that were never seen connected may be joined through a third one, or through servers that
 * have not answered us. Their link is down only where neither can be the case.
 */
static bool is_surely_cut(const struct model *model, const struct link_row *link, bool is_isolated)
{
    bool has_unknown_peers = false;
    bool is_from_joined = is_joined(model, link->from, &has_unknown_peers);
    bool is_to_joined = is_joined(model, link->to, &has_unknown_peers);
    bool may_be_indirect = is_from_joined && is_to_joined && !wiring_is_stretched(model);
    return (is_isolated && !is_from_joined) || (!has_unknown_peers && !may_be_indirect);
}

struct peer_tally {
    uint32_t answering, reported, settled; /* all; with a fresh list; with a second one */
    uint32_t connected, spokes, missing;   /* missing: it should be connected */
    bool has_unknown_peers;
};

static struct peer_tally tally_peers(const struct model *model, const struct link_row *link)
{
    struct peer_tally tally = {0};
    bool is_mesh = wiring_is_stretched(model);
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        const struct server_wiring *wiring = &row->wiring;
        if (row->region != link->from || row->state != SERVER_UP) {
            continue;
        }
        tally.answering++;
        if (wiring->lists == 0 ||
            model_age(model, wiring->links_mono_ns) > MISSES * model->interval_ns) {
            continue;
        }
        tally.reported++;
        tally.settled += wiring->lists > 1 ? 1 : 0;
        tally.has_unknown_peers = tally.has_unknown_peers || wiring->has_unknown_peers;
        bool is_connected = has_outbound(row, link->to);
        tally.connected += is_connected ? 1 : 0;
        tally.missing +=
            !is_connected && wiring->lists > 1 && (is_mesh || wiring->has_leaf_remotes) ? 1 : 0;
        for (uint32_t g = 0; is_connected && g < row->gateway_count; g++) {
            tally.spokes +=
                row->gateways[g].remote == link->to && row->gateways[g].is_spoke ? 1 : 0;
        }
    }
    return tally;
}

/*
 * Every server of a cluster has routes to the others, and every leaf with remotes connects to its hub.
 * But the leaves choose among the servers of the hub, so there one connection is enough.
 */
static enum link_state state_of_peer_link(const struct model *model, const struct link_row *link)
{
    struct peer_tally tally = tally_peers(model, link);
    if (tally.connected > 0) {
        bool needs_all = wiring_is_stretched(model) || tally.spokes > 0;
        return needs_all && tally.missing > 0 ? LINK_DEGRADED : LINK_UP;
    }
    if (tally.reported == 0 || tally.reported < tally.answering) {
        return link->state == LINK_DOWN && tally.reported > 0 ? LINK_DOWN : LINK_UNKNOWN;
    }
    bool is_cut = link->was_connected || (tally.settled == tally.answering &&
                                          is_surely_cut(model, link, !tally.has_unknown_peers));
    return is_cut ? LINK_DOWN : LINK_UNKNOWN;
}

static char bar_of_link(enum link_state state)
{
    static const char bars[] = {
        [LINK_UNKNOWN] = '?', [LINK_UP] = '#', [LINK_DEGRADED] = '+', [LINK_DOWN] = '.'};
    return bars[state];
}

/* Each step shows its worst state, so that a one-second outage stays visible. */
static void draw_bar(const struct model *model, struct link_row *link)
{
    static const char order[] = " #?+.";
    int64_t step = model->mono_ns / STEP_NS;
    for (int64_t n = 0; link->bar_step < step && n < STEPS; n++, link->bar_step++) {
        memmove(link->bar, link->bar + 1, STEPS - 1);
        link->bar[STEPS - 1] = ' ';
    }
    link->bar_step = step;
    char now = bar_of_link(link->state);
    const char *shown = strchr(order, link->bar[STEPS - 1]);
    if (shown == NULL || strchr(order, now) > shown) {
        link->bar[STEPS - 1] = now;
    }
}

/* A link is as old as its oldest connection. If that is newer than before, the link reconnected. */
static void note_healing(const struct model *model, struct link_row *link)
{
    int64_t oldest = NEVER;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        for (uint32_t g = 0; row->region == link->from && g < row->gateway_count; g++) {
            const struct gateway_row *gateway = &row->gateways[g];
            bool is_it = gateway->remote == link->to && gateway->is_up;
            if (is_it && (oldest == NEVER || gateway->up_mono_ns < oldest)) {
                oldest = gateway->up_mono_ns;
            }
        }
    }
    link->healed_mono_ns = oldest > link->healed_mono_ns ? oldest : link->healed_mono_ns;
}

static void judge_link(struct model *model, struct link_row *link)
{
    bool has_gateways = wiring_link_kind(model, link->from, link->to) == LINK_BY_GATEWAYS;
    enum link_state state =
        has_gateways ? state_of_link(model, link) : state_of_peer_link(model, link);
    link->was_connected =
        link->was_connected || (!has_gateways && (state == LINK_UP || state == LINK_DEGRADED));
    enum link_state before = link->state;
    if (state != before) {
        link->state = state;
        model_begin_since(model, &link->since);
        note_healing(model, link);
        const char *from = model->regions[link->from].name;
        const char *to = model->regions[link->to].name;
        bool is_gateway = wiring_link_kind(model, link->from, link->to) == LINK_BY_GATEWAYS;
        CHANGE_OF(model, is_gateway ? TOPIC_GATEWAY_STATE : TOPIC_LINK, severity_of_link(state),
                  wiring_link_name(model, link->from, link->to), " ", from, " -> ", to, "  ",
                  name_of(&names_link_state, before), " -> ", name_of(&names_link_state, state));
    }
    congestion_evaluate(model, link);
    draw_bar(model, link);
}

void judge_links_of(struct model *model, uint32_t region)
{
    for (uint32_t i = 0; i < model->link_count; i++) {
        if (model->links[i].from == region) {
            judge_link(model, &model->links[i]);
        }
    }
}

/* ---- severities ---- */

enum severity severity_of_says(enum witness_says says)
{
    switch (says) {
    case SAYS_UP:
        return SEV_OK;
    case SAYS_SICK:
        return SEV_WARN;
    case SAYS_SILENT:
        return SEV_CRIT;
    case SAYS_NOTHING:
        return SEV_UNKNOWN;
    }
    return SEV_UNKNOWN;
}

enum severity severity_of_verdict(enum verdict verdict)
{
    switch (verdict) {
    case VERDICT_OK:
        return SEV_OK;
    case VERDICT_RETIRED:
        return SEV_INFO;
    case VERDICT_DEGRADED:
    case VERDICT_SUSPECT:
        return SEV_WARN;
    case VERDICT_FLAPPING:
    case VERDICT_PARTITION:
    case VERDICT_UNREACHABLE:
    case VERDICT_DOWN:
        return SEV_CRIT;
    case VERDICT_BLIND:
    case VERDICT_UNKNOWN:
        return SEV_UNKNOWN;
    }
    return SEV_UNKNOWN;
}

enum severity severity_of_server(enum server_state state)
{
    switch (state) {
    case SERVER_UP:
        return SEV_OK;
    case SERVER_STALE:
    case SERVER_GONE:
        return SEV_WARN;
    case SERVER_DOWN:
        return SEV_CRIT;
    case SERVER_UNKNOWN:
        return SEV_UNKNOWN;
    }
    return SEV_UNKNOWN;
}

enum severity severity_of_link(enum link_state state)
{
    switch (state) {
    case LINK_UP:
        return SEV_OK;
    case LINK_DEGRADED:
        return SEV_WARN;
    case LINK_DOWN:
        return SEV_CRIT;
    case LINK_UNKNOWN:
        return SEV_UNKNOWN;
    }
    return SEV_UNKNOWN;
}

enum severity severity_of_mirror(enum mirror_state state)
{
    switch (state) {
    case MIRROR_CAUGHT_UP:
        return SEV_OK;
    case MIRROR_BEHIND:
    case MIRROR_ASLEEP:
        return SEV_WARN;
    case MIRROR_STALLED:
    case MIRROR_LAST_KNOWN:
        return SEV_CRIT;
    case MIRROR_UNKNOWN:
        return SEV_UNKNOWN;
    }
    return SEV_UNKNOWN;
}
