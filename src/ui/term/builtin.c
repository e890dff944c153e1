/*
 * builtin.c - the compiled-in themes and keymaps.
 *
 * They are files that people read and copy, and the program carries the same bytes.
 */
#include "farshore/ui/builtin.h"

#include "farshore/base/array.h"

static const struct builtin themes[] = {
    {"default",
     (const char *)(const unsigned char[]){
#embed "../../../themes/default.theme" suffix(, 0)
     }},
    {"dark",
     (const char *)(const unsigned char[]){
#embed "../../../themes/dark.theme" suffix(, 0)
     }},
    {"light",
     (const char *)(const unsigned char[]){
#embed "../../../themes/light.theme" suffix(, 0)
     }},
    {"high-contrast",
     (const char *)(const unsigned char[]){
#embed "../../../themes/high-contrast.theme" suffix(, 0)
     }},
    {"colour-blind",
     (const char *)(const unsigned char[]){
#embed "../../../themes/colour-blind.theme" suffix(, 0)
     }},
    {"mono",
     (const char *)(const unsigned char[]){
#embed "../../../themes/mono.theme" suffix(, 0)
     }},
};

static const struct builtin keymaps[] = {
    {"default",
     (const char *)(const unsigned char[]){
#embed "../../../keymaps/default.keys" suffix(, 0)
     }},
    {"vim",
     (const char *)(const unsigned char[]){
#embed "../../../keymaps/vim.keys" suffix(, 0)
     }},
    {"emacs",
     (const char *)(const unsigned char[]){
#embed "../../../keymaps/emacs.keys" suffix(, 0)
     }},
};

const struct builtin *builtin_theme(size_t n)
{
    return n < ARRAY_COUNT(themes) ? &themes[n] : NULL;
}

const struct builtin *builtin_keymap(size_t n)
{
    return n < ARRAY_COUNT(keymaps) ? &keymaps[n] : NULL;
}
