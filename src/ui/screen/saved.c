/*
 * saved.c - what a screen is drawn from beside its model, as one JSON object and back.
 *
 * Why:   a recording that shall show what stood on the screen needs what the operator chose to see.
 * How:   one line a member in a table; false, 0 and "" are left out. Glyphs, keys and commands are
 *        too many to write: a hash of them tells whether those at hand are the same.
 * Rules: a member of struct ui that a drawing reads has a line here; test_saved.c compares frames.
 * See:   include/farshore/ui/saved.h
 */
#include "farshore/ui/saved.h"

#include <stddef.h>
#include <string.h>

#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/json.h"

#include "saved_form.h"
#include "ui_impl.h"

#define SIDE_MOST 2000 /* of a screen, and cells of it: a file may claim anything */
#define CELLS_MOST 400000

static const char *const page_words[] = {
    [PAGE_MAIN] = "main", [PAGE_EVIDENCE] = "evidence", [PAGE_LINKS] = "links", [PAGE_DNS] = "dns",
    [PAGE_LOG] = "log",   [PAGE_CHECK] = "check",       [PAGE_HELP] = "help",
};
static const char *const panel_words[] = {
    [PANEL_REGIONS] = "regions", [PANEL_EVIDENCE] = "evidence",   [PANEL_LINKS] = "links",
    [PANEL_DNS] = "dns",         [PANEL_FIRST_FOCUS] = "mirrors", [PANEL_EVENTS] = "events",
};
static const char *const sort_words[] = {
    [SORT_TROUBLE] = "trouble",
    [SORT_LOSS] = "loss",
    [SORT_LAG] = "lag",
    [SORT_NAME] = "name",
};
static const char *const prompt_words[] = {
    [PROMPT_NONE] = "none",   [PROMPT_COMMAND] = "command",   [PROMPT_FILTER] = "filter",
    [PROMPT_GO_TO] = "go-to", [PROMPT_DIFFER] = "difference", [PROMPT_FIND] = "find",
    [PROMPT_MARK] = "mark",
};

/* A new page, panel, order or prompt needs its word here. */
#define WORDS(list, most)                                                                          \
    _Static_assert(sizeof(list) / sizeof((list)[0]) == (most), "a word is missing");               \
    static const struct name_table names_##list = {(list), (most)}
WORDS(page_words, UI_PAGES);
WORDS(panel_words, UI_PANELS);
WORDS(sort_words, UI_SORTS);
WORDS(prompt_words, UI_PROMPTS);

enum saved_kind {
    SAVED_FLAG,
    SAVED_NUMBER, /* int */
    SAVED_TEXT,   /* char[bytes] */
    SAVED_WORD,   /* an enumeration */
};

struct saved_field {
    const char *name;
    enum saved_kind kind;
    size_t offset; /* in struct ui */
    size_t bytes;
    const struct name_table *words;
};

#define BYTES(member) sizeof(((struct ui *)NULL)->member)
#define FIELD(name, kind, member, words)                                                           \
    {                                                                                              \
        name, kind, offsetof(struct ui, member), BYTES(member), words                              \
    }

static const struct saved_field fields[] = {
    FIELD("cols", SAVED_NUMBER, cols, NULL),
    FIELD("rows", SAVED_NUMBER, rows, NULL),
    FIELD("ascii", SAVED_FLAG, grid.is_ascii, NULL),
    FIELD("wall", SAVED_FLAG, is_wall, NULL),
    FIELD("mode", SAVED_TEXT, mode, NULL),
    FIELD("on_call", SAVED_TEXT, on_call, NULL),
    FIELD("writable", SAVED_FLAG, top.is_writable, NULL),
    FIELD("page", SAVED_WORD, state.page, &names_page_words),
    FIELD("focus", SAVED_WORD, state.focus, &names_panel_words),
    FIELD("zoomed", SAVED_FLAG, state.is_zoomed, NULL),
    FIELD("unfolded", SAVED_FLAG, state.is_unfolded, NULL),
    FIELD("sort", SAVED_WORD, state.sort, &names_sort_words),
    FIELD("filter", SAVED_TEXT, state.filter, NULL),
    FIELD("detail", SAVED_FLAG, state.has_detail, NULL),
    FIELD("scroll", SAVED_NUMBER, state.scroll, NULL),
    FIELD("prompt", SAVED_WORD, state.prompt.kind, &names_prompt_words),
    FIELD("typed", SAVED_TEXT, state.prompt.text, NULL),
    FIELD("severity", SAVED_WORD, state.flash_severity, &names_severity),
    FIELD("flash", SAVED_TEXT, state.flash, NULL),
};
#define FIELDS (sizeof(fields) / sizeof(fields[0]))

/* ---- what is only named ---- */

