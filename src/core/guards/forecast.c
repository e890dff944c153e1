/*
 * forecast.c - the plan for the primary's death and its guards' findings, as facts of `check`.
 *
 * Rules: nothing is judged here. A finding keeps the guard's result, unless its guard says that it
 *        means something else by day (struct guard_day).
 * See:   include/farshore/core/guards/forecast.h; tests/unit/core/guards/test_forecast.c
 */
#include "farshore/core/guards/forecast.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/model/wiring.h"
#include "core/util/store.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/guards/guard.h"
#include "farshore/core/plan/estimate.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_account_api.h"
#include "farshore/core/views/view_topology.h"
#include "readiness_impl.h"

const char *forecast_primary(const struct model *model)
{
    uint32_t primary = model_roles(model).primary;
    return primary != ROW_NONE && view_topology_refusal(model) == NULL &&
                   judge_answers(model, primary)
               ? model->regions[primary].name
               : NULL;
}

static const char *keep_end(struct ready_facts *out, struct strbuf *text)
{
    const char *copy = ready_text(out, text->text);
    out->has_failed = out->has_failed || text->has_failed;
    strbuf_destroy(text);
    return copy;
}

/* NULL if the survey has not found the stream. */
static struct ready_stream *find_origin(const struct model *model, struct ready_facts *out,
                                        const char *account, const char *stream)
{
    const struct ready_stream *row =
        account != NULL && stream != NULL
            ? ready_find_stream_in(out, forecast_primary(model), view_account_key(model, account),
                                   stream)
            : NULL;
    /* NOLINTNEXTLINE(clang-analyzer-core.NullPointerArithm): a row was found in that array */
    return row != NULL ? &out->streams[row - out->streams] : NULL;
}

static struct ready_planned *planned_of(const struct model *model, struct ready_facts *out,
                                        const char *account, const char *stream)
{
    struct ready_stream *row = find_origin(model, out, account, stream);
    return row != NULL ? &row->planned : NULL;
}

/* ---- the free space, without the operator's logins ---- */

/* The standby's servers, if all are known. stores has a row for each of the survey's servers. */
static struct server_stores list_stores(const struct model *model, const struct plan *plan,
                                        const struct ready_facts *survey,
                                        struct server_store *stores)
{
    size_t count = 0;
    for (uint32_t i = 0; i < survey->server_count; i++) {
        const struct ready_server *server = &survey->servers[i];
        if (server->has_jetstream && server->has_store && text_equal(server->region, plan->to)) {
            stores[count++] = (struct server_store){
                server->cluster, server->tags, {server->space[0], server->space[1]}};
        }
    }
    bool is_whole = (int64_t)count >= plan->standby_servers || !view_has_system_account(model);
    return is_whole ? (struct server_stores){stores, count} : (struct server_stores){0};
}

/* usages has a row for each of the survey's accounts. */
static struct plan_room room_of_survey(const struct model *model, const struct plan *plan,
                                       struct ready_facts *survey, struct plan_usage *usages,
                                       struct server_store *stores)
{
    struct plan_room room = {.servers = list_stores(model, plan, survey, stores), .usages = usages};
    for (uint32_t i = 0; i < survey->account_count; i++) {
        const struct ready_account *account = &survey->accounts[i];
        const char *name = account->key != NULL ? view_account_name(model, account->key) : NULL;
        bool is_new = name != NULL && account->info != NULL &&
                      strategy_shares_names(plan->strategy, account->region, plan->to);
        for (size_t k = 0; k < room.usage_count; k++) {
            is_new = is_new && !text_equal(usages[k].account, name);
        }
        if (is_new) {
            usages[room.usage_count++] = (struct plan_usage){name, account->info};
        }
    }
    return room;
}

/* ---- findings ---- */

/* A round number with room to grow, since the amount is that of this moment. */
static int64_t suggest_limit(int64_t amount)
{
    int64_t limit = 100;
    while (limit / 2 < amount && limit <= INT64_MAX / 10) {
        limit *= 10;
    }
    return limit;
}

/* NULL if no entry can cover the finding. */
static const char *suggest_entry(const struct guard_finding *row, struct ready_facts *out)
{
    struct strbuf text;
    if (!row->has_risk || row->state == GUARD_GO || row->reason.account == NULL ||
        (accept_is_counted(row->risk) && row->amount < 0)) {
        return NULL;
    }
    TEXT_BUF_IN(name, out->alloc);
    strbuf_init(&text, out->alloc);
    STRBUF_PUT(&name, row->reason.account, "/", row->reason.subject);
    strbuf_put(&text, "{stream: ");
    strbuf_put_json(&text, name.text);
    STRBUF_PUT(&text, ", risk: ", name_of(&names_accept_risk, row->risk));
    if (accept_is_counted(row->risk)) {
        strbuf_put(&text, ", limit: ");
        strbuf_put_i64(&text, suggest_limit(row->amount));
    }
    strbuf_put(&text, ", reason: WHY}");
    out->has_failed = out->has_failed || name.has_failed;
    return keep_end(out, &text);
}

