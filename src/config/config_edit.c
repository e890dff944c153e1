/*
 * config_edit.c - see config_edit.h.
 *
 * libyaml cannot write comments, so its events only locate the entry, and the text is spliced. A value
 * in flow style is valid in both a block and a flow mapping.
 */
#include "farshore/config/config_edit.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "farshore/config/config_types.h"
#include "farshore/net/yaml_scan.h"

#define PATH_BYTES 256

struct edit_ctx {
    const char *text, *parent, *key;
    struct {
        char path[PATH_BYTES];
        size_t items;
        bool is_list;
    } levels[YAML_SCAN_MAX_DEPTH + 1]; /* the open collections, from 1 */
    size_t depth, parent_depth;
    char last_key[64];
    size_t characters, bytes;  /* the position of offset_of() */
    size_t start, end, column; /* of the entry, or of the place for a new one */
    bool has_place, has_key, is_flow;
    struct strbuf comments; /* one in each line */
};

/* libyaml counts characters. */
static size_t offset_of(struct edit_ctx *ctx, yaml_mark_t mark)
{
    for (; ctx->characters < mark.index && ctx->text[ctx->bytes] != '\0'; ctx->characters++) {
        do {
            ctx->bytes++;
        } while (((unsigned char)ctx->text[ctx->bytes] & 0xc0) == 0x80);
    }
    return ctx->bytes;
}

/* Extend the entry over text that has no scalar, so that each # begins a comment. */
static void take_comments(struct edit_ctx *ctx, size_t until)
{
    while (ctx->end < until) {
        const char *at = ctx->text + ctx->end;
        size_t length = *at == '#' ? strcspn(at, "\r\n") : 1;
        char line[PATH_BYTES];
        (void)snprintf(line, sizeof(line), "%.*s", (int)length, at);
        if (*at == '#' && !text_equal(line, CONFIG_NOTE_SYSTEM) &&
            !text_equal(line, CONFIG_NOTE_FIRST) &&
            fnmatch(CONFIG_NOTE_ACCOUNT "\"*\"", line, 0) != 0) {
            strbuf_printf(&ctx->comments, "%.*s\n", (int)length, at);
        }
        ctx->end += length;
    }
}

static void follow_path(struct edit_ctx *ctx, const struct yaml_step *step)
{
    const yaml_event_t *event = &step->event;
    if (event->type == YAML_MAPPING_END_EVENT || event->type == YAML_SEQUENCE_END_EVENT) {
        ctx->depth--;
        return;
    }
    if (ctx->levels[ctx->depth].is_list) {
        (void)snprintf(ctx->last_key, sizeof(ctx->last_key), "%zu",
                       ctx->levels[ctx->depth].items++);
    } else if (step->is_key) {
        text_copy(ctx->last_key, sizeof(ctx->last_key),
                  event->type == YAML_SCALAR_EVENT ? (const char *)event->data.scalar.value : "");
    }
    if (event->type != YAML_MAPPING_START_EVENT && event->type != YAML_SEQUENCE_START_EVENT) {
        return;
    }
    char path[PATH_BYTES] = "";
    if (ctx->depth > 0) {
        (void)snprintf(path, sizeof(path), "%.180s/%s", ctx->levels[ctx->depth].path,
                       ctx->last_key);
    }
    ctx->depth++;
    text_copy(ctx->levels[ctx->depth].path, PATH_BYTES, path);
    ctx->levels[ctx->depth].items = 0;
    ctx->levels[ctx->depth].is_list = event->type == YAML_SEQUENCE_START_EVENT;
    if (event->type == YAML_MAPPING_START_EVENT && text_equal(path, ctx->parent)) {
        ctx->parent_depth = ctx->depth;
        ctx->is_flow = event->data.mapping_start.style == YAML_FLOW_MAPPING_STYLE;
    }
}

