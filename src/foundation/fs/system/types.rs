//! Types in the signatures that `unix` and `windows` share.

/// The numbers that identify a file and its state; 0 where the system has none.
#[derive(Debug, Clone, Copy)]
pub(crate) struct FileIdentity {
    /// The number of the file on its file system.
    pub(crate) inode: u64,
    pub(crate) mode: u32,
    /// When anything about the file last changed, in nanoseconds since 1970; 0 if it has several
    /// hard links.
    pub(crate) changed_ns: i64,
}

/// Who can read a new file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ReadableBy {
    /// Everyone whom the umask allows: mode 0644.
    All,
    /// Only the owner: mode 0600.
    Owner,
}

/// What a file is opened for.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Access {
    /// Only to see that it exists.
    None,
    Read,
}
