# Runs during the installation, after the manual has been copied. It points the links to themes, rules and other data at the
# installed files.
#
# Install.cmake sets fs_source, fs_doc_dir and fs_data_dir. Each page is built from its source, so installing again adds nothing twice.
cmake_policy(VERSION 4.4)

block()
    get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}/" ABSOLUTE)
    cmake_path(ABSOLUTE_PATH fs_doc_dir BASE_DIRECTORY "${prefix}")
    cmake_path(ABSOLUTE_PATH fs_data_dir BASE_DIRECTORY "${prefix}")
    file(RELATIVE_PATH to_data "${fs_doc_dir}" "${fs_data_dir}")

    file(GLOB_RECURSE pages RELATIVE "${fs_source}/docs" "${fs_source}/docs/*.md")
    foreach(page IN LISTS pages)
        file(READ "${fs_source}/docs/${page}" text)
        string(REGEX REPLACE "\\]\\(([./]+/)(packaging/)?(examples|grafana|helm|keymaps|prometheus|themes)/" "](\\1${to_data}/\\3/"
               text "${text}")
        set(path "$ENV{DESTDIR}${fs_doc_dir}/docs/${page}")
        file(WRITE "${path}" "${text}")
        file(CHMOD "${path}" PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
    endforeach()
endblock()
