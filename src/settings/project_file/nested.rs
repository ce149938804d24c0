//! Combines the project files of a directory and of those above it.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use provender_foundation::address::{DirPattern, Platform, Tool};

use crate::project_file::file::{LoadedProjectFile, ProjectFile};
use crate::project_file::release_rules::ReleaseRules;

/// The project files that apply to one directory, and their combined settings. The default has no
/// file.
#[derive(Debug, Clone, Default)]
pub struct ProjectSettings {
    /// The project files, outermost first.
    files: Vec<Arc<LoadedProjectFile>>,
}

impl ProjectSettings {
    /// Adds a project file from a deeper directory than all earlier files.
    pub fn push(&mut self, file: LoadedProjectFile) {
        self.files.push(Arc::new(file));
    }

    /// The project files, outermost first.
    pub fn files(&self) -> &[Arc<LoadedProjectFile>] {
        &self.files
    }

    /// The nearest file, which says what to mirror.
    pub fn file(&self) -> Option<&ProjectFile> {
        self.files.last().map(|loaded| &loaded.file)
    }

    /// The path of the nearest file.
    pub fn path(&self) -> Option<&Path> {
        self.files.last().map(|loaded| &*loaded.path)
    }

    /// The nearest `tool`, and the path of its file.
    pub fn tool(&self) -> Option<(Tool, &Path)> {
        self.files.iter().rev().find_map(|loaded| Some((loaded.file.tool?, &*loaded.path)))
    }

    /// The nearest `platforms` that is not empty.
    pub fn platforms(&self) -> Option<&BTreeSet<Platform>> {
        let mut lists = self.files.iter().map(|loaded| &loaded.file.platforms);
        lists.rfind(|platforms| !platforms.is_empty())
    }

    /// The value of `recursive` in the nearest file that sets it; `false` if none does.
    pub fn is_recursive(&self) -> bool {
        self.files.iter().rev().find_map(|loaded| loaded.file.recursive).unwrap_or(false)
    }

    /// The outermost `mirror`, and the path of its file. A mirror limits the available releases, so
    /// a nested file cannot replace it.
    pub fn mirror(&self) -> Option<(&str, &Path)> {
        self.files.iter().find_map(|loaded| Some((loaded.file.mirror.as_deref()?, &*loaded.path)))
    }

    /// The `exclude` patterns of all files, made relative to `dir`.
    pub fn excluded(&self, dir: &Path) -> Vec<DirPattern> {
        let dir = canonical(dir);

        let mut excluded = Vec::new();
        for loaded in &self.files {
            // A file that the user named may be anywhere.
            let base = loaded.path.parent().map(canonical).unwrap_or_default();
            let search_dir = dir.strip_prefix(base).unwrap_or(Path::new(""));

            let patterns = loaded.file.exclude.iter().cloned();
            excluded.extend(patterns.filter_map(|pattern| pattern.for_search_in(search_dir)));
        }
        excluded
    }

    /// Combines the release rules of these project files: a release is allowed only if every file
    /// allows it. `min_age`, from `--min-age`, replaces each file's top-level `min_age`.
    ///
    /// `run` holds the outer project files, which apply to the whole command. Only their rules can
    /// mark a version as denied or deprecated in a mirror. A file nested below them only limits
    /// which versions its own root modules select.
    pub fn rules(&self, min_age: Option<Duration>, run: &Self) -> ReleaseRules {
        let mut combined = ReleaseRules::default();

        for (depth, loaded) in self.files.iter().enumerate() {
            // Skip empty rules, so that root modules with the same effective rules compare equal
            // and share their package sources.
            if loaded.file.rules.is_empty() {
                continue;
            }

            let mut rules = loaded.file.rules.clone();
            rules.is_selection_only = depth >= run.files.len();

            if depth == 0 {
                combined = rules;
            } else {
                rules.age.min_age = rules.age.min_age.map(|own| min_age.unwrap_or(own));
                combined.nested.push(rules);
            }
        }

        combined.age.min_age = min_age.or(combined.age.min_age);
        combined
    }
}

/// The path without links, if it exists.
pub(super) fn canonical(path: &Path) -> PathBuf {
    provender_foundation::fs::canonicalize(path).unwrap_or_else(|_| path.to_owned())
}

#[cfg(test)]
mod tests {
    use jiff::Timestamp;
    use provender_foundation::address::Release;

