//! The pages offer only what a client can install, as seen in Chromium.

use std::fs;

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::served_mirror::{assert_has, mirror_module_files};
use provender_test_support::serve::MirrorServer;
use provender_test_support::tree;

use super::browser::Browser;
use super::browsing::{MODULE_PAGE, module_files, serve_module};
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
