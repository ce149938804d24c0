//! `versions.json`: the grammar of versions and their precedence.

use std::cmp::Ordering;

use provender_foundation::version::Version;
use provender_test_support::vectors::cases;
use serde_json::Value;

use super::support::{Report, check_eq, flag, text_at};

#[test]
fn versions_parse_and_compare_as_in_the_tools() {
    let mut report = Report::new("versions.json");
    for case in cases("versions.json") {
        if text_at(&case, "kind") == "parse" {
            report.case(&format!("{:?}", text_at(&case, "input")), parse(&case));
        } else {
            let name = format!("{} {}", text_at(&case, "a"), text_at(&case, "b"));
            report.case(&name, compare(&case));
        }
    }

    report.finish();
}

fn parse(case: &Value) -> Result<(), String> {
    match text_at(case, "input").parse::<Version>() {
        Ok(version) if flag(case, "ok") => {
            check_eq(&version.to_string().as_str(), &text_at(case, "canonical"))?;
            let numbers = [version.major(), version.minor(), version.patch()];
            check_eq(
                &numbers,
                &["major", "minor", "patch"].map(|key| case[key].as_u64().unwrap()),
            )?;
            check_eq(
                &(version.pre().as_str(), version.meta().as_str()),
                &(text_at(case, "pre"), text_at(case, "meta")),
            )
        }
        Ok(version) => Err(format!("got {version}, expected a refusal")),
        Err(error) if flag(case, "ok") => Err(format!("refused: {error}")),
        Err(_) => Ok(()),
    }
}

fn compare(case: &Value) -> Result<(), String> {
    let version = |key| text_at(case, key).parse::<Version>().map_err(|error| error.to_string());
    let one = version("a")?;
    let other = version("b")?;
    let expected = match case["cmp"].as_i64() {
        Some(-1) => Ordering::Less,
        Some(0) => Ordering::Equal,
        _ => Ordering::Greater,
    };

    check_eq(&one.cmp_precedence(&other), &expected)?;
    check_eq(&other.cmp_precedence(&one), &expected.reverse())?;
    check_eq(&(expected == Ordering::Equal), &flag(case, "same_precedence"))
}
