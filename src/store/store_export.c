/*
 * store_export.c - export the unreplicated messages of the streams that a gate has set aside.
 *
 * A survey reads a stream's blocks backwards as far as after_seq, and then its Raft log, because
 * deletions come after their messages. A second pass writes the messages.
 *
 * Facts: all versions apply a stream's subject transform after the proposal, so the log has the
 *        published subject.
 * See:   docs/reference/formats.md "The gate export"; tests/unit/store/test_store.c
 */
#include "farshore/store/store_export.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/file.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/stream_message.h"
#include "farshore/store/store.h"
#include "store_checksum.h"
#include "store_consumers.h"
#include "store_gaps.h"
#include "store_log.h"
#include "store_subject.h"

#define SUBJECT_BYTES 4096
#define GROUPS_MOST 16 /* a stream gets a new group only when it is scaled or moved */

struct stream_export {
    FILE *out;
    struct store_summary *summary; /* instead of out */
    const char *path;              /* …/ACCOUNT/STREAM/STAMP */
    size_t number, folder_count;   /* its place in an export of all folders; else 0 */
    char stream_path[FILE_PATH_BYTES];
    struct store_folder folder;
    struct strbuf config;
    char source[SUBJECT_BYTES], dest[SUBJECT_BYTES]; /* the subject transform */

    struct store_blocks blocks;
    size_t first_block; /* the first one that can have a message after after_seq */
    struct store_deleted deleted;
    struct store_deleted given_up; /* of a work queue: these jobs are exported at any sequence */
    struct strbuf purges;
    struct store_log stored; /* what the blocks show; each log's replay starts from a copy */
    struct {
        char path[FILE_PATH_BYTES];
        struct store_log log;
    } groups[GROUPS_MOST];
    size_t group_count;
    uint64_t first_seq, last_seq;
    struct store_extent extent;

    struct strbuf published, subject, headers, line;
    uint64_t written_seq, count;
    enum fs_status status;
    struct err err;
};

static void note(struct stream_export *export, enum fs_status status)
{
    export->status = status_first(export->status, status);
}

/* ---- the survey ---- */

static enum fs_status read_settings(struct stream_export *export)
{
    const struct store_folder *folder = &export->folder;
    TRY(store_read_config(folder->path, folder->owner, folder->name, folder->key, &export->config,
                          &export->err));
    struct json_span config = json_span_buf(&export->config);
    if (json_has(config, "subject_transform.dest") &&
        !(json_get_text(config, "subject_transform.dest", export->dest, SUBJECT_BYTES) &&
          (!json_has(config, "subject_transform.src") ||
           json_get_text(config, "subject_transform.src", export->source, SUBJECT_BYTES)))) {
        return err_set(&export->err, ST_CORRUPT, "the subject transform in meta.inf is malformed");
    }
    export->stored.refuses_when_full =
        json_is_text(config, "discard", "new") &&
        (json_u64(config, "max_msgs") > 0 || json_u64(config, "max_bytes") > 0 ||
         json_is_true(config, "discard_new_per_subject"));

    /* Without after_seq all messages are exported, which loses none. */
    enum fs_status status =
        store_read_file(export->path, "replaced.json", &export->line, &export->err);
    struct json_span replaced = json_span_buf(&export->line);
    if (status == ST_OK && json_is_valid(replaced) && json_u64(replaced, "version") == 1) {
        export->deleted.after_seq = json_u64(replaced, "after_seq");
    } else if (status != ST_NOT_FOUND) {
        note(export, err_set(&export->err, ST_CORRUPT,
                             "replaced.json is damaged, or from a newer farshore"));
    }
    return ST_OK;
}

/* The server also carries on without an index that is missing or damaged. */
static void read_index(struct stream_export *export)
{
    AUTO(store_cipher_close) struct store_cipher cipher = {0};
    struct strbuf *data = &export->line;
    if (store_read_file(export->folder.path, "msgs/index.db", data, NULL) == ST_OK &&
        store_checksum_strip(export->folder.name, data) &&
        store_cipher_open(&cipher, &export->folder, "meta.key", "", NULL) == ST_OK &&
        store_cipher_unseal(&cipher, data)) {
        struct store_index index = store_deleted_add_index(&export->deleted, store_bytes_of(data));
        export->stored.is_before_2_12 = index.version == 1 || index.version == 2;
        export->first_seq = index.first_seq;
    }
}

