/*
 * name_fit.c - shorten a name so that it still differs from the names beside it.
 *
 * How:   a fork is the first character in which the name differs from another. Starting from nothing,
 *        characters are kept in the order of their importance until the width is used up.
 * See:   tests/unit/core/util/test_name_fit.c
 */
#include "farshore/core/util/name_fit.h"

#include <stdint.h>
#include <string.h>

#include "farshore/base/text.h"

#define CHARS_MOST 384

struct fit {
    char name[CHARS_MOST];
    int count;                       /* of characters */
    uint16_t offset[CHARS_MOST + 1]; /* of each character's first byte, and of the end */
    bool is_fork[CHARS_MOST], is_kept[CHARS_MOST];
    int spare; /* characters of the width that are not used yet */
};

static bool is_continuation(char byte)
{
    return ((unsigned char)byte & 0xc0) == 0x80;
}

static void split_characters(struct fit *fit, const char *name)
{
    uint16_t at = 0;

    text_copy(fit->name, sizeof(fit->name), name);
    for (; fit->name[at] != '\0'; at++) {
        if (at == 0 || !is_continuation(fit->name[at])) {
            fit->offset[fit->count++] = at;
        }
    }
    fit->offset[fit->count] = at;
}

static bool is_separator(const struct fit *fit, int at)
{
    return strchr("-_./: ", fit->name[fit->offset[at]]) != NULL;
}

/* A word includes the separator that follows it. */
static int word_start(const struct fit *fit, int at)
{
    while (at > 0 && !is_separator(fit, at - 1)) {
        at--;
    }
    return at;
}

static int word_end(const struct fit *fit, int at)
{
    while (at + 1 < fit->count && !is_separator(fit, at)) {
        at++;
    }
    return at + 1;
}

static void find_forks(struct fit *fit, const struct name_set *others)
{
    bool differs_at[CHARS_MOST] = {false};
    int last = fit->count - 1;

    for (size_t i = 0; others != NULL && i < others->count; i++) {
        const char *other = name_set_at(others, i);
        size_t same = 0;
        while (other != NULL && fit->name[same] != '\0' && fit->name[same] == other[same]) {
            same++;
        }
        if (other != NULL && fit->name[same] != other[same]) {
            differs_at[same] = true;
        }
    }
    for (int i = 0; i <= last; i++) {
        for (int byte = fit->offset[i]; byte < fit->offset[i + 1]; byte++) {
            /* "ORDERS-EU" differs from "ORDERS" in the word after the separator. */
            int fork = i < last && is_separator(fit, i) ? i + 1 : i;
            fit->is_fork[fork] |= differs_at[byte];
        }
    }
    fit->is_fork[last] |= differs_at[fit->offset[fit->count]];
}

static bool is_left_out(const struct fit *fit, int at)
{
    return at >= 0 && at < fit->count && !fit->is_kept[at];
}

/* Keep all characters of [from, to), or none if they do not fit. */
static bool keep(struct fit *fit, int from, int to)
{
    int cost = 0;

    for (int i = from; i <= to; i++) {
        bool had_mark = is_left_out(fit, i) && !is_left_out(fit, i - 1);
        bool has_mark = i == to && is_left_out(fit, i);
        cost += (i < to && is_left_out(fit, i)) + has_mark - had_mark;
    }
    if (cost > fit->spare) {
        return false;
    }
    fit->spare -= cost;
    memset(fit->is_kept + from, true, (size_t)(to - from));
    return true;
}

/* Keep the characters this far from each fork, and from the start of its word. False if none was kept. */
static bool grow_forked_words(struct fit *fit, int reach)
{
    bool has_grown = false;

    for (int fork = fit->count - 1; fork >= 0; fork--) {
        if (!fit->is_fork[fork]) {
            continue;
        }
        int start = word_start(fit, fork), end = word_end(fit, fork);
        const int next[] = {fork + reach, fork - reach, start + reach - 1};
        for (size_t i = 0; i < 3; i++) {
            if (next[i] >= start && next[i] < end && keep(fit, next[i], next[i] + 1)) {
                has_grown = true;
            }
        }
    }
    return has_grown;
}

/* The last word joins in late. It is often a version or a number, whose siblings are in another list. */
static void keep_forked_words(struct fit *fit)
{
    (void)grow_forked_words(fit, 0);
    (void)grow_forked_words(fit, 1);
    fit->is_fork[fit->count - 1] = true;
    for (int reach = 0; grow_forked_words(fit, reach); reach++) {
    }
}

static void keep_other_words(struct fit *fit)
{
    int end = fit->count;

    (void)keep(fit, 0, word_end(fit, 0));
    while (end > 0 && keep(fit, word_start(fit, end - 1), end)) {
        end = word_start(fit, end - 1);
    }
    for (int i = 0; i < fit->count; i++) {
        (void)keep(fit, i, i + 1);
    }
}

static void write_kept(const struct fit *fit, const char *more, char out[NAME_FIT_BYTES])
{
    size_t used = 0;

    for (int i = 0; i < fit->count; i++) {
        const char *part = fit->is_kept[i] ? fit->name + fit->offset[i] : more;
        size_t bytes = fit->is_kept[i]           ? (size_t)(fit->offset[i + 1] - fit->offset[i])
                       : is_left_out(fit, i - 1) ? 0
                                                 : strlen(more);
        if (used + bytes >= NAME_FIT_BYTES) {
            break;
        }
        memcpy(out + used, part, bytes);
        used += bytes;
    }
    out[used] = '\0';
}

const char *name_fit(const char *name, const struct name_set *others, int chars, const char *more,
                     char out[NAME_FIT_BYTES])
{
    struct fit fit = {.spare = chars - 1}; /* at first, one mark replaces the whole name */

    split_characters(&fit, name);
    if (chars <= 0 || fit.count <= chars) {
        text_copy(out, NAME_FIT_BYTES, chars <= 0 ? "" : fit.name);
        return out;
    }
    find_forks(&fit, others);
    keep_forked_words(&fit);
    keep_other_words(&fit);
    write_kept(&fit, more, out);
    return out;
}
