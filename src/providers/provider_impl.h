/*
 * provider_impl.h - what a driver is made of, and what it need not write again.
 *
 * A driver gets names in lower case with their last dot, values as provider_value() writes them, and changes that
 * are allowed. It hands back what it was told by a draft (set_draft.h), which does the same to it.
 */
#ifndef FARSHORE_PROVIDERS_PROVIDER_IMPL_H
#define FARSHORE_PROVIDERS_PROVIDER_IMPL_H

#include <pthread.h>

#include "farshore/providers/provider.h"

/*
 * Each function does what provider.h says of the one of its name; checks that hold for all are done before.
 * Whatever swap returns but ST_OK says that nothing was sent; provider_swap() makes a refusal of it.
 */
struct provider_driver {
    struct provider_honesty honesty;
    bool has_aliases;  /* a value may be one (core/alias.h) */
    bool has_switches; /* options.switches mean something to it */
    enum fs_status (*check)(const struct provider_options *options, struct err *err);
    enum fs_status (*read)(struct provider *provider, const struct record_set *wanted, size_t count,
                           struct provider_sets *out, struct err *err);
    enum fs_status (*snapshot)(struct provider *provider, struct strbuf *out, struct err *err);
    enum fs_status (*print)(const struct provider *provider, const struct record_change *changes,
                            size_t count, const char *note, struct strbuf *out, struct err *err);
    enum fs_status (*swap)(struct provider *provider, const struct record_change *changes,
                           size_t count, const char *note, struct provider_reply *reply,
                           struct err *err);
    enum fs_status (*settle)(struct provider *provider, const char *change,
                             struct err *err); /* NULL: the answers */
    /* NULL: it has no health checks, or they are not heard. out is empty before. */
    void (*doubt)(struct provider *provider, const struct record_change *changes, size_t count,
                  struct record_doubt *out);
    /* NULL: none follows from what was read. It sends no request, and leaves a doubt that out has already. */
    void (*offline_doubt)(struct provider *provider, const struct record_change *changes,
                          size_t count, struct record_doubt *out);
    /* NULL: it has no harmless way. */
    enum provider_access (*check_access)(struct provider *provider,
                                         const struct record_change *changes, size_t count,
                                         char text[ERR_TEXT_BYTES]);
};

/* One a file; provider.c has the table. */
extern const struct provider_driver provider_exec;
extern const struct provider_driver provider_arc;
extern const struct provider_driver provider_powerdns;
extern const struct provider_driver provider_route53;
extern const struct provider_driver provider_rfc2136;

/* Credentials that are fetched together. */
struct provider_credentials {
    struct strbuf key_id, secret, token; /* token: "" none */
    int64_t expires_ns;                  /* 0: not stated */
};

/* Wipe them, and leave them empty and ready to be filled. Zeroed ones are fine. */
void provider_credentials_wipe(struct provider_credentials *credentials);

/* What is known of a zone's visibility, at a provider that has private zones. */
enum provider_zone {
    ZONE_NOT_QUERIED,
    ZONE_UNANSWERED, /* so far */
    ZONE_DENIED,     /* the login may not read it */
    ZONE_PUBLIC,
    ZONE_PRIVATE,
};

#define PROVIDER_HEALTH_CHECKS_MOST 8

/* A health check of Route 53 whose type was asked for. */
struct provider_health_check {
    char id[65];
    bool is_recovery_control;
};

struct provider {
    const struct provider_driver *driver;
    enum provider_zone zone;
    pthread_mutex_t mutex;              /* one call after the other */
    struct provider_options options;    /* its texts are ours */
    int64_t mono_next_ns;               /* no request before it */
    int64_t mono_end_ns;                /* nobody waits for it beyond; INT64_MAX: no end */
    int64_t retry_ns;                   /* that the last answer asked to wait for */
    _Atomic int64_t throttled_until_ns; /* see provider_throttled_until() */
    size_t taken_bytes;                 /* of answers to the questions of the present call */
    int64_t clock_off_ns;               /* its clock less ours, once that was why it refused */
    bool keeps_key; /* during a change that is compared here: fetching it again may take seconds */
    struct strbuf key;                       /* then; wiped behind it */
    struct provider_credentials credentials; /* cached; key_id is empty without any */
    int64_t refresh_ns;                      /* when they are fetched again */

    int64_t mono_quota_ns; /* with a request quota: when the requests so far are paid off */
    struct provider_health_check health_checks[PROVIDER_HEALTH_CHECKS_MOST];
    size_t health_check_count;
    size_t endpoint; /* index of the ARC cluster endpoint that is asked first */
};

extern const struct provider_driver provider_cloudflare;

const struct provider_driver *provider_find(const char *type);

/* provider_open() for a driver that is in no table. */
enum fs_status provider_open_driver(struct provider **out, const struct provider_driver *driver,
                                    const struct provider_options *options, struct err *err);

#define PROVIDER_SNAPSHOT_NS                                                                       \
    INT64_C(30000000000) /* all of it: users wait for the change behind it */

/* Before each request: waits for honesty's pause. ST_AGAIN: is_stopping, ST_TIMEOUT: nobody waits for it any more;
 * nothing is to be sent then. */
enum fs_status provider_pause(struct provider *provider, struct err *err);

/* How long something may take that has most_ns by itself; a moment at least. */
int64_t provider_left_ns(const struct provider *provider, int64_t most_ns);

/*
 * Fetch a secret for one request. out is begun here and wipes what it held: strbuf_destroy() it at once after use,
 * whatever this returned. ST_NOT_FOUND when none is configured; what: "key", for err.
 */
enum fs_status provider_fetch(const struct provider *provider, const struct provider_secret *secret,
                              const char *what, struct strbuf *out, struct err *err);

/* A name as all of us write it: lower case, last dot. Appended. */
void provider_put_name(struct strbuf *out, const char *name);

/* A value so that two spellings of one are equal: addresses in their shortest form, names as above. Clean. Appended;
 * false (and as it came) when it is none of that type, and for an alias (core/alias.h), which is of none. */
bool provider_put_value(struct strbuf *out, const char *type, const char *value, size_t length);

/* The table, from 0 on; NULL behind its end. */
const struct provider_driver *provider_at(size_t index);

#endif
