/*
 * bulk.c - parts of snapshots on their way, both ways, beside the requests of api.c.
 *
 * Why:   a request has one answer; a snapshot has thousands of parts, each to be acknowledged, or the
 *        server gives up after 2 s.
 * How:   acknowledgements come to a number in the connection's own inbox, as answers do; a snapshot to
 *        that inbox itself, so that there is one at a time. Parts are copied into a list on the
 *        connection's thread and taken from it on the run's.
 * Rules: a part that could not be kept, or a connection that broke, breaks the bulk: nobody may take
 *        what is left of it for the whole.
 * See:   bulk.h; step_snapshot.c
 */
#include "bulk.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "api_impl.h"
#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/edit.h"

#define PART_BYTES 1000000 /* 128 KiB take 20 times as long: the server pauses after each window */
#define BESIDE_BYTES 8192  /* of a server's max_payload, for headers */
#define HEADERS_BYTES 4096 /* of a message that is read; longer ones are asked for twice */
#define QUEUED_NS (2 * NS_PER_S)

enum bulk_kind {
    BULK_SNAPSHOT, /* both ways */
    BULK_READER,
    BULK_WRITER,
};

struct bulk {
    struct bulk *next;
    struct api *api;
    struct api_link *link;
    enum bulk_kind kind;
    uint64_t id, numbers;                        /* the first one of its acknowledgements */
    char inbox[INBOX_BYTES + NUMBER_TEXT_BYTES]; /* of that one */
    struct bulk_part *first, *last;
    bool is_broken;
};

/* Under the mutex. It waits only for the account of a connection that is up. */
static struct api_link *link_of(const struct api *api, const char *region)
{
    struct api_link *link = api_find_link(api, region, false);
    return link != NULL && link->is_up
               ? api_await_link(api, region, false, clock_mono_ns() + API_WAIT_NS)
               : link;
}

