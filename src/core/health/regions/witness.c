/*
 * witness.c - the witnesses (health signals) of a region, from the model's samples.
 *
 * Why:   the verdict, the screen and the record all use the same list of named witnesses.
 * How:   class A first, then every other region, then third parties. An arbiter is class C.
 * Rules: samples from before this process was suspended are ignored. A connected gateway is no sign
 *        of life, because a black hole looks connected for about 30 s; only its traffic is. A
 *        region that is suspect, or has just returned, does not report on others.
 * See:   verdict.c, witness_link.c; tests/unit/core/health/test_witness.c
 */
#include "farshore/core/health/witness.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/health/promotion/subject_drift.h"
#include "core/health/stream_life.h"
#include "core/health/stream_quorum.h"
#include "core/model/wiring.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/login_refusal.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"
#include "witness_impl.h"

/* A probe that hangs ends by its own time-out before this. */
#define RECONNECT_NS (700 * NS_PER_MS)
#define PROBE_FRESH_NS (5 * NS_PER_S)
#define REPORT_FRESH_NS (15 * NS_PER_S) /* the observer's heartbeat is read every 10 s */
#define FIRST_REPLIES_NS (200 * NS_PER_MS)
#define REPLICAS_USUAL 3
#define OBSERVER_SOURCE (WITNESS_THIRD + 31)

int64_t witness_fresh_ns(const struct model *model)
{
    return model->interval_ns / 2 * LIFE_HALVES;
}

bool witness_is_refilling(const struct model *model)
{
    return model->refill_mono_ns != NEVER &&
           model_age(model, model->refill_mono_ns) <= MISSES * model->interval_ns;
}

int64_t witness_since_refill(const struct model *model, int64_t mono_ns)
{
    bool is_before = model->refill_mono_ns != NEVER && mono_ns < model->refill_mono_ns;
    return is_before ? NEVER : mono_ns;
}

bool witness_is_within(const struct model *model, int64_t mono_ns, int64_t age_ns)
{
    return mono_ns != NEVER && model_age(model, mono_ns) <= age_ns;
}

struct witness *witness_add(struct witness *out, size_t *count, size_t most, enum witness_kind kind,
                            enum witness_class class, uint32_t source)
{
    if (*count == most) {
        return NULL;
    }
    struct witness *witness = &out[(*count)++];
    *witness = (struct witness){.kind = kind,
                                .class = class,
                                .source = source,
                                .index = ROW_NONE,
                                .sample_mono_ns = NEVER,
                                .life_mono_ns = NEVER};
    return witness;
}

/* ---- class A ---- */

/* True if the process that handed the servers over had lost this one, but not all of its region. */
static bool was_lost_before(const struct model *model, const struct server_row *row)
{
    for (uint32_t i = 0; row->past_mono_ns != NEVER && i < model->server_count; i++) {
        const struct server_row *other = &model->servers[i];
        if (other->region == row->region &&
            other->past_mono_ns > row->past_mono_ns + MISSES * model->interval_ns) {
            return true;
        }
    }
    return false;
}

/*
 * True if another server has only just named this server, whose response may be in flight. A region that
 * responds must not look whole without a server that is already reported as missing.
 */
static bool awaits_first_reply(const struct model *model, const struct server_row *row)
{
    if (row->state != SERVER_UNKNOWN ||
        !witness_is_within(model, row->since.mono_ns, witness_fresh_ns(model))) {
        return false;
    }
    return !judge_answers(model, row->region) ||
           !(was_lost_before(model, row) || judge_lacks_contact(model, row));
}

/*
 * The servers that the region's streams need, beyond those that are known by name. A server that restarted
 * alone names none of its peers.
 */
static uint32_t count_unnamed(const struct model *model, uint32_t region, uint32_t named)
{
    int64_t replicas = 0;
    if (named == 0 || named >= REPLICAS_USUAL || model->meta.size <= model->server_order_count ||
        !model_has_system_account(model) || wiring_is_stretched(model)) {
        return 0;
    }
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account != NULL && row->region == region && row->gone_mono_ns == NEVER) {
            replicas = wide_later(replicas, wide_later(row->traits.replicas, row->replicas));
        }
    }
    return (uint32_t)wide_clamp(replicas - named, 0, SPLIT_SERVERS);
}

