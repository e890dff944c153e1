/*
 * test_store.c - exports of stores in states that real servers rarely leave behind.
 *
 * tests/integration/keep_names/gate_export.py checks the formats and ciphers against real servers.
 */
#include "support/cmocka_all.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/file.h"
#include "farshore/store/store.h"
#include "farshore/store/store_export.h"
#include "store/store_checksum.h"
#include "store/store_raft.h"
#include "store/store_subject.h"

#define FOLDER "streams/A/S/t/"
#define TOMBSTONE (UINT64_C(1) << 62)
#define ERASED (UINT64_C(1) << 63)
#define CONDITION "NATS/1.0\r\nNats-Expected-Last-Sequence: 1\r\n\r\n"

struct fixture {
    char root[64];
    struct strbuf block, log, entry, summary;
    uint64_t log_index;
    bool is_2_10;
};

static void save(const struct fixture *fixture, const char *name, const char *bytes, size_t count)
{
    char path[FILE_PATH_BYTES], parent[FILE_PATH_BYTES];
    assert_int_equal(path_join(path, sizeof(path), fixture->root, name, NULL), ST_OK);
    path_parent(parent, path);
    assert_true(dir_make_all(parent));
    assert_int_equal(dir_write(parent, path_name(path), bytes, count, NULL), ST_OK);
}

static void save_text(const struct fixture *fixture, const char *name, const char *text)
{
    save(fixture, name, text, strlen(text));
}

static int create(void **state)
{
    struct fixture *fixture = *state = calloc(1, sizeof(*fixture));
    assert_non_null(fixture);
    text_copy(fixture->root, sizeof(fixture->root), "/tmp/farshore-store-XXXXXX");
    assert_non_null(mkdtemp(fixture->root));
    strbuf_init(&fixture->block, alloc_heap());
    strbuf_init(&fixture->log, alloc_heap());
    strbuf_init(&fixture->entry, alloc_heap());
    strbuf_init(&fixture->summary, alloc_heap());
    save_text(fixture, FOLDER "stream/meta.inf", "{\"name\":\"S\"}");
    return 0;
}

static int destroy(void **state)
{
    struct fixture *fixture = *state;
    (void)dir_remove_tree("/tmp", path_name(fixture->root), NULL);
    strbuf_destroy(&fixture->block);
    strbuf_destroy(&fixture->log);
    strbuf_destroy(&fixture->entry);
    strbuf_destroy(&fixture->summary);
    free(fixture);
    return 0;
}

static void put_number(struct strbuf *out, uint64_t value, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        strbuf_put_bytes(out, &(char){(char)(i < 8 ? value >> (8 * i) : 0)}, 1);
    }
}

static void put_sized(struct strbuf *out, const char *text, size_t length_bytes)
{
    put_number(out, strlen(text), length_bytes);
    strbuf_put(out, text);
}

/* A record with the subject "s". */
static void put_record(struct strbuf *out, const char *name, uint64_t seq, uint64_t at_ns,
                       const char *body, size_t length)
{
    size_t begin = out->length;
    put_number(out, 31 + length, 4);
    put_number(out, seq, 8);
    put_number(out, at_ns, 8);
    put_sized(out, "s", 2);
    strbuf_put_bytes(out, body, length);
    const uint8_t *at = (const uint8_t *)out->text + begin;
    const struct store_bytes parts[] = {{.at = at + 4, .length = 16},
                                        {.at = at + 22, .length = 1 + length}};
    put_number(out, store_checksum_of(store_checksum_for(name), parts, 2), 8);
}

static void store(struct fixture *fixture, uint64_t seq, uint64_t at_ns)
{
    put_record(&fixture->block, "S-1", seq, at_ns, "body", 4);
}

