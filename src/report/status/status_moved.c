/*
 * status_moved.c - regions whose streams were failed over, and their return, in `status`.
 */
#include <stdio.h>

#include "farshore/base/text.h"
#include "farshore/core/advice/view_service.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/core/health/view_moved.h"
#include "farshore/core/views/view_account.h"
#include "section.h"

static void put_moved_streams(struct json_out *out, const struct model *model, const char *region)
{
    struct moved_stream_view row;
    json_open(out, "streams", '[');
    for (size_t at = 0; view_moved_stream(model, &at, &row);) {
        if (!text_equal(row.region, region)) {
            continue;
        }
        json_open(out, NULL, '{');
        json_text(out, "account", row.account);
        json_text(out, "account_key", view_account_key(model, row.account));
        json_text(out, "stream", row.stream);
        json_text(out, "heir", row.successor);
        json_int(out, "heir_seq", row.successor_seq);
        json_int_or_null(out, "end_seq", row.end_seq >= 0, row.end_seq);
        json_int(out, "last_seq", row.last_seq);
        json_int_or_null(out, "strays", row.strays >= 0, row.strays);
        json_int_or_null(out, "tail", row.tail >= 0, row.tail);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_moved_servers(struct json_out *out, const struct model *model, const char *region)
{
    json_open(out, "servers", '[');
    for (size_t i = 0; i < view_servers(model); i++) {
        struct server_view server;
        struct moved_server_view row;
        view_server(model, i, &server);
        view_moved_server(model, i, &row);
        if (!text_equal(server.region, region)) {
            continue;
        }
        json_open(out, NULL, '{');
        json_text(out, "name", server.name);
        json_int_or_null(out, "fenced", row.age_ns >= 0, row.fenced);
        json_int_or_null(out, "split", row.age_ns >= 0, row.split);
        json_age(out, "age_ms", row.age_ns);
        json_int_or_null(out, "stale", row.age_ns >= 0, row.stale);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void json_moved(const struct status_input *in, struct json_out *out)
{
    const struct model *model = in->model;
    json_open(out, "moved", '[');
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        struct moved_view row;
        view_region(model, i, &region);
        view_moved(model, i, &row);
        if (row.state == MOVED_NOTHING) {
            continue;
        }
        json_open(out, NULL, '{');
        json_text(out, "region", region.name);
        json_text(out, "state", name_of(&names_moved_state, row.state));
        json_time(out, "since", row.since_at_ns);
        json_age(out, "for_ms", row.for_ns);
        json_int_or_null(out, "strays", row.strays >= 0, row.strays);
        json_int_or_null(out, "tail", row.tail >= 0, row.tail);
        put_moved_servers(out, model, region.name);
        put_moved_streams(out, model, region.name);
        json_int(out, "deleted_streams", row.displaced);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void metrics_moved(const struct status_input *in, struct strbuf *out)
{
    const struct model *model = in->model;
    for (int m = 0; m < 2; m++) {
        const char *name =
            m == 0 ? "farshore_region_moved" : "farshore_region_moved_strays_messages";
        prom_head(
            out, name,
            m == 0 ? "State of the region after a fence or a failover"
                   : "Split-brain writes that the region's old streams accepted after its return",
            m == 0 ? &names_moved_state : NULL);
        for (size_t i = 0; i < view_regions(model); i++) {
            struct region_view region;
            struct moved_view moved;
            view_region(model, i, &region);
            view_moved(model, i, &moved);
            bool has_strays = moved.streams > 0 && moved.strays >= 0;
            struct prom_labels labels = {{"region", NULL}, {region.name, NULL}};
            prom_sample(out, name, &labels,
                        m == 0 ? (struct prom_sample){true, false, (int64_t)moved.state}
                               : (struct prom_sample){has_strays, false, moved.strays});
        }
    }
}

const struct status_section section_moved = {
    .json = json_moved,
    .metrics = metrics_moved,
};
