/*
 * rows.c - filters and sorts mirrors, sources and unmirrored streams when the model changes.
 *
 * How:   unhealthy rows come first, in a total order, so equal models give equal screens. Rows are
 *        put back in their previous order, and only those that have moved are sorted again.
 * Rules: rows are borrowed from the model and valid until its revision grows.
 * See:   tests/unit/ui/screen/test_sizes.c
 */
#include "rows.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/view_moved.h"
#include "farshore/core/view_sourcing.h"
#include "farshore/core/view_streams.h"
#include "farshore/core/view_topology.h"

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

bool text_holds(const char *text, const char *part)
{
    size_t count = strlen(part);

    if (text == NULL) {
        return false;
    }
    for (; *text != '\0' || count == 0; text++) {
        size_t i = 0;
        while (i < count && text[i] != '\0' &&
               tolower((unsigned char)text[i]) == tolower((unsigned char)part[i])) {
            i++;
        }
        if (i == count) {
            return true;
        }
    }
    return false;
}

#define RANK_OTHER_TROUBLE 4
#define RANK_HEALTHY 5

/* Most trouble first. */
static uint8_t rank_of(enum mirror_state state)
{
    switch (state) {
    case MIRROR_STALLED:
        return 0;
    case MIRROR_BEHIND:
        return 1;
    case MIRROR_LAST_KNOWN:
        return 2;
    case MIRROR_ASLEEP:
        return 3;
    case MIRROR_UNKNOWN:
        return RANK_OTHER_TROUBLE;
    case MIRROR_CAUGHT_UP:
        return RANK_HEALTHY;
    }
    return RANK_OTHER_TROUBLE;
}

/* The sort key. Unknown sorts as the worst. */
static int64_t key_of(const struct loss_view *loss, const struct value *lag, enum ui_sort sort)
{
    switch (sort) {
    case SORT_LOSS:
        return loss->high < 0 || !loss->is_known ? INT64_MAX : loss->high;
    case SORT_TROUBLE:
    case SORT_LAG:
        return lag->trust == TRUST_UNKNOWN ? INT64_MAX : lag->number;
    case SORT_NAME:
    case UI_SORTS:
        break;
    }
    return 0;
}

const char *mirror_row_origin(const struct mirror_row *row)
{
    return row->origin != NULL ? row->origin : row->stream;
}

