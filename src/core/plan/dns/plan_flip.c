/*
 * plan_flip.c - steps that point each DNS record to its configured targets in a region.
 *
 * Why:   clients find their region by name. They must not be sent where no stream accepts writes,
 *        and a record must not get a value that the configuration lacks.
 * How:   one step for each provider, or for each record if the provider has no atomic batch. The
 *        body has each record as read and as desired; the driver overwrites only what was read. The
 *        value `details` has the driver's other data, and `restores` the earlier state to restore.
 *        The hash covers names, values, TTLs and the run whose state is restored.
 * Rules: a record that already points there is left alone. One that is unread, empty or without a
 *        target gets a `lack`, which the guards evaluate.
 * See:   actions/steps/dns/step_flip.c; guard_dns.c; docs/guide/dns.md "The DNS flip";
 *        tests/unit/core/plan/test_plan_flip.c
 */
#include <string.h>

#include "core/health/dns/standby_service.h"
#include "core/health/judge.h"
#include "core/plan/logins/plan_accounts.h"
#include "core/plan/plan_impl.h"
#include "core/util/store.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/routing_control.h"
#include "farshore/core/util/alias.h"
#include "farshore/core/views/view_dns.h"

/* ---- records ---- */

const char *plan_dns_points_to(const struct plan *plan)
{
    return plan_next_primary(plan);
}

bool plan_is_only_dns(const struct plan *plan)
{
    return plan->is_virtual || verb_has(plan->verb, VERB_ONLY_DNS);
}

bool plan_record_is_weighted(const struct plan_record *record)
{
    return text_equal(record->how, "weighted") || text_equal(record->how, "pool");
}

static bool is_same_name(const char *name, const char *typed)
{
    size_t length = strlen(typed);
    return strncmp(name, typed, length) == 0 &&
           (name[length] == '\0' || strcmp(name + length, ".") == 0);
}

/* A name that is given to flip selects its records of every type. */
static bool is_selected(const struct plan_request *request, const struct plan_record *record)
{
    bool is_named = !verb_has(request->verb, VERB_ONLY_DNS) || request->stream_count == 0;
    for (size_t i = 0; i < request->stream_count && !is_named; i++) {
        is_named = is_same_name(record->name, request->streams[i]);
    }
    return is_named;
}

static const struct plan_target *find_target(const struct plan_record *record, const char *region)
{
    for (size_t i = 0; i < record->target_count; i++) {
        if (strcmp(record->targets[i].region, region) == 0) {
            return &record->targets[i];
        }
    }
    return NULL;
}

/* A set as a JSON array; NULL for an empty one. */
static const char *keep_set(struct plan *plan, const char *const *values, size_t count)
{
    struct plan_array set = plan_array(plan);
    for (size_t i = 0; i < count; i++) {
        plan_array_add(&set, JSON_TEXT(NULL, values[i]));
    }
    return plan_array_end_if_any(&set);
}

/* An alias cannot become a plain record, or the reverse: it has no TTL or values of its own. */
static const char *lack_of_kind(struct plan *plan, const struct plan_record *record,
                                const struct plan_target *target)
{
    bool is_alias = text_equal(record->how, "alias");
    bool is_alone = is_alias || text_equal(record->how, "simple"); /* others have several sets */
    if (!is_alone || is_alias == alias_is(target->values[0])) {
        return NULL;
    }
    return JOIN(plan, is_alias ? "the record is an alias" : "the record is not an alias",
                ", but its target in ", target->region, is_alias ? " is not" : " is an alias",
                ": change the record by hand first");
}

