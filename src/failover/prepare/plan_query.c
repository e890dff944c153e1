/*
 * plan_query.c - query the servers for the lock holder and the owners of a plan's subjects.
 *
 * How:   one direct get reads the lock. STREAM.NAMES finds each subject's owner; the meta leader
 *        answers it from its assignments, even for a stream whose region is dead.
 * See:   guard G6, G5 and G8 in docs/reference/guards.md
 */
#include "farshore/failover/plan_query.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/guards/guard.h"
#include "farshore/core/util/small_json.h"
#include "plan_each.h"

#define WAIT_NS (2 * NS_PER_S)
#define SUBJECT_MOST 1024

/* Returns false if out of memory. The subject must then count as unknown, not as unowned. */
static bool add_owner(struct plan_live_facts *received, const char *account, const char *subject,
                      const char *stream)
{
    if (received->owner_count == received->capacity) {
        size_t more = received->capacity == 0 ? 16 : 2 * received->capacity;
        struct plan_owner *grown = realloc(received->owners, more * sizeof(*grown));
        if (grown == NULL) {
            return false;
        }
        received->owners = grown;
        received->capacity = more;
    }
    struct plan_owner row = {ready_text(&received->texts, account),
                             ready_text(&received->texts, subject),
                             stream != NULL ? ready_text(&received->texts, stream) : NULL};
    if (row.account == NULL || row.subject == NULL || (stream == NULL) != (row.stream == NULL)) {
        return false;
    }
    received->owners[received->owner_count++] = row;
    return true;
}

/* Parse a reply like {"total":1,"streams":["ORDERS"]}; "streams" is null if there is no owner. */
static void take_names(struct plan_live_facts *received, const char *account, const char *subject,
                       struct json_span reply)
{
    size_t before = received->owner_count;
    bool is_reported = json_has(reply, "streams") && json_is_valid(reply);
    for (struct json_list names = json_list(reply, "streams"); json_list_string(&names);) {
        char name[SUBJECT_MOST];
        (void)json_get_text(names.item, "", name, sizeof(name));
        is_reported = add_owner(received, account, subject, name) && is_reported;
    }
    if (is_reported && received->owner_count == before) {
        (void)add_owner(received, account, subject, NULL);
    }
}

bool plan_query_owners(struct api *api, const struct plan *plan, const char *subject,
                       struct api_reply *reply)
{
    TEXT_BUF(body);
    JSON_PUT(&body, JSON_TEXT("subject", subject));
    const struct api_request request = {.region = plan_gives_subjects_in(plan),
                                        .subject = JS_STREAM_NAMES,
                                        .body = body.text,
                                        .wait_ns = WAIT_NS};
    return !body.has_failed && api_read(api, &request, reply, NULL) == ST_OK &&
           reply->outcome == OUTCOME_OK;
}

/* Returns false if the query failed. The caller then stops, as others would time out too. */
static bool query_subject(struct api *api, const struct plan *plan, const char *account,
                          const char *subject, struct plan_live_facts *received)
{
    API_REPLY(reply);
    bool is_reported = plan_query_owners(api, plan, subject, &reply);
    if (is_reported) {
        take_names(received, account, subject, json_span_buf(&reply.body));
    }
    received->is_silent = received->is_silent || !is_reported;
    return is_reported;
}

/* Query the owners of the stream's first `most` subjects. */
static void query_stream_owners(struct api *api, const struct plan *plan,
                                const struct plan_stream *stream, size_t most,
                                struct plan_live_facts *received)
{
    for (struct json_list list = json_list(json_span_text(stream->subjects), "");
         json_list_string(&list);) {
        char subject[SUBJECT_MOST];
        if (most-- == 0 || !json_get_text(list.item, "", subject, sizeof(subject)) ||
            !query_subject(api_in_account(api, stream->account_key), plan, stream->account, subject,
                           received)) {
            return;
        }
    }
}

