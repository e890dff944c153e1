/*
 * plan_config_file.c - parse a --stream-config file.
 *
 * Rules: the config is sent to the servers in a fence, so its tokens are copied byte for byte. Only the
 *        white space between them is dropped: a plan prints each request on one line.
 * See:   include/farshore/core/plan_origin.h; tests/unit/core/plan/test_plan_config_file.c
 */
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/json_limit.h"
#include "farshore/core/json_out.h"
#include "farshore/core/listed.h"
#include "farshore/core/plan_origin.h"
#include "farshore/core/plan_step.h"
#include "farshore/core/stream_ref.h"

#define EXPECTED "expected the output of `nats stream info STREAM --json`, or a stream config"

static enum fs_status invalid(struct err *err, const char *text)
{
    return err_set(err, ST_INVALID, "%s", text);
}

/* Append the JSON, which must be valid, without white space between tokens. */
static void put_compact(struct strbuf *out, struct json_span json)
{
    bool is_in_string = false, is_escaped = false;
    for (size_t i = 0; i < json.length; i++) {
        char c = json.text[i];
        if (is_in_string || (c != ' ' && c != '\t' && c != '\n' && c != '\r')) {
            strbuf_put_char(out, c);
        }
        is_in_string = is_in_string != (c == '"' && !is_escaped);
        is_escaped = is_in_string && c == '\\' && !is_escaped;
    }
}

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
    return NULL;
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
        return invalid(err, "the config contains control characters or invalid UTF-8");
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
    struct strbuf compact;
    if (json_type(json_span(text, length), "") != JSON_OBJECT ||
        !json_is_valid(json_span(text, length))) {
        return not_json(json_span(text, length), err);
    }
    strbuf_init(&compact, out->raw.alloc);
    put_compact(&compact, json_span(text, length));
    enum fs_status status = compact.has_failed
                                ? ST_NO_MEMORY
                                : take_parts(json_span(compact.text, compact.length), out, err);
    strbuf_destroy(&compact);
    bool has_failed = out->stream.has_failed || out->cluster.has_failed || out->servers.has_failed;
    return status == ST_OK && has_failed ? ST_NO_MEMORY : status;
}
