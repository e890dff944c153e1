/*
 * provision_api.h - concurrent JetStream API create requests, with retries.
 */
#ifndef FARSHORE_LAB_PROVISION_API_H
#define FARSHORE_LAB_PROVISION_API_H

#include <stddef.h>
#include <stdint.h>

#include <nats/nats.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

enum provision_kind {
    PROVISION_LOG,     /* an origin, a mirror, or a consumer */
    PROVISION_JOURNAL, /* appended to, nothing may be deleted */
    PROVISION_BUCKET,  /* key-value, history 1 */
    PROVISION_QUEUE,   /* work-queue retention */
    PROVISION_OBJECTS, /* an object store; its subjects are those of LAB_OBJECT_BUCKET */
    PROVISION_TAIL,    /* the tail mirror of the origin in `mirror` */
    PROVISION_COPY, /* the copy of the queue in `mirror`, and its pages: core/formats/queue_copy.h */
    PROVISION_PAGES,
};

/* A stream or consumer to create. Pointers are borrowed. */
struct provision_item {
    const char *durable; /* NULL: a stream */
    bool is_quiet;       /* of a mirror: it answers no gets of its origin */
    char stream[64];
    char subject[64];          /* a stream's only subject, or a consumer's filter; "" for none */
    char mirror[64];           /* the origin's name; "" for none */
    const char *mirror_domain; /* the origin's JetStream domain; NULL: the mirror's own */
    const char *cluster;
    int replicas;
    enum provision_kind kind;
};

/* The request's subject and body, valid from 2.9 up to servers that refuse unknown fields. */
void provision_print_subject(struct strbuf *out, const struct provision_item *item);
void provision_print_body(struct strbuf *out, const struct provision_item *item);

/* Create all items, several at once and in any order, until one fails. An item that already exists
 * fails only if its configuration differs. */
enum fs_status provision_create(natsConnection *nc, const struct provision_item *items,
                                size_t count, struct err *err);

#endif
