/*
 * subject_drift.c - do all servers of a stream have the same subjects?
 *
 * How:   a stream stores one hash for all its servers. When a server reports another, a split row
 *        tracks each server's hash until all that still report agree.
 * Rules: reports are counted, not seconds, because configs arrive at their own pace. When only
 *        leaders list streams, there is nothing to compare.
 * See:   subject_drift.h; tests/unit/core/health/test_subject_drift.c
 */
#include "subject_drift.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"

#define REPORTS_SURE 3 /* per side: three reports span two whole rounds */
#define KNOWN_SURE 4   /* reports of one hash before a split: more than one round of it */
#define APART_NS (5 * NS_PER_S)
#define TOGETHER_NS (60 * NS_PER_S) /* start times this close count as equal */

static struct split_row *find_split(const struct model *model, uint32_t stream)
{
    for (uint32_t i = 0; i < model->split_count; i++) {
        if (model->splits[i].stream == stream) {
            return &model->splits[i];
        }
    }
    return NULL;
}

static void drop_split(struct model *model, struct split_row *split)
{
    *split = model->splits[--model->split_count];
}

static struct split_row *begin_split(struct model *model, uint32_t stream)
{
    const struct stream_row *row = &model->streams[stream];
    if (model->split_count == SPLITS_MOST) {
        model->overflow.texts++;
        return NULL;
    }
    if (!model_make_room(model, (void **)&model->splits, model->split_count, &model->split_capacity,
                         sizeof(*model->splits))) {
        return NULL;
    }
    struct split_row *split = &model->splits[model->split_count++];
    memset(split, 0, sizeof(*split));
    split->stream = stream;
    split->old_hash = row->subjects_reports >= KNOWN_SURE ? row->subjects_hash : 0;
    return split;
}

static struct split_entry *find_entry(struct split_row *split, uint32_t server)
{
    for (uint32_t i = 0; i < split->count; i++) {
        if (split->entries[i].server == server) {
            return &split->entries[i];
        }
    }
    return NULL;
}

static void note_report(const struct model *model, struct split_row *split, uint32_t server,
                        uint64_t hash)
{
    uint64_t process = hash_finish(hash_text(HASH_SEED, model->servers[server].id));
    struct split_entry *entry = find_entry(split, server);
    if (entry == NULL && split->count == SPLIT_SERVERS) {
        return;
    }
    bool is_same = entry != NULL && entry->hash == hash && entry->process == process;
    if (is_same && model->mono_ns - entry->mono_ns < APART_NS) {
        return; /* configs come every second after a return, too fast for a fence to apply */
    }
    if (entry == NULL) {
        entry = &split->entries[split->count++];
        *entry = (struct split_entry){.server = server,
                                      .hash = hash,
                                      .process = process,
                                      .mono_ns = NEVER,
                                      .before_mono_ns = {NEVER, NEVER},
                                      .changed_mono_ns = NEVER};
    }
    if (entry->process != process) {
        entry->changed_mono_ns = NEVER;
    } else if (entry->hash != hash) {
        entry->changed_mono_ns = model->mono_ns;
    }
    entry->reports = entry->hash == hash && entry->process == process ? entry->reports : 0;
    entry->reports += entry->reports < UINT32_MAX ? 1 : 0;
    entry->hash = hash;
    entry->process = process;
    entry->before_mono_ns[1] = entry->before_mono_ns[0];
    entry->before_mono_ns[0] = entry->mono_ns;
    entry->mono_ns = model->mono_ns;
}

/* Drop the entries that have not reported during the last three reports of `by`. */
static void drop_stale(struct split_row *split, const struct split_entry *by)
{
    int64_t since_ns = by->before_mono_ns[1];
    for (uint32_t i = split->count; i-- > 0;) {
        if (split->entries[i].mono_ns < since_ns) {
            split->count--;
            memmove(&split->entries[i], &split->entries[i + 1],
                    (split->count - i) * sizeof(split->entries[0]));
        }
    }
}

static bool is_settled(const struct split_row *split)
{
    for (uint32_t i = 1; i < split->count; i++) {
        if (split->entries[i].hash != split->entries[0].hash) {
            return false;
        }
    }
    /* A single entry is not enough until the other servers have had time to report. */
    return split->count > 1 || (split->count == 1 && split->entries[0].reports >= REPORTS_SURE);
}

/* ---- which subjects are stale ---- */

static uint64_t hash_of_last_change(const struct split_row *split)
{
    const struct split_entry *last = NULL;
    for (uint32_t i = 0; i < split->count; i++) {
        const struct split_entry *entry = &split->entries[i];
        bool has_changed = entry->changed_mono_ns != NEVER;
        if (has_changed && (last == NULL || entry->changed_mono_ns > last->changed_mono_ns)) {
            last = entry;
        }
    }
    return last != NULL ? last->hash : 0;
}

