//! Why a package must be signed although its source would accept it without a signature.

use std::fmt;

use crate::version::Version;

/// The reason for rejecting an unsigned package, which selects the message and the hint.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SignatureRequirement {
    /// `--require-signature`.
    Flag,
    /// The provider is known to be signed, according to `--keys` or this machine, or OpenTofu's
    /// setting requires a signature.
    KnownSigned,
    /// This version in the mirror is signed. That signature may not be the publisher's.
    SignedInMirror(Version),
}

impl SignatureRequirement {
    pub(crate) fn hint(&self) -> &'static str {
        match self {
            Self::Flag => "leave out `--require-signature` if checksums are enough",
            Self::KnownSigned => {
                "use a source that passes the signature on; if the registry itself no longer has one, ask the publisher why"
            }
            Self::SignedInMirror(_) => {
                "use a source that passes the signature on; if the publisher has never signed, somebody has changed the mirror: delete that version with its directory in `records`"
            }
        }
    }
}

impl fmt::Display for SignatureRequirement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Flag => f.write_str("`--require-signature` is set"),
            Self::KnownSigned => f.write_str("packages of this provider must be signed"),
            Self::SignedInMirror(version) => {
                write!(f, "it must be signed because version {version} in the mirror is")
            }
        }
    }
}
