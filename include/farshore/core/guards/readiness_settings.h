/*
 * readiness_settings.h - the rows of a survey about the settings of servers and accounts, and about the
 * services that logins depend on.
 *
 * Rules: readiness_facts.h.
 */
#ifndef FARSHORE_CORE_READINESS_SETTINGS_H
#define FARSHORE_CORE_READINESS_SETTINGS_H

#include "farshore/core/formats/setting_rules.h"
#include "farshore/core/guards/readiness_facts.h"
#include "farshore/core/util/json_decode.h"

/* What one server reported of itself, or of one account. */
struct ready_values {
    enum setting_source source;
    const char *account; /* "" for the server itself */
    const char *region;
    const char *server;    /* NULL if the reply does not name it */
    const char *json;      /* from setting_put_values() */
    bool has_quiet_import; /* of an account; see core/formats/quiet_mirror.h */
};

enum ready_service {
    READY_SERVICE_CALLOUT,  /* it answers an auth callout's requests */
    READY_SERVICE_LOOKUP,   /* it returns accounts' JWTs, as a full resolver does */
    READY_SERVICE_RESOLVER, /* the server has a full or a cache resolver */
};

/* A subscription for a service, on one server. */
struct ready_responder {
    enum ready_service service;
    const char *account, *region;
};

/* Add the fields of `reply` that checks read. `where` has all members but json; its texts are copied. */
void ready_add_values(struct ready_facts *facts, const struct ready_values *where,
                      struct json_span reply);

/* Add a row unless there is one like it. The texts are copied. */
void ready_add_responder(struct ready_facts *facts, const struct ready_responder *responder);

/* Sort the values by account, source, region and server. */
void ready_settle_values(struct ready_facts *facts);

/* The sorted rows of one account and source, which follow each other. */
struct ready_values_group {
    const struct ready_values *rows;
    uint32_t count;
};

/* Advance to the next group; false after the last. Zero it before the first call. */
bool ready_next_values(const struct ready_facts *facts, struct ready_values_group *group);

/* The value of a field; a missing one if its rule does not apply to that server. */
struct json_span ready_value(const struct ready_values *row, const char *field);

/* The sum of a count over the group's servers in a region, or with NULL in all regions. */
int64_t ready_sum_values(const struct ready_values_group *group, const char *region,
                         const char *field);

/* The config of a stream, as its leader reported it; a missing value if that did not. */
struct json_span ready_stream_config(const struct ready_facts *facts,
                                     const struct ready_stream *stream);

#endif
