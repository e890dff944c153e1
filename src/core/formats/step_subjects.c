/*
 * step_subjects.c - the subjects of each kind of step. A kind that has no entry here does not compile.
 *
 * Rules: an entry covers all that src/actions sends on the step's behalf, including the rollback of a
 *        switchover. The API gate refuses anything else.
 * See:   tests/unit/core/formats/test_step_subjects.c; tests/integration/setup/permissions.py
 */
#include "farshore/core/formats/step_subjects.h"

#include "farshore/base/array.h"
#include "farshore/base/assert.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/watcher_fetch.h"
#include "farshore/core/health/view_subjects.h"

#define REQUIRED true
#define SOMETIMES false
#define LIST(...) .list = ((const struct step_subject[]){__VA_ARGS__, {0}})

/* clang-format off */
#define APP(need, pattern) {pattern, SUBJECT_BY_APP, need, false}
#define OWN(need, pattern) {pattern, SUBJECT_BY_FIRST_APP, need, false}
#define SYS(need, pattern) {pattern, SUBJECT_BY_SYS, need, false}
#define EITHER(need, pattern) {pattern, SUBJECT_BY_APP, need, true}
/* clang-format on */
#define STREAM(need, rest) APP(need, JS_API_STREAM rest)
#define CONSUMER(need, rest) APP(need, JS_API_CONSUMER rest)
#define JSZ(need) SYS(need, SYS_PING_JSZ)

/* Read the stream's config or state, and update it. */
#define UPDATES STREAM(REQUIRED, "INFO.{stream}"), STREAM(REQUIRED, "UPDATE.{stream}")
#define READS_BOTH STREAM(REQUIRED, "INFO.{stream}"), STREAM(REQUIRED, "INFO.{expect}")
/* The subjects of step_prove(). */
#define PROVES(need)                                                                               \
    OWN(need, JS_STREAM_INFO "KV_FARSHORE_LOCK"), OWN(need, JS_STREAM_UPDATE "KV_FARSHORE_LOCK")
/* stream_reader_count() and stream_reader_open(), which use a temporary consumer. */
#define COUNTS(stream)                                                                             \
    CONSUMER(SOMETIMES, "CREATE." stream), CONSUMER(SOMETIMES, "DELETE." stream ".*")
#define FETCHES(stream)                                                                            \
    COUNTS(stream), CONSUMER(SOMETIMES, "MSG.NEXT." stream ".*"),                                  \
        STREAM(SOMETIMES, "MSG.GET." stream)
/* The create subject depends on whether the consumer has a durable_name or only a name. */
#define CREATES_CONSUMER                                                                           \
    EITHER(REQUIRED, JS_DURABLE_CREATE "{stream}.{consumer}"),                                     \
        EITHER(SOMETIMES, JS_CONSUMER_CREATE "{stream}.{consumer}")
/* The subjects of api_list_consumers(). */
#define LISTS(need, stream)                                                                        \
    CONSUMER(need, "LIST." stream), CONSUMER(SOMETIMES, "NAMES." stream),                          \
        CONSUMER(SOMETIMES, "INFO." stream ".*")
/* The subjects of queue_consumers.h, on the origin of a copy. */
#define UNFEEDS(queue)                                                                             \
    CONSUMER(SOMETIMES, "NAMES." queue), CONSUMER(SOMETIMES, "DELETE." queue ".*")
/* What unfed_copy.h sends, beside its reads. */
#define FILLS APP(SOMETIMES, PAGES_SUBJECT "{copy}.>"), STREAM(SOMETIMES, "PURGE.{copy}")
/* step_create_mirror(), and mirror_link_restore() once the mirror has its replicas. */
#define CREATES_MIRROR                                                                             \
    READS_BOTH, STREAM(REQUIRED, "CREATE.{stream}"), STREAM(SOMETIMES, "UPDATE.{stream}"),         \
        STREAM(SOMETIMES, "UPDATE.{expect}"), STREAM(SOMETIMES, "LEADER.STEPDOWN.{stream}")

