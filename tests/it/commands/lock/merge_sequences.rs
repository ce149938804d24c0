//! Two branches edit and lock at random, and git merges their lock files.
//!
//! After one `lock`, each entry must be one that a branch had, with the platforms of both, and no
//! provider may go back unasked. A change that only one branch has made wins, also over a rename; if that
//! cannot be told, the lost version is printed. A first `lock` that fails or is killed changes none of that.
//! `PROVENDER_MERGES` is the number of histories, and `PROVENDER_MERGE_SEED` the first seed.

use std::collections::{BTreeMap, BTreeSet};
use std::env;
use std::ops::RangeInclusive;

use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, IteratorRandom};
use rand::{RngExt, SeedableRng};

use provender_configuration::lockfile::{ModuleLock, ProviderLocks};
use provender_foundation::address::{Platform, Tool};
use provender_test_support::fixtures::basic::{required_providers, run_line};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, LOCK_FILE, MODULE_LOCK};
use provender_test_support::fixtures::remote_module::registry_with_remote_module;
use provender_test_support::fixtures::upgrade::publish_module_releases;
use provender_test_support::module::{call, versioned_call};
use provender_test_support::process::pause_polling;
use provender_test_support::repository::{Repository, commit_all, git, git_init, try_git};
use provender_test_support::server::Transport;
use provender_test_support::{Outcome, ProviderSpec, Reply, exit_code};

/// The index is the minor version. No branch locks the last one.
const VERSIONS: [&str; 5] = ["1.0.0", "1.1.0", "1.2.0", "1.3.0", "1.4.0"];
const NEWEST: usize = 4;
const OTHER_PLATFORMS: [&str; 2] = ["netbsd_arm", "solaris_amd64"];
const PROVIDERS: [&str; 3] = ["dns", "net", "web"];
const REGISTRY_CALLS: [&str; 6] = ["a", "b", "c", "d", "e", "f"];
const GIT_CALLS: [&str; 3] = ["s", "t", "u"];

/// The providers and the calls, by their first names.
type Configuration = BTreeMap<&'static str, Dependency>;

#[derive(Debug, Clone, PartialEq)]
struct Dependency {
    name: String,
    /// The minor versions that it allows. A git call has one tag.
    allowed: RangeInclusive<usize>,
}

/// The entries of both lock files, by the name of the provider or the call.
type Entries = BTreeMap<String, LockEntry>;

#[derive(Debug, Clone)]
struct LockEntry {
    minor: usize,
    /// The version, or the commit.
    pin: String,
    platforms: BTreeSet<&'static str>,
}

#[derive(Debug)]
struct Branch {
    configuration: Configuration,
    entries: Entries,
}

impl Branch {
    fn entry(&self, id: &str) -> Option<&LockEntry> {
        self.entries.get(&self.configuration.get(id)?.name)
    }
}

/// A checkout in which git tracks only the lock files, so that the test merges the configuration.
struct Checkout {
    fixture: ModuleFixture,
    repository: Repository,
    /// The commit of each tag.
    commits: Vec<String>,
}

impl Checkout {
    fn new() -> Self {
        let base = registry_with_remote_module();
        let current = Platform::current().to_string();
        for name in PROVIDERS {
            let [second, third] = OTHER_PLATFORMS;
            let provider =
                ProviderSpec::new(&format!("acme/{name}")).platforms([&current, second, third]);
            base.registry.publish(&VERSIONS.into_iter().fold(provider, ProviderSpec::version));
        }
        let texts = VERSIONS.map(|version| format!("# {version}"));
        let releases: Vec<_> = VERSIONS.into_iter().zip(texts.iter().map(String::as_str)).collect();
        publish_module_releases(&base, "far", &releases);

        git_init(&base.cx.work_dir());
        base.cx.write(".gitignore", "*.tf\n*.tmp\n");
        let fixture = ModuleFixture::with_fixture(base, Transport::Plain);
        let repository = fixture.repository("vpc");
        let release =
            |(version, text)| repository.commit([("main.tf", text)], &format!("v{version}"));
        let commits = releases.into_iter().map(release).collect();
        Self { fixture, repository, commits }
    }

