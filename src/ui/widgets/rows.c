/*
 * rows.c - filter and sort the rows of the table of streams when the model changes.
 *
 * How:   the order is total, so equal models give equal screens. Rows are put back in their previous
 *        order, and only those that have moved are sorted again.
 * Rules: rows are borrowed from the model and valid until its revision grows.
 * See:   row_facts.c; tests/unit/ui/widgets/test_rows.c
 */
#include "rows.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/views/view_streams.h"

#include "farshore/core/views/view_run.h"
#include "row_facts.h"
#include "ui/view/filter.h"

#define DEFAULT_SUFFIX "_MIRROR"
#define NAMING_VOTERS 512

const char *sort_name(enum ui_sort sort)
{
    switch (sort) {
    case SORT_TROUBLE:
        return "trouble";
    case SORT_LOSS:
        return "loss";
    case SORT_LAG:
        return "lag";
    case SORT_NAME:
        return "name";
    case UI_SORTS:
        break;
    }
    return "?";
}

void mirror_rows_init(struct mirror_rows *rows, const struct fs_alloc *alloc)
{
    memset(rows, 0, sizeof(*rows));
    rows->alloc = alloc;
}

void mirror_rows_destroy(struct mirror_rows *rows)
{
    alloc_release(rows->alloc, rows->rows, rows->capacity * sizeof(struct mirror_row));
    mirror_rows_init(rows, rows->alloc);
}

static int compare_names(const struct mirror_row *a, const struct mirror_row *b)
{
    int order = strcmp(a->stream, b->stream);

    order = order != 0 ? order : strcmp(a->account, b->account);
    if (order != 0 || a->stream_index == b->stream_index) {
        return order != 0 ? order : (a->index > b->index) - (a->index < b->index);
    }
    return a->stream_index < b->stream_index ? -1 : 1;
}

static int compare_rows(const void *left, const void *right)
{
    const struct mirror_row *a = left;
    const struct mirror_row *b = right;

    if (a->rank != b->rank) {
        return a->rank < b->rank ? -1 : 1;
    }
    if (a->key != b->key) {
        return a->key > b->key ? -1 : 1;
    }
    return compare_names(a, b);
}

static bool reserve(struct mirror_rows *rows, size_t count)
{
    size_t capacity = rows->capacity == 0 ? 64 : rows->capacity;
    struct mirror_row *grown;

    while (capacity < count) {
        capacity *= 2;
    }
    if (capacity == rows->capacity) {
        return true;
    }
    grown = rows->alloc->resize(rows->alloc->context, rows->rows,
                                rows->capacity * sizeof(struct mirror_row),
                                capacity * sizeof(struct mirror_row));
    if (grown == NULL) {
        return false;
    }
    rows->rows = grown;
    rows->capacity = capacity;
    return true;
}

static bool passes(const char *filter, const struct mirror_row *row)
{
    return filter[0] == '\0' ||
           filter_matches(filter, &(struct filter_row){.account = row->account,
                                                       .name = row->stream,
                                                       .state = row->state,
                                                       .others = {row->copy, row->successor}});
}

/* A stream's name, and that of its mirror. */
struct name_pair {
    const char *stream, *mirror;
};

struct build {
    struct mirror_rows *rows;
    const struct ui_state *state;
    uint32_t *positions; /* by a stream's index: 1 + that of its previous row; 0 none */
    size_t end;          /* of the rows, which have gaps until all are added */
    const char *account; /* of the first row */
    struct name_pair voters[NAMING_VOTERS];
    size_t voter_count;
};

