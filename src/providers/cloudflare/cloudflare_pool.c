/*
 * cloudflare_pool.c - Cloudflare load balancers: users go to the first healthy pool, and a flip
 * reorders the pools.
 *
 * Why:   a load balancer takes precedence over the DNS records of its name. Disabling a pool would
 *        also stop its health checks, and hide its recovery.
 * How:   a set's values are the first pool's addresses. Its detail has those of all pools, the
 *        order and the fallback, so that a change and its undo need no further read. Its status has
 *        the health.
 * Rules: the values follow the order, not health: a first pool that is down regains its users when
 *        it recovers.
 * See:   tests/unit/providers/cloudflare/test_cloudflare.c
 */
#include <stdio.h>
#include <string.h>

#include "cloudflare.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"

static bool is_disabled(struct json_span object)
{
    return json_type(object, "enabled") == JSON_FALSE;
}

/* Is there anything in an object or array? */
static bool is_filled(struct json_span object, const char *name)
{
    struct json_reader in = json_reader(json_get(object, name));
    enum json_token first = json_next(&in);
    enum json_token next = json_next(&in);
    return (first == JSON_OBJECT || first == JSON_ARRAY) && next != JSON_OBJECT_END &&
           next != JSON_ARRAY_END;
}

bool cloudflare_find_balancer(const struct strbuf *list, const char *name, const char **balancer,
                              size_t *bytes)
{
    char own[260];
    bool is_found = false;
    for (struct json_list each = json_list(json_span_buf(list), "");
         !is_found && json_list_object(&each);) {
        TEXT_BUF(text);
        if (json_get_text(each.item, "name", own, sizeof(own))) {
            provider_put_name(&text, own);
        }
        is_found = strcmp(text.text, name) == 0 && !is_disabled(each.item);
        *balancer = each.item.text;
        *bytes = each.item.length;
    }
    return is_found;
}

/* ---- reading ---- */

static bool has_value(struct json_span array, const char *value)
{
    for (struct json_list list = json_list(array, ""); json_list_next(&list);) {
        if (json_is_text(list.item, "", value)) {
            return true;
        }
    }
    return false;
}

/* The account's other pools may have the same addresses, but another port, host or monitor. */
static bool is_own_pool(struct json_span balancer, const char *id)
{
    return json_is_text(balancer, "fallback_pool", id) ||
           has_value(json_get(balancer, "default_pools"), id);
}

/* Is any entry of the balancer's custom rules, or of its pool sets, in effect? */
static bool has_enabled(struct json_span balancer, const char *name)
{
    for (struct json_list list = json_list(balancer, name); json_list_object(&list);) {
        if (!json_is_true(list.item, "disabled")) {
            return true;
        }
    }
    return false;
}

static bool has_text(struct json_span object, const char *name)
{
    return json_type(object, name) == JSON_STRING && !json_is_text(object, name, "");
}

/* Percentages may have a fraction. */
static bool is_above_zero(struct json_span number)
{
    for (size_t i = 0; i < number.length; i++) {
        if (number.text[i] >= '1' && number.text[i] <= '9') {
            return true;
        }
    }
    return false;
}

/* Why the load balancer passes users of this pool on to the next one; NULL: it does not. Without a monitor a pool counts
 * as healthy; with one, as down until there is a result. */
static const char *skip_reason(struct json_span pool)
{
    bool is_monitored = has_text(pool, "monitor") || has_text(pool, "monitor_group");
    if (is_monitored && !json_is_true(pool, "healthy")) {
        return json_type(pool, "healthy") == JSON_FALSE ? "is unhealthy"
                                                        : "has no health result yet";
    }
    return is_above_zero(json_get(pool, "load_shedding.default_percent")) ? "sheds load" : NULL;
}

/* Why pool order does not decide where users go; NULL if it does. */
static const char *steering_of(struct json_span balancer)
{
    static const char *const maps[] = {"region_pools", "country_pools", "pop_pools"};
    char policy[40] = "";
    (void)json_get_text(balancer, "steering_policy", policy, sizeof(policy));
    if (policy[0] != '\0' && strcmp(policy, "off") != 0) {
        return "its steering policy is not \"off\"";
    }
    for (size_t i = 0; policy[0] == '\0' && i < ARRAY_COUNT(maps); i++) {
        if (is_filled(balancer, maps[i])) {
            return "it has pools for specific locations";
        }
    }
    if (has_enabled(balancer, "pool_sets")) {
        return "it has pool sets";
    }
    return has_enabled(balancer, "rules") ? "it has custom rules" : NULL;
}

/* False for an address of the other IP family. A host name is included, as users go there too. */
static bool put_address(struct strbuf *out, const char *type, const char *address)
{
    size_t length = strlen(address);
    bool is_other = false;
    TEXT_BUF(other);
    if (strcmp(type, "CNAME") != 0) {
        const char *family = strcmp(type, "A") == 0 ? "AAAA" : "A";
        is_other = provider_put_value(&other, family, address, length);
    }
    if (!is_other) {
        (void)provider_put_value(out, type, address, length);
    }
    return !is_other;
}

/* The pool's addresses that count for the type, under its id; nothing when it gets no traffic. */
static void put_pool(struct json_out *json, struct json_span pool, const char *id, const char *type)
{
    char address[260];
    size_t count = 0;
    for (struct json_list origins = json_list(pool, "origins"); json_list_object(&origins);) {
        TEXT_BUF(value);
        if (!is_disabled(origins.item) &&
            json_get_text(origins.item, "address", address, sizeof(address)) &&
            put_address(&value, type, address)) {
            if (count++ == 0) {
                json_open(json, id, '[');
            }
            json_text(json, NULL, value.text);
        }
    }
    if (count > 0) {
        json_close(json, ']');
    }
}

/* "pools":{"ID":["192.0.2.10"]} of the balancer's pools that get traffic. */
static void put_pools(struct json_out *json, const struct strbuf *pools, const char *type,
                      struct json_span balancer)
{
    char id[CLOUDFLARE_ID_BYTES];
    json_open(json, "pools", '{');
    for (struct json_list list = json_list(json_span_buf(pools), ""); json_list_object(&list);) {
        if (json_get_text(list.item, "id", id, sizeof(id)) && cloudflare_is_id(id) &&
            is_own_pool(balancer, id) && !is_disabled(list.item)) {
            put_pool(json, list.item, id, type);
        }
    }
    json_close(json, '}');
}

/* "troubles":{"ID":"is unhealthy"} of the balancer's pools. */
static void put_troubles(struct json_out *json, const struct strbuf *pools,
                         struct json_span balancer)
{
    char id[CLOUDFLARE_ID_BYTES];
    json_open(json, "troubles", '{');
    for (struct json_list list = json_list(json_span_buf(pools), ""); json_list_object(&list);) {
        if (json_get_text(list.item, "id", id, sizeof(id)) && cloudflare_is_id(id) &&
            is_own_pool(balancer, id) && skip_reason(list.item) != NULL) {
            json_text(json, id, skip_reason(list.item));
        }
    }
    json_close(json, '}');
}

/* The addresses that detail has for the first pool of balancer that gets traffic; missing when none does. */
static struct json_span first_pool(struct json_span balancer, struct json_span detail)
{
    struct json_span addresses = {NULL, 0};
    struct json_list order = json_list(balancer, "default_pools");
    char id[CLOUDFLARE_ID_BYTES];
    while (addresses.length == 0 && json_list_string(&order)) {
        (void)json_get_text(order.item, "", id, sizeof(id));
        addresses = json_member(json_get(detail, "pools"), id);
    }
    return addresses;
}

enum fs_status cloudflare_describe_balancer(struct set_draft *draft, size_t set,
                                            const struct record_set *wanted,
                                            const struct cloudflare_zone *zone,
                                            struct json_span balancer, const struct strbuf *pools,
                                            struct err *err)
{
    static const char *const members[] = {"id", "modified_on", "default_pools", "fallback_pool",
                                          NULL};
    uint64_t ttl_s = json_u64(balancer, "ttl");
    const char *steering = steering_of(balancer);
    if (steering != NULL) {
        return err_set(err, ST_UNSUPPORTED, "%s: farshore cannot change this load balancer: %s",
                       wanted->name, steering);
    }
    TEXT_BUF(detail);
    struct json_out json = json_out_object(&detail);
    json_open(&json, "balancer", '{');
    cloudflare_put_members(&json, balancer, members);
    json_close(&json, '}');
    put_pools(&json, pools, wanted->type, balancer);
    json_close(&json, '}');
    TEXT_BUF(status);
    json = json_out_object(&status);
    put_troubles(&json, pools, balancer);
    json_bool(&json, "has_affinity",
              has_text(balancer, "session_affinity") &&
                  !json_is_text(balancer, "session_affinity", "none"));
    json_close(&json, '}');
    struct json_list addresses = json_list(first_pool(balancer, json_span_buf(&detail)), "");
    while (json_list_string(&addresses)) { /* we wrote them: nothing is escaped */
        draft_put(draft, set, addresses.item.text + 1, addresses.item.length - 2);
    }
    bool is_proxied = json_is_true(balancer, "proxied");
    bool is_flattened = !is_proxied && strcmp(wanted->type, "CNAME") == 0 &&
                        cloudflare_zone_flattens(zone, wanted->name, "");
    draft_describe(
        draft, set,
        &(struct record_set){.ttl_s = ttl_s > 0 ? (int64_t)ttl_s : CLOUDFLARE_BALANCER_TTL_S,
                             .how = "pool",
                             .detail = detail.text,
                             .status = status.text,
                             .is_proxied = is_proxied,
                             .is_flattened = is_flattened});
    draft->has_failed = draft->has_failed || detail.has_failed || status.has_failed;
    return ST_OK;
}

/* ---- changing ---- */

static struct json_span balancer_of(const struct record_set *set)
{
    return json_get(json_span_text(set->detail), "balancer");
}

/* Decided by the detail, which is all that a run's journal stores of the read. */
bool cloudflare_is_balancer(const struct record_set *set)
{
    return balancer_of(set).length > 0;
}

bool cloudflare_is_same_balancer(const struct record_set *before, const struct record_set *now)
{
    struct json_span old = balancer_of(before);
    struct json_span new = balancer_of(now);
    bool is_same = old.length > 0 && old.length == new.length &&
                   memcmp(old.text, new.text, old.length) == 0 &&
                   before->value_count == now->value_count;
    for (size_t i = 0; is_same && i < now->value_count; i++) {
        is_same = strcmp(before->values[i], now->values[i]) == 0;
    }
    return is_same;
}

/* Does an array have exactly a set's values, ignoring duplicates? */
static bool is_exactly(struct json_span array, const struct record_set *set)
{
    for (size_t i = 0; i < set->value_count; i++) {
        if (!has_value(array, set->values[i])) {
            return false;
        }
    }
    struct json_list list = json_list(array, "");
    bool is_it = !list.in.has_failed;
    while (is_it && json_list_string(&list)) {
        bool is_there = false;
        for (size_t i = 0; i < set->value_count; i++) {
            is_there = is_there || json_is_text(list.item, "", set->values[i]);
        }
        is_it = is_there;
    }
    return is_it;
}

static bool find_pool(const struct record_change *change, char *id)
{
    struct json_reader in = json_reader(json_get(json_span_text(change->before.detail), "pools"));
    for (bool is_object = json_enter_object(&in); is_object && json_key(&in);) {
        (void)json_token_text(&in, id, CLOUDFLARE_ID_BYTES);
        if (is_exactly(json_read_span(&in), &change->after)) {
            return cloudflare_is_id(id);
        }
    }
    return false;
}

/* Would the fallback pool send users to the old region? Any other, such as an error page, is kept. */
static bool is_fallback_old(const struct record_set *before)
{
    char id[CLOUDFLARE_ID_BYTES] = "";
    (void)json_get_text(balancer_of(before), "fallback_pool", id, sizeof(id));
    struct json_span addresses = json_member(json_get(json_span_text(before->detail), "pools"), id);
    for (size_t i = 0; i < before->value_count; i++) {
        if (has_value(addresses, before->values[i])) {
            return true;
        }
    }
    return false;
}

static bool has_pools_of(struct json_span balancer, struct json_span other)
{
    char id[CLOUDFLARE_ID_BYTES] = "";
    bool has_all =
        !json_get_text(other, "fallback_pool", id, sizeof(id)) || is_own_pool(balancer, id);
    for (struct json_list order = json_list(other, "default_pools");
         has_all && json_list_string(&order);) {
        has_all = json_get_text(order.item, "", id, sizeof(id)) && is_own_pool(balancer, id);
    }
    return has_all;
}

/*
 * An earlier order is restored only if it has the same pools, and still yields the wanted values.
 */
static bool can_restore(const struct record_change *change)
{
    struct json_span now = balancer_of(&change->before);
    struct json_span was = balancer_of(&change->after);
    return was.length > 0 && !text_equal(change->before.detail, change->after.detail) &&
           has_pools_of(now, was) && has_pools_of(was, now) &&
           is_exactly(first_pool(was, json_span_text(change->before.detail)), &change->after);
}

/* Put the pool first, followed by the others in their present order. */
static void put_first(struct strbuf *body, const struct record_set *before, const char *id)
{
    struct json_span balancer = balancer_of(before);
    char other[CLOUDFLARE_ID_BYTES];
    struct json_out json = json_out_object(body);
    json_open(&json, "default_pools", '[');
    json_text(&json, NULL, id);
    for (struct json_list order = json_list(balancer, "default_pools"); json_list_string(&order);) {
        (void)json_get_text(order.item, "", other, sizeof(other));
        if (strcmp(other, id) != 0 && cloudflare_is_id(other)) {
            json_text(&json, NULL, other);
        }
    }
    json_close(&json, ']');
    if (is_fallback_old(before)) {
        json_text(&json, "fallback_pool", id);
    }
    json_close(&json, '}');
}

enum fs_status cloudflare_put_order(struct strbuf *path, struct strbuf *body,
                                    const struct record_change *change, struct err *err)
{
    static const char *const order[] = {"default_pools", "fallback_pool", NULL};
    struct json_span balancer = balancer_of(&change->before);
    struct json_span was = balancer_of(&change->after);
    char id[CLOUDFLARE_ID_BYTES] = "";
    if (!json_get_text(balancer, "id", id, sizeof(id)) || !cloudflare_is_id(id)) {
        return err_set(err, ST_INVALID, "%s: the saved copy of the load balancer is invalid",
                       change->before.name);
    }
    strbuf_put_parts(path, (const char *const[]){"/load_balancers/", id, NULL});
    if (can_restore(change)) {
        struct json_out json = json_out_object(body);
        cloudflare_put_members(&json, was, order);
        json_close(&json, '}');
        return ST_OK;
    }
    if (!find_pool(change, id)) {
        return err_set(err, ST_INVALID,
                       "%s: no pool of its load balancer has exactly these addresses",
                       change->after.name);
    }
    put_first(body, &change->before, id);
    return ST_OK;
}

/* ---- does traffic follow? ---- */

void cloudflare_warn_balancer(const struct record_change *change, struct record_warning *out)
{
    struct json_span status = json_span_text(change->before.status);
    char id[CLOUDFLARE_ID_BYTES] = "";
    char trouble[32] = "";
    if (!find_pool(change, id)) {
        return; /* the plan refuses such a target */
    }
    bool has_trouble =
        json_get_text(json_member(json_get(status, "troubles"), id), "", trouble, sizeof(trouble));
    bool has_affinity = json_is_true(status, "has_affinity");
    out->is_unwell = has_trouble || has_affinity;
    (void)snprintf(
        out->text, sizeof(out->text), "%s%s%s%s%s", has_trouble ? "the target pool " : "", trouble,
        has_trouble ? ", so the load balancer prefers other pools" : "",
        has_trouble && has_affinity ? "; " : "",
        has_affinity
            ? "session affinity keeps existing sessions in the old pool while it is healthy"
            : "");
}

