//! Decodes the settings of one file from its HCL 1 tree (facts/login 6.3, 6.4).

use std::collections::BTreeMap;
use std::path::Path;

use provender_foundation::address::{Hostname, Tool};
use provender_foundation::diagnostic::Position;
use provender_foundation::secret::Secret;

use crate::cli_config::decode::{
    LabelledBlock, TypeError, as_string, labelled_blocks, objects, read_bool, shape_error,
    type_error, type_mismatch_message,
};
use crate::cli_config::installation::ProviderInstallation;
use crate::cli_config::setting::{
    CredentialsEntry, HelperSetting, HostServices, OciBlock, ServiceValue, SettingLocation,
    TofuSetting, UnsupportedSetting,
};
use crate::cli_config::warning::{CliConfigProblem, CliConfigWarning};
use crate::environment::Environment;
use crate::hcl1::{Body, Dialect, Item, Value, ValueKind};

#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) struct FileSettings {
    pub(super) plugin_cache_dir: Option<(String, Position)>,
    pub(super) plugin_cache_may_break_dependency_lock_file: bool,
    pub(super) hosts: BTreeMap<Hostname, HostServices>,
    pub(super) credentials: BTreeMap<Hostname, CredentialsEntry>,
    pub(super) helpers: BTreeMap<String, HelperSetting>,
    pub(super) provider_installations: Vec<ProviderInstallation>,
    pub(super) oci: Vec<OciBlock>,
    pub(super) unsupported: Vec<UnsupportedSetting>,
    pub(super) warnings: Vec<CliConfigWarning>,
}

pub(super) fn decode_settings(
    file: &Path,
    tool: Tool,
    environment: &Environment,
    syntax: Dialect,
    body: &Body,
) -> Result<FileSettings, TypeError> {
    let mut reader = Reader { file, tool, environment, syntax, settings: FileSettings::default() };
    for item in &body.items {
        reader.read_item(item)?;
    }
    Ok(reader.settings)
}

/// Settings that are obsolete or specific to one tool, and have no effect here.
const IGNORED_SETTINGS: [&str; 5] = [
    "providers",
    "provisioners",
    "disable_checkpoint",
    "disable_checkpoint_signature",
    "registry_protocols",
];

/// Collects the settings of one file. Its methods for `provider_installation` are in
/// `installation_reader`, and its methods for the OCI blocks are in `oci_reader`.
pub(super) struct Reader<'f> {
    pub(super) file: &'f Path,
    pub(super) tool: Tool,
    pub(super) environment: &'f Environment,
    pub(super) syntax: Dialect,
    pub(super) settings: FileSettings,
}

