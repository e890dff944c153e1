/*
 * plan_phase.h - the steps of a plan or run, grouped into the few phases that people think in.
 *
 * Steps are classified by their ids, which are all that a recording or a colleague's console has of them.
 */
#ifndef FARSHORE_CORE_PLAN_PHASE_H
#define FARSHORE_CORE_PLAN_PHASE_H

#include <stdint.h>

#include "farshore/base/strbuf.h"

enum phase {
    PHASE_OTHER, /* a step whose id is unknown */
    PHASE_SETUP,
    PHASE_QUORUM,
    PHASE_COMPARE,
    PHASE_SNAPSHOT,
    PHASE_FENCE,
    PHASE_UNFENCE,
    PHASE_EMPTY,
    PHASE_IMPORT,
    PHASE_COPY,
    PHASE_PROMOTE,
    PHASE_MOVE,
    PHASE_CANCEL,
    PHASE_CONSUMERS,
    PHASE_VERIFY,
    PHASE_DNS,
    PHASE_NAMES,
    PHASE_MIRRORS,
    PHASE_NUDGE,
    PHASE_LEADER,
    PHASE_OWN_STREAMS,
    PHASE_FREEZE,
    PHASE_BACKUP,
    PHASE_SYNC,
    PHASE_SECRETS,
    PHASE_SCALE,
    PHASE_READY,
    PHASE_UNFREEZE,
    PHASE_HOLD,
    PHASE_REPLICAS,
    PHASE_CLIENTS,
    PHASE_WATCHDOG,
    PHASE_APPROVAL,
    PHASE_DISCARD,
    PHASE_PEERS,
    PHASE_RETIRE,
    PHASE_REPAIR,
    PHASE_OFFLINE,
    PHASE_CLEAR,
    PHASE_LISTEN,
    PHASE_WAKE_CLIENTS,
    PHASE_BRIDGE,
    PHASE_REJOIN,
    PHASE_REVERT,
    PHASE_RELIEVE,
    PHASE_CUSTOM_FIRST, /* commands and HTTP calls, by where they are in the plan */
    PHASE_CUSTOM_SECOND,
    PHASE_CUSTOM_THIRD,
    PHASES,
};

enum step_role {
    STEP_ROLE_NONE,
    STEP_ROLE_STOPS_WRITES,
    STEP_ROLE_DRAINS,
    STEP_ROLE_RESUMES_WRITES,
    STEP_ROLE_AWAITS_APPROVAL,
    STEP_ROLE_FLIPS_DNS,
    STEP_ROLE_ERASES_ORIGIN,
};

/* What an id "PREFIX.OBJECT" says about a step. Events carry no kind, and a kind may have several prefixes. */
struct step_class {
    enum phase phase;
    bool is_counted;     /* each object of the phase has one such step */
    enum step_role role; /* NONE if the id has no dot */
    uint32_t object_at;  /* the offset of OBJECT in the id */
};

/* All zero for NULL and for a prefix that this version does not know. */
struct step_class step_class_of(const char *id);

/* All zero before the first step. */
struct phases {
    enum phase order[PHASES]; /* by their first steps; the steps of several may alternate */
    uint32_t count;
    uint32_t steps[PHASES];
    uint32_t objects[PHASES]; /* the streams or consumers that a phase is about */
    enum phase last;          /* ignoring approvals */
};

/* Count the next step, and return its phase. */
enum phase phases_add(struct phases *phases, const char *step_id);

/* Append "fence 4 origins". */
void phase_put_label(const struct phases *phases, enum phase phase, struct strbuf *out);

/* Append "1 stream" or "1,204 streams". */
void phase_put_count(int64_t count, const char *noun, struct strbuf *out);

#endif
