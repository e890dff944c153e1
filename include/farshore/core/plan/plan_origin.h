/*
 * plan_origin.h - origins that farshore never saw alive: where their configs come from.
 *
 * A process that starts after the outage, without an observer, knows a dead origin only as the name in
 * its mirror's config. The meta leader still has the assignments, and lists them once it has flagged the
 * origin's servers offline. Until then the operator can supply the config in a file. An origin whose saved
 * config is outdated (core/views/saved_config.h) is treated in the same way.
 *
 * Source  docs/tasks/unprepared.md "Without an observer"
 */
#ifndef FARSHORE_CORE_PLAN_ORIGIN_H
#define FARSHORE_CORE_PLAN_ORIGIN_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/formats/names.h"

/* Where a consumer starts when its ack floor is unknown. */
enum plan_floors {
    FLOORS_REDELIVER, /* at the first retained message */
    FLOORS_SKIP,      /* after the last message that the mirror has */
};
extern const struct name_table names_plan_floors;

/* CONSUMER with an unknown ack floor: the plan_floors choice */
#define PLAN_FLOOR "floor"

/* One --stream-config. */
struct plan_config_file {
    const char *path;    /* sanitised, for messages */
    const char *account; /* name or key; NULL: inferred from the stream's name */
    const char *stream;
    const char *raw;     /* the config: the file's own bytes, without white space between tokens */
    const char *cluster; /* the cluster named in the file, or NULL */
    const char *servers; /* JSON array of the names of its replicas; "[]" if none */
};

/* What the meta leader reports about a stream that the model may not know. */
struct plan_origin {
    const char *account, *stream;
    bool is_assigned;      /* the meta group has a stream of this name */
    const char *raw;       /* its config; NULL: not listed yet */
    const char *consumers; /* JSON array of its durable consumers' configs; NULL: not listed yet */
    const char *bad_subject; /* a subject in its --stream-config that the stream does not have */
    const char *created;     /* JSON array of those consumers' creation times; may be NULL */
};

/* A plan's own copy of that information. For an origin whose saved config counts, only `is_asked`
 * and the consumers may be set. */
struct plan_unseen {
    bool is_unseen;
    bool is_asked;         /* the meta leader is queried about it */
    int64_t outdated_ns;   /* its region outlived the saved config by this long; 0 if that counts */
    bool is_from_outdated; /* the plan's requests are built from that config nevertheless */
    enum tri is_assigned;
    bool is_listed;    /* the meta leader listed its config: its servers are flagged offline */
    bool has_file;     /* a --stream-config names it */
    bool is_from_file; /* the plan's requests are built from that file */
    const char *consumers, *created; /* as in struct plan_origin */
};

/* The parts of a --stream-config file. The caller initialises and destroys each buffer. */
struct plan_config_parts {
    struct strbuf stream, raw, cluster, servers;
};

/*
 * Parse the output of `nats stream info --json`, a STREAM.INFO reply, or a bare stream config.
 *
 * Returns  ST_OK; ST_INVALID: err says what is wrong with the text; ST_NO_MEMORY.
 */
enum fs_status plan_parse_config_file(const char *text, size_t length,
                                      struct plan_config_parts *out, struct err *err);

#endif
