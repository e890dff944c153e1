/*
 * survey.c - a one-time scan of everything that a readiness check needs.
 *
 * Why:   a check may take seconds and megabytes, which the feed's polls cannot afford.
 * How:   each login gets a connection. Pings and the logins' small requests go out together, then
 *        each region's streams are requested in turn. One queue brings all replies to this thread.
 * Rules: a region whose own connection fails or is silent is queried through another one. A round
 *        ends when all have responded, or at its timeout.
 * See:   survey_route.c; survey_login.c; docs/guide/check.md "Check readiness";
 *        tests/integration/setup/check.py
 */
#include "farshore/feeds/survey.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/wall_clock.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/permission.h"
#include "farshore/core/formats/watcher_report.h"
#include "farshore/core/util/json_out.h"
#include "farshore/net/nats_expiry.h"
#include "survey_impl.h"

/* Enough for two servers that accept a connection and stay silent, and then a third. */
#define CONNECT_NS ((2 * NATS_CONNECT_MS + 1000) * NS_PER_MS)
#define ANSWER_NS (5 * NS_PER_S)
#define STEP_NS (100 * NS_PER_MS)
#define CLOSE_MS 500
#define MAX_MSGS 4096
#define MAX_BYTES (256 * 1024 * 1024)

/* ---- events ---- */

static void take_state(struct survey_link *link)
{
    struct nats_link_status status;
    nats_link_status(&link->nats, &status);
    link->is_up = status.state == CONN_UP;
    link->client_id = status.client_id;
    text_copy(link->server_id, sizeof(link->server_id), status.server_id);
    if (status.reason[0] != '\0') {
        link->has_failed = true;
        text_copy(link->reason, sizeof(link->reason), status.reason);
    }
}

static void take_error(struct survey_link *link, const struct nats_error *error)
{
    /* A login can do its work without either of the two requests that establish an account. */
    if (strcmp(error->denied_subject, SYS_USER_INFO) == 0) {
        link->has_user = link->is_user_info_denied = true;
    } else if (strcmp(error->denied_subject, SYS_PING_CONNZ) == 0) {
        link->is_connz_denied = true;
    } else if (strcmp(error->denied_subject, WATCHER_STATUS_SUBJECT) == 0) {
        link->is_watchers_denied = true;
    } else if (strcmp(error->denied_subject, CANARY_RESULT_GET) == 0 ||
               strcmp(error->denied_subject, REHEARSAL_RESULT_GET) == 0) { /* also optional */
        link->survey->open_rehearsal_reads -= link->survey->open_rehearsal_reads > 0 ? 1 : 0;
    } else if (error->kind == NATS_FAULT_PERMISSION && !link->is_forbidden) {
        link->is_forbidden = true;
        text_copy(link->reason, sizeof(link->reason), error->text);
    } else if (error->kind == NATS_FAULT_SLOW) {
        link->survey->has_lost = true;
    }
}

bool survey_is_stopping(const struct survey *survey)
{
    return survey->facts->has_failed ||
           (survey->options->is_stopping != NULL && atomic_load(survey->options->is_stopping));
}

/* Wait for an event, at most until then and in steps that notice a stop, and take all that there are. */
static void take_events(struct survey *survey, int64_t until_ns)
{
    int64_t step_ns = clock_mono_ns() + STEP_NS;
    struct nats_event *event = NULL;
    enum fs_status status =
        nats_queue_next(survey->queue, until_ns < step_ns ? until_ns : step_ns, &event);
    for (; status == ST_OK; status = nats_queue_next(survey->queue, 0, &event)) {
        struct survey_link *link = event->link->context;
        if (event->kind == NATS_EVENT_STATE) {
            take_state(link);
        } else if (event->kind == NATS_EVENT_ERROR) {
            take_error(link, event->error);
        } else { /* requests without a timeout have only replies */
            survey_take_reply(link, &event->request,
                              &(struct nats_message){.data = event->bytes,
                                                     .length = event->length,
                                                     .mono_ns = event->mono_ns,
                                                     .status = event->status});
        }
        free(event);
    }
    survey->facts->has_failed = survey->facts->has_failed || status == ST_IO;
}

