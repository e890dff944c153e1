/*
 * kube_known.h - the objects of one collection that have been reported, each with a digest of its event.
 *
 * This is how the feed reports only changes, and finds the objects that a new list no longer has.
 */
#ifndef FARSHORE_FEEDS_KUBE_KNOWN_H
#define FARSHORE_FEEDS_KUBE_KNOWN_H

#include <stddef.h>
#include <stdint.h>

struct kube_known_entry;

/* Zero-initialise. */
struct kube_known {
    struct kube_known_entry **buckets;
    size_t bucket_count, count;
    uint32_t generation; /* the owner raises it when a list begins */
};

enum kube_known_change {
    KUBE_KNOWN_SAME,
    KUBE_KNOWN_CHANGED, /* or new */
    KUBE_KNOWN_FULL,    /* not stored: KUBE_OBJECTS_MOST, or no memory */
};

/* Store the digest, and mark the object as seen in this generation. `namespace` may be "". */
enum kube_known_change kube_known_put(struct kube_known *known, const char *namespace,
                                      const char *name, uint64_t digest);

/* Returns false if the object was not known. */
bool kube_known_remove(struct kube_known *known, const char *namespace, const char *name);

/* Remove each object that was not seen in this generation, and pass it to `gone`. */
void kube_known_sweep(struct kube_known *known,
                      void (*gone)(void *context, const char *namespace, const char *name),
                      void *context);

/* Forget all objects and free the memory. */
void kube_known_clear(struct kube_known *known);

#endif
