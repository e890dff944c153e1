/*
 * nats_tls.c - check a login's TLS files and give them to nats.c.
 *
 * Why:   nats.c reports every bad file as "SSL Error", and lets OpenSSL prompt on the terminal for
 *        the passphrase of an encrypted key.
 * How:   the files are loaded with libcrypto first, the way nats.c will load them.
 * See:   tests/integration/monitoring/logins.py
 */
#include "nats_tls.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include "farshore/base/file.h"
#include "farshore/net/nats_secret.h"

#define PEM_LIMIT_MIB 16
#define PEM_LIMIT_BYTES ((size_t)PEM_LIMIT_MIB << 20)

static enum fs_status invalid(struct err *err, const char *what, const char *path, const char *why)
{
    return err_set(err, ST_INVALID, "TLS %s file %s: %s", what, nats_secret_name(path), why);
}

/* Report how the file was saved wrongly, if that can be detected; otherwise report `expected`. */
static enum fs_status not_pem(struct err *err, const char *what, const char *path,
                              const char *expected)
{
    const char *why = expected;
    struct strbuf file;
    strbuf_init(&file, alloc_wiped());
    (void)file_read(path, FILE_REGULAR, PEM_LIMIT_BYTES, &file, NULL);
    if (strlen(file.text) != file.length) {
        why = "the file is not UTF-8 text; convert DER or PKCS #12 to PEM format with openssl, or "
              "save the file as UTF-8";
    } else if (strstr(file.text, "----------BEGIN") != NULL) {
        why = "two PEM blocks share a line; start each -----BEGIN on a new line";
    }
    strbuf_destroy(&file);
    return invalid(err, what, path, why);
}

static enum fs_status check_readable(const char *what, const char *path, struct err *err)
{
    struct stat info;
    if (stat(path, &info) != 0 || access(path, R_OK) != 0) {
        return err_set_errno(err, errno == ENOENT ? ST_NOT_FOUND : ST_IO, errno, "TLS %s file %s",
                             what, nats_secret_name(path));
    }
    if (info.st_size > (off_t)PEM_LIMIT_BYTES) {
        return err_set(err, ST_INVALID, "TLS %s file %s: larger than the limit of %d MiB", what,
                       nats_secret_name(path), PEM_LIMIT_MIB);
    }
    return S_ISREG(info.st_mode) ? ST_OK : invalid(err, what, path, "not a regular file");
}

static enum fs_status check_ca(const char *path, struct err *err)
{
    enum fs_status status = check_readable("CA", path, err);
    X509_STORE *store = status == ST_OK ? X509_STORE_new() : NULL;
    if (store != NULL && X509_STORE_load_locations(store, path, NULL) != 1) {
        status = not_pem(err, "CA", path, "expected certificates in PEM format");
    }
    X509_STORE_free(store);
    return status;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): the signature is OpenSSL's */
static int refuse_passphrase(char *, int, int, void *)
{
    return -1;
}

static enum fs_status check_pair(const char *cert_path, const char *key_path, int64_t now_s,
                                 struct err *err)
{
    enum fs_status status = ST_OK;
    time_t now = (time_t)now_s;
    BIO *cert_file = BIO_new_file(cert_path, "r");
    BIO *key_file = BIO_new_file(key_path, "r");
    X509 *cert =
        cert_file != NULL ? PEM_read_bio_X509_AUX(cert_file, NULL, refuse_passphrase, NULL) : NULL;
    EVP_PKEY *key =
        key_file != NULL ? PEM_read_bio_PrivateKey(key_file, NULL, refuse_passphrase, NULL) : NULL;
    if (cert == NULL) {
        status = not_pem(err, "certificate", cert_path, "expected a certificate in PEM format");
    } else if (key == NULL) {
        status = not_pem(err, "key", key_path, "expected an unencrypted private key in PEM format");
    } else if (X509_check_private_key(cert, key) != 1) {
        status = invalid(err, "key", key_path, "the key does not belong to the certificate");
    } else if (now_s != 0 && X509_cmp_time(X509_get0_notAfter(cert), &now) < 0) {
        status = invalid(err, "certificate", cert_path, "the certificate has expired");
    }
    EVP_PKEY_free(key);
    X509_free(cert);
    BIO_free(key_file);
    BIO_free(cert_file);
    return status;
}

static enum fs_status check_client(const struct nats_login *login, int64_t now_s, struct err *err)
{
    if (login->cert_file == NULL || login->key_file == NULL) {
        return err_set(err, ST_INVALID, "the TLS client certificate has no key: set \"key\" too");
    }
    TRY(check_readable("certificate", login->cert_file, err));
    TRY(check_readable("key", login->key_file, err));
    return check_pair(login->cert_file, login->key_file, now_s, err);
}

enum fs_status nats_login_check_tls(const struct nats_login *login, int64_t now_s, struct err *err)
{
#if !NATS_HAS_TLS_FIRST
    if (login->tls_first) {
        return err_set(err, ST_UNSUPPORTED,
                       "TLS handshake first (tls_first) needs nats.c 3.9, but farshore was built "
                       "with %s: use the static binary, or turn it off and set handshake_first: "
                       "auto on the servers",
                       NATS_VERSION_STRING);
    }
#endif
    enum fs_status status = login->ca_file != NULL ? check_ca(login->ca_file, err) : ST_OK;
    if (status == ST_OK && login->cert_file != NULL) {
        status = check_client(login, now_s, err);
    }
    ERR_clear_error();
    return status;
}

enum fs_status nats_tls_set(natsOptions *options, const struct nats_login *login, struct err *err)
{
    TRY(nats_login_check_tls(login, 0, err));
    natsStatus status = natsOptions_SetSecure(options, true);
    if (status == NATS_OK && login->ca_file != NULL) {
        status = natsOptions_LoadCATrustedCertificates(options, login->ca_file);
    }
    if (status == NATS_OK && login->cert_file != NULL) {
        status = natsOptions_LoadCertificatesChain(options, login->cert_file, login->key_file);
    }
    if (status == NATS_OK && login->expected_host != NULL) {
        status = natsOptions_SetExpectedHostname(options, login->expected_host);
    }
#if NATS_HAS_TLS_FIRST
    if (status == NATS_OK && login->tls_first) {
        status = natsOptions_TLSHandshakeFirst(options);
    }
#endif
    return status == NATS_OK
               ? ST_OK
               : err_set(err, ST_INVALID, "cannot set up TLS: %s", natsStatus_GetText(status));
}
