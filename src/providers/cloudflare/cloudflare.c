/*
 * cloudflare.c - Cloudflare's DNS: records change by one batch, load balancers by their pool order.
 *
 * Why:   the API has no compare-and-swap. A change rereads, compares ids and `modified_on` with the
 *        plan's, and writes at once. An edit in those tens of milliseconds is overwritten.
 * How:   all DNS records of a write are one transactional batch; then each load balancer takes its
 *        own request. A failure after an earlier success makes the outcome UNKNOWN, until a read.
 * Rules: the records of a name with a load balancer are never changed, because that has no effect.
 *        Its change has settled only once the new first pool gets the traffic.
 * See:   cloudflare_ask.c, cloudflare_records.c, cloudflare_pool.c; docs/reference/dns-providers.md;
 *        tests/doubles/cloudflare.py
 */
#include "cloudflare.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "providers/provider_http.h"

#define PAUSE_NS (5 * NS_PER_MS) /* 200 requests a second from one address */
#define LEAST_TTL_S 60
#define SINGLE_READS_MOST 3 /* read one by one; for more, the whole zone is read */
#define PAGE "per_page=1000"

static enum fs_status check_options(const struct provider_options *options, struct err *err)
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
struct read_ctx {
    struct cloudflare_zone zone;
    bool is_zone_read;     /* `records` has the whole zone */
    bool needs_flattening; /* a CNAME is read, and not only compared */
    struct strbuf balancers, pools, records;
};

/* A token that may not list load balancers can still flip records; the plan says what it could not see. */
static enum fs_status read_balancers(struct provider *provider, struct read_ctx *read_ctx,
                                     struct provider_reply *reply, struct err *err)
{
    char path[128];
    struct err cause = {0};
    (void)snprintf(path, sizeof(path), "/zones/%s/load_balancers", read_ctx->zone.id);
    enum fs_status status = cloudflare_list(provider, path, &read_ctx->balancers, reply, &cause);
    if (status == ST_REFUSED || status == ST_NOT_FOUND) {
        read_ctx->zone.are_balancers_hidden = true;
        reply->text[0] = '\0';
        strbuf_reset(&read_ctx->balancers);
        strbuf_put(&read_ctx->balancers, "[]");
        return ST_OK;
    }
    return status == ST_OK ? ST_OK : err_set(err, status, "%s", cause.text);
}

static enum fs_status read_pools(struct provider *provider, struct read_ctx *read_ctx,
                                 struct provider_reply *reply, struct err *err)
{
    char path[128];
    if (read_ctx->pools.length > 0) {
        return ST_OK;
    }
    if (read_ctx->zone.account[0] == '\0') {
        TRY(cloudflare_find_zone(provider, true, &read_ctx->zone, reply, err));
    }
    (void)snprintf(path, sizeof(path), "/accounts/%s/load_balancers/pools", read_ctx->zone.account);
    return cloudflare_list(provider, path, &read_ctx->pools, reply, err);
}

/* Percent-encode a name for a query string. */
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

static enum fs_status read_records(struct provider *provider, struct read_ctx *read_ctx,
                                   const struct record_set *wanted, size_t count,
                                   struct provider_reply *reply, struct err *err)
{
    if (read_ctx->is_zone_read) {
        return ST_OK;
    }
    read_ctx->is_zone_read = count > SINGLE_READS_MOST;
    TEXT_BUF(path);
    strbuf_put_parts(
        &path, (const char *const[]){"/zones/", read_ctx->zone.id, "/dns_records?" PAGE, NULL});
    if (!read_ctx->is_zone_read) {
        strbuf_put(&path, "&name.exact="); /* of all types: any of them can make the name proxied */
        put_query(&path, wanted->name, strlen(wanted->name) - 1);
    }
    return cloudflare_list(provider, path.text, &read_ctx->records, reply, err);
}

