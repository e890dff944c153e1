/*
 * test_powerdns_zone.c - nothing that a set keeps is lost when it is replaced.
 */
#include "providers/powerdns/powerdns_zone.h"

#include <string.h>

#include "support/cmocka_all.h"

/* As PowerDNS 4.7.3 tells it. */
static const char zone_json[] =
    "{\"account\": \"\", \"edited_serial\": 9, \"kind\": \"Master\", \"name\": \"corp.test.\", "
    "\"rrsets\": [{\"comments\": [{\"account\": \"farshore\", \"content\": \"epoch 7\", "
    "\"modified_at\": 1798056811}, {\"account\": \"bert\", \"content\": \"do not touch "
    "\xe2\x80\x8b\", "
    "\"modified_at\": 1798056811}], \"name\": \"api.corp.test.\", \"records\": [{\"content\": "
    "\"192.0.2.11\", \"disabled\": false}, {\"content\": \"192.0.2.9\", \"disabled\": true}, "
    "{\"content\": \"192.0.2.10\", \"disabled\": false}], \"ttl\": 30, \"type\": \"A\"}, "
    "{\"comments\": [], \"name\": \"api.corp.test.\", \"records\": [], \"ttl\": 5, \"type\": "
    "\"TXT\"}], \"serial\": 9, \"soa_edit\": \"\", \"soa_edit_api\": \"INCREASE\"}";

static struct provider_sets read_zone(const char *json, struct powerdns_zone *zone)
{
    static const struct record_set wanted[] = {{.name = "api.corp.test.", .type = "A"},
                                               {.name = "api.corp.test.", .type = "AAAA"}};
    struct set_draft draft;
    struct provider_sets sets;
    draft_begin(&draft, wanted, 2);
    assert_true(powerdns_zone_read(json, strlen(json), zone, &draft));
    assert_int_equal(draft_end(&draft, &sets, NULL), ST_OK);
    return sets;
}

static void a_set_is_read_with_what_it_keeps(void **state)
{
    (void)state;
    struct powerdns_zone zone;
    struct provider_sets sets = read_zone(zone_json, &zone);
    assert_int_equal(zone.serial, 9);
    assert_string_equal(zone.kind, "Master");
    assert_string_equal(zone.soa_edit, "INCREASE");
    assert_int_equal(sets.sets[0].value_count, 2);
    assert_string_equal(sets.sets[0].values[0], "192.0.2.10");
    assert_string_equal(sets.sets[0].note, "epoch 7");
    assert_int_equal(sets.sets[0].ttl_s, 30);
    assert_string_equal(sets.sets[0].detail,
                        "{\"disabled\":[\"192.0.2.9\"],\"comments\":[{\"account\": \"bert\", "
                        "\"content\": \"do not touch \\u200b\", \"modified_at\": 1798056811}]}");
    assert_int_equal(sets.sets[1].value_count, 0);
    assert_null(sets.sets[1].detail);
    provider_sets_free(&sets);
}

static void disabled_records_and_others_comments_are_told_again(void **state)
{
    (void)state;
    static const char *const values[] = {"198.51.100.10"};
    struct powerdns_zone zone;
    struct provider_sets sets = read_zone(zone_json, &zone);
    struct record_set after = {
        .name = "api.corp.test.", .type = "A", .ttl_s = 5, .values = values, .value_count = 1};
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    powerdns_put_set(&out, &after, sets.sets[0].detail, "epoch 8");
    assert_string_equal(
        out.text,
        "{\"name\":\"api.corp.test.\",\"type\":\"A\",\"ttl\":5,\"changetype\":\"REPLACE\","
        "\"records\":[{\"content\":\"198.51.100.10\",\"disabled\":false},"
        "{\"content\":\"192.0.2.9\",\"disabled\":true}],"
        "\"comments\":[{\"account\": \"bert\", \"content\": \"do not touch \\u200b\", "
        "\"modified_at\": 1798056811},{\"content\":\"epoch 8\",\"account\":\"farshore\"}]}");
    strbuf_reset(&out);
    powerdns_put_set(&out, &after, NULL, "");
    assert_non_null(strstr(out.text, "\"disabled\":false}],\"comments\":[]}"));
    strbuf_destroy(&out);
    provider_sets_free(&sets);
}

static void what_is_no_whole_zone_is_none(void **state)
{
    (void)state;
    struct powerdns_zone zone;
    for (size_t length = 0; length < strlen(zone_json); length++) {
        assert_false(powerdns_zone_read(zone_json, length, &zone, NULL));
    }
    assert_true(powerdns_zone_read(zone_json, strlen(zone_json), &zone, NULL));
    assert_false(powerdns_zone_read("[]", 2, &zone, NULL));
    assert_false(powerdns_zone_read("{}", 2, &zone, NULL));
}

static void an_error_is_told_in_its_words(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"{\"error\": \"Name is out of zone\"}", "Name is out of zone"},
        {"Unauthorized", "Unauthorized"},
        {"Bad\033 Request\nmore", "Bad\\x1b Request"},
        {"", ""},
    };
    char text[256];
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        powerdns_error_text(rows[i][0], strlen(rows[i][0]), text, sizeof(text));
        assert_string_equal(text, rows[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_set_is_read_with_what_it_keeps),
        cmocka_unit_test(disabled_records_and_others_comments_are_told_again),
        cmocka_unit_test(what_is_no_whole_zone_is_none),
        cmocka_unit_test(an_error_is_told_in_its_words),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
