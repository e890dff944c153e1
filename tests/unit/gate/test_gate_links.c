/*
 * test_gate_links.c - which files the links keep, when they release them, and what becomes of the links
 * of a stream that the server has removed.
 */
#include "support/cmocka_all.h"

#include <errno.h>
#include <fnmatch.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/gate/gate_print.h"
#include "farshore/gate/gate_removed.h"
#include "gate/gate_aside.h"
#include "gate/gate_server_name.h"

#define OLD "2026-01-01T00:00:00Z"
#define NEW "2026-02-01T00:00:00Z"
#define LATER "2026-02-01T00:00:01Z" /* the failover recreates the mirror */
#define MOVED "2026-03-01T00:00:00Z"
#define LAST "2026-04-01T00:00:00Z"
#define ORDERS "SHOP/streams/ORDERS"
#define LINKED "set-aside/links/now/"
#define KEPT "set-aside/streams/SHOP/ORDERS/*/"
#define UNIDENTIFIED "set-aside/unidentified/SHOP/ORDERS/*/"
#define DELETED(name) "{\"deleted\":true,\"stream\":{\"name\":\"" name "\"}}"
#define ASSIGNED(name, created, region, config)                                                    \
    "{\"created\":\"" created "\",\"group\":{\"cluster\":\"" region "\"},"                         \
    "\"stream\":{\"name\":\"" name "\"" config "}}"
#define ORIGIN ASSIGNED("ORDERS", OLD, "east", "")
#define SUCCESSOR ASSIGNED("ORDERS", NEW, "west", "")
#define MIRROR(created, more)                                                                      \
    ASSIGNED("ORDERS_MIRROR", created, "west", ",\"mirror\":{\"name\":\"ORDERS\"}" more)
#define TAIL ",\"metadata\":{\"farshore.tail\":\"{\\\"after_seq\\\":41}\"}"
#define TAIL_OF(key, origin, seq)                                                                  \
    ",\"metadata\":{\"farshore." key "\":\"{\\\"after_seq\\\":" seq                                \
    ",\\\"origin_created\\\":\\\"" origin "\\\"}\"}"
#define FAILED_OVER SUCCESSOR "," MIRROR(LATER, TAIL_OF("tail", OLD, "41"))
#define BACK_HOME ASSIGNED("ORDERS", NEW, "east", "")
#define MIRROR_HERE                                                                                \
    ASSIGNED("ORDERS_MIRROR", LAST, "east",                                                        \
             ",\"mirror\":{\"name\":\"ORDERS\"}" TAIL_OF("tail", OLD, "41"))
#define TAKEN_OVER ASSIGNED("ORDERS", MOVED, "east", "") "," MIRROR_HERE
#define GONE DELETED("ORDERS")
/* Lists SHOP/ORDERS of east. */
#define RECORD                                                                                     \
    ASSIGNED("FARSHORE_JOURNAL", OLD, "west", ",\"metadata\":{\"farshore.replaced\":\"v9hOwY\"}")

struct scene {
    char dir[64];
    struct gate_links links;
    FILE *log;
};

static const char *meta_state; /* a JSON array of SHOP's assignments; NULL if it is encrypted */

static int64_t free_bytes = INT64_C(1) << 30;

static bool stream_cannot_move;
static bool had_mark_at_rename; /* what a kill just after the last rename would have left */
static int64_t clock_ahead_ns;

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
    for (struct json_list rows = json_list(json_span_text(meta_state), "");
         json_list_object(&rows);) {
        assert_true(json_get_text(rows.item, "stream.name", name, sizeof(name)));
        take(context, "SHOP", name,
             json_has(rows.item, "deleted") ? (struct json_span){0} : rows.item);
    }
    return meta_state != NULL ? ST_OK : ST_REFUSED;
}

int64_t __wrap_dir_free_bytes(const char *dir);
int64_t __wrap_dir_free_bytes(const char *dir)
{
    (void)dir;
    return free_bytes;
}

typedef void take_group(void *context, const char *account, const char *stream, const char *group);
enum fs_status __wrap_store_read_groups(const char *folder, const char *key, take_group *take,
                                        void *context, struct err *err);
enum fs_status __wrap_store_read_groups(const char *folder, const char *key, take_group *take,
                                        void *context, struct err *err)
{
    (void)folder;
    (void)key;
    (void)err;
    take(context, "SHOP", "ORDERS", "S-R3F-old");
    return ST_OK;
}

int __real_rename(const char *from, const char *to);
int __wrap_rename(const char *from, const char *to);
int __wrap_rename(const char *from, const char *to)
{
    if (stream_cannot_move && strcmp(path_name(to), "stream") == 0) {
        errno = EIO;
        return -1;
    }
    had_mark_at_rename = dir_has(from, "unattended");
    return __real_rename(from, to);
}

