/*
 * sourcing_rows.c - the sorted table of stream sources.
 *
 * See: core/events/source_sourcing.c
 */
#include "sourcing_rows.h"

#include <string.h>

#include "farshore/core/views/view_account.h"

#define KEY_PARTS 5
#define ORIGIN_PARTS 3 /* the first ones identify the origin */

struct key {
    const char *parts[KEY_PARTS];
};

static struct key key_of(const struct sourcing_row *row)
{
    return (struct key){{row->account_key, row->origin, row->external, row->stream, row->filter}};
}

static int compare(const struct sourcing_row *row, const struct key *key, size_t parts)
{
    const struct key own = key_of(row);
    int order = 0;
    for (size_t i = 0; i < parts && order == 0; i++) {
        order = strcmp(own.parts[i] != NULL ? own.parts[i] : "",
                       key->parts[i] != NULL ? key->parts[i] : "");
    }
    return order;
}

/* The first row that is not before the key. */
static uint32_t position_of(const struct sourcing_table *table, const struct key *key, size_t parts)
{
    uint32_t low = 0, high = table->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (compare(&table->rows[middle], key, parts) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Returns false, with nothing allocated, when memory is out. */
static bool set_key(struct model *model, struct sourcing_row *row, const struct key *key)
{
    char **const slots[KEY_PARTS] = {&row->account_key, &row->origin, &row->external, &row->stream,
                                     &row->filter};
    for (size_t i = 0; i < KEY_PARTS; i++) {
        model_set_text(model, slots[i], key->parts[i]);
    }
    bool is_whole = compare(row, key, KEY_PARTS) == 0;
    for (size_t i = 0; i < KEY_PARTS && !is_whole; i++) {
        model_free_text(model, slots[i]);
    }
    return is_whole;
}

struct sourcing_row *sourcing_take(struct model *model, const struct evt_source *source)
{
    struct sourcing_table *table = &model->sourcing;
    const struct key key = {{view_account_key(model, source->account), source->origin,
                             source->external, source->stream, source->filter}};
    if (!model_is_name(key.parts[0]) || !model_is_name(source->origin) ||
        !model_is_name(source->stream)) {
        return NULL;
    }
    uint32_t at = position_of(table, &key, KEY_PARTS);
    if (at < table->count && compare(&table->rows[at], &key, KEY_PARTS) == 0) {
        return &table->rows[at];
    }
    if (table->count >= model->limits.mirrors) {
        model->overflow.mirrors++;
        return NULL;
    }
    struct sourcing_row row = {.report_mono_ns = NEVER,
                               .contact_mono_ns = NEVER,
                               .behind_mono_ns = NEVER,
                               .reached.mono_ns = NEVER,
                               .next.mono_ns = NEVER,
                               .cut.mono_ns = NEVER};
    if (!model_make_room(model, (void **)&table->rows, table->count, &table->capacity,
                         sizeof(row)) ||
        !set_key(model, &row, &key)) {
        return NULL;
    }
    memmove(&table->rows[at + 1], &table->rows[at], (table->count - at) * sizeof(row));
    table->rows[at] = row;
    table->count++;
    return &table->rows[at];
}

bool sourcing_adopt(struct model *model, uint32_t row)
{
    const struct sourcing_row *rows = model->sourcing.rows;
    const struct key key = key_of(&rows[row]);
    return model_is_name(rows[row].account_key) && model_is_name(rows[row].origin) &&
           model_is_name(rows[row].stream) && rows[row].lag >= 0 &&
           rows[row].report_mono_ns != NEVER &&
           (row == 0 || compare(&rows[row - 1], &key, KEY_PARTS) < 0);
}

uint32_t sourcing_find(const struct model *model, const struct stream_row *origin, uint32_t *first)
{
    const struct sourcing_table *table = &model->sourcing;
    const struct key key = {{view_account_key(model, origin->account), origin->stream}};
    uint32_t end = *first = position_of(table, &key, ORIGIN_PARTS);
    while (end < table->count && compare(&table->rows[end], &key, ORIGIN_PARTS) == 0) {
        end++;
    }
    return end - *first;
}

static const struct stream_row *find_sampled(const struct model *model,
                                             const struct sourcing_row *row, const char *name)
{
    uint32_t at = model_find_stream(model, view_account_name(model, row->account_key), name);
    return at != ROW_NONE && model->streams[at].sample_mono_ns != NEVER &&
                   model->streams[at].region != ROW_NONE
               ? &model->streams[at]
               : NULL;
}

const struct stream_row *sourcing_origin(const struct model *model, const struct sourcing_row *row)
{
    return row->external == NULL ? find_sampled(model, row, row->origin) : NULL;
}

const struct stream_row *sourcing_stream(const struct model *model, const struct sourcing_row *row)
{
    return find_sampled(model, row, row->stream);
}

static bool has_remote_mirror(const struct model *model)
{
    for (uint32_t i = 0; i < model->shown_count; i++) {
        const struct mirror_row *row = &model->mirrors[model->shown[i]];
        if (model->streams[row->stream].region != model->streams[row->origin].region) {
            return true;
        }
    }
    return false;
}

bool sourcing_is_virtual(const struct model *model)
{
    bool takes_from[CONTACT_REGIONS][CONTACT_REGIONS] = {{false}};
    if (model->sourcing.count == 0 || has_remote_mirror(model)) {
        return false;
    }
    for (uint32_t i = 0; i < model->sourcing.count; i++) {
        const struct stream_row *stream = sourcing_stream(model, &model->sourcing.rows[i]);
        const struct stream_row *origin = sourcing_origin(model, &model->sourcing.rows[i]);
        if (stream == NULL || origin == NULL || stream->region == origin->region ||
            stream->region >= CONTACT_REGIONS || origin->region >= CONTACT_REGIONS) {
            continue;
        }
        if (takes_from[origin->region][stream->region]) {
            return true;
        }
        takes_from[stream->region][origin->region] = true;
    }
    return false;
}
