/*
 * nats_options.c - what every NATS connection of farshore has in common.
 *
 * Why:   nats.c's defaults suit applications: two minutes to notice a frozen server, 8 MB of
 *        publishes buffered during a reconnect, and connections to discovered servers.
 * How:   a ping every 2 s, of which two may be missed, finds a dead link within 6 s. A connection
 *        uses only its region's URLs. Without a reconnect buffer, nothing is ever sent late.
 * Rules: no message from here holds a secret.
 * See:   include/farshore/net/nats_conn.h
 */
#include "nats_options.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/net/nats_secret.h"
#include "nats_creds.h"
#include "nats_tls.h"
#include "nats_url.h"

#define PING_INTERVAL_MS 2000
#define PINGS_OUT 2
#define WRITE_DEADLINE_MS 2000
#define LOGIN_TEXTS 11

/* Every text of a login, for copy and clear. */
static void login_texts(const char **texts[LOGIN_TEXTS], struct nats_login *login)
{
    texts[0] = &login->user;
    texts[1] = &login->password;
    texts[2] = &login->token;
    texts[3] = &login->nkey_file;
    texts[4] = &login->creds_file;
    texts[5] = &login->ca_file;
    texts[6] = &login->cert_file;
    texts[7] = &login->key_file;
    texts[8] = &login->expected_host;
    texts[9] = &login->nkey;
    texts[10] = &login->creds;
}

bool nats_login_copy(struct nats_login *to, const struct nats_login *from)
{
    const char **texts[LOGIN_TEXTS];
    bool is_complete = true;
    *to = *from;
    login_texts(texts, to);
    for (size_t i = 0; i < LOGIN_TEXTS; i++) {
        if (*texts[i] != NULL) {
            *texts[i] = strdup(*texts[i]);
            is_complete = is_complete && *texts[i] != NULL;
        }
    }
    return is_complete;
}

void nats_login_clear(struct nats_login *login)
{
    const char **texts[LOGIN_TEXTS];
    login_texts(texts, login);
    for (size_t i = 0; i < LOGIN_TEXTS; i++) {
        nats_secret_free(*texts[i]);
        *texts[i] = NULL;
    }
}

static bool wants_tls(const char *const *urls, size_t url_count, const struct nats_login *login)
{
    for (size_t i = 0; i < url_count; i++) {
        if (strncmp(urls[i], "tls://", 6) == 0) {
            return true;
        }
    }
    return login->use_tls || login->tls_first || login->ca_file != NULL || login->cert_file != NULL;
}

/*
 * nats.c copies user, password and token into the JSON of CONNECT unescaped. The separators of a
 * URL are escaped as well, so that the result can also stand inside one.
 */
static void put_escaped(struct strbuf *out, const char *text)
{
    for (; *text != '\0'; text++) {
        if ((unsigned char)*text <= ' ' || strchr("\"\\:@,%/", *text) != NULL) {
            strbuf_printf(out, "\\u%04x", (unsigned)*text);
        } else {
            strbuf_put_char(out, *text);
        }
    }
}

static natsStatus set_user(natsOptions *options, const struct nats_login *login)
{
    const char *const plain[] = {login->user, login->password, login->token};
    struct strbuf escaped[3];
    natsStatus status = NATS_OK;
    for (size_t i = 0; i < 3; i++) {
        strbuf_init(&escaped[i], alloc_wiped());
        put_escaped(&escaped[i], plain[i] != NULL ? plain[i] : "");
        status = escaped[i].has_failed ? NATS_NO_MEMORY : status;
    }
    if (status == NATS_OK && login->user != NULL) {
        status = natsOptions_SetUserInfo(options, escaped[0].text, escaped[1].text);
    }
    if (status == NATS_OK && login->token != NULL) {
        status = natsOptions_SetToken(options, escaped[2].text);
    }
    for (size_t i = 0; i < 3; i++) {
        strbuf_destroy(&escaped[i]);
    }
    return status;
}

static void put_url_part(struct strbuf *out, const char *text, size_t length)
{
    SECRET_BUF(plain);
    nats_url_decode(&plain, text, length);
    put_escaped(out, plain.text);
    out->has_failed = out->has_failed || plain.has_failed;
}

