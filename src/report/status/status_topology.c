/*
 * status_topology.c - the topology in `status`, with JetStream domains and the quorums of a stretch cluster.
 */
#include <stdio.h>

#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_stretch.h"
#include "farshore/core/views/view_topology.h"
#include "section.h"

static const char *region_name(const struct model *model, size_t index)
{
    struct region_view region;
    view_region(model, index, &region);
    return region.name;
}

static size_t count_regions(const struct model *model)
{
    return view_regions(model) < STRETCH_REGIONS ? view_regions(model) : STRETCH_REGIONS;
}

/* ---- JSON ---- */

static void json_domains(const struct model *model, struct json_out *out)
{
    json_open(out, "domains", '[');
    for (size_t i = 0; i < view_domains(model); i++) {
        struct domain_view domain;
        view_domain(model, i, &domain);
        json_open(out, NULL, '{');
        json_text(out, "name", domain.name);
        json_text(out, "region", domain.region);
        json_bool(out, "standalone", domain.is_standalone);
        json_text(out, "leader", domain.leader);
        json_int_or_null(out, "size", domain.size > 0, domain.size);
        json_int_or_null(out, "alive", domain.size > 0, domain.alive);
        json_int_or_null(out, "quorum", domain.size > 0, domain.quorum);
        json_tri(out, "has_quorum", domain.has_quorum);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void json_quorums(const struct model *model, struct json_out *out)
{
    struct stream_quorum_view stream;
    json_open(out, "stream_quorums", '[');
    for (uint32_t cursor = 0; view_stream_quorum(model, &cursor, &stream);) {
        json_open(out, NULL, '{');
        json_text(out, "account", stream.account);
        json_text(out, "account_key", view_account_key(model, stream.account));
        json_text(out, "stream", stream.stream);
        json_int_or_null(out, "replicas", stream.replicas > 0, stream.replicas);
        json_int_or_null(out, "alive", stream.replicas > 0, stream.alive);
        json_tri(out, "has_quorum", stream.has_quorum);
        json_open(out, "survives_loss_of", '{');
        for (size_t i = 0; i < count_regions(model); i++) {
            json_tri(out, region_name(model, i), stream.survives[i]);
        }
        json_close(out, '}');
        json_bool(out, "accepted", stream.is_accepted);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void json_topology(const struct status_input *in, struct json_out *out)
{
    enum topology topology = view_topology(in->model);
    json_open(out, "topology", '{');
    json_text(out, "kind", name_of(&names_topology, topology));
    json_text(out, "name", topology_name(topology));
    json_text(out, "region_loss", view_region_loss(in->model));
    json_text(out, "refusal", view_topology_refusal(in->model));
    json_domains(in->model, out);
    json_quorums(in->model, out);
    json_close(out, '}');
}

/* ---- text ---- */

static void text_topology(const struct status_input *in, struct strbuf *out)
{
    enum topology topology = view_topology(in->model);
    if (status_is_verbose(in) || topology != TOPOLOGY_SUPER_CLUSTER) {
        strbuf_printf(out, "topology: %s\nif a region is lost: %s\n", topology_name(topology),
                      view_region_loss(in->model));
    }
}

static const char *quorum_word(enum tri has_quorum)
{
    return has_quorum == TRI_YES ? "held" : has_quorum == TRI_NO ? "LOST" : "unknown";
}

static void text_domains(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    static const char *const heads[] = {"DOMAIN", "REGION", "META LEADER",
                                        ">ALIVE", "QUORUM", NULL};
    struct status_rows rows;
    rows_begin(&rows, in, heads);
    for (size_t i = 0; i < view_domains(model); i++) {
        struct domain_view domain;
        view_domain(model, i, &domain);
        if (!rows_take(&rows, domain.is_standalone ||
                                  (domain.has_quorum == TRI_YES && domain.alive == domain.size))) {
            continue;
        }
        table_cell(&rows.table, domain.name);
        table_cell(&rows.table, domain.region);
        table_cell(&rows.table, domain.leader);
        if (domain.size > 0) {
            cell_ratio(&rows.table, (uint32_t)domain.alive, (uint32_t)domain.size);
        } else {
            table_cell(&rows.table, NULL);
        }
        table_cell(&rows.table, domain.is_standalone ? "not needed: a single server"
                                                     : quorum_word(domain.has_quorum));
    }
    rows_end(&rows, "JetStream domain", out);
}

/* "east, west (accepted)": the regions that the stream's quorum depends on. */
static void put_dependencies(const struct model *model, const struct stream_quorum_view *stream,
                             struct strbuf *out)
{
    for (size_t i = 0; i < count_regions(model) && stream->has_quorum != TRI_NO; i++) {
        if (stream->survives[i] != TRI_YES) {
            strbuf_printf(out, "%s%s%s", out->length > 0 ? ", " : "", region_name(model, i),
                          stream->survives[i] == TRI_UNKNOWN ? " (unknown)" : "");
        }
    }
    strbuf_put(out, stream->severity == SEV_CRIT   ? "-"
                    : stream->severity == SEV_OK   ? "survives losing any region"
                    : stream->severity == SEV_INFO ? " (accepted)"
                                                   : "");
}

static void text_stream_quorums(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    static const char *const heads[] = {"STREAM", "ACCOUNT",       ">ALIVE",
                                        "QUORUM", "STOPS WITHOUT", NULL};
    struct stream_quorum_view stream;
    struct status_rows rows;
    TEXT_BUF(cell);
    rows_begin(&rows, in, heads);
    for (uint32_t cursor = 0; view_stream_quorum(model, &cursor, &stream);) {
        if (!rows_take(&rows, stream.has_quorum == TRI_YES && stream.alive == stream.replicas)) {
            continue;
        }
        table_cell(&rows.table, stream.stream);
        table_cell(&rows.table, stream.account);
        cell_ratio(&rows.table, stream.alive, stream.replicas);
        table_cell(&rows.table, quorum_word(stream.has_quorum));
        strbuf_reset(&cell);
        put_dependencies(model, &stream, &cell);
        table_cell(&rows.table, cell.text);
    }
    rows_end(&rows, "stream", out);
    out->has_failed = out->has_failed || cell.has_failed;
}

static void text_quorums(const struct status_input *in, struct strbuf *out)
{
    struct stream_quorum_view stream;
    if (view_domains(in->model) > 0) {
        text_domains(in, out);
    } else if (view_stream_quorum(in->model, &(uint32_t){0}, &stream)) {
        text_stream_quorums(in, out);
    }
}

/* ---- metrics and the exit code ---- */

static void metrics_topology(const struct status_input *in, struct strbuf *out)
{
    prom_head(out, "farshore_topology", "How the regions are connected", &names_topology);
    prom_sample(out, "farshore_topology", NULL, prom_count((int64_t)view_topology(in->model)));
}

static struct metric_row read_domain(const struct model *model, size_t index)
{
    struct domain_view domain;
    view_domain(model, index, &domain);
    return (struct metric_row){.labels = {{"region"}, {domain.region}},
                               .samples = {prom_tri(domain.has_quorum)}};
}

static void metrics_quorums(const struct status_input *in, struct strbuf *out)
{
    static const struct metric domain_metrics[] = {
        {"farshore_domain_has_quorum",
         "1 if the meta group of the region's JetStream domain has a quorum", NULL},
        {0},
    };
    static const char stops[] = "farshore_streams_stopping_without_region";
    const struct model *model = in->model;
    struct stretch_view stretch;
    if (view_domains(model) > 0) {
        status_metrics(model, domain_metrics, view_domains(model), read_domain, out);
    }
    if (view_topology(model) != TOPOLOGY_STRETCH_CLUSTER) {
        return;
    }
    view_stretch(model, &stretch);
    prom_single(out, "farshore_streams_without_quorum",
                "Streams of a stretch cluster that have no quorum", prom_count(stretch.stopped));
    prom_head(out, stops, "Streams that would lose their quorum with the region", NULL);
    for (size_t i = 0; i < count_regions(model); i++) {
        struct prom_labels labels = {{"region"}, {region_name(model, i)}};
        prom_sample(out, stops, &labels, prom_count(stretch.stops_without[i]));
    }
}

const struct status_section section_topology = {
    .json = json_topology,
    .text = text_topology,
    .metrics = metrics_topology,
};

const struct status_section section_quorums = {
    .text = text_quorums,
    .metrics = metrics_quorums,
};
