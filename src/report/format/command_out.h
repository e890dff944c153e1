/*
 * command_out.h - commands in farshore's advice, so that they work when they are pasted.
 *
 * config_path is what --config gave this process; NULL none.
 */
#ifndef FARSHORE_REPORT_COMMAND_OUT_H
#define FARSHORE_REPORT_COMMAND_OUT_H

#include "farshore/base/strbuf.h"

/* Append " --config PATH", if there is one. */
void command_put_config(const char *config_path, struct strbuf *out);

/* Append the text, with that at the end of each `farshore …` in it. */
void command_put_advice(const char *config_path, const char *text, struct strbuf *out);

#endif
