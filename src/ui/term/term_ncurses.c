/*
 * term_ncurses.c - encodes a grid for a terminal type, using terminfo and ncurses' screen diff.
 *
 * How:   newterm() writes to a memfd. One endwin() and doupdate() stop ncurses from flushing at
 *        each cursor movement. Each frame puts the changed cells into stdscr and reads the memfd
 *        back.
 * Rules: only this file uses ncurses. Widths come from utf8proc; a character for which the C
 *        library disagrees is replaced by "_", so that columns never shift.
 * See:   src/ui/term/term.c
 */
#define NCURSES_WIDECHAR 1
#include "term_ncurses.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <wchar.h>

#include <curses.h>
#include <term.h>

#include "farshore/base/array.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"

#include "color.h"

struct term_ncurses {
    SCREEN *screen;
    FILE *file;
    int memory_fd;
    int colors; /* 0, 8, 16 or 256 */
    struct theme theme;
    enum theme_background background;
    attr_t attributes[ROLES];
    short pairs[ROLES];
    attr_t selected;
};

/* -1 is the terminal's own default. */
static short color_number(const struct theme_color *color)
{
    return (short)(color->kind == COLOR_KIND_DEFAULT ? -1 : color->index);
}

/* Beyond 256 colours a number is an RGB value, but the first eight keep their meaning. */
static int palette_size(void)
{
    return COLORS == 256 ? 256 : COLORS >= 16 && COLORS < 256 ? 16 : COLORS >= 8 ? 8 : 0;
}

static attr_t attributes_of(unsigned attributes)
{
    attr_t out = A_NORMAL;

    out |= (attributes & THEME_BOLD) != 0 ? A_BOLD : 0;
    out |= (attributes & THEME_DIM) != 0 ? A_DIM : 0;
    out |= (attributes & THEME_UNDERLINE) != 0 ? A_UNDERLINE : 0;
    out |= (attributes & THEME_REVERSE) != 0 ? A_REVERSE : 0;
    return out;
}

static void load_styles(struct term_ncurses *self)
{
    const struct theme_style *styles = theme_styles(&self->theme, self->background);
    short pairs = 0;

    for (size_t i = 0; i < ROLES; i++) {
        struct theme_style style = color_reduce(&styles[i], self->colors);
        short foreground = color_number(&style.foreground);
        short background = color_number(&style.background);

        self->attributes[i] = attributes_of(style.attributes);
        self->pairs[i] = 0;
        if ((foreground >= 0 || background >= 0) && pairs + 1 < COLOR_PAIRS) {
            self->pairs[i] = ++pairs;
            (void)init_pair(self->pairs[i], foreground, background);
        }
    }
    self->selected = self->attributes[ROLE_SELECTED];
    if (self->selected == A_NORMAL && styles[ROLE_SELECTED].background.kind == COLOR_KIND_DEFAULT) {
        self->selected = A_REVERSE;
    }
}

void term_ncurses_set_theme(struct term_ncurses *self, const struct theme *theme)
{
    set_term(self->screen);
    self->theme = *theme;
    load_styles(self);
}

bool term_ncurses_set_background(struct term_ncurses *self, enum theme_background background)
{
    const struct theme_style *before = theme_styles(&self->theme, self->background);

    self->background = background;
    if (theme_styles(&self->theme, background) == before) {
        return false;
    }
    set_term(self->screen);
    load_styles(self);
    return true;
}

/* Drain what ncurses has written, and return the count. If out is NULL, discard it. */
static size_t take_bytes(struct term_ncurses *self, struct strbuf *out)
{
    off_t end = lseek(self->memory_fd, 0, SEEK_CUR);
    size_t count = end > 0 ? (size_t)end : 0;
    size_t done = 0;
    char chunk[4096];

    while (out != NULL && done < count) {
        size_t part = count - done < sizeof(chunk) ? count - done : sizeof(chunk);
        ssize_t got = pread(self->memory_fd, chunk, part, (off_t)done);
        if (got <= 0) {
            out->has_failed = true;
            break;
        }
        strbuf_put_bytes(out, chunk, (size_t)got);
        done += (size_t)got;
    }
    (void)lseek(self->memory_fd, 0, SEEK_SET);
    return count;
}

