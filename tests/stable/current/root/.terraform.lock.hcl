# This file is maintained automatically by "terraform init".
# Manual edits may be lost in future updates.

provider "registry.terraform.io/acme/dns" {
  version = "1.0.0"
  hashes = [
    "h1:+foXeY8Sm8zc+33a+eBgqV+ISMxtiQUK0E4cDr/Msrw=",
    "zh:a9f8f1163007294222cd00f8dade22e192f537725f83367c80ab2e2c9626447b",
  ]
}

provider "registry.terraform.io/acme/net" {
  version     = "1.0.0"
  constraints = "~> 1.0"
  hashes = [
    "h1:eMPhKpnFABjvfnH5n5jr1Q+nfcKl5W2emkNAkvU5yb0=",
    "zh:54d2246649ce9fcc4feb3f9cfefc553e119780db083af6947430342aa4b91eab",
    "zh:fa20f7433008bbaa039b7ca3570f54444780d9a2cc8fc930b414d8546452ce4e",
  ]
}
