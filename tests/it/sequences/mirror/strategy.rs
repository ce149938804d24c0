//! How often each step is drawn. Choices shrink toward the first one.

use std::iter;

use proptest::prelude::{Just, Strategy};
use proptest::sample::select;
use proptest::{collection, prop_oneof};

use super::step::{
    DeltaDelivery, Destination, Disk, Locks, MirrorOptions, MirrorStep, Name, PackageVersion,
    Parts, Platforms, ProjectEdit, Retention, Scope, Variables, Versions,
};
use crate::sequences::step::{Constraint, Dependency, Package, Root, constraints};

/// The first step fills the mirror, so that the others have something to work on.
pub(super) fn mirror_steps(len: usize) -> impl Strategy<Value = Vec<MirrorStep>> {
    let first = prop_oneof![
        3 => mirror_options().prop_map(|options| MirrorStep::Mirror(Scope::All, options)),
        1 => providers_mirror(),
    ];
    let groups = prop_oneof![5 => single_steps().prop_map(|step| vec![step]), 1 => related_steps()];

    (first, collection::vec(groups, len)).prop_map(move |(first, groups)| {
        iter::once(first).chain(groups.concat()).take(len).collect()
    })
}

fn single_steps() -> impl Strategy<Value = MirrorStep> {
    prop_oneof![5 => changes(), 6 => commands(), 3 => operations()].boxed()
}

/// Steps that matter only in an order that independent draws would rarely produce.
fn related_steps() -> impl Strategy<Value = Vec<MirrorStep>> {
    let lost_delta = (operations(), operations()).prop_map(|(first, second)| {
        vec![
            first,
            MirrorStep::SendDelta(DeltaDelivery::Lost),
            second,
            MirrorStep::SendDelta(DeltaDelivery::OnTime),
            MirrorStep::ImportLateDelta,
        ]
    });
    let lifted_denial = (deniable_releases(), updates()).prop_map(|(release, update)| {
        vec![MirrorStep::Deny(release), update, MirrorStep::Allow(release), update]
    });
    let restore = (operations(), restores())
        .prop_map(|(step, restore)| vec![MirrorStep::Copy(Destination::Replica), step, restore]);
    let project_package = (requirements(), mirror_options())
        .prop_map(|(step, options)| vec![step, MirrorStep::Mirror(Scope::All, options)]);

    prop_oneof![project_package, restore, lifted_denial, lost_delta].boxed()
}

/// The steps that have laws.
fn commands() -> impl Strategy<Value = MirrorStep> {
    let retentions = select(vec![Retention::Default, Retention::FilesOnly, Retention::Nothing]);

    prop_oneof![
        4 => (scopes(), mirror_options()).prop_map(|(scope, options)| MirrorStep::Mirror(scope, options)),
        4 => (scopes(), retentions, variables())
            .prop_map(|(scope, retention, variables)| MirrorStep::Prune(scope, retention, variables)),
        3 => (scopes(), platforms()).prop_map(|(scope, platforms)| MirrorStep::Check(scope, platforms)),
        1 => select(vec![MirrorStep::Copy(Destination::New), MirrorStep::Export(Destination::New)]),
        3 => updates(),
        1 => restores(),
    ]
}

/// The transfers to a mirror that keeps what it has received before.
fn updates() -> impl Strategy<Value = MirrorStep> {
    select(vec![
        MirrorStep::Copy(Destination::Replica),
        MirrorStep::Export(Destination::Replica),
        MirrorStep::ExportSinceReceipt,
        MirrorStep::SendDelta(DeltaDelivery::OnTime),
    ])
}

fn restores() -> impl Strategy<Value = MirrorStep> {
    select(vec![Disk::Intact, Disk::Erased]).prop_map(MirrorStep::Restore)
}

