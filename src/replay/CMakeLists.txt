fs_module(replay
    USES config record ui core base
    LIBS Threads::Threads)

# An installed tree may be elsewhere than it was built for: cmake --install --prefix DIR.
file(RELATIVE_PATH data_from_bin "${CMAKE_INSTALL_FULL_BINDIR}" "${CMAKE_INSTALL_FULL_DATADIR}/farshore")
set_property(SOURCE assets.c PROPERTY COMPILE_DEFINITIONS
    FARSHORE_DATADIR="${CMAKE_INSTALL_FULL_DATADIR}/farshore"
    FARSHORE_DATA_FROM_BIN="${data_from_bin}")
