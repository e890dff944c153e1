/*
 * guard_streams.c - who writes, and what hangs on the streams.
 *
 * How:   with GUARD_ALL all streams of the plan are judged; before a step the one that it is about,
 *        by what STREAM.NAMES said a moment ago.
 * Rules: no server checks the subjects of a restored stream, so nobody else may have them: what was
 *        not told is a STOP before a step.
 * See:   guard_table.c; tests/unit/core/guard/test_guard.c
 */
#include <string.h>

#include "core/util/versions.h"
#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "farshore/core/json.h"
#include "farshore/core/view_kept.h"
#include "guard_impl.h"

#define CONSUMERS_DEFAULT 1000 /* a stream, on servers from 2.15 on that say nothing else */

/* ---- who has the subjects ---- */

/* What was told of one stream's subjects. */
struct owners {
    bool is_told;        /* of each of them */
    const char *other;   /* who has one and may not; NULL nobody */
    const char *subject; /* that one */
    bool is_origin;      /* the origin has one still */
};

static bool is_allowed(const struct guarding *guarding, const struct plan_stream *stream,
                       const char *owner)
{
    if (guarding->step != GUARD_ALL) {
        const char *heir = guarding->plan->steps[guarding->step].stream;
        return heir != NULL && strcmp(owner, heir) == 0;
    }
    return strcmp(owner, stream->heir) == 0;
}

static bool take_owner(const struct guarding *guarding, const struct plan_stream *stream,
                       const char *subject, struct owners *out)
{
    bool is_told = false;
    for (size_t i = 0; i < guarding->facts->owner_count; i++) {
        const struct plan_owner *row = &guarding->facts->owners[i];
        if (strcmp(row->account, stream->account) != 0 || strcmp(row->subject, subject) != 0) {
            continue;
        }
        is_told = true;
        if (row->stream == NULL || is_allowed(guarding, stream, row->stream)) {
            continue;
        }
        if (strcmp(row->stream, stream->origin) == 0) {
            out->is_origin = true;
        } else {
            out->other = row->stream;
            out->subject = row->subject;
        }
    }
    return is_told;
}

static struct owners owners_of(const struct guarding *guarding, const struct plan_stream *stream)
{
    struct owners owners = {.is_told = stream->subjects != NULL};
    struct json_reader in;
    const char *subjects = stream->subjects != NULL ? stream->subjects : "[]";
    json_begin(&in, subjects, strlen(subjects));
    for (bool is_in = json_next(&in) == JSON_ARRAY; is_in && json_text_element(&in);) {
        char subject[NAME_MAX_BYTES];
        json_token_text(&in, subject, sizeof(subject));
        owners.is_told = take_owner(guarding, stream, subject, &owners) && owners.is_told;
    }
    return owners;
}

/* ---- the fence ---- */

static void judge_window(struct guarding *guarding)
{
    const char *verb = guarding->plan->verb == VERB_FENCE ? ": `reopen` opens them for it" : "";
    struct fence_view fence;
    struct ready_number left;
    view_fence(guarding->model, guarding->from, &fence);
    bool is_opened = guard_will(guarding, DO_ANNOUNCE) || guard_will(guarding, DO_WITHDRAW);
    if (!is_opened && fence.window != FENCE_NOT_NEEDED && guard_find_unopened(guarding)) {
        return;
    }
    switch (fence.window) {
    case FENCE_NOT_NEEDED:
        FIND(guarding, GUARD_GO, 0, guarding->plan->from, " lives: its servers take the fence");
        return;
    case FENCE_OPEN:
        FIND(guarding, GUARD_GO, 0, "servers take it for ", ready_print_time(&left, fence.left_ns),
             " more", is_opened ? ", and the plan opens them after that" : "");
        return;
    case FENCE_ALWAYS:
        FIND(guarding, GUARD_GO, 0, "servers of these versions always take it");
        return;
    case FENCE_UNCERTAIN:
    case FENCE_UNKNOWN:
        FIND(guarding, is_opened ? GUARD_GO : GUARD_WARN, 0, "servers may refuse it by now",
             is_opened ? ": the plan opens them for it" : verb);
        return;
    case FENCE_CLOSED:
        FIND(guarding, is_opened ? GUARD_GO : GUARD_STOP, 0, "servers refuse it, as ",
             guarding->plan->from, " said goodbye",
             is_opened         ? ": the plan opens them for it"
             : verb[0] != '\0' ? verb
                               : ", and no push of it was heard to open them with");
        return;
    }
}

