/*
 * api_erase.c - see api_erase.h.
 *
 * Facts: a purge with a `seq` below 2 empties the stream. A delete without no_erase rewrites a whole block.
 */
#include "api_erase.h"

#include <string.h>

#include "api_impl.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/small_json.h"

enum fs_status api_erase(struct api *api, const struct permit *permit,
                         const struct api_erasure *erasure, struct api_reply *reply,
                         struct err *err)
{
    const char *filter = erasure->subject;
    if (erasure->seq == 0 || erasure->seq >= INT64_MAX ||
        (filter != NULL && (filter[0] == '\0' || strpbrk(filter, "*>") != NULL))) {
        return err_set(err, ST_INVALID, "an erasure needs a sequence, and a literal subject");
    }
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    if (erasure->is_purge) {
        JSON_PUT(&body, JSON_UINT("seq", erasure->seq + 1),
                 JSON_IF(filter != NULL, JSON_TEXT("filter", filter)));
    } else {
        JSON_PUT(&body, JSON_UINT("seq", erasure->seq), JSON_BOOL("no_erase", true));
    }
    const struct api_request request = {
        .region = erasure->region,
        .subject = JS_SUBJECT(erasure->is_purge ? JS_STREAM_PURGE : JS_MSG_DELETE, erasure->stream),
        .body = body.text};
    enum fs_status status =
        body.has_failed ? err_set(err, ST_NO_MEMORY, "out of memory") : permit_check(permit, err);
    status = status == ST_OK ? api_send(api, &request, reply, err) : status;
    strbuf_destroy(&body);
    return status;
}
