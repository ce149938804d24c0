- id: provender-lock
  name: update Terraform lock files
  description: Updates the lock files of all root modules
  language: rust
  entry: provender lock --recursive
  files: \.(tf|tofu|hcl|tfvars)(\.json)?$|\.(tftest|tofutest|tfcomponent|tfstack)\.json$
  pass_filenames: false
- id: provender-lock-check
  name: check Terraform lock files
  description: Fails if a lock file does not fit its root module
  language: rust
  entry: provender lock --check --recursive
  files: \.(tf|tofu|hcl|tfvars)(\.json)?$|\.(tftest|tofutest|tfcomponent|tfstack)\.json$
  pass_filenames: false
