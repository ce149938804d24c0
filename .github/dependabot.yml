# A cooldown gives a broken or hostile release time to be withdrawn. It does not delay security updates.
version: 2

updates:
  - package-ecosystem: cargo
    directory: /
    schedule:
      interval: monthly
    cooldown:
      default-days: 7
    # Most advisories are about crates that only Cargo.lock names.
    allow:
      - dependency-type: all
    # A breaking release may need changes to the code, and must not hold back the others.
    groups:
      compatible-crates:
        update-types: [minor, patch]
      breaking-crates:
        update-types: [major]
    ignore:
      # This one has to stay at the version that object_store uses.
      - dependency-name: quick-xml

  # This covers the workflows and action.yml.
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    cooldown:
      default-days: 7
    groups:
      actions:
        patterns: ["*"]
