//! The modules of several root modules are downloaded at once, with the results of a serial run.

use std::fs;

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::module::call;
use provender_test_support::module_origins::module_package;
use provender_test_support::repository::git;
use provender_test_support::{Fault, Outcome, Reply, exit_code};

fn add_root(fixture: &ModuleFixture, dir: &str, source: &str) {
    fixture.root(dir, [("m", source)]);
    fixture.base.backend_in(dir);
}

/// Serves an archive with this `main.tf`, and returns its source.
fn publish(fixture: &ModuleFixture, path: &str, main: &str) -> String {
    fixture.server.route(path, Reply::body(module_package(main)));
    fixture.server.url(path)
}

fn run(fixture: &ModuleFixture, command: &str) -> Outcome {
    fixture.base.cx.run(command.split(' ').chain(["--recursive"]))
}

/// Runs `command` against a server that delays `stalled` until all `awaited` paths are requested.
fn run_stalled(
    fixture: &ModuleFixture,
    command: &str,
    stalled: &[&str],
    awaited: &[&str],
) -> Outcome {
    fixture.server.clear_requests();
    for path in stalled {
        fixture.server.fault(path, Fault::StallBeforeHead);
    }

    let running = fixture.base.cx.spawn(command.split(' ').chain(["--recursive"]));
    for path in awaited {
        fixture.server.wait_for(path, 1);
    }

    fixture.server.resume_stalled();
    running.wait()
}

#[test]
fn nested_calls_of_units_and_of_both_tools_download_at_once() {
    for command in
        ["install", "install --locked --no-cache", "install --dry-run", "lock", "verify --registry"]
    {
        let fixture = ModuleFixture::new();
        let paths = ["/a.zip", "/b.zip", "/c.zip"];
        let [a, b, c] = paths.map(|path| {
            let inner = publish(&fixture, path, "");
            publish(&fixture, &format!("/outer{path}"), &call("inner", &inner))
        });

        add_root(&fixture, "a", &a);
        add_root(&fixture, "b", &b);
        fixture.base.cx.write("b/only.tofu", "");
        fixture.base.cx.write("c/terragrunt.hcl", format!("terraform {{ source = \"{c}\" }}\n"));
        run(&fixture, "lock --no-cache").expect_code(0);

        run_stalled(&fixture, command, &paths, &paths).expect_code(0);

        assert_eq!(fixture.requests().len(), 6, "{command}");
    }
}

#[test]
fn results_do_not_depend_on_which_download_ends_first() {
    for command in ["install", "lock"] {
        let fixture = ModuleFixture::new();
        for (dir, path) in [("a", "/a.zip"), ("b", "/b.zip"), ("c", "/c.zip"), ("d", "/a.zip")] {
            add_root(&fixture, dir, &fixture.server.url(path));
        }

        let serial = run(&fixture, &format!("{command} --json --jobs=1"));
        assert_eq!(fixture.server.peak_requests(), 1);

        // With two jobs, `c` starts after `b` has ended.
        let command = format!("{command} --json --jobs=2");
        let parallel = run_stalled(&fixture, &command, &["/a.zip"], &["/a.zip", "/c.zip"]);

        assert_ne!(parallel.code, 0);
        assert_eq!(parallel.json(), serial.json());
        assert!(!parallel.stdout.contains("either"), "{parallel}");
    }
}

#[test]
fn package_is_downloaded_once_for_all_batches_although_one_root_module_fails() {
    let fixture = ModuleFixture::new();
    let archive = zip(&[archive_file("main.tf", ""), archive_file(".hidden", "kept")]);
    fixture.server.route("/a.zip", Reply::body(archive));
    let dirs: Vec<_> = (0..70).map(|number| format!("r{number:02}")).collect();
    for dir in &dirs {
        add_root(&fixture, dir, &fixture.server.url("/a.zip"));
    }
    fixture.base.cx.write("r00/.terraform/modules", "not a directory");

    run(&fixture, "install --no-cache")
        .expect_failure(exit_code::LOCAL, "cannot install the root module `r00`");

    assert_eq!(fixture.requests().len(), 1);
    for dir in &dirs[1..] {
        assert_eq!(fixture.content(dir, "m/.hidden"), "kept", "{dir}");
    }
}

#[test]
fn refs_of_a_repository_are_listed_once() {
    let mut fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    for tag in ["v1", "v2"] {
        let commit = repository.commit([("main.tf", &format!("# {tag}"))], tag);
        let branch = format!("release-{tag}");
        git(&repository.work, &["branch", &branch]);

        for name in [tag, &branch, &commit] {
            add_root(&fixture, name, &repository.source(&format!("?ref={name}")));
        }
    }
    repository.publish();

    let trace = fixture.base.cx.path("trace");
    fixture.base.cx.env("GIT_TRACE", &trace);

    for command in ["install", "lock", "verify --registry", "mirror --to ../mirror"] {
        fs::write(&trace, "").unwrap();
        run(&fixture, command).expect_code(0);

        let trace = fs::read_to_string(&trace).unwrap();
        let listings = trace.lines().filter(|line| line.contains("git ls-remote"));
        assert_eq!(listings.filter(|line| !line.contains("--get-url")).count(), 1, "{command}");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn ssh_prompts_come_one_at_a_time() {
    use provender_test_support::terminal::run_with_input;

    // Needs a password, and fails if another connection is asking for one.
    const SSH: &str = r#"
        [ -z "$SSH_ASKPASS_REQUIRE" ] || { echo "Permission denied (password)." >&2; exit 255; }
        mkdir "$0.busy" && sleep 0.1 && rmdir "$0.busy" && sh -c "$2"
    "#;

    let mut fixture = ModuleFixture::new();
    let repository = fixture.repository("net");
    for tag in ["v1", "v2", "v3"] {
        let commit = repository.commit([("main.tf", "")], tag);
        for name in [tag, &commit] {
            let path = repository.bare.display();
            add_root(&fixture, name, &format!("git::ssh://git.example.test{path}?ref={name}"));
        }
    }

    let cx = &mut fixture.base.cx;
    let script = cx.write("ssh", SSH);
    cx.env("GIT_SSH_COMMAND", format!("sh '{}'", script.display()));
    cx.env("GIT_SSH_VARIANT", "simple");

    run_with_input(cx.command(["install", "--recursive"]), "").expect_code(0);
}

#[test]
fn tags_of_one_repository_are_fetched_together() {
    let mut fixture = ModuleFixture::new();
    fixture.serve_smart_http();
    let repository = fixture.repository("net");
    let tags = ["v1", "v2", "v3"];
    for tag in tags {
        repository.commit([("main.tf", &format!("# {tag}"))], tag);
        add_root(&fixture, tag, &repository.source(&format!("?ref={tag}")));
    }

    let trace = fixture.base.cx.path("trace");
    fixture.base.cx.env("GIT_TRACE", &trace);

    for command in ["lock --no-cache", "install --no-cache"] {
        fs::write(&trace, "").unwrap();
        run(&fixture, command).expect_code(0);

        let trace = fs::read_to_string(&trace).unwrap();
        let is_transfer = |line: &&str| line.contains("git fetch") || line.contains("git clone");
        assert_eq!(trace.lines().filter(is_transfer).count(), 1, "{command}: {trace}");
    }
    for tag in tags {
        assert_eq!(fixture.content(tag, "m/main.tf"), format!("# {tag}"));
    }
}
