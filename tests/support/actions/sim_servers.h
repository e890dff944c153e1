/*
 * sim_servers.h - the JetStream API of two simulated regions, and a ledger of every message.
 *
 * It answers the requests of the product's steps, and keeps the clock. A change first passes the
 * product's api_prove_drop(). The test fails as soon as a message is in no stream, unless it is
 * excused: by its stream's own limits, by its consumer, or by the plan.
 *
 * The name of each stream has a Z and the number of its application, as in KV_Z2_MIRROR.
 * A test that links this file has the linker wrap the functions that it replaces, at its end.
 */
#ifndef FARSHORE_TESTS_ACTIONS_SIM_SERVERS_H
#define FARSHORE_TESTS_ACTIONS_SIM_SERVERS_H

#include "farshore/actions/api.h"
#include "farshore/core/formats/stream_info.h"
#include "support/random.h"

#define SIM_APPLICATIONS 4
#define SIM_STREAMS 32
#define SIM_MESSAGES 256 /* of one application */
#define SIM_NAME_BYTES 64
#define SIM_CONFIG_BYTES 1024
#define SIM_MESSAGE_BYTES 100

enum sim_place {
    SIM_PRIMARY,
    SIM_STANDBY,
    SIM_DISK, /* a snapshot on the operator's machine */
};

enum sim_health {
    SIM_UP,
    SIM_CUT_OFF, /* alive, and silent */
    SIM_DEAD,
};

struct sim_message {
    uint64_t seq;
    unsigned id;         /* its index in the application's ledger */
    uint64_t origin_seq; /* in a tail mirror */
};

struct sim_stream {
    char name[SIM_NAME_BYTES]; /* "": the slot is free */
    char config[SIM_CONFIG_BYTES];
    struct stream_config view; /* of the config */
    enum sim_place place;
    int64_t created_ns;
    int64_t stalled_until_ns; /* a mirror copies only for a step that waits for it */
    uint64_t last_seq;
    struct sim_message messages[SIM_MESSAGES];
    unsigned count;
    unsigned next_sourced;  /* a tail mirror's next id */
    unsigned consumers;     /* bits; bit N is the durable cN */
    bool has_stale_replica; /* which lacks the fence, and so accepts writes */
};

struct sim_entry {
    int64_t at_ns;
    bool is_excused;
    bool is_stray; /* a returned origin accepted it */
};

struct sim_application {
    char name[SIM_NAME_BYTES];
    uint64_t max_msgs, max_per_subject; /* the owner's limits; 0: none */
    struct sim_entry ledger[SIM_MESSAGES];
    unsigned count;
    int64_t stated_loss; /* that the plan allows for its dead origin; -1: any */
};

struct sim {
    struct test_random random;
    int64_t now_ns;
    enum sim_health primary;
    struct sim_stream streams[SIM_STREAMS];
    struct sim_application applications[SIM_APPLICATIONS];
    unsigned changes_left;     /* then the run is dead, and sends nothing more */
    bool lacks_quorum;         /* a delete then waits in the meta log */
    struct sim_stream *doomed; /* by such a delete */
    void (*on_request)(void);  /* the applications act before each request */
    struct strbuf story;       /* for a failure */
};

extern struct sim sim;

void sim_begin(uint64_t seed, int64_t now_ns);
void sim_end(void);
void sim_note(const char *format, ...) __attribute__((format(printf, 1, 2)));
void sim_require(bool condition, const char *format, ...) __attribute__((format(printf, 2, 3)));
bool sim_one_in(unsigned count);

const char *sim_region(enum sim_place place);
struct sim_application *sim_owner(const char *stream);
struct sim_stream *sim_find(const char *name); /* NULL if there is none */
bool sim_responds(const struct sim_stream *stream);
bool sim_accepts_writes(const struct sim_stream *stream);
uint64_t sim_first_seq(const struct sim_stream *stream);
int64_t sim_time_of(const struct sim_stream *stream, unsigned index);

struct sim_stream *sim_create(const char *name, enum sim_place place, const char *config);
void sim_configure(struct sim_stream *stream, const char *config);
void sim_publish(struct sim_stream *stream);
void sim_consume(struct sim_stream *queue);
/* The stream loses one message through no fault of farshore's. */
void sim_remove(struct sim_stream *stream, unsigned index);
/* A mirror or a tail mirror copies up to so many messages, if it reaches its origin. */
void sim_replicate(struct sim_stream *copy, unsigned most);
/* Append the messages after this sequence that `to` lacks, as a reconcile does. */
void sim_reconcile(const struct sim_stream *from, uint64_t after_seq, struct sim_stream *to);
/* The stream loses all its messages through no fault of farshore's. */
void sim_wipe(struct sim_stream *stream);
void sim_regain_quorum(void);

#endif