#define ORIGIN SUBJECT_ON_ORIGIN
#define MIRROR SUBJECT_ON_MIRROR
#define TAIL SUBJECT_ON_TAIL
#define DECLARE(id, ...) static const struct step_subjects subjects_##id = {__VA_ARGS__}

static const struct step_subject none[] = {{0}};

DECLARE(rescue, LIST(SYS(REQUIRED, JS_META_RESCUE), JSZ(REQUIRED)));
DECLARE(leader, LIST(SYS(REQUIRED, JS_META_STEPDOWN), JSZ(REQUIRED)));
DECLARE(announce, LIST(SYS(SOMETIMES, SYS_SERVER_EVENT "*.STATSZ")), .failover = ORIGIN);
DECLARE(withdraw, LIST(SYS(SOMETIMES, SYS_SERVER_EVENT "*.SHUTDOWN")), .failover = ORIGIN);
DECLARE(offline, LIST(SYS(REQUIRED, SYS_SERVER_EVENT "*.SHUTDOWN"), JSZ(REQUIRED)));
DECLARE(prove, LIST(PROVES(REQUIRED)), .failover = MIRROR, .recipe = RECIPE_RESTORE);

#define SETS_SUBJECTS                                                                              \
    STREAM(REQUIRED, "UPDATE.{stream}"), STREAM(REQUIRED, "NAMES"),                                \
        STREAM(SOMETIMES, "INFO.{stream}")
#define CANCELS(need) SYS(need, JS_CANCEL_MOVE "{account}.{stream}")
DECLARE(cancel_move, LIST(UPDATES, CANCELS(REQUIRED)));
DECLARE(fence, LIST(SETS_SUBJECTS, CANCELS(SOMETIMES)), .failover = ORIGIN, .reclaim = MIRROR);
DECLARE(unfence, LIST(SETS_SUBJECTS, FETCHES("{stream}")));
DECLARE(promote, LIST(UPDATES, STREAM(SOMETIMES, "NAMES"), STREAM(SOMETIMES, "CREATE.{stream}")),
        .failover = MIRROR, .reclaim = ORIGIN, .recipe = RECIPE_IN_PLACE);
/* A promotion creates the placeholder under this entry, and goes on if that is denied. */
DECLARE(admit, LIST(UPDATES, CONSUMER(SOMETIMES, "CREATE.{stream}.*"),
                    CONSUMER(SOMETIMES, "DELETE.{stream}.*")));
DECLARE(snapshot,
        LIST(STREAM(REQUIRED, "INFO.{stream}"), STREAM(REQUIRED, "SNAPSHOT.{stream}"),
             APP(REQUIRED, JS_SNAPSHOT_ACK "{stream}.>"), FETCHES("{stream}")),
        .failover = MIRROR, .reclaim = ORIGIN, .recipe = RECIPE_RESTORE);
DECLARE(delete,
        LIST(STREAM(REQUIRED, "INFO.{stream}"), STREAM(REQUIRED, "DELETE.{stream}"),
             PROVES(REQUIRED), FETCHES("{stream}"), STREAM(SOMETIMES, "CREATE.{stream}")),
        .deletes_stream = true, .failover = MIRROR, .reclaim = ORIGIN, .recipe = RECIPE_RESTORE);
DECLARE(restore,
        LIST(STREAM(REQUIRED, "INFO.{stream}"), STREAM(REQUIRED, "RESTORE.{stream}"),
             APP(REQUIRED, JS_RESTORE_CHUNK "{stream}.*"), STREAM(SOMETIMES, "DELETE.{stream}"),
             PROVES(SOMETIMES), LISTS(SOMETIMES, "{stream}"), JSZ(SOMETIMES),
             STREAM(SOMETIMES, "UPDATE.{origin}")),
        .failover = MIRROR, .reclaim = ORIGIN, .recipe = RECIPE_RESTORE);
