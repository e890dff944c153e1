/*
 * incident_list.c - see farshore/report/incident_list.h.
 *
 * How:   each recording is reviewed as for an export, which reads only the time around its incidents.
 */
#include "farshore/report/incident_list.h"

#include <stdlib.h>
#include <string.h>

#include "export_markdown.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/incident.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/wide.h"

#define INCIDENTS_MOST 4096
#define SAME_NS (10 * NS_PER_S) /* by so much two processes may differ about a start or an end */

struct reading {
    struct incident_list *list;
    const char *path;
};

/* The observer has no gaps, a wallboard may not see runs, and a run sees only a part. */
static const char *const modes[] = {"observe", "live", "lab", "wall"};

static int rank_mode(const char *mode)
{
    size_t rank = 0;
    while (rank < ARRAY_COUNT(modes) && !text_equal(modes[rank], mode)) {
        rank++;
    }
    return (int)rank;
}

static void copy_name(char out[LISTED_NAME_BYTES], const char *name)
{
    text_copy(out, LISTED_NAME_BYTES, name != NULL ? name : "");
}

/* Later troubles join neither a warning, nor a region that stays DEGRADED. */
static bool may_overlap_others(const struct review_incident *incident,
                               const struct listed_incident *row)
{
    bool stays_degraded = incident->regions[incident->main].lasting == VERDICT_DEGRADED &&
                          row->end_ns - row->start_ns > INCIDENT_LASTING_NS;
    return incident->lead != NULL ? !incident->lead->is_failing : stays_degraded;
}

static void take_review(const struct export_source *source, const struct review *review,
                        struct strbuf *)
{
    const struct reading *reading = source->context;
    struct incident_list *list = reading->list;
    list->tally.more += review->incident_tally.more;
    for (size_t i = 0; i < review->incident_tally.count; i++) {
        const struct review_incident *incident = &review->incidents[i];
        struct listed_incident *row =
            incident->blip == BLIP_NONE
                ? tally_add(&list->rows, &list->tally, sizeof(*row), INCIDENTS_MOST)
                : NULL;
        if (row == NULL) {
            continue;
        }
        row->is_open = !is_set(incident->end);
        row->start_ns = wide_count(incident->fault.at_ns);
        row->end_ns = wide_count(row->is_open ? review->end.at_ns : incident->end.at_ns);
        row->recording_start_ns = review->begin.at_ns;
        row->recording_end_ns = review->end.at_ns;
        row->move = incident->failover != NULL ? review_move_name(incident) : NULL;
        row->is_warning = row->move == NULL && may_overlap_others(incident, row);
        row->mode_rank = rank_mode(review->mode);
        review_print_title(incident, row->title);
        copy_name(row->problem, incident->lead != NULL ? incident->lead->kind : NULL);
        copy_name(row->subject, incident->lead != NULL ? incident->lead->subject : NULL);
        copy_name(row->region, incident->regions[incident->main].name);
        copy_name(row->deployment, review->context);
        text_copy(row->path, sizeof(row->path), reading->path);
    }
}

enum fs_status incident_list_read(struct incident_list *list, const char *path, int64_t since_ns,
                                  struct err *err)
{
    static const struct export_format format = {.print = take_review};
    static const struct recording_report unverified = {.verdict = RECORDING_INTACT};
    struct reading reading = {list, path};
    struct export_job job = {.format = &format, .report = &unverified, .context = &reading};
    enum fs_status status = player_open(path, &job.player, err);
    if (status == ST_OK && player_last(job.player).at_ns >= since_ns) {
        job.from_ns = player_first(job.player).mono_ns;
        job.to_ns = player_last(job.player).mono_ns;
        status = export_run(&job, err);
    }
    player_close(job.player);
    return status;
}

/* ---- each incident once ---- */

static int compare_start(const void *left, const void *right)
{
    const struct listed_incident *a = left, *b = right;
    return a->start_ns != b->start_ns ? (a->start_ns < b->start_ns ? -1 : 1)
                                      : strcmp(a->path, b->path);
}

static bool is_late(const struct listed_incident *row)
{
    return row->start_ns <= row->recording_start_ns;
}

/* A recording that has the failover comes first, then one that is no command's, then one that has the start. */
static int compare_knowledge(const void *left, const void *right)
{
    const struct listed_incident *a = left, *b = right;
    const int commands = (int)ARRAY_COUNT(modes);
    const int differences[] = {(b->move != NULL) - (a->move != NULL),
                               (a->mode_rank == commands) - (b->mode_rank == commands),
                               is_late(a) - is_late(b), a->mode_rank - b->mode_rank};
    for (size_t i = 0; i < ARRAY_COUNT(differences); i++) {
        if (differences[i] != 0) {
            return differences[i];
        }
    }
    return compare_start(a, b);
}

static bool overlaps(const struct listed_incident *a, const struct listed_incident *b)
{
    return !text_equal(a->path, b->path) && text_equal(a->deployment, b->deployment) &&
           a->start_ns - b->end_ns <= SAME_NS && b->start_ns - a->end_ns <= SAME_NS;
}

