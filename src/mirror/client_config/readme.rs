//! The instructions for using a mirror on the far side.

use crate::address::Tool;
use crate::mirror::client_config::config::{ArchiveServer, ClientConfig, SubdirLocation};
use crate::mirror::client_config::quote::shell_quote;

/// Marks a file that a later run may overwrite.
pub(super) const MARK: &str =
    "<!-- Written by `provender mirror`; changes are lost when it runs again. -->\n";

pub(super) fn render(far: &ClientConfig) -> String {
    let mut text = format!("{MARK}# A mirror of Terraform and OpenTofu packages\n\n");
    text += &contents(far);
    text += &serving(far);
    text += &clients(far);
    text
}

fn contents(far: &ClientConfig) -> String {
    let mut rows = String::new();
    if far.has_providers {
        rows += "- `HOST/NAMESPACE/TYPE`: providers, usable as a filesystem mirror and as a network mirror\n";
    }
    if !far.registries.is_empty() {
        rows += "- `modules`: a static module registry\n";
    }
    if !far.repositories.is_empty() {
        rows += "- `git`: bare repositories of modules\n";
    }
    if !far.servers.is_empty() {
        rows += "- `archives`: module archives by host";
        rows += if far.bucket.is_none() {
            "; `client/nginx.conf` maps URLs to files\n"
        } else {
            ", for copies of this mirror\n"
        };
    }
    let (readers, check) = match &far.bucket {
        None => (
            "the web server and its clients",
            "`provender verify --mirror .` checks everything again without network access."
                .to_owned(),
        ),
        Some(url) => {
            ("clients", format!("`provender verify --mirror {url}` checks everything again."))
        }
    };
    format!("{rows}- `client`: configuration files for {readers}\n\n{}{check}\n\n", tools(far))
}

/// Each tool looks up addresses without a host in its own registry.
fn tools(far: &ClientConfig) -> String {
    let mut text = format!("This mirror is for {}.", far.tool_names());
    if let [tool] = *far.tools {
        let other = tool.other();
        text.extend([format!(
            " `{other}` looks up addresses without a host on `{}`, and this mirror has no packages from there; run `provender mirror --tool both` to add them.",
            other.default_host()
        )]);
    }
    text + "\n\n"
}

fn serving(far: &ClientConfig) -> String {
    let url = &far.settings.url;
    let mut text = "## Serve it\n\n".to_owned();
    if far.settings.is_placeholder() {
        text.extend([format!(
            "`{url}` is a placeholder: run `provender mirror` with `--served-at URL` to write the real address into `client`.\n\n"
        )]);
    }
    if far.bucket.is_some() {
        text.extend([format!(
            "Clients read the bucket at `{url}`: its own web address, or that of a CDN. They need permission to read its objects and to list it.\n"
        )]);
        text += &limits_of_bucket(far);
        return text + "\n";
    }
    text.extend([format!(
        "1. Serve this directory at `{url}`. For nginx, include `client/nginx.conf` in its `http` block, and reload nginx after each update.\n   The file expects this directory at `/srv/mirror`, and the certificate in `/etc/nginx/mirror.pem` and `mirror.key`. For other paths, use links or edit a copy, because `provender mirror` writes the file anew.\n"
    )]);
    if !far.registries.is_empty() {
        text += "   Any other web server works too if it sends the header `X-Terraform-Get: ./module.zip` with every file named `download`. Terraform needs this header to find the archive of a module.\n";
        text += &other_headers(far);
    }
    if !far.servers.is_empty() {
        let servers = far.servers.keys();
        let names: Vec<String> = servers.map(|it| format!("`{}`", it.name())).collect();
        text.extend([format!(
            "2. Make these hosts resolve to that server, with a certificate that is valid for them: {}. Configurations download archives from them.\n",
            names.join(", ")
        )]);
        if !far.servers.keys().all(ArchiveServer::is_enabled) {
            text += "   Servers with an unusual port or name are commented out in `client/nginx.conf`. Copy them to your own settings after each update.\n";
        }
    }
    text + "\n"
}

/// What clients only get from a web server with settings of its own.
fn limits_of_bucket(far: &ClientConfig) -> String {
    let mut text = String::new();
    if !far.registries.is_empty() && far.tools.contains(&Tool::Terraform) {
        text += "\n`terraform` finds modules of registries only behind a CDN that adds the header `X-Terraform-Get: ./module.zip` to every file named `download`. `tofu` does not need it.\n";
        text += &other_headers(far);
    }
    if !far.servers.is_empty() {
        let servers: Vec<_> = far.servers.keys().map(|it| format!("`{}`", it.name())).collect();
        text.extend([format!(
            "\nConfigurations download archives from {}. A bucket cannot answer in place of these servers: copy the mirror to a directory with `provender mirror --from {} --to DIR`, and follow the `README.md` there.\n",
            servers.join(", "),
            far.bucket.as_deref().unwrap_or_default()
        )]);
    }
    text
}

fn other_headers(far: &ClientConfig) -> String {
    let header = |other: &SubdirLocation| {
        format!("   For `{}`, the header is `X-Terraform-Get: {}`.\n", other.path, other.location)
    };
    far.locations.iter().map(header).collect()
}

fn clients(far: &ClientConfig) -> String {
    let mut text = "## Use it\n\nOn each machine that runs `terraform` or `tofu`, copy `client` to a directory `PLACE` and set\n\n```sh\nexport TF_CLI_CONFIG_FILE=PLACE/client/terraform.rc\n".to_owned();
    if !far.repositories.is_empty() {
        text += "git config --global --add include.path PLACE/client/gitconfig\n";
    }
    if let Some(ca_file) = &far.settings.ca_file {
        text.extend([format!("export SSL_CERT_FILE={}\n", shell_quote(ca_file))]);
    }
    text += "```\n\nConfigurations do not need any changes. `TF_CLI_CONFIG_FILE` replaces your own settings: copy what you still need from them, such as tokens.\n";
    if !far.signed.is_empty() {
        text += "If all providers that you need are signed, take `client/registry.rc` instead of `terraform.rc`: the tools then check the publishers' signatures themselves and lock the packages of all platforms.\n";
    }
    if far.signed.iter().any(|host| host.contains(':')) {
        text += "Providers from a host with a port only work with `client/registry.rc`.\n";
    }
    if !far.repositories.is_empty() {
        text += "Git fetches each repository in `client/gitconfig` from the mirror. A static web server cannot serve shallow clones, so module calls with `depth` fail.\n";
        if far.settings.ca_file.is_none() {
            text += "If the system does not trust the server's certificate, add `[http \"URL OF THE MIRROR\"] sslCAInfo = FILE` to your git settings, and set `SSL_CERT_FILE=FILE` for the tools.\n";
        }
    }
    text
}
