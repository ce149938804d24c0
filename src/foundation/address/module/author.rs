//! [`SourceAuthor`]: who has written the source of a module call.

/// Who wrote the source of a module call. This decides whether the source may name local paths and
/// use the user's credentials. With either, a third party's module could get private code copied
/// into a mirror (promises 5 and 6).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum SourceAuthor {
    /// The user, in a module on this machine's disk. Only such a source may name a local path.
    FirstParty,
    /// A package that the user has named calls a source in its own organisation. The download may
    /// use the user's credentials.
    Organisation,
    /// The source is in any other downloaded package, and is not trusted.
    ThirdParty,
}
