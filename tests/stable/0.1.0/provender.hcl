tool      = "terraform"
platforms = ["linux_amd64"]
mirror    = "mirror"
recursive = true
exclude   = ["examples"]

deny "tf.example.com/acme/vpc/aws@1.1.0" { reason = "opens a port" }
deprecate "tf.example.com/acme/net@< 1.0.0" { reason = "use 1.x" }
