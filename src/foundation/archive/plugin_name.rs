//! Recognises the executable of a provider package by its name (facts/providers 3.13).

/// Whether a file in the root of a package can be the plugin of a provider of type `ty`. Its name
/// must be `terraform-provider-TYPE`, optionally followed by `_…` or `.…`.
pub fn is_plugin_name(name: &str, ty: &str) -> bool {
    let rest = name.strip_prefix("terraform-provider-").and_then(|rest| rest.strip_prefix(ty));
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['_', '.']))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plugin_is_recognized_by_its_name() {
        for name in [
            "terraform-provider-net",
            "terraform-provider-net_v1.0.0_x5",
            "terraform-provider-net.exe",
        ] {
            assert!(is_plugin_name(name, "net"), "{name}");
        }

        for name in [
            "terraform-provider-network",
            "terraform-provider-ne",
            "Terraform-provider-net",
            "net",
            "",
        ] {
            assert!(!is_plugin_name(name, "net"), "{name}");
        }
    }
}
