/*
 * kube_line.c - a region's Kubernetes cluster in one line.
 *
 * See: tests/unit/ui/kube/test_kube.c
 */
#include "kube_line.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"

bool kube_line_read(const struct model *model, const struct kube_overview *overview, size_t region,
                    struct segment *out)
{
    char text[KUBE_REASONS_BYTES + 32];
    struct kube_view other;
    const struct kube_view *cluster = &other;

    if (overview == NULL) {
        return false;
    }
    if (region == overview->pair.standby && overview->has_cluster[KUBE_STANDBY]) {
        (void)snprintf(text, sizeof(text), "%s: %s",
                       name_of(&names_kube_readiness, overview->readiness), overview->reasons);
        segment_set(out, role_of_severity(overview->severity), 0, text);
        segment_set_brief(out, 0, name_of(&names_kube_readiness, overview->readiness));
        return true;
    }
    if (region == overview->pair.primary && overview->has_cluster[KUBE_PRIMARY]) {
        cluster = &overview->cluster[KUBE_PRIMARY];
    } else if (!view_kube(model, region, &other)) {
        return false;
    }
    segment_set(out,
                cluster->severity <= SEV_INFO ? ROLE_TEXT : role_of_severity(cluster->severity), 0,
                cluster->summary);
    if (cluster->api.state != KUBE_API_OK && cluster->api.trust == TRUST_OK) {
        struct kube_topic_view api;
        kube_topic_read_api(&cluster->api, &api);
        (void)snprintf(out->text, sizeof(out->text), "%s%s",
                       cluster->api.state == KUBE_API_UNREACHABLE ? "" : "API ", api.text);
    }
    /* A summary's explanation becomes a clause, so that it is dropped where it does not fit. */
    char *mark = out->text + strcspn(out->text, ":;");
    if (mark[0] != '\0' && mark[1] == ' ') {
        mark[0] = ',';
    }
    return true;
}

void kube_line_shorten(char *text, int cols, bool is_ascii)
{
    for (size_t at = strlen(text); at > 0; at--) {
        if (text[at - 1] != ',' || text[at] != ' ') {
            continue;
        }
        if (grid_text_cols(text, is_ascii) <= cols) {
            return;
        }
        text[at - 1] = '\0';
    }
}

void kube_line_put(struct line *line, enum theme_role role, int cols, const char *text)
{
    char shown[KUBE_REASONS_BYTES];

    text_copy(shown, sizeof(shown), text);
    kube_line_shorten(shown, cols, line->area.grid->is_ascii);
    line_words(line, role, cols, shown);
}
