//! From the HCL 1 tree to `provider_installation` (facts/providers 9.3 to 9.6).
//!
//! Unlike in other settings, a mistake here drops only the method that it is in. As in the tools,
//! names of methods are case-sensitive and names of arguments are not. JSON needs care: the tools
//! read an object whose members are all objects as a block with labels, so the methods in it have
//! to be lists of objects.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use url::Url;

use super::arguments::{Arguments, Ignored};
use super::expansion::expand_strictly;
use super::installation::{InstallationMethod, MethodKind, ProviderInstallation};
use super::installation_problem::InstallationProblem;
use super::setting::{NotHonoured, Place, TofuSetting};
use super::typed::{expected, text};
use super::warning::{CliConfigProblem, CliConfigWarning};
use crate::address::{
    ProviderAddr, ProviderAddrError, ProviderPattern, ProviderSource, RepositoryTemplate, Tool,
};
use crate::config::Environment;
use crate::config::clean_dir::clean_dir;
use crate::document::hcl1::{Body, Item, Value};
use crate::failure::Position;
use crate::secret::RedactedUrl;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Syntax {
    /// Blocks and `=`.
    Native,
    Json,
}

/// Reads the `provider_installation` blocks of one file.
pub(super) struct InstallationReader<'f> {
    pub(super) file: &'f Path,
    pub(super) tool: Tool,
    pub(super) environment: &'f Environment,
    pub(super) syntax: Syntax,
    pub(super) warnings: Vec<CliConfigWarning>,
    pub(super) not_honoured: Vec<NotHonoured>,
}

impl InstallationReader<'_> {
    /// The blocks in an item: one, or one for each object in a JSON list.
    pub(super) fn blocks(&mut self, item: &Item) -> Vec<ProviderInstallation> {
        let name = "provider_installation";
        if self.syntax == Syntax::Native {
            if item.assigned {
                self.warn(item.position(), InstallationProblem::NoBlock(name.into()));
                return Vec::new();
            }
            if item.keys.len() > 1 {
                self.warn(item.position(), InstallationProblem::Labelled(name.into()));
            }
        }
        let Some(bodies) = bodies(&item.value) else {
            self.warn(item.position(), InstallationProblem::NoBlock(name.into()));
            return Vec::new();
        };
        let read = |body| self.block(item.position(), body);
        bodies.into_iter().map(read).collect()
    }

    fn block(&mut self, position: Position, body: &Body) -> ProviderInstallation {
        let mut block = ProviderInstallation {
            methods: Vec::new(),
            dev_overrides: BTreeMap::new(),
            place: self.place(position),
        };
        let is_object = |item: &Item| item.value.kind.as_object().is_some();
        let has_items = !body.items.is_empty();
        if self.syntax == Syntax::Json && has_items && body.items.iter().all(is_object) {
            self.warn(position, InstallationProblem::MisreadJson);
            return block;
        }
        for item in &body.items {
            self.item(item, &mut block);
        }
        block
    }

    fn item(&mut self, item: &Item, block: &mut ProviderInstallation) {
        let name = item.keys[0].text.as_str();
        let is_assigned = self.syntax == Syntax::Native && item.assigned;
        let bodies = match self.syntax {
            Syntax::Native => item.value.kind.as_object().map(|body| vec![body]),
            Syntax::Json => bodies(&item.value),
        };
        let Some(bodies) = bodies.filter(|_| !is_assigned) else {
            self.warn(item.position(), InstallationProblem::NoBlock(name.into()));
            return;
        };
        if item.keys.len() > 1 {
            self.warn(item.position(), InstallationProblem::Labelled(name.into()));
        }
        for body in bodies {
            if name == "dev_overrides" {
                self.dev_overrides(item.position(), body, block);
                continue;
            }
            match self.method(name, item.position(), body) {
                Ok(method) => {
                    let is_oci = matches!(method.kind, MethodKind::OciMirror { .. });
                    if is_oci && self.tool == Tool::Terraform {
                        self.warn(item.position(), InstallationProblem::OfTofu);
                    }
                    block.methods.push(method);
                }
                Err(problem) => self.warn(item.position(), problem),
            }
        }
    }

    fn method(
        &mut self,
        name: &str,
        position: Position,
        body: &Body,
    ) -> Result<InstallationMethod, InstallationProblem> {
        let arguments = Arguments { block: name, body };
        let (kind, own): (MethodKind, &[&str]) = match (name, self.tool) {
            ("direct", _) => (MethodKind::Direct, &["download_retry_count"]),
            ("filesystem_mirror", _) => (
                MethodKind::FilesystemMirror {
                    path: arguments.text("path")?.ok_or(InstallationProblem::NoPath)?.into(),
                },
                &["path"],
            ),
            ("network_mirror", tool) => (
                MethodKind::NetworkMirror {
                    url: https_url(arguments.text("url")?.ok_or(InstallationProblem::NoUrl)?)?,
                    trust_all_hashes: tool == Tool::Tofu
                        && arguments.boolean("trust_all_hashes")?.unwrap_or_default(),
                },
                &["url", "trust_all_hashes", "download_retry_count"],
            ),
            ("oci_mirror", _) => (
                MethodKind::OciMirror { template: self.template(&arguments)? },
                &["repository_template"],
            ),
            (unknown, _) => return Err(InstallationProblem::UnknownMethod(unknown.to_owned())),
        };
        let method = InstallationMethod {
            kind,
            include: self.patterns(&arguments, "include")?,
            exclude: self.patterns(&arguments, "exclude")?,
            place: self.place(position),
        };
        self.tell_ignored(&arguments, own);
        Ok(method)
    }

    /// Warns about arguments that the tool silently ignores, and about one that this program does
    /// not support. `trust_all_hashes` is exempt, because files for both tools contain it, such as
    /// those that `mirror` writes.
    fn tell_ignored(&mut self, arguments: &Arguments<'_>, own: &[&str]) {
        for item in &arguments.body.items {
            let name = item.keys[0].text.to_ascii_lowercase();
            let is_known = own.contains(&name.as_str());
            let is_of_tofu = name == "download_retry_count";
            if is_of_tofu && is_known && self.tool == Tool::Tofu {
                let place = self.place(item.position());
                let setting = TofuSetting::DownloadRetryCount;
                self.not_honoured.push(NotHonoured { setting, place });
            } else if !matches!(name.as_str(), "include" | "exclude")
                && (!is_known || (is_of_tofu && self.tool == Tool::Terraform))
            {
                let problem = InstallationProblem::UnknownArgument {
                    method: arguments.block.to_owned(),
                    name: item.keys[0].text.clone(),
                };
                self.warn(item.position(), problem);
            }
        }
    }

    /// If the method serves only some providers, the template may leave out parts of their addresses.
    fn template(
        &self,
        arguments: &Arguments<'_>,
    ) -> Result<RepositoryTemplate, InstallationProblem> {
        let text = arguments.text("repository_template")?.ok_or(InstallationProblem::NoTemplate)?;
        let for_some = !self.patterns(arguments, "include")?.is_empty();
        Ok(RepositoryTemplate::parse(text, for_some)?)
    }

    fn patterns(
        &self,
        arguments: &Arguments<'_>,
        name: &str,
    ) -> Result<Vec<ProviderPattern>, InstallationProblem> {
        let texts = arguments.texts(name)?.into_iter();
        let parse = |text| ProviderPattern::parse(text, self.tool);
        let patterns = texts.map(parse).collect::<Result<_, _>>();
        patterns.map_err(|problem| InstallationProblem::Pattern {
            method: arguments.block.to_owned(),
            problem,
        })
    }

    fn dev_overrides(&mut self, position: Position, body: &Body, block: &mut ProviderInstallation) {
        if !block.methods.is_empty() {
            return self.warn(position, InstallationProblem::OverridesNotFirst);
        }
        let not_text = |item: &&Item| item.keys.len() > 1 || text(&item.value).is_none();
        if let Some(item) = body.items.iter().find(not_text) {
            let reason = expected(&item.keys[0].text, "a string", &item.value);
            let problem = Ignored { name: "dev_overrides".to_owned(), reason };
            return self.warn(item.position(), problem.into());
        }
        for item in &body.items {
            let path = text(&item.value).unwrap_or_default();
            match self.dev_override(&item.keys[0].text, path) {
                Ok((addr, path)) => _ = block.dev_overrides.insert(addr, path),
                Err(problem) => self.warn(item.position(), problem),
            }
        }
    }

    fn dev_override(
        &self,
        address: &str,
        path: &str,
    ) -> Result<(ProviderAddr, PathBuf), InstallationProblem> {
        let source = ProviderSource::parse(address, self.tool);
        let addr = match source.map_err(InstallationProblem::OverriddenAddress)? {
            ProviderSource::Installable(addr) => addr,
            ProviderSource::BuiltIn(address) => {
                return Err(InstallationProblem::OverriddenAddress(ProviderAddrError::BuiltIn(
                    address,
                )));
            }
            ProviderSource::Legacy(address) => {
                return Err(InstallationProblem::OverriddenAddress(ProviderAddrError::Legacy(
                    address,
                )));
            }
        };
        let expanded = expand_strictly(path, self.environment);
        let expanded = expanded.map_err(|variable| InstallationProblem::UnsetVariable {
            path: path.to_owned(),
            variable,
        })?;
        Ok((addr, clean_dir(Path::new(&expanded))))
    }

    fn place(&self, position: Position) -> Place {
        Place { file: self.file.to_owned(), position }
    }

    fn warn(&mut self, position: Position, problem: InstallationProblem) {
        self.warnings.push(CliConfigWarning {
            file: self.file.to_owned(),
            position: Some(position),
            problem: CliConfigProblem::Installation(problem),
        });
    }
}

