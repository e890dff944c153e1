/*
 * setup_folders.c - write a folder for each region's servers and one for the observer.
 *
 * Rules: a folder's `etc` is written afresh, so it has no login that its service no longer needs.
 *        The first failure stays in ctx->err, and no install.sh is written after it.
 * See:   packaging/install has the scripts; docs/guide/configure.md "The hosts' folders"
 */
#include <string.h>

#include "farshore/base/text_file.h"
#include "farshore/config/config_edit.h"
#include "farshore/setup/setup_advice.h"
#include "farshore/setup/setup_gate.h"
#include "farshore/setup/setup_login_files.h"
#include "farshore/setup/setup_logins.h"

#define OPERATOR_MARK "with-operator"

enum script {
    SCRIPT_INSTALL,
    SCRIPT_GATE,
    SCRIPT_OBSERVER
};

static const struct {
    const char *name, *text;
} scripts[] = {
#include "builtin_scripts.h"
};

struct folders_ctx {
    const struct config *config;
    const char *root;
    char folder[FILE_PATH_BYTES], etc[FILE_PATH_BYTES];
    struct strbuf text; /* of the next file */
    struct strbuf *out;
    struct err *err;
};

static bool begin_folder(struct folders_ctx *ctx, const char *name)
{
    return ctx->err->status == ST_OK &&
           dir_make_below(ctx->folder, sizeof(ctx->folder), ctx->root, name, ctx->err) == ST_OK &&
           dir_remove_tree(ctx->folder, "install.sh", ctx->err) == ST_OK &&
           dir_remove_tree(ctx->folder, "etc", ctx->err) == ST_OK &&
           dir_make_below(ctx->etc, sizeof(ctx->etc), ctx->folder, "etc", ctx->err) == ST_OK;
}

static void write_text(struct folders_ctx *ctx, const char *folder, const char *name)
{
    ctx->text.has_failed |= ctx->err->status != ST_OK;
    (void)dir_write_text(folder, name, &ctx->text, ctx->err);
    strbuf_init(&ctx->text, alloc_wiped());
}

static void finish_folder(struct folders_ctx *ctx, enum script steps, const char *hosts)
{
    strbuf_put(&ctx->text, scripts[steps].text);
    write_text(ctx, ctx->folder, "steps.sh");
    strbuf_put(&ctx->text, scripts[SCRIPT_INSTALL].text);
    write_text(ctx, ctx->folder, "install.sh");
    if (ctx->err->status == ST_OK) {
        strbuf_put(ctx->out, "  sh ");
        strbuf_put_shell(ctx->out, ctx->folder);
        STRBUF_PUT(ctx->out, "/install.sh ", hosts, "\n");
    }
}

static void write_gate(struct folders_ctx *ctx, const char *region,
                       const struct config_login *login)
{
    static const char *const files[] = {[SETUP_GATE_CONFIG] = "gate.yaml",
                                        [SETUP_GATE_SYSTEMD] = "farshore-gate.conf",
                                        [SETUP_GATE_WATCHER] = "farshore-watcher.service"};
    char name[FILE_PATH_BYTES];
    struct setup_gate gate = {.config = ctx->config,
                              .region = region,
                              .store = SETUP_GATE_STORE,
                              .program = setup_service_program(""),
                              .login = login,
                              .folder = ctx->etc};
    (void)snprintf(name, sizeof(name), "gate-%s", region);
    if (!begin_folder(ctx, name)) {
        return;
    }
    for (gate.part = SETUP_GATE_CONFIG; gate.part <= SETUP_GATE_WATCHER; gate.part++) {
        (void)setup_gate_put(&gate, &ctx->text, ctx->err);
        write_text(ctx, gate.part == SETUP_GATE_CONFIG ? ctx->etc : ctx->folder, files[gate.part]);
    }
    finish_folder(ctx, SCRIPT_GATE, "SERVER...");
}

/* Write the login's files, and append the mapping that names them. */
static void copy_login(struct folders_ctx *ctx, const struct config_login *which, const char *name,
                       struct strbuf *value)
{
    size_t count = ctx->config->regions.count, region = 0;
    struct login *logins = login_files_open(ctx->config, which, ctx->err);
    if (logins != NULL) {
        while (region + 1 < count && logins[region].url_count == 0) {
            region++;
        }
        (void)login_files_write(logins, count, name, ctx->etc, ctx->err);
        login_files_put_login(logins, region, name, value);
    }
    login_files_close(logins, count);
}

static void copy_logins(struct folders_ctx *ctx, const struct config_list *list, const char *role,
                        struct strbuf *value)
{
    const struct config_login *logins = list->rows;
    strbuf_put(value, "[");
    for (size_t i = 0; i < list->count; i++) {
        char name[32];
        (void)snprintf(name, sizeof(name), "%s%zu", role, i + 1);
        strbuf_put(value, i > 0 ? ",\n    " : "\n    ");
        copy_login(ctx, &logins[i], name, value);
    }
    strbuf_put(value, "]");
}

