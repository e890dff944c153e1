/*
 * sigv4.c - AWS Signature Version 4 over OpenSSL's SHA-256.
 *
 * Why:   libcurl can sign, but each version fails on different requests, and none can correct the
 *        clock.
 * How:   the canonical request is hashed, and the hash is signed with a key derived from the
 *        secret, the day, the region and the service.
 * See:   tests/unit/providers/route53/test_sigv4.c: the vectors that AWS publishes
 */
#include "sigv4.h"

#include <string.h>

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "farshore/base/assert.h"
#include "farshore/base/duration.h"
#include "farshore/base/hex.h"
#include "farshore/net/digest.h"

#define HASH_BYTES 32
#define HEX_BYTES (2 * HASH_BYTES + 1)
#define DAY_BYTES 8
#define SECRET_BYTES 256 /* AWS's are 40 */
#define ALGORITHM "AWS4-HMAC-SHA256"

static const char prefix[] = "AWS4";

static bool is_unreserved(unsigned char byte)
{
    return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') ||
           (byte >= '0' && byte <= '9') || (byte != '\0' && strchr("-_.~", byte) != NULL);
}

static void put_encoded(struct strbuf *out, const char *text, const char *also_plain)
{
    static const char hex[] = "0123456789ABCDEF";
    for (; *text != '\0'; text++) {
        unsigned char byte = (unsigned char)*text;
        if (is_unreserved(byte) || strchr(also_plain, byte) != NULL) {
            strbuf_put_char(out, (char)byte);
        } else {
            const char code[] = {'%', hex[byte >> 4], hex[byte & 15]};
            strbuf_put_bytes(out, code, sizeof(code));
        }
    }
}

/* A byte's sort order once encoded: '%' comes before every unreserved character. */
static int rank(unsigned char byte)
{
    return is_unreserved(byte) ? byte + 256 : byte;
}

static int compare_encoded(const char *a, const char *b)
{
    while (*a != '\0' && *a == *b) {
        a++;
        b++;
    }
    return rank((unsigned char)*a) - rank((unsigned char)*b);
}

static bool is_before(const struct sigv4_pair *a, const struct sigv4_pair *b)
{
    int order = compare_encoded(a->name, b->name);
    return order < 0 || (order == 0 && compare_encoded(a->value, b->value) < 0);
}

void sigv4_put_query(struct strbuf *out, const struct sigv4_pair *query, size_t count)
{
    const struct sigv4_pair *sorted[SIGV4_QUERY_MAX];
    FS_ASSERT(count <= SIGV4_QUERY_MAX);
    for (size_t i = 0; i < count; i++) {
        size_t at = i;
        for (; at > 0 && is_before(&query[i], sorted[at - 1]); at--) {
            sorted[at] = sorted[at - 1];
        }
        sorted[at] = &query[i];
    }
    for (size_t i = 0; i < count; i++) {
        strbuf_put(out, i > 0 ? "&" : "");
        put_encoded(out, sorted[i]->name, "");
        strbuf_put_char(out, '=');
        put_encoded(out, sorted[i]->value, "");
    }
}

void sigv4_print_time(char out[SIGV4_TIME_BYTES], int64_t at_ns)
{
    char iso[DURATION_TEXT_BYTES];
    size_t length = 0;
    time_print_iso(iso, at_ns);
    for (const char *c = iso; *c != '\0' && *c != '.' && length < SIGV4_TIME_BYTES - 2; c++) {
        if (*c != '-' && *c != ':') {
            out[length++] = *c;
        }
    }
    out[length++] = 'Z';
    out[length] = '\0';
}

bool sigv4_read_date(const char *text, size_t length, int64_t *out_ns)
{
    static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    char iso[] = "YYYY-MM-DDThh:mm:ssZ";
    if (length != strlen("Sun, 30 Aug 2015 12:36:00 GMT") || memcmp(text + 25, " GMT", 4) != 0) {
        return false;
    }
    int month = 1;
    while (month <= 12 && memcmp(months + 3 * (month - 1), text + 8, 3) != 0) {
        month++;
    }
    if (month > 12) {
        return false;
    }
    memcpy(iso, text + 12, 4);
    iso[5] = (char)('0' + month / 10);
    iso[6] = (char)('0' + month % 10);
    memcpy(iso + 8, text + 5, 2);
    memcpy(iso + 11, text + 17, 8);
    return time_parse_rfc3339(iso, strlen(iso), out_ns);
}

