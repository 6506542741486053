# xtask runs only on Linux, so these jobs call cargo.
name: macOS and Windows

on:
  workflow_call:
    inputs:
      release:
        description: Optimise the programs, and keep them as artifacts
        type: boolean
        default: false

permissions:
  contents: read

env:
  CARGO_INCREMENTAL: "0"
  CARGO_PROFILE_DEV_DEBUG: "false"
  AWS_LC_SYS_PREBUILT_NASM: "1"
  # The program must start without the Visual C++ runtime.
  CARGO_TARGET_X86_64_PC_WINDOWS_MSVC_RUSTFLAGS: -C target-feature=+crt-static

jobs:
  build:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runner: macos-15, target: aarch64-apple-darwin, program: nomadctl }
          - { runner: windows-2025, target: x86_64-pc-windows-msvc, program: nomadctl.exe }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    defaults:
      run:
        shell: bash
    env:
      PROGRAM: target/${{ inputs.release && 'release' || 'debug' }}/${{ matrix.program }}
    steps:
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@v5
      - run: rustup default 1.100
      - run: cargo build --locked --package nomadctl --profile ${{ inputs.release && 'release' || 'dev' }}
      - run: bash xtask/platforms/smoke.sh "$PROGRAM"
      - if: inputs.release
        uses: actions/upload-artifact@v4
        with:
          name: program-${{ matrix.target }}
          path: ${{ env.PROGRAM }}
