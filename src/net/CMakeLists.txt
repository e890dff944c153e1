fs_module(net
    USES core base
    LIBS NATS::NATS EV::EV PkgConfig::CJSON PkgConfig::CRYPTO PkgConfig::SSL PkgConfig::CURL PkgConfig::CARES
         PkgConfig::YAML Threads::Threads)

# Only nats.c calls into login/nats_libssl.c, so the linker must be asked for that file.
if(FS_STATIC)
    target_compile_definitions(fs_net PRIVATE FS_STATIC)
    target_link_options(fs_net INTERFACE
        LINKER:--undefined=__wrap_SSL_read,--wrap=SSL_read,--wrap=SSL_write,--wrap=SSL_get_error,--wrap=SSL_CTX_set_default_verify_paths)
else()
    target_link_options(fs_net INTERFACE LINKER:--undefined=SSL_read)
endif()
