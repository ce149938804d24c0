terraform {
  backend "local" {}

  required_providers {
    net = { source = "acme/net", version = "~> 1.0" }
    dns = { source = "acme/dns" }
  }
}
module "app" {
  source = "registry.terraform.io/acme/app/any"
}
module "network" {
  source = "https://localhost:43759/downloads/network.zip"
}
module "vpc" {
  source = "git::https://git.example.test/vpc?ref=v1"
}
module "nested" {
  source = "acme/nested/any"
  version = "~> 1.0"
}
