/*
 * apply_consumer.c - durable consumers of origins: their configs and where they stand.
 *
 * Why:   a consumer dies with its stream's region; the promoted stream needs it again at the right
 *        sequence, and by then nobody can be asked.
 * How:   rows close together, chained by stream, found by name. What the stream's leader leaves out
 *        of two lists in a row was deleted.
 * Rules: an ack floor is never higher than the truth: the consumer's leader speaks, and a follower,
 *        which lags behind, only while no leader has for three rounds.
 * See:   include/farshore/core/view_kept.h; tests/unit/core/snapshot/test_handover.c
 */
#include <string.h>

#include "core/model/model_impl.h"
#include "core/util/wide.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/core/view_kept.h"

#define LISTS_MOST 3             /* the one that named it, and two that did not */
#define ROUND_NS (10 * NS_PER_S) /* configs are asked for so often, or less */

struct consumer_key {
    const struct model *model;
    const char *name;
    uint32_t stream;
};

static bool match(const void *context, uint32_t row)
{
    const struct consumer_key *key = context;
    const struct consumer_row *consumer = &key->model->consumers[row];
    return consumer->stream == key->stream && strcmp(consumer->name, key->name) == 0;
}

static uint64_t hash_of(uint32_t stream, const char *name)
{
    return hash_finish(hash_text(hash_u64(HASH_SEED, stream), name));
}

static uint32_t find(const struct model *model, uint32_t stream, const char *name)
{
    struct consumer_key key = {.model = model, .name = name, .stream = stream};
    return index_find(&model->consumer_index, hash_of(stream, name), match, &key);
}

/* False without memory; never after one was taken out. */
static bool link_in(struct model *model, uint32_t consumer)
{
    struct consumer_row *row = &model->consumers[consumer];
    struct stream_row *stream = &model->streams[row->stream];
    if (!index_add(&model->consumer_index, model->alloc, hash_of(row->stream, row->name),
                   consumer)) {
        return false;
    }
    row->next = stream->first_consumer;
    stream->first_consumer = consumer;
    return true;
}

static void take_out(struct model *model, uint32_t consumer)
{
    const struct consumer_row *row = &model->consumers[consumer];
    uint32_t *at = &model->streams[row->stream].first_consumer;
    index_remove(&model->consumer_index, hash_of(row->stream, row->name), consumer);
    while (*at != consumer && *at != ROW_NONE) {
        at = &model->consumers[*at].next;
    }
    if (*at == consumer) {
        *at = row->next;
    }
}

bool consumer_adopt(struct model *model, uint32_t consumer)
{
    const struct consumer_row *row = &model->consumers[consumer];
    return model_is_name(row->name) && row->stream < model->stream_count &&
           model->streams[row->stream].account != NULL &&
           find(model, row->stream, row->name) == ROW_NONE && link_in(model, consumer);
}

static uint32_t take(struct model *model, uint32_t stream, const char *name)
{
    uint32_t found = find(model, stream, name);
    if (found != ROW_NONE) {
        return found;
    }
    if (model->consumer_count >= CONSUMERS_MOST) {
        model->overflow.streams++;
        return ROW_NONE;
    }
    if (!model_make_room(model, (void **)&model->consumers, model->consumer_count,
                         &model->consumer_capacity, sizeof(*model->consumers))) {
        return ROW_NONE;
    }
    struct consumer_row row = {.stream = stream, .next = ROW_NONE, .mono_ns = NEVER};
    model_set_text(model, &row.name, name);
    if (row.name == NULL) {
        return ROW_NONE;
    }
    model->consumers[model->consumer_count] = row;
    if (!link_in(model, model->consumer_count)) {
        model_free_text(model, &model->consumers[model->consumer_count].name);
        model->overflow.memory++;
        return ROW_NONE;
    }
    return model->consumer_count++;
}

static void forget(struct model *model, uint32_t consumer)
{
    struct consumer_row *row = &model->consumers[consumer];
    uint32_t last = model->consumer_count - 1;
    take_out(model, consumer);
    model_free_text(model, &row->name);
    model_set_raw(model, &row->raw, NULL);
    if (consumer != last) {
        take_out(model, last);
        *row = model->consumers[last];
        (void)link_in(model, consumer);
    }
    model->consumer_count = last;
}

