/*
 * plan_config_file.c - parse a --stream-config file.
 *
 * Rules: the config is sent to the servers in a fence, so its tokens are copied byte for byte. But a
 *        plan prints each request on one line, so white space between tokens is dropped, and invisible
 *        characters become \u escapes, which the server decodes to the same text.
 * See:   include/farshore/core/plan/plan_origin.h; tests/unit/core/plan/test_plan_config_file.c
 */
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/listed.h"
#include "farshore/core/plan/plan_origin.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/core/util/json_limit.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/stream_ref.h"

#define EXPECTED "expected the output of `nats stream info STREAM --json`, or a stream config"

static enum fs_status invalid(struct err *err, const char *text)
{
    return err_set(err, ST_INVALID, "%s", text);
}

/* ---- the types of StreamConfig in nats-server's server/stream.go; other members pass unchecked ---- */

enum member_type {
    MEMBER_I32,
    MEMBER_I64,
    MEMBER_U64,
    MEMBER_BOOL,
    MEMBER_TEXT,
    MEMBER_TEXTS,
    MEMBER_TEXT_MAP,
    MEMBER_OBJECT,
    MEMBER_OBJECTS,
};

#define WHOLE ", without quotes, a decimal point or an exponent"

/* A name has the same type at every depth. */
static const struct {
    const char *expected;
    const char *const *names;
} members[] = {
    [MEMBER_I32] = {"a whole number of at most 32 bits" WHOLE, TEXT_PARTS("max_msg_size")},
    [MEMBER_I64] = {"a whole number of at most 64 bits" WHOLE,
                    TEXT_PARTS("max_consumers", "max_msgs", "max_bytes", "max_age",
                               "max_msgs_per_subject", "num_replicas", "duplicate_window",
                               "subject_delete_marker_ttl", "inactive_threshold",
                               "max_ack_pending")},
    [MEMBER_U64] = {"a whole number that is not negative" WHOLE,
                    TEXT_PARTS("first_seq", "opt_start_seq")},
    [MEMBER_BOOL] = {"true or false, without quotes",
                     TEXT_PARTS("no_ack", "sealed", "deny_delete", "deny_purge",
                                "allow_rollup_hdrs", "allow_direct", "mirror_direct",
                                "discard_new_per_subject", "allow_msg_ttl", "allow_msg_counter",
                                "allow_atomic", "allow_msg_schedules", "allow_batched",
                                "headers_only")},
    [MEMBER_TEXT] = {"a string", TEXT_PARTS("name", "description", "discard", "compression",
                                            "persist_mode", "cluster", "src", "dest",
                                            "filter_subject", "opt_start_time", "api", "deliver")},
    [MEMBER_TEXTS] = {"a list of strings", TEXT_PARTS("tags")},
    [MEMBER_TEXT_MAP] = {"an object of strings", TEXT_PARTS("metadata")},
    [MEMBER_OBJECT] = {"an object", TEXT_PARTS("placement", "consumer_limits", "republish",
                                               "subject_transform", "external")},
    [MEMBER_OBJECTS] = {"a list of objects", TEXT_PARTS("sources", "subject_transforms")},
};

static bool is_integer(struct json_span value, enum member_type type)
{
    int64_t number = 0;
    uint64_t count = 0;
    if (type == MEMBER_U64) {
        return number_parse_u64(value.text, value.length, &count);
    }
    return number_parse_i64(value.text, value.length, &number) &&
           (type == MEMBER_I64 || (number >= INT32_MIN && number <= INT32_MAX));
}

static bool check_members(struct json_span object, struct err *err);

