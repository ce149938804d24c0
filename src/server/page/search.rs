//! Ranks the names of packages for a query, which may be a few words or a pasted source.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use provender_foundation::address::{RepositoryName, Tool, split_query, split_subdir};
use provender_foundation::version::{ModuleConstraints, ModuleVersion, VersionTag};
use provender_mirror::CatalogId;

use crate::routing::request::form_field;

/// HCL puts a source in double quotes, and the output of `provender` puts it in backticks.
const QUOTES: [char; 2] = ['"', '`'];

/// The characters of the operators in a version constraint.
pub(super) const OPERATORS: [char; 5] = ['~', '<', '>', '=', '!'];

/// What a visitor searches for.
#[derive(Debug)]
pub(super) struct SearchQuery {
    /// The words, all of which must match.
    terms: Vec<Term>,
    /// The version, tag or constraint that the results link to. A package that lacks it is still a result.
    version: Option<String>,
}

#[derive(Debug)]
struct Term {
    text: String,
    /// The `//SUBDIR` of a source. It selects a submodule, but need not exist.
    subdir: String,
    /// The version in `ADDRESS@VERSION`, `SOURCE?ref=TAG` or Terragrunt's `tfr://ADDRESS?version=VERSION`.
    version: Option<String>,
}

/// Where a word was found, the best place first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Place {
    /// The word is the package's name, its address or the name of its repository.
    Name,
    /// The word is its namespace or its target system.
    Segment,
    PartOfPath,
    Submodule,
    Host,
}

/// How well a package matches a query.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct SearchMatch {
    /// Lower is better.
    pub(super) rank: usize,
    /// The submodules that the query has found, the best match first.
    pub(super) submodules: Vec<String>,
    /// The `//SUBDIR` that the query names, which the package may lack.
    pub(super) subdir: Option<String>,
    /// The version, tag or constraint to link to, which the package may lack.
    pub(super) version: Option<String>,
}

impl SearchQuery {
    pub(super) fn parse(query: &str) -> Self {
        // Of pasted HCL or output, only the source and its version count.
        let parts: Vec<_> = query.split(QUOTES).collect();
        let source = parts.iter().copied().skip(1).step_by(2).find(|text| text.contains('/'));

        let mut terms = Vec::new();
        let mut versions = Vec::new();
        for word in split_words(source.unwrap_or(query)) {
            // A version follows a name. The first word may be an IP address.
            if !terms.is_empty() && (is_version(&word) || is_constraint(&word)) {
                versions.push(word);
            } else {
                let mut term = Term::new(&word);
                versions.extend(term.version.take());
                terms.push(term);
            }
        }
        if source.is_some() && versions.is_empty() {
            versions.extend(pasted_version(&parts).map(str::to_owned));
        }

        versions.dedup();
        let version = (!versions.is_empty()).then(|| versions.join(", "));
        Self { terms, version }
    }

    /// Matches the package with this `name`, and the `submodules` of its latest version. `None` if a
    /// word is in neither.
    pub(super) fn find(
        &self,
        id: &CatalogId,
        name: &str,
        submodules: &BTreeSet<String>,
    ) -> Option<SearchMatch> {
        if self.terms.is_empty() {
            return Some(SearchMatch::default());
        }

        // An archive has no versions, but its URL may contain one.
        let mut version = self.version.clone();
        if matches!(id, CatalogId::Archive(_))
            && version.take().is_some_and(|version| !name.contains(&version))
        {
            return None;
        }

        let address = normalize(&plain_address(name));
        let mut rank = 0;
        let mut found = BTreeSet::new();
        for term in &self.terms {
            let place = term.find_in_address(id, &address);
            let matching: Vec<_> =
                submodules.iter().filter(|path| term.is_in_submodule(path)).collect();
            let in_submodule = (!matching.is_empty()).then_some(Place::Submodule);

            let best = place.into_iter().chain(in_submodule).min()?;
            rank += best as usize;
            if best >= Place::PartOfPath {
                found.extend(matching);
            }

            // Only the submodules of the latest version are known, so take another's as written.
            // `existing_submodules` checks it for the results that are shown.
            let is_module_version = version.is_some() && matches!(id, CatalogId::Module(_));
            if is_module_version && term.subdir.starts_with("modules/") {
                found.insert(&term.subdir);
            } else {
                found.extend(submodules.iter().filter(|path| term.names_submodule(path)));
            }
        }

        let mut submodules: Vec<_> = found.into_iter().cloned().collect();
        submodules.sort_by_cached_key(|path| (Reverse(self.count_matches(path)), path.len()));
        let mut subdirs = self.terms.iter().map(|term| &term.subdir);
        let subdir = subdirs.find(|subdir| !matches!(subdir.as_str(), "" | ".")).cloned();
        Some(SearchMatch { rank, submodules, subdir, version })
    }

