/*
 * discovery.c - look-ups in what was discovered, and the use of each login.
 */
#include "farshore/discovery/discovery.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/actions/own_streams.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/config/config_schema.h"
#include "farshore/core/formats/account_shares.h"
#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/util/wide.h"

/* For farshore's buckets, its journal and the canary. */
#define AMPLE_BYTES (INT64_C(128) << 20)
#define AMPLE_STREAMS (OWN_STREAM_COUNT + 2)

void discovery_free(struct discovery *found)
{
    if (found != NULL) {
        free(found->accounts);
        free(found->streams);
        free(found);
    }
}

bool discovery_add_url(struct discovery_urls *urls, const char *url)
{
    size_t length = strlen(url);
    if (length >= DISCOVERY_URL_BYTES || config_value_problem(KIND_NATS_URL, url, length) != NULL) {
        return false;
    }
    size_t at = 0; /* sorted, so that the order of the replies does not show in the file */
    while (at < urls->count && strcmp(urls->rows[at], url) < 0) {
        at++;
    }
    if (urls->count < DISCOVERY_URLS && (at == urls->count || strcmp(urls->rows[at], url) != 0)) {
        memmove(urls->rows + at + 1, urls->rows + at, (urls->count - at) * DISCOVERY_URL_BYTES);
        text_copy(urls->rows[at], DISCOVERY_URL_BYTES, url);
        urls->count++;
    }
    return true;
}

void discovery_keep_tls(struct discovery_urls *urls, const struct discovery_urls *given)
{
    struct discovery_urls secure = {0};
    bool is_tls = false;
    for (size_t i = 0; i < given->count; i++) {
        is_tls = is_tls || strncmp(given->rows[i], "tls:", strlen("tls:")) == 0;
    }
    for (size_t i = 0; i < urls->count; i++) {
        char url[DISCOVERY_URL_BYTES + 4];
        snprintf(url, sizeof(url), "tls%s", urls->rows[i] + strcspn(urls->rows[i], ":"));
        (void)discovery_add_url(&secure, url);
    }
    if (is_tls) {
        *urls = secure;
    }
}

const struct discovery_server *discovery_find_server(const struct discovery *found, const char *id)
{
    for (size_t i = 0; i < found->server_count; i++) {
        if (strcmp(found->servers[i].id, id) == 0) {
            return &found->servers[i];
        }
    }
    return NULL;
}

const struct discovery_account *discovery_find_account(const struct discovery *found,
                                                       size_t jetstream, const char *key)
{
    for (size_t i = 0; i < found->account_count; i++) {
        if (found->accounts[i].jetstream == jetstream &&
            strcmp(found->accounts[i].id.key, key) == 0) {
            return &found->accounts[i];
        }
    }
    return NULL;
}

size_t discovery_jetstream_of(const struct discovery *found, const struct discovery_region *region)
{
    return found->is_by_domain ? (size_t)(region - found->regions) + 1 : 0;
}

bool discovery_is_twin(const struct account_id *a, const struct account_id *b)
{
    return strcmp(a->key, b->key) == 0 || (a->name[0] != '\0' && strcmp(a->name, b->name) == 0);
}

static bool is_listed_before(const struct discovery_region *a, const struct discovery_region *b)
{
    return a->role != b->role ? a->role < b->role : strcmp(a->name, b->name) < 0;
}

const struct discovery_region *discovery_next_region(const struct discovery *found,
                                                     const struct discovery_region *previous)
{
    const struct discovery_region *next = NULL;
    for (size_t i = 0; i < found->region_count; i++) {
        const struct discovery_region *region = &found->regions[i];
        if (!region->is_left_out && (previous == NULL || is_listed_before(previous, region)) &&
            (next == NULL || is_listed_before(region, next))) {
            next = region;
        }
    }
    return next;
}

size_t discovery_missing_servers(const struct discovery *found)
{
    uint64_t answered = found->edge_peers;
    uint64_t expected = found->meta_size; /* or else each region has one */
    for (size_t i = 0; i < found->region_count; i++) {
        expected =
            (uint64_t)wide_add(wide_signed(expected), wide_signed(found->regions[i].meta_size));
    }
    for (size_t i = 0; i < found->server_count; i++) {
        answered += found->servers[i].has_jetstream ? 1 : 0;
    }
    return expected > answered ? (size_t)(expected - answered) : 0;
}

/* ---- the use of each login ---- */

bool discovery_has_app_login(const struct discovery *found)
{
    for (size_t i = 0; i < found->login_count; i++) {
        if (found->logins[i].use == DISCOVERY_APP) {
            return true;
        }
    }
    return false;
}

const struct discovery_login *discovery_system_login(const struct discovery *found,
                                                     size_t jetstream)
{
    for (size_t i = 0; i < found->login_count; i++) {
        if (found->logins[i].use == DISCOVERY_SYSTEM && found->logins[i].jetstream == jetstream) {
            return &found->logins[i];
        }
    }
    return NULL;
}

static bool is_system_account(const struct discovery *found, const struct discovery_login *login)
{
    const char *system = login->jetstream != 0 ? login->system_account : found->system_account;
    return login->account.key[0] != '\0' ? strcmp(login->account.key, system) == 0
                                         : login->can_monitor;
}

