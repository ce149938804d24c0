//! The life cycle of an entry, for each kind of package and of cache: it is inserted, used, saved,
//! restored and evicted.

use std::fs;
use std::path::PathBuf;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use provender_foundation::address::Platform;
use provender_test_support::fixtures::basic::{DAY, Fixture, required_providers};
use provender_test_support::fixtures::names::{EXECUTABLE, FOREIGN, HOST, LINUX};
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::{Outcome, ProviderSpec, exit_code, tree};
use serde_json::Value;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum PackageKind {
    Provider,
    Module,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Cache {
    Trusted,
    InCheckout,
    #[cfg(unix)]
    WorldWritable,
}

const CACHES: &[Cache] = &[
    Cache::Trusted,
    Cache::InCheckout,
    #[cfg(unix)]
    Cache::WorldWritable,
];

/// What an archiver preserves besides the contents of files.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Preserved {
    /// Modes, and times rounded to this many seconds.
    Times(u64),
    Modes,
    Nothing,
}

const TAR: Preserved = Preserved::Times(1);
const ZIP: Preserved = Preserved::Times(2);

/// A CI job with one package, which it has locked and installed.
struct Job {
    base: Fixture,
    package: PackageKind,
    cache: Cache,
    dir: PathBuf,
}

fn provider() -> ProviderSpec {
    let net = ProviderSpec::new("acme/net");
    let net = match Platform::current().to_string().as_str() {
        LINUX => net.platforms([LINUX, FOREIGN]),
        current => net.platforms([LINUX, FOREIGN, current]),
    };
    net.version("1.0.0")
}

fn all_jobs() -> impl Iterator<Item = Job> {
    let jobs = |package| CACHES.iter().map(move |&cache| Job::new(package, cache));
    [PackageKind::Provider, PackageKind::Module].into_iter().flat_map(jobs)
}

impl Job {
    fn new(package: PackageKind, cache: Cache) -> Self {
        let fixture = match package {
            PackageKind::Provider => Fixture::with_providers([provider()]),
            PackageKind::Module => registry_with_remote_module(),
        };
        let text = if package == PackageKind::Module {
            remote_module_call()
        } else {
            required_providers([("acme/net", "")])
        };
        fixture.cx.write("main.tf", text);
        fs::create_dir(fixture.cx.work_dir().join(".git")).unwrap();

        let mut job = Self { base: fixture, package, cache, dir: PathBuf::new() };
        job.use_new_cache(".first");
        job.run("lock");
        job.run("install --locked");
        job.base.registry.clear_requests();
        job
    }

    fn use_new_cache(&mut self, name: &str) {
        let cx = &mut self.base.cx;
        self.dir =
            if self.cache == Cache::InCheckout { cx.work_dir().join(name) } else { cx.path(name) };
        cx.env("PROVENDER_CACHE_DIR", &self.dir);
        fs::create_dir(&self.dir).unwrap();

        #[cfg(unix)]
        {
            use std::os::unix::fs::PermissionsExt;

            let mode = if self.cache == Cache::WorldWritable { 0o777 } else { 0o700 };
            fs::set_permissions(&self.dir, PermissionsExt::from_mode(mode)).unwrap();
        }
    }

    #[track_caller]
    fn run(&self, line: &str) -> Outcome {
        let scope = (self.package == PackageKind::Module).then_some("--modules-only");
        self.base.cx.run(line.split(' ').chain(["--platform", LINUX]).chain(scope)).expect_code(0)
    }

    /// Runs the step of the CI guide.
    fn gc(&self) -> Value {
        let arguments = ["cache", "gc", "--unused-for", "2h", "--max-size", "2GiB", "--json"];
        self.base.run(arguments).expect_code(0).result()
    }

    fn pass_a_day(&self) {
        tree::set_modified(&self.dir.join("v1/locks"), SystemTime::now() - DAY);
    }

