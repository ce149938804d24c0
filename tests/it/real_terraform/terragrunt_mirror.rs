//! With a mirror, `exec` is all that the real Terragrunt needs behind an air gap.

use std::collections::BTreeSet;
use std::fs;

use insta::assert_snapshot;
use provender_foundation::hash::Sha256Digest;
use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    RealToolFixture, publish_module_version, services,
};
use provender_test_support::repository::{Repository, git, smart_http_reply};
use provender_test_support::serve::MirrorServer;
use provender_test_support::server::Transport;
use provender_test_support::{
    Outcome, Reply, TestContext, TestRegistry, TestServer, programs, symlink, terraform, tree,
};

use super::terragrunt::{Live, unit};

pub(super) const TFR_SOURCE: &str = "tfr:///acme/app/any//app?version=1.0.0";
const PLAN_ALL: &str = "run --all -- plan -no-color";

/// A module whose plan prints `text`.
pub(super) fn module(text: &str) -> String {
    format!("output \"origin\" {{\n  value = \"{text}\"\n}}\n")
}

/// Units, with a git host and a public registry for their sources.
pub(super) struct Origins {
    pub(super) live: Live,
    pub(super) registry: TestRegistry,
    pub(super) git_host: TestServer,
    pub(super) modules: Repository,
}

impl Origins {
    pub(super) fn new() -> Option<Self> {
        let registry = TestRegistry::new([]);
        let mut live = Live::new(&registry)?;
        let files = [archive_file("app/main.tf", &module("from-registry"))];
        publish_module_version(&registry, "acme/app/any", "1.0.0", &files);

        let context = &mut live.base.context;
        context.config(&services(&registry).replace(HOST, "registry.terraform.io"));
        context.env("PROVENDER_TOOL", "terraform");
        symlink(&live.terragrunt, context.path("bin/terragrunt")).unwrap();

        let git_host = TestServer::builder().transport(Transport::Plain).start();
        let root = context.path("web");
        git_host.intercept(move |request| Some(smart_http_reply(&root, request)));

        // No request reaches a real host: this is not a proxy.
        context.env("HTTPS_PROXY", git_host.base_url());
        context.env("NO_PROXY", "localhost,127.0.0.1");

        let modules = repository(context, &git_host, "modules");
        modules.commit([("app/main.tf", &module("from-v1"))], "v1");
        Some(Self { live, registry, git_host, modules })
    }

    pub(super) fn context(&self) -> &TestContext {
        &self.live.base.context
    }

    pub(super) fn write_unit(&self, dir: &str, source: &str, rest: &str) {
        self.context().write(&format!("{dir}/terragrunt.hcl"), unit(source, rest));
    }

    pub(super) fn git_source(&self, reference: &str) -> String {
        self.modules.source(&format!("//app?ref={reference}"))
    }

    pub(super) fn lock_and_mirror(&self, options: &[&str]) {
        self.live.base.provender(&["lock", "--recursive"]);
        self.live.base.provender(&[&["mirror", "-r", "--to", "../mirror"], options].concat());
    }

    /// Moves to a machine without caches, on which both origins refuse all requests.
    fn cross_air_gap(&mut self) {
        for server in [&self.git_host, &self.registry] {
            server.intercept(|_| Some(Reply::status(403)));
            server.clear_requests();
        }
        self.live.git(&["clean", "--quiet", "-ffdX"]);

        let context = &mut self.live.base.context;
        context.another_machine();
        context.env("PROVENDER_CACHE_DIR", context.path("cache-inside"));
    }

    fn outside_requests(&self) -> Vec<String> {
        [self.git_host.request_lines(), self.registry.request_lines()].concat()
    }

    fn assert_nothing_is_left(&self) {
        let left = tree::names(&self.context().path("tmp"));
        assert!(!left.iter().any(|name| name.contains("provender")), "{left:?}");
    }

    fn terragrunt(&self, arguments: &str) -> Outcome {
        let start = ["exec", "--mirror", "../mirror", "--", "terragrunt"];
        self.context().run(start.into_iter().chain(arguments.split(' ')))
    }
}

pub(super) fn repository(context: &TestContext, host: &TestServer, name: &str) -> Repository {
    let work = context.path(&format!("work-{name}"));
    let bare = context.path(&format!("web/{name}.git"));
    Repository::create(work, bare, &format!("{}/{name}.git", host.base_url()))
}

