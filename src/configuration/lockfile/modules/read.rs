//! Reads a module lock and reports all of its problems.
//!
//! The text comes from a repository that may be untrusted. Attacks and their defences,
//! besides those in `hcl::decoder`:
//!
//! - *A key that leads out of its directory*, because keys are directory names: only a [`CallKey`]
//!   is accepted.
//! - *A directory outside the package*, to use other files than those that were hashed: refused.
//! - *Two blocks for one call*, of which different readers may use different ones: refused,
//!   except for `lock`, which merges them.
//! - *A hash that no package can have, or with another scheme*, so that nothing would be compared:
//!   refused.
//! - *An incomplete lock*, without hash or source: refused, like a lock with both commit and
//!   archive.
//! - *Control characters*, to forge lines of messages: refused, and escaped in messages.
//! - *A long address with many calls*, each of which gets a copy of it in memory: refused.

use std::collections::BTreeMap;

use provender_foundation::address::{
    CallKey, ModuleSourceId, PackageSubdir, join_subdir, split_subdir,
};
use provender_foundation::diagnostic::ParseError;
use provender_foundation::hash::{
    HashScheme, ModuleHash, PackageHash, PackageIdentity, Sha256Digest,
};
use provender_foundation::hcl::{Block, Body, HclDecoder, HclFileError, HclMessage, read_hcl_file};
use provender_foundation::version::ModuleVersion;

use crate::lockfile::file::{RepeatedEntries, conflict_hint};
use crate::lockfile::modules::locked::{LockedModule, ModuleLock, named_directory};
use crate::lockfile::modules::{FORMAT, UNKNOWN_HASH};

/// The arguments that describe a package, in both formats.
const PACKAGE_ARGUMENTS: [&str; 7] =
    ["version", "commit", "archive", "hash", "hash_with_hidden", "exact_hash", "directory"];

/// The maximum size in bytes of all entries, if each call repeats the text of its package.
const MAX_EXPANDED_LEN: usize = 64 << 20;

impl ModuleLock {
    /// Parses the text of a module lock in any format.
    ///
    /// Fails if the text has invalid syntax or values, a merge conflict, a newer format, or an
    /// unknown block or argument.
    pub fn parse(text: &str) -> Result<Self, HclFileError> {
        Self::parse_side(text, RepeatedEntries::Refuse)
    }

    /// Like [`Self::parse`], for one side of a merge.
    pub fn parse_side(text: &str, repeated: RepeatedEntries) -> Result<Self, HclFileError> {
        read_hcl_file(text, conflict_hint(), |body, problems| {
            let counts = BTreeMap::new();
            let mut reader =
                LockReader { lock: Self::default(), repeated, counts, expanded_len: 0, problems };
            reader.read_file(body);
            reader.lock
        })
    }
}

struct LockReader<'r> {
    lock: ModuleLock,
    repeated: RepeatedEntries,
    /// The number of `module` blocks so far with each label, including invalid blocks.
    counts: BTreeMap<CallKey, usize>,
    /// See [`MAX_EXPANDED_LEN`].
    expanded_len: usize,
    problems: &'r mut HclDecoder,
}

