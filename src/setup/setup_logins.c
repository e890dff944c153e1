/*
 * setup_logins.c - create farshore's users, and write their logins into the configuration.
 *
 * Rules: the changed configuration is a draft beside the file until it has been loaded, and each of
 *        its logins has connected. A password that exists is never replaced.
 * See:   tests/integration/setup/manual_steps.py and printed_logins.py
 */
#include "farshore/setup/setup_logins.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/subprocess.h"
#include "farshore/base/text_file.h"
#include "farshore/base/wait.h"
#include "farshore/config/config_edit.h"
#include "farshore/config/secret.h"
#include "farshore/net/nats_address.h"
#include "farshore/setup/setup_advice.h"
#include "farshore/setup/setup_login_files.h"

#define LOGINS "logins"
#define BACKUP "before-logins.yaml"
#define SCRIPT_NS (30 * NS_PER_MINUTE)
#define SCRIPT_OUTPUT_BYTES 1500
#define CLOSE_MS 1000

struct logins_ctx {
    const struct config *config;
    const char *root;
    char folder[FILE_PATH_BYTES];
    bool is_nsc;
    struct login present;                  /* the view login so far, in a region that responds */
    struct strbuf view, observe, sys, app; /* the new logins, as YAML */
    char *password;                        /* the last one of take_user() */
    struct strbuf *out;
    struct err *err;
};

static bool has_own_logins(const struct config_nats *own, const struct config_nats *shared)
{
    return (own->view.place.line != shared->view.place.line &&
            own->view.place.line != config_first_login(&shared->observe)->place.line) ||
           own->observe.rows != shared->observe.rows ||
           own->operator_login.sys.place.line != shared->operator_login.sys.place.line ||
           own->operator_login.app.rows != shared->operator_login.app.rows;
}

void setup_name_root(const struct config *config, char root[FILE_PATH_BYTES])
{
    const char *ending = strrchr(path_name(config->path), '.');
    int length = ending != NULL ? (int)(ending - config->path) : (int)strlen(config->path);
    (void)snprintf(root, FILE_PATH_BYTES, "%.*s.d", length, config->path);
}

enum fs_status setup_make_root(const struct config *config, char root[FILE_PATH_BYTES],
                               struct err *err)
{
    const struct config_region *regions = config->regions.rows;
    for (size_t i = 0; i < config->regions.count; i++) {
        if (regions[i].domain != NULL || has_own_logins(&regions[i].nats, &config->nats)) {
            return err_set(err, ST_REFUSED,
                           "region %s has its own logins or JetStream domain: use \"farshore setup "
                           "users\", \"setup gate\" and \"setup unit\" instead",
                           regions[i].name);
        }
    }
    setup_name_root(config, root);
    return dir_make_private(root, err);
}

bool setup_find_gate_login(const char *root, char path[FILE_PATH_BYTES], struct config_login *out)
{
    const struct config_secret file = {.source = SECRET_FILE, .text = path};
    const char *name = LOGINS "/farshore-gate.creds";
    *out = (struct config_login){.place.line = 1};
    if (dir_has(root, name)) {
        out->creds = file;
    } else {
        name = LOGINS "/farshore-gate.password";
        out->user = (struct config_secret){.source = SECRET_INLINE, .text = "farshore-gate"};
        out->password = file;
    }
    return dir_has(root, name) &&
           path_join(path, FILE_PATH_BYTES, path_name(root), name, NULL) == ST_OK;
}

/* ---- the users ---- */

/* A user that `setup users` printed has its password in the variable, and keeps it. */
static void create_password(const struct logins_ctx *ctx, const char *file, const char *variable)
{
    uint64_t random[2];
    struct strbuf text;
    const char *existing = getenv(variable);
    strbuf_init(&text, alloc_wiped());
    if (existing != NULL && existing[0] != '\0') {
        strbuf_put(&text, existing);
    } else if (getentropy(random, sizeof(random)) == 0) {
        strbuf_printf(&text, "%016" PRIx64 "%016" PRIx64, random[0], random[1]);
    } else {
        text.has_failed = true;
    }
    (void)dir_write_text(ctx->folder, file, &text, ctx->err);
}

