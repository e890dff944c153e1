/*
 * copy_index.c - index a fenced stream's messages, 32 bytes each, and mark those that its successor
 * has.
 *
 * How:   a chained hash table, keyed by id, or by subject and payload. Both streams are first read
 *        without payloads. Only messages that have no id and are about as old as such a message of
 *        the other stream are reread with payloads.
 * Rules: a successor's message without an id matches at most one entry. Both streams are in time
 *        order, so an entry that is more than 2 s older than the current message is dropped from
 *        its chain.
 * See:   copy_index.h; tests/unit/actions/reconcile/test_copy_index.c
 */
#include "copy_index.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "copy_message.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/util/wide.h"

#define NEAR_MS 2000 /* tolerance between two regions' timestamps of one message */
#define SPAN_MS 60000
#define SPANS_MOST 8
#define CONFLICTS_NAMED 3
#define NO_ENTRY UINT32_MAX
#define AT_MASK ((UINT64_C(1) << 44) - 1)
#define OTHER_SEED (HASH_SEED ^ UINT64_C(0x9e3779b97f4a7c15))

struct entry {
    uint64_t key[2];
    uint64_t at_ms : 44;
    uint64_t label : 11;
    uint64_t is_unread : 1; /* it has no id, and its key lacks its payload */
    uint64_t has_id : 1;
    uint64_t is_there : 1;
    uint64_t is_large : 1;   /* adding an id would exceed the size limit */
    uint64_t is_renamed : 1; /* its id collides, so its copy gets a "recon:" id */
    uint64_t is_expired : 1;
    uint64_t has_origin : 1; /* its origin's sequence is known, and ascends */
    uint64_t is_in_doubt : 1;
    uint64_t recurs : 1; /* it has no id, and another entry has the same key */
    uint32_t offset;     /* sequence minus first_seq */
    uint32_t next;
};

/* One subject of a successor that is a bucket. */
struct subject {
    uint64_t hash; /* 0 if the slot is free */
    uint64_t newest_seq;
    uint64_t newest_ms; /* of messages that are not copies; 0 if none */
    uint32_t copied;    /* entries before this index are replaced by one that needs no copy */
    uint32_t later;     /* of copy_index_trim() */
    uint32_t slot;      /* of copy_index_slot() */
};

/* A time range in which messages without an id were stored. */
struct span {
    uint64_t first_ms, last_ms;
};

struct copy_index {
    struct copy_index_options options;
    char *stream;
    struct entry *entries;
    uint32_t *subject_of;  /* each entry's row of subjects; NULL unless options.keeps_newest */
    uint64_t *origin_seqs; /* never descending; NULL without options.origin */
    size_t count, capacity;
    uint64_t first_seq;
    uint32_t *heads;
    size_t head_count; /* a power of two; 0 if the chains must be rebuilt */
    struct subject *subjects;
    size_t subject_count, subject_room;
    struct span spans[SPANS_MOST];
    size_t span_count;
    bool has_large;
    uint64_t again_first, again_last; /* range to reread with payloads; 0 if none */
    uint64_t again_ms; /* the time of the youngest message that was in such a range */
};

/* ---- memory ---- */

static bool grow(struct copy_index *index, size_t capacity)
{
    size_t room = capacity > 0 ? capacity : 1;
    struct entry *entries = realloc(index->entries, room * sizeof(*entries));
    if (entries == NULL) {
        return false;
    }
    index->entries = entries;
    if (index->options.keeps_newest) {
        uint32_t *subject_of = realloc(index->subject_of, room * sizeof(*subject_of));
        if (subject_of == NULL) {
            return false;
        }
        index->subject_of = subject_of;
    }
    if (index->options.origin != NULL) {
        uint64_t *origin_seqs = realloc(index->origin_seqs, room * sizeof(*origin_seqs));
        if (origin_seqs == NULL) {
            return false;
        }
        index->origin_seqs = origin_seqs;
    }
    index->capacity = room;
    return true;
}

