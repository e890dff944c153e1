/*
 * row_facts.c - gather each stream's mirrors and sources under the stream's own name.
 *
 * A stream is listed if it has a copy, has been moved, or would be affected by a failover.
 *
 * See: tests/unit/ui/widgets/test_rows.c
 */
#include "row_facts.h"

#include "farshore/base/text.h"
#include "farshore/core/view_sourcing.h"
#include "farshore/core/view_streams.h"
#include "farshore/core/view_topology.h"

enum {
    MERIT_LOCAL_SOURCE = 1,
    MERIT_SOURCE,
    MERIT_INTERIM,
    MERIT_MIRROR,
    MERIT_CHOSEN,
};

size_t row_facts_count(const struct model *model)
{
    return view_stream_slots(model) + view_sources(model);
}

static void read_stream(const struct model *model, const struct fate_options *failover,
                        size_t index, struct row_facts *out)
{
    struct stream_fate fate;

    if (!view_stream_state(model, index, &out->stream)) {
        out->stream.stream = NULL;
        return;
    }
    out->index = index;
    out->is_listed = out->stream.is_paired;
    bool may_fail_over =
        out->stream.region == NULL || text_equal(out->stream.region, failover->from);
    if ((out->is_listed || may_fail_over) && view_fate_brief(model, index, failover, &fate)) {
        out->is_listed = out->fate.is_known = true;
        out->fate.action = fate.action;
        out->fate.level = fate.level;
        out->fate.reasons = fate.reasons;
        out->fate.copy = fate.action == FATE_SOURCED ? fate.sourcer : fate.mirror;
    }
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

static void add_mirrors(const struct model *model, struct mirror_rows *rows, struct row_facts *all)
{
    for (uint32_t i = 0; i < view_mirrors(model); i++) {
        struct row_facts *facts = &all[view_mirror_origin(model, i)];
        struct mirror_brief view;
        if (facts->stream.stream == NULL) {
            continue; /* its origin is an interim copy, or one of farshore's own streams */
        }
        view_mirror_brief(model, i, &view);
        bool is_interim = view_stream_is_interim(model, view.stream_index);
        rows->mirrors += is_interim ? 0 : 1;
        rows->states[view.state] += is_interim ? 0 : 1;
        add_copy(facts, (struct row_copy){.account = view.account,
                                          .name = view.stream,
                                          .region = view.region,
                                          .kind = ROW_OF_MIRROR,
                                          .index = i,
                                          .state = view.state,
                                          .merit = is_interim ? MERIT_INTERIM : MERIT_MIRROR,
                                          .is_healthy = view.is_healthy,
                                          .is_interim = is_interim});
    }
}

/* A source within one region matters only where streams are built from them. */
static void add_sources(const struct model *model, struct mirror_rows *rows, struct row_facts *all)
{
    size_t count = view_sources(model);
    bool has_local = count > 0 && view_topology(model) == TOPOLOGY_VIRTUAL_STREAMS;

    for (uint32_t i = 0; i < count; i++) {
        size_t origin = view_source_origin(model, i);
        struct source_view view;
        view_source(model, i, &view);
        if (view.is_local && !has_local) {
            continue;
        }
        bool is_known = origin != VIEW_NO_STREAM && all[origin].stream.stream != NULL;
        struct row_facts *facts = &all[is_known ? origin : view_stream_slots(model) + i];
        if (!is_known) {
            facts->index = VIEW_NO_STREAM;
            facts->stream =
                (struct stream_state_view){.stream = view.origin, .progress.state = ACT_STEP_DONE};
        }
        rows->has_sources = true;
        add_copy(facts,
                 (struct row_copy){.account = view.account,
                                   .name = view.stream,
                                   .region = view.region,
                                   .kind = ROW_OF_SOURCE,
                                   .index = i,
                                   .state = view.state,
                                   .merit = view.is_local ? MERIT_LOCAL_SOURCE : MERIT_SOURCE,
                                   .is_healthy =
                                       view.state == MIRROR_CAUGHT_UP && !view.is_origin_replaced});
    }
}

void row_facts_read(const struct model *model, struct mirror_rows *rows, struct row_facts *all)
{
    for (size_t i = 0; i < view_stream_slots(model); i++) {
        read_stream(model, &rows->failover, i, &all[i]);
    }
    add_mirrors(model, rows, all);
    add_sources(model, rows, all);
}
