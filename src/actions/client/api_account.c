/*
 * api_account.c - choose the connection for a request, and establish each connection's account.
 *
 * Why:   stream names repeat between accounts: a fence on the wrong connection fences another stream.
 * How:   a thread that waits for a connection sends the requests: USER.INFO on the connection itself,
 *        and, where that is not answered, CONNZ on a connection of the system account.
 * Rules: only a server's answer about the present connection counts. Nothing is inferred from the
 *        configuration or from credentials, which an auth callout may put into any account.
 * See:   include/farshore/actions/api_logins.h; tests/unit/actions/client/test_api_account.c
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/login_refusal.h"
#include "farshore/core/util/wide.h"

#define RETRY_NS (300 * NS_PER_MS)     /* between two requests about one connection */
#define RETRY_EACH_NS (10 * NS_PER_MS) /* or so long for each connection, if that is more */
/* api_accounts() waits this long to connect, and again for a reply */
#define IDENTIFY_TIMEOUT_NS (5 * NS_PER_S)
#define FIRST_CONNECT_NS (2 * NS_PER_S) /* one-time wait for a connection's first attempt */
#define RECONNECT_NS                                                                               \
    NS_PER_S /* a lost connection finds another server of its region in this time */

/* ---- establishing accounts ---- */

static bool is_known(const struct api_link *link)
{
    return link->identity.account.key[0] != '\0';
}

/* The tag of a request about a connection's account. */
struct identity_tag {
    struct api_link *about;
    uint64_t search;
};

void api_on_identity_reply(void *context, const struct nats_reply *reply)
{
    struct api_pool *pool = context;
    const struct nats_message *message = reply->message;
    struct identity_tag tag;
    struct account_id account;
    memcpy(&tag, reply->request->tag, sizeof(tag));
    struct api_link *link = tag.about;
    bool is_own = reply->request->link == &link->nats;
    LOCK_SCOPE(&pool->mutex);
    if (link->identity.search == tag.search && !is_known(link)) {
        if (is_own ? account_read_user_info(message->data, message->length, &account)
                   : account_read_connz(message->data, message->length, link->status.server_id,
                                        link->status.client_id, &account)) {
            link->identity.account = account;
            link->identity.has_user_info = is_own;
        } else if (is_own && !link->identity.was_looked_up) {
            link->identity.due_ns = 0; /* no responders: CONNZ need not wait */
        }
        pthread_cond_broadcast(&pool->changed);
    }
}

/* Releases the mutex while sending, as the reply hook takes it. Lost requests are resent. */
static void send_identity_request(struct api_pool *pool, struct api_link *by,
                                  struct identity_tag tag, const char *subject, const char *body)
{
    pthread_mutex_unlock(&pool->mutex);
    (void)nats_request_send(&by->nats, &(struct nats_outgoing){.subject = subject, .body = body},
                            &(struct nats_request_options){.tag = &tag, .tag_bytes = sizeof(tag)},
                            NULL);
    pthread_mutex_lock(&pool->mutex);
}

/* Send CONNZ on each of the region's system logins: one may lack the permission or a route. */
static void send_connz(struct api_pool *pool, struct api_link *link)
{
    const struct identity_tag tag = {link, link->identity.search};
    TEXT_BUF(body);
    account_connz_request(link->status.client_id, &body);
    for (size_t i = 0; i < pool->link_count && !body.has_failed; i++) {
        struct api_link *by = &pool->links[i];
        if (by->use != API_USE_APP && by->is_up && text_equal(by->region, link->region)) {
            send_identity_request(pool, by, tag, SYS_PING_CONNZ, body.text);
        }
    }
}

/* Send the requests that are due. Every server answers a CONNZ, so many logins repeat theirs less often. */
static void identify(struct api_pool *pool)
{
    for (size_t i = 0; i < pool->link_count; i++) {
        struct api_link *link = &pool->links[i];
        struct api_identity *identity = &link->identity;
        int64_t now_ns = clock_mono_ns();
        if (link->use != API_USE_APP || !link->is_up || is_known(link) ||
            now_ns < identity->due_ns) {
            continue;
        }
        bool is_first = identity->search == 0;
        if (is_first) {
            identity->search = ++pool->last_search;
            identity->first_ns = now_ns;
        }
        identity->due_ns = now_ns + wide_later(RETRY_NS, (int64_t)pool->link_count * RETRY_EACH_NS);
        identity->was_looked_up = !is_first;
        if (!identity->is_denied) {
            send_identity_request(pool, link, (struct identity_tag){link, identity->search},
                                  SYS_USER_INFO, NULL);
        }
        if (!is_first) {
            send_connz(pool, link);
        }
    }
}

/* Wait for a change, at most until the next request is due. Returns false at the deadline. */
static bool wait_for_change(struct api_pool *pool, int64_t until_ns)
{
    int64_t next_ns = clock_mono_ns() + RETRY_NS / 3;
    return api_wait_until(pool, next_ns < until_ns ? next_ns : until_ns) || next_ns < until_ns;
}

