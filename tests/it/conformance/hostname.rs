//! `hostname.json`: the display form and the comparison form of hostnames.

use provender_foundation::address::Hostname;
use serde_json::Value;

use super::support::{Report, cases, check_eq, flag, text};

#[test]
fn hostnames_parse_as_in_the_tools() {
    let mut report = Report::new("hostname.json");
    for case in cases("hostname.json") {
        match case["normalized_input"].as_str() {
            Some(input) => report.case(input, show_normalized(input, &case)),
            None => report.case(text(&case, "input"), parse(&case)),
        }
    }

    report.finish();
}

fn show_normalized(input: &str, case: &Value) -> Result<(), String> {
    check_eq(&Hostname::lenient_display(input).as_str(), &text(case, "display"))
}

fn parse(case: &Value) -> Result<(), String> {
    let input = text(case, "input");
    let lenient = Hostname::lenient_display(input);
    check_eq(&lenient.as_str(), &text(case, "lenient_display"))?;

    match input.parse::<Hostname>() {
        Ok(host) if flag(case, "ok") => {
            check_eq(&host.for_comparison(), &text(case, "comparison"))?;
            check_eq(&host.for_display(), &text(case, "display"))
        }
        Ok(host) => Err(format!("got {host}, expected a refusal")),
        Err(error) if flag(case, "ok") => Err(format!("refused: {error}")),
        Err(_) => Ok(()),
    }
}
