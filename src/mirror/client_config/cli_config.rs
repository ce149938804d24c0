//! The CLI configuration of Terraform and OpenTofu for a mirror (facts/modules 6.2, facts/providers
//! 8).

use std::collections::BTreeSet;

use crate::address::{Hostname, Tool};
use crate::mirror::client_config::config::ClientConfig;
use crate::mirror::client_config::quote::quote_with;

/// Renders the file. With `trust_all_hashes`, OpenTofu locks the packages of all platforms, while
/// Terraform ignores it (facts/serving 1.4). A `host` block replaces service discovery, so the
/// registry's own host does not have to be reachable. Services that the block does not list become
/// unavailable, so it also lists the host's provider registry.
pub(super) fn render(far: &ClientConfig) -> String {
    let mut text = format!(
        "# CLI configuration of {} for this mirror, written by `provender mirror`.\n# Set TF_CLI_CONFIG_FILE to the path of this file.\n",
        far.tool_names()
    );
    if far.has_providers {
        text.extend([format!(
            "\nprovider_installation {{\n  network_mirror {{\n    url = {}\n    trust_all_hashes = true\n  }}\n}}\n",
            quoted(far.settings.url.as_str())
        )]);
    }
    for (host, providers) in &far.registries {
        let modules = far.url_for(["modules", host, ""]);
        let mut services = service("modules.v1", modules.as_str());
        if let Some(providers) = providers {
            services += &service("providers.v1", &providers.to_string());
        }
        text += &host_block(host, &services);
    }
    text
}

/// Renders the file for clients that use the mirror as the registries of its signed providers. It has
/// no `network_mirror`, which would be preferred. Modules that the mirror does not have stay with the
/// tools' own registries; where others have theirs is unknown.
pub(super) fn render_registries(far: &ClientConfig) -> String {
    let mut text = format!(
        "# CLI configuration of {} for this mirror, written by `provender mirror`, with the publishers' signatures.\n# Set TF_CLI_CONFIG_FILE to the path of this file. Providers without a signature need terraform.rc instead.\n",
        far.tool_names()
    );
    let hosts: BTreeSet<&String> = far.signed.iter().chain(far.registries.keys()).collect();
    for host in hosts {
        let is_of_tool = Tool::ALL.iter().any(|tool| tool.default_host() == host.as_str());
        let mut services = if far.registries.contains_key(host) {
            service("modules.v1", far.url_for(["modules", host, ""]).as_str())
        } else if is_of_tool {
            service("modules.v1", &format!("https://{host}/v1/modules/"))
        } else {
            String::new()
        };
        if far.signed.contains(host) {
            services += &service("providers.v1", far.url_for([host, ""]).as_str());
        } else if let Some(Some(providers)) = far.registries.get(host) {
            services += &service("providers.v1", &providers.to_string());
        }
        text += &host_block(host, &services);
    }
    text
}

fn host_block(host: &str, services: &str) -> String {
    // The tools refuse the ASCII form of other names here.
    let host = quoted(&Hostname::lenient_display(host));
    format!("\nhost {host} {{\n  services = {{\n{services}  }}\n}}\n")
}

/// The line for a service.
fn service(id: &str, url: &str) -> String {
    format!("    \"{id}\" = {}\n", quoted(url))
}

/// A string in HCL 1, where `${` begins an interpolation.
fn quoted(text: &str) -> String {
    quote_with(text, "\\u0024")
}
