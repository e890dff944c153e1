/*
 * config_steps_mask.c - hide what may be a secret in the literal texts of a custom step.
 *
 * Rules: an operator confirms a step by these texts, so names, placeholders and the rest of a path stay.
 *        The result is stored in journals and compared on a resume: a change of these rules must keep
 *        config_find_step() working for older journals.
 * See:   docs/tasks/custom-steps.md "Secrets and output"; tests/unit/config/test_config_steps.c
 */
#include "config_steps_mask.h"

#include <string.h>
#include <strings.h>

#include "config_mask.h"
#include "farshore/base/array.h"
#include "farshore/core/plan/custom_placeholders.h"

#define UPPER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS "0123456789"
#define NAME_BYTES UPPER DIGITS "abcdefghijklmnopqrstuvwxyz_"
#define VALUE_ENDS " \t\"'&,;\\"
#define UNGUESSABLE_LEAST 16 /* a shorter credential could be found from a digest by trial */
#define MASKED_LEAST 4       /* "1" or "yes" would mask unrelated output */
#define HOOK_KEY_LEAST 6
#define MIXED_KEY_LEAST 20

struct masker {
    struct strbuf *out;
    struct step_hidden *hidden;
};

void step_hidden_init(struct step_hidden *hidden)
{
    hidden->has_credential = false;
    strbuf_init(&hidden->compared, alloc_wiped());
    strbuf_init(&hidden->secrets, alloc_wiped());
}

void step_hidden_destroy(struct step_hidden *hidden)
{
    strbuf_destroy(&hidden->compared);
    strbuf_destroy(&hidden->secrets);
}

/* As strcspn(), within `length` bytes. */
static size_t span_until(const char *text, size_t length, const char *set)
{
    size_t span = strcspn(text, set);
    return span < length ? span : length;
}

static bool has_any(const char *text, size_t length, const char *set)
{
    return span_until(text, length, set) < length;
}

/* Also names that are often harmless, such as "key". */
static bool may_name_secret(const char *name, size_t length)
{
    static const char *const words[] = {"auth", "code", "credential", "credentials", "jwt",
                                        "key",  "pass", "passphrase", "passwd",      "pin",
                                        "pwd",  "sig",  "signature"};
    for (size_t i = 0; i < ARRAY_COUNT(words); i++) {
        size_t count = strlen(words[i]);
        if (length >= count && strncasecmp(name + length - count, words[i], count) == 0) {
            return true;
        }
    }
    return config_mask_is_secret_name(name, length);
}

static bool is_token(const char *text, size_t length)
{
    return config_mask_has_token(text, text + length) ||
           (length >= MIXED_KEY_LEAST && has_any(text, length, UPPER) &&
            has_any(text, length, DIGITS) && !has_any(text, length, " /${"));
}

/* The length of the placeholder or ${NAME} that the text begins with; 0 if there is none. */
static size_t reference_length(const char *text)
{
    bool is_variable = strncmp(text, "${", 2) == 0 && text[2 + strspn(text + 2, NAME_BYTES)] == '}';
    return is_variable || placeholder_at(text) != PLACEHOLDERS ? strcspn(text, "}") + 1 : 0;
}

static void hide_literal(struct masker *masker, const char *text, size_t length, bool is_credential)
{
    struct step_hidden *hidden = masker->hidden;
    if (!has_any(text, length, NAME_BYTES)) {
        strbuf_put_bytes(masker->out, text, length);
        return;
    }
    strbuf_put(masker->out, CONFIG_MASK);
    if (hidden == NULL) {
        return;
    }
    hidden->has_credential = hidden->has_credential || is_credential || is_token(text, length);
    strbuf_put_bytes(&hidden->compared, text,
                     is_credential && length < UNGUESSABLE_LEAST ? 0 : length);
    strbuf_put_bytes(&hidden->compared, "", 1);
    if (is_credential || length >= MASKED_LEAST) {
        strbuf_put_bytes(&hidden->secrets, text, length);
        strbuf_put_bytes(&hidden->secrets, "", 1);
    }
}

static void hide(struct masker *masker, const char *text, size_t length, bool is_credential)
{
    if (length > 1 && text[0] == '$' &&
        (text[1] == '(' || strspn(text + 1, UPPER DIGITS "_") >= length - 1)) {
        strbuf_put_bytes(masker->out, text, length); /* a shell fills it in */
        return;
    }
    size_t literal = 0;
    for (size_t at = 0; at < length;) {
        size_t kept = reference_length(text + at);
        if (kept == 0 || kept > length - at) {
            at++;
            continue;
        }
        hide_literal(masker, text + literal, at - literal, is_credential);
        strbuf_put_bytes(masker->out, text + at, kept);
        literal = at += kept;
    }
    hide_literal(masker, text + literal, length - literal, is_credential);
}

/* ---- URLs ---- */

static bool names_hook(const char *text, size_t length)
{
    return memmem(text, length, "hook", 4) != NULL;
}

