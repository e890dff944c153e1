/*
 * view_account.c - names of streams and subjects as tables show them where there are several accounts.
 *
 * See:   include/farshore/core/views/view_account.h; source_accounts.c keeps the accounts
 */
#include "farshore/core/views/view_account.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "farshore/base/text.h"

bool view_has_several_accounts(const struct model *model)
{
    const char *first = NULL;
    for (uint32_t i = 0; i < model->shown_count; i++) {
        uint32_t stream = model->mirrors[model->shown[i]].stream;
        const char *account = stream != ROW_NONE ? model->streams[stream].account : NULL;
        if (first != NULL && account != NULL && strcmp(account, first) != 0) {
            return true;
        }
        first = first != NULL ? first : account;
    }
    return false;
}

const char *view_qualified(const char *account, const char *name, char out[VIEW_QUALIFIED_BYTES])
{
    if (account == NULL || name == NULL) {
        return name;
    }
    text_copy(out, VIEW_QUALIFIED_BYTES / 2, account);
    size_t length = strlen(out);
    out[length] = '/';
    text_copy(out + length + 1, VIEW_QUALIFIED_BYTES - length - 1, name);
    return out;
}
