/*
 * listing.h - what the pages with a list share: filter, sort order, selection, marks and names.
 *
 * Hooks keep nothing between calls, so a list is built for each one, and only while its page is open.
 */
#ifndef FARSHORE_UI_PRIVATE_LISTING_H
#define FARSHORE_UI_PRIVATE_LISTING_H

#include "columns.h"
#include "ui/widgets/screen.h"

#define LISTING_COLUMNS 14
#define LISTING_STREAM_COLS 32 /* of a stream beside another name: no column is dropped for more */
#define LISTING_BY_NAME "name" /* a sort order that listing.c implements for every list */

/* Sorted by rank, then by key from the largest, then by its names. Texts are borrowed from the model. */
struct listing_entry {
    size_t index; /* in the model */
    int rank;
    bool is_by_name; /* the name is compared before `within` and the account */
    int64_t key;
    const char *name, *account; /* the account may be "" */
    const char *within;         /* a stream's region, a consumer's stream, or "" */
    const char *state;          /* NULL: the list has none */
    const char *brief_state;    /* instead, on a narrow screen with long names; NULL: the same */
    enum severity severity;     /* of the state */
    const char *stream;         /* as in struct row_ref */
    bool is_interim; /* of a run's interim copy: listed only if the filter asks for "interim" */
    const char *others[2]; /* further texts that the filter matches */
};

/* The visible rows. Columns are fitted to these, so that no name is cut for one that is not shown. */
struct listing_visible {
    const struct listing_entry *rows;
    size_t count;
    struct name_set names, accounts, withins, states;
    bool has_trouble; /* one of them is not OK */
};

struct listing_kind {
    enum ui_page page;
    const char *title;
    const char *order; /* describes the first sort order; NULL: "worst first" */
    const char *note;  /* on the last line */
    const char *empty; /* in place of rows */
    size_t (*slots)(const struct screen *screen);
    /* Fill in all but the index, for one of the panel's sort orders. False: the slot has no row. */
    bool (*read)(const struct screen *screen, size_t index, size_t sort, struct listing_entry *out);
    /* NULL: the name, in "WITHIN, account ACCOUNT". */
    void (*identify)(const struct screen *screen, const struct listing_entry *entry,
                     struct ui_identity *out);
    struct column columns[LISTING_COLUMNS];
    size_t column_count;
    /* These are drawn and sized by listing_draw(). One without a head is not shown. */
    size_t name_column, account_column, within_column, state_column;
    /* Size or hide the other columns. May be NULL. */
    void (*widen)(const struct screen *screen, const struct listing_visible *visible,
                  struct column *at);
    /* Lines above the table, from row y. Returns the row after them. May be NULL. */
    int (*draw_summary)(const struct screen *screen, const struct area *area, int y);
    /* The other cells. */
    void (*draw_cells)(const struct screen *screen, size_t index, const struct line *row,
                       const struct column *at);
};

/* The order of two entries, for qsort(). */
int listing_compare(const void *left, const void *right);

/* Put into [first, end) what a full sort would put there. A frame shows 50 rows of 20,000. */
void listing_sort_range(struct listing_entry *entries, size_t count, size_t first, size_t end);

/* The hooks of struct panel. */
void listing_draw(const struct listing_kind *kind, const struct screen *screen,
                  const struct area *area);
size_t listing_count(const struct listing_kind *kind, const struct screen *screen);
size_t listing_selected(const struct listing_kind *kind, const struct screen *screen);
void listing_identify(const struct listing_kind *kind, const struct screen *screen, size_t row,
                      struct ui_identity *out);
void listing_refer(const struct listing_kind *kind, const struct screen *screen, size_t row,
                   struct row_ref *out);
void listing_refer_all(const struct listing_kind *kind, const struct screen *screen,
                       void (*visit)(void *context, const struct row_ref *ref), void *context);

/* Define the hooks that every list has, and name them in its struct panel. */
#define LISTING_DEFINE_HOOKS(kind)                                                                 \
    static size_t hook_count(const struct screen *screen)                                          \
    {                                                                                              \
        return listing_count(&(kind), screen);                                                     \
    }                                                                                              \
    static size_t hook_selected(const struct screen *screen)                                       \
    {                                                                                              \
        return listing_selected(&(kind), screen);                                                  \
    }                                                                                              \
    static void hook_identify(const struct screen *screen, size_t row, struct ui_identity *out)    \
    {                                                                                              \
        listing_identify(&(kind), screen, row, out);                                               \
    }                                                                                              \
    static void hook_refer(const struct screen *screen, size_t row, struct row_ref *out)           \
    {                                                                                              \
        listing_refer(&(kind), screen, row, out);                                                  \
    }                                                                                              \
    static void hook_refer_all(const struct screen *screen,                                        \
                               void (*visit)(void *context, const struct row_ref *ref),            \
                               void *context)                                                      \
    {                                                                                              \
        listing_refer_all(&(kind), screen, visit, context);                                        \
    }
#define LISTING_HOOKS                                                                              \
    .count = hook_count, .selected = hook_selected, .identify = hook_identify,                     \
    .refer = hook_refer, .refer_all = hook_refer_all

/* The entry that is shown in a row; false if there is none. */
bool listing_at(const struct listing_kind *kind, const struct screen *screen, size_t row,
                struct listing_entry *out);

/* The index in the model of a row, whatever the filter; false when it is gone. */
bool listing_find(const struct listing_kind *kind, const struct screen *screen,
                  const struct ui_identity *identity, size_t *index);

/* Draw a server's name so that it differs from those of the other servers. NULL is "-". */
void listing_server(const struct model *model, const struct line *row, const struct column *column,
                    enum theme_role role, const char *name);

/* Size a column for the longest server name, so that it does not move when a leader changes. */
void listing_widen_for_servers(const struct screen *screen, struct column *column);

#endif
