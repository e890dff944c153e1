/*
 * nats_context.c - read a context of the nats CLI.
 *
 * Why:   operators have their credentials there already; a second copy would go stale.
 * How:   small JSON, so cJSON. nats_context_value.c resolves what a field refers to.
 * Rules: error texts name file and field, never a secret. Everything is overwritten when freed.
 * See:   include/farshore/net/nats_context.h
 */
#include "farshore/net/nats_context.h"

#include <stdlib.h>
#include <string.h>

#include <cjson/cJSON.h>

#include "farshore/base/text.h"
#include "farshore/core/util/json_limit.h"
#include "farshore/net/nats_secret.h"
#include "nats_context_value.h"
#include "nats_creds.h"
#include "nats_options.h"
#include "nats_url.h"

#define DEFAULT_URL "nats://127.0.0.1:4222"
#define BLANKS " \t\r\n"

/* One file being read. After the first failure the other fields are skipped. */
struct reader {
    const cJSON *root;
    struct err err;
};

/* Its depth is bounded by the parser's. */
static void wipe_json(cJSON *item)
{
    for (; item != NULL; item = item->next) {
        if (item->valuestring != NULL) {
            explicit_bzero(item->valuestring, strlen(item->valuestring));
        }
        wipe_json(item->child);
    }
}

static void put_cli_folder(struct strbuf *out)
{
    const char *config = getenv("XDG_CONFIG_HOME");
    const char *home = getenv("HOME");
    if (config != NULL && config[0] != '\0') {
        strbuf_put(out, config);
    } else {
        strbuf_put(out, home == NULL ? "" : home);
        strbuf_put(out, "/.config");
    }
    strbuf_put(out, "/nats/");
}

static void put_context_path(struct strbuf *out, const char *which)
{
    size_t length = strlen(which);
    if (strchr(which, '/') != NULL || (length > 5 && strcmp(which + length - 5, ".json") == 0)) {
        strbuf_put(out, which);
    } else {
        put_cli_folder(out);
        strbuf_put(out, "context/");
        strbuf_put(out, which);
        strbuf_put(out, ".json");
    }
}

/* ---- fields ---- */

/* A string member as it is written; NULL when it is absent or empty. */
static const char *raw_field(struct reader *reader, const char *key)
{
    const cJSON *item = cJSON_GetObjectItem(reader->root, key);
    if (item == NULL || cJSON_IsNull(item) || reader->err.status != ST_OK) {
        return NULL;
    }
    if (!cJSON_IsString(item)) {
        (void)err_set(&reader->err, ST_INVALID, "field \"%s\" must be a string", key);
        return NULL;
    }
    return item->valuestring[0] != '\0' ? item->valuestring : NULL;
}

/* A copy of the buffer's text for the context to own. Destroys the buffer. */
static char *take_text(struct reader *reader, struct strbuf *text)
{
    char *copy = text->has_failed ? NULL : strdup(text->text);
    strbuf_destroy(text);
    if (copy == NULL) {
        (void)err_set(&reader->err, ST_NO_MEMORY, "no memory");
    }
    return copy;
}

/* A member's resolved value; NULL when it is absent or empty. */
static char *read_field(struct reader *reader, const char *key, enum context_kind kind)
{
    struct strbuf text;
    struct err cause = {0};
    const char *value = raw_field(reader, key);
    if (value == NULL) {
        return NULL;
    }
    strbuf_init(&text, alloc_wiped());
    if (context_value_put(&text, value, kind, &cause) != ST_OK) {
        (void)err_set(&reader->err, cause.status, "field \"%s\": %s", key, cause.text);
    }
    return take_text(reader, &text);
}

static void reject_field(struct reader *reader, const char *key, const char *remedy)
{
    if (raw_field(reader, key) != NULL) {
        (void)err_set(&reader->err, ST_UNSUPPORTED, "field \"%s\" is not supported; %s", key,
                      remedy);
    }
}

static void add_url(struct reader *reader, struct nats_context *out, const char *url)
{
    const char *problem = nats_url_problem(url);
    if (out->url_count == NATS_CONTEXT_URLS) {
        (void)err_set(&reader->err, ST_INVALID, "field \"url\" lists more than %d servers",
                      NATS_CONTEXT_URLS);
    } else if (problem != NULL) {
        (void)err_set(&reader->err, ST_INVALID, "field \"url\": %s", problem);
    } else if ((out->urls[out->url_count] = strdup(url)) == NULL) {
        (void)err_set(&reader->err, ST_NO_MEMORY, "no memory");
    } else {
        out->login.use_tls = out->login.use_tls || strncmp(url, "tls://", 6) == 0;
        out->url_count++;
    }
}

