/*
 * source_header.c - parse the header Nats-Stream-Source.
 *
 * Source: nats-server stream.go (genSourceHeader, composeIName), events.go (getHash)
 */
#include "source_header.h"

#include <string.h>

#include <openssl/evp.h>

#include "farshore/base/array.h"
#include "farshore/base/number.h"

#define TEXT_BYTES 4096
#define HASH_BYTES 8

bool source_header_read(const char *value, struct source_header *out)
{
    struct source_field seq = {0};
    struct source_field *const fields[] = {&out->stream,       &seq,          &out->filters,
                                           &out->destinations, &out->subject, &out->identity};
    *out = (struct source_header){0};
    for (size_t i = 0; value != NULL && i < ARRAY_COUNT(fields); i++) {
        *fields[i] = (struct source_field){value, strcspn(value, " ")};
        value = value[fields[i]->length] == ' ' ? value + fields[i]->length + 1 : NULL;
    }
    return out->stream.length > 0 && seq.length > 0 &&
           number_parse_u64(seq.text, seq.length, &out->seq) && out->seq < INT64_MAX;
}

bool source_field_is(struct source_field field, const char *text)
{
    return field.length > 0 && strlen(text) == field.length &&
           memcmp(field.text, text, field.length) == 0;
}

/* Take the next of the patterns that \f separates. True if it is this member of the holder. */
static bool take_pattern(struct source_field *list, struct json_span holder, const char *member)
{
    char text[TEXT_BYTES];
    const char *end = list->length > 0 ? memchr(list->text, '\f', list->length) : NULL;
    struct source_field first = {list->text,
                                 end != NULL ? (size_t)(end - list->text) : list->length};
    *list = end != NULL ? (struct source_field){end + 1, list->length - first.length - 1}
                        : (struct source_field){0};
    bool is_set = json_get_text(holder, member, text, sizeof(text)) && text[0] != '\0';
    return source_field_is(first, is_set ? text : ">");
}

/* The entry's stream as a header names it: NAME, or NAME:HASH with a hash of its API prefix. */
static bool read_stream(struct json_span entry, char out[TEXT_BYTES])
{
    static const char digits[] = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    char api[TEXT_BYTES] = "";
    unsigned char digest[EVP_MAX_MD_SIZE];
    bool has_name = json_get_text(entry, "name", out, TEXT_BYTES - HASH_BYTES - 1);
    if (!has_name || !json_has(entry, "external")) {
        return has_name;
    }
    (void)json_get_text(entry, "external.api", api, sizeof(api));
    if (EVP_Digest(api, strlen(api), digest, NULL, EVP_sha256(), NULL) != 1) {
        return false;
    }
    char *end = out + strlen(out);
    *end++ = ':';
    for (size_t i = 0; i < HASH_BYTES; i++) {
        *end++ = digits[digest[i] % (sizeof(digits) - 1)];
    }
    *end = '\0';
    return true;
}

bool source_header_matches(const struct source_header *header, struct json_span entry)
{
    char name[TEXT_BYTES];
    struct source_field filters = header->filters, destinations = header->destinations;
    if (!read_stream(entry, name) || !source_field_is(header->stream, name)) {
        return false;
    }
    if (filters.length == 0) { /* stored by a server before 2.10 */
        return true;
    }
    bool is_same = true, has_transforms = false;
    for (struct json_list list = json_list(entry, "subject_transforms"); json_list_object(&list);) {
        is_same = is_same && take_pattern(&filters, list.item, "src") &&
                  take_pattern(&destinations, list.item, "dest");
        has_transforms = true;
    }
    if (!has_transforms) {
        is_same = take_pattern(&filters, entry, "filter_subject") &&
                  take_pattern(&destinations, entry, "dest");
    }
    return is_same && filters.length == 0;
}
