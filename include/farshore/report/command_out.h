/*
 * command_out.h - prints suggested commands so that they work when pasted.
 *
 * config_path is this process's --config argument, or NULL.
 */
#ifndef FARSHORE_REPORT_COMMAND_OUT_H
#define FARSHORE_REPORT_COMMAND_OUT_H

#include "farshore/base/strbuf.h"

/* Append " --config PATH", if there is one. */
void command_put_config(const char *config_path, struct strbuf *out);

/* Append the text, adding " --config PATH" to each `farshore …` command in it. */
void command_put_advice(const char *config_path, const char *text, struct strbuf *out);

#endif