impl Reader<'_> {
    /// Reads a top-level item. Names are case-insensitive.
    fn read_item(&mut self, item: &Item) -> Result<(), TypeError> {
        let name = item.keys[0].text.to_ascii_lowercase();
        let is_lower_case = item.keys[0].text == name;

        match (name.as_str(), self.tool) {
            ("host", _) => self.read_hosts(item)?,
            ("credentials", _) => self.read_credentials(item)?,
            ("credentials_helper", _) => self.read_helpers(item)?,
            // Unlike all other names, these are case-sensitive in the tools.
            ("provider_installation", _) if is_lower_case => {
                let blocks = self.read_installations(item);
                self.settings.provider_installations.extend(blocks);
            }
            // Read the OCI blocks for both tools, because `provender` also uses OCI registries for
            // Terraform.
            ("oci_credentials", _) if is_lower_case => self.read_oci_credentials(item),
            ("oci_default_credentials", _) if is_lower_case => self.read_oci_defaults(item),
            ("plugin_cache_dir", _) => self.read_plugin_cache_dir(item)?,
            ("plugin_cache_may_break_dependency_lock_file", _) => {
                self.settings.plugin_cache_may_break_dependency_lock_file |=
                    read_bool(&name, item)?;
            }
            ("disable_checkpoint" | "disable_checkpoint_signature", Tool::Terraform) => {
                read_bool(&name, item)?;
            }
            ("registry_protocols", Tool::Tofu) => {
                self.add_unsupported(TofuSetting::RegistryProtocols, item);
            }
            (name, _) if IGNORED_SETTINGS.contains(&name) => {}
            (_, _) => {
                let name = item.keys[0].text.clone();
                self.warn(item.position(), CliConfigProblem::UnknownSetting { name });
            }
        }
        Ok(())
    }

    pub(super) fn add_unsupported(&mut self, setting: TofuSetting, item: &Item) {
        let location = self.location(item.position());
        self.settings.unsupported.push(UnsupportedSetting { setting, location });
    }

    pub(super) fn warn(&mut self, position: Position, problem: impl Into<CliConfigProblem>) {
        let warning = CliConfigWarning::at(self.location(position), problem);
        self.settings.warnings.push(warning);
    }

    pub(super) fn location(&self, position: Position) -> SettingLocation {
        SettingLocation { file: self.file.to_owned(), position }
    }

    fn read_plugin_cache_dir(&mut self, item: &Item) -> Result<(), TypeError> {
        if item.keys.len() > 1 || item.value.kind.as_object().is_some() {
            return shape_error(item.position(), "`plugin_cache_dir` must not be a block");
        }
        if item.value.kind == ValueKind::Null {
            return Ok(());
        }

        let Some(path) = as_string(&item.value) else {
            return type_error(
                item.value.position,
                type_mismatch_message("plugin_cache_dir", "a string", &item.value),
            );
        };

        self.settings.plugin_cache_dir = Some((path.to_owned(), item.position()));
        Ok(())
    }

    /// Within a file, the last block of a host replaces earlier ones.
    fn read_hosts(&mut self, item: &Item) -> Result<(), TypeError> {
        for block in labelled_blocks("host", item)? {
            let services = read_services(block.body)?;
            if let Some(host) = self.parse_hostname("host", &block) {
                let location = self.location(block.position);
                self.settings.hosts.insert(host, HostServices { services, location });
            }
        }
        Ok(())
    }

    /// Within a file, the blocks of a host are merged, and later members replace earlier ones.
    fn read_credentials(&mut self, item: &Item) -> Result<(), TypeError> {
        for block in labelled_blocks("credentials", item)? {
            let token = read_token(block.body)?;
            if let Some(host) = self.parse_hostname("credentials", &block) {
                let location = self.location(block.position);
                let earlier = self.settings.credentials.remove(&host).and_then(|entry| entry.token);
                let token = match token {
                    None => earlier,
                    Some(ValueKind::String(text)) => Some(Secret::new(text.clone())),
                    Some(_) => None,
                };
                self.settings.credentials.insert(host, CredentialsEntry { token, location });
            }
        }
        Ok(())
    }

    fn read_helpers(&mut self, item: &Item) -> Result<(), TypeError> {
        for block in labelled_blocks("credentials_helper", item)? {
            let args = read_helper_args(block.body)?;
            let location = self.location(block.position);
            let name = block.label.to_owned();
            self.settings.helpers.insert(name.clone(), HelperSetting { name, args, location });
        }
        Ok(())
    }

    fn parse_hostname(
        &mut self,
        block_name: &'static str,
        block: &LabelledBlock<'_>,
    ) -> Option<Hostname> {
        match block.label.parse::<Hostname>() {
            Ok(host) => Some(host),
            Err(error) => {
                let problem = CliConfigProblem::InvalidHostname {
                    block: block_name,
                    label: block.label.to_owned(),
                    reason: error.to_string(),
                };
                self.warn(block.position, problem);
                None
            }
        }
    }
}

fn read_services(body: &Body) -> Result<BTreeMap<String, ServiceValue>, TypeError> {
    let mut services = BTreeMap::new();
    for item in body.items.iter().filter(|item| item.keys[0].text.eq_ignore_ascii_case("services"))
    {
        services.clear();
        for object in objects(&item.value, "`services`")? {
            for service in &object.items {
                let value = if let ValueKind::String(text) = &service.value.kind {
                    ServiceValue::Url(text.clone())
                } else {
                    ServiceValue::Other(service.value.clone())
                };
                services.insert(service.keys[0].text.clone(), value);
            }
        }
    }

    Ok(services)
}

/// The `token` of a credentials block. Other members are ignored, except that an object among them
/// is an error, because it crashes the tools (facts/login 4.3).
fn read_token(body: &Body) -> Result<Option<&ValueKind>, TypeError> {
    let mut token = None;
    for item in &body.items {
        if item.keys.len() > 1 || contains_object(&item.value) {
            return shape_error(
                item.value.position,
                "a member of `credentials` must not be an object",
            );
        }

        if item.keys[0].text == "token" {
            token = Some(&item.value.kind);
        }
    }

    Ok(token)
}

fn contains_object(value: &Value) -> bool {
    value.kind.as_object().is_some()
        || value.kind.as_list().is_some_and(|values| values.iter().any(contains_object))
}

fn read_helper_args(body: &Body) -> Result<Vec<String>, TypeError> {
    let mut arguments = Vec::new();
    for item in body.items.iter().filter(|item| item.keys[0].text.eq_ignore_ascii_case("args")) {
        let ValueKind::List(values) = &item.value.kind else {
            let message = type_mismatch_message("args", "a list of strings", &item.value);
            if item.value.kind.as_object().is_some() {
                return shape_error(item.value.position, message);
            }
            return type_error(item.value.position, message);
        };

        if let Some(value) = values.iter().find(|value| as_string(value).is_none()) {
            let message = type_mismatch_message("args", "a list of strings", value);
            return type_error(value.position, message);
        }
        arguments = values.iter().filter_map(as_string).map(str::to_owned).collect();
    }

    Ok(arguments)
}