/* The depth of the JSON bounds this recursion. */
static bool has_type(struct json_span value, enum member_type type, struct err *err)
{
    struct json_reader in = json_reader(value);
    enum json_token token = json_next(&in);
    bool is_right = true;
    if (token == JSON_NULL) { /* Go leaves the member at its default */
        return true;
    }
    switch (type) {
    case MEMBER_I32:
    case MEMBER_I64:
    case MEMBER_U64:
        return is_integer(value, type);
    case MEMBER_BOOL:
        return token == JSON_TRUE || token == JSON_FALSE;
    case MEMBER_TEXT:
        return token == JSON_STRING;
    case MEMBER_OBJECT:
        return token == JSON_OBJECT && check_members(value, err);
    case MEMBER_TEXT_MAP:
        while (token == JSON_OBJECT && is_right && json_key(&in)) {
            is_right = has_type(json_read_span(&in), MEMBER_TEXT, err);
        }
        return token == JSON_OBJECT && is_right;
    case MEMBER_TEXTS:
    case MEMBER_OBJECTS:
        break;
    }
    for (struct json_list list = json_list(value, ""); is_right && json_list_next(&list);) {
        is_right = has_type(list.item, type == MEMBER_TEXTS ? MEMBER_TEXT : MEMBER_OBJECT, err);
    }
    return token == JSON_ARRAY && is_right;
}

/* The server would reject the fence for a wrong type. err names the innermost member. */
static bool check_members(struct json_span object, struct err *err)
{
    for (enum member_type type = 0; type < ARRAY_COUNT(members); type++) {
        for (const char *const *name = members[type].names; *name != NULL; name++) {
            struct json_span value = json_member(object, *name);
            if (value.text != NULL && !has_type(value, type, err)) {
                (void)err_set(err, ST_INVALID, "\"%s\" must be %s", *name, members[type].expected);
                return false;
            }
        }
    }
    return true;
}

/* The server rejects any other keyword, and ignores case only in "discard". Returns NULL, or what is wrong. */
static const char *check_keywords(struct json_span config)
{
    static const struct {
        const char *name, *problem, *words[4];
    } keywords[] = {
        {"retention",
         "\"retention\" must be limits, interest or workqueue",
         {"limits", "interest", "workqueue"}},
        {"storage", "\"storage\" must be file or memory", {"file", "memory"}},
        {"compression", "\"compression\" must be none or s2", {"none", "s2"}},
        {"discard", "\"discard\" must be old or new", {"old", "new"}},
    };
    for (size_t i = 0; i < ARRAY_COUNT(keywords); i++) {
        char text[16] = "";
        bool is_known = json_type(config, keywords[i].name) != JSON_STRING;
        (void)json_get_text(config, keywords[i].name, text, sizeof(text));
        for (char *at = text; strcmp(keywords[i].name, "discard") == 0 && *at != '\0'; at++) {
            *at = (char)(*at >= 'A' && *at <= 'Z' ? *at - 'A' + 'a' : *at);
        }
        for (const char *const *word = keywords[i].words; *word != NULL; word++) {
            is_known = is_known || strcmp(*word, text) == 0;
        }
        if (!is_known) {
            return keywords[i].problem;
        }
    }
    return NULL;
}

/* ---- the file ---- */

/* False if the value is not a non-empty string that fits a name. */
static bool put_name(struct strbuf *out, struct json_span value)
{
    char name[STREAM_NAME_BYTES];
    if (!json_get_text(value, "", name, sizeof(name))) {
        return false;
    }
    strbuf_put(out, name);
    return name[0] != '\0';
}

static void put_server(struct json_out *out, struct json_span from, const char *path)
{
    char name[STREAM_NAME_BYTES];
    if (json_get_text(from, path, name, sizeof(name))) {
        json_text_if_any(out, NULL, name);
    }
}

static void put_servers(struct strbuf *buf, struct json_span cluster)
{
    struct json_out out = json_out(buf);
    json_open(&out, NULL, '[');
    put_server(&out, cluster, "leader");
    for (struct json_list replicas = json_list(cluster, "replicas"); json_list_object(&replicas);) {
        put_server(&out, replicas.item, "name");
    }
    json_close(&out, ']');
}

