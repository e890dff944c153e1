/*
 * test_client.c - a lab that has no time yet is waited for: as many may wait as its socket has room for.
 *
 * The linker tells us that somebody waits (CMakeLists.txt).
 */
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "farshore/lab/lab.h"
#include "lab/control/client.h"
#include "support/cmocka_all.h"

#define WAITING_MOST 64

static sem_t turned_away;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int __wrap_nanosleep(const struct timespec *time, struct timespec *left);
int __real_nanosleep(const struct timespec *time, struct timespec *left);

int __wrap_nanosleep(const struct timespec *time, struct timespec *left)
{
    sem_post(&turned_away);
    return __real_nanosleep(time, left);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

/* Takes whoever waits, once somebody was turned away, and answers who asks something. */
static void *serve(void *context)
{
    const int *listening = context;
    char line[64];
    sem_wait(&turned_away);
    for (int i = 0; i < WAITING_MOST; i++) {
        int fd = accept(*listening, NULL, NULL);
        ssize_t count = fd >= 0 ? recv(fd, line, sizeof(line), 0) : -1;
        bool is_asked = count > 0;
        if (is_asked) {
            assert_true(send(fd, "ok done\n", 8, MSG_NOSIGNAL) == 8);
        }
        if (fd >= 0) {
            close(fd);
        }
        if (is_asked) {
            break;
        }
    }
    return NULL;
}

static void a_full_queue_is_waited_for(void **state)
{
    char dir[] = "/tmp/farshore-client-XXXXXX";
    static const char *const words[] = {"heal"};
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int waiting[WAITING_MOST];
    int count = 0;
    char reply[64];
    struct err err = {0};
    pthread_t thread;
    (void)state;
    assert_non_null(mkdtemp(dir));
    (void)snprintf(address.sun_path, sizeof(address.sun_path), "%s/control.sock", dir);
    int listening = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(listening, (const struct sockaddr *)&address, sizeof(address)), 0);
    assert_int_equal(listen(listening, 0), 0);
    enum fs_status status = ST_OK;
    while (status == ST_OK && count < WAITING_MOST) {
        status = client_connect(dir, &waiting[count], NULL);
        count += status == ST_OK ? 1 : 0;
    }
    assert_int_equal(status, ST_AGAIN);
    for (int i = 0; i < count; i++) {
        close(waiting[i]); /* they have given up, and wait there all the same */
    }
    assert_int_equal(sem_init(&turned_away, 0, 0), 0);
    assert_int_equal(pthread_create(&thread, NULL, serve, &listening), 0);
    assert_int_equal(lab_fault(dir, 1, words, reply, sizeof(reply), &err), ST_OK);
    assert_string_equal(reply, "done");
    pthread_join(thread, NULL);
    close(listening);
    unlink(address.sun_path);
    rmdir(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_full_queue_is_waited_for)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
