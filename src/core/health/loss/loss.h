/*
 * loss.h - what a promotion of a mirror would lose.
 */
#ifndef FARSHORE_CORE_LOSS_H
#define FARSHORE_CORE_LOSS_H

#include "core/model/rows_probe.h"
#include "core/model/rows_stream.h"
#include "farshore/core/advice/advice.h"

#define LOSS_BUCKETS 1024

/* The write probes that succeeded. Collected once, then reused for all mirrors. */
struct loss_writes {
    uint32_t count;
    uint32_t rows[WRITES_MOST];
    /* Chains by the hash of the stream's name, of positions in rows plus 1. */
    bool is_indexed;
    uint16_t first[LOSS_BUCKETS], next[WRITES_MOST];
};

void loss_writes_read(const struct model *model, struct loss_writes *out);
/* The same with an index, which pays off from a few mirrors on. */
void loss_writes_index(const struct model *model, struct loss_writes *out);

/* Without writes, only out->missing is worked out, and the loss is left unknown. */
void loss_of_mirror(const struct model *model, const struct mirror_row *row,
                    const struct loss_writes *writes, struct loss_view *out);

/* What the origin may have stored since its region fell silent; 0 unless that may still be running. */
int64_t loss_in_silence(const struct model *model, const struct stream_row *origin);

/* loss->unseen without the part that rises while the region is silent, as the outage's record holds it. */
struct allowance loss_unseen_before_silence(const struct loss_view *loss);
struct allowance loss_unseen_of_record(const struct shared_loss *shared);

/* A lower bound for the gaps inside a mirror, or -1 if message counts cannot give one. */
int64_t loss_of_holes(const struct model *model, const struct mirror_row *row);

/* What a stream without a copy would lose: all of its messages. */
void loss_of_whole(const struct model *model, const struct stream_row *row, struct loss_view *out);

/* The same from this process's own samples, even if there is a shared figure. */
void loss_estimate_whole(const struct model *model, const struct stream_row *row,
                         struct loss_view *out);

/* Sum losses. An unknown loss is counted as unknown, never as 0. */
void loss_begin(struct total_loss_view *out);
void loss_add(struct total_loss_view *out, const struct loss_view *loss);
void loss_add_unpromoted(struct total_loss_view *out, const struct loss_view *loss);

#endif