/* An application account may import the system requests; the system account is preferred to it. */
static size_t choose_system(const struct discovery *found, size_t jetstream)
{
    size_t chosen = found->login_count;
    for (size_t i = found->login_count; i-- > 0;) {
        const struct discovery_login *login = &found->logins[i];
        if (login->can_monitor && login->jetstream == jetstream &&
            (chosen == found->login_count || is_system_account(found, login) ||
             !is_system_account(found, &found->logins[chosen]))) {
            chosen = i;
        }
    }
    return chosen;
}

/*
 * farshore's buckets are in the account of the first application login. That must be the account
 * which has them already, and else the same one for every operator who gives the same accounts.
 * So space decides only between accounts that are short of it, and then the name FARSHORE. Across domains an account counts
 * with its twin, so that both regions get the same order.
 */
static int rank(const struct discovery *found, const struct discovery_login *login)
{
    int best = login->account.key[0] != '\0' ? 4 : 5;
    if (login->use != DISCOVERY_APP) {
        return login->use == DISCOVERY_SYSTEM ? 0 : 6;
    }
    for (size_t i = 0; i < found->account_count; i++) {
        const struct discovery_account *account = &found->accounts[i];
        int own = account->has_lock ? 1 : account->streams > 0 ? 2 : 3;
        bool is_it = account->jetstream == login->jetstream
                         ? strcmp(account->id.key, login->account.key) == 0
                         : discovery_is_twin(&account->id, &login->account);
        best = is_it && own < best ? own : best;
    }
    return best;
}

void discovery_take_limits(struct discovery_login *login, struct json_span info)
{
    for (size_t i = 0; i < ARRAY_COUNT(login->lacking_bytes); i++) {
        int64_t replicas = (int64_t)i + 1, left = AMPLE_BYTES;
        const struct account_tier tier = account_tier_of(info, replicas);
        if (!account_tier_has_place(&tier, AMPLE_STREAMS) ||
            json_u64(info, "error.err_code") == JS_ERR_NOT_ENABLED) {
            left = 0;
        } else if (tier.limit_bytes[0] >= 0) {
            int64_t unreserved = account_tier_reservable(&tier, &(struct reservations){0}, false);
            int64_t unused = tier.free_bytes[0] / replicas;
            left = wide_clamp(unused < unreserved ? unused : unreserved, 0, AMPLE_BYTES);
        }
        login->lacking_bytes[i] = AMPLE_BYTES - left;
    }
}

static int64_t lack_of(const struct discovery *found, const struct discovery_login *login)
{
    size_t servers = 1;
    for (size_t i = 0; i < found->region_count; i++) {
        if (strcmp(found->regions[i].name, found->lock_region) == 0) {
            servers = found->regions[i].servers;
        }
    }
    return login->lacking_bytes[own_streams_replicas((unsigned)servers) - 1];
}

static bool is_before(const struct discovery *found, const struct discovery_login *a,
                      const struct discovery_login *b)
{
    int rank_a = rank(found, a), rank_b = rank(found, b), order = rank_a - rank_b;
    bool is_choice = rank_a >= 2 && rank_a <= 4 && rank_b >= 2 && rank_b <= 4;
    if (is_choice && lack_of(found, a) != lack_of(found, b)) {
        return lack_of(found, a) < lack_of(found, b);
    }
    bool is_own = strcmp(a->account.name, SHARE_HOME_NAME) == 0;
    if (is_choice && is_own != (strcmp(b->account.name, SHARE_HOME_NAME) == 0)) {
        return is_own;
    }
    order = order != 0 ? order : strcmp(a->account.name, b->account.name);
    return (order != 0 ? order : strcmp(a->account.key, b->account.key)) < 0;
}

static bool is_spare(const struct discovery *found, size_t index)
{
    const struct discovery_login *login = &found->logins[index];
    for (size_t i = 0; i < index && login->account.key[0] != '\0'; i++) {
        if (found->logins[i].use == DISCOVERY_APP &&
            found->logins[i].jetstream == login->jetstream &&
            strcmp(found->logins[i].account.key, login->account.key) == 0) {
            return true;
        }
    }
    return is_system_account(found, login);
}

void discovery_assign_logins(struct discovery *found)
{
    for (size_t i = 0; i < found->login_count; i++) {
        struct discovery_login *login = &found->logins[i];
        const struct discovery_account *account =
            discovery_find_account(found, login->jetstream, login->account.key);
        bool is_outside =
            found->is_by_domain && (login->jetstream == 0 || login->server_id[0] == '\0' ||
                                    found->regions[login->jetstream - 1].is_left_out);
        if (account != NULL) {
            login->account = account->id;
        }
        if (login->account.name[0] == '\0') {
            text_copy(login->account.name, sizeof(login->account.name), login->account.key);
        }
        if (is_outside || i == choose_system(found, login->jetstream)) {
            login->use = is_outside ? DISCOVERY_OUTSIDE : DISCOVERY_SYSTEM;
        } else {
            login->use = is_spare(found, i) ? DISCOVERY_SPARE : DISCOVERY_APP;
        }
        size_t at = i;
        for (; at > 0 && is_before(found, login, &found->logins[found->order[at - 1]]); at--) {
            found->order[at] = found->order[at - 1];
        }
        found->order[at] = i;
    }
}
