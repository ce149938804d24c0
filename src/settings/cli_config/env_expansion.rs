//! Environment references in settings: `$VAR` and `${VAR}` (facts/login 6.5).

use crate::environment::Environment;

/// Replaces each reference with the value of the variable, or with nothing if it is unset. `~` is
/// not special.
///
/// A `$` that begins no reference is kept.
pub(super) fn expand(text: &str, environment: &Environment) -> String {
    replace_references(text, |name| environment.get(name).unwrap_or_default())
}

/// Like [`expand`], but returns the name of the first unset variable as an error.
pub(super) fn expand_strictly(text: &str, environment: &Environment) -> Result<String, String> {
    let mut unset = None;
    let expanded = replace_references(text, |name| {
        environment.get(name).unwrap_or_else(|| {
            unset.get_or_insert_with(|| name.to_owned());
            ""
        })
    });

    unset.map_or(Ok(expanded), Err)
}

fn replace_references<'v>(text: &str, mut lookup: impl FnMut(&str) -> &'v str) -> String {
    let mut expanded = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('$') {
        expanded.push_str(before);
        let (value, remaining) = parse_reference(after)
            .map_or(("$", after), |(name, remaining)| (lookup(name), remaining));
        expanded.push_str(value);
        rest = remaining;
    }

    expanded.push_str(rest);
    expanded
}

/// The name of the variable after a `$`, and the text that follows it.
fn parse_reference(after: &str) -> Option<(&str, &str)> {
    let end = after.find(|c: char| c != '_' && !c.is_ascii_alphanumeric()).unwrap_or(after.len());
    let parts = match after.strip_prefix('{') {
        Some(inside) => inside.split_once('}'),
        None => Some(after.split_at(end)),
    };
    parts.filter(|(name, _)| !name.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strict_expansion_fails_on_unset_variables() {
        let environment: Environment = [("A".to_owned(), String::new())].into_iter().collect();
        assert_eq!(expand_strictly("x$A/y", &environment), Ok("x/y".to_owned()));
        let result = expand_strictly("${A}$NOPE$OTHER", &environment);
        assert_eq!(result, Err("NOPE".to_owned()));
    }

    #[test]
    fn references_are_replaced() {
        let environment: Environment =
            [("HOME".to_owned(), "/h".to_owned()), ("A_1".to_owned(), "a".to_owned())]
                .into_iter()
                .collect();

        for (input, expected) in [
            ("$HOME/x", "/h/x"),
            ("${HOME}x$A_1", "/hxa"),
            ("$NOPE/x", "/x"),
            ("~/x", "~/x"),
            ("a$*b", "a$*b"),
            ("a$ b$", "a$ b$"),
            ("a${}b${c", "a${}b${c"),
        ] {
            assert_eq!(expand(input, &environment), expected, "{input}");
        }
    }
}
