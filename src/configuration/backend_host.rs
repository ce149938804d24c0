//! Finds the host that `localterraform.com` stands for, which is the host of the root module's
//! `cloud` or `remote` backend (facts/providers 1.17).

use std::path::Path;

use provender_foundation::address::{Hostname, Tool};
use provender_settings::Environment;

use crate::eval::{InputValue, ModuleInputs, Value};
use crate::root_module::{ReadPurpose, RootModule};
use crate::scan::{ServiceBackend, StateLocation, read_state_location};
use crate::state::saved_backend_hostname;
use crate::tfvars::load_var_file;
use crate::tool_choice::ToolChoice;

const HOSTNAME: &str = "hostname";

/// The host of HCP Terraform, which is the default of both backends.
const DEFAULT_HOST: &str = "app.terraform.io";

/// The host of the `cloud` or `remote` backend of the root module in `dir`; `None` if the module
/// has another backend, or no backend. Blocks the thread.
pub fn find_backend_host(dir: &Path, tool: Tool, environment: &Environment) -> Option<Hostname> {
    read_backend_host(dir, tool, environment, ReadPurpose::Use)
}

/// Like [`find_backend_host`], but ignores the host that `init` has saved in the data directory,
/// since a pull request can commit that file to choose which registry its providers are checked
/// against (promise 3). Blocks the thread.
pub fn find_declared_backend_host(
    dir: &Path,
    tool: Tool,
    environment: &Environment,
) -> Option<Hostname> {
    read_backend_host(dir, tool, environment, ReadPurpose::Review)
}

fn read_backend_host(
    dir: &Path,
    tool: Tool,
    environment: &Environment,
    purpose: ReadPurpose,
) -> Option<Hostname> {
    let state = read_state_location(dir, tool)?;
    let StateLocation::Service(_) = state else { return None };

    let mut root = RootModule::new(dir, environment, ToolChoice::explicit(tool));
    root.purpose = purpose;
    root.backend_host(Some(&state))
}

impl RootModule {
    /// The host of the backend that the root module declares as `state`, with the precedence that
    /// `init` gives to its settings. Blocks the thread.
    pub(crate) fn backend_host(&self, state: Option<&StateLocation>) -> Option<Hostname> {
        let Some(StateLocation::Service(backend)) = state else { return None };

        let configured = match backend {
            ServiceBackend::Cloud { hostname } => {
                hostname.clone().or_else(|| self.cloud_hostname.clone())
            }
            // An earlier `init` may have completed the block with `-backend-config`.
            ServiceBackend::Remote { hostname } => self
                .hostname_argument()
                .or_else(|| hostname.clone())
                .or_else(|| self.saved_hostname()),
        };

        configured.as_deref().unwrap_or(DEFAULT_HOST).parse().ok()
    }

    fn saved_hostname(&self) -> Option<String> {
        match self.purpose {
            ReadPurpose::Use => saved_backend_hostname(&self.data_dir),
            ReadPurpose::Review => None,
        }
    }

    /// The last `hostname` that a `-backend-config` sets, directly or in a file.
    fn hostname_argument(&self) -> Option<String> {
        self.backend_args.iter().rev().find_map(|arg| match arg.split_once('=') {
            Some((name, value)) => (name == HOSTNAME).then(|| value.to_owned()),
            None => self.hostname_in_file(Path::new(arg)),
        })
    }

    /// The `hostname` in a `-backend-config` file, which has the syntax of a variables file.
    fn hostname_in_file(&self, file: &Path) -> Option<String> {
        let mut inputs = ModuleInputs::for_root();
        load_var_file(&self.dir.join(file), &self.repository, &mut inputs);

        let InputValue::Evaluated(Ok(Value::String(host))) = inputs.variables.get(HOSTNAME)? else {
            return None;
        };
        Some(host.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn host_follows_the_precedence_of_init() {
        let cloud = ("TF_CLOUD_HOSTNAME", "env.example");
        let value = ("TF_CLI_ARGS_init", "-backend-config=hostname=arg.example");
        let file = ("TF_CLI_ARGS_init", "-backend-config prod.tfbackend");
        let none = ("OTHER", "");
        let cases = [
            ("cloud {}", none, Some("app.terraform.io")),
            ("cloud {}", cloud, Some("env.example")),
            (r#"cloud { hostname = "tf.example" }"#, cloud, Some("tf.example")),
            (r#"backend "remote" {}"#, cloud, Some("app.terraform.io")),
            (r#"backend "remote" { hostname = "tf.example" }"#, none, Some("tf.example")),
            (r#"backend "remote" { hostname = "tf.example" }"#, value, Some("arg.example")),
            (r#"backend "remote" {}"#, file, Some("file.example")),
            (r#"backend "s3" { hostname = "tf.example" }"#, cloud, None),
            ("", cloud, None),
        ];

        for (backend, (name, value), expected) in cases {
            let dir = tempfile::tempdir().unwrap();
            let write = |name, text: &str| std::fs::write(dir.path().join(name), text).unwrap();
            write("main.tf", &format!("terraform {{\n{backend}\n}}\n"));
            write("prod.tfbackend", "workspaces { name = \"a\" }\nhostname = \"file.example\"\n");

            let environment = Environment::default().with(name, value);
            let host = find_backend_host(dir.path(), Tool::Terraform, &environment);
            assert_eq!(host.as_ref().map(Hostname::for_display), expected, "{backend} {value}");
        }
    }
}
