//! Applies the `deny` rules to everything that the tool would run, however it was required or
//! installed. A pull request chooses the state, and can commit a lock file and `modules.json`.
//! Nothing here makes a request.

use std::cell::LazyCell;

use url::Url;

use provender_configuration::{RootModule, UnitSource};
use provender_foundation::address::{CallKey, Getter, ModuleSource, RemoteModule};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::{ModuleConstraints, ModuleVersion};
use provender_packages::report::WarningMode;
use provender_protocols::git::GitSource;
use provender_settings::{Environment, PartlyKnownSource, ReleaseRules};

use crate::exec::audit::{DependencySnapshot, InstalledPackage, Violation, recorded_source};
use crate::list::installed_versions;
use crate::roots::{
    ConfigRequirements, installed_requirements, read_locks_leniently, uncomputed_source_hint,
};

/// The variables that send the requests of Amazon's library to another server.
const S3_ENDPOINT_VARIABLES: [&str; 2] = ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"];

/// The errors that keep the tool from evaluating the configuration of `root`. Blocks the thread.
pub(super) fn denial_errors(root: &RootModule, rules: &ReleaseRules) -> Vec<Diagnostic> {
    if !rules.can_deny() {
        return Vec::new();
    }

    let (selections, unreadable) = DependencySnapshot::read(root);
    let hint = "if nothing needs it any more, run `init`";

    let denied = find_denied(root, rules, &selections).into_iter();
    denied.map(|violation| violation.error.hint(hint)).chain(unreadable).collect()
}

/// Which of the locked providers a check covers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LockedProviders {
    All,
    /// Those that are not installed, for which the tool would fail without saying why.
    Missing,
}

/// The errors for the denied providers in the lock file of `root`. The tool starts no other
/// provider, and none at all if that file is invalid. Blocks the thread.
pub(super) fn provider_denials(
    root: &RootModule,
    rules: &ReleaseRules,
    selection: LockedProviders,
) -> Vec<Diagnostic> {
    let mut errors = Vec::new();
    for (addr, lock) in read_locks_leniently(root).unwrap_or_default().providers {
        let is_missing = || !installed_versions(root, &addr).contains(&lock.version);
        if let Err(denied) = rules.check_provider(&addr, &lock.version)
            && (selection == LockedProviders::All || is_missing())
        {
            errors.push(denied.into());
        }
    }
    errors
}

/// The denied packages among `selections` that are installed and would run. Blocks the thread.
pub(super) fn find_denied(
    root: &RootModule,
    rules: &ReleaseRules,
    selections: &DependencySnapshot,
) -> Vec<Violation> {
    let mut violations = Vec::new();
    for (addr, lock) in &selections.providers {
        if let Err(denied) = rules.check_provider(addr, &lock.version)
            && installed_versions(root, addr).contains(&lock.version)
        {
            let package = InstalledPackage::provider(addr, lock);
            violations.push(Violation { package, error: denied.into() });
        }
    }

    let required = LazyCell::new(|| installed_requirements(root, WarningMode::Hide));
    for (key, record) in &selections.modules {
        let source = recorded_source(record, root.tool, rules);

        if let Err(cause) = check_module(rules, source.as_ref(), record.version.as_ref(), None)
            && !required.as_ref().is_ok_and(|required| is_left_over(key, required))
        {
            let error = cause.context(format!("cannot use module `{}`", key.escape_debug()));
            violations.push(Violation { package: InstalledPackage::Module(key.clone()), error });
        }
    }

    violations
}

/// Whether nothing uses the record `key`. The tools keep the records of removed calls.
fn is_left_over(key: &str, required: &ConfigRequirements) -> bool {
    if key.parse::<CallKey>().is_err() {
        return required.unresolved.is_empty();
    }

    !required.graph.modules.contains_key(key) && !required.unresolved.may_contain(key)
}

