//! Why clients of a mirror do not see a version: a small JSON document for each.
//!
//! Others may be able to write to the mirror. Attacks and answers:
//! - *Control characters in a reason*, which `terraform init` would print: they are left out.
//! - *A text that is about something else*: its length is limited, and `verify --mirror` prints it.

use std::collections::BTreeMap;
use std::fmt;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::json::{JsonError, from_slice};
use crate::mirror::format::provider_catalog_entry::check_format_version;
use crate::settings::format_utc_minute;

const FORMAT_VERSION: &str = "1.0";
const MAX_REASON_LEN: usize = 300;

/// Why a version is not listed.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Yanked {
    /// A project file denied it.
    Denied { reason: Option<String> },
    /// It was too new to be mirrored. If another run has mirrored it, it is listed.
    HeldBack { until: Option<Timestamp> },
    /// `prune` found that nothing needs it.
    Pruned { at: Timestamp },
}

#[derive(Serialize, Deserialize)]
struct Document {
    format_version: String,
    #[serde(flatten)]
    withheld: Yanked,
}

impl Yanked {
    /// What a project file with this reason says.
    pub fn denied(reason: Option<&str>) -> Self {
        Self::Denied { reason: reason.map(printable) }
    }

    pub fn is_denied(&self) -> bool {
        matches!(self, Self::Denied { .. })
    }

    /// Whether the version is hidden even if the mirror has it.
    pub fn is_hidden(&self) -> bool {
        match self {
            Self::Denied { .. } | Self::Pruned { .. } => true,
            Self::HeldBack { .. } => false,
        }
    }

    pub fn parse(document: &[u8]) -> Result<Self, JsonError> {
        let document: Document = from_slice(document)?;
        check_format_version(&document.format_version)?;
        Ok(match document.withheld {
            Self::Denied { reason } => Self::denied(reason.as_deref()),
            kept @ (Self::HeldBack { .. } | Self::Pruned { .. }) => kept,
        })
    }

    pub fn render(&self) -> String {
        let (format_version, yanked) = (FORMAT_VERSION.to_owned(), self.clone());
        format!("{:#}", json!(Document { format_version, withheld: yanked }))
    }
}

fn printable(reason: &str) -> String {
    reason.chars().filter(|it| !it.is_control()).take(MAX_REASON_LEN).collect()
}

impl fmt::Display for Yanked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Denied { reason: Some(reason) } => write!(f, "denied: {reason}"),
            Self::Denied { reason: None } => f.write_str("denied"),
            Self::HeldBack { until: Some(until) } => {
                write!(f, "held back until {}, because it is too new", format_utc_minute(*until))
            }
            Self::HeldBack { until: None } => f.write_str("held back, because it is too new"),
            Self::Pruned { .. } => f.write_str("no longer in this mirror"),
        }
    }
}

/// One sentence for each reason, for users who install the provider or module. Each names a few versions, since
/// there may be thousands.
pub(crate) fn describe_yanked<V: fmt::Display>(yanked: &BTreeMap<V, Yanked>) -> Vec<String> {
    const MAX_NAMES: usize = 10;
    sentences(yanked, MAX_NAMES, ["is", "are"])
}

/// The same about what is new in a mirror, with all versions.
pub(crate) fn describe_newly_yanked<V: fmt::Display>(yanked: &BTreeMap<V, Yanked>) -> String {
    sentences(yanked, usize::MAX, ["is", "are"]).join("; ")
}

/// The same about what no longer holds.
pub(crate) fn describe_restored<V: fmt::Display>(yanked: &BTreeMap<V, Yanked>) -> String {
    sentences(yanked, usize::MAX, ["was", "were"]).join("; ")
}

fn sentences<V: fmt::Display>(
    yanked: &BTreeMap<V, Yanked>,
    max_names: usize,
    [one, several]: [&str; 2],
) -> Vec<String> {
    let mut by_reason: BTreeMap<&Yanked, Vec<&V>> = BTreeMap::new();
    for (version, reason) in yanked.iter().rev() {
        // Whoever locked a pruned version learns of it from the tool.
        if !matches!(reason, Yanked::Pruned { .. }) {
            by_reason.entry(reason).or_default().push(version);
        }
    }
    let sentence = |(reason, versions): (&Yanked, Vec<&V>)| {
        let names: Vec<String> = versions.iter().take(max_names).map(ToString::to_string).collect();
        let more = versions.len() - names.len();
        let more = if more == 0 { String::new() } else { format!(" and {more} more") };
        let verb = if versions.len() == 1 { one } else { several };
        format!("{}{more} {verb} {reason}", names.join(", "))
    };
    by_reason.into_iter().map(sentence).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::version::Version;

    #[test]
    fn document_is_read_as_it_was_written() {
        let at = "2026-12-01T10:00:00Z".parse().unwrap();
        for yanked in [
            Yanked::Denied { reason: Some("deletes buckets".to_owned()) },
            Yanked::Denied { reason: None },
            Yanked::HeldBack { until: Some(at) },
            Yanked::Pruned { at },
        ] {
            assert_eq!(Yanked::parse(yanked.render().as_bytes()).unwrap(), yanked);
        }
        assert!(Yanked::parse(br#"{"format_version":"2.0","kind":"denied"}"#).is_err());
        assert!(Yanked::parse(br#"{"format_version":"1.0","kind":"perfect"}"#).is_err());
    }

    #[test]
    fn reason_cannot_write_to_the_terminal() {
        let text = "a\u{1b}[2Jb\n\u{9b}c".to_owned();
        let evil = Yanked::Denied { reason: Some(text.clone()) };
        let read = Yanked::parse(evil.render().as_bytes()).unwrap();
        assert_eq!(read.to_string(), "denied: a[2Jbc");
        assert_eq!(read, Yanked::denied(Some(&text)));
    }

    #[test]
    fn versions_with_one_reason_share_a_sentence() {
        let denied = Yanked::Denied { reason: Some("deletes buckets".to_owned()) };
        let until = "2026-12-01T10:00:00Z".parse().ok();
        let yanked = BTreeMap::from([
            (Version::new(1, 0, 0), denied.clone()),
            (Version::new(1, 1, 0), denied),
            (Version::new(1, 2, 0), Yanked::HeldBack { until }),
            (Version::new(0, 9, 0), Yanked::Pruned { at: Timestamp::UNIX_EPOCH }),
        ]);
        assert_eq!(
            describe_yanked(&yanked),
            [
                "1.1.0, 1.0.0 are denied: deletes buckets",
                "1.2.0 is held back until 2026-12-01 10:00 UTC, because it is too new",
            ]
        );
    }
}
