/*
 * sim_servers.c - see sim_servers.h.
 */
#include "sim_servers.h"

#include <inttypes.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <openssl/evp.h>

#include "actions/client/api_impl.h"
#include "actions/streams/stream_reader.h"
#include "farshore/base/assert.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/formats/tail_mirror.h"
#include "support/cmocka_all.h"

#define KEYS 3 /* subjects of a stream; a message's is its id modulo this */

struct sim sim;

void sim_begin(uint64_t seed, int64_t now_ns)
{
    sim = (struct sim){.random = {seed}, .now_ns = now_ns, .changes_left = UINT_MAX};
    strbuf_init(&sim.story, alloc_heap());
    sim_note("seed %" PRIu64, seed);
}

void sim_end(void)
{
    strbuf_destroy(&sim.story);
}

static void note(const char *format, va_list arguments) __attribute__((format(printf, 1, 0)));
static void note(const char *format, va_list arguments)
{
    char line[SIM_CONFIG_BYTES];
    (void)vsnprintf(line, sizeof(line), format, arguments);
    strbuf_printf(&sim.story, "%s\n", line);
}

void sim_note(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    note(format, arguments);
    va_end(arguments);
}

void sim_require(bool condition, const char *format, ...)
{
    if (!condition) {
        va_list arguments;
        va_start(arguments, format);
        note(format, arguments);
        va_end(arguments);
        (void)fputs(sim.story.text, stderr);
        fail();
    }
}

bool sim_one_in(unsigned count)
{
    return test_random_below(&sim.random, count) == 0;
}

/* ---- streams ---- */

const char *sim_region(enum sim_place place)
{
    return place == SIM_PRIMARY ? "rg1" : "rg2";
}

struct sim_application *sim_owner(const char *stream)
{
    const char *mark = strchr(stream, 'Z');
    return mark != NULL ? &sim.applications[mark[1] - '0'] : NULL;
}

static struct sim_application *owner_of(const struct sim_stream *stream)
{
    struct sim_application *owner = sim_owner(stream->name);
    FS_ASSERT(owner != NULL);
    return owner;
}

struct sim_stream *sim_find(const char *name)
{
    for (struct sim_stream *stream = sim.streams; stream < sim.streams + SIM_STREAMS; stream++) {
        if (stream->place != SIM_DISK && text_equal(stream->name, name)) {
            return stream;
        }
    }
    return NULL;
}

bool sim_responds(const struct sim_stream *stream)
{
    return stream->name[0] != '\0' && (stream->place == SIM_STANDBY ||
                                       (stream->place == SIM_PRIMARY && sim.primary == SIM_UP));
}

bool sim_accepts_writes(const struct sim_stream *stream)
{
    return sim_responds(stream) && tail_mirror_origin(stream->name) == NULL &&
           (stream->view.is_open || stream->has_stale_replica);
}

uint64_t sim_first_seq(const struct sim_stream *stream)
{
    return stream->count > 0 ? stream->messages[0].seq : stream->last_seq + (stream->last_seq > 0);
}

int64_t sim_time_of(const struct sim_stream *stream, unsigned index)
{
    return index < stream->count ? owner_of(stream)->ledger[stream->messages[index].id].at_ns : 0;
}

/* ---- the ledger ---- */

/* Is each message of the application in a stream? `except` does not count, and may be NULL. */
static void find_stored(const struct sim_application *owner, const struct sim_stream *except,
                        bool out[SIM_MESSAGES])
{
    memset(out, 0, SIM_MESSAGES * sizeof(*out));
    for (const struct sim_stream *stream = sim.streams; stream < sim.streams + SIM_STREAMS;
         stream++) {
        unsigned count = stream != except && sim_owner(stream->name) == owner ? stream->count : 0;
        for (unsigned i = 0; i < count; i++) {
            out[stream->messages[i].id] = true;
        }
    }
}

static void audit(const struct sim_application *owner)
{
    bool is_stored[SIM_MESSAGES];
    find_stored(owner, NULL, is_stored);
    for (unsigned id = 0; id < owner->count; id++) {
        sim_require(is_stored[id] || owner->ledger[id].is_excused,
                    "LOST: the only copy of message %u of %s", id, owner->name);
    }
}

