/*
 * step_setup.h - the step that creates farshore's own streams, as the executor sees it.
 *
 * The executor needs the lock, so its caller sends this step's requests before (own_streams.h), and
 * writes them into the journal. What is left here is to read the result back.
 */
#ifndef FARSHORE_ACTIONS_STEP_SETUP_H
#define FARSHORE_ACTIONS_STEP_SETUP_H

#include "step.h"

enum step_truth step_look_setup(struct stepping *stepping);

#endif
