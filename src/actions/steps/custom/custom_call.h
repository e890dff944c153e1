/*
 * custom_call.h - run a custom step's command, HTTP request or verify command once.
 */
#ifndef FARSHORE_ACTIONS_CUSTOM_CALL_H
#define FARSHORE_ACTIONS_CUSTOM_CALL_H

#include "actions/steps/step.h"
#include "farshore/actions/run_custom.h"

/* Fill in the reply's outcome, is_unsent, took_ns and text. The text is clean and has no secret. */
void custom_call_run(const struct custom_call *call, struct api_reply *reply);

/* Is the step done, by its verify command? text receives the command's verdict. */
enum step_check custom_call_verify(const struct custom_call *call, char text[ERR_TEXT_BYTES]);

#endif
