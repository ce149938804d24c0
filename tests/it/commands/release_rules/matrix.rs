//! Each kind of rule, from a project and from a mirror, for each name of a release, through each
//! command that selects or runs a package, with a cold and a warm cache and download.
//!
//! Every source has the old release 1.0.0 and the new release 1.1.0. The root module `old` is locked
//! to the first. `new` is locked to the second, and has it installed. The mirror `filled` has both, and
//! `partial` only the first.
//!
//! A second part denies the release of `old` in each place, edits that root module, and follows the hints.

use std::cell::Cell;
use std::path::Path;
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
use provender_test_support::repository::{git, git_with_input};
use provender_test_support::serve::MirrorServer;
use provender_test_support::server::{TestServer, Transport};
use provender_test_support::terraform::find_terragrunt;
use provender_test_support::{Outcome, ProviderSpec, Reply, exit_code};

use super::git_tags::{LONG_AGO, release};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Source {
    Provider,
    RegistryModule,
    Call(Name),
    Unit(Name),
}

/// How the root module `new` names the release v1.1.0 of a repository.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Name {
    Commit,
    /// What follows the repository's address.
    Query(&'static str),
}

const TAG: Name = Name::Query("?ref=v1.1.0");

/// What a rule does to 1.1.0.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Effect {
    None,
    /// No command selects it, but it works where the configuration names it.
    Skipped,
    /// Like `Skipped`, but `check` fails for a provider or a registry module.
    HeldBack,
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
    ("min_age = \"7d\"", Effect::HeldBack),
    ("not_after = \"YESTERDAY\"", Effect::HeldBack),
    ("min_age = \"7d\"\nallow \"ADDRESS@1.1.0\" {}", Effect::None),
    ("min_age = \"7d\"\nKIND \"ADDRESS\" { min_age = \"0d\" }", Effect::None),
];

/// What is removed before a run: nothing, the downloads of `new`, and also the cache.
const MISSING: [&[&str]; 3] = [
    &[],
    &["new/.terraform", "new/.terragrunt-cache"],
    &["new/.terraform", "new/.terragrunt-cache", "cache"],
];

/// Where a rule is kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Place {
    Project,
    Directory,
    Server,
    StaticServer,
}

/// What the user does to a root module whose locked release is denied.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Edit {
    Nothing,
    /// Gives the call another name, and a constraint that also allows the fix.
    Rename,
    /// Changes the constraint to the fix.
    Pin,
    /// Removes the provider, which stays locked for a remote state.
    Remove,
    /// Deletes the lock files.
    Unlock,
}

const LOCK_FILES: [&str; 2] = [".terraform.lock.hcl", ".provender.lock.hcl"];

struct Matrix {
    source: Source,
    modules: ModuleFixture,
    address: String,
    turn: Cell<usize>,
}

impl Matrix {
    fn new(source: Source) -> Self {
        let mut modules =
            ModuleFixture::with_fixture(registry_with_remote_module(), Transport::Plain);
        let cache = modules.base.cx.work_dir().join("cache");
        modules.base.cx.env("PROVENDER_CACHE_DIR", cache);
        modules.base.cx.env("TG_TF_PATH", "terraform");
        modules.base.cx.env("TG_NON_INTERACTIVE", "true");

        // Only Terragrunt needs a version.
        let script =
            if matches!(source, Source::Unit(_)) { "echo 'Terraform v1.9.0'" } else { "true" };
        write_program(&modules.base, "bin/terraform", script);

        let (address, [old, new]) = publish(&modules, source);
        let matrix = Self { source, modules, address, turn: Cell::new(0) };
        let file = if matrix.is_unit() { "terragrunt.hcl" } else { "main.tf" };
        for (dir, text) in [("old", old), ("new", new)] {
            matrix.modules.base.cx.write(&format!("{dir}/{file}"), text);
            matrix.run(&format!("lock -C {dir}")).expect_code(0);
        }

        matrix.download();
        matrix.run("mirror --root old --root new --to filled").expect_code(0);
        matrix.run("mirror --root old --to partial").expect_code(0);
        matrix.modules.base.cx.write("new/saved.plan", "");
        matrix
    }

    fn is_unit(&self) -> bool {
        matches!(self.source, Source::Unit(_))
    }

