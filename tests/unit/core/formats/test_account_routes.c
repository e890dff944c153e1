/*
 * test_account_routes.c - on which subjects a run's write probe may miss the stream that has them.
 */
#include "support/cmocka_all.h"

#include "farshore/core/formats/account_routes.h"

#define DETAIL(members) "{\"data\":{\"account_detail\":{\"account_name\":\"A\"" members "}}}"
#define IMPORT(type) ",\"imports\":[{\"subject\":\"x\",\"to\":\"orders.*\",\"type\":\"" type "\"}]"

static bool is_routed(const char *reply)
{
    struct account_routes routes;
    account_routes_read(json_span_text(reply), &routes);
    return account_routes_take(&routes, "orders.farshore-probe");
}

static void only_a_service_import_or_a_mapping_diverts_a_probe(void **state)
{
    (void)state;
    assert_true(is_routed(DETAIL(IMPORT("service"))));
    assert_true(is_routed(DETAIL(",\"mappings\":{\"a\":[],\"orders.\\u003e\":[]}")));
    assert_false(is_routed(DETAIL("")));
    assert_false(is_routed(DETAIL(IMPORT("stream"))));
    assert_false(
        is_routed(DETAIL(",\"exports\":[{\"subject\":\"orders.*\",\"type\":\"stream\"}]")));
    assert_false(is_routed(DETAIL(",\"mappings\":{\"in.*\":[{\"subject\":\"orders.$1\"}]}")));
}

static void with_too_many_mappings_every_subject_counts(void **state)
{
    (void)state;
    struct strbuf reply;
    strbuf_init(&reply, alloc_heap());
    strbuf_put(&reply, "{\"data\":{\"account_detail\":{\"account_name\":\"A\",\"mappings\":{");
    for (int i = 0; i < ACCOUNT_ROUTES_BYTES; i++) {
        strbuf_printf(&reply, "\"other.%d\":[],", i);
    }
    strbuf_put(&reply, "\"last\":[]}}}}");
    assert_true(is_routed(reply.text));
    strbuf_destroy(&reply);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_service_import_or_a_mapping_diverts_a_probe),
        cmocka_unit_test(with_too_many_mappings_every_subject_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
