/*
 * storage_impl.h - the storage limits that apply to a stream, for the files of core.
 */
#ifndef FARSHORE_CORE_STORAGE_IMPL_H
#define FARSHORE_CORE_STORAGE_IMPL_H

#include "core/model/model_impl.h"
#include "farshore/core/views/view_storage.h"

/* Has the server a replica of the stream, as far as that is known? */
bool storage_is_on(const struct stream_row *stream, const struct server_row *server);

struct fill_view storage_of_server(const struct server_row *server, bool is_in_memory);

/* Has its account no space for another message of the stream's usual size? */
bool storage_is_account_full(const struct model *model, const struct stream_row *stream);

#endif
