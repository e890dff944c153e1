/*
 * page_kube.c - the Kubernetes page: a summary, then every object of both clusters, worst first.
 *
 * Rows come ordered by kind and name, so a counting sort by severity is enough: one walk counts, and a
 * second one draws the visible rows. Nothing is allocated.
 *
 * See: tests/unit/ui/kube/test_kube.c
 */
#include "kube_rows.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"

#include "ui/streams/columns.h"
#include "ui/view/filter.h"
#include "ui/widgets/kube_line.h"
#include "ui/widgets/list_page.h"

#define SEVERITIES (SEV_CRIT + 1)
#define LIST_ROWS_LEAST 8 /* with the list's header, column heads and footer */
#define COMPARED_MOST 64  /* rows whose names must differ when they are cut */
#define NAME_BYTES (2 * UI_NAME_BYTES)

enum {
    COL_STATE,
    COL_KIND,
    COL_NAME,
    COL_LEFT,
    COL_RIGHT,
    COLS
};

enum {
    BY_TROUBLE,
    BY_KIND
};

static const char *const sorts[] = {[BY_TROUBLE] = "trouble", [BY_KIND] = "kind", NULL};

struct listing {
    const struct screen *screen;
    struct kube_overview overview;
    struct kube_clusters clusters;
    size_t all, count;         /* rows, and those that match the filter */
    size_t counts[SEVERITIES]; /* of the matching rows */
    size_t name_length;        /* of the longest namespace/name */
    size_t kind_length;
    bool has_selected;
    struct kube_row selected;
    size_t position; /* of the selected row; `count` if it is gone or filtered out */
};

static const char *full_name(const struct kube_row *row, char out[NAME_BYTES])
{
    if (row->namespace == NULL) {
        return row->name;
    }
    text_copy(out, UI_NAME_BYTES, row->namespace);
    size_t length = strlen(out);
    out[length] = '/';
    text_copy(out + length + 1, NAME_BYTES - length - 1, row->name);
    return out;
}

/* Rows of a higher class come first, and those of one class in the order of the walk. */
static enum severity class_of(const struct listing *list, const struct kube_row *row)
{
    return list->screen->state->lists[PAGE_KUBERNETES].sort == BY_TROUBLE ? row->severity : SEV_OK;
}

/* The namespace takes the place of the account. */
static bool matches(const struct listing *list, const struct kube_row *row)
{
    const char *filter = list->screen->state->lists[PAGE_KUBERNETES].filter;
    char name[NAME_BYTES];

    return filter[0] == '\0' ||
           filter_matches(filter,
                          &(struct filter_row){.account = row->namespace,
                                               .name = row->name,
                                               .state = row->state,
                                               .others = {row->kind_name, full_name(row, name)}});
}

/* The identity also forms the popup's title: "api - Deployment in shop". */
static void identify(const struct kube_row *row, struct ui_identity *out)
{
    char group[UI_NAME_BYTES];
    bool is_controller = row->type == KUBE_ROW_CONTROLLER;

    (void)snprintf(
        group, sizeof(group), "%s%s%s%s%.63s%s%.100s", row->kind_name, is_controller ? " " : "",
        is_controller ? name_of(&names_kube_kind, row->kind) : "",
        row->namespace != NULL ? " in " : "", row->namespace != NULL ? row->namespace : "",
        is_controller ? ", " : "", is_controller ? row->region : "");
    identity_set(out, group, row->name);
}

static bool is_row(const struct kube_row *row, const struct ui_identity *wanted)
{
    struct ui_identity own;

    if (!wanted->is_set || strncmp(row->name, wanted->name, strlen(wanted->name)) != 0) {
        return false;
    }
    identify(row, &own);
    return strcmp(own.name, wanted->name) == 0 && strcmp(own.group, wanted->group) == 0;
}

static void count_row(void *context, const struct kube_row *row)
{
    struct listing *list = context;
    const struct ui_state *state = list->screen->state;

    list->all++;
    if (!matches(list, row)) {
        return;
    }
    if (!list->has_selected && is_row(row, &state->selected[PANEL_KUBERNETES])) {
        list->has_selected = true;
        list->selected = *row;
        list->position = list->counts[class_of(list, row)];
    }
    size_t length = strlen(row->name) + (row->namespace != NULL ? strlen(row->namespace) + 1 : 0);
    list->name_length = length > list->name_length ? length : list->name_length;
    length = strlen(row->kind_name);
    list->kind_length = length > list->kind_length ? length : list->kind_length;
    list->counts[class_of(list, row)]++;
    list->count++;
}

/* The position of the first row of a severity. */
static size_t first_of(const struct listing *list, enum severity severity)
{
    size_t first = 0;

    for (size_t worse = (size_t)severity + 1; worse < SEVERITIES; worse++) {
        first += list->counts[worse];
    }
    return first;
}