/* Excuse the messages that only this stream has. Returns how many of them a plan could know. */
static int64_t excuse_sole_copies(const struct sim_stream *stream)
{
    struct sim_application *owner = owner_of(stream);
    bool is_stored[SIM_MESSAGES];
    int64_t count = 0;
    find_stored(owner, stream, is_stored);
    for (unsigned id = 0; id < owner->count; id++) {
        struct sim_entry *entry = &owner->ledger[id];
        count += !is_stored[id] && !entry->is_excused && !entry->is_stray;
        entry->is_excused = entry->is_excused || !is_stored[id];
    }
    return count;
}

static void drop(struct sim_stream *stream, unsigned index, bool is_excused)
{
    owner_of(stream)->ledger[stream->messages[index].id].is_excused |= is_excused;
    memmove(&stream->messages[index], &stream->messages[index + 1],
            (--stream->count - index) * sizeof(stream->messages[0]));
}

/* Only a limit that is no lower than the owner's excuses what it drops. */
static void apply_limits(struct sim_stream *stream)
{
    const struct sim_application *owner = owner_of(stream);
    const struct stream_config *config = &stream->view;
    uint64_t newer[KEYS] = {0}, most = config->max_msgs_per_subject;
    unsigned before = stream->count;
    for (unsigned i = stream->count; most > 0 && i-- > 0;) {
        if (newer[stream->messages[i].id % KEYS]++ >= most) {
            drop(stream, i, owner->max_per_subject > 0 && most >= owner->max_per_subject);
        }
    }
    while (config->max_msgs > 0 && stream->count > config->max_msgs) {
        drop(stream, 0, owner->max_msgs > 0 && config->max_msgs >= owner->max_msgs);
    }
    while (config->max_bytes > 0 && stream->count > config->max_bytes / SIM_MESSAGE_BYTES) {
        drop(stream, 0, false);
    }
    if (stream->count < before) {
        audit(owner);
    }
}

static void append(struct sim_stream *stream, struct sim_message message)
{
    assert_true(stream->count < SIM_MESSAGES);
    stream->messages[stream->count++] = message;
    stream->last_seq = message.seq;
    apply_limits(stream);
}

/* ---- what happens to streams ---- */

void sim_configure(struct sim_stream *stream, const char *config)
{
    FS_ASSERT(config != NULL && strlen(config) < sizeof(stream->config));
    text_copy(stream->config, sizeof(stream->config), config);
    stream->view = stream_config_of_text(stream->config);
    apply_limits(stream);
}

struct sim_stream *sim_create(const char *name, enum sim_place place, const char *config)
{
    struct sim_stream *stream = sim_find("");
    FS_ASSERT(stream != NULL);
    *stream = (struct sim_stream){.place = place, .created_ns = sim.now_ns += NS_PER_MS};
    text_copy(stream->name, sizeof(stream->name), name);
    sim_configure(stream, config);
    return stream;
}

void sim_publish(struct sim_stream *stream)
{
    struct sim_application *owner = owner_of(stream);
    char name[STREAM_NAME_BYTES];
    if (owner->count == SIM_MESSAGES) {
        return;
    }
    unsigned id = owner->count++;
    owner->ledger[id] =
        (struct sim_entry){.at_ns = sim.now_ns += NS_PER_MS, .is_stray = stream->has_stale_replica};
    append(stream, (struct sim_message){stream->last_seq + 1, id, 0});
    struct sim_stream *tail = tail_mirror_name(stream->name, name) ? sim_find(name) : NULL;
    if (tail != NULL) {
        sim_replicate(tail, SIM_MESSAGES);
    }
}

void sim_consume(struct sim_stream *queue)
{
    if (queue->count > 0) {
        drop(queue, 0, true);
    }
}

void sim_remove(struct sim_stream *stream, unsigned index)
{
    bool is_stored[SIM_MESSAGES];
    find_stored(sim_owner(stream->name), stream, is_stored);
    drop(stream, index, !is_stored[stream->messages[index].id]);
}

