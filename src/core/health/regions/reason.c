/*
 * reason.c - the one-line reason for a region's verdict.
 *
 * How:   first how many servers respond, then the first cause of the verdict.
 */
#include <string.h>

#include "core/model/wiring.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/login_refusal.h"
#include "outside_life.h"
#include "witness_impl.h"

#define CONNECTION_LOST "connection lost"

const char *reason_of_lost_connection(const char *recorded)
{
    return text_equal(recorded, CONNECTION_LOST) ? NULL : recorded;
}

static void put(struct region_row *row, const char *text)
{
    size_t length = strlen(row->reason);
    text_copy(row->reason + length, sizeof(row->reason) - length, text);
}

static void put_count(struct region_row *row, int64_t count, int64_t of)
{
    char digits[NUMBER_TEXT_BYTES];
    number_print_u64(digits, (uint64_t)count);
    put(row, digits);
    put(row, "/");
    number_print_u64(digits, (uint64_t)of);
    put(row, digits);
}

static void put_lag(struct region_row *row, int64_t ns)
{
    char text[DURATION_TEXT_BYTES];
    duration_print_lag(text, ns);
    put(row, text);
}

/* Append the first two of the region's servers that do not respond. */
static void put_silent_servers(const struct model *model, struct region_row *row, uint32_t region)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        if (server->region != region || server->state == SERVER_UP) {
            continue;
        }
        if (++count <= 2) {
            put(row, count == 1 ? ": " : ", ");
            put(row, server->name);
        }
    }
    put(row, count > 2 ? ", ..." : "");
    put(row, count > 0 ? " not responding" : "");
}

/* With most servers silent, a stream that has a replica on each of them rejects writes. */
static void put_lost_quorum(const struct model *model, struct region_row *row, uint32_t region)
{
    struct replies received = witness_replies(model, region, witness_is_direct(row));
    char digits[NUMBER_TEXT_BYTES];
    if (witness_is_minority(&received)) {
        number_print_u64(digits, received.known);
        put(row, "; R");
        put(row, digits);
        put(row, " streams have no quorum");
    }
}

/* Servers that answer and have shut JetStream off, as after a full disk. */
static void put_disabled_servers(const struct model *model, struct region_row *row, uint32_t region)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        bool is_off = server->region == region && server->state == SERVER_UP && server->is_disabled;
        if (is_off && count++ < 2) {
            put(row, count == 1 ? "; JetStream is DISABLED on " : ", ");
            put(row, server->name);
        }
    }
    put(row, count > 2 ? ", …" : "");
}

static void put_servers(const struct model *model, struct region_row *row, uint32_t region,
                        const struct witness *witnesses, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct witness *servers = &witnesses[i];
        if (servers->kind != WITNESS_SERVERS) {
            continue;
        }
        bool is_broken = row->conn != CONN_UP && row->conn_mono_ns != NEVER;
        const char *lost = login_failed_in_tls(row->conn_reason) ? LOGIN_TLS_TEXT : CONNECTION_LOST;
        if (witness_is_login_wrong(row) && servers->says == SAYS_NOTHING) {
            put(row, "up, but ");
            put(row, row->conn_reason);
        } else if (!model_has_system_account(model)) {
            put(row, servers->of == 0                  ? "its account API has not responded yet"
                     : servers->says == SAYS_UP        ? "its account API responds"
                     : row->is_configured && is_broken ? lost
                                                       : "its account API does not respond");
        } else if (servers->of == 0) {
            put(row, "no server has responded yet");
        } else if (witness_has_left(model, region)) {
            /* A fence sends a dead server's SHUTDOWN event, which looks like the server's own. */
            put(row, "all servers were shut down or marked offline");
        } else if (servers->says == SAYS_SILENT && row->is_configured && is_broken) {
            put(row, lost);
        } else if (row->verdict == VERDICT_UNREACHABLE) {
            put(row, "no server responds from here");
        } else {
            put_count(row, servers->says == SAYS_SILENT ? 0 : servers->count, servers->of);
            put(row, " servers respond");
            if (servers->says == SAYS_SICK) {
                put_lost_quorum(model, row, region);
                put_silent_servers(model, row, region);
                put_disabled_servers(model, row, region);
            }
        }
    }
}

/* Append the sources that reach the region (is_life) or do not: "rg2, rg3". */
static uint32_t put_sources(const struct model *model, struct region_row *row,
                            const struct witness *witnesses, size_t count, bool is_life)
{
    uint32_t listed = 0;
    uint64_t seen = 0;
    for (size_t i = 0; i < count; i++) {
        const struct witness *witness = &witnesses[i];
        bool fits = is_life ? witness->says == SAYS_UP : witness->says == SAYS_SILENT;
        uint64_t bit = UINT64_C(1) << (witness->source % 64);
        if (witness->class == CLASS_A || !fits || (seen & bit) != 0) {
            continue;
        }
        seen |= bit;
        put(row, listed++ == 0 ? "" : ", ");
        put(row, witness->kind == WITNESS_PROBE      ? model->probes[witness->index].name
                 : witness->kind == WITNESS_OBSERVER ? "the observer"
                                                     : model->regions[witness->source].name);
    }
    return listed;
}