    fn run(&self, line: &str) -> Outcome {
        run_line(&self.fixture.base, line)
    }

    fn write(&self, configuration: &Configuration) {
        let block = |(id, Dependency { name, allowed }): (&&str, &Dependency)| {
            let [oldest, newest] = [allowed.start(), allowed.end()].map(|minor| VERSIONS[*minor]);
            let constraint = format!(">= {oldest}, <= {newest}");
            if PROVIDERS.contains(id) {
                required_providers([(&format!("acme/{name}"), &constraint)])
            } else if GIT_CALLS.contains(id) {
                call(name, &self.repository.source(&format!("?ref=v{oldest}")))
            } else {
                versioned_call(name, &format!("{HOST}/acme/far/any"), &constraint)
            }
        };

        // A module has at most one `required_providers` block.
        let text: String =
            configuration.iter().filter(|(id, _)| PROVIDERS.contains(id)).map(block).collect();
        let providers = text.replace("  }\n}\nterraform {\n  required_providers {\n", "");
        let calls: String =
            configuration.iter().filter(|(id, _)| !PROVIDERS.contains(id)).map(block).collect();
        self.fixture.base.cx.write("main.tf", providers + &calls);
    }

    fn lock(&self, configuration: &Configuration) {
        self.write(configuration);
        self.run("lock --allow-downgrade").expect_code(0);
    }

    fn texts(&self) -> [String; 2] {
        [LOCK_FILE, MODULE_LOCK].map(|name| self.fixture.base.cx.read(name))
    }

    /// `None` if a file has a conflict.
    fn entries(&self) -> Option<Entries> {
        let [providers, modules] = self.texts();
        let minor =
            |text: &str| VERSIONS.iter().position(|version| text.ends_with(version)).unwrap();

        let mut entries = Entries::new();
        for (addr, lock) in ProviderLocks::parse(&providers, Tool::Terraform).ok()?.providers {
            let pin = lock.version.to_string();
            let is_locked = |platform: &&str| {
                let h1 =
                    self.fixture.base.registry.h1(&format!("acme/{}", addr.ty()), &pin, platform);
                lock.hashes.iter().any(|hash| hash.as_str() == h1)
            };
            let platforms = OTHER_PLATFORMS.into_iter().filter(is_locked).collect();
            entries.insert(addr.ty().to_string(), LockEntry { minor: minor(&pin), pin, platforms });
        }
        for (key, entry) in ModuleLock::parse(&modules).ok()?.calls {
            let pin = entry.pin();
            let minor = minor(if entry.version.is_some() { &pin } else { entry.source.as_str() });
            entries.insert(key.to_string(), LockEntry { minor, pin, platforms: BTreeSet::new() });
        }
        Some(entries)
    }

