/*
 * test_setup_gate.c - the Helm values of `setup gate`. tests/integration/kubernetes/admission.py renders them.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "setup/setup_gate.h"
#include "support/ui/golden.h"

static void the_helm_values_match_the_golden(void **state)
{
    (void)state;
    static const char text[] = "version: 1\nregions:\n"
                               "  - {name: east, role: primary, nats: {urls: [nats://a]}}\n"
                               "  - {name: west, role: standby, nats: {urls: [nats://b]}}\n";
    static struct config_problems problems;
    struct config config;
    struct strbuf values;
    const struct setup_gate gate = {.config = &config, .part = SETUP_GATE_HELM, .region = "east"};
    assert_int_equal(config_parse(text, strlen(text), &config, &problems), ST_OK);
    strbuf_init(&values, alloc_heap());
    assert_int_equal(setup_gate_put(&gate, &values, NULL), ST_OK);
    golden_compare("gate-helm", &values);
    strbuf_destroy(&values);
    config_destroy(&config);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_helm_values_match_the_golden)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
