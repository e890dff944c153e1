/*
 * theme.c - parses theme files. The built-in theme is themes/default.theme, compiled in.
 *
 * Rules: a glyph has the same width in UTF-8 and ASCII, so that columns line up, and contains no
 *        control character.
 * See:   tests/unit/ui/term/test_theme.c
 */
#include "farshore/ui/theme.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/assert.h"
#include "farshore/base/hex.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/ui/builtin.h"

#include "color.h"
#include "grid.h"
#include "linefile.h"

static const char *const role_names[ROLES] = {
    [ROLE_TEXT] = "text",
    [ROLE_DIM] = "dim",
    [ROLE_TOP] = "top",
    [ROLE_MODE] = "mode",
    [ROLE_READ_ONLY] = "read-only",
    [ROLE_WRITE] = "write",
    [ROLE_RULE] = "rule",
    [ROLE_TITLE] = "title",
    [ROLE_FOCUS] = "focus",
    [ROLE_HEAD] = "head",
    [ROLE_LABEL] = "label",
    [ROLE_SELECTED] = "selected",
    [ROLE_STALE] = "stale",
    [ROLE_NO_VALUE] = "no-value",
    [ROLE_SPARK] = "spark",
    [ROLE_OK] = "sev.ok",
    [ROLE_INFO] = "sev.info",
    [ROLE_UNKNOWN] = "sev.unknown",
    [ROLE_WARN] = "sev.warn",
    [ROLE_CRIT] = "sev.crit",
    [ROLE_KEY] = "key",
    [ROLE_KEY_TEXT] = "key-text",
    [ROLE_PROMPT] = "prompt",
    [ROLE_POPUP] = "popup",
    [ROLE_BIG_OK] = "big.ok",
    [ROLE_BIG_UNKNOWN] = "big.unknown",
    [ROLE_BIG_WARN] = "big.warn",
    [ROLE_BIG_CRIT] = "big.crit",
    [ROLE_HEADLINE_OK] = "headline.ok",
    [ROLE_HEADLINE_UNKNOWN] = "headline.unknown",
    [ROLE_HEADLINE_WARN] = "headline.warn",
    [ROLE_HEADLINE_CRIT] = "headline.crit",
};

static const char *const glyph_names[GLYPHS] = {
    [GLYPH_CRIT] = "sev.crit",
    [GLYPH_WARN] = "sev.warn",
    [GLYPH_UNKNOWN] = "sev.unknown",
    [GLYPH_OK] = "sev.ok",
    [GLYPH_INFO] = "sev.info",
    [GLYPH_RULE] = "rule",
    [GLYPH_BAR] = "bar",
    [GLYPH_CROSS] = "cross",
    [GLYPH_TEE] = "tee",
    [GLYPH_CORNER_TL] = "corner-tl",
    [GLYPH_CORNER_TR] = "corner-tr",
    [GLYPH_CORNER_BL] = "corner-bl",
    [GLYPH_CORNER_BR] = "corner-br",
    [GLYPH_CURSOR] = "cursor",
    [GLYPH_ARROW] = "arrow",
    [GLYPH_MORE] = "more",
    [GLYPH_LINK_UP] = "link.up",
    [GLYPH_LINK_DEGRADED] = "link.degraded",
    [GLYPH_LINK_DOWN] = "link.down",
    [GLYPH_SPARK_0] = "spark.0",
    [GLYPH_SPARK_1] = "spark.1",
    [GLYPH_SPARK_2] = "spark.2",
    [GLYPH_SPARK_3] = "spark.3",
    [GLYPH_SPARK_4] = "spark.4",
    [GLYPH_SPARK_5] = "spark.5",
    [GLYPH_SPARK_6] = "spark.6",
    [GLYPH_SPARK_7] = "spark.7",
    [GLYPH_SPARK_8] = "spark.8",
    [GLYPH_SPARK_9] = "spark.9",
    [GLYPH_BIG] = "big",
    [GLYPH_SPARK_NONE] = "spark.none",
    [GLYPH_PROGRESS_DONE] = "progress.done",
    [GLYPH_PROGRESS_LEFT] = "progress.left",
};

static const char *const color_names[] = {
    "black",        "red",           "green",       "yellow",         "blue",
    "magenta",      "cyan",          "white",       "bright-black",   "bright-red",
    "bright-green", "bright-yellow", "bright-blue", "bright-magenta", "bright-cyan",
    "bright-white", "default",
};
#define COLOR_NAMES ARRAY_COUNT(color_names)
#define COLOR_NAMED 16

static const char *const attribute_names[] = {"bold", "dim", "underline", "reverse"};
#define ATTRIBUTES ARRAY_COUNT(attribute_names)

static const char *const background_names[] = {
    [BACKGROUND_DARK] = "dark", [BACKGROUND_LIGHT] = "light", [BACKGROUND_ANY] = "any"};
#define BACKGROUND_NAMES ARRAY_COUNT(background_names)

/* What one file has set so far. */
struct theme_file {
    enum theme_background section;
    bool is_used[BACKGROUND_NAMES];
    bool is_set[BACKGROUND_ANY][ROLES];
};

