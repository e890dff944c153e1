/*
 * set_draft.c - from values in any order to sorted sets.
 *
 * Strings grow in one buffer, so they are held by offset until draft_end() turns those into
 * pointers. The sets and their lists of values are one block.
 *
 * See:   tests/unit/providers/test_set_draft.c
 */
#include "set_draft.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/text.h"
#include "provider_impl.h"

#define NO_TEXT SIZE_MAX

struct draft_set {
    size_t name, type, note, how, detail, status, switch_id; /* offsets into texts */
    int64_t ttl_s;
    bool is_proxied, is_flattened, is_private;
};

struct draft_value {
    size_t set, text;
};

static size_t store_text(struct set_draft *draft, const char *text)
{
    size_t at = draft->texts.length;
    if (text == NULL) {
        return NO_TEXT;
    }
    strbuf_put_bytes(&draft->texts, text, strlen(text) + 1);
    return at;
}

static size_t store_clean(struct set_draft *draft, const char *text)
{
    char clean[ERR_TEXT_BYTES];
    if (text == NULL) {
        return NO_TEXT;
    }
    (void)text_clean(clean, sizeof(clean), text, strlen(text));
    return store_text(draft, clean);
}

static void begin(struct set_draft *draft, size_t count)
{
    *draft = (struct set_draft){.sets = calloc(count + 1, sizeof(*draft->sets))};
    strbuf_init(&draft->texts, alloc_heap());
    draft->has_failed = draft->sets == NULL;
}

static void add_set(struct set_draft *draft, const struct record_set *wanted)
{
    if (!draft->has_failed) {
        struct draft_set *set = &draft->sets[draft->count++];
        set->name = draft->texts.length;
        provider_put_name(&draft->texts, wanted->name);
        strbuf_put_bytes(&draft->texts, "", 1);
        set->type = store_text(draft, wanted->type);
        set->note = set->how = set->detail = set->status = set->switch_id = NO_TEXT;
    }
}

void draft_begin(struct set_draft *draft, const struct record_set *wanted, size_t count)
{
    begin(draft, count);
    for (size_t i = 0; i < count; i++) {
        add_set(draft, &wanted[i]);
    }
}

void draft_begin_changes(struct set_draft *draft, const struct record_change *changes, size_t count)
{
    begin(draft, count);
    for (size_t i = 0; i < count; i++) {
        add_set(draft, &changes[i].before);
    }
}

size_t draft_find(const struct set_draft *draft, const char *name, const char *type)
{
    size_t found = DRAFT_NONE;
    TEXT_BUF(wanted);
    provider_put_name(&wanted, name);
    for (size_t i = 0; i < draft->count && found == DRAFT_NONE; i++) {
        if (strcmp(draft->texts.text + draft->sets[i].name, wanted.text) == 0 &&
            strcasecmp(draft->texts.text + draft->sets[i].type, type) == 0) {
            found = i;
        }
    }
    return found;
}

void draft_put(struct set_draft *draft, size_t set, const char *value, size_t length)
{
    if (set >= draft->count) {
        return;
    }
    if (draft->value_count == draft->value_capacity) {
        size_t capacity = draft->value_capacity > 0 ? 2 * draft->value_capacity : 16;
        struct draft_value *values = reallocarray(draft->values, capacity, sizeof(*values));
        if (values == NULL) {
            draft->has_failed = true;
            return;
        }
        draft->values = values;
        draft->value_capacity = capacity;
    }
    draft->values[draft->value_count++] =
        (struct draft_value){.set = set, .text = draft->texts.length};
    (void)provider_put_value(&draft->texts, draft->texts.text + draft->sets[set].type, value,
                             length);
    strbuf_put_bytes(&draft->texts, "", 1);
}

void draft_describe(struct set_draft *draft, size_t set, const struct record_set *about)
{
    if (set < draft->count) {
        struct draft_set *row = &draft->sets[set];
        row->ttl_s = about->ttl_s;
        row->is_proxied = about->is_proxied;
        row->is_private = about->is_private;
        row->is_flattened = about->is_flattened;
        row->switch_id = store_text(draft, about->switch_id);
        row->note = store_clean(draft, about->note);
        row->how = store_text(draft, about->how);
        row->detail = store_text(draft, about->detail);
        row->status = store_text(draft, about->status);
    }
}

/* The values of one set into list, sorted, each once; returns how many. */
static size_t list_values(const struct set_draft *draft, size_t set, const char **list)
{
    size_t count = 0;
    size_t kept = 0;
    for (size_t i = 0; i < draft->value_count; i++) {
        if (draft->values[i].set == set) {
            list[count++] = draft->texts.text + draft->values[i].text;
        }
    }
    qsort(list, count, sizeof(*list), text_compare_items);
    for (size_t i = 0; i < count; i++) {
        if (kept == 0 || strcmp(list[kept - 1], list[i]) != 0) {
            list[kept++] = list[i];
        }
    }
    return kept;
}

static const char *text_at(const struct set_draft *draft, size_t at)
{
    return at == NO_TEXT ? NULL : draft->texts.text + at;
}

enum fs_status draft_end(struct set_draft *draft, struct provider_sets *out, struct err *err)
{
    size_t bytes = draft->count * sizeof(*out->sets) + draft->value_count * sizeof(char *);
    struct record_set *sets =
        draft->has_failed || draft->texts.has_failed ? NULL : calloc(1, bytes + 1);
    if (sets == NULL) {
        draft_drop(draft);
        return err_no_memory(err);
    }
    const char **list = (const char **)(void *)(sets + draft->count);
    for (size_t i = 0; i < draft->count; i++) {
        const struct draft_set *set = &draft->sets[i];
        size_t count = list_values(draft, i, list);
        sets[i] = (struct record_set){
            .name = text_at(draft, set->name),
            .type = text_at(draft, set->type),
            .ttl_s = set->ttl_s,
            .values = list,
            .value_count = count,
            .note = text_at(draft, set->note),
            .how = set->how != NO_TEXT ? text_at(draft, set->how) : "simple",
            .detail = text_at(draft, set->detail),
            .status = text_at(draft, set->status),
            .is_proxied = set->is_proxied,
            .is_private = set->is_private,
            .is_flattened = set->is_flattened,
            .switch_id = text_at(draft, set->switch_id),
        };
        list += count;
    }
    *out = (struct provider_sets){.sets = sets, .count = draft->count, .texts = draft->texts};
    strbuf_init(&draft->texts, alloc_heap()); /* `out` owns them now */
    draft_drop(draft);
    return ST_OK;
}

void draft_drop(struct set_draft *draft)
{
    free(draft->sets);
    free(draft->values);
    strbuf_destroy(&draft->texts);
    draft->sets = NULL;
    draft->values = NULL;
    draft->count = 0;
    draft->value_count = 0;
}

void provider_sets_free(struct provider_sets *sets)
{
    free(sets->sets);
    strbuf_destroy(&sets->texts);
    sets->sets = NULL;
    sets->count = 0;
}
