/*
 * own_impl.h - create, update and delete farshore's own streams. Shared by the files own_*.c.
 *
 * These requests do not pass api_change(), because `setup` has no journal for them and a lock may not exist yet.
 */
#ifndef FARSHORE_ACTIONS_OWN_IMPL_H
#define FARSHORE_ACTIONS_OWN_IMPL_H

#include "farshore/actions/lock.h"
#include "farshore/actions/own_streams.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/json_decode.h"

#define OWN_EDITS_MOST 6

/* A stream with the config of one in own_stream_table, apart from the edits. */
struct own_variant {
    enum own_stream like;
    const char *name;                  /* NULL: that of the table */
    struct edit edits[OWN_EDITS_MOST]; /* up to the first without a name */
};

/* Send one STREAM.INFO. True if the stream exists and accepts writes. info may be NULL; the reply replaces it. */
bool own_read(const struct own_streams_options *options, const char *stream,
              struct own_stream_report *report, struct strbuf *info);

/* Create it, and wait for its leader. Returns as own_streams_create(). */
enum fs_status own_create(const struct own_streams_options *options, const struct permit *permit,
                          const struct own_variant *variant, struct own_stream_report *report,
                          struct err *err);

/* ---- own_spread.c ---- */

/* The subjects, the subject transform and the metadata of the closed bucket. The text must outlive the variant. */
struct own_variant own_closed_bucket(const char *metadata);

/* Create the lock stream of a region. metadata: a JSON object, or NULL. */
enum fs_status own_create_lock(const struct own_streams_options *region,
                               const struct permit *permit, const char *metadata, struct err *err);

/* The metadata of a new lock stream, from the STREAM.INFO of the bucket or of another lock stream. */
void own_put_deployment(struct json_span info, struct strbuf *out);

/* The same from any of those that responds. False if none does. like gets its replicas and max_bytes. */
bool own_read_deployment(const struct own_streams_options *region, struct strbuf *out,
                         struct own_streams_options *like);

/* A variant without subjects that sources the stream with this STREAM.INFO. texts must outlive it. */
struct own_source_texts {
    char sources[2 * OWN_NAME_BYTES], first_seq[24];
};
struct own_variant own_sourcing(enum own_stream like, const char *name, struct json_span info,
                                struct own_source_texts *texts);

/* Edit the config of a STREAM.INFO, send it, and check that it is applied. */
enum fs_status own_update(const struct own_streams_options *options, const struct permit *permit,
                          struct json_span info, const struct own_variant *changes,
                          struct err *err);

static inline size_t own_edit_count(const struct own_variant *variant)
{
    size_t count = 0;
    while (count < OWN_EDITS_MOST && variant->edits[count].name != NULL) {
        count++;
    }
    return count;
}

/* The prefix of the names of a stream's copies; NULL for the lock bucket. */
static inline const char *own_copy_prefix(enum own_stream which)
{
    static const char *const prefixes[OWN_STREAM_COUNT] = {[OWN_STATE] = OWN_STATE_COPY,
                                                           [OWN_JOURNAL] = OWN_JOURNAL_COPY};
    return prefixes[which];
}

#endif
