/*
 * plan_form.h - a plan and its guards as the form that confirms it.
 */
#ifndef FARSHORE_CONSOLE_PLAN_FORM_H
#define FARSHORE_CONSOLE_PLAN_FORM_H

#include "farshore/core/guard.h"
#include "farshore/ui/form.h"

/* What the form shows above the confirmation phrase. */
enum plan_page {
    PLAN_PAGE_SUMMARY,
    PLAN_PAGE_CHECKS, /* ^G: every guard */
    PLAN_PAGE_STEPS,  /* ^R: streams, DNS records, steps and their requests */
};

/*
 * Fill a form anew; it never closes by itself until `left_ns` is set.
 *
 * report    all guards, judged with the waivers that the sentence names.
 * sentence  that confirms it: plan_phrase().
 */
void plan_form(const struct plan *plan, const struct guard_report *report, const char *sentence,
               enum plan_page page, struct ui_form *out);

#endif
