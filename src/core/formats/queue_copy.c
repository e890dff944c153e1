/*
 * queue_copy.c - see queue_copy.h.
 *
 * See: tests/unit/core/formats/test_queue_copy.c
 */
#include "farshore/core/formats/queue_copy.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"

struct json_span queue_copy_origin(struct json_span subjects, struct json_span metadata)
{
    static const char start[] = "\"" COPY_SUBJECT;
    struct json_list list = json_list(subjects, "");
    bool has_subject = json_list_string(&list) && list.item.length >= sizeof(start) &&
                       memcmp(list.item.text, start, sizeof(start) - 1) == 0;
    struct json_span name = has_subject ? json_member(metadata, COPY_OF_KEY) : json_span(NULL, 0);
    return json_type(name, "") == JSON_STRING ? name : json_span(NULL, 0);
}

bool queue_copy_is_or_was(struct json_span config)
{
    return json_member(json_get(config, "metadata"), COPY_OF_KEY).length > 0;
}

static bool join_name(const char *first, const char *second, char out[STREAM_NAME_BYTES])
{
    return snprintf(out, STREAM_NAME_BYTES, "%s%s", first, second) < STREAM_NAME_BYTES;
}

bool queue_copy_other_name(const char *queue, const char *copy, char out[STREAM_NAME_BYTES])
{
    bool fits = join_name(queue, COPY_SUFFIX, out);
    return fits && text_equal(out, copy) ? join_name(queue, COPY_OTHER_SUFFIX, out) : fits;
}

bool queue_copy_pages_name(const char *copy, char out[STREAM_NAME_BYTES])
{
    return join_name(PAGES_PREFIX, copy, out);
}

bool queue_copy_is_pages(const char *stream)
{
    return strncmp(stream, PAGES_PREFIX, strlen(PAGES_PREFIX)) == 0;
}

/* Append a JSON array with the one subject that these parts make. */
static void put_subjects(const char *prefix, const char *copy, const char *rest, struct strbuf *out)
{
    TEXT_BUF_IN(subject, out->alloc);
    STRBUF_PUT(&subject, prefix, copy, rest);
    strbuf_put_char(out, '[');
    strbuf_put_json(out, subject.text);
    strbuf_put_char(out, ']');
    out->has_failed = out->has_failed || subject.has_failed;
}

enum fs_status queue_copy_put(struct json_span config, const char *queue, const char *name,
                              struct strbuf *out, struct err *err)
{
    TEXT_BUF_IN(quoted, out->alloc);
    TEXT_BUF_IN(subjects, out->alloc);
    TEXT_BUF_IN(plain, out->alloc);
    strbuf_put_json(&quoted, name);
    put_subjects(COPY_SUBJECT, name, "", &subjects);
    /* The observer advances the last sequence by a purge. */
    const struct edit edits[] = {{"name", quoted.text},      {"subjects", subjects.text},
                                 {"mirror", NULL},           {"deny_purge", "false"},
                                 {"mirror_direct", "false"}, {"allow_direct", "false"}};
    TRY(strbuf_check(&quoted, err));
    TRY(strbuf_check(&subjects, err));
    TRY(edit_object(config.text, config.length, edits, ARRAY_COUNT(edits), &plain, err));
    return edit_with_note(plain.text, plain.length, NULL, COPY_OF_KEY, queue, out, err);
}

/* A page is removed by an empty message that expires, so the observer needs no right to delete. */
enum fs_status queue_copy_put_pages(struct json_span copy, struct strbuf *out, struct err *err)
{
    const struct stream_config own = stream_config_of(copy);
    char copy_name[STREAM_NAME_BYTES], name[STREAM_NAME_BYTES];
    if (!json_get_text(own.name, "", copy_name, sizeof(copy_name)) ||
        !queue_copy_pages_name(copy_name, name)) {
        return err_set(err, ST_INVALID, "the name is too long for the prefix " PAGES_PREFIX);
    }
    TEXT_BUF_IN(subjects, out->alloc);
    put_subjects(PAGES_SUBJECT, copy_name, ".>", &subjects);
    TRY(strbuf_check(&subjects, err));
    JSON_PUT(out, JSON_TEXT("name", name),
             JSON_TEXT("description", "farshore: the unfinished jobs of a queue"),
             JSON_RAW("subjects", subjects.text),
             JSON_TEXT("storage", own.is_in_memory ? "memory" : "file"),
             JSON_UINT("num_replicas", own.num_replicas),
             JSON_IF(own.placement.raw.length > 0, JSON_SPAN("placement", own.placement.raw)),
             JSON_IF(own.max_bytes > 0, JSON_UINT("max_bytes", own.max_bytes)),
             JSON_TEXT("discard", "new"), JSON_UINT("max_msgs_per_subject", 1),
             JSON_BOOL("allow_direct", true), JSON_BOOL("allow_msg_ttl", true));
    return strbuf_check(out, err);
}
