# Runs each part of scripts/test --extended on a machine of its own, once a week or on request.
# It also takes the static program, which is what users install, through the drill.
name: Extended tests

on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # The test runner names the parts, so that a new one cannot be left out.
  parts:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - id: list
        working-directory: tests/runner
        run: |
          PATH=$(../../scripts/fetch/python):$PATH
          python3 -B -c 'import json, tiers; print("names=" + json.dumps(list(tiers.EXTENDED_PARTS)))' >>"$GITHUB_OUTPUT"

  test:
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.names) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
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
      # Debian 12 has only Node.js 18.
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      # Neither Debian 12 nor conda-forge has Rust 1.100.
      - name: Install Rust
        run: |
          apt-get install -y --no-install-recommends curl
          curl --proto '=https' --tlsv1.2 -fsS https://sh.rustup.rs | sh -s -- -y --no-modify-path --profile minimal --default-toolchain 1.100
          echo "$HOME/.cargo/bin" >>"$GITHUB_PATH"
      - run: scripts/test --extended --part "$PART"
        env:
          PART: ${{ matrix.part }}
      # build/test-logs/failed has the servers' logs, journals and recordings of each failed lab.
      - if: failure() || cancelled()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: test-logs-${{ matrix.part }}
          path: build/test-logs
          retention-days: 14

  static:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      options: --init # reaps the lab's orphans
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
      - name: Install GCC, CMake and Python
        run: scripts/fetch/toolchain >>"$GITHUB_PATH"
      - name: Build the static program, and run the drill
        run: |
          programs=$(scripts/static amd64)
          server=$(scripts/servers 2.15)
          FARSHORE_DNS_SERVERS=$(scripts/dns-servers)
          export FARSHORE_DNS_SERVERS
          "$programs/farshore" drill region-loss --server "$server" --no-kubernetes --dir /tmp/drill
      - if: failure() || cancelled()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: static-drill
          path: /tmp/drill
          retention-days: 14
