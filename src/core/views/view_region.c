/*
 * view_region.c - views of the session, regions, servers and links.
 *
 * Rules: ages and rates are computed on read. A value's trust depends on its age, and on whether
 *        its server still responds.
 */
#include <string.h>

#include "core/health/congestion.h"
#include "core/health/consumers/applications.h"
#include "core/health/regions/witness_impl.h"
#include "core/model/model_impl.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/wide.h"
#include "shown_links.h"

#define SLOW_SAMPLE_NS (35 * NS_PER_S) /* 3.5 intervals of STATSZ and VARZ */
#define RTT_STALE_NS (30 * NS_PER_S)   /* gateway round trips are refreshed by pings only */

static int64_t age_or_never(const struct model *model, int64_t mono_ns)
{
    return mono_ns == NEVER ? -1 : model->mono_ns - mono_ns;
}

static struct value value_of(const struct model *model, int64_t number, int64_t mono_ns,
                             int64_t stale_ns, bool is_source_up)
{
    struct value value = {.number = number, .age_ns = age_or_never(model, mono_ns)};
    value.trust = mono_ns == NEVER          ? TRUST_UNKNOWN
                  : !is_source_up           ? TRUST_LAST_KNOWN
                  : value.age_ns > stale_ns ? TRUST_STALE
                                            : TRUST_OK;
    return value;
}

void view_session(const struct model *model, struct session_view *out)
{
    memset(out, 0, sizeof(*out));
    out->version = model->version;
    out->mode = model->mode;
    out->context = model->context;
    out->operator_name = model->operator_name;
    out->host = model->host;
    out->data_age_ns = age_or_never(model, model->last_answer_mono_ns);
    out->interval_ns = model->interval_ns;
    out->hold_ns = model->hold_ns;
    out->lag_warn_ns = model->lag_warn_ns;
    out->rpo_ns = model->rpo_ns;
    out->api_rto_ns = model->api_rto_ns;
    out->stream_rto_ns = model->stream_rto_ns;
    out->late_ns = model->mono_ns - model->late_mono_ns <= 2 * STEP_NS ? model->late_ns : 0;
    for (uint32_t i = 0; i < model->region_count; i++) {
        const struct region_row *row = &model->regions[i];
        out->connections_all += witness_is_direct(row) ? 1 : 0;
        out->connections_up += row->is_configured && row->conn == CONN_UP ? 1 : 0;
    }
    out->own_link = witness_own_link(model);
}

size_t view_regions(const struct model *model)
{
    return model->region_count;
}

/* A command such as `status` lists no clients, and has the observer's list. An old one serves only for a
 * region that is down. */
static struct value count_applications(const struct model *model, const struct region_row *row,
                                       bool is_up)
{
    if (row->census.count > 0) {
        return value_of(model, row->census.values[SERIES - 1], row->census_mono_ns, SLOW_SAMPLE_NS,
                        is_up);
    }
    const struct application_list_row *list =
        application_list_find(model, row->name, APPLICATION_CLIENT);
    bool is_whole = list != NULL && list->at_ns > 0 && !list->is_partial;
    int64_t age_ns = is_whole ? wide_count(wide_minus(model->at_ns, list->at_ns)) : -1;
    if (!is_whole || (is_up && age_ns > SLOW_SAMPLE_NS)) {
        return (struct value){.trust = TRUST_UNKNOWN};
    }
    return (struct value){.number = applications_count_clients(model, row),
                          .age_ns = age_ns,
                          .trust = is_up ? TRUST_OK : TRUST_LAST_KNOWN};
}

static void view_clients(const struct model *model, size_t index, struct region_view *out)
{
    int64_t newest = NEVER;
    int64_t total = 0;
    bool is_up = false;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region != index || row->stats_mono_ns == NEVER) {
            continue;
        }
        newest = row->stats_mono_ns > newest ? row->stats_mono_ns : newest;
        is_up = is_up || row->state == SERVER_UP;
        total = wide_add(total, row->connections);
    }
    const struct region_row *row = &model->regions[index];
    if (is_up && row->clients.count > 0) {
        total = row->clients.values[SERIES - 1]; /* of those that answer */
    }
    out->clients = value_of(model, total, newest, SLOW_SAMPLE_NS, is_up);
    struct value census = count_applications(model, row, is_up);
    bool has_census = census.trust != TRUST_UNKNOWN;
    out->shown_clients = has_census ? census : out->clients;
    out->shown_delta_60s = series_delta(has_census ? &row->census : &row->clients);
    out->shows_own_clients = !has_census && model->applications.move_count > 0;
}

