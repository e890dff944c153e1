/*
 * route53_xml.c - turn expat's events into plain structs.
 *
 * How:   an element's text is written only at its end, when it is known to have no children; other
 *        white space is dropped. A table of paths maps the remaining texts to members.
 * Rules: a DTD is refused, because entities could expand without limit. Depth and texts are
 *        bounded; a text that is sent back must fit, because it would be sent truncated.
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

struct xml_ctx {
    XML_Parser parser;
    struct route53_answer *out;
    char names[DEPTH_MOST][NAME_BYTES]; /* of the elements that are open */
    unsigned depth;
    unsigned set_depth; /* of the set that is open; 0 none */
    bool is_leaf;       /* nothing but text has come since the last element began */
    struct strbuf text;
    const char *fault;
};

/* Maps an element to a member of the answer. */
struct xml_field {
    const char *parent, *name;
    size_t offset, bytes;
    bool is_raw;
};

#define XML_FIELD(in, element, member, raw)                                                        \
    {.parent = (in),                                                                               \
     .name = (element),                                                                            \
     .offset = offsetof(struct route53_answer, member),                                            \
     .bytes = sizeof(((struct route53_answer *)0)->member),                                        \
     .is_raw = (raw)}

static const struct xml_field xml_fields[] = {
    XML_FIELD("Error", "Code", code, false),
    XML_FIELD("Error", "Message", message, false),
    XML_FIELD("Messages", "Message", message, false),
    XML_FIELD("ChangeInfo", "Id", change, false),
    XML_FIELD("ChangeInfo", "Status", status, false),
    XML_FIELD("HealthCheckConfig", "Type", check_type, false),
    XML_FIELD("HealthCheckConfig", "Inverted", is_inverted, false),
    XML_FIELD("HealthCheckConfig", "Disabled", is_disabled, false),
    XML_FIELD("HealthCheckConfig", "HealthThreshold", threshold, false),
    XML_FIELD("Config", "PrivateZone", is_private, false),
    XML_FIELD("HealthCheck", "HealthCheckVersion", version, false),
    XML_FIELD("ListResourceRecordSetsResponse", "IsTruncated", is_truncated, false),
    XML_FIELD("ListResourceRecordSetsResponse", "NextRecordName", next_name, true),
    XML_FIELD("ListResourceRecordSetsResponse", "NextRecordType", next_type, true),
    XML_FIELD("ListResourceRecordSetsResponse", "NextRecordIdentifier", next_identifier, true),
};

static void fail(struct xml_ctx *xml_ctx, const char *why)
{
    xml_ctx->fault = why;
    (void)XML_StopParser(xml_ctx->parser, XML_FALSE);
}

/* The first of several messages counts. */
static void store_text(struct xml_ctx *xml_ctx)
{
    const struct strbuf *text = &xml_ctx->text;
    const char *name = xml_ctx->names[xml_ctx->depth - 1];
    const char *parent = xml_ctx->depth > 1 ? xml_ctx->names[xml_ctx->depth - 2] : "";
    if (strcmp(parent, "StatusReport") == 0 && strcmp(name, "Status") == 0) {
        xml_ctx->out->checkers++;
        xml_ctx->out->content += strncmp(text->text, SUCCESS, strlen(SUCCESS)) == 0 ? 1 : 0;
    }
    for (size_t i = 0; i < ARRAY_COUNT(xml_fields); i++) {
        char *out = (char *)xml_ctx->out + xml_fields[i].offset;
        if (strcmp(xml_fields[i].name, name) != 0 || strcmp(xml_fields[i].parent, parent) != 0 ||
            out[0] != '\0') {
            continue;
        }
        if (!xml_fields[i].is_raw) {
            (void)text_clean(out, xml_fields[i].bytes, text->text, text->length);
        } else if (text->length < xml_fields[i].bytes) {
            memcpy(out, text->text, text->length + 1);
        } else {
            fail(xml_ctx, "a text is too long");
        }
    }
}

static void put_tag(struct xml_ctx *xml_ctx, const char *open, const char *name)
{
    strbuf_put_parts(&xml_ctx->out->sets, (const char *const[]){open, name, ">", NULL});
}

