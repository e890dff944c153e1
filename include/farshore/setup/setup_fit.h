/*
 * setup_fit.h - size the streams that `farshore setup` would create, and find those that do not fit.
 *
 * Source  docs/guide/mirrors.md "Space for the second copy"
 */
#ifndef FARSHORE_SETUP_SETUP_FIT_H
#define FARSHORE_SETUP_SETUP_FIT_H

#include "farshore/setup/setup_report.h"

/*
 * Give each missing tail mirror, and each missing mirror of a queue, its max_bytes. What does not
 * fit becomes FAILED, with the numbers and the remedy. Sets own_servers, own_bytes and shortages.
 * Unattended, the budget applies too, `excess` is set, and a work queue without the opt-in is SKIPPED.
 *
 * Returns  ST_OK; ST_REFUSED: farshore's own streams do not fit; ST_NO_MEMORY.
 */
enum fs_status setup_fit(struct setup_state *state, struct err *err);

/*
 * The max_bytes, up to `most`, that each of `count` new file streams can have in the account.
 * 0: it has no place for them. The servers' space is not considered.
 */
int64_t setup_fit_streams(const struct setup_facts *facts, const struct setup_account *account,
                          unsigned replicas, unsigned count, int64_t most);

#endif
