//! The pages offer only what a client can install, as seen in Chromium.

use std::fs;

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX, MACOS, NET};
use provender_test_support::fixtures::served_mirror::{
    assert_has, mirror_module_files, mirror_to, served_archive_path,
};
use provender_test_support::serve::MirrorServer;
use provender_test_support::tree;

use super::browser::Browser;
use super::browsing::{MODULE_PAGE, module_files, search, serve_module};
use super::damage_check::wait_for_home;

#[test]
fn version_without_the_submodule_is_not_offered_for_it() {
    let (fixture, server) = serve_module(&["1.0.0", "2.0.0", "3.0.0"]);
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    let search =
        |version| format!("{}?q={HOST}/acme/vpc/aws//modules/karpenter@{version}", server.url);

    browser.open(&search("1.0.0"));
    let expected = ["1.0.0 has no submodule modules/karpenter"];
    assert_has(&browser.text(".results"), &expected, &["available"]);
    assert_eq!(browser.evaluate("document.querySelector('.results a').search"), "");

    browser.open(&search("2.0.0"));
    assert_has(&browser.text(".results"), &["available", "karpenter"], &["has no"]);

    browser.open(&format!("{}{MODULE_PAGE}?submodule=modules/karpenter", server.url));
    assert_eq!(browser.text("#list tbody a"), "3.0.0\n2.0.0");
    assert_has(&browser.text("#list tbody tr:last-child"), &["no such submodule"], &["available"]);
}

#[test]
fn healthy_version_stands_in_for_a_damaged_one() {
    let mut fixture = Fixture::standard();
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    mirror_module_files(&mut fixture, "mirror", &["2.0.0", "3.0.0"], &module_files);
    let mirror = fixture.cx.work_dir().join("mirror");
    for path in tree::names(&mirror) {
        if path.contains("/3.0.0/") && mirror.join(&path).is_file() {
            fs::write(mirror.join(path), "damaged").unwrap();
        }
    }
    let server = MirrorServer::start(&fixture.cx, "mirror");
    wait_for_home(&server, &["Needs attention"], &[]);

    browser.open(&server.url);
    assert_has(&browser.text(".results"), &["needs attention", "1 version"], &["3.0.0"]);
    assert_eq!(browser.text(".latest strong"), "2.0.0");
    browser.save_screenshot("damaged-module");
    browser.follow(".results a");
    assert_has(&browser.text("main"), &["module \"", "\"2.0.0\""], &[]);

    for (constraint, expected) in [(">= 2.0", "available\n2.0.0"), (">= 3.0", "damaged\n3.0.0")] {
        search(&mut browser, &server, &format!("vpc {constraint}"));
        assert_eq!(browser.text(".results :is(.badge, .latest)"), expected, "{constraint}");
    }

    browser.open(&format!("{}?q=vpc+karpenter", server.url));
    browser.follow(".results .submodules a");
    assert_has(&browser.text("main"), &["modules/karpenter", "\"2.0.0\""], &[]);

    browser.open(&format!("{}{MODULE_PAGE}?version=3.0.0", server.url));
    assert_has(&browser.text("main"), &["3.0.0 is damaged"], &["module \""]);
    browser.follow(".notice a[href*='version=2.0.0']");
    assert_has(&browser.text("main"), &["module \"", "\"2.0.0\""], &[]);
}

#[test]
fn search_calls_a_deprecated_version_deprecated() {
    let mut fixture = Fixture::standard();
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    mirror_module_files(&mut fixture, "mirror", &["2.0.0", "3.0.0"], &module_files);
    let rule = format!("deprecate \"{HOST}/acme/vpc/aws@2.0.0\" {{ reason = \"old\" }}");
    fixture.cx.write("provender.hcl", rule);
    let server = MirrorServer::start(&fixture.cx, "mirror");

    for (version, status) in [("2.0.0", "deprecated"), ("V3.0.0", "available")] {
        browser.open(&format!("{}?q=acme/vpc/aws/+{version}", server.url));
        assert_eq!(browser.text(".results .badge"), status);
    }
}

