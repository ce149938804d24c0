//! `provender install` locks the same as `tofu init` where OpenTofu has its own rules: states and
//! lock files from Terraform, unsigned providers, and mirrors with trusted hashes.

use std::fs;

use provender_test_support::fixtures::names::{HOST, TERRAFORM_HOST, TOFU_HOST};
use provender_test_support::fixtures::real_tool::{
    FOREIGN_PLATFORMS, RealToolFixture, configuration, current_platform, lock_text,
    portable_provider,
};
use provender_test_support::{
    ProviderSpec, Signing, TestRegistry, TestServer, programs, terraform,
};
use serde_json::json;

const TRANSLATION: &str = "OPENTOFU_STATEFILE_PROVIDER_ADDRESS_TRANSLATION";
const ENFORCEMENT: &str = "OPENTOFU_ENFORCE_GPG_VALIDATION";

/// `host` blocks that map the default hosts of both tools, and [`HOST`], to `registry`.
fn hosts(registry: &TestRegistry) -> String {
    [TOFU_HOST, TERRAFORM_HOST, HOST].map(|host| registry.host_block(host)).concat()
}

/// A fixture with `tofu`; `None` if it is not installed.
fn fixture(registry: &TestRegistry) -> Option<RealToolFixture> {
    let mut fixture = RealToolFixture::with_tool(&terraform::tofu()?, registry);
    fixture.context.config(&hosts(registry));
    Some(fixture)
}

fn net() -> ProviderSpec {
    portable_provider("hashicorp/net").version("1.0.0").version("1.1.0")
}

/// Runs `provender install` and `tofu init` on two copies of `files`, and returns the lock file,
/// which must be the same. After `provender`, `tofu` must request no package from `server`.
fn assert_same_locks(
    fixture: &RealToolFixture,
    server: &TestServer,
    what: &str,
    files: &[(&str, &str)],
) -> String {
    for dir in ["ours", "theirs"] {
        let path = fixture.context.work_dir().join(dir);
        if path.exists() {
            fs::remove_dir_all(path).expect("it is there");
        }
        for (name, text) in files {
            fixture.context.write(&format!("{dir}/{name}"), text);
        }
    }

    let theirs = fixture.init("theirs");
    let ours = fixture.install("ours");
    let lock = fixture.lock("ours");
    assert_eq!(lock, fixture.lock("theirs"), "{what}\n{ours}\n{theirs}");

    server.clear_requests();
    let outcome =
        fixture.terraform("ours", &["init", "-no-color", "-lockfile=readonly"]).expect_code(0);
    let mut requests = server.request_lines();
    requests.retain(|line| line.contains("/download/") || line.contains(".zip"));
    assert_eq!(requests, [""; 0], "{what}\n{outcome}");
    assert_eq!(fixture.lock("ours"), lock, "{what}\n{outcome}");

    lock
}

fn required(source: &str) -> String {
    configuration(&[(source, "")])
}

/// A state that Terraform has made with these providers.
fn state(providers: &[&str]) -> String {
    let resource = |(number, provider): (usize, &&str)| {
        json!({
            "mode": "managed",
            "type": "net_thing",
            "name": format!("r{number}"),
            "provider": format!("provider[\"{TERRAFORM_HOST}/{provider}\"]"),
            "instances": [],
        })
    };
    let resources: Vec<_> = providers.iter().enumerate().map(resource).collect();

    json!({
        "version": 4,
        "terraform_version": "1.11.4",
        "serial": 1,
        "lineage": "0",
        "outputs": {},
        "resources": resources,
    })
    .to_string()
}

