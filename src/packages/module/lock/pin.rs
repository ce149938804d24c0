//! Decides which sources share a locked package: those of one repository and one ref, however they
//! are spelled, and those that differ only in their subdirectory (promise 4).

use provender_configuration::lockfile::LockedModule;
use provender_foundation::address::{
    GitRelease, ModuleSourceId, PackageSubdir, RemoteModule, Tool,
};

/// The entry `locked` as a call of `source` would have it; `None` if `source` has another pin.
///
/// If the subdirectory is a new pattern, so is the entry's directory, until the package is read.
pub fn entry_for_source(locked: &LockedModule, source: &ModuleSourceId) -> Option<LockedModule> {
    if locked.source == *source {
        return Some(locked.clone());
    }
    if !has_same_pin(&locked.source, source) {
        return None;
    }

    let old = PackageSubdir::from_source(locked.source.as_str()).ok()?;
    let new = PackageSubdir::from_source(source.as_str()).ok()?;
    let directory = match locked.version {
        _ if old == new => locked.directory.clone(),
        None => new,
        // The directory that a registry has chosen cannot be told from the match of a pattern.
        Some(_) if old.is_pattern() || new.is_pattern() => return None,
        Some(_) => locked.base_directory()?.join(&new),
    };
    Some(LockedModule { source: source.clone(), directory, ..locked.clone() })
}

fn has_same_pin(first: &ModuleSourceId, second: &ModuleSourceId) -> bool {
    // An id is in normal form, which both tools read alike.
    let release = |source: &ModuleSourceId| {
        GitRelease::from_remote(&RemoteModule::parse_url(source.as_str(), Tool::default()).ok()?)
    };

    first.has_same_package(second)
        || release(first).zip(release(second)).is_some_and(|(own, other)| own.has_same_pin(&other))
}

#[cfg(test)]
mod tests {
    use provender_foundation::address::ModuleSource;

    use super::*;

    #[test]
    fn pin_belongs_to_a_repository_and_a_ref() {
        let id = |text| ModuleSource::parse(text, Tool::Terraform).unwrap().id();
        let tag = "github.com/acme/net?ref=v1";

        for (first, second, expected) in [
            (tag, "git::https://github.com/acme/net//sub?ref=v1&depth=1", true),
            (tag, "git@github.com:Acme/Net.git?ref=v1", true),
            (tag, "git::ssh://git@ssh.github.com:443/acme/net?ref=refs/tags/v1", true),
            (tag, "github.com/acme/net?ref=tags/v1", true),
            (tag, "github.com/acme/net?ref=V1", false),
            (tag, "github.com/acme/net", false),
            (tag, "github.com/fork/net?ref=v1", false),
            (tag, "hg::https://github.com/acme/net?ref=v1", false),
            ("github.com/acme/net", "github.com/acme/net?ref=HEAD", true),
            ("github.com/acme/net?ref=refs/heads/a", "github.com/acme/net?ref=a", true),
            ("github.com/acme/net?ref=refs/heads/a", "github.com/acme/net?ref=refs/tags/a", false),
            ("git::file:///srv/net", "git::file:///srv/net//sub?depth=1", true),
            ("git::file:///srv/net", "git::file:///srv/Net", false),
            ("git::file:///srv/net", "git::https://localhost/srv/net", false),
            ("https://h.test/a.zip//a", "https://h.test/a.zip//b", true),
            ("https://h.test/a.zip", "https://h.test/A.zip", false),
            ("acme/net/aws", "acme/net/aws//sub", true),
        ] {
            assert_eq!(has_same_pin(&id(first), &id(second)), expected, "{first} {second}");
            assert_eq!(has_same_pin(&id(second), &id(first)), expected, "{second} {first}");
        }
    }
}