static bool is_known_parked(const struct guarding *guarding, const struct plan_stream *stream)
{
    struct kept_config config = {0};
    return view_kept_config(guarding->model, stream->account, stream->origin, &config) &&
           config_is_parked(config.raw);
}

void guard_fence(struct guarding *guarding)
{
    const struct plan *plan = guarding->plan;
    uint32_t count = 0;
    if (guard_has_step(guarding, DO_FENCE)) {
        judge_window(guarding);
        return;
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->is_promoted || stream->lack != NULL || !guard_is_about(guarding, stream)) {
            continue;
        }
        struct owners owners = owners_of(guarding, stream);
        count++;
        if (owners.is_origin) {
            FIND(guarding, GUARD_STOP, 0, stream->origin,
                 " still has its subjects: fence it, then promote");
            return;
        }
        if (!owners.is_told && !is_known_parked(guarding, stream)) {
            FIND(guarding, guarding->step == GUARD_ALL ? GUARD_WARN : GUARD_STOP, -1, "whether ",
                 stream->origin, " is fenced was not told",
                 guarding->step == GUARD_ALL ? "; a run asks before it promotes" : "");
            return;
        }
    }
    FIND(guarding, GUARD_GO, count > 0 ? 0 : -1,
         count > 0 ? "no origin has its subjects any more" : "nothing is planned that needs it");
}

/* ---- exactly one writer ---- */

/* Another stream of the survey that would capture the same; NULL none. */
static const char *find_rival(const struct guarding *guarding, const struct plan_stream *stream)
{
    const struct ready_facts *survey = guarding->facts->survey;
    struct json_reader in;
    if (survey == NULL || stream->subjects == NULL) {
        return NULL;
    }
    const struct ready_stream *const skip[2] = {
        ready_find_stream(survey, stream->account, stream->origin),
        ready_find_stream(survey, stream->account, stream->mirror)};
    json_begin(&in, stream->subjects, strlen(stream->subjects));
    for (bool is_in = json_next(&in) == JSON_ARRAY; is_in && json_text_element(&in);) {
        char subject[NAME_MAX_BYTES];
        json_token_text(&in, subject, sizeof(subject));
        const struct ready_stream *rival =
            ready_find_overlap(survey, stream->account, subject, skip);
        if (rival != NULL) {
            return rival->name;
        }
    }
    return NULL;
}

/* False: said, and no more is to be said. */
static bool judge_writer(struct guarding *guarding, const struct plan_stream *stream,
                         uint32_t *untold)
{
    struct owners owners = owners_of(guarding, stream);
    const char *rival = owners.other == NULL ? find_rival(guarding, stream) : NULL;
    bool is_back = guarding->plan->verb == VERB_UNFENCE;
    if (is_back && stream->is_promoted) {
        FIND(guarding, GUARD_STOP, 0, stream->mirror, " took the place of ", stream->origin,
             ": with its subjects back both would take writes");
        return false;
    }
    if (owners.other != NULL || rival != NULL) {
        FIND(guarding, GUARD_STOP, 0, owners.other != NULL ? owners.other : rival, " captures ",
             owners.other != NULL ? owners.subject : "the same", " as ", stream->origin,
             ": no two streams may");
        return false;
    }
    if (!owners.is_told && guarding->step != GUARD_ALL) {
        FIND(guarding, GUARD_STOP, -1, "nobody said who has the subjects of ", stream->origin);
        return false;
    }
    *untold += owners.is_told ? 0 : 1;
    return true;
}

void guard_writers(struct guarding *guarding)
{
    const struct plan *plan = guarding->plan;
    uint32_t untold = 0;
    uint32_t count = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->lack != NULL || !guard_is_about(guarding, stream)) {
            continue;
        }
        count++;
        if (!judge_writer(guarding, stream, &untold)) {
            return;
        }
    }
    FIND(guarding, GUARD_GO, untold > 0 || count == 0 ? -1 : 0,
         count == 0   ? "nothing is planned that needs it"
         : untold > 0 ? "no rival is known; asked again right before each step"
                      : "no other stream has the subjects");
}

/* ---- configs ---- */

void guard_configs(struct guarding *guarding)
{
    const struct plan *plan = guarding->plan;
    const struct plan_stream *first = NULL;
    struct ready_number more;
    struct ready_number files;
    int64_t lacking = 0;
    int64_t from_files = 0;
    int64_t age_ns = -1;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        age_ns = stream->config_age_ns > age_ns ? stream->config_age_ns : age_ns;
        from_files += stream->unseen.is_from_file ? 1 : 0;
        if (stream->lack != NULL) {
            first = lacking++ == 0 ? stream : first;
        }
    }
    if (first == NULL) {
        FIND(guarding, GUARD_GO, age_ns, ready_print(&more, plan->stream_count),
             " streams; a mirror's is read again when it is promoted", from_files > 0 ? "; " : "",
             from_files > 0 ? ready_print(&files, from_files) : "",
             from_files > 0 ? " from --stream-config, which the fence writes to the origin" : "");
        return;
    }
    FIND(guarding, GUARD_STOP, age_ns, first->origin, ": ", first->lack, lacking > 1 ? "; +" : "",
         lacking > 1 ? ready_print(&more, lacking - 1) : "", lacking > 1 ? " more" : "");
    guard_remedy_config(guarding, first);
}

