//! `provender.hcl`: where it is found, what commands take from it, and which releases it denies.

use std::fs;

use insta::assert_snapshot;

use crate::commands::mirror::modules as mirror_modules;
use crate::commands::scene::{HOST, LINUX, Scene};
use crate::support::{Outcome, ProviderSpec};

const NET: &str = "registry.example.test/acme/net";

/// `acme/net` with two major versions.
fn scene(project_file: &str) -> Scene {
    let versions = ["1.0.0", "1.1.0", "1.2.0", "2.0.0", "2.1.0"];
    let net = versions.into_iter().fold(ProviderSpec::new("acme/net"), ProviderSpec::version);
    let scene = Scene::of([net, ProviderSpec::new("acme/dns").version("0.1.0")]);
    scene.cx.write("provender.hcl", project_file);
    scene
}

/// The archives of `acme/TYPE` in the mirror, as `VERSION_PLATFORM`.
fn held(scene: &Scene, ty: &str) -> Vec<String> {
    let names = scene.names(&format!("mirror/{HOST}/acme/{ty}"));
    let archives = names.iter().filter_map(|name| name.strip_suffix(".zip"));
    let prefix = format!("terraform-provider-{ty}_");
    archives.map(|name| name.trim_start_matches(&prefix).to_owned()).collect()
}

/// The version that the lock file selects.
fn locked(scene: &Scene) -> Option<String> {
    let text = scene.lock_file()?;
    let line = text.lines().find(|line| line.trim_start().starts_with("version"))?;
    Some(line.split('"').nth(1)?.to_owned())
}