static void take_health_note(struct plan *plan, const struct plan_record *record,
                             const struct plan_target *target, struct plan_lead *lead)
{
    const struct plan_warning *doubt =
        record->doubts != NULL && target != NULL ? &record->doubts[target - record->targets] : NULL;
    if (doubt != NULL && doubt->text[0] != '\0') {
        lead->is_unwell = doubt->is_unwell;
        lead->doubt = plan_keep(plan, doubt->text);
    }
    const struct plan_warning *current = record->current;
    if (current != NULL && current->answering != DNS_PAIR_NONE) {
        char text[DNS_PAIR_BYTES];
        const struct dns_pair pair = {.answering = current->answering, .why = current->text};
        lead->answering = dns_pair_explain(&pair, NULL, text);
        lead->health = plan_keep(plan, text);
    } else if (current != NULL && current->is_unwell) {
        lead->health = plan_keep(plan, current->text);
    }
    lead->is_diverted = current != NULL && current->is_unwell;
}

/* Report now what the provider would otherwise refuse after all streams have moved. */
static const char *lack_of(struct plan *plan, const struct plan_record *record,
                           const struct plan_lead *lead, const struct plan_target *target)
{
    if (record->why != NULL) {
        return JOIN(plan, "cannot read the record: ", record->why);
    }
    if (lead->after == NULL) {
        return JOIN(plan, "no target in ", plan_dns_points_to(plan), " is configured");
    }
    if (lead->before == NULL) {
        return JOIN(plan, record->provider, " has no such record: create it by hand first");
    }
    const char *kind = lack_of_kind(plan, record, target);
    if (kind != NULL) {
        return kind;
    }
    const char *lack = record->lacks != NULL ? record->lacks[target - record->targets] : NULL;
    return lack != NULL && strcmp(lead->before, lead->after) != 0
               ? JOIN(plan, record->provider, " cannot point it to the target: ", lack)
               : NULL;
}

/* NULL: the history was not read, or the record has no such target. */
static const struct plan_restore *find_restore(const struct plan *plan,
                                               const struct plan_record *record)
{
    const struct plan_target *target = find_target(record, plan_dns_points_to(plan));
    return target != NULL && record->restores != NULL ? &record->restores[target - record->targets]
                                                      : NULL;
}

static void add_lead(struct plan_ctx *ctx, const struct plan_record *record)
{
    struct plan *plan = ctx->plan;
    const struct plan_target *target = find_target(record, plan_dns_points_to(plan));
    struct plan_lead *lead = table_add(plan->alloc, (void **)&plan->leads, &plan->lead_count,
                                       &plan->capacities[2], sizeof(*plan->leads));
    if (lead == NULL) {
        plan->has_failed = true;
        return;
    }
    lead->name = plan_keep(plan, record->name);
    lead->type = plan_keep(plan, record->type);
    lead->provider = plan_keep(plan, record->provider);
    lead->before = keep_set(plan, record->values, record->value_count);
    lead->after = target != NULL ? keep_set(plan, target->values, target->value_count) : NULL;
    lead->how = record->how != NULL ? plan_keep(plan, record->how) : NULL;
    lead->ttl_s = record->ttl_s;
    lead->age_ns = record->age_ns;
    lead->is_compared = record->is_compared;
    lead->is_alias = record->value_count > 0 && alias_is(record->values[0]);
    lead->lack = lack_of(plan, record, lead, target);
    take_health_note(plan, record, target, lead);
    lead->is_there = lead->lack == NULL && text_equal(lead->before, lead->after);
    lead->pins = lead->lack == NULL && !lead->is_there && text_equal(record->how, "failover") &&
                 record->switch_id == NULL;
    uint32_t region =
        ctx->model != NULL ? model_find_region(ctx->model, plan_dns_points_to(plan)) : ROW_NONE;
    lead->is_to_primary = region != ROW_NONE && ctx->model->regions[region].role == ROLE_PRIMARY;
}

static bool is_same_record(const struct plan_lead *lead, const struct plan_record *record)
{
    return strcmp(lead->name, record->name) == 0 && strcmp(lead->type, record->type) == 0 &&
           strcmp(lead->provider, record->provider) == 0;
}

static const struct plan_lead *find_lead(const struct plan *plan, const struct plan_record *record)
{
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        if (is_same_record(&plan->leads[i], record)) {
            return &plan->leads[i];
        }
    }
    return NULL;
}