/* ---- connections ---- */

static void open_link(struct survey *survey, size_t index)
{
    const struct survey_login *login = &survey->options->logins[index];
    struct survey_link *link = &survey->links[index];
    struct err err = {0};
    link->survey = survey;
    link->login = login;
    link->region = &survey->options->regions[login->region];
    if (login->state != READY_LOGIN_WORKS) {
        link->has_failed = true;
        return;
    }
    /* An operator's login is tested with the inbox that a run would give it. */
    bool is_operator = login->use == SURVEY_APP || login->use == SURVEY_SYS;
    char prefix[NATS_INBOX_BYTES];
    (void)snprintf(prefix, sizeof(prefix), "%s%s",
                   login->inbox_prefix != NULL ? login->inbox_prefix : "_INBOX",
                   is_operator ? "." OPERATOR_INBOX_TOKEN : "");
    const struct nats_endpoint endpoint = {.name = link->region->name,
                                           .urls = login->urls,
                                           .url_count = login->url_count,
                                           .login = login->login,
                                           .inbox_prefix = prefix};
    if (nats_client_connect(survey->client, &link->nats, &endpoint, link, &err) != ST_OK) {
        link->has_failed = true;
        text_copy(link->reason, sizeof(link->reason), err.text);
    }
}

static void await_links(struct survey *survey)
{
    int64_t limit_ns = survey->options->connect_ns > 0 ? survey->options->connect_ns : CONNECT_NS;
    int64_t end_ns = survey->begin_ns + limit_ns;
    while (clock_mono_ns() < end_ns && !survey_is_stopping(survey)) {
        size_t open = 0;
        for (size_t i = 0; i < survey->options->login_count; i++) {
            const struct survey_link *link = &survey->links[i];
            open += !link->is_up && !link->has_failed ? 1 : 0;
        }
        if (open == 0) {
            break;
        }
        take_events(survey, end_ns);
    }
}

static void take_certificates(struct survey *survey)
{
    struct nats_certificate rows[NATS_CERTIFICATES_MOST];
    size_t count = nats_list_certificates(survey->begin_ns, rows);
    for (const struct nats_certificate *row = rows; row < rows + count; row++) {
        int64_t life_s = row->validity.until_s - row->validity.from_s;
        ready_add_expiry(survey->facts, row->subject,
                         row->is_ca ? "the CA certificate" : "the server certificate",
                         row->validity);
        if (!row->is_ca &&
            (survey->certificate_life_s == 0 || life_s < survey->certificate_life_s)) {
            survey->certificate_life_s = life_s;
        }
    }
}

/* ---- requests ---- */

bool survey_send(struct survey_link *link, const char *subject, const char *body,
                 const struct survey_request *request)
{
    struct survey_request tag = *request;
    tag.sent_wall_ns = wall_clock_local_ns();
    const struct nats_request_options options = {
        .replies = NATS_REPLIES_MANY, .tag = &tag, .tag_bytes = sizeof(tag)};
    return nats_queue_send(link->survey->queue, &link->nats,
                           &(struct nats_outgoing){.subject = subject, .body = body},
                           &options) == ST_OK;
}

/* exact_match is known from 2.12 on; before, a filter means "contains" and replies are checked. */
void survey_put_region(const struct survey *survey, size_t index, struct json_out *out)
{
    json_text_if_any(out, "cluster",
                     ready_strategy(survey->facts)->cluster(survey->options->regions[index].name));
    json_text_if_any(out, "domain", survey->options->regions[index].domain);
    json_bool(out, "exact_match", true);
}

