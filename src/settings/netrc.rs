//! `.netrc`: user names and passwords for package downloads (facts/providers 2.9).
//!
//! The file belongs to the user. Passwords are [`Secret`]s, and messages contain only the path of
//! the file, never its contents.

use std::path::{Path, PathBuf};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::fs::{self, DiskError};
use provender_foundation::secret::Secret;

use crate::environment;
use crate::environment::Environment;
use crate::user_dirs::home_dir;

/// The maximum size of a `.netrc` file, far more than any real file has.
const MAX_FILE_BYTES: u64 = 1 << 20;

/// A `machine` or `default` entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NetrcEntry {
    /// `HOST` or `HOST:PORT`, or `None` for the `default` entry.
    pub machine: Option<String>,
    /// The user name; empty if the entry has none.
    pub login: String,
    /// The password; empty if the entry has none.
    pub password: Secret,
}

/// Reads the file in `NETRC`, or `~/.netrc` (`_netrc` on Windows). A missing file has no entries.
///
/// Fails if the file is unreadable or has an unknown keyword.
pub fn read_netrc(environment: &Environment) -> Result<Vec<NetrcEntry>, Diagnostic> {
    let explicit = environment.non_empty(environment::NETRC);
    read(explicit.map(PathBuf::from).or_else(|| default_netrc_path(environment)))
}

/// The passwords that `git` may send, from the file in the home directory.
pub fn netrc_passwords(environment: &Environment) -> Vec<Secret> {
    // Git accepts files that the tools refuse, so this does not parse entries.
    let text = read_text(default_netrc_path(environment).as_deref()).unwrap_or_default();
    let words = || text.split_whitespace();
    let passwords = words().zip(words().skip(1)).filter(|(keyword, _)| *keyword == "password");
    passwords.map(|(_, password)| Secret::new(password.trim_matches('"'))).collect()
}

fn default_netrc_path(environment: &Environment) -> Option<PathBuf> {
    let name = if cfg!(windows) { "_netrc" } else { ".netrc" };
    Some(home_dir(environment)?.join(name))
}

fn read(path: Option<PathBuf>) -> Result<Vec<NetrcEntry>, Diagnostic> {
    let text = read_text(path.as_deref())?;
    parse(&text).map_err(|line| {
        // The tools refuse such files too.
        let path = path.unwrap_or_default();
        ErrorKind::Local
            .error(format!("`{}` has an unexpected word in line {line}", path.user_display()))
            .hint("write entries as `machine HOST login USER password PASSWORD`")
    })
}

fn read_text(path: Option<&Path>) -> Result<String, DiskError> {
    let Some(path) = path.filter(|path| path.is_file()) else {
        return Ok(String::new());
    };

    let bytes = fs::read_capped(path, MAX_FILE_BYTES)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// Parses the entries and skips macros. The error is the number of the first line with an
/// unexpected word.
fn parse(text: &str) -> Result<Vec<NetrcEntry>, usize> {
    let mut entries: Vec<NetrcEntry> = Vec::new();
    let mut words = words(text).into_iter();
    while let Some((line, word)) = words.next() {
        let mut value = || words.next().map(|(_, word)| word);
        match (word, entries.last_mut()) {
            ("machine", _) => entries.push(new_entry(value())),
            ("default", _) => entries.push(new_entry(None)),
            ("login", Some(entry)) => value().unwrap_or_default().clone_into(&mut entry.login),
            ("password", Some(entry)) => entry.password = Secret::new(value().unwrap_or_default()),
            ("account", Some(_)) => drop(value()),
            _ => return Err(line),
        }
    }

    Ok(entries)
}

/// The words outside of macros and comments, with their line numbers.
fn words(text: &str) -> Vec<(usize, &str)> {
    let mut in_macro = false;
    let mut is_value = false;
    let mut words = Vec::new();
    for (number, line) in (1..).zip(text.lines()) {
        if in_macro {
            in_macro = !line.trim().is_empty();
            continue;
        }

        for word in line.split_whitespace() {
            // A password may start with `#`.
            if !is_value && (word.starts_with('#') || word == "macdef") {
                in_macro = word == "macdef";
                break;
            }

            words.push((number, word));
            is_value = !is_value && word != "default";
        }
    }

    words
}

fn new_entry(machine: Option<&str>) -> NetrcEntry {
    NetrcEntry {
        machine: machine.map(str::to_owned),
        login: String::new(),
        password: Secret::new(""),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_are_read_in_any_layout() {
        let text = "# machine x\nmachine a.example login u password p\nmachine b.example:8443\n  login\n v\n  account z\n  password hunter2\nmacdef init\nmachine no.example login x\n\ndefault login anonymous password me@\n";
        let entries: Vec<_> = parse(text)
            .unwrap()
            .into_iter()
            .map(|entry| (entry.machine, entry.login, entry.password.expose().to_owned()))
            .collect();

        let row = |machine: Option<&str>, login: &str, password: &str| {
            (machine.map(str::to_owned), login.to_owned(), password.to_owned())
        };
        let expected = [
            row(Some("a.example"), "u", "p"),
            row(Some("b.example:8443"), "v", "hunter2"),
            row(None, "anonymous", "me@"),
        ];
        assert_eq!(entries, expected);

        let commented = parse("machine a password #p # of the CI\ndefault macdef m\nx").unwrap();
        assert_eq!((commented.len(), commented[0].password.expose()), (2, "#p"));

        assert_eq!(parse("\nlogin x password y"), Err(2));
        assert_eq!(parse("machine a login\n  garbage foo"), Err(2));
        assert!(!format!("{:?}", parse(text)).contains("hunter2"));
    }

    #[test]
    fn netrc_variable_selects_the_file_which_may_be_missing() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("mine");
        let environment = |path: &Path| {
            [("NETRC".to_owned(), path.display().to_string())].into_iter().collect::<Environment>()
        };
        assert_eq!(read_netrc(&environment(&path)).unwrap(), []);

        std::fs::write(&path, "machine a login b").unwrap();
        assert_eq!(read_netrc(&environment(&path)).unwrap().len(), 1);
    }
}
