/*
 * test_sealing.c - what the recipient of encrypted chunks accepts.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/net/sealing.h"

static const char *const texts[] = {"first secret", "", "last secret"};
static struct sealing_keys keys;
static struct strbuf chunks[ARRAY_COUNT(texts)], plain;

static void seal_all(void)
{
    struct sealing sender;
    assert_true(sealing_begin(&sender, keys.public_key, "label"));
    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        strbuf_reset(&plain);
        strbuf_put(&plain, texts[i]);
        assert_true(sealing_seal(&sender, &plain, i + 1 == ARRAY_COUNT(texts), &chunks[i]));
    }
}

static int begin(void **state)
{
    (void)state;
    strbuf_init(&plain, alloc_heap());
    for (size_t i = 0; i < ARRAY_COUNT(chunks); i++) {
        strbuf_init(&chunks[i], alloc_heap());
    }
    assert_true(sealing_make_keys(&keys));
    seal_all();
    return 0;
}

static int end(void **state)
{
    (void)state;
    strbuf_destroy(&plain);
    for (size_t i = 0; i < ARRAY_COUNT(chunks); i++) {
        strbuf_destroy(&chunks[i]);
    }
    return 0;
}

static bool opens(struct sealing *recipient, size_t index)
{
    return sealing_open(recipient, &keys, "label", &chunks[index], &plain);
}

static void chunks_open_in_order_and_once(void **state)
{
    struct sealing recipient = {0};
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        assert_int_equal(chunks[i].length, strlen(texts[i]) + SEALING_ADDED_BYTES);
        assert_null(memmem(chunks[i].text, chunks[i].length, "secret", 6));
        assert_false(recipient.has_ended || opens(&recipient, (i + 1) % ARRAY_COUNT(texts)));
        assert_true(opens(&recipient, i));
        assert_string_equal(plain.text, texts[i]);
        assert_false(opens(&recipient, i));
    }
    assert_true(recipient.has_ended);
}

static void any_change_of_a_chunk_is_noticed(void **state)
{
    (void)state;
    for (size_t length = chunks[0].length, at = 0; at < length; at++) {
        chunks[0].text[at] ^= 1;
        assert_false(opens(&(struct sealing){0}, 0));
        assert_int_equal(plain.length, 0);
        chunks[0].text[at] ^= 1;
        chunks[0].length = at;
        assert_false(opens(&(struct sealing){0}, 0));
        chunks[0].length = length;
    }
}

static void another_key_label_or_transfer_does_not_fit(void **state)
{
    struct sealing recipient = {0};
    struct sealing_keys other;
    (void)state;
    assert_true(sealing_make_keys(&other));
    memcpy(other.public_key, keys.public_key, sizeof(other.public_key));
    assert_false(sealing_open(&recipient, &other, "label", &chunks[0], &plain));
    assert_false(sealing_open(&recipient, &keys, "other", &chunks[0], &plain));
    assert_true(opens(&recipient, 0));
    seal_all();
    assert_false(opens(&recipient, 1));
}

static void nothing_is_encrypted_to_a_key_that_hides_nothing(void **state)
{
    static const uint8_t zero[SEALING_KEY_BYTES];
    (void)state;
    assert_false(sealing_begin(&(struct sealing){0}, zero, "label"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(chunks_open_in_order_and_once),
        TEST(any_change_of_a_chunk_is_noticed),
        TEST(another_key_label_or_transfer_does_not_fit),
        TEST(nothing_is_encrypted_to_a_key_that_hides_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
