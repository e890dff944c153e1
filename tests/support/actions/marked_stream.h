/*
 * marked_stream.h - a stream whose server wrote by itself, in place of one that is read: for tests of who looks past that.
 *
 * The linker puts it in the place of stream_reader.h (CMakeLists.txt).
 */
#ifndef FARSHORE_TESTS_ACTIONS_MARKED_STREAM_H
#define FARSHORE_TESTS_ACTIONS_MARKED_STREAM_H

#include <stdint.h>

/* Its messages up to this one are markers of keys that ended; 0 none. */
extern uint64_t marked_last;

#endif
