//! The text of `publish` and `mirror delete`.

use futures_util::future::BoxFuture;

use provender_foundation::diagnostic::Diagnostic;
use provender_mirror::publish::{
    DeleteReport, MigratedMatches, MigratedPackage, MigrationReport, PublishAction, PublishReport,
    SourceRegistryKey,
};
use provender_packages::report::{format_bytes, pluralize};

use crate::output::text::mirror::confirm;
use crate::output::text::omitted::{omitted_lines, skipped_match_lines};
use crate::output::{Lines, Printer, Report};

const DRY_RUN_NOTE: &str =
    "note: a dry run checks neither your access nor whether the version exists";

impl Report for PublishReport {
    fn print_text(&self, printer: &Printer) {
        if self.action == PublishAction::WouldPublish {
            printer.output(self.files.iter().collect::<Lines>());
        }

        let verb = match self.action {
            PublishAction::Published => "published",
            PublishAction::Kept => "already published:",
            PublishAction::Restored => "restored",
            PublishAction::WouldPublish => "would publish",
        };
        let files = pluralize(self.files.len(), "file");
        let size = format_bytes(self.size);
        printer.summary(format!("{verb} `{}` {} ({files}, {size})", self.address, self.version));

        if self.action == PublishAction::WouldPublish {
            printer.note(DRY_RUN_NOTE);
        }
    }
}

impl Report for MigrationReport {
    fn print_text(&self, printer: &Printer) {
        match self {
            Self::Package(moved) => printer.summary(key_lines(&moved.keys)),
            Self::Matches(moved) => printer.summary(key_lines(&moved.keys())),
        }
    }

    fn print_summary(&self, printer: &Printer) {
        let (lines, dry_run) = match self {
            Self::Package(moved) => (Lines::from(package_line(moved)), moved.dry_run),
            Self::Matches(moved) => (match_lines(moved), moved.dry_run),
        };

        printer.summary(lines);
        if dry_run {
            printer.note(DRY_RUN_NOTE);
        }
    }

    fn errors(&self) -> Vec<Diagnostic> {
        match self {
            Self::Package(moved) => moved.errors.clone(),
            Self::Matches(moved) => moved.errors.clone(),
        }
    }
}

fn package_line(moved: &MigratedPackage) -> String {
    let subject = format!("`{}`", moved.address);
    let mut parts = version_counts(std::slice::from_ref(moved), &subject, moved.dry_run);

    if !moved.failed.is_empty() {
        parts.push(format!("{} not published: {}", moved.failed.len(), moved.failed.join(", ")));
    }
    parts.join("; ")
}

fn match_lines(moved: &MigratedMatches) -> Lines {
    let subject = pluralize(moved.packages.len(), "package");
    let mut parts = version_counts(&moved.packages, &subject, moved.dry_run);
    if !moved.failed.is_empty() {
        parts.push(format!("{} incomplete", pluralize(moved.failed.len(), "package")));
    }

    let mut lines = skipped_match_lines(moved.matches);
    lines.extend(omitted_lines(&moved.omitted));
    lines.push(parts.join("; "));
    lines
}

/// Says how many versions of `packages` are new, and how many are not.
fn version_counts(packages: &[MigratedPackage], subject: &str, dry_run: bool) -> Vec<String> {
    let all: usize = packages.iter().map(|moved| moved.versions.len()).sum();
    let new: usize = packages.iter().map(MigratedPackage::count_new).sum();
    let verb = if dry_run { "would publish" } else { "published" };

    let mut parts = vec![format!("{verb} {} of {subject}", pluralize(new, "version"))];
    if all > new {
        parts.push(format!("{} already published", all - new));
    }
    parts
}

/// Lists the keys that have signed the releases in the registry of `publish --from`, and asks
/// whether to trust them.
pub(crate) fn confirm_keys(
    printer: &Printer,
    keys: &[SourceRegistryKey],
) -> BoxFuture<'static, bool> {
    printer.prompt_details(&key_lines(keys));

    confirm(printer, "Accept these keys, also for later versions? [y/N]".to_owned())
}

fn key_lines(keys: &[SourceRegistryKey]) -> Lines {
    keys.iter().map(|key| format!("signed by {key}")).collect()
}

impl Report for DeleteReport {
    fn print_text(&self, printer: &Printer) {
        let verb = if self.dry_run { "would delete" } else { "deleted" };
        let version =
            self.version.as_ref().map(|version| format!(" {version}")).unwrap_or_default();
        let denial = if self.denied { "; it stays denied" } else { "" };
        printer.summary(format!("{verb} `{}`{version}{denial}", self.address));

        if !self.dry_run {
            printer.note(if self.denied {
                "note: clients' caches and other mirrors keep their copies"
            } else {
                "note: clients' caches keep their copies, so rotate any secret in it"
            });
            printer.note("note: users who have locked it must run `provender lock --upgrade`");
        }
    }
}
