/*
 * wall_layout.c - assigns rows to the wallboard's bands, from a small tmux pane to a television.
 *
 * How:   bands start empty, and steps add rows in order of importance. Leftover rows enlarge the
 *        letters, then lengthen the lists.
 * Rules: a step that does not fit whole is skipped; later steps still apply.
 * See:   the screens of the wallboard in tests/golden/ui
 */
#include "wall_layout.h"

#include <string.h>

#include "farshore/base/array.h"
#include "ui/widgets/big.h"

#define STEP_BANDS 4
#define CHANGES_MOST 3
#define MIRRORS_FIRST 4 /* table rows that have priority over padding */
#define STRETCH_COLS 80 /* columns per step of letter scaling */

enum step_when {
    ALWAYS,
    ONLY_SPLIT,
    ONLY_WIDE,
    NOT_WIDE,
    IN_INCIDENT,
    USERS_BELOW /* DNS gets its own row if there are no halves */
};

struct step {
    enum step_when when;
    struct {
        enum wall_band band;
        int rows;
    } add[STEP_BANDS]; /* ends at an entry with 0 rows */
};

/* The rows of an 80x24 screen. */
static const struct step first_steps[] = {
    {ALWAYS, {{BAND_NOTES, 1}}},
    {ALWAYS, {{BAND_VERDICT, BIG_ROWS - 1}, {BAND_NAMES, 1}, {BAND_DETAIL, 1}}},
    {IN_INCIDENT, {{BAND_INCIDENT, 1}}},
    {USERS_BELOW, {{BAND_NOTES, 1}}},
    {ALWAYS, {{BAND_MIRRORS, 1}}},
    {ALWAYS, {{BAND_CHANGES, 1}}},
    {ALWAYS, {{BAND_ACTIONS, 1}}},
    {ONLY_SPLIT, {{BAND_NUMBERS, BIG_ROWS}, {BAND_TITLES, 1}, {BAND_RULE_LOSS, 1}}},
    {ALWAYS, {{BAND_RULE_TOP, 1}}},
    {ALWAYS, {{BAND_RULE_MIRRORS, 1}}},
    {ALWAYS, {{BAND_RULE_ACTIONS, 1}}},
    {ALWAYS, {{BAND_KEYS, 1}}},
    {NOT_WIDE, {{BAND_CHANGES, 1}}},
    {ONLY_WIDE, {{BAND_ACTIONS, 1}}},
};

/* Spacing, and the extra rows at 120x36. */
static const struct step later_steps[] = {
    {NOT_WIDE, {{BAND_CHANGES, 1}}},   {ALWAYS, {{BAND_PAD_TITLES, 1}}},
    {ALWAYS, {{BAND_PAD_NUMBERS, 1}}}, {ALWAYS, {{BAND_PAD_NAMES, 1}}},
    {ALWAYS, {{BAND_PAD_VERDICT, 1}}}, {ALWAYS, {{BAND_PAD_CHANGES, 1}}},
    {ALWAYS, {{BAND_PAD_ACTIONS, 1}}}, {ALWAYS, {{BAND_PAD_NOTES, 1}}},
    {ALWAYS, {{BAND_PAD_DETAIL, 1}}},
};

static bool step_applies(const struct wall_layout *layout, enum step_when when)
{
    switch (when) {
    case ALWAYS:
        return true;
    case ONLY_SPLIT:
        return layout->is_split;
    case ONLY_WIDE:
        return layout->is_wide;
    case NOT_WIDE:
        return !layout->is_wide;
    case IN_INCIDENT:
        return layout->has_incident;
    case USERS_BELOW:
        return layout->has_users && !layout->is_split;
    }
    return false;
}

/* A pad is used only if the band that it surrounds is shown. */
static bool has_use(const struct wall_layout *layout, enum wall_band band)
{
    bool is_of_verdict = band == BAND_PAD_NAMES || band == BAND_PAD_VERDICT;
    bool is_of_numbers = band == BAND_PAD_TITLES || band == BAND_PAD_NUMBERS;

    return (!is_of_verdict || layout->rows[BAND_DETAIL] > 0) &&
           (!is_of_numbers || layout->rows[BAND_NUMBERS] > 0);
}

