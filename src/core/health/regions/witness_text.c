/*
 * witness_text.c - names and details of witnesses, and which side of a verdict they are on.
 *
 * Rules: names are the contract of docs/reference/formats.md "Status": "connection REGION", "servers REGION", "gateway
 *        FROM->REGION" and so on; a detail says what was seen, not what follows from it.
 */
#include <string.h>

#include "core/model/wiring.h"
#include "core/util/line.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "witness_impl.h"

static void put_number(char *out, size_t out_bytes, int64_t number)
{
    char digits[NUMBER_TEXT_BYTES];
    number_print_u64(digits, number < 0 ? 0 : (uint64_t)number);
    line_add(out, out_bytes, digits);
}

static void put_parts(char *out, size_t out_bytes, const char *const *parts)
{
    out[0] = '\0';
    for (size_t i = 0; parts[i] != NULL; i++) {
        line_add(out, out_bytes, parts[i]);
    }
}

#define PUT(out, ...) put_parts((out), sizeof(out), TEXT_PARTS(__VA_ARGS__))

static void put_of(char *out, size_t out_bytes, int64_t count, int64_t of, const char *what)
{
    put_number(out, out_bytes, count);
    line_add(out, out_bytes, "/");
    put_number(out, out_bytes, of);
    line_add(out, out_bytes, what);
}

static void put_ago(const struct model *model, char *out, size_t out_bytes, const char *what,
                    int64_t mono_ns)
{
    char text[DURATION_TEXT_BYTES];
    line_add(out, out_bytes, what);
    if (mono_ns == NEVER) {
        line_add(out, out_bytes, "never");
        return;
    }
    duration_print_lag(text, model_age(model, mono_ns));
    line_add(out, out_bytes, text);
    line_add(out, out_bytes, " ago");
}

static const char *region_name(const struct model *model, uint32_t region)
{
    return region < model->region_count ? model->regions[region].name : "?";
}

static void name_of_witness(const struct model *model, uint32_t region,
                            const struct witness *witness, char out[WITNESS_NAME_BYTES])
{
    char name[WITNESS_NAME_BYTES];
    const char *here = region_name(model, region);
    const char *there = region_name(model, witness->source);
    const char *servers = model_has_system_account(model) ? "servers " : "account API ";
    name[0] = '\0';
    switch (witness->kind) {
    case WITNESS_CONNECTION:
        PUT(name, "connection ", here);
        break;
    case WITNESS_SERVERS:
        PUT(name, servers, here);
        break;
    case WITNESS_PROBE:
        PUT(name, "probe ", model->probes[witness->index].name);
        break;
    case WITNESS_WRITES:
        PUT(name, "writes ", there, witness->source == region ? "" : "->",
            witness->source == region ? "" : here);
        break;
    case WITNESS_LINK_OUT:
        PUT(name, wiring_link_name(model, region, witness->source), " ", here, "->", there);
        break;
    case WITNESS_SUBJECTS:
        PUT(name, "subjects ", here);
        break;
    case WITNESS_KUBERNETES:
        PUT(name, "kubernetes ", here);
        break;
    case WITNESS_RELAY:
        PUT(name, servers, here, " by another region");
        break;
    case WITNESS_STREAMS:
        PUT(name, "streams ", here);
        break;
    case WITNESS_REACH:
        PUT(name, "streams ", there, "->", here);
        break;
    case WITNESS_GATEWAY:
        PUT(name, wiring_link_name(model, region, witness->source), " ", there, "->", here);
        break;
    case WITNESS_MIRRORS:
        PUT(name, "mirrors ", there, "<-", here);
        break;
    case WITNESS_PEERS:
        PUT(name, "meta leader ", there, " of ", here);
        break;
    case WITNESS_OBSERVER:
        PUT(name, "observer");
        break;
    case WITNESS_CONTROL:
        PUT(name, "control ", model->probes[witness->index].name);
        break;
    case WITNESS_CANARY:
        PUT(name, "connection ", there);
        break;
    }
    text_copy(out, WITNESS_NAME_BYTES, name);
}

static void detail_of_probe(const struct probe_row *row, char *out, size_t out_bytes)
{
    bool has_answer = row->status > 0;
    line_add(out, out_bytes, name_of(&names_probe_result, row->result));
    if (has_answer) {
        line_add(out, out_bytes, " ");
        put_number(out, out_bytes, row->status);
    }
    if (row->detail != NULL) {
        line_add(out, out_bytes, ": ");
        line_add(out, out_bytes, row->detail);
    } else if (row->rtt_ns >= 0) {
        char text[DURATION_TEXT_BYTES];
        duration_print_lag(text, row->rtt_ns);
        line_add(out, out_bytes, " in ");
        line_add(out, out_bytes, text);
    }
}

