# Runs .ci/run for each push to a branch, and for each pull request.
name: CI

on:
  push:
    branches: ["**"]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.ref != 'refs/heads/main' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      # --init reaps the labs' orphans. Docker's seccomp profile forbids the `setarch -R` that the sanitizers need.
      options: --init --security-opt seccomp=unconfined
    steps:
      # Without git, the checkout would be an archive. The workspace belongs to another user than the container's root.
      - name: Install git, and the Python that fetches the toolchain
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git python3-venv
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # scripts/lint compares with the last release's commit
          persist-credentials: false
      - name: Install GCC, CMake and Python
        run: scripts/fetch/toolchain >>"$GITHUB_PATH"
      - run: .ci/run
      # build/test-logs/failed has the servers' logs, journals and recordings of each failed lab.
      - if: failure() || cancelled()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: test-logs
          path: build/test-logs
          retention-days: 14
