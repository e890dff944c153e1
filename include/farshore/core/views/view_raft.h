/*
 * view_raft.h - the Raft groups of JetStream: each domain's meta group, and each replicated stream's group.
 *
 * Computed on read, like view.h. Only a leader knows how far its followers are. Without a recent report of
 * the leader, a member is only known to respond or not, and a quorum is never claimed.
 */
#ifndef FARSHORE_CORE_VIEW_RAFT_H
#define FARSHORE_CORE_VIEW_RAFT_H

#include <stdint.h>

#include "farshore/core/formats/names.h"
#include "farshore/core/model/model.h"

/* A busy group's followers are always a few entries behind, so a smaller lag counts as current. */
#define RAFT_LAG_LEAST 100
#define RAFT_SILENT_NS INT64_C(3000000000) /* leaders send a heartbeat each second */
#define RAFT_NAME_BYTES 256

enum raft_member_state {
    MEMBER_LEADER,
    MEMBER_CURRENT,
    MEMBER_BEHIND,
    MEMBER_SILENT,     /* the leader has had no contact for RAFT_SILENT_NS */
    MEMBER_OFFLINE,    /* by the leader's report, or without one by farshore's own polls */
    MEMBER_RESPONDING, /* to farshore; there is no leader's report */
    MEMBER_UNKNOWN,
};

struct raft_member {
    char name[RAFT_NAME_BYTES]; /* "?" when the leader does not know it */
    const char *region;         /* NULL unknown */
    enum raft_member_state state;
    int64_t lag; /* Raft entries, of MEMBER_BEHIND; else 0 */
};

/* From the best to the worst. */
enum raft_state {
    RAFT_OK,
    RAFT_UNKNOWN,
    RAFT_BEHIND,
    RAFT_DEGRADED, /* it has a quorum, and a member that is offline or silent */
    RAFT_NO_LEADER,
    RAFT_NO_QUORUM,
};

struct raft_group {
    uint32_t id;                  /* for the calls below, until the model changes */
    const char *account, *stream; /* both NULL: a meta group */
    const char *domain;           /* of a meta group, where there are several; else NULL */
    const char *region;           /* of the stream, or of the meta leader; NULL unknown */
    enum raft_state state;
    char leader[RAFT_NAME_BYTES]; /* "" none, or unknown */
    int64_t size, quorum;         /* 0 unknown */
    int64_t online, unknown;      /* members */
    int64_t lag;                  /* the highest of the followers in contact; -1 unknown */
    int64_t age_ns;               /* of the report; -1 none */
};

/* No id is as high as this. Ids have gaps. */
uint32_t view_raft_ids(const struct model *model);

/* False: no group has this id. */
bool view_raft_group(const struct model *model, uint32_t id, struct raft_group *out);

/* Call visit for each member that is known by name, the leader first. */
typedef void raft_member_visit(void *context, const struct raft_member *member);
void view_raft_members(const struct model *model, uint32_t id, raft_member_visit *visit,
                       void *context);

#endif
