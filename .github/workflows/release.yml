# See xtask/dist/README.md. Started by hand on a branch, it publishes nothing.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  native:
    uses: ./.github/workflows/native.yml
    with:
      release: true

  packages:
    needs: native
    runs-on: ubuntu-24.04
    container:
      image: rust:1.100-bookworm
      # Tests make namespaces and cgroups. Their Docker daemons need a /tmp that is not an overlay.
      options: --privileged --init --cgroupns host --volume /tmp
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/debian
      - if: github.ref_type == 'tag'
        run: cargo xtask dist notes "$GITHUB_REF_NAME" >target/notes.md
      - run: rustup target add aarch64-unknown-linux-gnu x86_64-unknown-linux-musl
      - run: apt-get install --yes --no-install-recommends qemu-user libc6-arm64-cross
      - uses: actions/download-artifact@v5
        with:
          pattern: program-*
          path: target/native
          merge-multiple: true
      - run: cargo xtask dist
      - run: cargo xtask dist --target aarch64-unknown-linux-gnu
      - run: cargo xtask dist --target x86_64-unknown-linux-musl
      - run: cargo xtask dist archive aarch64-apple-darwin target/native/nomadctl
      - run: cargo xtask dist archive x86_64-pc-windows-msvc target/native/nomadctl.exe
      - run: cargo xtask dist test
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: |
            target/dist
            target/notes.md

  publish:
    if: github.ref_type == 'tag'
    needs: [ci, packages]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: release
      - name: Push the image
        run: |
          version=${GITHUB_REF_NAME#v}
          image=ghcr.io/${GITHUB_REPOSITORY,,}:$version
          docker load --input "dist/nomadctl-$version-image-amd64.tar.gz"
          docker tag "nomadctl:$version" "$image"
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker push "$image"
      - name: Point the links of the notes at the tag
        run: sed -i -E "s|\]\(([^):]+)\)|]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/\1)|g" notes.md
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file notes.md dist/*