static void read_urls(struct reader *reader, struct nats_context *out)
{
    AUTO_FREE char *list = read_field(reader, "url", CONTEXT_URLS);
    if (list != NULL) {
        size_t list_bytes = strlen(list);
        char *rest = NULL;
        for (const char *url = strtok_r(list, "," BLANKS, &rest); url != NULL;
             url = strtok_r(NULL, "," BLANKS, &rest)) {
            add_url(reader, out, url);
        }
        explicit_bzero(list, list_bytes); /* strtok_r() has cut it */
    }
    if (out->url_count == 0) {
        add_url(reader, out, DEFAULT_URL);
    }
}

static void read_servers(struct reader *reader, struct nats_context *out)
{
    const cJSON *tls_first = cJSON_GetObjectItem(reader->root, "tls_first");
    reject_field(reader, "nsc", "set \"url\" and \"creds\" instead");
    reject_field(reader, "socks_proxy", "nats.c connects directly");
    reject_field(reader, "windows_cert_store", "set \"cert\" and \"key\" instead");
    if (tls_first != NULL && !cJSON_IsNull(tls_first) && !cJSON_IsBool(tls_first)) {
        (void)err_set(&reader->err, ST_INVALID, "field \"tls_first\" must be true or false");
    }
    out->login.tls_first = cJSON_IsTrue(tls_first);
    out->login.cert_file = read_field(reader, "cert", CONTEXT_PATH);
    out->login.key_file = read_field(reader, "key", CONTEXT_PATH);
    out->login.ca_file = read_field(reader, "ca", CONTEXT_PATH);
    out->inbox_prefix = read_field(reader, "inbox_prefix", CONTEXT_TEXT);
    read_urls(reader, out);
}

/* "creds" and "nkey" are a path, unless they name a resolver. */
static void read_key_field(struct reader *reader, const char *key, const char **path,
                           const char **text)
{
    const char *value = raw_field(reader, key);
    if (value != NULL && context_value_is_reference(value)) {
        *text = read_field(reader, key, CONTEXT_SECRET);
        if (text_equal(*text, value)) {
            (void)err_set(
                &reader->err, ST_UNSUPPORTED,
                "field \"%s\": only a path, file://, env:// and data:;base64 are supported", key);
        }
    } else {
        *path = read_field(reader, key, CONTEXT_PATH);
    }
}

/* "user_jwt" and "user_seed" hold the value, a resolver or a path. */
static void put_jwt_part(struct reader *reader, const char *key, struct strbuf *creds)
{
    const char *value = raw_field(reader, key);
    bool is_path = value != NULL && strchr(value, '/') != NULL && strstr(value, "://") == NULL &&
                   !context_value_is_reference(value) && !nats_creds_has_jwt(value);
    char *text = read_field(reader, key, is_path ? CONTEXT_PATH : CONTEXT_SECRET);
    struct strbuf file;
    struct err cause = {0};
    strbuf_init(&file, alloc_wiped());
    if (is_path && text != NULL && nats_secret_read(&file, text, &cause) != ST_OK) {
        (void)err_set(&reader->err, ST_IO, "field \"%s\": %s", key, cause.text);
    }
    strbuf_put(creds, is_path || text == NULL ? file.text : text);
    strbuf_put_char(creds, '\n');
    strbuf_destroy(&file);
    nats_secret_free(text);
}

static char *url_part(struct reader *reader, const char *text, size_t length)
{
    struct strbuf part;
    strbuf_init(&part, alloc_wiped());
    nats_url_decode(&part, text, length);
    return take_text(reader, &part);
}

static void drop_url_login(char *url)
{
    struct nats_url parts = nats_url_split(url);
    size_t length = strlen(url + parts.host);
    memmove(url + parts.user, url + parts.host, length);
    explicit_bzero(url + parts.user + length, parts.host - parts.user);
}

