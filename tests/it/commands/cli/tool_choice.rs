//! Which tool a command works for, and where that shows: the registry, the lock file, the messages.

use std::fs;

use crate::support::{Outcome, ProviderSpec, TestContext, TestRegistry};

use crate::commands::scene::{LINUX, lock_header};

/// The registries of both tools, which offer `hashicorp/net`, and a repository that requires it.
struct Scene {
    cx: TestContext,
    terraform: TestRegistry,
    tofu: TestRegistry,
}

/// What a run showed of its tool: the registry that was asked, and whether a line said what was assumed.
type Choice = (&'static str, bool);

const TERRAFORM: Choice = ("terraform", false);
const TOFU: Choice = ("tofu", false);
const ASSUMED: Choice = ("terraform", true);

impl Scene {
    fn new() -> Self {
        let registry = || TestRegistry::of([ProviderSpec::new("hashicorp/net").version("1.0.0")]);
        let (terraform, tofu) = (registry(), registry());
        let mut cx = TestContext::new(env!("CARGO_BIN_EXE_provender"));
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

    /// Runs a command for `root`, and looks which tool it was for.
    fn check(&self, command: &str, expected: Choice, signs: &str) {
        let arguments = match command {
            "mirror" => vec!["mirror", "--root", "root", "--to", "mirror"],
            _ => vec!["-C", "root", command],
        };
        let arguments = arguments.into_iter().chain(["--platform", LINUX]);
        let outcome = self.cx.run(arguments).expect_code(0);
        let case = format!("{command} with {signs}: {outcome}");
        assert_eq!(self.choice_of(&outcome), expected, "{case}");
        if command != "mirror" {
            let header = lock_header(expected.0);
            assert!(self.cx.read(LOCK_FILE).starts_with(&header), "{case}");
        }
    }

    fn choice_of(&self, outcome: &Outcome) -> Choice {
        let asked =
            [&self.terraform, &self.tofu].map(|registry| !registry.request_lines().is_empty());
        let registry = match asked {
            [true, false] => "terraform",
            [false, true] => "tofu",
            [false, false] => "neither",
            [true, true] => "both",
        };
        let line = "warning: assuming `terraform`; for `tofu`, use `--tool tofu` or set `PROVENDER_TOOL=tofu`\n";
        assert_eq!(
            outcome.stderr.matches("assuming").count(),
            outcome.stderr.matches(line).count()
        );
        (registry, outcome.stderr.contains(line))
    }
}

const REQUIRED: &str =
    "terraform {\n  required_providers {\n    net = { source = \"hashicorp/net\" }\n  }\n}\n";

const LOCK_FILE: &str = "root/.terraform.lock.hcl";

/// Files of a repository, and the choice that they lead to.
const SIGNS: &[(&[(&str, &str)], Choice)] = &[
    (&[], ASSUMED),
    (&[("root/more.tofu", "")], TOFU),
    (&[("root/a.tofutest.hcl", "")], TOFU),
    (&[("root/a.tf", "terraform {\n  encryption {}\n}\n")], TOFU),
    (&[("root/a.tf", "language {}\n")], TOFU),
    (&[("root/a.tf", "provider \"net\" {\n  alias    = \"x\"\n  for_each = {}\n}\n")], TOFU),
    (&[("root/a.tf", "terraform {\n  cloud {}\n}\n")], TERRAFORM),
    (&[(LOCK_FILE, "# This file is maintained automatically by \"tofu init\".\n")], TOFU),
    (&[(".opentofu-version", "1.9.0\n")], TOFU),
    (&[(".terraform-version", "1.9.0\n")], TERRAFORM),
    (&[(".tool-versions", "opentofu 1.9.0\n")], TOFU),
    (&[("mise.toml", "[tools]\nopentofu = \"1.9\"\n")], TOFU),
    (&[(".opentofu-version", ""), (".terraform-version", "")], ASSUMED),
    (&[("root/more.tofu", ""), (".terraform-version", "")], TOFU),
];

#[test]
fn signs_choose_the_registry_and_the_lock_file() {
    for (files, expected) in SIGNS {
        for command in ["install", "lock", "mirror"] {
            let scene = Scene::new();
            for (path, text) in *files {
                scene.cx.write(path, text);
            }
            scene.check(command, *expected, &format!("{files:?}"));
        }
    }
}

#[test]
fn lock_files_decide_for_a_whole_repository() {
    for tool in ["terraform", "tofu"] {
        for command in [&["lock", "hashicorp/net"][..], &["mirror", "--to", "mirror"]] {
            let scene = Scene::new();
            scene.cx.write(LOCK_FILE, lock_header(tool));
            let arguments = command.iter().chain(&["--recursive", "--platform", LINUX]);
            let outcome = scene.cx.run(arguments).expect_code(0);
            assert_eq!(scene.choice_of(&outcome), (tool, false), "{outcome}");
        }
    }
}

#[test]
fn a_program_that_is_installed_alone_is_a_sign() {
    for (programs, expected) in [(&["tofu"][..], TOFU), (&["tofu", "terraform"], ASSUMED)] {
        let scene = Scene::new();
        for name in programs {
            let name = format!("{name}{}", std::env::consts::EXE_SUFFIX);
            fs::write(scene.cx.path("bin").join(name), "").expect("the directory is there");
        }
        scene.check("install", expected, &format!("{programs:?}"));
    }
}

#[test]
fn the_user_has_the_last_word() {
    let mut scene = Scene::new();
    scene.cx.write("root/more.tofu", "");
    scene.cx.env("PROVENDER_TOOL", "terraform");
    scene.check("install", TERRAFORM, "a `.tofu` file");
}

#[test]
fn settings_of_tofu_alone_are_a_sign() {
    let mut scene = Scene::new();
    let settings = fs::read_to_string(scene.cx.path("cli.tfrc")).expect("it is written");
    scene.cx.env_remove("TF_CLI_CONFIG_FILE");
    fs::write(scene.cx.home().join(".tofurc"), settings).expect("the home is there");
    let outcome = scene.cx.run(["-C", "root", "install", "--platform", LINUX]).expect_code(0);
    assert_eq!(scene.choice_of(&outcome), TOFU, "{outcome}");
}

#[test]
fn an_assumption_that_matters_to_nothing_is_not_mentioned() {
    let mut scene = Scene::new();
    let host = "registry.example.test";
    scene.cx.config(&scene.terraform.host_block(host));
    scene.cx.write("root/main.tf", REQUIRED.replace("hashicorp/", &format!("{host}/hashicorp/")));
    let outcome = scene.cx.run(["-C", "root", "install", "--platform", LINUX]).expect_code(0);
    assert_eq!(scene.choice_of(&outcome), TERRAFORM, "{outcome}");
}

#[test]
fn a_repository_gets_one_tool_where_its_roots_say_nothing() {
    let scene = Scene::new();
    scene.cx.write("other/main.tf", REQUIRED);
    let outcome = scene.cx.run(["install", "--recursive", "--platform", LINUX]).expect_code(0);
    assert_eq!(scene.choice_of(&outcome), ASSUMED, "{outcome}");
    assert_eq!(outcome.stderr.matches("assuming").count(), 1, "{outcome}");
    let scene = Scene::new();
    scene.cx.write("other/main.tofu", REQUIRED);
    let outcome = scene.cx.run(["install", "--recursive", "--platform", LINUX]).expect_code(0);
    assert_eq!(scene.choice_of(&outcome), TOFU, "{outcome}");
}

#[test]
fn a_repository_moves_from_one_tool_to_the_other_and_back() {
    let scene = Scene::new();
    scene.cx.write("other/main.tf", REQUIRED);
    for tool in ["terraform", "tofu", "terraform"] {
        let arguments = ["lock", "--recursive", "--platform", LINUX, "--tool", tool];
        scene.cx.run(arguments).expect_code(0);
        for root in ["root", "other"] {
            let lock_file = scene.cx.read(&format!("{root}/.terraform.lock.hcl"));
            assert!(lock_file.starts_with(&lock_header(tool)), "{lock_file}");
            assert_eq!(lock_file.matches("provider \"").count(), 1, "{lock_file}");
        }
        // From now on the lock files decide.
        let check = ["install", "--recursive", "--locked", "--platform", LINUX];
        scene.cx.run(check).expect_code(0);
    }
    let arguments = ["mirror", "--recursive", "--to", "mirror", "--platform", LINUX];
    scene.cx.run(arguments).expect_code(0);
    let index = "mirror/registry.terraform.io/hashicorp/net/index.json";
    assert!(scene.cx.read(index).contains("1.0.0"));
}

#[test]
fn one_mirror_serves_both_tools() {
    let scene = Scene::new();
    let arguments =
        ["--to", "mirror", "--platform", LINUX, "--tool", "both", "--served-at", "https://m.test/"];
    let outcome =
        scene.cx.run(["mirror", "hashicorp/net"].into_iter().chain(arguments)).expect_code(0);
    assert_eq!(scene.choice_of(&outcome), ("both", false), "{outcome}");
    for host in ["registry.terraform.io", "registry.opentofu.org"] {
        let index = format!("mirror/{host}/hashicorp/net/index.json");
        assert!(scene.cx.read(&index).contains("1.0.0"), "{host}");
    }
    assert!(
        scene.cx.read("mirror/README.md").contains("This mirror is for `terraform` and `tofu`.\n")
    );
    assert!(
        scene
            .cx
            .read("mirror/client/terraform.rc")
            .starts_with("# CLI configuration of `terraform` and `tofu` ")
    );
    // A lock file of one of them stands for both.
    scene.cx.run(["-C", "root", "lock", "--platform", LINUX]).expect_code(0);
    let lock_file =
        ["mirror", "--lock", "root/.terraform.lock.hcl", "--to", "second", "--tool", "both"];
    scene.cx.run(lock_file.into_iter().chain(["--platform", LINUX])).expect_code(0);
    assert!(
        scene.cx.read("second/registry.opentofu.org/hashicorp/net/index.json").contains("1.0.0")
    );
    let outcome = scene.cx.run(["lock", "--tool", "both"]).expect_code(2);
    assert!(outcome.stderr.contains("`--tool both` works only with `mirror`"), "{outcome}");
}

#[test]
fn a_mirror_says_which_tool_it_is_for() {
    let scene = Scene::new();
    let arguments =
        ["mirror", "hashicorp/net", "--to", "mirror", "--platform", LINUX, "--tool", "terraform"];
    scene.cx.run(arguments.into_iter().chain(["--served-at", "https://m.test/"])).expect_code(0);
    let readme = scene.cx.read("mirror/README.md");
    assert!(readme.contains("This mirror is for `terraform`. `tofu` looks up addresses without a host on `registry.opentofu.org`"), "{readme}");
}
