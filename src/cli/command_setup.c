/*
 * command_setup.c - `farshore setup`: show what a deployment lacks for a failover, and create it.
 *
 * How:   query, report, confirm, create, report again. Only the operator's logins are used.
 * Rules: nothing is created without --yes or a typed answer on a terminal.
 * See:   docs/start/setup.md; tests/integration/setup/setup_command.py
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "command_upkeep.h"
#include "commands.h"
#include "farshore/actions/orphan_snapshots.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/config/config_schema.h"
#include "farshore/config/state_folder.h"
#include "farshore/connect/operator.h"
#include "farshore/core/formats/lock_value.h"
#include "farshore/failover/plan_request.h"
#include "farshore/failover/repair_job.h"
#include "farshore/session/session_state.h"
#include "farshore/session/user_name.h"
#include "farshore/setup/setup_advice.h"
#include "farshore/setup/setup_create.h"
#include "farshore/setup/setup_differences.h"
#include "farshore/setup/setup_erase.h"
#include "farshore/setup/setup_extra.h"
#include "farshore/setup/setup_fit.h"
#include "farshore/setup/setup_gate.h"
#include "farshore/setup/setup_login_files.h"
#include "farshore/setup/setup_logins.h"
#include "farshore/setup/setup_nack.h"
#include "farshore/setup/setup_query.h"
#include "farshore/setup/setup_report.h"
#include "farshore/setup/setup_spread.h"
#include "farshore/setup/setup_tail.h"
#include "farshore/setup/setup_warnings.h"
#include "setup_alarms.h"

#define CONFIRMATION "yes"
#define REASON "farshore setup"
#define SMALLEST_TAIL_BYTES (INT64_C(1) << 20) /* the default max_payload */

struct setup_args {
    bool yes, repair, mirrors, tail_mirrors, unattended, erase_replaced, extra_server;
    bool needed_tail_mirrors, with_operator;
    struct option_list streams, adopt, accounts;
    const char *tail_mirror_size, *region, *store;
    struct option_number max_erase;
};

#define OWN(member) OPTION_IN(struct setup_args, member)

static const struct option_spec own_table[] = {
    {"--yes", NULL, "create what is missing without asking", OWN(yes)},
    {"--mirrors", NULL,
     "also create a mirror for each stream, KV bucket and object store that has none, and replace "
     "outdated ones",
     OWN(mirrors)},
    {"--tail-mirrors", NULL,
     "also create a tail mirror beside each origin that has a mirror (failover.keep_names)",
     OWN(tail_mirrors)},
    {"--needed-tail-mirrors", NULL,
     "as --tail-mirrors, but only for streams that no gate and watcher protect",
     OWN(needed_tail_mirrors)},
    {"--tail-mirror-size", "SIZE",
     "max_bytes of each new tail mirror (default: by its origin's rate and the free space)",
     OWN(tail_mirror_size)},
    {"--streams", "A,B", "mirror only these, as ACCOUNT/STREAM; a final * matches any ending",
     OWN(streams)},
    {"--adopt", "A,B",
     "with --mirrors: mark and upgrade these unmarked mirrors, as ACCOUNT/MIRROR; a final * "
     "matches "
     "any ending",
     OWN(adopt)},
    {"--unattended", NULL, "with --mirrors --yes: one turn of the observer's copies.auto_mirror",
     OWN(unattended)},
    {"--erase-replaced", NULL,
     "with --yes: only erase replaced and deleted objects from the mirrors of object stores",
     OWN(erase_replaced)},
    {"--repair", NULL, "then show `plan repair`; with --yes, run it", OWN(repair)},
    {"--max-erase", "N", "with --repair: erase at most N messages from mirrors (with --yes: 0)",
     OPTION_IN(struct setup_args, max_erase), .range = &max_erase_range},
    {"--extra-server", NULL,
     "only print the configuration of one more server, which gives the standby the meta quorum",
     OWN(extra_server)},
    {"--region", "REGION",
     "gate, nack, --extra-server, and users across domains: the region whose servers get the file",
     OWN(region)},
    {"--store", "DIR", "gate: the servers' store_dir, for systemd (" SETUP_GATE_STORE ")",
     OWN(store)},
    {"--account", "NAME",
     "logins, users: also this account, which has no login yet; may be repeated", OWN(accounts)},
    {"--with-operator", NULL,
     "logins, folders: from now on, give the observer the operator's logins", OWN(with_operator)},
    {0},
};
static const struct option_group own_options = {.table = own_table,
                                                .own_bytes = sizeof(struct setup_args),
                                                .match_rank = 12,
                                                .misplaced_rank = 14};

struct setup_ctx {
    const struct options *options;
    const struct setup_args *args;
    const struct config *config;
    struct api *api;
    struct setup_state state, far; /* see setup_state.far */
    char user[LOCK_WORD_BYTES], host[LOCK_WORD_BYTES], run[JOURNAL_RUN_BYTES];
    char root[FILE_PATH_BYTES]; /* see setup_make_root() */
    struct strbuf out;
    struct err err;
};

/* Write and empty the buffer; main() reports a failed write. False when the text is incomplete. */
static bool flush_text(struct strbuf *text)
{
    bool is_whole = !text->has_failed;
    (void)fwrite(text->text, 1, is_whole ? text->length : 0, stdout);
    (void)fflush(stdout);
    strbuf_reset(text);
    if (!is_whole) {
        fputs("farshore: setup: out of memory\n", stderr);
    }
    return is_whole;
}

static int fail(const struct setup_ctx *ctx, enum fs_status status)
{
    const struct setup_facts *facts = &ctx->state.facts;
    fprintf(stderr, "farshore: setup: %s\n", ctx->err.text);
    for (size_t i = 0; i < facts->account_count; i++) { /* the actions know only the keys */
        const struct setup_account *account = &facts->accounts[i];
        if (strcmp(account->key, account->name) != 0 &&
            strstr(ctx->err.text, account->key) != NULL) {
            fprintf(stderr, "farshore: setup: %s is the account %s\n", account->key, account->name);
        }
    }
    return status == ST_REFUSED ? SETUP_EXIT_FAILED : SETUP_EXIT_UNKNOWN;
}

/* The index of the word in the list, or `count` if it is not there. */
static size_t find_word(const char *word, const char *const *words, size_t count)
{
    size_t at = 0;
    while (at < count && !text_equal(word, words[at])) {
        at++;
    }
    return at;
}