/* One stream's share of the OWNER_SUBJECTS_MAX subjects, and the results. */
struct owners_part {
    size_t subjects;
    struct plan_live_facts *received; /* NULL: not queried */
};

static bool query_part(struct plan_each *each, uint32_t at)
{
    struct owners_part *part = &((struct owners_part *)each->context)[at];
    part->received = part->subjects > 0 ? calloc(1, sizeof(*part->received)) : NULL;
    if (part->received == NULL) {
        return true;
    }
    ready_facts_begin(&part->received->texts, alloc_heap());
    query_stream_owners(each->api, each->plan, &each->plan->streams[at], part->subjects,
                        part->received);
    return !part->received->is_silent;
}

/* Merge all of a part's rows or none: a subject with some owners missing could appear free. */
static void take_part(struct plan_live_facts *received, struct plan_live_facts *part)
{
    size_t before = received->owner_count;
    for (size_t i = 0; i < part->owner_count; i++) {
        const struct plan_owner *row = &part->owners[i];
        if (!add_owner(received, row->account, row->subject, row->stream)) {
            received->owner_count = before;
            break;
        }
    }
    received->is_silent = received->is_silent || part->is_silent;
    plan_live_facts_end(part);
    free(part);
}

static void query_all_owners(struct api *api, const struct plan *plan,
                             struct plan_live_facts *received)
{
    AUTO_FREE struct owners_part *parts = calloc(plan->stream_count + 1, sizeof(*parts));
    struct plan_each each = {.api = api, .plan = plan, .ask = query_part, .context = parts};
    size_t count = 0;
    if (parts == NULL) {
        return;
    }
    for (uint32_t i = 0; i < plan->stream_count && count < OWNER_SUBJECTS_MAX; i++) {
        struct json_list list = json_list(json_span_text(plan->streams[i].subjects), "");
        while (count < OWNER_SUBJECTS_MAX &&
               plan_live_facts_has_login(received, &plan->streams[i]) && json_list_string(&list)) {
            parts[i].subjects++;
            count++;
        }
    }
    plan_query_each(&each, count);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (parts[i].received != NULL) {
            take_part(received, parts[i].received);
        }
    }
}

static void query_accounts(struct api *api, const char *region, struct plan_live_facts *received)
{
    struct api_accounts accounts;
    struct plan_logins *logins = &received->logins;
    api_accounts(api, region, &accounts);
    received->keys = calloc(accounts.count + 1, sizeof(*received->keys));
    *logins = (struct plan_logins){.is_asked = true, .keys = received->keys};
    const char *key = accounts.keys.text;
    for (size_t i = 0; i < accounts.count && received->keys != NULL; i++, key += strlen(key) + 1) {
        const char *kept = ready_text(&received->texts, key);
        received->keys[logins->count] = kept;
        logins->count += kept != NULL ? 1 : 0;
        logins->home = i == accounts.home ? kept : logins->home;
    }
    if (accounts.unknown[0] != '\0' || logins->count < accounts.count) {
        const char *why = ready_text(&received->texts, accounts.unknown);
        logins->unknown = why != NULL && why[0] != '\0' ? why : "out of memory";
    }
    strbuf_destroy(&accounts.keys);
}

bool plan_live_facts_has_login(const struct plan_live_facts *received,
                               const struct plan_stream *stream)
{
    for (size_t i = 0; i < received->logins.count; i++) {
        if (text_equal(received->logins.keys[i], stream->account_key)) {
            return true;
        }
    }
    return false;
}

struct fetch {
    struct api *api;
    const struct plan *plan;
    const char *region, *run;
    const struct plan_stream *stream;
    struct plan_live_facts *out;
};

/* Wait until each login's account is known. */
static void identify_logins(const struct fetch *fetch)
{
    struct api_accounts accounts;
    api_accounts(fetch->api, fetch->region, &accounts);
    strbuf_destroy(&accounts.keys);
}

