/*
 * top_facts.c - reads the top lines' facts from the model, and formats the texts that they share.
 */
#include "top.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/health/view_moved.h"
#include "farshore/core/health/view_two_regions.h"
#include "farshore/core/views/view_kept.h"

#include "screen.h"

#define RECONNECT_NS (30 * NS_PER_S)
#define BOUND_BYTES (NUMBER_TEXT_BYTES + 40)
#define RISING_COLS_LEAST 80
#define UNIT_COLS_LEAST 44 /* below this, a range of thousands fits only without its unit */

enum severity region_alarm(const struct region_view *region)
{
    return region->verdict == VERDICT_SUSPECT && region->role != ROLE_ARBITER
               ? SEV_CRIT
               : severity_of_verdict(region_news(region));
}

size_t worst_region(const struct model *model)
{
    enum severity worst = SEV_INFO; /* a retired region is no trouble */
    size_t found = SIZE_MAX;
    struct region_view view;

    for (size_t i = 0; i < view_regions(model); i++) {
        view_region(model, i, &view);
        if (region_alarm(&view) > worst) {
            worst = region_alarm(&view);
            found = i;
        }
    }
    return found;
}

/* List the unhealthy regions, worst first, and find the time since the last verdict change. */
static void read_regions(const struct model *model, struct top_facts *out)
{
    struct region_view view;

    out->regions = view_regions(model);
    out->healthy_for_ns = INT64_MAX;
    for (int severity = SEV_CRIT; severity > SEV_INFO; severity--) {
        for (size_t i = 0; i < out->regions; i++) {
            view_region(model, i, &view);
            out->retired = view.verdict == VERDICT_RETIRED ? view.name : out->retired;
            out->healthy_for_ns =
                view.for_ns < out->healthy_for_ns ? view.for_ns : out->healthy_for_ns;
            if (region_news(&view) != view.verdict) {
                out->watched = view;
            }
            if (region_alarm(&view) == (enum severity)severity) {
                if (out->trouble < TOP_REGIONS) {
                    out->troubled[out->trouble] = view;
                }
                out->trouble++;
            }
        }
    }
}

/* True if the region might need a failover. */
static bool is_suspect(enum verdict verdict)
{
    return verdict == VERDICT_UNKNOWN || (verdict >= VERDICT_SUSPECT && verdict <= VERDICT_DOWN);
}

/* The loss of the worst suspect region with mirrored data. If the primary was never seen, its
 * mirrors have no known origin, so all mirrors count. */
static void read_loss(const struct model *model, struct top_facts *out)
{
    struct region_view view;

    for (int severity = SEV_CRIT; severity > SEV_OK && !out->has_loss; severity--) {
        for (size_t i = 0; i < out->regions && !out->has_loss; i++) {
            view_region(model, i, &view);
            if (severity_of_verdict(view.verdict) != (enum severity)severity ||
                !is_suspect(view.verdict)) {
                continue;
            }
            view_total_loss(model, i, &out->loss);
            if (out->loss.mirrors == 0 && view.role == ROLE_PRIMARY) {
                view_total_loss(model, SIZE_MAX, &out->loss);
            }
            out->has_loss = out->loss.mirrors > 0;
        }
    }
}

static void read_survival(const struct model *model, struct top_facts *out)
{
    struct region_view view;
    size_t used = 0;

    out->is_fatal_accepted = two_regions_are_accepted(model);
    out->is_survival_known = out->regions > 0;
    for (size_t i = 0; i < out->regions; i++) {
        enum tri survives = view_meta_survives(model, i);
        out->is_survival_known = out->is_survival_known && survives != TRI_UNKNOWN;
        view_region(model, i, &view);
        if (survives == TRI_NO && used < sizeof(out->fatal)) {
            int more = snprintf(out->fatal + used, sizeof(out->fatal) - used, "%s%s",
                                used == 0 ? "" : ", ", view.name);
            used += more > 0 ? (size_t)more : 0;
        }
    }
}

/* "INCIDENT OVER" would pass for the state of a failure, or of a problem that began since. */
static void read_incident(const struct model *model, struct top_facts *out)
{
    const struct problem_list *list = &out->problems;

    (void)view_incident(model, &out->incident);
    for (size_t i = 0; i < list->shown && out->incident.is_over; i++) {
        const struct problem *problem = &list->at[i];
        if (problem->severity == SEV_CRIT ||
            (problem->severity == SEV_WARN && problem->for_ns < out->incident.over_ns)) {
            out->incident.region = NULL;
        }
    }
}

