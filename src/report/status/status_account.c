/*
 * status_account.c - replaces servers, links and the meta group in `status` without a system
 * account.
 */
#include "farshore/core/views/view_account_api.h"
#include "section.h"

static void json_account(const struct status_input *in, struct json_out *out)
{
    if (!view_has_system_account(in->model)) {
        json_open(out, "account_api", '{');
        json_text(out, "problem", view_account_api_problem(in->model));
        json_close(out, '}');
    }
}

static void text_account(const struct status_input *in, struct strbuf *out)
{
    const char *problem = view_account_api_problem(in->model);
    struct meta_view meta;
    if (view_has_system_account(in->model)) {
        return;
    }
    view_meta(in->model, &meta);
    strbuf_printf(
        out, "\nservers, links and meta peers: " NO_SYSTEM_ACCOUNT_TEXT "\nJetStream meta: %s\n",
        meta.has_quorum == TRI_YES  ? "a leader responds"
        : meta.has_quorum == TRI_NO ? "NO LEADER"
                                    : "no leader has responded");
    if (problem != NULL) {
        strbuf_printf(out, "account API: %s\n", problem);
    }
}

static void evaluate_account(const struct model *model, struct judgement *out)
{
    struct meta_view meta;
    if (view_has_system_account(model)) {
        return;
    }
    view_meta(model, &meta);
    if (view_account_api_problem(model) != NULL) {
        status_raise(out, STATUS_UNKNOWN, view_account_api_problem(model), "");
    } else if (meta.has_quorum == TRI_UNKNOWN) {
        status_raise(out, STATUS_UNKNOWN, "the JetStream meta leader has not responded", "");
    } else if (!view_has_read_streams(model)) {
        status_raise(out, STATUS_UNKNOWN, "streams not read yet", "");
    }
}

const struct status_section section_account = {
    .json = json_account,
    .text = text_account,
    .judge = evaluate_account,
};