/* ---- what hangs on them ---- */

/* Of the last finding, whose id names the stream. */
static void remedy_retention(struct guarding *guarding)
{
    const struct guard_report *report = guarding->report;
    struct strbuf id;
    if (report->has_failed) {
        return;
    }
    strbuf_init(&id, report->alloc);
    strbuf_put_shell(&id, report->rows[report->count - 1].id);
    if (!id.has_failed && id.length < GUARD_REMEDY_BYTES / 2) {
        SET_REMEDY(guarding, "Accept the redelivery with --waive ", id.text,
                   ", or name only the other streams with --streams.");
    }
    strbuf_destroy(&id);
}

void guard_retention(struct guarding *guarding)
{
    const struct plan *plan = guarding->plan;
    struct ready_number again;
    uint32_t found = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        bool is_kept = stream->retention == NULL || strcmp(stream->retention, "limits") == 0;
        if (is_kept || stream->is_promoted || !guard_is_about(guarding, stream)) {
            continue;
        }
        found++;
        guard_say_of(guarding, stream, GUARD_STOP, 0,
                     (const char *const[]){stream->origin, " has retention ", stream->retention,
                                           stream->unseen.is_unseen ? ": up to " : ": about ",
                                           ready_print(&again, stream->again),
                                           " messages would be delivered again", NULL});
        remedy_retention(guarding);
    }
    if (found == 0) {
        FIND(guarding, GUARD_GO, 0, "all have retention limits");
    }
}

static int64_t bytes_of(const struct guarding *guarding, const char *account, const char *name)
{
    uint32_t row = model_find_stream(guarding->model, account, name);
    return row != ROW_NONE ? guarding->model->streams[row].bytes : 0;
}

/* What the plan saves of it on this disk: an old origin that is deleted, a mirror that is restored. */
static int64_t saved_bytes(const struct guarding *guarding, const struct plan_stream *stream)
{
    enum plan_verb verb = guarding->plan->verb;
    bool is_moving_home = verb == VERB_FAILBACK;
    bool is_saved = is_moving_home || verb == VERB_DEMOTE;
    bool is_restored = stream->recipe == RECIPE_RESTORE && (is_moving_home || !stream->is_promoted);
    return (is_saved ? bytes_of(guarding, stream->account, stream->origin) : 0) +
           (is_restored ? bytes_of(guarding, stream->account, stream->mirror) : 0);
}

void guard_room(struct guarding *guarding)
{
    const struct plan *plan = guarding->plan;
    int64_t free_bytes = guarding->facts->journal.free_bytes;
    int64_t bytes = 0;
    struct ready_number need;
    struct ready_number room;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        int64_t more = saved_bytes(guarding, &plan->streams[i]);
        bytes = more < INT64_MAX / 4 - bytes ? bytes + more : INT64_MAX / 4;
    }
    if (bytes == 0) {
        FIND(guarding, GUARD_GO, 0, "no snapshot is needed");
        return;
    }
    ready_print_bytes(&need, 2 * bytes);
    bool is_known = guarding->facts->journal.is_writable != TRI_UNKNOWN && free_bytes >= 0;
    FIND(guarding,
         !is_known                ? GUARD_WARN
         : free_bytes < 2 * bytes ? GUARD_STOP
                                  : GUARD_GO,
         0, need.text, " are needed, ", is_known ? ready_print_bytes(&room, free_bytes) : "unknown",
         " free");
}

/* How many consumers the stream may have at most; 0 any number. */
static int64_t limit_of(const struct guarding *guarding, const struct plan_stream *stream)
{
    struct kept_config config = {0};
    const char *value = NULL;
    size_t bytes = 0;
    int64_t most = 0;
    if (view_kept_config(guarding->model, stream->account, stream->mirror, &config) &&
        edit_find(config.raw, strlen(config.raw), "max_consumers", &value, &bytes) &&
        number_parse_i64(value, bytes, &most) && most > 0) {
        return most;
    }
    return versions_any_from(guarding->model, guarding->from, 2, 15, 0) == TRI_YES
               ? CONSUMERS_DEFAULT
               : 0;
}

