# Runs .ci/run for every change. Runs the proofs, and tries an upgrade and a release every night, and on request.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    name: .ci/${{ matrix.script }}
    strategy:
      fail-fast: false
      matrix:
        script: ${{ fromJSON((github.event_name == 'push' || github.event_name == 'pull_request') && '["run"]' || '["proof", "upgrade-check", "release-check"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.script == 'proof' && 300 || 90 }}
    # .ci/install needs root and the packages of Debian.
    container:
      image: debian:12
      # The init process removes killed processes, which would otherwise count as alive. Network namespaces need the privileges.
      options: --init --privileged
    env:
      LANG: C.UTF-8
    steps:
      - name: Install the build tools
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates gcc git gnupg libc6-dev maven procps
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # .ci/upgrade-check builds an earlier commit. 0 fetches the full history.
          fetch-depth: ${{ matrix.script == 'upgrade-check' && '0' || '1' }}
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      # .ci/install takes MySQL, Kubernetes, Docker Compose and Node.js from conda-forge.
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      # The cache of setup-java uses $HOME, which in a container is not the home directory that Maven uses.
      - uses: actions/cache@v6
        with:
          path: /root/.m2/repository
          key: maven-${{ matrix.script }}-${{ hashFiles('**/pom.xml') }}
          restore-keys: maven-
      - uses: ./.github/actions/setup-maven
      - if: matrix.script == 'upgrade-check'
        run: bash .ci/install
      - run: .ci/${{ matrix.script }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: reports-${{ matrix.script }}
          path: |
            **/target/*-reports
            **/target/**/*.log
