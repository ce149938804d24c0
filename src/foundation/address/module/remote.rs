//! Remote module sources: a URL, a getter and a subdirectory (facts/modules 1.4, 1.6).
//!
//! Almost any text with a URL scheme is a remote source; whether a getter exists for it is only
//! checked when it is fetched. The text may contain a password or a key, so messages print
//! [`RemoteModule::redacted`].

use std::fmt;

use url::Url;

use crate::address::RepositoryName;
use crate::address::getter::{Getter, split_forced_getter};
use crate::address::go_url::{self, query_pairs};
use crate::address::module::subdir::{self, PackageSubdir, SplitSource};
use crate::address::module::{ModuleSourceError, detect};
use crate::address::tool::Tool;
use crate::secret::{Redacted, redact_url};

/// A remote source in its normal form. `Display` prints it with its secrets.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RemoteModule {
    package: String,
    subdir: String,
    /// Whether this is the source of a Terragrunt unit that is written as `git@HOST:PATH`. Terragrunt
    /// gives git that spelling, whereas the tools give it the normal form.
    pub keeps_short_form: bool,
    /// Whether this is an S3 source that Terragrunt downloads. It knows more hosts than the tools.
    pub has_terragrunt_hosts: bool,
}

/// Why a server may not refer to a location.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum RefusedLocation {
    /// The protocol allows the location, but anyone on the network could replace its package.
    #[error("it leads from https to an unencrypted connection")]
    Unencrypted,
    #[error("{0}")]
    Invalid(&'static str),
}

impl RemoteModule {
    /// Parses a source that is neither a local path nor a registry address.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, ModuleSourceError> {
        let split = subdir::split(text);
        if split.subdir.starts_with("../") {
            return Err(ModuleSourceError::SubdirOutside(text.to_owned()));
        }

        // A fragment may hold a secret, whose part after `//` would be printed as a directory. Only
        // `gcs` uses a fragment, and there it is a number.
        let address = split.package.split('?').next().unwrap_or_default();
        let fragment = address.split_once('#').map(|(_, fragment)| fragment);
        if !split.subdir.is_empty()
            && fragment.is_some_and(|fragment| fragment.parse::<u64>().is_err())
        {
            return Err(ModuleSourceError::SubdirInFragment(text.to_owned()));
        }

        // `USER:PASSWORD@HOST:PATH` looks like `HOST:PATH` if the password has `//` (promise 5).
        let short_form = address.strip_prefix("git::").and_then(RepositoryName::short_form_url);
        if short_form.is_some() && split.subdir.contains('@') {
            return Err(ModuleSourceError::UnusualShorthand(text.to_owned()));
        }

        let detected = expand_shorthand(&split.package, tool)?;
        let SplitSource { package, subdir } = subdir::split(&detected);
        let subdir = match (subdir.as_str(), split.subdir.as_str()) {
            (implied, "") => implied.to_owned(),
            ("", explicit) => explicit.to_owned(),
            (implied, explicit) => subdir::clean_path(&format!("{implied}/{explicit}")),
        };
        if subdir.starts_with("../") {
            return Err(ModuleSourceError::SubdirOutside(text.to_owned()));
        }

