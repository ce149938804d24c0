//! The tags that a user selects with the text after `REPOSITORY@`.

use std::fmt;

use crate::version::module_constraints::ModuleConstraints;
use crate::version::tag::{VersionTag, tag_name};

/// The length to which git abbreviates a commit id.
const MIN_COMMIT_ID_LEN: usize = 7;

/// The name of one tag, or a constraint on the version in a tag. `Display` prints it as written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TagConstraint {
    text: String,
    versions: Option<ModuleConstraints>,
}

impl TagConstraint {
    /// `None` if `text` is neither a constraint nor a tag with a version.
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.trim();

        // A commit id such as `2734b8e` would pass for a prerelease, and match nothing.
        let is_commit_id =
            text.len() >= MIN_COMMIT_ID_LEN && text.chars().all(|c| c.is_ascii_hexdigit());
        let versions = if is_commit_id { None } else { text.parse().ok() };

        // A mistyped constraint must not pass for the name of a tag, which would match nothing.
        let is_plain = text.chars().all(|c| c.is_alphanumeric() || "-_./+@".contains(c));
        let is_tag =
            is_plain && VersionTag::parse(text).is_some_and(|tag| !tag.suffix().contains('/'));
        (versions.is_some() || is_tag).then(|| Self { text: text.to_owned(), versions })
    }

    /// Whether the constraint matches the tag that `reference` names, with or without its `v`.
    pub fn allows(&self, reference: &str) -> bool {
        let Some(tag) = VersionTag::parse(tag_name(reference)) else { return false };
        self.names(reference)
            || self.versions.as_ref().is_some_and(|range| range.spans(tag.version()))
    }

    /// Like [`Self::allows`], but only if the constraint is written as that tag.
    pub fn names(&self, reference: &str) -> bool {
        let without_v = |text| {
            let tag = VersionTag::parse(text)?;
            Some(format!("{}{}{}", tag.series(), tag.version_text(), tag.suffix()))
        };
        without_v(&self.text).is_some_and(|named| Some(named) == without_v(tag_name(reference)))
    }
}

impl fmt::Display for TagConstraint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commit_id_is_no_constraint() {
        for id in ["2734b8e", "ef81c29", "1234567", &"1a".repeat(20)] {
            assert_eq!(TagConstraint::parse(id), None, "{id}");
        }
        for text in ["2", "v2", "2.0.0-beef", ">= 20240101.0"] {
            assert!(TagConstraint::parse(text).is_some(), "{text}");
        }
    }
}