DECLARE(open_restored, LIST(UPDATES), .reclaim = ORIGIN, .recipe = RECIPE_RESTORE);
DECLARE(source, LIST(READS_BOTH, STREAM(REQUIRED, "CREATE.{stream}")));
DECLARE(open, LIST(UPDATES));
DECLARE(consumer,
        LIST(CONSUMER(REQUIRED, "INFO.{stream}.{consumer}"), CREATES_CONSUMER,
             LISTS(SOMETIMES, "{stream}"), CONSUMER(SOMETIMES, "DELETE.{stream}.{consumer}"),
             CONSUMER(REQUIRED, "INFO.{origin}.{consumer}"),
             CONSUMER(REQUIRED, "DELETE.{origin}.{consumer}"),
             CONSUMER(SOMETIMES, "PAUSE.{stream}.{consumer}"),
             CONSUMER(SOMETIMES, "LEADER.STEPDOWN.{stream}.{consumer}"),
             CONSUMER(SOMETIMES, "MSG.NEXT.{stream}.{consumer}"),
             STREAM(SOMETIMES, "MSG.GET.{stream}")),
        .failover = MIRROR);
DECLARE(verify,
        LIST(STREAM(SOMETIMES, "INFO.{expect}"), STREAM(SOMETIMES, "NAMES"),
             SYS(SOMETIMES, SYS_PING_ACCOUNTZ)),
        .probes = true, .failover = MIRROR);

DECLARE(drain,
        LIST(READS_BOTH, JSZ(SOMETIMES), FETCHES("{stream}"), COUNTS("{expect}"),
             STREAM(SOMETIMES, "MSG.GET.{expect}"), FILLS),
        .reclaim = MIRROR);
DECLARE(shed_leaders, LIST(JSZ(REQUIRED))); /* and what RELIEVE declares */
DECLARE(quiesce, LIST(JSZ(REQUIRED), STREAM(SOMETIMES, "INFO.{expect}"),
                      STREAM(SOMETIMES, "MSG.GET.{stream}")));
#define READS_PULLS OWN(SOMETIMES, JS_KV_GET("FARSHORE_STATE") "pulls.*")
DECLARE(end_pulls,
        LIST(JSZ(REQUIRED), READS_PULLS, LISTS(REQUIRED, "{stream}"),
             CONSUMER(SOMETIMES, "DURABLE.CREATE.{stream}.*"),
             CONSUMER(SOMETIMES, "CREATE.{stream}.*"), CONSUMER(SOMETIMES, "PAUSE.{stream}.*"),
             CONSUMER(SOMETIMES, "LEADER.STEPDOWN.{stream}.*"),
             CONSUMER(SOMETIMES, "MSG.NEXT.{stream}.*")));
DECLARE(copy,
        LIST(READS_BOTH, FETCHES("{stream}"), FETCHES("{expect}"),
             STREAM(SOMETIMES, "PURGE.{tail}"), STREAM(SOMETIMES, "UPDATE.{stream}"),
             STREAM(SOMETIMES, "PURGE.{expect}"), STREAM(SOMETIMES, "CREATE.{refused}"),
             STREAM(SOMETIMES, "DELETE.{refused}"), APP(SOMETIMES, "_REFUSED.{refused}.*")),
        .republishes = true, .any = ORIGIN | MIRROR | TAIL);
DECLARE(remove,
        LIST(READS_BOTH, STREAM(REQUIRED, "DELETE.{stream}"), LISTS(REQUIRED, "{stream}"),
             LISTS(SOMETIMES, "{expect}"), PROVES(REQUIRED), JSZ(SOMETIMES), FETCHES("{stream}"),
             FETCHES("{expect}")),
        .republishes = true, .deletes_stream = true, .reclaim = MIRROR);
DECLARE(mirror, LIST(CREATES_MIRROR, STREAM(SOMETIMES, "DELETE.{stream}"), PROVES(SOMETIMES),
                     JSZ(SOMETIMES), STREAM(SOMETIMES, "MSG.GET.{expect}")));
DECLARE(nudge, LIST(READS_BOTH, STREAM(REQUIRED, "LEADER.STEPDOWN.{stream}")));
DECLARE(relieve,
        LIST(STREAM(REQUIRED, "INFO.{stream}"), EITHER(SOMETIMES, JS_STREAM_STEPDOWN "{stream}"),
             EITHER(SOMETIMES, JS_CONSUMER_STEPDOWN "{stream}.*")),
        .is_never_urgent = true);