static void detail_of_writes(const struct model *model, const struct witness *witness, char *out,
                             size_t out_bytes)
{
    if (witness->says == SAYS_SICK && witness->index == ROW_NONE) {
        line_add(out, out_bytes, "no quorum: only the leader responds on ");
        put_of(out, out_bytes, witness->count, witness->of, "");
        return;
    }
    put_of(out, out_bytes, witness->count, witness->of, " accept writes");
    if (witness->index != ROW_NONE) {
        const struct write_row *row = &model->writes[witness->index];
        line_add(out, out_bytes, "; ");
        line_add(out, out_bytes, row->subject);
        line_add(out, out_bytes, ": ");
        line_add(out, out_bytes, name_of(&names_write_result, row->result));
    }
}

static void detail_of_connection(const struct model *model, uint32_t region,
                                 const struct witness *witness, char *out, size_t out_bytes)
{
    const struct region_row *row = &model->regions[region];
    line_add(out, out_bytes, name_of(&names_conn_state, row->conn));
    if (reason_of_lost_connection(row->conn_reason) != NULL) {
        line_add(out, out_bytes, ": ");
        line_add(out, out_bytes, row->conn_reason);
    } else if (row->conn == CONN_UP && witness->says == SAYS_SILENT) {
        put_ago(model, out, out_bytes, ", last response ", witness->life_mono_ns);
    }
}

static void detail_of_gateway(const struct model *model, const struct witness *witness, char *out,
                              size_t out_bytes)
{
    put_of(out, out_bytes, witness->count, witness->of, " connected");
    if (witness->count > 0) {
        put_ago(model, out, out_bytes, ", last traffic ", witness->life_mono_ns);
    }
}

static void detail_of(const struct model *model, uint32_t region, const struct witness *witness,
                      char *out, size_t out_bytes)
{
    out[0] = '\0';
    switch (witness->kind) {
    case WITNESS_CONNECTION:
        detail_of_connection(model, region, witness, out, out_bytes);
        break;
    case WITNESS_CANARY:
        detail_of_connection(model, witness->source, witness, out, out_bytes);
        break;
    case WITNESS_SERVERS:
    case WITNESS_RELAY:
        if (model_has_system_account(model)) {
            put_of(out, out_bytes, witness->count, witness->of, " respond");
        } else {
            put_ago(model, out, out_bytes, "last response ", witness->life_mono_ns);
        }
        break;
    case WITNESS_STREAMS:
        put_of(out, out_bytes, witness->count, witness->of, " have a leader");
        break;
    case WITNESS_REACH:
        put_ago(model, out, out_bytes, "last response ", witness->life_mono_ns);
        break;
    case WITNESS_PROBE:
    case WITNESS_CONTROL:
        if (model->probes[witness->index].mono_ns == NEVER) {
            line_add(out, out_bytes, "no response yet");
        } else {
            detail_of_probe(&model->probes[witness->index], out, out_bytes);
        }
        break;
    case WITNESS_WRITES:
        detail_of_writes(model, witness, out, out_bytes);
        break;
    case WITNESS_LINK_OUT:
        line_add(out, out_bytes, "its outbound connections are down");
        break;
    case WITNESS_SUBJECTS:
        if (witness->index != ROW_NONE) {
            line_add(out, out_bytes, model->servers[witness->index].name);
            line_add(out, out_bytes, " still has old subjects: restart it");
        }
        break;
    case WITNESS_KUBERNETES:
        line_add(out, out_bytes, kube_api_text(kube_cluster_of(model, region)->api));
        break;
    case WITNESS_GATEWAY:
        detail_of_gateway(model, witness, out, out_bytes);
        break;
    case WITNESS_MIRRORS:
        put_ago(model, out, out_bytes, "last contact ", witness->life_mono_ns);
        break;
    case WITNESS_PEERS:
        put_of(out, out_bytes, witness->count, witness->of, " peers in contact");
        break;
    case WITNESS_OBSERVER:
        put_ago(model, out, out_bytes, "reported it up and cut off ", witness->sample_mono_ns);
        break;
    }
}

