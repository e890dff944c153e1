/*
 * import_file.c - parse files of `farshore gate export`, and merge the folders of a stream's replicas.
 *
 * Rules: subjects and headers are sent to a server again, so none may contain a line break.
 *        Two replicas may have different messages under one sequence, because a leader that is cut
 *        off goes on logging. As in Raft, what is committed counts, and otherwise the later term.
 * See:   import_file.h; include/farshore/actions/tail_import.h;
 *        tests/unit/actions/reconcile/test_import_file.c
 */
#include "import_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "farshore/actions/tail_import.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/core/util/wide.h"
#include "farshore/net/nats_secret.h"
#include "import_lines.h"

#define SEQ_MOST (UINT64_C(1) << 62)

/* A position in a file, inside or between folders. */
struct cursor {
    struct import_lines lines;
    struct json_span json;

    char account_key[STREAM_NAME_BYTES], stream[STREAM_NAME_BYTES];
    struct plan_import head; /* without its strings */
    uint64_t messages;       /* read from this folder */
    bool may_be_incomplete;  /* the plan knows that it is */
    struct strbuf storage;   /* backs message */
    struct stream_message message;
};

static void end_cursor(struct cursor *cursor)
{
    import_lines_end(&cursor->lines);
    strbuf_destroy(&cursor->storage);
}

static enum fs_status malformed(const struct cursor *cursor, const char *why, struct err *err)
{
    return err_set(err, ST_CORRUPT, "line %" PRIu64 ": %s", cursor->lines.number, why);
}

/* ST_END at the end of the file. */
static enum fs_status read_line(struct cursor *cursor, struct err *err)
{
    TRY(import_lines_next(&cursor->lines, err));
    cursor->json = json_span_buf(&cursor->lines.line);
    return json_is_valid(cursor->json)
               ? ST_OK
               : malformed(cursor, "it is not a JSON object; the file may be cut", err);
}

/* ---- a message ---- */

static bool put_string(struct json_span value, bool is_base64, struct strbuf *out)
{
    struct json_reader in = json_reader(value);
    AUTO_FREE char *text = json_next(&in) == JSON_STRING ? malloc(in.token_length + 1) : NULL;
    if (text == NULL) {
        return false;
    }
    size_t length = json_token_exact(&in, text);
    bool is_read = !is_base64 || length == 0 || nats_secret_decode(out, text, length);
    if (!is_base64) {
        strbuf_put_bytes(out, text, length);
    }
    return is_read && !out->has_failed;
}

/* Append a string or {"base64":…} and a zero byte. False if it has a zero or a forbidden byte. */
static bool put_text(struct json_span value, const char *forbidden, struct strbuf *out)
{
    size_t at = out->length;
    bool is_base64 = json_type(value, "") == JSON_OBJECT;
    bool is_read = put_string(is_base64 ? json_get(value, "base64") : value, is_base64, out);
    strbuf_put_bytes(out, "", 1);
    return is_read && !out->has_failed &&
           strcspn(out->text + at, forbidden) == out->length - at - 1;
}

static bool put_headers(struct json_span headers, struct strbuf *out)
{
    struct json_list list = json_list(headers, "");
    while (json_list_next(&list)) {
        struct json_list pair = json_list(list.item, "");
        size_t at = out->length;
        if (!json_list_next(&pair) || !put_text(pair.item, ":\r\n", out) || out->text[at] == '\0' ||
            !json_list_next(&pair) || !put_text(pair.item, "\r\n", out) || json_list_next(&pair)) {
            return false;
        }
    }
    return !list.in.has_failed;
}

