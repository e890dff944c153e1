/*
 * test_nats_trust.c - the cached CA bundle is parsed once, and follows its file.
 */
#include "net/login/nats_trust.h"

#include <openssl/pem.h>

#include "support/cmocka_all.h"
#include "support/net/sample_login.h"

static void write_bundle(long serial)
{
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
    X509 *cert = X509_new();
    BIO *file = BIO_new_file("next.pem", "w");
    assert_int_equal(ASN1_INTEGER_set(X509_get_serialNumber(cert), serial), 1);
    assert_non_null(X509_gmtime_adj(X509_getm_notBefore(cert), 0));
    assert_non_null(X509_gmtime_adj(X509_getm_notAfter(cert), 60));
    assert_int_equal(X509_set_pubkey(cert, key), 1);
    assert_true(X509_sign(cert, key, NULL) > 0);
    assert_int_equal(PEM_write_bio_X509(file, cert), 1);
    BIO_free(file);
    X509_free(cert);
    EVP_PKEY_free(key);
    assert_int_equal(rename("next.pem", "bundle.pem"), 0);
}

/* The certificate that a new store gets; NULL for none. The caller frees it. */
static X509 *trusted(void)
{
    X509_STORE *store = X509_STORE_new();
    nats_trust_add_bundle(store);
    STACK_OF(X509) *all = X509_STORE_get1_all_certs(store);
    X509 *cert = sk_X509_pop(all);
    assert_int_equal(sk_X509_num(all), 0);
    sk_X509_free(all);
    X509_STORE_free(store);
    return cert;
}

static void the_bundle_is_shared_until_its_file_changes(void **state)
{
    (void)state;
    setenv("SSL_CERT_FILE", "bundle.pem", 1);
    write_bundle(1);
    X509 *first = trusted();
    X509 *again = trusted();
    assert_non_null(first);
    assert_ptr_equal(first, again);
    write_bundle(2);
    X509 *replaced = trusted();
    assert_int_equal(ASN1_INTEGER_get(X509_get_serialNumber(replaced)), 2);
    assert_int_equal(unlink("bundle.pem"), 0);
    assert_null(trusted());
    X509_free(replaced);
    X509_free(again);
    X509_free(first);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_bundle_is_shared_until_its_file_changes),
    };
    return cmocka_run_group_tests_name("nats_trust", tests, sample_begin, sample_end);
}
