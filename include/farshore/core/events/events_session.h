/*
 * events_session.h - bodies of events about the session: config, time, connections, requests and
 * keys.
 *
 * Rules and lifetimes: event.h.
 */
#ifndef FARSHORE_CORE_EVENTS_SESSION_H
#define FARSHORE_CORE_EVENTS_SESSION_H

#include <stdint.h>

#include "farshore/core/formats/names.h"
#include "farshore/core/formats/names_recorder.h"

struct evt_start {
    const char *program; /* "farshore" */
    const char *version;
    const char *mode;    /* live, status, wall… */
    const char *context; /* the config's name */
    const char *operator_name;
    const char *host;
};

struct evt_settings {
    int64_t interval_ns; /* of META and GATEWAYZ, and of streams while they are few */
    int64_t hold_ns;
    int64_t clear_ns;
    int64_t lag_warn_ns;
    int64_t rpo_ns;
    int64_t api_rto_ns;      /* until the region's API answers again */
    int64_t stream_rto_ns;   /* until its streams accept writes again */
    const char *accept_loss; /* "account/stream", joined by blanks; NULL none */
    bool keeps_names;
    bool lacks_keep_names; /* the configuration does not have the key */
    const char
        *accept_empty; /* failover.accept: "LIMIT:account/stream", joined by blanks; NULL none */
    const char *accept_two_regions; /* the team's reason; NULL: not accepted */
    const char *accept_problems;    /* verdict.accept, joined by commas; NULL none */
};

struct evt_region {
    const char *region; /* also its NATS cluster, unless it has a tag */
    enum region_role role;
    const char *tag;    /* that its servers have, in a stretch cluster; NULL none */
    const char *domain; /* its configured JetStream domain; NULL none */
};

struct evt_tick {
    int64_t late_ns;      /* how late the loop ran this tick */
    int64_t suspended_ns; /* suspend time since the last tick, which monotonic time omits */
    int64_t busy_ns; /* the loop's CPU time since the last tick, if that has delayed it; else 0 */
};

struct evt_conn {
    const char *region;
    enum conn_state state;
    const char *url;    /* without credentials */
    const char *server; /* the server's name, when connected */
    const char *reason; /* why it is not connected */
};

struct evt_ask {
    const char *region; /* whose servers are asked */
    const char *via;    /* over which region's connection */
    enum ask_kind kind;
};

struct evt_window {
    const char *region;
    const char *via;
    enum ask_kind kind;
    int64_t replies;   /* that came before it closed */
    int64_t window_ns; /* how long it was open */
    int64_t rtt_ns;    /* until the first reply; -1 without one */
};

struct evt_pace {
    const char *region;
    enum ask_kind kind;
    int64_t interval_ns;
    int64_t cost_ns; /* a server's own time for one answer, estimated */
    int64_t streams; /* on the server that has the most */
    bool is_slowed;  /* slower than configured, to spare the servers */
};

struct evt_drop {
    const char *where; /* "nats queue", "pending limit"… */
    int64_t count;     /* since the last event with this `where` */
};

#define NOTE_OF_WRITE_PROBE "write probe" /* a source */

struct evt_note {
    enum severity severity;
    const char *source; /* "nats rg1", "config"… */
    const char *text;
};

struct evt_key {
    const char *key;    /* as in a keymap: "P", "<Ctrl-l>" */
    const char *action; /* what it meant; NULL unbound */
};

struct evt_resize {
    int64_t cols;
    int64_t rows;
};

struct evt_fault {
    const char *words;   /* "kill rg1" */
    const char *outcome; /* the lab's answer */
    bool is_ok;
};

struct evt_recorder {
    enum recorder_health health;
    const char *file;   /* its name without the folder; NULL none yet */
    const char *reason; /* of FAILING */
    int64_t lost;       /* total of the events that were not recorded */
};

struct evt_mark {
    const char *text; /* the operator's note; "" or NULL none */
};

/* The screen's state apart from the model. Posted before the first frame that shows it. */
struct evt_screen {
    const char *state; /* a JSON object of ui's own (ui_save()), below 4 KiB */
};

struct evt_shown {
    uint64_t hash; /* ui_hash() of the frame */
};

#endif
