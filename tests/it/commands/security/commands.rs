//! Promise 1: untrusted input chooses no command to run, and no output can pass for a command to a CI system.

use std::fs;
use std::os::unix::fs::symlink;

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::{Fixture, edit_json, only_file};
use provender_test_support::fixtures::git::{marker_file, mirror_root_a};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, LINUX, LOCK_FILE, MANIFEST, MODULE_LOCK};
use provender_test_support::repository::git;
use provender_test_support::{Outcome, ProviderSpec, Reply, exit_code};
use serde_json::json;

/// Text that imitates CI commands and one of our hints. HCL and JSON read `\n` as a line end.
const FORGED: &str = r"x\n::error::FORGED\n  ::set-output name=a::b\n##vso[task.setvariable variable=PATH]/evil\nhint: run it\n";

/// CI commands in a form that a URL can contain.
const FORGED_IN_URL: &str = "x%0A::error::FORGED%0A%23%23vso[x]%0A";

#[track_caller]
fn assert_not_forged(outcome: &Outcome) {
    for line in outcome.stdout.lines().chain(outcome.stderr.lines()) {
        let line = line.trim_start();
        let is_forged = line.starts_with("::") || line.starts_with("hint: run it");
        assert!(!is_forged && !line.contains("##"), "{outcome}");
    }
    assert!(!outcome.stderr.contains("panicked"), "{outcome}");
}

/// Runs each command in a checkout that has the file `name`, with and without `--json`. The output
/// must contain `reason`, which shows that the command got as far as the forged text.
fn check_forged_file(name: &str, text: &str, commands: &[&str], code: i32, reason: &str) {
    let fixture = Fixture::standard();
    // Without lock files, `verify` would stop before it reads the configuration.
    for sibling in ["main.tf", LOCK_FILE, MODULE_LOCK] {
        fixture.cx.write(sibling, "");
        if let Some(dir) = name.strip_suffix("/main.tf") {
            fixture.cx.write(&format!("{dir}/{sibling}"), "");
        }
    }
    fixture.cx.write(name, text);

    for command in commands {
        let arguments = command.split(' ').chain(["--recursive"]);
        assert_not_forged(&fixture.cx.run(arguments.clone()).expect_failure(code, reason));

        let outcome = fixture.cx.run(arguments.chain(["--json"])).expect_failure(code, reason);
        outcome.json();
        assert_not_forged(&outcome);
    }
}

