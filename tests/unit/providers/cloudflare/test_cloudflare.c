/*
 * test_cloudflare.c - what Cloudflare's answers mean, and what it would be asked. The rest is in tests/integration/dns/provider.py.
 */
#include "providers/cloudflare/cloudflare.h"

#include <string.h>

#include "support/cmocka_all.h"

#define NO "{\"success\":false,\"result\":null,\"errors\":"
#define RECORD(id, value)                                                                          \
    "{\"id\":\"" id "\",\"name\":\"api.example.org\",\"type\":\"A\",\"content\":\"" value          \
    "\",\"modified_on\":\"x\",\"ttl\":60,\"proxied\":false}"

static void an_answer_says_whether_a_change_can_have_been_made(void **state)
{
    static const struct {
        int http;
        const char *text;
        enum fs_status status;
        const char *why;
    } rows[] = {
        {200, "{\"success\":true,\"result\":[]}", ST_OK, ""},
        {200, NO "[{\"code\":81044,\"message\":\"Record does not exist.\"}]}", ST_REFUSED,
         "the record no longer exists (code 81044)"},
        {400,
         NO "[{\"code\":1004,\"message\":\"DNS Validation Error\",\"error_chain\":[{\"code\":9300,"
            "\"message\":\"Too \\u001b long\"}]}]}",
         ST_REFUSED, "Too \\x1b long (code 9300)"},
        {400, NO "[{\"code\":7003,\"message\":\"Could not route\"}]}", ST_NOT_FOUND, NULL},
        {403, NO "[{\"code\":10000,\"message\":\"Authentication error\"}]}", ST_REFUSED,
         "the token lacks the permission (code 10000)"},
        {404, NO "[]}", ST_NOT_FOUND, "no reason given (code 0)"},
        {429, NO "[{\"code\":971}]}", ST_AGAIN, "too many requests (code 971)"},
        {429, "error code: 1015", ST_AGAIN, NULL},
        {500, NO "[{\"code\":10013,\"message\":\"Internal\"}]}", ST_TIMEOUT, NULL},
        {502, "<html>", ST_TIMEOUT, "the response is not from the Cloudflare API"},
        {200, "", ST_TIMEOUT, NULL},
        {200, "{\"success\":true,\"result\":[", ST_TIMEOUT, NULL}, /* an answer that ends early */
        {200, "[]", ST_TIMEOUT, NULL},
        {302, "{\"success\":true}", ST_TIMEOUT, NULL},
    };
    struct cloudflare_envelope envelope;
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        assert_int_equal(
            cloudflare_parse_envelope(rows[i].http, rows[i].text, strlen(rows[i].text), &envelope),
            rows[i].status);
        assert_string_equal(envelope.why, rows[i].why != NULL ? rows[i].why : envelope.why);
    }
    char deep[65];
    memset(deep, '[', sizeof(deep));
    assert_int_equal(cloudflare_parse_envelope(200, deep, sizeof(deep), &envelope), ST_TIMEOUT);
    assert_string_equal(envelope.why, "the response is nested deeper than the limit of 64 levels");
}

static enum fs_status fetch(void *context, struct strbuf *out, struct err *err)
{
    (void)context;
    (void)err;
    strbuf_put(out, "never asked for");
    return ST_OK;
}

static void one_batch_moves_keeps_makes_and_deletes(void **state)
{
    static const char *const old[] = {"192.0.2.1", "192.0.2.2", "192.0.2.3"};
    static const char *const new[] = {"192.0.2.3", "198.51.100.1"};
    static const char *const made[] = {"198.51.100.9"};
    const struct record_change changes[] = {
        {.before = {.name = "api.example.org.",
                    .type = "A",
                    .ttl_s = 60,
                    .values = old,
                    .value_count = 3,
                    .detail = "{\"records\":[" RECORD("a1", "192.0.2.1") "," RECORD(
                        "a2", "192.0.2.2") "," RECORD("a3", "192.0.2.3") "]}"},
         .after = {.name = "api.example.org.",
                   .type = "A",
                   .ttl_s = 60,
                   .values = new,
                   .value_count = 2}},
        {.before = {.name = "new.example.org.", .type = "A"},
         .after = {.name = "new.example.org.",
                   .type = "A",
                   .ttl_s = 120,
                   .values = made,
                   .value_count = 1,
                   .note = "own"}},
    };
    const struct provider_options options = {
        .name = "main", .type = "cloudflare", .zone = "example.org", .key = {.fetch = fetch}};
    struct provider *provider = NULL;
    struct strbuf out;
    (void)state;
    strbuf_init(&out, alloc_heap());
    assert_int_equal(provider_open(&provider, &options, NULL), ST_OK);
    assert_int_equal(provider_print(provider, changes, 2, "why", &out, NULL), ST_OK);
    assert_string_equal(
        out.text,
        "POST https://api.cloudflare.com/client/v4/zones/{zone}/dns_records/batch\n"
        "{\"deletes\":[{\"id\":\"a2\"}],"
        "\"patches\":[{\"id\":\"a3\",\"content\":\"192.0.2.3\",\"comment\":\"why\"},"
        "{\"id\":\"a1\",\"content\":\"198.51.100.1\",\"comment\":\"why\"}],"
        "\"posts\":[{\"name\":\"new.example.org\",\"type\":\"A\",\"content\":\"198.51.100.9\","
        "\"ttl\":120,\"comment\":\"own\"}]}\n");
    strbuf_destroy(&out);
    provider_close(provider);
}

/* A run's journal keeps values and details alone: what kind of set it was must be seen by these. */
static void a_balancer_is_known_by_what_was_kept_of_it(void **state)
{
    static const char *const old[] = {"192.0.2.1"};
    static const char *const new[] = {"198.51.100.1"};
    const struct record_change change = {
        .before = {.name = "api.example.org.",
                   .type = "A",
                   .ttl_s = 30,
                   .values = old,
                   .value_count = 1,
                   .detail = "{\"balancer\":{\"id\":\"b1\",\"default_pools\":[\"p1\",\"p2\"],"
                             "\"fallback_pool\":\"p1\"},"
                             "\"pools\":{\"p1\":[\"192.0.2.1\"],\"p2\":[\"198.51.100.1\"]}}"},
        .after = {
            .name = "api.example.org.", .type = "A", .ttl_s = 30, .values = new, .value_count = 1}};
    const struct provider_options options = {
        .name = "main", .type = "cloudflare", .zone = "example.org", .key = {.fetch = fetch}};
    struct provider *provider = NULL;
    struct strbuf out;
    (void)state;
    strbuf_init(&out, alloc_heap());
    assert_int_equal(provider_open(&provider, &options, NULL), ST_OK);
    assert_int_equal(provider_print(provider, &change, 1, "why", &out, NULL), ST_OK);
    assert_string_equal(
        out.text, "PATCH https://api.cloudflare.com/client/v4/zones/{zone}/load_balancers/b1\n"
                  "{\"default_pools\":[\"p2\",\"p1\"],\"fallback_pool\":\"p2\"}\n");
    strbuf_destroy(&out);
    provider_close(provider);
}

static void a_zone_and_a_token_are_needed(void **state)
{
    struct provider_options options = {.name = "main", .type = "cloudflare"};
    struct provider *provider = NULL;
    struct err err = {0};
    (void)state;
    assert_int_equal(provider_open(&provider, &options, &err), ST_INVALID);
    assert_non_null(strstr(err.text, "zone"));
    err_reset(&err);
    options.zone = "example.org";
    assert_int_equal(provider_open(&provider, &options, &err), ST_INVALID);
    assert_non_null(strstr(err.text, "token"));
    options.key.fetch = fetch;
    options.zone = "../accounts";
    assert_int_equal(provider_open(&provider, &options, NULL), ST_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_answer_says_whether_a_change_can_have_been_made),
        cmocka_unit_test(one_batch_moves_keeps_makes_and_deletes),
        cmocka_unit_test(a_balancer_is_known_by_what_was_kept_of_it),
        cmocka_unit_test(a_zone_and_a_token_are_needed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
