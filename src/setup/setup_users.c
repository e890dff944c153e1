/*
 * setup_users.c - print the least-privilege users as nsc commands or as server configuration.
 *
 * Rules: names and subjects come from the servers, so each is quoted for where it is written. Names of
 *        users, files and variables are built from letters and digits alone. No secret is printed.
 * See:   setup_permissions.c has the subjects; docs/SETUP.md "Least-privilege users"
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "setup_advice.h"
#include "setup_permissions.h"

#define LABEL_BYTES 64
#define USER_BYTES (LABEL_BYTES + 32)
#define VARIABLE_BYTES (USER_BYTES + 16)
#define OBSERVER_SUBJECT "farshore.told.>"
#define STATE_GET "$JS.API.DIRECT.GET.KV_FARSHORE_STATE.$KV.FARSHORE_STATE."

static const char *const mappings[][2] = {
    {"farshore.told.run", STATE_GET "run"},
    {"farshore.told.lock", "$JS.API.DIRECT.GET.KV_FARSHORE_LOCK.$KV.FARSHORE_LOCK.lock"},
    {"farshore.told.state.*", STATE_GET "{{wildcard(1)}}"},
    {"farshore.told.state.*.*", STATE_GET "{{wildcard(1)}}.{{wildcard(2)}}"},
};

struct advice_ctx {
    const struct setup_facts *facts;
    const struct setup_account *first; /* NULL: the account of the first login is unknown */
    const char *system;                /* the system account's name */
    bool is_nsc;
    struct strbuf *out;
};

/* ---- names ---- */

static void plain_label(const char *name, char out[LABEL_BYTES])
{
    size_t length = 0;
    for (; *name != '\0' && length < LABEL_BYTES / 2; name++) {
        if (isascii((unsigned char)*name) && isalnum((unsigned char)*name)) {
            out[length++] = (char)tolower((unsigned char)*name);
        }
    }
    out[length] = '\0';
}

/* User names are unique across the accounts of a server configuration, and so are the files. */
static void user_name(const struct advice_ctx *ctx, enum setup_role role,
                      const struct setup_account *account, char out[USER_BYTES])
{
    static const char *const words[] = {
        [SETUP_ACCOUNT_VIEW] = "view", [SETUP_ACCOUNT_OBSERVE] = "observe",
        [SETUP_VIEW] = "view",         [SETUP_OPERATOR_SYS] = "operator-sys",
        [SETUP_OBSERVE] = "observe",   [SETUP_OPERATOR_APP] = "operator",
        [SETUP_GATE] = "gate"};
    char label[LABEL_BYTES], other[LABEL_BYTES];
    if (account == NULL) {
        (void)snprintf(out, USER_BYTES, "farshore-%s", words[role]);
        return;
    }
    plain_label(account->name, label);
    size_t twins = label[0] == '\0' || strcmp(label, "sys") == 0 ? 1 : 0;
    for (const struct setup_account *earlier = ctx->facts->accounts; earlier < account; earlier++) {
        plain_label(earlier->name, other);
        twins += earlier->has_login && strcmp(label, other) == 0 ? 1 : 0;
    }
    int length = snprintf(out, USER_BYTES, "farshore-%s-%s", words[role], label);
    if (twins > 0 && length > 0) {
        (void)snprintf(out + length, USER_BYTES - (size_t)length, "-%zu", twins + 1);
    }
}

static void password_variable(const char *user, char out[VARIABLE_BYTES])
{
    (void)snprintf(out, VARIABLE_BYTES, "%s_PASSWORD", user);
    for (char *at = out; *at != '\0'; at++) {
        *at = (char)(*at == '-' ? '_' : toupper((unsigned char)*at));
    }
}

/* In double quotes. quote_escape goes before a quote, and before a backslash if it is one. */
static void put_quoted(struct strbuf *out, const char *text, size_t length, char quote_escape)
{
    strbuf_put_char(out, '"');
    for (size_t i = 0; i < length; i++) {
        if (text[i] == '"' || text[i] == quote_escape) {
            strbuf_put_char(out, quote_escape);
        }
        strbuf_put_char(out, text[i]);
    }
    strbuf_put_char(out, '"');
}

/* ---- nsc ---- */

