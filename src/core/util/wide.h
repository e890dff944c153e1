/*
 * wide.h - the name under which core includes farshore/core/wide.h.
 */
#ifndef FARSHORE_CORE_UTIL_WIDE_H
#define FARSHORE_CORE_UTIL_WIDE_H

#include "farshore/core/wide.h"

#endif
