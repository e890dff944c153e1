/*
 * gate_compare.c - prove that a failover has replaced or fenced a stream of this store.
 *
 * How:   a stream is replaced if a run has recorded that for its name and region, another region runs a
 *        stream of that name, and the folder is no replica of that one. The record is the list of
 *        replaced origins (core/formats/replaced.h), or the metadata of the recreated mirror, which is all that
 *        older releases wrote. A failover that keeps no names deletes nothing; its trace is the origin's
 *        own mirror with the origin's subjects.
 * Rules: the list counts only from the lock's account (gate_record.h), and a mirror's metadata only for
 *        its own origin. What the other replicas of a stream outvote does not count (gate_votes.h).
 *        Creation times and Raft groups are only compared for equality, so no clock matters. A mismatch
 *        of times alone proves nothing: before 2.15, meta.inf may have the time of a restart.
 * See:   docs/reference/gates.md; tests/unit/gate/test_gate.c
 */
#include "gate_compare.h"

#include <string.h>
#include <unistd.h>

#include "farshore/core/formats/own_names.h"
#include "gate_votes.h"

struct replicas {
    const struct gate_replica *rows;
    size_t count;
};

static struct replicas find_running(const struct gate_replies *replies, struct gate_name name)
{
    struct replicas found;
    found.rows = gate_find(replies->replicas, replies->replica_count, sizeof(*found.rows), name,
                           &found.count);
    return found;
}

static struct replicas find_assigned(const struct gate_store *store, struct gate_name name)
{
    struct replicas found;
    found.rows =
        gate_find(store->assigned, store->assigned_count, sizeof(*found.rows), name, &found.count);
    return found;
}

/* What one comparison believes. */
struct gate_trust {
    const struct gate_store *store;
    enum gate_support least;            /* of a running replica that counts */
    const struct gate_records *records; /* the journals */
    const char *account;                /* NULL: that of any account */
};

static bool is_trusted(const struct gate_replies *replies, struct gate_trust trust,
                       const struct gate_replica *replica)
{
    return gate_count_votes(trust.store, replies, replica) >= trust.least;
}

static const struct gate_mirror *find_mirror(const struct gate_replies *replies,
                                             struct gate_trust trust, struct gate_name origin)
{
    size_t count = 0;
    const struct gate_mirror *rows =
        gate_find(replies->mirrors, replies->mirror_count, sizeof(*rows), origin, &count);
    for (size_t i = 0; i < count; i++) {
        if (is_trusted(replies, trust, &rows[i].replica)) {
            return &rows[i];
        }
    }
    return NULL;
}

static bool runs_elsewhere(const struct gate_replies *replies, struct gate_trust trust,
                           struct gate_name name, bool needs_subjects)
{
    struct replicas running = find_running(replies, name);
    for (size_t i = 0; i < running.count; i++) {
        if ((running.rows[i].has_subjects || !needs_subjects) &&
            is_trusted(replies, trust, &running.rows[i])) {
            return true;
        }
    }
    return false;
}

static bool is_recorded(const struct gate_replies *replies, struct gate_trust trust,
                        struct gate_name name)
{
    return find_mirror(replies, trust, name) != NULL ||
           gate_records_list(trust.records, trust.account,
                             replaced_entry_of(name.account, name.stream, replies->region));
}

/* Was the record written after this server's last contact with the meta group? */
static bool is_newly_listed(const struct gate_store *store, const struct gate_replies *replies,
                            struct gate_trust trust, struct gate_name name)
{
    return !store->is_meta_unreadable &&
           gate_records_list_newly(trust.records, &store->records, trust.account,
                                   replaced_entry_of(name.account, name.stream, replies->region));
}

/* Does the local meta state have the very stream that is running? */
static bool is_assigned(const struct gate_store *store, const struct gate_replica *running)
{
    struct replicas assigned = find_assigned(store, running->name);
    for (size_t i = 0; i < assigned.count; i++) {
        const struct gate_replica *own = &assigned.rows[i];
        if ((own->created_ns != 0 && own->created_ns == running->created_ns) ||
            (own->group[0] != '\0' && strcmp(own->group, running->group) == 0)) {
            return true;
        }
    }
    return false;
}

