tool      = "terraform"
platforms = ["linux_amd64"]
mirror    = "mirror"
direct    = ["inner.example.test/**"]
recursive = true
exclude   = ["own"]
min_age   = "7d"
not_after = "2200-01-01"

provider "acme/net" {
  versions = ">= 1.0"
  latest   = 1
  per      = "major"
}
provider "example.test/*/*" { min_age = "0d" }
module "acme/app/any" { latest = "all" }

deny "acme/net@>= 1.1.0" { reason = "opens a port" }
allow "acme/net@2.0.0" { reason = "fixed" }
deprecate "acme/net@< 2.0.0" { reason = "use 2.x" }
