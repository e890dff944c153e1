# Themes and keymaps are files that people read and copy; the program carries the same bytes.
fs_embed(builtin_themes.h themes theme default dark light high-contrast colour-blind mono)
fs_embed(builtin_keymaps.h keymaps keys default vim emacs)

fs_module(ui
    USES core base
    LIBS PkgConfig::NCURSESW PkgConfig::UTF8PROC m)
target_include_directories(fs_ui PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
