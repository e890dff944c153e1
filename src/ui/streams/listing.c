/*
 * listing.c - what the pages of streams and consumers share: a filtered, sorted list of the model's rows.
 *
 * See: tests/unit/ui/screen/test_streams.c
 */
#include "listing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"

#include "ui/widgets/list_page.h"

#define MEASURED_MOST 512 /* rows whose names size the columns */

struct listing {
    struct listing_entry *entries; /* NULL: no slots, or no memory */
    size_t slots, count, all;
    bool has_accounts; /* more than one */
};

int listing_compare(const void *left, const void *right)
{
    const struct listing_entry *a = left;
    const struct listing_entry *b = right;

    if (a->rank != b->rank || a->key != b->key) {
        return (a->rank != b->rank ? a->rank < b->rank : a->key > b->key) ? -1 : 1;
    }
    int order = strcmp(a->within, b->within);
    order = order != 0 ? order : strcmp(a->account, b->account);
    order = order != 0 ? order : strcmp(a->name, b->name);
    return order != 0 ? order : (a->index > b->index) - (a->index < b->index);
}

static bool is_wanted(const struct listing_entry *entry, const char *filter)
{
    return text_holds(entry->name, filter) || text_holds(entry->account, filter) ||
           text_holds(entry->within, filter);
}

static struct listing listing_read(const struct listing_kind *kind, const struct screen *screen)
{
    struct listing list = {.slots = kind->slots(screen->model)};

    if (list.slots > 0) {
        list.entries = alloc_zeroed(screen->mirrors->alloc, list.slots, sizeof(*list.entries));
    }
    for (size_t i = 0; i < list.slots && list.entries != NULL; i++) {
        struct listing_entry *entry = &list.entries[list.count];
        if (!kind->read(screen->model, i, entry)) {
            continue;
        }
        entry->index = i;
        list.all++;
        if (is_wanted(entry, state_filter(screen->state))) {
            list.has_accounts |= strcmp(entry->account, list.entries[0].account) != 0;
            list.count++;
        }
    }
    return list;
}

static void swap(struct listing_entry *a, struct listing_entry *b)
{
    struct listing_entry kept = *a;

    *a = *b;
    *b = kept;
}

/* Quickselect: move the `nth` smallest entries before all others. */
static void split_at(struct listing_entry *entries, size_t count, size_t nth)
{
    size_t low = 0;
    size_t high = count;

    while (low < nth && nth < high) {
        size_t less = low;
        uint64_t mixed = hash_finish(hash_u64(hash_u64(HASH_SEED, low), high));
        swap(&entries[low + mixed % (high - low)], &entries[high - 1]);
        for (size_t i = low; i + 1 < high; i++) {
            if (listing_compare(&entries[i], &entries[high - 1]) < 0) {
                swap(&entries[i], &entries[less++]);
            }
        }
        swap(&entries[less], &entries[high - 1]);
        if (less < nth) {
            low = less + 1;
        } else {
            high = less;
        }
    }
}

void listing_sort_range(struct listing_entry *entries, size_t count, size_t first, size_t end)
{
    if (first < end) {
        split_at(entries, count, end);
        split_at(entries, end, first);
        qsort(entries + first, end - first, sizeof(*entries), listing_compare);
    }
}

static void listing_free(struct listing *list, const struct screen *screen)
{
    if (list->entries != NULL) {
        alloc_release(screen->mirrors->alloc, list->entries, list->slots * sizeof(*list->entries));
    }
}

static void identify(const struct listing_entry *entry, struct ui_identity *out)
{
    char group[2 * UI_NAME_BYTES + 16];

    (void)snprintf(group, sizeof(group), "%s%saccount %s", entry->within,
                   entry->within[0] != '\0' ? ", " : "", entry->account);
    identity_set(out, group, entry->name);
}

static bool is_entry(const struct listing_entry *entry, const struct ui_identity *wanted)
{
    struct ui_identity own;

    /* An identity holds the name, or the start of a long one. */
    if (strncmp(entry->name, wanted->name, strlen(wanted->name)) != 0) {
        return false;
    }
    identify(entry, &own);
    return strcmp(own.name, wanted->name) == 0 && strcmp(own.group, wanted->group) == 0;
}

/* Where it would be in the sorted list; the count if it is not listed, and 0 if none is wanted. */
static size_t position_of(const struct listing *list, const struct ui_identity *wanted)
{
    const struct listing_entry *found = NULL;
    size_t before = 0;

    for (size_t i = 0; wanted->is_set && i < list->count; i++) {
        const struct listing_entry *entry = &list->entries[i];
        if (is_entry(entry, wanted) && (found == NULL || listing_compare(entry, found) < 0)) {
            found = entry;
        }
    }
    for (size_t i = 0; found != NULL && i < list->count; i++) {
        before += listing_compare(&list->entries[i], found) < 0 ? 1 : 0;
    }
    return found != NULL || !wanted->is_set ? before : list->count;
}

