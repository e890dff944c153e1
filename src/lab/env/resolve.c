/*
 * resolve.c - a blocking query of one DNS server, on a loop of its own.
 *
 * Why:   the system's resolver cannot use another port, and does not return the TTL.
 */
#include "resolve.h"

#include <stdio.h>
#include <string.h>

#include <ev.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/net/dns_wire.h"
#include "farshore/net/resolver.h"

struct lookup {
    char name[WIRE_NAME_BYTES]; /* with its last dot */
    struct resolved *out;
    bool is_done, is_found;
};

static void take_answer(void *context, const struct resolver_answer *reply)
{
    struct lookup *lookup = context;
    struct wire_answer answer;

    TEXT_BUF(values);
    lookup->is_done = true;
    lookup->is_found =
        reply->outcome == RESOLVER_ANSWERED &&
        wire_answer_read(reply->bytes, reply->length, lookup->name, WIRE_A, &answer, &values) &&
        answer.value_count > 0 && values.length < RESOLVE_BYTES;
    if (lookup->is_found) {
        text_copy(lookup->out->addresses, RESOLVE_BYTES, values.text);
        lookup->out->ttl_ms = (int64_t)answer.ttl_s * 1000;
    }
}

bool resolve_host(int port, const char *host, int timeout_ms, struct resolved *out)
{
    char address[32];
    struct lookup lookup = {.out = out};
    struct resolver *resolver = NULL;
    const struct resolver_options options = {
        .loop = ev_loop_new(EVFLAG_AUTO),
        .address = address,
        .is_recursive = true,
        .wait_ns = timeout_ms * NS_PER_MS / 3, /* the second try waits twice as long */
    };

    if (options.loop == NULL) {
        return false;
    }
    (void)snprintf(address, sizeof(address), "127.0.0.1:%d", port);
    (void)snprintf(lookup.name, sizeof(lookup.name), "%s.", host);
    if (resolver_open(&resolver, &options, NULL) == ST_OK) {
        resolver_query(resolver, lookup.name, WIRE_A, take_answer, &lookup);
        while (!lookup.is_done) {
            ev_run(options.loop, EVRUN_ONCE);
        }
    }
    resolver_close(resolver);
    ev_loop_destroy(options.loop);
    return lookup.is_found;
}

bool resolved_has(const struct resolved *resolved, const char *address)
{
    size_t length = strlen(address);

    for (const char *at = resolved->addresses; *at != '\0';) {
        size_t word = strcspn(at, " ");
        if (word == length && strncmp(at, address, length) == 0) {
            return true;
        }
        at += word + (at[word] == ' ' ? 1 : 0);
    }
    return false;
}
