# Checks the lock files, and initializes envs/prod. Save it in .github/workflows, and add your backend's credentials.
# Set the variables PROVENDER_GIT and PROVENDER_REV, as in docs/guides/ci.md. That page also has the step for private git modules.
on:
  pull_request:
  push:
    branches: [main]
jobs:
  init:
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
      - uses: hashicorp/setup-terraform@v4
        with:
          terraform_wrapper: false
      - uses: actions/cache@v6
        with:
          path: ~/.cache/provender
          key: packages-${{ hashFiles('**/.terraform.lock.hcl', '**/.provender.lock.hcl') }}
          restore-keys: packages-
      - run: provender check
      - run: provender install --locked --root envs/prod
      - run: provender exec -- terraform -chdir=envs/prod init
      - run: provender cache gc --unused-for 2h --max-size 2GiB