static const char *take_user(void *context, enum setup_role role, const char *user,
                             const char *variable)
{
    struct logins_ctx *ctx = context;
    struct strbuf *const values[] = {
        [SETUP_ACCOUNT_VIEW] = &ctx->view,       [SETUP_VIEW] = &ctx->view,
        [SETUP_ACCOUNT_OBSERVE] = &ctx->observe, [SETUP_OBSERVE] = &ctx->observe,
        [SETUP_OPERATOR_SYS] = &ctx->sys,        [SETUP_OPERATOR_APP] = &ctx->app};
    struct strbuf *value = values[role];
    char path[FILE_PATH_BYTES];
    (void)snprintf(path, sizeof(path), "%s/" LOGINS "/%s.%s", path_name(ctx->root), user,
                   ctx->is_nsc ? "creds" : "password");
    if (value != NULL) {
        strbuf_put(value, value->length > 0 ? ",\n    " : "");
        if (ctx->is_nsc) {
            strbuf_put(value, "{creds_file: ");
        } else {
            STRBUF_PUT(value, "{user: ", user, ", password_file: ");
        }
        strbuf_put_json(value, path);
        strbuf_put(value, "}");
    }
    secret_forget(ctx->password);
    ctx->password = NULL;
    if (!ctx->is_nsc) {
        const struct config_secret secret = {.source = SECRET_FILE, .text = path};
        if (!dir_has(ctx->folder, path_name(path))) {
            create_password(ctx, path_name(path), variable);
        }
        (void)secret_fetch(&secret, ctx->config->path, -1, &ctx->password, ctx->err);
    }
    return ctx->password;
}

static enum fs_status write_users(struct logins_ctx *ctx, const struct setup_facts *facts)
{
    const char *name = ctx->is_nsc ? "users.sh" : "users.conf";
    struct strbuf text;
    strbuf_init(&text, alloc_wiped());
    setup_put_users(ctx->config, facts, take_user, ctx, &text);
    secret_forget(ctx->password);
    text.has_failed |= ctx->err->status != ST_OK || ctx->view.has_failed ||
                       ctx->observe.has_failed || ctx->sys.has_failed || ctx->app.has_failed;
    TRY(dir_write_text(ctx->folder, name, &text, ctx->err));
    STRBUF_PUT(ctx->out, "Wrote ", ctx->folder, "/", name, "\n");
    return ST_OK;
}

/* nsc wants the scheme nats:// even for TLS. */
static enum fs_status run_script(const struct logins_ctx *ctx)
{
    const struct nats_login *tls = &ctx->present.login;
    const char *const flags[] = {"--ca-cert", "--client-cert", "--client-key"};
    const char *const files[] = {tls->ca_file, tls->cert_file, tls->key_file};
    char paths[3][FILE_PATH_BYTES];
    TEXT_BUF(urls);
    for (size_t i = 0; i < ctx->present.url_count; i++) {
        STRBUF_PUT(&urls, i > 0 ? "," : "", "nats://", nats_url_address(ctx->present.urls[i]));
    }
    const char *argv[12] = {"sh", "users.sh", "-u", urls.text};
    size_t count = 4;
    for (size_t i = 0; i < ARRAY_COUNT(files); i++) {
        if (files[i] != NULL && realpath(files[i], paths[i]) != NULL) {
            argv[count++] = flags[i];
            argv[count++] = paths[i];
        }
    }
    argv[count] = tls->tls_first ? "--tls-first" : NULL;
    const struct subprocess script = {.name = "users.sh",
                                      .argv = argv,
                                      .directory = ctx->folder,
                                      .timeout_ns = SCRIPT_NS,
                                      .max_output_bytes = SCRIPT_OUTPUT_BYTES,
                                      .is_job = true};
    AUTO(subprocess_result_end) struct subprocess_result result = {0};
    enum fs_status status = subprocess_run(&script, &result, ctx->err);
    strbuf_put(ctx->out, status == ST_OK
                             ? "Created the users with nsc, and pushed their accounts.\n"
                             : result.output.text);
    return status;
}

/* ---- the proof ---- */

/* A pushed account takes a moment to reach every server, so a refusal is not final. */
static enum fs_status try_login(const struct login *login, struct err *err)
{
    const struct nats_client_options options = {
        .name = "farshore setup", .max_msgs = 1, .max_bytes = 1024, .is_eager = true};
    const struct nats_endpoint endpoint = login_region(login, &(struct nats_login_source){0});
    struct nats_link_status state = {0};
    enum fs_status status = ST_OK;
    struct wait wait = wait_begin(WAIT_CONNECTED);
    while (status == ST_OK && state.state != CONN_UP && wait_next(&wait)) {
        struct nats_client *client = NULL;
        struct nats_link link = {0};
        struct wait attempt = wait_begin_for(WAIT_DISCOVERY_LOGIN, wait.time.limit_ns);
        status = nats_client_open(&client, &options, err);
        if (status == ST_OK) {
            status = nats_client_connect(client, &link, &endpoint, NULL, err);
        }
        do {
            nats_link_status(&link, &state);
        } while (status == ST_OK && state.state != CONN_UP && !state.is_refused &&
                 wait_retry(&attempt));
        (void)nats_client_close(client, CLOSE_MS);
    }
    return state.state == CONN_UP
               ? ST_OK
               : err_set(err, state.is_refused ? ST_REFUSED : ST_TIMEOUT, "%s", state.reason);
}

