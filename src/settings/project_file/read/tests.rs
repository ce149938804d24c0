//! Valid and invalid project files, and the rules that they define.

use crate::project_file::age_rules::AgeLimit;
use crate::project_file::blocked_release::BlockReason;
use crate::project_file::read::*;
use provender_foundation::address::Release;

fn parse(text: &str) -> ProjectFile {
    ProjectFile::parse(text, "provender.hcl").unwrap_or_else(|error| panic!("{text}: {error:?}"))
}

/// The problems of a file, each with its line.
fn problems(text: &str) -> Vec<String> {
    let error = ProjectFile::parse(text, "provender.hcl").unwrap_err();
    let problems = error.problems.iter();
    problems.map(|problem| format!("{}: {}", problem.position.line, problem.message.text)).collect()
}

#[test]
fn all_settings_become_values() {
    let file = parse(
        r#"
tool      = "tofu"
platforms = ["linux_amd64", "darwin_arm64"]
exclude   = ["examples/**"]
min_age   = "7d"
not_after = "2026-12-01"

provider "hashicorp/aws" {
  versions = ">= 5.0"
  latest   = 3
  per      = "major"
}
provider "acme.example/*/*" { min_age = "0d" }
module "terraform-aws-modules/vpc/aws" {}
"#,
    );

    assert_eq!(file.tool, Some(Tool::Tofu));
    assert_eq!((file.platforms.len(), file.exclude.len()), (2, 1));

    let age = &file.rules.age;
    assert_eq!(age.min_age, Some(Duration::from_hours(7 * 24)));
    assert_eq!(age.not_after.unwrap().to_string(), "2026-12-01T23:59:59.999999999Z");
    assert_eq!(age.min_age_overrides.len(), 1);

    for tool in Tool::ALL {
        let providers = file.providers(tool);
        let (addr, entry) = providers.first_key_value().unwrap();
        assert_eq!(addr.to_string(), format!("{}/hashicorp/aws", tool.default_host()));
        assert_eq!(entry.constraints.to_string(), ">= 5.0.0");
        assert_eq!((entry.latest.count.get(), entry.latest.per), (3, VersionGrouping::Major));
        assert_eq!(file.modules(tool).len(), 1);
    }
}

#[test]
fn patterns_for_directories_have_a_limit() {
    let exclude = |count| format!("exclude = [{}]", "\"a\", ".repeat(count));
    assert_eq!(parse(&exclude(MAX_EXCLUSIONS)).exclude.len(), MAX_EXCLUSIONS);
    assert_eq!(problems(&exclude(1001)), ["1: `exclude` has more than 1000 patterns"]);
}

#[test]
fn last_mirror_entry_for_a_package_wins() {
    let text =
        "provider \"registry.opentofu.org/a/b\" { latest = 1 }\nprovider \"a/b\" { latest = 2 }";
    let count = |tool| {
        let file = parse(text);
        let providers = file.providers(tool);
        providers.values().map(|entry| entry.latest.count.get()).collect::<Vec<_>>()
    };

    assert_eq!(count(Tool::Tofu), [2]);
    assert_eq!(count(Tool::Terraform), [1, 2]);
}

#[test]
fn last_matching_rule_wins() {
    let rules = parse(
        r#"
deny  "acme/net@~> 1.2.0" { reason = "deletes buckets" }
allow "acme/net@1.2.3" { reason = "fixed" }
deny  "evil.example/*/*" {}
deny  "Acme/vpc/aws@2.0.0" {}
deny  "*/*/*/google" {}
"#,
    )
    .rules;

    let provider = |addr: &str, version: &str| {
        let denied = rules.check_provider(&addr.parse().unwrap(), &version.parse().unwrap());
        denied.err().map(|blocked| blocked.to_string())
    };
    for host in ["registry.terraform.io", "registry.opentofu.org"] {
        let addr = format!("{host}/acme/net");
        assert_eq!(
            provider(&addr, "1.2.2"),
            Some(format!("`{addr}` 1.2.2 is denied: deletes buckets (provender.hcl)"))
        );
        assert_eq!(provider(&addr, "1.2.3"), None);
        assert_eq!(provider(&addr, "1.3.0"), None);
    }
    assert!(provider("example.com/acme/net", "1.2.2").is_some_and(|it| it.contains("ambiguous")));
    assert_eq!(provider("example.com/acme/net", "1.2.3"), None);
    assert!(provider("evil.example/a/b", "1.0.0-beta").is_some());

    let module = |addr: &str, version: &str| {
        let addr = ModuleAddr::parse(addr, Tool::Terraform).unwrap();
        rules.check_module(&addr, &version.parse().unwrap()).is_ok()
    };
    assert!(!module("acme/VPC/aws", "2.0"));
    assert!(module("acme/vpc/aws", "2.0.1"));
    assert!(!module("example.com/a/b/google", "1.0.0"));
}

