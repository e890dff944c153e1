/*
 * test_0_7_0_mirrors.c - today's decoders recognize the mirrors of 0.7.0's setup and observer.
 */
#include "support/cmocka_all.h"

#include <stdio.h>

#include "farshore/base/array.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/model/lifecycle.h"
#include "farshore/core/model/strategy.h"

static const struct {
    const char *origin;
    bool is_of_observer;
} pairs[] = {{"ORDERS", false},  {"KV_PREFS", false},  {"JOBS", false},
             {"T_ORDERS", true}, {"KV_T_PREFS", true}, {"T_JOBS", true}};

static struct json_span configs;

static int read_configs(void **state)
{
    static char text[64 << 10];
    FILE *file = fopen(FS_FIXTURES "/bfb1870b/mirrors.json", "re");
    (void)state;
    if (file == NULL) {
        return 1;
    }
    configs = json_span(text, fread(text, 1, sizeof(text), file));
    return fclose(file);
}

static struct json_span config_of(const char *prefix, const char *origin, const char *suffix)
{
    char name[64];
    (void)snprintf(name, sizeof(name), "%s%s%s", prefix, origin, suffix);
    assert_true(json_has(configs, name));
    return json_get(configs, name);
}

static void each_mirror_protects_its_origin(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(pairs); i++) {
        struct json_span mirror = config_of("", pairs[i].origin, "_MIRROR");
        const struct stream_config decoded = stream_config_of(mirror);
        const struct life_evidence evidence = {
            stream_role_of(&strategy_names_kept, config_of("", pairs[i].origin, "")),
            stream_role_of(&strategy_names_kept, mirror), 0};
        assert_true(stream_config_mirrors(&decoded, pairs[i].origin));
        assert_int_equal(life_state_of(&evidence), LIFE_PROTECTED);
        assert_int_equal(auto_mark_is_set(mirror), pairs[i].is_of_observer);
    }
}

static void each_tail_mirror_follows_its_origin(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(pairs); i++) {
        struct json_span tail = config_of("FARSHORE_TAIL_", pairs[i].origin, "");
        char name[64];
        assert_true(json_get_text(tail, "name", name, sizeof(name)));
        assert_string_equal(tail_mirror_origin(name), pairs[i].origin);
        assert_true(stream_config_of(tail).has_sources && !tail_mirror_is_held(tail, NULL));
        assert_int_equal(auto_mark_is_set(tail), pairs[i].is_of_observer);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_mirror_protects_its_origin),
        cmocka_unit_test(each_tail_mirror_follows_its_origin),
    };
    return cmocka_run_group_tests(tests, read_configs, NULL);
}
