/*
 * replay_difference.c - list the differences between two models.
 *
 * How:   rows are matched by name, and listed when their state or a relevant number differs.
 * Rules: new rows are listed, removed rows are not. Rates, ages and round trips are ignored.
 * See:   tests/unit/replay/test_replay_difference.c
 */
#include "replay_difference.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/advice/kube_overview.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_topology.h"

#define LABEL_COLS 26
#define VALUE_BYTES 160
#define NEAR_ROWS 500

static void add_if_changed(struct replay_list *out, enum severity severity, const char *label,
                           const char *before, const char *after)
{
    if (strcmp(before, after) != 0) {
        (void)replay_list_add(out, 0, 0, severity, "%-*s %s -> %s", LABEL_COLS, label, before,
                              after);
    }
}

/* ---- regions ---- */

static bool find_region(const struct model *model, const char *name, struct region_view *out)
{
    for (size_t i = 0; i < view_regions(model); i++) {
        view_region(model, i, out);
        if (strcmp(out->name, name) == 0) {
            return true;
        }
    }
    return false;
}

static void count_text(const struct value *value, char *out)
{
    if (value->trust == TRUST_UNKNOWN) {
        (void)strcpy(out, "?");
    } else {
        (void)number_print_grouped(out, value->number);
    }
}

static void diff_regions(const struct model *before, const struct model *after,
                         struct replay_list *out)
{
    struct region_view now;
    struct region_view then;
    char label[VALUE_BYTES];
    char left[NUMBER_TEXT_BYTES];
    char right[NUMBER_TEXT_BYTES];

    for (size_t i = 0; i < view_regions(after); i++) {
        view_region(after, i, &now);
        bool is_there = find_region(before, now.name, &then);
        (void)snprintf(label, sizeof(label), "region %s", now.name);
        add_if_changed(out, severity_of_verdict(now.verdict), label,
                       is_there ? name_of(&names_verdict, then.verdict) : "not seen",
                       name_of(&names_verdict, now.verdict));
        if (is_there) {
            (void)snprintf(label, sizeof(label), "  clients in %s", now.name);
            count_text(&then.shown_clients, left);
            count_text(&now.shown_clients, right);
            add_if_changed(out, SEV_OK, label, left, right);
        }
    }
}

/* ---- loss, quorum, advice ---- */

static void loss_text(const struct model *model, char *out)
{
    struct total_loss_view loss;
    char low[NUMBER_TEXT_BYTES];
    char high[NUMBER_TEXT_BYTES];

    view_total_loss(model, SIZE_MAX, &loss);
    (void)number_print_grouped(low, loss.low);
    (void)number_print_grouped(high, loss.high);
    (void)snprintf(out, VALUE_BYTES,
                   loss.mirrors == 0                   ? "no mirrors"
                   : loss.unknown > 0 || loss.high < 0 ? "unknown"
                                                       : "%s-%s messages",
                   low, high);
}

static void quorum_text(const struct model *model, char *out)
{
    struct meta_view meta;

    view_meta(model, &meta);
    (void)snprintf(out, VALUE_BYTES, "%s",
                   meta.has_quorum == TRI_YES  ? "there"
                   : meta.has_quorum == TRI_NO ? "LOST"
                                               : "unknown");
}

static void leader_text(const struct model *model, char *out)
{
    struct meta_view meta;

    view_meta(model, &meta);
    (void)snprintf(out, VALUE_BYTES, "%s", meta.leader == NULL ? "none" : meta.leader);
}

/* The first clause of the line ADVISED. */
static void step_text(const struct model *model, char *out)
{
    struct next_view step;

    view_next(model, &step);
    size_t length = strcspn(step.text, ";(");
    const char *reason = strstr(step.text, ": ");
    if (reason != NULL && (size_t)(reason - step.text) < length) {
        length = (size_t)(reason - step.text);
    }
    length -= length > 0 && step.text[length - 1] == ' ' ? 1 : 0;
    text_copy(out, length < VALUE_BYTES ? length + 1 : VALUE_BYTES, step.text);
}

static void diff_deployment(const struct model *before, const struct model *after,
                            struct replay_list *out)
{
    static const struct {
        const char *label;
        void (*print)(const struct model *, char *);
    } rows[] = {{"meta quorum", quorum_text},
                {"meta leader", leader_text},
                {"loss if promoted", loss_text},
                {"advised", step_text}};
    char left[VALUE_BYTES];
    char right[VALUE_BYTES];

    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        rows[i].print(before, left);
        rows[i].print(after, right);
        add_if_changed(out, SEV_OK, rows[i].label, left, right);
    }
}

/* ---- servers and links ---- */

static void diff_servers(const struct model *before, const struct model *after,
                         struct replay_list *out)
{
    struct server_view now;
    struct server_view then;
    char label[VALUE_BYTES];

    for (size_t i = 0; i < view_servers(after); i++) {
        const char *was = "not seen";
        view_server(after, i, &now);
        for (size_t k = 0; k < view_servers(before); k++) {
            view_server(before, k, &then);
            if (strcmp(then.name, now.name) == 0) {
                was = name_of(&names_server_state, then.state);
            }
        }
        (void)snprintf(label, sizeof(label), "server %s", now.name);
        add_if_changed(out, severity_of_server(now.state), label, was,
                       name_of(&names_server_state, now.state));
    }
}

static void diff_links(const struct model *before, const struct model *after,
                       struct replay_list *out)
{
    struct link_view now;
    struct link_view then;
    char label[VALUE_BYTES];

