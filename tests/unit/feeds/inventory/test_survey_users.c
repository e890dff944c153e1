/*
 * test_survey_users.c - which users CONNZ shows, and whose permissions can be read.
 */
#include "support/cmocka_all.h"

#include <stdio.h>

#include "farshore/base/text.h"
#include "feeds/inventory/survey_impl.h"

/* {"name":"own","iss":"A","nats":{"pub":{"deny":["x"]}}} */
#define OWN                                                                                        \
    "\"jwt\":\"e30.eyJuYW1lIjoib3duIiwiaXNzIjoiQSIsIm5hdHMiOnsicHViIjp7ImRlbnkiOlsieCJdfX19.x\""
/* {"name":"plain","iss":"A","nats":{"pub":{}}} */
#define PLAIN "\"jwt\":\"e30.eyJuYW1lIjoicGxhaW4iLCJpc3MiOiJBIiwibmF0cyI6eyJwdWIiOnt9fX0.x\""
/* {"name":"scoped","iss":"K","nats":{"issuer_account":"A"}} */
#define SCOPED                                                                                     \
    "\"jwt\":\"e30.eyJuYW1lIjoic2NvcGVkIiwiaXNzIjoiSyIsIm5hdHMiOnsiaXNzdWVyX2FjY291bnQiOiJBIn19."  \
    "x\""
/* {"name":"sentinel","iss":"B","nats":{"pub":{"deny":[">"]}}} */
#define FOREIGN                                                                                    \
    "\"jwt\":\"e30.eyJuYW1lIjoic2VudGluZWwiLCJpc3MiOiJCIiwibmF0cyI6eyJwdWIiOnsiZGVueSI6WyI-"       \
    "Il19fX0.x\""
#define SCOPE(subject)                                                                             \
    "{\"signing_keys\":[\"J\",{\"key\":\"K\",\"template\":{\"pub\":{\"allow\":[\"" subject         \
    "\"]}}}]}"
#define DEFAULTS "{\"default_permissions\":{\"pub\":{\"deny\":[\"d\"]}}}"

static void a_user_has_the_permissions_that_the_server_gives_it(void **state)
{
    static const struct {
        const char *version, *account, *connection, *name, *publish;
    } rows[] = {
        {"2.12.1", DEFAULTS, OWN, "own", "{\"deny\":[\"x\"]}"},
        {"2.12.1", DEFAULTS, PLAIN, "plain", "{\"deny\":[\"d\"]}"},
        {"2.12.1", "{}", PLAIN, "plain", "{}"},
        {"2.12.1", SCOPE("s"), SCOPED, "scoped", "{\"allow\":[\"s\"]}"},
        {"2.12.1", SCOPE("{{name()}}"), SCOPED, "scoped", NULL},
        {"2.15.4", SCOPE("s"), "\"authorized_user\":\"U\",\"issuer_key\":\"K\"", "U",
         "{\"allow\":[\"s\"]}"},
        {"2.15.4", SCOPE("s"), "\"authorized_user\":\"U\",\"issuer_key\":\"J\"", "U", NULL},
        {"2.15.4", SCOPE("s"), "\"authorized_user\":\"U\",\"issuer_key\":\"A\"", "U", NULL},
        {"2.15.4",
         "{\"authorization\":{\"auth_users\":[\"V\"]},\"signing_keys\":[{\"key\":\"K\","
         "\"template\":{}}]}",
         "\"authorized_user\":\"U\",\"issuer_key\":\"K\"", "U", "{}"},
        {"2.12.1", "{}", FOREIGN, "sentinel", NULL},
        {"2.12.1", "{\"authorization\":{\"auth_users\":[\"U\"]}}", OWN, "own", NULL},
        {"2.12.1", NULL, OWN, "own", NULL},
        {"2.12.1", NULL, "\"authorized_user\":\"app\"", "app", NULL},
        {"2.10.9", NULL, "\"authorized_user\":\"a token\",\"name\":\"web\"", "web", NULL},
        {"2.12.1", "{}", "\"name\":\"farshore/ana/1\"," PLAIN, NULL, NULL},
        {"2.12.1", "{}", "\"kind\":\"Leafnode\"," PLAIN, NULL, NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct ready_facts facts;
        struct survey_users users = {&facts, "A", "west", rows[i].account, false};
        char reply[1000];
        (void)snprintf(reply, sizeof(reply),
                       "{\"server\":{\"ver\":\"%s\"},\"data\":{\"connections\":[{%s},{%s}]}}",
                       rows[i].version, rows[i].connection, rows[i].connection);
        ready_facts_begin(&facts, alloc_heap());
        survey_take_users(&users, json_span_text(reply));
        assert_int_equal(facts.leaf.user_count, rows[i].name != NULL ? 1 : 0);
        if (rows[i].name != NULL) {
            assert_string_equal(facts.leaf.users[0].name, rows[i].name);
            assert_true(text_equal(facts.leaf.users[0].publish, rows[i].publish));
        }
        ready_facts_end(&facts);
    }
}

static void the_users_of_leaf_nodes_are_listed_without_the_clients(void **)
{
    struct ready_facts facts;
    struct survey_users users = {&facts, "A", "west", "{}", true};
    ready_facts_begin(&facts, alloc_heap());
    survey_take_users(&users, json_span_text("{\"data\":{\"connections\":[{" PLAIN
                                             "},{\"kind\":\"Leafnode\"," OWN "}]}}"));
    assert_int_equal(facts.leaf.user_count, 1);
    assert_string_equal(facts.leaf.users[0].publish, "{\"deny\":[\"x\"]}");
    ready_facts_end(&facts);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_user_has_the_permissions_that_the_server_gives_it),
        cmocka_unit_test(the_users_of_leaf_nodes_are_listed_without_the_clients),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
