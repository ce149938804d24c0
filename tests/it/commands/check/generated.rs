//! `check` fails exactly when `lock --check`, `verify --registry` or `install --locked` does.
//!
//! Each case edits a locked repository, and runs the four commands with one source of packages.
//! `PROVENDER_SEED` selects other cases.

use std::{env, fs};

use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::fixtures::names::{FOREIGN, HOST, LOCK_FILE, MODULE_LOCK, NET};
use provender_test_support::fixtures::real_tool::current_platform;
use provender_test_support::fixtures::remote_module::change_archive;
use provender_test_support::fixtures::verify::without_lines;
use provender_test_support::module::call;
use provender_test_support::registry::paths;
use provender_test_support::{Outcome, Reply, exit_code, symlink, tree};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

use super::{FORGED_H1, FORGED_ZH, forge, locked_repository, remove};

/// Changes the root module in a directory, or what its packages come from.
type Edit = (&'static str, fn(&Fixture, &str));

/// Edits after which all commands usually pass.
const HARMLESS: &[Edit] = &[
    ("add a comment", |fixture, dir| write(fixture, dir, "note.tf", "# note\n")),
    ("widen the constraint", |fixture, dir| fixture.root_in(dir, [("acme/net", ">= 1.0")])),
    ("use CRLF", |fixture, dir| edit(fixture, dir, MODULE_LOCK, |text| text.replace('\n', "\r\n"))),
    ("lock again", |fixture, dir| drop(fixture.run(["lock", "--root", dir]))),
    ("install", |fixture, dir| drop(fixture.run(["install", "--locked", "--root", dir]))),
    ("exclude it", |fixture, dir| add_setting(fixture, &format!("exclude = [\"{dir}\"]"))),
    ("empty the cache", |fixture, _| tree::remove_path(&fixture.cx.cache())),
];

/// Edits that at least one command usually refuses.
const HARMFUL: &[Edit] = &[
    ("raise the version", |fixture, dir| fixture.root_in(dir, [("acme/net", "1.1.0")])),
    ("add a provider", |fixture, dir| {
        fixture.root_in(dir, [("acme/net", "1.0.0"), ("acme/dns", "")]);
    }),
    ("require a missing version", |fixture, dir| fixture.root_in(dir, [("acme/net", "9.0.0")])),
    ("add a call", |fixture, dir| {
        write(fixture, dir, "more.tf", &call("more", &format!("{HOST}/acme/far/any")));
    }),
    ("remove the call", |fixture, dir| remove(fixture, &format!("{dir}/far.tf"))),
    ("add a root module", |fixture, _| {
        write(fixture, "new", "main.tf", &required_providers([("acme/dns", "")]));
        fixture.backend_in("new");
    }),
    ("break the configuration", |fixture, dir| write(fixture, dir, "broken.tf", "module {")),
    ("delete the lock file", |fixture, dir| remove(fixture, &format!("{dir}/{LOCK_FILE}"))),
    ("delete the module lock", |fixture, dir| remove(fixture, &format!("{dir}/{MODULE_LOCK}"))),
    ("leave a conflict", |fixture, dir| {
        edit(fixture, dir, LOCK_FILE, |text| format!("<<<<<<< HEAD\n{text}"));
    }),
    ("respell the constraint", |fixture, dir| {
        edit(fixture, dir, LOCK_FILE, |text| {
            text.replace("constraints = \"", "constraints = \"= ")
        });
    }),
    ("drop the `h1:`", |fixture, dir| {
        edit(fixture, dir, LOCK_FILE, |text| without_lines(text, |line| line.contains("h1:")));
    }),
    ("forge an `h1:`", |fixture, dir| forge_if_locked(fixture, dir, FORGED_H1)),
    ("forge a `zh:`", |fixture, dir| forge_if_locked(fixture, dir, FORGED_ZH)),
    ("replace the module", |fixture, _| change_archive(fixture)),
    ("withdraw the provider", |fixture, _| {
        fixture.registry.route(&paths::versions("acme/net"), Reply::status(404));
    }),
    ("lose the archive", |fixture, _| {
        let archive = paths::archive("acme/net", "1.0.0", &current_platform());
        fixture.registry.route(&archive, Reply::status(404));
        tree::remove_path(&fixture.cx.cache());
    }),
    ("deny the version", |fixture, _| add_setting(fixture, &format!("deny \"{NET}@1.0.0\" {{}}"))),
    ("need another platform", |fixture, _| {
        add_setting(fixture, &format!("platforms = [\"{FOREIGN}\"]"));
    }),
    ("break the state", |fixture, dir| write(fixture, dir, "terraform.tfstate", "{")),
    ("break the module manifest", |fixture, dir| {
        remove(fixture, &format!("{dir}/.terraform"));
        write(fixture, dir, ".terraform/modules/modules.json", "{");
    }),
    ("link the data directory", |fixture, dir| {
        remove(fixture, &format!("{dir}/.terraform"));
        let link = fixture.cx.work_dir().join(dir).join(".terraform");
        symlink(fixture.cx.path("tmp"), link).unwrap();
    }),
];

/// How the commands learn of the mirror.
#[derive(Debug, Clone, Copy)]
enum Source {
    Registries,
    Option,
    Variable,
    ProjectFile,
}

const SOURCES: [Source; 5] =
    [Source::Registries, Source::Registries, Source::Option, Source::Variable, Source::ProjectFile];

fn write(fixture: &Fixture, dir: &str, name: &str, text: &str) {
    fixture.cx.write(&format!("{dir}/{name}"), text);
}

fn edit(fixture: &Fixture, dir: &str, name: &str, change: impl Fn(&str) -> String) {
    if let Ok(text) = fs::read_to_string(fixture.cx.work_dir().join(dir).join(name)) {
        write(fixture, dir, name, &change(&text));
    }
}

fn forge_if_locked(fixture: &Fixture, dir: &str, hash: &str) {
    if fixture.cx.work_dir().join(dir).join(LOCK_FILE).exists() {
        forge(fixture, dir, hash);
    }
}

fn add_setting(fixture: &Fixture, line: &str) {
    let text = fs::read_to_string(fixture.cx.work_dir().join("provender.hcl")).unwrap_or_default();
    fixture.cx.write("provender.hcl", format!("{text}{line}\n"));
}

/// Applies `edits`, and compares the commands. Returns whether `check` has passed.
fn compare(source: Source, edits: &[(&Edit, &str)]) -> bool {
    let mut fixture = locked_repository();
    let mirror = fixture.cx.path("mirror").to_str().unwrap().to_owned();
    if !matches!(source, Source::Registries) {
        fixture.run(["mirror", "--recursive", "--platform", "all", "--to", &mirror]).expect_code(0);
    }

    let named = ["--mirror", mirror.as_str()];
    let (options, verify_options): (&[&str], &[&str]) = match source {
        Source::Registries => (&[], &[]),
        Source::Option => (&named, &named),
        Source::Variable => {
            fixture.cx.env("PROVENDER_MIRROR", &mirror);
            (&[], &named)
        }
        Source::ProjectFile => {
            add_setting(&fixture, &format!("mirror = \"{mirror}\""));
            (&[], &[])
        }
    };

    for ((_, apply), dir) in edits {
        apply(&fixture, dir);
    }

    let run =
        |line: &str, more: &[&str]| fixture.cx.run(line.split(' ').chain(more.iter().copied()));
    let before = tree::tree_with_digests(&fixture.cx.work_dir());
    let check = run("check", options);
    let has_written = tree::tree_with_digests(&fixture.cx.work_dir()) != before;

    let three = [
        run("lock --check --recursive", options),
        run("verify --registry --recursive", verify_options),
        run("install --locked --recursive", options),
    ];

    let names: Vec<_> = edits.iter().map(|((name, _), dir)| format!("{name} in {dir}")).collect();
    let outputs: Vec<_> = three.iter().map(Outcome::to_string).collect();
    let case = format!("{source:?}, {names:?}\n{check}\n{}", outputs.join("\n"));

    assert!(!has_written, "{case}");
    assert_eq!(check.code == 0, three.iter().all(|outcome| outcome.code == 0), "{case}");

    let is_refused = |outcome: &Outcome| outcome.code == exit_code::VERIFICATION;
    assert_eq!(is_refused(&check), three.iter().any(is_refused), "{case}");
    check.code == 0
}

#[test]
fn check_agrees_with_the_three_commands_after_each_edit() {
    for edit in HARMLESS {
        assert!(compare(Source::Registries, &[(edit, "prod")]), "{}", edit.0);
    }
    for edit in HARMFUL {
        assert!(!compare(Source::Registries, &[(edit, "prod")]), "{}", edit.0);
    }
}

#[test]
fn check_agrees_with_the_three_commands_after_random_edits() {
    let seed = env::var("PROVENDER_SEED").map_or(1, |text| text.parse().expect("a number"));
    let mut rng = StdRng::seed_from_u64(seed);

    for _ in 0..24 {
        let mut edits = Vec::new();
        for _ in 0..rng.random_range(1..=4) {
            let kind = if rng.random_bool(0.4) { HARMFUL } else { HARMLESS };
            let dir = *["dev", "prod"].choose(&mut rng).unwrap();
            edits.push((kind.choose(&mut rng).unwrap(), dir));
        }

        compare(*SOURCES.choose(&mut rng).unwrap(), &edits);
    }
}
