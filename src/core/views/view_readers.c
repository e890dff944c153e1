/*
 * view_readers.c - the readers of an origin that keep their own position in it.
 *
 * See: include/farshore/core/view_readers.h
 */
#include "farshore/core/view_readers.h"

#include "core/health/applications.h"
#include "farshore/core/view_account.h"
#include "farshore/core/wide.h"

struct readers_view view_readers(const struct model *model, const char *region, const char *account,
                                 const char *stream)
{
    if (region == NULL || account == NULL || stream == NULL) {
        return (struct readers_view){0};
    }
    const struct application_list_row *list = application_list_find(model, region, true);
    const struct application_row *ordered =
        application_find(model, (struct application_key){region, view_account_key(model, account),
                                                         stream, APPLICATION_ORDERED});
    return (struct readers_view){
        .is_known = list != NULL && list->first_at_ns > 0,
        .ordered = ordered != NULL ? (uint32_t)wide_later(ordered->count, ordered->usual) : 0};
}
