//! `install` for the modules of a root module.

use insta::assert_snapshot;
use provender_foundation::fs::to_slash_string;
use provender_test_support::Reply;
use provender_test_support::archive::{archive_file, zip};
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::required_providers;
use provender_test_support::fixtures::names::{HOST, MANIFEST};
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::module::call;
use provender_test_support::repository::git;

#[test]
fn modules_and_their_providers_are_installed() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());

    assert_snapshot!(fixture.install(["-j1"]), @"
    code: 0
    --- stdout
    wrote .terraform.lock.hcl
    installed 1 provider and 1 module in [TIME]
    --- stderr
    note: some modules are not locked; `provender lock` locks them
    + registry.example.test/acme/net 1.0.0
    + module far from registry.example.test/acme/far/any 1.0.0
    ");

    let expected = "{\"Modules\":[{\"Key\":\"\",\"Source\":\"\",\"Dir\":\".\"},{\"Key\":\"far\",\"Source\":\"registry.example.test/acme/far/any\",\"Version\":\"1.0.0\",\"Dir\":\".terraform/modules/far\"}]}";
    assert_eq!(fixture.cx.read(MANIFEST), expected);
    assert!(fixture.lock_file().unwrap().contains("acme/net"));

    fixture.registry.clear_requests();
    assert_snapshot!(fixture.install(["--offline"]), @"
    code: 0
    --- stdout
    kept 1 provider and 1 module in [TIME]
    --- stderr
    ");

    let json = fixture.install(["--json", "--upgrade"]).expect_code(0).result();
    let packages = json["packages"].as_array().unwrap().iter();
    let modules = packages.filter(|package| package["kind"] == "module").collect::<Vec<_>>();
    assert_eq!(modules[0]["key"], "far");
    assert_eq!(modules[0]["action"], "installed");
    assert_eq!(modules[0]["version"], "1.0.0");
}

#[test]
fn unlocked_modules_of_all_root_modules_cause_one_note() {
    let fixture = registry_with_remote_module();
    for dir in ["a", "b", "unit"] {
        fixture.cx.write(&format!("{dir}/main.tf"), remote_module_call());
        fixture.backend_in(dir);
    }
    fixture.cx.write("unit/terragrunt.hcl", "");

    let outcome = fixture.install(["--recursive"]).expect_code(0);
    let note = "`provender lock --recursive`";
    assert_eq!(outcome.stderr.matches(note).count(), 1, "{outcome}");

    let outcome = fixture.install(["--root", "unit"]).expect_code(0);
    assert!(outcome.stderr.contains("`provender lock --root unit`"), "{outcome}");

    fixture.run(["lock", "--recursive", "--modules-only"]).expect_code(0);
    let outcome = fixture.install(["--recursive"]).expect_code(0);
    assert!(!outcome.stderr.contains("not locked"), "{outcome}");
}

#[test]
fn failed_module_does_not_stop_the_others() {
    let fixture = registry_with_remote_module();
    let git = "git::https://localhost:1/x.git?ref=--upload-pack=evil";
    let calls = remote_module_call()
        + &call("mercurial", "hg::https://hg.example.test/x")
        + &call("option", git);
    fixture.cx.write("main.tf", calls);

    assert_snapshot!(fixture.install(["-j1"]), @"
    code: 1
    --- stdout
    installed 1 module in [TIME], 2 failures
    --- stderr
    + module far from registry.example.test/acme/far/any 1.0.0
    error: cannot install module `mercurial` (main.tf:4)
      caused by: `hg` sources are not supported yet
    hint: convert the repository to git, or install this module with `terraform` or `tofu`

    error: cannot install module `option` (main.tf:7)
      caused by: refused the git source: its ref starts with `-`
    ");

    assert_eq!(fixture.lock_file(), None);
    assert!(!fixture.cx.read(MANIFEST).contains("mercurial"));
}

#[test]
fn providers_and_modules_can_be_installed_separately() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call() + &required_providers([("acme/dns", "")]));

    assert_snapshot!(fixture.install(["--providers-only"]), @"
    code: 0
    --- stdout
    wrote .terraform.lock.hcl
    installed 1 provider in [TIME]
    --- stderr
    warning: modules are not installed (`far`), so providers that only they require are left out
    + registry.example.test/acme/dns 1.0.0
    ");
    assert!(!fixture.cx.work_dir().join(MANIFEST).exists());

    let lock = fixture.lock_file();
    assert_snapshot!(fixture.install(["--modules-only"]), @"
    code: 0
    --- stdout
    installed 1 module in [TIME]
    --- stderr
    note: some modules are not locked; `provender lock` locks them
    + module far from registry.example.test/acme/far/any 1.0.0
    ");
    assert_eq!(fixture.lock_file(), lock);

    fixture.install(["--providers-only"]).expect_code(0);
    assert!(fixture.lock_file().unwrap().contains("acme/net"));
    fixture
        .install(["--providers-only", "--modules-only"])
        .expect_failure(exit_code::USAGE, "cannot be used with '--modules-only'");
}

#[test]
fn refuses_a_location_on_the_local_disk() {
    let fixture = registry_with_remote_module();
    let secret = fixture.cx.write("secret.zip", zip(&[archive_file("main.tf", "")]));
    let secret = to_slash_string(&secret);

    for location in [format!("file://{secret}"), format!("git::{secret}")] {
        let reply = Reply::status(204).header("X-Terraform-Get", &location);
        fixture.registry.route("/v1/modules/acme/far/any/1.0.0/download", reply);
        fixture.cx.write("main.tf", remote_module_call());
        let outcome = fixture.install(["--modules-only"]).expect_code(exit_code::REMOTE);
        assert!(outcome.stderr.contains("it is a path on this machine"), "{outcome}");
    }

    assert!(!fixture.cx.work_dir().join(".terraform/modules/far").exists());
}

#[test]
fn rejects_archives_with_path_traversal_and_leaves_nothing() {
    let fixture = registry_with_remote_module();
    let archive = zip(&[archive_file("main.tf", ""), archive_file("../evil.tf", "")]);
    fixture.registry.route("/v1/modules/acme/far/any/1.0.0/module.zip", Reply::body(archive));
    fixture.cx.write("main.tf", remote_module_call());

    let outcome = fixture.install(["--modules-only"]).expect_code(exit_code::VERIFICATION);

    assert!(outcome.stderr.contains("leads out of its directory"), "{outcome}");
    assert!(!fixture.cx.work_dir().join(".terraform/modules/far").exists());
    assert!(!fixture.cx.work_dir().join(".terraform/modules/evil.tf").exists());
}

#[test]
fn repository_is_cloned_at_its_ref_without_password_prompts() {
    let fixture = registry_with_remote_module();
    let dir = fixture.cx.path("repository");
    std::fs::create_dir_all(&dir).unwrap();
    let git = |arguments: &[&str]| git(&dir, arguments);

    git(&["init", "--quiet", "--initial-branch=main"]);
    for (content, tag) in [("# one\n", "v1"), ("# two\n", "v2")] {
        std::fs::write(dir.join("main.tf"), content).unwrap();
        git(&["add", "."]);
        git(&["commit", "--quiet", "-m", tag]);
        git(&["tag", tag]);
    }
    git(&["branch", "feature/x", "v1"]);

    let url = format!("git::file://{}", dir.display());
    let calls = [
        ("tag", "?ref=v1"),
        ("head", ""),
        ("branch", "?ref=feature/x"),
        ("shallow", "?ref=v1&depth=1"),
    ];
    let calls: String =
        calls.iter().map(|(name, query)| call(name, &format!("{url}{query}"))).collect();
    fixture.cx.write("main.tf", calls + &call("gone", &format!("{url}-nope")));

    let outcome = fixture.install(["--modules-only"]).expect_code(exit_code::NOT_FOUND);

    assert!(outcome.stderr.contains("there is no git repository at"), "{outcome}");
    for (name, content) in
        [("tag", "# one\n"), ("head", "# two\n"), ("branch", "# one\n"), ("shallow", "# one\n")]
    {
        assert_eq!(
            fixture.cx.read(&format!(".terraform/modules/{name}/main.tf")),
            content,
            "{name}"
        );
    }
    let clone = fixture.cx.work_dir().join(".terraform/modules/shallow/.git");
    assert!(!clone.exists());
}

#[test]
fn each_use_of_a_local_directory_is_a_link() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("../elsewhere/main.tf", "");
    let dir = fixture.cx.path("elsewhere");
    let calls = call("a", &dir.display().to_string()) + &call("b", &dir.display().to_string());
    fixture.cx.write("main.tf", calls);

    fixture.install(["--modules-only", "--offline"]).expect_code(0);
    let modules = fixture.cx.work_dir().join(".terraform/modules");
    assert!(modules.join("a").is_symlink() && modules.join("b").is_symlink());
    assert!(modules.join("b/main.tf").is_file());

    fixture.install(["--modules-only", "--upgrade"]).expect_code(0);
    assert!(dir.join("main.tf").is_file());
}

#[test]
fn broken_manifest_is_an_error_with_a_hint() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    let record = r#"{"Key":"a","Dir":"a"}"#;
    fixture.cx.write(MANIFEST, format!(r#"{{"Modules":[{record},{record}]}}"#));

    assert_snapshot!(fixture.install([]), @"
    code: 1
    --- stdout
    --- stderr
    error: cannot parse the module manifest `.terraform/modules/modules.json`
      caused by: module `a` is listed twice

    hint: delete the file; it is recreated from the configuration
    ");
}

#[test]
fn versions_of_modules_are_listed_with_the_newest_first() {
    let fixture = registry_with_remote_module();
    let far = format!("{HOST}/acme/far/any");
    assert_snapshot!(fixture.run(["versions", &far]), @"
    code: 0
    --- stdout
    version
    2.0.0-rc1
    1.0.0
    0.9.0
    --- stderr
    ");

    let json = fixture.run(["versions", "--json", &format!("{far}@~>0")]).expect_code(0).result();
    assert_eq!(json["versions"][0]["version"], "1.0.0");
    fixture
        .run(["versions", &format!("{far}@>=3")])
        .expect_failure(exit_code::NOT_FOUND, "matches `>=3`");
    fixture
        .run(["versions", "--offline", &far])
        .expect_failure(exit_code::NOT_FOUND, "`--offline` forbids");
}

#[test]
fn override_with_a_null_version_installs_a_local_copy_and_keeps_the_lock() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call().replace('}', "  version = \"1.0.0\"\n}"));
    fixture.run(["lock", "--modules-only"]).expect_code(0);
    fixture.install([]).expect_code(0);
    let locked = fixture.cx.read(".provender.lock.hcl");

    fixture.cx.write("fork/main.tf", "");
    fixture.cx.write("dev_override.tf", call("far", "./fork").replace('}', "  version = null\n}"));
    fixture.install([]).expect_code(0);

    assert!(fixture.cx.read(MANIFEST).contains(r#""Source":"./fork","Dir":"fork""#));
    for line in ["lock", "lock --check", "install --locked", "verify --registry"] {
        let outcome = fixture.cx.run(line.split(' ')).expect_code(0);
        assert!(outcome.stderr.contains("`dev_override.tf` replaces module `far`"), "{outcome}");
    }
    assert_eq!(fixture.cx.read(".provender.lock.hcl"), locked);

    fixture.run(["lock", "--prune"]).expect_code(0);
    assert!(!fixture.cx.read(".provender.lock.hcl").contains("acme/far"));
}
