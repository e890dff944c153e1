/*
 * plan_facts.h - what plans and guards know beside the model: filled by app and actions, read here.
 *
 * All of it may be unknown: a zeroed struct says "nobody asked". Texts are clean and borrowed by
 * whoever reads them; they live as long as the facts. Times are ages: ns, -1 unknown.
 */
#ifndef FARSHORE_CORE_PLAN_FACTS_H
#define FARSHORE_CORE_PLAN_FACTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/core/move.h"
#include "farshore/core/names_run.h"
#include "farshore/core/plan_origin.h"
#include "farshore/core/plan_record.h"
#include "farshore/core/readiness.h"

struct plan_lock {
    enum lock_state state;
    const char *holder, *host, *run; /* of OTHERS and OURS; NULL unknown */
    const char *why;                 /* of UNASKED, MISSING and SILENT; NULL unknown */
    const char *region;              /* where its bucket belongs; NULL: the region `to` */
    int64_t age_ns;                  /* since the holder's last heartbeat */
    uint64_t epoch;                  /* its revision; 0 unknown */
    bool
        is_changed; /* it was ours at an earlier step and has another epoch now: stolen or expired */
};

/* Whether what is done can be written down. */
struct plan_journal {
    enum tri is_writable; /* tried, fsync included */
    const char *why;      /* it is not */
    int64_t free_bytes;   /* of its disk; -1 unknown */
    enum tri is_recorded; /* session_keeps_record() */
    const char *unrecorded;
};

/* The last run that this machine or the journal's stream knows. */
struct plan_last_run {
    const char *run;       /* NULL none */
    const char *from, *to; /* as the writes went; NULL unknown */
    int64_t age_ns;        /* since it ended, or wrote last */
    bool is_unfinished, is_acknowledged;
    const char *custom_step; /* the id of a command or HTTP step that it may have run; NULL none */
};

/* A stream's config, as the journal has it from before a fence, or as a server told it now. */
struct plan_original {
    const char *account, *stream, *raw;
};

/* A durable consumer, as its stream tells it right now. */
struct plan_consumer {
    const char *account, *stream;
    const char *consumer; /* NULL: the row says that the stream was asked, and stands first */
    const char *raw;      /* its config */
    int64_t created_ns;   /* UTC */
};

/* What STREAM.NAMES said of a subject: a row for each stream that has it, or one without. */
struct plan_owner {
    const char *account, *subject;
    const char *stream; /* NULL: nobody */
};

/* The accounts that the `operator.app` logins are proven to be in; nothing is sent into any other. */
struct plan_logins {
    bool is_asked;
    const char *const *keys;
    size_t count;
    const char
        *home; /* key of the first login's account, which has farshore's buckets; NULL unknown */
    const char *unknown; /* why the account of a login is not known; NULL: all are */
    const struct login_permissions *permissions; /* plan_permissions.h */
    size_t permission_count;
};

/* An account's reply to $JS.API.INFO. */
struct plan_usage {
    const char *account, *raw;
};

/* What the standby has room for; only of plans that keep names. */
struct plan_room {
    const char *servers; /* JSON array with the "data" of each server's JSZ; NULL: not asked */
    const struct plan_usage *usages;
    size_t usage_count;
};

/* A move that an earlier run has stored and not finished, and its two streams as they are now. */
struct plan_move {
    struct move_head head;
    const char *record; /* JSON */
    struct move_side stream, mirror;
};

struct plan_moves {
    const struct plan_move *rows;
    size_t count;
    const char
        *error; /* why they cannot be read, nor new ones be stored; NULL none, or not queried */
};

struct plan_waiver {
    const char *id; /* "G4", or "G18:JOBS" of one stream */
};

struct plan_facts {
    /* Who acts. */
    bool is_dry; /* nothing will be sent: who would act is asked at the run */
    bool is_armed;
    int64_t armed_left_ns;    /* until the arm expires */
    const char *reason;       /* --reason, or the incident of the arm; NULL none */
    const char *typed;        /* the sentence, as it was typed or given; NULL not yet */
    const char *death_reason; /* --assert-death; NULL: nobody asserts it */
    const struct plan_waiver *waivers;
    size_t waiver_count;
    /* What was asked. */
    struct plan_lock lock;
    struct plan_journal journal;
    struct plan_last_run last_run;
    const struct plan_original *originals; /* of the journal */
    size_t original_count;
    /* Read right now: they go before what the model keeps. In the order of plan_compare_names(). */
    const struct plan_original *configs;
    size_t config_count;
    /* Of streams that move; in the same order, then by name. */
    const struct plan_consumer *consumers;
    size_t consumer_count;
    const struct plan_origin *origins; /* in the same order; only where an origin is unseen */
    size_t origin_count;
    const struct plan_owner *owners; /* of the moment: only for the step that follows */
    size_t owner_count;
    const struct plan_record *records; /* all that are configured, read a moment ago */
    size_t record_count;
    struct plan_logins logins;
    struct plan_room room;
    struct plan_moves moves;
    const struct kube_facts *kube;        /* plan_kube_facts.h; NULL: no cluster was queried */
    const struct ready_facts *survey;     /* settled; NULL: no survey was made */
    const struct ready_report *readiness; /* NULL: not judged */
    /* The plan that is run, where it was made earlier. */
    const char *hash, *expected_hash; /* of this plan, and --hash; NULL not given */
    int64_t plan_age_ns;              /* since it was shown; 0 now */
};

#endif