/* Put the stream's row where it was before, or else at the end, unless the filter hides it. */
static void add_row(void *context, const struct row_facts *facts)
{
    struct build *build = context;
    struct mirror_rows *rows = build->rows;
    const struct ui_state *state = build->state;

    if (facts->copy.kind == ROW_OF_MIRROR && build->voter_count < NAMING_VOTERS) {
        build->voters[build->voter_count++] =
            (struct name_pair){facts->stream.stream, facts->copy.name};
    }
    const struct mirror_row row = row_of_facts(facts, state->sort);
    const char *region = row.kind == ROW_OF_STREAM ? rows->failover.to : facts->copy.region;
    rows->all++;
    rows->has_only_mirrors = rows->has_only_mirrors && row.kind == ROW_OF_MIRROR;
    if (!passes(state->filter, &row)) {
        return;
    }
    size_t position = facts->index != VIEW_NO_STREAM ? build->positions[facts->index] : 0;
    if (position == 0 && !reserve(rows, build->end + 1)) {
        rows->has_failed = true;
        return;
    }
    build->account = rows->count == 0 ? row.account : build->account;
    rows->region = rows->count == 0 || rows->region == region ? region : NULL;
    rows->has_accounts = rows->has_accounts || strcmp(row.account, build->account) != 0;
    rows->trouble += row.is_trouble ? 1 : 0;
    rows->rows[position > 0 ? position - 1 : build->end++] = row;
    rows->count++;
}

/*
 * Sort rows that are mostly in order. One that is below its predecessor is set aside together with it,
 * which leaves the others in order. The few are then sorted and merged back.
 */
static void sort_rows(struct mirror_rows *rows)
{
    struct mirror_row *all = rows->rows;
    size_t kept = 0, moved = 0;

    while (kept < rows->count && (kept == 0 || compare_rows(&all[kept - 1], &all[kept]) <= 0)) {
        kept++;
    }
    if (kept == rows->count) {
        return;
    }
    for (size_t i = kept; i < rows->count; i++) { /* those set aside are between kept and i */
        if (kept > 0 && compare_rows(&all[kept - 1], &all[i]) > 0) {
            kept--;
        } else {
            struct mirror_row row = all[i];
            all[i] = all[kept];
            all[kept++] = row;
        }
    }
    moved = rows->count - kept;
    struct mirror_row *aside = alloc_zeroed(rows->alloc, moved, sizeof(*aside));
    if (aside == NULL) {
        qsort(all, rows->count, sizeof(*all), compare_rows);
        return;
    }
    memcpy(aside, all + kept, moved * sizeof(*aside));
    qsort(aside, moved, sizeof(*aside), compare_rows);
    for (size_t left = moved; left > 0;) {
        struct mirror_row *last = &all[kept + left - 1];
        *last = kept > 0 && compare_rows(&all[kept - 1], &aside[left - 1]) > 0 ? all[--kept]
                                                                               : aside[--left];
    }
    alloc_release(rows->alloc, aside, moved * sizeof(*aside));
}

const char *mirror_rows_none(const struct mirror_rows *rows)
{
    if (rows->has_failed) {
        return "!  out of memory: cannot list the streams";
    }
    return rows->all > 0 ? "=  no stream matches the filter (ESC clears it)"
                         : "?  no mirror is known yet";
}

static bool follows(const struct mirror_naming *naming, const char *stream, const char *mirror)
{
    size_t bytes = strlen(stream);

    return naming->suffix != NULL && strncmp(mirror, naming->prefix, naming->prefix_bytes) == 0 &&
           strncmp(mirror + naming->prefix_bytes, stream, bytes) == 0 &&
           strcmp(mirror + naming->prefix_bytes + bytes, naming->suffix) == 0;
}

/* The Boyer-Moore majority vote. */
static struct mirror_naming find_naming(const struct name_pair *voters, size_t count)
{
    struct mirror_naming naming = {0};
    size_t lead = 0, votes = 0;

    for (size_t i = 0; i < count; i++) {
        const char *stream = voters[i].stream, *mirror = voters[i].mirror;
        const char *at = lead == 0 ? strstr(mirror, stream) : NULL;
        if (at != NULL) {
            naming = (struct mirror_naming){mirror, at + strlen(stream), (size_t)(at - mirror)};
        }
        lead = follows(&naming, stream, mirror) ? lead + 1 : lead - (lead > 0);
    }
    for (size_t i = 0; i < count; i++) {
        votes += follows(&naming, voters[i].stream, voters[i].mirror);
    }
    return 2 * votes > count ? naming : (struct mirror_naming){0};
}

bool mirror_rows_is_copy_usual(const struct mirror_rows *rows, const struct mirror_row *row)
{
    static const struct mirror_naming by_default = {"", DEFAULT_SUFFIX, 0};

    return row->kind == ROW_OF_MIRROR &&
           (strcmp(row->stream, row->copy) == 0 || follows(&by_default, row->stream, row->copy) ||
            follows(&rows->naming, row->stream, row->copy));
}

