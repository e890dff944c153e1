/*
 * plan_form.c - a plan and its guards as the form that confirms it.
 *
 * Why:   the reader may just have been paged, so the first page has only the plan's summary. Guard
 *        ids, streams and steps are on the other pages.
 * Rules: the form depends only on the arguments. A blocking guard locks it, whatever is typed.
 * See:   farshore/ui/form.h; plan_text.c prints the same for a terminal
 */
#include "plan_form.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/plan/plan_kube_facts.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/report/plan_out.h"
#include "farshore/report/plan_summary.h"
#include "guard_lines.h"

#define STREAMS_SHOWN 12
#define TITLE_BYTES 24
#define RECORDS_SHOWN 3 /* in the summary of a flip */
#define OBJECTS_SHOWN 6 /* in the summary of a Kubernetes verb */
#define REQUEST_BYTES 2048
#define WAIVERS_BYTES 80 /* a longer list is not spelled out */

static void describe_loss(const struct loss_view *loss, char *out, size_t out_bytes)
{
    TEXT_BUF(text);
    strbuf_put(&text, "loses ");
    plan_put_range(loss->low, loss->high, &text);
    strbuf_put(&text, loss->low == 1 && loss->high <= 1 ? " message" : " messages");
    if (loss->is_growing && loss->growing_per_s > 0) {
        strbuf_printf(&text, ", +%lld/s while the origin is up", (long long)loss->growing_per_s);
    }
    text_copy(out, out_bytes,
              loss->is_known ? text.text : "loss UNKNOWN: too few samples of the origin");
}

/* Describe what the plan does with an old origin whose mirror is already promoted. */
static void describe_promoted(const struct plan *plan, const struct plan_stream *stream, char *out,
                              size_t out_bytes)
{
    const struct verb *verb = verb_of(plan->verb);
    if (verb->promoted_prefix == NULL) {
        text_copy(out, out_bytes, "already promoted");
        return;
    }
    (void)snprintf(out, out_bytes, "%s%.60s%s", verb->promoted_prefix, stream->mirror,
                   verb->promoted_suffix != NULL ? verb->promoted_suffix : "");
}

static void describe_relocated(const struct plan *plan, const struct plan_stream *stream, char *out,
                               size_t out_bytes)
{
    bool is_failback = verb_has(plan->verb, VERB_RETURNS_HOME);
    if (plan->verb == VERB_RECONCILE) {
        text_copy(out, out_bytes, "gets the unreplicated messages that are found for it");
        return;
    }
    (void)snprintf(out, out_bytes, "keeps its name and moves to %.40s; %.60s moves to %.40s",
                   is_failback ? plan->from : plan->to, stream->mirror,
                   is_failback ? plan->to : plan->from);
}

/* Add a line for each of the first `most` DNS records: its new target, or why it stays as is. */
static void add_dns_records(const struct plan *plan, uint32_t most, struct ui_form *out)
{
    TEXT_BUF(text);
    for (uint32_t i = 0; i < plan->lead_count && i < most; i++) {
        const struct plan_lead *lead = &plan->leads[i];
        strbuf_reset(&text);
        strbuf_printf(&text, "%s %s: ", lead->name, lead->type);
        if (lead->lack != NULL) {
            strbuf_put(&text, lead->lack);
        } else if (lead->is_there) {
            strbuf_printf(&text, "already points to %s", plan_dns_points_to(plan));
        } else {
            plan_put_values(lead->before, &text);
            strbuf_put(&text, " -> ");
            plan_put_values(lead->after, &text);
            if (lead->restore_text != NULL) {
                strbuf_printf(&text, "; %s", lead->restore_text);
            }
        }
        if (i + 1 == most && plan->lead_count > most) {
            strbuf_printf(&text, " (and %u more: ^R lists them)", plan->lead_count - most);
        }
        ui_form_add(out, lead->lack != NULL || lead->has_restore_warning ? SEV_WARN : SEV_INFO,
                    "DNS", "", most == UINT32_MAX ? lead->age_ns : -1, text.text);
    }
}

