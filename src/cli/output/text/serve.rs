//! The message that `serve` prints once it is listening.

use provender_server::ServerStart;

use crate::output::{Lines, Printer};

pub(crate) fn print_server_start(printer: &Printer, start: &ServerStart) {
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
    let lines = text.iter().map(String::as_str).chain(start.instructions.lines());
    printer.summary(lines.collect::<Lines>());
}