    /// Locks the dependencies `ids` at one version, and then allows others, too.
    fn pin(&self, configuration: &mut Configuration, ids: &[&'static str], random: &mut StdRng) {
        let minor = random.random_range(0..NEWEST);
        let mut allow = |configuration: &mut Configuration, is_exact: bool| {
            for id in ids {
                let ranges = [0..=NEWEST, 0..=NEWEST, minor..=NEWEST, 0..=minor + 1];
                let range = ranges.choose(random).unwrap().clone();
                let allowed =
                    if is_exact || GIT_CALLS.contains(id) { minor..=minor } else { range };
                let name = configuration.get(id).map_or((*id).to_owned(), |old| old.name.clone());
                configuration.insert(id, Dependency { name, allowed });
            }
        };

        allow(configuration, true);
        self.lock(configuration);
        allow(configuration, false);
        if PROVIDERS.contains(&ids[0]) {
            self.lock(configuration);
        }
    }

    fn rename(&self, configuration: &mut Configuration, id: &str, random: &mut StdRng) {
        let name = [format!("{id}_new"), format!("new_{id}")].choose(random).unwrap().clone();
        configuration.get_mut(id).unwrap().name = name;
        self.lock(configuration);
    }

    /// Moves the call `id` to a newer version in the module lock alone.
    fn upgrade(&self, configuration: &Configuration, id: &'static str) {
        let minor = self.entries().unwrap()[id].minor + 1;
        let mut exact = configuration.clone();
        exact.get_mut(id).unwrap().allowed = minor..=minor;
        self.lock(&exact);
    }

    fn change(&self, configuration: &mut Configuration, random: &mut StdRng) {
        let calls = *[&REGISTRY_CALLS[..], &REGISTRY_CALLS, &GIT_CALLS].choose(random).unwrap();
        let existing: Vec<_> =
            calls.iter().copied().filter(|id| configuration.contains_key(id)).collect();
        let provider = *PROVIDERS.choose(random).unwrap();

        match (random.random_range(0..12), existing.iter().choose(random)) {
            (0..3, _) => self.pin(configuration, &[provider], random),
            (3, _) => {
                let platform = OTHER_PLATFORMS.choose(random).unwrap();
                self.write(configuration);
                self.run(&format!("lock --platform {platform}")).expect_code(0);
            }
            (4 | 5, Some(_)) => self.pin(configuration, &existing, random),
            (6 | 7, Some(id)) => self.rename(configuration, id, random),
            (8, Some(id)) => {
                configuration.remove(id);
                self.lock(configuration);
            }
            _ => self.pin(configuration, &[*calls.choose(random).unwrap()], random),
        }
    }

    fn commit(&self, configuration: Configuration) -> Branch {
        commit_all(&self.fixture.base.cx.work_dir(), "lock");
        Branch { configuration, entries: self.entries().unwrap() }
    }

    fn move_tag(&self, minor: usize, commit: &str) {
        git(&self.repository.bare, &["tag", "--force", &format!("v{}", VERSIONS[minor]), commit]);
        git(&self.repository.bare, &["update-server-info"]);
    }

    /// Runs `lock` against an obstacle, if any. Returns whether it has failed by itself.
    fn try_first(&self, configuration: &Configuration, random: &mut StdRng) -> bool {
        let registry = &self.fixture.base.registry;
        let tag = GIT_CALLS.iter().filter_map(|id| configuration.get(id)).choose(random);

        match (random.random_range(0..8), tag) {
            (0, Some(Dependency { allowed, .. })) => {
                let minor = *allowed.start();
                self.move_tag(minor, &self.commits[NEWEST]);
                let outcome = self.run("lock --no-cache");
                self.move_tag(minor, &self.commits[minor]);
                outcome.code != 0
            }
            (1, _) => {
                registry.intercept(|_| Some(Reply::status(403)));
                let outcome = self.run("lock --no-cache");
                registry.intercept(|_| None);
                outcome.code != 0
            }
            (2, _) => self.run("lock --offline --cache-dir ../empty-cache").code != 0,
            (3, _) => {
                registry.clear_requests();
                let requests = random.random_range(1..12);
                let mut process = self.fixture.base.cx.spawn(["lock", "--no-cache"]);
                while !process.has_exited() && registry.requests().len() < requests {
                    pause_polling();
                }
                process.kill();
                process.wait();
                false
            }
            _ => false,
        }
    }
}

/// Takes each change of a name or a constraint. If both sides have changed one, either may win.
fn merge_configurations(base: &Branch, sides: &[Branch; 2], random: &mut StdRng) -> Configuration {
    fn pick<T: PartialEq + Clone>(base: Option<&T>, sides: [&T; 2], random: &mut StdRng) -> T {
        let changed = sides.into_iter().filter(|side| Some(*side) != base);
        changed.choose(random).unwrap_or(sides[0]).clone()
    }

    let mut merged = Configuration::new();
    for id in PROVIDERS.into_iter().chain(REGISTRY_CALLS).chain(GIT_CALLS) {
        let old = base.configuration.get(id);
        let dependency = match sides.each_ref().map(|side| side.configuration.get(id)) {
            [Some(one), Some(other)] => Some(Dependency {
                name: pick(old.map(|old| &old.name), [&one.name, &other.name], random),
                allowed: pick(old.map(|old| &old.allowed), [&one.allowed, &other.allowed], random),
            }),
            [one, other] => one.or(other).filter(|_| old.is_none()).cloned(),
        };
        merged.extend(dependency.map(|dependency| (id, dependency)));
    }
    merged
}

/// A merge, as far as the law needs it.
struct History<'h> {
    base: &'h Branch,
    sides: [Branch; 2],
    /// Whether git has left markers in the dependency lock file, and in the module lock.
    has_markers: [bool; 2],
    allows_downgrade: bool,
    /// What `lock` has printed; `None` if an earlier, killed one may have written the files.
    output: Option<String>,
}

