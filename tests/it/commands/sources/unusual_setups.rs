//! Servers, mirrors and directories that are unusual, but work with the tools.

use std::fs;

use provender_test_support::fixtures::basic::{Fixture, net_with_one_version, run_lock};
use provender_test_support::fixtures::names::{EXECUTABLE, HOST, LINUX, MACOS, NET};
use provender_test_support::fixtures::remote_module::{
    REMOTE_MODULE_ARCHIVE, registry_with_remote_module, remote_module_call,
};
use provender_test_support::registry::paths;
use provender_test_support::repository::git_init;
use provender_test_support::{Fault, ProviderSpec, Reply, exit_code, symlink};
use serde_json::json;

fn requiring_net(provider: ProviderSpec) -> Fixture {
    let fixture = Fixture::with_providers([provider]);
    fixture.root([("acme/net", "1.0.0")]);
    fixture
}

#[test]
fn module_archive_without_a_length_is_installed_if_it_is_complete() {
    for (after, is_complete) in [(usize::MAX, true), (60, false)] {
        let fixture = registry_with_remote_module();
        fixture.cx.write("main.tf", remote_module_call());
        fixture.registry.fault(REMOTE_MODULE_ARCHIVE, Fault::NoContentLength { after });

        let outcome = fixture.install(["--modules-only"]);

        assert_eq!(outcome.code == 0, is_complete, "{outcome}");
    }
}

#[test]
fn parent_of_the_data_directory_may_be_a_link_within_the_checkout() {
    for (target, is_followed) in [("deployments", true), (".git", false), ("..", false)] {
        let mut fixture = requiring_net(net_with_one_version());
        let top = fixture.cx.work_dir();
        git_init(&top);
        fixture.cx.write("deployments/README", "");
        symlink(target, top.join("active")).unwrap();
        fixture.cx.env("TF_DATA_DIR", top.join("active/data"));

        let outcome = fixture.install([]);

        assert_eq!(outcome.code == 0, is_followed, "{outcome}");
        assert_eq!(top.join(target).join("data/providers").exists(), is_followed);
    }
}

#[test]
fn packages_of_a_registry_bind_only_opentofu() {
    let fixture = requiring_net(net_with_one_version().edit_download(|document| {
        let hash = format!("zh:{}", "1".repeat(64));
        document["packages"] = json!({ MACOS: { "hashes": [hash], "package_size": 1 } });
    }));

    fixture.install(["--tool", "tofu"]).expect_code(exit_code::VERIFICATION);
    fixture.install(["--tool", "terraform"]).expect_code(0);
}

#[test]
fn mirror_made_of_symlinks_is_read() {
    let fixture = requiring_net(net_with_one_version());
    fixture.mirror([NET]).expect_code(0);

    let top = fixture.cx.work_dir();
    for name in fixture.names("mirror") {
        let link = top.join("links").join(&name);
        let file = top.join("mirror").join(&name);
        if file.is_file() {
            fs::create_dir_all(link.parent().unwrap()).unwrap();
            symlink(file, link).unwrap();
        }
    }

    fixture.install(["--mirror", "links", "--no-cache"]).expect_code(0);
}

#[test]
fn directory_that_replaces_a_mirrored_archive_is_installed_if_it_is_the_locked_one() {
    let fixture = requiring_net(net_with_one_version());
    fixture.install([]).expect_code(0);
    fixture.mirror([NET]).expect_code(0);

    let unpacked = fixture.mirrored("net").join("1.0.0").join(LINUX);
    let installed = fixture.installed_in(".", "1.0.0", "");
    fs::create_dir_all(&unpacked).unwrap();
    for file in fs::read_dir(&installed).unwrap().flatten() {
        fs::copy(file.path(), unpacked.join(file.file_name())).unwrap();
    }
    let archive = paths::filename("acme/net", "1.0.0", LINUX);
    fs::remove_file(fixture.mirrored("net").join(archive)).unwrap();

    fixture.uninstall_in(".");
    fixture.install(["--mirror", "mirror", "--no-cache", "--locked"]).expect_code(0);

    fixture.uninstall_in(".");
    fs::remove_file(unpacked.join(EXECUTABLE)).unwrap();
    fs::write(unpacked.join(EXECUTABLE), "other").unwrap();
    fixture
        .install(["--mirror", "mirror", "--no-cache", "--locked"])
        .expect_failure(exit_code::DIFFERENCE, "matches no hash");
}

#[test]
fn stale_netrc_login_is_dropped_for_a_host_that_needs_none() {
    let fixture = requiring_net(net_with_one_version());
    let login = format!("machine {} login ana password expired\n", fixture.registry.host());
    fs::write(fixture.cx.home().join(".netrc"), login).unwrap();
    fixture
        .registry
        .intercept(|request| request.header("authorization").map(|_| Reply::status(401)));

    run_lock(&fixture, &["--tool", "tofu"]).expect_code(0);

    let requests = fixture.registry.requests();
    assert!(requests.iter().any(|request| request.header("authorization").is_some()));
}

#[test]
fn locked_provider_for_one_platform_is_mirrored_without_the_list_of_versions() {
    let fixture = requiring_net(ProviderSpec::new("acme/net").platforms([LINUX]).version("1.0.0"));
    run_lock(&fixture, &[]).expect_code(0);
    fixture.registry.fault(&paths::versions("acme/net"), Fault::status(503));

    fixture.mirror(["--root", "."]).expect_code(0);

    assert!(fixture.mirrored("net").join(paths::filename("acme/net", "1.0.0", LINUX)).exists());
}

#[test]
fn error_gives_the_reason_of_a_403_but_no_secret() {
    const TOKEN: &str = "hunter2-hunter2-hunter2";
    let metadata = paths::download("acme/net", "1.0.0", LINUX);
    let archive = paths::archive("acme/net", "1.0.0", LINUX);

    for (path, media_type, body, is_shown) in [
        (&metadata, "text/plain", "quarantined,\nsee SEC-1".to_owned(), true),
        (&metadata, "application/json", r#"{"errors": [{"detail": "SEC-1"}]}"#.to_owned(), true),
        (&archive, "text/plain", "see SEC-1".to_owned(), true),
        (&metadata, "text/plain", format!("SEC-1 for {TOKEN}"), true),
        (&metadata, "text/plain", format!("SEC-1 for {}", TOKEN.replace('-', "-\n")), true),
        (&metadata, "text/html", "<p>SEC-1".to_owned(), false),
    ] {
        let mut fixture = requiring_net(net_with_one_version());
        fixture.cx.env(format!("TF_TOKEN_{}", HOST.replace('.', "_")), TOKEN);
        fixture.registry.fault(path, Fault::Reply(Reply::file(media_type, body).with_status(403)));

        let outcome = fixture.install([]).expect_failure(exit_code::AUTHENTICATION, "403");

        assert_eq!(outcome.stderr.contains("SEC-1"), is_shown, "{outcome}");
        assert!(!outcome.stderr.contains("hunter2"), "{outcome}");
    }
}