static int add_rows(struct wall_layout *layout, enum wall_band band, int rows, int left)
{
    int taken = rows < left ? rows : left;

    taken = taken < 0 ? 0 : taken;
    layout->rows[band] += taken;
    return left - taken;
}

static int apply_steps(struct wall_layout *layout, const struct step *steps, size_t count, int left)
{
    for (size_t i = 0; i < count; i++) {
        int needed = 0;
        for (int k = 0; k < STEP_BANDS; k++) {
            needed += steps[i].add[k].rows;
        }
        if (needed > left || !step_applies(layout, steps[i].when) ||
            !has_use(layout, steps[i].add[0].band)) {
            continue;
        }
        for (int k = 0; k < STEP_BANDS; k++) {
            layout->rows[steps[i].add[k].band] += steps[i].add[k].rows;
        }
        left -= needed;
    }
    return left;
}

/* Scale up the block letters, the verdict's first. */
static int stretch(struct wall_layout *layout, int left)
{
    static const enum wall_band bands[] = {BAND_VERDICT, BAND_NUMBERS};

    for (int scale = 2; scale <= layout->most_x; scale++) {
        for (size_t i = 0; i < ARRAY_COUNT(bands); i++) {
            if (left >= BIG_ROWS && layout->rows[bands[i]] == BIG_ROWS * (scale - 1)) {
                left = add_rows(layout, bands[i], BIG_ROWS, left);
            }
        }
    }
    return left;
}

static void place(struct wall_layout *layout)
{
    int y = 0;

    for (int i = 0; i < WALL_BANDS; i++) {
        layout->y[i] = y;
        y += layout->rows[i];
    }
}

void wall_layout_compute(struct wall_layout *out, int cols, int rows,
                         const struct wall_wants *wants)
{
    int table = wants->mirrors < MIRRORS_FIRST ? wants->mirrors : MIRRORS_FIRST;
    int left = rows;

    memset(out, 0, sizeof(*out));
    out->is_split = cols >= WALL_SPLIT_COLS && rows >= WALL_SPLIT_ROWS;
    out->is_wide = cols >= WALL_WIDE_COLS && out->is_split;
    out->has_users = wants->has_users;
    out->has_incident = wants->has_incident;
    out->split = cols / 2;
    out->most_x = cols >= 2 * STRETCH_COLS ? cols / STRETCH_COLS : 1;
    left = add_rows(out, BAND_VERDICT, 1, left);
    left = add_rows(out, BAND_HEADER, 1, left);
    left = add_rows(out, BAND_OTHERS, wants->others, left);
    left = add_rows(out, BAND_NOTICE, wants->notices, left);
    left = add_rows(out, BAND_KUBERNETES, wants->has_kube ? 1 : 0, left);
    left = apply_steps(out, first_steps, ARRAY_COUNT(first_steps), left);
    if (out->rows[BAND_MIRRORS] > 0 && table + 1 >= WALL_TABLE_ROWS && table <= left) {
        left = add_rows(out, BAND_MIRRORS, table, left);
    }
    left = apply_steps(out, later_steps, ARRAY_COUNT(later_steps), left);
    left = stretch(out, left);
    if (out->rows[BAND_CHANGES] > 0 && left >= CHANGES_MOST - out->rows[BAND_CHANGES]) {
        left = add_rows(out, BAND_CHANGES, CHANGES_MOST - out->rows[BAND_CHANGES], left);
    }
    if (out->rows[BAND_MIRRORS] >= WALL_TABLE_ROWS) {
        left = add_rows(out, BAND_MIRRORS, wants->mirrors + 1 - out->rows[BAND_MIRRORS], left);
    }
    if (out->rows[BAND_KEYS] > 0) {
        (void)add_rows(out, BAND_PAD_CHANGES, left, left); /* the keys stay in the last line */
    }
    place(out);
}
