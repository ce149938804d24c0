//! [`ErrorKind`], the category of an error.

/// The kind of a failure. Callers use it to decide whether to go on, and `cli` maps it to an exit
/// code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum ErrorKind {
    /// Local error, such as I/O, unreadable configuration or lock file, or a bug.
    Local,
    /// Invalid command line or project file.
    Usage,
    /// Authentication required or refused.
    Authentication,
    /// Verification failed: wrong digest or signature, or a malicious archive.
    Verification,
    /// A lock file does not match the configuration, or a check found other differences.
    Difference,
    /// Not found, no version matches, or all that match are denied.
    NotFound,
    /// Server unavailable after retries, or invalid response.
    Remote,
    /// The run was interrupted.
    Interrupted,
}

impl ErrorKind {
    /// All kinds, in the order of the manual.
    pub const ALL: [Self; 8] = [
        Self::Local,
        Self::Usage,
        Self::Authentication,
        Self::Verification,
        Self::Difference,
        Self::NotFound,
        Self::Remote,
        Self::Interrupted,
    ];

    /// The name in JSON reports, e.g. `not_found`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Local => "local",
            Self::Usage => "usage",
            Self::Authentication => "authentication",
            Self::Verification => "verification",
            Self::Difference => "difference",
            Self::NotFound => "not_found",
            Self::Remote => "remote",
            Self::Interrupted => "interrupted",
        }
    }

    /// The kind that represents a run with several failures; `None` if there are none.
    pub fn most_severe(kinds: impl IntoIterator<Item = Self>) -> Option<Self> {
        const ORDER: [ErrorKind; 8] = [
            ErrorKind::Interrupted,
            ErrorKind::Verification,
            ErrorKind::Authentication,
            ErrorKind::NotFound,
            ErrorKind::Remote,
            ErrorKind::Difference,
            ErrorKind::Usage,
            ErrorKind::Local,
        ];

        let seen: Vec<Self> = kinds.into_iter().collect();
        ORDER.into_iter().find(|kind| seen.contains(kind))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn most_severe_follows_the_documented_order() {
        use ErrorKind::{Authentication, Difference, Local, NotFound, Remote, Verification};

        assert_eq!(ErrorKind::most_severe([]), None);
        assert_eq!(ErrorKind::most_severe(ErrorKind::ALL), Some(ErrorKind::Interrupted));
        assert_eq!(ErrorKind::most_severe([Local, Difference, Remote]), Some(Remote));
        assert_eq!(ErrorKind::most_severe([Remote, NotFound]), Some(NotFound));
        assert_eq!(ErrorKind::most_severe([NotFound, Authentication]), Some(Authentication));
        assert_eq!(ErrorKind::most_severe([Authentication, Verification]), Some(Verification));
    }
}