/* Does nothing after an earlier failure. */
static void prove(const struct logins_ctx *ctx, const struct config_region *region,
                  const struct config_login *logins, size_t count)
{
    for (size_t i = 0; i < count && logins[i].place.line != 0 && ctx->err->status == ST_OK; i++) {
        struct login login = {.region = region, .which = &logins[i], .cancel_fd = -1};
        login_resolve(&login, ctx->config->path);
        if (login.status != ST_OK ||
            (login.url_count > 0 && try_login(&login, &login.err) != ST_OK)) {
            (void)err_set(ctx->err, login.err.status,
                          "%s cannot log in to %s: %.200s. The configuration is unchanged. %s, and "
                          "repeat this command",
                          ctx->is_nsc ? logins[i].creds.text : logins[i].user.text, region->name,
                          login.err.text,
                          ctx->is_nsc ? "Check that the region's servers have the pushed accounts"
                                      : "Merge users.conf into every server's accounts, restart "
                                        "the servers one by one");
        }
        login_forget(&login);
    }
}

static enum fs_status prove_file(const struct logins_ctx *ctx, const char *path)
{
    char gate_path[FILE_PATH_BYTES];
    struct config_login gate;
    struct config_problems problems;
    AUTO(config_destroy) struct config draft = {0};
    size_t gates = setup_find_gate_login(ctx->root, gate_path, &gate) ? 1 : 0;
    if (config_load(path, &draft, &problems) != ST_OK) {
        (void)err_set(ctx->err, ST_REFUSED,
                      "the configuration is unchanged, because it would become invalid: %s",
                      problems.rows[0].text);
    }
    const struct config_region *regions = draft.regions.rows;
    const struct config_nats *nats = &draft.nats;
    for (size_t i = 0; i < draft.regions.count; i++) {
        prove(ctx, &regions[i], &nats->view, 1);
        prove(ctx, &regions[i], nats->observe.rows, nats->observe.count);
        prove(ctx, &regions[i], &nats->operator_login.sys, 1);
        prove(ctx, &regions[i], nats->operator_login.app.rows, nats->operator_login.app.count);
        prove(ctx, &regions[i], &gate, gates);
    }
    return ctx->err->status;
}

/* ---- the configuration ---- */

/* Empties `value`. A failure is in ctx->err. */
static void set_key(const struct logins_ctx *ctx, struct strbuf *text, const char *key,
                    struct strbuf *value)
{
    text->has_failed |= value->has_failed;
    (void)config_edit_set(text, "/nats", key, value->text, ctx->err);
    strbuf_reset(value);
}

/* The TLS settings of a context would go with its login. */
static void keep_tls(const struct logins_ctx *ctx, struct strbuf *text, struct strbuf *value)
{
    const struct nats_login *context = &ctx->present.named.login, *tls = &ctx->present.login;
    const char *const keys[] = {"ca: ", "cert: ", "key: "};
    const char *const files[] = {tls->ca_file, tls->cert_file, tls->key_file};
    char path[FILE_PATH_BYTES];
    if (context->ca_file == NULL && context->cert_file == NULL && !context->tls_first) {
        return;
    }
    strbuf_put(value, tls->tls_first ? "{handshake_first: true" : "{");
    for (size_t i = 0; i < ARRAY_COUNT(files); i++) {
        if (files[i] != NULL) {
            bool is_resolved = files[i][0] != '/' && realpath(files[i], path) != NULL;
            STRBUF_PUT(value, value->length > 1 ? ", " : "", keys[i]);
            strbuf_put_json(value, is_resolved ? path : files[i]);
        }
    }
    strbuf_put(value, "}");
    set_key(ctx, text, "tls", value);
}

static enum fs_status set_logins(struct logins_ctx *ctx, struct strbuf *text)
{
    TEXT_BUF(value);
    strbuf_put(&value, "{");
    if (ctx->sys.length > 0) {
        STRBUF_PUT(&value, "\n  sys: ", ctx->sys.text, ",");
    }
    STRBUF_PUT(&value, "\n  app: [\n    ", ctx->app.text, "]}");
    set_key(ctx, text, "operator", &value);
    STRBUF_PUT(&value, "[\n    ", ctx->observe.text, "]");
    set_key(ctx, text, "observe", &value);
    set_key(ctx, text, "view", &ctx->view);
    keep_tls(ctx, text, &value);
    return ctx->err->status;
}

