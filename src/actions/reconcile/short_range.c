/*
 * short_range.c - one STREAM.MSG.GET for each sequence, side by side.
 *
 * Facts: the leader replies with the first message from that sequence on, so a later one shows that the
 *        sequence was deleted.
 * See:   short_range.h; tests/unit/actions/reconcile/test_short_range.c
 */
#include "short_range.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "actions/streams/stored_message.h"

struct short_range {
    struct api *api;
    const struct stream_range *range; /* only during the fetch */
    atomic_bool has_failed;
    size_t count, next;
    struct slot {
        bool is_stored;
        struct stream_message message;
        struct strbuf storage;
    } slots[SHORT_RANGE_MOST];
};

static bool may_fetch(const struct stream_range *range)
{
    bool needs_consumer = range->after_ns != 0 || range->catches_up || range->filters_of.length > 0;
    return !needs_consumer && range->bytes > 0 && range->first > 0 && range->first <= range->last;
}

static bool is_short(const struct stream_range *range)
{
    return range->last - range->first < SHORT_RANGE_MOST;
}

/* A failover leaves a gap before the new messages, so a long range may have only a few, at its end. */
static void skip_gap(struct api *api, struct stream_range *range)
{
    API_REPLY(reply);
    struct stored_message next;
    enum fs_status status =
        stored_message_query(api, range->region, range->stream, range->first, &reply, &next, NULL);
    if (status == ST_END || (status == ST_OK && next.seq > range->first)) {
        range->first = status == ST_OK && next.seq < range->last ? next.seq : range->last;
        range->bytes = reply.body.length * SHORT_RANGE_MOST; /* the estimate counted the gap */
    }
}

static void fetch_slot(void *context, size_t index)
{
    struct short_range *messages = context;
    const struct stream_range *range = messages->range;
    struct slot *slot = &messages->slots[index];
    uint64_t seq = range->first + index;
    strbuf_init(&slot->storage, alloc_heap());
    if (messages->has_failed) {
        return;
    }
    enum fs_status status = stored_message_fetch(messages->api, range->region, range->stream, seq,
                                                 &slot->storage, &slot->message, NULL);
    slot->is_stored = status == ST_OK && slot->message.seq == seq;
    if (status != ST_END && (status != ST_OK || slot->message.seq < seq)) {
        messages->has_failed = true;
    }
}

struct short_range *short_range_fetch(struct api *api, const struct stream_range *whole)
{
    struct stream_range rest = *whole, *range = &rest;
    if (!may_fetch(range)) {
        return NULL;
    }
    if (!is_short(range)) {
        skip_gap(api, range);
    }
    bool is_small = range->bytes <= STREAM_SMALL_BYTES;
    struct short_range *messages =
        is_short(range) && is_small ? calloc(1, sizeof(*messages)) : NULL;
    if (messages == NULL) {
        return NULL;
    }
    messages->api = api;
    messages->range = range;
    messages->count = (size_t)(range->last - range->first) + 1;
    api_together(api, messages->count, fetch_slot, messages);
    if (messages->has_failed) {
        short_range_free(messages);
        return NULL;
    }
    return messages;
}

void short_range_free(struct short_range *messages)
{
    for (size_t i = 0; messages != NULL && i < messages->count; i++) {
        strbuf_destroy(&messages->slots[i].storage);
    }
    free(messages);
}

enum fs_status short_range_next(struct short_range *messages, struct stream_message *out)
{
    while (messages->next < messages->count) {
        const struct slot *slot = &messages->slots[messages->next++];
        if (slot->is_stored) {
            *out = slot->message;
            return ST_OK;
        }
    }
    return ST_END;
}
