/*
 * gate_listing.c - list the set-aside folders, without their messages.
 *
 * How:   each folder is exported into a filter that keeps the head, the end, and the position of the
 *        last message. A console repeats its request every second, so the results are cached.
 * See:   gate_folders.h; tests/unit/gate/test_gate_folders.c
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/json_out.h"
#include "farshore/gate/gate_store.h"
#include "farshore/store/store_export.h"
#include "gate_folders_impl.h"

#define PAGE_NS NS_PER_S /* no further folder is read after this time */
#define PAGE_END_BYTES 64

struct export_filter {
    struct strbuf line, head, end;
    uint64_t last_seq;
    int64_t last_ns;
};

static void take_line(struct export_filter *filter)
{
    struct json_span line = json_span_buf(&filter->line);
    if (json_get_u64(line, "seq", &filter->last_seq)) {
        (void)json_get_time(line, "time", &filter->last_ns);
    } else if (json_has(line, "folder")) {
        /* The lists of consumers have no bound, and only a run needs them. */
        static const struct edit edits[] = {{"consumers", NULL}, {"readers", NULL}};
        (void)edit_object(line.text, line.length, edits, ARRAY_COUNT(edits), &filter->head, NULL);
    } else if (json_has(line, "end")) {
        json_put_compact(&filter->end, line);
    }
    strbuf_reset(&filter->line);
}

static ssize_t filter_bytes(void *context, const char *bytes, size_t count)
{
    struct export_filter *filter = context;
    for (size_t at = 0; at < count;) {
        const char *end = memchr(bytes + at, '\n', count - at);
        size_t length = end != NULL ? (size_t)(end - bytes) - at : count - at;
        strbuf_put_bytes(&filter->line, bytes + at, length);
        if (filter->line.has_failed) {
            return 0;
        }
        if (end != NULL) {
            take_line(filter);
        }
        at += length + 1;
    }
    return (ssize_t)count;
}

struct page {
    struct gate_job *job;
    struct gate_folder_walk walk;
    struct json_out out;
    uint64_t seen; /* folders, on this page and on earlier ones */
    int64_t until_ns;
    bool is_full;
    struct err err;
};

static void put_clean(struct json_out *out, const char *key, const char *text)
{
    char clean[WATCHER_PROBLEM_BYTES];
    (void)text_clean(clean, sizeof(clean), text, strlen(text));
    json_text_if_any(out, key, clean);
}

/* Returns false for a folder that has no stream yet. An unidentified one is not read. */
static bool describe_folder(const struct page *page, uint64_t bytes, struct strbuf *text)
{
    const struct gate_folder_walk *walk = &page->walk;
    struct export_filter filter = {0};
    struct strbuf *const buffers[] = {&filter.line, &filter.head, &filter.end};
    struct err err = {0};
    for (size_t i = 0; i < ARRAY_COUNT(buffers); i++) {
        strbuf_init(buffers[i], alloc_heap());
    }
    FILE *file = fopencookie(&filter, "w", (cookie_io_functions_t){.write = filter_bytes});
    if (file != NULL && !walk->is_unidentified) {
        (void)store_export_folder(walk->aside, walk->names, page->job->folders->options.key, file,
                                  &err);
    }
    text->has_failed = text->has_failed || file == NULL || fclose(file) != 0;
    struct json_out out = json_out_object(text);
    put_clean(&out, "account_key", walk->names[0]);
    put_clean(&out, "stream", walk->names[1]);
    put_clean(&out, "stamp", walk->names[2]);
    json_uint(&out, "bytes", bytes);
    if (walk->is_unidentified) {
        json_bool(&out, "unidentified", true);
    }
    put_clean(&out, "problem", err.text);
    if (filter.head.length > 0 && filter.end.length > 0) {
        json_raw(&out, "head", filter.head.text);
        json_raw(&out, "end", filter.end.text);
        json_uint(&out, "newest_seq", filter.last_seq);
        json_int(&out, "newest_ns", filter.last_ns);
    }
    json_close(&out, '}');
    bool has_stream = filter.end.length > 0 || err.status != ST_OK;
    for (size_t i = 0; i < ARRAY_COUNT(buffers); i++) {
        strbuf_destroy(buffers[i]);
    }
    return has_stream;
}

