/*
 * test_route53.c - Route 53's answers, what their records mean, and the batch that changes them. The rest is in
 * tests/integration/dns/provider.py.
 */
#include "providers/route53/route53.h"

#include <string.h>

#include "support/cmocka_all.h"

#define LIST "<?xml version=\"1.0\"?>\n<ListResourceRecordSetsResponse xmlns=\"" ROUTE53_SPACE "\">"
#define NAMED "<Name>api.example.org.</Name><Type>A</Type>"
#define VALUE(text)                                                                                \
    "<ResourceRecords><ResourceRecord><Value>" text "</Value></ResourceRecord></ResourceRecords>"
#define SET(inner) "<ResourceRecordSet>" NAMED inner "</ResourceRecordSet>"

static struct route53_answer read_answer(const char *text, enum fs_status wanted)
{
    struct route53_answer answer;
    struct err err = {.status = ST_OK};
    assert_int_equal(route53_read_answer(text, strlen(text), &answer, &err), wanted);
    assert_true((err.text[0] != '\0') == (wanted != ST_OK));
    return answer;
}

static void sets_are_kept_in_one_plain_form(void **state)
{
    static const char *const texts[][2] = {
        {"<a> <ResourceRecordSet>\n <Name>x</Name>\n</ResourceRecordSet> </a>",
         "<ResourceRecordSet><Name>x</Name></ResourceRecordSet>"},
        {"<a><ResourceRecordSet b='c'><Name/></ResourceRecordSet></a>",
         "<ResourceRecordSet><Name></Name></ResourceRecordSet>"},
        {"<a><ResourceRecordSet><Id> &lt;\xe2\x80\x8b&#13;é&amp;</Id></ResourceRecordSet></a>",
         "<ResourceRecordSet><Id> &#60;&#8203;&#13;é&#38;</Id></ResourceRecordSet>"},
        {"<a><ResourceRecordSet><New><Deep>1</Deep> </New></ResourceRecordSet></a>",
         "<ResourceRecordSet><New><Deep>1</Deep></New></ResourceRecordSet>"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        struct route53_answer answer = read_answer(texts[i][0], ST_OK);
        assert_string_equal(answer.sets.text, texts[i][1]);
        route53_answer_end(&answer);
        struct route53_answer again = read_answer(texts[i][1], ST_OK);
        assert_string_equal(again.sets.text, texts[i][1]);
        route53_answer_end(&again);
    }
}

static void the_nesting_limit_is_named(void **state)
{
    static const char text[] = "<a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a>";
    struct route53_answer answer = {0};
    struct err err = {0};
    (void)state;
    assert_int_equal(route53_read_answer(text, strlen(text), &answer, &err), ST_CORRUPT);
    assert_non_null(strstr(err.text, "limit of 16 levels"));
    route53_answer_end(&answer);
}

static void errors_have_two_forms(void **state)
{
    (void)state;
    struct route53_answer answer = read_answer(
        "<ErrorResponse><Error><Type>Sender</Type><Code>Throttling</Code><Message>Rate \x7f"
        "exceeded</Message></Error><RequestId>1</RequestId></ErrorResponse>",
        ST_OK);
    assert_string_equal(answer.code, "Throttling");
    assert_string_equal(answer.message, "Rate \\x7fexceeded");
    route53_answer_end(&answer);
    answer = read_answer("<InvalidChangeBatch><Messages><Message>first</Message><Message>second"
                         "</Message></Messages></InvalidChangeBatch>",
                         ST_OK);
    assert_string_equal(answer.code, "InvalidChangeBatch");
    assert_string_equal(answer.message, "first");
    route53_answer_end(&answer);
}

static void a_page_says_where_the_next_begins(void **state)
{
    (void)state;
    struct route53_answer answer = read_answer(
        LIST "<ResourceRecordSets/><IsTruncated>true</IsTruncated><NextRecordName>\\052.a."
             "</NextRecordName><NextRecordType>A</NextRecordType><NextRecordIdentifier>"
             "a&amp;\xe2\x80\x8b</NextRecordIdentifier></ListResourceRecordSetsResponse>",
        ST_OK);
    assert_string_equal(answer.is_truncated, "true");
    assert_string_equal(answer.next_name, "\\052.a.");
    assert_string_equal(answer.next_type, "A");
    assert_string_equal(answer.next_identifier, "a&\xe2\x80\x8b");
    route53_answer_end(&answer);
}

static void a_health_check_says_what_it_is_and_who_is_content(void **state)
{
#define OBSERVED(status)                                                                           \
    "<HealthCheckObservation><StatusReport><Status>" status                                        \
    "</Status></StatusReport></HealthCheckObservation>"
    (void)state;
    struct route53_answer answer = read_answer(
        "<GetHealthCheckResponse><HealthCheck><HealthCheckConfig><Type>HTTPS</Type><Inverted>true"
        "</Inverted><Disabled>false</Disabled></HealthCheckConfig></HealthCheck>"
        "</GetHealthCheckResponse>",
        ST_OK);
    assert_string_equal(answer.check_type, "HTTPS");
    assert_string_equal(answer.is_inverted, "true");
    assert_string_equal(answer.is_disabled, "false");
    assert_int_equal(answer.checkers, 0);
    route53_answer_end(&answer);
    answer =
        read_answer("<GetHealthCheckStatusResponse><HealthCheckObservations>" OBSERVED(
                        "Success: HTTP Status Code 200, OK") OBSERVED("Failure: no Success")
                        OBSERVED("") "</HealthCheckObservations></GetHealthCheckStatusResponse>",
                    ST_OK);
    assert_int_equal(answer.checkers, 3);
    assert_int_equal(answer.content, 1);
    route53_answer_end(&answer);
}

static void what_is_no_answer_is_refused(void **state)
{
    static const char *const texts[] = {
        "",
        "<html><p></html>",
        "{\"a\":1}",
        "<a><b></b>",
        "<!DOCTYPE a [<!ENTITY b \"c\">]><a>&b;</a>",
        ("<a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a><a></a></a></a></a></a></a></a></a></a></"
         "a></a></a></a></a></a></a></a>"),
    };
    (void)state;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        struct route53_answer answer = read_answer(texts[i], ST_CORRUPT);
        route53_answer_end(&answer);
    }
}

