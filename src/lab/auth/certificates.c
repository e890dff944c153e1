/*
 * certificates.c - a CA and a server certificate, made with libcrypto.
 *
 * Why:   clients of a lab with TLS verify its servers as they would in production.
 * Rules: the CA's private key is never stored, so the CA can sign nothing else.
 * See:   tests/unit/lab/auth/test_credentials.c
 */
#include "certificates.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "farshore/base/file.h"
#include "lab/env/layout.h"

#define VALID_BEFORE_S 3600L /* the clock may be set back a little */
#define VALID_FOR_S (365L * 24 * 3600)

struct extension {
    int nid;
    const char *value; /* NULL ends a list */
};

static const struct extension ca_extensions[] = {
    {.nid = NID_basic_constraints, .value = "critical,CA:TRUE,pathlen:0"},
    {.nid = NID_key_usage, .value = "critical,keyCertSign"},
    {.nid = NID_subject_key_identifier, .value = "hash"},
    {.value = NULL},
};

/* The addresses are those of layout_address() and layout_exit_address(). */
static const struct extension server_extensions[] = {
    {.nid = NID_basic_constraints, .value = "critical,CA:FALSE"},
    {.nid = NID_key_usage, .value = "critical,digitalSignature"},
    {.nid = NID_ext_key_usage, .value = "serverAuth"},
    {.nid = NID_authority_key_identifier, .value = "keyid"},
    {.nid = NID_subject_alt_name,
     .value = "IP:127.0.0.1,IP:127.0.1.1,IP:127.0.2.1,IP:127.0.1.2,IP:127.0.2.2,"
              "DNS:localhost,DNS:" LAB_NATS_HOST},
    {.value = NULL},
};

struct identity {
    EVP_PKEY *key;
    X509 *certificate;
};

static bool add_extensions(X509 *certificate, X509 *issuer, const struct extension *extensions)
{
    X509V3_CTX context = {.flags = 0};
    bool is_added = true;

    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    for (const struct extension *at = extensions; at->value != NULL && is_added; at++) {
        X509_EXTENSION *extension = X509V3_EXT_nconf_nid(NULL, &context, at->nid, at->value);
        is_added = extension != NULL && X509_add_ext(certificate, extension, -1) == 1;
        X509_EXTENSION_free(extension);
    }
    return is_added;
}

/* issuer may be out itself. The caller frees out's members, also after a failure. */
static bool create_identity(struct identity *out, const struct identity *issuer, const char *name,
                            const struct extension *extensions)
{
    out->key = EVP_EC_gen("P-256");
    out->certificate = X509_new();
    X509 *own = out->certificate;
    return out->key != NULL && own != NULL && X509_set_version(own, X509_VERSION_3) == 1 &&
           ASN1_INTEGER_set(X509_get_serialNumber(own), issuer == out ? 1 : 2) == 1 &&
           X509_gmtime_adj(X509_getm_notBefore(own), -VALID_BEFORE_S) != NULL &&
           X509_gmtime_adj(X509_getm_notAfter(own), VALID_FOR_S) != NULL &&
           X509_NAME_add_entry_by_txt(X509_get_subject_name(own), "CN", MBSTRING_ASC,
                                      (const unsigned char *)name, -1, -1, 0) == 1 &&
           X509_set_issuer_name(own, X509_get_subject_name(issuer->certificate)) == 1 &&
           X509_set_pubkey(own, out->key) == 1 &&
           add_extensions(own, issuer->certificate, extensions) &&
           X509_sign(own, issuer->key, EVP_sha256()) > 0;
}

/* Write the certificate, or the key when certificate is NULL. */
static enum fs_status write_pem(const char *dir, const char *name, const X509 *certificate,
                                const EVP_PKEY *key, struct err *err)
{
    char *text = NULL;
    BIO *memory = BIO_new(BIO_s_secmem());
    bool is_encoded = memory != NULL &&
                      (certificate != NULL
                           ? PEM_write_bio_X509(memory, certificate)
                           : PEM_write_bio_PrivateKey(memory, key, NULL, NULL, 0, NULL, NULL)) == 1;
    long length = is_encoded ? BIO_get_mem_data(memory, &text) : 0;
    enum fs_status status = length > 0
                                ? dir_write(dir, name, text, (size_t)length, err)
                                : err_set(err, ST_IO, "libcrypto cannot encode %s/%s", dir, name);

    BIO_free(memory);
    return status;
}

static enum fs_status write_identities(const char *dir, struct identity *ca,
                                       struct identity *server, struct err *err)
{
    char folder[LAB_PATH_BYTES];
    TRY(dir_make_below(folder, sizeof(folder), dir, "tls", err));

    if (!(create_identity(ca, ca, "farshore lab CA", ca_extensions) &&
          create_identity(server, ca, "farshore lab", server_extensions))) {
        return err_set(err, ST_IO, "libcrypto cannot create the lab's certificates");
    }
    TRY(write_pem(dir, CERTIFICATES_CA, ca->certificate, NULL, err));
    TRY(write_pem(dir, CERTIFICATES_CERT, server->certificate, NULL, err));
    return write_pem(dir, CERTIFICATES_KEY, NULL, server->key, err);
}

enum fs_status certificates_write(const char *dir, struct err *err)
{
    struct identity ca = {.key = NULL};
    struct identity server = {.key = NULL};
    enum fs_status status = write_identities(dir, &ca, &server, err);
    X509_free(server.certificate);
    EVP_PKEY_free(server.key);
    X509_free(ca.certificate);
    EVP_PKEY_free(ca.key);
    return status;
}
