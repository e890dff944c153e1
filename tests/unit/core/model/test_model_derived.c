/*
 * test_model_derived.c - what the model derives from the names and configs of its streams stays current.
 */
#include "support/cmocka_all.h"

#include "core/model/model_impl.h"
#include "farshore/core/events/model_copy.h"

static struct model *model;

static int begin(void **state)
{
    (void)state;
    model = model_create(alloc_heap(), NULL);
    return model != NULL ? 0 : -1;
}

static int end(void **state)
{
    (void)state;
    model_destroy(model);
    return 0;
}

static void a_name_is_shared_while_two_accounts_have_it(void **state)
{
    (void)state;
    assert_false(stream_name_is_shared(model, "ORDERS"));
    (void)stream_take_in(model, 0, "SHOP", "ORDERS");
    (void)stream_take_in(model, 1, "SHOP", "ORDERS");
    (void)stream_take_in(model, 0, "BANK", "LOANS");
    assert_false(stream_name_is_shared(model, "ORDERS"));

    uint32_t other = stream_take_in(model, 0, "BANK", "ORDERS");
    assert_true(stream_name_is_shared(model, "ORDERS"));
    const struct model *copy = model_copy(model, alloc_heap());
    stream_unindex(model, other);
    assert_false(stream_name_is_shared(model, "ORDERS"));
    assert_true(stream_name_is_shared(copy, "ORDERS"));
    model_copy_free(copy);
}

static void traits_follow_each_report_whichever_config_is_kept(void **state)
{
    static const char first[] = "{\"max_msgs\":1}", second[] = "{\"max_msgs\":2}";
    (void)state;
    uint32_t at = stream_take(model, "SHOP", "ORDERS");
    struct stream_row *row = &model->streams[at];
    config_keep(model, row, first, 1);
    config_read_traits(row, first);
    assert_int_equal(row->traits.max_msgs, 1);

    config_read_traits(row, second);
    assert_int_equal(row->traits.max_msgs, 2);
    config_read_traits(row, first);
    assert_int_equal(row->traits.max_msgs, 1);

    config_keep(model, row, second, 2);
    config_read_traits(row, second);
    assert_int_equal(row->traits.max_msgs, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_name_is_shared_while_two_accounts_have_it, begin, end),
        cmocka_unit_test_setup_teardown(traits_follow_each_report_whichever_config_is_kept, begin,
                                        end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