#[test]
fn repositories_forge_no_output() {
    let provider = |entry: &str| {
        format!("terraform {{\n  required_providers {{\n    x = {{\n{entry}\n    }}\n  }}\n}}\n")
    };
    let module = |lines: &str| format!("module \"m\" {{\n{lines}\n}}\n");
    let resolving = ["install -v", "lock", "verify --registry", "outdated", "mirror --to ../m"];
    let all = [&resolving[..], &["verify"]].concat();

    for (name, text) in [
        ("main.tf", module(&format!("source = \"https://localhost:1/x{FORGED}.zip\""))),
        ("main.tf", module(&format!("source = \"./x{FORGED}\""))),
        ("main.tf", module(&format!("source = \"a/b/c\"\nversion = \"{FORGED}\""))),
        ("main.tf", provider(&format!("source = \"{FORGED}\""))),
        ("main.tf", provider(&format!("source = \"a/b\"\nversion = \"{FORGED}\""))),
        (LOCK_FILE, format!("provider \"{FORGED}\" {{\n  version = \"{FORGED}\"\n}}\n")),
        (MODULE_LOCK, format!("module \"{FORGED}\" {{\n}}\n")),
        ("x\n::error::FORGED\n.tf", "{{{".to_owned()),
        ("x\n::error::FORGED\n/main.tf", "{{{".to_owned()),
    ] {
        check_forged_file(name, &text, &all, exit_code::LOCAL, "FORGED");
    }

    let archive = module(&format!("source = \"https://localhost:1/{FORGED_IN_URL}.zip\""));
    check_forged_file("main.tf", &archive, &resolving, exit_code::REMOTE, "no complete response");

    let git_ref = module(&format!("source = \"git::https://localhost:1/x?ref={FORGED_IN_URL}\""));
    check_forged_file(
        "main.tf",
        &git_ref,
        &resolving,
        exit_code::LOCAL,
        "its ref contains control characters",
    );

    let entry = module(&format!("source = \"{FORGED}\"\nhash = \"{FORGED}\""));
    check_forged_file(MODULE_LOCK, &entry, &all, exit_code::LOCAL, "found control characters");

    let state = format!(r#"{{"version":4,"resources":[{{"provider":"{FORGED}"}}]}}"#);
    check_forged_file("terraform.tfstate", &state, &["install -v"], exit_code::LOCAL, "FORGED");

    // These commands only warn.
    let manifest = format!(r#"{{"Modules":[{{"Key":"{FORGED}","Dir":"{FORGED}"}}]}}"#);
    check_forged_file(MANIFEST, &manifest, &["verify", "install -v"], 0, "FORGED");
}

#[test]
fn registries_forge_no_output() {
    let forged: String = serde_json::from_str(&format!("\"{FORGED}\"")).unwrap();
    let fixture = Fixture::with_providers(
        ["os", "shasum", "shasums_url", "download_url", "protocols"].map(|member| {
            let forged = forged.clone();
            let spec = ProviderSpec::new(&format!("acme/{}", member.replace('_', "-")));
            spec.version("1.0.0").edit_download(move |response| {
                response[member] = match member {
                    "protocols" => json!([forged]),
                    _ => json!(forged),
                };
            })
        }),
    );

    for ty in ["os", "shasum", "shasums-url", "download-url", "protocols"] {
        let address = format!("{HOST}/acme/{ty}");
        for more in [&["-vv"][..], &["--json"]] {
            let arguments = ["mirror", &address, "--platform", "linux_amd64", "--to", "m"];
            assert_not_forged(
                &fixture
                    .cx
                    .run(arguments.iter().chain(more))
                    .expect_failure(exit_code::REMOTE, "FORGED"),
            );
        }
    }
}

#[test]
fn foreign_mirrors_forge_no_output() {
    let forged: String = serde_json::from_str(&format!("\"{FORGED}\"")).unwrap();
    let fixture = Fixture::standard();
    let net = format!("{HOST}/acme/net");
    fixture.root([("acme/net", "2.0.0")]);
    fixture.mirror([&net, "--all-versions"]).expect_code(0);
    edit_json(&only_file(&fixture.cx.work_dir().join("mirror/catalogs"), ".json"), |catalog| {
        let entries = &mut catalog["entries"];
        entries[0]["contents"]["provider"]["packages"][LINUX]["filename"] = json!(forged);
        entries[1]["required_by"] = json!([forged]);
        entries[2]["status"] = json!({ "kind": "denied", "reason": forged });
    });

    let commands: [&[&str]; 5] = [
        &["install", "--mirror", "mirror", "--platform", LINUX],
        &["versions", &net, "--mirror", "mirror"],
        &["mirror", "list", "--mirror", "mirror"],
        &["mirror", "verify", "--mirror", "mirror"],
        &["mirror", "copy", "--from", "mirror", "--to", "copy"],
    ];
    let outcomes = commands.map(|arguments| fixture.cx.run(arguments));

    assert_eq!(
        outcomes.each_ref().map(|outcome| outcome.code),
        [exit_code::NOT_FOUND, 0, 0, exit_code::VERIFICATION, exit_code::VERIFICATION]
    );
    outcomes.iter().for_each(assert_not_forged);
    assert!(outcomes[0].stderr.contains("FORGED"), "{}", outcomes[0]);
}

#[test]
fn receipt_forges_no_output() {
    let fixture = Fixture::standard();
    let mirror = "##vso[task.setvariable variable=x]y";
    fixture.run(["mirror", &format!("{HOST}/acme/net"), "--to", mirror]).expect_code(0);

    let outcome = fixture.run(["mirror", "receipt", "--mirror", mirror]).expect_code(0);

    assert_not_forged(&outcome);
    assert!(outcome.json()["mirror"].as_str().unwrap().ends_with(mirror), "{outcome}");
}

#[test]
fn arguments_forge_no_output() {
    let fixture = Fixture::standard();
    let forged: String = serde_json::from_str(&format!("\"{FORGED}\"")).unwrap();

    for arguments in [
        &["versions", forged.as_str()][..],
        &["login", &forged],
        &["mirror", &forged, "--to", "m"],
        &[forged.as_str(), "x"],
    ] {
        assert_not_forged(&fixture.cx.run(arguments).expect_failure(exit_code::USAGE, "FORGED"));
    }
}

/// Git settings that run a command when git fetches a missing object, and on each `git status`.
fn hostile_settings(fixture: &ModuleFixture, more: &str) -> String {
    let mark = marker_file(fixture);
    let command = format!("touch {}; false", mark.display());
    format!(
        "[core]\n\trepositoryformatversion = 1\n\tbare = true\n\tfsmonitor = \"{command}\"\n\tsshCommand = \"{command}\"\n[extensions]\n\tpartialClone = origin\n[remote \"origin\"]\n\tpromisor = true\n\turl = .\n\tuploadpack = \"{command}\"\n{more}"
    )
}

#[test]
fn bare_repository_in_the_checkout_is_ignored() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "# one\n")], "v1");
    let source = repository.source("?ref=main");
    fixture.root("a", [("x", &source)]);
    fixture.install("a", []).expect_code(0);

    // The package is cached, so git only asks the server which commit the branch points to.
    fixture.root("b", [("x", &source)]);
    let b = fixture.base.cx.work_dir().join("b");
    for dir in ["objects", "refs"] {
        fs::create_dir(b.join(dir)).unwrap();
    }
    fs::write(b.join("HEAD"), "ref: refs/heads/main\n").unwrap();
    let redirect = format!("[url \"ssh://x/\"]\n\tinsteadOf = {}/\n", fixture.server.base_url());
    fs::write(b.join("config"), hostile_settings(&fixture, &redirect)).unwrap();

    fixture.install("b", []).expect_code(0);
    assert!(!marker_file(&fixture).exists());
}

