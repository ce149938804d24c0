//! Providers that the tools do not install, because their developer supplies them.
//!
//! `TF_REATTACH_PROVIDERS`, which names the providers that already run.
//!
//! The tools' `init` neither installs nor hashes such a provider, and does not connect to it
//! (facts/providers 9.10). So a shim adds the providers that it has checked itself.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;

use serde_json::{Map, Value, json};

use provender_foundation::address::{ProviderAddr, Tool};
use provender_foundation::diagnostic::UserDisplay;
use provender_settings::Environment;
use provender_settings::environment::TF_REATTACH_PROVIDERS;

/// Where the tools get a provider under development. Displays as the reason not to install it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DevOverride {
    /// The directory in `dev_overrides` (facts/providers 9.6).
    Directory(PathBuf),
    /// A process that `TF_REATTACH_PROVIDERS` names.
    Running,
}

impl fmt::Display for DevOverride {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Directory(dir) => {
                let dir = dir.user_display();
                write!(f, "`dev_overrides` in the CLI configuration points to `{dir}`")
            }
            Self::Running => write!(f, "`{TF_REATTACH_PROVIDERS}` says that it is running"),
        }
    }
}

/// Combines the `dev_overrides` directories in `dirs` with the providers in
/// `TF_REATTACH_PROVIDERS`. An invalid variable is ignored here, because the tools report it.
pub(super) fn dev_overrides(
    dirs: BTreeMap<ProviderAddr, PathBuf>,
    environment: &Environment,
    tool: Tool,
) -> BTreeMap<ProviderAddr, DevOverride> {
    let running = ReattachProviders::from_environment(environment).unwrap_or_default();
    let addrs = running.names().flat_map(|name| ProviderAddr::parse(name, tool));

    let mut all = BTreeMap::new();
    all.extend(dirs.into_iter().map(|(addr, dir)| (addr, DevOverride::Directory(dir))));
    all.extend(addrs.map(|addr| (addr, DevOverride::Running)));
    all
}

/// The socket in a shim's entries, which tells them from the user's. No process can listen there.
const SHIM_SOCKET: &str = "/dev/null/checked-by-provender";

/// The entries of the variable, by the names of their providers.
#[derive(Debug, Clone, Default)]
pub struct ReattachProviders {
    entries: Map<String, Value>,
    is_changed: bool,
}

impl ReattachProviders {
    /// The user's entries. Those of a shim are dropped: they are meant for one `init`, whose
    /// children inherit them. `None` if the variable is invalid.
    pub fn from_environment(environment: &Environment) -> Option<Self> {
        let text = environment.non_empty(TF_REATTACH_PROVIDERS).unwrap_or("{}");
        let mut entries: Map<String, Value> = serde_json::from_str(text).ok()?;

        let count = entries.len();
        entries.retain(|_, entry| entry["Addr"]["String"] != SHIM_SOCKET);
        Some(Self { is_changed: entries.len() < count, entries })
    }

    /// Whether the entries differ from those in the environment.
    pub fn is_changed(&self) -> bool {
        self.is_changed
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &String> {
        self.entries.keys()
    }

    /// Makes `init` skip the provider `addr`.
    pub fn add_checked(&mut self, addr: &ProviderAddr) {
        let entry = json!({
            "Protocol": "grpc",
            "ProtocolVersion": 5,
            "Pid": 1,
            "Test": true,
            "Addr": { "Network": "unix", "String": SHIM_SOCKET },
        });
        self.entries.entry(addr.to_string()).or_insert(entry);
        self.is_changed = true;
    }

    /// The value of the variable; `None` without entries.
    pub fn to_value(&self) -> Option<String> {
        (!self.entries.is_empty()).then(|| json!(self.entries).to_string())
    }
}
