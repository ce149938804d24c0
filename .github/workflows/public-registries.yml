# Runs the one test that uses the internet. The tools are pinned, so that a failure points to a registry or to `provender`.
name: Public registries

on:
  workflow_call:

permissions:
  contents: read

defaults:
  run:
    shell: bash

env:
  # The same as in `ci.yml`.
  RUSTUP_TOOLCHAIN: 1.95.0
  CARGO_INCREMENTAL: 0
  PROVENDER_REQUIRE_TOOLS: 1

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
      # The build of CI's Linux job.
      - uses: actions/cache/restore@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        with:
          path: |
            ~/.cargo/registry
            target/debug
          key: linux-${{ env.RUSTUP_TOOLCHAIN }}-${{ hashFiles('Cargo.*') }}
      - name: Install the current releases that .ci/releases pins
        run: |
          .ci/download-tools current "$RUNNER_TEMP/tools"
          echo "$RUNNER_TEMP/tools" >>"$GITHUB_PATH"
      - run: cargo test --locked --test it -- --ignored public_registries
