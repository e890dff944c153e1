/*
 * short_phrase.c - build the short confirmation phrase from a plan's findings, and apply it to them.
 *
 * How:   the digest covers the plan's own tokens and the set of reasons, each with its guard, kind,
 *        account, stream and state. It ignores numbers, ages and the order of the findings, so that
 *        `plan` and `run` agree on it.
 * Rules: the digest guards against a mistake, not against an attacker, who could ask for the phrase.
 * See:   tests/unit/core/guards/test_short_phrase.c
 */
#include "farshore/core/guards/short_phrase.h"

#include <inttypes.h>
#include <string.h>

#include "core/plan/plan_phrase.h"
#include "core/util/store.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "guard_impl.h"

#define DIGEST_CHARS 5

static bool is_named(const struct guard_finding *row, enum guard_state worst)
{
    return row->is_waivable && (row->is_waived || row->state <= worst);
}

static const struct guard *guard_of(const struct guard_finding *row)
{
    return guard_find(row->id, strcspn(row->id, ":"));
}

static bool names_guard(const struct guard_report *report, enum guard_state worst,
                        const struct guard *guard)
{
    for (uint32_t i = 0; i < report->count; i++) {
        if (is_named(&report->rows[i], worst) && guard_of(&report->rows[i]) == guard) {
            return true;
        }
    }
    return false;
}

static bool names_streams(const struct guard_report *report, enum guard_state worst)
{
    for (uint32_t i = 0; i < report->count; i++) {
        const struct guard_finding *row = &report->rows[i];
        if (is_named(row, worst) && (row->reason.account != NULL || strchr(row->id, ':') != NULL)) {
            return true;
        }
    }
    return false;
}

static void put_words(const struct guard_report *report, enum guard_state worst,
                      bool is_loss_unknown, struct strbuf *out)
{
    const struct guard *last = NULL;
    for (uint32_t i = 0; i < report->count; i++) {
        const struct guard_finding *row = &report->rows[i];
        const struct guard *guard = is_named(row, worst) ? guard_of(row) : NULL;
        if (guard == NULL || guard == last) { /* a guard's findings are adjacent */
            continue;
        }
        strbuf_put(out, last == NULL ? SHORT_PHRASE_ACCEPT : ",");
        strbuf_put(out, guard == &guard_loss && is_loss_unknown ? SHORT_PHRASE_UNKNOWN_LOSS
                                                                : guard->risk);
        last = guard;
    }
}

/* ---- the digest ---- */

static uint64_t hash_reason(const struct guard_finding *row)
{
    uint64_t hash = hash_bytes(HASH_SEED, row->id, strcspn(row->id, ":"));
    hash = hash_text(hash_u64(hash, row->state), row->reason.kind);
    return hash_finish(hash_text(hash_text(hash, row->reason.account), row->reason.subject));
}

static bool is_smaller(const void *rows, uint32_t a, uint32_t b)
{
    const uint64_t *hashes = rows;
    return hashes[a] < hashes[b];
}

/* Add each different reason once. Returns false if memory ran out. */
static bool add_reasons(const struct guard_report *report, enum guard_state worst,
                        const struct fs_alloc *alloc, uint64_t *hash)
{
    uint64_t *reasons = alloc_zeroed(alloc, report->count, sizeof(*reasons));
    uint32_t count = 0;
    if (reasons == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < report->count; i++) {
        if (is_named(&report->rows[i], worst)) {
            reasons[count++] = hash_reason(&report->rows[i]);
        }
    }
    table_sort(reasons, count, sizeof(*reasons), is_smaller);
    for (uint32_t i = 0; i < count; i++) {
        if (i == 0 || reasons[i] != reasons[i - 1]) {
            *hash = hash_u64(*hash, reasons[i]);
        }
    }
    alloc_release(alloc, reasons, report->count * sizeof(*reasons));
    return true;
}

static void put_digest(const struct plan *plan, const struct guard_report *report,
                       enum guard_state worst, struct strbuf *out)
{
    static const char alphabet[] = "23456789abcdefghjkmnpqrstuvwxyz"; /* none looks like another */
    TEXT_BUF_IN(start, out->alloc);
    plan_phrase_start(plan, (struct plan_phrase_omits){0}, &start);
    uint64_t hash = hash_text(HASH_SEED, start.text);
    if (start.has_failed || !add_reasons(report, worst, out->alloc, &hash)) {
        out->has_failed = true;
    }
    hash = hash_finish(hash);
    strbuf_put_char(out, ' ');
    for (int i = 0; i < DIGEST_CHARS; i++) {
        strbuf_put_char(out, alphabet[hash % (sizeof(alphabet) - 1)]);
        hash /= sizeof(alphabet) - 1;
    }
}

/* ---- the phrase ---- */

void short_phrase(const struct plan *plan, const struct guard_report *report,
                  enum guard_state worst, struct strbuf *out)
{
    /* Messages are unrecoverable because their origins are deleted, so one word names both. */
    const struct plan_phrase_omits omits = {.unknown = plan_may_lose_unknown(plan) &&
                                                       names_guard(report, worst, &guard_loss),
                                            .deletion = names_guard(report, worst, &guard_tails)};
    plan_phrase_start(plan, omits, out);
    put_words(report, worst, omits.unknown, out);
    if (names_streams(report, worst)) {
        put_digest(plan, report, worst, out);
    }
}

/* ---- an earlier phrase ---- */

