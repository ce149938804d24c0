//! `upgrade --from`.

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::fixtures::names::{
    DNS, HOST, LINUX, LOCK_FILE, MACOS, MODULE_LOCK, NET,
};
use provender_test_support::fixtures::upgrade::{
    constrained_module_call, locks_version, publish_module_releases, run_upgrade, with_module,
};
use provender_test_support::module::versioned_call;
use provender_test_support::{Outcome, ProviderSpec, exit_code};

fn lock(fixture: &Fixture) {
    fixture.run(["lock", "--root", "dev", "--root", "prod", "--platform", LINUX]).expect_code(0);
}

fn promote(fixture: &Fixture, more: &[&str]) -> Outcome {
    run_upgrade(fixture, &[&["--from", "dev", "--root", "prod"], more].concat())
}

/// `dev` is ahead with `acme/net` and behind with `acme/dns`. Only `prod` has `acme/own`.
fn with_two_environments() -> Fixture {
    let three = |name| ProviderSpec::new(name).version("1.0.0").version("2.0.0").version("2.1.0");
    let fixture = Fixture::with_providers(["acme/net", "acme/dns", "acme/own"].map(three));

    fixture.root_in("dev", [("acme/net", "2.0.0"), ("acme/dns", "1.0.0")]);
    fixture.root_in("prod", [("acme/net", "1.0.0"), ("acme/dns", "2.0.0"), ("acme/own", "2.0.0")]);
    lock(&fixture);
    fixture
}

#[test]
fn shared_packages_are_raised_and_a_newer_one_stays() {
    let fixture = with_two_environments();
    let dev = fixture.cx.read(&format!("dev/{LOCK_FILE}"));

    promote(&fixture, &["--check"]).expect_failure(exit_code::DIFFERENCE, "--from dev");
    let outcome = promote(&fixture, &[]).expect_code(0);

    let expected = [("acme/net", "2.0.0"), ("acme/dns", "2.0.0"), ("acme/own", "2.0.0")];
    assert_eq!(fixture.cx.read("prod/main.tf"), required_providers(expected));
    assert!(outcome.stderr.contains(&format!("`{DNS}` stays at 2.0.0")), "{outcome}");
    assert_eq!(fixture.cx.read(&format!("dev/{LOCK_FILE}")), dev);
    promote(&fixture, &["--check"]).expect_code(0);
}

#[test]
fn entry_that_an_edited_constraint_excludes_is_not_said_to_stay() {
    let fixture = with_two_environments();
    fixture.root_in("prod", [("acme/net", "1.0.0"), ("acme/dns", ">= 2.1"), ("acme/own", "2.0.0")]);

    let outcome = promote(&fixture, &[]).expect_code(0);

    assert!(locks_version(&fixture, "prod", "2.1.0"));
    let warning = format!("`{DNS}` cannot stay at 2.0.0, and gets no tested version");
    assert!(outcome.stderr.contains(&warning), "{outcome}");
}

