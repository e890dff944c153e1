/*
 * hold_keeper.h - when the observer arms and parks the hold of a work queue (core/formats/queue_hold.h).
 *
 * The caller passes on what it receives, and sends each request that hold_keeper_next() returns, in that
 * order and on one connection. Times named `mono_` are the caller's; the others are the servers', in UTC.
 */
#ifndef FARSHORE_CORE_HOLD_KEEPER_H
#define FARSHORE_CORE_HOLD_KEEPER_H

#include "farshore/core/formats/queue_hold.h"
#include "farshore/core/health/job_audit.h"
#include "farshore/core/model/model.h"

/* A work queue with a hold, as the model has it. Texts are borrowed until the next model_apply(). */
struct held_queue {
    const char *account_key, *stream;
    const char *config; /* raw */
    uint64_t first_seq;
    uint64_t removed; /* jobs, since its creation */
    struct hold_position hold;
    int64_t acknowledged_ns; /* alarms up to then have ended */
    bool has_workers;
    bool is_uncovered; /* a subject lacks a consumer */
};

/* Find the next one from *index on, which starts at 0. */
bool view_held_queue(const struct model *model, size_t *index, struct held_queue *out);

/* What one CONSUMER.LIST shows. */
struct hold_list {
    int64_t at_ns;          /* no consumer in it is younger */
    uint64_t delivered_seq; /* the highest of the workers */
    uint64_t floor_seq;     /* the lowest of their ack floors */
    int64_t newest_ns;      /* the creation of the newest worker; 0 if there is none */
    int64_t hold_created_ns;
    bool is_parked;  /* the hold */
    bool is_covered; /* each subject has a worker */
};

/* False if the reply is an error. config is the queue's; without it, no list is covered. */
bool hold_list_read(struct json_span reply, struct json_span config, struct hold_list *out);

enum hold_phase {
    HOLD_PARKED,
    HOLD_ARMING,
    HOLD_ARMED,
    HOLD_PARKING,
    HOLD_SWEEPING,
};

struct hold_keeper {
    enum hold_phase phase;
    uint32_t turn;              /* a reply to a request of an earlier turn decides nothing */
    int64_t due_mono_ns;        /* of the next request */
    int64_t reset_due_mono_ns;  /* of the next attempt to arm */
    int64_t changed_mono_ns;    /* of the phase */
    int64_t delete_mono_ns;     /* of the last request to delete a consumer */
    int64_t parked_by_mono_ns;  /* until then, the creator of a new hold may still park it */
    uint32_t deletes, attempts; /* such requests that have not taken effect; resets sent */
    struct job_audit audit;     /* the caller gives it the acknowledgements and each STREAM.INFO */
    struct hold_position parking; /* the last one */
    bool has_missed;              /* since then */
    bool is_inherited;            /* the release began before this keeper */
    bool is_seen, is_given_up;
    struct hold_sweep {
        uint64_t seq, last_seq; /* the latter is 0 until a list has shown it */
        uint64_t floor_seq;     /* up to this job, it does not rely on the audit */
        uint32_t effort;        /* since its last pause */
        bool is_blind;          /* the audit has not had all acknowledgements */
    } sweep;
    uint64_t first_seq, removed; /* as in the last held_queue */
    int64_t acknowledged_ns;
};

void hold_keeper_init(struct hold_keeper *keeper, const struct fs_alloc *alloc);
void hold_keeper_destroy(struct hold_keeper *keeper);

enum hold_request_kind {
    HOLD_SEND_NOTHING,
    HOLD_SEND_RESET, /* to seq */
    HOLD_SEND_LIST,
    HOLD_SEND_ACK, /* of the hold, for seq; it gets no reply */
    HOLD_SEND_INFO,
    HOLD_SEND_DETAILS, /* STREAM.INFO with deleted_details */
    HOLD_SEND_AUDIT_LIST,
};

struct hold_request {
    enum hold_request_kind kind;
    uint32_t turn;
    uint64_t seq;
};

/* Call it after each of the others until it has nothing, and every HOLD_PACE_NS unless the hold is parked. */
struct hold_request hold_keeper_next(struct hold_keeper *keeper, int64_t mono_ns);
#define HOLD_PACE_NS (20 * INT64_C(1000000))

/* The hold was created just now. What the keeper knows of an earlier one no longer applies. */
void hold_keeper_note_new_hold(struct hold_keeper *keeper, int64_t mono_ns);

/* A client has asked to delete a worker's consumer. */
void hold_keeper_note_request(struct hold_keeper *keeper, int64_t mono_ns);
void hold_keeper_note_deleted(struct hold_keeper *keeper, int64_t mono_ns);
void hold_keeper_note_created(struct hold_keeper *keeper, int64_t mono_ns);

/* About once a second. This catches what no advisory has reported. */
void hold_keeper_note_model(struct hold_keeper *keeper, const struct held_queue *queue,
                            int64_t mono_ns);

/* The replies that are no errors, with the turn of their request. */
void hold_keeper_note_reset(struct hold_keeper *keeper, uint32_t turn, int64_t mono_ns);
void hold_keeper_note_list(struct hold_keeper *keeper, uint32_t turn, const struct hold_list *list,
                           int64_t mono_ns);
void hold_keeper_note_audit_list(struct hold_keeper *keeper, uint32_t turn,
                                 const struct hold_list *list, int64_t mono_ns);

#endif