struct block_survey {
    struct stream_export *export;
    uint64_t lowest_seq; /* of a message; 0 none */
};

static void survey_record(void *context, const struct store_record *record)
{
    struct block_survey *survey = context;
    struct store_log *stored = &survey->export->stored;
    stored->last_seq = record->seq > stored->last_seq ? record->seq : stored->last_seq;
    if (record->kind != STORE_ERASED && record->seq > stored->anchor_seq) {
        stored->anchor_seq = record->seq;
        stored->anchor_ns = record->at_ns;
    }
    if (record->kind == STORE_MESSAGE) {
        struct store_extent *extent = &survey->export->extent;
        uint64_t bytes = store_record_bytes(record);
        extent->bytes += bytes;
        extent->largest = bytes > extent->largest ? bytes : extent->largest;
    }
    if (record->kind == STORE_TOMBSTONE) {
        store_deleted_add(stored->deleted, record->seq, record->seq);
    } else if (record->kind == STORE_MESSAGE && survey->lowest_seq == 0) {
        survey->lowest_seq = record->seq;
    }
}

/* Returns the block's lowest message, or 0. */
static uint64_t survey_block(struct stream_export *export, size_t index)
{
    struct block_survey survey = {.export = export};
    /* The second pass reports damage, if it is in a block that matters. */
    (void)store_blocks_visit(&export->blocks, index, index + 1,
                             (struct store_visitor){survey_record, &survey}, NULL);
    return survey.lowest_seq;
}

static void survey_blocks(struct stream_export *export)
{
    uint64_t lowest = 0;
    note(export, store_blocks_open(&export->blocks, &export->folder, &export->err));
    export->blocks.summary = export->summary;
    export->first_block = export->blocks.count;
    while (export->first_block > 0 && (lowest == 0 || lowest - 1 > export->deleted.after_seq)) {
        uint64_t found = survey_block(export, --export->first_block);
        lowest = found != 0 ? found : lowest;
    }
    uint64_t bytes = export->extent.bytes;
    for (size_t i = 0; i < export->first_block; i++) {
        uint64_t found = survey_block(export, i);
        if (found != 0) {
            lowest = found;
            break;
        }
    }
    export->extent.bytes = bytes;
    lowest = lowest != 0 ? lowest : export->stored.last_seq + 1;
    export->first_seq = lowest > export->first_seq ? lowest : export->first_seq;
}

static void list_groups(struct stream_export *export)
{
    char raft[FILE_PATH_BYTES];
    AUTO(store_list_close) struct store_list list = {0};
    note(export, path_join(raft, sizeof(raft), export->path, "raft", &export->err));
    note(export, store_list_open(&list, raft, &export->err));
    for (size_t i = 0; i < list.count; i++) {
        const char *name = list.entries[i]->d_name;
        if (strncmp(name, "S-", 2) != 0) {
            continue;
        }
        if (export->group_count == GROUPS_MOST) {
            note(export, err_set(&export->err, ST_FULL, "it has over %d Raft logs", GROUPS_MOST));
            break;
        }
        char *path = export->groups[export->group_count].path;
        note(export, path_join(path, FILE_PATH_BYTES, raft, name, &export->err));
        export->group_count += dir_has(path, "msgs");
    }
}

/* Returns the last sequence of the blocks and the logs. */
static uint64_t replay_logs(struct stream_export *export, struct store_visitor visitor)
{
    uint64_t last_seq = export->stored.last_seq;
    for (size_t i = 0; i < export->group_count; i++) {
        const char *path = export->groups[i].path;
        struct store_log log = export->groups[i].log;
        log.last_seq = last_seq;
        log.visitor = visitor;
        note(export,
             store_log_replay(&log, path, path_name(path), export->folder.key, &export->err));
        last_seq = log.last_seq;
    }
    return last_seq;
}

static void survey_proposed(void *context, const struct store_record *record)
{
    struct stream_export *export = context;
    struct store_extent *extent = &export->extent;
    extent->logged_seq = extent->logged_seq == 0 ? record->seq : extent->logged_seq;
}

static void survey_logs(struct stream_export *export)
{
    for (size_t i = 0; i < export->group_count; i++) {
        const char *path = export->groups[i].path;
        export->groups[i].log = export->stored;
        note(export, store_log_survey(&export->groups[i].log, path, path_name(path),
                                      export->folder.key, &export->err));
    }
    export->last_seq = replay_logs(export, (struct store_visitor){survey_proposed, export});
}

