/*
 * test_live_run_dns.c - which DNS answers a flip waits for, and what it says was not checked.
 */
#include "failover/run/live_run_dns.h"

#include "support/cmocka_all.h"

static struct config_provider provider = {.name = "main"};
static struct dns_wanted wanted;

static const char *decide(struct plan_record record)
{
    const struct config config = {.dns.providers = {.rows = &provider, .count = 1}};
    record.name = "api.example.org.";
    record.type = "A";
    record.provider = "main";
    wanted = (struct dns_wanted){.name = record.name, .type = record.type};
    const char *why =
        live_run_dns_wanted(&config, &(struct dns_readings){.rows = &record, .count = 1}, &wanted);
    return why != NULL ? why : "waits";
}

static void only_weighted_records_are_confirmed_by_a_part_of_their_values(void **state)
{
    (void)state;
    assert_string_equal(decide((struct plan_record){.how = "simple"}), "waits");
    assert_false(wanted.is_weighted);
    assert_string_equal(decide((struct plan_record){.how = "weighted"}), "waits");
    assert_true(wanted.is_weighted);
}

static void a_flip_does_not_wait_for_answers_that_cannot_show_it(void **state)
{
    (void)state;
    assert_string_equal(decide((struct plan_record){.is_flattened = true}), "a flattened CNAME");
    assert_string_equal(decide((struct plan_record){.is_proxied = true}), "a proxied record");
    assert_string_equal(decide((struct plan_record){.is_private = true}), "a private zone");
    provider.is_private = true;
    assert_string_equal(decide((struct plan_record){.how = "simple"}), "a private zone");
    provider.is_private = false;
}

static void the_text_says_what_was_not_checked(void **state)
{
    (void)state;
    char text[256];
    live_run_dns_text(&(struct dns_servers_view){0}, "a private zone", text, sizeof(text));
    assert_string_equal(
        text,
        "the DNS provider has the new values; DNS answers were not checked for a private zone");
    live_run_dns_text(&(struct dns_servers_view){.reported = 2, .agree = 2, .has_flattened = true},
                      NULL, text, sizeof(text));
    assert_string_equal(text, "2 of 2 authoritative servers return the new values; DNS answers "
                              "were not checked for a flattened CNAME");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_weighted_records_are_confirmed_by_a_part_of_their_values),
        cmocka_unit_test(a_flip_does_not_wait_for_answers_that_cannot_show_it),
        cmocka_unit_test(the_text_says_what_was_not_checked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
