/*
 * plan_config_file.c - parse a --stream-config file.
 *
 * Rules: the config is sent to the servers in a fence, so its tokens are copied byte for byte. Only the
 *        white space between them is dropped: a plan prints each request on one line.
 * See:   include/farshore/core/plan_origin.h; tests/unit/core/plan/test_plan_config_file.c
 */
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "farshore/core/json.h"
#include "farshore/core/listed.h"
#include "farshore/core/plan_origin.h"
#include "farshore/core/plan_step.h"
#include "farshore/core/stream_ref.h"

#define EXPECTED "expected the output of `nats stream info STREAM --json`, or a stream config"

struct span {
    const char *text;
    size_t length;
};

static struct span member(struct span of, const char *name)
{
    struct span found = {0};
    if (of.text == NULL || !edit_find(of.text, of.length, name, &found.text, &found.length)) {
        found = (struct span){0};
    }
    return found;
}

static bool is_kind(struct span value, char first)
{
    return value.text != NULL && value.text[0] == first;
}

static enum fs_status invalid(struct err *err, const char *text)
{
    return err_set(err, ST_INVALID, "%s", text);
}

/* The text is valid JSON. */
static void put_compact(struct strbuf *out, struct span json)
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
static bool put_name(struct strbuf *out, struct span value)
{
    char name[STREAM_NAME_BYTES];
    if (value.text == NULL || !json_value_text(value.text, value.length, name, sizeof(name))) {
        return false;
    }
    strbuf_put(out, name);
    return name[0] != '\0';
}

static void put_server(struct strbuf *out, struct span value)
{
    char name[STREAM_NAME_BYTES];
    if (value.text != NULL && json_value_text(value.text, value.length, name, sizeof(name)) &&
        name[0] != '\0') {
        strbuf_put(out, out->length > 1 ? "," : "");
        strbuf_put_json(out, name);
    }
}

static void put_servers(struct strbuf *out, struct span cluster)
{
    struct span replicas = member(cluster, "replicas");
    struct span replica = {0};
    struct json_reader in;
    strbuf_put_char(out, '[');
    put_server(out, member(cluster, "leader"));
    if (is_kind(replicas, '[')) {
        json_begin(&in, replicas.text, replicas.length);
        (void)json_next(&in);
        while (json_object_element(&in, &replica.text, &replica.length)) {
            put_server(out, member(replica, "name"));
        }
    }
    strbuf_put_char(out, ']');
}

static bool has_subjects(struct span subjects)
{
    struct json_reader in;
    enum json_token token = JSON_ERROR;
    size_t count = 0;
    if (!is_kind(subjects, '[')) {
        return false;
    }
    json_begin(&in, subjects.text, subjects.length);
    (void)json_next(&in);
    for (; json_element(&in, &token); count++) {
        if (token != JSON_STRING || in.token_length == 0) {
            return false;
        }
    }
    return count > 0;
}

/* Why the config cannot be an origin's; NULL if it can. */
static const char *check_config(struct span config)
{
    if (is_kind(member(config, "mirror"), '{')) {
        return "this is the config of a mirror: give the config of its origin";
    }
    if (!has_subjects(member(config, "subjects"))) {
        return "the config has no \"subjects\": expected a list of at least one subject";
    }
    if (config_is_fenced(config.text, config.length)) {
        return "this is the config of a fenced stream: give a config from before the fence";
    }
    /* A fence replaces the whole config: defaults must not stand in for what was left out. */
    if (!is_kind(member(config, "retention"), '"') || !is_kind(member(config, "storage"), '"') ||
        member(config, "num_replicas").text == NULL) {
        return "the config lacks \"retention\", \"storage\" or \"num_replicas\": give the whole "
               "config, because the fence replaces the stream's config with it";
    }
    return NULL;
}

static enum fs_status take_parts(struct span file, struct plan_config_parts *out, struct err *err)
{
    struct span nested = member(file, "config");
    struct span config = nested.text != NULL ? nested : file;
    struct span cluster = nested.text != NULL ? member(file, "cluster") : (struct span){0};
    if (!is_kind(config, '{') || !put_name(&out->stream, member(config, "name"))) {
        return invalid(err, "the file names no stream: " EXPECTED);
    }
    const char *why = check_config(config);
    if (why != NULL) {
        return invalid(err, why);
    }
    if (!text_is_clean(config.text, config.length)) {
        return invalid(err, "the config contains control characters or invalid UTF-8");
    }
    /* STREAM.LIST names the meta leader's cluster for a stream that is offline. */
    if (!put_name(&out->cluster, member(member(config, "placement"), "cluster")) &&
        member(cluster, "leader").text != NULL) {
        (void)put_name(&out->cluster, member(cluster, "name"));
    }
    put_servers(&out->servers, cluster);
    enum fs_status status = plan_read_config(config.text, config.length, &out->raw, NULL);
    return status == ST_INVALID
               ? invalid(err, "the config has a duplicate key, or \"metadata\" is not an object")
               : status;
}

enum fs_status plan_parse_config_file(const char *text, size_t length,
                                      struct plan_config_parts *out, struct err *err)
{
    struct json_reader in;
    struct strbuf compact;
    json_begin(&in, text, length);
    if (json_next(&in) != JSON_OBJECT || !json_skip_rest(&in, JSON_OBJECT) ||
        json_next(&in) != JSON_END) {
        return invalid(err, "the file is not one JSON object: " EXPECTED);
    }
    strbuf_init(&compact, out->raw.alloc);
    put_compact(&compact, (struct span){text, length});
    enum fs_status status = compact.has_failed
                                ? ST_NO_MEMORY
                                : take_parts((struct span){compact.text, compact.length}, out, err);
    strbuf_destroy(&compact);
    bool has_failed = out->stream.has_failed || out->cluster.has_failed || out->servers.has_failed;
    return status == ST_OK && has_failed ? ST_NO_MEMORY : status;
}
