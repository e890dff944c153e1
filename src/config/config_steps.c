/*
 * config_steps.c - describe the configured steps for plans, and find a plan's step again.
 *
 * Rules: a description holds no secret, and nothing about where one comes from, so that two machines with
 *        different key files make the same plan. A value with ${NAME} appears as it is written, except in a
 *        command's arguments, which every user of the machine can see anyway.
 * See:   docs/FORMATS.md "Custom steps"; tests/unit/config/steps/test_config_steps.c
 */
#include "config_steps.h"

#include <string.h>

#include "config_schema.h"
#include "config_walk.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

const struct config_steps *config_steps_of(const struct config *config, enum plan_verb verb)
{
    static const struct config_steps none = {0};
    return verb == VERB_FAILOVER     ? &config->failover.steps
           : verb == VERB_SWITCHOVER ? &config->switchover.steps
           : verb == VERB_FAILBACK   ? &config->failback.steps
                                     : &none;
}

struct custom_steps config_custom_steps(const struct config *config, enum plan_verb verb)
{
    const struct config_steps *steps = config_steps_of(config, verb);
    return (struct custom_steps){.rows = steps->planned,
                                 .count = steps->planned != NULL ? steps->list.count : 0};
}

const struct config_step *config_find_step(const struct config *config, enum plan_verb verb,
                                           const struct plan_step *step)
{
    const struct custom_steps steps = config_custom_steps(config, verb);
    for (size_t i = 0; i < steps.count; i++) {
        const struct custom_step *row = &steps.rows[i];
        if (row->kind == step->kind && text_equal(row->name, custom_step_name(step)) &&
            text_equal(row->body, step->body) && custom_step_is_in(step, row->phase)) {
            return (const struct config_step *)config_steps_of(config, verb)->list.rows + i;
        }
    }
    return NULL;
}

static void put_member(struct strbuf *out, const char *name, const char *text)
{
    if (text != NULL) {
        strbuf_printf(out, ",\"%s\":", name);
        strbuf_put_json(out, text);
    }
}

static void put_texts(struct strbuf *out, const char *name, const struct config_list *list)
{
    const char *const *rows = list->rows;
    for (size_t i = 0; i < list->count; i++) {
        strbuf_printf(out, i == 0 ? ",\"%s\":[" : ",", name);
        strbuf_put_json(out, rows[i]);
    }
    strbuf_put(out, list->count > 0 ? "]" : "");
}

static void put_values(struct strbuf *out, const struct config *config, const char *name,
                       const struct config_list *list)
{
    const struct config_step_value *rows = list->rows;
    for (size_t i = 0; i < list->count; i++) {
        strbuf_printf(out, i == 0 ? ",\"%s\":[{\"name\":" : ",{\"name\":", name);
        strbuf_put_json(out, rows[i].name);
        put_member(out, "value",
                   rows[i].value != NULL ? config_shown(config, rows[i].value) : NULL);
        put_member(out, "scheme", rows[i].scheme);
        strbuf_put(out, rows[i].value == NULL ? ",\"secret\":true}" : "}");
    }
    strbuf_put(out, list->count > 0 ? "]" : "");
}

static void put_http(struct strbuf *out, const struct config *config,
                     const struct config_step_http *http)
{
    put_member(out, "method", name_of(&config_http_methods, http->method));
    put_member(out, "url", http->url != NULL ? config_shown(config, http->url) : NULL);
    strbuf_put(out, http->url == NULL ? ",\"secret_url\":true" : "");
    put_values(out, config, "headers", &http->headers);
    put_member(out, "body", http->body != NULL ? config_shown(config, http->body) : NULL);
    if (http->expect != 0) {
        strbuf_printf(out, ",\"expect\":%d", (int)http->expect);
    }
}

static void put_body(struct strbuf *out, const struct config *config,
                     const struct config_step *step)
{
    strbuf_printf(out, "{\"phase\":\"%s\",\"timeout_ms\":%lld",
                  name_of(&names_custom_phase, step->phase),
                  (long long)(step->timeout_ns / NS_PER_MS));
    put_texts(out, "command", &step->command);
    if (step->http.place.line != 0) {
        put_http(out, config, &step->http);
    }
    put_member(out, "prompt", step->approval);
    put_texts(out, "verify", &step->verify);
    put_values(out, config, "env", &step->env);
    strbuf_put_char(out, '}');
}

static void put_command(struct strbuf *out, const struct config_list *command)
{
    const char *const *rows = command->rows;
    for (size_t i = 0; i < command->count; i++) {
        strbuf_put(out, i > 0 ? " " : "");
        strbuf_put_shell(out, rows[i]);
    }
}

static void put_action(struct strbuf *out, const struct config *config,
                       const struct config_step *step)
{
    const struct config_step_http *http = &step->http;
    if (step->command.count > 0) {
        strbuf_put(out, "run ");
        put_command(out, &step->command);
    } else if (http->place.line != 0) {
        strbuf_printf(out, "%s %s", name_of(&config_http_methods, http->method),
                      http->url != NULL ? config_shown(config, http->url) : "to a secret URL");
    } else {
        strbuf_printf(out, "wait for a second person's approval: %s", step->approval);
    }
}

static void put_request(struct strbuf *out, const struct config *config,
                        const struct config_step *step)
{
    const struct config_step_value *headers = step->http.headers.rows;
    put_action(out, config, step);
    for (size_t i = 0; i < step->http.headers.count; i++) {
        strbuf_printf(out, "; %s: %s", headers[i].name,
                      headers[i].value != NULL ? config_shown(config, headers[i].value) : "***");
    }
    if (step->http.body != NULL) {
        strbuf_printf(out, "; %s", config_shown(config, step->http.body));
    }
    if (step->verify.count > 0) {
        strbuf_put(out, "; verify with ");
        put_command(out, &step->verify);
    }
}

/* NULL without memory. */
static const char *describe(struct config *config, const struct config_step *step,
                            void (*put)(struct strbuf *, const struct config *,
                                        const struct config_step *))
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    put(&text, config, step);
    char *copy = text.has_failed ? NULL : config_alloc(config, text.length + 1);
    if (copy != NULL) {
        memcpy(copy, text.text, text.length);
    }
    strbuf_destroy(&text);
    return copy;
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
                                                    : step->undo};
    return out->title != NULL && out->body != NULL && out->request != NULL;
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
