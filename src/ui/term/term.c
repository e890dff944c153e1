/*
 * term.c - shows grids on a terminal, using ncurses through a memfd.
 *
 * Why:   ncurses flushes after each cursor movement until its first endwin(), blocks in write(2)
 *        when the terminal does not read, and handles only two signals.
 * How:   newterm() writes into a memfd. After one endwin() and refresh(), each doupdate() only
 *        collects bytes, which are sent as a synchronized update in one write on our own
 *        non-blocking descriptor. This file sets and restores the terminal's modes.
 * Rules: nothing is drawn while a frame is unsent. Cell text comes from grid.c, which escapes
 *        control bytes. Every exit path calls term_restore_now().
 * See:   docs/develop/architecture.md; tests/e2e/test_console.py
 */
#include "farshore/ui/term.h"

#include <errno.h>
#include <fcntl.h>
#include <langinfo.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <termios.h>
#include <unistd.h>
#include <wchar.h>

#include "farshore/base/array.h"
#include "farshore/base/base64.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"

#include "color.h"
#include "grid.h"
#include "term_ncurses.h"
#include "term_out.h"

#define YANK_BYTES 74994 /* of base64; more is dropped by terminals (k9s measured it) */
#define STALLED_DRAWS 5  /* deferred frames in a row that force a full repaint */
#define DRAW_RESERVE_BYTES 16384

static const char sync_begin[] = "\033[?2026h";
static const char sync_end[] = "\033[?2026l";
static const char query_sync[] = "\033[?2026$p";
static const char query_background[] = "\033]11;?\033\\";
static const char mouse_on[] = "\033[?1000h\033[?1006h"; /* buttons and wheel, in SGR form */
static const char mouse_off[] = "\033[?1000l\033[?1006l";

struct term {
    int fd; /* ours, non-blocking */
    struct term_ncurses *ncurses;
    struct term_out out;
    struct termios cooked;
    struct term_stats stats;
    struct grid shown;
    char title[128];
    unsigned deferred_in_row;
    bool is_ascii;
    bool is_modern; /* knows private modes and OSC: anything but dumb, linux, vt… */
    bool has_title;
    bool has_mouse;
    bool has_sync;
    bool is_taken;
    bool needs_full;
    bool holds_frame; /* a frame is queued, or part of it */
    bool is_tmux;
};

/* True if the terminal parses, or at least ignores, OSC and CSI ? modes with an intermediate. */
static bool is_modern_name(const char *name)
{
    static const char *const old[] = {"dumb",    "linux", "vt",     "ansi",   "cons", "sun",
                                      "unknown", "hurd",  "pcansi", "cygwin", "mach"};

    for (size_t i = 0; i < ARRAY_COUNT(old); i++) {
        if (strncmp(name, old[i], strlen(old[i])) == 0) {
            return strcmp(name, "vte") == 0 || strncmp(name, "vte-", 4) == 0;
        }
    }
    return name[0] != '\0';
}

static bool is_locale_utf8(void)
{
    return setlocale(LC_CTYPE, "") != NULL && strcmp(nl_langinfo(CODESET), "UTF-8") == 0;
}

/*
 * Reopen the terminal, so that O_NONBLOCK does not affect the shell's open file description. In a
 * root without /dev that one is shared, and is non-blocking only until term_restore_now().
 */
static int open_terminal(int fd)
{
    if (fd >= 0) {
        return system_reopen_terminal(fd, O_RDWR | O_NONBLOCK);
    }
    int own = open("/dev/tty", O_RDWR | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    return own < 0 && errno == ENOENT ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0) : own;
}

static void put_title(struct term *term, const char *title)
{
    char clean[sizeof(term->title)];

    if (!term->has_title || title == NULL) {
        return;
    }
    text_clean(clean, sizeof(clean), title, strlen(title));
    for (char *c = clean; *c != '\0'; c++) {
        if ((unsigned char)*c >= 0x7f || (unsigned char)*c < 0x20) {
            *c = '.'; /* titles stay ASCII: some terminals read them as Latin-1 */
        }
    }
    if (strcmp(clean, term->title) != 0) {
        text_copy(term->title, sizeof(term->title), clean);
        strbuf_put(&term->out.bytes, "\033]2;");
        strbuf_put(&term->out.bytes, clean);
        strbuf_put(&term->out.bytes, "\033\\");
    }
}