static int print_unit(const char *name)
{
    static const char *const names[] = {[SETUP_UNIT_OBSERVE] = "observe",
                                        [SETUP_UNIT_WALL] = "wall",
                                        [SETUP_UNIT_REHEARSE] = "rehearse",
                                        [SETUP_UNIT_TIMER] = "timer"};
    size_t unit = name != NULL ? find_word(name, names, SETUP_UNITS) : SETUP_UNIT_OBSERVE;
    if (unit == SETUP_UNITS) {
        return unknown_word("part of setup unit", name, names, SETUP_UNITS);
    }
    char program[FILE_PATH_BYTES];
    (void)system_program_path(program);
    TEXT_BUF(out);
    setup_advise_unit((enum setup_unit)unit, program, &out);
    bool is_whole = flush_text(&out);
    return is_whole ? SETUP_EXIT_DONE : SETUP_EXIT_UNKNOWN;
}

/* The engineer may reach a region through a tunnel, which the servers' hosts do not have. */
static void warn_of_loopback(const struct config *config)
{
    struct login *logins = login_files_open(config, &(struct config_login){.place.line = 1}, NULL);
    for (size_t i = 0; logins != NULL && i < config->regions.count; i++) {
        if (login_files_has_loopback(&logins[i])) {
            fprintf(
                stderr,
                "farshore: setup: warning: %s has a loopback URL, which other hosts cannot use. "
                "Set that region's service_urls, and repeat this command.\n",
                logins[i].region->name);
        }
    }
    login_files_close(logins, config->regions.count);
}

static int print_gate(const struct options *options, const struct config *config)
{
    static const char *const parts[] = {[SETUP_GATE_CONFIG] = "config",
                                        [SETUP_GATE_SYSTEMD] = "systemd",
                                        [SETUP_GATE_WATCHER] = "watcher",
                                        [SETUP_GATE_HELM] = "helm"};
    const struct setup_args *args = options->own;
    const char *part = options->operand_count > 1 ? options->operands[1] : NULL;
    char program[FILE_PATH_BYTES];
    (void)system_program_path(program);
    const struct setup_gate gate = {
        .config = config,
        .part = (enum setup_gate_part)find_word(part, parts, SETUP_GATE_ALL),
        .region = args->region,
        .store = args->store != NULL ? args->store : SETUP_GATE_STORE,
        .program = setup_service_program(program)};
    if (part != NULL && gate.part == SETUP_GATE_ALL) {
        return unknown_word("part of setup gate", part, parts, SETUP_GATE_ALL);
    }
    struct err err = {0};
    if (setup_gate_check(&gate, &err) != ST_OK) {
        return usage_error("setup gate: %s", err.text);
    }
    TEXT_BUF(out);
    int code = EXIT_CONFIG;
    if (setup_gate_put(&gate, &out, &err) == ST_OK) {
        code = flush_text(&out) ? SETUP_EXIT_DONE : SETUP_EXIT_UNKNOWN;
        if (err.status != ST_OK) {
            fprintf(stderr, "farshore: setup gate: warning: %s\n", err.text);
        }
        if (gate.part == SETUP_GATE_CONFIG || gate.part == SETUP_GATE_ALL) {
            warn_of_loopback(config);
        }
    } else {
        fprintf(stderr, "farshore: setup gate: %s\n", err.text);
    }
    return code;
}

/* Without a part, both forms are printed: the mode of a third hub is unknown. */
static int print_for_domains(const struct options *options, const struct config *config)
{
    static const char *const parts[] = {"config", "nsc"};
    const char *word = options->operands[0];
    const char *part = options->operand_count > 1 ? options->operands[1] : NULL;
    const struct config_region *regions = config->regions.rows;
    struct setup_domains domains = {0};
    if (part != NULL && find_word(part, parts, ARRAY_COUNT(parts)) == ARRAY_COUNT(parts)) {
        return unknown_word("form", part, parts, ARRAY_COUNT(parts));
    }
    for (size_t i = config->regions.count; i-- > 0;) {
        domains.primary = regions[i].role == ROLE_PRIMARY ? regions[i].domain : domains.primary;
        domains.standby = regions[i].role == ROLE_STANDBY ? regions[i].domain : domains.standby;
    }
    if (domains.primary == NULL || domains.standby == NULL) {
        return command_fail(EXIT_CONFIG,
                            "setup %s is for regions that leaf nodes join: the "
                            "configuration needs a primary and a standby with a `domain` each",
                            word);
    }
    TEXT_BUF(out);
    for (size_t i = 0; i < ARRAY_COUNT(parts); i++) {
        if (part == NULL) {
            strbuf_printf(&out, "%s# ---- farshore setup %s %s ----\n", i > 0 ? "\n" : "", word,
                          parts[i]);
        }
        if (part == NULL || strcmp(part, parts[i]) == 0) {
            (text_equal(word, "link") ? setup_advise_link : setup_advise_mapping)(&domains, i > 0,
                                                                                  &out);
        }
    }
    bool is_whole = flush_text(&out);
    return is_whole ? SETUP_EXIT_DONE : SETUP_EXIT_UNKNOWN;
}

/* Only the observer's probes depend on the streams, so the users can be printed during an outage. */
static void warn_of_unknown_streams(const char *owner, const char *why)
{
    fprintf(stderr,
            "farshore: setup: warning: the streams of %s are not all known (%s), so the observer's "
            "user lacks their probes' subjects. Keep those that it has. The other users are "
            "complete.\n",
            owner, why);
}

/* Users that lack an account would fail only during a failover. */
static void check_for_users(struct setup_ctx *ctx, const struct setup_state *state)
{
    const struct setup_facts *facts = &state->facts;
    if (state->query_error[0] != '\0' && !text_equal(facts->region, ctx->args->region)) {
        warn_of_unknown_streams(facts->region, state->query_error);
        return;
    }
    if (state->query_error[0] != '\0') {
        (void)err_set(&ctx->err, ST_TIMEOUT, "%s: %s", facts->region, state->query_error);
    }
    if (facts->login_error[0] != '\0') {
        (void)err_set(&ctx->err, ST_TIMEOUT, "%s", facts->login_error);
    }
    if (!facts->has_no_system_account && facts->system.key[0] == '\0') {
        (void)err_set(&ctx->err, ST_TIMEOUT, "no server named the system account (ACCOUNTZ)");
    }
    for (size_t i = 0; i < facts->account_count; i++) {
        const struct setup_account *account = &facts->accounts[i];
        if (account->lacks_subjects) {
            warn_of_unknown_streams(account->name, account->list_error);
        } else if (account->has_streams && !account->has_login) {
            fprintf(stderr,
                    "farshore: setup: account %s is left out: it has no operator.app login. Name "
                    "it with --account to include it.\n",
                    account->name);
        }
    }
}

