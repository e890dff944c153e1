/*
 * edges.c - the edges that are connected to each region, and their copies of its origins.
 *
 * Edges:  a row for each server name and account, and one for the account's total.
 * Copies: a mirror or source reads through a consumer of its origin, which need not say whose it is. So the
 *         copies on edges are those that the deployment's own do not account for. A row's `count` may be
 *         too high, as it subtracts only own copies with contact. Its `usual` count is the baseline of a
 *         move and must not be: it subtracts all, and waits until a new one would have been listed.
 * See:    applications.c; tests/unit/core/health/regions/test_edges.c
 */
#include "edges.h"

#include <string.h>

#include "core/health/consumers/applications.h"
#include "core/health/judge.h"
#include "core/health/sourcing/sourcing_rows.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"

#define CONTACT_NS (10 * NS_PER_S) /* a consumer outlasts its mirror's contact by this time */
#define CONNECTED_NS NS_PER_MINUTE /* more than the longest round of edges */
#define NAMES_BYTES 256

/* ---- edges ---- */

struct application_row *edges_total(const struct model *model, const char *region,
                                    const char *account_key)
{
    return application_find(
        model,
        (struct application_key){region, account_key, APPLICATION_OF_EDGE, APPLICATION_ALL_EDGES});
}

static bool is_total(const struct application_row *row)
{
    return text_equal(row->name, APPLICATION_ALL_EDGES);
}

void edges_note_edge(struct model *model, const struct evt_edge *event)
{
    const struct application_key key = {event->cluster, event->account_key, APPLICATION_OF_EDGE,
                                        event->name != NULL ? event->name : APPLICATION_ALL_EDGES};
    struct application_row *row =
        model->applications.move_count > 0 ? application_take(model, key) : NULL;
    if (row == NULL) {
        return;
    }
    if (row->first_at_ns == 0) {
        row->first_at_ns = model->at_ns;
        model->changes++; /* the observer saves it soon */
    }
    applications_note_use(model, row, event->count, event->count);
}

static int64_t first_seen_anywhere(const struct model *model, const struct application_row *row)
{
    int64_t first_at_ns = row->first_at_ns;
    for (uint32_t i = 0; i < model->region_count; i++) {
        const struct application_row *other = application_find(
            model, (struct application_key){model->regions[i].name, row->account_key, row->stream,
                                            row->name});
        if (other != NULL && other->first_at_ns > 0 && other->first_at_ns < first_at_ns) {
            first_at_ns = other->first_at_ns;
        }
    }
    return first_at_ns;
}

void edges_date_totals(struct model *model)
{
    struct application_row *rows = model->applications.rows;
    struct application_move_row *move = model->applications.moves;
    for (uint32_t i = 0; model->applications.move_count > 0 && i < model->applications.count; i++) {
        if (application_kind_of(&rows[i]) == APPLICATION_EDGE && is_total(&rows[i])) {
            move->edge_at_ns = wide_later(move->edge_at_ns, rows[i].seen_at_ns);
            rows[i].first_at_ns = 1; /* as for edges that are only counted */
        }
    }
    for (uint32_t i = 0; i < model->applications.count; i++) {
        struct application_row *total =
            application_kind_of(&rows[i]) == APPLICATION_EDGE && !is_total(&rows[i])
                ? edges_total(model, rows[i].region, rows[i].account_key)
                : NULL;
        if (total != NULL) {
            total->first_at_ns =
                wide_later(total->first_at_ns, first_seen_anywhere(model, &rows[i]));
        }
    }
}

bool edges_is_shown(const struct model *model, const struct application_row *row)
{
    const struct application_row *total = edges_total(model, row->region, row->account_key);
    return is_total(row) == (total != NULL && total->usual > EDGES_NAMED_MOST);
}

bool edges_would_be_listed(const struct model *model, const char *region,
                           const struct application_row *row)
{
    const struct application_row *total = edges_total(model, region, row->account_key);
    return is_total(row) || total == NULL || total->count <= EDGES_NAMED_MOST;
}

bool edges_are_connected(const struct model *model)
{
    return model->applications.move_count > 0 &&
           model->at_ns < wide_add(model->applications.moves->edge_at_ns, CONNECTED_NS);
}

/* ---- copies ---- */

struct own_copies {
    int64_t all, in_contact;
    int64_t contact_after_ns; /* monotonic */
};

static void count_own(struct own_copies *own, int64_t contact_mono_ns)
{
    own->all++;
    own->in_contact += contact_mono_ns != NEVER && contact_mono_ns > own->contact_after_ns ? 1 : 0;
}

/* Does the API prefix lead to another account? A JetStream domain's does not. */
static bool is_import(const char *external)
{
    return external != NULL && js_subject_after(external, JS_PREFIX) == NULL;
}

/* The model has no row for its source. One that is held copies nothing. */
static const struct stream_row *find_tail_mirror(const struct model *model,
                                                 const struct stream_row *origin)
{
    char name[STREAM_NAME_BYTES];
    uint32_t at = tail_mirror_name(origin->stream, name)
                      ? model_find_stream(model, origin->account, name)
                      : ROW_NONE;
    const struct stream_row *row = at != ROW_NONE ? &model->streams[at] : NULL;
    return row != NULL && row->gone_mono_ns == NEVER &&
                   !tail_mirror_is_held(json_span_text(row->raw_config), NULL)
               ? row
               : NULL;
}

