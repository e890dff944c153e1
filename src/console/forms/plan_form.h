/*
 * plan_form.h - a plan and its guards as the form that confirms it.
 */
#ifndef FARSHORE_CONSOLE_PLAN_FORM_H
#define FARSHORE_CONSOLE_PLAN_FORM_H

#include "farshore/core/guards/guard.h"
#include "farshore/ui/form.h"

/* What the form shows above the confirmation phrase. */
enum plan_page {
    PLAN_PAGE_SUMMARY,
    PLAN_PAGE_CHECKS, /* ^G: every guard */
    PLAN_PAGE_STEPS,  /* ^R: streams, DNS records, steps and their requests */
};

/*
 * Overwrite `out` with the plan's form. It is pure, so any thread may call it.
 *
 * report    all guards, evaluated with the waivers that the phrase names.
 * phrase    the confirmation phrase, from short_phrase().
 */
void plan_form(const struct plan *plan, const struct guard_report *report, const char *phrase,
               enum plan_page page, struct ui_form *out);

#endif
