/*
 * test_kube_report.c - the Kubernetes part of a plan's text, JSON and run command.
 */
#include "support/core/kube_shop.h"

#include "farshore/report/plan_out.h"

static struct strbuf text;

static int end(void **state)
{
    strbuf_destroy(&text);
    return end_shop(state);
}

static void print(enum plan_verb verb, bool is_json)
{
    dns_facts.lock.state = LOCK_FREE;
    dns_facts.journal = (struct plan_journal){.is_writable = TRI_YES, .free_bytes = -1};
    make(verb);
    strbuf_init(&text, alloc_heap());
    if (is_json) {
        plan_json(plan, &report, &text);
    } else {
        plan_text(plan, &report, verb == VERB_FAILOVER, &text);
    }
}

static void a_failover_says_what_stays_paused(void **state)
{
    (void)state;
    kill_primary();
    APP("rg2", "shop", .is_automated = true, .self_heals = true);
    print(VERB_FAILOVER, false);
    assert_has(text.text,
               "This will    move 2 streams, 2 consumers and 2 DNS records to rg2, freeze 1 ");
    assert_has(text.text, "refresh 1 secret, scale 1 workload\n");
    assert_has(text.text, "Paused       automation in Kubernetes, until you unfreeze it\n");
    assert_has(text.text, "the automation of shop stays paused until `farshore run unfreeze "
                          "--to rg2`, because it would undo the move\n");
    assert_has(text.text, "1 -> 3 replicas\n");
    assert_has(text.text, "LEFT OUT (G39)\n");
}

static void a_restore_shows_the_age_and_pins_the_backup(void **state)
{
    (void)state;
    print(VERB_RESTORE, false);
    assert_has(text.text, "restore in rg2\n");
    assert_has(text.text, "Backup       nightly, 3h00m old;");
    assert_has(text.text, "farshore run restore --from rg1 --to rg2 --backup nightly --planned-on "
                          "NA4,NA5 --reason TEXT "
                          "--confirm 'restore rg2 1'\n");
    assert_null(strstr(text.text, "You lose"));
}

static void the_command_repeats_the_operands(void **state)
{
    (void)state;
    static const char *const names[] = {"shop/api"};
    request.streams = names;
    request.stream_count = 1;
    APP("rg2", "shop", .is_paused = true);
    print(VERB_SCALE, false);
    assert_has(text.text, "farshore run scale shop/api --from rg1 --to rg2 --planned-on NA4,NA5 "
                          "--reason TEXT --confirm "
                          "'scale rg2 1'\n");
}

static void json_lists_left_out_actions_too(void **state)
{
    (void)state;
    kill_primary();
    print(VERB_FAILOVER, true);
    assert_true(json_is_valid(json_span_buf(&text)));
    assert_has(text.text,
               "\"kubernetes\":{\"region\":\"rg2\",\"backup\":null,\"backup_age_ms\":null,");
    assert_has(text.text,
               "{\"step\":\"kube-freeze.rg1/argocd/shop\",\"action\":\"freeze\",\"region\":"
               "\"rg1\",\"object\":\"argocd/shop\",\"change\":\"automated sync off\","
               "\"left_out\":true}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_failover_says_what_stays_paused, begin_shop, end),
        cmocka_unit_test_setup_teardown(a_restore_shows_the_age_and_pins_the_backup, begin_shop,
                                        end),
        cmocka_unit_test_setup_teardown(the_command_repeats_the_operands, begin_shop, end),
        cmocka_unit_test_setup_teardown(json_lists_left_out_actions_too, begin_shop, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
