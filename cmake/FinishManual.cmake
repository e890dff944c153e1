# Runs during the installation, after the manual has been copied. It makes the links of earlier releases work, from the table in
# docs/moved.md, and points the links to themes, rules and other data at the installed files.
#
# Install.cmake sets fs_source, fs_doc_dir and fs_data_dir. Each page is built from its source, so installing again adds nothing twice.
cmake_policy(VERSION 3.25)

# Adds a row of the table to text_PAGE: a page that is gone becomes a forwarding page, and a section becomes a heading with a link.
function(fs_forward page anchor targets)
    string(FIND "${targets}" "](${page}${anchor})" position)
    if(position GREATER_EQUAL 0)
        return() # It has not moved.
    endif()
    string(REGEX REPLACE "[^/]+$" "" folder "${page}")
    string(REGEX REPLACE "[^/]+" ".." up "${folder}")
    string(REPLACE "](" "](${up}" targets "${targets}")

    set(text "${text_${page}}")
    if(text STREQUAL "")
        set(text "# This page has moved\n")
    endif()
    if(anchor MATCHES "^#(.)(.*)")
        string(TOUPPER "${CMAKE_MATCH_1}" initial)
        string(REPLACE "-" " " heading "${initial}${CMAKE_MATCH_2}")
        string(APPEND text "\n## ${heading}\n\nThis section is now in ${targets}.\n")
    else()
        string(APPEND text "\nWhat earlier releases had on this page is now in ${targets}.\n")
    endif()
    set(text_${page} "${text}" PARENT_SCOPE)
endfunction()

block(PROPAGATE CMAKE_INSTALL_MANIFEST_FILES)
    get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}/" ABSOLUTE)
    cmake_path(ABSOLUTE_PATH fs_doc_dir BASE_DIRECTORY "${prefix}")
    cmake_path(ABSOLUTE_PATH fs_data_dir BASE_DIRECTORY "${prefix}")
    file(RELATIVE_PATH to_data "${fs_doc_dir}" "${fs_data_dir}")

    file(GLOB_RECURSE pages RELATIVE "${fs_source}/docs" "${fs_source}/docs/*.md")
    foreach(page IN LISTS pages)
        file(READ "${fs_source}/docs/${page}" text)
        string(REGEX REPLACE "\\]\\(([./]+/)(packaging/)?(examples|grafana|helm|keymaps|prometheus|themes)/" "](\\1${to_data}/\\3/"
               text_${page} "${text}")
    endforeach()

    file(STRINGS "${fs_source}/docs/moved.md" rows REGEX "^\\| `" ENCODING UTF-8)
    foreach(row IN LISTS rows)
        if(NOT row MATCHES "^\\| `docs/([^`#]+)([^`]*)` \\| (.+) \\|$")
            message(FATAL_ERROR "docs/moved.md has a row that is not an old link and its new places: ${row}")
        endif()
        set(page "${CMAKE_MATCH_1}")
        fs_forward("${page}" "${CMAKE_MATCH_2}" "${CMAKE_MATCH_3}")
        if(NOT page IN_LIST pages)
            list(APPEND pages "${page}")
            list(APPEND CMAKE_INSTALL_MANIFEST_FILES "${fs_doc_dir}/docs/${page}")
        endif()
    endforeach()

    foreach(page IN LISTS pages)
        set(path "$ENV{DESTDIR}${fs_doc_dir}/docs/${page}")
        file(WRITE "${path}" "${text_${page}}")
        file(CHMOD "${path}" PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
    endforeach()
endblock()