struct copy_index *copy_index_new(const struct copy_index_options *options)
{
    struct copy_index *index = calloc(1, sizeof(*index));
    if (index == NULL) {
        return NULL;
    }
    index->options = *options;
    index->stream = strdup(options->stream);
    index->options.stream = index->stream;
    if (index->stream == NULL || !grow(index, options->expected > 0 ? options->expected : 16)) {
        copy_index_free(index);
        return NULL;
    }
    return index;
}

void copy_index_free(struct copy_index *index)
{
    if (index != NULL) {
        free(index->stream);
        free(index->entries);
        free(index->subject_of);
        free(index->origin_seqs);
        free(index->heads);
        free(index->subjects);
        free(index);
    }
}

/* ---- subjects ---- */

static struct subject *find_subject(const struct copy_index *index, const char *text)
{
    uint64_t hash = hash_finish(hash_text(HASH_SEED, text)) | 1;
    size_t at = (size_t)(hash >> 1) & (index->subject_room - 1);
    while (index->subjects[at].hash != 0 && index->subjects[at].hash != hash) {
        at = (at + 1) & (index->subject_room - 1);
    }
    return &index->subjects[at];
}

static bool grow_subjects(struct copy_index *index)
{
    struct subject *old = index->subjects;
    size_t old_room = index->subject_room;
    size_t room = old_room == 0 ? 1024 : old_room * 2;
    struct subject *grown = calloc(room, sizeof(*grown));
    AUTO_FREE uint32_t *moved = calloc(old_room + 1, sizeof(*moved));
    if (grown == NULL || moved == NULL) {
        free(grown);
        return false;
    }
    for (size_t i = 0; i < old_room; i++) {
        size_t at = (size_t)(old[i].hash >> 1) & (room - 1);
        while (old[i].hash != 0 && grown[at].hash != 0) {
            at = (at + 1) & (room - 1);
        }
        if (old[i].hash != 0) {
            grown[at] = old[i];
            moved[i] = (uint32_t)at;
        }
    }
    for (size_t i = 0; i < index->count; i++) {
        index->subject_of[i] = moved[index->subject_of[i]];
    }
    free(old);
    index->subjects = grown;
    index->subject_room = room;
    return true;
}

/* Set the subject row of the entry that is about to be added. */
static bool take_subject(struct copy_index *index, const char *text)
{
    if (index->subject_count * 2 >= index->subject_room && !grow_subjects(index)) {
        return false;
    }
    struct subject *subject = find_subject(index, text);
    if (subject->hash == 0) {
        subject->hash = hash_finish(hash_text(HASH_SEED, text)) | 1;
        index->subject_count++;
    }
    index->subject_of[index->count] = (uint32_t)(subject - index->subjects);
    return true;
}

/* ---- the stream's messages ---- */

/* The key includes subject and size, because a restarted client may reuse its ids. */
static void make_key(const struct stream_message *message, const char *id, uint64_t key[2])
{
    static const uint64_t seeds[2] = {HASH_SEED, OTHER_SEED};
    for (size_t i = 0; i < 2; i++) {
        uint64_t hash = hash_u64(hash_text(seeds[i], message->subject), copy_size(message));
        if (id != NULL) {
            hash = hash_text(hash, id);
        } else if (message->body != NULL) {
            hash = hash_block(hash, message->body, message->length);
        }
        key[i] = hash_finish(hash);
    }
}

static void widen_spans(struct copy_index *index, uint64_t at_ms)
{
    struct span *last = index->span_count > 0 ? &index->spans[index->span_count - 1] : NULL;
    bool is_near = last != NULL && at_ms <= last->last_ms + SPAN_MS;
    if (is_near || index->span_count == SPANS_MOST) {
        last->last_ms = at_ms > last->last_ms ? at_ms : last->last_ms;
        last->first_ms = at_ms < last->first_ms ? at_ms : last->first_ms;
    } else {
        index->spans[index->span_count++] = (struct span){at_ms, at_ms};
    }
}

