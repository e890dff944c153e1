/*
 * consumer_rows.c - the rows of consumers: without holes, chained by stream, and found by name.
 *
 * See: core/events/source_consumers.c fills them
 */
#include <string.h>

#include "farshore/base/hash.h"
#include "model_impl.h"

struct consumer_key {
    const struct model *model;
    const char *name;
    uint32_t stream;
};

static bool match_consumer(const void *context, uint32_t row)
{
    const struct consumer_key *key = context;
    const struct consumer_row *consumer = &key->model->consumers[row];
    return consumer->stream == key->stream && strcmp(consumer->name, key->name) == 0;
}

static uint64_t hash_of(uint32_t stream, const char *name)
{
    return hash_finish(hash_text(hash_u64(HASH_SEED, stream), name));
}

uint32_t consumer_find(const struct model *model, uint32_t stream, const char *name)
{
    struct consumer_key key = {.model = model, .name = name, .stream = stream};
    return index_find(&model->consumer_index, hash_of(stream, name), match_consumer, &key);
}

/* False if out of memory, which cannot happen right after an unlink. */
static bool link_consumer(struct model *model, uint32_t consumer)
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

static void unlink_consumer(struct model *model, uint32_t consumer)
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
           consumer_find(model, row->stream, row->name) == ROW_NONE &&
           link_consumer(model, consumer);
}

uint32_t consumer_take(struct model *model, uint32_t stream, const char *name)
{
    uint32_t found = consumer_find(model, stream, name);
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
    if (!link_consumer(model, model->consumer_count)) {
        model_free_text(model, &model->consumers[model->consumer_count].name);
        model->overflow.memory++;
        return ROW_NONE;
    }
    return model->consumer_count++;
}

void consumer_forget(struct model *model, uint32_t consumer)
{
    struct consumer_row *row = &model->consumers[consumer];
    uint32_t last = model->consumer_count - 1;
    unlink_consumer(model, consumer);
    model_free_text(model, &row->name);
    model_set_raw(model, &row->raw, NULL);
    if (consumer != last) {
        unlink_consumer(model, last);
        *row = model->consumers[last];
        (void)link_consumer(model, consumer);
    }
    model->consumer_count = last;
}

void consumers_forget_stream(struct model *model, uint32_t stream)
{
    bool has_any = model->streams[stream].first_consumer != ROW_NONE;
    /* Do not follow the chain: its order differs after a snapshot is loaded. */
    for (uint32_t i = model->consumer_count; has_any && i-- > 0;) {
        if (model->consumers[i].stream == stream) {
            consumer_forget(model, i);
        }
    }
}
