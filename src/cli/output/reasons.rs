//! The text for errors with the same reason: a headline, and one line for each package.

use std::collections::{BTreeMap, BTreeSet};

use provender_foundation::diagnostic::{Diagnostic, ReasonDetail, ReasonKind};
use provender_foundation::version::VersionSortKey;

use crate::output::abbreviation::{
    format_list, format_long_list, is_verbose, name_or_count_roots, omitted_roots_note,
};

/// How many changes of one package are listed without `-v`.
const MAX_CHANGES: usize = 5;

/// The versions, values and root modules of the error details that are merged into one line.
#[derive(Default)]
struct MergedDetails<'e> {
    versions: BTreeSet<&'e String>,
    objects: BTreeSet<&'e String>,
    roots: BTreeSet<&'e str>,
}

pub(super) fn headline(kind: &ReasonKind) -> String {
    match kind {
        ReasonKind::OutdatedLocks => "lock files are out of date".to_owned(),
        ReasonKind::Downgrade => "cannot lock without a downgrade".to_owned(),
        ReasonKind::NotInstalled => "the installation is out of date".to_owned(),
        ReasonKind::ChangedModule => "modules differ from the locked ones".to_owned(),
        ReasonKind::Denied => "denied releases are required".to_owned(),
        ReasonKind::MissingPlatform => "providers lack a requested platform".to_owned(),
        ReasonKind::NotMirrored(mirror) => format!("the mirror `{mirror}` lacks required packages"),
        ReasonKind::Contradiction(addr) => format!("the constraints on `{addr}` conflict"),
        ReasonKind::Host(host) => format!("cannot get packages of `{host}`"),
        ReasonKind::Module { package, .. } => format!("cannot get {package}"),
    }
}

/// The end of a headline, which names or counts the distinct `roots`. Empty if there are none.
pub(super) fn in_roots<'r>(roots: impl Iterator<Item = &'r str>) -> String {
    let roots: BTreeSet<_> = roots.collect();
    if roots.is_empty() {
        return String::new();
    }

    format!(" in {}{}", describe_roots(&roots), omitted_roots_note(roots.len()))
}

fn describe_roots(roots: &BTreeSet<&str>) -> String {
    name_or_count_roots(&roots.iter().map(|root| format!("`{root}`")).collect::<Vec<_>>())
}

/// Formats the details of `errors`, each of which is paired with its root module. A line names its
/// root modules unless it applies to all of them.
pub(super) fn fact_lines(errors: &[(&Diagnostic, Option<&str>)]) -> Vec<String> {
    let mut groups = BTreeMap::<_, BTreeMap<_, MergedDetails<'_>>>::new();
    for (error, root) in errors {
        for fact in facts(error) {
            // Give each pair of old and new value its own line. Separate lists of old and new
            // values would not show which belong together.
            let change = fact.version.as_ref().zip(fact.object.as_ref());
            let change = change.map(|(old, new)| (VersionSortKey::new(old), old, new));

            let group = groups.entry((&fact.subject, &fact.predicate)).or_default();
            let values = group.entry(change).or_default();
            values.versions.extend(&fact.version);
            values.objects.extend(&fact.object);
            values.roots.extend(*root);
        }
    }

    let all_roots: BTreeSet<_> = errors.iter().filter_map(|(_, root)| *root).collect();
    let limit = if is_verbose() { usize::MAX } else { MAX_CHANGES };

    let mut lines = Vec::new();
    for ((subject, predicate), group) in groups {
        let omitted = group.len().saturating_sub(limit);
        for values in group.into_values().take(limit) {
            lines.push(fact_line(ReasonDetail::new(subject, predicate), values, &all_roots));
        }
        lines.extend((omitted > 0).then(|| format!("and {omitted} more for {subject}")));
    }
    lines
}

fn fact_line(fact: ReasonDetail, values: MergedDetails<'_>, all_roots: &BTreeSet<&str>) -> String {
    let fact = ReasonDetail {
        version: value_list(values.versions),
        object: value_list(values.objects),
        ..fact
    };

    if values.roots == *all_roots || values.roots.is_empty() {
        return fact.to_string();
    }
    format!("{fact} (in {})", describe_roots(&values.roots))
}

/// One line that lists the packages that have failed. An error that names no package is listed by
/// its message.
pub(super) fn package_list(errors: &[&Diagnostic]) -> String {
    let name = |error: &&Diagnostic| {
        facts(error).first().map_or_else(|| error.to_string(), ToString::to_string)
    };

    let names: BTreeSet<_> = errors.iter().map(name).collect();
    format!("failed: {}", format_long_list(&Vec::from_iter(names)))
}

fn facts(error: &Diagnostic) -> &[ReasonDetail] {
    error.reason().map_or(&[], |reason| &reason.facts)
}

fn value_list(values: BTreeSet<&String>) -> Option<String> {
    let mut values: Vec<String> = values.into_iter().cloned().collect();
    values.sort_by_cached_key(|value| VersionSortKey::new(value));
    (!values.is_empty()).then(|| format_list(&values))
}