static enum fs_status take_message(struct cursor *cursor, struct err *err)
{
    struct json_span json = cursor->json;
    struct strbuf *storage = &cursor->storage;
    struct stream_message message = {.seq = json_u64(json, "seq")};
    if (!json_is_text(json, "stream", cursor->stream) ||
        !json_is_text(json, "account_key", cursor->account_key)) {
        return malformed(cursor, "the message is not of its folder's account and stream", err);
    }
    if (message.seq <= cursor->message.seq || message.seq >= SEQ_MOST) {
        return malformed(cursor, "seq is missing or does not ascend", err);
    }
    if (!json_get_time(json, "time", &message.at_ns) || message.at_ns <= 0) {
        return malformed(cursor, "time is not an RFC 3339 time", err);
    }
    strbuf_reset(storage);
    if (!put_text(json_get(json, "subject"), " \t\r\n", storage) || storage->length == 1) {
        return malformed(cursor, "subject is not a NATS subject", err);
    }
    size_t headers_at = storage->length;
    if (!put_headers(json_get(json, "headers"), storage)) {
        return malformed(cursor, "headers is not a list of valid names and values", err);
    }
    size_t body_at = storage->length;
    if (!put_string(json_get(json, "data"), true, storage)) {
        return malformed(cursor, "data is not base64", err);
    }
    message.subject = storage->text;
    message.headers = storage->text + headers_at;
    message.header_bytes = body_at - headers_at;
    message.body = storage->text + body_at;
    message.length = storage->length - body_at;
    cursor->message = message;
    cursor->messages++;
    return ST_OK;
}

/* ---- a folder ---- */

static enum fs_status take_head(struct cursor *cursor, struct json_span json, struct err *err)
{
    struct plan_import *head = &cursor->head;
    head->id = json_u64(json, "id");
    head->stored_seq = json_u64(json, json_has(json, "stored_seq") ? "stored_seq" : "last_seq");
    head->term = json_u64(json, "term");
    head->finished.by_any = wide_signed(json_u64(json, "finished.by_any"));
    head->finished.by_all = wide_signed(json_u64(json, "finished.by_all"));
    head->finished.consumers = wide_signed(json_u64(json, "finished.consumers"));
    if (json_u64(json, "folder") != 1) {
        return malformed(cursor, "it is not the head of a folder from `farshore gate export`", err);
    }
    if (!tail_gaps_read(json, &head->gaps)) {
        return malformed(cursor, "gaps is not a list of ascending ranges", err);
    }
    uint64_t first_seq = json_u64(json, "first_seq");
    if (!json_has(json, "gaps") && first_seq > 0 && first_seq < SEQ_MOST) {
        /* An older export does not say why it begins there. */
        tail_gaps_add(&head->gaps, (struct tail_gap){json_u64(json, "after_seq") % SEQ_MOST + 1,
                                                     first_seq - 1, true});
    }
    bool is_whole =
        json_get_text(json, "account_key", cursor->account_key, sizeof(cursor->account_key)) &&
        json_get_text(json, "stream", cursor->stream, sizeof(cursor->stream)) &&
        json_get_time(json, "origin_created", &head->created_ns) &&
        json_get_u64(json, "after_seq", &head->after_seq) &&
        json_get_u64(json, "last_seq", &head->last_seq) &&
        json_get_u64(json, "replicas", &head->replicas);
    return is_whole && cursor->stream[0] != '\0' &&
                   (head->after_seq | head->last_seq | head->replicas) < SEQ_MOST
               ? ST_OK
               : malformed(cursor,
                           "a head needs account_key, stream, origin_created, after_seq, last_seq "
                           "and replicas",
                           err);
}

/* ST_END at the end of the file. */
static enum fs_status read_head(struct cursor *cursor, struct err *err)
{
    cursor->message = (struct stream_message){0};
    cursor->messages = 0;
    enum fs_status status = read_line(cursor, err);
    cursor->head = (struct plan_import){.offset = cursor->lines.offset};
    TRY(status);
    return take_head(cursor, cursor->json, err);
}

/* ST_END at the folder's end. */
static enum fs_status read_message(struct cursor *cursor, struct err *err)
{
    uint64_t count = 0;
    enum fs_status status = read_line(cursor, err);
    if (status != ST_OK) {
        return status == ST_END ? malformed(cursor, "the file is cut after this line", err)
                                : status;
    }
    if (json_has(cursor->json, "seq")) {
        return take_message(cursor, err);
    }
    if (!json_has(cursor->json, "end")) {
        return malformed(cursor, "it is neither a message nor the end of the folder", err);
    }
    /* It must not count as proof of no loss. */
    if (json_is_true(cursor->json, "incomplete") && !cursor->may_be_incomplete) {
        return malformed(cursor,
                         "the export could not read all of this folder, so messages may be lost. "
                         "To import the others, remove \"incomplete\":true from this line",
                         err);
    }
    return json_get_u64(cursor->json, "messages", &count) && count == cursor->messages
               ? ST_END
               : malformed(cursor, "the folder does not have as many messages as its end says",
                           err);
}

