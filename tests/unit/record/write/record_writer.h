/*
 * record_writer.h - what record_writer.c tells.
 */
#ifndef FARSHORE_TESTS_RECORD_WRITER_H
#define FARSHORE_TESTS_RECORD_WRITER_H

#include <stdint.h>

enum told_kind {
    TOLD_PUT,
    TOLD_SYNCED,
};

struct reported {
    enum told_kind kind;
    uint64_t seq;
    int64_t mono_ns; /* CLOCK_MONOTONIC */
};

#endif
