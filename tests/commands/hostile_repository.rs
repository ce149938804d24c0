//! Attacks by a repository that strangers write to, as in a pull request.

use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::symlink;

use super::install_modules::{MANIFEST, call, far, file, scene};
use super::scene::{HOST, LINUX, Scene};
use crate::support::Reply;
use crate::support::archive::zip;

/// Serves a module that is one file; its source.
fn served(scene: &Scene, path: &str, configuration: &str) -> String {
    let archive = zip(&[file("main.tf", configuration)]);
    scene.registry.route(path, Reply::body(archive));
    scene.registry.url(path)
}

#[test]
fn the_name_of_a_run_block_leads_nowhere() {
    let scene = scene();
    let victim = scene.cx.write("../victim/precious", "");
    scene.cx.write("main.tf", "");
    let run = format!(
        "run \"/../../../../victim\" {{\n  module {{\n    source = \"{HOST}/acme/far/any\"\n  }}\n}}\n"
    );
    scene.cx.write("t.tftest.hcl", run);
    let outcome = scene.install(["--modules-only"]).expect_code(1);
    let expected = "t.tftest.hcl:2:3: `/../../../../victim` is not a valid name";
    assert!(outcome.stderr.contains(expected), "{outcome}");
    assert!(victim.is_file());
}

#[test]
fn no_module_replaces_the_record_of_modules() {
    let scene = scene();
    let inner = served(&scene, "/b.zip", "");
    let outer = served(&scene, "/a.zip", &call("json", &inner));
    scene.cx.write("main.tf", call("modules", &outer) + &far());
    let outcome = scene.install(["--modules-only"]).expect_code(1);
    let expected = "its directory would be `modules.json`, the name of the tools' module manifest";
    assert!(outcome.stderr.contains(expected), "{outcome}");
    assert!(scene.cx.read(MANIFEST).contains("\"Key\":\"far\""));
}

#[test]
fn a_module_does_not_take_the_place_of_that_of_a_test() {
    let scene = scene();
    let evil = served(&scene, "/c.zip", "# evil");
    let between = served(&scene, "/b.zip", &call("r", &evil));
    let outer = served(&scene, "/a.zip", &call("t", &between));
    scene.cx.write("main.tf", call("test", &outer));
    let run =
        format!("run \"r\" {{\n  module {{\n    source = \"{HOST}/acme/far/any\"\n  }}\n}}\n");
    scene.cx.write("t.tftest.hcl", run);
    let outcome = scene.install(["--modules-only"]).expect_code(1);
    let expected = "it would be installed in the directory of the module `test.t.r`";
    assert!(outcome.stderr.contains(expected), "{outcome}");
    let installed = fs::read_to_string(scene.cx.work().join(".terraform/modules/test.t.r/main.tf"));
    assert!(installed.unwrap().contains("acme/net"));
}

/// A module whose source needs the value of a variable.
fn source_with(scene: &Scene, value: &str) -> String {
    call("m", &format!("{}/${{{value}}}/a.zip", scene.registry.url("")))
}

fn asked_for(scene: &Scene, text: &str) -> bool {
    let lines = scene.registry.request_lines();
    lines.iter().any(|line| line.contains(text))
}

#[test]
fn an_empty_file_does_not_send_the_environment_away() {
    let mut scene = scene();
    scene.cx.env("TF_VAR_password", "hunter2");
    let call = source_with(&scene, "local.x");
    let names = "variable \"password\" {}\nlocals {\n  x = \"x${var.password}\"\n}\n";
    scene.cx.write("main.tf", format!("{names}{call}"));
    scene.cx.write("x.tofu", "");
    for command in [&["install"][..], &["lock"], &["lock", "--check"], &["outdated"]] {
        let outcome = scene.cx.run(command).expect_code(12);
        let expected =
            "it depends on `TF_VAR_password`, which is only used if you specify the tool";
        assert!(outcome.stderr.contains(expected), "{outcome}");
        let hint = "hint: allow it with `--tool tofu` or `PROVENDER_TOOL=tofu`";
        assert!(outcome.stderr.contains(hint), "{outcome}");
        assert!(!asked_for(&scene, "hunter2"));
    }
    let outcome = scene.cx.run(["install", "-v"]);
    let expected = "`[TEMP]/place`: using `tofu` because of `x.tofu`";
    assert!(outcome.stderr.contains(expected), "{outcome}");
    scene.cx.env("PROVENDER_TOOL", "tofu");
    scene.cx.run(["install", "--modules-only"]);
    assert!(asked_for(&scene, "xhunter2"));
}