/* ---- listing ---- */

static void free_text(const char *text)
{
    free((void *)(uintptr_t)text); /* NOLINT(performance-no-int-to-ptr): the rows own them */
}

static void free_row(const struct plan_import *row)
{
    free_text(row->path);
    free_text(row->account_key);
    free_text(row->stream);
    free_text(row->server);
    free_text(row->stamp);
}

static enum fs_status add_row(struct tail_imports *imports, const struct cursor *cursor,
                              const char *path, struct err *err)
{
    struct plan_import *rows = realloc(imports->rows, (imports->count + 1) * sizeof(*rows));
    if (rows == NULL) {
        return err_no_memory(err);
    }
    imports->rows = rows;
    struct plan_import *row = &rows[imports->count++];
    *row = cursor->head;
    row->messages = cursor->messages;
    row->newest_ns = cursor->message.at_ns;
    row->last_seq = cursor->message.seq > row->last_seq ? cursor->message.seq : row->last_seq;
    row->path = path != NULL ? strdup(path) : NULL;
    row->account_key = strdup(cursor->account_key);
    row->stream = strdup(cursor->stream);
    if ((row->path == NULL && path != NULL) || row->account_key == NULL || row->stream == NULL) {
        free_row(&rows[--imports->count]);
        return err_no_memory(err);
    }
    return ST_OK;
}

/* A folder's place in its export. Both are 0 in an older export. */
struct numbering {
    uint64_t number, count;
};

/* Check that `next` follows `last`. It is zero at the file's end; several exports may be joined. */
static enum fs_status check_numbering(const struct cursor *cursor, struct numbering last,
                                      struct numbering next, struct err *err)
{
    bool is_open = last.number < last.count;
    struct numbering wanted = {is_open ? last.number + 1 : 1, is_open ? last.count : next.count};
    if (next.count == wanted.count && (next.count == 0 || next.number == wanted.number)) {
        return ST_OK;
    }
    return err_set(err, ST_CORRUPT,
                   "line %" PRIu64 ": folder %" PRIu64 " of %" PRIu64
                   " is missing: the file is cut, or its export failed. Export again, or remove "
                   "\"folder_count\" from each head to import the other folders",
                   cursor->lines.number, wanted.number, wanted.count);
}

static struct numbering numbering_of(struct json_span head)
{
    uint64_t count = json_u64(head, "folder_count");
    return (struct numbering){count > 0 ? json_u64(head, "folder_number") : 0, count};
}

enum fs_status tail_imports_scan(struct tail_imports *imports, FILE *file, const char *path,
                                 struct err *err)
{
    struct cursor cursor = {0};
    struct numbering last = {0};
    size_t before = imports->count;
    enum fs_status status = ST_OK;
    (void)import_lines_begin(&cursor.lines, file, 0);
    strbuf_init(&cursor.storage, alloc_heap());
    while (status == ST_OK && (status = read_head(&cursor, err)) == ST_OK) {
        const struct numbering next = numbering_of(cursor.json);
        status = check_numbering(&cursor, last, next, err);
        last = next;
        while (status == ST_OK) {
            status = read_message(&cursor, err);
        }
        status = status == ST_END ? add_row(imports, &cursor, path, err) : status;
    }
    if (status == ST_END) {
        status = imports->count == before
                     ? add_row(imports, &cursor, path, err)
                     : check_numbering(&cursor, last, (struct numbering){0}, err);
    }
    end_cursor(&cursor);
    return status;
}