void view_region(const struct model *model, size_t index, struct region_view *out)
{
    const struct region_row *row = &model->regions[index];
    memset(out, 0, sizeof(*out));
    out->name = row->name;
    out->role = model_role_of(model, model_roles(model), (uint32_t)index);
    out->is_configured = row->is_configured;
    out->verdict = row->verdict;
    out->for_ns = wide_later(model->mono_ns - row->since.mono_ns, 0);
    out->since_at_ns = row->since.at_ns;
    bool is_past = row->past_mono_ns != NEVER && row->since.mono_ns < row->past_mono_ns;
    out->past_ns = is_past ? model->mono_ns - row->past_mono_ns : -1;
    out->conn = row->conn;
    out->conn_reason = row->conn_reason;
    out->login_fault = witness_login_fault(row);
    bool has_responded = model_age(model, row->last_mono_ns) <= MISSES * model->interval_ns;
    out->via = has_responded && row->via != ROW_NONE ? model->regions[row->via].name : NULL;
    out->streams_interval_ns = judge_streams_interval(model, (uint32_t)index);
    out->is_slowed = row->is_slowed;
    out->blip = view_blip(model, row->name);
    memcpy(out->reason, row->reason, sizeof(out->reason));
    for (uint32_t i = 0; i < model->server_count && model_has_system_account(model); i++) {
        out->servers += model->servers[i].region == index ? 1 : 0;
        out->servers_up +=
            model->servers[i].region == index && model->servers[i].state == SERVER_UP ? 1 : 0;
    }
    view_clients(model, index, out);
}

size_t view_servers(const struct model *model)
{
    return model_has_system_account(model) ? model->server_order_count : 0;
}

void view_server(const struct model *model, size_t index, struct server_view *out)
{
    uint32_t server = model->server_order[index];
    const struct server_row *row = &model->servers[server];
    bool is_up = row->state == SERVER_UP;
    memset(out, 0, sizeof(*out));
    out->name = row->name;
    out->region = model->regions[row->region].name;
    out->version = row->version;
    out->host = row->host;
    out->state = row->state;
    out->for_ns = wide_later(model->mono_ns - row->since.mono_ns, 0);
    out->since_at_ns = row->since.at_ns;
    out->age_ns = age_or_never(model, judge_last_answer(model, row));
    out->rtt_ns = value_of(model, row->rtt_ns, row->rtt_mono_ns, SERVER_DOWN_NS, is_up);
    out->connections = value_of(model, row->connections, row->stats_mono_ns, SLOW_SAMPLE_NS, is_up);
    out->slow_consumers =
        value_of(model, row->slow_consumers, row->stats_mono_ns, SLOW_SAMPLE_NS, is_up);
    out->cpu_milli_pct =
        value_of(model, row->cpu_milli_pct, row->stats_mono_ns, SLOW_SAMPLE_NS, is_up);
    out->mem_bytes = value_of(model, row->mem_bytes, row->stats_mono_ns, SLOW_SAMPLE_NS, is_up);
    out->connections_delta_60s = series_delta(&row->clients);
    out->has_jetstream = row->has_jetstream;
    out->has_gate = row->has_gate;
    out->has_listed_streams = server_has_listed(row);
    out->is_meta_leader = judge_is_meta_leader(model, server);
    out->is_lameduck = row->is_lameduck;
    out->is_via_other = is_up && model_age(model, row->own_mono_ns) > MISSES * model->interval_ns;
}

/* ---- links ---- */

static bool is_shown(const struct model *model, const struct link_row *link)
{
    return model->regions[link->from].verdict != VERDICT_RETIRED &&
           model->regions[link->to].verdict != VERDICT_RETIRED;
}

size_t view_links(const struct model *model)
{
    size_t count = 0;
    for (uint32_t i = 0; i < model->link_count; i++) {
        count += is_shown(model, &model->links[i]) ? 1 : 0;
    }
    return count;
}

const struct link_row *shown_link(const struct model *model, size_t index)
{
    const struct link_row *link = model->links;
    while (!is_shown(model, link) || index-- > 0) {
        link++;
    }
    return link;
}

static int64_t rate_of(const struct gateway_row *gateway)
{
    if (gateway->prev_mono_ns == NEVER) {
        return 0;
    }
    return wide_scale(gateway->msgs - gateway->prev_msgs, NS_PER_S,
                      gateway->mono_ns - gateway->prev_mono_ns);
}

