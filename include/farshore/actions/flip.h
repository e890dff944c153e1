/*
 * flip.h - print the request that a DO_FLIP step would send.
 */
#ifndef FARSHORE_ACTIONS_FLIP_H
#define FARSHORE_ACTIONS_FLIP_H

#include "farshore/actions/run.h"

/*
 * Append the request of a plan's step as its provider would get it, without secrets. Sends nothing.
 *
 * Returns  ST_OK; ST_NOT_FOUND without that provider; as provider_print().
 */
enum fs_status flip_print(const struct plan_step *step, const struct run_provider *providers,
                          size_t count, struct strbuf *out, struct err *err);

#endif
