/*
 * kubeconfig.c - selects a context, its cluster and its user from parsed kubeconfig files.
 *
 * How:   the first failure is stored in the reader and the later reads go on harmlessly, so the
 *        functions below read like a list of fields.
 * Rules: as in kubectl, unknown keys are ignored, and an entry is taken whole from the first file that
 *        has its name. Messages name keys and entries, never values.
 * See:   docs/tasks/kubernetes.md "Set-up"; tests/integration/kubernetes/client.py compares with kubectl
 */
#include "kubeconfig.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "farshore/base/array.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/net/nats_secret.h"
#include "kube_yaml.h"

#define EXEC_GROUP "client.authentication.k8s.io/"

struct kubeconfig_text {
    struct kubeconfig_text *next;
    size_t bytes;
    char text[];
};

struct reader {
    struct kubeconfig *out;
    const struct kubeconfig_file *files;
    size_t count;
    const char *path;                       /* of the file that is being read */
    char entry[KUBECONFIG_NAME_BYTES + 16]; /* that is being read: `user "admin": ` */
    struct err err;
};

static __attribute__((format(printf, 3, 4))) void fail(struct reader *reader, enum fs_status status,
                                                       const char *format, ...)
{
    char text[ERR_TEXT_BYTES];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    (void)err_set(&reader->err, status, "%s: %s%s", nats_secret_name(reader->path), reader->entry,
                  text);
}

/* ---- values ---- */

static char *allocate(struct reader *reader, size_t length)
{
    struct kubeconfig_text *block = calloc(1, sizeof(*block) + length + 1);
    if (block == NULL) {
        fail(reader, ST_NO_MEMORY, "out of memory");
        return NULL;
    }
    block->bytes = length + 1;
    block->next = reader->out->texts;
    reader->out->texts = block;
    return block->text;
}

static char *copy_text(struct reader *reader, const char *text, size_t length)
{
    char *copy = allocate(reader, length);
    return copy != NULL ? memcpy(copy, text, length) : NULL;
}

/* A number or a boolean counts as the text that it is written as. Never NULL. */
static const char *scalar_text(struct reader *reader, struct json_span value, const char *key)
{
    struct json_reader in = json_reader(value);
    enum json_token type = value.text != NULL ? json_next(&in) : JSON_NULL;
    char *text = NULL;
    if (type == JSON_OBJECT || type == JSON_ARRAY) {
        fail(reader, ST_INVALID, "%s must be a single value", key);
    } else if (type == JSON_STRING) {
        text = allocate(reader, in.token_length);
        if (text != NULL) {
            (void)json_token_exact(&in, text);
        }
    } else if (type != JSON_NULL) {
        text = copy_text(reader, value.text, value.length);
    }
    return text != NULL ? text : "";
}

static const char *get_text(struct reader *reader, struct json_span map, const char *key)
{
    const char *text = scalar_text(reader, kube_yaml_member(map, key), key);
    return text[0] != '\0' ? text : NULL;
}

static bool get_bool(struct reader *reader, struct json_span map, const char *key)
{
    static const char *const words[] = {"false", "true", "no", "yes", "off", "on", "n", "y"};
    const char *text = get_text(reader, map, key);
    for (size_t i = 0; text != NULL && i < ARRAY_COUNT(words); i++) {
        if (strcasecmp(text, words[i]) == 0) {
            return i % 2 == 1;
        }
    }
    if (text != NULL) {
        fail(reader, ST_INVALID, "%s must be true or false", key);
    }
    return false;
}

static struct json_span get_typed(struct reader *reader, struct json_span map, const char *key,
                                  enum json_token type)
{
    struct json_span value = kube_yaml_member(map, key);
    if (value.text != NULL && json_type(value, "") != type) {
        fail(reader, ST_INVALID, "%s must be a %s", key, type == JSON_ARRAY ? "list" : "mapping");
        return (struct json_span){0};
    }
    return value;
}

static struct json_list get_list(struct reader *reader, struct json_span map, const char *key)
{
    return json_list(get_typed(reader, map, key, JSON_ARRAY), "");
}

static void get_texts(struct reader *reader, struct json_span map, const char *key,
                      const char **out, size_t limit)
{
    size_t count = 0;
    for (struct json_list list = get_list(reader, map, key); json_list_next(&list);) {
        if (count == limit) {
            fail(reader, ST_INVALID, "%s has more than %zu entries", key, limit);
            return;
        }
        out[count++] = scalar_text(reader, list.item, key);
    }
}

