//! Builds `module` blocks.

/// A call without a version.
pub fn call(name: &str, source: &str) -> String {
    versioned_call(name, source, "")
}

/// A call with the constraint `version`, unless that is empty.
pub fn versioned_call(name: &str, source: &str, version: &str) -> String {
    let version =
        if version.is_empty() { String::new() } else { format!("  version = \"{version}\"\n") };
    let source = if cfg!(windows) { source.replace('\\', "/") } else { source.to_owned() };
    format!("module \"{name}\" {{\n  source = \"{source}\"\n{version}}}\n")
}
