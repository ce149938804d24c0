//! Makes output reproducible by replacing paths, ports, durations and error numbers with
//! placeholders.

use std::path::{MAIN_SEPARATOR, Path};

/// The hosts of the test servers, as they appear before a port.
const LOOPBACK: [&str; 2] = ["localhost:", "127.0.0.1:"];

/// Replacements, applied in the order added, before ports become `[PORT]`.
#[derive(Clone, Debug, Default)]
pub struct Filters(Vec<(String, String)>);

impl Filters {
    /// Replaces `text` by `placeholder`.
    pub fn add(&mut self, text: &str, placeholder: &str) {
        self.0.push((text.to_owned(), placeholder.to_owned()));
    }

    /// Replaces a path by `placeholder`, as given and with its links resolved.
    pub fn add_path(&mut self, path: &Path, placeholder: &str) {
        if let Ok(resolved) = path.canonicalize() {
            self.add(&resolved.to_string_lossy(), placeholder);
        }
        self.add(&path.to_string_lossy(), placeholder);
        for separator in ["/", r"\\"] {
            self.add(&path.to_string_lossy().replace(MAIN_SEPARATOR, separator), placeholder);
        }
    }

    /// `text` with everything replaced.
    pub fn apply(&self, text: &str) -> String {
        let text = self.0.iter().fold(text.to_owned(), |text, (from, to)| text.replace(from, to));
        let text = without_usual_platform(&without_durations(&with_slashes(text)));
        let text = without_numbers(&text, "(os error ", "[ERRNO]");
        LOOPBACK.iter().fold(text, |text, name| without_numbers(&text, name, "[PORT]"))
    }
}

/// `text` with `/` in its paths. JSON keeps its escapes, and has two backslashes for a separator.
fn with_slashes(text: String) -> String {
    if MAIN_SEPARATOR == '/' {
        text
    } else if text.starts_with('{') {
        text.replace(r"\\", "/")
    } else {
        text.replace(MAIN_SEPARATOR, "/")
    }
}

/// `text` with its lines of changes as a machine with the tests' usual platform prints them. The
/// program names a platform only if it is not its own.
fn without_usual_platform(text: &str) -> String {
    let filter = |line: &str| {
        if line.starts_with(['+', '-', '~']) {
            line.replace(" (linux_amd64)", "").replace("(linux_amd64; ", "(")
        } else {
            line.to_owned()
        }
    };
    text.split_inclusive('\n').map(filter).collect()
}

/// `text` with the time of each summary, such as `in 0.9 s`, replaced by `in [TIME]`.
fn without_durations(text: &str) -> String {
    let mut pieces = text.split(" in ");
    let mut filtered = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let rest =
            piece.trim_start_matches(|letter: char| letter.is_ascii_digit() || letter == '.');
        let has_number = rest.len() < piece.len();

        filtered.push_str(" in ");
        match rest.strip_prefix(" s") {
            Some(rest) if has_number => filtered.extend(["[TIME]", rest]),
            _ => filtered.push_str(piece),
        }
    }

    filtered
}

/// `text` with the digits after each `name` replaced by `placeholder`.
fn without_numbers(text: &str, name: &str, placeholder: &str) -> String {
    let mut pieces = text.split(name);
    let mut filtered = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let rest = piece.trim_start_matches(|letter: char| letter.is_ascii_digit());
        filtered.push_str(name);
        filtered.push_str(if rest.len() == piece.len() { "" } else { placeholder });
        filtered.push_str(rest);
    }

    filtered
}
