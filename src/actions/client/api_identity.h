/*
 * api_identity.h - register the origins that a run has deleted with the API client.
 *
 * Why:   a server applies a delete some time after the meta leader has confirmed it, and until then
 *        responds for the old stream and its consumers.
 */
#ifndef FARSHORE_ACTIONS_API_IDENTITY_H
#define FARSHORE_ACTIONS_API_IDENTITY_H

#include "farshore/actions/api.h"

/* From deleted_ns (UTC) on, the name belongs to `region`, and the replies of older replicas elsewhere
 * are ignored. Any thread; api may be NULL. */
void api_note_origin_deleted(struct api *api, const char *region, const char *stream,
                             int64_t deleted_ns);

/* At the end of a run, because a later one may move the streams back. Any thread; api may be NULL. */
void api_forget_deleted_origins(struct api *api);

#endif