/* Append fixture->entry to the log. */
static void commit(struct fixture *fixture)
{
    struct strbuf append;
    strbuf_init(&append, alloc_heap());
    put_number(&append, 0, 40);
    put_number(&append, 1, 2);
    put_number(&append, fixture->entry.length + 1, 4);
    put_number(&append, 0, 1);
    strbuf_put_bytes(&append, fixture->entry.text, fixture->entry.length);
    put_record(&fixture->log, "S-G-1", ++fixture->log_index, 1, append.text, append.length);
    strbuf_reset(&fixture->entry);
    strbuf_destroy(&append);
}

static void propose(struct fixture *fixture, uint64_t earlier, uint64_t at_ns, const char *subject,
                    const char *headers)
{
    put_number(&fixture->entry, STORE_OP_MESSAGE, 1);
    put_number(&fixture->entry, earlier, 8);
    put_number(&fixture->entry, at_ns, 8);
    put_sized(&fixture->entry, subject, 2);
    put_sized(&fixture->entry, "reply", 2);
    put_sized(&fixture->entry, headers, 2);
    put_sized(&fixture->entry, "body", 4);
    put_number(&fixture->entry, 0, fixture->is_2_10 ? 0 : 1);
    commit(fixture);
}

static void propose_in_batch(struct fixture *fixture, uint64_t op, const char *id, uint64_t place,
                             uint64_t earlier)
{
    put_number(&fixture->entry, op, 1);
    put_sized(&fixture->entry, id, 2);
    put_number(&fixture->entry, place, 1);
    propose(fixture, earlier, 100 + earlier, id, "");
}

static void propose_json(struct fixture *fixture, uint64_t op, const char *json)
{
    put_number(&fixture->entry, op, 1);
    strbuf_put(&fixture->entry, json);
    commit(fixture);
}

/* The summary must agree with the export of the same folder. */
static void expect_summary(const struct fixture *fixture)
{
    const char *const names[] = {"A", "S", "t"};
    char *text = NULL, *rest = NULL;
    size_t length = 0;
    uint64_t newest_seq = 0;
    struct store_summary summary = {0};
    strbuf_init(&summary.head, alloc_heap());
    strbuf_init(&summary.end, alloc_heap());
    FILE *out = open_memstream(&text, &length);
    assert_int_equal(store_summarize_folder(fixture->root, names, NULL, &summary, &(struct err){0}),
                     store_export_folder(fixture->root, names, NULL, out, &(struct err){0}));
    assert_int_equal(fclose(out), 0);
    assert_int_equal(summary.end.length > 0, length > 0);
    for (char *at = strtok_r(text, "\n", &rest); at != NULL; at = strtok_r(NULL, "\n", &rest)) {
        if (!json_get_u64(json_span_text(at), "seq", &newest_seq)) {
            assert_string_equal(at, at == text ? summary.head.text : summary.end.text);
        }
    }
    assert_int_equal(summary.newest_seq, newest_seq);
    free(text);
    strbuf_destroy(&summary.head);
    strbuf_destroy(&summary.end);
}

/* Export, and compare with "SEQ:SUBJECT " for each message and "." or "!" for each end line. */
static void expect(struct fixture *fixture, enum fs_status status, const char *wanted)
{
    char *text = NULL, *rest = NULL, subject[32];
    size_t length = 0;
    save(fixture, FOLDER "stream/msgs/1.blk", fixture->block.text, fixture->block.length);
    save(fixture, FOLDER "raft/S-G/msgs/1.blk", fixture->log.text, fixture->log.length);
    FILE *out = open_memstream(&text, &length);
    assert_int_equal(store_export(fixture->root, NULL, out, NULL), status);
    assert_int_equal(fclose(out), 0);
    strbuf_reset(&fixture->summary);
    for (char *at = strtok_r(text, "\n", &rest); at != NULL; at = strtok_r(NULL, "\n", &rest)) {
        struct json_span line = json_span_text(at);
        assert_true(json_is_valid(line));
        if (json_get_text(line, "subject", subject, sizeof(subject))) {
            strbuf_printf(&fixture->summary, "%" PRIu64 ":%s ", json_u64(line, "seq"), subject);
        } else if (json_has(line, "end")) {
            strbuf_put(&fixture->summary, json_is_true(line, "incomplete") ? "!" : ".");
        }
    }
    free(text);
    assert_string_equal(fixture->summary.text, wanted);
    expect_summary(fixture);
}

