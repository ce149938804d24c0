//! A registry with providers and modules of all kinds. It responds slowly, so that a kill can hit
//! every phase of a run.

use std::path::PathBuf;
use std::rc::Rc;
use std::thread;
use std::time::{Duration, Instant as Clock};

use provender_test_support::fixtures::names::HOST;
use provender_test_support::module_origins::ModuleOrigins;
use provender_test_support::process::WAIT_TIMEOUT;
use provender_test_support::registry::paths;
use provender_test_support::{Fault, Outcome, ProviderSpec, TestContext, TestRegistry};

use super::random::KillPoint;

/// The address and version of each release. Mirrors also unpack a version with capital letters.
pub(super) const RELEASES: [(&str, &str); 4] = [
    ("acme/net", "1.0.0"),
    ("acme/net", "1.1.0"),
    ("acme/dns", "2.0.0"),
    ("acme/odd", "1.0.0-RC1"),
];

/// The platforms of every release.
pub(super) const RELEASE_PLATFORMS: [&str; 2] = ["linux_amd64", "darwin_arm64"];

/// The origins of the packages, and an isolated environment for the binary.
pub(super) struct InterruptionFixture {
    pub(super) cx: TestContext,
    pub(super) registry: Rc<TestRegistry>,
    pub(super) modules: Rc<ModuleOrigins>,
}

impl InterruptionFixture {
    pub(super) fn new() -> Self {
        let provider = |address: &str| ProviderSpec::new(address).payload_size(150_000);
        let registry = TestRegistry::new([
            provider("acme/net").version("1.0.0").version("1.1.0"),
            provider("acme/dns").version("2.0.0"),
            provider("acme/odd").version("1.0.0-RC1"),
        ]);
        slow_down(&registry);

        let modules = Rc::new(ModuleOrigins::publish(&registry, HOST));
        Self { cx: isolated_context(&modules), registry: Rc::new(registry), modules }
    }

    /// Another empty working directory with the same origins.
    pub(super) fn fork(&self) -> Self {
        let registry = Rc::clone(&self.registry);
        let modules = Rc::clone(&self.modules);
        Self { cx: isolated_context(&modules), registry, modules }
    }

    /// Switches to a new, empty environment with the same registry.
    pub(super) fn reset(&mut self) {
        self.cx = isolated_context(&self.modules);
    }

    /// A path below the working directory.
    pub(super) fn path(&self, relative: &str) -> PathBuf {
        self.cx.work_dir().join(relative)
    }

    /// Runs the binary to the end, and returns its outcome and duration.
    pub(super) fn run(&self, arguments: &[String]) -> (Outcome, Duration) {
        self.registry.clear_requests();
        let began = Clock::now();
        let outcome = self.cx.run(arguments);
        (outcome, began.elapsed())
    }

    /// Starts the binary and kills it at `instant`, unless it has exited by then.
    pub(super) fn kill_at(&self, arguments: &[String], instant: KillPoint) {
        self.registry.clear_requests();
        let began = Clock::now();
        let mut running = self.cx.spawn(arguments);

        let delay = match instant {
            KillPoint::After(time) => time.saturating_sub(began.elapsed()),
            KillPoint::Request { count, delay } => {
                while self.registry.requests().len() < count && !running.has_exited() {
                    assert!(began.elapsed() < WAIT_TIMEOUT, "the program hangs");
                    thread::sleep(Duration::from_millis(1));
                }
                delay
            }
        };

        thread::sleep(delay);
        running.kill();
    }

    /// The path of each archive request since the last run began.
    pub(super) fn fetched(&self) -> Vec<String> {
        let requests = self.registry.requests().into_iter();
        let paths = requests.map(|request| request.path().to_owned());
        paths
            .filter(|path| path.starts_with("/archives/") && !path.contains("_SHA256SUMS"))
            .collect()
    }
}

/// Delays every response by a few milliseconds, and archives by some more.
fn slow_down(registry: &TestRegistry) {
    let pieces = |chunk, pause| Fault::Slow { chunk, pause: Duration::from_millis(pause) };
    for (address, version) in RELEASES {
        for platform in RELEASE_PLATFORMS {
            let archive = paths::archive(address, version, platform);
            registry.fault(&archive, pieces(20_000, 5));
            registry.fault(&paths::download(address, version, platform), pieces(1 << 20, 3));
        }
        registry.fault(&paths::sums(address, version), pieces(1 << 20, 3));
        registry.fault(&paths::signature(address, version), pieces(1 << 20, 3));
        registry.fault(&paths::versions(address), pieces(1 << 20, 5));
    }
}

fn isolated_context(modules: &ModuleOrigins) -> TestContext {
    let mut cx = TestContext::new();
    cx.lock_only_linux();
    modules.configure(&mut cx);
    cx
}
