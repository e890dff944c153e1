/*
 * congestion.c - see congestion.h.
 *
 * How:   a server counts out_bytes when it queues them, so what has left is the growth of out_bytes
 *        minus that of pending_bytes. It writes its whole queue as one batch, and lowers
 *        pending_bytes only when all of that is written. A busy connection therefore seems to drain
 *        nothing for several samples, and then much at once, so its rate is measured between batches.
 * Rules: what a connection drains while it keeps up is only the demand, and predicts no wait.
 * See:   nats-server server/client.go, deliverMsg and flushOutbound; tests/unit/core/health/test_congestion.c
 */
#include "congestion.h"

#include "farshore/base/duration.h"
#include "farshore/core/util/wide.h"

#define LONG_BACKLOG_NS (5 * NS_PER_S) /* the clients' default timeout */
#define LASTING_NS (5 * NS_PER_S)      /* before congestion begins or ends */

/* A batch is about half of what waits. Far less is only the skew between the two counters. */
#define BATCH_LEAST_PART 16
#define WRITTEN_AT_ONCE_BYTES 65536

static int64_t time_to_send(const struct gateway_queue *queue, int64_t bytes)
{
    return wide_scale(bytes, NS_PER_S, queue->bytes_per_s);
}

/* The current batch has been under way for waited_ns, and still counts as pending in full. */
static void take_wait(struct gateway_queue *queue, int64_t pending_bytes, int64_t waited_ns)
{
    int64_t left_ns = queue->is_saturated ? time_to_send(queue, pending_bytes) - waited_ns : 0;
    queue->backlog_ns = wide_later(left_ns, waited_ns);
    queue->has_backlog = queue->has_backlog || waited_ns >= LONG_BACKLOG_NS;
    queue->has_rate = left_ns > 0;
}

void congestion_take_sample(const struct model *model, struct gateway_row *gateway,
                            const struct evt_gateway *event)
{
    struct gateway_queue *queue = &gateway->queue;
    int64_t pending_bytes = wide_count(event->pending_bytes);
    int64_t queued_bytes = wide_add(wide_count(event->bytes), -wide_count(gateway->bytes));
    if (!gateway->is_up || !queue->has_sample || queued_bytes < 0) { /* a new connection */
        *queue = (struct gateway_queue){.has_sample = true,
                                        .has_backlog = pending_bytes == 0,
                                        .drained_mono_ns = model->mono_ns};
        return;
    }
    int64_t waited_ns = wide_count(wide_add(model->mono_ns, -wide_count(queue->drained_mono_ns)));
    if (waited_ns < model->interval_ns / 2) {
        return; /* too short for a rate */
    }
    int64_t before_bytes = wide_count(gateway->pending_bytes);
    int64_t drained_bytes = wide_add(queued_bytes, before_bytes - pending_bytes);
    bool has_kept_up = before_bytes == 0 || pending_bytes == 0 || drained_bytes >= before_bytes;
    if (!has_kept_up && drained_bytes <= before_bytes / BATCH_LEAST_PART) {
        take_wait(queue, pending_bytes, waited_ns);
        return;
    }
    queue->bytes_per_s = wide_scale(drained_bytes, NS_PER_S, waited_ns);
    queue->drained_mono_ns = model->mono_ns;
    queue->is_saturated = !has_kept_up;
    queue->has_rate = queue->has_backlog = true;
    queue->backlog_ns = time_to_send(queue, pending_bytes);
    if (has_kept_up) { /* whatever waits now was queued since the previous sample */
        queue->backlog_ns = wide_least(
            queue->backlog_ns, pending_bytes > WRITTEN_AT_ONCE_BYTES ? model->interval_ns : 0);
    }
}

struct link_load congestion_load(const struct model *model, const struct link_row *link)
{
    struct link_load load = {-1, -1};
    bool has_all_backlogs = true, has_all_rates = true;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        bool is_fresh = model_age(model, row->gateways_mono_ns) <= MISSES * model->interval_ns;
        if (row->region != link->from || row->state != SERVER_UP || !is_fresh) {
            continue;
        }
        const struct gateway_row *gateway = server_outbound(row, link->to);
        if (gateway != NULL) {
            const struct gateway_queue *queue = &gateway->queue;
            has_all_backlogs = has_all_backlogs && queue->has_backlog;
            has_all_rates = has_all_rates && queue->has_rate;
            load.backlog_ns = wide_later(load.backlog_ns, queue->backlog_ns);
            load.bytes_per_s = wide_add(wide_count(load.bytes_per_s), queue->bytes_per_s);
        }
    }
    load.backlog_ns = has_all_backlogs || load.backlog_ns >= LONG_BACKLOG_NS ? load.backlog_ns : -1;
    load.bytes_per_s = has_all_rates ? load.bytes_per_s : -1;
    return load;
}

static void log_change(struct model *model, const struct link_row *link, int64_t backlog_ns)
{
    const char *from = model->regions[link->from].name, *to = model->regions[link->to].name;
    char backlog[DURATION_TEXT_BYTES];
    if (link->congestion.is_on) {
        duration_print_lag(backlog, backlog_ns);
        CHANGE(model, SEV_WARN, "gateway ", from, " -> ", to, " is CONGESTED: backlog ", backlog);
    } else if (backlog_ns >= 0) { /* else the link's own state has changed, and was logged */
        CHANGE(model, SEV_OK, "gateway ", from, " -> ", to, " is no longer congested");
    }
}

void congestion_evaluate(struct model *model, struct link_row *link)
{
    struct link_congestion *congestion = &link->congestion;
    int64_t backlog_ns = congestion_load(model, link).backlog_ns;
    bool is_long = backlog_ns >= LONG_BACKLOG_NS;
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
    log_change(model, link, backlog_ns);
}
