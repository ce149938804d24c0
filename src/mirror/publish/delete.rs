//! `mirror delete`: removes the files of a published version, which keeps its number reserved, or
//! of a denied package, which stays denied.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::address::{
    ModuleAddr, ModuleRequest, PackagePattern, ProviderAddr, Tool,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint};
use provender_foundation::task::boxed;
use provender_foundation::version::ModuleVersion;
use provender_packages::context::{MirrorAccess, MirrorLocation, RunContext};
use provender_packages::report::WriteMode;
use provender_settings::ReleaseRules;

use crate::catalog::{Removal, repository_id};
use crate::layout::{UNLISTED_DIR, unpacked_provider};
use crate::list::ListedEntry;
use crate::policy::Subject;
use crate::publish::id::ADDRESS_HINT;
use crate::{
    Catalog, CatalogId, CatalogSnapshot, Confirmation, Entry, EntryId, Mirror, existing_mirror,
};

/// Which package `mirror delete` removes, and from which mirror.
pub struct DeleteRequest<'a> {
    /// `ADDRESS@VERSION`, or a repository or an archive as `mirror list` names it.
    pub release: &'a str,
    /// The location of the mirror; `None` to use the configured mirror.
    pub mirror: Option<&'a str>,
    pub mode: WriteMode,
    pub confirmation: Confirmation<'a, ListedEntry>,
}

/// The version that `mirror delete` has removed, or would remove.
#[derive(Debug, Serialize, JsonSchema)]
pub struct DeleteReport {
    pub dry_run: bool,
    pub address: String,
    /// The deleted version; `None` for a repository or an archive.
    pub version: Option<String>,
    /// Whether the version stays in the catalog as denied.
    pub denied: bool,
}

/// Deletes the files of a published version or a denied package. A second run finishes an
/// interrupted run, so a crash leaves no files behind for good (promise 10).
///
/// Fails if the address is invalid, the package is neither published nor denied, the user does not
/// confirm, or the mirror is a web server or cannot be updated.
#[boxed(?Send)]
pub async fn delete(
    context: &RunContext<'_>,
    request: &DeleteRequest<'_>,
) -> Result<DeleteReport, Diagnostic> {
    let location = context.required_mirror(request.mirror, MirrorAccess::Write, "--mirror")?;
    if matches!(location, MirrorLocation::Http(_)) {
        return Err(ErrorKind::Usage.error("cannot delete a version through a server").hint(
            "run this where the server's storage is, with its directory, bucket or OCI registry as `--mirror`",
        ));
    }

    let mirror = existing_mirror(context, &location).await?;
    let inventory = mirror.existing_inventory().await?;
    let project = context.for_mirroring().policy();
    let rules = project.operator_rules();

    let mut targets = Vec::new();
    let mut entries = Vec::new();
    for (catalog, id) in find_candidates(&mirror, request.release).await? {
        let snapshot = mirror.read_for_update(&catalog).await?;
        let mut preview = match mirror.scan_fully(&inventory, snapshot.clone()).await? {
            Some(scan) => scan.preview(),
            None => Catalog::clone(&snapshot.catalog),
        };

        if let Some(entry) = begin_deletion(&mut preview, &id, rules) {
            entries.push(ListedEntry::new(&preview, &entry));
            targets.push((snapshot, entry));
        }
    }

    let first = entries.first().ok_or_else(|| not_deletable(request.release, &location))?;
    let dry_run = request.mode == WriteMode::DryRun;
    if !dry_run {
        confirm(&request.confirmation, &entries).await?;
        for (snapshot, entry) in &mut targets {
            delete_entry(&mirror, snapshot, entry, rules).await?;
        }
    }

    Ok(DeleteReport {
        dry_run,
        address: first.name.clone(),
        version: first.version.clone(),
        denied: first.status.is_denied(),
    })
}

/// The entries that `text` can mean. As in a `deny` block, an address without a host stands for
/// both public registries.
async fn find_candidates(
    mirror: &Mirror,
    text: &str,
) -> Result<BTreeSet<(CatalogId, EntryId)>, Diagnostic> {
    let mut found: BTreeSet<_> =
        Tool::ALL.into_iter().filter_map(|tool| parse_release(text, tool)).collect();
    if !found.is_empty() {
        return Ok(found);
    }

    let repository = repository_id(text.trim_start_matches("git::"));
    for id in mirror.backend().catalog_ids().await? {
        let is_named = |snapshot: CatalogSnapshot| snapshot.catalog.name() == text;
        if matches!(id, CatalogId::Repository(_) | CatalogId::Archive(_))
            && (repository.as_ref() == Some(&id)
                || mirror.read_intact(&id).await?.is_some_and(is_named))
        {
            found.insert((id, EntryId::Source));
        }
    }

    if found.is_empty() {
        PackagePattern::reject(text)?;
        return Err(ErrorKind::Usage
            .error(format!("`{text}` is neither one version nor a source in the mirror"))
            .hint(ADDRESS_HINT));
    }
    Ok(found)
}

