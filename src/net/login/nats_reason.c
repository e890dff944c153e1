/*
 * nats_reason.c - strip the source location from a nats.c error, and spell out its errno.
 *
 * Rules: the server's own text is never changed, unless it quotes a secret.
 * See:   tests/unit/net/login/test_nats_reason.c
 */
#include "nats_reason.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"

#define NUMBER_PREFIX " error: "
#define ERRNO_MOST 4095
#define QUOTED_CHARS 6 /* a shorter match is more likely an ordinary word */

/* Skip a leading "(file.c:123): ". */
static const char *skip_location(const char *text)
{
    const char *end = text[0] == '(' ? strstr(text, "): ") : NULL;
    const char *dot = end != NULL ? strstr(text, ".c:") : NULL;
    return dot != NULL && dot < end ? end + strlen("): ") : text;
}

/* The error number that the text ends with, or 0. */
static int number_of(const char *text, size_t *kept)
{
    const char *at = strstr(text, NUMBER_PREFIX);
    if (at == NULL) {
        return 0;
    }
    const char *digits = at + strlen(NUMBER_PREFIX);
    size_t count = strspn(digits, "0123456789");
    if (count == 0 || count > 4 || digits[count] != '\0') {
        return 0;
    }
    *kept = (size_t)(digits - text);
    int number = (int)strtol(digits, NULL, 10);
    return number <= ERRNO_MOST ? number : 0;
}

void nats_reason_copy(char *out, size_t size, const char *text)
{
    const char *reason = text == NULL ? "" : skip_location(text);
    size_t kept = 0;
    int number = number_of(reason, &kept);
    const char *words = number > 0 ? system_error_text(number) : NULL;
    text_copy(out, size, reason[0] == '\0' ? "connection lost" : reason);
    if (strstr(reason, "unable to get local issuer certificate") != NULL) {
        text_copy(out, size,
                  "the server's certificate is not signed by a trusted CA "
                  "(unable to get local issuer certificate); name its CA with tls.ca, the "
                  "context's ca or --tlsca");
    }
    if (words != NULL && kept < size) {
        text_copy(out + kept, size - kept, words);
    }
}

void nats_reason_redact(char *text, const struct nats_login *login)
{
    const char *const marks[] = {"{\"", "{\\\"", "eyJ0eX", login->password, login->token};
    for (size_t i = 0; i < ARRAY_COUNT(marks); i++) {
        bool is_secret = marks[i] == login->password || marks[i] == login->token;
        if (marks[i] == NULL || (is_secret && strlen(marks[i]) < QUOTED_CHARS)) {
            continue;
        }
        /* Only the start is compared, because nats.c may have cut the rest. */
        char *at = memmem(text, strlen(text), marks[i], strnlen(marks[i], 2 * QUOTED_CHARS));
        if (at != NULL) {
            size_t length = strlen(at);
            explicit_bzero(at, length);
            memset(at, '*', length < 3 ? length : 3);
        }
    }
}
