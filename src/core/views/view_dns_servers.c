/*
 * view_dns_servers.c - how many name servers have what is wanted, each counted once.
 *
 * Why:   a server answers for every record of its zone: added up by record, two servers would look like four.
 * Rules: a server that does not answer for a record neither has nor lacks it.
 * See:   include/farshore/core/views/view_dns.h; tests/unit/core/health/test_dns.c
 */
#include <string.h>

#include "core/health/judge.h"
#include "farshore/base/text.h"
#include "farshore/core/util/alias.h"
#include "farshore/core/views/view_dns.h"

/* NULL: the record is not among the wanted ones. */
static const struct dns_wanted *find_wanted(const struct dns_wanted *wanted, size_t count,
                                            const struct dns_row *record)
{
    for (size_t i = 0; i < count; i++) {
        if (text_equal(wanted[i].name, record->name) && text_equal(wanted[i].type, record->type)) {
            return &wanted[i];
        }
    }
    return NULL;
}

static bool is_covered(const struct dns_wanted *wanted, size_t count, const struct dns_row *record)
{
    return wanted == NULL || find_wanted(wanted, count, record) != NULL;
}

static const struct dns_answer_row *answer_of(const struct dns_row *record, const char *server)
{
    for (uint32_t i = 0; i < record->answer_count; i++) {
        const struct dns_answer_row *row = &record->answers[i];
        if (row->role == DNS_ROLE_AUTH && text_equal(row->server, server) &&
            dns_is_relevant(record, row)) {
            return row;
        }
    }
    return NULL;
}

/* Unknown addresses neither confirm nor contradict an alias. */
static bool is_inconclusive(const struct dns_row *record, const struct dns_answer_row *row,
                            const char *wanted)
{
    return wanted != NULL && strstr(wanted, ALIAS_WORD) != NULL &&
           dns_place(record, row->values) == ROW_NONE;
}

/* wanted NULL: the record's newest values. */
static bool is_right(const struct dns_row *record, const struct dns_answer_row *row,
                     const struct dns_wanted *wanted)
{
    if (wanted == NULL) {
        return dns_is_same(record, row->values, record->values);
    }
    return wanted->is_weighted ? dns_is_part(row->values, wanted->values)
                               : text_equal(row->values, wanted->values);
}

/* Count a server by all of its answers. `first` is the first record that it is queried for. */
static void count_server(const struct model *model, const struct dns_wanted *wanted, size_t count,
                         uint32_t first, const char *server, struct dns_servers_view *out)
{
    bool is_reported = false;
    bool is_lacking = false;
    for (uint32_t i = first; i < model->dns_count; i++) {
        const struct dns_row *record = &model->dns[i];
        const struct dns_answer_row *row =
            is_covered(wanted, count, record) ? answer_of(record, server) : NULL;
        if (row == NULL || dns_trust(model, row) != TRUST_OK) {
            continue;
        }
        const struct dns_wanted *one = wanted != NULL ? find_wanted(wanted, count, record) : NULL;
        if (one != NULL && text_equal(row->values, DNS_FLATTENED)) {
            out->has_flattened = true;
        } else if (!is_inconclusive(record, row, one != NULL ? one->values : record->values)) {
            is_reported = true;
            is_lacking = is_lacking || !is_right(record, row, one);
        }
    }
    out->all++;
    out->reported += is_reported ? 1 : 0;
    out->agree += is_reported && !is_lacking ? 1 : 0;
}

void view_dns_servers(const struct model *model, const struct dns_wanted *wanted, size_t count,
                      struct dns_servers_view *out)
{
    *out = (struct dns_servers_view){0};
    for (uint32_t i = 0; i < model->dns_count; i++) {
        const struct dns_row *record = &model->dns[i];
        for (uint32_t k = 0; k < record->answer_count && is_covered(wanted, count, record); k++) {
            const struct dns_answer_row *row = &record->answers[k];
            bool is_counted = row->role != DNS_ROLE_AUTH || !dns_is_relevant(record, row);
            for (uint32_t b = 0; b < i && !is_counted; b++) {
                is_counted = is_covered(wanted, count, &model->dns[b]) &&
                             answer_of(&model->dns[b], row->server) != NULL;
            }
            if (!is_counted) {
                count_server(model, wanted, count, i, row->server, out);
            }
        }
    }
}
