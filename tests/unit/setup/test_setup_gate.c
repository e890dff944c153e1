/*
 * test_setup_gate.c - what `setup gate` prints. tests/integration/kubernetes/admission.py renders the values.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/setup/setup_gate.h"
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

static void the_config_names_the_creds_file_of_setup_users(void **state)
{
    (void)state;
    char creds[] = "/tmp/farshore-gate-XXXXXX", text[512];
    static struct config_problems problems;
    struct config config;
    struct strbuf printed;
    const struct setup_gate gate = {.config = &config, .part = SETUP_GATE_CONFIG};
    int fd = mkstemp(creds);
    assert_int_equal(write(fd, "creds", 5), 5);
    close(fd);
    (void)snprintf(
        text, sizeof(text),
        "version: 1\nregions:\n"
        "  - {name: east, role: primary, nats: {urls: [nats://a], view: {creds_file: %s}}}\n"
        "  - {name: west, role: standby, nats: {urls: [nats://b]}}\n",
        creds);
    assert_int_equal(config_parse(text, strlen(text), &config, &problems), ST_OK);
    strbuf_init(&printed, alloc_heap());
    enum fs_status status = setup_gate_put(&gate, &printed, NULL);
    unlink(creds);
    assert_int_equal(status, ST_OK);
    assert_non_null(
        strstr(printed.text, "#   view.creds: the creds, a copy of farshore-gate.creds\n"));
    strbuf_destroy(&printed);
    config_destroy(&config);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_helm_values_match_the_golden),
        cmocka_unit_test(the_config_names_the_creds_file_of_setup_users)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
