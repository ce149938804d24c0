//! Somebody else's mirror replaces the file of a locked module, and updates its catalog to match.

use std::fs;
use std::io::{Cursor, Write as _};

use flate2::Compression;
use flate2::write::GzEncoder;
use provender_test_support::archive::{archive_digest, archive_file, zip};
use provender_test_support::fixtures::basic::{Fixture, only_file, run_line};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::remote_module::{
    REMOTE_MODULE_ARCHIVE, REMOTE_MODULE_PATH, registry_with_remote_module,
};
use provender_test_support::module::call;
use provender_test_support::{Reply, exit_code};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

const GENUINE: &str = "# genuine\n";

/// The commands that compare a mirror's module with the module lock.
const CHECKS: [&str; 4] = [
    "mirror verify mirror --root .",
    "mirror --root . --to mirror --allow-host localhost",
    "verify --registry --mirror mirror",
    "install --locked --no-cache --mirror mirror",
];

fn genuine_tar_gz() -> Vec<u8> {
    let mut header = tar::Header::new_gnu();
    header.set_size(GENUINE.len() as u64);
    header.set_mode(0o644);

    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
    archive.append_data(&mut header, "main.tf", GENUINE.as_bytes()).unwrap();
    archive.into_inner().unwrap().finish().unwrap()
}

/// A valid zip archive of other files, which starts with `prefix`.
fn forged_zip(prefix: &[u8]) -> Vec<u8> {
    let mut file = Cursor::new(Vec::new());
    file.write_all(prefix).unwrap();

    let mut archive = ZipWriter::new(file);
    archive.start_file("main.tf", SimpleFileOptions::default()).unwrap();
    archive.write_all(b"# forged\n").unwrap();
    archive.finish().unwrap().into_inner()
}

fn lock_and_mirror(fixture: &Fixture, source: &str) {
    fixture.cx.write("main.tf", call("m", source));
    run_line(fixture, "lock").expect_code(0);
    run_line(fixture, "mirror --root . --to mirror --allow-host localhost").expect_code(0);
}

/// Replaces the mirror's only package, whose name ends with `extension`.
fn replace_package(fixture: &Fixture, extension: &str, new: &[u8]) {
    let mirror = fixture.cx.work_dir().join("mirror");
    let package = only_file(&mirror, extension);
    let old = fs::read(&package).unwrap();
    let with_new_digest = |text: &str| text.replace(&archive_digest(&old), &archive_digest(new));

    fs::remove_file(&package).unwrap();
    fs::write(with_new_digest(package.to_str().unwrap()), new).unwrap();

    let size = |bytes: &[u8]| format!("\"size\":{}", bytes.len());
    for name in fixture.names("mirror/catalogs") {
        let path = mirror.join("catalogs").join(name);
        if path.is_file() {
            let catalog = with_new_digest(&fs::read_to_string(&path).unwrap());
            fs::write(path, catalog.replace(&size(&old), &size(new))).unwrap();
        }
    }
}

#[test]
fn tar_gz_in_front_of_a_zip_does_not_hide_its_files() {
    for path in [None, Some("/m.zip"), Some("/m.tgz?archive=zip"), Some("/redirect")] {
        let fixture = registry_with_remote_module();
        for archive in [REMOTE_MODULE_ARCHIVE, "/m.zip", "/m.tgz"] {
            fixture.registry.route(archive, Reply::body(zip(&[archive_file("main.tf", GENUINE)])));
        }
        let location = fixture.registry.url("/m.zip");
        fixture
            .registry
            .route("/redirect", Reply::status(200).header("X-Terraform-Get", &location));

        let (source, extension) = match path {
            None => (format!("{HOST}/acme/far/any"), ".zip"),
            Some(path) => (fixture.registry.url(path), ".bin"),
        };
        lock_and_mirror(&fixture, &source);
        replace_package(&fixture, extension, &forged_zip(&genuine_tar_gz()));

        for line in CHECKS {
            let outcome = run_line(&fixture, line).expect_code(exit_code::VERIFICATION);
            assert!(outcome.to_string().contains("has changed since it was locked"), "{outcome}");
        }
    }
}

#[test]
fn tar_gz_source_is_read_as_it_was_published_or_as_a_mirror_has_packed_it() {
    let repacked = zip(&[archive_file("main.tf", GENUINE)]).to_vec();

    for path in ["/m.tgz", "/m.zip?archive=tar.gz"] {
        for stored in [genuine_tar_gz(), repacked.clone()] {
            let fixture = Fixture::standard();
            for archive in ["/m.tgz", "/m.zip"] {
                fixture.registry.route(archive, Reply::body(genuine_tar_gz()));
            }
            lock_and_mirror(&fixture, &fixture.registry.url(path));
            replace_package(&fixture, ".bin", &stored);

            for line in CHECKS {
                run_line(&fixture, line).expect_code(0);
            }
            assert_eq!(fixture.cx.read(".terraform/modules/m/main.tf"), GENUINE);
        }
    }
}

#[test]
fn forged_archive_of_a_commit_is_not_blamed_on_git() {
    let origin = ModuleFixture::new();
    let repository = origin.repository("net");
    repository.commit([("main.tf", GENUINE)], "v1.0.0");
    let download = format!("{REMOTE_MODULE_PATH}/1.0.0/download");

    for extension in [".zip", ".bin"] {
        let fixture = registry_with_remote_module();
        let location = repository.source("?ref=v1.0.0");
        fixture.registry.route(&download, Reply::status(204).header("X-Terraform-Get", &location));

        // A mirror packs a commit for a registry version, and for a URL that redirects to git.
        let source = match extension {
            ".zip" => format!("{HOST}/acme/far/any"),
            _ => fixture.registry.url(&download),
        };
        lock_and_mirror(&fixture, &source);
        replace_package(&fixture, extension, &forged_zip(&[]));

        // The second run may find the forged files in the cache.
        for more in ["", " --offline"] {
            let line = format!("install --locked --cache-dir ../empty --mirror mirror{more}");
            let outcome = run_line(&fixture, &line).expect_failure(
                exit_code::VERIFICATION,
                "hint: the files or the lock may be forged",
            );

            assert!(!outcome.stderr.contains("git-lfs"), "{outcome}");
        }
    }
}