static const char *resolve_path(struct reader *reader, const char *path, const char *key)
{
    char whole[FILE_PATH_BYTES];
    if (path == NULL || path[0] == '/') {
        return path;
    }
    if (!path_sibling(whole, sizeof(whole), reader->path, path)) {
        fail(reader, ST_INVALID, "the path in %s is too long", key);
        return NULL;
    }
    return copy_text(reader, whole, strlen(whole));
}

/* Base64 may be wrapped over several lines. */
static const char *decode_pem(struct reader *reader, const char *base64, const char *key)
{
    const char *text = NULL;
    SECRET_BUF(joined);
    SECRET_BUF(pem);
    for (const char *at = base64; *at != '\0'; at += strspn(at, " \t\r\n")) {
        size_t length = strcspn(at, " \t\r\n");
        strbuf_put_bytes(&joined, at, length);
        at += length;
    }
    if (nats_secret_decode(&pem, joined.text, joined.length) &&
        strstr(pem.text, "-----BEGIN ") != NULL) {
        text = copy_text(reader, pem.text, pem.length);
    } else {
        fail(reader, ST_INVALID, "%s must be a PEM file encoded as base64", key);
    }
    return text;
}

static struct kubeconfig_pem get_pem(struct reader *reader, struct json_span map, const char *key)
{
    char data_key[48];
    (void)snprintf(data_key, sizeof(data_key), "%s-data", key);
    const char *path = get_text(reader, map, key);
    const char *data = get_text(reader, map, data_key);
    if (path != NULL && data != NULL) {
        fail(reader, ST_INVALID, "both %s and %s are given; remove one", key, data_key);
    }
    return (struct kubeconfig_pem){.text = data != NULL ? decode_pem(reader, data, data_key) : NULL,
                                   .path = resolve_path(reader, path, key)};
}

static bool has_pem(const struct kubeconfig_pem *pem)
{
    return pem->text != NULL || pem->path != NULL;
}

/* ---- entries ---- */

static bool has_name(struct json_span entry, const char *name)
{
    struct json_span value = kube_yaml_member(entry, "name");
    if (json_type(value, "") == JSON_STRING) {
        return json_is_text(value, "", name);
    }
    return value.text != NULL && value.length == strlen(name) &&
           memcmp(value.text, name, value.length) == 0;
}

static void report_missing(struct reader *reader, const char *kind, const char *list_key,
                           const char *shown)
{
    TEXT_BUF(names);
    for (size_t i = 0; i < reader->count; i++) {
        struct json_list list = get_list(reader, json_span_buf(&reader->files[i].json), list_key);
        while (names.length < 200 && json_list_object(&list)) {
            char name[KUBECONFIG_NAME_BYTES];
            if (json_get_text(kube_yaml_member(list.item, "name"), "", name, sizeof(name))) {
                strbuf_printf(&names, "%s%s", names.length > 0 ? ", " : "", name);
            }
        }
    }
    (void)err_set(&reader->err, ST_NOT_FOUND, "%s \"%s\" is not in %s%s, which %s %s%s%s", kind,
                  shown, nats_secret_name(reader->files[0].path),
                  reader->count > 1 ? " or the other kubeconfig files" : "",
                  reader->count > 1 ? "have" : "has", names.length > 0 ? "" : "no ",
                  names.length > 0 ? names.text : list_key, names.length >= 200 ? ", …" : "");
}

/* The body of a context, cluster or user. Later messages and relative paths refer to this entry. */
static struct json_span enter_entry(struct reader *reader, const char *kind, const char *name)
{
    char list_key[16];
    char shown[KUBECONFIG_NAME_BYTES];
    (void)snprintf(list_key, sizeof(list_key), "%ss", kind);
    (void)text_clean(shown, sizeof(shown), name, strlen(name));
    reader->entry[0] = '\0';
    for (size_t i = 0; i < reader->count; i++) {
        struct json_span found = {0};
        reader->path = reader->files[i].path;
        struct json_list list = get_list(reader, json_span_buf(&reader->files[i].json), list_key);
        while (json_list_object(&list)) {
            if (has_name(list.item, name)) {
                if (found.text != NULL) {
                    fail(reader, ST_INVALID, "%s \"%s\" is defined twice", kind, shown);
                }
                found = list.item;
            }
        }
        if (found.text != NULL) {
            (void)snprintf(reader->entry, sizeof(reader->entry), "%s \"%s\": ", kind, shown);
            return get_typed(reader, found, kind, JSON_OBJECT);
        }
    }
    report_missing(reader, kind, list_key, shown);
    return (struct json_span){0};
}