/* ---- the lines ---- */

/* Windows PowerShell recodes what a program prints, and only ASCII survives that. */
static void write_as_ascii(const struct strbuf *line, FILE *out)
{
    size_t written = 0;
    for (size_t at = 0; at < line->length; at++) {
        uint32_t point = 0;
        size_t length = (unsigned char)line->text[at] < 0x80
                            ? 0
                            : text_decode(line->text + at, line->length - at, &point);
        if (length == 0) {
            continue;
        }
        (void)fwrite(line->text + written, 1, at - written, out);
        written = at + length;
        at = written - 1;
        if (point > 0xffff) {
            (void)fprintf(out, "\\u%04" PRIx32, 0xd800 + ((point - 0x10000) >> 10));
            point = 0xdc00 + (point & 0x3ff);
        }
        (void)fprintf(out, "\\u%04" PRIx32, point);
    }
    (void)fwrite(line->text + written, 1, line->length - written, out);
}

static void write_line(struct stream_export *export)
{
    if (export->line.has_failed || export->published.has_failed || export->subject.has_failed ||
        export->headers.has_failed || export->purges.has_failed || export->deleted.has_failed ||
        export->given_up.has_failed) {
        note(export, err_no_memory(&export->err));
    } else if (export->summary == NULL) {
        write_as_ascii(&export->line, export->out);
    } else {
        struct store_summary *summary = export->summary;
        json_put_compact(summary->head.length == 0 ? &summary->head : &summary->end,
                         json_span_buf(&export->line));
    }
}

static struct json_out begin_line(struct stream_export *export)
{
    strbuf_reset(&export->line);
    return json_out_object(&export->line);
}

static void end_line(struct stream_export *export, struct json_out *json)
{
    json_close(json, '}');
    strbuf_put_char(&export->line, '\n');
    write_line(export);
}

static void put_trimmed(struct strbuf *out, const char *from, const char *to)
{
    while (from < to && (*from == ' ' || *from == '\t')) {
        from++;
    }
    while (from < to && (to[-1] == ' ' || to[-1] == '\t')) {
        to--;
    }
    strbuf_put_bytes(out, from, (size_t)(to - from));
    strbuf_put_bytes(out, "", 1);
}

/* From the wire's form to "name\0value\0" each. False if a line is no header, and was dropped. */
static bool convert_headers(struct store_bytes in, struct strbuf *out)
{
    static const char not_stored[] =
        "Nats-Request-Info:"; /* the server removes it from a proposal */
    bool is_good = true;
    for (bool is_first = true; in.length > 0; is_first = false) {
        const char *line = (const char *)in.at, *end = memmem(line, in.length, "\r\n", 2);
        size_t length = end != NULL ? (size_t)(end - line) : in.length;
        const char *colon = memchr(line, ':', length);
        (void)store_take(&in, length + 2);
        if (is_first || length == 0 ||
            (length >= strlen(not_stored) && memcmp(line, not_stored, strlen(not_stored)) == 0)) {
            continue;
        }
        if (colon == NULL || memchr(line, '\0', length) != NULL) {
            is_good = false;
            continue;
        }
        put_trimmed(out, line, colon);
        put_trimmed(out, colon + 1, line + length);
    }
    return is_good;
}

static void write_message(struct stream_export *export, const struct store_record *record)
{
    strbuf_reset(&export->headers);
    if (!convert_headers(record->headers, &export->headers)) {
        note(export, err_set(&export->err, ST_CORRUPT,
                             "message %" PRIu64 " is exported without a malformed header line",
                             record->seq));
    }
    const struct stream_message message = {
        .seq = record->seq,
        .at_ns = record->at_ns > 0 ? record->at_ns : 0,
        .subject = export->subject.text,
        .headers = export->headers.text,
        .header_bytes = export->headers.has_failed ? 0 : export->headers.length,
        .body = (const char *)record->body.at,
        .length = record->body.length,
    };
    export->written_seq = record->seq;
    export->count++;
    if (export->summary != NULL) {
        export->summary->newest_seq = message.seq;
        export->summary->newest_ns = message.at_ns;
        return;
    }
    struct json_out json = begin_line(export);
    json_text(&json, "account", export->folder.owner);
    json_text(&json, "account_key", export->folder.owner);
    json_text(&json, "stream", export->folder.name);
    size_t joint = export->line.length;
    stream_message_put_line(&message, &export->line);
    if (!export->line.has_failed) {
        export->line.text[joint] = ','; /* the message's object continues this one */
    }
    write_line(export);
}

