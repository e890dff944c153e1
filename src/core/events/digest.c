/*
 * digest.c - one hash over the whole state.
 *
 * Why:   live and replay must reach the same state, and digests check that without comparing
 *        screens.
 * How:   walk the tables of all sources, and hash every number and string that a snapshot holds.
 * Rules: the same on every machine; pointers, capacities and ring positions do not count.
 */
#include <string.h>

#include "farshore/base/hash.h"
#include "source.h"

/* An absent text and an empty one differ. */
static uint64_t add_text(uint64_t hash, const char *text)
{
    return hash_text(hash_u64(hash, text != NULL ? 1 : 0), text);
}

static uint64_t add_history(uint64_t hash, const struct history *history)
{
    hash = hash_u64(hash_u64(hash, history->breaks), history->count);
    for (uint16_t i = 0; i < history->count; i++) {
        hash = hash_u64(hash, (uint64_t)history->samples[i].mono_ns);
        hash = hash_u64(hash, history->samples[i].seq);
    }
    return hash;
}

static uint64_t add_field(uint64_t hash, const struct state_field *field, const char *at)
{
    if (field->is_derived || (field->is_added && state_is_default(field, at))) {
        return hash;
    }
    if (field->kind == STATE_TEXT || field->kind == STATE_RAW) {
        return add_text(hash, state_text(at));
    }
    if (field->kind == STATE_CHARS) {
        return hash_bytes(hash, at, strnlen(at, field->count));
    }
    if (field->kind == STATE_HISTORY) {
        return add_history(hash, (const void *)at);
    }
    size_t bytes = state_element_bytes(field->kind);
    for (size_t i = 0; i < field->count; i++) {
        hash = hash_u64(hash, (uint64_t)state_number(field->kind, at + i * bytes));
    }
    return hash;
}

static bool add_row(void *context, const struct state_table *table, uint32_t parent, uint32_t row,
                    const void *bytes)
{
    uint64_t *hash = context;
    *hash = hash_u64(hash_u64(hash_u64(*hash, table->id), parent), row);
    for (size_t i = 0; i < table->field_count; i++) {
        *hash = add_field(*hash, &table->fields[i], (const char *)bytes + table->fields[i].offset);
    }
    return true;
}

uint64_t model_digest(const struct model *model)
{
    uint64_t hash = HASH_SEED;
    for (uint32_t id = 0; sources_table(id) != NULL; id++) {
        state_walk(model, sources_table(id), add_row, &hash);
    }
    return hash_finish(hash);
}
