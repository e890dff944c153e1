/*
 * copy_contact.h - the contact of a queue's copy, which no server reports (core/formats/queue_copy.h).
 *
 * A copy is in contact while it advances, or has lacked no job for longer than the observer needs to notice one.
 */
#ifndef FARSHORE_CORE_COPY_CONTACT_H
#define FARSHORE_CORE_COPY_CONTACT_H

#include "core/model/model_impl.h"

/* After a sample of any stream: if it is such a copy, report on it as a mirror's leader does. */
void queue_copy_note_sample(struct model *model, const struct stream_row *copy);

#endif
