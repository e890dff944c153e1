/*
 * provider.h - who serves DNS records: read them as they are, change them by compare-and-swap.
 *
 * One file a provider, one row of the table in src/providers/provider.c. A driver knows nothing of regions,
 * plans or locks: it gets sets of records as they were read and as they are to be, and says what came of it.
 *
 * Never      an empty set; a blind write where the provider can compare; a request sent twice.
 * Unknown    a request without a whole answer may have been made: PROVIDER_UNKNOWN, and provider_read() settles it.
 * Thread     any but the loop's: calls wait, also for the one before them at the same provider.
 * Source     docs/CONFIG.md "DNS"
 */
#ifndef FARSHORE_PROVIDERS_PROVIDER_H
#define FARSHORE_PROVIDERS_PROVIDER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/providers/record_set.h"

/* How a change is held against what was read. */
enum provider_cas {
    CAS_READ,   /* read, compare, write: somebody may come in between */
    CAS_ATOMIC, /* the provider compares by itself */
};

/* How one learns that all of the provider's servers have it. */
enum provider_settling {
    SETTLE_CHANGE,  /* the provider tells of the change (Route 53: INSYNC) */
    SETTLE_SERIAL,  /* the zone's serial has risen everywhere */
    SETTLE_OBSERVE, /* only the answers show it */
};

/* What a provider can do, said before it is needed. */
struct provider_honesty {
    const char *type; /* as the configuration has it: "powerdns" */
    enum provider_cas cas;
    enum provider_settling settling;
    bool is_atomic;      /* several records of a zone change in one moment, or none of them */
    int64_t pause_ns;    /* at least, between two requests */
    int64_t least_ttl_s; /* that it takes; 0 any */
};

enum provider_outcome {
    PROVIDER_OK,      /* it has it */
    PROVIDER_STALE,   /* what it had was not `before`: nothing was changed */
    PROVIDER_REFUSED, /* nothing was changed, `text` says why */
    PROVIDER_UNKNOWN, /* perhaps */
};

struct provider_reply {
    enum provider_outcome outcome;
    bool is_unsent;    /* REFUSED, and nothing of it can have reached the provider */
    int64_t retry_ns;  /* REFUSED because of its limits: ask again after so long; else 0 */
    char change[128];  /* the provider's id of the change, for provider_settle(); "" none */
    char request[128]; /* its id of the request, for its own log; "" none */
    char text[ERR_TEXT_BYTES];
};

/* A secret is fetched for each request, but once for a change; who asked wipes out. fetch NULL: there is none. */
struct provider_secret {
    enum fs_status (*fetch)(void *context, struct strbuf *out, struct err *err);
    void *context;
};

/* Where AWS credentials come from when the options have no key. */
enum aws_source {
    AWS_SOURCE_NONE,      /* nowhere */
    AWS_SOURCE_CLI,       /* the AWS CLI's variables and profiles */
    AWS_SOURCE_CONTAINER, /* the ECS task's or EKS pod's role */
    AWS_SOURCE_INSTANCE,  /* the EC2 instance's role */
};

struct arc_setup;

struct provider_options {
    const char *name, *type, *url, *zone, *key_name; /* as the configuration has them; copied */
    const char *key_algorithm;   /* of a bare TSIG secret; NULL the default. Not copied */
    const char *const *peers;    /* URLs of servers that are told of a change beside url; copied */
    const char *const *switches; /* ids of health checks that lead by being inverted; copied */
    size_t peer_count, switch_count;
    const char *const *command; /* exec: the program and its arguments; copied */
    size_t command_count;
    const char *directory; /* exec: where the program runs; copied. NULL: our own */
    int64_t timeout_ns;    /* exec: of one run; 0: the default */
    const char *ca_file;   /* NULL the system's */
    struct provider_secret key, secret;
    enum aws_source aws_source;
    const char *aws_profile, *aws_region; /* copied; or NULL */
    const atomic_bool *is_stopping;       /* or NULL */
    const struct arc_setup *arc;          /* for type arc; must outlive the provider */
};

struct provider;

/* Touches neither network nor secret. ST_INVALID names what is missing or wrong. */
enum fs_status provider_open(struct provider **out, const struct provider_options *options,
                             struct err *err);
