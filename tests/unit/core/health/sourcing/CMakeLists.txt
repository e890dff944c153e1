fs_test(sourcing SUPPORT core/world)
