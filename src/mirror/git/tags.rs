//! Finds the denials and deprecations of single tags, under any name of their release.
//!
//! A mirror stores a repository as a whole, so it keeps a denied tag with all the others. Its catalog
//! has the status of each tag by that tag's own name. Which release a commit or a moving tag such as
//! `v1` stands for takes a copy of the repository, because a catalog lacks the commits of annotated
//! tags.

use provender_foundation::address::{GitRef, GitRelease, RefKind};
use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_packages::module::{TagStatuses, tags_of_commit};
use provender_packages::report::PolicyOutcome;
use provender_protocols::git::{GitClient, GitSource, Refs};
use provender_settings::ReleaseRules;

use crate::git::copy::RepositoryCopy;
use crate::policy::{HEAD, MirrorRules};
use crate::{Catalog, ReadOnlyMirror};

/// Drops the outcomes for the moving tags of `catalog` that only stand for another release. They all
/// stay if the repository cannot be opened.
pub(crate) async fn retain_releases(
    outcomes: &mut Vec<PolicyOutcome>,
    catalog: &Catalog,
    git: Option<&GitClient>,
    mirror: &ReadOnlyMirror,
) {
    let named = catalog.tag_statuses().moving;
    let may_be_alias = |name: &String| has_moving_tag(catalog, name) && !named.contains_key(name);
    let Some(git) = git else { return };
    if !outcomes.iter().any(|outcome| may_be_alias(&outcome.version)) {
        return;
    }

    let refs = async {
        let copy = RepositoryCopy::open(git, mirror, catalog).await?;
        Ok::<_, Diagnostic>(copy.repository.peeled_tags().await?)
    };
    match refs.await {
        Ok(refs) => outcomes.retain(|PolicyOutcome { version, .. }| {
            !may_be_alias(version)
                || tags_of_commit(&refs, version, None, &[]).iter().all(|tag| tag == version)
        }),
        Err(error) => tracing::info!("{}", with_causes(&error)),
    }
}

impl RepositoryCopy {
    /// The statuses in `catalog`, in which each moving tag has that of its release.
    pub(crate) async fn tag_statuses(&self, catalog: &Catalog) -> Result<TagStatuses, Diagnostic> {
        let stored = catalog.tag_statuses();
        let mut statuses = stored.clone();
        if !has_moving_tag_statuses(catalog) {
            return Ok(statuses);
        }

        let refs = self.repository.peeled_tags().await?;
        for name in refs.tag_names().into_iter().filter(|name| has_moving_tag(catalog, name)) {
            let releases = tags_of_commit(&refs, &name, None, &[]);
            let denial = stored.denial(&name, &releases).map(|(_, reason)| reason);
            let deprecation = releases.iter().find_map(|tag| stored.deprecated.get(tag));

            statuses.denied.remove(&name);
            statuses.denied.extend(denial.map(|reason| (name.clone(), reason.clone())));
            statuses.deprecated.remove(&name);
            statuses.deprecated.extend(deprecation.map(|reason| (name, reason.clone())));
        }
        Ok(statuses)
    }

    /// Hides the refs that `catalog` denies from the clients of `git upload-pack`.
    ///
    /// Fails if git cannot read or configure the copy.
    pub async fn hide_denied_refs(&self, catalog: &Catalog) -> Result<(), Diagnostic> {
        let denied = self.tag_statuses(catalog).await?.denied;
        let refs = catalog.repository().into_iter().flat_map(|stored| stored.refs.keys());

        let names = refs.map(String::as_str).chain([HEAD]);
        let hidden = names.filter(|name| denied.contains_key(GitRef::parse(name).name()));
        Ok(self.workspace().hide_refs(hidden.map(str::to_owned))?)
    }

    /// Fails if `catalog` denies the release that `source` names, unless `rules` allow it. A moving
    /// tag is judged at its locked commit.
    pub(crate) async fn check_tag(
        &self,
        catalog: &Catalog,
        source: &GitSource,
        rules: &ReleaseRules,
    ) -> Result<(), Diagnostic> {
        let statuses =
            MirrorRules { named: Some(rules), ..MirrorRules::default() }.tag_statuses(catalog);
        if statuses.denied.is_empty() {
            return Ok(());
        }

        let reference = source.reference.as_deref().unwrap_or(HEAD);
        let parsed = source.git_ref();
        let stored = catalog.repository().map(|stored| Refs::new(&stored.refs, None));
        let locked = source.locked.as_ref().map(|locked| &locked.id);
        let tags = match parsed.kind() {
            _ if stored.is_some_and(|refs| refs.is_branch(source)) => Vec::new(),
            RefKind::Branch => Vec::new(),
            RefKind::Release => vec![parsed.name().to_owned()],
            RefKind::MovingTag | RefKind::Commit => {
                tags_of_commit(&self.repository.peeled_tags().await?, parsed.name(), locked, &[])
            }
        };

        Ok(statuses.check(&GitRelease::at(&source.url, reference, tags))?)
    }
}

/// Whether the repository of `catalog` has a moving tag, and statuses that it may share.
pub(crate) fn has_moving_tag_statuses(catalog: &Catalog) -> bool {
    let mut refs = catalog.repository().into_iter().flat_map(|stored| stored.refs.keys());
    !catalog.tag_statuses().is_empty()
        && refs.any(|name| has_moving_tag(catalog, GitRef::parse(name).name()))
}

/// Whether the repository has the tag `name`, and that may stand for another, as `v1` and `stable` do.
fn has_moving_tag(catalog: &Catalog, name: &str) -> bool {
    catalog.repository().is_some_and(|stored| stored.has_tag(name))
        && GitRef::parse(name).is_alias()
}
