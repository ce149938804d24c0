//! The command with which git runs ssh.
//!
//! Attacks and answers, for a server that others name:
//! - *settings that forward the agent or give a password to all hosts*: the server could log in elsewhere as
//!   the user, so both are turned off;
//! - *a script or another program in place of `ssh`*, which may not pass these options on: plain `ssh` runs.

use std::path::Path;

use super::git_access::GitAccess;

/// Keeps the agent, ports and passwords on this machine. Of two settings, ssh takes the first.
const FIRST_OPTIONS: &str = " -o ForwardAgent=no -o ClearAllForwardings=yes -o PasswordAuthentication=no -o KbdInteractiveAuthentication=no";
/// Keeps the agent, the display and Kerberos tickets on this machine. Of two flags, ssh takes the last.
const LAST_OPTIONS: &str = " -a -x -k";

const QUOTES: [char; 2] = ['"', '\''];

/// The user's variables that name a program for ssh.
#[derive(Debug, Clone, Default)]
pub struct SshVariables {
    /// `GIT_SSH_COMMAND`, a line of shell.
    pub command: Option<String>,
    /// `GIT_SSH`, a path.
    pub program: Option<String>,
}

impl SshVariables {
    /// The value for `GIT_SSH_COMMAND`; `None` if git can choose the command itself.
    pub(super) fn command_for(&self, access: &GitAccess, key: Option<&Path>) -> Option<String> {
        let (users, is_restricted) = match access {
            // Like the tools, this adds a key only to `GIT_SSH_COMMAND`.
            GitAccess::Users => (self.command.clone(), false),
            GitAccess::OfThisHost { ssh_command } => {
                let other = ssh_command.clone().or_else(|| self.program.as_deref().map(quoted));
                (self.command.clone().or(other.filter(|_| key.is_none())), true)
            }
            GitAccess::Guest(_) => (None, true),
        };
        let mut command = users.unwrap_or_else(|| "ssh".to_owned());
        if is_restricted {
            let (program, arguments) = openssh_call(&command).unwrap_or_else(|| {
                log::warn!(
                    "using plain `ssh` for servers that you did not name; to use your own ssh command, add `--allow-host HOST`"
                );
                ("ssh", "")
            });
            command = [program, FIRST_OPTIONS, arguments, LAST_OPTIONS].concat();
        }
        command.extend(key.map(|key| format!(" -i {}", quoted(&key.to_string_lossy()))));
        (is_restricted || key.is_some()).then_some(command)
    }
}

/// Splits a command before its arguments, if it does nothing but run `ssh`. It may set and use variables.
fn openssh_call(command: &str) -> Option<(&str, &str)> {
    let is_variable = |rest: &str| rest.trim_start_matches('{').starts_with(char::is_alphabetic);
    let is_simple = !command.contains(|c: char| c.is_control() || ";&|<>()#`".contains(c))
        && command.split('$').skip(1).all(is_variable);
    let mut rest = command.trim_start();
    while let Some((word, after)) = rest.split_once(' ')
        && (word == "env" || (word.contains('=') && !word.contains(QUOTES)))
    {
        rest = after.trim_start();
    }
    let (program, arguments) = match rest.strip_prefix(QUOTES) {
        Some(in_quotes) => in_quotes.split_once(&rest[..1])?,
        None => rest.split_at(rest.find(' ').unwrap_or(rest.len())),
    };
    let is_ssh = Path::new(program).file_name().is_some_and(|it| it == "ssh" || it == "ssh.exe");
    (is_simple && is_ssh).then(|| command.split_at(command.len() - arguments.len()))
}

fn quoted(word: &str) -> String {
    format!("'{}'", word.replace('\'', "'\\''"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_is_forwarded_to_servers_of_others() {
        let owned = |text: Option<&str>| text.map(str::to_owned);
        for (command, setting, program, key, expected) in [
            (None, None, None, None, "ssh FIRST LAST"),
            (Some("ssh -A"), Some("other"), None, None, "ssh FIRST -A LAST"),
            (None, Some("/bin/ssh -i $K"), Some("other"), None, "/bin/ssh FIRST -i $K LAST"),
            (None, None, Some("/a b/ssh"), None, "'/a b/ssh' FIRST LAST"),
            (None, Some("A=b env ssh"), None, None, "A=b env ssh FIRST LAST"),
            (None, Some("plink"), None, Some("/k"), "ssh FIRST LAST -i '/k'"),
        ] {
            let ssh = SshVariables { command: owned(command), program: owned(program) };
            let access = GitAccess::OfThisHost { ssh_command: owned(setting) };
            let got = ssh.command_for(&access, key.map(Path::new));
            let got = got.unwrap().replace(FIRST_OPTIONS, " FIRST");
            assert_eq!(got.replace(LAST_OPTIONS, " LAST"), expected);
            assert_eq!(ssh.command_for(&GitAccess::Users, None), None);
        }
    }

    #[test]
    fn commands_that_may_drop_options_do_not_run_for_servers_of_others() {
        for command in [
            "plink",
            "my-ssh",
            "ssh.sh",
            "sshpass -p word ssh",
            "ssh \"$@\"",
            "ssh ${1}",
            "ssh -i k #",
            "ssh; true",
            "ssh\ntrue",
            "${SSH:-ssh}",
            "$(which ssh)",
            "ssh</dev/stdin",
        ] {
            assert_eq!(openssh_call(command), None, "{command}");
        }
    }
}
