/*
 * status_json.c - the model as one JSON object: the documented contract of `status --json`.
 *
 * Why:   other programs decide on it, so names, order and units never change silently.
 * How:   each row is one function; json_out.c puts the commas, status_json_verdict.c prints what is
 *        concluded and why.
 * Rules: times are integers of milliseconds, counts exact, unknown is null and never 0.
 * See:   docs/STATUS.md; tests/golden/status
 */
#include <stdbool.h>

#include "farshore/core/json_out.h"
#include "status.h"
#include "status_verdict.h"

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/view_account.h"
#include "farshore/core/view_kept.h"

/* Which regions hold origins, and which only mirrors: bit i is region i. */
struct active {
    uint64_t origins, mirrors;
};

static uint64_t region_bit(const struct model *model, const char *region)
{
    for (size_t i = 0; region != NULL && i < view_regions(model) && i < 64; i++) {
        struct region_view row;
        view_region(model, i, &row);
        if (text_equal(row.name, region)) {
            return UINT64_C(1) << i;
        }
    }
    return 0;
}

static void find_active(const struct model *model, struct active *out)
{
    const char *last[2] = {NULL, NULL};
    uint64_t bits[2] = {0, 0};
    out->origins = 0;
    out->mirrors = 0;
    for (size_t i = 0; i < view_mirrors(model); i++) {
        struct mirror_view row;
        view_mirror(model, i, &row);
        if (!text_equal(row.origin_region, last[0])) {
            last[0] = row.origin_region;
            bits[0] = region_bit(model, last[0]);
        }
        if (!text_equal(row.region, last[1])) {
            last[1] = row.region;
            bits[1] = region_bit(model, last[1]);
        }
        out->origins |= bits[0];
        out->mirrors |= bits[1];
    }
}