static void deleted_and_replicated_messages_are_left_out(void **state)
{
    struct fixture *fixture = *state;
    save_text(fixture, FOLDER "replaced.json", "{\"version\":1,\"after_seq\":1}");
    const uint64_t records[] = {1, 2, 3 | ERASED, 4, 5, 6, 5 | TOMBSTONE, 2 | TOMBSTONE};
    for (size_t i = 0; i < ARRAY_COUNT(records); i++) {
        store(fixture, records[i], 1);
    }
    expect(fixture, ST_OK, "4:s 6:s .");
}

static void a_torn_last_record_is_no_error_but_damage_is(void **state)
{
    struct fixture *fixture = *state;
    for (uint64_t seq = 1; seq <= 4; seq++) {
        store(fixture, seq, seq);
    }
    fixture->block.text[fixture->block.length - 10] ^= 1;
    expect(fixture, ST_CORRUPT, "1:s 2:s 3:s !");
    fixture->block.length -= 5;
    expect(fixture, ST_OK, "1:s 2:s 3:s .");
    fixture->block.text[35 + 2] = 1; /* the second record now seems to end beyond the file */
    expect(fixture, ST_CORRUPT, "1:s 3:s !");
}

static void noise_is_not_a_torn_record(void **state)
{
    struct fixture *fixture = *state;
    strbuf_put(&fixture->block, "what a block looks like after a wrong decryption");
    expect(fixture, ST_CORRUPT, "!");
}

static void a_block_may_be_plain_despite_its_key_file(void **state)
{
    struct fixture *fixture = *state;
    save(fixture, FOLDER "stream/msgs/1.key", (const char[72]){0}, 72);
    store(fixture, 1, 10);
    expect(fixture, ST_OK, "1:s .");
}

static void blocks_before_after_seq_do_not_matter(void **state)
{
    struct fixture *fixture = *state;
    put_record(&fixture->block, "S-10", 7, 1, "", 0);
    put_record(&fixture->block, "S-10", 8, 1, "", 0);
    save(fixture, FOLDER "stream/msgs/10.blk", fixture->block.text, fixture->block.length);
    save_text(fixture, FOLDER "stream/msgs/9.blk", "this block is damaged");
    strbuf_reset(&fixture->block);
    expect(fixture, ST_CORRUPT, "7:s 8:s !");
    save_text(fixture, FOLDER "replaced.json", "{\"version\":1,\"after_seq\":6}");
    expect(fixture, ST_OK, "7:s 8:s .");
}

static void refused_proposals_take_no_sequence(void **state)
{
    struct fixture *fixture = *state;
    store(fixture, 1, 10);
    store(fixture, 2, 12);
    propose(fixture, 0, 10, "s", "");
    propose(fixture, 1, 11, "refused", CONDITION);
    propose(fixture, 2, 12, "s", "");
    propose(fixture, 3, 13, "new", CONDITION);
    expect(fixture, ST_OK, "1:s 2:s 3:new .");
}

static void an_old_server_may_have_refused_a_conditional_message(void **state)
{
    struct fixture *fixture = *state;
    fixture->is_2_10 = true;
    propose(fixture, 0, 10, "a", "");
    propose(fixture, 1, 11, "b", CONDITION);
    propose(fixture, 2, 12, "c", "");
    expect(fixture, ST_OK, "1:a .");
    save_text(fixture, FOLDER "stream/meta.inf", "{\"discard\":\"new\",\"max_msgs\":5}");
    expect(fixture, ST_OK, ".");
}

