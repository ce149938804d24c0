//! Compares the tags of a repository with a catalog, and changes them.
//!
//! In a [`MirrorPlan`], a tag has the path `INDEX_DIR/TAG`.

use std::collections::BTreeSet;

use crate::diagnostic::Diagnostic;
use crate::mirror::backend::oci::repository::Repository;
use crate::mirror::backend::oci::tags::{
    PACKAGE_PREFIX, PUBLISHED, PublishedTags, package_tag, published_tags, version_tag,
    version_tags,
};
use crate::mirror::backend::oci::try_map;
use crate::mirror::catalog::{Catalog, ReservationState};
use crate::mirror::layout::{MirrorPath, PackageFile};
use crate::mirror::plan::{IndexChange, IndexCheck, MirrorPlan, ObservedFile};

pub(super) async fn plan(
    repository: &Repository<'_>,
    catalog: &Catalog,
    check: &IndexCheck,
) -> Result<MirrorPlan, Diagnostic> {
    let mut planner = Planner { repository, catalog, check, tags: repository.tags().await? };
    let mut plan = MirrorPlan::default();
    planner.compare_packages(&mut plan).await?;
    planner.compare_versions(&mut plan).await?;
    Ok(plan)
}

pub(super) async fn publish(
    repository: &Repository<'_>,
    catalog: &Catalog,
    plan: &MirrorPlan,
) -> Result<(), Diagnostic> {
    let tags = version_tags(catalog, plan);
    let writes: Vec<_> = plan.writes.iter().filter_map(|it| tags.get(tag_name(&it.path))).collect();
    try_map(writes, |tag| repository.push(&tag.manifest)).await?;
    try_map(&plan.deletes, |path| repository.delete(tag_name(path))).await?;
    if plan.writes.iter().any(|it| tag_name(&it.path) == PUBLISHED) {
        let bytes = serde_json::to_vec(&published_tags(&tags)).expect("texts make JSON");
        repository.write(PUBLISHED, "published.json", bytes).await?;
    }
    Ok(())
}

fn tag_name(path: &MirrorPath) -> &str {
    path.as_str().rsplit('/').next().unwrap_or_default()
}

struct Planner<'a> {
    repository: &'a Repository<'a>,
    catalog: &'a Catalog,
    check: &'a IndexCheck,
    /// The existing tags that are not yet explained.
    tags: BTreeSet<String>,
}

impl Planner<'_> {
    async fn compare_packages(&mut self, plan: &mut MirrorPlan) -> Result<(), Diagnostic> {
        let (repository, id) = (self.repository, &self.catalog.id);
        let mut to_check: Vec<(PackageFile, bool)> = Vec::new();
        for entry in self.catalog.entries() {
            for file in entry.files(id) {
                if !self.tags.remove(&package_tag(id, &file.path)) {
                    plan.missing.extend(entry.status.is_listed().then_some(file));
                } else if self.check.includes(&file.entry) {
                    to_check.push((file, entry.status.is_listed()));
                }
            }
        }
        let observe = |(file, is_listed): (PackageFile, bool)| async move {
            let layer = repository.stored_layer(&package_tag(id, &file.path)).await?;
            let found = layer.map(|it| ObservedFile { size: it.size, sha256: Some(it.digest) });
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
        plan.strays = self.with_content(strays.cloned().collect(), &id.package_dir()).await?;
        Ok(())
    }

    async fn compare_versions(&self, plan: &mut MirrorPlan) -> Result<(), Diagnostic> {
        let (expected, published) =
            (version_tags(self.catalog, plan), self.read_published().await?);
        let dir = self.catalog.id.index_dir();
        let compare = |tag: String| {
            let (it, published) = (&expected[&tag], published.get(&tag).copied());
            let path = dir.join(&tag);
            async move {
                let exists = self.tags.contains(&tag);
                let digest = if exists && self.check.includes(&it.entry) {
                    self.repository.manifest(&tag).await?.map(|it| it.digest)
                } else {
                    published.filter(|_| exists)
                };
                let change = IndexChange { entry: Some(it.entry.clone()), path, exists };
                Ok((digest != Some(it.digest)).then_some(change))
            }
        };
        let changes = try_map(expected.keys().cloned().collect::<Vec<_>>(), compare).await?;
        plan.writes.extend(changes.into_iter().flatten());
        if published != published_tags(&expected) {
            let exists = self.tags.contains(PUBLISHED);
            plan.writes.push(IndexChange { entry: None, path: dir.join(PUBLISHED), exists });
        }
        // Tags that others have pushed for other versions stay.
        let own = self.catalog.entries().filter_map(version_tag).chain(published.into_keys());
        let hidden = own.filter(|tag| self.tags.contains(tag) && !expected.contains_key(tag));
        plan.deletes = self.with_content(hidden.collect(), &dir).await?;
        Ok(())
    }

    /// Empty if it is missing or invalid, so that all tags are written again.
    async fn read_published(&self) -> Result<PublishedTags, Diagnostic> {
        if !self.tags.contains(PUBLISHED) {
            return Ok(PublishedTags::new());
        }
        let (bytes, _) = self.repository.read(PUBLISHED).await?.unzip();
        Ok(serde_json::from_slice(&bytes.unwrap_or_default()).unwrap_or_default())
    }

    /// The paths in `dir` of those tags that were not emptied instead of being deleted.
    async fn with_content(
        &self,
        tags: BTreeSet<String>,
        dir: &MirrorPath,
    ) -> Result<Vec<MirrorPath>, Diagnostic> {
        let path = |tag: String| async move {
            Ok(self.repository.manifest(&tag).await?.map(|_| dir.join(&tag)))
        };
        Ok(try_map(tags, path).await?.into_iter().flatten().collect())
    }
}
