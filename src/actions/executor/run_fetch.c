/*
 * run_fetch.c - read a run's journal from its copy on the servers.
 *
 * Rules: a marker file beside a fetched journal says that it may lack its last lines, until run_settle()
 *        has read those steps back.
 * See:   include/farshore/actions/run_continue.h; run_copy.c writes the copy
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "actions/streams/journal_stream.h"
#include "executor.h"
#include "farshore/actions/journal_pieces.h"
#include "farshore/actions/own_regions.h"
#include "farshore/actions/run_continue.h"
#include "farshore/actions/shared_value.h"
#include "farshore/base/file.h"

#define BYTES_MOST ((size_t)256 << 20)

#define SUBJECT_BYTES (sizeof(JOURNAL_SUBJECT_PREFIX) + JOURNAL_RUN_BYTES)

/* False if the run id is not a valid subject token. */
static bool name_subject(const struct run_source *source, char out[SUBJECT_BYTES])
{
    (void)snprintf(out, SUBJECT_BYTES, JOURNAL_SUBJECT_PREFIX "%s", source->run);
    return strpbrk(source->run, ".*> ") == NULL && source->run[0] != '\0';
}

/* Lines are chained by their hashes, so a file that has the copy's last piece has all of it.
 * Across domains, this also sets the source's region to the one with the newest copy. */
static bool has_last_piece(struct run_source *source)
{
    char subject[SUBJECT_BYTES];
    TEXT_BUF(own);
    TEXT_BUF(last);
    return name_subject(source, subject) &&
           (own_regions_are_many(source->api) || access(source->path, F_OK) == 0) &&
           journal_stream_newest(source->api, &source->region, subject, &last, NULL) == ST_OK &&
           file_read(source->path, FILE_ANY, BYTES_MOST, &own, NULL) == ST_OK && last.length > 0 &&
           memmem(own.text, own.length, last.text, last.length) != NULL;
}

static enum fs_status read_copy(const struct run_source *source, struct journal_pieces *pieces,
                                struct err *err)
{
    char subject[SUBJECT_BYTES];
    enum fs_status status = name_subject(source, subject) ? ST_OK : ST_END;
    TEXT_BUF(piece);
    for (uint64_t seq = 1; status == ST_OK && pieces->text.length < BYTES_MOST; seq++) {
        strbuf_reset(&piece);
        status = journal_stream_next(source->api, source->region, subject, &seq, &piece, err);
        journal_pieces_add(pieces, piece.text, piece.length);
    }
    bool has_failed = piece.has_failed || pieces->text.has_failed || status == ST_OK;
    if (has_failed) {
        return err_set(err, ST_NO_MEMORY, "out of memory for the journal's copy");
    }
    if (status == ST_END && pieces->count == 0) {
        return err_set(err, ST_NOT_FOUND, "the stream FARSHORE_JOURNAL has no copy of it");
    }
    return status == ST_END ? ST_OK : status;
}

static bool begins_with(const char *path, const struct strbuf *copy)
{
    TEXT_BUF(own);
    return file_read(path, FILE_ANY, BYTES_MOST, &own, NULL) == ST_OK &&
           own.length >= copy->length && memcmp(own.text, copy->text, copy->length) == 0;
}

void run_fetched_marker(const char *path, char out[FILE_PATH_BYTES])
{
    (void)snprintf(out, FILE_PATH_BYTES, "%.4000s.fetched", path);
}

static enum fs_status replace(const char *path, const struct strbuf *copy, struct err *err)
{
    char other[FILE_PATH_BYTES];
    struct file_draft draft;
    path_parent(other, path);
    bool is_written = dir_make_all(other);
    run_fetched_marker(path, other);
    int marker = is_written ? file_create(other, O_WRONLY) : -1;
    file_close(marker);
    if (marker < 0 || !file_draft_open(&draft, path, ".new")) {
        return err_set_errno(err, ST_IO, errno, "journal %s", path);
    }
    (void)snprintf(other, sizeof(other), "%.4000s.replaced", path);
    (void)unlink(other);
    (void)!link(path, other);
    if (!file_write_all(draft.fd, copy->text, copy->length) ||
        !file_draft_commit(&draft, FILE_SYNC_NAME)) {
        int number = errno;
        file_draft_discard(&draft);
        return err_set_errno(err, ST_IO, number, "journal %s", path);
    }
    return ST_OK;
}

enum fs_status run_fetch_journal(const struct run_source *source, struct err *err)
{
    struct journal_pieces pieces;
    struct run_source newest = *source;
    if (has_last_piece(&newest)) {
        return ST_OK;
    }
    journal_pieces_begin(&pieces);
    enum fs_status status = read_copy(&newest, &pieces, err);
    if (status == ST_OK && !begins_with(source->path, &pieces.text)) {
        status = replace(source->path, &pieces.text, err);
    }
    journal_pieces_end(&pieces);
    return status;
}

bool run_is_outdated(const struct run_source *source)
{
    AUTO(journal_pieces_end) struct journal_pieces pieces = {0};
    journal_pieces_begin(&pieces);
    struct run_source newest = *source;
    return !has_last_piece(&newest) && read_copy(&newest, &pieces, NULL) == ST_OK &&
           !begins_with(source->path, &pieces.text);
}
