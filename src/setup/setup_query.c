/*
 * setup_query.c - query the servers for the facts of `farshore setup`.
 *
 * How:   JSZ in the system account gives the servers and all accounts. STREAM.LIST in each account gives
 *        the configs as the meta group has them. The inventory decodes both.
 * Why:   survey_run() opens connections of its own, and sees only the configured regions.
 * See:   setup_query.h
 */
#include "farshore/setup/setup_query.h"

#include <stdio.h>
#include <string.h>

#include "farshore/actions/move_store.h"
#include "farshore/actions/own_streams.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/formats/watcher_report.h"
#include "farshore/core/util/small_json.h"
#include "farshore/feeds/survey.h"

#define JSZ_BODY "{\"accounts\":true,\"streams\":true,\"limit\":20000}"
#define JSZ_FIRST_NS NS_PER_S
#define JSZ_SECOND_NS (4 * NS_PER_S)
#define LIST_WAIT_NS (10 * NS_PER_S) /* the meta leader waits 4 s for silent streams */
#define WRONG_DOMAIN                                                                               \
    "a login of %.64s reaches servers whose JetStream domain is not %.64s: correct the region's "  \
    "`domain` or its URLs"
#define LIST_PAGE 256 /* JSApiListLimit */

static void take_logins(struct api *api, struct setup_facts *facts)
{
    struct api_accounts accounts;
    api_accounts(api, facts->lock_region, &accounts);
    const char *key = accounts.keys.text;
    for (size_t i = 0; i < accounts.count; i++, key += strlen(key) + 1) {
        struct setup_account *account = setup_account_of(facts, key);
        if (account != NULL) {
            account->has_login = true;
            account->is_first = i == accounts.home;
        }
    }
    if (accounts.unknown[0] != '\0') {
        (void)snprintf(facts->login_error, sizeof(facts->login_error), "nats.operator.app: %.480s",
                       accounts.unknown);
    }
    strbuf_destroy(&accounts.keys);
}

static enum fs_status query_servers(struct api *api, struct setup_facts *facts, int64_t wait_ns,
                                    struct err *err)
{
    API_REPLY(reply);
    const struct api_request request = {.region = facts->region,
                                        .is_system = true,
                                        .subject = SYS_PING_JSZ,
                                        .body = JSZ_BODY,
                                        .wait_ns = wait_ns,
                                        .is_gathered = true};
    enum fs_status status = api_read(api, &request, &reply, err);
    setup_take_jsz(facts, reply.body.text, status == ST_OK ? reply.body.length : 0);
    TRY(status);
    if (facts->servers == 0 && facts->domain != NULL && reply.body.length > 0) {
        return err_set(err, ST_REFUSED, WRONG_DOMAIN, facts->region, facts->domain);
    } else if (facts->servers == 0) {
        return err_set(err, ST_TIMEOUT, "no JetStream server responded to the system login: %s",
                       reply.text[0] != '\0' ? reply.text : "JetStream is disabled");
    }
    return ST_OK;
}

static void query_accountz(struct api *api, struct setup_facts *facts, const char *body)
{
    API_REPLY(reply);
    const struct api_request request = {
        .region = facts->region, .is_system = true, .subject = SYS_PING_ACCOUNTZ, .body = body};
    if (api_read(api, &request, &reply, NULL) == ST_OK) {
        setup_take_accountz(facts, reply.body.text, reply.body.length);
    }
}

static void query_system_account(struct api *api, struct setup_facts *facts)
{
    query_accountz(api, facts, "{}");
    if (setup_is_operator_mode(facts)) { /* then the key is plain text */
        query_accountz(api, facts, JSON_BODY(JSON_TEXT("account", facts->system.key)));
    }
}

/* `total` is only the size of the page on older servers: a page that is not full is the last. */
static void list_streams(struct api *api, struct setup_facts *facts, struct setup_account *account)
{
    API_REPLY(reply);
    struct err err = {0};
    char body[48];
    const struct api_request request = {
        .region = facts->region, .subject = JS_STREAM_LIST, .body = body, .wait_ns = LIST_WAIT_NS};
    size_t count = LIST_PAGE;
    for (size_t offset = 0; count >= LIST_PAGE && !account->lacks_subjects; offset += LIST_PAGE) {
        (void)JSON_PRINT(body, JSON_UINT("offset", offset));
        if (api_read(api_in_account(api, account->key), &request, &reply, &err) != ST_OK ||
            reply.outcome != OUTCOME_OK) {
            (void)snprintf(account->list_error, sizeof(account->list_error), "STREAM.LIST: %.480s",
                           err.status != ST_OK ? err.text : reply.text);
            account->lacks_subjects = true;
        } else {
            count = setup_take_page(facts, account, json_span_buf(&reply.body));
        }
    }
}

static void query_limits(struct api *api, struct setup_facts *facts, struct setup_account *account)
{
    API_REPLY(reply);
    const struct api_request request = {.region = facts->region, .subject = JS_ACCOUNT_INFO};
    if (api_read(api_in_account(api, account->key), &request, &reply, NULL) == ST_OK &&
        reply.outcome == OUTCOME_OK) {
        setup_take_info(facts, account, json_span_buf(&reply.body));
    }
}

