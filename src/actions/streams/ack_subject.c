/*
 * ack_subject.c - parse "$JS.ACK.STREAM.CONSUMER.DELIVERED.SEQ.CONSUMED.TIME.PENDING".
 *
 * Facts: servers may insert a domain and an account hash after ACK, and then add a token at the
 *        end. The short form has 9 tokens, and the long form 11 or more.
 * See:   stream_reader.c; tests/fuzz/fuzz_actions_ack_subject.c
 */
#include "farshore/actions/ack_subject.h"

#include <string.h>

#include "farshore/base/number.h"
#include "farshore/core/formats/js_api.h"

#define TOKENS_MOST 16
#define SHORT_TOKENS 9
#define LONG_TOKENS 11
#define SHORT_SEQ 5 /* index of the SEQ token */
#define LONG_SEQ 7

struct token {
    const char *text;
    size_t length;
};

static bool read_number(const struct token *token, uint64_t *out)
{
    return number_parse_u64(token->text, token->length, out);
}

bool ack_subject_read(const char *subject, struct ack_subject *out)
{
    struct token tokens[TOKENS_MOST];
    size_t count = 0;
    if (js_subject_after(subject, JS_ACK) == NULL) {
        return false;
    }
    for (const char *at = subject; count < TOKENS_MOST; at++) {
        tokens[count] = (struct token){at, strcspn(at, ".")};
        at += tokens[count++].length;
        if (*at == '\0') {
            break;
        }
    }
    if (count != SHORT_TOKENS && count < LONG_TOKENS) {
        return false;
    }
    const struct token *numbers = &tokens[count == SHORT_TOKENS ? SHORT_SEQ : LONG_SEQ];
    out->stream = numbers[-3].text;
    out->stream_bytes = numbers[-3].length;
    out->consumer = numbers[-2].text;
    out->consumer_bytes = numbers[-2].length;
    return read_number(&numbers[0], &out->seq) && read_number(&numbers[1], &out->consumed) &&
           number_parse_i64(numbers[2].text, numbers[2].length, &out->at_ns) &&
           read_number(&numbers[3], &out->pending);
}
