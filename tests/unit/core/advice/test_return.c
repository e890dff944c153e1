/*
 * test_return.c - what a region whose streams moved needs before its servers start, and what they show.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "farshore/core/advice/return_text.h"
#include "farshore/core/views/view_return.h"
#include "support/core/moved_world.h"

static int setup(void **state)
{
    uint64_t seq = 0;
    (void)state;
    begin(&seq);
    list_all(OWN, OWN, OWN);
    put_config("AGENTESE_MIRROR", 3, "AGENTESE", NULL);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static struct return_view view(void)
{
    struct return_view out;
    view_return(world.model, 0, &out);
    return out;
}

static struct return_server_view server(unsigned number)
{
    struct return_server_view out = {0};
    size_t at = 0;
    for (unsigned i = 0; i <= number; i++) {
        assert_true(view_return_server(world.model, 0, &at, &out));
    }
    return out;
}

/* Does the text say it? */
static void says(void (*print)(const struct model *model, size_t region, struct strbuf *out),
                 const char *part)
{
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    print(world.model, 0, &out);
    if (strstr(out.text, part) == NULL) {
        fail_msg("\"%s\" is not in: %s", part, out.text);
    }
    strbuf_destroy(&out);
}

static void commands_say(enum return_host host, const char *part)
{
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    return_commands(world.model, 0, host, &out);
    if (strstr(out.text, part) == NULL) {
        fail_msg("\"%s\" is not in: %s", part, out.text);
    }
    strbuf_destroy(&out);
}

/* One server of the region starts, the others stay away. */
static void start_one(unsigned number)
{
    world.is_alive[number] = true;
    world.run[number]++;
    world_seconds(&world, 2);
}

static void a_region_whose_streams_are_there_starts_as_always(void **state)
{
    (void)state;
    lose_rg1();
    assert_int_equal(view().moment, RETURN_AS_ALWAYS);
    says(return_advice, "as usual");
}

static void without_any_region_a_failover_cannot_be_ruled_out(void **)
{
    for (unsigned i = 0; i < 7; i++) {
        world.is_alive[i] = false;
    }
    world_seconds(&world, 30);
    assert_int_equal(view().moment, RETURN_UNKNOWN);
    says(return_advice, "no region responds");
}

static void a_silent_one_is_told_how_to_start(void **state)
{
    (void)state;
    lose_rg1();
    promote();
    assert_int_equal(view().moment, RETURN_READY);
    assert_int_equal(view().servers, 3);
    assert_string_equal(view().successor_region, "rg2");
    says(return_advice, "each server once alone");
    says(return_text, "AGENTESE");
    commands_say(RETURN_SYSTEMD, "servers=\"rg1-n1 rg1-n2 rg1-n3\"\n");
    commands_say(RETURN_SYSTEMD, "-ge 1; }");
    commands_say(RETURN_SYSTEMD, "/healthz?js-meta-only=true");
    commands_say(RETURN_KUBERNETES, "sts=nats pods=\"0 1 2\"\n");
    commands_say(RETURN_KUBERNETES, "serverNamePrefix");
    commands_say(RETURN_KUBERNETES,
                 "$(kubectl config current-context), which must be that of\" rg1\n");
}

/* Who starts right behind a failover does not know yet which mirror it was. */
static void a_stream_whose_subjects_another_one_has_is_gone(void **state)
{
    (void)state;
    struct event origin = world_stream("APP", "EVENTS", 0, 7);
    struct event heir = world_stream("APP", "EVENTS_DR", 3, 7);
    world_post(&world, &origin);
    put_config("EVENTS", 0, NULL, "events.>");
    world_post(&world, &heir);
    put_config("EVENTS_DR", 3, NULL, "events.>");
    assert_int_equal(view().moment, RETURN_AS_ALWAYS); /* it lives: two domains may have the same */
    lose_rg1();
    assert_int_equal(view().moment, RETURN_READY);
    assert_int_equal(view().streams, 1);
    assert_string_equal(view().successor_region, "rg2");
    says(return_text, "1 stream of this region is now in rg2: EVENTS\n");
}

