/*
 * cloudflare_pool.c - load balancers of Cloudflare: users go to the first healthy pool, and a flip makes another the first.
 *
 * Why:   a load balancer takes precedence over the DNS records of its name. Switching a pool off would end its health
 *        checks, too, so that nobody would see it come back: pools are only put in another order.
 * How:   the values of such a set are the addresses of the first pool. The detail keeps those of all pools, the order and
 *        the fallback, so that a change and its way back need no further question.
 * See:   tests/unit/providers/cloudflare/test_cloudflare.c
 */
#include <string.h>

#include "cloudflare.h"
#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "farshore/core/json.h"

/* The text of a member; false when it is none, or too long. */
static bool member_text(const char *object, size_t bytes, const char *name, char *out, size_t room)
{
    const char *value = NULL;
    size_t length = 0;
    return edit_find(object, bytes, name, &value, &length) &&
           json_value_text(value, length, out, room);
}

/* "true" or "false", where the member has it. */
static bool is_word(const char *object, size_t bytes, const char *name, const char *word)
{
    const char *value = NULL;
    size_t length = 0;
    return edit_find(object, bytes, name, &value, &length) && length == strlen(word) &&
           memcmp(value, word, length) == 0;
}

/* Is there anything in an object or array? */
static bool is_filled(const char *object, size_t bytes, const char *name)
{
    struct json_reader in;
    const char *value = NULL;
    size_t length = 0;
    if (!edit_find(object, bytes, name, &value, &length)) {
        return false;
    }
    json_begin(&in, value, length);
    enum json_token first = json_next(&in);
    enum json_token next = json_next(&in);
    return (first == JSON_OBJECT || first == JSON_ARRAY) && next != JSON_OBJECT_END &&
           next != JSON_ARRAY_END;
}

bool cloudflare_find_balancer(const struct strbuf *list, const char *name, const char **balancer,
                              size_t *bytes)
{
    struct json_reader in;
    char own[260];
    bool is_found = false;
    json_begin(&in, list->text, list->length);
    if (json_next(&in) != JSON_ARRAY) {
        return false;
    }
    while (!is_found && json_object_element(&in, balancer, bytes)) {
        struct strbuf text;
        strbuf_init(&text, alloc_heap());
        if (member_text(*balancer, *bytes, "name", own, sizeof(own))) {
            provider_put_name(&text, own);
        }
        is_found = strcmp(text.text, name) == 0 && !is_word(*balancer, *bytes, "enabled", "false");
        strbuf_destroy(&text);
    }
    return is_found;
}

/* ---- reading ---- */

static bool has_value(const char *array, size_t bytes, const char *value)
{
    struct json_reader in;
    json_begin(&in, array, bytes);
    bool is_list = json_next(&in) == JSON_ARRAY;
    while (is_list && json_text_element(&in)) {
        if (json_key_is(&in, value)) {
            return true;
        }
    }
    return false;
}

/* Others of the account may have the same addresses, and another port, host or monitor. */
static bool is_own_pool(const char *balancer, size_t bytes, const char *id)
{
    const char *order = NULL;
    size_t length = 0;
    char fallback[CLOUDFLARE_ID_BYTES] = "";
    (void)member_text(balancer, bytes, "fallback_pool", fallback, sizeof(fallback));
    return strcmp(fallback, id) == 0 ||
           (edit_find(balancer, bytes, "default_pools", &order, &length) &&
            has_value(order, length, id));
}

/* Why the order of its pools does not say where users go; NULL: it does. */
static const char *steering_of(const char *balancer, size_t bytes)
{
    static const char *const maps[] = {"region_pools", "country_pools", "pop_pools"};
    char policy[40] = "";
    (void)member_text(balancer, bytes, "steering_policy", policy, sizeof(policy));
    if (policy[0] != '\0' && strcmp(policy, "off") != 0) {
        return "its steering policy is not \"off\"";
    }
    for (size_t i = 0; policy[0] == '\0' && i < sizeof(maps) / sizeof(maps[0]); i++) {
        if (is_filled(balancer, bytes, maps[i])) {
            return "it has pools for places";
        }
    }
    return is_filled(balancer, bytes, "rules") ? "it has rules of its own" : NULL;
}

/* False: it is of the other family of addresses. What is neither is told as it stands: users go there, too. */
static bool put_address(struct strbuf *out, const char *type, const char *address)
{
    size_t length = strlen(address);
    bool is_other = false;
    struct strbuf other;
    strbuf_init(&other, alloc_heap());
    if (strcmp(type, "CNAME") != 0) {
        const char *family = strcmp(type, "A") == 0 ? "AAAA" : "A";
        is_other = provider_put_value(&other, family, address, length);
    }
    strbuf_destroy(&other);
    if (!is_other) {
        (void)provider_put_value(out, type, address, length);
    }
    return !is_other;
}

