/*
 * api_identity.c - prove that a change reaches the stream that was meant, and not a later namesake.
 *
 * Why:   requests name their stream, and a run may be paused, resumed days later, or leave a watchdog.
 * How:   a name has one stream at a time, so the stream that was meant is the one that is older than
 *        the plan, or than the step that created it. This needs no identity in the plan, so it also
 *        works for old journals. It also tolerates servers before 2.15, which may report an earlier
 *        restart as the creation time. Ages are compared, so the servers' clocks may be wrong.
 *        Every stream info that a reply contains is noted, so a step that has read its stream sends
 *        nothing more. A dead stream does not respond: for it, one JSZ of all running servers shows
 *        that none of them has a namesake.
 * Rules: evidence expires after VALID_NS, and at once when the steps have stalled.
 * See:   include/farshore/actions/api.h; tests/integration/failover/namesakes.py
 */
#include "api_identity.h"

#include <stdlib.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/actions/own_streams.h"
#include "farshore/actions/pair_store.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/json_lines.h"

#define VALID_NS (10 * NS_PER_S)
#define STALL_NS NS_PER_S
#define INFO_NS NS_PER_S
#define GATHER_NS (500 * NS_PER_MS)

struct api_stream {
    uint64_t key;               /* 0: the slot is free */
    int64_t since_ns, meant_ns; /* as in api_mean_stream(); 0 if not set */
    int64_t created_ns;         /* as last reported; 0 if there was no such stream */
    int64_t born_ns;            /* the same by this machine's clock, at the earliest */
    uint64_t group;             /* a hash of its Raft group's name; 0 if none was reported */
    int64_t read_ns;            /* clock_boot_ns() before that report was requested */
    int64_t deleted_ns;         /* as in api_note_origin_deleted(); 0 if not set */
    bool is_created;            /* by a request of this process */
};

/* ---- the table; under the pool's mutex ---- */

static uint64_t key_of(const struct api_pool *pool, const char *account, const char *region,
                       const char *stream)
{
    uint64_t hash = hash_text(hash_text(HASH_SEED, account), stream);
    const char *scope = api_strategy(&pool->first)->scope(region);
    return hash_finish(scope != NULL ? hash_text(hash, scope) : hash) | 1;
}

static struct api_stream *find_slot(struct api_stream *rows, size_t capacity, uint64_t key)
{
    size_t at = (size_t)(key >> 1) & (capacity - 1);
    while (rows[at].key != 0 && rows[at].key != key) {
        at = (at + 1) & (capacity - 1);
    }
    return &rows[at];
}

/* Adds the row if it is missing. NULL without memory. */
static struct api_stream *find_row(struct api_streams *table, uint64_t key)
{
    if (2 * table->count >= table->capacity) {
        size_t capacity = table->capacity > 0 ? 2 * table->capacity : 64;
        struct api_stream *rows = calloc(capacity, sizeof(*rows));
        if (rows == NULL) {
            return NULL;
        }
        for (size_t i = 0; i < table->capacity; i++) {
            if (table->rows[i].key != 0) {
                *find_slot(rows, capacity, table->rows[i].key) = table->rows[i];
            }
        }
        free(table->rows);
        table->rows = rows;
        table->capacity = capacity;
    }
    struct api_stream *row = find_slot(table->rows, table->capacity, key);
    table->count += row->key == 0 ? 1 : 0;
    row->key = key;
    return row;
}

static void note_activity(struct api_streams *table)
{
    int64_t now_ns = clock_boot_ns();
    if (table->active_ns != 0 && now_ns - table->active_ns > STALL_NS) {
        table->stalled_ns = now_ns;
    }
    table->active_ns = now_ns;
}

static bool is_valid(const struct api_streams *table, int64_t read_ns)
{
    return read_ns != 0 && read_ns >= table->stalled_ns && clock_boot_ns() - read_ns < VALID_NS;
}

/* ---- subjects ---- */

bool api_creates_stream(const char *subject, char stream[STREAM_NAME_BYTES])
{
    return js_subject_stream(subject, TEXT_PARTS(JS_STREAM_CREATE, JS_STREAM_RESTORE), stream);
}

static bool returns_info(const char *subject, char stream[STREAM_NAME_BYTES])
{
    return js_subject_stream(
        subject, TEXT_PARTS(JS_STREAM_INFO, JS_STREAM_UPDATE, JS_STREAM_CREATE), stream);
}