/* A young stream of 2.11 has no index that would show the server's version. */
static void a_write_probe_in_the_log_is_no_message(void **state)
{
    struct fixture *fixture = *state;
    propose(fixture, 0, 10, "a", "");
    propose(fixture, 1, 11, "farshore-probe",
            "NATS/1.0\r\nNats-Expected-Last-Sequence: 999999999999999999\r\n\r\n");
    propose(fixture, 2, 12, "c", "");
    expect(fixture, ST_OK, "1:a .");
}

static void count_record(void *count)
{
    ++*(size_t *)count;
}

/* A long log may have no message that the blocks lack, and a plan waits only while there is progress. */
static void a_summary_reports_progress_in_each_pass_over_the_log(void **state)
{
    struct fixture *fixture = *state;
    size_t counts[2] = {0};
    store(fixture, 1, 10);
    for (size_t i = 0; i < 2; i++) {
        struct store_summary summary = {.on_record = count_record, .context = &counts[i]};
        propose_json(fixture, STORE_OP_DELETE, "{\"seq\":7}");
        expect(fixture, ST_OK, "1:s .");
        strbuf_init(&summary.head, alloc_heap());
        strbuf_init(&summary.end, alloc_heap());
        assert_int_equal(store_summarize_folder(fixture->root, (const char *[]){"A", "S", "t"},
                                                NULL, &summary, &(struct err){0}),
                         ST_OK);
        strbuf_destroy(&summary.head);
        strbuf_destroy(&summary.end);
    }
    assert_int_equal(counts[1] - counts[0], 3);
}

static void only_committed_batches_count(void **state)
{
    struct fixture *fixture = *state;
    propose_in_batch(fixture, STORE_OP_BATCH_MESSAGE, "abandoned", 1, 0);
    propose_in_batch(fixture, STORE_OP_BATCH_MESSAGE, "whole", 1, 1);
    propose_in_batch(fixture, STORE_OP_BATCH_MESSAGE, "whole", 2, 2);
    propose_in_batch(fixture, STORE_OP_BATCH_COMMIT, "whole", 3, 3);
    propose_in_batch(fixture, STORE_OP_BATCH_MESSAGE, "open", 1, 4);
    expect(fixture, ST_OK, "1:whole 2:whole 3:whole .");
    store(fixture, 1, 101);
    expect(fixture, ST_OK, "1:s 2:whole 3:whole .");
}

static void deletions_in_the_log_apply(void **state)
{
    struct fixture *fixture = *state;
    store(fixture, 1, 10);
    for (uint64_t i = 0; i < 6; i++) {
        propose(fixture, i, 10 + i, i % 2 == 0 ? "odd.x" : "even.x", "");
    }
    propose_json(fixture, STORE_OP_DELETE, "{\"seq\":3}");
    propose_json(fixture, STORE_OP_PURGE, "{\"last_seq\":6,\"request\":{\"seq\":2}}");
    propose_json(fixture, STORE_OP_PURGE, "{\"last_seq\":5,\"request\":{\"filter\":\"even.*\"}}");
    expect(fixture, ST_OK, "5:odd.x 6:even.x .");
}

static void an_unknown_transform_makes_the_export_incomplete(void **state)
{
    struct fixture *fixture = *state;
    save_text(fixture, FOLDER "stream/meta.inf",
              "{\"subject_transform\":{\"src\":\"*\",\"dest\":\"{{left(1,1)}}\"}}");
    store(fixture, 1, 10);
    propose(fixture, 1, 11, "abc", "");
    expect(fixture, ST_UNSUPPORTED, "1:s !");
}

static void an_unreadable_folder_does_not_stop_the_others(void **state)
{
    struct fixture *fixture = *state;
    save_text(fixture, "streams/A/B/t/stream/meta.inf", "damaged");
    save_text(fixture, "streams/A/C/t/replaced.json", "{\"version\":1}");
    store(fixture, 1, 10);
    expect(fixture, ST_CORRUPT, "1:s .");
}

