//! The message that `serve` prints once it is listening.

use provender_server::StartupReport;

use crate::output::{Lines, Printer};

pub(crate) fn print_server_start(printer: &Printer, start: &StartupReport) {
    printer.output(format!("Serving {} at {}", start.mirror, start.url));

    let upstreams = match start.upstreams.as_slice() {
        [] => "none".to_owned(),
        hosts => hosts.join(", "),
    };
    let rules = match &start.project_file {
        Some(path) => path.display().to_string(),
        None => "no project file; name one with `--config`".to_owned(),
    };

    let text = [format!("Upstreams: {upstreams}"), format!("Rules: {rules}"), String::new()];
    printer.summary(Lines::from_iter(text));

    // Indented lines are shell commands, which must not be wrapped.
    for line in start.instructions.lines() {
        if line.starts_with(' ') {
            printer.command(line);
        } else {
            printer.summary(line);
        }
    }
}