/* Closes the mapping in `value`, and empties that. */
static void set_nats(struct folders_ctx *ctx, const char *parent, struct strbuf *value)
{
    strbuf_put(value, "}");
    ctx->text.has_failed |= value->has_failed;
    (void)config_edit_set(&ctx->text, parent, "nats", value->text, ctx->err);
    strbuf_reset(value);
}

/* The last region is first, so that an alias goes before its anchor. */
static void set_addresses(struct folders_ctx *ctx, struct strbuf *value)
{
    size_t count = ctx->config->regions.count;
    struct login *logins = login_files_open(ctx->config, NULL, ctx->err);
    for (size_t i = count; logins != NULL && i-- > 0;) {
        char parent[32];
        (void)snprintf(parent, sizeof(parent), "/regions/%zu", i);
        strbuf_put(value, "{");
        if (logins[i].url_count > 0) {
            login_files_put_urls(&logins[i], value);
            login_files_put_tls(logins, i, ", ", value);
        }
        set_nats(ctx, parent, value);
    }
    login_files_close(logins, count);
}

/* The engineer's configuration, with the observer's own addresses and logins. */
static void write_observer_config(struct folders_ctx *ctx, bool with_operator)
{
    const struct config_nats *nats = &ctx->config->nats;
    TEXT_BUF(value);
    (void)text_file_read(ctx->config->path, FILE_REGULAR, CONFIG_MAX_BYTES, &ctx->text, NULL,
                         ctx->err);
    set_addresses(ctx, &value);
    strbuf_put(&value, "{\n  view: ");
    copy_login(ctx, NULL, "view", &value);
    strbuf_put(&value, ",\n  observe: ");
    copy_logins(ctx, &nats->observe, "observe", &value);
    if (with_operator) {
        strbuf_put(&value, ",\n  operator: {app: ");
        copy_logins(ctx, &nats->operator_login.app, "operator", &value);
        if (nats->operator_login.sys.place.line != 0) {
            strbuf_put(&value, ",\n    sys: ");
            copy_login(ctx, &nats->operator_login.sys, "operator-sys", &value);
        }
        strbuf_put(&value, "}");
    }
    set_nats(ctx, "", &value);
    write_text(ctx, ctx->etc, "farshore.yaml");
}

static void write_observer(struct folders_ctx *ctx, bool with_operator)
{
    const struct config_copies *copies = &ctx->config->copies;
    if (!begin_folder(ctx, "observer")) {
        return;
    }
    if (with_operator) {
        strbuf_put(&ctx->text,
                   "While this file exists, the observer gets the operator's logins.\n");
        write_text(ctx, ctx->folder, OPERATOR_MARK);
    }
    with_operator = dir_has(ctx->folder, OPERATOR_MARK) || copies->auto_mirror.count > 0 ||
                    copies->repair_interval_ns > 0;
    write_observer_config(ctx, with_operator);
    setup_advise_unit(SETUP_UNIT_OBSERVE, setup_service_program(""), &ctx->text);
    write_text(ctx, ctx->folder, "farshore-observe.service");
    finish_folder(ctx, SCRIPT_OBSERVER,
                  with_operator ? "HOST  # it gets the operator's logins" : "HOST");
}

static const char *source_of(const struct config_list *logins)
{
    const struct config_login *login = config_first_login(logins);
    return login->creds.text != NULL ? login->creds.text : login->user.text;
}

/* After `config init`, the observer has the engineer's own login, which must not reach a host. */
static bool has_own_observer(const struct config_nats *nats)
{
    const char *observer = source_of(&nats->observe);
    return observer != NULL && !text_equal(observer, source_of(&nats->operator_login.app));
}

enum fs_status setup_folders(const struct config *config, const char *root, bool with_operator,
                             struct strbuf *out, struct err *err)
{
    const struct config_region *regions = config->regions.rows;
    struct folders_ctx ctx = {.config = config, .root = root, .out = out, .err = err};
    char path[FILE_PATH_BYTES];
    struct config_login gate;
    bool has_gates = !config->has_no_system_account;
    if (!has_own_observer(&config->nats) ||
        (has_gates && !setup_find_gate_login(root, path, &gate))) {
        return err_set(
            err, ST_REFUSED,
            "the hosts need farshore's own users: run \"farshore setup logins --yes\" first");
    }
    strbuf_init(&ctx.text, alloc_wiped());
    strbuf_put(out, "To install the hosts' folders:\n");
    for (size_t i = 0; has_gates && i < config->regions.count; i++) {
        if (regions[i].role != ROLE_ARBITER) {
            write_gate(&ctx, regions[i].name, &gate);
        }
    }
    write_observer(&ctx, with_operator);
    return err->status;
}