static void old_servers_are_asked_otherwise(void **state)
{
    (void)state;
    world.version = "2.9.10";
    world_seconds(&world, 2);
    lose_rg1();
    promote();
    commands_say(RETURN_SYSTEMD, "/healthz?js-server-only=true");
}

static void one_alone_is_waited_for_and_then_stopped(void **state)
{
    (void)state;
    lose_rg1();
    promote();
    start_one(1);
    assert_int_equal(view().moment, RETURN_UNDER_WAY);
    assert_false(server(1).is_reported);
    says(return_advice, "wait");
    list(1, PARKED);
    world_tick(&world);
    assert_int_equal(server(1).fenced, 1);
    assert_int_equal(server(1).is_current, TRI_YES);
    assert_int_equal(server(1).has_gateway, TRI_YES);
    assert_int_equal(server(0).is_current, TRI_UNKNOWN);
    says(return_advice, "stop rg1-n2");
}

static void one_that_stays_unfenced_is_to_be_restarted(void **state)
{
    (void)state;
    lose_rg1();
    promote();
    start_one(0);
    list(0, OWN);
    assert_false(server(0).is_stuck);
    world_seconds(&world, 25);
    list(0, OWN);
    assert_true(server(0).is_stuck);
    says(return_advice, "restart rg1-n1");
}

static void servers_that_answer_together_are_too_late(void **state)
{
    (void)state;
    lose_rg1();
    promote();
    return_rg1();
    world_second(&world);
    list_all(PARKED, OWN, PARKED);
    assert_int_equal(view().moment, RETURN_LATE);
    assert_int_equal(view().shown, 2);
    says(return_advice, "too late");
    list_all(PARKED, PARKED, PARKED);
    assert_int_equal(view().moment, RETURN_SHOWN);
    says(return_advice, "clients may return");
}

static void one_replica_needs_another_way(void **state)
{
    (void)state;
    put_single("AGENTESE", 0, OWN);
    lose_rg1();
    promote();
    assert_int_equal(view().singles, 1);
    assert_string_equal(view().single, "AGENTESE");
    says(return_advice, "install a gate on each server before it starts");
    says(return_advice, "move each server's meta group log aside");
    says(return_text, "a meta quorum without rg1: present");
    commands_say(RETURN_PROCESSES, "_meta_");
    commands_say(RETURN_KUBERNETES, "_meta_");
    start_one(0);
    assert_int_equal(view().moment, RETURN_LATE); /* it leads at once */
    start_one(1);
    start_one(2);
    put_single("AGENTESE", 0, PARKED);
    list(0, NULL);
    list(1, NULL); /* they hold none of it */
    list(2, NULL);
    world_tick(&world);
    assert_int_equal(view().moment, RETURN_SHOWN);
}

/* ---- pasted ---- */

static void put_tool(const char *folder, const char *name, const char *script)
{
    char path[256];
    snprintf(path, sizeof(path), "%s/%s", folder, name);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fprintf(file, "#!/bin/sh\n%s\n", script);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(chmod(path, 0700), 0);
}

/* What a shell prints that gets the commands of systemd, with that store on each of its machines. */
static const char *paste(const char *folder, const char *store)
{
    static char printed[4096];
    char command[512];
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    return_commands(world.model, 0, RETURN_SYSTEMD, &out);
    const char *own = store != NULL ? "store=/var/lib/nats " : "";
    assert_int_equal(strncmp(out.text, own, strlen(own)), 0);
    snprintf(command, sizeof(command), "PATH=%s:$PATH bash >%s/printed 2>&1", folder, folder);
    FILE *shell = popen(command, "w"); /* NOLINT(cert-env33-c): a person's shell is what is tried */
    assert_non_null(shell);
    fprintf(shell, "store=%s %s", store != NULL ? store : "", out.text + strlen(own));
    assert_int_equal(pclose(shell), 0);
    strbuf_destroy(&out);
    snprintf(command, sizeof(command), "%s/printed", folder);
    FILE *file = fopen(command, "r");
    assert_non_null(file);
    printed[fread(printed, 1, sizeof(printed) - 1, file)] = '\0';
    assert_int_equal(fclose(file), 0);
    return printed;
}

