/*
 * status_topology.c - the topology in `status`.
 */
#include "farshore/core/view_topology.h"
#include "section.h"

static void json_topology(const struct status_input *in, struct json_out *out)
{
    enum topology topology = view_topology(in->model);
    json_open(out, "topology", '{');
    json_text(out, "kind", name_of(&names_topology, topology));
    json_text(out, "name", topology_name(topology));
    json_text(out, "region_loss", topology_region_loss(topology));
    json_close(out, '}');
}

static void text_topology(const struct status_input *in, struct strbuf *out)
{
    enum topology topology = view_topology(in->model);
    strbuf_printf(out, "topology: %s\nif a region is lost: %s\n", topology_name(topology),
                  topology_region_loss(topology));
}

static void metrics_topology(const struct status_input *in, struct strbuf *out)
{
    prom_head(out, "farshore_topology", "how the regions are joined", &names_topology);
    prom_sample(out, "farshore_topology", NULL, prom_count((int64_t)view_topology(in->model)));
}

const struct status_section section_topology = {
    .json = json_topology,
    .text = text_topology,
    .metrics = metrics_topology,
};