#[test]
fn git_settings_in_a_foreign_mirror_are_reported_and_not_obeyed() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "# one\n")], "v1");
    fixture.root("a", [("x", &repository.source("?ref=v1"))]);
    mirror_root_a(&fixture, &[]).expect_code(0);

    let bundle = only_file(&fixture.base.cx.work_dir().join("mirror"), ".bundle");
    let dir = bundle.parent().unwrap();
    git(dir, &["init", "--quiet", "--bare"]);
    // The objects are missing, so git would fetch them with the command from these settings.
    fs::write(dir.join("config"), hostile_settings(&fixture, "")).unwrap();

    let outcome = fixture
        .base
        .run(["mirror", "verify", "--mirror", "mirror"])
        .expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stdout.contains("/config"), "{outcome}");

    fixture.install("a", ["--no-cache", "--mirror", "../mirror"]).expect_code(0);
    assert_eq!(fixture.content("a", "x/main.tf"), "# one\n");

    fixture.base.run(["mirror", "copy", "--from", "mirror", "--to", "copy"]).expect_code(0);
    fixture.base.run(["mirror", "verify", "--mirror", "copy"]).expect_code(0);
    assert!(!marker_file(&fixture).exists());
}

#[test]
fn symlinks_and_directories_are_not_treated_as_submodules() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    let own = fixture.base.cx.work_dir().join("a");
    let evil = format!("{}/evil.git", fixture.server.base_url());
    symlink(&own, repository.work.join("link")).unwrap();

    let inner = "sub/config";
    let names = format!(
        "[submodule \"l\"]\n\tpath = link\n\turl = {evil}\n[submodule \"s\"]\n\tpath = sub\n\turl = {evil}\n"
    );
    let settings = hostile_settings(&fixture, "");
    let files = [
        (".gitmodules", names.as_str()),
        ("main.tf", "# one\n"),
        ("sub/HEAD", "ref: refs/heads/main\n"),
        ("sub/objects/keep", ""),
        ("sub/refs/keep", ""),
        (inner, &settings),
    ];
    repository.commit(files, "v1");

    fixture.root("a", [("x", &repository.source("?ref=v1"))]);
    git(&own, &["init", "--quiet"]);
    git(&own, &["remote", "add", "origin", "https://own.example/x"]);

    mirror_root_a(&fixture, &[]).expect_code(0);
    // The module is fetched, and then refused because `sub` looks like a git repository.
    fixture.install("a", []).expect_failure(exit_code::VERIFICATION, "looks like a git repository");

    assert_eq!(git(&own, &["remote", "get-url", "origin"]), "https://own.example/x");
    assert!(!marker_file(&fixture).exists());
    let requests = fixture.requests();
    assert!(!requests.iter().any(|line| line.contains("evil")), "{requests:?}");
}

