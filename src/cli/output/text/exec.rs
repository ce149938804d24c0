//! The output of `exec --shims`.

use provender_exec::ShimFiles;

use crate::output::{Lines, Printer, Report};

impl Report for ShimFiles {
    fn print_text(&self, printer: &Printer) {
        let lines = self.shims.iter().map(|file| file.display().to_string());
        printer.summary(lines.collect::<Lines>());
    }
}
