/*
 * stream_rows.c - the rows of streams: found, added and renamed by account and stream name.
 *
 * See:   core/events/source_streams.c fills them; core/events/forget.c frees them
 */
#include <string.h>

#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/formats/own_names.h"
#include "wiring.h"

struct stream_key {
    const struct model *model;
    const char *account;
    const char *stream;
    uint32_t domain; /* ROW_NONE: any */
};

static bool match_stream(const void *context, uint32_t row)
{
    const struct stream_key *key = context;
    const struct stream_row *stream = &key->model->streams[row];
    return strcmp(stream->stream, key->stream) == 0 && strcmp(stream->account, key->account) == 0 &&
           (key->domain == ROW_NONE || stream->domain == key->domain);
}

static uint64_t hash_stream(const char *account, const char *stream)
{
    return hash_finish(hash_text(hash_text(HASH_SEED, account), stream));
}

static uint32_t find_hashed(const struct model *model, uint64_t hash, uint32_t domain,
                            const char *account, const char *stream)
{
    struct stream_key key = {
        .model = model, .account = account, .stream = stream, .domain = domain};
    return index_find(&model->stream_index, hash, match_stream, &key);
}

uint32_t stream_find_in(const struct model *model, uint32_t domain, const char *account,
                        const char *stream)
{
    if (account == NULL || stream == NULL) {
        return ROW_NONE;
    }
    return find_hashed(model, hash_stream(account, stream), domain, account, stream);
}

static uint64_t hash_name(const char *stream)
{
    return hash_finish(hash_text(HASH_SEED, stream));
}

static bool match_other_account(const void *context, uint32_t row)
{
    const struct stream_key *key = context;
    const struct stream_row *stream = &key->model->streams[row];
    return strcmp(stream->stream, key->stream) == 0 && !text_equal(stream->account, key->account);
}

bool stream_name_is_shared(const struct model *model, const char *stream)
{
    struct stream_key key = {.model = model, .stream = stream};
    uint64_t hash = hash_name(stream);
    uint32_t first = index_find(&model->stream_name_index, hash, match_other_account, &key);
    if (first == ROW_NONE) {
        return false;
    }
    key.account = model->streams[first].account;
    return index_find(&model->stream_name_index, hash, match_other_account, &key) != ROW_NONE;
}

/* Add the row to both indexes, or to neither. */
static bool index_stream(struct model *model, const struct stream_row *row, uint32_t stream)
{
    if (!index_add(&model->stream_index, model->alloc, row->hash, stream)) {
        return false;
    }
    if (!index_add(&model->stream_name_index, model->alloc, hash_name(row->stream), stream)) {
        index_remove(&model->stream_index, row->hash, stream);
        return false;
    }
    return true;
}

void stream_unindex(struct model *model, uint32_t stream)
{
    const struct stream_row *row = &model->streams[stream];
    index_remove(&model->stream_index, row->hash, stream);
    index_remove(&model->stream_name_index, hash_name(row->stream), stream);
}

uint32_t model_find_stream(const struct model *model, const char *account, const char *stream)
{
    uint32_t found =
        stream_find_in(model, model_domain(model, model->event_region), account, stream);
    bool is_exact = model->event_region != ROW_NONE && model_is_across_domains(model);
    return found != ROW_NONE || is_exact ? found : stream_find_in(model, ROW_NONE, account, stream);
}

uint32_t model_find_stream_in(const struct model *model, uint32_t region, const char *account,
                              const char *stream)
{
    return model_is_across_domains(model)
               ? stream_find_in(model, model_domain(model, region), account, stream)
               : model_find_stream(model, account, stream);
}

uint32_t stream_region(const struct model *model, const struct stream_row *row)
{
    return row->region == ROW_NONE && model_is_across_domains(model)
               ? wiring_first_region(model, row->domain)
               : row->region;
}

uint32_t stream_home(const struct model *model, const struct stream_row *row)
{
    uint32_t region = stream_region(model, row);
    return region != ROW_NONE ? region : model_region_of_role(model, ROLE_PRIMARY);
}

uint32_t model_find_across(const struct model *model, const struct stream_row *row,
                           const char *stream)
{
    if (!model_is_across_domains(model)) {
        return model_find_stream(model, row->account, stream);
    }
    uint32_t partner = wiring_partner(model, stream_home(model, row));
    return partner != ROW_NONE ? model_find_stream_in(model, partner, row->account, stream)
                               : ROW_NONE;
}

uint32_t model_find_successor(const struct model *model, const struct stream_row *row)
{
    return row->successor != NULL ? model_find_across(model, row, row->successor) : ROW_NONE;
}

bool mirror_is_foreign(const struct model *model, const struct mirror_row *row)
{
    if (row->external == NULL) {
        return false;
    }
    uint32_t partner = wiring_partner(model, stream_home(model, &model->streams[row->stream]));
    return partner == ROW_NONE || partner != stream_home(model, &model->streams[row->origin]);
}

