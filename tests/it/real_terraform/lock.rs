//! `provender lock` and `terraform providers lock` write the same bytes for the same request.

use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    FOREIGN_PLATFORMS, IDN_HOST, RealToolFixture, configuration, current_platform, lock_text,
    portable_provider,
};
use provender_test_support::{Outcome, TestRegistry, terraform};

/// Pairs of constraints on `acme/net` and `acme/dns`.
const CONSTRAINTS: [(&str, &str); 5] = [
    ("", "~> 2.0"),
    ("~> 1.0", ">= 1, != 2.1.0"),
    (">= 1.0.0, < 1.2", "2.0.0"),
    ("< 2", ""),
    ("1.2.0", "<= 2.1"),
];

/// The state of the lock file before the command.
#[derive(Clone, Copy, Debug)]
enum PriorLock {
    Nothing,
    /// The current platform, locked by terraform.
    OnePlatform,
    /// An older version with wrong hashes, hashes of unknown schemes, and other constraints.
    OddHashes,
    /// A provider that nothing requires, a comment, and DOS line ends.
    Unused,
    /// A version without hashes.
    NoHashes,
    /// All platforms, so that nothing is new.
    Everything,
}

const PRIOR_LOCKS: [PriorLock; 6] = [
    PriorLock::Nothing,
    PriorLock::OnePlatform,
    PriorLock::OddHashes,
    PriorLock::Unused,
    PriorLock::NoHashes,
    PriorLock::Everything,
];

impl PriorLock {
    fn arrange(self, fixture: &RealToolFixture, dir: &str) {
        let address = format!("{HOST}/acme/net");
        let text = match self {
            Self::Nothing => return,
            Self::OnePlatform => return lock_by_terraform(fixture, dir, &[current_platform()]),
            Self::Everything => return lock_by_terraform(fixture, dir, &all_platforms()),
            Self::OddHashes => {
                let hashes = ["zz:later", "h1:wrong", "zh:ALSO", "h1:wrong"].map(str::to_owned);
                lock_text(&address, "1.0.0", "> 0.5.0", &hashes)
            }
            Self::Unused => {
                let hashes = ["zh:1".to_owned()];
                let text = lock_text("example.com/acme/unused", "0.0.1", "", &hashes);
                format!("{text}# a comment\n").replace('\n', "\r\n")
            }
            Self::NoHashes => {
                let text = lock_text(&address, "1.1.0", "", &[]);
                text.replace("  hashes = [\n  ]\n", "")
            }
        };

        std::fs::write(fixture.lock_path(dir), text).unwrap();
    }
}

fn all_platforms() -> Vec<String> {
    vec![current_platform(), FOREIGN_PLATFORMS[0].to_owned(), FOREIGN_PLATFORMS[1].to_owned()]
}

fn options(platforms: &[String]) -> Vec<String> {
    let option = |platform: &String| format!("-platform={platform}");
    platforms.iter().map(option).collect()
}

fn terraform_lock(fixture: &RealToolFixture, dir: &str, platforms: &[String]) -> Outcome {
    let options = options(platforms);
    let mut arguments = vec!["providers", "lock", "-no-color"];
    arguments.extend(options.iter().map(String::as_str));
    fixture.terraform(dir, &arguments)
}

fn lock_by_terraform(fixture: &RealToolFixture, dir: &str, platforms: &[String]) {
    terraform_lock(fixture, dir, platforms);
}

fn our_lock(fixture: &RealToolFixture, dir: &str, platforms: &[String]) -> Outcome {
    let options: Vec<String> =
        options(platforms).iter().map(|option| format!("-{option}")).collect();
    let mut arguments = vec!["-C", dir, "providers", "lock"];
    arguments.extend(options.iter().map(String::as_str));
    fixture.context.run(arguments)
}

fn registry() -> TestRegistry {
    let versions = ["1.0.0", "1.1.0", "1.2.0", "2.0.0", "2.1.0"];
    let with_versions = |address| {
        let provider = portable_provider(address);
        versions.iter().fold(provider, |spec, version| spec.version(version))
    };
    TestRegistry::new([with_versions("acme/net"), with_versions("acme/dns")])
}

#[test]
fn lock_files_match_terraform() {
    let registry = registry();
    let Some(fixture) = RealToolFixture::with_registry(&registry) else {
        return;
    };

    let sources = [format!("{HOST}/acme/net"), format!("{IDN_HOST}/acme/dns")];
    let platforms = [all_platforms()[..1].to_vec(), all_platforms(), all_platforms()[1..].to_vec()];

    let mut written = 0;
    for number in 0..30 {
        let (net, dns) = CONSTRAINTS[number % CONSTRAINTS.len()];
        let before = PRIOR_LOCKS[number / CONSTRAINTS.len()];
        let platforms = &platforms[number % platforms.len()];

        let dirs = ["ours", "theirs"].map(|whose| format!("{whose}{number}"));
        for dir in &dirs {
            let requirements = [(sources[0].as_str(), net), (&sources[1], dns)];
            fixture.context.write(&format!("{dir}/main.tf"), configuration(&requirements));
            before.arrange(&fixture, dir);
        }
        let [ours, theirs] = dirs;
        assert_eq!(fixture.lock(&ours), fixture.lock(&theirs), "before case {number}");

        let our = our_lock(&fixture, &ours, platforms);
        let their = terraform_lock(&fixture, &theirs, platforms);

        let case = format!("case {number}: `{net}` and `{dns}`, {before:?}\n{our}\n{their}");
        assert_eq!(our.code == 0, their.code == 0, "{case}");
        assert_eq!(fixture.lock(&ours), fixture.lock(&theirs), "{case}");
        written += usize::from(our.code == 0);
    }

    assert!(written >= 20, "only {written} of 30 cases write a file");
}

#[test]
fn init_accepts_what_was_locked() {
    for tool in terraform::all() {
        let registry = registry();
        let fixture = RealToolFixture::with_tool(&tool, &registry);
        let sources = [format!("{HOST}/acme/net"), format!("{IDN_HOST}/acme/dns")];
        fixture.root("a", &[(&sources[0], "~> 1.0"), (&sources[1], "")]);

        our_lock(&fixture, "a", &all_platforms()).expect_code(0);
        let lock = fixture.lock("a");

        fixture.terraform("a", &["init", "-no-color", "-lockfile=readonly"]).expect_code(0);
        assert_eq!(fixture.lock("a"), lock);
    }
}
