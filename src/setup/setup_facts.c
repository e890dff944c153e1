/*
 * setup_facts.c - summarise the inventory for `farshore setup`: servers by role, and accounts.
 *
 * Source: nats-server monitor.go (Accountz)
 * See:    setup_facts.h; tests/unit/setup/test_setup.c
 */
#include "farshore/setup/setup_facts.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/actions/own_streams.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/counters.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/formats/quiet_mirror.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/watcher_report.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/model/names_mode.h"
#include "farshore/feeds/survey.h"

#define NKEY_LENGTH 56

struct setup_account *setup_account_of(struct setup_facts *facts, const char *key)
{
    for (size_t i = 0; i < facts->account_count; i++) {
        if (strcmp(facts->accounts[i].key, key) == 0) {
            return &facts->accounts[i];
        }
    }
    struct setup_account *more =
        realloc(facts->accounts, (facts->account_count + 1) * sizeof(*more));
    if (more == NULL) {
        facts->is_out_of_memory = true;
        return NULL;
    }
    facts->accounts = more;
    struct setup_account *account = &more[facts->account_count++];
    *account = (struct setup_account){0};
    text_copy(account->key, sizeof(account->key), key);
    text_copy(account->name, sizeof(account->name), key);
    return account;
}

bool setup_is_work_queue(const struct ready_stream *stream)
{
    return text_equal(stream->retention, "workqueue");
}

bool setup_is_queue(const struct ready_stream *stream)
{
    return setup_is_work_queue(stream) || text_equal(stream->retention, "interest");
}

bool setup_is_gated(const struct setup_facts *facts, const struct ready_stream *origin)
{
    return !text_equal(origin->storage, "memory") &&
           !counters_drop_increments(json_span_text(origin->config)) &&
           ((facts->primary_has_gates && text_equal(origin->region, facts->primary)) ||
            (facts->standby_has_gates && text_equal(origin->region, facts->standby)));
}

bool setup_is_mirror_of(const struct ready_stream *stream, const char *name)
{
    return text_equal(stream->origin, name) &&
           !stream_config_of_text(stream->config).mirror.is_external;
}

bool setup_is_mirror_in(const struct ready_stream *stream, const char *name, const char *domain)
{
    if (domain == NULL) {
        return setup_is_mirror_of(stream, name);
    }
    return text_equal(stream->origin, name) && text_equal(stream->external, JS_DOMAIN_API(domain));
}

const struct setup_account *setup_find_twin(const struct setup_facts *facts,
                                            const struct setup_account *other)
{
    const struct setup_account *namesake = NULL;
    for (size_t i = 0; i < facts->account_count; i++) {
        const struct setup_account *account = &facts->accounts[i];
        if (account->has_login && strcmp(account->key, other->key) == 0) {
            return account;
        }
        namesake =
            account->has_login && strcmp(account->name, other->name) == 0 ? account : namesake;
    }
    return namesake;
}

const struct ready_stream *setup_find_origin(const struct setup_facts *facts,
                                             const struct setup_account *account,
                                             const struct ready_stream *mirror)
{
    const struct setup_facts *far = facts->far;
    const struct setup_account *twin = far != NULL ? setup_find_twin(far, account) : account;
    if (twin == NULL || mirror->origin == NULL ||
        !setup_is_mirror_in(mirror, mirror->origin, far != NULL ? far->domain : NULL)) {
        return NULL;
    }
    const struct ready_stream *origin =
        ready_find_stream(&(far != NULL ? far : facts)->inventory, twin->key, mirror->origin);
    return origin != NULL && !text_equal(origin->region, mirror->region) ? origin : NULL;
}

const struct setup_account *setup_other_lock(const struct setup_facts *facts)
{
    const struct setup_account *other = NULL;
    for (size_t i = 0; i < facts->account_count; i++) {
        const struct setup_account *account = &facts->accounts[i];
        if (account->has_lock && account->is_first) {
            return NULL;
        }
        other = other == NULL && account->has_lock ? account : other;
    }
    return other;
}

static void keep_lowest(char *lowest, size_t bytes, const char *version)
{
    if (lowest[0] == '\0' || strverscmp(version, lowest) < 0) {
        text_copy(lowest, bytes, version);
    }
}

static void count_version(struct setup_facts *facts, const char *version)
{
    keep_lowest(facts->lowest_version, sizeof(facts->lowest_version), version);
    if (strverscmp(version, facts->highest_version) > 0) {
        text_copy(facts->highest_version, sizeof(facts->highest_version), version);
    }
}

void setup_facts_join(struct setup_facts *facts, const struct setup_facts *far)
{
    facts->far = far;
    if (far->servers > 0 || far->highest_version[0] != '\0') {
        count_version(facts, far->highest_version);
        count_version(facts, far->lowest_version);
    }
}

bool setup_responds(const struct setup_facts *facts, const char *region)
{
    const struct setup_facts *own =
        facts->far != NULL && text_equal(region, facts->far->region) ? facts->far : facts;
    return (text_equal(region, own->primary) ? own->primary_servers : own->standby_servers) > 0;
}