impl LockReader<'_> {
    fn read_file(&mut self, body: &Body<'_>) {
        match body.attributes.iter().find(|argument| argument.name == "format") {
            None => {
                for block in self.known_blocks(body, &[], Some("module")) {
                    self.read_format_1_call(block);
                }
            }
            // In a newer format, nothing else can be judged.
            Some(format) if self.problems.decode_value(format, check_format).is_none() => {}
            Some(_) => {
                for block in self.known_blocks(body, &["format"], Some("package")) {
                    self.read_package(block);
                }
            }
        }
    }

    /// Reads a `module` block that has all arguments of its package.
    fn read_format_1_call(&mut self, block: &Block<'_>) -> Option<()> {
        let key = self.read_key(block)?;

        let problem_count = self.problems.count();
        self.known_blocks(&block.body, &[&PACKAGE_ARGUMENTS[..], &["source"]].concat(), None);
        let source = self.read(block, "source", read_source);
        let exact_hash = self.read(block, "exact_hash", read_hash);
        let directory = self.read(block, "directory", read_directory);
        let package = self.read_content(block, source, problem_count)?;

        let directory =
            directory.or_else(|| PackageSubdir::from_source(package.source.as_str()).ok());
        self.insert(block, key, LockedModule { exact_hash, ..package }, directory)
    }

    fn read_package(&mut self, block: &Block<'_>) -> Option<()> {
        let address =
            self.problems.decode_label(block, "the address of the package", read_source)?;

        let problem_count = self.problems.count();
        let calls = self.known_blocks(&block.body, &PACKAGE_ARGUMENTS, Some("module"));
        let exact_hash = self.read(block, "exact_hash", |text| {
            (text != UNKNOWN_HASH).then(|| read_hash(text)).transpose()
        });
        let base = self.read(block, "directory", read_directory);
        let mut package = self.read_content(block, Some(address), problem_count)?;

        package.exact_hash = exact_hash.unwrap_or_else(|| package.implied_exact_hash().cloned());
        package.directory = base.unwrap_or_else(PackageSubdir::root);

        let package_len = package.label().len() + package.directory.as_str().len();
        self.expanded_len =
            self.expanded_len.saturating_add(package_len.saturating_mul(calls.len()));
        if self.expanded_len > MAX_EXPANDED_LEN {
            self.problems.add(block.offset, "the address is too long for this number of calls");
            return None;
        }

        for call in calls {
            self.read_call(call, &package);
        }
        Some(())
    }

    /// Reads a `module` block inside the block of `package`.
    fn read_call(&mut self, block: &Block<'_>, package: &LockedModule) -> Option<()> {
        let key = self.read_key(block)?;
        self.known_blocks(&block.body, &["subdirectory", "directory"], None);

        let source = self.read(block, "subdirectory", |text| with_subdir(&package.source, text));
        let source = source.unwrap_or_else(|| package.source.clone());
        let directory = self
            .read(block, "directory", read_directory)
            .or_else(|| Some(package.directory.join(&named_directory(&source)?)));

        self.insert(block, key, LockedModule { source, ..package.clone() }, directory)
    }

    /// Reads the arguments that mean the same in both formats. Missing ones are only reported if
    /// the block has added nothing to the `problem_count` before it.
    fn read_content(
        &mut self,
        block: &Block<'_>,
        source: Option<ModuleSourceId>,
        problem_count: usize,
    ) -> Option<LockedModule> {
        let version = self.read(block, "version", read_version);
        let commit = self.read(block, "commit", read_commit);
        let archive = self.read(block, "archive", read_archive);
        let visible = self.read(block, "hash", read_hash);
        let with_hidden = self.read(block, "hash_with_hidden", read_hash);
        if self.problems.count() != problem_count {
            return None;
        }

        for (is_wrong, message) in [
            (source.is_none(), "`source` is missing"),
            (visible.is_none(), "`hash` is missing"),
            (
                commit.is_some() && archive.is_some(),
                "a package cannot have both a `commit` and an `archive`",
            ),
        ] {
            if is_wrong {
                self.problems.add(block.offset, message);
            }
        }

        Some(LockedModule {
            source: source?,
            version,
            identity: commit.or(archive).unwrap_or(PackageIdentity::Directory),
            hash: ModuleHash { all: with_hidden.or_else(|| visible.clone())?, visible: visible? },
            exact_hash: None,
            directory: PackageSubdir::root(),
        })
    }

    /// Adds the entry of a call. `directory` is `None` if the source has none in its package.
    fn insert(
        &mut self,
        block: &Block<'_>,
        key: CallKey,
        module: LockedModule,
        directory: Option<PackageSubdir>,
    ) -> Option<()> {
        let Some(directory) = directory else {
            let subdir = split_subdir(module.source.as_str()).subdir;
            self.problems.add(block.offset, invalid_directory_message(&subdir));
            return None;
        };

        self.lock.calls.insert(key, LockedModule { directory, ..module });
        Some(())
    }

    /// The key of a `module` block; `None` if the block is to be skipped.
    fn read_key(&mut self, block: &Block<'_>) -> Option<CallKey> {
        let meaning = "the names of the calls joined with `.`";
        let key = self.problems.decode_label(block, meaning, |label| {
            let invalid = |_| format!("`{}` is not the key of a module call", label.escape_debug());
            label.parse::<CallKey>().map_err(invalid)
        })?;

        let count = self.counts.entry(key.clone()).and_modify(|count| *count += 1).or_insert(1);
        let is_taken = self.repeated.takes(*count, format_args!("module `{key}`"));
        is_taken.map_err(|error| self.problems.add(block.labels_offset, error)).ok()?.then_some(key)
    }

    /// The value of the argument `name`; `None` if it is absent or invalid.
    fn read<T>(
        &mut self,
        block: &Block<'_>,
        name: &str,
        read: impl FnOnce(&str) -> Result<T, String>,
    ) -> Option<T> {
        let argument = block.body.attributes.iter().find(|argument| argument.name == name)?;
        self.problems.decode_value(argument, |text| {
            if text.contains(char::is_control) {
                return Err(format!("expected a string in `{name}`, found control characters"));
            }
            read(text)
        })
    }

    /// The blocks of this `kind` in `body`. Reports all other blocks, and all but these `arguments`.
    fn known_blocks<'b, 't>(
        &mut self,
        body: &'b Body<'t>,
        arguments: &[&str],
        kind: Option<&str>,
    ) -> Vec<&'b Block<'t>> {
        for argument in body.attributes.iter().filter(|found| !arguments.contains(&found.name)) {
            self.reject_unknown("argument", argument.name, argument.offset);
        }

        let (known, unknown): (Vec<_>, Vec<_>) =
            body.blocks.iter().partition(|block| Some(block.kind) == kind);
        for block in unknown {
            self.reject_unknown("block", block.kind, block.offset);
        }
        known
    }

    fn reject_unknown(&mut self, what: &str, name: &str, offset: usize) {
        let message = HclMessage::from(format!("unknown {what} `{}`", name.escape_debug()));
        let hint = "if the file was written by a newer version of `provender`, use that version";
        self.problems.add(offset, message.with_hint(hint));
    }
}

