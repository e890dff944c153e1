/*
 * command_out.c - see command_out.h.
 */
#include "farshore/report/command_out.h"

#include <string.h>

void command_put_config(const char *config_path, struct strbuf *out)
{
    if (config_path != NULL) {
        strbuf_put(out, " --config ");
        strbuf_put_shell(out, config_path);
    }
}

void command_put_advice(const char *config_path, const char *text, struct strbuf *out)
{
    for (const char *begin = strstr(text, "`farshore "); begin != NULL;
         begin = strstr(text, "`farshore ")) {
        const char *end = strchr(begin + 1, '`');
        if (end == NULL) {
            break;
        }
        strbuf_put_bytes(out, text, (size_t)(end - text));
        /* The gate's commands run on a server, which does not have this machine's file. */
        bool is_gate = strncmp(begin, "`farshore gate ", strlen("`farshore gate ")) == 0;
        command_put_config(is_gate ? NULL : config_path, out);
        strbuf_put_char(out, '`');
        text = end + 1;
    }
    strbuf_put(out, text);
}
