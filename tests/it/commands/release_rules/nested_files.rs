//! The rules of a nested project file apply only below it, and lift no denial of the top.

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::LINUX;

use crate::commands::projects::root_settings::{DENY, lock_file, repository};

const ALLOW: &str = "allow \"registry.example.test/acme/net@1.1.0\" {}\n";

#[test]
fn nested_denial_applies_only_below_its_file() {
    for command in ["lock", "install"] {
        let fixture = repository(Fixture::standard(), "", DENY);

        for command in [command, "upgrade"] {
            fixture.run([command, "--recursive", "--platform", LINUX]).expect_code(0);

            assert!(lock_file(&fixture, "app").contains("\"1.1.0\""), "{command}");
            assert!(lock_file(&fixture, "team/db").contains("\"1.0.0\""), "{command}");
        }
    }
}

#[test]
fn nested_file_cannot_allow_what_the_top_denies() {
    for dir in [".", "team", "team/db"] {
        let fixture = repository(Fixture::standard(), DENY, ALLOW);

        fixture.run(["-C", dir, "lock", "--recursive"]).expect_code(0);

        assert!(lock_file(&fixture, "team/db").contains("\"1.0.0\""), "{dir}");
    }
}