    fn run(&self, line: &str) -> Outcome {
        self.modules.base.cx.run(line.split(' '))
    }

    fn check_all_rules(&self) {
        self.check_rules(&RULES);
    }

    /// Only the rules that tell two names of a release apart: a range, and an exception from it.
    fn check_denials(&self) {
        self.check_rules(&[RULES[2], RULES[4]]);
    }

    fn check_rules(&self, rules: &[(&str, Effect)]) {
        let yesterday = (Timestamp::now() - Duration::from_hours(24)).to_string();
        let kind = if self.source == Source::Provider { "provider" } else { "module" };

        for (index, (rule, effect)) in rules.iter().copied().enumerate() {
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

    /// Like [`Self::check_rules`], for a rule that does not decide which release `old` moves to.
    fn check_project_and_mirrors(&self, rule: &str, effect: Effect, index: usize) {
        let rule = rule.replace("ADDRESS", &self.address);
        self.modules.base.cx.write("provender.hcl", &rule);
        self.check_use(&rule, effect);

        self.modules.base.cx.write("provender.hcl", "");
        self.check_mirrors(&rule, effect, &format!("recorded-{index}"));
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
        assert_effect(&self.run("mirror --root new --to other"), effect, rule);
        self.check_verdicts(rule, effect, "");
        self.check_runs(rule, effect, "");

        self.run("install -C old --locked").expect_code(0);
    }

    /// Checks the commands that judge the locked release of `new` without installing it.
    fn check_verdicts(&self, rule: &str, effect: Effect, options: &str) {
        let mut lines = vec![format!("lock -C new{options}"), format!("check -C new{options}")];
        if !self.is_unit() {
            let tool = format!("exec -C new{options} -- terraform");
            lines.extend([format!("{tool} plan"), format!("{tool} apply saved.plan")]);
        }
        for line in lines {
            let outcome = self.run(&line);
            let has_version = matches!(self.source, Source::Provider | Source::RegistryModule);
            if effect == Effect::HeldBack && has_version && line.starts_with("check") {
                outcome.expect_failure(exit_code::NOT_FOUND, "is held back");
                continue;
            }
            assert_effect(&outcome, effect, &format!("{rule}\n{line}"));
            assert!(!outcome.to_string().contains("not-published"), "{rule}\n{line}: {outcome}");
        }

        let commands: &[&str] =
            if effect == Effect::Denied { &["outdated", "upgrade --dry-run"] } else { &[] };
        for command in commands {
            let outcome = self.run(&format!("{command} -C new{options}"));
            assert!(outcome.to_string().contains(" is denied"), "{rule}\n{command}: {outcome}");
        }
    }

    /// The commands that install or run `new`, with these `options`.
    fn runs(&self, options: &str) -> Vec<String> {
        let command = if self.is_unit() {
            find_terragrunt().map(|terragrunt| format!("{} run -- plan", terragrunt.display()))
        } else {
            Some("terraform init".to_owned())
        };

        let exec = command.map(|command| format!("exec -C new{options} -- {command}"));
        [format!("install -C new --locked{options}")].into_iter().chain(exec).collect()
    }

    /// Checks [`Self::runs`] with the package in place, then in the cache, then in neither. Without a
    /// denial, the calls take turns with these states, since each run costs a download.
    fn check_runs(&self, rule: &str, effect: Effect, options: &str) {
        let cx = &self.modules.base.cx;
        let turn = self.turn.replace(self.turn.get() + 1) % MISSING.len();
        let states = if effect == Effect::Denied { &MISSING } else { &MISSING[turn..=turn] };

        for missing in states {
            for line in self.runs(options) {
                for dir in *missing {
                    remove_dir(&cx.work_dir().join(dir));
                }
                let context = format!("{rule}\n{line}\nwithout {missing:?}");
                assert_effect(&self.run(&line), effect, &context);
            }
        }

        if effect == Effect::Denied {
            let rules = cx.read("provender.hcl");
            cx.write("provender.hcl", "");
            self.download();
            cx.write("provender.hcl", rules);
        }
    }

    fn download(&self) {
        for line in self.runs("") {
            self.run(&line).expect_code(0);
        }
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
            self.check_verdicts(rule, effect, &format!(" --mirror {mirror}"));
            self.check_runs(rule, effect, &format!(" --mirror {mirror}"));
            self.run(&format!("install -C old --locked --mirror {mirror}")).expect_code(0);
        }

        let site = self.static_server(dir);
        let line = format!("install -C new --locked --mirror {}/", site.base_url());
        assert_effect(&self.run(&line), effect, &format!("{rule}\n{line}"));
    }

    /// Checks that the installed release is denied by a mirror that does not have it.
    fn check_mirrors_without_the_release(&self) {
        let cx = &self.modules.base.cx;
        let rule = RULES[2].0.replace("ADDRESS", &self.address);
        cx.write("provender.hcl", "");
        cx.write("rules.hcl", &rule);
        self.run("mirror copy --from partial --to lacking").expect_code(0);
        self.run("mirror verify lacking --fix --config rules.hcl").expect_code(0);
        let server =
            MirrorServer::from_command(cx.command(["serve", "partial", "--config", "rules.hcl"]));

        for mirror in ["../lacking".to_owned(), format!("http://{}/", server.address())] {
            let options = format!(" --mirror {mirror}");
            self.check_verdicts(&rule, Effect::Denied, &options);
            self.check_runs(&rule, Effect::Denied, &options);
        }

        let site = self.static_server("lacking");
        self.check_verdicts(&rule, Effect::Denied, &format!(" --mirror {}/", site.base_url()));
    }

    /// Serves the mirror in `dir` as the guide advises.
    fn static_server(&self, dir: &str) -> TestServer {
        let dir = self.modules.base.cx.work_dir().join(dir);
        let site = TestServer::builder().transport(Transport::Plain).directory(&dir).start();
        site.intercept(|request| {
            let is_hidden = ["/catalogs/", "/unlisted/"].map(|dir| request.path().contains(dir));
            is_hidden.contains(&true).then(|| Reply::status(404))
        });
        site
    }

    /// Denies 1.0.0 in each place, with a copy of the mirror `base`. All places have to agree, and
    /// `lock` has to exit with the code that each of the `edits` has.
    fn check_edits(&self, base: &str, edits: &[(Edit, i32)]) {
        let cx = &self.modules.base.cx;
        let rule = format!("deny \"{}@1.0.0\" {{}}", self.address);
        cx.write("rules.hcl", &rule);

        // A mirror records no rule that would leave nothing of it.
        self.modules.base.registry.publish(&ProviderSpec::new("acme/other").version("1.0.0"));
        self.run(&format!("mirror {HOST}/acme/other --to {base}")).expect_code(0);

        let mut results = Vec::new();
        for place in [Place::Project, Place::Directory, Place::Server, Place::StaticServer] {
            let dir = format!("{base}-{place:?}");
            self.run(&format!("mirror copy --from {base} --to {dir}")).expect_code(0);
            if matches!(place, Place::Directory | Place::StaticServer) {
                self.run(&format!("mirror verify {dir} --fix --config rules.hcl")).expect_code(0);
            }

            let serve = || cx.command(["serve", &dir, "--config", "rules.hcl"]);
            let server = (place == Place::Server).then(|| MirrorServer::from_command(serve()));
            let site = (place == Place::StaticServer).then(|| self.static_server(&dir));
            let storage = cx.work_dir().join(&dir).display().to_string();
            let mirror = (server.as_ref().map(|server| format!("http://{}/", server.address())))
                .or(site.as_ref().map(|site| format!("{}/", site.base_url())))
                .unwrap_or(storage.clone());

            let mut cells = Vec::new();
            for &(edit, expected) in edits {
                let root = format!("{dir}-{edit:?}");
                self.write_edited(&root, edit);
                cx.write(
                    &format!("{root}/provender.hcl"),
                    if place == Place::Project { &rule } else { "" },
                );

                let options = format!("-C {root} --mirror {mirror}");
                let lock = self.run(&format!("lock {options}"));
                assert_eq!(lock.code, expected, "{root}: {lock}");

                let after_lock = self.locked_versions(&root);
                let hints = self.follow_hints(&format!("check {options}"), &storage);
                cells.push((edit, after_lock, hints, self.locked_versions(&root)));
            }
            results.push((place, cells));
        }

        for (place, cells) in &results {
            assert_eq!(*cells, results[0].1, "{place:?}");
        }
    }

    /// Plans a unit with each of the `sources`, which cannot be computed, under `rule` in each place.
    /// Each source comes with its effect.
    fn check_uncomputed(&self, rule: &str, sources: &[(&str, Effect)], index: usize) {
        let Some(terragrunt) = find_terragrunt() else { return };
        let cx = &self.modules.base.cx;
        let rule = rule.replace("ADDRESS", &self.address);
        cx.write("rules.hcl", &rule);

        let dir = format!("recorded-{index}");
        self.run(&format!("mirror copy --from filled --to {dir}")).expect_code(0);
        self.run(&format!("mirror verify {dir} --fix --config rules.hcl")).expect_code(0);
        let server =
            MirrorServer::from_command(cx.command(["serve", "filled", "--config", "rules.hcl"]));
        let site = self.static_server(&dir);

        for (place, options) in [
            (Place::Project, String::new()),
            (Place::Directory, format!(" --mirror ../{dir}")),
            (Place::Server, format!(" --mirror http://{}/", server.address())),
            (Place::StaticServer, format!(" --mirror {}/", site.base_url())),
        ] {
            for (source, effect) in sources {
                let flags = "feature \"ref\" {\n  default = \"v1.1.0\"\n}\n";
                let flags =
                    format!("{flags}feature \"all\" {{\n  default = \"{}\"\n}}\n", self.url());
                cx.write("flagged/terragrunt.hcl", flags + &unit_with_source(source));
                cx.write("flagged/provender.hcl", if place == Place::Project { &rule } else { "" });

                let line =
                    format!("exec -C flagged{options} -- {} run -- plan", terragrunt.display());
                let outcome = self.run(&line);
                let context = format!("{rule}\n{place:?}, {source}");
                assert_effect(&outcome, *effect, &context);

                let names_mirror = outcome.stderr.contains("(in the mirror `");
                let is_for_mirror = *effect == Effect::Denied && place != Place::Project;
                assert_eq!(names_mirror, is_for_mirror, "{context}: {outcome}");
            }
        }
    }

    /// The source of the unit `new`.
    fn url(&self) -> String {
        let text = self.modules.base.cx.read("new/terragrunt.hcl");
        text.split('"').nth(1).unwrap().to_owned()
    }

    /// Writes an edited copy of `old` to `root`.
    fn write_edited(&self, root: &str, edit: Edit) {
        let cx = &self.modules.base.cx;
        let old = cx.read("old/main.tf");
        let text = match edit {
            Edit::Nothing | Edit::Unlock => old,
            Edit::Rename => {
                old.replace("module \"", "module \"new_").replace("\"1.0.0", "\">= 1.0.0")
            }
            Edit::Pin => cx.read("new/main.tf"),
            Edit::Remove => "terraform {\n  backend \"http\" {}\n}\n".to_owned(),
        };
        cx.write(&format!("{root}/main.tf"), text);

        for name in LOCK_FILES.into_iter().filter(|_| edit != Edit::Unlock) {
            if let Ok(bytes) = std::fs::read(cx.work_dir().join("old").join(name)) {
                cx.write(&format!("{root}/{name}"), bytes);
            }
        }
    }

    /// The lines of the lock files in `root` that say what is locked.
    fn locked_versions(&self, root: &str) -> Vec<String> {
        let dir = self.modules.base.cx.work_dir().join(root);
        let texts =
            LOCK_FILES.map(|name| std::fs::read_to_string(dir.join(name)).unwrap_or_default());

        let is_pin = |line: &&str| line.contains("version ") || line.contains("commit ");
        texts.concat().lines().filter(is_pin).map(str::to_owned).collect()
    }

    /// Follows the first hint of `check`, and of each command that fails, until `check` passes. Returns
    /// how many hints that has taken. `storage` is the directory of the mirror.
    fn follow_hints(&self, check: &str, storage: &str) -> usize {
        let mut line = check.to_owned();
        let mut log = Vec::new();
        loop {
            // An `Outcome` has placeholders for ports and paths.
            let words = line.split(' ').map(|word| word.trim_matches('\''));
            let output = self.modules.base.cx.command(words).output().unwrap();
            if output.status.success() && line == check {
                return log.len();
            }
            if output.status.success() {
                check.clone_into(&mut line);
                continue;
            }

            let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
            log.push(format!("$ {line}\n{stderr}"));
            let hint = stderr.lines().find(|line| line.starts_with("hint:"));
            let command = hint.and_then(|hint| hint.split("`provender ").nth(1)?.split('`').next());
            match command {
                Some(command) if log.len() <= 3 => line = command.replace("MIRROR", storage),
                Some(_) | None => panic!("{}", log.concat()),
            }
        }
    }
}

fn remove_dir(dir: &Path) {
    if dir.exists() {
        std::fs::remove_dir_all(dir).unwrap();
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
        Source::Call(name) | Source::Unit(name) => {
            let repository = modules.repository("acme/vpc");
            let old = release(&repository, "v1.0.0", Some(LONG_AGO));
            let directory = "commit refs/heads/main\ncommitter t <t@example.test> 0 +0000\ndata 0\n\
                             from refs/heads/main^0\nM 644 inline net/main.tf\ndata 0\n";
            git_with_input(&repository.work, &["fast-import", "--quiet"], directory);
            git(&repository.work, &["tag", "nightly", "main"]);
            let new = release(&repository, "v1.1.0", None);
            for moving in ["v1", "stable"] {
                git(&repository.work, &["tag", moving, &new]);
            }
            git(&repository.work, &["branch", "release/1.1.0", &new]);
            repository.publish();

            let queries = match name {
                Name::Commit => [format!("?ref={old}"), format!("?ref={new}")],
                Name::Query(query) => ["?ref=v1.0.0".to_owned(), query.to_owned()],
            };
            let texts = [0, 1].map(|index| {
                let url = repository.source(&queries[index]);
                let is_unit = source == Source::Unit(name);
                let text = if is_unit { unit_with_source(&url) } else { call("vpc", &url) };
                let comment = format!("\" # v{}\n}}", versions[index]);
                if name == Name::Commit { text.replace("\"\n}", &comment) } else { text }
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
    Matrix::new(Source::Call(TAG)).check_all_rules();
}

#[test]
fn rules_hold_for_a_pinned_commit() {
    Matrix::new(Source::Call(Name::Commit)).check_all_rules();
}

#[test]
fn rules_hold_for_the_tag_of_a_unit() {
    Matrix::new(Source::Unit(TAG)).check_all_rules();
}

#[test]
fn rules_hold_for_the_pinned_commit_of_a_unit() {
    Matrix::new(Source::Unit(Name::Commit)).check_denials();
}

#[test]
fn rules_hold_for_a_moving_tag() {
    for query in ["?ref=v1", "?ref=stable"] {
        Matrix::new(Source::Call(Name::Query(query))).check_denials();
    }
}

#[test]
fn rules_hold_for_the_moving_tag_of_a_unit() {
    Matrix::new(Source::Unit(Name::Query("?ref=v1"))).check_denials();
}

#[test]
fn all_places_agree_about_a_unit_with_an_unknown_ref_or_source() {
    let matrix = Matrix::new(Source::Unit(TAG));
    let unknown_ref = matrix.url().replace("v1.1.0", "${feature.ref.value}");

    for (index, (rule, for_ref, for_source)) in [
        ("deny \"ADDRESS@v1.1.0\" {}", Effect::Denied, Effect::Denied),
        ("deny \"ADDRESS-other@v1.1.0\" {}", Effect::None, Effect::Denied),
        ("deny \"hashicorp/aws@1.1.0\" {}", Effect::None, Effect::None),
    ]
    .into_iter()
    .enumerate()
    {
        let sources = [(&*unknown_ref, for_ref), ("${feature.all.value}", for_source)];
        matrix.check_uncomputed(rule, &sources, index);
    }
}

#[test]
fn rules_hold_for_other_spellings_of_a_tag() {
    for query in ["?ref=tags/v1.1.0", "//.?ref=refs/tags/v1.1.0"] {
        Matrix::new(Source::Call(Name::Query(query))).check_denials();
    }
}

#[test]
fn rules_of_a_mirror_hold_for_a_version_that_it_lacks() {
    for source in [Source::Provider, Source::RegistryModule] {
        Matrix::new(source).check_mirrors_without_the_release();
    }
}

const DENIED: i32 = exit_code::NOT_FOUND;

#[test]
fn all_places_agree_after_an_edit_of_a_provider() {
    let matrix = Matrix::new(Source::Provider);
    matrix.check_edits("filled", &[(Edit::Pin, 0), (Edit::Remove, 0), (Edit::Unlock, DENIED)]);
    matrix.check_edits("partial", &[(Edit::Nothing, DENIED)]);
}

#[test]
fn all_places_agree_after_an_edit_of_a_registry_module() {
    let matrix = Matrix::new(Source::RegistryModule);
    matrix.check_edits("filled", &[(Edit::Rename, DENIED), (Edit::Pin, 0), (Edit::Unlock, DENIED)]);
    matrix.check_edits("partial", &[(Edit::Nothing, DENIED)]);
}

#[test]
fn all_places_agree_after_an_edit_of_a_tag() {
    Matrix::new(Source::Call(TAG)).check_edits("filled", &[(Edit::Rename, DENIED), (Edit::Pin, 0)]);
}

#[test]
fn rules_hold_for_one_directory_of_a_repository() {
    let matrix = Matrix::new(Source::Call(Name::Query("//net?ref=v1.1.0")));

    for (index, (rule, effect)) in [
        ("deny \"ADDRESS//net@1.1.0\" {}", Effect::Denied),
        ("deny \"ADDRESS//dns@1.1.0\" {}", Effect::None),
        ("deny \"ADDRESS@1.1.0\" {}\nallow \"ADDRESS//dns@1.1.0\" {}", Effect::Denied),
        ("deny \"ADDRESS@1.1.0\" {}\nallow \"ADDRESS//net@1.1.0\" {}", Effect::None),
    ]
    .into_iter()
    .enumerate()
    {
        matrix.check_project_and_mirrors(rule, effect, index);
    }
}

#[test]
fn rules_for_versions_take_no_branch_for_a_release() {
    let matrix = Matrix::new(Source::Call(Name::Query("?ref=release/1.1.0")));

    for (index, (rule, effect)) in [
        ("deny \"ADDRESS@>= 1.1\" {}", Effect::None),
        ("deny \"ADDRESS\" {}\nallow \"ADDRESS@>= 1.0\" {}", Effect::Denied),
        ("deny \"ADDRESS@release/1.1.0\" {}", Effect::Denied),
    ]
    .into_iter()
    .enumerate()
    {
        matrix.check_project_and_mirrors(rule, effect, index);
    }
}

#[test]
fn unit_answers_the_doubt_that_a_mirror_raises_about_its_commit() {
    let matrix = Matrix::new(Source::Unit(Name::Query("?ref=nightly")));
    let cx = &matrix.modules.base.cx;
    cx.write("rules.hcl", format!("deny \"{}@v2.0.0\" {{}}", matrix.address));
    matrix.run("mirror verify filled --fix --config rules.hcl").expect_code(0);
    let lock = cx.read("new/.provender.lock.hcl");
    let commit =
        lock.split('"').find(|text| text.len() == 40 && !text.contains([' ', ':'])).unwrap();

    let exception = format!("allow \"{}@{commit}\" {{}}", matrix.address);
    for (rule, effect) in [("", Effect::Denied), (&*exception, Effect::None)] {
        cx.write("provender.hcl", rule);
        matrix.check_runs(rule, effect, " --mirror ../filled");
    }
}

#[test]
fn moving_tag_of_a_unit_waits_for_the_minimum_age_unless_it_is_locked() {
    let matrix = Matrix::new(Source::Unit(Name::Query("?ref=v1")));
    let Some(plan) = matrix.runs("").into_iter().nth(1) else { return };
    let cx = &matrix.modules.base.cx;
    cx.write("provender.hcl", "min_age = \"7d\"");
    matrix.run(&plan).expect_code(0);

    for dir in ["old", "new"] {
        std::fs::remove_file(cx.work_dir().join(dir).join(".provender.lock.hcl")).unwrap();
    }
    let outcome = matrix.run(&plan);
    assert!(outcome.code != 0 && outcome.stderr.contains("v1.1.0 is held back"), "{outcome}");
    matrix.run(&plan.replace("-C new", "-C old")).expect_code(0);
}
