/*
 * setup_users.c - print the least-privilege users as nsc commands or as server configuration.
 *
 * Rules: names and subjects come from the servers, so each is quoted for where it is written. Names of
 *        users, files and variables are built from letters and digits alone. Only a visitor supplies secrets.
 * See:   setup_permissions.c has the subjects, and setup_shares.c what joins the accounts; docs/reference/security.md
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/setup/setup_advice.h"
#include "farshore/setup/setup_permissions.h"
#include "setup_shares.h"

#define LABEL_BYTES 64
#define USER_BYTES (LABEL_BYTES + 32)
#define VARIABLE_BYTES (USER_BYTES + 16)

struct advice_ctx {
    const struct config *config;
    const struct setup_facts *facts;
    const struct setup_account *home; /* for the lock and the state; NULL: it is unknown */
    struct share_names names;
    bool is_nsc;
    setup_user_visitor *visit; /* may be NULL */
    void *context;
    struct strbuf *out;
};

static const struct setup_account new_home = {
    .key = SHARE_HOME_NAME, .name = SHARE_HOME_NAME, .has_login = true};

/* ---- accounts ---- */

static bool has_lock(const struct setup_facts *facts)
{
    bool is_found = false;
    for (size_t i = 0; facts != NULL && i < facts->account_count; i++) {
        const struct setup_account *account = &facts->accounts[i];
        is_found = is_found || account->has_lock;
        for (size_t k = 0; k < account->stream_count; k++) {
            is_found = is_found || own_is_lock(account->streams[k].name);
        }
    }
    return is_found;
}

/* An existing lock stays where it is. A new one gets an account that no application uses. */
static const struct setup_account *choose_home(const struct setup_facts *facts)
{
    const struct setup_account *first = NULL, *own = &new_home;
    for (size_t i = 0; i < facts->account_count; i++) {
        const struct setup_account *account = &facts->accounts[i];
        first = account->is_first ? account : first;
        own = account->has_login && strcmp(account->name, SHARE_HOME_NAME) == 0 ? account : own;
    }
    if (first == NULL || facts->has_no_system_account || has_lock(facts) || has_lock(facts->far)) {
        return first;
    }
    const struct setup_account *twin =
        facts->far != NULL ? setup_find_twin(facts->far, first) : NULL;
    bool may_be_used = first->stream_count > 0 || first->lacks_subjects;
    return may_be_used || (twin != NULL && twin->stream_count > 0) ? own : first;
}

/* The accounts with a login, the home account first. Start with *at = 0; NULL after the last. */
static const struct setup_account *next_account(const struct advice_ctx *ctx, size_t *at)
{
    while (*at <= ctx->facts->account_count) {
        size_t index = (*at)++;
        const struct setup_account *account =
            index == 0 ? ctx->home : &ctx->facts->accounts[index - 1];
        if (account != NULL && account->has_login && (index == 0 || account != ctx->home)) {
            return account;
        }
    }
    return NULL;
}

static bool is_global(const struct setup_account *account)
{
    return strcmp(account->key, ACCOUNT_GLOBAL) == 0;
}

/* Does the observer maintain its mirrors? Only in a super-cluster, with the system account. */
static bool is_application(const struct advice_ctx *ctx, const struct setup_account *account)
{
    return account != NULL && strcmp(account->name, SHARE_HOME_NAME) != 0 &&
           !ctx->facts->has_no_system_account && ctx->facts->domain == NULL;
}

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
        [SETUP_GATE] = "gate",         [SETUP_DOMAIN_WATCHER] = "gate"};
    char label[LABEL_BYTES], other[LABEL_BYTES];
    if (account == NULL) {
        (void)snprintf(out, USER_BYTES, "farshore-%s", words[role]);
        return;
    }
    plain_label(account->name, label);
    size_t twins = label[0] == '\0' || strcmp(label, "sys") == 0 ? 1 : 0;
    for (size_t i = 0; i < ctx->facts->account_count && &ctx->facts->accounts[i] != account; i++) {
        const struct setup_account *earlier = &ctx->facts->accounts[i];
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
    TEXT_BUF_IN(field, out->alloc);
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
}