static void names_are_compared_without_their_escapes(void **state)
{
    static const struct {
        const char *told, *name;
        bool is_same;
    } rows[] = {
        {"\\052.example.org.", "*.example.org.", true},
        {"\\052.example.org.", "\\052.example.org.", true},
        {"API.example.org.", "api.example.org.", true},
        {"api.example.org.", "api.example.org", false},
        {"api.example.org.", "api.example.org.eu.", false},
        {"\\05", "\\05", true},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct strbuf text;
        strbuf_init(&text, alloc_heap());
        strbuf_put_parts(
            &text, (const char *const[]){"<Name>", rows[i].told, "</Name><Type>A</Type>", NULL});
        const struct xml_part set = {text.text, text.length};
        assert_int_equal(route53_is_named(&set, rows[i].name, "A"), rows[i].is_same);
        assert_false(route53_is_named(&set, rows[i].name, "AAAA"));
        strbuf_destroy(&text);
    }
}

/* ---- the batch ---- */

static const char *const old_value = "192.0.2.10";
static const char *const new_value = "198.51.100.10";

static struct record_set set_of(const char *const *value, const char *detail)
{
    return (struct record_set){.name = "api.example.org.",
                               .type = "A",
                               .ttl_s = 60,
                               .values = value,
                               .value_count = 1,
                               .detail = detail};
}

static void expect_batch(const struct record_change *changed, const char *wanted)
{
    struct strbuf batch;
    struct err err = {.status = ST_OK};
    strbuf_init(&batch, alloc_heap());
    enum fs_status status = route53_put_batch(&batch, changed, 1, "a < b", &err);
    if (wanted == NULL) {
        assert_int_equal(status, ST_INVALID);
        assert_true(err.text[0] != '\0');
    } else {
        assert_int_equal(status, ST_OK);
        const char *changes = strstr(batch.text, "<Comment>a &#60; b</Comment><Changes>\n");
        assert_non_null(changes);
        assert_string_equal(strchr(changes, '\n') + 1, wanted);
    }
    strbuf_destroy(&batch);
}

#define CHANGE(action, set) "<Change><Action>" action "</Action>" set "</Change>\n"
#define END "</Changes></ChangeBatch></ChangeResourceRecordSetsRequest>\n"

static void what_was_read_is_deleted_exactly(void **state)
{
#define OLD SET("<TTL>60</TTL>" VALUE("192.0.2.10") "<New>kept</New>")
    (void)state;
    struct record_change change = {.before = set_of(&old_value, "{\"sets\":\"" OLD "\"}"),
                                   .after = set_of(&new_value, NULL)};
    expect_batch(&change,
                 CHANGE("DELETE", OLD)
                     CHANGE("CREATE", SET("<TTL>60</TTL>" VALUE("198.51.100.10") "<New>kept</New>"))
                         END);
    change.after.ttl_s = 30;
    expect_batch(&change,
                 CHANGE("DELETE", OLD)
                     CHANGE("CREATE", SET("<TTL>30</TTL>" VALUE("198.51.100.10") "<New>kept</New>"))
                         END);
    change.before = (struct record_set){.name = "api.example.org.", .type = "A"};
    expect_batch(&change, CHANGE("CREATE", SET("<TTL>30</TTL>" VALUE("198.51.100.10"))) END);
}