/* A health check switches all of its records at once, so the plan must move all of them or none. */
static void check_switch(struct plan_ctx *ctx, struct plan_lead *lead)
{
    const struct plan_facts *facts = ctx->facts;
    struct plan *plan = ctx->plan;
    const char *id = plan_find_record(facts, lead)->switch_id;
    for (size_t i = 0; id != NULL && lead_will_change(lead) && i < facts->record_count; i++) {
        const struct plan_record *other = &facts->records[i];
        const struct plan_lead *along =
            text_equal(other->switch_id, id) ? find_lead(plan, other) : lead;
        if (along == NULL || !lead_will_change(along)) {
            lead->lack =
                JOIN(plan, "its health check ", id, " also switches ", other->name, " ",
                     other->type, ", which this plan does not point to ", plan_dns_points_to(plan));
        }
    }
}

static void take_restore(struct plan_ctx *ctx, struct plan_lead *lead)
{
    struct plan *plan = ctx->plan;
    const struct plan_restore *restore = find_restore(plan, plan_find_record(ctx->facts, lead));
    if (restore == NULL || !lead_will_change(lead) || restore->text[0] == '\0') {
        return;
    }
    /* Older releases swapped a pair's roles. Such a copy would not keep clients in the standby. */
    if (lead->pins && !lead->is_to_primary) {
        return;
    }
    lead->restore_text = plan_keep(plan, restore->text);
    lead->has_restore_warning = restore->is_warning;
    if (restore->run != NULL) {
        lead->pins = false;
        lead->restore_run = plan_keep(plan, restore->run);
        lead->after = keep_set(plan, restore->values, restore->value_count);
    }
}

/* A provider's routing controls also move all of its records at once. */
static void check_controls(struct plan_ctx *ctx, struct plan_lead *lead)
{
    struct plan *plan = ctx->plan;
    bool has_controls = text_equal(lead->how, HOW_ROUTING_CONTROL);
    for (size_t i = 0; has_controls && lead_will_change(lead) && i < ctx->facts->record_count;
         i++) {
        const struct plan_record *other = &ctx->facts->records[i];
        if (strcmp(other->provider, lead->provider) == 0 && find_lead(plan, other) == NULL) {
            lead->lack = JOIN(plan, "its routing controls also move ", other->name, " ",
                              other->type, ": flip all records of ", lead->provider, " together");
        }
    }
}

void plan_take_leads(struct plan_ctx *ctx)
{
    const struct plan_facts *facts = ctx->facts;
    const struct plan_request *request = ctx->request;
    struct plan *plan = ctx->plan;
    /* If only some streams move, DNS stays with the others. */
    bool is_partial = !verb_has(plan->verb, VERB_ONLY_DNS) && request->stream_count > 0;
    if (!verb_has(plan->verb, VERB_CHANGES_DNS) || request->is_without_dns || is_partial) {
        return;
    }
    for (size_t i = 0; i < facts->record_count; i++) {
        if (is_selected(request, &facts->records[i])) {
            add_lead(ctx, &facts->records[i]);
        }
    }
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        check_switch(ctx, &plan->leads[i]);
        check_controls(ctx, &plan->leads[i]);
        take_restore(ctx, &plan->leads[i]);
    }
}

/* ---- the streams that accept writes ---- */

static void add_writer(struct plan_ctx *ctx, const struct stream_row *row, enum writer_state state)
{
    struct plan *plan = ctx->plan;
    struct plan_stream *stream = plan_new_stream(plan);
    if (stream == NULL) {
        return;
    }
    *stream = (struct plan_stream){
        .account = plan_keep(plan, row->account),
        .origin = plan_keep(plan, row->stream),
        .loss = {.is_known = true, .sample_age_ns = -1},
        .lack = state == WRITER_MIRROR   ? "the stream is still a mirror: promote it"
                : state == WRITER_FENCED ? "the stream is fenced: unfence it"
                                         : plan_obstacle_of_login(ctx, row->account),
        .is_promoted = state == WRITER_READY,
        .config_age_ns = -1};
    stream->mirror = stream->successor = stream->origin;
    stream->origin_region = stream->mirror_region = plan->strategy->scope(plan->to);
    stream->subjects = row->subject != NULL ? ONE_SUBJECT(plan, row->subject)
                                            : "[]"; /* cannot be probed; a guard reports that */
}

