/*
 * return_out.c - what `plan return` and `run return` print.
 *
 * Rules: lines have the format of `farshore run`, so one parser reads both. Unknown is null, not 0.
 * See:   docs/variants/no-gates.md "Bring the region back without gates"
 */
#include "farshore/report/return_out.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/advice/return_text.h"
#include "farshore/core/health/view_still_down.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_return.h"
#include "report/format/json_model.h"

#define EXIT_UNKNOWN 3

static bool put_line(struct strbuf *line)
{
    bool is_whole = !line->has_failed;
    if (is_whole) {
        (void)fwrite(line->text, 1, line->length, stdout); /* main() reports write errors */
        (void)fflush(stdout);
    }
    strbuf_destroy(line);
    return is_whole;
}

void return_print_step(bool is_json, const char *step, bool is_done, int64_t took_ns,
                       const char *text)
{
    const char *outcome = is_done ? "OK" : "FAILED";
    struct strbuf line;
    strbuf_init(&line, alloc_heap());
    if (is_json) {
        struct json_out out = json_out_object(&line);
        json_text(&out, "step", step);
        json_text(&out, "outcome", outcome);
        json_int(&out, "ms", took_ns / NS_PER_MS);
        json_text(&out, "text", text);
        json_close(&out, '}');
        strbuf_put_char(&line, '\n');
    } else {
        strbuf_printf(&line, "%-7s  %s: %s (%lld ms)\n", outcome, step, text,
                      (long long)(took_ns / NS_PER_MS));
    }
    (void)put_line(&line);
}

void return_print_end(bool is_json, const char *result, const char *text)
{
    struct strbuf line;
    strbuf_init(&line, alloc_heap());
    if (is_json) {
        struct json_out out = json_out_object(&line);
        json_text(&out, "result", result);
        json_text(&out, "text", text);
        json_close(&out, '}');
        strbuf_put_char(&line, '\n');
    } else {
        strbuf_printf(&line, "%s  %s\n", result, text);
    }
    (void)put_line(&line);
}

/* ---- plan ---- */

static void put_servers(struct json_out *out, const struct model *model, size_t region)
{
    struct return_server_view server;
    json_open(out, "servers", '[');
    for (size_t at = 0; view_return_server(model, region, &at, &server);) {
        json_open(out, NULL, '{');
        json_text(out, "name", server.name);
        json_bool(out, "answers", server.is_alive);
        json_tri(out, "gateway", server.has_gateway);
        json_tri(out, "current", server.is_current);
        json_int_or_null(out, "fenced", server.is_reported, server.fenced);
        json_int_or_null(out, "open", server.is_reported, server.open);
        json_bool(out, "restart", server.is_stuck);
        json_tri(out, "gate", server.has_gate);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_streams(struct json_out *out, const struct model *model, size_t region)
{
    struct return_stream stream;
    json_open(out, "streams", '[');
    for (size_t at = 0; view_return_stream(model, region, &at, &stream);) {
        json_open(out, NULL, '{');
        json_text(out, "account", stream.account);
        json_text(out, "account_key", view_account_key(model, stream.account));
        json_text(out, "stream", stream.stream);
        json_int_or_null(out, "replicas", stream.replicas > 0, stream.replicas);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_still_down(struct json_out *out, const struct model *model, const char *region)
{
    struct still_down down;
    json_open(out, "still_down", '[');
    for (size_t at = 0; view_still_down_next(model, &at, &down);) {
        if (strcmp(down.region, region) == 0) {
            json_open(out, NULL, '{');
            json_text(out, "account", down.account);
            json_text(out, "account_key", view_account_key(model, down.account));
            json_text(out, "stream", down.stream);
            json_close(out, '}');
        }
    }
    json_close(out, ']');
}

static void put_json(const struct model *model, size_t region, int code, struct strbuf *line)
{
    struct return_view view;
    struct json_out out = {.buf = line};
    view_return(model, region, &view);
    TEXT_BUF(text);
    return_advice(model, region, &text);
    json_open(&out, NULL, '{');
    json_text(&out, "verb", "return");
    json_text(&out, "region", view.region);
    json_text(&out, "moment", name_of(&names_return_moment, view.moment));
    json_int(&out, "exit_code", code);
    json_text(&out, "advice", text.text);
    json_text(&out, "way",
              view.is_domain     ? "watchdog"
              : view.has_gates   ? "gate"
              : view.singles > 0 ? "without-meta"
                                 : "each-alone");
    json_tri(&out, "quorum", view.has_quorum);
    put_streams(&out, model, region);
    put_still_down(&out, model, view.region);
    put_servers(&out, model, region);
    json_open(&out, "commands", '{');
    for (unsigned host = 0; host < RETURN_HOSTS; host++) {
        strbuf_reset(&text);
        if (return_has_commands(&view)) {
            return_commands(model, region, (enum return_host)host, &text);
        }
        json_text(&out, name_of(&names_return_host, host), text.length > 0 ? text.text : NULL);
    }
    json_close(&out, '}');
    json_close(&out, '}');
    strbuf_put_char(line, '\n');
    line->has_failed = line->has_failed || text.has_failed;
}

static int exit_code_of(const struct return_view *view)
{
    if (view->moment == RETURN_UNKNOWN) {
        return EXIT_UNKNOWN;
    }
    if (view->moment == RETURN_LATE) {
        return 2;
    }
    bool may_take_writes = !view->has_gates && (view->singles > 0 || view->is_domain);
    bool is_risky = may_take_writes || view->misplaced != NULL;
    return view->moment == RETURN_READY && is_risky ? 1 : 0;
}

int return_print_plan(bool is_json, const struct model *model, size_t region)
{
    struct return_view view;
    struct strbuf out;
    if (region >= view_regions(model)) {
        fputs("farshore: no server of that region is known; check --region\n", stderr);
        return EXIT_UNKNOWN;
    }
    view_return(model, region, &view);
    struct watcher_view gate;
    int code = return_has_faulty_gate(model, region, &gate) ? 1 : exit_code_of(&view);
    strbuf_init(&out, alloc_heap());
    if (is_json) {
        put_json(model, region, code, &out);
    } else {
        return_text(model, region, &out);
    }
    return put_line(&out) ? code : EXIT_UNKNOWN;
}