/* Send a request to a region's servers, or to one of them. */
static void query_region(struct survey_link *link, size_t index, enum survey_kind kind,
                         const char *server)
{
    const struct survey *survey = link->survey;
    const char *subject = kind == SURVEY_PING   ? SYS_PING
                          : kind == SURVEY_VARZ ? SYS_PING_VARZ
                                                : SYS_PING_JSZ;
    TEXT_BUF(body);
    struct json_out out = json_out_object(&body);
    survey_put_region(survey, index, &out);
    json_text_if_any(&out, "server_name", server);
    if (kind == SURVEY_JSZ || kind == SURVEY_RESAMPLE) {
        json_bool(&out, "accounts", true);
        json_bool(&out, "streams", true);
        json_bool(&out, "config", kind == SURVEY_JSZ);
        json_bool(&out, "consumer",
                  kind == SURVEY_JSZ && survey_choose_listing(survey) != SURVEY_NO_CONSUMERS);
        json_int(&out, "limit", 20000);
        if (server == NULL && survey->assets[index] > SURVEY_MANY_ASSETS) {
            json_bool(&out, "stream_leader_only", true);
        }
    }
    json_close(&out, '}');
    if (!body.has_failed) {
        (void)survey_send(link, subject, body.text,
                          &(struct survey_request){.kind = kind, .region = index});
    }
}

/* Ping a region's servers through the next connection; false when all were tried. */
static bool ping_region(struct survey *survey, size_t index)
{
    struct survey_link *link = survey_next_route(survey, index);
    if (link == NULL) {
        return false;
    }
    survey->asked[index].sent_mono_ns = clock_mono_ns();
    query_region(link, index, SURVEY_PING, NULL);
    return true;
}

/* Has every region responded, or been silent over every connection? */
static bool have_regions_answered(struct survey *survey, bool is_over[SURVEY_REGIONS])
{
    bool is_all = true;
    for (size_t i = 0; i < survey->options->region_count; i++) {
        if (!is_over[i]) {
            enum survey_outcome outcome = survey_ping_outcome(survey, i, clock_mono_ns());
            is_over[i] =
                outcome == SURVEY_QUIET || (outcome == SURVEY_SILENT && !ping_region(survey, i));
        }
        is_all = is_all && is_over[i];
    }
    return is_all;
}

static void ping_round(struct survey *survey)
{
    bool is_over[SURVEY_REGIONS] = {false};
    int64_t begin_ns = clock_mono_ns();
    bool is_again = false;
    for (size_t i = 0; i < survey->options->region_count; i++) {
        is_over[i] = survey->options->has_no_system_account || !ping_region(survey, i);
    }
    survey_query_logins(survey, false);
    while (!survey_is_stopping(survey)) {
        int64_t now_ns = clock_mono_ns();
        bool have_logins =
            survey_have_logins_answered(survey) || now_ns - begin_ns >= SURVEY_TURN_NS;
        if (have_regions_answered(survey, is_over) && have_logins) {
            break;
        }
        if (!is_again && now_ns - begin_ns >= SURVEY_TURN_NS / 2) {
            is_again = true; /* 2.9 loses the first request of an idle account */
            survey_query_logins(survey, true);
        }
        survey_look_up_accounts(survey, is_again);
        take_events(survey, now_ns + STEP_NS);
    }
}

/* Find out how large the region's lists are, and how much the link's server buffers. */
static void query_sizes(struct survey *survey, size_t index, struct survey_link *link)
{
    const struct survey_sizes *sizes = &survey->sizes;
    int64_t servers = survey->facts->regions[index].servers;
    int64_t end_ns = clock_mono_ns() + SURVEY_TURN_NS;
    survey->sizes = (struct survey_sizes){.region = index};
    query_region(link, index, SURVEY_VARZ, NULL);
    if (link->login->region != index) {
        query_region(link, link->login->region, SURVEY_VARZ, NULL);
    }
    query_region(link, index, SURVEY_COUNTS, NULL);
    while ((sizes->replies < servers || sizes->max_pending_bytes == 0) &&
           clock_mono_ns() < end_ns && !survey_is_stopping(survey)) {
        take_events(survey, end_ns);
    }
}

/* Ask all servers of the region, or the one named, for their streams, and wait for the replies. */
static void query_servers(struct survey *survey, size_t index, struct survey_link *link,
                          const char *server)
{
    const struct ready_region *row = &survey->facts->regions[index];
    int64_t before = row->listed;
    int64_t limit_ns = survey->options->answer_ns > 0 ? survey->options->answer_ns : ANSWER_NS;
    int64_t end_ns = clock_mono_ns() + limit_ns;
    query_region(link, index, SURVEY_JSZ, server);
    while (row->listed < row->servers && (server == NULL || row->listed == before) &&
           clock_mono_ns() < end_ns && !survey_is_stopping(survey)) {
        take_events(survey, end_ns);
    }
}