impl History<'_> {
    /// The entry of the call `id`, if only one side has changed it.
    fn only_change(&self, id: &str) -> Option<&LockEntry> {
        let old = self.base.entry(id)?;
        let sides = [self.sides[0].entry(id)?, self.sides[1].entry(id)?];

        let changed: Vec<_> = sides.into_iter().filter(|side| side.pin != old.pin).collect();
        (changed.len() == 1).then(|| changed[0])
    }

    /// Whether the lock files show which name the call `id` has got. They do not after a clean merge, if
    /// its change has come with a new name, or if a side has lost another call with the same entry.
    fn shows_rename(&self, id: &str) -> bool {
        let old = &self.base.entries[id];
        let is_clear = |side: &Branch| {
            let is_gone = |(name, entry): &(&String, &LockEntry)| {
                entry.pin == old.pin && !side.entries.contains_key(*name)
            };
            let is_unchanged = side.entry(id).is_some_and(|entry| entry.pin == old.pin);
            side.configuration[id].name == id
                || (is_unchanged && self.base.entries.iter().filter(is_gone).count() == 1)
        };
        self.has_markers[1] && self.sides.iter().all(is_clear)
    }

    /// How the entry of `id` among the `merged` ones breaks the law, if it does.
    fn violation(&self, id: &str, dependency: &Dependency, merged: &Entries) -> Option<&str> {
        let entry = &merged[&dependency.name];
        let is_provider = PROVIDERS.contains(&id);
        let old = self.base.entry(id);
        let sides: Vec<_> = self.sides.iter().filter_map(|side| side.entry(id)).collect();

        // A file without markers has no trace of an entry that only one side has replaced.
        let is_old = |side: &LockEntry| old.is_some_and(|old| old.pin == side.pin);
        let is_replaced =
            !self.has_markers[usize::from(!is_provider)] && !sides.iter().all(|side| is_old(side));
        let fits = |side: &LockEntry| dependency.allowed.contains(&side.minor);
        let has_fitting = sides.iter().any(|side| fits(side) && !(is_replaced && is_old(side)));

        // A lock file does not say which of several calls that are gone has got a new name.
        let is_renamed =
            self.sides.iter().all(|side| !side.entries.get(&dependency.name).is_some_and(fits));
        let mut all = self.sides.iter().flat_map(|side| &side.entries);
        let is_known = sides.iter().any(|side| side.pin == entry.pin)
            || (is_renamed
                && all.any(|(name, other)| {
                    other.pin == entry.pin && !PROVIDERS.contains(&name.as_str())
                }));

        let is_lowered = sides.iter().any(|side| old.is_some_and(|old| side.minor < old.minor));
        let is_downgrade = is_provider && sides.iter().any(|side| entry.minor < side.minor);

        let lost = self.only_change(id).filter(|change| fits(change) && change.pin != entry.pin);
        let is_unprinted =
            |lost: &LockEntry| self.output.as_ref().is_some_and(|text| !text.contains(&lost.pin));

        if has_fitting && !is_known {
            Some("is new, although the entry of a side fits")
        } else if !is_provider && lost.is_some() && self.shows_rename(id) {
            Some("has lost the change of one side")
        } else if !is_provider && lost.is_some_and(is_unprinted) {
            Some("has lost the change of one side in silence")
        } else if is_downgrade && !is_lowered && !self.allows_downgrade {
            Some("has gone back")
        } else if sides.iter().any(|side| !side.platforms.is_subset(&entry.platforms)) {
            Some("has lost a platform")
        } else {
            None
        }
    }
}

