//! Reads the providers that a local `terraform.tfstate` uses, which count as required
//! (facts/modules 5.2.6).
//!
//! Only local states are read, never a remote or an encrypted one. Only provider addresses are taken
//! from a state, so that messages cannot contain its values.
//!
//! Attacks and their defences:
//! - *A state too large for memory*: refused above [`MAX_BYTES`], before parsing.
//! - *Deep nesting*: limited by the JSON reader. Members that are not needed are skipped without
//!   parsing them.
//! - *Members whose names differ in case*, which the tools accept: matched by the same rules
//!   ([`json`]).
//! - *A link to another file on this machine*, to have it quoted: that state is not read.
//! - *A data directory whose saved backend names another state*, which the tools may prefer to
//!   the configuration: that state is read, too.
//! - *A provider address with comments or escapes*, which the tools read as HCL: refused.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use unicode_normalization::UnicodeNormalization as _;

use provender_foundation::address::{ProviderAddr, ProviderSource, Tool, clean_path};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay, shell};
use provender_foundation::fs::{self, ConfinedPath, ReadRoot, ReadRootError};
use provender_foundation::json::{self, JsonError};

use crate::root_module::{DEFAULT_WORKSPACE, RootModule};
use crate::scan::StateLocation;

/// The maximum size of a state file in bytes.
pub(crate) const MAX_BYTES: u64 = 512 << 20;

/// The state file in the root module's directory.
pub const STATE_FILE: &str = "terraform.tfstate";

/// The directory with the states of all workspaces except `default`.
const WORKSPACES_DIR: &str = "terraform.tfstate.d";

/// The providers in a state file.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct StateProviders {
    /// The installable providers, sorted and without duplicates.
    pub providers: Vec<ProviderAddr>,
    /// Reasons why the list may be incomplete.
    pub warnings: Vec<String>,
    /// Whether OpenTofu has encrypted the state. The list is empty then, but the state may need any
    /// provider.
    pub is_encrypted: bool,
}

