/*
 * panel_mirrors.c - the panel of streams: its title, which rows are visible, and each row's stream.
 *
 * How:   the worst rows come first, and then the busiest. Idle rows are folded, and so are those that do
 *        not fit, healthy ones first. The last row counts them.
 * See:   stream_table.c; tests/unit/ui/screen/test_streams.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/views/view_consumer_pace.h"
#include "farshore/core/views/view_streams.h"

#include "stream_detail.h"
#include "stream_table.h"
#include "ui/view/marks.h"

#define FOLDED_STATES 4
#define OPEN_LEAST 5 /* rows that stay open even if they are idle */

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

static bool needs_attention(const struct mirror_row *row)
{
    return row->is_trouble || row->is_hurt;
}

/* Another order or a filter means that the operator is looking for something, so nothing is hidden then. */
static bool is_folded_idle(const struct screen *screen, size_t position)
{
    const struct mirror_rows *rows = screen->mirrors;
    const struct ui_state *state = screen->state;
    bool folds = !state->is_unfolded && state->sort == SORT_TROUBLE && state->filter[0] == '\0' &&
                 rows->count >= OPEN_LEAST + 2 && rows->rows[rows->count - 2].is_idle;

    return folds && position >= OPEN_LEAST && rows->rows[position].is_idle &&
           position != rows->selected && !stream_table_is_marked(screen, &rows->rows[position]);
}

static size_t count_open(const struct screen *screen)
{
    size_t count = 0;

    for (size_t i = 0; i < screen->mirrors->count; i++) {
        count += is_folded_idle(screen, i) ? 0 : 1;
    }
    return count;
}

/*
 * Choose the rows to show: positions in the order; returns how many. Marked rows get up to half of the room
 * before unhealthy ones do, and the rest before healthy ones.
 */
static size_t choose_rows(const struct screen *screen, size_t room, size_t *out)
{
    const struct mirror_rows *rows = screen->mirrors;
    size_t selected = rows->selected;
    bool is_chosen = screen->state->selected[PANEL_MIRRORS].is_set && selected < rows->count;
    size_t marked = 0, trouble = 0, count = 0;
    bool has_selected = false;

    for (size_t i = 0; i < rows->count; i++) {
        bool has_mark = stream_table_is_marked(screen, &rows->rows[i]);
        marked += has_mark ? 1 : 0;
        trouble += !has_mark && needs_attention(&rows->rows[i]) ? 1 : 0;
    }
    trouble = smaller(trouble, room - smaller(marked, room / 2));
    marked = smaller(marked, room - trouble);
    size_t fine = room - trouble - marked;
    for (size_t i = 0; i < rows->count && count < room; i++) {
        const struct mirror_row *row = &rows->rows[i];
        size_t *left = stream_table_is_marked(screen, row) ? &marked
                       : needs_attention(row)              ? &trouble
                                                           : &fine;
        if (*left > 0 && !is_folded_idle(screen, i)) {
            (*left)--;
            has_selected = has_selected || i == selected;
            out[count++] = i;
        }
    }
    if (is_chosen && !has_selected && count > 0) {
        out[count - 1] = selected;
    }
    return count;
}

static size_t choose_window(const struct screen *screen, size_t room, size_t *out)
{
    const struct mirror_rows *rows = screen->mirrors;
    size_t selected = rows->selected;
    size_t first = selected < rows->count && selected > room / 2 ? selected - room / 2 : 0;

    first = first + room > rows->count ? rows->count - room : first;
    for (size_t i = 0; i < room; i++) {
        out[i] = first + i;
    }
    return room;
}

/* Append "[s] sort". */
static void hint_add(const struct screen *screen, enum action action, const char *word, char *out,
                     size_t out_bytes)
{
    size_t used = strlen(out);
    char label[64];

    key_label(screen, action, word, label, sizeof(label));
    (void)snprintf(out + used, out_bytes - used, "%s%s", used > 0 ? "  " : "", label);
}

/* The rows that are not shown, and the states of the worst of them. */
struct folded {
    size_t count, trouble, idle;
    size_t states;
    struct {
        const struct mirror_row *first;
        size_t count;
    } of_state[FOLDED_STATES];
};

static void count_state(struct folded *folded, const struct mirror_row *row)
{
    size_t at = 0;

    while (at < folded->states && strcmp(folded->of_state[at].first->state, row->state) != 0) {
        at++;
    }
    if (at == folded->states && at < FOLDED_STATES) {
        folded->of_state[folded->states++].first = row;
    }
    if (at < FOLDED_STATES) {
        folded->of_state[at].count++;
    }
}

static struct folded count_folded(const struct mirror_rows *rows, const size_t *shown, size_t count)
{
    struct folded folded = {.count = rows->count - count};
    size_t next = 0;