static bool has_raft_log(const struct gate_store *store, const char *group)
{
    char groups[FILE_PATH_BYTES], path[FILE_PATH_BYTES];
    path_parent(groups, store->meta);
    return store->meta[0] != '\0' && group[0] != '\0' &&
           path_join(path, sizeof(path), groups, group, NULL) == ST_OK && access(path, F_OK) == 0;
}

/* Could the folder hold the stream that another region runs, as it does during a move? */
static bool may_be_replica(const struct gate_store *store, const struct gate_stream *stream,
                           struct replicas running)
{
    int64_t created_ns = 0;
    bool is_dated = json_get_time(json_span_text(stream->config), "Created", &created_ns);
    /* The meta log may have the replacement without the server having applied it. */
    bool is_origin =
        is_dated && stream->mirror != NULL && stream->mirror->origin_created_ns == created_ns;
    bool has_leader = false;
    for (size_t i = 0; i < running.count; i++) {
        const struct gate_replica *other = &running.rows[i];
        if (other->is_elsewhere &&
            ((is_dated && other->created_ns == created_ns) || has_raft_log(store, other->group) ||
             (!is_origin && is_assigned(store, other)))) {
            return true;
        }
        has_leader = has_leader || (other->is_elsewhere && other->has_leader);
    }
    /* Without the key, only a leader shows that the stream is not waiting for this replica. */
    return store->is_meta_unreadable && !is_dated && !has_leader;
}

static const struct ready_stream *find_owner(const struct gate_stream *stream, const char *account,
                                             const struct ready_stream *namesake,
                                             const struct ready_facts *others)
{
    const struct ready_stream *const skip[2] = {namesake, NULL};
    const struct ready_stream *owner = NULL;
    char subject[1024];
    for (struct json_list subjects = json_list(json_span_text(stream->config), "subjects");
         owner == NULL && json_list_string(&subjects);) {
        if (json_get_text(subjects.item, "", subject, sizeof(subject))) {
            owner = ready_find_overlap(others, account, subject, skip);
        }
    }
    return owner;
}

static bool was_mirror_of(const struct gate_store *store, const char *mirror,
                          struct gate_name origin)
{
    struct replicas assigned =
        find_assigned(store, (struct gate_name){origin.account, mirror != NULL ? mirror : ""});
    for (size_t i = 0; i < assigned.count; i++) {
        if (strcmp(assigned.rows[i].origin, origin.stream) == 0) {
            return true;
        }
    }
    return false;
}

/* Is the owner of the origin's subjects its promoted mirror, or a stream that sources that mirror? A
 * gate that was killed has already moved the meta state that showed this. */
static bool is_promoted(const struct gate_store *store, const struct ready_stream *owner,
                        struct gate_name origin)
{
    return store->assigned_count == 0 || was_mirror_of(store, owner->name, origin) ||
           was_mirror_of(store, owner->sources, origin);
}

static void compare_stream(const struct gate_store *store, const struct gate_replies *replies,
                           struct gate_trust trust, struct gate_stream *stream)
{
    char account[JSZ_NAME_BYTES], clean[JSZ_NAME_BYTES];
    (void)text_clean(account, sizeof(account), stream->account, strlen(stream->account));
    (void)text_clean(clean, sizeof(clean), stream->name, strlen(stream->name));
    const struct gate_name name = {account, clean};
    const struct ready_stream *namesake = ready_find_stream(&replies->others, account, clean);
    bool has_namesake = namesake != NULL && runs_elsewhere(replies, trust, name, false);
    stream->mirror = find_mirror(replies, trust, name);
    if (has_namesake && is_recorded(replies, trust, name) &&
        !may_be_replica(store, stream, find_running(replies, name))) {
        stream->fate = GATE_REPLACED;
        stream->successor = namesake;
        stream->may_be_deleted = false;
        return;
    }
    const struct ready_stream *owner = find_owner(stream, account, namesake, &replies->others);
    bool has_owner = owner != NULL &&
                     runs_elsewhere(replies, trust, (struct gate_name){account, owner->name}, true);
    stream->may_be_deleted =
        !has_namesake && stream->config != NULL && is_newly_listed(store, replies, trust, name);
    stream->successor = has_owner && is_promoted(store, owner, name) ? owner : NULL;
    stream->fate = stream->successor != NULL || stream->may_be_deleted ? GATE_FENCED : GATE_CURRENT;
}