/* With `withdrawn`, the user is the observer of an application's account; else that is NULL. */
static void put_nsc_user(struct strbuf *out, const char *account, const char *user,
                         const char *publish, const char *subscribe, const char *withdrawn)
{
    strbuf_put(out, withdrawn != NULL ? "add_observer " : "add_user --account ");
    strbuf_put_shell(out, account);
    STRBUF_PUT(out, withdrawn != NULL ? " " : " --name ", user);
    setup_put_nsc_subjects(out, "--allow-pub", publish);
    setup_put_nsc_subjects(out, "--allow-sub", subscribe);
    setup_put_nsc_subjects(out, "--rm", withdrawn != NULL ? withdrawn : "");
    strbuf_put(out, "\nnsc generate creds --account ");
    strbuf_put_shell(out, account);
    /* A failure must not empty the creds that are in use. */
    strbuf_printf(out, " --name %s >farshore.new\nmv farshore.new %s.creds\n\n", user, user);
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

static void put_conf_user(struct strbuf *out, const char *user, const char *password,
                          const char *publish, const char *subscribe)
{
    char variable[VARIABLE_BYTES];
    password_variable(user, variable);
    STRBUF_PUT(out, "      { user: \"", user, "\", password: ");
    if (password != NULL) {
        setup_put_conf_text(out, password, strlen(password));
    } else {
        STRBUF_PUT(out, "$", variable);
    }
    strbuf_put(out, ", permissions: {\n");
    setup_put_conf_subjects(out, "publish", publish);
    setup_put_conf_subjects(out, "subscribe", subscribe);
    strbuf_put(out, "      } }\n");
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

/* ---- both ---- */

/* account is NULL for a user whose account has no streams. */
static void put_user(const struct advice_ctx *ctx, enum setup_role role, const char *account_name,
                     const struct setup_account *account)
{
    char user[USER_BYTES], variable[VARIABLE_BYTES];
    bool keeps_mirrors = role == SETUP_OBSERVE && is_application(ctx, account);
    bool is_home = account != NULL && account == ctx->home;
    TEXT_BUF_IN(publish, ctx->out->alloc);
    TEXT_BUF_IN(subscribe, ctx->out->alloc);
    TEXT_BUF_IN(withdrawn, ctx->out->alloc);
    user_name(ctx, role, account, user);
    password_variable(user, variable);
    const char *password =
        ctx->visit != NULL ? ctx->visit(ctx->context, role, user, variable) : NULL;
    setup_publish_subjects(role, is_home, strategy_choose(ctx->facts->region != NULL, true),
                           &publish);
    setup_stream_subjects(role, account, &publish);
    if (account != NULL && ctx->facts->far != NULL) {
        setup_stream_subjects(role, setup_find_twin(ctx->facts->far, account), &publish);
    }
    setup_subscribe_subjects(role, &subscribe);
    if (keeps_mirrors) {
        setup_mirror_subjects(ctx->config, ctx->facts, account, &publish, &withdrawn);
    }
    if (role == SETUP_OPERATOR_APP && account != NULL && ctx->facts->domain != NULL) {
        setup_link_test_subjects(is_home, &publish, &subscribe);
    }
    if (role == SETUP_OPERATOR_APP) {
        STRBUF_PUT(ctx->out, ctx->is_nsc ? "" : "      ",
                   "# This user may publish to > because a failover probes and refills every "
                   "stream, also a new one.\n");
    }
    if (ctx->is_nsc) {
        put_nsc_user(ctx->out, account_name, user, publish.text, subscribe.text,
                     keeps_mirrors ? withdrawn.text : NULL);
    } else {
        put_conf_user(ctx->out, user, password, publish.text, subscribe.text);
    }
    ctx->out->has_failed |= publish.has_failed || subscribe.has_failed || withdrawn.has_failed;
}

static void put_users(const struct advice_ctx *ctx, const struct setup_account *account)
{
    bool has_system = !ctx->facts->has_no_system_account;
    strbuf_put(ctx->out, ctx->is_nsc ? "" : "    users: [\n");
    if (!has_system && account == ctx->home) {
        put_user(ctx, SETUP_ACCOUNT_VIEW, account->name, account);
    }
    put_user(ctx, has_system ? SETUP_OBSERVE : SETUP_ACCOUNT_OBSERVE, account->name, account);
    put_user(ctx, SETUP_OPERATOR_APP, account->name, account);
    if (ctx->facts->domain != NULL) {
        put_user(ctx, SETUP_DOMAIN_WATCHER, account->name, account);
    }
    strbuf_put(ctx->out, ctx->is_nsc ? "" : "    ]\n");
}

/* The system account, and the two accounts that import from it. Each has one user. */
static void put_system_users(const struct advice_ctx *ctx)
{
    static const struct {
        enum share_account account;
        enum setup_role role;
    } users[] = {
        {SHARE_SYSTEM, SETUP_OPERATOR_SYS}, {SHARE_VIEW, SETUP_VIEW}, {SHARE_GATE, SETUP_GATE}};
    struct strbuf *out = ctx->out;
    for (size_t i = 0; i < ARRAY_COUNT(users); i++) {
        const char *name = ctx->names.of[users[i].account];
        if (name != NULL && ctx->is_nsc) {
            if (users[i].account != SHARE_SYSTEM) {
                STRBUF_PUT(out, "add_account ", name, "\n");
            }
            put_user(ctx, users[i].role, name, NULL);
        } else if (name != NULL) {
            put_conf_key(out, name);
            strbuf_put(out, "    users: [\n");
            put_user(ctx, users[i].role, name, NULL);
            strbuf_put(out, "    ]\n");
            share_put_conf(&ctx->names, users[i].account, out);
            strbuf_put(out, "  }\n");
        }
    }
}

static const char script_start[] =
    "#!/bin/sh\n"
    "# Least-privilege NATS users for farshore. Run this where nsc has the signing keys.\n"
    "# It writes one creds file for each user into the current directory. Its arguments\n"
    "# go to \"nsc push\", for example: sh users.sh -u nats://HOST:4222 --ca-cert ca.pem\n"
    "# A user that exists keeps its key, and gets the permissions that it lacks.\n"
    "set -e\n"
    "umask 077\n"
    "add_account() {\n"
    "  nsc describe account --name \"$1\" >/dev/null 2>&1 && return\n"
    "  nsc add account --name \"$1\"\n"
    "  nsc edit account --name \"$1\" --sk generate\n"
    "}\n"
    "add_user() {\n"
    "  if nsc describe user \"$1\" \"$2\" \"$3\" \"$4\" >/dev/null 2>&1; then verb=edit; else "
    "verb=add; fi\n"
    "  nsc \"$verb\" user \"$@\"\n"
    "}\n\n";

static void put_script(const struct advice_ctx *ctx)
{
    struct strbuf *out = ctx->out;
    const struct setup_account *account = NULL;
    const char *system = ctx->names.of[SHARE_SYSTEM];
    struct share_applications applications = {
        .names = calloc(ctx->facts->account_count + 1, sizeof(*applications.names))};
    out->has_failed |= applications.names == NULL;
    for (size_t at = 0; applications.names != NULL && (account = next_account(ctx, &at)) != NULL;) {
        if (is_application(ctx, account)) {
            applications.names[applications.count++] = account->name;
        }
    }
    strbuf_put(out, script_start);
    setup_put_nsc_comparison(&ctx->names, &applications, out);
    put_system_users(ctx);
    if (ctx->home == &new_home) {
        strbuf_put(out, "add_account " SHARE_HOME_NAME "\nnsc edit account --name " SHARE_HOME_NAME
                        " --js-disk-storage -1\n");
    }
    for (size_t at = 0; (account = next_account(ctx, &at)) != NULL;) {
        put_users(ctx, account);
    }
    setup_put_nsc_shares(&ctx->names, &applications, out);
    free(applications.names);
    if (system != NULL) {
        strbuf_put(
            out,
            "# If the system account still has a user farshore-view or farshore-gate, revoke it\n"
            "# once every process has the new creds, and push that account again:\n"
            "#   nsc delete user --revoke --name USER --account ");
        strbuf_put_shell(out, system);
        strbuf_put(out, "\n\n");
    }
}

static void put_conf(const struct advice_ctx *ctx)
{
    struct strbuf *out = ctx->out;
    const struct setup_account *account = NULL, *global = NULL;
    STRBUF_PUT(
        out, "# Least-privilege NATS users for farshore. Merge these entries into the accounts\n",
        "# of every server, ",
        ctx->visit != NULL ? "" : "set the password variables in its environment, ",
        "and restart it.\n",
        ctx->facts->has_no_system_account
            ? ""
            : "# If the system account has a user farshore-view or farshore-gate, remove it.\n",
        "accounts {\n");
    put_system_users(ctx);
    for (size_t at = 0; (account = next_account(ctx, &at)) != NULL;) {
        if (is_global(account)) {
            global = account;
            continue;
        }
        put_conf_key(out, account->name);
        strbuf_put(out,
                   strcmp(account->name, SHARE_HOME_NAME) == 0 ? "    jetstream: enabled\n" : "");
        put_users(ctx, account);
        if (account == ctx->home) {
            share_put_conf(&ctx->names, SHARE_HOME, out);
        }
        if (ctx->names.has_mirror_api && is_application(ctx, account)) {
            share_put_conf_mirror_import(&ctx->names, out);
        }
        strbuf_put(out, "  }\n");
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

/* ---- the account of the lock and the state ---- */

static void put_denials(const struct advice_ctx *ctx)
{
    struct strbuf *out = ctx->out;
    TEXT_BUF_IN(subjects, out->alloc);
    setup_denied_subjects(ctx->facts, &subjects);
    strbuf_put(out, ctx->is_nsc ? "#   nsc edit user --name USER --account "
                                : "#   permissions: { publish: { deny: [\n");
    if (ctx->is_nsc) {
        strbuf_put_shell(out, ctx->home->name);
    }
    for (const char *line = subjects.text; *line != '\0';) {
        int length = (int)strcspn(line, "\n");
        strbuf_printf(out, ctx->is_nsc ? " \\\n#     --deny-pub '%.*s'" : "#     \"%.*s\"\n",
                      length, line);
        line += length + (line[length] == '\n' ? 1 : 0);
    }
    strbuf_put(out, ctx->is_nsc ? "\n\n" : "#   ] } }\n\n");
    out->has_failed = out->has_failed || subjects.has_failed;
}

static void put_home_advice(const struct advice_ctx *ctx)
{
    if (strcmp(ctx->home->name, SHARE_HOME_NAME) == 0) {
        strbuf_put(ctx->out,
                   "# The account " SHARE_HOME_NAME
                   " is for farshore's lock, state and journal. Give no\n"
                   "# application a user there, and use these users for `farshore setup`.\n\n");
        return;
    }
    STRBUF_PUT(
        ctx->out, "# farshore's lock, state and journal are in the account ", ctx->home->name,
        ".\n"
        "# Its users can take the lock, and change the configs and positions that a failover\n"
        "# applies to every account. An account of farshore's own is recommended: see\n"
        "# \"The lock and the state\" in docs/reference/security.md. As long as applications\n"
        "# use this account, deny these subjects to each of their users:\n");
    put_denials(ctx);
}

/* ---- the matching part of farshore's configuration ---- */

static void put_login(const struct advice_ctx *ctx, const char *prefix, enum setup_role role,
                      const struct setup_account *account)
{
    char user[USER_BYTES];
    user_name(ctx, role, account, user);
    if (ctx->is_nsc) {
        strbuf_printf(ctx->out, "# %s {creds_file: %s.creds}\n", prefix, user);
    } else {
        strbuf_printf(ctx->out, "# %s {user: %s, password_file: %s.password}\n", prefix, user,
                      user);
    }
}

static void put_logins(const struct advice_ctx *ctx, const char *prefix, enum setup_role role)
{
    const struct setup_account *account = NULL;
    for (size_t at = 0; (account = next_account(ctx, &at)) != NULL;) {
        put_login(ctx, prefix, role, account);
    }
}

static struct share_names name_accounts(const struct setup_facts *facts,
                                        const struct setup_account *home)
{
    struct share_names names = {0};
    /* The default account cannot export. */
    names.of[SHARE_HOME] = home != NULL && !is_global(home) ? home->name : NULL;
    if (!facts->has_no_system_account) {
        names.of[SHARE_SYSTEM] =
            facts->system.name[0] != '\0' ? facts->system.name : facts->system.key;
        names.of[SHARE_VIEW] = SHARE_VIEW_NAME;
        names.of[SHARE_GATE] = facts->domain == NULL ? SHARE_GATE_NAME : NULL;
        names.has_mirror_api =
            facts->domain == NULL && strverscmp(facts->lowest_version, SHARE_MIRROR_VERSION) >= 0;
    }
    return names;
}

static struct advice_ctx begin_advice(const struct config *config, const struct setup_facts *facts,
                                      struct strbuf *out)
{
    const struct setup_account *home = choose_home(facts);
    return (struct advice_ctx){.config = config,
                               .facts = facts,
                               .home = home,
                               .names = name_accounts(facts, home),
                               .is_nsc = setup_is_operator_mode(facts),
                               .out = out};
}

void setup_put_users(const struct config *config, const struct setup_facts *facts,
                     setup_user_visitor *visit, void *context, struct strbuf *out)
{
    struct advice_ctx ctx = begin_advice(config, facts, out);
    ctx.visit = visit;
    ctx.context = context;
    (ctx.is_nsc ? put_script : put_conf)(&ctx);
    if (ctx.home != NULL) {
        put_home_advice(&ctx);
    }
}

void setup_advise_users(const struct config *config, const struct setup_facts *facts,
                        struct strbuf *out)
{
    const struct advice_ctx ctx = begin_advice(config, facts, out);
    setup_put_users(config, facts, NULL, NULL, out);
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
        strbuf_put(
            out,
            "# Then use these logins in farshore's configuration. Keep nats.tls, or add it if\n"
            "# your CA or client certificate came from a context:\n");
    }
    if (!ctx.is_nsc) {
        strbuf_put(out, "# Each password goes into its file, beside that configuration.\n");
    }
    strbuf_put(out, "# nats:\n");
    put_login(&ctx, "  view:", SETUP_VIEW, facts->has_no_system_account ? ctx.home : NULL);
    strbuf_put(out, "#   observe:\n");
    put_logins(&ctx, "    -", SETUP_OBSERVE);
    strbuf_put(out, "#   operator:\n");
    if (!facts->has_no_system_account) {
        put_login(&ctx, "    sys:", SETUP_OPERATOR_SYS, NULL);
    }
    strbuf_put(out, "#     app:\n");
    put_logins(&ctx, "      -", SETUP_OPERATOR_APP);
}
