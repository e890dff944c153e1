/*
 * test_sigv4.c - the signer against the vectors of AWS's Signature Version 4 test suite.
 *
 * Left out are the suite's requests that nothing here makes: headers that come twice, have white space around their
 * values or go over several lines, and paths with "..", "." or "//".
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/alloc.h"
#include "farshore/base/duration.h"
#include "providers/route53/sigv4.h"

#define UNRESERVED "-._~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
#define SECRET "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY"
#define AT "20150830T123600Z"
#define FORM "application/x-www-form-urlencoded"
#define TOKEN                                                                                      \
    "AQoDYXdzEPT//////////wEXAMPLEtc764bNrC9SAPBSM22wDOk4x4HIZ8j4FZTwdQWLWsKWHGBuFqwAeMicRXmxfpS"  \
    "PfIeoIYRqTflfKD8YUuwthAx7mSEI/qkPpKPi/kMcGdQrmGdeehM4IC1NtBmUpp2wUE8phUZampKsburEDy0KPkyQDY"  \
    "wT7WZ0wq5VSXDvp75YU9HFvlRd8Tx6q6fE8YQcHNVXAkiY9q6d+xo0rKwT38xVqr7ZD0u0iPPkUL64lIZbqBAz+scqK"  \
    "mlzm8FDrypNC9Yjc8fPOLn9FX9KSYvKTr4rvx3iSIlTJabIQwj2ICCR/oLxBA=="

struct vector {
    const char *name; /* in the suite */
    const char *method, *path;
    struct sigv4_pair query[2];
    struct sigv4_pair before_host, behind_host,
        behind_date; /* headers, by their place in the order */
    const char *body;
    const char *signature;
};

static const struct vector vectors[] = {
    {.name = "get-vanilla",
     .signature = "5fa00fa31553b73ebf1942676e86291e8372ff2a2260956d9b8aae1d763fbf31"},
    {.name = "get-vanilla-query-order-key-case",
     .query = {{"Param2", "value2"}, {"Param1", "value1"}},
     .signature = "b97d918cfa904a5beff61c982a1b6f458b799221646efd99d3219ec94cdf2500"},
    {.name = "get-vanilla-query-order-value",
     .query = {{"Param1", "value2"}, {"Param1", "value1"}},
     .signature = "5772eed61e12b33fae39ee5e7012498b51d56abc0abb7c60486157bd471c4694"},
    {.name = "get-vanilla-query-order-key",
     .query = {{"Param1", "value2"}, {"Param1", "Value1"}},
     .signature = "eedbc4e291e521cf13422ffca22be7d2eb8146eecf653089df300a15b2382bd1"},
    {.name = "get-vanilla-query-unreserved",
     .query = {{UNRESERVED, UNRESERVED}},
     .signature = "9c3e54bfcdf0b19771a7f523ee5669cdf59bc7cc0884027167c21bb143a40197"},
    {.name = "get-vanilla-utf8-query",
     .query = {{"\u1234", "bar"}},
     .signature = "2cdec8eed098649ff3a119c94853b13c643bcf08f8b0a1d91e12c9027818dd04"},
    {.name = "get-vanilla-empty-query-key",
     .query = {{"Param1", "value1"}},
     .signature = "a67d582fa61cc504c4bae71f336f98b97f1ea3c7a6bfe1b6e45aec72011b9aeb"},
    {.name = "get-unreserved",
     .path = "/" UNRESERVED,
     .signature = "07ef7494c76fa4850883e2b006601f940f8a34d404d0cfa977f52a65bbf5f24f"},
    {.name = "get-utf8",
     .path = "/\u1234",
     .signature = "8318018e0b0f223aa2bbf98705b62bb787dc9c0e678f255a891fd03141be5d85"},
    {.name = "get-space",
     .path = "/example space/",
     .signature = "652487583200325589f1fba4c7e578f72c47cb61beeca81406b39ddec1366741"},
    {.name = "post-vanilla",
     .method = "POST",
     .signature = "5da7c1a2acd57cee7505fc6676e4e544621c30862966e37dddb68e92efbe5d6b"},
    {.name = "post-vanilla-empty-query-value",
     .method = "POST",
     .query = {{"Param1", "value1"}},
     .signature = "28038455d6de14eafc1f9222cf5aa6f1a96197d7deb8263271d420d138af7f11"},
    {.name = "post-header-key-sort",
     .method = "POST",
     .behind_host = {"my-header1", "value1"},
     .signature = "c5410059b04c1ee005303aed430f6e6645f61f4dc9e1461ec8f8916fdf18852c"},
    {.name = "post-sts-header-before",
     .method = "POST",
     .behind_date = {"x-amz-security-token", TOKEN},
     .signature = "85d96828115b5dc0cfc3bd16ad9e210dd772bbebba041836c64533a82be05ead"},
    {.name = "post-x-www-form-urlencoded",
     .method = "POST",
     .before_host = {"content-type", FORM},
     .body = "Param1=value1",
     .signature = "ff11897932ad3f4e8b18135d722051e5ac45fc38421b1da7b9d196a0fe09473a"},
    {.name = "post-x-www-form-urlencoded-parameters",
     .method = "POST",
     .before_host = {"content-type", FORM "; charset=utf8"},
     .body = "Param1=value1",
     .signature = "1a72ec8f64bd914b0e42e42607c7fbce7fb2c7465f63e3092b3b0d39fa77a6fe"},
};