void top_facts_read(const struct model *model, struct top_facts *out)
{
    struct session_view session;
    struct witness_view controls[CONTROLS_MOST];
    struct run_view last;
    size_t worst;

    memset(out, 0, sizeof(*out));
    view_session(model, &session);
    out->own_link = session.own_link;
    out->connections_up = session.connections_up;
    out->connections = session.connections_all;
    out->controls = (uint32_t)view_controls(model, controls);
    for (uint32_t i = 0; i < out->controls; i++) {
        out->controls_up += controls[i].says == SAYS_UP ? 1 : 0;
    }
    read_regions(model, out);
    view_problems(model, &out->problems);
    view_moved_problem(model, &out->moved);
    worst = worst_region(model);
    if (worst != SIZE_MAX) {
        view_verdict(model, worst, &out->verdict);
    }
    out->topology = view_topology(model);
    out->has_domains = view_domains(model) > 0;
    out->can_fail_over = view_topology_refusal(model) == NULL;
    view_meta(model, &out->meta);
    view_dns_total(model, &out->dns);
    view_acting(model, &out->acting);
    view_situation(model, &out->step, &out->alarms, &out->outage);
    view_quorum_advice(model, &out->advice);
    view_rescue(model, &out->rescue);
    read_incident(model, out);
    out->has_just_failed_over = view_last_run(model, &last) && last.state == ACT_DONE &&
                                (last.traits & RUN_FAILS_OVER) != 0 && last.for_ns < RECONNECT_NS;
    view_last_check(model, &out->check);
    read_loss(model, out);
    read_survival(model, out);
}

enum action top_step_action(const struct next_view *step)
{
    const char *verb = step->verb != NULL ? step->verb : step->plan;
    if (step->is_returning) {
        return ACTION_RETURN;
    }
    return step->run != NULL ? ACTION_RUN : verb != NULL ? action_by_name(verb) : ACTION_NONE;
}

enum action top_step_key(const struct screen *screen, const struct next_view *step)
{
    char key[KEY_LABEL_BYTES];
    enum action action = top_step_action(step);

    key_now(screen, ACTION_NEXT, key, sizeof(key));
    bool is_bound = key[0] != ':' || key[1] == '\0';
    bool has_words = step->has_from || step->stream != NULL || step->server != NULL;
    return action != ACTION_NONE && (is_bound || has_words) ? ACTION_NEXT : action;
}

static void read_lab_hint(const struct screen *screen, struct top_keys *keys)
{
    struct session_view session;
    struct region_view region;
    char key[2 * KEY_NAME_BYTES];

    view_session(screen->model, &session);
    for (size_t i = 0; text_equal(session.mode, "lab") && i < view_regions(screen->model); i++) {
        view_region(screen->model, i, &region);
        if (region.role == ROLE_PRIMARY) {
            key_now(screen, ACTION_COMMAND, key, sizeof(key));
            (void)snprintf(keys->kill, sizeof(keys->kill), "[%s%slab kill %s]", key,
                           strlen(key) > 1 ? " " : "", region.name);
        }
    }
}

void top_keys_read(const struct screen *screen, struct top_facts *facts)
{
    struct top_keys *keys = &facts->keys;
    enum action action = top_step_action(&facts->step);

    memset(keys, 0, sizeof(*keys));
    if (screen->replay != NULL || screen->form != NULL) {
        return;
    }
    if (action != ACTION_NONE) {
        key_label(screen, top_step_key(screen, &facts->step), "", keys->step, sizeof(keys->step));
    }
    if (facts->trouble == 0 &&
        (facts->step.kind == NEXT_NOTHING || action == action_of_verb(VERB_LEADER))) {
        read_lab_hint(screen, keys);
    }
    if (facts->step.kind == NEXT_FENCE) {
        key_label(screen, action_of_verb(VERB_FENCE), "", keys->fence, sizeof(keys->fence));
    }
    if (!screen->top->is_writable && action_describe(action).class == ACTION_DANGER) {
        key_label(screen, ACTION_ARM, "", keys->arm, sizeof(keys->arm));
    }
    if ((facts->acting.is_here && facts->acting.text[0] != '\0') || facts->acting.needs_approval) {
        key_label(screen, ACTION_RUN, "", keys->run, sizeof(keys->run));
    }
}

