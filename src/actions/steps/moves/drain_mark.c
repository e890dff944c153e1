/*
 * drain_mark.c - see drain_mark.h.
 */
#include "drain_mark.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/actions/run.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/util/small_json.h"

/* No stream's name has a slash, so the mark overlaps no parking subject. */
#define MARK "/drained."
#define MARK_BYTES (SUBJECT_PARKING_BYTES + sizeof(MARK) + NUMBER_TEXT_BYTES)

bool drain_mark_read(struct json_span config, uint64_t *seq)
{
    for (struct json_list list = json_list(config, "subjects"); json_list_string(&list);) {
        char subject[MARK_BYTES] = "";
        (void)json_get_text(list.item, "", subject, sizeof(subject));
        const char *mark = strstr(subject, MARK);
        if (mark != NULL && subject_is_parking(subject, strlen(subject)) &&
            number_parse_u64(mark + strlen(MARK), strlen(mark) - strlen(MARK), seq)) {
            return true;
        }
    }
    *seq = 0;
    return false;
}

enum fs_status drain_mark_put(const char *stream, struct json_span config, uint64_t seq,
                              struct strbuf *out, struct err *err)
{
    char parking[SUBJECT_PARKING_BYTES], mark[MARK_BYTES];
    TEXT_BUF(subjects);
    (void)snprintf(mark, sizeof(mark), SUBJECT_PARKING "%s" MARK "%" PRIu64, stream, seq);
    JSON_PUT(&subjects, JSON_LIST("subjects", JSON_TEXT(NULL, subject_parking_of(stream, parking)),
                                  JSON_TEXT(NULL, mark)));
    TRY(strbuf_check(&subjects, err));
    return plan_renew_subjects(config.text, config.length, subjects.text, subjects.length, out,
                               err);
}

/* The last drain before the step that waited for the step's stream; NULL if there is none. */
static const struct plan_step *find_drain(const struct step_ctx *ctx)
{
    for (size_t i = step_index(ctx); i-- > 0;) {
        const struct plan_step *other = &ctx->options->steps[i];
        if (other->kind == DO_DRAIN && text_equal(other->expect, ctx->step->stream) &&
            text_equal(other->account, ctx->step->account)) {
            return other;
        }
    }
    return NULL;
}

void drain_mark_origin(struct step_ctx *ctx)
{
    /* UNRESERVE marks an interim stream, and across domains the promotion has its own record. */
    if (ctx->options == NULL || step_has_planned(ctx, PLAN_INTERIM) ||
        step_has_planned(ctx, PLAN_PROMOTED_FROM)) {
        return;
    }
    const struct plan_step *drain = find_drain(ctx);
    const char *drained = drain != NULL ? step_value_of(ctx, drain->stream, STEP_DRAINED) : NULL;
    uint64_t seq = json_u64(json_span_text(drained), PLAN_SUCCESSOR_SEQ);
    API_REPLY(reply);
    struct stream_info origin;
    TEXT_BUF(body);
    if (drained != NULL && step_query_info(ctx, drain->stream, &reply, &origin) == STEP_CHECK_YES &&
        origin.config.is_fenced &&
        drain_mark_put(drain->stream, origin.config.raw, seq, &body, NULL) == ST_OK) {
        (void)step_change(ctx, JS_SUBJECT(JS_STREAM_UPDATE, drain->stream), body.text, &reply,
                          NULL);
    }
}
