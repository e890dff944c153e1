/*
 * nats_creds.c - find the user JWT and the seed in creds, check them, and hand them to nats.c.
 *
 * Why:   nats.c 3.4 takes creds only as a path, fails on CRLF, and quotes that path in its errors.
 * How:   JWT and seed are found by their shape, whatever surrounds them, and written in canonical
 *        form to a memory file. nats.c's signing callbacks are avoided: it releases the
 *        connection's lock around them, so a publish could leave before CONNECT.
 * Rules: no message holds a JWT or a seed. The JWT's signature is the server's to verify.
 * See:   tests/unit/net/login/test_nats_login.c
 */
#include "nats_creds.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cjson/cJSON.h>

#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/net/nats_secret.h"
#include "nkey.h"

#define BASE64URL "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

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
    struct strbuf json;
    const char *payload = jwt + strcspn(jwt, ".") + 1;
    strbuf_init(&json, alloc_wiped());
    bool is_decoded = nats_secret_decode(&json, payload, strcspn(payload, "."));
    cJSON *claims = is_decoded ? cJSON_Parse(json.text) : NULL;
    strbuf_destroy(&json);
    return claims;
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

static bool write_creds(const struct creds *creds, int fd)
{
    struct strbuf text;
    strbuf_init(&text, alloc_wiped());
    if (creds->jwt != NULL) {
        strbuf_put(&text, "-----BEGIN NATS USER JWT-----\n");
        strbuf_put_bytes(&text, creds->jwt, creds->jwt_length);
        strbuf_put(&text, "\n------END NATS USER JWT------\n");
    }
    strbuf_put(&text, "-----BEGIN USER NKEY SEED-----\n");
    strbuf_put(&text, creds->seed);
    strbuf_put(&text, "\n------END USER NKEY SEED------\n");
    bool is_written = !text.has_failed && file_write_all(fd, text.text, text.length);
    strbuf_destroy(&text);
    return is_written;
}

static enum fs_status set_memory_file(natsOptions *options, const struct creds *creds, int *keys_fd,
                                      struct err *err)
{
    char path[64];
    *keys_fd = memfd_create("login", MFD_CLOEXEC);
    if (*keys_fd < 0 || !write_creds(creds, *keys_fd)) {
        return err_set_errno(err, ST_IO, errno, "cannot create a memory file for the login");
    }
    (void)snprintf(path, sizeof(path), "/proc/self/fd/%d", *keys_fd);
    natsStatus status = creds->jwt != NULL
                            ? natsOptions_SetUserCredentialsFromFiles(options, path, NULL)
                            : natsOptions_SetNKeyFromSeed(options, creds->user, path);
    return status == NATS_OK ? ST_OK
                             : err_set(err, ST_INVALID, "login: %s", natsStatus_GetText(status));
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