/* List the objects that a Kubernetes verb changes; readiness waits are on the steps page. */
static void add_objects(const struct plan *plan, struct ui_form *out)
{
    const struct kube_plan *kube = plan->kube;
    uint32_t waits = kube_plan_count(plan, DO_KUBE_READY) + kube_plan_count(plan, DO_KUBE_VERIFY);
    uint32_t count = kube->action_count - (waits < kube->action_count ? waits : 0);

    TEXT_BUF(text);
    for (uint32_t i = 0; i < count && i < OBJECTS_SHOWN; i++) {
        strbuf_reset(&text);
        strbuf_printf(&text, "%s: %s", kube->actions[i].object, kube->actions[i].change);
        if (i + 1 == OBJECTS_SHOWN && count > OBJECTS_SHOWN) {
            strbuf_printf(&text, " (and %u more: ^R lists them)", count - OBJECTS_SHOWN);
        }
        ui_form_add(out, SEV_INFO, i == 0 ? "Changes" : "", "", -1, text.text);
    }
}

static void add_naming(const struct plan_stream *stream, struct ui_form *out)
{
    const struct plan_naming *naming = &stream->naming;
    TEXT_BUF(words);
    plan_naming_words(stream, &words);
    if (words.length > 0) {
        bool is_harmless = plan_naming_lost(naming) == 0 && naming->stays_down == NULL;
        ui_form_add(out, is_harmless ? SEV_INFO : SEV_WARN, "", "", -1, words.text);
    }
}

static void describe_stream(const struct plan *plan, const struct plan_stream *stream, char *text,
                            size_t bytes)
{
    const char *mirror = stream->mirror != NULL ? stream->mirror : "no mirror";
    bool has_loss = verb_has(plan->verb, VERB_LOSES_MESSAGES);
    char loss[128];

    describe_loss(&stream->loss, loss, sizeof(loss));
    if (verb_has(plan->verb, VERB_RETIRES)) {
        (void)snprintf(text, bytes, "%s for good; continues as %.60s", loss, stream->successor);
    } else if (stream->naming.is_left) {
        (void)snprintf(text, bytes, "%.60s is not promoted", mirror);
    } else if (stream->naming.emptied != EMPTY_NOT_CHOSEN) {
        (void)snprintf(text, bytes, "%s; created EMPTY in %.60s", loss, plan->to);
    } else if (stream->is_promoted) {
        describe_promoted(plan, stream, text, bytes);
    } else if (stream->is_relocated) {
        describe_relocated(plan, stream, text, bytes);
    } else if (has_loss && stream->naming.has_name) {
        (void)snprintf(text, bytes, "%s; continues in %.60s", loss, plan->to);
    } else if (has_loss) {
        (void)snprintf(text, bytes, "%s; %.60s takes over (%s)", loss, mirror,
                       name_of(&names_plan_recipe, stream->recipe));
    } else if (verb_has(plan->verb, VERB_PROMOTES)) {
        (void)snprintf(text, bytes, "%.60s takes over; nothing is lost", mirror);
    } else {
        (void)snprintf(text, bytes, "subjects %.200s",
                       stream->subjects != NULL ? stream->subjects : "unknown");
    }
}

/* A name that is too long for the column of titles begins the text instead. */
static void add_named(struct ui_form_line head, const char *name, const char *text,
                      struct ui_form *out)
{
    TEXT_BUF(line);
    if (name != NULL && strlen(name) > TITLE_BYTES) {
        STRBUF_PUT(&line, name, ": ");
    } else {
        text_copy(head.title, sizeof(head.title), name);
    }
    strbuf_put(&line, text);
    ui_form_add_text(out, &head, line.text);
}

static void add_stream(const struct plan *plan, const struct plan_stream *stream,
                       struct ui_form *out)
{
    struct ui_form_line head = {.severity = SEV_INFO, .mark = "Stream", .age_ns = -1};
    char text[256];

    if (verb_has(plan->verb, VERB_LISTS_MIRRORS)) {
        text_copy(head.mark, sizeof(head.mark), "Mirror");
        add_named(head, stream->mirror, stream->note != NULL ? stream->note : PLAN_NUDGED_TEXT,
                  out);
    } else if (stream->lack != NULL) {
        head.severity = SEV_CRIT;
        add_named(head, stream->name, stream->lack, out);
    } else {
        if (verb_has(plan->verb, VERB_LOSES_MESSAGES) && !stream->is_promoted) {
            head.severity = stream->loss.is_known ? SEV_INFO : SEV_UNKNOWN;
            head.age_ns = stream->loss.sample_age_ns;
        }
        describe_stream(plan, stream, text, sizeof(text));
        add_named(head, stream->name, text, out);
        add_naming(stream, out);
    }
}

