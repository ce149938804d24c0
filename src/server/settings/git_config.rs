//! The git configuration for clients that have no route to a git host.

use std::collections::{BTreeMap, BTreeSet};

use provender_mirror::catalog::Repository;
use provender_mirror::git::url_prefix;

use crate::settings::BaseUrl;

/// Which URLs git fetches from the mirror.
#[derive(Debug, Default)]
pub(super) struct GitRules {
    /// The URL prefixes that are redirected, by host.
    hosts: BTreeMap<String, BTreeSet<String>>,
    /// Longer prefixes that are exempt from the redirection.
    excluded: BTreeSet<String>,
}

#[derive(Debug, thiserror::Error)]
#[error("`exclude` takes HOST or HOST/OWNER, with a git host of this mirror")]
pub(super) struct InvalidExclusion;

impl GitRules {
    pub(super) fn is_empty(&self) -> bool {
        self.hosts.is_empty()
    }

    /// Redirects the usual URL prefixes of `host`, and returns all of its redirected prefixes.
    pub(super) fn add_host(&mut self, host: &str) -> &mut BTreeSet<String> {
        self.hosts.entry(host.to_owned()).or_insert_with(|| usual_prefixes(host))
    }

    /// Redirects a repository's URLs, except `file:` URLs, whose rule would match all local
    /// repositories.
    pub(super) fn add_repository(&mut self, repository: &Repository) {
        let host = repository.source.split('/').next().unwrap_or_default();

        for prefix in repository.urls.iter().filter_map(|url| url_prefix(url)) {
            if is_plain(host) && is_plain(prefix) && !prefix.starts_with("file:") {
                self.add_host(host).insert(prefix.to_owned());
            }
        }
    }

    /// Stops redirecting `HOST`, or the repositories below `HOST/OWNER`.
    pub(super) fn exclude(&mut self, name: &str) -> Result<(), InvalidExclusion> {
        let name = name.trim_end_matches('/');
        if !is_plain(name) {
            return Err(InvalidExclusion);
        }

        if let Some((host, owner)) = name.split_once('/') {
            let prefixes = self.hosts.get(host).ok_or(InvalidExclusion)?;
            self.excluded.extend(prefixes.iter().map(|prefix| format!("{prefix}{owner}/")));
        } else {
            self.hosts.remove(name).ok_or(InvalidExclusion)?;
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