static void a_failover_pair_is_pinned_and_released(void **state)
{
#define ONE(role)                                                                                  \
    SET("<SetIdentifier>1</SetIdentifier><Failover>" role                                          \
        "</Failover><TTL>60</TTL>" VALUE("192.0.2.10") "<HealthCheckId>c1</HealthCheckId>")
#define TWO(role, more)                                                                            \
    SET("<SetIdentifier>2</SetIdentifier><Failover>" role                                          \
        "</Failover><TTL>60</TTL>" VALUE("198.51.100.10") more)
#define PINNED                                                                                     \
    SET("<SetIdentifier>1</SetIdentifier><Failover>PRIMARY</Failover><TTL>60</TTL>" VALUE(         \
        "198.51.100.10") "<HealthCheckId>c1</HealthCheckId>")
#define WATCHED "<HealthCheckId>c2</HealthCheckId>"
    (void)state;
    struct record_change change = {
        .before = set_of(&old_value, "{\"sets\":\"" ONE("PRIMARY") TWO("SECONDARY", WATCHED) "\"}"),
        .after = set_of(&new_value, NULL)};
    expect_batch(&change,
                 CHANGE("DELETE", ONE("PRIMARY")) CHANGE("DELETE", TWO("SECONDARY", WATCHED))
                     CHANGE("CREATE", PINNED) CHANGE("CREATE", TWO("SECONDARY", WATCHED)) END);
    static const char *const other = "203.0.113.1";
    change.after = set_of(&other, NULL);
    expect_batch(&change, NULL);
    change.before = set_of(&old_value, "{\"sets\":\"" ONE("PRIMARY") TWO("SECONDARY", "") "\"}");
    change.after = set_of(&new_value, NULL);
    expect_batch(&change, CHANGE("DELETE", ONE("PRIMARY")) CHANGE("DELETE", TWO("SECONDARY", ""))
                              CHANGE("CREATE", PINNED) CHANGE("CREATE", TWO("SECONDARY", "")) END);
    change.before = set_of(&new_value, "{\"sets\":\"" PINNED TWO("SECONDARY", "") "\"}");
    change.after = set_of(&old_value, NULL);
    expect_batch(&change, CHANGE("DELETE", PINNED) CHANGE("DELETE", TWO("SECONDARY", "")) CHANGE(
                              "CREATE", ONE("PRIMARY")) CHANGE("CREATE", TWO("SECONDARY", "")) END);
}

