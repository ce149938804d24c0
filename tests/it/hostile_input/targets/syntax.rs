//! The reader of native syntax, beside the crate `hcl-edit`.

use hcl_edit::Span;
use hcl_edit::structure::{BlockLabel, Body as TheirBody};
use provender::hcl::structure::Body;
use provender::hcl::{parse_expression, parse_template, scan, with_large_stack};

pub(super) mod seeds {
    //! Whole files, and expressions as arguments.

    use super::super::corpus::texts_of;

    pub(in super::super) fn native_syntax() -> Vec<Vec<u8>> {
        let expressions = texts_of(&["native-syntax.json"]);
        let arguments = expressions.iter().map(|it| [b"a = ", &**it, b"\n"].concat());
        let files = texts_of(&["config-scan.json"]).into_iter();
        files.chain(arguments).collect()
    }
}

/// What `hcl-edit` accepts has the same arguments and blocks in the same places, but for its departures from the tools:
/// where a heredoc ends, and where a line may end.
pub(super) fn native_syntax(input: &[u8]) {
    let Ok(text) = std::str::from_utf8(input) else {
        return;
    };
    let outcome = with_large_stack(|| {
        let _ = (parse_expression(text), parse_template(text));
        compare(text);
    });
    outcome.expect("there is a thread left");
}

fn compare(text: &str) {
    let ours = scan(text);
    if text.contains("<<") || text.contains('\r') {
        return;
    }
    let Ok(theirs) = hcl_edit::parser::parse_body(text) else {
        return;
    };
    match ours {
        Ok(ours) => assert_eq!(outline(&ours), their_outline(&theirs)),
        Err(error) => assert!(
            text[error.offset..].starts_with('\n')
                || is_behind_line_end(&theirs, text, error.offset),
            "{error} at {}",
            error.offset
        ),
    }
}

/// Whether the place is in the value of an argument, behind the end of a line.
fn is_behind_line_end(body: &TheirBody, text: &str, at: usize) -> bool {
    let is_behind = |value: std::ops::Range<usize>| {
        value.start <= at && at <= value.end && text[value.start..at].contains('\n')
    };
    let mut values = body.attributes().filter_map(|it| it.value.span());
    let mut blocks = body.blocks();
    values.any(is_behind) || blocks.any(|it| is_behind_line_end(&it.body, text, at))
}

fn outline(body: &Body<'_>) -> String {
    let attributes = body.attributes.iter();
    let attributes = attributes.map(|it| format!("{} {}\n", it.offset, it.name));
    let blocks = body.blocks.iter().map(|it| {
        let inner = outline(&it.body);
        format!("{} {} {:?} {{\n{inner}}}\n", it.offset, it.kind, it.labels)
    });
    attributes.chain(blocks).collect()
}

fn their_outline(body: &TheirBody) -> String {
    let start = |place: &dyn Span| place.span().expect("what was parsed has a place").start;
    let attributes = body.attributes();
    let attributes = attributes.map(|it| format!("{} {}\n", start(it), it.key.as_str()));
    let blocks = body.blocks().map(|it| {
        let labels: Vec<&str> = it.labels.iter().map(BlockLabel::as_str).collect();
        let (kind, inner) = (it.ident.as_str(), their_outline(&it.body));
        format!("{} {kind} {labels:?} {{\n{inner}}}\n", start(it))
    });
    attributes.chain(blocks).collect()
}
