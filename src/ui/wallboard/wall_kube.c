/*
 * wall_kube.c - the wallboard's row on Kubernetes, below each region's verdict.
 *
 * Without halves the row is the standby's, because the question is whether it could take the users.
 *
 * See: tests/unit/ui/kube/test_kube.c
 */
#include "wall.h"

#include "ui/widgets/kube_line.h"

static void draw_cluster(const struct wall *wall, int half, size_t region)
{
    struct area area = wall_area(wall, BAND_KUBERNETES, half);
    struct line line = line_begin(&area, 0);
    struct segment text;

    if (region >= wall->facts.regions ||
        !kube_line_read(wall->screen->model, &wall->facts.kube, region, &text)) {
        return;
    }
    line_to(&line, wall->layout.is_wide ? 3 : area.cols > 20 ? 1 : 0);
    if (half < 0) {
        line_printf(&line, ROLE_TITLE, "%s ", wall->facts.region[region].view.name);
    }
    line_put(&line, ROLE_HEAD, wall->layout.is_wide ? "Kubernetes  " : "K8s ");
    kube_line_put(&line, text.role, line_left(&line) - (wall->layout.is_wide ? 1 : 0), text.text);
}

void wall_draw_kube(const struct wall *wall)
{
    if (wall->layout.rows[BAND_KUBERNETES] == 0) {
        return;
    }
    if (wall->layout.is_split) {
        draw_cluster(wall, 0, wall->facts.pair[0]);
        draw_cluster(wall, 1, wall->facts.pair[1]);
    } else {
        draw_cluster(wall, -1, wall->facts.kube.pair.standby);
    }
}