/* ncurses cannot query a memfd's size, and rejects a terminal whose description has none (linux,
 * dumb). So override LINES and COLUMNS here; the real size is set later. */
static SCREEN *new_screen(const char *name, FILE *file)
{
    use_env(TRUE);
    (void)setenv("LINES", "24", 1);
    (void)setenv("COLUMNS", "80", 1);
    SCREEN *screen = newterm(name, file, stdin);
    (void)unsetenv("LINES");
    (void)unsetenv("COLUMNS");
    return screen;
}

/* A host often lacks the description of its user's terminal. These are known to behave like xterm. */
static const char *substitute_for(const char *name)
{
    static const char *const families[] = {"xterm",   "alacritty", "foot", "wezterm", "kitty",
                                           "ghostty", "konsole",   "vte",  "gnome",   "rio"};

    if (strncmp(name, "screen", strlen("screen")) == 0 ||
        strncmp(name, "tmux", strlen("tmux")) == 0) {
        return "screen-256color";
    }
    for (size_t i = 0; i < ARRAY_COUNT(families); i++) {
        if (strncmp(name, families[i], strlen(families[i])) == 0) {
            return "xterm-256color";
        }
    }
    return strstr(name, "256color") != NULL ? "screen-256color" : "dumb";
}

static bool open_screen(struct term_ncurses *self, const char *name, struct err *err)
{
    self->memory_fd = system_memory_file("farshore-frame");
    self->file = self->memory_fd >= 0 ? fdopen(self->memory_fd, "w") : NULL;
    if (self->file == NULL) {
        if (self->memory_fd >= 0) {
            close(self->memory_fd);
        }
        (void)err_set(err, ST_IO, "cannot create the terminal's frame buffer in memory");
        return false;
    }
    self->screen = new_screen(name, self->file);
    if (self->screen == NULL) {
        self->screen = new_screen(substitute_for(name), self->file);
    }
    if (self->screen == NULL) {
        fclose(self->file);
        (void)err_set(err, ST_UNSUPPORTED, "terminfo has no entry for TERM=%s", name);
        return false;
    }
    if (cursor_address == NULL) {
        delscreen(self->screen);
        fclose(self->file);
        (void)err_set(err, ST_UNSUPPORTED, "this terminal (TERM=%s) cannot position the cursor",
                      name);
        return false;
    }
    return true;
}

struct term_ncurses *term_ncurses_create(const char *name, const struct theme *theme, bool is_mono,
                                         int cols, int rows, struct err *err)
{
    struct term_ncurses *self = calloc(1, sizeof(*self));

    if (self == NULL) {
        (void)err_set(err, ST_NO_MEMORY, "cannot open the terminal: out of memory");
        return NULL;
    }
    if (!open_screen(self, name, err)) {
        free(self);
        return NULL;
    }
    set_term(self->screen);
    if (!is_mono && has_colors()) {
        start_color();
        self->colors = use_default_colors() != ERR ? palette_size() : 0;
    }
    term_ncurses_set_theme(self, theme);
    (void)resize_term(rows, cols);
    (void)typeahead(-1); /* else ncurses polls standard input several times a frame */
    (void)leaveok(stdscr, TRUE);
    (void)scrollok(stdscr, FALSE);
    (void)wnoutrefresh(stdscr);
    doupdate();
    endwin();
    doupdate(); /* ncurses is in its running state from here on: no more flush per movement */
    (void)take_bytes(self, NULL);
    return self;
}

void term_ncurses_destroy(struct term_ncurses *self)
{
    if (self == NULL) {
        return;
    }
    endwin();
    (void)take_bytes(self, NULL);
    delscreen(self->screen);
    fclose(self->file);
    free(self);
}

/* A capability without its padding, which a terminal of today does not need. */
static void put_capability(const char *capability, struct strbuf *out)
{
    if (capability == NULL) {
        return;
    }
    while (*capability != '\0') {
        const char *end =
            capability[0] == '$' && capability[1] == '<' ? strchr(capability, '>') : NULL;
        if (end != NULL) {
            capability = end + 1;
        } else {
            strbuf_put_char(out, *capability++);
        }
    }
}

