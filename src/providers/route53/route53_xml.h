/*
 * route53_xml.h - parse Route 53's XML responses.
 *
 * Record sets stay XML, in a plain form: no white space between elements, no attributes, and
 * character references for all that is not clean text. So they compare as text, and unknown
 * elements survive.
 */
#ifndef FARSHORE_PROVIDERS_ROUTE53_XML_H
#define FARSHORE_PROVIDERS_ROUTE53_XML_H

#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

struct route53_answer {
    char code[64];     /* "Throttling"; "" none. This and the next three are clean */
    char message[384]; /* of the error */
    char change[128];  /* "/change/C2682N5HXP0BZ4" */
    char status[16];   /* of the change: PENDING, INSYNC */
    char is_truncated[8];
    char is_private[8]; /* of a hosted zone: "true" */
    /* Of a health check: its settings, and how many checkers report at all, and report success. */
    char check_type[32], is_inverted[8], is_disabled[8], threshold[8], version[24];
    unsigned checkers, content;
    /* Where the next page begins: as it came, to be sent back. */
    char next_name[1024], next_type[16], next_identifier[640];
    struct strbuf sets; /* "<ResourceRecordSet>…</ResourceRecordSet>…" in the plain form */
};

/* Returns ST_OK, ST_CORRUPT or ST_NO_MEMORY. Always call route53_answer_end(). */
enum fs_status route53_read_answer(const char *text, size_t length, struct route53_answer *out,
                                   struct err *err);
void route53_answer_end(struct route53_answer *answer);

/* A piece of XML in the plain form. */
struct xml_part {
    const char *text;
    size_t length;
};

/* Take the next element's name and contents from `rest`. False at the end, or if malformed. */
bool xml_next(struct xml_part *rest, struct xml_part *name, struct xml_part *inner);
bool xml_is(const struct xml_part *part, const char *text);

/* The contents of the first element of this name; false if there is none. */
bool xml_find(const struct xml_part *in, const char *name, struct xml_part *inner);

/* Append count bytes of UTF-8, escaped for an element's contents. */
void xml_put_text(struct strbuf *out, const char *text, size_t count);

#endif
