//! Draws sequences of up to three forged catalogs, copies each into a mirror, and checks the four
//! rules after every copy. Between the copies, packages are evicted and pruned.
//!
//! Each sequence has its own catalog name. So one `mirror copy` takes the next step of all of them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use provender_mirror::{Entry, Mirror};
use provender_test_support::archive::archive_digest;
use provender_test_support::fixtures::forged::{
    CatalogName, Claim, Record, commit_id, contents, module_zip, provider_zip,
};
use provender_test_support::fixtures::names::{LINUX, MACOS};
use provender_test_support::fixtures::publish::run_words;
use provender_test_support::signing::Signer;
use provender_test_support::{TestContext, exit_code, tree};
use rand::rngs::Xoshiro256PlusPlus;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

const SEED: u64 = 1;
const SEQUENCES_PER_KIND: usize = 200;
const MAX_STEPS: usize = 3;

/// A generator whose numbers are the same on every platform, and in every version of `rand`.
type Random = Xoshiro256PlusPlus;

/// What the publisher has signed for version 1.0.0, as pairs of platform and text.
const SIGNED: [(&str, &str); 2] = [(LINUX, "linux"), (MACOS, "mac")];

/// The states in which a destination may have a version.
const STORED_CLAIMS: [Claim; 6] = [
    Claim::Listed,
    Claim::Denied,
    Claim::Pruned,
    Claim::Published,
    Claim::Published,
    Claim::Evicted,
];

/// What a source may say about a version. Each claim is drawn as often as it is listed.
const FORGED_CLAIMS: [Claim; 9] = [
    Claim::Listed,
    Claim::Listed,
    Claim::Listed,
    Claim::Denied,
    Claim::Adopted,
    Claim::Published,
    Claim::Pending,
    Claim::Pending,
    Claim::Deleted,
];

/// A record, and the words that describe it in a failure.
type Step = (Record, String);

/// One catalog of the destination, and what the source has under its name in each copy.
struct Sequence {
    name: CatalogName,
    stored: Step,
    forged: Vec<Step>,
}

impl Sequence {
    fn draw(
        random: &mut Random,
        name: CatalogName,
        stored: fn(&mut Random) -> Step,
        forged: fn(&mut Random) -> Step,
    ) -> Self {
        let stored = stored(random);
        let forged = (0..MAX_STEPS).map(|_| forged(random)).collect();
        Self { name, stored, forged }
    }

    /// The start, and the forged catalogs up to the one with the index `step`.
    fn describe(&self, step: usize) -> String {
        let forged: Vec<_> = self.forged[..=step].iter().map(|(_, text)| text.as_str()).collect();
        format!("{:?} has [{}], and gets [{}]", self.name, self.stored.1, forged.join("], ["))
    }
}

fn pick<T: Copy>(random: &mut Random, choices: &[T]) -> T {
    *choices.choose(random).expect("there are choices")
}

fn module(random: &mut Random, (version, text): (&str, &str), claim: Claim) -> Step {
    let record = Record::module(version, text).claim(claim);

    // A stated origin must not let a module come back with other bytes.
    let (field, value) = match random.random_range(0..4) {
        0 => ("commit", commit_id('a')),
        1 => ("archive", archive_digest(&module_zip("other"))),
        _ => return (record, format!("{version} {text} {claim:?}")),
    };
    let record = record.edit(|release| release["package"][field] = json!(value));
    (record, format!("{version} {text} {claim:?} with {field}"))
}

fn stored_module(random: &mut Random) -> Step {
    let release = pick(random, &[("1.0.0", "genuine"), ("1.0.0", "genuine"), ("1.0.0+x", "other")]);
    let claim = pick(random, &STORED_CLAIMS);
    module(random, release, claim)
}

fn forged_module(random: &mut Random) -> Step {
    let release = pick(random, &[("1.0.0", "genuine"), ("1.0.0", "other"), ("1.0.0+x", "other")]);
    let claim = pick(random, &FORGED_CLAIMS);
    module(random, release, claim)
}

fn repository(random: &mut Random, refs: &[(&str, char)], bundle: &str, claim: Claim) -> Step {
    let record = Record::repository(refs, bundle).claim(claim);
    let text = format!("{refs:?} in the {bundle} bundle {claim:?}");

    if random.random() { (record.postdated(), text + " postdated") } else { (record, text) }
}

fn stored_repository(random: &mut Random) -> Step {
    let claim = pick(random, &[Claim::Listed, Claim::Denied, Claim::Pruned, Claim::Evicted]);
    repository(random, &[("refs/heads/main", 'a'), ("refs/tags/v1", 'a')], "first", claim)
}

fn forged_repository(random: &mut Random) -> Step {
    let other_names = ["refs", "refs/tags", "refs/tags/v1/x", "refs/tags/v2", "refs/heads/main"];
    let mut refs = vec![(pick(random, &other_names), 'b')];
    if random.random() {
        refs.push(("refs/tags/v1", pick(random, &['a', 'b'])));
    }

    let bundle = pick(random, &["first", "second"]);
    let claim = pick(random, &[Claim::Listed, Claim::Listed, Claim::Adopted, Claim::Denied]);
    repository(random, &refs, bundle, claim)
}

