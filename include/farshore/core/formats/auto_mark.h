/*
 * auto_mark.h - the mark in the metadata of a mirror or tail mirror that farshore created.
 *
 * Unattended work erases from, and deletes, only streams that have it. `setup`, the observer and runs
 * write it, and a promotion removes it. Servers before 2.10 store no metadata.
 *
 * Source  docs/reference/configuration.md "Copies"
 */
#ifndef FARSHORE_CORE_AUTO_MARK_H
#define FARSHORE_CORE_AUTO_MARK_H

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/util/json_decode.h"

#define AUTO_MARK_KEY "farshore.auto"
/* Replaces it in a promoted mirror, so that a later move knows whether the pair's mirror is farshore's. */
#define AUTO_MARK_FORMER_KEY "farshore.was_auto"

/* Append a stream's config with the mark, or without it. They return as edit_object(). */
enum fs_status auto_mark_put(struct json_span config, struct strbuf *out, struct err *err);
enum fs_status auto_mark_remove(struct json_span config, struct strbuf *out, struct err *err);

/* Is this the config of a marked mirror or tail mirror? A promoted mirror is neither. */
bool auto_mark_is_set(struct json_span config);

/* Has this config of any stream the mark, or had it before its promotion? */
bool auto_mark_was_set(struct json_span config);

#endif