/* False if Kubernetes is not configured; the list is then empty. */
static bool listing_read(const struct screen *screen, struct listing *list)
{
    *list = (struct listing){.screen = screen};
    if (screen->kube != NULL) {
        list->overview = *screen->kube;
    } else if (!kube_overview_read(screen->model, &list->overview)) {
        return false;
    }
    kube_clusters_read(screen->model, &list->overview, &list->clusters);
    kube_rows_walk(&list->clusters, count_row, list);
    if (list->has_selected) {
        list->position += first_of(list, class_of(list, &list->selected));
    } else if (screen->state->selected[PANEL_KUBERNETES].is_set) {
        list->position = list->count;
    }
    return true;
}

/* A walk that takes the rows at the positions first to end - 1, in any order. */
struct range {
    const struct listing *list;
    size_t first, end;
    void (*take)(const struct range *range, const struct kube_row *row, size_t position);
    void *context;
    size_t next[SEVERITIES];
};

static void take_row(void *context, const struct kube_row *row)
{
    struct range *range = context;
    size_t *next = &range->next[class_of(range->list, row)];

    if (*next < range->end && matches(range->list, row)) {
        size_t position = (*next)++;
        if (position >= range->first) {
            range->take(range, row, position);
        }
    }
}

static void range_walk(struct range range)
{
    for (enum severity severity = 0; severity < SEVERITIES; severity++) {
        range.next[severity] = first_of(range.list, severity);
    }
    kube_rows_walk(&range.list->clusters, take_row, &range);
}

struct table {
    struct area area; /* of the rows */
    struct column columns[COLS];
    char heads[KUBE_SIDES][NAME_FIT_BYTES];
    char names[COMPARED_MOST][NAME_BYTES]; /* of the first visible rows */
    const char *compared[COMPARED_MOST];
};

static void take_name(const struct range *range, const struct kube_row *row, size_t position)
{
    struct table *table = range->context;
    size_t at = position - range->first;

    if (at < COMPARED_MOST) {
        table->compared[at] = full_name(row, table->names[at]);
    }
}

static void draw_row(const struct range *range, const struct kube_row *row, size_t position)
{
    const struct kube_clusters *clusters = &range->list->clusters;
    const struct table *table = range->context;
    struct line line =
        list_row(&table->area, (int)(position - range->first), position == range->list->position);
    char text[NAME_BYTES];

    (void)snprintf(text, sizeof(text), "%s%s", row->is_stale ? "~" : "", row->state);
    column_text(&line, &table->columns[COL_STATE],
                row->is_stale ? ROLE_STALE : role_of_severity(row->severity), text);
    column_text(&line, &table->columns[COL_KIND], ROLE_DIM, row->kind_name);
    column_name(&line, &table->columns[COL_NAME], ROLE_TEXT, full_name(row, text),
                &(struct name_set){table->compared, COMPARED_MOST, sizeof(table->compared[0])});
    for (int i = 0; i < KUBE_SIDES; i++) {
        const struct column *column = &table->columns[COL_LEFT + i];
        struct line cell = column_cell(&line, column);
        enum theme_role role = kube_cell_text(clusters, row, kube_side_at(clusters, i), text);
        kube_line_put(&cell, role, column->cols, text);
    }
}

static void place_columns(const struct listing *list, int cols, struct table *table)
{
    struct column *at = table->columns;
    int name_cols = (int)list->name_length;
    int kind_cols = cols >= 120 ? 21 : cols >= LAYOUT_WIDE_COLS ? 14 : 11;
    kind_cols = list->kind_length < (size_t)kind_cols ? (int)list->kind_length : kind_cols;
    int shared = cols - 23 - kind_cols; /* by the name and both clusters */
    int cell_cols = (shared - name_cols) / 2 > shared / 3 ? (shared - name_cols) / 2 : shared / 3;

    at[COL_STATE] = (struct column){.head = "STATE", .least = 13};
    at[COL_KIND] = (struct column){.head = "KIND", .rank = 2, .least = kind_cols};
    at[COL_NAME] = (struct column){.head = "NAME", .least = 14, .want = shared - 2 * cell_cols};
    for (int i = 0; i < KUBE_SIDES; i++) {
        enum kube_side side = kube_side_at(&list->clusters, i);
        const char *name = list->overview.name[side];
        struct name_set regions = {list->overview.name, KUBE_SIDES, sizeof(name)};
        (void)name_fit(name != NULL ? name : "-", &regions, cell_cols > 14 ? cell_cols : 14,
                       glyph_text(&table->area, GLYPH_MORE), table->heads[i]);
        at[COL_LEFT + i] = (struct column){.head = table->heads[i],
                                           .rank = side == KUBE_PRIMARY ? 3 : 1,
                                           .least = 14,
                                           .want = cell_cols < 48 ? cell_cols : 48};
    }
    columns_place(at, COLS, cols);
}

