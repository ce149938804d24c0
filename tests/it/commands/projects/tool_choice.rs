//! How a command chooses between `terraform` and `tofu`, and how the choice affects the registry,
//! the lock file and the messages.

use std::fs;

use provender_test_support::fixtures::basic::lock_header;
use provender_test_support::fixtures::names::LINUX;
use provender_test_support::{Outcome, ProviderSpec, TestContext, TestRegistry, exit_code};

/// The registries of both tools, which offer `hashicorp/net`, and a repository that requires it.
struct ToolChoiceFixture {
    cx: TestContext,
    terraform: TestRegistry,
    tofu: TestRegistry,
}

/// The tool whose registry a run used, and whether the run warned that it had assumed the tool.
type Choice = (&'static str, bool);

const TERRAFORM: Choice = ("terraform", false);
const TOFU: Choice = ("tofu", false);
const ASSUMED: Choice = ("terraform", true);

impl ToolChoiceFixture {
    fn new() -> Self {
        let registry = || TestRegistry::new([ProviderSpec::new("hashicorp/net").version("1.0.0")]);
        let terraform = registry();
        let tofu = registry();

        let mut cx = TestContext::new();
        cx.config(
            &[
                terraform.host_block("registry.terraform.io"),
                tofu.host_block("registry.opentofu.org"),
            ]
            .concat(),
        );
        cx.write(".git/HEAD", "");
        cx.write("root/main.tf", REQUIRED);

        Self { cx, terraform, tofu }
    }

    /// Runs a command for `root`, and checks which tool it chose.
    fn check(&self, command: &str, expected: Choice, hints: &str) {
        let arguments = match command {
            "mirror" => vec!["mirror", "--root", "root", "--to", "mirror"],
            _ => vec!["-C", "root", command],
        };
        let arguments = arguments.into_iter().chain(["--platform", LINUX]);
        let outcome = self.cx.run(arguments).expect_code(0);

        let case = format!("{command} with {hints}: {outcome}");
        assert_eq!(self.detected_choice(&outcome), expected, "{case}");
        if command != "mirror" {
            let (tool, _) = expected;
            let header = lock_header(tool);
            assert_eq!(
                self.cx.read(ROOT_LOCK_FILE).lines().next(),
                header.lines().next(),
                "{case}"
            );
        }
    }

    fn detected_choice(&self, outcome: &Outcome) -> Choice {
        let has_requests =
            [&self.terraform, &self.tofu].map(|registry| !registry.request_lines().is_empty());
        let registry = match has_requests {
            [true, false] => "terraform",
            [false, true] => "tofu",
            [false, false] => "neither",
            [true, true] => "both",
        };

        let line = "warning: assuming `terraform`\nhint: for `tofu`, use `--tool tofu` or set `PROVENDER_TOOL=tofu`\n";
        assert_eq!(
            outcome.stderr.matches("assuming").count(),
            outcome.stderr.matches(line).count()
        );
        (registry, outcome.stderr.contains(line))
    }
}

const REQUIRED: &str =
    "terraform {\n  required_providers {\n    net = { source = \"hashicorp/net\" }\n  }\n}\n";

const ROOT_LOCK_FILE: &str = "root/.terraform.lock.hcl";

/// Files of a repository, and the choice that they lead to.
const TOOL_HINTS: &[(&[(&str, &str)], Choice)] = &[
    (&[], ASSUMED),
    (&[("root/more.tofu", "")], TOFU),
    (&[("root/a.tofutest.hcl", "")], TOFU),
    (&[("root/a.tf", "terraform {\n  encryption {}\n}\n")], TOFU),
    (&[("root/a.tf", "language {}\n")], TOFU),
    (&[("root/a.tf", "provider \"net\" {\n  alias    = \"x\"\n  for_each = {}\n}\n")], TOFU),
    (&[("root/a.tf", "terraform {\n  cloud {}\n}\n")], ASSUMED),
    (&[(ROOT_LOCK_FILE, "# This file is maintained automatically by \"tofu init\".\n")], TOFU),
    (&[(".opentofu-version", "1.9.0\n")], TOFU),
    (&[(".terraform-version", "1.9.0\n")], TERRAFORM),
    (&[(".tool-versions", "opentofu 1.9.0\n")], TOFU),
    (&[("mise.toml", "[tools]\nopentofu = \"1.9\"\n")], TOFU),
    (&[(".opentofu-version", ""), (".terraform-version", "")], ASSUMED),
    (&[("root/more.tofu", ""), (".terraform-version", "")], TOFU),
];

#[test]
fn tool_hints_choose_the_registry_and_the_lock_file() {
    for (files, expected) in TOOL_HINTS {
        for command in ["install", "lock", "mirror"] {
            let fixture = ToolChoiceFixture::new();
            for (path, text) in *files {
                fixture.cx.write(path, text);
            }
            fixture.check(command, *expected, &format!("{files:?}"));
        }
    }
}

#[test]
fn lock_files_decide_for_a_whole_repository() {
    for tool in ["terraform", "tofu"] {
        for command in [&["lock", "hashicorp/net"][..], &["mirror", "--to", "mirror"]] {
            let fixture = ToolChoiceFixture::new();
            fixture.cx.write(ROOT_LOCK_FILE, lock_header(tool));

            let arguments = command.iter().chain(&["--recursive", "--platform", LINUX]);
            let outcome = fixture.cx.run(arguments).expect_code(0);
            assert_eq!(fixture.detected_choice(&outcome), (tool, false), "{outcome}");
        }
    }
}

#[test]
fn the_only_installed_tool_is_chosen() {
    for (programs, expected) in [(&["tofu"][..], TOFU), (&["tofu", "terraform"], ASSUMED)] {
        let fixture = ToolChoiceFixture::new();
        for name in programs {
            let name = format!("{name}{}", std::env::consts::EXE_SUFFIX);
            fs::write(fixture.cx.path("bin").join(name), "").expect("the directory is there");
        }
        fixture.check("install", expected, &format!("{programs:?}"));
    }
}

#[test]
fn explicit_tool_wins_over_detection() {
    let mut fixture = ToolChoiceFixture::new();
    fixture.cx.write("root/more.tofu", "");
    fixture.cx.env("PROVENDER_TOOL", "terraform");
    fixture.check("install", TERRAFORM, "a `.tofu` file");
}

#[test]
fn tofu_is_chosen_if_only_its_settings_exist() {
    let mut fixture = ToolChoiceFixture::new();
    let settings = fs::read_to_string(fixture.cx.path("cli.tfrc")).expect("it is written");
    fixture.cx.env_remove("TF_CLI_CONFIG_FILE");
    fs::write(fixture.cx.home().join(".tofurc"), settings).expect("the home is there");

    let outcome = fixture.cx.run(["-C", "root", "install", "--platform", LINUX]).expect_code(0);
    assert_eq!(fixture.detected_choice(&outcome), TOFU, "{outcome}");
}

#[test]
fn irrelevant_tool_assumption_is_not_reported() {
    let mut fixture = ToolChoiceFixture::new();
    let host = "registry.example.test";
    fixture.cx.config(&fixture.terraform.host_block(host));
    fixture.cx.write("root/main.tf", REQUIRED.replace("hashicorp/", &format!("{host}/hashicorp/")));

    let outcome = fixture.cx.run(["-C", "root", "install", "--platform", LINUX]).expect_code(0);
    assert_eq!(fixture.detected_choice(&outcome), TERRAFORM, "{outcome}");
}

#[test]
fn root_modules_without_tool_hints_share_one_tool() {
    let fixture = ToolChoiceFixture::new();
    fixture.cx.write("other/main.tf", REQUIRED);
    let outcome = fixture.cx.run(["install", "--recursive", "--platform", LINUX]).expect_code(0);
    assert_eq!(fixture.detected_choice(&outcome), ASSUMED, "{outcome}");
    assert_eq!(outcome.stderr.matches("assuming").count(), 1, "{outcome}");

    let fixture = ToolChoiceFixture::new();
    fixture.cx.write("other/main.tofu", REQUIRED);
    let outcome = fixture.cx.run(["install", "--recursive", "--platform", LINUX]).expect_code(0);
    assert_eq!(fixture.detected_choice(&outcome), TOFU, "{outcome}");
}

#[test]
fn a_repository_moves_from_one_tool_to_the_other_and_back() {
    let fixture = ToolChoiceFixture::new();
    fixture.cx.write("other/main.tf", REQUIRED);

    for tool in ["terraform", "tofu", "terraform"] {
        let arguments = ["lock", "--recursive", "--platform", LINUX, "--tool", tool];
        fixture.cx.run(arguments).expect_code(0);
        for root in ["root", "other"] {
            let lock_file = fixture.cx.read(&format!("{root}/.terraform.lock.hcl"));
            assert!(lock_file.starts_with(&lock_header(tool)), "{lock_file}");
            assert_eq!(lock_file.matches("provider \"").count(), 1, "{lock_file}");
        }

        // From now on the lock files decide.
        let check = ["install", "--recursive", "--locked", "--platform", LINUX];
        fixture.cx.run(check).expect_code(0);
    }

    let arguments = ["mirror", "--recursive", "--to", "mirror", "--platform", LINUX];
    fixture.cx.run(arguments).expect_code(0);
    let index = "mirror/registry.terraform.io/hashicorp/net/index.json";
    assert!(fixture.cx.read(index).contains("1.0.0"));
}

#[test]
fn one_mirror_serves_both_tools() {
    let fixture = ToolChoiceFixture::new();
    let arguments = ["--to", "mirror", "--platform", LINUX, "--tool", "both"];
    let outcome =
        fixture.cx.run(["mirror", "hashicorp/net"].into_iter().chain(arguments)).expect_code(0);
    assert_eq!(fixture.detected_choice(&outcome), ("both", false), "{outcome}");
    for host in ["registry.terraform.io", "registry.opentofu.org"] {
        let index = format!("mirror/{host}/hashicorp/net/index.json");
        assert!(fixture.cx.read(&index).contains("1.0.0"), "{host}");
    }

    // The lock file of one tool selects the packages of both registries.
    fixture.cx.run(["-C", "root", "lock", "--platform", LINUX]).expect_code(0);
    let lock_file =
        ["mirror", "--lock", "root/.terraform.lock.hcl", "--to", "second", "--tool", "both"];
    fixture.cx.run(lock_file.into_iter().chain(["--platform", LINUX])).expect_code(0);
    assert!(
        fixture.cx.read("second/registry.opentofu.org/hashicorp/net/index.json").contains("1.0.0")
    );

    let outcome = fixture.cx.run(["lock", "--tool", "both"]).expect_code(exit_code::USAGE);
    assert!(outcome.stderr.contains("`--tool both` works only with `mirror`"), "{outcome}");
}
