//! Lock files move to the other tool only on request, keep their versions, and move as a whole.

use std::fs;
use std::time::Duration;

use insta::assert_snapshot;
use jiff::Timestamp;
use provender_configuration::lockfile::{ModuleLock, ProviderLocks};
use provender_foundation::address::Tool;
use provender_test_support::fixtures::basic::{Fixture, lock_header, run_line};
use provender_test_support::fixtures::module_mirror::{locate, tagged_repository};
use provender_test_support::fixtures::names::{LINUX, LOCK_FILE, MACOS, MODULE_LOCK};
use provender_test_support::fixtures::terragrunt::unit_with_source;
use provender_test_support::fixtures::upgrade::publish_module_releases;
use provender_test_support::module::call;
use provender_test_support::repository::create_tagged;
use provender_test_support::{Outcome, ProviderSpec, Reply, TestRegistry, exit_code};
use serde_json::json;
use url::Url;

pub(in crate::commands) const DNS: &str = "acme/dns";

pub(in crate::commands) const NET: &str = "hashicorp/net";

pub(in crate::commands) const FAR: &str = "acme/far/any";

pub(in crate::commands) const PROVIDERS: &str = "\
terraform {
  required_providers {
    dns = { source = \"acme/dns\" }
    net = { source = \"hashicorp/net\" }
  }
}
";

const BACKEND: &str = "terraform {\n  backend \"s3\" {}\n}\n";

/// The version that the old tool has locked. Only 1.0.0 is older than a day.
pub(in crate::commands) const LOCKED: &str = "1.1.0";

pub(in crate::commands) const ALL_VERSIONS: [&str; 4] = ["1.0.0", LOCKED, "1.2.0", "2.0.0"];

/// A repository, and a registry for each tool.
pub(in crate::commands) struct MoveFixture {
    /// The repository, with the registry of the old tool.
    pub(in crate::commands) repo: Fixture,
    /// Holds the registry of the new tool.
    target: Fixture,
    pub(in crate::commands) old: Tool,
    new: Tool,
}

impl MoveFixture {
    /// `app` requires both providers and calls the module. All are locked for `old` at [`LOCKED`].
    /// The old registry has all versions by now, and the new one has `versions`.
    pub(in crate::commands) fn new(old: Tool, versions: &[&str]) -> Self {
        let start =
            || Fixture::from_builder(TestRegistry::builder().service("modules.v1", "/v1/modules/"));
        let mut fixture = Self { repo: start(), target: start(), old, new: old.other() };
        fixture.configure("");

        fixture.repo.cx.write(".git/HEAD", "");
        fixture.repo.cx.write("app/main.tf", call("far", FAR) + PROVIDERS);
        publish(&fixture.repo, &["1.0.0", LOCKED]);
        fixture.run(&format!("lock -C app --tool {old}")).expect_code(0);

        publish(&fixture.repo, &ALL_VERSIONS);
        publish(&fixture.target, versions);
        fixture
    }

    fn configure(&mut self, more: &str) {
        let old = self.repo.registry.host_block(self.old.default_host());
        let new = self.target.registry.host_block(self.new.default_host());
        self.repo.cx.config(&[&old, &new, more].concat());
    }

    fn run(&self, line: &str) -> Outcome {
        run_line(&self.repo, &format!("{line} --no-cache --platform {LINUX}"))
    }

    /// Runs a command in `app` for the new tool.
    fn run_for_new(&self, command: &str) -> Outcome {
        self.run(&format!("{command} -C app --tool {}", self.new))
    }

    /// Adds the unit `live`, which has the providers of `app` and a copy of its lock file.
    fn add_unit(&self, source: &str) {
        self.repo.cx.write("module/main.tf", PROVIDERS);
        self.repo.cx.write("live/terragrunt.hcl", format!("terraform {{ source = \"{source}\" }}"));
        self.copy_lock_file("live");
    }

    pub(in crate::commands) fn copy_lock_file(&self, dir: &str) {
        let text = self.repo.cx.read(&format!("app/{LOCK_FILE}"));
        self.repo.cx.write(&format!("{dir}/{LOCK_FILE}"), text);
    }

    fn remove(&self, path: &str) {
        fs::remove_file(self.repo.cx.work_dir().join(path)).unwrap();
    }

    /// The text of both lock files in `dir`.
    pub(in crate::commands) fn lock_files(&self, dir: &str) -> [Option<String>; 2] {
        let dir = self.repo.cx.work_dir().join(dir);
        [LOCK_FILE, MODULE_LOCK].map(|name| fs::read_to_string(dir.join(name)).ok())
    }

    /// The address and the version of each provider and module that is locked in `dir`.
    pub(in crate::commands) fn entries(&self, dir: &str) -> Vec<String> {
        let [providers, modules] = self.lock_files(dir).map(Option::unwrap_or_default);
        let providers = ProviderLocks::parse(&providers, self.old).unwrap().providers;
        let modules = ModuleLock::parse(&modules).unwrap().calls;

        let providers = providers.iter().map(|(addr, lock)| format!("{addr} {}", lock.version));
        let modules = modules.values().map(|module| module.label().replace('`', ""));
        providers.chain(modules).collect()
    }

    fn has_header_of(&self, tool: Tool, dir: &str) -> bool {
        self.repo.cx.read(&format!("{dir}/{LOCK_FILE}")).starts_with(&lock_header(tool.name()))
    }

    /// The line of a move in a single root module.
    pub(in crate::commands) fn move_line(&self, cause: &str) -> String {
        format!("moving the lock files from `{}` to `{}` because of {cause}", self.old, self.new)
    }
}

fn publish(fixture: &Fixture, versions: &[&str]) {
    let age = |version| Duration::from_secs(if version == "1.0.0" { 90 * 86_400 } else { 60 });

    for address in [DNS, NET] {
        let add = |provider: ProviderSpec, version| provider.version(version).age(age(version));
        fixture.registry.publish(&versions.iter().copied().fold(ProviderSpec::new(address), add));
    }

    let releases: Vec<_> = versions.iter().map(|version| (*version, "")).collect();
    publish_module_releases(fixture, "far", &releases);
    for &version in versions {
        let date = json!({ "published_at": (Timestamp::now() - age(version)).to_string() });
        fixture.registry.route(&format!("/v1/modules/{FAR}/{version}"), Reply::json(&date));
    }
}

/// The entries for `addresses` in the registry of `tool`.
pub(in crate::commands) fn entries_of(
    tool: Tool,
    addresses: &[&str],
    version: &str,
) -> Vec<String> {
    addresses.iter().map(|address| format!("{}/{address} {version}", tool.default_host())).collect()
}

pub(in crate::commands) fn count_lines(outcome: &Outcome, parts: &[&str]) -> usize {
    let lines = outcome.stderr.lines().chain(outcome.stdout.lines());
    lines.filter(|line| parts.iter().all(|part| line.contains(part))).count()
}

#[test]
fn lock_file_decides_the_tool_before_blocks_and_version_files() {
    let cases = [
        (Tool::Tofu, "app/cloud.tf", "terraform {\n  cloud {}\n}\n"),
        (Tool::Tofu, ".terraform-version", "1.11.0"),
        (Tool::Terraform, "app/main.tofu", ""),
        (Tool::Terraform, "app/tests/a.tofutest.hcl", ""),
    ];

    for (old, name, text) in cases {
        let fixture = MoveFixture::new(old, &ALL_VERSIONS);
        let before = fixture.lock_files("app");
        fixture.repo.cx.write(name, text);

        fixture.run("install -C app").expect_code(0);

        assert_eq!(fixture.lock_files("app"), before, "{name}");
    }
}

#[test]
fn detected_tool_replaces_no_entry() {
    let fixture = MoveFixture::new(Tool::Terraform, &ALL_VERSIONS);
    let before = fixture.lock_files("app");
    fixture.repo.cx.write("app/more.tofu", "");

    for command in ["install", "lock", "lock acme/dns", "upgrade", "mirror --root . --to ../m"] {
        fixture
            .run(&format!("{command} -C app"))
            .expect_failure(exit_code::DIFFERENCE, "`more.tofu` suggests `tofu`");
    }
    let outcome = run_line(&fixture.repo, "outdated -C app").expect_code(exit_code::DIFFERENCE);

    assert_snapshot!(outcome, @r"
    code: 11
    --- stdout
    --- stderr
    error: the lock files have entries for `terraform`, but `more.tofu` suggests `tofu`

    hint: keep them with `--tool terraform`, or move them with `--tool tofu`
    hint: to choose for one directory, or for the whole team, set `tool` in a `provender.hcl`
    ");
    assert_eq!(fixture.lock_files("app"), before);
    assert!(!fixture.repo.cx.work_dir().join("app/.terraform").exists());
    assert_eq!(fixture.target.registry.request_lines(), [""; 0]);
}

#[test]
fn detected_tool_replaces_no_entry_of_the_module_lock() {
    let fixture = MoveFixture::new(Tool::Tofu, &ALL_VERSIONS);
    fixture.remove(&format!("app/{LOCK_FILE}"));
    fixture.repo.cx.write(".terraform-version", "1.11.0");
    let before = fixture.lock_files("app");

    for command in ["install", "lock", "upgrade"] {
        fixture
            .run(&format!("{command} -C app"))
            .expect_failure(exit_code::DIFFERENCE, "`.terraform-version` suggests `terraform`")
            .expect_failure(
                exit_code::DIFFERENCE,
                "only `.provender.lock.hcl` has entries for `tofu`",
            );

        assert_eq!(fixture.lock_files("app"), before, "{command}");
    }
}

#[test]
fn detected_tool_does_not_finish_a_partial_move() {
    let fixture = MoveFixture::new(Tool::Terraform, &ALL_VERSIONS);
    fixture.repo.cx.write("app/main.tf", PROVIDERS);
    fixture.remove(&format!("app/{MODULE_LOCK}"));
    fixture.run_for_new("lock acme/dns").expect_code(0);
    let before = fixture.lock_files("app");

    fixture.run("install -C app").expect_failure(exit_code::DIFFERENCE, "`--tool tofu`");
    assert_eq!(fixture.lock_files("app"), before);

    fixture.run_for_new("install").expect_code(0);
    assert_eq!(fixture.entries("app"), entries_of(Tool::Tofu, &[DNS, NET], LOCKED));
}

#[test]
fn refusal_says_what_each_tool_moves_if_both_have_entries() {
    let fixture = MoveFixture::new(Tool::Tofu, &ALL_VERSIONS);
    let explicit = PROVIDERS.replace(DNS, &format!("{}/{DNS}", Tool::Terraform.default_host()));
    fixture.repo.cx.write("other/main.tf", explicit);
    fixture.run("lock -C other --tool tofu").expect_code(0);
    fixture.repo.cx.write("other/main.tf", PROVIDERS);

    let outcome = fixture.run("install -C other");

    assert_snapshot!(outcome, @r"
    code: 11
    --- stdout
    --- stderr
    error: the lock files have entries for both tools, and `.terraform.lock.hcl` suggests `tofu`

    hint: `--tool tofu` moves `acme/dns` to its registry
    hint: `--tool terraform` moves `hashicorp/net` to its registry
    hint: to choose for one directory, or for the whole team, set `tool` in a `provender.hcl`
    ");
}

#[test]
fn provider_in_both_registries_keeps_both_entries_until_a_tool_is_named() {
    let fixture = MoveFixture::new(Tool::Terraform, &ALL_VERSIONS);
    fixture.repo.cx.write("app/main.tf", PROVIDERS);
    fixture.remove(&format!("app/{MODULE_LOCK}"));

    let path = format!("app/{LOCK_FILE}");
    let of_terraform = fixture.repo.cx.read(&path);
    fixture.run_for_new("lock").expect_code(0);
    let of_tofu = fixture.repo.cx.read(&path).replace(&lock_header("tofu"), "");
    let header = lock_header("terraform");
    let both = [header.as_str(), &of_tofu, &of_terraform.replace(&header, "")].concat();
    fixture.repo.cx.write(&path, &both);

    for command in ["install", "install --locked", "lock", "lock --prune", "lock --check"] {
        fixture.run(&format!("{command} -C app")).expect_code(0);
        assert_eq!(fixture.repo.cx.read(&path), both, "{command}");
    }

    fixture.run_for_new("lock").expect_code(0);
    assert_eq!(fixture.entries("app"), entries_of(Tool::Tofu, &[DNS, NET], LOCKED));
}

#[test]
fn dropping_a_provider_with_an_explicit_host_is_no_move() {
    let fixture = MoveFixture::new(Tool::Terraform, &ALL_VERSIONS);
    let explicit = PROVIDERS.replace(DNS, &format!("{}/{DNS}", Tool::Tofu.default_host()));
    fixture.repo.cx.write("other/main.tf", explicit);
    fixture.run("lock -C other --tool terraform").expect_code(0);

    fixture.repo.cx.write("other/main.tf", "provider \"net\" {}\n");
    let outcome = fixture.run("lock -C other").expect_code(0);

    assert_eq!(fixture.entries("other"), entries_of(Tool::Terraform, &[NET], "2.0.0"));
    assert_eq!(count_lines(&outcome, &["moving"]), 0, "{outcome}");
}

#[test]
fn move_keeps_all_versions_whatever_their_age() {
    for (old, command) in Tool::ALL.into_iter().flat_map(|old| [(old, "install"), (old, "lock")]) {
        let fixture = MoveFixture::new(old, &ALL_VERSIONS);

        let outcome = fixture.run_for_new(&format!("{command} --min-age 7d")).expect_code(0);

        assert_eq!(fixture.entries("app"), entries_of(fixture.new, &[DNS, NET, FAR], LOCKED));
        assert_eq!(count_lines(&outcome, &[&fixture.move_line("`--tool`")]), 1, "{outcome}");
        for text in ["warning", "no longer required", "->"] {
            assert_eq!(count_lines(&outcome, &[text]), 0, "{outcome}");
        }
        fixture.run("lock -C app --check").expect_code(0);
    }
}

#[test]
fn missing_version_is_replaced_within_its_major_version_and_printed() {
    let cases = [
        (["1.0.0", "1.2.0", "2.0.0"].as_slice(), "1.2.0"),
        (&["1.0.0", "2.0.0"], "1.0.0"),
        (&["2.0.0"], "2.0.0"),
    ];

    for (versions, expected) in cases {
        for (old, command) in [(Tool::Terraform, "install"), (Tool::Tofu, "lock")] {
            let fixture = MoveFixture::new(old, versions);

            let command = if expected < LOCKED { "lock --allow-downgrade" } else { command };
            let outcome = fixture.run_for_new(command).expect_code(0);

            assert_eq!(fixture.entries("app"), entries_of(fixture.new, &[DNS, NET, FAR], expected));
            let change = format!("{LOCKED} -> {expected}");
            assert_eq!(count_lines(&outcome, &["~ ", &change]), 3, "{outcome}");
        }
    }
}

#[test]
fn move_lowers_no_provider_without_the_option() {
    for versions in [["1.0.0"].as_slice(), &["1.0.0", "2.0.0"]] {
        let fixture = MoveFixture::new(Tool::Terraform, versions);
        let before = fixture.lock_files("app");

        for command in ["install", "lock", "lock acme/dns"] {
            fixture
                .run_for_new(command)
                .expect_failure(exit_code::NOT_FOUND, "1.0.0 would be a downgrade")
                .expect_failure(exit_code::NOT_FOUND, "--allow-downgrade");

            assert_eq!(fixture.lock_files("app"), before, "{command}");
        }
    }
}

#[test]
fn module_that_keeps_its_version_must_keep_its_files() {
    let fixture = MoveFixture::new(Tool::Terraform, &[LOCKED]);
    publish_module_releases(&fixture.target, "far", &[(LOCKED, "# changed")]);
    let before = fixture.lock_files("app");
    let message = "`registry.terraform.io/acme/far/any` 1.1.0 is locked with other files than `registry.opentofu.org` has for it";

    for command in ["install", "lock", "lock --upgrade", "upgrade"] {
        fixture.run_for_new(command).expect_failure(exit_code::VERIFICATION, message);

        assert_eq!(fixture.lock_files("app"), before, "{command}");
    }

    #[cfg(unix)]
    {
        provender_test_support::fixtures::basic::write_program(&fixture.repo, "bin/tofu", "exit 0");
        run_line(&fixture.repo, "exec -- tofu -chdir=app init")
            .expect_failure(exit_code::LOCAL, message);
    }
    assert!(!fixture.repo.cx.work_dir().join("app/.terraform/modules/far").exists());

    fixture.run_for_new("lock --upgrade module.far").expect_code(0);
    assert_eq!(fixture.entries("app"), entries_of(Tool::Tofu, &[DNS, NET, FAR], LOCKED));
}

#[test]
fn other_registry_may_have_other_files_as_long_as_nothing_moves() {
    let fixture = MoveFixture::new(Tool::Terraform, &[LOCKED]);
    publish_module_releases(&fixture.target, "far", &[(LOCKED, "# changed")]);
    let before = fixture.lock_files("app");

    fixture.run("mirror --root app --tool both --to mirror").expect_code(0);
    fixture.run("mirror verify mirror --root app --tool both").expect_code(0);
    run_line(&fixture.repo, "tree -C app --tool tofu").expect_code(0);
    assert_eq!(fixture.lock_files("app"), before);

    // A second call takes the module from the other registry by name.
    let other = call("other", &format!("{}/{FAR}", fixture.new.default_host()));
    fixture.repo.cx.write("app/other.tf", other);
    fixture.run("lock -C app --tool terraform").expect_code(0);

    // The tool's own registry still has to match.
    publish_module_releases(&fixture.repo, "far", &[(LOCKED, "# changed")]);
    fixture
        .run("mirror --root app --tool both --to second")
        .expect_failure(exit_code::VERIFICATION, "has changed since it was locked");
}

#[test]
fn new_registry_may_name_a_repository_for_the_files_of_an_archive() {
    let fixture = MoveFixture::new(Tool::Terraform, &[LOCKED]);
    let repository = tagged_repository(&fixture.repo, "far", &[("main.tf", "")]);
    locate(&fixture.target, FAR, LOCKED, &repository);

    fixture.run_for_new("lock").expect_code(0);

    fixture.run("install -C app --locked").expect_code(0);
}

#[test]
fn denied_version_fails_a_move() {
    for address in [DNS, FAR] {
        let fixture = MoveFixture::new(Tool::Terraform, &ALL_VERSIONS);
        let before = fixture.lock_files("app");
        fixture.repo.cx.write("provender.hcl", format!("deny \"{address}@{LOCKED}\" {{}}\n"));

        let outcome = fixture.run_for_new("lock");

        assert_eq!(count_lines(&outcome, &[address, "denied"]), 1, "{outcome}");
        assert_eq!(fixture.lock_files("app"), before);
    }
}

#[test]
fn upgrade_starts_from_the_version_of_the_other_tool() {
    let fixture = MoveFixture::new(Tool::Terraform, &ALL_VERSIONS);

    let outdated = run_line(&fixture.repo, "outdated -C app --tool tofu").expect_code(0);
    assert_eq!(count_lines(&outdated, &[LOCKED, "1.2.0", "2.0.0"]), 3, "{outdated}");

    let preview = fixture.run_for_new("upgrade --dry-run").expect_code(0);
    assert_eq!(count_lines(&preview, &["would move", "`terraform` to `tofu`"]), 1, "{preview}");

    let outcome = fixture.run_for_new("upgrade").expect_code(0);
    assert_eq!(count_lines(&outcome, &["~ ", "1.1.0 -> 1.2.0"]), 3, "{outcome}");
    assert_eq!(fixture.entries("app"), entries_of(Tool::Tofu, &[DNS, NET, FAR], "1.2.0"));
}

#[test]
fn upgrade_says_that_the_new_registry_lacks_the_version() {
    for version in ["1.0.0", "2.0.0"] {
        let fixture = MoveFixture::new(Tool::Terraform, &[version]);
        let before = fixture.lock_files("app");

        let outcome = fixture.run_for_new("upgrade").expect_code(exit_code::NOT_FOUND);

        assert_eq!(count_lines(&outcome, &["1.1.0 is not available for `tofu`"]), 3, "{outcome}");
        assert_eq!(fixture.lock_files("app"), before);
    }
}

#[test]
fn mirror_for_both_tools_lets_a_move_keep_its_versions() {
    for old in Tool::ALL {
        let fixture = MoveFixture::new(old, &ALL_VERSIONS);

        let outcome = fixture.run("mirror --root app --tool both --to m").expect_code(0);
        assert_eq!(count_lines(&outcome, &["warning"]), 0, "{outcome}");

        // Newer versions in the mirror neither displace the locked ones, nor get selected.
        fixture.run(&format!("mirror {DNS} {NET} {FAR} --tool both --to m")).expect_code(0);
        run_line(&fixture.repo, "mirror prune m --root app --tool both --yes").expect_code(0);
        fixture.run("mirror verify m --root app --tool both").expect_code(0);

        fixture.run_for_new("lock --mirror ../m --offline").expect_code(0);
        assert_eq!(fixture.entries("app"), entries_of(fixture.new, &[DNS, NET, FAR], LOCKED));
    }
}

/// `docs/concepts/projects.md` shows this output.
#[test]
fn move_of_a_repository_lists_its_packages() {
    let fixture = MoveFixture::new(Tool::Terraform, &ALL_VERSIONS);
    fixture.target.registry.publish(&ProviderSpec::new(DNS).version("1.2.0").version("2.0.0"));
    for name in ["main.tf", LOCK_FILE, MODULE_LOCK] {
        fixture.repo.cx.write(&format!("web/{name}"), fixture.repo.cx.read(&format!("app/{name}")));
    }

    let outcome = fixture.run(&format!("lock --recursive --tool tofu --platform {MACOS}"));

    assert_snapshot!(outcome, @r"
    code: 0
    --- stdout
    wrote .terraform.lock.hcl in app, web
    wrote .provender.lock.hcl in app, web
    locked 4 provider packages (5.5 KiB) and 1 module in 2 root modules
    --- stderr
    moving 2 root modules from `terraform` to `tofu` because of `--tool`
    ~ acme/dns 1.1.0 -> 1.2.0 (darwin_arm64, linux_amd64; 2 root modules)
    + hashicorp/net 1.1.0 (darwin_arm64, linux_amd64; 2 root modules)
    + module acme/far/any 1.1.0 (2 calls)
    ");
}

#[test]
fn move_prints_one_line_with_its_cause() {
    let mut fixture = MoveFixture::new(Tool::Terraform, &ALL_VERSIONS);
    fixture.repo.cx.write("other/main.tf", PROVIDERS);
    fixture.copy_lock_file("other");

    fixture.repo.cx.write("provender.hcl", "tool = \"tofu\"\n");
    let outcome = fixture.run("lock --recursive").expect_code(0);
    let line = "moving 2 root modules from `terraform` to `tofu` because of `provender.hcl`";
    assert_eq!(count_lines(&outcome, &["moving"]), 1, "{outcome}");
    assert_eq!(count_lines(&outcome, &[line]), 1, "{outcome}");

    fixture.repo.cx.env("PROVENDER_TOOL", "terraform");
    let outcome = fixture.run("install -C other").expect_code(0);
    let line = "from `tofu` to `terraform` because of `PROVENDER_TOOL`";
    assert_eq!(count_lines(&outcome, &[line]), 1, "{outcome}");
}

#[test]
fn move_warns_once_if_the_project_file_would_undo_it() {
    let fixture = MoveFixture::new(Tool::Terraform, &ALL_VERSIONS);
    fixture.repo.cx.write("other/main.tf", PROVIDERS);
    fixture.copy_lock_file("other");
    fixture.repo.cx.write("provender.hcl", "tool = \"terraform\"\n");

    let outcome = fixture.run("lock --recursive --tool tofu").expect_code(0);

    let warning = "warning: `provender.hcl` still names `terraform`";
    assert_eq!(count_lines(&outcome, &[warning]), 1, "{outcome}");
}

#[test]
fn move_warns_about_lost_platforms() {
    let fixture = MoveFixture::new(Tool::Tofu, &ALL_VERSIONS);
    fixture.run(&format!("lock -C app --platform {MACOS}")).expect_code(0);

    let outcome = fixture.run_for_new("lock").expect_code(0);

    assert_eq!(count_lines(&outcome, &["warning", "lack platforms"]), 1, "{outcome}");
}

#[test]
fn unit_that_cannot_be_read_does_not_move() {
    let fixture = MoveFixture::new(Tool::Terraform, &ALL_VERSIONS);
    fixture.add_unit("${get_env(\"UP\", \"..\")}/module");
    let before = fixture.lock_files("live");

    for command in ["lock", "lock acme/dns", "upgrade"] {
        fixture
            .run(&format!("{command} -C live --tool tofu"))
            .expect_failure(exit_code::DIFFERENCE, "add `--allow-env UP`");

        assert_eq!(fixture.lock_files("live"), before, "{command}");
    }

    // `install` writes no lock file for a unit.
    fixture.run("install -C live --tool tofu").expect_code(0);

    fixture.run("lock -C live --tool tofu --allow-env UP").expect_code(0);
    assert_eq!(fixture.entries("live"), entries_of(Tool::Tofu, &[DNS, NET], LOCKED));
}

#[test]
fn root_module_with_unknown_syntax_does_not_move() {
    let fixture = MoveFixture::new(Tool::Terraform, &ALL_VERSIONS);
    let before = fixture.lock_files("app");
    fixture.repo.cx.write("app/new.tf", "library \"names\" {\n  source = \"acme/names/any\"\n}\n");

    for command in ["install", "lock"] {
        fixture.run_for_new(command).expect_failure(exit_code::DIFFERENCE, "cannot move to `tofu`");

        assert_eq!(fixture.lock_files("app"), before, "{command}");
    }
}

#[test]
fn move_to_terraform_fails_for_a_file_that_only_opentofu_reads() {
    for (file, pair) in
        [("app/more.tofu", "app/more.tf"), ("child/more.tofu.json", "child/more.tf.json")]
    {
        let fixture = MoveFixture::new(Tool::Tofu, &ALL_VERSIONS);
        fixture.repo.cx.write("app/child.tf", call("child", "../child"));
        fixture.repo.cx.write("child/main.tf", "");
        let empty = if file.contains(".json") { "{}" } else { "" };
        fixture.repo.cx.write(file, empty);
        let before = fixture.lock_files("app");

        for command in ["install", "lock", "upgrade"] {
            fixture.run_for_new(command).expect_failure(exit_code::DIFFERENCE, "more.tofu");
            assert_eq!(fixture.lock_files("app"), before, "{command}");
        }

        fixture.repo.cx.write(pair, empty);
        fixture.run_for_new("lock").expect_code(0);
    }
}

#[test]
fn move_to_terraform_names_a_file_if_opentofu_alone_reads_all() {
    let fixture = MoveFixture::new(Tool::Tofu, &ALL_VERSIONS);
    fixture.remove("app/main.tf");
    fixture.repo.cx.write("app/main.tofu", PROVIDERS);

    fixture.run_for_new("lock").expect_failure(exit_code::LOCAL, "only `tofu` reads `main.tofu`");
}

#[test]
fn providers_only_installs_without_a_move_if_modules_are_missing() {
    let fixture = MoveFixture::new(Tool::Terraform, &ALL_VERSIONS);
    let before = fixture.lock_files("app");

    let outcome = fixture.run_for_new("install --providers-only").expect_code(0);

    assert_eq!(fixture.lock_files("app"), before);
    assert_eq!(count_lines(&outcome, &["+ ", LOCKED]), 2, "{outcome}");
    assert_eq!(count_lines(&outcome, &["note", "provender lock"]), 1, "{outcome}");
}

#[test]
fn unit_takes_only_the_versions_from_the_lock_file_of_its_source() {
    // Terragrunt's default is OpenTofu, so the unit needs no option for its first lock file.
    for line in ["lock -C live --tool tofu", "lock -C live"] {
        let fixture = MoveFixture::new(Tool::Terraform, &ALL_VERSIONS);
        fixture.add_unit("../module");
        fixture.repo.cx.write("module/main.tf", "provider \"net\" {}\n");
        fixture.remove(&format!("live/{LOCK_FILE}"));
        fixture.copy_lock_file("module");

        fixture.run(line).expect_code(0);

        assert_eq!(fixture.entries("live"), entries_of(Tool::Tofu, &[NET], LOCKED), "{line}");
        assert_eq!(fixture.entries("module"), entries_of(Tool::Terraform, &[DNS, NET], LOCKED));
        fixture.run("lock -C live --check").expect_code(0);
    }
}

#[test]
fn unit_takes_from_a_remote_source_only_what_its_tool_takes() {
    // OpenTofu takes over the version of `hashicorp/net`, but Terraform takes over none.
    for (old, net) in [(Tool::Terraform, LOCKED), (Tool::Tofu, "2.0.0")] {
        let fixture = MoveFixture::new(old, &ALL_VERSIONS);
        let locks = fixture.repo.cx.read(&format!("app/{LOCK_FILE}"));
        let catalog = fixture.repo.cx.path("catalog");
        create_tagged(&catalog, &[("main.tf", PROVIDERS), (LOCK_FILE, &locks)]);

        let url = Url::from_directory_path(catalog).unwrap();
        fixture
            .repo
            .cx
            .write("live/terragrunt.hcl", unit_with_source(&format!("git::{url}?ref=v1")));

        fixture.run(&format!("lock -C live --tool {}", fixture.new)).expect_code(0);

        let expected =
            [entries_of(fixture.new, &[DNS], "2.0.0"), entries_of(fixture.new, &[NET], net)];
        assert_eq!(fixture.entries("live")[..2], expected.concat());
    }
}

#[test]
fn provider_under_development_moves_too() {
    let mut fixture = MoveFixture::new(Tool::Tofu, &ALL_VERSIONS);
    fixture.configure(&format!(
        "provider_installation {{\n dev_overrides {{\n \"{DNS}\" = \"dev\"\n }}\n direct {{}}\n}}\n"
    ));

    fixture.run_for_new("install").expect_code(0);

    assert_eq!(fixture.entries("app"), entries_of(Tool::Terraform, &[DNS, NET, FAR], LOCKED));
    fixture.run("install -C app --locked").expect_code(0);
}

#[test]
fn header_moves_with_the_module_lock_or_not_at_all() {
    for command in ["install", "lock"] {
        let fixture = MoveFixture::new(Tool::Terraform, &[]);
        fixture.repo.cx.write("app/main.tf", call("far", FAR));
        fixture.run("lock -C app").expect_code(0);

        fixture.run_for_new(command).expect_code(exit_code::NOT_FOUND);
        assert!(fixture.has_header_of(Tool::Terraform, "app"), "{command}");

        publish(&fixture.target, &ALL_VERSIONS);
        fixture.run_for_new(command).expect_code(0);
        assert!(fixture.has_header_of(Tool::Tofu, "app"), "{command}");
        fixture.run("lock -C app --check").expect_code(0);
    }
}

#[test]
fn unused_entry_that_stays_for_a_state_leaves_no_move_open() {
    let fixture = MoveFixture::new(Tool::Terraform, &[LOCKED]);
    fixture.repo.cx.write("app/main.tf", call("far", FAR) + "provider \"net\" {}\n" + BACKEND);
    fixture.run_for_new("lock").expect_code(0);

    // In an open move, the failure of the module would keep the provider from being upgraded.
    fixture.target.registry.publish(&ProviderSpec::new(NET).version(LOCKED).version("1.2.0"));
    fixture.target.registry.route(&format!("/v1/modules/{FAR}/versions"), Reply::status(404));
    let outcome = fixture.run("upgrade -C app").expect_code(exit_code::NOT_FOUND);

    assert_eq!(count_lines(&outcome, &["moving"]), 0, "{outcome}");
    let expected = [
        entries_of(Tool::Tofu, &[NET], "1.2.0"),
        entries_of(Tool::Terraform, &[DNS], LOCKED),
        entries_of(Tool::Tofu, &[FAR], LOCKED),
    ];
    assert_eq!(fixture.entries("app"), expected.concat());
}

#[test]
fn hint_of_a_mirror_for_the_old_tool_leads_to_a_move_that_keeps_the_versions() {
    let fixture = MoveFixture::new(Tool::Terraform, &ALL_VERSIONS);
    fixture.run("mirror --recursive --to m").expect_code(0);
    let line = "lock --recursive --tool tofu --mirror m";

    let outcome = fixture.run(line).expect_code(exit_code::NOT_FOUND);
    let hinted = outcome.stderr.split('`').find_map(|span| span.strip_prefix("provender "));
    run_line(&fixture.repo, hinted.unwrap()).expect_code(0);
    fixture.run(line).expect_code(0);

    let entries = fixture.entries("app");
    let is_kept = |entry: &String| entry.contains("opentofu") && entry.ends_with(LOCKED);
    assert_eq!(entries.iter().filter(|entry| is_kept(entry)).count(), 3, "{entries:?}");
}

#[test]
fn providers_lock_keeps_the_other_tools_entries_unless_the_option_names_the_tool() {
    let mut fixture = MoveFixture::new(Tool::Terraform, &ALL_VERSIONS);
    fixture.repo.cx.write("plain/main.tf", PROVIDERS);
    fixture.copy_lock_file("plain");
    fixture.repo.cx.env("PROVENDER_TOOL", "tofu");
    let [old, new] = [fixture.old, fixture.new].map(|tool| entries_of(tool, &[DNS, NET], LOCKED));

    for line in ["providers lock hashicorp/net -C plain", "providers lock -C plain"] {
        fixture.run(line).expect_code(0);

        let entries = fixture.entries("plain");
        assert!(old.iter().all(|entry| entries.contains(entry)), "{line}: {entries:?}");
    }

    fixture.copy_lock_file("plain");
    fixture.run("providers lock -C plain --tool tofu").expect_code(0);
    assert_eq!(fixture.entries("plain"), new);
}

#[test]
fn move_keeps_the_installed_version_of_a_module_that_is_not_locked() {
    for command in ["lock", "install"] {
        let fixture = MoveFixture::new(Tool::Terraform, &ALL_VERSIONS);
        fixture.run("install -C app").expect_code(0);
        fixture.remove(&format!("app/{MODULE_LOCK}"));

        fixture.run_for_new(command).expect_code(0);
        fixture.run("lock -C app").expect_code(0);

        let expected = entries_of(fixture.new, &[DNS, NET, FAR], LOCKED);
        assert_eq!(fixture.entries("app"), expected, "{command}");
    }
}
