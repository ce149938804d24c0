//! Download URLs with a secret in their path, such as those of HCP Terraform (promise 5).

use std::fs;

use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::module_mirror::{locate, registry_with_app_module};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::module::call;
use provender_test_support::module_origins::module_package;
use provender_test_support::registry::paths;
use provender_test_support::{Reply, exit_code, tree};

const SECRET: &str = "dmF1bHQ6djI6c2VjcmV0";

fn assert_no_secret_stored(fixture: &Fixture) {
    for dir in [fixture.cx.cache(), fixture.cx.work_dir().join("mirror")] {
        for name in tree::names(&dir).iter().filter(|name| dir.join(name).is_file()) {
            let content = fs::read(dir.join(name)).unwrap();
            assert!(!String::from_utf8_lossy(&content).contains(SECRET), "{name}");
        }
    }
}

#[test]
fn secret_is_neither_printed_nor_stored_and_packages_stay_distinct() {
    let fixture = registry_with_app_module();
    let publish = |name: &str| {
        let path = format!("/v1/object/{SECRET}{name}");
        fixture.registry.route(&path, Reply::body(module_package(&format!("# {name}"))));
        fixture.registry.url(&path) + "?archive=zip"
    };
    locate(&fixture, "acme/app/any", "1.0.0", &publish("a"));
    let calls = [
        call("a", &format!("{HOST}/acme/app/any")),
        call("b", &publish("b")),
        call("c", &publish("c")),
    ];
    fixture.cx.write("main.tf", calls.concat());

    for command in ["-v lock", "-v install --offline", "-v mirror --to mirror --json"] {
        let outcome = run_line(&fixture, command).expect_code(0);
        assert!(!outcome.to_string().contains(SECRET), "{outcome}");
    }
    for name in ["a", "b", "c"] {
        assert_eq!(
            fixture.cx.read(&format!(".terraform/modules/{name}/main.tf")),
            format!("# {name}")
        );
    }

    assert_no_secret_stored(&fixture);

    fixture.registry.route(&format!("/v1/object/{SECRET}a"), Reply::status(404));
    let outcome = run_line(&fixture, "-v verify --registry").expect_code(exit_code::NOT_FOUND);
    assert!(!outcome.to_string().contains(SECRET), "{outcome}");
}

#[test]
fn signature_in_any_segment_is_neither_printed_nor_stored() {
    for path in [format!("/signed/{SECRET}.3xW9zQ/app.zip"), format!("/files/{SECRET}")] {
        let fixture = registry_with_app_module();
        fixture.registry.route(&path, Reply::body(module_package("")));
        locate(&fixture, "acme/app/any", "1.0.0", &format!("{path}?archive=zip"));
        fixture.cx.write("main.tf", call("a", &format!("{HOST}/acme/app/any")));

        for command in
            ["-vv install", "-vv lock", "cache info --json", "-vv mirror --to mirror --json"]
        {
            let outcome = run_line(&fixture, command).expect_code(0);
            assert!(!outcome.to_string().contains(SECRET), "{outcome}");
        }
        assert_no_secret_stored(&fixture);

        fixture.registry.route(&path, Reply::body(format!("no file {path}")).with_status(403));
        let outcome = run_line(&fixture, "-vv verify --registry");
        assert!(outcome.stderr.contains("403") && !outcome.stderr.contains(SECRET), "{outcome}");
    }
}

#[test]
fn signature_in_the_redirect_of_a_provider_is_not_printed() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    let target = Reply::redirect(&format!("/signed/{SECRET}/net.zip"));
    fixture.registry.route(&paths::archive("acme/net", "1.0.0", LINUX), target);

    let outcome = fixture.install(["-vv"]);
    assert!(outcome.stderr.contains("/signed/***/net.zip"), "{outcome}");
    assert!(!outcome.stderr.contains(SECRET), "{outcome}");
}