static enum ready_result result_of(const struct guard_finding *row)
{
    if (row->day.outlook == OUTLOOK_WARNS) {
        return READY_WARN;
    }
    if (row->state == GUARD_GO || row->day.outlook == OUTLOOK_UNAVOIDABLE) {
        return READY_GO;
    }
    return row->day.outlook == OUTLOOK_UNOBSERVED ? READY_UNKNOWN
           : row->state == GUARD_STOP             ? READY_STOP
                                                  : READY_WARN;
}

/* Only the operator's logins can query an account's limits, and a console does not open them. */
static bool needs_untested_login(const struct guard_finding *row, const struct ready_facts *facts)
{
    return text_equal(row->reason.kind, "limits-unknown") && ready_has_untested_login(facts);
}

static void add_finding(const struct model *model, const struct guard_finding *row,
                        struct ready_plan *plan, struct ready_facts *out)
{
    if (ready_is_skipped(out, row->day.check)) {
        return;
    }
    struct ready_finding *finding = table_add(out->alloc, (void **)&plan->findings, &plan->count,
                                              &plan->capacity, sizeof(*finding));
    if (finding == NULL) {
        out->has_failed = true;
        return;
    }
    char guard[GUARD_ID_BYTES];
    text_copy(guard, strcspn(row->id, ":") + 1, row->id);
    enum ready_result result = result_of(row);
    bool is_note = row->is_note && row->day.check != NULL;
    bool has_remedy = (result == READY_WARN || result == READY_STOP || is_note) &&
                      row->day.remedy != NULL && row->day.remedy[0] != '\0';
    const char *account = row->reason.account;
    *finding = (struct ready_finding){
        .guard = ready_text(out, guard),
        .title = row->title,
        .kind = row->reason.kind,
        .check = row->day.check,
        .account_key = account != NULL ? ready_text(out, view_account_key(model, account)) : NULL,
        .subject = ready_text(out, row->reason.subject),
        .result = result,
        .text = ready_text(out, row->text),
        .remedy = has_remedy ? row->day.remedy : NULL,
        .accept = result != READY_UNKNOWN ? suggest_entry(row, out) : NULL,
        .is_accepted = row->accepted != NULL,
        .is_waivable = row->is_waivable,
        .is_note = is_note,
        .is_listed = row->state != GUARD_GO || row->accepted != NULL || is_note};
    if (needs_untested_login(row, out)) {
        finding->result = READY_GO;
        finding->text = READY_LIMITS_UNTESTED;
        finding->is_listed = false;
    }
    struct ready_planned *planned = planned_of(model, out, account, row->reason.subject);
    if (planned != NULL && finding->is_listed && plan == &out->plan) {
        finding->next = planned->first_finding;
        planned->first_finding = plan->count;
    }
}

/* The phrase with every waiver that the plan would need; NULL if a STOP cannot be waived. */
static const char *make_phrase(const struct plan *plan, const struct guard_report *report,
                               struct ready_facts *out)
{
    struct plan_waiver *waivers = alloc_zeroed(out->alloc, report->count + 1, sizeof(*waivers));
    struct strbuf phrase;
    size_t count = 0;
    bool is_refused = false;
    if (waivers == NULL) {
        out->has_failed = true;
        return NULL;
    }
    for (uint32_t i = 0; i < report->count; i++) {
        const struct guard_finding *row = &report->rows[i];
        if (row->state != GUARD_GO && row->day.outlook != OUTLOOK_UNOBSERVED) {
            is_refused = is_refused || !row->is_waivable;
            waivers[count].id = row->id;
            count += count == 0 || strcmp(waivers[count - 1].id, row->id) != 0 ? 1 : 0;
        }
    }
    strbuf_init(&phrase, out->alloc);
    plan_phrase(plan, waivers, count, &phrase);
    alloc_release(out->alloc, waivers, (report->count + 1) * sizeof(*waivers));
    const char *text = keep_end(out, &phrase);
    return is_refused ? NULL : text;
}

/* ---- the plan ---- */