/* Returns the facts of the region whose users are wanted; NULL after an error. */
static const struct setup_facts *find_users(struct setup_ctx *ctx)
{
    bool is_far = ctx->state.far != NULL && text_equal(ctx->args->region, ctx->state.facts.primary);
    struct setup_facts *facts = is_far ? &ctx->far.facts : &ctx->state.facts;
    for (size_t i = 0; i < ctx->args->accounts.count; i++) {
        (void)setup_query_new_account(ctx->api, facts, ctx->args->accounts.rows[i], &ctx->err);
    }
    check_for_users(ctx, &ctx->state);
    if (ctx->state.far != NULL) {
        check_for_users(ctx, &ctx->far);
    }
    return ctx->err.status == ST_OK ? facts : NULL;
}

static int finish(struct setup_ctx *ctx, enum fs_status status)
{
    bool is_whole = flush_text(&ctx->out);
    return status != ST_OK ? fail(ctx, status == ST_TIMEOUT ? status : ST_REFUSED)
           : is_whole      ? SETUP_EXIT_DONE
                           : SETUP_EXIT_UNKNOWN;
}

static int print_users(struct setup_ctx *ctx)
{
    const struct setup_facts *facts = find_users(ctx);
    if (facts != NULL) {
        setup_advise_users(ctx->config, facts, &ctx->out);
    }
    return finish(ctx, ctx->err.status);
}

static int write_logins(struct setup_ctx *ctx)
{
    const struct setup_facts *facts = find_users(ctx);
    if (facts != NULL) {
        (void)setup_logins(ctx->config, facts, ctx->root, ctx->args->yes, &ctx->out, &ctx->err);
    }
    int code = finish(ctx, ctx->err.status);
    return code == SETUP_EXIT_DONE && !ctx->args->yes ? SETUP_EXIT_MISSING : code;
}

/* NULL when it was not confirmed. */
static struct permit *confirm(struct setup_ctx *ctx)
{
    char typed[32] = CONFIRMATION;
    struct permit *permit = NULL;
    if (!ctx->args->yes) {
        if (isatty(STDIN_FILENO) == 0 || isatty(STDOUT_FILENO) == 0) {
            return NULL;
        }
        strbuf_put(&ctx->out, "\nType \"" CONFIRMATION "\" to create what is missing");
        strbuf_put(&ctx->out, setup_missing_upgrades(&ctx->state) > 0
                                  ? ", and to upgrade what is outdated: "
                                  : ": ");
        if (!flush_text(&ctx->out) || fgets(typed, sizeof(typed), stdin) == NULL) {
            return NULL;
        }
        typed[strcspn(typed, "\r\n")] = '\0';
    }
    const struct permit_grounds grounds = {
        .sentence = CONFIRMATION, .typed = typed, .reason = REASON};
    return permit_make(&permit, &grounds, NULL) == ST_OK ? permit : NULL;
}

static struct own_streams_options own_options_of(const struct setup_ctx *ctx,
                                                 const struct setup_state *state)
{
    return (struct own_streams_options){.api = ctx->api,
                                        .region = state->facts.lock_region,
                                        .servers = state->own_servers,
                                        .most_bytes = state->own_bytes};
}

static enum fs_status create_own(struct setup_ctx *ctx, struct setup_state *state,
                                 const struct permit *permit)
{
    if (state == NULL || state->query_error[0] != '\0') {
        return ST_OK;
    }
    const struct own_streams_options options = own_options_of(ctx, state);
    return own_streams_create(&options, permit, state->own, &ctx->err);
}

static enum fs_status spread_own(struct setup_ctx *ctx, const struct permit *permit)
{
    struct own_streams_options regions[OWN_SPREAD_REGIONS];
    (void)setup_spread_regions(&ctx->state, ctx->api, regions);
    const struct lock_options locking = {.api = ctx->api,
                                         .region = regions[0].region,
                                         .operator_ = ctx->user,
                                         .host = ctx->host,
                                         .run = ctx->run,
                                         .permit = permit};
    return own_spread(regions, &locking, &ctx->err);
}

/* The observer's runs are brief, so other runs wait for their lock. */
static bool is_brief(const struct setup_ctx *ctx)
{
    return ctx->args->unattended || ctx->args->erase_replaced;
}

static void make_run(char run[JOURNAL_RUN_BYTES], const char *verb)
{
    unsigned random = 0;
    (void)!getentropy(&random, sizeof(random));
    journal_make_run(run, clock_wall_ns(), verb, random);
}

/* A terminal shows only the latest line. */
static void print_progress(const char *text, bool is_first)
{
    if (is_first) {
        puts("Large mirrors take turns. After Ctrl-C they go on, and setup can be repeated.");
    }
    printf("copying  %s%s", text, isatty(STDOUT_FILENO) != 0 ? "\033[K\r" : "\n");
    (void)fflush(stdout);
}

static struct setup_creation creation_of(struct setup_ctx *ctx, const struct permit *permit,
                                         const char *reason)
{
    struct setup_state *state = &ctx->state;
    return (struct setup_creation){.api = ctx->api,
                                   .permit = permit,
                                   .state = state,
                                   .hold_ns = is_brief(ctx) ? LOCK_BRIEF_NS : 0,
                                   .on_progress = is_brief(ctx) ? NULL : print_progress,
                                   .head = {.run = ctx->run,
                                            .verb = "setup",
                                            .from = state->facts.primary,
                                            .to = state->facts.standby,
                                            .sentence = CONFIRMATION,
                                            .reason = reason,
                                            .operator_ = ctx->user,
                                            .host = ctx->host}};
}

static enum fs_status create_mirrors(struct setup_ctx *ctx, const struct permit *permit)
{
    struct setup_state *state = &ctx->state;
    const struct setup_creation creation = creation_of(
        ctx, permit, state->is_unattended ? "the observer's copies.auto_mirror" : REASON);
    return setup_missing_mirrors(state) + setup_missing_mirrors(&ctx->far) > 0
               ? setup_create_mirrors(&creation, &ctx->err)
               : ST_OK;
}

