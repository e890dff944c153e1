/*
 * fuzz_cli_completion.c - any unfinished command line is parsed; no file is read.
 *
 * Each line of the input is one word, and the last one is at the cursor.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "cli/completion/completion.h"
#include "cli/lab/lab_program.h"
#include "farshore/base/assert.h"

#define WORDS_MAX 128

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct lab_program lab = {.subcommand_syntax = lab_subcommand_syntax};
    const char *words[WORDS_MAX];
    size_t count = 0;
    struct completion_line line;
    char *text = strndup((const char *)data, size);
    lab_program_init(NULL, &lab);
    for (char *rest = text; rest != NULL && count < WORDS_MAX;) {
        words[count++] = strsep(&rest, "\n");
    }
    if (count > 0) {
        const char *last = words[count - 1];
        completion_parse(words, count, &line);
        FS_ASSERT(line.typed >= last && line.typed <= last + strlen(last));
        FS_ASSERT(line.option == NULL || line.option->value != NULL);
        FS_ASSERT((line.first_operand != NULL) == (line.operand_count > 0));
    }
    free(text);
    return 0;
}
