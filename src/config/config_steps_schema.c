/*
 * config_steps_schema.c - the keys of failover.steps, switchover.steps and failback.steps.
 *
 * See:   config_schema.c; docs/tasks/custom-steps.md
 */
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/config/config_schema.h"
#include "farshore/config/config_steps.h"
#include "farshore/core/plan/plan_custom.h"

#define AT(type, member) offsetof(struct type, member)
#define FROM(type, key, member, from, text)                                                        \
    {.name = key, .kind = KIND_SECRET, .source = from, .offset = AT(type, member), .help = text}

static const char *const method_words[] = {"POST", "GET", "PUT", "PATCH", "DELETE"};
const struct name_table config_http_methods = {method_words, ARRAY_COUNT(method_words)};

static const struct config_key value_keys[] = {
    {.name = "name",
     .kind = KIND_NAME,
     .is_required = true,
     .offset = AT(config_step_value, name),
     .help = "name of the header or variable"},
    {.name = "value",
     .kind = KIND_TEXT,
     .offset = AT(config_step_value, value),
     .help = "its value, if that is no secret; plans show it"},
    FROM(config_step_value, "value_file", secret, SECRET_FILE, "file that holds a secret value"),
    FROM(config_step_value, "value_env", secret, SECRET_ENV, "variable that holds a secret value"),
    FROM(config_step_value, "value_command", secret, SECRET_COMMAND,
         "command that prints a secret value"),
    {.name = "scheme",
     .kind = KIND_NAME,
     .offset = AT(config_step_value, scheme),
     .help = "a word and a space before the secret value, such as Bearer"},
};
const struct config_key *const config_step_value_key = &value_keys[1];
static const struct config_map header_map = {"headers", value_keys, ARRAY_COUNT(value_keys),
                                             sizeof(struct config_step_value)};
/* All keys but `scheme`. */
static const struct config_map env_map = {"env", value_keys, ARRAY_COUNT(value_keys) - 1,
                                          sizeof(struct config_step_value)};

static const struct config_key http_keys[] = {
    {.name = "method",
     .kind = KIND_WORD,
     .offset = AT(config_step_http, method),
     .words = &config_http_methods,
     .help = "GET, POST, PUT, PATCH or DELETE (POST)"},
    {.name = "url",
     .kind = KIND_WEB_URL,
     .has_placeholders = true,
     .offset = AT(config_step_http, url),
     .place_offset = AT(config_step_http, url_place),
     .help = "URL to request, if that is no secret; plans show it"},
    FROM(config_step_http, "url_file", secret_url, SECRET_FILE, "file that holds a secret URL"),
    FROM(config_step_http, "url_env", secret_url, SECRET_ENV, "variable that holds a secret URL"),
    FROM(config_step_http, "url_command", secret_url, SECRET_COMMAND,
         "command that prints a secret URL"),
    {.name = "headers",
     .kind = KIND_ROWS,
     .offset = AT(config_step_http, headers),
     .map = &header_map,
     .help = "headers of the request, at most 16"},
    {.name = "body",
     .kind = KIND_TEXT,
     .offset = AT(config_step_http, body),
     .help = "body of the request; plans show it"},
    {.name = "expect",
     .kind = KIND_INT,
     .offset = AT(config_step_http, expect),
     .least = 200,
     .most = 599,
     .help = "HTTP status that means success (any of 200 to 299)"},
    {.name = "ca_file",
     .kind = KIND_PATH,
     .offset = AT(config_step_http, ca_file),
     .help = "PEM file with the CAs to trust, instead of the system's"},
};
static const struct config_map http_map = {"http", http_keys, ARRAY_COUNT(http_keys),
                                           sizeof(struct config_step_http)};

static const struct config_key step_keys[] = {
    {.name = "name",
     .kind = KIND_NAME,
     .is_required = true,
     .offset = AT(config_step, name),
     .help = "the step's name in plans and journals"},
    {.name = "phase",
     .kind = KIND_WORD,
     .offset = AT(config_step, phase),
     .words = &names_custom_phase,
     .help = "before-fence, before-dns or after-dns (before-dns)"},
    {.name = "timeout",
     .kind = KIND_DURATION,
     .offset = AT(config_step, timeout_ns),
     .least = NS_PER_S,
     .most = 24 * 60 * NS_PER_MINUTE,
     .help = "how long the step may take (1m; an approval 15m)"},
    {.name = "command",
     .kind = KIND_LIST,
     .item = KIND_TEXT,
     .is_arguments = true,
     .offset = AT(config_step, command),
     .place_offset = AT(config_step, command_place),
     .help = "a program and its arguments, run without a shell; give command, http or approval"},
    {.name = "http",
     .kind = KIND_MAP,
     .offset = AT(config_step, http),
     .map = &http_map,
     .is_alternative = true,
     .help = "an HTTP request"},
    {.name = "approval",
     .kind = KIND_TEXT,
     .offset = AT(config_step, approval),
     .place_offset = AT(config_step, approval_place),
     .help = "pause until a second person approves; the text says what to check"},
    {.name = "verify",
     .kind = KIND_LIST,
     .item = KIND_TEXT,
     .is_arguments = true,
     .offset = AT(config_step, verify),
     .place_offset = AT(config_step, verify_place),
     .help = "a command that only reads, and exits with 0 if the step is done and 1 if it is not"},
    {.name = "env",
     .kind = KIND_ROWS,
     .offset = AT(config_step, env),
     .map = &env_map,
     .help = "further environment variables of command and verify, at most 16"},
    {.name = "undo",
     .kind = KIND_TEXT,
     .offset = AT(config_step, undo),
     .help = "how to undo the step by hand, for the plan (it cannot be undone)"},
};
const struct config_map config_step_map = {"steps", step_keys, ARRAY_COUNT(step_keys),
                                           sizeof(struct config_step)};
