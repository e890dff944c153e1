/*
 * canary_preflight.c - what the rehearsal finds out before it asks for a confirmation.
 *
 * Rules: nothing is changed here.
 * See:   docs/tasks/drills.md "canary"
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "canary_impl.h"
#include "farshore/actions/own_streams.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/permission.h"
#include "farshore/session/session_state.h"
#include "farshore/session/user_name.h"
#include "farshore/setup/setup_fit.h"
#include "farshore/setup/setup_query.h"

#define SMALLEST_BYTES (INT64_C(1) << 20)

static void name_run(struct canary *canary)
{
    char host[64] = "";
    unsigned random = 0;
    user_name_read(canary->user, sizeof(canary->user));
    (void)gethostname(host, sizeof(host) - 1);
    (void)text_clean(canary->host, sizeof(canary->host), host, strlen(host));
    (void)!getentropy(&random, sizeof(random));
    journal_make_run(canary->run, clock_wall_ns(), "canary", random);
}

static enum fs_status take_regions(struct setup_facts *facts, const struct config *config,
                                   struct err *err)
{
    const struct config_region *regions = config->regions.rows;
    const struct config_region *lock = session_lock_region(config);
    if (config_is_across_domains(config)) {
        return err_set(err, ST_REFUSED,
                       "drill canary does not work across JetStream domains: rehearse with a "
                       "switchover, or with drill region-loss in the lab");
    }
    for (size_t i = config->regions.count; i-- > 0;) {
        facts->primary = regions[i].role == ROLE_PRIMARY ? regions[i].name : facts->primary;
        facts->standby = regions[i].role == ROLE_STANDBY ? regions[i].name : facts->standby;
    }
    facts->lock_region = lock != NULL ? lock->name : NULL;
    facts->has_no_system_account = config->has_no_system_account;
    return facts->primary != NULL && facts->standby != NULL && lock != NULL
               ? ST_OK
               : err_set(err, ST_INVALID, "the configuration needs a primary and a standby region");
}

/* The max_bytes that the stream and its mirror can each have in the account; 0 none. */
static int64_t fit_streams(const struct setup_facts *facts, const struct setup_account *account)
{
    int64_t origin = setup_fit_streams(facts, account, own_streams_replicas(facts->primary_servers),
                                       2, CANARY_MAX_BYTES);
    return setup_fit_streams(facts, account, own_streams_replicas(facts->standby_servers), 2,
                             origin);
}

/* The first login's account, unless another has more space. NULL while the first is unknown. */
static const struct setup_account *find_roomiest(const struct setup_facts *facts)
{
    const struct setup_account *best = NULL;
    for (size_t i = 0; i < facts->account_count; i++) {
        best = facts->accounts[i].is_first ? &facts->accounts[i] : best;
    }
    for (size_t i = 0; best != NULL && i < facts->account_count; i++) {
        const struct setup_account *other = &facts->accounts[i];
        if (other->info != NULL && fit_streams(facts, other) > fit_streams(facts, best)) {
            best = other;
        }
    }
    return best;
}

/* wanted: a name or a key; NULL: an account that has space. */
static enum fs_status choose_account(struct canary *canary, const char *wanted, struct err *err)
{
    const struct setup_facts *facts = &canary->facts;
    const struct setup_account *roomiest = find_roomiest(facts);
    char names[ERR_TEXT_BYTES / 2] = "";
    for (size_t i = 0; i < facts->account_count; i++) {
        const struct setup_account *account = &facts->accounts[i];
        if (!account->has_login) {
            continue;
        }
        if (wanted == NULL
                ? account == roomiest
                : text_equal(wanted, account->name) || text_equal(wanted, account->key)) {
            canary->account = account;
            canary->api = api_in_account(canary->root, account->key);
            return ST_OK;
        }
        size_t length = strlen(names);
        (void)snprintf(names + length, sizeof(names) - length, "%s%.64s", length > 0 ? ", " : "",
                       account->name);
    }
    if (wanted == NULL || facts->login_error[0] != '\0') {
        return err_set(err, ST_TIMEOUT, "the account of an operator.app login is unknown: %.400s",
                       facts->login_error);
    }
    return err_set(err, ST_INVALID,
                   "--account %.100s: no operator.app login is in that account; choose one of: %s",
                   wanted, names);
}

static enum fs_status check_deployment(struct canary *canary, struct err *err)
{
    const struct setup_facts *facts = &canary->facts;
    struct own_stream_report own[OWN_STREAM_COUNT];
    if (facts->primary_servers == 0 || facts->standby_servers == 0) {
        return err_set(err, ST_TIMEOUT,
                       "no JetStream server of %s responded; a rehearsal needs both regions",
                       facts->primary_servers == 0 ? facts->primary : facts->standby);
    }
    canary->site =
        (struct canary_site){.primary = facts->primary,
                             .standby = facts->standby,
                             .primary_replicas = own_streams_replicas(facts->primary_servers),
                             .standby_replicas = own_streams_replicas(facts->standby_servers),
                             .max_bytes = fit_streams(facts, canary->account)};
    const struct own_streams_options options = {.api = canary->root, .region = facts->lock_region};
    TRY(own_streams_read(&options, own, err));
    if (own[OWN_LOCK].state != OWN_EXISTS || own[OWN_STATE].state != OWN_EXISTS) {
        return err_set(err, ST_REFUSED,
                       "the bucket FARSHORE_LOCK or FARSHORE_STATE does not exist; "
                       "create them with `farshore setup`");
    }
    return ST_OK;
}