/* It is a run of its own, because each run has one journal. */
static enum fs_status upgrade_mirrors(struct setup_ctx *ctx, const struct permit *permit)
{
    char run[JOURNAL_RUN_BYTES];
    struct setup_creation creation = creation_of(ctx, permit, REASON);
    make_run(run, "setup");
    creation.head.run = run;
    return setup_missing_upgrades(&ctx->state) > 0 ? setup_upgrades_run(&creation, &ctx->err)
                                                   : ST_OK;
}

static enum fs_status create(struct setup_ctx *ctx, const struct permit *permit)
{
    struct setup_state *state = &ctx->state;
    TRY(create_own(ctx, state->far, permit));
    if (setup_missing_own(state) > 0 && setup_is_spread(&state->facts)) {
        TRY(spread_own(ctx, permit)); /* which restores them from their copies */
    }
    TRY(create_own(ctx, state, permit));
    TRY(create_mirrors(ctx, permit));
    enum fs_status status = ST_OK;
    if (setup_is_spread_missing(state)) {
        status = spread_own(ctx, permit);
        state->spread.state = status == ST_OK ? SETUP_MIRROR_CREATED : SETUP_MIRROR_FAILED;
    }
    TRY(status);
    return upgrade_mirrors(ctx, permit);
}

/* False without memory. */
static bool find_copies(const struct setup_ctx *ctx, struct setup_state *state)
{
    const struct setup_facts *facts = &state->facts;
    if (!setup_mirrors_find(facts, &ctx->config->objectives.accept_loss, &state->mirrors)) {
        return false;
    }
    setup_mirrors_limit(&state->mirrors, &state->patterns);
    if (facts->region == NULL &&
        !setup_tails_find(facts, state->wants_mirrors ? &state->mirrors : NULL, &state->tails)) {
        return false;
    }
    setup_mirrors_limit(&state->tails, &state->patterns);
    if (state->is_unattended || state->skips_optional_tails) {
        setup_tails_drop_optional(&state->tails);
    }
    return true;
}

/* The snapshots of deleted streams count against the budget. */
static void count_snapshots(struct setup_state *state)
{
    char folder[FILE_PATH_BYTES];
    if (state->is_unattended && state_folder(ORPHAN_SNAPSHOTS_FOLDER, folder, sizeof(folder))) {
        for (size_t i = 0; i < state->facts.account_count; i++) {
            struct setup_account *account = &state->facts.accounts[i];
            account->snapshot_bytes = orphan_snapshots_bytes(folder, account->key);
        }
    }
}

static enum fs_status find_missing(struct setup_ctx *ctx, struct setup_state *state)
{
    if (state == NULL) {
        return ST_OK;
    }
    if (!find_copies(ctx, state)) {
        return err_no_memory(&ctx->err);
    }
    if (state->query_error[0] != '\0') {
        return ST_OK;
    }
    const struct setup_facts *facts = &state->facts;
    if (facts->lock_servers == 0) {
        return err_set(
            &ctx->err, ST_TIMEOUT,
            "no JetStream server of %s responded; a region must have its NATS cluster's name",
            facts->lock_region);
    }
    if (state->wants_mirrors && strcmp(facts->primary_domain, facts->standby_domain) != 0 &&
        facts->primary_servers > 0 && facts->standby_servers > 0 && facts->region == NULL) {
        return err_set(&ctx->err, ST_REFUSED,
                       "--mirrors needs one JetStream domain, but %s and %s are in different ones; "
                       "if leaf nodes join them, give each its `domain` in the configuration",
                       facts->primary, facts->standby);
    }
    const struct setup_account *other = setup_other_lock(facts);
    if (other != NULL && facts->login_error[0] == '\0') {
        return err_set(&ctx->err, ST_REFUSED,
                       "the KV bucket FARSHORE_LOCK already exists in account %.200s, and a second "
                       "lock would let two operators act at once: list that account's login first "
                       "in nats.operator.app and nats.observe",
                       other->name);
    }
    const struct own_streams_options options = own_options_of(ctx, state);
    enum fs_status status = own_streams_read(&options, state->own, &ctx->err);
    if (status == ST_OK) {
        setup_spread_find(state, ctx->api);
    }
    count_snapshots(state);
    TRY(status);
    return setup_fit(state, &ctx->err);
}

static enum fs_status find_all(struct setup_ctx *ctx)
{
    TRY(find_missing(ctx, ctx->state.far));
    TRY(find_missing(ctx, &ctx->state));
    for (struct setup_state *one = &ctx->state; one != NULL && one->facts.far != NULL;
         one = one->far) {
        if (!setup_reservations_find(&one->facts, one->facts.far,
                                     one->wants_mirrors ? &one->mirrors : NULL,
                                     &one->reservations)) {
            return err_no_memory(&ctx->err);
        }
        setup_mirrors_limit(&one->reservations, &one->patterns);
    }
    return ST_OK;
}

/* Without an operator, nothing is created on the basis of incomplete facts. */
static enum fs_status check_unattended(struct setup_ctx *ctx)
{
    for (const struct setup_state *one = &ctx->state; one != NULL; one = one->far) {
        const struct setup_facts *facts = &one->facts;
        if (one->query_error[0] != '\0' || facts->servers < facts->expected_servers) {
            return err_set(&ctx->err, ST_TIMEOUT, "not every JetStream server responded");
        }
        if (one->own[OWN_LOCK].state == OWN_MISSING) {
            return err_set(&ctx->err, ST_REFUSED,
                           "the lock bucket does not exist; run \"farshore setup\" once");
        }
    }
    return ST_OK;
}

/* Create only mirrors, and print one line for each stream. */
static int set_up_unattended(struct setup_ctx *ctx)
{
    enum fs_status status = find_all(ctx);
    if (status == ST_OK) {
        status = check_unattended(ctx);
    }
    struct permit *permit = status == ST_OK ? confirm(ctx) : NULL;
    if (permit != NULL) {
        status = create_mirrors(ctx, permit);
        permit_free(permit);
        setup_report_streams(&ctx->state, &ctx->out);
        setup_report_warnings(&ctx->state, &ctx->out);
    }
    if (!flush_text(&ctx->out)) {
        return SETUP_EXIT_UNKNOWN;
    }
    return status == ST_OK ? (int)setup_exit_code(&ctx->state) : fail(ctx, status);
}

