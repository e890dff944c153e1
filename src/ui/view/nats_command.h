/*
 * nats_command.h - the commands of the nats CLI that `Y` copies.
 *
 * Every name is quoted for a POSIX shell, and none can pass for an option. The commands only read.
 */
#ifndef FARSHORE_UI_PRIVATE_NATS_COMMAND_H
#define FARSHORE_UI_PRIVATE_NATS_COMMAND_H

#include "farshore/base/strbuf.h"
#include "farshore/core/model/model.h"

/*
 * Append "nats [--js-domain=DOMAIN] SUBCOMMAND OPERAND...". domain may be NULL; operands ends with
 * NULL. Appends nothing if an operand is not the name that the server reported (stream_ref.h).
 */
void nats_command(struct strbuf *out, const char *domain, const char *subcommand,
                  const char *const *operands);

/* Append " --NAME=VALUE". */
void command_option(struct strbuf *out, const char *name, const char *value);

/* Append the operands, after "--" if one of them begins with a dash. */
void command_operands(struct strbuf *out, const char *const *operands);

/* The JetStream domain of a region; NULL unless the regions have separate ones. region may be NULL. */
const char *nats_domain_of(const struct model *model, const char *region);

#endif