/// Fails if the source of `unit` may be denied. `locked` is its version in the module lock. Blocks
/// the thread.
pub(super) fn check_source_rules(
    unit: &RootModule,
    rules: &ReleaseRules,
    locked: Option<&ModuleVersion>,
    environment: &Environment,
) -> Result<(), Diagnostic> {
    if !rules.can_deny() {
        return Ok(());
    }

    let (source, unknown) = match unit.read_unit() {
        Ok(Some(unit)) => (unit.source, unit.unknown),
        Ok(None) | Err(_) => (UnitSource::Unknown, Vec::new()),
    };

    match source {
        UnitSource::None | UnitSource::Local { .. } => Ok(()),
        UnitSource::Package { source, version, .. } => {
            let exact: Option<ModuleVersion> = version.as_ref().and_then(|text| text.parse().ok());
            let constraints: Option<ModuleConstraints> = version.and_then(|text| text.parse().ok());
            check_module(rules, Some(&source), exact.as_ref().or(locked), constraints.as_ref())?;

            let ModuleSource::Remote(module) = &source else { return Ok(()) };
            check_other_readings(module, rules, environment)
        }
        UnitSource::Unknown => rules.check_uncertain(PartlyKnownSource::Unknown).map_err(|error| {
            error.context("cannot compute the unit's source").hint(uncomputed_source_hint(&unknown))
        }),
    }
}

/// Fails if Terragrunt may download `module` from a denied place that the rules do not see in its
/// address.
fn check_other_readings(
    module: &RemoteModule,
    rules: &ReleaseRules,
    environment: &Environment,
) -> Result<(), Diagnostic> {
    // An address that we refuse to pass to git may lead to any host.
    if module.getter() == Getter::Git
        && let Err(refusal) = GitSource::parse(module.url())
        && rules.check_uncertain(PartlyKnownSource::Unknown).is_err()
    {
        let error = Diagnostic::from(refusal);
        return Err(error.context("cannot apply the `deny` rules to the unit's source"));
    }

    let Some(address) = public_bucket_address(module, environment) else { return Ok(()) };
    rules.check_source(&address).map_err(|error| {
        error.context("Terragrunt ignores the host in the unit's source, and asks a public cloud")
    })
}

/// The address of a bucket at Amazon or Google, if Terragrunt downloads `module` from there although
/// its URL has another host.
fn public_bucket_address(module: &RemoteModule, environment: &Environment) -> Option<String> {
    let url = Url::parse(module.url()).ok()?;
    let (getter, domain, host) = if module.getter() == Getter::Gcs {
        ("gcs", ".googleapis.com", "www.googleapis.com")
    } else if module.getter() == Getter::S3 {
        // Only a key in the URL makes Terragrunt take its host for the endpoint.
        let has_key = url.query_pairs().any(|(name, _)| name == "aws_access_key_id");
        if has_key || environment.first_non_empty(&S3_ENDPOINT_VARIABLES).is_some() {
            return None;
        }
        ("s3", ".amazonaws.com", "s3.amazonaws.com")
    } else {
        return None;
    };

    let is_public = url.host_str()?.trim_end_matches(".cn").ends_with(domain);
    (!is_public).then(|| format!("{getter}::https://{host}{}", url.path()))
}

/// Fails if a module may be denied. `source` is `None` if it is not understood.
pub(super) fn check_module(
    rules: &ReleaseRules,
    source: Option<&ModuleSource>,
    version: Option<&ModuleVersion>,
    constraints: Option<&ModuleConstraints>,
) -> Result<(), Diagnostic> {
    match (source, version) {
        (None, _) => rules.check_uncertain(PartlyKnownSource::Unknown).map_err(|error| {
            error.context("its source is not understood").hint("write the source as a URL")
        }),
        (Some(ModuleSource::Registry(module)), None) => {
            let versions = PartlyKnownSource::Versions(&module.addr, constraints);
            rules.check_uncertain(versions).map_err(|error| {
                error
                    .context(format!("the version of `{}` is unknown", module.addr))
                    .hint("name an exact version")
            })
        }
        (Some(source), _) => rules.check_call(source, version),
    }
}
