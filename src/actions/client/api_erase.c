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

enum fs_status api_put_erasure(const struct api_erasure *erasure, struct strbuf *body,
                               struct err *err)
{
    const char *filter = erasure->subject;
    if (erasure->seq == 0 || erasure->seq >= INT64_MAX ||
        (filter != NULL && (filter[0] == '\0' || strpbrk(filter, "*>") != NULL))) {
        return err_set(err, ST_INVALID, "an erasure needs a sequence, and a literal subject");
    }
    if (erasure->is_purge) {
        JSON_PUT(body, JSON_UINT("seq", erasure->seq + 1),
                 JSON_IF(filter != NULL, JSON_TEXT("filter", filter)));
    } else {
        JSON_PUT(body, JSON_UINT("seq", erasure->seq), JSON_BOOL("no_erase", !erasure->overwrites));
    }
    return strbuf_check(body, err);
}

enum fs_status api_erase(struct api *api, const struct permit *permit,
                         const struct api_erasure *erasure, struct api_reply *reply,
                         struct err *err)
{
    TEXT_BUF(body);
    enum fs_status status = api_put_erasure(erasure, &body, err);
    const struct api_request request = {
        .region = erasure->region, .subject = API_ERASURE_SUBJECT(erasure), .body = body.text};
    TRY(status);
    TRY(permit_check(permit, err));
    return api_send(api, &request, reply, err);
}