/* How much a stream matters to the reader: a problem, then an unknown loss, then the loss. */
static int64_t weight_of(const struct plan *plan, const struct plan_stream *stream)
{
    if (verb_has(plan->verb, VERB_LISTS_MIRRORS)) {
        return stream->note == NULL ? 1 : 0; /* it gets a step */
    }
    if (stream->lack != NULL) {
        return INT64_MAX;
    }
    if (!verb_has(plan->verb, VERB_LOSES_MESSAGES) || stream->is_promoted) {
        return 0;
    }
    return stream->loss.is_known && stream->loss.high >= 0 ? stream->loss.high : INT64_MAX - 1;
}

/* List the streams that matter most, and equal ones in the plan's order. */
static void add_streams(const struct plan *plan, struct ui_form *out)
{
    int64_t last_weight = INT64_MAX;
    int64_t last = -1;
    char text[96];

    for (uint32_t shown = 0; shown < plan->stream_count && shown < STREAMS_SHOWN; shown++) {
        int64_t best_weight = INT64_MIN;
        uint32_t best = 0;
        for (uint32_t i = 0; i < plan->stream_count; i++) {
            int64_t weight = weight_of(plan, &plan->streams[i]);
            bool is_left = weight < last_weight || (weight == last_weight && i > last);
            if (is_left && weight > best_weight) {
                best_weight = weight;
                best = i;
            }
        }
        add_stream(plan, &plan->streams[best], out);
        last_weight = best_weight;
        last = best;
    }
    if (plan->stream_count > STREAMS_SHOWN) {
        (void)snprintf(text, sizeof(text), "and %u more", plan->stream_count - STREAMS_SHOWN);
        ui_form_add(out, SEV_INFO, "Stream", "", -1, text);
    }
}

/* List the steps. A step's request is omitted if the form would then lack room for later steps. */
static void add_steps(const struct plan *plan, struct ui_form *out)
{
    TEXT_BUF(text);
    /* One step beyond the form's end makes its last line say that there are more. */
    for (uint32_t i = 0; i < plan->step_count && i <= FORM_LINES; i++) {
        const struct plan_step *step = &plan->steps[i];
        bool has_request =
            step_kind_has(step->kind, STEP_IN_KUBERNETES | STEP_CUSTOM) && step->request != NULL;
        const char *body = has_request ? step->request : step->body != NULL ? step->body : "";
        char mark[16];
        char clean[REQUEST_BYTES];
        (void)snprintf(mark, sizeof(mark), "Step %u", i + 1);
        strbuf_reset(&text);
        strbuf_printf(&text, "%s%s", step->title,
                      step_kind_has(step->kind, STEP_IRREVERSIBLE) && step->undo == NULL
                          ? " (irreversible)"
                          : "");
        ui_form_add(out, SEV_INFO, mark, "", -1, text.text);
        if (step->subject == NULL && !has_request) {
            continue;
        }
        size_t length = text_clean(clean, sizeof(clean), body, strlen(body));
        size_t lines = 2 + length / (sizeof(out->lines[0].text) / 2);
        bool is_whole = length < sizeof(clean);
        if (out->line_count + lines + plan->step_count - i < FORM_LINES) {
            strbuf_reset(&text);
            strbuf_printf(&text, "%s%s%s%s", has_request ? "" : step->subject,
                          has_request ? "" : " ", clean, is_whole ? "" : "...");
            ui_form_add(out, SEV_INFO, "", "", -1, text.text);
        }
    }
}

struct summary_form {
    const struct plan *plan;
    struct ui_form *form;
    enum summary_kind last; /* of the row that was added last */
};

static void add_blank(struct ui_form *out)
{
    ui_form_add(out, SEV_INFO, "", "", -1, "");
}

/* The rows come in up to three blocks: STOPs, facts and the other checks. */
static int block_of(enum summary_kind kind)
{
    if (kind == SUMMARY_STOP || kind == SUMMARY_OFFER) {
        return 0;
    }
    return kind == SUMMARY_FACT || kind == SUMMARY_NAMES ? 1 : 2;
}

/* These verbs change no stream, so the form names what they do change. */
static void add_targets(const struct plan *plan, struct ui_form *out)
{
    if (plan_is_only_dns(plan)) {
        add_dns_records(plan, RECORDS_SHOWN, out);
    }
    if (verb_has(plan->verb, VERB_ONLY_KUBERNETES)) {
        add_objects(plan, out);
    }
}