/// Parses `ADDRESS@VERSION`. The version may start with `v`, as tags do.
fn parse_release(text: &str, tool: Tool) -> Option<(CatalogId, EntryId)> {
    let (address, version) = text.split_once('@')?;
    let version = version.strip_prefix('v').unwrap_or(version);
    semver::Version::parse(version).ok()?;

    if ModuleRequest::looks_like_module(text) {
        let addr = ModuleAddr::parse(address, tool).ok()?;
        let version: ModuleVersion = version.parse().ok()?;
        Some((CatalogId::Module(addr), EntryId::Module(version.normalized())))
    } else {
        let addr = ProviderAddr::parse(address, tool).ok()?;
        Some((CatalogId::Provider(addr), EntryId::Provider(version.parse().ok()?)))
    }
}

fn not_deletable(release: &str, location: &MirrorLocation) -> Diagnostic {
    ErrorKind::NotFound
        .error(format!("`{release}` is not published or denied in `{location}`"))
        .hint(hint!("list the versions with ", Suggestion::ListMirror(location.to_string())))
        .hint("to delete a mirrored package, add a `deny` block to a project file, and name it with `--config`")
}

/// Unlists an entry, deletes its files, and only then drops its packages from the catalog. In
/// another order, a crash would leave files that the next run cannot find (promise 10).
async fn delete_entry(
    mirror: &Mirror,
    snapshot: &mut CatalogSnapshot,
    planned: &Entry,
    rules: &ReleaseRules,
) -> Result<(), Diagnostic> {
    let id = &planned.id();
    let begin = |catalog: &mut Catalog| {
        // A package that no index lists has no entry yet.
        if planned.status().is_denied() && catalog.get(id).is_none() {
            catalog.apply_status(id, planned.status().clone());
        }

        begin_deletion(catalog, id, rules).ok_or_else(|| {
            ErrorKind::Local.error("another process has allowed the package; nothing was deleted")
        })
    };
    let entry = mirror.update(snapshot, begin).await?;

    delete_files(mirror, &snapshot.catalog.id, &entry).await?;
    delete_strays(mirror, snapshot, id).await?;

    let finish = |catalog: &mut Catalog| {
        if catalog.is_denied(id) {
            catalog.remove(id, None, Removal::Deleted);
        }
        Ok(())
    };
    mirror.update(snapshot, finish).await
}

/// Prepares `catalog` for the deletion of entry `id`, before any file is removed: clients no
/// longer see the entry, and a published version cannot come back.
///
/// Returns the entry whose files the caller has to delete. Returns `None` for an entry that may not
/// be deleted, because it is neither an own release nor denied.
fn begin_deletion(catalog: &mut Catalog, id: &EntryId, rules: &ReleaseRules) -> Option<Entry> {
    // The denial may be only in the project file, since a server does not store its rules.
    if catalog.get(id).is_some_and(|entry| !entry.status().is_denied())
        && let Some(rule) = Subject::entry(catalog, id).denial(rules)
    {
        catalog.deny(id, rule.reason.clone());
    }
    let denied = catalog.get(id).filter(|entry| entry.status().is_denied()).cloned();

    let Some(published) = catalog.immutable_entry(id) else { return denied };
    let deleted = match denied {
        Some(denied) if !denied.is_published() => {
            Entry::with_status(published.contents().clone(), denied.status().clone())
        }
        Some(_) | None => published.clone(),
    };

    catalog.delete_published(id);
    Some(deleted)
}

/// Deletes the packages of a provider version that its catalog lacks. The tools would install them
/// from a filesystem mirror.
async fn delete_strays(
    mirror: &Mirror,
    snapshot: &CatalogSnapshot,
    id: &EntryId,
) -> Result<(), Diagnostic> {
    let catalog = &snapshot.catalog;
    let (CatalogId::Provider(addr), EntryId::Provider(version)) = (&catalog.id, id) else {
        return Ok(());
    };

    let dir = catalog.id.package_dir();
    let mut found = mirror.find_by_path(addr, &dir).await?;
    found.extend(mirror.find_by_path(addr, &dir.join(UNLISTED_DIR)).await?);
    found.retain(|package| package.id.version == *version);

    let mut strays = Vec::new();
    for package in found {
        strays.extend(package.files.into_keys());
        strays.push(package.path);
    }
    mirror.backend().delete(&catalog.id, &strays).await
}

async fn confirm(
    confirmation: &Confirmation<'_, ListedEntry>,
    entries: &[ListedEntry],
) -> Result<(), Diagnostic> {
    match confirmation {
        Confirmation::Given => Ok(()),
        Confirmation::Ask(ask) if ask(entries).await => Ok(()),
        Confirmation::Ask(_) => Err(ErrorKind::Local.error("cancelled; nothing was deleted")),
        Confirmation::Unavailable => Err(ErrorKind::Usage
            .error("`--yes` is required without a terminal")
            .hint("this cannot be undone; pass `--yes` to delete it")),
    }
}

/// Deletes the packages of `entry` under every status, and their unpacked copies.
pub(super) async fn delete_files(
    mirror: &Mirror,
    catalog: &CatalogId,
    entry: &Entry,
) -> Result<(), Diagnostic> {
    let mut paths = Vec::new();
    for file in entry.files(catalog) {
        paths.extend(file.package_id().as_ref().map(unpacked_provider));
        paths.extend([file.other_path(), file.path]);
    }

    mirror.backend().delete(catalog, &paths).await
}
