//! Lists the local modules that a directory calls, for the search for root modules. Works as far as
//! possible even if the configuration is invalid.

use std::collections::BTreeSet;
use std::path::Path;

use provender_foundation::address::{ModuleSource, Tool};

use crate::scan::file_set::{ConfigFile, FileSet, ModuleKind};
use crate::scan::problem::ScanError;
use crate::scan::scanner::ParsedModule;
use crate::scan::source_file::SourceFile;

/// The module calls in a directory's configuration and its tests. Sources look like `./net`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct LocalCalls {
    /// The sources of local modules that the configuration calls.
    pub(crate) configuration: BTreeSet<String>,
    /// The sources of local modules that its tests call.
    pub(crate) tests: BTreeSet<String>,
    /// Whether the configuration has calls whose source is not local, or is unknown.
    pub(crate) has_other_calls: bool,
    /// Whether its tests have such calls.
    pub(crate) has_other_test_calls: bool,
    /// The signs that the directory is a root module; `None` if its configuration is invalid.
    pub(crate) evidence: Option<RootModuleEvidence>,
}

/// The parts of a configuration that suggest a root module.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct RootModuleEvidence {
    /// Whether the module has a `backend` or `cloud` block.
    pub(crate) has_backend: bool,
    pub(crate) has_provider_block: bool,
    pub(crate) requires_providers: bool,
}

impl LocalCalls {
    /// Reads the directory, or returns `None` if it has no configuration.
    ///
    /// In invalid configuration, calls are searched for in the text, including comments. That is
    /// enough to see which directories may be called, but is never used to install anything.
    pub(crate) fn read(directory: &Path, tool: Tool) -> Result<Option<Self>, ScanError> {
        match ParsedModule::read(directory, None, tool, ModuleKind::Root) {
            Ok(module) if !module.has_files() => Ok(None),
            Ok(module) => {
                let declarations = module.declarations();
                let evidence = Some(RootModuleEvidence {
                    has_backend: declarations.state.is_some(),
                    has_provider_block: declarations.has_provider_block,
                    requires_providers: !declarations.requirements.providers.is_empty(),
                });
                Ok(Some(Self { evidence, ..Self::from_sources(module.literal_sources()) }))
            }
            Err(ScanError::Invalid { .. }) => Self::search_text(directory, tool),
            Err(error) => Err(error),
        }
    }

    /// Sorts module sources into local and other calls. A computed source (`None`) counts as not
    /// local, because its value may differ at installation.
    fn from_sources(literal_sources: impl Iterator<Item = (Option<String>, bool)>) -> Self {
        let mut all = Self::default();
        for (source, is_in_test) in literal_sources {
            let (sources, has_others) = if is_in_test {
                (&mut all.tests, &mut all.has_other_test_calls)
            } else {
                (&mut all.configuration, &mut all.has_other_calls)
            };

            match source.filter(|source| is_plain_local_path(source)) {
                Some(source) => {
                    sources.insert(source);
                }
                None => *has_others = true,
            }
        }

        all
    }

    fn search_text(directory: &Path, tool: Tool) -> Result<Option<Self>, ScanError> {
        let listed = FileSet::list(directory, tool, ModuleKind::Root);
        let files = listed
            .map_err(|source| ScanError::Directory { directory: directory.to_owned(), source })?;

        let sources = |files: &mut dyn Iterator<Item = &ConfigFile>| {
            // Unreadable files are reported when the module is installed.
            let readable = files.filter_map(|file| SourceFile::read(directory, file, None).ok());
            readable.flat_map(|file| local_sources(file.text())).collect()
        };

        let calls = Self {
            configuration: sources(
                &mut files.primary.iter().chain(&files.overrides).chain(&files.stack),
            ),
            tests: sources(&mut files.tests.iter()),
            has_other_calls: true,
            has_other_test_calls: !files.tests.is_empty(),
            evidence: None,
        };
        Ok((!files.is_empty()).then_some(calls))
    }
}

/// The sources that the module in `directory` calls with either tool, except computed ones. `None`
/// if it has no configuration. Evaluates nothing.
///
/// Fails if the module is unreadable or invalid, unless one of the tools can use it.
pub fn literal_call_sources(directory: &Path) -> Result<Option<BTreeSet<String>>, ScanError> {
    let mut sources: Option<BTreeSet<String>> = None;
    let mut failure = None;

    for tool in Tool::ALL {
        match ParsedModule::read(directory, None, tool, ModuleKind::Child) {
            Ok(module) if module.has_files() => {
                let literal = module.literal_sources().filter_map(|(source, _)| source);
                sources.get_or_insert_default().extend(literal);
            }
            Ok(_) => {}
            Err(error) => failure = Some(error),
        }
    }

    match failure {
        Some(error) if sources.is_none() => Err(error),
        Some(_) | None => Ok(sources),
    }
}

/// Whether the source is a local path that the tools use unchanged. They replace backslashes and
/// normalise Unicode.
fn is_plain_local_path(source: &str) -> bool {
    ModuleSource::is_local(source)
        && !source.contains('\\')
        && unicode_normalization::is_nfc(source)
}

/// Everything in `text` that looks like `source = "./net"` or `"source": "../net"`.
fn local_sources(text: &str) -> Vec<String> {
    let after_each = text.split("source").skip(1);
    let sources = after_each.filter_map(|rest| {
        let rest = rest.strip_prefix('"').unwrap_or(rest).trim_start();
        let value = rest.strip_prefix(['=', ':'])?.trim_start();
        let (source, _) = value.strip_prefix('"')?.split_once('"')?;
        is_plain_local_path(source).then(|| source.to_owned())
    });
    sources.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn calls(files: &[(&str, &str)]) -> Option<Vec<String>> {
        let directory = tempfile::tempdir().unwrap();
        for (name, text) in files {
            std::fs::write(directory.path().join(name), text).unwrap();
        }

        let calls = LocalCalls::read(directory.path(), Tool::Terraform).unwrap();
        calls.map(|calls| calls.configuration.into_iter().chain(calls.tests).collect())
    }

    const CALL: &str = "module \"m\" {\n  source = \"./m\"\n}\n";

    #[test]
    fn source_that_the_tools_normalize_is_not_a_local_call() {
        for source in ["./a\\\\b", "./e\u{301}"] {
            assert_eq!(calls(&[("a.tf", &CALL.replace("./m", source))]), Some(Vec::new()));
        }
    }

    #[test]
    fn calls_of_configuration_and_tests_are_found() {
        assert_eq!(calls(&[("readme", "")]), None);
        assert_eq!(calls(&[("a.tf", "")]), Some(Vec::new()));

        let remote = "module \"far\" {\n  source = \"acme/far/any\"\n}\n";
        let test = "run \"r\" {\n  module {\n    source = \"./setup\"\n  }\n}\n";
        assert_eq!(
            calls(&[("a.tf", CALL), ("b.tf", remote), ("t.tftest.hcl", test)]).unwrap(),
            ["./m", "./setup"]
        );
    }

    #[test]
    fn calls_in_invalid_configuration_are_found_by_text_search() {
        let json = "{\"module\": {\"n\": {\"source\": \"../n\"}}}";
        let invalid = "module \"o\" {\n  source=\"../../o\"\n  version = \"1.0\"\n}\nx {";

        let sources = calls(&[("a.tf", CALL), ("b.tf.json", json), ("c.tf", invalid)]);
        assert_eq!(sources.unwrap(), ["../../o", "../n", "./m"]);
        assert_eq!(calls(&[("t.tftest.hcl", "run {")]), None);
    }
}