        Ok(Self { package, subdir, keeps_short_form: false, has_terragrunt_hosts: false })
    }

    /// The package address: `[GETTER::]URL`, without the subdirectory. Two sources for which this
    /// is equal have the same package.
    pub fn package(&self) -> &str {
        &self.package
    }

    /// The module's directory in the package, separated by `/`, or empty for the package's root.
    pub fn subdir(&self) -> &str {
        &self.subdir
    }

    /// The same package with another subdirectory, which is not validated.
    #[must_use]
    pub fn with_subdir(&self, subdir: impl Into<String>) -> Self {
        Self { subdir: subdir.into(), ..self.clone() }
    }

    /// The getter: the prefix before `::`, or the lower-case scheme of the URL.
    pub fn getter(&self) -> Getter {
        match split_forced_getter(&self.package) {
            (Some(getter), _) => Getter::from_name(getter),
            (None, url) if is_drive_path(url) => Getter::File,
            (None, url) => Getter::from_name(&go_url::scheme(url).unwrap_or_default()),
        }
    }

    /// The `ref` of a git source; `None` for its default branch, and for any other source.
    pub fn git_ref(&self) -> Option<String> {
        let pairs = query_pairs(go_url::split_query(self.url()).1)?;
        let (_, reference) = pairs.into_iter().find(|(key, _)| key == "ref")?;
        (self.getter() == Getter::Git && !reference.is_empty()).then_some(reference)
    }

    /// Whether `tool` has this getter (facts/modules 1.4). If not, fetching the module fails.
    pub fn has_getter(&self, tool: Tool) -> bool {
        let getter = self.getter();
        !matches!(getter, Getter::Unknown(_)) && (getter != Getter::Oci || tool == Tool::Tofu)
    }

    /// Parses an address that must already have a scheme.
    ///
    /// Fails if `text` is a shorthand or an absolute path, or [`Self::parse`] refuses it.
    pub fn parse_url(text: &str, tool: Tool) -> Result<Self, ModuleSourceError> {
        let SplitSource { package, .. } = subdir::split(text);
        if go_url::scheme(split_forced_getter(&package).1).is_none() {
            return Err(ModuleSourceError::Unrecognised(text.to_owned()));
        }

        Self::parse(text, tool)
    }

    /// Whether the package is on this machine's disk, whichever getter copies it.
    pub fn is_local_path(&self) -> bool {
        self.getter().name().eq_ignore_ascii_case("file")
            || go_url::scheme(self.url()).is_some_and(|scheme| scheme == "file")
            || is_drive_path(self.url())
    }

    /// Why a server may not refer to this package, or `None` if it may. A server must not choose
    /// what is read from this machine's disk. For an unencrypted URL without a hash of the content,
    /// `allows_unencrypted` decides.
    pub fn redirect_refusal_reason(
        &self,
        allows_unencrypted: impl FnOnce(&Url) -> bool,
    ) -> Option<RefusedLocation> {
        if self.is_local_path() {
            return Some(RefusedLocation::Invalid("it is a path on this machine"));
        }
        if self.subdir.parse::<PackageSubdir>().is_err() {
            let reason = "its subdirectory is outside the package or in `.git`";
            return Some(RefusedLocation::Invalid(reason));
        }

        let scheme = go_url::scheme(self.url()).unwrap_or_default();
        let is_unencrypted = matches!(scheme.as_str(), "http" | "git");
        if !is_unencrypted || self.is_pinned_by_hash() {
            return None;
        }

        // URL parsers disagree about the host if there is a backslash.
        let has_backslash = self.url().contains('\\');
        if !has_backslash && Url::parse(self.url()).is_ok_and(|url| allows_unencrypted(&url)) {
            return None;
        }

        Some(RefusedLocation::Unencrypted)
    }

    /// Whether the source includes a hash that its getter checks: a full commit id or a checksum.
    fn is_pinned_by_hash(&self) -> bool {
        let (_, query) = go_url::split_query(self.url());
        let (key, scheme, lengths) = match self.getter() {
            Getter::Git => ("ref", "", [40, 64]),
            Getter::Http => ("checksum", "sha256:", [64, 64]),
            Getter::Https
            | Getter::Hg
            | Getter::S3
            | Getter::Gcs
            | Getter::Oci
            | Getter::File
            | Getter::Unknown(_) => return false,
        };

        let pairs = query_pairs(query).unwrap_or_default();
        let mut values = pairs.iter().filter(|(name, _)| name == key);
        // If there are two values, the getter may use a different one from the one checked here.
        let (Some((_, value)), None) = (values.next(), values.next()) else { return false };

        value.strip_prefix(scheme).is_some_and(|hash| {
            lengths.contains(&hash.len()) && hash.bytes().all(|byte| byte.is_ascii_hexdigit())
        })
    }

    /// The URL without the getter prefix.
    pub fn url(&self) -> &str {
        split_forced_getter(&self.package).1
    }

    /// The source for messages, without passwords and without the values of query keys that may be
    /// secrets.
    pub fn redacted(&self) -> Redacted {
        redact_url(&self.to_string())
    }
}

/// Whether `url` is an absolute path such as `C:/modules`. On other systems, `C` is a scheme.
fn is_drive_path(url: &str) -> bool {
    cfg!(windows) && matches!(url.as_bytes(), [b'A'..=b'Z' | b'a'..=b'z', b':', b'/' | b'\\', ..])
}

impl fmt::Display for RemoteModule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&subdir::join(&self.package, &self.subdir))
    }
}

