/*
 * tsig_key.c - read a TSIG key.
 *
 * Format: key "NAME" { algorithm hmac-sha256; secret "BASE64"; }; with the three comment styles of named.conf.
 * See:    tsig_key.h; tests/unit/providers/rfc2136/test_tsig_key.c
 */
#include "tsig_key.h"

#include <string.h>
#include <strings.h>

#include <openssl/crypto.h>

#include "farshore/base/array.h"

#define BLANKS " \t\r\n"
#define SECRET_MOST_BYTES (4 * TSIG_KEY_BYTES / 3 + 3)

/* The first one is the default. */
static const struct tsig_algorithm algorithms[] = {{"hmac-sha256.", EVP_sha256, 32},
                                                   {"hmac-sha224.", EVP_sha224, 28},
                                                   {"hmac-sha384.", EVP_sha384, 48},
                                                   {"hmac-sha512.", EVP_sha512, 64}};

struct token {
    const char *text;
    size_t length;
};

struct statement {
    struct token name, algorithm, secret;
};

static struct token token_of(const char *text)
{
    return (struct token){text, text != NULL ? strlen(text) : 0};
}

/* Equal as DNS names: in any letter case, with or without the last dot. */
static bool is_same_name(struct token a, struct token b)
{
    a.length -= a.length > 0 && a.text[a.length - 1] == '.' ? 1 : 0;
    b.length -= b.length > 0 && b.text[b.length - 1] == '.' ? 1 : 0;
    return a.length == b.length && a.length > 0 && strncasecmp(a.text, b.text, a.length) == 0;
}

static bool is_word(struct token token, const char *word)
{
    return is_same_name(token, token_of(word));
}

static const char *skip_comments(const char *at)
{
    for (at += strspn(at, BLANKS);; at += strspn(at, BLANKS)) {
        const char *end = strncmp(at, "/*", 2) == 0 ? strstr(at + 2, "*/") : NULL;
        if (end != NULL) {
            at = end + 2;
        } else if (at[0] == '#' || strncmp(at, "//", 2) == 0) {
            at += strcspn(at, "\n");
        } else {
            return at;
        }
    }
}

/* A quoted text, a word, or one of { } ;. It is empty at the end, and at a quote that is not closed. */
static struct token next_token(const char **text)
{
    const char *at = skip_comments(*text);
    const char *quote = at[0] == '"' ? strchr(at + 1, '"') : NULL;
    if (quote != NULL) {
        *text = quote + 1;
        return (struct token){at + 1, (size_t)(quote - at) - 1};
    }
    size_t length = at[0] != '\0' && strchr("{};", at[0]) != NULL ? 1 : strcspn(at, BLANKS "{};\"");
    *text = at + length;
    return (struct token){at, length};
}

static bool read_statement(const char **text, struct statement *out)
{
    *out = (struct statement){0};
    if (!is_word(next_token(text), "key")) {
        return false;
    }
    out->name = next_token(text);
    if (!is_word(next_token(text), "{")) {
        return false;
    }
    for (struct token word = next_token(text); !is_word(word, "}"); word = next_token(text)) {
        if (!is_word(word, "algorithm") && !is_word(word, "secret")) {
            return false;
        }
        *(is_word(word, "secret") ? &out->secret : &out->algorithm) = next_token(text);
        if (!is_word(next_token(text), ";")) {
            return false;
        }
    }
    return is_word(next_token(text), ";") && out->name.length > 0 && out->algorithm.length > 0 &&
           out->secret.length > 0;
}

static enum fs_status find_statement(const char *text, const char *name, struct statement *out,
                                     struct err *err)
{
    size_t found = 0;
    while (*skip_comments(text) != '\0') {
        struct statement statement;
        if (!read_statement(&text, &statement)) {
            return err_set(
                err, ST_INVALID,
                "the TSIG key file is not as tsig-keygen writes it: expected key \"NAME\" "
                "{ algorithm ALGORITHM; secret \"BASE64\"; };");
        }
        if (name == NULL || is_word(statement.name, name)) {
            *out = statement;
            found++;
        }
    }
    if (found == 1) {
        return ST_OK;
    }
    return name == NULL
               ? err_set(err, ST_INVALID, "the TSIG key file has several keys: set key_name")
               : err_set(err, ST_INVALID,
                         "the TSIG key file has %s key named %.255s: check key_name",
                         found == 0 ? "no" : "more than one", name);
}

/* White space is skipped: `openssl rand -base64 64` wraps its lines, and editors leave blanks. */
static bool decode_secret(struct tsig_key *key, struct token secret)
{
    uint8_t bytes[TSIG_KEY_BYTES + 8];
    uint8_t text[SECRET_MOST_BYTES + 1];
    size_t length = 0;
    for (size_t i = 0; i < secret.length && length < sizeof(text); i++) {
        if (strchr(BLANKS, secret.text[i]) == NULL) {
            text[length++] = (uint8_t)secret.text[i];
        }
    }
    int count =
        length > 0 && length <= SECRET_MOST_BYTES ? EVP_DecodeBlock(bytes, text, (int)length) : -1;
    for (size_t i = length; count > 0 && i > 0 && text[i - 1] == '='; i--) {
        count--;
    }
    if (count > 0 && count <= TSIG_KEY_BYTES) {
        memcpy(key->secret, bytes, (size_t)count);
        key->secret_bytes = (size_t)count;
    }
    OPENSSL_cleanse(bytes, sizeof(bytes));
    OPENSSL_cleanse(text, sizeof(text));
    return key->secret_bytes > 0;
}

static enum fs_status take_statement(struct tsig_key *out, const struct statement *statement,
                                     struct err *err)
{
    for (size_t i = 0; i < ARRAY_COUNT(algorithms); i++) {
        out->algorithm =
            is_word(statement->algorithm, algorithms[i].name) ? &algorithms[i] : out->algorithm;
    }
    if (out->algorithm == NULL) {
        return err_set(err, ST_INVALID,
                       "the TSIG key's algorithm is not supported: use hmac-sha224, hmac-sha256, "
                       "hmac-sha384 or hmac-sha512");
    }
    if (!decode_secret(out, statement->secret)) {
        return err_set(err, ST_INVALID, "the TSIG key is not valid base64");
    }
    if (statement->name.length == 0 || statement->name.length >= TSIG_NAME_BYTES) {
        return err_set(err, ST_INVALID,
                       "the TSIG key has no valid name: set key_name, or give the whole file that "
                       "tsig-keygen wrote");
    }
    memcpy(out->name, statement->name.text, statement->name.length);
    return ST_OK;
}

enum fs_status tsig_key_read(struct tsig_key *out, const char *text,
                             const struct tsig_settings *wish, struct err *err)
{
    struct statement statement = {
        token_of(wish->name),
        token_of(wish->algorithm != NULL ? wish->algorithm : algorithms[0].name), token_of(text)};
    *out = (struct tsig_key){0};
    if (strchr(text, '{') != NULL) {
        TRY(find_statement(text, wish->name, &statement, err));
        if (wish->algorithm != NULL && !is_word(statement.algorithm, wish->algorithm)) {
            return err_set(
                err, ST_INVALID,
                "key_algorithm differs from the algorithm in the TSIG key file: remove it");
        }
    }
    return take_statement(out, &statement, err);
}
