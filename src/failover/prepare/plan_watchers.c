/*
 * plan_watchers.c - ask the watchers which set-aside folders they have.
 *
 * How:   a watcher reports its status at once, which shows whom to wait for. Its listing may take
 *        minutes, and comes in pages. Until a page is ready, the watcher replies with its progress.
 *        Without watchers, the first request has no responders.
 * See:   plan_query.h; docs/develop/stored-formats.md "The watchers' subjects"
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/watcher_fetch.h"
#include "farshore/core/plan/plan_permissions.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"
#include "farshore/failover/plan_query.h"

#define STATUS_WAIT_NS (2 * NS_PER_S)
#define PAGE_WAIT_NS (30 * NS_PER_S)
#define WAIT_COUNTING WAIT_UP_TO(30000, 250) /* without progress */
#define REPORT_PAUSES 20                     /* between two reports of that progress */

struct watcher_query {
    struct api *api;
    const struct plan *plan;
    struct plan_live_facts *received;
    struct api_reply statuses, pages;
    struct strbuf notes;
};

/* The next of the replies that were gathered. False after the last. */
static bool next_reply(const struct api_reply *replies, size_t *at, struct json_span *out)
{
    if (*at >= replies->body.length) {
        return false;
    }
    const char *line = replies->body.text + *at;
    const char *end = memchr(line, '\n', replies->body.length - *at);
    *out = json_span(line, end != NULL ? (size_t)(end - line) : replies->body.length - *at);
    *at += out->length + 1;
    return true;
}

static bool next_watcher(const struct watcher_query *query, size_t *at, struct watcher_report *out)
{
    for (struct json_span reply; next_reply(&query->statuses, at, &reply);) {
        if (watcher_report_parse(reply, out)) {
            return true;
        }
    }
    return false;
}

static struct json_span find_page(const struct watcher_query *query, const char *server)
{
    struct json_span page;
    for (size_t at = 0; next_reply(&query->pages, &at, &page);) {
        if (json_is_text(page, "server", server)) {
            return page;
        }
    }
    return (struct json_span){0};
}

static bool has_all_statuses(void *context)
{
    const struct watcher_query *query = context;
    struct watcher_report report;
    int64_t count = 0;
    for (size_t at = 0; next_watcher(query, &at, &report);) {
        count += text_equal(report.region, query->plan->from) ||
                 text_equal(report.region, query->plan->to);
    }
    return query->statuses.status == NATS_STATUS_NO_RESPONDERS ||
           (count > 0 && count >= query->plan->responding_servers);
}

static bool has_all_pages(void *context)
{
    const struct watcher_query *query = context;
    struct watcher_report report;
    for (size_t at = 0; next_watcher(query, &at, &report);) {
        if (find_page(query, report.server).length == 0) {
            return query->pages.status == NATS_STATUS_NO_RESPONDERS;
        }
    }
    return true;
}

static void add_note(struct watcher_query *query, const char *server, const char *what,
                     const char *why)
{
    STRBUF_PUT(&query->notes, "the watcher of ", server, " cannot ", what, ": ", why, "\n");
}

/* Only a watcher that reports a folder's size can delete it. */
static void add_deletable(struct plan_live_facts *received, const char *server,
                          struct json_span listed, size_t import)
{
    struct plan_folder row = {.bytes = wide_signed(json_u64(listed, "bytes")), .import = import};
    if (!json_has(listed, "bytes") || !watcher_folder_parse(listed, &row.name) ||
        (row.server = ready_text(&received->texts, server)) == NULL) {
        return;
    }
    struct plan_folder *rows =
        reallocarray(received->deletable, received->deletable_count + 1, sizeof(*rows));
    if (rows != NULL) {
        rows[received->deletable_count++] = row;
        received->deletable = rows;
    }
}

static void take_page(struct watcher_query *query, const char *server, struct json_span page)
{
    char problem[WATCHER_PROBLEM_BYTES], stream[WATCHER_NAME_BYTES], what[2 * WATCHER_NAME_BYTES];
    for (struct json_list list = json_list(page, "folders"); json_list_object(&list);) {
        struct err err = {0};
        bool has_problem = json_get_text(list.item, "problem", problem, sizeof(problem));
        struct tail_imports *imports = &query->received->watched;
        bool has_head = json_has(list.item, "head");
        bool is_added =
            has_head && tail_imports_add_listed(imports, server, list.item, &err) == ST_OK;
        add_deletable(query->received, server, list.item, is_added ? imports->count : 0);
        if (has_head != is_added || has_problem) {
            (void)json_get_text(list.item, "stream", stream, sizeof(stream));
            (void)snprintf(what, sizeof(what), "read all of a folder of %s", stream);
            add_note(query, server, what, has_problem ? problem : err.text);
        }
    }
    if (json_get_text(page, "problem", problem, sizeof(problem))) {
        add_note(query, server, "list all its folders", problem);
    } else if (!json_has(page, "folders")) {
        add_note(query, server, "list all its folders", "it did not respond");
    }
}