/// Who has signed the SHA256SUMS of a provider.
#[derive(Debug, Clone, Copy)]
enum SignedBy {
    Nobody,
    /// The publisher signs only [`SIGNED`], whatever the record has.
    Publisher,
    OtherKey,
}

fn provider(version: &str, package: (&str, &str), signer: SignedBy, claim: Claim) -> Step {
    let record = Record::provider(version, &[package]).claim(claim);
    let record = match signer {
        SignedBy::Nobody => record,
        SignedBy::Publisher => record.signed(Signer::publisher(), &SIGNED),
        SignedBy::OtherKey => record.signed(Signer::untrusted(), &[package, SIGNED[0]]),
    };

    (record, format!("{version} {package:?} signed by {signer:?} {claim:?}"))
}

fn stored_provider(random: &mut Random) -> Step {
    let claim = pick(random, &STORED_CLAIMS);
    let is_signed = claim == Claim::Published || random.random_ratio(1, 3);
    let signer = if is_signed { SignedBy::Publisher } else { SignedBy::Nobody };
    provider("1.0.0", SIGNED[0], signer, claim)
}

fn forged_provider(random: &mut Random) -> Step {
    let packages =
        [SIGNED[0], SIGNED[1], (LINUX, "other"), (MACOS, "other"), ("LINUX_AMD64", "other")];
    let package = pick(random, &packages);
    let version = pick(random, &["1.0.0", "1.0.0", "1.0.0", "1.0.0+x"]);
    let signer = pick(random, &[SignedBy::Nobody, SignedBy::Publisher, SignedBy::OtherKey]);
    provider(version, package, signer, pick(random, &FORGED_CLAIMS))
}

fn draw_sequences() -> Vec<Sequence> {
    let random = &mut Random::seed_from_u64(SEED);
    let mut sequences = Vec::new();

    for number in 0..SEQUENCES_PER_KIND {
        let namespace = format!("tf.example.test/team{number}");

        let name = CatalogName::Module(format!("{namespace}/vpc/aws"));
        sequences.push(Sequence::draw(random, name, stored_module, forged_module));

        let name = CatalogName::Repository(format!("{namespace}/vpc"));
        sequences.push(Sequence::draw(random, name, stored_repository, forged_repository));

        let name = CatalogName::Provider(format!("{namespace}/net"));
        sequences.push(Sequence::draw(random, name, stored_provider, forged_provider));
    }

    sequences
}

/// What the rules speak about, for one catalog.
#[derive(Default, PartialEq)]
struct State {
    /// The digests or commits that the catalog has for each name, also after an eviction.
    digests: BTreeMap<String, BTreeSet<String>>,
    /// The names whose packages the catalog has now.
    stored: BTreeSet<String>,
    /// The path and the digest of each package file.
    files: BTreeSet<(String, String)>,
    published: BTreeSet<String>,
    versions_with_packages: BTreeSet<String>,
    fingerprints: Vec<Value>,
}

impl State {
    fn read(name: &CatalogName, mirror: &Path) -> Self {
        let catalog = name.read(mirror);
        let list = |key: &str| catalog[key].as_array().into_iter().flatten();

        let mut state = Self {
            files: name.packages(mirror).into_iter().collect(),
            fingerprints: list("keys").map(|key| key["fingerprint"].clone()).collect(),
            ..Self::default()
        };

        for (name, digest) in list("entries").chain(list("evicted")).flat_map(named_digests) {
            state.digests.entry(name).or_default().insert(digest);
        }

        for entry in list("entries") {
            let packages = named_digests(entry);
            let version = contents(entry)["version"].as_str().map(str::to_owned);

            if entry["origin"] == "published" {
                state.published.extend(version.clone());
            }
            if !packages.is_empty() {
                state.versions_with_packages.extend(version);
            }
            state.stored.extend(packages.into_iter().map(|(name, _)| name));
        }

        state
    }

    /// The first rule that the change from this state to `after` breaks.
    fn broken_rule(&self, after: &Self) -> Option<&'static str> {
        if self.digests.iter().any(|(name, digests)| after.digests.get(name) != Some(digests)) {
            return Some("a package keeps its bytes under its own name");
        }

        if !self.files.is_subset(&after.files) || !self.stored.is_subset(&after.stored) {
            return Some("no stored package is deleted");
        }
        if !self.published.is_subset(&after.published) {
            return Some("a published version stays published");
        }

        if !self.keeps_to_pinned_key(after) {
            return Some("a provider with a pinned key gets only what that key has signed");
        }

        if self.has_other_files_under_later_name(after) {
            return Some("no name that comes later takes the place of a stored one");
        }

