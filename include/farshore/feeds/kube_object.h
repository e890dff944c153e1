/*
 * kube_object.h - the kinds of Kubernetes objects that are read, and one object as an event.
 *
 * Pure: any bytes are accepted, and every text is cleaned. Thread: any.
 */
#ifndef FARSHORE_FEEDS_KUBE_OBJECT_H
#define FARSHORE_FEEDS_KUBE_OBJECT_H

#include "farshore/core/events/event.h"
#include "farshore/core/util/json_decode.h"

#define KUBE_NAME_BYTES 254 /* a DNS subdomain */
#define KUBE_OBJECT_TEXT_BYTES 6144
#define KUBE_API_VERSIONS 3

/* Where a kind is listed. */
enum kube_scope {
    KUBE_SCOPE_CLUSTER, /* it has no namespace */
    KUBE_SCOPE_ALL_NAMESPACES,
    KUBE_SCOPE_NAMED_NAMESPACES,
    KUBE_SCOPE_VELERO,
    KUBE_SCOPE_ARGOCD,
    KUBE_SCOPE_NACK,
};

/* The event's texts point into this struct, so it must not be copied. */
struct kube_object {
    struct event event; /* its region is not set */
    char namespace[KUBE_NAME_BYTES], name[KUBE_NAME_BYTES];
    char version[KUBE_VERSION_BYTES];
    char texts[KUBE_OBJECT_TEXT_BYTES];
    size_t text_bytes; /* in use */
};

/* The unparsed parts of an object. */
struct kube_parts {
    struct json_span name, namespace, version, labels, annotations, owners, managers;
    struct json_span spec, status;
};

struct kube_resource {
    const char *group; /* "" is the core group */
    const char *plural;
    const char *versions[KUBE_API_VERSIONS]; /* the preferred one first */
    enum kube_scope scope;
    bool is_custom; /* it needs a CRD */
    enum event_type type;
    void (*decode)(struct kube_object *out, const struct kube_parts *parts);
};

const struct kube_resource *kube_resource(enum kube_kind kind);

/*
 * Decode the reader's next value. Returns false if it is malformed or has no valid name. `version` is
 * set even then, because a bookmark has nothing else.
 */
bool kube_object_read(struct json_reader *in, enum kube_kind kind, struct kube_object *out);

/* The reference with which the body of every object's event begins. */
struct kube_ref *kube_object_ref(struct kube_object *object);

/* A hash of everything that the event reports. */
uint64_t kube_object_digest(const struct kube_object *object);

#endif