void plan_take_writers(struct plan_ctx *ctx)
{
    const struct model *model = ctx->model;
    struct plan *plan = ctx->plan;
    /* The clients of a healthy standby write to the other region's streams, so those are probed. */
    uint32_t region = standby_serves(model, ctx->to) ? dns_home(model) : ctx->to;
    bool is_guessed = writers_are_guessed(model, region);
    for (uint32_t i = 0; i < model->stream_count; i++) {
        enum writer_state state = writer_state_of(model, i, region, is_guessed);
        if (state != WRITER_NONE) {
            add_writer(ctx, &model->streams[i], state);
        }
    }
    table_sort(plan->streams, plan->stream_count, sizeof(*plan->streams), plan_is_origin_before);
    plan_name_streams(plan);
}

/* ---- steps ---- */

/* The earlier state that the record's change restores; NULL none. */
static const struct plan_restore *restore_of(const struct plan_ctx *ctx,
                                             const struct plan_lead *lead)
{
    return lead->restore_run != NULL ? find_restore(ctx->plan, plan_find_record(ctx->facts, lead))
                                     : NULL;
}

static void add_record(const struct plan_ctx *ctx, struct plan_array *records,
                       const struct plan_lead *lead, bool is_undo)
{
    const struct plan_restore *restore = is_undo ? NULL : restore_of(ctx, lead);
    PLAN_ARRAY_ADD(records, JSON_TEXT("name", lead->name), JSON_TEXT("type", lead->type),
                   JSON_INT("ttl_s", lead->ttl_s),
                   JSON_RAW("before", is_undo ? lead->after : lead->before),
                   JSON_RAW("after", is_undo ? lead->before : lead->after),
                   JSON_IF(restore != NULL, JSON_INT("after_ttl_s", restore->ttl_s)),
                   JSON_IF(restore != NULL, JSON_TEXT("restore", restore->run)));
}

/* Do both records belong to one step? */
static bool is_together(const struct plan_ctx *ctx, size_t a, size_t b)
{
    const struct plan_lead *leads = ctx->plan->leads;
    return a == b || (strcmp(leads[a].provider, leads[b].provider) == 0 &&
                      plan_find_record(ctx->facts, &leads[a])->is_atomic &&
                      plan_find_record(ctx->facts, &leads[b])->is_atomic);
}

/* Does the step of the record `first` change this one? */
static bool is_in_step(const struct plan_ctx *ctx, size_t first, size_t at)
{
    return lead_will_change(&ctx->plan->leads[at]) && is_together(ctx, first, at);
}

const struct plan_record *plan_find_record(const struct plan_facts *facts,
                                           const struct plan_lead *lead)
{
    static const struct plan_record none;
    for (size_t i = 0; i < facts->record_count; i++) {
        if (is_same_record(lead, &facts->records[i])) {
            return &facts->records[i];
        }
    }
    return &none;
}

static bool is_restoring(const struct plan_ctx *ctx, size_t first)
{
    const struct plan *plan = ctx->plan;
    for (size_t i = first; i < plan->lead_count; i++) {
        if (plan->leads[i].restore_run != NULL && is_together(ctx, first, i)) {
            return true;
        }
    }
    return false;
}

/* The template of the step's request, or with is_undo of the request that undoes it. */
static const char *print_body(struct plan_ctx *ctx, size_t first, bool is_undo)
{
    struct plan *plan = ctx->plan;
    struct plan_array records = plan_array(plan);
    for (size_t i = first; i < plan->lead_count; i++) {
        if (is_in_step(ctx, first, i)) {
            add_record(ctx, &records, &plan->leads[i], is_undo);
        }
    }
    return PLAN_JSON(
        plan, JSON_TEXT("provider", plan->leads[first].provider),
        JSON_RAW("records", plan_array_end(&records)),
        JSON_IF(!is_undo, JSON_RAW("details", "{details}")),
        JSON_IF(!is_undo && is_restoring(ctx, first), JSON_RAW("restores", "{restores}")));
}

