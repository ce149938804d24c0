//! Recognises the named packages that `mirror` leaves out without failing, so that `mirror verify`
//! does not require them.

use jiff::Timestamp;

use provender_packages::context::RunContext;
use provender_settings::RuleAction;

use crate::catalog::ReservationState;
use crate::policy::{check_refused, find_rule, is_old_enough};
use crate::source::MirrorReader;
use crate::{Catalog, CatalogId, Entry, EntryId, Status};

/// Whether `catalog` knows versions that `is_match` accepts, and each is denied, held back or
/// deleted.
pub(super) fn has_only_unusable(
    context: &RunContext<'_>,
    catalog: &Catalog,
    is_match: impl Fn(&EntryId) -> bool,
) -> bool {
    let policy = context.policy();
    let is_unusable = |entry: &Entry| {
        let is_held_back = matches!(entry.status, Status::HeldBack { .. })
            && !is_old_enough(entry, Timestamp::now());

        is_held_back || check_refused(catalog, &entry.id(), &policy.rules).is_err()
    };

    let known = catalog.entries().chain(catalog.reserved_entries(ReservationState::Deleted));
    let mut matching = known.filter(|entry| is_match(&entry.id())).peekable();
    matching.peek().is_some() && matching.all(is_unusable)
}

/// Whether the project or the mirror denies an entry, so that `--fix` cannot add it. Says so if it is.
pub(super) async fn report_denial(
    context: &RunContext<'_>,
    reader: &MirrorReader,
    id: &CatalogId,
    entry: &EntryId,
) -> bool {
    // An unreadable catalog is reported when the package is read.
    let Ok(catalog) = reader.catalog(id).await else { return false };

    let is_denied = match find_rule(&catalog, entry, &context.policy().rules) {
        Some(rule) => rule.action == RuleAction::Deny,
        None => catalog.get(entry).is_some_and(|stored| stored.status.is_denied()),
    };
    if is_denied {
        context
            .note("note: replace a denied package where it is required, or add an `allow` block");
    }
    is_denied
}

/// Says that a package is not required.
pub(super) fn note_unusable(context: &RunContext<'_>, name: &str) {
    context.note(&format!(
        "note: skipped `{name}`, whose known matching versions are denied, held back or deleted"
    ));
}