enum fs_status tail_imports_add_listed(struct tail_imports *imports, const char *server,
                                       struct json_span listed, struct err *err)
{
    char stamp[STREAM_NAME_BYTES];
    struct cursor cursor = {.head.is_incomplete = json_is_true(listed, "end.incomplete")};
    if (take_head(&cursor, json_get(listed, "head"), NULL) != ST_OK ||
        !json_get_text(listed, "stamp", stamp, sizeof(stamp)) ||
        !json_get_u64(listed, "end.messages", &cursor.messages) ||
        !json_get_u64(listed, "newest_seq", &cursor.message.seq) ||
        !json_get_i64(listed, "newest_ns", &cursor.message.at_ns) ||
        (cursor.messages | cursor.message.seq) >= SEQ_MOST) {
        return err_set(err, ST_CORRUPT, "its entry in the listing is malformed");
    }
    char *own_server = strdup(server), *own_stamp = strdup(stamp);
    enum fs_status status = own_server != NULL && own_stamp != NULL
                                ? add_row(imports, &cursor, NULL, err)
                                : err_no_memory(err);
    if (status != ST_OK) {
        free(own_server);
        free(own_stamp);
        return status;
    }
    imports->rows[imports->count - 1].server = own_server;
    imports->rows[imports->count - 1].stamp = own_stamp;
    return ST_OK;
}

/* Opens without blocking, because a FIFO would wait for a writer. */
static enum fs_status open_file(const char *path, FILE **out, struct err *err)
{
    struct stat info;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    bool is_regular = fd >= 0 && fstat(fd, &info) == 0 && S_ISREG(info.st_mode);
    *out = is_regular ? fdopen(fd, "r") : NULL;
    if (*out != NULL) {
        return ST_OK;
    }
    enum fs_status status =
        fd >= 0 && !is_regular
            ? err_set(err, ST_IO, "it is read several times, so it must be a regular file")
            : err_set_errno(err, ST_IO, errno, "cannot open it");
    file_close(fd);
    return status;
}

/* Open a file, to read from the line at `offset`. close_cursor() follows, also after a failure. */
static enum fs_status open_cursor(struct cursor *cursor, const char *path, int64_t offset,
                                  struct err *err)
{
    FILE *file = NULL;
    TRY(open_file(path, &file, err));
    return import_lines_begin(&cursor->lines, file, offset)
               ? ST_OK
               : err_set_errno(err, ST_IO, errno, "cannot read it");
}

static void close_cursor(struct cursor *cursor)
{
    FILE *file = cursor->lines.file;
    end_cursor(cursor);
    if (file != NULL) {
        (void)fclose(file);
    }
}

static enum fs_status add_unless_known(struct tail_imports *imports, const char *path, FILE *file,
                                       struct err *err)
{
    char whole[PATH_MAX];
    if (realpath(path, whole) == NULL) {
        return err_set_errno(err, ST_IO, errno, "cannot resolve its path");
    } else if (!text_is_clean(whole, strlen(whole))) {
        return err_set(err, ST_IO, "its path has control characters");
    }
    bool is_known = false;
    for (size_t i = 0; i < imports->count; i++) {
        is_known = is_known || text_equal(imports->rows[i].path, whole);
    }
    return !is_known ? tail_imports_scan(imports, file, whole, err) : ST_OK;
}

enum fs_status tail_imports_add(struct tail_imports *imports, const char *path, struct err *err)
{
    FILE *file = NULL;
    TRY(open_file(path, &file, err));
    enum fs_status status = add_unless_known(imports, path, file, err);
    (void)fclose(file);
    return status;
}

void tail_imports_end(struct tail_imports *imports)
{
    for (size_t i = 0; i < imports->count; i++) {
        free_row(&imports->rows[i]);
    }
    free(imports->rows);
    *imports = (struct tail_imports){0};
}

enum fs_status import_file_check(const char *path, struct json_span listed, struct err *err)
{
    struct cursor cursor = {.may_be_incomplete = json_is_true(listed, "incomplete")};
    strbuf_init(&cursor.storage, alloc_heap());
    enum fs_status status = open_cursor(&cursor, path, 0, err);
    if (status == ST_OK) {
        status = read_head(&cursor, err);
    }
    while (status == ST_OK) {
        status = read_message(&cursor, err);
    }
    if (status == ST_END) {
        status = cursor.lines.number > 0 && cursor.messages == json_u64(listed, "messages") &&
                         cursor.head.id == json_u64(listed, "id") &&
                         cursor.head.last_seq <= json_u64(listed, "last_seq")
                     ? ST_OK
                     : err_set(err, ST_CORRUPT, "it is gone, or has other messages");
    }
    close_cursor(&cursor);
    return status;
}

