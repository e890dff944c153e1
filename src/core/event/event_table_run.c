/*
 * event_table_run.c - the fields of events about runs, their steps and the lock.
 *
 * See: event_table.c; include/farshore/core/events_run.h
 */
#include "event_fields.h"

static const struct event_field run_fields[] = {
    KEY_TEXT(run, run),
    TEXT(run, verb),
    TEXT(run, from),
    TEXT(run, to),
    TEXT(run, operator_name),
    TEXT(run, host),
    ENUM(run, state, names_act_state),
    BOOL(run, is_here),
    I64(run, steps, UNIT_COUNT),
    I64(run, age_ns, UNIT_NS),
    TEXT(run, text),
    TEXT(run, reason),
    TEXT(run, sentence),
};

static const struct event_field step_fields[] = {
    KEY_TEXT(step, run),
    KEY_TEXT(step, id),
    I64(step, index, UNIT_NONE),
    TEXT(step, title),
    ENUM(step, state, names_act_step_state),
    I64(step, code, UNIT_NONE),
    I64(step, took_ns, UNIT_NS),
    I64(step, age_ns, UNIT_NS),
    TEXT(step, text),
};

static const struct event_field lock_fields[] = {
    ENUM(lock, state, names_lock_state),
    TEXT(lock, operator_name),
    TEXT(lock, host),
    TEXT(lock, run),
    I64(lock, age_ns, UNIT_NS),
    TEXT(lock, text),
};

static const struct event_field stream_end_fields[] = {
    KEY_TEXT(stream_end, account),
    KEY_TEXT(stream_end, stream),
    U64(stream_end, before_seq),
    U64(stream_end, after_seq),
    I64(stream_end, before_ns, UNIT_UTC_NS),
    I64(stream_end, after_ns, UNIT_UTC_NS),
    TEXT(stream_end, account_key),
};

const struct event_info event_infos_run[EVENT_RUN_LAST - EVENT_RUN_FIRST + 1] = {
    /* EVT_RUN is the first. */
    [0] = INFO_APART(run, "somebody changes the servers, or ended to"),
    [EVT_STEP - EVENT_RUN_FIRST] = INFO_APART(step, "how one step of a run stands"),
    [EVT_LOCK - EVENT_RUN_FIRST] = INFO_APART(lock, "who has the lock"),
    [EVT_STREAM_END - EVENT_RUN_FIRST] =
        INFO_APART(stream_end, "where a fenced stream ended, by its messages' own times"),
};
