/*
 * store_subject.h - subject filters and transforms, for messages that a server had yet to store.
 */
#ifndef FARSHORE_STORE_STORE_SUBJECT_H
#define FARSHORE_STORE_STORE_SUBJECT_H

#include "farshore/base/strbuf.h"

bool store_subject_matches(const char *filter, const char *subject);

/*
 * Append the subject that a stream with this transform stores. An empty dest is no transform, and an
 * empty source matches all. False if dest has a function other than wildcard() and partition().
 */
bool store_subject_transform(const char *source, const char *dest, const char *subject,
                             struct strbuf *out);

#endif