/* Note where each stream's row is, and leave a gap there. */
static void vacate_rows(const struct build *build, size_t streams)
{
    for (size_t i = 0; i < build->end; i++) {
        struct mirror_row *row = &build->rows->rows[i];
        if (row->stream_index < streams) {
            build->positions[row->stream_index] = (uint32_t)i + 1;
        }
        row->stream = NULL;
    }
}

static void close_gaps(struct mirror_rows *rows, size_t end)
{
    for (size_t i = 0, kept = 0; rows->count < end && i < end; i++) {
        if (rows->rows[i].stream != NULL) {
            rows->rows[kept++] = rows->rows[i];
        }
    }
}

static void build_rows(struct mirror_rows *rows, const struct model *model,
                       const struct ui_state *state)
{
    size_t streams = view_stream_slots(model);
    struct build build = {.rows = rows, .state = state, .end = rows->count};

    build.positions = alloc_zeroed(rows->alloc, streams + 1, sizeof(*build.positions));
    rows->count = rows->all = rows->trouble = rows->mirrors = 0;
    view_run_streams(model, &rows->in_run, &rows->done);
    rows->region = NULL;
    rows->has_accounts = rows->has_sources = false;
    rows->has_only_mirrors = true;
    rows->has_failed = build.positions == NULL;
    rows->failover = fate_as_configured(model);
    memset(rows->states, 0, sizeof(rows->states));
    if (build.positions == NULL) {
        return;
    }
    vacate_rows(&build, streams);
    if (!row_facts_each(model, rows, add_row, &build)) {
        rows->has_failed = true;
    }
    alloc_release(rows->alloc, build.positions, (streams + 1) * sizeof(*build.positions));
    rows->naming = find_naming(build.voters, build.voter_count);
    close_gaps(rows, build.end);
    sort_rows(rows);
}

/* "ORDERS > ORDERS_EU" for a stream in another domain; no stream's name has a space. */
static const char *name_of_row(const struct mirror_row *row, char out[UI_NAME_BYTES])
{
    if (!row->is_external) {
        return row->stream;
    }
    (void)snprintf(out, UI_NAME_BYTES, "%.120s > %.120s", row->stream, row->copy);
    return out;
}

void mirror_rows_identify(const struct mirror_rows *rows, size_t row, struct ui_identity *out)
{
    char name[UI_NAME_BYTES];

    out->is_set = true;
    text_copy(out->group, sizeof(out->group), rows->rows[row].account);
    text_copy(out->name, sizeof(out->name), name_of_row(&rows->rows[row], name));
}

static bool is_row(const struct mirror_row *row, const struct ui_identity *wanted)
{
    char name[UI_NAME_BYTES];

    return strcmp(name_of_row(row, name), wanted->name) == 0 &&
           strcmp(row->account, wanted->group) == 0;
}

/* Tries the selected position first, which is the common case. */
size_t mirror_rows_find(const struct mirror_rows *rows, const struct ui_identity *identity)
{
    size_t at = 0;

    if (rows->selected < rows->count && is_row(&rows->rows[rows->selected], identity)) {
        return rows->selected;
    }
    while (at < rows->count && !is_row(&rows->rows[at], identity)) {
        at++;
    }
    /* Recordings from before 0.5.0 name a row by its mirror. */
    for (size_t i = 0; at == rows->count && i < rows->count; i++) {
        if (text_equal(rows->rows[i].copy, identity->name) &&
            strcmp(rows->rows[i].account, identity->group) == 0) {
            return i;
        }
    }
    return at;
}

void mirror_rows_update(struct mirror_rows *rows, const struct model *model,
                        const struct ui_state *state)
{
    uint64_t revision = model_mirrors_revision(model);

    if (rows->model != model || rows->revision != revision || rows->sort != state->sort ||
        strcmp(rows->filter, state->filter) != 0) {
        build_rows(rows, model, state);
        rows->model = model;
        rows->revision = revision;
        rows->sort = state->sort;
        text_copy(rows->filter, sizeof(rows->filter), state->filter);
    }
    const struct ui_identity *wanted = &state->selected[PANEL_MIRRORS];
    rows->selected = wanted->is_set ? mirror_rows_find(rows, wanted) : 0;
}
