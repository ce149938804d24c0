//! The part of the environment that a unit may depend on.

use std::collections::BTreeMap;
use std::path::PathBuf;

use url::Url;

use provender_foundation::address::Hostname;
use provender_settings::{Environment, environment};

use crate::eval::{EvalError, ValueRestriction};

/// The environment variables for reading units. The default allows none.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct UnitEnvironment {
    /// The variables that `get_env` may read, with their values if they are set.
    allowed: BTreeMap<String, Option<String>>,
    /// Whether `allowed` has all variables that are set, and any other may be read, too.
    is_unrestricted: bool,
    /// The host of `tfr:///` sources, instead of the tool's registry.
    pub(super) registry_host: Option<String>,
    /// The same host, if it is that of the mirror.
    pub(crate) mirror_host: Option<Hostname>,
    /// Where Terragrunt makes working copies, instead of `.terragrunt-cache`.
    pub(crate) download_dir: Option<PathBuf>,
}

impl UnitEnvironment {
    /// Lets `get_env` read the variables named in `allowed`.
    pub fn new(environment: &Environment, allowed: &[String]) -> Self {
        let allowed =
            allowed.iter().map(|name| (name.clone(), environment.get(name).map(str::to_owned)));
        let registry_host = environment.non_empty(environment::TG_TF_DEFAULT_REGISTRY_HOST);
        let download_dir = environment
            .first_non_empty(&[environment::TG_DOWNLOAD_DIR, environment::TERRAGRUNT_DOWNLOAD]);

        Self {
            allowed: allowed.collect(),
            is_unrestricted: false,
            registry_host: registry_host.map(str::to_owned),
            mirror_host: None,
            download_dir: download_dir.map(|(_, dir)| dir.into()),
        }
    }

    /// Lets `get_env` read every variable, as Terragrunt does. A value that is computed this way
    /// must reach no request and no message (promise 5).
    pub fn unrestricted(environment: &Environment) -> Self {
        let names: Vec<_> = environment.iter().map(|(name, _)| name.to_owned()).collect();
        Self { is_unrestricted: true, ..Self::new(environment, &names) }
    }

    /// Records whether the host of `tfr:///` sources has the name and port of the mirror at `url`.
    pub fn add_mirror(&mut self, url: &Url) {
        let Some(Ok(host)) = self.registry_host.as_deref().map(str::parse::<Hostname>) else {
            return;
        };

        let registry = host.url("/");
        if registry.host() == url.host()
            && registry.port_or_known_default() == url.port_or_known_default()
        {
            self.mirror_host = Some(host);
        }
    }

    /// A copy in which `tfr:///` sources have the tool's default host.
    pub(crate) fn without_registry_host(&self) -> Self {
        Self { registry_host: None, mirror_host: None, ..self.clone() }
    }

    /// A copy in which `get_env` may read no variable.
    pub(super) fn without_variables(&self) -> Self {
        Self { allowed: BTreeMap::new(), is_unrestricted: false, ..self.clone() }
    }

    /// The names from `--allow-env`.
    pub fn allowed_names(&self) -> Vec<String> {
        self.allowed.keys().cloned().collect()
    }

    /// The value of the environment variable `name`. Fails unless `--allow-env` names it, even if
    /// it is unset, because a unit could otherwise send secrets in a source URL (promise 5).
    pub(super) fn get(&self, name: &str) -> Result<Option<&str>, EvalError> {
        let value = self.allowed.get(name).map(Option::as_deref);
        value.or(self.is_unrestricted.then_some(None)).ok_or_else(|| {
            EvalError::Restricted(ValueRestriction::NotAllowed { variable: name.to_owned() })
        })
    }
}
