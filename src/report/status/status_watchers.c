/*
 * status_watchers.c - the watchers, their servers' disks and the set-aside folders, in `status`.
 *
 * Rules: a folder changes no exit code, because keeping it can be right for a long time.
 */
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_watchers.h"
#include "section.h"

static void json_watchers(const struct status_input *in, struct json_out *out)
{
    struct watcher_view watcher;
    json_open(out, "watchers", '[');
    for (size_t i = 0; i < view_servers(in->model); i++) {
        if (!view_watcher(in->model, i, &watcher)) {
            continue;
        }
        bool is_known = watcher.free_bytes >= 0;
        json_open(out, NULL, '{');
        json_text(out, "server", watcher.server);
        json_text(out, "region", watcher.region);
        json_text(out, "state", name_of(&names_watcher_state, watcher.state));
        json_text(out, "problem", watcher.problem);
        json_int_or_null(out, "free_bytes", is_known, watcher.free_bytes);
        json_int_or_null(out, "folders", is_known, watcher.folders);
        json_int_or_null(out, "folder_bytes", is_known, watcher.folder_bytes);
        json_text(out, "folder_streams", watcher.folder_streams);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void cell_bytes(struct table *table, bool is_known, int64_t bytes)
{
    char text[NUMBER_TEXT_BYTES];
    (void)number_print_bytes(text, is_known ? bytes : 0);
    table_cell(table, is_known ? text : NULL);
}

/* The region's verdict and the servers' table already report a server that is not up. */
static bool is_unremarkable(const struct model *model, size_t server,
                            const struct watcher_view *watcher)
{
    struct server_view view;
    view_server(model, server, &view);
    return view.state != SERVER_UP || (watcher->state == WATCHER_UP && watcher->problem == NULL);
}

static void text_states(const struct status_input *in, struct strbuf *out)
{
    static const char *const heads[] = {"WATCHER OF", "REGION",  "STATE",
                                        ">DISK FREE", "PROBLEM", NULL};
    struct status_rows rows;
    struct watcher_view watcher;
    char warning[WATCHER_WARNING_BYTES];
    rows_begin(&rows, in, heads);
    for (size_t i = 0; i < view_servers(in->model); i++) {
        if (view_watcher(in->model, i, &watcher) &&
            rows_take(&rows, is_unremarkable(in->model, i, &watcher))) {
            table_cell(&rows.table, watcher.server);
            table_cell(&rows.table, watcher.region);
            table_cell(&rows.table, name_of(&names_watcher_state, watcher.state));
            cell_bytes(&rows.table, watcher.free_bytes >= 0, watcher.free_bytes);
            table_cell(&rows.table, watcher.problem != NULL ? watcher.problem : "");
        }
    }
    rows_end(&rows, NULL, out);
    if (view_watcher_warning(in->model, warning)) {
        strbuf_put(out, "Restart `farshore gate watch` there. Until then, its links keep what the "
                        "server deletes,\nand can fill the disk.\n");
    }
}

static void text_folders(const struct status_input *in, struct strbuf *out)
{
    static const char *const heads[] = {"SET ASIDE ON", "REGION",  ">FOLDERS",
                                        ">SIZE",        "STREAMS", NULL};
    struct status_rows rows;
    struct watcher_view watcher;
    char count[NUMBER_TEXT_BYTES];
    const char *region = NULL;
    rows_begin(&rows, in, heads);
    for (size_t i = 0; i < view_servers(in->model); i++) {
        if (view_watcher(in->model, i, &watcher) && watcher.folders > 0 &&
            rows_take(&rows, false)) {
            region = region != NULL ? region : watcher.region;
            (void)number_print_grouped(count, watcher.folders);
            table_cell(&rows.table, watcher.server);
            table_cell(&rows.table, watcher.region);
            table_cell(&rows.table, count);
            cell_bytes(&rows.table, true, watcher.folder_bytes);
            table_cell(&rows.table, watcher.folder_streams);
        }
    }
    rows_end(&rows, NULL, out);
    if (region != NULL) {
        strbuf_put(out, "A failback or demote deletes the folders whose messages are recovered. To "
                        "decide about the\nothers, run `farshore plan clear --from ");
        strbuf_put_shell(out, region);
        strbuf_put(out, "`.\n");
    }
}

static void text_watchers(const struct status_input *in, struct strbuf *out)
{
    text_states(in, out);
    text_folders(in, out);
}

static const struct metric watcher_metrics[] = {
    {"farshore_watcher_up", "1 if the server's watcher works, 0 if it is silent or has stalled",
     NULL},
    {"farshore_server_disk_free_bytes", "Free space on the file system of the server's store",
     NULL},
    {"farshore_set_aside_folders", "Folders of streams that are set aside on the server", NULL},
    {"farshore_set_aside_bytes", "Disk space that deleting those folders would free", NULL},
    {0},
};

static struct metric_row read_watcher(const struct model *model, size_t i)
{
    struct watcher_view watcher;
    (void)view_watcher(model, i, &watcher);
    bool is_known = watcher.free_bytes >= 0;
    return (struct metric_row){
        .labels = {{"server", "region"}, {watcher.server, watcher.region}},
        .samples = {{watcher.state != WATCHER_UNKNOWN, false, watcher.state == WATCHER_UP},
                    {is_known, false, watcher.free_bytes},
                    {is_known, false, watcher.folders},
                    {is_known, false, watcher.folder_bytes}},
    };
}

static void metrics_watchers(const struct status_input *in, struct strbuf *out)
{
    status_metrics(in->model, watcher_metrics, view_servers(in->model), read_watcher, out);
}

const struct status_section section_watchers = {
    .json = json_watchers,
    .text = text_watchers,
    .metrics = metrics_watchers,
};
