/*
 * golden.c - a drawing against its file.
 */
#include "golden.h"

#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FILE_BYTES (1 << 20)

static char *read_file(const char *path)
{
    FILE *file = fopen(path, "rb");
    char *text = calloc(1, FILE_BYTES);

    if (file != NULL && text != NULL) {
        size_t got = fread(text, 1, FILE_BYTES - 1, file);
        text[got] = '\0';
        fclose(file);
    }
    return text;
}

void golden_compare(const char *name, const struct strbuf *got)
{
    char path[512];
    char *wanted;

    (void)snprintf(path, sizeof(path), "%s/%s.txt", FS_GOLDEN_DIR, name);
    if (getenv("FS_GOLDEN_UPDATE") != NULL) {
        FILE *file = fopen(path, "wb");
        assert_non_null(file);
        assert_int_equal(fwrite(got->text, 1, got->length, file), got->length);
        fclose(file);
    }
    wanted = read_file(path);
    if (strcmp(wanted, got->text) != 0) {
        print_error("%s differs; FS_GOLDEN_UPDATE=1 writes it anew. Got:\n%s\n", path, got->text);
    }
    assert_string_equal(wanted, got->text);
    free(wanted);
}