/* ---- choosing a connection ---- */

/* Returns region, or NULL (any region) if it has no login for that use. */
static const char *region_with(const struct api_pool *pool, const char *region, enum api_use use)
{
    for (size_t i = 0; i < pool->link_count && region != NULL; i++) {
        if (pool->links[i].use == use && strcmp(pool->links[i].region, region) == 0) {
            return region;
        }
    }
    return NULL;
}

static bool is_of(const struct api_link *link, const char *region, enum api_use use)
{
    return link->use == use && (region == NULL || strcmp(link->region, region) == 0);
}

/* Is the connection in the handle's account, or might it turn out to be? */
static bool may_serve(const struct api *api, const struct api_link *link)
{
    const struct account_id *account = &link->identity.account;
    if (link->use != API_USE_APP || api->key[0] == '\0') {
        return link->position == 0;
    }
    return !is_known(link) || strcmp(account->key, api->key) == 0 ||
           strcmp(account->name, api->key) == 0;
}

bool api_is_ready(const struct api *api, const struct api_link *link)
{
    bool needs_account = link->use == API_USE_APP && api->key[0] != '\0';
    return link->is_up && may_serve(api, link) && (!needs_account || is_known(link));
}

static int rank(const struct api *api, const struct api_link *link)
{
    return api_is_ready(api, link) ? 3 : link->is_up ? 2 : link->nats.conn != NULL ? 1 : 0;
}

struct api_link *api_find_link(const struct api *api, const char *region, bool is_system)
{
    struct api_pool *pool = api->pool;
    enum api_use use = is_system ? API_USE_SYSTEM : API_USE_APP;
    struct api_link *found = NULL;
    /* In another domain, the request would reach a different stream of the same name. */
    if (!strategy_is_across_domains(api_strategy(api))) {
        region = region_with(pool, region, use);
    } else if (region == NULL) {
        return NULL;
    }
    for (size_t i = 0; i < pool->link_count; i++) {
        struct api_link *link = &pool->links[i];
        if (is_of(link, region, use) && may_serve(api, link) &&
            (found == NULL || rank(api, link) > rank(api, found))) {
            found = link;
        }
    }
    return found;
}

struct api_link *api_await_link(const struct api *api, const char *region, bool is_system,
                                int64_t until_ns)
{
    struct api_link *link = api_find_link(api, region, is_system);
    for (bool has_time = true; has_time && link != NULL && !api_is_ready(api, link);) {
        if (api->key[0] != '\0') {
            identify(api->pool);
        }
        link = api_find_link(api, region, is_system);
        if (link != NULL && !api_is_ready(api, link)) {
            has_time = wait_for_change(api->pool, until_ns);
            link = api_find_link(api, region, is_system);
        }
    }
    return link;
}

static void why_unknown(const struct api_link *link, char *out, size_t out_bytes)
{
    if (link->is_inbox_denied) {
        (void)snprintf(out, out_bytes, "a user in %s may not subscribe to its inbox, %.*s.>",
                       link->region, (int)(strrchr(link->nats.inbox, '.') - link->nats.inbox),
                       link->nats.inbox);
    } else if (link->is_up) {
        (void)snprintf(out, out_bytes,
                       "no server reported the account of operator.app entry %zu in %s; allow it "
                       "to publish to " SYS_USER_INFO ", or `view` to " SYS_PING_CONNZ,
                       link->position + 1, link->region);
    } else {
        (void)snprintf(out, out_bytes, "operator.app entry %zu is not connected to %s%s%s",
                       link->position + 1, link->region, link->status.reason[0] != '\0' ? ": " : "",
                       link->status.reason);
    }
}

void api_why_unready(const struct api *api, const struct api_link *link, bool is_system, char *out,
                     size_t out_bytes)
{
    if (link == NULL && (is_system || api->key[0] == '\0')) {
        (void)snprintf(out, out_bytes, "the configuration has no operator.%s credentials",
                       is_system ? "sys" : "app");
    } else if (link == NULL) {
        (void)snprintf(out, out_bytes, "operator.app has no credentials for account %.200s",
                       api->key);
    } else if (!link->is_up) {
        (void)snprintf(out, out_bytes, "not connected: %s", link->status.reason);
    } else {
        why_unknown(link, out, out_bytes);
    }
}

/*
 * farshore's own streams are stored in one region but reachable through any. After a switchover,
 * the usual region may be the one that fails. src/feeds/kv/own_route.c does the same for readers.
 */
const char *api_route_to(struct api *api, const char *region)
{
    int64_t until_ns = clock_mono_ns() + FIRST_CONNECT_NS;
    LOCK_SCOPE(&api->pool->mutex);
    struct api_link *own = region != NULL ? api_find_link(api, region, false) : NULL;
    while (own != NULL && !own->is_up && !own->is_awaited && own->status.reason[0] == '\0' &&
           api_wait_until(api->pool, until_ns)) {
    }
    bool is_up = own != NULL && own->is_up && text_equal(own->region, region);
    if (own != NULL) {
        own->is_awaited = true;
    }
    const struct api_link *any = api_find_link(api, NULL, false);
    bool is_other = !is_up && any != NULL && any->is_up;
    return is_other ? NULL : region;
}

