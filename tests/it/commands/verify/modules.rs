//! `verify` of root modules: the module lock against `.terraform/modules`.

use std::fs;
use std::path::PathBuf;

use insta::assert_snapshot;
use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::{Fixture, required_providers, run_lock};
use provender_test_support::fixtures::names::{HOST, MANIFEST, MODULE_LOCK};
use provender_test_support::fixtures::remote_module::{
    change_archive, locked_value, module_lock, registry_with_remote_module, remote_module_call,
};
use provender_test_support::fixtures::verify::{AfterFix, Damage, run_verify};
use provender_test_support::module::call;
use provender_test_support::repository::{git, git_init};
use provender_test_support::{Outcome, Reply, exit_code, tree};

/// A root module with `far` and, in a module of another registry package, `outer.far`, locked and installed.
fn installed() -> Fixture {
    let fixture = registry_with_remote_module();
    let base = "/v1/modules/acme/outer/any";
    let versions = "{\"modules\":[{\"versions\":[{\"version\":\"2.0.0\"}]}]}";
    fixture.registry.route(&format!("{base}/versions"), Reply::body(versions));
    let location = Reply::status(204).header("X-Terraform-Get", "./module.zip");
    fixture.registry.route(&format!("{base}/2.0.0/download"), location);
    let members = [archive_file("main.tf", &remote_module_call()), archive_file("x/y.tf", "")];
    fixture.registry.route(&format!("{base}/2.0.0/module.zip"), Reply::body(zip(&members)));

    let outer = call("outer", &format!("{HOST}/acme/outer/any"));
    fixture.cx.write("main.tf", remote_module_call() + &outer);

    run_lock(&fixture, &[]).expect_code(0);
    fixture.install(["--locked"]).expect_code(0);
    fixture
}

fn dir(fixture: &Fixture, key: &str) -> PathBuf {
    fixture.cx.work_dir().join(".terraform/modules").join(key)
}

fn edit(fixture: &Fixture, file: &str, from: &str, to: &str) {
    let text = fixture.cx.read(file);
    assert!(text.contains(from), "{from} in {text}");
    fixture.cx.write(file, text.replace(from, to));
}

/// The findings as `KIND KEY`. Repaired findings are in parentheses.
fn findings(outcome: &Outcome) -> Vec<String> {
    let json = outcome.result();
    let findings = json["findings"].as_array().unwrap().iter();
    let word = |finding: &serde_json::Value| {
        let kind = finding["kind"].as_str().unwrap();
        let key = finding["key"].as_str().unwrap_or("-");
        if finding["fixed"] == true { format!("({kind} {key})") } else { format!("{kind} {key}") }
    };
    findings.map(word).collect()
}