static void query_imports(struct api *api, const struct setup_facts *facts,
                          struct setup_account *account)
{
    API_REPLY(reply);
    const struct api_request request = {.is_system = true,
                                        .subject = SYS_PING_ACCOUNTZ,
                                        .body = JSON_BODY(JSON_TEXT("account", account->key)),
                                        .wait_ns = JSZ_SECOND_NS,
                                        .reply_count = facts->servers,
                                        .is_gathered = true};
    if (setup_supports_quiet_mirrors(facts) && api_read(api, &request, &reply, NULL) == ST_OK &&
        reply.body.length > 0) {
        setup_take_imports(account, reply.body.text);
    }
}

void setup_query_consumers(struct api *api, struct ready_facts *inventory,
                           struct ready_stream *stream)
{
    struct wait wait = wait_begin(WAIT_QUEUE_LISTED);
    enum fs_status status = ST_OK;
    if (!setup_is_queue(stream)) {
        return;
    }
    TEXT_BUF(list);
    do {
        strbuf_reset(&list);
        status = api_list_consumers(api, stream->region, stream->name, &list, NULL, NULL);
    } while (status == ST_TIMEOUT && stream->leader != NULL && wait_retry(&wait));
    if (status == ST_OK) {
        stream->consumer_list = ready_text(inventory, list.text);
    }
}

static void list_consumers(struct api *api, struct ready_facts *inventory)
{
    for (uint32_t i = 0; i < inventory->stream_count; i++) {
        struct ready_stream *stream = &inventory->streams[i];
        setup_query_consumers(api_in_account(api, stream->account), inventory, stream);
    }
}

/* farshore's own stream, in the account of the first login; NULL if it was not listed. */
static const struct ready_stream *find_own(const struct setup_facts *facts, enum own_stream which)
{
    for (size_t i = 0; i < facts->account_count; i++) {
        if (facts->accounts[i].is_first) {
            return ready_find_stream(&facts->inventory, facts->accounts[i].key,
                                     own_stream_table[which].stream);
        }
    }
    return NULL;
}

static void query_moves(struct api *api, struct setup_facts *facts)
{
    TEXT_BUF(moves);
    if (find_own(facts, OWN_JOURNAL) != NULL &&
        move_store_read(api, facts->lock_region, &moves, NULL) == ST_OK) {
        facts->moves = ready_text(&facts->inventory, moves.text);
    }
}

/* A login that may not ask learns of no watcher, and setup then advises tail mirrors. */
static void query_watchers(struct api *api, struct setup_facts *facts)
{
    API_REPLY(reply);
    const struct api_request request = {.region = facts->region,
                                        .is_system = true,
                                        .subject = WATCHER_STATUS_SUBJECT,
                                        .wait_ns = JSZ_FIRST_NS,
                                        .is_gathered = true};
    if (facts->primary_has_gates || facts->standby_has_gates) {
        bool is_read = api_read(api, &request, &reply, NULL) == ST_OK && reply.body.length > 0;
        setup_take_watchers(facts, is_read ? reply.body.text : "");
    }
}

static enum fs_status query_system(struct api *api, struct setup_facts *facts, struct err *err)
{
    /* A server that is only slow must not lower the number of replicas. */
    enum fs_status status = query_servers(api, facts, JSZ_FIRST_NS, NULL);
    if (status != ST_OK || facts->servers < facts->expected_servers) {
        status = query_servers(api, facts, JSZ_SECOND_NS, err);
    }
    TRY(status);
    query_system_account(api, facts);
    query_watchers(api, facts);
    return ST_OK;
}

static void query_user(struct api *api, struct setup_facts *facts, struct setup_account *account)
{
    API_REPLY(reply);
    struct jsz_reply envelope;
    struct account_id id;
    const struct api_request request = {.region = facts->lock_region, .subject = SYS_USER_INFO};
    if (api_read(api_in_account(api, account->key), &request, &reply, NULL) == ST_OK &&
        jsz_decode_reply(json_span_buf(&reply.body), &envelope) &&
        account_read_user_info(reply.body.text, reply.body.length, &id)) {
        text_copy(facts->lowest_version, sizeof(facts->lowest_version), envelope.server.version);
        text_copy(facts->highest_version, sizeof(facts->highest_version), envelope.server.version);
        if (id.name[0] != '\0') {
            text_copy(account->name, sizeof(account->name), id.name);
        }
    }
}

/*
 * Without the system account, a region's size is estimated as the highest replica count of any
 * stream. If that is too high, the servers refuse the new stream, and setup reports it.
 */