static void add_summary_row(void *context, const struct summary_row *row)
{
    struct summary_form *summary = context;
    const struct plan *plan = summary->plan;
    struct ui_form *form = summary->form;
    struct ui_form_line head = {.severity = row->severity, .age_ns = -1};

    if (row->kind == SUMMARY_DETAIL) {
        return;
    }
    if (form->line_count > 0 && block_of(row->kind) != block_of(summary->last)) {
        if (block_of(summary->last) != block_of(SUMMARY_STOP)) {
            add_targets(plan, form);
        }
        add_blank(form);
    }
    summary->last = row->kind;
    TEXT_BUF(text);
    if (row->kind == SUMMARY_NAMES && plan_has_names_choice(plan)) {
        STRBUF_PUT(&text, plan->keeps_names ? "[x] " : "[ ] ", row->text, " (^N)");
    } else if (row->kind == SUMMARY_OFFER) {
        STRBUF_PUT(&text, row->text, ": press ^O");
    } else {
        STRBUF_PUT(&text, row->text, row->kind == SUMMARY_CHECKS ? " (^G)" : "");
    }
    /* The key bar still offers ^N. */
    head.is_optional = row->kind == SUMMARY_NAMES && row->severity == SEV_INFO && plan->keeps_names;
    bool is_hold = row->kind == SUMMARY_STOP && row->finding->awaits_hold;
    head.severity = is_hold ? SEV_WARN : head.severity;
    text_copy(head.mark, sizeof(head.mark), is_hold ? "WAIT" : row->label);
    ui_form_add_text(form, &head, text.text);
    if (row->kind == SUMMARY_STOP) {
        guard_lines_remedy(plan, row->finding, form);
    } else if (row->kind == SUMMARY_CHECKS) {
        form->footer = 1; /* if warnings scroll, their number stays beside the phrase */
    }
}

static void add_detail_row(void *context, const struct summary_row *row)
{
    if (row->kind == SUMMARY_DETAIL) {
        ui_form_add(context, row->severity, row->label, "", -1, row->text);
    }
}

static void add_page(const struct plan *plan, const struct guard_report *report,
                     enum plan_page page, struct ui_form *out)
{
    (void)snprintf(out->keys, sizeof(out->keys), "%s^G %s  ^R %s",
                   plan_has_names_choice(plan) ? "^N keep names  " : "",
                   page == PLAN_PAGE_CHECKS ? "summary" : "all checks",
                   page == PLAN_PAGE_STEPS ? "summary" : "details");
    switch (page) {
    case PLAN_PAGE_SUMMARY:
        plan_summarize(plan, report, add_summary_row,
                       &(struct summary_form){.plan = plan, .form = out});
        break;
    case PLAN_PAGE_CHECKS:
        guard_lines_all(plan, report, out);
        break;
    case PLAN_PAGE_STEPS:
        if (!plan_is_only_dns(plan)) {
            add_streams(plan, out);
        }
        add_dns_records(plan, UINT32_MAX, out);
        plan_summarize(plan, report, add_detail_row, out);
        add_blank(out);
        add_steps(plan, out);
        break;
    }
}