struct awaited {
    uint32_t named, unvouched;
    bool is_early; /* the region has only just begun to respond */
};

static struct awaited find_awaited(const struct model *model, uint32_t region)
{
    struct awaited out = {.is_early = true};
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region != region) {
            continue;
        }
        out.named++;
        out.unvouched += awaits_first_reply(model, row) && !judge_has_contact(model, row) ? 1 : 0;
        out.is_early =
            out.is_early && witness_is_within(model, row->since.mono_ns, witness_fresh_ns(model));
    }
    return out;
}

/*
 * A server is known only by its reply, and a region's replies to the first request come one by one. More may
 * follow, unless every member of the meta group is known.
 */
static bool may_have_more_replies(const struct model *model, uint32_t region, uint32_t named)
{
    bool knows_all = model->meta.size > 0 && model->meta.size <= model->server_order_count;
    if (named >= REPLICAS_USUAL || knows_all || !model_has_system_account(model) ||
        model->regions[region].verdict != VERDICT_UNKNOWN) {
        return false;
    }
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region == region && witness_is_within(model, row->id_mono_ns, FIRST_REPLIES_NS)) {
            return true;
        }
    }
    return false;
}

bool witness_awaits_servers(const struct model *model, uint32_t region)
{
    const struct awaited awaited = find_awaited(model, region);
    return awaited.unvouched > 0 || may_have_more_replies(model, region, awaited.named) ||
           (awaited.is_early && count_unnamed(model, region, awaited.named) > 0);
}

bool witness_has_new_replies(const struct model *model, uint32_t region)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region == region && row->state == SERVER_UP &&
            row->last_mono_ns < model->regions[region].since.mono_ns) {
            return false;
        }
    }
    return true;
}

struct replies witness_replies(const struct model *model, uint32_t region, bool direct_only)
{
    struct replies received = {.newest_mono_ns = NEVER, .bye_mono_ns = NEVER};
    int64_t fresh_ns = MISSES * model->interval_ns;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region != region || awaits_first_reply(model, row)) {
            continue;
        }
        int64_t last =
            witness_since_refill(model, direct_only ? row->own_mono_ns : row->last_mono_ns);
        received.known++;
        received.gone += row->state == SERVER_GONE ? 1 : 0;
        if (row->state == SERVER_GONE && row->bye_mono_ns > received.bye_mono_ns) {
            received.bye_mono_ns = row->bye_mono_ns;
        }
        received.away += row->state != SERVER_UP ? 1 : 0;
        received.up += row->state == SERVER_UP && witness_is_within(model, last, fresh_ns) ? 1 : 0;
        received.disabled += row->state == SERVER_UP && row->is_disabled ? 1 : 0;
        received.newest_mono_ns = last > received.newest_mono_ns ? last : received.newest_mono_ns;
    }
    if (received.up > 0 && received.known < REPLICAS_USUAL) {
        const struct awaited awaited = find_awaited(model, region);
        uint32_t unnamed = awaited.is_early ? 0 : count_unnamed(model, region, awaited.named);
        received.known += unnamed;
        received.away += unnamed;
    }
    return received;
}

bool witness_is_minority(const struct replies *received)
{
    return received->known >= 3 && received->up > 0 && received->up < received->known / 2 + 1;
}

bool witness_is_direct(const struct region_row *row)
{
    return row->is_configured && (row->conn != CONN_NONE || row->conn_reason == NULL);
}

bool witness_has_failed(const struct region_row *row)
{
    return row->conn == CONN_LOST || (row->conn == CONN_CONNECTING &&
                                      (row->conn_mono_ns != NEVER || row->conn_reason != NULL));
}

bool witness_is_login_wrong(const struct region_row *row)
{
    return row->conn == CONN_UP && row->conn_reason != NULL;
}

static bool is_login_refused(const struct region_row *row)
{
    return witness_has_failed(row) && login_refusal_of(row->conn_reason) != LOGIN_NOT_REFUSED;
}

bool witness_is_any_login_refused(const struct model *model)
{
    for (uint32_t i = 0; i < model->region_count; i++) {
        if (is_login_refused(&model->regions[i])) {
            return true;
        }
    }
    return false;
}

