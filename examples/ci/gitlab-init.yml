# Checks the lock files, and initializes envs/prod. Add it to .gitlab-ci.yml, with your backend's credentials.
# Set the variables PROVENDER_GIT and PROVENDER_REV, as in docs/guides/ci.md. That page also has the step for private git modules.
init:
  image: rust:1-trixie
  variables:
    PROVENDER_TOOL: terraform
    PROVENDER_CACHE_DIR: $CI_PROJECT_DIR/.cache/provender
  cache:
    - key: binary-$PROVENDER_REV
      paths: [.cache/bin]
    - key: packages
      paths: [.cache/provender]
  before_script:
    - |
      test -x .cache/bin/provender ||
        cargo install --locked --root .cache --git "$PROVENDER_GIT" --rev "$PROVENDER_REV" provender
      curl -fsS -o /tmp/terraform.zip \
        https://releases.hashicorp.com/terraform/1.15.5/terraform_1.15.5_linux_amd64.zip &&
        unzip /tmp/terraform.zip terraform -d /usr/local/bin
      export PATH="$CI_PROJECT_DIR/.cache/bin:$PATH"
  script:
    - provender check
    - provender install --locked --root envs/prod
    - provender exec -- terraform -chdir=envs/prod init
    - provender cache gc --unused-for 2h --max-size 2GiB
