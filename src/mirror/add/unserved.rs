//! Names the sources of Terragrunt units and stacks that `exec` cannot serve from a mirror, so that the
//! user can change them before an air gap.

use std::collections::BTreeMap;

use provender_configuration::{RootModule, UnitEnvironment, UnresolvedCall};
use provender_foundation::address::{Getter, ModuleSource, Tool};
use provender_foundation::diagnostic::{Hint, Suggestion, UserDisplay as _, hint, warning};
use provender_packages::context::RunContext;
use provender_settings::environment;

/// Terragrunt names a download after its address.
const NEW_DOWNLOAD_HINT: &str = "Terragrunt then starts a new download, without a local state; back up such a state first, and copy it there";

const SERVER_HINT: &str =
    "if its origin is out of reach, see the guide to the server, `docs/guides/server.md`";

/// Warns about such `units`, once for each remedy. `serves_registry` is whether `tfr:///` sources are
/// served. Blocks the thread.
pub fn warn_about_unserved_sources<'u>(
    context: &RunContext<'_>,
    units: impl Iterator<Item = (&'u RootModule, &'u ModuleSource)>,
    serves_registry: bool,
) {
    let policy = context.policy();

    let mut by_cause = BTreeMap::<_, (_, Vec<_>)>::new();
    for (unit, source) in units.filter(|(_, source)| !policy.direct().has_call(source)) {
        if let Some((reason, edit)) = find_obstacle(context, unit, source, serves_registry) {
            let (_, names) = by_cause.entry((reason, unit.tool)).or_insert((edit, Vec::new()));
            names.push(format!("`{}`", unit.dir.user_display()));
        }
    }

    for ((reason, _), (hints, names)) in by_cause {
        let names = names.join(", ");
        warning!("`exec` cannot serve the source of {names} from the mirror, because {reason}")
            .with_hints(hints)
            .warn();
    }
}

/// Warns about each of the `catalogs` of stacks that is no git repository.
pub(super) fn warn_about_unserved_catalogs(context: &RunContext<'_>, catalogs: &[UnresolvedCall]) {
    let policy = context.policy();

    for UnresolvedCall { source, location, .. } in catalogs {
        if !is_served_by_git(source) && !policy.direct().has_call(source) {
            let subject = format!("`{}` in `{}`", source.redacted(), location.file.user_display());
            warning!("`exec` cannot serve the catalog {subject} from the mirror, because it is not a git repository")
                .hint("write the catalog's git repository as the `source`")
                .hint(SERVER_HINT)
                .warn();
        }
    }
}

fn is_served_by_git(source: &ModuleSource) -> bool {
    matches!(source, ModuleSource::Remote(module) if matches!(module.getter(), Getter::Git | Getter::File))
}

/// Why `source` is not served, and what helps.
fn find_obstacle(
    context: &RunContext<'_>,
    unit: &RootModule,
    source: &ModuleSource,
    serves_registry: bool,
) -> Option<(String, Vec<Hint>)> {
    let use_git = || {
        let edit = "write the module's git repository as the `source`";
        [edit, NEW_DOWNLOAD_HINT, SERVER_HINT].map(Hint::from).into()
    };
    let host = match source {
        ModuleSource::Registry(module) => module.addr.hostname().for_comparison(),
        ModuleSource::Remote(_) if !is_served_by_git(source) => {
            let reason = "it is neither a git repository nor a `tfr:///` source";
            return Some((reason.into(), use_git()));
        }
        ModuleSource::Remote(_) | ModuleSource::Local(_) => return None,
    };

    let variables = context.environment;
    let has_server = variables.non_empty(environment::TG_TF_DEFAULT_REGISTRY_HOST).is_some();
    if unit.predict_download(&UnitEnvironment::unrestricted(variables)).uses_default_registry() {
        let reason = "`tfr:///` sources need Linux, and Terragrunt 0.81.5 or newer";
        return (!has_server && !serves_registry).then(|| (reason.into(), use_git()));
    }

    let reason = format!("Terragrunt asks `{host}` itself");
    let edit = format!("replace `tfr://{host}/` with `tfr:///`");
    let tool = unit.tool;
    if host == tool.default_host() {
        Some((reason, vec![edit.into(), NEW_DOWNLOAD_HINT.into()]))
    } else if Tool::ALL.iter().any(|other| host == other.default_host()) {
        let meaning = format!("{edit}, which means `{}` for `{tool}`", tool.default_host());
        let hint = hint!("{meaning}; then run ", Suggestion::lock(), " and update the mirror");
        Some((reason, vec![hint, NEW_DOWNLOAD_HINT.into()]))
    } else {
        (!has_server).then(|| (reason, use_git()))
    }
}