int64_t __real_clock_wall_ns(void);
int64_t __wrap_clock_wall_ns(void);
int64_t __wrap_clock_wall_ns(void)
{
    return __real_clock_wall_ns() + clock_ahead_ns;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* As a new file, which is how the server rewrites one. */
static void put(const struct scene *scene, const char *path, const char *text)
{
    char whole[FILE_PATH_BYTES], folder[FILE_PATH_BYTES];
    (void)snprintf(whole, sizeof(whole), "%s/jetstream/%s", scene->dir, path);
    path_parent(folder, whole);
    assert_true(dir_make_all(folder));
    assert_int_equal(dir_write(folder, path_name(whole), text, strlen(text), NULL), ST_OK);
}

static void erase(const struct scene *scene, const char *path)
{
    char root[FILE_PATH_BYTES];
    (void)snprintf(root, sizeof(root), "%s/jetstream", scene->dir);
    assert_int_equal(dir_remove_tree(root, path, NULL), ST_OK);
}

/* The text of the one file that matches; "none" or "several" otherwise. */
static const char *text_of(const struct scene *scene, const char *pattern)
{
    static char text[128];
    char whole[FILE_PATH_BYTES];
    size_t length = 0;
    glob_t found = {0};
    (void)snprintf(whole, sizeof(whole), "%s/%s", scene->dir, pattern);
    (void)glob(whole, 0, NULL, &found); /* NOLINT(concurrency-mt-unsafe) */
    text_copy(text, sizeof(text), found.gl_pathc == 0 ? "none" : "several");
    if (found.gl_pathc == 1) {
        path_parent(whole, found.gl_pathv[0]);
        assert_int_equal(
            dir_read(whole, path_name(found.gl_pathv[0]), text, sizeof(text), &length, NULL),
            ST_OK);
    }
    globfree(&found);
    return text;
}

static void fill_stream(const struct scene *scene)
{
    put(scene, ORDERS "/meta.inf", "{\"Created\":\"" OLD "\"}");
    put(scene, ORDERS "/msgs/1.blk", "one");
    put(scene, ORDERS "/msgs/2.blk", "two");
    put(scene, ORDERS "/msgs/index.db", "index");
}

static struct gate_store *locate(const struct scene *scene, struct gate_store *store)
{
    assert_int_equal(gate_store_locate(store, scene->dir, NULL), ST_OK);
    return store;
}

static int begin(void **state)
{
    struct gate_store store;
    struct scene *scene = calloc(1, sizeof(*scene));
    assert_non_null(scene);
    text_copy(scene->dir, sizeof(scene->dir), "/tmp/farshore-links-XXXXXX");
    assert_non_null(mkdtemp(scene->dir));
    scene->log = tmpfile();
    fill_stream(scene);
    put(scene, "SYS/_js_/_meta_/msgs/1.blk", "log");
    put(scene, "SYS/_js_/S-R3F-old/msgs/1.blk", "log");
    put(scene, "SYS/_js_/C-R3F-old/msgs/1.blk", "log");
    meta_state = "[" ORIGIN "]";
    assert_int_equal(gate_links_open(&scene->links, locate(scene, &store), NULL), ST_OK);
    gate_store_end(&store);
    scene->links.is_proven = true;
    gate_links_update(&scene->links, "");
    *state = scene;
    return 0;
}

static int end(void **state)
{
    struct scene *scene = *state;
    gate_links_close(&scene->links);
    assert_int_equal(dir_remove_tree("/tmp", path_name(scene->dir), NULL), ST_OK);
    (void)fclose(scene->log);
    free(scene);
    return 0;
}

/* Returns how many streams are still held. */
static size_t judge(struct scene *scene, bool has_proof)
{
    struct gate_judging judging = {.store = scene->dir,
                                   .region = "east",
                                   .before_ns = has_proof ? clock_mono_ns() : 0,
                                   .out = scene->log};
    assert_int_equal(gate_judge_removed(&judging, NULL), ST_OK);
    return judging.left;
}

static void streams_and_their_raft_logs_are_linked(void **state)
{
    struct scene *scene = *state;
    put(scene, ORDERS "/msgs/3.blk", "three");
    put(scene, ORDERS "/msgs/3.blk.tmp", "");
    gate_links_update(&scene->links, ORDERS "/msgs/3.blk");
    gate_links_update(&scene->links, ORDERS "/msgs/3.blk.tmp");
    assert_string_equal(text_of(scene, LINKED ORDERS "/msgs/3.*"), "three");
    assert_string_equal(text_of(scene, LINKED "SYS/_js_/?-R3F-old/msgs/1.blk"), "log");
    assert_int_equal(scene->links.streams, 1);
    assert_int_equal(scene->links.problem.status, ST_OK);
}

static void only_a_later_proof_releases_a_removed_block(void **state)
{
    struct scene *scene = *state;
    int64_t earlier_ns = clock_mono_ns();
    erase(scene, ORDERS "/msgs/1.blk");
    erase(scene, "SYS/_js_/S-R3F-old");
    gate_links_update(&scene->links, "");
    gate_links_release(&scene->links, earlier_ns);
    assert_string_equal(text_of(scene, LINKED ORDERS "/msgs/1.blk"), "one");
    assert_true(scene->links.held_bytes > 0);
    gate_links_release(&scene->links, clock_mono_ns());
    assert_string_equal(text_of(scene, LINKED ORDERS "/msgs/*.blk"), "two");
    assert_string_equal(text_of(scene, LINKED "SYS/_js_/S-*"), "none");
    assert_int_equal(scene->links.held_bytes, 0);
}

/* Rename a file of ORDERS, and report both of its paths. */
static void move_file(struct scene *scene, const char *from, const char *to)
{
    char old_path[FILE_PATH_BYTES], new_path[FILE_PATH_BYTES];
    assert_int_equal(path_join(old_path, sizeof(old_path), scene->links.root, from, NULL), ST_OK);
    assert_int_equal(path_join(new_path, sizeof(new_path), scene->links.root, to, NULL), ST_OK);
    assert_int_equal(rename(old_path, new_path), 0);
    gate_links_update(&scene->links, from);
    gate_links_update(&scene->links, to);
}

/* A purge takes the newest block out of its folder for a moment. */
static void move_away_and_back(struct scene *scene)
{
    move_file(scene, ORDERS "/msgs/2.blk", ORDERS "/__new_msgs__");
    gate_links_release(&scene->links, 0);
    move_file(scene, ORDERS "/__new_msgs__", ORDERS "/msgs/2.blk");
}

static void a_block_that_a_purge_puts_back_stays_linked(void **state)
{
    struct scene *scene = *state;
    move_away_and_back(scene);
    uint64_t held_bytes = scene->links.held_bytes;
    gate_links_release(&scene->links, clock_mono_ns());
    assert_string_equal(text_of(scene, LINKED ORDERS "/msgs/2.blk"), "two");
    assert_int_equal(held_bytes, 0);
}

static void a_block_that_is_removed_again_needs_a_new_proof(void **state)
{
    struct scene *scene = *state;
    move_away_and_back(scene);
    int64_t earlier_ns = clock_mono_ns();
    erase(scene, ORDERS "/msgs/2.blk");
    gate_links_update(&scene->links, ORDERS "/msgs/2.blk");
    gate_links_release(&scene->links, earlier_ns);
    assert_string_equal(text_of(scene, LINKED ORDERS "/msgs/2.blk"), "two");
    gate_links_release(&scene->links, clock_mono_ns());
    assert_string_equal(text_of(scene, LINKED ORDERS "/msgs/2.blk"), "none");
}

static void an_index_that_is_removed_and_then_written_is_linked(void **state)
{
    struct scene *scene = *state;
    erase(scene, ORDERS "/msgs/index.db");
    gate_links_update(&scene->links, ORDERS "/msgs/index.db");
    int64_t earlier_ns = clock_mono_ns();
    put(scene, ORDERS "/msgs/index.db", "purged");
    gate_links_update(&scene->links, ORDERS "/msgs/index.db");
    gate_links_release(&scene->links, earlier_ns);
    gate_links_release(&scene->links, clock_mono_ns());
    assert_string_equal(text_of(scene, LINKED ORDERS "/msgs/index.db"), "purged");
}

static void a_rewritten_block_is_followed_at_once_and_an_index_after_a_proof(void **state)
{
    struct scene *scene = *state;
    put(scene, ORDERS "/msgs/2.blk", "compacted");
    put(scene, ORDERS "/msgs/index.db", "emptied");
    gate_links_update(&scene->links, ORDERS "/msgs");
    assert_string_equal(text_of(scene, LINKED ORDERS "/msgs/2.blk"), "compacted");
    assert_string_equal(text_of(scene, LINKED ORDERS "/msgs/index.db"), "index");
    gate_links_release(&scene->links, clock_mono_ns());
    assert_string_equal(text_of(scene, LINKED ORDERS "/msgs/index.db"), "emptied");
}

static void a_pending_change_does_not_follow_the_erase_of_its_stream(void **state)
{
    struct scene *scene = *state;
    put(scene, ORDERS "/meta.inf", "{}");
    erase(scene, ORDERS "/msgs/1.blk");
    gate_links_update(&scene->links, ORDERS);
    erase(scene, ORDERS);
    gate_links_release(&scene->links, clock_mono_ns());
    assert_int_equal(scene->links.held_bytes, 0); /* the removed tree is counted apart */
    assert_string_equal(text_of(scene, "set-aside/links/removed/*/" ORDERS "/msgs/1.blk"), "one");
    assert_string_equal(text_of(scene, "set-aside/links/removed/*/" ORDERS "/meta.inf"),
                        "{\"Created\":\"" OLD "\"}");
}

static void a_new_stream_at_the_same_path_replaces_no_link(void **state)
{
    struct scene *scene = *state;
    erase(scene, ORDERS);
    put(scene, ORDERS "/meta.inf", "{\"Created\":\"" NEW "\"}");
    put(scene, ORDERS "/msgs/2.blk", "another");
    gate_links_update(&scene->links, ORDERS "/msgs/2.blk");
    assert_string_equal(text_of(scene, "set-aside/links/removed/*/" ORDERS "/msgs/2.blk"), "two");
    assert_string_equal(text_of(scene, LINKED ORDERS "/msgs/*.blk"), "another");
    assert_string_equal(text_of(scene, LINKED ORDERS "/meta.inf"), "{\"Created\":\"" NEW "\"}");
}

static void a_short_disk_costs_the_oldest_removed_blocks_and_leaves_a_mark(void **state)
{
    struct scene *scene = *state;
    put(scene, ORDERS "/msgs/3.blk", "three");
    erase(scene, ORDERS "/msgs/1.blk");
    erase(scene, ORDERS "/msgs/2.blk");
    gate_links_update(&scene->links, "");
    gate_links_update(&scene->links, ""); /* which must not count them twice */
    gate_links_trim(&scene->links, UINT64_MAX, INT64_MAX);
    assert_string_equal(text_of(scene, LINKED ORDERS "/released-early"), "none");
    uint64_t half = scene->links.held_bytes / 2;
    gate_links_trim(&scene->links, half, INT64_MAX);
    assert_string_equal(text_of(scene, LINKED ORDERS "/msgs/[12].blk"), "two");
    assert_string_equal(text_of(scene, LINKED ORDERS "/released-early"), "");
    assert_int_equal(scene->links.released_early_bytes, half);
    gate_links_trim(&scene->links, 0, INT64_MAX);
    assert_string_equal(text_of(scene, LINKED ORDERS "/msgs/*.blk"), "three");
}

static void links_that_may_lack_the_newest_blocks_are_marked(void **state)
{
    static const char mark[] = "set-aside/links/removed/*/" ORDERS "/unattended";
    struct scene *scene = *state;
    scene->links.is_attended = true;
    erase(scene, ORDERS);
    gate_links_update(&scene->links, ORDERS "/msgs/2.blk");
    assert_string_equal(text_of(scene, mark), "none");
    gate_links_update(&scene->links, ORDERS "/msgs/3.blk"); /* an event that came too late */
    assert_string_equal(text_of(scene, mark), "");
    assert_int_equal(judge(scene, true), 0);
    fill_stream(scene);
    gate_links_update(&scene->links, ORDERS);
    erase(scene, ORDERS);
    scene->links.is_attended = false;
    gate_links_update(&scene->links, "");
    assert_string_equal(text_of(scene, mark), "");
    assert_true(had_mark_at_rename);
}

static void consumers_are_linked_only_without_a_proof(void **state)
{
    struct scene *scene = *state;
    put(scene, ORDERS "/obs/worker/o.dat", "first");
    gate_links_update_consumers(&scene->links);
    assert_string_equal(text_of(scene, LINKED ORDERS "/obs/*/o.dat"), "none");
    scene->links.is_proven = false;
    gate_links_update_consumers(&scene->links);
    put(scene, ORDERS "/obs/worker/o.dat", "second");
    gate_links_update_consumers(&scene->links);
    assert_string_equal(text_of(scene, LINKED ORDERS "/obs/*/o.dat"), "second");
    scene->links.is_proven = true;
    gate_links_update_consumers(&scene->links);
    gate_links_release(&scene->links, clock_mono_ns());
    assert_string_equal(text_of(scene, LINKED ORDERS "/obs"), "none");
}

enum outcome {
    RELEASED,
    OFFERED,
    ONLY_KEPT
};

struct removal {
    const char *created; /* of the folder; NULL if it has no meta.inf */
    const char *meta_state;
    bool was_proven;
    enum outcome outcome;
};

static void remove_stream(struct scene *scene, const struct removal *removal)
{
    char config[64];
    erase(scene, ORDERS);
    assert_int_equal(dir_remove_tree(scene->dir, LINKED ORDERS, NULL), ST_OK);
    assert_int_equal(dir_remove_tree(scene->dir, "set-aside/streams", NULL), ST_OK);
    assert_int_equal(dir_remove_tree(scene->dir, "set-aside/unidentified", NULL), ST_OK);
    put(scene, ORDERS "/msgs/2.blk", "two");
    if (removal->created != NULL) {
        (void)snprintf(config, sizeof(config), "{\"Created\":\"%s\"}", removal->created);
        put(scene, ORDERS "/meta.inf", config);
    }
    gate_links_update(&scene->links, ORDERS);
    meta_state = removal->meta_state;
    scene->links.is_proven = removal->was_proven;
    erase(scene, ORDERS);
    gate_links_update(&scene->links, ORDERS);
}

static bool has_block(const struct scene *scene, const char *pattern)
{
    return strcmp(text_of(scene, pattern), "two") == 0;
}

static void check_removals(struct scene *scene, const struct removal *rows, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        remove_stream(scene, &rows[i]);
        if (judge(scene, false) != (rows[i].outcome == RELEASED) || judge(scene, true) != 0 ||
            has_block(scene, KEPT "stream/msgs/2.blk") != (rows[i].outcome == OFFERED) ||
            has_block(scene, UNIDENTIFIED "stream/msgs/2.blk") != (rows[i].outcome == ONLY_KEPT)) {
            fail_msg("row %zu has another outcome", i);
        }
        assert_string_equal(text_of(scene, "set-aside/links/removed/*"), "none");
    }
}