    /// How many words of the query match the submodule at `path`.
    fn count_matches(&self, path: &str) -> usize {
        let is_match = |term: &&Term| term.names_submodule(path) || term.is_in_submodule(path);
        self.terms.iter().filter(is_match).count()
    }
}

impl Term {
    fn new(word: &str) -> Self {
        // The `@` after a user's name has a host behind it, and then a path.
        let versioned = word.rsplit_once('@').filter(|(_, rest)| !rest.contains([':', '/']));
        let (mut word, version) = versioned.unwrap_or((word, ""));
        let mut version = version.to_owned();

        if let Some(source) = word.strip_prefix("tfr://") {
            word = source.trim_start_matches('/');
            let (_, query) = word.split_once('?').unwrap_or_default();
            version = form_field(query.as_bytes(), "version").unwrap_or(version);
        } else if let Some((_, query)) = word.split_once('?') {
            // A branch or a commit is no version of a repository.
            let tag = form_field(query.as_bytes(), "ref").filter(|name| is_version_tag(name));
            version = tag.unwrap_or(version);
        }
        let text = normalize(&plain_address(word));

        // The mirror may have the package for the other tool's registry.
        let hosts = Tool::ALL.map(Tool::default_host);
        let without_host = text.split_once('/').filter(|(host, _)| hosts.contains(host));

        Self {
            text: without_host.map_or(text.as_str(), |(_, path)| path).to_owned(),
            subdir: split_subdir(word).subdir,
            version: (!version.is_empty()).then_some(version),
        }
    }

    /// `address` is `HOST/PATH`, normalized.
    fn find_in_address(&self, id: &CatalogId, address: &str) -> Option<Place> {
        let word = self.text.as_str();
        let path = address.split_once('/').map_or(address, |(_, path)| path);

        // Registries require these names for the repository of a package.
        let (name, repository) = match id {
            CatalogId::Provider(addr) => (addr.ty(), format!("terraform-provider-{}", addr.ty())),
            CatalogId::Module(addr) => {
                let system = path.rsplit('/').next().unwrap_or_default();
                (addr.name(), format!("terraform-{system}-{}", addr.name()))
            }
            CatalogId::Repository(_) | CatalogId::Archive(_) => {
                (path.rsplit('/').next().unwrap_or_default(), String::new())
            }
        };
        let (name, repository) = (normalize(name), normalize(&repository));

        if [address, path, &name].contains(&word) || (!word.is_empty() && word == repository) {
            Some(Place::Name)
        } else if path.split('/').any(|segment| segment == word) {
            Some(Place::Segment)
        } else if path.contains(word) || (word.contains('-') && repository.contains(word)) {
            Some(Place::PartOfPath)
        } else {
            address.contains(word).then_some(Place::Host)
        }
    }

    fn names_submodule(&self, path: &str) -> bool {
        normalize(path) == normalize(&self.subdir)
    }

    /// All submodules are below `modules/`, so that word alone finds none.
    fn is_in_submodule(&self, path: &str) -> bool {
        let word = self.text.strip_prefix("modules/").unwrap_or(&self.text);
        normalize(path.strip_prefix("modules/").unwrap_or(path)).contains(word)
    }
}

/// Those of the submodules that were `found` which a version has, in that version's spelling.
pub(super) fn existing_submodules(found: &[String], existing: &BTreeSet<String>) -> Vec<String> {
    let mut paths = Vec::new();
    for path in found {
        let respelled = || existing.iter().find(|other| normalize(other) == normalize(path));
        if let Some(path) = existing.get(path).or_else(respelled)
            && !paths.contains(path)
        {
            paths.push(path.clone());
        }
    }

    paths
}

/// Splits `text` at spaces, except for those within a constraint such as `>= 1.0, < 2.0`.
fn split_words(text: &str) -> Vec<String> {
    let mut words: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        let word = word.trim_matches(QUOTES).trim_end_matches('/');
        match words.last_mut() {
            Some(last) if last.ends_with(OPERATORS) || last.ends_with(',') => {
                last.extend([" ", word]);
            }
            Some(_) | None => words.push(word.to_owned()),
        }
    }
    words
}

/// The `version` argument in pasted HCL, or the version that follows a name in pasted output. `parts`
/// are the text between its quotes.
fn pasted_version<'q>(parts: &[&'q str]) -> Option<&'q str> {
    let is_argument = |before: &str| {
        let name = before.trim_end().strip_suffix('=').unwrap_or_default();
        name.split_whitespace().next_back() == Some("version")
    };
    let argument = parts.windows(2).find(|pair| is_argument(pair[0])).map(|pair| pair[1].trim());

    let mut first_words = parts.iter().copied().filter_map(|part| part.split_whitespace().next());
    argument.filter(|text| !text.is_empty()).or_else(|| first_words.find(|word| is_version(word)))
}

fn is_constraint(word: &str) -> bool {
    word.contains(OPERATORS) && word.parse::<ModuleConstraints>().is_ok()
}

