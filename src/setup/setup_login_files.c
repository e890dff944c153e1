/*
 * setup_login_files.c - see setup_login_files.h.
 */
#include "farshore/setup/setup_login_files.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/file.h"
#include "farshore/net/nats_address.h"

#define MOST_FILE_BYTES (4 << 20)

/* A file that the configuration names. */
struct login_file {
    const char *key, *name, *content;
    size_t path_at, text_at; /* in struct nats_login; the same if there is only one */
    bool is_tls;             /* else its name follows that of a login */
};

#define AT(member) offsetof(struct nats_login, member)

static const struct login_file files[] = {
    {"creds_file", ".creds", "the creds", AT(creds_file), AT(creds), false},
    {"nkey_file", ".nk", "the nkey seed", AT(nkey_file), AT(nkey), false},
    {"user_file", ".user", "the user name", AT(user), AT(user), false},
    {"password_file", ".password", "the password", AT(password), AT(password), false},
    {"token_file", ".token", "the token", AT(token), AT(token), false},
    {"ca", "ca.pem", "the CA certificates", AT(ca_file), AT(ca_file), true},
    {"cert", "cert.pem", "the client certificate", AT(cert_file), AT(cert_file), true},
    {"key", "key.pem", "the certificate's key", AT(key_file), AT(key_file), true},
};

static const char *member_of(const struct login *login, size_t offset)
{
    const char *text = NULL;
    memcpy(&text, (const char *)&login->login + offset, sizeof(text));
    return text;
}

/* A path or a secret, only to be compared; NULL if the login needs no such file. */
static const char *source_of(const struct login *login, const struct login_file *file)
{
    const char *path = member_of(login, file->path_at);
    return login->url_count == 0 ? NULL : path != NULL ? path : member_of(login, file->text_at);
}

/* The first region whose file has the same source. With `source` NULL: that has such a file at all. */
static size_t first_with(const struct login *logins, const struct login_file *file,
                         const char *source)
{
    size_t at = 0;
    while (source_of(&logins[at], file) == NULL ||
           (source != NULL && strcmp(source_of(&logins[at], file), source) != 0)) {
        at++;
    }
    return at;
}

/* Regions share a file where they can. One that differs from the first has its region's name. */
static void put_file_name(const struct login *logins, size_t region, const struct login_file *file,
                          const char *login, struct strbuf *out)
{
    size_t owner = first_with(logins, file, source_of(&logins[region], file));
    if (owner != first_with(logins, file, NULL)) {
        STRBUF_PUT(out, logins[owner].region->name, ".");
    }
    STRBUF_PUT(out, file->is_tls ? "" : login, file->name);
}

void login_files_put_list(const struct login *logins, size_t count, const char *login,
                          struct strbuf *out)
{
    for (size_t region = 0; region < count; region++) {
        for (size_t i = 0; i < ARRAY_COUNT(files); i++) {
            const char *source = source_of(&logins[region], &files[i]);
            if (source == NULL || first_with(logins, &files[i], source) != region) {
                continue;
            }
            const char *path = member_of(&logins[region], files[i].path_at);
            strbuf_put(out, "#   ");
            put_file_name(logins, region, &files[i], login, out);
            STRBUF_PUT(out, ": ", files[i].content);
            if (text_equal(login, "view") && files[i].path_at == AT(creds_file)) {
                strbuf_put(out, ", a copy of farshore-gate.creds");
            } else if (files[i].is_tls && path != NULL && text_is_clean(path, strlen(path))) {
                STRBUF_PUT(out, ", here in ", path);
            }
            strbuf_put(out, "\n");
        }
    }
}

/* The files of a login, or with NULL those of TLS. Returns whether there are any. */
static bool put_files(const struct login *logins, size_t region, const char *login,
                      struct strbuf *out)
{
    bool is_tls = login == NULL;
    bool has_any = false;
    for (size_t i = 0; i < ARRAY_COUNT(files); i++) {
        if (files[i].is_tls == is_tls && source_of(&logins[region], &files[i]) != NULL) {
            STRBUF_PUT(out, has_any ? ", " : "", files[i].key, ": \"");
            put_file_name(logins, region, &files[i], login, out);
            strbuf_put(out, "\"");
            has_any = true;
        }
    }
    return has_any;
}

/* A context's URL may have a login before its host. */
static void put_url(const char *url, struct strbuf *out)
{
    const char *scheme_end = strstr(url, "://");
    const char *login_end = strrchr(url, '@');
    TEXT_BUF_IN(bare, out->alloc);
    if (login_end != NULL && scheme_end != NULL && scheme_end < login_end) {
        strbuf_put_bytes(&bare, url, (size_t)(scheme_end - url) + strlen("://"));
    }
    strbuf_put(&bare, login_end != NULL ? login_end + 1 : url);
    strbuf_put_json(out, bare.text);
    out->has_failed = out->has_failed || bare.has_failed;
}

