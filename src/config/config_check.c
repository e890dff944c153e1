/*
 * config_check.c - checks between the keys of a configuration.
 *
 * Why:   a dangling name would otherwise be found only during a failover.
 * How:   one function per rule; each adds problems at the position of the wrong value.
 * Rules: pure. Rows may be incomplete (a member is NULL) after an earlier error.
 * See:   docs/reference/configuration.md
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/suggest.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/config/config_schema.h"
#include "farshore/core/util/alias.h"
#include "farshore/net/url.h"
#include "farshore/providers/provider.h"

#define NAME_BYTES 260 /* a domain name, its trailing dot, and slack */

static const struct config_region *region_at(const struct config *config, size_t index)
{
    const struct config_region *rows = config->regions.rows;
    return &rows[index];
}

static bool is_region(const struct config *config, const char *name)
{
    for (size_t i = 0; i < config->regions.count; i++) {
        const char *have = region_at(config, i)->name;
        if (have != NULL && strcmp(have, name) == 0) {
            return true;
        }
    }
    return false;
}

static void need_region(const struct config *config, struct config_problems *problems,
                        struct config_place place, const char *what, const char *name)
{
    if (name == NULL || is_region(config, name)) {
        return;
    }
    const char *names[CONFIG_MAX_REGIONS];
    size_t count = 0;
    for (size_t i = 0; i < config->regions.count && count < CONFIG_MAX_REGIONS; i++) {
        if (region_at(config, i)->name != NULL) {
            names[count++] = region_at(config, i)->name;
        }
    }
    const char *near = suggest_nearest(name, names, count);
    config_problem_add(problems, CONFIG_ERROR, place, "%s: no region is called \"%s\"%s%s%s", what,
                       config_shown(config, name), near != NULL ? "; did you mean \"" : "",
                       near != NULL ? config_shown(config, near) : "", near != NULL ? "\"?" : "");
}

static void check_login(const struct config_login *login, const char *what,
                        struct config_problems *problems)
{
    if (login->place.line == 0) {
        return;
    }
    int ways = (login->user.source != SECRET_NONE || login->password.source != SECRET_NONE) +
               (login->token.source != SECRET_NONE) + (login->nkey.source != SECRET_NONE) +
               (login->creds.source != SECRET_NONE) + (login->context != NULL) +
               login->is_anonymous;
    /* With an auth callout, creds select the account and the service checks the user or token. */
    bool has_secret = login->user.source != SECRET_NONE || login->password.source != SECRET_NONE ||
                      login->token.source != SECRET_NONE;
    ways -= login->creds.source != SECRET_NONE && has_secret ? 1 : 0;
    if (ways == 0) {
        config_problem_add(problems, CONFIG_ERROR, login->place,
                           "%s: a login needs user and password, token, nkey, creds, context or "
                           "anonymous: true",
                           what);
    } else if (ways > 1) {
        config_problem_add(problems, CONFIG_ERROR, login->place,
                           "%s: several kinds of login; keep one of user, token, nkey, creds, "
                           "context, anonymous (only creds may go with a user or a token)",
                           what);
    } else if ((login->user.source == SECRET_NONE) != (login->password.source == SECRET_NONE)) {
        config_problem_add(problems, CONFIG_ERROR, login->place,
                           "%s: a login needs both user and password, and one is missing", what);
    }
}

static void check_logins(const struct config_list *list, const char *what,
                         struct config_problems *problems)
{
    const struct config_login *logins = list->rows;
    for (size_t i = 0; i < list->count; i++) {
        check_login(&logins[i], what, problems);
    }
}

static bool is_same_place(struct config_place a, struct config_place b)
{
    return a.line == b.line && a.column == b.column;
}