static void the_origin_that_a_failover_deleted_is_set_aside(void **state)
{
    static const struct removal rows[] = {
        {OLD, "[" ORIGIN "," RECORD "," GONE "]", true, OFFERED},
        {OLD, "[" RECORD "]", false, OFFERED},
        {OLD, "[" ORIGIN "," RECORD "," GONE "," SUCCESSOR "]", true, OFFERED},
        {OLD, "[" RECORD "," FAILED_OVER "]", false, OFFERED},
        {OLD, "[" FAILED_OVER "]", false, OFFERED}, /* the record was refused */
        /* The server returns during the failback, and after it. */
        {OLD, "[" RECORD "," FAILED_OVER "," BACK_HOME "]", false, OFFERED},
        {OLD, "[" BACK_HOME "," MIRROR(MOVED, TAIL_OF("unrecovered", OLD, "41")) "]", false,
         OFFERED},
        /* The second failover has deleted the first one's successor. */
        {NEW, "[" FAILED_OVER "," BACK_HOME "," MIRROR(MOVED, "") "," RECORD "," GONE "]", true,
         OFFERED},
    };
    check_removals(*state, rows, ARRAY_COUNT(rows));
}

static void an_interrupted_judgement_keeps_the_raft_log_with_its_stream(void **state)
{
    struct scene *scene = *state;
    struct gate_judging judging = {.store = scene->dir, .region = "east", .out = scene->log};
    remove_stream(scene, &(struct removal){OLD, "[" ORIGIN "," RECORD "," GONE "]", true, OFFERED});
    stream_cannot_move = true;
    enum fs_status status = gate_judge_removed(&judging, NULL);
    stream_cannot_move = false;
    assert_int_equal(status, ST_IO);
    clock_ahead_ns += NS_PER_S;
    assert_int_equal(judge(scene, true), 0);
    assert_string_equal(text_of(scene, KEPT "stream/../raft/S-R3F-old/msgs/1.blk"), "log");
    assert_true(has_block(scene, KEPT "stream/msgs/2.blk"));
}