fn assert_plans(outcome: Outcome, outputs: &[&str]) {
    let outcome = outcome.expect_code(0);
    for output in outputs {
        assert!(outcome.stdout.contains(output), "{output}: {outcome}");
    }
    assert!(!outcome.stderr.contains("warning:"), "{outcome}");
}

/// A git source, a registry source, and a stack whose catalog has a unit with a third source.
fn origins_with_all_sources() -> Option<Origins> {
    let origins = Origins::new()?;
    origins.write_unit("git", &origins.git_source("v1"), "");
    origins.write_unit("tfr", TFR_SOURCE, "");

    let pinned = origins.modules.commit([("app/main.tf", &module("from-commit"))], "v2");
    let catalog = repository(origins.context(), &origins.git_host, "catalog");
    catalog.commit([("unit/terragrunt.hcl", &unit(&origins.git_source(&pinned), ""))], "v1");

    let source = catalog.source("//unit?ref=v1");
    let stack = format!("unit \"app\" {{\n  source = \"{source}\"\n  path = \"app\"\n}}\n");
    origins.context().write("stack/terragrunt.stack.hcl", stack);
    origins.context().run_program(&origins.live.terragrunt, ["stack", "generate"]).expect_code(0);

    origins.lock_and_mirror(&[]);
    Some(origins)
}

#[test]
fn mirror_in_a_directory_supplies_all_sources() {
    let Some(mut origins) = origins_with_all_sources() else { return };
    let outputs = ["from-v1", "from-registry", "from-commit"];

    // Terragrunt 1.0 has the store as an experiment.
    for (name, value) in [("TG_NO_CAS", "true"), ("TG_EXPERIMENT", "cas")] {
        origins.cross_air_gap();
        origins.live.base.context.env_remove("TG_NO_CAS");
        origins.live.base.context.env(name, value);

        assert_plans(origins.terragrunt(PLAN_ALL), &outputs);
        assert_eq!(origins.outside_requests(), [""; 0]);
        origins.assert_nothing_is_left();
    }
}

#[test]
fn mirror_behind_a_server_supplies_the_terragrunt_of_a_script() {
    let Some(mut origins) = origins_with_all_sources() else { return };
    origins.cross_air_gap();
    let server = MirrorServer::start(origins.context(), "../mirror");
    origins.live.base.context.env("PROVENDER_MIRROR", format!("http://{}/", server.address()));

    let script = format!("terragrunt {PLAN_ALL}");
    let outcome = origins.context().run(["exec", "--", "sh", "-c", &script]);

    assert_plans(outcome, &["from-v1", "from-registry", "from-commit"]);
    origins.assert_nothing_is_left();
    assert_eq!(origins.outside_requests(), [""; 0]);
}

#[test]
fn large_packages_and_submodules_are_served() {
    let Some(mut origins) = Origins::new() else { return };

    // Digests do not compress well, so the packages stay large.
    let digests = (0..400_000_u32).map(|number| Sha256Digest::compute(&number.to_be_bytes()));
    let data: String = digests.map(|digest| digest.to_string()).collect();

    let files = [archive_file("app/main.tf", &module("large")), archive_file("app/data", &data)];
    origins.registry.route("/v1/modules/acme/app/any/1.0.0/module.zip", Reply::body(zip(&files)));
    origins.write_unit("tfr", TFR_SOURCE, "");

    let inner = repository(origins.context(), &origins.git_host, "inner");
    inner.commit([("main.tf", &module("from-submodule")), ("data", &data)], "v1");
    let url = inner.source("").replace("git::", "");
    git(&origins.context().path("work-modules"), &["submodule", "--quiet", "add", &url, "inner"]);
    origins.modules.commit([], "v2");
    origins.write_unit("git", &origins.modules.source("//inner?ref=v2"), "");

    origins.lock_and_mirror(&[]);
    origins.cross_air_gap();

    assert_plans(origins.terragrunt(PLAN_ALL), &["large", "from-submodule"]);
    assert_eq!(origins.outside_requests(), [""; 0]);
}

