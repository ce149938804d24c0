//! Renders module locks, with equals signs aligned as by `terraform fmt`.
//!
//! Packages are sorted by address and version, and their calls by key. So a new call moves no other
//! line, and git can merge two branches that add different calls.
//!
//! A comment repeats the version on the line of each call, so that the line changes with its package.
//! Otherwise git would merge a call that another branch adds beside it into the wrong block.

use std::collections::BTreeMap;
use std::fmt::{self, Display, Formatter};

use provender_foundation::address::{
    PackageSubdir, join_subdir, query_pairs, split_query, split_subdir,
};
use provender_foundation::hash::{ModuleHash, PackageIdentity};

use crate::lockfile::modules::locked::{LockedModule, ModuleLock, named_directory};
use crate::lockfile::modules::{FORMAT, UNKNOWN_HASH};
use crate::lockfile::providers::HclString;

/// The first lines of the file.
const HEADER: &str = "\
# This file is maintained by `provender lock` and records the package of each module call. Keep it in version control with
# `.terraform.lock.hcl`. Manual edits may be lost.
";

type Arguments = Vec<(&'static str, String)>;

impl ModuleLock {
    /// The text of the file in the newest format, with its header comment.
    pub fn render(&self) -> String {
        let mut packages = BTreeMap::<_, Vec<_>>::new();
        for (key, module) in &self.calls {
            let (address, subdir) = split_source(module.source.as_str());
            let package = (address, &module.version, package_arguments(module));
            packages.entry(package).or_default().push(Call { key, subdir, module });
        }

        let blocks = packages.into_iter().map(|((address, _, arguments), calls)| {
            PackageBlock { address, arguments, calls }.to_string()
        });
        format!("{HEADER}\nformat = {FORMAT}\n{}", blocks.collect::<String>())
    }
}

/// A `package` block with the blank line before it.
struct PackageBlock<'l> {
    address: String,
    arguments: Arguments,
    calls: Vec<Call<'l>>,
}

struct Call<'l> {
    key: &'l str,
    /// The `//SUBDIR` of the source, or empty.
    subdir: String,
    module: &'l LockedModule,
}

impl Display for PackageBlock<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        // The top directory of an archive often has the version in its name, so it stands only once.
        let bases = self.calls.iter().filter_map(|call| call.module.base_directory());
        let base =
            bases.min_by_key(|base| base.parts().count()).unwrap_or_else(PackageSubdir::root);

        let mut arguments = self.arguments.clone();
        if !base.is_root() {
            arguments.push(("directory", base.to_string()));
        }

        writeln!(f, "\npackage {} {{", HclString(&self.address))?;
        writeln!(f, "{}", aligned("  ", &arguments))?;

        // Two refs may have one commit, as after a move from a branch to its newest tag.
        let query = query_pairs(split_query(&self.address).1).unwrap_or_default();
        let reference = query.iter().find(|(name, _)| name == "ref");
        let reference = reference.map(|(_, name)| format!(" ({})", name.escape_debug()));

        for call in &self.calls {
            let key = HclString(call.key);
            let comment = format!(" # {}{}", call.module.pin(), reference.as_deref().unwrap_or(""));

            match &call.arguments(&base)[..] {
                [] => writeln!(f, "  module {key} {{}}{comment}"),
                [(name, value)] => {
                    writeln!(f, "  module {key} {{ {name} = {} }}{comment}", HclString(value))
                }
                several => {
                    let arguments = aligned("    ", several);
                    writeln!(f, "  module {key} {{{comment}\n{arguments}  }}{comment}")
                }
            }?;
        }
        writeln!(f, "}}")
    }
}

impl Call<'_> {
    /// What the call adds to its package, whose `directory` is `base`.
    fn arguments(&self, base: &PackageSubdir) -> Arguments {
        let LockedModule { source, directory, .. } = self.module;

        let mut arguments = Arguments::new();
        if !self.subdir.is_empty() {
            arguments.push(("subdirectory", self.subdir.clone()));
        }
        if named_directory(source).is_none_or(|named| base.join(&named) != *directory) {
            arguments.push(("directory", directory.to_string()));
        }
        arguments
    }
}

/// The address of the package, and the subdirectory. A source that was edited out of its normal form
/// stays whole, so that it is read as it was.
fn split_source(source: &str) -> (String, String) {
    let split = split_subdir(source);
    if split.package.is_empty() || join_subdir(&split.package, &split.subdir) != source {
        return (source.to_owned(), String::new());
    }
    (split.package, split.subdir)
}

fn package_arguments(module: &LockedModule) -> Arguments {
    let mut arguments = Arguments::new();
    if let Some(version) = &module.version {
        arguments.push(("version", version.to_string()));
    }
    match &module.identity {
        PackageIdentity::Commit(commit) => arguments.push(("commit", commit.to_string())),
        PackageIdentity::Archive(digest) => arguments.push(("archive", format!("sha256:{digest}"))),
        PackageIdentity::Directory => {}
    }

    let ModuleHash { visible, all } = &module.hash;
    arguments.push(("hash", visible.to_string()));
    if all != visible {
        arguments.push(("hash_with_hidden", all.to_string()));
    }

    let exact = module.exact_hash.as_ref();
    if exact != module.implied_exact_hash() {
        arguments.push(("exact_hash", exact.map_or(UNKNOWN_HASH.to_owned(), ToString::to_string)));
    }
    arguments
}

/// One line for each argument.
fn aligned(indent: &str, arguments: &[(&str, String)]) -> String {
    let width = arguments.iter().map(|(name, _)| name.len()).max().unwrap_or_default();
    let line =
        |(name, value): &(&str, String)| format!("{indent}{name:width$} = {}\n", HclString(value));
    arguments.iter().map(line).collect()
}
