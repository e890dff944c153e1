/* Replaced by event.h. */
#include "farshore/core/event.h"