DECLARE(follow, LIST(UPDATES));
DECLARE(discard,
        LIST(STREAM(REQUIRED, "DELETE.{stream}"), STREAM(REQUIRED, "NAMES"), JSZ(REQUIRED)),
        .deletes_stream = true, .any = ORIGIN | MIRROR | TAIL);
DECLARE(discard_origin, LIST(READS_BOTH, STREAM(REQUIRED, "DELETE.{stream}"), PROVES(REQUIRED)),
        .deletes_stream = true);
DECLARE(remove_peer_to_retire, LIST(SYS(REQUIRED, JS_SERVER_REMOVE), JSZ(REQUIRED)),
        .is_never_urgent = true);
#define UPDATES_JOURNAL                                                                            \
    OWN(REQUIRED, JS_STREAM_INFO "FARSHORE_JOURNAL"),                                              \
        OWN(REQUIRED, JS_STREAM_UPDATE "FARSHORE_JOURNAL")
DECLARE(remove_peer_for_quorum,
        LIST(SYS(REQUIRED, JS_SERVER_REMOVE), SYS(REQUIRED, SYS_SERVER_EVENT "*.SHUTDOWN"),
             JSZ(REQUIRED), UPDATES_JOURNAL),
        .is_optional = true, .is_never_urgent = true);
DECLARE(rejoin, LIST(JSZ(REQUIRED), UPDATES_JOURNAL), .is_never_urgent = true);
DECLARE(repair,
        LIST(READS_BOTH, JSZ(SOMETIMES), FETCHES("{stream}"), FETCHES("{expect}"),
             FETCHES("{tail}"), STREAM(SOMETIMES, "INFO.{tail}"),
             STREAM(SOMETIMES, "UPDATE.{tail}"), STREAM(SOMETIMES, "UPDATE.{stream}"),
             STREAM(SOMETIMES, "PURGE.{stream}"), STREAM(SOMETIMES, "MSG.DELETE.{stream}"),
             STREAM(SOMETIMES, "PURGE.{tail}"), STREAM(SOMETIMES, "MSG.DELETE.{tail}")),
        .is_never_urgent = true);

DECLARE(hold, LIST(STREAM(REQUIRED, "UPDATE.{stream}"), STREAM(REQUIRED, "NAMES")), .reclaim = TAIL,
        .any = TAIL);
DECLARE(erase,
        LIST(STREAM(REQUIRED, "NAMES"), STREAM(REQUIRED, "DELETE.{stream}"), JSZ(REQUIRED),
             STREAM(SOMETIMES, "INFO.{stream}"), STREAM(SOMETIMES, "INFO.{expect}"),
             FETCHES("{stream}"), FETCHES("{expect}"), STREAM(SOMETIMES, "PURGE.{tail}"),
             STREAM(SOMETIMES, "PURGE.{expect}"), STREAM(SOMETIMES, "CREATE.{refused}"),
             STREAM(SOMETIMES, "UPDATE.{refused}"), STREAM(SOMETIMES, "DELETE.{refused}"),
             APP(SOMETIMES, "_REFUSED.{refused}.*")),
        .republishes = true, .deletes_stream = true, .reclaim = ORIGIN);
DECLARE(trial,
        LIST(STREAM(SOMETIMES, "CREATE.{trial}"), STREAM(SOMETIMES, "UPDATE.{trial}"),
             STREAM(SOMETIMES, "DELETE.{trial}"), STREAM(SOMETIMES, "INFO.{trial}"),
             APP(SOMETIMES, JS_ACCOUNT_INFO), STREAM(SOMETIMES, "INFO.{expect}"),
             STREAM(SOMETIMES, "UPDATE.{expect}")),
        .reclaim = ORIGIN);
DECLARE(clone,
        LIST(CREATES_MIRROR, CONSUMER(SOMETIMES, "INFO.{expect}.*"), FETCHES("{expect}"), FILLS,
             STREAM(SOMETIMES, "DELETE.{stream}"), STREAM(SOMETIMES, "RESTORE.{stream}"),
             APP(SOMETIMES, JS_RESTORE_CHUNK "{stream}.*"), LISTS(SOMETIMES, "{stream}"),
             JSZ(SOMETIMES)),
        .reclaim = ORIGIN);