static bool has_subjects(struct json_span config)
{
    size_t count = 0;
    for (struct json_list list = json_list(config, "subjects"); json_list_next(&list); count++) {
        if (json_type(list.item, "") != JSON_STRING || json_is_text(list.item, "", "")) {
            return false;
        }
    }
    return count > 0;
}

/* Why the config cannot be an origin's; NULL if it can. */
static const char *check_config(struct json_span config)
{
    if (json_type(config, "mirror") == JSON_OBJECT) {
        return "this is the config of a mirror: give the config of its origin";
    }
    if (!has_subjects(config)) {
        return "the config has no \"subjects\": expected a list of at least one subject";
    }
    if (config_is_fenced(config.text, config.length)) {
        return "this is the config of a fenced stream: give a config from before the fence";
    }
    /* A fence replaces the whole config, so server defaults would overwrite any omitted member. */
    if (json_type(config, "retention") != JSON_STRING ||
        json_type(config, "storage") != JSON_STRING || !json_has(config, "num_replicas")) {
        return "the config lacks \"retention\", \"storage\" or \"num_replicas\": give the whole "
               "config, because the fence replaces the stream's config with it";
    }
    return check_keywords(config);
}

static enum fs_status take_parts(struct json_span file, struct plan_config_parts *out,
                                 struct err *err)
{
    struct json_span nested = json_get(file, "config");
    struct json_span config = nested.text != NULL ? nested : file;
    struct json_span cluster = nested.text != NULL ? json_get(file, "cluster") : json_span(NULL, 0);
    if (!put_name(&out->stream, json_get(config, "name"))) {
        return invalid(err, "the file names no stream: " EXPECTED);
    }
    const char *why = check_config(config);
    if (why != NULL) {
        return invalid(err, why);
    }
    if (!text_is_clean(config.text, config.length)) {
        return invalid(err, "the config is not UTF-8: save the file as UTF-8");
    }
    if (!check_members(config, err)) {
        return ST_INVALID;
    }
    /* Without a leader, cluster.name is wrong: STREAM.LIST gives the meta leader's cluster. */
    if (!put_name(&out->cluster, json_get(config, "placement.cluster")) &&
        json_has(cluster, "leader")) {
        (void)put_name(&out->cluster, json_get(cluster, "name"));
    }
    put_servers(&out->servers, cluster);
    enum fs_status status = plan_read_config(config.text, config.length, &out->raw, NULL);
    return status == ST_INVALID
               ? invalid(err, "the config has a duplicate key, or \"metadata\" is not an object")
               : status;
}

static enum fs_status not_json(struct json_span file, struct err *err)
{
    struct json_reader in = json_reader(file);
    size_t line = 1;
    if (json_is_too_deep(file)) {
        return invalid(err, "the file is " JSON_TOO_DEEP);
    }
    if (json_next(&in) == JSON_OBJECT && json_skip_rest(&in, JSON_OBJECT)) {
        (void)json_next(&in);
    }
    for (size_t i = 0; i < in.at && i < file.length; i++) {
        line += file.text[i] == '\n' ? 1 : 0;
    }
    return err_set(err, ST_INVALID, "the file is not one JSON object (line %zu): " EXPECTED, line);
}

enum fs_status plan_parse_config_file(const char *text, size_t length,
                                      struct plan_config_parts *out, struct err *err)
{
    if (json_type(json_span(text, length), "") != JSON_OBJECT ||
        !json_is_valid(json_span(text, length))) {
        return not_json(json_span(text, length), err);
    }
    TEXT_BUF_IN(compact, out->raw.alloc);
    json_put_compact(&compact, json_span(text, length));
    if (compact.has_failed) {
        return ST_NO_MEMORY;
    }
    TRY(take_parts(json_span(compact.text, compact.length), out, err));
    bool has_failed = out->stream.has_failed || out->cluster.has_failed || out->servers.has_failed;
    return has_failed ? ST_NO_MEMORY : ST_OK;
}
