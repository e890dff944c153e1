/*
 * plan_files.c - read --stream-config [ACCOUNT=]FILE and --unknown-floors.
 *
 * Rules: an argument that names an existing file is a file, whatever it contains. Whether a file fits
 *        the mirrors is decided when the plan is made (core/plan_unseen.c).
 * See:   plan_files.h; docs/PLAN.md "Without an observer"
 */
#include "plan_files.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/commands.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define FILE_BYTES_MOST (8 << 20)
#define NAME_BYTES 256

struct file {
    char path[NAME_BYTES], account[NAME_BYTES]; /* clean */
    struct plan_config_parts parts;
};

struct plan_files {
    struct plan_config_file rows[OPTIONS_LIST];
    struct file files[OPTIONS_LIST];
    size_t count;
    struct strbuf options;
};

static enum fs_status read_whole(const char *path, struct strbuf *out, struct err *err)
{
    char block[4096];
    size_t count = 0;
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return err_set_errno(err, ST_IO, errno, "cannot open the file");
    }
    do {
        count = fread(block, 1, sizeof(block), file);
        strbuf_put_bytes(out, block, count);
    } while (count == sizeof(block) && out->length <= FILE_BYTES_MOST);
    enum fs_status status = ferror(file) ? err_set_errno(err, ST_IO, errno, "cannot read the file")
                            : out->length > FILE_BYTES_MOST
                                ? err_set(err, ST_INVALID, "the file is larger than 8 MiB")
                            : out->has_failed ? err_set(err, ST_NO_MEMORY, "out of memory")
                                              : ST_OK;
    (void)fclose(file);
    return status;
}

static int read_file(const char *argument, struct file *file, struct plan_config_file *out)
{
    struct err err = {.text = "out of memory"};
    struct strbuf text;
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
    strbuf_init(&text, alloc_heap());
    enum fs_status status = read_whole(path, &text, &err);
    status = status == ST_OK ? plan_parse_config_file(text.text, text.length, parts, &err) : status;
    strbuf_destroy(&text);
    *out =
        (struct plan_config_file){.path = file->path,
                                  .account = file->account[0] != '\0' ? file->account : NULL,
                                  .stream = parts->stream.text,
                                  .raw = parts->raw.text,
                                  .cluster = parts->cluster.length > 0 ? parts->cluster.text : NULL,
                                  .servers = parts->servers.text};
    return status == ST_OK ? 0 : usage_error("--stream-config %s: %s", file->path, err.text);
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

/* Those that plan_text.c cannot tell from the plan itself. */
static void put_options(const struct options *options, struct strbuf *out)
{
    put_text(out, "--config", options->config);
    put_duration(out, "--interval", options->interval_ns);
    put_duration(out, "--for", options->for_ns);
    put_text(out, "--assert-death", options->assert_death);
    for (size_t i = 0; i < options->stream_configs.count; i++) {
        put_text(out, "--stream-config", options->stream_configs.rows[i]);
    }
    put_text(out, "--unknown-floors", options->unknown_floors);
}

static int check_verb(const struct options *options, enum plan_verb verb)
{
    bool has_consumers = verb_has(verb, VERB_RECREATES_CONSUMERS);
    if (options->unknown_floors != NULL && !has_consumers) {
        return usage_error("--unknown-floors is for failover and consumers");
    }
    if (options->stream_configs.count > 0 && !verb_has(verb, VERB_TAKES_STREAM_CONFIG)) {
        return usage_error("--stream-config is for failover, fence, reopen, promote, consumers and "
                           "unfence");
    }
    return 0;
}

int plan_files_read(const struct options *options, struct plan_request *request,
                    struct plan_files **out)
{
    unsigned floors = FLOORS_REDELIVER;
    struct plan_files *files = *out = calloc(1, sizeof(**out));
    if (files == NULL) {
        return usage_error("out of memory");
    }
    strbuf_init(&files->options, alloc_heap());
    int code = check_verb(options, request->verb);
    if (code == 0 && options->unknown_floors != NULL &&
        !name_value(&names_plan_floors, options->unknown_floors, &floors)) {
        code = unknown_word("value of --unknown-floors", options->unknown_floors,
                            names_plan_floors.words, names_plan_floors.count);
    }
    for (size_t i = 0; code == 0 && i < options->stream_configs.count; i++, files->count++) {
        code = read_file(options->stream_configs.rows[i], &files->files[i], &files->rows[i]);
    }
    put_options(options, &files->options);
    request->floors = (enum plan_floors)floors;
    request->files = files->rows;
    request->file_count = files->count;
    request->options = files->options.text;
    return code == 0 && files->options.has_failed ? usage_error("out of memory") : code;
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
    strbuf_destroy(&files->options);
    free(files);
}