fn is_version_tag(name: &str) -> bool {
    VersionTag::parse(name).is_some_and(|tag| tag.name() == name)
}

/// Requires a dot, since a number alone is more likely part of a name, as in `route 53`.
fn is_version(word: &str) -> bool {
    word.contains('.') && word.to_lowercase().parse::<ModuleVersion>().is_ok()
}

/// A module source as `HOST/PATH`, without its protocol, subdirectory and query.
fn plain_address(source: &str) -> String {
    let package = split_subdir(source).package;
    let (address, _) = split_query(&package);

    let is_url = address.contains("://") || address.contains('@');
    let short = is_url.then(|| RepositoryName::parse(address)?.short()).flatten();
    short.unwrap_or_else(|| address.strip_suffix(".git").unwrap_or(address).to_owned())
}

/// People rarely know whether a name has hyphens or underscores.
fn normalize(text: &str) -> String {
    text.to_lowercase().replace('_', "-")
}

#[cfg(test)]
mod tests {
    use super::*;

    const MODULE: &str = "a.test/acme/fabric/gcp";

    fn find(query: &str, submodules: &[&str]) -> Option<SearchMatch> {
        let id = format!("modules/{MODULE}").parse().unwrap();
        let submodules = submodules.iter().map(|name| format!("modules/{name}")).collect();
        SearchQuery::parse(query).find(&id, MODULE, &submodules)
    }

    #[test]
    fn version_may_follow_a_name() {
        for (query, expected) in [
            ("acme/fabric/gcp@1.2.0", Some("1.2.0")),
            ("acme/fabric/gcp 1.2.0", Some("1.2.0")),
            ("fabric v1.2.0-RC1 route", Some("v1.2.0-RC1")),
            ("published `a.test/acme/fabric/gcp` 1.2.0 (3 files, 1.5 KiB)", Some("1.2.0")),
            ("tfr:///acme/fabric/gcp//modules/route53?version=1.2.0", Some("1.2.0")),
            (r#"source = "acme/fabric/gcp" version = "1.2.0""#, Some("1.2.0")),
            (r#"source = "acme/fabric/gcp" version = ">= 1.2.0""#, Some(">= 1.2.0")),
            (r#"required_version = ">= 1.5" source = "acme/fabric/gcp""#, None),
            ("acme/fabric/gcp@~>1.0", Some("~>1.0")),
            ("acme/fabric/gcp@>= 1.0, < 2.0 route", Some(">= 1.0, < 2.0")),
            ("fabric >= 1 <2", Some(">= 1, <2")),
            ("git::https://a.test/acme/fabric.git?ref=v1.2.0", Some("v1.2.0")),
            ("git::https://a.test/acme/fabric.git?ref=main", None),
            ("acme/fabric/gcp/ V1.2.0", Some("V1.2.0")),
            ("route 53", None),
        ] {
            let found = find(query, &["route53"]).expect(query);
            assert_eq!(found.version.as_deref(), expected, "{query}");
        }

        for query in ["1.2.0", "other 1.2.0", "fabric 54"] {
            assert_eq!(find(query, &["route53"]), None, "{query}");
        }
    }

    #[test]
    fn word_that_is_part_of_the_address_still_finds_a_submodule() {
        assert_eq!(find("fabric fab", &["fab", "dns"]).unwrap().submodules, ["modules/fab"]);
    }

    #[test]
    fn version_selects_an_archive_by_its_url() {
        let id = format!("archives/{}", "1".repeat(64)).parse().unwrap();
        let find = |url| SearchQuery::parse("vpc 1.2.0").find(&id, url, &BTreeSet::new());

        assert_eq!(find("https://a.test/vpc-1.2.0.zip").unwrap().version, None);
        assert_eq!(find("https://a.test/vpc-1.3.0.zip"), None);
    }

    #[test]
    fn submodule_with_the_most_words_and_the_shortest_name_is_first() {
        let submodules = ["dns", "gcp-net-lb", "net-lb", "net-vpc", "net-vpc-peering", "x-net-vpc"];

        for (query, expected) in [
            ("net vpc", "net-vpc x-net-vpc net-vpc-peering net-lb gcp-net-lb"),
            ("peering vpc", "net-vpc-peering net-vpc x-net-vpc"),
            ("net_vpc", "net-vpc x-net-vpc net-vpc-peering"),
            ("gcp lb", "gcp-net-lb net-lb"),
            ("gcp", ""),
            ("acme/fabric/gcp//modules/dns/", "dns"),
            ("acme/fabric/gcp//modules/net_vpc", "net-vpc"),
            ("acme/fabric/gcp//modules/Old_One@1.0.0", "Old_One"),
            ("acme/fabric/gcp//modules/Old_One", ""),
            ("acme/fabric/gcp//examples/dns@1.0.0", ""),
        ] {
            let found = find(query, &submodules).expect(query).submodules;
            assert_eq!(found.join(" ").replace("modules/", ""), expected, "{query}");
        }
    }
}