static int erase_replaced(struct setup_ctx *ctx)
{
    struct permit *permit = confirm(ctx);
    if (permit == NULL) {
        return fail(ctx, err_no_memory(&ctx->err));
    }
    const struct setup_creation job = creation_of(ctx, permit, REASON " --erase-replaced");
    enum setup_exit code = setup_erase_replaced(&job, &ctx->config->copies.archives, &ctx->out);
    permit_free(permit);
    return flush_text(&ctx->out) ? (int)code : SETUP_EXIT_UNKNOWN;
}

/* A list that lacks a stream would be applied as if it were complete, so nothing is printed then. */
static int print_nack(struct setup_ctx *ctx)
{
    const struct options *options = ctx->options;
    const struct setup_nack nack = {.state = &ctx->state,
                                    .region = ctx->args->region,
                                    .has_existing = options->operand_count > 1 &&
                                                    text_equal(options->operands[1], "all"),
                                    .is_stopped_by_runs = ctx->config->kubernetes.nack != NULL};
    enum fs_status status = find_all(ctx);
    if (status != ST_OK) {
        return fail(ctx, status);
    }
    enum setup_exit code = setup_exit_code(&ctx->state);
    if (code == SETUP_EXIT_UNKNOWN) {
        return command_fail((int)code, "setup nack: not every stream is known; \"farshore setup "
                                       "--mirrors\" shows what did not respond");
    }
    setup_nack_put(&nack, &ctx->out);
    if (!flush_text(&ctx->out)) {
        return SETUP_EXIT_UNKNOWN;
    }
    return code == SETUP_EXIT_FAILED
               ? command_fail((int)code, "setup nack: a mirror cannot be created; see the comments")
               : SETUP_EXIT_DONE;
}

static enum fs_status find_upgrades(struct setup_ctx *ctx)
{
    struct setup_state *state = &ctx->state;
    if (!setup_upgrades_find(&state->facts, &ctx->config->copies.archives, &state->patterns,
                             &state->adopted, &state->upgrades)) {
        return err_no_memory(&ctx->err);
    }
    setup_upgrades_query(ctx->api, &state->facts, &state->upgrades);
    setup_skip_alarmed(ctx->config, &state->upgrades);
    return ST_OK;
}

static int set_up(struct setup_ctx *ctx)
{
    struct setup_state *state = &ctx->state;
    enum fs_status status = find_all(ctx);
    if (status == ST_OK && state->wants_mirrors) {
        status = find_upgrades(ctx);
    }
    if (status != ST_OK) {
        return fail(ctx, status);
    }
    bool is_missing = setup_is_missing(state);
    if (!is_missing || !ctx->args->yes) {
        setup_report(state, &ctx->out);
    } else {
        setup_report_misfits(state, &ctx->out);
        strbuf_put(&ctx->out, ctx->out.length == 0                ? ""
                              : setup_missing_upgrades(state) > 0 ? "\nCreating and replacing:\n"
                                                                  : "\nCreating what fits:\n");
        (void)flush_text(&ctx->out);
    }
    struct permit *permit = is_missing ? confirm(ctx) : NULL;
    if (permit != NULL) {
        status = create(ctx, permit);
        permit_free(permit);
        strbuf_put(&ctx->out, isatty(STDOUT_FILENO) != 0 ? "\033[K" : ""); /* the progress */
        setup_report(state, &ctx->out);
    }
    if (status == ST_OK && !ctx->args->repair) {
        setup_report_differences(&state->facts, &ctx->config->copies.archives, &ctx->out);
        setup_name_root(ctx->config, ctx->root);
        state->folders = dir_has(ctx->root, "observer/install.sh") ? ctx->root : NULL;
        setup_report_next(state, ctx->options->config, &ctx->out);
    }
    if (!flush_text(&ctx->out)) {
        return SETUP_EXIT_UNKNOWN;
    }
    return status == ST_OK ? (int)setup_exit_code(state) : fail(ctx, status);
}

static void name_run(struct setup_ctx *ctx)
{
    char host[64] = "";
    (void)gethostname(host, sizeof(host) - 1);
    user_name_read(ctx->user, sizeof(ctx->user));
    (void)text_clean(ctx->host, sizeof(ctx->host), host, strlen(host));
    make_run(ctx->run, is_brief(ctx) ? LOCK_BRIEF_VERB : "setup");
}

/* Each domain gets a state of its own. */
static void split_by_domain(struct setup_ctx *ctx, const struct config *config)
{
    const struct config_region *regions = config->regions.rows;

    ctx->far = ctx->state;
    ctx->far.wants_tails = false;
    ctx->state.far = &ctx->far;
    for (size_t i = 0; i < config->regions.count; i++) {
        bool is_primary = text_equal(regions[i].name, ctx->state.facts.primary);
        struct setup_facts *facts = is_primary ? &ctx->far.facts : &ctx->state.facts;
        if (is_primary || text_equal(regions[i].name, facts->standby)) {
            facts->region = facts->lock_region = regions[i].name;
            facts->domain = regions[i].domain;
        }
    }
}

static const char *find_missing_setting(const struct setup_ctx *ctx, const struct config *config)
{
    const struct setup_facts *facts = &ctx->state.facts;
    if (ctx->state.is_unattended && ctx->state.patterns.count == 0) {
        return "a pattern in copies.auto_mirror";
    }
    if (facts->lock_region == NULL) {
        return "a region with the role standby, or lock.region";
    }
    if (facts->primary != NULL && facts->standby != NULL) {
        return NULL;
    }
    if (ctx->state.wants_mirrors) {
        return "a primary and a standby region for --mirrors";
    }
    return config_is_across_domains(config)
               ? "a primary and a standby region, because it names a JetStream domain"
               : NULL;
}

