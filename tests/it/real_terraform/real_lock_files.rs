//! Lock files of public repositories, rewritten by both programs.
//!
//! They are not part of this repository: see `vectors::data_dir`.

use std::fs;
use std::path::{Path, PathBuf};

use provender_configuration::lockfile::{ProviderLocks, parse_header_tool};
use provender_foundation::address::Tool;
use provender_test_support::fixtures::real_tool::RealToolFixture;
use provender_test_support::vectors::data_dir;

/// About how many files are tested. Each costs a run of `terraform`.
const SAMPLE_SIZE: usize = 20;

/// An evenly spaced sample of the lock files in `directory`, without those that `tofu` wrote.
fn sample(directory: &Path) -> Vec<(PathBuf, String)> {
    let entries = fs::read_dir(directory).expect("the directory is there");
    let mut files: Vec<(PathBuf, String)> = entries
        .map(|entry| entry.expect("the directory can be read").path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "hcl"))
        .filter_map(|path| Some((path.clone(), fs::read_to_string(path).ok()?)))
        .filter(|(_, text)| parse_header_tool(text) != Some(Tool::Tofu))
        .collect();
    files.sort();

    let every = (files.len() / SAMPLE_SIZE).max(1);
    files.into_iter().step_by(every).collect()
}

#[test]
#[ignore = "needs files of public repositories in PROVENDER_DATA"]
fn real_lock_files_are_rewritten_alike() {
    let Some(fixture) = RealToolFixture::without_registry() else {
        return;
    };

    let directory = data_dir().join("locks");
    fixture.root("a", &[]);

    let mut accepted = 0;
    for (path, text) in sample(&directory) {
        fs::write(fixture.lock_path("a"), &text).expect("the directory is there");
        let outcome = fixture.terraform("a", &["providers", "lock", "-no-color"]);
        let locks = ProviderLocks::parse(&text, Tool::Terraform);

        assert_eq!(locks.is_ok(), outcome.code == 0, "{}: {outcome}", path.display());
        if let Ok(locks) = locks {
            accepted += 1;
            let rendered = locks.render(Tool::Terraform);
            assert_eq!(rendered, fixture.lock("a"), "{}", path.display());
        }
    }

    assert!(accepted > 0, "no file was accepted");
    println!("{accepted} lock files are rewritten alike");
}
