/*
 * test_sources.c - walks the list of sources: every event type and table is described, completely and once.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/events/source.h"
#include "core/model/rows_problem.h"

#define BODY_AT offsetof(struct event, u)

static size_t size_of(enum field_kind kind)
{
    switch (kind) {
    case FIELD_BOOL:
        return sizeof(bool);
    case FIELD_I64:
    case FIELD_U64:
        return sizeof(int64_t);
    case FIELD_ENUM:
        return sizeof(unsigned);
    case FIELD_TEXT:
        return sizeof(char *);
    }
    return 0;
}

/* The field that lies next in memory. The table has the order in which the fields were added. */
static const struct event_field *field_from(const struct event_info *info, size_t offset)
{
    const struct event_field *next = NULL;
    for (size_t i = 0; i < info->field_count; i++) {
        const struct event_field *field = &info->fields[i];
        if (field->offset >= offset && (next == NULL || field->offset < next->offset)) {
            next = field;
        }
    }
    assert_non_null(next);
    return next;
}

/*
 * Between two fields, and behind the last, there is less room than an alignment needs: a member left
 * out would leave a hole of its size, unless it is a flag in another's padding, which the next test
 * finds.
 */
static void every_byte_of_a_body_belongs_to_a_field(void **state)
{
    (void)state;
    for (unsigned t = 0; t < EVENT_TYPES; t++) {
        const struct event_info *info = event_info((enum event_type)t);
        size_t end = BODY_AT;
        for (size_t i = 0; i < info->field_count; i++) {
            const struct event_field *field = field_from(info, end);
            size_t size = size_of(field->kind);
            size_t aligned = (end + size - 1) / size * size;
            assert_int_equal(field->offset, aligned);
            end = field->offset + size;
        }
        size_t rounded = (end + 7) / 8 * 8;
        size_t body_end = BODY_AT + info->body_bytes;
        assert_true(end <= body_end && body_end <= rounded);
    }
}

#if __has_builtin(__builtin_clear_padding)
/* How many bytes of a body belong to its members. */
static size_t member_bytes(enum event_type wanted)
{
    struct event event;
    size_t bytes = 0;
    memset(&event, 0xff, sizeof(event));
#define EVENT(type, body, source) wanted == (type) ? __builtin_clear_padding(&event.u.body):
    EVENT_LIST(void) 0;
#undef EVENT
    for (size_t i = 0; i < event_info(wanted)->body_bytes; i++) {
        bytes += ((const unsigned char *)&event.u)[i] != 0 ? 1 : 0;
    }
    return bytes;
}
#endif

static void no_member_of_a_body_hides_in_padding(void **state)
{
    (void)state;
#if __has_builtin(__builtin_clear_padding)
    for (unsigned t = 0; t < EVENT_TYPES; t++) {
        const struct event_info *info = event_info((enum event_type)t);
        size_t sum = 0;
        for (size_t i = 0; i < info->field_count; i++) {
            sum += size_of(info->fields[i].kind);
        }
        if (sum != member_bytes((enum event_type)t)) {
            fail_msg("a member of the event %s has no field", info->name);
        }
    }
#else
    skip(); /* only GCC tells padding from members */
#endif
}

static void every_event_type_belongs_to_one_listed_source(void **state)
{
    (void)state;
    size_t described = 0;
    for (const struct source *const *source = sources; *source != NULL; source++) {
        for (size_t i = 0; i < (*source)->event_count; i++, described++) {
            const struct event_info *info = &(*source)->events[i];
            assert_ptr_equal(event_info(info->type), info);
            for (unsigned other = 0; other < info->type; other++) {
                assert_string_not_equal(event_info((enum event_type)other)->name, info->name);
            }
        }
    }
    assert_int_equal(described, EVENT_TYPES);
}

static void table_ids_have_no_gaps_and_parents_come_first(void **state)
{
    (void)state;
    uint32_t count = 0;
    for (const struct source *const *source = sources; *source != NULL; source++) {
        for (size_t i = 0; (*source)->tables != NULL && (*source)->tables[i] != NULL;
             i++, count++) {
            const struct state_table *table = (*source)->tables[i];
            assert_ptr_equal(sources_table(table->id), table);
            assert_true(table->parent == NULL ||
                        (table->parent->id < table->id && table->parent->parent == NULL));
        }
    }
    for (uint32_t id = 0; id < count; id++) {
        assert_non_null(sources_table(id));
        for (uint32_t other = 0; other < id; other++) {
            assert_string_not_equal(sources_table(other)->name, sources_table(id)->name);
        }
    }
}

