/*
 * survey_settings.c - query every server for its settings, its accounts' settings, and the subscribers of the
 * services that logins depend on.
 *
 * How:   requests go out in rounds, to all regions at once. The first round names the accounts, and each
 *        further one queries a batch of them.
 * Rules: the view login asks. Where it may not, operator.sys does, so that older permissions suffice.
 * See:   include/farshore/core/guards/readiness_settings.h; tests/integration/deployments/settings.py
 */
#include "survey_settings.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/permission.h"
#include "farshore/core/formats/quiet_mirror.h"
#include "farshore/core/guards/readiness_settings.h"
#include "survey_impl.h"

#define PING SYS_PING "."
#define ROUND_NS (5 * NS_PER_S)
#define BATCH_ACCOUNTS 32

static const struct {
    const char *subject;
    const char *test;   /* of SUBSZ: a subject that the service gets */
    const char *prefix; /* of a subscription for it, as opposed to a monitor's wildcard */
    enum ready_service service;
} topics[] = {
    [TOPIC_VARZ] = {.subject = PING "VARZ"},
    [TOPIC_JSZ] = {.subject = PING "JSZ"},
    [TOPIC_ACCOUNTZ] = {.subject = PING "ACCOUNTZ"},
    [TOPIC_CALLOUT] = {PING "SUBSZ", SYS_PREFIX "REQ.USER.AUTH", SYS_PREFIX "REQ.USER.",
                       READY_SERVICE_CALLOUT},
    [TOPIC_LOOKUP] = {PING "SUBSZ", SYS_PREFIX "REQ.ACCOUNT.A.CLAIMS.LOOKUP",
                      SYS_PREFIX "REQ.ACCOUNT.*.CLAIMS.", READY_SERVICE_LOOKUP},
    [TOPIC_RESOLVER] = {PING "SUBSZ", SYS_PREFIX "REQ.CLAIMS.LIST", SYS_PREFIX "REQ.CLAIMS.LIST",
                        READY_SERVICE_RESOLVER},
};

/* ---- replies ---- */

static void note_account(struct survey_settings *found, const char *key)
{
    for (size_t i = 0; i < found->account_count; i++) {
        if (strcmp(found->accounts[i], key) == 0) {
            return;
        }
    }
    const char *copy =
        found->account_count < SURVEY_ACCOUNTS_MOST ? ready_text(found->facts, key) : NULL;
    if (copy != NULL) {
        found->accounts[found->account_count++] = copy;
    }
}

/* A server that first learns of an account from a route registers it as expired, and loads its JWT only
 * when a client needs it. */
static bool is_unloaded(struct json_span detail)
{
    return json_is_true(detail, "expired") && !json_has(detail, "jwt");
}

/* A refused login has no known account, so an expired account is found by its streams. */
static bool is_in_use(const struct ready_facts *facts, const char *key)
{
    bool is_used = false;
    for (uint32_t i = 0; !is_used && i < facts->login_count; i++) {
        is_used = text_equal(facts->logins[i].account, key);
    }
    for (uint32_t i = 0; !is_used && i < facts->stream_count; i++) {
        is_used = text_equal(facts->streams[i].account, key);
    }
    return is_used;
}

static void take_expiry(struct ready_facts *facts, const char *key, const char *name,
                        struct json_span detail)
{
    struct validity validity = {0};
    (void)json_get_i64(detail, "decoded_jwt.iat", &validity.from_s);
    (void)json_get_i64(detail, "decoded_jwt.exp", &validity.until_s);
    if (validity.until_s > 0 && is_in_use(facts, key)) {
        ready_add_expiry(facts, name[0] != '\0' ? name : key, "the account JWT", validity);
    }
}

/* The reply lists the server's accounts, or describes one. */
static void take_accountz(struct survey_settings *found, struct ready_values where,
                          struct json_span data)
{
    struct ready_settings *settings = &found->facts->settings;
    struct json_span detail = json_get(data, "account_detail");
    char key[ACCOUNT_BYTES] = "", name[ACCOUNT_BYTES] = "";
    uint32_t unasked = 0;
    if (settings->system_account == NULL &&
        json_get_text(data, "system_account", key, sizeof(key))) {
        settings->system_account = ready_text(found->facts, key);
    }
    for (struct json_list list = json_list(data, "accounts"); json_list_string(&list);) {
        if (json_get_text(list.item, "", key, sizeof(key)) && key[0] != '\0' &&
            !json_is_text(data, "system_account", key)) {
            note_account(found, key);
            unasked++;
        }
    }
    unasked = unasked > SURVEY_ACCOUNTS_MOST ? unasked - SURVEY_ACCOUNTS_MOST : 0;
    settings->unasked_accounts =
        unasked > settings->unasked_accounts ? unasked : settings->unasked_accounts;
    if (!is_unloaded(detail) && json_get_text(detail, "account_name", key, sizeof(key)) &&
        key[0] != '\0') {
        (void)json_get_text(detail, "name_tag", name, sizeof(name));
        ready_name_account(found->facts, key, name);
        take_expiry(found->facts, key, name, detail);
        where.source = SETTINGS_OF_ACCOUNTZ;
        where.account = key;
        where.has_quiet_import = quiet_mirror_has_import(detail);
        ready_add_values(found->facts, &where, detail);
    }
}

