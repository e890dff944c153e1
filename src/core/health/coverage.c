/*
 * coverage.c - streams of the primary that nothing in the standby copies.
 *
 * Why:   a failover promotes what is there. A stream without a copy is lost whole, and looks well
 *        until then.
 * How:   once a second, over all streams: those that a mirror or a sourcing stream of the standby
 *        copies are marked, and of the others each keeps since when nothing copies it.
 * Rules: a mirror of that name in another domain or account may copy it: then nothing is said.
 *        Nothing is concluded while the standby's lists of streams have not been read, nor within
 *        the first seconds: a stream is made before its mirror, and lists come one by one.
 * See:   check_mirrors.c asks the same of the survey; tests/unit/core/query/test_coverage.c
 */
#include "farshore/core/view_coverage.h"

#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/tail_mirror.h"
#include "farshore/core/view_account.h"
#include "judge.h"

#define YOUNG_NS (60 * NS_PER_S) /* a stream this young may be about to get its mirror */
#define BARE_NS (10 * NS_PER_S)
#define PREFIXES 16u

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
    return strcmp(stream, "KV_FARSHORE_LOCK") == 0 || strcmp(stream, "KV_FARSHORE_STATE") == 0 ||
           strcmp(stream, "FARSHORE_JOURNAL") == 0 || tail_mirror_origin(stream) != NULL;
}

bool judge_has_told(const struct model *model, uint32_t region)
{
    uint32_t told = 0;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region != region || row->state != SERVER_UP || !row->has_jetstream) {
            continue;
        }
        if (row->streams_mono_ns == NEVER && row->leads_mono_ns == NEVER) {
            return false;
        }
        told++;
    }
    return told > 0 && judge_answers(model, region);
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

/* ---- who is copied ---- */

static bool is_listed(const char *list, const char *name)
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

enum coverage_copy coverage_copies(const struct coverage_copying *copy, const char *account,
                                   const char *stream)
{
    bool is_at_home = strcmp(copy->account, account) == 0;
    bool is_name = text_equal(copy->origin, stream);
    if (is_name && is_at_home && copy->external == NULL) {
        return COPY_MIRROR;
    }
    if (is_at_home && is_listed(copy->sources, stream)) {
        return COPY_SOURCING;
    }
    return is_name && copy->external != NULL ? COPY_ELSEWHERE : COPY_NONE;
}

static struct coverage_copying copying_of(const struct model *model, const struct stream_row *copy)
{
    struct coverage_copying out = {.account = copy->account, .sources = copy->sources};
    if (copy->mirror != ROW_NONE && !model->mirrors[copy->mirror].is_gone) {
        out.origin = model->streams[model->mirrors[copy->mirror].origin].stream;
        out.external = model->mirrors[copy->mirror].external;
    }
    return out;
}

static void mark(struct model *model, const struct coverage_copying *copy, const char *name)
{
    uint32_t origin = model_find_stream(model, copy->account, name);
    if (origin != ROW_NONE &&
        coverage_copies(copy, copy->account, model->streams[origin].stream) != COPY_NONE) {
        model->streams[origin].is_copied = true;
    }
}

static void mark_sources(struct model *model, const struct coverage_copying *copy)
{
    const char *at = copy->sources;
    size_t bytes = 0;
    for (const char *part = next_part(&at, &bytes); part != NULL; part = next_part(&at, &bytes)) {
        char name[NAME_MAX_BYTES + 1];
        text_copy(name, bytes < sizeof(name) ? bytes + 1 : sizeof(name), part);
        mark(model, copy, name);
    }
}

/* API prefixes of mirrors of the standby whose origin is elsewhere; a few serve thousands. */
struct elsewhere {
    const char *prefixes[PREFIXES];
    uint32_t count; /* above PREFIXES: not all of them are there */
};

static void note_prefix(struct elsewhere *elsewhere, const char *prefix)
{
    for (uint32_t i = 0; i < elsewhere->count && i < PREFIXES; i++) {
        if (strcmp(elsewhere->prefixes[i], prefix) == 0) {
            return;
        }
    }
    if (elsewhere->count < PREFIXES) {
        elsewhere->prefixes[elsewhere->count] = prefix;
    }
    elsewhere->count += elsewhere->count <= PREFIXES ? 1 : 0;
}