/* The gate finds ORDERS fenced and no record. Its server then has no meta state. */
static void pass_gate_after_promotion(struct scene *scene)
{
    AUTO(gate_store_end) struct gate_store store = {0};
    bool are_groups_known = false;
    assert_int_equal(gate_store_read(locate(scene, &store), NULL, NULL), ST_OK);
    store.streams[0].fate = GATE_FENCED;
    assert_int_equal(gate_set_aside(&store, NULL, &are_groups_known, NULL), ST_OK);
    (void)judge(scene, true);
    assert_string_equal(text_of(scene, KEPT), "none");
    put(scene, "SYS/_js_/_meta_/msgs/1.blk", "newer log");
}

static void an_origin_that_is_deleted_while_its_server_starts_is_set_aside(void **state)
{
    struct scene *scene = *state;
    pass_gate_after_promotion(scene);
    meta_state = "[" RECORD "," FAILED_OVER "]";
    (void)judge(scene, true);
    assert_true(has_block(scene, KEPT "stream/msgs/2.blk"));
    assert_string_equal(text_of(scene, KEPT "raft/S-R3F-old/msgs/1.blk"), "log");
    assert_string_equal(text_of(scene, KEPT "replaced.json"), "{\"version\":1,\"after_seq\":41}");
    assert_string_equal(text_of(scene, "jetstream/" ORDERS), "none"); /* a failback would use it */
    gate_links_update(&scene->links, ORDERS);
    assert_int_equal(judge(scene, true), 0);
    assert_string_equal(text_of(scene, UNIDENTIFIED), "none");
}

