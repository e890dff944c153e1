/*
 * view_stretch.c - whether each stream of a stretch cluster keeps its quorum without a region.
 *
 * Rules: a quorum is a majority of all replicas, dead ones included. A replica on a server that never
 *        answered may be anywhere and may be alive, unless the meta leader reports that server silent.
 * See:   tests/unit/core/views/test_topology.c
 */
#include "farshore/core/views/view_stretch.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/model/wiring.h"
#include "core/util/line.h"

#define PEER_NAME_BYTES 256

/* Count the stream's replicas into out. Returns how many may be alive without our knowing it. */
static uint32_t count_replicas(const struct model *model, const char *peers,
                               struct stream_quorum_view *out)
{
    uint32_t unsure = 0;
    for (const char *at = peers != NULL ? peers : ""; *at != '\0'; at += *at == ' ' ? 1 : 0) {
        char name[PEER_NAME_BYTES];
        size_t length = strcspn(at, " ");
        text_copy(name, length < sizeof(name) ? length + 1 : sizeof(name), at);
        at += length;
        out->replicas++;
        uint32_t server = model_find_server(model, name);
        const struct server_row *row = server != ROW_NONE ? &model->servers[server] : NULL;
        if (row == NULL || row->state == SERVER_UNKNOWN) {
            unsure += judge_is_peer_silent(model, name) ? 0 : 1;
        } else if (row->state == SERVER_UP && !row->is_disabled && row->region < STRETCH_REGIONS &&
                   !judge_is_dying(&model->regions[row->region])) {
            out->alive++;
            out->alive_in[row->region]++;
        } else if (model->regions[row->region].verdict == VERDICT_BLIND) {
            unsure++;
        }
    }
    return unsure;
}

static enum tri is_majority(uint32_t sure, uint32_t unsure, uint32_t replicas)
{
    uint32_t quorum = replicas / 2 + 1;
    return sure >= quorum                             ? TRI_YES
           : replicas == 0 || sure + unsure >= quorum ? TRI_UNKNOWN
                                                      : TRI_NO;
}

static bool is_own(const char *stream)
{
    return text_equal(stream, STATE_BUCKET) || text_equal(stream, "KV_FARSHORE_LOCK") ||
           text_equal(stream, "FARSHORE_JOURNAL");
}

static void read_stream(const struct model *model, const struct stream_row *row,
                        struct stream_quorum_view *out)
{
    *out = (struct stream_quorum_view){.account = row->account, .stream = row->stream};
    uint32_t unsure = count_replicas(model, row->peers, out);
    bool is_at_risk = false, is_unknown = false;
    out->has_quorum = is_majority(out->alive, unsure, out->replicas);
    for (uint32_t i = 0; i < model->region_count && i < STRETCH_REGIONS; i++) {
        out->survives[i] = is_majority(out->alive - out->alive_in[i], unsure, out->replicas);
        is_at_risk = is_at_risk || out->survives[i] == TRI_NO;
        is_unknown = is_unknown || out->survives[i] == TRI_UNKNOWN;
    }
    out->is_accepted = is_at_risk && (is_own(row->stream) ||
                                      judge_is_loss_accepted(model, row->account, row->stream));
    out->severity = out->has_quorum == TRI_NO ? SEV_CRIT
                    : is_at_risk              ? (out->is_accepted ? SEV_INFO : SEV_WARN)
                    : is_unknown              ? SEV_UNKNOWN
                                              : SEV_OK;
}

bool view_stream_quorum(const struct model *model, uint32_t *cursor, struct stream_quorum_view *out)
{
    bool is_stretched = wiring_is_stretched(model);
    while (is_stretched && *cursor < model->stream_count) {
        const struct stream_row *row = &model->streams[(*cursor)++];
        if (row->account != NULL && row->region != ROW_NONE && row->gone_mono_ns == NEVER) {
            read_stream(model, row, out);
            return true;
        }
    }
    return false;
}

static void describe(const struct model *model, const struct stream_quorum_view *stream,
                     struct stretch_view *out)
{
    uint32_t region = 0;
    while (region + 1 < STRETCH_REGIONS && stream->survives[region] != TRI_NO) {
        region++;
    }
    line_set(out->trouble, sizeof(out->trouble), "stream ");
    line_add(out->trouble, sizeof(out->trouble), stream->stream);
    if (stream->severity == SEV_WARN) {
        line_add(out->trouble, sizeof(out->trouble), " would stop without ");
        line_add(out->trouble, sizeof(out->trouble), model->regions[region].name);
    } else {
        line_add(out->trouble, sizeof(out->trouble),
                 stream->severity == SEV_CRIT ? " has no quorum"
                                              : " has replicas of unknown state");
    }
}

void view_stretch(const struct model *model, struct stretch_view *out)
{
    struct stream_quorum_view stream;
    *out = (struct stretch_view){.severity = SEV_OK};
    for (uint32_t cursor = 0; view_stream_quorum(model, &cursor, &stream);) {
        out->streams++;
        out->stopped += stream.severity == SEV_CRIT ? 1 : 0;
        out->at_risk += stream.severity == SEV_WARN ? 1 : 0;
        out->unknown += stream.severity == SEV_UNKNOWN ? 1 : 0;
        for (uint32_t i = 0; i < STRETCH_REGIONS && stream.has_quorum != TRI_NO; i++) {
            out->stops_without[i] += stream.survives[i] == TRI_NO ? 1 : 0;
        }
        if (stream.severity > out->severity && stream.severity != SEV_INFO) {
            out->severity = stream.severity;
            describe(model, &stream, out);
        }
    }
}