/* ---- permissions ---- */

static enum fs_status refuse_denied(const char *account, const char *subject, struct err *err)
{
    return err_set(err, ST_REFUSED,
                   "operator.app in the account %.100s may not publish to %s; allow that subject, "
                   "or create the users again with `farshore setup users`",
                   account, subject);
}

/* What creating, loading and removing need. Guard G38 checks what the moves need. */
static enum fs_status check_reported(const struct canary *canary, struct err *err)
{
    static const char *const subjects[] = {JS_STREAM_CREATE CANARY_STREAM,
                                           JS_STREAM_CREATE CANARY_MIRROR,
                                           JS_STREAM_UPDATE CANARY_STREAM,
                                           JS_STREAM_UPDATE CANARY_MIRROR,
                                           JS_STREAM_DELETE CANARY_STREAM,
                                           JS_STREAM_DELETE CANARY_MIRROR,
                                           JS_DURABLE_CREATE CANARY_STREAM "." CANARY_CONSUMER,
                                           JS_CONSUMER_NEXT CANARY_STREAM "." CANARY_CONSUMER,
                                           JS_ACK CANARY_STREAM "." CANARY_CONSUMER ".1.1.1.1.0"};
    AUTO(api_permissions_end) struct api_permissions logins = {0};
    enum fs_status status = ST_OK;
    api_permissions(canary->root, NULL, &logins);
    for (size_t i = 0; i < logins.count; i++) {
        const struct login_permissions *login = &logins.rows[i];
        bool is_known =
            login->publish != NULL && text_equal(login->account_key, canary->account->key);
        for (size_t k = 0; is_known && status == ST_OK && k < ARRAY_COUNT(subjects); k++) {
            if (!permission_allows(json_span_text(login->publish), subjects[k])) {
                status = refuse_denied(canary->account->name, subjects[k], err);
            }
        }
    }
    return status;
}

/* A write probe stores nothing, and shows a denial also where the servers report no permissions. */
static bool is_denied(struct api *api, const char *region, const char *subject)
{
    API_REPLY(reply);
    return api_probe(api, region, subject, &reply, NULL) == ST_OK && reply.is_denied;
}

static enum fs_status check_permissions(const struct canary *canary, struct err *err)
{
    if (is_denied(canary->api, canary->site.primary, CANARY_SUBJECT) ||
        is_denied(canary->api, canary->site.standby, CANARY_SUBJECT)) {
        return refuse_denied(canary->account->name, CANARY_SUBJECT, err);
    }
    if (is_denied(canary->root, NULL, CANARY_RESULT_SUBJECT)) {
        return refuse_denied("of the first login", CANARY_RESULT_SUBJECT, err);
    }
    return check_reported(canary, err);
}

/* ---- the preflight ---- */

enum fs_status canary_scan(struct canary *canary, struct err *err)
{
    canary->leftovers = 0;
    for (size_t i = 0; i < canary->facts.account_count; i++) {
        const struct setup_account *account = &canary->facts.accounts[i];
        struct api *api = api_in_account(canary->root, account->key);
        struct err why = {0};
        unsigned leftovers = 0;
        enum fs_status status = account->has_login ? canary_find(api, &leftovers, &why) : ST_OK;
        if (status == ST_OK && account == canary->account) {
            status = canary_check_subjects(api, &why);
        }
        if (status != ST_OK) {
            return err_set(err, status, "account %.100s: %.400s", account->name, why.text);
        }
        canary->leftovers += leftovers;
    }
    return ST_OK;
}

static enum fs_status check_space(struct canary *canary, struct err *err)
{
    struct canary_site *site = &canary->site;
    if (site->max_bytes > 0) {
        return ST_OK;
    }
    site->max_bytes = SMALLEST_BYTES; /* what an earlier rehearsal left is deleted first */
    return canary->leftovers > 0
               ? ST_OK
               : err_set(
                     err, ST_REFUSED,
                     "account %.100s has no space for two more streams of 1 MiB, with %u and %u "
                     "replicas; raise its limits, or name another one with --account",
                     canary->account->name, site->primary_replicas, site->standby_replicas);
}

enum fs_status canary_preflight(struct canary *canary, const struct drill_settings *settings,
                                struct err *err)
{
    const struct config *config = settings->deployment;
    static const struct canary_mode moved = {true, DRILL_NAMES_KEPT, "keeping its name",
                                             "names kept"},
                                    promoted = {false, DRILL_NAMES_UNUSED,
                                                "by promoting the mirror", "mirror promoted"};
    name_run(canary);
    const struct operator_options options = {.config = config,
                                             .name = canary->user,
                                             .run = canary->run,
                                             .has_system = true,
                                             .cancel_fd = -1};
    TRY(take_regions(&canary->facts, config, err));
    TRY(operator_open(&canary->link, &options, err));
    err_reset(err); /* a login that failed is reported with its account */
    canary->root = operator_api(canary->link);
    TRY(setup_query(canary->root, &canary->facts, err));
    enum tri wanted = settings->has_no_names ? TRI_NO : config_keep_names(config);
    canary->mode = setup_keeps_names(&canary->facts, wanted) ? &moved : &promoted;
    TRY(choose_account(canary, settings->account, err));
    TRY(check_deployment(canary, err));
    TRY(canary_scan(canary, err));
    TRY(check_space(canary, err));
    return check_permissions(canary, err);
}
