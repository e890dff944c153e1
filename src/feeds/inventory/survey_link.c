/*
 * survey_link.c - test the link between two JetStream domains, and store the result in both.
 *
 * How:   for each account and direction, a connection of the operator's login holds the test's
 *        subscriptions for as long as the other region takes to show them in LEAFZ.
 * Rules: the result is the only thing that a survey writes. An unknown one never replaces a stored one.
 * See:   include/farshore/core/guards/leaf_link.h; tests/integration/domains/readiness.py
 */
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/guards/leaf_link.h"
#include "farshore/core/util/json_out.h"
#include "survey_impl.h"

#define CONNECT_NS (2 * NATS_CONNECT_MS * NS_PER_MS)
#define SPREAD_NS (3 * NS_PER_S) /* for a subscription to reach the other region */
#define POLL_NS (20 * NS_PER_MS)
#define CLOSE_MS 500
#define DENIED_TEXT                                                                                \
    "operator.app may not subscribe to all of the streams' subjects, " LEAF_PROBE_SUBJECTS(", ")

struct subscriber {
    struct nats_conn *conn;
    atomic_bool is_up, is_denied;
    /* Written once, before is_up. */
    char server_id[SURVEY_TEXT_BYTES];
    uint64_t client_id;
    uint64_t count, accepted; /* subscriptions */
};

struct trial {
    struct survey *survey;
    const char *account;
    size_t from, to; /* regions */
    struct leaf_test test;
    struct leaf_sighting seen;
    struct subscriber subscriber;
};

/* ---- the subscriber ---- */

static void on_state(void *context, const struct nats_conn_report *report)
{
    struct subscriber *subscriber = context;
    if (report->state == CONN_UP && !atomic_load(&subscriber->is_up)) {
        text_copy(subscriber->server_id, sizeof(subscriber->server_id), report->server_id);
        subscriber->client_id = report->client_id;
        atomic_store(&subscriber->is_up, true);
    }
}

static void on_message(void *, size_t, const struct nats_message *)
{
}

static void on_trouble(void *context, enum nats_fault kind, const char *, int64_t)
{
    struct subscriber *subscriber = context;
    if (kind == NATS_FAULT_PERMISSION) {
        atomic_store(&subscriber->is_denied, true);
    }
}

/* `subjects` is split in place. */
static bool open_subscriber(struct subscriber *subscriber, const struct survey_login *login,
                            struct strbuf *subjects)
{
    for (size_t i = 0; i < subjects->length; i++) {
        subscriber->count += subjects->text[i] == '\n' ? 1 : 0;
    }
    AUTO_FREE struct nats_subscription *rows = calloc(subscriber->count + 1, sizeof(*rows));
    char *rest = subjects->text;
    for (size_t i = 0; rows != NULL && i < subscriber->count; i++) {
        rows[i] = (struct nats_subscription){strsep(&rest, "\n"), 1, 1};
    }
    const struct nats_conn_options options = {.name = SURVEY_CONNECTION_NAME,
                                              .urls = login->urls,
                                              .url_count = login->url_count,
                                              .login = login->login,
                                              .subscriptions = rows,
                                              .subscription_count = subscriber->count,
                                              .handler = {.context = subscriber,
                                                          .on_state = on_state,
                                                          .on_message = on_message,
                                                          .on_trouble = on_trouble}};
    return rows != NULL && !subjects->has_failed &&
           nats_conn_open(&subscriber->conn, &options, NULL) == ST_OK;
}

/* False once the time is over. */
static bool pause_until(const struct survey *survey, int64_t end_ns)
{
    (void)nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
    return clock_mono_ns() < end_ns && !survey_is_stopping(survey);
}

static void take_connz(void *context, struct json_span reply)
{
    struct subscriber *subscriber = context;
    struct json_list connections = json_list(reply, "data.connections");
    if (json_is_text(reply, "server.id", subscriber->server_id) && json_list_object(&connections) &&
        json_u64(connections.item, "cid") == subscriber->client_id) {
        subscriber->accepted = json_u64(connections.item, "subscriptions");
    }
}

/* A subscription that its own server refused would look like one that the link stopped. */
static bool has_all_subscriptions(struct trial *trial)
{
    TEXT_BUF(body);
    struct json_out out = json_out_object(&body);
    json_uint(&out, "cid", trial->subscriber.client_id);
    (void)survey_gather(trial->survey, trial->to, SYS_PING_CONNZ, &out, take_connz,
                        &trial->subscriber);
    return trial->subscriber.accepted == trial->subscriber.count;
}

/* ---- one direction ---- */

static void take_leafz(void *context, struct json_span reply)
{
    struct trial *trial = context;
    leaf_test_take(&trial->test, reply, &trial->seen);
}

static bool query_links(struct trial *trial)
{
    TEXT_BUF(body);
    struct json_out out = json_out_object(&body);
    json_text(&out, "account", trial->account);
    json_bool(&out, "subscriptions", true);
    trial->seen = (struct leaf_sighting){0};
    return survey_gather(trial->survey, trial->from, SYS_PING_LEAFZ, &out, take_leafz, trial);
}

