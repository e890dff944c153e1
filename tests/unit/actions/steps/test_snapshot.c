/*
 * test_snapshot.c - has a stream moved since its snapshot?
 *
 * The linker gives us the stream (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <inttypes.h>
#include <string.h>

#include "actions/steps/promotion/step_snapshot.h"
#include "support/actions/marked_stream.h"

#define FENCED "\"subjects\":[\"_FENCED.A.>\"]"
#define MIRROR "\"mirror\":{\"name\":\"O\"}"
#define THEN "{\"messages\":90,\"bytes\":1,\"first_seq\":1,\"last_seq\":100}"

static const char *config;
static uint64_t messages, last_seq;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api;
    (void)request;
    (void)err;
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = OUTCOME_OK;
    strbuf_printf(&reply->body,
                  "{\"config\":{%s},\"state\":{\"messages\":%" PRIu64
                  ",\"bytes\":1,\"first_seq\":1,\"last_seq\":%" PRIu64 "}}",
                  config, messages, last_seq);
    return ST_OK;
}

/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static enum fs_status compare(const char *members, uint64_t count, uint64_t last)
{
    const struct plan_step step = {.kind = DO_SNAPSHOT, .id = "snapshot.A", .stream = "A"};
    struct step_value *values = NULL;
    struct step_ctx ctx = {.step = &step, .values = &values};
    config = members;
    messages = count;
    last_seq = last;
    return snapshot_compare(&ctx, THEN, NULL);
}

static void what_moved_since_is_refused(void **state)
{
    (void)state;
    assert_int_equal(compare(MIRROR, 90, 100), ST_OK);
    assert_int_equal(compare(MIRROR, 91, 101), ST_REFUSED);
    assert_int_equal(compare(MIRROR, 89, 100), ST_REFUSED);
    assert_int_equal(compare(FENCED, 91, 101), ST_REFUSED);
}

/* Keys go on ending behind a fence, and leave a marker each. */
static void what_a_fenced_streams_server_wrote_is_nobodys(void **state)
{
    (void)state;
    marked_last = UINT64_MAX;
    assert_int_equal(compare(FENCED ",\"allow_msg_ttl\":true", 88, 103), ST_OK);
    assert_int_equal(compare(FENCED ",\"allow_msg_ttl\":true", 94, 103), ST_REFUSED);
    assert_int_equal(compare(MIRROR ",\"allow_msg_ttl\":true", 88, 103), ST_REFUSED);
    marked_last = 0;
}

static void long_names_that_differ_at_the_end_get_different_files(void **state)
{
    (void)state;
    char id[300] = "snapshot.";
    char first[SNAPSHOT_FILE_BYTES], second[SNAPSHOT_FILE_BYTES];
    memset(id + strlen(id), '&', 255);
    snapshot_name_file(id, ".tar.s2", first);
    id[strlen(id) - 1] = 'x';
    snapshot_name_file(id, ".tar.s2", second);
    assert_string_not_equal(first, second);
    assert_string_equal(strrchr(first, '~') + 17, ".tar.s2");
    snapshot_name_file("snapshot.APP/R&D", ".tar.s2", first);
    assert_string_equal(first, "snapshot.APP%2FR%26D.tar.s2");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_moved_since_is_refused),
        cmocka_unit_test(what_a_fenced_streams_server_wrote_is_nobodys),
        cmocka_unit_test(long_names_that_differ_at_the_end_get_different_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
