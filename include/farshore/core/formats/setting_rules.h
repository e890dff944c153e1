/*
 * setting_rules.h - every field that servers report of themselves and of accounts, and every field of a
 * stream's and a consumer's config: must the standby match it, and if not, why not.
 *
 *     for (struct setting at = setting_first(SETTINGS_OF_VARZ); at.field != NULL; setting_next(&at))
 *
 * Pure. docs/reference/settings.md is generated from the table, and tests/integration/deployments/settings.py fails
 * on a field of nats-server that it lacks.
 */
#ifndef FARSHORE_CORE_SETTING_RULES_H
#define FARSHORE_CORE_SETTING_RULES_H

#include <stddef.h>
#include <stdint.h>

/* The object that a field is a member of. */
enum setting_source {
    SETTINGS_OF_VARZ,
    SETTINGS_OF_JSZ,         /* its `config` and `limits` are those of VARZ's `jetstream` */
    SETTINGS_OF_ACCOUNTZ,    /* account_detail */
    SETTINGS_OF_JSZ_ACCOUNT, /* an element of account_details */
    SETTINGS_OF_API_INFO,    /* the reply to $JS.API.INFO */
    SETTINGS_OF_STREAM,
    SETTINGS_OF_CONSUMER,
};
#define SETTING_SOURCES (SETTINGS_OF_CONSUMER + 1)

/* From AT_LEAST on, the check `settings` compares the field. For a stream, the standby's value is that of
 * a mirror which takes over under its own name. */
enum setting_match {
    SETTING_ANY,       /* it may differ */
    SETTING_CARRIED,   /* a failover gives the origin's value to the standby */
    SETTING_ELSEWHERE, /* `check` judges it by what is in use */
    SETTING_UNREPORTED, /* it matters, but no server reports it; `fields` names it in the server's config */
    SETTING_AT_LEAST, /* a limit that must not be lower */
    SETTING_SAME,
    SETTING_NEEDED,    /* on if the primary has it on */
    SETTING_NOT_ADDED, /* off if the primary has it off */
    SETTING_COVERS,    /* a list with every entry of the primary's */
    SETTING_UNEXPIRED, /* a time in the future, if the primary's is */
};

enum setting_unit {
    SETTING_PLAIN,
    SETTING_BYTES,
    SETTING_NANOSECONDS,
};

/* How a mirror must follow its origin's field on an ordinary day (copy_compare.h). */
enum setting_copy {
    SETTING_COPY_NONE,
    SETTING_COPY_LIMIT,   /* a lower one deletes messages */
    SETTING_COPY_SIZE,    /* a limit on new messages only */
    SETTING_COPY_POLICY,  /* what a full stream does */
    SETTING_COPY_FEATURE, /* a mirror needs it if its origin has it, and may have it anyway */
};

enum setting_trait {
    SETTING_ORIGIN_ONLY = 1, /* a new mirror does not get it */
    SETTING_RESTORED = 2,    /* a promoted mirror gets the origin's */
    SETTING_READ_BACK = 4,   /* it proves that a promotion across domains has been applied */
    SETTING_PERMANENT = 8,   /* no update can turn it off */
    SETTING_FIXED = 16,      /* no update can turn it on or off */
    SETTING_OF_LINK = 32,    /* across JetStream domains it differs by design */
    SETTING_IS_NOTE = 64,    /* a difference stops no application, so it is a NOTE and not a WARN */
};

#define SETTING_UNSET_IS_ZERO (-1)

/* A use of the field that older servers drop (guard G57). */
struct setting_feature {
    const char *kind;  /* stored in journals: never change one. NULL: every version has the field */
    const char *value; /* NULL: any that is not a default */
    int64_t minor;     /* the first version that has it is 2.minor */
    const char *text;
};

struct setting_rule {
    const char *const *fields; /* paths; one that is an object stands for all its members */
    enum setting_match match;
    const char *text; /* sentences: if it is compared, what a difference does; else why it is not */
    const char *check;  /* of ELSEWHERE */
    const char *within; /* only servers that report this member are compared */
    enum setting_unit unit;
    int64_t
        unset; /* of AT_LEAST: the limit if the field is 0 or missing; by default there is none */
    unsigned traits;
    enum setting_copy copy;
    struct setting_feature feature;
};

/* One field with one of its rules. */
struct setting {
    const struct setting_rule *rule;
    const char *field; /* NULL after the last */
    size_t index;      /* in rule->fields */
};

struct setting setting_first(enum setting_source source);
void setting_next(struct setting *at);

/* The n-th field of a stream's config that has the trait; NULL after the last. */
const char *setting_stream_field(enum setting_trait trait, size_t n);

#endif
