//! Opens the login page in a browser that gets no secrets (facts/login 2.4).

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use url::Url;

use super::leading_page::LeadingPage;
use crate::config::{Environment, environment};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Browser {
    program: PathBuf,
    args: Vec<String>,
}

/// Programs that start the user's browser, in the same order as in the tools. `www-browser` is left
/// out because it is often a text browser, which would need the terminal.
const LAUNCHERS: [&str; 3] = ["xdg-open", "x-www-browser", "wslview"];

/// Browsers that run in the terminal, which the login itself uses.
const IN_TERMINAL: [&str; 7] =
    ["w3m", "lynx", "links", "links2", "elinks", "browsh", "www-browser"];

/// The environment variables passed on to the browser, as full names or prefixes.
const PASSED_ON: [&str; 33] = [
    "HOME",
    "PATH",
    "USER",
    "LOGNAME",
    "SHELL",
    "LANG",
    "LANGUAGE",
    "LC_",
    "TZ",
    "TMPDIR",
    "DISPLAY",
    "WAYLAND_",
    "XAUTHORITY",
    "XDG_",
    "DBUS_SESSION_BUS_ADDRESS",
    "DESKTOP_SESSION",
    "GNOME_",
    "KDE_",
    "QT_",
    "GTK_",
    "GDK_",
    "MOZ_",
    "BROWSER",
    "WSL",
    "APPDATA",
    "LOCALAPPDATA",
    "USERPROFILE",
    "SystemRoot",
    "SYSTEMROOT",
    "windir",
    "ProgramFiles",
    "TEMP",
    "COMSPEC",
];

impl Browser {
    /// The user's browser, if it can open a window: `BROWSER` with its arguments, otherwise the
    /// system's launcher. Returns `None` over SSH or without a display.
    pub fn find(environment: &Environment) -> Option<Self> {
        if let Some(chosen) = environment.non_empty(environment::BROWSER) {
            // `%s` stands for the page, which is added last.
            let mut words = chosen.split_whitespace().filter(|it| *it != "%s").map(str::to_owned);
            let program = PathBuf::from(words.next()?);
            let is_in_terminal = IN_TERMINAL.iter().any(|name| program.ends_with(name));
            return (!is_in_terminal).then(|| Self { program, args: words.collect() });
        }
        if cfg!(target_os = "macos") {
            return Some(Self::of("/usr/bin/open", &[]));
        }
        if cfg!(windows) {
            // Not `cmd /c start`, which would run parts of the URL as commands.
            return Some(Self::of("rundll32.exe", &["url.dll,FileProtocolHandler"]));
        }
        let has = |name| environment.non_empty(name).is_some();
        if has(environment::SSH_CONNECTION)
            || !(has(environment::DISPLAY) || has(environment::WAYLAND_DISPLAY))
        {
            return None;
        }
        let program = LAUNCHERS.iter().find_map(|name| environment.program(name))?;
        Some(Self { program, args: Vec::new() })
    }

    fn of(program: &str, args: &[&str]) -> Self {
        Self {
            program: PathBuf::from(program),
            args: args.iter().map(ToString::to_string).collect(),
        }
    }

    pub fn program(&self) -> &Path {
        &self.program
    }
}

/// Opens a page whose URL is not secret.
pub fn open_browser(
    browser: &Browser,
    url: &Url,
    environment: &Environment,
) -> std::io::Result<()> {
    check_scheme(url)?;
    start(browser, url.as_str().as_ref(), environment)
}

/// Opens a login page, whose URL must stay hidden from other users of the machine. Keep the
/// returned value until the browser has read it.
pub fn open_login_page(
    browser: &Browser,
    url: &Url,
    environment: &Environment,
) -> std::io::Result<LeadingPage> {
    check_scheme(url)?;
    let page = LeadingPage::to(url, environment)?;
    start(browser, page.argument(), environment)?;
    Ok(page)
}

