//! `mirror` for more module versions than it reads at once.

use std::sync::{Arc, OnceLock};

use provender_test_support::archive::archive_file;
use provender_test_support::fixtures::module_mirror::{
    mirror_dir, publish_module_files, registry_with_app_module,
};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::module::call;
use provender_test_support::tree;

#[test]
fn batches_share_packages_and_leave_no_unpacked_files() {
    let mut fixture = registry_with_app_module();
    let temp_dir = fixture.cx.path("unpacked");
    std::fs::create_dir(&temp_dir).unwrap();
    fixture.cx.env("TMPDIR", &temp_dir);
    fixture.cx.env("TMP", &temp_dir);

    // The first batch has 48 versions, newest first.
    let versions: Vec<_> = (0..49).map(|minor| format!("1.{minor}.0")).collect();
    let versions: Vec<_> = versions.iter().map(String::as_str).collect();
    let members = [archive_file("main.tf", &call("base", &format!("{HOST}/acme/base/any")))];
    publish_module_files(&fixture, "acme/many/any", &versions, &members);

    let unpacked = Arc::new(OnceLock::new());
    let observed = Arc::clone(&unpacked);
    fixture.registry.intercept(move |request| {
        if request.path().ends_with("many/any/1.0.0/download") {
            observed.get_or_init(|| tree::names(&temp_dir));
        }
        None
    });

    let address = format!("{HOST}/acme/many/any");
    let outcome = fixture.mirror([address.as_str(), "--all-versions"]).expect_code(0);

    let stored = tree::names(&mirror_dir(&fixture));
    assert_eq!(stored.iter().filter(|name| name.ends_with("module.zip")).count(), 50);
    let summary = outcome.to_string();
    assert!(summary.contains("50 modules") && !summary.contains("kept"), "{summary}");

    let requests = fixture.registry.requests();
    assert_eq!(requests.iter().filter(|sent| sent.path().ends_with("module.zip")).count(), 50);
    assert!(!unpacked.get().unwrap().iter().any(|name| name.ends_with("main.tf")), "{unpacked:?}");
}
