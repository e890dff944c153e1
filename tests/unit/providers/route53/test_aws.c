/*
 * test_aws.c - AWS partitions, profile files, credential replies and endpoint URLs. Nothing is sent.
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "providers/route53/aws.h"
#include "providers/route53/aws_credentials.h"

#define KEYS "\"AccessKeyId\":\"A\",\"SecretAccessKey\":\"hunter\\/2\""

static const struct aws_partition *partition(const char *url, const char *region)
{
    return aws_partition_of(&(struct provider_options){.url = url, .aws_region = region});
}

static void each_partition_signs_for_its_own_region(void **state)
{
    (void)state;
    static const char *const rows[][3] = {
        {NULL, NULL, "us-east-1"},
        {NULL, "eu-central-1", "us-east-1"},
        {NULL, "eusc-de-east-1", "eusc-de-east-1"},
        {"https://route53.amazonaws.eu", NULL, "eusc-de-east-1"},
        {"https://route53.us-gov.amazonaws.com", NULL, "us-gov-west-1"},
        {"https://route53.amazonaws.com.cn:443", "us-east-1", "cn-northwest-1"},
        {"https://route53.amazonaws.com", "cn-north-1", "us-east-1"},
        {"https://gateway.example.org", "us-gov-east-1", "us-gov-west-1"}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        assert_string_equal(partition(rows[i][0], rows[i][1])->route53_region, rows[i][2]);
    }
    assert_string_equal(partition(NULL, "cn-north-1")->route53_url,
                        "https://route53.amazonaws.com.cn");
}

static void a_profile_is_read_as_configparser_reads_it(void **state)
{
    (void)state;
    static const char text[] = "; comment\r\n[dr]\nregion = wrong\n"
                               "[profile  \"dr\"] # comment\r\n"
                               "  REGION: eu-west-1 # kept\r\n"
                               "  s3 =\n    region = nested\n    [profile other]\n"
                               "credential_process = get\n\n  --long a=b\n"
                               "[profile dr2]\nrole_arn = wrong";
    struct aws_section section;
    assert_int_equal(aws_section_parse(&section, text, "dr", true, NULL), ST_OK);
    assert_string_equal(section.values[SETTING_REGION].text, "eu-west-1 # kept");
    assert_string_equal(section.values[SETTING_PROCESS].text, "get\n--long a=b");
    assert_string_equal(section.values[SETTING_ROLE_ARN].text, "");
    aws_section_end(&section);
    assert_int_equal(aws_section_parse(&section, text, "dr", false, NULL), ST_OK);
    assert_string_equal(section.values[SETTING_REGION].text, "wrong");
    aws_section_end(&section);
    assert_int_equal(aws_section_parse(&section, "region = x\n", "dr", false, NULL), ST_INVALID);
    aws_section_end(&section);
}

static void a_command_line_is_split_by_its_quotes(void **state)
{
    (void)state;
    static const char wanted[] = "a b\0c\"\\d\0e f\0\0g\\";
    struct strbuf words;
    strbuf_init(&words, alloc_heap());
    assert_int_equal(aws_split_words(&words, " 'a b' \"c\\\"\\d\"\ne\\ f '' 'g\\'"), 5);
    assert_int_equal(words.length, sizeof(wanted));
    assert_memory_equal(words.text, wanted, sizeof(wanted));
    assert_int_equal(aws_split_words(&words, "a 'b"), -1);
    strbuf_destroy(&words);
}

static void a_reply_gives_key_secret_and_expiry(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "{" KEYS ",\"SessionToken\":null,\"More\":[{}],\"Expiration\":\"1970-01-01T00:01:00Z\"}",
        "{" KEYS ",\"Expiration\":\"1970-01-01T01:01:00.000+01:00\"}",
        "{" KEYS ",\"Expiration\":\"1970-01-01 01:01:00+0100\"}"};
    struct provider_credentials out = {0};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        provider_credentials_wipe(&out);
        assert_int_equal(aws_parse_json(texts[i], strlen(texts[i]), false, &out, NULL), ST_OK);
        assert_string_equal(out.secret.text, "hunter/2");
        assert_int_equal(out.token.length, 0);
        assert_int_equal(out.expires_ns, NS_PER_MINUTE);
    }
    provider_credentials_wipe(&out);
}

static void a_bad_reply_is_refused_and_not_quoted(void **state)
{
    (void)state;
    static const char *const texts[] = {"hunter2",
                                        "{" KEYS,
                                        "{" KEYS "} x",
                                        "{\"AccessKeyId\":\"A\"}",
                                        "{" KEYS ",\"Token\":\"hunter\\r\\nX: y\"}",
                                        "{" KEYS ",\"Expiration\":\"hunter2\"}"};
    static const char entity[] = "<!DOCTYPE a [<!ENTITY b \"c\">]><a><AccessKeyId>&b;</AccessKeyId>"
                                 "<SecretAccessKey>d</SecretAccessKey></a>";
    struct provider_credentials out = {0};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        struct err err = {0};
        provider_credentials_wipe(&out);
        assert_int_equal(aws_parse_json(texts[i], strlen(texts[i]), false, &out, &err), ST_INVALID);
        assert_null(strstr(err.text, "hunter"));
    }
    provider_credentials_wipe(&out);
    assert_int_equal(aws_parse_sts(entity, strlen(entity), "", &out, NULL), ST_INVALID);
    provider_credentials_wipe(&out);
}

static void credentials_are_refreshed_shortly_before_they_expire(void **state)
{
    (void)state;
    const int64_t minute = NS_PER_MINUTE;
    assert_int_equal(aws_refresh_time(minute, 61 * minute), 56 * minute);
    assert_int_equal(aws_refresh_time(minute, 3 * minute), 2 * minute);
    assert_int_equal(aws_refresh_time(2 * minute, minute), minute);
    assert_int_equal(aws_refresh_time(minute, 0), 16 * minute);
}

/* wanted: NULL if it must be refused. */
static void expect_container_url(const char *variable, const char *value, const char *wanted)
{
    struct strbuf url;
    strbuf_init(&url, alloc_heap());
    setenv(variable, value, 1);
    assert_int_equal(aws_put_container_url(&url, NULL), wanted != NULL ? ST_OK : ST_INVALID);
    assert_string_equal(url.text, wanted != NULL ? wanted : "");
    unsetenv(variable);
    strbuf_destroy(&url);
}

