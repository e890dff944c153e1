/*
 * builtin.c - the compiled-in themes and keymaps. src/ui/CMakeLists.txt generates the rows.
 */
#include "farshore/ui/builtin.h"

static const struct builtin themes[] = {
#include "builtin_themes.h"
};

static const struct builtin keymaps[] = {
#include "builtin_keymaps.h"
};

const struct builtin *builtin_theme(size_t n)
{
    return n < sizeof(themes) / sizeof(themes[0]) ? &themes[n] : NULL;
}

const struct builtin *builtin_keymap(size_t n)
{
    return n < sizeof(keymaps) / sizeof(keymaps[0]) ? &keymaps[n] : NULL;
}