enum fs_status copy_index_add(struct copy_index *index, const struct stream_message *message,
                              struct err *err)
{
    const char *id = stream_message_header(message, COPY_ID);
    index->first_seq = index->count == 0 ? message->seq : index->first_seq;
    uint64_t offset = message->seq - index->first_seq;
    if (offset >= NO_ENTRY) {
        return err_set(err, ST_FULL, "%s has too many messages to compare", index->stream);
    }
    if ((index->count == index->capacity && !grow(index, index->capacity * 2)) ||
        (index->options.keeps_newest && !take_subject(index, message->subject))) {
        return err_set(err, ST_NO_MEMORY, "out of memory for the message index of %s",
                       index->stream);
    }
    if (index->origin_seqs != NULL) {
        index->origin_seqs[index->count] =
            index->count > 0 ? index->origin_seqs[index->count - 1] : 0;
    }
    struct entry *entry = &index->entries[index->count++];
    *entry = (struct entry){.at_ms = (uint64_t)(message->at_ns / NS_PER_MS) & AT_MASK,
                            .has_id = id != NULL,
                            .offset = (uint32_t)offset};
    make_key(message, id, entry->key);
    if (id == NULL) {
        entry->is_unread = message->body == NULL;
        entry->is_large = !copy_has_room(message, index->stream, index->options.most_bytes);
        index->has_large = index->has_large || entry->is_large;
        widen_spans(index, entry->at_ms);
    }
    index->head_count = 0;
    return ST_OK;
}

void copy_index_mark(struct copy_index *index, const struct copy_mark *mark)
{
    size_t at = index->count - 1;
    struct entry *entry = &index->entries[at];
    entry->label = mark->label & (COPY_LABELS - 1U);
    entry->is_expired = mark->is_expired;
    entry->is_there = mark->is_there;
    if (index->options.keeps_newest && (mark->is_expired || mark->is_there)) {
        index->subjects[index->subject_of[at]].copied =
            (uint32_t)index->count; /* it replaced them */
    }
    if (index->origin_seqs != NULL && mark->origin_seq > index->origin_seqs[at]) {
        index->origin_seqs[at] = mark->origin_seq;
        entry->has_origin = 1;
    }
}

void copy_index_trim(struct copy_index *index)
{
    if (!index->options.keeps_newest || index->options.history == 0) {
        return;
    }
    for (size_t i = 0; i < index->subject_room; i++) {
        index->subjects[i].later = 0;
    }
    for (size_t i = index->count; i-- > 0;) {
        struct subject *subject = &index->subjects[index->subject_of[i]];
        if (subject->later++ == index->options.history && subject->copied <= i) {
            subject->copied = (uint32_t)i + 1;
        }
    }
}

/* An entry's sequence in the indexed stream, or in its origin if that is another stream. */
static uint64_t seq_of(const struct copy_index *index, size_t at, bool is_of_origin)
{
    return is_of_origin && index->origin_seqs != NULL
               ? index->origin_seqs[at]
               : index->first_seq + index->entries[at].offset;
}

