/*
 * state_fields_run.c - the fields of runs, their steps and the lock's holder.
 *
 * See: state_table.h for what a line means
 */
#include "state_fields.h"

#define LIST(fields)                                                                               \
    {                                                                                              \
        fields, sizeof(fields) / sizeof((fields)[0])                                               \
    }
#define AT(of) ((of)-STATE_RUN)

#define R(name, member, kind) PLAIN(name, struct run_row, member, kind)
static const struct state_field run_fields[] = {
    R("run", run, STATE_TEXT),
    R("verb", verb, STATE_TEXT),
    R("from", from, STATE_TEXT),
    R("to", to, STATE_TEXT),
    R("operator", operator_name, STATE_TEXT),
    R("host", host, STATE_TEXT),
    R("text", text, STATE_TEXT),
    R("reason", reason, STATE_TEXT),
    R("sentence", sentence, STATE_TEXT),
    WORD("state", struct run_row, state, names_act_state),
    R("is_here", is_here, STATE_BOOL),
    R("steps", steps_all, STATE_I64),
    SINCE(struct run_row, since),
    R("heard_mono_ns", heard_mono_ns, STATE_TIME),
};
#undef R

#define S(name, member, kind) PLAIN(name, struct run_step_row, member, kind)
static const struct state_field step_fields[] = {
    S("id", id, STATE_TEXT),
    S("title", title, STATE_TEXT),
    S("text", text, STATE_TEXT),
    WORD("state", struct run_step_row, state, names_act_step_state),
    S("code", code, STATE_I64),
    S("took_ns", took_ns, STATE_I64),
    SINCE(struct run_step_row, since),
};
#undef S

#define H(name, member, kind) PLAIN(name, struct holder_row, member, kind)
static const struct state_field holder_fields[] = {
    WORD("state", struct holder_row, state, names_lock_state),
    H("operator", operator_name, STATE_TEXT),
    H("host", host, STATE_TEXT),
    H("run", run, STATE_TEXT),
    H("text", text, STATE_TEXT),
    H("beat_mono_ns", beat_mono_ns, STATE_TIME),
};
#undef H

const struct state_list state_lists_run[] = {
    [AT(STATE_RUN)] = LIST(run_fields),
    [AT(STATE_STEP)] = LIST(step_fields),
    [AT(STATE_HOLDER)] = LIST(holder_fields),
};