    /// Starts a job in a fresh checkout, with the files of the cache at another path.
    fn restore(&mut self, preserved: Preserved) {
        let saved = self.dir.clone();
        self.use_new_cache(".second");

        for name in tree::names(&saved).iter().filter(|name| !name.ends_with('/')) {
            let metadata = saved.join(name).metadata().unwrap();
            let path = self.dir.join(name);
            provender_foundation::fs::create_private_dir_all(path.parent().unwrap()).unwrap();
            fs::write(&path, fs::read(saved.join(name)).unwrap()).unwrap();

            let file = fs::File::options().write(true).open(&path).unwrap();
            if let Preserved::Times(step) = preserved {
                let seconds =
                    metadata.modified().unwrap().duration_since(UNIX_EPOCH).unwrap().as_secs();
                file.set_modified(UNIX_EPOCH + Duration::from_secs(seconds / step * step)).unwrap();
            }
            if preserved != Preserved::Nothing {
                file.set_permissions(metadata.permissions()).unwrap();
            }
        }

        fs::remove_dir_all(saved).unwrap();
        self.base.uninstall_in(".");
    }

    fn count(&self, dir: &str) -> usize {
        fs::read_dir(self.dir.join("v1").join(dir)).map_or(0, Iterator::count)
    }

    /// Checks the number of downloads since the last call.
    #[track_caller]
    fn assert_downloads(&self, expected: usize) {
        let requests = self.base.registry.request_lines();
        let downloads = requests.iter().filter(|line| line.contains(".zip")).count();

        assert_eq!(downloads, expected, "{:?} in {:?}: {requests:?}", self.package, self.cache);
        self.base.registry.clear_requests();
    }

    #[track_caller]
    fn assert_survives_gc(&self) {
        self.gc();
        self.base.uninstall_in(".");
        self.base.registry.clear_requests();

        self.run("install --locked");
        self.assert_downloads(0);
    }
}

#[test]
fn inserted_package_counts_as_used() {
    for job in all_jobs() {
        fs::remove_dir_all(job.dir.join("v1")).unwrap();
        job.base.uninstall_in(".");

        job.run("install --locked");
        job.assert_survives_gc();
    }
}

#[test]
fn package_that_is_read_or_kept_counts_as_used() {
    for job in all_jobs() {
        job.base.uninstall_in(".");

        // The first `install` reads the package, and the second one keeps it.
        for command in ["install --locked", "install --locked", "lock"] {
            job.pass_a_day();
            job.run(command);
            job.assert_survives_gc();
        }
    }
}

#[cfg(unix)]
#[test]
fn package_that_a_plan_runs_counts_as_used() {
    use provender_test_support::programs;

    for mut job in all_jobs() {
        programs::write_executable(&job.base.cx.path("tools/terraform"), "#!/bin/sh\n");
        job.base.cx.env("PATH", job.base.cx.path("tools"));
        if job.package == PackageKind::Provider {
            job.base.run(["install"]).expect_code(0);
        }

        job.pass_a_day();
        job.base.run(["exec", "terraform", "plan"]).expect_code(0);
        job.gc();

        let listing = job.base.run(["cache", "info", "--json"]).result();
        assert_eq!(listing["packages"][0]["action"], "kept", "{listing}");
    }
}

#[test]
fn unused_package_is_evicted_and_named() {
    for job in all_jobs() {
        job.pass_a_day();
        // Maintenance is not a use.
        job.base.run(["cache", "verify"]).expect_code(0);
        job.base.run(["cache", "gc"]).expect_code(0);

        let result = job.gc();
        assert_eq!(result["packages"][0]["action"], "removed", "{result}");

        job.base.uninstall_in(".");
        job.run("install --locked");
        job.assert_downloads(1);
    }
}

#[test]
fn restored_cache_needs_no_download() {
    for preserved in [TAR, ZIP, Preserved::Modes, Preserved::Nothing] {
        for mut job in all_jobs() {
            job.gc();
            job.restore(preserved);

            job.run("install --locked");
            job.assert_downloads(0);

            // An untrusted cache supplies modules only for installing them.
            job.run("lock");
            let is_untrusted_module =
                job.package == PackageKind::Module && job.cache != Cache::Trusted;
            job.assert_downloads(usize::from(is_untrusted_module));
            job.base.run(["cache", "verify"]).expect_code(0);
        }
    }
}

