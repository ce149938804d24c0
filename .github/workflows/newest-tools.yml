# Shows what a new Terraform, OpenTofu or Terragrunt breaks before users meet it. CI itself pins their versions.
name: Newest tools

on:
  schedule:
    - cron: "43 5 * * 4"
  workflow_dispatch:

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
  # Fails for a minor release that is neither tested with skipped providers, nor excluded with a reason.
  PROVENDER_REQUIRE_KNOWN_RELEASES: 1

jobs:
  newest:
    strategy:
      fail-fast: false
      matrix:
        channel: [release, prerelease]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
      # The build of CI's Linux job. A job that runs unpinned programs saves no cache.
      - uses: actions/cache/restore@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        with:
          path: |
            ~/.cargo/registry
            target/debug
          key: linux-${{ env.RUSTUP_TOOLCHAIN }}-${{ hashFiles('Cargo.*') }}
      - name: Put the newest tools on PATH, before those that .ci/run installs
        env:
          CHANNEL: ${{ matrix.channel }}
          GH_TOKEN: ${{ github.token }}
        run: |
          .ci/download-tools "$CHANNEL" "$RUNNER_TEMP/tools" | tee -a "$GITHUB_STEP_SUMMARY"
          echo "$RUNNER_TEMP/tools" >>"$GITHUB_PATH"
      - name: Install micromamba, with which .ci/run installs the other tools
        run: |
          "$CONDA/bin/conda" create --yes --prefix "$RUNNER_TEMP/mamba" --override-channels --channel conda-forge micromamba
          sudo ln -s "$RUNNER_TEMP/mamba/bin/micromamba" /usr/local/bin/
      - run: .ci/run

  public-registries:
    uses: ./.github/workflows/public-registries.yml
