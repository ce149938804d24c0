//! Two root modules with the same files: `terraform` works on one, `provender` on the other.

use std::fs;

use provender_test_support::TestRegistry;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{RealToolFixture, portable_provider};

/// Types of providers and constraints on them.
pub(super) type Requirements = [(&'static str, &'static str)];

/// The arguments for `terraform` and for `provender`.
pub(super) const INSTALL: [&[&str]; 2] = [&["init", "-no-color"], &["install"]];
const UPGRADE: [&[&str]; 2] = [&["init", "-no-color", "-upgrade"], &["install", "--upgrade"]];

/// The two root modules.
pub(super) struct RootPair {
    pub(super) base: RealToolFixture,
    pub(super) registry: TestRegistry,
}

/// The directories of the root modules for `terraform` and for `provender`.
pub(super) const ROOT_DIRS: [&str; 2] = ["theirs", "ours"];

impl RootPair {
    /// Empty root modules, and providers to require in them; `None` where there is no `terraform`.
    pub(super) fn create() -> Option<Self> {
        let net =
            portable_provider("acme/net").version("1.0.0").version("1.2.0").version("1.3.0-beta1");
        let dns = portable_provider("acme/dns").version("2.0.0");
        let tls = portable_provider("acme/tls").version("3.0.0").version("3.1.0");
        let registry = TestRegistry::new([net, dns, tls]);

        let fixture = RealToolFixture::with_registry(&registry)?;
        Some(Self { base: fixture, registry })
    }

    /// Writes a file into both root modules.
    pub(super) fn write(&self, file: &str, text: &str) {
        for dir in ROOT_DIRS {
            self.base.context.write(&format!("{dir}/{file}"), text);
        }
    }

    /// Writes configuration that requires these providers.
    pub(super) fn require(&self, requirements: &Requirements) {
        let sources: Vec<(String, &str)> = requirements
            .iter()
            .map(|(ty, constraints)| (format!("{HOST}/acme/{ty}"), *constraints))
            .collect();
        let requirements: Vec<(&str, &str)> =
            sources.iter().map(|(source, constraints)| (source.as_str(), *constraints)).collect();

        for dir in ROOT_DIRS {
            self.base.root(dir, &requirements);
        }
    }

    /// Changes both lock files.
    pub(super) fn edit_lock(&self, edit: impl Fn(String) -> String) {
        for dir in ROOT_DIRS {
            let text = edit(self.base.lock(dir));
            fs::write(self.base.lock_path(dir), text).expect("the directory is there");
        }
    }

    /// Removes what is installed in both, as in a fresh clone.
    pub(super) fn remove_packages(&self) {
        for dir in ROOT_DIRS {
            let data = self.base.context.work_dir().join(dir).join(".terraform");
            fs::remove_dir_all(data).expect("something was installed");
        }
    }

    /// Empties the package cache. With a cache hit, `provender` gets no further hashes from the
    /// registry.
    pub(super) fn clear_cache(&self) {
        let cache = self.base.context.cache();
        fs::remove_dir_all(cache.join("v1")).expect("something was cached");
    }

    /// Runs both programs. Both must succeed and leave the same lock file, which is returned.
    pub(super) fn assert_same(&self, what: &str) -> String {
        self.compare(what, INSTALL, 0)
    }

    /// As [`assert_same`](Self::assert_same), with the upgrade flag.
    pub(super) fn assert_same_on_upgrade(&self, what: &str) -> String {
        self.compare(what, UPGRADE, 0)
    }

    /// As [`assert_same`](Self::assert_same), where both must fail, `provender` with this code.
    pub(super) fn assert_both_fail(&self, what: &str, code: i32) -> String {
        self.compare(what, INSTALL, code)
    }

    fn compare(&self, what: &str, verbs: [&[&str]; 2], code: i32) -> String {
        let theirs = self.base.terraform(ROOT_DIRS[0], verbs[0]);
        let ours = self.base.context.run([&["-C", ROOT_DIRS[1]], verbs[1]].concat());

        let report = format!("{what}\n=== terraform\n{theirs}\n=== provender\n{ours}");
        assert_eq!(ours.code, code, "{report}");
        assert_eq!(theirs.code == 0, code == 0, "{report}");

        let [theirs, ours] = ROOT_DIRS.map(|dir| self.base.lock(dir));
        assert_eq!(ours, theirs, "{report}");
        ours
    }
}
