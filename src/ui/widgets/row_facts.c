/*
 * row_facts.c - gather each stream's mirrors and sources under the stream's own name.
 *
 * A stream is listed if it has a copy, has been moved, or would be affected by a failover. Each is read
 * once, together with its copies, because thousands of streams do not fit in the processor's cache.
 *
 * See: tests/unit/ui/widgets/test_rows.c
 */
#include "row_facts.h"

#include "farshore/base/text.h"
#include "farshore/core/views/view_sourcing.h"
#include "farshore/core/views/view_streams.h"
#include "farshore/core/views/view_topology.h"

enum {
    MERIT_LOCAL_SOURCE = 1,
    MERIT_SOURCE,
    MERIT_INTERIM,
    MERIT_MIRROR,
    MERIT_CHOSEN,
};

/* Copies have numbers from 1: first the mirrors, then the sources. 0 ends a list. */
struct copy_lists {
    uint32_t *first; /* by the index of their origin */
    uint32_t *next;  /* by a copy's number */
    uint32_t mirrors, sources;
    bool
        shows_local; /* a source within one region matters only where streams are built from them */
};

static bool read_stream(const struct model *model, const struct fate_options *failover,
                        size_t index, struct row_facts *out)
{
    struct stream_state_view stream;
    struct stream_fate fate;

    if (!view_stream_state(model, index, &stream)) {
        return false;
    }
    *out = (struct row_facts){.index = index, .is_listed = stream.is_paired, .stream = stream};
    bool may_fail_over =
        out->stream.region == NULL || text_equal(out->stream.region, failover->from);
    if ((out->is_listed || may_fail_over) && view_fate_brief(model, index, failover, &fate)) {
        out->is_listed = out->fate.is_known = true;
        out->fate.action = fate.action;
        out->fate.level = fate.level;
        out->fate.reasons = fate.reasons;
        out->fate.copy = fate.action == FATE_SOURCED ? fate.sourcer : fate.mirror;
    }
    return true;
}

static void add_copy(struct row_facts *facts, struct row_copy copy)
{
    struct row_copy other = copy;

    facts->is_listed = true;
    facts->copies += copy.is_interim ? 0 : 1;
    copy.merit = text_equal(copy.name, facts->fate.copy) ? MERIT_CHOSEN : copy.merit;
    if (copy.merit > facts->copy.merit) {
        other = facts->copy;
        facts->copy = copy;
    }
    if (other.kind != ROW_OF_STREAM && !other.is_interim && other.state != MIRROR_CAUGHT_UP &&
        (!facts->has_lagging_copy || other.state == MIRROR_STALLED)) {
        facts->has_lagging_copy = true;
        facts->lagging_state = other.state;
    }
}

static void add_mirror(const struct model *model, struct mirror_rows *rows, uint32_t index,
                       struct row_facts *facts)
{
    struct mirror_brief view;

    view_mirror_brief(model, index, &view);
    bool is_interim = view_stream_is_interim(model, view.stream_index);
    rows->mirrors += is_interim ? 0 : 1;
    rows->states[view.state] += is_interim ? 0 : 1;
    add_copy(facts, (struct row_copy){.account = view.account,
                                      .name = view.stream,
                                      .region = view.region,
                                      .kind = ROW_OF_MIRROR,
                                      .index = index,
                                      .state = view.state,
                                      .severity = view.severity,
                                      .merit = is_interim ? MERIT_INTERIM : MERIT_MIRROR,
                                      .is_healthy = view.is_healthy,
                                      .is_interim = is_interim});
}

/* If the facts are of no stream, they take the name that the source has for its origin. */
static void add_source(const struct model *model, struct mirror_rows *rows, uint32_t index,
                       bool shows_local, struct row_facts *facts)
{
    struct source_view view;

    view_source(model, index, &view);
    if (view.is_local && !shows_local) {
        return;
    }
    if (facts->index == VIEW_NO_STREAM) {
        facts->stream =
            (struct stream_state_view){.stream = view.origin, .progress.state = ACT_STEP_DONE};
    }
    rows->has_sources = true;
    add_copy(facts, (struct row_copy){.account = view.account,
                                      .name = view.stream,
                                      .region = view.region,
                                      .kind = ROW_OF_SOURCE,
                                      .index = index,
                                      .state = view.state,
                                      .severity = severity_of_mirror(view.state),
                                      .merit = view.is_local ? MERIT_LOCAL_SOURCE : MERIT_SOURCE,
                                      .is_healthy = view.state == MIRROR_CAUGHT_UP &&
                                                    !view.is_origin_replaced});
}

/* Each list is in the order of the numbers. */
static void link_copies(const struct model *model, const struct copy_lists *lists)
{
    for (uint32_t copy = lists->mirrors + lists->sources; copy > 0; copy--) {
        size_t origin = copy > lists->mirrors ? view_source_origin(model, copy - 1 - lists->mirrors)
                                              : view_mirror_origin(model, copy - 1);
        if (origin != VIEW_NO_STREAM) {
            lists->next[copy] = lists->first[origin];
            lists->first[origin] = copy;
        }
    }
}

static void add_copies(const struct model *model, struct mirror_rows *rows,
                       const struct copy_lists *lists, struct row_facts *facts)
{
    for (uint32_t copy = lists->first[facts->index]; copy != 0; copy = lists->next[copy]) {
        if (copy > lists->mirrors) {
            add_source(model, rows, copy - 1 - lists->mirrors, lists->shows_local, facts);
        } else {
            add_mirror(model, rows, copy - 1, facts);
        }
    }
}

/* Not if it is unseen, an interim copy, or one of farshore's own streams. */
static bool is_origin_known(const struct model *model, uint32_t source)
{
    struct stream_state_view stream;
    size_t origin = view_source_origin(model, source);

    return origin != VIEW_NO_STREAM && view_stream_state(model, origin, &stream);
}

bool row_facts_each(const struct model *model, struct mirror_rows *rows, row_facts_visit *visit,
                    void *context)
{
    struct copy_lists lists = {.mirrors = (uint32_t)view_mirrors(model),
                               .sources = (uint32_t)view_sources(model)};
    size_t streams = view_stream_slots(model);
    size_t links = streams + 1 + lists.mirrors + lists.sources;
    struct row_facts facts;

    lists.first = alloc_zeroed(rows->alloc, links, sizeof(*lists.first));
    if (lists.first == NULL) {
        return false;
    }
    lists.next = lists.first + streams;
    lists.shows_local = lists.sources > 0 && view_topology(model) == TOPOLOGY_VIRTUAL_STREAMS;
    link_copies(model, &lists);
    for (size_t i = 0; i < streams; i++) {
        if (!read_stream(model, &rows->failover, i, &facts)) {
            continue;
        }
        add_copies(model, rows, &lists, &facts);
        if (facts.is_listed) {
            facts.traffic = view_stream_traffic(model, i);
            facts.writes = view_stream_writes(model, facts.traffic.writer).state;
            facts.readers = view_stream_reader_trouble(model, facts.traffic.writer);
            visit(context, &facts);
        }
    }
    for (uint32_t i = 0; i < lists.sources; i++) {
        facts = (struct row_facts){.index = VIEW_NO_STREAM};
        if (!is_origin_known(model, i)) {
            add_source(model, rows, i, lists.shows_local, &facts);
        }
        if (facts.is_listed) {
            visit(context, &facts);
        }
    }
    alloc_release(rows->alloc, lists.first, links * sizeof(*lists.first));
    return true;
}
