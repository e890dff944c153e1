/*
 * nats_lib.c - open and close nats.c, once in a process, and correct its older versions.
 *
 * How:   signals, except faults, are blocked around nats_Open(), so that its threads never take one
 *        that belongs to the loop.
 * Rules: after nats_lib_open(), fork only to exec at once.
 * See:   include/farshore/net/nats_lib.h
 */
#include "farshore/net/nats_lib.h"

#include <dlfcn.h>
#include <signal.h>

#include <nats/nats.h>
#include <openssl/crypto.h>

#include "farshore/base/assert.h"
#include "farshore/base/system.h"
#include "farshore/base/thread.h"

#define DELIVERY_THREADS 3 /* assigned round-robin to all subscriptions */
#define BATCH_MESSAGES 64
#define BATCH_BYTES (256 << 10)

static struct {
    pthread_mutex_t mutex;
    natsMsg *messages[BATCH_MESSAGES];
    size_t count, bytes;
} released = {.mutex = PTHREAD_MUTEX_INITIALIZER};

/*
 * The exit handler of nats.c frees OpenSSL's list of compression methods but leaves OpenSSL's
 * pointer to it. If libcrypto or libcurl was used before nats_Open(), OpenSSL's own exit handler
 * runs afterwards and frees the list again. OpenSSL therefore gets no exit handler. Only the first
 * call into OpenSSL can decide that, so this runs before main().
 */
__attribute__((constructor)) static void disable_openssl_exit_handler(void)
{
    (void)OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
}

#if NATS_VERSION_NUMBER < 0x030800 && !defined(FS_STATIC)
natsStatus natsSock_Read(void *socket, char *buffer, size_t bytes, int *count);

static typeof(natsSock_Read) *real_read;

__attribute__((constructor)) static void find_real_read(void)
{
    *(void **)&real_read = dlsym(RTLD_NEXT, "natsSock_Read");
    FS_ASSERT(real_read != NULL);
}

/*
 * The dynamic linker prefers this definition to that of nats.c. Before 3.8, its loop that reads the reply to a
 * login ignores every error but a closed connection. After the timeout it would take a whole core, grow its
 * buffer, and in the end reject the reply. Only that loop passes no count.
 */
natsStatus natsSock_Read(void *socket, char *buffer, size_t bytes, int *count)
{
    natsStatus status = real_read(socket, buffer, bytes, count);
    return status != NATS_OK && count == NULL ? NATS_CONNECTION_CLOSED : status;
}
#endif

enum fs_status nats_lib_open(struct err *err)
{
    if (!nats_CheckCompatibility()) {
        return err_set(err, ST_UNSUPPORTED,
                       "nats.c %s is not the version that farshore was built with",
                       nats_GetVersion());
    }
    system_heap_tune();
    sigset_t before;
    thread_block_signals(&before);
    natsStatus status = nats_Open(0); /* its locks wait instead of spinning */
    if (status == NATS_OK) {
        status = nats_SetMessageDeliveryPoolSize(DELIVERY_THREADS);
    }
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (status != NATS_OK) {
        return err_set(err, ST_IO, "cannot initialize nats.c: %s", natsStatus_GetText(status));
    }
    return ST_OK;
}

/* Under the mutex. */
static void destroy_released(void)
{
    while (released.count > 0) {
        natsMsg_Destroy(released.messages[--released.count]);
    }
    released.bytes = 0;
}

void nats_lib_release(void *message)
{
    LOCK_SCOPE(&released.mutex);
    released.messages[released.count++] = message;
    released.bytes += (size_t)natsMsg_GetDataLength(message);
    if (released.count == BATCH_MESSAGES || released.bytes >= BATCH_BYTES) {
        destroy_released();
    }
}

enum fs_status nats_lib_close(int wait_ms, struct err *err)
{
    pthread_mutex_lock(&released.mutex);
    destroy_released();
    pthread_mutex_unlock(&released.mutex);
    natsStatus status = nats_CloseAndWait(wait_ms);
    if (status == NATS_TIMEOUT) {
        return err_set(err, ST_TIMEOUT, "nats.c threads did not exit within %d ms", wait_ms);
    }
    if (status != NATS_OK) {
        return err_set(err, ST_IO, "cannot shut down nats.c: %s", natsStatus_GetText(status));
    }
    return ST_OK;
}
