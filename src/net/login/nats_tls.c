/*
 * nats_tls.c - check a login's TLS files and give them to nats.c.
 *
 * Why:   nats.c reports every bad file as "SSL Error", and lets OpenSSL prompt on the terminal for
 *        the passphrase of an encrypted key.
 * How:   the files are loaded with libcrypto first, the way nats.c will load them.
 * See:   tests/integration/monitoring/logins.py
 */
#include "nats_tls.h"

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include "farshore/base/text_file.h"
#include "farshore/net/nats_secret.h"
#include "nats_trust.h"

#define PEM_LIMIT_MIB 16
#define PEM_LIMIT_BYTES ((size_t)PEM_LIMIT_MIB << 20)

#if OPENSSL_VERSION_MAJOR == 3
/*
 * Before 3.9.0, nats.c sends no server name (SNI), so a server with several certificates presents its
 * default one. It does set the name that the certificate must have, and that is the name to send.
 */
static void send_server_name(const SSL *seen, int where, int result)
{
    union {
        const SSL *seen;
        SSL *ssl; /* OpenSSL passes its own, mutable object */
    } connection = {seen};
    unsigned char address[sizeof(struct in6_addr)];
    (void)result;
    if (where != SSL_CB_HANDSHAKE_START || SSL_is_server(seen) ||
        SSL_get_servername(seen, TLSEXT_NAMETYPE_host_name) != NULL) {
        return;
    }
    char *host = X509_VERIFY_PARAM_get0_host(SSL_get0_param(connection.ssl), 0);
    /* RFC 6066 forbids an address as the name. */
    if (host != NULL && strchr(host, ':') == NULL && inet_pton(AF_INET, host, address) != 1) {
        (void)SSL_set_tlsext_host_name(connection.ssl, host);
    }
}

/* The bundle takes 0.8 MB once it is parsed, so it is added only if the other sources do not suffice. */
static int verify_with_bundle(X509_STORE_CTX *check, void *context)
{
    X509_STORE *store = X509_STORE_CTX_get0_store(check);
    X509_STORE_CTX *trial = X509_STORE_CTX_new();
    (void)context;
    (void)ERR_set_mark();
    bool is_trusted = trial != NULL &&
                      X509_STORE_CTX_init(trial, store, X509_STORE_CTX_get0_cert(check),
                                          X509_STORE_CTX_get0_untrusted(check)) == 1 &&
                      X509_VERIFY_PARAM_set1(X509_STORE_CTX_get0_param(trial),
                                             X509_STORE_CTX_get0_param(check)) == 1 &&
                      X509_verify_cert(trial) == 1;
    X509_STORE_CTX_free(trial);
    (void)ERR_pop_to_mark();
    if (!is_trusted) {
        nats_trust_add_bundle(store);
    }
    return X509_verify_cert(check) == 1;
}

/*
 * Replaces libssl's function, which nats.c calls on each new TLS context: the dynamic linker
 * prefers the program's definition. It adds the same three sources of trust, but the default file
 * comes from a cache (nats_trust.c).
 *
 * It also stops OpenSSL from answering a connection's abrupt end with an alert. nats.c's reading
 * thread would write that alert, and before nats.c 3.11 no lock keeps it from the thread that
 * sends. NATS messages carry their length, so a truncated one is never delivered.
 * And it has each handshake send the server's name.
 */
__attribute__((weak)) int SSL_CTX_set_default_verify_paths(SSL_CTX *ctx)
{
    (void)SSL_CTX_set_options(ctx, SSL_OP_IGNORE_UNEXPECTED_EOF);
    SSL_CTX_set_info_callback(ctx, send_server_name);
    X509_STORE *store = SSL_CTX_get_cert_store(ctx);
    X509_LOOKUP *folder = X509_STORE_add_lookup(store, X509_LOOKUP_hash_dir());
    X509_LOOKUP *uri = X509_STORE_add_lookup(store, X509_LOOKUP_store());
    if (folder == NULL || uri == NULL) {
        return 0;
    }
    SSL_CTX_set_cert_verify_callback(ctx, verify_with_bundle, NULL);
    (void)X509_LOOKUP_add_dir(folder, NULL, X509_FILETYPE_DEFAULT);
    (void)X509_LOOKUP_add_store(uri, NULL);
    ERR_clear_error();
    return 1;
}
#endif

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
    if (text_file_is_utf16(file.text, file.length)) {
        why = "the file is UTF-16; save it as UTF-8";
    } else if (file.length >= 2 && file.text[0] == 0x30 && (unsigned char)file.text[1] >> 4 == 8) {
        why = "the file looks like DER or PKCS #12; convert it to PEM format with openssl";
    } else if (strstr(file.text, "-----\r") != NULL && strchr(file.text, '\n') == NULL) {
        why = "the lines end with CR alone; save the file with LF or CRLF";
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
static int refuse_passphrase(char *buffer, int bytes, int is_writing, void *context)
{
    (void)buffer;
    (void)bytes;
    (void)is_writing;
    (void)context;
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
    enum fs_status status = check_readable("certificate", login->cert_file, err);
    if (status == ST_OK) {
        status = check_readable("key", login->key_file, err);
    }
    return status == ST_OK ? check_pair(login->cert_file, login->key_file, now_s, err) : status;
}

enum fs_status nats_login_check_tls(const struct nats_login *login, int64_t now_s, struct err *err)
{
#if !NATS_HAS_TLS_FIRST
    if (login->tls_first) {
        return err_set(
            err, ST_UNSUPPORTED,
            "TLS handshake first (tls_first) needs nats.c 3.9, but farshore was built "
            "with %s: rebuild, or turn it off and set handshake_first: auto on the servers",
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
    enum fs_status checked = nats_login_check_tls(login, 0, err);
    if (checked != ST_OK) {
        return checked;
    }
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
