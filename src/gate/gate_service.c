/*
 * gate_service.c - a watcher's connection, on which it serves its status and its folders.
 *
 * Rules: a login is fetched on a thread of its own, because a secret's command may take seconds.
 *        A reply never goes to a subject of the servers: a requester could otherwise have the
 *        watcher publish where the requester itself may not.
 * See:   gate_service.h
 */
#include "gate_service.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/config/config.h"
#include "farshore/connect/login.h"
#include "farshore/core/formats/watcher_fetch.h"
#include "farshore/net/nats_lib.h"
#include "gate_folders.h"
#include "gate_linker.h"

#define CLOSE_MS 100
#define MAX_MSGS 256
#define MAX_BYTES (512 * 1024)
#define LOGIN_RETRY_NS (10 * NS_PER_S)

struct gate_service {
    struct gate_service_options options;
    const struct config_region *region;
    struct gate_folders *folders;
    char list_subject[WATCHER_SUBJECT_BYTES], fetch_subject[WATCHER_SUBJECT_BYTES];
    char delete_subject[WATCHER_SUBJECT_BYTES];
    atomic_size_t max_payload;
    int cancel_fd;
    struct login_renewal renewal;
    pthread_t login_thread;
    bool has_login_thread;
    int64_t login_due_ns; /* monotonic */
    char shown[ERR_TEXT_BYTES];

    pthread_mutex_t mutex; /* guards the rest */
    struct nats_conn *conn;
    struct watcher_report report;
    int64_t report_ns; /* monotonic; 0 before the first */
    char problem[ERR_TEXT_BYTES];
    char denial[ERR_TEXT_BYTES]; /* on the present connection */
};

static void set_text(struct gate_service *service, char out[ERR_TEXT_BYTES], const char *text)
{
    LOCK_SCOPE(&service->mutex);
    (void)text_clean(out, ERR_TEXT_BYTES, text, strlen(text));
}

/* ---- on the threads of nats.c ---- */

static void on_state(void *context, const struct nats_conn_report *report)
{
    struct gate_service *service = context;
    set_text(service, service->problem, report->reason != NULL ? report->reason : "");
    if (report->state == CONN_UP) {
        atomic_store(&service->max_payload, (size_t)report->max_payload);
    } else {
        set_text(service, service->denial, "");
    }
}

static void on_trouble(void *context, enum nats_fault kind, const char *text, int64_t)
{
    struct gate_service *service = context;
    char denial[ERR_TEXT_BYTES];
    if (kind == NATS_FAULT_PERMISSION) {
        (void)snprintf(denial, sizeof(denial),
                       "%.300s; use the gate's user of \"farshore setup users\" as the view login",
                       text);
        set_text(service, service->denial, denial);
    }
}

static void send_reply(void *context, const char *subject, const struct strbuf *body)
{
    struct gate_service *service = context;
    const struct nats_outgoing reply = {
        .subject = subject, .body = body->text, .body_bytes = body->length};
    LOCK_SCOPE(&service->mutex);
    if (service->conn != NULL) {
        (void)nats_conn_publish(service->conn, &reply);
    }
}

static void reply_status(struct gate_service *service, const char *subject)
{
    TEXT_BUF(body);
    pthread_mutex_lock(&service->mutex);
    struct watcher_report report = service->report;
    int64_t report_ns = service->report_ns;
    pthread_mutex_unlock(&service->mutex);
    if (report_ns != 0) {
        gate_note_stall(&report, report_ns, "looks for a failover");
        gate_folders_read_disk(service->folders, &report.disk);
        watcher_report_put(&report, &body);
    }
    if (body.length > 0 && !body.has_failed) {
        send_reply(service, subject, &body);
    }
}

static void on_message(void *context, size_t, const struct nats_message *message)
{
    struct gate_service *service = context;
    const struct gate_request request = {.body = json_span(message->data, message->length),
                                         .reply = message->reply,
                                         .max_payload = atomic_load(&service->max_payload)};
    if (message->reply == NULL || message->reply[0] == '$' ||
        strlen(message->reply) >= NATS_SUBJECT_BYTES) {
        return;
    }
    if (strcmp(message->subject, WATCHER_STATUS_SUBJECT) == 0) {
        reply_status(service, message->reply);
    } else if (strcmp(message->subject, WATCHER_FOLDERS_SUBJECT) == 0 ||
               strcmp(message->subject, service->list_subject) == 0) {
        gate_folders_list(service->folders, &request);
    } else if (strcmp(message->subject, service->fetch_subject) == 0) {
        gate_folders_fetch(service->folders, &request);
    } else if (strcmp(message->subject, service->delete_subject) == 0) {
        gate_folders_delete(service->folders, &request);
    }
}

/* ---- the login ---- */

static void *open_connection(void *context)
{
    struct gate_service *service = context;
    /* No wildcards, so that a request for a watcher that is not running has no responders. */
    const struct nats_subscription requests[] = {{WATCHER_STATUS_SUBJECT, MAX_MSGS, MAX_BYTES},
                                                 {WATCHER_FOLDERS_SUBJECT, MAX_MSGS, MAX_BYTES},
                                                 {service->list_subject, MAX_MSGS, MAX_BYTES},
                                                 {service->fetch_subject, MAX_MSGS, MAX_BYTES},
                                                 {service->delete_subject, MAX_MSGS, MAX_BYTES}};
    const char *path = service->options.config->path;
    struct login login = {.region = service->region, .cancel_fd = service->cancel_fd};
    struct nats_conn_options options = {
        .name = "farshore watcher",
        .source = login_renewal_begin(&service->renewal, service->region, path, service->cancel_fd),
        .subscriptions = requests,
        .subscription_count = ARRAY_COUNT(requests),
        .handler = {.context = service,
                    .on_state = on_state,
                    .on_message = on_message,
                    .on_trouble = on_trouble}};
    login_resolve(&login, path);
    if (login.status == ST_OK) {
        options.login = login.login;
        options.urls = login.urls;
        options.url_count = login.url_count;
        pthread_mutex_lock(&service->mutex);
        login.status = nats_conn_open(&service->conn, &options, &login.err);
        pthread_mutex_unlock(&service->mutex);
    }
    if (login.status != ST_OK) {
        set_text(service, service->problem, login.err.text);
    }
    login_forget(&login);
    return NULL;
}

static void tend_login(struct gate_service *service)
{
    struct err err = {0};
    if (service->has_login_thread && thread_join_until(service->login_thread, clock_mono_ns())) {
        service->has_login_thread = false;
    }
    if (service->has_login_thread || service->conn != NULL || service->region == NULL ||
        clock_mono_ns() < service->login_due_ns) {
        return;
    }
    service->login_due_ns = clock_mono_ns() + LOGIN_RETRY_NS;
    service->has_login_thread =
        nats_lib_open(&err) == ST_OK &&
        thread_start(&service->login_thread, open_connection, service, &err) == ST_OK;
    if (!service->has_login_thread) {
        set_text(service, service->problem, err.text);
    }
}

/* ---- on the main thread ---- */

struct gate_service *gate_service_open(const struct gate_service_options *options)
{
    const struct config_region *regions = options->config->regions.rows;
    struct gate_service *service = calloc(1, sizeof(*service));
    if (service == NULL) {
        return NULL;
    }
    service->folders = gate_folders_open(
        &(struct gate_folders_options){.server = options->server,
                                       .store = options->store,
                                       .key = options->key,
                                       .lock_account = options->config->gate.lock_account,
                                       .out = options->out,
                                       .send = send_reply,
                                       .context = service});
    if (service->folders == NULL) {
        free(service);
        return NULL;
    }
    (void)watcher_subject(WATCHER_FOLDERS_SUBJECT, options->server, service->list_subject);
    (void)watcher_subject(WATCHER_FETCH_SUBJECT, options->server, service->fetch_subject);
    (void)watcher_subject(WATCHER_DELETE_SUBJECT, options->server, service->delete_subject);
    service->options = *options;
    service->cancel_fd = system_event_open();
    pthread_mutex_init(&service->mutex, NULL);
    for (size_t i = 0; i < options->config->regions.count; i++) {
        if (strcmp(regions[i].name, options->region) == 0 && config_region_has_urls(&regions[i])) {
            service->region = &regions[i];
        }
    }
    if (service->region == NULL) {
        set_text(service, service->problem,
                 "the configuration has no URL for the watcher's region");
    }
    tend_login(service);
    return service;
}

void gate_service_tend(struct gate_service *service, const struct watcher_report *report)
{
    pthread_mutex_lock(&service->mutex);
    service->report = *report;
    service->report_ns = clock_mono_ns();
    pthread_mutex_unlock(&service->mutex);
    gate_folders_tend(service->folders);
    tend_login(service);
}

const char *gate_service_problem(struct gate_service *service)
{
    pthread_mutex_lock(&service->mutex);
    text_copy(service->shown, sizeof(service->shown),
              service->problem[0] != '\0' ? service->problem : service->denial);
    pthread_mutex_unlock(&service->mutex);
    return service->shown;
}

void gate_service_close(struct gate_service *service)
{
    if (service == NULL) {
        return;
    }
    system_event_raise(service->cancel_fd);
    if (service->has_login_thread) {
        pthread_join(service->login_thread, NULL);
    }
    pthread_mutex_lock(&service->mutex);
    struct nats_conn *conn = service->conn;
    service->conn = NULL;
    pthread_mutex_unlock(&service->mutex);
    (void)nats_conn_close(conn, CLOSE_MS);
    gate_folders_close(service->folders);
    file_close(service->cancel_fd);
    pthread_mutex_destroy(&service->mutex);
    free(service);
}
