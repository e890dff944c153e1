/*
 * source.h - a data source: its event types, its tables, and how they are kept up to date.
 *
 * A source is one file in this folder that defines `const struct source source_NAME`. Its event
 * types are listed in farshore/core/events/event.h, and the source itself in core/model/model_impl.h.
 * source_dns.c is a complete example.
 *
 * Keys are string literals, because recordings and the state bucket store them: members may be
 * renamed, keys may not (tests/unit/core/events/stored_format.txt).
 */
#ifndef FARSHORE_CORE_SOURCE_H
#define FARSHORE_CORE_SOURCE_H

#include <stddef.h>

#include "core/model/model_impl.h"
#include "core/model/state_table.h"
#include "farshore/base/duration.h"
#include "farshore/core/events/event_table.h"

/* Every hook may be NULL. */
struct source {
    const struct event_info *events; /* in the order of event.h, without gaps */
    size_t event_count;
    const struct state_table *const *tables; /* ends with NULL; NULL: none */
    /* Set what is not 0 in a new model. */
    void (*init)(struct model *model);
    /* On every tick: evaluate what changes with time alone. */
    void (*tick)(struct model *model);
    /* Once per polling interval, after all ticks: the same for what is expensive. */
    void (*sweep)(struct model *model);
    /* After a snapshot was read: do the rows satisfy what the rest of core relies on? */
    bool (*check)(const struct model *model);
    /* After a snapshot has passed every check: rebuild what is derived from several rows. */
    void (*derive)(struct model *model);
    /* Free what the tables do not describe. Runs before they are freed. */
    void (*destroy)(struct model *model);
};

#define SOURCE(name) extern const struct source source_##name;
MODEL_SOURCES
#undef SOURCE

/* All sources in the order of MODEL_SOURCES; ends with NULL. */
extern const struct source *const sources[];

/* The table with this id; NULL beyond the last one. */
const struct state_table *sources_table(uint32_t id);

/* Run the tick hooks, and the sweep hooks when they are due. */
void sources_tick(struct model *model);

/* Tables whose rows other tables refer to. */
extern const struct state_table region_table, server_table, stream_table, mirror_table;

#define EVENTS(list) .events = (list), .event_count = sizeof(list) / sizeof((list)[0])
#define TABLES(...) .tables = ((const struct state_table *const[]){__VA_ARGS__, NULL})
#define FIELDS(list) .fields = (list), .field_count = sizeof(list) / sizeof((list)[0])

/* ---- fields of events: the key, then the member of the event's union ---- */

#define BODY(member) .body_bytes = sizeof(((struct event *)NULL)->u.member)
#define AT(member) offsetof(struct event, u.member)
#define FIELD(key, member, ...) {.name = (key), .offset = AT(member), __VA_ARGS__}

#define TEXT(key, member) FIELD(key, member, .kind = FIELD_TEXT)
#define BOOL(key, member) FIELD(key, member, .kind = FIELD_BOOL)
#define I64(key, member, of_unit) FIELD(key, member, .kind = FIELD_I64, .unit = (of_unit))
#define U64(key, member) FIELD(key, member, .kind = FIELD_U64)
#define ENUM(key, member, table) FIELD(key, member, .kind = FIELD_ENUM, .names = &(table))

extern const struct name_table names_tri; /* of enum tri */

/* Noisy numbers, which are rounded to the given step. */
#define MOVES(key, member, of_unit, of_step)                                                       \
    FIELD(key, member, .kind = FIELD_I64, .unit = (of_unit), .step = (of_step))
#define CLOCK(key, member, of_unit, of_step)                                                       \
    FIELD(key, member, .kind = FIELD_I64, .unit = (of_unit), .step = (of_step), .is_clock = true)
#define RTT_STEP (100 * NS_PER_US)

/* What an event is about. */
#define KEY_TEXT(key, member) FIELD(key, member, .kind = FIELD_TEXT, .part = FIELD_KEY)
#define KEY_BOOL(key, member) FIELD(key, member, .kind = FIELD_BOOL, .part = FIELD_KEY)
#define KEY_ENUM(key, member, table)                                                               \
    FIELD(key, member, .kind = FIELD_ENUM, .names = &(table), .part = FIELD_KEY)

/* The server that reports on something that several servers see, and the values they share. */
#define TELLER(key, member) FIELD(key, member, .kind = FIELD_TEXT, .part = FIELD_TELLER)
#define SHARED_TEXT(key, member) FIELD(key, member, .kind = FIELD_TEXT, .part = FIELD_SHARED)
#define SHARED_I64(key, member, of_unit) SHARED_MOVES(key, member, of_unit, 0)
#define SHARED_U64(key, member, of_unit)                                                           \
    FIELD(key, member, .kind = FIELD_U64, .unit = (of_unit), .part = FIELD_SHARED)
