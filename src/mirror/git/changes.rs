//! What runs have changed in the branches and tags of a repository in a bucket.
//!
//! Buckets have no locks, so two machines can change the same repository at the same time, and the later
//! one replaces lists that the other has just written. No object and no name may be lost by that:
//!
//! - Packs have names of their own, and are only added.
//! - Before a run writes the lists, it writes the branches and tags that it adds or changes, as a file with
//!   a name of its own. Readers of the list of names add these changes to it, in their order. So it
//!   does not matter whose list was written last.
//! - Once a run has written the lists, it looks for packs and changes of others. If there are any, it asks
//!   the origin again, and writes the lists with everything. So they are complete when the last run ends.
//!
//! Not promised: until then, clients may miss what was just added. If a run is killed, that lasts until the
//! next one that changes the repository. If a damaged repository is cloned again, what others add at the same
//! moment may have to be fetched again.

use crate::hash::Sha256Digest;

/// The directory of the changes in a repository. Git ignores it.
pub(crate) const CHANGES: &str = "changes";

/// The name for the change `text`, which follows the `known` ones. Names have the order of the changes, and
/// other changes have other names.
pub(crate) fn next_name<'n>(known: impl Iterator<Item = &'n str>, text: &str) -> String {
    let number = known.filter_map(parse_number).max().unwrap_or_default().saturating_add(1);
    format!("{number:016x}-{}", Sha256Digest::compute(text.as_bytes()))
}

/// The number in the name of a change; `None` for other names.
pub(crate) fn parse_number(name: &str) -> Option<u64> {
    let (number, digest) = name.split_once('-')?;
    let number = u64::from_str_radix(number, 16).ok()?;
    let digest = digest.parse::<Sha256Digest>().ok()?;
    (format!("{number:016x}-{digest}") == name).then_some(number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_changes_are_in_their_order() {
        let mut names = Vec::new();
        for text in 0..20 {
            let next = next_name(names.iter().map(String::as_str), &text.to_string());
            names.push(next);
        }
        assert!(names.is_sorted() && parse_number(&names[19]) == Some(20), "{names:#?}");
        let last = names[0].replace(&format!("{:016x}", 1), &format!("{:016x}", u64::MAX));
        assert_eq!(next_name([last.as_str(), "x", "../y"].into_iter(), "0"), last);
    }

    #[test]
    fn other_names_are_no_changes() {
        let name = next_name([].into_iter(), "");
        let upper = name.to_uppercase();
        for other in ["", "-", "x", &name[1..], &name.replace('-', "_"), &upper] {
            assert_eq!(parse_number(other), None, "{other}");
        }
    }
}