static void count_server(struct setup_facts *facts, const struct ready_server *server)
{
    const char *region = server->region;
    facts->servers++;
    if (server->meta_size > facts->expected_servers) {
        facts->expected_servers = (unsigned)server->meta_size;
    }
    count_version(facts, server->version);
    /* A server in no cluster is the whole deployment. */
    facts->lock_servers += region[0] == '\0' || text_equal(region, facts->lock_region) ? 1 : 0;
    if (text_equal(region, facts->standby)) {
        facts->standby_servers++;
        keep_lowest(facts->standby_version, sizeof(facts->standby_version), server->version);
        text_copy(facts->standby_domain, sizeof(facts->standby_domain), server->domain);
    } else if (text_equal(region, facts->primary)) {
        facts->primary_servers++;
        keep_lowest(facts->primary_version, sizeof(facts->primary_version), server->version);
        text_copy(facts->primary_domain, sizeof(facts->primary_domain), server->domain);
    }
}

static void summarise(struct setup_facts *facts, struct ready_facts *found)
{
    ready_facts_settle(found);
    facts->is_out_of_memory = facts->is_out_of_memory || found->has_failed;
    for (uint32_t i = 0; i < found->server_count && !found->has_failed; i++) {
        count_server(facts, &found->servers[i]);
    }
    for (uint32_t i = 0; i < found->name_count; i++) {
        struct setup_account *account = setup_account_of(facts, found->names[i].key);
        if (account != NULL) {
            text_copy(account->name, sizeof(account->name), found->names[i].name);
        }
    }
    for (uint32_t i = 0; i < found->stream_count; i++) {
        struct setup_account *account = setup_account_of(facts, found->streams[i].account);
        if (account != NULL) {
            account->has_streams = true;
            account->has_lock |= own_is_lock(found->streams[i].name);
        }
    }
}

static const char *keep_json(struct setup_facts *facts, struct json_span json)
{
    AUTO_FREE char *copy = json.length > 0 ? strndup(json.text, json.length) : NULL;
    const char *text = ready_text(&facts->inventory, copy);
    facts->is_out_of_memory = facts->is_out_of_memory || (json.length > 0 && copy == NULL);
    return text;
}

static void add_store(struct setup_facts *facts, const struct ready_server *server,
                      struct json_span reply)
{
    struct setup_store *more = realloc(facts->stores, (facts->store_count + 1) * sizeof(*more));
    if (more == NULL) {
        facts->is_out_of_memory = true;
        return;
    }
    facts->stores = more;
    more[facts->store_count] = (struct setup_store){
        .name = ready_text(&facts->inventory, server->name),
        .region = ready_text(&facts->inventory, server->region),
        .tags = keep_json(facts, json_get(reply, "server.tags")),
    };
    for (size_t i = 0; i < ARRAY_COUNT(server->space); i++) {
        more[facts->store_count].limit_bytes[i] = server->space[i].limit_bytes;
        more[facts->store_count].free_bytes[i] =
            server->space[i].limit_bytes > 0 ? server_space_free(&server->space[i]) : -1;
    }
    facts->store_count += facts->inventory.has_failed ? 0 : 1;
}

/* Its streams stay out of facts->inventory: they have no configs, and may be a follower's. */
void setup_take_jsz(struct setup_facts *facts, const char *text, size_t length)
{
    AUTO(ready_facts_end) struct ready_facts found = {0};
    ready_facts_begin(&found, alloc_heap());
    facts->store_count = 0;
    for (size_t at = 0, line; at < length; at += line + 1) {
        const char *end = memchr(text + at, '\n', length - at);
        line = end != NULL ? (size_t)(end - text) - at : length - at;
        struct json_span reply = json_span(text + at, line);
        /* A system account that spans the link also reaches the other domain's servers. */
        if ((facts->domain == NULL || json_is_text(reply, "server.domain", facts->domain)) &&
            survey_decode_jsz(text + at, line, NULL, &found) &&
            found.server_count > facts->store_count) {
            struct ready_server *server = &found.servers[found.server_count - 1];
            server->region = facts->region != NULL ? facts->region : server->region;
            add_store(facts, server, reply);
        }
    }
    facts->servers = facts->primary_servers = facts->standby_servers = facts->lock_servers = 0;
    summarise(facts, &found);
    facts->primary_has_gates = ready_all_have_gates(&found, facts->primary);
    facts->standby_has_gates = ready_all_have_gates(&found, facts->standby);
    facts->primary_is_tagged = facts->primary_has_gates;
}

bool setup_keeps_names(const struct setup_facts *facts, enum tri wanted)
{
    struct names_evidence evidence = {
        .wanted = wanted, .version = facts->lowest_version, .has_gates = facts->primary_is_tagged};
    bool is_home = false;
    for (uint32_t i = 0; i < facts->inventory.stream_count; i++) {
        const struct ready_stream *row = &facts->inventory.streams[i];
        if (row->origin == NULL || coverage_is_own(row->name)) {
            continue;
        }
        enum tri own = text_equal(row->region, facts->primary)
                           ? names_left_with(row->origin, row->name)
                           : TRI_UNKNOWN;
        is_home = is_home || text_equal(row->region, facts->standby);
        evidence.left_with =
            own == TRI_UNKNOWN || evidence.left_with == TRI_NO ? evidence.left_with : own;
    }
    evidence.left_with = is_home ? TRI_UNKNOWN : evidence.left_with;
    return names_decide(&evidence).are_kept;
}