static struct theme_style *styles_on(struct theme *theme, enum theme_background background)
{
    return background == BACKGROUND_LIGHT ? theme->light_styles : theme->styles;
}

/* The width that the layouts reserve for a glyph. */
static int glyph_cols(enum theme_glyph glyph)
{
    return glyph == GLYPH_CRIT || glyph == GLYPH_ARROW ? 2 : 1;
}

/* Index of word in names; count when absent. */
static size_t find_name(const char *word, const char *const *names, size_t count)
{
    size_t i = 0;

    while (i < count && strcmp(word, names[i]) != 0) {
        i++;
    }
    return i;
}

static bool parse_rgb(const char *word, struct theme_color *out)
{
    uint64_t rgb = 0;

    if (strlen(word) != 7 || !hex_parse(word + 1, 6, &rgb)) {
        return false;
    }
    *out = (struct theme_color){.kind = COLOR_KIND_RGB,
                                .red = (uint8_t)(rgb >> 16),
                                .green = (uint8_t)(rgb >> 8),
                                .blue = (uint8_t)rgb};
    return true;
}

static bool parse_color(struct linefile *file, const char *word, struct theme_color *out)
{
    size_t named = find_name(word, color_names, COLOR_NAMES);
    uint64_t number;

    if (named < COLOR_NAMES) {
        *out = (struct theme_color){.kind =
                                        named < COLOR_NAMED ? COLOR_KIND_INDEX : COLOR_KIND_DEFAULT,
                                    .index = named < COLOR_NAMED ? (uint8_t)named : 0};
        return true;
    }
    if (word[0] == '#') {
        if (parse_rgb(word, out)) {
            return true;
        }
    } else if (number_parse_u64(word, strlen(word), &number) && number < 256) {
        *out = (struct theme_color){.kind = COLOR_KIND_INDEX, .index = (uint8_t)number};
        return true;
    }
    linefile_unknown(file, "colour", word, color_names, COLOR_NAMES);
    return false;
}

static void parse_color_line(struct theme *theme, struct theme_file *seen, struct linefile *file)
{
    struct theme_style style = {.attributes = 0};
    size_t role;

    if (file->words < 4) {
        linefile_problem(file, "expected: color <role> <fg> <bg> [attributes]");
        return;
    }
    role = find_name(file->word[1], role_names, ROLES);
    if (role == ROLES) {
        linefile_unknown(file, "role", file->word[1], role_names, ROLES);
        return;
    }
    if (!parse_color(file, file->word[2], &style.foreground) ||
        !parse_color(file, file->word[3], &style.background)) {
        return;
    }
    for (size_t i = 4; i < file->words; i++) {
        size_t attribute = find_name(file->word[i], attribute_names, ATTRIBUTES);
        if (attribute == ATTRIBUTES) {
            linefile_unknown(file, "attribute", file->word[i], attribute_names, ATTRIBUTES);
            return;
        }
        style.attributes |= 1u << attribute;
    }
    if (role >= ROLE_BIG_OK && role <= ROLE_BIG_CRIT && (style.attributes & THEME_REVERSE) != 0) {
        linefile_problem(file, "role \"%s\" cannot use reverse: its block letters would vanish",
                         role_names[role]);
        return;
    }
    seen->is_used[seen->section] = true;
    for (enum theme_background on = 0; on < BACKGROUND_ANY; on++) {
        if (seen->section == on || seen->section == BACKGROUND_ANY) {
            styles_on(theme, on)[role] = style;
            seen->is_set[on][role] = true;
        }
    }
}

static void parse_background_line(struct theme_file *seen, struct linefile *file)
{
    if (file->words != 2) {
        linefile_problem(file, "expected: background dark|light|any");
        return;
    }
    size_t section = find_name(file->word[1], background_names, BACKGROUND_NAMES);
    if (section == BACKGROUND_NAMES) {
        linefile_unknown(file, "background", file->word[1], background_names, BACKGROUND_NAMES);
        return;
    }
    seen->section = (enum theme_background)section;
    seen->is_used[section] = seen->is_used[section] || section != BACKGROUND_ANY;
}

/* A headline is a bar in the colour of its severity. */
static void derive_headlines(struct theme_style *styles, const bool *is_set)
{
    static const struct {
        enum theme_role headline, severity;
    } pairs[] = {{ROLE_HEADLINE_OK, ROLE_OK},
                 {ROLE_HEADLINE_UNKNOWN, ROLE_UNKNOWN},
                 {ROLE_HEADLINE_WARN, ROLE_WARN},
                 {ROLE_HEADLINE_CRIT, ROLE_CRIT}};

    for (size_t i = 0; i < ARRAY_COUNT(pairs); i++) {
        struct theme_style style = styles[pairs[i].severity];
        bool is_bar = style.background.kind != COLOR_KIND_DEFAULT;
        if (is_set[pairs[i].severity] && !is_set[pairs[i].headline]) {
            style.attributes =
                THEME_BOLD | (is_bar ? style.attributes & THEME_REVERSE : THEME_REVERSE);
            styles[pairs[i].headline] = style;
        }
    }
}

