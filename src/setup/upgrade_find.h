/*
 * upgrade_find.h - the tests of upgrade_find.c that a replacement repeats with newer facts.
 */
#ifndef FARSHORE_SETUP_UPGRADE_FIND_H
#define FARSHORE_SETUP_UPGRADE_FIND_H

#include "farshore/setup/setup_upgrade.h"
#include "setup_room.h"

#define UPGRADE_MISFIT "its temporary copy does not fit: "

/* Has a run to finish with the row's origin? Then `why` says so. */
bool upgrade_is_in_run(const struct setup_facts *facts, const struct setup_upgrade *row,
                       char why[ERR_TEXT_BYTES]);

/* Book the row's move copy in a room of these facts. If it does not fit, `why` has the numbers. */
bool upgrade_book_copy(struct setup_room *room, const struct setup_facts *facts,
                       const struct setup_upgrade *row, char why[ERR_TEXT_BYTES]);

#endif
