//! The getter of a remote module source, which says how it is fetched.

use std::fmt;

/// The prefix of a source before `::`, or else the scheme of its URL (facts/modules 1.4).
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Getter {
    Http,
    Https,
    Git,
    Hg,
    S3,
    Gcs,
    /// An OCI registry. Only OpenTofu has this getter.
    Oci,
    File,
    /// A getter that neither tool has. The names are case-sensitive, so `GIT` is unknown, too.
    Unknown(String),
}

impl Getter {
    const KNOWN: [Self; 8] =
        [Self::Http, Self::Https, Self::Git, Self::Hg, Self::S3, Self::Gcs, Self::Oci, Self::File];

    /// The getter with this case-sensitive name, or else [`Self::Unknown`].
    pub fn from_name(name: &str) -> Self {
        let known = Self::KNOWN.into_iter().find(|getter| getter.name() == name);
        known.unwrap_or_else(|| Self::Unknown(name.to_owned()))
    }

    /// The name as written before `::`, e.g. `git`.
    pub fn name(&self) -> &str {
        match self {
            Self::Http => "http",
            Self::Https => "https",
            Self::Git => "git",
            Self::Hg => "hg",
            Self::S3 => "s3",
            Self::Gcs => "gcs",
            Self::Oci => "oci",
            Self::File => "file",
            Self::Unknown(name) => name,
        }
    }

    /// Whether the getter is `http` or `https`. Git over HTTP does not count.
    pub fn is_http(&self) -> bool {
        matches!(self, Self::Http | Self::Https)
    }
}

impl fmt::Display for Getter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// Splits `GETTER::REST`. The getter is compared later, with its case (facts/modules 1.4).
pub(crate) fn split_forced_getter(text: &str) -> (Option<&str>, &str) {
    match text.split_once("::") {
        Some((getter, rest))
            if !getter.is_empty()
                && !rest.is_empty()
                && getter.bytes().all(|byte| byte.is_ascii_alphanumeric()) =>
        {
            (Some(getter), rest)
        }
        _ => (None, text),
    }
}
