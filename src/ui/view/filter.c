/*
 * filter.c - match a row against the text of a filter.
 *
 * How:   the text is interpreted for each row, so there is no limit on its words and nothing to
 *        cache. A wildcard never backtracks: each piece takes its first occurrence.
 * See:   tests/unit/ui/view/test_filter.c; tests/fuzz/fuzz_ui_filter.c
 */
#include "filter.h"

#include <string.h>

#define STATE_PREFIX "state:"

/* A part of the filter's text. */
struct span {
    const char *text;
    size_t length;
};

static struct span span_from(struct span span, size_t at)
{
    return (struct span){span.text + at, span.length - at};
}

/* Return what precedes the first separator, and leave what follows it in *rest. */
static struct span take_until(struct span *rest, char separator)
{
    struct span taken = {rest->text, 0};

    while (taken.length < rest->length && rest->text[taken.length] != separator) {
        taken.length++;
    }
    *rest = span_from(*rest, taken.length < rest->length ? taken.length + 1 : taken.length);
    return taken;
}

static int lower(char c)
{
    return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c;
}

/* A word has no blank, so "-" and "_" match one: "caught-up" finds CAUGHT UP. */
static bool begins_with(const char *text, struct span part)
{
    for (size_t i = 0; i < part.length; i++) {
        bool is_blank = text[i] == ' ' && (part.text[i] == '-' || part.text[i] == '_');
        if (!is_blank && lower(text[i]) != lower(part.text[i])) {
            return false;
        }
    }
    return true;
}

static bool contains(const char *text, struct span pattern)
{
    if (text == NULL) {
        return false;
    }
    while (pattern.length > 0) {
        size_t before = pattern.length;
        struct span piece = take_until(&pattern, '*');
        if (piece.length > 0 && piece.length < before && piece.text[piece.length - 1] == '.') {
            piece.length--;
        }
        while (!begins_with(text, piece)) {
            if (*text++ == '\0') {
                return false;
            }
        }
        text += piece.length;
    }
    return true;
}

static bool has_state(const struct filter_row *row, struct span start)
{
    for (const char *at = row->state; at != NULL && *at != '\0'; at++) {
        if ((at == row->state || at[-1] == ' ') && begins_with(at, start)) {
            return true;
        }
    }
    return false;
}

static bool has_name(const struct filter_row *row, struct span pattern)
{
    bool is_found = contains(row->name, pattern);

    for (size_t i = 0; i < FILTER_OTHERS && !is_found; i++) {
        is_found = contains(row->others[i], pattern);
    }
    return is_found;
}

/* ACCOUNT/NAME. A stream's name has no slash, so the last one ends the account. */
static bool has_account_and_name(const struct filter_row *row, struct span pattern)
{
    size_t name_at = pattern.length;

    while (name_at > 0 && pattern.text[name_at - 1] != '/') {
        name_at--;
    }
    return name_at > 0 && contains(row->account, (struct span){pattern.text, name_at - 1}) &&
           has_name(row, span_from(pattern, name_at));
}

/* `word` is without its "!", and is not empty. */
static bool matches_word(const struct filter_row *row, struct span word)
{
    const struct span prefix = {STATE_PREFIX, sizeof(STATE_PREFIX) - 1};
    bool is_state = word.length >= prefix.length && begins_with(word.text, prefix);
    bool has_choice = false;

    word = span_from(word, is_state ? prefix.length : 0);
    while (word.length > 0) {
        struct span choice = take_until(&word, '|');
        if (choice.length == 0) {
            continue;
        }
        has_choice = true;
        if (is_state ? has_state(row, choice)
                     : has_name(row, choice) || contains(row->account, choice) ||
                           contains(row->state, choice) || has_account_and_name(row, choice)) {
            return true;
        }
    }
    return !has_choice;
}

bool filter_matches(const char *filter, const struct filter_row *row)
{
    struct span rest = {filter, strlen(filter)};

    while (rest.length > 0) {
        struct span word = take_until(&rest, ' ');
        bool is_negated = word.length > 0 && word.text[0] == '!';
        word = span_from(word, is_negated ? 1 : 0);
        if (word.length > 0 && matches_word(row, word) == is_negated) {
            return false;
        }
    }
    return true;
}
