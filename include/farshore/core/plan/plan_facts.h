/*
 * plan_facts.h - the inputs of plans and guards that are not in the model.
 *
 * The callers of core fill them in. Any part may be unknown: a zeroed struct means "not
 * queried". Strings are sanitised, and live as long as the facts. Times are ages in ns, or -1 if
 * unknown.
 */
#ifndef FARSHORE_CORE_PLAN_FACTS_H
#define FARSHORE_CORE_PLAN_FACTS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/account.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/formats/names_run.h"
#include "farshore/core/formats/server_space.h"
#include "farshore/core/formats/watcher_fetch.h"
#include "farshore/core/guards/readiness.h"
#include "farshore/core/plan/plan_origin.h"
#include "farshore/core/plan/plan_rates.h"
#include "farshore/core/plan/plan_record.h"
#include "farshore/core/plan/plan_repair.h"
#include "farshore/core/plan/plan_retire.h"
#include "farshore/core/util/stream_ref.h"

struct plan_lock {
    enum lock_state state;
    const char *holder, *host, *run; /* if the state is OTHERS or OURS; NULL if unknown */
    const char *why;                 /* explains UNASKED, MISSING and SILENT; NULL if unknown */
    const char *region;              /* region of the lock bucket; NULL means the region `to` */
    const char
        *silent_regions; /* across domains, whose locks do not respond: "rg1 rg3 ", or NULL */
    int64_t age_ns;      /* since the holder's last heartbeat */
    uint64_t epoch;      /* revision of the lock; 0 if unknown */
    bool is_regional; /* each region has a lock stream, and copies of the state and the journal */
    bool is_bucket_silent; /* then: the region of the original streams does not respond */
    bool is_changed; /* this run held the lock, but its epoch changed: it was stolen or expired */
};

/* Whether the run can be journaled and recorded. */
struct plan_journal {
    enum tri is_writable; /* result of a test write with fsync */
    const char *why;      /* why the journal is not writable */
    int64_t free_bytes;   /* on the journal's disk; -1 if unknown */
    enum tri is_recorded; /* result of session_keeps_record() */
    const char *unrecorded;
};

/* The most recent run in the local journal or the journal stream. */
struct plan_last_run {
    const char *run;       /* NULL if none */
    const char *from, *to; /* regions that the run moved writes from and to; NULL if unknown */
    int64_t age_ns;        /* since the run ended or last wrote to its journal */
    bool is_unfinished, is_acknowledged;
    bool needs_both_regions; /* a switchover, failback or demote */
    const char *custom_step; /* id of a command or HTTP step that the run started, or NULL */
};

/* A stream's config: journaled before a fence, or just read from a server. */
struct plan_original {
    const char *account, *stream, *raw;
    const char *region; /* of the stream; used only across domains */
};

/* A durable consumer, as just read from the server. */
struct plan_consumer {
    const char *account, *stream;
    const char *consumer; /* NULL in a stream's first row, which marks the stream as queried */
    const char *raw;      /* its config */
    int64_t created_ns;   /* UTC */
    const char *region;   /* of the stream, across domains; else NULL */
};

/* A STREAM.NAMES result: one row for each stream that owns the subject. */
struct plan_owner {
    const char *account, *subject;
    const char *stream; /* NULL in the single row of a subject without an owner */
};

/* The verified accounts of the `operator.app` logins. Requests go to no other account. */
struct plan_logins {
    bool is_asked;
    const char *const *keys;
    size_t count;
    const char *home;    /* account key of the first login, which has farshore's buckets; or NULL */
    const char *unknown; /* why a login's account is unknown; NULL if all are known */
    const struct login_permissions *permissions; /* plan_permissions.h */
    size_t permission_count;
    /* A region that the plan sends requests through, and whose URLs reach no server; else NULL. */
    const char *unconnected, *why_unconnected;
};

/* An account's reply to $JS.API.INFO. */
struct plan_usage {
    const char *account, *raw;
};