/* Settings inherited from `shared` are skipped, because they are checked once at the top level. */
static void check_nats(const struct config_nats *nats, const struct config_nats *shared,
                       struct config_problems *problems)
{
    const struct config_operator *operator_login = &nats->operator_login;
    if (nats->urls.rows != NULL && nats->context != NULL) {
        config_problem_add(problems, CONFIG_ERROR, nats->context_place,
                           "nats: give either urls or context, not both");
    }
    if (!is_same_place(nats->view.place, shared->view.place) &&
        !is_same_place(nats->view.place, config_first_login(&nats->observe)->place)) {
        check_login(&nats->view, "view", problems);
    }
    if (nats->observe.rows != shared->observe.rows) {
        check_logins(&nats->observe, "observe", problems);
    }
    if (!is_same_place(operator_login->sys.place, shared->operator_login.sys.place)) {
        check_login(&operator_login->sys, "operator.sys", problems);
    }
    if (operator_login->app.rows != shared->operator_login.app.rows) {
        check_logins(&operator_login->app, "operator.app", problems);
    }
    if (!is_same_place(nats->tls.place, shared->tls.place) &&
        (nats->tls.cert == NULL) != (nats->tls.key == NULL)) {
        config_problem_add(problems, CONFIG_ERROR, nats->tls.place,
                           "tls: a client certificate needs both cert and key, and one is missing");
    }
}

bool config_is_across_domains(const struct config *config)
{
    const struct config_region *regions = config->regions.rows;
    for (size_t i = 0; i < config->regions.count; i++) {
        if (regions[i].domain != NULL) {
            return true;
        }
    }
    return false;
}

bool config_region_has_urls(const struct config_region *region)
{
    return region->nats.urls.count > 0 || region->nats.context != NULL;
}

/* A region without URLs is queried through the others, so one region must have them. */
static void check_urls(const struct config *config, struct config_problems *problems)
{
    bool is_any_given = config->regions.count == 0;
    for (size_t i = 0; i < config->regions.count; i++) {
        const struct config_nats *nats = &region_at(config, i)->nats;
        /* An invalid value has already been reported. */
        is_any_given = is_any_given || nats->urls.rows != NULL || nats->context_place.line != 0;
    }
    if (!is_any_given) {
        const struct config_region *first = region_at(config, 0);
        config_problem_add(problems, CONFIG_ERROR,
                           first->nats.place.line != 0 ? first->nats.place : first->place,
                           "nats: give urls, or context: NAME of the nats CLI, in at least one "
                           "region");
    }
}

static void check_names(const struct config *config, struct config_problems *problems)
{
    for (size_t i = 0; i < config->regions.count; i++) {
        const struct config_region *region = region_at(config, i);
        for (size_t k = 0; k < i && region->name != NULL; k++) {
            const struct config_region *other = region_at(config, k);
            if (other->name != NULL && strcmp(other->name, region->name) == 0) {
                config_problem_add(problems, CONFIG_ERROR, region->place,
                                   "region \"%s\" is already on line %u",
                                   config_shown(config, region->name), other->place.line);
                break;
            }
        }
    }
}

struct accept_list config_accept_list(const struct config *config)
{
    const struct config_accept *rows = config->failover.accept.rows;
    size_t count = config->failover.accept.count;
    return (struct accept_list){count > 0 ? &rows->entry : NULL, count, sizeof(*rows)};
}

enum tri config_keep_names(const struct config *config)
{
    return config->failover.keeps_names                  ? TRI_YES
           : config->failover.keep_names_place.line != 0 ? TRI_NO
                                                         : TRI_UNKNOWN;
}

const struct strategy *config_strategy(const struct config *config)
{
    return strategy_choose(config_is_across_domains(config), config_keep_names(config) != TRI_NO);
}

