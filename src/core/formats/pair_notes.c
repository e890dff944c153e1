/*
 * pair_notes.c - read the notes and reservations of farshore's stream in a JetStream domain.
 *
 * See:   include/farshore/core/formats/pair_notes.h; tests/unit/core/formats/test_promoted.c
 */
#include "farshore/core/formats/pair_notes.h"

#include <string.h>

#include "core/util/wildcard.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/permission.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/core/util/stream_ref.h"

#define KEY_BYTES (STREAM_NAME_BYTES + 16)
#define RESERVED_TOKEN "farshore-reserved"

struct json_span pair_note_find(struct json_span notes, const char *kind, const char *stream)
{
    char key[KEY_BYTES];
    text_copy(key, sizeof(key), kind);
    text_copy(key + strlen(key), sizeof(key) - strlen(key), stream);
    return json_member(json_get(notes, "metadata"), key);
}

void pair_notes_each(struct json_span notes, const char *kind,
                     void (*take)(void *context, const char *stream, struct json_span note),
                     void *context)
{
    struct json_reader in = json_reader(json_get(notes, "metadata"));
    for (bool is_object = json_enter_object(&in); is_object && json_key(&in);) {
        char key[KEY_BYTES];
        (void)json_token_text(&in, key, sizeof(key));
        struct json_span note = json_read_span(&in);
        if (strncmp(key, kind, strlen(kind)) == 0) {
            take(context, key + strlen(kind), note);
        }
    }
}

bool pair_subjects_match(struct json_span subjects, const char *literal)
{
    for (struct json_list list = json_list(subjects, ""); json_list_string(&list);) {
        char subject[PERMISSION_SUBJECT_BYTES];
        if (json_get_text(list.item, "", subject, sizeof(subject)) &&
            subjects_overlap(subject, strlen(subject), literal, strlen(literal))) {
            return true;
        }
    }
    return false;
}

/* Returns true if the subject had a wildcard. */
static bool put_literal(const char *subject, struct strbuf *out)
{
    bool has_wildcard = false;
    for (const char *token = subject; *token != '\0';) {
        size_t length = strcspn(token, ".");
        bool is_wildcard = length == 1 && (token[0] == '*' || token[0] == '>');
        strbuf_put(out, token != subject ? "." : "");
        strbuf_put_bytes(out, is_wildcard ? RESERVED_TOKEN : token,
                         is_wildcard ? strlen(RESERVED_TOKEN) : length);
        has_wildcard = has_wildcard || is_wildcard;
        token += length + (token[length] == '.' ? 1 : 0);
    }
    return has_wildcard;
}

/* A subject with a wildcard is preferred, because its reservation receives no application's message. */
bool pair_put_reservation(struct json_span subjects, struct strbuf *out)
{
    bool is_best = pair_subjects_match(subjects, PAIR_NOTES_SUBJECT);
    TEXT_BUF_IN(literal, out->alloc);
    for (struct json_list list = json_list(subjects, ""); !is_best && json_list_string(&list);) {
        char subject[PERMISSION_SUBJECT_BYTES];
        if (json_get_text(list.item, "", subject, sizeof(subject)) &&
            !subject_is_parking(subject, strlen(subject)) &&
            strncmp(subject, PLAN_RESTORED, strlen(PLAN_RESTORED)) != 0) {
            strbuf_reset(&literal);
            is_best = put_literal(subject, &literal);
        }
    }
    bool has_one = literal.length > 0 && !literal.has_failed;
    strbuf_put(out, has_one ? literal.text : "");
    return has_one;
}

bool pair_is_reserved(struct json_span notes, struct json_span subjects)
{
    for (struct json_list list = json_list(notes, "subjects"); json_list_string(&list);) {
        char literal[PERMISSION_SUBJECT_BYTES];
        if (json_get_text(list.item, "", literal, sizeof(literal)) &&
            pair_subjects_match(subjects, literal)) {
            return true;
        }
    }
    return false;
}
