/*
 * kube_credentials.c - reads credentials from files, or from an exec plugin.
 *
 * Rules: certificates are checked here, so that a broken file is reported as that and not as a TLS
 *        failure of the server. A plugin's output is never quoted, and its standard error is redacted.
 * Source: kubernetes.io/docs/reference/access-authn-authz/authentication, "client-go credential plugins"
 */
#include "kube_credentials.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/pem.h>

#include "farshore/base/base64.h"
#include "farshore/base/duration.h"
#include "farshore/base/redact.h"
#include "farshore/base/subprocess.h"
#include "farshore/base/text.h"
#include "farshore/base/text_file.h"
#include "farshore/core/util/json_out.h"
#include "farshore/net/nats_secret.h"
#include "kube_yaml.h"

#define MAX_BYTES ((size_t)1 << 20) /* of a file, and of a plugin's output */
#define PLUGIN_TIMEOUT_NS (30 * NS_PER_S)
#define BLANKS " \t\r\n"

void kube_credentials_init(struct kube_credentials *credentials)
{
    *credentials = (struct kube_credentials){0};
    strbuf_init(&credentials->authorization, alloc_wiped());
    strbuf_init(&credentials->cert, alloc_wiped());
    strbuf_init(&credentials->key, alloc_wiped());
}

void kube_credentials_destroy(struct kube_credentials *credentials)
{
    strbuf_destroy(&credentials->authorization);
    strbuf_destroy(&credentials->cert);
    strbuf_destroy(&credentials->key);
}

static bool is_complete(const struct kube_credentials *credentials)
{
    return !credentials->authorization.has_failed && !credentials->cert.has_failed &&
           !credentials->key.has_failed;
}

bool kube_credentials_copy(struct kube_credentials *out, const struct kube_credentials *from)
{
    kube_credentials_destroy(out);
    kube_credentials_init(out);
    strbuf_put(&out->authorization, from->authorization.text);
    strbuf_put(&out->cert, from->cert.text);
    strbuf_put(&out->key, from->key.text);
    out->expires_at_ns = from->expires_at_ns;
    out->cert_expires_at_ns = from->cert_expires_at_ns;
    return is_complete(out);
}

/* ---- checks ---- */

static enum fs_status set_token(struct kube_credentials *out, const char *token, struct err *err)
{
    token += strspn(token, BLANKS);
    size_t length = strlen(token);
    while (length > 0 && strchr(BLANKS, token[length - 1]) != NULL) {
        length--;
    }
    if (length == 0 || !text_is_clean(token, length)) {
        return err_set(err, ST_INVALID, "the token %s",
                       length == 0 ? "is empty" : "has a line break or an unprintable character");
    }
    strbuf_put(&out->authorization, "Bearer ");
    strbuf_put_bytes(&out->authorization, token, length);
    return ST_OK;
}

/* The empty passphrase keeps OpenSSL from prompting on the terminal. */
static X509 *parse_certificate(const struct strbuf *pem)
{
    char passphrase[] = "";
    BIO *input = BIO_new_mem_buf(pem->text, (int)strlen(pem->text));
    X509 *cert = input != NULL ? PEM_read_bio_X509(input, NULL, NULL, passphrase) : NULL;
    BIO_free(input);
    return cert;
}

static enum fs_status check_key_pair(struct kube_credentials *credentials, struct err *err)
{
    char passphrase[] = "";
    X509 *cert = parse_certificate(&credentials->cert);
    BIO *input = BIO_new_mem_buf(credentials->key.text, (int)strlen(credentials->key.text));
    EVP_PKEY *key = input != NULL ? PEM_read_bio_PrivateKey(input, NULL, NULL, passphrase) : NULL;
    const char *problem = NULL;
    struct tm end;
    if (cert == NULL) {
        problem = "the client certificate is not a PEM certificate";
    } else if (key == NULL) {
        problem = "the client key is not a PEM private key without a passphrase";
    } else if (X509_check_private_key(cert, key) != 1) {
        problem = "the client key does not belong to the client certificate";
    } else if (ASN1_TIME_to_tm(X509_get0_notAfter(cert), &end) == 1 && end.tm_year >= 70 &&
               end.tm_year < 300) {
        credentials->cert_expires_at_ns = (int64_t)timegm(&end) * NS_PER_S;
    }
    EVP_PKEY_free(key);
    BIO_free(input);
    X509_free(cert);
    ERR_clear_error();
    return problem == NULL ? ST_OK : err_set(err, ST_INVALID, "%s", problem);
}

/* ---- files ---- */

static enum fs_status read_file(struct strbuf *out, const char *key, const char *path,
                                struct err *err)
{
    struct err cause = {0};
    enum fs_status status = text_file_read(path, FILE_REGULAR, MAX_BYTES, out, NULL, &cause);
    return status == ST_OK
               ? ST_OK
               : err_set(err, status == ST_FULL || status == ST_REFUSED ? ST_INVALID : status,
                         "%s: %s: %s", key, nats_secret_name(path), cause.text);
}