const char *witness_login_fault(const struct region_row *row)
{
    return witness_is_login_wrong(row) || is_login_refused(row) ? row->conn_reason : NULL;
}

static void set_connection(const struct model *model, const struct region_row *row,
                           const struct replies *received, struct witness *out)
{
    int64_t fresh_ns = witness_fresh_ns(model);
    int64_t conn_mono_ns = witness_since_refill(model, row->conn_mono_ns);
    bool is_new = witness_is_within(model, conn_mono_ns, fresh_ns);
    bool is_met = row->is_met && !witness_is_login_wrong(row);
    out->sample_mono_ns =
        received->newest_mono_ns > conn_mono_ns ? received->newest_mono_ns : conn_mono_ns;
    if (row->conn == CONN_UP) {
        /* Signs of life are the server's INFO, and later its replies. */
        out->life_mono_ns = is_met ? out->sample_mono_ns : received->newest_mono_ns;
        bool has_responded =
            (is_new && is_met) || witness_is_within(model, received->newest_mono_ns, fresh_ns);
        bool is_open = is_new || witness_is_login_wrong(row); /* too early, or a login fault */
        out->says = has_responded ? SAYS_UP : is_open ? SAYS_NOTHING : SAYS_SILENT;
    } else {
        out->life_mono_ns = received->newest_mono_ns;
        out->says = witness_has_failed(row) ? SAYS_SILENT : SAYS_NOTHING;
    }
}

static void set_servers(const struct model *model, const struct region_row *row,
                        const struct replies *received, struct witness *out)
{
    int64_t fresh_ns = witness_fresh_ns(model);
    out->is_main = true;
    out->count = received->up;
    out->of = received->known;
    out->sample_mono_ns = received->newest_mono_ns;
    out->life_mono_ns = received->newest_mono_ns;
    bool could_answer = !witness_is_direct(row) || witness_has_failed(row) ||
                        (row->conn == CONN_UP && !witness_is_login_wrong(row) &&
                         !witness_is_within(model, row->conn_mono_ns, fresh_ns));
    bool has_responded =
        received->up > 0 && witness_is_within(model, received->newest_mono_ns, fresh_ns);
    if (!has_responded) {
        bool was_known =
            received->known > 0 || row->conn == CONN_UP || witness_is_relayed(model, row);
        out->says = could_answer && was_known ? SAYS_SILENT : SAYS_NOTHING;
    } else if (received->up < received->known && witness_is_refilling(model)) {
        out->says = SAYS_NOTHING; /* the missing servers may not have been polled yet */
    } else {
        /* Just after connecting, the remaining responses may be in flight. */
        bool is_whole = received->up == received->known || (!could_answer && received->away == 0);
        out->says = is_whole && received->disabled == 0 ? SAYS_UP : SAYS_SICK;
    }
}

int64_t witness_probe_fresh_ns(const struct probe_row *row)
{
    return wide_later(MISSES * row->interval_ns, PROBE_FRESH_NS);
}

void witness_set_probe(const struct model *model, const struct probe_row *row, struct witness *out)
{
    out->sample_mono_ns = witness_since_refill(model, row->mono_ns);
    out->life_mono_ns = witness_since_refill(model, row->life_mono_ns);
    if (!witness_is_within(model, out->sample_mono_ns, witness_probe_fresh_ns(row))) {
        return; /* stale: neither success nor failure */
    }
    bool is_ours = out->class == CLASS_A;
    switch (row->result) {
    case PROBE_OK:
        out->says = SAYS_UP;
        break;
    case PROBE_SLOW: /* a third party's report is missing */
        out->says = is_ours ? SAYS_SICK : out->class == CLASS_C ? SAYS_NOTHING : SAYS_UP;
        break;
    case PROBE_UNEXPECTED: /* the response may come from a proxy of the third party */
        out->says = is_ours ? SAYS_SICK : out->class == CLASS_C ? SAYS_NOTHING : SAYS_UP;
        break;
    case PROBE_HTTP5XX:
        out->says = is_ours ? SAYS_SICK : out->class == CLASS_C ? SAYS_SILENT : SAYS_UP;
        break;
    case PROBE_TLS:
        out->says = is_ours ? SAYS_SICK : out->class == CLASS_C ? SAYS_NOTHING : SAYS_SILENT;
        break;
    case PROBE_REFUSED:
    case PROBE_RESET:
    case PROBE_TIMEOUT:
        out->says = out->class == CLASS_C ? SAYS_NOTHING : SAYS_SILENT;
        break;
    case PROBE_UNRESOLVED:
    case PROBE_ERROR:
        out->says = out->class == CLASS_CONTROL ? SAYS_SILENT : SAYS_NOTHING;
        break;
    }
}