const DAMAGES: [Damage; 15] = [
    (
        "file changed",
        |fixture| {
            // Replace the file, because it may be a hard link.
            let main = dir(fixture, "far").join("main.tf");
            fs::remove_file(&main).unwrap();
            fs::write(main, "").unwrap();
        },
        &["mismatch far"],
        exit_code::VERIFICATION,
        AfterFix::Nothing,
    ),
    (
        "file added",
        |fixture| fs::write(dir(fixture, "outer").join("x/z.tf"), "").unwrap(),
        &["mismatch outer"],
        exit_code::VERIFICATION,
        AfterFix::Nothing,
    ),
    (
        "file gone",
        |fixture| fs::remove_file(dir(fixture, "outer.far").join("main.tf")).unwrap(),
        &["mismatch outer.far"],
        exit_code::VERIFICATION,
        AfterFix::Nothing,
    ),
    (
        "hidden file added",
        |fixture| fs::write(dir(fixture, "far").join(".internal.tf"), "").unwrap(),
        &["mismatch far"],
        exit_code::VERIFICATION,
        AfterFix::Nothing,
    ),
    (
        "file in place of which is a link to a copy",
        |fixture| {
            let main = dir(fixture, "far").join("main.tf");
            let copy = fixture.cx.work_dir().join("copy.txt");
            fs::rename(&main, &copy).unwrap();
            std::os::unix::fs::symlink(copy, main).unwrap();
        },
        &["mismatch far"],
        exit_code::VERIFICATION,
        AfterFix::Nothing,
    ),
    (
        "file whose name forges lines of what is hashed",
        |fixture| fs::write(dir(fixture, "far").join("a\nb"), "").unwrap(),
        &["damaged far"],
        exit_code::VERIFICATION,
        AfterFix::Nothing,
    ),
    (
        "package gone",
        |fixture| fs::remove_dir_all(dir(fixture, "outer")).unwrap(),
        &["missing outer"],
        exit_code::DIFFERENCE,
        AfterFix::Nothing,
    ),
    (
        "everything gone",
        |fixture| fs::remove_dir_all(fixture.cx.work_dir().join(".terraform/modules")).unwrap(),
        &["missing far", "missing outer", "missing outer.far"],
        exit_code::DIFFERENCE,
        AfterFix::Nothing,
    ),
    (
        "record of another source",
        |fixture| edit(fixture, MANIFEST, "acme/outer/any", "acme/other/any"),
        &["mismatch outer"],
        exit_code::VERIFICATION,
        AfterFix::Nothing,
    ),
    (
        "record of another version",
        |fixture| edit(fixture, MANIFEST, "2.0.0", "2.0.1"),
        &["mismatch outer"],
        exit_code::VERIFICATION,
        AfterFix::Nothing,
    ),
    (
        "record of another directory",
        |fixture| {
            edit(fixture, MANIFEST, ".terraform/modules/outer\"", ".terraform/modules/far\"");
        },
        &["mismatch outer"],
        exit_code::VERIFICATION,
        AfterFix::Nothing,
    ),
    (
        "call that is not locked, which `install` accepts",
        |fixture| {
            let text =
                fixture.cx.read("main.tf") + &remote_module_call().replace("\"far\"", "\"more\"");
            fixture.cx.write("main.tf", text);
            fixture.install(["--modules-only"]).expect_code(0);
        },
        &[],
        0,
        AfterFix::Nothing,
    ),
    (
        "record that no call uses, which the tools leave lying",
        |fixture| {
            let unused =
                "{\"Modules\":[{\"Key\":\"old\",\"Source\":\"git::https://h/x\",\"Dir\":\"near\"},";
            edit(fixture, MANIFEST, "{\"Modules\":[", unused);
        },
        &[],
        0,
        AfterFix::Nothing,
    ),
    (
        "lock of another hash",
        |fixture| {
            let hash = locked_value(fixture, "hash");
            let none = "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=";
            edit(fixture, MODULE_LOCK, &hash, none);
        },
        &["mismatch far", "mismatch outer.far"],
        exit_code::VERIFICATION,
        AfterFix::All,
    ),
    (
        "lock with a merge conflict",
        |fixture| {
            let text = module_lock(fixture).unwrap();
            fixture.cx.write(MODULE_LOCK, format!("<<<<<<< HEAD\n{text}"));
        },
        &["bad-lock -"],
        1,
        AfterFix::All,
    ),
];

#[test]
fn every_damage_is_found_and_repaired_if_possible() {
    for (name, damage, problems, code, left) in DAMAGES {
        let fixture = installed();
        damage(&fixture);
        let before = module_lock(&fixture);

        let outcome = run_verify(&fixture, &["--json"]);
        assert_eq!(findings(&outcome), problems, "{name}\n{outcome}");
        assert_eq!(outcome.code, code, "{name}\n{outcome}");

        let files = tree::tree_with_digests(&fixture.cx.work_dir());
        assert_eq!(findings(&run_verify(&fixture, &["--json"])), problems, "{name}");
        assert_eq!(tree::tree_with_digests(&fixture.cx.work_dir()), files, "{name}");

        let outcome = run_verify(&fixture, &["--json", "--fix"]);
        let expected: Vec<String> = match left {
            AfterFix::All => problems.iter().map(|&problem| problem.to_owned()).collect(),
            AfterFix::Nothing => problems.iter().map(|problem| format!("({problem})")).collect(),
        };
        assert_eq!(findings(&outcome), expected, "{name}\n{outcome}");
        assert_eq!(module_lock(&fixture), before, "{name}");

        let again = run_verify(&fixture, &[]);
        assert_eq!(again.code == 0, left == AfterFix::Nothing, "{name}\n{again}");
    }
}

#[test]
fn record_of_a_local_call_cannot_lead_through_a_link() {
    let fixture = installed();
    fixture.cx.write("near.tf", call("near", "./near"));
    fixture.cx.write("real/main.tf", "");
    fixture.cx.write(".hidden/beside.tpl", "");
    for (link, target) in [("near", "real"), (".hidden/near", "../real")] {
        std::os::unix::fs::symlink(target, fixture.cx.work_dir().join(link)).unwrap();
    }

    for dir in [".hidden/near", "near"] {
        fixture.install([]).expect_code(0);
        run_verify(&fixture, &[]).expect_code(0);

        edit(&fixture, MANIFEST, "\"Dir\":\"real\"", &format!("\"Dir\":\"{dir}\""));
        assert_eq!(findings(&run_verify(&fixture, &["--json"])), ["mismatch near"], "{dir}");
    }
}

