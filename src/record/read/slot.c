/*
 * slot.c - what is known of a frame: from its index entry, or from its head.
 *
 * Rules: texts of incidents are cleaned and cut; all of them together are bounded.
 * See:   scan.c
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/util/json_decode.h"
#include "recording_impl.h"

#define INCIDENTS_MOST 64
#define KIND_BYTES 64

struct incident_list {
    struct recording_incident incidents[INCIDENTS_MOST];
    size_t kind_at[INCIDENTS_MOST], text_at[INCIDENTS_MOST];
    size_t count;
    uint64_t more;
    struct strbuf texts;
};

static void put_text(struct incident_list *incident_list, const char *text, size_t *at)
{
    *at = incident_list->texts.length;
    strbuf_put(&incident_list->texts, text);
    strbuf_put_bytes(&incident_list->texts, "", 1);
}

static void read_incidents(const struct entry *entry, struct incident_list *incident_list)
{
    for (struct json_list list = json_list(entry->incidents, ""); json_list_next(&list);) {
        struct entry_incident read;
        size_t i = incident_list->count;
        if (i == INCIDENTS_MOST || !entry_read_incident(list.item, &read)) {
            incident_list->more++;
            continue;
        }
        incident_list->incidents[i] = (struct recording_incident){
            .seq = read.seq, .mono_ns = read.mono_ns, .at_ns = read.at_ns};
        put_text(incident_list, read.kind, &incident_list->kind_at[i]);
        put_text(incident_list, read.text, &incident_list->text_at[i]);
        incident_list->count++;
    }
}

/* One block: incidents, then their texts, then the summary. */
static enum fs_status take_block(struct recording *recording, struct slot *slot,
                                 const struct entry *entry,
                                 const struct incident_list *incident_list)
{
    size_t head_bytes = incident_list->count * sizeof(struct recording_incident);
    size_t summary_bytes = entry->summary.text != NULL ? entry->summary.length + 1 : 0;
    size_t bytes = head_bytes + incident_list->texts.length + summary_bytes;
    if (bytes == 0) {
        return ST_OK;
    }
    if (recording->index_bytes + bytes > RECORDING_INDEX_BYTES) {
        return ST_FULL;
    }
    char *block = malloc(bytes);
    if (block == NULL || incident_list->texts.has_failed) {
        free(block);
        return ST_NO_MEMORY;
    }
    struct recording_incident *incidents = (struct recording_incident *)(void *)block;
    char *texts = block + head_bytes;
    memcpy(block, incident_list->incidents, head_bytes);
    memcpy(texts, incident_list->texts.text, incident_list->texts.length);
    for (size_t i = 0; i < incident_list->count; i++) {
        incidents[i].kind = texts + incident_list->kind_at[i];
        incidents[i].text = texts + incident_list->text_at[i];
    }
    if (summary_bytes > 0) {
        char *summary = texts + incident_list->texts.length;
        memcpy(summary, entry->summary.text, entry->summary.length);
        summary[entry->summary.length] = '\0';
        slot->frame.summary = summary;
    }
    slot->frame.incidents = incident_list->count > 0 ? incidents : NULL;
    slot->frame.incident_count = incident_list->count;
    slot->block = block;
    slot->block_bytes = bytes;
    recording->index_bytes += bytes;
    return ST_OK;
}

enum fs_status slot_fill(struct recording *recording, struct slot *slot, const struct entry *entry)
{
    struct incident_list incident_list;
    incident_list.count = 0;
    incident_list.more = 0;
    strbuf_init(&incident_list.texts, alloc_heap());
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
    read_incidents(entry, &incident_list);
    enum fs_status status = take_block(recording, slot, entry, &incident_list);
    bool is_left_out = status == ST_FULL;
    slot->frame.incidents_more =
        entry->incidents_more + incident_list.more + (is_left_out ? incident_list.count : 0);
    strbuf_destroy(&incident_list.texts);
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

static bool stop_at_head(void *, const struct recording_head *)
{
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