/* nsc reads the value of these flags as a line of CSV. */
void setup_put_nsc_subjects(struct strbuf *out, const char *flag, const char *lines)
{
    struct strbuf field;
    strbuf_init(&field, out->alloc);
    for (const char *line = lines; *line != '\0';) {
        size_t length = strcspn(line, "\n");
        strbuf_reset(&field);
        if (strcspn(line, ",\"") < length) {
            put_quoted(&field, line, length, '"');
        } else {
            strbuf_put_bytes(&field, line, length);
        }
        strbuf_printf(out, " \\\n  %s ", flag);
        strbuf_put_shell(out, field.text);
        line += length + (line[length] == '\n' ? 1 : 0);
    }
    out->has_failed = out->has_failed || field.has_failed;
    strbuf_destroy(&field);
}

static void put_nsc(struct strbuf *out, const char *command, const char *account)
{
    strbuf_printf(out, "nsc %s --account ", command);
    strbuf_put_shell(out, account);
}

static void put_nsc_user(struct strbuf *out, const char *account, const char *user,
                         const char *publish, const char *subscribe, bool responds)
{
    put_nsc(out, "add user", account);
    strbuf_printf(out, " --name %s%s", user, responds ? " --allow-pub-response" : "");
    setup_put_nsc_subjects(out, "--allow-pub", publish);
    setup_put_nsc_subjects(out, "--allow-sub", subscribe);
    strbuf_put_char(out, '\n');
    put_nsc(out, "generate creds", account);
    strbuf_printf(out, " --name %s --output-file %s.creds\n\n", user, user);
}

static void put_nsc_wallboard(const struct advice_ctx *ctx)
{
    struct strbuf *out = ctx->out;
    const char *account = ctx->first->name;
    strbuf_put(out, "# Let the wallboard, which has only the view user, read the lock, the "
                    "current run\n# and the observer's state.\n");
    for (size_t i = 0; i < ARRAY_COUNT(mappings); i++) {
        put_nsc(out, "add mapping", account);
        strbuf_printf(out, " --from '%s' --to '%s'\n", mappings[i][0], mappings[i][1]);
    }
    if (ctx->facts->has_no_system_account) {
        put_nsc(out, "push", account);
        strbuf_put(out, " \"$@\"\n\n");
        return;
    }
    put_nsc(out, "add export", account);
    strbuf_put(out, " --name farshore --service --private --subject '" OBSERVER_SUBJECT "'\n");
    put_nsc(out, "generate activation", account);
    strbuf_put(out, " --subject '" OBSERVER_SUBJECT "' --target-account ");
    strbuf_put_shell(out, ctx->facts->system.key);
    strbuf_put(out, " --output-file farshore-activation.jwt\n");
    put_nsc(out, "add import", ctx->system);
    strbuf_put(out, " --name farshore --token farshore-activation.jwt\n"
                    "rm farshore-activation.jwt\n");
    put_nsc(out, "push", account);
    strbuf_put(out, " \"$@\"\n");
    put_nsc(out, "push", ctx->system);
    strbuf_put(out, " \"$@\"\n\n");
}

/* ---- server configuration ---- */

void setup_put_conf_text(struct strbuf *out, const char *text, size_t length)
{
    put_quoted(out, text, length, '\\');
}

void setup_put_conf_subjects(struct strbuf *out, const char *key, const char *lines)
{
    strbuf_printf(out, "        %s: { allow: [\n", key);
    for (const char *line = lines; *line != '\0';) {
        size_t length = strcspn(line, "\n");
        strbuf_put(out, "          ");
        setup_put_conf_text(out, line, length);
        strbuf_put_char(out, '\n');
        line += length + (line[length] == '\n' ? 1 : 0);
    }
    strbuf_put(out, "        ] }\n");
}

static void put_conf_user(struct strbuf *out, const char *user, const char *publish,
                          const char *subscribe, bool responds)
{
    char variable[VARIABLE_BYTES];
    password_variable(user, variable);
    strbuf_printf(out, "      { user: \"%s\", password: $%s, permissions: {\n", user, variable);
    setup_put_conf_subjects(out, "publish", publish);
    setup_put_conf_subjects(out, "subscribe", subscribe);
    STRBUF_PUT(out, responds ? "        allow_responses: true\n" : "", "      } }\n");
}

/* A key has no escapes: it ends at the next quote of the kind that it began with. */
static void put_conf_key(struct strbuf *out, const char *name)
{
    char quote = strchr(name, '"') != NULL ? '\'' : '"';
    strbuf_printf(out, "  %c", quote);
    for (; *name != '\0'; name++) {
        strbuf_put_char(out, (char)(*name == quote ? '?' : *name));
    }
    strbuf_printf(out, "%c: {\n", quote);
}

