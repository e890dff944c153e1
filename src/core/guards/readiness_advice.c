/*
 * readiness_advice.c - what to fix: the report's results, grouped by their consequence.
 *
 * Why:   one cause, such as a missing mirror, fails many checks and guards, and none of their names
 *        says what would happen to the applications.
 * How:   each result that is not GO is a symptom, and gets a consequence from its cause, its guard
 *        or its check. Symptoms with the same consequence are one problem. A symptom that follows
 *        from another check's result is left out.
 * See:   docs/guide/check.md "Check readiness"; tests/unit/core/guards/test_readiness_advice.c
 */
#include <string.h>

#include "core/util/store.h"
#include "farshore/base/text.h"
#include "readiness_impl.h"

#define DETAILS_SHOWN 3
#define NAMES_SHOWN 5
#define FIXES_SHOWN 3
#define UNKNOWN_FIX                                                                                \
    "see `farshore status` for what does not respond, then run `farshore check --for 15s`"

/* An item that is not GO, or a result that a check has without an item. */
struct symptom {
    size_t check;
    const struct ready_item *item; /* NULL: the check's own result */
    enum ready_result result;
    struct ready_cause cause; /* with the defaults of its check */
    bool is_general;          /* its consequence is the check's */
    bool is_hidden;
    const struct symptom *problem; /* the first symptom of its problem, once that is written */
};

struct advice {
    struct ready_ctx *ctx;
    struct symptom *rows;
    uint32_t count, capacity;
    struct strbuf text; /* of the next line */
};

const char *ready_consequence_of(const struct ready_check_def *check, enum ready_result result)
{
    return result == READY_UNKNOWN                       ? check->unknown
           : result == READY_STOP && check->stop != NULL ? check->stop
                                                         : check->consequence;
}

/* ---- texts ---- */

/* NULL for a guard's finding about the whole plan. */
static const char *name_of_symptom(const struct symptom *row)
{
    return row->item == NULL || text_equal(row->item->name, row->item->guard) ? NULL
                                                                              : row->item->name;
}

static const char *account_of(const struct symptom *row)
{
    return row->item != NULL ? row->item->account : NULL;
}

static void put_placeholder(struct advice *advice, const char *word, const struct symptom *row,
                            uint32_t names)
{
    const struct ready_ctx *ctx = advice->ctx;
    const char *name = name_of_symptom(row), *account = account_of(row);
    struct ready_number count;
    if (strcmp(word, "primary") == 0) {
        strbuf_put(&advice->text, ctx->primary != NULL ? ctx->primary : "the primary");
    } else if (strcmp(word, "standby") == 0) {
        strbuf_put(&advice->text, ctx->standby != NULL ? ctx->standby : "the standby");
    } else if (strcmp(word, "account") == 0) {
        strbuf_put(&advice->text, account != NULL ? account : "the account");
    } else if (names == 1 && name != NULL) {
        strbuf_put(&advice->text, name);
    } else {
        STRBUF_PUT(&advice->text, names > 1 ? ready_print(&count, names) : "some", " ", word);
    }
}

/* Append a text of struct ready_cause for a problem that has this many names. */
static void put_filled(struct advice *advice, const char *text, const struct symptom *row,
                       uint32_t names)
{
    while (text != NULL && *text != '\0') {
        char word[16];
        size_t length = strspn(text + 1, "abcdefghijklmnopqrstuvwxyz");
        if (*text == '{' && length > 0 && length < sizeof(word) && text[length + 1] == '}') {
            text_copy(word, length + 1, text + 1);
            put_placeholder(advice, word, row, names);
            text += length + 2;
        } else {
            strbuf_put_char(&advice->text, *text++);
        }
    }
}

static void put_start(struct advice *advice, const char *text, size_t bytes)
{
    for (size_t i = 0; i < bytes; i++) {
        strbuf_put_char(&advice->text, text[i]);
    }
}

