/*
 * account_routes.c - read an account's service imports and mappings from ACCOUNTZ.
 *
 * See:   include/farshore/core/formats/account_routes.h; tests/unit/core/formats/test_account_routes.c
 */
#include "farshore/core/formats/account_routes.h"

#include <string.h>

#include "core/util/wildcard.h"
#include "farshore/base/text.h"
#include "farshore/core/util/small_json.h"

void account_routes_request(const char *account_key, struct strbuf *out)
{
    JSON_PUT(out, JSON_TEXT("account", account_key));
}

/* Every account has system imports, and no probe goes to those. */
static void add_pattern(struct account_routes *routes, const char *pattern)
{
    size_t used = strlen(routes->patterns), length = strlen(pattern);
    if (pattern[0] == '$') {
        return;
    }
    if (length == 0 || used + length + 2 > sizeof(routes->patterns)) {
        text_copy(routes->patterns, sizeof(routes->patterns), "> ");
        return;
    }
    memcpy(routes->patterns + used, pattern, length);
    memcpy(routes->patterns + used + length, " ", 2);
}

static void add_service_imports(struct account_routes *routes, struct json_list list)
{
    char pattern[ACCOUNT_ROUTES_BYTES];
    while (json_list_object(&list)) {
        if (json_is_text(list.item, "type", "service")) {
            add_pattern(routes,
                        json_get_text(list.item, "to", pattern, sizeof(pattern)) ? pattern : "");
        }
    }
}

static void add_mappings(struct account_routes *routes, struct json_span mappings)
{
    char pattern[ACCOUNT_ROUTES_BYTES];
    struct json_reader in = json_reader(mappings);
    if (json_next(&in) != JSON_OBJECT) {
        return;
    }
    while (json_next(&in) == JSON_KEY) {
        bool fits = in.token_length < sizeof(pattern);
        pattern[fits ? json_token_exact(&in, pattern) : 0] = '\0';
        add_pattern(routes, pattern);
        (void)json_read_span(&in);
    }
}

void account_routes_read(struct json_span reply, struct account_routes *out)
{
    struct json_span detail = json_get(reply, "data.account_detail");
    *out = (struct account_routes){0};
    add_service_imports(out, json_list(detail, "imports"));
    add_mappings(out, json_get(detail, "mappings"));
}

bool account_routes_take(const struct account_routes *routes, const char *subject)
{
    for (const char *pattern = routes->patterns; *pattern != '\0';) {
        size_t length = strcspn(pattern, " ");
        if (subjects_overlap(pattern, length, subject, strlen(subject))) {
            return true;
        }
        pattern += length + 1;
    }
    return false;
}