#[test]
fn a_typo_is_reported_with_its_line_and_nothing_changes() {
    let scene = scene("platforms = [\"linux_amd64\"]\ndney \"acme/net\" {}\n\nmin_agee = 1\n");
    scene.root([("acme/net", "")]);
    assert_snapshot!(scene.install([]), @r#"
    code: 2
    --- stdout
    --- stderr
    error: cannot use the project file `[TEMP]/place/provender.hcl`
      caused by: it has 2 problems
      line 2, column 1: unknown block `dney`; did you mean `deny`?
        |
      2 | dney "***" {}
        | ^^^^
      line 4, column 1: unknown argument `min_agee`; did you mean `min_age`?
        |
      4 | min_agee = ***
        | ^^^^^^^^
    "#);
    assert_eq!(scene.lock_file(), None);
    scene.run(["cache", "info"]).expect_code(0);
}

#[test]
fn mirror_warns_of_rules_that_match_nothing() {
    let file = format!(
        "deny \"{HOST}/acme/net@1.2.3\" {{}}\nallow \"{HOST}/acme/ent\" {{}}\n\n  deny \"{HOST}/amce/net@~> 1.0\" {{}}\n"
    );
    // These may be precautions, or are right.
    let others = format!(
        "deny \"{HOST}/acme/net@>= 3\" {{}}\ndeny \"{HOST}/evil/x\" {{}}\ndeny \"{HOST}/acme/net@1.2.0\" {{}}\n"
    );
    let scene = scene(&(file + &others));
    let outcome = scene.mirror([NET]).expect_code(0);
    let warnings: Vec<&str> =
        outcome.stderr.lines().filter(|line| line.contains("matches no")).collect();
    let warning = |rest: &str| format!("warning: [TEMP]/place/provender.hcl:{rest}");
    assert_eq!(
        warnings,
        [
            warning(&format!("1: `{HOST}/acme/net@1.2.3` matches no published version")),
            warning(&format!(
                "2: `{HOST}/acme/ent` matches no provider of the mirror; did you mean `{NET}`?"
            )),
            warning(&format!(
                "4: `{HOST}/amce/net@~> 1.0` matches no provider of the mirror; did you mean `{NET}`?"
            )),
        ]
    );
}

#[test]
fn the_file_is_looked_for_up_to_the_top_of_the_repository_unless_it_is_named() {
    let mut scene = scene("tol = 1\n");
    scene.root_in("infra/prod", [("acme/net", "")]);
    let list = ["-C", "infra/prod", "list"];
    scene.run(list).expect_code(0);
    fs::create_dir(scene.cx.work().join(".git")).unwrap();
    scene.run(list).expect_code(2);
    scene.cx.write("other.hcl", "");
    scene.run(["-C", "infra/prod", "--config", "../../other.hcl", "list"]).expect_code(0);
    scene.run(["-C", "infra/prod", "--config", "other.hcl", "list"]).expect_code(1);
    scene.cx.env("PROVENDER_CONFIG", "other.hcl");
    scene.run(list).expect_code(0);
}

#[test]
fn the_tool_is_detected_from_the_file_and_not_chosen_by_the_user() {
    let scene = scene("tool = \"tofu\"\n");
    scene.cx.write("main.tf", "variable \"v\" {}\nmodule \"m\" {\n  source = var.v\n}\n");
    let reason = "using `tofu` because of `[TEMP]/place/provender.hcl`";
    let outcome = scene.run(["-v", "lock", "--var", "v=./m"]);
    assert!(outcome.stderr.contains(reason), "{outcome}");
    let outcome = scene.run(["-v", "--tool", "terraform", "list"]);
    assert!(!outcome.stderr.contains(reason), "{outcome}");
    // The variable might be sent to a server that the author of the file has chosen.
    let mut scene = scene;
    scene.cx.env("TF_VAR_v", "./m");
    scene.cx.write("m/main.tf", "");
    let install = |tool: &[&str]| scene.cx.run(["install"].iter().chain(tool));
    install(&["--tool", "tofu"]).expect_code(0);
    let outcome = install(&[]);
    assert_ne!(outcome.code, 0, "{outcome}");
}

#[test]
fn platforms_are_those_of_the_file_unless_an_option_names_them() {
    let scene = scene("platforms = [\"linux_amd64\", \"darwin_arm64\"]\n");
    scene.root([("acme/net", "1.0.0")]);
    let hashes = |scene: &Scene| scene.lock_file().unwrap().matches("\"h1:").count();
    scene.run(["lock", "--platform", LINUX]).expect_code(0);
    assert_eq!(hashes(&scene), 1);
    scene.run(["lock"]).expect_code(0);
    assert_eq!(hashes(&scene), 2);
    scene.run(["mirror", "--to", "mirror", "--platform", LINUX, NET]).expect_code(0);
    let lock = ["verify", "--mirror", "mirror", "--lock", ".terraform.lock.hcl"];
    scene.run(["mirror", "--to", "mirror", "--lock", ".terraform.lock.hcl"]).expect_code(0);
    assert_eq!(
        held(&scene, "net"),
        ["1.0.0_darwin_arm64", "1.0.0_linux_amd64", "2.1.0_linux_amd64"]
    );
    scene.run(lock).expect_code(0);
    fs::remove_file(scene.mirrored("net").join("terraform-provider-net_1.0.0_darwin_arm64.zip"))
        .unwrap();
    assert_ne!(scene.run(lock).code, 0);
    // A root module is installed for this machine alone.
    scene.run(["install", "--platform", LINUX]).expect_code(0);
    scene.run(["verify", "--platform", LINUX]).expect_code(0);
}

#[test]
fn excluded_directories_are_relative_to_the_file() {
    let scene = scene("exclude = [\"infra/old/**\"]\n");
    fs::create_dir(scene.cx.work().join(".git")).unwrap();
    for dir in ["infra/new", "infra/old", "infra/old/older"] {
        scene.root_in(dir, [("acme/net", "")]);
    }
    let roots = |arguments: &[&str]| {
        let usual = ["outdated", "--recursive", "--json"];
        let outcome = scene.cx.run(usual.iter().chain(arguments)).expect_code(0);
        outcome.json()["outdated"].as_array().unwrap().len()
    };
    assert_eq!(roots(&[]), 1);
    assert_eq!(roots(&["-C", "infra"]), 1);
    assert_eq!(roots(&["-C", "infra/old"]), 2);
    assert_eq!(roots(&["--exclude", "new"]), 2);
}

#[test]
fn a_mirror_without_addresses_gets_what_the_file_and_the_root_modules_ask_for() {
    let file = format!(
        "provider \"{NET}\" {{\n  versions = \">= 1.1\"\n  latest = 2\n  per = \"major\"\n}}\nprovider \"{HOST}/*/*\" {{ min_age = \"0d\" }}\n"
    );
    let scene = scene(&file);
    // Nothing but packages.
    scene.mirror([]).expect_code(0);
    let expected = ["1.1.0", "1.2.0", "2.0.0", "2.1.0"].map(|it| format!("{it}_{LINUX}"));
    assert_eq!(held(&scene, "net"), expected);
    assert_eq!(held(&scene, "dns"), [""; 0]);
    scene.root_in("infra", [("acme/dns", "")]);
    scene.mirror([]).expect_code(0);
    assert_eq!(held(&scene, "dns"), [format!("0.1.0_{LINUX}")]);
    fs::remove_dir_all(scene.cx.work().join("mirror")).unwrap();
    scene.mirror(["--latest", "1"]).expect_code(0);
    assert_eq!(held(&scene, "net"), [format!("2.1.0_{LINUX}")]);
    scene.mirror([&format!("{HOST}/acme/dns")]).expect_code(0);
    assert_eq!(held(&scene, "net").len(), 1);
}

#[test]
fn modules_of_the_file_are_mirrored_with_their_own_count() {
    let scene = mirror_modules::scene();
    let app = mirror_modules::app();
    scene.cx.write("provender.hcl", format!("module \"{app}\" {{ latest = 2 }}\n"));
    let outcome = scene.mirror([]).expect_code(0);
    for version in ["1.0.0", "0.9.0"] {
        let line = format!("mirrored module `{app}` {version}\n");
        assert!(outcome.stderr.contains(&line), "{outcome}");
    }
    let outcome = scene.mirror(["--from", "mirror", &app]).expect_code(2);
    assert!(outcome.stderr.contains("`--from` works only for providers"), "{outcome}");
}

#[test]
fn without_a_file_a_mirror_needs_to_be_told_what_it_gets() {
    let scene = Scene::usual();
    assert_snapshot!(scene.mirror([]), @"
    code: 2
    --- stdout
    --- stderr
    error: the following required arguments were not provided: <ADDRESS|--root <DIR>...|--recursive|--lock <FILE>...>

    hint: name what to mirror, or describe it in `provender.hcl`
    ");
}

const DENIED: &str = "`registry.example.test/acme/net` 2.1.0 is denied: deletes buckets ([TEMP]/place/provender.hcl)";

fn deny() -> String {
    format!("deny \"{NET}@2.1.0\" {{ reason = \"deletes buckets\" }}\n")
}

/// Whether a run succeeded and reported that 2.1.0 was left out.
#[track_caller]
fn left_out(outcome: &Outcome) {
    assert_eq!(outcome.code, 0, "{outcome}");
    assert!(outcome.stderr.contains(&format!("warning: {DENIED}\n")), "{outcome}");
}

#[test]
fn a_denied_version_is_never_a_new_choice() {
    let scene = scene(&deny());
    scene.root([("acme/net", "")]);
    left_out(&scene.install([]));
    assert_eq!(locked(&scene).as_deref(), Some("2.0.0"));
    left_out(&scene.run(["lock", "--upgrade", "--platform", LINUX]));
    assert_eq!(locked(&scene).as_deref(), Some("2.0.0"));
    let outcome = scene.run(["outdated", "--check", "--all"]);
    left_out(&outcome);
    assert!(!outcome.stdout.contains("2.1.0"), "{outcome}");
    left_out(&scene.mirror([NET]));
    assert_eq!(held(&scene, "net"), [format!("2.0.0_{LINUX}")]);
    left_out(&scene.install(["--dir", "providers", NET]));
    left_out(&scene.run(["explain", "--platform", LINUX, NET]));
}

#[test]
fn a_locked_version_that_is_denied_is_an_error_until_it_is_allowed_again() {
    let scene = scene("");
    scene.root([("acme/net", "")]);
    scene.install([]).expect_code(0);
    let lock_file = scene.lock_file();
    assert_eq!(locked(&scene).as_deref(), Some("2.1.0"));
    scene.cx.write("provender.hcl", deny());
    assert_snapshot!(scene.install([]), @r#"
    code: 12
    --- stdout
    1 failure
    --- stderr
    error: `registry.example.test/acme/net` 2.1.0 is denied: deletes buckets ([TEMP]/place/provender.hcl)

    hint: run `provender lock --upgrade` to select another version if the lock file has this one
    hint: to use it anyway, add `allow "registry.example.test/acme/net@2.1.0" {}` to the end of the project file
    "#);
    for arguments in [
        &["install", "--locked", "--platform", LINUX][..],
        &["lock", "--platform", LINUX],
        &["mirror", "--to", "mirror", "--lock", ".terraform.lock.hcl", "--platform", LINUX],
        &["mirror", "--to", "mirror", "--root", ".", "--platform", LINUX],
    ] {
        let outcome = scene.cx.run(arguments).expect_code(12);
        assert!(outcome.stderr.contains(DENIED), "{outcome}");
    }
    assert_eq!(scene.lock_file(), lock_file);
    let outcome = scene.run(["outdated", "--check"]).expect_code(11);
    assert!(outcome.stderr.contains(DENIED), "{outcome}");
    let allow = format!("{}allow \"{NET}@2.1.0\" {{ reason = \"fixed\" }}\n", deny());
    scene.cx.write("provender.hcl", allow);
    scene.install([]).expect_code(0);
    scene.cx.write("provender.hcl", deny());
    left_out(&scene.run(["lock", "--upgrade", "--platform", LINUX]));
    assert_eq!(locked(&scene).as_deref(), Some("2.0.0"));
}

#[test]
fn where_all_that_fits_is_denied_the_error_says_why() {
    let scene = scene(&format!("deny \"{NET}@~> 2.0\" {{ reason = \"no\" }}\n"));
    scene.root([("acme/net", ">= 2.0")]);
    let outcome = scene.install([]).expect_code(12);
    let expected = "error: `registry.example.test/acme/net` 2.1.0 is denied: no (";
    assert!(outcome.stderr.contains(expected), "{outcome}");
}

#[test]
fn denied_modules_are_replaced_and_refused_where_they_are_locked() {
    let scene = mirror_modules::scene();
    let base = format!("{HOST}/acme/base/any");
    scene.cx.write("main.tf", format!("module \"b\" {{\n  source = \"{base}\"\n}}\n"));
    let install = || scene.install(["--modules-only"]);
    install().expect_code(0);
    let version = || {
        let manifest = scene.cx.read(".terraform/modules/modules.json");
        ["1.0.0", "1.1.0"].into_iter().find(|version| manifest.contains(version))
    };
    assert_eq!(version(), Some("1.1.0"));
    let denied = format!("`{base}` 1.1.0 is denied (");
    // Registries ignore the case of names, and so must the rule.
    scene.cx.write("provender.hcl", format!("deny \"{HOST}/Acme/base/any@1.1.0\" {{}}\n"));
    let outcome = install().expect_code(0);
    assert!(outcome.stderr.contains(&denied), "{outcome}");
    assert_eq!(version(), Some("1.0.0"));
    fs::remove_file(scene.cx.work().join("provender.hcl")).unwrap();
    scene.run(["lock", "--modules-only", "--upgrade"]).expect_code(0);
    scene.cx.write("provender.hcl", format!("deny \"{base}@1.1.0\" {{}}\n"));
    for outcome in [install(), scene.run(["lock", "--modules-only"]), scene.mirror(["--root", "."])]
    {
        assert!(outcome.expect_code(12).stderr.contains(&denied));
    }
    let outcome = scene.mirror([&base]).expect_code(0);
    assert!(outcome.stderr.contains(&format!("mirrored module `{base}` 1.0.0\n")), "{outcome}");
}