#[test]
fn search_names_a_submodule_that_the_newest_version_lacks() {
    let mut fixture = Fixture::standard();
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    let files = |version: &str| module_files(if version == "3.0.0" { "1" } else { "2" });
    mirror_module_files(&mut fixture, "mirror", &["2.0.0", "3.0.0"], &files);
    let server = MirrorServer::start(&fixture.cx, "mirror");

    for subdir in ["examples/<b>", "modules/karpenter"] {
        search(&mut browser, &server, &format!("{HOST}/acme/vpc/aws//{subdir}"));
        assert_eq!(browser.text(".latest"), format!("3.0.0 has no submodule {subdir}"));
        assert_eq!(browser.text(".submodules"), "");
    }
    browser.save_screenshot("missing-submodule");

    search(&mut browser, &server, "acme/vpc/aws//modules/karpenter@~> 2.0");
    browser.follow(".submodules a");
    assert_has(&browser.text("figure code"), &["//modules/karpenter", "\"2.0.0\""], &[]);
}

#[test]
fn search_finds_the_newest_version_that_meets_a_constraint() {
    let mut fixture = Fixture::standard();
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    let versions = ["20.2.0", "20.10.0", "20.11.0", "20.12.0-rc1", "21.0.0"];
    mirror_module_files(&mut fixture, "mirror", &versions, &module_files);
    mirror_to(&fixture, "mirror", &format!("{NET}@1.1.0"));
    mirror_to(&fixture, "mirror", &format!("{NET}@2.0.0"));
    fixture.cx.write("provender.hcl", format!("deny \"{HOST}/acme/vpc/aws@20.11.0\" {{}}"));
    let server = MirrorServer::start(&fixture.cx, "mirror");

    for (query, expected) in [
        ("acme/vpc/aws@~>22.0", "no version ~>22.0"),
        ("acme/vpc/aws@>= 20.0, < 20.5", "20.2.0"),
        ("source = \"acme/vpc/aws\" version = \"~> 20.2.0\"", "20.2.0"),
        // For a module, this constraint has no upper bound.
        ("acme/vpc/aws ~> 20", "21.0.0"),
        ("acme/net ~> 1", "1.1.0"),
        ("acme/vpc/aws@~>20.0", "20.10.0"),
    ] {
        search(&mut browser, &server, query);
        assert_eq!(browser.text(".latest"), expected, "{query}");
    }

    browser.save_screenshot("constraint");
    browser.follow(".results a");
    assert_eq!(browser.text(".heading .version"), "20.10.0");
}

#[test]
fn provider_that_lacks_one_package_is_offered_for_the_other_platforms() {
    let fixture = Fixture::standard();
    let Some(mut browser) = Browser::start(&fixture.cx) else { return };
    let platforms = [LINUX, MACOS].join(",");
    let address = format!("{NET}@1.0.0");
    fixture.run(["mirror", &address, "--to", "mirror", "--platform", &platforms]).expect_code(0);
    let linux = format!("mirror/{}", served_archive_path("1.0.0"));
    fs::remove_file(fixture.cx.work_dir().join(linux.replace(LINUX, MACOS))).unwrap();
    let server = MirrorServer::start(&fixture.cx, "mirror");
    let page = format!("{}-/providers/{NET}", server.url);

    browser.open(&page);
    let expected = ["Not available for darwin_arm64", "required_providers", "partly damaged"];
    assert_has(&browser.text("main"), &expected, &["Clients cannot install this"]);
    assert_has(&browser.text(".problem h3"), &["1.0.0 for darwin_arm64"], &[]);
    browser.save_screenshot("missing-platform");

    browser.open(&server.url);
    assert_eq!(browser.text(".latest strong"), "1.0.0");

    fs::remove_file(fixture.cx.work_dir().join(linux)).unwrap();
    browser.open(&page);
    assert_has(&browser.text("main"), &["Clients cannot install this"], &["required_providers"]);
    browser.open(&server.url);
    assert_eq!(browser.text(".latest"), "no version available");
}