static bool locate(void *context, const struct yaml_step *step)
{
    struct edit_ctx *ctx = context;
    const yaml_event_t *event = &step->event;
    bool is_in_parent = ctx->parent_depth > 0 && ctx->depth == ctx->parent_depth;
    bool is_last = is_in_parent && event->type == YAML_MAPPING_END_EVENT;
    bool is_key = is_in_parent && !is_last && step->is_key;
    if (step->is_too_deep || (ctx->has_key && (is_key || is_last))) {
        return false;
    }
    follow_path(ctx, step);
    size_t start = offset_of(ctx, event->start_mark);
    bool is_wanted = is_key && text_equal(ctx->last_key, ctx->key);
    if (is_wanted || (is_in_parent && !ctx->has_place)) {
        ctx->start = ctx->end = start;
        ctx->column = event->start_mark.column;
        ctx->has_place = true;
        ctx->has_key = is_wanted;
    }
    /* The end of a block has no text, and its position is that of the next key. */
    if (ctx->has_key && event->type == YAML_SCALAR_EVENT) {
        take_comments(ctx, start);
        ctx->end = offset_of(ctx, event->end_mark);
    } else if (ctx->has_key && event->end_mark.index > event->start_mark.index) {
        take_comments(ctx, offset_of(ctx, event->end_mark));
    }
    return !is_last;
}

/* Each further line begins in the key's column, after the file's own kind of line end. */
static void put_lines(const struct edit_ctx *ctx, const char *lines, struct strbuf *out)
{
    const char *line_end = ctx->text[strcspn(ctx->text, "\r\n")] == '\r' ? "\r\n" : "\n";
    for (; *lines != '\0'; lines++) {
        if (*lines == '\n') {
            strbuf_printf(out, "%s%*s", line_end, (int)ctx->column, "");
        } else {
            strbuf_put_char(out, *lines);
        }
    }
}

static void put_changed(struct edit_ctx *ctx, const char *value, struct strbuf *out)
{
    while (ctx->end > ctx->start && strchr(" \r\n", ctx->text[ctx->end - 1]) != NULL) {
        ctx->end--; /* a block scalar includes its line ends */
    }
    size_t next = ctx->end + strspn(ctx->text + ctx->end, " \t");
    if (ctx->text[next] == '#') {
        take_comments(ctx, next + 1);
    }
    strbuf_put_bytes(out, ctx->text, ctx->start);
    put_lines(ctx, ctx->comments.text, out);
    STRBUF_PUT(out, ctx->key, ": ");
    put_lines(ctx, value, out);
    if (!ctx->has_key) {
        put_lines(ctx, ctx->is_flow ? ", " : "\n", out);
    }
    strbuf_put(out, ctx->text + ctx->end);
}

static bool check_step(void *is_valid, const struct yaml_step *step)
{
    *(bool *)is_valid = step->fault == YAML_FINE && !step->is_too_deep;
    return *(bool *)is_valid;
}

static bool is_yaml(const struct strbuf *text)
{
    bool is_valid = false;
    return yaml_scan(text->text, text->length, CONFIG_MAX_ANCHORS, check_step, &is_valid, NULL) ==
               ST_OK &&
           is_valid;
}

enum fs_status config_edit_set(struct strbuf *text, const char *parent, const char *key,
                               const char *value, struct err *err)
{
    struct edit_ctx ctx = {.text = text->text, .parent = parent, .key = key};
    strbuf_init(&ctx.comments, text->alloc);
    TEXT_BUF_IN(changed, text->alloc);
    enum fs_status status =
        yaml_scan(text->text, text->length, CONFIG_MAX_ANCHORS, locate, &ctx, err);
    put_changed(&ctx, value, &changed);
    if (text->has_failed || changed.has_failed || ctx.comments.has_failed) {
        status = err_no_memory(err);
    } else if (status != ST_OK || !ctx.has_place || !is_yaml(&changed)) {
        status = err_set(err, ST_INVALID,
                         "cannot set %s/%s in the configuration: write that section as a plain "
                         "mapping, without anchors (&name) and aliases (*name)",
                         parent, key);
    } else {
        struct strbuf old = *text;
        *text = changed;
        changed = old;
    }
    strbuf_destroy(&ctx.comments);
    return status;
}
