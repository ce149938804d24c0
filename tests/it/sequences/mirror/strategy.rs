//! How often each step is drawn. Choices shrink toward the first one.

use proptest::prelude::{Just, Strategy};
use proptest::sample::select;
use proptest::{collection, prop_oneof};

use super::step::{
    Destination, Edit, Locks, MirrorOptions, Name, Parts, Platforms, Release, Retention, Scope,
    Step, Variables, Versions,
};
use crate::sequences::step::{Constraint, Dependency, Package, Root, constraints};

/// The first step fills the mirror, so that the others have something to work on.
pub(super) fn steps(len: usize) -> impl Strategy<Value = Vec<Step>> {
    let first = prop_oneof![
        3 => mirror_options().prop_map(|options| Step::Mirror(Scope::All, options)),
        1 => providers_mirror(),
    ];
    let others = prop_oneof![5 => changes(), 6 => commands(), 3 => operations()];

    (first, collection::vec(others, len.saturating_sub(1)))
        .prop_map(|(first, others)| [vec![first], others].concat())
}

/// The steps that have laws.
fn commands() -> impl Strategy<Value = Step> {
    let retentions = select(vec![Retention::Default, Retention::FilesOnly, Retention::Nothing]);
    let destinations = || prop_oneof![1 => Just(Destination::New), 2 => Just(Destination::Replica)];

    prop_oneof![
        4 => (scopes(), mirror_options()).prop_map(|(scope, options)| Step::Mirror(scope, options)),
        4 => (scopes(), retentions, variables())
            .prop_map(|(scope, retention, variables)| Step::Prune(scope, retention, variables)),
        1 => destinations().prop_map(Step::Copy),
        2 => destinations().prop_map(Step::Export),
    ]
}

/// The other steps that change the mirror.
fn operations() -> impl Strategy<Value = Step> {
    let public = || select(vec![Name::Provider("net"), Name::Provider("dns"), Name::Module]);
    let own = || releases(select(vec![Name::OwnModule, Name::OwnProvider]), &["1.0.0", "1.1.0"]);
    let denied = prop_oneof![releases(public(), &["2.0.0", "1.0.0", "1.1.0"]), own()];

    prop_oneof![
        3 => providers_mirror(),
        1 => (public(), versions()).prop_map(|(name, versions)| Step::MirrorAddress(name, versions)),
        2 => own().prop_map(Step::Publish),
        2 => own().prop_map(Step::Delete),
        2 => denied.prop_map(Step::Deny),
    ]
}

fn changes() -> impl Strategy<Value = Step> {
    let dependencies = || {
        select(vec![
            Dependency::RegistryModule,
            Dependency::Provider("net"),
            Dependency::Provider("dns"),
            Dependency::GitModule,
        ])
    };
    let edits = prop_oneof![
        4 => (dependencies(), constraints())
            .prop_map(|(dependency, constraint)| Edit::Constrain(dependency, constraint)),
        1 => dependencies().prop_map(Edit::Remove),
    ];
    let locks = prop_oneof![3 => Just(Locks::Updated), 2 => Just(Locks::Stale)];

    prop_oneof![
        1 => Just(Step::DeleteCache),
        4 => select(vec![100, 20]).prop_map(Step::PassDays),
        2 => select(Package::ALL.to_vec()).prop_map(Step::NewVersion),
        1 => roots().prop_map(Step::DeleteLockFiles),
        2 => roots().prop_map(Step::Upgrade),
        7 => (roots(), edits, locks).prop_map(|(root, edit, locks)| Step::Edit(root, edit, locks)),
    ]
}

fn providers_mirror() -> impl Strategy<Value = Step> {
    let providers = prop_oneof![2 => Just("log"), 1 => Just("net"), 1 => Just("dns")];
    let constraints = select(vec![Constraint::Oldest, Constraint::FirstMajor, Constraint::Any]);

    (providers, constraints, platforms()).prop_map(|(provider, constraint, platforms)| {
        Step::ProvidersMirror(provider, constraint, platforms)
    })
}

fn mirror_options() -> impl Strategy<Value = MirrorOptions> {
    let parts = prop_oneof![
        8 => Just(Parts::Everything),
        1 => Just(Parts::ProvidersOnly),
        1 => Just(Parts::LockFiles),
    ];

    (versions(), platforms(), parts, variables()).prop_map(
        |(versions, platforms, parts, variables)| MirrorOptions {
            versions,
            platforms,
            parts,
            variables,
        },
    )
}

fn releases(
    names: impl Strategy<Value = Name>,
    versions: &'static [&'static str],
) -> impl Strategy<Value = Release> {
    (names, select(versions)).prop_map(|(name, version)| Release(name, version))
}

fn versions() -> impl Strategy<Value = Versions> {
    prop_oneof![
        6 => Just(Versions::Locked),
        2 => Just(Versions::Latest(1)),
        1 => Just(Versions::Latest(2)),
        1 => Just(Versions::All),
    ]
}

fn platforms() -> impl Strategy<Value = Platforms> {
    prop_oneof![3 => Just(Platforms::Default), 1 => Just(Platforms::Both)]
}

fn variables() -> impl Strategy<Value = Variables> {
    prop_oneof![3 => Just(Variables::Given), 1 => Just(Variables::Missing)]
}

fn scopes() -> impl Strategy<Value = Scope> {
    prop_oneof![
        3 => roots().prop_map(Scope::One),
        2 => Just(Scope::DevAndProd),
        1 => Just(Scope::All),
    ]
}

fn roots() -> impl Strategy<Value = Root> {
    prop_oneof![3 => Just(Root::Dev), 3 => Just(Root::Prod), 1 => Just(Root::Stage)]
}