/* Enter raw mode and set the other modes. The restore sequence is armed first. */
static void enter_raw_mode(struct term *term)
{
    struct termios raw = term->cooked;

    TEXT_BUF(restore);
    if (term->is_modern) {
        strbuf_put(&restore, "\033\\"); /* terminates a string cut off by a crash */
        strbuf_put(&restore, sync_end);
        strbuf_put(&restore, "\033[?2004l");
    }
    if (term->has_mouse) {
        strbuf_put(&restore, mouse_off);
    }
    if (term->has_title) {
        strbuf_put(&restore, "\033[23;0t");
    }
    term_ncurses_put_leave(term->ncurses, &restore);
    term_restore_arm(term->fd, &term->cooked, restore.text, restore.length);

    raw.c_iflag &= ~(tcflag_t)(IXON | IXOFF | ICRNL | INLCR | IGNCR | ISTRIP | BRKINT | PARMRK);
    raw.c_lflag &= ~(tcflag_t)(ICANON | ECHO | ECHONL | IEXTEN | ISIG);
    raw.c_oflag &= ~(tcflag_t)OPOST;
    raw.c_cflag = (raw.c_cflag & ~(tcflag_t)(CSIZE | PARENB)) | CS8;
    raw.c_cc[VMIN] = 1;
    raw.c_cc[VTIME] = 0;
    (void)tcsetattr(term->fd, TCSANOW, &raw);

    if (term->has_title) {
        strbuf_put(&term->out.bytes, "\033[22;0t");
    }
    term_ncurses_put_enter(term->ncurses, &term->out.bytes);
    if (term->is_modern) {
        strbuf_put(&term->out.bytes, "\033[?2004h");
        strbuf_put(&term->out.bytes, query_sync);
        strbuf_put(&term->out.bytes, query_background);
    }
    if (term->has_mouse) {
        strbuf_put(&term->out.bytes, mouse_on);
    }
    term->title[0] = '\0';
    term->is_taken = true;
    term->needs_full = true;
}

static void restore_terminal(struct term *term)
{
    if (term->is_taken) {
        term->is_taken = false;
        term_out_drop(&term->out);
        term_restore_now();
    }
}

static enum fs_status term_open(struct term *term, const struct term_options *options,
                                struct err *err)
{
    const char *name = options->name != NULL ? options->name : getenv("TERM");
    const char *no_color = getenv("NO_COLOR");
    bool is_mono = options->is_mono || (no_color != NULL && no_color[0] != '\0');
    int cols = 80;
    int rows = 24;

    name = name == NULL || name[0] == '\0' ? "dumb" : name;
    term->fd = open_terminal(options->fd);
    if (term->fd < 0 || tcgetattr(term->fd, &term->cooked) != 0) {
        return err_set_errno(err, ST_IO, errno, "no terminal");
    }
    term_out_init(&term->out, term->fd);
    grid_init(&term->shown, alloc_heap());
    term->is_modern = is_modern_name(name);
    term->is_ascii = !is_locale_utf8() || options->is_ascii;
    term->has_title = options->has_title && term->is_modern;
    term->has_mouse = options->has_mouse && term->is_modern;
    term->is_tmux = getenv("TMUX") != NULL || strncmp(name, "tmux", 4) == 0;
    (void)term_size(term, &cols, &rows);
    term->ncurses = term_ncurses_create(name, options->theme, is_mono, cols, rows, err);
    if (term->ncurses == NULL) {
        if (err == NULL || err->status == ST_OK) {
            return ST_IO;
        }
        return err->status;
    }
    (void)term_ncurses_set_background(term->ncurses,
                                      color_background_of_variable(getenv("COLORFGBG")));
    enter_raw_mode(term);
    return ST_OK;
}

DEFINE_AUTO(term_destroy, struct term *)

enum fs_status term_create(const struct term_options *options, struct term **out, struct err *err)
{
    AUTO(term_destroy_at) struct term *term = calloc(1, sizeof(*term));
    enum fs_status status;

    *out = NULL;
    if (term == NULL) {
        return err_set(err, ST_NO_MEMORY, "cannot open the terminal: out of memory");
    }
    term->fd = -1;
    status = term_open(term, options, err);
    TRY(status);
    *out = TAKE(term);
    return ST_OK;
}

void term_destroy(struct term *term)
{
    if (term == NULL) {
        return;
    }
    restore_terminal(term);
    term_ncurses_destroy(term->ncurses);
    if (term->fd >= 0) {
        if (term->shown.alloc != NULL) {
            grid_destroy(&term->shown);
            term_out_destroy(&term->out);
        }
        close(term->fd);
    }
    free(term);
}

int term_fd(const struct term *term)
{
    return term->fd;
}

bool term_is_ascii(const struct term *term)
{
    return term->is_ascii;
}

bool term_size(const struct term *term, int *cols, int *rows)
{
    struct winsize size;

    if (ioctl(term->fd, TIOCGWINSZ, &size) != 0 || size.ws_col == 0 || size.ws_row == 0) {
        return false;
    }
    *cols = size.ws_col;
    *rows = size.ws_row;
    return true;
}

