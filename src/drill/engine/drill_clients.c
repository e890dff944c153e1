/*
 * drill_clients.c - how long each kind of client was interrupted, in a lab that keeps names.
 *
 * Why:   a stream that keeps its name acknowledges under that name before and after a move, and a
 *        failover has worked only when consumers, work queues and buckets work too.
 * How:   `lab status` has each client's last success and its longest pauses. A client works again
 *        once it has had a success after the run; its longest pause during the phase is its outage.
 * See:   docs/tasks/drills.md "region-loss"; tests/unit/drill/engine/test_drill_clients.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/drill/drill.h"

#define CLIENTS_NS (90 * NS_PER_S)
#define BETWEEN_NS (200 * NS_PER_MS)

struct pause {
    int64_t end_ms, length_ms; /* both 0: none */
};

/* The longest pause of a client that ended after since_ms. */
static struct pause find_pause(struct json_span client, int64_t since_ms)
{
    for (struct json_list pauses = json_list(client, "pauses"); json_list_next(&pauses);) {
        struct json_list pair = json_list(pauses.item, "");
        struct pause pause = {.end_ms = 0};
        if (json_list_next(&pair) && json_get_i64(pair.item, "", &pause.end_ms) &&
            json_list_next(&pair) && json_get_i64(pair.item, "", &pause.length_ms) &&
            pause.end_ms > since_ms) {
            return pause;
        }
    }
    return (struct pause){.end_ms = 0};
}

/* The workers report their subjects in the order of their publishers. */
static void add_gap(struct drill_report *report, const char *phase, struct json_span client,
                    struct json_span taker, struct pause pause)
{
    if (pause.end_ms == 0 || report->gap_count == DRILL_GAPS) {
        return;
    }
    struct drill_gap *gap = &report->gaps[report->gap_count++];
    bool was_replaced = (int64_t)json_u64(taker, "since_ms") > pause.end_ms;
    *gap = (struct drill_gap){.phase = phase, .since_ns = pause.end_ms * NS_PER_MS - report->at_ns};
    gap->until_ns = gap->since_ns - pause.length_ms * NS_PER_MS;
    (void)json_get_text(taker, "subject", gap->subject, sizeof(gap->subject));
    (void)json_get_text(client, "name", gap->before, sizeof(gap->before));
    (void)json_get_text(taker, was_replaced ? "before" : "stream", gap->after, sizeof(gap->after));
}

static void add_client(struct drill_outage *outage, struct json_span client, struct pause pause,
                       int64_t killed_ns, int64_t done_ms)
{
    int64_t since_ns = pause.end_ms * NS_PER_MS - killed_ns;
    outage->clients++;
    if ((int64_t)json_u64(client, "last_ok_ms") <= done_ms) {
        outage->down++;
        return;
    }
    if (pause.end_ms > 0 && since_ns > outage->since_ns) {
        outage->since_ns = since_ns;
    }
    if (pause.length_ms * NS_PER_MS > outage->pause_ns) {
        outage->pause_ns = pause.length_ms * NS_PER_MS;
    }
}

void drill_record_clients(struct drill_report *report, const char *phase, struct json_span status,
                          int64_t since_ms, int64_t done_ms)
{
    if (report->outage_count + DRILL_CLIENT_KINDS > DRILL_OUTAGES) {
        return;
    }
    struct drill_outage *outages = &report->outages[report->outage_count];
    report->outage_count += DRILL_CLIENT_KINDS;
    for (size_t i = 0; i < DRILL_CLIENT_KINDS; i++) {
        outages[i] =
            (struct drill_outage){.phase = phase, .kind = &drill_client_kinds[i], .since_ns = -1};
    }
    for (struct json_list accounts = json_list(status, "accounts"); json_list_object(&accounts);) {
        struct json_span worker = json_get(accounts.item, "workload.worker");
        struct json_list takers = json_list(worker, "taken");
        for (struct json_list clients = json_list(worker, "clients"); json_list_object(&clients);) {
            struct pause pause = find_pause(clients.item, since_ms);
            for (size_t i = 0; i < DRILL_CLIENT_KINDS; i++) {
                if (json_is_text(clients.item, "kind", outages[i].kind->key)) {
                    add_client(&outages[i], clients.item, pause, report->at_ns, done_ms);
                }
            }
            if (json_is_text(clients.item, "kind", "publisher") && json_list_object(&takers)) {
                add_gap(report, phase, clients.item, takers.item, pause);
            }
        }
    }
}

/* False, with its name, if a client has had no success after done_ms. */
static bool are_all_working(struct json_span status, int64_t done_ms, struct err *err)
{
    for (struct json_list accounts = json_list(status, "accounts"); json_list_object(&accounts);) {
        char account[DRILL_NAME_BYTES] = "", kind[DRILL_NAME_BYTES] = "",
             name[DRILL_NAME_BYTES] = "";
        struct json_list clients = json_list(accounts.item, "workload.worker.clients");
        (void)json_get_text(accounts.item, "account", account, sizeof(account));
        if (!json_has(accounts.item, "workload.worker.clients")) {
            (void)err_set(err, ST_TIMEOUT, "the workload of %s reports no clients", account);
            return false;
        }
        while (json_list_object(&clients)) {
            if ((int64_t)json_u64(clients.item, "last_ok_ms") <= done_ms) {
                (void)json_get_text(clients.item, "kind", kind, sizeof(kind));
                (void)json_get_text(clients.item, "name", name, sizeof(name));
                (void)err_set(err, ST_TIMEOUT, "the %s client of %s/%s does not work after %d s",
                              kind, account, name, (int)(CLIENTS_NS / NS_PER_S));
                return false;
            }
        }
    }
    return true;
}

enum fs_status drill_await_clients(struct drill *drill, const struct drill_phase *phase,
                                   int64_t since_ms, struct err *err)
{
    int64_t done_ms = clock_wall_ns() / NS_PER_MS;
    int64_t until_ns = clock_mono_ns() + CLIENTS_NS;
    struct json_span json;
    TRY(drill_lab(drill, "status", &json, err));
    while (!are_all_working(json, done_ms, NULL) && clock_mono_ns() < until_ns) {
        drill_pause(&drill->runner, BETWEEN_NS);
        TRY(drill_lab(drill, "status", &json, err));
    }
    if (phase != NULL) {
        drill_record_clients(drill->report, phase->name, json, since_ms, done_ms);
    }
    return are_all_working(json, done_ms, err) ? ST_OK : ST_TIMEOUT;
}