/* One that remembers leads its stream at once: then none is to start. */
static void nothing_starts_where_one_has_not_forgotten(void **state)
{
    char folder[] = "/tmp/farshore-return-XXXXXX";
    char store[64];
    char command[256];
    (void)state;
    put_single("AGENTESE", 0, OWN);
    lose_rg1();
    promote();
    assert_non_null(mkdtemp(folder));
    put_tool(folder, "ssh", "shift; exec sh -c \"$*\"");
    put_tool(folder, "sudo", "exec \"$@\"");
    put_tool(folder, "systemctl", "echo $1");
    put_tool(folder, "curl", "echo '\"_FENCED.'");
    snprintf(store, sizeof(store), "%s/store", folder);
    const char *printed = paste(folder, store);
    assert_non_null(
        strstr(printed, "NO SERVER STARTED: meta group log not moved on: rg1-n1 rg1-n2 rg1-n3"));
    assert_null(strstr(printed, "start\n"));
    snprintf(command, sizeof(command),
             "m=%s/jetstream/SYS/_js_/_meta_; mkdir -p $m/msgs && touch $m/peers.idx", store);
    assert_int_equal(system(command), 0); /* NOLINT(cert-env33-c) */
    assert_string_equal(paste(folder, store), "start\nstart\nstart\n");
    snprintf(command, sizeof(command),
             "s=%s m=jetstream/SYS/_js_/_meta_; test ! -e $s/$m/msgs && test -e $s/$m/peers.idx && "
             "test -e $s/$m/before.*/msgs && test -e $s.before.*/$m/msgs && rm -r %s",
             store, folder);
    assert_int_equal(system(command), 0); /* NOLINT(cert-env33-c) */
}

static void the_commands_say_what_they_await_and_give_up(void **state)
{
    char folder[] = "/tmp/farshore-return-XXXXXX";
    char command[64];
    (void)state;
    lose_rg1();
    promote();
    assert_non_null(mkdtemp(folder));
    put_tool(folder, "ssh", "echo $4 $1");
    put_tool(folder, "curl", "true");
    put_tool(folder, "sleep", "true");
    put_tool(folder, "date", "echo >>$0.calls; echo $(($(wc -l <$0.calls) * 60))");
    assert_string_equal(paste(folder, NULL),
                        "start rg1-n1\n"
                        "waiting for rg1-n1: it does not show the fence\n"
                        "waiting for rg1-n1: it does not show the fence\n"
                        "GAVE UP on rg1-n1 after 2 minutes: it does not show the fence\n"
                        "Run farshore plan return, and follow its advice.\n"
                        "stop rg1-n1\n");
    snprintf(command, sizeof(command), "rm -r %s", folder);
    assert_int_equal(system(command), 0); /* NOLINT(cert-env33-c) */
}

static void a_server_name_that_is_no_host_name_is_never_run(void **state)
{
    (void)state;
    static const char name[] = "n$(echo RAN)';`echo RAN`\"-4";
    struct event event = {.type = EVT_SERVER,
                          .u.server = {.server = name,
                                       .version = "2.15.2",
                                       .id = "NX",
                                       .cluster = "rg1",
                                       .has_jetstream = true}};
    world_post(&world, &event);
    lose_rg1();
    promote();
    commands_say(RETURN_SYSTEMD, "servers=\"HOST-OF-SERVER-1 rg1-n1 rg1-n2 rg1-n3\"\n");
    commands_say(RETURN_KUBERNETES, "sts=nats pods=\"0 1 2 3\"\n");

    /* The line that explains the placeholder, with printf in the place of ":". */
    struct strbuf commands, script;
    strbuf_init(&commands, alloc_heap());
    strbuf_init(&script, alloc_heap());
    return_commands(world.model, 0, RETURN_SYSTEMD, &commands);
    assert_int_equal(commands.text[0], ':');
    strbuf_put(&script, "printf '%s '");
    strbuf_put_bytes(&script, commands.text + 1, strcspn(commands.text, "\n"));
    char printed[256] = "";
    FILE *shell = popen(script.text, "r"); /* NOLINT(cert-env33-c): the shell is what is tested */
    assert_non_null(shell);
    assert_non_null(fgets(printed, sizeof(printed), shell));
    assert_int_equal(pclose(shell), 0);
    assert_non_null(strstr(printed, name));
    strbuf_destroy(&script);
    strbuf_destroy(&commands);
}

