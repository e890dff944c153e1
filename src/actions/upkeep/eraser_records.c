/*
 * eraser_records.c - the eraser's journal, and the stored times of the removals.
 *
 * Rules: erasures may follow each other within seconds. Their journals therefore have a folder of their own,
 *        and no copy in FARSHORE_JOURNAL, where they would push out those of failovers. The stored times are
 *        bounded, because the bucket also holds what a failover needs. A time that is lost only delays an erasure.
 * See:   eraser_impl.h; docs/develop/stored-formats.md "State bucket"
 */
#include <dirent.h>
#include <stdlib.h>
#include <unistd.h>

#include "eraser_impl.h"
#include "farshore/actions/lock.h"
#include "farshore/actions/shared_value.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/hash.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"

#define STEP "erase"
#define JOURNALS_MOST 100
#define ENTRIES_MOST 1000 /* in one journal */
#define RANGES_MOST 64    /* in one entry; its first and last sequence cover the others */
#define STORED_ROWS_MOST 8000
#define STORED_BYTES_MOST ((size_t)512 << 10)
#define SAVE_MOST_NS (10 * NS_PER_MINUTE)
#define SAVE_PART 16 /* of copies.keep_deleted */

/* ---- the journal ---- */

static int is_journal(const struct dirent *entry)
{
    return lock_run_has_verb(entry->d_name, LOCK_BRIEF_VERB);
}

/* A journal's name begins with its time. */
enum fs_status eraser_begin_journal(struct journal **out, const char *folder,
                                    const struct journal_head *head, const struct plan_step *step,
                                    struct err *err)
{
    AUTO_FREE struct dirent **entries = NULL;
    int count = scandir(folder, &entries, is_journal, alphasort);
    for (int i = 0; i < count; i++) {
        if (count - i >= JOURNALS_MOST) {
            (void)dir_remove_tree(folder, entries[i]->d_name, NULL);
        }
        free(entries[i]);
    }
    return journal_begin(out, folder, head, step, 1, err);
}

void eraser_end_journal(struct eraser *eraser)
{
    if (eraser->journal != NULL) {
        (void)journal_status(eraser->journal, STEP, ST_OK, &(struct err){0});
        (void)journal_end(eraser->journal, true, "", NULL, NULL);
    }
    journal_close(eraser->journal);
    eraser->journal = NULL;
    eraser->journal_entries = 0;
}

static enum fs_status open_journal(struct eraser *eraser, struct err *err)
{
    const struct eraser_turn *turn = eraser->turn;
    const struct plan_step step = {.kind = DO_PRUNE,
                                   .id = STEP,
                                   .title =
                                       "erase from the mirrors what their origins have removed",
                                   .region = turn->lock_region};
    char run[JOURNAL_RUN_BYTES];
    struct journal_head head = turn->head;
    unsigned random = 0;
    if (turn->journal_folder == NULL) {
        return err_set(err, ST_IO, "no directory for the journal: set $HOME or $XDG_STATE_HOME");
    }
    (void)!getentropy(&random, sizeof(random));
    journal_make_run(run, clock_wall_ns(), LOCK_BRIEF_VERB, random);
    head.run = run;
    return eraser_begin_journal(&eraser->journal, turn->journal_folder, &head, &step, err);
}

static enum fs_status write_entry(struct eraser *eraser, const char *name, struct strbuf *entry,
                                  struct err *err)
{
    enum fs_status status = entry->has_failed
                                ? err_no_memory(err)
                                : journal_value(eraser->journal, STEP, name, entry->text, err);
    eraser->journal_entries++;
    strbuf_destroy(entry);
    return status;
}

enum fs_status eraser_journal_choice(struct eraser *eraser, const struct watched *row,
                                     struct err *err)
{
    const struct seq_set *chosen = &row->chosen;
    if (eraser->journal != NULL &&
        (eraser->journal_entries >= ENTRIES_MOST || journal_error(eraser->journal) != NULL)) {
        eraser_end_journal(eraser);
    }
    if (eraser->journal == NULL) {
        TRY(open_journal(eraser, err));
    }
    struct strbuf entry;
    strbuf_init(&entry, alloc_heap());
    struct json_out out = json_out_object(&entry);
    JSON_ADD(&out, JSON_TEXT("account", row->mirror.account_key),
             JSON_TEXT("mirror", row->mirror.name), JSON_TEXT("cause", row->cause),
             JSON_UINT("messages", chosen->total),
             JSON_UINT("last_seq", chosen->ranges[chosen->count - 1].last));
    json_open(&out, "ranges", '[');
    for (size_t i = 0; i < chosen->count && i < RANGES_MOST; i++) {
        JSON_ADD(&out, JSON_LIST(NULL, JSON_UINT(NULL, chosen->ranges[i].first),
                                 JSON_UINT(NULL, chosen->ranges[i].last)));
    }
    json_close(&out, ']');
    json_close(&out, '}');
    return write_entry(eraser, "erases", &entry, err);
}

