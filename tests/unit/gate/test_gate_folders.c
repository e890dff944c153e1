/*
 * test_gate_folders.c - what a watcher lists, and to whom it sends its set-aside messages.
 */
#include "support/cmocka_all.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/core/formats/watcher_fetch.h"
#include "farshore/net/digest.h"
#include "farshore/net/sealing.h"
#include "farshore/store/store_export.h"
#include "gate/gate_folders.h"

#define MAX_PAYLOAD 1024
#define MESSAGES 100
#define MIRROR(name, mirror, metadata)                                                             \
    "{\"stream\":{\"name\":\"" name "\",\"mirror\":{" mirror "},\"metadata\":{" metadata "}}}"
#define OF_ORDERS "\"name\":\"ORDERS\""
#define WITH_KEY "\"farshore.fetch\":\"KEY\""
#define MARKER(name)                                                                               \
    "{\"stream\":{\"name\":\"FARSHORE_HOME_" name "\",\"metadata\":{" WITH_KEY "}}}"
#define GRANT MIRROR("COPY", OF_ORDERS, WITH_KEY)

static struct {
    char dir[64];
    struct gate_folders *folders;
    struct sealing_keys keys;
    struct watcher_fetch fetch;
    struct strbuf meta_state, reply;
    bool has_reply;
} scene;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t replied = PTHREAD_COND_INITIALIZER;
static atomic_int exports;
static atomic_bool is_slow;        /* a count goes on until this is cleared */
static _Atomic int64_t skipped_ns; /* added to the clock */

typedef void take_stream(void *context, const char *account, const char *stream,
                         struct json_span assignment);

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
enum fs_status __wrap_store_read_streams(const char *folder, const char *key, take_stream *take,
                                         void *context, struct err *err);
enum fs_status __wrap_store_read_streams(const char *folder, const char *key, take_stream *take,
                                         void *context, struct err *err)
{
    char name[64];
    (void)folder;
    (void)key;
    (void)err;
    for (struct json_list rows = json_list(json_span_buf(&scene.meta_state), "");
         json_list_object(&rows);) {
        (void)json_get_text(rows.item, "stream.name", name, sizeof(name));
        take(context, json_has(rows.item, "is_foreign") ? "OTHER" : "SHOP", name, rows.item);
    }
    return ST_OK;
}

enum fs_status __wrap_store_export_folder(const char *aside, const char *const *names,
                                          const char *key, FILE *out, struct err *err);
enum fs_status __wrap_store_export_folder(const char *aside, const char *const *names,
                                          const char *key, FILE *out, struct err *err)
{
    (void)aside;
    (void)key;
    exports++;
    (void)err;
    (void)fprintf(out, "{\"folder\":1,\"stream\":\"%s\",\"consumers\":[]}\n", names[1]);
    for (int i = 1; i <= MESSAGES; i++) {
        (void)fprintf(out, "{\"seq\":%d,\"time\":\"1970-01-01T00:00:01Z\",\"data\":\"secret\"}\n",
                      i);
    }
    (void)fprintf(out, "{\"end\":1,\"messages\":%d}\n", MESSAGES);
    return ST_OK;
}

enum fs_status __wrap_store_summarize_folder(const char *aside, const char *const *names,
                                             const char *key, struct store_summary *out,
                                             struct err *err);
enum fs_status __wrap_store_summarize_folder(const char *aside, const char *const *names,
                                             const char *key, struct store_summary *out,
                                             struct err *err)
{
    (void)aside;
    (void)key;
    exports++;
    if (strcmp(names[1], "LOCKED") == 0) {
        return err_set(err, ST_REFUSED, "it is encrypted");
    }
    if (strcmp(names[1], "FAILING") == 0) {
        return err_set(err, ST_IO, "the disk failed");
    }
    skipped_ns += is_slow ? 2 * NS_PER_S : 0;
    while (is_slow) {
        out->on_record(out->context);
        (void)usleep(10);
    }
    strbuf_printf(&out->head, "{\"folder\":1,\"stream\":\"%s\",\"consumers\":[]}", names[1]);
    strbuf_printf(&out->end, "{\"end\":1,\"messages\":%d}", MESSAGES);
    out->newest_seq = MESSAGES;
    return ST_OK;
}

