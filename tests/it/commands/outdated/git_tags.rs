//! `outdated` for modules from git repositories.

use insta::assert_snapshot;
use provender_test_support::exit_code;
use provender_test_support::fixtures::git::mirror_root_a;
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::repository::git;
use serde_json::json;

#[test]
fn tags_are_compared_with_those_of_their_pattern_at_the_origin_or_in_a_mirror() {
    let fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    repository.commit([("main.tf", ""), ("dns/main.tf", "")], "v1.9.0");
    for tag in ["v1.10.0", "v2.0.0-rc1", "v3.0", "dns/v0.1.0", "dns/v1.0.0"] {
        git(&repository.work, &["tag", tag]);
    }
    git(&repository.work, &["branch", "v2.0"]);
    repository.publish();

    let old = repository.source("?ref=v1.9.0");
    let dns = repository.source("//dns?ref=tags/dns/v0.1.0");
    let newest = repository.source("?ref=v3.0");
    let branch = repository.source("?ref=v2.0");
    fixture.root("a", [("old", &old), ("dns", &dns), ("newest", &newest), ("branch", &branch)]);
    let cx = &fixture.base.cx;

    let outcome = cx.run(["outdated", "-C", "a", "--check"]).expect_code(0);
    let url = "git::http://localhost:[PORT]/net.git";
    let table = outcome.stdout.replace("localhost:[PORT]/net", "URL");
    let rows = table.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" "));
    assert_snapshot!(rows.collect::<Vec<_>>().join("\n"), @"
    address current allowed compatible newest module
    URL v1.9.0 v1.9.0 v1.10.0 v1.10.0, v2.0.0-rc1 (prerelease) old
    URL//dns tags/dns/v0.1.0 tags/dns/v0.1.0 tags/dns/v0.1.0 tags/dns/v1.0.0 dns
    1 of 2 modules can be upgraded, 0 within the constraints
    1 has a version that needs --major
    ");

    mirror_root_a(&fixture, &[]).expect_code(0);
    repository.commit([("new.tf", "")], "v1.11.0");
    fixture.requests();
    let document =
        cx.run(["outdated", "-C", "a", "--json", "--mirror", "../mirror"]).expect_code(0).result();
    let expected = json!({
        "kind": "module", "address": url, "key": "old", "constraints": "1.9.0",
        "locked": null, "current": "v1.9.0", "allowed": "v1.9.0", "newest": "v1.10.0",
        "compatible": "v1.10.0", "newer_prerelease": "v2.0.0-rc1", "behind": false,
    });
    assert_eq!(document["outdated"][2], expected);
    assert_eq!(fixture.requests(), [""; 0]);

    cx.run(["lock", "-C", "a"]).expect_code(0);
    let outcome = cx.run(["outdated", "-C", "a", "--offline"]).expect_code(exit_code::NOT_FOUND);
    assert_eq!(outcome.stderr.matches("cannot list the tags").count(), 1, "{outcome}");
}