static void every_table_says_where_its_rows_are_and_has_unique_keys(void **state)
{
    (void)state;
    static const char *const reserved[] = {"type", "of", "row", "in"};
    for (uint32_t id = 0; sources_table(id) != NULL; id++) {
        const struct state_table *table = sources_table(id);
        bool has_limit = table->most != 0 || table->most_at != 0 || table->add != NULL;
        assert_true(table->is_array ? has_limit : table->count != NULL && table->row != NULL);
        assert_true(table->adopt == NULL || (table->parent == NULL && state_grows(table)));
        for (size_t i = 0; i < table->field_count; i++) {
            const struct state_field *field = &table->fields[i];
            assert_true(field->offset + field->count * state_element_bytes(field->kind) <=
                        table->row_bytes);
            for (size_t other = 0; other < i; other++) {
                assert_string_not_equal(field->name, table->fields[other].name);
            }
            for (size_t r = 0; r < sizeof(reserved) / sizeof(reserved[0]); r++) {
                assert_string_not_equal(field->name, reserved[r]);
            }
        }
    }
}

#define DERIVED(type, member)                                                                      \
    memset(known + offsetof(type, member), 1, sizeof(((type *)NULL)->member))

/* Members that are rebuilt when a snapshot is read, or that are the rows of another table. */
static void mark_derived(const struct state_table *table, char *known)
{
    for (uint32_t id = 0; sources_table(id) != NULL; id++) {
        const struct state_table *child = sources_table(id);
        if (child->parent == table && child->is_array) {
            memset(known + child->rows_at, 1, sizeof(uintptr_t));
            memset(known + child->count_at, 1, sizeof(uint32_t));
            memset(known + child->capacity_at, 1, sizeof(uint32_t));
        }
    }
    if (table == &stream_table) {
        DERIVED(struct stream_row, hash);
        DERIVED(struct stream_row, key_bytes);
    } else if (table == &mirror_table) {
        DERIVED(struct mirror_row, is_counted);
        DERIVED(struct mirror_row, counted_from);
        DERIVED(struct mirror_row, counted_to);
    } else if (strcmp(table->name, "run") == 0) {
        DERIVED(struct run_row, traits);
        DERIVED(struct run_row, counts);
        DERIVED(struct run_row, named);
        DERIVED(struct run_row, totals);
        DERIVED(struct run_row, begun_phases);
        DERIVED(struct run_row, first_open);
        DERIVED(struct run_row, by_role);
        DERIVED(struct run_row, by_stream);
    } else if (strcmp(table->name, "step") == 0) {
        DERIVED(struct run_step_row, class);
        DERIVED(struct run_step_row, sibling);
    } else if (strcmp(table->name, "move") == 0) {
        DERIVED(struct move_row, traits);
    } else if (strcmp(table->name, "problem") == 0) {
        /* The kind follows from its id, and the list sets the others on each read. */
        memset(known + offsetof(struct problem_row, last.kind), 1, sizeof(uintptr_t));
        memset(known + offsetof(struct problem_row, last.hidden_by), 1, sizeof(uintptr_t));
        DERIVED(struct problem_row, last.for_ns);
        DERIVED(struct problem_row, last.since_at_ns);
        DERIVED(struct problem_row, last.is_clearing);
    } else if (strcmp(table->name, "split") == 0) {
        DERIVED(struct split_row, entries);
    } else if (strcmp(table->name, "claim") == 0) {
        memset(known + offsetof(struct claim, peers), 1, sizeof(uintptr_t));
        DERIVED(struct claim, peer_count);
    }
}

/* What the compiler leaves to align eight bytes is less than eight. Table 0 is the model itself. */
static void every_member_of_a_row_is_in_its_table(void **state)
{
    (void)state;
    for (uint32_t id = 1; sources_table(id) != NULL; id++) {
        const struct state_table *table = sources_table(id);
        char *known = test_calloc(table->row_bytes, 1);
        size_t gap = 0;
        for (size_t i = 0; i < table->field_count; i++) {
            const struct state_field *field = &table->fields[i];
            memset(known + field->offset, 1, field->count * state_element_bytes(field->kind));
        }
        mark_derived(table, known);
        for (size_t i = 0; i < table->row_bytes; i++) {
            gap = known[i] != 0 ? 0 : gap + 1;
            if (gap >= 8) {
                fail_msg("%s: bytes before %zu are in no field", table->name, i);
            }
        }
        test_free(known);
    }
}

