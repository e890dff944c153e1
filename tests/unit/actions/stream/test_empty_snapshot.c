/*
 * test_empty_snapshot.c - the archive's structure. tests/integration/keep_names/consumers.py has servers restore it.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "actions/stream/empty_snapshot.h"
#include "actions/stream/snapshot_content.h"

static struct strbuf snapshot;

/* The nth tar block, after the stream's identifier and the chunk's header. */
static const char *block(size_t n)
{
    assert_true(10 + (n + 1) * 520 <= snapshot.length);
    return snapshot.text + 10 + n * 520 + 8;
}

static void build(const char *name)
{
    strbuf_init(&snapshot, alloc_heap());
    empty_snapshot_add_consumer(&snapshot, name, json_span_text("{}"), 300);
    empty_snapshot_finish(&snapshot, "S");
}

static void it_is_a_whole_archive_with_the_floor(void **state)
{
    (void)state;
    struct snapshot_content *content = snapshot_content_new();
    build("c");
    assert_int_equal(snapshot_content_put(content, snapshot.text, snapshot.length, NULL), ST_OK);
    assert_int_equal(snapshot_content_end(content, NULL), ST_OK);
    assert_string_equal(block(3), "obs/c/o.dat");
    assert_memory_equal(block(4), "\x16\x02\0\xac\x02\0\xac\x02\0\0", 10);
    assert_string_equal(block(6), "{\"name\":\"S\"}");
    snapshot_content_free(content);
    strbuf_destroy(&snapshot);
}

static void a_long_name_is_not_cut(void **state)
{
    (void)state;
    char name[256] = "";
    memset(name, 'n', 255);
    build(name);
    assert_int_equal(block(0)[156], 'L');
    assert_string_equal(block(1) + strlen("obs/") + 255, "/meta.inf");
    strbuf_destroy(&snapshot);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(it_is_a_whole_archive_with_the_floor),
                                       cmocka_unit_test(a_long_name_is_not_cut)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
