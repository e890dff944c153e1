/*
 * config_schema.h - the keys of the configuration as data.
 *
 * A key is one line in a table of config_schema.c: its name, what its value is, where it goes and
 * what it is for. The parser, `farshore config --help` and the tests walk the same tables.
 */
#ifndef FARSHORE_CONFIG_CONFIG_SCHEMA_H
#define FARSHORE_CONFIG_CONFIG_SCHEMA_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/status.h"
#include "farshore/config/config_types.h"
#include "farshore/core/formats/names.h"

enum config_kind {
    KIND_INT,          /* int64_t, between least and most */
    KIND_BOOL,         /* bool */
    KIND_DURATION,     /* int64_t nanoseconds, at least `least` */
    KIND_SIZE,         /* int64_t bytes, at least `least` */
    KIND_WORD,         /* unsigned, one of `words` */
    KIND_TEXT,         /* const char *, printable */
    KIND_NAME,         /* letters, digits, - _ . */
    KIND_PATH,         /* of a file */
    KIND_NATS_URL,     /* nats://host[:port] or tls:// */
    KIND_WEB_URL,      /* http:// or https:// */
    KIND_PROVIDER_URL, /* http://, https:// or dns:// */
    KIND_HOST_PORT,    /* host:port */
    KIND_ADDRESS,      /* an IP address */
    KIND_RESOLVER,     /* "system" or an address with an optional port */
    KIND_DOMAIN,       /* a full domain name; stored with its last dot */
    KIND_SUBJECT,      /* a literal NATS subject, or null */
    KIND_STREAM,       /* account/stream; a trailing * matches any suffix */
    KIND_NAMESPACE,    /* of Kubernetes: an RFC 1123 label */
    KIND_KUBE_NAME,    /* of a Kubernetes object: an RFC 1123 subdomain */
    KIND_WORKLOAD,     /* NAMESPACE/NAME */
    KIND_KUBE_STEP,    /* freeze, restore, sync, scale or secrets */
    KIND_PRICE,        /* a decimal number, stored as it is written */
    KIND_SECRET,       /* struct config_secret, from `source` */
    KIND_LIST,         /* struct config_list of const char *, each of kind `item` */
    KIND_MAP,          /* a struct of its own, by `map` */
    KIND_ROWS,         /* struct config_list of rows by `map` */
    KIND_ONE_OR_ROWS,  /* the same, where a single mapping is a list of one row */
    KIND_TARGETS,      /* region: [values] */
};

struct config_map;

struct config_key {
    const char *name;
    enum config_kind kind;
    bool is_required;
    bool is_always_shown;  /* `config show` prints false, 0 or an empty list too */
    bool ignores_case;     /* a text that is stored in lower case */
    bool is_arguments;     /* a list that becomes a program's argv */
    bool has_placeholders; /* a URL in which {name} may also be a part of the host */
    bool is_alternative;   /* a map whose defaults do not apply unless it is given */
    const char *only_with; /* a map is validated and used only if it has this key */
    enum secret_source source;
    enum config_kind item;
    size_t offset;       /* in the struct of the map */
    size_t place_offset; /* where to store the value's position; 0 for nowhere */
    const struct config_map *map;
    const struct name_table *words;
    int64_t least, most;
    const char *help;
};

/* Each struct described begins with its struct config_place. */
struct config_map {
    const char *name; /* as messages call it */
    const struct config_key *keys;
    size_t count; /* at most 64 */
    size_t bytes; /* of the struct */
};

extern const struct config_map config_schema;
extern const struct config_map config_step_map;
extern const struct name_table config_http_methods;

/* What a kind of value looks like: "a duration such as 90s". */
const char *config_kind_help(enum config_kind kind);

/*
 * Check a scalar of one of the text kinds.
 *
 * Returns NULL when it is valid, else what is wrong with it, without the value itself.
 */
const char *config_value_problem(enum config_kind kind, const char *text, size_t length);

/* Checks between keys: names, references, what needs what. */
struct config_problems;
void config_cross_check(const struct config *config, struct config_problems *problems);

/* Give each region the top-level `nats` settings that it does not set itself. */
void config_share_nats(struct config *config);

/* Fill in the defaults of probes and controls; check them. */
void config_fill_probes(struct config *config);
void config_check_probes(const struct config *config, struct config_problems *problems);

/* Give each webhook its defaults. */
void config_fill_webhooks(struct config *config);

/* Defaults and checks of the `kubernetes` section. Filling returns ST_OK or ST_NO_MEMORY. */
enum fs_status config_fill_kube(struct config *config);
void config_check_kube(const struct config *config, struct config_problems *problems);

/* The same for failover.steps. Filling needs a valid file. */
enum fs_status config_fill_steps(struct config *config);
void config_check_steps(const struct config *config, struct config_problems *problems);

/* The text in the file of a value that was expanded from ${NAME}; NULL for any other value. `value`
 * is a string of the config, or the address of a member that is not a string. */
const char *config_written(const struct config *config, const void *value);

/* A text of the config as it may be printed: config_written(), else the text itself. */
const char *config_shown(const struct config *config, const char *text);

/* Add a problem, unless it is there already; beyond CONFIG_MAX_PROBLEMS it is only counted. */
void config_problem_add(struct config_problems *problems, unsigned severity,
                        struct config_place place, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

#endif
