/*
 * plan_hash.c - the hash that identifies a plan.
 *
 * Why:   core defines a plan's canonical text, but may not depend on OpenSSL.
 */
#include "farshore/actions/plan_hash.h"

#include "farshore/net/digest.h"

void plan_hash_text(const struct strbuf *text, char out[PLAN_HASH_BYTES])
{
    static_assert(PLAN_HASH_BYTES >= DIGEST_HEX_BYTES, "a plan's hash is a whole SHA-256");
    if (text->has_failed || !digest_hex(text->text, text->length, out)) {
        out[0] = '\0';
    }
}

void plan_hash(const struct plan *plan, char out[PLAN_HASH_BYTES])
{
    TEXT_BUF(text);
    plan_canonical(plan, &text);
    plan_hash_text(&text, out);
}