static enum fs_status estimate_servers(struct api *api, struct setup_facts *facts, struct err *err)
{
    int64_t most = 1;
    if (facts->account_count == 0) {
        return err_set(err, ST_TIMEOUT, "%s", facts->login_error);
    }
    for (size_t i = 0; i < facts->account_count; i++) {
        query_user(api, facts, &facts->accounts[i]);
    }
    for (uint32_t i = 0; i < facts->inventory.stream_count; i++) {
        int64_t replicas = facts->inventory.streams[i].replicas;
        most = replicas > most && replicas <= UINT8_MAX ? replicas : most;
    }
    facts->primary_servers = facts->standby_servers = facts->lock_servers = (unsigned)most;
    return ST_OK;
}

/*
 * After a switchover the standby has the origins, and the lock belongs in the other region. It is also
 * there after a failover from the standby.
 */
static void keep_lock_from_origins(struct setup_facts *facts)
{
    const struct ready_facts *inventory = &facts->inventory;
    size_t in_standby = 0, in_primary = 0;
    for (uint32_t i = 0; i < inventory->stream_count; i++) {
        const struct ready_stream *mirror = &inventory->streams[i];
        const struct ready_stream *origin =
            ready_find_stream(inventory, mirror->account, mirror->origin);
        if (origin != NULL && setup_is_mirror_of(mirror, origin->name) &&
            !text_equal(origin->region, mirror->region)) {
            in_standby += text_equal(origin->region, facts->standby) ? 1 : 0;
            in_primary += text_equal(origin->region, facts->primary) ? 1 : 0;
        }
    }
    const struct ready_stream *lock = find_own(facts, OWN_LOCK);
    bool is_in_primary = lock != NULL && text_equal(lock->region, facts->primary);
    bool is_switched = in_standby > 0 && (in_primary == 0 || is_in_primary);
    if ((is_switched || (facts->lock_servers == 0 && is_in_primary)) && facts->primary != NULL &&
        text_equal(facts->lock_region, facts->standby)) {
        facts->lock_region = facts->primary;
        facts->lock_servers = facts->primary_servers;
    }
}

/* Nothing may be created through a login that reaches another domain than its region's. */
static enum fs_status check_domain(const struct setup_facts *facts, struct err *err)
{
    for (size_t i = 0; facts->domain != NULL && i < facts->account_count; i++) {
        const char *info = facts->accounts[i].info;
        if (info != NULL && !json_is_text(json_span_text(info), "domain", facts->domain)) {
            return err_set(err, ST_REFUSED, WRONG_DOMAIN, facts->region, facts->domain);
        }
    }
    return ST_OK;
}

enum fs_status setup_query(struct api *api, struct setup_facts *facts, struct err *err)
{
    ready_facts_begin(&facts->inventory, alloc_heap());
    take_logins(api, facts);
    if (!facts->has_no_system_account) {
        TRY(query_system(api, facts, err));
    }
    for (size_t i = 0; i < facts->account_count; i++) {
        if (facts->accounts[i].has_login) {
            list_streams(api, facts, &facts->accounts[i]);
            query_limits(api, facts, &facts->accounts[i]);
            query_imports(api, facts, &facts->accounts[i]);
        }
    }
    setup_facts_settle(facts);
    list_consumers(api, &facts->inventory);
    enum fs_status status =
        facts->has_no_system_account ? estimate_servers(api, facts, err) : ST_OK;
    if (status == ST_OK) {
        status = check_domain(facts, err);
    }
    keep_lock_from_origins(facts);
    query_moves(api, facts);
    return facts->is_out_of_memory || facts->inventory.has_failed ? err_no_memory(err) : status;
}

static void take_stream(void *inventory, const struct jsz_account *account, struct json_reader *in)
{
    (void)survey_decode_stream(json_read_span(in), account->key, inventory);
}

enum fs_status setup_query_new_account(struct api *api, struct setup_facts *facts, const char *name,
                                       struct err *err)
{
    struct setup_account *account = NULL;
    for (size_t i = 0; i < facts->account_count; i++) {
        if (text_equal(facts->accounts[i].name, name) || text_equal(facts->accounts[i].key, name)) {
            account = &facts->accounts[i];
        }
    }
    if (account == NULL) {
        return err_set(err, ST_REFUSED,
                       "no server reports a stream in an account %s: check the name, or create "
                       "the account's first stream",
                       name);
    }
    if (account->has_login) {
        return ST_OK;
    }
    API_REPLY(reply);
    const struct api_request request = {.region = facts->region,
                                        .is_system = true,
                                        .subject = SYS_PING_JSZ,
                                        .body = JSON_BODY(JSON_TEXT("account", account->key),
                                                          JSON_BOOL("streams", true),
                                                          JSON_BOOL("config", true)),
                                        .wait_ns = JSZ_SECOND_NS,
                                        .is_gathered = true};
    const struct jsz_visitor visitor = {.context = &facts->inventory, .on_stream = take_stream};
    struct jsz_summary summary;
    enum fs_status status = api_read(api, &request, &reply, err);
    for (size_t at = 0, length; status == ST_OK && at < reply.body.length; at += length + 1) {
        length = strcspn(reply.body.text + at, "\n");
        (void)jsz_decode(json_get(json_span(reply.body.text + at, length), "data"), &visitor,
                         &summary);
    }
    account->has_login = true;
    setup_facts_settle(facts);
    return status;
}