/* ---- gates ---- */

static void install_gates(unsigned count)
{
    for (unsigned i = 0; i < 3; i++) {
        world.has_gate[i] = i < count ? TRI_YES : TRI_NO;
    }
    world_seconds(&world, 2);
}

static void a_region_has_gates_only_if_every_server_has_one(void **state)
{
    (void)state;
    assert_false(view().has_gates);
    assert_int_equal(server(0).has_gate, TRI_UNKNOWN);
    install_gates(2);
    assert_false(view().has_gates);
    install_gates(3);
    lose_rg1();
    assert_true(view().has_gates);
    assert_false(view_has_gates(world.model, 1));
}

static void with_gates_the_servers_start_in_any_order(void **state)
{
    (void)state;
    install_gates(3);
    put_single("AGENTESE", 0, OWN);
    lose_rg1();
    promote();
    says(return_advice, "in any order");
    says(return_text, "frozen or cut off");
    commands_say(RETURN_SYSTEMD,
                 "$unwatched; do ssh $s sudo systemctl restart nats-server; done\n");
    commands_say(RETURN_SYSTEMD, "$servers; do ssh $s sudo systemctl start nats-server; done\n");
    commands_say(RETURN_PROCESSES, "--region rg1 &&");
    start_one(0);
    start_one(1);
    assert_int_equal(view().moment, RETURN_UNDER_WAY);
    says(return_advice, "start the other servers");
    list(1, OWN);
    world_tick(&world);
    assert_int_equal(view().moment, RETURN_LATE);
}

static void the_return_names_the_server_that_the_failover_removed(void **state)
{
    struct event record = {
        .type = EVT_STREAM_CONFIG,
        .u.stream_config = {.server = "rg2-n1",
                            .cluster = "rg2",
                            .account = "APP",
                            .stream = "FARSHORE_JOURNAL",
                            .removed = "{\"server\":\"rg1-n3\",\"region\":\"rg1\",\"members\":3}"}};
    (void)state;
    install_gates(3);
    lose_rg1();
    promote();
    world_post(&world, &record);
    world.is_removed[2] = true;
    for (unsigned i = 0; i < 3; i++) {
        start_one(i);
    }
    says(return_advice, "wait for rg1-n3, which joins the meta group by itself within 5 minutes");
}

/* The servers' names do not give the StatefulSet's, because the chart may add a prefix. */
static void with_gates_no_command_changes_a_statefulset(void **state)
{
    (void)state;
    struct strbuf out;
    install_gates(3);
    lose_rg1();
    promote();
    strbuf_init(&out, alloc_heap());
    return_commands(world.model, 0, RETURN_KUBERNETES, &out);
    assert_non_null(strstr(out.text, "start the pods as usual"));
    assert_null(strstr(out.text, "kubectl"));
    strbuf_destroy(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_commands_say_what_they_await_and_give_up, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_region_whose_streams_are_there_starts_as_always, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(without_any_region_a_failover_cannot_be_ruled_out, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_silent_one_is_told_how_to_start, setup, teardown),
        cmocka_unit_test_setup_teardown(a_stream_whose_subjects_another_one_has_is_gone, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(old_servers_are_asked_otherwise, setup, teardown),
        cmocka_unit_test_setup_teardown(one_alone_is_waited_for_and_then_stopped, setup, teardown),
        cmocka_unit_test_setup_teardown(one_that_stays_unfenced_is_to_be_restarted, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(servers_that_answer_together_are_too_late, setup, teardown),
        cmocka_unit_test_setup_teardown(one_replica_needs_another_way, setup, teardown),
        cmocka_unit_test_setup_teardown(nothing_starts_where_one_has_not_forgotten, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_server_name_that_is_no_host_name_is_never_run, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_region_has_gates_only_if_every_server_has_one, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(with_gates_the_servers_start_in_any_order, setup, teardown),
        cmocka_unit_test_setup_teardown(the_return_names_the_server_that_the_failover_removed,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(with_gates_no_command_changes_a_statefulset, setup,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
