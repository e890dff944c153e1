/*
 * names_mode.c - see include/farshore/core/model/names_mode.h.
 *
 * Rules: keeping a name deletes the dead origin, so whatever is unknown counts against it. A deployment that
 *        is away from home is judged by its streams alone, because gates may come or go meanwhile.
 * See:   tests/unit/core/health/recovery/test_names_mode.c; tests/integration/keep_names/by_default.py
 */
#include "farshore/core/model/names_mode.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "core/model/wiring.h"
#include "core/util/versions.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/plan_names.h"
#include "moved.h"

struct names_mode names_decide(const struct names_evidence *evidence)
{
    static const struct version needed = {2, 10, 0};
    struct version oldest;
    const char *why_not = NULL;
    if (evidence->wanted != TRI_UNKNOWN) {
        return (struct names_mode){.are_kept = evidence->wanted == TRI_YES};
    }
    if (evidence->left_with != TRI_UNKNOWN) {
        why_not = evidence->left_with == TRI_NO ? "the streams have left under their mirrors' names"
                                                : NULL;
    } else if (!version_parse(evidence->version, &oldest)) {
        why_not = "the servers' versions are unknown";
    } else if (version_compare(&oldest, &needed) < 0) {
        why_not = "a server is older than 2.10";
    } else if (!evidence->has_gates) {
        why_not = "not every server of the primary is known to have a gate";
    }
    return (struct names_mode){why_not == NULL, why_not};
}

enum tri names_left_with(const char *origin, const char *mirror)
{
    return text_equal(origin, mirror)       ? TRI_UNKNOWN
           : strstr(origin, mirror) != NULL ? TRI_NO
           : strstr(mirror, origin) != NULL ? TRI_YES
                                            : TRI_UNKNOWN;
}

/* A stream that was created after the move has an ordinary mirror, so one promoted mirror decides. */
static enum tri find_by_mirrors(const struct model *model, uint32_t home)
{
    enum tri found = TRI_UNKNOWN;
    for (uint32_t i = 0; i < model->mirror_count && found != TRI_NO; i++) {
        const struct mirror_row *row = &model->mirrors[i];
        if (row->is_counted && row->counted_to == home && row->counted_from != home) {
            enum tri own = names_left_with(model->streams[row->origin].stream,
                                           model->streams[row->stream].stream);
            found = own != TRI_UNKNOWN ? own : found;
        }
    }
    return found;
}

/* A failover that keeps names also promotes the mirrors first, but only it stores its moves. */
static bool is_failing_over_with_names(const struct model *model)
{
    for (uint32_t i = 0; i < model->move_count; i++) {
        if ((model->moves[i].traits & (RUN_FAILS_OVER | RUN_ONLY_RECLAIMS | RUN_FULL_FAILOVER)) !=
            0) {
            return true;
        }
    }
    return false;
}

static enum tri find_left_with(const struct model *model, uint32_t home)
{
    enum tri found = is_failing_over_with_names(model) ? TRI_YES : moved_left_with_names(model);
    return found == TRI_UNKNOWN && home != ROW_NONE && model_roles(model).standby == home
               ? find_by_mirrors(model, home)
               : found;
}

struct names_mode names_mode_of(const struct model *model, enum tri wanted)
{
    struct names_evidence evidence = {.wanted = wanted};
    if (wanted == TRI_UNKNOWN) {
        const char *newest = NULL;
        uint32_t home = model_region_of_role(model, ROLE_PRIMARY);
        versions_range(model, &evidence.version, &newest);
        evidence.has_gates = home != ROW_NONE && moved_has_gates(model, home);
        evidence.left_with =
            model_is_across_domains(model) ? TRI_UNKNOWN : find_left_with(model, home);
    }
    return names_decide(&evidence);
}

bool view_keeps_names(const struct model *model)
{
    return model->keeps_names;
}
