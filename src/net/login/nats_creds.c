/*
 * nats_creds.c - find the user JWT and the seed in creds, check them, and hand them to nats.c.
 *
 * Why:   nats.c 3.4 takes creds only as a path, fails on CRLF, and quotes that path in its errors.
 * How:   JWT and seed are found by their shape, whatever surrounds them, and written in canonical
 *        form to a memory file. nats.c's signing callbacks are used only where that file has no path,
 *        for lack of /proc: it releases the connection's lock around them, so at a reconnect a
 *        publish could leave before CONNECT, and the server would refuse that attempt.
 * Rules: no message holds a JWT or a seed. The JWT's signature is the server's to verify.
 * See:   tests/unit/net/login/test_nats_login.c
 */
#include "nats_creds.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cjson/cJSON.h>

#include "farshore/base/file.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/login_refusal.h"
#include "farshore/net/nats_secret.h"
#include "nkey.h"

#define BASE64URL "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
#define JWT_BEGINS "-----BEGIN NATS USER JWT-----\n"
#define SEED_BEGINS "-----BEGIN USER NKEY SEED-----\n"

/* The seed of 32 zero bytes. nats.c always signs; servers ignore that for a bearer token. */
#define BEARER_SEED "SUAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAEQ"

struct creds {
    struct strbuf file;
    const char *jwt; /* inside the file or the login; NULL for a plain nkey */
    size_t jwt_length;
    char seed[NKEY_TEXT_BYTES];
    char user[NKEY_TEXT_BYTES];
};

static const char *find_jwt(const char *text, size_t *length)
{
    for (const char *at = strstr(text, "eyJ"); at != NULL;) {
        size_t dots = 0;
        *length = strspn(at, BASE64URL ".");
        for (size_t i = 0; i < *length; i++) {
            dots += at[i] == '.' ? 1 : 0;
        }
        if (dots == 2) {
            return at;
        }
        at = strstr(at + *length, "eyJ");
    }
    return NULL;
}

bool nats_creds_has_jwt(const char *text)
{
    size_t length = 0;
    return find_jwt(text, &length) != NULL;
}

static cJSON *parse_claims(const char *jwt)
{
    const char *payload = jwt + strcspn(jwt, ".") + 1;
    SECRET_BUF(json);
    bool is_decoded = nats_secret_decode(&json, payload, strcspn(payload, "."));
    return is_decoded ? cJSON_Parse(json.text) : NULL;
}

/* What is wrong with the JWT or with its seed; NULL when nothing is. */
static const char *claims_problem(struct creds *creds, int64_t now_s)
{
    const char *problem = NULL;
    cJSON *claims = parse_claims(creds->jwt);
    const char *subject = cJSON_GetStringValue(cJSON_GetObjectItem(claims, "sub"));
    const cJSON *expiry = cJSON_GetObjectItem(claims, "exp");
    bool is_bearer =
        cJSON_IsTrue(cJSON_GetObjectItem(cJSON_GetObjectItem(claims, "nats"), "bearer_token"));
    if (subject == NULL || subject[0] != 'U') {
        problem = "the JWT is damaged or is not a user's";
    } else if (cJSON_IsNumber(expiry) && expiry->valuedouble > 0 &&
               expiry->valuedouble < (double)now_s) {
        problem = "the user JWT has expired; generate new creds";
    } else if (is_bearer && creds->seed[0] == '\0') {
        text_copy(creds->seed, sizeof(creds->seed), BEARER_SEED);
        text_copy(creds->user, sizeof(creds->user), subject);
    } else if (creds->seed[0] == '\0') {
        problem = "no valid user seed (SU...) follows the JWT";
    } else if (!is_bearer && strcmp(subject, creds->user) != 0) {
        problem = "the seed belongs to another user than the JWT";
    }
    cJSON_Delete(claims);
    return problem;
}

/* creds->seed stays empty when the login has neither creds nor an nkey. Always wipe_creds() it. */
static enum fs_status load_creds(struct creds *creds, const struct nats_login *login, int64_t now_s,
                                 struct err *err)
{
    bool has_jwt = login->creds != NULL || login->creds_file != NULL;
    const char *kind = has_jwt ? "creds" : "nkey";
    const char *text = has_jwt ? login->creds : login->nkey;
    const char *path = has_jwt ? login->creds_file : login->nkey_file;
    memset(creds, 0, sizeof(*creds));
    strbuf_init(&creds->file, alloc_wiped());
    if (path != NULL) {
        struct err cause = {0};
        if (nats_secret_read(&creds->file, path, &cause) != ST_OK) {
            return err_set(err, cause.status, "%s file %s", kind, cause.text);
        }
        text = creds->file.text;
    }
    if (text == NULL) {
        return ST_OK;
    }
    const char *problem = NULL;
    bool has_seed = nkey_find_user(text, strlen(text), creds->seed, creds->user);
    if (has_jwt) {
        creds->jwt = find_jwt(text, &creds->jwt_length);
        problem = creds->jwt != NULL
                      ? claims_problem(creds, now_s)
                      : "no user JWT found; expected what \"nsc generate creds\" prints";
    } else if (!has_seed) {
        problem = "no valid user seed (SU...) found";
    }
    return problem == NULL
               ? ST_OK
               : err_set(err, ST_INVALID, "%s%s%s: %s", kind, path != NULL ? " file " : "",
                         path != NULL ? nats_secret_name(path) : "", problem);
}

