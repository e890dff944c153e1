/*
 * test_api_list.c - a list of consumers in pages that overlap, are silent, or have a wrong total.
 *
 * The linker gives us the servers' replies (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/actions/api.h"
#include "farshore/core/util/json_decode.h"

#define PAGE 256
#define MOST 3000

static struct world {
    unsigned count;
    unsigned silent;     /* the first so many do not respond */
    bool is_offline;     /* and are listed as well as named */
    bool is_reordering;  /* each page is the first one, as 2.10 may send it */
    bool has_page_total; /* as 2.9 does */
    atomic_uint requests;
} world;

static void put_list(unsigned offset, struct strbuf *out)
{
    unsigned size = offset >= world.count ? 0 : world.count - offset;
    size = size < PAGE ? size : PAGE;
    unsigned first = world.is_reordering ? 0 : offset, listed = 0, named = 0;
    strbuf_put(out, "{\"consumers\":[");
    for (unsigned i = first; i < first + size; i++) {
        if (i >= world.silent) {
            strbuf_printf(
                out, "%s{\"name\":\"c%u\",\"created\":1,\"config\":{\"durable_name\":\"c%u\"}}",
                listed++ > 0 ? "," : "", i, i);
        } else if (world.is_offline) {
            strbuf_printf(out,
                          "%s{\"name\":\"\",\"created\":1,\"config\":{\"durable_name\":\"c%u\"}}",
                          listed++ > 0 ? "," : "", i);
        }
    }
    strbuf_put(out, "],\"missing\":[");
    for (unsigned i = first; i < first + size && i < world.silent; i++) {
        strbuf_printf(out, "%s\"c%u\"", named++ > 0 ? "," : "", i);
    }
    strbuf_printf(out, "],\"total\":%u}", world.has_page_total ? listed : world.count);
}

static void put_names(unsigned offset, struct strbuf *out)
{
    strbuf_put(out, "{\"consumers\":[");
    for (unsigned i = offset; i < world.count && i < offset + 1024; i++) {
        strbuf_printf(out, "%s\"c%u\"", i > offset ? "," : "", i);
    }
    strbuf_printf(out, "],\"total\":%u}", world.count);
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    unsigned offset = (unsigned)json_u64(json_span_text(request->body), "offset");
    const char *name = strrchr(request->subject, '.') + 1;
    (void)api;
    (void)err;
    world.requests++;
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = OUTCOME_OK;
    if (strstr(request->subject, ".LIST.") != NULL) {
        put_list(offset, &reply->body);
    } else if (strstr(request->subject, ".NAMES.") != NULL) {
        put_names(offset, &reply->body);
    } else if (strtoul(name + 1, NULL, 10) < world.silent) {
        reply->outcome = OUTCOME_UNKNOWN;
    } else {
        strbuf_printf(&reply->body,
                      "{\"name\":\"%s\",\"created\":1,\"config\":{\"durable_name\":\"%s\"}}", name,
                      name);
    }
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

/* Each consumer must be there once. Returns how many have only their name. */
static unsigned list_all(const struct world *begin)
{
    unsigned seen[MOST] = {0}, named = 0;
    struct strbuf list;
    bool is_named = false;
    world = *begin;
    strbuf_init(&list, alloc_heap());
    assert_int_equal(api_list_consumers(NULL, "rg1", "S", &list, &is_named, NULL), ST_OK);
    for (struct json_list rows = json_list(json_span_buf(&list), ""); json_list_object(&rows);) {
        char name[16];
        assert_true(json_get_text(rows.item, "config.durable_name", name, sizeof(name)));
        seen[strtoul(name + 1, NULL, 10) % MOST]++;
        named += json_has(rows.item, "created") ? 0 : 1;
    }
    for (unsigned i = 0; i < MOST; i++) {
        assert_int_equal(seen[i], i < world.count ? 1 : 0);
    }
    assert_int_equal(is_named, world.silent > 0);
    strbuf_destroy(&list);
    return named;
}

static void a_short_list_takes_one_request(void **state)
{
    (void)state;
    assert_int_equal(list_all(&(struct world){.count = 255}), 0);
    assert_int_equal(world.requests, 1);
    assert_int_equal(list_all(&(struct world){0}), 0);
}

static void a_long_list_requests_each_page_once(void **state)
{
    (void)state;
    assert_int_equal(list_all(&(struct world){.count = 3000}), 0);
    assert_int_equal(world.requests, 12 + 3);
}

static void overlapping_pages_are_completed_by_name(void **state)
{
    (void)state;
    assert_int_equal(list_all(&(struct world){.count = 1100, .is_reordering = true}), 0);
}

static void a_silent_first_page_does_not_end_the_list(void **state)
{
    (void)state;
    assert_int_equal(list_all(&(struct world){.count = 300, .silent = 256}), 256);
    assert_int_equal(list_all(&(struct world){.count = 300, .silent = 10}), 10);
    assert_int_equal(list_all(&(struct world){.count = 300, .silent = 300, .has_page_total = true}),
                     300);
}

static void an_offline_consumer_appears_once_with_its_config(void **state)
{
    (void)state;
    assert_int_equal(list_all(&(struct world){.count = 300, .silent = 300, .is_offline = true}), 0);
}

static void only_one_silent_consumer_is_waited_for(void **state)
{
    (void)state;
    assert_int_equal(list_all(&(struct world){.count = 300, .silent = 300, .is_reordering = true}),
                     300);
    assert_int_equal(world.requests, 4);
}

static void a_caller_that_needs_every_config_gets_an_error(void **state)
{
    struct strbuf list;
    (void)state;
    world = (struct world){.count = 3, .silent = 1};
    strbuf_init(&list, alloc_heap());
    assert_int_equal(api_list_consumers(NULL, "rg1", "S", &list, NULL, NULL), ST_TIMEOUT);
    strbuf_destroy(&list);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_short_list_takes_one_request),
        cmocka_unit_test(a_long_list_requests_each_page_once),
        cmocka_unit_test(overlapping_pages_are_completed_by_name),
        cmocka_unit_test(a_silent_first_page_does_not_end_the_list),
        cmocka_unit_test(an_offline_consumer_appears_once_with_its_config),
        cmocka_unit_test(only_one_silent_consumer_is_waited_for),
        cmocka_unit_test(a_caller_that_needs_every_config_gets_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
