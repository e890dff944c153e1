/*
 * view_account_api.h - a deployment that is watched through an account's own JetStream API.
 *
 * The model then has no servers, links or meta peers to show: their views are empty.
 */
#ifndef FARSHORE_CORE_VIEW_ACCOUNT_API_H
#define FARSHORE_CORE_VIEW_ACCOUNT_API_H

#include <stddef.h>

#include "farshore/core/model/model.h"

/* What every output says in place of servers, links and meta peers. */
#define NO_SYSTEM_ACCOUNT_TEXT "not available without the system account"

bool view_has_system_account(const struct model *model);

/* Why some of the account's streams may be unknown; NULL when there is no such reason. Borrowed. */
const char *view_account_api_problem(const struct model *model);

/* Has the region responded lately, by its servers or by the account's API? */
bool view_region_responds(const struct model *model, size_t region_index);

/* Has every region that responds listed its streams? */
bool view_has_read_streams(const struct model *model);

/* A region's servers that respond; without the system account, as many as its streams' replicas prove. */
unsigned view_region_capacity(const struct model *model, size_t region_index);

#endif
