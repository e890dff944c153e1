/*
 * test_http_tls.c - certificates are verified, and what is wrong with one is said in its words.
 *
 * usage: test_http_tls tls_peers.py
 */
#include "farshore/net/http.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <ev.h>

#include "farshore/base/ca_bundle.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "support/cmocka_all.h"

enum port {
    GOOD,
    OLD,
    SELF,
    OTHER,
    BROKEN,
    PLAIN,
    PORTS
};

static char ca_file[512];
static int ports[PORTS];

struct ended {
    struct ev_loop *loop;
    enum http_outcome outcome;
    int status;
    char reason[HTTP_REASON_BYTES];
};

static void done(void *context, const struct http_answer *answer)
{
    struct ended *ended = context;
    ended->outcome = answer->outcome;
    ended->status = answer->status;
    text_copy(ended->reason, sizeof(ended->reason), answer->reason);
    ev_break(ended->loop, EVBREAK_ONE);
}

static struct ended ask(enum port port, const char *ca, const char *host, const char *pin)
{
    struct ended ended = {.loop = ev_loop_new(EVFLAG_AUTO)};
    struct http_client *client = NULL;
    char url[64];
    snprintf(url, sizeof(url), "https://%s:%d/", host, ports[port]);
    struct http_request request = {.url = url,
                                   .pin = pin,
                                   .ca_file = ca,
                                   .timeout_ns = 10 * NS_PER_S,
                                   .done = done,
                                   .context = &ended};
    assert_int_equal(http_open(&client, ended.loop, NULL), ST_OK);
    assert_int_equal(http_start(client, &request, NULL, NULL), ST_OK);
    ev_run(ended.loop, 0);
    http_close(client);
    ev_loop_destroy(ended.loop);
    return ended;
}

static void a_good_certificate_is_answered(void **state)
{
    (void)state;
    struct ended ended = ask(GOOD, ca_file, "127.0.0.1", NULL);
    assert_string_equal(ended.reason, "");
    assert_int_equal(ended.outcome, HTTP_ANSWERED);
    assert_int_equal(ended.status, 200);
}

static void assert_tls(struct ended ended, const char *words)
{
    assert_string_equal(ended.reason, words);
    assert_int_equal(ended.outcome, HTTP_TLS);
    assert_int_equal(ended.status, 0);
}

static void what_is_wrong_with_a_certificate_is_said(void **state)
{
    (void)state;
    assert_tls(ask(OLD, ca_file, "127.0.0.1", NULL), "certificate has expired");
    assert_tls(ask(SELF, ca_file, "127.0.0.1", NULL), "self-signed certificate");
    assert_tls(ask(GOOD, NULL, "127.0.0.1", NULL), "unable to get local issuer certificate");
    assert_tls(ask(PLAIN, ca_file, "127.0.0.1", NULL), "wrong version number");
    struct ended ended = ask(OTHER, ca_file, "127.0.0.1", NULL);
    assert_int_equal(ended.outcome, HTTP_TLS);
    assert_non_null(strstr(ended.reason, "no alternative certificate subject name"));
}

static void the_environment_names_the_bundle_and_a_ca_file_replaces_it(void **state)
{
    (void)state;
    setenv("SSL_CERT_FILE", ca_file, 1);
    struct ended trusted = ask(GOOD, NULL, "127.0.0.1", NULL);
    struct ended replaced = ask(GOOD, ca_bundle_of_host(), "127.0.0.1", NULL);
    setenv("SSL_CERT_FILE", "/dev/null", 1);
    struct ended empty = ask(GOOD, NULL, "127.0.0.1", NULL);
    unsetenv("SSL_CERT_FILE");
    assert_int_equal(trusted.outcome, HTTP_ANSWERED);
    assert_tls(replaced, "unable to get local issuer certificate");
    assert_tls(empty, "unable to get local issuer certificate");
}

static void a_pinned_address_is_asked_with_the_names_certificate(void **state)
{
    (void)state;
    assert_int_equal(ask(OTHER, ca_file, "other.test", "127.0.0.1").outcome, HTTP_ANSWERED);
    assert_int_equal(ask(GOOD, ca_file, "other.test", "127.0.0.1").outcome, HTTP_TLS);
}

static void a_handshake_that_is_broken_off_is_a_reset(void **state)
{
    (void)state;
    struct ended ended = ask(BROKEN, ca_file, "127.0.0.1", NULL);
    assert_string_equal(ended.reason, "connection ended during the TLS handshake");
    assert_int_equal(ended.outcome, HTTP_RESET);
}

/* Begin the servers; they end with our end of the pipe. */
static pid_t start_peers(const char *script, int *write_fd)
{
    int in[2];
    int out[2];
    assert_int_equal(pipe(in), 0);
    assert_int_equal(pipe(out), 0);
    pid_t pid = fork();
    if (pid == 0) {
        dup2(in[0], STDIN_FILENO);
        dup2(out[1], STDOUT_FILENO);
        close(in[0]);
        close(in[1]);
        close(out[0]);
        close(out[1]);
        execlp("python3", "python3", "-B", script, (char *)NULL);
        _exit(77);
    }
    close(in[0]);
    close(out[1]);
    *write_fd = in[1];
    FILE *stream = fdopen(out[0], "r");
    int found = fscanf(stream, "%511s %d %d %d %d %d %d", ca_file, &ports[GOOD], &ports[OLD],
                       &ports[SELF], &ports[OTHER], &ports[BROKEN], &ports[PLAIN]);
    fclose(stream);
    return found == 1 + PORTS ? pid : -pid;
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_good_certificate_is_answered),
        cmocka_unit_test(what_is_wrong_with_a_certificate_is_said),
        cmocka_unit_test(the_environment_names_the_bundle_and_a_ca_file_replaces_it),
        cmocka_unit_test(a_pinned_address_is_asked_with_the_names_certificate),
        cmocka_unit_test(a_handshake_that_is_broken_off_is_a_reset),
    };
    int write_fd = -1;
    int status = 0;
    if (argc != 2) {
        return 64;
    }
    pid_t pid = start_peers(argv[1], &write_fd);
    int failed = pid > 0 ? cmocka_run_group_tests(tests, NULL, NULL) : 1;
    close(write_fd);
    waitpid(pid > 0 ? pid : -pid, &status, 0);
    bool is_skipped = pid < 0 && WIFEXITED(status) && WEXITSTATUS(status) == 77;
    return is_skipped ? 77 : failed;
}
