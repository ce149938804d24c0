//! Finds the characters of a version in a configuration file, and replaces them in memory.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use serde::de::IgnoredAny;

use provender_configuration::{
    DependencyGraph, GENERATED_UNITS_DIR, RootModule, RootModuleKind, STACK_MANIFEST_FILE,
    TemplateOriginals, UnitEnvironment, is_configuration_file,
};
use provender_foundation::diagnostic::{Location, Position, SourceText};
use provender_foundation::fs::{self, ConfinedPath};
use provender_foundation::hcl::{ArgumentSpans, MAX_CONFIG_BYTES};
use provender_foundation::text;
use provender_foundation::version::VersionTag;
use provender_project::{
    ConfiguredRoot, DependencyRelease, DependencyReleaseKind, ResolvedRoot, find_all_ignored_files,
};

use crate::candidates::generated::has_generated_marker;

/// A byte range in a file. The path is canonical, so root modules that share a file have equal
/// spans.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct TextSpan {
    pub(super) file: PathBuf,
    start: usize,
    end: usize,
}

impl TextSpan {
    pub(super) fn new(file: &Path, range: Range<usize>) -> Self {
        Self { file: file.to_owned(), start: range.start, end: range.end }
    }
}

/// A version in a `locals` block.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct LocalString {
    pub(super) span: TextSpan,
    pub(super) line: usize,
    /// The name of the local, followed by the keys within its value.
    pub(super) path: Vec<String>,
}

/// Where a version is written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct VersionSpans {
    /// A constraint, or the version in a tag.
    pub(super) version: TextSpan,
    /// The id in a commit pin, whose tag is in a comment.
    pub(super) commit: Option<TextSpan>,
    /// A `ref` such as `stable`, which a whole tag replaces.
    pub(super) tag: Option<TextSpan>,
    /// The `v` before the version in a `ref`, or the place for one.
    pub(super) letter: Option<TextSpan>,
    /// The start of the constraint that is not in the span, as in `"~> ${local.version}"`.
    pub(super) outside: String,
    pub(super) local: Option<LocalString>,
}

impl VersionSpans {
    pub(super) fn new(version: TextSpan) -> Self {
        Self { version, commit: None, tag: None, letter: None, outside: String::new(), local: None }
    }

    /// The edits that write `text`, which is the constraint for `release`.
    pub(super) fn edits(&self, text: &str, release: &DependencyRelease) -> Edits {
        let text = text.strip_prefix(&self.outside).unwrap_or(text);
        let mut edits = Edits::from([(self.version.clone(), text.to_owned())]);
        if let DependencyReleaseKind::Tag { tag, commit } = &release.kind {
            edits.extend(self.commit.clone().map(|span| (span, commit.to_string())));
            edits.extend(self.tag.clone().map(|span| (span, tag.to_string())));
            edits.extend(self.letter.clone().map(|span| (span, tag.letter().to_owned())));
        }
        edits
    }
}

/// The new text of each span.
pub(super) type Edits = BTreeMap<TextSpan, String>;

/// A configuration file before and after the upgrade.
#[derive(Debug)]
pub struct EditedFile {
    pub(crate) path: PathBuf,
    /// The files that Terragrunt stacks have copied from it, which get the same edit.
    copies: BTreeSet<PathBuf>,
    pub old: String,
    pub new: String,
}

impl EditedFile {
    /// The path of the file, followed by the paths of its generated copies.
    pub(crate) fn paths(&self) -> impl Iterator<Item = &PathBuf> {
        std::iter::once(&self.path).chain(&self.copies)
    }

    /// Its path relative to `dir`, separated by `/`.
    pub fn path_from(&self, dir: &Path) -> String {
        let dir = fs::canonicalize(dir).unwrap_or_else(|_| dir.to_owned());
        fs::to_slash_string(&fs::relative_path(&dir, &self.path))
    }
}

/// The configuration files as they were before the run, by their paths without links.
#[derive(Default)]
pub(super) struct ConfigFiles {
    files: RefCell<BTreeMap<PathBuf, Rc<ConfigFile>>>,
    /// The generated copies through which each file was opened.
    copies: RefCell<BTreeMap<PathBuf, BTreeSet<PathBuf>>>,
    originals: TemplateOriginals,
    /// The files that git ignores, once [`Self::find_ignored`] has run.
    ignored: BTreeSet<PathBuf>,
}

