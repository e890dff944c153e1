fs_test(leaf_link SUPPORT core/ready_world core/world)
