/*
 * guard_docs.h - docs/reference/guards.md, from the guards' descriptors.
 */
#ifndef FARSHORE_TESTS_GUARD_DOCS_H
#define FARSHORE_TESTS_GUARD_DOCS_H

#include "farshore/base/strbuf.h"

void guard_print_docs(struct strbuf *out);

#endif