static void without_a_watcher_an_export_finds_such_an_origin(void **state)
{
    struct scene *scene = *state;
    struct gate_judging judging = {.store = scene->dir, .out = scene->log};
    assert_int_equal(dir_remove_tree(scene->dir, "set-aside", NULL), ST_OK);
    pass_gate_after_promotion(scene);
    meta_state = "[" RECORD "," FAILED_OVER "]";
    assert_int_equal(gate_tend_links(&judging, false, false, NULL), ST_OK);
    assert_true(has_block(scene, KEPT "stream/msgs/2.blk"));
}

static void the_links_of_a_fenced_origin_stay_until_its_server_opens_it(void **state)
{
    struct scene *scene = *state;
    pass_gate_after_promotion(scene);
    (void)judge(scene, true); /* the server has stored the assignment, and not applied it */
    assert_true(has_block(scene, "set-aside/fenced/SHOP/ORDERS/*/stream/msgs/2.blk"));
    put(scene, ORDERS "/meta.inf", "{}");
    (void)judge(scene, false);
    assert_true(has_block(scene, "set-aside/fenced/SHOP/ORDERS/*/stream/msgs/2.blk"));
    (void)judge(scene, true);
    assert_string_equal(text_of(scene, "set-aside/fenced"), "none");
    assert_string_equal(text_of(scene, KEPT), "none");
    assert_true(has_block(scene, "jetstream/" ORDERS "/msgs/2.blk"));
}

static void a_namesake_of_the_origin_is_released(void **state)
{
    static const struct removal rows[] = {
        /* A replica goes in a failback, a switchover or a scale-down. */
        {NEW, "[" RECORD "," FAILED_OVER "]", true, RELEASED},
        {NEW, "[" RECORD "," FAILED_OVER "," BACK_HOME "]", true, RELEASED},
        {NEW, "[" ORIGIN "," RECORD "," GONE "," SUCCESSOR "]", false, RELEASED},
        {MOVED, "[" RECORD "," FAILED_OVER "]", true, RELEASED}, /* dated as before 2.15 */
        {OLD, "[" ORIGIN "," RECORD "]", true, RELEASED}, /* the failover has not deleted it */
        {OLD, "[" ASSIGNED("ORDERS", OLD, "west", "") "]", false, RELEASED},
        /* Its owner has deleted it, or created it again. */
        {OLD, "[" ORIGIN "," GONE "]", true, RELEASED},
        {OLD, "[" ORIGIN "," GONE "]", false, RELEASED},
        {OLD, "[" SUCCESSOR "]", true, RELEASED},
        /* The same while the watcher had stalled. */
        {OLD, "[" SUCCESSOR "]", false, RELEASED},
        {OLD, "[" ORIGIN "," GONE "," BACK_HOME "]", false, RELEASED},
        {NULL, "[" ORIGIN "," GONE "]", false, RELEASED},
        {NEW, "[" RECORD "," FAILED_OVER "," GONE "," ASSIGNED("ORDERS", LAST, "east", "") "]",
         true, RELEASED},
        {OLD, NULL, true, RELEASED},
    };
    check_removals(*state, rows, ARRAY_COUNT(rows));
}

/* With two regions, the standby's watchers have no proof during the outage. */
static void the_copy_that_a_failover_restores_is_released(void **state)
{
    struct scene *scene = *state;
    meta_state =
        "[" ASSIGNED("ORDERS", MOVED, "east", "") "," MIRROR(LAST, TAIL_OF("tail", OLD, "41")) "]";
    assert_int_equal(dir_remove_tree(scene->dir, LINKED ORDERS, NULL), ST_OK);
    put(scene, ORDERS "/meta.inf",
        "{\"Created\":\"" NEW "\",\"mirror\":{\"name\":\"ORDERS_MIRROR\"}}");
    gate_links_update(&scene->links, ORDERS);
    scene->links.is_proven = false;
    erase(scene, ORDERS);
    gate_links_update(&scene->links, ORDERS);
    assert_int_equal(judge(scene, false), 1);
    assert_int_equal(judge(scene, true), 0);
    assert_string_equal(text_of(scene, KEPT "stream/msgs/2.blk"), "none");
}

