//! SHA256SUMS documents: the signed list of a version's archives (facts/providers 3.2, 3.3).
//!
//! The document may be hostile and is read before its signature is checked. Attacks and defences:
//!
//! - *Two lines for one file*, one of them wrong: the first line counts, as in the tools, so both
//!   get the same result.
//! - *The line of another version, platform or product instead of the package's*, selected by the
//!   registry's file name: the name must match the package, or an old signed release could pass as
//!   a new one (promise 3).
//! - *A name that only looks like the right one* (`*name`, `./name`, other case): the registry's
//!   name selects a line byte by byte, as in the tools, and is never used as a path.
//! - *Malformed lines among valid ones*, to add hashes: the list as a whole then gives no hashes.
//! - *A blank line*, which crashes the tools: skipped.
//! - *A line over 64 KiB*, at which the tools silently stop reading: treated as malformed.
//! - *Megabytes of tiny lines*, which would take much more memory than the document: lines beyond
//!   [`MAX_LINES`] are treated as malformed.

use std::collections::BTreeMap;
use std::str;

use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::{Classification, Classify, ErrorKind};
use provender_foundation::hash::{PackageHash, Sha256Digest};

const MAX_LINE_LEN: usize = 64 * 1024;

/// The limit on the lines of a document: about as many valid lines as fit into
/// [`Shasums::MAX_BYTES`].
const MAX_LINES: usize = 4096;

/// A parsed SHA256SUMS document, with lines of the form `DIGEST  FILENAME`. Parsing it says nothing
/// about its signature.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Shasums {
    /// Maps each file name to the first line that lists it.
    files: BTreeMap<Box<[u8]>, ShasumsLine>,
    /// The digests of all lines in order; `None` if any line is malformed.
    digests: Option<Vec<Sha256Digest>>,
}

/// The line of one file.
#[derive(Debug, Clone, PartialEq, Eq)]
struct ShasumsLine {
    /// The position among the lines that are not blank, from 0.
    number: usize,
    /// The first field as a digest, or as text if it is not one.
    digest: Result<Sha256Digest, Box<str>>,
}

/// The file names that a source may use for a package.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum FilenamePolicy {
    /// Only names that match the package.
    #[default]
    MustMatch,
    /// Any name that does not stand for another package, if the document has none that matches the
    /// package (`--trust-filenames`).
    Any,
}

impl Shasums {
    /// The maximum size of a document or its signature in bytes. A version has at most a few dozen
    /// packages, and a line takes about 130 bytes.
    pub const MAX_BYTES: u64 = 256 << 10;

    /// Reads a document. This never fails: an invalid line is only reported when it is needed.
    ///
    /// Fields are separated by any amount of whitespace, so tabs, carriage returns, additional
    /// columns and a missing final line break are harmless.
    pub fn parse(document: &[u8]) -> Self {
        let mut sums = Self { files: BTreeMap::new(), digests: Some(Vec::new()) };
        let lines = document.split(|byte| *byte == b'\n');
        for (number, line) in
            lines.filter(|line| !line.iter().all(|byte| is_blank(*byte))).enumerate()
        {
            if number == MAX_LINES {
                sums.digests = None;
                break;
            }
            sums.add_line(number, line);
        }

        sums
    }

    fn add_line(&mut self, number: usize, line: &[u8]) {
        let mut fields = line.split(|byte| is_blank(*byte)).filter(|field| !field.is_empty());
        let first = fields.next().unwrap_or_default();
        let digest = str::from_utf8(first).ok().and_then(|text| text.parse().ok());
        let name = fields.next();

        // One malformed line discards the list of digests, but files can still be looked up.
        let is_well_formed = name.is_some() && line.len() <= MAX_LINE_LEN;
        match (&mut self.digests, digest) {
            (Some(digests), Some(digest)) if is_well_formed => digests.push(digest),
            (digests, _) => *digests = None,
        }

        if let Some(name) = name.filter(|name| !self.files.contains_key(*name)) {
            let digest = digest.ok_or_else(|| shorten(&String::from_utf8_lossy(first)).into());
            self.files.insert(name.into(), ShasumsLine { number, digest });
        }
    }

