/*
 * provider.h - DNS providers: read records, and change them by compare-and-swap.
 *
 * Each type in provider_list.h has a driver. A driver knows no regions,
 * plans or locks: it gets record sets as they were read and as they should be, and reports the
 * outcome.
 *
 * Rules: never write an empty set, write blindly where the provider can compare, or repeat a write
 *        without reading first. A write without a complete response is PROVIDER_UNKNOWN; use
 *        provider_read().
 * Thread: any but the loop's. Calls block, and those to one provider run one at a time.
 * See:   docs/reference/dns-providers.md
 */
#ifndef FARSHORE_PROVIDERS_PROVIDER_H
#define FARSHORE_PROVIDERS_PROVIDER_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/providers/record_set.h"

/* How a change is compared with what was read. */
enum provider_cas {
    CAS_READ,   /* read, compare, write: another writer may intervene */
    CAS_ATOMIC, /* the provider compares by itself */
};

/* How to learn that all of the provider's servers have a change. */
enum provider_settling {
    SETTLE_CHANGE,  /* the provider reports it (Route 53: INSYNC) */
    SETTLE_SERIAL,  /* the zone's serial has risen everywhere */
    SETTLE_OBSERVE, /* only the answers show it */
};

/* All that differs between the types of provider. Code outside a driver reads these, and never tests the type. */
struct provider_traits {
    const char *type; /* as in provider_list.h and the configuration: "powerdns" */

    /* What the configuration must or may have. */
    bool needs_url, needs_zone;
    bool is_zone_name; /* `zone` is never an id, even without a dot */
    bool runs_command; /* it needs `command`, allows `timeout`, and has no url, peers or key */
    bool has_tsig_key; /* the key may be a file of tsig-keygen */
    bool has_aliases;  /* a value may be an alias (core/util/alias.h) */
    bool has_switches; /* it allows `switches` */
    bool has_routing_controls; /* it allows `endpoints` and `routing_controls` */

    /* How its records are watched. */
    bool may_be_weighted;  /* an answer may have only a part of a region's values */
    bool has_resolvers;    /* `servers` are resolvers, even without `private` */
    bool has_own_failover; /* only its API shows whether a flip would help */

    /* How they are changed. */
    enum provider_cas cas;
    enum provider_settling settling;
    bool is_atomic;      /* several records of a zone change together, or not at all */
    int64_t pause_ns;    /* minimum between two requests */
    int64_t least_ttl_s; /* lowest TTL that it accepts; 0 any */
    /* NULL unless its API runs in one AWS region. Either argument may be NULL; the result is static. */
    const char *(*control_plane_region)(const char *url, const char *aws_region);
};

/* The traits of the type with this number in provider_list.h; NULL past the last. */
const struct provider_traits *provider_traits_at(size_t number);

enum provider_outcome {
    PROVIDER_OK,      /* applied */
    PROVIDER_STALE,   /* the record differs from `before`: nothing was changed */
    PROVIDER_REFUSED, /* nothing was changed, `text` says why */
    PROVIDER_UNKNOWN, /* may or may not have been applied */
};

struct provider_reply {
    enum provider_outcome outcome;
    bool is_unsent;    /* REFUSED, and nothing of it can have reached the provider */
    int64_t retry_ns;  /* REFUSED by a rate limit: when to retry; else 0 */
    char change[128];  /* the provider's id of the change, for provider_settle(); "" none */
    char request[128]; /* its id of the request, for its own log; "" none */
    char text[ERR_TEXT_BYTES];
};

/* A secret is fetched for each request, or once for a change; the caller wipes `out`. fetch is NULL
 * if there is none. */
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
    const char *const *peers;    /* URLs of further servers that get each change; copied */
    const char *const *switches; /* ids of health checks that route by inversion; copied */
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

/* Uses no network and fetches no secret. ST_INVALID names what is missing or wrong. */
enum fs_status provider_open(struct provider **out, const struct provider_options *options,
                             struct err *err);
void provider_close(struct provider *provider);
const struct provider_traits *provider_traits(const struct provider *provider);

/* What provider_read() found. provider_sets_free() frees. */
struct provider_sets {
    struct record_set *sets;
    size_t count;
    struct strbuf texts; /* holds their strings */
};

