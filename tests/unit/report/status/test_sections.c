/*
 * test_sections.c - walks the list of status sections: no hook is left out of its output.
 */
#include "report/status/section.h"
#include "support/cmocka_all.h"

#define OUTPUTS 4

static const struct {
    const char *name;
    const struct status_section *section;
    unsigned positions[OUTPUTS];
} listed[] = {
#define SECTION(name, json, text, metrics, judge)                                                  \
    {#name, &section_##name, {json, text, metrics, judge}},
    STATUS_SECTIONS
#undef SECTION
};
#define LISTED (sizeof(listed) / sizeof(listed[0]))

static void a_section_has_a_position_exactly_where_it_has_a_hook(void **state)
{
    (void)state;
    for (size_t i = 0; i < LISTED; i++) {
        const struct status_section *section = listed[i].section;
        const bool has_hook[OUTPUTS] = {section->json != NULL, section->text != NULL,
                                        section->metrics != NULL, section->judge != NULL};
        for (size_t output = 0; output < OUTPUTS; output++) {
            if (has_hook[output] != (listed[i].positions[output] != 0)) {
                fail_msg("%s: column %zu does not match its hook", listed[i].name, output + 1);
            }
        }
    }
}

/* Of two sections at one position, only the first would be printed. */
static void no_two_sections_share_a_position(void **state)
{
    (void)state;
    for (size_t output = 0; output < OUTPUTS; output++) {
        for (size_t i = 0; i < LISTED; i++) {
            for (size_t other = 0; other < i && listed[i].positions[output] != 0; other++) {
                assert_int_not_equal(listed[i].positions[output], listed[other].positions[output]);
            }
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_section_has_a_position_exactly_where_it_has_a_hook),
        cmocka_unit_test(no_two_sections_share_a_position),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