/* A restored successor's folders keep the time of the copy, which may be long before the restore. */
static void a_replica_of_a_restored_successor_is_released(void **state)
{
    static const struct removal rows[] = {
        {NEW, "[" TAKEN_OVER "]", false, RELEASED},
        {OLD, "[" TAKEN_OVER "]", false, OFFERED}, /* the origin was moving here */
        /* Its owner has deleted the successor, and a snapshot has replaced the meta log. */
        {NEW, "[" MIRROR_HERE "]", false, RELEASED},
        {OLD, "[" MIRROR_HERE "]", false, OFFERED},
    };
    check_removals(*state, rows, ARRAY_COUNT(rows));
}

static void a_folder_of_unknown_identity_is_kept_but_not_offered(void **state)
{
    static const struct removal rows[] = {
        {OLD, NULL, false, ONLY_KEPT},
        {NULL, "[" RECORD "," FAILED_OVER "]", true, ONLY_KEPT},
        /* Before 2.15: a replica of the successor, or the origin with the time of a restart. */
        {MOVED, "[" RECORD "," FAILED_OVER "]", false, ONLY_KEPT},
        /* The record's entry may be the first failover's, or a second one's. */
        {NEW, "[" RECORD "," FAILED_OVER "," BACK_HOME "," GONE "]", true, ONLY_KEPT},
    };
    check_removals(*state, rows, ARRAY_COUNT(rows));
}

static void a_kept_folder_is_offered_once_a_tail_record_identifies_it(void **state)
{
    struct scene *scene = *state;
    remove_stream(scene, &(struct removal){OLD, NULL, false, ONLY_KEPT});
    assert_int_equal(judge(scene, true), 0);
    meta_state = "[" RECORD "," ASSIGNED("ORDERS", LAST, "west",
                                         "") "," MIRROR(LAST, TAIL_OF("tail", NEW, "7")) "]";
    assert_int_equal(judge(scene, true), 0);
    assert_true(has_block(scene, UNIDENTIFIED "stream/msgs/2.blk"));
    meta_state = "[" FAILED_OVER "]";
    assert_int_equal(judge(scene, true), 0);
    assert_true(has_block(scene, KEPT "stream/msgs/2.blk"));
    assert_string_equal(text_of(scene, KEPT "replaced.json"), "{\"version\":1,\"after_seq\":41}");
    assert_string_equal(text_of(scene, UNIDENTIFIED), "none");
}

static void a_meta_state_that_is_being_written_is_read_again(void **state)
{
    struct scene *scene = *state;
    struct gate_judging judging = {
        .store = scene->dir, .region = "east", .out = scene->log, .doubt_ns = clock_mono_ns()};
    remove_stream(scene, &(struct removal){OLD, NULL, false, RELEASED});
    judging.before_ns = clock_mono_ns();
    assert_int_equal(gate_judge_removed(&judging, NULL), ST_OK);
    assert_int_equal(judging.left, 1);
    meta_state = "[" ORIGIN "," GONE "]";
    assert_int_equal(gate_judge_removed(&judging, NULL), ST_OK);
    assert_int_equal(judging.left, 0);
    assert_string_equal(text_of(scene, UNIDENTIFIED), "none");
}

/* Without a proof a stream is held for a whole outage, and one of its many reads meets a write. */
static void only_lasting_damage_sets_a_held_stream_aside(void **state)
{
    struct scene *scene = *state;
    struct gate_judging judging = {.store = scene->dir, .region = "east", .out = scene->log};
    remove_stream(scene, &(struct removal){OLD, NULL, false, RELEASED});
    static const char *const reads[] = {NULL, "[" ORIGIN "," GONE "]", NULL};
    for (size_t i = 0; i < ARRAY_COUNT(reads); i++) {
        meta_state = reads[i];
        judging.doubt_ns = clock_mono_ns();
        assert_int_equal(gate_judge_removed(&judging, NULL), ST_OK);
        assert_int_equal(judging.left, 1);
    }
    judging.doubt_ns = clock_mono_ns();
    assert_int_equal(gate_judge_removed(&judging, NULL), ST_OK);
    assert_true(has_block(scene, UNIDENTIFIED "stream/msgs/2.blk"));
}

static void a_second_origin_gets_the_position_of_its_own_tail(void **state)
{
    struct scene *scene = *state;
    remove_stream(scene, &(struct removal){NEW,
                                           "[" RECORD "," FAILED_OVER
                                           "," ASSIGNED("ORDERS", LAST, "west", "") "," MIRROR(
                                               LAST, TAIL_OF("tail", NEW, "90")) "]",
                                           false, OFFERED});
    assert_int_equal(judge(scene, true), 0);
    assert_string_equal(text_of(scene, KEPT "replaced.json"), "{\"version\":1,\"after_seq\":90}");
}

static void a_folder_that_the_server_had_only_begun_is_not_kept(void **state)
{
    struct scene *scene = *state;
    erase(scene, ORDERS);
    gate_links_update(&scene->links, ORDERS);
    assert_int_equal(judge(scene, true), 0);
    meta_state = "[" RECORD "," FAILED_OVER "]";
    put(scene, ORDERS "/_test_1", "");
    gate_links_update(&scene->links, ORDERS);
    erase(scene, ORDERS "/_test_1");
    fill_stream(scene);
    gate_links_update(&scene->links, ORDERS);
    assert_int_equal(judge(scene, false), 0);
    assert_string_equal(text_of(scene, "set-aside/*/SHOP"), "none");
}