static bool has_working_watcher(const struct setup_store *store, const char *replies)
{
    struct watcher_report report;
    for (size_t length = 0; *replies != '\0'; replies += length + (replies[length] == '\n')) {
        length = strcspn(replies, "\n");
        if (watcher_report_parse(json_span(replies, length), &report) &&
            text_equal(report.server, store->name) && report.store_problem[0] == '\0' &&
            report.login_problem[0] == '\0' && report.server_problem[0] == '\0') {
            return true;
        }
    }
    return false;
}

void setup_take_watchers(struct setup_facts *facts, const char *replies)
{
    for (size_t i = 0; i < facts->store_count; i++) {
        const struct setup_store *store = &facts->stores[i];
        if (!has_working_watcher(store, replies)) {
            facts->primary_has_gates &= !text_equal(store->region, facts->primary);
            facts->standby_has_gates &= !text_equal(store->region, facts->standby);
        }
    }
}

/* Own streams, such as tail mirrors, are silent while their region is down, but have no subjects of
 * an application. */
static bool misses_only_own(struct json_span page)
{
    char name[SETUP_NAME_BYTES];
    bool has_own = false;
    for (struct json_list list = json_list(page, "missing"); json_list_string(&list);) {
        if (!json_get_text(list.item, "", name, sizeof(name)) || !coverage_is_own(name)) {
            return false;
        }
        has_own = true;
    }
    return has_own;
}

size_t setup_take_page(struct setup_facts *facts, struct setup_account *account,
                       struct json_span page)
{
    char why[ERR_TEXT_BYTES] = "";
    size_t count = survey_decode_list(page, account->key, &facts->inventory, why);
    if (why[0] != '\0') {
        text_copy(account->list_error, sizeof(account->list_error), why);
        account->lacks_subjects |= !misses_only_own(page);
    }
    return count;
}

void setup_take_info(struct setup_facts *facts, struct setup_account *account,
                     struct json_span reply)
{
    account->info = keep_json(facts, reply);
    account->is_tiered = account_tier_of(reply, 1).is_tiered;
}

void setup_take_accountz(struct setup_facts *facts, const char *reply, size_t length)
{
    struct json_span data = json_get(json_span(reply, length), "data");
    struct account_id *system = &facts->system;
    if (system->key[0] == '\0') {
        (void)json_get_text(data, "system_account", system->key, sizeof(system->key));
    }
    struct json_span name = json_get(data, "account_detail.decoded_jwt.name");
    if (!json_is_text(name, "", "")) {
        (void)json_get_text(name, "", system->name, sizeof(system->name));
    }
}

void setup_take_imports(struct setup_account *account, const char *replies)
{
    for (size_t length = 0; *replies != '\0'; replies += length + (replies[length] == '\n')) {
        length = strcspn(replies, "\n");
        struct json_span detail = json_get(json_span(replies, length), "data.account_detail");
        /* A server that has not loaded the account lists not even the imports that all accounts have. */
        if (json_has(detail, "imports") && !json_is_true(detail, "expired") &&
            account->has_quiet_import != TRI_NO) {
            account->has_quiet_import = quiet_mirror_has_import(detail) ? TRI_YES : TRI_NO;
        }
    }
}

void setup_facts_settle(struct setup_facts *facts)
{
    struct ready_facts *found = &facts->inventory;
    /* A domain's cluster may have any name, and a single server has none. */
    for (uint32_t i = 0; facts->region != NULL && i < found->stream_count; i++) {
        found->streams[i].region = facts->region;
    }
    summarise(facts, found);
    for (size_t i = 0; i < facts->account_count; i++) {
        struct setup_account *account = &facts->accounts[i];
        account->stream_count = 0;
        for (uint32_t k = found->stream_count; k-- > 0;) {
            if (strcmp(found->streams[k].account, account->key) == 0) {
                account->streams = &found->streams[k];
                account->stream_count++;
            }
        }
    }
}

bool setup_supports_quiet_mirrors(const struct setup_facts *facts)
{
    return facts->region == NULL && !facts->has_no_system_account &&
           strverscmp(facts->lowest_version, SHARE_MIRROR_VERSION) >= 0;
}

bool setup_is_operator_mode(const struct setup_facts *facts)
{
    bool has_system = !facts->has_no_system_account || facts->account_count == 0;
    const char *key = has_system ? facts->system.key : facts->accounts[0].key;
    return key[0] == 'A' && strlen(key) == NKEY_LENGTH &&
           strspn(key, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567") == NKEY_LENGTH;
}

void setup_facts_end(struct setup_facts *facts)
{
    ready_facts_end(&facts->inventory);
    free(facts->stores);
    facts->stores = NULL;
    facts->store_count = 0;
    free(facts->accounts);
    facts->accounts = NULL;
    facts->account_count = 0;
}
