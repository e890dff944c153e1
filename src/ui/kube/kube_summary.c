/*
 * kube_summary.c - the top of the Kubernetes page: can the standby take the users, and both clusters' topics.
 *
 * Topics keep their order. On a short screen, those that are not installed go first, then the healthy ones.
 *
 * See: tests/unit/ui/kube/test_kube.c
 */
#include "kube_rows.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"

#include "ui/widgets/kube_line.h"

#define LABEL_COLS 17
#define AGE_COLS 5
#define SIDE_COLS_MOST 72
#define TABLE_COLS_LEAST 56

/* "Can us-west-2's cluster take the users?  NO  2 workloads missing" */
static int draw_readiness(const struct kube_overview *overview, const struct area *area, int y,
                          int rows)
{
    static const char *const answers[] = {
        [KUBE_STANDBY_UNKNOWN] = "UNKNOWN",
        [KUBE_STANDBY_NOT_READY] = "NO",
        [KUBE_STANDBY_AT_RISK] = "AT RISK",
        [KUBE_STANDBY_NEEDS_RESTORE] = "YES, AFTER A RESTORE",
        [KUBE_STANDBY_NEEDS_SCALE] = "YES, AFTER A SCALE",
        [KUBE_STANDBY_READY] = "YES",
    };
    const char *name = overview->name[KUBE_STANDBY];
    enum theme_role role = role_of_severity(overview->severity);
    struct line line = line_begin(area, y);
    char reasons[KUBE_REASONS_BYTES];

    line_to(&line, 1);
    if (area->cols >= TABLE_COLS_LEAST) {
        line_printf(&line, ROLE_TITLE, "Can %.24s's cluster take the users?  ",
                    name != NULL ? name : "the standby");
    }
    line_printf(&line, role, "%s  ", answers[overview->readiness]);
    text_copy(reasons, sizeof(reasons), overview->reasons);
    kube_line_shorten(reasons, line_left(&line) - 1, area->grid->is_ascii);
    line_words(&line, ROLE_TEXT, line_left(&line) - 1, reasons);
    const char *rest = overview->reasons + strlen(reasons);
    if (rest[0] == '\0' || overview->severity == SEV_OK || rows < 4) {
        return y + 1;
    }
    line = line_begin(area, y + 1);
    line_to(&line, 1);
    line_put(&line, ROLE_TEXT, "Also: ");
    line_words(&line, ROLE_TEXT, line_left(&line) - 1, rest + strlen(", "));
    return y + 2;
}

static int side_cols(const struct area *area)
{
    int cols = (area->cols - 1 - LABEL_COLS) / 2;

    return cols < SIDE_COLS_MOST ? cols : SIDE_COLS_MOST;
}

static void draw_heads(const struct kube_clusters *clusters, const struct area *area, int y)
{
    struct line line = line_begin(area, y);
    char text[UI_NAME_BYTES + 32];

    line_to(&line, 1 + LABEL_COLS);
    for (int column = 0; column < KUBE_SIDES; column++) {
        enum kube_side side = kube_side_at(clusters, column);
        const char *name = clusters->overview->name[side];
        (void)snprintf(text, sizeof(text), "%.255s %s%s", name != NULL ? name : "no",
                       clusters->left == KUBE_STANDBY ? "now " : "",
                       side == KUBE_PRIMARY ? "primary" : "standby");
        line_field_right(&line, ROLE_HEAD, AGE_COLS - 1, "AGE");
        line.at++;
        line_field(&line, ROLE_TITLE, side_cols(area) - AGE_COLS - 1, text);
        line.at++;
    }
}

static void put_topic(struct line *line, const struct kube_topic_view *topic, int cols)
{
    char text[KUBE_TEXT_BYTES + 1];
    enum theme_role role = topic->is_absent              ? ROLE_DIM
                           : topic->is_stale             ? ROLE_STALE
                           : topic->severity <= SEV_INFO ? ROLE_TEXT
                                                         : role_of_severity(topic->severity);

    if (topic->age_ns < 0) {
        line_field_right(line, ROLE_NO_VALUE, AGE_COLS - 1, "-");
    } else {
        line_age(line, topic->is_stale ? ROLE_WARN : ROLE_DIM, AGE_COLS - 1, topic->age_ns);
    }
    line->at++;
    (void)snprintf(text, sizeof(text), "%s%s", topic->is_stale ? "~" : "", topic->text);
    kube_line_put(line, role, cols - AGE_COLS - 1, text);
    line->at++;
}

/* The lowest is left out first. */
static int priority_of(const struct kube_topic_view *a, const struct kube_topic_view *b)
{
    enum severity severity = a->severity > b->severity ? a->severity : b->severity;

    return a->is_absent && b->is_absent ? -1 : (int)severity;
}

static int draw_topics(const struct kube_clusters *clusters, const struct area *area, int y,
                       int rows)
{
    struct kube_topic_view topics[KUBE_SIDES][KUBE_TOPICS];
    bool is_shown[KUBE_TOPICS] = {false};

    for (int column = 0; column < KUBE_SIDES; column++) {
        kube_topics_read(clusters->model, clusters->overview, kube_side_at(clusters, column),
                         topics[column]);
    }
    for (int priority = SEV_CRIT; priority >= -1; priority--) {
        for (enum kube_topic topic = 0; topic < KUBE_TOPICS && rows > 0; topic++) {
            if (priority_of(&topics[0][topic], &topics[1][topic]) == priority) {
                is_shown[topic] = true;
                rows--;
            }
        }
    }
    for (enum kube_topic topic = 0; topic < KUBE_TOPICS; topic++) {
        if (is_shown[topic]) {
            struct line line = line_begin(area, y++);
            line_to(&line, 1);
            line_field(&line, ROLE_HEAD, LABEL_COLS, name_of(&names_kube_topic, topic));
            put_topic(&line, &topics[0][topic], side_cols(area));
            put_topic(&line, &topics[1][topic], side_cols(area));
        }
    }
    return y;
}

/* A cluster in a region that is neither primary nor standby has only its summary. */
static int draw_others(const struct kube_clusters *clusters, const struct area *area, int y,
                       int end)
{
    const struct kube_overview *overview = clusters->overview;
    struct region_view region;
    struct segment text;

    for (size_t i = 0; i < view_regions(clusters->model) && y < end; i++) {
        if (i != overview->pair.primary && i != overview->pair.standby &&
            kube_line_read(clusters->model, overview, i, &text)) {
            struct line line = line_begin(area, y++);
            view_region(clusters->model, i, &region);
            line_to(&line, 1);
            line_field(&line, ROLE_TITLE, LABEL_COLS - 1, region.name);
            line.at += 1 + AGE_COLS;
            kube_line_put(&line, text.role, line_left(&line) - 1, text.text);
        }
    }
    return y;
}

int kube_summary_draw(const struct kube_clusters *clusters, const struct area *area, int y,
                      int rows)
{
    int end = y + rows;
    bool has_spare_rows = rows >= KUBE_TOPICS + 6;

    y = draw_readiness(clusters->overview, area, y + (has_spare_rows ? 1 : 0), rows);
    y += has_spare_rows ? 1 : 0;
    if (end - y >= 2 && area->cols >= TABLE_COLS_LEAST) {
        draw_heads(clusters, area, y++);
        y = draw_topics(clusters, area, y, end - y);
        y = draw_others(clusters, area, y, end);
    }
    return y + (has_spare_rows && y < end ? 1 : 0);
}
