/*
 * listing.c - filter, sort and draw the list of a page.
 *
 * See: tests/unit/ui/screen/test_streams.c, test_list_keys.c
 */
#include "listing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"

#include "ui/view/filter.h"
#include "ui/widgets/list_page.h"

#define INTERIM "interim"
#define SERVERS_MOST 64 /* whose names must differ when cut */

struct listing {
    struct listing_entry *entries; /* NULL: no slots, or no memory */
    size_t slots, count, all;
    size_t hidden;     /* rows of interim copies */
    bool has_accounts; /* more than one */
};

int listing_compare(const void *left, const void *right)
{
    const struct listing_entry *a = left;
    const struct listing_entry *b = right;

    if (a->rank != b->rank || a->key != b->key) {
        return (a->rank != b->rank ? a->rank < b->rank : a->key > b->key) ? -1 : 1;
    }
    int order = a->is_by_name ? strcmp(a->name, b->name) : 0;
    order = order != 0 ? order : strcmp(a->within, b->within);
    order = order != 0 ? order : strcmp(a->account, b->account);
    order = order != 0 ? order : strcmp(a->name, b->name);
    return order != 0 ? order : (a->index > b->index) - (a->index < b->index);
}

static bool is_wanted(const struct listing_entry *entry, const char *filter)
{
    return filter[0] == '\0' ||
           filter_matches(filter, &(struct filter_row){
                                      .account = entry->account,
                                      .name = entry->name,
                                      .state = entry->state,
                                      .others = {entry->within, entry->others[0], entry->others[1],
                                                 entry->is_interim ? INTERIM : NULL}});
}

static struct listing listing_read(const struct listing_kind *kind, const struct screen *screen)
{
    const struct ui_list *chosen = &screen->state->lists[kind->page];
    bool is_by_name = text_equal(list_sort_name(kind->page, chosen->sort), LISTING_BY_NAME);
    struct listing list = {.slots = kind->slots(screen)};
    bool wants_interim = strstr(chosen->filter, INTERIM) != NULL;
    const char *account = NULL;