/* The name becomes one token of $JS.DOMAIN.API. */
static void check_domains(const struct config *config, struct config_problems *problems)
{
    for (size_t i = 0; i < config->regions.count && config_is_across_domains(config); i++) {
        const struct config_region *region = region_at(config, i);
        const char *domain = region->domain;
        if (domain == NULL && region->role != ROLE_ARBITER) {
            config_problem_add(
                problems, CONFIG_ERROR, region->place,
                "domain: give both the primary and the standby their JetStream domain, or neither");
        } else if (domain != NULL &&
                   (region->tag != NULL || domain[strcspn(domain, " \t.*>")] != '\0')) {
            config_problem_add(
                problems, CONFIG_ERROR, region->place, "domain \"%s\" %s",
                config_shown(config, domain),
                region->tag != NULL
                    ? "cannot go with a tag: a stretch cluster is one domain"
                    : "must be the servers' jetstream.domain, which has no space, dot, * or >");
        }
        for (size_t k = 0; k < i && domain != NULL; k++) {
            if (text_equal(region_at(config, k)->domain, domain)) {
                config_problem_add(problems, CONFIG_ERROR, region->place,
                                   "domain \"%s\" is already on line %u: each region needs its own",
                                   config_shown(config, domain), region_at(config, k)->place.line);
            }
        }
    }
}

/* A server belongs to one region, and a stretch cluster has no region that is a cluster itself. */
static void check_tags(const struct config *config, struct config_problems *problems)
{
    for (size_t i = 1; i < config->regions.count; i++) {
        const struct config_region *region = region_at(config, i);
        if ((region->tag == NULL) != (region_at(config, 0)->tag == NULL)) {
            config_problem_add(problems, CONFIG_ERROR, region->place,
                               "tag: give every region of a stretch cluster a tag, or none");
        }
        for (size_t k = 0; k < i && region->tag != NULL; k++) {
            const struct config_region *other = region_at(config, k);
            if (other->tag != NULL && strcasecmp(other->tag, region->tag) == 0) {
                config_problem_add(problems, CONFIG_ERROR, region->place,
                                   "tag \"%s\" is already on line %u",
                                   config_shown(config, region->tag), other->place.line);
                break;
            }
        }
    }
}

static void check_roles(const struct config *config, struct config_problems *problems)
{
    const struct config_region *primary = NULL;
    size_t standbys = 0;
    for (size_t i = 0; i < config->regions.count; i++) {
        const struct config_region *region = region_at(config, i);
        if (region->role == ROLE_STANDBY) {
            standbys++;
        } else if (region->role == ROLE_PRIMARY && region->name != NULL) {
            if (primary != NULL) {
                config_problem_add(problems, CONFIG_ERROR, region->place,
                                   "only one region can be the primary; another one is on line %u",
                                   primary->place.line);
            }
            primary = region;
        }
    }
    if (standbys != 1 && config->lock.region == NULL && config->regions.count > 1) {
        config_problem_add(
            problems, CONFIG_WARNING, config->place,
            "there are %zu standby regions: set lock.region to the one that holds the lock",
            standbys);
    }
}

static void check_no_system_account(const struct config *config, struct config_problems *problems)
{
    for (size_t i = 0; i < config->regions.count && config->has_no_system_account; i++) {
        struct config_place place = region_at(config, i)->nats.operator_login.sys.place;
        if (place.line != 0) {
            config_problem_add(problems, CONFIG_ERROR, place,
                               "operator.sys is a login of the system account: remove either this "
                               "login or no_system_account");
            return;
        }
    }
}

static void check_regions(const struct config *config, struct config_problems *problems)
{
    if (config->regions.count > CONFIG_MAX_REGIONS) {
        config_problem_add(problems, CONFIG_ERROR, region_at(config, CONFIG_MAX_REGIONS)->place,
                           "there are %zu regions; the limit is %d", config->regions.count,
                           CONFIG_MAX_REGIONS);
    }
    check_names(config, problems);
    check_tags(config, problems);
    check_domains(config, problems);
    check_roles(config, problems);
    check_urls(config, problems);
    check_no_system_account(config, problems);
    check_nats(&config->nats, &(const struct config_nats){0}, problems);
    for (size_t i = 0; i < config->regions.count; i++) {
        check_nats(&region_at(config, i)->nats, &config->nats, problems);
    }
}

static const struct config_provider *provider_of(const struct config *config, const char *name)
{
    const struct config_provider *providers = config->dns.providers.rows;
    for (size_t i = 0; name != NULL && i < config->dns.providers.count; i++) {
        if (providers[i].name != NULL && strcmp(providers[i].name, name) == 0) {
            return &providers[i];
        }
    }
    return NULL;
}

