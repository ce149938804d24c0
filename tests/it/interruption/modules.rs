//! `install` of modules, killed: git, copies of its clone, and the package cache.

use std::fs;
use std::path::Path;

use provender_foundation::address::Tool;
use provender_packages::module::ModulesManifest;
use provender_test_support::repository::create_tagged;
use provender_test_support::tree;
use rand::RngExt;

use super::campaign::CAMPAIGNS;
use super::fixture::InterruptionFixture;
use super::invariants::{Verdict, ensure};
use super::random::{self, KillPoint, campaign_seed};

/// The number of module calls. The first call gets the clone, and the others get copies.
const CALLS: usize = 12;
const MODULES: &str = ".terraform/modules";

#[test]
fn killed_installation_of_modules_has_whole_packages_and_the_next_run_completes_it() {
    let repository = tempfile::tempdir().unwrap();
    fill(repository.path());
    let expected = visible(repository.path());
    let arguments = ["install", "--modules-only", "--cache-dir=../cache"].map(str::to_owned);

    let mut fixture = InterruptionFixture::new();
    prepare(&fixture, repository.path());
    let (outcome, time) = fixture.run(&arguments);
    outcome.expect_code(0);
    check(&fixture, &expected).unwrap();
    let result = visible(&fixture.path(MODULES));

    let seed = campaign_seed();
    let kills = random::kills().div_ceil(CAMPAIGNS);
    for round in 0..kills {
        fixture.reset();
        prepare(&fixture, repository.path());

        let mut rng = random::rng(seed, round);
        for _ in 0..rng.random_range(1..=2) {
            let instant = KillPoint::After(time.mul_f64(rng.random_range(0.0..1.05)));
            fixture.kill_at(&arguments, instant);
            let state = check(&fixture, &expected);
            state.unwrap_or_else(|fault| panic!("{fault}\nkilled at {instant:?}, seed {seed}"));
        }

        fixture.run(&arguments).0.expect_code(0);
        check(&fixture, &expected).unwrap();
        assert_eq!(visible(&fixture.path(MODULES)), result, "seed {seed}, round {round}");
        let check = ["cache", "verify", "--cache-dir=../cache"].map(str::to_owned);
        fixture.run(&check).0.expect_code(0);
    }
}

/// Creates a git repository with 30 files in five modules.
fn fill(dir: &Path) {
    for number in 0..30 {
        let path = dir.join(format!("m{}/f{number}.tf", number % 5));
        let parent = path.parent().expect("it is in a directory");
        fs::create_dir_all(parent).expect("the temporary directory can be filled");
        fs::write(path, format!("locals {{ n{number} = {number} }}\n"))
            .expect("the temporary directory can be filled");
    }

    create_tagged(dir, &[]);
}

fn prepare(fixture: &InterruptionFixture, repository: &Path) {
    let call = |number: usize| {
        let url = repository.display();
        let dir = number % 5;
        format!("module \"c{number}\" {{\n  source = \"git::file://{url}//m{dir}\"\n}}\n")
    };
    let calls: String = (0..CALLS).map(call).collect();
    fixture.cx.write("main.tf", calls);
}

/// The files below `dir` with their digests, without `.git`, records and temporary files.
fn visible(dir: &Path) -> Vec<String> {
    let mut lines = tree::tree_with_digests(dir);
    lines.retain(|line| !line.contains(".git/") && !line.contains(".provender"));
    lines
}

/// Checks that each installed package is complete, and that `modules.json` lists only existing
/// directories.
fn check(fixture: &InterruptionFixture, expected: &[String]) -> Verdict {
    let modules = fixture.path(MODULES);
    for number in 0..CALLS {
        let dir = modules.join(format!("c{number}"));
        let is_whole = !dir.exists() || visible(&dir) == expected;
        ensure(is_whole, &format!("{} is not whole", dir.display()))?;
    }

    let Ok(manifest) = fs::read(modules.join("modules.json")) else {
        return Ok(());
    };
    let manifest = ModulesManifest::parse(&manifest, Tool::Terraform);
    for record in manifest.map_err(|error| error.to_string())?.records.values() {
        let dir = fixture.path(&record.dir);
        ensure(dir.is_dir(), &format!("{} is recorded and not there", record.dir))?;
    }

    Ok(())
}
