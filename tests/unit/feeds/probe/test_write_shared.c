/*
 * test_write_shared.c - no write probe goes to a subject that leaves its account.
 *
 * With real servers it is tests/integration/keep_names/causes.py.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/core/formats/js_api.h"
#include "feeds/probe/write_impl.h"
#include "support/net/fake_conn.h"

#define PROBED "orders.farshore-probe"
#define DETAIL(members) "{\"data\":{\"account_detail\":{\"account_name\":\"A\"" members "}}}"
#define EXPORT(type, subject) ",\"exports\":[{\"subject\":\"" subject "\",\"type\":\"" type "\"}]"
#define IMPORT(type) ",\"imports\":[{\"subject\":\"x\",\"to\":\"orders.*\",\"type\":\"" type "\"}]"

static void ignore(void *context, const struct event *event)
{
    (void)context;
    (void)event;
}

static size_t find_sent(const char *subject)
{
    for (size_t i = 0; i < fake_nats.message_count; i++) {
        if (strcmp(fake_nats.messages[i].subject, subject) == 0) {
            return i;
        }
    }
    return SIZE_MAX;
}

static void deliver(struct write_probe *probe)
{
    ev_timer_stop(probe->loop, &probe->ticker);
    ev_timer_stop(probe->loop, &probe->account_timer);
    ev_run(probe->loop, EVRUN_NOWAIT);
}

/* Is a subject without subscribers probed after this reply to ACCOUNTZ? Otherwise its stream is queried. */
static bool is_probed_after(const char *reply)
{
    struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
    const struct nats_endpoint region = {.name = "rg2"};
    const struct write_probe_options options = {
        .loop = loop, .sink = {.put = ignore}, .connections = 2};
    struct write_probe *probe = NULL;
    fake_nats_reset();
    assert_int_equal(write_probe_open(&probe, &options, NULL), ST_OK);
    write_probe_set(probe, &(struct write_probe_subject){"A", "ORDERS", PROBED, "A", false}, 1);
    assert_int_equal(write_probe_connect(probe, &region, 0, 1, NULL), ST_OK);
    assert_int_equal(write_probe_connect_view(probe, &region, NULL), ST_OK);
    fake_set_state(0, CONN_UP);
    fake_set_state(1, CONN_UP);
    deliver(probe);
    fake_reply(find_sent(SYS_USER_INFO), "{\"data\":{\"account\":\"A\"}}");
    fake_reply(find_sent(SYS_PING_ACCOUNTZ), reply);
    deliver(probe);
    probe->slots[0].subscribers = WRITE_SUBSCRIBERS_NONE;
    write_send_due(probe);
    bool is_probed = find_sent(PROBED) != SIZE_MAX;
    assert_true(is_probed != (find_sent("$JS.API.STREAM.INFO.ORDERS") != SIZE_MAX));
    assert_int_equal(write_probe_close(probe, 0), ST_OK);
    ev_loop_destroy(loop);
    return is_probed;
}

static void a_subject_that_stays_in_its_account_is_probed(void **state)
{
    (void)state;
    assert_true(is_probed_after(DETAIL("")));
    assert_true(is_probed_after(DETAIL(EXPORT("stream", "orders.new"))));
    assert_true(is_probed_after(DETAIL(EXPORT("service", "orders.>") IMPORT("stream"))));
    assert_true(is_probed_after(DETAIL(",\"mappings\":{\"in.*\":[{\"subject\":\"orders.$1\"}]}")));
}

static void one_that_is_exported_imported_or_mapped_is_not(void **state)
{
    (void)state;
    assert_false(is_probed_after(DETAIL(EXPORT("stream", "orders.\\u003e"))));
    assert_false(is_probed_after(DETAIL(IMPORT("service"))));
    assert_false(is_probed_after(DETAIL(",\"mappings\":{\"a\":[],\"orders.\\u003e\":[]}")));
}

static void nor_is_one_whose_routes_are_unknown(void **state)
{
    (void)state;
    struct strbuf reply;
    assert_false(is_probed_after("{\"error\":{\"description\":\"Account A does not exist\"}}"));
    strbuf_init(&reply, alloc_heap());
    strbuf_put(&reply, "{\"data\":{\"account_detail\":{\"account_name\":\"A\",\"mappings\":{");
    for (int i = 0; i < ACCOUNT_ROUTES_BYTES; i++) {
        strbuf_printf(&reply, "\"other.%d\":[],", i);
    }
    strbuf_put(&reply, "\"last\":[]}}}}");
    assert_false(is_probed_after(reply.text));
    strbuf_destroy(&reply);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_subject_that_stays_in_its_account_is_probed),
        cmocka_unit_test(one_that_is_exported_imported_or_mapped_is_not),
        cmocka_unit_test(nor_is_one_whose_routes_are_unknown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
