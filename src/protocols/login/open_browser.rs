//! Opens the login page in a browser (facts/login 2.4).

use std::path::Path;
use std::process::{Command, Stdio};

use url::Url;

use provender_settings::{Environment, environment};

/// The command that shows a page in the user's browser.
#[derive(Debug)]
pub(crate) struct Browser(Command);

/// Text browsers, which are never started, because the login needs the terminal for its own
/// prompts.
const TERMINAL_BROWSERS: [&str; 7] =
    ["w3m", "lynx", "links", "links2", "elinks", "browsh", "www-browser"];

impl Browser {
    /// The command for `url`: `BROWSER` with its arguments, otherwise the system's launcher.
    /// Returns `None` if no window can open, as over SSH, or if `url` is not a web page.
    pub(crate) fn find(environment: &Environment, url: &Url) -> Option<Self> {
        // The host chooses the URL, and with another scheme it could make the launcher start any
        // registered program (promise 1).
        if !matches!(url.scheme(), "http" | "https") {
            return None;
        }

        let command = match environment.non_empty(environment::BROWSER) {
            Some(list) if is_browser_list(list) => first_installed_browser(list, environment, url),
            Some(command_line) => configured_browser(command_line, url),
            None => system_launcher(environment, url),
        };
        command.map(Self)
    }

    /// The program, for messages.
    pub(crate) fn program(&self) -> &Path {
        Path::new(self.0.get_program())
    }

    /// Starts the browser without waiting for it, and discards its output. It inherits the
    /// environment, which launchers such as those of remote editors need.
    pub(crate) fn open(&mut self) -> std::io::Result<()> {
        let command = self.0.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        detach(command);

        let mut child = command.spawn()?;
        std::thread::spawn(move || {
            // Only prevents a zombie process; the exit status does not matter.
            let _ = child.wait();
        });
        Ok(())
    }
}

/// Whether `BROWSER` lists alternatives as for `xdg-open`, such as `firefox:chromium`. A colon in
/// an argument separates nothing.
fn is_browser_list(value: &str) -> bool {
    let value = value.replace(" %s", "");
    cfg!(unix) && value.split_whitespace().next().is_some_and(|program| program.contains(':'))
}

fn first_installed_browser(list: &str, environment: &Environment, url: &Url) -> Option<Command> {
    let mut browsers = list.split(':').filter_map(|entry| configured_browser(entry, url));
    browsers.find(|browser| is_installed(browser, environment))
}

fn is_installed(command: &Command, environment: &Environment) -> bool {
    environment.find_program(&command.get_program().to_string_lossy()).is_some()
}

#[expect(clippy::disallowed_methods, reason = "starts the browser of the user")]
fn configured_browser(command_line: &str, url: &Url) -> Option<Command> {
    let mut words = split_command_line(command_line).into_iter();
    let program = Path::new(words.next()?);
    if TERMINAL_BROWSERS.iter().any(|name| program.ends_with(name)) {
        return None;
    }

    let mut command = Command::new(program);
    command.args(words).arg(url.as_str());
    Some(command)
}

/// The program and the arguments in `BROWSER`, without the placeholder `%s`, since the URL is always
/// added as the last argument.
fn split_command_line(command_line: &str) -> Vec<&str> {
    // A path may have spaces, as under WSL. A relative one does not count, because a checkout could
    // have a file with the name of a whole command line (promise 1).
    let whole = command_line.strip_suffix(" %s").unwrap_or(command_line);
    if Path::new(whole).is_absolute() && Path::new(whole).is_file() {
        return vec![whole];
    }

    command_line.split_whitespace().filter(|word| *word != "%s").collect()
}

/// The first of the system's launchers that is installed.
fn system_launcher(environment: &Environment, url: &Url) -> Option<Command> {
    let mut launchers = open::commands(url.as_str()).into_iter();
    if cfg!(any(target_os = "macos", windows)) {
        return launchers.next();
    }

    let is_set = |name| environment.non_empty(name).is_some();
    if is_set(environment::SSH_CONNECTION)
        || !(is_set(environment::DISPLAY) || is_set(environment::WAYLAND_DISPLAY))
    {
        return None;
    }

    launchers.find(|launcher| is_installed(launcher, environment))
}

/// Gives the browser its own process group, so that Ctrl-C stops the login but not the browser.
#[cfg(unix)]
fn detach(command: &mut Command) {
    std::os::unix::process::CommandExt::process_group(command, 0);
}

#[cfg(windows)]
fn detach(command: &mut Command) {
    const CREATE_NEW_PROCESS_GROUP: u32 = 0x200;
    // The launcher is PowerShell, which must not share the console.
    const CREATE_NO_WINDOW: u32 = 0x0800_0000;
    let flags = CREATE_NEW_PROCESS_GROUP | CREATE_NO_WINDOW;
    std::os::windows::process::CommandExt::creation_flags(command, flags);
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE: &str = "https://example.com/login";

    /// The program and arguments that would open `url`.
    fn command(variables: &[(&str, &str)], url: &str) -> Option<String> {
        let variables = variables.iter().map(|&(name, value)| (name.to_owned(), value.to_owned()));
        let Browser(command) = Browser::find(&variables.collect(), &url.parse().unwrap())?;
        let words = std::iter::once(command.get_program()).chain(command.get_args());
        Some(words.map(|word| word.to_str().unwrap()).collect::<Vec<_>>().join(" "))
    }

    #[test]
    fn configured_browser_keeps_its_arguments() {
        let command = command(&[("BROWSER", "firefox --private-window %s")], PAGE);
        assert_eq!(command, Some(format!("firefox --private-window {PAGE}")));
    }

    #[cfg(unix)]
    #[test]
    fn first_installed_browser_of_a_list_is_started() {
        let directory = tempfile::tempdir().unwrap();
        let path = ("PATH", directory.path().to_str().unwrap());
        for name in ["w3m", "chromium"] {
            std::fs::write(directory.path().join(name), "").unwrap();
        }

        for (value, expected) in [
            ("firefox:w3m:chromium", "chromium"),
            ("firefox %s:chromium --incognito %s", "chromium --incognito"),
            ("chromium --proxy-server=proxy:80", "chromium --proxy-server=proxy:80"),
        ] {
            let command = command(&[path, ("BROWSER", value)], PAGE);
            assert_eq!(command, Some(format!("{expected} {PAGE}")), "{value}");
        }
    }

    #[test]
    fn absolute_path_of_a_file_may_have_spaces() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("web browser.exe");
        std::fs::write(&path, "").unwrap();
        let path = path.to_str().unwrap();

        assert_eq!(split_command_line(path), [path]);
        assert_eq!(split_command_line(&format!("{path} %s")), [path]);
    }

    #[test]
    fn browsers_that_need_the_terminal_are_not_started() {
        for command_line in ["w3m", "/usr/bin/lynx -accept_all_cookies", "www-browser"] {
            assert_eq!(command(&[("BROWSER", command_line)], PAGE), None);
        }
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn launcher_is_started_only_with_a_local_display() {
        let directory = tempfile::tempdir().unwrap();
        let path = ("PATH", directory.path().to_str().unwrap());
        let display = ("DISPLAY", ":10");
        assert_eq!(command(&[path, display], PAGE), None);

        std::fs::write(directory.path().join("gio"), "").unwrap();
        assert_eq!(command(&[path, display], PAGE), Some(format!("gio open {PAGE}")));
        assert_eq!(command(&[path], PAGE), None);
        assert_eq!(command(&[path, display, ("SSH_CONNECTION", "1 2 3 4")], PAGE), None);
    }

    #[test]
    fn only_web_pages_are_opened() {
        for url in ["file:///etc/passwd", "javascript:alert(1)"] {
            assert_eq!(command(&[("BROWSER", "firefox")], url), None, "{url}");
        }
    }
}
