fs_test(handover SUPPORT core/mirror_world core/world)
fs_test(snapshot SUPPORT core/world)
