/*
 * plan_form.h - a plan and its guards as the form that confirms it.
 */
#ifndef FARSHORE_CONSOLE_PLAN_FORM_H
#define FARSHORE_CONSOLE_PLAN_FORM_H

#include "farshore/core/guard.h"
#include "farshore/ui/form.h"

/*
 * Fill a form anew; it never closes by itself until `left_ns` is set.
 *
 * report    all guards, judged with the waivers that the sentence names.
 * sentence  that confirms it: plan_sentence().
 */
void plan_form(const struct plan *plan, const struct guard_report *report, const char *sentence,
               struct ui_form *out);

/* Has the verb's form the toggle for keep_names? */
bool form_toggles_names(enum plan_verb verb);

#endif
