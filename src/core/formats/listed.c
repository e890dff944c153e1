/*
 * listed.c - the configs of streams in a server's own list of them.
 *
 * See: include/farshore/core/formats/listed.h; tests/unit/core/advice/test_return_shown.c
 */
#include "farshore/core/formats/listed.h"

#include "farshore/base/text.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/health/view_subjects.h"

struct listing {
    void (*take)(void *context, const struct listed_config *row);
    void *context;
};

static void on_stream(void *context, const struct jsz_account *account, struct json_reader *in)
{
    const struct listing *listing = context;
    struct jsz_stream stream;
    if (jsz_read_stream(in, &stream) && stream.config.length > 0) {
        const struct listed_config row = {.account = account->name,
                                          .account_key = account->key[0] != '\0' ? account->key
                                                                                 : account->name,
                                          .stream = stream.name,
                                          .config = stream.config.text,
                                          .length = stream.config.length,
                                          .state = stream.state.raw.text,
                                          .state_length = stream.state.raw.length};
        listing->take(listing->context, &row);
    }
}

void listed_configs(const char *data, size_t length,
                    void (*take)(void *context, const struct listed_config *row), void *context)
{
    struct listing listing = {.take = take, .context = context};
    const struct jsz_visitor visitor = {.context = &listing, .on_stream = on_stream};
    struct jsz_summary summary;
    /* json_has() parses the whole list, so a truncated list is ignored entirely. */
    if (json_has(json_span(data, length), "account_details")) {
        (void)jsz_decode(json_span(data, length), &visitor, &summary);
    }
}

bool listed_is_stream(const struct listed_config *row, const char *key, const char *account,
                      const char *stream)
{
    return text_equal(row->stream, stream) &&
           (key != NULL ? text_equal(row->account_key, key) : text_equal(row->account, account));
}

bool config_is_fenced(const char *config, size_t length)
{
    struct json_list subjects = json_list(json_span(config, length), "subjects");
    size_t count = 0;
    for (; json_list_string(&subjects); count++) {
        if (!subject_is_parking(subjects.item.text + 1, subjects.item.length - 2)) {
            return false;
        }
    }
    return count > 0;
}
