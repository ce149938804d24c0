//! [`Subject`]: finds the blocks that match a part of a catalog.

use jiff::Timestamp;

use provender_foundation::address::{GitRelease, Release};
use provender_settings::{AgeLimit, ReleaseRules, Rule, RuleAction};

use crate::catalog::repository_id;
use crate::{Catalog, CatalogId, Entry, EntryId};

/// What a block decides about: an entry of a catalog, or one ref of its repository.
#[derive(Debug, Clone)]
pub struct Subject {
    /// The release in each spelling that was mirrored.
    names: Vec<Release>,
    released: Option<Timestamp>,
    /// Whether it came from `publish`.
    pub(crate) is_own_release: bool,
}

impl Subject {
    /// The entry `id` as a whole. A version need not be in `catalog`. No block matches a repository
    /// or an archive that is not, since only its entry has its name.
    pub fn entry(catalog: &Catalog, id: &EntryId) -> Self {
        let entry = catalog.get(id);
        let names = match catalog.id {
            CatalogId::Repository(_) => {
                spellings(catalog).iter().map(|url| Release::repository(url)).collect()
            }
            CatalogId::Archive(_) if entry.is_none() => Vec::new(),
            CatalogId::Provider(_) | CatalogId::Module(_) | CatalogId::Archive(_) => {
                vec![catalog.release_name(id)]
            }
        };

        let is_own_release = entry.is_some_and(|entry| entry.is_own_release(&catalog.id));
        Self { names, released: entry.and_then(Entry::released), is_own_release }
    }

    /// The tag `name` of this repository, judged by `tag`, or only by blocks that name it.
    pub(super) fn at(&self, name: &str, tag: Option<&str>) -> Self {
        self.with_ref(|url| GitRelease::at(url, name, Vec::from_iter(tag.map(str::to_owned))))
    }

    /// The branch `name` of this repository.
    pub(super) fn branch(&self, name: &str) -> Self {
        self.with_ref(|url| GitRelease::at(url, name, Vec::new()).as_branch())
    }

    fn with_ref(&self, release: impl Fn(&str) -> GitRelease) -> Self {
        let names = self.names.iter().filter_map(Release::source).map(release).map(Release::Git);
        Self { names: names.collect(), released: None, is_own_release: false }
    }

    /// The `deny` block that decides about its status.
    pub(crate) fn denial<'r>(&self, rules: &'r ReleaseRules) -> Option<&'r Rule> {
        self.rule(rules).filter(|rule| rule.action == RuleAction::Deny)
    }

    /// Whether an `allow` block decides about its status.
    pub(crate) fn is_allowed(&self, rules: &ReleaseRules) -> bool {
        self.rule(rules).is_some_and(|rule| rule.action == RuleAction::Allow)
    }

    /// Whether an `allow` block decides that is specific enough to end a wait or a deprecation.
    pub fn is_exempt(&self, rules: &ReleaseRules) -> bool {
        let is_ref = matches!(self.names.first(), Some(Release::Git(_)));
        let is_specific = if is_ref { Rule::allows_tag_of_any_age } else { Rule::allows_any_age };
        self.rule(rules).is_some_and(is_specific)
    }

    /// The reason of the last `deprecate` block that matches.
    pub(crate) fn deprecation<'r>(&self, rules: &'r ReleaseRules) -> Option<&'r str> {
        self.names.iter().find_map(|name| rules.deprecation(name))
    }

    /// How old it has to be; `None` if it may have any age.
    pub fn age_limit(&self, rules: &ReleaseRules) -> Option<AgeLimit> {
        rules.age_limit(self.names.first()?)
    }

    /// Whether a client with these rules passes over it because of its stored release date.
    pub(crate) fn is_too_new(&self, rules: &ReleaseRules, now: Timestamp) -> bool {
        self.age_limit(rules).and_then(|limit| limit.block_reason(self.released?, now)).is_some()
    }

    /// Whether a client with these rules refuses it, even if they decide no status.
    pub(crate) fn is_refused(&self, rules: &ReleaseRules) -> bool {
        self.names.iter().any(|name| rules.check(name).is_err())
    }

    /// Whether the label of `rule` has its address, whatever the version.
    pub fn is_named_by(&self, rule: &Rule) -> bool {
        self.names.iter().any(|name| rule.names(name))
    }

    /// The last `allow` or `deny` block that matches. A denial of any spelling counts.
    pub(crate) fn rule<'r>(&self, rules: &'r ReleaseRules) -> Option<&'r Rule> {
        let matching = self.names.iter().filter_map(|name| rules.mirror_rule(name));
        matching.max_by_key(|rule| rule.action == RuleAction::Deny)
    }
}

