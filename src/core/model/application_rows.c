/*
 * application_rows.c - the rows of consumers and clients in use: without holes, and found by name.
 *
 * See: core/health/consumers/applications.c fills them
 */
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "model_impl.h"

struct search {
    const struct application_row *rows;
    struct application_key key;
};

static struct application_key key_of(const struct application_row *row)
{
    return (struct application_key){row->region, row->account_key, row->stream, row->name};
}

static uint64_t hash_of(struct application_key key)
{
    uint64_t hash = hash_text(hash_text(HASH_SEED, key.region), key.account_key);
    return hash_finish(hash_text(hash_text(hash, key.stream), key.name));
}

static bool matches(const void *context, uint32_t at)
{
    const struct search *search = context;
    const struct application_row *row = &search->rows[at];
    const char *stream = search->key.stream;
    return text_equal(row->name, search->key.name) &&
           (stream == NULL ? row->stream == NULL : text_equal(row->stream, stream)) &&
           text_equal(row->account_key, search->key.account_key) &&
           text_equal(row->region, search->key.region);
}

static bool is_valid(struct application_key key)
{
    return model_is_name(key.region) && model_is_name(key.account_key) && model_is_name(key.name) &&
           (key.stream == NULL || model_is_name(key.stream));
}

enum application_kind application_kind_of(const struct application_row *row)
{
    return row->stream == NULL                            ? APPLICATION_CLIENT
           : text_equal(row->stream, APPLICATION_OF_EDGE) ? APPLICATION_EDGE
           : text_equal(row->name, APPLICATION_COPIES)    ? APPLICATION_EDGE_COPY
                                                          : APPLICATION_CONSUMER;
}

struct application_row *application_find(const struct model *model, struct application_key key)
{
    const struct application_tables *tables = &model->applications;
    const struct search search = {tables->rows, key};
    uint32_t at = index_find(&tables->index, hash_of(key), matches, &search);
    return at != ROW_NONE ? &tables->rows[at] : NULL;
}

bool application_adopt(struct model *model, uint32_t row)
{
    struct application_key key = key_of(&model->applications.rows[row]);
    return is_valid(key) && application_find(model, key) == NULL &&
           index_add(&model->applications.index, model->alloc, hash_of(key), row);
}

static void free_texts(struct model *model, struct application_row *row)
{
    model_free_text(model, &row->region);
    model_free_text(model, &row->account_key);
    model_free_text(model, &row->stream);
    model_free_text(model, &row->name);
    model_free_text(model, &row->mirrors);
    model_free_text(model, &row->sources);
}

struct application_row *application_take(struct model *model, struct application_key key)
{
    struct application_tables *tables = &model->applications;
    struct application_row *row = application_find(model, key);
    if (row != NULL || !is_valid(key)) {
        return row;
    }
    if (tables->count >= APPLICATIONS_MOST) {
        model->overflow.streams++;
        return NULL;
    }
    if (!model_make_room(model, (void **)&tables->rows, tables->count, &tables->capacity,
                         sizeof(*row))) {
        return NULL;
    }
    row = &tables->rows[tables->count];
    *row = (struct application_row){0};
    model_set_text(model, &row->region, key.region);
    model_set_text(model, &row->account_key, key.account_key);
    model_set_text(model, &row->stream, key.stream);
    model_set_text(model, &row->name, key.name);
    if ((row->stream == NULL) != (key.stream == NULL) || !application_adopt(model, tables->count)) {
        free_texts(model, row);
        model->overflow.memory++;
        return NULL;
    }
    tables->count++;
    return row;
}

void applications_compact(struct model *model)
{
    struct application_tables *tables = &model->applications;
    for (uint32_t i = tables->count; i-- > 0;) {
        struct application_row *row = &tables->rows[i];
        if (row->count > 0 || row->usual > 0 || row->before > 0) {
            continue;
        }
        uint32_t last = --tables->count;
        index_remove(&tables->index, hash_of(key_of(row)), i);
        free_texts(model, row);
        if (i != last) {
            *row = tables->rows[last];
            index_remove(&tables->index, hash_of(key_of(row)), last);
            (void)index_add(&tables->index, model->alloc, hash_of(key_of(row)), i);
        }
    }
}

static struct application_list_row list_of_kind(enum application_kind kind)
{
    return (struct application_list_row){
        .is_consumers = kind == APPLICATION_CONSUMER || kind == APPLICATION_EDGE_COPY,
        .is_of_edges = kind == APPLICATION_EDGE || kind == APPLICATION_EDGE_COPY};
}

struct application_list_row *application_list_find(const struct model *model, const char *region,
                                                   enum application_kind kind)
{
    const struct application_list_row wanted = list_of_kind(kind);
    for (uint32_t i = 0; i < model->applications.list_count; i++) {
        struct application_list_row *list = &model->applications.lists[i];
        if (list->is_consumers == wanted.is_consumers && list->is_of_edges == wanted.is_of_edges &&
            text_equal(list->region, region)) {
            return list;
        }
    }
    return NULL;
}

struct application_list_row *application_list_take(struct model *model, const char *region,
                                                   enum application_kind kind)
{
    struct application_tables *tables = &model->applications;
    struct application_list_row *list = application_list_find(model, region, kind);
    if (list != NULL || !model_is_name(region) || tables->list_count >= APPLICATION_LISTS_MOST ||
        !model_make_room(model, (void **)&tables->lists, tables->list_count, &tables->list_capacity,
                         sizeof(*list))) {
        return list;
    }
    list = &tables->lists[tables->list_count];
    *list = list_of_kind(kind);
    model_set_text(model, &list->region, region);
    tables->list_count += list->region != NULL ? 1 : 0;
    return list->region != NULL ? list : NULL;
}