DECLARE(prune, LIST(READS_BOTH, FETCHES("{stream}"), STREAM(SOMETIMES, "PURGE.{stream}")));
DECLARE(apply_holes,
        LIST(STREAM(REQUIRED, "INFO.{stream}"), STREAM(SOMETIMES, "MSG.DELETE.{stream}"),
             STREAM(SOMETIMES, "MSG.GET.{stream}"), STREAM(SOMETIMES, "PURGE.{stream}")),
        .reclaim = MIRROR);
DECLARE(schedules,
        LIST(STREAM(REQUIRED, "INFO.{stream}"), FETCHES("{stream}"),
             STREAM(SOMETIMES, "PURGE.{stream}")),
        .republishes = true);
DECLARE(align,
        LIST(READS_BOTH, STREAM(REQUIRED, "MSG.GET.{stream}"),
             APP(SOMETIMES, SUBJECT_PARKING "{stream}.align"), STREAM(SOMETIMES, "PURGE.{expect}"),
             STREAM(SOMETIMES, "MSG.DELETE.{expect}"), STREAM(SOMETIMES, "PURGE.{stream}"),
             STREAM(SOMETIMES, "UPDATE.{expect}"), STREAM(SOMETIMES, "MSG.GET.{expect}"),
             LISTS(SOMETIMES, "{expect}"), CONSUMER(SOMETIMES, "PAUSE.{expect}.*")),
        .probes = true);
DECLARE(unreserve,
        LIST(UPDATES, STREAM(SOMETIMES, "INFO.{expect}"), FETCHES("{stream}"), FETCHES("{expect}"),
             CONSUMER(SOMETIMES, "INFO.{expect}.*")),
        .republishes = true, .reclaim = MIRROR);
DECLARE(fill, LIST(UPDATES, STREAM(SOMETIMES, "INFO.{source}"), FETCHES("{source}"),
                   STREAM(SOMETIMES, "PURGE.{stream}"), APP(SOMETIMES, "_RESTORED.{stream}.fill.>"),
                   LISTS(SOMETIMES, "{stream}"), CONSUMER(SOMETIMES, "PAUSE.{stream}.*"),
                   FETCHES("{stream}"), STREAM(SOMETIMES, "INFO.{expect}"), FETCHES("{expect}"),
                   JSZ(SOMETIMES)));
DECLARE(newest,
        LIST(READS_BOTH, STREAM(REQUIRED, "MSG.GET.{stream}"), STREAM(SOMETIMES, "UPDATE.{stream}"),
             STREAM(SOMETIMES, "MSG.DELETE.{stream}"), LISTS(SOMETIMES, "{stream}"),
             CONSUMER(SOMETIMES, "PAUSE.{stream}.*"), CONSUMER(SOMETIMES, "RESET.{stream}.*"),
             JSZ(SOMETIMES)),
        .republishes = true);
DECLARE(relink, LIST(STREAM(REQUIRED, "INFO.{expect}"), STREAM(REQUIRED, "UPDATE.{expect}"),
                     FETCHES("{expect}")));
DECLARE(advance, LIST(UPDATES, FETCHES("{stream}")));
DECLARE(revert, LIST(STREAM(SOMETIMES, "INFO.{expect}"), STREAM(SOMETIMES, "UPDATE.{expect}")));
DECLARE(reconnect,
        LIST(STREAM(SOMETIMES, "INFO.{expect}"), STREAM(SOMETIMES, "LEADER.STEPDOWN.{expect}")));