static const char *print_details(struct plan_ctx *ctx, size_t first)
{
    struct plan_array details = plan_array(ctx->plan);
    for (size_t i = first; i < ctx->plan->lead_count; i++) {
        if (is_in_step(ctx, first, i)) {
            const char *detail = plan_find_record(ctx->facts, &ctx->plan->leads[i])->detail;
            plan_array_add(&details, JSON_RAW(NULL, detail != NULL ? detail : "null"));
        }
    }
    return plan_array_end(&details);
}

static const char *print_restores(struct plan_ctx *ctx, size_t first)
{
    struct plan_array restores = plan_array(ctx->plan);
    for (size_t i = first; i < ctx->plan->lead_count; i++) {
        if (!is_in_step(ctx, first, i)) {
            continue;
        }
        const struct plan_restore *restore = restore_of(ctx, &ctx->plan->leads[i]);
        if (restore == NULL) {
            plan_array_add(&restores, JSON_RAW(NULL, "{}"));
            continue;
        }
        bool has_note = restore->note != NULL && restore->note[0] != '\0';
        PLAN_ARRAY_ADD(&restores, JSON_IF(has_note, JSON_TEXT("note", restore->note)),
                       JSON_RAW("detail", restore->detail != NULL ? restore->detail : "null"));
    }
    return plan_array_end(&restores);
}

/* "api.example.org. A and 2 more" */
static const char *name_records(struct plan_ctx *ctx, size_t first)
{
    struct plan *plan = ctx->plan;
    char more[NUMBER_TEXT_BYTES];
    int64_t count = 0;
    for (size_t i = first; i < plan->lead_count; i++) {
        count += is_in_step(ctx, first, i) ? 1 : 0;
    }
    number_print_i64(more, count - 1);
    return JOIN(plan, plan->leads[first].name, " ", plan->leads[first].type,
                count > 1 ? " and " : "", count > 1 ? more : "", count > 1 ? " more" : "");
}

/* A DNS provider points records at a region, if they still are what was read. */
DEFINE_STEP_KIND(flip, STEP_SENDS, STEP_KEEPS_META, STEP_REVERSIBLE,
                 .traits = STEP_CHANGES_DNS | STEP_AFTER_STREAMS, .non_stream_prefix = "flip.");

static void add_flip(struct plan_ctx *ctx, size_t first)
{
    struct plan *plan = ctx->plan;
    const struct plan_lead *lead = &plan->leads[first];
    const struct plan_record *record = plan_find_record(ctx->facts, lead);
    const char *switch_id = record->switch_id;
    const char *target = plan_dns_points_to(plan);
    const char *id = record->is_atomic
                         ? JOIN(plan, "flip.", lead->provider)
                         : JOIN(plan, "flip.", lead->provider, ".", lead->name, lead->type);
    struct plan_step *step =
        STEP_IN(ctx, target, DO_FLIP, id, "point ", name_records(ctx, first), " to ", target,
                " via ", lead->provider, switch_id != NULL ? ": every name with health check " : "",
                switch_id != NULL ? switch_id : "");
    step->body = print_body(ctx, first, false);
    step->expect = lead->provider;
    step_add_json(plan, step, "details", print_details(ctx, first));
    if (is_restoring(ctx, first)) {
        step_add_json(plan, step, "restores", print_restores(ctx, first));
    }
    step->undo = JOIN(plan, "flip DNS back to ", plan_next_standby(plan),
                      switch_id != NULL ? ", or invert that health check again"
                      : text_equal(lead->how, HOW_ROUTING_CONTROL)
                          ? "; the controls' states are saved next to the journal"
                          : "; a backup of the zone is saved next to the journal");
    step->undo_body = print_body(ctx, first, true);
}