static void export_record(struct stream_export *export, const struct store_record *record,
                          const char *dest)
{
    if (record->kind != STORE_MESSAGE || record->seq <= export->written_seq ||
        store_deleted_has(&export->deleted, record->seq)) {
        return;
    }
    strbuf_reset(&export->published);
    strbuf_reset(&export->subject);
    strbuf_put_bytes(&export->published, (const char *)record->subject.at, record->subject.length);
    if (!store_subject_transform(export->source, dest, export->published.text, &export->subject)) {
        note(export, err_set(&export->err, ST_UNSUPPORTED,
                             "messages from %" PRIu64 " on are only in the Raft log, and are left "
                             "out: farshore cannot apply the subject transform \"%s\"",
                             record->seq, dest));
    } else if (!store_log_is_purged(&export->purges, record->seq, export->subject.text)) {
        write_message(export, record);
    }
}

static void export_stored(void *context, const struct store_record *record)
{
    export_record(context, record, "");
}

static void export_proposed(void *context, const struct store_record *record)
{
    struct stream_export *export = context;
    export_record(export, record, export->dest);
}

static void note_tombstone(void *context, const struct store_record *record)
{
    struct stream_export *export = context;
    if (record->kind == STORE_TOMBSTONE) {
        store_deleted_add(&export->deleted, record->seq, record->seq);
    }
}

static void export_if_given_up(void *context, const struct store_record *record)
{
    struct stream_export *export = context;
    if (store_deleted_has(&export->given_up, record->seq)) {
        export_stored(export, record);
    }
}

/* A job that was given up stays in its queue for longer than in the mirror. The survey has passed over it. */
static void export_older_jobs(struct stream_export *export)
{
    const struct store_deleted surveyed = export->deleted;
    if (export->given_up.count == 0 || surveyed.after_seq == 0) {
        return;
    }
    export->deleted = (struct store_deleted){0};
    store_deleted_add(&export->deleted, surveyed.after_seq + 1, UINT64_MAX);
    read_index(export);
    (void)store_blocks_visit(&export->blocks, 0, export->blocks.count,
                             (struct store_visitor){note_tombstone, export}, NULL);
    note(export,
         store_blocks_visit(&export->blocks, 0, export->blocks.count,
                            (struct store_visitor){export_if_given_up, export}, &export->err));
    store_deleted_destroy(&export->deleted);
    export->deleted = surveyed;
}

/* Distinguishes the folder from those of other servers, which have the same path. */
static uint64_t folder_id(const struct stream_export *export)
{
    char config[FILE_PATH_BYTES];
    struct stat info;
    if (path_join(config, sizeof(config), export->stream_path, "meta.inf", NULL) != ST_OK ||
        stat(config, &info) != 0) {
        return 0;
    }
    uint64_t hash = hash_u64(hash_u64(HASH_SEED, info.st_ino), (uint64_t)info.st_mtim.tv_sec);
    return hash_finish(hash_u64(hash, (uint64_t)info.st_mtim.tv_nsec)) >>
           11; /* exact as a double */
}

/* Write the head's members about consumers, and "gaps". */
static void put_progress(struct stream_export *export, struct json_out *json)
{
    struct json_span config = json_span_buf(&export->config);
    struct store_extent *extent = &export->extent;
    if (json_is_text(config, "retention", "workqueue") ||
        json_is_text(config, "retention", "interest")) {
        bool is_queue = json_is_text(config, "retention", "workqueue");
        store_consumers_put(&export->folder, json, is_queue ? &export->given_up : NULL);
        extent->consumers = json_get(json_span_buf(&export->line), "consumers");
    } else {
        uint64_t first_seq = export->deleted.after_seq + 1;
        store_readers_put(&export->folder,
                          export->first_seq > first_seq ? export->first_seq : first_seq,
                          export->last_seq, json);
    }
    extent->blocks = &export->blocks;
    extent->first_block = export->first_block;
    extent->stored_seq = export->stored.last_seq;
    extent->deleted = &export->deleted;
    extent->config = config;
    extent->is_released_early = dir_has(export->stream_path, STORE_RELEASED_EARLY);
    struct tail_gaps gaps = store_find_gaps(extent);
    gaps.is_open = dir_has(export->stream_path, STORE_UNATTENDED);
    tail_gaps_put(&gaps, json);
}

