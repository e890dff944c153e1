/*
 * test_provider.c - what no provider may do is refused before a driver hears of it.
 */
#include "farshore/providers/provider.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "providers/provider_impl.h"
#include "providers/set_draft.h"

#include "support/cmocka_all.h"

/* What the driver below was given last. */
static struct {
    unsigned calls;
    size_t count;
    char text[1024];
} seen;

static void write_set(const struct record_set *set)
{
    size_t used = strlen(seen.text);
    used += (size_t)snprintf(seen.text + used, sizeof(seen.text) - used, "%s %s %d %s:", set->name,
                             set->type, (int)set->ttl_s, set->detail != NULL ? set->detail : "-");
    for (size_t i = 0; i < set->value_count; i++) {
        used += (size_t)snprintf(seen.text + used, sizeof(seen.text) - used, " %s", set->values[i]);
    }
    snprintf(seen.text + used, sizeof(seen.text) - used, "\n");
}

static enum fs_status fake_read(struct provider *provider, const struct record_set *wanted,
                                size_t count, struct provider_sets *out, struct err *err)
{
    struct set_draft draft;
    enum fs_status status = provider_pause(provider, err);
    if (status != ST_OK) {
        return status;
    }
    seen.text[0] = '\0';
    draft_begin(&draft, wanted, count);
    for (size_t i = 0; i < count; i++) {
        write_set(&wanted[i]);
    }
    return draft_end(&draft, out, err);
}

static enum fs_status fake_swap(struct provider *provider, const struct record_change *changes,
                                size_t count, const char *note, struct provider_reply *reply,
                                struct err *err)
{
    (void)provider;
    (void)err;
    seen.calls++;
    seen.text[0] = '\0';
    for (size_t i = 0; i < count; i++) {
        write_set(&changes[i].before);
        write_set(&changes[i].after);
    }
    reply->outcome = PROVIDER_OK;
    reply->is_unsent = false;
    snprintf(reply->text, sizeof(reply->text), "%s", note);
    return ST_OK;
}

static const struct provider_driver fake = {
    .traits = {.type = "fake", .pause_ns = 30 * NS_PER_MS, .least_ttl_s = 20},
    .read = fake_read,
    .write = fake_swap,
};

static struct provider *open_fake(const atomic_bool *is_stopping)
{
    struct provider *provider = NULL;
    struct provider_options options = {.name = "main", .type = "fake", .is_stopping = is_stopping};
    assert_int_equal(provider_open_driver(&provider, &fake, &options, NULL), ST_OK);
    return provider;
}

static const char *const old_values[] = {"192.0.2.10"};
static const char *const new_values[] = {"198.51.100.20", "198.51.100.10", "198.51.100.20"};

static struct record_change change_of(const char *name)
{
    return (struct record_change){
        .before = {.name = name,
                   .type = "A",
                   .ttl_s = 5,
                   .values = old_values,
                   .value_count = 1,
                   .detail = "{}"},
        .after = {.name = name, .type = "A", .ttl_s = 60, .values = new_values, .value_count = 3},
    };
}

static void a_driver_gets_changes_in_one_spelling(void **state)
{
    (void)state;
    struct provider *provider = open_fake(NULL);
    struct record_change changes[] = {change_of("API.example.org"), change_of("www.example.org.")};
    struct provider_reply reply;
    assert_int_equal(provider_write(provider, changes, 2, "epoch 7\n", &reply, NULL), ST_OK);
    assert_string_equal(seen.text, "api.example.org. A 5 {}: 192.0.2.10\n"
                                   "api.example.org. A 60 {}: 198.51.100.10 198.51.100.20\n"
                                   "www.example.org. A 5 {}: 192.0.2.10\n"
                                   "www.example.org. A 60 {}: 198.51.100.10 198.51.100.20\n");
    assert_int_equal(reply.outcome, PROVIDER_OK);
    assert_string_equal(reply.text, "epoch 7\\x0a");
    provider_close(provider);
}

static void assert_refused(const struct record_change *changes, size_t count, const char *words)
{
    struct provider *provider = open_fake(NULL);
    struct provider_reply reply;
    struct err err = {0};
    unsigned calls = seen.calls;
    assert_int_equal(provider_write(provider, changes, count, "", &reply, &err), ST_INVALID);
    assert_non_null(strstr(err.text, words));
    assert_int_equal(reply.outcome, PROVIDER_REFUSED);
    assert_true(reply.is_unsent);
    assert_int_equal(seen.calls, calls);
    provider_close(provider);
}