/*
 * Read records, atomically where the provider can.
 *
 * wanted   names and types. Each gets a set, in this order; a missing record has no values.
 * Returns  ST_OK; ST_TIMEOUT without a usable response; ST_REFUSED for a rejected login;
 *          ST_NOT_FOUND for a missing zone; ST_UNSUPPORTED for a kind of record that farshore never
 *          changes.
 * Limits   a throttled read is retried with back-off for up to a minute, never sooner than the
 *          provider asks. If it asks for longer, every read returns ST_TIMEOUT at once until then.
 *          An HTTP request that fails for a transient reason gets up to five attempts.
 */
enum fs_status provider_read(struct provider *provider, const struct record_set *wanted,
                             size_t count, struct provider_sets *out, struct err *err);
void provider_sets_free(struct provider_sets *sets);

/* The same, but nothing is sent or awaited after mono_end_ns (clock_mono_ns()). */
enum fs_status provider_read_until(struct provider *provider, int64_t mono_end_ns,
                                   const struct record_set *wanted, size_t count,
                                   struct provider_sets *out, struct err *err);

/* A deadline that moves while a read of many requests keeps getting responses. */
struct provider_deadline {
    int64_t mono_end_ns;
    int64_t (*on_progress)(void *context); /* returns the new end, on the reading thread; or NULL */
    void *context;
};

enum fs_status provider_read_within(struct provider *provider,
                                    const struct provider_deadline *deadline,
                                    const struct record_set *wanted, size_t count,
                                    struct provider_sets *out, struct err *err);

/* When the back-off after the last throttled read ends or ended (clock_mono_ns()); 0: none was throttled. Never waits. */
int64_t provider_throttled_until(const struct provider *provider);

/* Export the whole zone, for restoring it by hand. Returns ST_OK within 30 s; after an error, `out`
 * is unusable. No change depends on it. */
enum fs_status provider_snapshot(struct provider *provider, struct strbuf *out, struct err *err);

/* Append the requests that provider_write() would send, without secrets: a line such as "PATCH
 * https://…/zones/example.org.", then the body. Pure; values known only later appear as {name}. */
enum fs_status provider_print(const struct provider *provider, const struct record_change *changes,
                              size_t count, const char *note, struct strbuf *out, struct err *err);

/*
 * Change records from `before` to `after`, in one request if is_atomic.
 *
 * note     epoch, operator and run, for the provider's comment field if it has one.
 * Returns  ST_OK with the outcome in reply, even for a rejected login or an unreachable server.
 *          Nothing was sent after ST_NO_MEMORY, or ST_INVALID (an empty set, or an unsupported
 *          TTL).
 */
enum fs_status provider_write(struct provider *provider, const struct record_change *changes,
                              size_t count, const char *note, struct provider_reply *reply,
                              struct err *err);

/*
 * Query the provider's own health checks before a change; `out` gets one warning for each change.
 * This may take seconds. A check that cannot be read is mentioned, but does not count as unhealthy.
 */
void provider_warning(struct provider *provider, const struct record_change *changes, size_t count,
                      struct record_warning *out);

/* Only the warnings that follow from what was read, without a request. False if the driver has
 * none. */
bool provider_offline_warning(struct provider *provider, const struct record_change *changes,
                              size_t count, struct record_warning *out);

enum provider_access {
    ACCESS_NOT_CHECKED, /* there is no harmless test, or no response */
    ACCESS_GRANTED,
    ACCESS_DENIED,
};

/*
 * May the login make these changes? It sends only what cannot change a record, a serial or a health check.
 *
 * changes  a flip as provider_write() would get it.
 * text     receives how that was verified, why it is denied, or why it was not checked.
 */
enum provider_access provider_check_access(struct provider *provider,
                                           const struct record_change *changes, size_t count,
                                           char text[ERR_TEXT_BYTES]);

/*
 * Do all of the provider's servers have the change yet?
 *
 * Returns  ST_OK if so; ST_AGAIN if not yet (retry after pause_ns); ST_TIMEOUT without a response;
 *          ST_UNSUPPORTED if only DNS answers can show it; ST_REFUSED if the change is applied but
 *          traffic does not follow yet, with the reason in err.
 */
enum fs_status provider_settle(struct provider *provider, const char *change, struct err *err);

#endif
