/*
 * plan_files.c - read --stream-config [ACCOUNT=]FILE, --import FILE and --unknown-floors.
 *
 * Rules: an argument that names an existing file is a file, whatever it contains. Whether a file fits
 *        the mirrors is decided when the plan is made (core/plan/promotion/plan_unseen.c).
 * See:   plan_files.h; docs/tasks/unprepared.md "Without an observer"
 */
#include "farshore/failover/plan_files.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/actions/tail_import.h"
#include "farshore/base/duration.h"
#include "farshore/base/option.h"
#include "farshore/base/text.h"
#include "farshore/base/text_file.h"

#define FILE_BYTES_MOST (8 << 20)
#define NAME_BYTES 256

struct file {
    char path[NAME_BYTES], account[NAME_BYTES]; /* sanitised by text_clean() */
    struct plan_config_parts parts;
};

struct plan_files {
    struct plan_config_file rows[OPTIONS_LIST];
    struct file files[OPTIONS_LIST];
    size_t count;
    struct tail_imports imports;
    struct strbuf options;
};

static enum fs_status read_file(const char *argument, struct file *file,
                                struct plan_config_file *out, struct err *err)
{
    struct err why = {.text = "out of memory"};
    struct plan_config_parts *parts = &file->parts;
    const char *equals = access(argument, F_OK) == 0 ? NULL : strchr(argument, '=');
    const char *path = equals != NULL ? equals + 1 : argument;
    (void)text_clean(file->path, sizeof(file->path), path, strlen(path));
    (void)text_clean(file->account, sizeof(file->account), argument,
                     equals != NULL ? (size_t)(equals - argument) : 0);
    strbuf_init(&parts->stream, alloc_heap());
    strbuf_init(&parts->raw, alloc_heap());
    strbuf_init(&parts->cluster, alloc_heap());
    strbuf_init(&parts->servers, alloc_heap());
    TEXT_BUF(text);
    enum fs_status status = text_file_read(path, FILE_WAIT, FILE_BYTES_MOST, &text, NULL, &why);
    if (status == ST_OK) {
        status = plan_parse_config_file(text.text, text.length, parts, &why);
    }
    *out =
        (struct plan_config_file){.path = file->path,
                                  .account = file->account[0] != '\0' ? file->account : NULL,
                                  .stream = parts->stream.text,
                                  .raw = parts->raw.text,
                                  .cluster = parts->cluster.length > 0 ? parts->cluster.text : NULL,
                                  .servers = parts->servers.text};
    return status == ST_OK
               ? ST_OK
               : err_set(err, ST_INVALID, "--stream-config %s: %s", file->path, why.text);
}

static enum fs_status read_import(const char *path, struct tail_imports *imports, struct err *err)
{
    char clean[NAME_BYTES];
    struct err why = {0};
    (void)text_clean(clean, sizeof(clean), path, strlen(path));
    return tail_imports_add(imports, path, &why) == ST_OK
               ? ST_OK
               : err_set(err, ST_INVALID, "--import %s: %.200s", clean, why.text);
}

static void put_text(struct strbuf *out, const char *name, const char *value)
{
    if (value != NULL) {
        strbuf_printf(out, " %s ", name);
        strbuf_put_shell(out, value);
    }
}

static void put_duration(struct strbuf *out, const char *name, int64_t ns)
{
    if (ns > 0) {
        bool is_whole = ns % NS_PER_S == 0;
        strbuf_printf(out, " %s %lld%s", name, (long long)(ns / (is_whole ? NS_PER_S : NS_PER_MS)),
                      is_whole ? "s" : "ms");
    }
}

/* Write the options that the printed `farshore run` command must repeat, and that plan_text.c
 * cannot derive from the plan. */
static void put_options(const struct options *options, struct strbuf *out)
{
    put_text(out, "--config", options->config);
    put_duration(out, "--interval", options->interval_ns);
    put_duration(out, "--for", options->for_ns);
    put_text(out, "--assert-death", options->assert_death);
    for (size_t i = 0; i < options->stream_configs.count; i++) {
        put_text(out, "--stream-config", options->stream_configs.rows[i]);
    }
    for (size_t i = 0; i < options->imports.count; i++) {
        put_text(out, "--import", options->imports.rows[i]);
    }
    for (size_t i = 0; i < options->mirrors.count; i++) {
        put_text(out, "--mirror", options->mirrors.rows[i]);
    }
    for (size_t i = 0; i < options->empties.count; i++) {
        put_text(out, "--create-empty", options->empties.rows[i]);
    }
    for (size_t i = 0; i < options->excepted.count; i++) {
        put_text(out, "--except", options->excepted.rows[i]);
    }
    put_text(out, "--remove-server", options->remove_server);
    strbuf_put(out, options->append_conflicts ? " --append-conflicts" : "");
    strbuf_put(out, options->skip_finished ? " --skip-finished" : "");
    strbuf_put(out, options->keep_removed ? " --keep-removed" : "");
    put_text(out, "--unknown-floors", options->unknown_floors);
    if (options->parallel_moves.is_given) {
        strbuf_printf(out, " --parallel-moves %d", options->parallel_moves.value);
    }
    strbuf_put(out, options->no_keep_names ? " --no-keep-names" : "");
}

enum fs_status plan_files_read(const struct options *options, struct plan_request *request,
                               struct plan_files **out, struct err *err)
{
    unsigned floors = FLOORS_REDELIVER;
    struct plan_files *files = *out = calloc(1, sizeof(**out));
    if (files == NULL) {
        return err_set(err, ST_INVALID, "out of memory");
    }
    strbuf_init(&files->options, alloc_heap());
    enum fs_status status = ST_OK;
    if (options->unknown_floors != NULL &&
        !name_value(&names_plan_floors, options->unknown_floors, &floors)) {
        status = option_unknown_word("value of --unknown-floors", options->unknown_floors,
                                     names_plan_floors.words, names_plan_floors.count, err);
    }
    for (size_t i = 0; status == ST_OK && i < options->stream_configs.count; i++, files->count++) {
        status = read_file(options->stream_configs.rows[i], &files->files[i], &files->rows[i], err);
    }
    for (size_t i = 0; status == ST_OK && i < options->imports.count; i++) {
        status = read_import(options->imports.rows[i], &files->imports, err);
    }
    put_options(options, &files->options);
    request->imports = files->imports.rows;
    request->import_count = files->imports.count;
    request->appends_conflicts = options->append_conflicts;
    request->skips_finished = options->skip_finished;
    request->keeps_removed = options->keep_removed;
    request->parallel_moves = (uint32_t)options->parallel_moves.value;
    request->floors = (enum plan_floors)floors;
    request->mirrors = options->mirrors.rows;
    request->mirror_count = options->mirrors.count;
    request->empties = options->empties.rows;
    request->empty_count = options->empties.count;
    request->files = files->rows;
    request->file_count = files->count;
    request->options = files->options.text;
    TRY(status);
    return files->options.has_failed ? err_set(err, ST_INVALID, "out of memory") : ST_OK;
}

void plan_files_free(struct plan_files *files)
{
    if (files == NULL) {
        return;
    }
    for (size_t i = 0; i < files->count; i++) {
        struct plan_config_parts *parts = &files->files[i].parts;
        strbuf_destroy(&parts->stream);
        strbuf_destroy(&parts->raw);
        strbuf_destroy(&parts->cluster);
        strbuf_destroy(&parts->servers);
    }
    tail_imports_end(&files->imports);
    strbuf_destroy(&files->options);
    free(files);
}
