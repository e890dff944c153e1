/*
 * test_state_value.c - values of the state bucket: written, split, read again; and real ones.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "feeds/kv/state_value.h"

/* What came out, in order. */
struct taken {
    size_t count;
    struct event events[64];
    char names[64][64];
    char raw[4096];
};

static void take(void *context, const struct event *event)
{
    struct taken *taken = context;
    const char *name = event->type == EVT_CONSUMER      ? event->u.consumer.consumer
                       : event->type == EVT_PAST_STREAM ? event->u.past_stream.stream
                       : event->type == EVT_PAST_SERVER ? event->u.past_server.server
                                                        : "";
    if (taken->count < 64) {
        taken->events[taken->count] = *event;
        snprintf(taken->names[taken->count++], 64, "%s", name != NULL ? name : "");
    }
    if (event->type == EVT_PAST_STREAM && event->u.past_stream.raw != NULL) {
        snprintf(taken->raw, sizeof(taken->raw), "%s", event->u.past_stream.raw);
    }
}

static struct event consumer(const char *name)
{
    return (struct event){.type = EVT_CONSUMER,
                          .u.consumer = {.account = "APP",
                                         .stream = "AGENTESE",
                                         .consumer = name,
                                         .age_ns = 5 * NS_PER_S,
                                         .ack_seq = UINT64_MAX,
                                         .raw = "{\"durable_name\":\"a\",\"x\":1.50}"}};
}

static void lines_that_do_not_fit_go_on_in_further_values(void **state)
{
    (void)state;
    static struct state_parts parts;
    static struct taken taken;
    struct state_head head = {.at_ns = 77, .started_ns = 5, .writer = "watch \"1\""};
    state_parts_begin(&parts, 2048);
    struct event_sink in = state_parts_sink(&parts);
    struct event_sink out = {&taken, take};
    char name[16];
    for (int i = 0; i < 20; i++) {
        snprintf(name, sizeof(name), "c%d", i);
        struct event event = consumer(name);
        in.put(in.context, &event);
    }
    assert_true(parts.count > 2 && parts.lost == 0);
    for (size_t part = 0; part < parts.count; part++) {
        struct strbuf text;
        struct state_head read;
        const char *body = NULL;
        strbuf_init(&text, alloc_heap());
        state_parts_print(&parts, part, &head, &text);
        assert_true(text.length <= 2048);
        assert_int_equal(state_read_head(text.text, text.length, &read, &body, NULL), ST_OK);
        assert_int_equal(read.part, part + 1);
        assert_int_equal(read.parts, parts.count);
        assert_int_equal(read.at_ns, 77);
        assert_int_equal(read.started_ns, 5);
        assert_string_equal(read.writer, "watch \"1\"");
        size_t length = text.length - (size_t)(body - text.text);
        int64_t unread = -1;
        assert_int_equal(state_read_body(body, length, 2 * NS_PER_S, &out, &unread), ST_OK);
        assert_int_equal(unread, 0);
        strbuf_destroy(&text);
    }
    assert_int_equal(taken.count, 20);
    assert_string_equal(taken.names[19], "c19");
    assert_true(taken.events[7].u.consumer.age_ns == 7 * NS_PER_S);
    assert_true(taken.events[7].u.consumer.ack_seq == UINT64_MAX);
    state_parts_end(&parts);
}

static void what_fits_no_value_is_counted_and_an_empty_one_is_one(void **state)
{
    (void)state;
    static struct state_parts parts;
    static char raw[8192];
    struct state_head head = {0};
    struct strbuf text;
    memset(raw, 'x', sizeof(raw) - 1);
    state_parts_begin(&parts, 4096);
    struct event_sink in = state_parts_sink(&parts);
    struct event event = consumer("large");
    event.u.consumer.raw = raw;
    in.put(in.context, &event);
    assert_true(parts.count == 0 && parts.lost == 1);
    strbuf_init(&text, alloc_heap());
    state_parts_print(&parts, 0, &head, &text);
    assert_non_null(strstr(text.text, "\"part\":1,\"parts\":1,"));
    strbuf_destroy(&text);
    state_parts_end(&parts);
}