void sim_replicate(struct sim_stream *copy, unsigned most)
{
    char name[SIM_NAME_BYTES] = "";
    bool is_tail = copy->view.has_sources;
    (void)json_get_text(copy->view.mirror.name, "", name, sizeof(name));
    const struct sim_stream *origin = sim_find(is_tail ? tail_mirror_origin(copy->name) : name);
    bool is_stalled = most < SIM_MESSAGES && sim.now_ns < copy->stalled_until_ns;
    if (origin == NULL || !sim_responds(origin) || !sim_responds(copy) || is_stalled) {
        return;
    }
    for (unsigned i = 0; i < origin->count && most > 0; i++) {
        struct sim_message message = origin->messages[i];
        if (is_tail && message.id >= copy->next_sourced) {
            copy->next_sourced = message.id + 1;
            append(copy, (struct sim_message){copy->last_seq + 1, message.id, message.seq});
        } else if (!is_tail && message.seq > copy->last_seq &&
                   message.seq >= copy->view.mirror.opt_start_seq) {
            append(copy, message);
            most--;
        }
    }
}

void sim_reconcile(const struct sim_stream *from, uint64_t after_seq, struct sim_stream *to)
{
    bool is_there[SIM_MESSAGES] = {false};
    for (unsigned i = 0; i < to->count; i++) {
        is_there[to->messages[i].id] = true;
    }
    for (unsigned i = 0; i < from->count; i++) {
        unsigned id = from->messages[i].id;
        if (from->messages[i].seq > after_seq && !is_there[id] &&
            !owner_of(to)->ledger[id].is_excused) {
            append(to, (struct sim_message){to->last_seq + 1, id, 0});
        }
    }
}

void sim_wipe(struct sim_stream *stream)
{
    (void)excuse_sole_copies(stream);
    stream->count = 0;
    stream->last_seq = 0;
}

/* A delete of the stream that the applications have just used must leave them their consumers. */
static void delete_stream(struct sim_stream *stream)
{
    const struct sim_application *owner = owner_of(stream);
    const struct sim_stream *successor = sim_find(owner->name);
    bool is_origin = stream == successor;
    if (is_origin && stream->place == SIM_PRIMARY && sim.primary == SIM_DEAD) {
        int64_t lost = excuse_sole_copies(stream);
        sim_require(owner->stated_loss < 0 || lost <= owner->stated_loss,
                    "LOST: %" PRId64 " messages of %s, where the plan said at most %" PRId64, lost,
                    owner->name, owner->stated_loss);
    }
    sim_require(is_origin || !stream->view.is_fenced || successor == NULL ||
                    (stream->consumers & ~successor->consumers) == 0,
                "LOST: a durable consumer of %s", stream->name);
    *stream = (struct sim_stream){0};
    audit(owner);
}

void sim_regain_quorum(void)
{
    if (sim.doomed != NULL) {
        sim_note("the meta group applies the delete of %s", sim.doomed->name);
        delete_stream(sim.doomed);
    }
    sim.doomed = NULL;
    sim.lacks_quorum = false;
}

/* ---- reads ---- */

static void refuse(struct api_reply *reply, int64_t code, const char *text)
{
    reply->outcome = OUTCOME_REFUSED;
    reply->status = 404;
    reply->code = code;
    text_copy(reply->text, sizeof(reply->text), text);
}

static void stay_silent(struct api_reply *reply)
{
    reply->outcome = OUTCOME_UNKNOWN;
    text_copy(reply->text, sizeof(reply->text), "no response");
    sim.now_ns += 2 * NS_PER_S;
}

static void put_info(const struct sim_stream *stream, struct strbuf *out)
{
    const char *region = sim_region(stream->place);
    unsigned keys = 0;
    for (unsigned i = 0; i < stream->count; i++) {
        keys |= 1U << stream->messages[i].id % KEYS;
    }
    strbuf_printf(out,
                  "{\"config\":%s,\"state\":{\"messages\":%u,\"bytes\":%u,\"first_seq\":%" PRIu64
                  ",\"last_seq\":%" PRIu64 ",\"num_subjects\":%d,\"consumer_count\":%d},",
                  stream->config, stream->count, stream->count * SIM_MESSAGE_BYTES,
                  sim_first_seq(stream), stream->last_seq, __builtin_popcount(keys),
                  __builtin_popcount(stream->consumers));
    strbuf_printf(out,
                  "\"mirror\":{\"active\":1000},\"cluster\":{\"name\":\"%s\",\"leader\":\"%s-n1\","
                  "\"replicas\":[{\"name\":\"%s-n2\",\"current\":true},"
                  "{\"name\":\"%s-n3\",\"current\":true}]}}",
                  region, region, region, region);
}