/* A copy whose login reaches the server as the nats CLI would send it; NULL without memory. */
static char *url_for_library(const char *url)
{
    struct nats_url parts = nats_url_split(url);
    SECRET_BUF(out);
    strbuf_put_bytes(&out, url, parts.user);
    put_url_part(&out, url + parts.user, parts.user_length);
    strbuf_put(&out, parts.password_length > 0 ? ":" : "");
    put_url_part(&out, url + parts.password, parts.password_length);
    strbuf_put(&out, parts.host > parts.user ? "@" : "");
    strbuf_put(&out, url + parts.host);
    return out.has_failed ? NULL : strdup(out.text);
}

static natsStatus set_servers(natsOptions *options, const char *const *urls, size_t url_count)
{
    AUTO_FREE const char **servers = calloc(url_count + 1, sizeof(*servers));
    if (servers == NULL) {
        return NATS_NO_MEMORY;
    }
    bool is_complete = true;
    for (size_t i = 0; i < url_count; i++) {
        servers[i] = url_for_library(urls[i]);
        is_complete = is_complete && servers[i] != NULL;
    }
    natsStatus status =
        is_complete ? natsOptions_SetServers(options, servers, (int)url_count) : NATS_NO_MEMORY;
    for (size_t i = 0; i < url_count; i++) {
        nats_secret_free(servers[i]);
    }
    return status;
}

static natsStatus set_timing(natsOptions *options)
{
    natsStatus status = natsOptions_SetTimeout(options, NATS_CONNECT_MS);
    if (status == NATS_OK) {
        status = natsOptions_SetPingInterval(options, PING_INTERVAL_MS);
    }
    if (status == NATS_OK) {
        status = natsOptions_SetMaxPingsOut(options, PINGS_OUT);
    }
    if (status == NATS_OK) {
        status = natsOptions_SetMaxReconnect(options, -1);
    }
    if (status == NATS_OK) {
        status = natsOptions_SetWriteDeadline(options, WRITE_DEADLINE_MS);
    }
    return status;
}

static natsStatus set_behavior(natsOptions *options, const char *name)
{
    natsStatus status = natsOptions_SetName(options, name);
    if (status == NATS_OK) {
        status = natsOptions_SetIgnoreDiscoveredServers(options, true);
    }
    if (status == NATS_OK) {
        /* Buffer nothing during a reconnect; even a size of 1 would admit one message. */
        status = natsOptions_SetReconnectBufSize(options, 0);
    }
    if (status == NATS_OK) {
        status = natsOptions_SetFailRequestsOnDisconnect(options, true);
    }
    if (status == NATS_OK) {
        status = natsOptions_UseGlobalMessageDelivery(options, true);
    }
    if (status == NATS_OK) {
        status = natsOptions_SetSendAsap(options, true);
    }
    return status;
}

DEFINE_AUTO(natsOptions_Destroy, natsOptions *)

enum fs_status nats_options_make(natsOptions **out, const char *name, const char *const *urls,
                                 size_t url_count, const struct nats_login *login, int *keys_fd,
                                 struct err *err)
{
    for (size_t i = 0; i < url_count; i++) {
        const char *problem = nats_url_problem(urls[i]); /* nats.c would quote the bad part */
        if (problem != NULL) {
            return err_set(err, ST_INVALID, "%s", problem);
        }
    }
    AUTO(natsOptions_Destroy_at) natsOptions *options = NULL;
    natsStatus status = natsOptions_Create(&options);
    if (status == NATS_OK) {
        status = set_servers(options, urls, url_count);
    }
    if (status == NATS_OK) {
        status = set_user(options, login);
    }
    if (status == NATS_OK) {
        status = set_timing(options);
    }
    if (status == NATS_OK) {
        status = set_behavior(options, name);
    }
    if (status != NATS_OK) {
        return err_set(err, ST_INVALID, "connection options: %s", natsStatus_GetText(status));
    }
    if (wants_tls(urls, url_count, login)) {
        TRY(nats_tls_set(options, login, err));
    }
    TRY(nats_creds_set(options, login, keys_fd, err));
    *out = TAKE(options);
    return ST_OK;
}
