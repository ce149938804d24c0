//! Platforms: an operating system and an architecture, e.g. `linux_amd64` (facts/providers 12.8).
//!
//! Registries list platforms, and mirrors name directories after them, so a hostile name could try
//! to leave its directory. Each part therefore has only ASCII letters, digits and hyphens, and
//! begins with a letter or digit. That rules out separators, drives, parent directories, and names
//! such as `a.html`, which a web server would serve as a page.

use std::env::consts;
use std::fmt;
use std::str::FromStr;
use std::sync::{Arc, LazyLock};

use crate::diagnostic::ParseError;
use crate::macros::{deserialize_from_string, serialize_as_string};

/// An operating system and an architecture, in Go's names. `Display` prints exactly the text that
/// was parsed.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Platform(Arc<OsArch>);

#[derive(Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
struct OsArch {
    os: String,
    arch: String,
}

static COMMON: LazyLock<[(&str, Platform); 6]> = LazyLock::new(|| {
    let names = [
        ("linux_amd64", "linux", "amd64"),
        ("linux_arm64", "linux", "arm64"),
        ("darwin_amd64", "darwin", "amd64"),
        ("darwin_arm64", "darwin", "arm64"),
        ("windows_amd64", "windows", "amd64"),
        ("windows_386", "windows", "386"),
    ];
    names.map(|(name, os, arch)| (name, Platform::new(os, arch)))
});

/// The values of `GOOS`.
const GO_SYSTEMS: &[&str] = &[
    "aix",
    "android",
    "darwin",
    "dragonfly",
    "freebsd",
    "illumos",
    "ios",
    "js",
    "linux",
    "netbsd",
    "openbsd",
    "plan9",
    "solaris",
    "wasip1",
    "windows",
    "zos",
];

/// The values of `GOARCH`.
const GO_ARCHITECTURES: &[&str] = &[
    "386", "amd64", "arm", "arm64", "loong64", "mips", "mips64", "mips64le", "mipsle", "ppc64",
    "ppc64le", "riscv64", "s390x", "wasm",
];

impl Platform {
    fn new(os: &str, arch: &str) -> Self {
        Self(Arc::new(OsArch { os: os.to_owned(), arch: arch.to_owned() }))
    }

    fn split(text: &str) -> Option<Self> {
        let (os, arch) = text.split_once('_')?;
        (is_valid_part(os) && is_valid_part(arch)).then(|| Self::new(os, arch))
    }

    /// The operating system, e.g. `linux`, `darwin` or `windows`.
    pub fn os(&self) -> &str {
        &self.0.os
    }

    /// The architecture, e.g. `amd64` or `arm64`.
    pub fn arch(&self) -> &str {
        &self.0.arch
    }

    /// Whether Go knows both names. Any other platform is probably misspelled.
    pub fn has_go_names(&self) -> bool {
        GO_SYSTEMS.contains(&self.os()) && GO_ARCHITECTURES.contains(&self.arch())
    }

    /// Parses a command-line argument.
    ///
    /// Fails if it is not `OS_ARCH`, or if the system is `macos`, whose packages are published as
    /// `darwin`.
    pub fn parse_argument(text: &str) -> Result<Self, ParseError> {
        let platform: Self = text.parse()?;
        let is_known = go_os(platform.os()) == platform.os();
        if is_known { Ok(platform) } else { Err(invalid(text)) }
    }

    /// The platform this program was built for.
    pub fn current() -> Self {
        Self::new(go_os(consts::OS), go_arch(consts::ARCH))
    }
}

/// Go's name for an operating system that Rust calls `name`.
fn go_os(name: &str) -> &str {
    match name {
        "macos" => "darwin",
        other => other,
    }
}

