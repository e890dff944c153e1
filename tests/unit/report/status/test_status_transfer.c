/*
 * test_status_transfer.c - the data transfer in the JSON, text and metrics of `status`.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "report/status/section.h"
#include "support/core/world.h"

static struct strbuf out;
static struct world world;

/* rg1 has sent 1 GB in an hour; rg2 has only just connected. */
static void print_all(int64_t per_gb_micros)
{
    world_begin(&world, 6);
    world_post(&world, &(struct event){.type = EVT_COST, .u.cost = {per_gb_micros, "EUR"}});
    for (unsigned server = 0; server <= 3; server += 3) {
        world_answer(&world, server, world_region_name(server));
        world_post(&world, &(struct event){.type = EVT_GATEWAY,
                                           .u.gateway = {
                                               .server = world_server_name(server),
                                               .remote = server == 0 ? "rg2" : "rg1",
                                               .direction = GATEWAY_OUTBOUND,
                                               .bytes = 1000000000,
                                               .uptime_ns = (server == 0 ? 3600 : 2) * NS_PER_S,
                                           }});
    }
    const struct status_input in = {.model = world.model};
    strbuf_init(&out, alloc_heap());
    struct json_out writer = json_out_object(&out);
    section_transfer.json(&in, &writer);
    json_close(&writer, '}');
    section_transfer.text(&in, &out);
    section_transfer.metrics(&in, &out);
}

static int end(void **state)
{
    (void)state;
    strbuf_destroy(&out);
    world_end(&world);
    return 0;
}

static void assert_has(const char *part)
{
    if (strstr(out.text, part) == NULL) {
        fail_msg("no %s in\n%s", part, out.text);
    }
}

static void a_known_direction_is_priced_and_an_unknown_one_has_no_figures(void **state)
{
    (void)state;
    print_all(12500);
    assert_has("\"per_gb\":0.012500,\"currency\":\"EUR\"");
    assert_has("\"window_ms\":3600000,\"day_bytes\":24000000000,\"month_bytes\":720000000000,"
               "\"day_cost\":0.300000,\"month_cost\":9.000000,\"lower_bound\":false");
    assert_has("\"window_ms\":2000,\"day_bytes\":null,\"month_bytes\":null,\"day_cost\":null");
    assert_has("rg1->rg2    24.0 GB     720 GB        9.00");
    assert_has("total     >=24.0 GB   >=720 GB      >=9.00");
    assert_has("too short");
    assert_has("# TYPE farshore_transfer_payload_bytes_total counter\n");
    assert_has("farshore_transfer_monthly_cost{from=\"rg1\",to=\"rg2\"} 9.000000000\n");
    assert_null(strstr(out.text, "farshore_transfer_daily_bytes{from=\"rg2\""));
}

static void without_a_price_there_are_only_bytes(void **state)
{
    (void)state;
    print_all(-1);
    assert_has("\"per_gb\":null,\"currency\":null");
    assert_has("\"month_bytes\":720000000000,\"day_cost\":null,\"month_cost\":null");
    assert_has("Set cost.per_gb");
    assert_null(strstr(out.text, "farshore_transfer_monthly_cost{"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_known_direction_is_priced_and_an_unknown_one_has_no_figures,
                                  end),
        cmocka_unit_test_teardown(without_a_price_there_are_only_bytes, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
