fs_test(model_domains SUPPORT core/wired_world core/world)
