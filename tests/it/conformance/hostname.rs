//! `hostname.json`: the display form and the comparison form of hostnames.

use provender_foundation::address::Hostname;
use provender_test_support::vectors::cases;
use serde_json::Value;

use super::support::{Report, check_eq, flag, text_at};

#[test]
fn hostnames_parse_as_in_the_tools() {
    let mut report = Report::new("hostname.json");
    for case in cases("hostname.json") {
        report.case(text_at(&case, "input"), parse(&case));
    }

    report.finish();
}

fn parse(case: &Value) -> Result<(), String> {
    let input = text_at(case, "input");
    let lenient = Hostname::lenient_display(input);
    check_eq(&lenient.as_str(), &text_at(case, "lenient_display"))?;

    match input.parse::<Hostname>() {
        Ok(host) if flag(case, "ok") => {
            check_eq(&host.for_comparison(), &text_at(case, "comparison"))?;
            check_eq(&host.for_display(), &text_at(case, "display"))
        }
        Ok(host) => Err(format!("got {host}, expected a refusal")),
        Err(error) if flag(case, "ok") => Err(format!("refused: {error}")),
        Err(_) => Ok(()),
    }
}