static void heads_count_unreadable_folders_and_are_ascii(void **state)
{
    struct fixture *fixture = *state;
    char *text = NULL;
    size_t length = 0;
    save_text(fixture, "streams/A/B/t/stream/meta.inf", "damaged");
    save_text(fixture, "streams/A/C/t/replaced.json", "{\"version\":1}"); /* nothing was moved */
    save_text(fixture, "streams/A/T\xc3\xa9\xf0\x9f\x98\x8a/t/stream/meta.inf", "{\"name\":\"T\"}");
    save_text(fixture, "streams/Z", "it cannot be listed");
    FILE *out = open_memstream(&text, &length);
    assert_int_not_equal(store_export(fixture->root, NULL, out, NULL), ST_OK);
    assert_int_equal(fclose(out), 0);
    assert_non_null(strstr(text, "\"folder_number\":2,\"folder_count\":4,"));
    assert_non_null(strstr(text, "\"folder_number\":3,\"folder_count\":4,"));
    assert_non_null(strstr(text, "\"stream\":\"T\\u00e9\\ud83d\\ude0a\""));
    free(text);
}

static void a_config_is_missing_or_needs_its_key(void **state)
{
    struct fixture *fixture = *state;
    char sealed[72] = {0};
    struct strbuf *out = &fixture->summary;
    assert_int_equal(store_read_config(fixture->root, "A", "S", NULL, out, NULL), ST_NOT_FOUND);
    save(fixture, "meta.inf", sealed, sizeof(sealed));
    save(fixture, "meta.key", sealed, sizeof(sealed));
    assert_int_equal(store_read_config(fixture->root, "A", "S", NULL, out, NULL), ST_REFUSED);
    assert_int_equal(store_read_config(fixture->root, "A", "S", "wrong", out, NULL), ST_REFUSED);
}

static void transforms_substitute_wildcards(void **state)
{
    struct strbuf *out = &((struct fixture *)*state)->summary;
    const char *const rows[][4] = {
        {"a.*.*", "$2.{{ Wildcard(1) }}", "a.b.c", "c.b"},
        {"", "$KV.>", "a.b", "$KV.a.b"},
        {"a.>", "x.>", "a", "a"},
        {"*", "{{partition(1000,1)}}", "a", "220"}, /* FNV-1a of "a" is 3826002220 */
    };
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        strbuf_reset(out);
        assert_true(store_subject_transform(rows[i][0], rows[i][1], rows[i][2], out));
        assert_string_equal(out->text, rows[i][3]);
    }
    assert_false(store_subject_transform("*", "$2", "a", out));
}

/* A block with the messages from first to last, which are from 1970. */
static void save_block(struct fixture *fixture, unsigned number, uint64_t first, uint64_t last)
{
    char name[16], path[64];
    (void)snprintf(name, sizeof(name), "S-%u", number);
    (void)snprintf(path, sizeof(path), FOLDER "stream/msgs/%u.blk", number);
    strbuf_reset(&fixture->block);
    for (uint64_t seq = first; seq <= last; seq++) {
        put_record(&fixture->block, name, seq, seq, "body", 4);
    }
    save(fixture, path, fixture->block.text, fixture->block.length);
}

static void expect_head(struct fixture *fixture, const char *config, const char *member,
                        const char *wanted)
{
    char *text = NULL;
    size_t length = 0;
    save_text(fixture, FOLDER "stream/meta.inf", config);
    FILE *out = open_memstream(&text, &length);
    (void)store_export(fixture->root, NULL, out, NULL);
    assert_int_equal(fclose(out), 0);
    struct json_span value = json_get(json_span(text, strcspn(text, "\n")), member);
    strbuf_reset(&fixture->summary);
    strbuf_put_bytes(&fixture->summary, value.text, value.length);
    free(text);
    assert_string_equal(fixture->summary.text, wanted);
}

