//! Reads a module lock and reports all of its problems.
//!
//! The text comes from a repository that may be untrusted. Attacks and their defences,
//! besides those in `hcl::decoder`:
//!
//! - *A key that leads out of its directory*, because keys are directory names: only a [`CallKey`]
//!   is accepted.
//! - *A directory outside the package*, to use other files than those that were hashed: refused.
//! - *Two blocks for one call*, of which different readers may use different ones: refused.
//! - *A hash that no package can have, or with another scheme*, so that nothing would be compared:
//!   refused.
//! - *An incomplete lock*, without hash or source: refused, like a lock with both commit and
//!   archive.
//! - *Control characters*, to forge lines of messages: refused, and escaped in messages.

use std::collections::BTreeSet;

use provender_foundation::address::{CallKey, ModuleSourceId, OutsidePackageError, PackageSubdir};
use provender_foundation::hash::{
    CommitIdError, HashScheme, ModuleHash, PackageHash, PackageIdentity, Sha256Digest,
};
use provender_foundation::hcl::{
    Attribute, Block, HclDecoder, HclFileError, HclMessage, read_hcl_file,
};
use provender_foundation::version::{ModuleVersion, ModuleVersionError};

use crate::lockfile::file::conflict_hint;
use crate::lockfile::modules::locked::{LockedModule, ModuleLock};

impl ModuleLock {
    /// Parses the text of a module lock.
    ///
    /// Fails if the text has invalid syntax or values, a merge conflict, or an unknown block or
    /// argument.
    pub fn parse(text: &str) -> Result<Self, HclFileError> {
        read_hcl_file(text, conflict_hint(), |body, problems| {
            let mut reader =
                LockReader { lock: Self::default(), seen_keys: BTreeSet::new(), problems };

            for attribute in &body.attributes {
                reader.reject_unknown("argument", attribute.name, attribute.offset);
            }
            for block in &body.blocks {
                match block.kind {
                    "module" => reader.read_module(block),
                    _ => reader.reject_unknown("block", block.kind, block.offset),
                }
            }

            reader.lock
        })
    }
}

struct LockReader<'r> {
    lock: ModuleLock,
    /// The labels of all `module` blocks so far, including invalid blocks, to detect duplicates.
    seen_keys: BTreeSet<CallKey>,
    problems: &'r mut HclDecoder,
}

/// The valid arguments of one block.
#[derive(Default)]
struct ModuleArguments {
    source: Option<String>,
    version: Option<ModuleVersion>,
    commit: Option<PackageIdentity>,
    archive: Option<PackageIdentity>,
    hash: Option<PackageHash>,
    with_hidden: Option<PackageHash>,
    exact_hash: Option<PackageHash>,
    directory: Option<PackageSubdir>,
}

impl LockReader<'_> {
    fn reject_unknown(&mut self, what: &str, name: &str, offset: usize) {
        let message = HclMessage::from(format!("unknown {what} `{}`", name.escape_debug()));
        let hint = "if the file was written by a newer version of `provender`, use that version";
        self.problems.add(offset, message.with_hint(hint));
    }

    fn read_module(&mut self, block: &Block<'_>) {
        let [label] = &block.labels[..] else {
            let count = block.labels.len();
            return self.problems.add(
                block.offset,
                format!("a `module` block must have one label, the names of the calls joined with `.`, not {count}"),
            );
        };
        let Ok(key) = label.parse::<CallKey>() else {
            let message = format!("`{}` is not the key of a module call", label.escape_debug());
            return self.problems.add(block.labels_offset, message);
        };

        let problem_count = self.problems.count();
        let arguments = self.read_arguments(block);
        // Missing arguments are only reported if all others are valid.
        let module = if self.problems.count() == problem_count {
            self.build_module(block, arguments)
        } else {
            None
        };

        if !self.seen_keys.insert(key.clone()) {
            self.problems.add(block.labels_offset, format!("module `{key}` is locked twice"));
        } else if let Some(module) = module {
            self.lock.calls.insert(key, module);
        }
    }

    fn read_arguments(&mut self, block: &Block<'_>) -> ModuleArguments {
        let mut arguments = ModuleArguments::default();
        for inner in &block.body.blocks {
            self.reject_unknown("block", inner.kind, inner.offset);
        }
        for attribute in &block.body.attributes {
            self.read_argument(attribute, &mut arguments);
        }
        arguments
    }

    fn read_argument(&mut self, argument: &Attribute<'_>, arguments: &mut ModuleArguments) {
        match argument.name {
            "source" => arguments.source = self.read(argument, read_source),
            "version" => arguments.version = self.read(argument, read_version),
            "commit" => arguments.commit = self.read(argument, read_commit),
            "archive" => arguments.archive = self.read(argument, read_archive),
            "hash" => arguments.hash = self.read(argument, read_hash),
            "hash_with_hidden" => {
                arguments.with_hidden = self.read(argument, read_hash);
            }
            "exact_hash" => arguments.exact_hash = self.read(argument, read_hash),
            "directory" => arguments.directory = self.read(argument, read_directory),
            name => self.reject_unknown("argument", name, argument.offset),
        }
    }

    fn read<T>(
        &mut self,
        argument: &Attribute<'_>,
        read: impl FnOnce(&str) -> Result<T, String>,
    ) -> Option<T> {
        self.problems.decode_value(argument, |text| {
            if text.contains(char::is_control) {
                let name = argument.name;
                return Err(format!("expected a string in `{name}`, found control characters"));
            }
            read(text)
        })
    }

    fn build_module(
        &mut self,
        block: &Block<'_>,
        arguments: ModuleArguments,
    ) -> Option<LockedModule> {
        if arguments.source.is_none() {
            self.problems.add(block.offset, "`source` is missing");
        }
        if arguments.hash.is_none() {
            self.problems.add(block.offset, "`hash` is missing");
        }

        let identity = match (arguments.commit, arguments.archive) {
            (Some(identity), None) | (None, Some(identity)) => identity,
            (None, None) => PackageIdentity::Directory,
            (Some(_), Some(_)) => {
                let message = "a package cannot have both a `commit` and an `archive`";
                self.problems.add(block.offset, message);
                return None;
            }
        };

        let source = arguments.source?;
        let visible = arguments.hash?;
        let directory =
            match arguments.directory.map_or_else(|| PackageSubdir::from_source(&source), Ok) {
                Ok(directory) => directory,
                Err(OutsidePackageError(text)) => {
                    self.problems.add(block.offset, invalid_directory_message(&text));
                    return None;
                }
            };

        Some(LockedModule {
            source: ModuleSourceId::from_locked(source),
            version: arguments.version,
            identity,
            hash: ModuleHash {
                all: arguments.with_hidden.unwrap_or_else(|| visible.clone()),
                visible,
            },
            exact_hash: arguments.exact_hash,
            directory,
        })
    }
}

fn read_source(text: &str) -> Result<String, String> {
    if text.is_empty() { Err("`source` is empty".to_owned()) } else { Ok(text.to_owned()) }
}

fn read_version(text: &str) -> Result<ModuleVersion, String> {
    let version: ModuleVersion =
        text.parse().map_err(|error: ModuleVersionError| error.to_string())?;
    if version.to_string() == text {
        return Ok(version);
    }
    Err(format!("`version` has `{}`, which is not in normal form", text.escape_debug()))
}

fn read_commit(text: &str) -> Result<PackageIdentity, String> {
    text.parse().map(PackageIdentity::Commit).map_err(|error: CommitIdError| error.to_string())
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
