/*
 * test_setting_rules.c - the table of settings, its page in the manual, and how values are read and compared.
 *
 * FS_GOLDEN_UPDATE=1 writes the tables of docs/reference/settings.md and the list of fields anew.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/plan/plan_members.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/setting_compare.h"

#define TABLES "## The fields\n"
#define PAGE FS_DOCS "/reference/settings.md"
#define FIELDS FS_FIXTURES "/setting_fields.txt"
#define PAGE_BYTES (1 << 16)
#define NOW_NS (INT64_C(1800000000) * NS_PER_S) /* in 2027 */

/* ---- the page ---- */

static const char *const headings[SETTING_SOURCES] = {[SETTINGS_OF_VARZ] = "Servers: VARZ",
                                                      [SETTINGS_OF_JSZ] = "Servers: JSZ",
                                                      [SETTINGS_OF_ACCOUNTZ] = "Accounts: ACCOUNTZ",
                                                      [SETTINGS_OF_JSZ_ACCOUNT] = "Accounts: JSZ",
                                                      [SETTINGS_OF_API_INFO] =
                                                          "Accounts: JetStream",
                                                      [SETTINGS_OF_STREAM] = "Streams",
                                                      [SETTINGS_OF_CONSUMER] = "Consumers"};

static const char *const demands[] = {[SETTING_ELSEWHERE] = "check",
                                      [SETTING_UNREPORTED] = "**compare it yourself**",
                                      [SETTING_AT_LEAST] = "must not be lower",
                                      [SETTING_SAME] = "must be the same",
                                      [SETTING_NEEDED] = "must have it too",
                                      [SETTING_NOT_ADDED] = "must not add it",
                                      [SETTING_COVERS] = "must have every entry",
                                      [SETTING_UNEXPIRED] = "must not have expired"};

/* The page has only what a user must set alike. farshore itself copies the configs of streams and consumers. */
static bool is_on_page(enum setting_source source, const struct setting_rule *rule)
{
    return rule->match != SETTING_ANY && rule->match != SETTING_CARRIED &&
           (rule->match != SETTING_ELSEWHERE || source < SETTINGS_OF_STREAM);
}

static bool share_a_row(const struct setting_rule *a, const struct setting_rule *b)
{
    const unsigned shown = SETTING_IS_NOTE | SETTING_OF_LINK;
    return a == b || (a->match == b->match && (a->traits & shown) == (b->traits & shown) &&
                      strcmp(a->text, b->text) == 0 &&
                      (a->check == NULL || strcmp(a->check, b->check) == 0) &&
                      a->feature.kind == NULL && b->feature.kind == NULL);
}

/* Rules that read the same have one row, in the place of the first. */
static void put_row(enum setting_source source, const struct setting_rule *rule, struct strbuf *out)
{
    bool is_first = true;
    for (struct setting at = setting_first(source); at.field != NULL; setting_next(&at)) {
        if (share_a_row(at.rule, rule)) {
            if (is_first && at.rule != rule) {
                return;
            }
            STRBUF_PUT(out, is_first ? "| `" : ", `", at.field, "`");
            is_first = false;
        }
    }
    STRBUF_PUT(out, " | ", demands[rule->match]);
    if (rule->check != NULL) {
        STRBUF_PUT(out, " `", rule->check, "`");
    }
    STRBUF_PUT(out, (rule->traits & SETTING_IS_NOTE) != 0 ? " (NOTE)" : "",
               (rule->traits & SETTING_OF_LINK) != 0 ? ", in a super-cluster" : "", " | ",
               rule->text);
    if (rule->feature.kind != NULL) {
        strbuf_printf(out, " G57 requires nats-server 2.%d for %s.", (int)rule->feature.minor,
                      rule->feature.text);
    }
    strbuf_put(out, " |\n");
}

/* The result lasts until the next call. */
static const char *read_file(const char *path)
{
    static char text[PAGE_BYTES];
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    text[fread(text, 1, sizeof(text) - 1, file)] = '\0';
    assert_int_equal(fclose(file), 0);
    return text;
}

static void expect_file(const char *path, const struct strbuf *text)
{
    if (getenv("FS_GOLDEN_UPDATE") != NULL) {
        FILE *file = fopen(path, "w");
        assert_non_null(file);
        assert_int_equal(fwrite(text->text, 1, text->length, file), text->length);
        assert_int_equal(fclose(file), 0);
    }
    assert_string_equal(read_file(path), text->text);
}

