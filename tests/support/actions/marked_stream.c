/*
 * marked_stream.c - each message of the range that is asked for, a marker or without headers.
 *
 * See: marked_stream.h
 */
#include "marked_stream.h"

#include "actions/streams/stream_reader.h"

uint64_t marked_last;
static uint64_t next_seq, last_seq;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_stream_reader_open(struct stream_reader **out, struct api *api,
                                         const struct stream_range *range, struct err *err);
enum fs_status __wrap_stream_reader_next(struct stream_reader *reader, struct stream_message *out,
                                         struct err *err);
void __wrap_stream_reader_close(struct stream_reader *reader);

enum fs_status __wrap_stream_reader_open(struct stream_reader **out, struct api *api,
                                         const struct stream_range *range, struct err *err)
{
    (void)api;
    (void)err;
    *out = NULL;
    next_seq = range->first;
    last_seq = range->last;
    return ST_OK;
}

enum fs_status __wrap_stream_reader_next(struct stream_reader *reader, struct stream_message *out,
                                         struct err *err)
{
    static const char marker[] = "Nats-Marker-Reason\0MaxAge";
    (void)reader;
    (void)err;
    *out = (struct stream_message){.seq = next_seq,
                                   .headers = marker,
                                   .header_bytes = next_seq <= marked_last ? sizeof(marker) : 0};
    return next_seq++ <= last_seq ? ST_OK : ST_END;
}

void __wrap_stream_reader_close(struct stream_reader *reader)
{
    (void)reader;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */
