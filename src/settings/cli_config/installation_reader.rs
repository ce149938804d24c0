//! Decodes `provider_installation` blocks from the HCL 1 tree (facts/providers 9.3 to 9.6).
//!
//! Unlike in other settings, a mistake here drops only the method that it is in. As in the tools,
//! names of methods are case-sensitive and names of arguments are not. JSON needs care: the tools
//! read an object whose members are all objects as a block with labels, so the methods in it have
//! to be lists of objects.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use url::Url;

use provender_foundation::address::{ProviderAddr, ProviderPattern, RepositoryTemplate, Tool};
use provender_foundation::diagnostic::Position;
use provender_foundation::fs::normalize_path;
use provender_foundation::secret::{RedactedUrl, register_address};

use crate::cli_config::decode::{BlockArguments, IgnoredSetting, as_string, type_mismatch_message};
use crate::cli_config::env_expansion::expand_strictly;
use crate::cli_config::file_settings::Reader;
use crate::cli_config::installation::{
    InstallationMethod, InstallationMethodKind, ProviderInstallation,
};
use crate::cli_config::setting::TofuSetting;
use crate::cli_config::warning::InstallationProblem;
use crate::hcl1::{Body, Dialect, Item, Value};

impl Reader<'_> {
    /// The blocks in an item: one, or one for each object in a JSON list.
    pub(super) fn read_installations(&mut self, item: &Item) -> Vec<ProviderInstallation> {
        let name = "provider_installation";
        if self.syntax == Dialect::Native {
            if item.assigned {
                self.warn(item.position(), InstallationProblem::NotABlock(name.into()));
                return Vec::new();
            }
            if item.keys.len() > 1 {
                self.warn(item.position(), InstallationProblem::UnexpectedLabel(name.into()));
            }
        }

        let Some(bodies) = bodies(&item.value) else {
            self.warn(item.position(), InstallationProblem::NotABlock(name.into()));
            return Vec::new();
        };

        bodies.into_iter().map(|body| self.read_installation(item.position(), body)).collect()
    }

    fn read_installation(&mut self, position: Position, body: &Body) -> ProviderInstallation {
        let mut block = ProviderInstallation {
            methods: Vec::new(),
            dev_overrides: BTreeMap::new(),
            location: self.location(position),
        };

        let is_object = |item: &Item| item.value.kind.as_object().is_some();
        let has_items = !body.items.is_empty();
        if self.syntax == Dialect::Json && has_items && body.items.iter().all(is_object) {
            self.warn(position, InstallationProblem::JsonMethodsNotLists);
            return block;
        }

        for item in &body.items {
            self.read_installation_item(item, &mut block);
        }
        block
    }

    fn read_installation_item(&mut self, item: &Item, block: &mut ProviderInstallation) {
        let name = item.keys[0].text.as_str();
        let bodies = match self.syntax {
            Dialect::Native if item.assigned => None,
            Dialect::Native => item.value.kind.as_object().map(|body| vec![body]),
            Dialect::Json => bodies(&item.value),
        };
        let Some(bodies) = bodies else {
            self.warn(item.position(), InstallationProblem::NotABlock(name.into()));
            return;
        };
        if item.keys.len() > 1 {
            self.warn(item.position(), InstallationProblem::UnexpectedLabel(name.into()));
        }

        for body in bodies {
            if name == "dev_overrides" {
                self.read_dev_overrides(item.position(), body, block);
                continue;
            }

            match self.read_method(name, item.position(), body) {
                Ok(method) => {
                    let is_oci = matches!(method.kind, InstallationMethodKind::OciMirror { .. });
                    if is_oci && self.tool == Tool::Terraform {
                        self.warn(item.position(), InstallationProblem::TofuOnly);
                    }
                    block.methods.push(method);
                }
                Err(problem) => self.warn(item.position(), problem),
            }
        }
    }

    fn read_method(
        &mut self,
        name: &str,
        position: Position,
        body: &Body,
    ) -> Result<InstallationMethod, InstallationProblem> {
        let arguments = BlockArguments { block: name, body };
        let (kind, known_arguments): (InstallationMethodKind, &[&str]) = match (name, self.tool) {
            ("direct", _) => (InstallationMethodKind::Direct, &["download_retry_count"]),
            ("filesystem_mirror", _) => {
                let path =
                    arguments.non_empty_string("path")?.ok_or(InstallationProblem::NoPath)?;
                (InstallationMethodKind::FilesystemMirror { path: path.into() }, &["path"])
            }
            ("network_mirror", tool) => {
                let url = arguments.non_empty_string("url")?.ok_or(InstallationProblem::NoUrl)?;
                let url = parse_https_url(url)?;
                let trust_all_hashes = tool == Tool::Tofu
                    && arguments.boolean("trust_all_hashes")?.unwrap_or_default();
                let kind = InstallationMethodKind::NetworkMirror { url, trust_all_hashes };
                (kind, &["url", "trust_all_hashes", "download_retry_count"])
            }
            ("oci_mirror", _) => (
                InstallationMethodKind::OciMirror { template: self.read_template(&arguments)? },
                &["repository_template"],
            ),
            (unknown, _) => return Err(InstallationProblem::UnknownMethod(unknown.to_owned())),
        };

        let method = InstallationMethod {
            kind,
            include: self.read_patterns(&arguments, "include")?,
            exclude: self.read_patterns(&arguments, "exclude")?,
            location: self.location(position),
        };

        self.warn_ignored_arguments(&arguments, known_arguments);
        Ok(method)
    }

    /// Warns about arguments that the tool silently ignores, and records `download_retry_count` as
    /// unsupported. `trust_all_hashes` causes no warning, because files meant for both tools
    /// contain it, such as those that `mirror` writes.
    fn warn_ignored_arguments(&mut self, arguments: &BlockArguments<'_>, known_arguments: &[&str]) {
        for item in &arguments.body.items {
            let name = item.keys[0].text.to_ascii_lowercase();
            let is_known = known_arguments.contains(&name.as_str());
            let is_tofu_only = name == "download_retry_count";
            if is_tofu_only && is_known && self.tool == Tool::Tofu {
                self.add_unsupported(TofuSetting::DownloadRetryCount, item);
            } else if !matches!(name.as_str(), "include" | "exclude")
                && (!is_known || (is_tofu_only && self.tool == Tool::Terraform))
            {
                let problem = InstallationProblem::UnknownArgument {
                    method: arguments.block.to_owned(),
                    name: item.keys[0].text.clone(),
                };
                self.warn(item.position(), problem);
            }
        }
    }

    /// If the method serves only some providers, the template may leave out parts of their
    /// addresses.
    fn read_template(
        &self,
        arguments: &BlockArguments<'_>,
    ) -> Result<RepositoryTemplate, InstallationProblem> {
        let text = arguments
            .non_empty_string("repository_template")?
            .ok_or(InstallationProblem::NoTemplate)?;
        let has_include = !self.read_patterns(arguments, "include")?.is_empty();
        RepositoryTemplate::parse(text, has_include).map_err(InstallationProblem::Template)
    }

    fn read_patterns(
        &self,
        arguments: &BlockArguments<'_>,
        name: &str,
    ) -> Result<Vec<ProviderPattern>, InstallationProblem> {
        let texts = arguments.strings(name)?.into_iter();
        let patterns =
            texts.map(|text| ProviderPattern::parse(text, self.tool)).collect::<Result<_, _>>();
        patterns.map_err(|problem| InstallationProblem::Pattern {
            method: arguments.block.to_owned(),
            problem,
        })
    }

    fn read_dev_overrides(
        &mut self,
        position: Position,
        body: &Body,
        block: &mut ProviderInstallation,
    ) {
        if !block.methods.is_empty() {
            return self.warn(position, InstallationProblem::OverridesNotFirst);
        }

        let is_not_string = |item: &&Item| item.keys.len() > 1 || as_string(&item.value).is_none();
        if let Some(item) = body.items.iter().find(is_not_string) {
            let reason = type_mismatch_message(&item.keys[0].text, "a string", &item.value);
            let problem = IgnoredSetting { name: "dev_overrides".to_owned(), reason };
            return self.warn(item.position(), InstallationProblem::Type(problem));
        }

        for item in &body.items {
            let path = as_string(&item.value).unwrap_or_default();
            match self.parse_dev_override(&item.keys[0].text, path) {
                Ok((addr, path)) => {
                    block.dev_overrides.insert(addr, path);
                }
                Err(problem) => self.warn(item.position(), problem),
            }
        }
    }

    fn parse_dev_override(
        &self,
        address: &str,
        path: &str,
    ) -> Result<(ProviderAddr, PathBuf), InstallationProblem> {
        let addr = ProviderAddr::parse(address, self.tool)
            .map_err(InstallationProblem::InvalidOverrideAddress)?;

        let expanded = expand_strictly(path, self.environment);
        let expanded = expanded.map_err(|variable| InstallationProblem::UnsetVariable {
            path: path.to_owned(),
            variable,
        })?;
        Ok((addr, normalize_path(Path::new(&expanded))))
    }
}

/// The bodies of an object or of a list of objects.
fn bodies(value: &Value) -> Option<Vec<&Body>> {
    match value.kind.as_list() {
        None => Some(vec![value.kind.as_object()?]),
        Some(values) => values.iter().map(|value| value.kind.as_object()).collect(),
    }
}

fn parse_https_url(text: &str) -> Result<Url, InstallationProblem> {
    register_address(text);
    let url = Url::parse(text).ok();
    let is_valid = |url: &Url| url.scheme() == "https" && url.has_host() && text.contains("://");
    match url {
        Some(url) if is_valid(&url) => Ok(url),
        Some(url) => Err(InstallationProblem::NotHttps { url: RedactedUrl::new(&url).to_string() }),
        None => Err(InstallationProblem::NotHttps { url: text.chars().take(200).collect() }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli_config::load::CliConfig;
    use crate::cli_config::load::tests::load;

    fn methods(config: &CliConfig) -> Vec<String> {
        let blocks = config.provider_installations.iter();
        let methods = blocks.flat_map(|block| &block.methods);
        methods.map(|method| method.kind.to_string()).collect()
    }

    fn warnings(config: &CliConfig) -> Vec<String> {
        let problems = config.warnings.iter().map(|warning| &warning.problem);
        problems.map(ToString::to_string).collect()
    }

    #[test]
    fn json_methods_are_lists_of_objects() {
        let text = r#"{"provider_installation": {"filesystem_mirror": [{"path": "/a"}, {"path": "/b"}], "direct": [{}]}}"#;
        let config = load(Tool::Terraform, text);
        let expected = ["`filesystem_mirror` of `/a`", "`filesystem_mirror` of `/b`", "`direct`"];
        assert_eq!(methods(&config), expected);
        assert_eq!(config.warnings, []);

        let text = r#"{"provider_installation": {"filesystem_mirror": {"path": "/a"}}}"#;
        let config = load(Tool::Terraform, text);
        assert_eq!(methods(&config), [""; 0]);
        assert!(warnings(&config)[0].contains("list of objects"));
        assert_eq!(config.provider_installations.len(), 1);
    }

    #[test]
    fn labels_are_ignored_with_a_warning() {
        let text = "provider_installation \"x\" {\n  direct \"y\" {\n  }\n}\n";
        let config = load(Tool::Terraform, text);
        assert_eq!(methods(&config), ["`direct`"]);
        assert_eq!(config.warnings.len(), 2);
    }

    #[test]
    fn method_names_are_case_sensitive_but_argument_names_are_not() {
        let text = "provider_installation {\n  Direct {\n  }\n  filesystem_mirror {\n    PATH = \"/a\"\n  }\n}\n";
        let config = load(Tool::Terraform, text);
        assert_eq!(methods(&config), ["`filesystem_mirror` of `/a`"]);
        let expected = [InstallationProblem::UnknownMethod("Direct".to_owned()).to_string()];
        assert_eq!(warnings(&config), expected);

        let config = load(Tool::Terraform, "Provider_Installation {\n}\n");
        assert_eq!(config.provider_installations, []);
        let expected = ["`Provider_Installation` is not a setting; it is ignored"];
        assert_eq!(warnings(&config), expected);
    }

    #[test]
    fn wrong_type_drops_only_its_method() {
        let text = "provider_installation {\n  filesystem_mirror {\n    path = \"/a\"\n    include = \"a/b\"\n  }\n  dev_overrides {\n    \"a/b\" = [\"x\"]\n  }\n  direct {\n  }\n}\n";
        let config = load(Tool::Terraform, text);
        assert_eq!(methods(&config), ["`direct`"]);
        let expected = "`include` must be a list of strings, not a string; this `filesystem_mirror` is ignored";
        assert_eq!(warnings(&config)[0], expected);
        assert_eq!(config.provider_installations[0].dev_overrides.len(), 0);
    }

    #[test]
    fn tofu_only_settings_cause_warnings_under_terraform() {
        let text = "provider_installation {\n  oci_mirror {\n    repository_template = \"x/${hostname}/${namespace}/${type}\"\n  }\n  network_mirror {\n    url = \"https://m.example/\"\n    trust_all_hashes = true\n  }\n  direct {\n    download_retry_count = 1\n  }\n}\n";
        let config = load(Tool::Tofu, text);
        let expected = [
            "`oci_mirror` of `x/${hostname}/${namespace}/${type}`",
            "`network_mirror` of `https://m.example/`",
            "`direct`",
        ];
        assert_eq!(methods(&config), expected);
        assert_eq!(config.warnings, []);

        let config = load(Tool::Terraform, text);
        assert_eq!(methods(&config), expected);
        assert_eq!(config.warnings.len(), 2, "{:?}", warnings(&config));
        let kind = &config.provider_installations[0].methods[1].kind;
        assert!(matches!(
            kind,
            InstallationMethodKind::NetworkMirror { trust_all_hashes: false, .. }
        ));
    }

    #[test]
    fn urls_in_warnings_show_no_password() {
        let text = "provider_installation {\n  network_mirror {\n    url = \"http://u:hunter2@m.example/\"\n  }\n}\n";
        let output = warnings(&load(Tool::Terraform, text)).join("\n");
        assert!(output.contains("m.example") && !output.contains("hunter2"), "{output}");
    }
}