/* Move the first login found in a URL out of every URL that has it. False when there is none. */
static bool take_url_login(struct reader *reader, struct nats_context *out)
{
    for (size_t i = 0; i < out->url_count; i++) {
        char *url = out->urls[i];
        struct nats_url parts = nats_url_split(url);
        if (parts.user_length == 0) {
            continue;
        }
        char *name = url_part(reader, url + parts.user, parts.user_length);
        if (parts.password_length > 0) {
            out->login.user = name;
            out->login.password = url_part(reader, url + parts.password, parts.password_length);
        } else {
            out->login.token = name;
        }
        for (size_t k = i + 1; k < out->url_count; k++) {
            struct nats_url other = nats_url_split(out->urls[k]);
            if (other.host - other.user == parts.host - parts.user &&
                memcmp(out->urls[k] + other.user, url + parts.user, parts.host - parts.user) == 0) {
                drop_url_login(out->urls[k]);
            }
        }
        drop_url_login(url);
        return true;
    }
    return false;
}

static void read_login(struct reader *reader, struct nats_context *out)
{
    struct nats_login *login = &out->login;
    if (!take_url_login(reader, out)) {
        login->user = read_field(reader, "user", CONTEXT_TEXT);
        login->password = read_field(reader, "password", CONTEXT_SECRET);
        login->token = read_field(reader, "token", CONTEXT_SECRET);
    }
    if (raw_field(reader, "creds") != NULL) {
        read_key_field(reader, "creds", &login->creds_file, &login->creds);
    } else if (raw_field(reader, "nkey") != NULL) {
        read_key_field(reader, "nkey", &login->nkey_file, &login->nkey);
    } else if (raw_field(reader, "user_jwt") != NULL || raw_field(reader, "user_seed") != NULL) {
        struct strbuf creds;
        strbuf_init(&creds, alloc_wiped());
        put_jwt_part(reader, "user_jwt", &creds);
        put_jwt_part(reader, "user_seed", &creds);
        login->creds = take_text(reader, &creds);
    }
}

static size_t line_of(const char *text, const char *at)
{
    size_t line = 1;
    for (; text < at && *text != '\0'; text++) {
        line += *text == '\n' ? 1 : 0;
    }
    return line;
}

static enum fs_status read_context(struct nats_context *out, const char *which, bool with_login,
                                   struct err *err)
{
    struct reader reader = {0};
    struct strbuf text;
    memset(out, 0, sizeof(*out));
    strbuf_init(&text, alloc_wiped());
    put_context_path(&text, which);
    out->path = take_text(&reader, &text);
    strbuf_init(&text, alloc_wiped());
    if (out->path == NULL || nats_secret_read(&text, out->path, &reader.err) != ST_OK) {
        (void)err_set(err, reader.err.status, "context %s", reader.err.text);
    } else {
        const char *end = text.text;
        cJSON *root = cJSON_ParseWithOpts(text.text, &end, false);
        reader.root = root;
        out->name = strdup(which);
        if (json_is_too_deep(json_span_buf(&text))) {
            (void)err_set(&reader.err, ST_INVALID, "the file is " JSON_TOO_DEEP);
        } else if (!cJSON_IsObject(root)) {
            (void)err_set(&reader.err, ST_INVALID, "the file is not a JSON object (line %zu)",
                          root == NULL ? line_of(text.text, end) : 1);
        }
        read_servers(&reader, out);
        if (with_login) {
            read_login(&reader, out);
        } else {
            nats_context_drop_url_logins(out);
        }
        wipe_json(root);
        cJSON_Delete(root);
        if (reader.err.status != ST_OK) {
            (void)err_set(err, reader.err.status, "context %s: %s", which, reader.err.text);
        }
    }
    strbuf_destroy(&text);
    if (reader.err.status != ST_OK) {
        nats_context_destroy(out);
    }
    return reader.err.status;
}

enum fs_status nats_context_read(struct nats_context *out, const char *which, struct err *err)
{
    return read_context(out, which, true, err);
}

enum fs_status nats_context_read_servers(struct nats_context *out, const char *which,
                                         struct err *err)
{
    return read_context(out, which, false, err);
}

bool nats_context_has_url_login(const struct nats_context *context)
{
    bool has_login = false;
    for (size_t i = 0; i < context->url_count; i++) {
        has_login = has_login || nats_url_split(context->urls[i]).user_length > 0;
    }
    return has_login;
}

void nats_context_drop_url_logins(struct nats_context *context)
{
    for (size_t i = 0; i < context->url_count; i++) {
        drop_url_login(context->urls[i]);
    }
}

void nats_context_destroy(struct nats_context *context)
{
    for (size_t i = 0; i < context->url_count; i++) {
        nats_secret_free(context->urls[i]);
    }
    free(context->name);
    free(context->path);
    free(context->inbox_prefix);
    nats_login_clear(&context->login);
    memset(context, 0, sizeof(*context));
}