static void the_page_of_settings_is_up_to_date(void **state)
{
    struct strbuf text;
    const char *page = read_file(PAGE), *tables = strstr(page, TABLES);
    (void)state;
    assert_non_null(tables);
    strbuf_init(&text, alloc_heap());
    strbuf_put_bytes(&text, page, (size_t)(tables - page) + strlen(TABLES));
    for (enum setting_source source = 0; source < SETTING_SOURCES; source++) {
        bool has_heading = false;
        for (struct setting at = setting_first(source); at.field != NULL; setting_next(&at)) {
            if (at.index != 0 || !is_on_page(source, at.rule)) {
                continue;
            }
            if (!has_heading) {
                STRBUF_PUT(&text, "\n### ", headings[source],
                           "\n\n| field | the standby | why |\n|---|---|---|\n");
                has_heading = true;
            }
            put_row(source, at.rule, &text);
        }
    }
    expect_file(PAGE, &text);
    strbuf_destroy(&text);
}

/* tests/integration/deployments/settings.py compares this list with the fields of nats-server. */
static void the_list_of_reported_fields_is_up_to_date(void **state)
{
    struct strbuf text;
    (void)state;
    strbuf_init(&text, alloc_heap());
    for (enum setting_source source = 0; source < SETTING_SOURCES; source++) {
        STRBUF_PUT(&text, "# ", headings[source], "\n");
        for (struct setting at = setting_first(source); at.field != NULL; setting_next(&at)) {
            if (at.rule->match != SETTING_UNREPORTED) {
                STRBUF_PUT(&text, at.field, "\n");
            }
        }
    }
    expect_file(FIELDS, &text);
    strbuf_destroy(&text);
}

/* ---- the table ---- */

/* Their order is part of a plan's hash. */
static void a_promotion_restores_its_fields_in_the_released_order(void **state)
{
    struct strbuf text;
    const char *field = NULL;
    (void)state;
    strbuf_init(&text, alloc_heap());
    for (size_t i = 0; (field = setting_stream_field(SETTING_RESTORED, i)) != NULL; i++) {
        STRBUF_PUT(&text, field, " ");
    }
    assert_string_equal(text.text, "allow_atomic allow_batched allow_msg_schedules "
                                   "subject_delete_marker_ttl republish subject_transform "
                                   "allow_msg_ttl allow_rollup_hdrs no_ack ");
    strbuf_destroy(&text);
}

/* ---- values ---- */

/* The text of the difference in this field of two replies; "" if the standby's suffices. */
static const char *compare(enum setting_source source, const char *field, const char *standby,
                           const char *primary)
{
    static char found[512];
    struct strbuf own, wanted, text;
    struct setting at = setting_first(source);
    while (strcmp(at.field, field) != 0) {
        setting_next(&at);
    }
    strbuf_init(&own, alloc_heap());
    strbuf_init(&wanted, alloc_heap());
    strbuf_init(&text, alloc_heap());
    setting_put_values(source, json_span_text(standby), "SYS", &own);
    setting_put_values(source, json_span_text(primary), "SYS", &wanted);
    assert_null(strstr(wanted.text, "secret"));
    struct json_span a = json_member(json_span_buf(&own), field);
    struct json_span b = json_member(json_span_buf(&wanted), field);
    if (a.length > 0 && b.length > 0 && !setting_suffices(at.rule, a, b, NOW_NS)) {
        setting_put_difference(&at, a, "on w", b, "on e", &text);
    }
    text_copy(found, sizeof(found), text.text);
    strbuf_destroy(&text);
    strbuf_destroy(&wanted);
    strbuf_destroy(&own);
    return found;
}

#define VARZ(...) compare(SETTINGS_OF_VARZ, __VA_ARGS__)
#define ACCOUNTZ(...) compare(SETTINGS_OF_ACCOUNTZ, __VA_ARGS__)
#define LIMITS(members) "{\"jetstream\":{\"limits\":{" members "}}}"
#define JWT(members) "{\"decoded_jwt\":{\"nats\":{\"limits\":{" members "}}}}"

static void an_unset_limit_is_none_or_a_default_or_zero(void **state)
{
    (void)state;
    assert_string_equal(VARZ("max_subscriptions", "{\"max_subscriptions\":9}", "{}"),
                        "max_subscriptions is 9 on w, and unlimited on e");
    assert_string_equal(VARZ("max_subscriptions", "{}", "{\"max_subscriptions\":9}"), "");
    assert_string_equal(
        VARZ("jetstream.limits.max_batch_size", LIMITS("\"max_batch_size\":2000"), LIMITS("")), "");
    assert_string_equal(
        VARZ("jetstream.limits.max_batch_size", LIMITS(""), LIMITS("\"max_batch_size\":2000")),
        "jetstream.limits.max_batch_size is 1,000 on w, and 2,000 on e");
    assert_string_equal(ACCOUNTZ("decoded_jwt.nats.limits.subs", JWT(""), JWT("\"subs\":-1")),
                        "decoded_jwt.nats.limits.subs is 0 on w, and unlimited on e");
    assert_string_equal(compare(SETTINGS_OF_JSZ_ACCOUNT, "reserved_storage",
                                "{\"reserved_storage\":18446744073709551615}",
                                "{\"reserved_storage\":5}"),
                        "");
}

