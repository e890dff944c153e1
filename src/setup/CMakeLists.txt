fs_module(setup
    USES connect config actions feeds net core base)

fs_embed(builtin_units.h packaging/systemd service farshore-observe farshore-wall@ farshore-rehearse)
fs_embed(builtin_timers.h packaging/systemd timer farshore-rehearse)
fs_embed(builtin_scripts.h packaging/install sh install gate observer)
fs_embed(builtin_comparison.h packaging/install sh compare application)
target_include_directories(fs_setup PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