    use super::*;
    use crate::duration::parse_duration;
    use crate::project_file::rule::RuleAction;
    use provender_foundation::address::ProviderAddr;
    use provender_foundation::version::Version;

    const DENY: &str = "deny \"acme/net\" {}\n";
    const ALLOW: &str = "allow \"acme/net\" {}\n";
    const WEEK: &str = "min_age = \"7d\"\n";
    const DAY: &str = "min_age = \"1d\"\n";

    fn settings(texts: &[&str]) -> ProjectSettings {
        let mut settings = ProjectSettings::default();
        for text in texts {
            let file = ProjectFile::parse(text, "provender.hcl").unwrap();
            settings.push(LoadedProjectFile { path: "provender.hcl".into(), file });
        }
        settings
    }

    fn net() -> ProviderAddr {
        ProviderAddr::parse("acme/net", Tool::Terraform).unwrap()
    }

    /// Whether the rules accept a release that is three days old.
    fn accepts(rules: &ReleaseRules) -> bool {
        let released: Timestamp = "2026-06-01T00:00:00Z".parse().unwrap();
        let now: Timestamp = "2026-06-04T00:00:00Z".parse().unwrap();
        let version = Version::new(1, 0, 0);
        let limit = rules.age_limit(&Release::provider(&net(), &version));

        rules.check_provider(&net(), &version).is_ok()
            && limit.and_then(|limit| limit.block_reason(released, now)).is_none()
    }

    #[test]
    fn nested_file_only_tightens_the_rules() {
        let early = "not_after = \"2026-01-01\"";
        let late = "not_after = \"2026-12-01\"";
        let deny_then_allow = format!("{DENY}{ALLOW}");

        for (outer, nested, option, expected) in [
            ("", DENY, None, false),
            (DENY, "", None, false),
            (DENY, ALLOW, None, false),
            (ALLOW, DENY, None, false),
            ("", deny_then_allow.as_str(), None, true),
            (DAY, DAY, None, true),
            (DAY, WEEK, None, false),
            (WEEK, DAY, None, false),
            (WEEK, ALLOW, None, false),
            (WEEK, "provider \"acme/*\" { min_age = \"0d\" }", None, false),
            (early, late, None, false),
            (late, early, None, false),
            (early, DAY, None, false),
            (WEEK, WEEK, Some("0d"), true),
            ("", ALLOW, Some("7d"), false),
            (ALLOW, late, Some("7d"), true),
        ] {
            let settings = settings(&[outer, nested]);
            let rules = settings.rules(option.map(|age| parse_duration(age).unwrap()), &settings);

            assert_eq!(accepts(&rules), expected, "{outer:?} {nested:?} {option:?}");
        }
    }

    #[test]
    fn only_the_files_of_the_run_change_a_mirror() {
        for (texts, files_of_run, expected) in [
            (&[DENY][..], 0, None),
            (&[DENY], 1, Some(RuleAction::Deny)),
            (&[ALLOW, DENY], 1, Some(RuleAction::Allow)),
            (&[ALLOW, DENY], 2, Some(RuleAction::Deny)),
            (&["", ALLOW], 2, None),
        ] {
            let rules = settings(texts).rules(None, &settings(&texts[..files_of_run]));
            let rule = rules.mirror_rule(&Release::Provider(net(), Version::new(1, 0, 0)));

            assert_eq!(rule.map(|rule| rule.action), expected, "{texts:?} {files_of_run}");
        }
    }

    #[test]
    fn only_the_top_file_sets_direct() {
        let direct = "direct = [\"acme/*\"]";

        for (texts, expected) in [([direct, ""], true), (["", direct], false)] {
            let settings = settings(&texts);
            assert_eq!(settings.rules(None, &settings).direct.has_provider(&net()), expected);
        }
    }

    #[test]
    fn nearest_value_applies_except_for_the_mirror() {
        let settings = settings(&[
            "tool = \"terraform\"\nplatforms = [\"linux_amd64\"]\nmirror = \"a\"\nrecursive = true",
            "tool = \"tofu\"\nmirror = \"b\"\nrecursive = false",
            "",
        ]);

        assert_eq!(settings.tool().unwrap().0, Tool::Tofu);
        assert_eq!(settings.platforms().unwrap().len(), 1);
        assert_eq!(settings.mirror().unwrap().0, "a");
        assert!(!settings.is_recursive());
    }
}