/* Returns why the link's state is unknown, unless something was seen to cross; NULL: it is closed. */
static const char *watch_links(struct trial *trial)
{
    const struct leaf_sighting *seen = &trial->seen;
    int64_t end_ns = clock_mono_ns() + CONNECT_NS;
    while (!atomic_load(&trial->subscriber.is_up)) {
        if (!pause_until(trial->survey, end_ns)) {
            return "operator.app could not connect";
        }
    }
    end_ns = clock_mono_ns() + SPREAD_NS;
    do {
        if (!query_links(trial)) {
            return "not every server responded to LEAFZ";
        }
        if (atomic_load(&trial->subscriber.is_denied)) {
            return DENIED_TEXT;
        }
        if (seen->has_control && !seen->is_awaited) {
            return has_all_subscriptions(trial) ? NULL : DENIED_TEXT;
        }
    } while (pause_until(trial->survey, end_ns));
    return seen->has_link
               ? "the link passed no subscription: it is stalled, or does not allow $JS.M.>"
               : "no leaf node connection joins the regions";
}

static const struct survey_link *find_login(const struct survey *survey, size_t region,
                                            const char *account)
{
    for (size_t i = 0; i < survey->options->login_count; i++) {
        const struct survey_link *link = &survey->links[i];
        if (link->is_up && link->login->use == SURVEY_APP && link->login->region == region &&
            strcmp(link->account.key, account) == 0) {
            return link;
        }
    }
    return NULL;
}

static void test_direction(struct survey *survey, const char *account, size_t from, size_t to)
{
    struct ready_facts *facts = survey->facts;
    struct trial trial = {.survey = survey, .account = account, .from = from, .to = to};
    const struct survey_link *link = find_login(survey, to, account);
    const char *why = "the test needs a working operator.app login in this account";
    TEXT_BUF(subjects);
    leaf_test_begin(&trial.test, facts, account, &facts->regions[to], (uint64_t)clock_wall_ns());
    leaf_test_put_subjects(&trial.test, &subjects);
    if (link != NULL && open_subscriber(&trial.subscriber, link->login, &subjects)) {
        why = watch_links(&trial);
    }
    (void)nats_conn_close(trial.subscriber.conn, CLOSE_MS);
    bool is_open = trial.seen.crossing[0] != '\0';
    const struct ready_crossing result = {.account = account,
                                          .from = facts->regions[from].name,
                                          .to = facts->regions[to].name,
                                          .state = is_open       ? LEAF_OPEN
                                                   : why != NULL ? LEAF_UNKNOWN
                                                                 : LEAF_CLOSED,
                                          .text = is_open ? ready_text(facts, trial.seen.crossing)
                                                          : why};
    struct ready_crossing *row = facts->has_failed ? NULL : ready_add_crossing(facts);
    if (row != NULL) {
        *row = result;
    }
    leaf_test_end(&trial.test);
}

/* ---- the result ---- */

static bool store_result(struct survey *survey, size_t region, const char *value)
{
    const struct nats_outgoing message = {.subject = LEAF_RESULT_SUBJECT, .body = value};
    struct nats_queue *queue = nats_queue_open(survey->client);
    struct nats_event *event = NULL;
    bool is_stored = false;
    for (size_t i = 0; queue != NULL && i < survey->options->login_count; i++) {
        struct survey_link *link = &survey->links[i];
        if (link->login->use == SURVEY_APP && link->login->region == region &&
            link->login->index == 0 && link->is_up &&
            nats_queue_send(queue, &link->nats, &message,
                            &(struct nats_request_options){.timeout_ns = SURVEY_TURN_NS}) ==
                ST_OK &&
            nats_queue_next(queue, INT64_MAX, &event) == ST_OK) {
            is_stored = event->kind == NATS_EVENT_REPLY &&
                        json_u64(json_span(event->bytes, event->length), "seq") > 0;
            free(event);
        }
    }
    nats_queue_close(queue);
    return is_stored;
}

void survey_test_link(struct survey *survey)
{
    struct ready_facts *facts = survey->facts;
    const char *account = NULL;
    for (uint32_t at = 0; (account = leaf_next_account(facts, &at)) != NULL;) {
        for (size_t from = 0; from < facts->region_count; from++) {
            for (size_t to = 0; to < facts->region_count; to++) {
                if (from != to && facts->regions[from].domain != NULL &&
                    facts->regions[to].domain != NULL && !survey_is_stopping(survey)) {
                    test_direction(survey, account, from, to);
                }
            }
        }
    }
    if (leaf_state_of(facts) == LEAF_UNKNOWN || survey_is_stopping(survey)) {
        return;
    }
    TEXT_BUF(value);
    leaf_result_print(facts, clock_wall_ns(), &value);
    for (size_t i = 0; i < facts->region_count; i++) {
        if (facts->regions[i].domain != NULL &&
            (value.has_failed || !store_result(survey, i, value.text))) {
            facts->leaf.unstored = facts->regions[i].name;
        }
    }
}