#[test]
fn restored_files_are_read_only_once_and_only_without_their_times() {
    for (preserved, is_read) in [(TAR, false), (ZIP, false), (Preserved::Nothing, true)] {
        let mut job = Job::new(PackageKind::Provider, Cache::Trusted);
        job.restore(preserved);

        for expected in [is_read, false] {
            let outcome = job.run("install --locked --offline -v");
            assert_eq!(
                outcome.stderr.contains("checking the changed files"),
                expected,
                "{outcome}"
            );
            job.run("verify");
            job.base.uninstall_in(".");
        }
    }
}

#[test]
fn write_through_a_hard_link_is_noticed_after_a_restore() {
    for preserved in [TAR, Preserved::Nothing] {
        let mut job = Job::new(PackageKind::Provider, Cache::Trusted);
        job.gc();
        job.restore(preserved);
        job.run("install --locked --link-mode hardlink");

        let plugin = job.base.installed_in(".", "1.0.0", EXECUTABLE);
        let original = fs::read(&plugin).unwrap();
        fs::write(&plugin, vec![b'x'; original.len()]).unwrap();

        job.run("install --locked");
        job.assert_downloads(1);
        assert_eq!(fs::read(&plugin).unwrap(), original);
    }
}

#[test]
fn gc_leaves_one_copy_of_a_provider_and_the_hashes_of_other_platforms() {
    for &cache in CACHES {
        let job = Job::new(PackageKind::Provider, cache);
        let lock = format!("lock --platform {FOREIGN}");
        job.run(&lock);
        job.assert_downloads(1);
        let lock_file = job.base.lock_file();

        job.gc();
        let expected = if cache == Cache::Trusted { [0, 1] } else { [2, 0] };
        assert_eq!([job.count("archives"), job.count("unpacked")], expected, "{cache:?}");

        fs::remove_file(job.base.cx.work_dir().join(".terraform.lock.hcl")).unwrap();
        job.run(&lock);
        job.assert_downloads(0);
        assert_eq!(job.base.lock_file(), lock_file);
    }
}

#[test]
fn hashes_of_other_platforms_stay_while_their_version_is_used() {
    let job = Job::new(PackageKind::Provider, Cache::Trusted);
    job.run(&format!("lock --platform {FOREIGN}"));

    job.pass_a_day();
    job.run("install --locked");
    job.gc();
    assert_eq!(job.count("records"), 2);

    job.pass_a_day();
    job.gc();
    assert_eq!(job.count("records"), 0);
}

#[test]
fn command_that_needs_a_deleted_archive_downloads_it() {
    let job = Job::new(PackageKind::Provider, Cache::Trusted);
    job.run(&format!("lock --platform {FOREIGN}"));
    job.gc();
    job.assert_downloads(1);

    job.base.mirror([&format!("{HOST}/acme/net@1.0.0")]).expect_code(0);
    job.assert_downloads(1);

    job.base
        .run(["install", "--platform", FOREIGN, "--offline"])
        .expect_failure(exit_code::NOT_FOUND, "it is not in the package cache");
    job.base.run(["install", "--platform", FOREIGN]).expect_code(0);
    job.assert_downloads(1);
}

#[test]
fn gc_keeps_the_archive_of_a_provider_without_usable_files() {
    let mut job = Job::new(PackageKind::Provider, Cache::Trusted);
    let unpacked = fs::read_dir(job.dir.join("v1/unpacked")).unwrap().next().unwrap().unwrap();
    fs::write(unpacked.path().join(EXECUTABLE), "damaged").unwrap();
    job.assert_survives_gc();

    // With a plugin cache, the package cache unpacks nothing.
    let plugins = job.base.cx.path("plugins");
    fs::create_dir(&plugins).unwrap();
    job.base.cx.env("TF_PLUGIN_CACHE_DIR", plugins);
    job.base.run(["install", "--platform", FOREIGN]).expect_code(0);
    job.gc();

    job.base.cx.env_remove("TF_PLUGIN_CACHE_DIR");
    job.base.uninstall_in(".");
    job.base.run(["install", "--platform", FOREIGN, "--offline"]).expect_code(0);
}
