/*
 * survey.c - ask once, slowly and by reads alone, what a readiness check must know.
 *
 * Why:   a check may take seconds and megabytes; the feed's beat must not.
 * How:   one connection a login, all opened together. Then rounds: pings and the operators' small
 *        questions to all, then every region's streams, one region after the other. Callbacks come
 *        on nats.c's threads and fill the facts under one mutex; this thread waits on its
 *        condition.
 * Rules: publishes only questions that read. A region whose own connection fails or is silent is
 *        asked through another one. A round ends when all have answered, or at its limit.
 * See:   survey_route.c; survey_login.c; docs/CHECK.md; tests/integration/setup/check.py
 */
#include "farshore/feeds/survey.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/net/inbox.h"
#include "survey_impl.h"

/* Two servers that take a connection and say nothing, and then a third one. */
#define CONNECT_NS ((2 * NATS_CONNECT_MS + 1000) * NS_PER_MS)
#define ANSWER_NS (5 * NS_PER_S)
#define STEP_NS (100 * NS_PER_MS)
#define CLOSE_NS (500 * NS_PER_MS)
#define MAX_MSGS 4096
#define MAX_BYTES (256 * 1024 * 1024)
#define MANY_ASSETS                                                                                \
    2000 /* replicated streams and consumers of a server: then leaders' words do                   \
          */

/* ---- callbacks, on foreign threads ---- */

static void on_state(void *context, const struct nats_conn_report *report)
{
    struct survey_link *link = context;
    struct survey *survey = link->survey;
    pthread_mutex_lock(&survey->mutex);
    link->is_up = report->state == CONN_UP;
    if (link->is_up) {
        text_copy(link->server_id, sizeof(link->server_id), report->server_id);
        link->client_id = report->client_id;
    }
    if (report->reason != NULL) {
        link->has_failed = true;
        text_copy(link->reason, sizeof(link->reason), report->reason);
    }
    pthread_cond_broadcast(&survey->changed);
    pthread_mutex_unlock(&survey->mutex);
}

static void on_trouble(void *context, enum nats_trouble kind, const char *text, int64_t count)
{
    struct survey_link *link = context;
    struct survey *survey = link->survey;
    bool is_denial = kind == NATS_TROUBLE_PERMISSION;
    (void)count;
    pthread_mutex_lock(&survey->mutex);
    /* A login can do its work without either of the two requests that establish an account. */
    if (is_denial && strstr(text, ACCOUNT_USER_INFO) != NULL) {
        link->has_user = true;
    } else if (is_denial && strstr(text, ACCOUNT_CONNZ) != NULL) {
        link->is_connz_denied = true;
    } else if (is_denial && !link->is_forbidden) {
        link->is_forbidden = true;
        text_copy(link->reason, sizeof(link->reason), text);
    } else if (kind == NATS_TROUBLE_SLOW) {
        survey->has_lost = true;
    }
    pthread_cond_broadcast(&survey->changed);
    pthread_mutex_unlock(&survey->mutex);
}

static void on_message(void *context, size_t subscription, const struct nats_message *message)
{
    struct survey_link *link = context;
    struct survey *survey = link->survey;
    (void)subscription;
    pthread_mutex_lock(&survey->mutex);
    survey_take(link, message);
    pthread_cond_broadcast(&survey->changed);
    pthread_mutex_unlock(&survey->mutex);
}

/* ---- waiting ---- */

static bool is_stopping(const struct survey *survey)
{
    return survey->options->is_stopping != NULL && atomic_load(survey->options->is_stopping);
}

/* Wait, under the mutex, for a change or at most until then, in steps that notice a stop. */
static void wait_until(struct survey *survey, int64_t until_ns)
{
    int64_t left_ns = until_ns - clock_mono_ns();
    int64_t step_ns = left_ns < STEP_NS ? left_ns : STEP_NS;
    if (step_ns <= 0) {
        return;
    }
    const struct timespec until = clock_after_ns(step_ns);
    (void)pthread_cond_timedwait(&survey->changed, &survey->mutex, &until);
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
    char inbox[sizeof(link->inbox)];
    if (inbox_make(inbox, sizeof(inbox), login->inbox_prefix, link->region->name, &err) != ST_OK) {
        link->has_failed = true;
        text_copy(link->reason, sizeof(link->reason), err.text);
        return;
    }
    memcpy(link->inbox, inbox, sizeof(inbox));
    (void)snprintf(link->subject, sizeof(link->subject), "%s.*", inbox);
    struct nats_subscription subscription = {link->subject, MAX_MSGS, MAX_BYTES};
    struct nats_conn_options options = {.name = "farshore check",
                                        .urls = login->urls,
                                        .url_count = login->url_count,
                                        .login = login->login,
                                        .subscriptions = &subscription,
                                        .subscription_count = 1,
                                        .handler = {.context = link,
                                                    .on_state = on_state,
                                                    .on_message = on_message,
                                                    .on_trouble = on_trouble}};
    if (nats_conn_open(&link->conn, &options, &err) != ST_OK) {
        link->has_failed = true;
        text_copy(link->reason, sizeof(link->reason), err.text);
    }
}

