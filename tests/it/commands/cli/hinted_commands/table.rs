//! Provokes each failure of a table in a fresh clone, and follows the hinted commands literally.
//!
//! A cell is a source, a tool, a situation and a command. After each hinted command that succeeds,
//! the original command runs again. It must pass before a hint repeats a command that has
//! succeeded.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use provender_test_support::archive::archive_file;
use provender_test_support::fixtures::basic::{Fixture, lock_header, run_line};
use provender_test_support::fixtures::module_mirror::publish_module_files;
use provender_test_support::fixtures::names::{HOST, LOCK_FILE};
use provender_test_support::fixtures::network_mirror::{
    ListedHashes, fill_network_mirror, lock_entry,
};
use provender_test_support::fixtures::real_tool::current_platform;
use provender_test_support::module::call;
use provender_test_support::repository::git_init;
use provender_test_support::{Dialect, ProviderSpec, TestRegistry, TestServer, tree};

use super::find_hinted_command;

const PROVIDERS: [&str; 2] = ["acme/dns", "acme/net"];
const VERSIONS: [&str; 2] = ["1.0.0", "1.1.0"];

// No test runs on these platforms.
const COLLEAGUES_PLATFORM: &str = "solaris_amd64";
const NEW_PLATFORM: &str = "freebsd_386";

/// Nothing listens on this port.
const BLOCKED: &str = "https://127.0.0.1:1/";

