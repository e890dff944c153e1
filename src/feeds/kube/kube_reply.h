/*
 * kube_reply.h - decodes the API server's replies: lists, watches, discovery and health.
 *
 * Lists and watches are read one object at a time, so that the caller can pause between them.
 * Pure: any bytes are accepted, and every text is cleaned. Thread: any.
 */
#ifndef FARSHORE_FEEDS_KUBE_REPLY_H
#define FARSHORE_FEEDS_KUBE_REPLY_H

#include "farshore/feeds/kube_object.h"
#include "farshore/net/kube.h"

#define KUBE_CONTINUE_BYTES 2048

enum kube_item {
    KUBE_ITEM_OBJECT,    /* listed, added or modified */
    KUBE_ITEM_DELETED,   /* only in a watch */
    KUBE_ITEM_BOOKMARK,  /* only in a watch; only the object's `version` is set */
    KUBE_ITEM_SKIPPED,   /* only in a list: an object without a valid name */
    KUBE_ITEM_END,       /* the reply was complete */
    KUBE_ITEM_MALFORMED, /* the reply ends here; also a watch's ERROR event, such as 410 */
};

/* The body must outlive it. */
struct kube_reply {
    enum kube_kind kind;
    bool is_watch;
    struct json_span body;
    size_t at;                /* of a watch: the offset of the next line */
    struct json_reader items; /* of a list; its text is NULL before the first item */
    /* Of a list; complete only at KUBE_ITEM_END. `next_page` is "" on the last page. */
    char version[KUBE_VERSION_BYTES];
    char next_page[KUBE_CONTINUE_BYTES];
};

void kube_reply_begin(struct kube_reply *reply, enum kube_kind kind, bool is_watch,
                      struct json_span body);

/* Not to be called again after KUBE_ITEM_END or KUBE_ITEM_MALFORMED. */
enum kube_item kube_reply_next(struct kube_reply *reply, struct kube_object *out);

/*
 * Decode the reply to GET /apis. Bit N of served[KIND] is set if the group of that custom kind is
 * served at its resource's versions[N]. Returns false if the reply is no list of API groups.
 */
bool kube_decode_groups(struct json_span body, unsigned served[KUBE_KINDS]);

/* Clear the kinds of a group that its APIResourceList lacks. Any other reply changes nothing. */
void kube_decode_resources(struct json_span body, const char *group, unsigned served[KUBE_KINDS]);

/* What the outcome of GET /readyz means. `detail` is "" for KUBE_API_OK. */
enum kube_api_state kube_decode_health(const struct kube_response *response,
                                       char detail[KUBE_MESSAGE_BYTES]);

#endif
