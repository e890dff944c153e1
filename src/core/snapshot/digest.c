/*
 * digest.c - one hash over the whole state.
 *
 * Why:   live and replay must reach the same state; two digests say so without comparing screens.
 * How:   walks the tables of state_table.h: every number and text that a snapshot holds goes in.
 * Rules: the same on every machine; pointers, capacities and where a ring stands do not count.
 */
#include <string.h>

#include "core/model/model_impl.h"
#include "farshore/base/hash.h"
#include "state_table.h"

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
    if (field->is_added && state_text(at) == NULL) {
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

static bool add_row(void *context, struct model *model, enum state_of of, uint32_t parent,
                    uint32_t row, const void *bytes)
{
    uint64_t *hash = context;
    const struct state_list *list = state_fields(of);
    (void)model;
    *hash = hash_u64(hash_u64(hash_u64(*hash, of), parent), row);
    for (size_t i = 0; i < list->count; i++) {
        *hash = add_field(*hash, &list->fields[i], (const char *)bytes + list->fields[i].offset);
    }
    return true;
}

uint64_t model_digest(const struct model *model)
{
    uint64_t hash = HASH_SEED;
    for (enum state_of of = STATE_MODEL; of < STATE_TABLES; of++) {
        state_walk(model, of, add_row, &hash);
    }
    return hash_finish(hash);
}
