/*
 * mount_table.c - resolve a path to a device and a path within its file system.
 *
 * How:   a line begins "ID PARENT DEVICE ROOT POINT", and shows the file system's folder ROOT at POINT.
 *        The longest POINT above the path counts, and of equal ones the last, which covers the others.
 * See:   include/farshore/base/mount_table.h; tests/unit/base/test_mount_table.c
 */
#include "farshore/base/mount_table.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/file.h"

#define LOCATION_BYTES (2 * FILE_PATH_BYTES)

enum {
    FIELD_DEVICE = 2,
    FIELD_ROOT,
    FIELD_POINT,
    FIELDS
};

struct field {
    const char *text;
    size_t length;
};

/* As the kernel writes it into the table. False if it does not fit. */
static bool escape(const char *path, char out[FILE_PATH_BYTES])
{
    size_t length = 0;
    for (out[0] = '\0'; *path != '\0' && length < FILE_PATH_BYTES; path++) {
        unsigned char byte = (unsigned char)*path;
        size_t room = FILE_PATH_BYTES - length;
        length +=
            (size_t)(strchr(" \t\n\\", byte) != NULL ? snprintf(out + length, room, "\\%03o", byte)
                                                     : snprintf(out + length, room, "%c", byte));
    }
    return length < FILE_PATH_BYTES;
}

/* The folder "/" gets the length 0, so that each folder can precede the rest of a path. */
static bool split(const char *line, struct field fields[FIELDS])
{
    for (size_t i = 0; i < FIELDS; i++) {
        size_t length = strcspn(line, " \n");
        if (length == 0 || length >= FILE_PATH_BYTES || line[length] != ' ') {
            return false;
        }
        fields[i] = (struct field){line, length == 1 && line[0] == '/' ? 0 : length};
        line += length + 1;
    }
    return true;
}

static bool is_above(struct field point, const char *path)
{
    return strncmp(path, point.text, point.length) == 0 &&
           (path[point.length] == '/' || path[point.length] == '\0');
}

static bool locate(const char *table, const char *path, char out[LOCATION_BYTES])
{
    struct field fields[FIELDS], best[FIELDS] = {0};
    for (const char *line = table; *line != '\0'; line += *line == '\n' ? 1 : 0) {
        if (split(line, fields) && fields[FIELD_POINT].length >= best[FIELD_POINT].length &&
            is_above(fields[FIELD_POINT], path)) {
            memcpy(best, fields, sizeof(best));
        }
        line += strcspn(line, "\n");
    }
    return best[FIELD_POINT].text != NULL &&
           snprintf(out, LOCATION_BYTES, "%.*s %.*s%s", (int)best[FIELD_DEVICE].length,
                    best[FIELD_DEVICE].text, (int)best[FIELD_ROOT].length, best[FIELD_ROOT].text,
                    path + best[FIELD_POINT].length) < LOCATION_BYTES;
}

bool mount_tables_agree(const char *one, const char *other, const char *path)
{
    char escaped[FILE_PATH_BYTES], first[LOCATION_BYTES], second[LOCATION_BYTES];
    return path[0] == '/' && escape(path, escaped) && locate(one, escaped, first) &&
           locate(other, escaped, second) && strcmp(first, second) == 0;
}