static int compare_names(const struct mirror_row *a, const struct mirror_row *b)
{
    int order = strcmp(mirror_row_origin(a), mirror_row_origin(b));

    order = order != 0 ? order : strcmp(a->account, b->account);
    order = order != 0 ? order : (int)b->kind - (int)a->kind; /* a stream, then its copies */
    order = order != 0 ? order : strcmp(a->stream, b->stream);
    return order != 0 ? order : a->index < b->index ? -1 : a->index > b->index;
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

struct build_ctx {
    struct mirror_rows *rows;
    const struct model *model;
    const struct ui_state *state;
    bool has_warnings; /* a failover would need a waiver for some mirror */
};

/* Append the row, whose rank and key are set, unless the filter hides it. */
static void add_row(const struct build_ctx *build_ctx, struct mirror_row row, const char *region)
{
    struct mirror_rows *rows = build_ctx->rows;
    const char *filter = build_ctx->state->filter;
    bool has_ranks = build_ctx->state->sort == SORT_TROUBLE;

    rows->all++;
    if (filter[0] != '\0' && !text_holds(row.stream, filter) && !text_holds(row.account, filter) &&
        !text_holds(row.origin, filter)) {
        return;
    }
    if (rows->has_failed || !reserve(rows, rows->count + 1)) {
        rows->has_failed = true;
        return;
    }
    row.account = row.account == NULL ? "" : row.account;
    row.stream = row.stream == NULL ? "" : row.stream;
    row.rank = !has_ranks                                   ? 0
               : row.rank == RANK_HEALTHY && row.is_trouble ? RANK_OTHER_TROUBLE
                                                            : row.rank;
    /* Healthy rows sort by name, because their small lags would reorder them constantly. */
    row.key = has_ranks && !row.is_trouble ? 0 : row.key;
    rows->region = rows->count == 0 || rows->region == region || text_equal(rows->region, region)
                       ? region
                       : NULL;
    rows->has_accounts =
        rows->has_accounts || (rows->count > 0 && strcmp(row.account, rows->rows[0].account) != 0);
    rows->trouble += row.is_trouble ? 1 : 0;
    rows->rows[rows->count++] = row;
}

static int64_t key_of_mirror(const struct build_ctx *build_ctx, uint32_t index, bool is_trouble)
{
    enum ui_sort sort = build_ctx->state->sort;

    if (sort == SORT_LOSS) {
        struct mirror_view view;
        view_mirror(build_ctx->model, index, &view);
        return key_of(&view.loss, &view.lag_msgs, sort);
    }
    if (sort == SORT_NAME || (sort == SORT_TROUBLE && !is_trouble)) {
        return 0;
    }
    const struct value lag = view_mirror_lag_msgs(build_ctx->model, index);
    return key_of(&(struct loss_view){0}, &lag, sort);
}

static void add_mirror(const struct build_ctx *build_ctx, uint32_t index)
{
    const struct model *model = build_ctx->model;
    struct mirror_brief view;
    struct stream_fate fate;

    view_mirror_brief(model, index, &view);
    build_ctx->rows->states[view.state]++;
    bool is_trouble =
        !view.is_healthy || (build_ctx->has_warnings &&
                             view_fate_brief(model, view_mirror_origin(model, index),
                                             &build_ctx->rows->failover, &fate) &&
                             fate.level > FATE_NOTE && text_equal(fate.mirror, view.stream));
    add_row(build_ctx,
            (struct mirror_row){.kind = ROW_OF_MIRROR,
                                .index = index,
                                .rank = rank_of(view.state),
                                .is_trouble = is_trouble,
                                .key = key_of_mirror(build_ctx, index, is_trouble),
                                .account = view.account,
                                .stream = view.stream,
                                .origin = view.origin},
            view.region);
}

/* A source within one region matters only where streams are built from them. */
static void add_sources(const struct build_ctx *build_ctx)
{
    size_t count = view_sources(build_ctx->model);
    bool has_local = count > 0 && view_topology(build_ctx->model) == TOPOLOGY_VIRTUAL_STREAMS;

    for (uint32_t i = 0; i < count; i++) {
        struct source_view view;
        view_source(build_ctx->model, i, &view);
        if (view.is_local && !has_local) {
            continue;
        }
        build_ctx->rows->has_sources = true;
        add_row(build_ctx,
                (struct mirror_row){
                    .kind = ROW_OF_SOURCE,
                    .index = i,
                    .rank = rank_of(view.state),
                    .is_trouble = view.state != MIRROR_CAUGHT_UP || view.is_origin_replaced,
                    .key = key_of(&view.backlog, &view.lag_msgs, build_ctx->state->sort),
                    .account = view.account,
                    .stream = view.stream,
                    .origin = view.origin,
                    .filter = view.filter},
                view.region);
    }
}

/* The lag of a stream without a copy is all of its messages. */
static void add_unmirrored(struct build_ctx *build_ctx)
{
    struct stream_fate fate;

    for (size_t next = 0;
         view_next_fate_brief(build_ctx->model, &build_ctx->rows->failover, &next, &fate);) {
        bool is_trouble = fate.level > FATE_NOTE || fate.action == FATE_UNKNOWN;
        if (fate.mirror != NULL) {
            build_ctx->has_warnings = build_ctx->has_warnings || is_trouble;
            continue;
        }
        if (fate.has_successor) {
            continue; /* it is listed as failed over */
        }
        const struct value lag = {.number = fate.action == FATE_SOURCED ? fate.loss.low : fate.msgs,
                                  .trust = TRUST_OK};
        add_row(
            build_ctx,
            (struct mirror_row){.kind = ROW_OF_STREAM,
                                .index = (uint32_t)next - 1,
                                .rank = is_trouble && fate.action == FATE_LOSE ? 0 : RANK_HEALTHY,
                                .is_trouble = is_trouble,
                                .key = key_of(&fate.loss, &lag, build_ctx->state->sort),
                                .account = fate.account,
                                .stream = fate.stream},
            fate.to);
    }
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

const char *mirror_rows_none(const struct mirror_rows *rows, const struct model *model)
{
    struct moved_stream_view moved;
    size_t at = 0;
    if (rows->has_failed) {
        return "!  out of memory: cannot list the streams";
    }
    if (rows->all > 0) {
        return "=  no stream matches the filter (ESC clears it)";
    }
    return view_moved_stream(model, &at, &moved)
               ? "!  unprotected: the failed-over streams have no mirror"
               : "?  no mirror is known yet";
}

/* The indices of all mirrors in the order of the previous rows; NULL if those had not all, or memory is out. */
static uint32_t *copy_old_order(const struct mirror_rows *rows, size_t count)
{
    bool has_all = count > 0 && rows->mirrors == count && rows->count == rows->all;
    uint32_t *order = has_all ? alloc_zeroed(rows->alloc, count, sizeof(*order)) : NULL;

    for (size_t i = 0, used = 0; order != NULL && i < rows->count; i++) {
        if (rows->rows[i].kind == ROW_OF_MIRROR) {
            order[used++] = rows->rows[i].index;
        }
    }
    return order;
}

/* Move the row at order[i] to i, for every i. This overwrites order. */
static void rearrange(struct mirror_row *rows, uint32_t *order, size_t count)
{
    for (uint32_t start = 0; start < count; start++) {
        const struct mirror_row displaced = rows[start];
        for (uint32_t at = start; order[at] != at;) {
            uint32_t from = order[at];
            rows[at] = from == start ? displaced : rows[from];
            order[at] = at;
            at = from;
        }
    }
}

static void build(struct mirror_rows *rows, const struct model *model, const struct ui_state *state)
{
    struct build_ctx build_ctx = {rows, model, state, false};
    size_t count = view_mirrors(model);
    uint32_t *order = copy_old_order(rows, count);

    rows->count = rows->all = rows->trouble = 0;
    rows->mirrors = count;
    rows->region = NULL;
    rows->has_accounts = rows->has_sources = rows->has_failed = false;
    rows->failover = fate_as_configured(model);
    memset(rows->states, 0, sizeof(rows->states));
    add_unmirrored(&build_ctx);
    size_t first = rows->count;
    for (size_t i = 0; i < count; i++) {
        add_mirror(&build_ctx, (uint32_t)i);
    }
    if (order != NULL && rows->count - first == count) {
        rearrange(rows->rows + first, order, count);
    }
    if (order != NULL) {
        alloc_release(rows->alloc, order, count * sizeof(*order));
    }
    add_sources(&build_ctx);
    sort_rows(rows);
}

/* "READ < WRITE_EAST" for a source; no stream's name has a space. */
static const char *name_of_row(const struct mirror_row *row, bool has_filter,
                               char out[UI_NAME_BYTES])
{
    if (row->kind != ROW_OF_SOURCE) {
        return row->stream;
    }
    has_filter = has_filter && row->filter != NULL;
    (void)snprintf(out, UI_NAME_BYTES, "%.80s < %.80s%s%.80s", row->stream, row->origin,
                   has_filter ? " " : "", has_filter ? row->filter : "");
    return out;
}

void mirror_rows_identify(const struct mirror_rows *rows, size_t row, struct ui_identity *out)
{
    char name[UI_NAME_BYTES];

    out->is_set = true;
    text_copy(out->group, sizeof(out->group), rows->rows[row].account);
    text_copy(out->name, sizeof(out->name), name_of_row(&rows->rows[row], true, name));
}

static bool is_row(const struct mirror_row *row, const struct ui_identity *wanted)
{
    char name[UI_NAME_BYTES];

    return strcmp(name_of_row(row, true, name), wanted->name) == 0 &&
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
    return at;
}

void mirror_rows_update(struct mirror_rows *rows, const struct model *model,
                        const struct ui_state *state)
{
    uint64_t revision = model_mirrors_revision(model);
    int64_t mono_ns = state->sort == SORT_LOSS ? model_mono_ns(model) : 0;

    if (rows->model != model || rows->revision != revision || rows->mono_ns != mono_ns ||
        rows->sort != state->sort || strcmp(rows->filter, state->filter) != 0) {
        build(rows, model, state);
        rows->model = model;
        rows->revision = revision;
        rows->mono_ns = mono_ns;
        rows->sort = state->sort;
        text_copy(rows->filter, sizeof(rows->filter), state->filter);
    }
    const struct ui_identity *wanted = &state->selected[PANEL_MIRRORS];
    rows->selected = wanted->is_set ? mirror_rows_find(rows, wanted) : 0;
}

void mirror_rows_name(const struct mirror_rows *rows, size_t row, char *out, size_t out_bytes)
{
    char name[UI_NAME_BYTES];
    (void)snprintf(out, out_bytes, "%s%s%s", rows->has_accounts ? rows->rows[row].account : "",
                   rows->has_accounts ? "/" : "", name_of_row(&rows->rows[row], false, name));
}
