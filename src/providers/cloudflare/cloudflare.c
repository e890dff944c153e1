/*
 * cloudflare.c - Cloudflare's DNS: records by one batch, load balancers by the order of their pools.
 *
 * Why:   its API has no compare-and-swap. A change reads again, compares ids and `modified_on` with what the plan was made
 *        from, and writes at once: what somebody changes in between, some tens of milliseconds, is overwritten.
 * How:   all DNS records of a swap are one batch, which is one transaction there; then each load balancer is a request of
 *        its own. One that fails behind another that was made leaves the whole UNKNOWN, and reading settles it.
 * Rules: a name with a load balancer is never changed by its records: nobody would see it. Its change has settled only
 *        once the new first pool gets the traffic.
 * See:   cloudflare_ask.c, cloudflare_records.c, cloudflare_pool.c; docs/CONFIG.md "DNS"; tests/doubles/cloudflare.py
 */
#include "cloudflare.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "providers/provider_http.h"

#define PAUSE_NS (5 * NS_PER_MS) /* 200 requests a second from one address */
#define LEAST_TTL_S 60
#define NAMES_ASKED 3 /* one by one; for more of them the zone is read whole */
#define PAGE "per_page=1000"

static enum fs_status check(const struct provider_options *options, struct err *err)
{
    const char *zone = options->zone;
    if (zone == NULL || zone[0] == '\0' || strlen(zone) > 253 ||
        zone[strspn(zone, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_")] !=
            '\0') {
        return err_set(err, ST_INVALID, "provider %s: cloudflare needs `zone`: its name or its id",
                       options->name);
    }
    return options->key.fetch != NULL
               ? ST_OK
               : err_set(err, ST_INVALID, "provider %s: cloudflare needs `key_…`: an API token",
                         options->name);
}

/* ---- reading ---- */

/* What is read once for several names. */
struct reading {
    struct cloudflare_zone zone;
    bool is_zone_read;     /* records has all of it */
    bool needs_flattening; /* a CNAME is read, and not only compared */
    struct strbuf balancers, pools, records;
};

/* A token that may not list load balancers can still flip records; the plan says what it could not see. */
static enum fs_status read_balancers(struct provider *provider, struct reading *reading,
                                     struct provider_reply *reply, struct err *err)
{
    char path[128];
    struct err no = {0};
    (void)snprintf(path, sizeof(path), "/zones/%s/load_balancers", reading->zone.id);
    enum fs_status status = cloudflare_list(provider, path, &reading->balancers, reply, &no);
    if (status == ST_REFUSED || status == ST_NOT_FOUND) {
        reading->zone.are_balancers_hidden = true;
        reply->text[0] = '\0';
        strbuf_reset(&reading->balancers);
        strbuf_put(&reading->balancers, "[]");
        return ST_OK;
    }
    return status == ST_OK ? ST_OK : err_set(err, status, "%s", no.text);
}

static enum fs_status read_pools(struct provider *provider, struct reading *reading,
                                 struct provider_reply *reply, struct err *err)
{
    char path[128];
    enum fs_status status = ST_OK;
    if (reading->pools.length > 0) {
        return ST_OK;
    }
    if (reading->zone.account[0] == '\0') {
        status = cloudflare_find_zone(provider, true, &reading->zone, reply, err);
    }
    if (status == ST_OK) {
        (void)snprintf(path, sizeof(path), "/accounts/%s/load_balancers/pools",
                       reading->zone.account);
        status = cloudflare_list(provider, path, &reading->pools, reply, err);
    }
    return status;
}

/* What may stand in a query as it is; a name has little else. */
static void put_query(struct strbuf *out, const char *text, size_t length)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyz0123456789.-_";
    for (size_t i = 0; i < length; i++) {
        if (strchr(plain, text[i]) != NULL) {
            strbuf_put_char(out, text[i]);
        } else {
            strbuf_printf(out, "%%%02X", (unsigned char)text[i]);
        }
    }
}

static enum fs_status read_records(struct provider *provider, struct reading *reading,
                                   const struct record_set *wanted, size_t count,
                                   struct provider_reply *reply, struct err *err)
{
    struct strbuf path;
    if (reading->is_zone_read) {
        return ST_OK;
    }
    reading->is_zone_read = count > NAMES_ASKED;
    strbuf_init(&path, alloc_heap());
    strbuf_put_parts(
        &path, (const char *const[]){"/zones/", reading->zone.id, "/dns_records?" PAGE, NULL});
    if (!reading->is_zone_read) {
        strbuf_put(&path, "&name.exact="); /* of all types: any of them can make the name proxied */
        put_query(&path, wanted->name, strlen(wanted->name) - 1);
    }
    enum fs_status status = cloudflare_list(provider, path.text, &reading->records, reply, err);
    strbuf_destroy(&path);
    return status;
}

static enum fs_status read_one(struct provider *provider, struct reading *reading,
                               struct set_draft *draft, size_t set, const struct record_set *wanted,
                               struct provider_reply *reply, struct err *err)
{
    const char *balancer = NULL;
    size_t bytes = 0;
    enum fs_status status = ST_OK;
    if (cloudflare_find_balancer(&reading->balancers, wanted->name, &balancer, &bytes)) {
        status = read_pools(provider, reading, reply, err);
        return status != ST_OK
                   ? status
                   : cloudflare_describe_balancer(draft, set, wanted, &reading->zone,
                                                  json_span(balancer, bytes), &reading->pools, err);
    }
    status = read_records(provider, reading, wanted, draft->count, reply, err);
    return status != ST_OK ? status
                           : cloudflare_describe_records(draft, set, wanted, &reading->zone,
                                                         json_span_buf(&reading->records), err);
}

static enum fs_status read_all(struct provider *provider, const struct record_set *wanted,
                               size_t count, struct reading *reading, struct provider_sets *out,
                               struct provider_reply *reply, struct err *err)
{
    struct set_draft draft;
    enum fs_status status = cloudflare_find_zone(provider, false, &reading->zone, reply, err);
    if (status == ST_OK) {
        status = read_balancers(provider, reading, reply, err);
    }
    if (status == ST_OK && reading->needs_flattening) {
        status = cloudflare_read_flattening(provider, &reading->zone, err);
    }
    draft_begin(&draft, wanted, count);
    for (size_t i = 0; i < count && status == ST_OK; i++) {
        status = read_one(provider, reading, &draft, i, &wanted[i], reply, err);
    }
    if (status != ST_OK) {
        draft_drop(&draft);
        return status;
    }
    return draft_end(&draft, out, err);
}

static void reading_begin(struct reading *reading)
{
    *reading = (struct reading){.zone = {.id = ""}};
    strbuf_init(&reading->balancers, alloc_heap());
    strbuf_init(&reading->pools, alloc_heap());
    strbuf_init(&reading->records, alloc_heap());
}

static void reading_end(struct reading *reading)
{
    strbuf_destroy(&reading->balancers);
    strbuf_destroy(&reading->pools);
    strbuf_destroy(&reading->records);
}

/* Among what provider_read() may return, one request too many is "not told". */
static enum fs_status as_told(enum fs_status status)
{
    return status == ST_AGAIN ? ST_TIMEOUT : status;
}

static enum fs_status read_sets(struct provider *provider, const struct record_set *wanted,
                                size_t count, struct provider_sets *out, struct err *err)
{
    struct reading reading;
    struct provider_reply reply = {.text = ""};
    reading_begin(&reading);
    for (size_t i = 0; i < count; i++) {
        reading.needs_flattening = reading.needs_flattening || strcmp(wanted[i].type, "CNAME") == 0;
    }
    cloudflare_await_quota(provider);
    enum fs_status status = read_all(provider, wanted, count, &reading, out, &reply, err);
    reading_end(&reading);
    return as_told(status);
}

static enum fs_status snapshot(struct provider *provider, struct strbuf *out, struct err *err)
{
    char path[128];
    struct reading reading;
    struct provider_reply reply = {.text = ""};
    reading_begin(&reading);
    enum fs_status status = cloudflare_find_zone(provider, false, &reading.zone, &reply, err);
    if (status == ST_OK) {
        (void)snprintf(path, sizeof(path), "/zones/%s/dns_records?" PAGE, reading.zone.id);
        status = cloudflare_list(provider, path, &reading.records, &reply, err);
    }
    if (status == ST_OK) {
        status = read_balancers(provider, &reading, &reply, err);
    }
    if (status == ST_OK) {
        strbuf_put(out, "{\"dns_records\":");
        provider_put_json(out, reading.records.text, reading.records.length);
        strbuf_put(out, ",\n\"load_balancers\":");
        provider_put_json(out, reading.balancers.text, reading.balancers.length);
        strbuf_put(out, "}\n");
    }
    reading_end(&reading);
    return as_told(status);
}

/* ---- changing ---- */

/* The requests of a swap: number 0 is the batch of records, the others are the load balancers. */
struct writing {
    const struct record_change *changes;
    size_t count;
    const char *note;
    const char *zone;
    struct strbuf path, body;
};

/* False: this number needs no request. */
static bool put_request(struct writing *writing, size_t number, enum fs_status *status,
                        struct err *err)
{
    strbuf_reset(&writing->path);
    strbuf_reset(&writing->body);
    strbuf_put_parts(&writing->path, (const char *const[]){"/zones/", writing->zone, NULL});
    if (number == 0) {
        strbuf_put(&writing->path, "/dns_records/batch");
        cloudflare_put_batch(&writing->body, writing->changes, writing->count, writing->note);
    } else if (cloudflare_is_balancer(&writing->changes[number - 1].before)) {
        *status = cloudflare_put_order(&writing->path, &writing->body,
                                       &writing->changes[number - 1], err);
    }
    if (writing->path.has_failed || writing->body.has_failed) {
        *status = err_set(err, ST_NO_MEMORY, "out of memory");
    }
    return *status != ST_OK || writing->body.length > 0;
}

static void writing_begin(struct writing *writing, const struct record_change *changes,
                          size_t count, const char *note, const char *zone)
{
    *writing = (struct writing){.changes = changes, .count = count, .note = note, .zone = zone};
    strbuf_init(&writing->path, alloc_heap());
    strbuf_init(&writing->body, alloc_heap());
}

static void writing_end(struct writing *writing)
{
    strbuf_destroy(&writing->path);
    strbuf_destroy(&writing->body);
}

static enum fs_status print(const struct provider *provider, const struct record_change *changes,
                            size_t count, const char *note, struct strbuf *out, struct err *err)
{
    struct writing writing;
    const char *zone = provider->options.zone;
    enum fs_status status = ST_OK;
    writing_begin(&writing, changes, count, note, cloudflare_has_zone_id(zone) ? zone : "{zone}");
    for (size_t i = 0; i <= count && status == ST_OK; i++) {
        if (put_request(&writing, i, &status, err) && status == ST_OK) {
            strbuf_put(out, i == 0 ? "POST " : "PATCH ");
            cloudflare_put_url(provider, writing.path.text, out);
            strbuf_put_parts(out, (const char *const[]){"\n", writing.body.text, "\n", NULL});
        }
    }
    writing_end(&writing);
    return status;
}

static enum fs_status write_all(struct provider *provider, struct writing *writing,
                                struct provider_reply *reply, struct err *err)
{
    bool is_begun = false;
    enum fs_status status = ST_OK;
    for (size_t i = 0; i <= writing->count;
         i++) { /* whatever cannot be asked is found before anything is sent */
        if (put_request(writing, i, &status, err) && status != ST_OK) {
            return status;
        }
    }
    for (size_t i = 0; i <= writing->count; i++) {
        struct err no = {0};
        if (!put_request(writing, i, &status, &no)) {
            continue;
        }
        reply->text[0] = '\0';
        if (status == ST_OK) {
            status = cloudflare_ask(provider, i == 0 ? "POST" : "PATCH", writing->path.text,
                                    writing->body.text, NULL, NULL, reply, &no);
        }
        if (status != ST_OK && is_begun) {
            reply->outcome = PROVIDER_UNKNOWN;
            reply->is_unsent = false;
            (void)snprintf(reply->text, sizeof(reply->text),
                           "the change was applied only in part: %.400s", no.text);
            return ST_OK;
        }
        if (status != ST_OK) {
            return reply->text[0] != '\0' ? ST_OK : err_set(err, status, "%s", no.text);
        }
        is_begun = true;
    }
    return ST_OK;
}

/* The first that is not as it was read; NULL: none. */
static const struct record_set *find_stale(const struct record_change *changes,
                                           const struct provider_sets *now)
{
    for (size_t i = 0; i < now->count; i++) {
        const struct record_set *before = &changes[i].before;
        bool is_same = cloudflare_is_balancer(before)
                           ? cloudflare_is_same_balancer(before, &now->sets[i])
                           : !cloudflare_is_balancer(&now->sets[i]) &&
                                 cloudflare_is_same_records(before, &now->sets[i]);
        if (!is_same) {
            return &now->sets[i];
        }
    }
    return NULL;
}

static void refuse(struct provider_reply *reply, enum provider_outcome outcome)
{
    reply->outcome = outcome;
    reply->is_unsent = true;
}

static enum fs_status compare_and_write(struct provider *provider, struct reading *reading,
                                        const struct provider_sets *now, struct writing *writing,
                                        struct provider_reply *reply, struct err *err)
{
    const struct record_set *stale = find_stale(writing->changes, now);
    if (stale != NULL) {
        refuse(reply, PROVIDER_STALE);
        (void)snprintf(reply->text, sizeof(reply->text),
                       "%.250s has changed since it was read; now: %.100s", stale->name,
                       stale->value_count > 0 ? stale->values[0] : "the record no longer exists");
        return ST_OK;
    }
    writing->zone = reading->zone.id;
    enum fs_status status = write_all(provider, writing, reply, err);
    if (status == ST_OK && reply->outcome != PROVIDER_REFUSED) {
        cloudflare_name_change(writing->changes, writing->count, reply->change,
                               sizeof(reply->change));
    }
    return status;
}

static enum fs_status swap(struct provider *provider, const struct record_change *changes,
                           size_t count, const char *note, struct provider_reply *reply,
                           struct err *err)
{
    struct reading reading;
    struct writing writing;
    struct err no = {0};
    struct provider_sets now = {0};
    struct record_set *wanted = calloc(count, sizeof(*wanted));
    for (size_t i = 0; wanted != NULL && i < count; i++) {
        wanted[i] = changes[i].before;
    }
    reading_begin(&reading);
    writing_begin(&writing, changes, count, note, "");
    enum fs_status status = wanted == NULL
                                ? err_set(&no, ST_NO_MEMORY, "out of memory")
                                : read_all(provider, wanted, count, &reading, &now, reply, &no);
    if (status == ST_OK) {
        status = compare_and_write(provider, &reading, &now, &writing, reply, err);
        provider_sets_free(&now);
    } else if (reply->text[0] != '\0') {
        refuse(reply, PROVIDER_REFUSED);
        status = ST_OK;
    } else {
        status = err_set(err, as_told(status), "%s", no.text);
    }
    writing_end(&writing);
    reading_end(&reading);
    free(wanted);
    return status;
}

/* ---- do users follow? ---- */

static enum fs_status settle(struct provider *provider, const char *change, struct err *err)
{
    struct reading reading;
    struct provider_reply reply = {.text = ""};
    if (change[0] == '\0') {
        return err_set(err, ST_UNSUPPORTED,
                       "only the name servers' answers can confirm the change");
    }
    reading_begin(&reading);
    cloudflare_await_quota(provider);
    enum fs_status status = cloudflare_find_zone(provider, true, &reading.zone, &reply, err);
    if (status == ST_OK) {
        status = read_balancers(provider, &reading, &reply, err);
    }
    if (status == ST_OK && reading.zone.are_balancers_hidden) {
        status =
            err_set(err, ST_TIMEOUT, "provider %s: the token can no longer read load balancers",
                    provider->options.name);
    }
    if (status == ST_OK) {
        status = read_pools(provider, &reading, &reply, err);
    }
    status = status == ST_OK
                 ? cloudflare_judge_traffic(change, &reading.balancers, &reading.pools, err)
                 : ST_TIMEOUT;
    reading_end(&reading);
    return status;
}

static void doubt(struct provider *provider, const struct record_change *changes, size_t count,
                  struct record_doubt *out)
{
    (void)provider;
    for (size_t i = 0; i < count; i++) {
        if (cloudflare_is_balancer(&changes[i].before)) {
            cloudflare_doubt_balancer(&changes[i], &out[i]);
        } else {
            cloudflare_doubt_records(&changes[i].before, &out[i]);
        }
    }
}

const struct provider_driver provider_cloudflare = {
    .honesty = {.type = "cloudflare",
                .cas = CAS_READ,
                .settling = SETTLE_OBSERVE,
                .is_atomic = true,
                .pause_ns = PAUSE_NS,
                .least_ttl_s = LEAST_TTL_S},
    .check = check,
    .read = read_sets,
    .snapshot = snapshot,
    .print = print,
    .swap = swap,
    .settle = settle,
    .offline_doubt = doubt,
    .check_access = cloudflare_check_access,
};
