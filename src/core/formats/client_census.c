/*
 * client_census.c - count clients and edges by account and name.
 *
 * See: tests/unit/feeds/monitor/test_feed_clients.c
 */
#include "farshore/core/formats/client_census.h"

#include <string.h>

#include "core/util/line.h"
#include "farshore/base/array.h"
#include "farshore/base/hash.h"
#include "farshore/core/events/events_applications.h"
#include "farshore/core/util/wide.h"

#define OWN_NAME "farshore"
#define GLOBAL_ACCOUNT "$G" /* servers leave it out */
/* Kubernetes names a Deployment's pod NAME-HASH-RANDOM, and writes both parts in this alphabet. */
#define POD_ALPHABET "bcdfghjklmnpqrstvwxz2456789"
#define POD_HASH_LEAST 6
#define POD_HASH_MOST 10
#define POD_RANDOM 5
#define ID_ALPHABET "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"
#define ID_BYTES 56

struct report {
    char account[CONNECTION_NAME_BYTES], name[CONNECTION_NAME_BYTES];
    char kind[16], language[24];
    int64_t start_ns;
    bool is_spoke;
};

static const struct json_field fields[] = {
    {"kind", JSON_AS_NAME(struct report, kind)},
    {"start", JSON_AS_TIME(struct report, start_ns)},
    {"name", JSON_AS_NAME(struct report, name)},
    {"lang", JSON_AS_NAME(struct report, language)},
    {"account", JSON_AS_NAME(struct report, account)},
    {"acc", JSON_AS_NAME(struct report, account)},
    {"is_spoke", JSON_AS_BOOL(struct report, is_spoke)},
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

/* The slot that has the name, or the empty one where it belongs. */
static size_t find_slot(const struct client_census *census, const char *account, const char *name)
{
    size_t at =
        hash_finish(hash_text(hash_text(HASH_SEED, account), name)) % ARRAY_COUNT(census->slots);
    for (; census->slots[at] != 0; at = (at + 1) % ARRAY_COUNT(census->slots)) {
        const struct census_client *client = &census->clients[census->slots[at] - 1];
        if (strcmp(client->name, name) == 0 && strcmp(client->account, account) == 0) {
            break;
        }
    }
    return at;
}

/* NULL: it is new, and the census is full. */
static struct census_client *take_client(struct client_census *census, const char *account,
                                         const char *name)
{
    size_t at = find_slot(census, account, name);
    if (census->slots[at] != 0) {
        return &census->clients[census->slots[at] - 1];
    }
    if (census->count == CENSUS_CLIENTS_MOST) {
        census->is_cut = true;
        return NULL;
    }
    struct census_client *client = &census->clients[census->count++];
    census->slots[at] = (uint16_t)census->count;
    line_set(client->account, sizeof(client->account), account);
    line_set(client->name, sizeof(client->name), name);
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

static void name_report(struct report *report)
{
    if (report->name[0] == '\0') {
        LINE_ADD(report->name, sizeof(report->name), "(unnamed",
                 report->language[0] != '\0' ? " " : "", report->language, ")");
    }
    drop_pod_suffix(report->name);
}

/* Do the library's pull loops repeat a lost request by themselves? "python3" is nats-py, and "python" its successor. */
static bool has_timers(const char *language)
{
    static const char *const languages[] = {"go",   "nats.js", "nats.deno", "nats.ws", "java",
                                            "rust", "python3", ".NET",      "C"};
    size_t at = 0;
    while (at < ARRAY_COUNT(languages) && strcmp(language, languages[at]) != 0) {
        at++;
    }
    return at < ARRAY_COUNT(languages);
}

static void count_report(struct client_census *census, struct report *report, int64_t now_ns)
{
    name_report(report);
    struct census_client *client = take_client(census, report->account, report->name);
    if (client != NULL) {
        client->count++;
        client->may_lack_timer = client->may_lack_timer || !has_timers(report->language);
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

/* ---- closed connections ---- */

/* "Authentication Expired" is left out, because a client with short-lived credentials just reconnects. */
static const struct {
    const char *text;
    bool is_slow;
} reasons[] = {
    {"Authentication Failure", false},
    {"Maximum Connections Exceeded", false},
    {"Maximum Account Connections Exceeded", false},
    {"Slow Consumer (Pending Bytes)", true},
    {"Slow Consumer (Write Deadline)", true},
};

bool census_read_closed(struct json_span event, const char *system_account,
                        struct census_closed *out)
{
    struct json_span reason = json_get(event, "reason");
    struct report report = {.start_ns = 0};
    size_t at = 0;
    while (at < ARRAY_COUNT(reasons) && !json_is_text(reason, "", reasons[at].text)) {
        at++;
    }
    if (at == ARRAY_COUNT(reasons) || !json_decode(json_get(event, "client"), fields, &report) ||
        !is_application(&report, system_account)) {
        return false;
    }
    name_report(&report);
    *out = (struct census_closed){.reason = reasons[at].text, .is_slow = reasons[at].is_slow};
    line_set(out->account, sizeof(out->account), out->is_slow ? report.account : "");
    line_set(out->name, sizeof(out->name), report.name);
    return true;
}

/* ---- edges ---- */

static void count_edge(struct client_census *census, struct report *report)
{
    struct census_client *total = take_client(census, report->account, "");
    if (total == NULL || ++total->count > EDGES_NAMED_MOST) {
        return;
    }
    /* A server without a name reports its id, which changes at each start. */
    size_t length = strspn(report->name, ID_ALPHABET);
    bool is_unnamed = report->name[length] == '\0' && (length == 0 || length == ID_BYTES);
    struct census_client *edge =
        take_client(census, report->account, is_unnamed ? "(unnamed)" : report->name);
    if (edge != NULL) {
        edge->count++;
    }
}

int64_t census_add_edges(struct client_census *census, struct json_span data,
                         const char *system_account,
                         bool (*is_region)(void *context, const char *name), void *context)
{
    int64_t count = 0;
    if (json_type(data, "leafs") == JSON_NULL) {
        return 0;
    }
    struct json_list list = json_list(data, "leafs");
    for (; json_list_object(&list); count++) {
        struct report report = {.start_ns = 0};
        if (!json_decode(list.item, fields, &report)) {
            return -1;
        }
        if (report.account[0] != '\0' && strcmp(report.account, system_account) != 0 &&
            !report.is_spoke && (is_region == NULL || !is_region(context, report.name))) {
            count_edge(census, &report);
        }
    }
    return !list.in.has_failed ? count : -1;
}

bool census_is_edge_listed(const struct client_census *census, const struct census_client *edge)
{
    uint16_t total = census->slots[find_slot(census, edge->account, "")];
    return edge->name[0] == '\0' ||
           (total != 0 && census->clients[total - 1].count <= EDGES_NAMED_MOST);
}
