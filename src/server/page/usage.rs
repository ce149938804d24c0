//! The HCL snippet that users copy into their configuration to use a package.

use provender_foundation::address::{Tool, escape_component};
use provender_mirror::{Catalog, CatalogId, Entry, EntryContents};

use crate::state::ServerState;

/// The name of a package in a snippet. It lacks the host if the server also has the release for the other
/// tool's registry, so that each tool takes it from its own, and locks a provider only once. Without that
/// release, the other tool would bypass the mirror, or fail.
pub(super) async fn address(state: &ServerState, catalog: &Catalog, entry: &Entry) -> String {
    let name = catalog.name();
    let Some((tool, counterpart)) = counterpart(&catalog.id) else { return name };

    let is_pulled = state.pull_through.as_ref().is_some_and(|pull| {
        pull.upstreams.hosts().any(|host| host.to_string() == tool.default_host())
    });
    let other = state.catalogs.get(&counterpart).await;
    let is_stored = other.is_ok_and(|other| other.catalog.is_listed(&entry.id()));

    match name.split_once('/') {
        Some((_, short)) if is_pulled || is_stored => short.to_owned(),
        Some(_) | None => name,
    }
}

/// For a package of one tool's default registry: the other tool, and the same name in its registry.
fn counterpart(id: &CatalogId) -> Option<(Tool, CatalogId)> {
    let id = id.to_string();
    let (kind, address) = id.split_once('/')?;
    let (host, name) = address.split_once('/')?;

    let other = Tool::ALL.into_iter().find(|tool| tool.default_host() == host)?.other();
    Some((other, format!("{kind}/{}/{name}", other.default_host()).parse().ok()?))
}

/// HCL for `entry`, whose [`address`] is `name`. `tag` selects a tag of a repository.
pub(super) fn block(catalog: &Catalog, entry: &Entry, tag: Option<&str>, name: &str) -> String {
    let version = entry.id().version().unwrap_or_default();

    match (&catalog.id, entry.contents()) {
        (CatalogId::Provider(addr), _) => format!(
            r#"terraform {{
  required_providers {{
    {} = {{
      source  = "{name}"
      version = "{version}"
    }}
  }}
}}"#,
            label(addr.ty())
        ),
        (CatalogId::Module(addr), _) => registry_block(addr.name(), name, &version),
        (_, EntryContents::Repository(repository)) => {
            let url = repository.urls.first().cloned().unwrap_or_else(|| format!("https://{name}"));
            let query = tag.map(|tag| format!("?ref={}", escape_component(tag.as_bytes())));
            source_block(name, &format!("git::{url}{}", query.unwrap_or_default()))
        }
        (_, EntryContents::Provider(_) | EntryContents::Module(_) | EntryContents::Archive(_)) => {
            source_block(name, name)
        }
    }
}

/// HCL for the directory `path` in a version of a registry module.
pub(super) fn submodule_block(address: &str, version: &str, path: &str) -> String {
    let name = path.rsplit('/').next().unwrap_or_default();
    registry_block(name, &format!("{address}//{path}"), version)
}

fn registry_block(name: &str, source: &str, version: &str) -> String {
    let source = quote(source);
    format!("module \"{}\" {{\n  source  = {source}\n  version = \"{version}\"\n}}", label(name))
}

fn source_block(name: &str, source: &str) -> String {
    let file = name.split('?').next().and_then(|path| path.rsplit('/').next()).unwrap_or_default();
    let stem = file.split('.').next().unwrap_or_default();
    format!("module \"{}\" {{\n  source = {}\n}}", label(stem), quote(source))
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
    fn source_stays_one_string() {
        let source = "https://a.test/\"\n}${file(1)}%{if}";
        let expected = r#"module "this" {
  source = "https://a.test/\"\n}$${file(1)}%%{if}"
}"#;

        assert_eq!(source_block(source, source), expected);
    }
}