/* What is wrong with an alias value, or NULL. */
static const char *alias_problem(const struct config *config, const struct config_record *record,
                                 const struct config_target *target, const char *value)
{
    const struct config_provider *provider = provider_of(config, record->provider);
    const char *name = alias_name(value, strlen(value));
    char full[NAME_BYTES];
    if (provider != NULL && !provider_traits_at(provider->type)->has_aliases) {
        return "the provider's type does not support aliases";
    }
    if (target->values.count > 1) {
        return "an alias must be the only value";
    }
    if (name == NULL) {
        return "write an alias as alias:ZONE/NAME, where ZONE is the id of the hosted zone that "
               "has NAME";
    }
    const char *zone = value + strlen(ALIAS_WORD);
    size_t zone_length = (size_t)(name - zone) - 1;
    if (record->type == CONFIG_RECORD_CNAME && provider != NULL && provider->zone != NULL &&
        (strlen(provider->zone) != zone_length || memcmp(provider->zone, zone, zone_length) != 0)) {
        return "an alias of type CNAME must name a CNAME in the provider's own zone; an alias to "
               "a load balancer has type A or AAAA";
    }
    bool has_dot = name[strlen(name) - 1] == '.'; /* AWS shows names without the dot */
    int length = snprintf(full, sizeof(full), "%s%s", name, has_dot ? "" : ".");
    return (size_t)length < sizeof(full) ? config_value_problem(KIND_DOMAIN, full, (size_t)length)
                                         : "the alias name is too long";
}

static const char *value_problem(const struct config_record *record, const char *value)
{
    static const enum config_kind by_type[] = {KIND_ADDRESS, KIND_ADDRESS, KIND_DOMAIN};
    const char *problem = config_value_problem(by_type[record->type], value, strlen(value));
    bool is_v6 = strchr(value, ':') != NULL;
    if (problem == NULL && record->type != CONFIG_RECORD_CNAME &&
        is_v6 != (record->type == CONFIG_RECORD_AAAA)) {
        problem = record->type == CONFIG_RECORD_AAAA ? "an AAAA record needs an IPv6 address"
                                                     : "an A record needs an IPv4 address";
    }
    return problem;
}

static void check_values(const struct config *config, const struct config_record *record,
                         const struct config_target *target, struct config_problems *problems)
{
    const char *const *values = target->values.rows;
    for (size_t i = 0; i < target->values.count; i++) {
        bool is_alias = strncmp(values[i], ALIAS_WORD, strlen(ALIAS_WORD)) == 0;
        const char *problem = is_alias ? alias_problem(config, record, target, values[i])
                                       : value_problem(record, values[i]);
        if (problem != NULL) {
            config_problem_add(problems, CONFIG_ERROR, target->place,
                               "targets: \"%.60s\" does not fit a record of type %s: %s",
                               config_shown(config, values[i]),
                               config_record_types.words[record->type], problem);
        }
    }
    if (record->type == CONFIG_RECORD_CNAME && target->values.count > 1) {
        config_problem_add(problems, CONFIG_ERROR, target->place,
                           "targets: a CNAME has exactly one value");
    }
}

