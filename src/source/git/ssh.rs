//! The command with which git runs ssh.
//!
//! Attack and answer: *a server that others name, and a user whose settings forward the agent or give a
//! password to all hosts*: the server could log in elsewhere as the user, so both are turned off.

use std::path::Path;

use super::git_access::GitAccess;

/// Keeps the agent, the display, Kerberos tickets, ports and passwords on this machine.
const NO_FORWARDING: &str = " -a -x -k -o ClearAllForwardings=yes -o PasswordAuthentication=no -o KbdInteractiveAuthentication=no";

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
            GitAccess::Users | GitAccess::UsersToThisServer => (self.command.clone(), false),
            GitAccess::OfThisHost { ssh_command } => {
                let other = ssh_command.clone().or_else(|| self.program.as_deref().map(quoted));
                (self.command.clone().or(other.filter(|_| key.is_none())), true)
            }
            GitAccess::Guest(_) => (None, true),
        };
        let mut command = users.unwrap_or_else(|| "ssh".to_owned());
        let is_restricted = is_restricted && is_openssh(&command);
        command.extend(is_restricted.then_some(NO_FORWARDING));
        command.extend(key.map(|key| format!(" -i {}", quoted(&key.to_string_lossy()))));
        (is_restricted || key.is_some()).then_some(command)
    }
}

/// Whether a command takes the options of OpenSSH. Variables or other programs may come before it.
fn is_openssh(command: &str) -> bool {
    let mut words = command.split(|c: char| c.is_whitespace() || "\"'`();&|".contains(c));
    words.any(|word| Path::new(word).file_stem().is_some_and(|it| it == "ssh"))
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
            (None, None, None, None, Some("ssh OFF")),
            (Some("ssh -A"), Some("other"), None, None, Some("ssh -A OFF")),
            (None, Some("/bin/ssh -i k"), Some("other"), None, Some("/bin/ssh -i k OFF")),
            (None, None, Some("/a b/ssh"), None, Some("'/a b/ssh' OFF")),
            (None, Some("A=b env ssh"), None, None, Some("A=b env ssh OFF")),
            (None, Some("$(which ssh)"), None, None, Some("$(which ssh) OFF")),
            (None, Some("plink"), None, None, None),
            (None, Some("plink"), None, Some("/k"), Some("ssh OFF -i '/k'")),
        ] {
            let ssh = SshVariables { command: owned(command), program: owned(program) };
            let access = GitAccess::OfThisHost { ssh_command: owned(setting) };
            let got = ssh.command_for(&access, key.map(Path::new));
            assert_eq!(got.map(|it| it.replace(NO_FORWARDING, " OFF")).as_deref(), expected);
            assert_eq!(ssh.command_for(&GitAccess::UsersToThisServer, None), None);
        }
    }
}
