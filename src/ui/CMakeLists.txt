# The default theme and keys are files that people read and copy; the program carries the same bytes.
function(fs_embed variable file out)
    file(READ ${file} bytes HEX)
    string(REGEX REPLACE "([0-9a-f][0-9a-f])" "0x\\1," bytes "${bytes}")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
    set(${out} "${${out}}static const unsigned char ${variable}[] = {${bytes}};\n" PARENT_SCOPE)
endfunction()

fs_embed(builtin_theme ${CMAKE_SOURCE_DIR}/themes/default.theme theme_bytes)
fs_embed(builtin_keys ${CMAKE_SOURCE_DIR}/keymaps/default.keys keys_bytes)
file(CONFIGURE OUTPUT builtin_theme.h CONTENT "@theme_bytes@" @ONLY)
file(CONFIGURE OUTPUT builtin_keys.h CONTENT "@keys_bytes@" @ONLY)

fs_module(ui
    USES core base
    LIBS PkgConfig::NCURSESW PkgConfig::UTF8PROC)
target_include_directories(fs_ui PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
