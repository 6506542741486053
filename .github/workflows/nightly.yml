name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  CARGO_INCREMENTAL: "0"
  CARGO_PROFILE_DEV_DEBUG: "false"

jobs:
  list:
    runs-on: ubuntu-24.04
    container: rust:1.100-bookworm
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        run: |
          parts=$(cargo xtask nightly --list)
          echo "parts=$parts" >>"$GITHUB_OUTPUT"

  part:
    needs: list
    strategy:
      fail-fast: false
      max-parallel: 10
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    runs-on: ubuntu-24.04
    container:
      image: rust:1.100-bookworm
      # Tests make namespaces and cgroups. Their Docker daemons need a /tmp that is not an overlay.
      options: --privileged --init --cgroupns host --volume /tmp
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v5
        with:
          # Earlier releases are built from their commits.
          fetch-depth: 0
      - uses: ./.github/actions/debian
      - run: cargo xtask nightly ${{ matrix.part }}

  advisories:
    runs-on: ubuntu-24.04
    container: rust:1.100-bookworm
    steps:
      - uses: actions/checkout@v5
      - uses: mamba-org/setup-micromamba@v2
      - run: cargo xtask advisories
