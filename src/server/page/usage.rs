//! The HCL snippet that users copy into their configuration to use a package.

use provender_foundation::address::{Tool, escape_component};
use provender_mirror::{Catalog, CatalogId, Entry, EntryContents};

/// HCL for `entry`. `tag` selects a tag of a repository.
pub(super) fn block(catalog: &Catalog, entry: &Entry, tag: Option<&str>) -> String {
    let name = catalog.name();
    let version = entry.id().version().unwrap_or_default();

    match (&catalog.id, entry.contents()) {
        (CatalogId::Provider(addr), _) => format!(
            r#"terraform {{
  required_providers {{
    {} = {{
      source  = "{}"
      version = "{version}"
    }}
  }}
}}"#,
            label(addr.ty()),
            without_default_host(&name)
        ),
        (CatalogId::Module(addr), _) => registry_block(addr.name(), &name, &version),
        (_, EntryContents::Repository(repository)) => {
            let url = repository.urls.first().cloned().unwrap_or_else(|| format!("https://{name}"));
            let query = tag.map(|tag| format!("?ref={}", escape_component(tag.as_bytes())));
            source_block(&name, &format!("git::{url}{}", query.unwrap_or_default()))
        }
        (_, EntryContents::Provider(_) | EntryContents::Module(_) | EntryContents::Archive(_)) => {
            source_block(&name, &name)
        }
    }
}

/// HCL for the directory `path` in a version of a registry module.
pub(super) fn submodule_block(catalog: &Catalog, version: &str, path: &str) -> String {
    let name = path.rsplit('/').next().unwrap_or_default();
    registry_block(name, &format!("{}//{path}", catalog.name()), version)
}

fn registry_block(name: &str, source: &str, version: &str) -> String {
    let source = quote(without_default_host(source));
    format!("module \"{}\" {{\n  source  = {source}\n  version = \"{version}\"\n}}", label(name))
}

fn source_block(name: &str, source: &str) -> String {
    let file = name.split('?').next().and_then(|path| path.rsplit('/').next()).unwrap_or_default();
    let stem = file.split('.').next().unwrap_or_default();
    format!("module \"{}\" {{\n  source = {}\n}}", label(stem), quote(source))
}

/// Removes a public registry's host from `address`, so that each tool uses its own registry. With
/// the other tool's host, a tool would lock the provider twice.
fn without_default_host(address: &str) -> &str {
    match address.split_once('/') {
        Some((host, rest)) if Tool::ALL.map(Tool::default_host).contains(&host) => rest,
        Some(_) | None => address,
    }
}

/// A block label: `name` if it is a plain identifier, and `this` otherwise.
fn label(name: &str) -> &str {
    let is_plain = name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
    if is_plain { name } else { "this" }
}

/// Quotes `text` as an HCL string, so that an untrusted source cannot inject code into a user's
/// configuration.
fn quote(text: &str) -> String {
    serde_json::Value::from(text).to_string().replace("${", "$${").replace("%{", "%%{")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_default_hosts_are_left_out() {
        for (address, expected) in [
            ("registry.terraform.io/acme/net", "acme/net"),
            ("registry.opentofu.org/acme/vpc/aws//modules/a", "acme/vpc/aws//modules/a"),
            ("registry.terraform.io:8443/acme/net", "registry.terraform.io:8443/acme/net"),
        ] {
            assert_eq!(without_default_host(address), expected);
        }
    }

    #[test]
    fn source_stays_one_string() {
        let source = "https://a.test/\"\n}${file(1)}%{if}";
        let expected = r#"module "this" {
  source = "https://a.test/\"\n}$${file(1)}%%{if}"
}"#;

        assert_eq!(source_block(source, source), expected);
    }
}
