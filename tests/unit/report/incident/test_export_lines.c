/*
 * test_export_lines.c - cells of a CSV and lines of an asciicast.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include <cjson/cJSON.h>

#include "farshore/base/duration.h"
#include "report/incident/export_cast.h"
#include "report/incident/export_csv.h"
#include "support/dns_names.h"
#include "support/report/world.h"

static struct strbuf out;

static void check_cell(const char *text, const char *wanted)
{
    strbuf_init(&out, alloc_heap());
    csv_text(&out, text);
    assert_string_equal(out.text, wanted);
    strbuf_destroy(&out);
}

static void cells_are_quoted_where_they_must_be(void **state)
{
    (void)state;
    check_cell("AGENTESE_MIRROR", "AGENTESE_MIRROR");
    check_cell("a,b", "\"a,b\"");
    check_cell("say \"no\"", "\"say \"\"no\"\"\"");
    check_cell("two\r\nlines", "\"two\r\nlines\"");
    check_cell(NULL, "");
}

static void no_cell_is_a_formula(void **state)
{
    (void)state;
    check_cell("=HYPERLINK(\"http://x\",\"y\")", "\"'=HYPERLINK(\"\"http://x\"\",\"\"y\"\")\"");
    check_cell("@SUM(1)", "'@SUM(1)");
    check_cell("+1", "'+1");
    check_cell("-1", "'-1");
    check_cell("\xef\xbc\x9d"
               "1",
               "'\xef\xbc\x9d"
               "1");
    check_cell("a=1", "a=1");
}

static void put_in_world(void *world, struct event event)
{
    world_put(world, event);
}

static void a_sample_has_five_columns_and_no_zero_for_what_is_unknown(void **state)
{
    struct world world;
    const struct dns_teller teller = {put_in_world, &world};
    (void)state;
    world_begin(&world);
    world_run(&world, 3);
    dns_tell_all(&teller);
    strbuf_init(&out, alloc_heap());
    csv_head(&out);
    csv_sample(world.model, &out);
    assert_false(out.has_failed);
    assert_non_null(strstr(out.text, "\r\n2026-11-23T03:12:47.000Z,region rg1,verdict,OK,ok\r\n"));
    assert_non_null(strstr(out.text, ",mirror APP/AGENTESE_MIRROR,lag_msgs,0,ok\r\n"));
    assert_non_null(strstr(out.text, ",server rg1-n1,rtt_us,900,ok\r\n"));
    assert_non_null(strstr(out.text, ",dns ws.example.org. A,region,rg1,ok\r\n"));
    assert_non_null(strstr(out.text, ",dns db.example.org. A,region,,unknown\r\n"));
    for (const char *line = out.text; *line != '\0'; line = strstr(line, "\r\n") + 2) {
        size_t commas = 0;
        for (const char *at = line; *at != '\r'; at++) {
            commas += *at == ',' ? 1 : 0;
        }
        assert_int_equal(commas, 4);
    }
    strbuf_destroy(&out);
    strbuf_init(&out, alloc_heap());
    world_end(&world);
    world_begin(&world);
    csv_sample(world.model, &out);
    assert_non_null(strstr(out.text, ",region rg1,clients,,unknown\r\n"));
    strbuf_destroy(&out);
    world_end(&world);
}

/* The third line's first element, and that every line is JSON. */
static double read_lines(const char *text)
{
    double time = -1;
    for (int i = 0; *text != '\0'; i++) {
        const char *end = strchr(text, '\n');
        assert_non_null(end);
        cJSON *tree = cJSON_ParseWithLength(text, (size_t)(end - text));
        assert_non_null(tree);
        assert_true(i == 0 ? cJSON_IsObject(tree) : cJSON_GetArraySize(tree) == 3);
        time = i == 2 ? cJSON_GetArrayItem(tree, 0)->valuedouble : time;
        cJSON_Delete(tree);
        text = end + 1;
    }
    return time;
}

static void times_of_version_2_count_from_the_begin_and_of_3_from_the_line_before(void **state)
{
    (void)state;
    for (int version = 2; version <= 3; version++) {
        struct cast cast = {.version = version};
        strbuf_init(&out, alloc_heap());
        cast_head(&cast, 120, 36, INT64_C(1795403564) * NS_PER_S, "a \"b\"", &out);
        cast_line(&cast, 1500 * NS_PER_MS, 'o', "\033[1mrg1\033[0m", &out);
        cast_line(&cast, 2750 * NS_PER_MS, 'm', "rg1 OK -> SUSPECT", &out);
        cast_line(&cast, 2 * NS_PER_S, 'r', "80x24", &out); /* never back */
        assert_true(read_lines(out.text) == (version == 2 ? 2.75 : 1.25));
        assert_non_null(strstr(out.text, version == 2 ? "\"width\": 120" : "\"cols\": 120"));
        assert_non_null(strstr(out.text, "\\u001b[1mrg1"));
        assert_non_null(strstr(out.text, version == 2 ? "[2.750, \"r\"" : "[0.000, \"r\""));
        strbuf_destroy(&out);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(cells_are_quoted_where_they_must_be),
        cmocka_unit_test(no_cell_is_a_formula),
        cmocka_unit_test(a_sample_has_five_columns_and_no_zero_for_what_is_unknown),
        cmocka_unit_test(times_of_version_2_count_from_the_begin_and_of_3_from_the_line_before),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