static void query_streams(struct survey *survey, size_t index, struct survey_link *link)
{
    const struct ready_facts *facts = survey->facts;
    query_sizes(survey, index, link);
    if (survey_choose_listing(survey) != SURVEY_IN_TURN) {
        query_servers(survey, index, link, NULL);
        return;
    }
    for (uint32_t i = 0; i < facts->server_count && !survey_is_stopping(survey); i++) {
        const struct ready_server *server = &facts->servers[i];
        if (server->has_jetstream && !server->has_listed &&
            text_equal(server->region, facts->regions[index].name)) {
            query_servers(survey, index, link, server->name);
        }
    }
}

/* Use the route of the region's first response, then the next ones if that has gone silent. */
static void stream_round(struct survey *survey, size_t index)
{
    const struct ready_region *row = &survey->facts->regions[index];
    struct survey_link *link = row->servers > 0 ? survey->asked[index].way : NULL;
    while (link != NULL && row->listed == 0 && !survey_is_stopping(survey)) {
        query_streams(survey, index, link);
        link = survey_next_route(survey, index);
    }
}

/* Sample the streams again: one sample cannot tell a copy that differs from one that is behind. */
static void resample_round(struct survey *survey)
{
    struct ready_facts *facts = survey->facts;
    int64_t end_ns = clock_mono_ns() + READY_RESAMPLE_NS;
    if (facts->replicas.count == 0) {
        return;
    }
    facts->replicas.is_second = true;
    while (clock_mono_ns() < end_ns && !survey_is_stopping(survey)) {
        take_events(survey, end_ns);
    }
    for (size_t i = 0; i < survey->options->region_count; i++) {
        survey->open_resamples = survey->asked[i].way != NULL ? facts->regions[i].listed : 0;
        if (survey->open_resamples > 0) {
            query_region(survey->asked[i].way, i, SURVEY_RESAMPLE, NULL);
        }
        end_ns = clock_mono_ns() + SURVEY_TURN_NS;
        while (survey->open_resamples > 0 && clock_mono_ns() < end_ns &&
               !survey_is_stopping(survey)) {
            take_events(survey, end_ns);
        }
    }
}

static void request_rehearsal(struct survey *survey, enum survey_use use)
{
    for (size_t i = 0; i < survey->options->login_count; i++) {
        struct survey_link *link = &survey->links[i];
        if (!link->is_up || link->login->use != use || link->login->index != 0) {
            continue;
        }
        if (survey_send(link, CANARY_RESULT_GET, NULL,
                        &(struct survey_request){.kind = SURVEY_REHEARSAL})) {
            survey->open_rehearsal_reads++;
        }
        if (survey_send(link, REHEARSAL_RESULT_GET, NULL,
                        &(struct survey_request){.kind = SURVEY_STREAMS_REHEARSAL})) {
            survey->open_rehearsal_reads++;
        }
    }
}

/* Every observe login may read the state bucket. A machine without one uses the operator's. */
static void read_rehearsal(struct survey *survey)
{
    struct ready_facts *facts = survey->facts;
    int64_t end_ns = clock_mono_ns() + SURVEY_TURN_NS;
    bool has_bucket = false;
    for (uint32_t i = 0; i < facts->stream_count && !has_bucket; i++) {
        has_bucket = strcmp(facts->streams[i].name, "KV_FARSHORE_STATE") == 0;
    }
    if (!has_bucket ||
        strategy_is_across_domains(ready_strategy(facts))) { /* the drills need a super-cluster */
        return;
    }
    facts->rehearsal = facts->streams_rehearsal = READY_REHEARSAL_UNKNOWN;
    request_rehearsal(survey, SURVEY_OBSERVE);
    if (survey->open_rehearsal_reads == 0) {
        request_rehearsal(survey, SURVEY_APP);
    }
    while (survey->open_rehearsal_reads > 0 &&
           (facts->rehearsal == READY_REHEARSAL_UNKNOWN ||
            facts->streams_rehearsal == READY_REHEARSAL_UNKNOWN) &&
           clock_mono_ns() < end_ns && !survey_is_stopping(survey)) {
        take_events(survey, end_ns);
    }
}

