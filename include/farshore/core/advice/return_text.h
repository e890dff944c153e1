/*
 * return_text.h - instructions and shell commands for restarting a region after a failover.
 */
#ifndef FARSHORE_CORE_RETURN_TEXT_H
#define FARSHORE_CORE_RETURN_TEXT_H

#include <stddef.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/names.h"
#include "farshore/core/model/model.h"
#include "farshore/core/views/view_return.h"
#include "farshore/core/views/view_watchers.h"

/* What starts and stops the region's servers. */
enum return_host {
    RETURN_SYSTEMD,
    RETURN_KUBERNETES,
    RETURN_PROCESSES,
    RETURN_HOSTS,
};
extern const struct name_table names_return_host;

/* False if the servers are already running, need no order, or lack the quorum that they need. */
bool return_has_commands(const struct return_view *view);

/* True if gates set streams aside, whose messages `gate export` then reads for `reconcile`. */
bool return_has_exports(const struct return_view *view);

/* Append newline-terminated shell commands that restart the region's servers safely, to be pasted
 * as one block. */
void return_commands(const struct model *model, size_t region, enum return_host host,
                     struct strbuf *out);

/* Append one line about what to do now. */
void return_advice(const struct model *model, size_t region, struct strbuf *out);

/* Append everything: the current stage, each server's state, the steps and the commands. */
void return_text(const struct model *model, size_t region, struct strbuf *out);

/* Would the return rely on a gate that is known not to work? out: as view_faulty_gate(). */
bool return_has_faulty_gate(const struct model *model, size_t region, struct watcher_view *out);

#endif
