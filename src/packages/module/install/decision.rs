//! Decides whether the installed directory of a locked module call is kept or replaced. `install`,
//! its dry run and the shim all use this decision. The module `installed` collects its input.
//!
//! Plans write to `path.module`, and another machine may apply them. So changed files are kept with
//! a warning. Changes that cannot come from a plan are replaced, or the tool would run code that is
//! not locked (promise 4).

/// What happens to a locked module in which files other than its configuration have changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ChangedFiles {
    /// Keeps the changed files, and names them in a warning.
    Keep,
    /// Replaces the module if a file of its package is changed or missing, as `init -upgrade` does.
    Restore,
    /// Replaces every module that `verify` would report.
    MoveAside,
}

/// The contents found in the install directory of a locked module call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ObservedModule {
    /// The directory is missing, or its package is incomplete.
    Nothing,
    /// Another source, or a package that was installed for another lock entry.
    OtherModule,
    /// Another commit or version, or a mix of two packages. The tools would keep it, so it may have
    /// the user's edits.
    OtherPackage,
    /// Files that were compared with the locked package.
    Files(InstallOrigin, ModuleDifference),
}

/// Where the installed files of a module came from. That decides which differences are tolerated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum InstallOrigin {
    /// A directory that the manifest lists for the call, so a plan may have written to it.
    Listed,
    /// The manifest lacks the call. The tools would replace the directory, so no plan needs it.
    Unlisted,
    /// A symlink to the source itself, whose changes need a new lock entry.
    Link,
    /// Git tracks the differing files, so they came with the checkout and not from a plan.
    Checkout,
}

/// The most serious difference from the locked package, in ascending order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ModuleDifference {
    None,
    AddedData,
    /// Configuration files were added where the package has no module, as in a build directory.
    AddedSources,
    /// A file of the package is changed or missing.
    ChangedData,
    /// The configuration differs, or cannot be compared.
    Configuration,
}

/// What to do with the directory of a locked call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum InstallDecision {
    Keep,
    /// Keeps the directory, with a warning that names the changed files.
    KeepAndName,
    Install,
    /// Replaces the directory without a backup, as the tools do.
    Replace,
    /// Replaces the directory, and keeps a backup.
    MoveAside,
}

pub(super) fn decide(observation: ObservedModule, changed_files: ChangedFiles) -> InstallDecision {
    let (origin, difference) = match observation {
        ObservedModule::Nothing => return InstallDecision::Install,
        ObservedModule::OtherModule => return InstallDecision::Replace,
        ObservedModule::OtherPackage => return InstallDecision::MoveAside,
        ObservedModule::Files(origin, difference) => (origin, difference),
    };

    let tolerated = match (origin, changed_files) {
        (InstallOrigin::Unlisted | InstallOrigin::Checkout, _) => ModuleDifference::None,
        (InstallOrigin::Link, _) | (_, ChangedFiles::MoveAside) => ModuleDifference::AddedData,
        (InstallOrigin::Listed, ChangedFiles::Restore) => ModuleDifference::AddedSources,
        (InstallOrigin::Listed, ChangedFiles::Keep) => ModuleDifference::ChangedData,
    };

    if difference > tolerated {
        InstallDecision::MoveAside
    } else if difference == ModuleDifference::ChangedData {
        InstallDecision::KeepAndName
    } else {
        InstallDecision::Keep
    }
}

#[cfg(test)]
mod tests {
    use super::InstallDecision::{Install, Keep, KeepAndName, MoveAside, Replace};
    use super::InstallOrigin::{Checkout, Link, Listed, Unlisted};
    use super::ModuleDifference::{AddedData, AddedSources, ChangedData, Configuration};
    use super::ObservedModule::{Files, Nothing, OtherModule, OtherPackage};
    use super::*;

    #[test]
    fn only_what_a_plan_may_have_written_stays() {
        // For `install`, `init -upgrade` under `exec`, and `verify --fix`.
        let modes = [ChangedFiles::Keep, ChangedFiles::Restore, ChangedFiles::MoveAside];

        for (observation, expected) in [
            (Nothing, [Install; 3]),
            (OtherModule, [Replace; 3]),
            (OtherPackage, [MoveAside; 3]),
            (Files(Listed, ModuleDifference::None), [Keep; 3]),
            (Files(Listed, AddedData), [Keep; 3]),
            (Files(Listed, AddedSources), [Keep, Keep, MoveAside]),
            (Files(Listed, ChangedData), [KeepAndName, MoveAside, MoveAside]),
            (Files(Listed, Configuration), [MoveAside; 3]),
            (Files(Unlisted, ModuleDifference::None), [Keep; 3]),
            (Files(Unlisted, AddedData), [MoveAside; 3]),
            (Files(Link, AddedData), [Keep; 3]),
            (Files(Link, AddedSources), [MoveAside; 3]),
            (Files(Link, ChangedData), [MoveAside; 3]),
            (Files(Checkout, AddedData), [MoveAside; 3]),
            (Files(Checkout, ChangedData), [MoveAside; 3]),
        ] {
            assert_eq!(modes.map(|mode| decide(observation, mode)), expected, "{observation:?}");
        }
    }
}
