# Themes and keymaps are files that people read and copy; the program carries the same bytes.
# Writes HEADER: the rows of a struct builtin array, one for each NAME in FOLDER/NAME.ENDING.
function(fs_embed header folder ending)
    foreach(name IN LISTS ARGN)
        set(file ${CMAKE_SOURCE_DIR}/${folder}/${name}.${ending})
        file(READ ${file} bytes HEX)
        string(REGEX REPLACE "([0-9a-f][0-9a-f])" "0x\\1," bytes "${bytes}")
        set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
        string(APPEND rows "{\"${name}\", (const char *)(const unsigned char[]){${bytes}0}},\n")
    endforeach()
    file(CONFIGURE OUTPUT ${header} CONTENT "@rows@" @ONLY)
endfunction()

fs_embed(builtin_themes.h themes theme default dark light high-contrast colour-blind mono)
fs_embed(builtin_keymaps.h keymaps keys default vim emacs)

fs_module(ui
    USES core base
    LIBS PkgConfig::NCURSESW PkgConfig::UTF8PROC m)
target_include_directories(fs_ui PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