#[test]
fn missing_sources_fail_with_the_hint_that_adds_them() {
    let Some(mut origins) = Origins::new() else { return };
    origins.write_unit("git", &origins.git_source("v1"), "");
    origins.lock_and_mirror(&[]);

    origins.modules.commit([("app/main.tf", &module("from-v2"))], "v2");
    let other = repository(origins.context(), &origins.git_host, "other");
    other.commit([("main.tf", &module("from-other"))], "v1");
    origins.write_unit("tag", &origins.git_source("v2"), "");
    origins.write_unit("other", &other.source("//.?ref=v1"), "");
    origins.write_unit("tfr", TFR_SOURCE, "");
    origins.live.base.provender(&["lock", "--recursive"]);

    // With a route to the origins, the mirror may lack them.
    let outputs = ["from-v1", "from-v2", "from-other", "from-registry"];
    let connected = origins.terragrunt(PLAN_ALL).expect_code(0);
    assert!(outputs.iter().all(|output| connected.stdout.contains(output)), "{connected}");

    origins.cross_air_gap();
    let outcome = origins.terragrunt(PLAN_ALL).expect_code(1);

    assert!(outcome.stdout.contains("from-v1"), "{outcome}");
    let (_, errors) = outcome.stderr.split_once("error: the mirror").expect(&outcome.stderr);
    for text in ["modules?ref=v2", "/other", "acme/app/any", "provender mirror --recursive "] {
        assert!(errors.contains(text), "{text}: {outcome}");
    }
}

#[test]
fn moved_tag_comes_from_the_mirror_unless_the_user_routes_it_elsewhere() {
    let Some(mut origins) = Origins::new() else { return };
    origins.write_unit("git", &origins.git_source("v1"), "");
    origins.lock_and_mirror(&[]);
    origins.modules.commit([("app/main.tf", &module("moved"))], "v1");

    assert_plans(origins.terragrunt(PLAN_ALL), &["from-v1"]);

    let assert_is_stopped = |origins: &Origins| {
        origins.live.git(&["clean", "--quiet", "-ffdX"]);
        let outcome = origins.terragrunt(PLAN_ALL).expect_code(1);
        assert!(outcome.stderr.contains("another source than"), "{outcome}");
    };
    let direct = format!("direct = [\"{}/**\"]\n", origins.git_host.host());
    let project_file = origins.context().write("provender.hcl", direct);
    assert_is_stopped(&origins);
    fs::remove_file(project_file).unwrap();

    let context = &mut origins.live.base.context;
    let key = format!("url.file://{}/.insteadOf", context.path("web").display());
    context.env("GIT_CONFIG_COUNT", "1");
    context.env("GIT_CONFIG_KEY_0", key);
    context.env("GIT_CONFIG_VALUE_0", format!("{}/", origins.git_host.base_url()));
    assert_is_stopped(&origins);
}

#[test]
fn hook_gets_neither_the_mirror_nor_its_packages_without_the_token() {
    let Some(mut origins) = Origins::new() else { return };
    let Some(_) = programs::find("curl") else { return };

    let url = origins.modules.source("").replace("git::", "");
    let script = format!(
        r#"
        git ls-remote {url} v2 >"$OUT/refs"
        echo "$SSL_CERT_DIR" >"$OUT/certificates"
        git_url=$(echo "$PROVENDER_EXEC_MIRROR" | grep -o 'http://[^"]*')
        registry=https://$TG_TF_DEFAULT_REGISTRY_HOST/modules
        for url in "${{git_url}}{url}/info/refs?service=git-upload-pack" \
            "$registry/_default/acme/app/any/1.0.0/download" \
            "$registry/registry.terraform.io/acme/app/any/1.0.0/module.zip"; do
          curl --silent --noproxy '*' --cacert "${{SSL_CERT_DIR%%:*}}/registry.pem" \
            --output /dev/null --write-out '%{{http_code}} ' "$url" >>"$OUT/statuses"
        done
        "#
    );
    let script = origins.context().write("../hook.sh", script);
    let hook = format!(
        "  before_hook \"h\" {{\n    commands = [\"plan\"]\n    execute = [\"sh\", \"{}\"]\n  }}\n",
        script.display()
    );
    origins.write_unit("git", &origins.git_source("v1"), &hook);
    origins.write_unit("tfr", TFR_SOURCE, "");
    origins.modules.commit([("app/main.tf", &module("old"))], "v2");
    origins.lock_and_mirror(&[]);

    let moved = origins.modules.commit([("app/main.tf", &module("new"))], "v2");
    let context = &mut origins.live.base.context;
    context.env("OUT", context.work_dir());
    assert_plans(origins.terragrunt(PLAN_ALL), &["from-v1"]);

    let context = origins.context();
    assert!(context.read("refs").starts_with(&moved));
    assert_eq!(context.read("statuses"), "403 403 403 ");
    assert!(context.read("certificates").trim_end().ends_with("no-certificates"));
}