/* farshore's own streams are what their names say, whenever they were created. */
static bool changes_stream(const char *subject, char stream[STREAM_NAME_BYTES])
{
    static const char *const prefixes[] = {JS_STREAM_UPDATE,   JS_STREAM_DELETE,
                                           JS_STREAM_PURGE,    JS_MSG_DELETE,
                                           JS_CONSUMER_CREATE, JS_DURABLE_CREATE,
                                           JS_CONSUMER_DELETE, JS_CONSUMER_RESET,
                                           JS_CONSUMER_PAUSE,  NULL};
    bool is_change = js_subject_stream(subject, prefixes, stream) && !move_is_trial(stream) &&
                     strcmp(stream, PAIR_NOTES) != 0;
    for (enum own_stream which = 0; is_change && which < OWN_STREAM_COUNT; which++) {
        is_change = strcmp(stream, own_stream_table[which].stream) != 0;
    }
    return is_change;
}

/* ---- evidence ---- */

struct api_moment api_begin_request(struct api *api)
{
    if (api->is_of_step) {
        pthread_mutex_lock(&api->pool->mutex);
        note_activity(&api->pool->streams);
        pthread_mutex_unlock(&api->pool->mutex);
    }
    return (struct api_moment){.boot_ns = clock_boot_ns(), .wall_ns = clock_wall_ns()};
}

/* server_ns: the server's clock when it replied; 0 before 2.10, which does not report it. */
static int64_t born_at(int64_t created_ns, int64_t server_ns, int64_t asked_ns)
{
    return created_ns > 0 && server_ns > 0 ? asked_ns - (server_ns - created_ns) : created_ns;
}

static uint64_t hash_group(const char *group)
{
    return group[0] != '\0' ? hash_text(HASH_SEED, group) | 1 : 0;
}

/* Before nats-server 2.12, a stream that an application has declared again reports a new creation time
 * when it moves. It keeps its Raft group, whose name is random, so the first time still counts. */
static void note_report(struct api_stream *row, const char *group, int64_t created_ns,
                        int64_t server_ns, struct api_moment sent)
{
    uint64_t hash = hash_group(group);
    if (hash == 0 || hash != row->group) {
        row->created_ns = created_ns;
        row->born_ns = born_at(created_ns, server_ns, sent.wall_ns);
    }
    row->group = hash;
    row->read_ns = sent.boot_ns;
}

bool api_is_younger(struct json_span info, int64_t asked_ns, int64_t since_ns)
{
    const struct stream_info stream = stream_info_of(info);
    return born_at(stream.created_ns, stream.ts_ns, asked_ns) > since_ns;
}

void api_note_origin_deleted(struct api *api, const char *region, const char *stream,
                             int64_t deleted_ns)
{
    if (api == NULL || stream == NULL || strategy_is_across_domains(api_strategy(api))) {
        return;
    }
    LOCK_SCOPE(&api->pool->mutex);
    struct api_stream *row =
        find_row(&api->pool->streams, key_of(api->pool, api->key, region, stream));
    if (row != NULL && row->deleted_ns == 0) {
        row->deleted_ns = deleted_ns;
    }
}

void api_forget_deleted_origins(struct api *api)
{
    if (api == NULL) {
        return;
    }
    LOCK_SCOPE(&api->pool->mutex);
    for (size_t i = 0; i < api->pool->streams.capacity; i++) {
        api->pool->streams.rows[i].deleted_ns = 0;
    }
}

/* An unfenced stream that has a leader is an application's, even if it is older than this run. */
static bool is_of_deleted_origin(const struct api_stream *row, const struct stream_info *info,
                                 bool is_consumer)
{
    return row->deleted_ns != 0 && (is_consumer || info->config.is_fenced || !info->is_led) &&
           born_at(info->created_ns, info->ts_ns, clock_wall_ns()) <= row->deleted_ns;
}

/* A restore returns no info, so until the next read only the fence shows the old stream. */
static bool is_of_replaced_stream(const struct api_stream *row, const struct stream_info *info)
{
    char group[JSZ_NAME_BYTES];
    return !info->is_led && json_get_text(info->cluster.raft_group, "", group, sizeof(group)) &&
           row->group != hash_group(group) &&
           (row->created_ns > info->created_ns || (row->is_created && info->config.is_fenced));
}

bool api_is_of_deleted(struct api *api, const struct api_request *request, struct json_span reply)
{
    char stream[STREAM_NAME_BYTES];
    if (request->region == NULL ||
        !js_subject_stream(request->subject, TEXT_PARTS(JS_STREAM_INFO, JS_CONSUMER_INFO),
                           stream)) {
        return false;
    }
    /* A consumer's info has the same members for its times and its Raft group. */
    const struct stream_info info = stream_info_of(reply);
    bool is_consumer = js_subject_after(request->subject, JS_CONSUMER_INFO) != NULL;
    if (info.cluster.name.length == 0 || stream_info_is_in(&info, request->region)) {
        return false;
    }
    LOCK_SCOPE(&api->pool->mutex);
    const struct api_stream *row =
        find_row(&api->pool->streams, key_of(api->pool, api->key, request->region, stream));
    return row != NULL && (is_of_deleted_origin(row, &info, is_consumer) ||
                           (!is_consumer && is_of_replaced_stream(row, &info)));
}