/* Of the two parts, only the first stores texts. */
static void fetch_logins(void *context, size_t part)
{
    const struct fetch *fetch = context;
    if (part == 0) {
        query_accounts(fetch->api, fetch->region, fetch->out);
        plan_fetch_moves(fetch->api, fetch->plan->verb, fetch->out->lock_region, fetch->out);
    } else {
        identify_logins(fetch);
        api_permissions(fetch->api, fetch->region, &fetch->out->permissions);
    }
}

static bool sends_through(const struct plan *plan, const char *region)
{
    for (uint32_t i = 0; i < plan->step_count; i++) {
        if (plan->steps[i].stream != NULL && text_equal(plan->steps[i].region, region)) {
            return true;
        }
    }
    return false;
}

static void test_connection(const struct fetch *fetch, const char *region)
{
    struct plan_logins *logins = &fetch->out->logins;
    char why[ERR_TEXT_BYTES];
    if (logins->unconnected == NULL && sends_through(fetch->plan, region) &&
        api_is_unconnected(fetch->api, region, why)) {
        logins->unconnected = ready_text(&fetch->out->texts, region);
        logins->why_unconnected = ready_text(&fetch->out->texts, why);
    }
}

static void fetch_for_plan(struct fetch *fetch)
{
    struct api *api = fetch->api;
    const struct plan *plan = fetch->plan;
    struct plan_live_facts *out = fetch->out;
    api_together(api, 2, fetch_logins, fetch);
    out->logins.permissions = out->permissions.rows;
    out->logins.permission_count = out->permissions.count;
    test_connection(fetch, plan->to);
    if (!verb_has(plan->verb, VERB_NEEDS_DEATH)) {
        test_connection(fetch, plan->from);
    } else if (out->logins.unconnected != NULL && fetch->run == NULL) {
        return; /* every other query would only wait for its timeout */
    }
    plan_fetch_configs(api, plan, out);
    plan_fetch_consumers(api, plan, out);
    plan_fetch_origins(api, plan, out);
    plan_fetch_capacity(api, plan, out);
    plan_fetch_membership(api, plan, out);
    plan_fetch_copies(api, plan, out);
    plan_fetch_link(api, plan, out);
    plan_fetch_watched(api, plan, out);
    if (guard_plan_needs_owners(plan) && !plan->awaits_rescue) {
        query_all_owners(api, plan, out);
    }
}

/* The lock takes three round trips, or seconds if its region is dead, and no other fact depends on it. */
static void fetch_part(void *context, size_t part)
{
    struct fetch *fetch = context;
    struct plan_live_facts *out = fetch->out;
    if (part == 1) {
        if (lock_read(fetch->api, out->lock_region, fetch->run, &out->lock, NULL) != ST_OK) {
            out->lock = (struct lock_view){.state = LOCK_SILENT, .age_ns = -1};
        }
    } else if (part == 2) {
        plan_fetch_holes(fetch->api, fetch->plan->verb, out);
    } else if (fetch->stream != NULL) {
        /* Check every subject. Otherwise a stream with many subjects could be fenced, but then not
         * be promoted because some owners are unknown. */
        query_stream_owners(fetch->api, fetch->plan, fetch->stream, SIZE_MAX, out);
    } else {
        fetch_for_plan(fetch);
    }
}

void plan_fetch(struct api *api, const struct plan *plan, const char *lock_region, const char *run,
                const struct plan_stream *stream, struct plan_live_facts *out)
{
    struct fetch fetch = {api, plan, plan->to != NULL ? plan->to : lock_region, run, stream, out};
    plan_live_facts_end(out);
    ready_facts_begin(&out->texts, alloc_heap());
    out->lock_region = lock_region;
    api_together(api, stream == NULL ? 3 : 2, fetch_part, &fetch);
    if (out->lock.state == LOCK_OURS) { /* a run tests permissions only before locking */
        out->logins.permissions = NULL;
        out->logins.permission_count = 0;
    }
}

