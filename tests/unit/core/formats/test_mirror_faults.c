/*
 * test_mirror_faults.c - which settings of a mirror are faults, and how a failover corrects them.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/core/formats/mirror_faults.h"

#define QUEUE "'retention':'workqueue'"
#define NEW "'discard':'new'"

/* Members of configs, with ' for ". Without `corrected`, the mirror's config stays. */
static const struct example {
    const char *origin, *mirror, *faults, *corrected;
} examples[] = {
    {"'max_msgs':5,'max_age':9", "'max_msgs':5,'max_age':10", "", NULL},
    {"'max_msgs':5", "'max_msgs':-1,'allow_msg_ttl':true,'allow_rollup_hdrs':true", "", NULL},
    {"'max_msgs':-1", "'max_msgs':5", "max_msgs is 5 instead of unlimited;", "'max_msgs':-1"},
    {"'max_bytes':9007199254740993", "'max_bytes':5",
     "max_bytes is 5 instead of 9,007,199,254,740,993;", "'max_bytes':9007199254740993"},
    {"'max_age':0", "'max_age':60000000000", "max_age is 1m instead of unlimited;", "'max_age':0"},
    {"'max_msgs_per_subject':5,'max_msgs':1", "'max_msgs_per_subject':1,'max_msgs':7",
     "max_msgs_per_subject is 1 instead of 5;", "'max_msgs_per_subject':5,'max_msgs':7"},
    {"", "'max_msg_size':80", "max_msg_size is 80 instead of unlimited;", ""},
    {"'retention':'interest'", "'retention':'interest'", "retention is interest instead of limits;",
     "'retention':'limits'"},
    {"'consumer_limits':{}", "'consumer_limits':{'inactive_threshold':1000000000}",
     "consumer_limits.inactive_threshold is 1s instead of unlimited;", ""},
    {"", "'consumer_limits':{'inactive_threshold':10000000000}", "", NULL},

    {"'discard':'old'", NEW, "", NULL},
    {"'discard':'old','max_msgs':5", NEW ",'max_msgs':5", "discard is new instead of old;",
     "'discard':'old','max_msgs':5"},
    {NEW ",'max_msgs':5", "'discard':'old','max_msgs':4,'max_bytes':9",
     "discard is old instead of new;max_msgs is 4 instead of 5;max_bytes is 9 instead of "
     "unlimited;",
     "'discard':'old'"},
    {"", NEW ",'discard_new_per_subject':true,'max_msgs_per_subject':1",
     "discard_new_per_subject is true instead of false;max_msgs_per_subject is 1 instead of "
     "unlimited;",
     NEW},

    /* what `setup` creates for a queue, and a queue's mirror that is one too */
    {QUEUE "," NEW ",'max_bytes':900", "'retention':'limits','discard':'old','max_bytes':9", "",
     NULL},
    {QUEUE, QUEUE, "", NULL},

    {"", QUEUE, "retention is workqueue instead of limits;", NULL},
    {"'storage':'file'", "'storage':'memory'", "storage is memory instead of file;", NULL},
    {"'storage':'memory'", "'storage':'file','persist_mode':'async'", "", NULL},
    {"", "'persist_mode':'async'", "persist_mode is async instead of default;", NULL},
    {"", "'deny_purge':true", "", NULL},
    {"'allow_rollup_hdrs':true", "'deny_purge':true", "deny_purge is true instead of false;", NULL},
};

static struct json_span as_config(struct strbuf *out, const char *members)
{
    strbuf_init(out, alloc_heap());
    strbuf_put_char(out, '{');
    for (const char *at = members; *at != '\0'; at++) {
        strbuf_put_char(out, *at == '\'' ? '"' : *at);
    }
    strbuf_put_char(out, '}');
    return json_span_buf(out);
}

static void check_example(const struct example *example)
{
    struct strbuf texts[3], named, room;
    struct json_span origin = as_config(&texts[0], example->origin);
    struct json_span mirror = as_config(&texts[1], example->mirror);
    (void)as_config(&texts[2], example->corrected != NULL ? example->corrected : example->mirror);
    strbuf_init(&named, alloc_heap());
    strbuf_init(&room, alloc_heap());
    const struct mirror_fault *fault = NULL;
    for (size_t at = 0; (fault = mirror_next_fault(origin, mirror, &at)) != NULL;) {
        mirror_put_fault(fault, origin, mirror, &named);
        strbuf_put_char(&named, ';');
    }
    assert_string_equal(named.text, example->faults);
    struct json_span corrected = mirror_correct(origin, mirror, &room);
    assert_string_equal(corrected.text, texts[2].text);
    for (size_t at = 0; (fault = mirror_next_fault(origin, corrected, &at)) != NULL;) {
        assert_false(fault->is_corrected);
    }
    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        strbuf_destroy(&texts[i]);
    }
    strbuf_destroy(&named);
    strbuf_destroy(&room);
}

static void each_fault_is_named_and_a_correction_only_loosens(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(examples); i++) {
        check_example(&examples[i]);
    }
}

static void an_unknown_origin_is_not_taken_for_an_unlimited_one(void **state)
{
    size_t at = 0;
    (void)state;
    assert_null(mirror_next_fault(json_span_text(NULL), json_span_text("{\"max_msgs\":5}"), &at));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_fault_is_named_and_a_correction_only_loosens),
        cmocka_unit_test(an_unknown_origin_is_not_taken_for_an_unlimited_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