static bool put_canonical(struct strbuf *out, const struct sigv4_request *request,
                          const char *signed_names)
{
    char body[HEX_BYTES];
    strbuf_put_parts(out, (const char *const[]){request->method, "\n", NULL});
    put_encoded(out, request->path, "/");
    strbuf_put_char(out, '\n');
    sigv4_put_query(out, request->query, request->query_count);
    strbuf_put_char(out, '\n');
    for (size_t i = 0; i < request->header_count; i++) {
        strbuf_put_parts(out, (const char *const[]){request->headers[i].name, ":",
                                                    request->headers[i].value, "\n", NULL});
    }
    if (!digest_hex(request->body != NULL ? request->body : "", request->body_bytes, body)) {
        return false;
    }
    strbuf_put_parts(out, (const char *const[]){"\n", signed_names, "\n", body, NULL});
    return true;
}

/* hash = HMAC(key, text); the key may be hash itself. */
static bool mac(unsigned char hash[HASH_BYTES], const void *key, size_t key_bytes, const char *text,
                size_t text_bytes)
{
    unsigned char fresh[EVP_MAX_MD_SIZE];
    bool is_made = HMAC(EVP_sha256(), key, (int)key_bytes, (const unsigned char *)text, text_bytes,
                        fresh, NULL) != NULL;
    memcpy(hash, fresh, HASH_BYTES);
    explicit_bzero(fresh, sizeof(fresh));
    return is_made;
}

/* The signature of text: a chain of keys that begins with the secret. */
static bool sign_text(const struct sigv4_signer *signer, const char *text, size_t text_bytes,
                      char out[HEX_BYTES])
{
    char first[SECRET_BYTES + sizeof(prefix)];
    unsigned char hash[HASH_BYTES] = {0};
    size_t secret_bytes = strlen(signer->secret);
    memcpy(first, prefix, sizeof(prefix) - 1);
    memcpy(first + sizeof(prefix) - 1, signer->secret, secret_bytes);
    bool is_signed = mac(hash, first, sizeof(prefix) - 1 + secret_bytes, signer->time, DAY_BYTES) &&
                     mac(hash, hash, HASH_BYTES, signer->region, strlen(signer->region)) &&
                     mac(hash, hash, HASH_BYTES, signer->service, strlen(signer->service)) &&
                     mac(hash, hash, HASH_BYTES, "aws4_request", strlen("aws4_request")) &&
                     mac(hash, hash, HASH_BYTES, text, text_bytes);
    hex_print(out, hash, HASH_BYTES);
    explicit_bzero(first, sizeof(first));
    explicit_bzero(hash, sizeof(hash));
    return is_signed;
}

/* What is signed: the moment, the scope and the hash of the canonical request. */
static bool put_to_sign(struct strbuf *out, const struct sigv4_signer *signer, const char *scope,
                        const struct strbuf *canonical)
{
    char hash[HEX_BYTES];
    if (!digest_hex(canonical->text, canonical->length, hash)) {
        return false;
    }
    strbuf_put_parts(
        out, (const char *const[]){ALGORITHM, "\n", signer->time, "\n", scope, "\n", hash, NULL});
    return true;
}

enum fs_status sigv4_sign(const struct sigv4_signer *signer, const struct sigv4_request *request,
                          struct strbuf *out, struct err *err)
{
    char signature[HEX_BYTES];
    FS_ASSERT(strlen(signer->time) == SIGV4_TIME_BYTES - 1);
    if (strlen(signer->secret) > SECRET_BYTES) {
        return err_set(err, ST_INVALID, "the secret key is too long for an AWS key");
    }
    TEXT_BUF_IN(names, out->alloc);
    TEXT_BUF_IN(scope, out->alloc);
    SECRET_BUF(canonical); /* holds the session token */
    TEXT_BUF_IN(text, out->alloc);
    for (size_t i = 0; i < request->header_count; i++) {
        strbuf_put_parts(&names,
                         (const char *const[]){i > 0 ? ";" : "", request->headers[i].name, NULL});
    }
    strbuf_put_bytes(&scope, signer->time, DAY_BYTES);
    strbuf_put_parts(&scope, (const char *const[]){"/", signer->region, "/", signer->service,
                                                   "/aws4_request", NULL});
    if (!put_canonical(&canonical, request, names.text) ||
        !put_to_sign(&text, signer, scope.text, &canonical) ||
        !sign_text(signer, text.text, text.length, signature)) {
        return err_set(err, ST_UNSUPPORTED, "OpenSSL has no SHA-256 here");
    }
    strbuf_put_parts(out, (const char *const[]){ALGORITHM, " Credential=", signer->key_id, "/",
                                                scope.text, ", SignedHeaders=", names.text,
                                                ", Signature=", signature, NULL});
    if (names.has_failed || scope.has_failed || canonical.has_failed || text.has_failed ||
        out->has_failed) {
        return err_no_memory(err);
    }
    return ST_OK;
}
