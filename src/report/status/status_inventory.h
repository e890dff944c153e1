/*
 * status_inventory.h - a stream's fate as JSON, which `status` and `plan` print alike.
 */
#ifndef FARSHORE_REPORT_STATUS_INVENTORY_H
#define FARSHORE_REPORT_STATUS_INVENTORY_H

#include "farshore/core/health/fate.h"
#include "farshore/core/util/json_out.h"

/* Write the members of an object that is open. */
void fate_json(const struct stream_fate *fate, struct json_out *out);

#endif
