/*
 * route53_xml.c - expat's events into plain structs.
 *
 * How:   an element that holds others is written when it begins, one that holds text when it ends: only then is it known
 *        that the white space before it was none of its text. Texts of answers go by a table of paths.
 * Rules: no document type: entities of its own would be a way to blow an answer up. Depth and texts are bounded; a text
 *        that does not fit is a fault, as it would be sent back cut.
 * See:   tests/unit/providers/route53/test_route53.c, tests/fuzz/fuzz_providers_route53.c
 */
#include "route53_xml.h"

#include <stdint.h>
#include <string.h>

#include <expat.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"

#define DEPTH_MOST 16
#define NAME_BYTES 48
#define SET "ResourceRecordSet"
#define SUCCESS "Success" /* "Success: HTTP Status Code 200, OK" */

struct reading {
    XML_Parser parser;
    struct route53_answer *out;
    char names[DEPTH_MOST][NAME_BYTES]; /* of the elements that are open */
    unsigned depth;
    unsigned set_depth; /* of the set that is open; 0 none */
    bool is_leaf;       /* nothing but text has come since the last element began */
    struct strbuf text;
    const char *fault;
};

/* Where a text of an answer goes. */
struct place {
    const char *parent, *name;
    size_t offset, bytes;
    bool is_raw;
};

#define PLACE(in, element, member, raw)                                                            \
    {                                                                                              \
        .parent = (in), .name = (element), .offset = offsetof(struct route53_answer, member),      \
        .bytes = sizeof(((struct route53_answer *)0)->member), .is_raw = (raw)                     \
    }

static const struct place places[] = {
    PLACE("Error", "Code", code, false),
    PLACE("Error", "Message", message, false),
    PLACE("Messages", "Message", message, false),
    PLACE("ChangeInfo", "Id", change, false),
    PLACE("ChangeInfo", "Status", status, false),
    PLACE("HealthCheckConfig", "Type", check_type, false),
    PLACE("HealthCheckConfig", "Inverted", is_inverted, false),
    PLACE("HealthCheckConfig", "Disabled", is_disabled, false),
    PLACE("HealthCheckConfig", "HealthThreshold", threshold, false),
    PLACE("Config", "PrivateZone", is_private, false),
    PLACE("HealthCheck", "HealthCheckVersion", version, false),
    PLACE("ListResourceRecordSetsResponse", "IsTruncated", is_truncated, false),
    PLACE("ListResourceRecordSetsResponse", "NextRecordName", next_name, true),
    PLACE("ListResourceRecordSetsResponse", "NextRecordType", next_type, true),
    PLACE("ListResourceRecordSetsResponse", "NextRecordIdentifier", next_identifier, true),
};

static void fail(struct reading *reading, const char *why)
{
    reading->fault = why;
    (void)XML_StopParser(reading->parser, XML_FALSE);
}

/* The first of several messages counts. */
static void place_text(struct reading *reading)
{
    const struct strbuf *text = &reading->text;
    const char *name = reading->names[reading->depth - 1];
    const char *parent = reading->depth > 1 ? reading->names[reading->depth - 2] : "";
    if (strcmp(parent, "StatusReport") == 0 && strcmp(name, "Status") == 0) {
        reading->out->checkers++;
        reading->out->content += strncmp(text->text, SUCCESS, strlen(SUCCESS)) == 0 ? 1 : 0;
    }
    for (size_t i = 0; i < ARRAY_COUNT(places); i++) {
        char *out = (char *)reading->out + places[i].offset;
        if (strcmp(places[i].name, name) != 0 || strcmp(places[i].parent, parent) != 0 ||
            out[0] != '\0') {
            continue;
        }
        if (!places[i].is_raw) {
            (void)text_clean(out, places[i].bytes, text->text, text->length);
        } else if (text->length < places[i].bytes) {
            memcpy(out, text->text, text->length + 1);
        } else {
            fail(reading, "a text is too long");
        }
    }
}

static void put_tag(struct reading *reading, const char *open, const char *name)
{
    strbuf_put_parts(&reading->out->sets, (const char *const[]){open, name, ">", NULL});
}

static void XMLCALL begin(void *context, const XML_Char *name, const XML_Char **attributes)
{
    struct reading *reading = context;
    (void)attributes;
    if (reading->depth == DEPTH_MOST) {
        fail(reading, "the XML is nested deeper than the limit of 16 levels");
        return;
    }
    if (strlen(name) >= NAME_BYTES || !text_is_clean(name, strlen(name))) {
        fail(reading, "it has unexpected elements");
        return;
    }
    memcpy(reading->names[reading->depth++], name, strlen(name) + 1);
    /* <InvalidChangeBatch><Messages>: this error is the document itself. */
    if (reading->depth == 2 && strcmp(name, "Messages") == 0) {
        (void)text_clean(reading->out->code, sizeof(reading->out->code), reading->names[0],
                         strlen(reading->names[0]));
    }
    if (reading->set_depth == 0 && strcmp(name, SET) == 0) {
        reading->set_depth = reading->depth;
    }
    if (reading->set_depth != 0) {
        put_tag(reading, "<", name);
    }
    reading->is_leaf = true;
    strbuf_reset(&reading->text);
}

