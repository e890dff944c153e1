/*
 * source_regions.c - regions: their roles, our connections to them, and their verdicts.
 *
 * See: core/health/regions/judge_region.c reaches the verdicts
 */
#include "core/health/judge.h"
#include "core/model/wiring.h"
#include "farshore/core/formats/login_refusal.h"
#include "farshore/core/util/wide.h"
#include "source.h"

/* Every ordered pair of configured regions should have a link. */
static void expect_links(struct model *model, uint32_t region)
{
    for (uint32_t other = 0; other < model->region_count; other++) {
        if (other != region && model->regions[other].is_configured) {
            model_link(model, region, other);
            model_link(model, other, region);
        }
    }
}

static void apply_region(struct model *model, const struct event *any)
{
    const struct evt_region *event = &any->u.region;
    uint32_t region = model_region(model, event->region);
    if (region == ROW_NONE) {
        return;
    }
    model->regions[region].role = event->role;
    model->regions[region].is_configured = true;
    model_set_text(model, &model->regions[region].wiring.tag, event->tag);
    model_set_text(model, &model->regions[region].wiring.configured_domain, event->domain);
    if (event->domain != NULL) {
        wiring_number_domains(model);
    }
    expect_links(model, region);
}

static void apply_conn(struct model *model, const struct event *any)
{
    const struct evt_conn *event = &any->u.conn;
    uint32_t region = model_region(model, event->region);
    if (region == ROW_NONE) {
        return;
    }
    struct region_row *row = &model->regions[region];
    bool was_up = row->conn == CONN_UP;
    row->conn = event->state;
    if (was_up != (event->state == CONN_UP)) {
        row->conn_mono_ns = model->mono_ns;
        row->is_reset_watched = false;
    }
    if (!was_up && event->state == CONN_UP && judge_is_deaf(model)) {
        model->hearing_mono_ns = model->mono_ns;
    }
    /* The URL may reach another region's server, whose INFO proves nothing about this region. */
    bool is_met = event->state == CONN_UP && event->server != NULL && event->reason == NULL;
    if (is_met && !row->is_met) {
        row->life_mono_ns = model->mono_ns;
    }
    row->is_met = is_met;
    if (login_failed_in_tls(event->reason) && !login_failed_in_tls(row->conn_reason)) {
        CHANGE(model, SEV_WARN, "cannot connect to ", row->name, ": ", event->reason);
    }
    model_set_text(model, &row->conn_reason, event->reason);
    if (was_up && event->state != CONN_UP) {
        bool has_reason = reason_of_lost_connection(event->reason) != NULL;
        CHANGE(model, SEV_WARN, "my connection to ", row->name, " was lost", has_reason ? ": " : "",
               has_reason ? event->reason : "");
    } else if (!was_up && event->state == CONN_UP) {
        CHANGE(model, SEV_INFO, "connected to ", row->name, event->server != NULL ? " via " : "",
               event->server != NULL ? event->server : "");
    }
    judge_regions(model);
}

static void apply_pace(struct model *model, const struct event *any)
{
    const struct evt_pace *event = &any->u.pace;
    uint32_t region = model_region(model, event->region);
    if (region == ROW_NONE || event->kind != ASK_STREAMS) {
        return;
    }
    struct region_row *row = &model->regions[region];
    int64_t interval_ns = wide_clamp(event->interval_ns, 0, INTERVAL_MAX_NS);
    if (row->is_slowed != event->is_slowed) {
        char every[DURATION_TEXT_BYTES];
        duration_print_lag(every, interval_ns);
        NOTE_OF(model, TOPIC_POLLING, SEV_INFO, "streams of ", row->name, " are polled every ",
                every, event->is_slowed ? ", to limit the load on its servers" : " again");
    }
    row->streams_interval_ns = interval_ns;
    row->is_slowed = event->is_slowed;
}

static const struct event_field region_fields[] = {
    KEY_TEXT("region", region.region),
    ENUM("role", region.role, names_region_role),
    TEXT("tag", region.tag),
    TEXT("domain", region.domain),
};

static const struct event_field conn_fields[] = {
    KEY_TEXT("region", conn.region), ENUM("state", conn.state, names_conn_state),
    TEXT("url", conn.url),           TEXT("server", conn.server),
    TEXT("reason", conn.reason),
};

static const struct event_field ask_fields[] = {
    KEY_TEXT("region", ask.region),
    TEXT("via", ask.via),
    KEY_ENUM("kind", ask.kind, names_ask_kind),
};

static const struct event_field window_fields[] = {
    KEY_TEXT("region", window.region),
    TEXT("via", window.via),
    KEY_ENUM("kind", window.kind, names_ask_kind),
    I64("replies", window.replies, UNIT_COUNT),
    I64("window_ns", window.window_ns, UNIT_NS),
    MOVES("rtt_ns", window.rtt_ns, UNIT_NS, RTT_STEP),
};

