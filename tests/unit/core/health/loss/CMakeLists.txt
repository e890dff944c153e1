fs_test(fate SUPPORT core/store_world core/world)
fs_test(fate_property SLOW_UNDER_ASAN SUPPORT core/random_deployment core/store_world core/world)
fs_test(loss_writes SUPPORT core/world)
