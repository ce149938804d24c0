//! The files that released versions have written stay readable (`docs/stability.md`).

use std::fs;
use std::path::Path;

use crate::support::{TestContext, tree};

#[test]
fn files_of_released_versions_are_read_and_stay_unchanged() {
    let releases =
        fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/stable")).unwrap();
    let releases: Vec<_> =
        releases.map(|entry| entry.unwrap().path()).filter(|path| path.is_dir()).collect();
    assert!(!releases.is_empty());

    for release in releases {
        let cx = TestContext::new(env!("CARGO_BIN_EXE_provender"));
        tree::restore(&release, &cx.work_dir());
        let run = |line: &str| cx.run(line.split(' ').chain(["--offline"]));

        run("mirror verify --require-signature").expect_code(0);
        run("lock --check").expect_code(0);
        run("install --locked --platform linux_amd64").expect_code(0);
        run("verify --platform linux_amd64").expect_code(0);

        // The project file denies 1.1.0, which the mirror has.
        run("lock --upgrade --check").expect_code(0);
        assert!(cx.read("root/.terraform/modules/dns/main.tf").contains("dns"));
        for lock in ["root/.provender.lock.hcl", "root/.terraform.lock.hcl"] {
            assert_eq!(cx.read(lock), fs::read_to_string(release.join(lock)).unwrap());
        }
    }
}