static void put_conf_wallboard(const struct advice_ctx *ctx)
{
    strbuf_put(
        ctx->out,
        "    # Lets the wallboard read the lock, the current run and the observer's state.\n");
    if (!ctx->facts->has_no_system_account) {
        strbuf_put(ctx->out, "    exports: [ { service: \"" OBSERVER_SUBJECT "\", accounts: [");
        setup_put_conf_text(ctx->out, ctx->system, strlen(ctx->system));
        strbuf_put(ctx->out, "] } ]\n");
    }
    strbuf_put(ctx->out, "    mappings: {\n");
    for (size_t i = 0; i < ARRAY_COUNT(mappings); i++) {
        strbuf_printf(ctx->out, "      \"%s\": \"%s\"\n", mappings[i][0], mappings[i][1]);
    }
    strbuf_put(ctx->out, "    }\n");
}

/* ---- both ---- */

static void put_user(const struct advice_ctx *ctx, enum setup_role role,
                     const struct setup_account *account)
{
    char user[USER_BYTES];
    struct strbuf publish, subscribe;
    strbuf_init(&publish, ctx->out->alloc);
    strbuf_init(&subscribe, ctx->out->alloc);
    user_name(ctx, role, account, user);
    setup_publish_subjects(role, account, strategy_choose(ctx->facts->region != NULL, true),
                           &publish);
    if (account != NULL && ctx->facts->far != NULL) {
        setup_stream_subjects(role, setup_find_twin(ctx->facts->far, account), &publish);
    }
    setup_subscribe_subjects(role, &subscribe);
    if (role == SETUP_OPERATOR_APP && account != NULL && ctx->facts->domain != NULL) {
        setup_link_test_subjects(ctx->facts, account, &publish, &subscribe);
    }
    if (ctx->is_nsc) {
        put_nsc_user(ctx->out, account != NULL ? account->name : ctx->system, user, publish.text,
                     subscribe.text, role == SETUP_GATE);
    } else {
        put_conf_user(ctx->out, user, publish.text, subscribe.text, role == SETUP_GATE);
    }
    ctx->out->has_failed = ctx->out->has_failed || publish.has_failed || subscribe.has_failed;
    strbuf_destroy(&subscribe);
    strbuf_destroy(&publish);
}

/* The users of an account; NULL is the system account. */
static void put_users(const struct advice_ctx *ctx, const struct setup_account *account)
{
    strbuf_put(ctx->out, ctx->is_nsc ? "" : "    users: [\n");
    if (!ctx->facts->has_no_system_account) {
        put_user(ctx, account != NULL ? SETUP_OBSERVE : SETUP_VIEW, account);
    } else {
        if (account == ctx->first) {
            put_user(ctx, SETUP_ACCOUNT_VIEW, account);
        }
        put_user(ctx, SETUP_ACCOUNT_OBSERVE, account);
    }
    put_user(ctx, account != NULL ? SETUP_OPERATOR_APP : SETUP_OPERATOR_SYS, account);
    if (account == NULL) {
        put_user(ctx, SETUP_GATE, NULL);
    }
    strbuf_put(ctx->out, ctx->is_nsc ? "" : "    ]\n");
}

static void put_script(const struct advice_ctx *ctx)
{
    strbuf_put(
        ctx->out,
        "#!/bin/sh\n"
        "# Least-privilege NATS users for farshore. Run this where nsc has the signing keys.\n"
        "# It writes one creds file for each user into the current directory. Its arguments\n"
        "# go to \"nsc push\", for example: sh users.sh -u nats://HOST:4222 --ca-cert ca.pem\n"
        "set -e\n\n");
    if (!ctx->facts->has_no_system_account) {
        put_users(ctx, NULL);
    }
    for (size_t i = 0; i < ctx->facts->account_count; i++) {
        if (ctx->facts->accounts[i].has_login) {
            put_users(ctx, &ctx->facts->accounts[i]);
        }
    }
    if (ctx->first != NULL) {
        put_nsc_wallboard(ctx);
    }
}

