//! Compares our parser of native syntax with the crate `hcl-edit`.

use hcl_edit::Span;
use hcl_edit::expr::Expression;
use hcl_edit::structure::{BlockLabel, Body as TheirBody};
use provender_foundation::hcl::structure::Body;
use provender_foundation::hcl::{parse_expression, parse_template, scan};
use provender_foundation::task::with_large_stack;

pub(super) mod seeds {
    //! Whole files, and expressions as arguments.

    use super::super::corpus::vector_texts;

    pub(in super::super) fn native_syntax() -> Vec<Vec<u8>> {
        let expressions = vector_texts(&["native-syntax.json"]);
        let arguments =
            expressions.iter().map(|expression| [b"a = ", &**expression, b"\n"].concat());
        let files = vector_texts(&["config-scan.json"]).into_iter();
        let heredoc = b"a = <<-A\r\n  b = ${c}\r\n  A\r\nd {\r\n}\r\n".to_vec();
        files.chain(arguments).chain(operator_pairs()).chain([heredoc]).collect()
    }

    fn operator_pairs() -> impl Iterator<Item = Vec<u8>> {
        const OPERATORS: [&str; 14] =
            ["||", "&&", "==", "!=", "<", "<=", ">", ">=", "+", "-", "*", "/", "%", "? e :"];

        OPERATORS.into_iter().flat_map(|first| {
            OPERATORS.map(|second| format!("a = b {first} c {second} d\n").into_bytes())
        })
    }
}

/// If `hcl-edit` accepts the input, we find the same arguments, expressions and blocks at the same
/// offsets. Heredoc ends and line breaks are exempt, since `hcl-edit` differs from the tools there.
pub(super) fn native_syntax(input: &[u8]) {
    let Ok(text) = std::str::from_utf8(input) else {
        return;
    };

    let outcome = with_large_stack(|| {
        let _ = parse_expression(text);
        let _ = parse_template(text);
        compare(text);
    });
    outcome.expect("there is a thread left");
}

fn compare(text: &str) {
    let ours = scan(text);
    if text.replace("\r\n", "").contains('\r') {
        return;
    }
    let Ok(theirs) = hcl_edit::parser::parse_body(text) else {
        return;
    };

    match ours {
        Ok(ours) => {
            assert_eq!(outline(&ours), their_outline(&theirs));
            compare_expressions(&ours, &theirs);
        }
        // `hcl-edit` ends a heredoc at any line that starts with its delimiter.
        Err(_) if text.contains("<<") => {}
        Err(error) => assert!(
            text[error.offset..].starts_with(['\r', '\n'])
                || is_behind_line_end(&theirs, text, error.offset),
            "{error} at {}",
            error.offset
        ),
    }
}

/// Our syntax tree keeps no parentheses, so it must not change if they show how `hcl-edit` groups
/// the operands.
fn compare_expressions(ours: &Body<'_>, theirs: &TheirBody) {
    for (our, their) in ours.attributes.iter().zip(theirs.attributes()) {
        if let Ok(expression) = parse_expression(our.expression)
            && let Some(grouped) = parenthesize(&their.value)
        {
            assert_eq!(parse_expression(&grouped).ok(), Some(expression), "{grouped}");
        }
    }

    for (our, their) in ours.blocks.iter().zip(theirs.blocks()) {
        compare_expressions(&our.body, &their.body);
    }
}

/// The expression with parentheses around each operation; `None` if it has other parts than names,
/// operators and lists.
#[expect(clippy::wildcard_enum_match_arm, reason = "the other kinds are not compared")]
fn parenthesize(expression: &Expression) -> Option<String> {
    Some(match expression {
        Expression::Variable(name) => name.as_str().to_owned(),
        Expression::Parenthesis(group) => parenthesize(group.inner())?,
        Expression::Array(items) => {
            let items: Option<Vec<_>> = items.iter().map(parenthesize).collect();
            format!("[{}]", items?.join(", "))
        }
        Expression::UnaryOp(unary) => {
            format!("({}{})", unary.operator.as_str(), parenthesize(&unary.expr)?)
        }
        Expression::BinaryOp(binary) => {
            let left = parenthesize(&binary.lhs_expr)?;
            let right = parenthesize(&binary.rhs_expr)?;
            format!("({left} {} {right})", binary.operator.as_str())
        }
        Expression::Conditional(choice) => {
            let condition = parenthesize(&choice.cond_expr)?;
            let then = parenthesize(&choice.true_expr)?;
            let otherwise = parenthesize(&choice.false_expr)?;
            format!("({condition} ? {then} : {otherwise})")
        }
        _ => return None,
    })
}

/// Whether the offset `at` is in the value of an argument, after a line break.
fn is_behind_line_end(body: &TheirBody, text: &str, at: usize) -> bool {
    let is_behind = |value: std::ops::Range<usize>| {
        value.start <= at && at <= value.end && text[value.start..at].contains('\n')
    };

    let mut values = body.attributes().filter_map(|attribute| attribute.value.span());
    let mut blocks = body.blocks();
    values.any(is_behind) || blocks.any(|block| is_behind_line_end(&block.body, text, at))
}

fn outline(body: &Body<'_>) -> String {
    let attributes = body.attributes.iter();
    let attributes =
        attributes.map(|attribute| format!("{} {}\n", attribute.offset, attribute.name));
    let blocks = body.blocks.iter().map(|block| {
        let inner = outline(&block.body);
        format!("{} {} {:?} {{\n{inner}}}\n", block.offset, block.kind, block.labels)
    });
    attributes.chain(blocks).collect()
}

fn their_outline(body: &TheirBody) -> String {
    let start = |node: &dyn Span| node.span().expect("what was parsed has a place").start;

    let attributes = body.attributes();
    let attributes =
        attributes.map(|attribute| format!("{} {}\n", start(attribute), attribute.key.as_str()));
    let blocks = body.blocks().map(|block| {
        let labels: Vec<&str> = block.labels.iter().map(BlockLabel::as_str).collect();
        let kind = block.ident.as_str();
        let inner = their_outline(&block.body);
        format!("{} {kind} {labels:?} {{\n{inner}}}\n", start(block))
    });
    attributes.chain(blocks).collect()
}