    if (list.slots > 0) {
        list.entries = alloc_zeroed(screen->mirrors->alloc, list.slots, sizeof(*list.entries));
    }
    for (size_t i = 0; i < list.slots && list.entries != NULL; i++) {
        struct listing_entry *entry = &list.entries[list.count];
        if (!kind->read(screen, i, chosen->sort, entry)) {
            continue;
        }
        if (entry->is_interim && !wants_interim) {
            list.hidden++;
            continue;
        }
        entry->index = i;
        if (is_by_name) {
            entry->is_by_name = true;
            entry->rank = 0;
            entry->key = 0;
        }
        list.all++;
        if (!is_wanted(entry, chosen->filter)) {
            continue;
        }
        if (entry->account[0] != '\0') {
            list.has_accounts |= account != NULL && strcmp(entry->account, account) != 0;
            account = entry->account;
        }
        list.count++;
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

    while (low < nth && nth < high && high - low > 1) {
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

static void identify(const struct listing_kind *kind, const struct screen *screen,
                     const struct listing_entry *entry, struct ui_identity *out)
{
    char group[2 * UI_NAME_BYTES + 16];

    if (kind->identify != NULL) {
        kind->identify(screen, entry, out);
        return;
    }
    (void)snprintf(group, sizeof(group), "%s%saccount %s", entry->within,
                   entry->within[0] != '\0' ? ", " : "", entry->account);
    identity_set(out, group, entry->name);
}

static bool is_entry(const struct listing_kind *kind, const struct screen *screen,
                     const struct listing_entry *entry, const struct ui_identity *wanted)
{
    struct ui_identity own;

    /* The default identity holds the name, or the start of a long one. */
    if (kind->identify == NULL && strncmp(entry->name, wanted->name, strlen(wanted->name)) != 0) {
        return false;
    }
    identify(kind, screen, entry, &own);
    return strcmp(own.name, wanted->name) == 0 && strcmp(own.group, wanted->group) == 0;
}

/* The selected row in the sorted list; the count if it is not listed, and 0 if none is selected. */
static size_t position_of(const struct listing_kind *kind, const struct screen *screen,
                          const struct listing *list)
{
    const struct ui_identity *wanted = &screen->state->selected[page_list(kind->page)];
    const struct listing_entry *found = NULL;
    size_t before = 0;

    for (size_t i = 0; wanted->is_set && i < list->count; i++) {
        const struct listing_entry *entry = &list->entries[i];
        if (is_entry(kind, screen, entry, wanted) &&
            (found == NULL || listing_compare(entry, found) < 0)) {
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
    size_t at = position_of(kind, screen, &list);

    listing_free(&list, screen);
    return at;
}

bool listing_at(const struct listing_kind *kind, const struct screen *screen, size_t row,
                struct listing_entry *out)
{
    struct listing list = listing_read(kind, screen);

    if (row < list.count) {
        listing_sort_range(list.entries, list.count, row, row + 1);
        *out = list.entries[row];
    }
    listing_free(&list, screen);
    return row < list.count;
}

void listing_identify(const struct listing_kind *kind, const struct screen *screen, size_t row,
                      struct ui_identity *out)
{
    struct listing_entry entry;

    if (listing_at(kind, screen, row, &entry)) {
        identify(kind, screen, &entry, out);
    }
}

/* A stream's row is within its region. */
static void refer(const struct listing_entry *entry, struct row_ref *out)
{
    text_copy(out->name, sizeof(out->name), entry->name);
    out->account = text_unless_empty(entry->account);
    out->stream = entry->stream;
    out->region = entry->stream != NULL ? entry->within : NULL;
}

void listing_refer(const struct listing_kind *kind, const struct screen *screen, size_t row,
                   struct row_ref *out)
{
    struct listing_entry entry;

    if (listing_at(kind, screen, row, &entry)) {
        refer(&entry, out);
    }
}

void listing_refer_all(const struct listing_kind *kind, const struct screen *screen,
                       void (*visit)(void *context, const struct row_ref *ref), void *context)
{
    struct listing list = listing_read(kind, screen);
    struct row_ref ref;

    for (size_t i = 0; i < list.count; i++) {
        refer(&list.entries[i], &ref);
        visit(context, &ref);
    }
    listing_free(&list, screen);
}

bool listing_find(const struct listing_kind *kind, const struct screen *screen,
                  const struct ui_identity *identity, size_t *index)
{
    size_t slots = kind->slots(screen);
    struct listing_entry entry;

    for (*index = 0; *index < slots; (*index)++) {
        if (kind->read(screen, *index, 0, &entry)) {
            entry.index = *index;
            if (is_entry(kind, screen, &entry, identity)) {
                return true;
            }
        }
    }
    return false;
}

/* ---- drawing ---- */

static struct name_set read_servers(const struct model *model, const char *names[SERVERS_MOST])
{
    struct name_set set = {names, 0, sizeof(names[0])};
    struct server_view server;

    for (; set.count < view_servers(model) && set.count < SERVERS_MOST; set.count++) {
        view_server(model, set.count, &server);
        names[set.count] = server.name;
    }
    return set;
}

void listing_server(const struct model *model, const struct line *row, const struct column *column,
                    enum theme_role role, const char *name)
{
    const char *names[SERVERS_MOST];

    if (name == NULL) {
        column_text(row, column, ROLE_NO_VALUE, "-");
    } else if (column->cols > 0) {
        bool is_long = grid_text_cols(name, row->area.grid->is_ascii) > column->cols;
        struct name_set servers = is_long ? read_servers(model, names) : (struct name_set){0};
        column_name(row, column, role, name, &servers);
    }
}

void listing_widen_for_servers(const struct screen *screen, struct column *column)
{
    const char *names[SERVERS_MOST];
    struct name_set servers = read_servers(screen->model, names);

    column_widen_for(column, &servers, 14, screen->root.grid->is_ascii);
}

static void draw_header(const struct listing_kind *kind, const struct screen *screen,
                        const struct area *area, const struct listing *list)
{
    struct line line = header_begin(screen, area, page_list(kind->page), kind->title);
    char hint[48] = "";

    list_summary(&line, screen, list->count, list->all, kind->order);
    if (!screen->state->scope.is_set) { /* else the stream's header above has it */
        key_label(screen, ACTION_BACK, "back", hint, sizeof(hint));
    }
    header_end(&line, hint);
}

static struct listing_visible sort_visible(struct listing *list, const struct list_window *window)
{
    const struct listing_entry *rows = &list->entries[window->first];
    size_t count = window->end - window->first;
    struct listing_visible visible = {rows,
                                      count,
                                      NAME_SET(rows, count, name),
                                      NAME_SET(rows, count, account),
                                      NAME_SET(rows, count, within),
                                      NAME_SET(rows, count, state),
                                      false};

    listing_sort_range(list->entries, list->count, window->first, window->end);
    for (size_t i = 0; i < count; i++) {
        visible.has_trouble = visible.has_trouble || rows[i].severity >= SEV_UNKNOWN;
    }
    return visible;
}

static bool is_cut(const struct column *column)
{
    return column->cols > 0 && column->cols < column->want;
}

/* Columns of numbers give way before a name is cut to less than two fifths of the width. */
static void place(const struct listing_kind *kind, const struct screen *screen,
                  const struct listing_visible *visible, int cols,
                  struct column at[LISTING_COLUMNS])
{
    bool is_ascii = screen->root.grid->is_ascii;

    column_widen_for(&at[kind->account_column], &visible->accounts, 10, is_ascii);
    column_widen_for(&at[kind->within_column], &visible->withins, 10, is_ascii);
    column_widen_for(&at[kind->name_column], &visible->names, cols * 2 / 5, is_ascii);
    column_widen_for(&at[kind->state_column], &visible->states, cols, is_ascii);
    if (kind->widen != NULL) {
        kind->widen(screen, visible, at);
    }
    columns_place(at, kind->column_count, cols);
    if (is_cut(&at[kind->name_column]) || is_cut(&at[kind->within_column])) {
        at[kind->account_column].want = 0; /* there are few accounts, so they differ early */
        columns_place(at, kind->column_count, cols);
    }
}

static void draw_name(const struct line *row, const struct column *column, const char *name,
                      const struct name_set *others)
{
    column_name(row, column, name[0] != '\0' ? ROLE_TEXT : ROLE_NO_VALUE,
                name[0] != '\0' ? name : "-", others);
}

static void shorten_states(struct listing_entry *rows, const struct listing_visible *visible,
                           const struct area *area)
{
    int name_cols = name_set_cols(&visible->names, area->grid->is_ascii) +
                    name_set_cols(&visible->withins, area->grid->is_ascii);

    for (size_t i = 0;
         area->cols < LAYOUT_WIDE_COLS && name_cols > area->cols / 2 && i < visible->count; i++) {
        rows[i].state = rows[i].brief_state != NULL ? rows[i].brief_state : rows[i].state;
    }
}

static bool is_wider(const char *name, const struct column *column, const struct area *area)
{
    return column->cols > 0 && grid_text_cols(name, area->grid->is_ascii) > column->cols;
}

/* Returns the selected row if its names are cut; else NULL. */
static const struct listing_entry *draw_rows(const struct listing_kind *kind,
                                             const struct screen *screen, const struct area *area,
                                             int y, struct listing *list,
                                             const struct list_window *window)
{
    struct listing_visible visible = sort_visible(list, window);
    const struct listing_entry *cut = NULL;
    struct column at[LISTING_COLUMNS];

    memcpy(at, kind->columns, sizeof(at));
    if (!list->has_accounts) {
        at[kind->account_column].head = NULL;
    }
    shorten_states(&list->entries[window->first], &visible, area);
    place(kind, screen, &visible, area->cols, at);
    columns_draw_heads(at, kind->column_count, area, y++);
    for (size_t i = window->first; i < window->end; i++) {
        const struct listing_entry *entry = &list->entries[i];
        struct line row = list_row(area, y++, i == window->selected);
        if (marks_has(screen->marks, entry->account, entry->stream)) {
            list_mark(&row);
        }
        draw_name(&row, &at[kind->account_column], entry->account, &visible.accounts);
        draw_name(&row, &at[kind->within_column], entry->within, &visible.withins);
        draw_name(&row, &at[kind->name_column], entry->name, &visible.names);
        if (entry->state != NULL) {
            column_text(&row, &at[kind->state_column], role_of_severity(entry->severity),
                        entry->state);
        }
        kind->draw_cells(screen, entry->index, &row, at);
        if (i == window->selected &&
            (is_wider(entry->name, &at[kind->name_column], area) ||
             (entry->stream == NULL && is_wider(entry->within, &at[kind->within_column], area)))) {
            cut = entry;
        }
    }
    return cut;
}

/* The last line has what the rows lack: hidden rows, or the selected row's whole names. */
static void draw_footer(const struct listing_kind *kind, const struct area *area,
                        const struct listing *list, const struct list_window *window,
                        const struct listing_entry *cut)
{
    char text[2 * UI_NAME_BYTES + 8];
    int range_cols = list_range_text(text, sizeof(text), window, list->count);
    int free_cols = area->cols - range_cols - (int)strlen(" > ") - 1;

    if (list->hidden > 0) {
        (void)snprintf(text, sizeof(text),
                       "The filter \"" INTERIM "\" shows %zu more, of a run's temporary copies.",
                       list->hidden);
    } else if (cut != NULL) {
        bool has_within = cut->stream == NULL && cut->within[0] != '\0' &&
                          (int)(strlen(cut->within) + strlen(cut->name)) <= free_cols;
        (void)snprintf(text, sizeof(text), "%.255s%s%.255s", has_within ? cut->within : "",
                       has_within ? " > " : "", cut->name);
    } else {
        text_copy(text, sizeof(text), kind->note);
    }
    list_footer(area, window, list->count, text);
}

void listing_draw(const struct listing_kind *kind, const struct screen *screen,
                  const struct area *area)
{
    struct listing list = listing_read(kind, screen);
    int y = kind->draw_summary != NULL ? kind->draw_summary(screen, area, 1) : 1;
    struct list_window window =
        list_window(list.count, position_of(kind, screen, &list), area->rows - y - 2);
    const struct listing_entry *cut = NULL;

    FS_ASSERT(window.end <= list.count);
    draw_header(kind, screen, area, &list);
    if (list.count > 0) {
        cut = draw_rows(kind, screen, area, y, &list, &window);
    } else {
        bool has_failed = list.slots > 0 && list.entries == NULL;
        (void)line_wrapped(area, y, 1, has_failed ? ROLE_WARN : ROLE_UNKNOWN,
                           has_failed     ? "Out of memory: cannot list the rows."
                           : list.all > 0 ? "No row matches the filter."
                                          : kind->empty,
                           NULL);
    }
    draw_footer(kind, area, &list, &window, cut);
    listing_free(&list, screen);
}