static void draw_list_header(const struct listing *list, const struct area *area)
{
    struct line line = header_begin(list->screen, area, PANEL_KUBERNETES, "OBJECTS");

    list_summary(&line, list->screen, list->count, list->all, NULL);
    header_end(&line, "");
}

static void draw_list(const struct listing *list, const struct area *area)
{
    bool has_frame = area->rows >= 4; /* a header, column heads and a footer around the rows */
    struct table table = {.area = has_frame ? area_part(area, 0, 2, area->cols, area->rows - 3)
                                            : *area};
    struct list_window window = list_window(list->count, list->position, table.area.rows);

    place_columns(list, area->cols, &table);
    if (has_frame) {
        draw_list_header(list, area);
        columns_draw_heads(table.columns, COLS, area, 1);
    }
    if (list->count == 0 && list->all > 0) {
        (void)line_wrapped(&table.area, 0, 1, ROLE_UNKNOWN, "No row matches the filter.", NULL);
    }
    if ((int)list->name_length > table.columns[COL_NAME].cols) {
        range_walk((struct range){list, window.first, window.end, take_name, &table, {0}});
    }
    range_walk((struct range){list, window.first, window.end, draw_row, &table, {0}});
    list_footer(area, &window, list->count, "2/3 is pods ready/wanted. ~ marks stale data.");
}

static void kube_draw(const struct screen *screen, const struct area *area)
{
    struct listing list;

    page_header(screen, area, "KUBERNETES");
    if (!listing_read(screen, &list)) {
        (void)line_wrapped(area, 1, 1, ROLE_DIM,
                           "Kubernetes is not configured. To watch each region's cluster, add "
                           "`kubernetes.clusters` to the configuration.",
                           NULL);
        return;
    }
    int rows = area->rows - 1 - LIST_ROWS_LEAST;
    int y = kube_summary_draw(&list.clusters, area, 1, rows > 1 ? rows : 1);
    if (y < area->rows) {
        struct area rest = area_part(area, 0, y, area->cols, area->rows - y);
        draw_list(&list, &rest);
    }
}

static size_t kube_count(const struct screen *screen)
{
    struct listing list;

    (void)listing_read(screen, &list);
    return list.count;
}

static size_t kube_selected(const struct screen *screen)
{
    struct listing list;

    (void)listing_read(screen, &list);
    return list.position;
}

static void take_identity(const struct range *range, const struct kube_row *row, size_t)
{
    identify(row, range->context);
}

static void kube_identify(const struct screen *screen, size_t row, struct ui_identity *out)
{
    struct listing list;

    if (listing_read(screen, &list)) {
        range_walk((struct range){&list, row, row + 1, take_identity, out, {0}});
    }
}

static void take_ref(const struct range *range, const struct kube_row *row, size_t)
{
    struct row_ref *out = range->context;

    text_copy(out->name, sizeof(out->name), row->name);
}

static void kube_refer(const struct screen *screen, size_t row, struct row_ref *out)
{
    struct listing list;

    if (listing_read(screen, &list)) {
        range_walk((struct range){&list, row, row + 1, take_ref, out, {0}});
    }
}

static void take_command(const struct range *range, const struct kube_row *row, size_t)
{
    kube_row_command(&range->list->clusters, row, range->context);
}

static void kube_command(const struct screen *screen, size_t row, struct strbuf *out)
{
    struct listing list;

    if (listing_read(screen, &list)) {
        range_walk((struct range){&list, row, row + 1, take_command, out, {0}});
    }
}

static void kube_detail(const struct screen *screen, const struct ui_identity *,
                        struct detail *detail)
{
    struct listing list;

    if (listing_read(screen, &list) && list.has_selected) {
        kube_row_detail(&list.clusters, &list.selected, detail);
    } else {
        detail_gone(detail);
    }
}

static bool is_configured(const struct screen *screen)
{
    return view_kube_config(screen->model) != NULL;
}

const struct panel panel_kubernetes = {
    .name = "kubernetes",
    .draw = kube_draw,
    .count = kube_count,
    .identify = kube_identify,
    .selected = kube_selected,
    .sorts = sorts,
    .refer = kube_refer,
    .command = kube_command,
    .detail = kube_detail,
    .detail_preposition = "-",
};

const struct page page_kubernetes = {
    .name = "kubernetes",
    .help = "page: both Kubernetes clusters, side by side",
    .key = "K",
    .key_rank = 1,
    .panel = PANEL_KUBERNETES,
    .is_offered = is_configured,
    .filter_hint = "name, namespace, kind or state",
};