#[test]
fn exact_or_else_last_matching_age_limit_wins() {
    let rules = parse(
        r#"
min_age = "7d"
provider "example.com/acme/dns" { min_age = "3h" }
provider "example.com/*/*" { min_age = "2h" }
provider "example.com/acme/*" { min_age = "0d" }
module "example.com/*/*/*" { min_age = "1h" }
allow "example.com/evil/net@1.0.0" {}
"#,
    )
    .rules;

    let now: Timestamp = "2026-12-08T12:00:00Z".parse().unwrap();
    let released = "2026-12-08T11:00:00Z".parse().unwrap();
    let until = |limit: Option<AgeLimit>| match limit?.block_reason(released, now)? {
        BlockReason::TooNew { until, .. } => Some(until.to_string()),
        other @ (BlockReason::Denied { .. }
        | BlockReason::Deleted
        | BlockReason::Undated
        | BlockReason::AfterCutoff { .. }) => {
            panic!("{other:?}")
        }
    };

    for (addr, version, expected) in [
        ("other.example/acme/net", "1.0.0", Some("2026-12-15T11:00:00Z")),
        ("example.com/evil/net", "1.1.0", Some("2026-12-08T13:00:00Z")),
        ("example.com/evil/net", "1.0.0", None),
        ("example.com/acme/net", "1.0.0", None),
        ("example.com/acme/dns", "1.0.0", Some("2026-12-08T14:00:00Z")),
    ] {
        let limit =
            rules.age_limit(&Release::Provider(addr.parse().unwrap(), version.parse().unwrap()));
        assert_eq!(until(limit).as_deref(), expected, "{addr} {version}");
    }

    // An hour old is old enough.
    let module = ModuleAddr::parse("example.com/a/b/c", Tool::Terraform).unwrap();
    let limit = rules.age_limit(&Release::Module(module, "1.0.0".parse().unwrap()));
    assert!(limit.is_some() && until(limit).is_none());
}

#[test]
fn all_problems_are_reported_with_their_lines() {
    let text = r#"tol = "tofu"
tool = "terrafrom"
platforms = ["linux_amd64", "linux"]
exclude = "examples"
min_age = "soon"
not_after = "2026-13-01"
dney "a/b@1.0.0" {}
deny "a/b@x" {}
deny "a/b" "c" {}
deny "a/b" { raeson = "x" }
provider "*/*/*" { latest = 1 }
provider "a/b" { latest = 0 }
provider "a/b" { per = "mayor" }
provider "a/b" {
  version = "1"
  x {
  }
}
module "a/b" {}
allow "a/b@" {}
deny "a/b" { version = "3.7.2" }
"#;
    let expected = [
        "1: unknown argument `tol`; did you mean `tool`?",
        "2: `terrafrom` is neither `terraform` nor `tofu`",
        "3: `linux` is not a platform; expected OS_ARCH, e.g. `linux_amd64`",
        "4: expected a list in `exclude`, found a single value",
        "5: expected a whole number with a unit, e.g. `30s`, `10m`, `2h` or `7d`",
        "6: expected a day or a time in `not_after`, e.g. `2026-12-01` or `2026-12-01T12:00:00Z`",
        "7: unknown block `dney`; did you mean `deny`?",
        "8: `x` is not a version constraint: `x` has a wildcard instead of a number",
        "9: a `deny` block must have one label, an address, not 2",
        "10: unknown argument `raeson`; did you mean `reason`?",
        "11: a block with `*` for the host can only have `min_age`",
        "12: expected `\"all\"` or a whole number of at least 1 in `latest`",
        "13: expected `major` or `minor` in `per`",
        "15: unknown argument `version`; did you mean `versions`?",
        "16: unexpected block `x` in `provider`",
        "19: `a/b` is not a module address; expected `[HOST/]NAMESPACE/NAME/SYSTEM`",
        "20: `a/b@` has nothing after the `@`",
        "21: unknown argument `version`; add `@3.7.2` to the label instead",
    ];

    assert_eq!(problems(text), expected);
}

#[test]
fn block_written_as_an_argument_is_shown_as_a_block() {
    let expected = [r#"1: `deny` is a block; write `deny "ADDRESS" {}`"#];
    assert_eq!(problems("deny = [\"a/b\"]\n"), expected);
}

#[test]
fn times_have_an_offset() {
    let timestamp = |text: &str| read_timestamp(text).ok().map(|time| time.to_string());
    let noon = Some("2026-12-01T12:00:00Z".to_owned());
    assert_eq!(timestamp("2026-12-01T12:00:00Z"), noon);
    assert_eq!(timestamp("2026-12-01T13:00:00+01:00"), noon);

    for text in ["2026-12-01T12:00:00", "", "yesterday", "2026-02-30"] {
        assert_eq!(timestamp(text), None, "{text}");
    }
}

#[test]
fn long_reason_is_refused() {
    for (length, is_read) in [(1000, true), (1001, false)] {
        let text = format!("deny \"a/b\" {{ reason = \"{}\" }}", "x".repeat(length));
        assert_eq!(ProjectFile::parse(&text, "provender.hcl").is_ok(), is_read, "{length}");
    }
}
