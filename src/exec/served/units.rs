//! The remote sources of the units that a call of Terragrunt covers.

use std::path::PathBuf;

use provender_configuration::{RootModule, UnitEnvironment, UnitSource};
use provender_foundation::address::{Getter, ModuleAddr, ModuleSource, Tool};
use provender_foundation::diagnostic::{UserDisplay as _, warning};
use provender_packages::context::RunContext;
use provender_settings::environment;

use super::ServedMirror;
use super::log::module_name;
use crate::terragrunt::units_below;

/// A call of Terragrunt that may download sources.
#[derive(Debug, Clone)]
pub struct TerragruntRun {
    pub start_dir: PathBuf,
    /// Whether it also covers the units below its start.
    pub(crate) is_recursive: bool,
}

/// The units of a run that have a remote source. Units that cannot be read are left out.
pub struct UnitSources(Vec<(RootModule, ModuleSource)>);

impl UnitSources {
    /// Reads the units, which takes time. Blocks the thread.
    pub fn read(context: &RunContext<'_>, run: &TerragruntRun) -> Self {
        let start = run.start_dir.clone();
        let dirs = if run.is_recursive { units_below(start) } else { vec![start] };

        let units = dirs.iter().filter_map(|dir| {
            let unit = context.root_module(dir.clone(), context.settings.tool_for(dir).ok()?);
            match unit.read_unit().ok()??.source {
                UnitSource::Package { source, .. } => Some((unit, source)),
                UnitSource::None | UnitSource::Local { .. } | UnitSource::Unknown => None,
            }
        });
        Self(units.collect())
    }

    /// The tool of a unit whose source is the module `addr`, in any registry.
    pub fn tool_of(&self, addr: &ModuleAddr) -> Option<Tool> {
        self.0.iter().find_map(|(unit, source)| {
            let ModuleSource::Registry(module) = source else { return None };
            (module_name(&module.addr) == module_name(addr)).then_some(unit.tool)
        })
    }

    /// After Terragrunt has failed, names a unit without a download whose source cannot be served.
    pub fn warn_about_unserved(&self, context: &RunContext<'_>, served: &ServedMirror) {
        let policy = context.policy();
        let candidates = self.0.iter().filter(|(_, source)| !policy.rules.direct.has_call(source));

        for (unit, source) in candidates {
            let Some(reason) = unserved_reason(context, served, unit, source) else { continue };
            if unit.last_download().is_some() {
                continue;
            }

            let dir = unit.dir.user_display();
            warning!("`exec` cannot serve the source of `{dir}` from the mirror, because {reason}")
                .hint("if its origin is out of reach, see the guide to the server, `docs/guides/server.md`")
                .warn();
            return;
        }
    }
}

fn unserved_reason(
    context: &RunContext<'_>,
    served: &ServedMirror,
    unit: &RootModule,
    source: &ModuleSource,
) -> Option<&'static str> {
    match source {
        ModuleSource::Registry(_) => {
            let variables = context.environment;
            if variables.non_empty(environment::TG_TF_DEFAULT_REGISTRY_HOST).is_some() {
                return None;
            }

            let download = unit.predict_download(&UnitEnvironment::unrestricted(variables));
            if !download.uses_default_registry() {
                return Some("it names the host of its registry, unlike `tfr:///`");
            }
            served
                .registry_host
                .is_none()
                .then_some("`tfr:///` sources need a server on this system")
        }
        ModuleSource::Remote(module) => {
            let is_served = matches!(module.getter(), Getter::Git | Getter::File);
            (!is_served).then_some("it is neither a git repository nor a `tfr:///` source")
        }
        ModuleSource::Local(_) => None,
    }
}
