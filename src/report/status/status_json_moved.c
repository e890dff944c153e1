/*
 * status_json_moved.c - regions whose streams moved, and their return, in `status --json`.
 *
 * Rules: as in status_json.c.
 * See:   docs/STATUS.md; core/view_moved.h
 */
#include "farshore/base/text.h"
#include "farshore/core/view.h"
#include "farshore/core/view_account.h"
#include "farshore/core/view_moved.h"
#include "status_verdict.h"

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
        json_text(out, "heir", row.heir);
        json_int(out, "heir_seq", row.heir_seq);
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
        json_close(out, '}');
    }
    json_close(out, ']');
}

void status_json_moved(struct json_out *out, const struct model *model)
{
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
        json_close(out, '}');
    }
    json_close(out, ']');
}