static void wipe_creds(struct creds *creds)
{
    strbuf_destroy(&creds->file);
    explicit_bzero(creds, sizeof(*creds));
}

enum fs_status nats_login_check_keys(const struct nats_login *login, int64_t now_s, char *user_key,
                                     struct err *err)
{
    struct creds creds;
    enum fs_status status = load_creds(&creds, login, now_s, err);
    if (user_key != NULL) {
        text_copy(user_key, NATS_USER_KEY_BYTES, creds.user);
    }
    wipe_creds(&creds);
    return status;
}

static int64_t read_seconds(const cJSON *claims, const char *name)
{
    double seconds = cJSON_GetNumberValue(cJSON_GetObjectItem(claims, name));
    return seconds > 0 && seconds < 1e15 ? (int64_t)seconds : 0; /* exact in that range */
}

struct validity nats_creds_validity(const struct nats_login *login)
{
    struct creds creds;
    (void)load_creds(&creds, login, 0, NULL);
    cJSON *claims = creds.jwt != NULL ? parse_claims(creds.jwt) : NULL;
    const struct validity validity = {read_seconds(claims, "iat"), read_seconds(claims, "exp")};
    cJSON_Delete(claims);
    wipe_creds(&creds);
    return validity;
}

static bool write_creds(const struct creds *creds, int fd)
{
    SECRET_BUF(text);
    if (creds->jwt != NULL) {
        strbuf_put(&text, JWT_BEGINS);
        strbuf_put_bytes(&text, creds->jwt, creds->jwt_length);
        strbuf_put(&text, "\n------END NATS USER JWT------\n");
    }
    strbuf_put(&text, SEED_BEGINS);
    strbuf_put(&text, creds->seed);
    strbuf_put(&text, "\n------END USER NKEY SEED------\n");
    return !text.has_failed && file_write_all(fd, text.text, text.length);
}

/* The line after a heading in the memory file, whose descriptor is the closure. Wipe and free it. */
static char *read_line_after(const char *heading, void *closure)
{
    int fd = (int)(intptr_t)closure;
    struct stat info;
    size_t bytes = fstat(fd, &info) == 0 ? (size_t)info.st_size : 0;
    AUTO_FREE char *text = calloc(1, bytes + 1);
    if (text == NULL) {
        return NULL;
    }
    const char *at = file_read_at(fd, 0, text, bytes) ? strstr(text, heading) : NULL;
    char *line =
        at != NULL ? strndup(at + strlen(heading), strcspn(at + strlen(heading), "\n")) : NULL;
    explicit_bzero(text, bytes);
    return line;
}

static natsStatus give_jwt(char **jwt, char **, void *closure)
{
    *jwt = read_line_after(JWT_BEGINS, closure);
    return *jwt != NULL ? NATS_OK : NATS_IO_ERROR;
}

static natsStatus sign_nonce(char **, unsigned char **signature, int *length, const char *nonce,
                             void *closure)
{
    AUTO_FREE char *seed = read_line_after(SEED_BEGINS, closure);
    if (seed == NULL) {
        return NATS_IO_ERROR;
    }
    /* A server that wants no signature sends no nonce, and nats_Sign() refuses an empty one. */
    natsStatus status =
        nats_Sign(seed, nonce != NULL && nonce[0] != '\0' ? nonce : "-", signature, length);
    explicit_bzero(seed, strlen(seed));
    return status;
}

static natsStatus set_keys(natsOptions *options, const struct creds *creds, int fd)
{
    char path[SYSTEM_FD_PATH_BYTES];
    void *closure = (void *)(intptr_t)fd; /* NOLINT(performance-no-int-to-ptr) */
    if (system_descriptor_path(fd, path)) {
        return creds->jwt != NULL ? natsOptions_SetUserCredentialsFromFiles(options, path, NULL)
                                  : natsOptions_SetNKeyFromSeed(options, creds->user, path);
    }
    return creds->jwt != NULL ? natsOptions_SetUserCredentialsCallbacks(options, give_jwt, closure,
                                                                        sign_nonce, closure)
                              : natsOptions_SetNKey(options, creds->user, sign_nonce, closure);
}

static enum fs_status set_memory_file(natsOptions *options, const struct creds *creds, int *keys_fd,
                                      struct err *err)
{
    *keys_fd = system_memory_file("login");
    if (*keys_fd < 0 || !write_creds(creds, *keys_fd)) {
        return err_set_errno(err, ST_IO, errno, "cannot create a memory file for the login");
    }
    natsStatus status = set_keys(options, creds, *keys_fd);
    return status == NATS_OK
               ? ST_OK
               : err_set(err, ST_INVALID, LOGIN_UNREADABLE_TEXT ": %s", natsStatus_GetText(status));
}

enum fs_status nats_creds_set(natsOptions *options, const struct nats_login *login, int *keys_fd,
                              struct err *err)
{
    struct creds creds;
    enum fs_status status = load_creds(&creds, login, 0, err);
    if (status == ST_OK && creds.seed[0] != '\0') {
        status = set_memory_file(options, &creds, keys_fd, err);
    }
    wipe_creds(&creds);
    return status;
}