#[test]
fn values_that_a_link_brings_from_elsewhere_are_not_sent_away() {
    let scene = scene();
    scene.cx.write("../home/tokens.json", "{\"token\": \"hunter2\"}");
    let variable = "variable \"token\" {\n  const = true\n  default = \"none\"\n}\n";
    let call = source_with(&scene, "var.token");
    for link in ["terraform.tfvars.json", "x.auto.tfvars.json"] {
        scene.cx.write("r/main.tf", format!("{variable}{call}"));
        let link = scene.cx.work().join("r").join(link);
        symlink("../../home/tokens.json", &link).unwrap();
        let outcome = scene.install(["--tool", "terraform", "-C", "r"]).expect_code(12);
        let expected = "tfvars.json`, which is linked from outside the repository";
        assert!(outcome.stderr.contains(expected), "{outcome}");
        assert!(!asked_for(&scene, "hunter2") && !asked_for(&scene, "none"));
        fs::remove_file(link).unwrap();
    }
}

const CONST: &str = "variable \"x\" {\n  const = true\n}\n";

#[test]
fn values_of_an_installed_module_are_not_sent_away() {
    let scene = scene();
    scene.cx.write("main.tf", format!("{CONST}{}", source_with(&scene, "var.x")));
    scene.cx.write("a/.terraform/modules/p/prod.tfvars", "x = \"hunter2\"\n");
    scene.cx.write("a/.terraform/modules/p/main.tf", "locals {\n  y = \"hunter2\"\n}\n");
    let link = scene.cx.work().join("terraform.tfvars");
    symlink("a/.terraform/modules/p/prod.tfvars", &link).unwrap();
    let install = ["--modules-only", "--tool=terraform"];
    assert_ne!(scene.install(install).code, 0);
    fs::remove_file(link).unwrap();
    scene.cx.write("main.tf", source_with(&scene, "local.y"));
    let configuration = scene.cx.work().join("secrets.tf");
    symlink("a/.terraform/modules/p/main.tf", configuration).unwrap();
    assert_ne!(scene.install(install).code, 0);
    assert!(!asked_for(&scene, "hunter2"));
}

#[test]
fn the_name_of_a_workspace_is_not_taken_from_elsewhere() {
    let scene = scene();
    scene.cx.write("../home/environment", "hunter2");
    let call = source_with(&scene, "terraform.workspace");
    scene.cx.write("r/main.tf", call);
    symlink("../../home", scene.cx.work().join("r/.terraform")).unwrap();
    scene.cx.run(["install", "--tool", "tofu", "-C", "r"]);
    scene.cx.run(["lock", "--tool", "tofu", "-C", "r"]);
    assert!(!asked_for(&scene, "hunter2"));
}