static void a_field_of_a_missing_listener_is_not_compared(void **state)
{
    static const char plain[] = "{\"websocket\":{\"port\":80,\"no_tls\":true}}";
    (void)state;
    assert_string_equal(VARZ("websocket.port", "{\"websocket\":{}}", plain),
                        "websocket.port is not set on w, and 80 on e");
    assert_string_equal(VARZ("websocket.no_tls", "{\"websocket\":{}}", plain), "");
    assert_string_equal(VARZ("websocket.port", "{\"websocket\":{\"port\":443}}", plain), "");
    assert_string_equal(VARZ("websocket.no_tls", "{\"websocket\":{\"port\":443}}", plain),
                        "websocket.no_tls is not set on w, and true on e");
}

#define IMPORT(account, subject)                                                                   \
    "{\"subject\":\"" subject "\",\"account\":\"" account "\",\"type\":\"stream\"}"

static void lists_are_compared_in_any_order_without_what_servers_add(void **state)
{
    static const char primary[] = "{\"imports\":[" IMPORT("A", "a") "," IMPORT(
        "SYS", "s") "," IMPORT("B", "b") "],\"mappings\":{\"$JS.east.API.INFO\":[],\"old\":[]}}";
    static const char of_other_domain[] = "{\"imports\":[" IMPORT(
        "SYS_east", "s") ",{\"account\":\"SYS_east\",\"local_subject\":\"$SYS.REQ.USER.INFO\"}]}";
    (void)state;
    assert_string_equal(
        ACCOUNTZ("imports", "{\"imports\":[" IMPORT("B", "b") "," IMPORT("A", "a") "]}", primary),
        "");
    assert_string_equal(ACCOUNTZ("imports", "{\"imports\":[" IMPORT("A", "a") "]}", primary),
                        "imports has \"stream b B\" on e, but not on w");
    assert_string_equal(ACCOUNTZ("imports", "{}", of_other_domain), "");
    assert_string_equal(ACCOUNTZ("mappings", "{}", primary),
                        "mappings has \"old\" on e, but not on w");
    assert_string_equal(
        VARZ("leaf.remotes", "{}",
             "{\"leaf\":{\"remotes\":[{\"local_account\":\"A\",\"urls\":[\"u:secret@hub\"]}]}}"),
        "leaf.remotes has \"A\" on e, but not on w");
}

static void a_certificate_matters_only_once_it_has_expired(void **state)
{
    static const char primary[] = "{\"tls_cert_not_after\":\"2030-01-01T00:00:00Z\"}";
    (void)state;
    assert_string_equal(
        VARZ("tls_cert_not_after", "{\"tls_cert_not_after\":\"2028-01-01T00:00:00Z\"}", primary),
        "");
    assert_string_not_equal(
        VARZ("tls_cert_not_after", "{\"tls_cert_not_after\":\"2026-01-01T00:00:00Z\"}", primary),
        "");
}

static void plans_have_room_for_every_field_that_a_mirror_lacks(void **state)
{
    const size_t own = PLAN_MIRROR_EDITS - PLAN_PRIMARY_MEMBERS - 1; /* without `mirror` */
    (void)state;
    assert_non_null(setting_stream_field(SETTING_RESTORED, PLAN_PRIMARY_MEMBERS - 1));
    assert_null(setting_stream_field(SETTING_RESTORED, PLAN_PRIMARY_MEMBERS));
    assert_non_null(setting_stream_field(SETTING_ORIGIN_ONLY, own - 1));
    assert_null(setting_stream_field(SETTING_ORIGIN_ONLY, own));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_page_of_settings_is_up_to_date),
        cmocka_unit_test(the_list_of_reported_fields_is_up_to_date),
        cmocka_unit_test(a_promotion_restores_its_fields_in_the_released_order),
        cmocka_unit_test(plans_have_room_for_every_field_that_a_mirror_lacks),
        cmocka_unit_test(an_unset_limit_is_none_or_a_default_or_zero),
        cmocka_unit_test(a_field_of_a_missing_listener_is_not_compared),
        cmocka_unit_test(lists_are_compared_in_any_order_without_what_servers_add),
        cmocka_unit_test(a_certificate_matters_only_once_it_has_expired),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
