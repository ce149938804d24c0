name: CI

on:
  push:
    branches: [main]
  pull_request:
  # Advisories appear without a commit.
  schedule:
    - cron: "17 5 * * 1"
  workflow_call:

permissions:
  contents: read

defaults:
  run:
    shell: bash

env:
  # Pinned, because each release of Rust brings new lints.
  RUSTUP_TOOLCHAIN: 1.95.0
  CARGO_INCREMENTAL: 0
  # A test fails if it cannot use its program, unless PROVENDER_MISSING_TOOLS lists that program.
  PROVENDER_REQUIRE_TOOLS: 1

jobs:
  linux:
    strategy:
      fail-fast: false
      matrix:
        releases: [old, current]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
      - uses: actions/cache@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        with:
          path: |
            ~/.cargo/registry
            target/debug
          key: ${{ github.job }}-${{ env.RUSTUP_TOOLCHAIN }}-${{ hashFiles('Cargo.*') }}
      - name: Install the releases that .ci/releases pins
        env:
          RELEASES: ${{ matrix.releases }}
        run: |
          .ci/download-tools "$RELEASES" "$RUNNER_TEMP/tools"
          echo "$RUNNER_TEMP/tools" >>"$GITHUB_PATH"
      - name: Install micromamba, with which .ci/run installs the other tools
        run: |
          "$CONDA/bin/conda" create --yes --prefix "$RUNNER_TEMP/mamba" --override-channels --channel conda-forge micromamba=2.9.0
          sudo ln -s "$RUNNER_TEMP/mamba/bin/micromamba" /usr/local/bin/
      - run: .ci/run

  macos:
    runs-on: macos-15
    timeout-minutes: 90
    env:
      # The Linux job runs the tests that need these. On macOS, the tools ignore SSL_CERT_FILE, and so trust no test server.
      PROVENDER_MISSING_TOOLS: >-
        chromium dbus-run-session docker-registry fish gnome-keyring-daemon minio mise nginx setsid SSL_CERT_FILE
        PROVENDER_AZURITE PROVENDER_NEWER_TERRAFORM PROVENDER_OIDC_PROVIDER PROVENDER_REAL_PROVIDERS
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
      - uses: actions/cache@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        with:
          path: |
            ~/.cargo/registry
            target/debug
          key: ${{ github.job }}-${{ env.RUSTUP_TOOLCHAIN }}-${{ hashFiles('Cargo.*') }}
      # Homebrew has only the newest versions, which could block a release.
      - name: Install the old releases that .ci/releases pins
        run: |
          .ci/download-tools old "$RUNNER_TEMP/tools"
          echo "$RUNNER_TEMP/tools" >>"$GITHUB_PATH"
      - run: cargo test --locked --no-fail-fast
      - run: cargo run --locked --example demo
        if: ${{ !cancelled() }}

  windows:
    runs-on: windows-2025
    timeout-minutes: 90
    steps:
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
      - uses: actions/cache@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        with:
          path: |
            ~/.cargo/registry
            target/debug
          key: ${{ github.job }}-${{ env.RUSTUP_TOOLCHAIN }}-${{ hashFiles('Cargo.*') }}
      # Each step also runs after a failure, so that one run reports all failures.
      - run: cargo test --locked --no-fail-fast --lib
      - run: cargo test --locked --test it -- conformance hostile_input
        if: ${{ !cancelled() }}
      # The snapshots of other command tests have Unix paths.
      - name: Run the same command tests as .ci/wine
        if: ${{ !cancelled() }}
        run: |
          mapfile -t skipped < <(sed -nE 's/^([a-z][^ ]*).*/--skip=\1/p' .ci/wine-faults.txt)
          # Skips the tests that need other programs, which the Linux job has.
          unset PROVENDER_REQUIRE_TOOLS
          cargo test --locked --test it -- "${skipped[@]}" commands::install commands::mirror commands::login commands::verify commands::release_rules::mirror::
      - run: cargo run --locked --example demo
        if: ${{ !cancelled() }}

  oldest-rust:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      RUSTUP_TOOLCHAIN: "1.95"
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
      - uses: actions/cache@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        with:
          path: |
            ~/.cargo/registry
            target/debug
          key: ${{ github.job }}-${{ env.RUSTUP_TOOLCHAIN }}-${{ hashFiles('Cargo.*') }}
      - name: Compare the toolchain with Cargo.toml
        run: grep -qx "rust-version = \"$RUSTUP_TOOLCHAIN\"" Cargo.toml
      - run: cargo check --locked --all-targets
      - run: cargo test --locked --lib
      - run: cargo run --locked --example demo

  no-default-features:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
      - run: "cargo test --locked --no-default-features --test it -- without_features:: aws_container::"

  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
      - run: cargo install --locked cargo-deny@0.22.3
      - run: cargo deny check advisories bans licenses sources
