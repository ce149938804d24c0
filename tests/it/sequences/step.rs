//! The steps of a sequence, and how often each is drawn. Choices shrink toward the first one.

use proptest::prelude::{Just, Strategy};
use proptest::sample::select;
use proptest::{collection, option, prop_oneof};

/// Something that a user or a publisher does. Every step is possible in every state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Init(Root, InitOption, Via),
    /// Saves a plan, after an optional `init`.
    Plan(Root, Option<Via>),
    /// Applies the saved plan or else a new one, after an optional `init`.
    Apply(Root, Option<Via>),
    /// Locks for this platform and another one.
    Lock(Root, LockScope),
    /// Runs `provender upgrade`. The other copy merges the result, as from a pull request.
    Upgrade(Root),
    AddOrRemove(Root, Dependency),
    /// Also adds the dependency if it is missing.
    Constrain(Root, Dependency, Constraint),
    /// Changes a constraint, and answers with plain `lock`.
    BotEdit(Root, Dependency, Constraint),
    /// Gives the calls of the registry module their other names.
    RenameCalls(Root),
    /// Changes the constraint on the provider `net` in the shared local module.
    ConstrainShared(Constraint),
    Publish(Package),
    /// Replaces the lock file by one that `init` wrote on another platform.
    TakeForeignLockFile(Root),
    DeleteDataDir(Root),
    DeleteLockFile(Root),
    DeleteCache,
    FreshClone,
    /// Empties the home directory, as in the next container of a pipeline.
    NewHome,
    /// Copies the repository with all of its files to another path, and deletes the original.
    MoveCheckout,
    SaveDataDir(Root),
    /// Unpacks the saved data directory, if there is one, over the current one. Then gets the
    /// modules.
    RestoreDataDir(Root),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Root {
    Dev,
    Prod,
    Stage,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum InitOption {
    Plain,
    Upgrade,
    ReadonlyLockFile,
    NoModules,
    NoBackend,
}

/// How `provender` takes part in `init`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Via {
    Install,
    Exec,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LockScope {
    Providers,
    ProvidersAndModules,
}

/// What the registry publishes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Package {
    Provider(&'static str),
    Module,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Dependency {
    Provider(&'static str),
    RegistryModule,
    GitModule,
    SharedModule,
    /// Not a dependency itself: with it, the calls of the registry module have their second names.
    RenamedCalls,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Constraint {
    Any,
    FirstMajor,
    Oldest,
    NotOldest,
    /// Matches nothing until a release is published.
    Unreleased,
    /// The constraint to which `upgrade` has changed `Oldest`.
    Upgraded(&'static str),
}

impl Root {
    pub(super) const ALL: [Self; 3] = [Self::Dev, Self::Prod, Self::Stage];

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Dev => "dev",
            Self::Prod => "prod",
            Self::Stage => "stage",
        }
    }
}

impl Package {
    pub(super) const ALL: [Self; 3] = [Self::Provider("net"), Self::Provider("dns"), Self::Module];
}

impl Step {
    /// Whether the step may change files of `root`.
    pub(super) fn may_change(self, root: Root) -> bool {
        match self {
            Self::Init(own, ..)
            | Self::Plan(own, _)
            | Self::Apply(own, _)
            | Self::Lock(own, _)
            | Self::Upgrade(own)
            | Self::AddOrRemove(own, _)
            | Self::Constrain(own, ..)
            | Self::BotEdit(own, ..)
            | Self::RenameCalls(own)
            | Self::TakeForeignLockFile(own)
            | Self::DeleteDataDir(own)
            | Self::RestoreDataDir(own)
            | Self::DeleteLockFile(own) => own == root,
            Self::ConstrainShared(_)
            | Self::Publish(_)
            | Self::DeleteCache
            | Self::NewHome
            | Self::SaveDataDir(_) => false,
            Self::FreshClone | Self::MoveCheckout => true,
        }
    }
}

pub(super) fn steps(len: usize) -> impl Strategy<Value = Vec<Step>> {
    collection::vec(prop_oneof![5 => changes(), 6 => commands()], len)
}

fn commands() -> impl Strategy<Value = Step> {
    let via = || select(vec![Via::Install, Via::Exec]);
    let init_first = || option::weighted(0.75, via());
    let scopes = select(vec![LockScope::Providers, LockScope::ProvidersAndModules]);
    let options = prop_oneof![
        2 => Just(InitOption::Plain),
        4 => Just(InitOption::Upgrade),
        3 => Just(InitOption::ReadonlyLockFile),
        1 => Just(InitOption::NoModules),
        1 => Just(InitOption::NoBackend),
    ];

    prop_oneof![
        6 => (roots(), options, via()).prop_map(|(root, option, via)| Step::Init(root, option, via)),
        1 => (roots(), init_first()).prop_map(|(root, via)| Step::Plan(root, via)),
        3 => (roots(), init_first()).prop_map(|(root, via)| Step::Apply(root, via)),
        2 => (roots(), scopes).prop_map(|(root, scope)| Step::Lock(root, scope)),
        2 => roots().prop_map(Step::Upgrade),
    ]
}

fn changes() -> impl Strategy<Value = Step> {
    let versioned = vec![
        Dependency::Provider("net"),
        Dependency::Provider("dns"),
        Dependency::RegistryModule,
        Dependency::GitModule,
    ];
    let mut all = versioned.clone();
    all.push(Dependency::SharedModule);

    prop_oneof![
        1 => Just(Step::DeleteCache),
        1 => Just(Step::FreshClone),
        2 => select(vec![Step::NewHome, Step::MoveCheckout]),
        2 => roots().prop_map(Step::SaveDataDir),
        2 => roots().prop_map(Step::RestoreDataDir),
        1 => roots().prop_map(Step::DeleteDataDir),
        1 => roots().prop_map(Step::DeleteLockFile),
        2 => roots().prop_map(Step::TakeForeignLockFile),
        3 => select(Package::ALL.to_vec()).prop_map(Step::Publish),
        1 => constraints().prop_map(Step::ConstrainShared),
        3 => (roots(), select(all)).prop_map(|(root, dependency)| Step::AddOrRemove(root, dependency)),
        2 => roots().prop_map(Step::RenameCalls),
        3 => (roots(), select(versioned.clone()), constraints())
            .prop_map(|(root, dependency, constraint)| Step::BotEdit(root, dependency, constraint)),
        3 => (roots(), select(versioned), constraints())
            .prop_map(|(root, dependency, constraint)| Step::Constrain(root, dependency, constraint)),
    ]
}

/// Prefers one root module, so that steps build on each other.
fn roots() -> impl Strategy<Value = Root> {
    prop_oneof![6 => Just(Root::Dev), 2 => Just(Root::Prod), 1 => Just(Root::Stage)]
}

pub(super) fn constraints() -> impl Strategy<Value = Constraint> {
    prop_oneof![
        2 => Just(Constraint::Any),
        2 => Just(Constraint::FirstMajor),
        3 => Just(Constraint::Oldest),
        2 => Just(Constraint::NotOldest),
        1 => Just(Constraint::Unreleased),
    ]
}
