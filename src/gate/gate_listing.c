/*
 * gate_listing.c - list the set-aside folders, without their messages.
 *
 * How:   counting a folder's messages reads all its files, so the result is cached until one of them
 *        changes. A listing that outlasts its page replies with its progress, and goes on counting for
 *        the next request.
 * See:   gate_folders.h; tests/unit/gate/test_gate_folders.c
 */
#include <ftw.h>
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
#define PROGRESS_RECORDS 256 /* between two looks at the clock */

struct page {
    struct gate_job *job;
    struct gate_folder_walk walk;
    struct json_out out;
    uint64_t seen;    /* folders, on this page and on earlier ones */
    uint64_t records; /* read for this page */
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

static void note_record(void *context)
{
    struct page *page = context;
    if (++page->records % PROGRESS_RECORDS == 0 && clock_mono_ns() > page->until_ns) {
        gate_folders_note_count(page->job->folders, page->records);
    }
}

static void put_summary(struct json_out *out, const struct store_summary *summary)
{
    /* The lists of consumers have no bound, and only a run needs them. */
    static const struct edit edits[] = {{"consumers", NULL}, {"readers", NULL}};
    TEXT_BUF(head);
    if (edit_object(summary->head.text, summary->head.length, edits, ARRAY_COUNT(edits), &head,
                    NULL) != ST_OK ||
        summary->end.has_failed) {
        out->buf->has_failed = true;
    } else {
        json_raw(out, "head", head.text);
        json_raw(out, "end", summary->end.text);
        json_uint(out, "newest_seq", summary->newest_seq);
        json_int(out, "newest_ns", summary->newest_ns);
    }
}

/* An unidentified folder is not read. row->json is NULL without memory. */
static void describe_folder(struct page *page, uint64_t bytes, struct gate_listed *row)
{
    const struct gate_folder_walk *walk = &page->walk;
    struct store_summary summary = {.on_record = note_record, .context = page};
    struct strbuf text;
    struct strbuf *const buffers[] = {&text, &summary.head, &summary.end};
    struct err err = {0};
    for (size_t i = 0; i < ARRAY_COUNT(buffers); i++) {
        strbuf_init(buffers[i], alloc_heap());
    }
    if (!walk->is_unidentified) {
        (void)store_summarize_folder(walk->aside, walk->names, page->job->folders->options.key,
                                     &summary, &err);
    }
    struct json_out out = json_out_object(&text);
    put_clean(&out, "account_key", walk->names[0]);
    put_clean(&out, "stream", walk->names[1]);
    put_clean(&out, "stamp", walk->names[2]);
    json_uint(&out, "bytes", bytes);
    if (walk->is_unidentified) {
        json_bool(&out, "unidentified", true);
    }
    put_clean(&out, "problem", err.text);
    if (summary.end.length > 0) {
        put_summary(&out, &summary);
    }
    json_close(&out, '}');
    row->json = text.has_failed ? NULL : strdup(text.text);
    row->is_empty = summary.end.length == 0 && err.status == ST_OK;
    row->may_recover = err.status == ST_IO || err.status == ST_NO_MEMORY;
    for (size_t i = 0; i < ARRAY_COUNT(buffers); i++) {
        strbuf_destroy(buffers[i]);
    }
}

static thread_local uint64_t tree_version;

static int add_version(const char *path, const struct stat *info, int kind, struct FTW *)
{
    uint64_t hash = hash_text(HASH_SEED, path);
    if (kind != FTW_NS) {
        hash = hash_u64(hash_u64(hash, (uint64_t)info->st_size),
                        (uint64_t)(info->st_ctim.tv_sec * NS_PER_S + info->st_ctim.tv_nsec));
    }
    tree_version += hash_finish(hash);
    return 0;
}

/* Files may still be moved into the folder, grow, lose their other links or get other permissions. */
static uint64_t version_of(const char *path)
{
    tree_version = 0;
    (void)nftw(path, add_version, 8, 0); /* NOLINT(concurrency-mt-unsafe) */
    return tree_version;
}

/* The folder's row, which is added if there is none. NULL without memory. */
static struct gate_listed *take_row(struct gate_folders *folders, const char *path)
{
    for (size_t i = 0; i < folders->listed_count; i++) {
        if (strcmp(folders->listed[i].path, path) == 0) {
            return &folders->listed[i];
        }
    }
    struct gate_listed *rows =
        reallocarray(folders->listed, folders->listed_count + 1, sizeof(*rows));
    if (rows == NULL) {
        return NULL;
    }
    folders->listed = rows;
    rows[folders->listed_count] = (struct gate_listed){.path = strdup(path)};
    return rows[folders->listed_count].path != NULL ? &rows[folders->listed_count++] : NULL;
}

/* NULL without memory. */
static const struct gate_listed *find_listed(struct page *page, const char *path)
{
    uint64_t version = version_of(path);
    struct gate_listed *row = take_row(page->job->folders, path);
    if (row != NULL && (row->json == NULL || row->version != version)) {
        free(row->json);
        row->version = version;
        describe_folder(page, gate_unshared_bytes(path), row);
    }
    return row != NULL && row->json != NULL ? row : NULL;
}

void gate_listing_forget(struct gate_folders *folders, bool forgets_all)
{
    size_t kept = 0;
    for (size_t i = 0; i < folders->listed_count; i++) {
        const struct gate_listed row = folders->listed[i];
        struct stat info;
        if (forgets_all || row.may_recover || stat(row.path, &info) != 0) {
            free(row.path);
            free(row.json);
        } else {
            folders->listed[kept++] = row;
        }
    }
    folders->listed_count = kept;
    if (kept == 0) {
        free(folders->listed);
        folders->listed = NULL;
    }
}

/* A page has at least one folder, so that the next one begins later. */
static bool add_folder(struct gate_folder_walk *walk, const char *path)
{
    struct page *page = walk->context;
    bool is_first = page->seen == page->job->skip, is_skipped = page->seen < page->job->skip;
    const struct gate_listed *listed = is_skipped ? NULL : find_listed(page, path);
    if (listed == NULL && !is_skipped) {
        (void)err_no_memory(&page->err);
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
    AUTO(gate_store_end) struct gate_store store = {0};
    TEXT_BUF(body);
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
        gate_folders_note_count(folders, 0);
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
}