static void what_none_may_do_reaches_no_driver(void **state)
{
    (void)state;
    static const char *const wrong[] = {"198.51.100.999"};
    static const char *const hidden[] = {"lb.example.org.\n"};
    struct record_change change = change_of("api.example.org.");
    assert_refused(&change, 0, "no record needs a change");
    change.after.value_count = 0;
    assert_refused(&change, 1, "without a value");
    change = change_of("api.example.org.");
    change.after.ttl_s = 19;
    assert_refused(&change, 1, "a TTL of 19 s");
    change.after.ttl_s = (int64_t)INT32_MAX + 1;
    assert_refused(&change, 1, "a TTL of 2147483648 s");
    change = change_of("api.example.org.");
    change.after.name = "www.example.org.";
    assert_refused(&change, 1, "alter the record's name");
    change = change_of("api.example.org.");
    change.after.type = "AAAA";
    assert_refused(&change, 1, "alter the record's type");
    change = change_of("api.example.org.");
    change.after.values = wrong;
    change.after.value_count = 1;
    assert_refused(&change, 1, "not valid for type A");
    change.before.type = change.after.type = "CNAME";
    change.after.values = hidden;
    assert_refused(&change, 1, "not valid for type CNAME");
    change.after.values = new_values;
    change.after.value_count = 2;
    assert_refused(&change, 1, "a CNAME must have exactly one value");
    struct record_change twice[] = {change_of("api.example.org."), change_of("API.example.org")};
    assert_refused(twice, 2, "listed twice in one change");
}

static void a_ttl_that_it_has_already_is_taken(void **state)
{
    (void)state;
    struct provider *provider = open_fake(NULL);
    struct record_change change = change_of("api.example.org.");
    struct provider_reply reply;
    change.after.ttl_s = change.before.ttl_s;
    assert_int_equal(provider_write(provider, &change, 1, "", &reply, NULL), ST_OK);
    provider_close(provider);
}

static void only_records_that_lead_users_are_read(void **state)
{
    (void)state;
    struct provider *provider = open_fake(NULL);
    const struct record_set wanted[] = {{.name = "API.example.org", .type = "A"},
                                        {.name = "example.org.", .type = "NS"}};
    struct provider_sets sets;
    assert_int_equal(provider_read(provider, wanted, 2, &sets, NULL), ST_UNSUPPORTED);
    provider_sets_free(&sets);
    assert_int_equal(provider_read(provider, wanted, 1, &sets, NULL), ST_OK);
    assert_string_equal(seen.text, "api.example.org. A 0 -:\n");
    assert_int_equal(sets.count, 1);
    provider_sets_free(&sets);
    provider_close(provider);
}

static void requests_keep_their_distance_and_stop_when_told(void **state)
{
    (void)state;
    atomic_bool is_stopping = false;
    struct provider *provider = open_fake(&is_stopping);
    int64_t begin_ns = clock_mono_ns();
    for (int i = 0; i < 3; i++) {
        assert_int_equal(provider_pause(provider, NULL), ST_OK);
    }
    assert_true(clock_mono_ns() - begin_ns >= 60 * NS_PER_MS);
    is_stopping = true;
    assert_int_equal(provider_pause(provider, NULL), ST_AGAIN);
    provider_close(provider);
}

static void a_type_that_nobody_serves_is_named(void **state)
{
    (void)state;
    struct provider *provider = NULL;
    struct err err = {0};
    struct provider_options options = {.name = "main", .type = "hosts"};
    assert_int_equal(provider_open(&provider, &options, &err), ST_INVALID);
    assert_string_equal(err.text, "provider main: unknown type \"hosts\"");
}

static void what_only_answers_show_cannot_be_settled(void **state)
{
    (void)state;
    struct provider *provider = open_fake(NULL);
    assert_int_equal(provider_settle(provider, "1", NULL), ST_UNSUPPORTED);
    assert_string_equal(provider_traits(provider)->type, "fake");
    provider_close(provider);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_driver_gets_changes_in_one_spelling),
        cmocka_unit_test(what_none_may_do_reaches_no_driver),
        cmocka_unit_test(a_ttl_that_it_has_already_is_taken),
        cmocka_unit_test(only_records_that_lead_users_are_read),
        cmocka_unit_test(requests_keep_their_distance_and_stop_when_told),
        cmocka_unit_test(a_type_that_nobody_serves_is_named),
        cmocka_unit_test(what_only_answers_show_cannot_be_settled),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
