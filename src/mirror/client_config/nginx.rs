//! The nginx configuration for a mirror: a server for the mirror itself, and one for each host
//! whose archives it contains.

use std::collections::{BTreeMap, BTreeSet};

use crate::mirror::client_config::config::{ArchiveResponse, ArchiveServer, ClientConfig};
use crate::mirror::client_config::quote::quote_with;

/// The content types that the tools check, independent of the server's own list.
const TYPES: &str = "    types {\n        application/json  json;\n        application/zip   zip;\n    }\n    default_type application/octet-stream;\n";
/// Placeholders for the location of the mirror and its certificate, which the user must provide. The
/// files in a mirror contain no paths of the machine that created it.
const ROOT: &str = "/srv/mirror";
/// nginx reads at most 4096 bytes of a string, in which each character may be escaped.
const MAX_STRING_LEN: usize = 2000;
/// The longest name that fits into the table of servers.
const MAX_NAME_LEN: usize = 40;
const CERTIFICATE: &str = "    ssl_certificate     /etc/nginx/mirror.pem;\n    ssl_certificate_key /etc/nginx/mirror.key;\n";

/// Renders the file, which is included in the `http` block.
pub(super) fn render(far: &ClientConfig) -> String {
    let mut text = "# The nginx configuration for this mirror, written by `provender mirror`; include it in the `http` block.\n# `provender mirror` undoes changes to this file. If the mirror or the certificate is elsewhere, link to it, or edit a copy.\n# The certificate must be valid for all server names below.\n".to_owned();
    text += &mirror_server(far);
    for (server, responses) in &far.servers {
        text += &archive_server(server, responses);
    }
    text
}

fn mirror_server(far: &ClientConfig) -> String {
    let url = &far.settings.url;
    let host = url.host_str().unwrap_or_default();
    let base = url.path();
    let mut text = server_start(host, url.port_or_known_default().unwrap_or(443), true);
    // `root` would append the URL's path to the directory.
    let path = if base == "/" {
        format!("    root {ROOT};\n")
    } else {
        format!("    location {} {{ alias {ROOT}/; }}\n", quoted(base))
    };
    text += &path;
    text += TYPES;
    // Clients do not need hidden files, except in repositories with such names.
    text.extend([format!(
        "    location ~ \"^{}[.]|/[.]provender-\" {{ return 404; }}\n",
        regex(base)
    )]);
    if !far.registries.is_empty() {
        let base = regex(base);
        text += &registry_rules(&base, far);
    }
    text + "}\n"
}

/// Terraform only reads the location from a header (facts/modules 2.3). It is the same for all
/// modules, except those in a subdirectory of their archive.
fn registry_rules(base: &str, far: &ClientConfig) -> String {
    let mut text = String::from(
        "\n    # Terraform reads the location of a module's archive from this header, OpenTofu from the file.\n",
    );
    for other in &far.locations {
        text.extend([format!(
            "    location = {} {{\n{}    }}\n",
            quoted(&format!("{}{}", far.settings.url.path(), other.path)),
            download_rule(base, far, &other.location)
        )]);
    }
    text.extend([format!(
        "    location ~ \"^{base}modules/.+/download$\" {{\n{}    }}\n",
        download_rule(base, far, "./module.zip")
    )]);
    text.extend([format!(
        "    location ~ \"^{base}modules/.+/versions$\" {{\n{}        default_type application/json;\n    }}\n",
        alias_rule(base, far)
    )]);
    text
}

fn download_rule(base: &str, far: &ClientConfig, location: &str) -> String {
    format!(
        "{}        default_type application/json;\n        add_header X-Terraform-Get {};\n",
        alias_rule(base, far),
        quoted(location)
    )
}

/// The location of the files, for a mirror that is not at the root of its server.
fn alias_rule(_: &str, far: &ClientConfig) -> String {
    if far.settings.url.path() == "/" {
        return String::new();
    }
    format!(
        "        root {ROOT};\n        rewrite \"^{}(.*)$\" /$1 break;\n",
        regex(far.settings.url.path())
    )
}

impl ArchiveServer {
    /// In nginx, `ssl` applies to all servers on a port. A URL from an untrusted configuration must not
    /// affect a port that other servers may use, so such a server is commented out.
    pub(super) fn is_enabled(&self) -> bool {
        self.has_default_port() && !self.host.split('.').any(str::is_empty)
    }
}

fn archive_server(server: &ArchiveServer, responses: &BTreeMap<String, ArchiveResponse>) -> String {
    let name = comment(&server.name());
    let block = server_block(server, responses);
    let about = format!(
        "\n# Archives that configurations download from {name}, which must resolve to this server.\n"
    );
    if server.is_enabled() {
        return about + &block;
    }
    let lines = block.lines().map(|line| format!("#{line}\n"));
    about
        + "# Disabled, because its port or name is unusual. If no other server uses the port, copy it to your own settings.\n"
        + &lines.collect::<String>()
}

/// Archives are served as plain bytes, whatever their URLs end with.
fn server_block(server: &ArchiveServer, responses: &BTreeMap<String, ArchiveResponse>) -> String {
    let mut text = format!(
        "{}    types {{ }}\n    default_type application/octet-stream;\n    add_header X-Content-Type-Options nosniff;\n",
        server_start(&server.host, server.port, server.has_tls).trim_start(),
    );
    let mut written = BTreeSet::new();
    for (path, response) in responses {
        let target = match response {
            ArchiveResponse::File(text) | ArchiveResponse::Redirect(text) => text,
        };
        if !written.insert(quoted_path(path)) {
            continue;
        }
        if path.len().max(target.len()) > MAX_STRING_LEN {
            text += "    # A rule is missing here: its URL is too long for nginx.\n";
            continue;
        }
        let response = match response {
            // A client that asks for a page would search the archive for a redirection.
            ArchiveResponse::File(file) => format!(
                "if ($args ~ terraform-get=) {{ return 404; }} alias {}",
                quoted(&format!("{ROOT}/{file}"))
            ),
            ArchiveResponse::Redirect(to) => {
                format!("add_header X-Terraform-Get {}; return 204", quoted(to))
            }
        };
        text.extend([format!("    location = {} {{ {response}; }}\n", quoted_path(path))]);
    }
    text + "    location / { return 404; }\n}\n"
}

fn server_start(host: &str, port: u16, has_tls: bool) -> String {
    let (tls, certificate) = if has_tls { (" ssl", CERTIFICATE) } else { ("", "") };
    format!(
        "\nserver {{\n    listen {port}{tls};\n    server_name {};\n{certificate}",
        server_name(host)
    )
}

/// The path of a `location`, which has no variables.
fn quoted_path(text: &str) -> String {
    quote_with(text, "$")
}

/// A server's name. nginx keeps ordinary names in a table that has no room for long ones, and does
/// not start then; expressions have no such limit.
fn server_name(host: &str) -> String {
    if host.len() <= MAX_NAME_LEN { quoted(host) } else { format!("\"~^{}$\"", regex(host)) }
}

/// A string in nginx, where `$` begins a variable and cannot be escaped. In a URL, `%24` means the same.
fn quoted(text: &str) -> String {
    quote_with(text, "%24")
}

fn comment(text: &str) -> String {
    text.chars().filter(|c| !c.is_control()).collect()
}

/// A path as a regular expression.
fn regex(text: &str) -> String {
    let mut pattern = String::new();
    for c in text.chars() {
        if c.is_ascii_alphanumeric() || matches!(c, '/' | '-' | '_' | '~' | '%') {
            pattern.push(c);
        } else {
            pattern.extend(['[', c, ']']);
        }
    }
    pattern
}
