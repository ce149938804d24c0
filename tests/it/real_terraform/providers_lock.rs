//! The lock file after `provender install` is the one that `terraform init` and `terraform providers lock` write.

use provender_test_support::TestRegistry;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    IDN_HOST, RealToolFixture, configuration, portable_provider,
};

/// Constraints of the root module and of a local module, empty where there is none.
const CONSTRAINTS: [(&str, &str); 15] = [
    ("", ""),
    ("~> 1", ""),
    ("~> 1.0", ""),
    ("~> 1.2.0", ""),
    (">= 1.0, < 2", ""),
    (">=1.0,<2", ""),
    ("!= 2.1.0", ""),
    ("!= 2.1, != 1.2.3, >= 0.9.0", ""),
    ("1.2.3", ""),
    ("= 1.2", ""),
    ("2.2.0-Beta1", ""),
    ("1.1.0+b1", ""),
    ("~> 1.0", "~> 1.0.0"),
    (">= 1", ">= 1.0.0, >= 1.0"),
    ("<= 2.0, > 1", "~> 1.2, !=1.2.3"),
];

fn registry() -> TestRegistry {
    let versions =
        ["0.9.0", "1.0.0", "1.0.4", "1.1.0+b1", "1.2.0", "1.2.3", "2.0.0", "2.1.0", "2.2.0-Beta1"];
    let net =
        versions.iter().fold(portable_provider("acme/net"), |net, version| net.version(version));
    TestRegistry::new([net, portable_provider("acme/dns").version("2.0.0")])
}

#[test]
fn lock_file_is_the_one_that_terraform_writes() {
    let registry = registry();
    let Some(fixture) = RealToolFixture::with_registry(&registry) else {
        return;
    };

    let source = format!("{HOST}/acme/net");
    for (number, (in_root, in_module)) in CONSTRAINTS.iter().enumerate() {
        let dirs = ["install", "init", "lock"].map(|verb| format!("{verb}{number}"));
        for dir in &dirs {
            let call = "module \"m\" {\n  source = \"./m\"\n}\n";
            fixture
                .context
                .write(&format!("{dir}/main.tf"), configuration(&[(&source, in_root)]) + call);
            fixture
                .context
                .write(&format!("{dir}/m/main.tf"), configuration(&[(&source, in_module)]));
        }

        let [ours, theirs, locked] = dirs;
        fixture.install(&ours);
        fixture.terraform(&theirs, &["init", "-no-color"]).expect_code(0);
        // Local modules must be known before providers can be locked.
        fixture.terraform(&locked, &["get"]).expect_code(0);
        fixture.terraform(&locked, &["providers", "lock"]).expect_code(0);

        let case = format!("`{in_root}` and `{in_module}`");
        assert_eq!(fixture.lock(&ours), fixture.lock(&theirs), "{case}: init");
        assert_eq!(fixture.lock(&ours), fixture.lock(&locked), "{case}: providers lock");
    }
}

/// Edge cases of the constraint syntax. Both programs must agree on whether each is valid.
const EDGES: [&str; 15] = [
    ">=1.0,<2,",
    ",>= 1",
    "v1.0.0",
    "= v1.0.0",
    "1.0.0.0",
    ">= 1.0.0-beta",
    "~> 1.2.0-beta1",
    "*",
    "1.x",
    ">=  1.0",
    "  >= 1.0  ",
    "=1.0.0 ",
    "== 1.0.0",
    "^1.0.0",
    "01.0.0",
];

#[test]
fn constraint_edge_cases_match_terraform() {
    let registry = registry();
    let Some(fixture) = RealToolFixture::with_registry(&registry) else {
        return;
    };

    let source = format!("{HOST}/acme/net");
    for (number, constraints) in EDGES.iter().enumerate() {
        let dirs = ["install", "init"].map(|verb| format!("{verb}{number}"));
        for dir in &dirs {
            fixture.root(dir, &[(&source, constraints)]);
        }

        let [ours, theirs] = dirs;
        let install = fixture.context.run(["-C", &ours, "install"]);
        let init = fixture.terraform(&theirs, &["init", "-no-color"]);

        let report = format!("`{constraints}`\n{install}\n{init}");
        assert_eq!(install.code == 0, init.code == 0, "{report}");
        assert_eq!(fixture.lock(&ours), fixture.lock(&theirs), "{report}");
    }
}

#[test]
fn several_providers_are_locked_in_the_same_order() {
    let registry = registry();
    let Some(fixture) = RealToolFixture::with_registry(&registry) else {
        return;
    };

    let sources = [(IDN_HOST, "net"), (HOST, "net"), (IDN_HOST, "dns"), (HOST, "dns")];
    let sources = sources.map(|(host, ty)| format!("{host}/acme/{ty}"));
    let requirements: Vec<(&str, &str)> =
        sources.iter().map(|source| (source.as_str(), "> 0.1")).collect();
    for dir in ["install", "lock"] {
        fixture.root(dir, &requirements);
    }

    fixture.install("install");
    fixture.terraform("lock", &["providers", "lock"]).expect_code(0);
    assert_eq!(fixture.lock("install"), fixture.lock("lock"));
}