pub(super) struct ConfigFile {
    pub(super) path: PathBuf,
    pub(super) text: String,
    /// The positions of the file's HCL arguments; `None` for a JSON file.
    pub(super) arguments: Option<ArgumentSpans>,
    pub(super) is_generated: bool,
}

impl ConfigFiles {
    /// Asks git which of the files with the versions of `roots` it ignores. A program probably writes
    /// them, and nobody else would get an edit.
    pub(super) async fn find_ignored(&mut self, roots: &[(&ConfiguredRoot<'_>, &ResolvedRoot)]) {
        let Some((first, _)) = roots.first() else { return };

        let mut files = BTreeMap::new();
        for (root, resolved) in roots {
            let graph = &resolved.required().graph;
            for file in files_with_versions(graph).into_iter().chain(root.module.unit_files()) {
                if let Some(original) = self.trace(&root.module, &file).pop() {
                    files.insert(original, &root.module);
                }
            }
        }

        let files: Vec<_> =
            files.iter().map(|(path, root)| (*root, ConfinedPath::from_file(path))).collect();
        let ignored = find_all_ignored_files(&first.module_resolver.downloader.git, &files).await;
        self.ignored = ignored.into_iter().map(|file| file.path).collect();
    }

    pub(super) fn is_ignored(&self, file: &ConfigFile) -> bool {
        self.ignored.contains(&file.path)
    }

    /// Like [`with_originals`], without links. Empty unless `file` is in the user's repository.
    fn trace(&self, root: &RootModule, file: &Path) -> Vec<PathBuf> {
        // A symlink must not make the upgrade edit a file outside of the repository (promise 2).
        let path = root.repository.resolve(file).ok();
        let path = path.filter(|path| root.is_first_party && !root.repository.is_denied(path));
        path.map(|path| with_originals(&self.originals, root, path)).unwrap_or_default()
    }

    /// Reads a file of `root`, or its original in the template of a stack. The error completes
    /// "it cannot be edited, because".
    pub(super) fn open(&self, root: &RootModule, file: &Path) -> Result<Rc<ConfigFile>, String> {
        let mut copies = self.trace(root, file);
        let path = copies.pop().ok_or("it is not a file of the repository")?;
        self.copies.borrow_mut().entry(path.clone()).or_default().extend(copies);

        if let Some(known) = self.files.borrow().get(&path) {
            return Ok(Rc::clone(known));
        }

        let bytes = fs::read_capped(&path, MAX_CONFIG_BYTES).map_err(|error| error.to_string())?;
        let text = String::from_utf8(bytes).map_err(|_| "it is not UTF-8 text")?;

        let is_json = file.extension().is_some_and(|extension| extension == "json");
        let is_generated = has_generated_marker(&text, is_json)
            || path.iter().any(|name| name == GENERATED_UNITS_DIR)
            || path.with_file_name(STACK_MANIFEST_FILE).exists();
        let arguments = (!is_json).then(|| ArgumentSpans::scan(&text));

        let file = Rc::new(ConfigFile { path: path.clone(), text, arguments, is_generated });
        self.files.borrow_mut().insert(path, Rc::clone(&file));
        Ok(file)
    }

    /// The span of `text`, if that is what the file has right before `span`.
    pub(super) fn span_before(&self, span: &TextSpan, text: &str) -> Option<TextSpan> {
        let start = self.files.borrow()[&span.file].text[..span.start].strip_suffix(text)?.len();
        Some(TextSpan::new(&span.file, start..span.start))
    }

    /// `root` as it is with these edits, which stay in memory.
    pub(super) fn overlay(&self, root: &RootModule, edits: &Edits) -> RootModule {
        let files = self.edit(edits);
        let texts =
            files.iter().flat_map(|file| file.paths().map(|path| (path.clone(), file.new.clone())));

        let mut root = root.clone();
        root.repository = root.repository.with_overlay(texts.collect());
        root
    }

    /// The files with these spans replaced, sorted by path.
    pub(super) fn edit(&self, edits: &Edits) -> Vec<EditedFile> {
        let originals = self.files.borrow();

        // Apply the edits from the end of each file, so that the remaining offsets stay valid.
        let mut files = BTreeMap::new();
        for (span, text) in edits.iter().rev() {
            let file = files.entry(&span.file).or_insert_with(|| {
                let old = originals[&span.file].text.clone();
                let copies = self.copies.borrow()[&span.file].clone();
                EditedFile { path: span.file.clone(), copies, new: old.clone(), old }
            });
            file.new.replace_range(span.start..span.end, text);
        }

        files.into_values().collect()
    }
}

impl ConfigFile {
    /// The text at `span`, without the escapes of JSON.
    pub(super) fn text(&self, span: &TextSpan) -> String {
        let written = &self.text[span.start..span.end];
        let unescaped = if self.arguments.is_none() { unescape(written) } else { None };
        unescaped.unwrap_or_else(|| written.to_owned())
    }

    /// The version in the argument at `location`. `find_version` is called for each string literal
    /// of the argument, and has to find it in exactly one.
    pub(super) fn find(
        &self,
        location: &Location,
        find_version: impl Fn(&str) -> Option<Range<usize>>,
    ) -> Option<TextSpan> {
        let literals = match &self.arguments {
            Some(arguments) => arguments.literals(&self.text, location.line)?,
            None => json_literals(&self.text, location)?,
        };

        let mut found = literals.into_iter().filter_map(|literal| {
            let written = &self.text[literal.clone()];
            let range = match self.arguments {
                Some(_) => find_version(written)?,
                None => find_unescaped(written, &find_version)?,
            };
            Some(TextSpan::new(&self.path, literal.start + range.start..literal.start + range.end))
        });

        let first = found.next()?;
        found.next().is_none().then_some(first)
    }

    /// The words in the comment after the argument at `location` that may be tags. Each comes with
    /// the span of its version.
    pub(super) fn commented_tags(&self, location: &Location) -> Vec<(VersionTag, TextSpan)> {
        let arguments = self.arguments.as_ref();
        let Some(comment) = arguments.and_then(|all| all.comment(&self.text, location.line)) else {
            return Vec::new();
        };

        let tags = VersionTag::find_all(&self.text[comment.clone()]).into_iter();
        let with_span = |(tag, offset): (VersionTag, usize)| {
            let start = comment.start + offset + tag.prefix().len();
            let span = TextSpan::new(&self.path, start..start + tag.version_text().len());
            (tag, span)
        };
        tags.map(with_span).collect()
    }
}

/// Whether the canonical `path` is in a submodule of the repository in `top`. A commit of that
/// repository records only the commit of a submodule, and none of its edits.
pub(super) fn is_in_submodule(top: &Path, path: &Path) -> bool {
    let mut dirs = path.ancestors().take_while(|dir| *dir != top && dir.starts_with(top));

    // A submodule that was added from an existing clone keeps its directory `.git`.
    top.join(".git").exists()
        && dirs.any(|dir| {
            let git = dir.join(".git");
            git.is_file() || (git.is_dir() && top.join(".gitmodules").exists())
        })
}

/// The user's files that call a module or require a provider, and the others of their modules, which
/// may have the version in a local.
pub(super) fn files_with_versions(graph: &DependencyGraph) -> BTreeSet<PathBuf> {
    let calls = graph.calls().map(|(_, _, call)| &call.location);
    let locations = calls.chain(graph.providers().map(|(_, provider)| &provider.location));
    let own = locations.filter(|location| !DependencyGraph::is_downloaded(location));
    let own: BTreeSet<_> = own.map(|location| location.file.to_path_buf()).collect();

    let dirs: BTreeSet<_> = own.iter().filter_map(|file| module_dir(file)).collect();
    dirs.into_iter().flat_map(module_files).chain(own.iter().cloned()).collect()
}

/// The directory of `file`, unless that is a file of Terragrunt.
pub(super) fn module_dir(file: &Path) -> Option<&Path> {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    if is_configuration_file(&name) { file.parent() } else { None }
}

pub(super) fn module_files(dir: &Path) -> Vec<PathBuf> {
    let names = fs::file_names(&Path::new(".").join(dir)).unwrap_or_default();
    names.iter().filter(|name| is_configuration_file(name)).map(|name| dir.join(name)).collect()
}

/// `file`, followed by the template files that Terragrunt stacks have copied it from. See
/// [`TemplateOriginals::trace`].
pub(super) fn with_originals(
    originals: &TemplateOriginals,
    root: &RootModule,
    file: PathBuf,
) -> Vec<PathBuf> {
    let default = UnitEnvironment::default();
    let environment =
        if let RootModuleKind::Unit(environment) = &root.kind { environment } else { &default };
    originals.trace(file, &root.repository, environment)
}

/// The bytes of `version` in the `ref` of a git source, or in the `version` of a `tfr://` source.
/// `suffix` is the rest of the tag.
pub(super) fn find_in_query(source: &str, version: &str, suffix: &str) -> Option<Range<usize>> {
    let keys = ["?ref=", "&ref=", "?version=", "&version="];
    let offset = keys.iter().find_map(|key| Some(source.find(key)? + key.len()))?;

    let value = source[offset..].split('&').next()?;
    let start = offset + value.strip_suffix(suffix).unwrap_or(value).rfind(version)?;
    Some(start..start + version.len())
}

/// The bytes between the quotes of each string in the value at `location`.
fn json_literals(file: &str, location: &Location) -> Option<Vec<Range<usize>>> {
    // Locations do not count a byte order mark.
    let source = SourceText::new(text::decode(file.as_bytes()));
    let position = Position { line: location.line, column: location.column? };
    let mut start = file.len() - source.as_str().len() + source.offset(position)?;
    let end = start + value_length(file.get(start..)?)?;

    let mut literals = Vec::new();
    while let Some(offset) = file[start..end].find('"') {
        let quote = start + offset;
        start = quote + value_length(&file[quote..])?;
        literals.push(quote + 1..start - 1);
    }
    Some(literals)
}

/// The length of the JSON value at the start of `text`.
fn value_length(text: &str) -> Option<usize> {
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
    values.next()?.ok()?;
    Some(values.byte_offset())
}

/// The text that the bytes `literal` of a JSON string stand for.
fn unescape(literal: &str) -> Option<String> {
    serde_json::from_str(&format!("\"{literal}\"")).ok()
}

/// Calls `find` with the text that `literal` stands for, and returns the bytes of `literal` that
/// spell the range that it has found. Go writes `~>` as `~\u003e`.
fn find_unescaped(
    literal: &str,
    find: impl Fn(&str) -> Option<Range<usize>>,
) -> Option<Range<usize>> {
    let text = unescape(literal)?;
    let range = find(&text)?;

    let spelled_length = |prefix: &str| {
        prefix.chars().fold(0, |offset, c| match literal.as_bytes()[offset..] {
            [b'\\', b'u', ..] => offset + r"\u0000".len() * c.len_utf16(),
            [b'\\', ..] => offset + 2,
            _ => offset + c.len_utf8(),
        })
    };
    Some(spelled_length(&text[..range.start])..spelled_length(&text[..range.end]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tag_is_found_in_any_kind_of_comment() {
        for (comment, expected) in [
            (" # v1.2.3", Some("v1.2.3")),
            ("//v1.2.3\r", Some("v1.2.3")),
            (" /* é tag=vpc/1.2.3 */", Some("vpc/1.2.3")),
            (" # pinned to v1.2.3.", Some("v1.2.3")),
            (" # main", None),
            ("\n  # v1.2.3", None),
        ] {
            let text = format!("\u{feff}module \"a\" {{\n  source = \"x#v9.0\"{comment}\n}}\n");
            let arguments = Some(ArgumentSpans::scan(&text));
            let file = ConfigFile { path: PathBuf::new(), text, arguments, is_generated: false };

            let tags = file.commented_tags(&Location::new("", 2));
            let found = tags.first().map(|(tag, span)| (tag.to_string(), file.text(span)));
            assert_eq!(
                found,
                expected.map(|tag| (tag.to_owned(), "1.2.3".to_owned())),
                "{comment}"
            );
        }
    }
}
