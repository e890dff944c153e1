/*
 * plan_form.c - a plan and its guards as the form that confirms it.
 *
 * Why:   who reads it has been woken up: first what stands in the way, then what is lost for good,
 *        then that all else is well, and the steps last.
 * Rules: pure, but for its arguments. What a guard refuses locks the form, whatever is typed.
 * See:   farshore/ui/form.h; plan_text.c prints the same for a terminal
 */
#include "plan_form.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/stream_ref.h"
#include "guard_lines.h"
#include "report/plan/plan_out.h"

#define STREAMS_SHOWN 24

static void loss_words(const struct loss_view *loss, char *out, size_t out_bytes)
{
    char low[NUMBER_TEXT_BYTES];
    char high[NUMBER_TEXT_BYTES] = "";
    char more[48] = "";

    (void)number_print_grouped(low, loss->low);
    if (loss->high >= 0) {
        (void)number_print_grouped(high, loss->high);
    }
    if (loss->is_growing && loss->growing_per_s > 0) {
        (void)snprintf(more, sizeof(more), ", +%lld/s while the origin lives",
                       (long long)loss->growing_per_s);
    }
    if (!loss->is_known) {
        (void)snprintf(out, out_bytes, "loss UNKNOWN: the origin was never seen");
    } else if (loss->high < 0 || loss->high == loss->low) {
        (void)snprintf(out, out_bytes, "lose %s%s%s", low, loss->high < 0 ? " or more" : "", more);
    } else {
        (void)snprintf(out, out_bytes, "lose %s..%s%s", low, high, more);
    }
}

/* What becomes of an old origin whose successor has the writes. */
static void moved_words(const struct plan *plan, const struct plan_stream *stream, char *out,
                        size_t out_bytes)
{
    const struct verb *verb = verb_of(plan->verb);
    if (verb->promoted_prefix == NULL) {
        text_copy(out, out_bytes, "has moved already");
        return;
    }
    (void)snprintf(out, out_bytes, "%s%.60s%s", verb->promoted_prefix, stream->mirror,
                   verb->promoted_suffix != NULL ? verb->promoted_suffix : "");
}

static void relocated_words(const struct plan *plan, const struct plan_stream *stream, char *out,
                            size_t out_bytes)
{
    bool is_failback = verb_has(plan->verb, VERB_RETURNS_HOME);
    if (plan->verb == VERB_RECONCILE) {
        text_copy(out, out_bytes, "gets the messages of its held tail mirror, if it has one");
        return;
    }
    (void)snprintf(out, out_bytes, "keeps its name, and ends in %.40s; %.60s ends in %.40s",
                   is_failback ? plan->from : plan->to, stream->mirror,
                   is_failback ? plan->to : plan->from);
}

/* Where each name's users are sent, or why not. */
static void add_leads(const struct plan *plan, struct ui_form *out)
{
    char text[256];

    for (uint32_t i = 0; i < plan->lead_count; i++) {
        const struct plan_lead *lead = &plan->leads[i];
        if (lead->lack != NULL) {
            text_copy(text, sizeof(text), lead->lack);
        } else if (lead->is_there) {
            (void)snprintf(text, sizeof(text), "leads to %.60s already", plan_led_to(plan));
        } else {
            (void)snprintf(text, sizeof(text), "%.100s becomes %.100s", lead->before, lead->after);
        }
        ui_form_add(out, lead->lack != NULL ? SEV_WARN : SEV_INFO, "DNS", lead->name, lead->age_ns,
                    text);
    }
}

static void add_naming(const struct plan_stream *stream, struct ui_form *out)
{
    const struct plan_naming *naming = &stream->naming;
    struct strbuf words;
    strbuf_init(&words, alloc_heap());
    plan_naming_words(stream, &words);
    if (words.length > 0) {
        bool is_well =
            naming->is_reclaimed ? naming->unrecoverable == 0 : naming->stays_down == NULL;
        ui_form_add(out, is_well ? SEV_INFO : SEV_WARN, "", "", -1, words.text);
    }
    strbuf_destroy(&words);
}

/* The state of the toggle, for the verbs whose plan depends on it. */
static void add_names(const struct plan *plan, struct ui_form *out)
{
    if (form_toggles_names(plan->verb) && !plan->is_virtual) {
        bool is_failover = verb_has(plan->verb, VERB_LOSES_MESSAGES);
        ui_form_add(
            out, SEV_INFO, "NAMES", "", -1,
            !plan->keeps_names ? "[ ] keep names (^N): mirrors take over under their own names"
            : is_failover ? "[x] keep names (^N): the dead origins are DELETED; tail mirrors stay"
                          : "[x] keep names (^N): the servers move the streams");
    }
    if (plan->keeps_names && plan_naming_advice(plan) != NULL) {
        ui_form_add(out, SEV_WARN, "NAMES", "", -1, plan_naming_advice(plan));
    }
}

