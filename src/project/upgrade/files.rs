//! Finds the characters of a version in a configuration file, and replaces them.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::{Path, PathBuf};

use serde::de::IgnoredAny;

use crate::configuration::RootModule;
use crate::diagnostic::{Diagnostic, ExitCode, Location};
use crate::fs;
use crate::fs::RootedPath;
use crate::hcl::{MAX_CONFIG_BYTES, argument_literals};

/// The bytes of a constraint, or of the version in a source. The path has no links, so root modules
/// that share a file have equal spans.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct TextSpan {
    pub(super) file: PathBuf,
    start: usize,
    end: usize,
}

/// The configuration files as they were before the run.
#[derive(Default)]
pub(super) struct ConfigFiles {
    /// `None` for a file that is not UTF-8 text.
    texts: BTreeMap<PathBuf, Option<String>>,
    /// The files of root modules that have failed.
    pub(super) frozen: BTreeSet<PathBuf>,
}

/// A configuration file before and after the upgrade.
#[derive(Debug)]
pub(crate) struct EditedFile {
    pub(crate) path: PathBuf,
    pub(crate) old: String,
    pub(crate) new: String,
}

/// The path of `file` without links, if it is the repository's own (promise 2).
pub(super) fn own_file(root: &RootModule, file: &Path) -> Option<PathBuf> {
    let path = root.repository.resolve(file).ok()?;
    (root.is_first_party && !root.repository.is_denied(&path)).then_some(path)
}

impl ConfigFiles {
    /// The span and the text of the version in the argument at `location`, or why it cannot be
    /// edited. `find_version` is called for each string literal of the argument.
    pub(super) fn find(
        &mut self,
        root: &RootModule,
        location: &Location,
        find_version: impl Fn(&str) -> Option<Range<usize>>,
    ) -> Result<(TextSpan, String), &'static str> {
        let file = own_file(root, &location.file).ok_or("it is not a file of the repository")?;
        if self.frozen.contains(&file) {
            return Err("a root module that has failed uses the file, too");
        }
        let read = || String::from_utf8(fs::read_capped(&file, MAX_CONFIG_BYTES).ok()?).ok();
        let text = self.texts.entry(file.clone()).or_insert_with(read);
        let text = text.as_deref().ok_or("the file is too large, or not UTF-8 text")?;
        let range = find_range(text, location, find_version).ok_or("it is not a plain string")?;
        Ok((TextSpan { file, start: range.start, end: range.end }, text[range].to_owned()))
    }

    /// The files with these spans replaced.
    pub(super) fn edit(&self, edits: &BTreeMap<TextSpan, String>) -> Vec<EditedFile> {
        let mut files = BTreeMap::new();
        // From the end, so that the other offsets stay valid.
        for (span, text) in edits.iter().rev() {
            let Some(Some(old)) = self.texts.get(&span.file) else { continue };
            let unedited =
                || EditedFile { path: span.file.clone(), old: old.clone(), new: old.clone() };
            let file = files.entry(&span.file).or_insert_with(unedited);
            file.new.replace_range(span.start..span.end, text);
        }
        files.into_values().collect()
    }
}

impl EditedFile {
    pub(super) fn write(&self) -> Result<(), Diagnostic> {
        self.replace(&self.old, &self.new)
    }

    pub(super) fn restore(&self) -> Result<(), Diagnostic> {
        self.replace(&self.new, &self.old)
    }

    fn replace(&self, from: &str, to: &str) -> Result<(), Diagnostic> {
        let current = fs::read_capped(&self.path, 2 * MAX_CONFIG_BYTES)?;
        if current == from.as_bytes() {
            fs::write_atomically(&RootedPath::from_file(&self.path), to.as_bytes())?;
        } else if current != to.as_bytes() {
            let message = format!("`{}` was changed during the upgrade", self.path.display());
            return Err(ExitCode::Local.error(message).hint("check the file, then run again"));
        }
        Ok(())
    }
}

/// The bytes of `version` in the `ref` of a git source, or in the `version` of a `tfr://` source.
pub(super) fn find_in_query(source: &str, version: &str) -> Option<Range<usize>> {
    let keys = ["?ref=", "&ref=", "?version=", "&version="];
    let value = keys.iter().find_map(|key| Some(source.find(key)? + key.len()))?;
    let start = value + source[value..].split('&').next()?.rfind(version)?;
    Some(start..start + version.len())
}

/// `None` unless exactly one literal has the version.
fn find_range(
    file: &str,
    location: &Location,
    find_version: impl Fn(&str) -> Option<Range<usize>>,
) -> Option<Range<usize>> {
    let text = file.strip_prefix('\u{feff}').unwrap_or(file);
    let mut lines = text.split_inclusive('\n');
    let start: usize = lines.by_ref().take(location.line - 1).map(str::len).sum();
    let line = start..start + lines.next()?.len();
    let literals = if location.file.extension().is_some_and(|it| it == "json") {
        json_literals(text, start..start + location.column? - 1)?
    } else {
        argument_literals(text, &line)?
    };
    let mut found = literals.into_iter().filter_map(|literal| {
        let offset = file.len() - text.len() + literal.start;
        find_version(&text[literal]).map(|it| offset + it.start..offset + it.end)
    });
    found.next().filter(|_| found.next().is_none())
}

/// The strings in the JSON value after `before`, the start of its line. `None` if escapes or
/// multi-byte characters make their offsets uncertain.
fn json_literals(text: &str, before: Range<usize>) -> Option<Vec<Range<usize>>> {
    let start = before.end;
    text.get(before).filter(|it| it.is_ascii())?;
    let mut values = serde_json::Deserializer::from_str(&text[start..]).into_iter::<IgnoredAny>();
    values.next()?.ok()?;
    let value = Some(&text[start..start + values.byte_offset()]).filter(|it| !it.contains('\\'))?;
    let quotes: Vec<usize> = value.match_indices('"').map(|(at, _)| start + at).collect();
    Some(quotes.chunks_exact(2).map(|pair| pair[0] + 1..pair[1]).collect())
}