/* A moving stream has replicas in two regions, and either may have responded. */
static bool is_of_moving_stream(const struct model *model, const struct write_row *write)
{
    const char *account = view_account_name(model, write->account_key);
    for (uint32_t i = 0; account == NULL && i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        bool is_meant =
            row->region == write->owner_region && text_equal(row->stream, write->stream);
        account = is_meant ? row->account : NULL;
    }
    uint32_t at = account != NULL
                      ? model_find_stream_in(model, write->owner_region, account, write->stream)
                      : ROW_NONE;
    return at != ROW_NONE && stream_has_foreign_member(model, &model->streams[at]);
}

/* No ack comes from a dead region without a gateway. Its stream's name was reclaimed since the last poll. */
static bool is_cut_off(const struct model *model, uint32_t region, uint32_t via)
{
    const struct link_row *link = model_find_link(model, via, region);
    return link != NULL && link->state == LINK_DOWN && judge_is_dying(&model->regions[region]);
}

/* The last probes of a deleted stream had no responders, which says nothing about its region. */
static bool is_of_deleted_stream(const struct model *model, const struct write_row *write)
{
    bool is_deleted = false;
    for (uint32_t i = 0; write->result == WRITE_NO_RESPONDERS && i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->region == write->owner_region && text_equal(row->subject, write->subject)) {
            if (row->gone_mono_ns == NEVER && !stream_is_orphan(model, row)) {
                return false;
            }
            is_deleted = true;
        }
    }
    return is_deleted;
}

int64_t witness_write_fresh_ns(const struct model *model, const struct write_row *row)
{
    bool may_be_calm =
        row->result == WRITE_TAKEN && model->regions[row->via].verdict == VERDICT_OK &&
        (row->owner_region == ROW_NONE || model->regions[row->owner_region].verdict == VERDICT_OK);
    return MISSES * model->interval_ns + (may_be_calm ? WRITE_CALM_NS : 0);
}

bool witness_counts_write(const struct model *model, const struct write_row *row, uint32_t region,
                          uint32_t via)
{
    return row->via == via && row->owner_region == region &&
           witness_is_within(model, witness_since_refill(model, row->mono_ns),
                             witness_write_fresh_ns(model, row)) &&
           row->result != WRITE_DENIED && row->result != WRITE_STORED &&
           !is_of_deleted_stream(model, row);
}

/*
 * Write probes through one region's connection, for the streams in `region`. A leader answers a
 * probe alone, even before it notices a lost quorum, so with most servers silent that is only a
 * sign of life.
 */
static void set_writes(const struct model *model, uint32_t region, uint32_t via,
                       struct witness *out)
{
    bool is_own = via == region && !witness_is_login_wrong(&model->regions[region]);
    bool is_silent = false;
    bool is_sick = false;
    for (uint32_t i = 0; i < model->write_count; i++) {
        const struct write_row *row = &model->writes[i];
        int64_t at = witness_since_refill(model, row->mono_ns);
        if (!witness_counts_write(model, row, region, via)) {
            continue;
        }
        if (via != region && row->result == WRITE_TAKEN && !judge_answers(model, region) &&
            (is_cut_off(model, region, via) || is_of_moving_stream(model, row))) {
            continue;
        }
        bool is_answer = row->result != WRITE_TIMEOUT;
        bool is_life = row->result == WRITE_TAKEN || (is_answer && is_own);
        out->of++;
        out->count += row->result == WRITE_TAKEN ? 1 : 0;
        out->index = row->result != WRITE_TAKEN ? i : out->index;
        out->sample_mono_ns = at > out->sample_mono_ns ? at : out->sample_mono_ns;
        out->life_mono_ns = is_life && at > out->life_mono_ns ? at : out->life_mono_ns;
        is_silent = is_silent || !is_answer;
        is_sick = is_sick || (is_answer && row->result != WRITE_TAKEN);
    }
    if (via != region) { /* a failure may be the other region's own fault */
        out->says = out->count > 0 ? SAYS_UP : SAYS_NOTHING;
    } else {
        struct replies received =
            witness_replies(model, region, witness_is_direct(&model->regions[region]));
        is_sick = is_sick || (out->count > 0 && witness_is_minority(&received));
        out->says = is_sick       ? SAYS_SICK
                    : is_silent   ? (out->count > 0 ? SAYS_SICK : SAYS_SILENT)
                    : out->of > 0 ? SAYS_UP
                                  : SAYS_NOTHING;
    }
}

