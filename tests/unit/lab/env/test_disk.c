/*
 * test_disk.c - a disk that gets full does not hold the lab's loop, and says how it ended.
 */
#include "lab/env/disk.h"

#include <string.h>
#include <unistd.h>

#include "support/cmocka_all.h"

/* The test is the holder: what it is asked comes out of asked, what it answers goes into answer. */
struct fixture {
    struct ev_loop *loop;
    struct disk disk;
    int asked, answer;
    int turns, calls;
    enum fs_status status;
    char text[256];
    ev_timer later;
};

static void on_done(void *context, struct disk *disk, enum fs_status status, const char *text)
{
    struct fixture *fixture = context;
    assert_ptr_equal(disk, &fixture->disk);
    fixture->calls++;
    fixture->status = status;
    strncpy(fixture->text, text, sizeof(fixture->text) - 1);
    ev_break(fixture->loop, EVBREAK_ALL);
}

static void begin(struct fixture *fixture)
{
    int in[2];
    int out[2];
    memset(fixture, 0, sizeof(*fixture));
    assert_int_equal(pipe(in), 0);
    assert_int_equal(pipe(out), 0);
    fixture->loop = ev_loop_new(EVFLAG_AUTO);
    fixture->disk.holder.pid = getpid();
    fixture->disk.stdin_fd = in[1];
    fixture->disk.stdout_fd = out[0];
    fixture->asked = in[0];
    fixture->answer = out[1];
}

static void end(struct fixture *fixture)
{
    ev_loop_destroy(fixture->loop);
    close(fixture->disk.stdin_fd);
    close(fixture->disk.stdout_fd);
    close(fixture->asked);
    close(fixture->answer);
}

static enum fs_status fill(struct fixture *fixture, bool is_full)
{
    const struct disk_waiter waiter = {.loop = fixture->loop, .done = on_done, .context = fixture};
    return disk_set_full(&fixture->disk, is_full, &waiter, NULL);
}

static char asked_for(const struct fixture *fixture)
{
    char word = '\0';
    assert_int_equal(read(fixture->asked, &word, 1), 1);
    return word;
}

static void answer_at_third_turn(struct ev_loop *loop, ev_timer *timer, int events)
{
    struct fixture *fixture = timer->data;
    (void)events;
    if (++fixture->turns == 3) {
        ev_timer_stop(loop, timer);
        assert_int_equal(write(fixture->answer, "ok\n", 3), 3);
    }
}

static void the_loop_goes_on_while_the_holder_works(void **state)
{
    struct fixture fixture;
    (void)state;
    begin(&fixture);
    assert_int_equal(fill(&fixture, true), ST_AGAIN);
    assert_int_equal(asked_for(&fixture), 'f');
    assert_int_equal(fill(&fixture, false), ST_REFUSED); /* one change at a time */
    ev_timer_init(&fixture.later, answer_at_third_turn, 0.001, 0.001);
    fixture.later.data = &fixture;
    ev_timer_start(fixture.loop, &fixture.later);
    assert_false(fixture.disk.is_full);
    ev_run(fixture.loop, 0);
    assert_int_equal(fixture.calls, 1);
    assert_int_equal(fixture.status, ST_OK);
    assert_int_equal(fixture.turns, 3);
    assert_true(fixture.disk.is_full);
    end(&fixture);
}

static void what_the_holder_cannot_do_is_said(void **state)
{
    struct fixture fixture;
    (void)state;
    begin(&fixture);
    assert_int_equal(fill(&fixture, true), ST_AGAIN);
    assert_int_equal(write(fixture.answer, "no resize: busy\n", 16), 16);
    ev_run(fixture.loop, 0);
    assert_int_equal(fixture.status, ST_IO);
    assert_non_null(strstr(fixture.text, "no resize: busy"));
    assert_false(fixture.disk.is_full);
    end(&fixture);
}

static void an_answer_that_is_late_is_not_taken_for_the_next_one(void **state)
{
    struct fixture fixture;
    (void)state;
    begin(&fixture);
    assert_int_equal(fill(&fixture, true), ST_AGAIN);
    ev_run(fixture.loop, 0); /* until its patience ends */
    assert_int_equal(fixture.status, ST_TIMEOUT);
    assert_int_equal(fill(&fixture, false), ST_REFUSED);
    assert_int_equal(write(fixture.answer, "ok\n", 3), 3);
    ev_run(fixture.loop, EVRUN_ONCE);
    assert_int_equal(fixture.calls, 1);
    assert_true(fixture.disk.is_full);
    assert_int_equal(fill(&fixture, false), ST_AGAIN);
    assert_int_equal(write(fixture.answer, "ok\n", 3), 3);
    ev_run(fixture.loop, 0);
    assert_int_equal(fixture.calls, 2);
    assert_false(fixture.disk.is_full);
    end(&fixture);
}

static void a_plain_directory_cannot_get_full(void **state)
{
    struct fixture fixture;
    (void)state;
    begin(&fixture);
    fixture.disk.holder.pid = 0;
    assert_int_equal(fill(&fixture, true), ST_UNSUPPORTED);
    end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_loop_goes_on_while_the_holder_works),
        cmocka_unit_test(what_the_holder_cannot_do_is_said),
        cmocka_unit_test(an_answer_that_is_late_is_not_taken_for_the_next_one),
        cmocka_unit_test(a_plain_directory_cannot_get_full),
    };
    return cmocka_run_group_tests_name("disk", tests, NULL, NULL);
}