static void mark_copied(struct model *model, uint32_t standby, struct elsewhere *elsewhere)
{
    elsewhere->count = 0;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        model->streams[i].is_copied = false;
    }
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account == NULL || row->region != standby || row->gone_mono_ns != NEVER ||
            tail_mirror_origin(row->stream) != NULL) {
            continue;
        }
        struct coverage_copying copy = copying_of(model, row);
        if (copy.external != NULL) {
            model->streams[model->mirrors[row->mirror].origin].is_copied = true;
            note_prefix(elsewhere, copy.external);
        } else if (copy.origin != NULL) {
            mark(model, &copy, copy.origin);
        }
        mark_sources(model, &copy);
    }
}

/* With more prefixes than fit: each mirror of the standby. */
static bool is_named_by_any(const struct model *model, uint32_t standby,
                            const struct stream_row *row)
{
    for (uint32_t i = 0; i < model->shown_count; i++) {
        const struct stream_row *copy = &model->streams[model->mirrors[model->shown[i]].stream];
        struct coverage_copying copying = copying_of(model, copy);
        if (copy->region == standby && copy->gone_mono_ns == NEVER &&
            coverage_copies(&copying, row->account, row->stream) != COPY_NONE) {
            return true;
        }
    }
    return false;
}

/* Does a mirror copy a stream of that name elsewhere? Whether it is this one is not known. */
static bool may_be_copied(const struct model *model, const struct elsewhere *elsewhere,
                          uint32_t standby, const struct stream_row *row)
{
    for (uint32_t i = 0; i < elsewhere->count && i < PREFIXES; i++) {
        uint32_t origin = model_find_stream(model, elsewhere->prefixes[i], row->stream);
        if (origin != ROW_NONE && model->streams[origin].is_copied) {
            return true;
        }
    }
    return elsewhere->count > PREFIXES && is_named_by_any(model, standby, row);
}

/* Its mirror was promoted, and it is silent or fenced: its heir goes on, nothing is to be mirrored. */
static bool is_replaced(const struct model *model, const struct stream_row *row)
{
    return row->heir != NULL && (row->raw_before != NULL || !judge_answers(model, row->region));
}

void judge_coverage(struct model *model)
{
    const struct role_pair roles = model_roles(model);
    uint32_t primary = roles.primary;
    uint32_t standby = roles.standby;
    if (primary == ROW_NONE || standby == ROW_NONE || !judge_has_told(model, standby)) {
        return;
    }
    struct elsewhere elsewhere;
    mark_copied(model, standby, &elsewhere);
    for (uint32_t i = 0; i < model->stream_count; i++) {
        struct stream_row *row = &model->streams[i];
        bool is_origin = row->account != NULL && row->region == primary &&
                         row->mirror == ROW_NONE && row->gone_mono_ns == NEVER;
        if (!is_origin || row->is_copied || is_replaced(model, row) ||
            may_be_copied(model, &elsewhere, standby, row)) {
            row->bare_mono_ns = NEVER;
        } else if (row->bare_mono_ns == NEVER) {
            row->bare_mono_ns = model->mono_ns;
        }
    }
}

/* ---- the view ---- */

static bool is_in_accept_loss(const struct model *model, const char *account, const char *stream)
{
    char name[2 * NAME_MAX_BYTES + 2];
    const char *at = model->accept_loss;
    const char *part = NULL;
    size_t bytes = 0;
    if (at == NULL) {
        return false;
    }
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

bool judge_is_loss_accepted(const struct model *model, const struct stream_row *row)
{
    return is_in_accept_loss(model, row->account, row->stream) ||
           is_in_accept_loss(model, view_account_key(model, row->account), row->stream);
}

/* For so long that its mirror would be there: one is made before the other, lists come in parts. */
static bool is_bare(const struct model *model, const struct stream_row *row)
{
    bool is_young = row->created_ns <= 0 || model->at_ns - row->created_ns < YOUNG_NS;
    return row->bare_mono_ns != NEVER &&
           model_age(model, row->bare_mono_ns) >= (is_young ? BARE_NS : model->interval_ns);
}

void view_coverage(const struct model *model, struct coverage_view *out)
{
    const struct role_pair roles = model_roles(model);
    uint32_t primary = roles.primary;
    uint32_t standby = roles.standby;
    memset(out, 0, sizeof(*out));
    out->primary = primary != ROW_NONE ? model->regions[primary].name : NULL;
    out->standby = standby != ROW_NONE ? model->regions[standby].name : NULL;
    out->is_known = primary != ROW_NONE && standby != ROW_NONE && judge_has_told(model, standby);
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account == NULL || !is_bare(model, row) || coverage_is_own(row->stream) ||
            judge_is_loss_accepted(model, row)) {
            continue;
        }
        if (out->bare++ == 0) {
            out->account = row->account;
            out->stream = row->stream;
        }
    }
}