static bool has_writes(const struct model *model, uint32_t region, uint32_t via)
{
    for (uint32_t i = 0; i < model->write_count; i++) {
        if (model->writes[i].via == via && model->writes[i].owner_region == region) {
            return true;
        }
    }
    return false;
}

/*
 * When the region was known to be gone without waiting for three misses, or NEVER: all servers
 * announced a shutdown, or our connection and all gateways broke. Earlier samples then do not
 * count.
 */
static int64_t gone_since(const struct model *model, const struct region_row *row,
                          const struct replies *received, const struct witness *others,
                          size_t count)
{
    uint32_t gateways = 0;
    uint32_t down = 0;
    if (received->known > 0 && received->gone == received->known) {
        return received->bye_mono_ns;
    }
    for (size_t i = 0; i < count; i++) {
        bool is_gateway = others[i].kind == WITNESS_GATEWAY && others[i].says != SAYS_NOTHING;
        gateways += is_gateway ? 1 : 0;
        down += is_gateway && others[i].says == SAYS_SILENT ? 1 : 0;
    }
    bool is_broken = row->is_configured && row->conn != CONN_UP && row->conn_mono_ns != NEVER &&
                     received->newest_mono_ns <= row->conn_mono_ns + model->interval_ns / 2;
    /* One server may have had all of them, and our connection then moves to the next. */
    bool is_reconnecting =
        row->verdict <= VERDICT_DEGRADED && model_age(model, row->conn_mono_ns) < RECONNECT_NS;
    return is_broken && !is_reconnecting && gateways > 0 && down == gateways ? row->conn_mono_ns
                                                                             : NEVER;
}

static void discard_old_samples(struct witness *out, size_t count, int64_t gone_mono_ns)
{
    for (size_t i = 0; i < count; i++) {
        struct witness *witness = &out[i];
        if (witness->kind == WITNESS_SERVERS || witness->kind == WITNESS_CONNECTION) {
            witness->says = SAYS_SILENT;
            witness->count = 0;
        } else if (witness->sample_mono_ns <= gone_mono_ns) {
            witness->says = SAYS_NOTHING;
        } else if (witness->kind == WITNESS_WRITES && witness->life_mono_ns <= gone_mono_ns) {
            witness->says = SAYS_SILENT; /* some probes have timed out, and others are pending */
        }
    }
}

/* A fault of ours, such as expired credentials, says nothing about the region. */
static size_t collect_kubernetes(const struct model *model, uint32_t region, struct witness *out,
                                 size_t count)
{
    const struct kube_cluster_row *cluster = kube_cluster_of(model, region);
    struct witness *witness = cluster != NULL ? witness_add(out, &count, WITNESSES_MOST,
                                                            WITNESS_KUBERNETES, CLASS_A, region)
                                              : NULL;
    if (witness == NULL) {
        return count;
    }
    witness->sample_mono_ns = witness_since_refill(model, cluster->checked_mono_ns);
    if (witness_is_within(model, witness->sample_mono_ns, kube_fresh_ns(model))) {
        witness->says = cluster->api == KUBE_API_OK            ? SAYS_UP
                        : cluster->api == KUBE_API_NOT_READY   ? SAYS_SICK
                        : cluster->api == KUBE_API_UNREACHABLE ? SAYS_SILENT
                                                               : SAYS_NOTHING;
    }
    return count;
}