#define GAP(first, last) "{\"first\":" #first ",\"last\":" #last "}"
#define UNKNOWN_GAP(first, last) "{\"first\":" #first ",\"last\":" #last ",\"unknown\":true}"

static void absent_blocks_are_gaps_unless_the_server_deleted_their_messages(void **state)
{
    struct fixture *fixture = *state;
    save_text(fixture, FOLDER "replaced.json", "{\"version\":1,\"after_seq\":2}");
    save_block(fixture, 2, 11, 20);
    save_block(fixture, 3, 25, 30); /* it was compacted */
    expect_head(fixture, "{}", "gaps", "[" GAP(3, 10) "]");
    expect_head(fixture, "{\"max_msgs\":25}", "gaps", "[" GAP(6, 10) "]");
    expect_head(fixture, "{\"max_msgs\":16}", "gaps", "[]");
    expect_head(fixture, "{\"max_bytes\":560}", "gaps", "[]");
    expect_head(fixture, "{\"max_bytes\":700}", "gaps", "[" UNKNOWN_GAP(3, 10) "]");
    expect_head(fixture, "{\"max_bytes\":7000}", "gaps", "[" GAP(3, 10) "]");
    expect_head(fixture, "{\"max_age\":1000}", "gaps", "[]");
    expect_head(fixture, "{\"max_msgs_per_subject\":1}", "gaps", "[" UNKNOWN_GAP(3, 10) "]");
    save_block(fixture, 4, 1, 0);
    save_block(fixture, 5, 41, 41);
    put_record(&fixture->block, "S-5", 31 | TOMBSTONE, 1, "", 0);
    save(fixture, FOLDER "stream/msgs/5.blk", fixture->block.text, fixture->block.length);
    expect_head(fixture, "{}", "gaps", "[" GAP(3, 10) "," GAP(32, 40) "]");
}

static void the_records_that_a_damaged_block_lacks_are_a_gap(void **state)
{
    struct fixture *fixture = *state;
    save_block(fixture, 1, 1, 4);
    fixture->block.text[35 + 25] ^= 1;
    save(fixture, FOLDER "stream/msgs/1.blk", fixture->block.text, fixture->block.length);
    expect_head(fixture, "{}", "gaps", "[" GAP(2, 2) "]");
}

static void a_queue_lists_what_its_consumers_acknowledged(void **state)
{
    /* The floor is 4, 9 was delivered, and 7 and 5 are pending. */
    static const char pending[] = {22, 2, 4, 4, 9, 9, 2, 0, 3, 3, 0, 1, 1, 0, 0};
    static const char queue[] = "{\"retention\":\"workqueue\"}";
    struct fixture *fixture = *state;
    save_block(fixture, 2, 7, 12);
    save_text(fixture, FOLDER "stream/obs/A/meta.inf", "{\"filter_subjects\":[\n\"s\"],\"x\":1}");
    save(fixture, FOLDER "stream/obs/A/o.dat", pending, sizeof(pending));
    save_text(fixture, FOLDER "stream/obs/B/meta.inf", "{}");
    save(fixture, FOLDER "stream/obs/B/o.dat", pending, sizeof(pending) - 4);
    save_text(fixture, FOLDER "stream/obs/M/meta.inf", "{\"ack_policy\":\"flow_control\"}");
    expect_head(fixture, queue, "consumers",
                "[{\"name\":\"A\",\"config\":{\"filter_subjects\":[ \"s\"]},"
                "\"acked\":[[1,4],[6,6],[8,9]]},{\"name\":\"B\",\"config\":{},\"acked\":[]}]");
    expect_head(fixture, queue, "gaps", "[" UNKNOWN_GAP(5, 6) "]");
    save_text(fixture, FOLDER "stream/released-early", "");
    expect_head(fixture, queue, "gaps", "[" UNKNOWN_GAP(1, 6) "]");
}

