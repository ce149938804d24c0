//! A unit's `tfr://` source is locked for Terraform, but Terragrunt runs `tofu`.

use std::fs;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use provender_foundation::address::Tool;
use provender_test_support::archive::archive_file;
use provender_test_support::fixtures::basic::{Fixture, run_line, write_program};
use provender_test_support::fixtures::module_mirror::{locate, tagged_repository};
use provender_test_support::fixtures::names::MODULE_LOCK;
use provender_test_support::fixtures::real_tool::publish_module_version;
use provender_test_support::fixtures::terragrunt::unit_with_source;
use provender_test_support::repository::{commit_all, git_init};
use provender_test_support::{Outcome, TestRegistry, exit_code};
use sha1::{Digest as _, Sha1};

const SOURCE: &str = "tfr:///acme/far/any";
const REVIEWED: &str = "# reviewed\n";

/// The unit `live`, whose source is locked for Terraform, and a registry for each tool.
struct TwoRegistries {
    /// The repository, with Terraform's registry.
    repo: Fixture,
    of_tofu: TestRegistry,
}

impl TwoRegistries {
    fn new() -> Self {
        let builder = || TestRegistry::builder().service("modules.v1", "/v1/modules/");
        let mut repo = Fixture::from_builder(builder());
        let of_tofu = builder().start();

        let hosts = [(&repo.registry, Tool::Terraform), (&of_tofu, Tool::Tofu)];
        let hosts = hosts.map(|(registry, tool)| registry.host_block(tool.default_host()));
        repo.cx.config(&hosts.concat());
        publish(&repo.registry, REVIEWED);
        publish(&of_tofu, REVIEWED);

        write_program(&repo, "bin/tofu", "echo started");
        repo.cx.write(".git/HEAD", "");
        repo.cx.write("provender.hcl", "tool = \"terraform\"\n");
        repo.cx.write("live/README.md", "of the unit");

        let fixture = Self { repo, of_tofu };
        fixture.require("1.0.0");
        run_line(&fixture.repo, "lock -r --no-cache").expect_code(0);
        fixture
    }

    fn require(&self, version: &str) {
        let source = format!("{SOURCE}?version={version}");
        self.repo.cx.write("live/terragrunt.hcl", unit_with_source(&source));
    }

    /// Writes a new working copy as Terragrunt does, and returns its path. The unit's README
    /// replaces that of the source, so a comparison needs the locked package.
    fn download(&self, version: &str, main: &str) -> String {
        let cx = &self.repo.cx;
        let hash = |text: &str| URL_SAFE_NO_PAD.encode(Sha1::digest(text));
        let dir = format!("live/.terragrunt-cache/{}/{}", hash("live"), hash(SOURCE));
        if cx.work_dir().join(&dir).exists() {
            fs::remove_dir_all(cx.work_dir().join(&dir)).unwrap();
        }

        cx.write(&format!("{dir}/.terragrunt-source-version"), hash(&format!("version={version}")));
        cx.write(&format!("{dir}/main.tf"), main);
        for name in ["terragrunt.hcl", "README.md"] {
            cx.write(&format!("{dir}/{name}"), cx.read(&format!("live/{name}")));
        }
        dir
    }

    fn plan(&self, option: &str, dir: &str) -> Outcome {
        run_line(&self.repo, &format!("exec {option} -- tofu -chdir={dir} plan"))
    }

    /// Checks that the locked files are planned without a message, and that others are not.
    #[track_caller]
    fn assert_is_compared(&self, option: &str) {
        let outcome = self.plan(option, &self.download("1.0.0", REVIEWED)).expect_code(0);
        assert_eq!((&*outcome.stdout, &*outcome.stderr), ("started\n", ""), "{option}");

        let outcome = self.plan(option, &self.download("1.0.0", "# swapped\n"));
        let outcome = outcome.expect_failure(exit_code::TOOL_ERROR, "downloaded another source");
        assert_eq!(outcome.stdout, "");
    }
}

fn publish(registry: &TestRegistry, main: &str) {
    let files = [archive_file("main.tf", main), archive_file("README.md", "of the source")];
    publish_module_version(registry, "acme/far/any", "1.0.0", &files);
}

#[test]
fn moved_release_is_not_planned() {
    let fixture = TwoRegistries::new();
    fixture.assert_is_compared("--no-cache");

    // An added data file stops the tool only because the registry that Terragrunt asks has moved.
    let dir = fixture.download("1.0.0", REVIEWED);
    fixture.repo.cx.write(&format!("{dir}/data.txt"), "");
    publish(&fixture.of_tofu, "# swapped\n");

    fixture.plan("--no-cache", &dir).expect_failure(exit_code::TOOL_ERROR, "another source");
}

#[test]
fn source_is_compared_offline_and_with_the_mirror_of_either_tool() {
    let fixture = TwoRegistries::new();
    run_line(&fixture.repo, "install -r").expect_code(0);
    fixture.assert_is_compared("--offline");

    for tool in Tool::ALL {
        let line = format!("mirror acme/far/any@1.0.0 --tool {tool} --to ../{tool}");
        run_line(&fixture.repo, &line).expect_code(0);

        let outcome = fixture
            .plan(&format!("--no-cache --mirror=../{tool}"), &fixture.download("1.0.0", REVIEWED));
        assert_eq!(outcome.expect_code(0).stderr, "", "{tool}");
    }
}

/// The registries may name different repositories for one release, as they may for a `module` call.
#[test]
fn same_files_may_come_from_another_commit() {
    let fixture = TwoRegistries::new();
    let files = [("main.tf", REVIEWED), ("README.md", "of the source")];
    let repository = tagged_repository(&fixture.repo, "far", &files);
    locate(&fixture.repo, "acme/far/any", "1.0.0", &repository);
    fs::remove_file(fixture.repo.cx.work_dir().join("live").join(MODULE_LOCK)).unwrap();
    run_line(&fixture.repo, "lock -r").expect_code(0);
    assert!(fixture.repo.cx.read(&format!("live/{MODULE_LOCK}")).contains("commit"));

    let dir = fixture.download("1.0.0", REVIEWED);
    let clone = fixture.repo.cx.work_dir().join(&dir);
    git_init(&clone);
    commit_all(&clone, "another commit");

    assert_eq!(fixture.plan("--no-cache", &dir).expect_code(0).stderr, "");
}

#[test]
fn entry_for_another_version_does_not_bind() {
    let fixture = TwoRegistries::new();
    fixture.require("0.1.0");

    let outcome = fixture.plan("--no-cache", &fixture.download("0.1.0", "# older\n"));

    assert!(outcome.expect_code(0).stderr.contains("the unit's source runs unlocked"));
}