static void check_record(const struct config *config, const struct config_record *record,
                         struct config_problems *problems)
{
    const struct config_provider *providers = config->dns.providers.rows;
    const char *names[CONFIG_MAX_ROWS];
    size_t count = 0;
    bool is_found = record->provider == NULL;
    for (size_t i = 0; i < config->dns.providers.count; i++) {
        if (providers[i].name != NULL) {
            names[count++] = providers[i].name;
            is_found = is_found || strcmp(providers[i].name, record->provider) == 0;
        }
    }
    if (!is_found) {
        const char *near = suggest_nearest(record->provider, names, count);
        config_problem_add(
            problems, CONFIG_ERROR, record->provider_place,
            "provider: no provider is called \"%s\"%s%s%s", config_shown(config, record->provider),
            near != NULL ? "; did you mean \"" : "", near != NULL ? config_shown(config, near) : "",
            near != NULL ? "\"?" : "");
    }
    const struct config_target *targets = record->targets.rows;
    for (size_t i = 0; i < record->targets.count; i++) {
        need_region(config, problems, targets[i].place, "targets", targets[i].region);
        check_values(config, record, &targets[i], problems);
        for (size_t k = 0; k < i; k++) {
            if (strcmp(targets[k].region, targets[i].region) == 0) {
                config_problem_add(problems, CONFIG_ERROR, targets[i].place,
                                   "targets: \"%s\" is already on line %u", targets[i].region,
                                   targets[k].place.line);
                break;
            }
        }
    }
}

/* Providers reject two changes to one record in a request, so a duplicate would fail the flip after
 * the streams have moved. Two different providers may have the same record. */
static void check_duplicate_record(const struct config *config, size_t index,
                                   struct config_problems *problems)
{
    const struct config_record *records = config->dns.records.rows;
    const struct config_record *record = &records[index];
    for (size_t i = 0; i < index && record->name != NULL; i++) {
        if (records[i].name != NULL && records[i].type == record->type &&
            text_equal(records[i].provider, record->provider) &&
            strcasecmp(records[i].name, record->name) == 0) {
            config_problem_add(problems, CONFIG_ERROR, record->place,
                               "record \"%s\" of type %s is already on line %u",
                               config_shown(config, record->name),
                               config_record_types.words[record->type], records[i].place.line);
            return;
        }
    }
}

/* The name of a provider's zone, with its last dot. False if `zone` is an id, or the root. */
static bool get_zone_name(const struct config_provider *provider, char out[NAME_BYTES])
{
    const char *zone = provider->zone;
    bool is_always_name = provider_traits_at(provider->type)->is_zone_name;
    if (zone == NULL || (!is_always_name && strchr(zone, '.') == NULL)) {
        return false;
    }
    int length = snprintf(out, NAME_BYTES, "%s%s", zone, zone[strlen(zone) - 1] == '.' ? "" : ".");
    return length < NAME_BYTES && config_value_problem(KIND_DOMAIN, out, (size_t)length) == NULL;
}

static void check_zone(const struct config *config, const struct config_record *record,
                       struct config_problems *problems)
{
    const struct config_provider *provider = provider_of(config, record->provider);
    char zone[NAME_BYTES];
    if (provider == NULL || record->name == NULL || !get_zone_name(provider, zone)) {
        return;
    }
    size_t length = strlen(record->name);
    size_t start = length > strlen(zone) ? length - strlen(zone) : 0;
    if (strcasecmp(record->name + start, zone) != 0 ||
        (start > 0 && record->name[start - 1] != '.')) {
        config_problem_add(problems, CONFIG_ERROR, record->place,
                           "record \"%.70s\" is not in the zone \"%.60s\" of provider \"%.30s\": "
                           "write the full name, or use that name's provider",
                           config_shown(config, record->name), config_shown(config, provider->zone),
                           config_shown(config, provider->name));
    }
}

/* What is wrong with a provider's `command`, or with its other keys beside one; or NULL. */
static const char *command_problem(const struct config_provider *row, bool runs_command)
{
    if (!runs_command) {
        bool has_keys = row->command.count > 0 || row->timeout_ns > 0;
        return has_keys ? "does not support `command` or `timeout`" : NULL;
    }
    if (row->command.count == 0) {
        return "needs a command, such as [./dns.py, --project, shop]";
    }
    if (row->url != NULL || row->key_name != NULL || row->peers.count > 0 ||
        row->key.source != SECRET_NONE || row->secret.source != SECRET_NONE) {
        return "has no url, peers, key or secret; its program finds its own";
    }
    return NULL;
}

