/*
 * gate_identity.c - distinguish a replaced origin's folder from those of other streams of its name.
 *
 * Why:   the record of replaced origins has only names, and lists one until a failback has ended. The
 *        successor's replicas come and go meanwhile, and a folder that changes all its files at once
 *        looks removed too.
 * How:   a failover deletes the origin, so the folder of a stream that still exists is not the origin's.
 *        A folder belongs to the newest stream of its name that was created before it. The entry in the
 *        record counts for it unless a tail record shows that the entry is an earlier origin's.
 * Rules: a stream that neither that record nor a tail record names was deleted by its owner, however
 *        long the watcher was without a proof.
 * Facts: a server stores the meta log before it applies it, so the meta state on its disk has the record
 *        and the deletion when the folder goes. Since 2.15 a folder has its stream's creation time.
 *        Before, it has the time at which its server created the replica, or restarted.
 * See:   gate_identity.h; tests/unit/gate/test_gate_links.c
 */
#include "gate_identity.h"

#include <string.h>

#include "farshore/base/duration.h"

#define SKEW_NS (5 * NS_PER_S) /* each replica dates a stream by its own clock */

struct evidence {
    char account[JSZ_NAME_BYTES], name[JSZ_NAME_BYTES];
    const char *region; /* the server's; NULL if unknown */
    bool is_dated;
    int64_t created_ns;
    const struct gate_replica *newest; /* of the streams of its name; NULL if there is none */
    bool is_older;                     /* than that stream */
    bool is_alive;                     /* it is that stream's, which was not deleted */
    bool has_earlier_origin; /* a mirror's last version has an earlier stream's tail record */
};

/* The last version of the newest stream of this name that was created until then, or NULL. */
static const struct gate_replica *find_newest(const struct gate_store *live, struct gate_name name,
                                              int64_t until_ns)
{
    size_t count = 0;
    const struct gate_replica *newest = NULL;
    const struct gate_replica *rows =
        gate_find(live->assigned, live->assigned_count, sizeof(*rows), name, &count);
    for (size_t i = 0; i < count; i++) {
        if (rows[i].created_ns <= until_ns &&
            (newest == NULL || rows[i].created_ns > newest->created_ns ||
             (rows[i].created_ns == newest->created_ns && rows[i].order > newest->order))) {
            newest = &rows[i];
        }
    }
    return newest;
}

static bool is_deleted(const struct gate_store *live, const struct gate_replica *version)
{
    size_t count = 0;
    const struct gate_replica *rows =
        gate_find(live->deleted, live->deleted_count, sizeof(*rows), version->name, &count);
    for (size_t i = 0; i < count; i++) {
        if (rows[i].order > version->order) {
            return true;
        }
    }
    return false;
}

/*
 * A failover creates the successor, and then the mirror with the tail record. The folders of a restored
 * successor have the earlier time of its copy. So in the region that took over, only a folder with the
 * origin's own time is the origin's. That region has the mirror, and the successor unless its owner has
 * deleted it.
 */
static bool is_after_failover(const struct gate_store *live, const struct evidence *found,
                              const struct gate_replica *mirror)
{
    const struct gate_replica *successor =
        find_newest(live, (struct gate_name){found->account, found->name}, mirror->created_ns);
    if (found->created_ns >= mirror->created_ns) {
        return true;
    }
    if (mirror->origin_created_ns <= 0) {
        return false;
    }
    if (found->region != NULL && text_equal(mirror->region, found->region) &&
        (successor == NULL || text_equal(successor->region, found->region))) {
        return found->created_ns - SKEW_NS > mirror->origin_created_ns;
    }
    return successor != NULL && found->created_ns >= successor->created_ns &&
           successor->created_ns - SKEW_NS > mirror->origin_created_ns;
}

