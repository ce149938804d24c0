//! `native-syntax.json`: where lines may end inside of expressions.

use provender_foundation::hcl::{SyntaxError, parse_expression, scan};

use super::support::{Report, cases, check_eq, document, text, texts};

#[test]
fn line_breaks_are_accepted_as_by_the_tools() {
    let file = "native-syntax.json";
    let expressions = texts(&document(file), "expressions");
    let mut report = Report::new(file);
    for case in cases(file) {
        let before = text(&case, "before");
        let after = text(&case, "after");
        let is_refused = |expression: &&String| {
            let argument = format!("locals {{\n  a = {before}{expression}{after}\n}}\n");
            read(&argument).is_err()
        };

        let refused: Vec<String> = expressions.iter().filter(is_refused).cloned().collect();
        report.case(text(&case, "id"), check_eq(&refused, &texts(&case, "refused")));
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
