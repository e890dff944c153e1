/*
 * nats_libssl.c - replace the libssl functions through which nats.c makes and uses a TLS connection.
 *
 * Why:   nats.c offers no access to its TLS objects. Before 3.11 it also reads and writes one of them
 *        from two threads without a lock, which OpenSSL does not allow.
 * How:   in a shared build, the dynamic linker prefers the program's definitions. In a static build the
 *        linker wraps them (src/net/CMakeLists.txt), and the program does not link unless it does.
 * Rules: a connection needs a write deadline. Without one nats.c makes its socket blocking, and its
 *        reader would wait for the server while it holds the lock.
 * See:   tests/unit/net/login/test_nats_libssl.c
 */
#include <arpa/inet.h>
#include <dlfcn.h>
#include <pthread.h>
#include <stdint.h>
#include <string.h>

#include <nats/nats.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "farshore/base/array.h"
#include "farshore/base/assert.h"
#include "nats_tls.h"
#include "nats_trust.h"

static struct {
    int (*read)(SSL *, void *, int);
    int (*write)(SSL *, const void *, int);
    int (*get_error)(const SSL *, int);
} libssl;

/* Connections share these locks by their addresses. No call waits while it holds one. */
static pthread_mutex_t locks[61];

#ifdef FS_STATIC
#define REPLACED(name) __wrap_##name
#define FIND(pointer, name) ((pointer) = __real_##name)
extern typeof(SSL_read) __wrap_SSL_read, __real_SSL_read;
extern typeof(SSL_write) __wrap_SSL_write, __real_SSL_write;
extern typeof(SSL_get_error) __wrap_SSL_get_error, __real_SSL_get_error;
extern typeof(SSL_CTX_set_default_verify_paths) __wrap_SSL_CTX_set_default_verify_paths;
#else
#define REPLACED(name) name
#define FIND(pointer, name) (*(void **)&(pointer) = dlsym(RTLD_NEXT, #name))
#endif

__attribute__((constructor)) static void find_libssl(void)
{
    FIND(libssl.read, SSL_read);
    FIND(libssl.write, SSL_write);
    FIND(libssl.get_error, SSL_get_error);
    FS_ASSERT(libssl.read != NULL && libssl.write != NULL && libssl.get_error != NULL);
    for (size_t i = 0; i < ARRAY_COUNT(locks); i++) {
        (void)pthread_mutex_init(&locks[i], NULL);
    }
}

/* ---- a new context ---- */

/*
 * The server name (SNI) selects among a server's certificates, so it must be the name that the
 * certificate is checked for. Before 3.9 nats.c sends none, and later the URL's host, even an address.
 */
static void send_server_name(const SSL *seen)
{
    union {
        const SSL *seen;
        SSL *ssl; /* OpenSSL passes its own, mutable object */
    } connection = {seen};
    unsigned char address[sizeof(struct in6_addr)];
    char *host = X509_VERIFY_PARAM_get0_host(SSL_get0_param(connection.ssl), 0);
    /* RFC 6066 forbids an address as the name. */
    bool is_name =
        host != NULL && strchr(host, ':') == NULL && inet_pton(AF_INET, host, address) != 1;
    (void)SSL_set_tlsext_host_name(connection.ssl, is_name ? host : NULL);
}

static thread_local bool was_refused;

bool nats_tls_take_refusal(void)
{
    bool result = was_refused;
    was_refused = false;
    return result;
}

static void on_tls_event(const SSL *ssl, int where, int result)
{
    if (where == SSL_CB_HANDSHAKE_START && !SSL_is_server(ssl)) {
        send_server_name(ssl);
    } else if ((where & SSL_CB_ALERT) != 0 && result >> 8 == SSL3_AL_FATAL) {
        was_refused = true;
    }
}

/* The bundle takes 0.8 MB once it is parsed, so it is added only if the other sources do not suffice. */
static int verify_with_bundle(X509_STORE_CTX *check, void *)
{
    X509_STORE *store = X509_STORE_CTX_get0_store(check);
    X509_STORE_CTX *trial = X509_STORE_CTX_new();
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
    bool is_valid = X509_verify_cert(check) == 1;
    if (is_valid || X509_STORE_CTX_get_error(check) == X509_V_ERR_CERT_HAS_EXPIRED) {
        nats_note_chain(check);
    }
    return is_valid;
}

/*
 * nats.c calls this for each new context. The host's CA bundle comes from a cache (nats_trust.c).
 * An abrupt end counts as a close, because NATS messages carry their length.
 */
int REPLACED(SSL_CTX_set_default_verify_paths)(SSL_CTX *ctx)
{
    (void)SSL_CTX_set_options(ctx, SSL_OP_IGNORE_UNEXPECTED_EOF);
    SSL_CTX_set_info_callback(ctx, on_tls_event);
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

/* ---- the lock ---- */

/*
 * Why this thread's last call failed, read under the lock. A moment later the connection may hold the
 * other thread's reason, and a writer would then wait for data instead of room.
 */
static thread_local struct {
    const SSL *ssl;
    int error;
} failure;

/* NULL for a connection that needs no lock, such as libcurl's. */
static pthread_mutex_t *lock(const SSL *ssl)
{
    if (NATS_VERSION_NUMBER >= 0x030b00 ||
        SSL_CTX_get_info_callback(SSL_get_SSL_CTX(ssl)) != on_tls_event) {
        return NULL;
    }
    pthread_mutex_t *mutex = &locks[(uintptr_t)ssl % ARRAY_COUNT(locks)];
    pthread_mutex_lock(mutex);
    return mutex;
}

static int unlock(pthread_mutex_t *mutex, const SSL *ssl, int result)
{
    failure.ssl = mutex != NULL && result < 0 ? ssl : NULL;
    if (failure.ssl != NULL) {
        failure.error = libssl.get_error(ssl, result);
    }
    if (mutex != NULL) {
        pthread_mutex_unlock(mutex);
    }
    return result;
}

int REPLACED(SSL_read)(SSL *ssl, void *buf, int num)
{
    pthread_mutex_t *mutex = lock(ssl);
    return unlock(mutex, ssl, libssl.read(ssl, buf, num));
}

int REPLACED(SSL_write)(SSL *ssl, const void *buf, int num)
{
    pthread_mutex_t *mutex = lock(ssl);
    return unlock(mutex, ssl, libssl.write(ssl, buf, num));
}

int REPLACED(SSL_get_error)(const SSL *s, int ret_code)
{
    bool is_saved = failure.ssl == s;
    failure.ssl = NULL;
    return is_saved ? failure.error : libssl.get_error(s, ret_code);
}
