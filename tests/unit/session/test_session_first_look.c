/*
 * test_session_first_look.c - when a run may begin. The linker slows down outfile_open().
 */
#include "farshore/session/session_first_look.h"

#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "farshore/config/config.h"
#include "record/write/outfile.h"

#include "support/cmocka_all.h"

static sem_t may_create;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming) */
typeof(outfile_open) __real_outfile_open, __wrap_outfile_open;
enum fs_status __wrap_outfile_open(struct outfile *file, const char *folder, const char *path,
                                   const char *mode, int64_t at_ns, struct err *err)
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming) */
{
    (void)sem_wait(&may_create);
    return __real_outfile_open(file, folder, path, mode, at_ns, err);
}

struct outcome {
    struct session *session;
    bool is_done;
    char why_unrecorded[256];
};

static void on_done(void *context)
{
    struct outcome *outcome = context;
    outcome->is_done = true;
    (void)session_keeps_record(outcome->session, outcome->why_unrecorded,
                               sizeof(outcome->why_unrecorded));
}

static void load(struct config *config, const char *folder)
{
    static struct config_problems problems;
    char path[128];
    (void)snprintf(path, sizeof(path), "%s/farshore.yaml", folder);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    (void)fputs("version: 1\nregions:\n"
                "  - {name: rg1, role: primary, nats: {urls: [\"nats://127.0.0.1:1\"]}}\n"
                "  - {name: rg2, role: standby, nats: {urls: [\"nats://127.0.0.1:1\"]}}\n",
                file);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(config_load(path, config, &problems), ST_OK);
    assert_int_equal(unlink(path), 0);
}

/* The session is never started, so it connects to nothing. */
static void a_run_begins_only_once_its_recording_exists(void **state)
{
    (void)state;
    char folder[] = "/tmp/farshore-first-look-XXXXXX";
    char recording[128];
    struct config config;
    struct first_look look;
    struct outcome outcome = {0};
    struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
    assert_int_equal(sem_init(&may_create, 0, 0), 0);
    assert_non_null(mkdtemp(folder));
    (void)snprintf(recording, sizeof(recording), "%s/recording", folder);
    load(&config, folder);
    const struct session_options session = {.loop = loop,
                                            .config = &config,
                                            .mode = "run",
                                            .is_recorded = true,
                                            .record_file = recording};
    assert_int_equal(session_open(&session, &outcome.session, NULL), ST_OK);
    const struct first_look_options options = {.loop = loop,
                                               .session = outcome.session,
                                               .most_ns = NS_PER_MS,
                                               .is_fixed = true,
                                               .use = AGREE_FOR_PLAN,
                                               .done = on_done,
                                               .context = &outcome};
    assert_int_equal(first_look_start(&look, &options, NULL), ST_OK);

    ev_run(loop, EVRUN_ONCE); /* the time to observe is over */
    assert_int_equal(sem_post(&may_create), 0);
    ev_run(loop, 0);
    assert_true(outcome.is_done);
    assert_string_equal(outcome.why_unrecorded, "");

    session_close(outcome.session);
    config_destroy(&config);
    ev_loop_destroy(loop);
    assert_int_equal(unlink(recording), 0);
    assert_int_equal(rmdir(folder), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_run_begins_only_once_its_recording_exists),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