/* Returns 0 or EXIT_CONFIG. setup only reads in the system account, so `view` can replace `sys`. */
static int take_config(struct setup_ctx *ctx, struct config *config)
{
    struct setup_facts *facts = &ctx->state.facts;
    struct config_region *regions = config->regions.rows;
    const struct config_region *lock = session_lock_region(config);
    bool has_login = false;
    for (size_t i = 0; i < config->regions.count; i++) {
        struct config_nats *nats = &regions[i].nats;
        if (nats->operator_login.sys.place.line == 0 && !config->has_no_system_account) {
            nats->operator_login.sys = nats->view;
        }
        has_login = has_login || nats->operator_login.app.count > 0;
        if (regions[i].role == ROLE_PRIMARY && facts->primary == NULL) {
            facts->primary = regions[i].name;
        } else if (regions[i].role == ROLE_STANDBY && facts->standby == NULL) {
            facts->standby = regions[i].name;
        }
    }
    facts->has_no_system_account = config->has_no_system_account;
    facts->read_from_mirrors = config->copies.read_from_mirrors;
    if (ctx->state.is_unattended) {
        ctx->state.patterns = config->copies.auto_mirror;
        ctx->state.share = config->copies.auto_mirror_share;
        ctx->state.may_take_jobs = config->copies.auto_mirror_may_take_jobs;
    }
    ctx->state.accept = config_accept_list(config);
    ctx->state.lacks_catchup_limit = config->link.catchup_bytes == 0;
    facts->lock_region = lock != NULL ? lock->name : NULL;
    const char *lack = has_login ? find_missing_setting(ctx, config)
                                 : "a login in nats.operator.app for each account";
    if (lack != NULL) {
        fprintf(stderr, "farshore: setup: the configuration needs %s\n", lack);
    } else if (config_is_across_domains(config)) {
        split_by_domain(ctx, config);
    }
    return lack != NULL ? EXIT_CONFIG : 0;
}

/* A region that does not respond is reported as unknown, so that the other still gets its buckets. */
static enum fs_status query_domains(struct setup_ctx *ctx)
{
    struct setup_state *const states[] = {&ctx->far, &ctx->state};
    size_t known = 0;
    for (size_t i = 0; i < ARRAY_COUNT(states); i++) {
        struct err err = {0};
        enum fs_status status = setup_query(ctx->api, &states[i]->facts, &err);
        if (status != ST_OK && status != ST_TIMEOUT) {
            return err_set(&ctx->err, status, "%s", err.text);
        }
        text_copy(states[i]->query_error, sizeof(states[i]->query_error),
                  status == ST_OK ? "" : err.text);
        known += status == ST_OK ? 1 : 0;
    }
    setup_facts_join(&ctx->state.facts, &ctx->far.facts);
    setup_facts_join(&ctx->far.facts, &ctx->state.facts);
    return known > 0 ? ST_OK : err_set(&ctx->err, ST_TIMEOUT, "%s", ctx->state.query_error);
}

/* Across domains each region has its own accounts, and so its own users and objects. Returns 0 or EXIT_USAGE. */
static int check_region(const struct setup_ctx *ctx, const char *word)
{
    const struct setup_facts *facts = &ctx->state.facts;
    const char *region = ctx->args->region;
    bool is_users = text_equal(word, "users");
    if (ctx->state.far == NULL && region == NULL) {
        return 0;
    }
    if (ctx->state.far == NULL && is_users) {
        return usage_error("setup users takes --region only where the regions have a `domain`");
    }
    return text_equal(region, facts->primary) || text_equal(region, facts->standby)
               ? 0
               : usage_error("setup %s: %sgive --region %s or --region %s", word,
                             ctx->state.far == NULL ? ""
                             : is_users             ? "each JetStream domain has its own users; "
                                                    : "each JetStream domain has its own NACK; ",
                             facts->primary, facts->standby);
}

static enum fs_status open_link(struct setup_ctx *ctx, struct operator_link **link)
{
    name_run(ctx);
    const struct operator_options options = {.config = ctx->config,
                                             .name = ctx->user,
                                             .run = ctx->run,
                                             .has_system = true,
                                             .cancel_fd = -1};
    TRY(operator_open(link, &options, &ctx->err));
    err_reset(&ctx->err); /* a login that failed is reported with its account */
    ctx->api = operator_api(*link);
    return ST_OK;
}

/* It lists no streams, so that it also works during an outage, without a meta leader. */
static int print_extra_server(struct setup_ctx *ctx)
{
    const struct setup_facts *facts = &ctx->state.facts;
    const char *region = ctx->args->region != NULL ? ctx->args->region : facts->standby;
    struct operator_link *link = NULL;
    if (ctx->state.far != NULL || facts->has_no_system_account || facts->primary == NULL ||
        facts->standby == NULL) {
        return command_fail(EXIT_CONFIG,
                            "setup --extra-server needs the system account, and a primary and a "
                            "standby in one super-cluster");
    }
    if (!text_equal(region, facts->primary) && !text_equal(region, facts->standby)) {
        return usage_error("setup --extra-server: give --region %s or --region %s", facts->standby,
                           facts->primary);
    }
    enum fs_status status = open_link(ctx, &link);
    if (status == ST_OK) {
        status = setup_extra_query(ctx->api, region, &ctx->out, &ctx->err);
    }
    operator_close(link);
    return status != ST_OK         ? fail(ctx, ST_TIMEOUT)
           : flush_text(&ctx->out) ? SETUP_EXIT_DONE
                                   : SETUP_EXIT_UNKNOWN;
}

/* Without failover.keep_names, the mode depends on the servers. */
static void choose_mode(struct setup_state *state, const struct config *config)
{
    state->erases_origins = strategy_erases_origins(
        strategy_choose(config_is_across_domains(config),
                        setup_keeps_names(&state->facts, config_keep_names(config))));
    state->facts.copies_queues = state->erases_origins;
    state->wants_tails = state->is_unattended ? state->erases_origins : state->wants_tails;
}

static int connect_and_run(struct setup_ctx *ctx, int (*work)(struct setup_ctx *ctx))
{
    AUTO(operator_close_at) struct operator_link *link = NULL;
    enum fs_status status = open_link(ctx, &link);
    if (status == ST_OK && work == set_up && ctx->args->mirrors && ctx->args->yes) {
        upkeep_retire_orphans(ctx->config, ctx->api, ctx->user, ctx->host, &ctx->out);
        (void)flush_text(&ctx->out);
    }
    if (status == ST_OK) {
        status = ctx->state.far != NULL ? query_domains(ctx)
                                        : setup_query(ctx->api, &ctx->state.facts, &ctx->err);
        choose_mode(&ctx->state, ctx->config);
    }
    return status != ST_OK ? fail(ctx, link != NULL && status == ST_REFUSED ? status : ST_TIMEOUT)
                           : work(ctx);
}