    for (size_t i = 0; i < rows->count; i++) {
        if (next < count && shown[next] == i) {
            next++;
        } else if (needs_attention(&rows->rows[i])) {
            count_state(&folded, &rows->rows[i]);
            folded.trouble++;
        } else {
            folded.idle += rows->rows[i].is_idle ? 1 : 0;
        }
    }
    return folded;
}

static void put_share(struct line *line, enum theme_role role, size_t count,
                      const struct folded *folded)
{
    if (count == folded->count && count > 1) {
        line_put(line, role, "all");
    } else {
        line_tally(line, role, count);
    }
}

/* "all LAST KNOWN", "77 PROMOTED, 110 REMIRRORING". Draws nothing and is false if that hides a fault. */
static bool put_states(struct line *line, const struct folded *folded)
{
    size_t named = 0;
    int cols = 0;

    for (size_t i = 0; i < folded->states; i++) {
        const struct mirror_row *first = folded->of_state[i].first;
        named += strcmp(first->state, name_of(&names_mirror_state, MIRROR_CAUGHT_UP)) != 0
                     ? folded->of_state[i].count
                     : 0;
        cols += (int)strlen(first->state) + (int)strlen("1,000 , ");
    }
    if (named < folded->trouble || cols > line_left(line)) {
        return false;
    }
    for (size_t i = 0; i < folded->states; i++) {
        const struct mirror_row *first = folded->of_state[i].first;
        enum theme_role role = role_of_severity(first->severity);
        line_put(line, ROLE_TEXT, i > 0 ? ", " : "");
        put_share(line, role, folded->of_state[i].count, folded);
        line_printf(line, role, " %s", first->state);
    }
    return true;
}

static void draw_fold(const struct screen *screen, const struct area *area, int y,
                      const size_t *shown, size_t count)
{
    const struct folded folded = count_folded(screen->mirrors, shown, count);
    struct line line = line_begin(area, y);
    char hint[96] = "";

    line_to(&line, 1);
    line_tally(&line, ROLE_TEXT, folded.count);
    line_put(&line, ROLE_TEXT, folded.idle == folded.count ? " idle, " : " more, ");
    if (folded.trouble == 0) {
        line_put(&line, ROLE_OK, folded.count == 1 ? "OK" : "all OK");
    } else if (!put_states(&line, &folded)) {
        put_share(&line, ROLE_WARN, folded.trouble, &folded);
        line_put(&line, ROLE_WARN, folded.trouble == 1 ? " needs attention" : " need attention");
    }
    hint_add(screen, ACTION_UNFOLD, "scroll through all", hint, sizeof(hint));
    line.at += 3;
    line_put(&line, ROLE_DIM, (int)strlen(hint) <= line_left(&line) ? hint : "");
}

static void draw_rows(const struct screen *screen, const struct area *area)
{
    const struct mirror_rows *rows = screen->mirrors;
    size_t shown[STREAM_TABLE_ROWS];
    size_t room = area->rows > STREAM_TABLE_ROWS ? STREAM_TABLE_ROWS : (size_t)area->rows;
    bool has_heads = rows->count > 0 && (area->rows >= 3 || room > rows->count);
    size_t count;

    room -= has_heads ? 1 : 0;
    bool is_cut = rows->count > room || count_open(screen) < rows->count;
    bool has_fold = is_cut && !screen->state->is_unfolded && room > 1;
    if (!is_cut) {
        count = choose_rows(screen, rows->count, shown);
    } else if (has_fold) {
        count = choose_rows(screen, room - 1, shown);
    } else {
        count = choose_window(screen, smaller(room, rows->count), shown);
    }
    int y = stream_table_draw(screen, area, has_heads, shown, count);
    if (has_fold) {
        draw_fold(screen, area, y, shown, count);
    }
    if (rows->count == 0) {
        const char *why = mirror_rows_none(rows);
        struct line line = line_begin(area, y);
        line.at++;
        line_put(&line, why[0] == '!' ? ROLE_WARN : ROLE_UNKNOWN, why + strspn(why, "!?= "));
    }
}

/* The longest polling interval among throttled regions; 0 if none is throttled. */
static int64_t slowest_ns(const struct model *model)
{
    struct region_view view;
    int64_t slowest = 0;

    for (size_t i = 0; i < view_regions(model); i++) {
        view_region(model, i, &view);
        if (view.is_slowed && view.streams_interval_ns > slowest) {
            slowest = view.streams_interval_ns;
        }
    }
    return slowest;
}

/* Also those of streams that have no row. */
static void put_slow_consumers(struct line *line, const struct model *model)
{
    size_t count = 0;

    for (size_t i = 0; i < view_consumers(model); i++) {
        count += view_consumer_is_slow(model, i) ? 1 : 0;
    }
    if (count > 0) {
        const char *words = count == 1 ? " consumer is behind" : " consumers are behind";
        line->at += 2;
        line_tally(line, ROLE_WARN, count);
        line_put(line, ROLE_WARN, line_left(line) > (int)strlen(words) ? words : " behind");
    }
}

static void draw_title(const struct screen *screen, const struct area *area)
{
    const struct mirror_rows *rows = screen->mirrors;
    struct line line = header_begin(screen, area, PANEL_MIRRORS, "STREAMS");
    int64_t slowest = slowest_ns(screen->model);
    enum ui_sort sort = screen->state->sort;
    char hint[160] = "";

    if (rows->all > 0) {
        line.at += 2;
        if (rows->count != rows->all) {
            line_tally(&line, ROLE_TEXT, rows->count);
            line_put(&line, ROLE_TEXT, " of ");
        }
        line_tally(&line, ROLE_TEXT, rows->all);
        line_printf(&line, ROLE_TEXT, ", %s%s", sort == SORT_TROUBLE ? "" : "by ",
                    sort == SORT_TROUBLE ? "worst first" : sort_name(sort));
    }
    if (rows->in_run > 0) {
        line_put(&line, ROLE_TEXT, "  ");
        line_tally_of(&line, ROLE_INFO, rows->done, rows->in_run);
        line_put(&line, ROLE_INFO, " done");
    }
    if (screen->marks != NULL && screen->marks->count > 0) {
        line_printf(&line, ROLE_KEY, "  %zu marked", screen->marks->count);
    }
    if (screen->state->filter[0] != '\0') {
        line_printf(&line, ROLE_WARN, "  filter: %.40s", screen->state->filter);
    }
    if (slowest > 0) {
        line_put(&line, ROLE_WARN, "  polled every ");
        line_age(&line, ROLE_WARN, 0, slowest);
    }
    if (rows->states[MIRROR_LAST_KNOWN] > 0) {
        line_put(&line, ROLE_DIM, "  (~ last known)");
    }
    put_slow_consumers(&line, screen->model);
    hint_add(screen, ACTION_FILTER, "filter", hint, sizeof(hint));
    hint_add(screen, ACTION_SORT, "sort", hint, sizeof(hint));
    if (line_left(&line) > (int)strlen(hint) + 40) {
        hint_add(screen, ACTION_STREAMS, "all streams", hint, sizeof(hint));
        hint_add(screen, ACTION_CONSUMERS, "consumers", hint, sizeof(hint));
    }
    header_end(&line, hint);
}

static int mirrors_want(const struct screen *screen, int)
{
    size_t open = count_open(screen);

    return 2 + (open > 0 ? (int)smaller(open, STREAM_TABLE_ROWS) : 1) +
           (open < screen->mirrors->count ? 1 : 0);
}

static void mirrors_draw(const struct screen *screen, const struct area *area)
{
    struct area list = page_body(area);

    draw_title(screen, area);
    if (list.rows > 0) {
        draw_rows(screen, &list);
    }
}

static size_t mirrors_count(const struct screen *screen)
{
    return screen->mirrors->count;
}

static void mirrors_identify(const struct screen *screen, size_t row, struct ui_identity *out)
{
    mirror_rows_identify(screen->mirrors, row, out);
}

static void mirrors_refer(const struct screen *screen, size_t position, struct row_ref *out)
{
    const struct mirror_row *row = &screen->mirrors->rows[position];

    text_copy(out->name, sizeof(out->name), row->stream);
    out->account = row->account;
    out->stream = row->is_external ? NULL : row->stream;
    out->region = row->region;
}

static size_t mirrors_selected(const struct screen *screen)
{
    return screen->mirrors->selected;
}

/* Moving below the fold opens it, or the cursor would vanish. */
static void mirrors_on_select(struct ui_state *state, size_t row, size_t count, int rows)
{
    if ((int)count > rows - 2 && (int)row >= rows - 3) {
        state->is_unfolded = true;
    }
}

const struct panel panel_mirrors = {
    .name = "mirrors",
    .shrink[SHAPE_WIDE] = {{20, 8}, {50, 5}, {90, 3}, {120, 0}},
    .shrink[SHAPE_NARROW] = {{30, 8}, {70, 5}, {110, 3}, {150, 0}},
    .shrink[SHAPE_TIGHT] = {{40, 3}, {90, 2}, {100, 0}},
    .want = mirrors_want,
    .draw = mirrors_draw,
    .count = mirrors_count,
    .identify = mirrors_identify,
    .selected = mirrors_selected,
    .on_select = mirrors_on_select,
    .refer = mirrors_refer,
    .detail = stream_detail,
};
