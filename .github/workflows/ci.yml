name: CI

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  CARGO_INCREMENTAL: "0"
  CARGO_PROFILE_DEV_DEBUG: "false"

jobs:
  linux:
    runs-on: ubuntu-24.04
    container:
      image: rust:1.100-bookworm
      # Tests make namespaces and cgroups. Their Docker daemons need a /tmp that is not an overlay.
      options: --privileged --init --cgroupns host --volume /tmp
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/debian
      - run: cargo xtask test

  lint:
    runs-on: ubuntu-24.04
    container: rust:1.100-bookworm
    steps:
      - uses: actions/checkout@v5
      - uses: mamba-org/setup-micromamba@v2
      - run: cargo xtask lint
      - run: cargo xtask advisories

  site:
    runs-on: ubuntu-24.04
    container: rust:1.100-bookworm
    steps:
      - uses: actions/checkout@v5
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
      - run: cargo xtask site
      - uses: actions/upload-artifact@v4
        with:
          name: site
          path: target/site

  native:
    # A release builds and tries the optimised programs instead.
    if: github.ref_type != 'tag'
    uses: ./.github/workflows/native.yml