DECLARE(await_sourcing, LIST(STREAM(SOMETIMES, "INFO.{expect}")));
DECLARE(attach, LIST(UPDATES, STREAM(SOMETIMES, "INFO.{source}"), FETCHES("{expect}")));
DECLARE(adopt,
        LIST(STREAM(REQUIRED, "INFO.{stream}"), LISTS(SOMETIMES, "{interim}"),
             LISTS(SOMETIMES, "{stream}"), CONSUMER(REQUIRED, "INFO.{interim}.{consumer}"),
             CONSUMER(REQUIRED, "INFO.{stream}.{consumer}"), CREATES_CONSUMER,
             CONSUMER(SOMETIMES, "DELETE.{stream}.{consumer}"),
             CONSUMER(SOMETIMES, "RESET.{stream}.{consumer}"),
             CONSUMER(SOMETIMES, "PAUSE.{stream}.{consumer}"),
             CONSUMER(SOMETIMES, "LEADER.STEPDOWN.{stream}.{consumer}"),
             CONSUMER(SOMETIMES, "MSG.NEXT.{stream}.{consumer}"), APP(SOMETIMES, JS_ACK ">"),
             FETCHES("{interim}"), STREAM(SOMETIMES, "PURGE.{stream}")),
        .reclaim = ORIGIN);
/* Every kind changes the notes and reservations under this entry (pair_store.c). */
DECLARE(unmirror, LIST(UPDATES, STREAM(SOMETIMES, "CREATE.{stream}"),
                       CONSUMER(SOMETIMES, "DURABLE.CREATE.{stream}.*")));
DECLARE(purge, LIST(STREAM(REQUIRED, "INFO.{stream}"), STREAM(REQUIRED, "MSG.GET.{stream}"),
                    STREAM(REQUIRED, "PURGE.{stream}")));
DECLARE(move_consumers,
        LIST(READS_BOTH, CONSUMER(REQUIRED, "INFO.{expect}.*"),
             CONSUMER(REQUIRED, "PAUSE.{expect}.*"), CONSUMER(REQUIRED, "INFO.{stream}.*"),
             CONSUMER(SOMETIMES, "DURABLE.CREATE.{stream}.*"),
             STREAM(SOMETIMES, "MSG.GET.{expect}"), STREAM(SOMETIMES, "MSG.GET.{stream}"),
             STREAM(SOMETIMES, "PURGE.{stream}")),
        .only = &strategy_domains);
DECLARE(disconnect,
        LIST(SYS(REQUIRED, SYS_PING_CONNZ), SYS(REQUIRED, SYS_SERVER_REQUEST "*.KICK"),
             JSZ(SOMETIMES)),
        .only = &strategy_domains);
DECLARE(listen, LIST(READS_PULLS, LISTS(SOMETIMES, "{stream}")));
DECLARE(wake_clients,
        LIST(READS_PULLS, LISTS(SOMETIMES, "{stream}"), CONSUMER(SOMETIMES, "MSG.NEXT.{stream}.*"),
             LISTS(SOMETIMES, "{expect}"), CONSUMER(SOMETIMES, "MSG.NEXT.{expect}.*")));
/* A login that lacks one of these gets no bridge, and its run goes on. */
DECLARE(bridge,
        LIST(CONSUMER(SOMETIMES, "INFO.{stream}.*"), CONSUMER(SOMETIMES, "INFO.{expect}.*"),
             CONSUMER(SOMETIMES, "DURABLE.CREATE.{expect}.*"),
             CONSUMER(SOMETIMES, "CREATE.{expect}.*"), CONSUMER(SOMETIMES, "MSG.NEXT.{stream}.*"),
             CONSUMER(SOMETIMES, "MSG.NEXT.{expect}.*")));
DECLARE(unbridge,
        LIST(CONSUMER(REQUIRED, "INFO.{stream}.*"), CONSUMER(REQUIRED, "INFO.{expect}.*"),
             CONSUMER(SOMETIMES, "PAUSE.{stream}.*"), CONSUMER(SOMETIMES, "PAUSE.{expect}.*"),
             CONSUMER(SOMETIMES, "RESET.{stream}.*"), CONSUMER(SOMETIMES, "DELETE.{expect}.*"),
             CONSUMER(SOMETIMES, "DURABLE.CREATE.{stream}.*"),
             CONSUMER(SOMETIMES, "CREATE.{stream}.*"), STREAM(SOMETIMES, "PURGE.{stream}"),
             STREAM(SOMETIMES, "MSG.GET.{expect}")));
DECLARE(bridge_gets,
        LIST(STREAM(SOMETIMES, "UPDATE.{expect}"), APP(SOMETIMES, JS_DIRECT_GET "{expect}"),
             APP(SOMETIMES, JS_DIRECT_GET "{expect}.>")));