    for (size_t i = 0; i < view_links(after); i++) {
        const char *was = "not seen";
        view_link(after, i, &now);
        for (size_t k = 0; k < view_links(before); k++) {
            view_link(before, k, &then);
            if (strcmp(then.from, now.from) == 0 && strcmp(then.to, now.to) == 0) {
                was = name_of(&names_link_state, then.state);
            }
        }
        (void)snprintf(label, sizeof(label), "%s %s -> %s",
                       name_of(&names_link_kind, view_link_kind(after, i)), now.from, now.to);
        add_if_changed(out, severity_of_link(now.state), label, was,
                       name_of(&names_link_state, now.state));
    }
}

/* ---- mirrors ---- */

static bool find_mirror(const struct model *model, const struct mirror_view *wanted, size_t guess,
                        struct mirror_view *out)
{
    size_t count = view_mirrors(model);

    /* Rows rarely move, so search from the same index, up to NEAR_ROWS. */
    for (size_t i = 0; i < count && i < NEAR_ROWS; i++) {
        view_mirror(model, (guess + i) % count, out);
        if (strcmp(out->stream, wanted->stream) == 0 &&
            strcmp(out->account, wanted->account) == 0) {
            return true;
        }
    }
    return false;
}

static void mirror_text(const struct mirror_view *mirror, char *out)
{
    char lag[NUMBER_TEXT_BYTES];

    count_text(&mirror->lag_msgs, lag);
    if (mirror->state == MIRROR_CAUGHT_UP) {
        (void)snprintf(out, VALUE_BYTES, "CAUGHT UP");
    } else {
        (void)snprintf(out, VALUE_BYTES, "%s, lag %s", name_of(&names_mirror_state, mirror->state),
                       lag);
    }
}

static void diff_mirrors(const struct model *before, const struct model *after,
                         struct replay_list *out)
{
    struct mirror_view now;
    struct mirror_view then;
    char label[VALUE_BYTES];
    char left[VALUE_BYTES];
    char right[VALUE_BYTES];

    for (size_t i = 0; i < view_mirrors(after) && out->count < REPLAY_LIST_LINES; i++) {
        view_mirror(after, i, &now);
        (void)snprintf(left, sizeof(left), "not seen");
        if (find_mirror(before, &now, i, &then)) {
            mirror_text(&then, left);
        }
        mirror_text(&now, right);
        (void)snprintf(label, sizeof(label), "mirror %s", now.stream);
        add_if_changed(out, severity_of_mirror(now.state), label, left, right);
    }
}

/* ---- Kubernetes ---- */

/* The topics whose texts hold an age always differ, so they count only when their severity does. */
static void diff_cluster(const struct model *before, const struct kube_overview *then,
                         const struct model *after, const struct kube_overview *now,
                         enum kube_side side, struct replay_list *out)
{
    struct kube_topic_view left[KUBE_TOPICS];
    struct kube_topic_view right[KUBE_TOPICS];
    char label[VALUE_BYTES];
    enum kube_side was =
        text_equal(then->name[KUBE_PRIMARY], now->name[side]) ? KUBE_PRIMARY : KUBE_STANDBY;

    if (!now->has_cluster[side] || !text_equal(then->name[was], now->name[side])) {
        return;
    }
    kube_topics_read(before, then, was, left);
    kube_topics_read(after, now, side, right);
    for (enum kube_topic topic = 0; topic < KUBE_TOPICS; topic++) {
        bool has_age = topic == KUBE_TOPIC_API || topic == KUBE_TOPIC_VELERO;
        if (!has_age || left[topic].severity != right[topic].severity) {
            (void)snprintf(label, sizeof(label), "%s %s", now->name[side],
                           name_of(&names_kube_topic, topic));
            add_if_changed(out, right[topic].severity, label, left[topic].text, right[topic].text);
        }
    }
}

static void diff_kubernetes(const struct model *before, const struct model *after,
                            struct replay_list *out)
{
    struct kube_overview then;
    struct kube_overview now;

    if (kube_overview_read(before, &then) && kube_overview_read(after, &now)) {
        add_if_changed(out, now.severity, "Kubernetes standby",
                       name_of(&names_kube_readiness, then.readiness),
                       name_of(&names_kube_readiness, now.readiness));
        diff_cluster(before, &then, after, &now, KUBE_PRIMARY, out);
        diff_cluster(before, &then, after, &now, KUBE_STANDBY, out);
    }
}

void replay_difference(const struct model *before, const struct model *after,
                       struct replay_list *out)
{
    char from[DURATION_TEXT_BYTES];
    char to[DURATION_TEXT_BYTES];

    if (model_mono_ns(before) > model_mono_ns(after)) {
        const struct model *other = before;
        before = after;
        after = other;
    }
    replay_list_clear(out);
    (void)time_print_clock(from, model_at_ns(before));
    (void)time_print_clock(to, model_at_ns(after));
    (void)snprintf(out->title, sizeof(out->title), "WHAT CHANGED  %s to %s", from, to);
    diff_regions(before, after, out);
    diff_deployment(before, after, out);
    diff_kubernetes(before, after, out);
    diff_mirrors(before, after, out);
    diff_servers(before, after, out);
    diff_links(before, after, out);
    if (out->count == 0) {
        (void)replay_list_add(
            out, 0, 0, SEV_OK,
            "no change: regions, quorum, mirrors, servers and gateways are the same");
    }
}
