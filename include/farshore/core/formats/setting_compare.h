/*
 * setting_compare.h - read a server's settings from its reply, and compare one by its rule (setting_rules.h).
 *
 * All functions are pure, and accept any bytes.
 */
#ifndef FARSHORE_CORE_SETTING_COMPARE_H
#define FARSHORE_CORE_SETTING_COMPARE_H

#include "farshore/core/formats/setting_rules.h"
#include "farshore/core/util/json_decode.h"

#define SETTING_UNLIMITED INT64_MAX

/* Does the check `settings` compare the rule's fields? */
bool setting_is_compared(const struct setting_rule *rule);

/*
 * Append a JSON object with a member for each field that checks read, named by its whole path. It is null
 * if the field is unset, and missing if the rule does not apply to this server. A list holds only the
 * names of its entries, so it has no URL or other secret.
 *
 * system_account  its exports, which every account imports by itself, are left out. May be NULL.
 */
void setting_put_values(enum setting_source source, struct json_span reply,
                        const char *system_account, struct strbuf *out);

/* Is the value other than missing, null, false, 0, empty or a default such as "none"? */
bool setting_is_on(struct json_span value);

/* The value as a limit, or SETTING_UNLIMITED. */
int64_t setting_limit(const struct setting_rule *rule, struct json_span value);

/* Can a client that works with the primary's value work with the standby's? now_ns is UTC. */
bool setting_suffices(const struct setting_rule *rule, struct json_span standby,
                      struct json_span primary, int64_t now_ns);

/* Append "max_payload is 64 KiB on west-1, and 1 MiB on east-1". Both places begin with "on" or "in". */
void setting_put_difference(const struct setting *setting, struct json_span standby,
                            const char *standby_place, struct json_span primary,
                            const char *primary_place, struct strbuf *out);

#endif
