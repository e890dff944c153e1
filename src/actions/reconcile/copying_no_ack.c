/*
 * copying_no_ack.c - predict what a stream without acks would refuse, and read back what it has stored.
 *
 * Why:   such a stream usually records the requests to a service. If a run turned its acks on, the
 *        service's clients would get them as replies.
 * Rules: a queue cannot be compared, so there the batch counts as stored once the last sequence has
 *        grown by its size.
 * See:   copying_no_ack.h; tests/integration/keep_names/reconcile_special.py
 */
#include "copying_no_ack.h"

#include <inttypes.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/wait.h"

#define CONFIRM_NS (10 * NS_PER_S)
#define RECORD_BYTES 34 /* that a file store adds to a message's subject, headers and payload */

static bool exceeds(uint64_t value, uint64_t limit)
{
    return limit > 0 && value > limit;
}

enum fs_status no_ack_admit(struct copying *copying, struct no_ack_batch *batch,
                            const struct stream_message *message, size_t bytes, struct err *err)
{
    const struct stream_config config = stream_config_of(json_span_buf(&copying->config));
    const struct stream_state *state = &copying->successor_state;
    uint64_t total = batch->bytes + bytes + strlen(message->subject) + RECORD_BYTES;
    bool is_unfit = config.sealed || exceeds(bytes, config.max_msg_size);
    bool is_full =
        config.discards_new && (exceeds(state->messages + batch->count + 1, config.max_msgs) ||
                                exceeds(state->bytes + total, config.max_bytes));
    if (is_unfit || is_full) {
        copying->is_refused_by_config = is_unfit || !copying->is_successor_queue;
        return err_set(err, ST_REFUSED, "message %" PRIu64 " was not sent: %.100s %s", message->seq,
                       copying->options.successor,
                       config.sealed ? "is sealed"
                       : is_unfit    ? "has a smaller max_msg_size"
                                     : "is full");
    }
    *batch = (struct no_ack_batch){.first = batch->count > 0 ? batch->first : message->seq,
                                   .last = message->seq,
                                   .count = batch->count + 1,
                                   .bytes = total};
    return ST_OK;
}

/* The first message of the batch that is still missing; 0 if none is. */
static uint64_t find_missing(const struct copying *copying, const struct no_ack_batch *batch)
{
    uint64_t seq = copy_index_next(copying->index, batch->first);
    return seq <= batch->last ? seq : 0;
}

enum fs_status no_ack_confirm(struct copying *copying, const struct no_ack_batch *batch,
                              struct err *err)
{
    uint64_t before = copying->successor_state.last_seq, missing = 0;
    struct copy_counts earlier, later;
    copy_index_count(copying->index, &earlier);
    struct wait wait = wait_begin_for(WAIT_READ_BACK, CONFIRM_NS);
    for (;;) {
        enum fs_status status = copying_compare(copying, err);
        if (status == ST_TIMEOUT && wait_retry(&wait)) {
            *err = (struct err){0};
            continue;
        }
        TRY(status);
        bool has_grown = copying->successor_state.last_seq >= before + batch->count;
        while ((missing = find_missing(copying, batch)) != 0 && copying->is_successor_queue &&
               has_grown) {
            copy_index_settle(copying->index, missing, 0);
        }
        if (missing == 0 || !wait_retry(&wait)) {
            break;
        }
    }
    if (missing != 0) {
        return err_set(err, ST_TIMEOUT,
                       "message %" PRIu64
                       " was sent, but is not in %.100s, and a stream with no_ack "
                       "gives no reason. Check its limits, and retry after its duplicate window",
                       missing, copying->options.successor);
    }
    copy_index_count(copying->index, &later);
    uint64_t rejected =
        later.conflicting > earlier.conflicting ? later.conflicting - earlier.conflicting : 0;
    rejected = rejected < batch->count ? rejected : batch->count;
    copying->overtaken += rejected;
    copying->copied += batch->count - rejected;
    return ST_OK;
}
