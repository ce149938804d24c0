//! The text of `publish` and `mirror delete`.

use futures_util::future::BoxFuture;

use provender_foundation::diagnostic::Diagnostic;
use provender_mirror::publish::{
    DeleteReport, FormerKey, MoveReport, PublishAction, PublishReport,
};
use provender_packages::report::{format_bytes, pluralize};

use crate::output::text::mirror::confirm;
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

impl Report for MoveReport {
    fn print_text(&self, printer: &Printer) {
        printer.summary(key_lines(&self.keys));
    }

    fn print_summary(&self, printer: &Printer) {
        let kept = self.versions.iter().filter(|moved| moved.action == PublishAction::Kept).count();
        let verb = if self.dry_run { "would publish" } else { "published" };
        let new = pluralize(self.versions.len() - kept, "version");

        let mut parts = vec![format!("{verb} {new} of `{}`", self.address)];
        if kept > 0 {
            parts.push(format!("{kept} already published"));
        }
        if !self.failed.is_empty() {
            parts.push(format!("{} not published: {}", self.failed.len(), self.failed.join(", ")));
        }
        printer.summary(parts.join("; "));

        if self.dry_run {
            printer.note(DRY_RUN_NOTE);
        }
    }

    fn errors(&self) -> Vec<Diagnostic> {
        self.errors.clone()
    }
}

/// Shows the keys that have signed the releases of a former registry, and asks.
pub(crate) fn confirm_keys(printer: &Printer, keys: &[FormerKey]) -> BoxFuture<'static, bool> {
    printer.prompt_details(&key_lines(keys));

    confirm(printer, "Accept these keys, also for later versions? [y/N]".to_owned())
}

fn key_lines(keys: &[FormerKey]) -> Lines {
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
