/*
 * compress.c - text into one zstd frame, in memory, with the hash of its bytes.
 *
 * How:   a 128 KiB window is enough for a small deployment, whose events repeat every few KiB. With 100
 *        accounts, those of the slower polls are 350 KiB apart. Lazy matching comes within 2 % of zstd's
 *        optimal parser on a console's events, at a third of the time.
 *        COMPRESS_BALANCED takes a fifth of that time for 6 % more bytes, and COMPRESS_FASTEST a fifteenth.
 * Rules: frames have no checksum, so that an empty block can end a torn one. The SHA-256 chain and
 *        the index detect damage instead.
 * See:   docs/develop/stored-formats.md "Recording"; RFC 8878
 */
#include "compress.h"

#include <openssl/evp.h>
#include <zstd.h>

#include "farshore/base/array.h"
#include "farshore/base/hex.h"

#define CHAIN_LOG 17
#define MATCH_BYTES 5
#define KEPT_BYTES (256 << 10)

static enum fs_status zstd_status(size_t code, struct err *err)
{
    return ZSTD_isError(code) ? err_set(err, ST_NO_MEMORY, "zstd: %s", ZSTD_getErrorName(code))
                              : ST_OK;
}

static enum fs_status set_up(ZSTD_CCtx *zstd, struct err *err)
{
    static const struct {
        ZSTD_cParameter parameter;
        int value;
    } values[] = {{ZSTD_c_compressionLevel, 16},
                  {ZSTD_c_chainLog, CHAIN_LOG},
                  {ZSTD_c_minMatch, MATCH_BYTES},
                  {ZSTD_c_checksumFlag, 0}};
    for (size_t i = 0; i < ARRAY_COUNT(values); i++) {
        TRY(zstd_status(ZSTD_CCtx_setParameter(zstd, values[i].parameter, values[i].value), err));
    }
    return ST_OK;
}

enum fs_status compress_init(struct compressor *compressor, struct err *err)
{
    compressor->zstd = ZSTD_createCCtx();
    compressor->hash = EVP_MD_CTX_new();
    strbuf_init(&compressor->out, alloc_heap());
    if (compressor->zstd == NULL || compressor->hash == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    return set_up(compressor->zstd, err);
}

void compress_destroy(struct compressor *compressor)
{
    ZSTD_freeCCtx(compressor->zstd);
    EVP_MD_CTX_free(compressor->hash);
    strbuf_destroy(&compressor->out);
}

enum fs_status compress_begin(struct compressor *compressor, enum compress_effort effort,
                              struct err *err)
{
    static const struct {
        int strategy, search_log, hash_log, window_log;
    } efforts[] = {[COMPRESS_SMALLEST] = {ZSTD_btlazy2, 7, 14, 17},
                   [COMPRESS_BALANCED] = {ZSTD_lazy2, 4, 15, 17},
                   [COMPRESS_WIDE] = {ZSTD_lazy2, 4, 17, 20},
                   [COMPRESS_FASTEST] = {ZSTD_dfast, 7, 14, 17}};
    ZSTD_CCtx *zstd = compressor->zstd;
    strbuf_reset(&compressor->out);
    if (EVP_DigestInit_ex(compressor->hash, EVP_sha256(), NULL) != 1) {
        return err_set(err, ST_UNSUPPORTED, "SHA-256 failed");
    }
    TRY(zstd_status(ZSTD_CCtx_reset(zstd, ZSTD_reset_session_only), err));
    TRY(zstd_status(ZSTD_CCtx_setParameter(zstd, ZSTD_c_strategy, efforts[effort].strategy), err));
    TRY(zstd_status(ZSTD_CCtx_setParameter(zstd, ZSTD_c_searchLog, efforts[effort].search_log),
                    err));
    TRY(zstd_status(ZSTD_CCtx_setParameter(zstd, ZSTD_c_hashLog, efforts[effort].hash_log), err));
    return zstd_status(ZSTD_CCtx_setParameter(zstd, ZSTD_c_windowLog, efforts[effort].window_log),
                       err);
}

static enum fs_status compress_stream(struct compressor *compressor, const char *text,
                                      size_t length, ZSTD_EndDirective how, struct err *err)
{
    ZSTD_inBuffer in = {.src = text, .size = length, .pos = 0};
    for (;;) {
        if (!strbuf_reserve(&compressor->out, ZSTD_CStreamOutSize())) {
            return err_set(err, ST_NO_MEMORY, "no memory");
        }
        ZSTD_outBuffer out = {.dst = compressor->out.text + compressor->out.length,
                              .size = compressor->out.capacity - compressor->out.length - 1,
                              .pos = 0};
        size_t left = ZSTD_compressStream2(compressor->zstd, &out, &in, how);
        if (zstd_status(left, err) != ST_OK) {
            return ST_NO_MEMORY;
        }
        compressor->out.length += out.pos;
        if (how == ZSTD_e_continue ? in.pos == in.size : left == 0) {
            return ST_OK;
        }
    }
}

enum fs_status compress_write(struct compressor *compressor, const char *text, size_t length,
                              struct err *err)
{
    return compress_stream(compressor, text, length, ZSTD_e_continue, err);
}

enum fs_status compress_flush(struct compressor *compressor, bool is_end, struct err *err)
{
    return compress_stream(compressor, "", 0, is_end ? ZSTD_e_end : ZSTD_e_flush, err);
}

bool compress_hash(struct compressor *compressor, const char *bytes, size_t count)
{
    return EVP_DigestUpdate(compressor->hash, bytes, count) == 1;
}

bool compress_hash_whole(const char *bytes, size_t count, char out[SHA256_TEXT_BYTES])
{
    unsigned char digest[EVP_MAX_MD_SIZE];
    if (EVP_Digest(bytes, count, digest, NULL, EVP_sha256(), NULL) != 1) {
        return false;
    }
    hex_print(out, digest, SHA256_TEXT_BYTES / 2);
    return true;
}

bool compress_hash_text(struct compressor *compressor, char out[SHA256_TEXT_BYTES])
{
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned int count = 0;
    if (EVP_DigestFinal_ex(compressor->hash, digest, &count) != 1) {
        return false;
    }
    hex_print(out, digest, SHA256_TEXT_BYTES / 2);
    if (compressor->out.capacity > KEPT_BYTES) {
        strbuf_destroy(&compressor->out);
    }
    return true;
}
