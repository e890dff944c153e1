/*
 * consumer_skip.c - move a pull consumer forward by fetching its messages and acknowledging them.
 *
 * Rules: send one pull request at a time, and never for more messages than remain, because a
 *        fetched message counts as delivered.
 * See:   consumer_skip.h
 */
#include "consumer_skip.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "actions/client/api_impl.h"
#include "actions/client/bulk.h"
#include "farshore/actions/ack_subject.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/small_json.h"

#define BATCH 500
#define QUIET_NS (10 * NS_PER_S) /* longer than a consumer leader election */
#define MOST_NS (120 * NS_PER_S) /* overall limit, as the consumer's clients are waiting */

static bool is_of(const struct consumer_skip *skip, const struct ack_subject *ack)
{
    return ack->consumer_bytes == strlen(skip->consumer) &&
           memcmp(ack->consumer, skip->consumer, ack->consumer_bytes) == 0;
}

/* The messages of one pull request, until it is served or has expired. */
static enum fs_status take_batch(struct bulk *bulk, const struct consumer_skip *skip,
                                 uint64_t batch, uint64_t *taken, struct err *err)
{
    enum fs_status status = ST_OK;
    for (bool is_over = false; status == ST_OK && !is_over && *taken < batch;) {
        struct nats_event *part = NULL;
        struct ack_subject ack;
        TRY(bulk_take(bulk, QUIET_NS, &part, err));
        is_over = !ack_subject_read(part->reply, &ack);
        if (!is_over && is_of(skip, &ack)) {
            (*taken)++;
            status = ack.seq > skip->last_seq ? ST_END
                     : skip->needs_acks       ? bulk_acknowledge(bulk, part, err)
                                              : ST_OK;
        }
        free(part);
    }
    return status;
}

enum fs_status consumer_skip(struct api *api, const struct api_right *right,
                             const struct consumer_skip *skip, struct err *err)
{
    const char *subject = JS_SUBJECT(JS_CONSUMER_NEXT, skip->stream, skip->consumer);
    AUTO(bulk_close_at) struct bulk *bulk = NULL;
    uint64_t most = skip->max_batch > 0 && skip->max_batch < BATCH ? skip->max_batch : BATCH;
    int64_t begin_ns = clock_mono_ns(), contact_ns = begin_ns;
    TRY(bulk_open_reader(api, skip->region, &bulk, err));
    for (uint64_t left = skip->count; left > 0;) {
        uint64_t batch = left < most ? left : most, taken = 0;
        const char *body =
            JSON_BODY(JSON_UINT("batch", batch), JSON_INT("expires", CONSUMER_SKIP_EXPIRES_NS));
        TRY(api_check_request(right, subject, body, err));
        TRY(bulk_pull(bulk, skip->stream, skip->consumer, body, err));
        TRY(take_batch(bulk, skip, batch, &taken, err));
        left -= taken;
        int64_t now_ns = clock_mono_ns();
        contact_ns = taken > 0 ? now_ns : contact_ns;
        if (left > 0 && (now_ns - contact_ns > QUIET_NS || now_ns - begin_ns > MOST_NS)) {
            return err_set(err, ST_TIMEOUT,
                           "%" PRIu64 " of the consumer's old messages were not delivered", left);
        }
    }
    return ST_OK;
}
