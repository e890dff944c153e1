/*
 * builtin.c - the compiled-in themes and keymaps. src/ui/CMakeLists.txt generates the rows.
 */
#include "farshore/ui/builtin.h"

static const struct builtin themes[] = {
#include "builtin_themes.h"
};

static const struct builtin keymaps[] = {
#include "builtin_keymaps.h"
#include "farshore/base/array.h"
};

const struct builtin *builtin_theme(size_t n)
{
    return n < ARRAY_COUNT(themes) ? &themes[n] : NULL;
}

const struct builtin *builtin_keymap(size_t n)
{
    return n < ARRAY_COUNT(keymaps) ? &keymaps[n] : NULL;
}
