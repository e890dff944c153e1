/*
 * state_impl.h - the parts of the state store. Private to feeds.
 *
 * Threads: the loop's, except for the members after the mutex, which nats.c's threads also use.
 * Flow:    state_request.c sends a request, decodes its reply into events, and calls
 *          state_answered() on the loop, which passes it to state_read.c or state_write.c.
 */
#ifndef FARSHORE_SRC_FEEDS_STATE_IMPL_H
#define FARSHORE_SRC_FEEDS_STATE_IMPL_H

#include <pthread.h>
#include <stdint.h>

#include <ev.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/feeds/state_store.h"
#include "own_route.h"
#include "state_value.h"

/* From a run's end until the feed has polled the streams that it changed. */
#define STATE_RUN_SETTLE_NS (2 * INT64_C(1000000000))
#define STATE_ANSWER_NS (3 * INT64_C(1000000000)) /* request timeout */
#define STATE_EVERY_NS (10 * INT64_C(1000000000))
#define STATE_DENIED_NS (600 * INT64_C(1000000000)) /* retry after a denial; the server logs each */
#define STATE_SILENT_NS (30 * INT64_C(1000000000))  /* an observer this silent is gone */

/* Keys of the bucket, in the order in which they are read and written. */
enum state_key {
    STATE_OBSERVER, /* heartbeat and verdicts; only its writer may write the rest */
    STATE_STREAMS,
    STATE_CONSUMERS,
    STATE_APPLICATIONS,
    STATE_SERVERS,
    STATE_POSITIONS,    /* the consumers again, after each sample, and the ephemeral ones too */
    STATE_KUBERNETES,   /* the workloads; only where Kubernetes is configured */
    STATE_VERDICTS,     /* the history */
    STATE_STANDBY,      /* the heartbeat of an observer that stands by */
    STATE_ACKNOWLEDGED, /* any process may write it, and all poll it */
    STATE_MARKS,        /* consoles append to it, and observers poll it */
    STATE_KEYS,
};

enum state_result {
    STATE_DONE,
    STATE_ABSENT,    /* no such key */
    STATE_NO_BUCKET, /* no responders */
    STATE_REFUSED,   /* another observer wrote meanwhile */
    STATE_TOO_LARGE, /* over the bucket's size limit */
    STATE_NEWER,     /* written by a newer farshore, in an unknown format */
    STATE_FAILED,    /* anything else */
    STATE_SILENCE,   /* no answer in time */
};

/* The tag of a request. */
struct state_request {
    enum state_key key;
    int part; /* from 1 */
    bool is_put;
    uint8_t copy;    /* of a get: 0 for the bucket, else 1 + the index in `copies` */
    uint8_t tries;   /* of the bucket and its copies, before this one */
    bool was_silent; /* the bucket timed out, and did not just lack responders */
};

/* The result of a request, as the loop gets it. */
struct state_answer {
    struct state_request request;
    enum state_result result;
    uint64_t seq;  /* of the value in the bucket */
    int64_t parts; /* that the key has */
    int64_t at_ns, started_ns;
    char writer[STATE_WRITER_BYTES];
    bool is_ours; /* this process wrote it */
};

/* The progress of reading one key. */
struct state_want {
    int64_t parts;
    int64_t at_ns; /* of its first part; all parts must be from that round */
    uint8_t had[STATE_PARTS_MOST];
    uint8_t tries;    /* restarts because parts did not match */
    uint8_t silences; /* in a row */
};

/* The observer's last heartbeat, timed by our own clock to be safe from clock skew. */
struct state_heartbeat {
    uint64_t seq;
    int64_t seen_ns;  /* when that value was seen first */
    int64_t age_ns;   /* how old it was then */
    int64_t asked_ns; /* when the key was last read; 0 never */
};

struct state_store {
    struct ev_loop *loop;
    struct event_sink sink;
    void (*ready)(void *context);
    void *context;
    const struct model *model; /* NULL: a reader */
    char host[STATE_WRITER_BYTES], user[STATE_WRITER_BYTES], version[64];
    int64_t started_ns; /* UTC */
    bool is_view;       /* it reads through the subject mapping */
    bool has_kubernetes;
    bool is_across_domains;
    struct state_store *next;        /* an observer's store for another domain; owned */
    char region[STATE_WRITER_BYTES]; /* of such an observer's bucket; else "" */
    char copies[NATS_FEED_REGIONS]
               [OWN_NAME_BYTES];    /* what a reader tries when the bucket does not respond */
    uint8_t copy_count, first_copy; /* the latter as in struct state_request, until copy_until_ns */
    int64_t copy_until_ns;
    bool has_changed_source; /* the open requests wait in vain */
    bool has_copied_values;  /* more than the heartbeat was read from a copy */
    struct own_route route;
    ev_timer ticker;
    bool is_stopped, is_up, is_ready_reported;
    bool is_get_denied, is_put_denied;          /* on this connection */
    size_t open_count;                          /* requests in flight */
    uint8_t open[STATE_KEYS][STATE_PARTS_MOST]; /* the same, by key and part */
    int64_t opened_ns;
    uint64_t trouble; /* hash of the last note */

