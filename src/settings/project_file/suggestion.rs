//! "Did you mean" suggestions for misspelt names and provider addresses.

use provender_foundation::address::ProviderAddr;

/// How alike two names must be, from 0 to 1. The same as for options on the command line.
const MIN_SIMILARITY: f64 = 0.7;

/// The message about an unknown name, with the most similar known one or all of them.
pub(super) fn unknown_name_message(what: &str, name: &str, known: &[&str]) -> String {
    let similarity = |known: &&&str| strsim::jaro(name, known);
    let likely = known.iter().filter(|known| similarity(known) > MIN_SIMILARITY);
    let suggestion = likely.max_by(|a, b| similarity(a).total_cmp(&similarity(b)));

    let name = name.escape_debug();
    match suggestion {
        Some(suggestion) => format!("unknown {what} `{name}`; did you mean `{suggestion}`?"),
        None => format!("unknown {what} `{name}`; expected `{}`", known.join("`, `")),
    }
}

/// The provider that differs in one letter, or two exchanged ones, from the address in `text`.
pub(super) fn find_similar_provider<'p>(
    text: &str,
    mut known: impl Iterator<Item = &'p ProviderAddr>,
) -> Option<&'p ProviderAddr> {
    let address = text.split('@').next().unwrap_or_default().to_lowercase();
    // Compare lengths first, because the edit distance takes quadratic time.
    let is_similar = |name: &str| {
        name.len().abs_diff(address.len()) <= 1 && strsim::damerau_levenshtein(&address, name) == 1
    };

    known.find(|addr| {
        is_similar(&addr.to_string()) || is_similar(&format!("{}/{}", addr.namespace(), addr.ty()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_most_similar_name_is_suggested() {
        let known = ["min_age", "platforms", "tool"];
        let message = |name| unknown_name_message("argument", name, &known);

        assert_eq!(message("platfroms"), "unknown argument `platfroms`; did you mean `platforms`?");
        assert_eq!(message("minage"), "unknown argument `minage`; did you mean `min_age`?");
        let all = "unknown argument `x`; expected `min_age`, `platforms`, `tool`";
        assert_eq!(message("x"), all);
    }
}
