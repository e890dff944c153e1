/*
 * run_summary.c - the current and the last run, as text for the wallboard.
 *
 * Rules: "none" is shown only if the lock was read.
 * See:   core/views/view_run.h; tests/unit/ui/wallboard/test_wall_golden.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "top.h"

enum theme_role acting_text(const struct model *model, bool is_short, char *out, size_t out_bytes)
{
    struct acting_view acting;
    struct holder_view holder;

    view_acting(model, &acting);
    view_holder(model, &holder);
    if (acting.text[0] != '\0') {
        text_copy(out, out_bytes, is_short ? acting.brief : acting.text);
        return acting.severity == SEV_WARN ? ROLE_WARN : ROLE_TITLE;
    }
    if (holder.state == LOCK_FREE || holder.state == LOCK_OTHERS || holder.state == LOCK_OURS) {
        text_copy(out, out_bytes, "none");
        return ROLE_TEXT;
    }
    bool has_reason = !is_short && holder.text != NULL;
    (void)snprintf(out, out_bytes, "unknown%s%.200s", has_reason ? ": " : "",
                   has_reason ? holder.text : "");
    return ROLE_UNKNOWN;
}

enum theme_role last_run_text(const struct model *model, bool is_short, char *out, size_t out_bytes)
{
    struct run_view run;
    char clock[DURATION_TEXT_BYTES];

    out[0] = '\0';
    if (!view_last_run(model, &run)) {
        return ROLE_TEXT;
    }
    const char *who = run.operator_name != NULL ? run.operator_name : "?";
    if (run.for_ns < 24 * 3600 * NS_PER_S) {
        (void)time_print_clock(clock, run.since_at_ns);
    } else {
        (void)duration_print_age(clock, run.for_ns);
        text_copy(clock + strlen(clock), sizeof(clock) - strlen(clock), " ago");
    }
    if (is_short) {
        (void)snprintf(out, out_bytes, "%.24s %s %s %.24s", run.verb != NULL ? run.verb : "?",
                       name_of(&names_act_state, run.state), clock, who);
    } else {
        bool has_regions = run.from != NULL && run.to != NULL;
        (void)snprintf(out, out_bytes, "%.24s%s%.40s%s%.40s  %s %s by %.40s@%.60s",
                       run.verb != NULL ? run.verb : "?", has_regions ? " " : "",
                       has_regions ? run.from : "", has_regions ? " -> " : "",
                       has_regions ? run.to : "", name_of(&names_act_state, run.state), clock, who,
                       run.host != NULL ? run.host : "?");
    }
    return run.state == ACT_STOPPED ? ROLE_WARN : ROLE_TEXT;
}