constexpr size_t LINE_BYTES = 17; /* a hash in hexadecimal, and a line feed */

void short_phrase_put_risks(const struct plan *plan, const struct guard_report *report,
                            enum guard_state worst, struct strbuf *out)
{
    size_t room = (size_t)report->count + 1;
    uint64_t *hashes = alloc_zeroed(out->alloc, room, sizeof(*hashes));
    uint32_t count = 0;
    if (hashes == NULL) {
        out->has_failed = true;
        return;
    }
    TEXT_BUF_IN(start, out->alloc);
    plan_phrase_start(plan, (struct plan_phrase_omits){0}, &start);
    hashes[count++] = hash_finish(hash_text(HASH_SEED, start.text));
    for (uint32_t i = 0; i < report->count; i++) {
        if (is_named(&report->rows[i], worst)) {
            hashes[count++] = hash_reason(&report->rows[i]);
        }
    }
    table_sort(hashes, count, sizeof(*hashes), is_smaller);
    for (uint32_t i = 0; i < count; i++) {
        if (i == 0 || hashes[i] != hashes[i - 1]) {
            strbuf_printf(out, "%016" PRIx64 "\n", hashes[i]);
        }
    }
    out->has_failed = out->has_failed || start.has_failed;
    alloc_release(out->alloc, hashes, room * sizeof(*hashes));
}

/* Both texts are sorted lines of one length. */
static bool has_all_lines(const char *earlier, const struct strbuf *current)
{
    size_t length = strlen(earlier), found = 0;
    for (size_t at = 0; at + LINE_BYTES <= length && found < current->length; at += LINE_BYTES) {
        found += memcmp(earlier + at, current->text + found, LINE_BYTES) == 0 ? LINE_BYTES : 0;
    }
    return found == current->length;
}

bool short_phrase_confirms(const struct plan *plan, const struct guard_report *report,
                           const char *typed, const char *earlier_risks)
{
    TEXT_BUF_IN(phrase, report->alloc);
    short_phrase(plan, report, GUARD_WARN, &phrase);
    if (!phrase.has_failed && text_equal(typed, phrase.text)) {
        return true;
    }
    if (typed == NULL || earlier_risks == NULL) {
        return false;
    }
    TEXT_BUF_IN(risks, report->alloc);
    short_phrase_put_risks(plan, report, GUARD_WARN, &risks);
    return !risks.has_failed && has_all_lines(earlier_risks, &risks);
}

/* ---- confirming ---- */

static void waive_warnings(struct guard_report *report)
{
    for (uint32_t i = 0; i < report->count; i++) {
        struct guard_finding *row = &report->rows[i];
        if (row->is_waivable && !row->is_waived && row->state == GUARD_WARN) {
            row->is_waived = row->is_waived_by_phrase = true;
        }
    }
}

/* The finding with which the phrase's guard refused what was typed, or NULL. */
static struct guard_finding *find_refusal(struct guard_report *report)
{
    for (uint32_t i = 0; i < report->count; i++) {
        if (strcmp(report->rows[i].id, guard_phrase.id) == 0) {
            return report->rows[i].state != GUARD_GO ? &report->rows[i] : NULL;
        }
    }
    return NULL;
}

void short_phrase_confirm(const struct plan *plan, struct guard_report *report, const char *typed,
                          const char *earlier_risks)
{
    struct guard_finding *refusal = find_refusal(report);
    if (refusal == NULL || typed == NULL) {
        return;
    }
    if (short_phrase_confirms(plan, report, typed, earlier_risks)) {
        refusal->state = GUARD_GO;
        refusal->text = guard_store_parts(report, TEXT_PARTS("confirmed with: ", typed));
        refusal->remedy[0] = '\0';
        waive_warnings(report);
    } else if (strstr(typed, SHORT_PHRASE_ACCEPT) != NULL) {
        TEXT_BUF_IN(phrase, report->alloc);
        short_phrase(plan, report, GUARD_WARN, &phrase);
        refusal->text =
            guard_store_parts(report, TEXT_PARTS("the plan now has other risks than the phrase "
                                                 "names; to accept them, confirm with: ",
                                                 phrase.text));
    }
    guard_find_worst(report);
}

static bool is_word(const char *word, size_t length, const char *wanted)
{
    return wanted != NULL && strlen(wanted) == length && memcmp(wanted, word, length) == 0;
}

bool short_phrase_accepts(const char *phrase, const char *risk)
{
    const char *accept = phrase != NULL ? strstr(phrase, SHORT_PHRASE_ACCEPT) : NULL;
    const char *word = accept != NULL ? accept + strlen(SHORT_PHRASE_ACCEPT) : NULL;
    while (word != NULL) {
        size_t length = strcspn(word, ", ");
        if (is_word(word, length, risk)) {
            return true;
        }
        word = word[length] == ',' ? word + length + 1 : NULL;
    }
    return false;
}

const char *short_phrase_guard(const char *word, size_t length)
{
    for (size_t i = 0; i < guard_count; i++) {
        if (is_word(word, length, guard_table[i]->risk)) {
            return guard_table[i]->id;
        }
    }
    return is_word(word, length, SHORT_PHRASE_UNKNOWN_LOSS) ? guard_loss.id : NULL;
}

const char *phrase_waivers(const char *phrase)
{
    const char *waive = phrase != NULL ? strstr(phrase, PHRASE_WAIVE) : NULL;
    return waive != NULL ? waive + strlen(PHRASE_WAIVE) : NULL;
}
