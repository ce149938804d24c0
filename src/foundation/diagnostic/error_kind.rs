//! The exit codes of the program, which are also the kinds of errors.

/// The kind of a failure. [`Self::number`] is the exit status of the process.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum ErrorKind {
    /// 1: local error, such as I/O, unreadable configuration or lock file, or a bug.
    Local,
    /// 2: invalid command line or project file.
    Usage,
    /// 4: authentication required or refused.
    Authentication,
    /// 10: verification failed: wrong digest or signature, or a malicious archive.
    Verification,
    /// 11: a lock file does not match the configuration, or a check found other differences.
    Difference,
    /// 12: not found, no version matches, or all that match are denied.
    NotFound,
    /// 13: server unavailable after retries, or invalid response.
    Remote,
    /// 130: the run was interrupted.
    Interrupted,
}

impl ErrorKind {
    /// In ascending order.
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

    /// The description in the manual.
    pub fn meaning(self) -> &'static str {
        match self {
            Self::Local => "local error: I/O, unreadable configuration or lock file, a bug",
            Self::Usage => "invalid command line or project file",
            Self::Authentication => "authentication required or refused",
            Self::Verification => {
                "verification failed: wrong digest or signature, or a malicious archive; nothing unverified was written"
            }
            Self::Difference => {
                "a lock file does not match the configuration, or a check found other differences"
            }
            Self::NotFound => {
                "not found: no such provider, no version that matches the constraints, version denied, \
                 platform not published, or not available with `--offline`"
            }
            Self::Remote => "server unavailable after retries, or its response is invalid",
            Self::Interrupted => "interrupted",
        }
    }

    /// The exit status of the process.
    pub fn number(self) -> u8 {
        match self {
            Self::Local => 1,
            Self::Usage => 2,
            Self::Authentication => 4,
            Self::Verification => 10,
            Self::Difference => 11,
            Self::NotFound => 12,
            Self::Remote => 13,
            Self::Interrupted => 130,
        }
    }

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

    /// The exit code of a run with several failures: 10, 4, 12, 13, 11, 2, 1, in that order. An
    /// interruption comes first.
    pub fn most_severe(codes: impl IntoIterator<Item = Self>) -> Option<Self> {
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

        let seen: Vec<Self> = codes.into_iter().collect();
        ORDER.into_iter().find(|code| seen.contains(code))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_codes_are_listed_once_in_order() {
        let numbers = ErrorKind::ALL.map(ErrorKind::number);
        assert!(numbers.is_sorted_by(|a, b| a < b), "{numbers:?}");
        // A code missing from the list would also be missing from the manual.
        assert_eq!(ErrorKind::most_severe(ErrorKind::ALL), Some(ErrorKind::Interrupted));
    }

    #[test]
    fn most_severe_follows_the_documented_order() {
        use ErrorKind::{Authentication, Difference, Local, NotFound, Remote, Verification};

        assert_eq!(ErrorKind::most_severe([]), None);
        assert_eq!(ErrorKind::most_severe([Local, Difference, Remote]), Some(Remote));
        assert_eq!(ErrorKind::most_severe([Remote, NotFound]), Some(NotFound));
        assert_eq!(ErrorKind::most_severe([NotFound, Authentication]), Some(Authentication));
        assert_eq!(ErrorKind::most_severe([Authentication, Verification]), Some(Verification));
    }
}
