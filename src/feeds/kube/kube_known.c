/*
 * kube_known.c - a chained hash table from namespace and name to a digest.
 */
#include "kube_known.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/hash.h"
#include "farshore/base/scope.h"
#include "farshore/core/events/events_kube.h"

#define FIRST_BUCKETS 16

struct kube_known_entry {
    struct kube_known_entry *next;
    uint64_t digest;
    uint32_t generation;
    char namespace[]; /* followed by the name */
};

static const char *entry_name(const struct kube_known_entry *entry)
{
    return entry->namespace + strlen(entry->namespace) + 1;
}

/* The link that points to the entry, or the empty link at the end of its bucket. */
static struct kube_known_entry **find_link(const struct kube_known *known, const char *namespace,
                                           const char *name)
{
    uint64_t hash = hash_finish(hash_text(hash_text(HASH_SEED, namespace), name));
    struct kube_known_entry **link = &known->buckets[hash & (known->bucket_count - 1)];
    while (*link != NULL &&
           (strcmp(entry_name(*link), name) != 0 || strcmp((*link)->namespace, namespace) != 0)) {
        link = &(*link)->next;
    }
    return link;
}

/* Without memory the table keeps its size, and its chains get longer. */
static void grow(struct kube_known *known)
{
    struct kube_known old = *known;
    known->bucket_count = old.bucket_count > 0 ? 2 * old.bucket_count : FIRST_BUCKETS;
    known->buckets = calloc(known->bucket_count, sizeof(struct kube_known_entry *));
    if (known->buckets == NULL) {
        *known = old;
        return;
    }
    for (size_t i = 0; i < old.bucket_count; i++) {
        while (old.buckets[i] != NULL) {
            struct kube_known_entry *entry = old.buckets[i];
            old.buckets[i] = entry->next;
            entry->next = NULL;
            *find_link(known, entry->namespace, entry_name(entry)) = entry;
        }
    }
    free(old.buckets);
}

enum kube_known_change kube_known_put(struct kube_known *known, const char *namespace,
                                      const char *name, uint64_t digest)
{
    if (known->count >= known->bucket_count) {
        grow(known);
    }
    if (known->bucket_count == 0) {
        return KUBE_KNOWN_FULL;
    }
    struct kube_known_entry **link = find_link(known, namespace, name);
    bool is_same = *link != NULL && (*link)->digest == digest;
    if (*link == NULL) {
        size_t namespace_bytes = strlen(namespace) + 1;
        size_t name_bytes = strlen(name) + 1;
        if (known->count < KUBE_OBJECTS_MOST) {
            *link = calloc(1, sizeof(**link) + namespace_bytes + name_bytes);
        }
        if (*link == NULL) {
            return KUBE_KNOWN_FULL;
        }
        memcpy((*link)->namespace, namespace, namespace_bytes);
        memcpy((*link)->namespace + namespace_bytes, name, name_bytes);
        known->count++;
    }
    (*link)->digest = digest;
    (*link)->generation = known->generation;
    return is_same ? KUBE_KNOWN_SAME : KUBE_KNOWN_CHANGED;
}

static void unlink_entry(struct kube_known *known, struct kube_known_entry **link)
{
    AUTO_FREE struct kube_known_entry *entry = *link;
    *link = entry->next;
    known->count--;
}

bool kube_known_remove(struct kube_known *known, const char *namespace, const char *name)
{
    struct kube_known_entry **link = known->count > 0 ? find_link(known, namespace, name) : NULL;
    if (link == NULL || *link == NULL) {
        return false;
    }
    unlink_entry(known, link);
    return true;
}

void kube_known_sweep(struct kube_known *known,
                      void (*gone)(void *context, const char *namespace, const char *name),
                      void *context)
{
    for (size_t i = 0; i < known->bucket_count; i++) {
        struct kube_known_entry **link = &known->buckets[i];
        while (*link != NULL) {
            if ((*link)->generation == known->generation) {
                link = &(*link)->next;
            } else {
                gone(context, (*link)->namespace, entry_name(*link));
                unlink_entry(known, link);
            }
        }
    }
}

void kube_known_clear(struct kube_known *known)
{
    for (size_t i = 0; i < known->bucket_count; i++) {
        while (known->buckets[i] != NULL) {
            unlink_entry(known, &known->buckets[i]);
        }
    }
    free(known->buckets);
    *known = (struct kube_known){0};
}