static uint64_t last_term(const struct stream_export *export)
{
    uint64_t term = 0;
    for (size_t i = 0; i < export->group_count; i++) {
        term = export->groups[i].log.term > term ? export->groups[i].log.term : term;
    }
    return term;
}

static void write_stream(struct stream_export *export)
{
    struct json_span config = json_span_buf(&export->config);
    int64_t created_ns = 0;
    (void)json_get_time(config, "Created", &created_ns);
    struct json_out json = begin_line(export);
    json_uint(&json, "folder", 1);
    if (export->folder_count > 0) {
        json_uint(&json, "folder_number", export->number);
        json_uint(&json, "folder_count", export->folder_count);
    }
    json_text(&json, "account_key", export->folder.owner);
    json_text(&json, "stream", export->folder.name);
    json_uint(&json, "id", folder_id(export));
    stream_message_put_time(json_out_key(&json, "origin_created"), created_ns);
    json_uint(&json, "after_seq", export->deleted.after_seq);
    json_uint(&json, "first_seq", export->first_seq);
    json_uint(&json, "last_seq", export->last_seq);
    json_uint(&json, "stored_seq", export->stored.last_seq);
    json_uint(&json, "term", last_term(export));
    json_uint(&json, "replicas", json_u64(config, "num_replicas"));
    put_progress(export, &json);
    end_line(export, &json);

    export_older_jobs(export);
    export->written_seq = export->deleted.after_seq;
    note(export, store_blocks_visit(&export->blocks, export->first_block, export->blocks.count,
                                    (struct store_visitor){export_stored, export}, &export->err));
    (void)replay_logs(export, (struct store_visitor){export_proposed, export});

    json = begin_line(export);
    json_uint(&json, "end", 1);
    json_uint(&json, "messages", export->count);
    if (export->status != ST_OK) {
        json_bool(&json, "incomplete", true);
    }
    end_line(export, &json);
}

/* ---- the folders ---- */

/* False if a gate was stopped before it had moved anything here. */
static bool find_stream(struct stream_export *export)
{
    list_groups(export);
    note(export,
         path_join(export->stream_path, FILE_PATH_BYTES, export->path, "stream", &export->err));
    struct stat entry; /* it may be a symbolic link to another file system */
    return lstat(export->stream_path, &entry) == 0 || errno != ENOENT || export->group_count > 0 ||
           export->status != ST_OK;
}

static void export_stream(struct stream_export *export)
{
    enum fs_status status = read_settings(export);
    note(export, status);
    if (status == ST_OK) {
        read_index(export);
        survey_blocks(export);
        survey_logs(export);
        write_stream(export);
    }
}

struct tree_walk {
    const char *key;
    FILE *out;
    const char *names[STORE_FOLDER_NAMES];
    struct store_summary *summary;
    struct err *failure; /* receives a failure instead of stderr; or NULL */
    struct strbuf found; /* the path, account and stream of each folder, each with a zero byte */
    size_t number, count;
    size_t failures;
    enum fs_status status;
};

static void report(struct tree_walk *walk, const char *path, const struct err *err)
{
    char text[FILE_PATH_BYTES + ERR_TEXT_BYTES + 32], clean[sizeof(text)];
    (void)snprintf(text, sizeof(text), "cannot export all of %s: %s", path, err->text);
    (void)text_clean(clean, sizeof(clean), text, strlen(text));
    if (walk->failure != NULL) {
        *walk->failure = *err;
    } else {
        (void)fprintf(stderr, "farshore: %s\n", clean);
    }
    walk->failures++;
    walk->status = status_first(walk->status, err->status);
}

static void export_folder(struct tree_walk *walk, const char *path)
{
    AUTO_FREE struct stream_export *export = calloc(1, sizeof(*export));
    if (export == NULL) {
        report(walk, path, &(struct err){ST_NO_MEMORY, "out of memory"});
        return;
    }
    struct strbuf *const buffers[] = {&export->config,  &export->purges,  &export->published,
                                      &export->subject, &export->headers, &export->line};
    for (size_t i = 0; i < ARRAY_COUNT(buffers); i++) {
        strbuf_init(buffers[i], alloc_heap());
    }
    export->out = walk->out;
    export->summary = walk->summary;
    export->path = path;
    export->folder =
        (struct store_folder){export->stream_path, walk->names[0], walk->names[1], walk->key};
    export->stored = (struct store_log){
        .deleted = &export->deleted, .purges = &export->purges, .summary = walk->summary};
    export->number = walk->number;
    export->folder_count = walk->count;
    if (find_stream(export)) {
        export_stream(export);
    }
    if (export->status != ST_OK) {
        report(walk, path, &export->err);
    }
    for (size_t i = 0; i < ARRAY_COUNT(buffers); i++) {
        strbuf_destroy(buffers[i]);
    }
    store_deleted_destroy(&export->deleted);
    store_deleted_destroy(&export->given_up);
    store_blocks_close(&export->blocks);
}