static void a_switch_is_turned_where_the_values_are(void **state)
{
#define SWITCHED(inverted)                                                                         \
    "{\"sets\":\"" ONE("PRIMARY")                                                                  \
        TWO("SECONDARY", WATCHED) "\",\"switch\":{\"id\":\"c1\","                                  \
                                  "\"version\":\"7\",\"is_inverted\":" inverted "}}"
    static const char *const other = "203.0.113.1";
    static const struct {
        const char *detail, *const *after;
        size_t count;
        const char *wanted;
    } rows[] = {
        {SWITCHED("false"), &new_value, 1, "<Inverted>true</Inverted>"},
        {SWITCHED("true"), &old_value, 1, "<Inverted>false</Inverted>"},
        {SWITCHED("false"), &other, 1, NULL},
        {SWITCHED("false"), &new_value, 2, NULL},
        {"{\"switch\":{\"id\":\"c1\"}}", &new_value, 1, NULL},
        {"{\"switch\":7}", &new_value, 1, NULL},
        {"{\"switch\":{\"id\":\"a/b\",\"version\":\"7\",\"is_inverted\":true}}", &new_value, 1,
         NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct record_change changes[2] = {
            {.before = set_of(&old_value, rows[i].detail), .after = set_of(rows[i].after, NULL)}};
        struct route53_switch by;
        struct strbuf text;
        struct err err = {.status = ST_OK};
        changes[1] = changes[0];
        strbuf_init(&text, alloc_heap());
        enum fs_status status = route53_put_turn(&text, changes, rows[i].count, &by, &err);
        assert_int_equal(status, rows[i].wanted != NULL ? ST_OK : ST_INVALID);
        assert_true((err.text[0] != '\0') == (rows[i].wanted == NULL));
        if (rows[i].wanted != NULL) {
            assert_string_equal(by.id, "c1");
            assert_non_null(strstr(text.text, "<HealthCheckVersion>7</HealthCheckVersion>"));
            assert_non_null(strstr(text.text, rows[i].wanted));
        }
        strbuf_destroy(&text);
    }
}

static void an_alias_is_led_elsewhere_and_made_of_nothing_else(void **state)
{
#define ALIAS(zone, name)                                                                          \
    SET("<AliasTarget><HostedZoneId>" zone "</HostedZoneId><DNSName>" name                         \
        "</DNSName><EvaluateTargetHealth>true</EvaluateTargetHealth></AliasTarget>")
    static const char *const eu = "alias:Z1/eu.example.net.";
    static const char *const us = "alias:Z2/us.example.net.";
    static const char *const both[] = {"198.51.100.10", "alias:Z2/us.example.net."};
    (void)state;
    struct record_change change = {
        .before = set_of(&eu, "{\"sets\":\"" ALIAS("Z1", "eu.example.net.") "\"}"),
        .after = set_of(&us, NULL)};
    change.before.ttl_s = change.after.ttl_s = 0;
    expect_batch(&change, CHANGE("DELETE", ALIAS("Z1", "eu.example.net."))
                              CHANGE("CREATE", ALIAS("Z2", "us.example.net.")) END);
    change.after.values = &new_value;
    expect_batch(&change, NULL);
    change.after.values = both;
    change.after.value_count = 2;
    expect_batch(&change, NULL);
    change.before =
        set_of(&old_value, "{\"sets\":\"" SET("<TTL>60</TTL>" VALUE("192.0.2.10")) "\"}");
    expect_batch(&change, NULL);
    change.after = set_of(&us, NULL);
    expect_batch(&change, NULL);
    change.before = (struct record_set){.name = "api.example.org.", .type = "A"};
    expect_batch(&change, NULL);
}

/* Of several records of one region the others answer where one is unwell. */
static void the_check_of_the_one_that_is_to_answer_is_found(void **state)
{
#define ROUTED(id, weight, value, check)                                                           \
    SET("<SetIdentifier>" id "</SetIdentifier><Weight>" weight                                     \
        "</Weight><TTL>60</TTL>" VALUE(value) check)
#define CHECKED(id) "<HealthCheckId>" id "</HealthCheckId>"
#define HERE ROUTED("1", "1", "192.0.2.10", CHECKED("c-1"))
    static const struct {
        const char *detail, *id;
    } rows[] = {
        {"{\"sets\":\"" HERE ROUTED("2", "0", "198.51.100.10", CHECKED("c-2")) "\"}", "c-2"},
        {"{\"sets\":\"" HERE ROUTED("2", "0", "198.51.100.10", "") "\"}", NULL},
        {"{\"sets\":\"" HERE ROUTED("2", "0", "198.51.100.10", CHECKED("c-2"))
             ROUTED("3", "0", "198.51.100.10", CHECKED("c-3")) "\"}",
         NULL},
        {"{\"sets\":\"" SET("<TTL>60</TTL>" VALUE("198.51.100.10") CHECKED("c-4")) "\"}", NULL},
        {"{}", NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        char id[8];
        struct record_change change = {.before = set_of(&old_value, rows[i].detail),
                                       .after = set_of(&new_value, NULL)};
        assert_int_equal(route53_find_check(&change, id, sizeof(id)), rows[i].id != NULL);
        assert_string_equal(rows[i].id != NULL ? id : "", rows[i].id != NULL ? rows[i].id : "");
    }
}

static void what_was_kept_must_be_of_the_name_and_the_values(void **state)
{
    static const char *const details[] = {
        "{}",
        "{\"sets\":7}",
        "{\"sets\":\"<a>\"}",
        "{\"sets\":\"<ResourceRecordSet><Name>x.</Name><Type>A</Type></ResourceRecordSet>\"}",
        "{\"sets\":\"" SET("<TTL>60</TTL>" VALUE("203.0.113.1")) "\"}",
    };
    (void)state;
    for (size_t i = 0; i < sizeof(details) / sizeof(details[0]); i++) {
        struct record_change change = {
            .before =
                set_of(&old_value, "{\"sets\":\"" SET("<TTL>60</TTL>" VALUE("192.0.2.10")) "\"}"),
            .after = set_of(&new_value, details[i])};
        expect_batch(&change, NULL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_nesting_limit_is_named),
        cmocka_unit_test(sets_are_kept_in_one_plain_form),
        cmocka_unit_test(errors_have_two_forms),
        cmocka_unit_test(a_page_says_where_the_next_begins),
        cmocka_unit_test(a_health_check_says_what_it_is_and_who_is_content),
        cmocka_unit_test(what_is_no_answer_is_refused),
        cmocka_unit_test(names_are_compared_without_their_escapes),
        cmocka_unit_test(what_was_read_is_deleted_exactly),
        cmocka_unit_test(a_failover_pair_is_pinned_and_released),
        cmocka_unit_test(a_switch_is_turned_where_the_values_are),
        cmocka_unit_test(an_alias_is_led_elsewhere_and_made_of_nothing_else),
        cmocka_unit_test(the_check_of_the_one_that_is_to_answer_is_found),
        cmocka_unit_test(what_was_kept_must_be_of_the_name_and_the_values),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
