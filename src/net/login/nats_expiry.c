/*
 * nats_expiry.c - the dates of a login, and of the certificates that servers have presented.
 *
 * Why:   only a handshake shows a server's intermediates, and which CA of a file is in use. nats.c does
 *        not say which connection a handshake belongs to, so the process has one table for all.
 * See:   tests/integration/monitoring/pages.py
 */
#include "farshore/net/nats_expiry.h"

#include <pthread.h>
#include <string.h>
#include <time.h>

#include <openssl/err.h>
#include <openssl/pem.h>

#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/net/nats_secret.h"
#include "nats_creds.h"
#include "nats_trust.h"

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct nats_certificate seen[NATS_CERTIFICATES_MOST];

static int64_t seconds_of(const ASN1_TIME *time)
{
    struct tm parts;
    return ASN1_TIME_to_tm(time, &parts) == 1 ? timegm(&parts) : 0;
}

static struct validity validity_of(const X509 *certificate)
{
    return (struct validity){seconds_of(X509_get0_notBefore(certificate)),
                             seconds_of(X509_get0_notAfter(certificate))};
}

struct login_validity nats_login_validity(const struct nats_login *login)
{
    struct login_validity out = {.jwt = nats_creds_validity(login)};
    char no_passphrase[] = "";
    SECRET_BUF(file); /* it may hold the key too */
    if (login->cert_file != NULL && nats_secret_read(&file, login->cert_file, NULL) == ST_OK) {
        BIO *pem = BIO_new_mem_buf(file.text, -1);
        X509 *certificate =
            pem != NULL ? PEM_read_bio_X509_AUX(pem, NULL, NULL, no_passphrase) : NULL;
        out.certificate = certificate != NULL ? validity_of(certificate) : out.certificate;
        X509_free(certificate);
        BIO_free(pem);
        ERR_clear_error();
    }
    return out;
}

/* The row of the same certificate, or else the one that was seen longest ago. */
static struct nats_certificate *find_row(const struct nats_certificate *certificate)
{
    struct nats_certificate *oldest = seen;
    for (struct nats_certificate *row = seen; row < seen + NATS_CERTIFICATES_MOST; row++) {
        if (row->validity.until_s == certificate->validity.until_s &&
            text_equal(row->subject, certificate->subject)) {
            return row;
        }
        oldest = row->seen_mono_ns < oldest->seen_mono_ns ? row : oldest;
    }
    return oldest;
}

void nats_note_chain(const X509_STORE_CTX *check)
{
    STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(check);
    for (int i = 0; i < sk_X509_num(chain); i++) {
        const X509 *certificate = sk_X509_value(chain, i);
        struct nats_certificate row = {
            .validity = validity_of(certificate), .is_ca = i > 0, .seen_mono_ns = clock_mono_ns()};
        char subject[sizeof(row.subject)] = "";
        (void)X509_NAME_oneline(X509_get_subject_name(certificate), subject, sizeof(subject));
        const char *name = subject[0] == '/' ? subject + 1 : "(no subject)";
        (void)text_clean(row.subject, sizeof(row.subject), name, strlen(name));
        pthread_mutex_lock(&mutex);
        *find_row(&row) = row;
        pthread_mutex_unlock(&mutex);
    }
}

size_t nats_list_certificates(int64_t since_mono_ns,
                              struct nats_certificate out[NATS_CERTIFICATES_MOST])
{
    size_t count = 0;
    LOCK_SCOPE(&mutex);
    for (size_t i = 0; i < NATS_CERTIFICATES_MOST; i++) {
        if (seen[i].seen_mono_ns > since_mono_ns) {
            out[count++] = seen[i];
        }
    }
    return count;
}