/* ---- the survey ---- */

static bool add_regions(struct survey *survey)
{
    for (size_t i = 0; i < survey->options->region_count; i++) {
        struct ready_region *row = ready_add_region(survey->facts);
        if (row == NULL) {
            return false;
        }
        row->role = survey->options->regions[i].role;
        row->has_no_urls = survey->options->regions[i].has_no_urls;
        row->domain = ready_text(survey->facts, survey->options->regions[i].domain);
        row->name = ready_text(survey->facts, survey->options->regions[i].name);
        if (row->name == NULL) {
            survey->facts->region_count--;
            return false;
        }
    }
    return true;
}

/* A request or a reply may be lost, so the watchers are asked again halfway through the wait. */
static void await_watchers(struct survey *survey)
{
    int64_t begin_ns = clock_mono_ns();
    bool is_again = false;
    while (survey_misses_watchers(survey) && !survey_is_stopping(survey) &&
           clock_mono_ns() - begin_ns < SURVEY_TURN_NS) {
        if (!is_again && clock_mono_ns() - begin_ns >= SURVEY_TURN_NS / 2) {
            is_again = true;
            survey_ask_watchers(survey);
        }
        take_events(survey, clock_mono_ns() + STEP_NS);
    }
}

static void run_rounds(struct survey *survey)
{
    nats_queue_watch_links(survey->queue);
    for (size_t i = 0; i < survey->options->login_count; i++) {
        open_link(survey, i);
    }
    await_links(survey);
    take_certificates(survey);
    ping_round(survey);
    survey_ask_watchers(survey);
    for (size_t i = 0; i < survey->options->region_count; i++) {
        stream_round(survey, i);
    }
    take_events(survey, 0);
    resample_round(survey);
    for (size_t i = 0; i < survey->options->region_count; i++) {
        const struct survey_link *way = survey->asked[i].way;
        survey->facts->regions[i].is_own_link_up = way != NULL && way->login->region == i;
    }
    if (survey->options->has_no_system_account) {
        survey_scan_accounts(survey);
    }
    read_rehearsal(survey);
    await_watchers(survey);
    survey_settle_watchers(survey);
    survey_find_system_watchers(survey);
    survey_settle_logins(survey);
}

enum fs_status survey_run(const struct survey_options *options, struct ready_facts *facts,
                          struct err *err)
{
    const struct nats_client_options client = {
        .name = SURVEY_CONNECTION_NAME, .max_msgs = MAX_MSGS, .max_bytes = MAX_BYTES};
    AUTO_FREE struct survey *survey = calloc(1, sizeof(*survey));
    if (survey == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    survey->options = options;
    survey->facts = facts;
    survey->begin_ns = clock_mono_ns();
    if (nats_client_open(&survey->client, &client, NULL) == ST_OK) {
        survey->queue = nats_queue_open(survey->client);
    }
    survey->links = calloc(options->login_count + 1, sizeof(*survey->links));
    if (survey->queue == NULL || survey->links == NULL) {
        facts->has_failed = true;
    } else if (add_regions(survey)) {
        run_rounds(survey);
        facts->has_lost = survey->has_lost;
        ready_facts_settle(facts);
        if (strategy_is_across_domains(ready_strategy(facts)) && !options->has_no_system_account) {
            survey_list_users(survey);
            survey_test_link(survey);
        }
        survey_query_settings(survey);
        if (!strategy_is_across_domains(ready_strategy(facts)) && !options->has_no_system_account) {
            survey_list_leaf_users(survey);
        }
        facts->mono_ns = clock_mono_ns();
    }
    nats_queue_close(survey->queue);
    (void)nats_client_close(survey->client, CLOSE_MS);
    free(survey->links);
    return facts->has_failed ? err_set(err, ST_NO_MEMORY, "no memory") : ST_OK;
}
