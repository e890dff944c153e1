/*
 * row_facts.h - all that the model knows about one stream and its copies, and the row that follows from it.
 */
#ifndef FARSHORE_UI_PRIVATE_ROW_FACTS_H
#define FARSHORE_UI_PRIVATE_ROW_FACTS_H

#include "farshore/core/views/view_stream_traffic.h"

#include "rows.h"

/* A mirror of the stream, or a stream that sources it. */
struct row_copy {
    const char *account, *name, *region;
    enum stream_row_kind kind; /* ROW_OF_STREAM: there is none */
    uint32_t index;
    enum mirror_state state;
    enum severity severity;
    uint8_t merit;   /* the highest is shown */
    bool is_healthy; /* caught up, and without known holes */
    bool is_interim;
};

struct row_facts {
    bool is_listed;
    size_t index; /* of view_stream(), or VIEW_NO_STREAM */
    struct stream_state_view stream;
    struct {
        bool is_known;
        enum fate_action action;
        enum fate_level level;
        uint32_t reasons;
        const char *copy; /* the one that a failover relies on; NULL none */
    } fate;
    struct stream_traffic_view traffic;
    enum stream_writes writes;
    struct reader_trouble_view readers;
    struct row_copy copy;
    uint32_t copies;
    bool has_lagging_copy; /* another one, in the state below */
    enum mirror_state lagging_state;
};

/* Called for each stream that has a row. The facts are valid during the call. */
typedef void row_facts_visit(void *context, const struct row_facts *facts);

/*
 * Visit the listed streams by their indices, and then the origins that only a source names. This uses
 * rows->failover, and counts the mirrors and their states in rows. False without memory.
 */
bool row_facts_each(const struct model *model, struct mirror_rows *rows, row_facts_visit *visit,
                    void *context);

/* row_state.c */
struct mirror_row row_of_facts(const struct row_facts *facts, enum ui_sort sort);

#endif
