//! A module in a subdirectory of its archive is never at the name that a web server's stale header gives.

use std::fs;

use provender_test_support::archive::archive_file;
use provender_test_support::fixtures::basic::run_line;
use provender_test_support::fixtures::module_mirror::{
    locate, publish_module_files, registry_with_app_module,
};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::publish::{VPC, publisher_context, run_words};
use provender_test_support::serve::MirrorServer;
use provender_test_support::{Outcome, TestContext, tree};
use serde_json::Value;

/// A version in the samples of 0.1.0 whose module is in `sub`.
const NESTED: &str = "modules/registry.terraform.io/acme/nested/any/1.0.0";
const PLAIN: &str = "modules/registry.terraform.io/acme/app/any/1.0.0";

/// The name of the only archive in the directory of a version, which its `download` file must name.
#[track_caller]
fn archive_name(cx: &TestContext, dir: &str) -> String {
    let mut names = tree::names(&cx.work_dir().join(dir));
    names.retain(|name| name != "download");
    assert_eq!(names.len(), 1, "{names:?}");

    assert!(cx.read(&format!("{dir}/download")).contains(&format!("./{}", names[0])));
    names.remove(0)
}

fn released_samples() -> TestContext {
    let cx = TestContext::new();
    tree::copy(&tree::repository_root().join("tests/stable/0.1.0"), &cx.work_dir());
    cx.write("own/main.tf", "# new\n");
    cx
}

#[track_caller]
fn run_offline(cx: &TestContext, line: &str) -> Outcome {
    run_words(cx, &format!("{line} --offline")).expect_code(0)
}

#[test]
fn name_of_an_archive_follows_its_subdirectory_also_in_a_copy() {
    let fixture = registry_with_app_module();
    let members = ["main.tf", "a/main.tf", "b/main.tf"].map(|name| archive_file(name, ""));
    publish_module_files(&fixture, "acme/part/any", &["1.0.0"], &members);
    let dir = format!("modules/{HOST}/acme/part/any/1.0.0");

    let names = ["//a", "//b", "", "//a"].map(|subdir| {
        locate(&fixture, "acme/part/any", "1.0.0", &format!("./module.zip{subdir}"));
        fixture.mirror([&format!("{HOST}/acme/part/any"), "--replace"]).expect_code(0);
        run_line(&fixture, "mirror copy --from mirror --to copy --replace").expect_code(0);

        let name = archive_name(&fixture.cx, &format!("mirror/{dir}"));
        assert_eq!(archive_name(&fixture.cx, &format!("copy/{dir}")), name);
        run_line(&fixture, "mirror verify copy").expect_code(0);
        name
    });

    let [a, b] = ["subdir-ca978112ca1bbdca.zip", "subdir-3e23e8160039594a.zip"];
    assert_eq!(names, [a, b, "module.zip", a]);
}

#[test]
fn published_module_is_named_after_its_subdirectory() {
    let cx = publisher_context();
    cx.write("vpc/a/main.tf", "");

    for _ in 0..2 {
        run_words(&cx, &format!("publish {VPC}@1.0.0 vpc//a --mirror m")).expect_code(0);
        assert_eq!(
            archive_name(&cx, &format!("m/modules/{VPC}/1.0.0")),
            "subdir-ca978112ca1bbdca.zip"
        );
    }
}

#[test]
fn repair_and_update_of_its_catalog_rename_the_archives_of_a_released_mirror() {
    for line in ["mirror verify --fix", "mirror import export.tar --digest DIGEST --mirror mirror"]
    {
        let cx = released_samples();
        let export: Value = serde_json::from_str(&cx.read("json/mirror-export.json")).unwrap();
        assert!(run_offline(&cx, "mirror verify").stderr.contains("`--fix` renames its archives"));

        let outcome =
            run_offline(&cx, &line.replace("DIGEST", export["result"]["digest"].as_str().unwrap()));

        assert!(outcome.stderr.contains("generate its configuration again"), "{outcome}");
        assert_ne!(archive_name(&cx, &format!("mirror/{NESTED}")), "module.zip");
        assert_eq!(archive_name(&cx, &format!("mirror/{PLAIN}")), "module.zip");
        assert!(!run_offline(&cx, "mirror verify").stderr.contains("renames"));
        run_offline(&cx, "install --locked --platform linux_amd64");
    }
}

#[test]
fn write_to_another_catalog_renames_nothing() {
    let cx = released_samples();

    run_offline(&cx, "publish tf.example.test/acme/own/any@2.0.0 own --mirror mirror");

    assert_eq!(archive_name(&cx, &format!("mirror/{NESTED}")), "module.zip");
    run_offline(&cx, "install --locked --platform linux_amd64");
}

#[test]
fn receipts_exports_and_the_server_keep_the_standard_name() {
    let cx = released_samples();
    let archive = fs::read(cx.work_dir().join(format!("mirror/{NESTED}/module.zip"))).unwrap();
    run_offline(&cx, "mirror verify --fix");

    let delta = run_offline(&cx, "mirror export delta.tar --since receipt.json --json");
    assert_eq!(delta.result()["packages"], 0);
    let export = fs::read(cx.work_dir().join("delta.tar")).unwrap();
    assert!(!String::from_utf8_lossy(&export).contains("named_by_subdir"));

    let server = MirrorServer::start(&cx, "mirror");
    let location = server.get(&format!("{NESTED}/download"));
    assert!(location.header("x-terraform-get").unwrap().ends_with("/module.zip//sub"));
    assert_eq!(server.get(&format!("{NESTED}/module.zip")).body, archive);
}

#[test]
fn next_repair_finishes_an_interrupted_rename() {
    let catalog = "mirror/catalogs/modules/registry.terraform.io/acme/nested/any.json".to_owned();
    let files =
        [format!("mirror/{NESTED}/module.zip"), format!("mirror/{NESTED}/download"), catalog];

    // The writer changes these files in reverse order, after it has stored the copy.
    for count in 1..=files.len() {
        let cx = released_samples();
        let old = files.each_ref().map(|path| (path, fs::read(cx.work_dir().join(path)).unwrap()));
        run_offline(&cx, "mirror verify --fix");
        for (path, bytes) in &old[..count] {
            cx.write(path, bytes);
        }

        run_offline(&cx, "mirror verify --fix");

        assert_ne!(archive_name(&cx, &format!("mirror/{NESTED}")), "module.zip");
        run_offline(&cx, "mirror verify");
    }
}