static void check_provider_keys(const struct config_provider *row, struct config_problems *problems)
{
    const struct provider_traits *traits = provider_traits_at(row->type);
    const char *const texts[] = {
        command_problem(row, traits->runs_command),
        traits->needs_url && row->url == NULL ? "needs a url" : NULL,
        traits->needs_zone && row->zone == NULL ? "needs a zone" : NULL,
    };
    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        if (texts[i] != NULL) {
            config_problem_add(problems, CONFIG_ERROR, row->place, "providers: type %s %s",
                               traits->type, texts[i]);
        }
    }
}

static void check_aws(const struct config_provider *provider, struct config_problems *problems)
{
    const char *source = provider->aws_credentials;
    if (source != NULL && strcmp(source, "container") != 0 && strcmp(source, "instance") != 0) {
        config_problem_add(problems, CONFIG_ERROR, provider->place,
                           "aws_credentials: expected container or instance");
    }
    if ((source != NULL || provider->aws_profile != NULL) && provider->key.source != SECRET_NONE) {
        config_problem_add(problems, CONFIG_WARNING, provider->place,
                           "%s is ignored, because the provider has a key",
                           source != NULL ? "aws_credentials" : "aws_profile");
    }
}

static void check_providers(const struct config *config, struct config_problems *problems)
{
    const struct config_dns *dns = &config->dns;
    const struct config_provider *rows = dns->providers.rows;
    for (size_t i = 0; i < dns->providers.count; i++) {
        check_aws(&rows[i], problems);
        for (size_t k = 0; k < i && rows[i].name != NULL; k++) {
            if (rows[k].name != NULL && strcmp(rows[k].name, rows[i].name) == 0) {
                config_problem_add(problems, CONFIG_ERROR, rows[i].place,
                                   "provider \"%s\" is already on line %u",
                                   config_shown(config, rows[i].name), rows[k].place.line);
                break;
            }
        }
        check_provider_keys(&rows[i], problems);
        if (rows[i].txt_prefix != NULL && rows[i].txt_suffix != NULL) {
            config_problem_add(problems, CONFIG_ERROR, rows[i].place,
                               "providers: set txt_prefix or txt_suffix, not both, as in "
                               "external-dns");
        }
    }
}

static void add_note(struct config_problems *problems, struct config_place place, const char *what)
{
    if (place.line != 0) {
        config_problem_add(problems, CONFIG_NOTE, place,
                           "\"%s\" is validated, but this version does not use it", what);
    }
}

static void add_notes(const struct config *config, struct config_problems *problems)
{
    config_check_kube(config, problems);
    add_note(problems, config->verify.place, "verify");
}

void config_fill_webhooks(struct config *config)
{
    static const unsigned min_severities[] = {
        [WEBHOOK_JSON] = 0, [WEBHOOK_SLACK] = 1, [WEBHOOK_PAGERDUTY] = 2};
    struct config_webhook *rows = config->notifications.webhooks.rows;
    for (size_t i = 0; i < config->notifications.webhooks.count; i++) {
        rows[i].timeout_ns = rows[i].timeout_ns != 0 ? rows[i].timeout_ns : 10 * NS_PER_S;
        if (rows[i].min_severity_place.line == 0) {
            rows[i].min_severity = min_severities[rows[i].type];
        }
    }
}

/* The name of a file or variable is printed, so a URL, a routing key or a token must not be taken for one. */
static void check_webhook_source(const struct config_secret *secret,
                                 struct config_problems *problems)
{
    if (secret->source != SECRET_FILE && secret->source != SECRET_ENV) {
        return;
    }
    const char *text = secret->text;
    size_t length = strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789");
    if (strstr(text, "://") != NULL || (length == 32 && text[length] == '\0') ||
        (secret->source == SECRET_ENV && strchr(text, ' ') != NULL)) {
        config_problem_add(problems, CONFIG_ERROR, secret->place,
                           "a key that ends in _file or _env names the file or variable that holds "
                           "the secret, not the secret itself");
    }
}