/* Has a failover replaced this stream of the meta state, or begun to? */
static bool is_outdated(const struct gate_store *store, const struct gate_replies *replies,
                        struct gate_trust trust, struct gate_name name)
{
    struct replicas running = find_running(replies, name);
    for (size_t i = 0; i < running.count; i++) {
        if (running.rows[i].is_elsewhere && is_assigned(store, &running.rows[i])) {
            return false;
        }
    }
    return runs_elsewhere(replies, trust, name, false)
               ? is_recorded(replies, trust, name)
               : is_newly_listed(store, replies, trust, name);
}

/* Two deployments may have the same names for their servers, regions and streams. */
static bool is_same_deployment(const struct gate_store *store, const struct gate_replies *replies)
{
    bool is_same = store->assigned_count == 0;
    for (size_t i = 0; i < replies->replica_count && !is_same; i++) {
        is_same = is_assigned(store, &replies->replicas[i]);
    }
    for (size_t i = 0; i < replies->mirror_count && !is_same; i++) {
        const struct gate_mirror *mirror = &replies->mirrors[i];
        is_same = is_assigned(
            store, &(struct gate_replica){
                       .name = mirror->name, .group = "", .created_ns = mirror->origin_created_ns});
    }
    return is_same;
}

/* Set each stream's fate. Returns the number of superseded folders and entries of the meta state. */
static size_t count_superseded(struct gate_store *store, const struct gate_replies *replies,
                               struct gate_trust trust)
{
    size_t count = 0;
    store->lacks_mirror = false;
    for (size_t i = 0; i < store->stream_count; i++) {
        struct gate_stream *stream = &store->streams[i];
        compare_stream(store, replies, trust, stream);
        if (stream->fate != GATE_CURRENT) {
            count++;
            store->lacks_mirror = store->lacks_mirror || stream->mirror == NULL;
        }
    }
    for (size_t i = 0; i < store->assigned_count; i++) {
        const struct gate_name name = store->assigned[i].name;
        if (is_outdated(store, replies, trust, name)) {
            count++;
            store->lacks_mirror = store->lacks_mirror || find_mirror(replies, trust, name) == NULL;
        }
    }
    return count;
}

/* The same, from the replicas that have at least this support. */
static size_t count_supported(struct gate_store *store, const struct gate_replies *replies,
                              enum gate_support least)
{
    static const struct gate_records none;
    AUTO(gate_records_end) struct gate_records journals = {0};
    struct gate_trust trust = {
        .store = store,
        .least = least,
        .records = &journals,
        .account = gate_record_account(store->lock_account, &store->records, &replies->records)};
    for (size_t i = 0; i < replies->replica_count; i++) {
        const struct gate_replica *replica = &replies->replicas[i];
        if (replica->record != NULL && is_trusted(replies, trust, replica)) {
            gate_records_add(&journals, replica->name.account, json_span_text(replica->record));
        }
    }
    size_t suspected = 0;
    if (trust.account == NULL) {
        suspected = count_superseded(store, replies, trust);
        trust.records = &none;
    }
    size_t found = count_superseded(store, replies, trust);
    store->is_in_doubt = suspected > found || journals.has_failed;
    store->is_foreign = found + suspected > 0 && !is_same_deployment(store, replies);
    return store->is_foreign ? 0 : found;
}

bool gate_compare(struct gate_store *store, const struct gate_replies *replies)
{
    bool is_confirmed = count_supported(store, replies, GATE_CONFIRMED) > 0;
    /* This comparison is the last, because its fates are the result. */
    bool is_stale = count_supported(store, replies, GATE_UNCONFIRMED) > 0;
    store->is_proven = is_stale && is_confirmed;
    return is_stale;
}

static bool has_running_leader(const struct gate_replies *replies, const struct gate_stream *stream)
{
    struct replicas running =
        find_running(replies, (struct gate_name){stream->account, stream->name});
    for (size_t i = 0; i < running.count; i++) {
        if (running.rows[i].has_leader) {
            return true;
        }
    }
    return false;
}

bool gate_may_have_stranded(const struct gate_store *store, const struct gate_replies *replies)
{
    for (size_t i = 0; i < store->stream_count; i++) {
        const struct gate_stream *stream = &store->streams[i];
        bool is_own = own_is_lock(stream->name) || own_is_copy(stream->name);
        if (stream->fate == GATE_CURRENT && !is_own && !has_running_leader(replies, stream)) {
            return gate_store_may_be_failed_over(store, replies->region);
        }
    }
    return false;
}
