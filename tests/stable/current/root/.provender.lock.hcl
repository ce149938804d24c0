# This file is maintained by `provender lock` and records the package of each module call. Keep it in version control with
# `.terraform.lock.hcl`. Manual edits may be lost.

format = 2

package "git::https://git.example.test/vpc?ref=v1" {
  commit = "ea6b16e7b477d82e8276f789de3ca183331acd20"
  hash   = "h1:PA9HBWeXEK6xjBzUxYB5rKJUhksSzQnGAd0baB3fc2c="

  module "vpc" {} # ea6b16e (v1)
}

package "https://localhost:43759/downloads/network.zip" {
  archive = "sha256:6496df6e73bbf9ec054aff1185c54d4a746461c1f92f7d3d0c4e0d1fd17bb98a"
  hash    = "h1:xgs/21ailyMVxpopVa+jSnmLcw9O+lHfHkjU6yyANU0="

  module "network" {} # h1:xgs/21ailyMVxpopVa+jSnmLcw9O+lHfHkjU6yyANU0=
}

package "registry.terraform.io/acme/app/any" {
  version = "1.0.0"
  archive = "sha256:459b2cadd9824eb16f73ba8c06e310d4bf78a666ede5953c706931e049a12df0"
  hash    = "h1:jL1S2E7DcVd/fT3X+FftHhshEseiS7XkMLxSC0WPX4M="

  module "app" {} # 1.0.0
}

package "registry.terraform.io/acme/nested/any" {
  version   = "1.0.0"
  archive   = "sha256:137f5dd108c25076bde9c7908ce1b2ba18ad410647f83d6dc88441e720a5f53b"
  hash      = "h1:TZlmziyUtxrVFNQ8AaNK0bFmxflwccWaUq9RHVkhTN4="
  directory = "sub"

  module "nested" {} # 1.0.0
}