/* Only warnings overlap other incidents. Two processes may name an outage differently. */
static bool is_same(const struct listed_incident *a, const struct listed_incident *b)
{
    bool has_same_subject = text_equal(a->problem, b->problem) &&
                            text_equal(a->subject, b->subject) &&
                            (a->problem[0] != '\0' || text_equal(a->region, b->region));
    return overlaps(a, b) && (has_same_subject || (!a->is_warning && !b->is_warning) ||
                              llabs(a->start_ns - b->start_ns) <= SAME_NS);
}

/* A process that starts during an incident names it after what is left. A longer recording has all of that. */
static bool is_remainder(const struct listed_incident *row, const struct listed_incident *kept,
                         size_t count)
{
    for (const struct listed_incident *other = kept; other < kept + count; other++) {
        if (is_late(row) && overlaps(row, other) &&
            other->recording_start_ns <= row->recording_start_ns &&
            row->end_ns - other->recording_end_ns <= SAME_NS) {
            return true;
        }
    }
    return false;
}

void incident_list_finish(struct incident_list *list)
{
    size_t kept = 0;
    if (list->rows == NULL) {
        return;
    }
    qsort(list->rows, list->tally.count, sizeof(*list->rows), compare_knowledge);
    for (size_t i = 0; i < list->tally.count; i++) {
        const struct listed_incident *row = &list->rows[i];
        struct listed_incident *same = list->rows;
        if (is_remainder(row, list->rows, kept)) {
            continue;
        }
        while (same < list->rows + kept && !is_same(same, row)) {
            same++;
        }
        if (same == list->rows + kept) {
            list->rows[kept++] = *row;
        } else if (same->is_open && (!row->is_open || row->end_ns > same->end_ns)) {
            same->end_ns = row->end_ns;
            same->is_open = row->is_open;
        }
    }
    list->tally.count = kept;
    qsort(list->rows, kept, sizeof(*list->rows), compare_start);
}

const struct listed_incident *incident_list_find(const struct incident_list *list, int64_t at_ns)
{
    const struct listed_incident *found = NULL;
    for (size_t i = 0; i < list->tally.count; i++) {
        const struct listed_incident *row = &list->rows[i];
        if (row->start_ns / NS_PER_S == at_ns / NS_PER_S) {
            return row;
        }
        if (row->start_ns <= at_ns && at_ns <= row->end_ns &&
            (found == NULL || found->is_warning || !row->is_warning)) {
            found = row;
        }
    }
    return found;
}

/* ---- output ---- */

void incident_list_text(const struct incident_list *list, struct strbuf *out)
{
    if (list->tally.count == 0) {
        strbuf_put(out, "The recordings have no incident.\n");
        return;
    }
    int width = (int)strlen("DEPLOYMENT");
    for (size_t i = 0; i < list->tally.count; i++) {
        int length = (int)strlen(list->rows[i].deployment);
        width = length > width ? length : width;
    }
    strbuf_printf(out, "START                    LASTED  %-*s  WHAT\n", width, "DEPLOYMENT");
    for (size_t i = 0; i < list->tally.count; i++) {
        const struct listed_incident *row = &list->rows[i];
        char lasted[STAGE_TEXT_BYTES];
        incident_print_time(lasted, row->end_ns - row->start_ns);
        markdown_date(out, (struct instant){.at_ns = row->start_ns});
        strbuf_printf(out, " %10s  %-*s  %s%s%s%s\n", lasted, width, row->deployment, row->title,
                      row->move != NULL ? ", " : "", row->move != NULL ? row->move : "",
                      row->is_open ? " (open when the recording ends)" : "");
    }
    if (list->tally.more > 0) {
        strbuf_printf(out, "Further incidents are not shown: %llu.\n",
                      (unsigned long long)list->tally.more);
    }
    strbuf_put(out, "\nOpen one with \"farshore replay --incident START\", or\n"
                    "\"farshore export --incident START --format markdown\".\n");
}

void incident_list_json(const struct incident_list *list, struct strbuf *out)
{
    struct json_out json = json_out_object(out);
    json_int(&json, "format", 1);
    json_open(&json, "incidents", '[');
    for (size_t i = 0; i < list->tally.count; i++) {
        const struct listed_incident *row = &list->rows[i];
        json_open(&json, NULL, '{');
        json_time(&json, "start", row->start_ns);
        json_time(&json, "end", row->is_open ? 0 : row->end_ns);
        json_text(&json, "deployment", text_unless_empty(row->deployment));
        json_text(&json, "title", row->title);
        json_text(&json, "problem", text_unless_empty(row->problem));
        json_text(&json, "region", text_unless_empty(row->region));
        json_bool(&json, "failover", row->move != NULL);
        json_text(&json, "recording", row->path);
        json_close(&json, '}');
    }
    json_close(&json, ']');
    json_int(&json, "more", (int64_t)list->tally.more);
    json_close(&json, '}');
    strbuf_put_char(out, '\n');
}
