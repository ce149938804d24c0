//! Ranks the names of packages for a query, which may be a few words or a pasted source.

use std::collections::BTreeSet;

use provender_foundation::address::{RepositoryName, Tool, split_query, split_subdir};
use provender_mirror::CatalogId;

/// The words of a search, all of which must match.
#[derive(Debug)]
pub(super) struct SearchQuery(Vec<Term>);

#[derive(Debug)]
struct Term {
    text: String,
    /// The `//SUBDIR` of a source. It selects a submodule, but need not exist.
    subdir: String,
    /// The version or tag in `ADDRESS@VERSION`.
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
    /// The submodules that the query has found.
    pub(super) submodules: Vec<String>,
}

impl SearchQuery {
    pub(super) fn parse(query: &str) -> Self {
        // Of pasted HCL, only the source counts.
        let quoted = query.split('"').skip(1).step_by(2).find(|text| text.contains('/'));
        let words = quoted.unwrap_or(query).split_whitespace();
        Self(words.map(|word| Term::new(word.trim_matches('"'))).collect())
    }

    /// The version that the query names. It selects no package, but the place that a result links to.
    pub(super) fn version(&self) -> Option<&str> {
        self.0.iter().find_map(|term| term.version.as_deref())
    }

    /// Matches the package with this `name`, and its `submodules`. `None` if a word is in neither.
    pub(super) fn find(
        &self,
        id: &CatalogId,
        name: &str,
        submodules: &BTreeSet<String>,
    ) -> Option<SearchMatch> {
        if self.0.is_empty() {
            return Some(SearchMatch::default());
        }

        let address = normalize(&plain_address(name));
        let mut rank = 0;
        let mut found = BTreeSet::new();
        for term in &self.0 {
            let place = term.find_in_address(id, &address);
            let is_in_path = place.is_some_and(|place| place < Place::Submodule);

            let matching: Vec<_> = submodules
                .iter()
                .filter(|path| {
                    normalize(path) == term.subdir || (!is_in_path && term.is_in_submodule(path))
                })
                .collect();
            let in_submodule = submodules.iter().any(|path| term.is_in_submodule(path));

            rank +=
                place.into_iter().chain(in_submodule.then_some(Place::Submodule)).min()? as usize;
            found.extend(matching);
        }

        Some(SearchMatch { rank, submodules: found.into_iter().cloned().collect() })
    }
}

impl Term {
    fn new(word: &str) -> Self {
        // The `@` after a user's name has a host behind it, and then a path.
        let versioned = word.rsplit_once('@').filter(|(_, rest)| !rest.contains([':', '/']));
        let (word, version) = versioned.unwrap_or((word, ""));

        let word = word.strip_prefix("tfr://").map_or(word, |rest| rest.trim_start_matches('/'));
        let text = normalize(&plain_address(word));

        // The mirror may have the package for the other tool's registry.
        let hosts = Tool::ALL.map(Tool::default_host);
        let without_host = text.split_once('/').filter(|(host, _)| hosts.contains(host));

        Self {
            text: without_host.map_or(text.as_str(), |(_, path)| path).to_owned(),
            subdir: normalize(&split_subdir(word).subdir),
            version: (!version.is_empty()).then(|| version.to_owned()),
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

    /// All submodules are below `modules/`, so that word alone finds none.
    fn is_in_submodule(&self, path: &str) -> bool {
        let word = self.text.strip_prefix("modules/").unwrap_or(&self.text);
        normalize(path.strip_prefix("modules/").unwrap_or(path)).contains(word)
    }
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
