/*
 * decode_accountz.c - when an account's JWT was issued, and when it expires.
 *
 * See: src/feeds/monitor/feed_expiry.c; tests/fuzz/fuzz_feeds_accountz.c
 */
#include <string.h>

#include "decode.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"

static int64_t time_of(struct json_span detail, const char *path)
{
    return wide_scale(wide_signed(json_u64(detail, path)), NS_PER_S, 1);
}

void decode_accountz(const char *text, size_t length, const struct event_sink *out)
{
    struct json_span detail = json_get(json_span(text, length), "data.account_detail");
    char key[ACCOUNT_BYTES];
    if (json_has(detail, "decoded_jwt") &&
        json_get_text(detail, "account_name", key, sizeof(key)) &&
        text_is_clean(key, strlen(key))) {
        const struct evt_account_expiry expiry = {
            .account_key = key,
            .issued_at_ns = time_of(detail, "decoded_jwt.iat"),
            .expires_at_ns = time_of(detail, "decoded_jwt.exp")};
        out->put(out->context,
                 &(struct event){.type = EVT_ACCOUNT_EXPIRY, .u.account_expiry = expiry});
    }
}