/// The package with a scheme: as written if it has one, otherwise the full form of its shorthand.
fn expand_shorthand(package: &str, tool: Tool) -> Result<String, ModuleSourceError> {
    let (forced, rest) = split_forced_getter(package);
    if go_url::scheme(rest).is_some() {
        return Ok(package.to_owned());
    }

    let Some(detected) = detect::detect(rest, tool)? else {
        return Err(ModuleSourceError::Unrecognised(package.to_owned()));
    };

    Ok(match forced.or(detected.getter) {
        Some(getter) => format!("{getter}::{}", detected.url),
        None => detected.url,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn server_cannot_refer_to_local_paths_or_downgrade_to_http() {
        let commit = "0a".repeat(20);
        let sum = "0a".repeat(32);
        for (registry_url, location, is_refused) in [
            ("https://r/", "https://h/a.zip".to_owned(), false),
            ("https://r/", "http://h/a.zip".to_owned(), true),
            ("https://r/", "git::http://h/a.git".to_owned(), true),
            ("https://r/", "git::git://h/a.git?ref=v1".to_owned(), true),
            ("https://r/", "git::ssh://git@h/a.git".to_owned(), false),
            ("https://r/", format!("git::http://h/a.git?ref={commit}"), false),
            ("https://r/", format!("http://h/a.zip?checksum=sha256:{sum}"), false),
            ("https://r/", "http://h/a.zip?checksum=file:http://h/SUMS".to_owned(), true),
            // A `ref` does not pin an archive, and a repeated key pins nothing.
            ("https://r/", format!("http://h/a.zip?ref={commit}"), true),
            ("https://r/", format!("git::http://h/a.git?ref=v1&ref={commit}"), true),
            ("https://r/", format!("git::http://h/a.git?checksum=sha256:{sum}"), true),
            ("http://r/", "http://h/a.zip".to_owned(), false),
            ("https://r/", format!("http://h/a.zip#?checksum=sha256:{}", "1".repeat(64)), true),
            ("https://r/", format!("git::http://h/a.git?a=b#&ref={}", "1".repeat(40)), true),
            ("http://r/", "git::file:///srv/a".to_owned(), true),
        ] {
            let module = RemoteModule::parse(&location, Tool::Terraform).unwrap();
            let reason = module.redirect_refusal_reason(|_| registry_url.starts_with("http:"));
            assert_eq!(reason.is_some(), is_refused, "{registry_url} {location}");
        }
    }

    #[test]
    fn shorthands_that_the_tools_expand_in_another_way_are_refused() {
        for (text, is_accepted) in [
            ("github.com/a/b//*?ref=a%2Fb", true),
            ("git@h.example:a b?", true),
            ("b.s3.amazonaws.com/k.zip//m", true),
            ("github.com/a/b?", false),
            ("github.com/a/b//s?", false),
            ("github.com/a/b#", false),
            ("github.com/a/%62.git", false),
            ("github.com/a/b//s t", true),
            ("github.com/a/b/s", true),
            ("github.com/a/b/s t", false),
            ("github.com/a/b!/s", false),
            ("git@h.example:a//x://../s", false),
            ("/a b//é", true),
            ("/a//x://../é", false),
            ("git@h.example:a?&", false),
            ("git@hé.example:a", false),
            ("git@%68.example:a", false),
            ("b.s3.amazonaws.com/a b.zip", false),
            ("www.googleapis.com/storage/v1/b/é.zip", false),
        ] {
            assert_eq!(RemoteModule::parse(text, Tool::Terraform).is_ok(), is_accepted, "{text}");
        }
    }

    /// The expected texts are those that Terraform 1.11 and OpenTofu 1.11 write to `modules.json`.
    #[test]
    fn percent_sign_in_an_scp_path_is_escaped_once_more() {
        for tool in Tool::ALL {
            for (text, expected) in [
                ("git@h.test:v3/a/b%20c/d", "git::ssh://git@h.test/v3/a/b%2520c/d"),
                ("git::git@h.test:b%20c//d?ref=v1", "git::ssh://git@h.test/b%2520c//d?ref=v1"),
                ("git@h.test:B%C3%BCro", "git::ssh://git@h.test/B%25C3%25BCro"),
                ("git@h.test:100%", "git::ssh://git@h.test/100%25"),
            ] {
                assert_eq!(RemoteModule::parse(text, tool).unwrap().to_string(), expected);
            }
        }
    }

    #[test]
    fn subdirectory_in_a_fragment_is_refused() {
        for (text, is_accepted) in [
            ("https://h/a.zip#key=ab//secret", false),
            ("git::https://h/a.git#ab//secret?ref=v1", false),
            ("https://h/a.zip//m?archive=zip#key=ab//secret", true),
            ("gcs::https://www.googleapis.com/storage/v1/b/a.zip#17//m", true),
        ] {
            assert_eq!(RemoteModule::parse(text, Tool::Terraform).is_ok(), is_accepted, "{text}");
        }
    }

    #[test]
    fn secrets_are_redacted() {
        for (text, expected) in [
            (
                "https://u:p@h/a.zip?archive=zip&token=x",
                "https://***@h/a.zip?archive=zip&token=***",
            ),
            (
                "git::ssh://git@h/a.git?ref=v1&sshkey=AAA",
                "git::ssh://git@h/a.git?ref=v1&sshkey=***",
            ),
            ("git::ssh://git:pw@h/a.git", "git::ssh://***@h/a.git"),
            ("https://token@h/a//b", "https://***@h/a//b"),
        ] {
            let module = RemoteModule::parse(text, Tool::Terraform).unwrap();
            assert_eq!(module.redacted().to_string(), expected);
            assert_eq!(module.to_string(), text);
        }
    }
}
