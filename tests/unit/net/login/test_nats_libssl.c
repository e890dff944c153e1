/*
 * test_nats_libssl.c - a TLS connection that is set up and used as nats.c does it, from two threads.
 */
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

#include <nats/nats.h>
#include <openssl/ssl.h>

#include "support/cmocka_all.h"

struct pair {
    SSL *client, *server;
    int fds[2];
};

static SSL *new_server(void)
{
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
    X509 *cert = X509_new();
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    assert_non_null(X509_gmtime_adj(X509_getm_notBefore(cert), 0));
    assert_non_null(X509_gmtime_adj(X509_getm_notAfter(cert), 60));
    assert_int_equal(X509_set_pubkey(cert, key), 1);
    assert_true(X509_sign(cert, key, NULL) > 0);
    assert_int_equal(SSL_CTX_use_cert_and_key(context, cert, key, NULL, 1), 1);
    SSL *ssl = SSL_new(context);
    SSL_set_accept_state(ssl);
    SSL_CTX_free(context);
    X509_free(cert);
    EVP_PKEY_free(key);
    return ssl;
}

/* `checked` is the name that the certificate must have, and `sent` the one that nats.c sends. */
static struct pair connect_pair(const char *checked, char *sent)
{
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    assert_int_equal(SSL_CTX_set_default_verify_paths(context), 1);
    struct pair pair = {.client = SSL_new(context), .server = new_server()};
    SSL_CTX_free(context);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair.fds), 0);
    assert_int_equal(SSL_set_fd(pair.client, pair.fds[0]), 1);
    assert_int_equal(SSL_set_fd(pair.server, pair.fds[1]), 1);
    assert_int_equal(SSL_set1_host(pair.client, checked), 1);
    assert_int_equal(SSL_set_tlsext_host_name(pair.client, sent), 1);
    SSL_set_connect_state(pair.client);
    for (int turn = 0; turn < 3; turn++) {
        (void)SSL_do_handshake(pair.client);
        (void)SSL_do_handshake(pair.server);
    }
    assert_true(SSL_is_init_finished(pair.client) && SSL_is_init_finished(pair.server));
    return pair;
}

static void close_pair(const struct pair *pair)
{
    SSL_free(pair->client);
    SSL_free(pair->server);
    close(pair->fds[0]);
    close(pair->fds[1]);
}

static void the_checked_name_is_sent_and_never_an_address(void **state)
{
    (void)state;
    char address[] = "127.0.0.1";
    char *by_nats[] = {NULL, address};
    for (size_t i = 0; i < 2; i++) {
        struct pair pair = connect_pair("nats.example.org", by_nats[i]);
        const char *sent = SSL_get_servername(pair.server, TLSEXT_NAMETYPE_host_name);
        assert_non_null(sent);
        assert_string_equal(sent, "nats.example.org");
        close_pair(&pair);
        pair = connect_pair(address, by_nats[i]);
        assert_null(SSL_get_servername(pair.server, TLSEXT_NAMETYPE_host_name));
        close_pair(&pair);
    }
}

/* Returns its argument if the read had to wait for data. */
static void *read_once(void *ssl)
{
    char byte = 0;
    int result = SSL_read(ssl, &byte, 1);
    return SSL_get_error(ssl, result) == SSL_ERROR_WANT_READ ? ssl : NULL;
}

static void a_writer_waits_for_room_whatever_the_reader_did_meanwhile(void **state)
{
    (void)state;
    if (NATS_VERSION_NUMBER >= 0x030b00) {
        skip(); /* nats.c has its own lock */
    }
    static const char block[16384];
    struct pair pair = connect_pair("nats.example.org", NULL);
    int result = 1;
    while (result > 0) {
        result = SSL_write(pair.client, block, sizeof(block));
    }
    pthread_t reader;
    void *waited = NULL;
    assert_int_equal(pthread_create(&reader, NULL, read_once, pair.client), 0);
    assert_int_equal(pthread_join(reader, &waited), 0);
    assert_non_null(waited);
    assert_int_equal(SSL_get_error(pair.client, result), SSL_ERROR_WANT_WRITE);
    close_pair(&pair);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_checked_name_is_sent_and_never_an_address),
        cmocka_unit_test(a_writer_waits_for_room_whatever_the_reader_did_meanwhile),
    };
    return cmocka_run_group_tests_name("nats_libssl", tests, NULL, NULL);
}