    /* reading */
    bool is_reading, is_known; /* the whole bucket was read */
    bool has_reported;         /* a heartbeat, or why there is none */
    bool has_value;            /* some value was read */
    bool was_read[STATE_KEYS]; /* completely, at least once */
    bool has_history;          /* the verdict history is read once, and then extended */
    bool needs_positions;      /* a region has gone silent since they were read */
    bool has_read_again;       /* the streams were reread after the first seconds */
    int64_t run_ns,
        applications_ns; /* when a run was last seen to end; when to reread them; 0 never */
    struct state_want wants[STATE_KEYS];
    int64_t beat_ns;                /* the last poll of the heartbeat alone */
    int64_t acknowledged_ns;        /* when that key was last polled */
    enum fs_status acknowledgement; /* of our own put; ST_AGAIN until it is answered */
    int64_t read_ns;                /* earliest next read, or the last poll of the heartbeat */

    /* writing: a round puts the heartbeat, and then the other keys if they are due */
    size_t limit; /* of a value */
    bool is_writing, is_unsure, is_standing_by, is_bulk;
    enum state_key next_key;
    size_t next_part;
    struct state_parts parts; /* of next_key */
    bool has_lost;            /* some lines did not fit, and that was reported */
    struct state_head head;   /* of this round */
    int64_t round_ns, bulk_ns, pause_ns;
    int64_t made_ns;    /* when the model will show a finished run's changes; 0 none */
    int64_t away_ns;    /* when it was last connected */
    int64_t bulk_bytes; /* of the last round */
    int64_t sampled_ns; /* when the first consumer that is not saved yet was reported; 0 none */
    int64_t consumers_due_ns;       /* when the consumers may be written again */
    int64_t positions_due_ns;       /* when the positions may be written again */
    int64_t kube_due_ns;            /* when the workloads may be written again */
    uint64_t changes, bulk_changes; /* of the model, when they were written */
    uint64_t own_seq;               /* the heartbeat's expected sequence, for the next put */
    int64_t own_at_ns;              /* UTC: when our heartbeat was last accepted; 0 never */
    uint64_t other_seq;             /* of the active observer's heartbeat, while standing by */
    int64_t other_ns, also_ns;      /* when that last changed; when a standby was last seen */
    uint64_t also_seq;
    char also[STATE_WRITER_BYTES]; /* the standby's host */
    struct strbuf history;         /* lines of EVT_VERDICT */
    bool has_new_history;
    char file_trouble[ERR_TEXT_BYTES];                        /* "" none */
    char warnings[OBSERVER_WARNINGS][OBSERVER_WARNING_BYTES]; /* "" none */
    struct scheduled_check check;                             /* its problem points to the next */
    char check_problem[OBSERVER_WARNING_BYTES];
    char failing_webhook[OBSERVER_WARNING_BYTES]; /* "" none */

    struct {
        struct strbuf unsent; /* a console's lines of EVT_MARK */
        struct strbuf taken;  /* the value that an observer read last */
        int64_t due_ns;
    } marks;

    pthread_mutex_t mutex; /* shared, from here on */
    struct state_heartbeat word;
    char *history_read; /* lines of STATE_VERDICTS, owned; NULL none */
    char *marks_read;   /* the same of STATE_MARKS */
};

/* ---- state_request.c ---- */

/* Request a value. False if the request cannot be sent now. */
bool state_get(struct state_store *store, enum state_key key, int part);

/* Put a value. `expected` is the sequence that the key must have, or -1 for any. */
bool state_put(struct state_store *store, enum state_key key, int part, const char *text,
               int64_t expected);

/* Open the route, with the hooks that end in state_answered(). */
enum fs_status state_open_route(struct state_store *store, struct err *err);

/* Emit a note unless it repeats the last one. NULL clears that after a recovery. */
void state_note(struct state_store *store, enum severity severity, const char *text);

/* ---- state_store.c ---- */

void state_answered(struct state_store *store, const struct state_answer *answer);

/* Put the first of `parts` as this process's. Not for an observer, whose rounds use `parts`. */
bool state_put_parts(struct state_store *store, enum state_key key, int64_t expected);

/* ---- state_marks.c ---- */

/* Queue an EVT_MARK of this process for the observer. */
void state_marks_note(struct state_store *store, const struct event *event);
void state_marks_tick(struct state_store *store, int64_t now_ns);
void state_marks_answered(struct state_store *store, const struct state_answer *answer);

/* ---- state_read.c ---- */

/* Report why no observer is writing, or why that is unknown. */
void state_report_no_observer(struct state_store *store, const char *why);

void state_read_begin(struct state_store *store);
void state_read_tick(struct state_store *store, int64_t now_ns);
void state_read_answered(struct state_store *store, const struct state_answer *answer);

/* ---- state_write.c ---- */

/* Warn of a lasting disconnection, even while the first read is incomplete. */
void state_write_watch(struct state_store *store, int64_t now_ns);

void state_write_tick(struct state_store *store, int64_t now_ns);
void state_write_answered(struct state_store *store, const struct state_answer *answer);

#endif