/* The path of a webhook may have keys that are too short to be recognised elsewhere. */
static void put_path(struct masker *masker, const char *path, size_t length, bool is_hook)
{
    for (size_t at = 0; at < length;) {
        const char *segment = path + at + 1;
        size_t count = span_until(segment, length - at - 1, "/");
        strbuf_put_char(masker->out, '/');
        if (is_token(segment, count) || has_any(segment, count, "=") ||
            (is_hook && count >= HOOK_KEY_LEAST && has_any(segment, count, UPPER DIGITS))) {
            hide(masker, segment, count, false);
        } else {
            strbuf_put_bytes(masker->out, segment, count);
        }
        is_hook = is_hook || names_hook(segment, count) || may_name_secret(segment, count);
        at += count + 1;
    }
}

/* A query and a fragment, each with its first character. */
static void put_parameters(struct masker *masker, const char *text, size_t length)
{
    for (size_t at = 0; at < length;) {
        const char *pair = text + at + 1;
        size_t count = span_until(pair, length - at - 1, "&#");
        size_t name = span_until(pair, count, "=");
        size_t kept = name < count && !is_token(pair, name) ? name + 1 : 0;
        strbuf_put_bytes(masker->out, text + at, kept + 1);
        hide(masker, pair + kept, count - kept, kept > 0 && may_name_secret(pair, name));
        at += count + 1;
    }
}

/* Append a URL from its host on, and return that length. */
static size_t put_url(struct masker *masker, const char *url)
{
    size_t length = strcspn(url, " \t\"'\\");
    size_t path = span_until(url, length, "/?#"), query = span_until(url, length, "?#");
    const char *login_end = memrchr(url, '@', path);
    size_t host = login_end != NULL ? (size_t)(login_end - url) : 0;
    size_t user = span_until(url, host, ":");
    size_t password = user < host ? user + 1 : host;
    hide(masker, url, user, user == host); /* without a password, it is the token */
    strbuf_put_bytes(masker->out, url + user, password - user);
    hide(masker, url + password, host - password, true);
    strbuf_put_bytes(masker->out, url + host, path - host);
    put_path(masker, url + path, query - path, names_hook(url + host, path - host));
    put_parameters(masker, url + query, length - query);
    return length;
}

/* ---- names and values ---- */

static size_t scheme_length(const char *value)
{
    static const char *const schemes[] = {"Bearer ", "Basic ", "Token "};
    for (size_t i = 0; i < ARRAY_COUNT(schemes); i++) {
        if (strncasecmp(value, schemes[i], strlen(schemes[i])) == 0) {
            return strlen(schemes[i]);
        }
    }
    return 0;
}

/* Append the value if its name makes it a secret. Returns the bytes taken, which may be none. */
static size_t put_named(struct masker *masker, const char *name, size_t name_length,
                        const char *value, size_t length)
{
    bool is_login = (name_length == 2 && memcmp(name, "-u", 2) == 0) ||
                    (name_length == 6 && memcmp(name, "--user", 6) == 0);
    size_t kept = is_login ? span_until(value, length, ":") + 1 : scheme_length(value);
    if (kept >= length || memmem(value, length, "://", 3) != NULL ||
        !(is_login || config_mask_is_secret_name(name, name_length) ||
          (may_name_secret(name, name_length) && is_token(value, length)))) {
        return 0;
    }
    strbuf_put_bytes(masker->out, value, kept);
    hide(masker, value + kept, length - kept, true);
    return length;
}

/* Append a word, and its value as in name=value, "name": "value" and --name value. */
static size_t put_word(struct masker *masker, const char *word, size_t length)
{
    size_t at = length + strspn(word + length, "\\\"' ");
    bool has_sign = (word[at] == '=' || word[at] == ':') && strncmp(word + at, "://", 3) != 0;
    if (!has_sign && (word[0] != '-' || word[length] != ' ' || word[at] == '-')) {
        strbuf_put_bytes(masker->out, word, length);
        return length;
    }
    at += has_sign ? 1 + strspn(word + at + 1, "\\\"' ") : 0;
    const char *value = word + at;
    const char *ends = value[-1] == '"' ? "\"\\" : value[-1] == '\'' ? "'" : VALUE_ENDS;
    size_t scheme = scheme_length(value);
    strbuf_put_bytes(masker->out, word, at);
    return at + put_named(masker, word, length, value, scheme + strcspn(value + scheme, ends));
}

void step_mask_text(struct strbuf *out, const char *text, const char *before,
                    struct step_hidden *hidden)
{
    struct masker masker = {out, hidden};
    if (before[0] == '-' && text[0] != '-' && strpbrk(before, "=:") == NULL) {
        text += put_named(&masker, before, strlen(before), text, strlen(text));
    }
    while (*text != '\0') {
        size_t word = strspn(text, NAME_BYTES "-");
        if (word > 0) {
            text += put_word(&masker, text, word);
        } else if (strncmp(text, "://", 3) == 0) {
            strbuf_put(out, "://");
            text += 3 + put_url(&masker, text + 3);
        } else {
            strbuf_put_char(out, *text++);
        }
    }
}

void step_mask_value(struct strbuf *out, const char *text, const char *name,
                     struct step_hidden *hidden)
{
    struct masker masker = {out, hidden};
    size_t length = strlen(text), scheme = scheme_length(text);
    bool is_credential = scheme > 0 || may_name_secret(name, strlen(name));
    if (strstr(text, "://") == NULL && (is_credential || is_token(text, length))) {
        strbuf_put_bytes(out, text, scheme);
        hide(&masker, text + scheme, length - scheme, is_credential);
    } else {
        step_mask_text(out, text, "", hidden);
    }
}