static void what_is_no_value_is_refused_and_only_what_is_handed_on_passes(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        enum fs_status status;
    } heads[] = {
        {"", ST_INVALID},
        {"hello\n", ST_INVALID},
        {"{\"type\":\"state_part\",\"format\":1,\"part\":1,\"parts\":1}", ST_INVALID},
        {"{\"type\":\"state_part\",\"format\":1,\"part\":1,\"parts\":1}\n", ST_OK},
        {"{\"type\":\"state_part\",\"format\":1,\"part\":2,\"parts\":1}\n", ST_INVALID},
        {"{\"type\":\"state_part\",\"format\":1,\"part\":1,\"parts\":9999}\n", ST_INVALID},
        {"{\"type\":\"state_part\",\"format\":2,\"part\":1,\"parts\":1}\n", ST_UNSUPPORTED},
        {"{\"type\":\"start\",\"format\":1,\"part\":1,\"parts\":1}\n", ST_INVALID},
    };
    static const char body[] = "{\"type\":\"start\",\"mode\":\"live\"}\n"
                               "{\"type\":\"key\",\"key\":\"F\",\"action\":\"fence\"}\n"
                               "no JSON\n\n\n\n\n"
                               "{\"type\":\"past_server\",\"server\":\"rg1-n1\",\"age_ns\":-1}";
    static struct taken taken;
    struct event_sink out = {&taken, take};
    for (size_t i = 0; i < sizeof(heads) / sizeof(heads[0]); i++) {
        struct state_head head;
        const char *rest = NULL;
        assert_int_equal(state_read_head(heads[i].text, strlen(heads[i].text), &head, &rest, NULL),
                         heads[i].status);
    }
    int64_t unread = -1;
    assert_int_equal(state_read_body(body, sizeof(body) - 1, -5, &out, &unread), ST_OK);
    assert_int_equal(unread, ST_NO_MEMORY); /* as many as that status has for its number */
    assert_int_equal(taken.count, 1);
    assert_string_equal(taken.names[0], "rg1-n1");
    assert_true(taken.events[0].u.past_server.age_ns == -1);
}

static size_t read_real(const char *name, struct taken *taken)
{
    char path[1024];
    static char text[65536];
    struct state_head head;
    const char *body = NULL;
    struct event_sink out = {taken, take};
    memset(taken, 0, sizeof(*taken));
    snprintf(path, sizeof(path), "%s/%s", FS_CORPUS, name);
    FILE *file = fopen(path, "re");
    assert_non_null(file);
    size_t length = fread(text, 1, sizeof(text), file);
    fclose(file);
    assert_int_equal(state_read_head(text, length, &head, &body, NULL), ST_OK);
    int64_t unread = -1;
    assert_int_equal(state_read_body(body, length - (size_t)(body - text), 0, &out, &unread),
                     ST_OK);
    assert_int_equal(unread, 0);
    return taken->count;
}

static void values_of_real_regions_read_as_they_were_written(void **state)
{
    (void)state;
    static const char *const versions[] = {"2.9.10", "2.15.3"};
    static struct taken taken;
    for (size_t i = 0; i < 2; i++) {
        char name[64];
        snprintf(name, sizeof(name), "%s-streams", versions[i]);
        assert_int_equal(read_real(name, &taken), 2);
        assert_string_equal(taken.names[0], "AGENTESE");
        assert_true(taken.events[0].u.past_stream.last_seq > 0);
        assert_memory_equal(taken.raw, "{\"name\":\"EVENTS\",\"subjects\":[\"events.\\u003e\"]",
                            42);
        snprintf(name, sizeof(name), "%s-consumers", versions[i]);
        assert_int_equal(read_real(name, &taken), 3);
        snprintf(name, sizeof(name), "%s-servers", versions[i]);
        assert_int_equal(read_real(name, &taken), 3);
        snprintf(name, sizeof(name), "%s-observer", versions[i]);
        assert_true(read_real(name, &taken) >= 3);
        assert_int_equal(taken.events[0].type, EVT_OBSERVER);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lines_that_do_not_fit_go_on_in_further_values),
        cmocka_unit_test(what_fits_no_value_is_counted_and_an_empty_one_is_one),
        cmocka_unit_test(what_is_no_value_is_refused_and_only_what_is_handed_on_passes),
        cmocka_unit_test(values_of_real_regions_read_as_they_were_written),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
