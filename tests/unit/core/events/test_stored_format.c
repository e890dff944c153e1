/*
 * test_stored_format.c - the event types and snapshot tables that stored files contain.
 *
 * stored_format.txt lists what released versions wrote to recordings and to the state bucket. Every
 * line must still describe the code: types, tables, trailing fields and trailing enum names may be
 * added, and nothing may be removed, renamed or reordered. FS_GOLDEN_UPDATE=1 adds what is new to
 * the list, and refuses to do so while a listed line is missing.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/events/source.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/events/event_table.h"

static char listed[256 * 1024] = "\n"; /* every line follows a line feed */

static int read_list(void **state)
{
    (void)state;
    FILE *file = fopen(FS_STORED_FORMAT, "r");
    if (file == NULL) {
        return -1;
    }
    size_t length = fread(listed + 1, 1, sizeof(listed) - 2, file);
    return fclose(file) == 0 && length < sizeof(listed) - 2 ? 0 : -1;
}

/* Does a line of the text begin with these whole words? */
static bool has_line(const char *text, const char *words, size_t length)
{
    for (const char *at = strchr(text, '\n'); at != NULL; at = strchr(at + 1, '\n')) {
        if (strncmp(at + 1, words, length) == 0 &&
            (at[1 + length] == ' ' || at[1 + length] == '\n')) {
            return true;
        }
    }
    return false;
}

static bool is_listed(const char *kind, const char *name, const char *field)
{
    char words[128];
    int length = snprintf(words, sizeof(words), "%s %s%s%s", kind, name, field != NULL ? "." : "",
                          field != NULL ? field : "");
    return has_line(listed, words, (size_t)length);
}

static void end_field(struct strbuf *out, const struct name_table *names)
{
    for (size_t i = 0; names != NULL && i < names->count; i++) {
        strbuf_printf(out, " \"%s\"", names->words[i]);
    }
    strbuf_put(out, "\n");
}

static void describe_event(struct strbuf *out, const struct event_info *info)
{
    static const char *const kinds[] = {[FIELD_BOOL] = "bool",
                                        [FIELD_I64] = "i64",
                                        [FIELD_U64] = "u64",
                                        [FIELD_ENUM] = "enum",
                                        [FIELD_TEXT] = "text"};
    static const char *const parts[] = {[FIELD_VALUE] = "value",
                                        [FIELD_KEY] = "key",
                                        [FIELD_TELLER] = "reporter",
                                        [FIELD_SHARED] = "shared"};
    strbuf_printf(out, "event %s apart=%d\n", info->name, info->is_apart);
    for (size_t i = 0; i < info->field_count; i++) {
        const struct event_field *field = &info->fields[i];
        strbuf_printf(out, "event %s.%s position=%zu %s %s step=%lld clock=%d", info->name,
                      field->name, i, kinds[field->kind], parts[field->part],
                      (long long)field->step, field->is_clock);
        end_field(out, field->names);
    }
}

static void describe_table(struct strbuf *out, const struct state_table *table)
{
    static const char *const kinds[] = {
        [STATE_BOOL] = "bool", [STATE_BYTE] = "u8",     [STATE_NUMBER] = "u32",
        [STATE_ROW] = "row",   [STATE_I64] = "i64",     [STATE_TIME] = "time",
        [STATE_U64] = "u64",   [STATE_WORD] = "enum",   [STATE_TEXT] = "text",
        [STATE_RAW] = "raw",   [STATE_CHARS] = "chars", [STATE_HISTORY] = "history"};
    strbuf_printf(out, "table %s id=%u parent=%s\n", table->name, table->id,
                  table->parent != NULL ? table->parent->name : "none");
    for (size_t i = 0; i < table->field_count; i++) {
        const struct state_field *field = &table->fields[i];
        strbuf_printf(out, "table %s.%s position=%zu %s count=%u added=%d", table->name,
                      field->name, i, kinds[field->kind], field->count, field->is_added);
        if (field->kind == STATE_ROW) {
            strbuf_printf(out, " of=%s", field->target->name);
        }
        end_field(out, field->names);
    }
}

static void every_listed_line_still_describes_the_code(void **state)
{
    (void)state;
    struct strbuf now;
    size_t missing = 0;
    strbuf_init(&now, alloc_heap());
    strbuf_put(&now, "\n");
    for (unsigned type = 0; type < EVENT_TYPES; type++) {
        describe_event(&now, event_info((enum event_type)type));
    }
    for (uint32_t id = 0; sources_table(id) != NULL; id++) {
        describe_table(&now, sources_table(id));
    }
    for (const char *line = listed + 1; *line != '\0'; line += strspn(line, "\n")) {
        size_t length = strcspn(line, "\n");
        if (!has_line(now.text, line, length)) {
            print_error("removed or changed: %.*s\n", (int)length, line);
            missing++;
        }
        line += length;
    }
    if (missing == 0 && getenv("FS_GOLDEN_UPDATE") != NULL) {
        FILE *file = fopen(FS_STORED_FORMAT, "w");
        assert_non_null(file);
        assert_true(fputs(now.text + 1, file) >= 0);
        assert_int_equal(fclose(file), 0);
    }
    strbuf_destroy(&now);
    assert_true(is_listed("event", "start", NULL) && is_listed("table", "model", NULL));
    assert_int_equal(missing, 0);
}

/* Otherwise a released reader, which skips the type, would number the following kinds wrongly. */
static void a_new_event_type_is_marked_as_apart(void **state)
{
    (void)state;
    for (unsigned type = 0; type < EVENT_TYPES; type++) {
        const struct event_info *info = event_info((enum event_type)type);
        if (!is_listed("event", info->name, NULL) && !info->is_apart) {
            fail_msg("the new event type %s needs .is_apart", info->name);
        }
    }
}

/* Otherwise the digests in released recordings would not verify. */
static void a_new_field_of_a_listed_table_is_marked_as_added(void **state)
{
    (void)state;
    for (uint32_t id = 0; sources_table(id) != NULL; id++) {
        const struct state_table *table = sources_table(id);
        for (size_t i = 0; is_listed("table", table->name, NULL) && i < table->field_count; i++) {
            const struct state_field *field = &table->fields[i];
            if (!is_listed("table", table->name, field->name) && !field->is_added) {
                fail_msg("the new field %s.%s needs .is_added", table->name, field->name);
            }
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_event_type_is_marked_as_apart),
        cmocka_unit_test(a_new_field_of_a_listed_table_is_marked_as_added),
        cmocka_unit_test(every_listed_line_still_describes_the_code),
    };
    return cmocka_run_group_tests(tests, read_list, NULL);
}
