/*
 * model_copy.c - copy the model with everything that it points to.
 *
 * How:   the struct is copied as it is, and each pointer in it is then replaced by one to a copy of its
 *        target. The tables' descriptions name most pointers; the rest are those that the sources free in
 *        their destroy hooks. All blocks are cut from a few chunks, which are freed together.
 * See:   tests/unit/core/events/test_model_copy.c, which searches a copy for pointers into its original
 */
#include "farshore/core/events/model_copy.h"

#include <string.h>

#include "farshore/base/assert.h"
#include "source.h"

#define CHUNK_BYTES ((size_t)64 * 1024)
#define ALIGNMENT sizeof(uint64_t)
#define POINTERS_MOST 64 /* columns of one table that hold a pointer */

struct chunk {
    struct chunk *next;
    size_t bytes, used; /* both include this header */
};

struct copy {
    struct model model; /* first, so that the model's address is the copy's */
    struct chunk *chunks;
    bool has_failed;
};

/* A large block gets a chunk of its own, behind the one that is being filled. */
static struct chunk *add_chunk(struct copy *copy, size_t need)
{
    const struct fs_alloc *alloc = copy->model.alloc;
    bool is_large = need > CHUNK_BYTES / 4;
    size_t bytes = is_large ? sizeof(struct chunk) + need : CHUNK_BYTES;
    struct chunk *chunk = alloc->resize(alloc->context, NULL, 0, bytes);
    struct chunk **slot = is_large && copy->chunks != NULL ? &copy->chunks->next : &copy->chunks;
    if (chunk != NULL) {
        *chunk = (struct chunk){*slot, bytes, sizeof(*chunk)};
        *slot = chunk;
    }
    return chunk;
}

