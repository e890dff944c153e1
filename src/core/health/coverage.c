/*
 * coverage.c - which streams need a copy in the standby, and whether a region has listed its streams.
 *
 * See: src/core/fate for what becomes of each stream; tests/unit/core/query/test_coverage.c
 */
#include "farshore/core/view_coverage.h"

#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/move.h"
#include "farshore/core/tail_mirror.h"
#include "farshore/core/view_account.h"
#include "judge.h"

bool coverage_accepts(const char *entry, size_t bytes, const char *name)
{
    size_t name_bytes = strlen(name);
    if (bytes > 0 && entry[bytes - 1] == '*') {
        return name_bytes >= bytes - 1 && memcmp(entry, name, bytes - 1) == 0;
    }
    return bytes == name_bytes && memcmp(entry, name, bytes) == 0;
}

bool coverage_is_own(const char *stream)
{
    /* This runs for every stream in every frame, and the first letter settles most names. */
    if (stream[0] != 'K' && stream[0] != 'F' && stream[0] != TAIL_MIRROR_PREFIX[0]) {
        return false;
    }
    return strcmp(stream, "KV_FARSHORE_LOCK") == 0 || strcmp(stream, "KV_FARSHORE_STATE") == 0 ||
           strcmp(stream, "FARSHORE_JOURNAL") == 0 || tail_mirror_origin(stream) != NULL ||
           move_is_trial(stream);
}

bool judge_has_reported(const struct model *model, uint32_t region)
{
    uint32_t reported = 0;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region != region || row->state != SERVER_UP || !row->has_jetstream) {
            continue;
        }
        if (row->streams_mono_ns == NEVER && row->leads_mono_ns == NEVER) {
            return false;
        }
        reported++;
    }
    return reported > 0 && judge_answers(model, region);
}

/* The next of the texts joined by blanks; NULL after the last. */
static const char *next_part(const char **at, size_t *bytes)
{
    const char *part = *at;
    if (part == NULL || *part == '\0') {
        return NULL;
    }
    const char *end = strchr(part, ' ');
    *bytes = end != NULL ? (size_t)(end - part) : strlen(part);
    *at = end != NULL ? end + 1 : NULL;
    return part;
}

bool coverage_lists(const char *list, const char *name)
{
    size_t length = strlen(name);
    size_t bytes = 0;
    for (const char *part = next_part(&list, &bytes); part != NULL;
         part = next_part(&list, &bytes)) {
        if (bytes == length && memcmp(part, name, length) == 0) {
            return true;
        }
    }
    return false;
}

/* ---- accepted loss ---- */

static bool is_in_accept_loss(const struct model *model, const char *account, const char *stream)
{
    char name[2 * NAME_MAX_BYTES + 2];
    const char *at = model->accept_loss;
    const char *part = NULL;
    size_t bytes = 0;
    text_copy(name, sizeof(name), account);
    size_t length = strlen(name);
    text_copy(name + length, sizeof(name) - length, "/");
    length = strlen(name);
    text_copy(name + length, sizeof(name) - length, stream);
    while ((part = next_part(&at, &bytes)) != NULL) {
        if (coverage_accepts(part, bytes, name)) {
            return true;
        }
    }
    return false;
}

bool judge_is_loss_accepted(const struct model *model, const char *account, const char *stream)
{
    return model->accept_loss != NULL && model->accept_loss[0] != '\0' &&
           (is_in_accept_loss(model, account, stream) ||
            is_in_accept_loss(model, view_account_key(model, account), stream));
}