static const struct event_field pace_fields[] = {
    KEY_TEXT("region", pace.region),
    KEY_ENUM("kind", pace.kind, names_ask_kind),
    I64("interval_ns", pace.interval_ns, UNIT_NS),
    I64("cost_ns", pace.cost_ns, UNIT_NS),
    I64("streams", pace.streams, UNIT_COUNT),
    BOOL("is_slowed", pace.is_slowed),
};

static const struct event_field verdict_fields[] = {
    KEY_TEXT("region", verdict.region),
    ENUM("before", verdict.before, names_verdict),
    ENUM("after", verdict.after, names_verdict),
    ENUM("confidence", verdict.confidence, names_confidence),
    I64("before_for_ns", verdict.before_for_ns, UNIT_NS),
    TEXT("inputs", verdict.inputs),
};

static const struct event_info events[] = {
    {.type = EVT_REGION,
     .name = "region",
     BODY(region),
     FIELDS(region_fields),
     .apply = apply_region},
    {.type = EVT_CONN, .name = "conn", BODY(conn), FIELDS(conn_fields), .apply = apply_conn},
    {.type = EVT_ASK, .name = "ask", BODY(ask), FIELDS(ask_fields)},
    {.type = EVT_WINDOW, .name = "window", BODY(window), FIELDS(window_fields)},
    {.type = EVT_PACE, .name = "pace", BODY(pace), FIELDS(pace_fields), .apply = apply_pace},
    {.type = EVT_VERDICT, .name = "verdict", BODY(verdict), FIELDS(verdict_fields)},
};

static bool adopt_region(struct model *model, uint32_t row)
{
    return model_is_name(model->regions[row].name);
}

