//! The text of `publish` and `mirror delete`.

use provender_mirror::publish::{DeleteReport, PublishAction, PublishReport};
use provender_packages::report::{format_bytes, pluralize};

use crate::output::{Lines, Printer, Report};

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
            printer
                .note("note: a dry run checks neither your access nor whether the version exists");
        }
    }
}

impl Report for DeleteReport {
    fn print_text(&self, printer: &Printer) {
        let verb = if self.dry_run { "would delete" } else { "deleted" };
        printer.summary(format!("{verb} `{}` {}", self.address, self.version));

        if !self.dry_run {
            printer.note("note: clients' caches keep their copies, so rotate any secret in it");
            printer.note("note: users who have locked it must run `provender lock --upgrade`");
        }
    }
}
