//! The commands that set up a client of `provender serve`.

use std::sync::LazyLock;

use provender_foundation::diagnostic::shell;
use provender_settings::CliConfig;

use crate::access::AccessControl;
use crate::settings::{BaseUrl, CLI_CONFIG_PATH, GIT_CONFIG_PATH};

static CLI_CONFIG_FILE: LazyLock<String> =
    LazyLock::new(|| format!("~/.terraform.d/{}", CliConfig::SERVER_SETTINGS_NAME));
const GIT_CONFIG_FILE: &str = "~/.terraform.d/provender.gitconfig";

/// Where the tools clone modules, and where Terragrunt clones the sources of units and of stacks.
/// These are patterns of `includeIf "gitdir:"` (`git-config(1)`).
const DOWNLOAD_DIRS: [&str; 4] = [
    "**/.terraform/modules/",
    "**/.terragrunt-cache/",
    "**/.terragrunt-stack/",
    "**/getter[0-9]*/temp/",
];

/// The properties of a server that determine the setup commands.
pub(crate) struct ClientSetup<'u> {
    url: &'u BaseUrl,
    /// If set, the downloaded files contain the client's token.
    pub(crate) requires_token: bool,
    pub(crate) has_sign_in: bool,
}

/// Shell commands, and the text that introduces them, without its final colon.
pub(crate) struct SetupStep {
    pub(crate) title: &'static str,
    pub(crate) commands: String,
}

impl<'u> ClientSetup<'u> {
    /// The text that follows [`Self::tools_step`].
    pub(crate) const TOOLS_CAVEAT: &'static str = "Once `~/.terraform.d` exists, `tofu` ignores the `*.tfrc` and `*.tfrc.json` files \
         in `$XDG_CONFIG_HOME/opentofu`. If you have any, move them to that directory.";

    pub(crate) fn new(url: &'u BaseUrl, access: &AccessControl) -> Self {
        Self { url, requires_token: access.requires_token, has_sign_in: access.sign_in.is_some() }
    }

    /// The step that runs `terraform login`; `None` if the server has no sign-in.
    pub(crate) fn login_step(&self) -> Option<SetupStep> {
        self.has_sign_in.then(|| SetupStep {
            title: "Sign in with `terraform`, `tofu` or `provender`",
            commands: shell::literal("terraform login")
                .value(self.url.as_url().authority())
                .into_line(),
        })
    }

    pub(crate) fn tools_step(&self) -> SetupStep {
        let create_dir = if self.requires_token {
            "mkdir -p ~/.terraform.d && chmod 700 ~/.terraform.d"
        } else {
            "mkdir -p ~/.terraform.d"
        };
        let mut commands = vec![create_dir.to_owned()];

        let title = if self.has_sign_in {
            let host = self.url.as_url().authority();
            let print_token = shell::literal("provender auth token").value(host).into_line();
            commands.push(format!("TOKEN=$({print_token})"));
            "To make `terraform` and `tofu` also take other registries' packages from here, run"
        } else if self.requires_token {
            "To use this mirror with `terraform` or `tofu`, set `TOKEN` to your token and run"
        } else {
            "To use this mirror with `terraform` or `tofu`, run on each client"
        };

        commands.push(self.download(CLI_CONFIG_PATH, &CLI_CONFIG_FILE));
        SetupStep { title, commands: commands.join("\n") }
    }

    /// The step that redirects git to the mirror, only in the directories where modules are
    /// downloaded. A user's own checkout still needs its origin and the user's credentials.
    pub(crate) fn git_step(&self) -> SetupStep {
        let mut commands = vec![self.download(GIT_CONFIG_PATH, GIT_CONFIG_FILE)];
        commands.extend(DOWNLOAD_DIRS.map(|dir| {
            let key = format!("includeIf.gitdir:{dir}.path");
            // The last word selects our own earlier entry, so the user's other includes stay.
            shell::literal("git config --global --replace-all")
                .value(key)
                .literal(GIT_CONFIG_FILE)
                .literal("provender.gitconfig")
                .into_line()
        }));

        // Since 1.1, Terragrunt downloads through a store (CAS). No `includeIf` can cover that,
        // because its `git ls-remote` runs outside of the store. The title gives the reason, since
        // an interactive `zsh` does not accept a `#` comment.
        commands.push("export TG_NO_CAS=true".to_owned());

        SetupStep {
            title: "Only if a client cannot reach the git hosts of its modules, also run these commands. \
                    The last one turns off Terragrunt's store, which would still contact those hosts. \
                    Add it to your shell's profile, too",
            commands: commands.join("\n"),
        }
    }

    pub(crate) fn provender_step(&self) -> SetupStep {
        let title = if self.has_sign_in {
            "`provender` needs only the login"
        } else if self.requires_token {
            "`provender` takes your token from `provender.tfrc`"
        } else {
            "`provender` needs no settings"
        };

        SetupStep { title, commands: self.url.install_command().into_line() }
    }

    /// The steps as plain text. The clients of a server that `pulls` usually reach git hosts
    /// themselves, so they get only a link to the step for git.
    pub(crate) fn instructions(&self, pulls: bool) -> String {
        let git = if pulls {
            format!("For clients that cannot reach git hosts, see {}-/setup\n", self.url)
        } else {
            self.git_step().paragraph()
        };

        let mut paragraphs: Vec<_> = self.login_step().iter().map(SetupStep::paragraph).collect();
        paragraphs.extend([self.tools_step().paragraph(), format!("{}\n", Self::TOOLS_CAVEAT)]);
        paragraphs.extend([git, self.provender_step().paragraph()]);
        paragraphs.join("\n")
    }

    fn download(&self, path: &str, file: &'static str) -> String {
        let login = self.requires_token.then(|| shell::literal(r#"-u "token:$TOKEN""#));
        let curl = shell::literal("curl -fsS").append(login).value(format!("{}{path}", self.url));
        curl.literal("-o").literal(file).into_line()
    }
}

impl SetupStep {
    fn paragraph(&self) -> String {
        format!("{}:\n\n  {}\n", self.title, self.commands.replace('\n', "\n  "))
    }
}
