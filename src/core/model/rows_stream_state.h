/*
 * rows_stream_state.h - what each evaluation concludes about a stream, and its history.
 *
 * Both tables are empty after a snapshot from before 0.5.0, until the next evaluation.
 */
#ifndef FARSHORE_CORE_ROWS_STREAM_STATE_H
#define FARSHORE_CORE_ROWS_STREAM_STATE_H

#include "farshore/core/views/view_stream_state.h"
#include "model_impl.h"

/* It has the number of its stream's row, and is all 0 for a mirror. */
struct stream_state_row {
    uint64_t hash; /* the stream's, because rows are reused between two evaluations */
    enum life_state life;
    bool is_in_one_region; /* with all its mirrors, whether or not that region responds */
    bool is_handing_over;  /* a promoted mirror whose stream is getting its name back */
    bool is_successor;     /* the promoted mirror of stands_for */
    uint32_t
        stands_for; /* plus 1: the stream that it last stood in for; not checked when a snapshot is read */
    int64_t lagged_mono_ns; /* when its mirror last lagged; 0 not recently */
    int64_t loss_key, lag_key;
    uint8_t key_basis;    /* what the keys were measured on; 0 nothing yet */
    uint32_t steps, done; /* of the current run */
    enum phase phase;     /* of its first unfinished step, as is step_state */
    enum act_step_state step_state;
    uint32_t trend; /* its trend's row plus 1; not checked when a snapshot is read */
};

/* Samples are stored plus 1, so that 0 is none. The last one is that of `step`. */
struct trend_series {
    int64_t step;
    uint32_t lag[TREND_STEPS], writes[TREND_STEPS];
    int64_t milli_writes; /* the sum of the last step's rates */
    uint32_t rates;       /* and their number */
};

/* Row 0 is that of all streams together. The table is dense: the last row replaces a removed one. */
struct trend_row {
    uint32_t stream;
    uint64_t hash;          /* of that stream */
    struct since sampled;   /* NEVER */
    uint32_t writer;        /* the row of the stream that accepts the writes */
    int64_t writer_mono_ns; /* since when; NEVER: from the start */
    struct trend_series spans[TREND_SPANS];
};

#endif