/* Both names in one block. */
static bool set_key(struct model *model, struct stream_row *row, const char *account,
                    const char *stream)
{
    size_t account_bytes = strlen(account) + 1;
    size_t stream_bytes = strlen(stream) + 1;
    char *key = alloc_zeroed(model->alloc, account_bytes + stream_bytes, 1);
    if (key == NULL) {
        model->overflow.memory++;
        return false;
    }
    memcpy(key, account, account_bytes);
    memcpy(key + account_bytes, stream, stream_bytes);
    row->account = key;
    row->stream = key + account_bytes;
    row->key_bytes = (uint32_t)(account_bytes + stream_bytes);
    row->hash = hash_stream(row->account, row->stream);
    return true;
}

static bool begin_stream(struct model *model, struct stream_row *row, const char *account,
                         const char *stream)
{
    memset(row, 0, sizeof(*row));
    if (!set_key(model, row, account, stream)) {
        return false;
    }
    row->next_free = ROW_NONE;
    row->gone_mono_ns = NEVER;
    row->region = ROW_NONE;
    row->mirror = ROW_NONE;
    row->first_mirror = ROW_NONE;
    row->first_consumer = ROW_NONE;
    row->config_mono_ns = NEVER;
    row->seen_mono_ns = NEVER;
    row->sample_mono_ns = NEVER;
    row->sample_server = ROW_NONE;
    row->prev_mono_ns = NEVER;
    row->bare_mono_ns = NEVER;
    row->thrown_mono_ns = NEVER;
    row->replica_mono_ns = NEVER;
    row->applying_mono_ns = NEVER;
    row->subject_lack = SUBJECT_UNSEEN;
    return true;
}

uint32_t stream_take_in(struct model *model, uint32_t domain, const char *account,
                        const char *stream)
{
    if (account == NULL || stream == NULL || stream[0] == '\0') {
        return ROW_NONE;
    }
    uint64_t hash = hash_stream(account, stream);
    uint32_t found = find_hashed(model, hash, domain, account, stream);
    if (found != ROW_NONE) {
        return found;
    }
    bool has_free = model->free_stream != ROW_NONE;
    bool is_named = model_is_name(stream) && strnlen(account, NAME_MAX_BYTES) < NAME_MAX_BYTES;
    if ((!has_free && model->stream_count >= model->limits.streams) || !is_named) {
        model->overflow.streams++;
        return ROW_NONE;
    }
    if (!has_free && !model_make_room(model, (void **)&model->streams, model->stream_count,
                                      &model->stream_capacity, sizeof(*model->streams))) {
        return ROW_NONE;
    }
    uint32_t taken = has_free ? model->free_stream : model->stream_count;
    struct stream_row row;
    if (!begin_stream(model, &row, account, stream)) {
        return ROW_NONE;
    }
    if (!index_stream(model, &row, taken)) {
        alloc_release(model->alloc, row.account, row.key_bytes);
        model->overflow.memory++;
        return ROW_NONE;
    }
    model->free_stream = has_free ? model->streams[taken].next_free : ROW_NONE;
    model->stream_count += has_free ? 0 : 1;
    row.domain = domain;
    model->streams[taken] = row;
    stream_mark(model, &model->streams[taken]);
    if (strcmp(stream, STATE_BUCKET) == 0) {
        model->observer.bucket = taken;
    }
    return taken;
}

uint32_t stream_take(struct model *model, const char *account, const char *stream)
{
    return stream_take_in(model, model_domain(model, model->event_region), account, stream);
}

bool stream_adopt(struct model *model, uint32_t stream)
{
    struct stream_row *row = &model->streams[stream];
    char *account = row->account;
    char *name = row->stream;
    row->account = NULL;
    row->stream = NULL;
    row->first_consumer = ROW_NONE; /* their rows come later */
    row->is_parked = config_is_parked(row->raw_config);
    bool is_good = account == NULL && name == NULL;
    if (account != NULL && name != NULL && model_is_name(name)) {
        is_good = stream_find_in(model, row->domain, account, name) == ROW_NONE &&
                  set_key(model, row, account, name) && index_stream(model, row, stream);
    }
    model_free_text(model, &account);
    model_free_text(model, &name);
    return is_good;
}

static void rename_account(struct model *model, uint32_t stream, const char *account)
{
    struct stream_row *row = &model->streams[stream];
    char *old_key = row->account;
    uint32_t old_bytes = row->key_bytes;
    uint64_t old_hash = row->hash;
    if (!set_key(model, row, account, row->stream)) {
        return;
    }
    alloc_release(model->alloc, old_key, old_bytes);
    index_remove(&model->stream_index, old_hash, stream);
    if (!index_add(&model->stream_index, model->alloc, row->hash, stream)) {
        model->overflow.memory++;
    }
}

void streams_rename_account(struct model *model, const char *from, const char *to)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account != NULL && strcmp(row->account, from) == 0 &&
            stream_find_in(model, row->domain, to, row->stream) == ROW_NONE) {
            rename_account(model, i, to);
            model->subjects_revision++;
        }
    }
}