#define SHARED_MOVES(key, member, of_unit, of_step)                                                \
    FIELD(key, member, .kind = FIELD_I64, .unit = (of_unit), .part = FIELD_SHARED,                 \
          .step = (of_step))
#define SHARED_MOVES_U64(key, member, of_unit)                                                     \
    FIELD(key, member, .kind = FIELD_U64, .unit = (of_unit), .part = FIELD_SHARED, .step = 1)

/* An event type with the members account and account_key. */
#define HAS_ACCOUNT(body) .account_at = AT(body.account), .account_key_at = AT(body.account_key)

/* ---- fields of tables: the key, then a member of the struct that the macro ROW names ---- */

#define COLUMN_OF(key, member, of_kind, ...)                                                       \
    {.name = (key), .offset = offsetof(ROW, member), .kind = (of_kind), __VA_ARGS__}

#define COLUMN(key, member, kind) COLUMN_OF(key, member, kind, .count = 1)
#define COLUMN_ARRAY(key, member, kind, length) COLUMN_OF(key, member, kind, .count = (length))
#define COLUMN_BELOW(key, member, kind, bound)                                                     \
    COLUMN_OF(key, member, kind, .count = 1, .limit = (bound))
#define COLUMN_ENUM(key, member, table)                                                            \
    COLUMN_OF(key, member, STATE_WORD, .count = 1, .names = &(table))
#define COLUMN_REF(key, member, table)                                                             \
    COLUMN_OF(key, member, STATE_ROW, .count = 1, .target = &(table))
/* A field that is newer than its table. */
#define COLUMN_ADDED(key, member, kind) COLUMN_OF(key, member, kind, .count = 1, .is_added = true)
/* The same, and left out of the digest. */
#define COLUMN_DERIVED(key, member, kind)                                                          \
    COLUMN_OF(key, member, kind, .count = 1, .is_added = true, .is_derived = true)
#define COLUMN_ATTENTION(member)                                                                   \
    COLUMN_DERIVED("warned_seconds", member.seconds, STATE_U64),                                   \
        COLUMN_DERIVED("warned_second", member.second, STATE_U64),                                 \
        COLUMN_DERIVED("is_quiet", member.is_quiet, STATE_BOOL)
#define COLUMN_SINCE(key, member)                                                                  \
    COLUMN(key "_mono_ns", member.mono_ns, STATE_TIME),                                            \
        COLUMN(key "_at_ns", member.at_ns, STATE_I64)
#define COLUMN_SERIES(key, member)                                                                 \
    COLUMN_ARRAY(key, member.values, STATE_I64, SERIES),                                           \
        COLUMN(key "_step", member.step, STATE_TIME),                                              \
        COLUMN_BELOW(key "_count", member.count, STATE_NUMBER, SERIES + 1)

/* Rows in a growing array that is a member of `owner`, and the member of the model that limits it. */
#define ARRAY(owner, rows, count, capacity)                                                        \
    .is_array = true, .row_bytes = sizeof(*((owner *)NULL)->rows),                                 \
    .rows_at = offsetof(owner, rows), .count_at = offsetof(owner, count),                          \
    .capacity_at = offsetof(owner, capacity)
#define LIMIT(member) .most_at = offsetof(struct model, member)

/* ---- calls between sources ---- */

/* source_session.c: note that this process was paused since the last tick, if it was. */
void session_find_stall(struct model *model, const struct event *event);

/* source_accounts.c: learn the event's account. Returns the event, or a copy with its display name. */
const struct event *accounts_take(struct model *model, const struct event *event,
                                  struct event *copy);

/* source_wiring.c: the region that an event is about, where there are several domains; ROW_NONE. */
uint32_t wiring_event_region(const struct model *model, const struct event *event);

/* source_transfer.c: add what a server's outbound gateway connection has sent since its last report. */
void transfer_count(struct model *model, uint32_t from, struct gateway_row *gateway,
                    const struct evt_gateway *event);

/* source_streams.c: evaluate the mirrors of an origin, or a mirror itself. */
void stream_evaluate_mirrors(struct model *model, uint32_t stream);

/* source_probes.c: a stream is in another region, so its write probes are answered from there. */
void writes_moved(struct model *model, const char *stream);

/* source_consumers.c: a server's list is complete; the consumers that it omits may be deleted. */
void consumers_note_list(struct model *model, uint32_t server, const struct evt_streams *event);

#endif