static void check_webhook_lists(const struct config *config, const struct config_webhook *row,
                                struct config_problems *problems)
{
    const char *const *events = row->events.rows;
    const struct config_webhook_header *headers = row->headers.rows;
    if (row->events_place.line != 0 && row->events.count == 0) {
        config_problem_add(
            problems, CONFIG_ERROR, row->events_place,
            "\"events\" is empty; list events such as verdict and run, or remove the "
            "key to post all");
    }
    for (size_t i = 0; i < row->events.count; i++) {
        bool is_known = events[i] == NULL;
        for (size_t k = 0; k < config_webhook_events.count; k++) {
            is_known = is_known || text_equal(events[i], config_webhook_events.words[k]);
        }
        if (!is_known) {
            config_problem_add(problems, CONFIG_ERROR, row->events_place,
                               "\"events\" takes verdict, blind, run, return, dns, queue, quorum, "
                               "check, link, streams and problem, not \"%.40s\"",
                               config_shown(config, events[i]));
        }
    }
    if (row->headers.count > CONFIG_MAX_WEBHOOK_HEADERS) {
        config_problem_add(problems, CONFIG_ERROR, row->place, "a webhook has at most %d headers",
                           CONFIG_MAX_WEBHOOK_HEADERS);
    }
    for (size_t i = 0; i < row->headers.count; i++) {
        const char *name = headers[i].name != NULL ? headers[i].name : "";
        check_webhook_source(&headers[i].value, problems);
        if (headers[i].value.source == SECRET_NONE) {
            config_problem_add(problems, CONFIG_ERROR, headers[i].place,
                               "a header needs value, value_file, value_env or value_command");
        } else if (strcasecmp(name, "Content-Type") == 0 ||
                   strcasecmp(name, "Content-Length") == 0 ||
                   strcasecmp(name, "Transfer-Encoding") == 0) {
            config_problem_add(problems, CONFIG_ERROR, headers[i].place,
                               "farshore decides the header %s; remove it",
                               config_shown(config, name));
        }
    }
}

static void check_webhooks(const struct config *config, struct config_problems *problems)
{
    const struct config_webhook *rows = config->notifications.webhooks.rows;
    if (config->notifications.webhooks.count > 0 && config->name == NULL) {
        config_problem_add(problems, CONFIG_WARNING, rows[0].place,
                           "webhooks are configured, but \"name\" is not, so the alerts' keys "
                           "depend on the regions' URLs: give each deployment its own name");
    }
    for (size_t i = 0; i < config->notifications.webhooks.count; i++) {
        const struct config_webhook *row = &rows[i];
        bool is_pagerduty = row->type == WEBHOOK_PAGERDUTY;
        const char *problem = NULL;
        if (i == CONFIG_MAX_WEBHOOKS) {
            problem = "there may be at most 16 webhooks";
        } else if (!is_pagerduty && row->routing_key.source != SECRET_NONE) {
            problem = "only a webhook of type pagerduty has a routing key";
        } else if (is_pagerduty && row->routing_key.source == SECRET_NONE) {
            problem =
                "type pagerduty needs routing_key_file, routing_key_env or routing_key_command";
        } else if (!is_pagerduty && row->url.source == SECRET_NONE) {
            problem = "a webhook needs url, url_file, url_env or url_command";
        } else if (row->url.source == SECRET_INLINE && !url_is_web(row->url.text)) {
            problem = "a webhook's url must be " URL_WEB_FORM;
        }
        for (size_t k = 0; k < i && problem == NULL; k++) {
            if (row->name != NULL && text_equal(rows[k].name, row->name)) {
                problem = "another webhook has the same name";
            }
        }
        if (problem != NULL) {
            config_problem_add(problems, CONFIG_ERROR, row->place, "%s", problem);
        }
        check_webhook_source(&row->url, problems);
        check_webhook_source(&row->routing_key, problems);
        check_webhook_lists(config, row, problems);
    }
}

bool config_is_reason(const char *text)
{
    static const char *const others[] = {"true", "false", "yes", "no", "on",
                                         "off",  "0",     "1",   "why"};
    for (size_t i = 0; i < ARRAY_COUNT(others); i++) {
        if (strcasecmp(text, others[i]) == 0) {
            return false;
        }
    }
    return text[strspn(text, " \t")] != '\0';
}