DECLARE(unbridge_gets, .list = none);
DECLARE(hold_watches, LIST(LISTS(SOMETIMES, "{expect}"), CONSUMER(SOMETIMES, "CREATE.{expect}.*")));
DECLARE(release_watches,
        LIST(LISTS(SOMETIMES, "{expect}"), CONSUMER(SOMETIMES, "CREATE.{stream}.*")));
DECLARE(configure, LIST(UPDATES), .reclaim = ORIGIN);
DECLARE(create_empty, LIST(STREAM(REQUIRED, "INFO.{stream}"), STREAM(REQUIRED, "CREATE.{stream}")));
DECLARE(open_empty, LIST(UPDATES));
DECLARE(sessions,
        LIST(STREAM(REQUIRED, "INFO.{stream}"), FETCHES("{stream}"),
             CONSUMER(SOMETIMES, "INFO.$MQTT_msgs.*"), CONSUMER(SOMETIMES, "INFO.$MQTT_out.*"),
             CONSUMER(SOMETIMES, "DURABLE.CREATE.$MQTT_msgs.*"),
             CONSUMER(SOMETIMES, "DURABLE.CREATE.$MQTT_out.*")));
DECLARE(home, LIST(UPDATES));
DECLARE(interest, LIST(UPDATES));
DECLARE(resize, LIST(UPDATES, SYS(SOMETIMES, JS_META_STEPDOWN)));
DECLARE(move, LIST(STREAM(SOMETIMES, "LEADER.STEPDOWN.{stream}"), UPDATES,
                   LISTS(SOMETIMES, "{stream}"), CONSUMER(SOMETIMES, "DELETE.{stream}.*"),
                   CONSUMER(SOMETIMES, "DURABLE.CREATE.{stream}.*"),
                   APP(SOMETIMES, JS_ACCOUNT_INFO), JSZ(SOMETIMES), CANCELS(SOMETIMES)));
DECLARE(renew_tail,
        LIST(READS_BOTH, STREAM(REQUIRED, "CREATE.{stream}"), STREAM(REQUIRED, "DELETE.{stream}"),
             UNFEEDS("{origin}"), STREAM(SOMETIMES, "MSG.GET.{stream}"),
             STREAM(SOMETIMES, "MSG.GET.{origin}")),
        .any = TAIL);
DECLARE(end_copy, LIST(READS_BOTH, STREAM(REQUIRED, "DELETE.{stream}"),
                       STREAM(SOMETIMES, "MSG.GET.{expect}")));
DECLARE(await_mirrors,
        .list = none); /* it sends what the moves and nudges of its mirrors declare */
DECLARE(supersede, LIST(STREAM(REQUIRED, "DELETE.{stream}")), .deletes_stream = true);
DECLARE(delete_mirror,
        LIST(STREAM(REQUIRED, "INFO.{stream}"), STREAM(REQUIRED, "DELETE.{stream}"),
             UNFEEDS("{expect}"), STREAM(SOMETIMES, "MSG.GET.{stream}"),
             STREAM(SOMETIMES, "MSG.GET.{expect}")),
        .deletes_stream = true, .any = ORIGIN | MIRROR | TAIL);

DECLARE(clear,
        LIST(SYS(REQUIRED, WATCHER_FOLDERS_SUBJECT ".*"),
             SYS(REQUIRED, WATCHER_DELETE_SUBJECT ".*"), UPDATES_JOURNAL,
             STREAM(SOMETIMES, "INFO.{stream}")),
        .is_never_urgent = true);

DECLARE(setup, LIST(OWN(REQUIRED, JS_STREAM_INFO "KV_FARSHORE_LOCK"),
                    OWN(REQUIRED, JS_STREAM_CREATE "KV_FARSHORE_LOCK"),
                    OWN(SOMETIMES, JS_STREAM_CREATE "KV_FARSHORE_STATE"),
                    OWN(SOMETIMES, JS_STREAM_CREATE "FARSHORE_JOURNAL")));