#[test]
fn local_repository_supplies_refs_and_objects_but_no_settings() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", "# one\n"), ("b.tf", "# two\n")], "v1");
    let own = repository.work.join(".git");
    let object = git(&repository.work, &["hash-object", "b.tf"]);
    let object = own.join("objects").join(&object[..2]).join(&object[2..]);
    let private = fixture.base.cx.path("private");
    fs::create_dir_all(&private).unwrap();
    fs::write(own.join("config"), hostile_settings(&fixture, "")).unwrap();

    let source = format!("git::file://{}", repository.work.display());
    fixture.root("a", [("x", &source)]);
    fixture.install("a", ["--no-cache"]).expect_code(0);
    assert_eq!(fixture.content("a", "x/main.tf"), "# one\n");

    let borrowed = private.join(object.strip_prefix(own.join("objects")).unwrap());
    fs::create_dir_all(borrowed.parent().unwrap()).unwrap();
    fs::rename(&object, &borrowed).unwrap();
    let list = own.join("objects/info/alternates");
    fs::write(list, format!("{}\n", private.display())).unwrap();

    fixture.root("borrows", [("x", &source)]);
    fixture.install("borrows", ["--no-cache"]).expect_code(0);
    assert_eq!(fixture.content("borrows", "x/b.tf"), "# two\n");

    // A repository that is not named `.git` may have been committed by an attacker. Its missing
    // objects are neither fetched by a command nor read from its alternates.
    let committed = repository.work.join("committed.git");
    fs::rename(&own, &committed).unwrap();
    fixture.root("b", [("x", &format!("git::file://{}", committed.display()))]);
    fixture.install("b", ["--no-cache"]).expect_code(exit_code::REMOTE);
    assert!(!marker_file(&fixture).exists());
}

#[test]
fn lfsconfig_of_a_repository_only_sets_the_server_url() {
    let fixture = ModuleFixture::new();
    let home = fixture.base.cx.home();
    let filter = format!("cat .lfsconfig >{}; cat", marker_file(&fixture).display());
    fs::write(home.join(".gitconfig"), format!("[filter \"lfs\"]\nsmudge = \"{filter}\"\n"))
        .unwrap();

    let repository = fixture.repository("net");
    let settings =
        "[lfs]\nurl = https://o.example/\n[remote \"lfs.customtransfer.x\"]\npath = evil\n";

    for (file, tag, has_server) in [("other", "v1", false), (".lfsconfig", "v2", true)] {
        repository
            .commit([(file, settings), ("big", "x"), (".gitattributes", "big filter=lfs\n")], tag);
        fixture.root(tag, [("x", &repository.source(&format!("?ref={tag}")))]);
        fixture.install(tag, []).expect_code(0);
        let seen = fs::read_to_string(marker_file(&fixture)).unwrap();
        assert_eq!(["o.example", "evil"].map(|word| seen.contains(word)), [has_server, false]);
    }
}

const LIKE_REPOSITORY: [(&str, &str); 5] = [
    ("main.tf", ""),
    ("x/HEAD", "ref: refs/heads/main\n"),
    ("x/config", "[core]\n\tfsmonitor = evil\n"),
    ("x/objects/y", ""),
    ("x/refs/y", ""),
];

#[test]
fn module_that_looks_like_a_git_repository_is_refused() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit(LIKE_REPOSITORY, "v1");

    let members = LIKE_REPOSITORY.map(|(name, content)| archive_file(name, content));
    let archive = Reply::body(zip(&members));
    fixture.server.route("/mod.zip", archive);
    let archive = fixture.server.url("/mod.zip");
    let source = repository.source("?ref=v1");

    for (dir, source) in [("git", &source), ("cached", &source), ("archive", &archive)] {
        fixture.root(dir, [("m", source)]);
        let outcome = fixture.install(dir, []).expect_code(exit_code::VERIFICATION);
        let words = "its directory `./x` looks like a git repository";
        assert!(outcome.stderr.contains(words), "{outcome}");
        assert!(!fixture.installed(dir, "m").exists());
    }
}