/* The index of the first entry at or after seq. */
static size_t find_entry(const struct copy_index *index, uint64_t seq, bool is_of_origin)
{
    size_t low = 0, high = index->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (seq_of(index, middle, is_of_origin) < seq) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static struct entry *entry_of(const struct copy_index *index, uint64_t seq)
{
    size_t at = find_entry(index, seq, false);
    bool is_it = at < index->count && index->first_seq + index->entries[at].offset == seq;
    return is_it ? &index->entries[at] : NULL;
}

static bool is_same(const struct entry *entry, const uint64_t key[2], bool has_id)
{
    return entry->key[0] == key[0] && entry->key[1] == key[1] && entry->has_id == has_id;
}

/* Call it when the entry heads its chain. The entries after its nearest twin were marked in their turn. */
static void mark_recurrence(struct copy_index *index, struct entry *entry)
{
    uint32_t at = entry->has_id ? NO_ENTRY : entry->next;
    while (at != NO_ENTRY && !is_same(&index->entries[at], entry->key, false)) {
        at = index->entries[at].next;
    }
    entry->recurs = at != NO_ENTRY;
    if (at != NO_ENTRY) {
        index->entries[at].recurs = 1;
    }
}

/* Build the hash chains, in entry order. Without memory nothing matches, and the next call tries
 * again. That copies nothing twice, because the servers drop a message with a duplicate id. */
static bool link_entries(struct copy_index *index)
{
    size_t count = 16;
    while (count < index->count) {
        count *= 2;
    }
    uint32_t *heads = realloc(index->heads, count * sizeof(*heads));
    if (heads == NULL) {
        return false;
    }
    memset(heads, 0xff, count * sizeof(*heads));
    for (size_t i = index->count; i-- > 0;) {
        struct entry *entry = &index->entries[i];
        uint32_t *head = &heads[entry->key[0] & (count - 1)];
        entry->next = *head;
        *head = (uint32_t)i;
        mark_recurrence(index, entry);
    }
    index->heads = heads;
    index->head_count = count;
    return true;
}

/* ---- the successor's messages ---- */

/* Mark every entry with this id, which may repeat. Returns 1 + the last one's index, or 0. */
static size_t match_id(struct copy_index *index, const uint64_t key[2])
{
    size_t found = 0;
    for (uint32_t at = index->heads[key[0] & (index->head_count - 1)]; at != NO_ENTRY;
         at = index->entries[at].next) {
        if (is_same(&index->entries[at], key, true)) {
            index->entries[at].is_there = 1;
            found = (size_t)at + 1;
        }
    }
    return found;
}

/* True if another client's message may well have this payload. In a bucket, that is the same value. */
static bool is_ambiguous(const struct copy_index *index, const struct entry *entry)
{
    return !index->options.keeps_newest && (entry->recurs || index->options.has_counters);
}

/* Mark one unmatched entry with this content and about this time; returns 1 + its index, or 0. That
 * entry and older ones with the same key are unlinked. An ambiguous one is only in doubt. */
static size_t match_content(struct copy_index *index, const uint64_t key[2], uint64_t at_ms,
                            bool is_copy)
{
    uint32_t *link = &index->heads[key[0] & (index->head_count - 1)];
    while (*link != NO_ENTRY) {
        uint32_t at = *link;
        struct entry *entry = &index->entries[at];
        if (!is_same(entry, key, false)) {
            link = &entry->next;
            continue;
        }
        bool is_timeless = is_copy || entry->is_large;
        if (!is_timeless && entry->at_ms > at_ms + NEAR_MS) {
            return 0;
        }
        bool is_it = !entry->is_there && (is_timeless || entry->at_ms + NEAR_MS >= at_ms);
        *link = entry->next;
        if (is_it && !is_timeless && is_ambiguous(index, entry)) {
            entry->is_in_doubt = 1;
            return 0;
        }
        if (is_it) {
            entry->is_there = 1;
            return (size_t)at + 1;
        }
    }
    return 0;
}

/* The SEQ of an id "recon:STREAM:SEQ" that names this stream; 0 for any other id, and for NULL. */
static uint64_t copied_seq(const char *stream, const char *id)
{
    size_t length = stream != NULL ? strlen(stream) : 0;
    uint64_t seq = 0;
    if (stream == NULL || id == NULL || strncmp(id, "recon:", 6) != 0 ||
        strncmp(id + 6, stream, length) != 0 || id[6 + length] != ':') {
        return 0;
    }
    return number_parse_u64(id + 7 + length, strlen(id + 7 + length), &seq) ? seq : 0;
}

/*
 * Returns 1 + the index of the entry that the message matches, or 0. The copy of a message that
 * only another source had matches none. Then it is the number of entries that are older, or
 * SIZE_MAX if there is none.
 */
static size_t match(struct copy_index *index, const struct stream_message *message, const char *id)
{
    const struct copy_index_options *options = &index->options;
    uint64_t key[2];
    bool is_old_copy = copied_seq(options->old_tail, id) != 0;
    make_key(message, is_old_copy ? NULL : id, key);
    const char *name = stream_message_header(message, COPY_OF);
    name = name != NULL ? name : id;
    uint64_t origin_seq = copied_seq(options->origin, name);
    uint64_t seq = origin_seq != 0 ? origin_seq : copied_seq(index->stream, name);
    size_t at = seq != 0 ? find_entry(index, seq, origin_seq != 0) : index->count;
    bool is_named = at < index->count && seq_of(index, at, origin_seq != 0) == seq;
    /* A key may get the same value and id again, and then this is the copy of only one of them. */
    if (is_named && name != id && is_same(&index->entries[at], key, true)) {
        index->entries[at].is_there = 1;
        return at + 1;
    }
    size_t found =
        id != NULL && !is_old_copy
            ? match_id(index, key)
            : match_content(index, key, (uint64_t)(message->at_ns / NS_PER_MS), is_old_copy);
    if (found > 0 || seq == 0) {
        return found;
    }
    if (!is_named) {
        return at > 0 ? at : SIZE_MAX;
    }
    if (options->doubts_names && !index->entries[at].has_id) {
        make_key(message, NULL, key);
        if (!is_same(&index->entries[at], key, false)) {
            return 0;
        }
    }
    index->entries[at].is_there = 1;
    return at + 1;
}

/* As match(), for a replicated message. Only the index of an origin that was rolled back can have it. */
static size_t match_replicated(struct copy_index *index, uint64_t seq, uint64_t at_ms)
{
    struct entry *entry = index->options.origin == NULL ? entry_of(index, seq) : NULL;
    if (entry == NULL || entry->at_ms != at_ms) {
        return 0;
    }
    entry->is_there = 1;
    return (size_t)(entry - index->entries) + 1;
}

/* True if an entry without an id could match a message that was stored at this time. */
static bool is_in_span(const struct copy_index *index, uint64_t at_ms)
{
    for (size_t i = 0; i < index->span_count; i++) {
        if (at_ms + NEAR_MS >= index->spans[i].first_ms &&
            at_ms <= index->spans[i].last_ms + NEAR_MS) {
            return true;
        }
    }
    return index->has_large;
}

/* A failover may have moved the last replicated message behind its gap. That is no newer write. */
static bool was_replicated(const struct copy_index *index, const struct stream_message *message)
{
    uint64_t moved_from = copy_moved_from(message);
    return (moved_from > 0 ? moved_from : message->seq) <= index->options.successor_seq;
}

static void note_subject(struct copy_index *index, const struct stream_message *message,
                         size_t found)
{
    struct subject *subject = find_subject(index, message->subject);
    bool is_live = index->options.live_seq != 0 && message->seq >= index->options.live_seq;
    uint64_t at_ms = is_live ? AT_MASK : (uint64_t)(message->at_ns / NS_PER_MS);
    if (subject->hash == 0) {
        return; /* the fenced stream has no such subject */
    }
    subject->newest_seq = message->seq > subject->newest_seq ? message->seq : subject->newest_seq;
    if (found == SIZE_MAX) {
        return;
    }
    if (found > 0) {
        subject->copied = found > subject->copied ? (uint32_t)found : subject->copied;
    } else if (!was_replicated(index, message) && at_ms > subject->newest_ms &&
               /* a marker only expires an older value */
               stream_message_header(message, COPY_MARKER) == NULL) {
        subject->newest_ms = at_ms;
    }
}

/* True if only its payload shows which message this is. */
static bool needs_payload(const struct copy_index *index, const char *id, uint64_t at_ms)
{
    if (id == NULL) {
        return is_in_span(index, at_ms);
    }
    const struct entry *named =
        index->options.doubts_names ? entry_of(index, copied_seq(index->stream, id)) : NULL;
    return (named != NULL && !named->has_id) || copied_seq(index->options.old_tail, id) != 0;
}

void copy_index_compare(struct copy_index *index, const struct stream_message *message,
                        bool is_bare)
{
    const char *id = stream_message_header(message, COPY_ID);
    uint64_t at_ms = (uint64_t)(message->at_ns / NS_PER_MS);
    if (index->count == 0 || (index->head_count == 0 && !link_entries(index))) {
        return;
    }
    if (id == NULL && index->options.keeps_newest &&
        find_subject(index, message->subject)->hash == 0) {
        return;
    }
    bool is_replicated = was_replicated(index, message);
    if (is_bare && !is_replicated && needs_payload(index, id, at_ms)) {
        bool is_first = index->again_first == 0 || message->seq < index->again_first;
        index->again_first = is_first ? message->seq : index->again_first;
        index->again_last = message->seq > index->again_last ? message->seq : index->again_last;
        index->again_ms = at_ms > index->again_ms ? at_ms : index->again_ms;
        return;
    }
    size_t found = is_replicated           ? match_replicated(index, message->seq, at_ms)
                   : id == NULL && is_bare ? 0
                                           : match(index, message, id);
    if (index->options.keeps_newest) {
        note_subject(index, message, found);
    }
    if (message->seq > index->options.successor_seq &&
        conditions_exist(index->options.conditions)) {
        bool is_foreign = found == 0 && !is_replicated && !copy_is_by_server(message) &&
                          !subject_is_parking(message->subject, strlen(message->subject));
        conditions_note(index->options.conditions, message->subject, message->seq, is_foreign);
    }
}

bool copy_index_is_timed(const struct copy_index *index)
{
    for (size_t i = 0; i < index->count; i++) {
        const struct entry *entry = &index->entries[i];
        if (!entry->is_there && !entry->is_expired && (entry->has_id || entry->is_large)) {
            return false;
        }
    }
    return true;
}

bool copy_index_span(const struct copy_index *index, size_t i, int64_t *first_ns, int64_t *last_ns)
{
    if (i >= index->span_count) {
        return false;
    }
    const struct span *span = &index->spans[i];
    *first_ns = span->first_ms > NEAR_MS ? (int64_t)(span->first_ms - NEAR_MS) * NS_PER_MS : 0;
    *last_ns = wide_add((int64_t)span->last_ms * NS_PER_MS, (NEAR_MS + 1) * NS_PER_MS);
    return true;
}

bool copy_index_again(struct copy_index *index, uint64_t *first, uint64_t *last)
{
    *first = index->again_first;
    *last = index->again_last;
    index->again_first = 0;
    index->again_last = 0;
    return *first != 0;
}

bool copy_index_unread(const struct copy_index *index, uint64_t *first, uint64_t *last)
{
    *first = 0;
    for (size_t i = 0; i < index->count; i++) {
        const struct entry *entry = &index->entries[i];
        if (entry->is_unread && (entry->is_large || entry->at_ms <= index->again_ms + NEAR_MS)) {
            *last = index->first_seq + entry->offset;
            *first = *first == 0 ? *last : *first;
        }
    }
    return *first != 0;
}

void copy_index_supply(struct copy_index *index, const struct stream_message *message)
{
    struct entry *entry = entry_of(index, message->seq);
    if (entry != NULL && entry->is_unread) {
        make_key(message, NULL, entry->key);
        entry->is_unread = 0;
        index->head_count = 0;
    }
}

/* ---- results ---- */

static enum copy_fate fate_of(const struct copy_index *index, size_t at)
{
    const struct entry *entry = &index->entries[at];
    if (entry->is_there) {
        return COPY_THERE;
    }
    if (entry->is_expired) {
        return COPY_EXPIRED;
    }
    if (index->options.keeps_newest) {
        const struct subject *subject = &index->subjects[index->subject_of[at]];
        bool is_newer = subject->newest_ms != 0 && subject->newest_ms + NEAR_MS > entry->at_ms;
        return is_newer || subject->copied > at ? COPY_OLD : COPY_MISSING;
    }
    enum conflict conflict = conditions_conflict(index->options.conditions, at);
    return conflict == CONFLICT_NONE   ? COPY_MISSING
           : conflict == CONFLICT_KEPT ? COPY_KEPT_CONFLICT
                                       : COPY_CONFLICT;
}

static bool is_conflict(enum copy_fate fate)
{
    return fate == COPY_CONFLICT || fate == COPY_KEPT_CONFLICT;
}

static bool is_lacking(const void *context, size_t at)
{
    const struct copy_index *index = context;
    return at < index->count && !index->entries[at].is_there && !index->entries[at].is_expired;
}

void copy_index_find_conflicts(struct copy_index *index)
{
    if (conditions_exist(index->options.conditions)) {
        conditions_evaluate(index->options.conditions, is_lacking, index);
    }
}

void copy_index_put_conflicts(const struct copy_index *index, struct strbuf *out)
{
    size_t count = 0;
    for (size_t i = 0; i < index->count; i++) {
        if (is_conflict(fate_of(index, i)) && count++ < CONFLICTS_NAMED) {
            char shown[48];
            const char *subject = conditions_subject(index->options.conditions, i);
            (void)text_clean(shown, sizeof(shown), subject, strlen(subject));
            strbuf_printf(out, "%s%s (%" PRIu64 ")", count > 1 ? ", " : "", shown,
                          seq_of(index, i, true));
        }
    }
    if (count > CONFLICTS_NAMED) {
        strbuf_printf(out, " and %zu more", count - CONFLICTS_NAMED);
    }
}

static void count_fate(struct copy_counts *counts, const struct copy_index *index, size_t at)
{
    enum copy_fate fate = fate_of(index, at);
    counts->all++;
    counts->missing += fate == COPY_MISSING ? 1 : 0;
    counts->in_doubt += fate == COPY_MISSING && index->entries[at].is_in_doubt ? 1 : 0;
    counts->there += fate == COPY_THERE ? 1 : 0;
    counts->old += fate == COPY_OLD ? 1 : 0;
    counts->expired += fate == COPY_EXPIRED ? 1 : 0;
    counts->conflicting += is_conflict(fate) ? 1 : 0;
    counts->unkept += fate == COPY_CONFLICT ? 1 : 0;
}

void copy_index_count(const struct copy_index *index, struct copy_counts *out)
{
    *out = (struct copy_counts){0};
    for (size_t i = 0; i < index->count; i++) {
        count_fate(out, index, i);
    }
}

size_t copy_index_size(const struct copy_index *index)
{
    return index->count;
}

void copy_index_count_labels(const struct copy_index *index, struct copy_counts *out)
{
    for (size_t i = 0; i < index->count; i++) {
        count_fate(&out[index->entries[i].label], index, i);
    }
}

uint64_t copy_index_next(const struct copy_index *index, uint64_t seq)
{
    for (size_t i = find_entry(index, seq, false); i < index->count; i++) {
        if (fate_of(index, i) == COPY_MISSING) {
            return index->first_seq + index->entries[i].offset;
        }
    }
    return 0;
}

uint64_t copy_index_first_open(const struct copy_index *index)
{
    for (size_t i = 0; i < index->count; i++) {
        enum copy_fate fate = fate_of(index, i);
        if (fate == COPY_MISSING || fate == COPY_CONFLICT) {
            return seq_of(index, i, false);
        }
    }
    return 0;
}

struct condition copy_index_condition(const struct copy_index *index, uint64_t seq)
{
    return conditions_of(index->options.conditions, find_entry(index, seq, false));
}

const char *copy_index_name(const struct copy_index *index, uint64_t *seq)
{
    const struct entry *entry = entry_of(index, *seq);
    if (entry == NULL || !entry->has_origin) {
        return index->stream;
    }
    *seq = index->origin_seqs[entry - index->entries];
    return index->options.origin;
}

uint64_t copy_index_origin_before(const struct copy_index *index, uint64_t seq)
{
    size_t at = find_entry(index, seq, false);
    return at > 0 ? seq_of(index, at - 1, true) : 0;
}

bool copy_index_has(const struct copy_index *index, uint64_t seq)
{
    return entry_of(index, seq) != NULL;
}

enum copy_fate copy_index_fate(const struct copy_index *index, uint64_t seq)
{
    const struct entry *entry = entry_of(index, seq);
    return entry != NULL ? fate_of(index, (size_t)(entry - index->entries)) : COPY_THERE;
}

/* The subject row of message seq; NULL without keeps_newest. */
static struct subject *subject_of(const struct copy_index *index, uint64_t seq)
{
    const struct entry *entry = index->options.keeps_newest ? entry_of(index, seq) : NULL;
    return entry != NULL ? &index->subjects[index->subject_of[entry - index->entries]] : NULL;
}

void copy_index_settle(struct copy_index *index, uint64_t seq, uint64_t stored_seq)
{
    struct entry *entry = entry_of(index, seq);
    struct subject *subject = subject_of(index, seq);
    if (entry != NULL) {
        entry->is_there = 1;
    }
    if (entry != NULL && subject != NULL) {
        uint32_t end = (uint32_t)(entry - index->entries) + 1;
        subject->newest_seq = stored_seq > subject->newest_seq ? stored_seq : subject->newest_seq;
        subject->copied = end > subject->copied ? end : subject->copied;
    }
}

bool copy_index_rename(struct copy_index *index, uint64_t seq)
{
    struct entry *entry = entry_of(index, seq);
    bool is_new = entry != NULL && entry->has_id && !entry->is_renamed;
    if (is_new) {
        entry->is_renamed = 1;
    }
    return is_new;
}

bool copy_index_is_renamed(const struct copy_index *index, uint64_t seq)
{
    const struct entry *entry = entry_of(index, seq);
    return entry != NULL && entry->is_renamed;
}

void copy_index_doubt(struct copy_index *index, uint64_t seq)
{
    struct entry *entry = entry_of(index, seq);
    if (entry != NULL) {
        entry->is_in_doubt = 1;
    }
    for (size_t i = 0; seq == COPY_ALL_WITH_IDS && i < index->count; i++) {
        index->entries[i].is_in_doubt |= index->entries[i].has_id;
    }
}

bool copy_index_is_in_doubt(const struct copy_index *index, uint64_t seq)
{
    const struct entry *entry = entry_of(index, seq);
    return entry != NULL && entry->is_in_doubt;
}

uint64_t copy_index_newest(const struct copy_index *index, uint64_t seq)
{
    const struct subject *subject = subject_of(index, seq);
    return subject != NULL ? subject->newest_seq : 0;
}

bool copy_index_is_unwritten(const struct copy_index *index, uint64_t seq)
{
    const struct subject *subject = subject_of(index, seq);
    return subject != NULL && subject->newest_ms == 0;
}

uint32_t *copy_index_slot(struct copy_index *index, uint64_t seq)
{
    struct subject *subject = subject_of(index, seq);
    return subject != NULL ? &subject->slot : NULL;
}

bool copy_index_is_kin(const struct copy_index *index, uint64_t seq, uint64_t other)
{
    const struct subject *subject = subject_of(index, seq);
    return subject != NULL && subject == subject_of(index, other);
}
