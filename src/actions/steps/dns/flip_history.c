/*
 * flip_history.c - read, merge and write the history of DNS flips.
 *
 * Why:   the flip back may come days later, from another machine.
 * How:   an entry is a record of a flip's body with a few more members, so one parser reads both. The
 *        shared copy is in FARSHORE_JOURNAL, because every operator login may read and write there.
 * See:   flip_history.h; connect/dns_restore.c; tests/unit/connect/test_dns_restore.c
 */
#include "farshore/actions/flip_history.h"

#include <stdlib.h>
#include <string.h>

#include "actions/journal/journal_text.h"
#include "farshore/actions/plan_hash.h"
#include "farshore/actions/shared_value.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_out.h"
#include "flip_changes.h"

#define FORMAT 1
#define ENTRIES_MOST 4096

bool flip_has_same_values(const struct record_set *a, const struct record_set *b)
{
    bool is_same = a->value_count == b->value_count;
    for (size_t i = 0; i < a->value_count && is_same; i++) {
        is_same = strcmp(a->values[i], b->values[i]) == 0;
    }
    return is_same;
}

void flip_digest(const struct record_set *set, char out[FLIP_DIGEST_BYTES])
{
    TEXT_BUF(text);
    strbuf_put_i64(&text, set->ttl_s);
    strbuf_put_char(&text, ' ');
    strbuf_put(&text, set->detail != NULL ? set->detail : "");
    plan_hash_text(&text, out);
}

/* ---- entries ---- */

void flip_history_free(struct flip_history *history)
{
    for (size_t i = 0; i < history->count; i++) {
        flip_change_free(&history->entries[i].change);
    }
    free(history->entries);
    journal_texts_free(history->blocks);
    *history = (struct flip_history){0};
}

static bool is_of(const struct flip_entry *entry, const char *provider, const char *name,
                  const char *type)
{
    return strcmp(entry->change.before.name, name) == 0 &&
           strcmp(entry->change.before.type, type) == 0 && strcmp(entry->provider, provider) == 0;
}

/* The index of the same run's flip of the same set; count if there is none. */
static size_t find_same(const struct flip_history *history, const struct flip_entry *entry)
{
    const struct record_set *set = &entry->change.before;
    size_t at = 0;
    while (at < history->count &&
           (strcmp(history->entries[at].run, entry->run) != 0 ||
            !is_of(&history->entries[at], entry->provider, set->name, set->type))) {
        at++;
    }
    return at;
}

/* Insert the entry, or free it if that fails. */
static void insert(struct flip_history *history, size_t at, struct flip_entry *entry)
{
    struct flip_entry *rows = history->count < ENTRIES_MOST
                                  ? realloc(history->entries, (history->count + 1) * sizeof(*rows))
                                  : NULL;
    if (rows == NULL) {
        flip_change_free(&entry->change);
        return;
    }
    memmove(rows + at + 1, rows + at, (history->count - at) * sizeof(*rows));
    rows[at] = *entry;
    history->entries = rows;
    history->count++;
}

static void add_newest(struct flip_history *history, struct flip_entry *entry)
{
    size_t at = find_same(history, entry);
    if (at < history->count) {
        flip_change_free(&history->entries[at].change);
        history->count--;
        memmove(history->entries + at, history->entries + at + 1,
                (history->count - at) * sizeof(*entry));
    }
    insert(history, history->count, entry);
}

/* Insert by time, but never reorder existing entries: their order is independent of clocks. */
static void add_by_time(struct flip_history *history, struct flip_entry *entry)
{
    size_t at = find_same(history, entry);
    if (at < history->count) {
        struct flip_entry *known = &history->entries[at];
        known->result = known->result != NULL ? known->result : entry->result;
        flip_change_free(&entry->change);
        return;
    }
    while (at > 0 && history->entries[at - 1].at_ns > entry->at_ns) {
        at--;
    }
    insert(history, at, entry);
}

/* ---- reading ---- */

static void add_stored(struct flip_history *history, struct json_span stored,
                       void (*add)(struct flip_history *, struct flip_entry *))
{
    void **blocks = &history->blocks;
    if (json_u64(stored, "format") != FORMAT) {
        return;
    }
    for (struct json_list list = json_list(stored, "flips"); json_list_object(&list);) {
        struct flip_entry entry = {.run = flip_keep_text(json_get(list.item, "run"), blocks),
                                   .provider =
                                       flip_keep_text(json_get(list.item, "provider"), blocks),
                                   .result = flip_keep_text(json_get(list.item, "result"), blocks)};
        struct record_change *change = &entry.change;
        (void)json_get_i64(list.item, "at_ns", &entry.at_ns);
        if (flip_change_read(list.item, change, blocks) && entry.run != NULL &&
            entry.provider != NULL && text_is_clean(list.item.text, list.item.length)) {
            change->before.note = flip_keep_text(json_get(list.item, "note"), blocks);
            change->before.detail = flip_keep_detail(json_get(list.item, "detail"), blocks);
            change->after.detail = flip_keep_detail(json_get(list.item, "restored"), blocks);
            add(history, &entry);
        } else {
            flip_change_free(change);
        }
    }
}

void flip_history_add(struct flip_history *history, struct json_span stored)
{
    add_stored(history, stored, add_newest);
}

static void add_step(struct flip_history *history, const struct journal_state *logged,
                     const struct journal_step *step)
{
    struct flip_changes changes;
    for (size_t i = 0; i < step->value_count; i++) {
        if (text_equal(step->values[i].name, FLIP_HISTORY_VALUE)) {
            add_stored(history, json_span_text(step->values[i].json), add_by_time);
            return;
        }
    }
    /* 0.1.0 did not write that value, but its step has the sets as the plan read them. */
    if (flip_changes_of_step(&step->plan, &changes, NULL) == ST_OK) {
        TEXT_BUF(text);
        flip_changes_print(&changes, changes.count, logged->head.run, logged->begun_at_ns, &text);
        add_stored(history, json_span_buf(&text), add_by_time);
        flip_changes_free(&changes);
    }
}

void flip_history_add_run(struct flip_history *history, const struct journal_state *logged)
{
    for (size_t i = 0; i < logged->step_count; i++) {
        const struct journal_step *step = &logged->steps[i];
        if (step->plan.kind == DO_FLIP && step->sent > step->refused) {
            add_step(history, logged, step);
        }
    }
}

size_t flip_history_of(const struct flip_history *history, const char *provider, const char *name,
                       const char *type, const struct record_set *now,
                       const struct flip_entry **out)
{
    size_t count = 0;
    const struct record_set *next = now;
    for (size_t i = history->count; i-- > 0 && count < FLIP_HISTORY_DEPTH;) {
        const struct flip_entry *entry = &history->entries[i];
        if (is_of(entry, provider, name, type) &&
            (entry->result != NULL || next == NULL ||
             !flip_has_same_values(&entry->change.before, next))) {
            out[count++] = entry;
            next = &entry->change.before;
        }
    }
    return count;
}

/* ---- writing ---- */

static void put_values(struct json_out *out, const char *key, const struct record_set *set)
{
    json_open(out, key, '[');
    for (size_t i = 0; i < set->value_count; i++) {
        json_text(out, NULL, set->values[i]);
    }
    json_close(out, ']');
}

static void put_entry(struct json_out *out, const struct flip_entry *entry)
{
    const struct record_set *before = &entry->change.before;
    const struct record_set *after = &entry->change.after;
    json_open(out, NULL, '{');
    json_text(out, "run", entry->run);
    json_int(out, "at_ns", entry->at_ns);
    json_text(out, "provider", entry->provider);
    json_text(out, "name", before->name);
    json_text(out, "type", before->type);
    json_int(out, "ttl_s", before->ttl_s);
    put_values(out, "before", before);
    put_values(out, "after", after);
    json_text_if_any(out, "note", before->note);
    if (before->detail != NULL) {
        json_raw(out, "detail", before->detail);
    }
    if (after->ttl_s != before->ttl_s) {
        json_int(out, "after_ttl_s", after->ttl_s);
    }
    if (after->detail != NULL) {
        json_raw(out, "restored", after->detail);
    }
    json_text_if_any(out, "result", entry->result);
    json_close(out, '}');
}

static struct json_out open_stored(struct strbuf *out)
{
    struct json_out json = json_out_object(out);
    json_int(&json, "format", FORMAT);
    json_open(&json, "flips", '[');
    return json;
}

static void close_stored(struct json_out *json)
{
    json_close(json, ']');
    json_close(json, '}');
}

void flip_changes_print(const struct flip_changes *changes, size_t count, const char *run,
                        int64_t at_ns, struct strbuf *out)
{
    struct json_out json = open_stored(out);
    for (size_t i = 0; i < count; i++) {
        put_entry(&json,
                  &(struct flip_entry){run, changes->provider, at_ns, changes->rows[i], NULL});
    }
    close_stored(&json);
}

static bool is_among_newest(const struct flip_history *history, const struct flip_entry *entry,
                            size_t depth)
{
    const struct flip_entry *flips[FLIP_HISTORY_DEPTH];
    const struct record_set *set = &entry->change.before;
    size_t count = flip_history_of(history, entry->provider, set->name, set->type, NULL, flips);
    for (size_t i = 0; i < count && i < depth; i++) {
        if (flips[i] == entry) {
            return true;
        }
    }
    return false;
}

void flip_history_print(const struct flip_history *history, struct strbuf *out)
{
    TEXT_BUF(text);
    for (size_t depth = FLIP_HISTORY_DEPTH;
         depth > 0 && (text.length == 0 || text.length > FLIP_HISTORY_BYTES); depth /= 2) {
        strbuf_reset(&text);
        struct json_out json = open_stored(&text);
        for (size_t i = 0; i < history->count; i++) {
            if (is_among_newest(history, &history->entries[i], depth)) {
                put_entry(&json, &history->entries[i]);
            }
        }
        close_stored(&json);
    }
    strbuf_put(out, text.text);
    out->has_failed = out->has_failed || text.has_failed;
}

/* ---- the shared copy ---- */

static bool take_shared(void *context, const char *old, size_t old_bytes, struct strbuf *)
{
    flip_history_add(context, json_span(old, old_bytes));
    return false;
}

enum fs_status flip_history_fetch(struct flip_history *history, struct api *api, const char *region,
                                  struct err *err)
{
    const struct shared_value value = {.api = api,
                                       .region = region,
                                       .key = SHARED_KEY_DNS,
                                       .make = take_shared,
                                       .context = history};
    return shared_value_read(&value, err);
}

static bool add_to_shared(void *context, const char *old, size_t old_bytes, struct strbuf *out)
{
    const char *const *stored = context;
    AUTO(flip_history_free) struct flip_history history = {0};
    flip_history_add(&history, json_span(old, old_bytes));
    flip_history_add(&history, json_span_text(*stored));
    flip_history_print(&history, out);
    return true;
}

enum fs_status flip_history_share(const char *stored, struct api *api, const struct permit *permit,
                                  const char *region, struct err *err)
{
    const struct shared_value value = {.api = api,
                                       .permit = permit,
                                       .region = region,
                                       .key = SHARED_KEY_DNS,
                                       .make = add_to_shared,
                                       .context = (void *)&stored};
    return shared_value_change(&value, err);
}