static const struct sigv4_signer signer = {
    .region = "us-east-1",
    .service = "service",
    .key_id = "AKIDEXAMPLE",
    .secret = SECRET,
    .time = AT,
};

static size_t count_pairs(const struct sigv4_pair *pairs, size_t most)
{
    size_t count = 0;
    while (count < most && pairs[count].name != NULL) {
        count++;
    }
    return count;
}

static void expect_signed(const struct vector *vector)
{
    const struct sigv4_pair all[] = {vector->before_host,
                                     {"host", "example.amazonaws.com"},
                                     vector->behind_host,
                                     {"x-amz-date", AT},
                                     vector->behind_date};
    struct sigv4_pair headers[5];
    size_t header_count = 0;
    for (size_t i = 0; i < 5; i++) {
        if (all[i].name != NULL) {
            headers[header_count++] = all[i];
        }
    }
    const struct sigv4_request request = {
        .method = vector->method != NULL ? vector->method : "GET",
        .path = vector->path != NULL ? vector->path : "/",
        .query = vector->query,
        .query_count = count_pairs(vector->query, 2),
        .headers = headers,
        .header_count = header_count,
        .body = vector->body,
        .body_bytes = vector->body != NULL ? strlen(vector->body) : 0,
    };
    struct strbuf got;
    struct strbuf want;
    strbuf_init(&got, alloc_heap());
    strbuf_init(&want, alloc_heap());
    strbuf_put(&want, "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20150830/us-east-1/service/"
                      "aws4_request, SignedHeaders=");
    for (size_t i = 0; i < header_count; i++) {
        strbuf_put_parts(&want, (const char *const[]){i > 0 ? ";" : "", headers[i].name, NULL});
    }
    strbuf_put_parts(&want, (const char *const[]){", Signature=", vector->signature, NULL});
    assert_int_equal(sigv4_sign(&signer, &request, &got, NULL), ST_OK);
    assert_string_equal(got.text, want.text);
    strbuf_destroy(&got);
    strbuf_destroy(&want);
}

static void the_published_vectors_are_signed(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(vectors) / sizeof(vectors[0]); i++) {
        print_message("  %s\n", vectors[i].name);
        expect_signed(&vectors[i]);
    }
}

static void a_query_is_sorted_as_it_is_encoded(void **state)
{
    static const struct sigv4_pair query[] = {{"type", "A"}, {"name", "*.a b/"}, {"ab", "1"},
                                              {"a", "2"},    {"a-", "3"},        {"a*", "4"}};
    struct strbuf out;
    (void)state;
    strbuf_init(&out, alloc_heap());
    sigv4_put_query(&out, query, 6);
    assert_string_equal(out.text, "a=2&a%2A=4&a-=3&ab=1&name=%2A.a%20b%2F&type=A");
    strbuf_destroy(&out);
}

static void times_are_printed_and_read(void **state)
{
    static const char date[] = "Sun, 30 Aug 2015 12:36:00 GMT";
    char text[SIGV4_TIME_BYTES];
    int64_t at_ns = 0;
    (void)state;
    assert_true(sigv4_read_date(date, strlen(date), &at_ns));
    assert_true(at_ns == 1440938160 * NS_PER_S);
    sigv4_print_time(text, at_ns + 999 * NS_PER_MS);
    assert_string_equal(text, AT);
    assert_false(sigv4_read_date(date, strlen(date) - 1, &at_ns));
    assert_false(sigv4_read_date("Sun, 30 Aux 2015 12:36:00 GMT", strlen(date), &at_ns));
    assert_false(sigv4_read_date("Sun, 31 Feb 2015 12:36:00 GMT", strlen(date), &at_ns));
    assert_false(sigv4_read_date("Sunday, 30-Aug-15 12:36:00 GM", strlen(date), &at_ns));
}

static void a_secret_that_is_none_is_refused(void **state)
{
    char secret[400];
    struct sigv4_signer other = signer;
    const struct sigv4_request request = {.method = "GET", .path = "/"};
    struct strbuf out;
    struct err err = {0};
    (void)state;
    memset(secret, 's', sizeof(secret) - 1);
    secret[sizeof(secret) - 1] = '\0';
    other.secret = secret;
    strbuf_init(&out, alloc_heap());
    assert_int_equal(sigv4_sign(&other, &request, &out, &err), ST_INVALID);
    assert_null(strstr(err.text, "sss"));
    assert_int_equal(out.length, 0);
    strbuf_destroy(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_published_vectors_are_signed),
        cmocka_unit_test(a_query_is_sorted_as_it_is_encoded),
        cmocka_unit_test(times_are_printed_and_read),
        cmocka_unit_test(a_secret_that_is_none_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
