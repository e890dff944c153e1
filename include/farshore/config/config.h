/*
 * config.h - the configuration as the program uses it, and how it is read.
 *
 * config_parse() is a pure function of a text: no file, no environment, no clock; it is what the
 * fuzz target calls. config_load() adds the file and its permissions. Secrets are not in here but
 * where they come from (struct config_secret); include/farshore/config/secret.h fetches one late.
 *
 * Owner   everything hangs on the arena in struct config; config_destroy() wipes and frees it.
 * Source  docs/reference/configuration.md; the tables of keys are in config_schema.c.
 */
#ifndef FARSHORE_CONFIG_CONFIG_H
#define FARSHORE_CONFIG_CONFIG_H

#include <stddef.h>
#include <stdio.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/config/config_types.h"
#include "farshore/core/model/strategy.h"

enum config_severity {
    CONFIG_ERROR,
    CONFIG_WARNING,
    CONFIG_NOTE
};

struct config_problem {
    enum config_severity severity;
    struct config_place place; /* line 0: the file as a whole */
    char text[240];
};

struct config_problems {
    const char *file; /* for printing */
    struct config_problem rows[CONFIG_MAX_PROBLEMS];
    size_t count;
    size_t errors; /* includes errors that did not fit into rows */
    size_t dropped;
};

extern const struct name_table config_webhook_types, config_webhook_severities,
    config_webhook_events;
extern const struct name_table config_record_types;

/*
 * Parse and check a whole configuration.
 *
 * text      UTF-8 YAML; need not be NUL-terminated.
 * out       filled in any case and to be given to config_destroy(); usable only on ST_OK.
 * problems  every error, warning and note, in the order of the file; zeroed first.
 *
 * Returns   ST_OK when there is no error (warnings may be), ST_INVALID, or ST_NO_MEMORY.
 */
enum fs_status config_parse(const char *text, size_t length, struct config *out,
                            struct config_problems *problems);

/* The value of an environment variable, or NULL. */
typedef const char *config_getenv(const char *name);

/* config_parse() with the variables for `expand_env`; for config_parse() itself none is set. */
enum fs_status config_parse_env(const char *text, size_t length, config_getenv *lookup,
                                struct config *out, struct config_problems *problems);

/* Read a file and parse it; inline secrets need a file that is 0600 and ours. ST_IO, ST_NOT_FOUND
 * and ST_INVALID as above; each failure is also a problem. path is copied. */
enum fs_status config_load(const char *path, struct config *out, struct config_problems *problems);

/* Add a problem for each context, file or variable that cannot be read. Reads and wipes each
 * secret; runs no command. Call it after a config_load() without errors. */
void config_reach(const struct config *config, struct config_problems *problems);

/*
 * Does the region name its servers, by `urls` or `context`? One that does not gets no connection with
 * any login: it is queried through the other regions.
 */
bool config_region_has_urls(const struct config_region *region);

/* failover.keep_names; TRI_UNKNOWN if it is absent, and core/model/names_mode.h decides. */
enum tri config_keep_names(const struct config *config);

/* The failover strategy that `domain` chooses. It keeps names unless the configuration rules that out. */
const struct strategy *config_strategy(const struct config *config);

/* False for a value of failover.accept_two_regions that is blank, a switch, or the placeholder of `check`. */
bool config_is_reason(const char *text);

/* failover.accept; it borrows from the configuration. */
struct accept_list config_accept_list(const struct config *config);

/* Is the strategy strategy_domains? It is if the regions name JetStream domains of their own. */
bool config_is_across_domains(const struct config *config);

/* In the problems from `first` on, replace each text that was expanded from ${NAME} as the file has it. */
void config_mask_problems(const struct config *config, struct config_problems *problems,
                          size_t first);

/* A price such as "0.02" in millionths; -1 for NULL, or if it is no price. */
int64_t config_price_micros(const char *text);

/* Wipe and free. The struct is zero afterwards. */
void config_destroy(struct config *config);

/*
 * The file to use: explicit (may be NULL), else $FARSHORE_CONFIG, else
 * $XDG_CONFIG_HOME/farshore/farshore.yaml, else ~/.config/farshore/farshore.yaml.
 * Returns false if out is too small or no home directory is set.
 */
bool config_find(const char *explicit_path, char *out, size_t out_bytes);

/* `file:line:column: message`, one a line; notes only when asked for. */
void config_print_problems(const struct config_problems *problems, bool with_notes, FILE *stream);

/* Append the effective configuration as YAML: defaults filled in, secrets masked. */
void config_show(const struct config *config, struct strbuf *out);

/* Append every key with its help, indented as it nests. */
void config_print_keys(struct strbuf *out);

/* Has any region a login in nats.operator.app? */
bool config_has_operator_login(const struct config *config);

#endif
