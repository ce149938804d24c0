//! `native-syntax.json`: where lines may end inside of expressions.

use provender_foundation::hcl::{SyntaxError, parse_expression, scan};
use provender_test_support::vectors::cases;

use super::support::{Report, check_eq, text_at, texts, vector_file};

#[test]
fn line_breaks_are_accepted_as_by_the_tools() {
    let file = "native-syntax.json";
    let expressions = texts(&vector_file(file), "expressions");
    let mut report = Report::new(file);
    for case in cases(file) {
        let before = text_at(&case, "before");
        let after = text_at(&case, "after");
        let is_refused = |expression: &&String| {
            let argument = format!("locals {{\n  a = {before}{expression}{after}\n}}\n");
            read(&argument).is_err()
        };

        let refused: Vec<String> = expressions.iter().filter(is_refused).cloned().collect();
        report.case(text_at(&case, "id"), check_eq(&refused, &texts(&case, "refused")));
    }

    report.finish();
}

/// Reads the structure, and then the expression as if something needed it.
fn read(text: &str) -> Result<(), SyntaxError> {
    let body = scan(text)?;
    let arguments = body.blocks.iter().flat_map(|block| &block.body.attributes);
    for argument in arguments {
        parse_expression(argument.expression)?;
    }

    Ok(())
}
