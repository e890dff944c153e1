/*
 * event_codec_impl.h - one field of an event to JSON and back, for the codecs.
 */
#ifndef FARSHORE_CORE_EVENT_CODEC_IMPL_H
#define FARSHORE_CORE_EVENT_CODEC_IMPL_H

#include "farshore/core/events/event_codec.h"
#include "farshore/core/events/event_table.h"
#include "farshore/core/util/json.h"

/* ,"name": */
void codec_put_key(struct strbuf *buf, const char *name);

/* ,"name":value; an absent text is null. */
void codec_put_field(struct strbuf *buf, const struct event *event,
                     const struct event_field *field);

/* The type that the line names; false with the reason. */
bool codec_find_type(const char *line, size_t length, enum event_type *type, struct err *err);

/* Does the line name a type at all? */
bool codec_has_type(const char *line, size_t length);

/* The field that the reader's key names; NULL none. */
const struct event_field *codec_find_field(const struct json_reader *in,
                                           const struct event_info *info);

/* Read the value after the key into a field of event, whose type must be set. */
enum fs_status codec_take_value(struct json_reader *in, struct event *event,
                                const struct event_field *field, struct event_texts *texts,
                                struct err *err);

#endif