size_t listing_count(const struct listing_kind *kind, const struct screen *screen)
{
    struct listing list = listing_read(kind, screen);

    listing_free(&list, screen);
    return list.count;
}

size_t listing_selected(const struct listing_kind *kind, const struct screen *screen)
{
    struct listing list = listing_read(kind, screen);
    size_t at = position_of(&list, &screen->state->selected[kind->panel]);

    listing_free(&list, screen);
    return at;
}

void listing_identify(const struct listing_kind *kind, const struct screen *screen, size_t row,
                      struct ui_identity *out)
{
    struct listing list = listing_read(kind, screen);

    if (row < list.count) {
        listing_sort_range(list.entries, list.count, row, row + 1);
        identify(&list.entries[row], out);
    }
    listing_free(&list, screen);
}

bool listing_find(const struct listing_kind *kind, const struct model *model,
                  const struct ui_identity *identity, size_t *index)
{
    struct listing_entry entry;

    for (*index = 0; *index < kind->slots(model); (*index)++) {
        if (kind->read(model, *index, &entry) && is_entry(&entry, identity)) {
            return true;
        }
    }
    return false;
}

static void draw_header(const struct listing_kind *kind, const struct screen *screen,
                        const struct area *area, const struct listing *list)
{
    const char *filter = state_filter(screen->state);
    char title[128];
    char shown[48] = "";

    if (list->count != list->all) {
        (void)snprintf(shown, sizeof(shown), "%zu of ", list->count);
    }
    (void)snprintf(title, sizeof(title), "%s  %s%zu, worst first%s%.40s", kind->title, shown,
                   list->all, filter[0] != '\0' ? "  filter: " : "", filter);
    page_header(screen, area, title);
}

static void place(const struct listing_kind *kind, const struct model *model,
                  const struct listing *list, const struct area *area,
                  struct column at[LISTING_COLUMNS])
{
    bool is_ascii = area->grid->is_ascii;

    memcpy(at, kind->columns, sizeof(kind->columns));
    if (!list->has_accounts) {
        at[kind->account_column].head = NULL;
    }
    for (size_t i = 0; i < list->count && i < MEASURED_MOST; i++) {
        const struct listing_entry *entry = &list->entries[i];
        column_widen(&at[kind->account_column], grid_text_cols(entry->account, is_ascii), 8, 20);
        column_widen(&at[kind->within_column], grid_text_cols(entry->within, is_ascii), 10, 48);
        column_widen(&at[kind->name_column], grid_text_cols(entry->name, is_ascii), 17, 48);
    }
    if (kind->widen != NULL) {
        kind->widen(model, is_ascii, at);
    }
    columns_place(at, kind->column_count, area->cols);
}

static void draw_entry(const struct listing_kind *kind, const struct model *model,
                       const struct listing_entry *entry, const struct line *row,
                       const struct column *at)
{
    column_text(row, &at[kind->account_column], ROLE_TEXT, entry->account);
    column_text(row, &at[kind->within_column], ROLE_TEXT, entry->within);
    column_text(row, &at[kind->name_column], ROLE_TEXT, entry->name);
    kind->draw_cells(model, entry->index, row, at);
}

void listing_draw(const struct listing_kind *kind, const struct screen *screen,
                  const struct area *area)
{
    struct listing list = listing_read(kind, screen);
    size_t selected = position_of(&list, &screen->state->selected[kind->panel]);
    int y = kind->draw_summary != NULL ? kind->draw_summary(screen->model, area, 1) : 1;
    struct list_window window = list_window(list.count, selected, area->rows - y - 2);
    struct column at[LISTING_COLUMNS];

    FS_ASSERT(window.end <= list.count);
    draw_header(kind, screen, area, &list);
    size_t measured = list.count < MEASURED_MOST ? list.count : MEASURED_MOST;
    listing_sort_range(list.entries, list.count, 0, measured);
    place(kind, screen->model, &list, area, at);
    if (window.end > measured) {
        listing_sort_range(list.entries, list.count, window.first, window.end);
    }
    if (list.count > 0) {
        columns_draw_heads(at, kind->column_count, area, y++);
    } else {
        bool has_failed = list.slots > 0 && list.entries == NULL;
        (void)line_wrapped(area, y, 1, has_failed ? ROLE_WARN : ROLE_UNKNOWN,
                           has_failed     ? "Out of memory: cannot list the rows."
                           : list.all > 0 ? "No row matches the filter."
                                          : kind->empty,
                           NULL);
    }
    for (size_t i = window.first; i < window.end; i++) {
        struct line row = list_row(area, y++, i == selected);
        draw_entry(kind, screen->model, &list.entries[i], &row, at);
    }
    list_footer(area, &window, list.count, kind->note);
    listing_free(&list, screen);
}