fn check_format(text: &str) -> Result<(), HclMessage> {
    match text.parse::<u32>() {
        Ok(FORMAT) => Ok(()),
        Ok(format) if format > FORMAT => {
            let message =
                format!("the file has format {format}, but this version reads up to {FORMAT}");
            Err(HclMessage::from(message).with_hint("upgrade `provender`"))
        }
        Ok(_) | Err(_) => Err(format!("expected `format = {FORMAT}`").into()),
    }
}

fn read_source(text: &str) -> Result<ModuleSourceId, String> {
    if text.is_empty() || text.contains(char::is_control) {
        return Err("the source is empty or has control characters".to_owned());
    }
    Ok(ModuleSourceId::from_locked(text))
}

/// The source of a call. Its `subdir` must not change the package, as it would with a `?ref=`.
fn with_subdir(package: &ModuleSourceId, subdir: &str) -> Result<ModuleSourceId, String> {
    let source = join_subdir(package.as_str(), subdir);
    if split_subdir(&source).package == package.as_str() {
        return Ok(ModuleSourceId::from_locked(source));
    }
    Err(format!("`subdirectory` has `{subdir}`, which is not a directory in this package"))
}

fn read_version(text: &str) -> Result<ModuleVersion, String> {
    let version: ModuleVersion = text.parse().map_err(|error: ParseError| error.to_string())?;
    if version.to_string() == text {
        return Ok(version);
    }
    Err(format!("`version` has `{}`, which is not in normal form", text.escape_debug()))
}

fn read_commit(text: &str) -> Result<PackageIdentity, String> {
    text.parse().map(PackageIdentity::Commit).map_err(|error: ParseError| error.to_string())
}

fn read_archive(text: &str) -> Result<PackageIdentity, String> {
    let digest = text.strip_prefix("sha256:").unwrap_or_default();
    match digest.parse::<Sha256Digest>() {
        Ok(parsed) if parsed.to_string() == digest => Ok(PackageIdentity::Archive(parsed)),
        Ok(_) | Err(_) => Err(format!(
            "`archive` has `{}`; expected `sha256:` and 64 lower-case hexadecimal digits",
            text.escape_debug()
        )),
    }
}

fn read_directory(text: &str) -> Result<PackageSubdir, String> {
    if text.is_empty() || text.starts_with('/') {
        return Err(invalid_directory_message(text));
    }

    text.parse().map_err(|_| invalid_directory_message(text))
}

fn invalid_directory_message(text: &str) -> String {
    format!("`directory` has `{}`, which is not a directory in a package", text.escape_debug())
}

fn read_hash(text: &str) -> Result<PackageHash, String> {
    match text.parse::<PackageHash>() {
        Ok(hash) if hash.scheme() == HashScheme::H1 && hash.is_well_formed() => Ok(hash),
        Ok(_) | Err(_) => Err(format!(
            "`hash` has `{}`; expected `h1:` and the base64 of 32 bytes",
            text.escape_debug()
        )),
    }
}

#[cfg(test)]
mod tests;