/* The report owns the copy; NULL without memory. */
static char *take_text(struct advice *advice)
{
    struct ready_report *report = advice->ctx->report;
    char *copy = alloc_text(report->alloc, advice->text.text);
    report->has_failed = report->has_failed || copy == NULL || advice->text.has_failed;
    strbuf_reset(&advice->text);
    return copy;
}

static void add_line(struct advice *advice, enum ready_line_kind kind, enum ready_result result)
{
    struct ready_report *report = advice->ctx->report;
    char *text = take_text(advice);
    struct ready_line *line =
        text != NULL ? table_add(report->alloc, (void **)&report->lines, &report->line_count,
                                 &report->line_capacity, sizeof(*line))
                     : NULL;
    if (line != NULL) {
        *line = (struct ready_line){kind, result, text};
    } else if (text != NULL) {
        alloc_release(report->alloc, text, strlen(text) + 1);
        report->has_failed = true;
    }
}

/* ---- symptoms ---- */

static bool is_explained_by(const struct ready_report *report, const struct symptom *row,
                            const char *id)
{
    for (size_t i = 0; id != NULL && i < report->count; i++) {
        enum ready_result result = report->checks[i].result;
        if (i != row->check && text_equal(report->checks[i].id, id)) {
            return row->result == READY_UNKNOWN ? result != READY_GO
                                                : result >= row->result && result != READY_UNKNOWN;
        }
    }
    return false;
}

static void add_symptom(struct advice *advice, size_t index, struct ready_item *item)
{
    struct ready_report *report = advice->ctx->report;
    struct ready_check *check = &report->checks[index];
    const struct ready_outcome *own = &advice->ctx->outcomes[index];
    struct symptom row = {.check = index,
                          .item = item,
                          .result = item != NULL ? item->result : own->result,
                          .cause = item != NULL ? item->cause : own->cause};
    row.is_general = row.cause.consequence == NULL;
    if (row.is_general) {
        row.cause.consequence = ready_consequence_of(own->def, row.result);
    }
    row.is_hidden = (item != NULL && item->is_elsewhere) ||
                    is_explained_by(report, &row, row.cause.follows) ||
                    (row.result == READY_UNKNOWN && !own->def->is_outside_nats &&
                     is_explained_by(report, &row, "regions"));
    if (item != NULL) {
        put_filled(advice, row.cause.consequence, &row, 1);
        item->consequence = take_text(advice);
    }
    if (row.result == check->result && check->consequence == NULL) {
        put_filled(advice, row.cause.consequence, &row, check->item_count == 1 ? 1 : 0);
        check->consequence = take_text(advice);
    }
    struct symptom *added = table_add(report->alloc, (void **)&advice->rows, &advice->count,
                                      &advice->capacity, sizeof(*added));
    report->has_failed = report->has_failed || added == NULL;
    if (added != NULL) {
        *added = row;
    }
}

static void collect(struct advice *advice, size_t index)
{
    struct ready_check *check = &advice->ctx->report->checks[index];
    const struct ready_outcome *own = &advice->ctx->outcomes[index];
    bool is_in_item = false;
    for (uint32_t i = 0; i < check->item_count; i++) {
        struct ready_item *item = &check->items[i];
        if (item->result != READY_GO) {
            add_symptom(advice, index, item);
            is_in_item =
                is_in_item || (item->result == own->result && own->cause.consequence == NULL &&
                               (own->result == READY_UNKNOWN ||
                                strstr(check->evidence.text, item->text) != NULL));
        }
    }
    if (own->result != READY_GO && !is_in_item) {
        add_symptom(advice, index, NULL);
    }
}

static bool is_same_problem(const struct symptom *a, const struct symptom *b)
{
    if (a->is_general && b->is_general && a->check == b->check) {
        return (a->result == READY_UNKNOWN) == (b->result == READY_UNKNOWN);
    }
    return text_equal(a->cause.consequence, b->cause.consequence) &&
           (strstr(a->cause.consequence, "{account}") == NULL ||
            text_equal(account_of(a), account_of(b)));
}