void login_files_put_login(const struct login *logins, size_t region, const char *name,
                           struct strbuf *out)
{
    strbuf_put(out, "{");
    bool has_files = put_files(logins, region, name, out);
    strbuf_put(out, has_files ? "}" : "anonymous: true}");
}

void login_files_put_tls(const struct login *logins, size_t region, const char *before,
                         struct strbuf *out)
{
    const struct nats_login *nats = &logins[region].login;
    if (nats->use_tls || nats->tls_first || nats->ca_file != NULL || nats->cert_file != NULL) {
        STRBUF_PUT(out, before, "tls: {");
        bool has_files = put_files(logins, region, NULL, out);
        STRBUF_PUT(out, nats->tls_first && has_files ? ", " : "",
                   nats->tls_first ? "handshake_first: true" : "", "}");
    }
}

void login_files_put_urls(const struct login *login, struct strbuf *out)
{
    strbuf_put(out, "urls: [");
    for (size_t i = 0; i < login->url_count; i++) {
        strbuf_put(out, i > 0 ? ", " : "");
        put_url(login->urls[i], out);
    }
    strbuf_put(out, "]");
}

bool login_files_has_loopback(const struct login *login)
{
    static const char *const patterns[] = {"127.*.*.[0-9]*", "0.0.0.0*", "\\[::1]*", "localhost",
                                           "localhost:*"};
    for (size_t i = 0; i < login->url_count; i++) {
        for (size_t k = 0; k < ARRAY_COUNT(patterns); k++) {
            if (fnmatch(patterns[k], nats_url_address(login->urls[i]), FNM_CASEFOLD) == 0) {
                return true;
            }
        }
    }
    return false;
}

static enum fs_status write_file(const struct login *login, const struct login_file *file,
                                 const char *folder, const char *name, struct err *err)
{
    const char *text = file->is_tls ? NULL : member_of(login, file->text_at);
    const char *path = member_of(login, file->path_at);
    struct strbuf content;
    strbuf_init(&content, alloc_wiped());
    if (text != NULL) {
        STRBUF_PUT(&content, text, "\n");
    } else if (file_read(path, FILE_REGULAR, MOST_FILE_BYTES, &content, NULL) != ST_OK) {
        (void)err_set(err, ST_IO, "cannot read %s: %s", path, strerror(errno));
        strbuf_destroy(&content);
        return ST_IO;
    }
    return dir_write_text(folder, name, &content, err);
}

enum fs_status login_files_write(const struct login *logins, size_t count, const char *name,
                                 const char *folder, struct err *err)
{
    enum fs_status status = ST_OK;
    TEXT_BUF(file);
    for (size_t region = 0; region < count; region++) {
        for (size_t i = 0; status == ST_OK && i < ARRAY_COUNT(files); i++) {
            if (source_of(&logins[region], &files[i]) != NULL) {
                strbuf_reset(&file);
                put_file_name(logins, region, &files[i], name, &file);
                status = write_file(&logins[region], &files[i], folder, file.text, err);
            }
        }
    }
    return status;
}

struct login *login_files_open(const struct config *config, const struct config_login *which,
                               struct err *err)
{
    const struct config_region *regions = config->regions.rows;
    struct login *logins = calloc(config->regions.count, sizeof(*logins));
    if (logins == NULL) {
        (void)err_no_memory(err);
        return NULL;
    }
    for (size_t i = 0; i < config->regions.count; i++) {
        const struct config_list *urls = &regions[i].service_urls;
        logins[i] = (struct login){.region = &regions[i], .which = which, .cancel_fd = -1};
        if ((!config_region_has_urls(&regions[i]) && urls->count == 0) ||
            (regions[i].domain == NULL && config_is_across_domains(config))) {
            continue;
        }
        login_resolve(&logins[i], config->path);
        if (logins[i].status != ST_OK) {
            (void)err_set(err, logins[i].status, "cannot read %s login of %s: %s",
                          which == NULL ? "the view" : "a", regions[i].name, logins[i].err.text);
            login_files_close(logins, config->regions.count);
            return NULL;
        }
        if (urls->count > 0) {
            logins[i].urls = urls->rows;
            logins[i].url_count = urls->count;
        }
    }
    return logins;
}

void login_files_close(struct login *logins, size_t count)
{
    for (size_t i = 0; logins != NULL && i < count; i++) {
        login_forget(&logins[i]);
    }
    free(logins);
}
