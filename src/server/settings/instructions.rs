//! The commands that set up a client of `provender serve`.

use crate::server::settings::{BaseUrl, CLI_CONFIG_PATH, ClientSettings, GIT_CONFIG_PATH};

/// Shell commands, and the sentence that introduces them, without its colon.
#[derive(Debug)]
pub(in crate::server) struct SetupStep {
    pub(in crate::server) title: &'static str,
    pub(in crate::server) commands: String,
}

impl ClientSettings {
    /// With `requires_token`, the downloaded files contain the client's token.
    pub(in crate::server) fn setup_steps(url: &BaseUrl, requires_token: bool) -> Vec<SetupStep> {
        let (login, protect, provender) = if requires_token {
            let provender = "`provender` takes your token from the first file";
            (r#" -u "token:$TOKEN""#, " && chmod 700 ~/.terraform.d", provender)
        } else {
            ("", "", "`provender` needs no settings")
        };
        let download =
            |path, name| format!("curl -fsS{login} {url}{path} -o ~/.terraform.d/{name}");
        let tools = download(CLI_CONFIG_PATH, "provender.tfrc");
        let git = download(GIT_CONFIG_PATH, "provender.gitconfig");
        let include = "git config --global --add include.path ~/.terraform.d/provender.gitconfig";
        let first = if requires_token {
            "To use this mirror with `terraform` or `tofu`, set `TOKEN` to your token and run"
        } else {
            "To use this mirror with `terraform` or `tofu`, run on each client"
        };
        let steps = [
            (first, format!("mkdir -p ~/.terraform.d{protect}\n{tools}")),
            (
                "For modules from git (this redirects all fetches from their hosts), also run",
                format!("{git}\n{include}"),
            ),
            (provender, format!("provender install --from {url}")),
        ];
        steps.into_iter().map(|(title, commands)| SetupStep { title, commands }).collect()
    }

    /// The steps as plain text.
    pub(crate) fn instructions(url: &BaseUrl, requires_token: bool) -> String {
        let paragraph = |SetupStep { title, commands }| {
            format!("{title}:\n\n  {}\n", commands.replace('\n', "\n  "))
        };
        let steps = Self::setup_steps(url, requires_token).into_iter();
        steps.map(paragraph).collect::<Vec<_>>().join("\n")
    }
}