/* ---- one problem ---- */

/* Iterate over the symptoms of a problem: its first, and then the others. NULL after the last. */
static const struct symptom *next_of(const struct advice *advice, const struct symptom *first,
                                     const struct symptom *row)
{
    for (row = row == first ? advice->rows : row + 1; row < advice->rows + advice->count; row++) {
        if (row->problem == first && row != first) {
            return row;
        }
    }
    return NULL;
}

static bool has_new_name(const struct advice *advice, const struct symptom *first,
                         const struct symptom *row)
{
    const struct symptom *other = first;
    while (other != row && !text_equal(name_of_symptom(other), name_of_symptom(row))) {
        other = next_of(advice, first, other);
    }
    return other == row && name_of_symptom(row) != NULL;
}

/* "APP/JOBS: JOBS has no mirror" becomes "APP/JOBS has no mirror". */
static void put_detail(struct advice *advice, const struct symptom *row)
{
    const char *name = name_of_symptom(row);
    if (row->item == NULL) {
        const char *evidence = advice->ctx->report->checks[row->check].evidence.text;
        put_start(advice, evidence, advice->ctx->outcomes[row->check].evidence_bytes);
        return;
    }
    const char *text = row->item->text;
    const char *slash = name != NULL ? strrchr(name, '/') : NULL;
    const char *bare = slash != NULL ? slash + 1 : name;
    size_t length = bare != NULL ? strlen(bare) : 0;
    if (bare != NULL && strncmp(text, bare, length) == 0 && text[length] == ' ') {
        STRBUF_PUT(&advice->text, name, text + length);
    } else {
        STRBUF_PUT(&advice->text, name != NULL ? name : "", name != NULL ? ": " : "", text);
    }
}

static void add_details(struct advice *advice, const struct symptom *first, uint32_t count)
{
    const char *list = first->cause.list;
    uint32_t most = list != NULL ? NAMES_SHOWN : DETAILS_SHOWN, shown = 0;
    struct ready_number more;
    most += count == most + 1 ? 1 : 0;
    put_filled(advice, list, first, 0);
    for (const struct symptom *row = first; row != NULL && shown < most;
         row = next_of(advice, first, row), shown++) {
        if (list == NULL) {
            put_detail(advice, row);
            add_line(advice, READY_LINE_DETAIL, row->result);
        } else if (name_of_symptom(row) != NULL) {
            STRBUF_PUT(&advice->text, shown > 0 ? ", " : " ", name_of_symptom(row));
        }
    }
    if (count > shown) {
        STRBUF_PUT(&advice->text, list != NULL ? " and " : "and ",
                   ready_print(&more, count - shown), " more");
    }
    if (advice->text.length > 0) {
        add_line(advice, READY_LINE_DETAIL, first->result);
    }
}

/* Does one of the report's lines from `from` on contain the next line? */
static bool is_repeated(const struct advice *advice, uint32_t from)
{
    const struct ready_report *report = advice->ctx->report;
    for (uint32_t i = from; i < report->line_count; i++) {
        if (strstr(report->lines[i].text, advice->text.text) != NULL) {
            return true;
        }
    }
    return false;
}

static void put_fix(struct advice *advice, const struct symptom *row)
{
    size_t own_bytes = advice->ctx->outcomes[row->check].remedy_bytes;
    if (row->cause.fix != NULL) {
        put_filled(advice, row->cause.fix, row, 1);
    } else if (own_bytes > 0) {
        put_start(advice, advice->ctx->report->checks[row->check].remedy.text, own_bytes);
    } else if (row->item != NULL && row->item->remedy != NULL) {
        strbuf_put(&advice->text, row->item->remedy);
    } else if (row->result == READY_UNKNOWN) {
        strbuf_put(&advice->text, UNKNOWN_FIX);
    }
}

static const char *entry_of(const struct symptom *row)
{
    return row->item == NULL            ? NULL
           : row->cause.section != NULL ? row->item->entry
                                        : row->item->accept;
}