static void gather(const struct gate_store *live, const char *region,
                   const struct gate_stream *folder, struct evidence *found,
                   struct gate_mirror *mirror)
{
    *found = (struct evidence){.region = region};
    *mirror = (struct gate_mirror){0};
    (void)text_clean(found->account, JSZ_NAME_BYTES, folder->account, strlen(folder->account));
    (void)text_clean(found->name, JSZ_NAME_BYTES, folder->name, strlen(folder->name));
    found->is_dated = json_get_time(json_span_text(folder->config), "Created", &found->created_ns);
    found->newest = find_newest(live, (struct gate_name){found->account, found->name}, INT64_MAX);
    if (found->newest != NULL) {
        found->is_older = found->newest->created_ns > SKEW_NS &&
                          found->created_ns < found->newest->created_ns - SKEW_NS;
        found->is_alive = found->is_dated && !found->is_older && !is_deleted(live, found->newest);
    }
    for (size_t i = 0; i < live->assigned_count && found->is_dated; i++) {
        const struct gate_replica *row = &live->assigned[i];
        if (!row->has_tail || strcmp(row->origin, found->name) != 0 ||
            strcmp(row->name.account, found->account) != 0) {
            continue;
        }
        if (is_after_failover(live, found, row)) {
            found->has_earlier_origin =
                found->has_earlier_origin ||
                (!row->is_tail_late && row == find_newest(live, row->name, INT64_MAX));
        } else if (!mirror->has_after_seq || row->after_seq < mirror->after_seq) {
            *mirror = (struct gate_mirror){.origin_created_ns = row->origin_created_ns,
                                           .has_after_seq = true,
                                           .after_seq = row->after_seq};
        }
    }
}

/* Without a region, an entry for any region counts. */
static enum tri find_in_record(const struct gate_store *live, const struct evidence *found,
                               const char *region)
{
    const struct gate_name name = {found->account, found->name};
    enum tri listed = region != NULL ? gate_store_lists_replaced(live, name, region) : TRI_NO;
    for (size_t i = 0; region == NULL && listed == TRI_NO && i < live->assigned_count; i++) {
        listed = gate_store_lists_replaced(live, name, live->assigned[i].region);
    }
    return listed;
}

enum gate_identity gate_identify(const struct gate_store *live, const char *region,
                                 const struct gate_stream *folder, bool was_proven,
                                 struct gate_mirror *mirror)
{
    struct evidence found;
    gather(live, region, folder, &found, mirror);
    enum tri listed = find_in_record(live, &found, region);
    bool is_listed = listed != TRI_NO;
    if (!is_listed && (was_proven || (!mirror->has_after_seq && !live->is_meta_unreadable))) {
        return GATE_IS_OTHER;
    }
    /* Before 2.12, a failover to this region deletes its copy, and restores it as the successor. */
    if (!is_listed && json_has(json_span_text(folder->config), "mirror") && found.newest != NULL &&
        text_equal(found.newest->region, region)) {
        return GATE_IS_OTHER;
    }
    if (!found.is_dated) {
        return GATE_IS_UNKNOWN;
    }
    if (found.is_alive) {
        /* Only an equal time is proof. The origin's server may have stored a restart's time. */
        if (is_listed && found.created_ns != found.newest->created_ns &&
            (!was_proven || found.created_ns < found.newest->created_ns)) {
            return GATE_IS_UNKNOWN;
        }
        return live->is_meta_unreadable ? GATE_IS_PENDING : GATE_IS_OTHER;
    }
    if (mirror->has_after_seq) {
        return GATE_IS_ORIGIN;
    }
    /* A failover creates the successor in another region. */
    if (found.newest != NULL && found.is_older && text_equal(found.newest->region, region)) {
        return was_proven ? GATE_IS_OTHER : GATE_IS_UNKNOWN;
    }
    if (is_listed) {
        return found.has_earlier_origin || listed == TRI_UNKNOWN ? GATE_IS_UNKNOWN : GATE_IS_ORIGIN;
    }
    return GATE_IS_UNKNOWN; /* the meta state was read only in part */
}

bool gate_identify_by_tail(const struct gate_store *live, const char *region,
                           const struct gate_stream *folder, struct gate_mirror *mirror)
{
    struct evidence found;
    gather(live, region, folder, &found, mirror);
    return mirror->has_after_seq && !found.is_alive &&
           (mirror->origin_created_ns <= 0 ||
            found.created_ns >= mirror->origin_created_ns - SKEW_NS);
}