static enum fs_status read_pem(struct strbuf *out, const char *key,
                               const struct kubeconfig_pem *pem, struct err *err)
{
    if (pem->path != NULL) {
        return read_file(out, key, pem->path, err);
    }
    strbuf_put(out, pem->text);
    return strbuf_check(out, err);
}

enum fs_status kube_credentials_read_ca(struct strbuf *out, const struct kubeconfig *config,
                                        struct err *err)
{
    if (config->ca.text == NULL && config->ca.path == NULL) {
        return ST_OK;
    }
    enum fs_status status = read_pem(out, "certificate-authority", &config->ca, err);
    X509 *cert = status == ST_OK ? parse_certificate(out) : NULL;
    if (status == ST_OK && cert == NULL) {
        status = err_set(err, ST_INVALID, "the certificate authority is not a PEM certificate");
    }
    X509_free(cert);
    ERR_clear_error();
    return status;
}

/* A readable tokenFile wins over an inline token. */
static enum fs_status read_authorization(struct kube_credentials *out,
                                         const struct kubeconfig *config, struct err *err)
{
    enum fs_status status = ST_OK;
    SECRET_BUF(text);
    if (config->token_path != NULL) {
        struct err *file_err = config->token == NULL ? err : NULL;
        status = read_file(&text, "tokenFile", config->token_path, file_err);
        if (status == ST_OK) {
            status = set_token(out, text.text, file_err);
        }
    }
    if (config->token != NULL && out->authorization.length == 0) {
        status = set_token(out, config->token, err);
    } else if (config->username != NULL) {
        strbuf_put(&text, config->username);
        strbuf_put_char(&text, ':');
        strbuf_put(&text, config->password != NULL ? config->password : "");
        strbuf_put(&out->authorization, "Basic ");
        base64_put(&out->authorization, text.text, text.length, BASE64_STANDARD);
    }
    return status;
}

enum fs_status kube_credentials_read(struct kube_credentials *out, const struct kubeconfig *config,
                                     struct err *err)
{
    TRY(read_authorization(out, config, err));
    if (config->cert.text != NULL || config->cert.path != NULL) {
        TRY(read_pem(&out->cert, "client-certificate", &config->cert, err));
        TRY(read_pem(&out->key, "client-key", &config->key, err));
        TRY(check_key_pair(out, err));
    }
    return is_complete(out) ? ST_OK : err_no_memory(err);
}

/* ---- exec plugins ---- */

static void put_string(struct strbuf *out, struct json_span map, const char *key)
{
    struct json_reader in = json_reader(kube_yaml_member(map, key));
    if (json_next(&in) == JSON_STRING && strbuf_reserve(out, in.token_length + 1)) {
        out->length += json_token_exact(&in, out->text + out->length);
    }
}

static enum fs_status parse_status(struct kube_credentials *out, struct json_span map,
                                   struct err *err)
{
    struct json_span expiry = kube_yaml_member(map, "expirationTimestamp");
    SECRET_BUF(token);
    put_string(&token, map, "token");
    put_string(&out->cert, map, "clientCertificateData");
    put_string(&out->key, map, "clientKeyData");
    bool has_pair = out->cert.length > 0 || out->key.length > 0;
    if (token.length == 0 && !has_pair) {
        return err_set(err, ST_INVALID, "its status has no token and no client certificate");
    } else if (expiry.text != NULL && !json_get_time(expiry, "", &out->expires_at_ns)) {
        /* A year beyond our range is as good as no expiry. */
        char text[DURATION_TEXT_BYTES + 16] = "";
        (void)json_get_text(expiry, "", text, sizeof(text));
        if (strspn(text, "0123456789") != 4 || strlen(text) < 20 || text[10] != 'T') {
            return err_set(err, ST_INVALID, "its expirationTimestamp is not an RFC 3339 time");
        }
    }
    if (token.length > 0) {
        TRY(set_token(out, token.text, err));
    }
    if (has_pair) {
        TRY(check_key_pair(out, err));
    }
    return is_complete(out) ? ST_OK : err_no_memory(err);
}

enum fs_status kube_credentials_parse(struct kube_credentials *out, const char *text, size_t length,
                                      const char *api_version, struct err *err)
{
    SECRET_BUF(json);
    enum fs_status status = kube_yaml_to_json(text, length, &json, NULL);
    struct json_span root = json_span_buf(&json);
    if (status != ST_OK || !json_is_text(kube_yaml_member(root, "kind"), "", "ExecCredential")) {
        status = err_set(err, ST_INVALID, "its output is not an ExecCredential in JSON");
    } else if (!json_is_text(kube_yaml_member(root, "apiVersion"), "", api_version)) {
        return err_set(err, ST_INVALID, "its output does not have the kubeconfig's apiVersion, %s",
                       api_version);
    } else {
        TRY(parse_status(out, kube_yaml_member(root, "status"), err));
    }
    return status;
}

