# This file is maintained by `provender lock` and records the package of each module call. Keep it in version control with
# `.terraform.lock.hcl`. Manual edits may be lost.

module "dns" {
  source = "git::https://git.example.com/acme/dns.git?ref=v1.0.0"
  commit = "2a21f5660032f6b8eff45e7e9ffc8528fd3dadda"
  hash   = "h1:H9ah8xBebqcqYmQBxcLS0mpCC4JECNBq6Ba/6Wly4GQ="
}

module "vpc" {
  source  = "tf.example.com/acme/vpc/aws"
  version = "1.0.0"
  archive = "sha256:d4bb06b32c1ce63f3baacc6114539655fd766b3304d86720a2fab4897df673e7"
  hash    = "h1:DHYq3PJYSWUQLxkFsN7iPks4d66dTO8Z+KFKrP4xlEM="
}
