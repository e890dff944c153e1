/*
 * model_impl.h - the model's tables, for the files of core that update, evaluate and read them.
 *
 * A row owns its strings (model_set_text), and keeps its number while it lives. Rows store samples,
 * and states with their start time (since). Views compute ages and rates on read.
 */
#ifndef FARSHORE_CORE_MODEL_IMPL_H
#define FARSHORE_CORE_MODEL_IMPL_H

#include "farshore/core/util/wide.h"
#include "rows_account_api.h"
#include "rows_applications.h"
#include "rows_dns.h"
#include "rows_kube.h"
#include "rows_probe.h"
#include "rows_run.h"
#include "rows_server.h"
#include "rows_sourcing.h"
#include "rows_stream.h"

/*
 * Every data source, source_NAME.c in src/core/events, in the order in which their ticks run. A source
 * that a region's verdict depends on comes before `regions`.
 */
/* clang-format off */
#define MODEL_SOURCES \
    SOURCE(session) \
    SOURCE(accounts) \
    SOURCE(closed_clients) \
    SOURCE(servers) \
    SOURCE(wiring) \
    SOURCE(transfer) \
    SOURCE(watchers) \
    SOURCE(meta) \
    SOURCE(account_api) \
    SOURCE(probes) \
    SOURCE(kube) \
    SOURCE(regions) \
    SOURCE(streams) \
    SOURCE(stream_states) \
    SOURCE(consumers) \
    SOURCE(sourcing) \
    SOURCE(dns) \
    SOURCE(moved) \
    SOURCE(runs) \
    SOURCE(preview) \
    SOURCE(applications) \
    SOURCE(incident) \
    SOURCE(observer) \
    SOURCE(outage) \
    SOURCE(problems) \
    SOURCE(harms) \
    SOURCE(recorder) \
    SOURCE(handover)
/* clang-format on */

struct model {
    const struct fs_alloc *alloc;
    struct model_limits limits;
    int64_t mono_ns;  /* of the last event, plus slept_ns */
    int64_t slept_ns; /* total suspend time, which the events' clock omits */
    int64_t at_ns, tick_mono_ns, judged_mirrors_ns;
    struct gap gaps[GAPS]; /* the latest ones; gap_next is overwritten next */
    uint32_t gap_next;
    uint64_t changes, revision;
    uint64_t lines;            /* all log lines so far, including notes */
    uint64_t streams_revision; /* counts only replies about streams */
    uint64_t subjects_revision;
    struct model_overflow overflow;
    char *version, *mode, *context, *operator_name, *host;
    char *accept_loss;        /* "account/stream", joined by blanks; NULL none */
    char *accept_empty;       /* as in evt_settings */
    char *accept_two_regions; /* as in evt_settings */
    char *accept_problems;    /* as in evt_settings */
    bool keeps_names;         /* as names_mode.h decides, at each tick */
    bool lacks_keep_names;    /* as in evt_settings */
    int64_t interval_ns, hold_ns, clear_ns, lag_warn_ns;
    int64_t rpo_ns, api_rto_ns, stream_rto_ns; /* objectives; 0 none known */
    int64_t late_ns, late_mono_ns;
    int64_t last_answer_mono_ns;
    int64_t begun_mono_ns;   /* when it was first configured; NEVER */
    int64_t hearing_mono_ns; /* when replies resumed after a total silence */
    int64_t raw_bytes;       /* of all raw texts */
    uint32_t event_region;   /* the current event's names are in its domain; ROW_NONE */
    struct region_row *regions;
    uint32_t region_count, region_capacity;
    struct server_row *servers;
    uint32_t server_count, server_capacity;
    uint32_t free_server, free_stream, free_mirror; /* first free row of each table, or ROW_NONE */
    uint32_t *server_order;                         /* of those that are not free */
    uint32_t server_order_count, server_order_capacity;
    struct index server_index;
    struct link_row *links;
    uint32_t link_count, link_capacity, link_limit;
    struct transfer_tables transfer;
    struct watcher_row *watchers;
    uint32_t watcher_count, watcher_capacity;
    struct meta_state meta;
    struct account_table accounts;
    struct closed_client_table closed_clients;
    struct account_api_tables account_api;
    struct stream_row *streams;
    uint32_t stream_count, stream_capacity;
    struct index stream_index;
    struct index stream_name_index;         /* without the account */
    struct stream_state_row *stream_states; /* by the stream's row; see rows_stream_state.h */
    uint32_t stream_state_count, stream_state_capacity;
    struct trend_row *trends;
    uint32_t trend_count, trend_capacity;
    struct mirror_row *mirrors;
    uint32_t mirror_count, mirror_capacity;
    uint32_t *shown; /* mirrors that are not gone, in the order they were found */
    uint32_t shown_count, shown_capacity;
    struct probe_row *probes; /* witnesses and controls, in the order of the configuration */
    uint32_t probe_count, probe_capacity;
    struct write_row *writes;
    uint32_t write_count, write_capacity;
    /* [the mirrors' region][the origins' region] */
    struct contact contacts[CONTACT_REGIONS][CONTACT_REGIONS];
    /* Mirrors by the regions of their origin and of themselves; derived by roles.c. */
    uint32_t mirrored[CONTACT_REGIONS][CONTACT_REGIONS];
    int64_t refill_mono_ns;             /* later data is from after our last stall; NEVER */
    struct transition_row *transitions; /* a ring of TRANSITIONS; NULL before the first */
    uint64_t transition_count, transition_floor; /* those below are not kept */
    struct recorder_notes recorder;
    struct observer_row observer;
    int64_t acknowledged_ns; /* UTC: harm until then is no alarm; 0 never */
    struct consumer_row *consumers;
    uint32_t consumer_count, consumer_capacity;
    struct index consumer_index; /* by stream and name */
    struct sourcing_table sourcing;
    struct application_tables applications;
    struct run_row *runs;       /* one for each enum run_place */
    struct holder_row *holders; /* of the lock: one row, once its state is known */
    struct move_row *moves;     /* that runs have stored and not finished */
    uint32_t run_count, run_capacity, holder_count, holder_capacity, move_count, move_capacity;
    struct preview_row *previews; /* one row, once a preview has found something */
    uint32_t preview_count, preview_capacity;
    struct incident_row *incidents; /* one row, once there has been an outage */
    uint32_t incident_count, incident_capacity;
    struct dns_row *dns; /* records, in the order of the configuration */
    uint32_t dns_count, dns_capacity;
    struct kube_tables kube;
    struct split_row *splits; /* streams whose servers disagree about their subjects */
    uint32_t split_count, split_capacity;
    struct problem_row *problems; /* see rows_problem.h */
    uint32_t problem_count, problem_capacity;
    struct harm_row *harms; /* the same */
    uint32_t harm_count, harm_capacity;
    struct change_row *log;
    uint32_t log_count, log_capacity, log_next;
    uint64_t notable[NOTABLE_ROWS / 64]; /* a bit for each stream's row; see stream_is_notable() */
};

