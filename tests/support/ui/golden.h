/*
 * golden.h - a drawing against its file.
 */
#ifndef FARSHORE_TESTS_GOLDEN_H
#define FARSHORE_TESTS_GOLDEN_H

#include "farshore/base/strbuf.h"

/* Fail when got is not what FS_GOLDEN_DIR/name.txt holds; FS_GOLDEN_UPDATE writes it first. */
void golden_compare(const char *name, const struct strbuf *got);

#endif