static void a_container_url_without_tls_must_be_local(void **state)
{
    (void)state;
    static const char full[] = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
    static const char *const good[] = {"http://127.0.0.2:80/a", "http://[::1]/a",
                                       "http://localhost", "https://example.org/"};
    static const char *const bad[] = {"http://example.org/", "http://127.0.0.1.example.org/",
                                      "http://localhost:1@example.org/", "http://[::1",
                                      "file:///a"};
    for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
        expect_container_url(full, good[i], good[i]);
    }
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        expect_container_url(full, bad[i], NULL);
    }
    expect_container_url("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "@example.org/", NULL);
}

static void sts_is_regional_and_imds_can_be_disabled(void **state)
{
    (void)state;
    struct strbuf url;
    strbuf_init(&url, alloc_heap());
    assert_int_equal(aws_put_sts_url(&url, "example.org/", NULL), ST_INVALID);
    assert_int_equal(aws_put_sts_url(&url, "cn-north-1", NULL), ST_OK);
    assert_string_equal(url.text, "https://sts.cn-north-1.amazonaws.com.cn/");
    setenv("AWS_EC2_METADATA_DISABLED", "TRUE", 1);
    assert_int_equal(aws_put_instance_url(&url, NULL), ST_REFUSED);
    strbuf_destroy(&url);
}

int main(void)
{
    unsetenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    unsetenv("AWS_ENDPOINT_URL_STS");
    unsetenv("AWS_ENDPOINT_URL");
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_partition_signs_for_its_own_region),
        cmocka_unit_test(a_profile_is_read_as_configparser_reads_it),
        cmocka_unit_test(a_command_line_is_split_by_its_quotes),
        cmocka_unit_test(a_reply_gives_key_secret_and_expiry),
        cmocka_unit_test(a_bad_reply_is_refused_and_not_quoted),
        cmocka_unit_test(credentials_are_refreshed_shortly_before_they_expire),
        cmocka_unit_test(a_container_url_without_tls_must_be_local),
        cmocka_unit_test(sts_is_regional_and_imds_can_be_disabled),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
