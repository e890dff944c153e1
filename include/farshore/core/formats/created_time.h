/*
 * created_time.h - how exact a stream's creation time is.
 */
#ifndef FARSHORE_CORE_CREATED_TIME_H
#define FARSHORE_CORE_CREATED_TIME_H

#include "farshore/base/duration.h"

/* A restarted server reports when it created its own replica, a moment after the stream's time. */
#define CREATED_BLUR_NS (2 * NS_PER_S)

#endif
