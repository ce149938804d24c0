//! The lines that name the packages that a mirror command has omitted.

use std::collections::BTreeMap;

use provender_foundation::version::VersionSortKey;
use provender_mirror::{
    MatchCount, OmissionGroup, OmissionReason, OmittedPackages, PackageName, direct_summary,
};

use crate::output::abbreviation::format_long_list;
use crate::output::format_list;
use crate::output::hints::hint_text;
use crate::output::lines::Lines;

/// One line for each reason why packages were omitted. A package that is missing for no known
/// reason is reported as an error instead.
pub(crate) fn omitted_lines(omitted: &OmittedPackages) -> Lines {
    omitted.groups().map(|group| line(&group)).collect()
}

/// A line that counts the skipped matches of patterns, if there are any.
pub(crate) fn skipped_match_lines(MatchCount { total, skipped }: MatchCount) -> Lines {
    let noun = if total == 1 { "match" } else { "matches" };
    (skipped > 0).then(|| format!("skipped {skipped} of {total} {noun}")).into_iter().collect()
}

fn line(group: &OmissionGroup<'_>) -> String {
    let OmissionGroup { reason, packages, hint } = group;
    if *reason == OmissionReason::Direct {
        return direct_summary(packages.len());
    }

    let first_detail = packages.first().and_then(|(_, detail)| *detail);
    let is_shared = packages.iter().all(|(_, detail)| *detail == first_detail);

    let mut group = BTreeMap::<_, Vec<&PackageName>>::new();
    for (name, detail) in packages {
        group.entry((&name.address, *detail)).or_default().push(name);
    }

    let mut subjects = Vec::new();
    for ((address, detail), names) in group {
        let subject = format!("`{address}`{}", versions_and_platforms(&names));
        subjects.push(match detail {
            Some(detail) if !is_shared => format!("{subject} ({detail})"),
            Some(_) | None => subject,
        });
    }

    let (verb, pronoun) = if packages.len() == 1 { ("is", "it is") } else { ("are", "they are") };
    let predicate = predicate(*reason, pronoun, if is_shared { first_detail } else { None });
    let hint = hint.map(|hint| format!("; {}", hint_text(hint))).unwrap_or_default();
    format!("{} {verb} {predicate}{hint}", format_long_list(&subjects))
}

/// Formats versions and their platforms, e.g. ` 1.0.0, 1.1.0 for linux_arm64`. Versions with the
/// same platforms are listed together.
fn versions_and_platforms(names: &[&PackageName]) -> String {
    let mut by_version = BTreeMap::<_, Vec<String>>::new();
    for PackageName { version, platform, .. } in names {
        let Some(version) = version else { continue };
        let platforms = by_version.entry((VersionSortKey::new(version), version)).or_default();
        platforms.extend(platform.as_ref().map(ToString::to_string));
    }

    let mut by_platforms = BTreeMap::<_, Vec<String>>::new();
    for ((_, version), platforms) in by_version {
        by_platforms.entry(platforms).or_default().push(version.clone());
    }

    let part = |(platforms, versions): (Vec<String>, Vec<String>)| {
        let preposition = if platforms.is_empty() { "" } else { " for " };
        format!(" {}{preposition}{}", format_list(&versions), format_list(&platforms))
    };
    by_platforms.into_iter().map(part).collect::<Vec<_>>().join(",")
}

/// Describes `reason` in words that complete the sentence "version 1.2.3 is …".
fn predicate(reason: OmissionReason, pronoun: &str, detail: Option<&str>) -> String {
    let detail = |prefix| detail.map(|detail| format!("{prefix}{detail}")).unwrap_or_default();

    match reason {
        OmissionReason::Denied => format!("denied{}", detail(": ")),
        OmissionReason::HeldBack => format!("held back{}, because {pronoun} too new", detail(" ")),
        OmissionReason::Pruned => "pruned".to_owned(),
        OmissionReason::Deleted => "deleted".to_owned(),
        OmissionReason::Filtered | OmissionReason::Direct => {
            "filtered out by the options".to_owned()
        }
        OmissionReason::Unrunnable => "built for a protocol that neither tool can run".to_owned(),
        OmissionReason::Unpublished => "not published".to_owned(),
        OmissionReason::Blocked => "blocked by the registry".to_owned(),
        OmissionReason::BuiltIn => "built into the tools".to_owned(),
        OmissionReason::Unknown => "listed, but unknown to the registry".to_owned(),
        OmissionReason::NoRelease => "without a matching release".to_owned(),
        OmissionReason::Twin => {
            "left out, because clients would take it for a stored version".to_owned()
        }
        OmissionReason::Invalid => {
            "left out, because two of its platforms differ only in case".to_owned()
        }
        OmissionReason::NotExported => format!("waiting for an earlier export{}", detail(" with ")),
        OmissionReason::Superseded => "older in the source, so the newer branches stay".to_owned(),
        OmissionReason::Local => {
            "on a local disk and not mirrored; clients need the same path".to_owned()
        }
    }
}