static void check_accepted_risks(const struct config *config, struct config_problems *problems)
{
    const char *reason = config->failover.accept_two_regions;
    if (reason != NULL && !config_is_reason(reason)) {
        config_problem_add(problems, CONFIG_ERROR, config->failover.place,
                           "failover.accept_two_regions takes your reason, such as \"we have no "
                           "third site\"; to keep the warnings, remove the key");
    }
    const struct config_accept *rows = config->failover.accept.rows;
    for (size_t i = 0; i < config->failover.accept.count; i++) {
        const char *risk = name_of(&names_accept_risk, rows[i].entry.risk);
        bool is_counted = accept_is_counted((enum accept_risk)rows[i].entry.risk);
        if (is_counted && rows[i].limit_place.line == 0) {
            config_problem_add(problems, CONFIG_ERROR, rows[i].place,
                               "failover.accept: the risk %s needs a limit, in messages", risk);
        } else if (!is_counted && rows[i].limit_place.line != 0) {
            config_problem_add(problems, CONFIG_ERROR, rows[i].limit_place,
                               "failover.accept: the risk %s is not counted; remove its limit",
                               risk);
        }
    }
}

bool config_has_operator_login(const struct config *config)
{
    const struct config_region *regions = config->regions.rows;
    bool has_login = config->nats.operator_login.app.count > 0;
    for (size_t i = 0; i < config->regions.count; i++) {
        has_login = has_login || regions[i].nats.operator_login.app.count > 0;
    }
    return has_login;
}

static void check_copies(const struct config *config, struct config_problems *problems)
{
    const struct config_copies *copies = &config->copies;
    bool has_login = config_has_operator_login(config);
    if (copies->repair_interval_ns > 0 && !has_login) {
        config_problem_add(
            problems, CONFIG_WARNING, copies->place,
            "copies.repair_interval has no effect without a login in nats.operator.app");
    }
    if (copies->auto_mirror.count > 0 && !has_login) {
        config_problem_add(problems, CONFIG_WARNING, copies->place,
                           "copies.auto_mirror needs a login in nats.operator.app; without one, "
                           "the observer does not start");
    }
    if (copies->auto_mirror_may_take_jobs.count > 0 && copies->auto_mirror.count == 0) {
        config_problem_add(
            problems, CONFIG_WARNING, copies->place,
            "copies.auto_mirror_may_take_jobs has no effect without copies.auto_mirror");
    }
    if (copies->repair_max_erase > 0 && copies->repair_interval_ns == 0) {
        config_problem_add(problems, CONFIG_WARNING, copies->place,
                           "copies.repair_max_erase has no effect without copies.repair_interval");
    }
}

void config_cross_check(const struct config *config, struct config_problems *problems)
{
    check_regions(config, problems);
    need_region(config, problems, config->lock.place, "lock.region", config->lock.region);
    config_check_probes(config, problems);
    check_providers(config, problems);
    check_copies(config, problems);
    check_webhooks(config, problems);
    check_accepted_risks(config, problems);
    const struct config_record *records = config->dns.records.rows;
    for (size_t i = 0; i < config->dns.records.count; i++) {
        check_record(config, &records[i], problems);
        check_duplicate_record(config, i, problems);
        check_zone(config, &records[i], problems);
    }
    if (config->verdict.clear_ns > 0 && config->verdict.hold_ns > 24 * 60 * NS_PER_MINUTE) {
        config_problem_add(problems, CONFIG_WARNING, config->verdict.place,
                           "verdict.hold is longer than a day");
    }
    if (config->gate.self_fence_ns >= config->verdict.hold_ns) {
        config_problem_add(problems, CONFIG_ERROR, config->gate.place,
                           "gate.self_fence must be shorter than verdict.hold, so that a region "
                           "has stopped before it can be failed over");
    }
    add_notes(config, problems);
}