#[test]
fn addresses_in_a_terraform_state_are_translated() {
    let registry = TestRegistry::new(
        ["acme/net", "acme/old"].map(|address| portable_provider(address).version("1.0.0")),
    );
    let Some(mut fixture) = fixture(&registry) else {
        return;
    };

    let state = state(&["acme/net", "acme/old"]);
    // Avoid the namespace `hashicorp` on Terraform's host: `tofu` then refuses its own lock file.
    let full = format!("{TERRAFORM_HOST}/acme/net");

    for value in [None, Some(""), Some("1"), Some("false"), Some("0")] {
        match value {
            Some(value) => fixture.context.env(TRANSLATION, value),
            None => fixture.context.env_remove(TRANSLATION),
        }

        for source in ["acme/net", full.as_str()] {
            let configuration = required(source);
            let files =
                [("main.tf", configuration.as_str()), ("terraform.tfstate", state.as_str())];
            let what = format!("{value:?} {source}");
            let lock = assert_same_locks(&fixture, &registry, &what, &files);

            let is_locked = |host: &str, name: &str| lock.contains(&format!("\"{host}/{name}\""));
            let is_translated = value != Some("0");
            assert_eq!(is_locked(TOFU_HOST, "acme/old"), is_translated, "{lock}");
            assert_eq!(is_locked(TERRAFORM_HOST, "acme/old"), !is_translated, "{lock}");
        }
    }
}

#[test]
fn terraform_lock_file_is_migrated() {
    let registry = TestRegistry::new([net()]);
    let Some(fixture) = fixture(&registry) else {
        return;
    };

    let addr = format!("{TERRAFORM_HOST}/hashicorp/net");
    let old = lock_text(&addr, "1.0.0", "", &["h1:theirs".to_owned()]);
    let configuration = required("hashicorp/net");
    let files = [("main.tf", configuration.as_str()), (".terraform.lock.hcl", old.as_str())];

    let lock = assert_same_locks(&fixture, &registry, "lock file", &files);
    assert!(lock.contains("version = \"1.0.0\""), "{lock}");
    assert!(!lock.contains(TERRAFORM_HOST), "{lock}");
}

#[test]
fn unsigned_provider_is_locked_for_all_platforms() {
    let registry = TestRegistry::new([net().signing(Signing::NoKeys)]);
    let Some(fixture) = fixture(&registry) else {
        return;
    };

    let configuration = required("hashicorp/net");
    let files = [("main.tf", configuration.as_str())];

    let lock = assert_same_locks(&fixture, &registry, "unsigned", &files);
    assert_eq!(lock.matches("\"zh:").count(), 3, "{lock}");
}

#[test]
fn trust_all_hashes_locks_the_same_hashes_as_tofu() {
    let registry = TestRegistry::new([net()]);
    let Some(mut fixture) = fixture(&registry) else {
        return;
    };

    let sources = [TOFU_HOST, HOST].map(|host| format!("{host}/hashicorp/net"));
    let mut arguments = vec!["mirror", "--to", "mirror", &sources[0], &sources[1]];
    let platform = current_platform();
    for platform in [platform.as_str(), FOREIGN_PLATFORMS[0], FOREIGN_PLATFORMS[1]] {
        arguments.extend(["--platform", platform]);
    }
    fixture.provender(&arguments);

    let server = TestServer::serve_directory(&fixture.context.work_dir().join("mirror"));
    let url = server.url("/");

    let mut cases = vec![("false", "false"), ("true", "true")];
    // Older versions ignore `trust_all_hashes`.
    if fixture.tool.version() >= (1, 12) {
        cases.push(("true", "false"));
    } else {
        programs::report_skipped("`tofu` 1.12 or newer");
    }

    for (trust, enforced) in cases {
        fixture.context.env(ENFORCEMENT, enforced);
        fixture.use_only_method(&format!(
            "network_mirror {{\n  url = \"{url}\"\n  trust_all_hashes = {trust}\n}}"
        ));

        for source in &sources {
            let configuration = required(source);
            let files = [("main.tf", configuration.as_str())];
            let what = format!("{source}, trusted {trust}, enforced {enforced}");
            let lock = assert_same_locks(&fixture, &server, &what, &files);

            let locks_all_platforms =
                source.starts_with(TOFU_HOST) && (trust, enforced) == ("true", "false");
            let count = if locks_all_platforms { 3 } else { 1 };
            assert_eq!(lock.matches("\"zh:").count(), count, "{what}\n{lock}");
        }
    }
}