DECLARE(keep, .list = none);
DECLARE(flip, .list = none);
DECLARE(kube_freeze, .list = none);
DECLARE(kube_unfreeze, .list = none);
DECLARE(kube_read_only, .list = none);
DECLARE(kube_restore, .list = none);
DECLARE(kube_sync, .list = none);
DECLARE(kube_refresh, .list = none);
DECLARE(kube_scale, .list = none);
DECLARE(kube_ready, .list = none);
DECLARE(kube_hold, .list = none);
DECLARE(kube_verify, .list = none);
DECLARE(command, .list = none);
DECLARE(http, .list = none);

DECLARE(approval, LIST(OWN(REQUIRED, "$KV.FARSHORE_LOCK.approval"),
                       OWN(REQUIRED, JS_KV_GET("FARSHORE_LOCK") "approval")));

const struct step_subjects step_subjects_of_run = {
    LIST(OWN(REQUIRED, "$KV.FARSHORE_LOCK.lock"), OWN(REQUIRED, JS_KV_GET("FARSHORE_LOCK") "lock"),
         OWN(SOMETIMES, "$KV.FARSHORE_STATE.run"), OWN(SOMETIMES, "$KV.FARSHORE_STATE.ends"),
         OWN(SOMETIMES, JS_KV_GET("FARSHORE_STATE") "run"),
         OWN(SOMETIMES, JS_KV_GET("FARSHORE_STATE") "ends"),
         OWN(SOMETIMES, JS_KV_GET("FARSHORE_STATE") "holes"),
         OWN(SOMETIMES, "$KV.FARSHORE_STATE.moves"), OWN(SOMETIMES, "farshore.journal.*"),
         OWN(SOMETIMES, JS_MSG_GET "FARSHORE_JOURNAL"),
         OWN(SOMETIMES, JS_STREAM_INFO "FARSHORE_JOURNAL"),
         OWN(SOMETIMES, JS_STREAM_UPDATE "FARSHORE_JOURNAL"),
         OWN(SOMETIMES, JS_DIRECT_GET "FARSHORE_JOURNAL.farshore.journal.*")),
    .failover = MIRROR};

const struct step_subjects step_subjects_of_regions = {
    LIST(OWN(REQUIRED, OWN_LOCK_SUBJECT "*"),
         OWN(REQUIRED, JS_DIRECT_GET "*." OWN_LOCK_SUBJECT "*"), OWN(SOMETIMES, OWN_HOLDER_SUBJECT),
         OWN(SOMETIMES, JS_DIRECT_GET "*.farshore.journal.*")),
    .failover = MIRROR};

const struct step_subjects step_subjects_of_planning = {
    LIST(APP(SOMETIMES, JS_ACCOUNT_INFO), STREAM(REQUIRED, "NAMES"), STREAM(SOMETIMES, "LIST"),
         STREAM(REQUIRED, "INFO.{stream}"), LISTS(SOMETIMES, "{stream}"), JSZ(SOMETIMES)),
    .failover = MIRROR};

/* Without them, the watchers' folders are exported by hand. */
const struct step_subjects step_subjects_of_watchers = {
    LIST(SYS(SOMETIMES, WATCHER_STATUS_SUBJECT), SYS(SOMETIMES, WATCHER_FOLDERS_SUBJECT),
         SYS(SOMETIMES, WATCHER_FOLDERS_SUBJECT ".*"), SYS(SOMETIMES, WATCHER_FETCH_SUBJECT ".*")),
    .is_never_urgent = true};

#define STEP_KIND(constant, id, name) &subjects_##id,
static const struct step_subjects *const kinds[PLAN_KINDS] = {STEP_KIND_LIST};

const struct step_subjects *step_subjects_of(enum plan_kind kind)
{
    FS_ASSERT(kind < PLAN_KINDS);
    return kinds[kind];
}

const struct step_subjects *step_subjects_at(size_t index)
{
    static const struct step_subjects *const first[] = {
        &step_subjects_of_planning, &step_subjects_of_regions, &step_subjects_of_run,
        &step_subjects_of_watchers};
    if (index < ARRAY_COUNT(first)) {
        return first[index];
    }
    index -= ARRAY_COUNT(first);
    return index < PLAN_KINDS ? kinds[index] : NULL;
}
