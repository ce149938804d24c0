terraform {
  backend "local" {}

  required_providers {
    net = { source = "tf.example.com/acme/net", version = "~> 1.0" }
  }
}

module "vpc" {
  source  = "tf.example.com/acme/vpc/aws"
  version = "~> 1.0"
}

module "dns" {
  source = "git::https://git.example.com/acme/dns.git?ref=v1.0.0"
}