void guard_consumers(struct guarding *guarding)
{
    const struct plan *plan = guarding->plan;
    const struct model *model = guarding->model;
    struct ready_number number;
    struct ready_number limit;
    int64_t all = 0;
    int64_t vague = 0;
    int64_t age_ns = -1;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        uint32_t row = model_find_stream(model, stream->account, stream->origin);
        uint32_t at = row != ROW_NONE ? model->streams[row].first_consumer : ROW_NONE;
        int64_t count = 0;
        for (; at != ROW_NONE; at = model->consumers[at].next) {
            const struct consumer_row *consumer = &model->consumers[at];
            int64_t old_ns = model_age(model, consumer->mono_ns);
            count++;
            vague += consumer->raw == NULL || !consumer->is_from_leader ? 1 : 0;
            age_ns = old_ns > age_ns ? old_ns : age_ns;
        }
        count = stream->unseen.consumers != NULL ? stream->unseen.consumer_count : count;
        int64_t most = limit_of(guarding, stream);
        if (most > 0 && count > most) {
            (void)guard_find_unknown_floors(guarding);
            FIND(guarding, GUARD_WARN, age_ns, stream->origin, " has ", ready_print(&number, count),
                 " consumers, and servers take ", ready_print(&limit, most),
                 " a stream: set max_consumers of ", stream->mirror);
            return;
        }
        all += count;
    }
    bool has_found = guard_find_unknown_floors(guarding);
    if (vague > 0) {
        FIND(guarding, GUARD_WARN, age_ns, ready_print(&number, vague), " of ",
             ready_print(&limit, all),
             " consumers were not told by their leader: messages may be delivered again");
    } else if (!has_found) {
        FIND(guarding, GUARD_GO, age_ns, ready_print(&number, all), " consumers");
    }
}

void guard_verify(struct guarding *guarding)
{
    const struct plan *plan = guarding->plan;
    struct ready_number count;
    int64_t asked = 0;
    for (uint32_t i = 0; i < plan->step_count; i++) {
        const struct plan_step *step = &plan->steps[i];
        if (step->kind == DO_VERIFY && step->subject == NULL) {
            FIND(guarding, GUARD_WARN, 0, "no write probe can ask for ", step->stream,
                 ": its first subject is no plain one");
            return;
        }
        asked += step->kind == DO_VERIFY ? 1 : 0;
    }
    FIND(guarding, GUARD_GO, 0, ready_print(&count, asked), " streams are asked after it");
}

void guard_following(struct guarding *guarding)
{
    const struct plan *plan = guarding->plan;
    const struct model *model = guarding->model;
    struct ready_number count;
    int64_t following = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        uint32_t row = model_find_stream(model, stream->account, stream->mirror);
        uint32_t mirror = row != ROW_NONE ? model->streams[row].mirror : ROW_NONE;
        if (stream->lack != NULL || stream->is_promoted || !guard_is_about(guarding, stream)) {
            continue;
        }
        enum mirror_state state =
            mirror != ROW_NONE ? model->mirrors[mirror].state : MIRROR_UNKNOWN;
        if (state != MIRROR_CAUGHT_UP) {
            FIND(guarding, GUARD_STOP, 0, stream->mirror, " is ",
                 name_of(&names_mirror_state, state),
                 state == MIRROR_ASLEEP    ? ": `farshore run nudge` wakes it"
                 : state == MIRROR_UNKNOWN ? ": nothing was heard of it yet, plan again"
                                           : ": wait until it has caught up");
            return;
        }
        following++;
    }
    FIND(guarding, GUARD_GO, 0, ready_print(&count, following), " mirrors have caught up");
}

void guard_readers(struct guarding *guarding)
{
    const struct plan *plan = guarding->plan;
    const struct plan_stream *first = NULL;
    struct ready_number count;
    int64_t read = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (plan->streams[i].readers != NULL) {
            first = read++ == 0 ? &plan->streams[i] : first;
        }
    }
    if (first == NULL) {
        FIND(guarding, GUARD_GO, 0, "no mirror has consumers of its own");
    } else if (versions_all_from(guarding->model, ROW_NONE, 2, 10, 0) == TRI_YES) {
        FIND(guarding, GUARD_GO, 0, ready_print(&count, read),
             " mirrors have consumers of their own, which stay");
    } else {
        FIND(guarding, GUARD_WARN, 0, first->mirror, " has consumers of its own: ", first->readers,
             read > 1 ? "; so have others" : "",
             "; servers older than 2.10 do not remember whose they were");
    }
}