static size_t collect_own(const struct model *model, uint32_t region,
                          const struct replies *received, struct witness *out)
{
    const struct region_row *row = &model->regions[region];
    size_t count = 0;
    if (witness_is_direct(row)) {
        set_connection(
            model, row, received,
            witness_add(out, &count, WITNESSES_MOST, WITNESS_CONNECTION, CLASS_A, region));
    }
    set_servers(model, row, received,
                witness_add(out, &count, WITNESSES_MOST, WITNESS_SERVERS, CLASS_A, region));
    for (uint32_t i = 0; i < model->probe_count && count < WITNESSES_MOST; i++) {
        const struct probe_row *probe = &model->probes[i];
        /* The kernel accepts connections for a frozen server, so beside other signals only a refusal counts. */
        bool is_void = model->region_count > 1 && witness_is_port_probe(probe) &&
                       (probe->result != PROBE_REFUSED || row->conn == CONN_UP);
        if (probe->region == region && !probe->is_third_party && !is_void) {
            struct witness *witness =
                witness_add(out, &count, WITNESSES_MOST, WITNESS_PROBE, CLASS_A, region);
            witness->index = i;
            witness_set_probe(model, probe, witness);
        }
    }
    if (has_writes(model, region, region) && count < WITNESSES_MOST) {
        set_writes(model, region, region,
                   witness_add(out, &count, WITNESSES_MOST, WITNESS_WRITES, CLASS_A, region));
    }
    uint32_t stream = ROW_NONE;
    const char *stale_server = subjects_dissenter(model, region, &stream);
    if (stale_server != NULL && received->up > 0 && count < WITNESSES_MOST) {
        struct witness *witness =
            witness_add(out, &count, WITNESSES_MOST, WITNESS_SUBJECTS, CLASS_A, region);
        witness->index = model_find_server(model, stale_server);
        witness->says = SAYS_SICK;
        witness->sample_mono_ns = received->newest_mono_ns;
    }
    count = witness_own_streams(model, region, out, count);
    return witness_link_out(model, region, out, count);
}

bool witness_others_watch(const struct model *model, const struct witness *witnesses, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct witness *witness = &witnesses[i];
        bool is_sampled =
            witness->kind != WITNESS_PROBE &&
            witness_is_within(model, witness->sample_mono_ns, MISSES * model->interval_ns);
        if ((witness->class == CLASS_B || witness->class == CLASS_C) &&
            (witness->says != SAYS_NOTHING || is_sampled)) {
            return true;
        }
    }
    return false;
}

/* ---- all of it ---- */

/* Its servers answer through another region. */
static size_t collect_relay(const struct model *model, uint32_t region, struct witness *out,
                            size_t count)
{
    const struct region_row *row = &model->regions[region];
    if (!witness_is_direct(row) || row->via == ROW_NONE || row->via == region) {
        return count;
    }
    struct replies received = witness_replies(model, region, false);
    const struct region_row *relay = &model->regions[row->via];
    struct witness *witness =
        witness_add(out, &count, WITNESSES_MOST, WITNESS_RELAY,
                    relay->role == ROLE_ARBITER ? CLASS_C : CLASS_B, row->via);
    if (witness == NULL) {
        return count;
    }
    bool is_fresh = witness_is_within(model, received.newest_mono_ns, witness_fresh_ns(model));
    witness->count = received.up;
    witness->of = received.known;
    witness->sample_mono_ns = received.newest_mono_ns;
    witness->life_mono_ns = received.newest_mono_ns;
    witness->says = is_fresh ? SAYS_UP : SAYS_NOTHING;
    return count;
}

static size_t collect_third(const struct model *model, uint32_t region, struct witness *out,
                            size_t count)
{
    for (uint32_t i = 0; i < model->probe_count; i++) {
        const struct probe_row *probe = &model->probes[i];
        if (probe->region != region || !probe->is_third_party) {
            continue;
        }
        struct witness *witness = witness_add(out, &count, WITNESSES_MOST, WITNESS_PROBE, CLASS_C,
                                              WITNESS_THIRD + i % 31);
        if (witness != NULL) {
            witness->index = i;
            witness_set_probe(model, probe, witness);
        }
    }
    return count;
}