void api_end_request(struct api *api, const struct api_request *request,
                     const struct api_reply *reply, struct api_moment sent)
{
    char stream[STREAM_NAME_BYTES], group[JSZ_NAME_BYTES];
    (void)api_begin_request(api);
    bool is_created =
        api_creates_stream(request->subject, stream) && reply->outcome != OUTCOME_REFUSED;
    bool has_info = returns_info(request->subject, stream);
    const struct stream_info info =
        stream_info_of(has_info && reply->outcome == OUTCOME_OK ? json_span_buf(&reply->body)
                                                                : json_span_text(NULL));
    bool is_read = info.has_created || (has_info && reply->code == JS_ERR_NO_STREAM);
    if (!is_created && !is_read) {
        return;
    }
    bool has_group = json_get_text(info.cluster.raft_group, "", group, sizeof(group));
    LOCK_SCOPE(&api->pool->mutex);
    struct api_stream *row =
        find_row(&api->pool->streams, key_of(api->pool, api->key, request->region, stream));
    if (row != NULL && is_read && sent.boot_ns >= row->read_ns) {
        note_report(row, has_group ? group : "", info.created_ns, info.ts_ns, sent);
    }
    if (row != NULL && is_created) {
        row->is_created = true;
    }
    if (row != NULL && is_created && row->since_ns != API_ANY_STREAM) {
        row->since_ns = clock_wall_ns();
        row->meant_ns = info.created_ns;
    }
}

int64_t api_mean_stream(struct api *api, const char *region, const char *stream, int64_t since_ns,
                        int64_t created_ns)
{
    if (api == NULL) {
        return 0;
    }
    LOCK_SCOPE(&api->pool->mutex);
    struct api_stream *row =
        find_row(&api->pool->streams, key_of(api->pool, api->key, region, stream));
    if (row != NULL) {
        row->since_ns = since_ns;
        row->meant_ns =
            created_ns != 0 || since_ns == API_ANY_STREAM ? created_ns : row->created_ns;
        created_ns = row->meant_ns;
    }
    return created_ns;
}

void api_trust_plan(struct api *api, int64_t planned_ns)
{
    if (api != NULL) {
        pthread_mutex_lock(&api->pool->mutex);
        api->pool->streams.listed_ns = clock_boot_ns() - (clock_wall_ns() - planned_ns);
        pthread_mutex_unlock(&api->pool->mutex);
    }
}

struct listing {
    struct api *api;
    const char *region;
    struct api_moment sent;
    int64_t server_ns;
};

static bool wants_account(void *, const struct jsz_account *)
{
    return true;
}

/* A returning server may still list the old stream, so the youngest report of a listing counts. */
static void take_listed(void *context, const struct jsz_account *account, struct json_reader *in)
{
    const struct listing *listing = context;
    struct api_pool *pool = listing->api->pool;
    const char *const names[] = {account->key, account->name}; /* old journals have no keys */
    struct jsz_stream stream;
    if (!jsz_read_stream(in, &stream)) {
        return;
    }
    LOCK_SCOPE(&pool->mutex);
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        struct api_stream *row = find_row(&pool->streams, key_of(pool, names[i], "", stream.name));
        if (row != NULL && stream.created_ns > 0 &&
            (row->read_ns < listing->sent.boot_ns ||
             (row->read_ns == listing->sent.boot_ns && stream.created_ns > row->created_ns))) {
            note_report(row, stream.group, stream.created_ns, listing->server_ns, listing->sent);
        }
    }
}

/* Leaf nodes may reply too, so only servers that follow the region's meta leader count. */
static void take_listing(struct listing *listing, struct json_span replies)
{
    const struct jsz_visitor visitor = {
        .context = listing, .on_account = wants_account, .on_stream = take_listed};
    char leader[JSZ_NAME_BYTES] = "";
    for (struct json_lines line = json_lines(replies);
         leader[0] == '\0' && json_lines_next(&line);) {
        if (listing->region == NULL || json_is_text(line.item, "server.cluster", listing->region)) {
            (void)json_get_text(line.item, "data.meta_cluster.leader", leader, sizeof(leader));
        }
    }
    for (struct json_lines line = json_lines(replies); json_lines_next(&line);) {
        struct jsz_reply reply;
        struct jsz_summary summary;
        if (jsz_decode_reply(line.item, &reply) &&
            (leader[0] == '\0' || json_is_text(reply.data, "meta_cluster.leader", leader))) {
            listing->server_ns = reply.server.time_ns;
            (void)jsz_decode(reply.data, &visitor, &summary);
        }
    }
}