static struct own_copies count_own_copies(const struct model *model, uint32_t at, int64_t readers)
{
    const struct stream_row *origin = &model->streams[at];
    int64_t late_ns = wide_scale(judge_streams_interval(model, origin->region), MISSES, 1);
    struct own_copies own = {.contact_after_ns = model->mono_ns - CONTACT_NS - late_ns};
    uint32_t first = 0, sources = sourcing_find(model, origin, &first);
    for (uint32_t i = origin->first_mirror; i != ROW_NONE; i = model->mirrors[i].sibling) {
        if (!model->mirrors[i].is_gone) {
            count_own(&own, model->mirrors[i].contact_mono_ns);
        }
    }
    for (uint32_t i = first; i < first + sources; i++) {
        count_own(&own, model->sourcing.rows[i].contact_mono_ns);
    }
    const struct stream_row *tail = find_tail_mirror(model, origin);
    if (tail != NULL) {
        count_own(&own, tail->sample_mono_ns);
    }
    /* Those in other accounts know the origin only by its name. */
    for (uint32_t i = 0; own.in_contact < readers && i < model->sourcing.count; i++) {
        const struct sourcing_row *row = &model->sourcing.rows[i];
        if ((i < first || i >= first + sources) && is_import(row->external) &&
            text_equal(row->origin, origin->stream)) {
            count_own(&own, row->contact_mono_ns);
        }
    }
    for (uint32_t i = 0; own.in_contact < readers && i < model->mirror_count; i++) {
        const struct mirror_row *row = &model->mirrors[i];
        if (is_import(row->external) && !row->is_gone && row->origin != at &&
            row->origin != ROW_NONE &&
            text_equal(model->streams[row->origin].stream, origin->stream)) {
            count_own(&own, row->contact_mono_ns);
        }
    }
    return own;
}

static bool is_of_region(const struct model *model, const char *name, size_t length)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        const char *domain = model->regions[i].wiring.domain_name;
        size_t bytes = domain != NULL ? strlen(domain) : length;
        if (bytes < length && strncmp(name, domain, bytes) == 0 && name[bytes] == '/') {
            return true;
        }
    }
    return false;
}

/* Copy the names whose domain is no region's, and return their number. */
static int64_t take_outside(const struct model *model, const char *names, char out[NAMES_BYTES])
{
    int64_t count = 0;
    size_t used = 0;
    for (const char *at = names; at != NULL && *at != '\0'; at += strspn(at, " ")) {
        size_t length = strcspn(at, " ");
        if (length > 0 && !is_of_region(model, at, length) && used + length + 2 <= NAMES_BYTES) {
            out[used] = ' ';
            used += count++ > 0 ? 1 : 0;
            memcpy(out + used, at, length);
            used += length;
        }
        at += length;
    }
    out[used] = '\0';
    return count;
}

/* Until then, the deployment's own copies would pass for those of edges. */
static bool are_streams_listed(const struct model *model)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name != NULL && row->state == SERVER_UP && row->has_jetstream &&
            !server_has_listed(row)) {
            return false;
        }
    }
    return true;
}

static bool note_copies_listed(struct model *model, const struct region_row *home)
{
    struct application_list_row *list =
        application_list_take(model, home->name, APPLICATION_EDGE_COPY);
    if (list != NULL) {
        list->at_ns = model->at_ns;
        if (list->first_at_ns == 0 && home->verdict <= VERDICT_DEGRADED) {
            list->first_at_ns = model->at_ns;
        }
    }
    return list != NULL;
}

void edges_note_copies(struct model *model, const struct evt_edge_copies *event)
{
    uint32_t at = model_find_stream(model, event->account, event->stream);
    if (model->applications.move_count == 0 || at == ROW_NONE ||
        model->streams[at].region == ROW_NONE || coverage_is_own(event->stream) ||
        !are_streams_listed(model) ||
        !note_copies_listed(model, &model->regions[model->streams[at].region])) {
        return;
    }
    const struct stream_row *stream = &model->streams[at];
    const struct application_key key = {model->regions[stream->region].name,
                                        view_account_key(model, stream->account), stream->stream,
                                        APPLICATION_COPIES};
    char mirrors[NAMES_BYTES], sources[NAMES_BYTES];
    int64_t named =
        take_outside(model, event->mirrors, mirrors) + take_outside(model, event->sources, sources);
    const struct own_copies own = count_own_copies(model, at, event->count);
    int64_t count = wide_later(named, wide_count(event->count) - own.in_contact);
    int64_t settled = wide_later(named, wide_count(event->settled) - own.all);
    struct application_row *row =
        count > 0 ? application_take(model, key) : application_find(model, key);
    if (row == NULL) {
        return;
    }
    if (count > 0 && row->count == 0 && row->usual == 0) {
        model->changes++; /* the observer saves it soon */
    }
    if (settled >= row->usual) {
        model_set_text(model, &row->mirrors, mirrors[0] != '\0' ? mirrors : NULL);
        model_set_text(model, &row->sources, sources[0] != '\0' ? sources : NULL);
    }
    /* A mirror does not move, so its copies belong in no baseline. */
    applications_note_use(model, row, count, stream->mirror == ROW_NONE ? settled : 0);
}