static void await_links(struct survey *survey)
{
    int64_t limit_ns = survey->options->connect_ns > 0 ? survey->options->connect_ns : CONNECT_NS;
    int64_t end_ns = survey->begin_ns + limit_ns;
    pthread_mutex_lock(&survey->mutex);
    while (clock_mono_ns() < end_ns && !is_stopping(survey)) {
        size_t open = 0;
        for (size_t i = 0; i < survey->options->login_count; i++) {
            const struct survey_link *link = &survey->links[i];
            open += !link->is_up && !link->has_failed ? 1 : 0;
        }
        if (open == 0) {
            break;
        }
        wait_until(survey, end_ns);
    }
    pthread_mutex_unlock(&survey->mutex);
}

/* ---- questions ---- */

bool survey_send(struct survey_link *link, const char *subject, const char *body,
                 const struct survey_ask *ask)
{
    struct survey *survey = link->survey;
    char reply[sizeof(link->inbox) + 24];
    if (survey->ask_count == survey->ask_capacity) {
        return false;
    }
    struct survey_ask *kept = &survey->asks[survey->ask_count];
    *kept = *ask;
    kept->sent_mono_ns = clock_mono_ns();
    kept->sent_wall_ns = clock_wall_ns();
    (void)snprintf(reply, sizeof(reply), "%s.%zu", link->inbox, survey->ask_count);
    struct nats_outgoing message = {.subject = subject, .reply = reply, .body = body};
    bool is_queued = nats_conn_publish(link->conn, &message) == ST_OK;
    survey->ask_count += is_queued ? 1 : 0;
    return is_queued;
}

/* exact_match is known from 2.12 on; before, the filter means "contains" and replies are checked.
 */
static void print_body(char *out, size_t out_bytes, const char *cluster, const char *more)
{
    (void)snprintf(out, out_bytes, "{\"cluster\":\"%s\",\"exact_match\":true%s}", cluster, more);
}

/* Ping a region's servers through the next connection; false when all were tried. */
static bool ping_region(struct survey *survey, size_t index)
{
    char body[NATS_BODY_BYTES];
    struct survey_link *link = survey_next_way(survey, index);
    if (link == NULL) {
        return false;
    }
    print_body(body, sizeof(body), survey->options->regions[index].name, "");
    survey->asked[index].sent_mono_ns = clock_mono_ns();
    (void)survey_send(link, "$SYS.REQ.SERVER.PING", body,
                      &(struct survey_ask){.kind = SURVEY_PING, .region = index});
    return true;
}