const INSTALL: &str = "install --locked";
const LOCK: &str = "lock";
const CHECK: &str = "lock --check";
const VERIFY: &str = "verify --registry";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Source {
    Registry,
    /// A mirror that `provender` has filled, named with `--mirror`.
    Mirror,
    /// A `network_mirror` block. Only the registry of modules is reachable.
    NetworkMirror(ListedHashes),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Situation {
    PlatformInProjectFile,
    PlatformOnCommandLine,
    /// A colleague on another platform has run a plain `init -upgrade`.
    ColleaguesUpgrade,
    /// The constraint of a provider excludes its locked version.
    EditedConstraint,
    NewModuleCall,
}

/// The cells in which the command fails.
fn cells(source: Source, tool: &str) -> Vec<(Situation, &'static str)> {
    // The entries that a network mirror gives lack the publisher's checksums, and so do those that
    // the tools write for any mirror.
    let is_mirror = source != Source::Registry;
    let is_network_mirror = matches!(source, Source::NetworkMirror(_));
    // OpenTofu locks a listed `zh:`, so that two platforms look like the publisher's checksums.
    let refuses_third = source == Source::NetworkMirror(ListedHashes::H1AndZh) && tool == "tofu";

    let table = [
        (Situation::PlatformInProjectFile, LOCK, refuses_third),
        (Situation::PlatformInProjectFile, CHECK, true),
        (Situation::PlatformInProjectFile, VERIFY, is_network_mirror),
        (Situation::PlatformOnCommandLine, INSTALL, is_network_mirror),
        (Situation::PlatformOnCommandLine, LOCK, refuses_third),
        (Situation::PlatformOnCommandLine, CHECK, true),
        (Situation::PlatformOnCommandLine, VERIFY, is_network_mirror),
        (Situation::ColleaguesUpgrade, INSTALL, is_mirror),
        (Situation::ColleaguesUpgrade, CHECK, true),
        (Situation::ColleaguesUpgrade, VERIFY, is_mirror),
        (Situation::EditedConstraint, INSTALL, true),
        (Situation::EditedConstraint, CHECK, true),
        (Situation::NewModuleCall, INSTALL, true),
        (Situation::NewModuleCall, CHECK, true),
        (Situation::NewModuleCall, VERIFY, true),
    ];
    let failing = table.into_iter().filter(|(.., fails)| *fails);
    failing.map(|(situation, command, _)| (situation, command)).collect()
}

/// A repository with two providers and a registry module, which is locked for two platforms.
struct Repository {
    fixture: Fixture,
    network_mirror: TestServer,
    source: Source,
    tool: &'static str,
}

impl Repository {
    fn new(source: Source, tool: &'static str) -> Self {
        let dialect = if tool == "tofu" { Dialect::OpenTofu } else { Dialect::Terraform };
        let mut registry =
            TestRegistry::builder().dialect(dialect).service("modules.v1", "/v1/modules/");
        for address in PROVIDERS {
            let provider = ProviderSpec::new(address).platforms([
                &current_platform(),
                COLLEAGUES_PLATFORM,
                NEW_PLATFORM,
            ]);
            registry =
                registry.provider(VERSIONS.into_iter().fold(provider, ProviderSpec::version));
        }

        let mut fixture = Fixture::from_builder(registry);
        fixture.cx.env("PROVENDER_TOOL", tool);
        for module in ["acme/app/any", "acme/db/any"] {
            publish_module_files(&fixture, module, &["1.0.0"], &[archive_file("main.tf", "")]);
        }

        let mut repository = Self { fixture, network_mirror: TestServer::empty(), source, tool };
        repository.set_up_source();

        let cx = &repository.fixture.cx;
        git_init(&cx.work_dir());
        cx.write("app.tf", call("app", &format!("{HOST}/acme/app/any")));
        repository.set_platforms(&[&current_platform(), COLLEAGUES_PLATFORM]);
        repository.fixture.root(PROVIDERS.map(|address| (address, "1.0.0")));
        run_line(&repository.fixture, &repository.command_line(LOCK)).expect_code(0);
        repository.fixture.root(PROVIDERS.map(|address| (address, "")));

        tree::copy(&cx.work_dir(), &cx.path("origin"));
        repository
    }

    /// Fills the mirror with all packages, and blocks what it replaces.
    fn set_up_source(&mut self) {
        let Fixture { cx, registry } = &mut self.fixture;
        let current = current_platform();
        let platforms = [&current, COLLEAGUES_PLATFORM, NEW_PLATFORM];
        let block = |path| registry.host_block(HOST).replace(&registry.url(path), BLOCKED);

        match self.source {
            Source::Registry => {}
            Source::Mirror => {
                let names =
                    ["dns", "net", "app/any", "db/any"].map(|name| format!("{HOST}/acme/{name}"));
                let line = format!(
                    "mirror {} --all-versions --platform {} --to ../mirror",
                    names.join(" "),
                    platforms.join(",")
                );
                cx.run(line.split(' ')).expect_code(0);
                cx.config(&block("/"));
            }
            Source::NetworkMirror(listed) => {
                for address in PROVIDERS {
                    fill_network_mirror(
                        &self.network_mirror,
                        registry,
                        address,
                        &VERSIONS,
                        &platforms,
                        listed,
                    );
                }

                let url = self.network_mirror.url("/");
                let method = format!(
                    "provider_installation {{\n  network_mirror {{ url = \"{url}\" }}\n}}\n"
                );
                cx.config(&(block("/v1/providers/") + &method));
            }
        }
    }

    fn set_platforms(&self, platforms: &[&str]) {
        self.fixture.cx.write("provender.hcl", format!("platforms = {platforms:?}\n"));
    }

    fn command_line(&self, command: &str) -> String {
        match self.source {
            Source::Mirror => format!("{command} --mirror ../mirror"),
            Source::NetworkMirror(_) if command == VERIFY => {
                format!("{command} --mirror {}", self.network_mirror.url("/"))
            }
            Source::Registry | Source::NetworkMirror(_) => command.to_owned(),
        }
    }

    /// Makes a fresh clone with an empty cache, and returns the command line that fails there.
    fn provoke(&self, situation: Situation, command: &str) -> String {
        let cx = &self.fixture.cx;
        tree::remove_path(&cx.cache());
        tree::remove_path(&cx.work_dir());
        tree::copy(&cx.path("origin"), &cx.work_dir());

        let line = self.command_line(command);
        match situation {
            Situation::PlatformInProjectFile => {
                self.set_platforms(&[&current_platform(), COLLEAGUES_PLATFORM, NEW_PLATFORM]);
            }
            Situation::PlatformOnCommandLine => return format!("{line} --platform {NEW_PLATFORM}"),
            Situation::ColleaguesUpgrade => {
                let entries = PROVIDERS.map(|address| self.colleagues_entry(address));
                cx.write(
                    LOCK_FILE,
                    format!("{}\n\n{}", lock_header(self.tool).trim_end(), entries.join("\n")),
                );
            }
            Situation::EditedConstraint => {
                self.fixture.root([("acme/dns", ""), ("acme/net", ">= 1.1")]);
            }
            Situation::NewModuleCall => {
                cx.write("db.tf", call("db", &format!("{HOST}/acme/db/any")));
            }
        }
        line
    }

    /// The entry that the tool writes for the newest version (facts/providers 3.11).
    fn colleagues_entry(&self, address: &str) -> String {
        let registry = &self.fixture.registry;
        let zh = |platform: &str| registry.zh(address, "1.1.0", platform);

        let mut hashes = vec![registry.h1(address, "1.1.0", COLLEAGUES_PLATFORM)];
        match self.source {
            Source::Registry => {
                hashes.extend([&current_platform(), COLLEAGUES_PLATFORM, NEW_PLATFORM].map(zh));
            }
            Source::NetworkMirror(ListedHashes::H1AndZh) if self.tool == "tofu" => {
                hashes.push(zh(COLLEAGUES_PLATFORM));
            }
            Source::Mirror | Source::NetworkMirror(_) => {}
        }
        lock_entry(address, "1.1.0", &hashes)
    }

    /// Follows hints until `original` passes. Fails with the reason and the output of all commands.
    fn follow_hints(&self, original: &str) -> Result<(), String> {
        let mut transcript = String::new();
        let mut succeeded = BTreeSet::new();
        // A command that has failed may work after another one has succeeded.
        let mut failed = BTreeSet::new();

        let mut line = original.to_owned();
        let problem = loop {
            let outcome = run_line(&self.fixture, &line);
            _ = writeln!(transcript, "$ provender {line}\n{outcome}");

            if outcome.code == 0 && line == original {
                if succeeded.is_empty() {
                    break "the command does not fail";
                }
                return Ok(());
            }
            if outcome.code == 0 {
                failed.clear();
                succeeded.insert(line);
                line = original.to_owned();
                continue;
            }

            failed.insert(line);
            let Some(hinted) = find_hinted_command(&outcome) else { break "no hint has a command" };
            if hinted.starts_with("mirror ") {
                break "the mirror has all packages, but the hint adds one";
            }

            line = hinted.replace("[PORT]", &self.network_mirror.port().to_string());
            if succeeded.contains(&line) || failed.contains(&line) {
                break "the hints go in a circle";
            }
        };
        Err(format!("{problem}\n{transcript}"))
    }
}

fn assert_hints_lead_out(source: Source) {
    let mut count = 0;
    let mut failures = Vec::new();
    for tool in ["terraform", "tofu"] {
        let repository = Repository::new(source, tool);

        for (situation, command) in cells(source, tool) {
            count += 1;
            if let Err(problem) = repository.follow_hints(&repository.provoke(situation, command)) {
                failures.push(format!("=== {tool}, {situation:?}, {command}: {problem}"));
            }
        }
    }

    assert!(
        failures.is_empty(),
        "{}\n{} of {count} cells fail",
        failures.join("\n"),
        failures.len()
    );
}

#[test]
fn hints_work_with_a_registry() {
    assert_hints_lead_out(Source::Registry);
}

#[test]
fn hints_work_with_a_mirror() {
    assert_hints_lead_out(Source::Mirror);
}

#[test]
fn hints_work_with_a_network_mirror() {
    assert_hints_lead_out(Source::NetworkMirror(ListedHashes::H1));
}

#[test]
fn hints_work_with_a_network_mirror_that_lists_archive_hashes() {
    assert_hints_lead_out(Source::NetworkMirror(ListedHashes::H1AndZh));
}
