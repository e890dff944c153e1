/*
 * hold_keeper.h - when the observer arms and parks the hold of a work queue (core/formats/queue_hold.h).
 *
 * The caller passes on what it receives, and sends each request that hold_keeper_next() returns, in that
 * order and on one connection. Times named `mono_` are the caller's; the others are the servers', in UTC.
 */
#ifndef FARSHORE_CORE_HOLD_KEEPER_H
#define FARSHORE_CORE_HOLD_KEEPER_H

#include "farshore/core/formats/queue_hold.h"
#include "farshore/core/model/model.h"

#define HOLD_SAMPLES 16

/* A work queue with a hold, as the model has it. Texts are borrowed until the next model_apply(). */
struct held_queue {
    const char *account_key, *stream;
    const char *config; /* raw */
    uint64_t first_seq;
    bool is_armed;
    bool has_workers;
    bool is_uncovered; /* a subject lacks a consumer */
};

/* Find the next one from *index on, which starts at 0. */
bool view_held_queue(const struct model *model, size_t *index, struct held_queue *out);

/* What one CONSUMER.LIST shows. */
struct hold_list {
    int64_t at_ns;          /* no consumer in it is younger */
    uint64_t delivered_seq; /* the highest of the workers */
    struct hold_sample {
        int64_t from_ns, until_ns; /* no copy has acknowledged in between; both 0 if unknown */
    } quiet;
    int64_t newest_ns; /* the creation of the newest worker; 0 if there is none */
    bool is_covered;   /* each subject has a worker */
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

/* Zero it at first. */
struct hold_keeper {
    enum hold_phase phase;
    uint32_t turn;                /* a reply to a request of an earlier turn decides nothing */
    int64_t due_mono_ns;          /* of the next request */
    int64_t reset_due_mono_ns;    /* of the next attempt to arm */
    int64_t changed_mono_ns;      /* of the phase */
    int64_t delete_mono_ns;       /* of the last request to delete a consumer */
    uint32_t deletes, attempts;   /* such requests that have not taken effect; resets sent */
    int64_t deleted_ns, armed_ns; /* the first delete, and the arming; 0 unknown */
    struct hold_sample samples[HOLD_SAMPLES];
    uint32_t sample_count;
    struct hold_position parking;
    bool was_uncovered, is_late;
    bool is_seen, is_given_up;
    uint64_t sweep_seq, sweep_last_seq; /* the latter is 0 until a list has shown it */
    uint64_t first_seq;                 /* of the queue, before it was armed */
};

enum hold_request_kind {
    HOLD_SEND_NOTHING,
    HOLD_SEND_RESET, /* to seq */
    HOLD_SEND_LIST,
    HOLD_SEND_ACKS, /* of the hold, from seq to last_seq; they get no reply */
};

struct hold_request {
    enum hold_request_kind kind;
    uint32_t turn;
    uint64_t seq, last_seq;
};

/* Call it after each of the others until it has nothing, and every HOLD_PACE_NS unless the hold is parked. */
struct hold_request hold_keeper_next(struct hold_keeper *keeper, int64_t mono_ns);
#define HOLD_PACE_NS (20 * INT64_C(1000000))

/* A client has asked to delete a worker's consumer. */
void hold_keeper_note_request(struct hold_keeper *keeper, int64_t mono_ns);
void hold_keeper_note_deleted(struct hold_keeper *keeper, int64_t at_ns, int64_t mono_ns);
void hold_keeper_note_created(struct hold_keeper *keeper, int64_t mono_ns);

/* About once a second. This catches what no advisory has reported. */
void hold_keeper_note_model(struct hold_keeper *keeper, const struct held_queue *queue,
                            int64_t mono_ns);

/* The replies that are no errors, with the turn of their request. */
void hold_keeper_note_reset(struct hold_keeper *keeper, uint32_t turn, int64_t at_ns,
                            int64_t mono_ns);
void hold_keeper_note_list(struct hold_keeper *keeper, uint32_t turn, const struct hold_list *list,
                           int64_t mono_ns);

#endif