/* The index of the first message from this sequence on. */
static unsigned index_of(const struct sim_stream *stream, uint64_t seq)
{
    unsigned index = 0;
    while (index < stream->count && stream->messages[index].seq < seq) {
        index++;
    }
    return index;
}

static void get_message(const struct sim_stream *stream, struct json_span body,
                        struct api_reply *reply)
{
    char time[DURATION_TEXT_BYTES], headers[2 * SIM_NAME_BYTES];
    unsigned char encoded[4 * SIM_NAME_BYTES] = "";
    unsigned index = index_of(stream, json_u64(body, "seq"));
    if (index == stream->count) {
        refuse(reply, JS_ERR_NO_MESSAGE, "no message found");
        return;
    }
    (void)time_print_iso(time, sim_time_of(stream, index));
    if (stream->messages[index].origin_seq > 0) {
        int length = snprintf(headers, sizeof(headers),
                              "NATS/1.0\r\nNats-Stream-Source: %s %" PRIu64 " > >\r\n\r\n",
                              tail_mirror_origin(stream->name), stream->messages[index].origin_seq);
        (void)EVP_EncodeBlock(encoded, (const unsigned char *)headers, length);
    }
    strbuf_printf(&reply->body,
                  "{\"message\":{\"seq\":%" PRIu64 ",\"time\":\"%s\",\"hdrs\":\"%s\"}}",
                  stream->messages[index].seq, time, (const char *)encoded);
}

static void list_consumers(const struct sim_stream *stream, struct strbuf *out)
{
    const char *joint = "";
    strbuf_printf(out, "{\"total\":%d,\"limit\":256,\"consumers\":[",
                  __builtin_popcount(stream->consumers));
    for (unsigned i = 0; stream->consumers >> i != 0; i++) {
        if ((stream->consumers >> i & 1) != 0) {
            strbuf_printf(out,
                          "%s{\"name\":\"c%u\",\"created\":\"2026-01-01T00:00:00Z\","
                          "\"config\":{\"durable_name\":\"c%u\"}}",
                          joint, i, i);
            joint = ",";
        }
    }
    strbuf_put(out, "]}");
}

/* The filters of the steps are a whole subject, or a prefix and ">". */
static void list_names(struct json_span body, struct strbuf *out)
{
    char filter[SIM_NAME_BYTES] = "";
    const char *joint = "";
    (void)json_get_text(body, "subject", filter, sizeof(filter));
    filter[strcspn(filter, ">")] = '\0';
    strbuf_put(out, "{\"total\":1,\"limit\":1024,\"streams\":[");
    for (const struct sim_stream *stream = sim.streams; stream < sim.streams + SIM_STREAMS;
         stream++) {
        struct json_span subjects = stream->view.subjects;
        bool matches = filter[0] == '\0' ||
                       (subjects.length > 0 &&
                        memmem(subjects.text, subjects.length, filter, strlen(filter)) != NULL);
        if (stream->name[0] != '\0' && stream->place != SIM_DISK && matches) {
            strbuf_printf(out, "%s\"%s\"", joint, stream->name);
            joint = ",";
        }
    }
    strbuf_put(out, "]}");
}

/* Either a ping of the primary, or one follower's own configs. */
static void report_server(struct json_span body, struct strbuf *out)
{
    char server[SIM_NAME_BYTES];
    const char *joint = "";
    if (!json_get_text(body, "server_name", server, sizeof(server))) {
        strbuf_put(out, sim.primary == SIM_UP ? "{\"server\":{\"cluster\":\"rg1\"}}\n" : "");
        return;
    }
    strbuf_printf(out,
                  "{\"server\":{\"name\":\"%s\"},\"data\":{\"account_details\":[{\"name\":\"APP\","
                  "\"id\":\"APP\",\"stream_detail\":[",
                  server);
    for (const struct sim_stream *stream = sim.streams; stream < sim.streams + SIM_STREAMS;
         stream++) {
        if (sim_responds(stream) && stream->view.is_fenced) {
            strbuf_printf(out, "%s{\"name\":\"%s\",\"config\":%s}", joint, stream->name,
                          stream->has_stale_replica ? "{\"subjects\":[\"old\"]}" : stream->config);
            joint = ",";
        }
    }
    strbuf_put(out, "]}]}}");
}

