//! `.netrc`: user names and passwords for package downloads (facts/providers 2.9).
//!
//! The file belongs to the user. Passwords are [`Secret`]s, and messages contain only the path of
//! the file, never its contents.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::config::{Environment, environment, home_dir};
use crate::disk::{self, DiskError};
use crate::failure::{Advice, ExitCode, Failure};
use crate::secret::{Secret, may_be_token};

/// Far more than any real file has.
const CAP: u64 = 1 << 20;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NetrcEntry {
    /// `HOST` or `HOST:PORT`, or `None` for the `default` entry.
    pub machine: Option<String>,
    /// May be empty.
    pub login: String,
    /// May be empty.
    pub password: Secret,
}

#[derive(Debug, thiserror::Error)]
pub enum NetrcError {
    #[error(transparent)]
    Disk(#[from] DiskError),
    /// Text that is not part of an entry. The tools refuse such files too.
    #[error("`{}` has an unexpected word in line {line}", path.display())]
    Malformed { path: PathBuf, line: usize },
}

impl Failure for NetrcError {
    fn advice(&self) -> Advice {
        match self {
            Self::Disk(error) => error.advice(),
            Self::Malformed { .. } => {
                ExitCode::Local.hint("write entries as `machine HOST login USER password PASSWORD`")
            }
        }
    }
}

/// Reads the file in `NETRC`, or `~/.netrc` (`_netrc` on Windows). A missing file has no entries.
pub fn read_netrc(environment: &Environment) -> Result<Vec<NetrcEntry>, NetrcError> {
    let named = environment.non_empty(environment::NETRC);
    read(named.map(PathBuf::from).or_else(|| home_file(environment)))
}

/// The entries that `git` may use. It always looks in the home directory. An invalid file is
/// treated as an entry for any host. So is a value that contains `default`, which git can take for the start of one.
pub fn netrc_of_git(environment: &Environment) -> Vec<NetrcEntry> {
    let found = text_of(home_file(environment).as_deref()).ok().and_then(|text| {
        let mut entries = parse(&text).ok()?;
        let is_host = |word: &str| {
            !word.contains('"') && entries.iter().any(|it| it.machine.as_deref() == Some(word))
        };
        let is_default = |word: &str| {
            let plain = word.replace('\\', "").to_ascii_lowercase();
            plain == "default" || (plain.contains("default") && !is_host(word))
        };
        let has_word = lines_of_git(&text).any(|line| line.split(is_gap).any(is_default));
        let is_hidden = has_word && entries.iter().all(|it| it.machine.is_some());
        entries.extend(is_hidden.then(|| entry(None)));
        Some(entries)
    });
    found.unwrap_or_else(|| vec![entry(None)])
}

/// All secrets that `git` may send from the file, however large or malformed it is.
pub fn netrc_secrets_of_git(environment: &Environment) -> Vec<Secret> {
    let file = home_file(environment).filter(|path| path.is_file());
    // Git cannot send what it cannot read either.
    let bytes = file.and_then(|path| disk::read_capped(&path, u64::from(u32::MAX)).ok());
    secrets_in(&String::from_utf8_lossy(&bytes.unwrap_or_default())).map(Secret::new).collect()
}

/// Each version of git has its own grammar. So all words and quoted texts count, except for keywords, hosts
/// and user names.
fn secrets_in(text: &str) -> impl Iterator<Item = String> {
    const KEYWORDS: [&str; 6] = ["account", "default", "login", "macdef", "machine", "password"];
    let (mut secrets, mut before) = (BTreeSet::new(), String::new());
    for line in lines_of_git(text) {
        let words = line.split(is_gap);
        for word in words.filter(|word| !word.is_empty()) {
            let is_name = before == "machine" || (before == "login" && !may_be_token(word));
            let is_password = before == "password";
            before = word.to_ascii_lowercase();
            if is_password || !(is_name || KEYWORDS.contains(&&*before)) {
                secrets.insert(word.to_owned());
            }
        }
        // A comment can end with any word.
        if line.contains('#') && before != "password" {
            before.clear();
        }
        let is_start =
            |at: &usize| *at == 0 || !line[..*at].ends_with(|c: char| c.is_ascii_graphic());
        let quotes = line.match_indices('"').map(|(at, _)| at).filter(is_start);
        secrets.extend(quotes.map(|at| unquoted(&line[at + 1..])));
    }
    secrets.into_iter()
}

/// The lines that some version of git may read.
fn lines_of_git(text: &str) -> impl Iterator<Item = &str> {
    /// Git may take the rest of a longer line for a new one.
    const LONG: usize = 255;
    text.lines().filter(|line| line.len() > LONG || !line.trim_ascii_start().starts_with('#'))
}

fn is_gap(c: char) -> bool {
    c == ' ' || c.is_ascii_control()
}

/// The text up to its closing quote, with the escapes of curl.
fn unquoted(text: &str) -> String {
    let mut rest = text.chars();
    let next = || match rest.next()? {
        '"' => None,
        '\\' => Some(match rest.next()? {
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            escaped => escaped,
        }),
        plain => Some(plain),
    };
    std::iter::from_fn(next).collect()
}

fn home_file(environment: &Environment) -> Option<PathBuf> {
    let name = if cfg!(windows) { "_netrc" } else { ".netrc" };
    Some(home_dir(environment)?.join(name))
}

fn read(path: Option<PathBuf>) -> Result<Vec<NetrcEntry>, NetrcError> {
    let text = text_of(path.as_deref())?;
    parse(&text).map_err(|line| NetrcError::Malformed { path: path.unwrap_or_default(), line })
}

fn text_of(path: Option<&Path>) -> Result<String, DiskError> {
    let bytes = path.filter(|path| path.is_file()).map(|path| disk::read_capped(path, CAP));
    Ok(String::from_utf8_lossy(&bytes.transpose()?.unwrap_or_default()).into_owned())
}

/// Parses the entries and skips macros. The error is the number of the first line with an
/// unexpected word.
fn parse(text: &str) -> Result<Vec<NetrcEntry>, usize> {
    let mut entries: Vec<NetrcEntry> = Vec::new();
    let mut words = words(text).into_iter();
    while let Some((line, word)) = words.next() {
        let mut value = || words.next().map(|(_, word)| word);
        match (word, entries.last_mut()) {
            ("machine", _) => entries.push(entry(value())),
            ("default", _) => entries.push(entry(None)),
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
    let (mut in_macro, mut is_value) = (false, false);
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

fn entry(machine: Option<&str>) -> NetrcEntry {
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
        let found: Vec<_> = parse(text)
            .unwrap()
            .into_iter()
            .map(|entry| (entry.machine, entry.login, entry.password.expose().to_owned()))
            .collect();
        let named = |machine: Option<&str>, login: &str, password: &str| {
            (machine.map(str::to_owned), login.to_owned(), password.to_owned())
        };
        let expected = [
            named(Some("a.example"), "u", "p"),
            named(Some("b.example:8443"), "v", "hunter2"),
            named(None, "anonymous", "me@"),
        ];
        assert_eq!(found, expected);
        let commented = parse("machine a password #p # of the CI\ndefault macdef m\nx").unwrap();
        assert_eq!((commented.len(), commented[0].password.expose()), (2, "#p"));
        assert_eq!(parse("\nlogin x password y"), Err(2));
        assert_eq!(parse("machine a login\n  garbage foo"), Err(2));
        assert!(!format!("{:?}", parse(text)).contains("hunter2"));
    }

    #[test]
    fn every_reading_of_a_password_is_known() {
        for (text, sent) in [
            ("MACHINE a PASSWORD\n\thunter2", "hunter2"),
            ("machine a password\nDefault", "Default"),
            ("machine a password first password second", "first"),
            (r#"machine a password "two \"words\"\t" login u"#, "two \"words\"\t"),
            (r#"machine a password "old""#, "\"old\""),
            ("garbage \"password\" a\u{a0}b", "a\u{a0}b"),
            ("machine a password # of this machine\nnew\x0bx", "new"),
        ] {
            assert!(secrets_in(text).any(|it| it == sent), "{text}");
        }
        assert!(secrets_in("# note\nmachine a login u password p").eq(["p"]));
    }

    #[cfg(unix)]
    #[test]
    fn git_takes_a_value_default_for_an_entry() {
        let home = tempfile::tempdir().unwrap();
        let environment = [("HOME".to_owned(), home.path().display().to_string())];
        let environment: Environment = environment.into_iter().collect();
        for (more, is_for_any_host) in [
            ("login default", true),
            ("account \"Default\"", true),
            ("account \"a\"default", true),
            ("account \"a\";default", true),
            ("machine default.example", false),
        ] {
            let text = format!("machine a {more} password p");
            std::fs::write(home.path().join(".netrc"), text).unwrap();
            let found = netrc_of_git(&environment).iter().any(|it| it.machine.is_none());
            assert_eq!(found, is_for_any_host, "{more}");
        }
    }

    #[test]
    fn variable_names_another_file_and_a_missing_one_has_no_entries() {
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