static bool have_started_together(const struct model *model, const struct split_row *split)
{
    int64_t first_ns = INT64_MAX;
    int64_t last_ns = INT64_MIN;
    for (uint32_t i = 0; i < split->count; i++) {
        int64_t start_ns = model->servers[split->entries[i].server].start_ns;
        if (start_ns == 0) {
            return false;
        }
        first_ns = start_ns < first_ns ? start_ns : first_ns;
        last_ns = start_ns > last_ns ? start_ns : last_ns;
    }
    return split->count > 0 && (uint64_t)last_ns - (uint64_t)first_ns < (uint64_t)TOGETHER_NS;
}

static uint32_t count_hash(const struct split_row *split, uint64_t hash)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < split->count; i++) {
        count += split->entries[i].hash == hash ? 1 : 0;
    }
    return count;
}

/* True if the entry has the stale subjects. */
static bool is_wrong(const struct model *model, const struct split_row *split,
                     const struct split_entry *entry)
{
    uint64_t right = hash_of_last_change(split);
    if (right != 0) {
        return entry->hash != right;
    }
    if (split->old_hash != 0 && count_hash(split, split->old_hash) > 0 &&
        have_started_together(model, split)) {
        return entry->hash == split->old_hash;
    }
    for (uint32_t i = 0; i < split->count; i++) {
        if (2 * count_hash(split, split->entries[i].hash) > split->count) {
            return entry->hash != split->entries[i].hash;
        }
    }
    for (uint32_t i = 0; i < split->count; i++) {
        if (model->servers[split->entries[i].server].start_ns >
            model->servers[entry->server].start_ns) {
            return false;
        }
    }
    return true;
}

/* The server with stale subjects; NULL if there is none, or too few rounds have passed. */
static const struct split_entry *dissenter_of(const struct model *model,
                                              const struct split_row *split)
{
    for (uint32_t i = 0; i < split->count; i++) {
        const struct split_entry *entry = &split->entries[i];
        bool is_sure = entry->reports >= REPORTS_SURE &&
                       model->servers[entry->server].state == SERVER_UP &&
                       is_wrong(model, split, entry);
        for (uint32_t other = 0; is_sure && other < split->count; other++) {
            if (split->entries[other].hash != entry->hash &&
                split->entries[other].reports >= REPORTS_SURE) {
                return entry;
            }
        }
    }
    return NULL;
}

const char *subjects_dissenter(const struct model *model, uint32_t region, uint32_t *stream)
{
    for (uint32_t i = 0; i < model->split_count; i++) {
        const struct split_entry *entry = dissenter_of(model, &model->splits[i]);
        if (entry != NULL && model->servers[entry->server].region == region) {
            if (stream != NULL) {
                *stream = model->splits[i].stream;
            }
            return model->servers[entry->server].name;
        }
    }
    return NULL;
}

/* ---- events ---- */

static void log_split(struct model *model, struct split_row *split)
{
    const struct split_entry *entry = dissenter_of(model, split);
    if (entry == NULL || split->is_said) {
        return;
    }
    split->is_said = true;
    CHANGE_OF(model, TOPIC_SERVER, SEV_WARN, "server ", model->servers[entry->server].name,
              " has different subjects for ", model->streams[split->stream].stream,
              " than its peers: restart it");
}

static void end_split(struct model *model, struct split_row *split)
{
    struct stream_row *row = &model->streams[split->stream];
    row->subjects_hash = split->count > 0 ? split->entries[0].hash : 0;
    row->subjects_reports = 1;
    if (split->is_said) {
        CHANGE(model, SEV_INFO, "servers agree on the subjects of ", row->stream, " again");
    }
    drop_split(model, split);
}

void subjects_apply(struct model *model, uint32_t stream, const struct evt_stream_config *event)
{
    struct stream_row *row = &model->streams[stream];
    uint32_t server = model_find_server(model, event->server);
    if (server == ROW_NONE) {
        return;
    }
    uint64_t hash = hash_finish(hash_text(HASH_SEED, event->subjects)) | 1; /* 0 is none */
    struct split_row *split = find_split(model, stream);
    if (split == NULL && (row->subjects_hash == 0 || row->subjects_hash == hash)) {
        if (row->subjects_reports < KNOWN_SURE) {
            row->subjects_reports++;
        }
        row->subjects_hash = hash;
        return;
    }
    split = split != NULL ? split : begin_split(model, stream);
    if (split == NULL) {
        return;
    }
    note_report(model, split, server, hash);
    const struct split_entry *entry = find_entry(split, server);
    if (entry != NULL && entry->before_mono_ns[1] != NEVER) {
        drop_stale(split, entry);
    }
    if (is_settled(split)) {
        end_split(model, split);
    } else {
        log_split(model, split);
    }
}

void subjects_forget_stream(struct model *model, uint32_t stream)
{
    struct split_row *split = find_split(model, stream);
    if (split != NULL) {
        drop_split(model, split);
    }
}

void subjects_forget_server(struct model *model, uint32_t server)
{
    for (uint32_t i = model->split_count; i-- > 0;) {
        struct split_row *split = &model->splits[i];
        struct split_entry *entry = find_entry(split, server);
        if (entry == NULL) {
            continue;
        }
        *entry = split->entries[--split->count];
        if (split->count == 0) {
            drop_split(model, split);
        }
    }
}