/* Returns NULL for an empty block, and if out of memory. */
static void *copy_block(struct copy *copy, const void *block, size_t bytes)
{
    size_t need = (bytes + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
    struct chunk *chunk = copy->chunks;
    if (block == NULL || bytes == 0 || copy->has_failed) {
        return NULL;
    }
    if (chunk == NULL || chunk->bytes - chunk->used < need) {
        chunk = add_chunk(copy, need);
    }
    if (chunk == NULL) {
        copy->has_failed = true;
        return NULL;
    }
    chunk->used += need;
    return memcpy((char *)chunk + chunk->used - need, block, bytes);
}

static void copy_column(struct copy *copy, enum state_kind kind, void *at)
{
    if (kind == STATE_HISTORY) {
        struct history *history = at;
        history->samples =
            copy_block(copy, history->samples, history->count * sizeof(*history->samples));
        history->capacity = history->count;
    } else if (state_text(at) != NULL) {
        *(char **)at = copy_block(copy, state_text(at), strlen(state_text(at)) + 1);
    }
}

static void copy_array(struct copy *copy, const struct state_table *table, uint32_t parent)
{
    struct model *model = &copy->model;
    char *owner =
        table->parent != NULL ? state_row(model, table->parent, 0, parent) : (void *)model;
    uint32_t count = state_count(model, table, parent);
    void *rows = NULL;
    memcpy((void *)&rows, owner + table->rows_at, sizeof(rows));
    rows = copy_block(copy, rows, count * table->row_bytes);
    memcpy(owner + table->rows_at, (void *)&rows, sizeof(rows));
    memcpy(owner + table->capacity_at, &count, sizeof(count));
}

static void copy_table(struct copy *copy, const struct state_table *table)
{
    struct model *model = &copy->model;
    const struct state_field *pointers[POINTERS_MOST];
    size_t pointer_count = 0;
    for (size_t i = 0; i < table->field_count; i++) {
        enum state_kind kind = table->fields[i].kind;
        if (kind == STATE_TEXT || kind == STATE_RAW || kind == STATE_HISTORY) {
            FS_ASSERT(pointer_count < POINTERS_MOST);
            pointers[pointer_count++] = &table->fields[i];
        }
    }
    for (uint32_t parent = 0; !copy->has_failed && parent < state_parents(model, table); parent++) {
        if (table->is_array) {
            copy_array(copy, table, parent);
        }
        uint32_t count = state_count(model, table, parent);
        for (uint32_t i = 0; !copy->has_failed && i < count; i++) {
            char *row = state_row(model, table, parent, i);
            for (size_t j = 0; j < pointer_count; j++) {
                copy_column(copy, pointers[j]->kind, row + pointers[j]->offset);
            }
        }
    }
}

/* ---- what the tables do not describe ---- */

static void copy_index(struct copy *copy, struct index *index)
{
    index->slots = copy_block(copy, index->slots, index->capacity * sizeof(*index->slots));
}

/* The table of peers describes their names, but not the arrays. */
static void copy_peer_arrays(struct copy *copy)
{
    struct meta_state *meta = &copy->model.meta;
    struct filling *filling = &meta->filling;
    for (size_t i = 0; i < CLAIMS; i++) {
        struct claim *claim = &meta->claims[i];
        claim->peers = copy_block(copy, claim->peers, claim->peer_count * sizeof(*claim->peers));
        claim->peer_capacity = claim->peer_count;
    }
    filling->peer_count = filling->server != ROW_NONE ? filling->peer_count : 0;
    filling->peers =
        copy_block(copy, filling->peers, filling->peer_count * sizeof(*filling->peers));
    filling->peer_capacity = filling->peer_count;
}

/* A stream's account and name share one block. */
static void copy_stream_keys(struct copy *copy, const struct model *original)
{
    for (uint32_t i = 0; i < original->stream_count; i++) {
        const struct stream_row *from = &original->streams[i];
        struct stream_row *row = &copy->model.streams[i];
        row->account = copy_block(copy, from->account, from->key_bytes);
        row->stream = row->account != NULL ? row->account + (from->stream - from->account) : NULL;
    }
}

static void copy_derived(struct copy *copy)
{
    struct model *model = &copy->model;
    model->server_order = copy_block(copy, model->server_order,
                                     model->server_order_count * sizeof(*model->server_order));
    model->server_order_capacity = model->server_order_count;
    model->transitions =
        copy_block(copy, model->transitions, TRANSITIONS * sizeof(*model->transitions));
    copy_index(copy, &model->server_index);
    copy_index(copy, &model->stream_index);
    copy_index(copy, &model->stream_name_index);
    copy_index(copy, &model->consumer_index);
    copy_index(copy, &model->applications.index);
    for (uint32_t i = 0; i < model->run_count; i++) {
        copy_index(copy, &model->runs[i].by_role);
        copy_index(copy, &model->runs[i].by_stream);
    }
}

const struct model *model_copy(const struct model *model, const struct fs_alloc *alloc)
{
    struct copy *copy = alloc_zeroed(alloc, 1, sizeof(*copy));
    if (copy == NULL) {
        return NULL;
    }
    copy->model = *model;
    copy->model.alloc = alloc;
    copy_peer_arrays(copy);
    for (uint32_t id = 0; sources_table(id) != NULL; id++) { /* parents have the lower ids */
        copy_table(copy, sources_table(id));
    }
    if (!copy->has_failed) {
        copy_stream_keys(copy, model);
        copy_derived(copy);
    }
    if (copy->has_failed) {
        model_copy_free(&copy->model);
        return NULL;
    }
    return &copy->model;
}

void model_copy_free(const struct model *copy)
{
    struct copy *own = (struct copy *)(uintptr_t)copy;
    if (own == NULL) {
        return;
    }
    while (own->chunks != NULL) {
        struct chunk *chunk = own->chunks;
        own->chunks = chunk->next;
        alloc_release(copy->alloc, chunk, chunk->bytes);
    }
    alloc_release(copy->alloc, own, sizeof(*own));
}

size_t model_rows(const struct model *model)
{
    size_t rows = 0;
    for (uint32_t id = 0; sources_table(id) != NULL; id++) {
        const struct state_table *table = sources_table(id);
        for (uint32_t parent = 0; parent < state_parents(model, table); parent++) {
            rows += state_count(model, table, parent);
        }
    }
    return rows;
}
