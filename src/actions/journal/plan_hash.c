/*
 * plan_hash.c - the hash that identifies a plan.
 *
 * Why:   core defines a plan's canonical text, but may not depend on OpenSSL.
 */
#include "farshore/actions/plan_hash.h"

#include <openssl/evp.h>

void plan_hash_text(const struct strbuf *text, char out[PLAN_HASH_BYTES])
{
    static const char digits[] = "0123456789abcdef";
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned length = 0;
    out[0] = '\0';
    if (!text->has_failed &&
        EVP_Digest(text->text, text->length, digest, &length, EVP_sha256(), NULL) == 1 &&
        2 * (size_t)length < PLAN_HASH_BYTES) {
        for (unsigned i = 0; i < length; i++) {
            out[2 * i] = digits[digest[i] >> 4];
            out[2 * i + 1] = digits[digest[i] & 15];
        }
        out[(size_t)2 * length] = '\0';
    }
}

void plan_hash(const struct plan *plan, char out[PLAN_HASH_BYTES])
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    plan_canonical(plan, &text);
    plan_hash_text(&text, out);
    strbuf_destroy(&text);
}
