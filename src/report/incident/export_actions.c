/*
 * export_actions.c - who changed the servers in an incident, why, and what came of each step.
 *
 * See: docs/EXPORT.md
 */
#include "export_actions.h"

#include <string.h>

#include "export_markdown.h"
#include "farshore/base/text.h"
#include "farshore/core/guard.h"

/* "failover rg2 2 waive G4,G5": what was accepted stands at the sentence's end. */
static const char *waived(const struct review_action *action)
{
    const char *at = action->sentence != NULL ? strstr(action->sentence, " waive ") : NULL;
    return at != NULL ? at + strlen(" waive ") : NULL;
}

/* ---- JSON ---- */

static void put_step(struct json_out *out, const struct review_step *step)
{
    json_open(out, NULL, '{');
    json_text(out, "id", step->id);
    json_text(out, "title", step->title);
    json_text(out, "state", name_of(&names_act_step_state, step->state));
    json_time(out, "at", step->when.at_ns);
    json_int_or_null(out, "took_ms", step->took_ns > 0, step->took_ns / NS_PER_MS);
    json_int_or_null(out, "code", step->code != 0, step->code);
    json_text(out, "text", step->text);
    json_close(out, '}');
}

static void put_action(struct json_out *out, const struct review_action *action)
{
    json_open(out, NULL, '{');
    json_text(out, "run", action->run);
    json_text(out, "verb", action->verb);
    json_text(out, "from", action->from);
    json_text(out, "to", action->to);
    json_text(out, "operator", action->operator_name);
    json_text(out, "host", action->host);
    json_text(out, "reason", action->reason);
    json_text(out, "sentence", action->sentence);
    json_time(out, "begin", action->begin.at_ns);
    json_time(out, "end", action->end.at_ns);
    json_text(out, "result", name_of(&names_act_state, action->state));
    json_text(out, "text", action->text);
    json_open(out, "steps", '[');
    for (size_t i = 0; i < action->step_tally.count; i++) {
        put_step(out, &action->steps[i]);
    }
    json_close(out, ']');
    json_int(out, "more", (int64_t)action->step_tally.more);
    json_close(out, '}');
}

/* A comma ends the id only before the next guard: a stream's name may contain commas. */
static size_t id_length(const char *ids)
{
    const char *at = strchr(ids, ',');
    for (; at != NULL; at = strchr(at + 1, ',')) {
        size_t digits = at[1] == 'G' ? strspn(at + 2, "0123456789") : 0;
        if (digits > 0 && strchr(":,", at[2 + digits]) != NULL) {
            break;
        }
    }
    return at != NULL ? (size_t)(at - ids) : strlen(ids);
}

static void put_waivers(struct json_out *out, const struct review_action *action)
{
    const char *ids = waived(action);
    while (ids != NULL && *ids != '\0') {
        char id[GUARD_ID_BYTES];
        size_t length = id_length(ids);
        text_copy(id, length < sizeof(id) ? length + 1 : sizeof(id), ids);
        json_open(out, NULL, '{');
        json_text(out, "run", action->run);
        json_text(out, "guard", id);
        json_text(out, "reason", action->reason);
        json_close(out, '}');
        ids += length + (ids[length] == ',' ? 1 : 0);
    }
}

void export_actions_json(const struct review *review, const struct review_incident *incident,
                         struct json_out *out)
{
    json_open(out, "actions", '[');
    for (size_t i = 0; i < review->action_tally.count; i++) {
        if (review_is_of(review, &review->actions[i], incident)) {
            put_action(out, &review->actions[i]);
        }
    }
    json_close(out, ']');
    if (incident == NULL) {
        return;
    }
    json_open(out, "waivers", '[');
    for (size_t i = 0; i < review->action_tally.count; i++) {
        if (review_is_of(review, &review->actions[i], incident)) {
            put_waivers(out, &review->actions[i]);
        }
    }
    json_close(out, ']');
}

/* ---- Markdown ---- */

static void put_named(struct strbuf *out, const char *before, const char *text, const char *after)
{
    if (text != NULL && text[0] != '\0') {
        strbuf_put(out, before);
        markdown_text(out, text);
        strbuf_put(out, after);
    }
}

static void put_run(struct strbuf *out, const struct review_action *action)
{
    strbuf_put(out, "### ");
    markdown_text(out, action->verb);
    put_named(out, " ", action->to, "");
    strbuf_printf(out, ": %s\n\n", name_of(&names_act_state, action->state));
    put_named(out, "By ", action->operator_name, "");
    put_named(out, " on ", action->host, "");
    strbuf_put(out, ", from ");
    markdown_clock(out, action->begin);
    strbuf_put(out, " to ");
    markdown_clock(out, action->end);
    put_named(out, ", run ", action->run, "");
    put_named(out, ". Reason: ", action->reason, "");
    put_named(out, ". Accepted risks: ", waived(action), "");
    put_named(out, ". It ended with: ", action->text, "");
    strbuf_put(out, ".\n\n| Step | State | Time (UTC) | Took | What came of it |\n"
                    "|---|---|---|---|---|\n");
    for (size_t i = 0; i < action->step_tally.count; i++) {
        const struct review_step *step = &action->steps[i];
        strbuf_put(out, "| ");
        markdown_code(out, step->id);
        strbuf_printf(out, " | %s | ", name_of(&names_act_step_state, step->state));
        markdown_clock(out, step->when);
        strbuf_put(out, " | ");
        if (step->took_ns > 0) {
            strbuf_put_i64(out, step->took_ns / NS_PER_MS);
            strbuf_put(out, " ms");
        }
        strbuf_put(out, " | ");
        markdown_text(out, step->text);
        strbuf_put(out, " |\n");
    }
    if (action->step_tally.more > 0) {
        strbuf_printf(out, "\n%llu further steps are not shown.\n",
                      (unsigned long long)action->step_tally.more);
    }
    strbuf_put(out, "\n");
}

void export_actions_markdown(const struct review *review, const struct review_incident *incident,
                             struct strbuf *out)
{
    size_t shown = 0;
    strbuf_put(out, "## Actions, guards and waivers\n\n");
    for (size_t i = 0; i < review->action_tally.count; i++) {
        if (review_is_of(review, &review->actions[i], incident)) {
            put_run(out, &review->actions[i]);
            shown++;
        }
    }
    strbuf_put(out, shown == 0 ? "No actions were recorded. " : "");
    strbuf_put(out, OPEN_MARK
               "what was done by other tools, by whom, and what it was checked against.\n\n");
}