static void read_cluster(struct reader *reader, struct json_span map)
{
    struct kubeconfig *out = reader->out;
    out->server = get_text(reader, map, "server");
    out->tls_server_name = get_text(reader, map, "tls-server-name");
    out->proxy_url = get_text(reader, map, "proxy-url");
    out->ca = get_pem(reader, map, "certificate-authority");
    out->is_insecure = get_bool(reader, map, "insecure-skip-tls-verify");
    out->disables_compression = get_bool(reader, map, "disable-compression");
    for (struct json_list list = get_list(reader, map, "extensions"); json_list_object(&list);) {
        struct json_span value = kube_yaml_member(list.item, "extension");
        if (has_name(list.item, EXEC_GROUP "exec") && value.text != NULL) {
            out->exec.cluster_config = copy_text(reader, value.text, value.length);
        }
    }
    if (out->server == NULL) {
        fail(reader, ST_INVALID, "server is missing");
    } else if (out->is_insecure && has_pem(&out->ca)) {
        fail(reader, ST_INVALID,
             "both insecure-skip-tls-verify and a certificate authority are given; remove one");
    }
}

static void read_exec_env(struct reader *reader, struct json_span map)
{
    size_t count = 0;
    for (struct json_list list = get_list(reader, map, "env"); json_list_next(&list);) {
        const char *name = get_text(reader, list.item, "name");
        const char *value = scalar_text(reader, kube_yaml_member(list.item, "value"), "value");
        if (name == NULL || count == KUBECONFIG_MAX_ARGUMENTS) {
            fail(reader, ST_INVALID, "exec.env takes up to %d entries, each with a name",
                 KUBECONFIG_MAX_ARGUMENTS);
            return;
        }
        size_t length = strlen(name) + 1 + strlen(value);
        char *line = allocate(reader, length);
        if (line != NULL) {
            (void)snprintf(line, length + 1, "%s=%s", name, value);
            reader->out->exec.env[count++] = line;
        }
    }
}

static void read_exec(struct reader *reader, struct json_span map)
{
    struct kubeconfig_exec *exec = &reader->out->exec;
    const char *command = get_text(reader, map, "command");
    const char *mode = get_text(reader, map, "interactiveMode");
    bool is_path = command != NULL && strchr(command, '/') != NULL;
    exec->argv[0] = is_path ? resolve_path(reader, command, "exec.command") : command;
    get_texts(reader, map, "args", exec->argv + 1, KUBECONFIG_MAX_ARGUMENTS);
    read_exec_env(reader, map);
    exec->api_version = get_text(reader, map, "apiVersion");
    exec->install_hint = get_text(reader, map, "installHint");
    exec->provides_cluster_info = get_bool(reader, map, "provideClusterInfo");
    if (command == NULL) {
        fail(reader, ST_INVALID, "exec.command is missing");
    } else if (!text_equal(exec->api_version, EXEC_GROUP "v1") &&
               !text_equal(exec->api_version, EXEC_GROUP "v1beta1")) {
        fail(reader, ST_UNSUPPORTED,
             "exec.apiVersion must be " EXEC_GROUP "v1 or " EXEC_GROUP
             "v1beta1; generate the kubeconfig again with a current tool");
    } else if (text_equal(mode, "Always")) {
        fail(reader, ST_UNSUPPORTED,
             "exec.interactiveMode is Always, but farshore cannot give a plugin the terminal; log "
             "in "
             "beforehand and set it to IfAvailable or Never");
    } else if (mode != NULL && !text_equal(mode, "IfAvailable") && !text_equal(mode, "Never")) {
        fail(reader, ST_INVALID, "exec.interactiveMode must be IfAvailable or Never");
    }
}

static void read_impersonation(struct reader *reader, struct json_span map)
{
    struct kubeconfig *out = reader->out;
    struct json_reader extra = json_reader(get_typed(reader, map, "as-user-extra", JSON_OBJECT));
    out->as_user = get_text(reader, map, "as");
    out->as_uid = get_text(reader, map, "as-uid");
    get_texts(reader, map, "as-groups", out->as_groups, KUBECONFIG_MAX_GROUPS);
    if (json_next(&extra) == JSON_OBJECT && json_key(&extra)) {
        fail(reader, ST_UNSUPPORTED, "as-user-extra is not supported; use a user without it");
    } else if (out->as_user == NULL && (out->as_uid != NULL || out->as_groups[0] != NULL)) {
        fail(reader, ST_INVALID, "as-uid and as-groups need \"as\", the user to impersonate");
    }
}

