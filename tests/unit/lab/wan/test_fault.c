/*
 * test_fault.c - every fault's words, and a helpful sentence for every mistake.
 */
#include <stdio.h>
#include <string.h>

#include "lab/kube/clusters.h"
#include "lab/wan/fault.h"
#include "support/cmocka_all.h"

static enum fs_status parse(const char *line, struct fault *fault, struct err *err)
{
    struct lab_layout layout;
    const char *words[8];
    char copy[128];
    char *rest = copy;
    int count = 0;

    memset(&layout, 0, sizeof(layout));
    layout_build(&layout, LAB_TOPOLOGY_3_3_1);
    layout_add_dns(&layout);
    (void)snprintf(copy, sizeof(copy), "%s", line);
    for (char *word = strsep(&rest, " "); word != NULL; word = strsep(&rest, " ")) {
        words[count++] = word;
    }
    err_reset(err);
    return fault_parse(&layout, count, words, fault, err);
}

static void every_fault_is_understood(void **state)
{
    struct fault fault;
    struct err err = {.status = ST_OK};

    (void)state;
    assert_int_equal(parse("kill rg1", &fault, &err), ST_OK);
    assert_int_equal(fault.kind, FAULT_KILL);
    assert_int_equal(fault.region, 0);
    assert_int_equal(fault.node, -1);
    assert_int_equal(parse("term rg2/rg2-n3", &fault, &err), ST_OK);
    assert_int_equal(fault.node, 5);
    assert_int_equal(parse("stop rg3-n1", &fault, &err), ST_OK);
    assert_int_equal(fault.region, 2);
    assert_int_equal(parse("kill dns/ns1", &fault, &err), ST_OK);
    assert_int_equal(fault.region, 3);
    assert_int_equal(fault.node, 7);
    assert_int_equal(parse("start dns", &fault, &err), ST_OK);
    assert_int_equal(fault.node, -1);
    assert_int_equal(parse("cut dns-rg1", &fault, &err), ST_INVALID);
    assert_int_equal(parse("cut here-rg1", &fault, &err), ST_OK);
    assert_int_equal(fault.place_a, 3);
    assert_int_equal(fault.place_b, 0);
    assert_int_equal(parse("delay rg1-rg2 500", &fault, &err), ST_OK);
    assert_int_equal(fault.value, 500);
    assert_int_equal(parse("bandwidth rg1-rg2 0", &fault, &err), ST_OK);
    assert_int_equal(parse("app 503 rg2", &fault, &err), ST_OK);
    assert_int_equal(fault.mode, FAULT_MODE_503);
    assert_int_equal(parse("control up", &fault, &err), ST_OK);
    assert_int_equal(fault.mode, FAULT_MODE_OK);
    assert_int_equal(parse("disk full rg1", &fault, &err), ST_OK);
    assert_int_equal(fault.mode, FAULT_MODE_FULL);
    assert_int_equal(parse("rebuild rg1", &fault, &err), ST_OK);
    assert_int_equal(fault.kind, FAULT_REBUILD);
    assert_false(fault.has_new_names);
    assert_int_equal(parse("replace rg1", &fault, &err), ST_OK);
    assert_true(fault.has_new_names);
    assert_int_equal(parse("slow rg1/rg1-n2 400", &fault, &err), ST_OK);
    assert_int_equal(fault.node, 1);
    assert_int_equal(fault.value, 400);
    assert_int_equal(parse("lose nats rg2", &fault, &err), ST_OK);
    assert_int_equal(fault.mode, FAULT_MODE_503);
    assert_int_equal(fault.region, 1);
    assert_int_equal(parse("rate 400", &fault, &err), ST_OK);
    assert_int_equal(fault.kind, FAULT_RATE);
    assert_int_equal(fault.value, 400);
}

static void mistakes_name_the_nearest_name(void **state)
{
    static const char *const cases[][2] = {
        {"kil rg1", "did you mean \"kill\"?"},
        {"kill rg1/rg1-n4", "did you mean \"rg1-n"},
        {"kill rg1/rg2-n1", "unknown node"},
        {"cut rg1-hree", "did you mean \"here\"?"},
        {"cut rg1", "joined by"},
        {"cut rg1-rg1", "different"},
        {"app 404 rg1", "unknown state"},
        {"app ok rg3", "unknown region"},
        {"delay rg1-rg2 1.5", "whole number"},
        {"delay rg1-rg2 60001", "whole number"},
        {"crash rg3", "unknown region"},
        {"bandwidth rg1-rg2 -1", "whole number"},
        {"rate 0", "messages per second from 1 to"},
        {"rate rg1 5", "usage: fault rate N"},
        {"rebuild dns", "only a region or a NATS server"},
        {"rebuild dns/ns1", "only a region or a NATS server"},
        {"slow rg1 400", "only one NATS server"},
        {"lose quorum rg3", "unknown region"},
        {"heal", "usage: fault heal A-B"},
        {"disk full", "usage: fault disk"},
        {"explode rg1", "expected kill, crash, term"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct fault fault;
        struct err err = {.status = ST_OK};
        assert_int_equal(parse(cases[i][0], &fault, &err), ST_INVALID);
        if (strstr(err.text, cases[i][1]) == NULL) {
            fail_msg("%s: %s", cases[i][0], err.text);
        }
    }
}

static void the_verbs_for_completion_are_all_parsed(void **state)
{
    struct fault fault;
    struct err err = {.status = ST_OK};
    int count = 0;

    (void)state;
    for (const char *const *verb = fault_verbs(); *verb != NULL; verb++) {
        assert_int_equal(parse(*verb, &fault, &err), ST_INVALID);
        assert_non_null(strstr(err.text, "usage: fault"));
        count++;
    }
    assert_int_equal(count, 19);
}

static void kubernetes_processes_are_targets_in_their_own_region(void **state)
{
    struct lab_layout layout = {.has_kubernetes = true, .has_addon = {true, true, true}};
    struct fault fault;
    struct err err = {.status = ST_OK};

    (void)state;
    assert_int_equal(parse("kill rg2-etcd", &fault, &err), ST_INVALID);
    layout_build(&layout, LAB_TOPOLOGY_3_3_1);
    layout_add_dns(&layout);
    lab_kube_add_processes(&layout);
    assert_true(layout.kube_count >= 10);
    for (int i = layout.server_count; i < layout_process_count(&layout); i++) {
        const char *const words[] = {"kill", layout.nodes[i].name};
        assert_int_equal(fault_parse(&layout, 2, words, &fault, &err), ST_OK);
        assert_int_equal(fault.node, i); /* no two have the same name */
        assert_int_equal(fault.region, words[1][2] - '1');
        assert_string_equal(lab_kube_process_of(&layout, i)->name, words[1] + 4); /* none is cut */
    }
    assert_null(lab_kube_process_of(&layout, layout.server_count - 1));
    const char *const elsewhere[] = {"kill", "rg1/rg2-etcd"};
    err_reset(&err);
    assert_int_equal(fault_parse(&layout, 2, elsewhere, &fault, &err), ST_INVALID);
    assert_non_null(strstr(err.text, "did you mean \"rg1-etcd\""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_fault_is_understood),
        cmocka_unit_test(mistakes_name_the_nearest_name),
        cmocka_unit_test(kubernetes_processes_are_targets_in_their_own_region),
        cmocka_unit_test(the_verbs_for_completion_are_all_parsed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
