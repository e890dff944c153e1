/*
 * job_pages.h - read and write the pages of a queue's copy (core/formats/queue_copy.h).
 *
 * A page has the jobs from its key up to the next page's. Only a page with one large job has several parts.
 *
 * Thread  any but the event loop's; each struct belongs to one.
 */
#ifndef FARSHORE_ACTIONS_JOB_PAGES_H
#define FARSHORE_ACTIONS_JOB_PAGES_H

#include "actions/client/bulk.h"
#include "farshore/actions/api.h"

struct job_pages {
    struct api *api;
    const char *region, *copy;
    uint64_t last_seq;   /* of the pages' stream, once the pending writes are stored */
    struct bulk *writer; /* while writes are pending */
    size_t pending;
    bool is_unsure; /* a write has begun since the last ones were settled */
};

struct page_id {
    uint64_t key, part;
};

struct page_visitor {
    /* `text` is empty for a page that was removed. */
    enum fs_status (*visit)(void *context, struct page_id id, struct json_span text,
                            struct err *err);
    void *context;
};

/* Visit every page in order, and set last_seq. Returns as message_gets_send(). */
enum fs_status job_pages_read_all(struct job_pages *pages, struct page_visitor visitor,
                                  struct err *err);
/* The same for the last pages, as many as one round trip brings. */
enum fs_status job_pages_read_newest(struct job_pages *pages, struct page_visitor visitor,
                                     struct err *err);
enum fs_status job_pages_read(const struct job_pages *pages, const struct page_id *ids,
                              size_t count, struct page_visitor visitor, struct err *err);

/* The most bytes of one part, and whether so many parts can still be listed. */
size_t job_pages_part_bytes(const struct job_pages *pages);
bool job_pages_can_list(const struct job_pages *pages, size_t count);

/*
 * Replace a page, or with an empty text remove it. Each write expects last_seq, so only one process can succeed.
 * It is stored once job_pages_settle() has returned ST_OK. After a failure, read all pages again.
 *
 * Returns  ST_OK; ST_AGAIN if another process has written; ST_FULL if the servers refuse the page; as bulk_take().
 */
enum fs_status job_pages_write(struct job_pages *pages, struct page_id id, struct json_span text,
                               struct err *err);
enum fs_status job_pages_settle(struct job_pages *pages, struct err *err);

/* Forget the pending writes. */
void job_pages_end(struct job_pages *pages);

#endif