void consumers_forget_stream(struct model *model, uint32_t stream)
{
    bool has_any = model->streams[stream].first_consumer != ROW_NONE;
    /* Not by the chain: its order is another one in a copy that was read. */
    for (uint32_t i = model->consumer_count; has_any && i-- > 0;) {
        if (model->consumers[i].stream == stream) {
            forget(model, i);
        }
    }
}

void consumers_destroy(struct model *model)
{
    for (uint32_t i = 0; i < model->consumer_count; i++) {
        model_free_text(model, &model->consumers[i].name);
        model_free_text(model, &model->consumers[i].raw);
    }
    alloc_release(model->alloc, model->consumers,
                  model->consumer_capacity * sizeof(*model->consumers));
    index_destroy(&model->consumer_index, model->alloc);
}

/* ---- events ---- */

static bool is_accepted(const struct model *model, const struct consumer_row *row,
                        const struct evt_consumer *event, int64_t at_ns)
{
    int64_t round_ns =
        wide_later(ROUND_NS, judge_streams_interval(model, model->streams[row->stream].region));
    if (row->mono_ns == NEVER) {
        return true;
    }
    if (event->server == NULL) {
        return at_ns > row->mono_ns;
    }
    bool is_leader_silent =
        !row->is_from_leader || model->mono_ns - row->mono_ns > MISSES * round_ns;
    return event->is_leader || (is_leader_silent && event->ack_seq >= row->ack_seq);
}

void apply_consumer(struct model *model, const struct event *any)
{
    const struct evt_consumer *event = &any->u.consumer;
    uint32_t stream = event->server == NULL
                          ? stream_take(model, event->account, event->stream)
                          : model_find_stream(model, event->account, event->stream);
    if (stream == ROW_NONE || !model_is_name(event->consumer)) {
        return;
    }
    uint32_t consumer = take(model, stream, event->consumer);
    if (consumer == ROW_NONE) {
        return;
    }
    struct consumer_row *row = &model->consumers[consumer];
    int64_t at_ns = model->mono_ns - wide_clamp(event->age_ns, 0, MONO_MAX_NS);
    row->lists = 0;
    if (!is_accepted(model, row, event, at_ns)) {
        return;
    }
    row->mono_ns = at_ns;
    row->is_from_leader = event->is_leader;
    row->created_ns = event->created_ns;
    row->ack_seq = event->ack_seq;
    row->delivered_seq = event->delivered_seq;
    row->unacked = wide_count(event->unacked);
    row->pending = wide_count(event->pending);
    if (event->raw != NULL) {
        model_set_raw(model, &row->raw, event->raw);
    }
}

void consumers_listed(struct model *model, uint32_t server)
{
    for (uint32_t i = model->consumer_count; i-- > 0;) {
        struct consumer_row *row = &model->consumers[i];
        const struct stream_row *stream = &model->streams[row->stream];
        if (stream->sample_server != server || !stream->is_from_leader) {
            continue;
        }
        row->lists++;
        if (row->lists >= LISTS_MOST) {
            forget(model, i); /* the last row fills the hole: it was looked at */
        }
    }
}

/* ---- the view ---- */

size_t view_kept_consumers(const struct model *model)
{
    return model->consumer_count;
}

void view_kept_consumer(const struct model *model, size_t index, struct kept_consumer *out)
{
    const struct consumer_row *row = &model->consumers[index];
    const struct stream_row *stream = &model->streams[row->stream];
    *out = (struct kept_consumer){.account = stream->account,
                                  .stream = stream->stream,
                                  .consumer = row->name,
                                  .raw = row->raw,
                                  .ack_seq = row->ack_seq,
                                  .delivered_seq = row->delivered_seq,
                                  .unacked = row->unacked,
                                  .pending = row->pending,
                                  .created_ns = row->created_ns,
                                  .age_ns = wide_count(model->mono_ns - row->mono_ns),
                                  .is_from_leader = row->is_from_leader};
}
