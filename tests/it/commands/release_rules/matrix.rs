//! Each kind of rule, for each kind of source, through each command that selects or runs a package.
//!
//! Every source has the old release 1.0.0 and the new release 1.1.0. The root module `old` is locked
//! to the first. `new` is locked to the second, and has it installed and mirrored.

use std::time::Duration;

use jiff::Timestamp;
use serde_json::json;

use provender_test_support::fixtures::basic::{required_providers, write_program};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::remote_module::registry_with_remote_module;
use provender_test_support::fixtures::terragrunt::unit_with_source;
use provender_test_support::fixtures::upgrade::publish_module_releases;
use provender_test_support::module::{call, versioned_call};
use provender_test_support::serve::MirrorServer;
use provender_test_support::server::Transport;
use provender_test_support::terraform::find_terragrunt;
use provender_test_support::{Outcome, ProviderSpec, Reply};

use super::tags::{LONG_AGO, release};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Source {
    Provider,
    RegistryModule,
    Tag,
    PinnedCommit,
    UnitTag,
    UnitPinnedCommit,
}

/// What a rule does to 1.1.0.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Effect {
    None,
    /// No command selects it, but it works where the configuration names it.
    Skipped,
    Denied,
}

/// `ADDRESS` stands for the source.
const RULES: [(&str, Effect); 10] = [
    ("", Effect::None),
    ("deny \"ADDRESS@v1.1.0\" {}", Effect::Denied),
    ("deny \"ADDRESS@>= 1.1\" {}", Effect::Denied),
    ("deny \"ADDRESS\" {}\nallow \"ADDRESS@1.0.0\" {}", Effect::Denied),
    ("deny \"ADDRESS@>= 1.1\" {}\nallow \"ADDRESS@1.1.0\" {}", Effect::None),
    ("deprecate \"ADDRESS@1.1.0\" { reason = \"slow\" }", Effect::Skipped),
    ("min_age = \"7d\"", Effect::Skipped),
    ("not_after = \"YESTERDAY\"", Effect::Skipped),
    ("min_age = \"7d\"\nallow \"ADDRESS@1.1.0\" {}", Effect::None),
    ("min_age = \"7d\"\nKIND \"ADDRESS\" { min_age = \"0d\" }", Effect::None),
];

struct Matrix {
    source: Source,
    modules: ModuleFixture,
    address: String,
}

impl Matrix {
    fn new(source: Source) -> Self {
        let mut modules =
            ModuleFixture::with_fixture(registry_with_remote_module(), Transport::Plain);
        modules.base.cx.env("TG_TF_PATH", "terraform");
        modules.base.cx.env("TG_NON_INTERACTIVE", "true");
        write_program(&modules.base, "bin/terraform", "echo 'Terraform v1.9.0'");

        let (address, [old, new]) = publish(&modules, source);
        let matrix = Self { source, modules, address };
        let file = if matrix.is_unit() { "terragrunt.hcl" } else { "main.tf" };
        for (dir, text) in [("old", old), ("new", new)] {
            matrix.modules.base.cx.write(&format!("{dir}/{file}"), text);
            matrix.run(&format!("lock -C {dir}")).expect_code(0);
        }

        matrix.run("install -C new").expect_code(0);
        matrix.run("mirror --root old --root new --to filled").expect_code(0);
        matrix
    }

    fn is_unit(&self) -> bool {
        matches!(self.source, Source::UnitTag | Source::UnitPinnedCommit)
    }

    fn run(&self, line: &str) -> Outcome {
        self.modules.base.cx.run(line.split(' '))
    }

    fn check_all_rules(&self) {
        let yesterday = (Timestamp::now() - Duration::from_hours(24)).to_string();
        let kind = if self.source == Source::Provider { "provider" } else { "module" };

        for (index, (rule, effect)) in RULES.into_iter().enumerate() {
            let rule = rule.replace("ADDRESS", &self.address).replace("KIND", kind);
            let rule = rule.replace("YESTERDAY", &yesterday);

            self.modules.base.cx.write("provender.hcl", &rule);
            self.check_selection(&rule, effect);
            self.check_use(&rule, effect);

            // The clients of a mirror have no rules of their own.
            self.modules.base.cx.write("provender.hcl", "");
            if !rule.contains("min_age") && !rule.contains("not_after") {
                self.check_mirrors(&rule, effect, &format!("recorded-{index}"));
            }
        }
    }

    fn check_selection(&self, rule: &str, effect: Effect) {
        for (line, list, field) in [
            ("outdated -C old", "outdated", "compatible"),
            ("upgrade -C old --dry-run", "upgrades", "new"),
            ("upgrade -C old --dry-run --mirror ../filled", "upgrades", "new"),
        ] {
            let result = self.run(&format!("{line} --json")).expect_code(0).result();
            let is_selected =
                result[list][0][field].as_str().is_some_and(|new| new.ends_with("1.1.0"));
            assert_eq!(is_selected, effect == Effect::None, "{rule}\n{line}: {result}");
        }
    }

