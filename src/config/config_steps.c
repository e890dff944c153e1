/*
 * config_steps.c - describe the configured steps for plans, and find a plan's step again.
 *
 * Rules: a description holds no secret, and nothing about where one comes from, so that two machines with
 *        different key files make the same plan. A value with ${NAME} appears as it is written, except in a
 *        command's arguments, which every user of the machine can see anyway. A literal that may be a secret
 *        is hidden (config_steps_mask.h).
 * See:   docs/develop/stored-formats.md "Custom steps"; tests/unit/config/test_config_steps.c
 */
#include "farshore/config/config_steps.h"

#include <inttypes.h>
#include <string.h>

#include "config_steps_mask.h"
#include "config_walk.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/config/config_schema.h"
#include "farshore/net/digest.h"

const struct config_steps *config_steps_of(const struct config *config, enum plan_verb verb)
{
    static const struct config_steps none = {0};
    return verb == VERB_FAILOVER || verb == VERB_EVACUATE ? &config->failover.steps
           : verb == VERB_SWITCHOVER                      ? &config->switchover.steps
           : verb == VERB_FAILBACK                        ? &config->failback.steps
                                                          : &none;
}

struct custom_steps config_custom_steps(const struct config *config, enum plan_verb verb)
{
    const struct config_steps *steps = config_steps_of(config, verb);
    return (struct custom_steps){.rows = steps->planned,
                                 .count = steps->planned != NULL ? steps->list.count : 0};
}

/* Writes the texts of one step. */
struct writer {
    const struct config *config;
    bool is_verbatim; /* as 0.3.0 wrote them into journals */
    struct strbuf out, shown;
    struct step_hidden hidden;
};

static void begin_writer(struct writer *writer, const struct config *config, bool is_verbatim)
{
    *writer = (struct writer){.config = config, .is_verbatim = is_verbatim};
    strbuf_init(&writer->out, alloc_wiped());
    strbuf_init(&writer->shown, alloc_heap());
    step_hidden_init(&writer->hidden);
}

/* False if memory ran out. */
static bool end_writer(struct writer *writer)
{
    bool has_failed = writer->out.has_failed || writer->hidden.compared.has_failed ||
                      writer->hidden.secrets.has_failed;
    strbuf_destroy(&writer->out);
    strbuf_destroy(&writer->shown);
    step_hidden_destroy(&writer->hidden);
    return !has_failed;
}

/* The result is valid until the next call. NULL stays NULL. */
static const char *show(struct writer *writer, typeof(step_mask_text) *mask, const char *text,
                        const char *context)
{
    if (text == NULL || writer->is_verbatim) {
        return text;
    }
    strbuf_reset(&writer->shown);
    mask(&writer->shown, text, context, &writer->hidden);
    writer->out.has_failed = writer->out.has_failed || writer->shown.has_failed;
    return writer->shown.text;
}

/* A text of the request, with ${NAME} as it is written. */
static const char *show_written(struct writer *writer, const char *text)
{
    return show(writer, step_mask_text, text != NULL ? config_shown(writer->config, text) : NULL,
                "");
}

static const char *show_value(struct writer *writer, const struct config_step_value *row)
{
    return show(writer, step_mask_value,
                row->value != NULL ? config_shown(writer->config, row->value) : NULL, row->name);
}

static const char *show_argument(struct writer *writer, const struct config_list *command,
                                 size_t index)
{
    const char *const *rows = command->rows;
    return show(writer, step_mask_text, rows[index], index > 0 ? rows[index - 1] : "");
}

static void put_member(struct strbuf *out, const char *name, const char *text)
{
    if (text != NULL) {
        strbuf_printf(out, ",\"%s\":", name);
        strbuf_put_json(out, text);
    }
}

static void put_arguments(struct writer *writer, const char *name, const struct config_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        strbuf_printf(&writer->out, i == 0 ? ",\"%s\":[" : ",", name);
        strbuf_put_json(&writer->out, show_argument(writer, list, i));
    }
    strbuf_put(&writer->out, list->count > 0 ? "]" : "");
}

