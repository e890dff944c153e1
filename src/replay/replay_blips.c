/*
 * replay_blips.c - the verdict changes in a recording's index that deserve no attention.
 *
 * Why:   the index lists every verdict, and released recordings say nothing about their causes.
 * How:   the index shows which are brief. For each other DEGRADED near a run, a second player goes to its end
 *        and asks the model, once.
 * Rules: a blip that cannot be read, or exceeds BLIPS_MOST, deserves attention.
 * See:   core/health/run_effects.c; tests/unit/console/test_intended_effects.c
 */
#include "farshore/replay/replay_blips.h"

#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/attention.h"
#include "farshore/core/views/view.h"
#include "farshore/record/player.h"
#include "farshore/replay/replay_state.h"
#include "farshore/replay/replay_strip.h"

#define BLIPS_MOST 4096
#define REGIONS 16
#define RUN_NEAR_NS (60 * NS_PER_MINUTE) /* the index has only a run's start and end */

struct blip_row {
    uint64_t begin_seq, end_seq; /* end_seq 0: the file ends during it */
    bool is_quiet;
};

struct replay_blips {
    char path[REPLAY_PATH_BYTES];
    uint64_t last_seq;
    struct blip_row rows[BLIPS_MOST];
    size_t count;
};

struct search {
    struct replay_blips *blips;
    const struct recording *recording;
    struct player *player; /* opened on demand */
    struct {
        char region[REPLAY_REGION_BYTES];
        const struct recording_incident *begin; /* of its present DEGRADED, if that followed OK */
        struct attention attention;
    } open[REGIONS];
};

struct replay_blips *replay_blips_new(void)
{
    return calloc(1, sizeof(struct replay_blips));
}

void replay_blips_free(struct replay_blips *blips)
{
    free(blips);
}

static bool is_within(int64_t a_ns, int64_t b_ns, int64_t most_ns)
{
    int64_t apart_ns = 0;
    return !ckd_sub(&apart_ns, a_ns, b_ns) && apart_ns <= most_ns && apart_ns >= -most_ns;
}

static bool is_near_run(const struct recording *recording, int64_t mono_ns)
{
    for (size_t i = 0; i < recording_frame_count(recording); i++) {
        const struct recording_frame *frame = recording_frame(recording, i);
        for (size_t k = 0; k < frame->incident_count; k++) {
            if (strcmp(frame->incidents[k].kind, "action") == 0 &&
                is_within(frame->incidents[k].mono_ns, mono_ns, RUN_NEAR_NS)) {
                return true;
            }
        }
    }
    return false;
}

/* end_seq is 0 for a blip that lasts until the end of the file, at end_mono_ns. */
static void weigh(struct search *search, size_t slot, uint64_t end_seq, int64_t end_mono_ns)
{
    struct replay_blips *blips = search->blips;
    const struct recording_incident *begin = search->open[slot].begin;
    size_t i = 0;

    while (i < blips->count && blips->rows[i].begin_seq != begin->seq) {
        i++;
    }
    if (i == BLIPS_MOST || (i < blips->count && blips->rows[i].end_seq != 0)) {
        return;
    }
    struct attention until_end = search->open[slot].attention;
    attention_update(&until_end, end_mono_ns, true);
    blips->count += i == blips->count ? 1 : 0;
    blips->rows[i] = (struct blip_row){begin->seq, end_seq, until_end.is_quiet};
    if (!until_end.is_quiet && is_near_run(search->recording, begin->mono_ns) &&
        (search->player != NULL || player_open(blips->path, &search->player, NULL) == ST_OK) &&
        player_seek_seq(search->player, end_seq != 0 ? end_seq : blips->last_seq, NULL) == ST_OK) {
        blips->rows[i].is_quiet =
            view_blip(player_model(search->player), search->open[slot].region) != BLIP_NONE;
    }
}

static void take_verdict(struct search *search, const struct recording_incident *entry)
{
    char region[REPLAY_REGION_BYTES];
    enum verdict before, after;
    size_t slot = 0;

    if (!replay_parse_verdict(entry->text, region, &before, &after)) {
        return;
    }
    while (search->open[slot].region[0] != '\0' && strcmp(search->open[slot].region, region) != 0) {
        if (++slot == REGIONS) {
            return;
        }
    }
    text_copy(search->open[slot].region, REPLAY_REGION_BYTES, region);
    if (search->open[slot].begin != NULL && after == VERDICT_OK) {
        weigh(search, slot, entry->seq, entry->mono_ns);
    }
    search->open[slot].begin = before == VERDICT_OK && after == VERDICT_DEGRADED ? entry : NULL;
    search->open[slot].attention.is_quiet = before == VERDICT_OK;
    attention_update(&search->open[slot].attention, entry->mono_ns,
                     search->open[slot].begin != NULL);
}

void replay_blips_update(struct replay_blips *blips, const char *path,
                         const struct recording *recording)
{
    const struct recording_frame *last =
        recording_frame(recording, recording_frame_count(recording) - 1);
    struct search search = {.blips = blips, .recording = recording};

    if (blips == NULL || (strcmp(blips->path, path) == 0 && blips->last_seq == last->last_seq)) {
        return;
    }
    blips->count = strcmp(blips->path, path) == 0 ? blips->count : 0;
    text_copy(blips->path, sizeof(blips->path), path);
    blips->last_seq = last->last_seq;
    for (size_t i = 0; i < blips->count; i++) { /* an open one may have become worse */
        blips->rows[i].is_quiet = blips->rows[i].is_quiet && blips->rows[i].end_seq != 0;
    }
    for (size_t i = 0; i < recording_frame_count(recording); i++) {
        const struct recording_frame *frame = recording_frame(recording, i);
        for (size_t k = 0; k < frame->incident_count; k++) {
            if (strcmp(frame->incidents[k].kind, "verdict") == 0) {
                take_verdict(&search, &frame->incidents[k]);
            }
        }
    }
    for (size_t i = 0; i < REGIONS; i++) {
        if (search.open[i].begin != NULL) {
            weigh(&search, i, 0, last->last_mono_ns);
        }
    }
    player_close(search.player);
}

bool replay_blips_has(const struct replay_blips *blips, uint64_t seq)
{
    for (size_t i = 0; blips != NULL && seq != 0 && i < blips->count; i++) {
        const struct blip_row *row = &blips->rows[i];
        if (row->is_quiet && (row->begin_seq == seq || row->end_seq == seq)) {
            return true;
        }
    }
    return false;
}