/* A gate or a watcher may still be moving files into the folder. */
static uint64_t version_of(const char *path)
{
    static const char *const parts[] = {".", "raft", "stream", "stream/msgs"};
    uint64_t hash = hash_text(HASH_SEED, path);
    for (size_t i = 0; i < ARRAY_COUNT(parts); i++) {
        char part[FILE_PATH_BYTES];
        struct stat info;
        if (path_join(part, sizeof(part), path, parts[i], NULL) == ST_OK &&
            stat(part, &info) == 0) {
            hash = hash_u64(hash_u64(hash, info.st_nlink),
                            (uint64_t)(info.st_mtim.tv_sec * NS_PER_S + info.st_mtim.tv_nsec));
        }
    }
    return hash;
}

/* NULL without memory. */
static const struct gate_listed *find_listed(const struct page *page, const char *path)
{
    struct gate_folders *folders = page->job->folders;
    uint64_t bytes = gate_unshared_bytes(path), version = hash_u64(version_of(path), bytes);
    struct strbuf text;
    for (size_t i = 0; i < folders->listed_count; i++) {
        if (folders->listed[i].version == version) {
            return &folders->listed[i];
        }
    }
    struct gate_listed *rows =
        reallocarray(folders->listed, folders->listed_count + 1, sizeof(*rows));
    if (rows == NULL) {
        return NULL;
    }
    folders->listed = rows;
    strbuf_init(&text, alloc_heap());
    bool is_empty = !describe_folder(page, bytes, &text);
    char *json = text.has_failed ? NULL : strdup(text.text);
    strbuf_destroy(&text);
    if (json == NULL) {
        return NULL;
    }
    rows[folders->listed_count] = (struct gate_listed){version, json, is_empty};
    return &rows[folders->listed_count++];
}

void gate_listing_forget(struct gate_folders *folders)
{
    for (size_t i = 0; i < folders->listed_count; i++) {
        free(folders->listed[i].json);
    }
    free(folders->listed);
    folders->listed = NULL;
    folders->listed_count = 0;
}

/* A page has at least one folder, so that the next one begins later. */
static bool add_folder(struct gate_folder_walk *walk, const char *path)
{
    struct page *page = walk->context;
    bool is_first = page->seen == page->job->skip, is_skipped = page->seen < page->job->skip;
    const struct gate_listed *listed = is_skipped ? NULL : find_listed(page, path);
    if (listed == NULL && !is_skipped) {
        (void)err_set(&page->err, ST_NO_MEMORY, "out of memory");
    } else if (listed != NULL && (!listed->is_empty || page->job->lists_all)) {
        page->is_full =
            !is_first && (clock_mono_ns() > page->until_ns ||
                          page->out.buf->length + strlen(listed->json) + PAGE_END_BYTES >
                              page->job->reply_bytes_most);
        if (page->is_full) {
            return false;
        }
        json_raw(&page->out, NULL, listed->json);
    }
    page->seen++;
    return true;
}

void gate_listing_work(struct gate_job *job)
{
    struct gate_folders *folders = job->folders;
    struct gate_store store;
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    struct page page = {.job = job,
                        .walk = {.aside = store.aside,
                                 .includes_unidentified = job->lists_all,
                                 .visit = add_folder,
                                 .context = &page},
                        .out = json_out_object(&body),
                        .until_ns = clock_mono_ns() + PAGE_NS};
    json_text(&page.out, "server", folders->options.server);
    json_open(&page.out, "folders", '[');
    if (gate_store_locate(&store, folders->options.store, &page.err) == ST_OK) {
        pthread_mutex_lock(&folders->listing_mutex);
        gate_walk_folders(&page.walk, &page.err);
        folders->listed_ns = clock_mono_ns();
        pthread_mutex_unlock(&folders->listing_mutex);
    }
    json_close(&page.out, ']');
    if (page.is_full) {
        json_uint(&page.out, "next", page.seen);
    } else {
        put_clean(&page.out, "problem", page.err.text);
    }
    json_close(&page.out, '}');
    gate_job_reply(job, &body);
    gate_store_end(&store);
    strbuf_destroy(&body);
}