static enum fs_status read_one(struct provider *provider, struct read_ctx *read_ctx,
                               struct set_draft *draft, size_t set, const struct record_set *wanted,
                               struct provider_reply *reply, struct err *err)
{
    const char *balancer = NULL;
    size_t bytes = 0;
    if (cloudflare_find_balancer(&read_ctx->balancers, wanted->name, &balancer, &bytes)) {
        TRY(read_pools(provider, read_ctx, reply, err));
        return cloudflare_describe_balancer(draft, set, wanted, &read_ctx->zone,
                                            json_span(balancer, bytes), &read_ctx->pools, err);
    }
    TRY(read_records(provider, read_ctx, wanted, draft->count, reply, err));
    return cloudflare_describe_records(draft, set, wanted, &read_ctx->zone,
                                       json_span_buf(&read_ctx->records), err);
}

static enum fs_status read_all(struct provider *provider, const struct record_set *wanted,
                               size_t count, struct read_ctx *read_ctx, struct provider_sets *out,
                               struct provider_reply *reply, struct err *err)
{
    struct set_draft draft;
    enum fs_status status = cloudflare_find_zone(provider, false, &read_ctx->zone, reply, err);
    if (status == ST_OK) {
        status = read_balancers(provider, read_ctx, reply, err);
    }
    if (status == ST_OK && read_ctx->needs_flattening) {
        status = cloudflare_read_flattening(provider, &read_ctx->zone, err);
    }
    draft_begin(&draft, wanted, count);
    for (size_t i = 0; i < count && status == ST_OK; i++) {
        status = read_one(provider, read_ctx, &draft, i, &wanted[i], reply, err);
    }
    if (status != ST_OK) {
        draft_drop(&draft);
        return status;
    }
    return draft_end(&draft, out, err);
}

static void read_ctx_begin(struct read_ctx *read_ctx)
{
    *read_ctx = (struct read_ctx){.zone = {.id = ""}};
    strbuf_init(&read_ctx->balancers, alloc_heap());
    strbuf_init(&read_ctx->pools, alloc_heap());
    strbuf_init(&read_ctx->records, alloc_heap());
}

static void read_ctx_end(struct read_ctx *read_ctx)
{
    strbuf_destroy(&read_ctx->balancers);
    strbuf_destroy(&read_ctx->pools);
    strbuf_destroy(&read_ctx->records);
}

/* provider_read() reports a throttled request as ST_TIMEOUT. */
static enum fs_status read_status(enum fs_status status)
{
    return status == ST_AGAIN ? ST_TIMEOUT : status;
}

static enum fs_status read_sets(struct provider *provider, const struct record_set *wanted,
                                size_t count, struct provider_sets *out, struct err *err)
{
    struct read_ctx read_ctx;
    struct provider_reply reply = {.text = ""};
    read_ctx_begin(&read_ctx);
    for (size_t i = 0; i < count; i++) {
        read_ctx.needs_flattening =
            read_ctx.needs_flattening || strcmp(wanted[i].type, "CNAME") == 0;
    }
    cloudflare_await_quota(provider);
    enum fs_status status = read_all(provider, wanted, count, &read_ctx, out, &reply, err);
    read_ctx_end(&read_ctx);
    return read_status(status);
}

static enum fs_status snapshot(struct provider *provider, struct strbuf *out, struct err *err)
{
    char path[128];
    struct read_ctx read_ctx;
    struct provider_reply reply = {.text = ""};
    read_ctx_begin(&read_ctx);
    enum fs_status status = cloudflare_find_zone(provider, false, &read_ctx.zone, &reply, err);
    if (status == ST_OK) {
        (void)snprintf(path, sizeof(path), "/zones/%s/dns_records?" PAGE, read_ctx.zone.id);
        status = cloudflare_list(provider, path, &read_ctx.records, &reply, err);
    }
    if (status == ST_OK) {
        status = read_balancers(provider, &read_ctx, &reply, err);
    }
    if (status == ST_OK) {
        strbuf_put(out, "{\"dns_records\":");
        provider_put_json(out, read_ctx.records.text, read_ctx.records.length);
        strbuf_put(out, ",\n\"load_balancers\":");
        provider_put_json(out, read_ctx.balancers.text, read_ctx.balancers.length);
        strbuf_put(out, "}\n");
    }
    read_ctx_end(&read_ctx);
    return read_status(status);
}

/* ---- changing ---- */

/* The requests of a write: number 0 is the batch of records, the others are the load balancers. */
struct write_ctx {
    const struct record_change *changes;
    size_t count;
    const char *note;
    const char *zone;
    struct strbuf path, body;
};

/* False if this number needs no request. */
static bool put_request(struct write_ctx *write_ctx, size_t number, enum fs_status *status,
                        struct err *err)
{
    strbuf_reset(&write_ctx->path);
    strbuf_reset(&write_ctx->body);
    strbuf_put_parts(&write_ctx->path, (const char *const[]){"/zones/", write_ctx->zone, NULL});
    if (number == 0) {
        strbuf_put(&write_ctx->path, "/dns_records/batch");
        cloudflare_put_batch(&write_ctx->body, write_ctx->changes, write_ctx->count,
                             write_ctx->note);
    } else if (cloudflare_is_balancer(&write_ctx->changes[number - 1].before)) {
        *status = cloudflare_put_order(&write_ctx->path, &write_ctx->body,
                                       &write_ctx->changes[number - 1], err);
    }
    if (write_ctx->path.has_failed || write_ctx->body.has_failed) {
        *status = err_no_memory(err);
    }
    return *status != ST_OK || write_ctx->body.length > 0;
}

static void write_ctx_begin(struct write_ctx *write_ctx, const struct record_change *changes,
                            size_t count, const char *note, const char *zone)
{
    *write_ctx = (struct write_ctx){.changes = changes, .count = count, .note = note, .zone = zone};
    strbuf_init(&write_ctx->path, alloc_heap());
    strbuf_init(&write_ctx->body, alloc_heap());
}

static void write_ctx_end(struct write_ctx *write_ctx)
{
    strbuf_destroy(&write_ctx->path);
    strbuf_destroy(&write_ctx->body);
}

static enum fs_status print(const struct provider *provider, const struct record_change *changes,
                            size_t count, const char *note, struct strbuf *out, struct err *err)
{
    AUTO(write_ctx_end) struct write_ctx write_ctx = {0};
    const char *zone = provider->options.zone;
    enum fs_status status = ST_OK;
    write_ctx_begin(&write_ctx, changes, count, note,
                    cloudflare_has_zone_id(zone) ? zone : "{zone}");
    for (size_t i = 0; i <= count && status == ST_OK; i++) {
        if (put_request(&write_ctx, i, &status, err) && status == ST_OK) {
            strbuf_put(out, i == 0 ? "POST " : "PATCH ");
            cloudflare_put_url(provider, write_ctx.path.text, out);
            strbuf_put_parts(out, (const char *const[]){"\n", write_ctx.body.text, "\n", NULL});
        }
    }
    return status;
}

static enum fs_status write_all(struct provider *provider, struct write_ctx *write_ctx,
                                struct provider_reply *reply, struct err *err)
{
    bool is_begun = false;
    enum fs_status status = ST_OK;
    for (size_t i = 0; i <= write_ctx->count; i++) { /* validate all before sending any */
        if (put_request(write_ctx, i, &status, err) && status != ST_OK) {
            return status;
        }
    }
    for (size_t i = 0; i <= write_ctx->count; i++) {
        struct err cause = {0};
        if (!put_request(write_ctx, i, &status, &cause)) {
            continue;
        }
        reply->text[0] = '\0';
        if (status == ST_OK) {
            status = cloudflare_send(provider, i == 0 ? "POST" : "PATCH", write_ctx->path.text,
                                     write_ctx->body.text, NULL, NULL, reply, &cause);
        }
        if (status != ST_OK && is_begun) {
            reply->outcome = PROVIDER_UNKNOWN;
            reply->is_unsent = false;
            (void)snprintf(reply->text, sizeof(reply->text),
                           "the change was applied only in part: %.400s", cause.text);
            return ST_OK;
        }
        if (status != ST_OK) {
            return reply->text[0] != '\0' ? ST_OK : err_set(err, status, "%s", cause.text);
        }
        is_begun = true;
    }
    return ST_OK;
}

/* The first set that has changed since it was read; NULL if none. */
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

