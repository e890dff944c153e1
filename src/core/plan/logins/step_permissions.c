/*
 * step_permissions.c - check the subjects that steps declare against their logins' permissions.
 *
 * How:   most logins allow a request for every stream. That is tested once for each kind and login,
 *        so that a plan with thousands of steps does not read the allow lists thousands of times.
 * See:   tests/unit/core/guards/logins/test_guard_permissions.c
 */
#include "farshore/core/plan/plan_permissions.h"

#include "farshore/base/text.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/plan/plan_facts.h"
#include "farshore/core/plan/step_kind.h"

#define LOGIN_KINDS (SUBJECT_BY_SYS + 1)
#define NAME_BYTES 256

/* Choose the login that the API layer would use: the region's own, else another region's. */
static const struct login_permissions *find_login(const struct need_search *search,
                                                  enum subject_login by, const char *region,
                                                  const char *key)
{
    const struct login_permissions *found = NULL;
    for (size_t i = 0; i < search->login_count; i++) {
        const struct login_permissions *login = &search->logins[i];
        bool is_it = by == SUBJECT_BY_SYS ? login->account_key == NULL
                     : by == SUBJECT_BY_FIRST_APP
                         ? login->is_first
                         : key != NULL && text_equal(login->account_key, key);
        if (is_it && text_equal(login->region, region)) {
            return login;
        }
        found = is_it && found == NULL ? login : found;
    }
    return found;
}

static bool is_allowed(const struct login_permissions *login, const char *subject)
{
    return login->publish != NULL && permission_allows(json_span_text(login->publish), subject);
}

static void test_need(const struct need_search *search, const struct step_need *need)
{
    if (need->login != NULL && !is_allowed(need->login, need->subject)) {
        search->found(search->context, need);
    }
}

static bool allows_all(const struct login_permissions *login, enum subject_login by,
                       const struct step_subjects *declared)
{
    char subject[PERMISSION_SUBJECT_BYTES];
    for (const struct step_subject *entry = declared->list; entry->pattern != NULL; entry++) {
        if (entry->login == by && step_subject_fill(entry->pattern, NULL, subject) &&
            !is_allowed(login, subject)) {
            return false;
        }
    }
    return true;
}

static const char *read_name(const struct plan_step *step, const char *value, char out[NAME_BYTES])
{
    return json_get_text(json_span_text(plan_step_value(step, value)), "", out, NAME_BYTES) ? out
                                                                                            : NULL;
}

static void test_step(const struct need_search *search, const struct plan_step *step,
                      enum subject_login by, const struct login_permissions *login)
{
    char origin[NAME_BYTES], interim[NAME_BYTES], tail[NAME_BYTES];
    char subject[PERMISSION_SUBJECT_BYTES], trial[STREAM_NAME_BYTES];
    move_trial_name(step->stream != NULL ? step->stream : "", trial);
    const struct subject_names names = {.stream = step->stream,
                                        .expect = step->expect,
                                        .consumer = step->consumer != NULL ? step->consumer : "*",
                                        .account = plan_step_key(step),
                                        .origin = read_name(step, "origin", origin),
                                        .interim = read_name(step, PLAN_INTERIM, interim),
                                        .tail = read_name(step, PLAN_TAIL, tail),
                                        .trial = trial};
    /* A step that only waits, or adopts consumers not yet known, may send no request. */
    bool may_send_nothing = (step->is_read && step_kind_has(step->kind, STEP_SENDS)) ||
                            (step->kind == DO_ADOPT && step->consumer == NULL);
    for (const struct step_subject *entry = step_subjects_of(step->kind)->list;
         entry->pattern != NULL; entry++) {
        if (entry->login != by || !step_subject_fill(entry->pattern, &names, subject)) {
            continue;
        }
        bool is_chosen = entry->is_alternative && text_equal(step->subject, subject);
        if (is_chosen || !entry->is_alternative || step->subject == NULL) {
            test_need(search,
                      &(struct step_need){step, login, subject,
                                          is_chosen || (entry->is_required && !may_send_nothing)});
        }
    }
}

static void test_run(const struct need_search *search, const struct step_subjects *declared)
{
    for (const struct step_subject *entry = declared->list; entry->pattern != NULL; entry++) {
        const struct login_permissions *login =
            find_login(search, entry->login, search->lock_region, NULL);
        test_need(search, &(struct step_need){NULL, login, entry->pattern, entry->is_required});
    }
}

void plan_search_needs(const struct need_search *search, const struct plan_step *steps,
                       size_t count)
{
    const struct login_permissions *unlimited[PLAN_KINDS][LOGIN_KINDS] = {0};
    test_run(search, &step_subjects_of_run);
    if (search->has_lock_streams) {
        test_run(search, &step_subjects_of_regions);
    }
    for (const struct plan_step *step = steps; step < steps + count; step++) {
        const struct step_subjects *declared = step_subjects_of(step->kind);
        if (declared->is_optional && !search->includes_optional) {
            continue;
        }
        for (enum subject_login by = 0; by < LOGIN_KINDS; by++) {
            const struct login_permissions *login =
                find_login(search, by, step->region, plan_step_key(step));
            if (login == NULL || login == unlimited[step->kind][by]) {
                continue;
            }
            if (allows_all(login, by, declared)) {
                unlimited[step->kind][by] = login;
            } else {
                test_step(search, step, by, login);
            }
        }
    }
}

void plan_search_republished(const struct need_search *search, const struct plan_step *step,
                             const char *subjects)
{
    char subject[PERMISSION_SUBJECT_BYTES];
    const struct step_need need = {
        step, find_login(search, SUBJECT_BY_APP, step->region, plan_step_key(step)), subject,
        false};
    for (struct json_list list = json_list(json_span_text(subjects), "");
         json_list_string(&list);) {
        if (json_get_text(list.item, "", subject, sizeof(subject))) {
            test_need(search, &need);
        }
    }
}

void plan_describe_denied(const struct step_need *need, struct strbuf *out)
{
    strbuf_put_parts(out, (const char *const[]){
                              need->login->account_key != NULL ? "operator.app" : "operator.sys",
                              " in ", need->login->region, " may not publish to ", need->subject,
                              ", which ", need->step != NULL ? "the step " : "every run",
                              need->step != NULL ? need->step->id : "",
                              need->is_required ? " needs" : " may need", NULL});
}

bool plan_is_denied_to_system(const struct plan_logins *logins, const char *subject)
{
    for (size_t i = 0; i < logins->permission_count; i++) {
        const struct login_permissions *login = &logins->permissions[i];
        if (login->account_key == NULL && login->publish != NULL &&
            !permission_allows(json_span_text(login->publish), subject)) {
            return true;
        }
    }
    return false;
}
