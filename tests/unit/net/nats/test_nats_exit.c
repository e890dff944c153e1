/*
 * test_nats_exit.c - a process that used TLS exits normally, whichever library started OpenSSL.
 */
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <curl/curl.h>
#include <nats/nats.h>
#include <openssl/evp.h>

#include "farshore/net/nats_lib.h"
#include "support/cmocka_all.h"

static bool use_nats_tls(void)
{
    natsOptions *options = NULL;
    bool is_done = nats_lib_open(NULL) == ST_OK && natsOptions_Create(&options) == NATS_OK &&
                   natsOptions_SetSecure(options, true) == NATS_OK;
    natsOptions_Destroy(options);
    return is_done;
}

/* d: a digest, as when a journal is read; c: libcurl; n: TLS in nats.c; x: close nats.c. */
static bool use(char library)
{
    unsigned char digest[EVP_MAX_MD_SIZE];
    if (library == 'd') {
        return EVP_Digest("a", 1, digest, NULL, EVP_sha256(), NULL) == 1;
    }
    if (library == 'c') {
        bool is_open = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
        curl_global_cleanup();
        return is_open;
    }
    return library == 'n' ? use_nats_tls() : nats_lib_close(30000, NULL) == ST_OK;
}

static void exits_normally(void **state)
{
    int outcome = 0;
    (void)fflush(NULL);
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        bool is_done = true;
        (void)signal(SIGSEGV, SIG_DFL); /* cmocka would go on with the tests in this child */
        for (const char *library = *state; *library != '\0'; library++) {
            is_done = use(*library) && is_done;
        }
        exit(is_done ? 0 : 1); /* the exit handlers are what is tested */
    }
    assert_int_equal(waitpid(child, &outcome, 0), child);
    assert_int_equal(outcome, 0);
}

int main(void)
{
    static char orders[][8] = {"dnx", "cnx", "ndx", "ncx", "nxd", "dcnxnx", "dn"};
    struct CMUnitTest tests[sizeof(orders) / sizeof(orders[0])];
    for (size_t i = 0; i < sizeof(orders) / sizeof(orders[0]); i++) {
        tests[i] = (struct CMUnitTest){
            .name = orders[i], .test_func = exits_normally, .initial_state = orders[i]};
    }
    return cmocka_run_group_tests_name("nats_exit", tests, NULL, NULL);
}