/* The file keeps its mode and owner, and a symbolic link to it stays one. */
static enum fs_status replace_config(const struct logins_ctx *ctx, const struct stat *before,
                                     const struct strbuf *old, const struct strbuf *text)
{
    const char *name = ctx->config->path;
    char path[FILE_PATH_BYTES];
    struct file_draft draft;
    struct stat now;
    if (realpath(name, path) == NULL || access(path, W_OK) != 0 ||
        !file_draft_open(&draft, path, ".XXXXXX")) {
        return err_set(ctx->err, ST_IO, "cannot change %s: %s", name, strerror(errno));
    }
    bool is_written = file_write_all(draft.fd, text->text, text->length) &&
                      fchown(draft.fd, before->st_uid, before->st_gid) == 0 &&
                      fchmod(draft.fd, before->st_mode & 0777) == 0;
    enum fs_status status =
        is_written ? prove_file(ctx, draft.temp_path)
                   : err_set(ctx->err, ST_IO, "cannot change %s: %s", name, strerror(errno));
    if (status == ST_OK && (stat(path, &now) != 0 || now.st_mtim.tv_sec != before->st_mtim.tv_sec ||
                            now.st_mtim.tv_nsec != before->st_mtim.tv_nsec)) {
        status =
            err_set(ctx->err, ST_REFUSED, "%s was edited meanwhile: repeat this command", name);
    }
    if (status == ST_OK) {
        status = dir_write(ctx->root, BACKUP, old->text, old->length, ctx->err);
    }
    if (status == ST_OK && !file_draft_commit(&draft, FILE_SYNC_NAME)) {
        status = err_set(ctx->err, ST_IO, "cannot change %s: %s", name, strerror(errno));
    }
    if (status == ST_OK) {
        STRBUF_PUT(ctx->out, "Wrote the logins into ", name, "; the old file is ", ctx->root, "/",
                   BACKUP, "\n");
    }
    file_draft_discard(&draft);
    return status;
}

/* The text is changed first, so that no user is created for a file that cannot be edited. */
static enum fs_status apply(struct logins_ctx *ctx)
{
    struct stat info;
    SECRET_BUF(old);
    SECRET_BUF(text);
    TRY(text_file_read(ctx->config->path, FILE_REGULAR, CONFIG_MAX_BYTES, &old, &info, ctx->err));
    strbuf_put(&text, old.text);
    TRY(set_logins(ctx, &text));
    if (ctx->is_nsc) {
        TRY(run_script(ctx));
    }
    return text_equal(old.text, text.text) ? prove_file(ctx, ctx->config->path)
                                           : replace_config(ctx, &info, &old, &text);
}

static const struct config_region *find_live_region(const struct config *config,
                                                    const struct setup_facts *facts)
{
    const struct config_region *regions = config->regions.rows, *found = regions;
    for (size_t i = config->regions.count; i-- > 0;) {
        if (config_region_has_urls(&regions[i]) && setup_responds(facts, regions[i].name)) {
            found = &regions[i];
        }
    }
    return found;
}

enum fs_status setup_logins(const struct config *config, const struct setup_facts *facts,
                            const char *root, bool is_confirmed, struct strbuf *out,
                            struct err *err)
{
    if (setup_is_operator_mode(facts) && strverscmp(facts->lowest_version, "2.10") < 0) {
        return err_set(err, ST_REFUSED,
                       "nats-server before 2.10 rejects two lines of the users' script: print it "
                       "with \"farshore setup users\", and remove the marked ones");
    }
    struct logins_ctx ctx = {
        .config = config,
        .root = root,
        .is_nsc = setup_is_operator_mode(facts),
        .present = {.region = find_live_region(config, facts), .cancel_fd = -1},
        .out = out,
        .err = err};
    struct strbuf *const values[] = {&ctx.view, &ctx.observe, &ctx.sys, &ctx.app};
    for (size_t i = 0; i < ARRAY_COUNT(values); i++) {
        strbuf_init(values[i], alloc_heap());
    }
    login_resolve(&ctx.present,
                  config->path); /* its URLs and TLS are known even if its creds are lost */
    enum fs_status status = dir_make_below(ctx.folder, sizeof(ctx.folder), root, LOGINS, err);
    if (status == ST_OK) {
        status = write_users(&ctx, facts);
    }
    if (status == ST_OK && is_confirmed) {
        status = apply(&ctx);
    } else if (status == ST_OK) {
        STRBUF_PUT(
            out,
            ctx.is_nsc
                ? "Read it."
                : "Merge it into every server's accounts, and restart the servers one by one.",
            " Then repeat this command with --yes.\n");
    }
    login_forget(&ctx.present);
    for (size_t i = 0; i < ARRAY_COUNT(values); i++) {
        strbuf_destroy(values[i]);
    }
    return status;
}
