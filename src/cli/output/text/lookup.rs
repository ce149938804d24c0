//! The text output of `versions` and `explain`.

use provender_foundation::diagnostic::{Diagnostic, UserDisplay as _};
use provender_packages::provider::ExplainedMethod;
use provender_packages::report::pluralize;
use provender_project::{ExplainReport, HostReport, VersionRow, VersionsReport};
use provender_settings::format_utc_minute;

use crate::output::{Lines, Printer, Report, Table, format_list};

impl Report for VersionsReport {
    fn print_text(&self, printer: &Printer) {
        let (Self::Provider { versions, .. }
        | Self::Module { versions, .. }
        | Self::Repository { versions, .. }) = self;
        let is_provider = matches!(self, Self::Provider { .. });
        let has_dates = versions.iter().any(|row| row.released.is_some());

        let mut header = vec!["version"];
        header.extend(has_dates.then_some("released"));
        if is_provider {
            header.extend(["protocols", "platforms"]);
        }

        let mut table = Table::new(&header);
        for VersionRow { version, released, protocols, platforms } in versions {
            let mut cells = vec![version.clone()];
            cells.extend(has_dates.then(|| released.map(format_utc_minute).unwrap_or_default()));
            if is_provider {
                cells.extend([format_list(protocols), format_list(platforms)]);
            }
            table.add_row(cells);
        }

        printer.output(table.render());
    }
}

impl Report for ExplainReport {
    fn print_text(&self, printer: &Printer) {
        printer.sentences(explanation_lines(self));
    }

    fn errors(&self) -> Vec<Diagnostic> {
        self.explanation.error.iter().cloned().collect()
    }
}

fn explanation_lines(report: &ExplainReport) -> Lines {
    let explanation = &report.explanation;
    let mut lines = Lines::from(format!("`{}`", explanation.addr));
    if let Some(dir) = &explanation.dev_override {
        lines.push(format!(
            "under development: `dev_overrides` takes it from `{}`, so `install` skips it",
            dir.user_display()
        ));
    }

    let numbered = explanation.methods.iter().zip(1..);
    lines.extend(numbered.map(|(method, number)| format!("{number}. {}", method_line(method))));
    if explanation.methods.is_empty() {
        lines.push("no installation method is configured");
    }

    if let Some(version) = &explanation.version {
        lines.push(if explanation.is_from_root_module {
            format!("this root module uses {version}")
        } else {
            format!("the newest matching version is {version}")
        });

        let served = explanation
            .methods
            .iter()
            .zip(1..)
            .find_map(|(method, number)| Some((method.package_location.as_ref()?, number)));
        lines.push(match served {
            Some((location, number)) => {
                format!("version {version} comes from {number}: `{location}`")
            }
            None => format!("version {version} would be selected, but no method has it"),
        });
    }

    let mut numbered = explanation.methods.iter().zip(1..);
    if let Some((_, number)) = numbered.find(|(method, _)| method.fails_in_tools) {
        lines.push(format!(
            "`terraform` and `tofu` fail at {number}, because it does not have this version"
        ));
    }

    lines.extend(report.hosts.iter().flat_map(host_lines));
    lines
}

fn method_line(method: &ExplainedMethod) -> String {
    if !method.is_applicable {
        return format!("{}: not queried, {}", method.name, method.reason);
    }

    let result = match (method.version_count, &method.failure) {
        (Some(count), _) => pluralize(count, "version"),
        (None, Some(failure)) => failure.clone(),
        (None, None) => "no response".to_owned(),
    };
    format!("{}: queried, {}; {result}", method.name, method.reason)
}

fn host_lines(report: &HostReport) -> Vec<String> {
    let HostReport { host, credentials, host_block, discovered } = report;
    let mut lines = Vec::new();

    if let Some(block) = host_block {
        lines.push(format!("services of `{host}` come from the `host` block in `{block}`"));
    }

    let urls: Vec<_> = discovered.redirect_chain.iter().map(|url| format!("`{url}`")).collect();
    if !urls.is_empty() {
        lines.push(format!("services of `{host}` come from {}", urls.join(", redirected to ")));
    }

    if let Some(url) = &discovered.registry {
        lines.push(format!("provider registry of `{host}`: `{url}`"));
    }
    lines.extend(discovered.failure.clone());

    lines.push(format!("credentials for `{host}`: {credentials}"));
    lines
}
