//! The archive format of a module source (facts/modules 4.1). Only the URL determines it, never the
//! content.

use std::fmt;

use crate::address::Tool;

/// The archive formats of module packages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ModuleFormat {
    /// A `.zip` file.
    Zip,
    /// `tar.gz`, `tgz`
    TarGz,
    /// `tar.bz2`, `tar.tbz2`, `tbz2`
    TarBz2,
    /// `tar.xz`, `txz`
    TarXz,
}

/// The kind of content that the extension or the `archive` parameter of a URL declares.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UrlFormat {
    Archive(ModuleFormat),
    /// A single compressed file, which cannot be a module: `gz`, `bz2`, `xz`.
    SingleFile,
    /// Not an archive: a directory, or a page that redirects to the module.
    None,
}

/// The known extensions. The first match wins, so `tar.gz` comes before `gz`.
const EXTENSIONS: [(&str, UrlFormat); 11] = [
    ("tar.gz", UrlFormat::Archive(ModuleFormat::TarGz)),
    ("tar.bz2", UrlFormat::Archive(ModuleFormat::TarBz2)),
    ("tar.tbz2", UrlFormat::Archive(ModuleFormat::TarBz2)),
    ("tar.xz", UrlFormat::Archive(ModuleFormat::TarXz)),
    ("tgz", UrlFormat::Archive(ModuleFormat::TarGz)),
    ("tbz2", UrlFormat::Archive(ModuleFormat::TarBz2)),
    ("txz", UrlFormat::Archive(ModuleFormat::TarXz)),
    ("zip", UrlFormat::Archive(ModuleFormat::Zip)),
    ("gz", UrlFormat::SingleFile),
    ("bz2", UrlFormat::SingleFile),
    ("xz", UrlFormat::SingleFile),
];

/// The only archive extension that Terraform knows and OpenTofu does not.
const TERRAFORM_ONLY_EXTENSION: &str = "tbz2";

impl UrlFormat {
    /// Detects the format from a URL's `archive` parameter, or else from the extension of its path.
    pub fn detect(path: &str, archive: Option<&str>, tool: Tool) -> Self {
        let mut extensions = EXTENSIONS.iter().filter(|(extension, _)| {
            tool == Tool::Terraform || *extension != TERRAFORM_ONLY_EXTENSION
        });

        let entry = match archive.filter(|value| !value.is_empty()) {
            // Any value that is not an extension means no archive: `false` and `0`, but also `true`
            // and `ZIP`.
            Some(value) => extensions.find(|(extension, _)| *extension == value),
            None => extensions.find(|(extension, _)| {
                path.strip_suffix(extension).is_some_and(|before| before.ends_with('.'))
            }),
        };

        entry.map_or(Self::None, |(_, format)| *format)
    }
}

impl fmt::Display for ModuleFormat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Zip => "zip",
            Self::TarGz => "tar.gz",
            Self::TarBz2 => "tar.bz2",
            Self::TarXz => "tar.xz",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_extension_and_the_archive_parameter_decide() {
        use UrlFormat::{Archive, None as No, SingleFile};
        for (path, archive, tool, expected) in [
            ("/a.tar.gz", None, Tool::Tofu, Archive(ModuleFormat::TarGz)),
            ("/a.gz", None, Tool::Tofu, SingleFile),
            ("/a.tbz2", None, Tool::Terraform, Archive(ModuleFormat::TarBz2)),
            ("/a.tbz2", None, Tool::Tofu, No),
            ("/a.tar.tbz2", None, Tool::Tofu, Archive(ModuleFormat::TarBz2)),
            ("/azip", None, Tool::Tofu, No),
            ("/a.ZIP", None, Tool::Tofu, No),
            ("/a.tar.gz", Some("zip"), Tool::Tofu, Archive(ModuleFormat::Zip)),
            ("/a.zip", Some("false"), Tool::Tofu, No),
            ("/a.zip", Some("true"), Tool::Tofu, No),
            ("/a.tar", None, Tool::Tofu, No),
        ] {
            assert_eq!(UrlFormat::detect(path, archive, tool), expected, "{path} {archive:?}");
        }
    }
}
