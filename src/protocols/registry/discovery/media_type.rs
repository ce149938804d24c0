//! The media type of a `Content-Type` header, parsed as strictly as in `terraform` and `tofu`
//! (facts/providers 1.8).

/// The media type in `value` without its parameters; `None` if the header is malformed.
pub(crate) fn parse_media_type(value: &str) -> Option<&str> {
    let (media_type, parameters) = value.split_once(';').unwrap_or((value, ""));
    is_parameter_list(parameters).then(|| media_type.trim())
}

/// Whether `text`, the part after a semicolon, is a possibly empty list of `name=value`.
fn is_parameter_list(mut text: &str) -> bool {
    loop {
        text = text.trim_start();
        if text.is_empty() {
            return true;
        }

        let Some(rest) = skip_parameter(text) else {
            return false;
        };
        let rest = rest.trim_start();
        match rest.strip_prefix(';') {
            Some(next) => text = next,
            None => return rest.is_empty(),
        }
    }
}

/// The rest of `text` after its first parameter.
fn skip_parameter(text: &str) -> Option<&str> {
    let value = skip_token(text)?.trim_start().strip_prefix('=')?;
    let value = value.trim_start();
    match value.strip_prefix('"') {
        Some(quoted) => skip_quoted_string(quoted),
        None => skip_token(value),
    }
}

fn skip_token(text: &str) -> Option<&str> {
    let is_token = |c: char| c.is_ascii_graphic() && !"()<>@,;:\\\"/[]?=".contains(c);
    let rest = text.trim_start_matches(is_token);
    (rest.len() < text.len()).then_some(rest)
}

fn skip_quoted_string(text: &str) -> Option<&str> {
    let mut characters = text.char_indices();
    while let Some((at, character)) = characters.next() {
        match character {
            '"' => return Some(&text[at + 1..]),
            '\\' => {
                characters.next()?;
            }
            _ => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parameters_are_validated_and_ignored() {
        for (value, expected) in [
            ("application/json", Some("application/json")),
            ("application/json;", Some("application/json")),
            (" text/html ; charset = utf-8 ", Some("text/html")),
            ("a/b; c=\"d;\\\"e\"; f=g", Some("a/b")),
            ("a/b; ;;x", None),
            ("a/b; x", None),
            ("a/b; c=", None),
            ("a/b; c=\"d", None),
            ("a/b; c=d e", None),
        ] {
            assert_eq!(parse_media_type(value), expected, "{value}");
        }
    }
}
