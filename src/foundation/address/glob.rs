//! Compiles the globs of directory patterns and path patterns.

use globset::GlobBuilder;
use regex::bytes::{Regex, RegexBuilder};

/// Compiles a glob for paths with `/` between their parts. `*` stays within one part.
///
/// Fails if `text` is not a valid glob, or is too complex. The error is a reason for use after a
/// colon.
pub(super) fn compile_glob(text: &str) -> Result<Regex, String> {
    let glob = GlobBuilder::new(text).literal_separator(true).build();
    let glob = glob.map_err(|error| error.kind().to_string())?;

    // Neither matcher of `globset` suits untrusted text. `GlobMatcher` panics if the regex exceeds
    // a limit, and `GlobSet` takes quadratic time to compile a long literal.
    let regex = RegexBuilder::new(glob.regex()).dot_matches_new_line(true).build();
    regex.map_err(|_| "it is too large or nested too deeply".to_owned())
}