const char *api_route_beside(struct api *api, const char *region)
{
    const char *other = NULL;
    if (api == NULL) {
        return NULL;
    }
    LOCK_SCOPE(&api->pool->mutex);
    for (size_t i = 0; i < api->pool->link_count && other == NULL; i++) {
        const struct api_link *link = &api->pool->links[i];
        bool is_it = link->use == API_USE_APP && link->is_up && !text_equal(link->region, region);
        other = is_it ? link->region : NULL;
    }
    return other;
}

/* Why the region's connections fail; NULL if it has none, or one is up, refused or on its first attempt. */
static const char *find_connect_error(const struct api_pool *pool, const char *region)
{
    const char *error = NULL;
    for (size_t i = 0; i < pool->link_count; i++) {
        const struct api_link *link = &pool->links[i];
        if (!text_equal(link->region, region) || link->nats.conn == NULL) {
            continue;
        }
        error = link->status.reason;
        if (link->is_up || error[0] == '\0' || login_refusal_of(error) != LOGIN_NOT_REFUSED) {
            return NULL;
        }
    }
    return error;
}

bool api_is_unconnected(struct api *api, const char *region, char why[ERR_TEXT_BYTES])
{
    int64_t until_ns = clock_mono_ns() + RECONNECT_NS;
    LOCK_SCOPE(&api->pool->mutex);
    while (find_connect_error(api->pool, region) != NULL && api_wait_until(api->pool, until_ns)) {
    }
    text_copy(why, ERR_TEXT_BYTES, find_connect_error(api->pool, region));
    return why[0] != '\0';
}

/* ---- the accounts of all logins ---- */

/* Is it still connecting, or being identified? */
static bool is_pending(const struct api_pool *pool, const struct api_link *link)
{
    int64_t now_ns = clock_mono_ns();
    if (!link->is_up) {
        return link->status.reason[0] == '\0' && now_ns < pool->opened_ns + IDENTIFY_TIMEOUT_NS;
    }
    return !is_known(link) &&
           (link->identity.search == 0 || now_ns < link->identity.first_ns + IDENTIFY_TIMEOUT_NS);
}

/* The region whose logins are reported: the wanted one, unless only another is reachable. */
static const char *counting_region(const struct api_pool *pool, const char *wanted)
{
    const char *other = NULL;
    wanted = region_with(pool, wanted, API_USE_APP);
    for (size_t i = 0; i < pool->link_count; i++) {
        const struct api_link *link = &pool->links[i];
        if (wanted != NULL && is_of(link, wanted, API_USE_APP) &&
            (link->is_up || is_pending(pool, link))) {
            return wanted;
        }
        if (other == NULL && link->use == API_USE_APP && link->is_up) {
            other = link->region;
        }
    }
    return other != NULL ? other : wanted;
}

static bool is_any_pending(const struct api_pool *pool, const char *wanted)
{
    const char *region = counting_region(pool, wanted);
    for (size_t i = 0; i < pool->link_count; i++) {
        if (is_of(&pool->links[i], region, API_USE_APP) && is_pending(pool, &pool->links[i])) {
            return true;
        }
    }
    return false;
}

static size_t add_key(struct api_accounts *out, const char *key)
{
    const char *at = out->keys.text;
    for (size_t i = 0; i < out->count; i++, at += strlen(at) + 1) {
        if (strcmp(at, key) == 0) {
            return i;
        }
    }
    strbuf_put_bytes(&out->keys, key, strlen(key) + 1);
    return out->keys.has_failed ? SIZE_MAX : out->count++;
}

void api_accounts(struct api *api, const char *region, struct api_accounts *out)
{
    struct api_pool *pool = api->pool;
    *out = (struct api_accounts){.home = SIZE_MAX};
    strbuf_init(&out->keys, alloc_heap());
    pthread_mutex_lock(&pool->mutex);
    for (identify(pool); is_any_pending(pool, region); identify(pool)) {
        (void)wait_for_change(pool, INT64_MAX);
    }
    region = counting_region(pool, region);
    for (size_t i = 0; i < pool->link_count; i++) {
        const struct api_link *link = &pool->links[i];
        if (!is_of(link, region, API_USE_APP)) {
            continue;
        }
        if (is_known(link)) {
            size_t index = add_key(out, link->identity.account.key);
            out->home = link->position == 0 ? index : out->home;
        } else if (out->unknown[0] == '\0') {
            why_unknown(link, out->unknown, sizeof(out->unknown));
        }
    }
    pthread_mutex_unlock(&pool->mutex);
    if (out->keys.has_failed) {
        text_copy(out->unknown, sizeof(out->unknown), "out of memory");
    }
}
