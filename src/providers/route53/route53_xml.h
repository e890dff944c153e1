/*
 * route53_xml.h - Route 53's answers out of their XML.
 *
 * Sets of records are kept as XML, in one plain form: no white space between elements, no attributes, references for
 * all that is not clean text. So they are compared as texts, and written back with everything that they have, known
 * here or not.
 */
#ifndef FARSHORE_PROVIDERS_ROUTE53_XML_H
#define FARSHORE_PROVIDERS_ROUTE53_XML_H

#include <stdbool.h>
#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

struct route53_answer {
    char code[64];     /* of an error: "Throttling"; "" none. Clean, as all up to status */
    char message[384]; /* what it says to it */
    char change[128];  /* "/change/C2682N5HXP0BZ4" */
    char status[16];   /* of the change: PENDING, INSYNC */
    char is_truncated[8];
    char is_private[8]; /* of a hosted zone: "true" */
    /* Of a health check: "HTTPS", "true", and how many checkers say something, or "Success" */
    char check_type[32], is_inverted[8], is_disabled[8], threshold[8], version[24];
    unsigned checkers, content;
    /* Where the next page begins: as it came, to be sent back. */
    char next_name[1024], next_type[16], next_identifier[640];
    struct strbuf sets; /* "<ResourceRecordSet>…</ResourceRecordSet>…" in the plain form */
};

/* ST_OK; ST_CORRUPT for what is no whole answer; ST_NO_MEMORY. route53_answer_end() is due either way. */
enum fs_status route53_read_answer(const char *text, size_t length, struct route53_answer *out,
                                   struct err *err);
void route53_answer_end(struct route53_answer *answer);

/* A piece of XML in the plain form. */
struct xml_part {
    const char *text;
    size_t length;
};

/* Take the next element from rest: its name and what stands in it. False at the end, and for anything else. */
bool xml_next(struct xml_part *rest, struct xml_part *name, struct xml_part *inner);
bool xml_is(const struct xml_part *part, const char *text);

/* What stands in the first element of this name; false: there is none. */
bool xml_find(const struct xml_part *in, const char *name, struct xml_part *inner);

/* Append text as an element has it; count bytes of UTF-8. */
void xml_put_text(struct strbuf *out, const char *text, size_t count);

#endif
