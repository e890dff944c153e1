/*
 * test_tsig_key.c - TSIG keys as tools and editors write them.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "providers/rfc2136/tsig_key.h"

#define SECRET "Ly9zZWNyZXQ=" /* "//secret" */
#define KEY(name, algorithm)                                                                       \
    "key \"" name "\" {\n\talgorithm " algorithm ";\n\tsecret \"" SECRET "\";\n};\n"

static void each_form_gives_its_name_algorithm_and_secret(void **state)
{
    static const struct {
        const char *text;
        struct tsig_settings wish;
        const char *name;
        size_t mac_bytes;
    } rows[] = {
        {SECRET, {"flip", NULL}, "flip", 32},
        {SECRET, {"flip", "hmac-sha384"}, "flip", 48},
        {KEY("flip", "hmac-sha512"), {NULL, NULL}, "flip", 64},
        {KEY("other", "hmac-md5") KEY("Flip.", "HMAC-SHA224"), {"flip", NULL}, "Flip.", 28},
        {"# made by hand\r\n/* { */ key flip{secret \"" SECRET
         "\"; // old\r\nalgorithm \"hmac-sha256\";};",
         {NULL, "hmac-sha256"},
         "flip",
         32},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct tsig_key key;
        assert_int_equal(tsig_key_read(&key, rows[i].text, &rows[i].wish, NULL), ST_OK);
        assert_string_equal(key.name, rows[i].name);
        assert_int_equal(key.algorithm->mac_bytes, rows[i].mac_bytes);
        assert_int_equal(key.secret_bytes, 8);
        assert_memory_equal(key.secret, "//secret", 8);
    }
}

static void each_mistake_is_named_without_the_secret(void **state)
{
    static const struct {
        const char *text;
        struct tsig_settings wish;
        const char *why;
    } rows[] = {
        {SECRET, {NULL, NULL}, "set key_name"},
        {KEY("a", "hmac-sha256") KEY("b", "hmac-sha256"), {NULL, NULL}, "several keys"},
        {KEY("a", "hmac-sha256"), {"b", NULL}, "no key named b"},
        {KEY("a", "hmac-md5"), {NULL, NULL}, "not supported"},
        {KEY("a", "hmac-sha512"), {NULL, "hmac-sha256"}, "key_algorithm differs"},
        {"key a { secret \"" SECRET "\"; };", {NULL, NULL}, "not as tsig-keygen"},
        {"key a { algorithm hmac-sha256; secret \"" SECRET, {NULL, NULL}, "not as tsig-keygen"},
        {"key a { algorithm hmac-sha256; secret \"!\"; };", {NULL, NULL}, "not valid base64"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct tsig_key key;
        struct err err = {0};
        assert_int_equal(tsig_key_read(&key, rows[i].text, &rows[i].wish, &err), ST_INVALID);
        assert_non_null(strstr(err.text, rows[i].why));
        assert_null(strstr(err.text, SECRET));
    }
}

static void white_space_in_a_secret_is_skipped(void **state)
{
    static const char *const texts[] = {
        "c2VjcmV0IQ== \t",
        " c2Vj\r\ncmV0IQ==", "key flip { algorithm hmac-sha256; secret \"c2Vj cmV0IQ==\"; };"};
    const struct tsig_settings wish = {"flip", NULL};
    (void)state;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        struct tsig_key key;
        assert_int_equal(tsig_key_read(&key, texts[i], &wish, NULL), ST_OK);
        assert_int_equal(key.secret_bytes, 7);
        assert_memory_equal(key.secret, "secret!", 7);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(white_space_in_a_secret_is_skipped),
        cmocka_unit_test(each_form_gives_its_name_algorithm_and_secret),
        cmocka_unit_test(each_mistake_is_named_without_the_secret),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
