/*
 * view_transfer.c - each direction's mean rate, projected to a day and a month, and priced.
 *
 * The connections' totals reach back to before this process started, so even one report gives a
 * long window. That only works if they are of one age: what a replaced connection sent is lost. Then
 * the totals are a lower bound, until this process has watched long enough to do without them.
 */
#include "farshore/core/views/view_transfer.h"

#include "farshore/core/util/wide.h"
#include "transfer_overhead.h"

#define DAY_NS (24 * 60 * NS_PER_MINUTE)
#define SHORTEST_WINDOW_NS (10 * NS_PER_S) /* ages are known to half a second */
#define OWN_WINDOW_NS NS_PER_MINUTE
#define CONNECT_SPREAD_NS (3 * NS_PER_S) /* between servers that connect at the same time */
#define TOLERANCE_PARTS 20               /* 5 % */
#define ROUGH_PARTS 7 /* the overhead can be a third off, which is 5 % if it is a seventh of all */

size_t view_transfers(const struct model *model)
{
    return model->transfer.count;
}

struct transfer_price view_transfer_price(const struct model *model)
{
    const struct cost_row *row = model->transfer.cost;
    if (model->transfer.cost_count == 0 || row->per_gb_micros < 0) {
        return (struct transfer_price){.per_gb_micros = -1};
    }
    return (struct transfer_price){row->per_gb_micros, row->currency};
}

static bool is_server_counted(const struct server_row *server, uint32_t remote)
{
    for (uint32_t i = 0; i < server->gateway_count; i++) {
        if (server->gateways[i].remote == remote) {
            return server->gateways[i].counted.is_set;
        }
    }
    return false;
}

static bool is_region_counted(const struct model *model, const struct transfer_row *row)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        if (model->servers[i].region == row->from &&
            !is_server_counted(&model->servers[i], row->to)) {
            return false;
        }
    }
    return true;
}

static void choose_window(const struct model *model, const struct transfer_row *row,
                          struct transfer_view *out)
{
    int64_t watched_ns = wide_count(row->last_mono_ns - row->first_mono_ns);
    int64_t whole_ns = wide_add(watched_ns, row->oldest_ns);
    int64_t spread_ns = row->oldest_ns - row->youngest_ns;
    bool is_even = spread_ns <= wide_later(whole_ns / TOLERANCE_PARTS, CONNECT_SPREAD_NS);
    bool uses_totals = is_even || watched_ns < OWN_WINDOW_NS;
    out->window_ns = uses_totals ? whole_ns : watched_ns;
    out->msgs = wide_add(row->msgs, uses_totals ? row->earlier_msgs : 0);
    out->payload_bytes = wide_add(row->bytes, uses_totals ? row->earlier_bytes : 0);
    out->is_lower_bound = (uses_totals && !is_even) || !is_region_counted(model, row) ||
                          row->missed_ns > out->window_ns / TOLERANCE_PARTS;
}

static void project(const struct model *model, int64_t day_bytes, struct transfer_view *out)
{
    int64_t price = view_transfer_price(model).per_gb_micros;
    bool has_cost = price >= 0 && out->trust != TRUST_UNKNOWN;
    out->day_bytes = day_bytes;
    out->month_bytes = wide_scale(day_bytes, TRANSFER_MONTH_DAYS, 1);
    out->day_micros = has_cost ? wide_scale(out->day_bytes, price, TRANSFER_GB_BYTES) : -1;
    out->month_micros = has_cost ? wide_scale(out->month_bytes, price, TRANSFER_GB_BYTES) : -1;
}

void view_transfer(const struct model *model, size_t index, struct transfer_view *out)
{
    const struct transfer_row *row = &model->transfer.rows[index];
    *out = (struct transfer_view){.from = model->regions[row->from].name,
                                  .to = model->regions[row->to].name,
                                  .age_ns = wide_count(model->mono_ns - row->last_mono_ns),
                                  .watched_msgs = row->msgs,
                                  .watched_bytes = row->bytes,
                                  .has_tls = row->tls_version != NULL};
    choose_window(model, row, out);
    out->overhead_bytes = transfer_overhead(model, row, out);
    int64_t bytes = wide_add(out->payload_bytes, out->overhead_bytes);
    out->is_rough = out->overhead_bytes > bytes / ROUGH_PARTS;
    out->trust = out->window_ns < SHORTEST_WINDOW_NS         ? TRUST_UNKNOWN
                 : out->age_ns > MISSES * model->interval_ns ? TRUST_STALE
                                                             : TRUST_OK;
    project(model, out->trust != TRUST_UNKNOWN ? wide_scale(bytes, DAY_NS, out->window_ns) : 0,
            out);
}

void view_transfer_total(const struct model *model, struct transfer_view *out)
{
    int64_t day_bytes = 0;
    int64_t day_overhead_bytes = 0;
    *out = (struct transfer_view){.trust = TRUST_UNKNOWN,
                                  .is_lower_bound = model->transfer.count < model->link_count};
    for (size_t i = 0; i < view_transfers(model); i++) {
        struct transfer_view one;
        view_transfer(model, i, &one);
        out->is_lower_bound |= one.is_lower_bound || one.trust == TRUST_UNKNOWN;
        if (one.trust == TRUST_UNKNOWN) {
            continue;
        }
        if (out->trust == TRUST_UNKNOWN || one.window_ns < out->window_ns) {
            out->window_ns = one.window_ns;
        }
        out->trust = out->trust == TRUST_STALE ? TRUST_STALE : one.trust;
        out->age_ns = wide_later(out->age_ns, one.age_ns);
        day_bytes = wide_add(day_bytes, one.day_bytes);
        day_overhead_bytes =
            wide_add(day_overhead_bytes, wide_scale(one.overhead_bytes, DAY_NS, one.window_ns));
    }
    out->is_rough = day_overhead_bytes > day_bytes / ROUGH_PARTS;
    project(model, day_bytes, out);
}