/* Has every region been heard, or was it silent over every connection? */
static bool have_regions_answered(struct survey *survey, bool is_over[SURVEY_REGIONS])
{
    bool is_all = true;
    for (size_t i = 0; i < survey->options->region_count; i++) {
        if (!is_over[i]) {
            enum survey_heard heard = survey_hear(survey, i, clock_mono_ns());
            is_over[i] =
                heard == SURVEY_QUIET || (heard == SURVEY_SILENT && !ping_region(survey, i));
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
    pthread_mutex_lock(&survey->mutex);
    for (size_t i = 0; i < survey->options->region_count; i++) {
        is_over[i] = !ping_region(survey, i);
    }
    survey_query_logins(survey, false);
    while (!is_stopping(survey)) {
        int64_t now_ns = clock_mono_ns();
        bool is_told = survey_have_logins_answered(survey) || now_ns - begin_ns >= SURVEY_TURN_NS;
        if (have_regions_answered(survey, is_over) && is_told) {
            break;
        }
        if (!is_again && now_ns - begin_ns >= SURVEY_TURN_NS / 2) {
            is_again = true; /* 2.9 loses a first request of an account that was silent so far */
            survey_query_logins(survey, true);
        }
        survey_look_up_accounts(survey, is_again);
        wait_until(survey, now_ns + STEP_NS);
    }
    pthread_mutex_unlock(&survey->mutex);
}

/* Under the mutex: ask a region for its streams over link and wait for all of its servers. */
static void ask_streams(struct survey *survey, size_t index, struct survey_link *link)
{
    const struct ready_region *row = &survey->facts->regions[index];
    char body[NATS_BODY_BYTES];
    int64_t limit_ns = survey->options->answer_ns > 0 ? survey->options->answer_ns : ANSWER_NS;
    int64_t end_ns = clock_mono_ns() + limit_ns;
    print_body(body, sizeof(body), survey->options->regions[index].name,
               survey->assets[index] > MANY_ASSETS
                   ? ",\"accounts\":true,\"streams\":true,\"config\":true,\"consumer\":true,"
                     "\"limit\":20000,\"stream_leader_only\":true"
                   : ",\"accounts\":true,\"streams\":true,\"config\":true,\"consumer\":true,"
                     "\"limit\":20000");
    (void)survey_send(link, "$SYS.REQ.SERVER.PING.JSZ", body,
                      &(struct survey_ask){.kind = SURVEY_JSZ, .region = index});
    while (row->listed < row->servers && clock_mono_ns() < end_ns && !is_stopping(survey)) {
        wait_until(survey, end_ns);
    }
}

/* By the way that its first answer came; when that fell silent since, by the next one. */
static void stream_round(struct survey *survey, size_t index)
{
    const struct ready_region *row = &survey->facts->regions[index];
    pthread_mutex_lock(&survey->mutex);
    struct survey_link *link = row->servers > 0 ? survey->asked[index].way : NULL;
    while (link != NULL && row->listed == 0 && !is_stopping(survey)) {
        ask_streams(survey, index, link);
        link = survey_next_way(survey, index);
    }
    pthread_mutex_unlock(&survey->mutex);
}

/* ---- all of it ---- */

static bool add_regions(struct survey *survey)
{
    for (size_t i = 0; i < survey->options->region_count; i++) {
        struct ready_region *row = ready_add_region(survey->facts);
        if (row == NULL) {
            return false;
        }
        row->role = survey->options->regions[i].role;
        row->has_no_urls = survey->options->regions[i].has_no_urls;
        row->name = ready_text(survey->facts, survey->options->regions[i].name);
        if (row->name == NULL) {
            survey->facts->region_count--;
            return false;
        }
    }
    return true;
}

/* All within one limit: some may hang in a connect, and are left behind. */
static void close_links(struct survey *survey)
{
    int64_t until_ns = clock_mono_ns() + CLOSE_NS;
    for (size_t i = 0; i < survey->options->login_count; i++) {
        if (survey->links[i].conn != NULL) {
            nats_conn_stop(survey->links[i].conn);
        }
    }
    for (size_t i = 0; i < survey->options->login_count; i++) {
        int64_t left_ms = (until_ns - clock_mono_ns()) / NS_PER_MS;
        (void)nats_conn_close(survey->links[i].conn, left_ms < 0 ? 0 : (int)left_ms);
        survey->links[i].conn = NULL;
    }
}

static void run(struct survey *survey)
{
    for (size_t i = 0; i < survey->options->login_count; i++) {
        open_link(survey, i);
    }
    await_links(survey);
    ping_round(survey);
    for (size_t i = 0; i < survey->options->region_count; i++) {
        stream_round(survey, i);
    }
    pthread_mutex_lock(&survey->mutex);
    for (size_t i = 0; i < survey->options->region_count; i++) {
        const struct survey_link *way = survey->asked[i].way;
        survey->facts->regions[i].is_own_link_up = way != NULL && way->login->region == i;
    }
    pthread_mutex_unlock(&survey->mutex);
    close_links(survey);
    survey_settle_logins(survey);
}

enum fs_status survey_run(const struct survey_options *options, struct ready_facts *facts,
                          struct err *err)
{
    struct survey *survey = calloc(1, sizeof(*survey));
    pthread_condattr_t attributes;
    if (survey == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    survey->options = options;
    survey->facts = facts;
    survey->begin_ns = clock_mono_ns();
    pthread_mutex_init(&survey->mutex, NULL);
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(&survey->changed, &attributes);
    pthread_condattr_destroy(&attributes);
    survey->ask_capacity = SURVEY_REGION_ASKS + SURVEY_LOGIN_ASKS * options->login_count;
    survey->asks = calloc(survey->ask_capacity, sizeof(*survey->asks));
    survey->links = calloc(options->login_count + 1, sizeof(*survey->links));
    if (survey->asks == NULL || survey->links == NULL) {
        facts->has_failed = true;
    } else if (add_regions(survey)) {
        run(survey);
        facts->has_lost = survey->has_lost;
        ready_facts_settle(facts);
        facts->mono_ns = clock_mono_ns();
    }
    pthread_cond_destroy(&survey->changed);
    pthread_mutex_destroy(&survey->mutex);
    free(survey->asks);
    free(survey->links);
    free(survey);
    return facts->has_failed ? err_set(err, ST_NO_MEMORY, "no memory") : ST_OK;
}
