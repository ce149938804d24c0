//! Credentials helpers: programs that store tokens for the tools (facts/login 4.8).
//!
//! [`CredentialsHelper`] implements the protocol, `search` finds or installs the program, and
//! `process` runs it.

mod process;
mod search;
#[cfg(unix)]
#[cfg(test)]
mod test_script;

use std::path::PathBuf;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::secret::{Secret, sanitize_server_text};
use provender_settings::HelperSetting;

use crate::credentials::file::CredentialsResponse;
use crate::credentials::helper::search::find_helper;
use crate::credentials::keyring_logins::KeyringLogins;

pub(crate) use process::{HelperOutput, run_helper};
pub use search::HELPER_PROGRAM;
pub(crate) use search::install_helper;
#[cfg(unix)]
#[cfg(test)]
pub(crate) use test_script::write_executable;

/// The name of this program in `credentials_helper` blocks.
pub const HELPER_NAME: &str = "provender";

/// An installed `terraform-credentials-NAME` program, with the arguments from its
/// `credentials_helper` block.
///
/// The user has chosen the program, but its output is still not trusted. `process` limits its time
/// and output.
///
/// | problem | handling |
/// |---|---|
/// | output that is not a JSON object | an error; the output, which may hold a token, is not shown |
/// | a token in its error messages | masked |
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CredentialsHelper {
    /// The label of the `credentials_helper` block.
    pub(crate) name: String,
    program: PathBuf,
    args: Vec<String>,
    /// If the helper is this program, its logins, which can be used without running it.
    pub(crate) keyring: Option<KeyringLogins>,
}

impl CredentialsHelper {
    /// Finds the program for a `credentials_helper` block in `dirs`.
    ///
    /// Fails if none of `dirs` has `terraform-credentials-NAME`.
    pub fn find(setting: &HelperSetting, dirs: &[PathBuf]) -> Result<Self, Diagnostic> {
        let name = setting.name.clone();
        let Some(program) = find_helper(&name, dirs) else {
            let dirs: Vec<String> =
                dirs.iter().map(|dir| format!("`{}`", dir.user_display())).collect();
            let dirs = dirs.join(" or ");
            let message =
                format!("the credentials helper `{name}` is configured but not installed");
            return Err(ErrorKind::Local.error(message).hint(format!(
                "install `terraform-credentials-{name}` in {dirs}, or remove the `credentials_helper` block"
            )));
        };

        Ok(Self { name, program, args: setting.args.clone(), keyring: None })
    }

    /// Gives the helper these `logins`, if it is this program.
    pub(super) fn with_keyring(self, logins: Option<&KeyringLogins>) -> Self {
        let keyring = if self.name == HELPER_NAME { logins.cloned() } else { None };
        Self { keyring, ..self }
    }

    /// The token for `host`; `None` if the helper has none. Fails if the helper cannot run, exits
    /// with an error or prints invalid output.
    pub(crate) async fn get(&self, host: &Hostname) -> Result<Option<Secret>, Diagnostic> {
        let output = self.invoke("get", host, None).await?;
        CredentialsResponse::parse_token(&output)
            .map_err(|_| self.error("did not return a JSON object"))
    }

    /// Stores the token for `host`. The helper receives it on standard input.
    pub(crate) async fn store(&self, host: &Hostname, token: &Secret) -> Result<(), Diagnostic> {
        self.invoke("store", host, Some(token)).await.map(drop)
    }

    /// Removes the token for `host`. It is not an error if there is none.
    pub(crate) async fn forget(&self, host: &Hostname) -> Result<(), Diagnostic> {
        self.invoke("forget", host, None).await.map(drop)
    }

    async fn invoke(
        &self,
        verb: &'static str,
        host: &Hostname,
        token: Option<&Secret>,
    ) -> Result<Vec<u8>, Diagnostic> {
        tracing::info!(
            "asking the credentials helper `{}` to {verb} the token for `{host}`",
            self.name
        );

        let arguments = self.args.iter().map(String::as_str).chain([verb, host.for_comparison()]);
        let input = token.map(|token| CredentialsResponse::new(Some(token)).render());
        let output = run_helper(&self.program, arguments, input.as_deref()).await;
        let output = output.map_err(|cause| {
            let message =
                format!("cannot run the credentials helper `{}`", self.program.user_display());
            ErrorKind::Local.error(message).caused_by(&cause)
        })?;

        if output.status.success() {
            return Ok(output.stdout);
        }

        let message = error_message(&output.stderr, token);
        let status = output.status;
        Err(self.error(&format!("failed to {verb} the token for `{host}` ({status}): {message}")))
    }

