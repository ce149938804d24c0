//! The output of `exec --shims`.

use crate::cli::output::{Lines, Printer, Report};
use crate::project::ShimFiles;

impl Report for ShimFiles {
    fn print_text(&self, printer: &Printer) {
        let lines = self.shims.iter().map(|file| file.display().to_string());
        printer.summary(lines.collect::<Lines>());
    }
}