/* ---- merging ---- */

struct folder {
    struct cursor cursor;
    char path[PATH_MAX];
    bool is_over;
};

struct import_reader {
    uint64_t seq, last; /* the last sequence that was returned or is skipped, and the range's end */
    size_t count;
    struct folder folders[];
};

static enum fs_status refuse(const struct folder *folder, const char *why, struct err *err)
{
    return err_set(
        err, ST_REFUSED,
        "this run needs the file %.200s as it was when the run was planned (%.100s). Put "
        "it there, or plan a new run with --import",
        folder->path, why);
}

static enum fs_status open_folder(struct folder *folder, struct json_span listed,
                                  const char *stream, struct err *err)
{
    struct cursor *cursor = &folder->cursor;
    struct err why = {0};
    strbuf_init(&cursor->storage, alloc_heap());
    if (!json_has(listed, "path")) { /* a watcher has it, and nothing was fetched */
        folder->is_over = true;
        return ST_OK;
    }
    cursor->may_be_incomplete = json_is_true(listed, "incomplete");
    (void)json_get_text(listed, "path", folder->path, sizeof(folder->path));
    if (open_cursor(cursor, folder->path, (int64_t)json_u64(listed, "offset"), &why) != ST_OK) {
        return refuse(folder, why.text, err);
    }
    bool is_same = read_head(cursor, NULL) == ST_OK && text_equal(cursor->stream, stream) &&
                   cursor->head.last_seq <= json_u64(listed, "last_seq");
    return is_same ? ST_OK : refuse(folder, "it has changed", err);
}

enum fs_status import_reader_open(struct import_reader **out, struct json_span folders,
                                  const struct stream_range *range, struct err *err)
{
    size_t count = 0;
    for (struct json_list list = json_list(folders, ""); json_list_object(&list);) {
        count++;
    }
    struct import_reader *reader = *out = calloc(1, sizeof(**out) + count * sizeof(struct folder));
    if (reader == NULL) {
        return err_no_memory(err);
    }
    reader->seq = range->first > 0 ? range->first - 1 : 0;
    reader->last = range->last;
    for (struct json_list list = json_list(folders, ""); json_list_object(&list);) {
        TRY(open_folder(&reader->folders[reader->count++], list.item, range->stream, err));
    }
    return ST_OK;
}

struct json_span import_reader_head(const struct import_reader *reader, size_t index)
{
    return reader->folders[index].cursor.json;
}

void import_reader_close(struct import_reader *reader)
{
    for (size_t i = 0; reader != NULL && i < reader->count; i++) {
        close_cursor(&reader->folders[i].cursor);
    }
    free(reader);
}

/* Is the current message of `one` to be read before that of `other`, or in its place? */
static bool precedes(const struct cursor *one, const struct cursor *other)
{
    uint64_t seq = one->message.seq;
    bool is_stored = seq <= one->head.stored_seq;
    if (seq != other->message.seq) {
        return seq < other->message.seq;
    }
    if (is_stored != (seq <= other->head.stored_seq)) {
        return is_stored;
    }
    if (one->head.term != other->head.term && one->head.term > 0 && other->head.term > 0) {
        return one->head.term > other->head.term;
    }
    return one->message.at_ns > other->message.at_ns;
}

enum fs_status import_reader_next(struct import_reader *reader, struct stream_message *out,
                                  struct err *err)
{
    const struct cursor *next = NULL;
    for (size_t i = 0; i < reader->count; i++) {
        struct folder *folder = &reader->folders[i];
        const struct stream_message *message = &folder->cursor.message;
        while (!folder->is_over && message->seq <= reader->seq) {
            enum fs_status status = read_message(&folder->cursor, NULL);
            if (status != ST_OK && status != ST_END) {
                return refuse(folder, "it has changed, or cannot be read", err);
            }
            folder->is_over = status == ST_END;
        }
        if (!folder->is_over && (next == NULL || precedes(&folder->cursor, next))) {
            next = &folder->cursor;
        }
    }
    if (next == NULL || next->message.seq > reader->last) {
        return ST_END;
    }
    reader->seq = next->message.seq;
    *out = next->message;
    return ST_OK;
}