    fn error(&self, problem: &str) -> Diagnostic {
        ErrorKind::Local.error(format!("the credentials helper `{}` {problem}", self.name))
    }
}

/// The first paragraph of a helper's error output as one line, with `token` masked.
pub(crate) fn error_message(bytes: &[u8], token: Option<&Secret>) -> String {
    let text = String::from_utf8_lossy(bytes);
    // Keep only the first paragraph, since helpers print general advice after a blank line.
    let first = text.trim().split("\n\n").next().unwrap_or_default();
    let text = first.replace('\n', " ");

    let text = match token {
        Some(token) => {
            // A helper may repeat its input, which is JSON.
            let quoted = serde_json::json!(token.expose()).to_string();
            let quoted = quoted.trim_matches('"');
            text.replace(token.expose(), "***").replace(quoted, "***")
        }
        None => text,
    };

    if text.is_empty() {
        return "no reason given".to_owned();
    }
    sanitize_server_text(&text)
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use tempfile::TempDir;

    use provender_foundation::diagnostic::Position;
    use provender_settings::SettingLocation;

    use super::*;
    use crate::credentials::write_executable;

    /// A helper that runs `script`, with its working directory.
    fn helper(script: &str, args: &[&str]) -> (CredentialsHelper, TempDir) {
        let root = tempfile::tempdir().unwrap();
        let program = root.path().join("terraform-credentials-foo");
        let script =
            format!("#!/bin/sh\nPATH=/usr/bin:/bin\ncd '{}'\n{script}\n", root.path().display());
        write_executable(&program, &script);

        let location = SettingLocation {
            file: PathBuf::from("/h/.terraformrc"),
            position: Position { line: 1, column: 1 },
        };
        let setting = HelperSetting {
            name: "foo".to_owned(),
            args: args.iter().map(ToString::to_string).collect(),
            location,
        };

        let helper = CredentialsHelper::find(&setting, &[root.path().to_owned()]).unwrap();
        (helper, root)
    }

    fn host() -> Hostname {
        "BÜCHER.example:8080".parse().unwrap()
    }

    #[tokio::test]
    async fn store_and_forget_follow_the_helper_protocol() {
        let (helper, root) = helper("echo \"$@\" >> argv; cat > stdin.$2", &["--a"]);

        helper.store(&host(), &Secret::new("good-token")).await.unwrap();
        helper.forget(&host()).await.unwrap();

        let read = |name: &str| std::fs::read_to_string(root.path().join(name)).unwrap();
        let name = "xn--bcher-kva.example:8080";
        assert_eq!(read("argv"), format!("--a store {name}\n--a forget {name}\n"));
        assert_eq!(read("stdin.store"), "{\"token\":\"good-token\"}");
        assert_eq!(read("stdin.forget"), "");
    }

    #[tokio::test]
    async fn get_requires_one_json_object_and_a_successful_exit() {
        for (script, expected) in [
            ("echo ' {\"token\":\"t\"} '; echo warn >&2", Ok(Some("t"))),
            ("echo '{}'", Ok(None)),
            ("echo null", Ok(None)),
            ("echo '{\"token\":1}'", Ok(None)),
            ("echo '{\"token\":null}'", Ok(None)),
            ("true", Err("a JSON object")),
            ("echo '[]'", Err("a JSON object")),
            ("echo '{} {}'", Err("a JSON object")),
            ("echo oops >&2; exit 1", Err("oops")),
            ("exit 1", Err("no reason given")),
            ("echo '{\"token\":\"t\"}'; exit 3", Err("exit status: 3")),
            ("kill -9 $$", Err("signal")),
            ("cat /dev/zero", Err("")),
        ] {
            let (helper, _root) = helper(script, &[]);
            let actual = helper.get(&host()).await;
            match (actual, expected) {
                (Ok(actual), Ok(expected)) => {
                    assert_eq!(actual.as_ref().map(Secret::expose), expected, "{script}");
                }
                (Err(error), Err(part)) => {
                    assert!(error.to_string().contains(part), "{script}: {error}");
                }
                (actual, _) => panic!("{script}: {actual:?}"),
            }
        }
    }

    #[tokio::test]
    async fn error_message_does_not_contain_the_token() {
        let (helper, _root) = helper("cat >&2; exit 1", &[]);

        let error = helper.store(&host(), &Secret::new("hunter2")).await.unwrap_err();
        let text = error.to_string();
        assert!(text.contains("***") && !text.contains("hunter2"), "{text}");
    }
}