static void a_log_line_has_the_time_unless_it_goes_to_the_journal(void **state)
{
    struct scene *scene = *state;
    char text[128];
    struct stat info;
    assert_int_equal(fstat(fileno(scene->log), &info), 0);
    for (uintmax_t other = 0; other < 2; other++) {
        (void)snprintf(text, sizeof(text), "%ju:%ju", (uintmax_t)info.st_dev,
                       (uintmax_t)info.st_ino + other);
        assert_int_equal(setenv("JOURNAL_STREAM", text, 1), 0); /* NOLINT(concurrency-mt-unsafe) */
        gate_print(scene->log, "text");
    }
    assert_int_equal(fseek(scene->log, 0, SEEK_SET), 0);
    assert_string_equal(fgets(text, sizeof(text), scene->log), "farshore gate: text\n");
    assert_non_null(fgets(text, sizeof(text), scene->log));
    assert_int_equal(fnmatch("2*-*-*T*:*:*.*Z farshore gate: text\n", text, 0), 0);
}

static void a_server_without_a_meta_state_has_nothing_released(void **state)
{
    struct scene *scene = *state;
    meta_state = "[]";
    erase(scene, ORDERS);
    gate_links_update(&scene->links, ORDERS);
    assert_int_equal(judge(scene, true), 1);
    meta_state = "[" SUCCESSOR "," MIRROR(NEW, TAIL) "," RECORD "]";
    assert_int_equal(judge(scene, true), 0);
    assert_string_equal(text_of(scene, KEPT "replaced.json"), "{\"version\":1,\"after_seq\":41}");
}

static void a_folder_that_the_gate_has_set_aside_is_not_kept_twice(void **state)
{
    struct scene *scene = *state;
    char from[FILE_PATH_BYTES], to[FILE_PATH_BYTES];
    meta_state = "[" RECORD "]";
    (void)snprintf(to, sizeof(to), "%s/set-aside/streams/SHOP/ORDERS/1", scene->dir);
    assert_true(dir_make_all(to));
    (void)snprintf(from, sizeof(from), "%s/jetstream/" ORDERS, scene->dir);
    (void)snprintf(to, sizeof(to), "%s/set-aside/streams/SHOP/ORDERS/1/stream", scene->dir);
    assert_int_equal(rename(from, to), 0);
    gate_links_update(&scene->links, ORDERS);
    assert_int_equal(judge(scene, false), 0);
    assert_string_equal(text_of(scene, KEPT "stream/msgs/2.blk"), "two");
}

static void a_gate_leaves_a_watchers_links_and_removes_its_own(void **state)
{
    struct scene *scene = *state;
    struct gate_judging judging = {.store = scene->dir, .out = scene->log};
    assert_int_equal(gate_tend_links(&judging, true, false, NULL), ST_OK);
    assert_string_equal(text_of(scene, LINKED ORDERS "/msgs/2.blk"), "two");
    gate_links_close(&scene->links);
    assert_int_equal(gate_tend_links(&judging, true, false, NULL), ST_OK);
    assert_string_equal(text_of(scene, LINKED "*"), "none");
    assert_int_equal(gate_tend_links(&judging, false, true, NULL), ST_OK);
    erase(scene, ORDERS);
    meta_state = "[" ORIGIN "," RECORD "," GONE "]";
    assert_int_equal(gate_tend_links(&judging, false, false, NULL), ST_OK); /* as the export does */
    assert_string_equal(text_of(scene, KEPT "stream/msgs/2.blk"), "two");
}

static void links_that_are_left_alone_cannot_fill_the_disk(void **state)
{
    struct scene *scene = *state;
    char path[FILE_PATH_BYTES];
    struct stat block;
    (void)snprintf(path, sizeof(path), "%s/jetstream/" ORDERS "/msgs/1.blk", scene->dir);
    assert_int_equal(utimes(path, (struct timeval[2]){{1, 0}, {1, 0}}), 0);
    assert_int_equal(stat(path, &block), 0);
    free_bytes = block.st_blocks * 512 * 5 * 4; /* a quarter of it takes five of the six files */
    scene->links.is_proven = false;
    gate_links_leave(&scene->links);
    free_bytes = INT64_C(1) << 30;
    assert_string_equal(text_of(scene, LINKED ORDERS "/msgs/*.blk"), "two");
    assert_string_equal(text_of(scene, LINKED ORDERS "/released-early"), "");
    assert_string_equal(text_of(scene, "jetstream/" ORDERS "/msgs/1.blk"), "one");
}

static bool may_be_failed_over(const struct scene *scene, const char *region)
{
    struct gate_store store;
    assert_int_equal(gate_store_read(locate(scene, &store), NULL, NULL), ST_OK);
    bool is_possible = gate_store_may_be_failed_over(&store, region);
    gate_store_end(&store);
    return is_possible;
}

static void only_a_region_with_mirrors_elsewhere_can_be_failed_over(void **state)
{
    struct scene *scene = *state;
    meta_state = "[" ORIGIN "," MIRROR(OLD, "") "]";
    assert_true(may_be_failed_over(scene, "east"));
    assert_false(may_be_failed_over(scene, "west"));
    assert_true(may_be_failed_over(scene, "misspelled"));
    meta_state = "[" ORIGIN "," SUCCESSOR "," MIRROR(NEW, TAIL) "]";
    assert_false(may_be_failed_over(scene, "west"));
    meta_state = NULL;
    assert_true(may_be_failed_over(scene, "west"));
}