bool form_toggles_names(enum plan_verb verb)
{
    return verb_has(verb, VERB_TAKES_KEEP_NAMES) && !verb_has(verb, VERB_AFTER_FAILOVER);
}

static void add_streams(const struct plan *plan, struct ui_form *out)
{
    char text[256];

    for (uint32_t i = 0; i < plan->stream_count && i < STREAMS_SHOWN; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        bool has_loss = verb_has(plan->verb, VERB_LOSES_MESSAGES);
        char loss[128] = "";
        if (verb_has(plan->verb, VERB_LISTS_MIRRORS)) {
            ui_form_add(out, SEV_INFO, "MIRROR", stream->mirror, -1,
                        stream->note != NULL ? stream->note : "copies nothing: it is woken");
            continue;
        }
        if (stream->lack != NULL) {
            ui_form_add(out, SEV_CRIT, "STREAM", stream->name, -1, stream->lack);
            continue;
        }
        if (stream->naming.is_left) {
            (void)snprintf(text, sizeof(text), "%.60s is not promoted", stream->mirror);
        } else if (stream->is_promoted) {
            moved_words(plan, stream, text, sizeof(text));
        } else if (stream->is_relocated) {
            relocated_words(plan, stream, text, sizeof(text));
        } else if (has_loss && stream->naming.is_reclaimed) {
            loss_words(&stream->loss, loss, sizeof(loss));
            (void)snprintf(text, sizeof(text), "%s for now; it continues in %.60s", loss, plan->to);
        } else if (has_loss) {
            loss_words(&stream->loss, loss, sizeof(loss));
            (void)snprintf(text, sizeof(text), "%s; %.60s takes over (%s)", loss,
                           stream->mirror != NULL ? stream->mirror : "nothing",
                           name_of(&names_plan_recipe, stream->recipe));
        } else if (verb_has(plan->verb, VERB_PROMOTES)) {
            (void)snprintf(text, sizeof(text), "%.60s takes over; nothing is lost",
                           stream->mirror != NULL ? stream->mirror : "nothing");
        } else {
            (void)snprintf(text, sizeof(text), "subjects %.200s",
                           stream->subjects != NULL ? stream->subjects : "unknown");
        }
        has_loss = has_loss && !stream->is_promoted;
        ui_form_add(out, has_loss && !stream->loss.is_known ? SEV_UNKNOWN : SEV_INFO, "STREAM",
                    stream->name, has_loss ? stream->loss.sample_age_ns : -1, text);
        add_naming(stream, out);
    }
    if (plan->stream_count > STREAMS_SHOWN) {
        (void)snprintf(text, sizeof(text), "and %u more streams",
                       plan->stream_count - STREAMS_SHOWN);
        ui_form_add(out, SEV_INFO, "", "", -1, text);
    }
}

/* In one line, for who reads no further. */
static void add_total(const struct plan *plan, struct ui_form *out)
{
    const struct loss_view total = {
        .is_known = true, .low = plan->loss.low, .high = plan->loss.high};
    uint32_t unknown = plan->loss.unknown;
    char loss[128];
    char text[256];

    loss_words(&total, loss, sizeof(loss));
    if (plan->loss.mirrors == 0 && total.low == 0 && total.high <= 0) {
        text_copy(text, sizeof(text), "no stream is left to promote");
    } else if (unknown == plan->loss.mirrors && total.low == 0) {
        text_copy(text, sizeof(text),
                  plan->is_virtual ? "loss UNKNOWN" : "loss UNKNOWN: no origin was ever seen");
    } else if (unknown > 0) {
        (void)snprintf(text, sizeof(text), "%s messages, and what %u %s: UNKNOWN", loss, unknown,
                       unknown == 1 ? "stream loses" : "streams lose");
    } else {
        (void)snprintf(text, sizeof(text), "%s messages", loss);
    }
    ui_form_add(out, unknown > 0 ? SEV_WARN : SEV_INFO, "TOTAL", "", -1, text);
}

static void add_steps(const struct plan *plan, struct ui_form *out)
{
    for (uint32_t i = 0; i < plan->step_count; i++) {
        char number[16];
        char text[sizeof(out->lines[0].text)];
        (void)snprintf(number, sizeof(number), "%u", i + 1);
        (void)snprintf(text, sizeof(text), "%.200s%s", plan->steps[i].title,
                       step_kind_has(plan->steps[i].kind, STEP_IRREVERSIBLE) ? "  (irreversible)"
                                                                             : "");
        ui_form_add(out, SEV_INFO, "STEP", number, -1, text);
    }
}