static bool is_listed(struct api_pool *pool)
{
    LOCK_SCOPE(&pool->mutex);
    return is_valid(&pool->streams, pool->streams.listed_ns);
}

/* Returns ST_NOT_FOUND if no server replies, as without a system account. */
static enum fs_status list_streams(void *context, struct api_share, struct api_reply *reply,
                                   struct err *err)
{
    struct listing *listing = context;
    struct api_pool *pool = listing->api->pool;
    const struct api_request request = {.region = listing->region,
                                        .is_system = true,
                                        .is_gathered = true,
                                        .subject = SYS_PING_JSZ,
                                        .body =
                                            "{\"accounts\":true,\"streams\":true,\"limit\":20000}",
                                        .wait_ns = GATHER_NS};
    if (is_listed(pool)) {
        return ST_OK;
    }
    listing->sent = api_begin_request(listing->api);
    enum fs_status status = api_send(listing->api, &request, reply, err);
    if (status == ST_OK && reply->outcome != OUTCOME_OK) {
        status = ST_NOT_FOUND;
    } else if (status == ST_OK) {
        take_listing(listing, json_span_buf(&reply->body));
        pthread_mutex_lock(&pool->mutex);
        pool->streams.listed_ns = listing->sent.boot_ns;
        pthread_mutex_unlock(&pool->mutex);
    }
    api_reply_end(reply);
    return status;
}

/* Learn what has the name now. The replies reach the table through api_end_request(). */
static void look(struct api *api, const struct api_request *change, const char *stream)
{
    API_REPLY(reply);
    struct listing listing = {.api = api, .region = change->region};
    const struct api_request key = {.region = change->region, .subject = "the running streams"};
    const struct api_work work = {.key = &key, .run = list_streams, .context = &listing};
    const struct api_request info = {.region = change->region,
                                     .subject = JS_SUBJECT(JS_STREAM_INFO, stream),
                                     .wait_ns = INFO_NS};
    bool can_list = !strategy_is_across_domains(api_strategy(api));
    bool is_known = can_list && change->expects_silence &&
                    (is_listed(api->pool) || api_share(api, &work, &reply, NULL) == ST_OK);
    is_known = is_known || (api_send(api, &info, &reply, NULL) == ST_OK &&
                            (reply.outcome == OUTCOME_OK || reply.code == JS_ERR_NO_STREAM));
    if (!is_known && can_list && !change->expects_silence) { /* it may only lack a leader */
        (void)api_share(api, &work, &reply, NULL);
    }
}

/* ---- the proof ---- */

/* A copy of the stream's row. False without memory. */
static bool read_row(struct api *api, uint64_t key, struct api_stream *out, bool *is_current)
{
    struct api_streams *table = &api->pool->streams;
    LOCK_SCOPE(&api->pool->mutex);
    note_activity(table);
    const struct api_stream *row = find_row(table, key);
    if (row != NULL) {
        *out = *row;
        *is_current = is_valid(table, row->read_ns);
    }
    return row != NULL;
}

enum fs_status api_prove_stream(struct api *api, const struct api_right *right,
                                const struct api_request *request, struct err *err)
{
    char stream[STREAM_NAME_BYTES], created[DURATION_TEXT_BYTES];
    struct api_stream row;
    bool is_current = false;
    if (right->planned_ns == 0 || !changes_stream(request->subject, stream)) {
        return ST_OK;
    }
    uint64_t key = key_of(api->pool, api->key, request->region, stream);
    bool has_row = read_row(api, key, &row, &is_current);
    if (has_row && !is_current && row.since_ns != API_ANY_STREAM) {
        look(api, request, stream);
        has_row = read_row(api, key, &row, &is_current);
    }
    if (!has_row) {
        return err_no_memory(err);
    }
    if (row.created_ns == row.meant_ns ||
        row.born_ns <= (row.since_ns != 0 ? row.since_ns : right->planned_ns)) {
        return ST_OK;
    }
    (void)time_print_iso(created, row.created_ns);
    return err_set(err, ST_REFUSED,
                   "%.200s is not the stream that this run was planned for: it was created again "
                   "at %s. Nothing was sent to it. Give up this run, and plan again",
                   stream, created);
}
