fs_module(app
    USES actions ui lab record feeds providers net core base
    LIBS PkgConfig::CJSON PkgConfig::YAML EV::EV Threads::Threads)
# An installed tree may lie elsewhere than it was built for: cmake --install --prefix DIR.
file(RELATIVE_PATH data_from_bin "${CMAKE_INSTALL_FULL_BINDIR}" "${CMAKE_INSTALL_FULL_DATADIR}/farshore")
target_compile_definitions(fs_app PRIVATE
    FARSHORE_VERSION="${PROJECT_VERSION}"
    FARSHORE_DATADIR="${CMAKE_INSTALL_FULL_DATADIR}/farshore"
    FARSHORE_DATA_FROM_BIN="${data_from_bin}"
    FARSHORE_BUILD_DIR="${CMAKE_BINARY_DIR}"
    FARSHORE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")

add_executable(farshore main.c)
target_compile_definitions(farshore PRIVATE FARSHORE_VERSION="${PROJECT_VERSION}")
target_link_libraries(farshore PRIVATE fs_app)
set_target_properties(farshore PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