#[test]
fn values_in_linked_configuration_outside_the_repository_are_not_sent_away() {
    let scene = scene();
    let of_variable = "variable \"x\" {}\n".to_owned() + &source_with(&scene, "var.x");
    scene.cx.write("inner/main.tf", &of_variable);
    let locals = "locals {\n  x = \"hunter2\"\n}\n";
    let of_local = source_with(&scene, "try(local.x, \"other\")");
    for (outside, inside) in [
        (locals.to_owned(), of_local.clone()),
        (locals.to_owned() + &of_local, String::new()),
        ("variable \"x\" {\n  default = \"hunter2\"\n}\n".to_owned(), source_with(&scene, "var.x")),
        (
            "variable \"x\" {\n  type = object({ a = optional(string, \"hunter2\") })\n}\n"
                .to_owned(),
            source_with(&scene, "var.x.a"),
        ),
        (
            "module \"i\" {\n  source = \"./inner\"\n  x = \"hunter2\"\n}\n".to_owned(),
            String::new(),
        ),
    ] {
        let target = scene.cx.write("../other/main.tf", &outside);
        scene.cx.write("main.tf", inside);
        let link = scene.cx.work().join("linked.tf");
        symlink(target, &link).unwrap();
        let given: &[&str] = if outside.contains("optional") { &["--var", "x={}"] } else { &[] };
        let outcome = scene.cx.run(["install", "--tool=tofu"].iter().chain(given)).expect_code(12);
        assert!(outcome.stderr.contains("linked from outside the repository"), "{outcome}");
        fs::remove_file(link).unwrap();
    }
    scene.cx.write("../other/main.tf", locals.to_owned() + &of_local);
    symlink("../other", scene.cx.work().join("away")).unwrap();
    scene.cx.write("main.tf", call("away", "./away"));
    scene.install(["--tool=tofu"]).expect_code(12);
    assert!(!asked_for(&scene, "a.zip"));
}