/* ---- changes ---- */

static bool overlaps(const char *name, const char *config)
{
    const struct sim_application *owner = sim_owner(name);
    char subject[SIM_NAME_BYTES] = "";
    struct json_list first = json_list(json_span_text(config), "subjects");
    bool has_subject =
        json_list_string(&first) && json_get_text(first.item, "", subject, sizeof(subject));
    for (const struct sim_stream *other = sim.streams; other < sim.streams + SIM_STREAMS; other++) {
        if (has_subject && other->place != SIM_DISK && sim_owner(other->name) == owner &&
            !text_equal(other->name, name) && json_lists_text(other->view.subjects, "", subject)) {
            return true;
        }
    }
    return false;
}

static void store_config(const char *name, const struct api_request *request, bool is_create,
                         struct api_reply *reply)
{
    struct sim_stream *stream = sim_find(name);
    bool is_primary = json_is_text(json_span_text(request->body), "placement.cluster", "rg1");
    if (is_create == (stream != NULL)) {
        refuse(reply, is_create ? JS_ERR_NAME_IN_USE : JS_ERR_NO_STREAM,
               "the name is in use, or free");
    } else if (overlaps(name, request->body)) {
        refuse(reply, JS_ERR_SUBJECTS_OVERLAP, "subjects overlap with an existing stream");
    } else if (is_create) {
        put_info(sim_create(name, is_primary ? SIM_PRIMARY : SIM_STANDBY, request->body),
                 &reply->body);
    } else {
        sim_configure(stream, request->body);
        put_info(stream, &reply->body);
    }
}

static void purge(struct sim_stream *stream, struct json_span body)
{
    uint64_t end = json_u64(body, "seq");
    while (stream->count > 0 && (end == 0 || stream->messages[0].seq < end)) {
        drop(stream, 0, false);
    }
    audit(sim_owner(stream->name));
}

/* ---- requests ---- */

static bool is_request(const struct api_request *request, const char *prefix)
{
    return js_subject_after(request->subject, prefix) != NULL;
}

static void answer_for_stream(struct sim_stream *stream, const struct api_request *request,
                              struct api_reply *reply)
{
    struct json_span body = json_span_text(request->body);
    bool responds = sim_responds(stream);
    if (is_request(request, JS_STREAM_DELETE) && sim.lacks_quorum) {
        sim.doomed = stream;
        responds = false;
    } else if (is_request(request, JS_STREAM_DELETE)) {
        delete_stream(stream);
    } else if (responds && is_request(request, JS_STREAM_PURGE)) {
        purge(stream, body);
    } else if (responds && is_request(request, JS_STREAM_INFO)) {
        put_info(stream, &reply->body);
    } else if (responds && is_request(request, JS_MSG_GET)) {
        get_message(stream, body, reply);
    } else if (responds && is_request(request, JS_CONSUMER_LIST)) {
        list_consumers(stream, &reply->body);
    }
    if (!responds) {
        stay_silent(reply);
    }
}

static void answer(const struct api_request *request, struct api_reply *reply)
{
    const char *name = strrchr(request->subject, '.') + 1;
    bool is_create = is_request(request, JS_STREAM_CREATE);
    if (sim.on_request != NULL) {
        sim.on_request();
    }
    struct sim_stream *stream = sim_find(name);
    api_reply_end(reply);
    *reply = (struct api_reply){.outcome = OUTCOME_OK};
    strbuf_init(&reply->body, alloc_heap());
    if (text_equal(request->subject, SYS_PING_JSZ)) {
        report_server(json_span_text(request->body), &reply->body);
    } else if (text_equal(request->subject, JS_STREAM_NAMES)) {
        list_names(json_span_text(request->body), &reply->body);
    } else if (is_request(request, JS_CONSUMER_INFO) || is_request(request, JS_CONSUMER_DELETE)) {
        refuse(reply, JS_ERR_NO_CONSUMER, "consumer not found"); /* a list has all that exist */
    } else if (sim_owner(name) == NULL && sim.lacks_quorum && request->body != NULL) {
        stay_silent(reply);
    } else if (sim_owner(name) == NULL) { /* the lock's bucket, for the proof of the quorum */
        strbuf_put(&reply->body, "{\"config\":{\"name\":\"LOCK\"},\"state\":{\"messages\":0}}");
    } else if (is_create || is_request(request, JS_STREAM_UPDATE)) {
        store_config(name, request, is_create, reply);
    } else if (stream == NULL) {
        refuse(reply, JS_ERR_NO_STREAM, "stream not found");
    } else {
        answer_for_stream(stream, request, reply);
    }
}