static void put_regions(struct json_out *out, const struct model *model)
{
    struct active active;
    find_active(model, &active);
    json_open(out, "regions", '[');
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view row;
        view_region(model, i, &row);
        uint64_t bit = i < 64 ? UINT64_C(1) << i : 0;
        enum tri is_active = (active.origins & bit) != 0   ? TRI_YES
                             : (active.mirrors & bit) != 0 ? TRI_NO
                                                           : TRI_UNKNOWN;
        json_open(out, NULL, '{');
        json_text(out, "name", row.name);
        json_text(out, "role", name_of(&names_region_role, row.role));
        json_tri(out, "active", is_active);
        json_text(out, "verdict", name_of(&names_verdict, row.verdict));
        json_time(out, "since", row.since_at_ns);
        json_age(out, "for_ms", row.for_ns);
        status_json_witnesses(out, model, i);
        json_text(out, "reason", row.reason);
        json_int(out, "servers_up", row.servers_up);
        json_int(out, "servers", row.servers);
        json_value(out, "clients", row.clients);
        json_text(out, "connection", name_of(&names_conn_state, row.conn));
        json_text(out, "connection_reason", row.conn_reason);
        json_text(out, "via", row.via);
        json_age(out, "streams_interval_ms", row.streams_interval_ns);
        json_bool(out, "slowed", row.is_slowed);
        status_json_verdict(out, model, i);
        json_age(out, "handed_on_ms", row.past_ns);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_servers(struct json_out *out, const struct model *model)
{
    json_open(out, "servers", '[');
    for (size_t i = 0; i < view_servers(model); i++) {
        struct server_view row;
        view_server(model, i, &row);
        json_open(out, NULL, '{');
        json_text(out, "name", row.name);
        json_text(out, "region", row.region);
        json_text(out, "state", name_of(&names_server_state, row.state));
        json_text(out, "version", row.version);
        json_age(out, "age_ms", row.age_ns);
        json_time(out, "since", row.since_at_ns);
        json_value(out, "connections", row.connections);
        json_value(out, "slow_consumers", row.slow_consumers);
        json_value(out, "mem_bytes", row.mem_bytes);
        json_bool(out, "lameduck", row.is_lameduck);
        json_bool(out, "via_other", row.is_via_other);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_links(struct json_out *out, const struct model *model)
{
    json_open(out, "links", '[');
    for (size_t i = 0; i < view_links(model); i++) {
        struct link_view row;
        view_link(model, i, &row);
        json_open(out, NULL, '{');
        json_text(out, "from", row.from);
        json_text(out, "to", row.to);
        json_text(out, "state", name_of(&names_link_state, row.state));
        json_int(out, "servers_up", row.servers_up);
        json_int(out, "servers", row.servers);
        json_value_ms(out, "rtt_ms", row.rtt_ns);
        json_time(out, "since", row.since_at_ns);
        json_int_or_null(out, "rtt_us", row.rtt_ns.trust != TRUST_UNKNOWN,
                         row.rtt_ns.number / NS_PER_US);
        json_value(out, "msgs_per_s", row.msgs_per_s);
        json_value(out, "pending_bytes", row.pending_bytes);
        json_int(out, "servers_known", row.servers_known);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_meta(struct json_out *out, const struct model *model)
{
    struct meta_view meta;
    view_meta(model, &meta);
    json_open(out, "meta", '{');
    json_text(out, "leader", meta.leader);
    json_text(out, "region", meta.leader_region);
    json_value(out, "size", meta.size);
    json_value(out, "alive", meta.alive);
    json_value(out, "quorum", meta.quorum);
    json_tri(out, "has_quorum", meta.has_quorum);
    json_open(out, "survives_loss_of", '{');
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        json_tri(out, region.name, view_meta_survives(model, i));
    }
    json_close(out, '}');
    json_text(out, "last_leader", meta.last_leader);
    json_age(out, "leader_age_ms", meta.leader_age_ns);
    status_json_advice(out, model);
    json_close(out, '}');
}

static void put_loss(struct json_out *out, const struct loss_view *loss)
{
    json_open(out, "loss", '{');
    json_bool(out, "known", loss->is_known);
    json_int_or_null(out, "low", loss->is_known, loss->low);
    json_int_or_null(out, "high", loss->is_known && loss->high >= 0, loss->high);
    json_int_or_null(out, "growing_per_s", loss->is_known, loss->growing_per_s);
    json_age(out, "sample_age_ms", loss->sample_age_ns);
    json_age(out, "rpo_ms", loss->rpo_ns);
    json_bool(out, "rpo_at_least", loss->is_rpo_at_least);
    json_close(out, '}');
}

static void put_mirrors(struct json_out *out, const struct model *model)
{
    json_open(out, "mirrors", '[');
    for (size_t i = 0; i < view_mirrors(model); i++) {
        struct mirror_view row;
        struct kept_config config;
        view_mirror(model, i, &row);
        json_open(out, NULL, '{');
        json_text(out, "account", row.account);
        json_text(out, "account_key", view_account_key(model, row.account));
        json_text(out, "stream", row.stream);
        json_text(out, "origin", row.origin);
        json_text(out, "region", row.region);
        json_text(out, "origin_region", row.origin_region);
        json_text(out, "state", name_of(&names_mirror_state, row.state));
        json_value(out, "lag_msgs", row.lag_msgs);
        json_value_ms(out, "lag_ms", row.lag_ns);
        json_value_ms(out, "contact_age_ms", row.contact_ns);
        json_value(out, "server_lag", row.server_lag);
        put_loss(out, &row.loss);
        json_time(out, "since", row.since_at_ns);
        json_text(out, "lag_trust", name_of(&names_trust, row.lag_msgs.trust));
        json_bool(out, "lag_at_least", row.is_lag_at_least);
        json_value(out, "holes", row.holes);
        json_value(out, "rate_per_s", row.rate_per_s);
        json_value(out, "msgs", row.msgs);
        json_value(out, "last_seq", row.last_seq);
        json_value(out, "origin_last_seq", row.origin_last_seq);
        json_text(out, "error", row.error);
        json_text(out, "hint", row.hint);
        json_text(out, "origin_break",
                  row.origin_break != ORIGIN_WHOLE ? name_of(&names_origin_break, row.origin_break)
                                                   : NULL);
        bool has_config = view_kept_config(model, row.account, row.origin, &config);
        json_age(out, "origin_config_age_ms", has_config ? config.age_ns : -1);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_overflow(struct json_out *out, const struct model *model)
{
    struct model_overflow lost = model_overflow(model);
    json_open(out, "overflow", '{');
    json_int(out, "regions", (int64_t)lost.regions);
    json_int(out, "servers", (int64_t)lost.servers);
    json_int(out, "streams", (int64_t)lost.streams);
    json_int(out, "mirrors", (int64_t)lost.mirrors);
    json_int(out, "probes", (int64_t)lost.probes);
    json_int(out, "texts", (int64_t)lost.texts);
    json_int(out, "memory", (int64_t)lost.memory);
    json_int(out, "queue", (int64_t)lost.queue);
    json_int(out, "dns", (int64_t)lost.dns);
    json_close(out, '}');
}

void status_json(const struct model *model, int64_t lag_warn_ns, struct strbuf *buf)
{
    struct json_out state = {buf, false};
    struct json_out *out = &state;
    struct session_view session;
    char why[VIEW_REASON_BYTES * 2];
    view_session(model, &session);
    enum status_exit code = status_judge(model, lag_warn_ns, why, sizeof(why));
    json_open(out, NULL, '{');
    json_time(out, "time", model_at_ns(model));
    json_text(out, "config", session.context);
    json_open(out, "own_link", '{');
    json_text(out, "state", name_of(&names_verdict, session.own_link));
    json_int(out, "connections_up", session.connections_up);
    json_int(out, "connections", session.connections_all);
    status_json_controls(out, model);
    json_close(out, '}');
    put_regions(out, model);
    put_servers(out, model);
    put_links(out, model);
    put_meta(out, model);
    put_mirrors(out, model);
    json_age(out, "data_age_ms", session.data_age_ns);
    json_int(out, "exit_code", (int64_t)code);
    json_text(out, "summary", why);
    put_overflow(out, model);
    status_json_writes(out, model);
    status_json_next(out, model);
    status_json_observer(out, model);
    status_json_moved(out, model);
    status_json_runs(out, model);
    status_json_dns(out, model);
    json_close(out, '}');
}
