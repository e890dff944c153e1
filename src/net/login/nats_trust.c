/*
 * nats_trust.c - parse the system's CA bundle once, not for every connection attempt.
 *
 * Why:   nats.c makes an SSL_CTX for each set of options and offers no way to share one. Each loads
 *        the default CA bundle, which costs OpenSSL 3.0 about 50 ms of CPU: for every account and
 *        region, and again every second while a region is down.
 * How:   nats_libssl.c replaces the function through which libssl loads the defaults. It takes
 *        the bundle from here, where it stays parsed until its file changes.
 * See:   X509_STORE_set_default_paths(3); tests/unit/net/login/test_nats_trust.c
 */
#include "nats_trust.h"

#include <pthread.h>
#include <sys/stat.h>

#include <openssl/err.h>
#include <openssl/pem.h>

#include "farshore/base/ca_bundle.h"

struct bundle {
    pthread_mutex_t mutex;
    struct stat file;
    STACK_OF(X509_INFO) * entries; /* NULL: not read */
};

static bool is_unchanged(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

static void refresh(struct bundle *bundle)
{
    static char no_passphrase[] = "";
    struct stat file = {0};
    const char *path = ca_bundle();
    path = path != NULL ? path : X509_get_default_cert_file();
    if (stat(path, &file) == 0 && bundle->entries != NULL && is_unchanged(&file, &bundle->file)) {
        return;
    }
    sk_X509_INFO_pop_free(bundle->entries, X509_INFO_free);
    BIO *in = BIO_new_file(path, "r");
    bundle->entries = in != NULL ? PEM_X509_INFO_read_bio(in, NULL, NULL, no_passphrase) : NULL;
    bundle->file = file;
    BIO_free(in);
}

void nats_trust_add_bundle(X509_STORE *store)
{
    static struct bundle bundle = {.mutex = PTHREAD_MUTEX_INITIALIZER};
    pthread_mutex_lock(&bundle.mutex);
    refresh(&bundle);
    for (int i = 0; i < sk_X509_INFO_num(bundle.entries); i++) {
        X509_INFO *entry = sk_X509_INFO_value(bundle.entries, i);
        if (entry->x509 != NULL) {
            (void)X509_STORE_add_cert(store, entry->x509);
        }
        if (entry->crl != NULL) {
            (void)X509_STORE_add_crl(store, entry->crl);
        }
    }
    pthread_mutex_unlock(&bundle.mutex);
    ERR_clear_error();
}