#[test]
fn module_from_a_changed_archive_is_reported_with_both_hashes() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &[]).expect_code(0);
    let expected = locked_value(&fixture, "hash");
    let lock_text = module_lock(&fixture).unwrap();
    change_archive(&fixture);

    // Install without the module lock, as the tools would.
    fs::remove_file(fixture.cx.work_dir().join(MODULE_LOCK)).unwrap();
    fixture.install([]).expect_code(0);
    fixture.cx.write(MODULE_LOCK, &lock_text);

    let json = run_verify(&fixture, &["--json"]).expect_code(exit_code::VERIFICATION).result();
    let got = json["findings"][0]["got"].as_str().unwrap().to_owned();
    assert!(got.starts_with("h1:") && got != expected);
    assert_eq!(
        run_verify(&fixture, &[]).to_string(),
        format!(
            "code: 10
--- stdout
problem   address                             version  platform
mismatch  registry.example.test/acme/far/any  1.0.0    
    module: far
    path: .terraform/modules/far
    got: {got}
    expected: {expected}
    changed main.tf
verified 1 provider package, 1 problem
--- stderr
error: verification found 1 problem

hint: after finding the cause, run `provender verify --fix --platform linux_amd64`
"
        )
        .replace("1.0.0    \n", "1.0.0\n")
    );

    // `--fix` fails, because the registry only has the changed archive.
    let outcome =
        run_verify(&fixture, &["--fix", "--no-cache"]).expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("has changed since it was locked"), "{outcome}");

    let finding = &json["findings"][0];
    assert_eq!(finding["key"], "far");
    assert_eq!(finding["address"], format!("{HOST}/acme/far/any"));
    assert_eq!(finding["version"], "1.0.0");
    assert_eq!(finding["expected"], expected.as_str());
    assert_eq!(json["packages"][1]["kind"], "module");
    assert_eq!(json["packages"][1]["action"], "failed");
}

#[test]
fn root_modules_without_providers_and_trees_are_verified() {
    let fixture = registry_with_remote_module();
    let members = [archive_file("main.tf", "")];
    fixture.registry.route("/v1/modules/acme/far/any/1.0.0/module.zip", Reply::body(zip(&members)));
    fixture.cx.write("a/main.tf", remote_module_call());
    fixture.cx.write("b/main.tf", remote_module_call() + &required_providers([("acme/net", "")]));
    run_lock(&fixture, &["--recursive", "--modules-only"]).expect_code(0);

    let outcome = run_verify(&fixture, &["--chdir", "a"]).expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stderr.contains("nothing is installed"), "{outcome}");

    fixture.install(["--recursive"]).expect_code(0);
    assert_snapshot!(run_verify(&fixture, &["--chdir", "a"]), @"
    code: 0
    --- stdout
    verified 0 provider packages, 1 module, no problems
    --- stderr
    ");
    assert_snapshot!(run_verify(&fixture, &["--recursive"]), @"
    code: 0
    --- stdout
    verified 1 provider package, 1 module, no problems
    --- stderr
    ");

    fs::remove_file(fixture.cx.work_dir().join("a").join(MODULE_LOCK)).unwrap();
    fs::remove_file(fixture.cx.work_dir().join("a/.terraform.lock.hcl")).unwrap_or_default();
    let outcome = run_verify(&fixture, &["--chdir", "a"]).expect_code(0);
    assert!(outcome.stderr.contains("skipped modules"), "{outcome}");
}

#[test]
fn registry_check_names_root_modules_without_a_module_lock() {
    let fixture = registry_with_remote_module();
    let local_call = "module \"inner\" {\n  source = \"./inner\"\n}\n";
    fixture.cx.write("direct/main.tf", remote_module_call());
    fixture.cx.write("indirect/main.tf", local_call);
    fixture.cx.write("indirect/inner/main.tf", remote_module_call());
    fixture.cx.write("local/main.tf", local_call);
    fixture.cx.write("local/inner/main.tf", "");

    let arguments = ["--registry", "--root", "direct", "--root", "indirect", "--root", "local"];
    assert_snapshot!(run_verify(&fixture, &arguments), @"
    code: 0
    --- stdout
    verified 0 provider packages, no problems
    --- stderr
    note: skipped the remote modules of `direct`, `indirect`: there is no module lock
    ");
}

#[test]
fn added_file_is_a_problem_only_if_it_came_with_the_checkout() {
    let fixture = installed();
    let work_dir = fixture.cx.work_dir();
    git_init(&work_dir);
    fixture.cx.write(".terraform/modules/far/data.json", "{}");
    assert_eq!(findings(&run_verify(&fixture, &["--json"]).expect_code(0)), [""; 0]);

    git(&work_dir, &["add", "--force", ".terraform/modules/far/data.json"]);

    let outcome = run_verify(&fixture, &["--json"]).expect_code(exit_code::VERIFICATION);
    assert_eq!(findings(&outcome), ["mismatch far"]);
    assert_eq!(findings(&run_verify(&fixture, &["--json", "--fix"])), ["(mismatch far)"]);
}