/* Returns the exit code. */
static int repair(const struct options *options, const struct config *config)
{
    const struct setup_args *args = options->own;
    const struct options planning = {.config = options->config,
                                     .operands = {"repair"},
                                     .operand_count = 1,
                                     .max_erase = args->max_erase};
    struct repair_job job = {.config_path = config->path,
                             .reason = REASON " --repair",
                             .max_erase = args->max_erase.value};
    if (!args->yes) {
        (void)putchar('\n');
        return command_plan(&planning);
    }
    repair_job_run(&job);
    (void)printf("\n%s: %s\n",
                 job.result == REPAIR_INCOMPLETE ? "The repair is incomplete" : "Repair", job.text);
    return job.result == REPAIR_INCOMPLETE ? SETUP_EXIT_FAILED : SETUP_EXIT_DONE;
}

static bool is_for_domains(const char *word)
{
    return text_equal(word, "link") || text_equal(word, "mapping");
}

static bool is_for_hosts(const char *word)
{
    return text_equal(word, "logins") || text_equal(word, "folders");
}

/* Returns 0 or EXIT_USAGE. */
static int check_subcommand(const struct options *options, const char *word)
{
    static const char *const words[] = {"users",   "unit", "gate",   "link",
                                        "mapping", "nack", "logins", "folders"};
    static const char *const nack_parts[] = {"missing", "all"};
    const struct setup_args *args = options->own;
    bool is_gate = text_equal(word, "gate"), is_nack = text_equal(word, "nack");
    bool has_part = is_gate || is_nack || is_for_domains(word) || text_equal(word, "unit");
    if (options->operand_count > (has_part ? 2 : 1)) {
        return usage_error("setup: unexpected argument '%s'", options->operands[has_part ? 2 : 1]);
    }
    if (word != NULL && find_word(word, words, ARRAY_COUNT(words)) == ARRAY_COUNT(words)) {
        return unknown_word("setup subcommand", word, words, ARRAY_COUNT(words));
    }
    if (is_nack && options->operand_count > 1 &&
        find_word(options->operands[1], nack_parts, ARRAY_COUNT(nack_parts)) ==
            ARRAY_COUNT(nack_parts)) {
        return unknown_word("part of setup nack", options->operands[1], nack_parts,
                            ARRAY_COUNT(nack_parts));
    }
    bool takes_region = is_nack || text_equal(word, "users") || args->extra_server;
    if (!is_gate && ((args->region != NULL && !takes_region) || args->store != NULL)) {
        return usage_error("setup: only `setup gate` takes --region and --store, and `setup users` "
                           "and `setup nack` --region, as does --extra-server");
    }
    if (args->accounts.count > 0 && !text_equal(word, "users") && !text_equal(word, "logins")) {
        return usage_error("setup: only `setup logins` and `setup users` take --account");
    }
    if (args->with_operator && !is_for_hosts(word)) {
        return usage_error("setup: only `setup logins` and `setup folders` take --with-operator");
    }
    return 0;
}

/* Returns 0 or EXIT_USAGE. */
static int check_work(const struct setup_args *args, const char *word)
{
    bool has_tails = args->tail_mirrors || args->needed_tail_mirrors;
    if (is_for_hosts(word) && (args->mirrors || has_tails)) {
        return usage_error("setup %s creates no mirrors: run \"farshore setup --mirrors\" after it",
                           word);
    }
    if (args->extra_server &&
        (word != NULL || args->yes || args->mirrors || has_tails || args->repair)) {
        return usage_error("setup --extra-server only prints: it excludes the other work");
    }
    if (args->repair ? word != NULL : args->max_erase.is_given) {
        return usage_error("setup: --repair takes no subcommand, and --max-erase needs --repair");
    }
    if (word != NULL && !is_for_hosts(word) && (args->yes || args->mirrors)) {
        return usage_error("setup %s only prints: it takes neither --yes nor --mirrors", word);
    }
    if (args->streams.count > 0 &&
        (args->repair || !(text_equal(word, "nack") || args->mirrors || has_tails))) {
        return usage_error(
            "setup: --streams needs --mirrors or --tail-mirrors, and excludes --repair");
    }
    if (args->adopt.count > 0 && (!args->mirrors || args->unattended)) {
        return usage_error("setup: --adopt needs --mirrors, and excludes --unattended");
    }
    if (args->unattended &&
        (!args->mirrors || !args->yes || args->repair || args->streams.count > 0)) {
        return usage_error(
            "setup: --unattended needs --mirrors and --yes, and excludes --streams and --repair");
    }
    if (args->erase_replaced && (!args->yes || args->mirrors || has_tails || args->repair)) {
        return usage_error("setup: --erase-replaced needs --yes, and excludes the other work");
    }
    if (word != NULL && has_tails) {
        return usage_error("setup %s only prints: it does not take --tail-mirrors", word);
    }
    return 0;
}

/* Split an option's values at their commas, into a list of OPTIONS_LIST rows. Returns 0 or EXIT_USAGE. */
static int take_patterns(const char *option, const struct option_list *values,
                         struct config_list *out)
{
    char **rows = (char **)out->rows;
    for (size_t i = 0; i < values->count; i++) {
        for (const char *at = values->rows[i]; at != NULL;) {
            size_t length = strcspn(at, ",");
            char *pattern = out->count < OPTIONS_LIST ? strndup(at, length) : NULL;
            if (pattern == NULL) {
                return usage_error("setup: %s takes at most %d patterns", option, OPTIONS_LIST);
            }
            rows[out->count++] = pattern;
            const char *problem = config_value_problem(KIND_STREAM, pattern, length);
            if (problem != NULL) {
                return usage_error("setup: %s '%s': %s", option, pattern, problem);
            }
            at = at[length] == ',' ? at + length + 1 : NULL;
        }
    }
    return 0;
}

static void free_patterns(const struct config_list *patterns)
{
    for (size_t i = 0; i < patterns->count; i++) {
        free(((char **)patterns->rows)[i]);
    }
}

static void end_state(struct setup_state *state)
{
    free(state->upgrades.rows);
    setup_mirrors_end(&state->reservations);
    setup_mirrors_end(&state->tails);
    setup_mirrors_end(&state->mirrors);
    setup_facts_end(&state->facts);
}