/* The middle of up to VIEW_RTTS round trips. */
#define VIEW_RTTS 64
static int64_t median(int64_t *numbers, uint32_t count)
{
    for (uint32_t i = 1; i < count; i++) {
        int64_t number = numbers[i];
        uint32_t at = i;
        for (; at > 0 && numbers[at - 1] > number; at--) {
            numbers[at] = numbers[at - 1];
        }
        numbers[at] = number;
    }
    return numbers[count / 2];
}

static void sum_outbounds(const struct model *model, const struct link_row *link,
                          struct link_view *out)
{
    int64_t rtts[VIEW_RTTS] = {0};
    uint32_t rtt_count = 0;
    int64_t rtt_mono_ns = NEVER;
    int64_t mono_ns = NEVER;
    int64_t rates[2] = {0}, pendings[2] = {0}; /* of responding servers; of all, as last reported */
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region != link->from) {
            continue;
        }
        out->servers_known++;
        bool is_fresh = model_age(model, row->gateways_mono_ns) <= MISSES * model->interval_ns;
        bool is_answering = row->state == SERVER_UP && is_fresh;
        out->servers += is_answering ? 1 : 0;
        const struct gateway_row *gateway = server_outbound(row, link->to);
        if (gateway == NULL) {
            continue;
        }
        out->servers_up += is_answering ? 1 : 0;
        for (int all = is_answering ? 0 : 1; all < 2; all++) {
            rates[all] = wide_add(rates[all], rate_of(gateway));
            pendings[all] = wide_add(pendings[all], gateway->pending_bytes);
        }
        mono_ns = gateway->mono_ns > mono_ns ? gateway->mono_ns : mono_ns;
        if (gateway->rtt_ns >= 0 && rtt_count < VIEW_RTTS) {
            rtts[rtt_count++] = gateway->rtt_ns;
            rtt_mono_ns = gateway->rtt_mono_ns > rtt_mono_ns ? gateway->rtt_mono_ns : rtt_mono_ns;
        }
    }
    bool is_up = out->servers_up > 0;
    out->rtt_ns = value_of(model, rtt_count > 0 ? median(rtts, rtt_count) : 0, rtt_mono_ns,
                           RTT_STALE_NS, is_up);
    out->msgs_per_s =
        value_of(model, rates[is_up ? 0 : 1], mono_ns, MISSES * model->interval_ns, is_up);
    out->pending_bytes =
        value_of(model, pendings[is_up ? 0 : 1], mono_ns, MISSES * model->interval_ns, is_up);
    struct link_load load = congestion_load(model, link);
    out->backlog_ns = value_of(model, load.backlog_ns, load.lacks_backlog ? NEVER : mono_ns,
                               MISSES * model->interval_ns, true);
    out->bytes_per_s = value_of(model, load.bytes_per_s, load.lacks_rate ? NEVER : mono_ns,
                                MISSES * model->interval_ns, true);
}

void view_link(const struct model *model, size_t index, struct link_view *out)
{
    const struct link_row *link = shown_link(model, index);
    memset(out, 0, sizeof(*out));
    out->from = model->regions[link->from].name;
    out->to = model->regions[link->to].name;
    out->state = link->state;
    out->for_ns = wide_later(model->mono_ns - link->since.mono_ns, 0);
    out->since_at_ns = link->since.at_ns;
    sum_outbounds(model, link, out);
    out->is_congested = link->congestion.is_on                   ? TRI_YES
                        : out->backlog_ns.trust != TRUST_UNKNOWN ? TRI_NO
                                                                 : TRI_UNKNOWN;
    const struct since *since = link_shows_congestion(out) ? &link->congestion.since : &link->since;
    out->shown_for_ns = wide_later(model->mono_ns - since->mono_ns, 0);
    out->shown_since_at_ns = since->at_ns;
    for (size_t i = 0; i < STEPS; i++) {
        out->history[i] = link->bar[i];
        if (link->bar[i] == ' ') {
            out->history[i] = '?'; /* before the first sample, or during our own stall */
        }
    }
}

bool view_congested_link(const struct model *model, struct link_view *out)
{
    *out = (struct link_view){0};
    for (size_t i = 0, count = view_links(model); i < count; i++) {
        struct link_view link;
        if (shown_link(model, i)->congestion.is_on) {
            view_link(model, i, &link);
            *out =
                out->from == NULL || link.backlog_ns.number > out->backlog_ns.number ? link : *out;
        }
    }
    return out->from != NULL;
}

bool view_is_calm(const struct model *model)
{
    struct acting_view acting;
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (model->regions[i].verdict != VERDICT_OK) {
            return false;
        }
    }
    view_acting(model, &acting);
    return !acting.is_acting;
}