void plan_show_request(struct plan *plan, size_t step, const char *request)
{
    plan->steps[step].request = plan_keep(plan, request);
}

void plan_add_cutover(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    plan_add_kube_steps(ctx, STEP_BESIDE_STREAMS);
    plan_add_custom(ctx, CUSTOM_BEFORE_DNS);
    for (size_t i = 0; i < plan->lead_count; i++) {
        size_t first = 0; /* the first record of the same step */
        while (first < i &&
               !(lead_will_change(&plan->leads[first]) && is_together(ctx, first, i))) {
            first++;
        }
        if (lead_will_change(&plan->leads[i]) && first == i) {
            add_flip(ctx, i);
        }
    }
    plan_add_kube_steps(ctx, STEP_AFTER_STREAMS);
}

/* ---- a flip by itself ---- */

static const char *lack_of_name(const struct plan_ctx *ctx)
{
    const struct plan_request *request = ctx->request;
    struct plan *plan = ctx->plan;
    for (size_t i = 0; i < request->stream_count; i++) {
        size_t at = 0;
        while (at < plan->lead_count && !is_same_name(plan->leads[at].name, request->streams[i])) {
            at++;
        }
        if (at == plan->lead_count) {
            return JOIN(plan, "`dns.records` has no record named ",
                        plan_keep_clean(plan, request->streams[i]));
        }
    }
    return NULL;
}

static void add_flip_steps(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    const struct plan_lead *diverted = NULL;
    uint32_t there = 0;
    for (uint32_t i = plan->lead_count; i-- > 0;) {
        there += plan->leads[i].is_there ? 1 : 0;
        diverted = plan->leads[i].is_diverted ? &plan->leads[i] : diverted;
    }
    if (ctx->facts->record_count == 0) {
        plan->lack = "cannot flip DNS: `dns.records` is not configured";
    } else {
        plan->lack = lack_of_name(ctx);
    }
    if (plan->lack == NULL && there == plan->lead_count &&
        (plan->kube == NULL || !plan->kube->is_unfinished)) {
        plan->lack = diverted == NULL
                         ? JOIN(plan, "every DNS record already points to ", plan->to)
                         : JOIN(plan, "a flip cannot bring clients to ", plan->to, ": ",
                                diverted->name, " has that region's values, but ", diverted->health,
                                ". Repair the endpoint or its health check, or move the streams");
    }
    if (plan->lack == NULL) {
        plan_add_checks(ctx);
        plan_add_cutover(ctx);
    }
}

const struct verb verb_flip = {
    .traits = VERB_CHANGES_DNS | VERB_ONLY_DNS,
    .select = plan_take_writers,
    .add_steps = add_flip_steps,
    .help = "point DNS to the region --to",
    .form_help = "form: point DNS to a region",
    .button = "Flip DNS",
    .undo = "flip to the other region, once its streams accept writes",
};

/* ---- a failover of virtual streams ---- */

void plan_take_virtual(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    plan->is_virtual = true;
    plan->keeps_names = false; /* no stream is renamed */
    plan->strategy = plan->strategy->without_names;
    if (ctx->request->stream_count + ctx->request->excepted_count + ctx->request->mirror_count >
        0) {
        plan->lack = "a failover of virtual streams only flips DNS: leave out --streams, --except "
                     "and --mirror";
        return;
    }
    plan_take_writers(ctx);
    plan_take_inventory(ctx);
    if (plan->stream_count == 0) {
        plan->lack = JOIN(plan, "no virtual stream in ", plan->to, " is known to accept writes");
    }
}

/* Without records the plan still shows the loss and probes the streams, for clients that move by
 * other means. */
void plan_add_virtual(struct plan_ctx *ctx)
{
    plan_add_custom(ctx, CUSTOM_BEFORE_FENCE);
    plan_add_kube_steps(ctx, STEP_BEFORE_STREAMS);
    if (ctx->plan->lead_count > 0) {
        add_flip_steps(ctx);
    } else {
        plan_add_checks(ctx);
        plan_add_cutover(ctx);
    }
}
