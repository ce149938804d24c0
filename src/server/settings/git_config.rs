//! The git configuration for clients that have no route to a git host.

use std::collections::{BTreeMap, BTreeSet};

use provender_mirror::catalog::{Repository, repository_host, url_prefix};

use crate::settings::BaseUrl;

/// Which URLs git fetches from the mirror.
#[derive(Debug, Default)]
pub(super) struct GitRules {
    /// The URL prefixes that are redirected, by host.
    hosts: BTreeMap<String, BTreeSet<String>>,
    /// Longer prefixes that are exempt from the redirection.
    excluded: BTreeSet<String>,
}

const INVALID_EXCLUSION: &str =
    "`exclude` takes HOST or HOST/OWNER, with a git host of this mirror";

impl GitRules {
    pub(super) fn is_empty(&self) -> bool {
        self.hosts.is_empty()
    }

    /// Redirects the usual URL prefixes of `host`, and returns all of its redirected prefixes.
    pub(super) fn add_host(&mut self, host: &str) -> &mut BTreeSet<String> {
        self.hosts.entry(host.to_owned()).or_insert_with(|| usual_prefixes(host))
    }

    /// Redirects each URL of a repository to the mirrored repositories of that URL's own host. The
    /// catalog may come from another mirror, whose `source` could name any host.
    pub(super) fn add_repository(&mut self, repository: &Repository) {
        for url in &repository.urls {
            let Some((host, prefix)) = repository_host(url).zip(url_prefix(url)) else { continue };

            // A rule for `https:` would match every host, and one for `file:` all local repositories.
            let names_one_host = prefix.contains(['/', '@']) && !prefix.starts_with("file:");
            if names_one_host && is_plain(&host) && is_plain(prefix) {
                self.add_host(&host).insert(prefix.to_owned());
            }
        }
    }

    /// Stops redirecting `HOST`, or the repositories below `HOST/OWNER`.
    pub(super) fn exclude(&mut self, name: &str) -> Result<(), &'static str> {
        let name = name.trim_end_matches('/');
        if !is_plain(name) {
            return Err(INVALID_EXCLUSION);
        }

        if let Some((host, owner)) = name.split_once('/') {
            let prefixes = self.hosts.get(host).ok_or(INVALID_EXCLUSION)?;
            self.excluded.extend(prefixes.iter().map(|prefix| format!("{prefix}{owner}/")));
        } else {
            self.hosts.remove(name).ok_or(INVALID_EXCLUSION)?;
        }

        Ok(())
    }

    /// A git configuration file with one rule for each host (facts/serving 6.2).
    pub(super) fn render(&self, url: &BaseUrl) -> String {
        let mut lines = vec![
            format!("# Makes git fetch from the mirror at {url}.\n"),
            format!("# Include it only for download directories; see {url}-/setup.\n"),
        ];

        for (host, prefixes) in &self.hosts {
            lines.push(format!("\n[url \"{url}git/{host}/\"]\n"));
            lines.extend(prefixes.iter().map(|prefix| format!("  insteadOf = {prefix}\n")));

            // Without `pushInsteadOf`, pushes would go to the mirror, too.
            lines.extend(prefixes.iter().map(|prefix| keep_rule("pushInsteadOf", prefix)));
        }

        if !self.excluded.is_empty() {
            lines.push("\n# These are not redirected, since the longest match wins.\n".to_owned());
            lines.extend(self.excluded.iter().map(|prefix| keep_rule("insteadOf", prefix)));
        }

        lines.concat()
    }
}

/// A git rule that rewrites `prefix` to itself, which exempts it from the redirection to the
/// mirror.
fn keep_rule(key: &str, prefix: &str) -> String {
    format!("[url \"{prefix}\"]\n  {key} = {prefix}\n")
}

/// The usual URL prefixes of repositories on `host`.
fn usual_prefixes(host: &str) -> BTreeSet<String> {
    let urls = ["https://", "http://", "ssh://git@"].map(|start| format!("{start}{host}/"));
    let mut prefixes = BTreeSet::from(urls);

    // The scp-like spelling cannot have a port.
    if !host.contains(':') {
        prefixes.insert(format!("git@{host}:"));
    }

    prefixes
}

/// Whether part of a URL needs no escaping in a git configuration.
fn is_plain(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || "-._~:/@%+[]".contains(c))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn url_is_redirected_only_to_its_own_host() {
        for (url, expected) in [
            ("https://a.test/acme/vpc.git", Some("a.test")),
            ("https://b.test:8443/acme/vpc.git", Some("b.test:8443")),
            ("deploy@b.test:acme/vpc.git", Some("b.test")),
            ("https:b.test/acme/vpc.git", None),
            ("file:///acme/vpc.git", None),
        ] {
            let repository = Repository {
                source: "a.test/acme/vpc".to_owned(),
                urls: [url.to_owned()].into(),
                ..Repository::default()
            };

            let mut rules = GitRules::default();
            rules.add_repository(&repository);

            assert!(rules.hosts.keys().eq(expected), "{url}: {rules:?}");
        }
    }
}
