/*
 * provider_impl.h - the interface of a driver, and the helpers that drivers share.
 *
 * A driver gets validated changes, with names in lower case with their final dot, and values as
 * from provider_put_value(). It returns what it read in a draft (set_draft.h), which normalizes it
 * too.
 */
#ifndef FARSHORE_PROVIDERS_PROVIDER_IMPL_H
#define FARSHORE_PROVIDERS_PROVIDER_IMPL_H

#include <pthread.h>

#include "farshore/providers/provider.h"
#include "farshore/providers/provider_list.h"

/* Each function implements its namesake in provider.h, after the common checks. If write does not
 * return ST_OK, nothing was sent, and provider_write() reports a refusal. */
struct provider_driver {
    struct provider_traits traits;
    enum fs_status (*check_options)(const struct provider_options *options, struct err *err);
    /* May be NULL. After check_options: fills unset options from the environment. Their texts are copied. */
    enum fs_status (*set_defaults)(struct provider_options *options, struct err *err);
    enum fs_status (*read)(struct provider *provider, const struct record_set *wanted, size_t count,
                           struct provider_sets *out, struct err *err);
    enum fs_status (*snapshot)(struct provider *provider, struct strbuf *out, struct err *err);
    enum fs_status (*print)(const struct provider *provider, const struct record_change *changes,
                            size_t count, const char *note, struct strbuf *out, struct err *err);
    enum fs_status (*write)(struct provider *provider, const struct record_change *changes,
                            size_t count, const char *note, struct provider_reply *reply,
                            struct err *err);
    enum fs_status (*settle)(struct provider *provider, const char *change,
                             struct err *err); /* NULL: only DNS answers show it */
    /* NULL if it queries no health checks. `out` starts empty. */
    void (*warning)(struct provider *provider, const struct record_change *changes, size_t count,
                    struct record_warning *out);
    /* May be NULL. It sends no request, and leaves a warning that `out` already has. */
    void (*offline_warning)(struct provider *provider, const struct record_change *changes,
                            size_t count, struct record_warning *out);
    /* NULL if there is no harmless test. */
    enum provider_access (*check_access)(struct provider *provider,
                                         const struct record_change *changes, size_t count,
                                         char text[ERR_TEXT_BYTES]);
};

#define PROVIDER_DECLARE(number, name, separator)                                                  \
    extern const struct provider_driver provider_##name;
PROVIDER_LIST(PROVIDER_DECLARE)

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

/* A Route 53 health check whose type has been read. */
struct provider_health_check {
    char id[65];
    bool is_recovery_control;
};

struct provider {
    const struct provider_driver *driver;
    enum provider_zone zone;
    pthread_mutex_t mutex;                    /* serializes the calls */
    struct provider_options options;          /* owns its strings */
    int64_t mono_next_ns;                     /* no request before it */
    int64_t mono_end_ns;                      /* the call's deadline; INT64_MAX if none */
    const struct provider_deadline *deadline; /* of the present read; else NULL */
    int64_t retry_ns;                         /* that the last answer asked to wait for */
    _Atomic int64_t throttled_until_ns;       /* see provider_throttled_until() */
    unsigned attempts;                        /* that the last HTTP request took */
    size_t taken_bytes;                       /* response bytes read in the present call */
    int64_t clock_off_ns;                     /* its clock minus ours, after a refusal for skew */
    bool keeps_key;    /* between compare and write: fetching it may take seconds */
    struct strbuf key; /* while keeps_key; wiped afterwards */
    struct provider_credentials credentials; /* cached; key_id is empty without any */
    int64_t refresh_ns;                      /* when they are fetched again */

    int64_t mono_quota_ns; /* with a request quota: when the requests so far are paid off */
    struct provider_health_check health_checks[PROVIDER_HEALTH_CHECKS_MOST];
    size_t health_check_count;
    size_t endpoint; /* the ARC cluster endpoint to try first */
};

/* provider_open() for a driver that is not in the list. */
enum fs_status provider_open_driver(struct provider **out, const struct provider_driver *driver,
                                    const struct provider_options *options, struct err *err);

#define PROVIDER_SNAPSHOT_NS INT64_C(30000000000) /* in total, because the change waits for it */

/* Call before each request: waits for pause_ns. Send nothing after ST_AGAIN (stopping) or
 * ST_TIMEOUT (past the deadline). */
enum fs_status provider_pause(struct provider *provider, struct err *err);

/*
 * After `attempts` transient failures of a request that changes nothing: back off, for least_ns at least.
 *
 * Returns  false if there is no attempt or too little time left, or the provider is stopping.
 */
bool provider_await_retry(const struct provider *provider, unsigned attempts, int64_t least_ns);

/* A read has received one of many parts, such as a page. That may move its deadline. */
void provider_note_progress(struct provider *provider);

/* most_ns, limited to the time until the deadline; at least 1 ms. */
int64_t provider_left_ns(const struct provider *provider, int64_t most_ns);

/* Fetch a secret for one request. `out` is initialized here; always strbuf_destroy() it right after
 * use, which wipes it. ST_NOT_FOUND if none is configured. `what`, such as "key", is for err. */
enum fs_status provider_fetch(const struct provider *provider, const struct provider_secret *secret,
                              const char *what, struct strbuf *out, struct err *err);

/* Append a name in lower case, with its final dot. */
void provider_put_name(struct strbuf *out, const char *name);

/*
 * Append a value, clean and normalized: an address in its shortest form, a name as above. Returns
 * false if it is invalid for the type (it is then only cleaned), and for an alias (core/util/alias.h).
 */
bool provider_put_value(struct strbuf *out, const char *type, const char *value, size_t length);

#endif