static void take_streams(const struct model *model, const struct plan *plan,
                         struct ready_facts *out)
{
    for (uint32_t i = 0; i < plan->fate_count; i++) {
        struct ready_planned *planned =
            planned_of(model, out, plan->fates[i].account, plan->fates[i].stream);
        if (planned != NULL) {
            planned->is_judged = true;
        }
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        struct ready_planned *planned = planned_of(model, out, stream->account, stream->origin);
        if (planned != NULL) {
            planned->is_left_out = stream->lack != NULL;
            planned->sequence_gap = stream->lack == NULL ? stream->naming.gap.sequences : 0;
            planned->name_obstacle =
                ready_text(out, stream->lack != NULL ? stream->lack : stream->naming.obstacle);
        }
    }
}

/* Without the system account, the survey has only the number of a stream's consumers. */
static bool has_ephemerals(const struct ready_stream *origin, const struct estimate_stream *stream)
{
    return origin->has_ephemerals ||
           (origin->consumers_known == 0 && text_equal(origin->retention, "limits") &&
            origin->consumers > stream->consumer_count);
}

/* Which remedies would spare the waiting clients the copy? */
static void find_remedies(const struct plan_stream *planned, const struct estimate_stream *stream,
                          struct ready_recovery *recovery)
{
    bool is_large = planned->waiting != NULL; /* no version bridges a small stream */
    bool has_waiting_gets = stream_is_bucket(planned->origin) && !stream->bridges_gets;
    recovery->needs_upgrade = is_large && has_waiting_gets && stream_is_kv(planned->origin) &&
                              planned->recipe != RECIPE_IN_PLACE;
    recovery->needs_domains = !is_large || (has_waiting_gets && !recovery->needs_upgrade);
    for (struct json_list rows = json_list(json_span_text(planned->waiting), "");
         json_list_object(&rows);) {
        *(json_is_text(rows.item, "reason", PLAN_BRIDGE_NEEDS_NEWER) ? &recovery->needs_upgrade
                                                                     : &recovery->needs_domains) =
            true;
    }
}

static void take_recovery(struct ready_stream *origin, const struct plan_stream *planned,
                          const struct estimate_stream *stream, struct ready_facts *out)
{
    struct ready_recovery *recovery = &origin->planned.recovery;
    bool has_others = has_ephemerals(origin, stream);
    const struct estimate_time time = has_others ? stream->complete : stream->consumers;
    *recovery = (struct ready_recovery){.writes_ns = estimate_round(stream->writes.ns),
                                        .consumers_ns = estimate_round(time.ns),
                                        .is_partial = time.is_partial};
    if (stream->awaits_copy || (stream->is_copied && has_others)) {
        struct strbuf text;
        strbuf_init(&text, out->alloc);
        estimate_put_waiting(planned, stream, has_others, &text);
        recovery->waiting = keep_end(out, &text);
        find_remedies(planned, stream, recovery);
        recovery->needs_domains = recovery->needs_domains || has_others;
    } else if (stream->bridged_count > 0 || stream->bridges_gets) {
        recovery->unbridged_ns = estimate_round(stream->complete.ns);
    }
}

static void take_estimate(const struct model *model, const struct plan *plan,
                          struct ready_facts *out)
{
    struct estimate whole;
    struct estimate_stream *streams =
        estimate_streams(plan, &estimate_default_limits, out->alloc, &whole);
    out->plan.writes_ns = whole.writes.ns > 0 ? estimate_round(whole.writes.ns) : 0;
    out->plan.is_writes_partial = whole.writes.is_partial;
    out->has_failed = out->has_failed || (streams == NULL && plan->stream_count > 0);
    for (uint32_t i = 0; streams != NULL && i < plan->stream_count; i++) {
        struct ready_stream *origin =
            find_origin(model, out, plan->streams[i].account, plan->streams[i].origin);
        if (origin != NULL && streams[i].is_failed_over) {
            take_recovery(origin, &plan->streams[i], &streams[i], out);
        }
    }
    estimate_streams_free(plan, out->alloc, streams);
}

/* Evaluate the plan's guards, and add their findings to `into`. The caller ends the report. */
static void take_findings(const struct model *model, struct plan_facts facts,
                          const struct plan *plan, struct guard_report *report,
                          struct ready_plan *into, struct ready_facts *out)
{
    size_t most = out->account_count + 1;
    struct plan_usage *usages = alloc_zeroed(out->alloc, most, sizeof(*usages));
    size_t stores_bytes = (out->server_count + 1) * sizeof(struct server_store);
    struct server_store *stores = usages != NULL ? alloc_zeroed(out->alloc, stores_bytes, 1) : NULL;
    *report = (struct guard_report){0};
    if (stores == NULL) {
        alloc_release(out->alloc, usages, most * sizeof(*usages));
        out->has_failed = true;
        return;
    }
    facts.survey = out;
    facts.room =
        facts.logins.is_asked ? facts.room : room_of_survey(model, plan, out, usages, stores);
    guard_evaluate(model, &facts, plan, GUARD_ALL, out->alloc, report);
    for (uint32_t i = 0; i < report->count; i++) {
        add_finding(model, &report->rows[i], into, out);
    }
    into->state = READY_PLAN_MADE;
    into->has_logins = facts.logins.is_asked;
    out->has_failed = out->has_failed || report->has_failed;
    alloc_release(out->alloc, usages, most * sizeof(*usages));
    alloc_release(out->alloc, stores, stores_bytes);
}

