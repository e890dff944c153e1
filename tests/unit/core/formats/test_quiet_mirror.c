/*
 * test_quiet_mirror.c - the config of a mirror that answers no gets, and how it is decoded.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/formats/jsz.h"
#include "farshore/core/formats/quiet_mirror.h"

#define THROUGH(api)                                                                               \
    "{\"mirror\":{\"name\":\"A\",\"external\":{\"api\":\"" api "\",\"deliver\":\"\"}}}"
#define IMPORT(subject, more)                                                                      \
    "{\"imports\":[{\"subject\":\"$JS.API.>\"},{\"subject\":\"" subject                            \
    "\",\"local_subject\":\"$NRG.FARSHORE.CONSUMER.>\"" more "}]}"

static void only_its_own_prefix_is_taken_for_the_same_account(void **state)
{
    (void)state;
    struct jsz_config monitored;
    struct stream_config config = stream_config_of_text(THROUGH("$NRG.FARSHORE"));
    assert_true(config.is_mirror && config.mirror.is_quiet);
    assert_false(config.mirror.is_external || config.mirror.external.length > 0);
    assert_true(jsz_decode_config(config.raw, &monitored));
    assert_false(monitored.mirror.is_external);
    assert_string_equal(monitored.mirror.external_api, "");
    assert_string_equal(monitored.mirror.name, "A");

    config = stream_config_of_text(THROUGH("$NRG.FARSHORE2"));
    assert_true(config.mirror.is_external && !config.mirror.is_quiet);
    assert_true(jsz_decode_config(config.raw, &monitored));
    assert_true(monitored.mirror.is_external);
    assert_string_equal(monitored.mirror.external_api, "$NRG.FARSHORE2");
}

static void a_mirror_is_made_quiet_and_keeps_its_other_members(void **state)
{
    (void)state;
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    const char *plain = "{\"mirror\":{\"name\":\"A\",\"opt_start_seq\":7},\"mirror_direct\":true}";
    assert_false(quiet_mirror_is_or_was(json_span_text(plain)));
    assert_int_equal(quiet_mirror_put(json_span_text(plain), &out, NULL), ST_OK);
    assert_string_equal(out.text,
                        "{\"mirror\":{\"name\":\"A\",\"opt_start_seq\":7,\"external\":{\"api\":"
                        "\"$NRG.FARSHORE\"}},\"mirror_direct\":false,\"metadata\":{"
                        "\"farshore.no_gets\":\"true\"}}");
    assert_true(quiet_mirror_is_or_was(json_span_buf(&out)));
    assert_true(
        quiet_mirror_is_or_was(json_span_text("{\"metadata\":{\"farshore.no_gets\":\"true\"}}")));
    assert_int_equal(quiet_mirror_put(json_span_text("{}"), &out, NULL), ST_INVALID);
    strbuf_destroy(&out);
}

static void the_import_must_be_valid_and_of_the_consumer_api(void **state)
{
    (void)state;
    assert_true(quiet_mirror_has_import(json_span_text(IMPORT("$JS.API.CONSUMER.>", ""))));
    assert_false(
        quiet_mirror_has_import(json_span_text(IMPORT("$JS.API.CONSUMER.>", ",\"invalid\":true"))));
    assert_false(quiet_mirror_has_import(json_span_text(IMPORT("other.>", ""))));
    assert_false(quiet_mirror_has_import(json_span_text("{}")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_its_own_prefix_is_taken_for_the_same_account),
        cmocka_unit_test(a_mirror_is_made_quiet_and_keeps_its_other_members),
        cmocka_unit_test(the_import_must_be_valid_and_of_the_consumer_api),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