void term_resize(struct term *term, int cols, int rows)
{
    term_ncurses_resize(term->ncurses, cols < 1 ? 1 : cols, rows < 1 ? 1 : rows);
    term->needs_full = true;
}

bool term_is_ready(const struct term *term)
{
    return term->is_taken && !term->out.is_dead && term_out_is_empty(&term->out);
}

bool term_draw(struct term *term, const struct grid *grid, const char *title)
{
    size_t before;
    size_t drawn;

    if (!term->is_taken || term->out.is_dead) {
        return false;
    }
    /*
     * Bytes queued by enter_raw_mode() go out with the first frame. Finish any partial write first.
     */
    if ((term->holds_frame || term->out.sent != 0) && term_out_flush(&term->out) != ST_OK) {
        term->stats.deferred++;
        term->deferred_in_row++;
        return false;
    }
    if (term->deferred_in_row >= STALLED_DRAWS) {
        term->needs_full = true;
    }
    term->deferred_in_row = 0;
    put_title(term, title);
    before = term->out.bytes.length;
    (void)strbuf_reserve(&term->out.bytes, DRAW_RESERVE_BYTES);
    if (term->has_sync) {
        strbuf_put(&term->out.bytes, sync_begin);
    }
    drawn =
        term_ncurses_draw(term->ncurses, grid, &term->shown, term->needs_full, &term->out.bytes);
    if (term->has_sync && drawn != 0) {
        strbuf_put(&term->out.bytes, sync_end);
    } else if (term->has_sync) {
        term->out.bytes.length = before;
        term->out.bytes.text[before] = '\0';
    }
    term->stats.full_frames += term->needs_full ? 1 : 0;
    term->needs_full = term->out.bytes.has_failed || !grid_copy(&term->shown, grid);
    term->stats.frames++;
    term->stats.last_frame_bytes = term->out.bytes.length;
    term->holds_frame = term_out_flush(&term->out) == ST_AGAIN;
    return true;
}

void term_invalidate(struct term *term)
{
    term->needs_full = true;
}

void term_set_theme(struct term *term, const struct theme *theme)
{
    term_ncurses_set_theme(term->ncurses, theme);
    term->needs_full = true;
}

bool term_wants_write(const struct term *term)
{
    return !term_out_is_empty(&term->out);
}

enum fs_status term_flush(struct term *term)
{
    enum fs_status status = term_out_flush(&term->out);

    term->holds_frame = term->holds_frame && status == ST_AGAIN;
    return status;
}

long term_read(struct term *term, char *out, size_t out_bytes)
{
    ssize_t got = read(term->fd, out, out_bytes);

    if (got > 0) {
        return (long)got;
    }
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
        return 0;
    }
    return -1;
}

void term_mode_answered(struct term *term, int mode, int setting)
{
    if (mode == 2026) {
        term->has_sync = setting == 1 || setting == 2;
    }
}

bool term_background_answered(struct term *term, enum theme_background background)
{
    bool has_changed = term_ncurses_set_background(term->ncurses, background);

    term->needs_full = term->needs_full || has_changed;
    return has_changed;
}

void term_ring(struct term *term)
{
    if (term->is_taken) {
        strbuf_put_char(&term->out.bytes, '\a');
        (void)term_out_flush(&term->out);
    }
}

void term_suspend(struct term *term)
{
    restore_terminal(term);
}

void term_resume(struct term *term)
{
    if (!term->is_taken) {
        (void)tcgetattr(term->fd, &term->cooked);
        enter_raw_mode(term);
    }
}

struct term_stats term_stats(const struct term *term)
{
    struct term_stats stats = term->stats;

    stats.writes = term->out.writes;
    stats.bytes = term->out.total_bytes;
    return stats;
}

void term_restore_from_signal(void)
{
    term_restore_now();
}

enum fs_status term_yank(struct term *term, const char *text, struct err *err)
{
    size_t count = strlen(text);

    if (!term->is_modern) {
        return err_set(err, ST_UNSUPPORTED, "cannot copy: this terminal does not support OSC 52");
    }
    if ((count + 2) / 3 * 4 > YANK_BYTES) {
        return err_set(err, ST_FULL,
                       "cannot copy: the text is too long for the terminal's clipboard");
    }
    strbuf_put(&term->out.bytes, "\033]52;c;");
    base64_put(&term->out.bytes, text, count, BASE64_STANDARD);
    strbuf_put(&term->out.bytes, "\033\\");
    if (term->is_tmux) {
        strbuf_put(&term->out.bytes, "\033Ptmux;\033\033]52;c;");
        base64_put(&term->out.bytes, text, count, BASE64_STANDARD);
        strbuf_put(&term->out.bytes, "\033\033\\\033\\");
    }
    (void)term_out_flush(&term->out);
    return ST_OK;
}