void eraser_journal_result(struct eraser *eraser, const struct watched *row)
{
    struct strbuf entry;
    if (eraser->journal != NULL) {
        strbuf_init(&entry, alloc_heap());
        JSON_PUT(&entry, JSON_TEXT("account", row->mirror.account_key),
                 JSON_TEXT("mirror", row->mirror.name), JSON_UINT("messages", row->erased),
                 JSON_TEXT("error", row->problem.text));
        (void)write_entry(eraser, "erased", &entry, NULL);
    }
}

/* ---- the stored times ---- */

static bool take_stored(void *context, const char *old, size_t old_bytes, struct strbuf *)
{
    struct eraser *eraser = context;
    for (struct json_list list = json_list(json_span(old, old_bytes), "mirrors");
         json_list_object(&list);) {
        char account[ACCOUNT_BYTES], name[STREAM_NAME_BYTES];
        struct watched *row = json_get_text(list.item, "account", account, sizeof(account)) &&
                                      json_get_text(list.item, "mirror", name, sizeof(name))
                                  ? eraser_find(eraser, account, name)
                                  : NULL;
        if (row != NULL) {
            row->created_ns = wide_signed(json_u64(list.item, "created_ns"));
            row->listed_ns = clock_mono_ns() - 1;
            row->is_compared = false;
            removal_log_read(&row->log, json_get(list.item, "removed"));
        }
    }
    return false;
}

static struct shared_value value_of(const struct eraser *eraser)
{
    return (struct shared_value){.api = eraser->turn->api,
                                 .permit = eraser->turn->permit,
                                 .region = eraser->turn->lock_region,
                                 .key = SHARED_KEY_REMOVED};
}

void eraser_load(struct eraser *eraser)
{
    struct shared_value value = value_of(eraser);
    value.make = take_stored;
    value.context = eraser;
    eraser->is_loaded = shared_value_read(&value, NULL) == ST_OK;
}

/* Each mirror gets an equal share of the rows. */
static void put_stored(const struct eraser *eraser, struct strbuf *text)
{
    struct json_out out = json_out_object(text);
    json_open(&out, "mirrors", '[');
    for (size_t i = 0; i < eraser->count && text->length < STORED_BYTES_MOST; i++) {
        const struct watched *row = eraser->rows[i];
        if (row->log.count > 0) {
            json_open(&out, NULL, '{');
            JSON_ADD(&out, JSON_TEXT("account", row->mirror.account_key),
                     JSON_TEXT("mirror", row->mirror.name),
                     JSON_INT("created_ns", row->created_ns));
            removal_log_put(&row->log, STORED_ROWS_MOST / eraser->count + 1, &out, "removed");
            json_close(&out, '}');
        }
    }
    json_close(&out, ']');
    json_close(&out, '}');
}

static bool replace_stored(void *context, const char *, size_t, struct strbuf *out)
{
    const struct strbuf *text = context;
    strbuf_put(out, text->text);
    return true;
}

static int compare_rows(const void *a, const void *b)
{
    const struct watched *const *left = a, *const *right = b;
    return ((*left)->hash > (*right)->hash) - ((*left)->hash < (*right)->hash);
}

void eraser_save(struct eraser *eraser)
{
    if (!eraser->is_loaded || eraser->count == 0 || clock_mono_ns() < eraser->next_save_ns ||
        atomic_load(eraser->turn->is_paused)) {
        return;
    }
    qsort((void *)eraser->rows, eraser->count, sizeof(struct watched *), compare_rows);
    TEXT_BUF(text);
    put_stored(eraser, &text);
    uint64_t hash = hash_text(HASH_SEED, text.text);
    struct shared_value value = value_of(eraser);
    value.make = replace_stored;
    value.context = &text;
    if (!text.has_failed && hash != eraser->saved_hash) {
        eraser->saved_hash = shared_value_change(&value, NULL) == ST_OK ? hash : 0;
        eraser->next_save_ns =
            clock_mono_ns() + wide_least(eraser->turn->keep_ns / SAVE_PART, SAVE_MOST_NS);
    }
}
