/*
 * drill_list.h - every drill, and the choice of drills and objectives on the command line.
 */
#ifndef FARSHORE_DRILL_DRILL_LIST_H
#define FARSHORE_DRILL_DRILL_LIST_H

#include "farshore/drill/drill_session.h"

/* In the order of `drill list` and `drill all`; NULL ends it. */
extern const struct drill_kind *const drill_list[];

/* Choose the drill of that name, or every lab drill for "all". ST_INVALID suggests a name. */
enum fs_status drill_choose(struct drill_session *session, const char *name, struct err *err);

/* Then apply --topology, which may be NULL. Across domains, `all` is the drills that can run there. */
enum fs_status drill_choose_topology(struct drill_session *session, const char *topology,
                                     struct err *err);

/* Set an objective, or replace its value. key must outlive the settings. */
void drill_set_objective(struct drill_settings *settings, const char *key, int64_t value);

/* Set an objective from "KEY=VALUE". ST_INVALID unless a chosen drill has it, in that unit. */
enum fs_status drill_parse_objective(struct drill_session *session, const char *text,
                                     struct err *err);

/* The output of `drill list`. */
void drill_list_text(struct strbuf *out);
void drill_list_json(struct strbuf *buf);

#endif