/* `setup logins` goes on to the folders, with the configuration that it has changed. */
static int set_up_hosts(struct setup_ctx *ctx, struct config *config, const char *word)
{
    TRY_EXIT(finish(ctx, setup_make_root(config, ctx->root, &ctx->err)));
    if (text_equal(word, "logins")) {
        TRY_EXIT(take_config(ctx, config));
        TRY_EXIT(connect_and_run(ctx, write_logins));
        config_destroy(config);
        TRY_EXIT(load_config(ctx->options, config));
    }
    int code = finish(
        ctx, setup_folders(config, ctx->root, ctx->args->with_operator, &ctx->out, &ctx->err));
    warn_of_loopback(config);
    return code;
}

static int run_with_config(struct setup_ctx *ctx, struct config *config, const char *word)
{
    if (is_for_hosts(word)) {
        return set_up_hosts(ctx, config, word);
    }
    if (text_equal(word, "gate")) {
        return print_gate(ctx->options, config);
    }
    if (is_for_domains(word)) {
        return print_for_domains(ctx->options, config);
    }
    TRY_EXIT(take_config(ctx, config));
    if (ctx->args->extra_server) {
        return print_extra_server(ctx);
    }
    if (word != NULL) {
        TRY_EXIT(check_region(ctx, word));
        return connect_and_run(ctx, text_equal(word, "nack") ? print_nack : print_users);
    }
    TRY_EXIT(connect_and_run(ctx, ctx->args->erase_replaced ? erase_replaced
                                  : ctx->args->unattended   ? set_up_unattended
                                                            : set_up));
    return ctx->args->repair ? repair(ctx->options, config) : 0;
}

static int run_setup(const struct options *options)
{
    const struct setup_args *args = options->own;
    const char *word = options->operand_count > 0 ? options->operands[0] : NULL;
    TRY_EXIT(check_subcommand(options, word));
    TRY_EXIT(check_work(args, word));
    const char *size = args->tail_mirror_size;
    int64_t tail_bytes = 0;
    if (size != NULL && !args->tail_mirrors && !args->needed_tail_mirrors) {
        return usage_error("setup: --tail-mirror-size needs --tail-mirrors");
    }
    if (size != NULL && (!number_parse_bytes(size, strlen(size), &tail_bytes) ||
                         tail_bytes < SMALLEST_TAIL_BYTES)) {
        return usage_error("setup: --tail-mirror-size needs at least 1MiB, as a whole number with "
                           "a unit: 256MiB, 2GiB");
    }
    if (text_equal(word, "unit")) {
        return print_unit(options->operand_count > 1 ? options->operands[1] : NULL);
    }
    AUTO(config_destroy) struct config config = {0};
    char *stream_rows[OPTIONS_LIST], *adopted_rows[OPTIONS_LIST];
    struct config_list streams = {.rows = (void *)stream_rows};
    struct config_list adopted = {.rows = (void *)adopted_rows};
    struct setup_ctx ctx = {
        .options = options,
        .args = args,
        .config = &config,
        .state = {.wants_mirrors = args->mirrors || text_equal(word, "nack"),
                  .is_unattended = args->unattended,
                  .wants_tails = args->tail_mirrors || args->needed_tail_mirrors,
                  .skips_optional_tails = args->needed_tail_mirrors && !args->tail_mirrors,
                  .tail_bytes = tail_bytes}};
    strbuf_init(&ctx.out, alloc_heap());
    int code = take_patterns("--streams", &args->streams, &streams);
    if (code == 0) {
        code = take_patterns("--adopt", &args->adopt, &adopted);
    }
    ctx.state.patterns = streams;
    ctx.state.adopted = adopted;
    if (code == 0) {
        code = load_config(options, &config);
    }
    if (code == 0) {
        code = run_with_config(&ctx, &config, word);
    }
    end_state(&ctx.state);
    end_state(&ctx.far);
    free_patterns(&streams);
    free_patterns(&adopted);
    strbuf_destroy(&ctx.out);
    return code;
}

const struct command cmd_setup = {
    .name = "setup",
    .arguments = "[logins|folders|users|unit|link|mapping|gate|nack [PART]]",
    .summary = "create the buckets, the journal and mirrors",
    .details =
        "Shows what is missing: the KV buckets FARSHORE_LOCK and FARSHORE_STATE, the stream\n"
        "FARSHORE_JOURNAL, a lock and copies of those in each region,\n"
        "and, with --mirrors, a mirror in the other region "
        "for each stream, KV bucket and\n"
        "object store; with --tail-mirrors, a small copy of each mirrored origin in its own "
        "region.\n"
        "Creates it after --yes, or after \"yes\" is typed on a terminal. It is safe to run "
        "again.\n"
        "--mirrors also lists and replaces farshore's outdated or stalled mirrors. Other existing\n"
        "streams change only with --adopt, --repair or --erase-replaced.\n"
        "Two subcommands write into farshore.d, beside farshore.yaml:\n"
        "  logins   farshore's own users; with --yes, create them with nsc, test them, put them\n"
        "           into the configuration, and write the folders\n"
        "  folders  a folder with install.sh for each region's servers, and one for the observer\n"
        "The others only print files:\n"
        "  users    least-privilege users, as nsc commands or as server configuration\n"
        "  unit     a systemd unit: the observer's (observe, the default), the wallboard's "
        "(wall),\n"
        "           or the weekly rehearsal's (rehearse and timer)\n"
        "  link     across JetStream domains: the leaf node user's permissions (config or nsc)\n"
        "  mapping  for applications that name the primary's domain (config or nsc)\n"
        "  gate     the configuration of `farshore gate` (config), and for each region the "
        "server's\n"
        "           drop-in (systemd), the watcher's unit (watcher), and values for both (helm)\n"
        "  nack     mirrors as NACK objects: those that do not exist (missing, the default), or "
        "all\n"
        "Name a PART, as in the parentheses, to get that file alone.\n"
        "docs/start/setup.md has the details. Exit codes:\n"
        "  0  nothing is missing, apart from the mirrors that are listed as skipped\n"
        "  1  something is missing or outdated, and its creation was not confirmed\n"
        "  2  something cannot be created\n"
        "  3  unknown: a server, a login or a stream did not respond\n"
        "--repair without --yes ends with the exit code of `plan repair`.\n",
    .options = {&own_options},
    .needs_config_file = true,
    .run = run_setup,
};
