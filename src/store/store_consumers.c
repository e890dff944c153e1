/*
 * store_consumers.c - what the consumers in a stream's folder have acknowledged.
 *
 * Facts: o.dat is 22, 2, then varints: the ack floor and the last delivery (consumer and stream
 *        sequence each), the count of pending messages, a time, and for each its stream sequence less
 *        the floor, its consumer sequence and a time. The redelivered messages follow, each as its
 *        sequence less the floor and a count. One of those that is not pending was given up.
 *        The server writes the file late, so it shows too few acknowledgements and never too many.
 * See:   tests/unit/store/test_store.c; tests/fuzz/fuzz_store_files.c
 */
#include "store_consumers.h"

#include <stdio.h>

#include "farshore/base/array.h"
#include "farshore/base/file.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"
#include "farshore/store/store.h"
#include "store_deleted.h"

#define STATE_MAGIC_AND_VERSION (22 | 2 << 8)
#define SEQ_LIMIT (UINT64_C(1) << 56)

/* Returns the last delivered sequence, or 0 if the state is malformed. */
static uint64_t parse_state(struct store_bytes in, struct store_deleted *pending,
                            struct store_deleted *given_up)
{
    bool is_known = store_take_number(&in, 2) == STATE_MAGIC_AND_VERSION;
    (void)store_take_varint(&in);
    uint64_t floor = store_take_varint(&in);
    (void)store_take_varint(&in);
    uint64_t delivered = store_take_varint(&in), count = store_take_varint(&in);
    if (count > 0) {
        (void)store_take_varint(&in);
    }
    for (; count > 0 && !in.has_failed; count--) {
        uint64_t seq = floor + store_take_varint(&in); /* it wraps for one below the floor */
        (void)store_take_varint(&in);
        (void)store_take_varint(&in);
        store_deleted_add(pending, seq, seq);
    }
    for (count = store_take_varint(&in); count > 0 && !in.has_failed; count--) {
        uint64_t seq = floor + store_take_varint(&in);
        (void)store_take_varint(&in);
        if (!in.has_failed && seq < SEQ_LIMIT && !store_deleted_has(pending, seq)) {
            store_deleted_add(given_up, seq, seq);
        }
    }
    return is_known && !in.has_failed && !pending->has_failed && delivered < SEQ_LIMIT ? delivered
                                                                                       : 0;
}

static void put_given_up(const struct store_deleted *own, struct json_out *out,
                         struct store_deleted *all)
{
    json_open(out, "given_up", '[');
    for (const struct store_range *run = own->ranges; run < own->ranges + own->count; run++) {
        JSON_ADD(out, JSON_LIST(NULL, JSON_UINT(NULL, run->first), JSON_UINT(NULL, run->last)));
        store_deleted_add(all, run->first, run->last);
    }
    json_close(out, ']');
    all->has_failed = all->has_failed || own->has_failed;
}

static void put_acked(const struct store_folder *folder, struct json_out *out,
                      struct store_deleted *given_up)
{
    AUTO(store_cipher_close) struct store_cipher cipher = {0};
    AUTO(store_deleted_destroy) struct store_deleted pending = {0};
    AUTO(store_deleted_destroy) struct store_deleted own = {0};
    TEXT_BUF(data);
    bool is_read = store_read_file(folder->path, "o.dat", &data, NULL) == ST_OK &&
                   store_cipher_open(&cipher, folder, "meta.key", "", NULL) == ST_OK &&
                   store_cipher_unseal(&cipher, &data);
    uint64_t delivered = is_read ? parse_state(store_bytes_of(&data), &pending, &own) : 0;
    json_open(out, "acked", '[');
    for (struct store_range range = {0};
         store_deleted_find_rest(&pending, range.last + 1, delivered, &range);) {
        json_open(out, NULL, '[');
        json_uint(out, NULL, range.first);
        json_uint(out, NULL, range.last);
        json_close(out, ']');
    }
    json_close(out, ']');
    if (given_up != NULL && delivered > 0 && own.count > 0) {
        put_given_up(&own, out, given_up);
    }
}