static void set_title(const struct plan *plan, struct ui_form *out)
{
    int length =
        snprintf(out->title, sizeof(out->title), "%s", name_of(&names_plan_verb, plan->verb));

    for (int i = 0; i < length; i++) {
        out->title[i] = (char)toupper((unsigned char)out->title[i]);
    }
    char *rest = out->title + length;
    size_t room = sizeof(out->title) - (size_t)length;
    const char *to = plan->to != NULL ? plan->to : "?";
    const char *many = plan->stream_count == 1 ? "" : "s";
    if (verb_of(plan->verb)->select == NULL) {
        (void)snprintf(rest, room, " -> %.24s", to);
    } else if (verb_has(plan->verb, VERB_LISTS_MIRRORS)) {
        (void)snprintf(rest, room, " %.24s  %u mirror%s", to, plan->stream_count, many);
    } else if (plan_is_only_dns(plan)) {
        (void)snprintf(rest, room, " -> %.24s  %u record%s", to, plan->lead_count,
                       plan->lead_count == 1 ? "" : "s");
    } else {
        struct strbuf way;
        strbuf_init(&way, alloc_heap());
        plan_way(plan, &way);
        (void)snprintf(rest, room, " %.70s  %u stream%s", way.text, plan->stream_count, many);
        strbuf_destroy(&way);
    }
}

/* Where a stream may be accepted by itself it says how: all such streams at once. */
static void set_locked(const struct plan *plan, const struct guard_report *report,
                       const struct guard_finding *obstacle, struct ui_form *out)
{
    struct strbuf ids;

    strbuf_init(&ids, alloc_heap());
    for (uint32_t i = 0; i < report->count; i++) {
        const struct guard_finding *row = &report->rows[i];
        if (row->state == GUARD_STOP && row->is_waivable) {
            strbuf_put(&ids, ids.length > 0 ? "," : "");
            stream_ref_put(&ids, row->id);
        }
    }
    if (!obstacle->is_waivable || obstacle->state != GUARD_STOP || ids.length > 80) {
        (void)snprintf(out->locked, sizeof(out->locked), "%.40s refuses: %.100s", obstacle->id,
                       obstacle->text);
    } else {
        (void)snprintf(out->locked, sizeof(out->locked),
                       "%.*s refuses; to accept it, type :%.12s waive %.80s",
                       (int)strcspn(obstacle->id, ":"), obstacle->id,
                       name_of(&names_plan_verb, plan->verb), ids.text);
    }
    strbuf_destroy(&ids);
}

void plan_form(const struct plan *plan, const struct guard_report *report, const char *sentence,
               struct ui_form *out)
{
    const struct guard_finding *obstacle = guard_first_obstacle(report);

    memset(out, 0, sizeof(*out));
    set_title(plan, out);
    text_copy(out->label, sizeof(out->label), "TYPE");
    text_copy(out->wanted, sizeof(out->wanted), sentence);
    text_copy(out->cancel, sizeof(out->cancel), "Cancel");
    text_copy(out->act, sizeof(out->act), verb_of(plan->verb)->button);
    out->left_ns = -1;
    if (plan->has_failed || report->has_failed) {
        text_copy(out->locked, sizeof(out->locked), "there is no memory for this plan");
        return;
    }
    if (plan->lack != NULL) {
        text_copy(out->locked, sizeof(out->locked), plan->lack);
        ui_form_add(out, SEV_CRIT, "STOP", "", -1, plan->lack);
        return;
    }
    if (obstacle != NULL) {
        set_locked(plan, report, obstacle, out);
    }
    guard_lines_obstacles(plan, report, out);
    add_names(plan, out);
    if (verb_has(plan->verb, VERB_LOSES_MESSAGES) && !verb_has(plan->verb, VERB_RECLAIMS)) {
        add_total(plan, out);
    }
    add_leads(plan, out);
    guard_lines_subjects(report, out);
    if (!plan_is_only_dns(plan)) {
        add_streams(plan, out);
    }
    ui_form_add(out, SEV_INFO, "UNDO", "", -1,
                verb_of(plan->is_virtual ? VERB_FLIP : plan->verb)->undo);
    if (verb_has(plan->verb, VERB_CHANGES_DNS) && plan->lead_count == 0) {
        ui_form_add(out, SEV_INFO, "DNS", "", -1, "not changed: lead the clients over yourself");
    }
    guard_lines_others(plan, report, out);
    add_steps(plan, out);
}