static bool is_mirrored_elsewhere(const struct scene *scene, const char *region)
{
    AUTO(gate_store_end) struct gate_store store = {0};
    assert_int_equal(gate_store_read(locate(scene, &store), NULL, NULL), ST_OK);
    return gate_store_is_mirrored_elsewhere(&store, region);
}

static void only_the_present_primary_is_mirrored_elsewhere(void **state)
{
    struct scene *scene = *state;
    meta_state = "[" ORIGIN "," MIRROR(OLD, "") "]";
    assert_true(is_mirrored_elsewhere(scene, "east"));
    assert_false(is_mirrored_elsewhere(scene, "west"));
    assert_false(is_mirrored_elsewhere(scene, "arbiter"));
    meta_state =
        "[" ORIGIN "," MIRROR(OLD, "") "," SUCCESSOR "," MIRROR_HERE "]"; /* a switchover */
    assert_false(is_mirrored_elsewhere(scene, "east"));
    assert_true(is_mirrored_elsewhere(scene, "west"));
}

static bool is_unknown(const struct scene *scene)
{
    struct gate_store store;
    assert_int_equal(gate_store_read(locate(scene, &store), NULL, NULL), ST_OK);
    bool result = store.is_unknown;
    gate_store_end(&store);
    return result;
}

static void other_configs_or_another_layout_make_the_format_unknown(void **state)
{
    struct scene *scene = *state;
    assert_false(is_unknown(scene));
    put(scene, ORDERS "/meta.inf", "\x08\x96\x01");
    assert_true(is_unknown(scene));
    erase(scene, "SHOP");
    erase(scene, "SYS");
    put(scene, "lost+found/1", "");
    assert_false(is_unknown(scene));
    put(scene, "v2/segments/1", "");
    assert_true(is_unknown(scene));
}

static void the_servers_name_is_read_from_its_configuration_or_arguments(void **state)
{
    static const char *const rows[][2] = {
        {"server_name: n1\n", "n1"},
        {"port: 4222, server_name = \"n 1\" # the first", "n 1"},
        {"{\n  \"server_name\": $POD,\n}", "nats-0"},
        {"server_name 'n1'\r\n# server_name: old\n  // server_name: older", "n1"},
        {"my_server_name: n1\nserver_names: n2", ""},
        {"server_name: $MISSING", ""},
    };
    static const char words[] = "nats-server\0--name=n2\0-c\0a.conf\0PODS=x\0POD=nats-0";
    char name[32];
    struct strbuf list;
    (void)state;
    strbuf_init(&list, alloc_heap());
    strbuf_put_bytes(&list, words, sizeof(words));
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        assert_int_equal(gate_parse_server_name(rows[i][0], &list, name, sizeof(name)),
                         rows[i][1][0] != '\0');
        assert_string_equal(name, rows[i][1]);
    }
    assert_string_equal(gate_find_option(&list, TEXT_PARTS("n", "name")), "n2");
    assert_string_equal(gate_find_option(&list, TEXT_PARTS("c", "config")), "a.conf");
    assert_null(gate_find_option(&list, TEXT_PARTS("POD")));
    strbuf_destroy(&list);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(streams_and_their_raft_logs_are_linked),
        TEST(only_a_later_proof_releases_a_removed_block),
        TEST(a_block_that_a_purge_puts_back_stays_linked),
        TEST(a_block_that_is_removed_again_needs_a_new_proof),
        TEST(an_index_that_is_removed_and_then_written_is_linked),
        TEST(a_rewritten_block_is_followed_at_once_and_an_index_after_a_proof),
        TEST(a_pending_change_does_not_follow_the_erase_of_its_stream),
        TEST(a_new_stream_at_the_same_path_replaces_no_link),
        TEST(a_short_disk_costs_the_oldest_removed_blocks_and_leaves_a_mark),
        TEST(links_that_may_lack_the_newest_blocks_are_marked),
        TEST(consumers_are_linked_only_without_a_proof),
        TEST(the_origin_that_a_failover_deleted_is_set_aside),
        TEST(an_interrupted_judgement_keeps_the_raft_log_with_its_stream),
        TEST(an_origin_that_is_deleted_while_its_server_starts_is_set_aside),
        TEST(without_a_watcher_an_export_finds_such_an_origin),
        TEST(the_links_of_a_fenced_origin_stay_until_its_server_opens_it),
        TEST(a_namesake_of_the_origin_is_released),
        TEST(the_copy_that_a_failover_restores_is_released),
        TEST(a_replica_of_a_restored_successor_is_released),
        TEST(a_folder_of_unknown_identity_is_kept_but_not_offered),
        TEST(a_kept_folder_is_offered_once_a_tail_record_identifies_it),
        TEST(a_second_origin_gets_the_position_of_its_own_tail),
        TEST(a_meta_state_that_is_being_written_is_read_again),
        TEST(only_lasting_damage_sets_a_held_stream_aside),
        TEST(a_folder_that_the_server_had_only_begun_is_not_kept),
        TEST(a_log_line_has_the_time_unless_it_goes_to_the_journal),
        TEST(a_server_without_a_meta_state_has_nothing_released),
        TEST(a_folder_that_the_gate_has_set_aside_is_not_kept_twice),
        TEST(a_gate_leaves_a_watchers_links_and_removes_its_own),
        TEST(links_that_are_left_alone_cannot_fill_the_disk),
        TEST(only_a_region_with_mirrors_elsewhere_can_be_failed_over),
        TEST(only_the_present_primary_is_mirrored_elsewhere),
        TEST(other_configs_or_another_layout_make_the_format_unknown),
        cmocka_unit_test(the_servers_name_is_read_from_its_configuration_or_arguments),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