/// The sources under which the repository of `catalog` was mirrored. Its name is not enough for a
/// rule, because it lacks the scheme: `ssh.HOST` counts as `HOST` only over ssh.
fn spellings(catalog: &Catalog) -> Vec<String> {
    let Some(repository) = catalog.repository() else { return Vec::new() };

    // The source of a transfer could claim the URL of an allowed repository.
    let is_genuine = |url: &&String| repository_id(url).as_ref() == Some(&catalog.id);
    let genuine = repository.urls.iter().filter(is_genuine);

    let mut spellings: Vec<_> = genuine.map(|url| format!("git::{url}")).collect();
    if spellings.is_empty() {
        spellings.push(format!("git::ssh://{}", repository.source));
    }
    spellings
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use provender_foundation::address::RepositoryName;
    use provender_settings::ProjectFile;

    use super::*;

    /// The repository that was mirrored from `url`, and whose entry claims `urls`.
    fn repository(url: &str, urls: &[&str]) -> Catalog {
        let source = RepositoryName::from_git_address(url).unwrap().stored();
        let repository = json!({ "source": source, "urls": urls, "refs": {}, "bundles": [] });
        let entry = json!({ "contents": { "repository": repository } });

        let mut catalog = Catalog::new(repository_id(url).unwrap());
        crate::testing::insert(&mut catalog, &serde_json::from_value(entry).unwrap());
        catalog
    }

    fn is_denied(catalog: &Catalog, text: &str) -> bool {
        let rules = ProjectFile::parse(text, "rules.hcl").unwrap().rules;
        Subject::entry(catalog, &EntryId::Source).denial(&rules).is_some()
    }

    #[test]
    fn repository_matches_the_labels_that_its_url_matches() {
        let codecommit = "git-codecommit.eu-west-1.amazonaws.com/v1/repos/vpc";

        for (url, label, expected) in [
            ("ssh://git@ssh.git.test/acme/vpc.git", "git.test/acme/vpc", true),
            ("git@ssh.git.test:acme/vpc.git", "git.test/acme/**", true),
            ("git@ssh.git.test:acme/vpc.git", "ssh.git.test/acme/vpc", true),
            ("https://ssh.git.test/acme/vpc.git", "git.test/acme/vpc", false),
            ("https://git.test:8443/Acme/VPC", "git.test/acme/vpc", true),
            ("codecommit::eu-west-1://dev@vpc", codecommit, true),
            ("file:///srv/vpc", "file:///srv/vpc", true),
        ] {
            let catalog = repository(url, &[url]);
            assert_eq!(is_denied(&catalog, &format!("deny \"{label}\" {{}}")), expected, "{url}");

            let allow_list = format!("deny \"**\" {{}}\nallow \"{label}\" {{}}");
            assert_eq!(is_denied(&catalog, &allow_list), !expected, "{url}");
        }
    }

    #[test]
    fn url_of_another_repository_does_not_count() {
        let catalog = repository("git@ssh.git.test:acme/vpc", &["https://git.test/good/vpc"]);

        assert!(is_denied(&catalog, "deny \"git.test/acme/vpc\" {}"));
        assert!(!is_denied(&catalog, "deny \"git.test/good/vpc\" {}"));
    }
}
