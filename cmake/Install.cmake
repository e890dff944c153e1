# What `cmake --install` installs. scripts/package puts the same files into the .deb and the tarball.
set(data ${CMAKE_INSTALL_DATADIR}/farshore)

if(TARGET farshore) # The test of the installed manual builds no program.
    install(TARGETS farshore farshore-lab RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT programs)
endif()
install(DIRECTORY themes keymaps DESTINATION ${data})
install(DIRECTORY examples DESTINATION ${data} USE_SOURCE_PERMISSIONS PATTERN __pycache__ EXCLUDE)
install(PROGRAMS scripts/servers scripts/dns-servers scripts/kubernetes DESTINATION ${data}/scripts)
install(PROGRAMS scripts/fetch/go scripts/fetch/conda-forge DESTINATION ${data}/scripts/fetch)
install(DIRECTORY packaging/grafana packaging/helm packaging/prometheus DESTINATION ${data})
install(FILES docs/farshore.schema.json DESTINATION ${data})

install(FILES packaging/completions/_farshore DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/site-functions)
install(FILES packaging/completions/farshore.bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions
        RENAME farshore)
install(FILES packaging/completions/farshore.fish DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d)

# systemd reads lib/, whatever CMAKE_INSTALL_LIBDIR is.
install(FILES packaging/systemd/farshore-observe.service packaging/systemd/farshore-wall@.service
        packaging/systemd/farshore-rehearse.service packaging/systemd/farshore-rehearse.timer
        DESTINATION lib/systemd/system)
install(FILES packaging/systemd/farshore.sysusers DESTINATION lib/sysusers.d RENAME farshore.conf)

install(FILES docs/reference/farshore.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
install(FILES docs/reference/farshore.yaml.5 DESTINATION ${CMAKE_INSTALL_MANDIR}/man5)
install(FILES README.md CONTRIBUTING.md LICENSE CHANGELOG.md DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(FILES tests/README.md DESTINATION ${CMAKE_INSTALL_DOCDIR}/tests)
install(DIRECTORY docs/ DESTINATION ${CMAKE_INSTALL_DOCDIR}/docs
        FILES_MATCHING PATTERN "*.md" PATTERN "*.svg")
install(CODE "set(fs_source [[${PROJECT_SOURCE_DIR}]])
  set(fs_doc_dir [[${CMAKE_INSTALL_DOCDIR}]])
  set(fs_data_dir [[${data}]])")
install(SCRIPT cmake/FinishManual.cmake)