int64_t __real_clock_mono_ns(void);
int64_t __wrap_clock_mono_ns(void);
int64_t __wrap_clock_mono_ns(void)
{
    return __real_clock_mono_ns() + skipped_ns;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static void take_reply(void *context, const char *subject, const struct strbuf *body)
{
    (void)context;
    (void)subject;
    pthread_mutex_lock(&mutex);
    strbuf_reset(&scene.reply);
    strbuf_put_bytes(&scene.reply, body->text, body->length);
    scene.has_reply = true;
    pthread_cond_signal(&replied);
    pthread_mutex_unlock(&mutex);
}

static struct json_span ask(void (*serve)(struct gate_folders *, const struct gate_request *),
                            const char *body)
{
    serve(scene.folders, &(struct gate_request){json_span_text(body), "reply", MAX_PAYLOAD});
    pthread_mutex_lock(&mutex);
    while (!scene.has_reply) {
        pthread_cond_wait(&replied, &mutex);
    }
    scene.has_reply = false;
    pthread_mutex_unlock(&mutex);
    assert_in_range(scene.reply.length, 1, MAX_PAYLOAD);
    assert_null(memmem(scene.reply.text, scene.reply.length, "secret", 6));
    return json_span_buf(&scene.reply);
}

static struct json_span ask_for_chunk(uint64_t chunk)
{
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    scene.fetch.chunk = chunk;
    watcher_fetch_put(&scene.fetch, &body);
    struct json_span reply = ask(gate_folders_fetch, body.text);
    strbuf_destroy(&body);
    return reply;
}

static void make_folder(const char *below)
{
    char path[FILE_PATH_BYTES];
    assert_int_equal(path_join(path, sizeof(path), scene.dir, below, NULL), ST_OK);
    assert_true(dir_make_all(path));
}

/* KEY in the assignments stands for the run's. */
static void assign(const char *assignments)
{
    char key[2 * WATCHER_KEY_BYTES + 1];
    const char *at = strstr(assignments, "KEY");
    watcher_key_print(scene.keys.public_key, key);
    strbuf_reset(&scene.meta_state);
    strbuf_printf(&scene.meta_state, "[%.*s%s%s]", (int)(at - assignments), assignments, key,
                  at + 3);
}

static int begin(void **state)
{
    (void)state;
    text_copy(scene.dir, sizeof(scene.dir), "/tmp/farshore-folders-XXXXXX");
    assert_non_null(mkdtemp(scene.dir));
    make_folder("jetstream/SYS/_js_/_meta_/msgs");
    make_folder("set-aside/streams/SHOP/ORDERS/T-1");
    strbuf_init(&scene.meta_state, alloc_heap());
    strbuf_init(&scene.reply, alloc_heap());
    assert_true(sealing_make_keys(&scene.keys));
    scene.fetch = (struct watcher_fetch){.account_key = "SHOP", .stream = "ORDERS", .stamp = "T-1"};
    memcpy(scene.fetch.key, scene.keys.public_key, sizeof(scene.fetch.key));
    scene.folders = gate_folders_open(&(struct gate_folders_options){
        .server = "n1", .store = scene.dir, .lock_account = "SHOP", .send = take_reply});
    exports = 0;
    return 0;
}

static int end(void **state)
{
    (void)state;
    gate_folders_close(scene.folders);
    strbuf_destroy(&scene.meta_state);
    strbuf_destroy(&scene.reply);
    return dir_remove_tree("/tmp", path_name(scene.dir), NULL) == ST_OK ? 0 : -1;
}

static void a_listing_comes_in_pages_and_reads_each_folder_once(void **state)
{
    char text[64];
    (void)state;
    for (int i = 0; i < 20; i++) {
        (void)snprintf(text, sizeof(text), "set-aside/streams/SHOP/S%d/T-1", i);
        make_folder(text);
    }
    for (int round = 0; round < 2; round++) {
        uint64_t count = 0, next = 0;
        do {
            (void)snprintf(text, sizeof(text), "{\"skip\":%d}", (int)next);
            struct json_span page = ask(gate_folders_list, text);
            for (struct json_list list = json_list(page, "folders"); json_list_object(&list);) {
                assert_true(json_has(list.item, "head.stream") &&
                            !json_has(list.item, "head.consumers"));
                assert_int_equal(json_u64(list.item, "newest_seq"), MESSAGES);
                count++;
            }
            next = json_u64(page, "next");
        } while (next > 0);
        assert_true(count == 21 && exports == 21);
    }
    make_folder("set-aside/streams/SHOP/ORDERS/T-1/raft");
    (void)ask(gate_folders_list, "");
    assert_int_equal(exports, 22);
}

static void a_folder_that_cannot_be_read_is_listed_with_its_problem(void **state)
{
    (void)state;
    make_folder("set-aside/streams/SHOP/LOCKED/T-1");
    struct json_list list = json_list(ask(gate_folders_list, ""), "folders");
    assert_true(json_list_object(&list) && json_is_text(list.item, "problem", "it is encrypted"));
    assert_true(json_list_object(&list) && json_is_text(list.item, "stream", "ORDERS"));
}

static void a_slow_count_reports_its_progress_and_is_not_repeated(void **state)
{
    (void)state;
    is_slow = true;
    struct json_span reply = ask(gate_folders_list, "");
    uint64_t first = json_u64(reply, "counted");
    while (json_u64(reply, "counted") == first && first > 0) {
        reply = ask(gate_folders_list, "");
    }
    is_slow = false;
    assert_true(json_is_text(reply, "retry", "counting") && json_u64(reply, "counted") > first);
    while (json_has(reply, "retry")) {
        reply = ask(gate_folders_list, "");
    }
    assert_non_null(strstr(reply.text, "\"messages\":100"));
    assert_int_equal(exports, 1);
}

static void a_count_is_kept_until_a_file_changes_unless_the_disk_failed(void **state)
{
    char path[FILE_PATH_BYTES];
    (void)state;
    make_folder("set-aside/streams/SHOP/FAILING/T-1");
    make_folder("set-aside/streams/SHOP/ORDERS/T-1/raft/S-1/msgs");
    (void)path_join(path, sizeof(path), scene.dir,
                    "set-aside/streams/SHOP/ORDERS/T-1/raft/S-1/msgs", NULL);
    (void)ask(gate_folders_list, "");
    while (exports == 2) { /* a watcher forgets nothing while another job reads the folders */
        skipped_ns += 31 * NS_PER_S;
        gate_folders_tend(scene.folders);
        (void)ask(gate_folders_list, "");
    }
    assert_int_equal(exports, 3);
    assert_int_equal(dir_write(path, "1.blk", "log", 3, NULL), ST_OK);
    (void)ask(gate_folders_list, "");
    assert_int_equal(exports, 4);
}

static void a_transfer_is_whole_although_its_requests_are_repeated(void **state)
{
    struct sealing sealing = {0};
    struct strbuf plain, all;
    (void)state;
    strbuf_init(&plain, alloc_heap());
    strbuf_init(&all, alloc_heap());
    assign(MIRROR("COPY", OF_ORDERS, "") "," GRANT "," MIRROR("OTHER", OF_ORDERS, ""));
    while (!sealing.has_ended) {
        (void)ask_for_chunk(sealing.number);
        assert_true(
            sealing_open(&sealing, &scene.keys, "n1/SHOP/ORDERS/T-1", &scene.reply, &plain));
        strbuf_put(&all, plain.text);
        assert_true(json_has(ask_for_chunk(sealing.number - 1), "problem"));
    }
    assert_true(sealing.number > 4 && exports == 1);
    assert_non_null(strstr(all.text, "secret\"}\n{\"end\":1,\"messages\":100}\n"));
    strbuf_destroy(&all);
    strbuf_destroy(&plain);
}

static void expect_refusal(void)
{
    struct json_span reply = ask_for_chunk(0);
    while (json_is_text(reply, "retry", "busy")) { /* the threads of earlier refusals are ending */
        reply = ask_for_chunk(0);
    }
    assert_true(json_is_text(reply, "retry", "key"));
    assert_int_equal(exports, 0);
}

static void only_a_key_on_a_mirror_of_the_stream_gets_messages(void **state)
{
    static const char *const others[] = {
        MIRROR("COPY", "\"name\":\"JOBS\"", WITH_KEY),
        MIRROR("COPY", OF_ORDERS ",\"external\":{\"api\":\"a\"}", WITH_KEY),
        "{\"stream\":{\"name\":\"OWN\",\"metadata\":{" WITH_KEY "}}}",
        GRANT "," MIRROR("COPY", OF_ORDERS, ""),
        MARKER("JOBS"),
    };
    (void)state;
    expect_refusal();
    for (size_t i = 0; i < ARRAY_COUNT(others); i++) {
        assign(others[i]);
        expect_refusal();
    }
    assign(GRANT);
    scene.fetch.key[0] ^= 1;
    expect_refusal();
    scene.fetch.key[0] ^= 1;
    text_copy(scene.fetch.account_key, sizeof(scene.fetch.account_key), "BANK");
    expect_refusal();
}

static void a_key_on_the_home_marker_gets_the_messages_of_an_emptied_stream(void **state)
{
    (void)state;
    assign(MARKER("ORDERS"));
    assert_false(json_has(ask_for_chunk(0), "problem"));
    assert_int_equal(exports, 1);
}

static void a_request_cannot_leave_its_folder(void **state)
{
    static const char *const stamps[] = {"", ".", "..", "../../JOBS/T-1", "T-1/../../JOBS/T-1"};
    (void)state;
    assign(GRANT);
    for (size_t i = 0; i < ARRAY_COUNT(stamps); i++) {
        text_copy(scene.fetch.stamp, sizeof(scene.fetch.stamp), stamps[i]);
        assert_true(json_is_text(ask_for_chunk(0), "problem", "the request is malformed"));
    }
    assert_int_equal(exports, 0);
}

static void transfers_beyond_the_limit_have_to_wait(void **state)
{
    (void)state;
    assign(GRANT);
    for (int number = '1'; number <= '5'; number++) {
        scene.fetch.stamp[2] = (char)number;
        assert_int_equal(json_is_text(ask_for_chunk(0), "retry", "busy"), number == '5');
    }
}

#define ORDERS_FOLDER "set-aside/streams/SHOP/ORDERS/T-1"
#define DELETION(server, folder)                                                                   \
    "{\"server\":\"" server "\",\"folders\":[{\"account_key\":\"SHOP\"," folder "}]}"
#define OF_T1 "\"stream\":\"ORDERS\",\"stamp\":\"T-1\""

/* more: members of the journal's assignment, each with a comma. */
static void confirm(const char *request, const char *more)
{
    char digest[DIGEST_HEX_BYTES];
    assert_true(digest_hex(request, strlen(request), digest));
    strbuf_reset(&scene.meta_state);
    strbuf_printf(&scene.meta_state,
                  "[{%s\"stream\":{\"name\":\"FARSHORE_JOURNAL\",\"metadata\":{\"farshore.clear\":"
                  "\"%s\"}}}]",
                  more, digest);
}

static void put_block(const char *folder)
{
    char path[FILE_PATH_BYTES];
    make_folder(folder);
    assert_int_equal(path_join(path, sizeof(path), scene.dir, folder, NULL), ST_OK);
    assert_int_equal(dir_write(path, "1.blk", "block", 5, NULL), ST_OK);
    assert_int_equal(
        path_join(path, sizeof(path), scene.dir, "jetstream/SYS/_js_/_meta_/msgs", NULL), ST_OK);
    assert_int_equal(dir_write(path, "1.blk", "log", 3, NULL), ST_OK);
}

/* The thread of the previous deletion may not have ended yet. */
static bool is_deleted(const char *request)
{
    struct json_span reply;
    while (json_is_text(reply = ask(gate_folders_delete, request), "retry", "busy")) {
    }
    return json_is_true(reply, "deleted");
}

static void only_the_request_that_the_locks_account_has_confirmed_deletes(void **state)
{
    static const char request[] = DELETION("n1", OF_T1);
    (void)state;
    put_block(ORDERS_FOLDER "/stream/msgs");
    assert_false(is_deleted(request));
    confirm(request, "\"is_foreign\":true,");
    assert_false(is_deleted(request));
    confirm(DELETION("n1", "\"stream\":\"JOBS\",\"stamp\":\"T-1\""), "");
    assert_false(is_deleted(request));
    confirm(DELETION("n2", OF_T1), "");
    assert_false(is_deleted(DELETION("n2", OF_T1)));
    assert_true(dir_has(scene.dir, ORDERS_FOLDER));
    confirm(request, "");
    assert_true(is_deleted(request) && is_deleted(request));
    assert_false(dir_has(scene.dir, "set-aside/streams/SHOP") ||
                 dir_has(scene.dir, "set-aside/deleting"));
}

static void note_deletion(void *context, const char *subject, const struct strbuf *body)
{
    (void)subject;
    atomic_store((atomic_int *)context, json_is_true(json_span_buf(body), "deleted") ? 1 : -1);
}

/* Both get the request, if somebody has started a second watcher beside the service. */
static void two_watchers_of_one_store_do_not_disturb_each_others_deletion(void **state)
{
    char folder[64];
    struct strbuf request;
    atomic_int outcome = 0;
    (void)state;
    strbuf_init(&request, alloc_heap());
    strbuf_put(&request, "{\"server\":\"n1\",\"folders\":[");
    for (int i = 0; i < 100; i++) {
        (void)snprintf(folder, sizeof(folder), "set-aside/streams/SHOP/ORDERS/T-%d/stream/msgs", i);
        put_block(folder);
        strbuf_printf(&request,
                      "%s{\"account_key\":\"SHOP\",\"stream\":\"ORDERS\",\"stamp\":\"T-%d\"}",
                      i > 0 ? "," : "", i);
    }
    strbuf_put(&request, "]}");
    confirm(request.text, "");
    struct gate_folders *other =
        gate_folders_open(&(struct gate_folders_options){.server = "n1",
                                                         .store = scene.dir,
                                                         .lock_account = "SHOP",
                                                         .send = note_deletion,
                                                         .context = &outcome});
    gate_folders_delete(other, &(struct gate_request){json_span_buf(&request), "r", MAX_PAYLOAD});
    bool is_done = is_deleted(request.text);
    while (atomic_load(&outcome) == 0) {
        (void)usleep(1000);
    }
    gate_folders_close(other);
    strbuf_destroy(&request);
    assert_true(is_done && atomic_load(&outcome) == 1);
    assert_false(dir_has(scene.dir, "set-aside/streams/SHOP"));
}

static void a_deletion_cannot_leave_the_folders_of_streams(void **state)
{
    static const char request[] = DELETION("n1", "\"stream\":\"ORDERS\",\"stamp\":\"..\"");
    (void)state;
    put_block(ORDERS_FOLDER "/stream/msgs");
    confirm(request, "");
    assert_false(is_deleted(request));
    assert_true(dir_has(scene.dir, ORDERS_FOLDER));
}

static void a_deletion_takes_the_hidden_folder_that_a_gate_has_linked(void **state)
{
    char target[FILE_PATH_BYTES], path[FILE_PATH_BYTES];
    (void)state;
    put_block("volume/.set-aside-1/msgs");
    assert_int_equal(path_join(target, sizeof(target), scene.dir, "volume/.set-aside-1", NULL),
                     ST_OK);
    assert_int_equal(path_join(path, sizeof(path), scene.dir, ORDERS_FOLDER "/stream", NULL),
                     ST_OK);
    assert_int_equal(symlink(target, path), 0);
    confirm(DELETION("n1", OF_T1), "");
    assert_true(is_deleted(DELETION("n1", OF_T1)));
    assert_true(dir_has(scene.dir, "volume") && !dir_has(scene.dir, "volume/.set-aside-1"));
}

static void unidentified_folders_are_counted_and_listed_only_on_request(void **state)
{
    struct watcher_disk disk;
    (void)state;
    put_block("set-aside/unidentified/SHOP/JOBS/T-2/stream/msgs");
    put_block("set-aside/deleting/stream/msgs");
    assert_null(strstr(ask(gate_folders_list, "").text, "JOBS"));
    struct json_list list = json_list(ask(gate_folders_list, "{\"all\":true}"), "folders");
    assert_true(json_list_object(&list) && json_list_object(&list));
    assert_true(json_is_true(list.item, "unidentified") && !json_has(list.item, "head"));
    uint64_t bytes = json_u64(list.item, "bytes");
    gate_folders_tend(scene.folders);
    do {
        gate_folders_read_disk(scene.folders, &disk);
    } while (!disk.is_known);
    assert_true(disk.folders == 2 && disk.folder_bytes == bytes && disk.free_bytes > 0);
    assert_string_equal(disk.streams, "ORDERS, JOBS");
    assert_false(dir_has(scene.dir, "set-aside/deleting")); /* a killed watcher had left it */
}

static void a_servers_name_becomes_one_token(void **state)
{
    char subject[WATCHER_SUBJECT_BYTES];
    (void)state;
    assert_string_equal(watcher_subject("a.b", "n-1.x*>% y", subject), "a.b.n-1%2ex%2a%3e%25%20y");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_listing_comes_in_pages_and_reads_each_folder_once),
        TEST(a_folder_that_cannot_be_read_is_listed_with_its_problem),
        TEST(a_slow_count_reports_its_progress_and_is_not_repeated),
        TEST(a_count_is_kept_until_a_file_changes_unless_the_disk_failed),
        TEST(a_transfer_is_whole_although_its_requests_are_repeated),
        TEST(only_a_key_on_a_mirror_of_the_stream_gets_messages),
        TEST(a_key_on_the_home_marker_gets_the_messages_of_an_emptied_stream),
        TEST(a_request_cannot_leave_its_folder),
        TEST(transfers_beyond_the_limit_have_to_wait),
        TEST(only_the_request_that_the_locks_account_has_confirmed_deletes),
        TEST(two_watchers_of_one_store_do_not_disturb_each_others_deletion),
        TEST(a_deletion_cannot_leave_the_folders_of_streams),
        TEST(a_deletion_takes_the_hidden_folder_that_a_gate_has_linked),
        TEST(unidentified_folders_are_counted_and_listed_only_on_request),
        cmocka_unit_test(a_servers_name_becomes_one_token),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
