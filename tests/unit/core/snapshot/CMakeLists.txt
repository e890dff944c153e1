fs_test(handover SUPPORT core/mirror_world core/world)
fs_test(snapshot SLOW_UNDER_ASAN SUPPORT core/world)