static void take_plan(const struct model *model, const struct plan_facts *facts,
                      const struct plan *plan, struct ready_facts *out)
{
    AUTO(guard_report_end) struct guard_report report = {0};
    take_findings(model, *facts, plan, &report, &out->plan, out);
    take_streams(model, plan, out);
    take_estimate(model, plan, out);
    out->plan.removes_server = plan->peer_removal.is_planned;
    out->plan.confirm = make_phrase(plan, &report, out);
}

static enum ready_plan_state state_of_refusal(const struct model *model, const struct plan *plan)
{
    if (plan->to == NULL || !judge_has_reported(model, model_find_region(model, plan->to))) {
        return READY_PLAN_UNKNOWN;
    }
    for (uint32_t i = 0; i < plan->fate_count; i++) {
        if (plan->fates[i].action != FATE_PROMOTED && plan->fates[i].action != FATE_LEAVE_OUT) {
            return READY_PLAN_IMPOSSIBLE;
        }
    }
    return READY_PLAN_NEEDLESS;
}

/* The check `regions` has the cause, so it is not repeated. */
static void explain_no_primary(const struct model *model, struct ready_plan *out)
{
    uint32_t primary = model_roles(model).primary;
    if (view_topology_refusal(model) != NULL) {
        out->state = READY_PLAN_NEEDLESS;
        out->why = "this topology has no failover to plan";
    } else if (primary != ROW_NONE && judge_is_dying(&model->regions[primary])) {
        out->state = READY_PLAN_NEEDLESS;
        out->why = "the primary is silent already, so `farshore plan failover` shows the real plan";
    }
}

void forecast_make(const struct model *model, const struct plan_facts *facts,
                   const struct plan_request *request, struct ready_facts *out)
{
    out->plan = (struct ready_plan){.findings = out->plan.findings, .capacity = out->plan.capacity};
    out->reverse =
        (struct ready_plan){.findings = out->reverse.findings, .capacity = out->reverse.capacity};
    for (uint32_t i = 0; i < out->stream_count; i++) {
        out->streams[i].planned = (struct ready_planned){0};
    }
    if (forecast_primary(model) == NULL) {
        explain_no_primary(model, &out->plan);
        return;
    }
    AUTO(plan_destroy_at) struct plan *plan = plan_make(model, facts, request, out->alloc);
    if (plan == NULL || plan->has_failed) {
        out->has_failed = true;
    } else if (plan->lack != NULL) {
        out->plan.state = state_of_refusal(model, plan);
        out->plan.why = ready_text(out, plan->lack);
    } else {
        take_plan(model, facts, plan, out);
    }
    if (out->has_failed) { /* a finding may lack its texts */
        out->plan.state = READY_PLAN_UNKNOWN;
        out->plan.count = 0;
    }
}

bool forecast_reverse_request(const struct model *model, struct plan_request *request)
{
    const struct role_pair roles = model_roles(model);
    if (forecast_primary(model) == NULL || roles.standby == ROW_NONE ||
        !judge_answers(model, roles.standby) ||
        !roles_has_mirrors(model, roles.standby, roles.primary)) {
        return false;
    }
    request->from = model->regions[roles.standby].name;
    request->to = model->regions[roles.primary].name;
    request->is_without_dns = request->is_without_kubernetes = request->is_without_steps = true;
    return true;
}

void forecast_make_reverse(const struct model *model, const struct plan_facts *facts,
                           const struct plan_request *request, struct ready_facts *out)
{
    AUTO(plan_destroy_at) struct plan *plan = plan_make(model, facts, request, out->alloc);
    struct guard_report report;
    if (plan == NULL || plan->has_failed) {
        out->has_failed = true;
    } else if (plan->lack != NULL) {
        out->reverse.state = READY_PLAN_IMPOSSIBLE;
        out->reverse.why = ready_text(out, plan->lack);
    } else {
        take_findings(model, *facts, plan, &report, &out->reverse, out);
        guard_report_end(&report);
    }
    out->reverse.count = out->has_failed ? 0 : out->reverse.count;
}