#[cfg(target_os = "linux")]
#[test]
fn screen_at_80_columns() {
    let fixture = with_two_environments();
    let line = format!("upgrade --from dev --root prod --dry-run --no-progress --platform {LINUX}");

    let screen = provender_test_support::terminal::screen(fixture.cx.command(line.split(' ')), 80);
    insta::assert_snapshot!(screen, @r#"
    warning: in `prod`, `registry.example.test/acme/dns` stays at 2.0.0, because
      `dev` has the older version 1.0.0
    --- a/prod/main.tf
    +++ b/prod/main.tf
    @@ -5 +5 @@
    -      version = "1.0.0"
    +      version = "2.0.0"
    ~ registry.example.test/acme/net 1.0.0 -> 2.0.0 (major)
    would edit prod/main.tf
    "#);
}

#[test]
fn addresses_and_exceptions_narrow_it() {
    let fixture = with_two_environments();

    promote(&fixture, &["--except", NET, "--check"]).expect_code(0);
    promote(&fixture, &[DNS, "--check"]).expect_code(0);
    promote(&fixture, &[NET, "--check"]).expect_code(exit_code::DIFFERENCE);
    promote(&fixture, &["--major"]).expect_code(exit_code::USAGE);
}

#[test]
fn first_lock_entry_gets_the_version_and_not_the_newest() {
    let fixture = Fixture::standard();
    fixture.root_in("dev", [("acme/net", "1.1.0")]);
    fixture.root_in("prod", [("acme/net", ">= 1.0")]);

    promote(&fixture, &[]).expect_failure(exit_code::LOCAL, "`dev` has no lock files");

    fixture.run(["lock", "--root", "dev", "--platform", LINUX]).expect_code(0);
    promote(&fixture, &[]).expect_code(0);
    assert!(locks_version(&fixture, "prod", "1.1.0"));
}

#[test]
fn call_of_the_same_name_decides_among_several_versions() {
    let fixture = with_module("");
    publish_module_releases(&fixture, "far", &["1.0.0", "1.1.0", "2.0.0"].map(|it| (it, "")));
    let calls = |calls: &[(&str, &str)]| -> String {
        let source = format!("{HOST}/acme/far/any");
        calls.iter().map(|(name, version)| versioned_call(name, &source, version)).collect()
    };
    fixture.cx.write("dev/main.tf", calls(&[("a", "1.1.0"), ("b", "2.0.0")]));
    fixture.cx.write("prod/main.tf", calls(&[("a", "1.0.0"), ("b", "1.0.0"), ("c", "1.0.0")]));
    lock(&fixture);

    let outcome = promote(&fixture, &[]).expect_code(0);

    let expected = calls(&[("a", "1.1.0"), ("b", "2.0.0"), ("c", "1.0.0")]);
    assert_eq!(fixture.cx.read("prod/main.tf"), expected);
    assert!(outcome.stderr.contains("`dev` has several versions"), "{outcome}");
}

#[cfg(unix)]
#[test]
fn tags_and_commit_pins_are_taken_unless_the_tag_has_moved() {
    use provender_test_support::fixtures::module_server::ModuleFixture;
    use provender_test_support::module::call;

    let modules = ModuleFixture::new();
    let fixture = &modules.base;
    let repository = modules.repository("net");
    let [old, new, _] = ["v1.0.0", "v1.1.0", "v1.2.0"]
        .map(|tag| repository.commit([("main.tf", &format!("# {tag}\n"))], tag));

    let pin = |commit: &str, tag: &str| {
        let source = repository.source(&format!("?ref={commit}"));
        format!("module \"pin\" {{\n  source = \"{source}\" # {tag}\n}}\n")
    };
    let at = |name, reference: &str| call(name, &repository.source(&format!("?ref={reference}")));
    let calls = |commit, tag| pin(commit, tag) + &at("tag", tag) + &at("branch", "main");
    fixture.cx.write("dev/main.tf", calls(&new, "v1.1.0"));
    fixture.cx.write("prod/main.tf", calls(&old, "v1.0.0"));
    lock(fixture);

    let outcome = promote(fixture, &[]).expect_code(0);
    assert_eq!(fixture.cx.read("prod/main.tf"), calls(&new, "v1.1.0"));
    assert_eq!(outcome.stderr, "");

    fixture.cx.write("prod/main.tf", at("tag", "v1.0.0"));
    lock(fixture);
    repository.commit([("main.tf", "# moved\n")], "v1.1.0");

    promote(fixture, &[]).expect_failure(exit_code::VERIFICATION, "but `dev` has locked");
    assert_eq!(fixture.cx.read("prod/main.tf"), at("tag", "v1.0.0"));
}

fn promote_afresh(fixture: &Fixture, more: &[&str]) -> Outcome {
    promote(fixture, &[&["--no-cache"], more].concat())
}

#[test]
fn rebuilt_provider_stays_whatever_platforms_the_partner_has_locked() {
    for platform in [LINUX, MACOS] {
        let net = || ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0");
        let dns = ProviderSpec::new("acme/dns").version("1.0.0").version("1.1.0");
        let fixture = Fixture::with_providers([net(), dns]);
        fixture.root_in("dev", [("acme/net", "1.1.0"), ("acme/dns", "1.1.0")]);
        fixture.root_in("prod", [("acme/net", "1.0.0"), ("acme/dns", "1.0.0")]);
        fixture.run(["lock", "--root", "dev", "--platform", platform]).expect_code(0);
        fixture.run(["lock", "--root", "prod", "--platform", LINUX]).expect_code(0);
        fixture.registry.publish(&net().extra_file("rebuilt", b"new"));

        promote_afresh(&fixture, &[])
            .expect_failure(exit_code::VERIFICATION, "since `dev` locked it");

        let expected = [("acme/net", "1.0.0"), ("acme/dns", "1.1.0")];
        assert_eq!(fixture.cx.read("prod/main.tf"), required_providers(expected));
        fixture.run(["lock", "--check", "--root", "prod", "--platform", LINUX]).expect_code(0);
    }
}

#[test]
fn mirror_without_checksums_serves_a_promotion_unless_its_package_has_changed() {
    let fixture = Fixture::with_providers([ProviderSpec::new("acme/net")]);
    let publish = |version: &str, platform: &str, text: &str| {
        let path = fixture.cx.work_dir().join(format!("plain/{NET}"));
        let file = archive_file("terraform-provider-net", &format!("{version} {platform} {text}"));
        std::fs::create_dir_all(&path).unwrap();
        let name = format!("terraform-provider-net_{version}_{platform}.zip");
        std::fs::write(path.join(name), zip(&[file])).unwrap();
    };
    for (version, platform) in [("1.0.0", LINUX), ("1.1.0", LINUX), ("1.1.0", MACOS)] {
        publish(version, platform, "");
    }
    let lock_at = |dir, version, platform| {
        fixture.root_in(dir, [("acme/net", version)]);
        let _ = std::fs::remove_file(fixture.cx.work_dir().join(dir).join(LOCK_FILE));
        fixture
            .run(["lock", "--root", dir, "--mirror", "plain", "--platform", platform])
            .expect_code(0);
    };

    lock_at("dev", "1.1.0", MACOS);
    lock_at("prod", "1.0.0", LINUX);
    promote_afresh(&fixture, &["--mirror", "plain"]).expect_code(0);
    assert!(locks_version(&fixture, "prod", "1.1.0"));

    lock_at("dev", "1.1.0", LINUX);
    lock_at("prod", "1.0.0", LINUX);
    publish("1.1.0", LINUX, "rebuilt");
    promote_afresh(&fixture, &["--mirror", "plain"]).expect_code(exit_code::VERIFICATION);
    assert_eq!(fixture.cx.read("prod/main.tf"), required_providers([("acme/net", "1.0.0")]));
    assert!(locks_version(&fixture, "prod", "1.0.0"));
}

/// `dev` has `far` 1.1.0, which adds `near` and `acme/net`, both at 1.1.0. Newer ones exist.
fn with_added_packages() -> Fixture {
    let fixture = with_module("");
    let far = versioned_call("near", &format!("{HOST}/acme/near/any"), ">= 1.0")
        + &required_providers([("acme/net", ">= 1.0")]);
    publish_module_releases(&fixture, "far", &[("1.0.0", ""), ("1.1.0", &far)]);
    publish_module_releases(&fixture, "near", &[("1.1.0", "# tested"), ("2.0.0", "")]);

    fixture.cx.write("dev/main.tf", constrained_module_call("\"1.1.0\""));
    fixture.cx.write("prod/main.tf", constrained_module_call("\"1.0.0\""));
    lock(&fixture);
    let tested = [format!("{HOST}/acme/near/any@1.1.0"), format!("{NET}@1.1.0")];
    run_upgrade(&fixture, &["--root", "dev", &tested[0], &tested[1]]).expect_code(0);
    fixture
}

#[test]
fn packages_that_a_module_adds_get_the_tested_versions() {
    for named in [&[][..], &[&*format!("{HOST}/acme/far/any")]] {
        let fixture = with_added_packages();

        promote(&fixture, named).expect_code(0);

        for file in [LOCK_FILE, MODULE_LOCK] {
            let [dev, prod] = ["dev", "prod"].map(|dir| fixture.cx.read(&format!("{dir}/{file}")));
            assert_eq!(prod, dev);
        }
    }
}

#[test]
fn module_stays_if_it_or_a_package_that_it_adds_was_replaced() {
    for replaced in ["far", "near", "net"] {
        let fixture = with_added_packages();
        let locked = fixture.cx.read(&format!("prod/{MODULE_LOCK}"));
        match replaced {
            "far" => publish_module_releases(&fixture, "far", &[("1.0.0", ""), ("1.1.0", "# new")]),
            "near" => {
                publish_module_releases(&fixture, "near", &[("1.1.0", "# new"), ("2.0.0", "")]);
            }
            _ => {
                let net = ProviderSpec::new("acme/net").version("1.2.0").version("1.1.0");
                fixture.registry.publish(&net.extra_file("rebuilt", b"new"));
            }
        }

        promote_afresh(&fixture, &[])
            .expect_failure(exit_code::VERIFICATION, "since `dev` locked it");

        assert_eq!(fixture.cx.read("prod/main.tf"), constrained_module_call("\"1.0.0\""));
        assert_eq!(fixture.cx.read(&format!("prod/{MODULE_LOCK}")), locked, "{replaced}");
        let providers = std::fs::read_to_string(fixture.cx.work_dir().join("prod").join(LOCK_FILE));
        assert!(!providers.unwrap_or_default().contains(NET), "{replaced}");
    }
}

#[cfg(unix)]
#[test]
fn moving_ref_is_followed_only_to_the_tested_commit() {
    use provender_test_support::fixtures::module_server::ModuleFixture;

    for reference in ["v1", "main"] {
        let modules = ModuleFixture::new();
        let fixture = &modules.base;
        let repository = modules.repository("net");
        let source = repository.source(&format!("?ref={reference}"));
        let locks =
            |dir, commit: &str| fixture.cx.read(&format!("{dir}/{MODULE_LOCK}")).contains(commit);
        let release = |text| {
            let commit = repository.commit([("main.tf", text)], "v1");
            run_upgrade(fixture, &["--root", "dev"]).expect_code(0);
            commit
        };

        repository.commit([("main.tf", "")], "v1");
        modules.root("dev", [("a", &source)]);
        modules.root("prod", [("a", &source)]);
        lock(fixture);

        let second = release("# second");
        promote(fixture, &[]).expect_code(0);
        assert!(locks("prod", &second), "{reference}");

        release("# third");
        repository.commit([("main.tf", "# untested")], "v1");
        let outcome = promote(fixture, &[]);
        assert!(outcome.stderr.contains("which is not the newest commit"), "{outcome}");
        assert!(locks("prod", &second), "{reference}");
    }
}

#[cfg(unix)]
#[test]
fn other_commit_is_no_alarm_unless_a_release_has_changed() {
    use provender_test_support::fixtures::module_server::ModuleFixture;
    use provender_test_support::repository::git;

    for (dev, prod, code, expected) in [
        ("1.1.0", "v1.0.0", 0, "?ref=1.1.0"),
        ("v1.1.0", "v1", 0, "?ref=v1\""),
        ("v1.2.0", "v1.0.0", exit_code::NOT_FOUND, "?ref=v1.0.0"),
    ] {
        let modules = ModuleFixture::new();
        let repository = modules.repository("net");
        for tag in ["v1", "v1.0.0", "1.1.0", "v1.1.0", "v1.2.0"] {
            repository.commit([("main.tf", &format!("# {tag}"))], tag);
        }
        modules.root("dev", [("a", &repository.source(&format!("?ref={dev}")))]);
        modules.root("prod", [("a", &repository.source(&format!("?ref={prod}")))]);
        lock(&modules.base);
        git(&repository.bare, &["tag", "--delete", "v1.2.0"]);
        git(&repository.bare, &["update-server-info"]);

        promote(&modules.base, &[]).expect_code(code);
        assert!(modules.base.cx.read("prod/main.tf").contains(expected), "{dev} and {prod}");
    }
}

/// Components with their stages below them. Only `db/dev` is ahead.
fn with_components() -> Fixture {
    let fixture =
        Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0")]);
    for root in ["db/dev", "db/prod", "web/dev", "web/prod", "cache/prod"] {
        fixture.root_in(root, [("acme/net", if root == "db/dev" { "1.1.0" } else { "1.0.0" })]);
        fixture.run(["lock", "--root", root, "--platform", LINUX]).expect_code(0);
    }
    fixture
}

#[test]
fn several_sources_pair_with_the_stages_of_their_components() {
    for line in [
        "--from db/dev web/dev --root db/prod web/prod",
        "--root db/prod web/prod --from db/dev web/dev net",
        "--from db/dev web/dev --root db web/prod web/dev cache/prod",
        "--from db/dev --root db/prod web/prod",
        "-C db --from dev ../web/dev --root prod ../web/prod",
    ] {
        let fixture = with_components();

        run_upgrade(&fixture, &line.split(' ').collect::<Vec<_>>()).expect_code(0);

        for (root, version) in [("db/prod", "1.1.0"), ("web/dev", "1.0.0"), ("web/prod", "1.0.0")] {
            assert!(locks_version(&fixture, root, version), "{line}: {root}");
        }
    }
}

#[test]
fn root_module_without_a_stage_of_its_own_component_stays() {
    let fixture = with_components();
    for (root, version) in [("eu/db/dev", "1.1.0"), ("eu/cache/prod", "1.0.0")] {
        fixture.root_in(root, [("acme/net", version)]);
        fixture.run(["lock", "--root", root, "--platform", LINUX]).expect_code(0);
    }
    let line = "--from db/dev eu/db/dev --root db/prod cache/prod eu/cache/prod";

    let outcome = run_upgrade(&fixture, &line.split(' ').collect::<Vec<_>>()).expect_code(0);

    assert!(outcome.stderr.contains("nothing is promoted"), "{outcome}");
    for (root, version) in
        [("db/prod", "1.1.0"), ("cache/prod", "1.0.0"), ("eu/cache/prod", "1.0.0")]
    {
        assert!(locks_version(&fixture, root, version), "{root}");
    }
}

#[test]
fn second_directory_needs_an_option_that_selects_the_targets() {
    let fixture = with_components();
    fixture.cx.write("provender.hcl", "recursive = true\n");

    for dir in ["web/dev", "db/prod"] {
        run_upgrade(&fixture, &["--from", "db/dev", dir])
            .expect_failure(exit_code::USAGE, &format!("`--root {dir}`"));
    }

    assert!(locks_version(&fixture, "db/prod", "1.0.0"));
}

#[test]
fn unclear_pair_is_refused_before_anything_changes() {
    let fixture = with_components();
    let line = "--from db/dev web/dev web/prod --root db/prod";

    run_upgrade(&fixture, &line.split(' ').collect::<Vec<_>>())
        .expect_failure(exit_code::USAGE, "`db/prod` has no clear partner");

    assert!(locks_version(&fixture, "db/prod", "1.0.0"));
}

#[test]
fn pull_request_names_what_is_not_promoted() {
    let fixture = with_two_environments();

    let outcome = promote(&fixture, &["--format", "markdown"]).expect_code(0);

    assert!(outcome.stdout.contains(&format!("- in `prod`: `{DNS} stays at 2.0.0")), "{outcome}");
}
