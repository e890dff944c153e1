/*
 * fuzz_actions_copy_configs.c - any text as the configs that a copy reads: a subject transform,
 * with the member `stored` as the subject, the records of the tail and of a promotion, and the notes and
 * reservations of a domain.
 */
#include <stdint.h>

#include "actions/reconcile/queue_progress.h"
#include "actions/reconcile/subject_route.h"
#include "farshore/core/formats/promoted.h"
#include "farshore/core/formats/tail_record.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void take_note(void *config, const char *stream, struct json_span note)
{
    (void)stream;
    (void)queue_progress_read(note, *(struct json_span *)config);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct json_span config = json_span((const char *)data, size);
    struct tail_record record;
    struct promoted promoted;
    struct strbuf out;
    char stored[256] = "";
    strbuf_init(&out, alloc_heap());
    (void)json_get_text(config, "stored", stored, sizeof(stored));
    (void)subject_route(config, stored, &out);
    if (tail_record_read(config, &record)) {
        (void)tail_record_missing(&record);
        (void)tail_record_store(&record, config, &out, NULL);
    }
    if (promoted_read(config, &promoted) || promoted_find(config, config, &promoted)) {
        promoted_put_value(&promoted, &out);
    }
    pair_notes_each(config, NOTE_COPIED, take_note, &config);
    (void)pair_put_reservation(json_get(config, "subjects"), &out);
    (void)pair_is_reserved(config, json_get(config, "config.subjects"));
    (void)promoted_fit(config, config, &out, NULL);
    strbuf_destroy(&out);
    return 0;
}
