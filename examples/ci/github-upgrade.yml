# Opens a pull request with upgrades each Monday. To change only the lock files, use `lock --upgrade` in place of `upgrade`.
# Set the variables PROVENDER_GIT and PROVENDER_REV, as in docs/guides/ci.md. That page also has the step for private git modules.
#
# In the repository's settings, allow Actions to create pull requests. Also give the last action the `token` of a GitHub App,
# because a pull request that is opened with the job's own token does not start your checks.
on:
  schedule:
    - cron: "0 6 * * 1"
permissions:
  contents: write
  pull-requests: write
jobs:
  upgrade:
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
      - run: provender upgrade --recursive --format markdown > "$RUNNER_TEMP/summary.md"
      # `upgrade` creates no module lock, which a new root module may still lack.
      - run: provender lock --recursive
      - uses: peter-evans/create-pull-request@v8
        with:
          branch: provender-upgrade
          title: Upgrade providers and modules
          commit-message: Upgrade providers and modules
          body-path: ${{ runner.temp }}/summary.md