/// The bodies of an object or of a list of objects.
fn bodies(value: &Value) -> Option<Vec<&Body>> {
    match value.kind.as_list() {
        None => Some(vec![value.kind.as_object()?]),
        Some(values) => values.iter().map(|value| value.kind.as_object()).collect(),
    }
}

fn https_url(text: &str) -> Result<Url, InstallationProblem> {
    let url = Url::parse(text).ok();
    let fit = |url: &Url| url.scheme() == "https" && url.has_host() && text.contains("://");
    match url {
        Some(url) if fit(&url) => Ok(url),
        Some(url) => Err(InstallationProblem::NotHttps { url: RedactedUrl::of(&url).to_string() }),
        None => Err(InstallationProblem::NotHttps { url: text.chars().take(200).collect() }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::CliConfig;

    fn load(tool: Tool, text: &str) -> CliConfig {
        let home = tempfile::tempdir().unwrap();
        std::fs::write(home.path().join(".terraformrc"), text).unwrap();
        let environment = Environment::default();
        CliConfig::load(tool, &environment, Some(home.path()), home.path())
    }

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
    fn labels_are_told_and_ignored() {
        let text = "provider_installation \"x\" {\n  direct \"y\" {\n  }\n}\n";
        let config = load(Tool::Terraform, text);
        assert_eq!(methods(&config), ["`direct`"]);
        assert_eq!(config.warnings.len(), 2);
    }

    #[test]
    fn names_of_methods_are_literal_and_those_of_arguments_are_not() {
        let text = "provider_installation {\n  Direct {\n  }\n  filesystem_mirror {\n    PATH = \"/a\"\n  }\n}\n";
        let config = load(Tool::Terraform, text);
        assert_eq!(methods(&config), ["`filesystem_mirror` of `/a`"]);
        let told = ["`Direct` is not an installation method; it is ignored"];
        assert_eq!(warnings(&config), told);
        let config = load(Tool::Terraform, "Provider_Installation {\n}\n");
        assert_eq!(config.provider_installations, []);
        let told = ["`Provider_Installation` is not a setting; it is ignored"];
        assert_eq!(warnings(&config), told);
    }

    #[test]
    fn wrong_types_drop_the_method_alone() {
        let text = "provider_installation {\n  filesystem_mirror {\n    path = \"/a\"\n    include = \"a/b\"\n  }\n  dev_overrides {\n    \"a/b\" = [\"x\"]\n  }\n  direct {\n  }\n}\n";
        let config = load(Tool::Terraform, text);
        assert_eq!(methods(&config), ["`direct`"]);
        let expected = "`include` must be a list of strings, not a string; this `filesystem_mirror` is ignored";
        assert_eq!(warnings(&config)[0], expected);
        assert_eq!(config.provider_installations[0].dev_overrides.len(), 0);
    }

    #[test]
    fn what_is_of_tofu_alone_is_told_under_terraform() {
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
        assert!(matches!(kind, MethodKind::NetworkMirror { trust_all_hashes: false, .. }));
    }

    #[test]
    fn urls_in_warnings_show_no_password() {
        let text = "provider_installation {\n  network_mirror {\n    url = \"http://u:hunter2@m.example/\"\n  }\n}\n";
        let told = warnings(&load(Tool::Terraform, text)).join("\n");
        assert!(told.contains("m.example") && !told.contains("hunter2"), "{told}");
    }
}
