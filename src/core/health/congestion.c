/*
 * congestion.c - see congestion.h.
 *
 * See: core/util/gateway_queue.c; tests/unit/core/health/test_congestion.c
 */
#include "congestion.h"

#include "farshore/base/duration.h"
#include "farshore/core/util/wide.h"

#define LONG_BACKLOG_NS (5 * NS_PER_S) /* the clients' default timeout */
#define LASTING_NS (5 * NS_PER_S)      /* before congestion begins or ends */

struct link_load congestion_load(const struct model *model, const struct link_row *link)
{
    struct link_load load = {0};
    bool has_connection = false;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        bool is_fresh = model_age(model, row->gateways_mono_ns) <= MISSES * model->interval_ns;
        if (row->region != link->from || row->state != SERVER_UP || !is_fresh) {
            continue;
        }
        const struct gateway_row *gateway = server_outbound(row, link->to);
        if (gateway != NULL) {
            link_load_add(&load, &gateway->queue, model->mono_ns);
            has_connection = true;
        }
    }
    load.lacks_rate = load.lacks_rate || !has_connection;
    load.lacks_backlog =
        (load.lacks_backlog || !has_connection) && load.backlog_ns < LONG_BACKLOG_NS;
    return load;
}

static void log_change(struct model *model, const struct link_row *link, struct link_load load)
{
    const char *from = model->regions[link->from].name, *to = model->regions[link->to].name;
    char backlog[DURATION_TEXT_BYTES];
    if (link->congestion.is_on) {
        duration_print_lag(backlog, load.backlog_ns);
        CHANGE(model, SEV_WARN, "gateway ", from, " -> ", to, " is CONGESTED: backlog ", backlog);
    } else if (!load.lacks_backlog) { /* else the link's own state has changed, and was logged */
        CHANGE(model, SEV_OK, "gateway ", from, " -> ", to, " is no longer congested");
    }
}

void congestion_evaluate(struct model *model, struct link_row *link)
{
    struct link_congestion *congestion = &link->congestion;
    const struct link_load load = congestion_load(model, link);
    bool is_long = load.backlog_ns >= LONG_BACKLOG_NS;
    bool is_connected = link->state == LINK_UP || link->state == LINK_DEGRADED;
    if (is_long != congestion->is_long) {
        congestion->is_long = is_long;
        congestion->changed_mono_ns = model->mono_ns;
    }
    int64_t lasting_ns = is_connected ? wide_later(LASTING_NS, 2 * model->interval_ns) : 0;
    if (is_long == congestion->is_on ||
        model_age(model, congestion->changed_mono_ns) < lasting_ns) {
        return;
    }
    congestion->is_on = is_long;
    model_begin_since(model, &congestion->since);
    log_change(model, link, load);
}