static enum fs_status open_kind(struct api *api, const char *region, enum bulk_kind kind,
                                uint64_t numbers, struct bulk **out, struct err *err)
{
    struct bulk *bulk = calloc(1, sizeof(*bulk));
    enum fs_status status = ST_OK;
    if (bulk == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    pthread_mutex_lock(&api->pool->mutex);
    bulk->api = api;
    bulk->link = link_of(api, region);
    if (bulk->link == NULL || !api_is_ready(api, bulk->link)) {
        char why[ERR_TEXT_BYTES];
        api_why_unready(api, bulk->link, false, why, sizeof(why));
        status = err_set(err, bulk->link == NULL ? ST_NOT_FOUND : ST_TIMEOUT, "%s", why);
    } else {
        bulk->kind = kind;
        bulk->numbers = numbers;
        bulk->id = api->pool->last_id + 1;
        api->pool->last_id += numbers;
        (void)snprintf(bulk->inbox, sizeof(bulk->inbox), "%s.%" PRIu64, bulk->link->inbox,
                       bulk->id);
        bulk->next = api->pool->bulks;
        api->pool->bulks = bulk;
    }
    pthread_mutex_unlock(&api->pool->mutex);
    if (status != ST_OK) {
        free(bulk);
        return status;
    }
    *out = bulk;
    return ST_OK;
}

enum fs_status bulk_open(struct api *api, const char *region, struct bulk **out, struct err *err)
{
    return open_kind(api, region, BULK_SNAPSHOT, 1, out, err);
}

enum fs_status bulk_open_reader(struct api *api, const char *region, struct bulk **out,
                                struct err *err)
{
    return open_kind(api, region, BULK_READER, 1, out, err);
}

enum fs_status bulk_open_writer(struct api *api, const char *region, uint64_t numbers,
                                struct bulk **out, struct err *err)
{
    return open_kind(api, region, BULK_WRITER, numbers, out, err);
}

void bulk_close(struct bulk *bulk)
{
    if (bulk == NULL) {
        return;
    }
    pthread_mutex_lock(&bulk->api->pool->mutex);
    for (struct bulk **at = &bulk->api->pool->bulks; *at != NULL; at = &(*at)->next) {
        if (*at == bulk) {
            *at = bulk->next;
            break;
        }
    }
    pthread_mutex_unlock(&bulk->api->pool->mutex);
    while (bulk->first != NULL) {
        struct bulk_part *next = bulk->first->next;
        free(bulk->first);
        bulk->first = next;
    }
    free(bulk);
}

const char *bulk_inbox(const struct bulk *bulk)
{
    return bulk->link->inbox;
}

size_t bulk_payload(struct api *api, const char *region)
{
    pthread_mutex_lock(&api->pool->mutex);
    const struct api_link *link = link_of(api, region);
    int64_t most = link != NULL && link->is_up ? link->max_payload : 0;
    pthread_mutex_unlock(&api->pool->mutex);
    return most > 0 ? (size_t)most : 0;
}

size_t bulk_most(const struct bulk *bulk)
{
    pthread_mutex_lock(&bulk->api->pool->mutex);
    int64_t most = bulk->link->max_payload - BESIDE_BYTES;
    pthread_mutex_unlock(&bulk->api->pool->mutex);
    return most >= PART_BYTES || most < BESIDE_BYTES ? PART_BYTES : (size_t)most;
}

enum fs_status bulk_ask(struct bulk *bulk, const struct api_request *request,
                        struct api_reply *reply, struct err *err)
{
    const char *value = NULL;
    size_t length = 0;
    size_t inbox = strlen(bulk->link->inbox);
    if (strncmp(request->subject, "$JS.API.STREAM.SNAPSHOT.", 24) != 0 || request->body == NULL ||
        !edit_find(request->body, strlen(request->body), "deliver_subject", &value, &length) ||
        length != inbox + 2 || memcmp(value + 1, bulk->link->inbox, inbox) != 0) {
        return err_set(err, ST_INVALID, "%s asks for no snapshot of ours", request->subject);
    }
    return api_send(bulk->api, request, reply, err);
}

/* ---- on the connection's thread, under the mutex ---- */

/* Whose message is it? is_inbox: it came to the connection's inbox itself. */
static struct bulk *find_bulk(const struct api_link *link, bool is_inbox, uint64_t id)
{
    struct bulk *bulk = link->pool->bulks;
    while (bulk != NULL && (is_inbox ? bulk->link != link || bulk->kind == BULK_WRITER
                                     : id < bulk->id || id - bulk->id >= bulk->numbers)) {
        bulk = bulk->next;
    }
    return bulk;
}

static const char *put_bytes(char **at, const char *bytes, size_t count)
{
    char *begin = *at;
    if (count > 0) {
        memcpy(begin, bytes, count);
    }
    begin[count] = '\0';
    *at = begin + count + 1;
    return begin;
}

/* A copy of the message, with all texts behind it. */
static struct bulk_part *make_part(const struct bulk *bulk, const struct nats_message *message)
{
    char room[HEADERS_BYTES];
    const char *reply = message->reply != NULL ? message->reply : "";
    const char *subject = bulk->kind == BULK_READER ? message->subject : "";
    size_t told = bulk->kind == BULK_READER ? nats_message_headers(message, room, sizeof(room)) : 0;
    size_t header_bytes = told == SIZE_MAX ? 0 : told;
    struct bulk_part *part = malloc(sizeof(*part) + message->length + strlen(reply) +
                                    strlen(subject) + header_bytes + 4);
    if (part == NULL) {
        return NULL;
    }
    char *at = part->bytes;
    *part = (struct bulk_part){
        .status = message->status, .length = message->length, .header_bytes = told};
    (void)put_bytes(&at, message->data, message->length);
    part->reply = put_bytes(&at, reply, strlen(reply));
    part->subject = put_bytes(&at, subject, strlen(subject));
    part->headers = at;
    if (header_bytes > sizeof(room)) {
        (void)nats_message_headers(message, at, header_bytes);
    } else {
        (void)put_bytes(&at, room, header_bytes);
    }
    return part;
}

bool bulk_on_message(const struct api_link *link, bool is_inbox, const struct nats_message *message)
{
    uint64_t id = is_inbox ? 0 : api_number_of(message->subject);
    struct bulk *bulk = find_bulk(link, is_inbox, id);
    if (bulk == NULL) {
        return false;
    }
    struct bulk_part *part = make_part(bulk, message);
    if (part == NULL) {
        bulk->is_broken = true;
        return true;
    }
    part->number = is_inbox ? 0 : id - bulk->id;
    *(bulk->last != NULL ? &bulk->last->next : &bulk->first) = part;
    bulk->last = part;
    return true;
}

void bulk_on_loss(struct api_pool *pool, const struct api_link *link)
{
    for (struct bulk *bulk = pool->bulks; bulk != NULL; bulk = bulk->next) {
        bulk->is_broken = bulk->is_broken || bulk->link == link;
    }
}

/* ---- on the run's thread ---- */

enum fs_status bulk_take(struct bulk *bulk, int64_t wait_ns, struct bulk_part **out,
                         struct err *err)
{
    struct api *api = bulk->api;
    int64_t until_ns = clock_mono_ns() + wait_ns;
    enum fs_status status = ST_OK;
    pthread_mutex_lock(&api->pool->mutex);
    while (bulk->first == NULL && !bulk->is_broken && api_wait_until(api->pool, until_ns)) {
    }
    struct bulk_part *part = bulk->first;
    if (bulk->is_broken) {
        status = err_set(err, ST_IO, "the connection to %s broke", bulk->link->region);
    } else if (part == NULL) {
        status =
            err_set(err, ST_TIMEOUT, "nothing came for %.1f s", (double)wait_ns / (double)NS_PER_S);
    } else {
        bulk->first = part->next;
        bulk->last = bulk->first == NULL ? NULL : bulk->last;
        part->next = NULL;
        *out = part;
    }
    pthread_mutex_unlock(&api->pool->mutex);
    return status;
}

/* The connection's queue is short: wait for room in it. */
static enum fs_status publish(struct bulk *bulk, const struct nats_outgoing *message,
                              struct err *err)
{
    const struct timespec pause = {0, NS_PER_MS};
    int64_t until_ns = clock_mono_ns() + QUEUED_NS;
    enum fs_status status = nats_conn_publish(bulk->link->conn, message);
    while (status == ST_FULL && clock_mono_ns() < until_ns) {
        (void)nanosleep(&pause, NULL);
        status = nats_conn_publish(bulk->link->conn, message);
    }
    return status == ST_OK
               ? ST_OK
               : err_set(err, status, "the connection to %s takes nothing", bulk->link->region);
}

enum fs_status bulk_acknowledge(struct bulk *bulk, const struct bulk_part *part, struct err *err)
{
    const struct nats_outgoing message = {.subject = part->reply};
    if (strncmp(part->reply, "$JS.SNAPSHOT.ACK.", 17) != 0) {
        return part->reply[0] == '\0'
                   ? ST_OK
                   : err_set(err, ST_CORRUPT, "%s acknowledges no snapshot", part->reply);
    }
    return publish(bulk, &message, err);
}

enum fs_status bulk_send(struct bulk *bulk, const struct api_right *right, const char *subject,
                         const char *bytes, size_t length, struct err *err)
{
    const struct nats_outgoing message = {.subject = subject,
                                          .reply = bulk->inbox,
                                          .body = bytes,
                                          .body_bytes = length,
                                          .order = bulk->id};
    if (strncmp(subject, "$JS.SNAPSHOT.RESTORE.", 21) != 0 || length == 0) {
        return err_set(err, ST_INVALID, "%s takes no part of a snapshot", subject);
    }
    enum fs_status status = api_check_right(right, err);
    return status == ST_OK ? publish(bulk, &message, err) : status;
}

enum fs_status bulk_pull(struct bulk *bulk, const char *stream, const char *consumer,
                         const char *body, struct err *err)
{
    struct strbuf subject;
    strbuf_init(&subject, alloc_heap());
    strbuf_printf(&subject, "$JS.API.CONSUMER.MSG.NEXT.%s.%s", stream, consumer);
    const struct nats_outgoing message = {.subject = subject.text,
                                          .reply = bulk->link->inbox,
                                          .body = body,
                                          .body_bytes = strlen(body),
                                          .packed = ""};
    enum fs_status status =
        subject.has_failed ? err_set(err, ST_NO_MEMORY, "no memory") : publish(bulk, &message, err);
    strbuf_destroy(&subject);
    return status;
}

enum fs_status bulk_publish(struct bulk *bulk, const struct nats_outgoing *message, uint64_t number,
                            struct err *err)
{
    char inbox[INBOX_BYTES + NUMBER_TEXT_BYTES];
    struct nats_outgoing numbered = *message;
    if (strncmp(message->subject, "$JS.", 4) == 0 || strncmp(message->subject, "$SYS.", 5) == 0) {
        return err_set(err, ST_INVALID, "%s is the servers' own", message->subject);
    }
    FS_ASSERT(number < bulk->numbers);
    (void)snprintf(inbox, sizeof(inbox), "%s.%" PRIu64, bulk->link->inbox, bulk->id + number);
    numbered.reply = inbox;
    numbered.order = bulk->id;
    return publish(bulk, &numbered, err);
}