/* ---- in place of the product's client and clock ---- */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
typeof(api_read) __wrap_api_read, __wrap_api_send;
typeof(api_change) __wrap_api_change;
typeof(api_replace_stream) __wrap_api_replace_stream;
typeof(api_route_to) __wrap_api_route_to;
typeof(stream_reader_open) __wrap_stream_reader_open;
typeof(stream_reader_next) __wrap_stream_reader_next;
typeof(stream_reader_close) __wrap_stream_reader_close;
typeof(stream_reader_count) __wrap_stream_reader_count;
typeof(nanosleep) __wrap_nanosleep;
int64_t __wrap_clock_mono_ns(void);

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api, (void)err;
    answer(request, reply);
    return ST_OK;
}

enum fs_status __wrap_api_send(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    return __wrap_api_read(api, request, reply, err);
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    static struct api unconnected;
    (void)api;
    enum fs_status status = sim.changes_left > 0
                                ? api_prove_drop(&unconnected, &right->drop, request, err)
                                : err_set(err, ST_REFUSED, "the run is dead");
    if (status == ST_OK) {
        sim.changes_left--;
        sim_note("    %s", request->subject);
        answer(request, reply);
    }
    return status;
}

enum fs_status __wrap_api_replace_stream(struct api_call delete_call, struct api_call create_call,
                                         struct api_reply *reply, struct err *err)
{
    enum fs_status status =
        __wrap_api_change(NULL, delete_call.right, delete_call.request, reply, err);
    return status == ST_OK
               ? __wrap_api_change(NULL, create_call.right, create_call.request, reply, err)
               : status;
}

const char *__wrap_api_route_to(struct api *api, const char *region)
{
    (void)api;
    return region;
}

struct stream_reader {
    const struct sim_stream *stream;
    uint64_t next, last;
};

enum fs_status __wrap_stream_reader_open(struct stream_reader **out, struct api *api,
                                         const struct stream_range *range, struct err *err)
{
    static struct stream_reader reader;
    (void)api;
    reader = (struct stream_reader){sim_find(range->stream), range->first, range->last};
    *out = &reader;
    return reader.stream != NULL ? ST_OK : err_set(err, ST_REFUSED, "stream not found");
}

enum fs_status __wrap_stream_reader_next(struct stream_reader *reader, struct stream_message *out,
                                         struct err *err)
{
    unsigned index = index_of(reader->stream, reader->next);
    (void)err;
    if (index == reader->stream->count || reader->stream->messages[index].seq > reader->last) {
        return ST_END;
    }
    *out = (struct stream_message){.seq = reader->stream->messages[index].seq, .subject = "any"};
    reader->next = out->seq + 1;
    return ST_OK;
}

void __wrap_stream_reader_close(struct stream_reader *reader)
{
    (void)reader;
}

enum fs_status __wrap_stream_reader_count(struct api *api, const struct stream_range *range,
                                          uint64_t *out, struct err *err)
{
    const struct sim_stream *stream = sim_find(range->stream);
    (void)api;
    if (stream == NULL) {
        return err_set(err, ST_REFUSED, "stream not found");
    }
    *out = stream->count - index_of(stream, range->first);
    return ST_OK;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *left)
{
    (void)left;
    sim.now_ns += time->tv_sec * NS_PER_S + time->tv_nsec;
    return 0;
}

int64_t __wrap_clock_mono_ns(void)
{
    return sim.now_ns;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */
