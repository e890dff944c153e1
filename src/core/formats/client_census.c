/*
 * client_census.c - count client connections by account and name.
 *
 * See: tests/unit/feeds/monitor/test_feed_clients.c
 */
#include "farshore/core/client_census.h"

#include <string.h>

#include "core/util/line.h"
#include "farshore/base/array.h"
#include "farshore/base/hash.h"
#include "farshore/core/wide.h"

#define OWN_NAME "farshore"
#define GLOBAL_ACCOUNT "$G" /* servers leave it out */
/* Kubernetes names a Deployment's pod NAME-HASH-RANDOM, and writes both parts in this alphabet. */
#define POD_ALPHABET "bcdfghjklmnpqrstvwxz2456789"
#define POD_HASH_LEAST 6
#define POD_HASH_MOST 10
#define POD_RANDOM 5

struct report {
    char account[CONNECTION_NAME_BYTES], name[CONNECTION_NAME_BYTES];
    char kind[16], language[24];
    int64_t start_ns;
};

static const struct json_field fields[] = {
    {"kind", JSON_AS_NAME(struct report, kind)},
    {"start", JSON_AS_TIME(struct report, start_ns)},
    {"name", JSON_AS_NAME(struct report, name)},
    {"lang", JSON_AS_NAME(struct report, language)},
    {"account", JSON_AS_NAME(struct report, account)},
    {0},
};

/* farshore's connections are named "farshore PURPOSE" or "farshore/OPERATOR/RUN". */
static bool is_application(const struct report *report, const char *system_account)
{
    const char *after = report->name + strlen(OWN_NAME);
    bool is_own = strncmp(report->name, OWN_NAME, strlen(OWN_NAME)) == 0 &&
                  (*after == ' ' || *after == '/' || *after == '\0');
    return !is_own && strcmp(report->kind, "Leafnode") != 0 &&
           strcmp(report->account, system_account) != 0;
}

/* NULL: it is new, and the census is full. */
static struct census_client *take_client(struct client_census *census, const struct report *report)
{
    size_t at = hash_finish(hash_text(hash_text(HASH_SEED, report->account), report->name)) %
                ARRAY_COUNT(census->slots);
    for (; census->slots[at] != 0; at = (at + 1) % ARRAY_COUNT(census->slots)) {
        struct census_client *client = &census->clients[census->slots[at] - 1];
        if (strcmp(client->name, report->name) == 0 &&
            strcmp(client->account, report->account) == 0) {
            return client;
        }
    }
    if (census->count == CENSUS_CLIENTS_MOST) {
        census->is_cut = true;
        return NULL;
    }
    struct census_client *client = &census->clients[census->count++];
    census->slots[at] = (uint16_t)census->count;
    line_set(client->account, sizeof(client->account), report->account);
    line_set(client->name, sizeof(client->name), report->name);
    return client;
}

/* A pod has another name in each region, so the pods of one Deployment count as "NAME-*". */
static void drop_pod_suffix(char *name)
{
    for (char *dash = strchr(name, '-'); dash != NULL; dash = strchr(dash + 1, '-')) {
        size_t hash = strspn(dash + 1, POD_ALPHABET);
        const char *rest = dash + 1 + hash;
        if (hash >= POD_HASH_LEAST && hash <= POD_HASH_MOST && *rest == '-' &&
            strspn(rest + 1, POD_ALPHABET) == POD_RANDOM && rest[1 + POD_RANDOM] == '\0') {
            dash[1] = '*';
            dash[2] = '\0';
            return;
        }
    }
}

static void count_report(struct client_census *census, struct report *report, int64_t now_ns)
{
    if (report->name[0] == '\0') {
        LINE_ADD(report->name, sizeof(report->name), "(unnamed",
                 report->language[0] != '\0' ? " " : "", report->language, ")");
    }
    drop_pod_suffix(report->name);
    struct census_client *client = take_client(census, report);
    if (client != NULL) {
        client->count++;
        client->settled += wide_add(wide_count(report->start_ns), CENSUS_SETTLED_NS) <= now_ns;
    }
}

int64_t census_add_page(struct client_census *census, struct json_span data,
                        const char *system_account)
{
    int64_t now_ns = 0;
    int64_t total = wide_signed(json_u64(data, "total"));
    if (!json_get_time(data, "now", &now_ns)) {
        return -1;
    }
    if (json_type(data, "connections") == JSON_NULL) {
        return total;
    }
    struct json_list list = json_list(data, "connections");
    while (json_list_object(&list)) {
        struct report report = {.start_ns = 0};
        if (!json_decode(list.item, fields, &report)) {
            return -1;
        }
        if (report.account[0] == '\0') {
            line_set(report.account, sizeof(report.account), GLOBAL_ACCOUNT);
        }
        if (is_application(&report, system_account)) {
            count_report(census, &report, now_ns);
        }
    }
    return !list.in.has_failed ? total : -1;
}