fn check_scheme(url: &Url) -> std::io::Result<()> {
    if matches!(url.scheme(), "http" | "https") {
        return Ok(());
    }
    Err(std::io::Error::other("only http and https URLs can be opened"))
}

/// Starts the browser without waiting for it. Its output is discarded, and its environment contains
/// no tokens.
fn start(browser: &Browser, page: &OsStr, environment: &Environment) -> std::io::Result<()> {
    let variables = environment.iter().filter(|(name, _)| is_passed_on(name));
    let variables = variables.map(|(name, value)| (OsString::from(name), OsString::from(value)));
    let mut command = Command::new(&browser.program);
    command
        .args(&browser.args)
        .arg(page)
        .env_clear()
        .envs(variables)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null());
    detach(&mut command);
    let mut child = command.spawn()?;
    std::thread::spawn(move || {
        // Only prevents a zombie process; the exit status does not matter.
        let _ = child.wait();
    });
    Ok(())
}

fn is_passed_on(name: &str) -> bool {
    PASSED_ON.iter().any(|known| match known.strip_suffix('_') {
        Some(_) => name.starts_with(known),
        None => name == *known || (*known == "WSL" && name.starts_with("WSL")),
    })
}

/// Ctrl-C in the terminal should stop the login, not the browser.
#[cfg(unix)]
fn detach(command: &mut Command) {
    std::os::unix::process::CommandExt::process_group(command, 0);
}

#[cfg(windows)]
fn detach(command: &mut Command) {
    const CREATE_NEW_PROCESS_GROUP: u32 = 0x200;
    std::os::windows::process::CommandExt::creation_flags(command, CREATE_NEW_PROCESS_GROUP);
}

#[cfg(not(any(unix, windows)))]
fn detach(_command: &mut Command) {}

#[cfg(test)]
mod tests {
    use super::*;

    fn environment(pairs: &[(&str, &str)]) -> Environment {
        let pairs = pairs.iter();
        pairs.map(|&(name, value)| (name.to_owned(), value.to_owned())).collect()
    }

    #[test]
    fn tokens_and_keys_are_not_passed_on() {
        for (name, passed) in [
            ("PATH", true),
            ("XDG_RUNTIME_DIR", true),
            ("WAYLAND_DISPLAY", true),
            ("LC_ALL", true),
            ("TF_TOKEN_example_com", false),
            ("AWS_SECRET_ACCESS_KEY", false),
            ("GITHUB_TOKEN", false),
            ("HTTPS_PROXY", false),
        ] {
            assert_eq!(is_passed_on(name), passed, "{name}");
        }
    }

    #[test]
    fn chosen_browser_keeps_its_arguments() {
        let browser = Browser::find(&environment(&[("BROWSER", "firefox --private-window %s")]));
        assert_eq!(browser, Some(Browser::of("firefox", &["--private-window"])));
    }

    #[test]
    fn browsers_that_need_the_terminal_are_not_started() {
        for chosen in ["w3m", "/usr/bin/lynx -accept_all_cookies", "www-browser"] {
            assert_eq!(Browser::find(&environment(&[("BROWSER", chosen)])), None);
        }
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn no_browser_is_started_where_nobody_would_see_it() {
        let path = ("PATH", "/usr/bin:/bin");
        assert_eq!(Browser::find(&environment(&[path])), None);
        let over_ssh = [path, ("DISPLAY", ":10"), ("SSH_CONNECTION", "1 2 3 4")];
        assert_eq!(Browser::find(&environment(&over_ssh)), None);
    }

    #[test]
    fn only_web_pages_are_opened() {
        let browser = Browser::of("/nonexistent/browser", &[]);
        for url in ["file:///etc/passwd", "javascript:alert(1)"] {
            let error = open_browser(&browser, &url.parse().unwrap(), &environment(&[]));
            assert_eq!(
                error.unwrap_err().to_string(),
                "only http and https URLs can be opened",
                "{url}"
            );
        }
    }
}