static struct json_span request_page(struct watcher_query *query, const char *server, uint64_t skip,
                                     struct api_reply *reply)
{
    char subject[WATCHER_SUBJECT_BYTES];
    const struct api_request request = {
        .region = query->plan->to,
        .is_system = true,
        .subject = watcher_subject(WATCHER_FOLDERS_SUBJECT, server, subject),
        .body = JSON_BODY(JSON_BOOL("all", true), JSON_UINT("skip", skip)),
        .wait_ns = PAGE_WAIT_NS};
    (void)api_read(query->api, &request, reply, NULL);
    return json_span_buf(&reply->body);
}

static void report_count(const struct plan_listener *listener, const char *server, uint64_t records)
{
    char name[WATCHER_NAME_BYTES], number[NUMBER_TEXT_BYTES], text[ERR_TEXT_BYTES];
    (void)text_clean(name, sizeof(name), server, strlen(server));
    number_print_grouped(number, wide_signed(records));
    (void)snprintf(text, sizeof(text),
                   "the watcher of %.100s is counting its set-aside messages: %s records read",
                   name, number);
    if (listener->on_wait != NULL) {
        listener->on_wait(listener->context, text);
    }
}

/* Request the page again while the watcher is busy, for as long as its count makes progress. */
static struct json_span await_page(struct watcher_query *query, const char *server, uint64_t skip,
                                   struct json_span page, struct api_reply *reply)
{
    const struct plan_listener *listener = &query->received->listener;
    struct wait wait = wait_begin_stoppable(WAIT_COUNTING, listener->is_stopping);
    uint64_t counted = 0;
    for (unsigned pauses = 0; json_has(page, "retry"); pauses++) {
        if (json_u64(page, "counted") != counted) {
            counted = json_u64(page, "counted");
            wait_restart(&wait);
        }
        if (counted > 0 && pauses % REPORT_PAUSES == 0) {
            report_count(listener, server, counted);
        }
        if (!wait_retry(&wait)) {
            break;
        }
        page = request_page(query, server, skip, reply);
    }
    return page;
}

static void take_listing(struct watcher_query *query, const char *server)
{
    API_REPLY(reply);
    struct json_span page = await_page(query, server, 0, find_page(query, server), &reply);
    take_page(query, server, page);
    for (uint64_t skip = 0; json_u64(page, "next") > skip;) {
        skip = json_u64(page, "next");
        page = await_page(query, server, skip, request_page(query, server, skip, &reply), &reply);
        take_page(query, server, page);
    }
}

/* By name, so that the plan's hash does not depend on the order of the replies. */
static void take_listings(struct watcher_query *query)
{
    char last[WATCHER_NAME_BYTES] = "", next[WATCHER_NAME_BYTES];
    do {
        struct watcher_report report;
        next[0] = '\0';
        for (size_t at = 0; next_watcher(query, &at, &report);) {
            if (strcmp(report.server, last) > 0 &&
                (next[0] == '\0' || strcmp(report.server, next) < 0)) {
                text_copy(next, sizeof(next), report.server);
            }
        }
        if (next[0] != '\0') {
            take_listing(query, next);
        }
        text_copy(last, sizeof(last), next);
    } while (last[0] != '\0');
}

static void list_folders(struct watcher_query *query)
{
    struct api_request request = {.region = query->plan->to,
                                  .is_system = true,
                                  .subject = WATCHER_STATUS_SUBJECT,
                                  .wait_ns = STATUS_WAIT_NS,
                                  .is_gathered = true,
                                  .expects_silence = true,
                                  .is_seen = has_all_statuses,
                                  .context = query};
    bool is_allowed = !plan_is_denied_to_system(&query->received->logins, WATCHER_FOLDERS_SUBJECT);
    if (is_allowed) {
        (void)api_read(query->api, &request, &query->statuses, NULL);
    }
    if (!has_all_pages(query)) {
        request.subject = WATCHER_FOLDERS_SUBJECT;
        request.body = "{\"all\":true}";
        request.wait_ns = PAGE_WAIT_NS;
        request.is_seen = has_all_pages;
        (void)api_read(query->api, &request, &query->pages, NULL);
    }
    if (!is_allowed || query->statuses.is_denied || query->pages.is_denied) {
        strbuf_put(&query->notes, "operator.sys may not ask the watchers for their folders; "
                                  "`farshore setup users` prints the permissions\n");
    } else {
        take_listings(query);
    }
}

void plan_fetch_watched(struct api *api, const struct plan *plan, struct plan_live_facts *received)
{
    struct watcher_query query = {.api = api, .plan = plan, .received = received};
    bool is_wanted = false;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        is_wanted = is_wanted || plan->streams[i].is_relocated;
    }
    is_wanted = is_wanted && (plan->verb == VERB_RECONCILE || verb_has(plan->verb, VERB_DEMOTES));
    if (!is_wanted && !(verb_has(plan->verb, VERB_ONLY_CLEARS) && plan->to != NULL)) {
        return;
    }
    strbuf_init(&query.notes, alloc_heap());
    list_folders(&query);
    received->watcher_notes =
        query.notes.length > 0 ? ready_text(&received->texts, query.notes.text) : NULL;
    strbuf_destroy(&query.notes);
    api_reply_end(&query.pages);
    api_reply_end(&query.statuses);
}