static enum theme_background pinned_by(const struct theme_file *seen)
{
    const bool *is_used = seen->is_used;

    if (is_used[BACKGROUND_ANY] || is_used[BACKGROUND_DARK] == is_used[BACKGROUND_LIGHT]) {
        return BACKGROUND_ANY;
    }
    return is_used[BACKGROUND_DARK] ? BACKGROUND_DARK : BACKGROUND_LIGHT;
}

/* Check that text is valid for the glyph, and report the problem if not. */
static bool check_glyph(struct linefile *file, enum theme_glyph glyph, const char *text,
                        bool is_ascii)
{
    int wanted = glyph_cols(glyph);

    for (const char *c = text; is_ascii && *c != '\0'; c++) {
        if ((unsigned char)*c >= 0x80) {
            linefile_problem(file, "the second text of glyph \"%s\" must be ASCII",
                             glyph_names[glyph]);
            return false;
        }
    }
    if (strlen(text) >= THEME_GLYPH_BYTES || !text_is_clean(text, strlen(text))) {
        linefile_problem(file, "glyph \"%s\" is not plain printable text", glyph_names[glyph]);
        return false;
    }
    if (grid_text_cols(text, is_ascii) != wanted) {
        linefile_problem(file, "glyph \"%s\" must take %d column%s", glyph_names[glyph], wanted,
                         wanted == 1 ? "" : "s");
        return false;
    }
    return true;
}

static void parse_glyph_line(struct theme *theme, struct linefile *file)
{
    size_t glyph;

    if (file->words != 4) {
        linefile_problem(file, "expected: glyph <name> \"<utf8>\" \"<ascii>\"");
        return;
    }
    glyph = find_name(file->word[1], glyph_names, GLYPHS);
    if (glyph == GLYPHS) {
        linefile_unknown(file, "glyph", file->word[1], glyph_names, GLYPHS);
        return;
    }
    if (check_glyph(file, (enum theme_glyph)glyph, file->word[2], false) &&
        check_glyph(file, (enum theme_glyph)glyph, file->word[3], true)) {
        text_copy(theme->glyphs[glyph][0], THEME_GLYPH_BYTES, file->word[2]);
        text_copy(theme->glyphs[glyph][1], THEME_GLYPH_BYTES, file->word[3]);
    }
}

enum fs_status theme_parse(struct theme *theme, const char *name, const char *text, size_t count,
                           struct problems *problems)
{
    static const char *const commands[] = {"color", "glyph", "background"};
    struct theme_file seen = {.section = BACKGROUND_ANY};
    struct linefile file;

    linefile_begin(&file, name, text, count, problems);
    while (linefile_next(&file)) {
        if (strcmp(file.word[0], "color") == 0) {
            parse_color_line(theme, &seen, &file);
        } else if (strcmp(file.word[0], "glyph") == 0) {
            parse_glyph_line(theme, &file);
        } else if (strcmp(file.word[0], "background") == 0) {
            parse_background_line(&seen, &file);
        } else {
            linefile_unknown(&file, "command", file.word[0], commands, 3);
        }
    }
    for (enum theme_background on = 0; on < BACKGROUND_ANY; on++) {
        derive_headlines(styles_on(theme, on), seen.is_set[on]);
    }
    theme->pinned = pinned_by(&seen);
    return file.has_problem ? ST_INVALID : ST_OK;
}

void theme_init(struct theme *theme)
{
    const char *text = builtin_theme(0)->text;
    enum fs_status status;

    memset(theme, 0, sizeof(*theme));
    text_copy(theme->name, sizeof(theme->name), "default");
    for (size_t i = 0; i < GLYPHS; i++) {
        const char *blank = glyph_cols((enum theme_glyph)i) == 2 ? "  " : " ";
        text_copy(theme->glyphs[i][0], THEME_GLYPH_BYTES, blank);
        text_copy(theme->glyphs[i][1], THEME_GLYPH_BYTES, blank);
    }
    status = theme_parse(theme, "built-in", text, strlen(text), NULL);
    FS_ASSERT(status == ST_OK);
}

void theme_make_mono(struct theme *theme)
{
    for (size_t i = 0; i < ROLES; i++) {
        theme->styles[i] = color_reduce(&theme->styles[i], 0);
        theme->light_styles[i] = color_reduce(&theme->light_styles[i], 0);
    }
}

const struct theme_style *theme_styles(const struct theme *theme, enum theme_background terminal)
{
    enum theme_background on = theme->pinned != BACKGROUND_ANY ? theme->pinned : terminal;

    return on == BACKGROUND_LIGHT ? theme->light_styles : theme->styles;
}

const char *theme_role_name(enum theme_role role)
{
    return role_names[role];
}

struct theme_contrast theme_contrast(const struct theme *theme, enum theme_background background,
                                     enum theme_role role)
{
    bool is_graphic =
        role == ROLE_RULE || role == ROLE_SPARK || (role >= ROLE_BIG_OK && role <= ROLE_BIG_CRIT);

    return (struct theme_contrast){
        .ratio = color_contrast(&theme_styles(theme, background)[role], background),
        .minimum = is_graphic ? 3.0 : 4.5};
}