static void put_values(struct writer *writer, const char *name, const struct config_list *list)
{
    const struct config_step_value *rows = list->rows;
    struct strbuf *out = &writer->out;
    for (size_t i = 0; i < list->count; i++) {
        strbuf_printf(out, i == 0 ? ",\"%s\":[{\"name\":" : ",{\"name\":", name);
        strbuf_put_json(out, rows[i].name);
        put_member(out, "value", show_value(writer, &rows[i]));
        put_member(out, "scheme", rows[i].scheme);
        strbuf_put(out, rows[i].value == NULL ? ",\"secret\":true}" : "}");
    }
    strbuf_put(out, list->count > 0 ? "]" : "");
}

static void put_http(struct writer *writer, const struct config_step_http *http)
{
    struct strbuf *out = &writer->out;
    put_member(out, "method", name_of(&config_http_methods, http->method));
    put_member(out, "url", show_written(writer, http->url));
    strbuf_put(out, http->url == NULL ? ",\"secret_url\":true" : "");
    put_values(writer, "headers", &http->headers);
    put_member(out, "body", show_written(writer, http->body));
    if (http->expect != 0) {
        strbuf_printf(out, ",\"expect\":%d", (int)http->expect);
    }
}

/* Steps that differ only in what is hidden must not be taken for each other. 32 bits find a mistake,
 * and are too few to single out a token. */
static void put_digest(struct writer *writer)
{
    const struct strbuf *compared = &writer->hidden.compared;
    uint32_t digest = 0;
    if (compared->length == 0) {
        return;
    }
    if (!digest_short(compared->text, compared->length, &digest)) {
        writer->out.has_failed = true;
    }
    strbuf_printf(&writer->out, ",\"hidden\":\"%08" PRIx32 "\"", digest);
}

static void put_body(struct writer *writer, const struct config_step *step)
{
    strbuf_printf(&writer->out, "{\"phase\":\"%s\",\"timeout_ms\":%lld",
                  name_of(&names_custom_phase, step->phase),
                  (long long)(step->timeout_ns / NS_PER_MS));
    put_arguments(writer, "command", &step->command);
    if (step->http.place.line != 0) {
        put_http(writer, &step->http);
    }
    put_member(&writer->out, "prompt", show(writer, step_mask_text, step->approval, ""));
    put_arguments(writer, "verify", &step->verify);
    put_values(writer, "env", &step->env);
    put_digest(writer);
    strbuf_put_char(&writer->out, '}');
}

static void put_command(struct writer *writer, const struct config_list *command)
{
    for (size_t i = 0; i < command->count; i++) {
        strbuf_put(&writer->out, i > 0 ? " " : "");
        strbuf_put_shell(&writer->out, show_argument(writer, command, i));
    }
}

static void put_action(struct writer *writer, const struct config_step *step)
{
    const struct config_step_http *http = &step->http;
    if (step->command.count > 0) {
        strbuf_put(&writer->out, "run ");
        put_command(writer, &step->command);
    } else if (http->place.line != 0) {
        STRBUF_PUT(&writer->out, name_of(&config_http_methods, http->method), " ",
                   http->url != NULL ? show_written(writer, http->url) : "to a secret URL");
    } else {
        STRBUF_PUT(&writer->out, "wait for a second person's approval: ",
                   show(writer, step_mask_text, step->approval, ""));
    }
}

static void put_request(struct writer *writer, const struct config_step *step)
{
    const struct config_step_value *headers = step->http.headers.rows;
    put_action(writer, step);
    for (size_t i = 0; i < step->http.headers.count; i++) {
        STRBUF_PUT(&writer->out, "; ", headers[i].name, ": ",
                   headers[i].value != NULL ? show_value(writer, &headers[i]) : "***");
    }
    if (step->http.body != NULL) {
        STRBUF_PUT(&writer->out, "; ", show_written(writer, step->http.body));
    }
    if (step->verify.count > 0) {
        strbuf_put(&writer->out, "; verify with ");
        put_command(writer, &step->verify);
    }
}

static void put_undo(struct writer *writer, const struct config_step *step)
{
    strbuf_put(&writer->out, show(writer, step_mask_text, step->undo, ""));
}