/* "ID,ID," with ids cut to equal lengths. An empty prefix matches all load balancers. */
void cloudflare_name_change(const struct record_change *changes, size_t count, char *out,
                            size_t bytes)
{
    size_t balancers = 0;
    size_t length = 0;
    for (size_t i = 0; i < count; i++) {
        balancers += cloudflare_is_balancer(&changes[i].before);
    }
    size_t width = balancers > 0 ? (bytes - 1) / balancers : 0;
    out[0] = '\0';
    for (size_t i = 0; i < count && length + 1 < bytes; i++) {
        char id[CLOUDFLARE_ID_BYTES] = "";
        if (json_get_text(balancer_of(&changes[i].before), "id", id, sizeof(id))) {
            (void)snprintf(out + length, bytes - length, "%.*s,", width > 0 ? (int)width - 1 : 0,
                           id);
            length = strlen(out);
        }
    }
}

static bool is_of_change(const char *change, struct json_span balancer)
{
    char id[CLOUDFLARE_ID_BYTES] = "";
    (void)json_get_text(balancer, "id", id, sizeof(id));
    for (const char *end = strchr(change, ','); end != NULL; end = strchr(change, ',')) {
        if (strncmp(id, change, (size_t)(end - change)) == 0) {
            return true;
        }
        change = end + 1;
    }
    return false;
}

/* The enabled pool whose id is this JSON string; missing when there is none. */
static struct json_span enabled_pool(const struct strbuf *pools, struct json_span id)
{
    char text[CLOUDFLARE_ID_BYTES] = "";
    (void)json_get_text(id, "", text, sizeof(text));
    for (struct json_list list = json_list(json_span_buf(pools), ""); json_list_object(&list);) {
        if (json_is_text(list.item, "id", text) && !is_disabled(list.item)) {
            return list.item;
        }
    }
    return json_span(NULL, 0);
}

/* Users go to the first pool without trouble, or else to the fallback pool whatever its health. */
static enum fs_status check_balancer_traffic(struct json_span balancer, const struct strbuf *pools,
                                             struct err *err)
{
    struct json_span first = {NULL, 0};
    struct json_span serving = enabled_pool(pools, json_get(balancer, "fallback_pool"));
    char name[128] = "", wanted[64] = "", other[64] = "none";
    for (struct json_list order = json_list(balancer, "default_pools"); json_list_string(&order);) {
        struct json_span pool = enabled_pool(pools, order.item);
        first = first.length > 0 ? first : pool;
        if (pool.length > 0 && skip_reason(pool) == NULL) {
            serving = pool;
            break;
        }
    }
    if (first.length > 0 && first.text == serving.text) {
        return ST_OK;
    }
    (void)json_get_text(balancer, "name", name, sizeof(name));
    if (first.length == 0) {
        return err_set(err, ST_REFUSED, "%s: all default pools of the load balancer are disabled",
                       name);
    }
    (void)json_get_text(first, "name", wanted, sizeof(wanted));
    (void)json_get_text(serving, "name", other, sizeof(other));
    return err_set(err, ST_REFUSED,
                   "%s: pool %s is now first but %s, so the load balancer sends users to pool %s",
                   name, wanted, skip_reason(first), other);
}

enum fs_status cloudflare_check_traffic(const char *change, const struct strbuf *balancers,
                                        const struct strbuf *pools, struct err *err)
{
    for (struct json_list list = json_list(json_span_buf(balancers), "");
         json_list_object(&list);) {
        if (!is_disabled(list.item) && is_of_change(change, list.item)) {
            TRY(check_balancer_traffic(list.item, pools, err));
        }
    }
    return ST_OK;
}