/* ---- notable streams ---- */

static bool has_moved(const struct stream_row *row)
{
    bool has_changed_region = row->former_region != NULL || row->replaced_from != NULL;
    return row->successor != NULL || row->moved_from != NULL || has_changed_region;
}

/* Were writes, reads or jobs harmed, or are they now? */
static bool is_harmed(const struct stream_row *row)
{
    bool had_stale_writes = row->harm.region != NULL || row->past_harm.region != NULL;
    bool has_wrong_writers = row->refuses_writes || row->pair.alarm != WRITERS_NO_CAUSE;
    bool loses_jobs = row->taken.uncovered != NULL || row->taken.at_ns != 0;
    return had_stale_writes || has_wrong_writers || loses_jobs || row->has_wrong_reads;
}

bool stream_is_notable(const struct stream_row *row)
{
    if (row->account == NULL) {
        return false;
    }
    bool lacks_copy = row->is_unprotected || row->bare_mono_ns != NEVER;
    if (has_moved(row) || is_harmed(row) || lacks_copy) {
        return true;
    }
    return row->is_held_tail || own_is_lock(row->stream) || mqtt_is_stream(row->stream);
}

void stream_mark(struct model *model, const struct stream_row *row)
{
    size_t at = (size_t)(row - model->streams);
    if (at < NOTABLE_ROWS) {
        model->notable[at / 64] |= UINT64_C(1) << at % 64;
    }
}

void streams_unmark_plain(struct model *model)
{
    for (uint32_t i = 0; (i = stream_next_marked(model, i)) < model->stream_count; i++) {
        if (i < NOTABLE_ROWS && !stream_is_notable(&model->streams[i])) {
            model->notable[i / 64] &= ~(UINT64_C(1) << i % 64);
        }
    }
}

uint32_t stream_next_marked(const struct model *model, size_t from)
{
    while (from < model->stream_count && from < NOTABLE_ROWS) {
        uint64_t bits = model->notable[from / 64] >> from % 64;
        if (bits != 0) {
            from += (size_t)__builtin_ctzll(bits);
            break;
        }
        from += 64 - from % 64;
    }
    return from < model->stream_count ? (uint32_t)from : model->stream_count;
}

/* ---- passes over thousands of rows, which would spend most of their time waiting for memory ---- */

#define CACHE_LINE_BYTES 64
#define AHEAD ((size_t)4) /* rows; what a row points to is loaded this much later than the row */

/* What follows `harm`, except `shared`, is read only for notable streams. */
static void load_stream(const struct stream_row *row)
{
    for (size_t at = 0; at < offsetof(struct stream_row, harm) + CACHE_LINE_BYTES;
         at += CACHE_LINE_BYTES) {
        __builtin_prefetch((const char *)row + at);
    }
    __builtin_prefetch(&row->shared);
}

static void load_mirror(const struct mirror_row *row)
{
    for (size_t at = 0; at < sizeof(*row); at += CACHE_LINE_BYTES) {
        __builtin_prefetch((const char *)row + at);
    }
}

static void load_name_and_history(const struct stream_row *row)
{
    __builtin_prefetch(row->account);
    if (row->history.count > 0) {
        __builtin_prefetch(&row->history.samples[row->history.count - 1]);
    }
}

void streams_read_ahead(const struct model *model, size_t stream)
{
    if (stream + 3 * AHEAD >= model->stream_count) {
        return;
    }
    const struct stream_row *row = &model->streams[stream];
    __builtin_prefetch(&row[3 * AHEAD].first_mirror);
    if (row[2 * AHEAD].first_mirror != ROW_NONE) {
        load_stream(&row[2 * AHEAD]);
        load_mirror(&model->mirrors[row[2 * AHEAD].first_mirror]);
    }
    if (row[AHEAD].first_mirror != ROW_NONE) {
        load_stream(&model->streams[model->mirrors[row[AHEAD].first_mirror].stream]);
        load_name_and_history(&row[AHEAD]);
    }
    if (row[AHEAD / 2].first_mirror != ROW_NONE) {
        __builtin_prefetch(
            model->streams[model->mirrors[row[AHEAD / 2].first_mirror].stream].account);
    }
}

void mirrors_read_ahead(const struct model *model, size_t shown)
{
    if (shown + 3 * AHEAD >= model->shown_count) {
        return;
    }
    const struct mirror_row *later = &model->mirrors[model->shown[shown + 2 * AHEAD]];
    const struct mirror_row *next = &model->mirrors[model->shown[shown + AHEAD]];
    load_mirror(&model->mirrors[model->shown[shown + 3 * AHEAD]]);
    load_stream(&model->streams[later->stream]);
    load_stream(&model->streams[later->origin]);
    load_name_and_history(&model->streams[next->origin]);
    load_name_and_history(&model->streams[next->stream]);
}