static void list_folder(struct tree_walk *walk, const char *path)
{
    AUTO_FREE struct stream_export *export = calloc(1, sizeof(*export));
    if (export != NULL) {
        export->path = path;
    }
    if (export == NULL || find_stream(export)) {
        const char *const texts[] = {path, walk->names[0], walk->names[1]};
        for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
            strbuf_put_bytes(&walk->found, texts[i], strlen(texts[i]) + 1);
        }
        walk->count++;
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): the tree has three levels */
static void walk_tree(struct tree_walk *walk, const char *parent, const char *name, size_t depth)
{
    char path[FILE_PATH_BYTES];
    AUTO(store_list_close) struct store_list list = {0};
    struct err err = {0};
    if (path_join(path, sizeof(path), parent, name, &err) != ST_OK) {
        report(walk, parent, &err);
    } else if (depth == ARRAY_COUNT(walk->names)) {
        list_folder(walk, path);
    } else if (store_list_open(&list, path, &err) != ST_OK) {
        report(walk, path, &err);
    }
    for (size_t i = 0; depth < ARRAY_COUNT(walk->names) && i < list.count; i++) {
        walk->names[depth] = list.entries[i]->d_name;
        walk_tree(walk, path, walk->names[depth], depth + 1);
    }
}

enum fs_status store_export(const char *set_aside_folder, const char *key, FILE *out,
                            struct err *err)
{
    struct tree_walk walk = {.key = key, .out = out};
    strbuf_init(&walk.found, alloc_heap());
    walk_tree(&walk, set_aside_folder, "streams", 0);
    /* What cannot be listed or read is counted too, so that an import finds it missing. */
    walk.count += walk.failures;
    if (walk.found.has_failed) {
        report(&walk, set_aside_folder, &(struct err){ST_NO_MEMORY, "out of memory"});
    }
    for (size_t at = 0; !walk.found.has_failed && at < walk.found.length;) {
        const char *path = walk.found.text + at;
        walk.names[0] = path + strlen(path) + 1;
        walk.names[1] = walk.names[0] + strlen(walk.names[0]) + 1;
        at = (size_t)(walk.names[1] - walk.found.text) + strlen(walk.names[1]) + 1;
        walk.number++;
        export_folder(&walk, path);
    }
    strbuf_destroy(&walk.found);
    if (fflush(out) != 0 || ferror(out) != 0) {
        return err_set_errno(err, ST_IO, errno, "cannot write the export");
    }
    return walk.failures == 0
               ? ST_OK
               : err_set(err, walk.status, "the export is incomplete: %zu %s not be read in full",
                         walk.failures, walk.failures == 1 ? "folder could" : "folders could");
}

static enum fs_status export_named(struct tree_walk *walk, const char *set_aside_folder)
{
    char path[FILE_PATH_BYTES];
    if (snprintf(path, sizeof(path), "%s/streams/%s/%s/%s", set_aside_folder, walk->names[0],
                 walk->names[1], walk->names[2]) >= (int)sizeof(path)) {
        return err_set(walk->failure, ST_INVALID, "the folder's path is too long");
    }
    export_folder(walk, path);
    return walk->status;
}

enum fs_status store_export_folder(const char *set_aside_folder,
                                   const char *const names[STORE_FOLDER_NAMES], const char *key,
                                   FILE *out, struct err *err)
{
    struct tree_walk walk = {key, out, {names[0], names[1], names[2]}, .failure = err};
    return export_named(&walk, set_aside_folder);
}

enum fs_status store_summarize_folder(const char *set_aside_folder,
                                      const char *const names[STORE_FOLDER_NAMES], const char *key,
                                      struct store_summary *out, struct err *err)
{
    struct tree_walk walk = {
        .key = key, .names = {names[0], names[1], names[2]}, .summary = out, .failure = err};
    return export_named(&walk, set_aside_folder);
}