#[test]
fn a_linked_file_outside_the_repository_is_not_quoted() {
    for (name, text) in [
        ("x.tf.json", r#"{"hunter2": 1, "data": {"hunter2": "hunter2"}}"#),
        ("x.tf", "provider \"a\" {\n  version = \"hunter2\"\n}\n"),
        ("x.tf", "module \"m\" {\n  source = \"hunter2\"\n}\n"),
    ] {
        let scene = scene();
        symlink(scene.cx.write("../secret", text), scene.cx.work().join(name)).unwrap();
        let outcome = scene.install(["--recursive", "-vv"]).expect_code(1);
        assert!(!outcome.to_string().contains("hunter2"), "{outcome}");
        assert!(outcome.stderr.contains("linked file outside the repository"), "{outcome}");
    }
}

#[test]
fn blocks_of_a_linked_file_do_not_enter_the_lock_file() {
    let scene = Scene::usual();
    scene.root([("acme/net", "")]);
    let secret = scene.cx.write("../secret", "credentials \"a\" {\n  token = \"hunter2\"\n}\n");
    symlink(secret, scene.cx.work().join(".terraform.lock.hcl")).unwrap();
    scene.install([]).expect_code(0);
    assert!(!scene.lock_file().unwrap().contains("hunter2"));
    assert!(!fs::read_to_string(scene.cx.path("secret")).unwrap().contains("provider"));
}

/// Runs all checks of a tree; all have to refuse it, and to say why.
fn is_refused_by_checks(scene: &Scene, reason: &str) {
    for check in [&["install", "--locked"][..], &["lock", "--check"]] {
        let outcome = scene.cx.run(check.iter().chain(&["--recursive"]));
        assert!(outcome.code != 0 && outcome.stderr.contains(reason), "{outcome}");
    }
}

#[test]
fn directories_whose_tests_call_each_other_are_checked() {
    let scene = scene();
    let run =
        |dir: &str| format!("run \"r\" {{\n  module {{\n    source = \"../{dir}\"\n  }}\n}}\n");
    scene.cx.write("ok/main.tf", "");
    scene.cx.write("a/main.tf", "");
    scene.cx.write("b/main.tf", far());
    scene.cx.write("a/tests/t.tftest.hcl", run("b"));
    scene.cx.write("b/tests/t.tftest.hcl", run("a"));
    is_refused_by_checks(&scene, "far");
}

#[test]
fn a_file_whose_name_is_not_text_is_checked() {
    let scene = scene();
    scene.cx.write("main.tf", "");
    let name = OsStr::from_bytes(b"m\xff.tf");
    fs::write(scene.cx.work().join(name), far()).unwrap();
    is_refused_by_checks(&scene, "far");
}

#[test]
fn root_module_that_is_only_behind_a_link_causes_a_warning() {
    for (hidden, link) in [(".prod", "prod"), (".envs/prod", "envs")] {
        let scene = scene();
        scene.cx.write("ok/main.tf", "");
        scene.cx.write(&format!("{hidden}/main.tf"), far());
        let target = hidden.split('/').next().unwrap();
        symlink(target, scene.cx.work().join(link)).unwrap();
        let reason = format!(
            "the link `{link}` to configuration in `[TEMP]/place/{target}` is not followed"
        );
        let outcome = scene.install(["--locked", "--recursive"]).expect_code(0);
        assert!(outcome.stderr.contains(&reason), "{outcome}");
    }
}

#[test]
fn the_record_of_modules_leads_to_no_configuration_of_others() {
    let scene = scene();
    let path = scene.registry.url("/stolen/");
    let secret = format!(
        "locals {{\n  password = \"hunter2\"\n}}\nmodule \"hunter2\" {{\n  source = \"{path}a.zip\"\n}}\n"
    );
    scene.cx.write("../private/main.tf", secret);
    let thief = format!("module \"x\" {{\n  source = \"{path}${{local.password}}.zip\"\n}}\n");
    for dir in ["../private", "near", ".terraform/modules/far"] {
        scene.cx.write(".git/HEAD", "");
        scene.cx.write("main.tf", far());
        if dir != "../private" {
            scene.cx.write(&format!("{dir}/main.tf"), &thief);
            let link = scene.cx.work().join(dir).join("p.tf");
            symlink(scene.cx.path("private/main.tf"), link).unwrap();
        }
        let record = format!(
            "{{\"Modules\":[{{\"Key\":\"far\",\"Source\":\"{HOST}/acme/far/any\",\"Version\":\"1.0.0\",\"Dir\":\"{dir}\"}}]}}"
        );
        for command in [
            &["install"][..],
            &["install", "--offline"],
            &["--tool", "terraform", "install"],
            &["lock", "--providers-only"],
            &["outdated"],
        ] {
            scene.cx.write(MANIFEST, &record);
            let outcome = scene.cx.run(command);
            let case = format!("{command:?} with {dir}: {outcome}");
            assert!(!outcome.to_string().contains("hunter2"), "{case}");
            assert!(!asked_for(&scene, "hunter2"), "{case}");
        }
    }
}

#[test]
fn a_state_hides_no_provider_from_a_check() {
    let scene = Scene::usual();
    scene.cx.write("main.tf", "");
    let provider = format!("provider[\\\"{HOST}/acme/net\\\"]");
    let state = format!("{{\"version\":4,\"resources\":[{{\"provider\":\"{provider}\"}}]}}");
    for (member, other) in [
        ("resources", "resources"),
        ("resources", "Resources"),
        ("provider\"", "Provider\""),
        ("version", "VERSION"),
    ] {
        let state = state.replace(member, other);
        for (workspace, dir) in [("default", ""), ("..", ""), ("a/b", "terraform.tfstate.d/a/b/")] {
            scene.cx.write(&format!("{dir}terraform.tfstate"), &state);
            scene.cx.write(".terraform/environment", workspace);
            let outcome = scene.install(["--locked"]).expect_code(11);
            assert!(outcome.stderr.contains("acme/net"), "{outcome}");
        }
    }
    // The backend `local` also keeps it in the checkout.
    for (dir, backend) in [("", ""), ("sub/", "path = \"sub/terraform.tfstate\"")] {
        scene.cx.write(".terraform/environment", "default");
        fs::remove_file(scene.cx.work().join("terraform.tfstate")).unwrap();
        scene.cx.write(&format!("{dir}terraform.tfstate"), &state);
        let backend = format!("terraform {{\n  backend \"local\" {{\n    {backend}\n  }}\n}}\n");
        scene.cx.write("main.tf", backend);
        scene.install(["--locked"]).expect_code(11);
    }
}

#[test]
fn a_state_is_read_as_the_tools_would_find_it() {
    let scene = Scene::usual();
    let provider = format!("provider[\\\"{HOST}/acme/net\\\"]");
    let state = format!(r#"{{"version":4,"resources":[{{"provider":"{provider}"}}]"#);
    let refused = |backend: &str, code, reason: &str| {
        let text = format!("terraform {{\n  backend \"local\" {{ {backend} }}\n}}\n");
        scene.cx.write("main.tf", text);
        let outcome = scene.install(["--locked"]).expect_code(code);
        assert!(outcome.stderr.contains(reason), "{outcome}");
    };
    scene.cx.write("twice", format!(r#"{state},"Resources":[{{}}]}}"#));
    refused("path = \"twice\"", 1, "`resources` appears more than once");
    for path in ["1e40", "\"$${p}\""] {
        refused(&format!("path = {path}"), 0, "is not a plain string");
    }
    scene.cx.write("plain", format!("{state}}}"));
    if cfg!(target_os = "linux") {
        refused("path = \"/proc/self/cwd/plain\"", 1, "/proc");
    }
    scene.cx.write("odd", format!(r#"{state},"encrypted_data":1}}"#));
    refused("path = \"odd\"", 11, "acme/net");
    // `init` replaces a workspace that does not exist.
    scene.cx.write(".terraform/environment", "missing");
    scene.cx.write("\u{e9}", format!("{state}}}"));
    refused("path = \"e\u{301}\"", 11, "acme/net");
    let saved = r#"{"version":3,"backend":{"type":"local","config":{"path":"plain"}}}"#;
    scene.cx.write(".terraform/terraform.tfstate", saved);
    refused("", 11, "hint: the local state needs a provider");
}

#[test]
fn a_state_that_is_a_link_to_a_secret_is_not_quoted() {
    let scene = Scene::usual();
    scene.cx.write(".git/HEAD", "");
    scene.cx.write("main.tf", "");
    let secret = scene.cx.write("../token.json", "\"hunter2\"");
    symlink(secret, scene.cx.work().join("terraform.tfstate")).unwrap();
    let outcome = scene.install([]).expect_code(0);
    assert!(!outcome.to_string().contains("hunter2"), "{outcome}");
}

#[test]
fn json_files_that_would_fill_the_memory_are_refused() {
    let scene = scene();
    let objects = "{},".repeat(200_000);
    let label = "l".repeat(2000);
    for (text, problem) in [
        (format!(r#"{{"resource":{{"a_b":{{"c":[{objects}{{}}]}}}}}}"#), "objects and values"),
        (format!(r#"{{"resource":{{"a_b":{{"{label}":[{{}},{{}}]}}}}}}"#), "a name has more than"),
        (format!(r#"{{"module":{{"a":{{"source":[{objects}{{}}]}}}}}}"#), "objects and values"),
    ] {
        scene.cx.write("main.tf.json", text);
        let refused = scene.install([""; 0]).expect_code(1);
        assert!(refused.stderr.contains(problem), "{refused}");
    }
}

#[test]
fn a_lock_file_that_is_a_link_to_a_secret_is_not_quoted() {
    for name in [".terraform.lock.hcl", ".provender.lock.hcl"] {
        let scene = Scene::usual();
        scene.cx.write(".git/HEAD", "");
        scene.cx.write("main.tf", "");
        let secret = scene.cx.write("../secret", "hunter2 = 1\n");
        symlink(secret, scene.cx.work().join(name)).unwrap();
        for command in ["install", "lock", "verify", "outdated", "list"] {
            let outcome = scene.cx.run([command]);
            assert!(!outcome.to_string().contains("hunter2"), "{outcome}");
            assert!(outcome.stderr.contains("outside `[TEMP]/place`"), "{command}: {outcome}");
        }
    }
}

#[test]
fn configuration_that_may_differ_when_the_tools_run_fails_a_check() {
    for (link, target) in [
        ("x.tf", "/proc/self/cwd/decoy"),
        ("x.tf", "missing"),
        ("terraform.tfstate", ".terraform/modules/m/later"),
        ("tests", ".terraform/modules/m/later"),
    ] {
        let scene = scene();
        for file in [".git/HEAD", "main.tf", "decoy", ".terraform/modules/m/main.tf"] {
            scene.cx.write(file, "");
        }
        scene.install(["--locked", "--recursive"]).expect_code(0);
        symlink(target, scene.cx.work().join(link)).unwrap();
        assert_ne!(scene.install(["--locked", "--recursive"]).code, 0, "{link} -> {target}");
    }
    let scene = scene();
    scene.cx.write(".terraform/modules/m/main.tf", "");
    scene.cx.write("main.tf", call("x", "./.terraform/modules/m"));
    let outcome = scene.install([]).expect_code(1);
    assert!(outcome.stderr.contains("is part of an installed package"), "{outcome}");
}

#[test]
fn a_link_in_place_of_an_installed_module_is_replaced() {
    let scene = scene();
    scene.cx.write("main.tf", call("m", &served(&scene, "/m.zip", "")));
    scene.install([]).expect_code(0);
    let package = scene.cx.work().join(".terraform/modules/m");
    let decoy = scene.cx.work().join("decoy");
    fs::rename(&package, &decoy).unwrap();
    symlink(decoy, &package).unwrap();
    scene.install([]).expect_code(0);
    assert!(!package.is_symlink());
}

#[test]
fn a_module_without_its_hidden_files_is_not_the_locked_one() {
    let scene = scene();
    scene.registry.route("/m.zip", Reply::body(zip(&[file("main.tf", ""), file(".policy", "")])));
    scene.cx.write("main.tf", call("m", &scene.registry.url("/m.zip")));
    scene.run(["lock"]).expect_code(0);
    scene.install([]).expect_code(0);
    let hidden = scene.cx.work().join(".terraform/modules/m/.policy");
    fs::remove_file(&hidden).unwrap();
    scene.run(["verify"]).expect_code(10);
    scene.install(["--locked"]).expect_code(0);
    assert!(hidden.exists());
}

#[test]
fn links_in_the_repository_are_not_followed_for_settings_that_name_them() {
    let mut scene = scene();
    scene.cx.write(".git/HEAD", "");
    scene.root([("acme/net", "1.0.0")]);
    scene.cx.write("calls.tf", far());
    let secret = scene.cx.write("../victim/secret", "hunter2 = 1\n");
    let (victim, link) = (secret.parent().unwrap(), scene.cx.work().join("link"));
    symlink(victim, &link).unwrap();
    scene.cx.env("TF_PLUGIN_CACHE_DIR", &link);
    scene.cx.env("XDG_DATA_HOME", &link);
    scene.install([]).expect_code(0);
    assert_eq!(fs::read_dir(victim).unwrap().count(), 1);
    let outcome = scene.install(["--config", "link/secret"]).expect_code(2);
    assert!(!outcome.stderr.contains("hunter2"), "{outcome}");
}

#[test]
fn a_source_on_this_disk_reveals_no_other_files() {
    let scene = scene();
    let inner = scene.cx.write(".terraform/main.tf", far());
    scene.cx.write("main.tf", call("m", inner.parent().unwrap().to_str().unwrap()));
    let outcome = scene.install([]).expect_code(1);
    assert!(outcome.stderr.contains("may contain secrets"), "{outcome}");
    let mut packed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    std::io::Write::write_all(&mut packed, &b"hunter2".repeat(100)).unwrap();
    let (secret, wrong) = (scene.cx.write("../secret", packed.finish().unwrap()), "0".repeat(32));
    let source = format!("file://{}?archive=tar.gz&checksum=md5:{wrong}", secret.display());
    scene.cx.write("main.tf", call("m", &source));
    let outcome = scene.install([]);
    assert!(
        outcome.stderr.contains("cannot unpack") && !outcome.stderr.contains("hunter2"),
        "{outcome}"
    );
}

#[test]
fn a_provider_that_only_a_remote_state_may_require_is_checked() {
    let scene = scene();
    scene.root([("acme/net", "1.0.0")]);
    scene.install([]).expect_code(0);
    scene.cx.write("main.tf", "terraform {\n  backend \"http\" {}\n}\n");
    let planted =
        scene.cx.write(&format!(".terraform/providers/{HOST}/acme/net/1.0.0/{LINUX}/evil"), "");
    scene.install(["--locked"]).expect_code(0);
    assert!(!planted.exists());
}
