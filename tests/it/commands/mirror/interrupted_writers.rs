//! Stops each writer at each of its writes, changes its source, and runs it again (promise 10).
//!
//! The store is a bucket, which can count the writes. Its files are then copied to a directory, and the
//! next run has to finish the job in one of the two.

use provender_test_support::archive::archive_file;
use provender_test_support::bucket::TestBucket;
use provender_test_support::fixtures::basic::{Fixture, required_providers, run_line};
use provender_test_support::fixtures::module_mirror::{
    commit_changes, publish_module_files, registry_with_app_module, tagged_repository,
};
use provender_test_support::fixtures::names::{HOST, LINUX, MACOS, NET};
use provender_test_support::provider::ProviderSpec;
use provender_test_support::repository::git;
use provender_test_support::tree;
use rand::rngs::Xoshiro256PlusPlus;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

const SEED: u64 = 1;

/// What the source becomes after the writer was stopped: the same, a mirror that has pruned the version
/// in transfer, or one that denies it.
const LATER_SOURCES: [&str; 3] = ["second", "pruned", "denied"];

struct Stores {
    fixture: Fixture,
    bucket: TestBucket,
}

impl Stores {
    /// Makes the root modules `v1` to `v3`, each with a provider, a module and a git tag. The mirror
    /// `first` has the packages of `v1`, and `second` those of `v2` as well.
    fn new() -> Self {
        let mut fixture = registry_with_app_module();
        let bucket = TestBucket::start(&mut fixture.cx);

        let versions = ["1.0.0", "2.0.0", "3.0.0"];
        let net = ProviderSpec::new("acme/net").platforms([LINUX, MACOS]);
        fixture.registry.publish(&versions.into_iter().fold(net, ProviderSpec::version));
        publish_module_files(&fixture, "acme/vpc/any", &versions, &[archive_file("main.tf", "#")]);
        let repository = tagged_repository(&fixture, "lib", &[("main.tf", "# 1")]);

        for (number, version) in (1..).zip(versions) {
            let calls = format!(
                "module \"a\" {{\n  source = \"{HOST}/acme/vpc/any\"\n  version = \"{version}\"\n}}\nmodule \"b\" {{\n  source = \"{repository}?ref=v{number}\"\n}}\n"
            );
            let text = required_providers([("acme/net", version)]) + &calls;
            fixture.cx.write(&format!("v{number}/main.tf"), text);
        }

        let stores = Self { fixture, bucket };
        stores.fill_sources();
        stores
    }

    fn fill_sources(&self) {
        let deny = format!("deny \"{NET}@2.0.0\" {{}}\ndeny \"{HOST}/acme/vpc/any@2.0.0\" {{}}\n");
        self.fixture.cx.write("deny.hcl", deny);
        self.fixture.cx.write("own/main.tf", "#");

        self.run(&format!("mirror --root v1 --platform {LINUX},{MACOS} --to first"));
        self.tag("v2");
        self.copy_dir("first", "second");
        self.run("mirror --root v2 --to second");

        self.copy_dir("second", "denied");
        self.run("mirror --root v1 --config deny.hcl --to denied");

        self.tag("v3");
        self.copy_dir("second", "pruned");
        self.run("mirror --root v3 --to pruned");
        self.run("mirror prune pruned --root v3 --unused-for 0 --grace 0 --yes");
    }

    fn tag(&self, name: &str) {
        let dir = self.fixture.cx.path("lib");
        std::fs::write(dir.join("main.tf"), format!("# {name}")).unwrap();
        commit_changes(&dir);
        git(&dir, &["tag", name]);
    }

    #[track_caller]
    fn run(&self, line: &str) {
        let outcome = run_line(&self.fixture, line);
        assert_eq!(outcome.code, 0, "{line}: {outcome}");
    }

    fn copy_dir(&self, from: &str, to: &str) {
        let dir = self.fixture.cx.work_dir();
        tree::remove_path(&dir.join(to));
        tree::copy(&dir.join(from), &dir.join(to));
    }

