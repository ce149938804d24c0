# A tag `v1.2.3` runs the tests, builds and starts the binary on each platform, and then attests and publishes the archives.
# Started by hand, the workflow publishes nothing, and leaves the archives as artifacts of the run.
# A tag such as `v1.2.3-rc.1` gives a prerelease.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

env:
  # The same as in `ci.yml`.
  RUSTUP_TOOLCHAIN: 1.95.0
  # Otherwise, users have to install the Visual C++ runtime.
  CARGO_TARGET_X86_64_PC_WINDOWS_MSVC_RUSTFLAGS: -C target-feature=+crt-static

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  # Publishing does not wait for this: an outage of a registry must not block a release.
  public-registries:
    if: github.event_name == 'workflow_dispatch'
    uses: ./.github/workflows/public-registries.yml

  # The image is not published, so only the rehearsal builds it.
  image:
    if: github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: docker build --tag provender .
      - run: docker run --rm provender --version
      - name: Find the licences
        run: docker run --rm --workdir /usr/share/doc/provender --entrypoint ls provender LICENSE-APACHE LICENSE-MIT THIRD-PARTY-NOTICES.txt
      - name: Start the server
        run: |
          docker run --detach --name server --publish 127.0.0.1:8080:8080 provender serve /mirror --pull-through --listen 0.0.0.0:8080
          trap 'docker logs server && docker rm --force server' EXIT
          curl --fail --silent --show-error --retry 10 --retry-delay 2 --retry-all-errors http://127.0.0.1:8080/.well-known/terraform.json

  notices:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
      - run: .ci/notices
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: notices
          path: target/THIRD-PARTY-NOTICES.txt
          if-no-files-found: error

  build:
    needs: notices
    strategy:
      fail-fast: false
      matrix:
        include:
          - { target: x86_64-unknown-linux-musl, runner: ubuntu-24.04 }
          - { target: aarch64-unknown-linux-musl, runner: ubuntu-24.04-arm }
          - { target: x86_64-apple-darwin, runner: macos-15-intel }
          - { target: aarch64-apple-darwin, runner: macos-15 }
          - { target: x86_64-pc-windows-msvc, runner: windows-2025 }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    defaults:
      run:
        shell: bash
    env:
      TARGET: ${{ matrix.target }}
    steps:
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Read the version in Cargo.toml
        run: awk -F '"' '/^version = / { print "VERSION=" $2; exit }' Cargo.toml >>"$GITHUB_ENV"
      - name: Compare the tag with the version
        if: github.ref_type == 'tag'
        run: test "$GITHUB_REF_NAME" = "v$VERSION"
      - name: Find the version in the changelog
        run: grep "^## $VERSION - " CHANGELOG.md
      - if: endsWith(matrix.target, 'musl')
        run: sudo apt-get update && sudo apt-get install -y --no-install-recommends musl-tools
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update --target "$TARGET"
      - run: cargo build --locked --profile dist --target "$TARGET"
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          name: notices
          path: target
      - name: Pack the archive
        run: |
          binary=target/$TARGET/dist/provender
          [ ! -f "$binary.exe" ] || binary=$binary.exe
          .ci/package "$TARGET" "$binary" package
      - name: Start the binary from the archive
        run: |
          name=provender-$VERSION-$TARGET
          if [ -f "package/$name.zip" ]; then 7z x "package/$name.zip"; else tar -xzf "package/$name.tar.gz"; fi
          "$name/provender" --version | grep -F "provender $VERSION"
          "$name/provender" cache info
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: archive-${{ matrix.target }}
          path: package/
          if-no-files-found: error

  publish:
    if: github.event_name == 'push'
    needs: [test, build]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      id-token: write
      attestations: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          path: package
          pattern: archive-*
          merge-multiple: true
      - name: Take the notes from the changelog
        run: |
          version=${GITHUB_REF_NAME#v}
          name=provender-$version-x86_64-unknown-linux-musl
          tar -xzf "package/$name.tar.gz" "$name/CHANGELOG.md"
          awk -v version="$version" '/^## / { found = $2 == version; next } found' "$name/CHANGELOG.md" >notes.md
      - name: Check the digests and join them
        run: cd package && sha256sum --check -- *.sha256 && cat -- *.sha256 >SHA256SUMS && rm -- *.sha256
      - uses: actions/attest-build-provenance@4d101475d8b20a2381f78447822ac1eab6504dd8 # v4.2.2
        with:
          subject-checksums: package/SHA256SUMS
      # This comes last, so that a failed check leaves no draft. `gh` publishes the release only after its uploads.
      - name: Create the release
        env:
          PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --prerelease="$PRERELEASE" --notes-file notes.md package/*

  # The action installs a published release, so no earlier job can run it.
  action:
    needs: publish
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm, macos-15-intel, macos-15, windows-2025]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 10
    permissions:
      contents: read
      attestations: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./
        with:
          version: ${{ github.ref_name }}
      - shell: bash
        run: |
          provender --version | grep -F "provender ${GITHUB_REF_NAME#v}"
          provender cache info
