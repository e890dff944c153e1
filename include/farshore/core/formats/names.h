/*
 * names.h - the enumerations that events and the model share, and their names.
 *
 * JSON, text output and the screen all show the same name (docs/develop/architecture.md): "CAUGHT UP" with its
 * space.
 */
#ifndef FARSHORE_CORE_NAMES_H
#define FARSHORE_CORE_NAMES_H

#include <stddef.h>

enum region_role {
    ROLE_PRIMARY,
    ROLE_STANDBY,
    ROLE_ARBITER,
    ROLE_NONE
};

enum conn_state {
    CONN_NONE,
    CONN_CONNECTING,
    CONN_UP,
    CONN_LOST
};

enum ask_kind {
    ASK_META,       /* JSZ without streams */
    ASK_STREAMS,    /* JSZ with streams */
    ASK_CONFIGS,    /* JSZ with streams and their config */
    ASK_GATEWAYS,   /* GATEWAYZ */
    ASK_STATS,      /* STATSZ */
    ASK_VARS,       /* VARZ */
    ASK_PUSH,       /* unsolicited */
    ASK_LEAF_NODES, /* LEAFZ */
    ASK_ROUTES,     /* ROUTEZ */
    ASK_META_LOG,   /* RAFTZ of the meta group */
    ASK_KINDS,
};

enum bye_kind {
    BYE_SHUTDOWN,
    BYE_LAMEDUCK
};

enum gateway_direction {
    GATEWAY_OUTBOUND,
    GATEWAY_INBOUND
};

enum advisory_kind {
    ADVISORY_LEADER_ELECTED,
    ADVISORY_QUORUM_LOST
};

/* Shown by position and glyph, not only colour: `!!` act now, `!` watch, `?` unknown, `.` info, `=`
 * OK. */
enum severity {
    SEV_OK,
    SEV_INFO,
    SEV_UNKNOWN,
    SEV_WARN,
    SEV_CRIT
};

enum server_state {
    SERVER_UNKNOWN,
    SERVER_UP,
    SERVER_STALE,
    SERVER_DOWN,
    SERVER_GONE
};

enum link_state {
    LINK_UNKNOWN,
    LINK_UP,
    LINK_DEGRADED,
    LINK_DOWN
};

enum mirror_state {
    MIRROR_UNKNOWN,
    MIRROR_LAST_KNOWN,
    MIRROR_STALLED,
    MIRROR_ASLEEP,
    MIRROR_BEHIND,
    MIRROR_CAUGHT_UP,
};

/* In order of severity, except for BLIND and UNKNOWN, which never count as OK. */
enum verdict {
    VERDICT_OK,
    VERDICT_DEGRADED,
    VERDICT_SUSPECT,
    VERDICT_FLAPPING,
    VERDICT_PARTITION,
    VERDICT_UNREACHABLE,
    VERDICT_DOWN,
    VERDICT_BLIND,
    VERDICT_UNKNOWN,
    VERDICT_RETIRED, /* silent, and given up with `retire`: not an outage */
};

/* How reliable a displayed value is. */
enum trust {
    TRUST_OK,
    TRUST_STALE,
    TRUST_LAST_KNOWN,
    TRUST_UNKNOWN
};

enum tri {
    TRI_UNKNOWN,
    TRI_NO,
    TRI_YES
};

enum severity severity_of_verdict(enum verdict verdict);
enum severity severity_of_server(enum server_state state);
enum severity severity_of_link(enum link_state state);
enum severity severity_of_mirror(enum mirror_state state);

/* The names of one enumeration, indexed by value. */
struct name_table {
    const char *const *words;
    size_t count;
};

extern const struct name_table names_region_role;
extern const struct name_table names_conn_state;
extern const struct name_table names_ask_kind;
extern const struct name_table names_bye_kind;
extern const struct name_table names_gateway_direction;
extern const struct name_table names_advisory_kind;
extern const struct name_table names_severity;
extern const struct name_table names_server_state;
extern const struct name_table names_link_state;
extern const struct name_table names_mirror_state;
extern const struct name_table names_verdict;
extern const struct name_table names_trust;

/* Returns "?" for a value out of range, which a recording may contain. */
const char *name_of(const struct name_table *table, unsigned value);

/* False if the name is unknown. */
bool name_value(const struct name_table *table, const char *word, unsigned *value);

/* A change to an origin that its mirror does not replicate. */
enum origin_break {
    ORIGIN_WHOLE,
    ORIGIN_PURGED,      /* emptied; the mirror still holds what it dropped */
    ORIGIN_THROWN_BACK, /* lost its newest messages, which the mirror has */
    ORIGIN_RECREATED,   /* recreated: its messages differ from the mirror's */
};

extern const struct name_table names_origin_break;

#endif
