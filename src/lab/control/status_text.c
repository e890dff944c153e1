/*
 * status_text.c - `lab status` as text, printed from the JSON so that the two always agree.
 */
#include "status_text.h"

#include <inttypes.h>
#include <stdio.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/json_decode.h"
#include "lab/env/layout.h"

struct text {
    char text[LAB_PATH_BYTES];
};

/* Returned by value, so that text_of(…).text can be an argument of printf(). */
static struct text text_of(struct json_span object, const char *path)
{
    struct text out = {"?"};

    (void)json_get_text(object, path, out.text, sizeof(out.text));
    return out;
}

static void print_servers(struct json_span status)
{
    (void)printf("%-8s %-6s %-8s %8s %7s %8s\n", "NODE", "REGION", "STATE", "PID", "CLIENT",
                 "MONITOR");
    for (struct json_list nodes = json_list(status, "nodes"); json_list_object(&nodes);) {
        struct json_span node = nodes.item;
        bool is_waiting = json_is_true(node, "in_gate") && json_is_text(node, "state", "running");
        (void)printf("%-8s %-6s %-8s %8" PRIu64 " %7" PRIu64 " %8" PRIu64 "\n",
                     text_of(node, "name").text, text_of(node, "region").text,
                     is_waiting ? "in gate" : text_of(node, "state").text, json_u64(node, "pid"),
                     json_u64(node, "client_port"), json_u64(node, "monitor_port"));
    }
}

static void print_links(struct json_span status)
{
    (void)printf("\n%-10s %-8s %8s %14s %6s\n", "LINK", "STATE", "DELAY", "BYTES/S", "CONNS");
    for (struct json_list links = json_list(status, "ways"); json_list_object(&links);) {
        struct json_span link = links.item;
        char name[64];
        (void)snprintf(name, sizeof(name), "%.31s-%.31s", text_of(link, "a").text,
                       text_of(link, "b").text);
        (void)printf("%-10s %-8s %6" PRIu64 "ms ", name, text_of(link, "state").text,
                     json_u64(link, "delay_ms"));
        if (json_u64(link, "bytes_per_s") > 0) {
            (void)printf("%14" PRIu64, json_u64(link, "bytes_per_s"));
        } else {
            (void)printf("%14s", "unlimited");
        }
        (void)printf(" %6" PRIu64 "\n", json_u64(link, "connections"));
    }
}

static void print_dns(struct json_span status, int64_t count)
{
    if (count > 0) {
        (void)printf("\n%-8s %-8s %-8s %8s %7s\n", "DNS", "KIND", "STATE", "PID", "PORT");
    }
    for (struct json_list servers = json_list(status, "dns"); json_list_object(&servers);) {
        struct json_span server = servers.item;
        (void)printf("%-8s %-8s %-8s %8" PRIu64 " %7" PRIu64 "\n", text_of(server, "server").text,
                     text_of(server, "kind").text, text_of(server, "state").text,
                     json_u64(server, "pid"), json_u64(server, "port"));
    }
}

static void print_kubernetes(struct json_span status)
{
    for (struct json_list sites = json_list(status, "kubernetes"); json_list_object(&sites);) {
        (void)printf("\nKubernetes of %s: API server on port %" PRIu64 ", kubeconfig %s\n",
                     text_of(sites.item, "region").text, json_u64(sites.item, "api_port"),
                     text_of(sites.item, "kubeconfig").text);
        for (struct json_list all = json_list(sites.item, "processes"); json_list_object(&all);) {
            (void)printf("%-15s %-8s %8" PRIu64 "\n", text_of(all.item, "name").text,
                         text_of(all.item, "state").text, json_u64(all.item, "pid"));
        }
    }
}

static void print_workloads(struct json_span status, bool has_several)
{
    (void)printf("\n");
    for (struct json_list accounts = json_list(status, "accounts"); json_list_object(&accounts);) {
        struct json_span workload = json_get(accounts.item, "workload");
        (void)printf("workload ");
        if (has_several) {
            (void)printf("%s ", text_of(accounts.item, "account").text);
        }
        (void)printf("%s: %" PRIu64 " per second; published %" PRIu64 ", acked %" PRIu64
                     ", consumed %" PRIu64 ", errors %" PRIu64 "\n",
                     text_of(workload, "state").text, json_u64(workload, "rate"),
                     json_u64(workload, "published"), json_u64(workload, "acked"),
                     json_u64(workload, "consumed"), json_u64(workload, "errors"));
    }
}

static void print_clients(struct json_span status)
{
    int64_t now_ms = clock_wall_ns() / NS_PER_MS;

    (void)printf("\n%-7s %-12s %-16s %s\n", "ACCOUNT", "CLIENT", "NAME", "LAST WORKED");
    for (struct json_list accounts = json_list(status, "accounts"); json_list_object(&accounts);) {
        for (struct json_list clients = json_list(accounts.item, "workload.worker.clients");
             json_list_object(&clients);) {
            char age[DURATION_TEXT_BYTES];
            int64_t ok_ms = (int64_t)json_u64(clients.item, "last_ok_ms");
            (void)duration_print_lag(age, ok_ms > 0 ? (now_ms - ok_ms) * NS_PER_MS : 0);
            (void)printf("%-7s %-12s %-16s %s%s\n", text_of(accounts.item, "account").text,
                         text_of(clients.item, "kind").text, text_of(clients.item, "name").text,
                         ok_ms > 0 ? age : "never", ok_ms > 0 ? " ago" : "");
        }
    }
}

void status_print(const char *text)
{
    struct counts {
        int64_t dns, accounts, faults;
    } counts = {0};
    static const struct json_field count_fields[] = {
        {"dns", JSON_AS_COUNT(struct counts, dns)},
        {"accounts", JSON_AS_COUNT(struct counts, accounts)},
        {"faults", JSON_AS_COUNT(struct counts, faults)},
        {0},
    };
    struct json_span status = json_span_text(text);

    (void)json_decode(status, count_fields, &counts);
    (void)printf("lab      %s\nconfig   %s\nserver   %s\n", text_of(status, "dir").text,
                 text_of(status, "config").text, text_of(status, "nats_server").text);
    (void)printf("auth     %s, %s\n", text_of(status, "auth").text,
                 json_is_true(status, "tls") ? "TLS" : "no TLS");
    (void)printf("topology %s, ports from %" PRIu64 ", supervisor %" PRIu64 "\n\n",
                 text_of(status, "topology").text, json_u64(status, "base_port"),
                 json_u64(status, "supervisor_pid"));
    print_servers(status);
    print_links(status);
    print_dns(status, counts.dns);
    print_kubernetes(status);
    if (json_is_true(status, "keep_names")) {
        print_clients(status);
    }
    print_workloads(status, counts.accounts > 1);
    (void)printf("observer %s\n", text_of(status, "observer.state").text);
    if (counts.faults == 0) {
        (void)printf("nothing is broken on purpose\n");
    }
    for (struct json_list faults = json_list(status, "faults"); json_list_next(&faults);) {
        (void)printf("broken on purpose: %s\n", text_of(faults.item, "").text);
    }
}
