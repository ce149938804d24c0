//! The fixture of all fault tests: a registry with one provider, and a client with few retries. It
//! measures the time and memory of each run.

use std::path::Path;
use std::time::{Duration, Instant};
use std::{fs, thread};

use crate::support::process::RunningProcess;
use crate::support::registry::{RegistryBuilder, paths};
use crate::support::{Outcome, ProviderSpec, TestContext, TestRegistry, archive, tree};

/// The host of the provider.
pub(super) const HOST: &str = "registry.example.test";

/// The provider on the registry.
pub(super) const ADDRESS: &str = "acme/net";

/// The provider's only version, and the platform that the tests request.
pub(super) const VERSION: &str = "1.0.0";
pub(super) const LINUX: &str = "linux_amd64";

/// The variables that limit a whole request, and a pause in a response.
pub(super) const REQUEST_TIMEOUT: &str = "TF_REGISTRY_CLIENT_TIMEOUT";
pub(super) const STALL_TIMEOUT: &str = "PROVENDER_STALL_TIMEOUT";

/// The most memory that a run may need, in KiB.
const MAX_MEMORY_KIB: u64 = 100 << 10;

/// The longest that a run may take. It far exceeds the retries and delays of any case.
const MAX_RUN_TIME: Duration = Duration::from_secs(180);

/// The requests for one package, in the order in which they are sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Route {
    Versions,
    Metadata,
    Sums,
    Signature,
    Archive,
}

impl Route {
    pub(super) fn path(self) -> String {
        match self {
            Self::Versions => paths::versions(ADDRESS),
            Self::Metadata => paths::download(ADDRESS, VERSION, LINUX),
            Self::Sums => paths::sums(ADDRESS, VERSION),
            Self::Signature => paths::signature(ADDRESS, VERSION),
            Self::Archive => paths::archive(ADDRESS, VERSION, LINUX),
        }
    }
}

/// The outcome of a run, with the time and memory that it used.
pub(super) struct Measured {
    pub(super) outcome: Outcome,
    pub(super) time: Duration,
    /// The peak memory in KiB, or 0 if the system does not report it.
    pub(super) memory: u64,
}

/// A registry, and an isolated environment for the binary.
pub(super) struct Fixture {
    pub(super) cx: TestContext,
    pub(super) registry: TestRegistry,
}

/// The provider with an archive of about 400 kB.
pub(super) fn net() -> ProviderSpec {
    ProviderSpec::new(ADDRESS).version(VERSION).payload_size(400_000)
}

impl Fixture {
    pub(super) fn standard() -> Self {
        Self::new(net())
    }

    pub(super) fn new(provider: ProviderSpec) -> Self {
        Self::from_builder(TestRegistry::builder().provider(provider))
    }

    pub(super) fn from_builder(builder: RegistryBuilder) -> Self {
        let registry = builder.start();
        let mut cx = TestContext::new(env!("CARGO_BIN_EXE_provender"));
        cx.config(&registry.host_block(HOST));
        cx.env("TF_REGISTRY_DISCOVERY_RETRY", "1");
        cx.env("TF_PROVIDER_DOWNLOAD_RETRY", "2");

        let mut fixture = Self { cx, registry };
        fixture.reset_timeouts();
        fixture
    }

    /// The standard fixture with one short timeout, for a test of that timeout.
    pub(super) fn with_timeout(variable: &str, seconds: u32) -> Self {
        let mut fixture = Self::standard();
        let unit = if variable == STALL_TIMEOUT { "s" } else { "" };
        fixture.cx.env(variable, format!("{seconds}{unit}"));
        fixture
    }

    /// Sets timeouts that a slow machine does not reach.
    pub(super) fn reset_timeouts(&mut self) {
        self.cx.env(REQUEST_TIMEOUT, MAX_RUN_TIME.as_secs().to_string());
        self.cx.env(STALL_TIMEOUT, format!("{}s", MAX_RUN_TIME.as_secs()));
    }

    /// Runs `mirror` for the provider.
    pub(super) fn mirror(&self) -> Measured {
        self.measure(&mirror_arguments())
    }

    /// Runs the binary, and asserts that it stays within the time and memory limits.
    pub(super) fn measure(&self, arguments: &[String]) -> Measured {
        self.registry.clear_requests();

        let began = Instant::now();
        let mut running = self.cx.spawn(arguments);
        let memory = wait_measuring_memory(&mut running, began);
        let outcome = running.wait();
        let time = began.elapsed();

        assert!(memory < MAX_MEMORY_KIB, "{memory} KiB of memory\n{outcome}");
        Measured { outcome, time, memory }
    }

    /// How often a route was requested since the last run began.
    pub(super) fn request_count(&self, route: Route) -> usize {
        self.registry.requests_for(&route.path()).len()
    }

    /// All files of the mirror, including temporary files, but without its locks.
    pub(super) fn mirrored(&self) -> Vec<String> {
        let mut names = tree::names(&self.cx.work_dir().join("mirror"));
        names.retain(|name| !name.ends_with('/') && !name.starts_with("catalogs/.lock"));
        names
    }

    /// Asserts that the mirror holds the complete package and its documents.
    #[track_caller]
    pub(super) fn assert_has_package(&self) {
        let path = format!("mirror/{HOST}/{ADDRESS}/{}", paths::filename(ADDRESS, VERSION, LINUX));
        assert!(self.is_complete(&self.cx.work_dir().join(path)));
        assert_eq!(self.mirrored().len(), 9, "{:?}", self.mirrored());
    }

    /// Whether the file is the archive, byte for byte.
    pub(super) fn is_complete(&self, path: &Path) -> bool {
        let zh = fs::read(path).map(|bytes| archive::zh(&bytes));
        zh.is_ok_and(|zh| zh == self.registry.zh(ADDRESS, VERSION, LINUX))
    }
}

/// Waits for the end of a run; returns the most memory that it held.
fn wait_measuring_memory(running: &mut RunningProcess, began: Instant) -> u64 {
    let mut memory = 0;
    while !running.has_exited() {
        memory = memory.max(running.peak_memory().unwrap_or_default());
        assert!(began.elapsed() < MAX_RUN_TIME, "the program takes too long");
        thread::sleep(Duration::from_millis(10));
    }
    memory
}

/// Converts arguments to owned strings.
pub(super) fn args<const N: usize>(args: [&str; N]) -> Vec<String> {
    args.map(str::to_owned).to_vec()
}

/// The arguments that mirror the provider to the directory `mirror`.
pub(super) fn mirror_arguments() -> Vec<String> {
    let address = format!("{HOST}/{ADDRESS}");
    args(["mirror", "--to=mirror", "--platform=linux_amd64", &address])
}
