/*
 * arc_states.c - translates between the states of routing controls and the values of records.
 *
 * Rules: a record has the targets of every region whose control is On. With several controls On, or none, the records' routing
 *        policy decides what Route 53 answers, and the cluster does not know it: such a record never looks like one region's.
 * See:   tests/integration/dns/provider_arc.py
 */
#include "arc.h"

#include <string.h>

#include "farshore/core/formats/routing_control.h"

/* The value of a record while no control is On. Without a value it would count as a record that does not exist. */
#define ALL_OFF "all-controls-off"

static bool is_on(uint32_t states, size_t control)
{
    return (states >> control & 1) != 0;
}

static const char *state_name(uint32_t states, size_t control)
{
    return is_on(states, control) ? "On" : "Off";
}

static const struct arc_target *target_of(const struct arc_setup *setup,
                                          const struct record_set *set, size_t control)
{
    return arc_find_target(setup, set->name, set->type, setup->controls[control].region);
}

static enum fs_status fail_without_targets(const struct record_set *set, enum fs_status status,
                                           struct err *err)
{
    return err_set(err, status, "%s %s: the configuration has no targets for this record",
                   set->name, set->type);
}

/* For the journal: {"controls":{"rg1":"On","rg2":"Off"}} */
static void put_detail(struct strbuf *out, const struct arc_setup *setup, uint32_t states)
{
    struct json_out json = json_out_object(out);
    json_open(&json, "controls", '{');
    for (size_t i = 0; i < setup->control_count; i++) {
        json_text(&json, setup->controls[i].region, state_name(states, i));
    }
    json_close(&json, '}');
    json_close(&json, '}');
}

enum fs_status arc_sets_of(const struct arc_setup *setup, uint32_t states,
                           const struct record_set *wanted, size_t count, struct provider_sets *out,
                           struct err *err)
{
    struct set_draft draft;
    for (size_t i = 0; i < count; i++) {
        if (target_of(setup, &wanted[i], 0) == NULL) {
            return fail_without_targets(&wanted[i], ST_NOT_FOUND, err);
        }
    }
    TEXT_BUF(detail);
    put_detail(&detail, setup, states);
    const struct record_set about = {
        .ttl_s = -1, .how = HOW_ROUTING_CONTROL, .detail = detail.text};
    draft_begin(&draft, wanted, count);
    for (size_t i = 0; i < count; i++) {
        draft_describe(&draft, i, &about);
        if (states == 0) {
            draft_put(&draft, i, ALL_OFF, strlen(ALL_OFF));
        }
        for (size_t control = 0; control < setup->control_count; control++) {
            const struct arc_target *target = target_of(setup, &wanted[i], control);
            for (size_t k = 0; is_on(states, control) && k < target->value_count; k++) {
                draft_put(&draft, i, target->values[k], strlen(target->values[k]));
            }
        }
    }
    draft.has_failed = draft.has_failed || detail.has_failed;
    return draft_end(&draft, out, err);
}

static enum fs_status states_of_set(const struct arc_setup *setup, const struct record_set *set,
                                    uint32_t *out, struct err *err)
{
    size_t covered = 0;
    *out = 0;
    if (target_of(setup, set, 0) == NULL) {
        return fail_without_targets(set, ST_INVALID, err);
    }
    for (size_t control = 0; control < setup->control_count; control++) {
        const struct arc_target *target = target_of(setup, set, control);
        size_t found = 0;
        for (size_t k = 0; k < target->value_count; k++) {
            found += arc_has_value(set->values, set->value_count, target->values[k]) ? 1 : 0;
        }
        if (found == target->value_count) {
            *out |= UINT32_C(1) << control;
            covered += found;
        }
    }
    bool is_all_off = set->value_count == 1 &&
                      (strcmp(set->values[0], ALL_OFF) == 0 ||
                       strcmp(set->values[0], ALL_OFF ".") == 0); /* as a CNAME spells it */
    return covered == set->value_count || is_all_off
               ? ST_OK
               : err_set(err, ST_INVALID,
                         "%s: the values are not the targets of a region with a routing control",
                         set->name);
}

enum fs_status arc_states_of(const struct arc_setup *setup, const struct record_change *changes,
                             size_t count, uint32_t *before, uint32_t *after, struct err *err)
{
    for (size_t i = 0; i < count; i++) {
        uint32_t from = 0;
        uint32_t to = 0;
        TRY(states_of_set(setup, &changes[i].before, &from, err));
        TRY(states_of_set(setup, &changes[i].after, &to, err));
        if (to == 0) {
            return err_set(err, ST_INVALID, "%s: the change would turn every routing control Off",
                           changes[i].after.name);
        }
        if (i > 0 && (from != *before || to != *after)) {
            return err_set(err, ST_INVALID,
                           "%s and %s share their routing controls, so they must point to the "
                           "same region",
                           changes[0].after.name, changes[i].after.name);
        }
        *before = from;
        *after = to;
    }
    return ST_OK;
}

void arc_put_states(struct strbuf *out, const struct arc_setup *setup, uint32_t states)
{
    for (size_t i = 0; i < setup->control_count; i++) {
        strbuf_printf(out, "%s%s %s", i > 0 ? ", " : "", setup->controls[i].region,
                      state_name(states, i));
    }
}

void arc_put_update(struct strbuf *out, const struct arc_setup *setup, uint32_t states)
{
    struct json_out json = json_out_object(out);
    json_open(&json, "UpdateRoutingControlStateEntries", '[');
    for (size_t i = 0; i < setup->control_count; i++) {
        json_open(&json, NULL, '{');
        json_text(&json, "RoutingControlArn", setup->controls[i].arn);
        json_text(&json, "RoutingControlState", state_name(states, i));
        json_close(&json, '}');
    }
    json_close(&json, ']');
    json_close(&json, '}');
}