void term_ncurses_put_enter(const struct term_ncurses *, struct strbuf *out)
{
    put_capability(enter_ca_mode, out);
    put_capability(cursor_invisible, out);
}

void term_ncurses_put_leave(const struct term_ncurses *, struct strbuf *out)
{
    put_capability(exit_attribute_mode, out);
    put_capability(orig_pair, out);
    if (exit_ca_mode == NULL) {
        put_capability(clear_screen, out); /* no alternate screen: remove our last frame */
    }
    put_capability(cursor_normal, out);
    put_capability(exit_ca_mode, out);
}

void term_ncurses_resize(struct term_ncurses *self, int cols, int rows)
{
    set_term(self->screen);
    (void)resize_term(rows, cols);
}

/* Decode a cell; false if wcwidth() disagrees with the cell's width. */
static bool cell_chars(const struct cell *cell, wchar_t *out, size_t room)
{
    const char *text = cell->text;
    size_t left = strlen(text);
    size_t used = 0;
    uint32_t codepoint;

    while (left > 0 && used + 1 < room) {
        size_t bytes = text_decode(text, left, &codepoint);
        if (bytes == 0) {
            return false;
        }
        if (wcwidth((wchar_t)codepoint) != (used == 0 ? (int)cell->width : 0)) {
            return false;
        }
        out[used++] = (wchar_t)codepoint;
        text += bytes;
        left -= bytes;
    }
    out[used] = L'\0';
    return used > 0;
}

/* U+2500 to U+253F. */
static bool is_box_line(const struct cell *cell)
{
    return strncmp(cell->text, "\xe2\x94", 2) == 0;
}

static void put_cell(const struct term_ncurses *self, const struct cell *cell, int x, int y)
{
    attr_t attributes = self->attributes[cell->role];
    short pair = self->pairs[cell->role];
    bool is_alarm = cell->role == ROLE_WARN || cell->role == ROLE_CRIT;
    wchar_t chars[CCHARW_MAX + 1];
    cchar_t out;

    if (is_alarm && is_box_line(cell)) { /* a frame takes the colour, but stays a thin line */
        attributes &= ~(attr_t)(A_UNDERLINE | A_REVERSE);
    }
    /* The selection is one even bar; only a warning or worse keeps its colour in it. */
    if ((cell->marks & MARK_SELECTED) != 0 && is_alarm) {
        attributes ^= self->selected;
    } else if ((cell->marks & MARK_SELECTED) != 0) {
        attributes = (attributes & A_BOLD) | self->selected;
        pair = self->pairs[ROLE_SELECTED];
    }
    if (cell->text[1] == '\0' && (unsigned char)cell->text[0] < 0x80) {
        chars[0] = (wchar_t)cell->text[0];
        chars[1] = L'\0';
    } else if (!cell_chars(cell, chars, CCHARW_MAX)) {
        for (int i = 0; i < cell->width; i++) {
            (void)setcchar(&out, L"_", attributes, pair, NULL);
            (void)mvadd_wch(y, x + i, &out);
        }
        return;
    }
    (void)setcchar(&out, chars, attributes, pair, NULL);
    (void)mvadd_wch(y, x, &out);
}

size_t term_ncurses_draw(struct term_ncurses *self, const struct grid *grid,
                         const struct grid *shown, bool is_full, struct strbuf *out)
{
    int cols = grid->cols < COLS ? grid->cols : COLS;
    int rows = grid->rows < LINES ? grid->rows : LINES;
    bool has_shown = !is_full && shown->cols == grid->cols && shown->rows == grid->rows;

    set_term(self->screen);
    if (is_full) {
        (void)werase(stdscr);
        (void)clearok(curscr, TRUE);
    }
    for (int y = 0; y < rows; y++) {
        if (has_shown && grid_row_equal(grid, shown, y)) {
            continue;
        }
        for (int x = 0; x < cols; x++) {
            const struct cell *cell = grid_cell(grid, x, y);
            bool is_same =
                has_shown && memcmp(cell, grid_cell(shown, x, y), sizeof(struct cell)) == 0;
            if (!is_same && cell->width != 0) {
                put_cell(self, cell, x, y);
            }
        }
    }
    (void)wnoutrefresh(stdscr);
    doupdate();
    return take_bytes(self, out);
}