/// Makes two branches, merges them and locks. Returns whether git has merged cleanly, or else what
/// has gone wrong.
fn merge(checkout: &Checkout, base: &Branch, random: &mut StdRng) -> Result<bool, String> {
    let dir = checkout.fixture.base.cx.work_dir();
    // In a third of the histories, one side renames a call that the other one upgrades.
    let call = *["a", "c", "d", "f"].choose(random).unwrap();
    let renaming = [Some("theirs"), Some("ours"), None, None, None, None].choose(random).unwrap();

    let sides = ["theirs", "ours"].map(|name| {
        git(&dir, &["checkout", "--quiet", "--force", "-B", name, "main"]);
        let mut configuration = base.configuration.clone();
        match renaming {
            Some(side) if *side == name => checkout.rename(&mut configuration, call, random),
            Some(_) => checkout.upgrade(&configuration, call),
            None => checkout.change(&mut configuration, random),
        }
        for _ in 0..random.random_range(0..3) {
            checkout.change(&mut configuration, random);
        }
        checkout.commit(configuration)
    });

    let is_clean = try_git(&dir, &["merge", "--no-edit", "theirs"]);
    let configuration = merge_configurations(base, &sides, random);
    checkout.write(&configuration);
    let texts = checkout.texts();
    let has_conflict = checkout.entries().is_none();
    let check_failure = || {
        let is_intact = !has_conflict || checkout.texts() == texts;
        is_intact.then_some(()).ok_or("a failed `lock` has changed the conflict")
    };

    if checkout.try_first(&configuration, random) {
        check_failure()?;
    }
    let before = checkout.texts();
    let mut outcome = checkout.run("lock");
    let mut output = outcome.to_string();
    let allows_downgrade = outcome.code == exit_code::DIFFERENCE;
    if allows_downgrade {
        if before == texts {
            check_failure()?;
        }
        outcome = checkout.run("lock --allow-downgrade");
        output += &outcome.to_string();
    }
    if outcome.code != 0 || checkout.run("lock --check").code != 0 {
        return Err(format!("`lock` has not finished the merge: {outcome}"));
    }

    let has_markers = texts.each_ref().map(|text| text.contains("<<<<<<<"));
    let output = (before == texts).then_some(output);
    let history = History { base, sides, has_markers, allows_downgrade, output };
    let merged = checkout.entries().unwrap();
    for (id, dependency) in &configuration {
        if let Some(violation) = history.violation(id, dependency, &merged) {
            let sides = history.sides.each_ref().map(|side| side.entry(id));
            let entry = &merged[&dependency.name];
            return Err(format!("{dependency:?} {violation}: {entry:?}, after {sides:?}"));
        }
    }
    Ok(is_clean)
}

#[test]
fn each_entry_after_a_merge_is_one_that_a_branch_had() {
    let number = |name, default: u64| env::var(name).map_or(default, |text| text.parse().unwrap());
    let first = number("PROVENDER_MERGE_SEED", 0);
    let count = number("PROVENDER_MERGES", 20);

    // All git calls share a block, and the registry module has three.
    let checkout = Checkout::new();
    let mut configuration = Configuration::new();
    let minors = [("net", 1), ("web", 1), ("a", 0), ("c", 0), ("d", 1), ("f", 2), ("t", 1)];
    for (id, minor) in minors {
        configuration.insert(id, Dependency { name: id.to_owned(), allowed: minor..=minor });
    }
    checkout.lock(&configuration);
    for (_, dependency) in configuration.iter_mut().filter(|(id, _)| !GIT_CALLS.contains(id)) {
        dependency.allowed = 0..=NEWEST;
    }
    checkout.lock(&configuration);
    let base = checkout.commit(configuration);

    let mut kinds = BTreeSet::new();
    let mut failures = Vec::new();
    for seed in first..first + count {
        match merge(&checkout, &base, &mut StdRng::seed_from_u64(seed)) {
            Ok(is_clean) => kinds.extend([is_clean]),
            Err(failure) => failures.push(format!("seed {seed}: {failure}")),
        }
    }

    assert!(failures.is_empty(), "{}", failures.join("\n"));
    assert!(kinds.len() == 2 || count < 20, "the merges are all clean, or all conflicted");
}
