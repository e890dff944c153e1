/*
 * slot.c - what is known of a frame: from its index entry, or from its head.
 *
 * Rules: texts of incidents are cleaned and cut; all of them together are bounded.
 * See:   scan.c
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/json_decode.h"
#include "recording_impl.h"

#define INCIDENTS_MOST 64
#define KIND_BYTES 64

struct reading {
    struct recording_incident incidents[INCIDENTS_MOST];
    size_t kind_at[INCIDENTS_MOST], text_at[INCIDENTS_MOST];
    size_t count;
    uint64_t more;
    struct strbuf texts;
};

static void put_text(struct reading *reading, const char *text, size_t *at)
{
    *at = reading->texts.length;
    strbuf_put(&reading->texts, text);
    strbuf_put_bytes(&reading->texts, "", 1);
}

static void read_incidents(const struct entry *entry, struct reading *reading)
{
    for (struct json_list list = json_list(entry->incidents, ""); json_list_next(&list);) {
        struct entry_incident read;
        size_t i = reading->count;
        if (i == INCIDENTS_MOST || !entry_read_incident(list.item, &read)) {
            reading->more++;
            continue;
        }
        reading->incidents[i] = (struct recording_incident){
            .seq = read.seq, .mono_ns = read.mono_ns, .at_ns = read.at_ns};
        put_text(reading, read.kind, &reading->kind_at[i]);
        put_text(reading, read.text, &reading->text_at[i]);
        reading->count++;
    }
}

/* One block: incidents, then their texts, then the summary. */
static enum fs_status take_block(struct recording *recording, struct slot *slot,
                                 const struct entry *entry, const struct reading *reading)
{
    size_t head_bytes = reading->count * sizeof(struct recording_incident);
    size_t summary_bytes = entry->summary.text != NULL ? entry->summary.length + 1 : 0;
    size_t bytes = head_bytes + reading->texts.length + summary_bytes;
    if (bytes == 0) {
        return ST_OK;
    }
    if (recording->index_bytes + bytes > RECORDING_INDEX_BYTES) {
        return ST_FULL;
    }
    char *block = malloc(bytes);
    if (block == NULL || reading->texts.has_failed) {
        free(block);
        return ST_NO_MEMORY;
    }
    struct recording_incident *incidents = (struct recording_incident *)(void *)block;
    char *texts = block + head_bytes;
    memcpy(block, reading->incidents, head_bytes);
    memcpy(texts, reading->texts.text, reading->texts.length);
    for (size_t i = 0; i < reading->count; i++) {
        incidents[i].kind = texts + reading->kind_at[i];
        incidents[i].text = texts + reading->text_at[i];
    }
    if (summary_bytes > 0) {
        char *summary = texts + reading->texts.length;
        memcpy(summary, entry->summary.text, entry->summary.length);
        summary[entry->summary.length] = '\0';
        slot->frame.summary = summary;
    }
    slot->frame.incidents = reading->count > 0 ? incidents : NULL;
    slot->frame.incident_count = reading->count;
    slot->block = block;
    slot->block_bytes = bytes;
    recording->index_bytes += bytes;
    return ST_OK;
}

enum fs_status slot_fill(struct recording *recording, struct slot *slot, const struct entry *entry)
{
    struct reading reading;
    reading.count = 0;
    reading.more = 0;
    strbuf_init(&reading.texts, alloc_heap());
    slot->has_entry = true;
    memcpy(slot->sha256, entry->sha256, sizeof(slot->sha256));
    slot->frame = (struct recording_frame){.number = entry->number,
                                           .bytes = entry->bytes,
                                           .has_snapshot = entry->has_snapshot,
                                           .snapshot_frame = entry->snapshot_frame,
                                           .first_seq = entry->first_seq,
                                           .last_seq = entry->last_seq,
                                           .first_mono_ns = entry->first_mono_ns,
                                           .last_mono_ns = entry->last_mono_ns,
                                           .first_at_ns = entry->first_at_ns,
                                           .last_at_ns = entry->last_at_ns,
                                           .events = entry->events};
    read_incidents(entry, &reading);
    enum fs_status status = take_block(recording, slot, entry, &reading);
    bool is_left_out = status == ST_FULL;
    slot->frame.incidents_more =
        entry->incidents_more + reading.more + (is_left_out ? reading.count : 0);
    strbuf_destroy(&reading.texts);
    return status;
}

/* Room for as many incidents as an entry names. */
struct incident_block {
    struct recording_incident incidents[INCIDENTS_MOST];
    char kinds[INCIDENTS_MOST][KIND_BYTES];
    char texts[INCIDENTS_MOST][INCIDENT_TEXT_BYTES];
};

void slot_add_incident(struct recording *recording, struct slot *slot, const struct event *event,
                       const struct incident *incident)
{
    size_t bytes = sizeof(struct incident_block);
    if (slot->block == NULL && recording->index_bytes + bytes <= RECORDING_INDEX_BYTES) {
        slot->block = malloc(bytes);
        slot->block_bytes = slot->block != NULL ? bytes : 0;
        recording->index_bytes += slot->block_bytes;
    }
    struct incident_block *block = slot->block;
    size_t at = slot->frame.incident_count;
    if (block == NULL || at == INCIDENTS_MOST) {
        slot->frame.incidents_more++;
        return;
    }
    text_copy(block->kinds[at], KIND_BYTES, incident->kind);
    text_copy(block->texts[at], INCIDENT_TEXT_BYTES, incident->text);
    block->incidents[at] = (struct recording_incident){.seq = event->seq,
                                                       .mono_ns = event->mono_ns,
                                                       .at_ns = event->at_ns,
                                                       .kind = block->kinds[at],
                                                       .text = block->texts[at]};
    slot->frame.incidents = block->incidents;
    slot->frame.incident_count++;
}

static bool stop_at_head(void *context, const struct recording_head *head)
{
    (void)context;
    (void)head;
    return false;
}

bool slot_peek(struct recording *recording, struct slot *slot)
{
    static const struct recording_handler handler = {.on_head = stop_at_head};
    struct frame_reader *reader = &recording->measurer.reader;
    struct recording_frame *frame = &slot->frame;
    recording->measurer.slot = NO_SLOT;
    frame_reader_begin(reader, frame->offset, frame->offset + frame->bytes);
    if (frame_reader_run(reader, &handler, NULL) != ST_OK || !reader->has_head) {
        return false;
    }
    frame->number = reader->head.number;
    frame->has_snapshot = reader->head.has_snapshot;
    frame->snapshot_frame = reader->head.snapshot_frame;
    frame->first_seq = reader->head.first_seq;
    frame->last_seq = reader->last_seq;
    frame->first_mono_ns = frame->last_mono_ns = reader->head.mono_ns;
    frame->first_at_ns = frame->last_at_ns = reader->head.at_ns;
    return true;
}