        // The only two versions of a catalog are twins.
        let has_twin = |version| after.versions_with_packages.iter().any(|other| other != version);
        after.published.iter().any(has_twin).then_some("a published version has no twin with files")
    }

    /// Whether `after` has files under the twin of a version, which this state does not know.
    fn has_other_files_under_later_name(&self, after: &Self) -> bool {
        let version = |name: &str| name.split(' ').next().map(str::to_owned);
        let known: BTreeSet<_> = self.digests.keys().map(|name| version(name)).collect();

        let mut later = after.stored.iter().filter(|name| {
            !known.is_empty() && !known.contains(&version(name)) && !name.starts_with("refs/")
        });
        later.any(|name| !self.digests.values().any(|digests| *digests == after.digests[name]))
    }

    fn keeps_to_pinned_key(&self, after: &Self) -> bool {
        if self.fingerprints != [Signer::publisher().fingerprint()] {
            return self.fingerprints.is_empty() || self.fingerprints == after.fingerprints;
        }

        let is_signed = |(path, digest): &(String, String)| {
            SIGNED.iter().any(|(platform, text)| {
                path.contains(platform) && *digest == archive_digest(&provider_zip(text))
            })
        };
        self.fingerprints == after.fingerprints
            && after.files.difference(&self.files).all(is_signed)
    }
}

/// The names in a catalog entry, each with its digest or commit. The tools ignore the case of a
/// platform in a filesystem mirror, so it is no part of the name.
fn named_digests(entry: &Value) -> Vec<(String, String)> {
    let contents = contents(entry);
    let version = &contents["version"];
    let map = |key: &str| contents[key].as_object().into_iter().flatten();

    let tags = map("refs").filter(|(name, _)| name.starts_with("refs/tags/"));
    let tags = tags.map(|(name, commit)| (name.clone(), commit.to_string()));
    let platforms = map("packages").map(|(platform, package)| {
        (format!("{version} {}", platform.to_lowercase()), package["sha256"].to_string())
    });
    let module =
        contents.get("package").map(|package| (version.to_string(), package["sha256"].to_string()));

    tags.chain(platforms).chain(module).collect()
}

/// Evicts the packages of every other catalog as a server does, or prunes all of them.
fn remove_packages(cx: &TestContext, dir: &Path, step: usize) {
    if step % 2 == 1 {
        let options = "--unused-for 0 --grace 0 --include-adopted --allow-empty --yes";
        run_words(cx, &format!("mirror prune ours {options}")).expect_code(0);
        return;
    }

    let mirror = Mirror::in_directory(dir);
    let may_evict = |entry: &Entry| entry.status().is_listed() && !entry.is_published();
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        for id in mirror.backend().catalog_ids().await.unwrap().iter().step_by(2) {
            let mut snapshot = mirror.read(id).await.unwrap();
            for entry in snapshot.catalog.entries().map(Entry::id).collect::<Vec<_>>() {
                mirror.evict(&mut snapshot, &entry, &may_evict).await.unwrap();
            }
        }
    });
}

#[test]
fn forged_catalogs_break_no_rule() {
    // A forged bundle is only a text. Without git, the rules of the catalog have to hold alone.
    let mut cx = TestContext::new();
    cx.env("PATH", "");

    let ours = cx.work_dir().join("ours");
    let source = cx.work_dir().join("source");

    let sequences = draw_sequences();
    let read_all = || sequences.iter().map(|sequence| State::read(&sequence.name, &ours)).collect();
    for Sequence { name, stored: (record, _), .. } in &sequences {
        name.write(&ours, std::slice::from_ref(record));
    }

    let mut before: Vec<State> = read_all();
    let mut failures = BTreeMap::<_, Vec<_>>::new();
    for step in 0..MAX_STEPS {
        tree::remove_path(&source);
        for Sequence { name, forged, .. } in &sequences {
            name.write(&source, std::slice::from_ref(&forged[step].0));
        }

        run_words(&cx, "mirror copy --from source --to ours").expect_code(exit_code::VERIFICATION);

        let after: Vec<State> = read_all();
        let mut changed = 0;
        for ((sequence, before), after) in sequences.iter().zip(&before).zip(&after) {
            changed += usize::from(before != after);
            if let Some(rule) = before.broken_rule(after) {
                failures.entry(rule).or_default().push(sequence.describe(step));
            }
        }

        // A copy that refuses everything would break no rule, either.
        assert!(changed > sequences.len() / 20, "step {step} has changed only {changed} catalogs");

        remove_packages(&cx, &ours, step);
        before = read_all();

        let states = || sequences.iter().zip(&after).zip(&before);
        for ((sequence, full), emptied) in states() {
            let is_kept = |(name, digests)| emptied.digests.get(name) == Some(digests);
            if !full.digests.iter().all(is_kept) || !full.published.is_subset(&emptied.published) {
                failures
                    .entry("removal keeps the digests")
                    .or_default()
                    .push(sequence.describe(step));
            }
        }
        let removed = states().filter(|((_, full), emptied)| full.stored != emptied.stored).count();
        assert!(removed > sequences.len() / 50, "step {step} has removed only {removed} packages");
    }

    assert!(failures.is_empty(), "{failures:#?}");
}