static void a_queue_exports_its_given_up_jobs_although_they_were_replicated(void **state)
{
    /* The ack floor is 1, and 3 is pending. The jobs 2, 3 and 4 were redelivered. */
    static const char position[] = {22, 2, 1, 1, 9, 5, 1, 0, 2, 2, 0, 3, 1, 3, 2, 1, 3, 3};
    struct fixture *fixture = *state;
    const uint64_t records[] = {1, 2, 3, 4, 5, 6, 4 | TOMBSTONE};
    for (size_t i = 0; i < ARRAY_COUNT(records); i++) {
        store(fixture, records[i], 1);
    }
    save_text(fixture, FOLDER "replaced.json", "{\"version\":1,\"after_seq\":5}");
    save_text(fixture, FOLDER "stream/meta.inf", "{\"retention\":\"workqueue\"}");
    save_text(fixture, FOLDER "stream/obs/A/meta.inf", "{\"max_deliver\":3}");
    save(fixture, FOLDER "stream/obs/A/o.dat", position, sizeof(position));
    expect(fixture, ST_OK, "2:s 6:s .");
}

static void another_stream_counts_what_its_consumers_finished(void **state)
{
    /* A has acknowledged up to 9, except 7 and 5, and B all up to 11. */
    static const char slow[] = {22, 2, 4, 4, 9, 9, 2, 0, 3, 3, 0, 1, 1, 0, 0};
    static const char fast[] = {22, 2, 11, 11, 11, 11, 0, 0};
    struct fixture *fixture = *state;
    save_block(fixture, 2, 7, 12);
    save_text(fixture, FOLDER "stream/obs/A/meta.inf", "{}");
    save(fixture, FOLDER "stream/obs/A/o.dat", slow, sizeof(slow));
    save_text(fixture, FOLDER "stream/obs/B/meta.inf", "{}");
    save(fixture, FOLDER "stream/obs/B/o.dat", fast, sizeof(fast));
    expect_head(fixture, "{}", "finished", "{\"by_any\":5,\"by_all\":2,\"consumers\":2}");
    /* Any release would leave out what "consumers" have acknowledged. */
    expect_head(fixture, "{}", "consumers", "");
    save_text(fixture, FOLDER "stream/obs/A/meta.inf", "{\"max_deliver\":3}");
    expect_head(fixture, "{}", "finished.by_all", "0");
    save_text(fixture, FOLDER "stream/obs/A/meta.inf", "{\"filter_subject\":\"other\"}");
    expect_head(fixture, "{}", "finished.by_all", "5");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, create, destroy)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(deleted_and_replicated_messages_are_left_out),
        TEST(a_torn_last_record_is_no_error_but_damage_is),
        TEST(noise_is_not_a_torn_record),
        TEST(a_block_may_be_plain_despite_its_key_file),
        TEST(blocks_before_after_seq_do_not_matter),
        TEST(refused_proposals_take_no_sequence),
        TEST(an_old_server_may_have_refused_a_conditional_message),
        TEST(a_write_probe_in_the_log_is_no_message),
        TEST(only_committed_batches_count),
        TEST(a_summary_reports_progress_in_each_pass_over_the_log),
        TEST(deletions_in_the_log_apply),
        TEST(an_unknown_transform_makes_the_export_incomplete),
        TEST(an_unreadable_folder_does_not_stop_the_others),
        TEST(heads_count_unreadable_folders_and_are_ascii),
        TEST(a_config_is_missing_or_needs_its_key),
        TEST(absent_blocks_are_gaps_unless_the_server_deleted_their_messages),
        TEST(the_records_that_a_damaged_block_lacks_are_a_gap),
        TEST(a_queue_lists_what_its_consumers_acknowledged),
        TEST(a_queue_exports_its_given_up_jobs_although_they_were_replicated),
        TEST(another_stream_counts_what_its_consumers_finished),
        TEST(transforms_substitute_wildcards),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
