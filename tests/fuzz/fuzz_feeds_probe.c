/*
 * fuzz_feeds_probe.c - whatever a peer answers, a probe's word is clean, bounded and consistent.
 *
 * The input: outcome, status (two bytes), elapsed in 10 ms, then up to a zero byte the reason as
 * libcurl gives it, then the body.
 */
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/net/url.h"
#include "feeds/probe/probe_judge.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char reason[HTTP_REASON_BYTES];
    char address[64];
    struct probe_finding word;
    if (size < 4) {
        return 0;
    }
    const char *text = (const char *)data + 4;
    size_t length = size - 4;
    const char *end = memchr(text, '\0', length);
    size_t reason_length = end != NULL ? (size_t)(end - text) : length;
    size_t body_at = end != NULL ? reason_length + 1 : length;
    (void)text_clean(reason, sizeof(reason), text, reason_length);
    struct http_answer answer = {.outcome = (enum http_outcome)(data[0] % (HTTP_FAILED + 1)),
                                 .status = (data[1] << 8 | data[2]) % 1000,
                                 .body = text + body_at,
                                 .body_bytes = length - body_at,
                                 .elapsed_ns = data[3] * 10 * NS_PER_MS,
                                 .reason = reason};
    struct probe_expect wish = {.status = data[1] % 2 == 0 ? 0 : 200,
                                .text = data[2] % 2 == 0 ? NULL : "ok",
                                .timeout_ns = 1500 * NS_PER_MS,
                                .slow_ns = NS_PER_S};
    probe_evaluate(&wish, &answer, &word);
    FS_ASSERT(strlen(word.detail) < sizeof(word.detail));
    FS_ASSERT(text_is_clean(word.detail, strlen(word.detail)));
    FS_ASSERT(word.status == 0 || word.status == answer.status);
    FS_ASSERT(word.result != PROBE_OK || answer.status > 0 || answer.outcome == HTTP_CONNECTED);
    FS_ASSERT(word.rtt_ns >= -1);
    if (end != NULL) {
        url_public(address, sizeof(address), text);
        FS_ASSERT(strlen(address) < sizeof(address));
        FS_ASSERT(text_is_clean(address, strlen(address)));
    }
    return 0;
}