    /// The digest of the package that its source calls `filename`.
    ///
    /// Fails if `policy` refuses the name, or if the document has no valid digest for it.
    pub fn digest_for(
        &self,
        id: &PackageId,
        filename: &str,
        policy: FilenamePolicy,
    ) -> Result<Sha256Digest, ShasumsError> {
        let is_allowed = id.matches_filename(filename)
            || (policy == FilenamePolicy::Any
                && !id.is_filename_of_other_package(filename)
                && self.find_package_digest(id).is_none());
        if is_allowed {
            return self.file_digest(filename);
        }

        let filename = filename.to_owned();
        Err(ShasumsError::FilenameMismatch { filename, expected: id.archive_name() })
    }

    /// The digest of the file with the canonical name, or else of the first whose name matches the
    /// package.
    pub fn find_package_digest(&self, id: &PackageId) -> Option<Sha256Digest> {
        let is_match =
            |name: &[u8]| str::from_utf8(name).is_ok_and(|name| id.matches_filename(name));
        let lines = self.files.iter().filter(|(name, _)| is_match(name)).map(|(_, line)| line);

        let canonical = self.files.get(id.archive_name().as_bytes());
        canonical.or_else(|| lines.min_by_key(|line| line.number))?.digest.as_ref().ok().copied()
    }

    /// The digest of `filename`, from the first line with exactly this name.
    ///
    /// Fails if no line has this name, or its digest is not 64 hex digits.
    pub fn file_digest(&self, filename: &str) -> Result<Sha256Digest, ShasumsError> {
        match self.files.get(filename.as_bytes()).map(|line| &line.digest) {
            Some(Ok(digest)) => Ok(*digest),
            Some(Err(text)) => Err(ShasumsError::InvalidDigest {
                filename: filename.to_owned(),
                text: text.to_string(),
            }),
            None => Err(ShasumsError::NotListed { filename: filename.to_owned() }),
        }
    }

    /// The digests of all files by name, as returned by [`Self::file_digest`].
    pub fn digests(&self) -> BTreeMap<&[u8], Sha256Digest> {
        let files = self.files.iter();
        files.filter_map(|(name, line)| Some((&**name, *line.digest.as_ref().ok()?))).collect()
    }

    /// Whether the document lists only one file. Other platforms may then have their own documents.
    pub fn has_single_file(&self) -> bool {
        self.digests.as_ref().is_some_and(|digests| digests.len() == 1)
    }

    /// The `zh:` hashes of all lines in order, whatever their file names. `None` if any line is
    /// malformed, because then the list as a whole is not trusted (facts/providers 3.3).
    pub fn package_hashes(&self) -> Option<Vec<PackageHash>> {
        Some(self.digests.as_ref()?.iter().copied().map(PackageHash::zh).collect())
    }
}

/// The whitespace between fields. Lines have already been split.
fn is_blank(byte: u8) -> bool {
    byte.is_ascii_whitespace() || byte == b'\x0b'
}

/// Shortens an invalid digest, for messages.
fn shorten(text: &str) -> String {
    const MAX_LEN: usize = 80;
    match text.char_indices().nth(MAX_LEN) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// Why a document has no valid digest for a file.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ShasumsError {
    #[error("the SHA256SUMS document does not list `{}`", filename.escape_debug())]
    NotListed { filename: String },
    #[error("the source calls the archive `{}`, which does not match this package; expected `{expected}`", filename.escape_debug())]
    FilenameMismatch {
        /// The name that the source uses.
        filename: String,
        /// The canonical name.
        expected: String,
    },
    #[error("the SHA256SUMS document has `{text}` for `{filename}`, which is not a SHA-256 digest")]
    InvalidDigest {
        filename: String,
        /// The invalid digest, shortened.
        text: String,
    },
}

