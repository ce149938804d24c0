//! Opens the login page in a browser (facts/login 2.4).

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use url::Url;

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

/// Starts the browser without waiting for it, and discards its output. It inherits the environment,
/// which launchers such as those of remote editors need.
#[expect(clippy::disallowed_methods, reason = "starts the browser of the user")]
pub fn open_browser(browser: &Browser, url: &Url) -> std::io::Result<()> {
    // Other schemes could start another program (promise 1).
    if !matches!(url.scheme(), "http" | "https") {
        return Err(std::io::Error::other("only http and https URLs can be opened"));
    }
    let mut command = Command::new(&browser.program);
    command
        .args(&browser.args)
        .arg(url.as_str())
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
            let error = open_browser(&browser, &url.parse().unwrap());
            assert_eq!(
                error.unwrap_err().to_string(),
                "only http and https URLs can be opened",
                "{url}"
            );
        }
    }
}
