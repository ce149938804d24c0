//! `constraints-parse.json`: the constraint language, its terms and their canonical text.

use provender_foundation::version::{Constraint, ConstraintOp, VersionConstraints};
use provender_test_support::vectors::cases;
use serde_json::{Value, json};

use super::support::{Report, check_eq, flag, text_at};

#[test]
fn constraints_are_read_as_the_tools_read_them() {
    let mut report = Report::new("constraints-parse.json");
    for case in cases("constraints-parse.json") {
        report.case(&format!("{:?}", text_at(&case, "input")), parse(&case));
    }

    report.finish();
}

fn parse(case: &Value) -> Result<(), String> {
    match text_at(case, "input").parse::<VersionConstraints>() {
        Ok(constraints) if flag(case, "ok") => {
            let terms: Vec<Value> = constraints.terms().iter().map(as_json).collect();
            check_eq(&Value::Array(terms), &case["terms"])?;
            check_eq(&constraints.to_string().as_str(), &text_at(case, "canonical"))
        }
        Ok(constraints) => Err(format!("got `{constraints}`, expected a refusal")),
        Err(error) if flag(case, "ok") => Err(format!("refused: {error}")),
        Err(_) => Ok(()),
    }
}

fn as_json(term: &Constraint) -> Value {
    let op = match term.op {
        ConstraintOp::Equal => "=",
        ConstraintOp::NotEqual => "!=",
        ConstraintOp::Greater => ">",
        ConstraintOp::GreaterOrEqual => ">=",
        ConstraintOp::Less => "<",
        ConstraintOp::LessOrEqual => "<=",
        ConstraintOp::PessimisticMinor => "~>minor",
        ConstraintOp::PessimisticPatch => "~>patch",
    };

    json!({
        "op": op, "major": term.major, "minor": term.minor, "patch": term.patch,
        "pre": term.pre.as_str(), "meta": term.meta.as_str(),
    })
}