void agreement_text(const struct verdict_view *verdict, bool is_short, char *out, size_t out_bytes)
{
    out[0] = '\0';
    if (verdict->of > 0) {
        (void)snprintf(out, out_bytes, is_short ? "%u/%u signal%s" : "%u of %u signal%s",
                       verdict->agree, verdict->of,
                       verdict->of == 1 ? (is_short ? "" : " agrees")
                       : is_short       ? "s"
                                        : "s agree");
    }
}

void countdown_text(const struct verdict_view *verdict, char *out, size_t out_bytes)
{
    int64_t left_ns = verdict->hold_left_ns >= 0 ? verdict->hold_left_ns : verdict->clear_left_ns;
    char text[DURATION_TEXT_BYTES];

    out[0] = '\0';
    if (left_ns >= 0) {
        (void)duration_print_age(text, left_ns + NS_PER_S - 1); /* never "0s" too early */
        (void)snprintf(out, out_bytes, "%s in %s", verdict->hold_left_ns >= 0 ? "DOWN" : "OK",
                       text);
    }
}

/* "1,102", but "12.3k". */
static size_t print_brief_count(char *out, int64_t count)
{
    return count < 10000 ? number_print_grouped(out, count) : number_print_short(out, count);
}

/* Gaps inside a mirror are lost too, even if it is caught up. */
static void put_holes(const struct total_loss_view *loss, char *out, size_t out_bytes)
{
    char number[NUMBER_TEXT_BYTES];
    size_t length = strlen(out);

    if (loss->holes > 0) {
        (void)print_brief_count(number, loss->holes);
        (void)snprintf(out + length, out_bytes - length, ", %s in mirror gaps", number);
    }
}

/* "3-312", "312", or "3+" where there is no upper bound. */
static void range_text(int64_t low, int64_t high, char out[2 * NUMBER_TEXT_BYTES])
{
    size_t used = print_brief_count(out, low);

    if (high < 0) {
        (void)strcpy(out + used, "+");
    } else if (high != low) {
        out[used] = '-';
        (void)print_brief_count(out + used + 1, high);
    }
}

/* What follows the number that is proved missing: " (up to 312 and rising, own estimate)". */
static void bound_text(const struct total_loss_view *loss, char out[BOUND_BYTES])
{
    bool is_rising = loss->growing_per_s == 0 && loss->may_grow_per_s > 0;
    const char *rising = is_rising ? " and rising" : "";
    char high[NUMBER_TEXT_BYTES];

    if (loss->high > loss->low) {
        (void)number_print_grouped(high, loss->high);
        (void)snprintf(out, BOUND_BYTES, " (up to %s%s%s)", high, rising,
                       loss->is_own_estimate ? ", own estimate" : "");
    } else {
        (void)snprintf(out, BOUND_BYTES, "%s%s", loss->is_own_estimate ? OWN_ESTIMATE : "", rising);
    }
}

/* "likely 86-338 messages (up to 8,177 if only cut off)" */
static void likely_text(const struct total_loss_view *loss, const char *label, const char *rest,
                        char *out, size_t out_bytes)
{
    char range[SEGMENT_BYTES] = "";
    char high[NUMBER_TEXT_BYTES];

    message_range_print((struct message_range){loss->low, total_loss_likely(loss)}, range,
                        sizeof(range));
    (void)number_print_grouped(high, loss->high);
    (void)snprintf(out, out_bytes, "%slikely %s (up to %s if only cut off%s)%s", label, range, high,
                   loss->is_own_estimate ? ", own estimate" : "", rest);
}

