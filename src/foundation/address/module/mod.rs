//! Module source addresses.
//!
//! `source` classifies a `source` argument. `registry` parses registry addresses, `remote` everything
//! that a getter fetches, and `detect` expands shorthands such as `github.com/…`. `subdir` handles
//! `//SUBDIR`, and `call_key` names a module call. `source_id` is the identity of a source in the
//! module lock.

mod call_key;
mod detect;
mod registry;
mod remote;
mod repository;
mod source;
mod source_id;
mod subdir;

use crate::address::hostname::Hostname;
use crate::diagnostic::{Classification, Classify, ErrorKind, ParseError};

pub(crate) use call_key::identifier_length;
pub use call_key::{CallKey, is_identifier};
pub use registry::{ModuleAddr, ModulePattern};
pub use remote::{RefusedLocation, RemoteModule};
pub use repository::{short_repository, short_source};
pub use source::{ModuleSource, RegistryModule, SourceAuthor};
pub use source_id::ModuleSourceId;
pub use subdir::{
    OutsidePackageError, PackageSubdir, clean_path, join as join_subdir, split as split_subdir,
};

/// Why a text is not a module source. Each variant holds the text as given.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ModuleSourceError {
    #[error("the module source is empty")]
    Empty,
    #[error("`{0}` is not a module source; expected a local path, a registry address or a URL")]
    Unrecognised(String),
    #[error("module source `{0}` has a subdirectory outside its package")]
    SubdirOutside(String),
    #[error("module source `{0}` has `//` after `#`")]
    SubdirInFragment(String),
    #[error("module source `{text}` is malformed; expected {form}")]
    MalformedShorthand { text: String, form: &'static str },
    #[error("module source `{0}` is a short form with unusual characters or an empty query")]
    UnusualShorthand(String),
    #[error("`{0}` is not a module address; expected `[HOST/]NAMESPACE/NAME/SYSTEM`")]
    WrongPartCount(String),
    #[error("`{0}` is a local path, not an address in a module registry")]
    LocalPath(String),
    #[error("module address `{text}` does not begin with a host name")]
    InvalidHost { text: String, source: ParseError },
    /// The host name is in punycode, or looks like it.
    #[error("module address `{text}` begins with a punycode host name")]
    PunycodeHost { text: String, source: ParseError },
    #[error("module address `{text}` begins with `{host}`, which has no dot")]
    HostWithoutDot { text: String, host: String },
    #[error("module address `{text}` has the host `{host}`, which is not a module registry")]
    ReservedHost { text: String, host: Hostname },
    #[error("module address `{0}` has fewer than three parts after its host name")]
    TooFewAfterHost(String),
    #[error("module address `{text}` has the invalid namespace `{namespace}`")]
    InvalidNamespace { text: String, namespace: String },
    #[error("module address `{text}` has the invalid name `{name}`")]
    InvalidName { text: String, name: String },
    #[error("module address `{text}` has the invalid target system `{system}`")]
    InvalidTargetSystem { text: String, system: String },
    #[error("module address `{0}` has a query, which registry addresses cannot have")]
    HasQuery(String),
}

impl Classify for ModuleSourceError {
    fn classify(&self) -> Classification {
        match self {
            Self::Unrecognised(text) => ErrorKind::Usage.hint(unrecognised_hint(text)),
            Self::UnusualShorthand(_) => ErrorKind::Usage
                .hint("write the full URL, such as `git::https://github.com/OWNER/REPOSITORY.git`"),
            Self::SubdirInFragment(_) => {
                ErrorKind::Usage.hint("remove the fragment, or write its slashes as `%2F`")
            }
            Self::InvalidHost { source, .. } | Self::PunycodeHost { source, .. } => {
                source.classify()
            }
            Self::InvalidTargetSystem { .. } => ErrorKind::Usage
                .hint("use only lower-case letters and digits for the target system"),
            Self::InvalidNamespace { .. } | Self::InvalidName { .. } => ErrorKind::Usage.hint(
                "use only letters, digits, `-` and `_`, and begin and end with a letter or digit",
            ),
            Self::LocalPath(_) | Self::HasQuery(_) => ErrorKind::Usage
                .hint("remove the `version` argument; it is only for sources in a module registry"),
            Self::Empty
            | Self::SubdirOutside(_)
            | Self::MalformedShorthand { .. }
            | Self::WrongPartCount(_)
            | Self::HostWithoutDot { .. }
            | Self::ReservedHost { .. }
            | Self::TooFewAfterHost(_) => ErrorKind::Usage.into(),
        }
    }
}

fn unrecognised_hint(text: &str) -> String {
    if text.starts_with(char::is_whitespace) {
        return "remove the space at its start".to_owned();
    }
    if text.starts_with("gitlab.com/") {
        return format!("write it as `git::https://{text}.git`");
    }
    if text.contains([':', '@', '?']) {
        return "check it for a typo; a repository is written as `git::https://HOST/PATH`"
            .to_owned();
    }
    format!("for a directory next to the calling module, write `./{text}`")
}
