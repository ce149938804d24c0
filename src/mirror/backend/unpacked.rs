//! Unpacked copies of providers in a directory.
//!
//! The tools lower-case the names of archives in a filesystem mirror, so they find a version with
//! upper-case letters only in the unpacked layout (facts/providers 6.4). Like an index file, the
//! copy is derived, and exists only while its version is listed.

use std::collections::BTreeSet;

use provender_foundation::address::PackageId;
use provender_foundation::archive::{hash_directory, inspect, unpack};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{
    ConfinedPath, TempDir, TempFile, WalkLimits, fingerprint_files, walk,
};
use provender_foundation::task::run_cpu_bound;

use crate::layout::unpacked_provider;
use crate::plan::IndexChange;
use crate::{Catalog, Entry, IndexScope, MirrorPath, MirrorPlan, PackageFile};

struct UnpackedCopy {
    id: PackageId,
    archive: PackageFile,
    dir: MirrorPath,
    is_listed: bool,
}

impl UnpackedCopy {
    fn matches_archive(&self, root: &ConfinedPath) -> bool {
        let packed = inspect(root.join(&self.archive.path).unchecked(), self.id.addr.ty());
        let unpacked = hash_directory(root.join(&self.dir).unchecked());
        matches!((packed, unpacked), (Ok(packed), Ok(unpacked)) if packed.h1_directory == unpacked)
    }

    fn write(&self, root: &ConfinedPath) -> Result<(), Diagnostic> {
        let archive = root.join(&self.archive.path);
        let target = root.join(&self.dir);
        let staged = TempDir::create_beside(&target)?;
        unpack(archive.checked()?, staged.path(), self.id.addr.ty())?;

        root.pass_access_to(staged.path().unchecked());
        for entry in walk(staged.path().unchecked(), WalkLimits::default()) {
            root.pass_access_to(entry?.path());
        }

        Ok(staged.persist(&target)?)
    }
}

fn copies(catalog: &Catalog) -> impl Iterator<Item = UnpackedCopy> {
    let has_upper_case = |entry: &&Entry| {
        entry.id().version().is_some_and(|version| version.contains(char::is_uppercase))
    };
    let entries = catalog.entries().chain(catalog.evicted_entries()).filter(has_upper_case);

    let mut seen = BTreeSet::new();
    entries.flat_map(|entry| entry.files(&catalog.id)).filter_map(move |archive| {
        let id = archive.package_id()?;
        let dir = unpacked_provider(&id);
        let is_listed = catalog.get(&archive.entry).is_some_and(|entry| {
            entry.status().is_listed() && entry.files(&catalog.id).contains(&archive)
        });

        seen.insert(dir.clone()).then_some(UnpackedCopy { id, archive, dir, is_listed })
    })
}

/// Refuses a package whose unpacked copy would have a file that a web server may show as a page,
/// run, or read as its settings.
pub(super) async fn check_file_names(
    root: &ConfinedPath,
    file: &PackageFile,
    content: &TempFile,
) -> Result<(), Diagnostic> {
    let has_upper_case = |id: &PackageId| id.version.to_string().contains(char::is_uppercase);
    let Some(id) = file.package_id().filter(has_upper_case) else { return Ok(()) };
    let archive = content.path().to_owned();
    let target = root.join(&file.path);

    run_cpu_bound(move || {
        let staged = TempDir::create_beside(&target)?;
        unpack(&archive, staged.path(), id.addr.ty())?;

        let mut names = fingerprint_files(staged.path().unchecked())?.into_keys();
        let Some(name) = names.find(|path| !path.split('/').all(is_inert)) else { return Ok(()) };

        Err(ErrorKind::Verification
            .error(format!("the package has to be stored unpacked, but a web server could show or run its file `{name}`"))
            .hint("choose a version without upper-case letters, or mirror it to a bucket"))
    })
    .await
}

fn is_inert(name: &str) -> bool {
    const EXTENSIONS: [&str; 6] = ["dll", "exe", "json", "md", "so", "txt"];

    name.split('.').skip(1).all(|suffix| {
        suffix.starts_with(|c: char| c.is_ascii_digit())
            || EXTENSIONS.iter().any(|extension| extension.eq_ignore_ascii_case(suffix))
    })
}

/// Adds to `plan` the unpacked copies of providers that have to be written or deleted, and stops
/// counting their files as unexpected. Blocks the thread.
pub(super) fn extend_plan(
    root: &ConfinedPath,
    catalog: &Catalog,
    check: &IndexScope,
    plan: &mut MirrorPlan,
) {
    for copy in copies(catalog) {
        let prefix = format!("{}/", copy.dir);
        plan.strays.retain(|path| !path.as_str().starts_with(&prefix));

        let exists = root.join(&copy.dir).exists_without_links();
        let has_archive = plan.broken().all(|file| *file != copy.archive);

        if !copy.is_listed {
            plan.deletes.extend(exists.then_some(copy.dir));
        } else if has_archive
            && (!exists || check.includes(&copy.archive.entry) && !copy.matches_archive(root))
        {
            let change = IndexChange { entry: Some(copy.archive.entry), path: copy.dir, exists };
            plan.writes.insert(0, change);
        }
    }
}

/// Unpacks the providers whose unpacked directories are among `paths`.
pub(super) async fn write(
    root: &ConfinedPath,
    catalog: &Catalog,
    paths: &BTreeSet<&MirrorPath>,
) -> Result<(), Diagnostic> {
    let copies: Vec<_> = copies(catalog).filter(|copy| paths.contains(&copy.dir)).collect();
    for copy in copies {
        let root = root.clone();
        run_cpu_bound(move || copy.write(&root)).await?;
    }

    Ok(())
}