/* The members that decide which messages a consumer receives. */
static void put_config(struct strbuf *config, struct json_out *out)
{
    static const char *const members[] = {"filter_subject", "filter_subjects", "max_deliver",
                                          "deliver_policy", "opt_start_seq",   "opt_start_time"};
    for (size_t i = 0; i < config->length; i++) { /* the export has one object on each line */
        if ((unsigned char)config->text[i] < ' ') {
            config->text[i] = ' ';
        }
    }
    struct json_span json = json_span_buf(config);
    if (json_type(json, "Created") == JSON_STRING) {
        json_raw_span(out, "created", json_get(json, "Created"));
    }
    json_open(out, "config", '{');
    for (size_t i = 0; i < ARRAY_COUNT(members); i++) {
        if (json_has(json, members[i])) {
            json_raw_span(out, members[i], json_get(json, members[i]));
        }
    }
    json_close(out, '}');
}

static void put_consumer(const struct store_folder *stream, const char *parent, const char *name,
                         struct json_out *out, struct store_deleted *given_up)
{
    char path[FILE_PATH_BYTES], key_name[2 * STORE_NAME_BYTES];
    const struct store_folder folder = {path, stream->owner, key_name, stream->key};
    TEXT_BUF(config);
    (void)snprintf(key_name, sizeof(key_name), "%s.%s", stream->name, name);
    bool is_read =
        path_join(path, sizeof(path), parent, name, NULL) == ST_OK &&
        store_read_config(path, folder.owner, key_name, folder.key, &config, NULL) == ST_OK;
    if (!is_read || !consumer_is_of_mirror(json_span_buf(&config))) {
        json_open(out, NULL, '{');
        json_text(out, "name", name);
        if (is_read) {
            put_config(&config, out);
            put_acked(&folder, out,
                      json_u64(json_span_buf(&config), "max_deliver") > 0 ? given_up : NULL);
        }
        json_close(out, '}');
    }
}

static void put_list(const struct store_folder *stream, const char *key, struct json_out *out,
                     struct store_deleted *given_up)
{
    char path[FILE_PATH_BYTES];
    AUTO(store_list_close) struct store_list list = {0};
    json_open(out, key, '[');
    if (path_join(path, sizeof(path), stream->path, "obs", NULL) == ST_OK &&
        store_list_open(&list, path, NULL) == ST_OK) {
        for (size_t i = 0; i < list.count; i++) {
            put_consumer(stream, path, list.entries[i]->d_name, out, given_up);
        }
    }
    json_close(out, ']');
}

void store_consumers_put(const struct store_folder *stream, struct json_out *out,
                         struct store_deleted *given_up)
{
    put_list(stream, "consumers", out, given_up);
}

/* How many sequences from first to last it has acknowledged. *highest rises to the last of them. */
static int64_t count_acked(struct json_span consumer, int64_t first, int64_t last, int64_t *highest)
{
    int64_t count = 0;
    uint64_t from = 0, to = 0;
    for (struct json_list list = json_list(consumer, "acked");
         json_list_next(&list) && tail_read_range(list.item, &from, &to);) {
        int64_t end = wide_least(wide_signed(to), last);
        count += wide_count(end - wide_later(wide_signed(from), first) + 1);
        *highest = wide_later(*highest, end);
    }
    return count;
}

void store_readers_put(const struct store_folder *stream, uint64_t first, uint64_t last,
                       struct json_out *out)
{
    int64_t sum = 0, least = INT64_MAX, highest = 0, consumers = 0;
    put_list(stream, "readers", out, NULL);
    for (struct json_list rows = json_list(json_span_buf(out->buf), "readers");
         json_list_object(&rows); consumers++) {
        struct json_span config = json_get(rows.item, "config");
        int64_t count = count_acked(rows.item, wide_signed(first), wide_signed(last), &highest);
        sum = wide_add(sum, count);
        /* As in queue_is_finished(), a message may have been passed for exceeding max_deliver. */
        if (!json_has(config, "filter_subject") && !json_has(config, "filter_subjects")) {
            least = wide_least(least, json_u64(config, "max_deliver") > 0 ? 0 : count);
        }
    }
    int64_t by_any = wide_clamp(highest - wide_signed(first) + 1, 0, sum);
    JSON_ADD(out, JSON_NESTED("finished", JSON_INT("by_any", by_any),
                              JSON_INT("by_all", wide_least(least, by_any)),
                              JSON_INT("consumers", consumers)));
}