/* The addresses of a pool that count for the type, as a JSON array. False: it gets no traffic. */
static bool put_addresses(struct strbuf *out, const char *pool, size_t bytes, const char *type)
{
    struct json_reader in;
    const char *origins = NULL;
    const char *origin = NULL;
    size_t length = 0;
    size_t origin_bytes = 0;
    char address[260];
    const char *before = "[";
    if (is_word(pool, bytes, "enabled", "false") ||
        !edit_find(pool, bytes, "origins", &origins, &length)) {
        return false;
    }
    json_begin(&in, origins, length);
    if (json_next(&in) != JSON_ARRAY) {
        return false;
    }
    while (json_object_element(&in, &origin, &origin_bytes)) {
        struct strbuf value;
        strbuf_init(&value, alloc_heap());
        if (!is_word(origin, origin_bytes, "enabled", "false") &&
            member_text(origin, origin_bytes, "address", address, sizeof(address)) &&
            put_address(&value, type, address)) {
            strbuf_put(out, before);
            strbuf_put_json(out, value.text);
            before = ",";
        }
        strbuf_destroy(&value);
    }
    strbuf_put(out, before[0] == ',' ? "]" : "[]");
    return before[0] == ',';
}

/* {"ID":["192.0.2.10"]} of the balancer's pools that get traffic. */
static void put_pools(struct strbuf *out, const struct strbuf *pools, const char *type,
                      const char *balancer, size_t balancer_bytes)
{
    struct json_reader in;
    const char *pool = NULL;
    size_t bytes = 0;
    char id[CLOUDFLARE_ID_BYTES];
    const char *before = "{\"";
    json_begin(&in, pools->text, pools->length);
    bool is_list = json_next(&in) == JSON_ARRAY;
    while (is_list && json_object_element(&in, &pool, &bytes)) {
        struct strbuf addresses;
        strbuf_init(&addresses, alloc_heap());
        if (member_text(pool, bytes, "id", id, sizeof(id)) && cloudflare_is_id(id) &&
            is_own_pool(balancer, balancer_bytes, id) &&
            put_addresses(&addresses, pool, bytes, type)) {
            strbuf_put_parts(out, (const char *const[]){before, id, "\":", addresses.text, NULL});
            before = ",\"";
        }
        strbuf_destroy(&addresses);
    }
    strbuf_put(out, before[0] == ',' ? "}" : "{}");
}

/* The addresses of the first of its pools that gets traffic; false: none does. */
static bool first_pool(const char *detail, const char **addresses, size_t *bytes)
{
    struct json_reader in;
    const char *balancer = NULL;
    const char *pools = NULL;
    const char *order = NULL;
    size_t balancer_bytes = 0;
    size_t pools_bytes = 0;
    size_t length = 0;
    char id[CLOUDFLARE_ID_BYTES];
    if (!edit_find(detail, strlen(detail), "balancer", &balancer, &balancer_bytes) ||
        !edit_find(detail, strlen(detail), "pools", &pools, &pools_bytes) ||
        !edit_find(balancer, balancer_bytes, "default_pools", &order, &length)) {
        return false;
    }
    json_begin(&in, order, length);
    bool is_found = false;
    bool is_list = json_next(&in) == JSON_ARRAY;
    while (is_list && !is_found && json_text_element(&in)) {
        (void)json_token_text(&in, id, sizeof(id));
        is_found = edit_find(pools, pools_bytes, id, addresses, bytes);
    }
    return is_found;
}

enum fs_status cloudflare_tell_balancer(struct set_draft *draft, size_t set,
                                        const struct record_set *wanted, const char *balancer,
                                        size_t bytes, const struct strbuf *pools, struct err *err)
{
    static const char *const members[] = {"id", "modified_on", "default_pools", "fallback_pool",
                                          NULL};
    struct json_reader in;
    struct strbuf detail;
    const char *addresses = NULL;
    size_t length = 0;
    uint64_t ttl_s = json_member_u64(balancer, bytes, "ttl");
    const char *steering = steering_of(balancer, bytes);
    if (steering != NULL) {
        return err_set(err, ST_UNSUPPORTED, "%s: a load balancer that is not changed here: %s",
                       wanted->name, steering);
    }
    strbuf_init(&detail, alloc_heap());
    strbuf_put(&detail, "{\"balancer\":{");
    cloudflare_put_members(&detail, balancer, bytes, members);
    strbuf_put(&detail, "},\"pools\":");
    put_pools(&detail, pools, wanted->type, balancer, bytes);
    strbuf_put_char(&detail, '}');
    if (first_pool(detail.text, &addresses, &length)) {
        json_begin(&in, addresses, length);
        (void)json_next(&in);
        while (json_text_element(&in)) {
            draft_put(draft, set, in.token, in.token_length); /* we wrote it: nothing is escaped */
        }
    }
    bool is_proxied = is_word(balancer, bytes, "proxied", "true");
    draft_tell(draft, set,
               &(struct record_set){.ttl_s = ttl_s > 0 ? (int64_t)ttl_s : CLOUDFLARE_BALANCER_TTL_S,
                                    .how = "pool",
                                    .detail = detail.text,
                                    .is_proxied = is_proxied});
    draft->has_failed = draft->has_failed || detail.has_failed;
    strbuf_destroy(&detail);
    return ST_OK;
}

