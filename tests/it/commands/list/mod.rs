//! `list`: root modules and mirrors.

#[cfg(unix)]
mod cyclonedx;

use std::collections::BTreeSet;
use std::fs;

use insta::assert_snapshot;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use serde_json::json;

#[test]
fn root_module_shows_locked_and_installed_versions() {
    let fixture = Fixture::standard();
    fixture.root_in("a", [("acme/net", "1.0.0")]);
    fixture.install_in("a", []).expect_code(0);
    fixture.root_in("b", [("acme/net", "1.1.0")]);
    fixture.install_in("b", []).expect_code(0);
    fixture.uninstall_in("b");
    fixture.registry.clear_requests();

    assert_snapshot!(fixture.run(["list", "--recursive"]), @"
    code: 0
    --- stdout
    address                         locked  installed  in
    registry.example.test/acme/net  1.0.0   1.0.0      a
    registry.example.test/acme/net  1.1.0   -          b

    2 root modules; `-v` shows the directories
    --- stderr
    ");

    assert_snapshot!(fixture.run(["list", "--recursive", "-v"]).expect_code(0).stdout, @"
    address                         locked  installed  in  module
    registry.example.test/acme/net  1.0.0   1.0.0      a
    registry.example.test/acme/net  1.1.0   -          b

    directory  role  reason
    a          root  has a lock file
    b          root  has a lock file
    2 root modules
    ");

    let document = fixture.run(["list", "--json", "-C", "a"]).expect_code(0).result();
    assert_eq!(document["listed"][0]["locked"], "1.0.0");
    assert_eq!(document["listed"][0]["installed"][0], "1.0.0");

    assert_snapshot!(fixture.run(["list"]), @"
    code: 0
    --- stdout
    nothing is locked or installed here; `--recursive` includes subdirectories
    --- stderr
    ");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn recursive_shows_the_role_of_each_directory() {
    let fixture = Fixture::standard();
    let backend = "terraform {\n  backend \"s3\" {}\n}\n";
    let call = |kind, source| format!("{kind} \"x\" {{\n  source = \"{source}\"\n}}\n");
    let unit = "include {\n  path = find_in_parent_folders()\n}\n\
                terraform {\n  source = \"../../modules//app\"\n}\n";
    for (file, text) in [
        (".git/HEAD", ""),
        ("broken/main.tf", "x {"),
        ("example/main.tf", "provider \"net\" {}\n"),
        ("live/terragrunt.hcl", ""),
        ("live/.terragrunt-stack/db/main.tf", ""),
        ("live/app/terragrunt.hcl", unit),
        ("live/app/.terragrunt-cache/a/b/terragrunt.hcl", unit),
        ("live/.terragrunt-stack/db/terragrunt.hcl.json", "{}"),
        ("live/.terragrunt-stack/db/main.tf", ""),
        ("modules/app/main.tf", &call("module", "../net")),
        ("modules/app/backend.tf", backend),
        ("modules/net/main.tf", ""),
        ("modules/unused/main.tf", &call("module", "./inner")),
        ("modules/unused/inner/main.tf", ""),
        ("plain/main.tf", backend),
        ("stack/a.tfcomponent.hcl", &call("component", "./app")),
        ("stack/b.tfstack.json", r#"{"stack": {"inner": {"source": "./inner"}}}"#),
        ("stack/app/main.tf", ""),
        ("stack/inner/a.tfstack.hcl", ""),
    ] {
        fixture.cx.write(file, text);
    }

    assert_snapshot!(fixture.run(["list", "--recursive", "-v"]).expect_code(0).stdout, @"
    nothing is locked or installed

    directory                  role       reason
    broken                     root       cannot be read, so it may be one
    example                    root       has a `provider` block
    live                       included   included by `live/app`
    live/.terragrunt-stack/db  unit       has a Terragrunt file
    live/app                   unit       has a Terragrunt file
    modules/app                source     source of `live/app`
    modules/net                module     called by `modules/app`
    modules/unused             library    unused; no backend or lock file
    modules/unused/inner       library    unused; no backend or lock file
    plain                      root       has a `backend` or `cloud` block
    stack                      stack      has component files
    stack/app                  component  component of `stack`
    stack/inner                component  component of `stack`
    6 root modules
    ");

    let arguments = ["lock", "-v", "--recursive", "--exclude", "broken,example"];
    let outcome = fixture.run(arguments).expect_code(0);
    let note = "skipped `modules/unused` and 1 other library module;";
    assert!(outcome.stderr.contains(note), "{outcome}");
    assert_eq!(fixture.names("modules/unused"), ["inner/main.tf", "main.tf"]);

    let named = ["--dry-run", "--root", "modules/unused/inner"];
    let outcome = fixture.cx.run(arguments.iter().chain(&named)).expect_code(0);
    assert!(outcome.stderr.contains("skipped `modules/unused`, which has no"), "{outcome}");

    fixture.run(["lock", "-C", "modules/unused"]).expect_code(0);

    // Terragrunt uses the lock file of a source if the unit has none (promise 3).
    fixture.cx.write("modules/app/.terraform.lock.hcl", "x {");
    let outcome =
        fixture.run(["verify", "--registry", "--recursive", "--exclude", "broken,example"]);
    assert!(outcome.to_string().contains("modules/app"), "{outcome}");
}

#[test]
fn mirror_shows_the_dependents_of_each_version() {
    let fixture = Fixture::standard();
    let net = "registry.example.test/acme/net";
    fs::create_dir(fixture.cx.work_dir().join(".git")).unwrap();

    for dir in ["envs/a", "envs/b"] {
        fixture.root_in(dir, [("acme/net", "1.0.0")]);
        // Separate runs, as if from two repositories.
        fixture.mirror(["--root", dir]).expect_code(0);
    }

    let lock = format!("provider \"{net}\" {{\n  version = \"1.1.0\"\n}}\n");
    fixture.cx.write("envs/a/.terraform.lock.hcl", lock);
    fixture.mirror(["--lock", "envs/a/.terraform.lock.hcl"]).expect_code(0);

    fixture.cx.write("provender.hcl", format!("provider \"{net}\" {{ versions = \"2.0.0\" }}\n"));
    fs::remove_dir_all(fixture.cx.work_dir().join("envs")).unwrap();
    fixture.mirror([]).expect_code(0);

    fixture.run(["mirror", "copy", "--from", "mirror", "--to", "far"]).expect_code(0);
    for mirror in ["mirror", "far"] {
        let outcome = fixture.run(["mirror", "list", "-v", "--mirror", mirror]).expect_code(0);
        let lines: Vec<&str> = outcome.stdout.lines().skip(1).collect();
        let names = [
            "place/envs/a, place/envs/b",
            "place/envs/a/.terraform.lock.hcl",
            "place/provender.hcl",
        ];
        assert_eq!(lines.len(), names.len(), "{outcome}");
        assert!(lines.iter().zip(names).all(|(line, name)| line.ends_with(name)), "{outcome}");
    }

    let document =
        fixture.run(["mirror", "list", "--json", "--mirror", "mirror"]).expect_code(0).result();
    assert_eq!(document["entries"][2]["required_by"], json!(["place/provender.hcl"]));
}

#[test]
fn mirror_shows_versions_platforms_sizes_and_signers() {
    let fixture = Fixture::standard();
    let address = "registry.example.test/acme/net";
    let older = format!("{address}@1.0.0");
    fixture.mirror(["--platform", "darwin_arm64", address]).expect_code(0);
    fixture.mirror([older.as_str()]).expect_code(0);

    let mut outcome = fixture.run(["mirror", "list", "-v", "--mirror", "mirror"]);
    outcome.stderr.clear();
    let is_date = |word: &&str| word.len() == 10 && word.starts_with("20");
    let dates: BTreeSet<String> =
        outcome.stdout.split_whitespace().filter(is_date).map(str::to_owned).collect();
    for date in dates {
        outcome.stdout = outcome.stdout.replace(&date, "2026-12-24");
    }

    assert_snapshot!(outcome, @"
    code: 0
    --- stdout
    address                         version  platforms                  size     verified as                 signed      mirrored/served  requested by
    registry.example.test/acme/net  1.0.0    linux_amd64                1.3 KiB  signed by [KEY]  2026-12-24  2026-12-24
    registry.example.test/acme/net  2.0.0    darwin_arm64, linux_amd64  2.7 KiB  signed by [KEY]  2026-12-24  2026-12-24
    --- stderr
    ");

    let document =
        fixture.run(["mirror", "list", "--json", "--mirror", "mirror"]).expect_code(0).result();
    assert_eq!(document["packages"].as_array().unwrap().len(), 3);
    let older = &document["entries"][0];
    let newer = &document["entries"][1];
    assert_eq!((&older["version"], &newer["version"]), (&json!("1.0.0"), &json!("2.0.0")));
    assert!(older["signed"].is_string() && newer["requested"].is_string(), "{document}");

    fixture.cx.write("other/file", "");
    fixture
        .run(["mirror", "list", "--mirror", "other"])
        .expect_failure(exit_code::LOCAL, "is not a mirror");
    fixture
        .run(["mirror", "list", "--mirror", "nowhere"])
        .expect_failure(exit_code::LOCAL, "is not a directory");
}

#[test]
fn recursive_list_groups_spellings_sorts_tags_and_survives_a_broken_lock_file() {
    let fixture = Fixture::standard();
    fixture.cx.write("a/.terraform.lock.hcl", "provider {");
    for (dir, source) in [
        ("b", "git::https://h.test/vpc?ref=v1.10.0"),
        ("c", "git::https://h.test/vpc.git?ref=v1.9.0"),
        ("d", "git::ssh://git@h.test/vpc.git?ref=v1.9.0"),
    ] {
        let hash = "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=";
        let lock = format!("module \"m\" {{\n  source = \"{source}\"\n  hash = \"{hash}\"\n}}\n");
        fixture.cx.write(&format!("{dir}/.provender.lock.hcl"), lock);
    }

    let outcome = fixture.run(["list", "--recursive"]);

    assert_snapshot!(outcome.stdout.split("\n\n").next().unwrap(), @"
    address     locked   installed  in
    h.test/vpc  v1.9.0   -          c, d
    h.test/vpc  v1.10.0  -          b
    ");
    assert!(outcome.stderr.starts_with("error: cannot list the root module `a`"), "{outcome}");
    assert_eq!(outcome.code, fixture.run(["list", "-C", "a"]).code);

    let result = fixture.run(["list", "--root", "b", "--json"]).expect_code(0).result();
    let expected = json!([{
        "kind": "module", "address": "git::https://h.test/vpc?ref=v1.10.0", "key": "m", "root": "b",
        "is_locked": true, "is_installed": false, "locked": null, "installed": [],
    }]);
    assert_eq!(result, json!({ "listed": expected }));
}

#[test]
fn commands_name_skipped_directories_that_may_be_root_modules() {
    let fixture = Fixture::standard();
    fixture.cx.write("live/main.tf", "terraform {\n  backend \"local\" {}\n}\n");
    fixture.cx.write("new/main.tf", "module \"a\" {\n  source = \"./inner\"\n}\n");
    fixture.cx.write("values/main.tf", "locals {}\n");
    for dir in ["new/inner", "modules/unused"] {
        fixture.cx.write(&format!("{dir}/main.tf"), "resource \"net_link\" \"a\" {}\n");
    }

    for line in [
        "lock -r --check",
        "install -r --locked",
        "verify -r --registry",
        "lock -r",
        "install -r",
        "upgrade -r",
        "outdated -r",
    ] {
        let outcome = fixture.cx.run(line.split(' '));
        let notes = outcome.stderr.matches("note: skipped `new` for lack of").count();
        assert_eq!(notes, 1, "{line}: {outcome}");
    }

    for line in ["lock -r --check --exclude new", "install -r --exclude new"] {
        let outcome = fixture.cx.run(line.split(' ')).expect_code(0);
        assert!(!outcome.stderr.contains("skipped"), "{line}: {outcome}");
    }
}
