target_compile_definitions(fs_flags INTERFACE FARSHORE_VERSION="${PROJECT_VERSION}")

# Bottom up. docs/develop/architecture.md shows the order, and tests/lint/layers.py holds it.
foreach(module base core net providers feeds actions lab record store ui config connect discovery session
        replay report failover setup gate webhooks observer console drill cli)
    add_subdirectory(${module})
endforeach()
