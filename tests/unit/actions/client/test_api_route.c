/*
 * test_api_route.c - farshore's own streams are asked by another region's connection when theirs is down.
 *
 * The linker gives us connections and the clock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include "actions/client/api_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"

static struct nats_conn_handler handlers[2];
static size_t opened;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
enum fs_status __wrap_nats_conn_open(struct nats_conn **out,
                                     const struct nats_conn_options *options, struct err *err);

int64_t __wrap_clock_mono_ns(void)
{
    return NS_PER_S; /* long ago: nothing is waited for */
}

enum fs_status __wrap_nats_conn_open(struct nats_conn **out,
                                     const struct nats_conn_options *options, struct err *err)
{
    (void)err;
    *out = NULL;
    handlers[opened++] = options->handler;
    return ST_OK;
}

void __wrap_nats_conn_stop(struct nats_conn *conn);

void __wrap_nats_conn_stop(struct nats_conn *conn)
{
    (void)conn;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static void becomes(size_t region, enum conn_state state)
{
    const struct nats_conn_report report = {.state = state,
                                            .reason = state == CONN_UP ? NULL : "refused"};
    handlers[region].on_state(handlers[region].context, &report);
}

static void the_region_that_is_named_is_asked_while_it_is_up(void **state)
{
    const char *url = "nats://x";
    const struct api_login logins[] = {{.region = "rg1", .urls = &url, .url_count = 1},
                                       {.region = "rg2", .urls = &url, .url_count = 1}};
    const struct api_options options = {"o", "r", logins, 2, false};
    struct api *api = NULL;
    (void)state;
    assert_int_equal(api_open(&api, &options, NULL), ST_OK);
    assert_string_equal(api_route_to(api, "rg2"),
                        "rg2"); /* nobody is there: it is that one's fault */
    becomes(0, CONN_UP);
    assert_null(api_route_to(api, "rg2"));
    becomes(1, CONN_UP);
    assert_string_equal(api_route_to(api, "rg2"), "rg2");
    becomes(1, CONN_LOST);
    assert_null(api_route_to(api, "rg2"));
    assert_null(api_route_to(api, NULL));
    assert_null(api_route_to(api, "rg3")); /* no login is for it */
    api_close(api);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_region_that_is_named_is_asked_while_it_is_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