static void fetch_part_ahead(void *context, size_t part)
{
    const struct fetch *fetch = context;
    if (part == 0) {
        identify_logins(fetch);
    } else {
        lock_read_ahead(fetch->api, fetch->region);
    }
}

void plan_fetch_ahead(struct api *api, enum plan_verb verb, const char *lock_region)
{
    if (api != NULL && verb == VERB_RECONCILE) {
        api_together(api, 2, fetch_part_ahead, &(struct fetch){.api = api, .region = lock_region});
    }
}

void plan_fetch_unseen(struct api *api, const struct plan *plan, struct plan_live_facts *received)
{
    plan_live_facts_end(received);
    ready_facts_begin(&received->texts, alloc_heap());
    query_accounts(api, plan->to, received);
    plan_fetch_moves(api, plan->verb, plan->to, received);
    plan_fetch_origins(api, plan, received);
}

void plan_live_facts_end(struct plan_live_facts *received)
{
    api_permissions_end(&received->permissions);
    tail_imports_end(&received->watched);
    free(received->deletable);
    free(received->kube);
    free(received->keys);
    free(received->usages);
    free(received->stores);
    free(received->assigned);
    free(received->copy_rows);
    free(received->overridden_rows);
    free(received->move_rows);
    free(received->holes);
    free(received->holes_text);
    free(received->origins);
    free(received->owners);
    free(received->configs);
    free(received->consumers);
    ready_facts_end(&received->texts);
    ready_facts_end(&received->consumer_texts);
    *received = (struct plan_live_facts){.listener = received->listener};
}

void plan_live_facts_move(struct plan_live_facts *from, struct plan_live_facts *to)
{
    if (to->consumers == NULL && from->consumers != NULL) {
        to->consumers = from->consumers;
        to->consumer_count = from->consumer_count;
        to->consumer_texts = from->consumer_texts;
        from->consumers = NULL;
        from->consumer_count = 0;
        memset(&from->consumer_texts, 0, sizeof(from->consumer_texts));
    }
}

bool plan_live_facts_more(const struct plan_live_facts *received)
{
    return received->config_count > 0 || received->consumer_count > 0 ||
           received->logins.is_asked || received->kube != NULL;
}

void plan_take_live_facts(const struct plan_live_facts *received, struct plan_facts *facts)
{
    const struct lock_view *lock = &received->lock;
    facts->lock = (struct plan_lock){.state = lock->state,
                                     .holder = lock->operator_,
                                     .host = lock->host,
                                     .run = lock->run,
                                     .why = lock->why[0] != '\0' ? lock->why : NULL,
                                     .region = received->lock_region,
                                     .age_ns = lock->age_ns,
                                     .epoch = lock->epoch,
                                     .silent_regions = lock->silent_regions,
                                     .is_regional = lock->is_regional,
                                     .is_bucket_silent = lock->is_bucket_silent};
    if (lock->is_across_domains) {
        facts->lock.region = lock->region[0] != '\0' ? lock->region : NULL;
    }
    facts->owners = received->owners;
    facts->owner_count = received->owner_count;
    facts->logins = received->logins;
    facts->room = received->room;
    facts->is_after_rescue = received->is_after_rescue;
    facts->link_result = received->link_result;
    facts->watched = (struct plan_watched){received->watched.rows, received->watched.count,
                                           received->watcher_notes, received->deletable,
                                           received->deletable_count};
    facts->moves = received->moves;
    facts->holes = received->holes;
    facts->hole_count = received->hole_count;
    facts->membership = received->membership;
    facts->copies = received->copies;
    facts->kube = received->kube;
    facts->origins = received->origins;
    facts->origin_count = received->origin_count;
    facts->configs = received->configs;
    facts->config_count = received->config_count;
    facts->consumers = received->consumers;
    facts->consumer_count = received->consumer_count;
}
