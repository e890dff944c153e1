/*
 * view_dns_servers.c - how many name servers have what is wanted, each counted once.
 *
 * Why:   a server answers for every record of its zone: added up by record, two servers would look like four.
 * Rules: a server that does not answer for a record neither has nor lacks it.
 * See:   include/farshore/core/view_dns.h; tests/unit/core/health/test_dns.c
 */
#include "core/health/judge.h"
#include "farshore/base/text.h"
#include "farshore/core/alias.h"
#include "farshore/core/view_dns.h"

/* NULL: nothing is asked about the record. */
static const char *values_of(const struct dns_wanted *wanted, size_t count,
                             const struct dns_row *record)
{
    if (wanted == NULL) {
        return record->values != NULL ? record->values : "";
    }
    for (size_t i = 0; i < count; i++) {
        if (text_equal(wanted[i].name, record->name) && text_equal(wanted[i].type, record->type)) {
            return wanted[i].values;
        }
    }
    return NULL;
}

static const struct dns_answer_row *answer_of(const struct dns_row *record, const char *server)
{
    for (uint32_t i = 0; i < record->answer_count; i++) {
        const struct dns_answer_row *row = &record->answers[i];
        if (row->role == DNS_ROLE_AUTH && text_equal(row->server, server)) {
            return row;
        }
    }
    return NULL;
}

/* Addresses that nobody here knows say nothing of an alias. */
static bool is_riddle(const struct dns_row *record, const struct dns_answer_row *row,
                      const char *wanted)
{
    return alias_is(wanted) && row->values != NULL && dns_place(record, row->values) == ROW_NONE;
}

/* By all of its answers; `first` is the first record that it was asked for. */
static void count_server(const struct model *model, const struct dns_wanted *wanted, size_t count,
                         uint32_t first, const char *server, struct dns_servers_view *out)
{
    bool is_told = false;
    bool is_lacking = false;
    for (uint32_t i = first; i < model->dns_count; i++) {
        const struct dns_row *record = &model->dns[i];
        const char *values = values_of(wanted, count, record);
        const struct dns_answer_row *row = values != NULL ? answer_of(record, server) : NULL;
        if (row != NULL && dns_trust(model, row) == TRUST_OK && !is_riddle(record, row, values)) {
            is_told = true;
            is_lacking = is_lacking || !text_equal(row->values, values);
        }
    }
    out->all++;
    out->told += is_told ? 1 : 0;
    out->agree += is_told && !is_lacking ? 1 : 0;
}

void view_dns_servers(const struct model *model, const struct dns_wanted *wanted, size_t count,
                      struct dns_servers_view *out)
{
    *out = (struct dns_servers_view){0};
    for (uint32_t i = 0; i < model->dns_count; i++) {
        const struct dns_row *record = &model->dns[i];
        for (uint32_t k = 0; k < record->answer_count && values_of(wanted, count, record) != NULL;
             k++) {
            const struct dns_answer_row *row = &record->answers[k];
            bool is_counted = row->role != DNS_ROLE_AUTH;
            for (uint32_t b = 0; b < i && !is_counted; b++) {
                is_counted = values_of(wanted, count, &model->dns[b]) != NULL &&
                             answer_of(&model->dns[b], row->server) != NULL;
            }
            if (!is_counted) {
                count_server(model, wanted, count, i, row->server, out);
            }
        }
    }
}