static void XMLCALL on_start(void *context, const XML_Char *name, const XML_Char **)
{
    struct xml_ctx *xml_ctx = context;
    if (xml_ctx->depth == DEPTH_MOST) {
        fail(xml_ctx, "the XML is nested deeper than the limit of 16 levels");
        return;
    }
    if (strlen(name) >= NAME_BYTES || !text_is_clean(name, strlen(name))) {
        fail(xml_ctx, "it has unexpected elements");
        return;
    }
    memcpy(xml_ctx->names[xml_ctx->depth++], name, strlen(name) + 1);
    /* <InvalidChangeBatch><Messages>: this error is the document itself. */
    if (xml_ctx->depth == 2 && strcmp(name, "Messages") == 0) {
        (void)text_clean(xml_ctx->out->code, sizeof(xml_ctx->out->code), xml_ctx->names[0],
                         strlen(xml_ctx->names[0]));
    }
    if (xml_ctx->set_depth == 0 && strcmp(name, SET) == 0) {
        xml_ctx->set_depth = xml_ctx->depth;
    }
    if (xml_ctx->set_depth != 0) {
        put_tag(xml_ctx, "<", name);
    }
    xml_ctx->is_leaf = true;
    strbuf_reset(&xml_ctx->text);
}

static void XMLCALL end(void *context, const XML_Char *name)
{
    struct xml_ctx *xml_ctx = context;
    if (xml_ctx->set_depth != 0) {
        if (xml_ctx->is_leaf) {
            xml_put_text(&xml_ctx->out->sets, xml_ctx->text.text, xml_ctx->text.length);
        }
        put_tag(xml_ctx, "</", name);
    } else if (xml_ctx->is_leaf) {
        store_text(xml_ctx);
    }
    if (xml_ctx->set_depth == xml_ctx->depth) {
        xml_ctx->set_depth = 0;
    }
    xml_ctx->is_leaf = false;
    xml_ctx->depth--;
    strbuf_reset(&xml_ctx->text);
}

static void XMLCALL take_text(void *context, const XML_Char *text, int length)
{
    struct xml_ctx *xml_ctx = context;
    strbuf_put_bytes(&xml_ctx->text, text, (size_t)length);
    if (xml_ctx->text.has_failed || xml_ctx->out->sets.has_failed) {
        fail(xml_ctx, "out of memory");
    }
}

static void XMLCALL refuse_type(void *context, const XML_Char *, const XML_Char *, const XML_Char *,
                                int)
{
    fail(context, "it has a document type");
}

enum fs_status route53_read_answer(const char *text, size_t length, struct route53_answer *out,
                                   struct err *err)
{
    struct xml_ctx xml_ctx = {.parser = XML_ParserCreate("UTF-8"), .out = out};
    *out = (struct route53_answer){.code = ""};
    strbuf_init(&out->sets, alloc_heap());
    if (xml_ctx.parser == NULL) {
        return err_no_memory(err);
    }
    strbuf_init(&xml_ctx.text, alloc_heap());
    XML_SetUserData(xml_ctx.parser, &xml_ctx);
    XML_SetElementHandler(xml_ctx.parser, on_start, end);
    XML_SetCharacterDataHandler(xml_ctx.parser, take_text);
    XML_SetStartDoctypeDeclHandler(xml_ctx.parser, refuse_type);
    enum fs_status status = ST_OK;
    if (length > INT32_MAX ||
        XML_Parse(xml_ctx.parser, text, (int)length, XML_TRUE) != XML_STATUS_OK) {
        const char *why = xml_ctx.fault != NULL ? xml_ctx.fault
                                                : XML_ErrorString(XML_GetErrorCode(xml_ctx.parser));
        status = err_set(err, ST_CORRUPT, "not a Route 53 response: %s", why);
    }
    if (xml_ctx.text.has_failed || out->sets.has_failed) {
        status = err_no_memory(err);
    }
    XML_ParserFree(xml_ctx.parser);
    strbuf_destroy(&xml_ctx.text);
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
