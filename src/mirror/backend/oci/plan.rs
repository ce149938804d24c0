//! Compares the tags of a repository with a catalog, and changes them.
//!
//! In a [`MirrorPlan`], a tag has the path `INDEX_DIR/TAG`.

use std::collections::BTreeSet;

use futures_util::FutureExt;

use provender_foundation::address::version_to_tag;
use provender_foundation::diagnostic::Diagnostic;

use crate::backend::oci::repository::{Repository, try_map};
use crate::backend::oci::tags::{
    PACKAGE_PREFIX, PUSHED_TAG, PushedTags, package_tag, pushed_tags, version_tag, version_tags,
};
use crate::catalog::ReservationState;
use crate::plan::{IndexChange, ObservedFile};
use crate::{Catalog, IndexScope, MirrorPath, MirrorPlan, PackageFile};

pub(super) async fn plan(
    repository: &Repository<'_>,
    catalog: &Catalog,
    check: &IndexScope,
) -> Result<MirrorPlan, Diagnostic> {
    let mut pushed: PushedTags = repository.read_json(PUSHED_TAG).await?;
    // These names go into URLs, and others may be able to write to the registry.
    pushed.retain(|tag, _| version_to_tag(tag).is_ok_and(|valid| valid == *tag));

    let tags = current_tags(repository, catalog, &pushed).await?;
    let mut planner = TagPlanner { repository, catalog, check, tags };
    let mut plan = MirrorPlan::default();

    planner.compare_packages(&mut plan).await?;
    planner.compare_versions(pushed, &mut plan).await?;
    Ok(plan)
}

/// The tags of a repository. Its list may lack what this run or an earlier one has just pushed, so each
/// of our tags that is not in the list is requested by its name.
async fn current_tags(
    repository: &Repository<'_>,
    catalog: &Catalog,
    pushed: &PushedTags,
) -> Result<BTreeSet<String>, Diagnostic> {
    let id = &catalog.id;
    let mut own: BTreeSet<_> = pushed.keys().cloned().chain([PUSHED_TAG.to_owned()]).collect();
    for entry in catalog.entries() {
        own.extend(entry.files(id).iter().map(|file| package_tag(id, &file.path)));
        own.extend(version_tag(entry));
    }

    let mut tags = repository.tags().await?;
    tags.extend(repository.with_content(&own - &tags).await?);
    Ok(tags)
}

pub(super) async fn write_index(
    repository: &Repository<'_>,
    catalog: &Catalog,
    plan: &MirrorPlan,
) -> Result<(), Diagnostic> {
    let tags = version_tags(catalog, plan);
    let writes: Vec<_> =
        plan.writes.iter().filter_map(|change| tags.get(tag_name(&change.path))).collect();
    try_map(writes, |tag| repository.push(&tag.manifest)).await?;

    // One tag that stays must not keep the other denied versions available.
    let deletions = try_map(&plan.deletes, |path| repository.delete(tag_name(path)).map(Ok));
    deletions.await?.into_iter().collect::<Result<(), _>>()?;

    if plan.writes.iter().any(|change| tag_name(&change.path) == PUSHED_TAG) {
        let bytes = serde_json::to_vec(&pushed_tags(&tags)).expect("texts make JSON");
        repository.write(PUSHED_TAG, "published.json", bytes).await?;
    }

    Ok(())
}

fn tag_name(path: &MirrorPath) -> &str {
    path.as_str().rsplit('/').next().unwrap_or_default()
}

struct TagPlanner<'a> {
    repository: &'a Repository<'a>,
    catalog: &'a Catalog,
    check: &'a IndexScope,
    /// The repository's tags that have not been matched to a package yet.
    tags: BTreeSet<String>,
}

impl TagPlanner<'_> {
    async fn compare_packages(&mut self, plan: &mut MirrorPlan) -> Result<(), Diagnostic> {
        let repository = self.repository;
        let id = &self.catalog.id;
        let mut to_check: Vec<(PackageFile, bool)> = Vec::new();

        for entry in self.catalog.entries() {
            for file in entry.files(id) {
                if !self.tags.remove(&package_tag(id, &file.path)) {
                    plan.missing.extend(entry.status().is_listed().then_some(file));
                } else if self.check.includes(&file.entry) {
                    to_check.push((file, entry.status().is_listed()));
                }
            }
        }

        let observe = |(file, is_listed): (PackageFile, bool)| async move {
            let layer = repository.stored_layer(&package_tag(id, &file.path)).await?;
            let found =
                layer.map(|layer| ObservedFile { size: layer.size, sha256: Some(layer.digest) });
            Ok((file, is_listed, found))
        };
        for (file, is_listed, found) in try_map(to_check, observe).await? {
            match found {
                None => plan.missing.extend(is_listed.then_some(file)),
                Some(found) if found.sha256 != Some(file.sha256) => {
                    plan.damaged.push((file, found));
                }
                Some(_) => {}
            }
        }

        let pending = self.catalog.reserved_entries(ReservationState::Pending);
        for file in pending.flat_map(|entry| entry.files(id)) {
            self.tags.remove(&package_tag(id, &file.path));
        }

        let strays = self.tags.iter().filter(|tag| tag.starts_with(PACKAGE_PREFIX));
        plan.strays = self.paths(strays.cloned().collect(), &id.package_dir()).await?;
        Ok(())
    }

    async fn compare_versions(
        &self,
        pushed: PushedTags,
        plan: &mut MirrorPlan,
    ) -> Result<(), Diagnostic> {
        let expected = version_tags(self.catalog, plan);
        let dir = self.catalog.id.index_dir();

        let compare = |tag: String| {
            let expected_tag = &expected[&tag];
            let pushed = pushed.get(&tag).copied();
            let path = dir.join(&tag);
            async move {
                let exists = self.tags.contains(&tag);
                let digest = if exists && self.check.includes(&expected_tag.entry) {
                    self.repository.manifest(&tag).await?.map(|pulled| pulled.digest)
                } else if exists {
                    pushed
                } else {
                    None
                };

                let change = IndexChange { entry: Some(expected_tag.entry.clone()), path, exists };
                Ok((digest != Some(expected_tag.digest)).then_some(change))
            }
        };
        let changes = try_map(expected.keys().cloned().collect::<Vec<_>>(), compare).await?;
        plan.writes.extend(changes.into_iter().flatten());

        if pushed != pushed_tags(&expected) {
            let exists = self.tags.contains(PUSHED_TAG);
            plan.writes.push(IndexChange { entry: None, path: dir.join(PUSHED_TAG), exists });
        }

        // Delete only our own tags, and keep the tags that other programs have pushed.
        let own = self.catalog.entries().filter_map(version_tag).chain(pushed.into_keys());
        let hidden = own.filter(|tag| self.tags.contains(tag) && !expected.contains_key(tag));
        plan.deletes = self.paths(hidden.collect(), &dir).await?;
        Ok(())
    }

    /// Maps those of `tags` that exist to paths in `dir`.
    async fn paths(
        &self,
        tags: BTreeSet<String>,
        dir: &MirrorPath,
    ) -> Result<Vec<MirrorPath>, Diagnostic> {
        Ok(self.repository.with_content(tags).await?.iter().map(|tag| dir.join(tag)).collect())
    }
}
