/*
 * theme.h - colours and glyphs by role, from line files.
 *
 *     color <role> <fg> <bg> [bold] [dim] [underline] [reverse]
 *     glyph <name> "<utf8>" "<ascii>"
 *     background dark|light|any
 *
 * A colour is `default` (the terminal's own), a name (red, bright-red…), 0-255 or #rrggbb. `#` at
 * the start of a line or alone as a word begins a comment. A bad line is reported with file:line
 * and the nearest valid name, and skipped; the rest holds. Colour only repeats what word, glyph and
 * position say.
 *
 * A theme has one set of styles for dark terminals and one for light ones. A color line sets both,
 * or the one that the last background line names. A file that only ever names one background is
 * pinned to it. A file that sets sev.X and not headline.X gets the one derived from the other.
 *
 * Parsers are pure functions over (text, length): the app reads the file.
 */
#ifndef FARSHORE_UI_THEME_H
#define FARSHORE_UI_THEME_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/ui/problems.h"

/* What a cell means. The theme maps each role to a style. */
enum theme_role {
    ROLE_TEXT,
    ROLE_DIM,
    ROLE_TOP,
    ROLE_MODE,
    ROLE_READ_ONLY,
    ROLE_WRITE,
    ROLE_RULE,
    ROLE_TITLE,
    ROLE_FOCUS,
    ROLE_HEAD,
    ROLE_LABEL,
    ROLE_SELECTED,
    ROLE_STALE,
    ROLE_NO_VALUE,
    ROLE_SPARK,
    ROLE_OK,
    ROLE_INFO,
    ROLE_UNKNOWN,
    ROLE_WARN,
    ROLE_CRIT,
    ROLE_KEY,
    ROLE_KEY_TEXT,
    ROLE_PROMPT,
    ROLE_POPUP,
    ROLE_BIG_OK, /* strokes of block letters: never in reverse video */
    ROLE_BIG_UNKNOWN,
    ROLE_BIG_WARN,
    ROLE_BIG_CRIT,
    ROLE_HEADLINE_OK, /* the console's second line, by the worst verdict */
    ROLE_HEADLINE_UNKNOWN,
    ROLE_HEADLINE_WARN,
    ROLE_HEADLINE_CRIT,
    ROLES,
};

enum theme_glyph {
    GLYPH_CRIT,
    GLYPH_WARN,
    GLYPH_UNKNOWN,
    GLYPH_OK,
    GLYPH_INFO,
    GLYPH_RULE,
    GLYPH_BAR,
    GLYPH_CROSS,
    GLYPH_TEE,
    GLYPH_CORNER_TL,
    GLYPH_CORNER_TR,
    GLYPH_CORNER_BL,
    GLYPH_CORNER_BR,
    GLYPH_CURSOR,
    GLYPH_ARROW,
    GLYPH_MORE,
    GLYPH_LINK_UP,
    GLYPH_LINK_DEGRADED,
    GLYPH_LINK_DOWN,
    GLYPH_SPARK_0,
    GLYPH_SPARK_1,
    GLYPH_SPARK_2,
    GLYPH_SPARK_3,
    GLYPH_SPARK_4,
    GLYPH_SPARK_5,
    GLYPH_SPARK_6,
    GLYPH_SPARK_7,
    GLYPH_SPARK_8,
    GLYPH_SPARK_9,
    GLYPH_BIG,
    GLYPH_SPARK_NONE, /* no sample */
    GLYPH_PROGRESS_DONE,
    GLYPH_PROGRESS_LEFT,
    GLYPHS,
};

enum theme_color_kind {
    COLOR_KIND_DEFAULT,
    COLOR_KIND_INDEX, /* of the 256 palette; 0-15 are the terminal's own */
    COLOR_KIND_RGB
};

struct theme_color {
    enum theme_color_kind kind;
    uint8_t index;
    uint8_t red, green, blue;
};

#define THEME_BOLD 1u
#define THEME_DIM 2u
#define THEME_UNDERLINE 4u
#define THEME_REVERSE 8u

struct theme_style {
    struct theme_color foreground, background;
    unsigned attributes;
};

#define THEME_GLYPH_BYTES 13
#define ASSET_NAME_BYTES 128 /* of a theme or a keymap, as the user gave it */

enum theme_background {
    BACKGROUND_DARK,
    BACKGROUND_LIGHT,
    BACKGROUND_ANY
};

struct theme {
    char name[ASSET_NAME_BYTES];
    struct theme_style styles[ROLES]; /* on a dark background */
    struct theme_style light_styles[ROLES];
    enum theme_background pinned;              /* BACKGROUND_ANY: it follows the terminal */
    char glyphs[GLYPHS][2][THEME_GLYPH_BYTES]; /* [UTF-8, ASCII] */
};

/* The built-in theme: the same text as themes/default.theme. */
void theme_init(struct theme *theme);

/*
 * Apply a file's lines to the theme. `name` is the file name for messages; `text` is any `count`
 * bytes. Bad lines are added to `problems` (may be NULL) and return ST_INVALID; valid lines apply.
 */
enum fs_status theme_parse(struct theme *theme, const char *name, const char *text, size_t count,
                           struct problems *problems);

/* Take every colour out; greys become dim, backgrounds reverse. For NO_COLOR and `--no-color`. */
void theme_make_mono(struct theme *theme);

/* The ROLES styles to use on a terminal with that background; an unknown one counts as dark. */
const struct theme_style *theme_styles(const struct theme *theme, enum theme_background terminal);

/* The name used in theme files. */
const char *theme_role_name(enum theme_role role);

struct theme_contrast {
    double ratio;   /* WCAG 2, from 1 to 21 */
    double minimum; /* of level AA: 4.5 for text, 3 for lines, charts and block letters */
};

/*
 * A role's contrast on a typical terminal: #d0d0d0 on #1e1e1e, or #1e1e1e on #ffffff, with xterm's
 * palette. background is BACKGROUND_DARK or BACKGROUND_LIGHT.
 */
struct theme_contrast theme_contrast(const struct theme *theme, enum theme_background background,
                                     enum theme_role role);

#endif
