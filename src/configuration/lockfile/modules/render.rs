//! Renders module locks: blocks sorted by key, with equals signs aligned as by `terraform fmt`.

use std::fmt::{self, Display, Formatter};

use provender_foundation::address::PackageSubdir;
use provender_foundation::hash::{ModuleHash, PackageIdentity};

use crate::lockfile::modules::locked::{LockedModule, ModuleLock};
use crate::lockfile::providers::HclString;

/// The first lines of the file.
const HEADER: &str = "\
# This file is maintained by `provender lock` and records the package of each module call. Keep it in version control with
# `.terraform.lock.hcl`. Manual edits may be lost.
";

impl ModuleLock {
    /// The text of the file, with its header comment.
    pub fn render(&self) -> String {
        let blocks = self.calls.iter().map(|(key, module)| LockBlock { key, module }.to_string());
        HEADER.to_owned() + &blocks.collect::<String>()
    }
}

/// A block with the blank line before it.
struct LockBlock<'l> {
    key: &'l str,
    module: &'l LockedModule,
}

impl Display for LockBlock<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let arguments = arguments(self.module);
        let width = arguments.iter().map(|(name, _)| name.len()).max().unwrap_or_default();

        writeln!(f, "\nmodule {} {{", HclString(self.key))?;
        for (name, value) in arguments {
            writeln!(f, "  {name:width$} = {}", HclString(value))?;
        }
        writeln!(f, "}}")
    }
}

fn arguments(module: &LockedModule) -> Vec<(&'static str, String)> {
    let mut arguments = vec![("source", module.source.to_string())];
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
    if let Some(exact) = &module.exact_hash {
        arguments.push(("exact_hash", exact.to_string()));
    }

    if PackageSubdir::from_source(module.source.as_str()).as_ref() != Ok(&module.directory) {
        arguments.push(("directory", module.directory.to_string()));
    }
    arguments
}

#[cfg(test)]
mod tests {
    use provender_foundation::address::ModuleSourceId;

    use super::*;

    #[test]
    fn blocks_are_sorted_and_aligned() {
        let mut lock = ModuleLock::default();
        for (key, version, identity) in [
            ("vpc.inner", Some("v1.2"), PackageIdentity::Archive("0a".repeat(32).parse().unwrap())),
            ("vpc", None, PackageIdentity::Commit("1b".repeat(20).parse().unwrap())),
            ("B", None, PackageIdentity::Directory),
        ] {
            let module = LockedModule {
                source: ModuleSourceId::from_locked("a${b"),
                version: version.map(|version| version.parse().unwrap()),
                identity,
                hash: ModuleHash {
                    visible: "h1:x".parse().unwrap(),
                    all: if key == "B" { "h1:y" } else { "h1:x" }.parse().unwrap(),
                },
                exact_hash: None,
                directory: if key == "vpc" { "a/b" } else { "" }.parse().unwrap(),
            };
            lock.calls.insert(key.parse().unwrap(), module);
        }

        let digest = "0a".repeat(32);
        let commit = "1b".repeat(20);
        let expected = format!(
            "
module \"B\" {{
  source           = \"a$${{b\"
  hash             = \"h1:x\"
  hash_with_hidden = \"h1:y\"
}}

module \"vpc\" {{
  source    = \"a$${{b\"
  commit    = \"{commit}\"
  hash      = \"h1:x\"
  directory = \"a/b\"
}}

module \"vpc.inner\" {{
  source  = \"a$${{b\"
  version = \"1.2.0\"
  archive = \"sha256:{digest}\"
  hash    = \"h1:x\"
}}
"
        );

        assert_eq!(lock.render().strip_prefix(HEADER).unwrap(), expected);
        assert_eq!(ModuleLock::default().render(), HEADER);
    }
}