void witness_text(const struct model *model, uint32_t region, const struct witness *witness,
                  size_t number, struct witness_view *out)
{
    *out = (struct witness_view){
        .class = witness->class,
        .says = witness->says,
        .age_ns = witness->sample_mono_ns == NEVER ? -1 : model->mono_ns - witness->sample_mono_ns,
        .life_age_ns = witness->life_mono_ns == NEVER ? -1 : model->mono_ns - witness->life_mono_ns,
    };
    PUT(out->id, witness->class == CLASS_CONTROL ? "C" : "W");
    put_number(out->id, sizeof(out->id), (int64_t)number + 1);
    name_of_witness(model, region, witness, out->name);
    detail_of(model, region, witness, out->detail, sizeof(out->detail));
}

/* ---- sides ---- */

int witness_side(const struct witness *witness, enum verdict verdict)
{
    bool is_own = witness->class == CLASS_A;
    bool is_up = witness->says == SAYS_UP;
    bool is_life = is_up || witness->says == SAYS_SICK;
    if (witness->says == SAYS_NOTHING) {
        return 0;
    }
    if (witness->kind == WITNESS_KUBERNETES &&
        (verdict == VERDICT_PARTITION || verdict == VERDICT_UNREACHABLE)) {
        return 0; /* these are about the routes to NATS */
    }
    switch (verdict) {
    case VERDICT_OK:
        return is_up ? 1 : -1;
    case VERDICT_DEGRADED:
    case VERDICT_FLAPPING:
        return is_up ? 0 : 1;
    case VERDICT_SUSPECT:
    case VERDICT_DOWN:
    case VERDICT_RETIRED:
        return is_life ? -1 : 1;
    case VERDICT_PARTITION:
        return is_life == is_own ? 1 : -1;
    case VERDICT_UNREACHABLE:
        return is_life != is_own ? 1 : -1;
    case VERDICT_BLIND:
    case VERDICT_UNKNOWN:
        return 0;
    }
    return 0;
}

/* "W1 A connection rg1 SILENT (lost)"; false when it does not fit. */
static bool note_input(struct transition_row *row, const struct witness_view *view, bool is_first)
{
    bool has_detail = view->detail[0] != '\0';
    const char *const parts[] = {is_first ? "" : "; ",
                                 view->id,
                                 " ",
                                 name_of(&names_witness_class, view->class),
                                 " ",
                                 view->name,
                                 " ",
                                 name_of(&names_witness_says, view->says),
                                 has_detail ? " (" : "",
                                 view->detail,
                                 has_detail ? ")" : ""};
    size_t length = strlen(row->inputs);
    for (size_t p = 0; p < ARRAY_COUNT(parts); p++) {
        length += strlen(parts[p]);
    }
    if (length + TRANSITION_TAIL_BYTES > sizeof(row->inputs)) {
        return false;
    }
    for (size_t p = 0; p < ARRAY_COUNT(parts); p++) {
        line_add(row->inputs, sizeof(row->inputs), parts[p]);
    }
    return true;
}

/* What does not fit is counted. */
static void note_inputs(const struct model *model, uint32_t region, const struct witness *witnesses,
                        size_t count, struct transition_row *row)
{
    for (size_t i = 0; i < count; i++) {
        struct witness_view view;
        witness_text(model, region, &witnesses[i], i, &view);
        if (!note_input(row, &view, i == 0)) {
            line_add(row->inputs, sizeof(row->inputs), "; and ");
            put_number(row->inputs, sizeof(row->inputs), (int64_t)(count - i));
            line_add(row->inputs, sizeof(row->inputs), " more");
            return;
        }
    }
}

void witness_note_transition(struct model *model, uint32_t region, enum verdict before,
                             int64_t before_for_ns, const struct witness *witnesses, size_t count)
{
    if (model->transitions == NULL) {
        model->transitions = alloc_zeroed(model->alloc, TRANSITIONS, sizeof(*model->transitions));
    }
    if (model->transitions == NULL) {
        model->overflow.memory++;
        return;
    }
    struct transition_row *row = &model->transitions[model->transition_count++ % TRANSITIONS];
    struct verdict_view verdict;
    view_verdict(model, region, &verdict);
    *row = (struct transition_row){.region = region,
                                   .before = before,
                                   .after = model->regions[region].verdict,
                                   .confidence = verdict.confidence,
                                   .at_ns = model->at_ns,
                                   .before_for_ns = before_for_ns};
    note_inputs(model, region, witnesses, count, row);
}