static void put_silence(const struct model *model, struct region_row *row, uint32_t region,
                        const struct witness *witnesses, size_t count)
{
    int64_t gateways = 0;
    int64_t down = 0;
    uint32_t source = ROW_NONE;
    for (size_t i = 0; i < count; i++) {
        bool is_gateway = witnesses[i].kind == WITNESS_GATEWAY && witnesses[i].says != SAYS_NOTHING;
        source = is_gateway ? witnesses[i].source : source;
        gateways += is_gateway ? 1 : 0;
        down += is_gateway && witnesses[i].says == SAYS_SILENT ? 1 : 0;
    }
    if (row->verdict == VERDICT_SUSPECT && row->was_apart) {
        put(row, row->wiring.configured_domain != NULL
                     ? "; it may only be cut off"
                     : "; was cut off from the other regions before");
    } else if (outside_life_of(model, row) != NULL) {
        put(row, "; it may only be cut off: ");
        put(row, outside_life_of(model, row));
    } else if (gateways > 0 && gateways == down) {
        put(row, "; ");
        put_count(row, down, gateways);
        put(row, " other regions have no ");
        put(row, wiring_link_name(model, region, source));
        put(row, wiring_link_kind(model, region, source) == LINK_BY_LEAF_NODES ? " connection to it"
                                                                               : " to it");
    } else if (row->said.is_downable) {
        put(row, "; also unreachable from ");
        (void)put_sources(model, row, witnesses, count, false);
    } else {
        put(row, "; no other signal confirms the outage");
    }
}

/* Append the first problem other than the servers. */
static void put_trouble(const struct model *model, struct region_row *row, uint32_t region,
                        const struct witness *witnesses, size_t count)
{
    struct witness_view view;
    for (size_t i = 0; i < count; i++) {
        const struct witness *witness = &witnesses[i];
        bool is_trouble = witness->says == SAYS_SICK || witness->says == SAYS_SILENT;
        if (!is_trouble || witness->kind == WITNESS_SERVERS) {
            continue;
        }
        if (witness->class != CLASS_A || witness->kind == WITNESS_LINK_OUT) {
            put(row, "; ");
            put(row, wiring_link_name(model, region, witness->source));
            put(row, " problem with ");
            put(row, witness->source < model->region_count ? model->regions[witness->source].name
                                                           : "a third party");
            return;
        }
        if (witness->kind == WITNESS_CONNECTION) {
            put(row, text_equal(row->reason, CONNECTION_LOST) ? "; reconnecting"
                                                              : "; my connection to it is down");
            return;
        }
        witness_text(model, region, witness, i, &view);
        put(row, "; ");
        put(row, witness->kind == WITNESS_WRITES ? "write probes:" : view.name);
        put(row, " ");
        put(row, view.detail);
        return;
    }
    if (judge_is_clearing(model, row)) {
        put(row, "; back for ");
        put_lag(row, model_age(model, row->trouble_mono_ns));
        put(row, ", OK after ");
        put_lag(row, model->clear_ns);
    } else if (row->said.verdict == VERDICT_OK) {
        put(row, "; waiting for each to reply again");
    }
}

static void put_flaps(const struct model *model, struct region_row *row)
{
    char digits[NUMBER_TEXT_BYTES];
    number_print_u64(digits, judge_count_flaps(model, row));
    put(row, "; lost ");
    put(row, digits);
    put(row, " times in ");
    put_lag(row, judge_flap_window_ns(model));
}

/* A reason that has filled its buffer was cut at any byte. */
static void drop_cut_clause(struct region_row *row)
{
    char *last = strrchr(row->reason, ';');
    if (last != NULL && strlen(row->reason) == sizeof(row->reason) - 1) {
        *last = '\0';
    }
}

void reason_build(struct model *model, uint32_t region, const struct witness *witnesses,
                  size_t count)
{
    struct region_row *row = &model->regions[region];
    row->reason[0] = '\0';
    if (row->verdict == VERDICT_BLIND) {
        put(row, witness_is_refilling(model) ? "this process was suspended: no new samples yet"
                 : witness_own_link(model) == VERDICT_BLIND
                     ? "my connection is down: the region's state is unknown"
                     : "most control probes fail: the region's state is unknown");
        return;
    }
    if (row->verdict == VERDICT_RETIRED) {
        put(row, "given up for good: its servers were removed from the meta group");
        return;
    }
    put_servers(model, row, region, witnesses, count);
    switch (row->verdict) {
    case VERDICT_PARTITION:
        put(row, "; no other region reaches it: split-brain risk");
        break;
    case VERDICT_UNREACHABLE:
        if (witness_is_draining(model, region)) {
            put(row, "; only its gateways are up, as in lame duck mode");
            break;
        }
        put(row, "; still reachable from ");
        (void)put_sources(model, row, witnesses, count, true);
        break;
    case VERDICT_SUSPECT:
    case VERDICT_DOWN:
        put_silence(model, row, region, witnesses, count);
        break;
    case VERDICT_FLAPPING:
        put_flaps(model, row);
        break;
    case VERDICT_DEGRADED:
        put_trouble(model, row, region, witnesses, count);
        break;
    case VERDICT_UNKNOWN:
        put(row, witness_awaits_servers(model, region) && judge_answers(model, region)
                     ? " so far; others have not replied yet"
                     : "");
        break;
    case VERDICT_OK:
    case VERDICT_BLIND:
    case VERDICT_RETIRED:
        break;
    }
    drop_cut_clause(row);
}
