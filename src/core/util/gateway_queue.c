/*
 * gateway_queue.c - see gateway_queue.h.
 *
 * How:   a server counts out_bytes when it queues them, so what has left is the growth of out_bytes
 *        minus that of pending_bytes. It writes its whole queue as one batch, and lowers
 *        pending_bytes only when all of that is written. A busy connection therefore seems to drain
 *        nothing for several samples, and then much at once. So the rate is the receiver's, and only
 *        without its count the sender's between two batches.
 * Rules: what a connection drains while it keeps up is only the demand, and predicts no wait.
 * See:   nats-server server/client.go, deliverMsg and flushOutbound; tests/unit/core/health/test_congestion.c
 */
#include "farshore/core/util/gateway_queue.h"

#include "farshore/base/duration.h"
#include "farshore/core/util/wide.h"

#define COUNT_FRESH_NS (4 * NS_PER_S)
#define COUNT_APART_NS (200 * NS_PER_MS) /* a shorter time would turn a burst into a rate */
#define PROVEN_WAIT_NS (5 * NS_PER_S)    /* is a backlog even before any rate is known */

/* A batch is about half of what waits. Far less is only the skew between the two counters. */
#define BATCH_LEAST_PART 16
#define WRITTEN_AT_ONCE_BYTES (256 << 10)

static bool is_counted(const struct gateway_queue *queue, int64_t mono_ns)
{
    return queue->arrived.mono_ns != 0 &&
           wide_minus(mono_ns, queue->arrived.mono_ns) < COUNT_FRESH_NS;
}

void gateway_queue_take_arrived(struct gateway_queue *queue, int64_t bytes, int64_t at_ns,
                                int64_t mono_ns)
{
    int64_t interval_ns = wide_minus(at_ns, queue->arrived.at_ns);
    bool is_comparable = is_counted(queue, mono_ns) && bytes >= queue->arrived.bytes;
    if (is_comparable && interval_ns < COUNT_APART_NS) {
        return;
    }
    queue->arrived.bytes_per_s =
        is_comparable ? wide_scale(wide_minus(bytes, queue->arrived.bytes), NS_PER_S, interval_ns)
                      : -1;
    queue->arrived.bytes = bytes;
    queue->arrived.at_ns = at_ns;
    queue->arrived.mono_ns = mono_ns;
}

static bool has_arrival_rate(const struct gateway_queue *queue, int64_t mono_ns)
{
    return is_counted(queue, mono_ns) && queue->arrived.bytes_per_s > 0;
}

static int64_t time_to_send(const struct gateway_queue *queue, int64_t bytes, int64_t mono_ns)
{
    bool has_arrivals = has_arrival_rate(queue, mono_ns);
    return wide_scale(bytes, NS_PER_S,
                      has_arrivals ? queue->arrived.bytes_per_s : queue->bytes_per_s);
}

/* The current batch has been under way for waited_ns, and still counts as pending in full. */
static void take_wait(struct gateway_queue *queue, int64_t pending_bytes, int64_t waited_ns,
                      int64_t mono_ns)
{
    bool is_measured = queue->is_saturated || has_arrival_rate(queue, mono_ns);
    int64_t left_ns = is_measured ? time_to_send(queue, pending_bytes, mono_ns) - waited_ns : 0;
    queue->backlog_ns = wide_later(left_ns, waited_ns);
    queue->has_backlog = queue->has_backlog || is_measured || waited_ns >= PROVEN_WAIT_NS;
    queue->has_rate = queue->is_saturated && left_ns > 0;
}

void gateway_queue_take_sent(struct gateway_queue *queue, struct gateway_sent before,
                             struct gateway_sent now, int64_t mono_ns, int64_t interval_ns)
{
    int64_t pending_bytes = wide_count(now.pending_bytes);
    int64_t queued_bytes = wide_add(wide_count(now.bytes), -wide_count(before.bytes));
    if (!queue->has_sample || queued_bytes < 0) { /* a new connection */
        *queue = (struct gateway_queue){.has_sample = true,
                                        .has_backlog = pending_bytes == 0,
                                        .drained_mono_ns = mono_ns,
                                        .arrived = queue->arrived};
        return;
    }
    int64_t waited_ns = wide_count(wide_add(mono_ns, -wide_count(queue->drained_mono_ns)));
    if (waited_ns < interval_ns / 2) {
        return; /* too short for a rate */
    }
    int64_t before_bytes = wide_count(before.pending_bytes);
    int64_t drained_bytes = wide_add(queued_bytes, before_bytes - pending_bytes);
    bool has_kept_up = before_bytes == 0 || pending_bytes == 0 || drained_bytes >= before_bytes;
    if (!has_kept_up && drained_bytes <= before_bytes / BATCH_LEAST_PART) {
        take_wait(queue, pending_bytes, waited_ns, mono_ns);
        return;
    }
    queue->bytes_per_s = wide_scale(drained_bytes, NS_PER_S, waited_ns);
    queue->drained_mono_ns = mono_ns;
    queue->is_saturated = !has_kept_up;
    queue->has_rate = queue->has_backlog = true;
    queue->backlog_ns = time_to_send(queue, pending_bytes, mono_ns);
    if (has_kept_up) { /* whatever waits now was queued since the previous sample */
        bool is_busy = wide_least(before_bytes, pending_bytes) > WRITTEN_AT_ONCE_BYTES;
        queue->backlog_ns = wide_least(queue->backlog_ns, is_busy ? interval_ns : 0);
    }
}

void link_load_add(struct link_load *load, const struct gateway_queue *queue, int64_t mono_ns)
{
    int64_t rate = is_counted(queue, mono_ns) ? queue->arrived.bytes_per_s
                   : queue->has_rate          ? queue->bytes_per_s
                                              : -1;
    load->bytes_per_s = wide_add(load->bytes_per_s, wide_count(rate));
    load->backlog_ns = wide_later(load->backlog_ns, queue->backlog_ns);
    load->lacks_rate = load->lacks_rate || rate < 0;
    load->lacks_backlog = load->lacks_backlog || !queue->has_backlog;
}
