# This file is maintained automatically by "terraform init".
# Manual edits may be lost in future updates.

provider "tf.example.com/acme/net" {
  version     = "1.0.0"
  constraints = "~> 1.0"
  hashes = [
    "h1:q/LFHsDnkd3tAAEMKIcXDhNej+p/noBk+qWILzbicJo=",
    "zh:d85f9d97c8b0de3c6019c0b3a1bd45b38da664b1fa642222d0ba83b3f38b6be5",
  ]
}