static void add_pasted(struct advice *advice, const char *yaml, enum ready_result result)
{
    for (; *yaml != '\0'; yaml += strcspn(yaml, "\n") + 1) {
        put_start(advice, yaml, strcspn(yaml, "\n"));
        add_line(advice, READY_LINE_PASTE, result);
    }
}

static void offer_acceptance(struct advice *advice, enum ready_result result)
{
    strbuf_put(&advice->text, "accept the risk in the configuration, with your reason:");
    add_line(advice, READY_LINE_OR, result);
}

/* The entries to paste into the configuration, under their keys. */
static void add_entries(struct advice *advice, const struct symptom *first)
{
    const struct ready_report *report = advice->ctx->report;
    uint32_t from = report->line_count, shown = 0;
    for (const struct symptom *row = first; row != NULL && shown <= DETAILS_SHOWN;
         row = next_of(advice, first, row)) {
        if (entry_of(row) == NULL || !text_equal(row->cause.section, first->cause.section)) {
            continue;
        }
        if (shown == 0 && row->cause.section == NULL) {
            offer_acceptance(advice, first->result);
        }
        const char *keys = row->cause.section != NULL ? row->cause.section : READY_ACCEPT_SECTION;
        if (shown == 0) {
            add_pasted(advice, keys, first->result);
        }
        STRBUF_PUT(&advice->text, "    - ", entry_of(row));
        if (!is_repeated(advice, from)) {
            add_line(advice, READY_LINE_PASTE, first->result);
            shown++;
        }
        strbuf_reset(&advice->text);
    }
}

static void add_problem(struct advice *advice, struct symptom *first)
{
    struct ready_report *report = advice->ctx->report;
    uint32_t count = 0, names = 0;
    for (struct symptom *row = advice->rows; row < advice->rows + advice->count; row++) {
        if (!row->is_hidden && row->problem == NULL &&
            (row == first || is_same_problem(first, row))) {
            row->problem = first;
            count++;
        }
    }
    for (const struct symptom *row = first; row != NULL; row = next_of(advice, first, row)) {
        names += has_new_name(advice, first, row) ? 1 : 0;
    }
    put_filled(advice, first->cause.consequence, first, names);
    add_line(advice, READY_LINE_PROBLEM, first->result);
    add_details(advice, first, count);
    uint32_t from = report->line_count;
    for (const struct symptom *row = first; row != NULL && report->line_count < from + FIXES_SHOWN;
         row = next_of(advice, first, row)) {
        if (row->result == first->result || !row->is_general || report->line_count == from) {
            put_fix(advice, row); /* else the check's worse result explains this one */
        }
        if (advice->text.length > 0 && !is_repeated(advice, from)) {
            add_line(advice, READY_LINE_FIX, first->result);
        }
        strbuf_reset(&advice->text);
    }
    add_entries(advice, first);
    if (first->cause.setting != NULL) {
        offer_acceptance(advice, first->result);
        add_pasted(advice, first->cause.setting, first->result);
    }
}

static void add_problems(struct advice *advice, enum ready_result result, bool is_first)
{
    for (struct symptom *row = advice->rows; row < advice->rows + advice->count; row++) {
        if (row->result == result && row->cause.is_first == is_first && !row->is_hidden &&
            row->problem == NULL) {
            add_problem(advice, row);
        }
    }
}

void ready_advise(struct ready_ctx *ctx)
{
    struct advice advice = {.ctx = ctx};
    strbuf_init(&advice.text, ctx->report->alloc);
    for (size_t i = 0; i < ctx->report->count; i++) {
        collect(&advice, i);
    }
    for (int result = READY_STOP; result > READY_GO && advice.count > 0; result--) {
        add_problems(&advice, (enum ready_result)result, true);
        add_problems(&advice, (enum ready_result)result, false);
    }
    strbuf_destroy(&advice.text);
    alloc_release(ctx->report->alloc, advice.rows, advice.capacity * sizeof(*advice.rows));
}
