/*
 * store_subject.c - subject filters and transforms, for messages that a server had yet to store.
 */
#include "store_subject.h"

#include <string.h>
#include <strings.h>

#include "farshore/base/number.h"

#define WILDCARDS_MOST 64

struct token {
    const char *text;
    size_t length;
};

struct match {
    const char *subject;
    struct token stars[WILDCARDS_MOST]; /* what each * matched */
    size_t count;
    const char *rest; /* what > matched */
};

/* *at becomes NULL after the last token. */
static struct token next_token(const char **at)
{
    struct token token = {*at, strcspn(*at, ".")};
    *at = token.text[token.length] == '.' ? token.text + token.length + 1 : NULL;
    return token;
}

static bool is_symbol(struct token token, char symbol)
{
    return token.length == 1 && token.text[0] == symbol;
}

static bool match_filter(const char *filter, const char *subject, struct match *match)
{
    *match = (struct match){.subject = subject, .rest = ""};
    while (filter != NULL && subject != NULL) {
        struct token wanted = next_token(&filter), found = next_token(&subject);
        if (is_symbol(wanted, '>')) {
            match->rest = found.text;
            return true;
        }
        if (!is_symbol(wanted, '*')) {
            if (wanted.length != found.length ||
                memcmp(wanted.text, found.text, found.length) != 0) {
                return false;
            }
        } else if (match->count < WILDCARDS_MOST) {
            match->stars[match->count++] = found;
        }
    }
    return filter == NULL && subject == NULL;
}

bool store_subject_matches(const char *filter, const char *subject)
{
    struct match match;
    return match_filter(filter, subject, &match);
}

static bool take_argument(const char **at, uint64_t *out)
{
    *at += strspn(*at, " ,(");
    size_t digits = strspn(*at, "0123456789");
    *at += digits;
    return number_parse_u64(*at - digits, digits, out);
}

static uint32_t add_fnv1a(uint32_t hash, struct token token)
{
    for (size_t i = 0; i < token.length; i++) {
        hash = (hash ^ (uint8_t)token.text[i]) * UINT32_C(16777619);
    }
    return hash;
}

static bool put_wildcard(const struct match *match, const char *arguments, struct strbuf *out)
{
    uint64_t star = 0;
    if (!take_argument(&arguments, &star) || star == 0 || star > match->count) {
        return false;
    }
    strbuf_put_bytes(out, match->stars[star - 1].text, match->stars[star - 1].length);
    return true;
}

static bool put_partition(const struct match *match, const char *arguments, struct strbuf *out)
{
    uint32_t hash = UINT32_C(2166136261);
    uint64_t partitions = 0, star = 0;
    if (!take_argument(&arguments, &partitions)) {
        return false;
    }
    while (take_argument(&arguments, &star)) {
        if (star == 0 || star > match->count) {
            return false;
        }
        hash = add_fnv1a(hash, match->stars[star - 1]);
    }
    if (star == 0) {
        hash = add_fnv1a(hash, (struct token){match->subject, strlen(match->subject)});
    }
    strbuf_put_u64(out, partitions == 0 ? 0 : hash % partitions);
    return true;
}

static bool put_token(const struct match *match, struct token token, struct strbuf *out)
{
    uint64_t star = 0;
    if (is_symbol(token, '>')) {
        strbuf_put(out, match->rest);
    } else if (token.text[0] == '$' && number_parse_u64(token.text + 1, token.length - 1, &star)) {
        return put_wildcard(match, token.text + 1, out);
    } else if (strncmp(token.text, "{{", 2) == 0) {
        const char *function = token.text + 2 + strspn(token.text + 2, " ");
        return strncasecmp(function, "wildcard", 8) == 0
                   ? put_wildcard(match, function + 8, out)
                   : strncasecmp(function, "partition", 9) == 0 &&
                         put_partition(match, function + 9, out);
    } else {
        strbuf_put_bytes(out, token.text, token.length);
    }
    return true;
}

bool store_subject_transform(const char *source, const char *dest, const char *subject,
                             struct strbuf *out)
{
    struct match match;
    if (dest[0] == '\0' || !match_filter(source[0] == '\0' ? ">" : source, subject, &match)) {
        strbuf_put(out, subject);
        return true;
    }
    while (dest != NULL) {
        if (!put_token(&match, next_token(&dest), out)) {
            return false;
        }
        strbuf_put(out, dest != NULL ? "." : "");
    }
    return true;
}