void provider_close(struct provider *provider);
const struct provider_honesty *provider_honesty(const struct provider *provider);

/* What provider_read() found. provider_sets_free() frees. */
struct provider_sets {
    struct record_set *sets;
    size_t count;
    struct strbuf texts; /* where their texts lie */
};

/*
 * Read records, in one moment where the provider can.
 *
 * wanted   name and type of each; there is a set for each of them, in this order, without values where there is none.
 * Returns  ST_OK; ST_TIMEOUT when it was not told (err says by whom), ST_REFUSED for a login that it does not take,
 *          ST_NOT_FOUND without such a zone, ST_UNSUPPORTED for a kind of record that is never changed here.
 * Limits   a throttled read is repeated with back-off for up to a minute, never sooner than the provider asks. If the
 *          provider asks for a longer wait, it returns ST_TIMEOUT at once, and so does every read until that wait is over.
 */
enum fs_status provider_read(struct provider *provider, const struct record_set *wanted,
                             size_t count, struct provider_sets *out, struct err *err);
void provider_sets_free(struct provider_sets *sets);

/* The same, until then (clock_mono_ns()) at most: beyond it no request is sent, nor waited for. */
enum fs_status provider_read_until(struct provider *provider, int64_t mono_end_ns,
                                   const struct record_set *wanted, size_t count,
                                   struct provider_sets *out, struct err *err);

/* When the back-off after the last throttled read ends or ended (clock_mono_ns()); 0: none was throttled. Never waits. */
int64_t provider_throttled_until(const struct provider *provider);

/*
 * The whole zone as the provider tells it, for a person who has to bring it back by hand.
 *
 * Returns  ST_OK, within 30 s; else err says why there is none, and out is of no use. No change waits for that.
 */
enum fs_status provider_snapshot(struct provider *provider, struct strbuf *out, struct err *err);

/*
 * Append the requests that provider_swap() would send, secrets left out: "PATCH https://…/zones/example.org.", a new line, the
 * body. Pure; texts that only the moment tells stand in it as {name}.
 */
enum fs_status provider_print(const struct provider *provider, const struct record_change *changes,
                              size_t count, const char *note, struct strbuf *out, struct err *err);

/*
 * Change records from `before` to `after`, all of them in one request where is_atomic.
 *
 * note     epoch, operator and run, for the provider's comment field where it has one.
 * Returns  ST_OK: reply tells, also of a login that is not taken or a server that is not there. ST_INVALID for an empty
 *          set or a TTL that the provider does not take, ST_NO_MEMORY: nothing was sent.
 */
enum fs_status provider_swap(struct provider *provider, const struct record_change *changes,
                             size_t count, const char *note, struct provider_reply *reply,
                             struct err *err);

/*
 * Hear the provider's own health checks before changes are made: out receives a doubt for each of them. Slow: some seconds
 * where there are checks. What could not be heard is said, and is no reason against a change.
 */
void provider_doubt(struct provider *provider, const struct record_change *changes, size_t count,
                    struct record_doubt *out);

/* Only the doubts that need no request, because they follow from what was read. False: the provider has none. */
bool provider_offline_doubt(struct provider *provider, const struct record_change *changes,
                            size_t count, struct record_doubt *out);

enum provider_access {
    ACCESS_NOT_CHECKED, /* the provider has no harmless way to tell, or did not answer */
    ACCESS_GRANTED,
    ACCESS_DENIED,
};

/*
 * May the login make these changes? It sends only what cannot change a record, a serial or a health check.
 *
 * changes  a flip as provider_swap() would get it.
 * text     receives how that was verified, why it is denied, or why it was not checked.
 */
enum provider_access provider_check_access(struct provider *provider,
                                           const struct record_change *changes, size_t count,
                                           char text[ERR_TEXT_BYTES]);

/*
 * Do all servers of the provider have the change by now?
 *
 * Returns  ST_OK yes; ST_AGAIN not yet (ask again after honesty's pause); ST_TIMEOUT not told; ST_UNSUPPORTED: only
 *          the answers show it. ST_REFUSED: it has the change, and err says why traffic does not follow yet.
 */
enum fs_status provider_settle(struct provider *provider, const char *change, struct err *err);

#endif
