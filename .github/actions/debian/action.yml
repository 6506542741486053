name: Debian
description: Prepares Rust's Debian image for the tests

runs:
  using: composite
  steps:
    - uses: actions/setup-go@v6
      with:
        go-version: "1.27"
        cache: false
    - uses: mamba-org/setup-micromamba@v2
    - shell: bash
      run: |
        git config --global --add safe.directory "$GITHUB_WORKSPACE"
        rustup component add clippy rustfmt
        cargo xtask install
