//! Heredocs in HCL 1 (facts/login 6.2). Their text has no escapes, and keeps its last line break.

/// A heredoc at the start of a text.
pub(super) struct Heredoc {
    pub(super) value: String,
    /// The number of bytes up to the end of the line with the closing marker.
    pub(super) length: usize,
}

/// Reads the heredoc that `text` starts with. The error is a message.
pub(super) fn parse(text: &str) -> Result<Heredoc, &'static str> {
    const NOT_CLOSED: &str = "this heredoc must end with a line that contains only its marker";

    let mut lines = text.split_inclusive('\n');
    let first = lines.next().unwrap_or_default();
    let opening =
        first.trim_end_matches(['\r', '\n']).strip_prefix("<<").ok_or("unexpected `<`")?;

    let marker = opening.strip_prefix('-').unwrap_or(opening);
    if opening.is_empty() || !marker.chars().all(|c| c == '_' || c.is_alphanumeric()) {
        return Err("`<<` must be followed by a word and a line break");
    }

    let mut length = first.len();
    let mut content = Vec::new();
    for line in lines {
        length += line.len();
        let line = line.strip_suffix('\n').ok_or(NOT_CLOSED)?;
        let line = line.strip_suffix('\r').unwrap_or(line);

        // The tools measure the line against the marker with its `-`, so the end of such a heredoc
        // has to be indented.
        let indent = line.trim_end_matches('\r').strip_suffix(marker);
        match indent.filter(|indent| indent.trim_ascii().is_empty()) {
            Some(indent) if line.len() >= opening.len() => {
                let value = join_lines(&content, indent, opening.starts_with('-'));
                return Ok(Heredoc { value, length });
            }
            Some(_) | None => content.push(line),
        }
    }

    Err(NOT_CLOSED)
}

/// The value of a heredoc whose closing marker follows `indent`. After `<<-`, the lines lose that
/// indentation if all of them have it. After `<<`, it is part of the value.
fn join_lines(lines: &[&str], indent: &str, is_indented: bool) -> String {
    let has_indent = is_indented && lines.iter().all(|line| line.starts_with(indent));
    let start = if has_indent { indent.len() } else { 0 };

    let mut value: String = lines.iter().flat_map(|line| [&line[start..], "\n"]).collect();
    if !is_indented {
        value.push_str(indent);
    }
    value
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn heredocs_have_the_value_that_the_tools_give_them() {
        for (text, expected) in [
            ("<<E\na\\n\nE\n", Some("a\\n\n")),
            ("<<E\r\na\r\nE\r\n", Some("a\n")),
            ("<<E\n  a\n  E\n", Some("  a\n  ")),
            ("<<-E\n  a\n   b\n  E\n", Some("a\n b\n")),
            ("<<-E\n    a\n  b\n   E\n", Some("    a\n  b\n")),
            ("<<E\nE\n", Some("")),
            ("<<E\na\nE", None),
            ("<<E\na\nE \n", None),
            ("<<-E\na\nE\n", None),
            ("<<E F\na\nE F\n", None),
            ("<<\na\n\n", None),
            ("<E\na\nE\n", None),
        ] {
            let value = parse(text).ok().map(|heredoc| heredoc.value);
            assert_eq!(value.as_deref(), expected, "{text:?}");
        }
    }
}
