//! The exit code for each kind of error.

use provender_foundation::diagnostic::ErrorKind;

/// The exit code of a run whose most severe error has this `kind`. Scripts rely on the numbers.
pub fn exit_code(kind: ErrorKind) -> u8 {
    match kind {
        ErrorKind::Local => 1,
        ErrorKind::Usage => 2,
        ErrorKind::Authentication => 4,
        ErrorKind::Verification => 10,
        ErrorKind::Difference => 11,
        ErrorKind::NotFound | ErrorKind::Denied => 12,
        ErrorKind::Remote => 13,
        ErrorKind::Interrupted => 130,
    }
}

/// The description of the exit code for `kind` in the manual.
pub fn exit_code_meaning(kind: ErrorKind) -> &'static str {
    match kind {
        ErrorKind::Local => "local error: I/O, unreadable configuration or lock file, a bug",
        ErrorKind::Usage => "invalid command line or project file",
        ErrorKind::Authentication => "authentication required or refused",
        ErrorKind::Verification => {
            "verification failed: wrong digest or signature, or a malicious archive; nothing unverified was written"
        }
        ErrorKind::Difference => {
            "a lock file does not match the configuration, or a check found other differences"
        }
        ErrorKind::NotFound | ErrorKind::Denied => {
            "not found: no such provider, no version that matches the constraints, version denied, \
             platform not published, or not available with `--offline`"
        }
        ErrorKind::Remote => "server unavailable after retries, or its response is invalid",
        ErrorKind::Interrupted => "interrupted",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_codes_are_listed_once_in_order() {
        assert_eq!(ErrorKind::ALL.map(exit_code), [1, 2, 4, 10, 11, 12, 13, 130]);
    }
}
