/*
 * setup_differences.c - show the mirrors that differ from their origins.
 *
 * Rules: one listing shows removed messages only for an origin that drops none by itself.
 * See:   core/formats/copy_compare.h; tests/integration/keep_names/repair.py
 */
#include "farshore/setup/setup_differences.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/formats/copy_compare.h"
#include "farshore/core/health/view_coverage.h"

static bool is_archive(const struct config_list *archives, const char *account, const char *stream)
{
    char name[ACCOUNT_BYTES + SETUP_NAME_BYTES];
    const char *const *entries = archives->rows;
    (void)snprintf(name, sizeof(name), "%s/%s", account, stream);
    for (size_t i = 0; i < archives->count; i++) {
        if (coverage_accepts(entries[i], strlen(entries[i]), name)) {
            return true;
        }
    }
    return false;
}

static struct copy_state state_of(const struct ready_stream *stream)
{
    return (struct copy_state){.msgs = stream->msgs > 0 ? (uint64_t)stream->msgs : 0,
                               .first_seq = stream->first_seq,
                               .last_seq = stream->last_seq};
}

static void put_differences(const struct ready_stream *origin, const struct ready_stream *mirror,
                            struct strbuf *text)
{
    struct json_span config = json_span_text(origin->config), own = json_span_text(mirror->config);
    const struct copy_state origin_state = state_of(origin), mirror_state = state_of(mirror);
    if (!copy_is_comparable(config, own)) {
        return;
    }
    (void)copy_compare_settings(config, own, NULL, text);
    uint64_t excess = copy_count_excess(config, &origin_state, &mirror_state, false);
    if (excess > 0) {
        strbuf_printf(text, "%sit still has removed messages (at least %" PRIu64 ")",
                      text->length > 0 ? "; " : "", excess);
    }
}

static void put_mirrors(const struct setup_facts *facts, const struct config_list *archives,
                        struct strbuf *out)
{
    const struct setup_facts *far = facts->far;
    TEXT_BUF_IN(text, out->alloc);
    for (size_t i = 0; i < facts->account_count; i++) {
        const struct setup_account *account = &facts->accounts[i];
        for (size_t k = 0; k < account->stream_count; k++) {
            const struct ready_stream *mirror = &account->streams[k];
            const struct ready_stream *origin = setup_find_origin(facts, account, mirror);
            strbuf_reset(&text);
            if (origin != NULL && !is_archive(archives, account->name, mirror->name) &&
                !is_archive(archives, account->key, mirror->name)) {
                put_differences(origin, mirror, &text);
            }
            if (origin != NULL && text.length > 0) {
                STRBUF_PUT(out, "The mirror ", account->name, "/", mirror->name, " differs from ",
                           origin->name, far != NULL ? " in " : "", far != NULL ? far->region : "",
                           ": ", text.text, ".\n");
            }
        }
    }
}

void setup_report_differences(const struct setup_facts *facts, const struct config_list *archives,
                              struct strbuf *out)
{
    TEXT_BUF_IN(lines, out->alloc);
    put_mirrors(facts, archives, &lines);
    if (facts->far != NULL) {
        put_mirrors(facts->far, archives, &lines);
    }
    if (lines.length > 0) {
        STRBUF_PUT(out, "\n", lines.text, "`farshore setup --repair` shows how to repair that.\n");
    }
}