/// Go's name for an architecture that Rust calls `name`.
fn go_arch(name: &str) -> &str {
    let is_little_endian = cfg!(target_endian = "little");
    match name {
        "x86_64" => "amd64",
        "x86" => "386",
        "aarch64" => "arm64",
        "loongarch64" => "loong64",
        "powerpc64" if is_little_endian => "ppc64le",
        "powerpc64" => "ppc64",
        "mips" if is_little_endian => "mipsle",
        "mips64" if is_little_endian => "mips64le",
        other => other,
    }
}

impl FromStr for Platform {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        // Version lists and mirrors repeat the same platforms thousands of times.
        if let Some((_, known)) = COMMON.iter().find(|(name, _)| *name == text) {
            return Ok(known.clone());
        }

        Self::split(text).ok_or_else(|| invalid(text))
    }
}

fn is_valid_part(part: &str) -> bool {
    part.starts_with(|c: char| c.is_ascii_alphanumeric())
        && part.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
}

impl fmt::Display for Platform {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}_{}", self.os(), self.arch())
    }
}

serialize_as_string!(Platform);
deserialize_from_string!(Platform);

/// The error for a text that is not of the form `OS_ARCH`.
fn invalid(text: &str) -> ParseError {
    let message = format!("`{text}` is not a platform; expected OS_ARCH, e.g. `linux_amd64`");
    if text == "*" || text.eq_ignore_ascii_case("all") {
        return ParseError::new(message).hint(
            "list each platform that you use; only `provender mirror --platform all` takes every published one",
        );
    }

    let guess = Platform::split(&text.trim().to_ascii_lowercase().replace(['/', '-'], "_"));
    let guess = guess.map(|platform| Platform::new(go_os(platform.os()), platform.arch()));
    let example = guess.unwrap_or_else(Platform::current);
    ParseError::new(message).hint(format!("try `{example}`"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::diagnostic::Classify as _;

    #[test]
    fn platforms_parse_and_print_the_same() {
        for text in ["linux_amd64", "darwin_arm64", "Windows_386", "linux_arm64-v8"] {
            assert_eq!(text.parse::<Platform>().unwrap().to_string(), text);
        }
    }

    #[test]
    fn names_of_other_systems_get_a_hint() {
        for (text, hint) in
            [("macos_arm64", "try `darwin_arm64`"), ("Linux/amd64", "try `linux_amd64`")]
        {
            assert_eq!(Platform::parse_argument(text).unwrap_err().hints(), [hint]);
        }
        assert!(Platform::parse_argument("darwin_arm64").is_ok());
    }

    #[test]
    fn hint_for_all_platforms_names_the_option_of_mirror() {
        for text in ["all", "ALL", "*"] {
            let hint = Platform::parse_argument(text).unwrap_err().hints()[0].plain_text().unwrap();
            assert!(hint.contains("`provender mirror --platform all`"), "{hint}");
        }
    }

    #[test]
    fn refuses_other_shapes() {
        for text in ["", "linux", "_amd64", "linux_", "linux_x86_64", "linux amd64", " linux_amd64"]
        {
            assert!(text.parse::<Platform>().is_err(), "{text:?}");
        }
    }

    #[test]
    fn refuses_platforms_that_would_leave_their_directory() {
        for text in ["../x_amd64", ".._amd64", "a_b/../c", "a\\b_c", "c:_x", "a_b\0", "a_\u{2025}"]
        {
            assert!(text.parse::<Platform>().is_err(), "{text:?}");
        }
    }

    #[test]
    fn refuses_platforms_with_a_file_extension() {
        assert!("linux_a.html".parse::<Platform>().is_err());
    }

    #[test]
    fn current_platform_is_valid() {
        let current = Platform::current();
        assert_eq!(current.to_string().parse(), Ok(current));
        assert_eq!((go_os("macos"), go_arch("x86_64")), ("darwin", "amd64"));
    }

    #[test]
    fn hint_shows_the_likely_spelling() {
        assert_eq!(invalid("Linux/AMD64").hints(), ["try `linux_amd64`"]);
    }
}