static void names_of_fields_are_unique_and_no_stamps(void **state)
{
    (void)state;
    for (unsigned t = 0; t < EVENT_TYPES; t++) {
        const struct event_info *info = event_info((enum event_type)t);
        for (size_t i = 0; i < info->field_count; i++) {
            const char *name = info->fields[i].name;
            assert_string_not_equal(name, "type");
            assert_string_not_equal(name, "seq");
            assert_string_not_equal(name, "mono_ns");
            assert_string_not_equal(name, "at_ns");
            for (size_t other = 0; other < i; other++) {
                assert_string_not_equal(name, info->fields[other].name);
            }
        }
    }
}

static bool ends_with(const char *name, const char *end)
{
    size_t length = strlen(name);
    size_t end_length = strlen(end);
    return length > end_length && strcmp(name + length - end_length, end) == 0;
}

static void units_agree_with_the_names_that_carry_them(void **state)
{
    (void)state;
    for (unsigned t = 0; t < EVENT_TYPES; t++) {
        const struct event_info *info = event_info((enum event_type)t);
        for (size_t i = 0; i < info->field_count; i++) {
            const struct event_field *field = &info->fields[i];
            bool is_time = field->unit == UNIT_NS || field->unit == UNIT_UTC_NS;
            assert_int_equal(is_time, ends_with(field->name, "_ns"));
            if (ends_with(field->name, "_bytes")) {
                assert_int_equal(field->unit, UNIT_BYTES);
            }
            assert_int_equal(field->kind == FIELD_ENUM, field->names != NULL);
        }
    }
}

static void every_word_of_every_enumeration_is_there_and_unique(void **state)
{
    (void)state;
    static const struct {
        const struct name_table *table;
        size_t count;
    } tables[] = {
        {&names_region_role, ROLE_NONE + 1},
        {&names_conn_state, CONN_LOST + 1},
        {&names_ask_kind, ASK_KINDS},
        {&names_bye_kind, BYE_LAMEDUCK + 1},
        {&names_gateway_direction, GATEWAY_INBOUND + 1},
        {&names_advisory_kind, ADVISORY_QUORUM_LOST + 1},
        {&names_severity, SEV_CRIT + 1},
        {&names_server_state, SERVER_GONE + 1},
        {&names_link_state, LINK_DOWN + 1},
        {&names_mirror_state, MIRROR_CAUGHT_UP + 1},
        {&names_verdict, VERDICT_RETIRED + 1},
        {&names_trust, TRUST_UNKNOWN + 1},
        {&names_probe_kind, PROBE_TCP + 1},
        {&names_probe_result, PROBE_ERROR + 1},
        {&names_write_result, WRITE_STORED + 1},
        {&names_witness_class, CLASS_CONTROL + 1},
        {&names_witness_says, SAYS_SILENT + 1},
        {&names_confidence, CONFIDENCE_HIGH + 1},
        {&names_recorder_health, RECORDER_FAILING + 1},
        {&names_act_state, ACT_GIVEN_UP + 1},
        {&names_act_step_state, ACT_STEP_REFUSED + 1},
        {&names_lock_state, LOCK_OURS + 1},
        {&names_dns_role, DNS_ROLE_HTTP + 1},
        {&names_dns_outcome, DNS_ANSWER_ERROR + 1},
        {&names_dns_verdict, DNS_FOREIGN + 1},
    };
    for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
        assert_int_equal(tables[i].table->count, tables[i].count);
        for (unsigned word = 0; word < tables[i].count; word++) {
            unsigned value = 0;
            assert_non_null(tables[i].table->words[word]);
            assert_true(name_value(tables[i].table, name_of(tables[i].table, word), &value));
            assert_int_equal(value, word);
        }
        assert_string_equal(name_of(tables[i].table, (unsigned)tables[i].count), "?");
        assert_string_equal(name_of(tables[i].table, UINT32_MAX), "?");
    }
    assert_string_equal(name_of(&names_mirror_state, MIRROR_LAST_KNOWN), "LAST KNOWN");
    assert_string_equal(name_of(&names_mirror_state, MIRROR_CAUGHT_UP), "CAUGHT UP");
    assert_string_equal(name_of(&names_verdict, VERDICT_UNREACHABLE), "UNREACHABLE-FROM-HERE");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_byte_of_a_body_belongs_to_a_field),
        cmocka_unit_test(no_member_of_a_body_hides_in_padding),
        cmocka_unit_test(every_event_type_belongs_to_one_listed_source),
        cmocka_unit_test(table_ids_have_no_gaps_and_parents_come_first),
        cmocka_unit_test(every_table_says_where_its_rows_are_and_has_unique_keys),
        cmocka_unit_test(every_member_of_a_row_is_in_its_table),
        cmocka_unit_test(names_of_fields_are_unique_and_no_stamps),
        cmocka_unit_test(units_agree_with_the_names_that_carry_them),
        cmocka_unit_test(every_word_of_every_enumeration_is_there_and_unique),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