#[test]
fn source_that_cannot_be_served_names_the_guide() {
    let Some(mut origins) = Origins::new() else { return };
    origins.write_unit(
        "zip",
        &origins.registry.url("/v1/modules/acme/app/any/1.0.0/module.zip//app"),
        "",
    );
    origins.lock_and_mirror(&[]);
    origins.cross_air_gap();

    let outcome = origins.terragrunt(PLAN_ALL).expect_code(1);

    assert!(outcome.stderr.contains("cannot serve the source of `zip`"), "{outcome}");
    assert!(outcome.stderr.contains("docs/guides/server.md"), "{outcome}");
}

#[test]
fn mirror_names_the_sources_that_cannot_be_served() {
    let Some(mut origins) = Origins::new() else { return };
    let hosts = ["registry.terraform.io", "registry.opentofu.org"];
    let blocks = hosts.map(|host| services(&origins.registry).replace(HOST, host));
    origins.live.base.context.config(&blocks.concat());

    origins.write_unit("git", &origins.git_source("v1"), "");
    origins.write_unit("short", TFR_SOURCE, "");
    for (dir, host) in [("long-a", hosts[0]), ("long-b", hosts[0]), ("other", hosts[1])] {
        origins.write_unit(dir, &TFR_SOURCE.replace("///", &format!("//{host}/")), "");
    }

    let outcome = origins.live.base.provender(&["mirror", "-r", "--to", "../mirror"]);

    assert_snapshot!(own_messages(&origins, &outcome), @"
    warning: `exec` cannot serve the source of `other` from the mirror, because Terragrunt asks `registry.opentofu.org` itself
    hint: replace `tfr://registry.opentofu.org/` with `tfr:///`, which means `registry.terraform.io` for `terraform`; then run `provender lock --recursive --tool terraform` and update the mirror
    hint: Terragrunt then starts a new download, without a local state; back up such a state first, and copy it there
    warning: `exec` cannot serve the source of `long-a`, `long-b` from the mirror, because Terragrunt asks `registry.terraform.io` itself
    hint: replace `tfr://registry.terraform.io/` with `tfr:///`
    hint: Terragrunt then starts a new download, without a local state; back up such a state first, and copy it there
    ");
}

/// Our warnings and errors, without the output of Terragrunt.
fn own_messages(origins: &Origins, outcome: &Outcome) -> String {
    let is_ours =
        |line: &&str| ["warning:", "error:", "hint:"].iter().any(|start| line.starts_with(start));
    let mut lines: Vec<_> = outcome.stderr.lines().filter(is_ours).collect();

    // Terragrunt repeats the error of a command that has failed.
    lines.dedup();

    let root = origins.context().path("").display().to_string();
    lines.join("\n").replace(&origins.git_host.host(), "[HOST]").replace(&root, "[TEMP]/")
}

/// Records a rule in the mirror, which the project knows nothing about.
pub(super) fn deny_in_mirror(origins: &Origins, patterns: &[&str]) {
    let blocks =
        patterns.iter().map(|pattern| format!("deny \"{pattern}\" {{ reason = \"bad\" }}\n"));
    origins.context().write("../rules/rules.hcl", blocks.collect::<String>());
    origins.live.base.provender(&[
        "-C",
        "../rules",
        "mirror",
        "--config",
        "rules.hcl",
        "--to",
        "../mirror",
    ]);
}

#[test]
fn denied_source_never_comes_from_its_origin() {
    let Some(mut origins) = Origins::new() else { return };
    let denied = origins.modules.commit([("app/main.tf", &module("denied"))], "v2.0.0");
    origins.write_unit("allowed", &origins.git_source("v1"), "");
    origins.write_unit("tag", &origins.git_source("v2.0.0"), "");
    origins.write_unit("commit", &origins.git_source(&denied), "");
    origins.write_unit("tfr", TFR_SOURCE, "");
    origins.lock_and_mirror(&[]);

    let tag = format!("{}/modules@v2.0.0", origins.git_host.host());
    deny_in_mirror(&origins, &[&tag, "acme/app/any@1.0.0"]);

    for (name, value) in [("TG_NO_CAS", "true"), ("TG_EXPERIMENT", "cas")] {
        origins.cross_air_gap();
        origins.live.base.context.env_remove("TG_NO_CAS");
        origins.live.base.context.env(name, value);

        for dir in ["tag", "commit", "tfr"] {
            let outcome = origins.terragrunt(&format!("plan --working-dir {dir}")).expect_code(1);
            let messages = own_messages(&origins, &outcome);
            assert!(messages.contains("is denied") && messages.contains("bad"), "{outcome}");
            assert!(!messages.contains("warning:"), "{outcome}");
        }
        assert_plans(origins.terragrunt("plan --working-dir allowed"), &["from-v1"]);
        assert_eq!(origins.outside_requests(), [""; 0]);
    }
}

#[test]
fn denied_source_does_not_run_from_an_earlier_download() {
    let Some(origins) = Origins::new() else { return };
    origins.modules.commit([("app/main.tf", &module("denied"))], "v2.0.0");
    origins.write_unit("allowed", &origins.git_source("v1"), "");
    origins.write_unit("tag", &origins.git_source("v2.0.0"), "");
    origins.write_unit("tfr", TFR_SOURCE, "");
    origins.lock_and_mirror(&[]);
    origins.terragrunt("run --all -- init").expect_code(0);

    let tag = format!("{}/modules@v2.0.0", origins.git_host.host());
    deny_in_mirror(&origins, &[&tag, "acme/app/any@1.0.0"]);

    let messages = ["tag", "tfr"].map(|dir| {
        let outcome = origins.terragrunt(&format!("plan --working-dir {dir}")).expect_code(1);
        own_messages(&origins, &outcome)
    });
    assert_snapshot!(messages.join("\n"), @r#"
    error: `localhost:[PORT]/modules` v2.0.0 is denied: bad (in this mirror)
    hint: run `provender upgrade --recursive --denied --tool terraform --mirror ../mirror` to replace it
    hint: to use it anyway, add `allow "localhost:[PORT]/modules@v2.0.0" {}` to the operator's file of rules, and record that in the mirror with `--config`
    error: `acme/app/any` 1.0.0 is denied: bad (in this mirror)
    hint: run `provender upgrade --recursive --denied --tool terraform --mirror ../mirror` to replace it
    hint: to use it anyway, add `allow "registry.terraform.io/acme/app/any@1.0.0" {}` to the operator's file of rules, and record that in the mirror with `--config`
    "#);
    assert_plans(origins.terragrunt("plan --working-dir allowed"), &["from-v1"]);

    // Without the server of `exec`, the shim asks the mirror itself.
    let terragrunt = origins.live.terragrunt.display().to_string();
    let arguments = ["exec", "--mirror", "../mirror", "--", "env", &terragrunt, "plan"];
    let outcome = origins.context().run(arguments.into_iter().chain(["--working-dir", "tfr"]));
    assert!(outcome.expect_code(1).stderr.contains("is denied"));
}

#[test]
fn release_that_the_mirror_lacks_is_denied_under_each_of_its_names() {
    let Some(origins) = Origins::new() else { return };
    origins.write_unit("old", &origins.git_source("v1"), "");
    origins.lock_and_mirror(&[]);
    deny_in_mirror(&origins, &[&format!("{}/modules@>= 3.0.0", origins.git_host.host())]);

    let allowed = origins.modules.commit([("app/main.tf", &module("from-v2"))], "v2.0.0");
    let denied = origins.modules.commit([("app/main.tf", &module("denied"))], "v3.0.0");
    git(&origins.modules.bare, &["tag", "v3", "v3.0.0"]);

    for reference in ["v3.0.0", "v3", &denied] {
        origins.write_unit("new", &origins.git_source(reference), "");
        let outcome = origins.terragrunt("plan --working-dir new").expect_code(1);
        assert!(own_messages(&origins, &outcome).contains("v3.0.0 is denied: bad"), "{outcome}");
    }

    origins.write_unit("new", &origins.git_source(&allowed), "");
    assert_plans(origins.terragrunt("plan --working-dir new"), &["from-v2"]);
}

#[test]
fn more_units_with_the_same_sources_take_no_more_requests() {
    let Some(origins) = Origins::new() else { return };
    let write_units = |name: &str| {
        origins.write_unit(&format!("git-{name}"), &origins.git_source("v1"), "");
        origins.write_unit(&format!("tfr-{name}"), TFR_SOURCE, "");
        origins.lock_and_mirror(&[]);
    };
    write_units("a");
    let mirror = TestServer::serve_directory(&origins.context().path("mirror"));

    let catalog_requests = |command: &str| {
        mirror.clear_requests();
        let start = ["exec", "--mirror", &mirror.url("/"), "--", "terragrunt", "run", "--all"];
        origins.context().run(start.into_iter().chain([command])).expect_code(0);
        mirror.request_lines().iter().filter(|line| line.contains(".json")).count()
    };
    // Terragrunt's own store saves a later download the request.
    let few = [catalog_requests("init"), catalog_requests("plan")];

    write_units("b");
    write_units("c");
    origins.live.git(&["clean", "--quiet", "-ffdX"]);
    let many = [catalog_requests("plan"), catalog_requests("plan")];
    assert!(many[0] <= few[0] && many[1] == few[1] && few[1] > 0, "{few:?} {many:?}");
}

#[test]
fn denied_submodule_stops_its_unit() {
    let Some(origins) = Origins::new() else { return };
    let inner = repository(origins.context(), &origins.git_host, "inner");
    inner.commit([("main.tf", &module("from-submodule"))], "v1");
    let url = inner.source("").replace("git::", "");
    git(&origins.context().path("work-modules"), &["submodule", "--quiet", "add", &url, "inner"]);
    origins.modules.commit([], "v2");
    let hook = "  before_hook \"h\" {\n    commands = [\"init\"]\n    execute = [\"cat\", \"main.tf\"]\n  }\n";
    origins.write_unit("git", &origins.modules.source("//inner?ref=v2"), "");
    origins.write_unit("hooked", &origins.modules.source("//inner?ref=v2"), hook);
    origins.lock_and_mirror(&[]);

    deny_in_mirror(&origins, &[&format!("{}/inner", origins.git_host.host())]);

    for _run in ["with a new download", "with the same one"] {
        let outcome = origins.terragrunt(PLAN_ALL).expect_code(1);
        assert!(outcome.stderr.contains("/inner` is denied"), "{outcome}");
        assert!(!outcome.to_string().contains("from-submodule"), "{outcome}");
    }
}

#[test]
fn branch_that_is_locked_ahead_of_the_mirror_comes_from_its_origin() {
    let Some(origins) = Origins::new() else { return };
    origins.write_unit("tag", &origins.git_source("v1"), "");
    origins.lock_and_mirror(&[]);

    origins.modules.commit([("app/main.tf", &module("from-main"))], "v2");
    origins.write_unit("branch", &origins.git_source("main"), "");
    origins.live.base.provender(&["lock", "--recursive"]);

    // The tag still comes from the mirror, although the same repository is behind.
    git(&origins.modules.bare, &["tag", "--force", "v1", "v2"]);
    assert_plans(origins.terragrunt(PLAN_ALL), &["from-v1", "from-main"]);
}

/// The scripts have the calls of other releases of Terragrunt, for a source that no unit names.
#[test]
fn ref_that_the_mirror_lacks_is_found_however_terragrunt_asks() {
    let Some(origins) = Origins::new() else { return };
    origins.write_unit("git", &origins.git_source("v1"), "");
    origins.lock_and_mirror(&[]);
    let commit = origins.modules.commit([("app/main.tf", &module("from-v2"))], "v2");

    let url = origins.modules.source("").replace("git::", "");
    let clone = format!("git clone -- {url} \"$dir\"; cd \"$dir\"");
    let store = "git init --bare \"$dir\"; cd \"$dir\"";
    for script in [
        format!("{clone}; git rev-parse --verify --quiet 'v2^{{commit}}'"),
        format!("{clone}; git checkout {commit}"),
        format!("git ls-remote -- {url} {commit}; {store}; git fetch -- {url} '+refs/*:refs/*'"),
        format!("{store}; git -c gc.auto=0 fetch --depth 1 -- {url} +refs/tags/v2:refs/pin"),
    ] {
        let script =
            format!("#!/bin/sh -e\ndir=$(mktemp -d)\n{script}\ngit cat-file -e {commit}\n");
        let program = origins.context().path("bin/terragrunt");
        fs::remove_file(&program).unwrap();
        programs::write_executable(&program, &script);

        origins.terragrunt("init").expect_code(0);
    }
}

#[test]
fn mirror_that_is_down_is_asked_once() {
    let Some(origins) = Origins::new() else { return };
    let mirror = TestServer::builder().start();
    mirror.intercept(|_| Some(Reply::status(503)));

    // The request for the rules runs beside these, and ends with them.
    let catalog_requests =
        || mirror.request_lines().iter().filter(|line| !line.contains("/archives/")).count();

    let requests = |dirs: &[&str]| {
        for dir in dirs {
            let source = repository(origins.context(), &origins.git_host, dir);
            source.commit([("main.tf", &module("from-origin"))], "v1");
            origins.write_unit(dir, &source.source("//.?ref=v1"), "");
        }
        origins.live.git(&["clean", "--quiet", "-ffdX"]);
        mirror.clear_requests();

        let start = ["exec", "--mirror", &mirror.url("/"), "--", "terragrunt"];
        let outcome =
            origins.context().run(start.into_iter().chain(PLAN_ALL.split(' '))).expect_code(0);
        assert_eq!(outcome.stderr.matches("warning:").count(), 1, "{outcome}");
        catalog_requests()
    };

    assert_eq!(requests(&["a"]), requests(&["b", "c"]));

    // The downloads stay, and no call of the tool asks again.
    let once = catalog_requests();
    mirror.clear_requests();
    let start = ["exec", "--mirror", &mirror.url("/"), "--", "terragrunt"];
    origins.context().run(start.into_iter().chain(PLAN_ALL.split(' '))).expect_code(0);
    assert_eq!(catalog_requests(), once);
}

#[test]
fn git_without_plain_http_reaches_the_mirror() {
    let Some(mut origins) = Origins::new() else { return };
    origins.write_unit("git", &origins.git_source("v1"), "");
    origins.lock_and_mirror(&[]);

    for (name, value) in [
        ("GIT_CONFIG_PARAMETERS", "'protocol.http.allow=never'"),
        ("GIT_ALLOW_PROTOCOL", "https:ssh:file"),
    ] {
        origins.cross_air_gap();
        origins.live.base.context.env(name, value);
        assert_plans(origins.terragrunt(PLAN_ALL), &["from-v1"]);
    }
}

#[test]
fn error_of_git_with_the_mirror_is_printed() {
    let Some(origins) = Origins::new() else { return };
    origins.write_unit("git", &origins.git_source("v1"), "");
    origins.lock_and_mirror(&[]);

    let real = programs::find("git").unwrap();
    let refuse = "case $2 in include.path=*) echo 'fatal: not here' >&2; exit 128; esac";
    let script = format!("#!/bin/sh\n{refuse}\nexec '{}' \"$@\"\n", real.display());
    programs::write_executable(&origins.context().path("bin/git"), &script);

    let outcome = origins.terragrunt(PLAN_ALL).expect_code(0);

    assert_snapshot!(own_messages(&origins, &outcome), @"warning: git cannot get `localhost:[PORT]/modules` from the mirror: fatal: not here");
}

#[test]
fn command_of_terragrunt_exec_asks_the_origin() {
    let Some(origins) = Origins::new() else { return };
    origins.write_unit("git", &origins.git_source("v1"), "");
    origins.lock_and_mirror(&[]);
    let newest = origins.modules.commit([], "v2");

    let url = origins.modules.source("").replace("git::", "");
    let outcome =
        origins.terragrunt(&format!("exec --working-dir git -- git ls-remote {url} main"));

    assert!(outcome.expect_code(0).stdout.contains(&newest));
}

#[test]
fn terragrunt_without_the_token_is_sent_to_the_public_registry() {
    let Some(origins) = Origins::new() else { return };
    let Some(_) = programs::find("curl") else { return };
    origins.write_unit("tfr", TFR_SOURCE, "");
    origins.lock_and_mirror(&[]);

    let script = "#!/bin/sh\ncurl --silent --noproxy '*' --cacert \"${SSL_CERT_DIR%%:*}/registry.pem\" \
                  \"https://$TG_TF_DEFAULT_REGISTRY_HOST/.well-known/terraform.json\"\nexit 1\n";
    let program = origins.context().path("bin/terragrunt");
    fs::remove_file(&program).unwrap();
    programs::write_executable(&program, script);

    let outcome = origins.terragrunt("init --working-dir tfr").expect_code(1);

    assert_eq!(outcome.stdout, r#"{"modules.v1":"https://registry.terraform.io/v1/modules/"}"#);
    assert_snapshot!(own_messages(&origins, &outcome), @"
    warning: `exec` cannot serve the source of `tfr` from the mirror, because `tfr:///` sources need Linux, and Terragrunt 0.81.5 or newer
    hint: write the module's git repository as the `source`
    hint: Terragrunt then starts a new download, without a local state; back up such a state first, and copy it there
    hint: if its origin is out of reach, see the guide to the server, `docs/guides/server.md`
    warning: the command failed without running `terraform` or `tofu` through a shim, so the cache, the mirror, the module lock and the release policy did not apply
    ");
}

/// The manual lists these differences, in `docs/reference/support.md`.
#[test]
fn hooks_provisioners_and_wrappers_get_the_environment_of_the_user() {
    let Some(mut origins) = Origins::new() else { return };
    let Some(tofu) = terraform::tofu() else { return };
    origins.write_unit("tfr", TFR_SOURCE, "");
    origins.lock_and_mirror(&[]);

    let RealToolFixture { context, tool } = &mut origins.live.base;
    context.env("OUT", context.work_dir());
    context.env_remove("SSL_CERT_DIR");
    symlink(&tofu.program, context.path("bin/tofu")).unwrap();

    let wrapper =
        format!("#!/bin/sh\nenv >\"$OUT/wrapper\"\nexec '{}' \"$@\"\n", tool.program.display());
    fs::remove_file(context.path("bin/terraform")).unwrap();
    programs::write_executable(&context.path("bin/terraform"), &wrapper);

    let provisioner = "provisioner \"local-exec\" { command = \"env >$OUT/provisioner\" }";
    let resource = format!("resource \"terraform_data\" \"a\" {{\n{provisioner}\n}}\n");
    context.write("tfr/extra.tf", resource);
    let hook = "before_hook \"h\" {\ncommands = [\"apply\"]\nexecute = [\"sh\", \"-c\", \"env >$OUT/hook\"]\n}\n";
    origins.write_unit("tfr", TFR_SOURCE, hook);

    // The download stays, since Terragrunt alone cannot reach the registry.
    origins.terragrunt("init --working-dir tfr").expect_code(0);
    let apply = "apply -auto-approve -replace=terraform_data.a --working-dir tfr";
    let read = |origins: &Origins| {
        ["hook", "provisioner", "wrapper"].map(|name| {
            let variables = origins.context().read(name);
            (name, variables.lines().map(str::to_owned).collect::<BTreeSet<_>>())
        })
    };

    let arguments = apply.split(' ').chain(["--tf-path", "terraform"]);
    origins.live.base.context.env_remove("TG_TF_PATH");
    origins.context().run_program(&origins.live.terragrunt, arguments).expect_code(0);
    let alone = read(&origins);
    origins.terragrunt(apply).expect_code(0);

    let differences = alone.iter().zip(read(&origins)).map(|((name, alone), (_, wrapped))| {
        let changed =
            alone.symmetric_difference(&wrapped).filter_map(|line| line.split('=').next());
        format!("{name}: {}", Vec::from_iter(changed.collect::<BTreeSet<_>>()).join(" "))
    });
    assert_snapshot!(differences.collect::<Vec<_>>().join("\n"), @"
    hook: PATH PROVENDER_EXEC PROVENDER_EXEC_MIRROR SSL_CERT_FILE TERRAGRUNT_AUTH_PROVIDER_CMD TERRAGRUNT_TFPATH TF_TOKEN_127_80_86_1 TG_AUTH_PROVIDER_CMD TG_TF_DEFAULT_REGISTRY_HOST TG_TF_PATH
    provisioner: PROVENDER_EXEC
    wrapper: PROVENDER_EXEC
    ");
}
