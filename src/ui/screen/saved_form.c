/*
 * saved_form.c - an open form in a saved state.
 *
 * Why:   what stood in the form when somebody confirmed it is the first question of each review.
 * How:   texts by a table; lines as objects of few letters, for they are written each second.
 * See:   saved.c; tests/unit/ui/widgets/test_form.c draws each form again
 */
#include "saved_form.h"

#include <stddef.h>
#include <string.h>

#include "farshore/base/text.h"

struct form_text {
    const char *name;
    size_t offset, bytes;
};

#define TEXT(member)                                                                               \
    {                                                                                              \
#member, offsetof(struct ui_form, member), sizeof(((struct ui_form *)NULL)->member)        \
    }

static const struct form_text texts[] = {
    TEXT(title), TEXT(label), TEXT(wanted), TEXT(cancel), TEXT(act), TEXT(locked),
};
#define TEXTS (sizeof(texts) / sizeof(texts[0]))

static void put_text(struct strbuf *out, const char *name, const char *text)
{
    if (text[0] != '\0') {
        strbuf_printf(out, ",\"%s\":", name);
        strbuf_put_json(out, text);
    }
}

static void put_line(const struct ui_form_line *line, struct strbuf *out)
{
    strbuf_printf(out, "{\"s\":%d,\"a\":%lld", (int)line->severity, (long long)line->age_ns);
    put_text(out, "m", line->mark);
    put_text(out, "n", line->name);
    put_text(out, "t", line->text);
    strbuf_put_char(out, '}');
}

void saved_form_put(const struct ui_form *form, const struct form_view *view, struct strbuf *out)
{
    strbuf_printf(out, "{\"left\":%lld,\"scroll\":%d,\"on_act\":%s", (long long)form->left_ns,
                  view->scroll, view->has_act_focus ? "true" : "false");
    if (form->pinned > 0 || form->follow > 0) {
        strbuf_printf(out, ",\"pinned\":%zu,\"follow\":%zu", form->pinned,
                      view->has_scrolled ? 0 : form->follow);
    }
    put_text(out, "typed", view->typed);
    for (size_t i = 0; i < TEXTS; i++) {
        put_text(out, texts[i].name, (const char *)form + texts[i].offset);
    }
    strbuf_put(out, ",\"choices\":[");
    for (size_t i = 0; i < form->choice_count; i++) {
        char text[sizeof(form->choices[0].text) + 1] = {form->choices[i].key, '\0'};
        strcat(text, form->choices[i].text);
        strbuf_put(out, i > 0 ? "," : "");
        strbuf_put_json(out, text);
    }
    strbuf_put(out, "],\"lines\":[");
    for (size_t i = 0; i < form->line_count; i++) {
        strbuf_put(out, i > 0 ? "," : "");
        put_line(&form->lines[i], out);
    }
    strbuf_put(out, "]}");
}

static void take_choices(struct json_reader *in, struct ui_form *form)
{
    for (bool is_in = json_enter_array(in); is_in && json_text_element(in);) {
        char text[sizeof(form->choices[0].text) + 1];
        (void)json_token_text(in, text, sizeof(text));
        if (form->choice_count < FORM_CHOICES && text[0] != '\0') {
            struct ui_form_choice *choice = &form->choices[form->choice_count++];
            choice->key = text[0];
            text_copy(choice->text, sizeof(choice->text), text + 1);
        }
    }
}

static void take_line(struct json_reader *in, struct ui_form *form)
{
    struct ui_form_line line = {.age_ns = -1};
    int64_t severity = SEV_INFO;

    while (json_key(in)) {
        if (json_key_is(in, "s")) {
            (void)json_read_i64(in, &severity);
        } else if (json_key_is(in, "a")) {
            (void)json_read_i64(in, &line.age_ns);
        } else if (json_key_is(in, "m")) {
            (void)json_read_text(in, line.mark, sizeof(line.mark));
        } else if (json_key_is(in, "n")) {
            (void)json_read_text(in, line.name, sizeof(line.name));
        } else if (json_key_is(in, "t")) {
            (void)json_read_text(in, line.text, sizeof(line.text));
        } else {
            (void)json_skip(in);
        }
    }
    if (form->line_count < FORM_LINES) {
        line.severity =
            severity >= SEV_OK && severity <= SEV_CRIT ? (enum severity)severity : SEV_UNKNOWN;
        form->lines[form->line_count++] = line;
    }
}

static void take_lines(struct json_reader *in, struct ui_form *form)
{
    enum json_token token;

    for (bool is_in = json_enter_array(in); is_in && json_element(in, &token);) {
        if (token == JSON_OBJECT) {
            take_line(in, form);
        } else {
            (void)json_skip_rest(in, token);
        }
    }
}

static bool take_text(struct json_reader *in, struct ui_form *form)
{
    for (size_t i = 0; i < TEXTS; i++) {
        if (json_key_is(in, texts[i].name)) {
            (void)json_read_text(in, (char *)form + texts[i].offset, texts[i].bytes);
            return true;
        }
    }
    return false;
}

bool saved_form_take(struct json_reader *in, struct ui_form *form, struct form_view *view)
{
    int64_t rows = 0;
    int64_t pinned = 0;
    int64_t follow = 0;

    memset(form, 0, sizeof(*form));
    memset(view, 0, sizeof(*view));
    form->left_ns = -1;
    if (!json_enter_object(in)) {
        return false;
    }
    while (json_key(in)) {
        if (json_key_is(in, "left")) {
            (void)json_read_i64(in, &form->left_ns);
        } else if (json_key_is(in, "scroll")) {
            (void)json_read_i64(in, &rows);
        } else if (json_key_is(in, "pinned")) {
            (void)json_read_i64(in, &pinned);
        } else if (json_key_is(in, "follow")) {
            (void)json_read_i64(in, &follow);
        } else if (json_key_is(in, "on_act")) {
            (void)json_read_bool(in, &view->has_act_focus);
        } else if (json_key_is(in, "typed")) {
            (void)json_read_text(in, view->typed, sizeof(view->typed));
        } else if (json_key_is(in, "choices")) {
            take_choices(in, form);
        } else if (json_key_is(in, "lines")) {
            take_lines(in, form);
        } else if (!take_text(in, form)) {
            (void)json_skip(in);
        }
    }
    form->pinned = pinned > 0 && pinned <= FORM_LINES ? (size_t)pinned : 0;
    form->follow = follow > 0 && follow <= FORM_LINES ? (size_t)follow : 0;
    view->scroll = rows > 0 && rows < 100000 ? (int)rows : 0;
    return !in->has_failed;
}