static bool has_verbatim_body(const struct config *config, const struct config_step *step,
                              const char *body)
{
    struct writer writer;
    begin_writer(&writer, config, true);
    put_body(&writer, step);
    bool is_equal = text_equal(writer.out.text, body);
    return end_writer(&writer) && is_equal;
}

const struct config_step *config_find_step(const struct config *config, enum plan_verb verb,
                                           const struct plan_step *step)
{
    const struct custom_steps steps = config_custom_steps(config, verb);
    const struct config_step *entries = config_steps_of(config, verb)->list.rows;
    for (size_t i = 0; i < steps.count; i++) {
        const struct custom_step *row = &steps.rows[i];
        if (row->kind == step->kind && text_equal(row->name, custom_step_name(step)) &&
            custom_step_is_in(step, row->phase) &&
            (text_equal(row->body, step->body) ||
             has_verbatim_body(config, &entries[i], step->body))) {
            return &entries[i];
        }
    }
    return NULL;
}

bool config_step_secrets(const struct config *config, const struct config_step *step,
                         struct strbuf *out)
{
    struct writer writer;
    begin_writer(&writer, config, false);
    put_body(&writer, step);
    strbuf_put_bytes(out, writer.hidden.secrets.text, writer.hidden.secrets.length);
    return end_writer(&writer) && !out->has_failed;
}

void config_check_literals(const struct config *config, const struct config_step *step,
                           struct config_problems *problems)
{
    struct writer writer;
    if (problems->errors > 0 || step->approval != NULL) {
        return; /* a list may be incomplete; a text for people has no other form */
    }
    begin_writer(&writer, config, false);
    put_body(&writer, step);
    if (writer.hidden.has_credential) {
        config_problem_add(problems, CONFIG_NOTE, step->place,
                           "step %.48s seems to contain a secret. Plans and journals hide it, but "
                           "this file does not: use %s",
                           step->name,
                           step->command.count > 0
                               ? "\"env\" with value_env or value_file"
                               : "url_env, value_env, or ${NAME} with expand_env");
    }
    (void)end_writer(&writer);
}

/* NULL without memory. */
static const char *describe(struct config *config, const struct config_step *step,
                            void (*put)(struct writer *, const struct config_step *))
{
    struct writer writer;
    begin_writer(&writer, config, false);
    put(&writer, step);
    char *copy = config_alloc(config, writer.out.length + 1);
    if (copy != NULL) {
        memcpy(copy, writer.out.text, writer.out.length);
    }
    return end_writer(&writer) ? copy : NULL;
}

static bool fill_step(struct config *config, struct config_step *step, struct custom_step *out)
{
    bool is_approval = step->approval != NULL;
    if (step->timeout_ns == 0) {
        step->timeout_ns = (is_approval ? 15 : 1) * NS_PER_MINUTE;
    }
    *out = (struct custom_step){.kind = is_approval               ? DO_APPROVAL
                                        : step->command.count > 0 ? DO_COMMAND
                                                                  : DO_HTTP,
                                .phase = (enum custom_phase)step->phase,
                                .name = step->name,
                                .title = describe(config, step, put_action),
                                .body = describe(config, step, put_body),
                                .request = describe(config, step, put_request),
                                .undo = is_approval ? "nothing to undo: an approval changes nothing"
                                        : step->undo != NULL ? describe(config, step, put_undo)
                                                             : NULL};
    return out->title != NULL && out->body != NULL && out->request != NULL &&
           (out->undo != NULL || step->undo == NULL);
}

enum fs_status config_fill_steps(struct config *config)
{
    struct config_steps *const all[] = {&config->failover.steps, &config->switchover.steps,
                                        &config->failback.steps};
    for (size_t i = 0; i < ARRAY_COUNT(all); i++) {
        struct config_step *rows = all[i]->list.rows;
        struct custom_step *planned = NULL;
        if (all[i]->list.count > 0 &&
            (planned = config_alloc(config, all[i]->list.count * sizeof(*planned))) == NULL) {
            return ST_NO_MEMORY;
        }
        for (size_t k = 0; k < all[i]->list.count; k++) {
            if (!fill_step(config, &rows[k], &planned[k])) {
                return ST_NO_MEMORY;
            }
        }
        all[i]->planned = planned;
    }
    return ST_OK;
}
