//! [`SourceAuthor`]: who has written the source of a module call.

/// Who wrote the source of a call. This decides whether it may name local paths and use the user's
/// logins (promises 5 and 6).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum SourceAuthor {
    /// The user, in a module on this machine's disk. Only such a source may name a local path.
    FirstParty,
    /// A package that the user has named, and the source is in the same organisation. It gets the
    /// user's logins.
    Organisation,
    /// Anybody else.
    ThirdParty,
}