static void set_title(const struct plan *plan, struct ui_form *out)
{
    int length = snprintf(out->title, sizeof(out->title), "%s", guard_lines_command(plan));

    for (int i = 0; i < length; i++) {
        out->title[i] = (char)toupper((unsigned char)out->title[i]);
    }
    char *rest = out->title + length;
    size_t room = sizeof(out->title) - (size_t)length;
    const char *to = plan->to != NULL ? plan->to : "?";
    const char *from = plan->from != NULL ? plan->from : "?";
    const char *many = plan->stream_count == 1 ? "" : "s";
    uint32_t count = plan_count_phrase_streams(plan);
    char streams[24] = "";
    if (plan->lack == NULL) {
        (void)snprintf(streams, sizeof(streams), "  %u stream%s", count, count == 1 ? "" : "s");
    }
    if (verb_has(plan->verb, VERB_ONLY_KUBERNETES)) {
        (void)snprintf(rest, room, " in %.24s", to);
    } else if (verb_has(plan->verb, VERB_NAMES_SERVER)) {
        (void)snprintf(rest, room, " %.70s",
                       plan->relief.server != NULL ? plan->relief.server : "");
    } else if (verb_has(plan->verb, VERB_ONLY_CLEARS)) {
        (void)snprintf(rest, room, " in %.24s", from);
    } else if (verb_of(plan->verb)->select == NULL) {
        (void)snprintf(rest, room, " -> %.24s", to);
    } else if (verb_has(plan->verb, VERB_LISTS_MIRRORS)) {
        (void)snprintf(rest, room, " %.24s  %u mirror%s checked", to, plan->stream_count, many);
    } else if (plan_is_only_dns(plan)) {
        (void)snprintf(rest, room, " -> %.24s  %u record%s", to, plan->lead_count,
                       plan->lead_count == 1 ? "" : "s");
    } else if (verb_has(plan->verb, VERB_DEMOTES | VERB_RETIRES) &&
               !verb_has(plan->verb, VERB_RETURNS_HOME)) {
        (void)snprintf(rest, room, " of %.24s%s", from, streams);
    } else if (verb_has(plan->verb, VERB_RETURNS_HOME)) {
        (void)snprintf(rest, room, " of %.24s from %.24s%s", from, to, streams);
    } else {
        TEXT_BUF(direction);
        plan_direction(plan, &direction);
        (void)snprintf(rest, room, " %.70s%s", direction.text, streams);
    }
    if (plan->deployment != NULL) {
        size_t used = strlen(out->title);
        (void)snprintf(out->title + used, sizeof(out->title) - used, "  deployment %s",
                       plan->deployment);
    }
}

/* Lock the form and say why. For a waivable STOP, show a command that waives all such STOPs. */
static void set_locked(const struct plan *plan, const struct guard_report *report,
                       const struct guard_finding *obstacle, struct ui_form *out)
{
    TEXT_BUF(ids);
    for (uint32_t i = 0; i < report->count; i++) {
        const struct guard_finding *row = &report->rows[i];
        if (row->state == GUARD_STOP && row->is_waivable) {
            strbuf_put(&ids, ids.length > 0 ? "," : "");
            stream_ref_put(&ids, row->id);
        }
    }
    const char *verb = guard_lines_command(plan);
    if (obstacle->awaits_hold) {
        (void)snprintf(out->locked, sizeof(out->locked), "%.64s is not DOWN yet", plan->from);
    } else if (!obstacle->is_waivable || obstacle->state != GUARD_STOP) {
        (void)snprintf(out->locked, sizeof(out->locked), "the check \"%.40s\" failed%s",
                       obstacle->title,
                       report->offer.except != NULL ? "; ^O plans the other streams" : "");
    } else if (ids.length > WAIVERS_BYTES) {
        char number[8];
        text_copy(number, sizeof(number), obstacle->id);
        number[strcspn(number, ":")] = '\0';
        (void)snprintf(
            out->locked, sizeof(out->locked),
            "the check \"%.30s\" failed; to accept that, press ESC and type :%.13s waive "
            "%s:STREAM,... for each stream that ^G lists",
            obstacle->title, verb, number);
    } else {
        (void)snprintf(
            out->locked, sizeof(out->locked),
            "the check \"%.30s\" failed; to accept that, press ESC and type :%.13s waive %.80s",
            obstacle->title, verb, ids.text);
    }
}

void plan_form(const struct plan *plan, const struct guard_report *report, const char *phrase,
               enum plan_page page, struct ui_form *out)
{
    const struct guard_finding *obstacle = guard_first_obstacle(report);

    memset(out, 0, sizeof(*out));
    set_title(plan, out);
    text_copy(out->cancel, sizeof(out->cancel), "Cancel");
    text_copy(out->act, sizeof(out->act), verb_of(plan->verb)->button);
    out->left_ns = -1;
    if (plan->has_failed || report->has_failed) {
        text_copy(out->locked, sizeof(out->locked), "out of memory for this plan");
        return;
    }
    if (plan->lack != NULL) {
        text_copy(out->locked, sizeof(out->locked), "there is no plan, for the reason above");
        ui_form_add(out, SEV_CRIT, "STOP", "", -1, plan->lack);
        return;
    }
    text_copy(out->label, sizeof(out->label), "Type");
    text_copy(out->wanted, sizeof(out->wanted), phrase);
    if (obstacle != NULL) {
        set_locked(plan, report, obstacle, out);
    }
    add_page(plan, report, page, out);
    if (page == PLAN_PAGE_CHECKS && obstacle == NULL) {
        guard_lines_accepted(phrase, out);
    }
}
