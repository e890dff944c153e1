/*
 * permission.c - evaluate a user's allow and deny lists as the server does.
 *
 * Rules: without an allow list everything is allowed, and a deny entry outranks an allow entry. A subject
 *        with wildcards needs one allow entry that covers it, and no deny entry that touches it.
 * See:   tests/unit/core/formats/test_permission.c
 */
#include "farshore/core/formats/permission.h"

#include <string.h>

enum relation {
    DISJOINT,
    OVERLAPS,
    COVERS,
};

static bool is_wildcard(const char *token, size_t length, char which)
{
    return length == 1 && token[0] == which;
}

static enum relation relate(const char *pattern, const char *subject)
{
    enum relation relation = COVERS;
    for (;;) {
        size_t ours = strcspn(pattern, "."), theirs = strcspn(subject, ".");
        if (is_wildcard(pattern, ours, '>')) {
            return relation;
        }
        if (is_wildcard(subject, theirs, '>')) {
            return OVERLAPS;
        }
        if (!is_wildcard(pattern, ours, '*') &&
            (ours != theirs || memcmp(pattern, subject, ours) != 0)) {
            if (!is_wildcard(subject, theirs, '*')) {
                return DISJOINT;
            }
            relation = OVERLAPS;
        }
        if (pattern[ours] == '\0' || subject[theirs] == '\0') {
            return pattern[ours] == subject[theirs] ? relation : DISJOINT;
        }
        pattern += ours + 1;
        subject += theirs + 1;
    }
}

bool permission_covers(const char *pattern, const char *subject)
{
    return relate(pattern, subject) == COVERS;
}

static bool has_entry(struct json_span publish, const char *list, const char *subject,
                      enum relation least)
{
    char pattern[PERMISSION_SUBJECT_BYTES];
    for (struct json_list entries = json_list(publish, list); json_list_string(&entries);) {
        if (json_get_text(entries.item, "", pattern, sizeof(pattern)) &&
            relate(pattern, subject) >= least) {
            return true;
        }
    }
    return false;
}

bool permission_allows(struct json_span publish, const char *subject)
{
    struct json_list allowed = json_list(publish, "allow");
    return (!json_list_string(&allowed) || has_entry(publish, "allow", subject, COVERS)) &&
           !has_entry(publish, "deny", subject, OVERLAPS);
}

static struct json_span read_lists(struct json_span user_info, const char *path)
{
    if (!json_is_valid(user_info) || json_has(user_info, "error") ||
        json_type(user_info, "data") != JSON_OBJECT) {
        return (struct json_span){0};
    }
    return json_type(user_info, path) == JSON_OBJECT ? json_get(user_info, path)
                                                     : json_span_text("{}");
}

struct json_span permission_read(struct json_span user_info)
{
    return read_lists(user_info, "data.permissions.publish");
}

struct json_span permission_read_subscribe(struct json_span user_info)
{
    return read_lists(user_info, "data.permissions.subscribe");
}