enum theme_role total_loss_text(const struct total_loss_view *loss, const char *label, char *out,
                                size_t out_bytes)
{
    char low[NUMBER_TEXT_BYTES];
    char bound[BOUND_BYTES];
    char grows[NUMBER_TEXT_BYTES + 8] = "";
    char unknown[64] = "";
    char whole[96] = "";

    if (loss->mirrors == 0) {
        (void)snprintf(out, out_bytes, "no mirror: no other region is known to have a copy");
        return ROLE_UNKNOWN;
    }
    if (loss->bare > 0) {
        (void)snprintf(whole, sizeof(whole), ", %u %s no mirror", loss->bare,
                       loss->bare == 1 ? "stream has" : "streams have");
    }
    put_holes(loss, whole, sizeof(whole));
    if (loss->unknown >= loss->mirrors) {
        (void)snprintf(out, out_bytes, "%sUNKNOWN (%u of %u mirror%s)%s", label, loss->unknown,
                       loss->mirrors, loss->mirrors == 1 ? "" : "s", whole);
        return ROLE_UNKNOWN;
    }
    if (total_loss_likely(loss) >= 0) {
        likely_text(loss, label, whole, out, out_bytes);
        return ROLE_TITLE;
    }
    (void)number_print_grouped(low, loss->low);
    bound_text(loss, bound);
    if (loss->growing_per_s > 0) {
        (void)strcpy(grows, " +");
        (void)number_print_short(grows + 2, loss->growing_per_s);
        (void)strcat(grows, "/s");
    }
    if (loss->unknown > 0) {
        (void)snprintf(unknown, sizeof(unknown), ", %u of %u mirrors UNKNOWN", loss->unknown,
                       loss->mirrors);
    }
    (void)snprintf(out, out_bytes, "%s%s%s message%s%s%s%s%s", label, low,
                   loss->high < 0 ? " or more" : "", loss->low == 1 && loss->high >= 0 ? "" : "s",
                   bound, grows, unknown, whole);
    return loss->unknown > 0 ? ROLE_UNKNOWN : ROLE_TITLE;
}

void total_loss_brief(const struct total_loss_view *loss, const char *label, int cols, char *out,
                      size_t out_bytes)
{
    const char *unit = cols >= UNIT_COLS_LEAST ? " msgs" : "";
    char range[2 * NUMBER_TEXT_BYTES];
    char whole[96] = "";

    if (loss->bare > 0) {
        (void)snprintf(whole, sizeof(whole), ", %u stream%s unmirrored", loss->bare,
                       loss->bare == 1 ? "" : "s");
    }
    /* A narrow line has no room to call a figure likely, so it shows the bound. */
    int64_t likely = cols >= RISING_COLS_LEAST ? total_loss_likely(loss) : -1;
    range_text(loss->low, likely >= 0 ? likely : loss->unknown > 0 ? -1 : loss->high, range);
    if (likely >= 0) {
        (void)snprintf(out, out_bytes, "%slikely %s%s%s%s", label, range, unit,
                       loss->is_own_estimate ? OWN_ESTIMATE : "", whole);
    } else if (loss->unknown >= loss->mirrors) {
        (void)snprintf(out, out_bytes, "%sUNKNOWN%s", label, whole);
    } else if (loss->unknown > 0) {
        (void)snprintf(out, out_bytes, "%s%s%s, %u UNKNOWN%s", label, range, unit, loss->unknown,
                       whole);
    } else {
        bool is_rising = cols >= RISING_COLS_LEAST && loss->bare == 0 &&
                         (loss->growing_per_s > 0 || loss->may_grow_per_s > 0);
        (void)snprintf(out, out_bytes, "%s%s%s%s%s", label, range, unit,
                       loss->is_own_estimate ? OWN_ESTIMATE
                       : is_rising           ? ", rising"
                                             : "",
                       whole);
    }
}

enum theme_role observer_text(const struct model *model, char *out, size_t out_bytes)
{
    struct observer_view observer;
    char age[DURATION_TEXT_BYTES] = "";

    view_observer(model, &observer);
    bool is_over_budget = observer.warnings[WARNING_OVER_BUDGET] != NULL;
    if (observer.age_ns >= 0) {
        (void)duration_print_age(age, observer.age_ns);
    }
    switch (observer.state) {
    case OBSERVER_UNKNOWN:
        text_copy(out, out_bytes, "?");
        break;
    case OBSERVER_NONE:
        text_copy(out, out_bytes, "none");
        break;
    case OBSERVER_OLD:
        (void)snprintf(out, out_bytes, "SILENT %s", age);
        break;
    case OBSERVER_ALIVE:
        (void)snprintf(out, out_bytes, "%s%s", age,
                       observer.severity == SEV_WARN ? " rec FAILING"
                       : is_over_budget              ? " over budget"
                                                     : "");
        break;
    }
    return observer.severity == SEV_WARN || is_over_budget ? ROLE_WARN : ROLE_TOP;
}