    /// Exports `mirror`, and returns the start of the command that imports it.
    fn import_command(&self, mirror: &str, file: &str) -> String {
        let line = format!("mirror export {file} --mirror {mirror}");
        let digest = run_line(&self.fixture, &line).expect_code(0).stdout;
        format!("mirror import {file} --digest {} --mirror", digest.trim())
    }

    /// Stops `command` after each number of writes to a copy of the mirror `start`, and then runs one of
    /// the `next` commands. Each command lacks only its mirror.
    fn stop_at_each_write(&self, start: &str, command: &str, next: &[String]) {
        let random = &mut Xoshiro256PlusPlus::seed_from_u64(SEED);
        let work_dir = self.fixture.cx.work_dir();

        for writes in 0.. {
            let prefix = format!("stopped-{writes}");
            for name in self.fixture.names(start) {
                let content = std::fs::read(work_dir.join(start).join(&name)).unwrap();
                self.bucket.put(&format!("{prefix}/{name}"), content);
            }

            self.bucket.stop_after_writes(writes);
            let url = self.bucket.url(&prefix);
            let has_finished = run_line(&self.fixture, &format!("{command} {url}")).code == 0;
            self.bucket.stop_rejecting();

            let is_directory = random.random_ratio(2, 3);
            let mirror = if is_directory { self.download(&prefix) } else { url };
            self.run(&format!("{} {mirror}", next.choose(random).unwrap()));
            self.run(&format!("mirror verify {mirror}"));

            // The mirror behind the air gap has pinned the provider's key.
            self.copy_dir("first", "inside");
            self.run(&format!("{} inside", self.import_command(&mirror, "out.tar")));

            if is_directory {
                let names = self.fixture.names(&mirror);
                assert!(!names.iter().any(|name| name.contains(".upload-")), "{names:?}");
            }
            if has_finished {
                return assert!(writes > 2, "`{command}` has hardly written");
            }
        }
    }

    /// Copies the objects below `prefix` to a directory of that name.
    fn download(&self, prefix: &str) -> String {
        for key in self.bucket.keys().iter().filter(|key| key.starts_with(&format!("{prefix}/"))) {
            self.fixture.cx.write(key, self.bucket.get(key).unwrap().body);
        }
        prefix.to_owned()
    }
}

#[test]
fn mirror_is_finished_by_the_next_run() {
    let next = ["--root v2", "--root v3", "--root v3 --config deny.hcl"];
    let next = next.map(|targets| format!("mirror {targets} --to"));

    Stores::new().stop_at_each_write("first", "mirror --root v2 --to", &next);
}

#[test]
fn copy_is_finished_by_the_next_run() {
    let next = LATER_SOURCES.map(|source| format!("mirror copy --from {source} --to"));

    Stores::new().stop_at_each_write("first", "mirror copy --from second --to", &next);
}

#[test]
fn import_is_finished_by_the_next_run() {
    let stores = Stores::new();
    let next = LATER_SOURCES.map(|source| stores.import_command(source, &format!("{source}.tar")));

    stores.stop_at_each_write("first", &next[0], &next);
}

#[test]
fn publish_is_finished_by_the_next_run() {
    let publish = ["publish tf.example.test/acme/own/any@1.0.0 own --mirror".to_owned()];

    Stores::new().stop_at_each_write("first", &publish[0], &publish);
}

#[test]
fn prune_is_finished_by_the_next_run() {
    let next =
        ["mirror prune --root v2 --unused-for 0 --grace 0 --yes --mirror", "mirror --root v1 --to"];
    let next = next.map(str::to_owned);

    Stores::new().stop_at_each_write("second", &next[0], &next);
}

#[test]
fn delete_is_finished_by_the_next_run() {
    let delete = [format!("mirror delete {NET}@2.0.0 --config deny.hcl --yes --mirror")];

    Stores::new().stop_at_each_write("second", &delete[0], &delete);
}