/* The standby's storage capacity. Queried only for plans that keep stream names. */
struct plan_room {
    struct server_stores servers;
    const struct plan_usage *usages;
    size_t usage_count;
};

/* An unfinished move that an earlier run stored, with the current state of its two streams. */
struct plan_move {
    struct move_head head;
    const char *record; /* JSON */
    struct move_side stream, mirror;
};

struct plan_moves {
    const struct plan_move *rows;
    size_t count;
    const char *error; /* why move records cannot be read or stored, or NULL */
};

/* A sample that the observer has saved: core/formats/saved_holes.h. */
struct plan_holes {
    char account_key[ACCOUNT_BYTES], mirror[STREAM_NAME_BYTES];
    struct json_span sample;
};

struct plan_waiver {
    const char *id; /* e.g. "G4", or "G23:JOBS" for one stream */
};

/* A set-aside folder that its watcher can delete. */
struct plan_folder {
    const char *server;
    struct watcher_folder name;
    int64_t bytes; /* that deleting it frees */
    size_t import; /* its index in plan_watched.folders, plus 1; 0 if it cannot be imported */
};

/* The set-aside folders that the watchers have listed. */
struct plan_watched {
    const struct plan_import *folders; /* sorted by server */
    size_t count;
    const char *notes; /* about what could not be listed, one on each line; or NULL */
    const struct plan_folder *deletable; /* sorted by server */
    size_t deletable_count;
};

struct plan_facts {
    /* What the operator supplied. */
    bool is_dry; /* a dry run: the operator's authorisation is checked only in a real run */
    bool is_armed;
    int64_t armed_left_ns;     /* until the console becomes read-only again */
    const char *reason;        /* --reason, or the incident of the arm; NULL if none */
    const char *typed;         /* the confirmation phrase as entered; NULL if not entered yet */
    const char *earlier_risks; /* short_phrase_put_risks() of the plan that printed it, or NULL */
    const char *death_reason;  /* --assert-death; NULL if not given */
    const struct plan_waiver *waivers;
    size_t waiver_count;
    /* Query results. */
    struct plan_lock lock;
    struct plan_journal journal;
    struct plan_last_run last_run;
    const struct measured_rates *measured; /* from the journals; may be NULL */
    const struct plan_original *originals; /* pre-fence configs from the journal */
    size_t original_count;
    /* Fresh configs, which take precedence over the model's. Sorted by plan_compare_names(), then
     * by plan_compare_regions(). */
    const struct plan_original *configs;
    size_t config_count;
    /* Consumers of the streams that move. Sorted like `configs`, then by consumer name. */
    const struct plan_consumer *consumers;
    size_t consumer_count;
    /* unseen origins only; sorted like `configs` */
    const struct plan_origin *origins;
    size_t origin_count;
    const struct plan_owner *owners; /* valid only for the next step */
    size_t owner_count;
    const struct plan_record *records; /* all configured DNS records, freshly read */
    size_t record_count;
    struct plan_logins logins;
    struct plan_room room;
    bool is_after_rescue; /* for the first change after a rescue: room has only the accounts */
    struct plan_moves moves;
    const struct plan_holes *holes; /* in their stored order */
    size_t hole_count;
    struct plan_watched watched;
    const char *link_result;              /* the stored test of the link (leaf_link.h), or NULL */
    struct plan_copies copies;            /* queried only for `repair` */
    struct plan_membership membership;    /* queried only for `retire` */
    const struct kube_facts *kube;        /* plan_kube_facts.h; NULL: no cluster was queried */
    const struct ready_facts *survey;     /* a completed scan of the deployment, or NULL */
    const struct ready_report *readiness; /* NULL if not evaluated */
    /* For running a plan that was shown earlier. */
    const char *hash, *expected_hash; /* this plan's hash, and --hash or NULL */
    int64_t plan_age_ns;              /* since the plan was shown; 0 for a new plan */
};

#endif