static void put_conf_system(const struct advice_ctx *ctx)
{
    struct strbuf *out = ctx->out;
    put_conf_key(out, ctx->system);
    put_users(ctx, NULL);
    if (ctx->first != NULL && strcmp(ctx->first->key, ACCOUNT_GLOBAL) != 0) {
        strbuf_put(out, "    imports: [ { service: { account: ");
        setup_put_conf_text(out, ctx->first->name, strlen(ctx->first->name));
        strbuf_put(out, ", subject: \"" OBSERVER_SUBJECT "\" } } ]\n");
    }
    strbuf_put(out, "  }\n");
}

static void put_conf(const struct advice_ctx *ctx)
{
    struct strbuf *out = ctx->out;
    const struct setup_account *global = NULL;
    strbuf_put(out,
               "# Least-privilege NATS users for farshore. Merge these entries into the accounts\n"
               "# of every server, set the password variables in its environment, and restart it.\n"
               "accounts {\n");
    if (!ctx->facts->has_no_system_account) {
        put_conf_system(ctx);
    }
    for (size_t i = 0; i < ctx->facts->account_count; i++) {
        const struct setup_account *account = &ctx->facts->accounts[i];
        if (account->has_login && strcmp(account->key, ACCOUNT_GLOBAL) == 0) {
            global = account;
        } else if (account->has_login) {
            put_conf_key(out, account->name);
            put_users(ctx, account);
            if (account == ctx->first) {
                put_conf_wallboard(ctx);
            }
            strbuf_put(out, "  }\n");
        }
    }
    strbuf_put(out, "}\n");
    if (global != NULL) {
        strbuf_put(out, "# Users of the default account. Once this block exists, clients without\n"
                        "# credentials are refused unless no_auth_user names a user for them.\n"
                        "authorization {\n");
        put_users(ctx, global);
        strbuf_put(out, "}\n");
    }
    strbuf_put_char(out, '\n');
}

/* ---- the matching part of farshore's configuration ---- */

static void put_login(const struct advice_ctx *ctx, const char *prefix, enum setup_role role,
                      const struct setup_account *account)
{
    char user[USER_BYTES], variable[VARIABLE_BYTES];
    user_name(ctx, role, account, user);
    password_variable(user, variable);
    if (ctx->is_nsc) {
        strbuf_printf(ctx->out, "# %s {creds_file: %s.creds}\n", prefix, user);
    } else {
        strbuf_printf(ctx->out, "# %s {user: %s, password_env: %s}\n", prefix, user, variable);
    }
}

static void put_logins(const struct advice_ctx *ctx, const char *prefix, enum setup_role role)
{
    if (ctx->first != NULL) {
        put_login(ctx, prefix, role, ctx->first);
    }
    for (size_t i = 0; i < ctx->facts->account_count; i++) {
        const struct setup_account *account = &ctx->facts->accounts[i];
        if (account->has_login && account != ctx->first) {
            put_login(ctx, prefix, role, account);
        }
    }
}

void setup_advise_users(const struct setup_facts *facts, struct strbuf *out)
{
    struct advice_ctx ctx = {.facts = facts,
                             .system = facts->system.name[0] != '\0' ? facts->system.name
                                                                     : facts->system.key,
                             .is_nsc = setup_is_operator_mode(facts),
                             .out = out};
    for (size_t i = 0; i < facts->account_count; i++) {
        ctx.first = facts->accounts[i].is_first ? &facts->accounts[i] : ctx.first;
    }
    (ctx.is_nsc ? put_script : put_conf)(&ctx);
    if (facts->region != NULL) {
        strbuf_printf(
            out,
            "# These are the users of %s only. %s\n"
            "# Then use these logins in that region's entry of farshore's configuration, and\n"
            "# keep its urls and tls:\n",
            facts->region,
            ctx.is_nsc ? "If the other region has the same accounts, push\n# them to it too, and "
                         "use the same logins there. Else run its script in another directory."
                       : "The other region's servers need their own.");
    } else {
        strbuf_put(out,
                   "# Then use these logins in farshore's configuration, and keep nats.tls:\n");
    }
    strbuf_put(out, "# nats:\n");
    put_login(&ctx, "  view:", SETUP_VIEW, facts->has_no_system_account ? ctx.first : NULL);
    strbuf_put(out, "#   observe:\n");
    put_logins(&ctx, "    -", SETUP_OBSERVE);
    strbuf_put(out, "#   operator:\n");
    if (!facts->has_no_system_account) {
        put_login(&ctx, "    sys:", SETUP_OPERATOR_SYS, NULL);
    }
    strbuf_put(out, "#     app:\n");
    put_logins(&ctx, "      -", SETUP_OPERATOR_APP);
}