static uint64_t hash_given(const struct ui *ui)
{
    uint64_t hash = HASH_SEED;

    for (size_t i = 0; i < GLYPHS; i++) {
        hash = hash_text(hash_text(hash, ui->theme.glyphs[i][0]), ui->theme.glyphs[i][1]);
    }
    for (size_t i = 0; i < ui->keymap.count; i++) {
        const struct key_binding *binding = &ui->keymap.bindings[i];
        hash = hash_u64(hash_u64(hash, binding->table), binding->action);
        hash = hash_text(hash, binding->key);
    }
    for (size_t i = 0; i < ui->command_count; i++) {
        hash = hash_text(hash_text(hash, ui->commands[i].name), ui->commands[i].help);
    }
    return hash_finish(hash);
}

const char *ui_saved_theme(const struct ui *ui)
{
    return ui->origin.theme;
}

const char *ui_saved_keymap(const struct ui *ui)
{
    return ui->origin.keymap;
}

const char *ui_saved_gap(const struct ui *ui)
{
    return ui->origin.is_replay           ? "a look back in time"
           : ui->state.page == PAGE_CHECK ? "the page of :check"
           : ui->origin.given != hash_given(ui)
               ? "its glyphs, keys or commands are others than those at hand"
               : NULL;
}

/* ---- writing ---- */

static void put_key(struct strbuf *out, const char *name)
{
    strbuf_put(out, out->text[out->length - 1] == '{' ? "\"" : ",\"");
    strbuf_put(out, name);
    strbuf_put(out, "\":");
}

static void put_text(struct strbuf *out, const char *name, const char *text)
{
    if (text[0] != '\0') {
        put_key(out, name);
        strbuf_put_json(out, text);
    }
}

static void put_field(struct strbuf *out, const struct saved_field *field, const char *at)
{
    bool flag = false;
    int number = 0;
    unsigned word = 0;

    switch (field->kind) {
    case SAVED_FLAG:
        memcpy(&flag, at, sizeof(flag));
        if (flag) {
            put_key(out, field->name);
            strbuf_put(out, "true");
        }
        return;
    case SAVED_NUMBER:
        memcpy(&number, at, sizeof(number));
        if (number != 0) {
            put_key(out, field->name);
            strbuf_put_i64(out, number);
        }
        return;
    case SAVED_TEXT:
        put_text(out, field->name, at);
        return;
    case SAVED_WORD:
        memcpy(&word, at, sizeof(word));
        put_text(out, field->name, name_of(field->words, word));
        return;
    }
}

/* {"mirrors":["APP","EVENTS_MIRROR"]}: by what it is, as the state has it. */
static void put_selected(struct strbuf *out, const struct ui_state *state)
{
    put_key(out, "selected");
    strbuf_put_char(out, '{');
    for (unsigned i = 0; i < UI_PANELS; i++) {
        if (state->selected[i].is_set) {
            put_key(out, panel_words[i]);
            strbuf_put_char(out, '[');
            strbuf_put_json(out, state->selected[i].group);
            strbuf_put_char(out, ',');
            strbuf_put_json(out, state->selected[i].name);
            strbuf_put_char(out, ']');
        }
    }
    strbuf_put_char(out, '}');
}

void ui_save(const struct ui *ui, struct strbuf *out)
{
    strbuf_put_char(out, '{');
    for (size_t i = 0; i < FIELDS; i++) {
        put_field(out, &fields[i], (const char *)ui + fields[i].offset);
    }
    if (ui->state.prompt.kind != PROMPT_NONE) {
        put_key(out, "cursor");
        strbuf_put_u64(out, ui->state.prompt.cursor);
    }
    put_selected(out, &ui->state);
    put_key(out, "commands");
    strbuf_put_u64(out, ui->command_count);
    put_text(out, "theme", ui->theme.name);
    put_text(out, "keymap", ui->keymap.name);
    put_key(out, "given");
    strbuf_put_u64(out, hash_given(ui));
    if (ui->is_replay) {
        put_key(out, "past");
        strbuf_put(out, "true");
    }
    if (ui->has_form) {
        put_key(out, "form");
        saved_form_put(&ui->form, &ui->form_view, out);
    }
    strbuf_put_char(out, '}');
}

/* ---- reading ---- */

static bool take_field(struct json_reader *in, const struct saved_field *field, char *at)
{
    char word[32];
    int64_t number = 0;
    unsigned value = 0;
    bool flag = false;

    switch (field->kind) {
    case SAVED_FLAG:
        if (!json_read_bool(in, &flag)) {
            return false;
        }
        memcpy(at, &flag, sizeof(flag));
        return true;
    case SAVED_NUMBER:
        if (!json_read_i64(in, &number) || number < 0 || number > INT32_MAX / 2) {
            return false;
        }
        memcpy(at, &(int){(int)number}, sizeof(int));
        return true;
    case SAVED_TEXT:
        return json_read_text(in, at, field->bytes);
    case SAVED_WORD:
        if (!json_read_text(in, word, sizeof(word)) || !name_value(field->words, word, &value)) {
            return false;
        }
        memcpy(at, &value, sizeof(value));
        return true;
    }
    return false;
}

