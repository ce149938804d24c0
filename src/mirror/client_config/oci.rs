//! What clients need to use a mirror in an OCI registry.

use crate::mirror::client_config::quote::quote_with;
use crate::mirror::client_config::readme::MARK;

/// Its names are those of repositories, which have no quotes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct OciClientConfig {
    /// The mirror, as in arguments of this program.
    pub url: String,
    pub template: String,
    /// The newest source of each module, by its address.
    pub modules: Vec<(String, String)>,
}

impl OciClientConfig {
    /// The CLI configuration for `tofu`, which `provender` reads as well.
    pub(crate) fn cli_config(&self) -> String {
        format!(
            "# Written by `provender mirror`.\nprovider_installation {{\n  oci_mirror {{\n    repository_template = \"{}\"\n  }}\n}}\n",
            self.template
        )
    }

    /// The template in such a configuration.
    pub(crate) fn find_template(config: &str) -> Option<&str> {
        let (_, rest) = config.split_once("repository_template = \"")?;
        rest.split('"').next()
    }

    pub(crate) fn readme(&self) -> String {
        let mut text = format!(
            "{MARK}# A mirror of Terraform and OpenTofu packages\n\n`provender verify --mirror '{}'` checks everything again.\n\n## Providers\n\n`tofu` and `provender` find them with this CLI configuration:\n\n```hcl\n{}```\n\n`terraform` cannot read OCI registries. Install its providers with `provender install --from '{}'`, then run `terraform init -plugin-dir=.terraform/providers`.\n",
            self.url,
            self.cli_config(),
            self.url
        );
        if !self.modules.is_empty() {
            text += "\n## Modules\n\n`tofu` can use them, and `terraform` after `provender install`. Replace the source of each module, and leave out `version`:\n\n";
            for (address, source) in &self.modules {
                text.extend([format!("- `{address}`: `source = {}`\n", quote_with(source, "$$"))]);
            }
        }
        text
    }
}
