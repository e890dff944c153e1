/*
 * review_kube.c - both Kubernetes clusters at one moment of a recording, and how the exports print that.
 *
 * The Markdown has the texts of the console's Kubernetes page, and the JSON has the clusters of `status`.
 *
 * See: tests/unit/report/incident/test_export_kube.c
 */
#include "farshore/report/review_kube.h"

#include <stdlib.h>

#include "export_markdown.h"
#include "farshore/core/advice/kube_overview.h"
#include "report/status/section.h"

struct review_kube {
    struct instant when;
    char *regions[KUBE_SIDES]; /* NULL none */
    enum kube_readiness readiness;
    char *reasons;
    struct kube_topic_view topics[KUBE_SIDES][KUBE_TOPICS];
    struct strbuf status; /* an object with the member "kubernetes" */
};

struct review_kube *review_kube_take(const struct model *model)
{
    struct kube_overview overview;
    struct review_kube *moment =
        kube_overview_read(model, &overview) ? calloc(1, sizeof(*moment)) : NULL;

    if (moment == NULL) {
        return NULL;
    }
    moment->when = instant_of(model);
    moment->readiness = overview.readiness;
    moment->reasons = copy_text(overview.reasons);
    for (enum kube_side side = 0; side < KUBE_SIDES; side++) {
        moment->regions[side] = copy_text(overview.name[side]);
        kube_topics_read(model, &overview, side, moment->topics[side]);
    }
    strbuf_init(&moment->status, alloc_heap());
    struct json_out json = json_out_object(&moment->status);
    section_kube.json(&(struct status_input){.model = model}, &json);
    json_close(&json, '}');
    if (moment->status.has_failed) {
        review_kube_free(moment);
        return NULL;
    }
    return moment;
}

void review_kube_free(struct review_kube *moment)
{
    if (moment != NULL) {
        free(moment->regions[KUBE_PRIMARY]);
        free(moment->regions[KUBE_STANDBY]);
        free(moment->reasons);
        strbuf_destroy(&moment->status);
        free(moment);
    }
}

static void put_topic(const struct kube_topic_view *topic, struct strbuf *out)
{
    char age[DURATION_TEXT_BYTES] = "-";

    if (topic->age_ns >= 0) {
        (void)duration_print_age(age, topic->age_ns);
    }
    strbuf_put(out, topic->is_stale ? " stale: " : " ");
    markdown_text(out, topic->text);
    strbuf_printf(out, " | %s |", age);
}

void review_kube_markdown(const struct review_kube *moment, const char *occasion,
                          struct strbuf *out)
{
    if (moment == NULL) {
        return;
    }
    strbuf_printf(out, "At %s, ", occasion);
    markdown_clock(out, moment->when);
    strbuf_printf(out, ", the standby's readiness was **%s**: ",
                  name_of(&names_kube_readiness, moment->readiness));
    markdown_text(out, moment->reasons);
    strbuf_put(out, ".\n\n| |");
    for (enum kube_side side = 0; side < KUBE_SIDES; side++) {
        strbuf_put(out, side == KUBE_PRIMARY ? " Primary " : " Standby ");
        markdown_code(out, moment->regions[side] != NULL ? moment->regions[side] : "");
        strbuf_put(out, " | Age |");
    }
    strbuf_put(out, "\n|---|---|---|---|---|\n");
    for (enum kube_topic topic = 0; topic < KUBE_TOPICS; topic++) {
        strbuf_printf(out, "| %s |", name_of(&names_kube_topic, topic));
        put_topic(&moment->topics[KUBE_PRIMARY][topic], out);
        put_topic(&moment->topics[KUBE_STANDBY][topic], out);
        strbuf_put(out, "\n");
    }
    strbuf_put(out, "\n");
}

void review_kube_json(const struct review_kube *moment, const char *key, struct json_out *out)
{
    if (moment == NULL) {
        return;
    }
    json_open(out, key, '{');
    json_time(out, "at", moment->when.at_ns);
    json_text(out, "primary", moment->regions[KUBE_PRIMARY]);
    json_text(out, "standby", moment->regions[KUBE_STANDBY]);
    json_text(out, "readiness", name_of(&names_kube_readiness, moment->readiness));
    json_text(out, "reasons", moment->reasons);
    json_raw_span(out, "clusters", json_member(json_span_text(moment->status.text), "kubernetes"));
    json_close(out, '}');
}
