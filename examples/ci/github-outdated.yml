# Fails each Monday if the constraints allow a newer version, or if a locked branch has moved.
# Set the variables PROVENDER_GIT and PROVENDER_REV, as in docs/guides/ci.md. That page also has the step for private git modules.
on:
  schedule:
    - cron: "0 6 * * 1"
jobs:
  outdated:
    runs-on: ubuntu-24.04
    env:
      PROVENDER_TOOL: terraform
    steps:
      - uses: actions/checkout@v7
      - uses: actions/cache@v6
        id: binary
        with:
          path: ~/.cargo/bin/provender
          key: binary-ubuntu-24.04-${{ vars.PROVENDER_REV }}
      - if: steps.binary.outputs.cache-hit != 'true'
        run: cargo install --locked --git ${{ vars.PROVENDER_GIT }} --rev ${{ vars.PROVENDER_REV }} provender
      - run: provender install --locked --recursive
      - run: provender outdated --check --recursive
