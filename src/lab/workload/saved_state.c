/*
 * saved_state.c - wait until the lab's observer has saved what a failover needs.
 *
 * Why:   the observer's first writes are partial. If the primary dies before it has seen the
 *        origins' configs, every plan waits up to four minutes for the meta leader to list them.
 * See:   saved_state.h; tests/integration/lab/test_lab.py
 */
#include "saved_state.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_decode.h"
#include "lab/env/accounts.h"
#include "worker_link.h"

#define REQUEST_MS 2000
#define PAUSE_MS 100
#define GET_KEY JS_KV_GET("FARSHORE_STATE")

/* The first account has an origin of every name that the others use. */
static bool is_of_origin(struct json_span record)
{
    for (size_t i = 0; i < lab_accounts[0].origin_count; i++) {
        if (json_is_text(record, "stream", lab_accounts[0].origins[i].stream)) {
            return true;
        }
    }
    return false;
}

static size_t count_in_part(const char *text, size_t length)
{
    size_t count = 0;
    for (size_t at = 0; at < length;) {
        const char *end = memchr(text + at, '\n', length - at);
        size_t line_length = end != NULL ? (size_t)(end - (text + at)) : length - at;
        struct json_span record = json_span(text + at, line_length);
        count += is_of_origin(record) && json_type(record, "raw") == JSON_STRING ? 1 : 0;
        at += line_length + 1;
    }
    return count;
}

/* The configs in all parts of a key. The reply for a part that does not exist is empty. */
static size_t count_configs(natsConnection *nc, const char *key)
{
    size_t count = 0;
    bool has_part = true;
    for (int part = 1; has_part; part++) {
        char subject[128];
        natsMsg *reply = NULL;
        if (part == 1) {
            (void)snprintf(subject, sizeof(subject), GET_KEY "%s", key);
        } else {
            (void)snprintf(subject, sizeof(subject), GET_KEY "%s.%d", key, part);
        }
        has_part = natsConnection_Request(&reply, nc, subject, NULL, 0, REQUEST_MS) == NATS_OK &&
                   natsMsg_GetDataLength(reply) > 0;
        if (has_part) {
            count += count_in_part(natsMsg_GetData(reply), (size_t)natsMsg_GetDataLength(reply));
        }
        natsMsg_Destroy(reply);
    }
    return count;
}

static bool is_saved(natsConnection *nc, const struct lab_layout *layout)
{
    size_t origins = 0;
    size_t durables = 0;
    for (int i = 0; i < layout_account_count(layout); i++) {
        origins += lab_accounts[i].origin_count;
        durables += lab_accounts[i].durable_count;
    }
    return count_configs(nc, "streams") >= origins && count_configs(nc, "consumers") >= durables;
}

enum fs_status lab_wait_saved_state(const struct lab_layout *layout, struct err *err)
{
    int64_t until_ms = clock_mono_ms() + SAVED_STATE_WAIT_MS;
    char urls[LOGIN_URLS_BYTES];
    struct lab_login login;
    natsConnection *nc = NULL;

    login_urls(layout, 1, 1, LAB_PORT_CLIENT, urls);
    login_of_user(layout, lab_accounts[0].app_user, &login);
    natsStatus status = worker_link_connect(&nc, "farshore-lab-up", urls, &login, NULL, NULL);
    if (status != NATS_OK) {
        return err_set(err, ST_IO, "the observer's state was not checked: %s: %s", urls,
                       natsStatus_GetText(status));
    }
    bool is_done = is_saved(nc, layout);
    while (!is_done && clock_mono_ms() < until_ms) {
        nats_Sleep(PAUSE_MS);
        is_done = is_saved(nc, layout);
    }
    natsConnection_Destroy(nc);
    return is_done ? ST_OK
                   : err_set(err, ST_TIMEOUT,
                             "the observer has not saved the origins' configs within %d s",
                             SAVED_STATE_WAIT_MS / 1000);
}
