# Builds the files of a release for a tag such as v1.2.3, and publishes them. docs/develop/release.md has the steps before the tag.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions: {}

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: read
    container: debian:12
    steps:
      # Without git, the checkout would be an archive. The workspace belongs to another user than the container's root.
      - name: Install git, and the Python that fetches the toolchain
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git python3-venv
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Compare the tag with the version and the changelog
        run: |
          version=${GITHUB_REF_NAME#v}
          grep -F "project(farshore VERSION $version " CMakeLists.txt || { echo "::error::CMakeLists.txt does not have the version $version"; exit 1; }
          grep "^## $version ([0-9]" CHANGELOG.md || { echo "::error::CHANGELOG.md has no date for $version"; exit 1; }
      - name: Install GCC, CMake and Python
        run: scripts/fetch/toolchain >>"$GITHUB_PATH"
      - run: scripts/package
        env:
          DEBFULLNAME: ${{ vars.DEBFULLNAME }}
          DEBEMAIL: ${{ vars.DEBEMAIL }}
      # Debian's mirrors drop old versions, so a release keeps the sources that it takes to build the same bytes again.
      - name: Collect the files
        run: |
          mkdir build/assets
          cd build/package
          awk '{ print $2 }' SHA256SUMS | xargs cp --target-directory ../assets SHA256SUMS
          cd ../assets
          sources=farshore-${GITHUB_REF_NAME#v}-library-sources.tar
          tar --create --file "$sources" --directory "${XDG_CACHE_HOME:-$HOME/.cache}/farshore/static" sources
          sha256sum "$sources" >>SHA256SUMS
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: assets
          path: build/assets
          if-no-files-found: error
          retention-days: 7

  # Only this job may write, and it runs nothing from the repository or its dependencies.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: assets
      - run: sha256sum --check --strict SHA256SUMS
      - name: Create the release
        run: |
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "farshore ${GITHUB_REF_NAME#v}" \
              --notes "CHANGELOG.md lists the changes, and the steps of an upgrade. SHA256SUMS has the checksums of these files." ./*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