static void put_cluster_info(struct json_out *json, const struct kubeconfig *config, const char *ca)
{
    json_open(json, "cluster", '{');
    json_text(json, "server", config->server);
    json_text_if_any(json, "tls-server-name", config->tls_server_name);
    if (config->is_insecure) {
        json_bool(json, "insecure-skip-tls-verify", true);
    }
    if (ca[0] != '\0') {
        struct strbuf *out = json_out_key(json, "certificate-authority-data");
        strbuf_put_char(out, '"');
        base64_put(out, ca, strlen(ca), BASE64_STANDARD);
        strbuf_put_char(out, '"');
    }
    json_text_if_any(json, "proxy-url", config->proxy_url);
    if (config->disables_compression) {
        json_bool(json, "disable-compression", true);
    }
    const char *extension = config->exec.cluster_config;
    json_raw(json, "config", extension != NULL ? extension : "null");
    json_close(json, '}');
}

static void put_exec_info(struct strbuf *out, const struct kubeconfig *config, const char *ca)
{
    strbuf_put(out, "KUBERNETES_EXEC_INFO=");
    struct json_out json = json_out_object(out);
    json_text(&json, "kind", "ExecCredential");
    json_text(&json, "apiVersion", config->exec.api_version);
    json_open(&json, "spec", '{');
    if (config->exec.provides_cluster_info) {
        put_cluster_info(&json, config, ca);
    }
    json_bool(&json, "interactive", false);
    json_close(&json, '}');
    json_close(&json, '}');
}

static void set_variable(const char **variables, const char *line)
{
    size_t length = strcspn(line, "=") + 1;
    while (*variables != NULL && strncmp(*variables, line, length) != 0) {
        variables++;
    }
    *variables = line;
}

/* Our environment, overridden by the kubeconfig's variables; free() it. */
static const char **build_environment(const struct kubeconfig_exec *exec, const char *info)
{
    size_t count = 0;
    while (environ[count] != NULL) {
        count++;
    }
    const char **variables = calloc(count + KUBECONFIG_MAX_ARGUMENTS + 2, sizeof(*variables));
    if (variables != NULL) {
        memcpy(variables, environ, count * sizeof(*variables));
        for (const char *const *line = exec->env; *line != NULL; line++) {
            set_variable(variables, *line);
        }
        set_variable(variables, info);
    }
    return variables;
}

static enum fs_status report_plugin(const struct kubeconfig_exec *exec,
                                    const struct subprocess_result *result, const struct err *cause,
                                    struct err *err)
{
    const char *known[2 * KUBECONFIG_MAX_ARGUMENTS + 2] = {result->output.text};
    char detail[REDACT_BYTES];
    size_t count = 1;
    for (const char *const *line = exec->env; *line != NULL; line++) {
        if (strcasestr(*line, "PROFILE=") == NULL) {
            known[count++] = strchr(*line, '=') + 1;
        }
    }
    for (const char *const *arg = exec->argv + 1; *arg != NULL; arg++) {
        const char *flag = strchr(*arg, '=') != NULL ? *arg : arg[-1];
        if (strcasestr(flag, "secret") != NULL || strcasestr(flag, "password") != NULL ||
            strcasestr(flag, "-token") != NULL) {
            known[count++] = flag[0] == '-' ? *arg : "";
        }
    }
    const char *text = result->errors.text;
    if (cause->status == ST_NOT_FOUND) {
        text = exec->install_hint != NULL ? exec->install_hint : "install it, or add it to PATH";
    }
    redact_text(detail, text, strlen(text), known);
    return err_set(err, cause->status, "%s%s%s", cause->text, detail[0] != '\0' ? ": " : "",
                   detail);
}

enum fs_status kube_credentials_exec(struct kube_credentials *out, const struct kubeconfig *config,
                                     const char *ca, const atomic_bool *is_stopping,
                                     struct err *err)
{
    char name[96];
    struct err cause = {0};
    struct subprocess_result result;
    (void)snprintf(name, sizeof(name), "exec plugin %.64s",
                   nats_secret_name(path_name(config->exec.argv[0])));
    (void)text_drop_partial(name);
    SECRET_BUF(info);
    put_exec_info(&info, config, ca);
    AUTO_FREE const char **variables =
        info.has_failed ? NULL : build_environment(&config->exec, info.text);
    if (variables == NULL) {
        return err_no_memory(err);
    }
    const struct subprocess plugin = {.name = name,
                                      .argv = config->exec.argv,
                                      .envp = variables,
                                      .timeout_ns = PLUGIN_TIMEOUT_NS,
                                      .max_output_bytes = MAX_BYTES,
                                      .is_stopping = is_stopping};
    enum fs_status status = subprocess_run(&plugin, &result, &cause);
    if (status != ST_OK) {
        (void)report_plugin(&config->exec, &result, &cause, err);
    } else if (kube_credentials_parse(out, result.output.text, result.output.length,
                                      config->exec.api_version, &cause) != ST_OK) {
        status = err_set(err, cause.status, "%s: %s", name, cause.text);
    }
    subprocess_result_end(&result);
    return status;
}
