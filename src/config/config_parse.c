/*
 * config_parse.c - a YAML text into a checked struct config.
 *
 * Why:   a pure function of a text, so that tests and the fuzz target need no files.
 * How:   libyaml loads the document with marks, config_walk() fills the struct,
 *        config_cross_check() compares the keys with each other; then the problems are put into
 *        the file's order.
 * Rules: no file and no clock; variables only through the caller's function.
 * See:   docs/reference/configuration.md; tests/unit/config/test_config_parse.c, tests/fuzz/fuzz_config_file.c
 */
#include "farshore/config/config.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <yaml.h>

#include "config_mask.h"
#include "config_walk.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/config/config_schema.h"

struct config_chunk {
    struct config_chunk *next;
    size_t bytes;
    max_align_t data[];
};

void *config_alloc(struct config *config, size_t bytes)
{
    struct config_chunk *chunk = calloc(1, sizeof(*chunk) + bytes);
    if (chunk == NULL) {
        return NULL;
    }
    chunk->bytes = bytes;
    chunk->next = config->chunks;
    config->chunks = chunk;
    return chunk->data;
}

void config_destroy(struct config *config)
{
    struct config_chunk *chunk = config->chunks;
    while (chunk != NULL) {
        struct config_chunk *next = chunk->next;
        explicit_bzero(chunk->data, chunk->bytes);
        free(chunk);
        chunk = next;
    }
    memset(config, 0, sizeof(*config));
}

/* A mistake in an anchor's value is found again for each alias. */
static bool is_known(const struct config_problems *problems, const struct config_problem *problem)
{
    for (size_t i = 0; i < problems->count; i++) {
        const struct config_problem *row = &problems->rows[i];
        if (row->place.line == problem->place.line && row->place.column == problem->place.column &&
            row->severity == problem->severity && strcmp(row->text, problem->text) == 0) {
            return true;
        }
    }
    return false;
}

void config_problem_add(struct config_problems *problems, unsigned severity,
                        struct config_place place, const char *format, ...)
{
    struct config_problem problem = {.severity = (enum config_severity)severity, .place = place};
    char
        text[CONFIG_SCALAR_BYTES]; /* a URL that is cut first could lose the @ after its password */
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    TEXT_BUF(masked);
    config_mask_urls(&masked, text);
    text_copy(problem.text, sizeof(problem.text), masked.text);
    if (is_known(problems, &problem)) {
        return;
    }
    problems->errors += severity == CONFIG_ERROR ? 1 : 0;
    if (problems->count == CONFIG_MAX_PROBLEMS) {
        problems->dropped++;
    } else {
        problems->rows[problems->count++] = problem;
    }
}

static void set_defaults(struct config *config)
{
    config->interval_ns = NS_PER_S;
    config->verdict.hold_ns = 60 * NS_PER_S;
    config->failover.max_sequence_gap = 100000;
    config->verdict.clear_ns = 120 * NS_PER_S;
    config->objectives.api_rto_ns = 5 * NS_PER_MINUTE;
    config->objectives.stream_rto_ns = 15 * NS_PER_MINUTE;
    config->objectives.rpo_ns = 5 * NS_PER_MINUTE;
    config->objectives.lag_warn_ns = 3 * NS_PER_MINUTE;
    config->copies.auto_mirror_share = 50;
    config->copies.keep_deleted_ns = 24 * 60 * NS_PER_MINUTE;
    config->recording.keep_ns = 30 * 24 * 60 * NS_PER_MINUTE;
    config->recording.size_bytes = INT64_C(4) << 30;
}

/* A stable insertion sort by line and column; the list is short. */
static void sort_problems(struct config_problems *problems)
{
    for (size_t i = 1; i < problems->count; i++) {
        struct config_problem row = problems->rows[i];
        size_t at = i;
        while (at > 0 && (problems->rows[at - 1].place.line > row.place.line ||
                          (problems->rows[at - 1].place.line == row.place.line &&
                           problems->rows[at - 1].place.column > row.place.column))) {
            problems->rows[at] = problems->rows[at - 1];
            at--;
        }
        problems->rows[at] = row;
    }
}

enum fs_status config_parse(const char *text, size_t length, struct config *out,
                            struct config_problems *problems)
{
    return config_parse_env(text, length, NULL, out, problems);
}

enum fs_status config_parse_env(const char *text, size_t length, config_getenv *lookup,
                                struct config *out, struct config_problems *problems)
{
    yaml_document_t document;
    memset(out, 0, sizeof(*out));
    memset(problems, 0, sizeof(*problems));
    set_defaults(out);
    if (length > CONFIG_MAX_BYTES) {
        struct config_place none = {0, 0};
        config_problem_add(problems, CONFIG_ERROR, none,
                           "the file is larger than the limit of %d bytes", CONFIG_MAX_BYTES);
        return ST_INVALID;
    }
    enum fs_status status = config_yaml_load(text, length, &document, problems);
    if (status == ST_OK) {
        status = config_walk(&(struct config_walk){
            .config = out, .problems = problems, .document = &document, .lookup = lookup});
        yaml_document_delete(&document);
    }
    if (status == ST_OK) {
        status = config_fill_kube(out);
    }
    if (status == ST_NO_MEMORY) {
        return status;
    }
    if (status == ST_OK) {
        config_share_nats(out);
        config_fill_probes(out);
        config_fill_webhooks(out);
        config_cross_check(out, problems);
        config_check_steps(out, problems);
    }
    if (status == ST_OK && problems->errors == 0 && config_fill_steps(out) != ST_OK) {
        return ST_NO_MEMORY;
    }
    out->has_name = out->name != NULL;
    if (!out->has_name) {
        out->name = "farshore";
    }
    sort_problems(problems);
    return problems->errors > 0 ? ST_INVALID : ST_OK;
}