static void XMLCALL end(void *context, const XML_Char *name)
{
    struct reading *reading = context;
    if (reading->set_depth != 0) {
        if (reading->is_leaf) {
            xml_put_text(&reading->out->sets, reading->text.text, reading->text.length);
        }
        put_tag(reading, "</", name);
    } else if (reading->is_leaf) {
        place_text(reading);
    }
    if (reading->set_depth == reading->depth) {
        reading->set_depth = 0;
    }
    reading->is_leaf = false;
    reading->depth--;
    strbuf_reset(&reading->text);
}

static void XMLCALL take_text(void *context, const XML_Char *text, int length)
{
    struct reading *reading = context;
    strbuf_put_bytes(&reading->text, text, (size_t)length);
    if (reading->text.has_failed || reading->out->sets.has_failed) {
        fail(reading, "out of memory");
    }
}

static void XMLCALL refuse_type(void *context, const XML_Char *name, const XML_Char *system_id,
                                const XML_Char *public_id, int has_subset)
{
    (void)name;
    (void)system_id;
    (void)public_id;
    (void)has_subset;
    fail(context, "it has a document type");
}

enum fs_status route53_read_answer(const char *text, size_t length, struct route53_answer *out,
                                   struct err *err)
{
    struct reading reading = {.parser = XML_ParserCreate("UTF-8"), .out = out};
    *out = (struct route53_answer){.code = ""};
    strbuf_init(&out->sets, alloc_heap());
    if (reading.parser == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory");
    }
    strbuf_init(&reading.text, alloc_heap());
    XML_SetUserData(reading.parser, &reading);
    XML_SetElementHandler(reading.parser, begin, end);
    XML_SetCharacterDataHandler(reading.parser, take_text);
    XML_SetStartDoctypeDeclHandler(reading.parser, refuse_type);
    enum fs_status status = ST_OK;
    if (length > INT32_MAX ||
        XML_Parse(reading.parser, text, (int)length, XML_TRUE) != XML_STATUS_OK) {
        const char *why = reading.fault != NULL ? reading.fault
                                                : XML_ErrorString(XML_GetErrorCode(reading.parser));
        status = err_set(err, ST_CORRUPT, "not a Route 53 response: %s", why);
    }
    if (reading.text.has_failed || out->sets.has_failed) {
        status = err_set(err, ST_NO_MEMORY, "out of memory");
    }
    XML_ParserFree(reading.parser);
    strbuf_destroy(&reading.text);
    return status;
}

void route53_answer_end(struct route53_answer *answer)
{
    strbuf_destroy(&answer->sets);
}

/* ---- the plain form ---- */

bool xml_is(const struct xml_part *part, const char *text)
{
    return part->length == strlen(text) && memcmp(part->text, text, part->length) == 0;
}

/* No element holds another of its name, so the first closing tag is its own. */
bool xml_next(struct xml_part *rest, struct xml_part *name, struct xml_part *inner)
{
    const char *end = rest->text + rest->length;
    const char *tag_end =
        rest->length > 0 && rest->text[0] == '<' ? memchr(rest->text, '>', rest->length) : NULL;
    if (tag_end == NULL || tag_end - rest->text >= NAME_BYTES + 1) {
        return false;
    }
    char closing[NAME_BYTES + 4] = "</";
    *name = (struct xml_part){rest->text + 1, (size_t)(tag_end - rest->text - 1)};
    memcpy(closing + 2, name->text, name->length + 1);
    const char *close = memmem(tag_end + 1, (size_t)(end - tag_end - 1), closing, name->length + 3);
    if (close == NULL) {
        return false;
    }
    *inner = (struct xml_part){tag_end + 1, (size_t)(close - tag_end - 1)};
    rest->text = close + name->length + 3;
    rest->length = (size_t)(end - rest->text);
    return true;
}

bool xml_find(const struct xml_part *in, const char *name, struct xml_part *inner)
{
    struct xml_part rest = *in;
    struct xml_part found;
    while (xml_next(&rest, &found, inner)) {
        if (xml_is(&found, name)) {
            return true;
        }
    }
    *inner = (struct xml_part){"", 0};
    return false;
}

void xml_put_text(struct strbuf *out, const char *text, size_t count)
{
    for (size_t i = 0; i < count;) {
        uint32_t point = 0;
        size_t bytes = text_decode(text + i, count - i, &point);
        bool is_plain = bytes > 0 && point != '<' && point != '>' && point != '&' &&
                        text_is_clean(text + i, bytes);
        if (is_plain) {
            strbuf_put_bytes(out, text + i, bytes);
        } else {
            strbuf_put(out, "&#");
            strbuf_put_u64(out, bytes > 0 ? point : 0xfffd);
            strbuf_put_char(out, ';');
        }
        i += bytes > 0 ? bytes : 1;
    }
}
