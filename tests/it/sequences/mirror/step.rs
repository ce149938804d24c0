//! The steps of a sequence.

use provender_test_support::fixtures::names::HOST;

use crate::sequences::step::{Constraint, Dependency, Package, Root};

/// The host name of the mirror's own releases.
const OWN_HOST: &str = "tf.example.test";

/// Something that a user, a publisher or the mirror's operator does. Every step is possible in every
/// state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MirrorStep {
    Mirror(Scope, MirrorOptions),
    MirrorAddress(Name, Versions),
    /// Another team runs the real tool's `providers mirror` for one provider, into the same directory.
    ProvidersMirror(&'static str, Constraint, Platforms),
    /// Another team puts a version of its in-house provider into the directory, unpacked.
    AddUnpacked(&'static str),
    /// Runs `mirror --check`.
    Check(Scope, Platforms),
    Prune(Scope, Retention, Variables),
    PassDays(i64),
    /// Adds a `deny` block, and runs `mirror` to apply it. Publishes an own release first.
    Deny(PackageVersion),
    /// Records a range that has only this version, from a file that no later step names. Publishes an
    /// own release first.
    DenyRange(PackageVersion),
    /// Like `Deny`, with an `allow` block in place of the `deny` block. Then allows it at each copy.
    Allow(PackageVersion),
    /// Adds a `provider` or `module` block to the project file, or replaces it.
    Require(Name, Constraint),
    Publish(PackageVersion),
    /// Publishes the release first.
    Delete(PackageVersion),
    Copy(Destination),
    /// Exports and imports everything.
    Export(Destination),
    /// Exports and imports what the replica lacks according to its receipt.
    ExportSinceReceipt,
    /// Exports what is new since the previous delta, for the site behind a one-way link.
    SendDelta(DeltaDelivery),
    /// The site imports the oldest delta that was lost, if there is one.
    ImportLateDelta,
    /// Copies the replica back to the source, if it offers anything.
    Restore(Disk),
    Edit(Root, ProjectEdit, Locks),
    /// Runs `lock --upgrade`.
    Upgrade(Root),
    DeleteLockFiles(Root),
    /// The registry gets the next version of a package.
    NewVersion(Package),
    DeleteCache,
}

/// The root modules that a command names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scope {
    One(Root),
    DevAndProd,
    /// `--recursive`.
    All,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct MirrorOptions {
    pub(super) versions: Versions,
    pub(super) platforms: Platforms,
    pub(super) parts: Parts,
    pub(super) variables: Variables,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Versions {
    Locked,
    Latest(usize),
    All,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Platforms {
    Default,
    /// Only this platform, whatever the mirror has.
    Current,
    /// This platform and the foreign one.
    Both,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Parts {
    Everything,
    ProvidersOnly,
    /// `--lock` in place of `--root`.
    LockFiles,
}

/// Whether a command gets the variable without which `prod` can only be read in part.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Variables {
    Given,
    Missing,
}

/// What `prune` keeps besides the needs of root modules.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Retention {
    Default,
    /// `--unused-for 0`.
    FilesOnly,
    /// `--unused-for 0 --grace 0d`.
    Nothing,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Destination {
    /// A mirror that does not exist yet.
    New,
    /// The mirror that keeps what earlier steps have transferred.
    Replica,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DeltaDelivery {
    OnTime,
    Lost,
}

/// What has happened to the files of the source before a restore.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Disk {
    Intact,
    Erased,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ProjectEdit {
    /// Also adds the dependency if it is missing.
    Constrain(Dependency, Constraint),
    Remove(Dependency),
}

/// What happens to the lock files after an edit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Locks {
    Updated,
    Stale,
}

/// A package that has versions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Name {
    Provider(&'static str),
    Module,
    OwnModule,
    OwnProvider,
    UnpackedProvider,
}

/// A version of a package.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct PackageVersion(pub(super) Name, pub(super) &'static str);

impl Scope {
    pub(super) fn roots(self) -> Vec<Root> {
        match self {
            Self::One(root) => vec![root],
            Self::DevAndProd => vec![Root::Dev, Root::Prod],
            Self::All => Root::ALL.to_vec(),
        }
    }
}

impl Name {
    /// No root module needs the provider `log`.
    pub(super) const ALL: [Self; 7] = [
        Self::Provider("net"),
        Self::Provider("dns"),
        Self::Provider("log"),
        Self::Module,
        Self::OwnModule,
        Self::OwnProvider,
        Self::UnpackedProvider,
    ];

    pub(super) fn address(self) -> String {
        match self {
            Self::Provider(name) => format!("{HOST}/acme/{name}"),
            Self::Module => format!("{HOST}/acme/app/any"),
            Self::OwnModule => format!("{OWN_HOST}/acme/own/any"),
            Self::OwnProvider => format!("{OWN_HOST}/acme/own"),
            Self::UnpackedProvider => format!("{OWN_HOST}/acme/cmdb"),
        }
    }

    pub(super) fn is_own(self) -> bool {
        matches!(self, Self::OwnModule | Self::OwnProvider)
    }
}

impl PackageVersion {
    /// `ADDRESS@VERSION`.
    pub(super) fn address(self) -> String {
        format!("{}@{}", self.0.address(), self.1)
    }
}
