/*
 * transfer_text.c - the data transfer's figures and notes, for both the links page and `status`.
 */
#include "core/util/line.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_transfer.h"

#define MICRO_DECIMALS 6
#define CURRENCY_BYTES 13

static int64_t power_of_ten(int exponent)
{
    int64_t power = 1;
    while (exponent-- > 0) {
        power *= 10;
    }
    return power;
}

void transfer_print_amount(char out[TRANSFER_TEXT_BYTES], int64_t micros, int decimals)
{
    int64_t step = power_of_ten(MICRO_DECIMALS - decimals);
    int64_t unit = power_of_ten(decimals);
    int64_t steps = wide_add(wide_count(micros), step / 2) / step;
    size_t length = number_print_i64(out, steps / unit);
    if (decimals > 0) { /* the leading 1 keeps the zeros; the point overwrites it */
        number_print_i64(out + length, unit + steps % unit);
        out[length] = '.';
    }
}

/* In powers of 1000, as prices are, with three digits. */
static void print_bytes(char out[TRANSFER_TEXT_BYTES], int64_t bytes)
{
    static const char *const units[] = {" kB", " MB", " GB", " TB", " PB"};
    size_t unit = 0;
    int64_t micros = wide_scale(bytes, 1000, 1);
    for (int64_t per = 1; micros >= 999500000 && unit + 1 < ARRAY_COUNT(units); per *= 1000) {
        micros = bytes / per;
        unit++;
    }
    transfer_print_amount(out, micros, micros < 9995000 ? 2 : micros < 99950000 ? 1 : 0);
    line_add(out, TRANSFER_TEXT_BYTES, units[unit]);
}

static void mark(char out[TRANSFER_TEXT_BYTES], const struct transfer_view *view, const char *text)
{
    if (view->trust == TRUST_UNKNOWN) {
        line_set(out, TRANSFER_TEXT_BYTES, "-");
        return;
    }
    line_set(out, TRANSFER_TEXT_BYTES, view->trust != TRUST_OK ? "~" : "");
    line_add(out, TRANSFER_TEXT_BYTES, view->is_lower_bound ? ">=" : "");
    line_add(out, TRANSFER_TEXT_BYTES, text);
}

void transfer_texts(const struct transfer_view *view, struct transfer_texts *out)
{
    char text[TRANSFER_TEXT_BYTES];
    print_bytes(text, view->day_bytes);
    mark(out->day, view, text);
    print_bytes(text, view->month_bytes);
    mark(out->month, view, text);
    line_set(out->cost, sizeof(out->cost), "-");
    if (view->month_micros >= 0) {
        transfer_print_amount(text, view->month_micros, 2);
        mark(out->cost, view, text);
    }
    duration_print_lag(out->window, view->window_ns);
    out->accuracy = view->trust == TRUST_UNKNOWN ? "too short"
                    : view->trust != TRUST_OK    ? "stale"
                    : view->is_rough             ? "rough"
                                                 : "";
}

static void price_note(char *out, struct transfer_price price)
{
    char text[TRANSFER_TEXT_BYTES];
    int decimals = 2;
    line_set(out, TRANSFER_NOTE_BYTES, "1 GB = 10^9 bytes, 1 month = 30 days. ");
    if (price.per_gb_micros < 0) {
        line_add(out, TRANSFER_NOTE_BYTES, "Set cost.per_gb to see the cost.");
        return;
    }
    while (price.per_gb_micros % power_of_ten(MICRO_DECIMALS - decimals) != 0) {
        decimals++;
    }
    transfer_print_amount(text, price.per_gb_micros, decimals);
    line_add(out, TRANSFER_NOTE_BYTES, "Price: ");
    line_add(out, TRANSFER_NOTE_BYTES, text);
    if (price.currency != NULL) {
        line_set(text, CURRENCY_BYTES, price.currency);
        line_add(out, TRANSFER_NOTE_BYTES, " ");
        line_add(out, TRANSFER_NOTE_BYTES, text);
    }
    line_add(out, TRANSFER_NOTE_BYTES, " per GB.");
}

size_t transfer_notes(const struct model *model, char out[TRANSFER_NOTES][TRANSFER_NOTE_BYTES])
{
    struct transfer_view view;
    size_t count = 0;
    bool is_rough = false;
    for (size_t i = 0; i < view_transfers(model) && !is_rough; i++) {
        view_transfer(model, i, &view);
        is_rough = view.is_rough && view.trust == TRUST_OK;
    }
    view_transfer_total(model, &view);
    price_note(out[count++], view_transfer_price(model));
    if (is_rough) {
        line_set(out[count++], TRANSFER_NOTE_BYTES,
                 "rough: small messages, so the error can exceed 5% (measured: up to 30%).");
    }
    if (view.is_lower_bound && view.trust != TRUST_UNKNOWN) {
        line_set(out[count++], TRANSFER_NOTE_BYTES,
                 ">=: some connections were not counted for the whole time.");
    }
    line_set(out[count++], TRANSFER_NOTE_BYTES,
             "Includes farshore's own polling and estimated protocol overhead, not TCP/IP.");
    return count;
}