#define ROW struct region_row
static const struct state_field region_columns[] = {
    COLUMN("name", name, STATE_TEXT),
    COLUMN_ENUM("role", role, names_region_role),
    COLUMN("is_configured", is_configured, STATE_BOOL),
    COLUMN_ENUM("conn", conn, names_conn_state),
    COLUMN("conn_reason", conn_reason, STATE_TEXT),
    COLUMN("is_met", is_met, STATE_BOOL),
    COLUMN("conn_mono_ns", conn_mono_ns, STATE_TIME),
    COLUMN_REF("via", via, region_table),
    COLUMN("last_mono_ns", last_mono_ns, STATE_TIME),
    COLUMN("back_mono_ns", back_mono_ns, STATE_TIME),
    COLUMN("life_mono_ns", life_mono_ns, STATE_TIME),
    COLUMN("streams_interval_ns", streams_interval_ns, STATE_TIME),
    COLUMN("is_slowed", is_slowed, STATE_BOOL),
    COLUMN_ENUM("verdict", verdict, names_verdict),
    COLUMN_SINCE("since", since),
    COLUMN_ENUM("said_verdict", said.verdict, names_verdict),
    COLUMN("said_is_downable", said.is_downable, STATE_BOOL),
    COLUMN("said_is_cut", said.is_cut, STATE_BOOL),
    COLUMN("said_is_own", said.is_own, STATE_BOOL),
    COLUMN("said_is_seen_elsewhere", said.is_seen_elsewhere, STATE_BOOL),
    COLUMN("watch_mono_ns", watch_mono_ns, STATE_TIME),
    COLUMN("seen_mono_ns", seen_mono_ns, STATE_TIME),
    COLUMN("quiet_mono_ns", quiet_mono_ns, STATE_TIME),
    COLUMN("quiet_life_ns", quiet_life_ns, STATE_TIME),
    COLUMN("unseen_mono_ns", unseen_mono_ns, STATE_TIME),
    COLUMN("silence_mono_ns", silence_mono_ns, STATE_TIME),
    COLUMN("was_apart", was_apart, STATE_BOOL),
    COLUMN("elsewhere_mono_ns", elsewhere_mono_ns, STATE_TIME),
    COLUMN("others_mono_ns", others_mono_ns, STATE_TIME),
    COLUMN("watched_mono_ns", watched_mono_ns, STATE_TIME),
    COLUMN("past_mono_ns", past_mono_ns, STATE_TIME),
    COLUMN("trouble_mono_ns", trouble_mono_ns, STATE_TIME),
    COLUMN("cut_mono_ns", cut_mono_ns, STATE_TIME),
    COLUMN("is_lost", is_lost, STATE_BOOL),
    COLUMN("alone_mono_ns", alone_mono_ns, STATE_TIME),
    COLUMN("edge_mono_ns", edge_mono_ns, STATE_TIME),
    COLUMN_ARRAY("flaps", flaps, STATE_TIME, FLAPS),
    COLUMN_BELOW("flap_next", flap_next, STATE_NUMBER, FLAPS),
    COLUMN_ARRAY("reason", reason, STATE_CHARS, VIEW_REASON_BYTES - 1),
    COLUMN_SERIES("clients", clients),
    COLUMN_ENUM("moved", moved, names_moved_state),
    COLUMN("heirs", successors, STATE_NUMBER),
    COLUMN("heir_replicas", successor_replicas, STATE_NUMBER),
    COLUMN("writers", writers, STATE_NUMBER),
    COLUMN_SINCE("moved_since", moved_since),
    COLUMN_ADDED("displaced", displaced, STATE_NUMBER),
    COLUMN_ADDED("tag", wiring.tag, STATE_TEXT),
    COLUMN_ADDED("domain_name", wiring.domain_name, STATE_TEXT),
    COLUMN_ADDED("domain", wiring.domain, STATE_NUMBER),
    COLUMN_ADDED("is_wiring_known", wiring.is_known, STATE_BOOL),
    COLUMN_ADDED("is_clustered", wiring.is_clustered, STATE_BOOL),
    COLUMN_ADDED("has_gateway", wiring.has_gateway, STATE_BOOL),
    COLUMN_ADDED("has_leaf_nodes", wiring.has_leaf_nodes, STATE_BOOL),
    COLUMN_ADDED("meta_size", wiring.meta.size, STATE_I64),
    COLUMN_ADDED("meta_quorum", wiring.meta.quorum, STATE_I64),
    COLUMN_ADDED("meta_sized_mono_ns", wiring.meta.sized_mono_ns, STATE_TIME),
    COLUMN_OF("meta_has_quorum", wiring.meta.has_quorum, STATE_NUMBER, .count = 1,
              .limit = TRI_YES + 1, .is_added = true),
    COLUMN_ADDED("is_retired", is_retired, STATE_BOOL),
    COLUMN_ADDED("configured_domain", wiring.configured_domain, STATE_TEXT),
    COLUMN_ADDED("is_reset_watched", is_reset_watched, STATE_BOOL),
    COLUMN_ADDED("outage_host", outage.host, STATE_TEXT),
    COLUMN_ADDED("outage_died_at_ns", outage.died_at_ns, STATE_I64),
    COLUMN_ADDED("outage_died_mono_ns", outage.died_mono_ns, STATE_TIME),
    COLUMN_ADDED("outage_fence_ns", outage.fence_ns, STATE_TIME),
    COLUMN_ADDED("outage_is_withdrawn", outage.is_withdrawn, STATE_BOOL),
    COLUMN_ADDED("outage_is_exact", outage.is_exact, STATE_BOOL),
    COLUMN_ADDED("outage_contact_mono_ns", outage.contact_mono_ns, STATE_TIME),
    COLUMN_ADDED("outage_has_contact", outage.has_contact, STATE_BOOL),
    COLUMN_DERIVED("blip_run", blip_run, STATE_NUMBER),
    COLUMN_DERIVED("is_blip_news", is_blip_news, STATE_BOOL),
    COLUMN_ATTENTION(attention),
    COLUMN_ADDED("writes_poll_mono_ns", writes.poll_mono_ns, STATE_TIME),
    COLUMN_ADDED("writes_minute_mono_ns", writes.minute_mono_ns, STATE_TIME),
    COLUMN_ADDED("writes_poll", writes.poll, STATE_I64),
    COLUMN_ADDED("writes_earlier_poll", writes.earlier_poll, STATE_I64),
    COLUMN_ADDED("writes_peak", writes.peak, STATE_I64),
    COLUMN_ADDED("writes_earlier_peak", writes.earlier_peak, STATE_I64),
    COLUMN_ADDED("reported_mono_ns", reported_mono_ns, STATE_TIME),
    COLUMN_OF("census", census.values, STATE_I64, .count = SERIES, .is_added = true,
              .is_derived = true),
    COLUMN_DERIVED("census_step", census.step, STATE_TIME),
    COLUMN_DERIVED("census_count", census.count, STATE_NUMBER),
    COLUMN_DERIVED("census_mono_ns", census_mono_ns, STATE_TIME),
};
#undef ROW

const struct state_table region_table = {
    .id = 1,
    .name = "region",
    FIELDS(region_columns),
    ARRAY(struct model, regions, region_count, region_capacity),
    LIMIT(limits.regions),
    .adopt = adopt_region,
};

static void destroy(struct model *model)
{
    alloc_release(model->alloc, model->transitions, TRANSITIONS * sizeof(*model->transitions));
}

const struct source source_regions = {
    EVENTS(events),
    TABLES(&region_table),
    .tick = judge_regions,
    .destroy = destroy,
};