    fn check_use(&self, rule: &str, effect: Effect) {
        let mut lines = vec![
            "install -C new --locked",
            "lock -C new",
            "lock -C new --check",
            "mirror --root new --to other",
        ];
        if !self.is_unit() {
            lines.extend(["exec -C new -- terraform plan", "exec -C new -- terraform init"]);
        }
        for line in lines {
            assert_effect(&self.run(line), effect, &format!("{rule}\n{line}"));
        }

        if self.is_unit()
            && let Some(terragrunt) = find_terragrunt()
        {
            let line = format!("exec -C new -- {} run -- plan", terragrunt.display());
            assert_effect(&self.run(&line), effect, &format!("{rule}\n{line}"));
        }

        self.run("install -C old --locked").expect_code(0);
    }

    /// Checks a server that applies `rule`, and a mirror in `dir` that has recorded it.
    fn check_mirrors(&self, rule: &str, effect: Effect, dir: &str) {
        let cx = &self.modules.base.cx;
        cx.write("rules.hcl", rule);
        self.run(&format!("mirror copy --from filled --to {dir}")).expect_code(0);
        self.run(&format!("mirror --config rules.hcl --root old --to {dir}")).expect_code(0);
        let server =
            MirrorServer::from_command(cx.command(["serve", "filled", "--config", "rules.hcl"]));

        for mirror in [format!("../{dir}"), format!("http://{}/", server.address())] {
            let install = |root: &str| {
                let _ = std::fs::remove_dir_all(cx.work_dir().join(root).join(".terraform"));
                self.run(&format!("install -C {root} --no-cache --mirror {mirror}"))
            };
            let tree =
                |root: &str| self.run(&format!("tree -C {root} --no-cache --mirror {mirror}"));

            // Without a cache, `install` has nowhere to put the source of a unit.
            let fetch = |root| if self.is_unit() { tree(root) } else { install(root) };
            assert_effect(&fetch("new"), effect, &format!("{rule}\nfrom {mirror}"));
            fetch("old").expect_code(0);
        }
        self.run("install -C new").expect_code(0);
    }
}

#[track_caller]
fn assert_effect(outcome: &Outcome, effect: Effect, context: &str) {
    let is_refused = outcome.code != 0;
    assert_eq!(is_refused, effect == Effect::Denied, "{context}: {outcome}");
    assert!(!is_refused || outcome.stderr.contains("denied"), "{context}: {outcome}");
}

/// Publishes both releases. Returns the address, and a configuration for each release.
fn publish(modules: &ModuleFixture, source: Source) -> (String, [String; 2]) {
    let fixture = &modules.base;
    let versions = ["1.0.0", "1.1.0"];

    match source {
        Source::Provider => {
            let old = ProviderSpec::new("acme/dns").version("1.0.0").age(Duration::from_hours(720));
            fixture.registry.publish(&old.version("1.1.0").age(Duration::from_hours(1)));
            let address = format!("{HOST}/acme/dns");
            (address, versions.map(|version| required_providers([("acme/dns", version)])))
        }
        Source::RegistryModule => {
            publish_module_releases(fixture, "far", &versions.map(|version| (version, "")));
            let dated = json!([
                { "version": "1.0.0", "discovered": LONG_AGO },
                { "version": "1.1.0", "discovered": Timestamp::now() },
            ]);
            let list = Reply::json(&json!({ "modules": [{ "versions": dated }] }));
            fixture.registry.route("/v1/modules/acme/far/any/versions", list);

            let address = format!("{HOST}/acme/far/any");
            let texts = versions.map(|version| versioned_call("far", &address, version));
            (address, texts)
        }
        Source::Tag | Source::PinnedCommit | Source::UnitTag | Source::UnitPinnedCommit => {
            let repository = modules.repository("acme/vpc");
            let is_pinned = matches!(source, Source::PinnedCommit | Source::UnitPinnedCommit);
            let is_unit = matches!(source, Source::UnitTag | Source::UnitPinnedCommit);

            let texts = [("v1.0.0", Some(LONG_AGO)), ("v1.1.0", None)].map(|(tag, date)| {
                let commit = release(&repository, tag, date);
                let url =
                    repository.source(&format!("?ref={}", if is_pinned { &commit } else { tag }));
                let text = if is_unit { unit_with_source(&url) } else { call("vpc", &url) };
                text.replace("\"\n}", &format!("\" # {tag}\n}}"))
            });
            (format!("localhost:{}/acme/vpc", modules.server.port()), texts)
        }
    }
}

#[test]
fn rules_hold_for_a_provider() {
    Matrix::new(Source::Provider).check_all_rules();
}

#[test]
fn rules_hold_for_a_registry_module() {
    Matrix::new(Source::RegistryModule).check_all_rules();
}

#[test]
fn rules_hold_for_a_tag() {
    Matrix::new(Source::Tag).check_all_rules();
}

#[test]
fn rules_hold_for_a_pinned_commit() {
    Matrix::new(Source::PinnedCommit).check_all_rules();
}

#[test]
fn rules_hold_for_the_tag_of_a_unit() {
    Matrix::new(Source::UnitTag).check_all_rules();
}

#[test]
fn rules_hold_for_the_pinned_commit_of_a_unit() {
    Matrix::new(Source::UnitPinnedCommit).check_all_rules();
}