static enum fs_status compare_and_write(struct provider *provider, struct read_ctx *read_ctx,
                                        const struct provider_sets *now,
                                        struct write_ctx *write_ctx, struct provider_reply *reply,
                                        struct err *err)
{
    const struct record_set *stale = find_stale(write_ctx->changes, now);
    if (stale != NULL) {
        refuse(reply, PROVIDER_STALE);
        (void)snprintf(reply->text, sizeof(reply->text),
                       "%.250s has changed since it was read; now: %.100s", stale->name,
                       stale->value_count > 0 ? stale->values[0] : "the record no longer exists");
        return ST_OK;
    }
    write_ctx->zone = read_ctx->zone.id;
    TRY(write_all(provider, write_ctx, reply, err));
    if (reply->outcome != PROVIDER_REFUSED) {
        cloudflare_name_change(write_ctx->changes, write_ctx->count, reply->change,
                               sizeof(reply->change));
    }
    return ST_OK;
}

static enum fs_status write_sets(struct provider *provider, const struct record_change *changes,
                                 size_t count, const char *note, struct provider_reply *reply,
                                 struct err *err)
{
    AUTO(read_ctx_end) struct read_ctx read_ctx = {0};
    AUTO(write_ctx_end) struct write_ctx write_ctx = {0};
    struct err cause = {0};
    struct provider_sets now = {0};
    AUTO_FREE struct record_set *wanted = calloc(count, sizeof(*wanted));
    for (size_t i = 0; wanted != NULL && i < count; i++) {
        wanted[i] = changes[i].before;
    }
    read_ctx_begin(&read_ctx);
    write_ctx_begin(&write_ctx, changes, count, note, "");
    enum fs_status status = wanted == NULL
                                ? err_no_memory(&cause)
                                : read_all(provider, wanted, count, &read_ctx, &now, reply, &cause);
    if (status == ST_OK) {
        status = compare_and_write(provider, &read_ctx, &now, &write_ctx, reply, err);
        provider_sets_free(&now);
    } else if (reply->text[0] != '\0') {
        refuse(reply, PROVIDER_REFUSED);
        status = ST_OK;
    } else {
        status = err_set(err, read_status(status), "%s", cause.text);
    }
    return status;
}

/* ---- does traffic follow? ---- */

static enum fs_status settle(struct provider *provider, const char *change, struct err *err)
{
    struct read_ctx read_ctx;
    struct provider_reply reply = {.text = ""};
    if (change[0] == '\0') {
        return err_set(err, ST_UNSUPPORTED,
                       "only the name servers' answers can confirm the change");
    }
    read_ctx_begin(&read_ctx);
    cloudflare_await_quota(provider);
    enum fs_status status = cloudflare_find_zone(provider, true, &read_ctx.zone, &reply, err);
    if (status == ST_OK) {
        status = read_balancers(provider, &read_ctx, &reply, err);
    }
    if (status == ST_OK && read_ctx.zone.are_balancers_hidden) {
        status =
            err_set(err, ST_TIMEOUT, "provider %s: the token can no longer read load balancers",
                    provider->options.name);
    }
    if (status == ST_OK) {
        status = read_pools(provider, &read_ctx, &reply, err);
    }
    status = status == ST_OK
                 ? cloudflare_check_traffic(change, &read_ctx.balancers, &read_ctx.pools, err)
                 : ST_TIMEOUT;
    read_ctx_end(&read_ctx);
    return status;
}

static void warn_offline(struct provider *, const struct record_change *changes, size_t count,
                         struct record_warning *out)
{
    for (size_t i = 0; i < count; i++) {
        if (cloudflare_is_balancer(&changes[i].before)) {
            cloudflare_warn_balancer(&changes[i], &out[i]);
        } else {
            cloudflare_warn_records(&changes[i].before, &out[i]);
        }
    }
}

const struct provider_driver provider_cloudflare = {
    .traits = {.type = "cloudflare",
               .may_be_weighted = true,
               .cas = CAS_READ,
               .settling = SETTLE_OBSERVE,
               .is_atomic = true,
               .pause_ns = PAUSE_NS,
               .least_ttl_s = LEAST_TTL_S},
    .check_options = check_options,
    .read = read_sets,
    .snapshot = snapshot,
    .print = print,
    .write = write_sets,
    .settle = settle,
    .offline_warning = warn_offline,
    .check_access = cloudflare_check_access,
};