/* The observer's last reply may be older than its report by as long as a sign of life is fresh. */
static int64_t reported_life_ns(const struct model *model, const struct region_row *row)
{
    return wide_minus(row->reported_mono_ns, witness_fresh_ns(model));
}

bool witness_is_reported(const struct model *model, const struct region_row *row)
{
    return row->reported_mono_ns != 0 && reported_life_ns(model, row) > row->last_mono_ns &&
           witness_is_within(model, row->reported_mono_ns, REPORT_FRESH_NS);
}

static size_t collect_observer(const struct model *model, uint32_t region, struct witness *out,
                               size_t count)
{
    const struct region_row *row = &model->regions[region];
    struct witness *witness =
        witness_is_reported(model, row)
            ? witness_add(out, &count, WITNESSES_MOST, WITNESS_OBSERVER, CLASS_C, OBSERVER_SOURCE)
            : NULL;
    if (witness != NULL) {
        witness->says = SAYS_UP;
        witness->sample_mono_ns = row->reported_mono_ns;
        witness->life_mono_ns = reported_life_ns(model, row);
    }
    return count;
}

static size_t collect_others(const struct model *model, uint32_t region, struct witness *out)
{
    size_t count = 0;
    for (uint32_t other = 0; other < model->region_count; other++) {
        if (other == region) {
            continue;
        }
        count = witness_testimony(model, region, other, out, count);
        bool can_testify = !judge_is_suspect(model, &model->regions[other]);
        if (can_testify && has_writes(model, region, other)) {
            struct witness *witness =
                witness_add(out, &count, WITNESSES_MOST, WITNESS_WRITES,
                            model->regions[other].role == ROLE_ARBITER ? CLASS_C : CLASS_B, other);
            if (witness != NULL) {
                set_writes(model, region, other, witness);
            }
        }
    }
    count = collect_relay(model, region, out, count);
    count = collect_observer(model, region, out, count);
    return collect_third(model, region, out, count);
}

size_t witness_collect(const struct model *model, uint32_t region,
                       struct witness out[WITNESSES_MOST])
{
    struct witness others[WITNESSES_MOST];
    const struct region_row *row = &model->regions[region];
    struct replies received = witness_replies(model, region, witness_is_direct(row));
    size_t count = collect_own(model, region, &received, out);
    size_t other_count = collect_others(model, region, others);
    int64_t gone_mono_ns = gone_since(model, row, &received, others, other_count);
    if (gone_mono_ns != NEVER) {
        discard_old_samples(out, count, gone_mono_ns);
    }
    count = collect_kubernetes(model, region, out, count);
    for (size_t i = 0; i < other_count && count < WITNESSES_MOST; i++) {
        out[count++] = others[i];
    }
    return count;
}

void witness_words(const struct model *model, const struct witness *witnesses, size_t count,
                   struct witness_word *out)
{
    for (size_t i = 0; i < count; i++) {
        const struct witness *witness = &witnesses[i];
        bool is_probe = witness->kind == WITNESS_PROBE;
        int64_t apart_ns = is_probe ? model->probes[witness->index].interval_ns : 0;
        out[i] = (struct witness_word){
            .fresh_ns = witness->kind == WITNESS_OBSERVER
                            ? REPORT_FRESH_NS + witness_fresh_ns(model)
                            : wide_clamp(apart_ns, 0, PROBE_APART_NS) / 2 * LIFE_HALVES,
            .class = witness->class,
            .says = witness->kind == WITNESS_KUBERNETES ? SAYS_NOTHING : witness->says,
            .source = witness->source,
            .is_main = witness->is_main,
            .is_outside = is_probe,
            .life_age_ns =
                witness->life_mono_ns == NEVER ? -1 : model_age(model, witness->life_mono_ns),
            .life_span_ns = witness->life_span_ns};
    }
}

int64_t witness_last_life(const struct witness *witnesses, size_t count)
{
    int64_t newest = NEVER;
    for (size_t i = 0; i < count; i++) {
        newest = witnesses[i].life_mono_ns > newest ? witnesses[i].life_mono_ns : newest;
    }
    return newest;
}
