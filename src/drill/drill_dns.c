/*
 * drill_dns.c - the way of the clients: since when does DNS lead them to the standby?
 *
 * Why:   streams that take writes are of no use to clients who are still sent to the dead region.
 * How:   the lab's workload asks each DNS server several times a second, and `lab status` tells since when its answer
 *        is what it is. The flip itself is the last step of the failover.
 * See:   docs/DRILL.md; docs/LAB.md "DNS"
 */
#include <stdio.h>
#include <string.h>

#include "drill_work.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"

#define LEAD_NS (60 * NS_PER_S)
#define BETWEEN_NS (200 * NS_PER_MS)

/* Moments after the kill at which they began to lead elsewhere; -1: not yet. */
struct leads {
    int count, moved;
    int64_t primary_ns, zone_ns, resolver_ns; /* zone: the last of the zone's servers */
};

static void take_leads(const struct drill *drill, const cJSON *status, struct leads *out)
{
    const cJSON *worker = drill_member(drill_member(status, "workload"), "worker");
    const cJSON *row = NULL;
    *out = (struct leads){.primary_ns = -1, .zone_ns = -1, .resolver_ns = -1};
    cJSON_ArrayForEach(row, drill_member(worker, "leads"))
    {
        const char *server = drill_text(row, "server");
        int64_t since_ns = drill_number(row, "since_ms") * NS_PER_MS - drill->report->at_ns;
        out->count++;
        if (since_ns <= 0) {
            continue;
        }
        out->moved++;
        if (strcmp(server, "resolver") == 0) {
            out->resolver_ns = since_ns;
        } else {
            out->zone_ns = since_ns > out->zone_ns ? since_ns : out->zone_ns;
        }
        if (strcmp(server, "ns1") == 0) {
            out->primary_ns = since_ns;
        }
    }
}

enum fs_status drill_dns(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    int64_t until_ns = clock_mono_ns() + LEAD_NS;
    int64_t gap_ns = -1, since_ns = -1;
    enum fs_status status = ST_OK;
    struct leads leads = {.count = 0};
    do {
        cJSON *json = NULL;
        drill_pause(&drill->hands, leads.count > 0 ? BETWEEN_NS : 0);
        status = drill_lab(drill, "status", &json, err);
        take_leads(drill, json, &leads);
        cJSON_Delete(json);
        if (status == ST_OK && leads.moved < leads.count && clock_mono_ns() > until_ns) {
            status = err_set(err, ST_TIMEOUT, "%d of %d DNS servers still lead to %s",
                             leads.count - leads.moved, leads.count, drill->report->from);
        }
    } while (status == ST_OK && leads.moved < leads.count);
    if (status != ST_OK || leads.count == 0) {
        (void)snprintf(phase->text, sizeof(phase->text),
                       "the lab has no DNS: its clients know every server");
        return status;
    }
    drill_worst(drill, "failover", &gap_ns, &since_ns);
    phase->figures[0] = (struct drill_figure){.name = "provider", .was_ns = leads.primary_ns};
    phase->figures[1] = (struct drill_figure){.name = "AUTH n/n", .was_ns = leads.zone_ns};
    phase->figures[2] = (struct drill_figure){.name = "resolver", .was_ns = leads.resolver_ns};
    phase->figures[3] = (struct drill_figure){.name = "clients", .was_ns = since_ns};
    (void)snprintf(phase->text, sizeof(phase->text),
                   "DNS leads clients to %s, and each of them writes there", drill->report->to);
    return ST_OK;
}
