/*
 * nats_version.c - the linked nats.c, and the features and fixes that it lacks.
 *
 * See:   docs/develop/architecture.md "Threads"; tests/e2e/test_habits.py
 */
#include "farshore/net/nats_version.h"

#include <stdint.h>

#include <nats/nats.h>

#include "farshore/base/array.h"

#define NEVER UINT32_MAX

static const struct {
    uint32_t since; /* the first version that has it, as in NATS_VERSION_NUMBER */
    const char *text;
} features[] = {
    {0x030800, "the fix for a busy loop during a slow login (3.8.0); farshore adds its own"},
    {0x030900, "TLS handshake first: handshake_first, tls_first, --tlsfirst (3.9.0)"},
    {0x030b00, "a lock between TLS reads and writes (3.11.0); farshore adds its own"},
    {NEVER, "WebSocket: use nats:// or tls:// URLs, not ws:// or wss://"},
};

void nats_version_print(FILE *stream)
{
    uint32_t linked = nats_GetVersionNumber();
    (void)fprintf(stream, "nats.c %s", nats_GetVersion());
    if (linked != NATS_VERSION_NUMBER) {
        (void)fprintf(stream, " (farshore was built with %s)", NATS_VERSION_STRING);
    }
    (void)fputc('\n', stream);
    for (size_t i = 0; i < ARRAY_COUNT(features); i++) {
        if (linked < features[i].since) {
            (void)fprintf(stream, "  lacks %s\n", features[i].text);
        }
    }
}