static void read_user(struct reader *reader, struct json_span map)
{
    struct kubeconfig *out = reader->out;
    struct json_span exec = get_typed(reader, map, "exec", JSON_OBJECT);
    out->cert = get_pem(reader, map, "client-certificate");
    out->key = get_pem(reader, map, "client-key");
    out->token = get_text(reader, map, "token");
    out->token_path = resolve_path(reader, get_text(reader, map, "tokenFile"), "tokenFile");
    out->username = get_text(reader, map, "username");
    out->password = get_text(reader, map, "password");
    read_impersonation(reader, map);
    bool has_token = out->token != NULL || out->token_path != NULL;
    if (kube_yaml_member(map, "auth-provider").text != NULL) {
        fail(reader, ST_UNSUPPORTED,
             "auth-provider is not supported; use an exec plugin, such as kubelogin for OIDC and "
             "Azure, or gke-gcloud-auth-plugin");
    } else if (has_pem(&out->cert) && !has_pem(&out->key)) {
        fail(reader, ST_INVALID, "a client certificate needs client-key or client-key-data");
    } else if (has_token && (out->username != NULL || out->password != NULL)) {
        fail(reader, ST_INVALID, "both a token and a username or password are given; remove one");
    }
    /* kubectl runs the plugin only for a user without other credentials. */
    if (exec.text != NULL && !has_token && out->username == NULL && !has_pem(&out->cert)) {
        read_exec(reader, exec);
    }
}

/* Check the kind of each file, and return the first current-context. */
static const char *read_heads(struct reader *reader)
{
    const char *current = NULL;
    for (size_t i = 0; i < reader->count; i++) {
        struct json_span root = json_span_buf(&reader->files[i].json);
        enum json_token type = json_type(root, "");
        reader->path = reader->files[i].path;
        const char *kind = get_text(reader, root, "kind");
        if ((type != JSON_OBJECT && type != JSON_NULL) ||
            (kind != NULL && !text_equal(kind, "Config"))) {
            fail(reader, ST_INVALID,
                 "not a kubeconfig: a mapping with \"kind: Config\" is expected");
        }
        current = current != NULL ? current : get_text(reader, root, "current-context");
    }
    return current;
}

static void read_context(struct reader *reader, const char *name)
{
    struct kubeconfig *out = reader->out;
    (void)text_clean(out->context, sizeof(out->context), name, strlen(name));
    struct json_span map = enter_entry(reader, "context", name);
    const char *cluster = get_text(reader, map, "cluster");
    const char *user = get_text(reader, map, "user");
    if (cluster == NULL) {
        fail(reader, ST_INVALID, "cluster is missing");
        return;
    }
    read_cluster(reader, enter_entry(reader, "cluster", cluster));
    /* Like kubectl, never send credentials over plain HTTP, as to `kubectl proxy`. */
    if (user != NULL && out->server != NULL && strncasecmp(out->server, "http://", 7) != 0) {
        read_user(reader, enter_entry(reader, "user", user));
    }
}

enum fs_status kubeconfig_select(struct kubeconfig *out, const struct kubeconfig_file *files,
                                 size_t count, const char *context, struct err *err)
{
    struct reader reader = {.out = out, .files = files, .count = count, .path = "kubeconfig"};
    *out = (struct kubeconfig){0};
    const char *current = read_heads(&reader);
    context = context != NULL ? context : current;
    if (context == NULL || count == 0) {
        fail(&reader, ST_NOT_FOUND, "there is no current-context; name a context");
    } else {
        read_context(&reader, context);
    }
    (void)text_drop_partial(reader.err.text);
    return reader.err.status == ST_OK ? ST_OK
                                      : err_set(err, reader.err.status, "%s", reader.err.text);
}

void kubeconfig_destroy(struct kubeconfig *config)
{
    while (config->texts != NULL) {
        AUTO_FREE struct kubeconfig_text *block = config->texts;
        config->texts = block->next;
        explicit_bzero(block->text, block->bytes);
    }
    *config = (struct kubeconfig){0};
}