/* ---- memory.c, model.c, roles.c ---- */

/* Make *slot a copy of text (NULL clears it). A failure keeps the old one and is counted. */
void model_set_text(struct model *model, char **slot, const char *text);
void model_free_text(struct model *model, char **slot);

/* The same for a raw text; one that is too large is not kept, and counted. */
void model_set_raw(struct model *model, char **slot, const char *text);

bool model_is_name(const char *name);

/* Make room for one more row of `size` bytes. False, and counted, if out of memory. */
bool model_make_room(struct model *model, void **rows, uint32_t count, uint32_t *capacity,
                     size_t size);

/* The region of a cluster's name, added when new; ROW_NONE for NULL, or when the table is full. */
uint32_t model_region(struct model *model, const char *name);
uint32_t model_find_region(const struct model *model, const char *name);
/* The first region that the configuration gives this role; ROW_NONE. */
uint32_t model_region_of_role(const struct model *model, enum region_role role);

/* The region with the origins and its standby, swapped after a switchover; ROW_NONE: not configured. */
struct role_pair {
    uint32_t primary, standby;
};
struct role_pair model_roles(const struct model *model);
/* Call after a mirror was shown or removed, or has got another origin. */
void roles_count_mirror(struct model *model, uint32_t mirror);
/* The only way to change the region of a stream that exists. */
void stream_set_region(struct model *model, struct stream_row *row, uint32_t region);
enum region_role model_role_of(const struct model *model, struct role_pair roles, uint32_t region);

struct link_row *model_link(struct model *model, uint32_t from, uint32_t to);
const struct link_row *model_find_link(const struct model *model, uint32_t from, uint32_t to);

/* Record a stall of this process, which ends at the tick that detects it. */
void model_note_gap(struct model *model, int64_t begin_ns, int64_t end_ns);

/* The time since mono_ns without this process's own stalls, so that a stall does not make a server
 * look silent. Health rules use this age. */
int64_t model_age(const struct model *model, int64_t mono_ns);

void model_begin_since(const struct model *model, struct since *since);

#define QUEUED_NS (3 * INT64_C(1000000000)) /* longer than any reply window: the reply was queued */
/* When a reply was valid. A reply that was queued counts as old as its request. */
int64_t model_time_of_reply(const struct model *model, int64_t rtt_ns, int64_t late_ns);

/* The newest run of this process, or of others; NULL none. */
struct run_row *run_at(const struct model *model, bool is_here);

/* Do the lock's heartbeats reach us? A step may take minutes, so without them a silent run may be alive. */
bool run_sees_heartbeats(const struct model *model);
bool run_is_overdue(const struct model *model, const struct run_row *run);

/* ---- server_rows.c ---- */

void series_add(struct series *series, int64_t mono_ns, int64_t value);
/* Newest minus the value of a minute before; 0 while that is not known. */
int64_t series_delta(const struct series *series);

/* ---- change.c ---- */

/* Log the concatenation of parts, which ends with NULL. */
struct change_row *change_log(struct model *model, enum change_topic topic, enum severity severity,
                              const char *const *parts);
/* A line of the log, as view_change() counts them. */
struct change_row *change_at(const struct model *model, size_t index);
/* The second word of a line, which names its stream, mirror or DNS record. */
void change_subject_name(const struct change_row *line, char out[CHANGE_TEXT_BYTES]);
/* The row that the next line goes into; NULL when memory is out. */
struct change_row *change_next_row(struct model *model);
struct change_row *change_note(struct model *model, enum change_topic topic, enum severity severity,
                               const char *const *parts);

/* Log a line that is not a state change. */
#define NOTE_OF(model, topic, severity, ...)                                                       \
    change_note((model), (topic), (severity), TEXT_PARTS(__VA_ARGS__))
#define NOTE(model, ...) NOTE_OF((model), TOPIC_OTHER, __VA_ARGS__)
#define CHANGE_OF(model, topic, severity, ...)                                                     \
    change_log((model), (topic), (severity), TEXT_PARTS(__VA_ARGS__))
#define CHANGE(model, ...) CHANGE_OF((model), TOPIC_OTHER, __VA_ARGS__)

/* Give the lines of an older snapshot their topics, by their text. True if they had no numbers either. */
bool change_upgrade(struct model *model);

/* Like model_age(), but -1 for NEVER. */
static inline int64_t model_age_or_none(const struct model *model, int64_t mono_ns)
{
    return mono_ns == NEVER ? -1 : wide_count(model->mono_ns - mono_ns);
}

#endif