/// The other steps that change the mirror.
fn operations() -> impl Strategy<Value = MirrorStep> {
    prop_oneof![
        3 => providers_mirror(),
        2 => select(vec!["1.0.0", "1.1.0"]).prop_map(MirrorStep::AddUnpacked),
        1 => (public_names(), versions())
            .prop_map(|(name, versions)| MirrorStep::MirrorAddress(name, versions)),
        2 => own_releases().prop_map(MirrorStep::Publish),
        2 => own_releases().prop_map(MirrorStep::Delete),
        2 => deniable_releases().prop_map(MirrorStep::Deny),
        2 => deniable_releases().prop_map(MirrorStep::DenyRange),
    ]
}

fn changes() -> impl Strategy<Value = MirrorStep> {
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
            .prop_map(|(dependency, constraint)| ProjectEdit::Constrain(dependency, constraint)),
        1 => dependencies().prop_map(ProjectEdit::Remove),
    ];
    let locks = prop_oneof![3 => Just(Locks::Updated), 2 => Just(Locks::Stale)];

    prop_oneof![
        1 => Just(MirrorStep::DeleteCache),
        4 => select(vec![100, 20]).prop_map(MirrorStep::PassDays),
        2 => select(Package::ALL.to_vec()).prop_map(MirrorStep::NewVersion),
        1 => roots().prop_map(MirrorStep::DeleteLockFiles),
        2 => roots().prop_map(MirrorStep::Upgrade),
        2 => requirements(),
        7 => (roots(), edits, locks).prop_map(|(root, edit, locks)| MirrorStep::Edit(root, edit, locks)),
    ]
}

fn requirements() -> impl Strategy<Value = MirrorStep> {
    let names = select(vec![Name::Provider("log"), Name::Provider("net"), Name::Module]);
    let constraints = prop_oneof![3 => Just(Constraint::Oldest), 1 => Just(Constraint::FirstMajor)];

    (names, constraints).prop_map(|(name, constraint)| MirrorStep::Require(name, constraint))
}

fn providers_mirror() -> impl Strategy<Value = MirrorStep> {
    let providers = prop_oneof![2 => Just("log"), 1 => Just("net"), 1 => Just("dns")];
    let constraints = select(vec![Constraint::Oldest, Constraint::FirstMajor, Constraint::Any]);

    (providers, constraints, platforms()).prop_map(|(provider, constraint, platforms)| {
        MirrorStep::ProvidersMirror(provider, constraint, platforms)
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

fn public_names() -> impl Strategy<Value = Name> {
    select(vec![Name::Provider("net"), Name::Provider("dns"), Name::Module])
}

fn own_releases() -> impl Strategy<Value = PackageVersion> {
    releases(select(vec![Name::OwnModule, Name::OwnProvider]), &["1.0.0", "1.1.0"])
}

fn deniable_releases() -> impl Strategy<Value = PackageVersion> {
    prop_oneof![2 => releases(public_names(), &["2.0.0", "1.0.0", "1.1.0"]), 1 => own_releases()]
}

fn releases(
    names: impl Strategy<Value = Name>,
    versions: &'static [&'static str],
) -> impl Strategy<Value = PackageVersion> {
    (names, select(versions)).prop_map(|(name, version)| PackageVersion(name, version))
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
    prop_oneof![
        3 => Just(Platforms::Default),
        1 => Just(Platforms::Current),
        2 => Just(Platforms::Both),
    ]
}

fn variables() -> impl Strategy<Value = Variables> {
    prop_oneof![3 => Just(Variables::Given), 1 => Just(Variables::Missing)]
}

fn scopes() -> impl Strategy<Value = Scope> {
    prop_oneof![
        3 => roots().prop_map(Scope::One),
        2 => Just(Scope::DevAndProd),
        2 => Just(Scope::All),
    ]
}

fn roots() -> impl Strategy<Value = Root> {
    prop_oneof![3 => Just(Root::Dev), 3 => Just(Root::Prod), 1 => Just(Root::Stage)]
}