/// The fields that decide whether a state can be read. Older formats have other `resources`.
#[derive(Deserialize)]
struct StateHeader {
    version: Option<i64>,
    encrypted_data: Option<IgnoredAny>,
    resources: Option<IgnoredAny>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct State {
    #[serde(deserialize_with = "json::null_as_default")]
    resources: Vec<Resource>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Resource {
    provider: Option<String>,
    #[serde(deserialize_with = "json::null_as_default")]
    instances: Vec<Instance>,
}

/// A resource instance in a state. With OpenTofu, each instance can have its own provider.
#[derive(Deserialize)]
struct Instance {
    provider: Option<String>,
}

/// The file in which `init` saves the backend, with a configuration of type `C`.
#[derive(Deserialize)]
struct SavedBackend<C> {
    backend: Option<Backend<C>>,
}

#[derive(Deserialize)]
struct Backend<C> {
    r#type: Option<String>,
    config: Option<C>,
}

#[derive(Default, Deserialize)]
struct LocalConfig {
    path: Option<String>,
    workspace_dir: Option<String>,
}

#[derive(Deserialize)]
struct RemoteConfig {
    hostname: Option<String>,
}

/// The legacy name of the provider that is built into the tools.
const BUILT_IN: &str = "terraform";

const CURRENT_VERSION: i64 = 4;

/// How many characters of an invalid address are printed.
const MAX_QUOTED_CHARS: usize = 200;

/// The maximum number of warnings for a state, which can have any number of legacy addresses.
const MAX_WARNINGS: usize = 100;

/// The error for a state file whose content has this `problem`.
fn invalid_state_error(path: &Path, problem: &str) -> Diagnostic {
    let path = path.user_display();
    ErrorKind::Local.error(format!("the state file `{path}` {problem}")).hint(format!(
        "restore `{path}` from a backup, e.g. `{path}.backup`, or move it elsewhere if it is not needed"
    ))
}

/// Reads the providers of the resources in the state file at `path`, which must not be outside of
/// `read_root`. A missing or empty file has none.
///
/// An old format and legacy provider addresses only cause warnings. Encryption causes none, and sets
/// `is_encrypted`.
///
/// Fails if the file is unreadable, too large or outside of `read_root`, or has invalid JSON or an
/// invalid provider address.
pub fn read_state_providers(
    path: &Path,
    read_root: &ReadRoot,
    tool: Tool,
) -> Result<StateProviders, Diagnostic> {
    let bytes = match read_root.read_capped(path, MAX_BYTES) {
        Ok(bytes) => bytes,
        Err(ReadRootError::Unreadable(error)) if error.kind() == io::ErrorKind::NotFound => {
            return Ok(StateProviders::default());
        }
        Err(cause) => {
            let message = format!("cannot read the state file `{}`", path.user_display());
            return Err(ErrorKind::Local.error(message).caused_by(&cause));
        }
    };
    if bytes.trim_ascii().is_empty() {
        return Ok(StateProviders::default());
    }

    let malformed = |cause| invalid_state_error(path, "is invalid").caused_by(&cause);
    let header: StateHeader = json::from_slice(&bytes).map_err(malformed)?;

    // Look for encryption first, because the version is a part of the encrypted data.
    if header.encrypted_data.is_some() && header.resources.is_none() {
        return Ok(StateProviders { is_encrypted: true, ..StateProviders::default() });
    }

    let Some(version) = header.version else {
        return Ok(only_warning(format!("`{}` has no format version", path.user_display())));
    };
    if version < CURRENT_VERSION {
        return Ok(only_warning(format!(
            "`{}` has the old format {version}, so its providers are unknown",
            path.user_display()
        )));
    }

    let State { resources } = json::from_slice(&bytes).map_err(malformed)?;
    let mut providers = BTreeSet::new();
    for Resource { provider, instances } in resources {
        let texts = instances.into_iter().filter_map(|instance| instance.provider).chain(provider);
        providers.extend(texts.filter(|text| !text.is_empty()));
    }

    parse_provider_addresses(path, tool, &providers)
}

/// The providers in the states of all workspaces of a root module without a backend, each with the
/// name of one workspace. `None` if the providers of a state are unknown. Blocks the thread.
pub fn read_workspace_providers(root: &RootModule) -> Option<BTreeMap<ProviderAddr, String>> {
    let mut workspaces = vec![(DEFAULT_WORKSPACE.to_owned(), root.dir.clone())];
    let parent = path_in_repository(root, WORKSPACES_DIR)?;
    if parent.is_dir() {
        for name in fs::file_names(&parent).ok()? {
            let dir = parent.join(&name);
            workspaces.extend(dir.is_dir().then_some((name, dir)));
        }
    }

    let mut providers = BTreeMap::new();
    for (name, dir) in workspaces {
        let state =
            read_state_providers(&dir.join(STATE_FILE), &root.repository, root.tool).ok()?;
        if state.is_encrypted || !state.warnings.is_empty() {
            return None;
        }

        for addr in state.providers {
            providers.insert(root.state_addresses.translate(addr.clone()), name.clone());
            providers.insert(addr, name.clone());
        }
    }

    Some(providers)
}

/// The state files that the tools may read with this `backend`, or with the one that `init` has
/// saved. `None` stands for a state that is not in the repository.
///
/// Fails if the selected workspace is unknown, or the file with the saved backend is unreadable,
/// invalid or behind a symlink.
pub fn state_files(
    root: &RootModule,
    backend: Option<&StateLocation>,
) -> Result<BTreeSet<Option<PathBuf>>, Diagnostic> {
    let mut files = backend_state_files(root, backend)?;
    if let Some(saved) = saved_state_location(&root.data_dir)? {
        files.extend(backend_state_files(root, Some(&saved))?);
    }
    Ok(files)
}

/// The state files of one backend. The workspace `..` resolves to the default state.
fn backend_state_files(
    root: &RootModule,
    backend: Option<&StateLocation>,
) -> Result<BTreeSet<Option<PathBuf>>, Diagnostic> {
    let default = StateLocation::Local { path: None, workspace_dir: None };
    let StateLocation::Local { path, workspace_dir } = backend.unwrap_or(&default) else {
        return Ok([None].into());
    };

    // The tools normalise all strings in a configuration.
    let or_default = |text: &Option<String>, default: &str| -> String {
        text.as_deref().filter(|text| !text.is_empty()).unwrap_or(default).nfc().collect()
    };
    let dir = or_default(workspace_dir, WORKSPACES_DIR);

    let unknown = |_| {
        let file = root.workspace_file();
        let message = format!(
            "cannot find the state, because `{}` is a link or names no workspace",
            file.unchecked().user_display()
        );
        ErrorKind::Local.error(message).hint("remove it, or set `TF_WORKSPACE`")
    };
    let selected = root.workspace().map_err(unknown)?;
    // With a backend, `init` replaces a selected workspace that does not exist.
    let is_replaced = backend.is_some()
        && root.env_workspace.is_none()
        && !has_workspace(&root.dir.join(&dir), &selected);

    let file = |name: &str| match name {
        DEFAULT_WORKSPACE => path_in_repository(root, &or_default(path, STATE_FILE)),
        name => path_in_repository(root, &clean_path(&format!("{dir}/{name}/{STATE_FILE}"))),
    };
    Ok([&*selected].into_iter().chain(is_replaced.then_some(DEFAULT_WORKSPACE)).map(file).collect())
}

fn has_workspace(dir: &Path, name: &String) -> bool {
    fs::file_names(dir).is_ok_and(|names| names.contains(name))
        && dir.join(name).symlink_metadata().is_ok_and(|metadata| metadata.is_dir())
}

/// Joins `path` to the root module's directory. `None` if the result is outside the repository,
/// since a configuration must not make this program read another project's state (promise 5).
fn path_in_repository(root: &RootModule, path: &str) -> Option<PathBuf> {
    let file = root.dir.join(path);
    let is_outside = matches!(root.repository.resolve(&file), Err(ReadRootError::Outside { .. }));
    (!is_outside).then_some(file)
}

/// Where the local state is according to the backend that `init` has saved in `data_dir`.
fn saved_state_location(data_dir: &ConfinedPath) -> Result<Option<StateLocation>, Diagnostic> {
    let path = data_dir.join(STATE_FILE);
    if path.unchecked().symlink_metadata().is_err() {
        return Ok(None);
    }

    path.check_no_symlinks()?;
    let bytes = fs::read_capped(path.unchecked(), MAX_BYTES)?;
    if bytes.trim_ascii().is_empty() {
        return Ok(None);
    }

    parse_local_backend(&bytes)
        .map_err(|cause| invalid_state_error(path.unchecked(), "is invalid").caused_by(&cause))
}

/// The `hostname` of the backend that `init` has saved in `data_dir`, if that can be read.
pub(crate) fn saved_backend_hostname(data_dir: &ConfinedPath) -> Option<String> {
    read_saved_backend::<RemoteConfig>(data_dir)?.backend?.config?.hostname
}

/// The type of the backend that `init` has saved in `data_dir`, such as `s3`, if that can be read.
/// Blocks the thread.
pub fn saved_backend_type(data_dir: &ConfinedPath) -> Option<String> {
    read_saved_backend::<IgnoredAny>(data_dir)?.backend?.r#type
}

fn read_saved_backend<C: DeserializeOwned>(data_dir: &ConfinedPath) -> Option<SavedBackend<C>> {
    let path = data_dir.join(STATE_FILE);
    path.check_no_symlinks().ok()?;
    json::from_slice(&fs::read_capped(path.unchecked(), MAX_BYTES).ok()?).ok()
}

fn parse_local_backend(saved: &[u8]) -> Result<Option<StateLocation>, JsonError> {
    let SavedBackend::<IgnoredAny> { backend } = json::from_slice(saved)?;
    if backend.and_then(|backend| backend.r#type).as_deref() != Some("local") {
        return Ok(None);
    }

    let SavedBackend { backend } = json::from_slice(saved)?;
    let LocalConfig { path, workspace_dir } =
        backend.and_then(|backend| backend.config).unwrap_or_default();
    Ok(Some(StateLocation::Local { path, workspace_dir }))
}

fn only_warning(warning: String) -> StateProviders {
    StateProviders { warnings: vec![warning], ..StateProviders::default() }
}

fn parse_provider_addresses(
    path: &Path,
    tool: Tool,
    texts: &BTreeSet<String>,
) -> Result<StateProviders, Diagnostic> {
    let mut providers = BTreeSet::new();
    let mut warnings = Vec::new();
    for text in texts {
        let invalid = || {
            let text: String = text.chars().take(MAX_QUOTED_CHARS).collect();
            invalid_state_error(
                path,
                &format!("has the invalid provider address `{}`", text.escape_default()),
            )
        };
        let config = strip_module_path(text).ok_or_else(invalid)?;
        let address =
            config.strip_prefix("provider[").and_then(split_quoted).map(|(quoted, _)| quoted);
        let legacy = match address {
            // Recognise the legacy namespace `-` on any host. Each tool parses it only for its own
            // registry, but a state may name either registry.
            Some(address) => (address.rsplit('/').nth(1) == Some("-")).then_some(address),
            None => config.strip_prefix("provider."),
        };

        match legacy {
            Some(name) if name.split('.').next() == Some(BUILT_IN) => {}
            Some(_) => {
                if warnings.len() < MAX_WARNINGS {
                    warnings.push(format!(
                        "`{}` has the legacy provider address `{}`; replace it with {}",
                        path.user_display(),
                        text.escape_default(),
                        shell::literal(tool.name()).literal("state replace-provider")
                    ));
                }
            }
            None => match address.and_then(|address| ProviderSource::parse(address, tool).ok()) {
                Some(ProviderSource::Installable(addr)) => {
                    providers.insert(addr);
                }
                Some(ProviderSource::BuiltIn(_) | ProviderSource::Legacy(_)) => {}
                None => return Err(invalid()),
            },
        }
    }

    Ok(StateProviders { providers: providers.into_iter().collect(), warnings, is_encrypted: false })
}

/// The text after all `module.NAME.` and `module.NAME[KEY].` at its start.
fn strip_module_path(mut text: &str) -> Option<&str> {
    while let Some(rest) = text.strip_prefix("module.") {
        let mut rest = rest.trim_start_matches(|c: char| c.is_alphanumeric() || "_-".contains(c));
        if let Some(key) = rest.strip_prefix('[') {
            let after_key = match split_quoted(key) {
                Some((_, after_quote)) => after_quote,
                None => key.trim_start_matches(|c: char| c.is_ascii_digit()),
            };
            rest = after_key.strip_prefix(']')?;
        }
        text = rest.strip_prefix('.')?;
    }
    Some(text)
}

/// Splits `text` into the quoted string at its start and the rest. `None` if the string has
/// escapes.
fn split_quoted(text: &str) -> Option<(&str, &str)> {
    text.strip_prefix('"')?.split_once('"').filter(|(inner, _)| !inner.contains('\\'))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::root_module::StateAddressMode;
    use crate::tool_choice::ToolChoice;

    fn state_file(dir: &Path, pairs: &[(&str, &str)]) -> PathBuf {
        let pairs = pairs.iter().map(|&(name, value)| (name.to_owned(), value.to_owned()));
        let root = RootModule::new(dir, &pairs.collect(), ToolChoice::explicit(Tool::Terraform));
        let state = state_files(&root, None).unwrap().pop_first().unwrap().unwrap();
        state.strip_prefix(dir).unwrap().to_owned()
    }

    #[test]
    fn state_follows_the_selected_workspace() {
        let dir = tempfile::tempdir().unwrap();
        let dir = dir.path();
        let default = PathBuf::from("terraform.tfstate");
        let workspace_state =
            |name: &str| Path::new("terraform.tfstate.d").join(name).join(STATE_FILE);

        assert_eq!(state_file(dir, &[]), default);
        assert_eq!(state_file(dir, &[("TF_WORKSPACE", "blue")]), workspace_state("blue"));

        std::fs::create_dir(dir.join(".terraform")).unwrap();
        let selected = |name: &str| {
            std::fs::write(dir.join(".terraform/environment"), name).unwrap();
            state_file(dir, &[])
        };
        assert_eq!(selected("green\n"), workspace_state("green"));
        assert_eq!(state_file(dir, &[("TF_WORKSPACE", "default")]), default);
        assert_eq!(state_file(dir, &[("TF_DATA_DIR", "data")]), default);
        assert_eq!(selected("a/b"), workspace_state("a/b"));
        assert_eq!(selected(".."), default);
        assert_eq!(selected("."), workspace_state(""));
    }

    fn state(text: &str) -> Result<StateProviders, Diagnostic> {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join(STATE_FILE);
        std::fs::write(&path, text).unwrap();
        read_state_providers(&path, &ReadRoot::new(directory.path()), Tool::Terraform)
    }

    fn addresses(result: &StateProviders) -> Vec<String> {
        result.providers.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn providers_are_found_behind_modules_and_before_aliases() {
        let result = state(
            r#"{"version": 4, "resources": [
                {"provider": "provider[\"registry.terraform.io/hashicorp/null\"]", "instances": []},
                {"provider": "provider[\"registry.terraform.io/hashicorp/null\"].west"},
                {"provider": "", "instances": [{"provider": "provider[\"example.com/acme/own\"]"}]},
                {"provider": "module.a[\"x.y\"].module.b.provider[\"example.com/acme/net\"]"},
                {"provider": "provider[\"terraform.io/builtin/terraform\"]"},
                {"provider": "provider.terraform"}
            ]}"#,
        )
        .unwrap();

        let expected = [
            "example.com/acme/net",
            "example.com/acme/own",
            "registry.terraform.io/hashicorp/null",
        ];
        assert_eq!(addresses(&result), expected);
        assert_eq!(result.warnings, Vec::<String>::new());
    }

    #[test]
    fn addresses_are_parsed_like_the_tools_or_rejected() {
        for (address, expected) in [
            (r#"provider["a/b"]"#, Some("registry.terraform.io/a/b")),
            (r#"provider["h.example/a/b"] #.provider["h.example/c/d"]"#, Some("h.example/a/b")),
            (r#"provider["h.example/a/b"].provider["h.example/c/d"]"#, Some("h.example/a/b")),
            (r#"module.provider["x/y/z"].provider["h.example/a/b"]"#, Some("h.example/a/b")),
            (r#"provider/**/["h.example/a/b"]"#, None),
            (r#"provider["h.example/a/\u0062"]"#, None),
            (r#" provider["h.example/a/b"]"#, None),
        ] {
            let text = serde_json::json!({"version": 4, "resources": [{"provider": address}]});
            let result =
                state(&text.to_string()).ok().map(|providers| addresses(&providers).concat());
            assert_eq!(result.as_deref(), expected, "{address}");
        }
    }

    #[test]
    fn states_with_unknown_providers_cause_warnings() {
        for (text, word) in [
            (
                r#"{"version": 3, "modules": [{"resources": {}}], "resources": {"a": 1}}"#,
                "old format 3",
            ),
            (r#"{"resources": []}"#, "format version"),
            (r#"{"version": 4, "resources": [{"provider": "provider.null"}]}"#, "provider.null"),
            (
                r#"{"version": 4, "resources": [{"provider": "provider[\"registry.terraform.io/-/a\"]"}]}"#,
                "registry.terraform.io/-/a",
            ),
            (
                r#"{"version": 4, "resources": [{"provider": "provider[\"registry.opentofu.org/-/a\"]"}]}"#,
                "state replace-provider",
            ),
        ] {
            let result = state(text).unwrap();
            assert_eq!(addresses(&result), Vec::<String>::new(), "{text}");
            assert!(result.warnings[0].contains(word), "{text}: {:?}", result.warnings);
        }
    }

    #[test]
    fn encrypted_state_is_recognised_without_a_warning() {
        // OpenTofu writes these fields, and no `version`.
        let result = state(
            r#"{"serial": 3, "lineage": "7c1f", "meta": {"key_provider.pbkdf2.main": "e30="},
                "encrypted_data": "c2VjcmV0", "encryption_version": "v0"}"#,
        );

        let expected = StateProviders { is_encrypted: true, ..StateProviders::default() };
        assert_eq!(result.unwrap(), expected);
    }

    #[test]
    fn encrypted_data_does_not_hide_readable_resources() {
        let result = state(
            r#"{"version": 4, "encrypted_data": "c2VjcmV0",
                "resources": [{"provider": "provider[\"example.com/acme/net\"]"}]}"#,
        )
        .unwrap();

        assert_eq!(addresses(&result), ["example.com/acme/net"]);
        assert!(!result.is_encrypted);
    }

    #[test]
    fn absent_and_empty_states_have_no_providers() {
        let dir = tempfile::tempdir().unwrap();
        let nowhere = &dir.path().join("missing/terraform.tfstate");
        assert_eq!(
            read_state_providers(nowhere, &ReadRoot::new(dir.path()), Tool::Tofu).unwrap(),
            StateProviders::default()
        );
        assert_eq!(state(" \n").unwrap(), StateProviders::default());
    }

    #[test]
    fn malformed_states_are_errors_with_a_hint() {
        for text in ["{", "[]", r#"{"version": 4, "resources": {}}"#, r#"{"version": "x"}"#] {
            let error = state(text).unwrap_err();
            assert!(error.to_string().ends_with("is invalid"), "{text}");
            assert_eq!(error.hints().len(), 1);
        }
    }

    #[test]
    fn refuses_nesting_that_would_exhaust_the_stack() {
        let deep =
            format!("{{\"version\": 4, \"x\": {}{}}}", "[".repeat(500_000), "]".repeat(500_000));
        assert!(state(&deep).is_ok_and(|result| result == StateProviders::default()));
    }

    #[test]
    fn only_tofu_translates_addresses_and_only_zero_turns_it_off() {
        let translate = |tool, value: Option<&str>, addr: &str| {
            let variable = "OPENTOFU_STATEFILE_PROVIDER_ADDRESS_TRANSLATION";
            let pairs = value.map(|value| (variable.to_owned(), value.to_owned()));
            let addresses = StateAddressMode::from_environment(tool, &pairs.into_iter().collect());
            addresses.translate(addr.parse().unwrap()).to_string()
        };

        let terraform_addr = "registry.terraform.io/a/b";
        let tofu_addr = "registry.opentofu.org/a/b";
        for value in [None, Some(""), Some("1"), Some("false"), Some("00")] {
            assert_eq!(translate(Tool::Tofu, value, terraform_addr), tofu_addr, "{value:?}");
            assert_eq!(translate(Tool::Terraform, value, terraform_addr), terraform_addr);
        }

        assert_eq!(translate(Tool::Tofu, Some("0"), terraform_addr), terraform_addr);
        for other in ["example.com/a/b", tofu_addr] {
            assert_eq!(translate(Tool::Tofu, None, other), other);
            assert_eq!(translate(Tool::Terraform, None, other), other);
        }
    }
}