impl Classify for ShasumsError {
    fn classify(&self) -> Classification {
        ErrorKind::Verification.hint(match self {
            Self::FilenameMismatch { .. } => {
                "this may be an old release that was published as a new version; if the publisher confirms the name, `--trust-filenames` accepts it, unless the release also has the expected file"
            }
            Self::NotListed { .. } | Self::InvalidDigest { .. } => {
                "the source contradicts itself; report this to its operator"
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONE: &str = "71b8d997a1e5253c03a5ded749434bac74dce505c5e58da43d56efc29d2dd9eb";
    const TWO: &str = "910ffa97533fd464030d1af10311d1f027f3249f992d3925010c3f9cefa63a49";

    fn shasums(text: &str) -> Shasums {
        Shasums::parse(text.as_bytes())
    }

    #[test]
    fn first_of_two_lines_for_one_file_decides() {
        let document = shasums(&format!("{ONE}  a.zip\n{TWO}  a.zip\n"));
        assert_eq!(document.file_digest("a.zip"), Ok(ONE.parse().unwrap()));
        let first = [(&b"a.zip"[..], ONE.parse().unwrap())];
        assert_eq!(document.digests(), first.into_iter().collect());
    }

    #[test]
    fn names_that_only_look_alike_do_not_count() {
        let document =
            shasums(&format!("{ONE} *a.zip\n{ONE}  ./a.zip\n{ONE}  A.zip\n{ONE}  a.zip.sig\n"));

        let error = document.file_digest("a.zip").unwrap_err();
        let message = "the SHA256SUMS document does not list `a.zip`";
        assert_eq!(error.to_string(), message);
    }

    #[test]
    fn old_release_does_not_pass_as_a_new_version() {
        let package = |version: &str| PackageId {
            addr: provender_foundation::address::ProviderAddr::parse_canonical(
                "example.com/acme/net",
            )
            .unwrap(),
            version: version.parse().unwrap(),
            platform: "linux_amd64".parse().unwrap(),
        };
        let name = package("1.0.0").archive_name();
        let document = shasums(&format!("{ONE}  {name}\n{TWO}  renamed.zip\n"));
        let old = package("1.0.0");
        let new = package("2.0.0");
        let digest = |id, name, policy| document.digest_for(id, name, policy).ok();
        let one = ONE.parse().ok();
        let two = TWO.parse().ok();

        assert_eq!(digest(&old, &name, FilenamePolicy::MustMatch), one);
        assert_eq!(digest(&new, &name, FilenamePolicy::MustMatch), None);
        assert_eq!(digest(&new, "renamed.zip", FilenamePolicy::MustMatch), None);
        assert_eq!(digest(&new, "renamed.zip", FilenamePolicy::Any), two);
        // The document has the right name, so no other one is accepted.
        assert_eq!(digest(&old, "renamed.zip", FilenamePolicy::Any), None);
    }

    #[test]
    fn one_malformed_line_invalidates_all_hashes() {
        let good = format!("{ONE}  a.zip\n");
        assert_eq!(shasums(&good).package_hashes().map(|hashes| hashes.len()), Some(1));

        for bad in ["# comment", "abcd b.zip", ONE, &format!("{TWO}0 b.zip")] {
            let document = shasums(&format!("{good}{bad}\n"));
            assert_eq!(document.package_hashes(), None, "{bad}");
            assert!(document.file_digest("a.zip").is_ok(), "{bad}");
        }
    }

    #[test]
    fn blank_lines_are_skipped() {
        let document = shasums(&format!("\n{ONE}  a.zip\r\n \t\r\n\n{TWO}\tb.zip"));
        let hashes = document.package_hashes().unwrap();
        let texts: Vec<&str> = hashes.iter().map(PackageHash::as_str).collect();

        assert_eq!(texts, [format!("zh:{ONE}"), format!("zh:{TWO}")]);
        assert_eq!(shasums("").package_hashes(), Some(Vec::new()));
    }

    #[test]
    fn tiny_lines_do_not_fill_the_memory() {
        let mut lines = vec![format!("{ONE}  a.zip")];
        lines.extend((0..2 * MAX_LINES).map(|number| format!("a {number}")));
        let document = shasums(&lines.join("\n"));

        assert_eq!(document.files.len(), MAX_LINES);
        assert_eq!(document.package_hashes(), None);
        assert!(document.file_digest("a.zip").is_ok());
    }

    #[test]
    fn overlong_line_invalidates_all_hashes() {
        let document = shasums(&format!("{ONE}  a.zip{}\n", " x".repeat(MAX_LINE_LEN)));
        assert_eq!(document.package_hashes(), None);
        assert!(document.file_digest("a.zip").is_ok());
    }

    #[test]
    fn binary_garbage_gives_a_short_error() {
        let mut document = vec![0xff; 10_000];
        document.extend_from_slice(b"  a.zip\n");

        let error = Shasums::parse(&document).file_digest("a.zip").unwrap_err();
        assert!(error.to_string().len() < 500, "{error}");
    }
}
