/*
 * array.h - the length of an array.
 */
#ifndef FARSHORE_BASE_ARRAY_H
#define FARSHORE_BASE_ARRAY_H

#include <stddef.h>

#define ARRAY_COUNT(array) (sizeof(array) / sizeof((array)[0]))

#endif