static void take_jsz(struct ready_facts *facts, struct ready_values where, struct json_span data)
{
    char key[ACCOUNT_BYTES];
    where.source = SETTINGS_OF_JSZ_ACCOUNT;
    where.account = key;
    for (struct json_list list = json_list(data, "account_details"); json_list_object(&list);) {
        if (json_get_text(list.item, "id", key, sizeof(key)) && key[0] != '\0') {
            ready_add_values(facts, &where, list.item);
        }
    }
}

static void take_subsz(struct ready_facts *facts, enum survey_topic topic, const char *region,
                       struct json_span data)
{
    char subject[SURVEY_TEXT_BYTES], key[ACCOUNT_BYTES];
    const char *prefix = topics[topic].prefix;
    for (struct json_list list = json_list(data, "subscriptions_list"); json_list_object(&list);) {
        if (json_get_text(list.item, "subject", subject, sizeof(subject)) &&
            strncmp(subject, prefix, strlen(prefix)) == 0 &&
            json_get_text(list.item, "account", key, sizeof(key))) {
            ready_add_responder(facts,
                                &(struct ready_responder){topics[topic].service, key, region});
        }
    }
}

bool survey_decode_settings(struct survey_settings *found, enum survey_topic topic,
                            const char *region, struct json_span reply)
{
    struct survey_server server;
    struct json_span data = json_get(reply, "data");
    if (!survey_decode_ping(reply.text, reply.length, &server) ||
        !text_equal(ready_region_of_server(found->facts, server.cluster, server.domain), region)) {
        return false;
    }
    const struct ready_values where = {
        .source = SETTINGS_OF_VARZ, .account = "", .region = region, .server = server.name};
    if (json_type(data, "") != JSON_OBJECT) {
        return topic == TOPIC_ACCOUNTZ; /* the server does not have that account */
    }
    if (topic == TOPIC_VARZ) {
        found->has_operator = found->has_operator || json_has(data, "trusted_operators_claim");
        ready_add_values(found->facts, &where, data);
    } else if (topic == TOPIC_JSZ) {
        take_jsz(found->facts, where, data);
    } else if (topic == TOPIC_ACCOUNTZ) {
        take_accountz(found, where, data);
    } else {
        take_subsz(found->facts, topic, region, data);
    }
    return true;
}

/* ---- requests ---- */

struct rounds {
    struct survey *survey;
    struct nats_queue *queue;
    struct survey_settings found;
    int64_t missing[SURVEY_TOPICS]; /* replies */
};

struct tag {
    enum survey_topic topic;
    size_t region;
};

static void note_outcome(struct rounds *rounds, enum survey_topic topic, enum ready_replies outcome)
{
    struct ready_settings *settings = &rounds->survey->facts->settings;
    enum ready_replies *all = topic == TOPIC_VARZ          ? &settings->servers
                              : topics[topic].test == NULL ? &settings->accounts
                                                           : &settings->services;
    *all = outcome > *all ? outcome : *all;
}

static int64_t count_servers(const struct ready_facts *facts, size_t region)
{
    int64_t count = 0;
    for (uint32_t i = 0; i < facts->server_count; i++) {
        count += text_equal(facts->servers[i].region, facts->regions[region].name) ? 1 : 0;
    }
    return count;
}

static bool may_request(const struct survey_link *link, const char *subject)
{
    return link->publish == NULL || permission_allows(json_span_text(link->publish), subject);
}

static struct survey_link *choose_link(const struct survey *survey, struct survey_link *view,
                                       const char *subject)
{
    for (size_t i = 0; !may_request(view, subject) && i < survey->options->login_count; i++) {
        struct survey_link *link = &survey->links[i];
        if (link->login->use == SURVEY_SYS && link->region == view->region && link->is_up &&
            may_request(link, subject)) {
            return link;
        }
    }
    return may_request(view, subject) ? view : NULL;
}

static void send_to_region(struct rounds *rounds, struct tag tag, const char *account)
{
    const struct survey *survey = rounds->survey;
    const char *subject = topics[tag.topic].subject;
    struct survey_link *link = choose_link(survey, survey->asked[tag.region].way, subject);
    const struct nats_request_options options = {.replies = NATS_REPLIES_MANY,
                                                 .timeout_ns = ROUND_NS,
                                                 .tag = &tag,
                                                 .tag_bytes = sizeof(tag),
                                                 .send_wait_ns = NS_PER_S};
    TEXT_BUF(body);
    struct json_out out = json_out_object(&body);
    survey_put_region(survey, tag.region, &out);
    json_text_if_any(&out, "account", account);
    json_text_if_any(&out, "test", topics[tag.topic].test);
    if (topics[tag.topic].test != NULL || tag.topic == TOPIC_JSZ) {
        json_bool(&out, tag.topic == TOPIC_JSZ ? "accounts" : "subscriptions", true);
    }
    json_close(&out, '}');
    const struct nats_outgoing message = {.subject = subject, .body = body.text};
    bool is_sent = link != NULL && !body.has_failed &&
                   nats_queue_send(rounds->queue, &link->nats, &message, &options) == ST_OK;
    rounds->missing[tag.topic] += is_sent ? count_servers(survey->facts, tag.region) : 0;
    note_outcome(rounds, tag.topic,
                 is_sent        ? READY_ALL_REPLIED
                 : link == NULL ? READY_NOT_ALLOWED
                                : READY_SOME_SILENT);
}

static void send_to_all(struct rounds *rounds, enum survey_topic topic, const char *account)
{
    for (size_t i = 0; i < rounds->survey->options->region_count; i++) {
        if (rounds->survey->asked[i].way != NULL) {
            send_to_region(rounds, (struct tag){topic, i}, account);
        }
    }
}

static bool is_any_missing(const struct rounds *rounds)
{
    for (size_t topic = 0; topic < SURVEY_TOPICS; topic++) {
        if (rounds->missing[topic] > 0) {
            return true;
        }
    }
    return false;
}

static void take_event(struct rounds *rounds, const struct nats_event *event)
{
    const struct ready_facts *facts = rounds->survey->facts;
    struct tag tag;
    memcpy(&tag, event->request.tag, sizeof(tag));
    if (event->kind == NATS_EVENT_DENIED || event->status == NATS_STATUS_NO_RESPONDERS) {
        rounds->missing[tag.topic] -= count_servers(facts, tag.region);
        note_outcome(rounds, tag.topic, READY_NOT_ALLOWED);
    } else if (event->kind == NATS_EVENT_REPLY &&
               survey_decode_settings(&rounds->found, tag.topic, facts->regions[tag.region].name,
                                      json_span(event->bytes, event->length))) {
        rounds->missing[tag.topic]--;
    }
}

/* Returns true if every server has replied. */
static bool finish_round(struct rounds *rounds)
{
    int64_t end_ns = clock_mono_ns() + ROUND_NS;
    enum fs_status status = ST_OK;
    while (status != ST_IO && is_any_missing(rounds) && clock_mono_ns() < end_ns &&
           !survey_is_stopping(rounds->survey)) {
        struct nats_event *event = NULL;
        status = nats_queue_next(rounds->queue, clock_mono_ns() + 100 * NS_PER_MS, &event);
        if (status == ST_OK) {
            take_event(rounds, event);
            free(event);
        }
    }
    return !is_any_missing(rounds);
}

static void run_rounds(struct rounds *rounds)
{
    const struct survey_settings *found = &rounds->found;
    for (enum survey_topic topic = TOPIC_VARZ; topic <= TOPIC_CALLOUT; topic++) {
        send_to_all(rounds, topic, NULL);
    }
    bool is_whole = finish_round(rounds);
    if (found->has_operator) {
        send_to_all(rounds, TOPIC_LOOKUP, found->facts->settings.system_account);
        send_to_all(rounds, TOPIC_RESOLVER, found->facts->settings.system_account);
    }
    for (size_t i = 0; is_whole && i < found->account_count; i++) {
        send_to_all(rounds, TOPIC_ACCOUNTZ, found->accounts[i]);
        is_whole = (i + 1) % BATCH_ACCOUNTS != 0 || finish_round(rounds);
    }
    if (!is_whole || !finish_round(rounds)) {
        for (enum survey_topic topic = TOPIC_VARZ; topic < SURVEY_TOPICS; topic++) {
            bool is_cut = rounds->missing[topic] > 0 || (topic == TOPIC_ACCOUNTZ && !is_whole);
            note_outcome(rounds, topic, is_cut ? READY_SOME_SILENT : READY_NOT_ASKED);
        }
    }
}

void survey_query_settings(struct survey *survey)
{
    struct ready_facts *facts = survey->facts;
    struct rounds rounds = {
        .survey = survey, .queue = nats_queue_open(survey->client), .found.facts = facts};
    facts->has_failed = facts->has_failed || rounds.queue == NULL;
    facts->settings.is_surveyed = true;
    for (uint32_t i = 0; i < facts->account_count; i++) {
        const struct ready_account *row = &facts->accounts[i];
        if (row->key != NULL && row->info != NULL) {
            ready_add_values(facts,
                             &(struct ready_values){.source = SETTINGS_OF_API_INFO,
                                                    .account = row->key,
                                                    .region = row->region},
                             json_span_text(row->info));
        }
    }
    if (!survey_is_stopping(survey) && !survey->options->has_no_system_account) {
        run_rounds(&rounds);
    }
    nats_queue_close(rounds.queue);
    ready_settle_values(facts);
}
