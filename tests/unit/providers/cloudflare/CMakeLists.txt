fs_test(cloudflare)