/* ---- changing ---- */

static bool balancer_of(const struct record_set *set, const char **balancer, size_t *bytes)
{
    return set->detail != NULL &&
           edit_find(set->detail, strlen(set->detail), "balancer", balancer, bytes);
}

/* By its detail: a run's journal keeps nothing else of what was read. */
bool cloudflare_is_balancer(const struct record_set *set)
{
    const char *balancer = NULL;
    size_t bytes = 0;
    return balancer_of(set, &balancer, &bytes);
}

bool cloudflare_is_same_balancer(const struct record_set *before, const struct record_set *now)
{
    const char *old = NULL;
    const char *new = NULL;
    size_t old_bytes = 0;
    size_t new_bytes = 0;
    bool is_same = balancer_of(before, &old, &old_bytes) && balancer_of(now, &new, &new_bytes) &&
                   old_bytes == new_bytes && memcmp(old, new, old_bytes) == 0 &&
                   before->value_count == now->value_count;
    for (size_t i = 0; is_same && i < now->value_count; i++) {
        is_same = strcmp(before->values[i], now->values[i]) == 0;
    }
    return is_same;
}

/* Are the texts of an array the values of a set, no matter how often they stand there? */
static bool is_exactly(const char *array, size_t bytes, const struct record_set *set)
{
    struct json_reader in;
    for (size_t i = 0; i < set->value_count; i++) {
        if (!has_value(array, bytes, set->values[i])) {
            return false;
        }
    }
    json_begin(&in, array, bytes);
    bool is_it = json_next(&in) == JSON_ARRAY;
    while (is_it && json_text_element(&in)) {
        bool is_there = false;
        for (size_t i = 0; i < set->value_count; i++) {
            is_there = is_there || json_key_is(&in, set->values[i]);
        }
        is_it = is_there;
    }
    return is_it;
}

static bool find_pool(const struct record_change *change, char *id)
{
    struct json_reader in;
    const char *pools = NULL;
    const char *addresses = NULL;
    size_t pools_bytes = 0;
    size_t length = 0;
    const char *detail = change->before.detail;
    if (!edit_find(detail, strlen(detail), "pools", &pools, &pools_bytes)) {
        return false;
    }
    json_begin(&in, pools, pools_bytes);
    if (json_next(&in) != JSON_OBJECT) {
        return false;
    }
    while (json_key(&in)) {
        (void)json_token_text(&in, id, CLOUDFLARE_ID_BYTES);
        if (json_read_raw(&in, &addresses, &length) &&
            is_exactly(addresses, length, &change->after)) {
            return cloudflare_is_id(id);
        }
    }
    return false;
}

/* The pool first, and behind it the others as they stand. */
static void put_first(struct strbuf *body, const char *balancer, size_t bytes, const char *id)
{
    struct json_reader in;
    const char *order = NULL;
    size_t length = 0;
    char other[CLOUDFLARE_ID_BYTES];
    strbuf_put_parts(body, (const char *const[]){"{\"default_pools\":[\"", id, "\"", NULL});
    if (edit_find(balancer, bytes, "default_pools", &order, &length)) {
        json_begin(&in, order, length);
        bool is_list = json_next(&in) == JSON_ARRAY;
        while (is_list && json_text_element(&in)) {
            (void)json_token_text(&in, other, sizeof(other));
            if (strcmp(other, id) != 0 && cloudflare_is_id(other)) {
                strbuf_put_parts(body, (const char *const[]){",\"", other, "\"", NULL});
            }
        }
    }
    strbuf_put_parts(body, (const char *const[]){"],\"fallback_pool\":\"", id, "\"}", NULL});
}

enum fs_status cloudflare_put_order(struct strbuf *path, struct strbuf *body,
                                    const struct record_change *change, struct err *err)
{
    static const char *const order[] = {"default_pools", "fallback_pool", NULL};
    const char *balancer = NULL;
    const char *was = NULL;
    size_t bytes = 0;
    size_t was_bytes = 0;
    char id[CLOUDFLARE_ID_BYTES] = "";
    if (!balancer_of(&change->before, &balancer, &bytes) ||
        !member_text(balancer, bytes, "id", id, sizeof(id)) || !cloudflare_is_id(id)) {
        return err_set(err, ST_INVALID, "%s: not a load balancer as it was read",
                       change->before.name);
    }
    strbuf_put_parts(path, (const char *const[]){"/load_balancers/", id, NULL});
    if (!text_equal(change->before.detail, change->after.detail) &&
        balancer_of(&change->after, &was, &was_bytes)) {
        strbuf_put_char(body, '{');
        cloudflare_put_members(body, was, was_bytes, order);
        strbuf_put_char(body, '}');
        return ST_OK;
    }
    if (!find_pool(change, id)) {
        return err_set(err, ST_INVALID,
                       "%s: no pool of its load balancer has exactly these addresses",
                       change->after.name);
    }
    put_first(body, balancer, bytes, id);
    return ST_OK;
}
