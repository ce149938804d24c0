//! A file that redirects the browser to a URL which other users of the machine must not see.

use std::ffi::{OsStr, OsString};
use std::io::{self, Write};
use std::path::PathBuf;

use tempfile::{Builder, NamedTempFile};
use url::Url;

use super::page::escape;
use crate::config::{Environment, home_dir};

/// The argument for the browser. Dropping it deletes the file, which the browser has read by then.
#[derive(Debug)]
pub struct LeadingPage {
    argument: OsString,
    _file: Option<NamedTempFile>,
}

impl LeadingPage {
    /// Creates a page that redirects to `url` and is readable only by the user.
    pub fn to(url: &Url, environment: &Environment) -> io::Result<Self> {
        if cfg!(windows) {
            // On Windows, other users cannot see the arguments of a process.
            return Ok(Self { argument: url.as_str().into(), _file: None });
        }
        let mut page = Builder::new();
        let page = page.prefix("provender-login-").suffix(".html");
        let mut file = page.tempfile_in(readable_dir(environment))?;
        let url = escape(url.as_str());
        write!(
            file,
            "<!doctype html>\n<meta charset=\"utf-8\">\n<meta name=\"referrer\" content=\"no-referrer\">\n\
             <meta http-equiv=\"refresh\" content=\"0; url={url}\">\n<title>provender</title>\n\
             <a href=\"{url}\">Log in</a>\n"
        )?;
        Ok(Self { argument: file.path().into(), _file: Some(file) })
    }

    pub fn argument(&self) -> &OsStr {
        &self.argument
    }
}

/// A directory that browsers can read. Those installed by snap or flatpak can read neither `/tmp`
/// nor hidden directories, but they can read the user's downloads.
fn readable_dir(environment: &Environment) -> PathBuf {
    let home = home_dir(environment).filter(|_| cfg!(target_os = "linux"));
    let Some(home) = home.filter(|home| home.is_dir()) else {
        return std::env::temp_dir();
    };
    let downloads = home.join("Downloads");
    if downloads.is_dir() { downloads } else { home }
}

#[cfg(all(test, unix))]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn the_page_is_the_users_alone_and_goes_with_the_login() {
        let home = tempfile::tempdir().unwrap();
        let named = ("HOME".to_owned(), home.path().display().to_string());
        let url = "https://example.com/authz?state=a&x=%22".parse().unwrap();
        let page = LeadingPage::to(&url, &Environment::from_iter([named])).unwrap();
        let path = PathBuf::from(page.argument());
        let text = std::fs::read_to_string(&path).unwrap();
        assert!(text.contains("0; url=https://example.com/authz?state=a&amp;x=%22\""));
        assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o600);
        drop(page);
        assert!(!path.exists());
    }
}
