/*
 * state_fields.h - how the lines of state_fields*.c are written, and the lists they make.
 */
#ifndef FARSHORE_CORE_STATE_FIELDS_H
#define FARSHORE_CORE_STATE_FIELDS_H

#include "core/model/model_impl.h"
#include "state_table.h"

/* name, struct, member, and what the kind needs more. */
#define PLAIN(name, type, member, kind)                                                            \
    {                                                                                              \
        name, kind, 1, false, offsetof(type, member), 0, NULL                                      \
    }
#define BELOW(name, type, member, kind, limit)                                                     \
    {                                                                                              \
        name, kind, 1, false, offsetof(type, member), limit, NULL                                  \
    }
#define WORD(name, type, member, words)                                                            \
    {                                                                                              \
        name, STATE_WORD, 1, false, offsetof(type, member), 0, &(words)                            \
    }
#define MANY(name, type, member, kind, count)                                                      \
    {                                                                                              \
        name, kind, count, false, offsetof(type, member), 0, NULL                                  \
    }
/* A text that snapshots of format 1 may lack. */
#define ADDED_TEXT(name, type, member)                                                             \
    {                                                                                              \
        name, STATE_TEXT, 1, true, offsetof(type, member), 0, NULL                                 \
    }

#define SINCE(type, member)                                                                        \
    PLAIN(#member "_mono_ns", type, member.mono_ns, STATE_TIME),                                   \
        PLAIN(#member "_at_ns", type, member.at_ns, STATE_I64)
#define SERIES_OF(type, member)                                                                    \
    MANY(#member, type, member.values, STATE_I64, SERIES),                                         \
        PLAIN(#member "_step", type, member.step, STATE_TIME),                                     \
        BELOW(#member "_count", type, member.count, STATE_NUMBER, SERIES + 1)

/* By enum state_of. */
extern const struct state_list state_lists_network[]; /* from STATE_MODEL to STATE_PEER */
extern const struct state_list state_lists_streams[]; /* from STATE_STREAM to STATE_LOG */
extern const struct state_list state_lists_run[];     /* from STATE_RUN to STATE_HOLDER */
extern const struct state_list state_lists_dns[]; /* from STATE_DNS_RECORD to STATE_DNS_ANSWER */
extern const struct state_list state_list_account;

extern const struct name_table state_names_tri;

#endif