static bool take_identity(struct json_reader *in, struct ui_identity *out)
{
    bool is_good = json_enter_array(in) && json_text_element(in);

    if (is_good) {
        (void)json_token_text(in, out->group, sizeof(out->group));
        is_good = json_text_element(in);
    }
    if (is_good) {
        (void)json_token_text(in, out->name, sizeof(out->name));
        out->is_set = true;
        is_good = !json_text_element(in);
    }
    return is_good;
}

static bool take_selected(struct json_reader *in, struct ui_state *state)
{
    bool is_good = json_enter_object(in);

    while (is_good && json_key(in)) {
        unsigned panel = 0;
        while (panel < UI_PANELS && !json_key_is(in, panel_words[panel])) {
            panel++;
        }
        is_good = panel < UI_PANELS ? take_identity(in, &state->selected[panel]) : json_skip(in);
    }
    return is_good;
}

/* A member that is no plain field; what is unknown a newer program wrote. */
static bool take_other(struct ui *ui, struct json_reader *in)
{
    struct ui_origin *origin = &ui->origin;
    uint64_t cursor = 0;
    uint64_t commands = 0;

    if (json_key_is(in, "selected")) {
        return take_selected(in, &ui->state);
    }
    if (json_key_is(in, "form")) {
        ui->has_form = saved_form_take(in, &ui->form, &ui->form_view);
        return ui->has_form;
    }
    if (json_key_is(in, "cursor")) {
        bool is_good = json_read_u64(in, &cursor) && cursor < sizeof(ui->state.prompt.text);
        ui->state.prompt.cursor = is_good ? (size_t)cursor : 0;
        return is_good;
    }
    if (json_key_is(in, "commands")) {
        bool is_good = json_read_u64(in, &commands);
        ui->command_count = commands < ui->command_most ? (size_t)commands : ui->command_most;
        return is_good;
    }
    return json_key_is(in, "theme")    ? json_read_text(in, origin->theme, sizeof(origin->theme))
           : json_key_is(in, "keymap") ? json_read_text(in, origin->keymap, sizeof(origin->keymap))
           : json_key_is(in, "given")  ? json_read_u64(in, &origin->given)
           : json_key_is(in, "past")   ? json_read_bool(in, &origin->is_replay)
                                       : json_skip(in);
}

static bool take_member(struct ui *ui, struct json_reader *in)
{
    for (size_t i = 0; i < FIELDS; i++) {
        if (json_key_is(in, fields[i].name)) {
            return take_field(in, &fields[i], (char *)ui + fields[i].offset);
        }
    }
    return take_other(ui, in);
}

/* The cursor stands between two characters of what was typed. */
static void settle_prompt(struct ui_prompt *prompt)
{
    prompt->count = strlen(prompt->text);
    if (prompt->cursor > prompt->count) {
        prompt->cursor = prompt->count;
    }
    while (prompt->cursor > 0 && ((unsigned char)prompt->text[prompt->cursor] & 0xc0) == 0x80) {
        prompt->cursor--;
    }
}

static void forget_all(struct ui *ui)
{
    memset(&ui->state, 0, sizeof(ui->state));
    ui->state.focus = PANEL_MIRRORS;
    ui->grid.is_ascii = ui->is_wall = ui->top.is_writable = ui->has_form = false;
    ui->mode[0] = ui->on_call[0] = '\0';
    ui->top.mode = ui->mode;
    ui->top.on_call = ui->on_call;
    ui->origin = (struct ui_origin){.theme = "default", .keymap = "default"};
}

enum fs_status ui_load(struct ui *ui, const char *state, struct err *err)
{
    struct json_reader in;
    bool is_good = true;

    forget_all(ui);
    json_begin(&in, state != NULL ? state : "{}", state != NULL ? strlen(state) : 2);
    is_good = json_next(&in) == JSON_OBJECT;
    while (is_good && json_key(&in)) {
        is_good = take_member(ui, &in);
    }
    settle_prompt(&ui->state.prompt);
    bool is_size = ui->cols >= 1 && ui->rows >= 1 && ui->cols <= SIDE_MOST &&
                   ui->rows <= SIDE_MOST && ui->cols * ui->rows <= CELLS_MOST;
    int cols = is_size ? ui->cols : 80;
    int rows = is_size ? ui->rows : 24;
    ui_resize(ui, cols, rows);
    if (ui->cols != cols || ui->rows != rows) {
        return err_set(err, ST_NO_MEMORY, "no memory for a screen of %dx%d", cols, rows);
    }
    return is_good && !in.has_failed && is_size
               ? ST_OK
               : err_set(err, ST_INVALID, "what was on the screen cannot be read");
}
